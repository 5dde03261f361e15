/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: what an application relies on holds for samples that are delivered directly through shared
 * memory, and when that has to stop.
 * Method: one writer and one reader of driven participants, with samples that fit a cell and
 * samples that do not; each test begins when the counters show that both ends do so.
 */
#include "tests/api/support/block_type.h"
#include "tests/api/support/tick_type.h"

#include <poll.h>

#define ROOM 16 /* of both histories */

static struct route_pair p;
static struct apus_writer *w;
static struct apus_reader *r;
static struct apus_qos writer_qos, reader_qos;
static struct apus_writer_options wo;
static struct apus_reader_options ro;
static uint32_t written, room = ROOM;
static bool keeps_last; /* the writer does, and the reader has room for all */

static const struct apus_type *keyless_block(void)
{
	static struct apus_member keyless[3];
	static struct apus_type type;

	memcpy(keyless, members, sizeof(keyless));
	keyless[0].key = false;
	type = block_type;
	type.members = keyless;
	return &type;
}

static int write_next(void)
{
	int rc = apus_write(w, &(struct block){.number = written + 1}); /* begins as a tick does */

	written += rc == 0;
	return rc;
}

static uint32_t number_of(const struct apus_sample *s)
{
	return ((const struct tick *)((const char *)s->payload + 4))->number;
}

/* 0: there is none. */
static uint32_t take_next(struct apus_reader *reader)
{
	struct apus_sample s;
	uint32_t number;

	if (apus_take(reader, &s, 1, NULL) == 0)
		return 0;
	number = number_of(&s);
	assert_int_equal(apus_return(reader, &s, 1), 0);
	return number;
}

static void begin(bool is_large, int reliability, int durability)
{
	struct apus_qos q;

	apus_qos_writer_default(&q);
	apus_qos_reader_default(&reader_qos);
	q.history = reader_qos.history = APUS_KEEP_ALL;
	q.max_samples = q.max_samples_per_instance = room;
	reader_qos.max_samples = reader_qos.max_samples_per_instance = room;
	q.durability = reader_qos.durability = durability;
	q.max_blocking_ns = 0;
	if (keeps_last) {
		q.history = APUS_KEEP_LAST;
		reader_qos.max_samples = reader_qos.max_samples_per_instance = 4096;
	}
	writer_qos = q;
	reader_qos.reliability = reliability;
	wo = (struct apus_writer_options){.size = sizeof(wo),
					  .topic = "Express",
					  .type = is_large ? keyless_block() : tick_types,
					  .qos = &q};
	route_open(&p, ROUTE_SHM, 9, NULL);
	assert_int_equal(apus_writer_new(p.w, &wo, &w), 0);
	ro = (struct apus_reader_options){sizeof(ro), wo.topic, wo.type, .qos = &reader_qos};
	assert_int_equal(apus_reader_new(p.r, &ro, &r), 0);
	route_match(&p, w, 1, r, 1);
	for (written = 0; written < 4;) {
		assert_int_equal(write_next(), 0);
		assert_int_equal(take_next(r), written);
	}
	assert_true(route_writer_stat(w, "writer.express") > 0);
	assert_true(route_reader_stat(r, "reader.express") > 0);
}

static void samples_in_the_ring_count_against_the_history(void **state)
{
	(void)state;
	begin(false, APUS_RELIABLE, APUS_VOLATILE);
	for (int round = 0; round < 3; round++) {
		uint32_t taken = written;

		for (int i = 0; i < ROOM; i++)
			assert_int_equal(write_next(), 0);
		assert_int_equal(write_next(), APUS_ETIMEDOUT);
		assert_int_equal(apus_writer_wait_acked(w, 0), APUS_ETIMEDOUT);
		while (taken < written)
			assert_int_equal(take_next(r), ++taken);
		assert_int_equal(apus_writer_wait_acked(w, 60 * SEC), 0);
	}
	route_close(&p);
}

static void a_slow_taker_does_not_hold_acknowledgements_back(void **state)
{
	(void)state;
	begin(false, APUS_RELIABLE, APUS_VOLATILE);
	for (int i = 0; i < ROOM; i++)
		assert_int_equal(write_next(), 0);
	assert_int_not_equal(take_next(r), 0);
	usleep(1000);
	route_poll(&p);
	assert_int_equal(apus_writer_wait_acked(w, 10 * SEC), 0);
	route_close(&p);
}

static void nothing_is_left_in_the_ring_of_a_writer_that_displaces(void **state)
{
	(void)state;
	for (int is_large = 0; is_large < 2; is_large++) {
		uint32_t taken;

		keeps_last = true;
		begin(is_large, APUS_RELIABLE, APUS_VOLATILE);
		keeps_last = false;
		for (taken = written; taken < 3000;) {
			assert_true(write_next() == 0 && write_next() == 0);
			route_poll(&p);
			assert_int_equal(take_next(r), ++taken);
		}
		route_close(&p);
	}
}

static void a_second_reader_gets_its_share(void **state)
{
	(void)state;
	for (int keeps = 0; keeps < 2; keeps++) {
		struct apus_reader *late;

		begin(false, APUS_RELIABLE, keeps ? APUS_TRANSIENT_LOCAL : APUS_VOLATILE);
		assert_int_equal(apus_reader_new(p.r, &ro, &late), 0);
		route_match(&p, w, 2, late, 1);
		assert_int_equal(write_next(), 0);
		assert_int_equal(take_next(r), written);
		for (uint32_t number = keeps ? 1 : written; number <= written; number++)
			assert_int_equal(take_next(late), number);
		route_close(&p);
	}
}

static void a_loan_outlives_its_writer_and_comes_back_once(void **state)
{
	(void)state;
	for (int is_large = 0; is_large < 2; is_large++) {
		struct apus_sample s[2], copy;

		begin(is_large, APUS_RELIABLE, APUS_VOLATILE);
		assert_true(write_next() == 0 && write_next() == 0);
		assert_int_equal(apus_take(r, s, 2, NULL), 2);
		assert_int_equal(route_reader_stat(r, "reader.express"), written - 3);
		apus_writer_destroy(w);
		route_match(&p, NULL, 0, r, 0);
		route_settle(&p);
		assert_int_equal(number_of(&s[1]), written);
		copy = s[0];
		assert_int_equal(apus_return(r, s, 1), 0);
		assert_int_equal(apus_return(r, s, 1), APUS_EINVAL);
		assert_int_equal(apus_return(r, &copy, 1), APUS_EINVAL);
		route_close(&p); /* with the other still lent */
	}
}

/* Whichever way they come. */
static void as_many_can_be_lent_as_the_history_holds(void **state)
{
	struct apus_sample s[ROOM + 1];

	(void)state;
	begin(false, APUS_RELIABLE, APUS_VOLATILE);
	for (int round = 0; round < 4; round++) {
		for (int i = 0; i <= ROOM; i++) {
			assert_int_equal(write_next(), 0);
			if (round % 2)
				route_settle(&p);
			assert_int_equal(apus_take(r, &s[i], 1, NULL), i < ROOM ? 1 : APUS_ELIMIT);
		}
		for (int i = 0; i < ROOM; i++)
			assert_int_equal(number_of(&s[i]), written - ROOM + i);
		assert_int_equal(apus_return(r, s, ROOM), 0);
		assert_int_equal(take_next(r), written);
	}
	route_close(&p);
}

static void new_qos_closes_it(void **state)
{
	(void)state;
	begin(false, APUS_RELIABLE, APUS_VOLATILE);
	reader_qos.lifespan_ns = 1;
	assert_int_equal(apus_reader_set_qos(r, &reader_qos, NULL), 0);
	assert_int_equal(write_next(), 0);
	usleep(2000);
	assert_int_equal(take_next(r), 0);
	route_close(&p);
}

static void new_qos_ends_a_run(void **state)
{
	struct apus_deadline_status status;

	(void)state;
	begin(false, APUS_RELIABLE, APUS_VOLATILE);
	writer_qos.deadline_ns = SEC / 1000;
	assert_int_equal(apus_writer_set_qos(w, &writer_qos, NULL), 0);
	assert_int_equal(write_next(), 0);
	usleep(3000);
	assert_true(apus_writer_deadline_status(w, NULL, &status) >= 0);
	assert_true(status.total > 0);
	route_close(&p);
}

/* Longer than the ring, with every seventh loan kept over the next take. */
static void a_long_backlog_is_taken_one_by_one(void **state)
{
	struct apus_sample s;

	(void)state;
	room = 3000;
	begin(false, APUS_RELIABLE, APUS_VOLATILE);
	room = ROOM;
	while (write_next() == 0)
		continue;
	assert_int_equal(written, 3004);
	for (uint32_t number = 5; number < written; number++) {
		if (number % 500 == 0)
			route_settle(&p); /* the writer fills the ring again */
		assert_int_equal(apus_take(r, &s, 1, NULL), 1);
		assert_int_equal(s.info.seq, number);
		if (number % 7 == 0 && number % 500 != 499)
			assert_int_equal(take_next(r), ++number);
		assert_int_equal(number_of(&s), s.info.seq);
		assert_int_equal(apus_return(r, &s, 1), 0);
	}
	route_close(&p);
}

static void a_returned_tray_keeps_no_instance(void **state)
{
	struct apus_sample s;

	(void)state;
	begin(false, APUS_RELIABLE, APUS_VOLATILE);
	reader_qos.autopurge_no_writers_ns = 1;
	assert_int_equal(apus_reader_set_qos(r, &reader_qos, NULL), 0);
	apus_writer_destroy(w);
	route_match(&p, NULL, 0, r, 0);
	route_settle(&p);
	wo.qos = NULL;
	assert_int_equal(apus_writer_new(p.w, &wo, &w), 0);
	route_match(&p, w, 1, r, 1);
	assert_int_equal(write_next(), 0);
	route_settle(&p);
	assert_int_equal(apus_take(r, &s, 1, NULL), 1);
	assert_true(s.info.valid_data);
	assert_int_equal(s.info.no_writers_generation_count, 0);
	route_close(&p);
}

static void a_loan_survives_a_return_to_the_wrong_reader(void **state)
{
	struct apus_reader *other;
	struct apus_sample s;

	(void)state;
	begin(false, APUS_RELIABLE, APUS_VOLATILE);
	ro.topic = "Other";
	assert_int_equal(apus_reader_new(p.r, &ro, &other), 0);
	for (int is_stored = 0; is_stored < 2; is_stored++) {
		assert_int_equal(write_next(), 0);
		assert_int_equal(apus_take(r, &s, 1, is_stored ? &(struct apus_select){0} : NULL),
				 1);
		assert_int_equal(apus_return(other, &s, 1), APUS_EINVAL);
		assert_int_equal(apus_return(r, &s, 1), 0);
	}
	route_close(&p);
}

static void best_effort_losses_are_counted(void **state)
{
	struct apus_lost_status status;
	uint32_t taken;

	(void)state;
	for (int is_large = 0; is_large < 2; is_large++) {
		begin(is_large, APUS_BEST_EFFORT, APUS_VOLATILE);
		for (taken = written; written < 5000;)
			assert_int_equal(write_next(), 0);
		while (take_next(r))
			taken++;
		assert_true(apus_reader_lost_status(r, NULL, &status) >= 0);
		assert_true(taken < written);
		assert_int_equal(taken + status.total, written);
		route_close(&p);
	}
}

static void a_batch_wakes_a_sleeper(void **state)
{
	static const struct tick ticks[3] = {{0, 5}, {0, 6}, {0, 7}};
	struct pollfd bell = {.events = POLLIN};

	(void)state;
	begin(false, APUS_BEST_EFFORT, APUS_VOLATILE);
	bell.fd = apus_worker_fd(p.r, 0);
	route_settle(&p);
	assert_int_equal(apus_write_many(w, ticks, 3), 3);
	assert_int_equal(poll(&bell, 1, 0), 1);
	assert_int_equal(take_next(r), 5);
	route_close(&p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(samples_in_the_ring_count_against_the_history),
		cmocka_unit_test(a_slow_taker_does_not_hold_acknowledgements_back),
		cmocka_unit_test(nothing_is_left_in_the_ring_of_a_writer_that_displaces),
		cmocka_unit_test(a_second_reader_gets_its_share),
		cmocka_unit_test(a_loan_outlives_its_writer_and_comes_back_once),
		cmocka_unit_test(as_many_can_be_lent_as_the_history_holds),
		cmocka_unit_test(new_qos_closes_it),
		cmocka_unit_test(new_qos_ends_a_run),
		cmocka_unit_test(a_long_backlog_is_taken_one_by_one),
		cmocka_unit_test(a_returned_tray_keeps_no_instance),
		cmocka_unit_test(a_loan_survives_a_return_to_the_wrong_reader),
		cmocka_unit_test(best_effort_losses_are_counted),
		cmocka_unit_test(a_batch_wakes_a_sleeper),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
