/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a confirmed reader counts the stores of each origin without allocating, also when its table changes.
 * Method: two feeds that are plain structs, and counted allocations.
 */
#include "dataplane/api/durable.h"
#include "dataplane/reader/durable/resume.h"
#include "tests/api/support/allocations.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct apus_dp_reader reader;
static struct apus_dp_reader_state feeds[2], *states[] = {&feeds[0], &feeds[1]};

static struct apus_dp_resume *open_reader(void)
{
	reader.states = states;
	reader.durable.resume = apus_dp_start_create(0);
	assert_true(apus_dp_start_confirm(reader.durable.resume, 2));
	for (uint32_t i = 0; i < 2; i++)
		feeds[i] = (struct apus_dp_reader_state){
			.reader = &reader, .match_id = i + 1, .slot = i, .durable.store_id = i + 1};
	return reader.durable.resume;
}

/* A feed offers the first change of an origin. An origin with a higher number is younger. */
static enum apus_dp_admit_result offer(uint32_t feed_idx, uint32_t origin)
{
	struct apus_guid guid = {};
	struct apus_dp_resume_writer *w;

	memcpy(&guid, &origin, sizeof(origin));
	w = apus_dp_resume_find_or_add(reader.durable.resume, &guid);
	w->time_ns = origin;
	return apus_dp_confirm_screen(&feeds[feed_idx], w, 1, &(struct apus_dp_arrival){});
}

static void a_new_origin_needs_no_allocation(void **)
{
	struct apus_dp_resume *p = open_reader();

	allocations_begin();
	for (uint32_t origin = 0; origin < APUS_DP_RESUME_WRITERS; origin++) {
		assert_int_equal(offer(0, origin), APUS_DP_IGNORED);
		assert_int_equal(offer(1, origin), APUS_DP_STORED);
	}
	assert_int_equal(allocations_end(), 0);
	apus_dp_start_destroy(p);
}

/* The table grows once, and then forgets its oldest origins. */
static void votes_move_with_their_origins(void **)
{
	const uint32_t count = 3 * APUS_DP_RESUME_WRITERS;
	struct apus_dp_resume *p = open_reader();

	p->capacity_max = 2 * APUS_DP_RESUME_WRITERS;
	for (uint32_t origin = 0; origin < count; origin++)
		assert_int_equal(offer(origin % 3 == 0, origin), APUS_DP_IGNORED);
	for (uint32_t origin = count - p->count; origin < count; origin++) {
		assert_int_equal(offer(origin % 3 == 0, origin), APUS_DP_IGNORED);
		assert_int_equal(offer(origin % 3 != 0, origin), APUS_DP_STORED);
	}
	apus_dp_start_destroy(p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_new_origin_needs_no_allocation),
		cmocka_unit_test(votes_move_with_their_origins),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
