/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: two networks look like one that loses only what both have lost. Method: numbered datagrams in
 * virtual time, with unequal delays, loss and outages.
 */
#include "dataplane/flow/mirror.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#define COUNT   20000
#define STEP_NS 10000
#define HOLD    2000 /* steps */

static struct apus_dp_worker worker;
static struct apus_dp_merger merger;
static bool is_lost[2][COUNT];
static int64_t step, longest, last, delivered;

static struct apus_mono now(void)
{
	return (struct apus_mono){APUS_NS_PER_SEC + step * STEP_NS};
}

static void deliver(struct apus_dp_worker *, const uint8_t *bytes, size_t length,
		    const struct apus_dp_addr *, struct apus_mono)
{
	uint32_t number;

	memcpy(&number, bytes + length - sizeof(number), sizeof(number));
	assert_true(number > last);
	last = number;
	longest = apus_seq_max(longest, step - number);
	delivered++;
}

static void arrive(uint8_t path, uint32_t number, uint32_t length)
{
	static uint8_t bytes[UINT16_MAX];

	memcpy(bytes + length - sizeof(number), &number, sizeof(number));
	if (!apus_dp_merge(&merger, &(struct apus_dp_rx){.bytes = bytes, .length = length},
			   &(struct apus_wire_copy){1, number, path}, now()))
		deliver(&worker, bytes, length, NULL, now());
}

static int reset(void **)
{
	memset(&merger, 0, sizeof(merger));
	memset(is_lost, 0, sizeof(is_lost));
	step = longest = delivered = 0;
	last = -1;
	apus_dp_wheel_init(&worker.wheel, now());
	merger.worker = &worker;
	merger.deliver = deliver;
	merger.hold_ns = (int64_t)HOLD * STEP_NS;
	return 0;
}

/* Path 1 is `skew` steps slower. Returns how many datagrams some path has brought. */
static int run(int64_t skew, uint32_t length)
{
	int brought = 0;

	for (; step < COUNT + 2 * HOLD; step++) {
		for (uint8_t path = 0; path < 2; path++) {
			const int64_t number = step - path * skew;

			if (number >= 0 && number < COUNT && !is_lost[path][number])
				arrive(path, (uint32_t)number, length);
		}
		apus_dp_wheel_run(&worker.wheel, now());
		brought += step < COUNT && !(is_lost[0][step] && is_lost[1][step]);
	}
	return brought;
}

static void unequal_delays_and_loss(void **)
{
	unsigned seed = 1;
	int brought;

	for (int i = 0; i < 2 * (COUNT - 1); i++)
		is_lost[i % 2][i / 2] = rand_r(&seed) % 100 == 0;
	is_lost[0][0] = is_lost[0][77] = is_lost[1][77] = true;
	brought = run(500, 1400);
	assert_int_equal(delivered, brought);
	assert_int_equal(merger.lost, COUNT - brought);
	assert_int_equal(merger.first[0] + merger.first[1], brought);
	assert_int_equal(merger.missed[1] + merger.received[1], COUNT);
	assert_in_range(longest, 500, 503);
}

static void each_network_fails_in_turn(void **)
{
	memset(&is_lost[0][1000], true, 5000);
	memset(&is_lost[1][9000], true, 5000);
	run(500, 100);
	assert_int_equal(delivered, COUNT);
	assert_int_equal(longest, 500);
}

static void a_dead_network_delays_one_hole_only(void **)
{
	memset(is_lost[1], true, COUNT);
	is_lost[0][10] = true;
	run(0, 100);
	assert_in_range(longest, HOLD, HOLD + 1);
	arrive(0, COUNT + 1, 100);
	assert_int_equal(delivered, COUNT);
}

static void a_full_ring_gives_the_hole_up(void **)
{
	is_lost[0][10] = true;
	run(500, APUS_DP_DATAGRAM_MAX_BYTES);
	assert_int_equal(delivered, COUNT - 1);
}

static void a_flow_recovers_from_a_forged_number(void **)
{
	arrive(0, 1000000, 100);
	last = -1;
	step += 3 * APUS_NS_PER_SEC / STEP_NS;
	arrive(0, 500, 100);
	assert_int_equal(last, 500);
}

/* The numbers have meanwhile run through more than half of their range. */
static void a_network_that_returns_after_days_fills_holes(void **)
{
	const uint32_t quarter = UINT32_C(1) << 30;

	arrive(0, 0, 100);
	arrive(0, 2, 100);
	step += 2 * HOLD;
	apus_dp_wheel_run(&worker.wheel, now());
	for (uint32_t i = 1; i <= 3; i++)
		arrive(0, i * quarter, 100);
	arrive(1, 3 * quarter, 100);
	arrive(0, 3 * quarter + 2, 100);
	arrive(1, 3 * quarter + 1, 100);
	assert_int_equal(delivered, 7);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(unequal_delays_and_loss, reset),
		cmocka_unit_test_setup(each_network_fails_in_turn, reset),
		cmocka_unit_test_setup(a_dead_network_delays_one_hole_only, reset),
		cmocka_unit_test_setup(a_full_ring_gives_the_hole_up, reset),
		cmocka_unit_test_setup(a_flow_recovers_from_a_forged_number, reset),
		cmocka_unit_test_setup(a_network_that_returns_after_days_fills_holes, reset),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
