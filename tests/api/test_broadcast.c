/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: readers in shared memory get every sample once and in order however often they are sent to
 * their writer's broadcast ring and back; one that stands still holds no other up; one that sleeps
 * is woken.
 * Method: a writer and three readers on driven workers; writer.shm_broadcast tells which way
 * samples went.
 */
#include "tick_type.h"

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

static int set_up(void **state)
{
	(void)state;
	route_open(&pair, ROUTE_SHM, 10, NULL);
	writer = tick_writer(&pair, TOPIC, false);
	for (int k = 0; k < READERS; k++)
		add_reader(k, (uint32_t)k + 1);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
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

/* Samples that the readers from `first` on take one by one; returns how many went in the broadcast
 * ring. */
static uint64_t stream(uint32_t count, int first)
{
	uint64_t before = route_writer_stat(writer, "writer.shm_broadcast");

	while (count-- > 0) {
		assert_true(write_one());
		for (int k = first; k < READERS; k++) {
			take(k, 1);
			assert_int_equal(taken[k], written);
		}
	}
	return route_writer_stat(writer, "writer.shm_broadcast") - before;
}

static void test_one_stands_still(void **state)
{
	(void)state;
	stream(100, 0);
	assert_int_equal(stream(5000, 0), 5000);
	assert_int_equal(stream(1, 1), 1);
	assert_int_equal(apus_writer_wait_acked(writer, 5 * MSEC), APUS_ETIMEDOUT);
	assert_in_range(stream(4000, 1), 1, 1023);
	catch_up();
	stream(100, 0);
	assert_int_equal(stream(100, 0), 100);
}

static void test_filter_ends_following(void **state)
{
	int64_t end = route_now() + 60 * SEC;

	(void)state;
	stream(100, 0);
	assert_int_equal(apus_reader_set_filter(readers[0], "id = 1", NULL, 0, NULL), 1);
	while (route_writer_stat(writer, "writer.filtered") < 100) {
		assert_true(route_now() < end);
		stream(1, 1);
		route_poll(&pair);
	}
	assert_int_equal(stream(100, 1), 100);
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

static void test_random(void **state)
{
	(void)state;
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
	assert_in_range(route_writer_stat(writer, "writer.shm_broadcast"), written / 10,
			written - written / 10);
}

/* The first samples go in the readers' own rings, the others in the broadcast ring. */
static void test_descriptor_is_raised(void **state)
{
	struct pollfd fd = {.fd = apus_worker_fd(pair.r, 0), .events = POLLIN};

	(void)state;
	for (int i = 0; i < 200; i++) {
		while (poll(&fd, 1, 0) == 1)
			apus_worker_poll(pair.r, 0);
		assert_true(write_one());
		assert_int_equal(poll(&fd, 1, 0), 1);
	}
	assert_true(route_writer_stat(writer, "writer.shm_broadcast") > 0);
	catch_up();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_one_stands_still, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_filter_ends_following, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_random, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_descriptor_is_raised, set_up, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
