/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: redundant writers give a reader each number once and in order, on every route.
 * Method: the test drives two writers by turns. tests/sim/failover adds stores and faults.
 */
#include "tests/api/support/tick_type.h"

#include <stdatomic.h>

static struct route_pair pair;
static struct apus_writer *primary, *standby;
static struct apus_reader *reader;

static struct apus_writer *make_writer(const char *stream, int32_t strength, uint8_t history)
{
	struct apus_qos qos;
	const struct apus_writer_options options = {sizeof(options), "Orders", &tick_types[1],
						    .qos = &qos, .stream = stream};
	struct apus_writer *w;

	apus_qos_writer_default(&qos);
	qos.history = history;
	qos.ownership = APUS_EXCLUSIVE;
	qos.strength = strength;
	assert_int_equal(apus_writer_new(pair.w, &options, &w), 0);
	route_match(&pair, w, 1, NULL, 0);
	return w;
}

static void begin(enum route route, uint8_t writer_history, const char *filter)
{
	struct apus_qos qos;
	const struct apus_reader_options options = {sizeof(options), "Orders", &tick_types[1],
						    .qos = &qos, .filter_expression = filter};

	route_open(&pair, route, 7, (const char *[]){"writer.linger", "0ns", NULL});
	apus_qos_reader_default(&qos);
	qos.reliability = APUS_RELIABLE;
	qos.history = APUS_KEEP_ALL;
	qos.ownership = APUS_EXCLUSIVE;
	assert_int_equal(apus_reader_new(pair.r, &options, &reader), 0);
	primary = make_writer("day", 9, writer_history);
	standby = make_writer("day", 1, writer_history);
	route_match(&pair, NULL, 0, reader, 2);
}

static void put(struct apus_writer *w, uint32_t id, uint32_t first, uint32_t last)
{
	assert_int_equal(apus_writer_set_next_number(w, first), 0);
	for (uint32_t number = first; number <= last; number++)
		assert_int_equal(apus_write(w, &(struct tick){id, number}), 0);
}

static void step(int64_t begun_ns)
{
	assert_true(route_now() - begun_ns < 60 * SEC);
	if (!route_poll(&pair))
		usleep(500);
}

static void await_acks(struct apus_writer *w)
{
	for (const int64_t begun_ns = route_now(); apus_writer_wait_acked(w, 0) != 0;)
		step(begun_ns);
}

static struct apus_sample_info take(struct tick *tick_out)
{
	struct apus_sample_info info;

	for (const int64_t begun_ns = route_now();
	     apus_take_next(reader, tick_out, &info, NULL) != 1;)
		step(begun_ns);
	return info;
}

static void expect(uint32_t first, uint32_t last)
{
	for (uint32_t number = first; number <= last; number++) {
		struct tick tick;
		const struct apus_sample_info info = take(&tick);

		assert_true(info.valid_data && apus_guid_is_stream(&info.writer));
		assert_int_equal(tick.number, number);
		assert_int_equal(info.seq, number);
	}
}

static void end(uint64_t lost)
{
	struct apus_lost_status status;

	await_acks(standby);
	assert_int_equal(apus_take_next(reader, &(struct tick){0}, NULL, NULL), 0);
	apus_reader_lost_status(reader, NULL, &status);
	assert_int_equal(status.total, lost);
	route_close(&pair);
}

static void the_first_copy_counts(void **)
{
	for (enum route route = 0; route < ROUTE_WORKERS; route++) {
		begin(route, APUS_KEEP_ALL, NULL);
		put(primary, 1, 1, 3);
		expect(1, 3);
		put(standby, 1, 1, 6);
		expect(4, 6);
		put(primary, 1, 4, 6);
		put(primary, 2, 7, 7);
		expect(7, 7);
		/* The standby's copy keeps the instance alive. */
		put(standby, 2, 7, 7);
		await_acks(standby);
		apus_writer_destroy(primary);
		route_match(&pair, NULL, 0, reader, 1);
		end(0);
	}
}

static void a_late_standby_waits_for_the_primary(void **)
{
	for (enum route route = 0; route < ROUTE_WORKERS; route++) {
		begin(route, APUS_KEEP_ALL, "id = 1");
		put(primary, 1, 1, 2);
		expect(1, 2);
		put(standby, 1, 7, 9);
		route_settle(&pair);
		put(primary, 1, 3, 4);
		put(primary, 2, 5, 6);
		expect(3, 4);
		expect(7, 9);
		end(0);
	}
}

static void a_hole_is_reported(void **)
{
	for (enum route route = 0; route < ROUTE_WORKERS; route++) {
		begin(route, APUS_KEEP_ALL, NULL);
		put(primary, 1, 1, 2);
		expect(1, 2);
		put(standby, 1, 8, 9);
		put(primary, 1, 6, 8);
		expect(6, 9);
		end(3);
	}
}

static void note_warning(void *told, enum apus_log_level, const char *message)
{
	if (strstr(message, "new stream name"))
		*(_Atomic int *)told |= strncmp(message, "reader", 6) == 0 ? 1 : 2;
}

static void both_sides_report_reused_numbers(void **)
{
	for (enum route route = 0; route < ROUTE_WORKERS; route++) {
		_Atomic int told = 0;

		begin(route, APUS_KEEP_ALL, NULL);
		apus_set_log_handler(note_warning, &told, APUS_LOG_WARNING);
		put(primary, 1, 1, 3);
		expect(1, 3);
		put(standby, 2, 1, 2);
		for (const int64_t begun_ns = route_now(); atomic_load(&told) != 3;)
			step(begun_ns);
		apus_set_log_handler(NULL, NULL, APUS_LOG_WARNING);
		end(2);
	}
}

static void keep_last_compares_for_each_instance(void **)
{
	for (enum route route = 0; route < ROUTE_WORKERS; route++) {
		begin(route, APUS_KEEP_LAST, NULL);
		put(primary, 1, 5, 5);
		expect(5, 5);
		put(standby, 1, 3, 3);
		put(standby, 2, 4, 4);
		expect(4, 4);
		put(standby, 1, 5, 5);
		await_acks(standby);
		put(standby, 1, 9, 9);
		expect(9, 9);
		end(0);
	}
}

static void the_writers_are_one_owner(void **)
{
	struct apus_writer *plain;

	begin(ROUTE_UDP, APUS_KEEP_ALL, NULL);
	plain = make_writer(NULL, 5, APUS_KEEP_ALL);
	put(standby, 1, 1, 1);
	put(standby, 2, 2, 2);
	expect(1, 2);
	put(primary, 2, 2, 2);
	assert_int_equal(apus_write(plain, &(struct tick){1, 77}), 0);
	await_acks(plain);
	assert_int_equal(apus_write_as(primary, &(struct tick){2}, APUS_UNREGISTER, INT64_MIN), 0);
	assert_int_equal(take(&(struct tick){0}).instance_state, APUS_STATE_NO_WRITERS);
	end(0);
}

/* Only the strength of the stream can keep the plain writer from the instance. */
static void a_later_writer_shares_and_raises_the_strength(void **)
{
	static const struct {
		int32_t joiner, plain;
	} cases[] = {{2, 5}, {20, 15}};

	for (size_t k = 0; k < sizeof(cases) / sizeof(*cases); k++) {
		struct apus_writer *plain, *joiner;

		begin(ROUTE_SAME, APUS_KEEP_ALL, NULL);
		plain = make_writer(NULL, cases[k].plain, APUS_KEEP_ALL);
		joiner = make_writer("day", cases[k].joiner, APUS_KEEP_ALL);
		put(joiner, 1, 1, 1);
		put(standby, 2, 2, 2);
		expect(1, 2);
		assert_int_equal(apus_write(plain, &(struct tick){1, 77}), 0);
		assert_int_equal(apus_write(plain, &(struct tick){2, 77}), 0);
		end(0);
	}
}

static void mistakes_are_refused(void **)
{
	struct apus_writer_options options = {sizeof(options), "Other", &tick_types[1],
					      .stream = ""};
	struct apus_writer *w;
	struct apus_guid guid;

	begin(ROUTE_SAME, APUS_KEEP_ALL, NULL);
	guid = apus_writer_guid(standby);
	assert_int_equal(apus_writer_set_next_number(primary, 0), APUS_EINVAL);
	assert_int_equal(apus_writer_set_next_number(primary, 5), 0);
	assert_int_equal(apus_writer_set_next_number(primary, 4), APUS_EEXIST);
	assert_int_equal(apus_writer_stored_number(primary, 1, 0), APUS_EINVAL);
	assert_int_equal(apus_write_related(primary, &(struct tick){0}, APUS_ALIVE, 0, &guid, 1),
			 APUS_EINVAL);
	assert_int_equal(apus_writer_set_next_number(make_writer(NULL, 0, APUS_KEEP_ALL), 1),
			 APUS_EINVAL);
	assert_int_equal(apus_writer_new(pair.w, &options, &w), APUS_EINVAL);
	options.stream = NULL;
	options.stores = 2;
	assert_int_equal(apus_writer_new(pair.w, &options, &w), APUS_EQOS);
	end(0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_first_copy_counts),
		cmocka_unit_test(a_late_standby_waits_for_the_primary),
		cmocka_unit_test(a_hole_is_reported),
		cmocka_unit_test(both_sides_report_reused_numbers),
		cmocka_unit_test(keep_last_compares_for_each_instance),
		cmocka_unit_test(the_writers_are_one_owner),
		cmocka_unit_test(a_later_writer_shares_and_raises_the_strength),
		cmocka_unit_test(mistakes_are_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
