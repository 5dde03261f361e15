/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: over the network the express lane sends the bytes that the ordinary way sends, recognises
 * nothing that the parser reads otherwise, and delivers a stream as the protocol demands.
 * Method: two workers joined in memory (wire_pair.h) run the same script with the lane and without;
 * every bit of a lone datagram is flipped; a stream goes through loss, duplication and reordering.
 */
#include "wire_pair.h"

#include "dataplane/reader_express.h"
#include "dataplane/writer_express.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define SAMPLES 3000
#define ROOM    256 /* of both histories */

static struct wire_pair pair;
static struct wire_endpoints ends;
static uint32_t spanned; /* samples that were written within a span */

/* reader_depth 0: it keeps all. */
static void open_pair_keeping(bool reliable, bool keyless, uint32_t reader_depth)
{
	const struct wire_options o = {.reliable = reliable,
				       .keep_all = true,
				       .keyless = keyless,
				       .max_samples = ROOM,
				       .reader_depth = reader_depth};

	wire_pair_init_as(&pair, 5, APUS_WIRE_VENDOR, 1344);
	pair.b.queue.base.is_memory = true;
	pair.b.queue.base.place_min_bytes = 0;
	wire_endpoints_init(&pair, &ends, &o);
	wire_match(&pair, &ends, true, &o);
	wire_run(&pair, 10 * APUS_NS_PER_MS);
	spanned = 0;
}

static void open_pair(bool reliable, bool keyless)
{
	open_pair_keeping(reliable, keyless, 0);
}

static void close_pair(void)
{
	wire_endpoints_fini(&pair, &ends);
	wire_pair_fini(&pair);
}

static void begin_turn(struct apus_dp_worker *worker)
{
	apus_dp_worker_take_turn(worker);
	worker->clock = (struct apus_quick_clock){.mono = pair.now, .span_ticks = UINT64_MAX};
}

static struct apus_wall time_of(int32_t x)
{
	return (struct apus_wall){x * INT64_C(1234567)};
}

static bool write_in_span(int32_t x)
{
	const struct apus_shape shape = {.color = "RED", .x = x, .y = 2 * x, .shapesize = 30};
	uint8_t payload[256];
	int bytes = apus_type_encode(&apus_shape_type, &shape, APUS_XCDR1, false, payload,
				     sizeof(payload));
	struct apus_wire_parts parts = apus_wire_parts_of(payload, (uint32_t)bytes);
	bool is_written;

	begin_turn(pair.a.worker);
	is_written = apus_dp_writer_is_in_span(ends.writer, parts.bytes, time_of(x));
	if (is_written)
		apus_dp_writer_write_in_span(ends.writer, parts, time_of(x));
	apus_dp_worker_end_turn(pair.a.worker);
	spanned += is_written;
	return is_written;
}

/* As apus_write() does; x and source time follow from the number. */
static int try_write(int32_t x)
{
	return write_in_span(x) ? 0
				: wire_write_at(&pair, &ends, "RED", x, APUS_ALIVE, time_of(x).ns);
}

/* Returns the latest datagram. */
static const struct wire_datagram *write_one(int32_t x)
{
	assert_int_equal(try_write(x), 0);
	return &pair.a_to_b.ring[(pair.a_to_b.tail - 1) % WIRE_DATAGRAMS];
}

static void check_and_return(struct apus_sample *s, int32_t rank)
{
	struct apus_shape shape;

	assert_int_equal(apus_type_decode(&apus_shape_type, s->payload, s->payload_bytes, false,
					  &shape, NULL, 0),
			 0);
	assert_int_equal(s->info.seq, shape.x);
	assert_int_equal(s->info.source_time_ns, time_of(shape.x).ns);
	assert_int_equal(s->info.sample_rank, rank);
	assert_int_equal(s->reserved & APUS_DP_EXPRESS_LOAN
				 ? apus_dp_reader_express_return(ends.reader, s)
				 : apus_dp_reader_return(ends.reader, s),
			 0);
}

/* As apus_take() does, up to 16. Returns how many, and their numbers. */
static int take_some(uint32_t max, apus_seq *seqs_out)
{
	struct apus_dp_reader *r = ends.reader;
	struct apus_sample s[16];
	int n;

	begin_turn(r->worker);
	n = apus_dp_reader_express(r, s, max);
	if (n == APUS_DP_EXPRESS_CLOSED)
		n = apus_dp_reader_access(r, NULL, true, pair.now, s, max);
	for (int i = 0; i < n; i++) {
		seqs_out[i] = s[i].info.seq;
		check_and_return(&s[i], n - 1 - i);
	}
	apus_dp_worker_finish(r->worker, pair.now);
	apus_dp_worker_end_turn(r->worker);
	return n;
}

/* Returns its number, or 0. */
static apus_seq take_one(void)
{
	apus_seq seq;

	return take_some(1, &seq) ? seq : 0;
}

/* A digest of the datagrams of a stream without trouble, whose reader looks after each `burst`. */
static uint64_t digest(bool reliable, bool keyless, int32_t burst, bool has_lane)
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
		if (x % burst)
			continue;
		wire_run(&pair, 100 * APUS_NS_PER_US * burst);
		for (int32_t taken = x - burst + 1; taken <= x; taken++)
			assert_int_equal(take_one(), taken);
	}
	assert_int_equal(apus_counter_get(&ends.writer->counters.express) > SAMPLES / 2, has_lane);
	assert_int_equal(spanned > SAMPLES / 2, has_lane && keyless);
	assert_true(reliable || ends.writer->cache.count == 0);
	sum += pair.a_to_b.sent + apus_counter_get(&pair.a.worker->out.bytes);
	close_pair();
	return sum;
}

/* Also where the history gets more than half full. */
static void the_same_bytes_leave(void **state)
{
	(void)state;
	for (int i = 0; i < 8; i++) {
		int32_t burst = i & 4 ? 150 : 1;

		assert_int_equal(digest(i & 1, i & 2, burst, true),
				 digest(i & 1, i & 2, burst, false));
	}
}

/* Nothing is acknowledged meanwhile. */
static void a_span_ends_where_the_history_does(void **state)
{
	(void)state;
	for (uint32_t room = 20; room <= 140; room += 40) {
		int32_t x = 2;

		open_pair(true, true);
		write_one(1);
		wire_run(&pair, 10 * APUS_NS_PER_MS);
		ends.writer->cache.limits.max_samples_per_instance = room;
		while (try_write(x) == 0)
			x++;
		assert_int_equal(ends.writer->cache.count, room);
		assert_true(spanned > room / 3);
		close_pair();
	}
}

/* Samples follow each other faster than the timer asks. */
static void a_history_asks_before_it_is_full(void **state)
{
	(void)state;
	for (uint32_t room = 1; room <= 40; room++) {
		open_pair(true, true);
		ends.writer->cache.limits.max_samples_per_instance = room;
		for (int32_t x = 1; x <= 200; x++) {
			write_one(x);
			wire_run(&pair, 200 * APUS_NS_PER_US);
			assert_int_equal(take_one(), x);
		}
		close_pair();
	}
}

/* With a key, one full instance says nothing of the history: the write that it refuses asks. */
static void a_full_instance_asks_once(void **state)
{
	(void)state;
	open_pair(true, false);
	ends.writer->cache.limits.max_samples_per_instance = 3;
	for (int32_t x = 1; x <= 200; x++) {
		if (try_write(x) != 0) {
			uint64_t sent = pair.a_to_b.sent;

			assert_int_equal(try_write(x), APUS_EAGAIN);
			assert_int_equal(pair.a_to_b.sent, sent);
			wire_run(&pair, 200 * APUS_NS_PER_US);
			write_one(x);
		}
		wire_run(&pair, 100 * APUS_NS_PER_US);
		assert_int_equal(take_one(), x);
	}
	assert_true(apus_counter_get(&ends.writer->counters.refused_full) > 100);
	close_pair();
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
	struct apus_wire_lone lone;
	struct wire_datagram d;

	(void)state;
	open_pair(false, true);
	e.writer = ends.writer->eid;
	e.reader = ends.reader->eid;
	apus_wire_lone_init(&lone, &e);
	d = *write_one(1);
	for (uint32_t length = 0; length < 2 * d.length; length++)
		assert_int_equal(apus_wire_is_lone(d.bytes, length, &lone, 1), length == d.length);
	for (uint32_t bit = 0; bit < 8 * d.length; bit++) {
		d.bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
		if (apus_wire_is_lone(d.bytes, d.length, &lone, 1))
			parser_agrees(&d, &e);
		d.bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
	}
	close_pair();
}

/* Takes all there is, `max` at a time, behind number *last. Returns how many. */
static uint32_t take_all(uint32_t max, bool reliable, apus_seq *last)
{
	apus_seq seqs[16];
	uint32_t taken = 0;

	for (int n; (n = take_some(max, seqs)); taken += (uint32_t)n)
		for (int i = 0; i < n; *last = seqs[i++])
			assert_true(reliable ? seqs[i] == *last + 1 : seqs[i] > *last);
	return taken;
}

/* The reader takes after each `burst`, but for every seventh. */
static void stream(bool reliable, int32_t burst, uint32_t max)
{
	uint64_t taken = 0;
	apus_seq last = 0;

	open_pair(reliable, true);
	for (int32_t x = 1; x <= SAMPLES; x++) {
		uint32_t percent = x > 4 && x < SAMPLES - 200 ? 3 : 0;

		wire_set(&pair, percent, percent, burst == 1 ? 10 * percent : percent);
		write_one(x);
		if (x % burst == 0 && x % 7)
			taken += take_all(max, reliable, &last);
		if (x % (4 * burst) == 0)
			wire_run(&pair, 4 * APUS_NS_PER_MS * burst);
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
	for (int reliable = 0; reliable < 2; reliable++) {
		stream(reliable, 1, 1);
		stream(reliable, 5, 3);
		stream(reliable, 5, 16);
	}
}

/* Its older samples are displaced before anybody sees them. */
static void a_burst_passes_no_history_that_keeps_the_last(void **state)
{
	apus_seq seqs[16];

	(void)state;
	open_pair_keeping(true, true, 2);
	for (int32_t x = 1; x <= 10; x++) {
		write_one(x);
		if (x == 1)
			wire_run(&pair, APUS_NS_PER_MS);
		assert_int_equal(take_one(), x);
		wire_run(&pair, 10 * APUS_NS_PER_MS);
	}
	assert_true(apus_counter_get(&ends.reader->counters.express) > 0);
	for (int32_t x = 11; x <= 15; x++)
		write_one(x);
	assert_int_equal(take_some(16, seqs), 2);
	assert_int_equal(seqs[0], 14);
	close_pair();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_same_bytes_leave),
		cmocka_unit_test(a_span_ends_where_the_history_does),
		cmocka_unit_test(a_history_asks_before_it_is_full),
		cmocka_unit_test(a_full_instance_asks_once),
		cmocka_unit_test(what_is_recognised_parses_alike),
		cmocka_unit_test(a_stream_survives_trouble),
		cmocka_unit_test(a_burst_passes_no_history_that_keeps_the_last),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
