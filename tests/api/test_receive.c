/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: loans, standby writers, late samples and limits that follow use behave alike on all routes.
 * Method: one short script for each, through the public API, on every route.
 */
#include "tests/api/support/tick_type.h"

static struct route_pair pair;
static struct apus_qos writer_qos, reader_qos;

static void open_route(enum route route)
{
	route_open(&pair, route, 88, NULL);
	apus_qos_writer_default(&writer_qos);
	apus_qos_reader_default(&reader_qos);
	reader_qos.reliability = APUS_RELIABLE;
}

static struct apus_reader *new_reader(void)
{
	struct apus_reader_options o = {sizeof(o), "T", &tick_types[1], .qos = &reader_qos,
					.worker_idx = pair.worker_idx};
	struct apus_reader *r;

	assert_int_equal(apus_reader_new(pair.r, &o, &r), 0);
	return r;
}

/* It is the reader's writer number `count`. */
static struct apus_writer *new_writer(struct apus_reader *r, uint32_t count)
{
	struct apus_writer_options o = {sizeof(o), "T", &tick_types[1], .qos = &writer_qos};
	struct apus_writer *w;

	assert_int_equal(apus_writer_new(pair.w, &o, &w), 0);
	route_match(&pair, w, 1, r, count);
	return w;
}

static void send_tick(struct apus_writer *w, uint32_t id, uint32_t number)
{
	assert_int_equal(apus_write(w, &(struct tick){id, number}), 0);
	route_settle(&pair);
}

static void a_stale_copy_ends_no_later_loan(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct apus_sample sample, copy;
		struct apus_reader *r;
		struct apus_writer *w;

		open_route(route);
		r = new_reader();
		w = new_writer(r, 1);
		send_tick(w, 1, 1);
		assert_int_equal(apus_take(r, &sample, 1, NULL), 1);
		copy = sample;
		assert_int_equal(apus_return(r, &sample, 1), 0);
		send_tick(w, 1, 2);
		assert_int_equal(apus_take(r, &sample, 1, NULL), 1);
		assert_int_equal(apus_return(r, &copy, 1), APUS_EINVAL);
		assert_int_equal(apus_return(r, &sample, 1), 0);
		route_close(&pair);
	}
}

static void a_standby_keeps_an_instance_alive(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct apus_writer *owner, *standby;
		struct apus_sample_info info;
		struct apus_reader *r;
		struct tick tick;

		open_route(route);
		writer_qos.ownership = reader_qos.ownership = APUS_EXCLUSIVE;
		writer_qos.autodispose = false;
		r = new_reader();
		standby = new_writer(r, 1);
		writer_qos.strength = 1;
		owner = new_writer(r, 2);
		send_tick(owner, 1, 1);
		send_tick(standby, 1, 2);
		apus_writer_destroy(owner);
		route_match(&pair, NULL, 0, r, 1);
		assert_int_equal(apus_read_next(r, &tick, &info, NULL), 1);
		assert_int_equal(info.instance_state, APUS_STATE_ALIVE);
		apus_writer_destroy(standby);
		route_match(&pair, NULL, 0, r, 0);
		assert_int_equal(apus_read_next(r, &tick, &info, NULL), 1);
		assert_int_equal(info.instance_state, APUS_STATE_NO_WRITERS);
		route_close(&pair);
	}
}

static void a_take_alone_finds_a_late_sample(void **)
{
	const int64_t end = route_now() + 60 * SEC;
	struct tick tick = {0};
	struct apus_reader *r;
	struct apus_writer *w;

	open_route(ROUTE_SAME);
	reader_qos.time_filter_ns = 200 * MSEC;
	reader_qos.time_filter_late = true;
	r = new_reader();
	w = new_writer(r, 1);
	send_tick(w, 1, 1);
	send_tick(w, 1, 2);
	while (tick.number != 2) {
		assert_true(route_now() < end);
		assert_true(apus_take_next(r, &tick, NULL, NULL) >= 0);
		usleep(1000);
	}
	route_close(&pair);
}

/* A loan stays valid while the tables behind it move. */
static void tables_grow_under_a_loan(void **)
{
	const uint32_t writers = 70, keys = 30;

	for (enum route route = 0; route < ROUTES; route++) {
		struct apus_sample first;
		struct apus_reader *r;
		struct tick tick;
		uint32_t taken = 0;

		open_route(route);
		r = new_reader();
		send_tick(new_writer(r, 1), UINT32_MAX, 7);
		assert_int_equal(apus_take(r, &first, 1, NULL), 1);
		for (uint32_t n = 0; n < writers; n++) {
			struct apus_writer *w = new_writer(r, n + 2);

			for (uint32_t k = 0; k < keys; k++)
				assert_int_equal(apus_write(w, &(struct tick){n * keys + k, n}), 0);
		}
		for (int64_t end = route_now() + 60 * SEC; taken < writers * keys;) {
			assert_true(route_now() < end);
			route_settle(&pair);
			for (; apus_take_next(r, &tick, NULL, NULL) == 1; taken++)
				assert_int_equal(tick.number, tick.id / keys);
		}
		assert_int_equal(apus_sample_value(r, &first, &tick), 0);
		assert_int_equal(tick.number, 7);
		assert_int_equal(apus_return(r, &first, 1), 0);
		route_close(&pair);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_stale_copy_ends_no_later_loan),
		cmocka_unit_test(a_standby_keeps_an_instance_alive),
		cmocka_unit_test(a_take_alone_finds_a_late_sample),
		cmocka_unit_test(tables_grow_under_a_loan),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
