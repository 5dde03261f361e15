/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: lost + received = the samples that pass a reader's filter, whatever the network does.
 * Method: a keyed writer that keeps the last sample, on a wire in memory (wire_pair.h) with random
 * faults and outages. The filter rejects a negative x. The reader has room for every sample.
 */
#include "control/filter/filter.h"
#include "dataplane/writer/internal.h"
#include "tests/dataplane/support/wire_pair.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#define SEEDS 30
#define MS    APUS_NS_PER_MS

struct scene {
	uint32_t loss, duplicate, reorder; /* percent */
	uint32_t keys;
	uint32_t batch_bytes;
	bool is_best_effort, is_unfiltered, has_outages;
};

static struct wire_pair pair;
static struct wire_endpoints ends;
static struct wire_options options;
static struct apus_dp_predicate *predicate;
static uint64_t passed, received, random_state;

static int compile(void **)
{
	return apus_ctl_filter_compile(&apus_shape_type, "x >= 0", NULL, 0, NULL, &predicate, NULL);
}

static int free_filter(void **)
{
	apus_ctl_filter_free(predicate);
	return 0;
}

static void begin(const struct scene *s, uint64_t seed)
{
	options = (struct wire_options){.reliable = !s->is_best_effort,
					.depth = 1,
					.reader_depth = 512,
					.max_samples = 2048,
					.batch_bytes = s->batch_bytes,
					.batch_delay_ns = MS,
					.predicate = s->is_unfiltered ? NULL : predicate,
					.signature = !s->is_unfiltered,
					.reader_signature = 1};
	passed = received = 0;
	random_state = seed;
	wire_pair_init_as(&pair, seed, 0x01ee, 1344);
	wire_endpoints_init(&pair, &ends, &options);
	wire_match(&pair, &ends, true, &options);
	wire_run(&pair, 10 * MS);
}

static void finish(void)
{
	wire_endpoints_fini(&pair, &ends);
	wire_pair_fini(&pair);
}

static void run(int64_t ns)
{
	struct apus_sample sample;

	/* Only timers are left after the first milliseconds, and their ticks are coarse. */
	for (int64_t done = 0, step; done < ns; done += step) {
		step = done < 20 * MS ? MS / 10 : 2 * MS;
		pair.now.ns += step - MS / 10;
		wire_run(&pair, MS / 10);
	}
	apus_dp_worker_take_turn(pair.b.worker);
	while (apus_dp_reader_access_where(ends.reader, NULL, NULL, true, pair.now, &sample, 1) ==
	       1) {
		received += sample.info.valid_data;
		apus_dp_loan_return(ends.reader, &sample);
	}
	apus_dp_worker_end_turn(pair.b.worker);
}

static void write_one(uint32_t key, int32_t x)
{
	char color[16];

	snprintf(color, sizeof(color), "K%u", key);
	assert_int_equal(wire_write(&pair, &ends, color, x, APUS_ALIVE), 0);
	passed += x >= 0 || !options.predicate;
}

/* A quarter of the samples passes. */
static void write_some(uint32_t count, uint32_t keys)
{
	for (uint32_t i = 0; i < count; i++) {
		write_one(wire_random(&random_state, keys),
			  wire_random(&random_state, 4) == 0 ? 1 : -1);
		if (i % 8 == 7)
			run(MS / 10);
	}
}

static void write_without_faults(void)
{
	wire_set(&pair, 0, 0, 0);
	write_one(0, 1);
	run(5 * MS);
}

static uint64_t count_lost(void)
{
	return apus_dp_lost_total(&ends.reader->inbox.counters);
}

/* Begins or ends the match at the reader alone. */
static void match_reader(bool is_matched)
{
	struct apus_dp_reader_snapshot *snapshot = ends.reader_snapshot;
	uint64_t retired;

	snapshot->generation = ++ends.generation;
	snapshot->match_count = is_matched;
	snapshot->published = pair.now;
	apus_dp_reader_publish(&pair.epoch, &ends.reader->port, snapshot, &retired);
	run(MS);
}

static void assert_sum(void)
{
	assert_int_equal(received + count_lost(), passed);
}

static void test_sum(void **state)
{
	const struct scene *s = *state;
	uint64_t lost = 0;

	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		begin(s, seed);
		for (int round = 0; round < 6; round++) {
			const bool is_out = s->has_outages && (round + seed) % 2;

			wire_set(&pair, is_out ? 100 : s->loss, s->duplicate, s->reorder);
			write_some(wire_random(&random_state, is_out ? 3000 : 400), s->keys);
			run(wire_random(&random_state, 20) * MS);
		}
		wire_set(&pair, s->loss, s->duplicate, s->reorder);
		run(1000 * MS);
		wire_set(&pair, 0, 0, 0);
		run(1000 * MS);
		assert_sum();
		lost += lost_on_the_way(ends.reader);
		wire_match(&pair, &ends, false, &options);
		assert_sum();
		finish();
	}
	assert_true(lost > 0);
}

/* A writer with a secret sends no tallies. Nothing else changes for a reader that has answered. */
static void send_tallies(bool is_on)
{
	ends.writer->config.proof_secret = !is_on;
}

/* The reader has acknowledged everything, so the writer sends nothing unless it is asked. */
static void a_reader_asks_for_the_tally(void **)
{
	begin(&(struct scene){0}, 1);
	for (int i = 0; i < 10; i++) /* the first samples take tallies along */
		write_without_faults();
	wire_set(&pair, 100, 0, 0);
	write_one(0, 1);
	write_one(0, -1);
	write_one(0, 1);
	wire_set(&pair, 0, 0, 0);
	write_one(0, 1);
	send_tallies(false);
	run(50 * MS);
	assert_int_equal(ends.writer->seq.min_acked, ends.writer->seq.sent);
	assert_int_equal(lost_on_the_way(ends.reader), 0);
	send_tallies(true);
	run(500 * MS);
	assert_int_equal(lost_on_the_way(ends.reader), 2);
	pair.b_to_a.sent = 0;
	run(1000 * MS);
	assert_int_equal(pair.b_to_a.sent, 0);
	finish();
}

static void give_tally(apus_seq end, int64_t count)
{
	struct apus_wire_tally tally = {.end = end, .passed = count, .applied_from = 1};

	memcpy(tally.signature, ends.reader->filter_signature, sizeof(tally.signature));
	apus_dp_worker_take_turn(pair.b.worker);
	apus_dp_reader_tally(ends.reader->matches[0], &tally, pair.now);
	apus_dp_worker_end_turn(pair.b.worker);
}

/* A tally ends behind rejected samples whose GAP is lost, and the writer expects no answer. */
static void a_reader_asks_until_it_reaches_the_tally(void **)
{
	begin(&(struct scene){0}, 1);
	write_without_faults();
	wire_set(&pair, 100, 0, 0);
	write_one(0, 1);
	wire_set(&pair, 0, 0, 0);
	send_tallies(false);
	write_one(0, 1);
	run(50 * MS);
	wire_set(&pair, 100, 0, 0);
	write_one(0, -1);
	run(500 * MS);
	give_tally(ends.writer->seq.sent + 1, (int64_t)passed);
	assert_int_equal(count_lost(), 0);
	wire_set(&pair, 0, 0, 0);
	run(2000 * MS);
	assert_int_equal(count_lost(), 1);
	finish();
}

/* With multicast, samples can wait in one socket while later HEARTBEATs are read from another. */
static void overtaken_samples_count_once(void **state)
{
	uint32_t first, end;

	begin(*state, 1);
	ends.writer->routes.destinations[0].target.reader.value = 0; /* as for a group */
	write_without_faults();
	first = pair.a_to_b.tail;
	for (int i = 0; i < 100; i++)
		write_one(0, 1);
	end = pair.a_to_b.head = pair.a_to_b.tail;
	wire_set(&pair, 100, 0, 0);
	write_one(0, -1);
	wire_set(&pair, 0, 0, 0);
	run(50 * MS);
	assert_int_equal(lost_on_the_way(ends.reader), 100);
	while (first != end)
		pair.a_to_b.ring[pair.a_to_b.tail++ % WIRE_DATAGRAMS] =
			pair.a_to_b.ring[first++ % WIRE_DATAGRAMS];
	write_without_faults();
	run(200 * MS);
	assert_sum();
	finish();
}

/* Half of all fragments are lost, so no sample is ever complete. */
static void incomplete_samples_are_lost(void **)
{
	const uint32_t places = 8;

	options = (struct wire_options){
		.depth = 1, .max_samples = 8, .assembly_max = places, .blob_bytes = 60000};
	received = 0;
	wire_pair_init_as(&pair, 1, 0x01ee, 1344);
	wire_endpoints_init(&pair, &ends, &options);
	wire_match(&pair, &ends, true, &options);
	ends.writer->readers.states[0].rules = APUS_DP_RULES_NONE; /* the writer skips nothing */
	apus_dp_writer_derive(ends.writer, NULL);
	wire_set(&pair, 50, 0, 0);
	for (passed = 0; passed < 30; passed++) {
		assert_int_equal(wire_write_blob(&pair, &ends, 60000), 0);
		run(10 * MS);
	}
	assert_int_equal(count_lost(), passed - places); /* while the stream runs */
	wire_set(&pair, 0, 0, 0);
	run(300 * MS);
	assert_int_equal(count_lost(), passed);
	assert_int_equal(ends.reader->matches[0]->net.assembly_count, 0);
	wire_match(&pair, &ends, false, &options);
	assert_sum();
	finish();
}

/* The writer has matched first, and the reader misses all tallies that go with the first sends. */
static void a_late_reader_has_lost_a_writers_first_samples(void **state)
{
	begin(*state, 1);
	match_reader(false);
	write_some(200, 4);
	match_reader(true);
	wire_set(&pair, 30, 0, 0);
	write_some(200, 4);
	wire_set(&pair, 0, 0, 0);
	run(300 * MS);
	assert_sum();
	finish();
}

static void write_and_forget(void)
{
	write_some(200, 4);
	run(MS);
	passed = received = 0;
}

static void a_reader_that_joins_a_stream_has_lost_nothing(void **state)
{
	begin(*state, 1);
	wire_match(&pair, &ends, false, &options);
	write_and_forget();
	wire_match(&pair, &ends, true, &options);
	match_reader(false);
	write_and_forget();
	match_reader(true);
	write_some(200, 4);
	run(300 * MS);
	assert_int_equal(count_lost(), 0);
	assert_sum();
	finish();
}

/* The reader has taken the writer for dead, and the writer's count goes on. */
static void a_second_match_does_not_count_what_the_first_has_received(void **state)
{
	begin(*state, 1);
	ends.reader->topic = "T"; /* a built-in reader remembers no match */
	write_some(200, 4);
	run(500 * MS);
	match_reader(false);
	assert_true(options.reliable || ends.reader->unmatched.ns != 0);
	ends.reader->unmatched = pair.now; /* a worker applies snapshots by the real clock */
	match_reader(true);
	run(500 * MS);
	write_some(200, 4);
	run(500 * MS);
	assert_int_equal(count_lost(), 0);
	assert_sum();
	finish();
}

/* The writer's match lasts, so its tallies know what has passed the filter. */
static void a_second_match_counts_what_passed_between_the_two(void **state)
{
	begin(*state, 1);
	ends.reader->topic = "T";
	write_some(200, 4);
	run(500 * MS);
	match_reader(false);
	write_some(200, 4);
	match_reader(true);
	run(6000 * MS);
	write_without_faults();
	run(1500 * MS);
	assert_true(count_lost() > 0);
	assert_sum();
	finish();
}

/* Nobody has applied a filter to the samples between the matches. */
static void both_sides_end_the_match(void **state)
{
	uint64_t before;

	begin(*state, 1);
	ends.reader->topic = "T";
	write_some(200, 4);
	write_without_faults(); /* a best-effort reader learns of no number behind its last sample */
	run(500 * MS);
	wire_match(&pair, &ends, false, &options);
	write_some(200, 4);
	run(MS);
	before = count_lost();
	wire_match(&pair, &ends, true, &options);
	run(1000 * MS);
	if (!options.reliable)
		write_without_faults();
	run(1500 * MS);
	assert_int_equal(count_lost() - before, 200);
	finish();
}

static void a_stream_that_began_earlier_counts_from_the_match(void **state)
{
	begin(*state, 1);
	wire_match(&pair, &ends, false, &options);
	write_and_forget();
	wire_match(&pair, &ends, true, &options);
	run(10 * MS);
	wire_set(&pair, 100, 0, 0);
	write_some(200, 4);
	wire_set(&pair, 0, 0, 0);
	run(1000 * MS);
	assert_true(count_lost() > 0);
	assert_sum();
	finish();
}

/* Final tallies would multiply the datagrams of a slow topic, and keep an idle writer awake. */
static void only_a_pause_costs_datagrams(void **state)
{
	const int64_t periods_ms[] = {10, 100, 300, 1000};

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(periods_ms); i++) {
		begin(*state, 1);
		for (int n = 0; n < 30; n++) {
			pair.a_to_b.sent *= n != 10; /* by now the writer knows the period */
			write_one(0, 1);
			run(periods_ms[i] * MS);
		}
		assert_int_equal(pair.a_to_b.sent, 20);
		run(25000 * MS);
		assert_in_range(pair.a_to_b.sent, 30, 40);
		assert_false(
			apus_dp_timer_armed(&ends.writer->routes.destinations[0].subflow.timer));
		assert_int_equal(count_lost(), 0);
		finish();
	}
}

static void a_writer_with_another_filter_hides_no_loss(void **)
{
	begin(&(struct scene){0}, 1);
	write_without_faults();
	ends.match_id--; /* the next snapshot is of the same match */
	options.signature = 2;
	wire_match(&pair, &ends, true, &options);
	wire_set(&pair, 100, 0, 0);
	write_one(0, 1);
	write_without_faults();
	run(50 * MS);
	assert_int_equal(lost_on_the_way(ends.reader), 1);
	finish();
}

/* Gives both sides another filter in the same match. Signature 0 stands for none. */
static void change_filter(uint8_t signature)
{
	options.signature = options.reader_signature = signature;
	options.predicate = signature ? predicate : NULL;
	ends.match_id--;
	wire_match(&pair, &ends, true, &options);
}

static void filter_changes_keep_the_count(void **state)
{
	const struct scene *s = *state;

	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		begin(s, seed);
		for (uint8_t round = 2; round < 10; round++) {
			wire_set(&pair, wire_random(&random_state, 3) * 50, 0, 0);
			write_some(wire_random(&random_state, 100), 4);
			run(MS); /* a new filter would prune what has not been taken */
			change_filter(wire_random(&random_state, 3) ? round : 0);
		}
		wire_set(&pair, 0, 0, 0);
		run(2000 * MS);
		/* A repair can come after the reader has a filter that rejects it. */
		passed -= apus_counter_get(&ends.reader->counters.results[APUS_DP_REJECTED_FILTER]);
		assert_sum();
		finish();
	}
}

/* The reader rejects samples that the writer has counted, because it had no filter yet. */
static void a_filter_that_the_writer_learns_late_loses_nothing(void **state)
{
	begin(*state, 1);
	wire_match(&pair, &ends, false, &options);
	options.predicate = NULL;
	wire_match(&pair, &ends, true, &options);
	ends.reader_snapshot->filter = predicate;
	ends.reader_snapshot->filter_generation++;
	match_reader(false);
	match_reader(true);
	run(200 * MS);
	ends.writer->routes.destinations[0].target.reader.value = 0; /* as for a group */
	send_tallies(false);
	write_some(100, 4);
	run(10 * MS);
	send_tallies(true);
	change_filter(1);
	write_some(100, 4);
	run(1000 * MS);
	assert_true(apus_counter_get(&ends.reader->counters.results[APUS_DP_REJECTED_FILTER]) > 0);
	assert_int_equal(count_lost(), 0);
	finish();
}

/* No sample follows those that the filter has rejected, so no GAP excuses them. */
static void removing_a_filter_loses_nothing(void **state)
{
	for (int passing = 0; passing < 2; passing++) {
		begin(*state, 1);
		if (passing)
			write_without_faults();
		for (int i = 0; i < 100; i++)
			write_one(0, -1);
		change_filter(0);
		run(2000 * MS);
		assert_int_equal(count_lost(), 0);
		apus_dp_worker_take_turn(pair.a.worker);
		apus_dp_writer_leave(ends.writer, pair.now);
		apus_dp_worker_end_turn(pair.a.worker);
		run(MS);
		match_reader(false);
		assert_int_equal(count_lost(), 0);
		finish();
	}
}

static void a_false_tally_counts_nothing_and_blocks_nothing(void **)
{
	const int64_t counts[] = {INT64_MIN, -1, 0, 1000, INT64_MAX};

	begin(&(struct scene){0}, 1);
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(counts); i++) {
		write_without_faults();
		give_tally(ends.writer->seq.sent + 1, counts[i]);
		give_tally(APUS_WIRE_SEQ_MAX, counts[i]);
		write_without_faults();
		run(50 * MS);
	}
	assert_int_equal(lost_on_the_way(ends.reader), 0);
	wire_set(&pair, 100, 0, 0);
	write_some(100, 1);
	write_without_faults();
	run(500 * MS);
	assert_sum();
	finish();
}

#define SCENE(...)                                                                            \
	{                                                                                     \
		.name = #__VA_ARGS__, .test_func = test_sum, .initial_state = &(struct scene) \
		{                                                                             \
			__VA_ARGS__                                                           \
		}                                                                             \
	}

static struct scene filtered = {.is_best_effort = true};
static struct scene unfiltered = {.is_best_effort = true, .is_unfiltered = true};

#define BEST_EFFORT(test) \
	cmocka_unit_test_prestate(test, &filtered), cmocka_unit_test_prestate(test, &unfiltered)

int main(void)
{
	const struct CMUnitTest tests[] = {
		SCENE(.keys = 1, .loss = 10),
		SCENE(.keys = 4, .has_outages = true),
		SCENE(.keys = 16, .loss = 30, .duplicate = 10, .reorder = 20, .has_outages = true),
		SCENE(.keys = 16, .loss = 10, .batch_bytes = 300, .has_outages = true),
		SCENE(.keys = 4, .is_best_effort = true, .loss = 30, .has_outages = true),
		SCENE(.keys = 4, .is_best_effort = true, .loss = 10, .duplicate = 10,
		      .reorder = 20),
		SCENE(.keys = 16, .is_best_effort = true, .loss = 10, .batch_bytes = 300),
		SCENE(.keys = 4, .is_best_effort = true, .is_unfiltered = true, .loss = 30,
		      .has_outages = true),
		SCENE(.keys = 4, .is_best_effort = true, .is_unfiltered = true, .loss = 30,
		      .duplicate = 10, .reorder = 20, .batch_bytes = 300),
		SCENE(.keys = 1, .is_unfiltered = true, .loss = 10, .has_outages = true),
		SCENE(.keys = 16, .is_unfiltered = true, .loss = 30, .duplicate = 10, .reorder = 20,
		      .has_outages = true),
		cmocka_unit_test(a_reader_asks_for_the_tally),
		cmocka_unit_test(a_reader_asks_until_it_reaches_the_tally),
		cmocka_unit_test_prestate(overtaken_samples_count_once, &(struct scene){0}),
		cmocka_unit_test_prestate(overtaken_samples_count_once,
					  &(struct scene){.is_unfiltered = true}),
		cmocka_unit_test(incomplete_samples_are_lost),
		BEST_EFFORT(a_late_reader_has_lost_a_writers_first_samples),
		BEST_EFFORT(a_reader_that_joins_a_stream_has_lost_nothing),
		BEST_EFFORT(a_second_match_does_not_count_what_the_first_has_received),
		BEST_EFFORT(a_second_match_counts_what_passed_between_the_two),
		cmocka_unit_test_prestate(a_second_match_counts_what_passed_between_the_two,
					  &(struct scene){0}),
		cmocka_unit_test_prestate(a_second_match_counts_what_passed_between_the_two,
					  &(struct scene){.is_unfiltered = true}),
		BEST_EFFORT(both_sides_end_the_match),
		cmocka_unit_test_prestate(both_sides_end_the_match, &(struct scene){0}),
		cmocka_unit_test_prestate(both_sides_end_the_match,
					  &(struct scene){.is_unfiltered = true}),
		BEST_EFFORT(a_stream_that_began_earlier_counts_from_the_match),
		BEST_EFFORT(filter_changes_keep_the_count),
		cmocka_unit_test_prestate(filter_changes_keep_the_count, &(struct scene){0}),
		cmocka_unit_test_prestate(removing_a_filter_loses_nothing, &filtered),
		cmocka_unit_test_prestate(removing_a_filter_loses_nothing, &(struct scene){0}),
		cmocka_unit_test_prestate(a_filter_that_the_writer_learns_late_loses_nothing,
					  &(struct scene){0}),
		BEST_EFFORT(only_a_pause_costs_datagrams),
		cmocka_unit_test_prestate(a_second_match_does_not_count_what_the_first_has_received,
					  &(struct scene){0}),
		cmocka_unit_test_prestate(a_stream_that_began_earlier_counts_from_the_match,
					  &(struct scene){0}),
		cmocka_unit_test(a_writer_with_another_filter_hides_no_loss),
		cmocka_unit_test(a_false_tally_counts_nothing_and_blocks_nothing),
	};

	return cmocka_run_group_tests(tests, compile, free_filter);
}
