/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Merges the copies from two networks; see mirror.h. Datagrams behind a hole wait in a ring until the
 * hole is filled, both paths have passed it, the time is up, or the ring is full.
 */
#include "dataplane/flow/mirror.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

/* A flow that is first heard below this number has lost its beginning (test_merge.c). */
#define START_NUMBERS 64
/* A flow that has had only old numbers for this long was misled by a forged one (test_merge.c). */
#define RESTART_NS (2 * APUS_NS_PER_SEC)

struct apus_dp_held_copy {
	struct apus_dp_received_flow *flow; /* NULL: delivered */
	struct apus_dp_held_copy *next;
	struct apus_mono due;
	struct apus_dp_addr from;
	struct apus_wire_copy copy;
	uint32_t length;
	uint8_t bytes[];
};

static bool is_before(uint32_t a, uint32_t b)
{
	return (int32_t)(a - b) < 0;
}

static size_t room_for(uint32_t length)
{
	return (sizeof(struct apus_dp_held_copy) + length + 7) & ~(size_t)7;
}

/* True if neither path will bring a number below `number` any more. */
static bool has_passed(const struct apus_dp_received_flow *f, uint32_t number)
{
	return number == f->next || ((f->is_silent[0] || !is_before(f->end[0], number)) &&
				     (f->is_silent[1] || !is_before(f->end[1], number)));
}

static void move_past(struct apus_dp_merger *m, struct apus_dp_received_flow *f, uint32_t number,
		      struct apus_mono now)
{
	m->lost += number - f->next;
	f->next = number + 1;
	f->moved = now;
}

static void deliver_first(struct apus_dp_merger *m, struct apus_dp_received_flow *f,
			  struct apus_mono now)
{
	struct apus_dp_held_copy *h = f->first;

	f->first = h->next;
	h->flow = NULL;
	move_past(m, f, h->copy.number, now);
	/* A sparse copy has waited for the queue of the network that carries the flow (backup/overtaken). */
	m->held_ns = h->copy.is_sparse ? 0 : now.ns - (h->due.ns - m->hold_ns);
	m->deliver(m->worker, h->bytes, h->length, &h->from, now);
	m->held_ns = 0;
}

static apus_dp_timer_fn timer_fn;

/* Delivers what is overdue, and leaves the ring with room for any datagram. */
static void expire(struct apus_dp_merger *m, struct apus_mono now)
{
	while (m->head != m->tail) {
		struct apus_dp_held_copy *h = (void *)(m->ring + m->head % APUS_DP_MERGE_BYTES);
		struct apus_dp_received_flow *f = h->flow;

		if (f && apus_mono_before(now, h->due) &&
		    m->tail - m->head + room_for(UINT16_MAX) <= APUS_DP_MERGE_BYTES) {
			m->timer.fn = timer_fn;
			apus_dp_wheel_arm_by(&m->worker->wheel, &m->timer, h->due);
			return;
		}
		/* A dead network delays only one hole (test_merge.c). */
		for (int path = 0; f && path < 2; path++)
			f->is_silent[path] |= is_before(f->end[path], h->copy.number);
		while (f && f->first && (h->flow || has_passed(f, f->first->copy.number)))
			deliver_first(m, f, now);
		m->head += room_for(h->length);
	}
	m->head = m->tail = 0;
}

static void timer_fn(struct apus_dp_timer *timer, struct apus_mono now)
{
	expire(APUS_CONTAINER_OF(timer, struct apus_dp_merger, timer), now);
}

/* Keeps the datagram without its COPY. Returns false if the flow has that number already. */
static bool hold(struct apus_dp_merger *m, struct apus_dp_received_flow *f,
		 const struct apus_dp_rx *rx, const struct apus_wire_copy *copy,
		 struct apus_mono now)
{
	struct apus_dp_held_copy *h = (void *)(m->ring + m->tail % APUS_DP_MERGE_BYTES);
	struct apus_dp_held_copy **link = f->first && is_before(f->last->copy.number, copy->number)
						  ? &f->last->next
						  : &f->first;

	while (*link && is_before((*link)->copy.number, copy->number))
		link = &(*link)->next;
	if (*link && (*link)->copy.number == copy->number)
		return false;
	*h = (struct apus_dp_held_copy){f,        *link, apus_mono_add(now, m->hold_ns),
					rx->from, *copy, rx->length - APUS_WIRE_COPY_BYTES};
	h->from.marks = rx->socket_idx ? APUS_DP_VIA_GROUP : 0;
	memcpy(h->bytes, rx->bytes + APUS_WIRE_COPY_BYTES, h->length);
	memcpy(h->bytes, rx->bytes, APUS_WIRE_HEADER_BYTES);
	*link = h;
	f->last = h->next ? f->last : h;
	m->tail += room_for(h->length);
	return true;
}

static struct apus_dp_received_flow *flow_of(struct apus_dp_merger *m, const uint8_t *source,
					     const struct apus_wire_copy *copy,
					     struct apus_mono now)
{
	struct apus_dp_received_flow
		*set = m->flows[XXH3_64bits_withSeed(source, sizeof(set->source), copy->flow) %
				APUS_DP_FLOW_SETS],
		*f = set;
	const uint32_t first = copy->number < START_NUMBERS ? 0 : copy->number;
	bool is_known = false;

	for (int i = 0; i < APUS_DP_FLOW_WAYS && !is_known; i++) {
		is_known = set[i].id == copy->flow &&
			   memcmp(&set[i].source, source, sizeof(set->source)) == 0;
		if (is_known || apus_mono_before(set[i].moved, f->moved))
			f = &set[i];
	}
	if (is_known && (!is_before(copy->number, f->next) || now.ns - f->moved.ns < RESTART_NS))
		return f;
	while (f->first)
		deliver_first(m, f, now);
	*f = (struct apus_dp_received_flow){
		.id = copy->flow, .next = first, .end = {first, first}, .moved = now};
	memcpy(&f->source, source, sizeof(f->source));
	return f;
}

bool apus_dp_merge(struct apus_dp_merger *m, const struct apus_dp_rx *rx,
		   const struct apus_wire_copy *copy, struct apus_mono now)
{
	struct apus_dp_received_flow *f =
		flow_of(m, rx->bytes + APUS_WIRE_HEADER_BYTES - sizeof(f->source), copy, now);
	const uint32_t number = copy->number, path = copy->path;

	m->received[path]++;
	/* The numbers may have wrapped while a network was silent (test_merge.c). */
	if (!is_before(number, f->end[path]) || f->is_silent[path]) {
		m->missed[path] += is_before(number, f->end[path]) ? 0 : number - f->end[path];
		f->end[path] = number + 1;
	}
	f->is_silent[path] = false;
	if (is_before(number, f->next))
		return true;
	if (!f->first && has_passed(f, number)) {
		m->first[path]++;
		move_past(m, f, number, now);
		return false;
	}
	m->first[path] += hold(m, f, rx, copy, now);
	while (f->first && has_passed(f, f->first->copy.number))
		deliver_first(m, f, now);
	expire(m, now);
	return true;
}
