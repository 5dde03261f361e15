/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the heads of an ordered subscriber come in their order, and each step takes O(log n).
 * Method: random heads of several publishers, compared with a search of all of them.
 */
#include "dataplane/reader/order/heads.h"
#include "dataplane/rhc/history.h"

#include <setjmp.h>
#include <stdarg.h>
#include <cmocka.h>
#include <stdlib.h>

#define READERS_MAX 4096

/* Reader k has the entry k, which is its head unless its stamp is 0. */
static struct apus_dp_sample entries[READERS_MAX];
static struct apus_dp_sample_extra extras[READERS_MAX];
static struct apus_dp_history history = {.entries = entries, .extras = extras};
static struct apus_dp_head readers[READERS_MAX];
static struct apus_dp_heads heads;
static uint64_t stamp;

static bool is_reliable(uint32_t k)
{
	return k % 3 == 0;
}

/* Publisher 0 is none. The others differ in their participant or their entity. */
static void set(uint32_t k, uint32_t publisher, apus_seq number)
{
	entries[k] = (struct apus_dp_sample){.stamp = ++stamp, .has_extra = true};
	entries[k].record.publisher.value = (publisher + 1) / 2;
	entries[k].record.writer.bytes[0] = publisher % 2;
	entries[k].record.writer.bytes[15] = (uint8_t)k;
	extras[k].marks.group_seq = number;
	apus_dp_heads_set(&heads, &readers[k], &history, k, is_reliable(k));
}

static void clear(uint32_t k)
{
	entries[k].stamp = 0;
	apus_dp_heads_set(&heads, &readers[k], &history, APUS_DP_NONE, is_reliable(k));
}

static bool precedes(uint32_t a, uint32_t b)
{
	const apus_seq of_a = extras[a].marks.group_seq, of_b = extras[b].marks.group_seq;

	return entries[a].stamp && entries[a].record.publisher.value && of_a > 0 &&
	       entries[a].record.publisher.value == entries[b].record.publisher.value &&
	       entries[a].record.writer.bytes[0] == entries[b].record.writer.bytes[0] &&
	       (of_a < of_b || (of_a == of_b && entries[a].stamp < entries[b].stamp));
}

static struct apus_dp_head *search(uint32_t count)
{
	struct apus_dp_head *found = NULL;
	uint64_t oldest = UINT64_MAX;

	for (uint32_t k = 0; k < count; k++) {
		uint32_t first = k;

		if (!entries[k].stamp || entries[k].stamp > oldest)
			continue;
		for (uint32_t other = 0; other < count; other++)
			if (precedes(other, first))
				first = other;
		if (first == k || is_reliable(k)) {
			oldest = entries[k].stamp;
			found = &readers[first];
		}
	}
	return found;
}

static void the_first_head_is_that_of_a_full_search(void **)
{
	enum { COUNT = 20 };
	unsigned seed = 1;

	for (int step = 0; step < 50000; step++) {
		struct apus_dp_head *first = apus_dp_heads_first(&heads);
		const uint32_t k = first && rand_r(&seed) % 2 ? (uint32_t)(first - readers)
							      : (uint32_t)rand_r(&seed) % COUNT;

		assert_ptr_equal(first, search(COUNT));
		if (rand_r(&seed) % 3 == 0)
			clear(k);
		else
			set(k, (uint32_t)rand_r(&seed) % 5, rand_r(&seed) % 12 - 1);
	}
	for (uint32_t k = 0; k < COUNT; k++)
		clear(k);
	assert_null(apus_dp_heads_first(&heads));
}

/* The samples have arrived in the reverse of their order. */
static uint64_t steps_per_head(uint32_t count, uint32_t publishers)
{
	heads.steps = 0;
	for (uint32_t k = 0; k < count; k++)
		set(k, 1 + k % publishers, count - k);
	for (uint32_t left = count; left; left--)
		clear((uint32_t)(apus_dp_heads_first(&heads) - readers));
	assert_null(apus_dp_heads_first(&heads));
	return heads.steps / count;
}

static void sixteen_times_the_readers_cost_less_than_twice_the_steps_each(void **)
{
	for (uint32_t publishers = 1; publishers <= 100; publishers *= 10) {
		const uint64_t few = steps_per_head(READERS_MAX / 16, publishers);

		assert_in_range(steps_per_head(READERS_MAX, publishers), 1, 2 * few);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_first_head_is_that_of_a_full_search),
		cmocka_unit_test(sixteen_times_the_readers_cost_less_than_twice_the_steps_each),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
