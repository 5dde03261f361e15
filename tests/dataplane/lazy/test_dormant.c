/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: nobody can tell a dormant endpoint from one that is awake, whenever it wakes.
 * Method: a writer and a reader on the wire in memory. The same scripts run with endpoints that are
 * woken before their match and with dormant ones, and what they send is compared; then both wake at
 * random moments of a lossy handshake, and every sample must arrive.
 */
#include "dataplane/lazy/dormant.h"
#include "tests/dataplane/support/wire_pair.h"

#include <apus/apus.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define MS      APUS_NS_PER_MS
#define SAMPLES 8

static struct wire_pair pair;
static struct wire_endpoints ends;
static struct apus_dp_dormant *writer, *reader;

static struct apus_dp_dormant *add(struct apus_dp_blueprint *b, uint32_t eid)
{
	struct apus_dp_dormant *d;

	assert_non_null(b);
	assert_int_equal(apus_dp_dormant_create(b, (struct apus_eid){eid}, &d), 0);
	apus_dp_worker_take_turn(b->worker);
	assert_int_equal(apus_dp_dormant_add(d), 0);
	apus_dp_worker_end_turn(b->worker);
	return d;
}

static void drop(struct apus_dp_dormant *d)
{
	apus_dp_worker_take_turn(d->blueprint->worker);
	apus_dp_dormant_remove(d);
	apus_dp_worker_end_turn(d->blueprint->worker);
	apus_dp_dormant_destroy(d);
}

static void wake(struct apus_dp_dormant *d)
{
	apus_dp_worker_take_turn(d->blueprint->worker);
	apus_dp_dormant_wake(d, pair.now);
	apus_dp_worker_end_turn(d->blueprint->worker);
}

static void begin(uint64_t seed)
{
	struct apus_dp_writer_config w = {
		.reliable = true,
		.match_max = 16,
		.cache = {.max_samples = SAMPLES,
			  .max_instances = 1,
			  .max_samples_per_instance = SAMPLES,
			  .payload_bytes_max = 256},
	};
	const struct apus_dp_reader_config r = {
		.reliable = true,
		.type = &apus_shape_type,
		.payload_bytes_max = 256,
		.match_max = 16,
		.held_max = 4,
		.inbox = {.lifespan_ns = APUS_INFINITE_NS,
			  .history = {.keep_all = true,
				      .max_samples = SAMPLES,
				      .max_samples_per_instance = SAMPLES,
				      .max_loans = 1,
				      .deadline_ns = APUS_INFINITE_NS,
				      .instances = {.capacity = 1}}},
	};

	wire_pair_init(&pair, seed);
	memset(&ends, 0, sizeof(ends));
	assert_int_equal(apus_wire_keyplan_init(&ends.plan, &apus_shape_type, 0), 0);
	w.cache.key_bytes_max = ends.plan.max_bytes;
	writer = add(apus_dp_blueprint_of_writer(pair.a.worker, &w), 0x102);
	reader = add(apus_dp_blueprint_of_reader(pair.b.worker, &r), 0x107);
	ends.writer = writer->block.base;
	ends.reader = reader->block.base;
}

static void end(void)
{
	drop(writer);
	drop(reader);
	assert_int_equal(pair.b.worker->dormant.chained_count, 0);
	assert_int_equal(pair.a.worker->wheel.armed_count + pair.b.worker->wheel.armed_count, 0);
	free(ends.writer_snapshot);
	free(ends.reader_snapshot);
	wire_pair_fini(&pair);
}

/* Gives each `count` matches: the other one, and behind it some that never answer. The snapshots
 * that are replaced go at once, as they do when no turn is held. */
static void match(uint32_t count)
{
	struct apus_dp_addr addr = apus_dp_addr_v4((const uint8_t[]){127, 0, 0, 1}, 7400);
	struct apus_dp_writer_snapshot *ws = calloc(1, sizeof(*ws) + count * sizeof(ws->match[0]));
	struct apus_dp_reader_snapshot *rs = calloc(1, sizeof(*rs) + count * sizeof(rs->match[0]));
	uint64_t retired;

	ws->generation = rs->generation = ++ends.generation;
	ws->match_count = rs->match_count = count;
	for (uint32_t i = 0; i < count; i++) {
		ws->match[i].guid =
			apus_guid_make(&pair.b.prefix, (struct apus_eid){0x107 + (i << 8)});
		rs->match[i].guid =
			apus_guid_make(&pair.a.prefix, (struct apus_eid){0x102 + (i << 8)});
		ws->match[i].match_id = rs->match[i].match_id = i + 1;
		ws->match[i].reliable = rs->match[i].reliable = true;
		ws->match[i].unicast = rs->match[i].unicast = addr;
		rs->match[i].lease_ns = rs->match[i].lifespan_ns = APUS_INFINITE_NS;
	}
	apus_dp_writer_publish(&pair.epoch, &writer->writer_port, ws, &retired);
	apus_dp_reader_publish(&pair.epoch, &reader->reader_port, rs, &retired);
	free(ends.writer_snapshot);
	free(ends.reader_snapshot);
	ends.writer_snapshot = ws;
	ends.reader_snapshot = rs;
}

/* Has one side hear a random submessage of an empty history, and returns a sum of its answer. */
static uint64_t provoke(uint64_t *random, uint32_t step)
{
	bool to_writer = wire_random(random, 2), final = wire_random(random, 4) == 0;
	uint32_t count = step + wire_random(random, 4); /* some are stale */
	struct apus_wire_acknack a = {
		.reader = reader->eid, .writer = writer->eid, .count = count, .final = final};
	struct apus_wire_heartbeat hb = {
		.writer = writer->eid, .first = 1, .count = count, .final = final};
	struct wire_side *side = to_writer ? &pair.a : &pair.b;
	struct wire *out = side->queue.out;
	struct apus_wire_builder b;
	uint8_t bytes[128];
	uint64_t sum = 0;

	a.set.base = wire_random(random, 2);
	hb.reader.value = wire_random(random, 2) ? reader->eid.value : 0;
	apus_wire_begin(&b, bytes, sizeof(bytes), to_writer ? &pair.b.prefix : &pair.a.prefix);
	assert_int_equal(to_writer ? apus_wire_acknack(&b, &a) : apus_wire_heartbeat(&b, &hb), 0);
	pair.now.ns += wire_random(random, 400) * MS + 1;
	apus_dp_worker_take_turn(side->worker);
	apus_dp_worker_finish(side->worker, pair.now); /* the greeting */
	apus_dp_worker_datagram(side->worker, bytes, b.length, NULL, pair.now);
	apus_dp_worker_end_turn(side->worker);
	for (; out->head != out->tail; out->head++)
		for (uint32_t i = 0; i < out->ring[out->head % WIRE_DATAGRAMS].length; i++)
			sum = sum * 1099511628211u + out->ring[out->head % WIRE_DATAGRAMS].bytes[i];
	return sum;
}

/* All that is sent and counted in a random dialogue, with both woken before step `wake_at`. */
static uint64_t dialogue(uint64_t seed, uint32_t wake_at)
{
	uint64_t random = seed, sum = 0;

	begin(seed);
	for (uint32_t step = 0; step < 80; step++) {
		if (step == wake_at) {
			assert_false(apus_dp_dormant_is_awake(writer) ||
				     apus_dp_dormant_is_awake(reader));
			wake(writer);
			wake(reader);
		}
		if (step == 0)
			match(1);
		sum = sum * 31 + provoke(&random, step);
	}
	sum = sum * 31 + apus_counter_get(&ends.writer->counters.heartbeats);
	sum = sum * 31 + apus_counter_get(&ends.writer->counters.acknacks);
	sum = sum * 31 + apus_counter_get(&ends.writer->counters.acknacks_stale);
	sum = sum * 31 + apus_counter_get(&ends.reader->counters.heartbeats);
	sum = sum * 31 + apus_counter_get(&ends.reader->counters.acknacks_sent);
	end();
	return sum;
}

static void test_same_bytes(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= 50; seed++)
		assert_int_equal(dialogue(seed, 0), dialogue(seed, 50));
}

static void stream(void)
{
	wake(writer);
	for (int i = 0; i < SAMPLES; i++)
		assert_int_equal(wire_write(&pair, &ends, "RED", i, APUS_ALIVE), 0);
	for (int i = 0; i < 1000 && ends.writer->min_acked < SAMPLES; i++)
		wire_run(&pair, 10 * MS);
	assert_int_equal(ends.writer->min_acked, SAMPLES);
	assert_int_equal(ends.reader->inbox.history.sample_count, SAMPLES);
	assert_int_equal(ends.reader->window_lost, 0);
}

static void test_waking_at_any_moment(void **state)
{
	(void)state;
	for (uint64_t seed = 1, random = 1; seed <= 100; seed++) {
		begin(seed);
		wire_set(&pair, 40, 10, 10);
		pair.b.worker->config.ack_delay_ns = seed % 3 ? 0 : 2 * MS;
		match(1);
		wire_run(&pair, wire_random(&random, 100) * MS / 10);
		if (seed % 2)
			wake(reader);
		wire_run(&pair, wire_random(&random, 100) * MS / 10);
		stream();
		end();
	}
}

static void test_repeats_until_answered(void **state)
{
	uint64_t sent;

	(void)state;
	begin(1);
	wire_set(&pair, 100, 0, 0);
	match(1);
	wire_run(&pair, 1000 * MS);
	assert_int_equal(apus_dp_dormant_matched(writer), 0);
	assert_in_range(writer->sent, 10, 20);
	assert_in_range(reader->sent, 3, 6);
	wire_set(&pair, 0, 0, 0);
	wire_run(&pair, 200 * MS);
	assert_int_equal(apus_dp_dormant_matched(writer), 1);
	assert_int_equal(apus_dp_dormant_matched(reader), 1);
	sent = pair.a_to_b.sent + pair.b_to_a.sent;
	wire_run(&pair, 6000 * MS);
	assert_int_equal(pair.a_to_b.sent + pair.b_to_a.sent, sent);
	end();
}

static void test_matches_come_and_go(void **state)
{
	(void)state;
	begin(1);
	for (uint32_t count = APUS_DP_DORMANT_MATCHES; count > 0; count--) {
		match(count);
		wire_run(&pair, 10 * MS);
		assert_int_equal(apus_dp_dormant_matched(writer), 1);
		assert_int_equal(apus_dp_dormant_matched(reader), count);
	}
	/* One too many wakes both; who has answered need not do so again. */
	wire_set(&pair, 100, 0, 0);
	match(APUS_DP_DORMANT_MATCHES + 1);
	wire_run(&pair, MS);
	assert_int_equal(ends.writer->awaited_count, APUS_DP_DORMANT_MATCHES);
	assert_int_equal(ends.reader->match_count, APUS_DP_DORMANT_MATCHES + 1);
	wire_set(&pair, 0, 0, 0);
	match(1);
	stream();
	end();
}

static void test_silence_counts_while_dormant(void **state)
{
	(void)state;
	begin(1);
	pair.a.worker->config.demote_ns = 500 * MS;
	match(2);
	wire_run(&pair, 1000 * MS);
	wake(writer);
	assert_int_equal(ends.writer->demoted_count, 1);
	end();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_same_bytes),
		cmocka_unit_test(test_waking_at_any_moment),
		cmocka_unit_test(test_repeats_until_answered),
		cmocka_unit_test(test_matches_come_and_go),
		cmocka_unit_test(test_silence_counts_while_dormant),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
