/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Samples that have come out of order wait here for those in front of them.
 *
 * The window (window.h) tracks 1,024 sequence numbers. A fast writer is much further ahead by the time
 * a repair arrives. Its samples and GAPs beyond the window are *early*. They wait in a sorted list of
 * runs, and enter the window as it advances.
 */
#include "dataplane/reader/internal.h"

#include <stdlib.h>

/* Held samples take no more memory than this, but a few of any size may wait. */
#define HELD_BYTES_MAX (UINT64_C(16) << 20)
#define HELD_ALWAYS    4
#define HELD_COUNT_MAX (UINT32_C(1) << 17)

struct apus_dp_held_chunk {
	struct apus_dp_held_chunk *next;
	struct apus_dp_held at[256];
};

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

/* ---- entries -------------------------------------------------------------------------------- */

bool apus_dp_reader_may_hold(const struct apus_dp_reader_state *s)
{
	const struct apus_dp_reader *r = s->reader;
	const bool grows = s->reports.is_on && !r->pool.fixed_bytes;

	return r->held_count < (grows ? HELD_COUNT_MAX : r->config.held_max) &&
	       (r->held_count < HELD_ALWAYS || r->held_bytes < HELD_BYTES_MAX);
}

static void add_chunk(struct apus_dp_reader *r)
{
	struct apus_dp_held_chunk *chunk = malloc(sizeof(*chunk));

	if (!chunk || !apus_budget_charge(r->worker->config.budget, sizeof(*chunk))) {
		free(chunk);
		return;
	}
	chunk->next = r->held_chunks;
	r->held_chunks = chunk;
	for (size_t i = APUS_ARRAY_LENGTH(chunk->at); i-- > 0;) {
		chunk->at[i].next = r->held_free;
		r->held_free = &chunk->at[i];
	}
}

void apus_dp_reader_free_held(struct apus_dp_reader *r)
{
	for (struct apus_dp_held_chunk *chunk; (chunk = r->held_chunks); free(chunk)) {
		r->held_chunks = chunk->next;
		apus_budget_refund(r->worker->config.budget, sizeof(*chunk));
	}
}

/* Returns NULL if there is no room. */
static struct apus_dp_held *acquire(struct apus_dp_reader_state *s)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_held *h;

	if (!apus_dp_reader_may_hold(s))
		return NULL;
	if (!r->held_free && r->held_used < r->config.held_max)
		(r->held_free = &r->held_memory[r->held_used++])->next = NULL;
	if (!r->held_free)
		add_chunk(r);
	h = r->held_free;
	if (!h)
		return NULL;
	r->held_free = h->next;
	r->held_count++;
	h->sample.slot = NULL;
	return h;
}

/* The caller owns the entry's slot afterwards. */
static void release(struct apus_dp_reader *r, struct apus_dp_held *h)
{
	h->next = r->held_free;
	r->held_free = h;
	r->held_count--;
	r->held_bytes -= h->sample.slot ? h->sample.slot->bytes : 0;
}

static void drop(struct apus_dp_reader *r, struct apus_dp_held *h)
{
	release(r, h);
	if (h->sample.slot)
		apus_dp_slot_release(r, h->sample.slot);
}

/* ---- the two lists -------------------------------------------------------------------------- */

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
	apus_dp_window_hold(&s->window, h->sample.seq);
}

static struct apus_dp_held *pop(struct apus_dp_reader_state *s)
{
	struct apus_dp_held *h = s->held_first;

	s->held_first = h->next;
	*(h->next ? &h->next->prev : &s->held_last) = NULL;
	return h;
}

/* An entry that overlaps another is dropped. */
static void insert_early(struct apus_dp_reader_state *s, struct apus_dp_held *h)
{
	struct apus_dp_held *run = NULL, *next = s->early_first;

	if (next && s->early_run->sample.seq <= h->sample.seq)
		next = s->early_run;
	for (; next && next->sample.seq < h->end; next = next->run_last->next)
		run = next;
	if (run && run->run_last->end > h->sample.seq) {
		apus_counter_add(&s->reader->counters.duplicates, !h->is_gap);
		drop(s->reader, h);
		return;
	}
	h->next = next;
	*(run ? &run->run_last->next : &s->early_first) = h;
	if (!run || run->run_last->end < h->sample.seq)
		run = h;
	run->run_last = h;
	if (!next)
		s->early_run = run;
}

static struct apus_dp_held *pop_early(struct apus_dp_reader_state *s)
{
	struct apus_dp_held *h = s->early_first;

	s->early_first = h->next;
	if (h->run_last != h)
		h->next->run_last = h->run_last;
	if (s->early_run == h)
		s->early_run = h->next;
	return h;
}

static bool is_early(const struct apus_dp_reader_state *s, apus_seq seq)
{
	return seq - s->window.next >= APUS_DP_WINDOW_NUMBERS;
}

/* ---- holding and draining ------------------------------------------------------------------- */

void apus_dp_reader_hold_back(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_slot *slot =
		a->slot_ref == APUS_DP_NONE ? NULL : apus_dp_slot_of(a->slot_ref);
	struct apus_dp_held *h;

	if (a->payload_bytes > r->config.payload_bytes_max)
		return; /* it is counted when it comes again, in order */
	h = acquire(s);
	if (h && a->payload && !slot)
		slot = apus_dp_slot_copy(r, a->payload, (uint32_t)a->payload_bytes);
	if (!h || (a->payload && !slot)) {
		if (h)
			release(r, h);
		if (slot)
			apus_dp_slot_release(r, slot);
		/* The writer takes this for a loss, and narrows its window. */
		s->reports.kept_bytes -= (uint32_t)a->payload_bytes + APUS_WIRE_OVERHEAD_BYTES;
		apus_counter_add(&r->counters.held_full, 1);
		return;
	}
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
	h->end = a->seq + 1;
	h->is_gap = false;
	if (a->key_hash)
		memcpy(h->sample.key_hash, a->key_hash, 16);
	r->held_bytes += a->payload_bytes;
	apus_counter_add(&r->counters.held, 1);
	if (is_early(s, a->seq))
		insert_early(s, h);
	else
		insert(s, h);
}

void apus_dp_reader_hold_gap(struct apus_dp_reader_state *s, const struct apus_wire_gap *gap)
{
	struct apus_dp_held *h = gap->start < gap->set.base ? acquire(s) : NULL;

	if (!h)
		return;
	*h = (struct apus_dp_held){.sample.seq = gap->start,
				   .end = gap->set.base,
				   .is_gap = true,
				   .has_filtered_count = gap->has_filtered_count,
				   .is_filtered = gap->has_filtered_count && gap->filtered_count};
	insert_early(s, h);
}

/* An Apus writer says why a range will not come; see writer/send/gap.c. */
static void note_hole(struct apus_dp_reader_state *s, const struct apus_wire_gap *gap)
{
	uint64_t lost = s->window.lost + s->window.lost_pending;

	if (!s->reliable || (s->reader->config.sink && !s->reader->topic) ||
	    !apus_wire_peer_is_apus(&s->peer) ||
	    (gap->has_filtered_count && gap->filtered_count != 0))
		return;
	apus_dp_window_hole(&s->window, gap->start, gap->set.base, gap->has_filtered_count);
	/* These losses have their own place, which need not be in front of the next sample. */
	s->lost_before += s->window.lost + s->window.lost_pending - lost;
}

void apus_dp_reader_apply_gap(struct apus_dp_reader_state *s, const struct apus_wire_gap *gap)
{
	note_hole(s, gap);
	apus_dp_window_gap(&s->window, gap->start, &gap->set);
}

static void enter_window(struct apus_dp_reader_state *s, struct apus_dp_held *h)
{
	if (h->is_gap)
		apus_dp_reader_apply_gap(
			s, &(struct apus_wire_gap){.start = h->sample.seq,
						   .set.base = h->end,
						   .has_filtered_count = h->has_filtered_count,
						   .filtered_count = h->is_filtered});
	if (h->is_gap || apus_dp_window_check(&s->window, h->sample.seq) == APUS_DP_SEQ_DUPLICATE)
		drop(s->reader, h);
	else
		insert(s, h);
}

bool apus_dp_reader_take_held(struct apus_dp_reader_state *s, struct apus_dp_pending *sample_out)
{
	apus_seq seq;

	while (s->early_first && !is_early(s, s->early_first->sample.seq))
		enter_window(s, pop_early(s));
	/* A GAP or HEARTBEAT may have passed over held samples that are no longer wanted. */
	while (s->held_first && s->held_first->sample.seq < s->window.next)
		drop(s->reader, pop(s));
	if (!s->held_first || !apus_dp_window_ready(&s->window, &seq))
		return false;
	*sample_out = s->held_first->sample;
	release(s->reader, pop(s));
	return true;
}

void apus_dp_reader_drop_early(struct apus_dp_reader_state *s)
{
	while (s->early_first)
		drop(s->reader, pop_early(s));
}

void apus_dp_reader_drop_held(struct apus_dp_reader_state *s)
{
	apus_dp_reader_drop_early(s);
	while (s->held_first)
		drop(s->reader, pop(s));
}
