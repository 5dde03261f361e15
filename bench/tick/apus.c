/* SPDX-License-Identifier: Apache-2.0 */
/* Tick to trade with Apus: plain UDP multicast one way, and the reliable quotes of examples/iex back on the same port. */
#include "bench/tick/tick.h"
#include "examples/iex/topics.h"

#include <arpa/inet.h>

static struct apus_participant *participant;
static struct apus_udp *udp;
static struct apus_writer *writer;
static struct apus_reader *reader;
static struct apus_event_queue *queue;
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
	must(apus_event_queue_create(participant, &queue));
	if (feed) {
		writer = new_writer(participant, &quote_topic);
		must(apus_event_queue_add_udp(queue, udp, NULL));
	} else {
		reader = new_reader(participant, &quote_topic);
		must(apus_event_queue_add(queue, reader, NULL));
	}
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
	const struct apus_event *events;
	const int count = must(apus_event_queue_take(queue, &events));

	for (int i = 0; i < count; i++)
		deep_apply(handler, events[i].datagram->bytes, events[i].datagram->length);
}

void carrier_publish(const struct Quote *quote)
{
	must(apus_write(writer, quote));
}

bool carrier_take(struct Quote *quote_out)
{
	const struct apus_event *events;
	const int count = must(apus_event_queue_take(queue, &events));

	/* One quote is under way at a time. */
	for (int i = 0; i < count; i++) {
		if (events[i].kind != APUS_EVENT_SAMPLE)
			continue;
		*quote_out = *(const struct Quote *)events[i].value;
		return true;
	}
	return false;
}
