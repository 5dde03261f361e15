/* SPDX-License-Identifier: Apache-2.0 */
/* Tick to trade in the bare Ethernet frames of bench/peers/frames.c: no IP, no serialisation, no history. */
#include "bench/peers/peer.h"
#include "bench/tick/tick.h"

#include <string.h>

static void *packets, *quotes;

const char *carrier_version(void)
{
	return peer_frames->version();
}

static void on_packet(void *feed, const void *packet)
{
	deep_apply(feed, packet, sizeof(struct tick_packet));
}

static void on_quote(void *wanted, const void *quote)
{
	memcpy(*(struct Quote **)wanted, quote, sizeof(struct Quote));
}

static struct Quote *wanted; /* where the take under way wants its quote */

void carrier_open(const char *port, struct deep *feed)
{
	const char *settings[] = {port, NULL};

	packets = peer_frames->open(&(struct peer_options){.topic = "packets",
							   .bytes = sizeof(struct tick_packet),
							   .on_sample = on_packet,
							   .user = feed,
							   .settings = settings});
	quotes = peer_frames->open(&(struct peer_options){.topic = "quotes",
							  .bytes = sizeof(struct Quote),
							  .on_sample = on_quote,
							  .user = &wanted,
							  .settings = settings});
	if (!packets || !quotes)
		die("cannot open the port");
}

bool carrier_poll(void)
{
	return peer_frames->matched(packets);
}

void carrier_close(void)
{
	peer_frames->leave();
}

void carrier_send(const struct tick_packet *packet)
{
	if (!peer_frames->write(packets, packet))
		die("the port refuses a packet");
}

void carrier_receive(void)
{
	peer_frames->poll(packets);
}

void carrier_publish(const struct Quote *quote)
{
	if (!peer_frames->write(quotes, quote))
		die("the port refuses a quote");
}

bool carrier_take(struct Quote *quote_out)
{
	wanted = quote_out;
	return peer_frames->poll(quotes);
}
