/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a departure costs work for its writer's instances and not for the others, and reaches exactly those.
 * Method: a history without a reader. The sweep counts its steps, and a model has the writers of each instance.
 */
#include "tests/dataplane/support/history.h"

#include <setjmp.h>
#include <stdarg.h>
#include <cmocka.h>

static const struct apus_mono now = {APUS_NS_PER_SEC};
static struct apus_dp_inbox inbox;
static void *memory;

static void release(void *, uintptr_t)
{
}

static void join(uint32_t slot)
{
	assert_int_equal(apus_dp_inbox_match(&inbox, slot, &(struct apus_guid){{1}}, 0,
					     APUS_INFINITE_NS, APUS_INFINITE_NS, now),
			 0);
}

static void open_inbox(uint32_t writer_count, uint32_t key_count)
{
	const struct apus_dp_inbox_options o = {
		.history = {.depth = 1,
			    .max_samples = key_count,
			    .max_samples_per_instance = 1,
			    .release = release,
			    .instances = {.capacity = key_count,
					  .key_bytes_max = sizeof(uint32_t),
					  .match_count_max = writer_count}},
		.lifespan_ns = APUS_INFINITE_NS};

	memory = calloc(1, apus_dp_inbox_init(&inbox, &o, NULL));
	assert_non_null(memory);
	assert_int_not_equal(apus_dp_inbox_init(&inbox, &o, memory), 0);
	for (uint32_t slot = 0; slot < writer_count; slot++)
		join(slot);
}

static void close_inbox(void)
{
	inbox.history.unchecked = INT32_MAX;
	apus_dp_history_check(&inbox.history);
	apus_dp_inbox_fini(&inbox);
	free(memory);
}

static void write_key(uint32_t slot, uint32_t key)
{
	const struct apus_dp_arrival a = {.match_slot = slot,
					  .has_data = true,
					  .key = (const uint8_t *)&key,
					  .key_bytes = sizeof(key)};
	struct apus_dp_admission out;

	assert_true(apus_dp_admit(&inbox, &a, now, &out) <= APUS_DP_DISPLACED);
}

static struct apus_dp_instance *instance(uint32_t key)
{
	return apus_dp_instances_find(&inbox.history.instances, (const uint8_t *)&key, sizeof(key));
}

static void finish_sweep(void)
{
	while (apus_dp_inbox_is_sweeping(&inbox)) {
		const uint32_t before = inbox.sweep.steps;

		apus_dp_inbox_sweep(&inbox);
		assert_true(inbox.sweep.steps - before <= 2 * APUS_DP_SLICE);
	}
}

/* The steps for each instance while all writers leave one by one. */
static uint32_t departure_steps(uint32_t writer_count, uint32_t keys_each, bool is_scattered)
{
	const uint32_t key_count = writer_count * keys_each;
	uint32_t steps;

	open_inbox(writer_count, key_count);
	for (uint32_t key = 0; key < key_count; key++)
		write_key(is_scattered ? key % writer_count : key / keys_each, key);
	for (uint32_t slot = 0; slot < writer_count; slot++) {
		apus_dp_inbox_unmatch(&inbox, slot, now);
		finish_sweep();
		assert_int_equal(inbox.lapsed, (slot + 1) * keys_each);
	}
	steps = inbox.sweep.steps;
	close_inbox();
	return steps / key_count;
}

static void a_departure_visits_its_own_instances(void **)
{
	assert_in_range(departure_steps(100, 600, false), 1, 2);
	assert_in_range(departure_steps(300, 100, true), 1, APUS_DP_FOOTPRINT_BIT + 3);
}

/* The epoch of an instance has 8 bits. */
static void an_idle_instance_misses_no_departure_after_many_others(void **)
{
	enum { KEYS = 4 * APUS_DP_SLICE };

	for (uint32_t others = 253; others < 259; others++) {
		open_inbox(2, 2 * KEYS);
		for (uint32_t key = 0; key < KEYS; key++)
			write_key(0, key);
		for (uint32_t n = 0; n < others; n++) {
			for (uint32_t key = KEYS; key < 2 * KEYS; key += APUS_DP_FOOTPRINT_BIT)
				for (uint32_t k = 0; k < (n ? 1 : APUS_DP_FOOTPRINT_BIT); k++)
					write_key(1, key + k);
			apus_dp_inbox_unmatch(&inbox, 1, now);
			join(1);
			if (others % 2)
				finish_sweep();
		}
		apus_dp_inbox_unmatch(&inbox, 0, now);
		finish_sweep();
		for (uint32_t key = 0; key < KEYS; key++)
			assert_int_equal(instance(key)->state, APUS_STATE_NO_WRITERS);
		close_inbox();
	}
}

/* Writers leave and return to the same slots while sweeps are under way. */
static void departures_agree_with_a_model(void **)
{
	enum { WRITERS = 40, KEYS = 20000, RANGE = 1500 };
	static uint64_t writers_of[KEYS];

	open_inbox(WRITERS, KEYS);
	for (uint32_t key = 0; key < KEYS; key++) {
		write_key(key % 2, key);
		writers_of[key] = 1u << key % 2;
	}
	for (uint32_t round = 1; round <= 2000; round++) {
		const uint32_t slot = (uint32_t)random() % WRITERS;
		const uint32_t from = (uint32_t)random() % (KEYS - RANGE);
		const uint32_t leaver = (uint32_t)random() % WRITERS;

		for (uint32_t key = from; key < from + RANGE; key += 1 + (uint32_t)random() % 32) {
			write_key(slot, key);
			writers_of[key] |= UINT64_C(1) << slot;
		}
		apus_dp_inbox_unmatch(&inbox, leaver, now);
		join(leaver);
		for (uint32_t key = 0; key < KEYS; key++)
			writers_of[key] &= ~(UINT64_C(1) << leaver);
		if (random() % 2)
			apus_dp_inbox_sweep(&inbox);
		if (round % 400 && (round < 1000 || round % 20))
			continue;
		finish_sweep();
		for (uint32_t key = 0; key < KEYS; key++)
			assert_int_equal(instance(key)->state, writers_of[key]
								       ? APUS_STATE_ALIVE
								       : APUS_STATE_NO_WRITERS);
	}
	close_inbox();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_departure_visits_its_own_instances),
		cmocka_unit_test(an_idle_instance_misses_no_departure_after_many_others),
		cmocka_unit_test(departures_agree_with_a_model),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
