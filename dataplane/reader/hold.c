/* SPDX-License-Identifier: Apache-2.0 */
/* Samples that have come out of order wait here for those in front of them. */
#include "dataplane/reader/internal.h"

/* Held samples take no more memory than this, but a few of any size may wait. */
#define HELD_BYTES_MAX (UINT64_C(16) << 20)
#define HELD_ALWAYS    4

void apus_dp_pending_arrival(const struct apus_dp_pending *p, struct apus_dp_arrival *a)
{
	*a = (struct apus_dp_arrival){
		.seq = p->seq,
		.source_time = p->source,
		.received = p->received,
		.payload = p->slot ? p->slot->payload : NULL,
		.payload_bytes = p->slot ? p->slot->bytes : 0,
		.slot_ref = p->slot ? (uintptr_t)p->slot : APUS_DP_NONE,
		.key_hash = p->has_hash ? p->key_hash : NULL,
		.marks = &p->marks,
		.change = p->change,
		.has_data = p->slot && !p->key_only,
	};
}

/* Takes the first held sample out. The caller owns its slot. */
static struct apus_dp_pending pop(struct apus_dp_reader_state *s)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_held *h = s->held_first;

	s->held_first = h->next;
	*(h->next ? &h->next->prev : &s->held_last) = NULL;
	h->next = r->held_free;
	r->held_free = h;
	r->held_count--;
	r->held_bytes -= h->sample.slot ? h->sample.slot->bytes : 0;
	return h->sample;
}

static void drop_first(struct apus_dp_reader_state *s)
{
	struct apus_dp_slot *slot = pop(s).slot;

	if (slot)
		apus_dp_slot_release(s->reader, slot);
}

/* Searches from the end, where a sample nearly always belongs. */
static void insert(struct apus_dp_reader_state *s, struct apus_dp_held *h)
{
	struct apus_dp_held *after = s->held_last;

	while (after && after->sample.seq > h->sample.seq)
		after = after->prev;
	h->prev = after;
	h->next = after ? after->next : s->held_first;
	*(h->prev ? &h->prev->next : &s->held_first) = h;
	*(h->next ? &h->next->prev : &s->held_last) = h;
}

void apus_dp_reader_hold_back(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_slot *slot =
		a->slot_ref == APUS_DP_NONE ? NULL : apus_dp_slot_of(a->slot_ref);
	bool has_room = r->held_count < r->config.held_max &&
			(r->held_count < HELD_ALWAYS || r->held_bytes < HELD_BYTES_MAX);
	struct apus_dp_held *h;

	if (a->payload_bytes > r->config.payload_bytes_max)
		return; /* it is counted when it comes again, in order */
	if (has_room && a->payload && !slot)
		slot = apus_dp_slot_copy(r, a->payload, (uint32_t)a->payload_bytes);
	if (!has_room || (a->payload && !slot)) {
		if (slot)
			apus_dp_slot_release(r, slot);
		apus_counter_add(&r->counters.held_full, 1);
		return;
	}
	h = r->held_free ? r->held_free : &r->held_memory[r->held_used++];
	r->held_free = r->held_free ? h->next : NULL;
	h->sample = (struct apus_dp_pending){
		.seq = a->seq,
		.source = a->source_time,
		.received = a->received,
		.slot = slot,
		.marks = a->marks ? *a->marks : (struct apus_dp_marks){0},
		.change = a->change,
		.key_only = !a->has_data,
		.has_hash = a->key_hash != NULL,
	};
	if (a->key_hash)
		memcpy(h->sample.key_hash, a->key_hash, 16);
	insert(s, h);
	r->held_count++;
	r->held_bytes += a->payload_bytes;
	apus_dp_window_hold(&s->window, a->seq);
	apus_counter_add(&r->counters.held, 1);
}

void apus_dp_reader_drain(struct apus_dp_reader_state *s, struct apus_mono now)
{
	apus_seq seq;

	/* A GAP or HEARTBEAT may have passed over held samples that are no longer wanted. */
	while (s->held_first && s->held_first->sample.seq < s->window.next)
		drop_first(s);
	while (s->held_first && apus_dp_window_ready(&s->window, &seq)) {
		const struct apus_dp_pending sample = pop(s);
		struct apus_dp_arrival a;

		apus_dp_pending_arrival(&sample, &a);
		if (!apus_dp_reader_deliver(s, &a, NULL, now))
			break;
	}
}

void apus_dp_reader_drop_held(struct apus_dp_reader_state *s)
{
	while (s->held_first)
		drop_first(s);
}
