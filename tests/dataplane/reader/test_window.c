/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a reader's sequence window classifies, acknowledges and loses exactly the right numbers, at
 * constant cost, and finds back after forged ones. Method: the rules of window.h one by one with concrete
 * numbers; then random operations against a model that keeps one byte a number.
 */
#include "dataplane/reader/window/window.h"

#include <setjmp.h>
#include <stdarg.h>
#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "wire/rtps/message.h"

#define SEC APUS_NS_PER_SEC

static struct apus_mono at(int64_t ns)
{
	return (struct apus_mono){1000 * SEC + ns};
}

static unsigned dropped;

static void count_drop(struct apus_dp_range_pool *from, struct apus_dp_held_link *held)
{
	(void)from;
	(void)held;
	dropped++;
}

static struct apus_dp_range_pool pool = {
	{.item_bytes = sizeof(struct apus_dp_range), .chunk_bytes = 8192}, count_drop};

static bool hold(struct apus_dp_window *w, apus_seq seq)
{
	static struct apus_dp_held_link links[1 << 16];

	return apus_dp_window_hold(w, seq, &links[seq % (1 << 16)]);
}

static bool take(struct apus_dp_window *w, apus_seq *seq_out)
{
	const struct apus_dp_held_link *held = apus_dp_window_take(w);

	if (held)
		*seq_out = held->seq;
	return held != NULL;
}

static struct apus_dp_window started(enum apus_dp_window_start start)
{
	struct apus_dp_window w;

	apus_dp_window_init(&w, &pool, true, start);
	return w;
}

/* Returns true if `next` has moved. */
static bool gap_list(struct apus_dp_window *w, apus_seq start, const struct apus_wire_seqset *list)
{
	const apus_seq before = w->next;

	apus_dp_window_gap(w, start, list, APUS_DP_RANGE_IRRELEVANT);
	return w->next != before;
}

static bool gap(struct apus_dp_window *w, apus_seq start, apus_seq base)
{
	return gap_list(w, start, &(struct apus_wire_seqset){.base = base});
}

enum { LACKS = 1, ADVANCED = 2, RESTORED = 4, WAITS = 8 };

static unsigned heartbeat_at(struct apus_dp_window *w, apus_seq first, apus_seq last, int64_t ns)
{
	const apus_seq before = w->started ? w->next : last + 1;

	if (apus_dp_window_heartbeat(w, first, last, at(ns)).ns)
		return WAITS;
	return apus_dp_window_has_missing(w) * LACKS | (w->next > before) * ADVANCED |
	       (w->next < before) * RESTORED;
}

static unsigned heartbeat(struct apus_dp_window *w, apus_seq first, apus_seq last)
{
	return heartbeat_at(w, first, last, 0);
}

static unsigned insist(struct apus_dp_window *w, apus_seq first, apus_seq last, int64_t ns)
{
	assert_int_equal(heartbeat(w, first, last), WAITS);
	assert_int_equal(heartbeat_at(w, first, last, ns - 1), WAITS);
	return heartbeat_at(w, first, last, ns);
}

/* Returns true the first time for a number. */
static bool refuse(struct apus_dp_window *w, apus_seq seq)
{
	const bool is_first = w->refused != seq;

	apus_dp_window_refuse(w, seq);
	return is_first;
}

/** Delivers a number and everything that was waiting for it. */
static void deliver(struct apus_dp_window *w, apus_seq seq)
{
	apus_dp_window_done(w, seq);
	while (take(w, &seq))
		apus_dp_window_done(w, seq);
}

static void gone(struct apus_dp_window *w, apus_seq first, apus_seq end)
{
	apus_dp_window_skip(w, first, end, APUS_DP_RANGE_LOST);
}

/** A GAP overtakes a HEARTBEAT. The writer then repeats itself. */
static void a_late_heartbeat_counts_nothing_twice(void **state)
{
	static const apus_seq lengths[] = {10, 64, 65, 500, 1024, 1025, 5000};

	(void)state;
	for (size_t i = 0; i < 4 * sizeof(lengths) / sizeof(lengths[0]); i++) {
		struct apus_dp_window w = started(APUS_DP_FROM_FIRST);
		const apus_seq end = 2 + lengths[i / 4];

		heartbeat(&w, 1, 1);
		deliver(&w, 1);
		gone(&w, 2, end);
		heartbeat(&w, i & 1 ? 5 : 2, 6);
		if (i & 2)
			gone(&w, w.next, end);
		heartbeat(&w, end, end);
		assert_true(apus_dp_window_has_hole(&w, 1));
		deliver(&w, end);
		assert_int_equal(w.lost, end - 2);
		heartbeat(&w, end + 4, end + 4);
		assert_int_equal(w.lost, end + 1);
	}
}

static void a_series_of_late_heartbeats_counts_nothing_twice(void **state)
{
	struct apus_dp_window w = started(APUS_DP_FROM_FIRST);

	(void)state;
	heartbeat(&w, 1, 0);
	for (apus_seq last = 10; last <= 50; last += 10) {
		gone(&w, 1, last + 1);
		heartbeat_at(&w, last - 3, last - 3, last * SEC);
	}
	assert_int_equal(w.lost, 50);
}

static void what_is_outstanding_at_the_end(void **state)
{
	struct apus_dp_window w = started(APUS_DP_FROM_FIRST);

	(void)state;
	assert_int_equal(apus_dp_window_outstanding(&w, 100), 0); /* the start is not known */
	heartbeat(&w, 1, 10);
	deliver(&w, 1);
	refuse(&w, 2);
	hold(&w, 4);
	gap(&w, 6, 8);
	gap(&w, 3000, 3100);
	gap(&w, 5001, 5001);
	assert_int_equal(w.highest, 10);
	assert_int_equal(apus_dp_window_outstanding(&w, 0), 2);
	assert_int_equal(apus_dp_window_outstanding(&w, 11), 7);
	assert_int_equal(apus_dp_window_outstanding(&w, 5001), 5000 - 1 - 2 - 100);
}

static void in_order_out_of_order_duplicate(void **state)
{
	struct apus_dp_window w = started(APUS_DP_FROM_FIRST);
	apus_seq seq = -7;

	(void)state;
	assert_int_equal(apus_dp_window_check(&w, 1), APUS_DP_SEQ_NEW_IN_ORDER);
	deliver(&w, 1);
	assert_int_equal(apus_dp_window_check(&w, 1), APUS_DP_SEQ_DUPLICATE);
	assert_int_equal(apus_dp_window_check(&w, 3), APUS_DP_SEQ_NEW_OUT_OF_ORDER);
	hold(&w, 3);
	assert_int_equal(w.ahead.held_count, 1);
	assert_int_equal(apus_dp_window_check(&w, 3), APUS_DP_SEQ_DUPLICATE);
	assert_false(take(&w, &seq));
	assert_int_equal(seq, -7);
	apus_dp_window_done(&w, 2);
	assert_true(take(&w, &seq));
	assert_int_equal(seq, 3);
	apus_dp_window_done(&w, 3);
	assert_int_equal(w.next, 4);
	assert_int_equal(apus_dp_window_check(&w, 4 + APUS_DP_WINDOW_NUMBERS), APUS_DP_SEQ_BEYOND);
	assert_int_equal(apus_dp_window_check(&w, 3 + APUS_DP_WINDOW_NUMBERS),
			 APUS_DP_SEQ_NEW_OUT_OF_ORDER);
	assert_int_equal(apus_dp_window_check(&w, 0), APUS_DP_SEQ_BEYOND);
	assert_int_equal(apus_dp_window_check(&w, -5), APUS_DP_SEQ_BEYOND);
	assert_int_equal(w.lost, 0);
}

/** Where a volatile reader starts: DATA, GAP and HEARTBEAT, each as the first thing heard. */
static void start_of_a_volatile_reader(void **state)
{
	struct apus_dp_window w = started(APUS_DP_FROM_MATCH);

	(void)state;
	assert_int_equal(apus_dp_window_check(&w, 41), APUS_DP_SEQ_NEW_IN_ORDER);
	deliver(&w, 41);
	assert_int_equal(w.next, 42);
	assert_int_equal(apus_dp_window_check(&w, 40), APUS_DP_SEQ_DUPLICATE);

	w = started(APUS_DP_FROM_MATCH);
	assert_true(gap(&w, 1, 30));
	assert_int_equal(w.next, 30);

	w = started(APUS_DP_FROM_MATCH);
	assert_int_equal(heartbeat(&w, 3, 10), 0); /* final, nothing wanted of 3 … 10 */
	assert_int_equal(w.next, 11);
	/* 9 was overtaken by that HEARTBEAT: it, and so 10, were written after the match. */
	assert_int_equal(apus_dp_window_check(&w, 9), APUS_DP_SEQ_NEW_IN_ORDER);
	deliver(&w, 9);
	assert_int_equal(w.next, 10);
	assert_true(apus_dp_window_has_missing(&w));
	assert_int_equal(apus_dp_window_check(&w, 8), APUS_DP_SEQ_DUPLICATE);
	assert_int_equal(w.lost, 0);
	/* Once something is delivered, nothing moves below it. */
	w = started(APUS_DP_FROM_MATCH);
	heartbeat(&w, 3, 10);
	deliver(&w, 11);
	assert_int_equal(apus_dp_window_check(&w, 9), APUS_DP_SEQ_DUPLICATE);
}

static void moving_the_start_keeps_held_samples(void **state)
{
	struct apus_dp_window w = started(APUS_DP_FROM_MATCH);

	(void)state;
	heartbeat(&w, 1, 2000);
	hold(&w, 3024);
	assert_int_equal(apus_dp_window_check(&w, 3), APUS_DP_SEQ_NEW_IN_ORDER);
	deliver(&w, 3);
	gap(&w, 4, 3023);
	deliver(&w, 3023);
	assert_int_equal(w.next, 3025);
}

/** What does not fit stays missing and is not counted. What joins a range, or moves `next`, fits. */
static void a_full_set_loses_nothing(void **state)
{
	const apus_seq top = 10 * (apus_seq)APUS_DP_RANGES_MAX;
	struct apus_dp_window w = started(APUS_DP_FROM_FIRST);

	(void)state;
	heartbeat(&w, 1, top);
	for (apus_seq seq = top; seq > 0; seq -= 10)
		assert_true(hold(&w, seq));
	assert_false(hold(&w, 15));
	gone(&w, 15, 17);
	assert_int_equal(apus_dp_window_check(&w, 15), APUS_DP_SEQ_NEW_OUT_OF_ORDER);
	assert_int_equal(w.lost, 0);
	assert_true(hold(&w, 19) && hold(&w, 21));
	deliver(&w, 1);
	heartbeat(&w, top + 1, top);
	assert_int_equal(w.next, 10);
	for (apus_seq seq; take(&w, &seq);)
		apus_dp_window_done(&w, seq);
	assert_int_equal(w.next, top + 1);
	assert_int_equal(w.lost, top - APUS_DP_RANGES_MAX - 3);
}

static void a_heartbeat_drops_what_lies_far_above_it(void **state)
{
	struct apus_dp_window w = started(APUS_DP_FROM_FIRST);

	(void)state;
	dropped = 0;
	hold(&w, 20);
	hold(&w, 5000);
	gap(&w, 6000, 7000);
	heartbeat(&w, 1, 10);
	assert_int_equal(dropped, 1);
	assert_int_equal(w.ahead.count, 1);
}

static void history_before_the_match_is_not_lost(void **state)
{
	struct apus_dp_window w = started(APUS_DP_FROM_FIRST);

	(void)state;
	assert_int_equal(heartbeat(&w, 91, 100), LACKS | ADVANCED);
	assert_int_equal(w.next, 91);
	assert_int_equal(w.lost, 0);
	deliver(&w, 91);
	/* 92 … 94 are gone before they came: these are lost. */
	assert_int_equal(heartbeat(&w, 95, 100), LACKS | ADVANCED);
	assert_int_equal(w.lost, 3);
	/* Held samples survive the writer's forgetting them. */
	hold(&w, 97);
	heartbeat(&w, 101, 100);
	assert_int_equal(w.next, 97);
	assert_int_equal(w.lost, 5); /* 98 to 100 count in their turn */
	assert_non_null(apus_dp_window_take(&w));
	deliver(&w, 97);
	assert_int_equal(w.next, 101);
	assert_int_equal(w.lost, 8);
}

static void forged_counts_silence_a_writer_for_a_second(void **state)
{
	struct apus_dp_count c = {0};

	(void)state;
	assert_true(apus_dp_count_accept(&c, INT32_MIN, at(0))); /* the first, whatever it is */
	c = (struct apus_dp_count){0};
	assert_true(apus_dp_count_accept(&c, 7, at(0)));
	assert_false(apus_dp_count_accept(&c, 7, at(0)));
	assert_true(apus_dp_count_accept(&c, INT32_MIN + 6, at(1))); /* forged: 7 + 2^31 - 1 */
	assert_false(apus_dp_count_accept(&c, 8, at(2)));
	assert_false(apus_dp_count_accept(&c, 9, at(SEC)));
	assert_true(apus_dp_count_accept(&c, 10, at(SEC + 1)));
	assert_true(apus_dp_count_accept(&c, 11, at(SEC + 2)));
	assert_true(apus_dp_count_accept(&c, INT32_MAX, at(SEC + 3)));
	assert_true(apus_dp_count_accept(&c, INT32_MIN, at(SEC + 4))); /* wraps */
}

static void acknack_names_what_is_missing(void **state)
{
	struct apus_dp_window w = started(APUS_DP_FROM_FIRST);
	struct apus_wire_seqset set;
	bool final;

	(void)state;
	/* Pre-emptive: base 1, no bits, wants a HEARTBEAT. */
	apus_dp_window_acknack(&w, &set, &final);
	assert_int_equal(set.base, 1);
	assert_int_equal(set.num_bits, 0);
	assert_false(final);
	deliver(&w, 1);
	hold(&w, 4);
	heartbeat(&w, 1, 6);
	apus_dp_window_acknack(&w, &set, &final);
	assert_int_equal(set.base, 2);
	assert_int_equal(set.num_bits, 5);
	assert_int_equal(set.bitmap[0], 0xd8000000); /* 2 3 . 5 6 */
	assert_false(final);
	heartbeat(&w, 1, 4);
	deliver(&w, 2);
	deliver(&w, 3);
	apus_dp_window_acknack(&w, &set, &final);
	assert_int_equal(set.base, 5);
	assert_int_equal(set.num_bits, 0);
	assert_true(final);
	/* Never more than 256, never beyond the window. */
	heartbeat(&w, 1, INT64_MAX);
	apus_dp_window_acknack(&w, &set, &final);
	assert_int_equal(set.base, 5);
	assert_int_equal(set.num_bits, 256);
	for (uint32_t i = 0; i < 8; i++)
		assert_int_equal(set.bitmap[i], 0xffffffff);
}

/** A hole after 300 held numbers is still found. */
static void acknack_base_is_the_first_missing(void **state)
{
	struct apus_dp_window w = started(APUS_DP_FROM_FIRST);
	struct apus_wire_seqset set;
	bool final;

	(void)state;
	for (apus_seq s = 2; s <= 300; s++)
		hold(&w, s);
	heartbeat(&w, 1, 302);
	apus_dp_window_acknack(&w, &set, &final);
	assert_int_equal(set.base, 1);
	assert_int_equal(set.num_bits, 1); /* 301 and 302 are more than 255 above */
	deliver(&w, 1);
	apus_dp_window_acknack(&w, &set, &final);
	assert_int_equal(set.base, 301);
	assert_int_equal(set.num_bits, 2);
}

static void gaps_with_lists(void **state)
{
	struct apus_dp_window w = started(APUS_DP_FROM_FIRST);
	/* 1 … 4 and 6, 8 */
	struct apus_wire_seqset set = {.base = 5, .num_bits = 4, .bitmap = {0x50000000}};

	(void)state;
	assert_true(gap_list(&w, 1, &set));
	assert_int_equal(w.next, 5);
	deliver(&w, 5);
	assert_int_equal(w.next, 7);
	deliver(&w, 7);
	assert_int_equal(w.next, 9);
	assert_int_equal(w.lost, 0);
	assert_false(gap(&w, 2, 9)); /* old news */
	assert_false(gap(&w, 0, 90));
	assert_false(gap(&w, 20, 10));
	assert_int_equal(w.next, 9);
}

/** 2^62 numbers cost what ten cost: the test ends. */
static void huge_ranges(void **state)
{
	const apus_seq huge = INT64_C(1) << 62;
	struct apus_dp_window w = started(APUS_DP_FROM_FIRST);

	(void)state;
	gap(&w, 2, huge); /* 1 is missing: only remembered */
	assert_int_equal(w.next, 1);
	assert_int_equal(apus_dp_window_check(&w, 1000), APUS_DP_SEQ_DUPLICATE);
	deliver(&w, 1);
	assert_int_equal(w.next, huge);
	deliver(&w, huge);
	heartbeat(&w, huge + huge / 2, huge + huge / 2 + 3);
	assert_int_equal(w.next, huge + huge / 2);
	deliver(&w, w.next);
	assert_int_equal(w.lost, 0); /* no writer loses so many */
}

static void numbers_near_the_end(void **state)
{
	struct apus_dp_window w = started(APUS_DP_FROM_MATCH);
	struct apus_wire_seqset set = {.base = INT64_MAX, .num_bits = 256};
	bool final;

	(void)state;
	memset(set.bitmap, 0xff, sizeof(set.bitmap));
	assert_int_equal(apus_dp_window_check(&w, INT64_MAX), APUS_DP_SEQ_BEYOND);
	assert_int_equal(apus_dp_window_check(&w, APUS_DP_SEQ_MAX), APUS_DP_SEQ_NEW_IN_ORDER);
	deliver(&w, APUS_DP_SEQ_MAX - 1);
	deliver(&w, APUS_DP_SEQ_MAX);
	assert_int_equal(w.next, APUS_DP_SEQ_MAX + 1);
	assert_int_equal(apus_dp_window_check(&w, w.next), APUS_DP_SEQ_BEYOND);
	gap_list(&w, APUS_DP_SEQ_MAX, &set);
	heartbeat(&w, INT64_MAX, INT64_MAX);
	heartbeat(&w, INT64_MAX, INT64_MAX - 1);
	apus_dp_window_acknack(&w, &set, &final);
	assert_int_equal(w.next, APUS_DP_SEQ_MAX + 1);
	assert_int_equal(set.num_bits, 0);
	assert_int_equal(w.lost, 0);
}

/** Decision of the refusal: stays missing, is counted once, and is lost when it finally goes. */
static void a_lagging_heartbeat_counts_nothing_twice(void **state)
{
	struct apus_dp_window w = started(APUS_DP_FROM_FIRST);

	(void)state;
	deliver(&w, 1);
	for (int round = 0; round < 2; round++) {
		gone(&w, 2, 6);
		gap(&w, 2, 6);
		heartbeat(&w, 1, 3);
	}
	assert_int_equal(w.next, 6);
	assert_int_equal(w.lost, 4);
}

static void refused_numbers(void **state)
{
	struct apus_dp_window w = started(APUS_DP_FROM_FIRST);

	(void)state;
	assert_true(refuse(&w, 1));
	assert_false(refuse(&w, 1));
	assert_true(w.refused == 1);
	assert_true(apus_dp_window_has_missing(&w));
	assert_int_equal(apus_dp_window_check(&w, 1), APUS_DP_SEQ_NEW_IN_ORDER);
	hold(&w, 2);
	deliver(&w, 1);
	assert_false(w.refused == 1);
	assert_int_equal(w.next, 3);
	assert_int_equal(w.lost, 0);
	assert_true(refuse(&w, 3));
	gap(&w, 3, 5); /* 3 had been there, 4 never: one is lost */
	assert_int_equal(w.lost, 1);
	assert_true(refuse(&w, 5));
	heartbeat(&w, 6, 5);
	assert_int_equal(w.lost, 2);
	assert_int_equal(w.next, 6);
}

/** What was refused under an older filter is no loss if its writer says that it does not concern us; what is gone is. */
static void refused_numbers_of_an_older_filter(void **state)
{
	struct apus_dp_window w = started(APUS_DP_FROM_FIRST);

	(void)state;
	heartbeat(&w, 1, 2);
	assert_true(refuse(&w, 1));
	w.is_excused = true;
	gap(&w, 1, 2);
	assert_int_equal(w.lost, 0);
	assert_true(refuse(&w, 2));
	w.is_excused = true;
	heartbeat(&w, 3, 2);
	assert_int_equal(w.lost, 1);
	/* A later refusal is one under the new filter. */
	assert_true(refuse(&w, 3));
	gap(&w, 3, 5);
	assert_int_equal(w.lost, 2);
	assert_int_equal(w.next, 5);
}

/** GAP 2 … 2^40 and HEARTBEAT far ahead, forged; then true ones. */
static void forged_jumps_are_undone(void **state)
{
	struct apus_dp_window w = started(APUS_DP_FROM_FIRST);
	const apus_seq far = INT64_C(1) << 40;

	(void)state;
	heartbeat(&w, 1, 0);
	deliver(&w, 1);
	gap(&w, 2, far);
	assert_int_equal(w.next, far);
	assert_int_equal(heartbeat(&w, 1, 3), RESTORED | LACKS);
	assert_int_equal(w.next, 2);
	deliver(&w, 2);
	heartbeat(&w, far, far + 5);
	assert_int_equal(w.next, far);
	assert_int_equal(heartbeat(&w, 1, 4), RESTORED | LACKS);
	assert_int_equal(w.next, 3);
	assert_int_equal(w.lost, 0);
	deliver(&w, 3);
	deliver(&w, 4);
	/* A true HEARTBEAT far ahead of nothing: what is announced is asked for, until it is taken back. */
	assert_int_equal(heartbeat(&w, 1, far), LACKS);
	assert_int_equal(heartbeat(&w, 1, 4), 0);
	assert_false(apus_dp_window_has_missing(&w));
	/* An old HEARTBEAT does not take back what was delivered. */
	assert_int_equal(heartbeat(&w, 1, 2), 0);
	assert_int_equal(w.next, 5);
	/* The same for a volatile reader that has only heard the forged one. */
	w = started(APUS_DP_FROM_MATCH);
	heartbeat(&w, far, far + 5);
	assert_int_equal(heartbeat(&w, 1, 7), RESTORED);
	assert_int_equal(w.next, 8);
}

/* Data after a forged jump must not make the jump true: 2^40 is delivered, and the writer still wins. */
static void forged_data_after_a_forged_jump(void **state)
{
	const apus_seq far = INT64_C(1) << 40;
	struct apus_dp_window w = started(APUS_DP_FROM_FIRST);

	(void)state;
	for (apus_seq seq = 1; seq <= 10; seq++)
		deliver(&w, seq);
	gap(&w, 11, far);
	for (apus_seq seq = far; seq < far + 5000; seq++)
		deliver(&w, seq);
	assert_int_equal(insist(&w, 1, 12, APUS_DP_COUNT_AGE_NS), RESTORED);
	assert_int_equal(apus_dp_window_check(&w, 10), APUS_DP_SEQ_DUPLICATE);
	assert_int_equal(apus_dp_window_check(&w, 13), APUS_DP_SEQ_NEW_IN_ORDER);
	/* 11 and 12 are skipped, so a coherent set that has them is broken. */
	assert_true(apus_dp_window_has_hole(&w, 10));

	/* The same for a volatile reader that has started at a forged sample. */
	w = started(APUS_DP_FROM_MATCH);
	deliver(&w, far);
	assert_int_equal(insist(&w, 1, 12, APUS_DP_COUNT_AGE_NS), RESTORED);
	assert_int_equal(w.next, 13);
}

/* Returns `next` after a jump from 2 to `end`, and then a DATA. */
static apus_seq next_after_denial(apus_seq end, enum apus_dp_range_state state, apus_seq seq)
{
	struct apus_dp_window w = started(APUS_DP_FROM_FIRST);

	heartbeat(&w, 1, 0);
	assert_true(apus_dp_count_accept(&w.heartbeat_count, 1, at(0)));
	deliver(&w, 1);
	apus_dp_window_skip(&w, 2, end, state);
	apus_dp_window_deny(&w, seq);
	/* After going back, a count that looks old is believed. */
	assert_int_equal(apus_dp_count_accept(&w.heartbeat_count, -5, at(1)), w.next < end);
	return w.next;
}

static void data_denies_a_large_jump_that_has_cost_nothing(void **state)
{
	struct apus_dp_window w = started(APUS_DP_FROM_FIRST);

	(void)state;
	assert_int_equal(next_after_denial(5000, APUS_DP_RANGE_IRRELEVANT, 3), 2);
	assert_int_equal(next_after_denial(5000, APUS_DP_RANGE_IRRELEVANT, 1), 5000);
	assert_int_equal(next_after_denial(200, APUS_DP_RANGE_IRRELEVANT, 3), 200);
	assert_int_equal(next_after_denial(5000, APUS_DP_RANGE_LOST, 3), 5000);
	assert_int_equal(next_after_denial(INT64_C(1) << 40, APUS_DP_RANGE_LOST, 3), 2);
	/* A sample from before the reader's share is for another reader at its address. */
	heartbeat(&w, 5000, 4999);
	apus_dp_window_deny(&w, 3);
	assert_int_equal(w.next, 5000);
}

static void a_forged_first_heartbeat_costs_no_sample(void **state)
{
	const apus_seq far = INT64_C(1) << 40;
	struct apus_dp_window w = started(APUS_DP_FROM_FIRST);

	(void)state;
	for (apus_seq seq = 1; seq <= 10; seq++)
		deliver(&w, seq);
	heartbeat(&w, far, far);
	gap(&w, 2, 2 * far);
	apus_dp_window_deny(&w, far);
	assert_int_equal(w.next, 11);
}

/* Without a jump there is nothing to deny, however long the HEARTBEATs lag. */
static void overtaken_heartbeats_deny_nothing(void **state)
{
	struct apus_dp_window w = started(APUS_DP_FROM_FIRST);

	(void)state;
	gap(&w, 1, 5);
	for (apus_seq seq = 5; seq <= 10; seq++)
		deliver(&w, seq);
	for (apus_seq last = 4; last <= 10; last++)
		assert_int_equal(heartbeat_at(&w, 1, last, 10 * last * SEC), 0);
}

/* The writer must not free what the reader may want again, and has to answer. */
static void a_denied_jump_is_not_acknowledged(void **state)
{
	struct apus_dp_window w = started(APUS_DP_FROM_FIRST);
	struct apus_wire_seqset set;
	bool final;

	(void)state;
	heartbeat(&w, 1, 0);
	deliver(&w, 1);
	heartbeat(&w, 200, 210);
	assert_int_equal(heartbeat(&w, 1, 7), WAITS);
	apus_dp_window_acknack(&w, &set, &final);
	assert_int_equal(set.base, 2);
	assert_int_equal(set.num_bits, 0);
	assert_false(final);
	/* That HEARTBEAT was only late: the jump stands. */
	assert_int_equal(heartbeat(&w, 200, 199), 0);
	apus_dp_window_acknack(&w, &set, &final);
	assert_int_equal(set.base, 200);
	assert_true(final);
}

/* A forged HEARTBEAT that fits the forged jumps must not make them true. */
static void forged_heartbeat_after_forged_data(void **state)
{
	const apus_seq far = INT64_C(1) << 40;
	struct apus_dp_window w = started(APUS_DP_FROM_FIRST);

	(void)state;
	for (apus_seq seq = 1; seq <= 10; seq++)
		deliver(&w, seq);
	gap(&w, 11, 200);
	gap(&w, 11, far);
	deliver(&w, far);
	gap(&w, 11, far + 900);
	assert_int_equal(w.next, far + 900);
	assert_true(heartbeat(&w, far + 500, far + 600) & RESTORED);
	assert_int_equal(w.next, far + 500);
	assert_true(insist(&w, 1, 10, APUS_DP_COUNT_AGE_NS) & RESTORED);
	assert_int_equal(w.next, 11);
}

static void losses_count_again_after_a_forged_one(void **state)
{
	struct apus_dp_window w = started(APUS_DP_FROM_FIRST);

	(void)state;
	heartbeat(&w, 1, 0);
	gone(&w, 1, 1001);
	assert_int_equal(insist(&w, 1, 5, APUS_DP_DENIAL_NS), RESTORED | LACKS);
	deliver(&w, 1);
	assert_false(apus_dp_window_has_hole(&w, 1));
	heartbeat(&w, 4, 5);
	assert_int_equal(w.lost, 1002);
}

static void a_loss_counts_once_if_the_window_goes_back(void **state)
{
	struct apus_dp_window w = started(APUS_DP_FROM_FIRST);

	(void)state;
	heartbeat(&w, 1, 0);
	gone(&w, 1, 1001);
	assert_int_equal(insist(&w, 1, 5, APUS_DP_DENIAL_NS), RESTORED | LACKS);
	gone(&w, 1, 1003);
	assert_int_equal(w.lost, 1002);
}

static void losses_count_after_a_forged_first_heartbeat(void **state)
{
	struct apus_dp_window w = started(APUS_DP_FROM_FIRST);

	(void)state;
	heartbeat(&w, 5000, 5000);
	heartbeat(&w, 1, 5);
	heartbeat(&w, 4, 5);
	assert_int_equal(w.lost, 3);
}

/* A filtered range between two losses breaks no coherent set. */
static void each_range_keeps_its_state(void **state)
{
	struct apus_dp_window w = started(APUS_DP_FROM_FIRST);

	(void)state;
	heartbeat(&w, 1, 50);
	for (apus_seq seq = 10; seq <= 40; seq += 10)
		hold(&w, seq);
	gap(&w, 11, 20);
	apus_dp_window_skip(&w, 21, 30, APUS_DP_RANGE_UNKNOWN);
	gone(&w, 1, 45);
	assert_int_equal(w.lost + apus_dp_window_outstanding(&w, 0), 22 + 4);
	for (apus_seq seq; take(&w, &seq); apus_dp_window_done(&w, seq))
		assert_int_equal(apus_dp_window_has_hole(&w, seq - 10), seq != 20);
	assert_int_equal(w.next, 45);
	assert_int_equal(w.lost, 22);
}

static void numbers_done_with_are_wanted_once_more(void **state)
{
	struct apus_dp_window w = started(APUS_DP_FROM_FIRST);
	struct apus_wire_seqset set;
	bool final;

	(void)state;
	heartbeat(&w, 1, 5);
	for (apus_seq seq = 1; seq <= 4; seq++)
		deliver(&w, seq);
	apus_dp_window_go_back(&w, 3);
	deliver(&w, 5); /* was being delivered meanwhile */
	apus_dp_window_acknack(&w, &set, &final);
	assert_int_equal(set.base, 3);
	assert_int_equal(set.num_bits, 3);
	assert_false(final);
	assert_int_equal(apus_dp_window_check(&w, 2), APUS_DP_SEQ_DUPLICATE);
	assert_int_equal(apus_dp_window_check(&w, 3), APUS_DP_SEQ_NEW_IN_ORDER);
	/* A HEARTBEAT that says the same changes nothing, and what is gone by now ends the wait. */
	heartbeat(&w, 1, 5);
	assert_int_equal(w.next, 3);
	heartbeat(&w, 5, 5);
	assert_int_equal(w.next, 5);
	deliver(&w, 5);
	assert_int_equal(w.next, 6);
}

static void best_effort(void **state)
{
	struct apus_dp_window w;

	(void)state;
	apus_dp_window_init(&w, &pool, false, APUS_DP_FROM_FIRST);
	assert_int_equal(apus_dp_window_check(&w, 50), APUS_DP_SEQ_NEW_IN_ORDER);
	apus_dp_window_done(&w, 50);
	assert_int_equal(w.lost, 0);
	assert_int_equal(apus_dp_window_check(&w, 49), APUS_DP_SEQ_DUPLICATE);
	assert_int_equal(apus_dp_window_check(&w, 50), APUS_DP_SEQ_DUPLICATE);
	assert_int_equal(apus_dp_window_check(&w, 50000), APUS_DP_SEQ_NEW_IN_ORDER);
	apus_dp_window_done(&w, 53);
	assert_int_equal(w.lost, 2);
	assert_false(gap(&w, 54, 60));
	assert_int_equal(w.next, 54);
	apus_dp_window_done(&w, 60);
	assert_int_equal(w.lost, 2);
	apus_dp_window_pass(&w, 61);
	assert_int_equal(w.next, 62);
	assert_false(apus_dp_window_has_missing(&w));
	assert_int_equal(w.next, 62);
}

static uint64_t rng_state;

static uint32_t rnd(uint32_t n)
{
	rng_state ^= rng_state << 13;
	rng_state ^= rng_state >> 7;
	rng_state ^= rng_state << 17;
	return (uint32_t)((rng_state >> 20) % n);
}

/** A best-effort window that has had sample 10. */
static struct apus_dp_window best_effort_at_10(void)
{
	struct apus_dp_window w;

	apus_dp_window_init(&w, &pool, false, APUS_DP_FROM_MATCH);
	gap(&w, 1, 7); /* before anything has come it says nothing */
	apus_dp_window_done(&w, 10);
	assert_int_equal(w.lost, 0);
	return w;
}

static void pass(struct apus_dp_window *w, apus_seq seq, uint64_t lost)
{
	uint64_t before = w->lost;

	assert_int_equal(apus_dp_window_check(w, seq), APUS_DP_SEQ_NEW_IN_ORDER);
	assert_int_equal(apus_dp_window_skips(w, seq), lost);
	apus_dp_window_done(w, seq);
	assert_int_equal(w->lost - before, lost);
	assert_int_equal(w->next, seq + 1);
}

/** What a GAP names in front of a sample is not lost, however much it is; what it does not name is. */
static void best_effort_gaps_before_samples(void **state)
{
	const apus_seq far = (apus_seq)1 << 40;
	struct apus_wire_seqset list = {.base = 16, .num_bits = 8};
	struct apus_dp_window w = best_effort_at_10();

	(void)state;
	gap(&w, 11, far);
	pass(&w, far, 0);
	gap(&w, far + 1, far + 2000);
	pass(&w, far + 2000, 0);
	pass(&w, far + 2002, 1); /* no GAP any more */

	w = best_effort_at_10();
	gap(&w, 13, 20); /* 11, 12 were sent and have not come; nor has 20 */
	pass(&w, 21, 3);
	gap(&w, 5, 30); /* begins below */
	pass(&w, 30, 0);
	gap(&w, 20, 25); /* late */
	pass(&w, 32, 1);

	/* Several, in order, for a sample with 14 between them lost; bits of a list. */
	w = best_effort_at_10();
	gap(&w, 11, 14);
	list.bitmap[0] = 0x50000000; /* 17, 19 */
	assert_false(gap_list(&w, 15, &list));
	pass(&w, 22, 5); /* 14, 16, 18, 20, 21 */

	/* A sample in front of a range leaves it as it is. */
	w = best_effort_at_10();
	gap(&w, 11, 13);
	gap(&w, 16, 20);
	pass(&w, 14, 1);
	pass(&w, 20, 1);
	/* The same range again, and grown. */
	gap(&w, 21, 25);
	gap(&w, 21, 25);
	gap(&w, 21, 28);
	pass(&w, 29, 1);
	/* Refused samples are passed like others. */
	gap(&w, 30, 40);
	apus_dp_window_pass(&w, 40);
	assert_int_equal(w.lost, 3);
}

/** Forged: whatever is named, the samples come, and what they skip is lost but for what true GAPs name. */
static void best_effort_forged_gaps(void **state)
{
	const apus_seq far = (apus_seq)1 << 40;
	struct apus_wire_seqset end = {.base = INT64_MAX, .num_bits = 256};
	struct apus_dp_window w = best_effort_at_10();

	(void)state;
	memset(end.bitmap, 0xff, sizeof(end.bitmap));
	gap(&w, 2, far);
	pass(&w, 11, 0);
	gap(&w, 2, far);
	pass(&w, 14, 2); /* 14 itself denies it */
	pass(&w, 17, 2); /* and it is forgotten */
	/* In front of a true one. */
	gap(&w, 2, far);
	gap(&w, 20, 25);
	pass(&w, 25, 2);
	/* Behind where the samples are: in force until they get there. */
	gap(&w, 30, far);
	gap(&w, 26, 28);
	pass(&w, 29, 1);
	gap(&w, 40, far);
	pass(&w, 32, 2);
	pass(&w, 45, 12);
	assert_false(gap_list(&w, APUS_DP_SEQ_MAX, &end));
	assert_false(gap_list(&w, 46, &end));
	pass(&w, 47, 1);
	assert_false(gap(&w, 0, far));
	assert_false(gap(&w, 60, 50));
	assert_false(gap(&w, -5, 50));
	pass(&w, 49, 1);
	pass(&w, APUS_DP_SEQ_MAX, (uint64_t)(APUS_DP_SEQ_MAX - 50));
	assert_int_equal(apus_dp_window_check(&w, APUS_DP_SEQ_MAX + 1), APUS_DP_SEQ_BEYOND);
}

/** Ranges that lie above the sample excuse nothing to it, nor to those that follow, however many there are. */
static void best_effort_gaps_beyond(void **state)
{
	const apus_seq far = (apus_seq)1 << 40;
	struct apus_wire_seqset bit = {.base = 2 * far, .num_bits = 1, .bitmap = {0x80000000}};
	struct apus_dp_window w = best_effort_at_10();

	(void)state;
	gap(&w, far, 2 * far);
	gap(&w, (apus_seq)1 << 62, ((apus_seq)1 << 62) + 1);
	pass(&w, 1000, 989);
	for (apus_seq seq = 2000; seq <= 100000; seq += 1000)
		pass(&w, seq, 999);
	/* True ones go on counting below them. */
	gap(&w, 100001, 100007);
	pass(&w, 100009, 2);
	gap(&w, 100010, 100013);
	gap(&w, 100014, 100016);
	pass(&w, 100016, 1);

	w = best_effort_at_10();
	assert_false(gap_list(&w, far, &bit));
	pass(&w, 110, 99);

	/* Only what is below the sample may excuse it; the rest stays for the next. */
	w = best_effort_at_10();
	gap(&w, 25, 30);
	gap(&w, 35, 40);
	pass(&w, 22, 11);
	pass(&w, 40, 7); /* 23, 24, 30…34 */
	/* Nothing is counted twice when a range takes in others. */
	gap(&w, 43, 48);
	gap(&w, 53, 58);
	gap(&w, 43, 58);
	pass(&w, 59, 3); /* 41, 42, 58 */
	/* One that another has overtaken counts beside it. */
	gap(&w, 70, 75);
	gap(&w, 60, 65);
	pass(&w, 66, 1);
	pass(&w, 75, 3); /* 67…69 */
}

/* The GAP of a group may say that samples are gone. */
static void best_effort_gone_is_lost(void **state)
{
	struct apus_dp_window w = best_effort_at_10();

	(void)state;
	gone(&w, 11, 15);
	pass(&w, 15, 4);
}

static void best_effort_opens_below_a_partial_sample(void **state)
{
	struct apus_dp_window w;

	(void)state;
	apus_dp_window_init(&w, &pool, false, APUS_DP_FROM_MATCH);
	apus_dp_window_begin_at(&w, 5);
	apus_dp_window_open_at(&w, 3);
	pass(&w, 6, 3);
}

static void best_effort_full_set(void **state)
{
	struct apus_dp_window w = best_effort_at_10();

	(void)state;
	for (apus_seq i = 0; i <= APUS_DP_RANGES_MAX; i++)
		gap(&w, 1000000 + 2 * i, 1000001 + 2 * i);
	gap(&w, 11, 20);
	pass(&w, 21, 1);
}

/** A writer that filters, each of whose datagrams, a GAP and a sample, may be lost: then what it spoke of is. With
 *  forged GAPs between them every sample is taken all the same, and no more than that is lost. */
static void best_effort_stream(bool forged)
{
	struct apus_dp_window w = best_effort_at_10();
	apus_seq seq = 10;
	uint64_t lost = 0;

	rng_state = 7;
	for (int i = 0; i < 100000; i++) {
		apus_seq run = rnd(3) ? rnd(4) : rnd(5000);

		if (forged && rnd(4) == 0)
			gap(&w, w.next + rnd(30), (apus_seq)1 << (20 + rnd(20)));
		seq += run + 1;
		if (rnd(5) == 0) {
			lost += (uint64_t)run + 1;
			continue;
		}
		if (run)
			gap(&w, seq - run, seq);
		if (forged && apus_dp_window_skips(&w, seq) < lost)
			lost = apus_dp_window_skips(&w, seq);
		pass(&w, seq, lost);
		lost = 0;
	}
}

static void best_effort_random(void **state)
{
	(void)state;
	best_effort_stream(false);
	best_effort_stream(true);
}

/* ---- random operations against a model ------------------------------------------------------ */

#define UNIVERSE (1 << 16)
#define MARGIN   16384

enum { MISSING, SETTLED, HELD, GONE };

/** What the head of window.h says, one byte a number. */
struct model {
	uint8_t state[UNIVERSE];
	bool refused[UNIVERSE];
	apus_seq next, highest, delivered_end, jump_end, counted_end;
	uint64_t lost;
};

static void model_advance(struct model *m)
{
	for (; m->state[m->next] == SETTLED || m->state[m->next] == GONE; m->next++) {
		if ((m->state[m->next] == GONE || m->refused[m->next]) &&
		    m->next >= m->counted_end) {
			m->lost++;
			m->counted_end = m->next + 1;
		}
		m->jump_end = m->next + 1;
	}
}

static void model_give_up(struct model *m, apus_seq first, apus_seq end, bool lost)
{
	for (apus_seq n = apus_seq_max(first, m->next); n < end; n++)
		if (m->state[n] == MISSING)
			m->state[n] = lost ? GONE : SETTLED;
	model_advance(m);
}

static void model_appeared(struct model *m, apus_seq seq)
{
	if (seq > m->highest)
		m->highest = seq;
}

static void both_done(struct apus_dp_window *w, struct model *m, apus_seq seq)
{
	apus_dp_window_done(w, seq);
	model_appeared(m, seq);
	m->delivered_end = m->next = seq + 1;
	m->counted_end = 0;
	m->state[seq] = SETTLED;
	m->refused[seq] = false;
	model_advance(m);
}

static void both_refuse(struct apus_dp_window *w, struct model *m, apus_seq seq)
{
	assert_int_equal(refuse(w, seq), !m->refused[seq]);
	model_appeared(m, seq);
	m->state[seq] = MISSING;
	m->refused[seq] = true;
}

static void step_data(struct apus_dp_window *w, struct model *m)
{
	apus_seq seq = m->next - 4 + rnd(rnd(4) ? 40 : APUS_DP_WINDOW_NUMBERS + 20);
	enum apus_dp_seq_verdict want = APUS_DP_SEQ_NEW_OUT_OF_ORDER;

	if (rnd(2))
		seq = m->next;
	if (seq < 1 || (seq >= m->next + APUS_DP_WINDOW_NUMBERS && m->state[seq] == MISSING))
		want = APUS_DP_SEQ_BEYOND;
	else if (seq < m->next || m->state[seq] != MISSING)
		want = APUS_DP_SEQ_DUPLICATE;
	else if (seq == m->next)
		want = APUS_DP_SEQ_NEW_IN_ORDER;
	assert_int_equal(apus_dp_window_check(w, seq), want);
	if (want == APUS_DP_SEQ_NEW_OUT_OF_ORDER) {
		hold(w, seq);
		model_appeared(m, seq);
		m->state[seq] = HELD;
		m->refused[seq] = false;
	} else if (want == APUS_DP_SEQ_NEW_IN_ORDER) {
		if (rnd(5))
			both_done(w, m, seq);
		else
			both_refuse(w, m, seq);
	}
}

static void step_ready(struct apus_dp_window *w, struct model *m)
{
	apus_seq seq;

	while (m->state[m->next] == HELD) {
		assert_true(take(w, &seq));
		assert_int_equal(seq, m->next);
		if (rnd(20))
			both_done(w, m, seq);
		else
			both_refuse(w, m, seq);
	}
	assert_false(take(w, &seq));
}

static void step_gap(struct apus_dp_window *w, struct model *m)
{
	apus_seq start = m->next - 8 + rnd(rnd(3) ? 30 : 1200);
	apus_seq base = start + rnd(rnd(4) ? 8 : 2000);
	struct apus_wire_seqset set = {.base = base, .num_bits = rnd(257)};
	const bool is_lost = rnd(3) == 0;

	for (uint32_t i = 0; i < set.num_bits; i++) {
		if (rnd(6) == 0)
			apus_wire_bit_set(set.bitmap, i);
	}
	if (start >= 1) {
		model_give_up(m, start, base, is_lost);
		for (uint32_t i = 0; i < set.num_bits; i++) {
			if (apus_wire_bit_test(set.bitmap, i))
				model_give_up(m, base + i, base + i + 1, false);
		}
	}
	apus_dp_window_gap(w, start, &set, is_lost ? APUS_DP_RANGE_LOST : APUS_DP_RANGE_IRRELEVANT);
}

/* The writer stands by each denial. */
static void step_heartbeat(struct apus_dp_window *w, struct model *m)
{
	const apus_seq first = apus_seq_max(m->next - 20 + rnd(rnd(8) ? 22 : 1500), 1);
	const apus_seq last = first - 1 + rnd(rnd(4) ? 40 : 1500);
	const apus_seq from = apus_seq_min(last + 1, m->delivered_end);
	apus_seq forged = apus_seq_max(last, m->next) + APUS_DP_WINDOW_NUMBERS;
	const struct apus_dp_range *kept = apus_dp_ranges_find(&w->ahead, forged - 1);

	forged = kept ? kept->end : forged;
	memset(m->state + forged, MISSING, (size_t)(UNIVERSE - forged));
	if (heartbeat(w, first, last) == WAITS)
		heartbeat_at(w, first, last, APUS_DP_COUNT_AGE_NS);
	if (last + 1 >= m->next) {
		model_give_up(m, 1, first, true);
		m->highest = last;
	} else if (last + 1 < m->jump_end) {
		memset(m->state + from, MISSING, (size_t)(UNIVERSE - from));
		memset(m->refused + from, 0, (size_t)(UNIVERSE - from));
		m->next = m->jump_end = apus_seq_max(first, from);
		m->delivered_end = from;
		m->highest = last;
	}
}

static void compare_acknack(const struct apus_dp_window *w, const struct model *m)
{
	struct apus_wire_seqset set;
	apus_seq end = m->next + APUS_DP_WINDOW_NUMBERS, base = m->next;
	bool final;

	if (end > m->highest + 1)
		end = m->highest + 1;
	while (base < end && m->state[base] != MISSING)
		base++;
	apus_dp_window_acknack(w, &set, &final);
	assert_int_equal(set.base, base);
	assert_int_equal(apus_dp_window_has_missing(w), base <= m->highest);
	for (apus_seq s = base; s < base + 256; s++)
		assert_int_equal(apus_wire_seqset_test(&set, s), s < end && m->state[s] == MISSING);
}

static void random_operations(void **state)
{
	static struct model m;
	struct apus_dp_window w;
	uint64_t held_steps = 0, restarts = 0;

	(void)state;
	rng_state = 0x9e3779b97f4a7c15;
	m.next = UNIVERSE;
	for (uint32_t step = 0; step < 300000; step++) {
		if (m.next > UNIVERSE - MARGIN) {
			memset(&m, 0, sizeof(m));
			m.next = m.delivered_end = 1;
			apus_dp_window_init(&w, &pool, true, APUS_DP_FROM_FIRST);
			heartbeat(&w, 1, 0);
			restarts++;
		}
		switch (rnd(16)) {
		case 0: step_gap(&w, &m); break;
		case 1: step_heartbeat(&w, &m); break;
		default: step_data(&w, &m); break;
		}
		held_steps += m.state[m.next] == HELD;
		step_ready(&w, &m);
		assert_int_equal(w.next, m.next);
		assert_int_equal(w.highest, m.highest);
		assert_int_equal(w.lost, m.lost);
		if (rnd(8) == 0)
			compare_acknack(&w, &m);
	}
	assert_true(restarts > 3); /* the run went through all of the universe, several times */
	assert_true(held_steps > 1000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(in_order_out_of_order_duplicate),
		cmocka_unit_test(start_of_a_volatile_reader),
		cmocka_unit_test(moving_the_start_keeps_held_samples),
		cmocka_unit_test(a_full_set_loses_nothing),
		cmocka_unit_test(a_heartbeat_drops_what_lies_far_above_it),
		cmocka_unit_test(best_effort_full_set),
		cmocka_unit_test(best_effort_gone_is_lost),
		cmocka_unit_test(best_effort_opens_below_a_partial_sample),
		cmocka_unit_test(losses_count_after_a_forged_first_heartbeat),
		cmocka_unit_test(a_late_heartbeat_counts_nothing_twice),
		cmocka_unit_test(a_series_of_late_heartbeats_counts_nothing_twice),
		cmocka_unit_test(what_is_outstanding_at_the_end),
		cmocka_unit_test(history_before_the_match_is_not_lost),
		cmocka_unit_test(each_range_keeps_its_state),
		cmocka_unit_test(forged_counts_silence_a_writer_for_a_second),
		cmocka_unit_test(acknack_names_what_is_missing),
		cmocka_unit_test(acknack_base_is_the_first_missing),
		cmocka_unit_test(gaps_with_lists),
		cmocka_unit_test(huge_ranges),
		cmocka_unit_test(numbers_near_the_end),
		cmocka_unit_test(a_lagging_heartbeat_counts_nothing_twice),
		cmocka_unit_test(refused_numbers),
		cmocka_unit_test(refused_numbers_of_an_older_filter),
		cmocka_unit_test(forged_jumps_are_undone),
		cmocka_unit_test(forged_data_after_a_forged_jump),
		cmocka_unit_test(data_denies_a_large_jump_that_has_cost_nothing),
		cmocka_unit_test(overtaken_heartbeats_deny_nothing),
		cmocka_unit_test(a_denied_jump_is_not_acknowledged),
		cmocka_unit_test(forged_heartbeat_after_forged_data),
		cmocka_unit_test(losses_count_again_after_a_forged_one),
		cmocka_unit_test(a_loss_counts_once_if_the_window_goes_back),
		cmocka_unit_test(a_forged_first_heartbeat_costs_no_sample),
		cmocka_unit_test(numbers_done_with_are_wanted_once_more),
		cmocka_unit_test(best_effort),
		cmocka_unit_test(best_effort_gaps_before_samples),
		cmocka_unit_test(best_effort_forged_gaps),
		cmocka_unit_test(best_effort_gaps_beyond),
		cmocka_unit_test(best_effort_random),
		cmocka_unit_test(random_operations),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
