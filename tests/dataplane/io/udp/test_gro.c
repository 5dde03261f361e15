/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: with UDP_GRO a run comes by one system call and is delivered as the datagrams it was sent
 * as; its buffer is not reused while one of them is held; nobody sleeps on the rest of a run.
 * Method: two queues on loopback, the receiver with few buffers.
 */
#include "tests/dataplane/io/transport_util.h"

#include <poll.h>

#define COUNT 10
#define BYTES 1000

static struct apus_dp_queue *a, *b;
static struct apus_dp_rx rx[3 * COUNT];

/* The last datagram is shorter. */
static void send_run(uint32_t count)
{
	uint8_t bytes[COUNT][BYTES];
	struct apus_dp_tx tx[COUNT];

	for (uint32_t i = 0; i < count; i++) {
		fill(bytes[i], i, BYTES);
		tx[i] = tx_of(addr_of(b), bytes[i], i < count - 1 ? BYTES : 33);
	}
	assert_int_equal(apus_dp_queue_tx(a, tx, (int)count), count);
}

static void assert_run(const struct apus_dp_rx *first, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
		assert_pattern(&first[i], i, i < count - 1 ? BYTES : 33);
}

/* Also passes the first run, which turns the option on. */
static void open_both(enum apus_dp_queue_kind kind, uint32_t buffer_count, uint32_t buffer_bytes)
{
	struct apus_dp_queue_config config;

	home_config(kind, &config);
	config.gro = true;
	config.rx_buffer_count = buffer_count;
	config.rx_buffer_bytes = buffer_bytes;
	a = open_home(APUS_DP_QUEUE_SOCKET);
	b = open_queue(&config);
	send_run(4);
	assert_int_equal(receive(b, 4, rx), 4);
	assert_run(rx, 4);
	apus_dp_queue_release(b, rx, 4);
}

static void close_both(void)
{
	apus_dp_queue_close(a);
	apus_dp_queue_close(b);
}

static void a_run_is_cut_up(void **state)
{
	struct pollfd fd = {.events = POLLIN};

	open_both(*(enum apus_dp_queue_kind *)*state, 4, 65535);
	send_run(COUNT);
	assert_int_equal(receive(b, 4, rx), 4);
	fd.fd = apus_dp_queue_fd(b);
	assert_int_equal(poll(&fd, 1, 0), 1);
	assert_int_equal(receive(b, COUNT - 4, rx + 4), COUNT - 4);
	assert_int_equal(poll(&fd, 1, 0), 0);
	assert_run(rx, COUNT);

	for (int i = 0; i < 4; i++)
		send_run(1);
	assert_int_equal(receive(b, 3, rx + COUNT), 3);
	apus_dp_queue_release(b, rx + 1, COUNT - 1);
	assert_silent(b);
	apus_dp_queue_release(b, rx, 1);
	assert_int_equal(receive(b, 1, rx), 1);
	assert_run(rx, 1);
	close_both();
}

static void runs_and_single_datagrams_share_a_call(void **state)
{
	uint64_t calls;

	(void)state;
	open_both(APUS_DP_QUEUE_SOCKET, 64, 65535);
	for (int i = 0; i < 20; i++)
		send_run(1);
	calls = apus_counter_get(&b->counters.syscalls);
	assert_int_equal(receive(b, 20, rx), 20);
	send_run(COUNT);
	send_run(1);
	send_run(COUNT);
	assert_int_equal(receive(b, 3, rx), 3);
	assert_int_equal(receive(b, 2 * COUNT - 2, rx + 3), 2 * COUNT - 2);
	assert_in_range(apus_counter_get(&b->counters.syscalls) - calls, 2, 8);
	assert_run(rx, COUNT);
	assert_run(rx + COUNT, 1);
	assert_run(rx + COUNT + 1, COUNT);
	close_both();
}

static void short_buffers_work_without_it(void **state)
{
	(void)state;
	for (int i = 0; i < 2; i++) {
		open_both(i ? APUS_DP_QUEUE_SOCKET : APUS_DP_QUEUE_AUTO, 16, 2048);
		send_run(COUNT);
		assert_int_equal(receive(b, COUNT, rx), COUNT);
		assert_run(rx, COUNT);
		close_both();
	}
}

int main(void)
{
	static enum apus_dp_queue_kind sockets = APUS_DP_QUEUE_SOCKET, ring = APUS_DP_QUEUE_AUTO;
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_prestate(a_run_is_cut_up, &sockets),
		cmocka_unit_test_prestate(a_run_is_cut_up, &ring),
		cmocka_unit_test(runs_and_single_datagrams_share_a_call),
		cmocka_unit_test(short_buffers_work_without_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
