/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: with UDP_GRO a run comes by one system call and is delivered as the datagrams it was sent
 * as; its buffer is not reused while one of them is held; nobody sleeps on the rest of a run.
 * Method: two queues on loopback, the receiver with a single buffer.
 */
#include "tests/dataplane/io/transport_util.h"

#include <poll.h>

#define COUNT 10

static void a_run_is_cut_up(void **state)
{
	struct apus_dp_queue *a = open_home(APUS_DP_QUEUE_SOCKET), *b;
	struct apus_dp_queue_config config;
	struct pollfd fd = {.events = POLLIN};
	uint8_t bytes[COUNT][100];
	struct apus_dp_tx tx[COUNT];
	struct apus_dp_rx rx[COUNT];

	(void)state;
	home_config(APUS_DP_QUEUE_SOCKET, &config);
	config.gro = true;
	config.rx_buffer_count = 1;
	b = open_queue(&config);
	fd.fd = apus_dp_queue_fd(b);
	for (uint32_t i = 0; i < COUNT; i++) {
		fill(bytes[i], i, 100);
		tx[i] = tx_of(addr_of(b), bytes[i], i < COUNT - 1 ? 100 : 33);
	}
	assert_int_equal(apus_dp_queue_tx(a, tx, COUNT), COUNT);
	assert_int_equal(receive(b, 4, rx), 4);
	assert_int_equal(poll(&fd, 1, 0), 1);
	assert_int_equal(receive(b, COUNT - 4, rx + 4), COUNT - 4);
	assert_int_equal(poll(&fd, 1, 0), 0);
	for (uint32_t i = 0; i < COUNT; i++)
		assert_pattern(&rx[i], i, (uint32_t)tx[i].iov[0].iov_len);

	assert_int_equal(apus_dp_queue_tx(a, &tx[3], 1), 1);
	apus_dp_queue_release(b, rx + 1, COUNT - 1);
	assert_silent(b);
	apus_dp_queue_release(b, rx, 1);
	assert_int_equal(receive(b, 1, rx), 1);
	assert_pattern(rx, 3, 100);
	apus_dp_queue_close(a);
	apus_dp_queue_close(b);
}

static void it_needs_sockets_and_whole_buffers(void **state)
{
	struct apus_dp_queue_config config;
	struct apus_dp_queue *q;

	(void)state;
	home_config(APUS_DP_QUEUE_AUTO, &config);
	config.gro = true;
	assert_int_equal(apus_dp_queue_open(&config, NULL, 0, &q), APUS_EINVAL);
	config.kind = APUS_DP_QUEUE_SOCKET;
	config.rx_buffer_bytes = 2048;
	assert_int_equal(apus_dp_queue_open(&config, NULL, 0, &q), APUS_EINVAL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_run_is_cut_up),
		cmocka_unit_test(it_needs_sockets_and_whole_buffers),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
