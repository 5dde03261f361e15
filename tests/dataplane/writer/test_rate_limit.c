/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a writer's rate limit holds back that writer's submessages only, even where they share a
 * datagram with others, and loses none.
 * Method: HEARTBEATs of two writers go through one worker's output. One writer may send a byte a
 * second, so everything behind its first datagram waits until the limit is removed.
 */
#include "dataplane/core/rate_limit.h"
#include "tests/dataplane/support/wire_pair.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define ROUNDS 10

static const struct apus_prefix dest = {{7}};
static const struct apus_eid writers[2] = {{0x102}, {0x202}};
static uint32_t received[2];

static int check_tx(struct apus_dp_queue *q, const struct apus_dp_tx *tx, int n)
{
	(void)q;
	for (int i = 0; i < n; i++) {
		struct apus_wire_submessage sub;
		struct apus_wire_message m;

		assert_int_equal(apus_wire_open(&m, tx[i].iov[0].iov_base, tx[i].iov[0].iov_len),
				 APUS_WIRE_ACCEPT);
		while (apus_wire_next(&m, &sub) == APUS_WIRE_ACCEPT) {
			if (sub.id != APUS_WIRE_HEARTBEAT)
				continue;
			assert_true(apus_prefix_equal(&m.receiver.dest, &dest));
			assert_int_equal(
				sub.heartbeat.count,
				++received[sub.heartbeat.writer.value == writers[1].value]);
		}
	}
	return n;
}

static void only_the_limited_writer_waits(void **state)
{
	static const struct apus_dp_queue_ops ops = {.tx = check_tx};
	const struct apus_dp_addr to = apus_dp_addr_v4((uint8_t[]){10, 0, 0, 1}, 7411);
	const struct apus_dp_backlog_config backlog = {.max_bytes = 1 << 20};
	const struct apus_dp_queue_ops *wire_ops;
	static struct wire_pair p;
	struct apus_dp_worker *w;

	(void)state;
	wire_pair_init(&p, 1);
	w = p.a.worker;
	wire_ops = w->config.queue->ops;
	w->config.queue->ops = &ops;
	apus_dp_worker_take_turn(w);
	assert_int_equal(apus_dp_rate_limit_set(w, writers[0], 1, &backlog), 0);
	for (uint32_t round = 1; round <= ROUNDS; round++) {
		for (uint32_t i = 0; i < 2; i++) {
			const struct apus_wire_heartbeat hb = {
				.writer = writers[(round + i) % 2], .first = 1, .count = round};

			assert_int_equal(
				apus_wire_heartbeat(apus_dp_out_at(&w->out, &to, &dest, 64), &hb),
				0);
		}
		apus_dp_out_flush(&w->out);
	}
	assert_true(apus_dp_rate_limit_resume(w));
	assert_int_equal(received[0], 1);
	assert_int_equal(received[1], ROUNDS);
	apus_dp_rate_limit_remove(w, writers[0]);
	assert_int_equal(received[0], ROUNDS);
	assert_ptr_equal(w->out.queue, w->config.queue);
	apus_dp_worker_end_turn(w);
	w->config.queue->ops = wire_ops;
	wire_pair_fini(&p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(only_the_limited_writer_waits)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
