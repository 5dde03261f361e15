/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the biased lock excludes, lends priority, interrupts only an owner that does not call, and becomes an
 * ordinary lock after its owner's end, after fork() and without membarrier(2).
 *
 * Method: real threads on the real kernel. tests/explore/test_biased_lock.c covers the memory orders.
 */
#include "base/biased_lock.h"
#include "base/clock.h"
#include "base/thread.h"
#include "tests/seccomp.h"

#include <errno.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#define VISITS           200
#define LONG_PATIENCE_NS (100 * APUS_NS_PER_SEC)
/* Below the 950 ms after which the kernel throttles real-time threads, and so frees the owner. */
#define HOG_CPU_NS (500 * APUS_NS_PER_MS)

static struct apus_counter revocations;
static struct apus_biased_lock lock;
static uint64_t sum;
/* All accesses to these flags are seq_cst, and pair with each other. */
static _Atomic bool is_ready, is_done, hog_runs, hog_gave_up;

static void add(void)
{
	apus_biased_lock_take(&lock);
	sum++;
	apus_biased_lock_release(&lock);
}

/* Returns true if the calling thread has got the bias. */
static bool earn(void)
{
	for (int i = 0; i < APUS_BIAS_STREAK; i++)
		add();
	return !apus_biased_lock_is_free(&lock);
}

static int reset(void **)
{
	apus_biased_locks_enable();
	lock = (struct apus_biased_lock){.revocations = &revocations};
	revocations = (struct apus_counter){0};
	sum = 0;
	/* Seq_cst, all: no other thread runs. */
	is_ready = false;
	is_done = false;
	hog_runs = false;
	return 0;
}

static void need_bias(void)
{
	if (!earn())
		skip(); /* the kernel refuses membarrier(2) */
}

static void *add_once(void *unused)
{
	add();
	return unused;
}

static void run(void *(*function)(void *))
{
	pthread_t thread;

	assert_int_equal(pthread_create(&thread, NULL, function, NULL), 0);
	pthread_join(thread, NULL);
}

static void an_idle_owner_is_interrupted_once(void **)
{
	need_bias();
	apus_biased_lock_take(&lock);
	assert_true(apus_lock_is_free(&lock.futex));
	assert_true(apus_biased_lock_is_held(&lock));
	assert_false(apus_biased_lock_try(&lock));
	assert_false(apus_biased_lock_take_within(&lock, APUS_NS_PER_MS));
	apus_biased_lock_release(&lock);
	assert_false(apus_biased_lock_is_held(&lock));
	for (int i = 0; i < 20; i++) {
		run(add_once);
		assert_false(earn()); /* the revocation has raised the price */
	}
	assert_int_equal(apus_counter_get(&revocations), 1);
}

static void *visit(void *patience_ns)
{
	apus_lock_thread.patience_ns = *(int64_t *)patience_ns;
	for (int i = 0; i < VISITS; i++) {
		usleep(200);
		apus_biased_lock_take(&lock);
		sum++;
		lock.doublings = 0;
		apus_biased_lock_release(&lock);
	}
	is_done = true;
	return NULL;
}

/* Adds in a loop beside two visitors. */
static void drive(int64_t patience_ns, bool pauses_inside)
{
	uint64_t count = sum, biased = 0;
	pthread_t visitors[2];

	for (int i = 0; i < 2; i++)
		assert_int_equal(pthread_create(&visitors[i], NULL, visit, &patience_ns), 0);
	for (int joined = 0; joined < 2; count++) {
		apus_biased_lock_take(&lock);
		biased += apus_biased_lock_owner(&lock) != NULL;
		sum++;
		if (pauses_inside && count % 1024 == 0)
			usleep(100);
		apus_biased_lock_release(&lock);
		joined += is_done && pthread_tryjoin_np(visitors[joined], NULL) == 0;
	}
	assert_int_equal(sum, count + 2 * VISITS);
	assert_true(biased > 0);
}

static void no_update_is_lost(void **)
{
	need_bias();
	drive(0, true);
}

static void a_patient_thread_interrupts_no_busy_owner(void **)
{
	need_bias();
	drive(LONG_PATIENCE_NS, false);
	assert_int_equal(apus_counter_get(&revocations), 0);
}

static void *add_patiently(void *unused)
{
	apus_lock_thread.patience_ns = LONG_PATIENCE_NS;
	add();
	return unused;
}

/* Acts as a thread that has approached the lock just before the grant. */
static void *add_without_approach(void *unused)
{
	apus_lock_thread.patience_ns = LONG_PATIENCE_NS;
	apus_lock_take(&lock.futex);
	(void)apus_biased_lock_settle(&lock, INT64_MAX);
	apus_biased_lock_release(&lock);
	is_done = true;
	return unused;
}

static void a_thread_that_missed_the_grant_waits_beside_another(void **)
{
	pthread_t first, second;

	need_bias();
	assert_int_equal(pthread_create(&first, NULL, add_patiently, NULL), 0);
	while (atomic_load(&lock.bias)) /* seq_cst: pairs with B3 */
		usleep(100);
	assert_int_equal(pthread_create(&second, NULL, add_without_approach, NULL), 0);
	while (!is_done && atomic_load(&lock.visitors) < 2) /* seq_cst: only the count matters */
		usleep(100);
	add();
	pthread_join(first, NULL);
	pthread_join(second, NULL);
	assert_int_equal(apus_counter_get(&revocations), 0);
}

static void *earn_and_end(void *unused)
{
	is_ready = earn();
	return unused;
}

static void an_owner_that_has_ended_needs_no_interrupt(void **)
{
	for (int i = 0; i < 1100; i++) { /* more threads than there are records */
		run(earn_and_end);
		if (!is_ready && i == 0)
			skip();
		assert_true(is_ready);
		add();
		assert_true(apus_biased_lock_is_free(&lock));
	}
	assert_int_equal(apus_counter_get(&revocations), 0);
}

static void one_thread_holds_two_locks(void **)
{
	static struct apus_biased_lock other = {.revocations = &revocations};

	need_bias();
	for (int i = 0; i < 4 * APUS_BIAS_STREAK; i++) {
		apus_biased_lock_take(&lock);
		apus_biased_lock_take(&other);
		assert_true(apus_biased_lock_is_held(&lock) && apus_biased_lock_is_held(&other));
		apus_biased_lock_release(&other);
		assert_true(apus_biased_lock_is_held(&lock) && !apus_biased_lock_is_held(&other));
		apus_biased_lock_release(&lock);
	}
	assert_int_equal(apus_counter_get(&revocations), 0);
}

/* --- priority inheritance: three threads share one core ---------------------------------------- */

static void *hold(void *unused)
{
	(void)earn();
	apus_biased_lock_take(&lock);
	is_ready = true;
	while (!hog_runs || !apus_biased_lock_is_wanted(&lock))
		;
	apus_biased_lock_release(&lock);
	return unused;
}

static void *hog(void *unused)
{
	struct timespec used = {0};

	hog_runs = true;
	while (!is_done && used.tv_sec == 0 && used.tv_nsec < HOG_CPU_NS)
		clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
	hog_gave_up = !is_done;
	return unused;
}

static void *wait_for_lock(void *unused)
{
	while (!hog_runs)
		usleep(100);
	add();
	is_done = true;
	return unused;
}

static void a_waiter_lends_the_owner_its_priority(void **state)
{
	pthread_t owner, middle, waiter;
	const int core = sched_getcpu();

	need_bias();
	reset(state);
	if (apus_thread_start("waiter", core, 20, wait_for_lock, NULL, &waiter) != 0)
		skip(); /* SCHED_FIFO is not permitted here */
	assert_int_equal(apus_thread_start("owner", core, 0, hold, NULL, &owner), 0);
	while (!is_ready)
		usleep(100);
	assert_int_equal(apus_thread_start("hog", core, 10, hog, NULL, &middle), 0);
	pthread_join(waiter, NULL);
	pthread_join(middle, NULL);
	pthread_join(owner, NULL);
	assert_false(hog_gave_up);
	assert_int_equal(apus_counter_get(&revocations), 1);
}

/* --- in a child process, whose exit code says which step failed -------------------------------- */

static void in_child(int (*function)(void))
{
	const pid_t child = fork();
	int status;

	if (child == 0)
		_exit(function());
	assert_int_equal(waitpid(child, &status, 0), child);
	if (status == 77 << 8)
		skip();
	assert_int_equal(status, 0);
}

/* The waiter finds the owner inside, and needs the owner's present thread id to sleep on the gate. */
static int hand_over(void)
{
	pthread_t waiter;

	apus_biased_lock_take(&lock);
	if (!apus_biased_lock_owner(&lock) || pthread_create(&waiter, NULL, add_once, NULL) != 0)
		return 1;
	while (!atomic_load(&lock.gate.word)) /* seq_cst: pairs with G1 */
		usleep(100);
	if ((atomic_load(&lock.gate.word) & FUTEX_TID_MASK) != (uint32_t)gettid()) /* likewise */
		return 2;
	apus_biased_lock_release(&lock);
	return pthread_join(waiter, NULL);
}

static int after_fork(void)
{
	add();
	if (!apus_biased_lock_is_free(&lock) || apus_counter_get(&revocations))
		return 3;
	return earn() ? hand_over() : 4;
}

static void a_child_has_an_ordinary_lock(void **)
{
	need_bias();
	in_child(after_fork);
	assert_false(apus_biased_lock_is_free(&lock));
}

static int refused_from_the_start(void)
{
	if (!refuse_system_call(SYS_membarrier))
		return 77;
	apus_biased_locks_enable();
	return earn();
}

static int refused_later(void)
{
	int rc;

	if (!earn() || !refuse_system_call(SYS_membarrier))
		return 77;
	rc = hand_over();
	lock.doublings = 0;
	return rc ? rc : earn() ? 3 : 0;
}

static void a_refused_membarrier_leaves_an_ordinary_lock(void **)
{
	in_child(refused_from_the_start);
	in_child(refused_later);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(an_idle_owner_is_interrupted_once, reset),
		cmocka_unit_test_setup(no_update_is_lost, reset),
		cmocka_unit_test_setup(a_patient_thread_interrupts_no_busy_owner, reset),
		cmocka_unit_test_setup(a_thread_that_missed_the_grant_waits_beside_another, reset),
		cmocka_unit_test_setup(an_owner_that_has_ended_needs_no_interrupt, reset),
		cmocka_unit_test_setup(one_thread_holds_two_locks, reset),
		cmocka_unit_test_setup(a_waiter_lends_the_owner_its_priority, reset),
		cmocka_unit_test_setup(a_child_has_an_ordinary_lock, reset),
		cmocka_unit_test_setup(a_refused_membarrier_leaves_an_ordinary_lock, reset),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
