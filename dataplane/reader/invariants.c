/* SPDX-License-Identifier: Apache-2.0 */
/* The rules of a reader's state, which a build with invariants checks at each HEARTBEAT. */
#include "dataplane/reader/internal.h"

/* Longer lists are not walked, so that a checked build stays fast enough for tests under load. */
#define WALK_MAX 256

static uint32_t check_held(const struct apus_dp_range *r)
{
	uint32_t count = 0;

	for (const struct apus_dp_held_link *h = r->held_first; h; h = h->next, count++) {
		apus_invariant(h->seq >= r->first && h->seq < r->end);
		apus_invariant(h->next ? h->next->seq > h->seq : h == r->held_last);
		apus_invariant(h->seq == ((const struct apus_dp_held *)h)->arrival.seq);
	}
	return count;
}

static void check_window(const struct apus_dp_window *w)
{
	uint32_t count = 0, held_count = 0;
	apus_seq end = w->next + 1;

	apus_invariant(w->delivered_end <= w->next && w->next <= APUS_DP_SEQ_MAX + 1);
	/* `next` moves only by a delivery or a jump. */
	apus_invariant(w->next == apus_seq_max(w->delivered_end, w->jump_end));
	apus_invariant(w->denied_end <= w->jump_end);
	/* A refused number is missing. */
	apus_invariant(!w->refused || w->refused == w->next);
	apus_invariant(!apus_dp_ranges_find(&w->ahead, w->refused));
	if (w->ahead.held_count > WALK_MAX)
		return;
	/* `next` is missing, and ranges that could be one do not touch. */
	for (const struct apus_dp_range *r = w->ahead.first; r; r = r->next, count++) {
		apus_invariant(end <= r->first && r->first < r->end);
		apus_invariant(!r->next || r->end < r->next->first || r->state != r->next->state);
		held_count += check_held(r);
		end = r->end;
	}
	apus_invariant(count == w->ahead.count && count <= APUS_DP_RANGES_MAX);
	apus_invariant(held_count == w->ahead.held_count);
}

static void check_assembly(const struct apus_dp_assembly *a)
{
	uint32_t have = 0;

	for (uint32_t k = 0; k < a->fragment_count; k += 64)
		have += (uint32_t)__builtin_popcountll(a->bits[k / 64]);
	apus_invariant(have == a->have && have < a->fragment_count);
	apus_invariant(have <= a->highest && a->highest <= a->fragment_count);
	apus_invariant(!a->next || (a->next->state == a->state && a->next->seq > a->seq));
	apus_invariant(a->room_bytes <= a->sample_bytes);
}

/* An assembly beyond assembly_max counts as a held sample. */
static void check_totals(const struct apus_dp_reader *r)
{
	uint32_t held_count = 0, used_places = 0, assembly_count = 0;

	for (uint32_t i = 0; i < r->held.assembly_capacity; i++) {
		if (!r->held.assemblies[i].state)
			continue;
		check_assembly(&r->held.assemblies[i]);
		used_places++;
		held_count += i >= r->config.assembly_max;
	}
	APUS_DP_EACH_WRITER (s, r) {
		held_count += s->net.window.ahead.held_count + s->order.count;
		assembly_count += s->net.assembly_count;
	}
	apus_invariant(assembly_count == used_places);
	apus_invariant(held_count == r->held.count);
	apus_invariant(held_count > 0 || r->held.bytes == 0);
}

void apus_dp_reader_check_invariants(const struct apus_dp_reader_state *s)
{
	check_window(&s->net.window);
	if (s->reader->match_count <= WALK_MAX)
		check_totals(s->reader);
	/* A reader that lacks a number and has room has a request queued or timed. */
	apus_invariant(!apus_dp_window_has_missing(&s->net.window) || s->reader->room.any_refused ||
		       s->net.ack_queued || apus_dp_timer_armed(&s->net.timer));
}
