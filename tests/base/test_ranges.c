/* SPDX-License-Identifier: Apache-2.0 */
/* Sets of ranges: random changes against a model with one bit for each number. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include "base/shared/ranges.h"

#include <cmocka.h>

#define NUMBERS 60

static uint64_t bits_of(int64_t first, int64_t last)
{
	return first > last ? 0 : (UINT64_C(2) << last) - (UINT64_C(1) << first);
}

static uint32_t runs_of(uint64_t bits)
{
	return (uint32_t)__builtin_popcountll(bits & ~(bits << 1));
}

/* Bit 0 stands for the number `base`. */
static uint64_t contents(const struct apus_ranges *set, int64_t base)
{
	uint64_t bits = 0;

	for (uint32_t i = 0; i < set->count; i++) {
		assert_true(i == 0 || set->at[i].first > set->at[i - 1].last);
		bits |= bits_of(set->at[i].first - base, set->at[i].last - base);
	}
	assert_int_equal(set->count, runs_of(bits));
	return bits;
}

static void check_queries(const struct apus_ranges *set, int64_t base, int first, int last)
{
	const uint64_t model = contents(set, base), lacked = bits_of(first, last) & ~model;
	const uint64_t lowest_run = lacked & ~(lacked + (lacked & -lacked));
	const struct apus_range gap = apus_ranges_gap(set, base + first, base + last);

	assert_int_equal(gap.first ? bits_of(gap.first - base, gap.last - base) : 0, lowest_run);
	assert_int_equal(apus_ranges_lacked(set, base + first, base + last),
			 __builtin_popcountll(lacked));
	assert_int_equal(apus_ranges_has(set, base + first), model >> first & 1);
	assert_int_equal(apus_ranges_highest(set),
			 model ? base + (63 - __builtin_clzll(model)) : 0);
}

static void play(struct apus_ranges *set, int64_t base)
{
	unsigned seed = 1;

	for (int step = 0; step < 20000; step++) {
		const int first = rand_r(&seed) % NUMBERS, adds = rand_r(&seed) % 2;
		const int last = (first + rand_r(&seed) % (step % 8 ? 3 : NUMBERS)) % NUMBERS;
		const uint64_t before = contents(set, base), bits = bits_of(first, last);
		const uint64_t exact = adds ? before | bits : before & ~bits;
		const bool fits = (adds ? apus_ranges_add : apus_ranges_remove)(set, base + first,
										base + last);
		const uint64_t after = contents(set, base);

		assert_int_equal(fits, !set->limit || runs_of(exact) <= set->limit);
		if (fits || adds)
			assert_int_equal(after, fits ? exact : before);
		else
			assert_true(!(after & ~exact) && runs_of(exact & ~after) == 1);
		check_queries(set, base, last / 2, rand_r(&seed) % NUMBERS);
	}
}

static void a_set_follows_the_model(void **)
{
	for (uint32_t limit = 0; limit < 6; limit++) {
		struct apus_ranges set = {.limit = limit}, copy = {0};

		play(&set, 1);
		assert_true(apus_ranges_merge(&copy, &set));
		assert_int_equal(contents(&copy, 1), contents(&set, 1));
		apus_ranges_fini(&copy);
		apus_ranges_fini(&set);
		play(&set, INT64_MAX - NUMBERS);
		apus_ranges_fini(&set);
	}
}

static void a_set_stays_in_the_array_of_its_caller(void **)
{
	struct apus_range array[4];
	struct apus_ranges set = {array, 0, 4, 4};

	play(&set, 1);
	assert_ptr_equal(set.at, array);
}

static void invalid_numbers_are_ignored(void **)
{
	struct apus_ranges set = {0};

	assert_true(apus_ranges_add(&set, INT64_MIN, 0) && set.count == 0);
	assert_int_equal(apus_ranges_lacked(&set, INT64_MIN, INT64_MAX), INT64_MAX - 1);
	assert_true(apus_ranges_add(&set, INT64_MIN, INT64_MAX));
	assert_false(apus_ranges_has(&set, 0) || apus_ranges_has(&set, INT64_MAX));
	assert_int_equal(apus_ranges_gap(&set, INT64_MIN, INT64_MAX).first, 0);
	assert_true(apus_ranges_remove(&set, INT64_MIN, INT64_MAX) && set.count == 0);
	apus_ranges_fini(&set);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_set_follows_the_model),
		cmocka_unit_test(a_set_stays_in_the_array_of_its_caller),
		cmocka_unit_test(invalid_numbers_are_ignored),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
