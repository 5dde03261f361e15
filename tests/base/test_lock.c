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
#include "base/lock_share.h"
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

static void no_update_is_lost(void **)
{
	pthread_t threads[THREADS];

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

static void a_waiter_lends_its_priority(void **)
{
	pthread_t holder, middle, waiter;
	int core = sched_getcpu();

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

/* Two threads whose calls take 1 us and always collide, for 20 slices of made-up time. Thread 0
 * pauses for `pause_ns` after every `burst` calls. Returns how often they are told to sleep. */
static int count_sleeps(int burst, int64_t pause_ns)
{
	struct apus_lock_share share = {0};
	struct apus_lock_habit habits[2] = {0};
	int64_t resume_ns = 0;
	int sleeps = 0, calls = 0;

	for (int64_t now_ns = 1000; now_ns < 20 * (int64_t)APUS_LOCK_SLICE_NS; now_ns += 1100) {
		for (uint32_t i = 0; i < 2 && now_ns >= resume_ns; i++) {
			habits[i].calls++;
			if (apus_lock_share_collide(&share, &habits[i], i + 1, now_ns)) {
				habits[i].slice_ns = now_ns;
				sleeps++;
			}
			habits[i].taken_ns = now_ns;
			habits[i].released_ns = now_ns + 1000;
		}
		if (now_ns < resume_ns)
			habits[1].calls += burst == 1 ? 4 : 0; /* it floods beside single calls */
		else if (++calls % burst == 0)
			resume_ns = now_ns + pause_ns;
	}
	return sleeps;
}

static void only_two_floods_share_by_time(void **)
{
	assert_in_range(count_sleeps(1, 0), 15, 40);
	assert_int_equal(count_sleeps(1, 10000), 0);
	assert_int_equal(count_sleeps(100, 100000), 0);
}

static void *take_for_a_moment(void *unused)
{
	return apus_lock_take_within(&lock, 1000000) ? &lock : unused;
}

static void a_timed_take_gives_up(void **)
{
	pthread_t thread;
	void *taken;

	assert_true(apus_lock_take_within(&lock, 0));
	assert_false(apus_lock_take_within(&lock, 1000000));
	assert_int_equal(pthread_create(&thread, NULL, take_for_a_moment, NULL), 0);
	pthread_join(thread, &taken);
	assert_null(taken);
	apus_lock_release(&lock);
	assert_true(apus_lock_is_free(&lock));
}

static void *take_once(void *unused)
{
	apus_lock_take(&lock);
	apus_lock_release(&lock);
	return unused;
}

/* A thread that only napped could starve. */
static void a_waiter_among_others_queues_in_the_end(void **)
{
	pthread_t thread;

	apus_lock_take(&lock);
	/* Seq_cst, all three: they pair with the waiter's accesses. The count stands for other waiters. */
	atomic_fetch_add(&lock.waiters, APUS_LOCK_CROWD);
	assert_int_equal(pthread_create(&thread, NULL, take_once, NULL), 0);
	while (!(atomic_load(&lock.word) & FUTEX_WAITERS))
		usleep(100);
	apus_lock_release(&lock);
	pthread_join(thread, NULL);
	assert_int_equal(atomic_fetch_sub(&lock.waiters, APUS_LOCK_CROWD), APUS_LOCK_CROWD);
	assert_true(apus_lock_is_free(&lock));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(no_update_is_lost),
		cmocka_unit_test(a_waiter_lends_its_priority),
		cmocka_unit_test(only_two_floods_share_by_time),
		cmocka_unit_test(a_timed_take_gives_up),
		cmocka_unit_test(a_waiter_among_others_queues_in_the_end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
