/* SPDX-License-Identifier: Apache-2.0 */
/* Tick to trade with Apus: plain UDP multicast one way, and the reliable quotes of examples/iex back on the same port. */
#include "bench/tick/tick.h"
#include "examples/iex/topics.h"

#include <arpa/inet.h>

static struct apus_participant *participant;
static struct apus_udp *udp;
static struct apus_writer *writer;
static struct apus_reader *reader;
static struct deep *handler;
static struct sockaddr_in group = {.sin_family = AF_INET};

const char *carrier_version(void)
{
	return apus_version();
}

void carrier_open(const char *port, struct deep *feed)
{
	const char *settings[] = {"transport=dpdk", port,
				  feed ? "dpdk.address=10.77.0.1/24" : "dpdk.address=10.77.0.2/24",
				  NULL};
	const struct apus_udp_options options = {
		.size = sizeof(options), .port = DEEP_PORT, .group = feed ? DEEP_GROUP : NULL};

	handler = feed;
	participant = open_participant(0, NULL, settings);
	must(apus_udp_open(participant, &options, &udp));
	if (feed)
		writer = new_writer(participant, &quote_topic);
	else
		reader = new_reader(participant, &quote_topic);
	group.sin_port = htons(DEEP_PORT);
	inet_pton(AF_INET, DEEP_GROUP, &group.sin_addr);
}

bool carrier_poll(void)
{
	apus_worker_poll(participant, 0);
	return writer ? apus_writer_matched(writer) : apus_reader_matched(reader);
}

void carrier_close(void)
{
	apus_participant_destroy(participant);
}

void carrier_send(const struct tick_packet *packet)
{
	must(apus_udp_send(udp, (struct sockaddr *)&group, packet, sizeof(*packet)));
}

void carrier_receive(void)
{
	struct apus_datagram packets[APUS_UDP_BURST_MAX];
	const int count = must(apus_udp_receive(udp, packets, APUS_UDP_BURST_MAX));

	for (int i = 0; i < count; i++)
		deep_apply(handler, packets[i].bytes, packets[i].length);
	apus_worker_poll(participant, 0);
}

void carrier_publish(const struct Quote *quote)
{
	must(apus_write(writer, quote));
}

bool carrier_take(struct Quote *quote_out)
{
	return must(apus_take_many(reader, quote_out, NULL, 1));
}
