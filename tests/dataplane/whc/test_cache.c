/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the history cache keeps each payload, finds it by sequence number, and keeps its lists right,
 * with declared limits and while it grows or moves to shared memory.
 * Method: random additions and removals are compared with an array.
 */
#include "dataplane/whc/cache.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define STEPS     4000
#define INSTANCES 40
#define DEPTH     3
#define LARGE     5000
#define NONE      APUS_SHM_NO_SLOT
#define GROWS     (APUS_GROWS_SAMPLES | APUS_GROWS_INSTANCES | APUS_GROWS_SAMPLE_BYTES)

static uint32_t sizes[STEPS + 2]; /* by sequence number; 0: not in the history */
static uint64_t seed;

static uint32_t below(uint32_t n)
{
	seed = seed * UINT64_C(6364136223846793005) + 1;
	return (uint32_t)(seed >> 33) % n;
}

static void open_cache(struct apus_dp_cache *c, uint32_t grows, struct apus_budget *budget)
{
	const struct apus_dp_cache_limits limits = {.max_samples = INSTANCES * DEPTH,
						    .max_instances = INSTANCES,
						    .max_samples_per_instance = DEPTH,
						    .depth = DEPTH,
						    .payload_bytes_max = LARGE,
						    .key_bytes_max = 4,
						    .grows = grows};

	memset(sizes, 0, sizeof(sizes));
	seed = 1;
	assert_int_equal(apus_dp_cache_init(c, &limits, NULL, budget, 0), 0);
}

static void take_out(struct apus_dp_cache *c, uint32_t slot)
{
	sizes[c->entries[slot].seq] = 0;
	apus_dp_cache_remove(c, slot);
}

static uint32_t put(struct apus_dp_cache *c, uint32_t key, apus_seq seq, uint32_t bytes)
{
	static uint8_t payload[LARGE];
	uint32_t idx = apus_dp_cache_find_instance(c, (const uint8_t *)&key, 4), slot;

	if (idx == APUS_DP_NO_KEY)
		idx = (uint32_t)apus_dp_cache_add_instance(c, (const uint8_t *)&key, 4, 0);
	assert_true(idx < c->limits.max_instances);
	memset(payload, (int)seq, bytes);
	slot = apus_dp_cache_keep(c, payload, bytes);
	assert_int_not_equal(slot, NONE);
	if (apus_dp_cache_would_replace(c, idx)) {
		sizes[c->entries[c->instances[idx].oldest].seq] = 0;
	}
	c->entries[slot].seq = seq;
	c->entries[slot].payload_bytes = sizes[seq] = bytes;
	apus_dp_cache_append(c, &slot, 1);
	apus_dp_cache_link(c, &slot, &idx, 1);
	apus_dp_cache_check(c);
	return slot;
}

static void compare(const struct apus_dp_cache *c, apus_seq last)
{
	uint32_t next = NONE, count = 0;

	for (apus_seq seq = last; seq > 0; seq--) {
		const uint32_t slot = apus_dp_cache_find(c, seq);

		assert_int_equal(slot != NONE, sizes[seq] != 0);
		if (slot != NONE) {
			assert_int_equal(apus_dp_cache_next(c, slot), next);
			assert_true(next != NONE || c->tail == slot || c->tail == NONE);
			assert_int_equal(apus_dp_cache_payload(c, slot)[0], seq & 0xff);
			assert_int_equal(apus_dp_cache_payload(c, slot)[sizes[seq] - 1],
					 seq & 0xff);
			next = slot;
			count++;
		}
		assert_int_equal(apus_dp_cache_find_from(c, seq), next);
	}
	assert_int_equal(c->head, next);
	assert_int_equal(c->count, count);
	assert_int_equal(apus_dp_cache_slots_in_use(c), count);
}

static void agrees_with_an_array(void **state)
{
	(void)state;
	for (int kind = 0; kind < 3; kind++) {
		struct apus_budget budget = {.limit_bytes = 1 << 24};
		struct apus_dp_cache c, spare;

		open_cache(&c, kind ? GROWS : 0, &budget);
		for (apus_seq seq = 1; seq <= STEPS; seq++) {
			uint32_t slot;

			put(&c, below(1 + below(INSTANCES)), seq,
			    4 + below(below(4) ? 100 : LARGE - 3));
			slot = apus_dp_cache_find_from(&c, seq - below(50));
			if (below(4) == 0)
				take_out(&c, slot);
			if (seq % 1500 == 0) {
				apus_dp_cache_remove_to(&c, seq - 20);
				memset(sizes, 0, (size_t)(seq - 19) * sizeof(sizes[0]));
			}
			/* Writes go on between the two steps. */
			if (kind == 2 && seq == 900)
				assert_int_equal(apus_dp_cache_prepare_sharing(&c, &spare), 0);
			if (kind == 2 && seq == 1000) {
				assert_int_equal(apus_dp_cache_share(&c, &spare), 0);
				apus_dp_cache_fini(&spare);
			}
			if (seq % 7 == 0)
				assert_true(apus_dp_cache_share_slot(&c, c.head));
			if (seq % 100 == 0)
				compare(&c, seq);
		}
		assert_int_equal(apus_counter_get(&budget.used_bytes) > 0, kind > 0);
		apus_dp_cache_fini(&c);
		assert_int_equal(apus_counter_get(&budget.used_bytes), 0);
	}
}

/* A reader in another process may still be reading it. */
static void a_slot_with_a_reference_is_not_used_again(void **state)
{
	struct apus_dp_cache c;
	uint32_t held;

	(void)state;
	open_cache(&c, 0, NULL);
	held = put(&c, 1, 1, 100);
	c.entries[held].refs++;
	for (apus_seq seq = 2; seq < 20; seq++)
		assert_int_not_equal(put(&c, 1, seq, 100), held);
	assert_int_equal(c.entries[held].payload[99], 1);
	apus_dp_cache_release(&c, held);
	assert_int_equal(put(&c, 1, 20, 100), held);
	apus_dp_cache_fini(&c);
}

static void an_unregistered_instance_makes_room_once_it_is_acknowledged(void **state)
{
	const uint32_t key = INSTANCES;
	struct apus_dp_cache c;

	(void)state;
	open_cache(&c, GROWS, NULL);
	for (uint32_t i = 0; i < INSTANCES; i++)
		put(&c, i, i + 1, 8);
	apus_dp_cache_unregister(&c, 7);
	assert_int_equal(apus_dp_cache_add_instance(&c, (const uint8_t *)&key, 4, 7), APUS_ELIMIT);
	assert_int_equal(apus_dp_cache_add_instance(&c, (const uint8_t *)&key, 4, 8), 7);
	assert_int_equal(apus_dp_cache_find(&c, 8), NONE);
	apus_dp_cache_fini(&c);
}

static void a_loan_is_found_by_its_address_once(void **state)
{
	static const char places[100];
	struct apus_dp_cache c;
	uint32_t slots[100];

	(void)state;
	open_cache(&c, GROWS, NULL);
	for (int i = 0; i < 100; i++)
		apus_dp_cache_begin_loan(&c, slots[i] = apus_dp_cache_acquire(&c, 8), places + i);
	assert_int_equal(apus_dp_cache_end_loan(&c, &c), NONE);
	for (int i = 0; i < 100; i++) {
		assert_int_equal(apus_dp_cache_end_loan(&c, places + i), slots[i]);
		assert_int_equal(apus_dp_cache_end_loan(&c, places + i), NONE);
	}
	apus_dp_cache_fini(&c);
}

static void a_detached_sample_keeps_its_number(void **state)
{
	struct apus_dp_cache c;
	uint32_t slot;

	(void)state;
	open_cache(&c, GROWS, NULL);
	apus_dp_cache_detach(&c, slot = put(&c, 1, 1, 8));
	for (apus_seq seq = 2; seq < STEPS; seq++)
		put(&c, 1, seq, 8);
	assert_int_equal(c.count, DEPTH);
	assert_int_equal(apus_dp_cache_find(&c, 1), slot);
	assert_int_equal(c.entries[apus_dp_cache_find_from(&c, 2)].seq, STEPS - DEPTH);
	assert_true(apus_dp_cache_remove_to(&c, 1));
	assert_int_equal(apus_dp_cache_find(&c, 1), APUS_SHM_NO_SLOT);
	assert_int_equal(c.count, DEPTH);
	apus_dp_cache_fini(&c);
}

static void a_replaced_sample_is_gone_at_once(void **state)
{
	const uint32_t keys = APUS_DP_MANY_KEYS + 9;
	const struct apus_dp_cache_limits limits = {.max_samples = keys,
						    .max_instances = keys,
						    .depth = 1,
						    .payload_bytes_max = 8,
						    .key_bytes_max = 4};
	struct apus_dp_cache c;

	(void)state;
	assert_int_equal(apus_dp_cache_init(&c, &limits, NULL, NULL, 0), 0);
	for (apus_seq seq = 1; seq <= STEPS; seq++) {
		put(&c, seq < STEPS / 3 ? (uint32_t)seq % keys : below(keys), seq, 8);
		if (seq % 97 == 0)
			compare(&c, seq);
	}
	apus_dp_cache_fini(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(agrees_with_an_array),
		cmocka_unit_test(a_slot_with_a_reference_is_not_used_again),
		cmocka_unit_test(an_unregistered_instance_makes_room_once_it_is_acknowledged),
		cmocka_unit_test(a_detached_sample_keeps_its_number),
		cmocka_unit_test(a_replaced_sample_is_gone_at_once),
		cmocka_unit_test(a_loan_is_found_by_its_address_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
