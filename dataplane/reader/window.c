/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The reader's sequence window. The bitmaps are rings: number s has bit s mod NUMBERS, and only the bits of
 * [next, next + NUMBERS) may be set. Invariants between calls:
 *   - settled and held are disjoint, refused is disjoint from both;
 *   - `next` itself is not settled, so it is missing, held, or above everything known;
 *   - the far range is empty or starts at or above next + NUMBERS.
 */
#include "dataplane/reader/window.h"

#include <string.h>

#include "wire/rtps/message.h"

/* ---- bit ranges on a ring ------------------------------------------------------------------- */

struct span {
	uint32_t pos, left; /* what remains */
	uint32_t word;
	uint64_t mask;
};

static struct span span_begin(apus_seq first, uint32_t count)
{
	return (struct span){.pos = apus_dp_window_index(first), .left = count};
}

static bool span_next(struct span *s)
{
	uint32_t bit = s->pos & 63;
	uint32_t n = 64 - bit;

	if (s->left == 0)
		return false;
	if (n > s->left)
		n = s->left;
	s->word = s->pos / 64;
	s->mask = (n == 64 ? UINT64_MAX : (UINT64_C(1) << n) - 1) << bit;
	s->pos = (s->pos + n) & (APUS_DP_WINDOW_NUMBERS - 1);
	s->left -= n;
	return true;
}

static bool bit_test(const uint64_t *bits, apus_seq seq)
{
	uint32_t i = apus_dp_window_index(seq);

	return bits[i / 64] >> (i & 63) & 1;
}

static void bit_set(uint64_t *bits, apus_seq seq)
{
	uint32_t i = apus_dp_window_index(seq);

	bits[i / 64] |= UINT64_C(1) << (i & 63);
}

static void bit_clear(uint64_t *bits, apus_seq seq)
{
	uint32_t i = apus_dp_window_index(seq);

	bits[i / 64] &= ~(UINT64_C(1) << (i & 63));
}

static void clear_all(struct apus_dp_window *w)
{
	memset(w->bits, 0, sizeof(*w->bits));
	w->hole_first = w->hole_end = 0;
	w->far_first = w->far_end = 0;
}

/** Forgets the bits of [first, end), which need not be smaller than the ring. */
static void clear_range(struct apus_dp_window *w, apus_seq first, apus_seq end)
{
	apus_seq n = end - first;
	struct span s = span_begin(first, n < APUS_DP_WINDOW_NUMBERS ? (uint32_t)n
								     : APUS_DP_WINDOW_NUMBERS);

	while (span_next(&s)) {
		/* What is clear is not written: a match without samples has not touched it. */
		if (!((w->bits->settled[s.word] | w->bits->held[s.word] |
		       w->bits->refused[s.word]) &
		      s.mask))
			continue;
		w->bits->settled[s.word] &= ~s.mask;
		w->bits->held[s.word] &= ~s.mask;
		w->bits->refused[s.word] &= ~s.mask;
	}
}

static apus_seq window_end(const struct apus_dp_window *w)
{
	return w->next + APUS_DP_WINDOW_NUMBERS;
}

static bool in_window(const struct apus_dp_window *w, apus_seq seq)
{
	return seq >= w->next && seq < window_end(w);
}

static apus_seq seq_max(apus_seq a, apus_seq b)
{
	return a > b ? a : b;
}

/* ---- moving --------------------------------------------------------------------------------- */

/** Moves `next` over the settled numbers that follow it directly. */
static void slide(struct apus_dp_window *w)
{
	for (;;) {
		uint32_t i = apus_dp_window_index(w->next);
		uint64_t open = ~w->bits->settled[i / 64] >> (i & 63);
		uint32_t rest = 64 - (i & 63);
		uint32_t run = open ? (uint32_t)__builtin_ctzll(open) : rest;

		if (run == 0)
			return;
		if (run > rest)
			run = rest;
		clear_range(w, w->next, w->next + run);
		w->next += run;
	}
}

/** The part of the far range that the window has reached becomes bits. */
static void absorb_far(struct apus_dp_window *w)
{
	apus_seq end = apus_seq_min(w->far_end, window_end(w));
	struct span s;

	if (w->far_first >= end)
		return;
	s = span_begin(w->far_first, (uint32_t)(end - w->far_first));
	while (span_next(&s))
		w->bits->settled[s.word] |= s.mask; /* none is held: they were beyond */
	w->far_first = end;
	if (w->far_first >= w->far_end)
		w->far_first = w->far_end = 0;
}

/** Restores the invariants after numbers were settled. */
static void advance(struct apus_dp_window *w)
{
	slide(w);
	if (w->far_end > 0 && w->next >= w->far_first) {
		/* Everything up to the far range is settled, so the ring is empty. */
		w->next = seq_max(w->next, w->far_end);
		w->far_first = w->far_end = 0;
	}
	absorb_far(w);
}

/** Adds [first, end) above the window to the far range; of two that do not touch, the lower is kept,
 *  since the higher will be told again by the time it matters. */
static void far_add(struct apus_dp_window *w, apus_seq first, apus_seq end)
{
	if (w->far_end == 0 || end < w->far_first) {
		w->far_first = first;
		w->far_end = end;
	} else if (first <= w->far_end) {
		w->far_first = apus_seq_min(w->far_first, first);
		w->far_end = seq_max(w->far_end, end);
	}
}

static uint64_t far_overlap(const struct apus_dp_window *w, apus_seq first, apus_seq end)
{
	apus_seq a = seq_max(first, w->far_first), b = apus_seq_min(end, w->far_end);

	return a < b ? (uint64_t)(b - a) : 0;
}

/**
 * Settles all missing numbers of [first, end). Returns how many of them count as lost: with `lost` all,
 * else those that had been refused before.
 */
static uint64_t give_up(struct apus_dp_window *w, apus_seq first, apus_seq end, bool lost)
{
	apus_seq near_end, far;
	uint64_t count = 0;

	first = seq_max(first, w->next);
	near_end = apus_seq_min(end, window_end(w));
	if (first < near_end) {
		struct span s = span_begin(first, (uint32_t)(near_end - first));

		while (span_next(&s)) {
			uint64_t m = s.mask & ~w->bits->settled[s.word] & ~w->bits->held[s.word];
			uint64_t counted = lost ? m : m & w->bits->refused[s.word];

			count += (uint64_t)__builtin_popcountll(counted);
			w->bits->settled[s.word] |= m;
			w->bits->refused[s.word] &= ~m;
		}
	}
	far = seq_max(first, window_end(w));
	if (far < end) {
		if (lost)
			count += (uint64_t)(end - far) - far_overlap(w, far, end);
		far_add(w, far, end);
	}
	advance(w);
	return count;
}

static void mark_hole(struct apus_dp_window *w, apus_seq first, apus_seq end)
{
	w->hole_first = w->hole_end < w->delivered_end ? first : apus_seq_min(w->hole_first, first);
	w->hole_end = seq_max(w->hole_end, end);
}

/* Gives [first, end) up as lost. is_large: the count waits for confirmation. */
static void lose(struct apus_dp_window *w, apus_seq first, apus_seq end, bool is_large)
{
	const apus_seq counted_end = apus_seq_min(end, w->recount_end);
	uint64_t count = 0;

	/* Many deliveries show that the earlier count rested on a forged message. */
	if (first < counted_end && w->delivered_end - w->recount_first <= APUS_DP_WINDOW_JUMP) {
		mark_hole(w, first, counted_end);
		count = give_up(w, first, counted_end, false);
		first = counted_end;
	}
	if (first < end)
		count += give_up(w, first, end, true);
	apus_dp_window_add_lost(is_large ? &w->lost_pending : &w->lost, count);
	if (count && is_large)
		w->pending_end = end;
	else if (count)
		w->lost_end = seq_max(w->lost_end, end);
}

void apus_dp_window_confirm_losses(struct apus_dp_window *w)
{
	if (w->lost_pending)
		w->lost_end = seq_max(w->lost_end, w->pending_end);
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

/* The writer says they do not concern us. What had been refused is lost then, unless that was for another filter. */
static uint64_t give_up_irrelevant(struct apus_dp_window *w, apus_seq first, apus_seq end)
{
	apus_seq excused_end = apus_seq_min(end, w->excused_to + 1);

	if (first < excused_end) {
		(void)give_up(w, first, excused_end, false);
		first = excused_end;
	}
	return first < end ? give_up(w, first, end, false) : 0;
}

void apus_dp_window_excuse(struct apus_dp_window *w)
{
	w->excused_to = window_end(w) - 1;
}

static void start_at(struct apus_dp_window *w, apus_seq next, bool movable)
{
	w->next = next;
	w->delivered_end = next;
	w->started = true;
	w->start_movable = movable;
}

/** True if a DATA below `next` may still move the start: nothing of the ring it needs is in use. */
static bool can_move_start(const struct apus_dp_window *w, apus_seq seq)
{
	apus_seq n = apus_seq_min(w->next - seq, APUS_DP_WINDOW_NUMBERS);
	struct span s = span_begin(seq, (uint32_t)n);

	if (!w->start_movable)
		return false;
	while (span_next(&s)) {
		if ((w->bits->settled[s.word] | w->bits->held[s.word] | w->bits->refused[s.word]) &
		    s.mask)
			return false;
	}
	return true;
}

/** A number has shown up: starts the window there if need be, and confirms what came before it. */
static void appeared(struct apus_dp_window *w, apus_seq seq)
{
	if (!w->started || (seq < w->next && w->start_movable))
		start_at(w, seq, false);
	w->highest = seq_max(w->highest, seq);
	apus_dp_window_confirm_losses(w);
}

/** After anything that moves `next`: remembers a large jump, unless an earlier one is still in doubt. */
static void note_jump(struct apus_dp_window *w, apus_seq before)
{
	if (w->next == before || w->next - w->delivered_end <= APUS_DP_WINDOW_JUMP)
		return;
	if (w->jump_to && w->since_jump < APUS_DP_WINDOW_NUMBERS)
		return;
	w->jump_from = w->delivered_end;
	w->jump_to = w->next;
	w->since_jump = 0;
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

static bool is_clear(const struct apus_dp_window_bits *bits)
{
	uint64_t any = 0;

	for (size_t i = 0; i < APUS_DP_WINDOW_WORDS; i++)
		any |= bits->settled[i] | bits->held[i] | bits->refused[i];
	return any == 0;
}

void apus_dp_window_init(struct apus_dp_window *w, struct apus_dp_window_bits *bits, bool reliable,
			 enum apus_dp_window_start start)
{
	memset(w, 0, sizeof(*w));
	w->bits = bits;
	if (!is_clear(bits))
		memset(bits, 0, sizeof(*bits));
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
	w->jump_from = w->jump_to = 0;
	w->since_jump = 0;
	return true;
}

enum apus_dp_seq_verdict apus_dp_window_check(const struct apus_dp_window *w, apus_seq seq)
{
	if (seq < 1 || seq > APUS_DP_SEQ_MAX)
		return APUS_DP_SEQ_BEYOND;
	if (!w->started || seq == w->next)
		return w->started && bit_test(w->bits->held, seq) ? APUS_DP_SEQ_DUPLICATE
								  : APUS_DP_SEQ_NEW_IN_ORDER;
	if (seq < w->next)
		return can_move_start(w, seq) ? APUS_DP_SEQ_NEW_IN_ORDER : APUS_DP_SEQ_DUPLICATE;
	if (!w->reliable)
		return APUS_DP_SEQ_NEW_IN_ORDER;
	if (seq >= window_end(w))
		return APUS_DP_SEQ_BEYOND;
	if (bit_test(w->bits->settled, seq) || bit_test(w->bits->held, seq))
		return APUS_DP_SEQ_DUPLICATE;
	return APUS_DP_SEQ_NEW_OUT_OF_ORDER;
}

/** Settles one number of the window. */
static void settle(struct apus_dp_window *w, apus_seq seq)
{
	apus_seq before = w->next;

	if (!in_window(w, seq))
		return;
	bit_clear(w->bits->held, seq);
	bit_clear(w->bits->refused, seq);
	bit_set(w->bits->settled, seq);
	advance(w);
	note_jump(w, before);
}

void apus_dp_window_reject(struct apus_dp_window *w, apus_seq seq)
{
	if (!w->started || seq < w->next)
		start_at(w, seq, true);
	settle(w, seq);
}

void apus_dp_window_done(struct apus_dp_window *w, apus_seq seq)
{
	if (!w->reliable) {
		apus_dp_window_pass(w, seq);
		return;
	}
	appeared(w, seq);
	w->start_movable = false;
	w->delivered_end = seq_max(w->delivered_end, seq + 1);
	w->since_jump += w->since_jump < APUS_DP_WINDOW_NUMBERS;
	settle(w, seq);
}

void apus_dp_window_hold(struct apus_dp_window *w, apus_seq seq)
{
	if (!w->started || !in_window(w, seq))
		return;
	appeared(w, seq);
	bit_clear(w->bits->refused, seq);
	bit_set(w->bits->held, seq);
}

bool apus_dp_window_refuse(struct apus_dp_window *w, apus_seq seq)
{
	bool first;

	if (!w->reliable) {
		apus_dp_window_pass(w, seq);
		return true;
	}
	appeared(w, seq);
	if (!in_window(w, seq))
		return false;
	first = !bit_test(w->bits->refused, seq);
	bit_clear(w->bits->held, seq);
	bit_set(w->bits->refused, seq);
	return first;
}

uint64_t apus_dp_window_outstanding(const struct apus_dp_window *w, apus_seq end)
{
	uint64_t count = w->lost_pending;
	struct span s;

	end = apus_seq_min(end, APUS_DP_SEQ_MAX + 1);
	if (!w->reliable)
		return apus_dp_window_skips(w, end);
	/* Before the first HEARTBEAT or sample it is not known where the reader's share begins. */
	if (end < w->next || !w->started || (!w->heartbeat_seen && w->delivered_end == 1))
		end = w->next;
	s = span_begin(w->next, (uint32_t)(apus_seq_min(end, window_end(w)) - w->next));
	for (uint32_t i = 0; i < APUS_DP_WINDOW_WORDS; i++)
		count += (uint64_t)__builtin_popcountll(w->bits->held[i] | w->bits->refused[i]);
	while (span_next(&s))
		count += (uint64_t)__builtin_popcountll(s.mask & ~w->bits->settled[s.word] &
							~w->bits->held[s.word] &
							~w->bits->refused[s.word]);
	if (end > window_end(w))
		apus_dp_window_add_lost(&count, (uint64_t)(end - window_end(w)) -
							far_overlap(w, window_end(w), end));
	return count;
}

bool apus_dp_window_was_refused(const struct apus_dp_window *w, apus_seq seq)
{
	return w->started && in_window(w, seq) && bit_test(w->bits->refused, seq);
}

bool apus_dp_window_is_held(const struct apus_dp_window *w, apus_seq seq)
{
	return w->started && in_window(w, seq) && bit_test(w->bits->held, seq);
}

bool apus_dp_window_ready(const struct apus_dp_window *w, apus_seq *seq_out)
{
	if (!apus_dp_window_is_held(w, w->next))
		return false;
	*seq_out = w->next;
	return true;
}

bool apus_dp_window_gap(struct apus_dp_window *w, apus_seq start,
			const struct apus_wire_seqset *list)
{
	apus_seq end = apus_seq_min(list->base, APUS_DP_SEQ_MAX + 1);
	apus_seq before;
	uint64_t lost;

	if (start < 1 || list->base < start || start > APUS_DP_SEQ_MAX)
		return false;
	if (!w->reliable) {
		apus_dp_window_note_gap(w, start, list);
		return false;
	}
	if (!w->started)
		start_at(w, start, false);
	before = w->next;
	lost = give_up_irrelevant(w, start, end);
	for (uint32_t i = 0; i < list->num_bits && i < APUS_WIRE_SET_BITS; i++) {
		if (end + i <= APUS_DP_SEQ_MAX && apus_wire_bit_test(list->bitmap, i))
			lost += give_up_irrelevant(w, end + i, end + i + 1);
	}
	apus_dp_window_add_lost(&w->lost, lost);
	note_jump(w, before);
	return w->next != before;
}

void apus_dp_window_hole(struct apus_dp_window *w, apus_seq first, apus_seq end, bool lost)
{
	apus_seq before = w->next;

	first = seq_max(first, w->next);
	end = apus_seq_min(end, APUS_DP_SEQ_MAX + 1);
	if (!w->started || first >= end)
		return;
	mark_hole(w, first, end);
	/* Beyond the window nothing was asked for, and the same could be counted twice. */
	if (!lost || first >= window_end(w))
		return;
	lose(w, first, end, end > window_end(w));
	note_jump(w, before);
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

/** Goes back to the first number that was not really delivered. Returns false if there is none. */
static bool restore(struct apus_dp_window *w, apus_seq first, apus_seq last)
{
	/* Nothing that came after a jump it denies was the writer's. */
	bool denied = w->jump_to > last + 1;
	apus_seq end = denied ? apus_seq_min(w->delivered_end, w->jump_from) : w->delivered_end;
	apus_seq target = seq_max(first, end);
	/* The numbers that this HEARTBEAT still skips go on waiting for confirmation. */
	const uint64_t skipped = (uint64_t)seq_max(target - seq_max(end, w->lost_end), 0);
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

enum apus_dp_denial apus_dp_window_deny(struct apus_dp_window *w, apus_seq seq)
{
	if (!w->reliable || !w->jump_to || seq < w->jump_from || seq >= w->jump_to ||
	    seq >= w->next || w->since_jump == APUS_DP_WINDOW_NUMBERS)
		return APUS_DP_DENY_NOTHING;
	w->heartbeat_count.at.ns = 0; /* the true one's count may look old */
	if (w->since_jump) {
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
		(void)give_up(w, w->next, apus_seq_min(first, w->first), true);
	if (w->heartbeat_seen || w->delivered_end > 1)
		lose(w, w->next, first, first - w->next > APUS_DP_WINDOW_NUMBERS);
	else
		(void)give_up(w, w->next, first, true);
}

/* The writer has [first, last], and nothing contradicts that. */
static void believe(struct apus_dp_window *w, apus_seq first, apus_seq last)
{
	apus_dp_window_confirm_losses(w);
	if (first > w->next)
		lose_below(w, first);
	w->highest = seq_max(last, w->delivered_end - 1);
}

bool apus_dp_window_infer(struct apus_dp_window *w, apus_seq first, apus_seq last)
{
	apus_seq before = w->next;

	if (!w->reliable || !w->heartbeat_seen || last < w->next || last > APUS_DP_SEQ_MAX)
		return false;
	believe(w, first, seq_max(last, w->highest));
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

/** One above the highest number that can be asked for. */
static apus_seq ask_end(const struct apus_dp_window *w)
{
	return seq_max(w->next, apus_seq_min(w->highest + 1, window_end(w)));
}

apus_seq apus_dp_window_find(const struct apus_dp_window *w, apus_seq seq, bool is_missing)
{
	const apus_seq end = ask_end(w);
	struct span s = span_begin(seq, (uint32_t)(end - seq));

	while (span_next(&s)) {
		const uint64_t present = w->bits->settled[s.word] | w->bits->held[s.word];
		const uint64_t m = s.mask & (is_missing ? ~present : present);

		if (m)
			return seq + __builtin_ctzll(m) - __builtin_ctzll(s.mask);
		seq += __builtin_popcountll(s.mask);
	}
	return end;
}

bool apus_dp_window_has_missing(const struct apus_dp_window *w)
{
	return w->reliable && w->started && apus_dp_window_find(w, w->next, true) <= w->highest;
}

void apus_dp_window_acknack(const struct apus_dp_window *w, struct apus_wire_seqset *set_out,
			    bool *final_out)
{
	apus_seq end = ask_end(w);

	memset(set_out, 0, sizeof(*set_out));
	if (w->denied && w->jump_to && w->since_jump < APUS_DP_WINDOW_NUMBERS) {
		set_out->base = w->jump_from;
		*final_out = false;
		return;
	}
	set_out->base = w->started ? apus_dp_window_find(w, w->next, true) : 1;
	for (apus_seq seq = set_out->base; seq < end && w->started; seq++) {
		if (seq - set_out->base >= APUS_WIRE_SET_BITS)
			break;
		if (!bit_test(w->bits->settled, seq) && !bit_test(w->bits->held, seq))
			(void)apus_wire_seqset_add(set_out, seq);
	}
	*final_out = w->heartbeat_seen && !apus_dp_window_has_missing(w);
}
