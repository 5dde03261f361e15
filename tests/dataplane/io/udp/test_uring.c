/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: an io_uring queue makes no system call in an empty poll, serves every thread that receives,
 * and stays able to receive whatever the kernel answers.
 * Method: queues on loopback. The linker redirects liburing's calls here, to inject errors.
 * Exit 77 where the kernel refuses io_uring.
 */
#include "tests/dataplane/io/transport_util.h"
#include "tests/seccomp.h"

#include <errno.h>
#include <liburing.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

/* Pauses of a millisecond before something counts as not coming. */
#define PATIENCE 20000
#define GROUPS   100

static struct apus_dp_queue *a, *b;
static int failures, failure; /* so many submissions submit nothing, and return that */
static int setup_error;
static bool is_old_kernel;

int real_submit(struct io_uring *ring) __asm__("__real_io_uring_submit");
int fake_submit(struct io_uring *ring) __asm__("__wrap_io_uring_submit");
int real_enter(struct io_uring *ring) __asm__("__real_io_uring_submit_and_get_events");
int fake_enter(struct io_uring *ring) __asm__("__wrap_io_uring_submit_and_get_events");
int real_init(unsigned entries, struct io_uring *ring,
	      struct io_uring_params *params) __asm__("__real_io_uring_queue_init_params");
int fake_init(unsigned entries, struct io_uring *ring,
	      struct io_uring_params *params) __asm__("__wrap_io_uring_queue_init_params");
struct io_uring_probe *real_probe(struct io_uring *ring) __asm__("__real_io_uring_get_probe_ring");
struct io_uring_probe *fake_probe(struct io_uring *ring) __asm__("__wrap_io_uring_get_probe_ring");

static bool fails(void)
{
	return failures > 0 && failures-- > 0;
}

__attribute__((used)) int fake_submit(struct io_uring *ring)
{
	return fails() ? failure : real_submit(ring);
}

__attribute__((used)) int fake_enter(struct io_uring *ring)
{
	return fails() ? failure : real_enter(ring);
}

__attribute__((used)) int fake_init(unsigned entries, struct io_uring *ring,
				    struct io_uring_params *params)
{
	return setup_error ? setup_error : real_init(entries, ring, params);
}

__attribute__((used)) struct io_uring_probe *fake_probe(struct io_uring *ring)
{
	struct io_uring_probe *probe = real_probe(ring);

	if (probe && is_old_kernel)
		probe->last_op = IORING_OP_URING_CMD; /* Linux 5.19 */
	return probe;
}

static int try_open(int sqpoll_core, char why[128], struct apus_dp_queue **queue_out)
{
	struct apus_dp_queue_config config;

	home_config(APUS_DP_QUEUE_URING, &config);
	config.sqpoll_core = sqpoll_core;
	config.gro = true;
	config.lazy_memory = true;
	return apus_dp_queue_open(&config, why, 128, queue_out);
}

static void open_both(int sqpoll_core)
{
	char why[128];

	if (try_open(sqpoll_core, why, &b) != 0)
		skip();
	a = open_home(APUS_DP_QUEUE_SOCKET);
}

static int close_both(void **)
{
	failures = setup_error = 0;
	is_old_kernel = false;
	apus_dp_queue_close(a);
	apus_dp_queue_close(b);
	a = b = NULL;
	return 0;
}

static bool take_one(struct apus_dp_rx *rx)
{
	for (int i = 0; i < PATIENCE; i++, usleep(1000))
		if (apus_dp_queue_rx(b, 1, rx) == 1)
			return true;
	return false;
}

/* Sends a datagram to `b`, and receives it with room for more. */
static bool passes(struct apus_dp_addr to)
{
	const struct apus_dp_tx tx = tx_of(to, "x", 1);
	struct apus_dp_rx rx[8];
	int n = 0;

	(void)apus_dp_queue_tx(a, &tx, 1);
	for (int i = 0; i < PATIENCE && (n = apus_dp_queue_rx(b, 8, rx)) == 0; i++)
		usleep(1000);
	apus_dp_queue_release(b, rx, n);
	return n == 1;
}

static bool polls_for_free(void)
{
	const uint64_t calls = count_of(&b->counters.syscalls);
	struct apus_dp_rx rx;

	return receive(b, 1, &rx) == 0 && count_of(&b->counters.syscalls) == calls;
}

/* Each group has a port, and so a socket, of its own. */
static struct apus_dp_group nth_group(int i)
{
	return group_of((uint8_t)(1 + i), (uint16_t)(17600 + i));
}

/* The kernel itself checks: it kills the process at a call that could look for datagrams.
 * Other calls stay allowed, because the sanitizers make some. */
static bool forbid_system_calls(void)
{
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_io_uring_enter, 5, 0),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_recvmmsg, 4, 0),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_recvmsg, 3, 0),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_recvfrom, 2, 0),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_ppoll, 1, 0),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_KILL_PROCESS),
	};
	const struct sock_fprog program = {APUS_ARRAY_LENGTH(code), code};

	return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
	       prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

static int poll_in_vain(void)
{
	open_both(-1);
	for (int i = 0; i < 20; i++) {
		const struct apus_dp_group group = nth_group(i);

		if (apus_dp_queue_join(b, &group) != 0 || !passes(group.group))
			return 1;
	}
	if (!passes(addr_of(b)))
		return 2;
	return forbid_system_calls() ? !polls_for_free() : 77;
}

static void passes_in_a_child(int (*check)(void))
{
	const pid_t child = fork();
	int status;

	if (child == 0)
		syscall(SYS_exit_group, check());
	assert_int_equal(waitpid(child, &status, 0), child);
	if (WIFEXITED(status) && WEXITSTATUS(status) == 77)
		skip();
	assert_int_equal(status, 0);
}

static void an_empty_poll_makes_no_system_call(void **)
{
	passes_in_a_child(poll_in_vain);
}

/* There are more sockets than one submission holds, and the second round reuses their places. */
static void many_sockets_are_reported(void **)
{
	struct apus_dp_rx rx[GROUPS];

	open_both(-1);
	for (int round = 0; round < 2; round++) {
		struct apus_dp_group groups[GROUPS];
		struct apus_dp_tx tx[GROUPS];

		for (int i = 0; i < GROUPS; i++) {
			groups[i] = nth_group(i);
			tx[i] = tx_of(groups[i].group, "x", 1);
			assert_int_equal(apus_dp_queue_join(b, &groups[i]), 0);
		}
		assert_silent(b);
		assert_true(polls_for_free());
		assert_int_equal(apus_dp_queue_tx(a, tx, GROUPS), GROUPS);
		assert_int_equal(receive(b, GROUPS, rx), GROUPS);
		apus_dp_queue_release(b, rx, GROUPS);
		for (int i = 0; i < GROUPS; i++)
			assert_int_equal(apus_dp_queue_leave(b, &groups[i]), 0);
	}
}

static void *receive_there(void *is_well)
{
	*(bool *)is_well = passes(addr_of(b));
	return NULL;
}

static bool passes_in_a_new_thread(void)
{
	bool is_well = false;
	pthread_t thread;

	return pthread_create(&thread, NULL, receive_there, &is_well) == 0 &&
	       pthread_join(thread, NULL) == 0 && is_well;
}

/* Polls until the calling thread has a ring. */
static void await_ring(void)
{
	for (int i = 0; i < PATIENCE && !polls_for_free(); i++)
		usleep(1000);
	assert_true(passes(addr_of(b)));
	assert_true(polls_for_free());
}

static void each_thread_gets_a_ring(void **)
{
	open_both(-1);
	for (int i = 0; i < 3; i++) {
		assert_true(passes(addr_of(b)));
		assert_true(polls_for_free());
		assert_true(passes_in_a_new_thread());
	}
	assert_int_equal(count_of(&b->counters.ring_switches), 4);
	assert_int_equal(count_of(&b->counters.foreign_calls), 0);
	for (int i = 0; i < 20; i++) /* more threads than rings */
		assert_true(passes_in_a_new_thread());
	await_ring();
}

static void a_refused_submission_leaves_no_socket_deaf(void **state)
{
	static const int results[] = {0 /* a short count */, -EAGAIN, -EBUSY, -EINTR};

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(results); i++) {
		open_both(-1);
		failure = results[i];
		failures = INT32_MAX;
		assert_silent(b);
		assert_true(passes(addr_of(b)));
		failures = 0;
		await_ring();
		assert_int_equal(count_of(&b->counters.ring_switches), 1);
		close_both(state);
	}
}

static void a_refused_submission_is_repeated_with_sqpoll(void **state)
{
	for (int i = 0; i < 2; i++) {
		open_both(0);
		failure = i ? -EBADR : -EAGAIN;
		failures = 3;
		assert_true(passes(addr_of(b)));
		assert_int_equal(count_of(&b->counters.rx_errors), i ? 3 : 0);
		close_both(state);
	}
}

static void a_ring_that_fails_is_replaced(void **)
{
	open_both(-1);
	await_ring();
	failure = -EBADR;
	failures = 1;
	setup_error = -EMFILE;
	for (int i = 0; i < 3; i++)
		assert_true(passes(addr_of(b)));
	assert_true(count_of(&b->counters.rx_errors) > 0);
	assert_true(count_of(&b->counters.foreign_calls) > 0);
	setup_error = 0;
	await_ring();
}

/* Each poll leaves datagrams behind, as a part of a run or on their own. They must wake a sleeper. */
static void what_a_poll_leaves_wakes_a_sleeper(void **state)
{
	static uint8_t bytes[6][1000];

	for (int core = -1; core <= 0; core++) {
		struct pollfd fd = {.events = POLLIN};
		struct apus_dp_tx tx[6];
		struct apus_dp_rx rx[6];

		open_both(core);
		fd.fd = apus_dp_queue_fd(b);
		assert_silent(b);
		for (uint32_t i = 0; i < 6; i++) {
			fill(bytes[i], i, 1000);
			tx[i] = tx_of(addr_of(b), bytes[i], i < 4 ? 1000 : 10 * i);
		}
		assert_true(passes(addr_of(b)));
		assert_int_equal(apus_dp_queue_tx(a, tx, 6), 6);
		for (uint32_t i = 0; i < 6; i++) {
			assert_int_equal(poll(&fd, 1, PATIENCE), 1);
			assert_true(take_one(&rx[i]));
			assert_pattern(&rx[i], i, i < 4 ? 1000 : 10 * i);
		}
		if (core == 0) /* GRO has put the run into one buffer */
			assert_int_equal(rx[0].token, rx[4].token);
		close_both(state);
	}
}

static void sqpoll_names_what_is_missing(void **)
{
	struct apus_dp_queue *q;
	char why[128];

	open_both(0);
	is_old_kernel = true;
	assert_int_equal(try_open(0, why, &q), APUS_ENOTSUP);
	assert_non_null(strstr(why, "Linux 6.0"));
	setup_error = -EINVAL;
	assert_int_equal(try_open(0, why, &q), APUS_ENOTSUP);
	assert_non_null(strstr(why, "cpuset"));
	assert_int_equal(try_open(INT16_MAX, why, &q), APUS_ENOTSUP);
	assert_non_null(strstr(why, "no such core"));
}

static bool says(int error, const char *cause)
{
	struct apus_dp_queue *q;
	char why[128];

	setup_error = -error;
	return try_open(-1, why, &q) == APUS_ENOTSUP && strstr(why, cause) &&
	       strstr(why, "transport = socket") && try_open(0, why, &q) == APUS_ENOTSUP &&
	       strstr(why, error == EINVAL ? "cpuset" : cause);
}

static bool pretend_sysctl(const char *value)
{
	FILE *file = fopen("/proc/sys/kernel/io_uring_disabled", "we");

	return file && fputs(value, file) >= 0 && fclose(file) == 0;
}

/* A file system of this process alone hides the kernel's settings. */
static int refuse_by_sysctl(void)
{
	if (unshare(CLONE_NEWNS) != 0 ||
	    mount("none", "/", "none", MS_REC | MS_PRIVATE, NULL) != 0 ||
	    mount("none", "/proc/sys/kernel", "tmpfs", 0, NULL) != 0)
		return 77;
	return !(says(EPERM, "seccomp") && pretend_sysctl("0\n") && says(EPERM, "seccomp") &&
		 pretend_sysctl("2\n") && says(EPERM, "kernel.io_uring_disabled"));
}

static int refuse_registrations(void)
{
	return refuse_system_call(SYS_io_uring_register) ? !says(0, "seccomp") : 77;
}

static void a_refusal_names_its_cause(void **)
{
	assert_true(says(ENOSYS, "built without"));
	assert_true(says(EINVAL, "Linux 6.1"));
	assert_true(says(EACCES, "SELinux"));
	passes_in_a_child(refuse_registrations);
	passes_in_a_child(refuse_by_sysctl);
}

static bool is_interrupted(void)
{
	const int set = epoll_create1(EPOLL_CLOEXEC);
	const int rc = epoll_wait(set, &(struct epoll_event){0}, 1, 200);

	close(set);
	return rc != 0;
}

static void *close_there(void *state)
{
	close_both(state);
	return NULL;
}

/* This thread has opened the queue. It may also have received, and another thread may close the queue. */
static void the_end_of_a_ring_interrupts_no_later_wait(void **state)
{
	for (int i = 0; i < 6; i++) {
		pthread_t thread;

		open_both(i < 4 ? -1 : 0);
		assert_true(i % 2 ? passes(addr_of(b)) : passes_in_a_new_thread());
		if (i / 2 == 1) {
			assert_int_equal(pthread_create(&thread, NULL, close_there, state), 0);
			pthread_join(thread, NULL);
		}
		close_both(state);
		assert_false(is_interrupted());
	}
}

static void a_living_thread_keeps_its_ring(void **)
{
	open_both(-1);
	await_ring();
	for (int i = 0; i < 8; i++)
		assert_true(passes_in_a_new_thread());
	assert_false(is_interrupted());
	assert_true(passes(addr_of(b)));
	assert_int_equal(count_of(&b->counters.ring_switches), 9);
}

/* Loopback delivers within the kernel thread's send. */
static void a_drain_waits_for_the_kernel_thread(void **)
{
	struct apus_dp_tx tx;
	struct apus_dp_rx rx;

	open_both(0);
	tx = tx_of(addr_of(a), "x", 1);
	assert_int_equal(apus_dp_queue_tx(b, &tx, 1), 1);
	apus_dp_queue_drain(b);
	if (b->is_stalled) /* the machine has kept that thread from running */
		skip();
	assert_int_equal(apus_dp_queue_rx(a, 1, &rx), 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(an_empty_poll_makes_no_system_call, close_both),
		cmocka_unit_test_teardown(many_sockets_are_reported, close_both),
		cmocka_unit_test_teardown(each_thread_gets_a_ring, close_both),
		cmocka_unit_test_teardown(a_refused_submission_leaves_no_socket_deaf, close_both),
		cmocka_unit_test_teardown(a_refused_submission_is_repeated_with_sqpoll, close_both),
		cmocka_unit_test_teardown(a_ring_that_fails_is_replaced, close_both),
		cmocka_unit_test_teardown(what_a_poll_leaves_wakes_a_sleeper, close_both),
		cmocka_unit_test_teardown(sqpoll_names_what_is_missing, close_both),
		cmocka_unit_test_teardown(a_refusal_names_its_cause, close_both),
		cmocka_unit_test_teardown(the_end_of_a_ring_interrupts_no_later_wait, close_both),
		cmocka_unit_test_teardown(a_living_thread_keeps_its_ring, close_both),
		cmocka_unit_test_teardown(a_drain_waits_for_the_kernel_thread, close_both),
	};
	char why[128];

	if (try_open(-1, why, &b) != 0) {
		(void)fprintf(stderr, "skipped: %s\n", why);
		return 77;
	}
	close_both(NULL);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
