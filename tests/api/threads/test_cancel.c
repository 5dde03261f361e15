/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: pthread_cancel() ends a thread only where a call waits, and all handles stay usable.
 * Method: a thread that has cancelled itself ends at the first cancellation point that a call leaves
 * open. Other threads are cancelled in their sleep.
 */
#include "tests/api/defaults/support.h"

#include <pthread.h>

static struct apus_participant *sender, *receiver;
static struct apus_writer *writer;
static struct apus_reader *reader;
static struct apus_condition *has_data;
static struct apus_waitset *waitset;

static void open_all(const char *shm)
{
	sender = join("shm", shm);
	receiver = join("shm", shm);
	writer = writer_on(sender, 0);
	reader = reader_on(receiver, 0);
	assert_int_equal(apus_reader_read_condition(reader, NULL, &has_data), 0);
	assert_int_equal(apus_waitset_create(&waitset), 0);
	assert_int_equal(apus_waitset_attach(waitset, has_data), 0);
	while (apus_writer_matched(writer) == 0)
		sched_yield();
}

static void close_all(void)
{
	apus_waitset_destroy(waitset);
	apus_condition_destroy(has_data);
	apus_writer_destroy(writer);
	apus_reader_destroy(reader);
	apus_participant_destroy(sender);
	apus_participant_destroy(receiver);
}

static bool visit(const struct apus_endpoint_info *, void *)
{
	pthread_testcancel();
	return true;
}

static void *run_cancelled(void *shm)
{
	struct order order;
	int state;

	pthread_cancel(pthread_self());
	open_all(shm);
	assert_true(apus_reader_fd(reader) >= 0 && apus_waitset_fd(waitset) >= 0);
	assert_true(apus_reader_fd(reader_on(sender, 0)) >= 0);
	for (uint32_t i = 0; i < 10; i++) {
		put(writer, i);
		while (apus_waitset_wait(waitset, NULL, 0, 0) != 1)
			sched_yield();
		assert_int_equal(apus_take_next(reader, &order, NULL, NULL), 1);
	}
	assert_true(apus_reader_set_filter(reader, "number > 3", NULL, 0, NULL) >= 0);
	apus_writer_set_strength(writer, 3);
	apus_visit_endpoints(sender, visit, NULL);
	apus_participant_dispatch(receiver);
	apus_log_flush();
	close_all();
	pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &state);
	return state == PTHREAD_CANCEL_ENABLE ? shm : NULL;
}

static void calls_that_do_not_wait_run_to_their_end(void **)
{
	static char modes[][5] = {"auto", "off"};
	pthread_t thread;
	void *result;

	for (int i = 0; i < 2; i++) {
		assert_int_equal(pthread_create(&thread, NULL, run_cancelled, modes[i]), 0);
		pthread_join(thread, &result);
		assert_ptr_equal(result, modes[i]);
	}
}

static void *wait_for_data(void *set)
{
	if (set)
		apus_waitset_wait(set, NULL, 0, PATIENCE_NS);
	else
		apus_reader_wait(reader, PATIENCE_NS);
	return NULL;
}

static void handles_work_after_a_cancelled_wait(void **)
{
	pthread_t thread;
	void *result;

#ifdef __SANITIZE_THREAD__
	skip(); /* ThreadSanitizer ignores the atomics of a thread that is cancelled in ppoll() */
#endif
	open_all("auto");
	for (uint32_t i = 0; i < 12; i++) {
		assert_int_equal(
			pthread_create(&thread, NULL, wait_for_data, i % 2 ? waitset : NULL), 0);
		usleep(32u << i);
		pthread_cancel(thread);
		pthread_join(thread, &result);
		assert_ptr_equal(result, PTHREAD_CANCELED);
		put(writer, i);
		assert_int_equal(apus_waitset_wait(waitset, NULL, 0, PATIENCE_NS), 1);
		expect_sample(reader, i);
	}
	close_all();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(calls_that_do_not_wait_run_to_their_end),
		cmocka_unit_test(handles_work_after_a_cancelled_wait),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
