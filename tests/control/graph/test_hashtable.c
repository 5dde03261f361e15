/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a table finds exactly what was entered, in the order it was, through every growth, wherever entries crowd.
 * Method: random additions, removals and searches against a list, with few different bits, many of them at the end of
 * the table, so that runs of entries are long and wrap around.
 */
#include "control/graph/hashtable.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define CAPACITY 3000u

struct entry {
	uint32_t bits, slot;
};

static struct entry entries[CAPACITY]; /* in the order they were entered */
static uint32_t count;
static uint64_t seed;

static uint32_t below(uint32_t n)
{
	seed = seed * UINT64_C(6364136223846793005) + 1442695040888963407u;
	return (uint32_t)(seed >> 33) % n;
}

/* crowd: of 8, how many fall on few places at the end. */
static uint32_t draw_bits(uint32_t crowd)
{
	return below(8) < crowd ? UINT32_MAX - below(5) * 64 : (uint32_t)(seed >> 20);
}

static void check(const struct apus_ctl_table *t, uint32_t bits)
{
	uint32_t at = bits;

	for (uint32_t i = 0; i < count; i++)
		if (entries[i].bits == bits)
			assert_int_equal(apus_ctl_table_next(t, bits, &at), entries[i].slot);
	assert_int_equal(apus_ctl_table_next(t, bits, &at), APUS_CTL_TABLE_NONE);
}

static void drop(struct apus_ctl_table *t, uint32_t i)
{
	apus_ctl_table_remove(t, entries[i].bits, entries[i].slot);
	count--;
	memmove(&entries[i], &entries[i + 1], (count - i) * sizeof(entries[0]));
}

static void run(uint32_t crowd, uint32_t most)
{
	struct apus_ctl_table t;
	uint32_t slot = 0;

	count = 0;
	assert_true(apus_ctl_table_init(&t, CAPACITY));
	assert_int_equal(t.mask, APUS_CTL_TABLE_FIRST - 1);
	while (count < most) {
		if (count && below(4) == 0) {
			drop(&t, below(count));
			continue;
		}
		entries[count] = (struct entry){draw_bits(crowd), slot++};
		apus_ctl_table_add(&t, entries[count].bits, entries[count].slot);
		count++;
		if (below(16) == 0)
			check(&t, entries[below(count)].bits);
		check(&t, draw_bits(crowd));
	}
	assert_true(t.mask / 2 + 1 >= count);
	for (uint32_t i = 0; i < count; i++)
		check(&t, entries[i].bits);
	while (count)
		drop(&t, below(count));
	for (uint32_t i = 0; i <= t.full_mask; i++)
		assert_int_equal((i <= t.mask ? t.at : t.reserved)[i].slot, 0);
	apus_ctl_table_fini(&t);
}

static void what_was_entered_is_found_through_every_growth(void **state)
{
	(void)state;
	for (uint32_t i = 1; i < 4; i++) {
		seed = i;
		run(0, 500 * i);
	}
}

static void crowds_that_wrap_around_move_whole(void **state)
{
	(void)state;
	seed = 9;
	for (uint32_t crowd = 1; crowd <= 8; crowd++)
		run(crowd, 40 * crowd);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_was_entered_is_found_through_every_growth),
		cmocka_unit_test(crowds_that_wrap_around_move_whole),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
