/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a subscriber lists every reader that has something, and visits no idle reader for that.
 * Method: driven workers on each route. The subscriber's count of active readers is what a call visits.
 */
#include "dataplane/reader/group.h"
#include "tests/api/support/route_pair.h"

#include <poll.h>

#define COUNT 24

static const struct apus_select unread = {.sample_states = APUS_SAMPLE_NOT_READ};
static struct route_pair pair;
static struct apus_subscriber *subscriber;
static struct apus_writer *writers[COUNT];
static struct apus_reader *readers[COUNT], *list[COUNT];

#define POLL_UNTIL(condition)                                                             \
	for (const int64_t end = route_now() + 60 * SEC; !(condition); route_poll(&pair)) \
	assert_true(route_now() < end)

static void open_all(enum route route, int64_t lease_ns)
{
	struct apus_qos qos;
	char topic[8];

	route_open(&pair, route, 10, NULL);
	assert_int_equal(
		apus_subscriber_create(pair.r,
				       &(struct apus_group_options){.worker_idx = pair.worker_idx},
				       &subscriber),
		0);
	apus_qos_writer_default(&qos);
	qos.liveliness = APUS_MANUAL_BY_TOPIC;
	qos.lease_ns = lease_ns;
	for (int i = 0; i < COUNT; i++) {
		const struct apus_writer_options w = {sizeof(w), topic, &apus_shape_type,
						      .qos = &qos};
		const struct apus_reader_options r = {sizeof(r),
						      topic,
						      &apus_shape_type,
						      .qos = &qos,
						      .subscriber = subscriber,
						      .worker_idx = pair.worker_idx};

		snprintf(topic, sizeof(topic), "T%d", i);
		assert_int_equal(apus_writer_new(pair.w, &w, &writers[i]), 0);
		assert_int_equal(apus_reader_new(pair.r, &r, &readers[i]), 0);
	}
	for (int i = 0; i < COUNT; i++)
		route_match(&pair, writers[i], 1, readers[i], 1);
}

static int listed(const struct apus_select *select, uint32_t max)
{
	return apus_subscriber_readers(subscriber, select, list, max);
}

static void write_to(int i)
{
	assert_int_equal(apus_write(writers[i], &(struct apus_shape){.color = "RED"}), 0);
}

static void take_from(struct apus_reader *reader)
{
	assert_int_equal(apus_take_next(reader, &(struct apus_shape){0},
					&(struct apus_sample_info){0}, NULL),
			 1);
}

static void idle_readers_are_not_visited(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		open_all(route, APUS_INFINITE_NS);
		for (int i = 0; i < COUNT; i++) {
			write_to(i);
			POLL_UNTIL(listed(NULL, COUNT) == 1);
			assert_ptr_equal(list[0], readers[i]);
			assert_int_equal(subscriber->dp.roster.active_count, 1);
			take_from(readers[i]);
		}
		assert_int_equal(listed(NULL, COUNT), 0);
		apus_writer_destroy(writers[3]);
		POLL_UNTIL(listed(NULL, COUNT) == 1);
		assert_ptr_equal(list[0], readers[3]);
		route_close(&pair);
	}
}

static void read_samples_cost_nothing_until_they_are_selected(void **)
{
	open_all(ROUTE_SAME, APUS_INFINITE_NS);
	for (int n = 0; n < 2 * COUNT; n++) {
		struct apus_sample sample;

		write_to(n % COUNT);
		assert_int_equal(apus_subscriber_begin_access(subscriber), 0);
		assert_int_equal(listed(&unread, COUNT), 1);
		assert_int_equal(subscriber->dp.roster.active_count, 1);
		assert_int_equal(apus_read(list[0], &sample, 1, &unread), 1);
		assert_int_equal(apus_return(list[0], &sample, 1), 0);
		assert_int_equal(apus_subscriber_end_access(subscriber), 0);
	}
	apus_reader_destroy(readers[0]);
	assert_int_equal(listed(NULL, COUNT), COUNT - 1);
	route_close(&pair);
}

/* Nothing is taken, and the reader that is next is deleted. */
static void a_short_list_starves_no_reader(void **)
{
	struct apus_reader *order[COUNT];

	open_all(ROUTE_SAME, APUS_INFINITE_NS);
	for (int i = 0; i < COUNT; i++)
		write_to(i);
	for (int i = 0; i < COUNT; i++) {
		assert_int_equal(listed(NULL, 1), 1);
		order[i] = list[0];
		for (int k = 0; k < i; k++)
			assert_ptr_not_equal(order[k], order[i]);
	}
	assert_int_equal(listed(NULL, 2), 2);
	apus_reader_destroy(order[2]);
	assert_int_equal(listed(NULL, 1), 1);
	assert_ptr_equal(list[0], order[3]);
	route_close(&pair);
}

/* No poll comes between the write and the last list. */
static void the_end_of_a_lease_lists_an_empty_reader(void **)
{
	open_all(ROUTE_SAME, 50 * MSEC);
	write_to(5);
	take_from(readers[5]);
	assert_in_range(listed(NULL, COUNT), 0, 1);
	nanosleep(&(struct timespec){0, 60 * MSEC}, NULL);
	assert_int_equal(listed(NULL, COUNT), 1);
	assert_ptr_equal(list[0], readers[5]);
	route_close(&pair);
}

static void an_access_lowers_the_descriptor_of_an_emptied_reader(void **)
{
	struct pollfd fd = {.events = POLLIN};

	open_all(ROUTE_SAME, APUS_INFINITE_NS);
	fd.fd = apus_reader_fd(readers[0]);
	write_to(0);
	assert_int_equal(poll(&fd, 1, 0), 1);
	assert_int_equal(apus_subscriber_begin_access(subscriber), 0);
	while (listed(NULL, COUNT))
		take_from(list[0]);
	assert_int_equal(apus_subscriber_end_access(subscriber), 0);
	assert_int_equal(poll(&fd, 1, 0), 0);
	route_close(&pair);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(idle_readers_are_not_visited),
		cmocka_unit_test(read_samples_cost_nothing_until_they_are_selected),
		cmocka_unit_test(a_short_list_starves_no_reader),
		cmocka_unit_test(the_end_of_a_lease_lists_an_empty_reader),
		cmocka_unit_test(an_access_lowers_the_descriptor_of_an_emptied_reader),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
