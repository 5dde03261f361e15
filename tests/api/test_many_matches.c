/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a writer that joins or leaves a reader with many writers costs that reader one match, and not
 * all of them. The other matches go on, and the new one delivers. The same holds for the routes of
 * many readers in shared memory.
 * Method: driven workers on each route. The work is the number of matches in the reader's snapshots.
 */
#include "control/participant/builtin/builtin.h"
#include "control/participant/shm/internal.h"
#include "tests/api/support/tick_type.h"

#include <apus/group.h>

#define TOPIC "Many"
#define MANY  (APUS_CTL_PARTIAL_MIN + 16)
#define STEPS 40

static struct route_pair pair;
static struct apus_reader *reader;
static struct apus_writer *writers[MANY];
static uint32_t number;

static struct apus_writer *new_writer(void)
{
	struct apus_qos qos;
	const struct apus_writer_options o = {
		.size = sizeof(o), .topic = TOPIC, .type = &tick_types[0], .qos = &qos};
	struct apus_writer *w;

	apus_qos_writer_default(&qos);
	qos.durability = APUS_TRANSIENT_LOCAL;
	assert_int_equal(apus_writer_new(pair.w, &o, &w), 0);
	return w;
}

static struct apus_reader *new_reader(const char *filter)
{
	struct apus_qos qos;
	const struct apus_reader_options o = {.size = sizeof(o),
					      .topic = TOPIC,
					      .type = &tick_types[0],
					      .qos = &qos,
					      .worker_idx = pair.worker_idx,
					      .filter_expression = filter};
	struct apus_reader *r;

	apus_qos_reader_default(&qos);
	qos.reliability = APUS_RELIABLE;
	qos.durability = APUS_TRANSIENT_LOCAL;
	qos.history = APUS_KEEP_ALL;
	assert_int_equal(apus_reader_new(pair.r, &o, &r), 0);
	return r;
}

static void write_next(struct apus_writer *w)
{
	assert_int_equal(apus_write(w, &(struct tick){1, ++number}), 0);
}

/* Waits for the latest sample, which must be the reader's next one. */
static void expect_latest(struct apus_reader *r)
{
	const int64_t end = route_now() + 60 * SEC;
	struct apus_sample_info info = {0};
	struct tick got;

	while (apus_take_next(r, &got, &info, NULL) != 1 || !info.valid_data) {
		assert_true(route_now() < end);
		if (!route_poll(&pair))
			usleep(100);
	}
	assert_int_equal(got.number, number);
}

/* 1 if the reader's latest snapshot lists only one writer. */
static uint32_t is_cheap(void)
{
	uint32_t count;

	pthread_mutex_lock(&pair.r->lock);
	count = atomic_load(&reader->dp->port.snapshot)->match_count;
	pthread_mutex_unlock(&pair.r->lock);
	return count == 1;
}

static void replace_writers(enum route route, const char *filter)
{
	struct apus_matched_status status;
	struct apus_observer observer = {0};
	uint32_t cheap = 0;

	print_message("%s\n", route_names[route]);
	route_open(&pair, route, 10, (const char *[]){"writer.linger", "0ns", NULL});
	reader = new_reader(filter);
	for (uint32_t i = 0; i < MANY; i++)
		writers[i] = new_writer();
	route_match(&pair, NULL, 0, reader, MANY);
	for (uint32_t i = 0; i < STEPS; i++) {
		struct apus_writer **w = &writers[i * 7 % MANY];

		apus_writer_destroy(*w);
		route_match(&pair, NULL, 0, reader, MANY - 1);
		cheap += is_cheap();
		*w = new_writer();
		write_next(*w);
		expect_latest(reader);
		route_match(&pair, *w, 1, reader, MANY);
		cheap += is_cheap();
	}
	/* A reader that has yet to apply a snapshot gets a whole one next, so load may cost a few. */
	assert_in_range(cheap, STEPS, 2 * STEPS);
	for (uint32_t i = 0; i < MANY; i++) {
		if (filter)
			assert_int_equal(apus_write(writers[i], &(struct tick){0, 0}), 0);
		write_next(writers[i]);
		expect_latest(reader);
	}
	pthread_mutex_lock(&pair.r->lock); /* the status follows the snapshot, under this lock */
	pthread_mutex_unlock(&pair.r->lock);
	assert_int_equal(apus_reader_matched_status(reader, &observer, &status), 1);
	assert_int_equal(status.current, MANY);
	assert_int_equal(status.total, MANY + STEPS);
	route_close(&pair);
}

static void a_writer_costs_one_match(void **)
{
	for (int route = 0; route < ROUTES; route++)
		replace_writers(route, NULL);
}

static void so_does_one_of_a_filtered_reader(void **)
{
	replace_writers(ROUTE_SAME, "id = 1");
	replace_writers(ROUTE_SHM, "id = 1");
}

/* The routes that a search for the pair visits. */
static uint32_t routes_to(const struct apus_guid *to)
{
	const struct apus_guid from = apus_writer_guid(writers[0]);
	const struct apus_ctl_shm_route *r = NULL;
	uint32_t count = 0;

	pthread_mutex_lock(&pair.w->lock);
	while ((r = apus_ctl_shm_next_of_pair(pair.w->shm, &from, to, r)))
		count++;
	pthread_mutex_unlock(&pair.w->lock);
	return count;
}

static void a_reader_costs_one_route(void **)
{
	const int64_t end = route_now() + 60 * SEC;
	struct apus_reader *readers[MANY];
	struct apus_guid guids[MANY];

	route_open(&pair, ROUTE_SHM, 10, NULL);
	writers[0] = new_writer();
	for (uint32_t i = 0; i < MANY; i++) {
		readers[i] = new_reader(NULL);
		guids[i] = apus_reader_guid(readers[i]);
	}
	route_match(&pair, writers[0], MANY, NULL, 0);
	for (uint32_t i = 0; i < MANY; i += 2)
		apus_reader_destroy(readers[i]);
	route_match(&pair, writers[0], MANY / 2, NULL, 0);
	write_next(writers[0]);
	for (uint32_t i = 0; i < MANY; i++) {
		while (routes_to(&guids[i]) != i % 2) {
			assert_true(route_now() < end);
			route_settle(&pair);
		}
		if (i % 2)
			expect_latest(readers[i]);
	}
	route_close(&pair);
}

static int64_t assertion_period_ns(void)
{
	int64_t ns;

	pthread_mutex_lock(&pair.w->lock);
	ns = pair.w->builtin->alive.automatic_ns;
	pthread_mutex_unlock(&pair.w->lock);
	return ns;
}

/* A deletion visits no other writer, so the period follows later. */
static void liveliness_follows_the_shortest_lease_that_is_left(void **)
{
	const int64_t periods_ns[] = {SEC / 10, SEC / 100}, end = route_now() + 60 * SEC;
	struct apus_qos qos;
	const struct apus_writer_options o = {
		.size = sizeof(o), .topic = TOPIC, .type = &tick_types[0], .qos = &qos};

	route_open(&pair, ROUTE_SAME, 10, NULL);
	apus_qos_writer_default(&qos);
	for (int i = 0; i < 2; i++) {
		qos.lease_ns = 3 * periods_ns[i];
		assert_int_equal(apus_writer_new(pair.w, &o, &writers[i]), 0);
		assert_int_equal(assertion_period_ns(), periods_ns[i]);
	}
	for (int i = 1; i >= 0; i--) {
		apus_writer_destroy(writers[i]);
		while (assertion_period_ns() != (i ? periods_ns[0] : 0)) {
			assert_true(route_now() < end);
			route_settle(&pair);
		}
	}
	route_close(&pair);
}

/* A publisher's list must survive the loss of its first, last and middle writers. */
static void a_publisher_holds_and_releases_the_writers_that_are_left(void **)
{
	struct apus_writer_options o = {.size = sizeof(o), .topic = TOPIC, .type = &tick_types[0]};
	const struct apus_reader_options ro = {
		.size = sizeof(ro), .topic = TOPIC, .type = &tick_types[0]};
	struct tick tick;

	route_open(&pair, ROUTE_SAME, 10, NULL);
	assert_int_equal(apus_publisher_create(pair.w, NULL, &o.publisher), 0);
	assert_int_equal(apus_reader_new(pair.r, &ro, &reader), 0);
	for (int i = 0; i < 3; i++)
		assert_int_equal(apus_writer_new(pair.w, &o, &writers[i]), 0);
	for (int step = 0; step < 9; step++) {
		struct apus_writer **replaced = &writers[step * step / 2 % 3];

		apus_writer_destroy(*replaced);
		assert_int_equal(apus_writer_new(pair.w, &o, replaced), 0);
		route_match(&pair, *replaced, 1, reader, 3);
		while (apus_take_next(reader, &tick, NULL, NULL) > 0)
			continue;
		for (int i = 0; i < 3; i++) {
			assert_int_equal(apus_publisher_suspend(o.publisher), 0);
			write_next(writers[i]);
			assert_int_equal(apus_take_next(reader, &tick, NULL, NULL), 0);
			assert_int_equal(apus_publisher_resume(o.publisher), 0);
			expect_latest(reader);
		}
	}
	route_close(&pair);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_writer_costs_one_match),
		cmocka_unit_test(so_does_one_of_a_filtered_reader),
		cmocka_unit_test(a_reader_costs_one_route),
		cmocka_unit_test(a_publisher_holds_and_releases_the_writers_that_are_left),
		cmocka_unit_test(liveliness_follows_the_shortest_lease_that_is_left),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
