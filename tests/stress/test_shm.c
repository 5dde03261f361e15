/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: processes that share rings may be killed at any instant. A writer whose readers die gets every slot back
 * once and goes on serving the living, who miss nothing; readers of a writer that dies have in order what it had
 * published, whole, and their memory stays valid.
 * Method: ROUNDS rounds of each. The writer's payload and cells go to the readers as memfds that only it can write,
 * through a socket; the reader to die gets SIGKILL after a random time of up to some milliseconds. Each payload is
 * a number repeated, so that a torn one shows.
 */
#include "shm/link.h"
#include "tests/shm/log_ends.h"
#include "tests/stress/pool.h"

#include <apus/core.h>

#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#define SLOTS   40
#define WORDS   32 /* of a payload */
#define READERS 2
#define ROUNDS  150

/* The writer's view of one reader. */
struct reader {
	pid_t pid;
	int socket; /* to the reader, -1: none */
	int pidfd;
	struct apus_shm_segment page;
};

static struct apus_shm_pool pool;
static struct apus_shm_segment cells;
static struct log_writer out;
static char directory[64];

static void nap(long us)
{
	struct timespec ts = {us / 1000000, us % 1000000 * 1000};

	nanosleep(&ts, NULL);
}

/* --- a reader's process -------------------------------------------------------------------------- */

/* Whole and of this number? */
static void check_payload(const void *slots, uint64_t slot, uint64_t number)
{
	const volatile uint64_t *w =
		(const volatile uint64_t *)((const char *)slots + slot * pool.slot_bytes);

	if (slot >= SLOTS)
		_exit(3);
	for (int i = 0; i < WORDS; i++)
		if (w[i] != number)
			_exit(4);
}

/* Takes everything in order; exits with 0 at the end of the stream, else with what was wrong. */
static void consume(const void *slots, struct apus_shm_log_reader in)
{
	struct log_record d;

	for (uint64_t next = 1; !in.broken;) {
		if (!log_take(&in, &d)) {
			sched_yield();
			continue;
		}
		if (d.number != next++)
			_exit(7);
		if (d.slot == LOG_NO_SLOT)
			_exit(0);
		check_payload(slots, d.slot, d.number);
		apus_shm_retain(&in, (uint32_t)d.ticket, false);
	}
	_exit(5);
}

static void reader_main(int idx)
{
	struct apus_shm_message m;
	void *slots, *log, *page;
	int fd = apus_shm_connect(directory, "writer"), self = apus_shm_self();

	alarm(100);
	if (fd < 0 || self < 0 || apus_shm_send(fd, "reader", 6, &self, 1) != 0)
		_exit(1);
	while (apus_shm_receive(fd, &m) == APUS_EAGAIN)
		sched_yield();
	if (m.fd_count != 3 ||
	    apus_shm_map(m.fds[0], (size_t)SLOTS * pool.slot_bytes, false, &slots) != 0 ||
	    apus_shm_map(m.fds[1], apus_shm_log_bytes(log_shape), false, &log) != 0 ||
	    apus_shm_map(m.fds[2], sizeof(struct log_page), true, &page) != 0)
		_exit(2);
	consume(slots, log_reader(log, page, idx));
}

/* --- the writer's -------------------------------------------------------------------------------- */

static void start_reader(struct reader *r, int idx, int listener)
{
	struct apus_shm_message m;
	int fds[3];

	r->pid = fork();
	assert_true(r->pid >= 0);
	if (r->pid == 0)
		reader_main(idx);
	assert_int_equal(apus_shm_segment_create(sizeof(struct log_page), APUS_SHM_OWN, &r->page),
			 0);
	log_join(&out, r->page.base, idx, true);
	while ((r->socket = apus_shm_accept(listener)) < 0)
		nap(100);
	while (apus_shm_receive(r->socket, &m) == APUS_EAGAIN)
		nap(100);
	assert_int_equal(m.fd_count, 1);
	r->pidfd = m.fds[0];
	fds[0] = pool.segment.fd;
	fds[1] = cells.fd;
	fds[2] = r->page.fd;
	assert_int_equal(apus_shm_send(r->socket, "memory", 6, fds, 3), 0);
}

static void slot_back(void *user, uint32_t slot)
{
	(void)user;
	apus_shm_pool_release(&pool, slot);
}

static void begin_log(void)
{
	apus_shm_segment_destroy(&cells);
	assert_int_equal(
		apus_shm_segment_create(apus_shm_log_bytes(log_shape), APUS_SHM_OWN, &cells), 0);
	assert_int_equal(apus_shm_seal(&cells), 0);
	log_writer_init(&out, cells.base, LOG_CELLS, slot_back, NULL);
}

static void end_reader(struct reader *r, int idx)
{
	log_leave(&out, idx);
	apus_shm_segment_destroy(&r->page);
	close(r->socket);
	close(r->pidfd);
	memset(r, 0, sizeof(*r));
}

/* Gives one sample to all the readers there are; waits for those that are alive. */
static void publish(struct reader *readers, uint64_t number)
{
	uint32_t slot = apus_shm_pool_acquire(&pool);
	uint64_t *payload;

	assert_int_not_equal(slot, APUS_SHM_NO_SLOT);
	payload = apus_shm_pool_slot(&pool, slot);
	for (int i = 0; i < WORDS; i++)
		payload[i] = number;
	for (uint64_t left = out.log.present; left; left &= out.log.present) {
		const uint64_t served = log_put(&out, left, number, slot);
		int idx;

		if (served)
			apus_shm_pool_hold(&pool, slot);
		if (!(left &= ~served))
			break;
		idx = __builtin_ctzll(left);
		sched_yield();
		if (apus_shm_is_dead(readers[idx].pidfd)) {
			waitpid(readers[idx].pid, NULL, 0);
			end_reader(&readers[idx], idx);
		}
	}
	apus_shm_pool_release(&pool, slot);
}

/* One reader is killed while the writer serves both; the other must have had everything. */
static void kill_a_reader(int listener)
{
	struct reader readers[READERS] = {0};
	uint64_t number = 0, until = 400 + (uint64_t)(rand() % 400);
	uint64_t kill_at = (uint64_t)rand() % until;
	int status, victim = rand() % READERS;

	begin_log();
	for (int i = 0; i < READERS; i++)
		start_reader(&readers[i], i, listener);
	while (number < until) {
		publish(readers, ++number);
		if (number == kill_at)
			kill(readers[victim].pid, SIGKILL);
	}
	for (int i = 0; i < READERS; i++) {
		struct reader *r = &readers[i];

		if (!r->pid)
			continue;
		while (!log_put(&out, 1u << i, number + 1, LOG_NO_SLOT) &&
		       !apus_shm_is_dead(r->pidfd))
			sched_yield();
		assert_int_equal(waitpid(r->pid, &status, 0), r->pid);
		if (i == victim)
			assert_true(WIFSIGNALED(status) || WEXITSTATUS(status) == 0);
		else if (!WIFEXITED(status) || WEXITSTATUS(status) != 0)
			fail_msg("the living reader ended with %x", status);
		end_reader(r, i);
	}
	assert_int_equal(pool.free_count, SLOTS);
}

static void test_readers_die(void **state)
{
	int listener = apus_shm_listen(directory, "writer");

	(void)state;
	assert_true(listener >= 0);
	for (int i = 0; i < ROUNDS; i++)
		kill_a_reader(listener);
	apus_shm_unlisten(directory, "writer", listener);
}

/* --- a writer that dies -------------------------------------------------------------------------- */

static void writer_main(struct reader *r)
{
	for (uint64_t number = 1;; number++)
		publish(r, number);
}

/* The writer is a child that shares its memory by inheriting it; the parent reads what it has published. */
static void kill_the_writer(void)
{
	struct reader readers[READERS] = {0};
	struct reader *r = &readers[0];
	struct apus_shm_log_reader in;
	struct log_record d;
	uint64_t next = 1;
	pid_t writer;
	bool dead = false;

	begin_log();
	assert_int_equal(apus_shm_segment_create(sizeof(struct log_page), APUS_SHM_OWN, &r->page),
			 0);
	log_join(&out, r->page.base, 0, true);
	r->pid = getpid();
	r->pidfd = apus_shm_self();
	writer = fork();
	if (writer == 0)
		writer_main(readers);
	in = log_reader(cells.base, r->page.base, 0);
	for (int kill_in = rand() % 3000; !dead || apus_shm_log_seek(&in);) {
		if (!dead && kill_in-- == 0) {
			kill(writer, SIGKILL);
			waitpid(writer, NULL, 0);
			dead = true;
		}
		if (!log_take(&in, &d))
			continue;
		assert_int_equal(d.number, next++);
		check_payload(pool.segment.base, d.slot, d.number);
		apus_shm_retain(&in, (uint32_t)d.ticket, false);
	}
	assert_false(in.broken);
	apus_shm_segment_destroy(&r->page);
	close(r->pidfd);
}

static void test_writer_dies(void **state)
{
	(void)state;
	for (int i = 0; i < ROUNDS; i++)
		kill_the_writer();
}

static int setup(void **state)
{
	char path[64];

	(void)state;
	srand((unsigned)getpid());
	snprintf(directory, sizeof(directory), "/tmp/apus-test-shm-%d", (int)getpid());
	if (apus_shm_directory(directory, path, sizeof(path)) != 0)
		return 1;
	return apus_shm_pool_init(&pool, WORDS * sizeof(uint64_t), SLOTS, APUS_SHM_OWN);
}

static int teardown(void **state)
{
	(void)state;
	apus_shm_pool_fini(&pool);
	return rmdir(directory);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_readers_die),
		cmocka_unit_test(test_writer_dies),
	};

	alarm(280);
	return cmocka_run_group_tests(tests, setup, teardown);
}
