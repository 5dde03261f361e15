/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a thread that waits for a match, an acknowledgement, room or a sample sleeps until it comes,
 * on every route, with a worker thread and without one.
 *
 * Method: count the thread's sleeps in waits that time out. A slow machine only lowers that count.
 */
#include "shm/bell.h"
#include "tests/api/threads/pair.h"

#include <poll.h>

#define WAIT_NS    (40 * MSEC)
#define SLEEPS_MAX 60 /* naps of 100 us would make about 250 */
#define STREAM     2000

#define assert_sleeps_through(call)                                       \
	do {                                                              \
		const long before = thread_sleeps();                      \
		assert_int_equal((call), APUS_ETIMEDOUT);                 \
		assert_in_range(thread_sleeps() - before, 0, SLEEPS_MAX); \
	} while (0)

static void open_case(struct pair *p, int i)
{
	pair_open(p, (enum route)(i / 2),
		  (const char *const[]){"worker.mode", i & 1 ? "driven" : "spawned",
					"writer.linger", "0s", NULL});
}

static void check_waitset(const struct pair *p)
{
	struct apus_condition *data;
	struct apus_waitset *set;

	assert_int_equal(apus_waitset_create(&set), 0);
	assert_int_equal(apus_reader_read_condition(p->reader, NULL, &data), 0);
	assert_int_equal(apus_waitset_attach(set, data), 0);
	assert_sleeps_through(apus_waitset_wait(set, NULL, 0, WAIT_NS));
	apus_waitset_destroy(set);
	apus_condition_destroy(data);
}

static void waits_do_not_poll(void **)
{
	struct pair p;

	for (int i = 0; i < 2 * ROUTES; i++) {
		long before;
		int rc;

		open_case(&p, i);
		p.qos.max_blocking_ns = WAIT_NS;
		pair_match(&p);
		assert_sleeps_through(apus_writer_wait_matched(p.writer, 2, WAIT_NS));
		assert_sleeps_through(apus_reader_wait_matched(p.reader, 2, WAIT_NS));
		assert_sleeps_through(apus_reader_wait(p.reader, WAIT_NS));
		check_waitset(&p);
		do {
			before = thread_sleeps();
			rc = pair_write(&p, 0);
		} while (rc == 0);
		assert_int_equal(rc, APUS_ETIMEDOUT);
		(void)apus_writer_wait_acked(p.writer, WAIT_NS); /* a late reader may end it */
		assert_in_range(thread_sleeps() - before, 0, 2 * SLEEPS_MAX);
		route_close(&p.route);
	}
}

static void *write_stream(void *pair)
{
	const struct pair *p = pair;

	for (int32_t x = 0; x < STREAM; x++)
		if (pair_write(p, x) != 0)
			return NULL;
	return apus_writer_wait_acked(p->writer, PATIENCE_NS) == 0 ? pair : NULL;
}

static void await_sleeper(const struct apus_dp_worker *worker)
{
	/* Seq_cst, pairs with Z1. */
	for (const int64_t end = route_now() + PATIENCE_NS; !atomic_load(&worker->has_sleepers);
	     usleep(100))
		assert_true(route_now() < end);
}

static void room_wakes_the_writer(void **)
{
	struct pair p;

	for (int i = 0; i < 2 * ROUTES; i++) {
		pthread_t thread;
		void *result;

		open_case(&p, i);
		pair_match(&p);
		assert_int_equal(pthread_create(&thread, NULL, write_stream, &p), 0);
		await_sleeper(p.writer->worker);
		for (int32_t x = 0; x < STREAM; x++)
			assert_int_equal(pair_take(&p).x, x);
		while (pthread_tryjoin_np(thread, &result) != 0)
			apus_reader_wait(p.reader, MSEC);
		assert_non_null(result);
		route_close(&p.route);
	}
}

static void a_reader_rings_only_for_a_stalled_writer(void **)
{
	struct pair p;

	for (int i = 0; i < 2; i++) {
		struct pollfd bells = {.events = POLLIN};

		pair_open(&p, i ? ROUTE_WORKERS : ROUTE_SHM, NULL);
		pair_match(&p);
		bells.fd = p.writer->worker->bells_fd;
		for (int stalls = 0; stalls < 2; stalls++) {
			assert_int_equal(pair_write(&p, 0), 0);
			while (stalls && !p.writer->dp->stall.period_ns)
				assert_int_equal(apus_writer_wait_acked(p.writer, MSEC),
						 APUS_ETIMEDOUT);
			apus_shm_bells_silence(bells.fd);
			while (apus_worker_poll(p.route.r, p.route.worker_idx) != 0)
				continue;
			assert_int_equal(poll(&bells, 1, 0), stalls);
		}
		route_close(&p.route);
	}
}

static void *await_second_reader(void *writer)
{
	return apus_writer_wait_matched(writer, 2, APUS_INFINITE_NS) == 0 ? writer : NULL;
}

static void a_cancelled_wait_leaves_no_sleeper(void **)
{
	pthread_t thread;
	struct pair p;

#ifdef __SANITIZE_THREAD__
	skip(); /* ThreadSanitizer ignores the atomics of a thread that is cancelled in ppoll() */
#endif
	open_case(&p, 2 * ROUTE_SAME);
	pair_match(&p);
	assert_int_equal(pthread_create(&thread, NULL, await_second_reader, p.writer), 0);
	await_sleeper(p.writer->worker);
	pthread_cancel(thread);
	pthread_join(thread, NULL);
	assert_null(p.writer->worker->sleepers);
	route_close(&p.route);
}

static uint32_t awaited_readers(const struct apus_writer *w)
{
	uint32_t count;

	apus_dp_writer_turn(w);
	count = w->dp->readers.awaited_count;
	apus_dp_worker_end_turn(w->worker);
	return count;
}

/* Each round of the control thread ends the sleep too, so the test holds the control lock. */
static void a_readers_answer_ends_the_wait_for_a_match(void **)
{
	struct apus_participant *late;
	struct apus_reader *reader;
	const int64_t end = route_now() + PATIENCE_NS;
	bool is_asleep = true;
	pthread_t thread;
	struct pair p;
	void *result;

	open_case(&p, 2 * ROUTE_UDP);
	pair_match(&p);
	late = route_participant(&p.route, 92, NULL); /* it answers only when it is polled */
	assert_int_equal(pair_new_reader(&p, late, &reader), 0);
	while (awaited_readers(p.writer) == 0 || apus_reader_matched(reader) == 0) {
		assert_true(route_now() < end);
		usleep(100);
	}
	pthread_mutex_lock(&p.route.w->lock);
	assert_int_equal(pthread_create(&thread, NULL, await_second_reader, p.writer), 0);
	await_sleeper(p.writer->worker);
	for (; is_asleep && route_now() < end; usleep(100)) {
		apus_worker_poll(late, 0);
		/* Seq_cst, pairs with Z1. */
		is_asleep = apus_writer_matched(p.writer) < 2 ||
			    atomic_load(&p.writer->worker->has_sleepers);
	}
	pthread_mutex_unlock(&p.route.w->lock);
	pthread_join(thread, &result);
	assert_non_null(result);
	assert_false(is_asleep);
	apus_participant_destroy(late);
	route_close(&p.route);
}

/* The test holds the participant's lock, and announces in place of the control thread. */
static void control_does_not_queue_to_wake_sleepers(void **)
{
	const struct apus_mono now = apus_mono_now();
	struct apus_mono held, again, freed;
	struct apus_dp_worker *w;
	struct pair p;

	pair_open(&p, ROUTE_SAME, (const char *const[]){"worker.mode", "driven", NULL});
	w = p.route.w->workers[0];
	pthread_mutex_lock(&p.route.w->lock);
	apus_dp_worker_take_turn(w);
	w->has_sleepers = true; /* seq_cst, both: no other thread looks meanwhile */
	held = apus_dp_worker_announce(w, now);
	again = apus_dp_worker_announce(w, apus_mono_add(now, 1000));
	apus_dp_worker_end_turn(w);
	freed = apus_dp_worker_announce(w, held);
	w->has_sleepers = false;
	pthread_mutex_unlock(&p.route.w->lock);
	route_close(&p.route);
	assert_in_range(held.ns - now.ns, 1000, 10 * APUS_NS_PER_MS);
	assert_int_equal(again.ns, held.ns);
	assert_int_equal(freed.ns, INT64_MAX);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(control_does_not_queue_to_wake_sleepers),
		cmocka_unit_test(waits_do_not_poll),
		cmocka_unit_test(room_wakes_the_writer),
		cmocka_unit_test(a_reader_rings_only_for_a_stalled_writer),
		cmocka_unit_test(a_cancelled_wait_leaves_no_sleeper),
		cmocka_unit_test(a_readers_answer_ends_the_wait_for_a_match),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
