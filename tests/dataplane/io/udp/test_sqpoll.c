/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a queue whose requests a thread of the kernel takes (config.sqpoll_core) carries datagrams exactly and in order,
 * makes no system call while that thread is awake, works from any thread, shares the kernel's thread, and loses nothing
 * when all its slots are taken or the kernel will not cut up a run.
 * Method: queues on 127.0.0.1 in one process; since that thread delivers in its own time, every wait is a bounded number of
 * looks that yield the core. Exit 77 where the kernel refuses.
 */
#include "tests/dataplane/io/transport_util.h"

#include "dataplane/io/backlog.h"

#include <glob.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <net/if.h>
#include <sys/wait.h>
#include <unistd.h>

/* Looks before something counts as not coming: many seconds on a busy machine. */
#define PATIENCE 3000000

static void polled_config(struct apus_dp_queue_config *config)
{
	home_config(APUS_DP_QUEUE_URING, config);
	config->sqpoll_core = 0;
	config->rcvbuf_bytes = 1 << 22;
	config->sndbuf_bytes = 1 << 22;
}

static struct apus_dp_queue *open_polled(void)
{
	struct apus_dp_queue_config config;

	polled_config(&config);
	return open_queue(&config);
}

/* Receives n datagrams, all held. */
static void await(struct apus_dp_queue *q, int n, struct apus_dp_rx *out)
{
	int got = 0;

	for (int i = 0; i < PATIENCE && got < n; i++) {
		int k = apus_dp_queue_rx(q, n - got, out + got);

		got += k;
		if (k == 0)
			sched_yield();
	}
	assert_int_equal(got, n);
}

static void sizes_and_gathers_arrive(void **state)
{
	static const uint32_t size[] = {0, 1, 8, 63, 64, 1472, 9000, 65507};
	static uint8_t bytes[65508];
	struct apus_dp_queue *a = open_polled(), *b = open_polled();
	struct apus_dp_addr from = addr_of(a);
	struct apus_dp_tx tx;
	struct apus_dp_rx rx;

	(void)state;
	for (uint32_t i = 0; i < APUS_ARRAY_LENGTH(size); i++) {
		fill(bytes, i, size[i]);
		tx = tx_of(addr_of(b), bytes, size[i]);
		if (size[i] > 8) {
			tx.iov_count = 3;
			tx.iov[0].iov_len = 3;
			tx.iov[1] = (struct iovec){bytes + 3, 4};
			tx.iov[2] = (struct iovec){bytes + 7, size[i] - 7};
		}
		assert_int_equal(apus_dp_queue_tx(a, &tx, 1), 1);
		memset(bytes, 0, sizeof(bytes)); /* it has been copied */
		await(b, 1, &rx);
		assert_pattern(&rx, i, size[i]);
		assert_true(apus_dp_addr_equal(&rx.from, &from));
		apus_dp_queue_release(b, &rx, 1);
	}
	tx = tx_of(addr_of(b), bytes, 65508);
	assert_int_equal(apus_dp_queue_tx(a, &tx, 1), 0);
	assert_int_equal(count_of(&a->counters.tx_dropped), 1);
	assert_int_equal(count_of(&a->counters.tx), 8);
	apus_dp_queue_close(a);
	apus_dp_queue_close(b);
}

/* 40 bursts of 64, alternately equal (a run) and of growing size, to a receiver that keeps up. */
static void bursts_stay_in_order(void **state)
{
	static uint8_t bytes[64][300];
	struct apus_dp_queue *a = open_polled(), *b = open_polled();
	struct apus_dp_tx tx[64];
	struct apus_dp_rx rx[64];

	(void)state;
	for (uint32_t round = 0; round < 40; round++) {
		for (uint32_t i = 0; i < 64; i++) {
			uint32_t size = round % 2 ? 200 : 100 + i;

			fill(bytes[i], round + i, size);
			tx[i] = tx_of(addr_of(b), bytes[i], size);
		}
		assert_int_equal(apus_dp_queue_tx(a, tx, 64), 64);
		await(b, 64, rx);
		for (uint32_t i = 0; i < 64; i++)
			assert_pattern(&rx[i], round + i, round % 2 ? 200 : 100 + i);
		apus_dp_queue_release(b, rx, 64);
	}
	assert_int_equal(count_of(&a->counters.tx), 40 * 64);
	assert_int_equal(count_of(&a->counters.tx_segmented), 20 * 64);
	assert_int_equal(count_of(&a->counters.segment_refusals), 0);
	apus_dp_queue_close(a);
	apus_dp_queue_close(b);
}

/* More than there are slots at once, several times: the thread is waited for, or done without; all arrive. */
static void more_than_all_slots_at_once(void **state)
{
	enum { COUNT = 400 };
	static uint8_t bytes[COUNT][COUNT + 10], seen[COUNT];
	static struct apus_dp_tx tx[COUNT];
	static struct apus_dp_rx rx[COUNT];
	struct apus_dp_queue_config config;
	struct apus_dp_queue *a, *b;

	(void)state;
	polled_config(&config);
	config.rx_buffer_count = 512;
	a = open_queue(&config);
	b = open_queue(&config);
	for (uint32_t i = 0; i < COUNT; i++) {
		fill(bytes[i], i, 10 + i);
		tx[i] = tx_of(addr_of(b), bytes[i], 10 + i);
	}
	for (int round = 0; round < 5; round++) {
		memset(seen, 0, sizeof(seen));
		assert_int_equal(apus_dp_queue_tx(a, tx, COUNT), COUNT);
		await(b, COUNT, rx);
		for (uint32_t i = 0; i < COUNT; i++) {
			uint32_t number = rx[i].length - 10;

			assert_true(number < COUNT);
			assert_pattern(&rx[i], number, rx[i].length);
			assert_int_equal(seen[number]++, 0);
		}
		apus_dp_queue_release(b, rx, COUNT);
	}
	assert_int_equal(count_of(&a->counters.tx_dropped), 0);
	apus_dp_queue_close(a);
	apus_dp_queue_close(b);
}

/* The sender takes the core of the kernel's thread. What finds no slot must wait. */
static void a_stalled_thread_is_not_overtaken(void **state)
{
	enum { COUNT = 400 };
	static uint8_t bytes[COUNT + 10];
	static struct apus_dp_rx rx[COUNT];
	struct apus_dp_queue_config config;
	struct apus_dp_queue *a, *b;
	cpu_set_t before, core = {0};

	(void)state;
	polled_config(&config);
	config.rx_buffer_count = 512;
	a = open_queue(&config);
	b = open_queue(&config);
	assert_int_equal(apus_dp_backlog_attach(a, &(struct apus_dp_backlog_config){1 << 20}), 0);
	CPU_SET(config.sqpoll_core, &core);
	assert_int_equal(sched_getaffinity(0, sizeof(before), &before), 0);
	assert_int_equal(sched_setaffinity(0, sizeof(core), &core), 0);
	for (int round = 0; round < 5; round++) {
		for (uint32_t i = 0; i < COUNT; i++) {
			const struct apus_dp_tx tx = tx_of(addr_of(b), bytes, 10 + i);

			fill(bytes, i, 10 + i);
			assert_int_equal(apus_dp_queue_tx(a, &tx, 1), 1);
		}
		for (int i = 0; i < PATIENCE && a->is_backlogged; i++, sched_yield())
			(void)apus_dp_backlog_resume(a);
		await(b, COUNT, rx);
		for (uint32_t i = 0; i < COUNT; i++)
			assert_pattern(&rx[i], i, 10 + i);
		apus_dp_queue_release(b, rx, COUNT);
	}
	assert_int_equal(sched_setaffinity(0, sizeof(before), &before), 0);
	apus_dp_backlog_detach(a);
	apus_dp_queue_close(a);
	apus_dp_queue_close(b);
}

/* 8 buffers, 20 datagrams: the rest comes as buffers are released. */
static void holding_all_buffers_loses_nothing(void **state)
{
	struct apus_dp_queue_config config;
	struct apus_dp_queue *a = open_polled(), *b;
	uint8_t bytes[20][48];
	struct apus_dp_tx tx[20];
	struct apus_dp_rx rx[20], none;

	(void)state;
	polled_config(&config);
	config.rx_buffer_count = 8;
	b = open_queue(&config);
	for (uint32_t i = 0; i < 20; i++) {
		fill(bytes[i], i, 48);
		tx[i] = tx_of(addr_of(b), bytes[i], 48);
	}
	for (int round = 0; round < 3; round++) {
		assert_int_equal(apus_dp_queue_tx(a, tx, 20), 20);
		await(b, 8, rx);
		for (int i = 0; i < 100; i++)
			assert_int_equal(apus_dp_queue_rx(b, 1, &none), 0);
		for (uint32_t i = 0; i < 12; i++) {
			apus_dp_queue_release(b, &rx[i], 1);
			await(b, 1, &rx[8 + i]);
		}
		for (uint32_t i = 0; i < 20; i++)
			if (i >= 12)
				assert_pattern(&rx[i], i, 48);
		apus_dp_queue_release(b, rx + 12, 8);
	}
	assert_true(count_of(&b->counters.rx_starved) >= 1);
	apus_dp_queue_close(a);
	apus_dp_queue_close(b);
}

/* Groups come and go; each is heard while it is joined, and two queues hear the same one. */
static void groups_are_heard(void **state)
{
	struct apus_dp_group group = group_of(1, 17481);
	struct apus_dp_queue *a = open_polled(), *b = open_polled(), *c = open_polled();
	struct apus_dp_tx tx;
	struct apus_dp_rx rx;

	(void)state;
	assert_int_equal(apus_dp_queue_join(c, &group), 0);
	for (uint8_t i = 0; i < 20; i++) {
		assert_int_equal(apus_dp_queue_join(b, &group), 0);
		assert_int_equal(apus_dp_queue_join(b, &group), APUS_EEXIST);
		tx = tx_of(group.group, &i, 1);
		assert_int_equal(apus_dp_queue_tx(a, &tx, 1), 1);
		await(b, 1, &rx);
		assert_int_equal(rx.bytes[0], i);
		assert_int_not_equal(rx.socket_idx, 0);
		apus_dp_queue_release(b, &rx, 1);
		await(c, 1, &rx);
		assert_int_equal(rx.bytes[0], i);
		apus_dp_queue_release(c, &rx, 1);
		assert_int_equal(apus_dp_queue_leave(b, &group), 0);
		tx.to = addr_of(b);
		assert_int_equal(apus_dp_queue_tx(a, &tx, 1), 1);
		await(b, 1, &rx);
		assert_int_equal(rx.socket_idx, 0);
		apus_dp_queue_release(b, &rx, 1);
	}
	apus_dp_queue_close(a);
	apus_dp_queue_close(b);
	apus_dp_queue_close(c);
}

static uint64_t calls_of(struct apus_dp_queue **q)
{
	return count_of(&q[0]->counters.syscalls) + count_of(&q[1]->counters.syscalls);
}

/* Round trips of an awake thread make no system call, whatever thread makes them. Returns non-NULL if a
 * datagram has needed none. How often the thread is awake is up to the scheduler. */
static void *round_trips(void *arg)
{
	struct apus_dp_queue **q = arg;
	bool has_spared = false;
	uint8_t byte = 7;
	struct apus_dp_rx rx;

	for (int i = 0; i < 300; i++)
		for (int side = 0; side < 2; side++) {
			struct apus_dp_tx tx = tx_of(addr_of(q[!side]), &byte, 1);
			const uint64_t calls = calls_of(q);

			assert_int_equal(apus_dp_queue_tx(q[side], &tx, 1), 1);
			await(q[!side], 1, &rx);
			assert_int_equal(rx.bytes[0], 7);
			apus_dp_queue_release(q[!side], &rx, 1);
			has_spared |= calls_of(q) == calls;
		}
	return has_spared ? q : NULL;
}

static void no_system_calls_from_any_thread(void **state)
{
	struct apus_dp_queue *q[2];
	pthread_t thread;
	void *result = NULL;

	(void)state;
	q[0] = open_polled();
	q[1] = open_polled();
	for (int i = 0; i < 3; i++) {
		assert_non_null(round_trips(q));
		assert_int_equal(pthread_create(&thread, NULL, round_trips, q), 0);
		assert_int_equal(pthread_join(thread, &result), 0);
		assert_non_null(result);
	}
	apus_dp_queue_close(q[0]);
	apus_dp_queue_close(q[1]);
}

static void a_sleeper_is_woken(void **state)
{
	struct apus_dp_queue *a = open_polled(), *b = open_polled();
	struct pollfd pollfd = {.fd = apus_dp_queue_fd(b), .events = POLLIN};
	uint8_t byte = 1;
	struct apus_dp_tx tx = tx_of(addr_of(b), &byte, 1);
	struct apus_dp_rx rx;

	(void)state;
	assert_true(pollfd.fd >= 0);
	assert_int_equal(apus_dp_queue_fd(b), pollfd.fd);
	assert_int_equal(apus_dp_queue_rx(b, 1, &rx), 0);
	assert_int_equal(poll(&pollfd, 1, 0), 0);
	for (int i = 0; i < 20; i++) {
		assert_int_equal(apus_dp_queue_tx(a, &tx, 1), 1);
		assert_int_equal(poll(&pollfd, 1, 30000), 1);
		await(b, 1, &rx);
		apus_dp_queue_release(b, &rx, 1);
		assert_int_equal(apus_dp_queue_rx(b, 1, &rx), 0);
		assert_int_equal(poll(&pollfd, 1, 0), 0);
	}
	apus_dp_queue_close(a);
	apus_dp_queue_close(b);
}

/* What was sent last leaves before the queue is closed; its port is free then. */
static void a_close_sends_first(void **state)
{
	struct apus_dp_queue *b = open_polled(), *a;
	struct apus_dp_queue_config config;
	uint8_t bytes[50][40];
	struct apus_dp_tx tx[50];
	struct apus_dp_rx rx[50];

	(void)state;
	polled_config(&config);
	for (int round = 0; round < 5; round++) {
		a = open_queue(&config);
		config.unicast_port = a->unicast_port;
		for (uint32_t i = 0; i < 50; i++) {
			fill(bytes[i], i, i % 40);
			tx[i] = tx_of(addr_of(b), bytes[i], i % 40);
		}
		assert_int_equal(apus_dp_queue_tx(a, tx, 50), 50);
		apus_dp_queue_close(a);
		await(b, 50, rx);
		for (uint32_t i = 0; i < 50; i++)
			assert_pattern(&rx[i], i, i % 40);
		apus_dp_queue_release(b, rx, 50);
	}
	apus_dp_queue_close(b);
}

static bool small_world(void)
{
	struct ifreq request = {.ifr_name = "lo"};
	int fd;

	if (unshare(CLONE_NEWNET) != 0)
		return false;
	fd = socket(AF_INET, SOCK_DGRAM, 0);
	request.ifr_flags = IFF_UP | IFF_LOOPBACK | IFF_RUNNING;
	if (fd < 0 || ioctl(fd, SIOCSIFFLAGS, &request) != 0)
		return false;
	request.ifr_mtu = 1500;
	return ioctl(fd, SIOCSIFMTU, &request) == 0;
}

/* In a child process: 0, or which step failed; 77: no such world here. */
static int refused_runs(void)
{
	static uint8_t bytes[10][2000];
	struct apus_dp_queue_config config;
	struct apus_dp_queue *a = NULL;
	struct apus_dp_tx tx[10];
	struct apus_dp_rx rx[10];

	if (!small_world())
		return 77;
	polled_config(&config);
	if (apus_dp_queue_open(&config, NULL, 0, &a) != 0)
		return 1;
	for (int round = 0; round < 3; round++) {
		int got = 0;

		for (uint32_t i = 0; i < 10; i++) {
			fill(bytes[i], i, 2000);
			tx[i] = tx_of(addr_of(a), bytes[i], 2000);
		}
		if (apus_dp_queue_tx(a, tx, 10) != 10)
			return 2;
		for (int i = 0; i < PATIENCE && got < 10; i++) {
			int k = apus_dp_queue_rx(a, 10 - got, rx + got);

			got += k;
			if (k == 0)
				sched_yield();
		}
		if (got != 10)
			return 3;
		for (uint32_t i = 0; i < 10; i++)
			if (rx[i].length != 2000 || memcmp(rx[i].bytes, bytes[i], 2000) != 0)
				return 4;
		apus_dp_queue_release(a, rx, 10);
	}
	if (count_of(&a->counters.segment_refusals) != 1 || count_of(&a->counters.tx_dropped) != 0)
		return 5;
	apus_dp_queue_close(a);
	return 0;
}

/* An MTU of 1,500 bytes and pieces of 2,000: the kernel refuses the run, and its datagrams come singly. */
static void refused_runs_are_sent_singly(void **state)
{
	pid_t pid = fork();
	int status;

	(void)state;
	assert_true(pid >= 0);
	if (pid == 0)
		_exit(refused_runs());
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(WIFEXITED(status));
	if (WEXITSTATUS(status) == 77)
		skip();
	assert_int_equal(WEXITSTATUS(status), 0);
}

static void what_has_no_effect_is_refused(void **state)
{
	struct apus_dp_queue_config config;
	struct apus_dp_queue *q = NULL;
	char why[128] = "";

	(void)state;
	polled_config(&config);
	config.kind = APUS_DP_QUEUE_SOCKET;
	assert_int_equal(apus_dp_queue_open(&config, why, sizeof(why), &q), APUS_EINVAL);
	config.kind = APUS_DP_QUEUE_AUTO;
	assert_int_equal(apus_dp_queue_open(&config, why, sizeof(why), &q), APUS_EINVAL);
	assert_non_null(strstr(why, "io_uring"));
	config.kind = APUS_DP_QUEUE_URING;
	config.sqpoll_core = 1023; /* there is none */
	assert_int_equal(apus_dp_queue_open(&config, why, sizeof(why), &q), APUS_ENOTSUP);
	assert_non_null(strstr(why, "core 1023"));
	assert_null(q);
}

static int kernel_threads(void)
{
	glob_t tasks;
	int n = 0;

	assert_int_equal(glob("/proc/self/task/*/comm", 0, NULL, &tasks), 0);
	for (size_t i = 0; i < tasks.gl_pathc; i++) {
		FILE *file = fopen(tasks.gl_pathv[i], "r");
		int owner;

		if (!file)
			continue;
		n += fscanf(file, "iou-sqp-%d", &owner) == 1;
		fclose(file);
	}
	globfree(&tasks);
	return n;
}

static void send_to_itself(struct apus_dp_queue *q)
{
	uint8_t byte = 0;
	struct apus_dp_tx tx = tx_of(addr_of(q), &byte, 1);
	struct apus_dp_rx rx;

	assert_int_equal(apus_dp_queue_tx(q, &tx, 1), 1);
	await(q, 1, &rx);
	apus_dp_queue_release(q, &rx, 1);
}

/* Also when the queue that started it has gone. */
static void a_core_has_one_thread(void **state)
{
	struct apus_dp_queue *a = open_polled(), *b = open_polled();

	(void)state;
	apus_dp_queue_close(a);
	a = open_polled();
	send_to_itself(a);
	send_to_itself(b);
	/* The thread of an earlier test ends in the kernel's own time. */
	for (int i = 0; i < 5000 && kernel_threads() > 1; i++)
		usleep(1000);
	assert_int_equal(kernel_threads(), 1);
	apus_dp_queue_close(a);
	apus_dp_queue_close(b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(sizes_and_gathers_arrive),
		cmocka_unit_test(bursts_stay_in_order),
		cmocka_unit_test(more_than_all_slots_at_once),
		cmocka_unit_test(a_stalled_thread_is_not_overtaken),
		cmocka_unit_test(holding_all_buffers_loses_nothing),
		cmocka_unit_test(groups_are_heard),
		cmocka_unit_test(no_system_calls_from_any_thread),
		cmocka_unit_test(a_sleeper_is_woken),
		cmocka_unit_test(a_close_sends_first),
		cmocka_unit_test(refused_runs_are_sent_singly),
		cmocka_unit_test(a_core_has_one_thread),
		cmocka_unit_test(what_has_no_effect_is_refused),
	};
	struct apus_dp_queue_config config;
	struct apus_dp_queue *q;
	char why[128];

	polled_config(&config);
	if (apus_dp_queue_open(&config, why, sizeof(why), &q) != 0) {
		fprintf(stderr, "skipped: %s\n", why);
		return 77;
	}
	apus_dp_queue_close(q);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
