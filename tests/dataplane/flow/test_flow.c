/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the window fills a link without a long queue, flights forget nothing early, and paths serve by priority.
 * Method: the pure modules against a model of a link with one queue.
 */
#include "dataplane/flow/path.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define MS APUS_NS_PER_MS

/* Returns the mean bytes in flight in the last 100 of 300 round trips of a sender that always has data. */
static int64_t settle(int64_t bytes_per_ms, int64_t delay_ms, int64_t queue_bytes, int loss_percent)
{
	const int64_t pipe = bytes_per_ms * delay_ms;
	struct apus_mono now = {APUS_NS_PER_SEC};
	struct apus_dp_congestion c;
	int64_t sum = 0;

	apus_dp_congestion_init(&c);
	apus_dp_congestion_update(
		&c,
		&(struct apus_dp_feedback){.asked_at = {now.ns - delay_ms * MS}, .is_prompt = true},
		now);
	for (int i = 0; i < 4 * 300; i++) {
		const int64_t paced = c.policer.rate ? c.pace * delay_ms / 1000 : INT64_MAX;
		const int64_t flight = c.drain ? 0 : apus_seq_min(c.window_bytes, paced),
			      kept = apus_seq_min(flight, pipe + queue_bytes),
			      rtt_ns = apus_seq_max(kept, pipe) * MS / bytes_per_ms;
		struct apus_dp_feedback f = {
			.bytes = flight / 4,
			.lost_bytes = (flight - kept + kept * loss_percent / 100) / 4,
			.flight_bytes = flight * 3 / 4,
			.is_prompt = true};

		apus_dp_congestion_asked(&c, now);
		now.ns += rtt_ns / 4;
		f.asked_at.ns = now.ns - rtt_ns;
		apus_dp_congestion_update(&c, &f, now);
		sum += i >= 4 * 200 ? flight : 0;
	}
	return sum / 400;
}

static void the_window_fits_the_link(void **)
{
	assert_in_range(settle(12500, 50, INT32_MAX, 0), 625000, 625000 * 5 / 4);
	assert_in_range(settle(12500, 50, INT32_MAX, 10), 625000, 625000 * 5 / 4);
	assert_int_equal(settle(1250, 1, INT32_MAX, 0), APUS_DP_WINDOW_MIN_BYTES);
	assert_in_range(settle(60, 20, INT32_MAX, 0), 2800, 5000);
	assert_in_range(settle(125000, 1, 50000, 0), 120000, 175000 * 115 / 100);
}

static void the_payload_share_leaves_out_the_overhead_of_each_sample(void **)
{
	struct apus_dp_congestion c;

	apus_dp_congestion_init(&c);
	apus_dp_congestion_update(
		&c, &(struct apus_dp_feedback){.bytes = 64000, .samples_per_byte = 1.0 / (24 + 40)},
		(struct apus_mono){APUS_NS_PER_SEC});
	assert_int_equal((int64_t)((double)c.rate * c.payload_share), 24000);
}

/* An answer at `now_ms` to a request that took `there_ms` to the reader and `back_ms` from there. */
static void answer(struct apus_dp_congestion *c, int64_t now_ms, int64_t there_ms, int64_t back_ms)
{
	struct apus_dp_feedback f = {.asked_at = {(now_ms - there_ms - back_ms) * MS},
				     .arrival_us = (uint32_t)(now_ms - back_ms) * 1000,
				     .is_prompt = true};

	apus_dp_congestion_update(c, &f, (struct apus_mono){now_ms * MS});
}

static void a_stall_of_the_reader_leaves_the_timeout_short(void **)
{
	struct apus_dp_congestion c;

	apus_dp_congestion_init(&c);
	answer(&c, 1000, 500, 1);
	answer(&c, 1010, 1, 1);
	assert_in_range(apus_dp_congestion_timeout(&c, 0), 2 * MS, 20 * MS);
	answer(&c, 1600, 500, 1);
	assert_in_range(apus_dp_congestion_timeout(&c, 0), 2 * MS, 20 * MS);
}

static void only_answers_that_stay_late_space_the_requests(void **)
{
	struct apus_dp_congestion c;

	apus_dp_congestion_init(&c);
	answer(&c, 1000, 1, 1);
	for (int i = 0; i < 8; i++)
		answer(&c, 1100, 1, 50 - i);
	assert_int_equal(c.ask_pause_ns, 0);
	answer(&c, 1150, 1, 50);
	assert_true(c.ask_pause_ns > 0);
}

static void a_short_path_is_congested_by_a_lasting_queue_but_not_paced(void **)
{
	struct apus_dp_congestion c;

	apus_dp_congestion_init(&c);
	answer(&c, 1000, 1, 1);
	answer(&c, 1100, 10, 1);
	answer(&c, 1300, 10, 1);
	assert_false(c.is_congested);
	answer(&c, 1310, 10, 1);
	answer(&c, 1320, 10, 1);
	assert_true(c.is_congested);
	assert_int_equal(c.pace, 0);
}

static struct apus_dp_path *congested_path(struct apus_dp_paths *paths, uint16_t port,
					   uint8_t marks, int64_t rtt_ms)
{
	struct apus_dp_addr addr = apus_dp_addr_v4((uint8_t[]){10, 0, 0, 1}, port);
	struct apus_dp_path *path;

	addr.marks = marks;
	path = apus_dp_path_to(paths, &addr);
	path->subflow_count = 1;
	path->congestion.is_congested = true;
	path->congestion.congested_until.ns = 2 * APUS_NS_PER_SEC;
	path->congestion.latest_ns = rtt_ms * MS;
	return path;
}

static void a_slow_process_and_another_traffic_class_stay_out_of_a_pool(void **)
{
	static struct apus_dp_paths paths;
	const struct apus_mono now = {APUS_NS_PER_SEC};

	congested_path(&paths, 1, 0, 10);
	assert_false(apus_dp_path_regroup(&paths, congested_path(&paths, 2, 0, 50), now));
	assert_false(apus_dp_path_regroup(&paths, congested_path(&paths, 3, 0xb8, 10), now));
	assert_true(apus_dp_path_regroup(&paths, congested_path(&paths, 4, 0, 10), now));
}

static void a_new_pool_does_not_dissolve_at_its_first_answer(void **)
{
	static struct apus_dp_paths paths;
	const struct apus_mono now = {APUS_NS_PER_SEC};
	struct apus_dp_path *path = congested_path(&paths, 1, 0, 10);

	congested_path(&paths, 2, 0, 10);
	assert_true(apus_dp_path_regroup(&paths, path, now));
	assert_false(apus_dp_path_regroup(&paths, apus_dp_path_to(&paths, &path->addr), now));
}

static void merged_flights_end_with_the_later_one(void **)
{
	struct apus_dp_flights f = {0};

	for (int64_t stamp = 1; stamp <= 40; stamp++)
		apus_dp_flights_add(&f, &(struct apus_dp_flight){
						{3 * stamp, 0}, {3 * stamp, 5}, stamp, 100, 1});
	assert_int_equal(apus_dp_flights_sum(&f).bytes, 4000);
	for (int64_t stamp = 1; stamp <= 40; stamp++) {
		assert_non_null(apus_dp_flights_find(&f, (struct apus_dp_position){3 * stamp, 5}));
		apus_dp_flights_end(&f, stamp);
	}
	assert_int_equal(f.count + apus_dp_flights_sum(&f).bytes + apus_dp_flights_sum(&f).samples,
			 0);
}

static void subflows_queue_by_priority_and_in_turn(void **)
{
	static const int32_t priorities[] = {0, 5, 0, -1, 5, 9}, order[] = {5, 1, 4, 0, 2, 3};
	struct apus_dp_subflow subflows[6];
	struct apus_dp_path path = {0};

	for (int i = 0; i < 6; i++) {
		subflows[i] = (struct apus_dp_subflow){.path = &path, .priority = priorities[i]};
		apus_dp_subflow_enqueue(&subflows[i]);
	}
	for (int i = 0; i < 6; i++) {
		assert_ptr_equal(path.queue, &subflows[order[i]]);
		apus_dp_subflow_dequeue(path.queue);
	}
	assert_null(path.queue);
}

static void a_path_in_use_keeps_its_address(void **)
{
	static struct apus_dp_paths paths;
	const struct apus_dp_addr first = apus_dp_addr_v4((uint8_t[]){127, 0, 0, 1}, 1);
	struct apus_dp_path *kept = apus_dp_path_to(&paths, &first);

	kept->subflow_count = 1;
	for (struct apus_dp_addr addr = first; ++addr.port < 3 * APUS_DP_PATHS_MAX;)
		assert_true(apus_dp_addr_equal(&apus_dp_path_to(&paths, &addr)->addr, &addr));
	assert_ptr_equal(apus_dp_path_to(&paths, &first), kept);
}

static void addresses_beyond_the_table_spread_over_its_paths(void **)
{
	static struct apus_dp_paths paths;
	struct apus_dp_addr addr = apus_dp_addr_v4((uint8_t[]){127, 0, 0, 1}, 0);

	while (++addr.port <= 3 * APUS_DP_PATHS_MAX)
		apus_dp_path_to(&paths, &addr)->subflow_count++;
	for (uint32_t i = 0; i < APUS_DP_PATHS_MAX; i++)
		assert_int_equal(paths.at[i].subflow_count, 3);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_window_fits_the_link),
		cmocka_unit_test(the_payload_share_leaves_out_the_overhead_of_each_sample),
		cmocka_unit_test(a_stall_of_the_reader_leaves_the_timeout_short),
		cmocka_unit_test(only_answers_that_stay_late_space_the_requests),
		cmocka_unit_test(a_short_path_is_congested_by_a_lasting_queue_but_not_paced),
		cmocka_unit_test(a_slow_process_and_another_traffic_class_stay_out_of_a_pool),
		cmocka_unit_test(a_new_pool_does_not_dissolve_at_its_first_answer),
		cmocka_unit_test(merged_flights_end_with_the_later_one),
		cmocka_unit_test(subflows_queue_by_priority_and_in_turn),
		cmocka_unit_test(a_path_in_use_keeps_its_address),
		cmocka_unit_test(addresses_beyond_the_table_spread_over_its_paths),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
