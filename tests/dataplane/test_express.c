/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: over the network the express lane sends the bytes that the ordinary way sends, recognises
 * nothing that the parser reads otherwise, and delivers a stream as the protocol demands.
 * Method: two workers joined in memory (wire_pair.h) run the same script with the lane and without;
 * every bit of a lone datagram is flipped; a stream goes through loss, duplication and reordering.
 */
#include "wire_pair.h"

#include "dataplane/reader_express.h"
#include "wire/lone.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define SAMPLES 3000

static struct wire_pair pair;
static struct wire_endpoints ends;

static void open_pair(bool reliable, bool keyless)
{
	const struct wire_options o = {
		.reliable = reliable, .keep_all = true, .keyless = keyless, .max_samples = 256};

	wire_pair_init_as(&pair, 5, APUS_WIRE_VENDOR, 1344);
	pair.b.queue.base.is_memory = true;
	pair.b.queue.base.place_min_bytes = 0;
	wire_endpoints_init(&pair, &ends, &o);
	wire_match(&pair, &ends, true, &o);
	wire_run(&pair, 10 * APUS_NS_PER_MS);
}

static void close_pair(void)
{
	wire_endpoints_fini(&pair, &ends);
	wire_pair_fini(&pair);
}

/* Its x and its source time follow from its number. Returns the latest datagram. */
static const struct wire_datagram *write_one(int32_t x)
{
	assert_int_equal(wire_write_at(&pair, &ends, "RED", x, APUS_ALIVE, x * INT64_C(1234567)),
			 0);
	return &pair.a_to_b.ring[(pair.a_to_b.tail - 1) % WIRE_DATAGRAMS];
}

/* As apus_take() does. Returns its number, or 0. */
static apus_seq take_one(void)
{
	struct apus_dp_reader *r = ends.reader;
	struct apus_shape shape = {.x = 0};
	struct apus_sample s;
	int n;

	apus_dp_worker_take_turn(r->worker);
	r->worker->clock = (struct apus_quick_clock){.mono = pair.now, .span_ticks = UINT64_MAX};
	n = apus_dp_reader_express(r, &s, 1);
	if (n == APUS_DP_EXPRESS_CLOSED)
		n = apus_dp_reader_access(r, NULL, true, pair.now, &s, 1);
	if (n) {
		assert_int_equal(apus_type_decode(&apus_shape_type, s.payload, s.payload_bytes,
						  false, &shape, NULL, 0),
				 0);
		assert_int_equal(s.info.seq, shape.x);
		assert_int_equal(s.info.source_time_ns, shape.x * INT64_C(1234567));
		assert_int_equal(s.reserved & APUS_DP_EXPRESS_LOAN
					 ? apus_dp_reader_express_return(r, &s)
					 : apus_dp_reader_return(r, &s),
				 0);
	}
	apus_dp_worker_finish(r->worker, pair.now);
	apus_dp_worker_end_turn(r->worker);
	return shape.x;
}

/* A digest of the datagrams of a stream without trouble. */
static uint64_t digest(bool reliable, bool keyless, bool has_lane)
{
	uint64_t sum = 0;

	open_pair(reliable, keyless);
	for (int32_t x = 1; x <= SAMPLES; x++) {
		const struct wire_datagram *d;

		if (!has_lane)
			ends.writer->express.seq = 0;
		d = write_one(x);
		for (uint32_t i = 0; i < d->length; i++)
			sum = sum * 31 + d->bytes[i];
		wire_run(&pair, 100 * APUS_NS_PER_US);
		assert_int_equal(take_one(), x);
	}
	assert_int_equal(apus_counter_get(&ends.writer->counters.express) > SAMPLES / 2, has_lane);
	sum += pair.a_to_b.sent + apus_counter_get(&pair.a.worker->out.bytes);
	close_pair();
	return sum;
}

static void the_same_bytes_leave(void **state)
{
	(void)state;
	for (int i = 0; i < 4; i++)
		assert_int_equal(digest(i & 1, i & 2, true), digest(i & 1, i & 2, false));
}

static void parser_agrees(const struct wire_datagram *d, const struct apus_wire_lone_ends *e)
{
	struct apus_wire_submessage sub;
	struct apus_wire_message m;

	assert_int_equal(apus_wire_open(&m, d->bytes, d->length), APUS_WIRE_ACCEPT);
	for (int i = 0; i < APUS_WIRE_LONE_SUBMESSAGES; i++)
		assert_int_equal(apus_wire_next(&m, &sub), APUS_WIRE_ACCEPT);
	assert_true(apus_prefix_equal(&m.receiver.source, e->source));
	assert_true(apus_prefix_equal(&m.receiver.dest, e->dest));
	assert_int_equal(m.receiver.timestamp.ns, apus_wire_lone_time(d->bytes).ns);
	assert_true(sub.id == APUS_WIRE_DATA && sub.data.seq == 1 && !sub.data.key_only);
	assert_int_equal(sub.data.writer.value, e->writer.value);
	assert_int_equal(sub.data.reader.value, e->reader.value);
	assert_ptr_equal(sub.data.payload, d->bytes + APUS_WIRE_LONE_HEAD_BYTES);
	assert_int_equal(sub.data.payload_bytes, d->length - APUS_WIRE_LONE_HEAD_BYTES);
}

static void what_is_recognised_parses_alike(void **state)
{
	struct apus_wire_lone_ends e = {&pair.a.prefix, &pair.b.prefix};
	struct wire_datagram d;

	(void)state;
	open_pair(false, true);
	e.writer = ends.writer->eid;
	e.reader = ends.reader->eid;
	d = *write_one(1);
	for (uint32_t length = 0; length < 2 * d.length; length++)
		assert_int_equal(apus_wire_is_lone(d.bytes, length, &e, 1), length == d.length);
	for (uint32_t bit = 0; bit < 8 * d.length; bit++) {
		d.bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
		if (apus_wire_is_lone(d.bytes, d.length, &e, 1))
			parser_agrees(&d, &e);
		d.bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
	}
	close_pair();
}

static void stream(bool reliable)
{
	uint64_t taken = 0;
	apus_seq last = 0, seq;

	open_pair(reliable, true);
	for (int32_t x = 1; x <= SAMPLES; x++) {
		uint32_t percent = x > 4 && x < SAMPLES - 200 ? 3 : 0;

		wire_set(&pair, percent, percent, 10 * percent);
		write_one(x);
		for (; x % 7 && (seq = take_one()); last = seq, taken++)
			assert_true(reliable ? seq == last + 1 : seq > last);
		if (x % 4 == 0)
			wire_run(&pair, 4 * APUS_NS_PER_MS);
	}
	assert_int_equal(last, SAMPLES);
	assert_int_equal(taken + ends.reader->window_lost, SAMPLES);
	assert_int_equal(apus_counter_get(&ends.reader->counters.delivered), taken);
	assert_in_range(apus_counter_get(&ends.reader->counters.express), SAMPLES / 4, taken - 1);
	apus_dp_reader_clear_tray(ends.reader);
	assert_int_equal(ends.reader->pool.free_count, ends.reader->pool.slot_count);
	close_pair();
}

static void a_stream_survives_trouble(void **state)
{
	(void)state;
	stream(true);
	stream(false);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_same_bytes_leave),
		cmocka_unit_test(what_is_recognised_parses_alike),
		cmocka_unit_test(a_stream_survives_trouble),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
