/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: times are right although a thread is interrupted while it reads or converts them.
 * Method: a poll is given a time from before the write, which is what an interruption after its reading
 * of the clock leaves it with. clock_gettime() is wrapped, so that a reading of the wall clock is late
 * by an hour. No assertion depends on how long anything takes.
 */
#include "control/participant/core/participant.h"
#include "tests/api/support/tick_type.h"

#define HOUR     (3600 * SEC)
#define PAUSE_NS (20 * MSEC)

/* So many of this thread's next readings of the wall clock come after an interruption. */
static thread_local int late_readings;
static thread_local int64_t skipped_s;

int __real_clock_gettime(clockid_t clock, struct timespec *ts);
int __wrap_clock_gettime(clockid_t clock, struct timespec *ts);

int __wrap_clock_gettime(clockid_t clock, struct timespec *ts)
{
	const int rc = __real_clock_gettime(clock, ts);

	if (clock == CLOCK_REALTIME && late_readings > 0) {
		late_readings--;
		skipped_s += HOUR / SEC;
	}
	ts->tv_sec += skipped_s;
	return rc;
}

static void conversions_do_not_include_the_interruption(void **)
{
	const struct apus_sample_info info = {.reception_time_ns = apus_mono_now().ns};
	const int64_t expected_ns = apus_reception_wall_time(&info);

	for (int count = 1; count <= 3; count++) {
		struct apus_quick_clock clock = {0};

		late_readings = count;
		assert_true(llabs(apus_reception_wall_time(&info) - expected_ns) < HOUR / 2);
		late_readings = count;
		apus_quick_clock_sync(&clock);
		assert_true(
			llabs(apus_quick_wall_of(&clock, (struct apus_mono){info.reception_time_ns})
				      .ns -
			      expected_ns) < HOUR / 2);
	}
	skipped_s = 0;
}

static void expect_reception_after_write(enum route route, const char *const *settings)
{
	const int64_t end_ns = route_now() + 60 * SEC;
	struct apus_sample_info info;
	struct apus_dp_worker *worker;
	struct apus_writer *writer;
	struct apus_reader *reader;
	struct route_pair pair;
	struct apus_mono before;
	struct tick tick = {0};

	route_open(&pair, route, 3, settings);
	writer = tick_writer(&pair, "Interrupted", false);
	reader = tick_reader(&pair, "Interrupted", false, 0);
	route_match(&pair, writer, 1, reader, 1);
	route_settle(&pair);
	worker = pair.r->workers[0];
	before = apus_mono_now();
	usleep(PAUSE_NS / 1000);
	assert_int_equal(apus_write(writer, &tick), 0);
	while (route_reader_stat(reader, "reader.received") == 0) {
		assert_true(route_now() < end_ns);
		if (pair.w != pair.r)
			apus_worker_poll(pair.w, 0);
		apus_dp_worker_take_turn(worker);
		(void)apus_dp_worker_poll_as_guest(worker, before);
		apus_dp_worker_end_turn(worker);
	}
	assert_int_equal(apus_take_next(reader, &tick, &info, NULL), 1);
	assert_true(info.reception_time_ns > before.ns + PAUSE_NS / 2);
	route_close(&pair);
}

static void no_sample_is_received_before_it_is_written(void **)
{
	expect_reception_after_write(ROUTE_SHM, NULL);
	expect_reception_after_write(ROUTE_UDP, NULL);
	expect_reception_after_write(ROUTE_SAME, (const char *[]){"send.thread", "worker",
								  "send.coalesce", "off", NULL});
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(no_sample_is_received_before_it_is_written),
		cmocka_unit_test(conversions_do_not_include_the_interruption),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
