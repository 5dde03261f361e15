/* SPDX-License-Identifier: Apache-2.0 */
/* The sequence window of a reliable match; see window.h. invariants.c states its rules. */
#include "dataplane/reader/window/window.h"

#include "wire/rtps/message.h"

/* No writer gives up so many samples between two of its messages, so such a loss is forged. */
#define LOSS_MAX (INT64_C(1) << 32)

/* ---- going forward -------------------------------------------------------------------------- */

/* Moves `next` over numbers that will not come. Only this function counts losses, so a number counts
 * once however many messages name it, and however often the window goes back (found/denied-again). */
static void pass(struct apus_dp_window *w, apus_seq end, enum apus_dp_range_state state)
{
	const bool was_wanted = w->refused && !w->is_excused;
	const apus_seq lost = state == APUS_DP_RANGE_LOST ? end - w->next : was_wanted;

	if ((lost || state == APUS_DP_RANGE_UNKNOWN) && end - w->next < LOSS_MAX) {
		const apus_seq from = apus_seq_max(w->next, w->counted_end);

		if (w->next + lost > from) {
			w->counted_end = w->next + lost;
			w->lost += (uint64_t)(w->counted_end - from);
		}
		w->lost_end = end;
	}
	w->next = w->jump_end = end;
	w->refused = 0;
}

/* The numbers of [first, end) that are missing will not come. `next` moves on to the first that is
 * missing or held. That needs no new range, so a full set cannot stop it. */
static void settle(struct apus_dp_window *w, apus_seq first, apus_seq end,
		   enum apus_dp_range_state state)
{
	while (!apus_dp_window_is_ready(w)) {
		const struct apus_dp_range *r = w->ahead.first;

		if (r && r->first == w->next) {
			const enum apus_dp_range_state own = r->state;

			pass(w, apus_dp_ranges_skip(&w->ahead), own);
		} else if (first <= w->next && w->next < end) {
			pass(w, r ? apus_seq_min(r->first, end) : end, state);
		} else {
			break;
		}
	}
	if (w->next < end)
		(void)apus_dp_ranges_add(&w->ahead, apus_seq_max(first, w->next), end, state, NULL);
}

static void start_at(struct apus_dp_window *w, apus_seq next, bool movable)
{
	w->next = w->delivered_end = w->jump_end = next;
	w->refused = 0;
	w->started = true;
	w->start_movable = movable;
}

/** A number has shown up: starts the window there if need be. */
static void appeared(struct apus_dp_window *w, apus_seq seq)
{
	if (!w->started || seq < w->next)
		start_at(w, seq, false);
	w->highest = apus_seq_max(w->highest, seq);
}

void apus_dp_window_init(struct apus_dp_window *w, struct apus_dp_range_pool *pool, bool reliable,
			 enum apus_dp_window_start start)
{
	*w = (struct apus_dp_window){
		.ahead.pool = pool, .next = 1, .delivered_end = 1, .reliable = reliable};
	w->started = reliable && start == APUS_DP_FROM_FIRST;
}

APUS_ALWAYS_INLINE enum apus_dp_seq_verdict apus_dp_window_check(const struct apus_dp_window *w,
								 apus_seq seq)
{
	if (seq < 1 || seq > APUS_DP_SEQ_MAX)
		return APUS_DP_SEQ_BEYOND;
	if (w->started && seq < w->next && !w->start_movable)
		return APUS_DP_SEQ_DUPLICATE;
	if (!w->started || !w->reliable)
		return APUS_DP_SEQ_NEW_IN_ORDER;
	if (apus_dp_ranges_find(&w->ahead, seq))
		return APUS_DP_SEQ_DUPLICATE;
	if (seq <= w->next)
		return APUS_DP_SEQ_NEW_IN_ORDER;
	return seq - w->next < APUS_DP_WINDOW_NUMBERS ? APUS_DP_SEQ_NEW_OUT_OF_ORDER
						      : APUS_DP_SEQ_BEYOND;
}

bool apus_dp_window_begin_at(struct apus_dp_window *w, apus_seq seq)
{
	if (w->started ? !w->start_movable || seq >= w->delivered_end : w->reliable)
		return false;
	start_at(w, seq, true);
	if (!w->reliable)
		w->first = seq;
	return true;
}

void apus_dp_window_reject(struct apus_dp_window *w, apus_seq seq)
{
	if (!w->started || seq < w->next)
		start_at(w, seq, true);
	w->refused = 0;
	settle(w, seq, seq + 1, APUS_DP_RANGE_IRRELEVANT);
}

APUS_ALWAYS_INLINE void apus_dp_window_done(struct apus_dp_window *w, apus_seq seq)
{
	if (!w->reliable) {
		apus_dp_window_pass(w, seq);
		return;
	}
	appeared(w, seq);
	if (seq > w->next) /* a sink has made the window go back */
		return;
	w->delivered_end = w->next = seq + 1;
	w->counted_end = 0;
	w->refused = 0;
	w->start_movable = false;
	if (w->ahead.first)
		settle(w, 0, 0, APUS_DP_RANGE_IRRELEVANT);
}

APUS_ALWAYS_INLINE void apus_dp_window_done_run(struct apus_dp_window *w, apus_seq first,
						apus_seq last, apus_seq jump_end)
{
	apus_dp_window_done(w, first);
	if (last == first)
		return;
	if (jump_end && w->reliable)
		w->jump_end = jump_end;
	w->next = last;
	apus_dp_window_done(w, last);
}

bool apus_dp_window_hold(struct apus_dp_window *w, apus_seq seq, struct apus_dp_held_link *held)
{
	*held = (struct apus_dp_held_link){.seq = seq};
	if (!apus_dp_ranges_add(&w->ahead, seq, seq + 1, APUS_DP_RANGE_HELD, held))
		return false;
	appeared(w, seq);
	return true;
}

void apus_dp_window_refuse(struct apus_dp_window *w, apus_seq seq)
{
	appeared(w, seq);
	w->is_excused &= w->refused == seq;
	w->refused = seq;
}

uint64_t apus_dp_window_outstanding(const struct apus_dp_window *w, apus_seq end)
{
	apus_seq count;

	end = apus_seq_min(end, APUS_DP_SEQ_MAX + 1);
	if (!w->reliable)
		return apus_dp_window_skips(w, end);
	/* Before the first HEARTBEAT or sample it is not known where the reader's share begins. */
	if (end < w->next || (!w->heartbeat_seen && w->delivered_end == 1))
		end = w->next;
	count = end - w->next + (w->refused == end);
	for (const struct apus_dp_range *r = w->ahead.first; r; r = r->next) {
		count -= apus_seq_min(r->end, end) - apus_seq_min(r->first, end);
		count += r->state == APUS_DP_RANGE_LOST ? r->end - r->first : 0;
		for (const struct apus_dp_held_link *h = r->held_first; h; h = h->next)
			count += r->state != APUS_DP_RANGE_LOST;
	}
	return (uint64_t)count;
}

void apus_dp_window_skip(struct apus_dp_window *w, apus_seq first, apus_seq end,
			 enum apus_dp_range_state state)
{
	end = apus_seq_min(end, APUS_DP_SEQ_MAX + 1);
	if (!w->started && w->reliable)
		start_at(w, first, false);
	if (w->reliable)
		settle(w, first, end, state);
	else if (state != APUS_DP_RANGE_LOST) /* test best_effort_gone_is_lost */
		apus_dp_window_note_gap(w, first, end);
}

static void skip_gap(struct apus_dp_window *w, apus_seq first, apus_seq end,
		     enum apus_dp_range_state state)
{
	const bool loses = w->gaps_lose && w->new_from && end > w->new_from;

	if (!loses || first < w->new_from)
		apus_dp_window_skip(w, first, loses ? w->new_from : end, state);
	if (loses)
		apus_dp_window_skip(w, apus_seq_max(first, w->new_from), end, APUS_DP_RANGE_LOST);
}

void apus_dp_window_gap(struct apus_dp_window *w, apus_seq start,
			const struct apus_wire_seqset *list, enum apus_dp_range_state state)
{
	if (start < 1 || list->base < start || start > APUS_DP_SEQ_MAX)
		return;
	skip_gap(w, start, list->base, state);
	for (uint32_t i = 0; i < list->num_bits && i < APUS_WIRE_SET_BITS; i++)
		if (list->base <= APUS_DP_SEQ_MAX && apus_wire_bit_test(list->bitmap, i))
			skip_gap(w, list->base + i, list->base + i + 1, APUS_DP_RANGE_IRRELEVANT);
}

void apus_dp_window_believe(struct apus_dp_window *w, apus_seq first, apus_seq last)
{
	/* What was gone before the reader came was never owed to it. */
	const apus_seq owed = w->heartbeat_seen || w->delivered_end > 1 ? w->first : first;

	settle(w, 1, apus_seq_min(first, owed), APUS_DP_RANGE_IRRELEVANT);
	settle(w, owed, first, APUS_DP_RANGE_LOST);
	w->highest = apus_seq_max(last, w->delivered_end - 1);
}

/* ---- going back ----------------------------------------------------------------------------- */

void apus_dp_window_go_back(struct apus_dp_window *w, apus_seq from)
{
	apus_dp_ranges_remove(&w->ahead, 1, INT64_MAX);
	start_at(w, from, w->start_movable);
	w->lost_end = apus_seq_min(w->lost_end, from);
	w->denied_end = 0;
}

/* How long a denial has to last. If the HEARTBEAT is merely late, going back to `from` delivers samples
 * twice, or counts them twice (scenes found/standard-overtaken and found/never-block). */
static int64_t denial_ns(const struct apus_dp_window *w, apus_seq from)
{
	if (w->start_movable)
		return 0;
	if (from < w->delivered_end)
		return APUS_DP_COUNT_AGE_NS;
	if (from >= w->lost_end || w->next - apus_seq_max(from, w->first) >= LOSS_MAX)
		return 0;
	return APUS_DP_DENIAL_NS;
}

void apus_dp_window_deny(struct apus_dp_window *w, apus_seq seq)
{
	const apus_seq from = apus_seq_max(w->delivered_end, w->first);

	if (!w->reliable || seq < from || w->next - seq <= APUS_DP_WINDOW_NUMBERS ||
	    denial_ns(w, from))
		return;
	apus_dp_window_go_back(w, from);
	w->highest = from - 1;
	w->heartbeat_count.at.ns = 0; /* the true one's count may look old */
}

/* A HEARTBEAT ends below the latest jump. Returns what apus_dp_window_heartbeat() returns. */
static struct apus_mono deny(struct apus_dp_window *w, apus_seq first, apus_seq last,
			     struct apus_mono now)
{
	const apus_seq from =
		w->start_movable ? last + 1 : apus_seq_min(last + 1, w->delivered_end);
	const int64_t wait_ns = denial_ns(w, from);
	const bool skips = from < w->delivered_end && !w->start_movable;

	if (wait_ns && !w->denied_end) {
		w->denied_end = w->jump_end;
		w->denied_at = now;
		return now;
	}
	if (wait_ns && now.ns - w->denied_at.ns < wait_ns)
		return apus_mono_add(w->denied_at, wait_ns);
	apus_dp_window_go_back(w, from);
	w->next = w->jump_end = apus_seq_max(first, from);
	w->highest = last;
	if (skips) /* what the writer has sent since the forged sample is not requested again */
		w->lost_end = w->next;
	return (struct apus_mono){0};
}

/* ---- HEARTBEAT and ACKNACK ------------------------------------------------------------------ */

bool apus_dp_count_accept(struct apus_dp_count *c, int32_t count, struct apus_mono now)
{
	bool newer = (int32_t)((uint32_t)count - (uint32_t)c->last) > 0;
	bool aged = c->at.ns == 0 || now.ns - c->at.ns >= APUS_DP_COUNT_AGE_NS;

	if (!newer && !aged)
		return false;
	c->last = count;
	c->at = now;
	return true;
}

struct apus_mono apus_dp_window_heartbeat(struct apus_dp_window *w, apus_seq first, apus_seq last,
					  struct apus_mono now)
{
	struct apus_mono ask_at = {0};

	first = apus_seq_min(first, APUS_DP_SEQ_MAX + 1);
	last = apus_seq_min(last, APUS_DP_SEQ_MAX);
	if (!w->started)
		start_at(w, last + 1, true);
	/* Nothing overtakes a HEARTBEAT by so many numbers, so these ranges were forged. */
	apus_dp_ranges_remove(&w->ahead, apus_seq_max(last, w->next) + APUS_DP_WINDOW_NUMBERS,
			      INT64_MAX);
	/* The writer has caught up with the jump that it denied, so that HEARTBEAT was only late. */
	if (last + 1 >= w->denied_end)
		w->denied_end = 0;
	if (last + 1 >= w->next)
		apus_dp_window_believe(w, first, last);
	else if (last + 1 < w->jump_end && (ask_at = deny(w, first, last, now)).ns)
		return ask_at;
	/* A first HEARTBEAT so far beyond delivered samples is forged, and must not hide the true ones. */
	if (!w->heartbeat_seen && w->delivered_end > 1 && first - w->delivered_end >= LOSS_MAX)
		w->first = w->delivered_end;
	else if (!w->heartbeat_seen || last + 1 < w->first)
		w->first = first;
	if (!w->heartbeat_seen || last + 1 < w->new_from)
		w->new_from = last + 1;
	w->heartbeat_seen = true;
	return ask_at;
}

void apus_dp_window_acknack(const struct apus_dp_window *w, struct apus_wire_seqset *set_out,
			    bool *final_out)
{
	const struct apus_dp_range *r = w->ahead.first;
	const apus_seq base = w->denied_end ? w->delivered_end : w->next;
	const bool asks = apus_dp_window_has_missing(w) && base == w->next;
	const apus_seq end = asks ? apus_seq_min(w->highest + 1, w->next + APUS_WIRE_SET_BITS) : 0;

	*set_out = (struct apus_wire_seqset){.base = base};
	for (apus_seq seq = w->next; seq < end;) {
		if (r && r->first == seq) {
			seq = r->end;
			r = r->next;
		} else {
			(void)apus_wire_seqset_add(set_out, seq++);
		}
	}
	*final_out = w->heartbeat_seen && !asks && !w->denied_end;
}
