/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the deadline tracker gives the total and the latest miss that a scan of all instances
 * gives. It is never due late, works in slices, and its tree stays shallow.
 * Method: random activity, stops and period changes, against one apus_dp_deadline an instance.
 */
#include "dataplane/core/deadlines.h"
#include "tests/dataplane/support/status_model.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#define COUNT 40
#define NONE  APUS_DP_DEADLINE_NONE

static uint32_t any(uint32_t n)
{
	return (uint32_t)random() % n;
}

static int64_t latest_miss(const struct apus_dp_deadline *m, int64_t period, struct apus_mono now)
{
	int64_t silence = now.ns - m->since.ns;

	return m->since.ns && silence >= period ? now.ns - silence % period : 0;
}

static void compare(struct apus_dp_deadlines *d, const struct apus_dp_deadline *model,
		    int64_t period, struct apus_mono now)
{
	int64_t due = INT64_MAX, latest = 0;
	uint64_t missed = 0;
	uint32_t last;

	for (uint32_t i = 0; i < COUNT; i++) {
		int64_t own_due = apus_dp_deadline_due(&model[i], period, now).ns;

		missed += apus_dp_deadline_missed(&model[i], period, now);
		due = own_due < due ? own_due : due;
		if (latest_miss(&model[i], period, now) > latest)
			latest = latest_miss(&model[i], period, now);
		assert_int_equal(apus_dp_deadlines_is_overdue(d, i, now),
				 latest_miss(&model[i], period, now) != 0);
	}
	assert_true(apus_dp_deadlines_scan(d, now));
	assert_in_range(apus_dp_deadlines_due(d, now).ns, now.ns + 1, due);
	assert_int_equal(apus_dp_deadlines_missed(d, now, &last), missed);
	assert_int_equal(last == NONE ? 0 : latest_miss(&model[last], period, now), latest);
}

static struct apus_dp_keytable keys;
static struct apus_dp_block block;

static void open_deadlines(struct apus_dp_deadlines *d, uint32_t count, int64_t period_ns)
{
	const struct apus_dp_array arrays[] = {APUS_DP_DEADLINE_ARRAYS(d, count, 0)};

	apus_dp_keytable_fini(&keys);
	assert_int_equal(apus_dp_keytable_reserve(&keys, count, 0, NULL), 0);
	keys.used = count;
	apus_dp_deadlines_init(d, &keys);
	assert_int_equal(
		apus_dp_block_resize(&block, arrays, APUS_ARRAY_LENGTH(arrays), NULL, NULL), 0);
	apus_dp_deadlines_set_period(d, period_ns, (struct apus_mono){0});
}

static void agrees_with_a_scan(void **)
{
	struct apus_dp_deadline model[COUNT] = {0};
	struct apus_mono now = {1000};
	struct apus_dp_deadlines d;
	int64_t period = 50;

	open_deadlines(&d, COUNT, period);
	for (int step = 0; step < 200000; step++) {
		uint32_t what = any(1000), i = any(1 + any(COUNT));

		now.ns += any(100) ? any(3) : any(500);
		if (what < 700) {
			apus_dp_deadlines_activity(&d, i, now);
			apus_dp_deadline_activity(&model[i], period, now);
		} else if (what < 750) {
			apus_dp_deadlines_stop(&d, i, now);
			apus_dp_deadline_stop(&model[i], period, now);
		} else if (what < 999) {
			compare(&d, model, period, now);
		} else {
			for (i = 0; i < COUNT; i++)
				if (model[i].since.ns)
					apus_dp_deadline_activity(&model[i], period, now);
			period = 1 + any(100);
			apus_dp_deadlines_set_period(&d, period, now);
		}
	}
}

static uint32_t depth_of(const struct apus_dp_deadlines *d, uint32_t at)
{
	uint32_t left, right;

	if (at == NONE)
		return 0;
	left = depth_of(d, d->nodes[at].link[0]);
	right = depth_of(d, d->nodes[at].link[1]);
	return 1 + (left > right ? left : right);
}

static void the_tree_is_shallow_for_sorted_input(void **)
{
	const uint32_t count = 100000;
	struct apus_dp_deadlines d;

	open_deadlines(&d, count, APUS_NS_PER_SEC);
	for (uint32_t i = 0; i < count; i++)
		apus_dp_deadlines_activity(&d, i, (struct apus_mono){1 + i});
	for (uint32_t found = 0; found < count; found = d.nodes[d.root].tree_size) {
		(void)apus_dp_deadlines_scan(&d, (struct apus_mono){2 * APUS_NS_PER_SEC});
		assert_in_range(d.nodes[d.root].tree_size - found, 1, 512);
	}
	assert_int_equal(
		apus_dp_deadlines_missed(&d, (struct apus_mono){7 * APUS_NS_PER_SEC / 2}, NULL),
		3 * count);
	assert_in_range(depth_of(&d, d.root), 17, 60);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(agrees_with_a_scan),
		cmocka_unit_test(the_tree_is_shallow_for_sorted_input),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
