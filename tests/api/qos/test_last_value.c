/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a last-value reader stays current after a failover and after a wider filter, and the
 * counters tell replaced and pruned samples from lost ones.
 * Method: writers write each instance and fall silent; the test runs on every route.
 */
#include "tests/api/support/tick_type.h"

#define KEYS 4

static struct route_pair pair;

static struct apus_qos durable_qos(void)
{
	struct apus_qos q;

	apus_qos_reader_default(&q);
	q.reliability = APUS_RELIABLE;
	q.durability = APUS_TRANSIENT_LOCAL;
	q.ownership = APUS_EXCLUSIVE;
	return q;
}

static struct apus_writer *writer_of(int32_t strength)
{
	struct apus_qos q = durable_qos();
	struct apus_writer_options o = {sizeof(o), "T", &tick_types[1], .qos = &q};
	struct apus_writer *w;

	q.strength = strength;
	q.autodispose = false;
	assert_int_equal(apus_writer_new(pair.w, &o, &w), 0);
	return w;
}

static int create_reader(struct apus_qos q, const char *filter, struct apus_reader **reader_out)
{
	struct apus_reader_options o = {.size = sizeof(o),
					.topic = "T",
					.type = &tick_types[1],
					.qos = &q,
					.worker_idx = pair.worker_idx,
					.filter_expression = filter,
					.last_value = true};

	return apus_reader_new(pair.r, &o, reader_out);
}

static void write_all(struct apus_writer *w, uint32_t number)
{
	for (uint32_t id = 0; id < KEYS; id++)
		assert_int_equal(apus_write(w, &(struct tick){id, number}), 0);
	route_settle(&pair);
}

/* Takes everything. Returns the mask of the instances that had a sample, which must be `number`. */
static uint32_t take_all(struct apus_reader *r, uint32_t number)
{
	struct apus_sample_info info;
	struct tick tick;
	uint32_t mask = 0;

	while (apus_take_next(r, &tick, &info, NULL) == 1) {
		assert_true(info.valid_data);
		assert_int_equal(info.instance_state, APUS_STATE_ALIVE);
		assert_int_equal(tick.number, number);
		mask |= 1u << tick.id;
	}
	return mask;
}

static void set_filter(struct apus_reader *r, const char *expression)
{
	assert_true(apus_reader_set_filter(r, expression, NULL, 0, NULL) >= 0);
	route_settle(&pair);
}

static void failover_shows_the_standby(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct apus_writer *owner, *standby;
		struct apus_reader *r;

		route_open(&pair, route, 87, NULL);
		owner = writer_of(2);
		standby = writer_of(1);
		assert_int_equal(create_reader(durable_qos(), NULL, &r), 0);
		route_match(&pair, owner, 1, r, 2);
		route_match(&pair, standby, 1, r, 2);
		write_all(owner, 1);
		write_all(standby, 2);
		write_all(standby, 3);
		assert_int_equal(take_all(r, 1), 0xf);
		apus_writer_destroy(owner);
		route_match(&pair, NULL, 0, r, 1);
		assert_int_equal(take_all(r, 3), 0xf);
		assert_int_equal(route_reader_stat(r, "reader.restored"), KEYS);
		route_close(&pair);
	}
}

static void failover_shows_what_the_standby_has_disposed(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct apus_writer *owner, *standby, *third;
		struct apus_sample_info info;
		struct apus_reader *r;
		struct tick tick;
		uint32_t alive = 0, disposed = 0;

		route_open(&pair, route, 87, NULL);
		owner = writer_of(2);
		standby = writer_of(1);
		third = writer_of(0);
		assert_int_equal(create_reader(durable_qos(), NULL, &r), 0);
		route_match(&pair, owner, 1, r, 3);
		route_match(&pair, standby, 1, r, 3);
		route_match(&pair, third, 1, r, 3);
		write_all(owner, 1);
		write_all(standby, 2);
		assert_int_equal(apus_write(third, &(struct tick){1, 3}), 0);
		for (uint32_t id = 0; id < 3; id++)
			assert_int_equal(apus_dispose(standby, &(struct tick){.id = id}), 0);
		assert_int_equal(apus_write(standby, &(struct tick){2, 2}), 0);
		route_settle(&pair);
		assert_int_equal(take_all(r, 1), 0xf);
		apus_writer_destroy(owner);
		route_match(&pair, NULL, 0, r, 2);
		while (apus_take_next(r, &tick, &info, NULL) == 1)
			*(info.instance_state == APUS_STATE_DISPOSED ? &disposed : &alive) |=
				1u << tick.id;
		assert_int_equal(disposed, 0x3);
		assert_int_equal(alive, 0xc);
		route_close(&pair);
	}
}

/* The standby unregisters the keys 0 and 1, and disposes of them with that call or before it. A weaker writer has
 * the keys 2 and 3, which the standby ends in the same ways. */
static void failover_shows_what_the_standby_has_unregistered(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct apus_writer *owner, *standby, *third;
		struct apus_sample_info info;
		struct apus_reader *r;
		struct tick tick;
		uint32_t alive = 0, disposed = 0;

		route_open(&pair, route, 87, NULL);
		owner = writer_of(2);
		standby = writer_of(1);
		third = writer_of(0);
		assert_int_equal(create_reader(durable_qos(), NULL, &r), 0);
		route_match(&pair, owner, 1, r, 3);
		route_match(&pair, standby, 1, r, 3);
		route_match(&pair, third, 1, r, 3);
		write_all(owner, 1);
		write_all(standby, 2);
		for (uint32_t id = 0; id < KEYS; id++) {
			const struct apus_write_options end = {
				.kind = id % 2 ? APUS_UNREGISTER : APUS_DISPOSE_UNREGISTER};

			if (id >= 2)
				assert_int_equal(apus_write(third, &(struct tick){id, 3}), 0);
			if (id % 2)
				assert_int_equal(apus_dispose(standby, &(struct tick){.id = id}),
						 0);
			route_settle(&pair);
			assert_true(apus_write_with(standby, &(struct tick){.id = id}, &end) > 0);
		}
		route_settle(&pair);
		assert_int_equal(take_all(r, 1), 0xf);
		apus_writer_destroy(owner);
		route_match(&pair, NULL, 0, r, 2);
		while (apus_take_next(r, &tick, &info, NULL) == 1)
			*(info.instance_state == APUS_STATE_DISPOSED ? &disposed : &alive) |=
				1u << tick.id;
		assert_int_equal(disposed, 0x3);
		assert_int_equal(alive, 0xc);
		route_close(&pair);
	}
}

/* A late reader may get the standby's dispose before the owner's sample, and no sample of the standby. */
static void failover_shows_a_dispose_that_came_first(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct apus_writer *owner, *standby;
		struct apus_sample_info info;
		struct apus_reader *r;
		struct tick tick;
		uint32_t disposed = 0;

		route_open(&pair, route, 87, NULL);
		owner = writer_of(2);
		standby = writer_of(1);
		assert_int_equal(apus_write(standby, &(struct tick){0, 2}), 0);
		assert_int_equal(apus_dispose(standby, &(struct tick){0}), 0);
		assert_int_equal(create_reader(durable_qos(), NULL, &r), 0);
		route_match(&pair, owner, 1, r, 2);
		route_match(&pair, standby, 1, r, 2);
		assert_int_equal(apus_write(standby, &(struct tick){1, 2}), 0);
		assert_int_equal(apus_dispose(standby, &(struct tick){1}), 0);
		route_settle(&pair);
		while (apus_take_next(r, &tick, &info, NULL) == 1)
			continue;
		write_all(owner, 1);
		assert_int_equal(take_all(r, 1), 0xf);
		apus_writer_destroy(owner);
		route_match(&pair, NULL, 0, r, 1);
		while (apus_take_next(r, &tick, &info, NULL) == 1)
			disposed |= (uint32_t)(info.instance_state == APUS_STATE_DISPOSED)
				    << tick.id;
		assert_int_equal(disposed, 0x3);
		route_close(&pair);
	}
}

static void keys_that_both_writers_dispose_make_room(void **)
{
	struct apus_qos q = durable_qos();
	struct apus_writer *owner, *standby;
	struct apus_sample_info info;
	struct apus_reader *r;
	struct tick tick;

	route_open(&pair, ROUTE_SAME, 87, NULL);
	owner = writer_of(2);
	standby = writer_of(1);
	q.max_instances = 2;
	assert_int_equal(create_reader(q, NULL, &r), 0);
	route_match(&pair, owner, 1, r, 2);
	route_match(&pair, standby, 1, r, 2);
	for (uint32_t id = 0; id < 10; id++) {
		assert_int_equal(apus_write(owner, &(struct tick){id, 1}), 0);
		assert_int_equal(apus_write(standby, &(struct tick){id, 2}), 0);
		assert_int_equal(take_all(r, 1), 1u << id);
		assert_int_equal(apus_dispose(id % 2 ? owner : standby, &(struct tick){id}), 0);
		assert_int_equal(apus_dispose(id % 2 ? standby : owner, &(struct tick){id}), 0);
		assert_int_equal(apus_take_next(r, &tick, &info, NULL), 1);
	}
	route_close(&pair);
}

static void a_wider_filter_shows_what_now_passes(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct apus_lost_status lost;
		struct apus_writer *w;
		struct apus_reader *r;

		route_open(&pair, route, 87, NULL);
		w = writer_of(0);
		assert_int_equal(create_reader(durable_qos(), "id < 2", &r), 0);
		route_match(&pair, w, 1, r, 1);
		write_all(w, 1);
		write_all(w, 2);
		set_filter(r, "id < 1");
		assert_int_equal(take_all(r, 2), 0x1);
		assert_int_equal(route_reader_stat(r, "reader.pruned"), 1);
		assert_int_equal(route_reader_stat(r, "reader.replaced"), 2);
		apus_reader_lost_status(r, NULL, &lost);
		assert_int_equal(lost.total, 2);
		set_filter(r, "id < 3");
		assert_int_equal(take_all(r, 2), 0x6);
		set_filter(r, NULL);
		assert_int_equal(take_all(r, 2), 0x8);
		route_close(&pair);
	}
}

static void a_wider_filter_revives_no_disposed_instance(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct apus_writer *owner, *standby;
		struct apus_reader *r;

		route_open(&pair, route, 87, NULL);
		owner = writer_of(2);
		standby = writer_of(1);
		assert_int_equal(create_reader(durable_qos(), "id > 9", &r), 0);
		route_match(&pair, owner, 1, r, 2);
		route_match(&pair, standby, 1, r, 2);
		write_all(owner, 1);
		assert_int_equal(apus_dispose(owner, &(struct tick){.id = 0}), 0);
		route_settle(&pair);
		write_all(standby, 2);
		assert_int_equal(apus_dispose(owner, &(struct tick){.id = 1}), 0);
		route_settle(&pair);
		set_filter(r, NULL);
		assert_int_equal(take_all(r, 1), 0xc);
		route_close(&pair);
	}
}

static void keep_all_is_refused(void **)
{
	struct apus_qos q = durable_qos();
	struct apus_reader *r;

	route_open(&pair, ROUTE_SAME, 87, NULL);
	q.history = APUS_KEEP_ALL;
	assert_int_equal(create_reader(q, NULL, &r), APUS_EINVAL);
	route_close(&pair);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(failover_shows_the_standby),
		cmocka_unit_test(failover_shows_what_the_standby_has_disposed),
		cmocka_unit_test(failover_shows_what_the_standby_has_unregistered),
		cmocka_unit_test(failover_shows_a_dispose_that_came_first),
		cmocka_unit_test(keys_that_both_writers_dispose_make_room),
		cmocka_unit_test(a_wider_filter_shows_what_now_passes),
		cmocka_unit_test(a_wider_filter_revives_no_disposed_instance),
		cmocka_unit_test(keep_all_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
