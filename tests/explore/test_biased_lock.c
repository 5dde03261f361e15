/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the biased lock excludes, orders its data and leaves no sleeper behind, in every order of its
 * operations that the memory model allows.
 *
 * Method: base/biased_lock.c is compiled with the explorer's atomics, and with small models of the futex and
 * the system calls. Each thread adds to a word that the explorer watches for races. A thread that would sleep
 * on a futex ends instead; the orders in which it comes after the release are explored anyway. Weakening
 * the barrier, the releases and the acquires shows that the scenes can find a fault.
 */
#include "explore.h"

#include "base/clock.h"
#include "base/lock.h"

#include <errno.h>
#include <linux/membarrier.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cmocka.h>

/* --- the explorer's atomics. It knows a word by its address, so the width does not matter. ---- */

#define ORDER(order)                                         \
	((order) == memory_order_relaxed   ? EXPLORE_relaxed \
	 : (order) == memory_order_acquire ? EXPLORE_acquire \
	 : (order) == memory_order_release ? EXPLORE_release \
					   : EXPLORE_seq_cst)
#define OP(kind, word, value, expected, order)                                         \
	explore_op(__func__, EXPLORE_##kind, (const void *)(word), (uintptr_t)(value), \
		   (uintptr_t)(expected), ORDER(order))
#define VALUE_OF(word) typeof((void)0, *(word))

#undef atomic_load_explicit
#undef atomic_load
#undef atomic_store_explicit
#undef atomic_store
#undef atomic_compare_exchange_strong
#undef atomic_fetch_add_explicit
#undef atomic_fetch_sub_explicit
#define atomic_load_explicit(word, order)         ((VALUE_OF(word))OP(LOAD, word, 0, 0, order))
#define atomic_load(word)                         atomic_load_explicit(word, memory_order_seq_cst)
#define atomic_store_explicit(word, value, order) ((void)OP(STORE, word, value, 0, order))
#define atomic_store(word, value)                 atomic_store_explicit(word, value, memory_order_seq_cst)
/* The explorer's own failure is relaxed, so a load decides first. */
#define atomic_compare_exchange_strong(word, expected, value) \
	(atomic_load(word) == *(expected) &&                  \
	 OP(REPLACE, word, value, *(expected), memory_order_seq_cst))
/* Only the count of visitors uses these, and that is a hint. */
#define atomic_fetch_add_explicit(word, value, order) ((void)0)
#define atomic_fetch_sub_explicit(word, value, order) ((void)0)

/* --- threads, futexes and system calls --------------------------------------------------------- */

static void *specific[EXPLORE_THREADS];
static struct apus_lock *slept_on[EXPLORE_THREADS];
static int64_t clock_ns[EXPLORE_THREADS];

static uint32_t model_id(void)
{
	return (uint32_t)explore_thread() + 1;
}

static bool model_try(struct apus_lock *futex)
{
	return OP(REPLACE, &futex->word, model_id(), 0, memory_order_seq_cst);
}

static void model_release(struct apus_lock *futex)
{
	atomic_store_explicit(&futex->word, 0, memory_order_release);
}

/* The kernel reads the latest value. */
static void model_take(struct apus_lock *futex)
{
	while (!model_try(futex)) {
		if (!OP(OR, &futex->word, 0, 0, memory_order_seq_cst))
			continue;
		slept_on[explore_thread()] = futex;
		explore_end_thread();
	}
}

static long model_membarrier(void)
{
	if (explore_thread() >= 0)
		OP(MEMBARRIER, NULL, 0, 0, memory_order_seq_cst);
	return 0;
}

#define __builtin_thread_pointer()         ((void *)&specific[explore_thread()])
#define pthread_getspecific(key)           specific[explore_thread()]
#define pthread_setspecific(key, value)    model_set(value)
#define syscall(...)                       model_membarrier()
#define apus_mono_now()                    ((struct apus_mono){clock_ns[explore_thread()]++})
#define apus_thread_id()                   model_id()
#define apus_lock_try(futex)               model_try(futex)
#define apus_lock_take(futex)              model_take(futex)
#define apus_lock_take_within(futex, time) model_try(futex)
#define apus_lock_release(futex)           model_release(futex)
#define apus_lock_hand_over(futex)         model_release(futex)
#define apus_lock_is_free(futex)           true
#define apus_lock_is_held(futex)           false
#define apus_lock_waiters(futex)           0
#define apus_lock_nap(ns)                  ((void)0)
#define apus_cpu_relax()                   ((void)0)
#define APUS_BIAS_STREAK                   1
#define YIELD_SPINS                        0
#define OWNERS_MAX                         3

static int model_set(void *value)
{
	specific[explore_thread()] = value;
	return 0;
}

thread_local struct apus_lock_thread apus_lock_thread;

#include "base/biased_lock.c" /* NOLINT(bugprone-suspicious-include) */

/* --- scenes ------------------------------------------------------------------------------------ */

/* Each letter is a step of a thread. t: take, y: try, n: enter only by a bias, v: ask patiently and take,
 * e: the thread ends. T: take, and let the release grant the bias. Thread 0 begins with the bias. */
struct scene {
	const char *name, *steps[EXPLORE_THREADS];
};

static const struct scene *scene;
static struct apus_biased_lock lock;
static struct apus_counter revocations;
static apus_shm_word sum;
static uint64_t added[EXPLORE_THREADS];

static void begin(void)
{
	memset(&lock, 0, sizeof(lock));
	memset(specific, 0, sizeof(specific));
	memset(slept_on, 0, sizeof(slept_on));
	memset(clock_ns, 0, sizeof(clock_ns));
	memset(added, 0, sizeof(added));
	lock.revocations = &revocations;
	specific[0] = &owners[0];
	atomic_store(&has_barrier, true);
	atomic_store(&owners[0].id, 1);
	atomic_store(&owners[0].thread, &specific[0]);
	atomic_store(&lock.owner, &owners[0]);
	atomic_store(&lock.bias, &owners[0]);
	explore_watch(&sum);
}

static void play(void)
{
	for (const char *step = scene->steps[explore_thread()]; *step; step++) {
		if (*step == 'e') {
			free_record(specific[explore_thread()]);
			return;
		}
		if (*step == 'v')
			(void)apus_biased_lock_ask(&lock, 2);
		if (*step != 'y' && *step != 'n')
			apus_biased_lock_take(&lock);
		else if (!(*step == 'y' ? apus_biased_lock_try : apus_biased_lock_enter)(&lock))
			continue;
		apus_shm_store(&sum, apus_shm_load(&sum, relaxed) + 1, relaxed);
		added[explore_thread()]++;
		lock.doublings = *step == 'T' ? 0 : DOUBLINGS_MAX;
		apus_biased_lock_release(&lock);
	}
}

static void end(void)
{
	const bool has_gate_sleeper =
		slept_on[0] == &lock.gate || slept_on[1] == &lock.gate || slept_on[2] == &lock.gate;

	explore_check(apus_shm_load(&sum, relaxed) == added[0] + added[1] + added[2],
		      "an update is lost");
	explore_check(!atomic_load(&lock.gate.word), "a thread sleeps on the gate for ever");
	explore_check(has_gate_sleeper || !atomic_load(&lock.futex.word),
		      "the futex is left taken");
}

enum { REVOKES, ENDS };

static const struct scene scenes[] = {
	[REVOKES] = {"a thread revokes the bias", {"nn", "t"}},
	[ENDS] = {"the owner ends", {"ne", "t"}},
	{"the owner loses the bias, and takes the futex", {"t", "t"}},
	{"a thread tries twice", {"n", "yy"}},
	{"a thread asks first", {"n", "v"}},
	{"the owner earns the bias again", {"Tn", "t"}},
	{"the bias passes on, while the former owner enters", {"n", "Tn"}},
	{"the record of an owner passes on", {"e", "Tn"}},
};

static struct explore_result explore_scene(const struct scene *s)
{
	struct explore_program program = {s->name, begin, .end = end};

	scene = s;
	for (int i = 0; i < EXPLORE_THREADS; i++)
		program.thread[i] = s->steps[i] ? play : NULL;
	return explore(&program);
}

static void test_holds(void **)
{
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(scenes); i++) {
		const struct explore_result r = explore_scene(&scenes[i]);

		print_message("%s: %llu states\n", scenes[i].name, (unsigned long long)r.states);
		if (r.failed)
			fail_msg("%s: %s", scenes[i].name, r.why);
		assert_true(r.states > 100);
	}
}

static void test_broken(void **)
{
	static const struct {
		int scene;
		const char *function;
		enum explore_kind kind;
	} variants[] = {
		{REVOKES, "model_membarrier", EXPLORE_MEMBARRIER},
		{REVOKES, "apus_biased_lock_leave", EXPLORE_STORE},
		{REVOKES, "is_inside", EXPLORE_LOAD},
		{REVOKES, "apus_biased_lock_yield", EXPLORE_REPLACE},
		{REVOKES, "apus_biased_lock_owner", EXPLORE_LOAD},
		{ENDS, "free_record", EXPLORE_STORE},
		{ENDS, "id_of", EXPLORE_LOAD},
	};
	int unnoticed = 0;

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(variants); i++) {
		struct explore_result r;

		explore_weaken(variants[i].function, variants[i].kind, EXPLORE_relaxed);
		r = explore_scene(&scenes[variants[i].scene]);
		explore_weaken(NULL, EXPLORE_LOAD, EXPLORE_relaxed);
		print_message("%s weaker: %s\n", variants[i].function, r.failed ? r.why : "holds");
		unnoticed += !r.failed;
	}
	assert_int_equal(unnoticed, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_holds),
		cmocka_unit_test(test_broken),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
