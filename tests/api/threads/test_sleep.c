/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a sample wakes the thread that waits for it and no other, and the worker thread receives
 * again as soon as that thread stops waiting, however it stops.
 *
 * Method: the test writes each sample while a thread stands in for the reader's worker, and counts
 * how often the worker thread went to sleep meanwhile.
 */
#include <apus/apus.h>

#include "control/participant/core/participant.h"
#include "tests/api/support/route_pair.h"

#include <poll.h>

#define SAMPLES     200
#define PATIENCE_NS (30 * SEC)

struct fixture {
	struct route_pair pair;
	struct apus_writer *writer;
	struct apus_reader *reader;
	struct apus_waitset *waitset; /* NULL: the thread uses apus_reader_wait() */
	struct apus_condition *data, *guard;
	pthread_t thread;
	_Atomic int taken; /* seq_cst; the thread adds, the test reads */
};

static void *take_samples(void *arg)
{
	struct fixture *f = arg;
	struct apus_condition *which = NULL;
	struct apus_sample sample;

	while (f->taken < SAMPLES) {
		int rc = f->waitset ? apus_waitset_wait(f->waitset, &which, 1, PATIENCE_NS)
				    : apus_reader_wait(f->reader, PATIENCE_NS);

		if (rc < 0 || (f->waitset && which == f->guard))
			break;
		if (apus_take(f->reader, &sample, 1, NULL) == 1) {
			apus_return(f->reader, &sample, 1);
			f->taken++;
		}
	}
	return NULL;
}

static void open_fixture(struct fixture *f, enum route route, bool with_waitset)
{
	static const char *const spawned[] = {"worker.mode", "spawned", NULL};
	struct apus_writer_options wo = {sizeof(wo), "Sleep", &apus_shape_type};
	struct apus_reader_options ro = {sizeof(ro), "Sleep", &apus_shape_type};

	*f = (struct fixture){0};
	route_open(&f->pair, route, 91, spawned);
	assert_int_equal(apus_writer_new(f->pair.w, &wo, &f->writer), 0);
	assert_int_equal(apus_reader_new(f->pair.r, &ro, &f->reader), 0);
	assert_int_equal(apus_writer_wait_matched(f->writer, 1, PATIENCE_NS), 0);
	assert_int_equal(apus_reader_wait_matched(f->reader, 1, PATIENCE_NS), 0);
	if (with_waitset) {
		assert_int_equal(apus_waitset_create(&f->waitset), 0);
		assert_int_equal(apus_reader_read_condition(f->reader, NULL, &f->data), 0);
		assert_int_equal(apus_guard_condition(&f->guard), 0);
		assert_int_equal(apus_waitset_attach(f->waitset, f->data), 0);
		assert_int_equal(apus_waitset_attach(f->waitset, f->guard), 0);
	}
	/* A worker has a stand-in only after its thread has slept once. Seq_cst, pairs with W1. */
	while (atomic_load(&f->pair.r->workers[0]->sleep_until_ns) == 0)
		usleep(100);
	assert_int_equal(pthread_create(&f->thread, NULL, take_samples, f), 0);
}

static void close_waitset(struct fixture *f)
{
	apus_waitset_destroy(f->waitset);
	apus_condition_destroy(f->data);
	apus_condition_destroy(f->guard);
}

/* Waits until the thread has taken `count` samples and stands in for the worker. */
static void await_stand_in(struct fixture *f, int count)
{
	struct apus_dp_worker *worker = f->pair.r->workers[0];
	int64_t end = route_now() + PATIENCE_NS;

	for (bool ready = false; !ready; usleep(50)) {
		assert_true(route_now() < end);
		apus_dp_worker_take_turn(worker);
		ready = f->taken == count && worker->stand_in_fd >= 0;
		apus_dp_worker_end_turn(worker);
	}
}

static void write_one(struct fixture *f)
{
	assert_int_equal(apus_write(f->writer, &(struct apus_shape){.color = "RED"}), 0);
}

int __real_apus_dp_worker_sleep(struct apus_dp_worker *worker, int64_t until_ns); /* NOLINT */
int __wrap_apus_dp_worker_sleep(struct apus_dp_worker *worker, int64_t until_ns); /* NOLINT */

/* Seq_cst: the test sets the first and reads the second, which worker threads add to. */
static _Atomic(struct apus_dp_worker *) watched;
static _Atomic int sleeps;

int __wrap_apus_dp_worker_sleep(struct apus_dp_worker *worker, int64_t until_ns) /* NOLINT */
{
	sleeps += worker == watched;
	return __real_apus_dp_worker_sleep(worker, until_ns);
}

static void a_sample_wakes_one_thread(void **)
{
	struct fixture f;

	for (int i = 0; i < 4; i++) {
		open_fixture(&f, i & 1 ? ROUTE_SHM : ROUTE_UDP, i & 2);
		watched = f.pair.r->workers[0];
		sleeps = 0;
		for (int k = 0; k < SAMPLES; k++) {
			await_stand_in(&f, k);
			write_one(&f);
		}
		pthread_join(f.thread, NULL);
		assert_int_equal(f.taken, SAMPLES);
		/* The worker thread also wakes for its timers. */
		assert_in_range(sleeps, 0, SAMPLES / 4);
		close_waitset(&f);
		route_close(&f.pair);
	}
}

static void the_worker_receives_after_a_cancelled_wait(void **)
{
	struct pollfd data = {.events = POLLIN};
	struct fixture f;

#ifdef __SANITIZE_THREAD__
	skip(); /* ThreadSanitizer ignores the atomics of a thread that is cancelled in ppoll() */
#endif
	open_fixture(&f, ROUTE_UDP, false);
	await_stand_in(&f, 0);
	pthread_cancel(f.thread);
	pthread_join(f.thread, NULL);
	assert_int_equal(f.pair.r->workers[0]->stand_in_fd, -1);
	data.fd = apus_reader_fd(f.reader);
	write_one(&f);
	assert_int_equal(poll(&data, 1, PATIENCE_NS / MSEC), 1);
	route_close(&f.pair);
}

/* Waits without a time limit for the guard, beside the thread that stands in. */
static void *wait_beside(void *waitset)
{
	apus_waitset_wait(waitset, NULL, 0, APUS_INFINITE_NS);
	return NULL;
}

static void a_participant_can_end_during_waits(void **)
{
	struct apus_waitset *second;
	struct fixture f;
	pthread_t beside;

	open_fixture(&f, ROUTE_SHM, true);
	await_stand_in(&f, 0);
	assert_int_equal(apus_waitset_create(&second), 0);
	assert_int_equal(apus_waitset_attach(second, f.data), 0);
	assert_int_equal(apus_waitset_attach(second, f.guard), 0);
	assert_int_equal(pthread_create(&beside, NULL, wait_beside, second), 0);
	usleep(20000); /* the test holds with any delay, but tells most if that thread sleeps by now */
	route_close(&f.pair);
	assert_int_equal(apus_guard_set(f.guard, true), 0);
	pthread_join(f.thread, NULL);
	pthread_join(beside, NULL);
	assert_int_equal(f.taken, 0);
	apus_waitset_destroy(second);
	close_waitset(&f);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_sample_wakes_one_thread),
		cmocka_unit_test(the_worker_receives_after_a_cancelled_wait),
		cmocka_unit_test(a_participant_can_end_during_waits),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
