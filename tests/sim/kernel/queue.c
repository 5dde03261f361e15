/* SPDX-License-Identifier: Apache-2.0 */
/* The queue in front of a link, and the token bucket of a policer; see network.h. */
#include "tests/sim/kernel/network.h"

#define CODEL_TARGET_NS   (5 * MS)
#define CODEL_INTERVAL_NS (100 * MS)
#define CODEL_MTU_BYTES   1538

/* RFC 8289 with the defaults of Linux, but the drops do not become more frequent. */
static bool codel_drops(struct queue *queue, int64_t waited_ns)
{
	if (waited_ns < CODEL_TARGET_NS || queue->waiting_bytes <= CODEL_MTU_BYTES) {
		queue->drop_ns = 0;
		return false;
	}
	if (!queue->drop_ns)
		queue->drop_ns = sim_now + CODEL_INTERVAL_NS;
	if (sim_now < queue->drop_ns)
		return false;
	queue->drop_ns = sim_now + CODEL_INTERVAL_NS;
	return true;
}

static void start_first(struct queue *queue)
{
	struct packet *packet = queue->first;

	queue->waiting_bytes -= sim_wire_bytes(packet);
	packet->waited_ns += sim_now;
	packet->is_overdue |= queue->has_codel && codel_drops(queue, packet->waited_ns);
	sim_schedule(&queue->event, sim_now + sim_wire_bytes(packet) * 8 * SECOND / queue->bps);
}

static void finish_first(struct event *event)
{
	struct queue *queue = (struct queue *)event;
	struct packet *packet = queue->first;

	queue->first = packet->next;
	packet->next = NULL;
	if (queue->first)
		start_first(queue);
	packet->event.fire(&packet->event);
}

bool sim_queue_is_full(const struct queue *queue, int64_t limit_bytes)
{
	const double sending_bytes =
		(double)(queue->event.at_ns - sim_now) * (double)queue->bps / 8e9;

	return queue->first && queue->waiting_bytes + (int64_t)sending_bytes > limit_bytes;
}

void sim_queue_add(struct queue *queue, struct packet *packet, void (*then)(struct event *))
{
	packet->event.fire = then;
	packet->waited_ns -= sim_now;
	queue->event.fire = finish_first;
	queue->waiting_bytes += sim_wire_bytes(packet);
	*(queue->first ? &queue->last->next : &queue->first) = packet;
	queue->last = packet;
	if (queue->first == packet)
		start_first(queue);
}

bool sim_policer_admits(struct policer *policer, int64_t bps, int64_t burst_bytes,
			const struct packet *packet)
{
	int64_t full_ns;

	if (!bps)
		return true;
	full_ns = MAX(policer->full_ns, sim_now) + sim_wire_bytes(packet) * 8 * SECOND / bps;
	if (full_ns - sim_now > burst_bytes * 8 * SECOND / bps)
		return false;
	policer->full_ns = full_ns;
	return true;
}
