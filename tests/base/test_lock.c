/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the lock excludes, and a real-time waiter lends its priority to a preempted holder.
 *
 * Method: threads add to one plain counter. Then three threads share one core: an ordinary holder, a
 * real-time thread that never yields, and a waiter of higher priority. The waiter can get the lock
 * before the second thread gives up only if the holder runs with the waiter's priority.
 */
#include "base/clock.h"
#include "base/lock.h"
#include "base/thread.h"

#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <unistd.h>

#include <cmocka.h>

#define THREADS 4
#define ROUNDS  20000
/* Below the 950 ms after which the kernel throttles real-time threads, and so frees the holder. */
#define HOG_CPU_NS (500 * APUS_NS_PER_MS)

static struct apus_lock lock;
static uint64_t sum;
/* All accesses to these flags are seq_cst, and pair with each other. */
static _Atomic bool held, hog_runs, waiter_done, hog_gave_up;

static void *add(void *unused)
{
	for (int i = 0; i < ROUNDS; i++) {
		apus_lock_take(&lock);
		sum++;
		if (i % 1000 == 0)
			usleep(200); /* sends the others to the kernel */
		apus_lock_release(&lock);
	}
	return unused;
}

static void no_update_is_lost(void **state)
{
	pthread_t threads[THREADS];

	(void)state;
	for (int i = 0; i < THREADS; i++)
		assert_int_equal(pthread_create(&threads[i], NULL, add, NULL), 0);
	for (int i = 0; i < THREADS; i++)
		pthread_join(threads[i], NULL);
	assert_int_equal(sum, THREADS * ROUNDS);
	assert_int_equal(apus_thread_id(), gettid());
	assert_true(apus_lock_is_free(&lock));
	assert_false(apus_lock_waiters(&lock));
}

static void *hold(void *unused)
{
	apus_lock_take(&lock);
	held = true;
	while (!hog_runs)
		;
	apus_lock_release(&lock);
	return unused;
}

static void *hog(void *unused)
{
	struct timespec used = {0};

	hog_runs = true;
	while (!waiter_done && used.tv_sec == 0 && used.tv_nsec < HOG_CPU_NS)
		clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
	hog_gave_up = !waiter_done;
	return unused;
}

static void *wait_for_lock(void *unused)
{
	while (!hog_runs)
		usleep(100);
	apus_lock_take(&lock);
	apus_lock_release(&lock);
	waiter_done = true;
	return unused;
}

static void a_waiter_lends_its_priority(void **state)
{
	pthread_t holder, middle, waiter;
	int core = sched_getcpu();

	(void)state;
	if (apus_thread_start("waiter", core, 20, wait_for_lock, NULL, &waiter) != 0)
		skip(); /* SCHED_FIFO is not permitted here */
	assert_int_equal(apus_thread_start("holder", core, 0, hold, NULL, &holder), 0);
	while (!held)
		usleep(100);
	assert_int_equal(apus_thread_start("hog", core, 10, hog, NULL, &middle), 0);
	pthread_join(waiter, NULL);
	pthread_join(middle, NULL);
	pthread_join(holder, NULL);
	assert_false(hog_gave_up);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(no_update_is_lost),
		cmocka_unit_test(a_waiter_lends_its_priority),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
