/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A plain UDP port in an event queue; see plain.h. Its datagrams are copied into the filling half, because events
 * outlive the port's next receive, and the port itself. What does not fit stays in `lent`, and the rest in the port.
 */
#include "dataplane/worker/plain.h"

/* Ports leave this much of a half to the readers, whose backlog would otherwise never move. */
#define READERS_EVENTS (APUS_DP_HALF_EVENTS / 4)
#define READERS_BYTES  (APUS_DP_HALF_BYTES / 4)

/* Precedes the bytes of a datagram in a half. */
struct head {
	struct apus_datagram datagram;
	struct apus_dp_plain_rx rx;
};

static bool append(struct apus_udp *udp, const struct apus_dp_plain_rx *rx)
{
	struct apus_event_queue *q = udp->source.queue;
	const size_t head_bytes = apus_dp_value_align(sizeof(struct head));
	const size_t bytes = head_bytes + apus_dp_value_align(rx->length);
	struct head *head = (struct head *)(void *)q->free;
	struct apus_event *e;

	if (apus_dp_events_room(q) <= READERS_EVENTS ||
	    apus_dp_events_free_bytes(q) < bytes + READERS_BYTES)
		return false;
	head->rx = *rx;
	head->rx.bytes = memcpy(q->free + head_bytes, rx->bytes, rx->length);
	head->datagram = apus_dp_plain_datagram(&head->rx);
	q->free += bytes;
	e = apus_dp_source_append(&udp->source, APUS_EVENT_DATAGRAM,
				  (struct apus_mono){rx->received_ns});
	e->datagram = &head->datagram;
	return true;
}

static bool has_more(struct apus_udp *udp)
{
	for (uint32_t i = 0; i < udp->queue_count; i++)
		if (udp->queues[i]->net->ops->has_datagram(udp->queues[i]))
			return true;
	return false;
}

static void deliver(struct apus_udp *udp, bool polls)
{
	if (udp->held_idx == udp->held_end) {
		udp->held_idx = 0;
		udp->held_end = apus_dp_plain_lend(udp, polls, APUS_UDP_BURST_MAX);
	}
	while (udp->held_idx < udp->held_end && append(udp, &udp->lent[udp->held_idx]))
		udp->held_idx++;
	if (udp->held_idx < udp->held_end || has_more(udp))
		apus_dp_source_wake(&udp->source);
	else if (udp->held_end)
		apus_dp_events_tell(udp->source.queue);
}

static void feed(struct apus_dp_source *source, struct apus_mono)
{
	deliver(source->handle, false);
}

/* A lone port receives at once, which on sockets saves a system call. */
void apus_dp_plain_fetch(struct apus_event_queue *q)
{
	struct apus_dp_plain *p = q->port->shared;

	if (q->port_count == 1) {
		deliver(q->port, true);
		return;
	}
	p->receiver = q->port;
	for (uint32_t i = 0; i < p->net_count; i++)
		if (p->nets[i].net)
			p->nets[i].net->ops->poll(p->nets[i].net, (struct apus_mono){});
	p->receiver = nullptr;
	if (has_more(q->port)) /* as the receiver, it has not been woken */
		apus_dp_source_wake(&q->port->source);
}

void apus_dp_plain_join_events(struct apus_udp *udp, struct apus_event_queue *q, void *user)
{
	udp->source =
		(struct apus_dp_source){.queue = q, .user = user, .handle = udp, .feed = feed};
	udp->shared->watched_count++;
	q->port = udp;
	q->port_count++;
	apus_dp_source_wake(&udp->source);
}

void apus_dp_plain_leave_events(struct apus_udp *udp)
{
	struct apus_event_queue *q = udp->source.queue;

	apus_dp_source_leave(&udp->source);
	udp->shared->watched_count--;
	q->port_count--;
	for (q->port = udp->worker->plain_ports; q->port && q->port->source.queue != q;)
		q->port = q->port->next;
}

void apus_dp_plain_drop_events(struct apus_udp *udp, int32_t group_idx)
{
	struct apus_event_queue *q = udp->source.queue;
	struct apus_event *kept = q->filling->events;
	uint32_t end = udp->held_idx;

	for (const struct apus_event *e = kept; e < q->next; e++)
		if (e->source != udp ||
		    ((const struct head *)(const void *)e->datagram)->rx.group_idx != group_idx)
			*kept++ = *e;
	q->next = kept;
	if (kept == q->filling->events)
		q->free = q->filling->values;
	for (uint32_t i = udp->held_idx; i < udp->held_end; i++)
		if (udp->lent[i].group_idx != group_idx)
			udp->lent[end++] = udp->lent[i];
	udp->held_end = end;
}
