/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: in an event loop over shared memory, an empty take costs nothing, a take returns what was there, a poll leaves
 * the logs to the takes, and a write leaves its bookkeeping to the poll. None of that hides a sample.
 * Method: one thread drives both workers. Where the time between polls matters, the test gives each poll its time.
 */
#include "tests/api/support/tick_type.h"

#include "dataplane/api/entity.h"
#include "dataplane/writer/log.h"

#include <poll.h>

#define KEYS 5

static struct route_pair p;
static struct apus_writer *w;
static struct apus_reader *r;
static uint32_t written;

static void write_ticks(uint32_t count)
{
	for (; count > 0; count--, written++)
		assert_int_equal(apus_write(w, &(struct tick){written % KEYS, written}), 0);
}

static int take_ticks(uint32_t max)
{
	static struct tick ticks[256];

	return apus_take_many(r, ticks, NULL, max);
}

/* The reader has seen each instance, so further samples are routine. */
static int begin(void **)
{
	route_open(&p, ROUTE_SHM, 9, NULL);
	w = tick_writer(&p, "Loop", true);
	r = tick_reader(&p, "Loop", true, 0);
	route_match(&p, w, 1, r, 1);
	write_ticks(KEYS);
	route_settle(&p);
	assert_int_equal(take_ticks(KEYS), KEYS);
	return 0;
}

static int end(void **)
{
	apus_reader_destroy(r);
	route_close(&p);
	return 0;
}

/* Polls as if `gap_ns` had passed since the poll before. */
static int poll_after(struct apus_dp_worker *worker, int64_t gap_ns)
{
	int work;

	apus_dp_worker_take_data_turn(worker);
	work = apus_dp_worker_poll_in_loop(worker, apus_mono_add(worker->poller.polled_at, gap_ns));
	apus_dp_worker_end_turn(worker);
	return work;
}

/* One iteration of a loop that finds nothing, and the take of the next one. */
static void try_in_vain(void)
{
	assert_int_equal(take_ticks(1), 0);
	r->dp->logs.tried_at.ns = 0;
	poll_after(r->worker, 1);
	assert_int_equal(take_ticks(1), 0);
}

static uint32_t stored(void)
{
	return r->dp->inbox.history.sample_count;
}

static uint64_t attention(void)
{
	/* Relaxed: this thread has stored it. */
	return apus_shm_load(&r->dp->logs.next->log.at.seat->attention, relaxed);
}

static void an_empty_take_reads_no_clock(void **)
{
	struct apus_sample loan;
	struct apus_mono told;
	struct tick tick;

	assert_int_equal(apus_take(r, &loan, 1, NULL), 0);
	told = r->worker->clock.told;
	usleep(1);
	assert_int_equal(apus_take(r, &loan, 1, NULL), 0);
	assert_int_equal(apus_take_next(r, &tick, NULL, NULL), 0);
	assert_int_equal(apus_read(r, &loan, 1, NULL), 0);
	assert_int_equal(take_ticks(64), 0);
	assert_int_equal(r->worker->clock.told.ns, told.ns);
}

static void a_take_returns_all_that_was_there(void **)
{
	static const uint32_t bursts[] = {1, 2, 9, 64, 65, 200};

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(bursts); i++) {
		write_ticks(bursts[i]);
		assert_int_equal(take_ticks(256), bursts[i]);
	}
}

static void repeated_keys_are_grouped_without_the_history(void **)
{
	const uint64_t stamp = *r->dp->inbox.history.stamp;
	struct apus_sample_info infos[2 * KEYS];
	struct tick ticks[2 * KEYS];

	write_ticks(2 * KEYS);
	assert_int_equal(apus_take_many(r, ticks, infos, 2 * KEYS), 2 * KEYS);
	for (uint32_t i = 0; i < 2 * KEYS; i++) {
		assert_int_equal(ticks[i].number, written - 2 * KEYS + i / 2 + i % 2 * KEYS);
		assert_int_equal(infos[i].sample_rank, 1 - i % 2);
	}
	assert_int_equal(*r->dp->inbox.history.stamp, stamp);
}

static void a_poll_leaves_the_log_until_the_takes_stop(void **)
{
	try_in_vain();
	write_ticks(3);
	assert_true(poll_after(r->worker, 1) > 0);
	assert_int_equal(stored(), 0);
	assert_int_equal(attention(), APUS_SHM_POLLS);
	assert_true(poll_after(r->worker, 1) > 0);
	assert_int_equal(stored(), 3);
}

/* A loop over many readers polls several times between two takes of one. */
static void the_backlog_of_a_queue_stays_in_the_log_through_several_polls(void **)
{
	struct apus_writer *writer = tick_writer(&p, "Queue", false);
	struct apus_reader *reader = tick_reader(&p, "Queue", false, 0);
	struct tick tick = {0};

	route_match(&p, writer, 1, reader, 1);
	for (int i = 0; i < 3; i++) {
		assert_int_equal(apus_write(writer, &tick), 0);
		route_settle(&p);
		assert_int_equal(apus_take_next(reader, &tick, NULL, NULL), 1);
	}
	assert_int_equal(apus_write(writer, &tick), 0);
	reader->dp->logs.tried_at = reader->worker->poller.polled_at;
	reader->dp->logs.next->received_at = reader->dp->logs.tried_at;
	for (int i = 0; i < 3; i++)
		poll_after(reader->worker, 1);
	assert_int_equal(reader->dp->inbox.history.sample_count, 0);
	poll_after(reader->worker, MSEC);
	assert_int_equal(reader->dp->inbox.history.sample_count, 1);
}

static void a_poll_after_a_pause_or_behind_a_backlog_receives(void **)
{
	try_in_vain();
	write_ticks(3);
	poll_after(r->worker, MSEC);
	assert_int_equal(stored(), 3);
	assert_int_equal(take_ticks(3), 3);
	try_in_vain();
	write_ticks(APUS_WIRE_RUN_MAX + 1);
	poll_after(r->worker, 1);
	assert_int_equal(stored(), APUS_WIRE_RUN_MAX);
}

static void one_poll_suffices_for_a_status_and_a_condition(void **)
{
	struct apus_available_status status;
	struct apus_condition *condition;

	assert_int_equal(apus_reader_read_condition(r, NULL, &condition), 0);
	for (int way = 0; way < 3; way++) {
		try_in_vain();
		write_ticks(1);
		poll_after(r->worker, 1);
		assert_int_equal(stored(), 0);
		if (way == 0)
			assert_true(apus_reader_available_status(r, NULL, &status) >= 0);
		if (way == 1)
			assert_true(apus_condition_triggered(condition));
		if (way == 2)
			assert_true(route_reader_stat(r, "reader.received") > KEYS);
		assert_int_equal(stored(), way != 1); /* a condition sees the record in the log */
		assert_int_equal(take_ticks(1), 1);
	}
	apus_condition_destroy(condition);
}

static void a_waitset_and_a_descriptor_see_each_sample(void **)
{
	struct apus_condition *condition;
	struct apus_waitset *waitset;
	struct pollfd event = {.events = POLLIN};

	assert_int_equal(apus_waitset_create(&waitset), 0);
	assert_int_equal(apus_reader_read_condition(r, NULL, &condition), 0);
	assert_int_equal(apus_waitset_attach(waitset, condition), 0);
	assert_int_equal(apus_waitset_wait(waitset, NULL, 0, 0), APUS_ETIMEDOUT);
	try_in_vain();
	write_ticks(1);
	poll_after(r->worker, 1);
	assert_int_equal(apus_waitset_wait(waitset, NULL, 0, 0), 1);
	assert_int_equal(stored(), 0);
	assert_int_equal(take_ticks(1), 1);
	assert_int_equal(apus_waitset_wait(waitset, NULL, 0, 0), APUS_ETIMEDOUT);
	/* A sample that is not taken enters the history with the second poll. */
	write_ticks(1);
	for (uint32_t polls = 0; polls < 2; polls++) {
		poll_after(r->worker, 1);
		assert_int_equal(apus_waitset_wait(waitset, NULL, 0, 0), 1);
		assert_int_equal(stored(), polls);
	}
	assert_int_equal(take_ticks(1), 1);
	apus_waitset_destroy(waitset);
	apus_condition_destroy(condition);

	event.fd = apus_reader_fd(r);
	try_in_vain();
	write_ticks(1);
	poll_after(r->worker, 1);
	assert_int_equal(poll(&event, 1, 0), 1);
}

static void a_log_that_was_left_wakes_a_loop_that_goes_to_sleep(void **)
{
	struct pollfd event = {.events = POLLIN};

	try_in_vain();
	write_ticks(1);
	poll_after(r->worker, 1);
	assert_int_equal(take_ticks(1), 1);
	event.fd = apus_worker_fd(p.r, 0);
	assert_int_equal(attention(), APUS_SHM_ARMED);
	route_settle(&p);
	write_ticks(1);
	assert_int_equal(poll(&event, 1, 0), 1);
}

/* The test cannot keep the writes within the loop's time, so it moves the expiry into the future. */
static void a_poll_closes_the_batches_of_a_loop(void **)
{
	struct apus_dp_poller *poller = &w->worker->poller;

	for (int i = 0; i < APUS_DP_LOOP_STREAK; i++)
		poll_after(w->worker, 1);
	assert_int_equal(apus_dp_poller_at(poller, poller->polled_at), APUS_DP_LOOP);
	poller->until.ns += 60 * SEC;
	assert_int_equal(apus_write(w, &(struct tick){KEYS}), 0);
	assert_int_equal(w->dp->share.note_count, 1);
	assert_int_equal(w->dp->cache.keys.count, KEYS);
	assert_int_equal(take_ticks(1), 1);
	for (int i = 0; i < 2; i++)
		apus_worker_poll(p.w, 0);
	assert_int_equal(w->dp->share.note_count, 0);
	assert_int_equal(w->dp->cache.keys.count, KEYS + 1);
	assert_int_equal(w->dp->cache.count, 0);
}

static void a_loop_that_stops_polling_hides_nothing(void **)
{
	w->worker->poller.kind = APUS_DP_LOOP;
	w->worker->poller.until = apus_mono_add(apus_mono_now(), 60 * SEC);
	assert_int_equal(apus_write(w, &(struct tick){KEYS}), 0);
	assert_int_equal(take_ticks(1), 1);
	assert_int_equal(apus_writer_wait_acked(w, 60 * SEC), 0);
	assert_int_equal(apus_dispose(w, &(struct tick){KEYS}), 0);
	assert_int_equal(take_ticks(1), 1);
}

#define CROWD 40

static void make_crowd(struct apus_writer **crowd)
{
	for (uint32_t i = 0; i < CROWD; i++)
		crowd[i] = tick_writer(&p, "Loop", true);
	for (uint32_t i = 0; i < CROWD; i++)
		route_match(&p, crowd[i], 1, r, CROWD + 1);
	route_settle(&p);
}

static void a_take_skips_idle_writers_and_misses_none(void **)
{
	struct apus_writer *crowd[CROWD];

	make_crowd(crowd);
	assert_in_range(r->dp->logs.count, 1, 5);
	for (uint32_t i = 0; i < CROWD; i++) {
		assert_int_equal(take_ticks(1), 0);
		assert_int_equal(apus_write(crowd[i], &(struct tick){0, i}), 0);
		assert_int_equal(take_ticks(2), 1);
	}
}

static void many_writers_are_served_once_in_many_takes(void **)
{
	enum { EACH = 100 };
	struct apus_writer *crowd[CROWD];
	uint32_t next[CROWD] = {0}, refills = 0;
	struct tick tick;

	make_crowd(crowd);
	for (uint32_t n = 0; n < CROWD * EACH; n++)
		assert_int_equal(apus_write(crowd[n % CROWD], &(struct tick){0, n}), 0);
	route_settle(&p);
	for (uint32_t n = 0; n < CROWD * EACH; n++) {
		while (apus_take_next(r, &tick, NULL, NULL) != 1)
			route_settle(&p);
		assert_int_equal(tick.number / CROWD, next[tick.number % CROWD]++);
		refills += r->dp->room.any_refused && r->dp->room.taken == 0;
	}
	assert_in_range(refills, 1, CROWD * EACH / 10);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(an_empty_take_reads_no_clock),
		TEST(a_take_returns_all_that_was_there),
		TEST(repeated_keys_are_grouped_without_the_history),
		TEST(a_poll_leaves_the_log_until_the_takes_stop),
		TEST(the_backlog_of_a_queue_stays_in_the_log_through_several_polls),
		TEST(a_poll_after_a_pause_or_behind_a_backlog_receives),
		TEST(one_poll_suffices_for_a_status_and_a_condition),
		TEST(a_waitset_and_a_descriptor_see_each_sample),
		TEST(a_log_that_was_left_wakes_a_loop_that_goes_to_sleep),
		TEST(a_poll_closes_the_batches_of_a_loop),
		TEST(a_loop_that_stops_polling_hides_nothing),
		TEST(a_take_skips_idle_writers_and_misses_none),
		TEST(many_writers_are_served_once_in_many_takes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
