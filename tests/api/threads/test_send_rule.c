/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the rule of dataplane/core/pack.h, as a table and in an event loop over UDP.
 * Method: the worker is told that a send is slow, and that its loop is quick, so no result depends on real times.
 */
#include "tests/api/support/tick_type.h"

#include "control/participant/core/participant.h"
#include "dataplane/api/entity.h"
#include "dataplane/worker/write_ring.h"

#define SEND_NS 4000
#define BURST   8

static struct route_pair p;
static struct apus_writer *writer;
static struct apus_reader *reader;
static struct apus_dp_worker *worker;
static uint32_t written;

static void the_rule_has_three_lines(void **state)
{
	static const struct {
		struct apus_dp_pack_facts facts; /* gap, send, load, in an iteration, by poll */
		bool is_held;
		int64_t next_load;
	} rows[] = {
		{{SEC, SEND_NS, 0, false, false}, false, 0},
		{{SEND_NS, SEND_NS, 3, true, false}, false, 2},
		{{10 * SEND_NS, SEND_NS, 5000, false, false}, false, 4990},
		{{SEC, SEND_NS, 1000000, false, false}, false, 0},
		{{100, 0, 0, true, false}, false, 0}, /* before the first send */
		{{SEND_NS - 1, SEND_NS, 0, true, false}, true, 1},
		{{0, SEND_NS, 5000, true, false}, true, 5001},
		{{SEC, SEND_NS, 0, false, true}, true, 0},
		{{100, 0, 0, true, true}, true, 0},
		{{100, SEND_NS, 15, false, false}, false, 16},
		{{100, SEND_NS, 16, false, false}, true, 17},
		{{1 - INT64_MAX, SEND_NS, 16, false, false}, true, 17}, /* it had no room */
	};

	(void)state;
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(rows); i++) {
		assert_int_equal(apus_dp_pack_rule(rows[i].facts), rows[i].is_held);
		assert_int_equal(apus_dp_pack_load(rows[i].facts), rows[i].next_load);
	}
}

/* The participant's lock keeps its control thread from sending. */
static void open_loop(const char *send_thread)
{
	route_open(&p, ROUTE_UDP, 11, (const char *const[]){"send.thread", send_thread, NULL});
	writer = tick_writer(&p, "Rule", false);
	reader = tick_reader(&p, "Rule", false, 0);
	route_match(&p, writer, 1, reader, 1);
	route_settle(&p);
	worker = writer->worker;
	written = 0;
	pthread_mutex_lock(&p.w->lock);
}

static int close_loop(void **state)
{
	const int64_t end = route_now() + 60 * SEC;
	struct tick tick;

	(void)state;
	worker->loop = (struct apus_dp_loop){0};
	worker->pack.send_ns = 0;
	pthread_mutex_unlock(&p.w->lock);
	for (uint32_t next = 0; next < written; route_poll(&p)) {
		assert_true(route_now() < end);
		if (apus_take_next(reader, &tick, NULL, NULL) == 1)
			assert_int_equal(tick.number, next++);
	}
	route_close(&p);
	return 0;
}

static void hurry(void)
{
	worker->loop.polled_at = worker->pack.due = apus_mono_add(apus_mono_now(), 60 * SEC);
	worker->loop.quick_polls = APUS_DP_LOOP_POLLS;
	worker->pack.send_ns = 60 * SEC;
}

/* Both return the number of sends. */
static uint64_t write_tick(bool is_lone)
{
	const uint64_t before = worker->out.bursts;

	hurry();
	worker->pack.returned = apus_mono_add(apus_mono_now(), is_lone ? -61 * SEC : 0);
	assert_int_equal(apus_write(writer, &(struct tick){0, written++}), 0);
	return worker->out.bursts - before;
}

static uint64_t poll_once(void)
{
	const uint64_t before = worker->out.bursts;

	hurry();
	assert_true(apus_worker_poll(p.w, 0) >= 0);
	return worker->out.bursts - before;
}

static void a_burst_takes_two_sends(void **state)
{
	(void)state;
	open_loop("caller");
	assert_int_equal(write_tick(true), 1);
	for (int i = 1; i < BURST; i++)
		assert_int_equal(write_tick(false), 0);
	assert_int_equal(poll_once(), 1);
	assert_false(worker->pack.is_holding);
}

/* A pause of the host can make a round trip look quicker than a send. */
static void quick_round_trips_are_not_held(void **state)
{
	(void)state;
	open_loop("caller");
	assert_int_equal(write_tick(true), 1);
	for (int i = 1; i < APUS_DP_PACK_AFTER; i++) {
		(void)poll_once();
		assert_int_equal(write_tick(false), 1);
	}
}

/* On a DPDK port, the takes receive, and a loop may poll its worker only now and then. */
static void the_wait_for_an_answer_ends_a_burst(void **state)
{
	(void)state;
	open_loop("caller");
	assert_int_equal(write_tick(true), 1);
	for (int i = 0; i < APUS_DP_PACK_AFTER; i++)
		assert_int_equal(write_tick(false), 0);
	apus_dp_worker_take_data_turn(worker);
	apus_dp_pack_await_answer(worker, apus_mono_now());
	assert_true(worker->pack.is_holding);
	worker->pack.returned = apus_mono_add(apus_mono_now(), -31 * SEC);
	apus_dp_pack_await_answer(worker, apus_mono_now());
	assert_false(worker->pack.is_holding);
	apus_dp_worker_end_turn(worker);
	assert_int_equal(write_tick(false), 1);
}

static void a_saturated_loop_fills_its_datagrams(void **state)
{
	(void)state;
	open_loop("caller");
	assert_int_equal(write_tick(true), 1);
	for (int i = 0; i < APUS_DP_PACK_AFTER; i++) {
		assert_int_equal(write_tick(false), 0);
		assert_true(poll_once() > 0 && !worker->pack.is_holding);
	}
	for (int i = 0; i < BURST; i++) {
		assert_int_equal(write_tick(false), 0);
		/* No timer and no answer interferes with this part of a poll. */
		apus_dp_worker_take_data_turn(worker);
		apus_dp_pack_poll(worker, true, apus_mono_now());
		apus_dp_worker_end_turn(worker);
		assert_true(worker->pack.is_holding);
	}
	worker->loop.has_written = false;
	assert_true(poll_once() > 0 && !worker->pack.is_holding);
}

static void the_driving_thread_needs_no_ring(void **state)
{
	(void)state;
	open_loop("worker");
	(void)poll_once();
	for (int i = 0; i < BURST; i++)
		assert_int_equal(write_tick(i == 0), 0);
	assert_int_equal(apus_dp_write_ring_tail(writer->ring), 0);
	assert_int_equal(poll_once(), 1);
	assert_int_equal(writer->dp->seq.sent, writer->dp->seq.last);
}

static void *send_held(void *unused)
{
	apus_dp_worker_take_data_turn(worker);
	apus_dp_pack_send(worker, apus_mono_now());
	apus_dp_worker_end_turn(worker);
	return unused;
}

/* Otherwise each request that follows its predecessor's answer would wait for the timer too. */
static void the_wait_for_another_thread_is_a_pause(void **state)
{
	struct apus_mono returned;
	pthread_t thread;

	(void)state;
	open_loop("caller");
	assert_int_equal(write_tick(true), 1);
	assert_int_equal(write_tick(false), 0);
	returned = worker->pack.returned;
	assert_int_equal(pthread_create(&thread, NULL, send_held, NULL), 0);
	assert_int_equal(pthread_join(thread, NULL), 0);
	assert_false(worker->pack.is_holding);
	assert_int_equal(worker->pack.returned.ns, returned.ns);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_rule_has_three_lines),
		cmocka_unit_test_teardown(a_burst_takes_two_sends, close_loop),
		cmocka_unit_test_teardown(quick_round_trips_are_not_held, close_loop),
		cmocka_unit_test_teardown(the_wait_for_an_answer_ends_a_burst, close_loop),
		cmocka_unit_test_teardown(a_saturated_loop_fills_its_datagrams, close_loop),
		cmocka_unit_test_teardown(the_wait_for_another_thread_is_a_pause, close_loop),
		cmocka_unit_test_teardown(the_driving_thread_needs_no_ring, close_loop),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
