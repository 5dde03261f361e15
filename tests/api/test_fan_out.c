/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: several readers in shared memory get every sample once and in order. One that stands still
 * holds no other up, one that sleeps is woken, and a best-effort one loses exactly its oldest samples.
 * Method: a writer and three readers on driven workers.
 */
#include "control/participant/shm/internal.h"
#include "tests/api/support/tick_type.h"

#include <poll.h>

#define READERS 3
#define TOPIC   "Broadcast"

static struct route_pair pair;
static struct apus_writer *writer;
static struct apus_reader *readers[READERS];
static uint32_t written, taken[READERS];

static void add_reader(int k, uint32_t matched)
{
	readers[k] = tick_reader(&pair, TOPIC, false, 0);
	route_match(&pair, writer, matched, readers[k], 1);
	taken[k] = written;
}

static int set_up(void **)
{
	route_open(&pair, ROUTE_SHM, 10, NULL);
	writer = tick_writer(&pair, TOPIC, false);
	for (int k = 0; k < READERS; k++)
		add_reader(k, (uint32_t)k + 1);
	return 0;
}

static int tear_down(void **)
{
	route_close(&pair);
	return 0;
}

/* False: the history is full. */
static bool write_one(void)
{
	bool done = apus_write(writer, &(struct tick){0, written}) == 0;

	written += done;
	return done;
}

static void write_many(uint32_t count)
{
	struct tick ticks[32];
	int n;

	for (uint32_t i = 0; i < count; i++)
		ticks[i] = (struct tick){0, written + i};
	n = apus_write_many(writer, ticks, count);
	written += n > 0 ? (uint32_t)n : 0;
}

static void take(int k, uint32_t max)
{
	struct apus_sample s[32];
	int n = apus_take(readers[k], s, max, NULL);

	for (int i = 0; i < n; i++)
		assert_int_equal(((const struct tick *)((const char *)s[i].payload + 4))->number,
				 taken[k]++);
	assert_int_equal(apus_return(readers[k], s, (uint32_t)n), 0);
}

static void catch_up(void)
{
	int64_t end = route_now() + 60 * SEC;

	for (int k = 0; k < READERS; k++)
		while (taken[k] < written) {
			assert_true(route_now() < end);
			route_poll(&pair);
			take(k, 32);
		}
	assert_int_equal(apus_writer_wait_acked(writer, 60 * SEC), 0);
}

/* Samples that the readers from `first` on take one by one. */
static void stream(uint32_t count, int first)
{
	while (count-- > 0) {
		assert_true(write_one());
		for (int k = first; k < READERS; k++) {
			take(k, 1);
			assert_int_equal(taken[k], written);
		}
	}
}

static void test_one_stands_still(void **)
{
	stream(100, 0);
	stream(5000, 0);
	stream(1, 1);
	assert_int_equal(apus_writer_wait_acked(writer, 5 * MSEC), APUS_ETIMEDOUT);
	stream(4000, 1);
	catch_up();
	stream(100, 0);
	stream(100, 0);
}

static void test_filter_concerns_one_reader(void **)
{
	int64_t end = route_now() + 60 * SEC;

	stream(100, 0);
	assert_int_equal(apus_reader_set_filter(readers[0], "id = 1", NULL, 0, NULL), 1);
	while (route_writer_stat(writer, "writer.filtered") < 100) {
		assert_true(route_now() < end);
		stream(1, 1);
		route_poll(&pair);
	}
	stream(100, 1);
}

static void random_step(int resting)
{
	struct apus_guid guid = apus_writer_guid(writer);
	int what = rand() % 1000, k = rand() % READERS;

	if (what < 300)
		write_one();
	else if (what < 330)
		write_many(1 + (uint32_t)rand() % 32);
	else if (what == 330)
		assert_int_equal(apus_writer_assert_liveliness(writer), 0);
	else if (what == 331) /* it has marks, so it goes in a slot */
		written += apus_write_related(writer, &(struct tick){0, written}, APUS_ALIVE,
					      INT64_MIN, &guid, 1) == 0;
	else if (what < 360)
		route_poll(&pair);
	else if (k != resting)
		take(k, 1 + (uint32_t)rand() % 32);
}

static void test_random(void **)
{
	for (int round = 1; round <= 100; round++) {
		int resting = rand() % (2 * READERS);

		for (int steps = rand() % 8000; steps > 0; steps--)
			random_step(resting);
		if (round % 10)
			continue;
		apus_reader_destroy(readers[resting % READERS]);
		route_match(&pair, writer, READERS - 1, NULL, 0);
		add_reader(resting % READERS, READERS);
	}
	catch_up();
}

static void test_descriptor_is_raised(void **)
{
	struct pollfd fd = {.fd = apus_worker_fd(pair.r, 0), .events = POLLIN};

	for (int i = 0; i < 200; i++) {
		while (poll(&fd, 1, 0) == 1)
			apus_worker_poll(pair.r, 0);
		assert_true(write_one());
		assert_int_equal(poll(&fd, 1, 0), 1);
	}
	catch_up();
}

/* --- best effort ------------------------------------------------------------------------------ */

#define LOG_CELLS 1024 /* for ticks */

static uint32_t lost;

/* *state: not NULL if the writer and its last reader are reliable. */
static int set_up_best_effort(void **state)
{
	struct apus_qos q;
	struct apus_writer_options wo = {
		.size = sizeof(wo), .topic = TOPIC, .type = &tick_types[0], .qos = &q};
	struct apus_reader_options ro = {
		.size = sizeof(ro), .topic = TOPIC, .type = &tick_types[0], .qos = &q};

	/* The setting keeps the log shorter than the readers' histories. */
	route_open(&pair, ROUTE_SHM, 10, (const char *[]){"shm.slots", "1024", NULL});
	apus_qos_writer_default(&q);
	q.reliability = *state ? APUS_RELIABLE : APUS_BEST_EFFORT;
	assert_int_equal(apus_writer_new(pair.w, &wo, &writer), 0);
	apus_qos_reader_default(&q);
	q.history = APUS_KEEP_ALL;
	q.max_samples = q.max_samples_per_instance = 2 * LOG_CELLS;
	for (int k = 0; k < READERS; k++) {
		q.reliability = *state && k == READERS - 1 ? APUS_RELIABLE : APUS_BEST_EFFORT;
		assert_int_equal(apus_reader_new(pair.r, &ro, &readers[k]), 0);
		route_match(&pair, writer, (uint32_t)k + 1, readers[k], 1);
		taken[k] = written;
	}
	lost = 0;
	return 0;
}

/* Reader 0 has rested: it gets the newest, at least 7/8 of the log, and both ends count the rest. */
static void take_newest(void)
{
	struct apus_observer seen = {0};
	struct apus_lost_status status;

	if (written - taken[0] > LOG_CELLS) {
		const uint32_t total = (uint32_t)route_writer_stat(writer, "writer.shm_displaced");

		taken[0] += total - lost;
		lost = total;
		assert_in_range(written - taken[0], LOG_CELLS - LOG_CELLS / 8, LOG_CELLS + 1);
	}
	for (int i = 0; i < LOG_CELLS && taken[0] < written; i++)
		take(0, 32);
	assert_int_equal(taken[0], written);
	assert_true(apus_reader_lost_status(readers[0], &seen, &status) >= 0);
	assert_int_equal(status.total, lost);
	assert_int_equal(route_writer_stat(writer, "writer.shm_displaced"), lost);
}

/* Rests end around a full log. */
static void test_best_effort_loses_the_oldest(void **)
{
	struct apus_guid guid = apus_writer_guid(writer);

	for (uint32_t round = 0; round < 140; round++) {
		stream(1 + (uint32_t)rand() % 70, 0);
		stream(LOG_CELLS - 3 + round % 7, 1);
		if (round % 5 == 0) { /* in a slot */
			assert_int_equal(apus_write_related(writer, &(struct tick){0, written++},
							    APUS_ALIVE, INT64_MIN, &guid, 1),
					 0);
			for (int k = 1; k < READERS; k++)
				take(k, 1);
		}
		take_newest();
	}
	assert_true(lost > 0);
}

static void test_best_effort_holds_nobody_up(void **)
{
	uint64_t express;

	stream(100, 0);
	stream(129, 1);
	stream(100, 1);
	stream(3 * LOG_CELLS, 1);
	take_newest();
	stream(100, 0);
	express = route_writer_stat(writer, "writer.express");
	stream(100, 0);
	assert_int_equal(route_writer_stat(writer, "writer.express"),
			 express + UINT64_C(100) * READERS);
	assert_int_equal(apus_writer_wait_acked(writer, 60 * SEC), 0);
}

static void test_broken_cursor_is_noticed(void **)
{
	stream(100, 0);
	pthread_mutex_lock(&pair.w->lock);
	for (struct apus_ctl_shm_route *r = pair.w->shm->routes; r; r = r->next)
		if (apus_guid_equal(&r->reader, &readers[0]->endpoint->guid))
			r->out.page->seat.cursor = UINT64_C(1) << 60;
	pthread_mutex_unlock(&pair.w->lock);
	stream(2 * LOG_CELLS, 1);
	assert_int_equal(route_writer_stat(writer, "writer.shm_broken"), 1);
}

static void expect_waiting(uint32_t count)
{
	for (int k = 0; k < READERS; k++) {
		struct apus_ctl_shm_use use;

		pthread_mutex_lock(&pair.w->lock);
		apus_dp_worker_take_turn(writer->worker);
		apus_ctl_shm_use_of_match(pair.w, &writer->endpoint->guid,
					  &readers[k]->endpoint->guid, true, &use);
		apus_dp_worker_end_turn(writer->worker);
		pthread_mutex_unlock(&pair.w->lock);
		assert_int_equal(use.waiting, count);
	}
}

static void test_waiting_is_told(void **)
{
	stream(100, 0);
	stream(10, READERS);
	expect_waiting(10);
	assert_int_equal(apus_write_related(writer, &(struct tick){0, written++}, APUS_ALIVE,
					    INT64_MIN, &writer->endpoint->guid, 1),
			 0);
	stream(4, READERS);
	expect_waiting(15);
}

#define BEST_EFFORT(test, mixed) \
	cmocka_unit_test_prestate_setup_teardown(test, set_up_best_effort, tear_down, mixed)

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_one_stands_still, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_filter_concerns_one_reader, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_random, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_descriptor_is_raised, set_up, tear_down),
		BEST_EFFORT(test_best_effort_loses_the_oldest, NULL),
		BEST_EFFORT(test_best_effort_loses_the_oldest, "mixed"),
		BEST_EFFORT(test_best_effort_holds_nobody_up, NULL),
		BEST_EFFORT(test_best_effort_holds_nobody_up, "mixed"),
		BEST_EFFORT(test_descriptor_is_raised, NULL),
		BEST_EFFORT(test_descriptor_is_raised, "mixed"),
		BEST_EFFORT(test_broken_cursor_is_noticed, NULL),
		BEST_EFFORT(test_waiting_is_told, "mixed"),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
