/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: payloads kept as differences come back as they were, whatever they have in common, and leave nothing behind.
 * Method: random payloads, most of them a pattern with another middle, against plain copies; then each limit by itself.
 */
#include "dataplane/whc/alike.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define CAPACITY 64
#define LONGEST  (APUS_DP_ALIKE_PATTERN_BYTES + 128)

struct copy {
	uint32_t slot, bytes;
	uint8_t at[LONGEST];
};

static uint64_t seed;

static uint32_t below(uint32_t n)
{
	seed = seed * UINT64_C(6364136223846793005) + 1442695040888963407u;
	return (uint32_t)(seed >> 33) % n;
}

/* One of `kinds` patterns with up to 70 other bytes somewhere in it, or something quite different. */
static void draw(struct copy *c, uint32_t kinds)
{
	uint32_t kind = below(kinds), first, middle;

	c->bytes = below(8) ? 100 + kind * 50 : below(LONGEST + 1);
	for (uint32_t i = 0; i < c->bytes; i++)
		c->at[i] = (uint8_t)(i * 7 + kind);
	first = c->bytes ? below(c->bytes) : 0;
	middle = below(70);
	for (uint32_t i = first; i < c->bytes && i < first + middle; i++)
		c->at[i] = (uint8_t)below(256);
}

static void check(const struct apus_dp_alike *a, const struct copy *c)
{
	if (c->slot != APUS_SHM_NO_SLOT)
		assert_memory_equal(apus_dp_alike_payload(a, c->slot), c->at, c->bytes);
}

static void payloads_come_back_as_they_were(void **state)
{
	static struct copy copies[CAPACITY];
	struct apus_dp_alike a;
	uint32_t kept = 0;

	(void)state;
	seed = 3;
	assert_int_equal(apus_dp_alike_init_in(NULL, &a, CAPACITY, APUS_SHM_LAZY), 0);
	for (uint32_t i = 0; i < CAPACITY; i++)
		copies[i].slot = APUS_SHM_NO_SLOT;
	for (uint32_t step = 0; step < 20000; step++) {
		struct copy *c = &copies[below(CAPACITY)];

		if (c->slot != APUS_SHM_NO_SLOT)
			apus_dp_alike_release(&a, c->slot);
		draw(c, 1 + step / 1000);
		c->slot = apus_dp_alike_keep(&a, c->at, c->bytes);
		kept += c->slot != APUS_SHM_NO_SLOT;
		for (uint32_t i = 0; i < CAPACITY && step % 16 == 0; i++)
			check(&a, &copies[i]);
		check(&a, c);
	}
	assert_in_range(kept, 5000, 19990);
	for (uint32_t i = 0; i < CAPACITY; i++)
		if (copies[i].slot != APUS_SHM_NO_SLOT)
			apus_dp_alike_release(&a, copies[i].slot);
	for (uint32_t i = 0; i < APUS_DP_ALIKE_PATTERNS; i++)
		assert_int_equal(a.patterns[i].users, 0);
	assert_int_equal(a.pool.free_count, CAPACITY);
	apus_dp_alike_fini(&a);
}

/* As many patterns as there may be; the next one waits until one is free. */
static void patterns_are_bounded(void **state)
{
	uint8_t payload[LONGEST];
	uint32_t slots[APUS_DP_ALIKE_PATTERNS];
	struct apus_dp_alike a;

	(void)state;
	assert_int_equal(apus_dp_alike_init_in(NULL, &a, CAPACITY, APUS_SHM_LAZY), 0);
	for (uint32_t i = 0; i < APUS_DP_ALIKE_PATTERNS; i++) {
		memset(payload, (int)i + 1, sizeof(payload));
		slots[i] = apus_dp_alike_keep(&a, payload, 500);
		assert_int_not_equal(slots[i], APUS_SHM_NO_SLOT);
	}
	memset(payload, 99, sizeof(payload));
	assert_int_equal(apus_dp_alike_keep(&a, payload, 500), APUS_SHM_NO_SLOT);
	assert_int_not_equal(apus_dp_alike_keep(&a, payload, 28), APUS_SHM_NO_SLOT);
	apus_dp_alike_release(&a, slots[3]);
	assert_int_equal(apus_dp_alike_keep(&a, payload, APUS_DP_ALIKE_PATTERN_BYTES + 1),
			 APUS_SHM_NO_SLOT);
	assert_int_equal(apus_dp_alike_keep(&a, payload, LONGEST), APUS_SHM_NO_SLOT);
	assert_int_not_equal(apus_dp_alike_keep(&a, payload, APUS_DP_ALIKE_PATTERN_BYTES),
			     APUS_SHM_NO_SLOT);
	apus_dp_alike_fini(&a);
}

static void the_capacity_is_the_capacity(void **state)
{
	uint8_t payload[200] = {1};
	struct apus_dp_alike a;
	uint32_t users;

	(void)state;
	assert_int_equal(apus_dp_alike_init_in(NULL, &a, 3, APUS_SHM_LAZY), 0);
	for (uint8_t i = 0; i < 3; i++) {
		payload[100] = i;
		assert_true(apus_dp_alike_keep(&a, payload, sizeof(payload)) < 3);
	}
	users = a.patterns[0].users;
	assert_int_equal(users, 3);
	assert_int_equal(apus_dp_alike_keep(&a, payload, sizeof(payload)), APUS_SHM_NO_SLOT);
	assert_int_equal(a.patterns[0].users, users);
	apus_dp_alike_release(&a, 1);
	payload[100] = 77;
	assert_int_equal(apus_dp_alike_keep(&a, payload, sizeof(payload)), 1);
	assert_int_equal(apus_dp_alike_payload(&a, 1)[100], 77);
	assert_int_equal(apus_dp_alike_payload(&a, 0)[100], 0);
	apus_dp_alike_fini(&a);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(payloads_come_back_as_they_were),
		cmocka_unit_test(patterns_are_bounded),
		cmocka_unit_test(the_capacity_is_the_capacity),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
