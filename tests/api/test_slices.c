/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: work on a large history is spread over many calls, is complete in the end, and shows no
 * half-applied state in between.
 * Method: driven workers and default limits. Counters show how much one call has done.
 */
#include "tests/api/support/tick_type.h"

#include <pthread.h>

#define KEYS 10000

static struct route_pair pair;
static struct apus_qos qos;
static const struct apus_writer_options writer_options = {sizeof(writer_options), "T",
							  &tick_types[1], .qos = &qos};
static struct apus_reader_options options;
static struct apus_reader *reader;
static struct apus_sample samples[2 * KEYS];

#define POLL_UNTIL(condition)                                                             \
	for (const int64_t end = route_now() + 60 * SEC; !(condition); route_poll(&pair)) \
	assert_true(route_now() < end)

static int set_up(void **state)
{
	route_open(&pair, *state ? ROUTE_SHM : ROUTE_SAME, 11, NULL);
	apus_qos_writer_default(&qos);
	qos.durability = APUS_TRANSIENT_LOCAL;
	qos.ownership = APUS_EXCLUSIVE;
	options = (struct apus_reader_options){sizeof(options), "T", &tick_types[1], .qos = &qos};
	return 0;
}

static int tear_down(void **)
{
	route_close(&pair);
	return 0;
}

static uint64_t count(const char *name)
{
	return route_reader_stat(reader, name);
}

/* Writes `keys` instances, with its strength as their number. */
static struct apus_writer *feed(int32_t strength, uint32_t keys)
{
	struct apus_writer *w;

	qos.strength = strength;
	qos.autodispose = false;
	assert_int_equal(apus_writer_new(pair.w, &writer_options, &w), 0);
	qos.strength = 0;
	qos.autodispose = true;
	for (uint32_t id = 0; id < keys; id++)
		assert_int_equal(apus_write(w, &(struct tick){id, (uint32_t)strength}), 0);
	return w;
}

static struct tick tick_of(const struct apus_sample *s)
{
	struct tick tick;

	assert_true(s->info.valid_data);
	memcpy(&tick, (const uint8_t *)s->payload + 4, sizeof(tick));
	return tick;
}

static int count_in_state(uint8_t state)
{
	int n = apus_read(reader, samples, 2 * KEYS,
			  &(struct apus_select){.instance_states = state});

	assert_int_equal(apus_return(reader, samples, (uint32_t)n), 0);
	return n;
}

static void a_take_during_a_failover_gets_the_standby(void **)
{
	struct apus_writer *owner;

	options.last_value = true;
	assert_int_equal(apus_reader_new(pair.r, &options, &reader), 0);
	owner = feed(2, KEYS);
	feed(1, KEYS);
	POLL_UNTIL(count("reader.received") == 2 * KEYS);
	apus_writer_destroy(owner);
	POLL_UNTIL(apus_reader_matched(reader) == 1);
	assert_in_range(count("reader.restored"), 1, KEYS / 2);
	for (int taken = 0, n; taken < KEYS; taken += n) {
		n = apus_take(reader, samples, 700, NULL);
		for (int i = 0; i < n; i++)
			assert_int_equal(tick_of(&samples[i]).number, 1);
		assert_int_equal(apus_return(reader, samples, (uint32_t)n), 0);
	}
	assert_int_equal(count("reader.restored"), KEYS);
	assert_int_equal(count_in_state(0), 0);
}

/* The new writer gets the match slot of the one that has left. */
static void a_departure_spares_what_a_new_writer_has_written(void **)
{
	struct apus_writer *w;

	assert_int_equal(apus_reader_new(pair.r, &options, &reader), 0);
	w = feed(2, KEYS);
	POLL_UNTIL(count("reader.received") == KEYS);
	apus_writer_destroy(w);
	POLL_UNTIL(apus_reader_matched(reader) == 0);
	assert_int_equal(apus_write(feed(1, 0), &(struct tick){KEYS - 1, 1}), 0);
	POLL_UNTIL(count("reader.received") == KEYS + 1);
	assert_int_equal(count_in_state(APUS_STATE_ALIVE), 1);
	assert_int_equal(samples[0].info.no_writers_generation_count, 1);
	assert_int_equal(count_in_state(APUS_STATE_NO_WRITERS), 2 * (KEYS - 1));
}

/* The instances of the small writer are the last, which a sweep of all instances would reach late. */
static void a_small_writer_leaves_without_a_sweep(void **)
{
	struct apus_writer *small;

	options.last_value = true;
	assert_int_equal(apus_reader_new(pair.r, &options, &reader), 0);
	feed(1, KEYS);
	POLL_UNTIL(count("reader.received") == KEYS);
	small = feed(2, 0);
	assert_int_equal(apus_write(small, &(struct tick){KEYS - 1, 2}), 0);
	assert_int_equal(apus_write(small, &(struct tick){KEYS, 2}), 0);
	POLL_UNTIL(count("reader.received") == KEYS + 2);
	apus_writer_destroy(small);
	POLL_UNTIL(apus_reader_matched(reader) == 1);
	assert_int_equal(count("reader.restored"), 1);
	assert_int_equal(count_in_state(APUS_STATE_ALIVE), KEYS);
	assert_int_equal(count_in_state(APUS_STATE_NO_WRITERS), 2);
}

static void no_read_sees_an_instance_whose_purge_is_due(void **)
{
	struct apus_writer *w = feed(1, KEYS);

	qos.autopurge_no_writers_ns = 1;
	assert_int_equal(apus_reader_new(pair.r, &options, &reader), 0);
	POLL_UNTIL(count("reader.received") == KEYS);
	apus_writer_destroy(w);
	POLL_UNTIL(apus_reader_matched(reader) == 0);
	assert_int_equal(count_in_state(APUS_STATE_ALIVE), 0);
	assert_int_equal(count_in_state(0), 0);
}

static void *narrow(void *pruned)
{
	(void)apus_reader_set_filter(reader, "id >= 9000", NULL, 0, NULL);
	*(uint64_t *)pruned = count("reader.pruned");
	return NULL;
}

static void a_read_during_a_filter_change_gets_what_passes(void **)
{
	pthread_t thread;
	uint64_t pruned;

	assert_int_equal(apus_reader_new(pair.r, &options, &reader), 0);
	feed(1, KEYS);
	POLL_UNTIL(count("reader.received") == KEYS);
	assert_int_equal(pthread_create(&thread, NULL, narrow, &pruned), 0);
	POLL_UNTIL(count("reader.pruned") > 0);
	assert_int_equal(apus_read(reader, samples, 10, NULL), 10);
	for (uint32_t i = 0; i < 10; i++)
		assert_int_equal(tick_of(&samples[i]).id, 9000 + i);
	assert_int_equal(pthread_join(thread, NULL), 0);
	assert_int_equal(pruned, 9000);
}

static void a_status_counts_all_missed_deadlines(void **)
{
	struct apus_deadline_status before, after;
	struct apus_writer *w;

	qos.deadline_ns = 20 * MSEC;
	assert_int_equal(apus_reader_new(pair.r, &options, &reader), 0);
	w = feed(1, KEYS);
	POLL_UNTIL(count("reader.received") == KEYS);
	nanosleep(&(struct timespec){0, 21 * MSEC}, NULL);
	assert_int_equal(apus_writer_deadline_status(w, NULL, &before), 1);
	assert_true(before.total >= KEYS);
	assert_int_equal(apus_reader_deadline_status(reader, NULL, &before), 1);
	assert_true(before.total >= KEYS);
	apus_writer_destroy(w);
	POLL_UNTIL(apus_reader_matched(reader) == 0);
	assert_int_equal(apus_reader_deadline_status(reader, NULL, &before), 1);
	assert_int_equal(count_in_state(APUS_STATE_ALIVE), 0);
	assert_int_equal(apus_reader_deadline_status(reader, NULL, &after), 1);
	assert_int_equal(after.total, before.total);
}

/* The history has been overwritten in random order, so it is sparse. */
static void a_joiner_gets_each_last_value_in_slices(void **)
{
	static uint32_t last[KEYS];
	struct apus_writer *w = feed(0, KEYS);

	memset(last, 0, sizeof(last));
	for (uint32_t n = 1; n < 3 * KEYS; n++) {
		const uint32_t id = (uint32_t)random() % KEYS;

		assert_int_equal(apus_write(w, &(struct tick){id, last[id] = n}), 0);
	}
	assert_int_equal(apus_reader_new(pair.r, &options, &reader), 0);
	POLL_UNTIL(count("reader.received") > 0);
	assert_true(count("reader.received") < KEYS / 2);
	POLL_UNTIL(apus_writer_wait_acked(w, 0) == 0);
	assert_int_equal(count("reader.received"), KEYS);
	assert_int_equal(apus_take(reader, samples, 2 * KEYS, NULL), KEYS);
	for (uint32_t i = 0; i < KEYS; i++)
		assert_int_equal(tick_of(&samples[i]).number, last[tick_of(&samples[i]).id]);
}

/* The declared size keeps the filter out of a local writer's index. */
static void a_replaced_sample_is_lost_only_if_it_passes(void **)
{
	struct apus_lost_status lost;
	struct apus_writer *w;
	int taken = 0;

	qos.max_sample_bytes = 64;
	w = feed(0, 0);
	qos.history = APUS_KEEP_ALL;
	qos.max_samples = qos.max_samples_per_instance = 4;
	qos.max_sample_bytes = 32;
	options.filter_expression = "number = 0";
	assert_int_equal(apus_reader_new(pair.r, &options, &reader), 0);
	route_match(&pair, w, 1, reader, 1);
	for (uint32_t n = 1; n <= 1000; n++)
		assert_int_equal(apus_write(w, &(struct tick){0, n % 10}), 0);
	while (apus_take_next(reader, &(struct tick){0}, &samples[0].info, NULL) == 1)
		taken++;
	assert_true(apus_reader_lost_status(reader, NULL, &lost) >= 0);
	assert_int_equal(lost.total + (uint64_t)taken, 100);
}

#define BOTH(test)                                                \
	cmocka_unit_test_setup_teardown(test, set_up, tear_down), \
		cmocka_unit_test_prestate_setup_teardown(test, set_up, tear_down, "shm")

int main(void)
{
	const struct CMUnitTest tests[] = {
		BOTH(a_joiner_gets_each_last_value_in_slices),
		BOTH(a_replaced_sample_is_lost_only_if_it_passes),
		BOTH(a_take_during_a_failover_gets_the_standby),
		BOTH(a_departure_spares_what_a_new_writer_has_written),
		BOTH(a_small_writer_leaves_without_a_sweep),
		BOTH(no_read_sees_an_instance_whose_purge_is_due),
		BOTH(a_read_during_a_filter_change_gets_what_passes),
		BOTH(a_status_counts_all_missed_deadlines),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
