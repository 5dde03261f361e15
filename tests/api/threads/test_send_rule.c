/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the rule of dataplane/core/pack.h, as a table and in an event loop over UDP.
 * Method: the worker is told that a send is slow, and that its loop is quick, so no result depends on real times.
 */
#include "tests/api/support/tick_type.h"

#include "control/participant/core/participant.h"
#include "dataplane/api/entity.h"
#include "dataplane/worker/write_ring.h"

#include <sys/param.h>

#define SEND_NS 4000
#define BURST   8

static struct route_pair p;
static struct apus_writer *writer;
static struct apus_reader *reader;
static struct apus_dp_worker *worker;
static uint32_t written;
static const struct apus_dp_queue_ops *real_ops;
static uint64_t sample_sends;

#define CALL(name) .call = APUS_DP_PACK_##name, .send_ns = SEND_NS

static void the_rule_covers_every_call(void **)
{
	static const struct {
		bool is_held;
		struct apus_dp_pack_facts facts;
	} rows[] = {
		{false, {CALL(WRITE), .gap_ns = SEC}},
		{false, {CALL(WRITE), .poller = APUS_DP_LOOP, .gap_ns = SEND_NS, .load = 3}},
		{false, {APUS_DP_PACK_WRITE, APUS_DP_LOOP, 100}}, /* before the first send */
		{true, {CALL(WRITE), .poller = APUS_DP_LOOP, .gap_ns = SEND_NS - 1}},
		{false, {CALL(WRITE), .poller = APUS_DP_LOOP, .follows_poll = true}},
		{false, {CALL(WRITE), .poller = APUS_DP_THREAD, .load = 15}},
		{true, {CALL(WRITE), .poller = APUS_DP_THREAD, .load = 16}},
		{true, {CALL(WRITE), .gap_ns = 1 - INT64_MAX, .load = 16}}, /* it had no room */
		{false, {CALL(WRITE), .load = 16, .is_due = true}},
		{false, {CALL(WRITE), .load = 12500, .is_starving = true}},
		{true, {CALL(WRITE), .load = 12501, .is_starving = true}},
		{true, {CALL(WRITE_BY_POLL), .gap_ns = SEC, .is_due = true, .is_starving = true}},
		{true, {CALL(WRITE_BY_POLL), .port_samples = 7}},
		{false, {CALL(WRITE_BY_POLL), .port_samples = 8, .load = 63}},
		{true, {CALL(WRITE_BY_POLL), .port_samples = 8, .load = 64}},
		{false, {CALL(WRITE), .port_samples = 8, .load = 16}},
		{false, {CALL(POLL), .load = 16, .is_own = true, .has_written = true}},
		{true,
		 {CALL(POLL), .load = 16, .is_own = true, .has_written = true,
		  .was_saturated = true}},
		{false,
		 {CALL(POLL), .load = 15, .is_own = true, .has_written = true,
		  .was_saturated = true}},
		{false, {CALL(POLL), .load = 16, .is_own = true, .was_saturated = true}},
		{true, {CALL(POLL), .load = 16, .was_saturated = true}},
		{false, {CALL(POLL), .load = 16, .gap_ns = SEND_NS / 2, .was_saturated = true}},
		{true, {CALL(IDLE), .gap_ns = SEC}},
		{false, {CALL(IDLE), .is_own = true}},
		{true, {CALL(IDLE), .is_own = true, .poller = APUS_DP_PINNED_LOOP, .gap_ns = SEC}},
		{true, {CALL(IDLE), .is_own = true, .load = 16}},
		{false, {CALL(IDLE), .is_own = true, .load = 16, .gap_ns = SEND_NS / 2}},
		{false, {CALL(IDLE), .is_own = true, .load = 16, .poller = APUS_DP_WAITER}},
		{true, {CALL(NO_ANSWER), .is_own = true, .gap_ns = SEND_NS / 2 - 1}},
		{false, {CALL(NO_ANSWER), .is_own = true, .gap_ns = SEND_NS / 2}},
		{true, {CALL(NO_ANSWER), .gap_ns = SEC}},
		{false, {CALL(SLEEP), .is_own = true, .poller = APUS_DP_LOOP, .load = 5000}},
		{true, {CALL(SLEEP)}},
	};

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(rows); i++)
		if (apus_dp_pack_rule(rows[i].facts) != rows[i].is_held)
			fail_msg("row %zu", i);
}

static void pauses_lower_the_load(void **)
{
	static const int64_t rows[][3] = {
		/* gap, load, next load */
		{SEC, 0, 0},       {SEND_NS, 3, 2},     {10 * SEND_NS, 5000, 4990},
		{SEC, 1000000, 0}, {SEND_NS - 1, 0, 1}, {1 - INT64_MAX, 16, 17}};

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(rows); i++)
		assert_int_equal(apus_dp_pack_load((struct apus_dp_pack_facts){
					 CALL(WRITE), .gap_ns = rows[i][0], .load = rows[i][1]}),
				 rows[i][2]);
}

/* Only a datagram with samples has a timestamp. */
static int count_and_send(struct apus_dp_queue *queue, const struct apus_dp_tx *tx, int n)
{
	bool has_samples = false;

	for (uint32_t i = 0; i < worker->out.count; i++)
		has_samples |= worker->out.waiting[i].timestamp.ns != APUS_WALL_NONE.ns;
	sample_sends += has_samples;
	return real_ops->tx(queue, tx, n);
}

/* The participant's lock keeps its control thread from sending. */
static void open_loop(const char *send_thread)
{
	static struct apus_dp_queue_ops counting_ops;

	route_open(&p, ROUTE_UDP, 11, (const char *const[]){"send.thread", send_thread, NULL});
	writer = tick_writer(&p, "Rule", false);
	reader = tick_reader(&p, "Rule", false, 0);
	route_match(&p, writer, 1, reader, 1);
	route_settle(&p);
	worker = writer->worker;
	written = 0;
	pthread_mutex_lock(&p.w->lock);
	real_ops = worker->config.queue->ops;
	counting_ops = *real_ops;
	counting_ops.tx = count_and_send;
	worker->config.queue->ops = &counting_ops;
}

static int close_loop(void **)
{
	const int64_t end = route_now() + 60 * SEC;
	struct tick tick;

	worker->poller = (struct apus_dp_poller){0};
	worker->pack.send_ns = 0;
	worker->config.queue->ops = real_ops;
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
	worker->pack.due = apus_mono_add(apus_mono_now(), 60 * SEC);
	worker->poller.polled_at = worker->poller.until = worker->pack.due;
	worker->poller.streak = APUS_DP_LOOP_STREAK;
	worker->poller.kind = MAX(worker->poller.kind, APUS_DP_LOOP);
	worker->pack.send_ns = 60 * SEC;
}

/* Returns the number of sends. */
static uint64_t write_tick(bool is_lone)
{
	const uint64_t before = worker->out.bursts;

	hurry();
	worker->pack.returned = apus_mono_add(apus_mono_now(), is_lone ? -61 * SEC : 0);
	assert_int_equal(apus_write(writer, &(struct tick){0, written++}), 0);
	return worker->out.bursts - before;
}

/* Returns the number of sends with samples. Whether a timer also sends a HEARTBEAT depends on real times. */
static uint64_t poll_once(void)
{
	const uint64_t before = sample_sends;

	hurry();
	assert_true(apus_worker_poll(p.w, 0) >= 0);
	return sample_sends - before;
}

static void a_burst_takes_two_sends(void **)
{
	open_loop("caller");
	assert_int_equal(write_tick(true), 1);
	for (int i = 1; i < BURST; i++)
		assert_int_equal(write_tick(false), 0);
	assert_int_equal(poll_once(), 1);
	assert_false(worker->pack.is_holding);
}

/* A pause of the host can make a round trip look quicker than a send. */
static void quick_round_trips_are_not_held(void **)
{
	open_loop("caller");
	assert_int_equal(write_tick(true), 1);
	for (int i = 1; i < APUS_DP_PACK_AFTER; i++) {
		(void)poll_once();
		assert_int_equal(write_tick(false), 1);
	}
}

/* On a DPDK port, the takes receive, and a loop may poll its worker only now and then. */
static void the_wait_for_an_answer_ends_a_burst(void **)
{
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

static void a_saturated_loop_fills_its_datagrams(void **)
{
	open_loop("caller");
	assert_int_equal(write_tick(true), 1);
	for (int i = 0; i < APUS_DP_PACK_AFTER; i++) {
		assert_int_equal(write_tick(false), 0);
		assert_true(poll_once() > 0 && !worker->pack.is_holding);
	}
	/* One of these writes fills the journal, and closes it. */
	for (int i = 0; i < APUS_DP_SHARE_MAX + 1; i++) {
		worker->journal.has_grown = false;
		assert_int_equal(write_tick(false), 0);
		/* No timer and no answer interferes with this part of a poll. */
		apus_dp_worker_take_data_turn(worker);
		apus_dp_pack_poll(worker, worker->journal.has_grown, apus_mono_now());
		apus_dp_worker_end_turn(worker);
		assert_true(worker->pack.is_holding);
	}
	worker->journal.has_grown = false;
	assert_true(poll_once() > 0 && !worker->pack.is_holding);
}

static void the_driving_thread_needs_no_ring(void **)
{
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
static void the_wait_for_another_thread_is_a_pause(void **)
{
	struct apus_mono returned;
	pthread_t thread;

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
		cmocka_unit_test(the_rule_covers_every_call),
		cmocka_unit_test(pauses_lower_the_load),
		cmocka_unit_test_teardown(a_burst_takes_two_sends, close_loop),
		cmocka_unit_test_teardown(quick_round_trips_are_not_held, close_loop),
		cmocka_unit_test_teardown(the_wait_for_an_answer_ends_a_burst, close_loop),
		cmocka_unit_test_teardown(a_saturated_loop_fills_its_datagrams, close_loop),
		cmocka_unit_test_teardown(the_wait_for_another_thread_is_a_pause, close_loop),
		cmocka_unit_test_teardown(the_driving_thread_needs_no_ring, close_loop),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
