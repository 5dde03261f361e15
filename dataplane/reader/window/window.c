/* SPDX-License-Identifier: Apache-2.0 */
/* The sequence window of a reliable match; see window.h. invariants.c states its rules. */
#include "dataplane/reader/window/window.h"

#include <string.h>

#include "wire/rtps/message.h"

/* ---- moving --------------------------------------------------------------------------------- */

static void clear_all(struct apus_dp_window *w)
{
	apus_dp_ranges_remove(&w->ahead, 1, INT64_MAX);
	w->hole_first = w->hole_end = w->refused = 0;
}

/* The reader no longer needs [first, end). Returns how many of these numbers were missing. */
static apus_seq settle(struct apus_dp_window *w, apus_seq first, apus_seq end)
{
	apus_seq count = end - w->next;

	first = apus_seq_max(first, w->next);
	if (first >= end)
		return 0;
	/* A full set must not keep `next` from moving. */
	if (first == w->next && (!w->ahead.first || w->ahead.first->first > end))
		w->next = end;
	else
		count = apus_dp_ranges_add(&w->ahead, first, end, NULL);
	if (w->ahead.first && w->ahead.first->first == w->next)
		w->next = apus_dp_ranges_skip(&w->ahead);
	if (count && w->refused >= first && w->refused < end)
		w->refused = 0;
	return count;
}

/* Settles numbers that are irrelevant. Returns 1 if that loses a sample which was refused. */
static apus_seq skip(struct apus_dp_window *w, apus_seq first, apus_seq end)
{
	const bool was_wanted = w->refused && !w->is_excused;

	if (w->reliable)
		(void)settle(w, first, end);
	else
		apus_dp_window_note_gap(w, first, end);
	return was_wanted && !w->refused;
}

static void mark_hole(struct apus_dp_window *w, apus_seq first, apus_seq end)
{
	w->hole_first = w->hole_end < w->delivered_end ? first : apus_seq_min(w->hole_first, first);
	w->hole_end = apus_seq_max(w->hole_end, end);
}

/* Gives [first, end) up as lost. is_large: the count waits for confirmation. */
static void lose(struct apus_dp_window *w, apus_seq first, apus_seq end, bool is_large)
{
	const apus_seq counted_end = apus_seq_min(end, w->recount_end);
	apus_seq count = 0;

	/* Many deliveries show that the earlier count rested on a forged message, unless the
	 * writer gives up the same numbers again (scene found/standard-overtaken). */
	if (first < counted_end &&
	    (end >= w->recount_end || w->delivered_end - w->recount_first <= APUS_DP_WINDOW_JUMP)) {
		mark_hole(w, first, counted_end);
		count = skip(w, first, counted_end);
		first = counted_end;
	}
	count += settle(w, first, end);
	apus_dp_window_add_lost(is_large ? &w->lost_pending : &w->lost, (uint64_t)count);
	if (count && is_large)
		w->pending_end = end;
	else if (count)
		w->lost_end = apus_seq_max(w->lost_end, end);
}

void apus_dp_window_confirm_losses(struct apus_dp_window *w)
{
	if (w->lost_pending)
		w->lost_end = apus_seq_max(w->lost_end, w->pending_end);
	apus_dp_window_add_lost(&w->lost, w->lost_pending);
	w->lost_pending = 0;
}

/* The window has gone back. What it has counted as lost above `next` must not count again. */
static void forget_jump(struct apus_dp_window *w)
{
	clear_all(w);
	w->lost_pending = 0;
	w->recount_first = w->delivered_end;
	w->recount_end = w->lost_end;
}

static void start_at(struct apus_dp_window *w, apus_seq next, bool movable)
{
	w->next = next;
	w->delivered_end = next;
	w->started = true;
	w->start_movable = movable;
}

/** A number has shown up: starts the window there if need be, and confirms what came before it. */
static void appeared(struct apus_dp_window *w, apus_seq seq)
{
	if (!w->started || (seq < w->next && w->start_movable))
		start_at(w, seq, false);
	w->highest = apus_seq_max(w->highest, seq);
	apus_dp_window_confirm_losses(w);
}

/** The window has come from `from`, one above what was delivered, to `to`: a jump in doubt if it is large;
 *  whatever was in doubt before is not any more. */
static void doubt(struct apus_dp_window *w, apus_seq from, apus_seq to)
{
	bool large = to - from > APUS_DP_WINDOW_JUMP;

	w->jump_from = large ? from : 0;
	w->jump_to = large ? to : 0;
	w->since_jump = 0;
}

/** After anything that moves `next`: remembers a large jump, unless an earlier one is still in doubt. */
static void note_jump(struct apus_dp_window *w, apus_seq before)
{
	if (w->next == before || w->next - w->delivered_end <= APUS_DP_WINDOW_JUMP)
		return;
	if (!w->jump_to || w->since_jump == APUS_DP_WINDOW_NUMBERS)
		doubt(w, w->delivered_end, w->next);
}

/* ---- public --------------------------------------------------------------------------------- */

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

void apus_dp_window_init(struct apus_dp_window *w, struct apus_dp_range_pool *pool, bool reliable,
			 enum apus_dp_window_start start)
{
	memset(w, 0, sizeof(*w));
	w->ahead.pool = pool;
	w->next = 1;
	w->delivered_end = 1;
	w->reliable = reliable;
	w->started = reliable && start == APUS_DP_FROM_FIRST;
}

bool apus_dp_window_reopen(struct apus_dp_window *w, apus_seq from)
{
	if (!w->reliable || !w->started || from < 1 || from >= w->next)
		return false;
	clear_all(w);
	w->next = w->delivered_end = from;
	w->start_movable = w->denied = false;
	w->denial_end.ns = 0;
	doubt(w, from, from);
	return true;
}

enum apus_dp_seq_verdict apus_dp_window_check(const struct apus_dp_window *w, apus_seq seq)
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

static void settle_one(struct apus_dp_window *w, apus_seq seq)
{
	const apus_seq before = w->next;

	(void)settle(w, seq, seq + 1);
	note_jump(w, before);
}

void apus_dp_window_reject(struct apus_dp_window *w, apus_seq seq)
{
	if (!w->started || seq < w->next)
		start_at(w, seq, true);
	settle_one(w, seq);
}

void apus_dp_window_done(struct apus_dp_window *w, apus_seq seq)
{
	if (!w->reliable) {
		apus_dp_window_pass(w, seq);
		return;
	}
	appeared(w, seq);
	w->start_movable = false;
	w->delivered_end = apus_seq_max(w->delivered_end, seq + 1);
	w->since_jump += w->since_jump < APUS_DP_WINDOW_NUMBERS;
	settle_one(w, seq);
}

bool apus_dp_window_hold(struct apus_dp_window *w, apus_seq seq, struct apus_dp_held_link *held)
{
	if (!apus_dp_ranges_add(&w->ahead, seq, seq + 1, held))
		return false;
	appeared(w, seq);
	if (w->refused == seq)
		w->refused = 0;
	return true;
}

bool apus_dp_window_refuse(struct apus_dp_window *w, apus_seq seq)
{
	if (!w->reliable) {
		apus_dp_window_pass(w, seq);
		return true;
	}
	appeared(w, seq);
	if (w->refused == seq)
		return false;
	w->refused = seq;
	w->is_excused = false;
	return true;
}

uint64_t apus_dp_window_outstanding(const struct apus_dp_window *w, apus_seq end)
{
	uint64_t count = w->lost_pending;

	end = apus_seq_min(end, APUS_DP_SEQ_MAX + 1);
	if (!w->reliable)
		return apus_dp_window_skips(w, end);
	/* Before the first HEARTBEAT or sample it is not known where the reader's share begins. */
	if (end < w->next || !w->started || (!w->heartbeat_seen && w->delivered_end == 1))
		end = w->next;
	apus_dp_window_add_lost(
		&count, (uint64_t)(end - w->next - apus_dp_ranges_count_below(&w->ahead, end)) +
				w->ahead.held_count + (w->refused >= end));
	return count;
}

bool apus_dp_window_gap(struct apus_dp_window *w, apus_seq start,
			const struct apus_wire_seqset *list)
{
	apus_seq end = apus_seq_min(list->base, APUS_DP_SEQ_MAX + 1);
	apus_seq before, lost;

	if (start < 1 || list->base < start || start > APUS_DP_SEQ_MAX)
		return false;
	if (!w->started && w->reliable)
		start_at(w, start, false);
	before = w->next;
	lost = skip(w, start, end);
	for (uint32_t i = 0; i < list->num_bits && i < APUS_WIRE_SET_BITS; i++) {
		if (end + i <= APUS_DP_SEQ_MAX && apus_wire_bit_test(list->bitmap, i))
			lost += skip(w, end + i, end + i + 1);
	}
	apus_dp_window_add_lost(&w->lost, (uint64_t)lost);
	note_jump(w, before);
	return w->next != before;
}

void apus_dp_window_hole(struct apus_dp_window *w, apus_seq first, apus_seq end, bool lost)
{
	apus_seq before = w->next;

	first = apus_seq_max(first, w->next);
	end = apus_seq_min(end, APUS_DP_SEQ_MAX + 1);
	if (!w->started || first >= end)
		return;
	mark_hole(w, first, end);
	if (lost)
		lose(w, first, end, end - w->next > APUS_DP_WINDOW_NUMBERS);
	note_jump(w, before);
}

/** Goes back to the first number that was not really delivered. Returns false if there is none. */
static bool restore(struct apus_dp_window *w, apus_seq first, apus_seq last)
{
	/* Nothing that came after a jump it denies was the writer's. */
	bool denied = w->jump_to > last + 1;
	apus_seq end = denied ? apus_seq_min(w->delivered_end, w->jump_from) : w->delivered_end;
	apus_seq target = apus_seq_max(first, end);
	/* The numbers that this HEARTBEAT still skips go on waiting for confirmation. */
	const uint64_t skipped = (uint64_t)apus_seq_max(target - apus_seq_max(end, w->lost_end), 0);
	const uint64_t pending = skipped < w->lost_pending ? skipped : w->lost_pending;

	if (w->start_movable) {
		start_at(w, last + 1, true);
	} else if (target > last + 1) {
		return false;
	} else {
		w->next = target;
		w->delivered_end = end;
		/* This HEARTBEAT may be the forged one: what it skips is in doubt in its turn, unless an
		 * earlier jump still is, the first of which a true one takes back. */
		if (target < w->jump_to || w->since_jump == APUS_DP_WINDOW_NUMBERS || !w->jump_to)
			doubt(w, end, target);
	}
	forget_jump(w);
	w->lost_pending = pending;
	w->pending_end = target;
	w->highest = last;
	return true;
}

/* A sample that the writer has declared lost must not count a second time (scene
 * found/late-copy-of-lost). A whole window overtakes no copy, so such a declaration was forged. */
static bool is_late_copy(const struct apus_dp_window *w, apus_seq seq)
{
	return seq < apus_seq_min(w->hole_end, w->lost_end) &&
	       w->next - seq <= APUS_DP_WINDOW_NUMBERS;
}

enum apus_dp_denial apus_dp_window_deny(struct apus_dp_window *w, apus_seq seq)
{
	if (!w->reliable || !w->jump_to || seq < w->jump_from || seq >= w->jump_to ||
	    seq >= w->next || w->since_jump == APUS_DP_WINDOW_NUMBERS)
		return APUS_DP_DENY_NOTHING;
	w->heartbeat_count.at.ns = 0; /* the true one's count may look old */
	if (w->since_jump || is_late_copy(w, seq)) {
		w->denied = true;
		return APUS_DP_DENY_ASK;
	}
	w->next = w->delivered_end = w->jump_from;
	w->highest = w->jump_from - 1;
	forget_jump(w);
	doubt(w, w->next, w->next);
	return APUS_DP_DENY_RESTORED;
}

bool apus_dp_window_sets_aside(struct apus_dp_window *w, apus_seq last, struct apus_mono now,
			       int64_t *ask_ns_out)
{
	if (w->since_jump == 0 || last >= w->jump_to - 1)
		return false;
	w->denied = true;
	if (w->denial_end.ns == 0) {
		w->denial_end = apus_mono_add(now, APUS_DP_DENIAL_NS);
		*ask_ns_out = 0;
	} else {
		*ask_ns_out = w->denial_end.ns - now.ns;
	}
	return apus_mono_before(now, w->denial_end);
}

/* True if a HEARTBEAT merely lags behind a GAP that has given numbers up. Going back would count
 * them as lost once more. */
static bool lags_behind_hole(const struct apus_dp_window *w, apus_seq last)
{
	return w->hole_end > w->delivered_end &&
	       w->next - w->delivered_end <= APUS_DP_WINDOW_JUMP && last + 1 >= w->delivered_end;
}

/** Numbers below `first` are gone. */
static void lose_below(struct apus_dp_window *w, apus_seq first)
{
	/* What was gone before a transient-local reader came was never owed to it. */
	if (w->next < w->first) /* the window has gone back */
		(void)settle(w, w->next, apus_seq_min(first, w->first));
	if (w->heartbeat_seen || w->delivered_end > 1)
		lose(w, w->next, first, first - w->next > APUS_DP_WINDOW_NUMBERS);
	else
		(void)settle(w, w->next, first);
}

/* The writer has [first, last], and nothing contradicts that. */
static void believe(struct apus_dp_window *w, apus_seq first, apus_seq last)
{
	apus_dp_window_confirm_losses(w);
	if (first > w->next)
		lose_below(w, first);
	w->highest = apus_seq_max(last, w->delivered_end - 1);
}

bool apus_dp_window_infer(struct apus_dp_window *w, apus_seq first, apus_seq last)
{
	apus_seq before = w->next;

	if (!w->reliable || !w->heartbeat_seen || last < w->next || last > APUS_DP_SEQ_MAX)
		return false;
	if (first > w->next) /* this DATA may have overtaken a HEARTBEAT, as a GAP can */
		mark_hole(w, w->next, first);
	believe(w, first, apus_seq_max(last, w->highest));
	note_jump(w, before);
	return w->next > before;
}

unsigned apus_dp_window_heartbeat(struct apus_dp_window *w, apus_seq first, apus_seq last,
				  int32_t count, bool final, bool liveliness, struct apus_mono now)
{
	unsigned result = liveliness ? APUS_DP_HB_LIVELINESS : 0;
	apus_seq before;

	if (first < 1 || last < first - 1 || !apus_dp_count_accept(&w->heartbeat_count, count, now))
		return APUS_DP_HB_IGNORED;
	if (!w->reliable)
		return result;
	w->denied = false;
	w->denial_end.ns = 0;
	first = apus_seq_min(first, APUS_DP_SEQ_MAX + 1);
	last = apus_seq_min(last, APUS_DP_SEQ_MAX);
	if (w->hole_end - last > APUS_DP_WINDOW_JUMP)
		w->hole_end = last + 1; /* a forged GAP must not break sets for ever */
	/* Nothing overtakes a HEARTBEAT by so many numbers, so these ranges were forged. */
	apus_dp_ranges_remove(&w->ahead, apus_seq_max(last, w->next) + APUS_DP_WINDOW_NUMBERS,
			      INT64_MAX);
	if (!w->started)
		start_at(w, last + 1, true);
	before = w->next;
	if (last + 1 < w->next) {
		if (!lags_behind_hole(w, last) && restore(w, first, last))
			result |= APUS_DP_HB_RESTORED;
	} else {
		believe(w, first, last);
	}
	note_jump(w, before);
	if (!w->heartbeat_seen || last + 1 < w->first)
		w->first = first;
	w->heartbeat_seen = true;
	if (w->next > before)
		result |= APUS_DP_HB_ADVANCED;
	if (!final || apus_dp_window_has_missing(w))
		result |= APUS_DP_HB_ACK;
	return result;
}

static apus_seq first_missing(const struct apus_dp_window *w)
{
	return apus_dp_window_is_ready(w) ? w->ahead.first->end : w->next;
}

bool apus_dp_window_has_missing(const struct apus_dp_window *w)
{
	return w->reliable && w->started && first_missing(w) <= w->highest;
}

void apus_dp_window_acknack(const struct apus_dp_window *w, struct apus_wire_seqset *set_out,
			    bool *final_out)
{
	const struct apus_dp_range *r = w->ahead.first;
	apus_seq end;

	memset(set_out, 0, sizeof(*set_out));
	if (w->denied && w->jump_to && w->since_jump < APUS_DP_WINDOW_NUMBERS) {
		set_out->base = w->jump_from;
		*final_out = false;
		return;
	}
	set_out->base = first_missing(w);
	end = w->started ? apus_seq_min(w->highest + 1, set_out->base + APUS_WIRE_SET_BITS) : 0;
	for (apus_seq seq = w->next; seq < end;) {
		if (r && r->first == seq) {
			seq = r->end;
			r = r->next;
		} else {
			(void)apus_wire_seqset_add(set_out, seq++);
		}
	}
	*final_out = w->heartbeat_seen && !apus_dp_window_has_missing(w);
}
