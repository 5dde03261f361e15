/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: many readers of one worker share the datagrams of a change, whatever their filters, and none loses by that.
 * Method: two workers on a wire in memory (wire_pair.h), with counts of what the readers receive and send.
 */
#include "control/filter/filter.h"
#include "control/filter/index.h"
#include "tests/dataplane/support/wire_pair.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#define READERS 150
#define SETTLE  (3 * APUS_NS_PER_SEC)

/* Reader i wants x = i, unless the filter of the last one says otherwise. */
struct setup {
	bool is_best_effort, is_durable, is_unfiltered;
	const char *last_filter;
};

static struct setup setup;
static struct wire_pair pair;
static struct wire_endpoints ends;
static struct reader {
	struct apus_dp_reader *dp;
	struct apus_dp_reader_snapshot *snapshot;
	struct apus_dp_predicate *filter;
	struct apus_ctl_filter_term term;
	uint32_t written, taken;
	int64_t last_ns;
} readers[READERS];
static uint32_t reader_count;

static void enlarge(struct wire_side *side)
{
	struct apus_dp_worker_config c = side->worker->config;

	c.endpoint_max = c.match_max = READERS;
	apus_dp_worker_destroy(side->worker);
	assert_int_equal(apus_dp_worker_create(&c, &side->worker), 0);
}

static void begin(struct setup s)
{
	struct apus_dp_writer_config c = {.reliable = !s.is_best_effort,
					  .transient_local = s.is_durable,
					  .match_max = READERS,
					  .cache = {.max_samples = 4096,
						    .max_instances = 16,
						    .repeat_slots = 8,
						    .max_samples_per_instance = 4096,
						    .payload_bytes_max = 256}};

	setup = s;
	ends = (struct wire_endpoints){0};
	reader_count = 0;
	wire_pair_init(&pair, 1);
	enlarge(&pair.a);
	enlarge(&pair.b);
	assert_int_equal(apus_wire_keyplan_init(&ends.plan, &apus_shape_type, 0), 0);
	c.guid = apus_guid_make(&pair.a.prefix, (struct apus_eid){0x102});
	c.cache.key_bytes_max = ends.plan.max_bytes;
	assert_int_equal(apus_dp_writer_create(pair.a.worker, &c, &ends.writer), 0);
	apus_dp_worker_take_turn(pair.a.worker);
	apus_dp_worker_add_writer(pair.a.worker, ends.writer);
	apus_dp_worker_end_turn(pair.a.worker);
}

static struct apus_dp_addr address(uint16_t port)
{
	return apus_dp_addr_v4((const uint8_t[]){127, 0, 0, 1}, port);
}

static void add_reader(uint32_t i)
{
	const struct apus_dp_reader_config c = {
		.guid = apus_guid_make(&pair.b.prefix,
				       (struct apus_eid){(uint32_t)++ends.match_id << 8 | 7}),
		.reliable = !setup.is_best_effort,
		.transient_local = setup.is_durable,
		.type = &apus_shape_type,
		.payload_bytes_max = 256,
		.match_max = 1,
		.held_max = 256,
		.inbox = {.lifespan_ns = APUS_INFINITE_NS,
			  .history = {.keep_all = true,
				      .max_samples = 256,
				      .max_samples_per_instance = 256,
				      .max_loans = 1,
				      .deadline_ns = APUS_INFINITE_NS,
				      .instances = {.capacity = 16, .seed = 1}}}};
	struct apus_dp_reader_snapshot *s = calloc(1, sizeof(*s) + sizeof(s->match[0]));
	struct reader *r = &readers[i];
	uint64_t retired;
	char text[32];

	*r = (struct reader){.snapshot = s};
	snprintf(text, sizeof(text), "x = %u", i);
	if (!setup.is_unfiltered)
		assert_int_equal(
			apus_ctl_filter_compile_term(
				&apus_shape_type,
				i == READERS - 1 && setup.last_filter ? setup.last_filter : text,
				NULL, 0, NULL, &r->filter, &r->term, NULL),
			0);
	assert_int_equal(apus_dp_reader_create(pair.b.worker, &c, &r->dp), 0);
	s->generation = s->match_count = 1;
	s->published = pair.now;
	s->filter = r->filter;
	s->filter_generation = r->filter != NULL;
	s->filter_signature[0] = r->filter ? (uint8_t)(i + 1) : 0;
	s->match[0] = (struct apus_dp_writer_match){.guid = ends.writer->config.guid,
						    .peer = pair.a.peer,
						    .match_id = ends.match_id,
						    .reliable = c.reliable,
						    .transient_local = c.transient_local,
						    .filter_trusted = true,
						    .sends_tallies = r->filter != NULL,
						    .lease_ns = APUS_INFINITE_NS,
						    .lifespan_ns = APUS_INFINITE_NS,
						    .unicast = address(1)};
	apus_dp_worker_take_turn(pair.b.worker);
	apus_dp_worker_add_reader(pair.b.worker, r->dp);
	apus_dp_worker_end_turn(pair.b.worker);
	apus_dp_reader_publish(&pair.epoch, &r->dp->port, s, &retired);
}

static void remove_reader(struct reader *r)
{
	apus_dp_worker_take_turn(pair.b.worker);
	apus_dp_worker_remove_reader(pair.b.worker, r->dp);
	apus_dp_worker_end_turn(pair.b.worker);
	apus_dp_reader_destroy(r->dp);
	apus_ctl_filter_free(r->filter);
	free(r->snapshot);
}

/* Adds or removes readers, so that there are `count`. */
static void match(uint32_t count)
{
	struct apus_dp_writer_snapshot *s = calloc(1, sizeof(*s) + count * sizeof(s->match[0]));
	struct apus_ctl_index_filter filters[READERS];
	struct apus_dp_filter_index *index = NULL;
	uint64_t retired;

	for (; reader_count < count; reader_count++)
		add_reader(reader_count);
	for (uint32_t i = 0; i < count; i++) {
		const struct reader *r = &readers[i];

		filters[i] = (struct apus_ctl_index_filter){r->filter, &r->term};
		s->match[i] = (struct apus_dp_reader_match){
			.guid = r->dp->config.guid,
			.peer = pair.b.peer,
			.match_id = r->snapshot->match[0].match_id,
			.reliable = !setup.is_best_effort,
			.transient_local = setup.is_durable,
			.unicast = address(2),
			.predicate = r->filter,
			.filter_id = i,
			.filter_info = r->filter != NULL,
			.filter_generation = r->filter != NULL,
			.filter_signature = {r->snapshot->filter_signature[0]}};
	}
	if (!setup.is_unfiltered)
		assert_int_equal(
			apus_ctl_filter_index_build(&apus_shape_type, filters, count, &index), 0);
	s->generation = ++ends.generation;
	s->match_count = count;
	s->index = index;
	apus_dp_writer_publish(&pair.epoch, &ends.writer->port, s, &retired);
	wire_run(&pair, APUS_NS_PER_MS);
	apus_ctl_filter_index_free(ends.filter_index);
	free(ends.writer_snapshot);
	ends.filter_index = index;
	ends.writer_snapshot = s;
	while (reader_count > count)
		remove_reader(&readers[--reader_count]);
}

static void end(void)
{
	apus_dp_worker_take_turn(pair.a.worker);
	apus_dp_worker_remove_writer(pair.a.worker, ends.writer);
	apus_dp_worker_end_turn(pair.a.worker);
	apus_dp_writer_destroy(ends.writer);
	while (reader_count)
		remove_reader(&readers[--reader_count]);
	apus_ctl_filter_index_free(ends.filter_index);
	free(ends.writer_snapshot);
	wire_pair_fini(&pair);
}

/* The source time rises with each change. */
static void write_change(uint32_t x, enum apus_change kind)
{
	assert_int_equal(
		wire_write_at(&pair, &ends, "RED", (int32_t)x, kind, ends.writer->seq.last + 1), 0);
	readers[x].written += kind == APUS_ALIVE;
	wire_run(&pair, 100 * APUS_NS_PER_US);
}

/* One sample for each of the first readers. */
static void write_round(uint32_t count)
{
	for (uint32_t x = 0; x < count; x++)
		write_change(x, APUS_ALIVE);
}

/* Each reader has its samples in their order, or has counted them as lost. Returns the losses. */
static uint64_t settle_and_check(void)
{
	uint64_t lost = 0;

	wire_run(&pair, SETTLE);
	for (struct reader *r = readers; r < readers + reader_count; r++) {
		struct apus_sample sample;

		apus_dp_worker_take_turn(pair.b.worker);
		while (apus_dp_reader_access_where(r->dp, NULL, NULL, true, pair.now, &sample, 1) >
		       0) {
			if (sample.info.valid_data) {
				assert_true(sample.info.source_time_ns > r->last_ns);
				r->last_ns = sample.info.source_time_ns;
				r->taken++;
			}
			apus_dp_loan_return(r->dp, &sample);
		}
		apus_dp_worker_end_turn(pair.b.worker);
		assert_int_equal(r->taken + lost_on_the_way(r->dp), r->written);
		lost += lost_on_the_way(r->dp);
	}
	assert_true(wire_is_acked(ends.writer, ends.writer->seq.last));
	return lost;
}

#define SUM(counter)                                                               \
	({                                                                         \
		uint64_t sum = 0;                                                  \
		for (uint32_t i = 0; i < reader_count; i++)                        \
			sum += apus_counter_get(&readers[i].dp->counters.counter); \
		sum;                                                               \
	})

static void a_sample_that_several_readers_want_leaves_once(void **)
{
	static const char *const filters[] = {"x IN (0, 1000)", "y = 0", "x = y"};

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(filters); i++) {
		begin((struct setup){.last_filter = filters[i]});
		match(READERS);
		wire_run(&pair, SETTLE);
		write_change(0, APUS_ALIVE);
		readers[READERS - 1].written++;
		assert_int_equal(settle_and_check(), 0);
		assert_int_equal(apus_counter_get(&ends.writer->counters.data_sent), 1);
		end();
	}
}

static void disjoint_filters_hide_no_loss(void **)
{
	for (int is_best_effort = 0; is_best_effort < 2; is_best_effort++) {
		begin((struct setup){.is_best_effort = is_best_effort});
		match(READERS);
		wire_run(&pair, SETTLE);
		wire_set(&pair, 10, 5, 5);
		for (uint32_t round = 0; round < 4; round++)
			write_round(READERS);
		assert_int_equal(settle_and_check() > 0, is_best_effort);
		end();
	}
}

static void a_change_leaves_once_despite_disjoint_filters(void **)
{
	static const enum apus_change kinds[] = {APUS_ALIVE, APUS_DISPOSE, APUS_UNREGISTER};

	begin((struct setup){0});
	match(READERS);
	wire_run(&pair, SETTLE);
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(kinds); i++) {
		write_change(0, kinds[i]);
		assert_int_equal(settle_and_check(), 0);
		assert_int_equal(apus_counter_get(&ends.writer->counters.data_sent), i + 1);
	}
	end();
}

static void a_joiner_draws_no_answers_from_a_crowd(void **)
{
	enum { HISTORY = 200, JOINERS = 20 };

	for (uint32_t loss = 0; loss <= 20; loss += 20) {
		uint64_t answers;

		begin((struct setup){.is_durable = true, .is_unfiltered = true});
		for (int i = 0; i < HISTORY; i++)
			write_change(0, APUS_ALIVE);
		match(READERS - JOINERS);
		wire_run(&pair, SETTLE);
		answers = SUM(acknacks_sent);
		wire_set(&pair, loss, 0, 0);
		for (uint32_t count = READERS - JOINERS + 1; count <= READERS; count++) {
			match(count);
			wire_run(&pair, 20 * APUS_NS_PER_MS);
		}
		for (uint32_t i = 0; i < READERS; i++)
			readers[i].written = HISTORY;
		assert_int_equal(settle_and_check(), 0);
		assert_in_range(SUM(acknacks_sent) - answers, JOINERS, 20 * JOINERS);
		end();
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_sample_that_several_readers_want_leaves_once),
		cmocka_unit_test(disjoint_filters_hide_no_loss),
		cmocka_unit_test(a_change_leaves_once_despite_disjoint_filters),
		cmocka_unit_test(a_joiner_draws_no_answers_from_a_crowd),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
