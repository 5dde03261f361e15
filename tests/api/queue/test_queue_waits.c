/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: no way to wait for an event queue misses an event, with driven or threaded workers.
 * Method: a thread writes each sample only once the previous one has been taken, so a missed wake-up stops the test.
 * The receiving thread never polls its worker.
 */
#include "tests/api/queue/support.h"

#include <poll.h>
#include <pthread.h>
#include <semaphore.h>

#define ROUNDS 200

static struct rig rig;
static struct apus_writer *writer;
static struct apus_waitset *waitset;
static struct apus_condition *condition;
static sem_t taken;

static void spin(void)
{
	usleep(10);
}

static void sleep_in_call(void)
{
	assert_int_equal(apus_event_queue_wait(rig.queue, PATIENCE), 0);
}

static void sleep_on_descriptor(void)
{
	struct pollfd readable = {apus_event_queue_fd(rig.queue), POLLIN};

	assert_int_equal(poll(&readable, 1, (int)(PATIENCE / MSEC)), 1);
}

static void sleep_in_waitset(void)
{
	struct apus_condition *ready;

	if (!waitset) {
		assert_int_equal(apus_waitset_create(&waitset), 0);
		assert_int_equal(apus_event_queue_condition(rig.queue, &condition), 0);
		assert_int_equal(apus_waitset_attach(waitset, condition), 0);
	}
	assert_int_equal(apus_waitset_wait(waitset, &ready, 1, PATIENCE), 1);
}

/* The pauses vary, so that samples meet the receiver before, in and after its sleep. */
static void *write_in_turns(void *)
{
	int rc = apus_writer_wait_matched(writer, 1, PATIENCE);

	for (uint32_t i = 0; i < ROUNDS && rc == 0; i++) {
		if (i % 4)
			usleep(i % 50 == 1 ? 5000 : i);
		rc = apus_write(writer, &(struct tick){i % 3, i});
		sem_wait(&taken);
	}
	return rc == 0 ? &rig : nullptr;
}

static void run(enum route route, const char *mode, void (*await)(void))
{
	const char *const settings[] = {"worker.mode", "spawned", nullptr};
	const char *const own[] = {"worker.mode", mode, nullptr};
	pthread_t thread;
	void *result;

	rig = (struct rig){};
	route_open(&rig.pair, route, 4, settings);
	apus_participant_destroy(rig.pair.r);
	rig.pair.r = route_participant(&rig.pair, 4, own);
	assert_int_equal(apus_event_queue_create(rig.pair.r, &rig.queue), 0);
	rig_member(&rig, "Waits", &tick_types[1], keep_all());
	assert_int_equal(apus_event_queue_wait(rig.queue, MSEC), APUS_ETIMEDOUT);
	writer = rig_writer(&rig, "Waits", &tick_types[1], keep_all());
	assert_int_equal(sem_init(&taken, 0, 0), 0);
	assert_int_equal(pthread_create(&thread, nullptr, write_in_turns, nullptr), 0);
	for (const int64_t end = route_now() + 2 * PATIENCE; !rig_try(&rig); await())
		assert_true(route_now() < end);
	for (uint32_t i = 0; i < ROUNDS; i++) {
		const struct apus_event *e;

		for (const int64_t end = route_now() + PATIENCE; !(e = rig_try(&rig)); await())
			assert_true(route_now() < end);
		assert_int_equal(((const struct tick *)e->value)->number, i);
		sem_post(&taken);
	}
	assert_int_equal(pthread_join(thread, &result), 0);
	assert_non_null(result);
	apus_waitset_destroy(waitset);
	apus_condition_destroy(condition);
	condition = nullptr;
	waitset = nullptr;
	route_close(&rig.pair);
}

static void each_event_ends_a_wait(void **state)
{
	void (*const *await)(void) = *state;

	run(ROUTE_SHM, "spawned", *await);
	run(ROUTE_SHM, "driven", *await);
	run(ROUTE_UDP, "spawned", *await);
	run(ROUTE_UDP, "driven", *await);
}

int main(void)
{
	static void (*ways[])(void) = {spin, sleep_in_call, sleep_on_descriptor, sleep_in_waitset};
	const struct CMUnitTest tests[] = {
		{"takes alone", each_event_ends_a_wait, .initial_state = &ways[0]},
		{"apus_event_queue_wait()", each_event_ends_a_wait, .initial_state = &ways[1]},
		{"a descriptor", each_event_ends_a_wait, .initial_state = &ways[2]},
		{"a waitset", each_event_ends_a_wait, .initial_state = &ways[3]},
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
