/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a first reader makes no write wait for a mapping, and a loop's own stalls show in its gauge.
 * Method: the calls that map memory are wrapped, and count if their thread holds the writer's worker lock.
 */
#include "tests/api/defaults/support.h"

#include <sys/mman.h>

#define WRITERS  4
#define STALL_US 30000

static struct apus_dp_worker *_Atomic watched;
static atomic_int calls, calls_under_lock;

void *__real_mmap64(void *at, size_t bytes, int access, int flags, int fd, off_t offset);
void *__wrap_mmap64(void *at, size_t bytes, int access, int flags, int fd, off_t offset);
int __real_munmap(void *at, size_t bytes);
int __wrap_munmap(void *at, size_t bytes);

static void count_call(void)
{
	struct apus_dp_worker *worker = watched;

	calls += worker != NULL;
	calls_under_lock += worker && apus_biased_lock_is_held(&worker->turn.lock);
}

void *__wrap_mmap64(void *at, size_t bytes, int access, int flags, int fd, off_t offset)
{
	count_call();
	return __real_mmap64(at, bytes, access, flags, fd, offset);
}

int __wrap_munmap(void *at, size_t bytes)
{
	count_call();
	return __real_munmap(at, bytes);
}

static void join_declared_writers(const char *growth, uint32_t max_samples)
{
	struct apus_participant *loop = join("memory.growth", growth), *observer;
	struct apus_writer *writers[WRITERS];
	struct apus_qos qos;

	apus_qos_writer_default(&qos);
	qos.max_sample_bytes = 128;
	qos.max_samples = max_samples;
	qos.max_instances = 1;
	qos.max_matches = 16;
	for (uint32_t i = 0; i < WRITERS; i++)
		writers[i] = make_writer(loop, topic_name(2 * i), &order_type, qos);
	put(writers[0], 1);
	observer = join(NULL, NULL);
	calls = calls_under_lock = 0;
	watched = writers[0]->worker;
	for (uint32_t i = 0; i < WRITERS; i++) {
		struct apus_reader *reader = reader_on(observer, 2 * i);

		assert_int_equal(apus_writer_wait_matched(writers[i], 1, PATIENCE_NS), 0);
		put(writers[i], 2);
		expect_sample(reader, 2);
	}
	watched = NULL;
	assert_int_equal(participant_stat(loop, "shm.matches"), WRITERS);
	assert_true(calls > 0);
	assert_int_equal(calls_under_lock, 0);
	assert_int_equal(apus_participant_destroy(observer) | apus_participant_destroy(loop), 0);
}

static void a_first_reader_maps_nothing_under_the_worker_lock(void **)
{
	join_declared_writers("on", 1);
	join_declared_writers("on", 4000);
	join_declared_writers("off", 1);
}

/* Each letter is a step of a driven loop: a poll, a wait that times out, or a stall. */
static void expect_stall_to_show(const char *steps)
{
	struct apus_participant *p = join("worker.mode", "driven");
	struct apus_reader *reader = reader_on(p, 0);

	for (const char *step = steps; *step; step++)
		if (*step == 'p')
			assert_true(apus_worker_poll(p, 0) >= 0);
		else if (*step == 'w')
			assert_int_equal(apus_reader_wait(reader, 5 * APUS_NS_PER_MS),
					 APUS_ETIMEDOUT);
		else
			usleep(STALL_US);
	if (participant_stat(p, "worker.longest_gap_ns") < STALL_US * APUS_NS_PER_US / 2)
		fail_msg("the stall in %s is no gap", steps);
	assert_int_equal(apus_participant_destroy(p), 0);
}

static void a_stall_beside_a_wait_is_a_gap(void **)
{
	expect_stall_to_show("pwsp");
	expect_stall_to_show("pswp");
	expect_stall_to_show("pwswp");
	expect_stall_to_show("wwwsww");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(a_first_reader_maps_nothing_under_the_worker_lock,
				       begin_logging),
		cmocka_unit_test_setup(a_stall_beside_a_wait_is_a_gap, begin_logging),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
