/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the fast paths of the network deliver a stream as the protocol demands.
 * Method: two workers are joined in memory (wire_pair.h). A stream goes through loss, duplication and
 * reordering.
 */
#include "tests/dataplane/support/wire_pair.h"

#include "dataplane/writer/internal.h"
#include "wire/bytes.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#define SAMPLES 3000
#define ROOM    256 /* of both histories */

static struct wire_pair pair;
static struct wire_endpoints ends;
static uint32_t on_credit; /* samples that were sent on credit */

static uint32_t color_count; /* samples have so many in an irregular order */

#define FOREIGN_VENDOR 0x010f

static void open_pair_as(uint16_t vendor, struct wire_options o)
{
	o.max_samples = ROOM;
	o.keep_all = o.depth == 0;
	wire_pair_init_as(&pair, 5, vendor, 1344);
	pair.b.queue.base.is_memory = true;
	wire_endpoints_init(&pair, &ends, &o);
	wire_match(&pair, &ends, true, &o);
	wire_run(&pair, 10 * APUS_NS_PER_MS);
	on_credit = 0;
	color_count = 1;
}

static void open_pair(bool reliable, bool keyless)
{
	open_pair_as(APUS_WIRE_VENDOR,
		     (struct wire_options){.reliable = reliable, .keyless = keyless});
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

static const char *color_of(int32_t x)
{
	static const char *const colors[] = {"RED", "GREEN", "BLUE"};

	return colors[(uint32_t)(x * x / 7) % color_count];
}

/* x and the source time follow from the number. */
static int try_write(int32_t x)
{
	const uint64_t before = apus_counter_get(&ends.writer->counters.express);
	int rc = wire_write_at(&pair, &ends, color_of(x), x, APUS_ALIVE, time_of(x).ns);

	on_credit += (uint32_t)(apus_counter_get(&ends.writer->counters.express) - before);
	return rc;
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
	assert_int_equal(apus_dp_loan_return(ends.reader, s), 0);
}

/* As apus_take() does, up to 16. Returns how many, and their numbers. */
static int take_some(uint32_t max, apus_seq *seqs_out)
{
	struct apus_dp_reader *r = ends.reader;
	struct apus_sample s[16];
	int n;

	begin_turn(r->worker);
	if (r->inbox.history.first == APUS_DP_NONE)
		apus_dp_worker_receive_for(r, apus_quick_mono(&r->worker->clock));
	n = apus_dp_reader_access_where(r, NULL, NULL, true, pair.now, s, max);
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

/* The writer is never polled, so it answers no request. */
static void newest_after_losses(bool keyless)
{
	uint64_t sent;

	open_pair_as(APUS_WIRE_VENDOR,
		     (struct wire_options){.reliable = true, .keyless = keyless, .depth = 1});
	write_one(1);
	wire_run(&pair, 10 * APUS_NS_PER_MS);
	assert_int_equal(take_one(), 1);
	sent = pair.a_to_b.sent;
	for (int32_t x = 2; x <= SAMPLES; x++) {
		bool is_lost = x % 7 == 0 || x % 50 == 0;

		wire_set(&pair, is_lost ? 100 : 0, 0, 0);
		write_one(x);
		wire_set(&pair, 0, 0, 0);
		assert_int_equal(take_one(), is_lost ? 0 : x);
	}
	assert_int_equal(pair.a_to_b.sent - sent, SAMPLES - 1);
	assert_true(on_credit > SAMPLES * 9 / 10);
	assert_int_equal(apus_counter_get(&ends.writer->counters.heartbeats) < SAMPLES / 100,
			 keyless);
	close_pair();
}

/* Told by a HEARTBEAT, or without a key by its own number. */
static void the_newest_sample_waits_for_none_that_is_gone(void **state)
{
	(void)state;
	newest_after_losses(false);
	newest_after_losses(true);
}

static void lose(int32_t first, int32_t last)
{
	wire_set(&pair, 100, 0, 0);
	for (int32_t x = first; x <= last; x++)
		write_one(x);
	wire_set(&pair, 0, 0, 0);
}

/* Also after more losses than the reader's window has numbers. */
static void what_the_writer_still_has_is_waited_for(void **state)
{
	(void)state;
	for (int i = 0; i < 8; i++) {
		const int32_t depth = 1 + i % 4, newest = i < 4 ? 10 : 3000;

		open_pair_as(APUS_WIRE_VENDOR, (struct wire_options){.reliable = true,
								     .keyless = true,
								     .depth = (uint32_t)depth,
								     .reader_depth = 8});
		write_one(1);
		wire_run(&pair, 10 * APUS_NS_PER_MS);
		assert_int_equal(take_one(), 1);
		lose(2, newest - 1);
		write_one(newest);
		wire_run(&pair, APUS_NS_PER_MS); /* less than the writer's timer takes */
		for (int32_t x = newest - depth + 1; x <= newest; x++)
			assert_int_equal(take_one(), x);
		assert_int_equal(lost_on_the_way(ends.reader), newest - depth - 1);
		close_pair();
	}
}

/* Another instance's sample is not displaced by those behind it. */
static void with_a_key_numbers_tell_nothing(void **state)
{
	(void)state;
	open_pair_as(APUS_WIRE_VENDOR,
		     (struct wire_options){.reliable = true, .depth = 1, .reader_depth = 8});
	write_one(1);
	wire_run(&pair, 10 * APUS_NS_PER_MS);
	wire_set(&pair, 100, 0, 0);
	assert_int_equal(wire_write_at(&pair, &ends, "BLUE", 2, APUS_ALIVE, time_of(2).ns), 0);
	wire_set(&pair, 0, 0, 0);
	write_one(3);
	wire_run(&pair, 10 * APUS_NS_PER_MS);
	assert_int_equal(apus_counter_get(&ends.reader->counters.delivered), 3);
	close_pair();
}

/* Its writer may have less than its depth. */
static void with_a_lifespan_each_sample_has_a_heartbeat(void **state)
{
	uint64_t before;

	(void)state;
	open_pair_as(APUS_WIRE_VENDOR,
		     (struct wire_options){.reliable = true, .keyless = true, .depth = 4});
	apus_dp_writer_set_timing(ends.writer, ends.writer->config.deadline_ns, APUS_NS_PER_SEC,
				  pair.now);
	write_one(1);
	wire_run(&pair, 10 * APUS_NS_PER_MS);
	before = apus_counter_get(&ends.writer->counters.heartbeats);
	for (int32_t x = 2; x <= 21; x++)
		write_one(x);
	assert_int_equal(apus_counter_get(&ends.writer->counters.heartbeats) - before, 20);
	close_pair();
}

/* Number 2 is lost, and comes only if it is asked for. True if the reader does without it. */
static bool is_given_up(void)
{
	bool is;

	write_one(1);
	wire_run(&pair, 10 * APUS_NS_PER_MS);
	lose(2, 2);
	write_one(3);
	apus_dp_worker_take_turn(pair.b.worker);
	apus_dp_worker_poll(pair.b.worker, pair.now);
	apus_dp_worker_end_turn(pair.b.worker);
	is = apus_counter_get(&ends.reader->counters.delivered) == 2;
	close_pair();
	return is;
}

/* Each of these writers says that it keeps one sample, and keeps two. */
static void only_our_own_plain_writers_are_taken_at_their_word(void **state)
{
	static struct apus_dp_publisher publisher = {.eid = {0x108}};
	struct wire_options o = {.reliable = true, .keyless = true, .depth = 1, .reader_depth = 8};

	(void)state;
	for (int i = 0; i < 3; i++) {
		o.publisher = i == 2 ? &publisher : NULL;
		open_pair_as(i == 1 ? FOREIGN_VENDOR : APUS_WIRE_VENDOR, o);
		ends.writer->cache.limits.depth = 2;
		assert_int_equal(is_given_up(), i == 0);
	}
}

/* So many times, each in a poll of its own; the writer has no turn meanwhile. */
static void arrive(const struct wire_datagram *late, int count)
{
	while (count-- > 0) {
		pair.a_to_b.ring[pair.a_to_b.tail++ % WIRE_DATAGRAMS] = *late;
		pair.now = apus_mono_add(pair.now, APUS_NS_PER_MS);
		begin_turn(pair.b.worker);
		apus_dp_worker_poll(pair.b.worker, pair.now);
		apus_dp_worker_end_turn(pair.b.worker);
	}
}

/* It is overtaken by a jump, and by what is delivered behind that; with a key it has a HEARTBEAT. */
static void a_very_late_datagram_has_nothing_delivered_again(void **state)
{
	(void)state;
	for (int i = 0; i < 4; i++) {
		const bool keyless = i & 1;
		struct wire_datagram late;

		open_pair_as(APUS_WIRE_VENDOR, (struct wire_options){.reliable = true,
								     .keyless = keyless,
								     .depth = 1,
								     .reader_depth = 8});
		write_one(1);
		wire_run(&pair, 10 * APUS_NS_PER_MS);
		assert_int_equal(take_one(), 1);
		late = *write_one(2);
		pair.a_to_b.tail--;
		lose(3, 99);
		write_one(100);
		assert_int_equal(take_one(), 100);
		arrive(&late, 1 + i / 2);
		wire_run(&pair, 100 * APUS_NS_PER_MS);
		assert_int_equal(take_one(), 0);
		assert_int_equal(lost_on_the_way(ends.reader), 98);
		close_pair();
	}
}

/* The same for a HEARTBEAT that comes alone. No later one has been heard, so its count is new. */
static void a_very_late_heartbeat_has_nothing_delivered_again(void **state)
{
	struct wire_datagram late;
	uint32_t tail;

	(void)state;
	open_pair_as(APUS_WIRE_VENDOR,
		     (struct wire_options){
			     .reliable = true, .keyless = true, .depth = 1, .reader_depth = 8});
	write_one(1);
	wire_run(&pair, 10 * APUS_NS_PER_MS);
	assert_int_equal(take_one(), 1);
	write_one(2);
	assert_int_equal(take_one(), 2);
	tail = pair.a_to_b.tail;
	pair.now = apus_mono_add(pair.now, 2 * APUS_DP_HB_FIRST_NS);
	begin_turn(pair.a.worker);
	apus_dp_worker_poll(pair.a.worker, pair.now);
	apus_dp_worker_end_turn(pair.a.worker);
	assert_int_equal(pair.a_to_b.tail, tail + 1);
	late = pair.a_to_b.ring[--pair.a_to_b.tail % WIRE_DATAGRAMS];
	lose(3, 99);
	write_one(100);
	assert_int_equal(take_one(), 100);
	arrive(&late, 3);
	wire_run(&pair, 100 * APUS_NS_PER_MS);
	assert_int_equal(take_one(), 0);
	assert_int_equal(lost_on_the_way(ends.reader), 97);
	close_pair();
}

/* The writer is never polled, so no HEARTBEAT helps. */
static void the_next_sample_takes_a_forged_number_back(void **state)
{
	struct wire_datagram forged;

	(void)state;
	open_pair_as(APUS_WIRE_VENDOR,
		     (struct wire_options){.reliable = true, .keyless = true, .depth = 1});
	write_one(1);
	wire_run(&pair, 10 * APUS_NS_PER_MS);
	assert_int_equal(take_one(), 1);
	forged = *write_one(2);
	assert_int_equal(take_one(), 2);
	apus_wire_store_u32le(forged.bytes + 68, 1000000000);
	pair.a_to_b.ring[pair.a_to_b.tail++ % WIRE_DATAGRAMS] = forged;
	assert_int_equal(take_one(), 0);
	write_one(3);
	assert_int_equal(take_one(), 3);
	assert_int_equal(lost_on_the_way(ends.reader), 0);
	close_pair();
}

static uint32_t frame[512], frame_bytes, frame_count;

static uint8_t *place_in_frame(struct apus_dp_queue *q, const struct apus_dp_addr *to,
			       uint32_t bytes)
{
	(void)q;
	(void)to;
	frame_bytes = bytes;
	return memset(frame, 0, sizeof(frame));
}

static void check_sum(struct apus_dp_queue *q, struct apus_dp_rest rest, uint64_t sum)
{
	(void)q;
	assert_int_equal(rest.offset_bytes, 0);
	assert_int_equal(rest.bytes, frame_bytes);
	assert_memory_equal(rest.from, "RTPS", 4);
	assert_int_equal(sum, 0);
	frame_count++;
}

/* With a HEARTBEAT and without. */
static void a_single_sample_uses_the_ready_frame_of_its_queue(void **state)
{
	(void)state;
	for (int keyless = 0; keyless < 2; keyless++) {
		struct apus_dp_queue_ops ops;

		open_pair_as(
			APUS_WIRE_VENDOR,
			(struct wire_options){.reliable = true, .keyless = keyless, .depth = 1});
		write_one(1);
		wire_run(&pair, 10 * APUS_NS_PER_MS);
		ops = *pair.a.queue.base.ops;
		ops.tx_place = place_in_frame;
		ops.tx_built = check_sum;
		pair.a.queue.base.ops = &ops;
		frame_count = 0;
		for (int32_t x = 2; x <= 100; x++)
			write_one(x);
		assert_true(frame_count > 90);
		close_pair();
	}
}

/* An instance is forgotten once its end is acknowledged, and the writer has room for 16. Samples
 * follow each other faster than the timer asks. */
static void instances_that_come_and_go_are_acknowledged_in_time(void **state)
{
	(void)state;
	open_pair_as(APUS_WIRE_VENDOR, (struct wire_options){.reliable = true, .depth = 1});
	for (int32_t x = 1; x <= SAMPLES; x++) {
		struct apus_sample s;
		char color[16];

		snprintf(color, sizeof(color), "%d", x / 4);
		assert_int_equal(wire_write(&pair, &ends, color, x,
					    x % 4 == 3 ? APUS_UNREGISTER : APUS_ALIVE),
				 0);
		if (x % 4 != 3)
			continue;
		wire_run(&pair, 100 * APUS_NS_PER_US);
		begin_turn(pair.b.worker);
		while (apus_dp_reader_access_where(ends.reader, NULL, NULL, true, pair.now, &s,
						   1) == 1)
			assert_int_equal(apus_dp_loan_return(ends.reader, &s), 0);
		apus_dp_worker_end_turn(pair.b.worker);
	}
	close_pair();
}

/* Nothing is acknowledged meanwhile. */
static void credit_ends_where_the_history_does(void **state)
{
	(void)state;
	for (uint32_t room = 20; room <= 140; room += 40) {
		int32_t x = 2;

		open_pair(true, true);
		write_one(1);
		wire_run(&pair, 10 * APUS_NS_PER_MS);
		ends.writer->cache.limits.max_samples_per_instance = room;
		ends.writer->credit.room_seq = 0;
		while (try_write(x) == 0)
			x++;
		assert_int_equal(ends.writer->cache.count, room);
		assert_true(on_credit > room / 3);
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

/* Takes all there is, `max` at a time, behind number *last. Returns how many. */
static uint32_t take_all(uint32_t max, bool is_whole, apus_seq *last)
{
	apus_seq seqs[16];
	uint32_t taken = 0;

	for (int n; (n = take_some(max, seqs)); taken += (uint32_t)n)
		for (int i = 0; i < n; *last = seqs[i++])
			assert_true(is_whole ? seqs[i] == *last + 1 : seqs[i] > *last);
	return taken;
}

/* The reader takes after each `burst`, but for every seventh. */
static void stream(bool reliable, uint32_t depth, int32_t burst, uint32_t max)
{
	const bool is_whole = reliable && depth == 0;
	uint64_t taken = 0;
	apus_seq last = 0;

	open_pair_as(APUS_WIRE_VENDOR, (struct wire_options){.reliable = reliable,
							     .keyless = true,
							     .depth = depth,
							     .reader_depth = depth ? ROOM : 0});
	for (int32_t x = 1; x <= SAMPLES; x++) {
		uint32_t percent = x > 4 && x < SAMPLES - 200 ? 3 : 0;

		wire_set(&pair, percent, percent, burst == 1 ? 10 * percent : percent);
		write_one(x);
		if (x % burst == 0 && x % 7)
			taken += take_all(max, is_whole, &last);
		if (x % (4 * burst) == 0)
			wire_run(&pair, 4 * APUS_NS_PER_MS * burst);
	}
	assert_int_equal(last, SAMPLES);
	assert_int_equal(taken + lost_on_the_way(ends.reader), SAMPLES);
	assert_int_equal(apus_counter_get(&ends.reader->counters.delivered), taken);
	assert_int_equal(ends.reader->inbox.history.loan_count, 0);
	close_pair();
}

static void a_stream_survives_trouble(void **state)
{
	(void)state;
	for (int reliable = 0; reliable < 2; reliable++) {
		stream(reliable, 0, 1, 1);
		stream(reliable, 0, 5, 3);
		stream(reliable, 0, 5, 16);
	}
	stream(true, 1, 1, 1);
	stream(true, 3, 1, 1);
}

/* Where a sample stands in a take: by its own number, or by that of the first of its instance. */
static apus_seq place_of(const struct apus_sample *s, int idx, bool by_instance)
{
	int first = 0;

	while (s[first].info.instance != s[idx].info.instance)
		first++;
	return by_instance ? s[first].info.seq * SAMPLES + s[idx].info.seq : s[idx].info.seq;
}

static void check_take(struct apus_sample *s, int n, bool by_instance)
{
	int32_t ranks[16] = {0};

	for (int i = 0; i < n; i++) {
		assert_true(i == 0 ||
			    place_of(s, i - 1, by_instance) < place_of(s, i, by_instance));
		for (int k = i + 1; k < n; k++)
			ranks[i] += s[k].info.instance == s[i].info.instance;
	}
	for (int i = 0; i < n; i++)
		check_and_return(&s[i], ranks[i]);
}

static void take_bursts(bool by_instance, bool has_lane)
{
	struct apus_dp_reader *r;
	int32_t x = 0, taken = 0;

	open_pair_as(APUS_WIRE_VENDOR,
		     (struct wire_options){.reliable = true, .by_instance = by_instance});
	color_count = 3;
	r = ends.reader;
	for (int round = 0; round < 300; round++) {
		struct apus_sample s[16];
		int n;

		for (int i = 0; i <= round % 16; i++)
			write_one(++x);
		begin_turn(r->worker);
		if (has_lane)
			apus_dp_worker_receive_for(r, pair.now);
		n = apus_dp_reader_access_where(r, NULL, NULL, true, pair.now, s, 16);
		assert_int_equal(n > 0, has_lane);
		check_take(s, n, by_instance);
		taken += n > 0 ? n : 0;
		apus_dp_worker_poll(r->worker, pair.now);
		if (taken < x) {
			n = apus_dp_reader_access_where(r, NULL, NULL, true, pair.now, s, 16);
			check_take(s, n, by_instance);
			taken += n;
		}
		apus_dp_worker_end_turn(r->worker);
		assert_int_equal(taken, x);
		wire_run(&pair, 10 * APUS_NS_PER_MS);
	}
	close_pair();
}

static void bursts_of_several_instances_are_lent_alike(void **state)
{
	(void)state;
	for (int i = 0; i < 4; i++)
		take_bursts(i & 1, i & 2);
}

/* Its older samples are displaced before anybody sees them. */
static void a_burst_passes_no_history_that_keeps_the_last(void **state)
{
	apus_seq seqs[16];

	(void)state;
	open_pair_as(APUS_WIRE_VENDOR,
		     (struct wire_options){.reliable = true, .keyless = true, .reader_depth = 2});
	for (int32_t x = 1; x <= 10; x++) {
		write_one(x);
		if (x == 1)
			wire_run(&pair, APUS_NS_PER_MS);
		assert_int_equal(take_one(), x);
		wire_run(&pair, 10 * APUS_NS_PER_MS);
	}
	for (int32_t x = 11; x <= 15; x++)
		write_one(x);
	assert_int_equal(take_some(16, seqs), 2);
	assert_int_equal(seqs[0], 14);
	close_pair();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_newest_sample_waits_for_none_that_is_gone),
		cmocka_unit_test(what_the_writer_still_has_is_waited_for),
		cmocka_unit_test(with_a_key_numbers_tell_nothing),
		cmocka_unit_test(with_a_lifespan_each_sample_has_a_heartbeat),
		cmocka_unit_test(only_our_own_plain_writers_are_taken_at_their_word),
		cmocka_unit_test(a_very_late_datagram_has_nothing_delivered_again),
		cmocka_unit_test(a_very_late_heartbeat_has_nothing_delivered_again),
		cmocka_unit_test(the_next_sample_takes_a_forged_number_back),
		cmocka_unit_test(a_single_sample_uses_the_ready_frame_of_its_queue),
		cmocka_unit_test(instances_that_come_and_go_are_acknowledged_in_time),
		cmocka_unit_test(credit_ends_where_the_history_does),
		cmocka_unit_test(a_history_asks_before_it_is_full),
		cmocka_unit_test(a_full_instance_asks_once),
		cmocka_unit_test(a_stream_survives_trouble),
		cmocka_unit_test(bursts_of_several_instances_are_lent_alike),
		cmocka_unit_test(a_burst_passes_no_history_that_keeps_the_last),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
