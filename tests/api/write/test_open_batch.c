/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: no caller can tell that a writer has notes in the journal (dataplane/writer/journal.h).
 * Method: over shared memory and with driven workers, a batch of writes is followed directly by the call
 * under test, so that the batch is still open. Each case runs with declared limits and
 * with limits that follow use.
 */
#include "dataplane/api/entity.h"
#include "tests/api/support/tick_type.h"

#include <apus/status.h>

#define KEYS 3000

static struct route_pair pair;
static struct apus_qos qos;
static const struct apus_writer_options writer_options = {sizeof(writer_options), "T",
							  &tick_types[1], .qos = &qos};
static const struct apus_reader_options reader_options = {sizeof(reader_options), "T",
							  &tick_types[1], .qos = &qos};
static struct apus_writer *writers[2];
static struct apus_reader *reader;
static uint32_t latest[KEYS], written;

static void write_key(struct apus_writer *w, uint32_t id)
{
	/* The write counts as close behind the last one, however slow the test is. */
	apus_dp_worker_take_data_turn(w->worker);
	w->dp->worker->journal.written.ns = INT64_MAX;
	apus_dp_worker_end_turn(w->worker);
	latest[id] = ++written;
	assert_int_equal(apus_write(w, &(struct tick){id, written}), 0);
}

static uint32_t open_count(const struct apus_writer *w)
{
	return w->dp->share.note_count;
}

static void await_received(uint64_t count)
{
	for (const int64_t end = route_now() + 60 * SEC;
	     route_reader_stat(reader, "reader.received") < count; route_poll(&pair))
		assert_true(route_now() < end);
}

/* Writes all but the last ten keys, at a pace that the reader keeps up with. */
static int set_up(void **state)
{
	route_open(&pair, ROUTE_SHM, 10, NULL);
	apus_qos_writer_default(&qos);
	qos.durability = APUS_TRANSIENT_LOCAL;
	qos.deadline_ns = 1000 * SEC;
	if (*state) {
		qos.max_instances = qos.max_samples = KEYS;
		qos.max_sample_bytes = 64;
	}
	assert_int_equal(apus_reader_new(pair.r, &reader_options, &reader), 0);
	for (int i = 0; i < 2; i++) {
		assert_int_equal(apus_writer_new(pair.w, &writer_options, &writers[i]), 0);
		route_match(&pair, writers[i], 1, reader, (uint32_t)i + 1);
	}
	memset(latest, 0, sizeof(latest));
	written = 0;
	for (uint32_t id = 0; id < KEYS - 10; id++) {
		write_key(writers[0], id);
		if (id % 100 == 0)
			await_received(written);
	}
	await_received(written);
	route_settle(&pair);
	/* These writes start the timers, and leave free slots for a batch. */
	for (uint32_t id = 0; id < 20; id++)
		write_key(writers[0], id);
	assert_int_equal(apus_writer_flush(writers[0]), 0);
	return 0;
}

static int tear_down(void **)
{
	route_close(&pair);
	return 0;
}

/* A new reader gets exactly one sample of each key, and that is the latest. */
static void check_history(void)
{
	struct apus_reader *joiner;
	struct apus_sample_info info;
	struct tick tick;
	uint32_t left = 0;

	for (uint32_t id = 0; id < KEYS; id++)
		left += latest[id] != 0;
	assert_int_equal(apus_reader_new(pair.r, &reader_options, &joiner), 0);
	for (const int64_t end = route_now() + 60 * SEC; left; route_poll(&pair)) {
		assert_true(route_now() < end);
		for (; apus_take_next(joiner, &tick, &info, NULL) == 1; left--) {
			assert_int_equal(tick.number, latest[tick.id]);
			latest[tick.id] = 0;
		}
	}
	route_settle(&pair);
	assert_int_equal(apus_take_next(joiner, &tick, &info, NULL), 0);
	assert_int_equal(route_reader_stat(joiner, "reader.lost.on_the_way"), 0);
}

static void a_joiner_gets_the_last_writes(void **)
{
	/* One key three times in a row, and a new key twice. */
	static const uint32_t ids[] = {5, 5, 5, 7, KEYS - 1, KEYS - 1, 5, KEYS - 2, 7};

	for (size_t i = 0; i < sizeof(ids) / sizeof(*ids); i++)
		write_key(writers[0], ids[i]);
	assert_int_equal(open_count(writers[0]), sizeof(ids) / sizeof(*ids));
	check_history();
}

static void a_dispose_follows_the_open_batch(void **)
{
	struct apus_reader *joiner;
	struct apus_sample sample;
	struct apus_select select = {0};

	write_key(writers[0], KEYS - 1);
	assert_int_equal(open_count(writers[0]), 1);
	assert_int_equal(apus_dispose(writers[0], &(struct tick){KEYS - 1}), 0);
	assert_int_equal(apus_reader_new(pair.r, &reader_options, &joiner), 0);
	for (const int64_t end = route_now() + 60 * SEC;
	     route_reader_stat(joiner, "reader.received") < KEYS - 9; route_poll(&pair))
		assert_true(route_now() < end);
	route_settle(&pair);
	assert_int_equal(route_reader_stat(joiner, "reader.received"), KEYS - 9);
	select.instance = apus_reader_lookup_instance(reader, &(struct tick){KEYS - 1});
	assert_int_equal(apus_take(reader, &sample, 1, &select), 1);
	assert_int_equal(sample.info.instance_state, APUS_STATE_DISPOSED);
	assert_int_equal(apus_return(reader, &sample, 1), 0);
}

static void the_write_beyond_max_instances_is_refused(void **state)
{
	for (uint32_t id = KEYS - 10; id < KEYS; id++)
		write_key(writers[0], id);
	if (*state)
		assert_int_equal(apus_write(writers[0], &(struct tick){KEYS}), APUS_ELIMIT);
	for (uint32_t id = 0; id < 50; id++)
		write_key(writers[0], id);
	check_history();
}

static void two_writers_take_turns(void **)
{
	write_key(writers[1], KEYS - 1); /* starts its timers */
	write_key(writers[0], 1);
	write_key(writers[0], 2);
	assert_int_equal(open_count(writers[0]), 2);
	write_key(writers[1], KEYS - 1);
	write_key(writers[0], 1);
	assert_int_equal(open_count(writers[0]), 3);
	check_history();
}

static void a_full_ring_loses_no_last_value(void **)
{
	for (uint32_t i = 0; i < 20 * KEYS; i++)
		write_key(writers[0], i * 7 % (KEYS - 10));
	assert_int_not_equal(writers[0]->dp->readers.behind_count, 0);
	check_history();
}

static void the_deadline_of_a_new_instance_runs(void **)
{
	struct apus_deadline_status status;

	write_key(writers[0], KEYS - 1);
	assert_int_equal(open_count(writers[0]), 1);
	assert_int_equal(apus_writer_deadline_status(writers[0], NULL, &status), 0);
	assert_int_equal(status.total, 0);
	apus_dp_writer_turn(writers[0]);
	assert_true(apus_dp_deadlines_is_overdue(&writers[0]->dp->cache.deadlines, KEYS - 10,
						 apus_mono_add(apus_mono_now(), 1001 * SEC)));
	apus_dp_worker_end_turn(writers[0]->worker);
}

#define BOTH(test)                                                               \
	cmocka_unit_test_prestate_setup_teardown(test, set_up, tear_down, NULL), \
		cmocka_unit_test_prestate_setup_teardown(test, set_up, tear_down, &qos)

int main(void)
{
	const struct CMUnitTest tests[] = {
		BOTH(a_joiner_gets_the_last_writes),
		BOTH(a_dispose_follows_the_open_batch),
		BOTH(the_write_beyond_max_instances_is_refused),
		BOTH(two_writers_take_turns),
		BOTH(a_full_ring_loses_no_last_value),
		BOTH(the_deadline_of_a_new_instance_runs),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
