/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: batches change nothing that a reader or the history shows (dataplane/writer/journal.h).
 * Method: two durable KEEP_LAST writers take seeded random turns at writes, disposes, flushes and polls, with
 * packing forced on. A list of their changes is the model. A live reader with a filter must get each change that
 * passes, and the history must have the last changes of each key.
 */
#include "dataplane/api/entity.h"
#include "tests/api/support/tick_type.h"

#include <apus/group.h>

#define WRITERS 2
#define ROUNDS  20
/* A burst fits the first window of a path, so no sample waits for credit. */
#define BURST    300
#define MANY_MAX 80
#define KEYS_MAX 1500
#define CHANGES  (ROUNDS * (BURST + MANY_MAX) + 1)

static struct side {
	struct apus_writer *writer;
	struct apus_reader *reader;
	struct tick changes[CHANGES]; /* by sequence number; `number` 0: a dispose */
	int64_t written, received;
} sides[WRITERS];
static struct route_pair pair;
static uint32_t keys, depth, longest_batch;
static unsigned seed;

static uint32_t draw(uint32_t below)
{
	return (uint32_t)rand_r(&seed) % below;
}

/* Makes the next write count as one of many quick writes, however slow the test is. */
static void hurry(struct apus_writer *w)
{
	struct apus_dp_pack *pack = &w->worker->pack;

	apus_dp_worker_take_data_turn(w->worker);
	if (w->dp->share.note_count > longest_batch)
		longest_batch = w->dp->share.note_count;
	pack->load = APUS_DP_PACK_AFTER;
	pack->returned.ns = w->dp->worker->journal.written.ns = INT64_MAX;
	pack->due = apus_mono_add(apus_mono_now(), SEC / 100);
	apus_dp_worker_end_turn(w->worker);
}

/* Returns how many changes it has written. */
static uint32_t step(struct side *s)
{
	const uint32_t choice = draw(400), count = choice == 0 ? 1 + draw(MANY_MAX) : 1;
	struct tick *first = &s->changes[s->written + 1];

	for (uint32_t i = 0; i < count; i++)
		first[i] = (struct tick){draw(1 + draw(keys)), choice >= 390 ? 0 : 1 + draw(1000)};
	s->written += count;
	hurry(s->writer);
	if (choice == 0)
		assert_int_equal(apus_write_many(s->writer, first, count), count);
	else
		assert_int_equal((first->number ? apus_write : apus_dispose)(s->writer, first), 0);
	if (choice == 1)
		assert_int_equal(apus_writer_flush(s->writer), 0);
	if (choice == 2)
		route_poll(&pair);
	return count;
}

static void check_reader(struct side *s)
{
	const int64_t end = route_now() + 60 * SEC;
	struct apus_sample_info info;
	struct tick tick;

	while (s->received < s->written) {
		if (s->changes[++s->received].number <= 300)
			continue;
		while (apus_take_next(s->reader, &tick, &info, NULL) != 1 || !info.valid_data) {
			assert_true(route_now() < end);
			route_poll(&pair);
		}
		assert_int_equal(info.seq, s->received);
		assert_memory_equal(&tick, &s->changes[info.seq], sizeof(tick));
	}
}

static void check_history(const struct side *s)
{
	const struct apus_dp_cache *c = &s->writer->dp->cache;
	uint32_t newer[KEYS_MAX] = {0}, count = 0;

	apus_dp_writer_turn(s->writer);
	for (int64_t seq = s->written; seq > 0; seq--) {
		const uint32_t slot = apus_dp_cache_find(c, seq);
		const struct tick *change = &s->changes[seq];

		assert_int_equal(slot != APUS_SHM_NO_SLOT, newer[change->id]++ < depth);
		if (slot == APUS_SHM_NO_SLOT)
			continue;
		assert_memory_equal(c->entries[slot].payload + 4, change, change->number ? 8 : 4);
		count++;
	}
	assert_int_equal(c->count, count);
	apus_dp_worker_end_turn(s->writer->worker);
	assert_int_equal(route_writer_stat(s->writer, "writer.displaced"), s->written - count);
}

static void open_side(struct side *s, const char *topic, bool is_declared)
{
	struct apus_qos qos;
	struct apus_writer_options wo = {sizeof(wo), topic, &tick_types[1], .qos = &qos};
	struct apus_reader_options ro = {sizeof(ro), topic, &tick_types[1], .qos = &qos};

	s->written = s->received = 0;
	apus_qos_writer_default(&qos);
	qos.durability = APUS_TRANSIENT_LOCAL;
	qos.deadline_ns = 1000 * SEC;
	qos.depth = depth;
	if (is_declared) {
		qos.max_instances = keys;
		qos.max_samples = keys * depth;
	}
	assert_int_equal(apus_writer_new(pair.w, &wo, &s->writer), 0);
	apus_qos_reader_default(&qos);
	qos.reliability = APUS_RELIABLE;
	qos.history = APUS_KEEP_ALL;
	ro.filter_expression = "number > 300";
	assert_int_equal(apus_reader_new(pair.r, &ro, &s->reader), 0);
	route_match(&pair, s->writer, 1, s->reader, 1);
}

static void play(enum route route, bool is_declared)
{
	route_open(&pair, route, 10, NULL);
	open_side(&sides[0], "A", is_declared);
	open_side(&sides[1], "B", is_declared);
	for (int round = 0; round < ROUNDS; round++) {
		for (uint32_t count = 0; count < BURST;)
			count += step(&sides[draw(3) == 0]);
		for (int i = 0; i < WRITERS; i++) {
			check_history(&sides[i]);
			check_reader(&sides[i]);
			while (apus_writer_wait_acked(sides[i].writer, 0) == APUS_ETIMEDOUT)
				route_poll(&pair);
		}
	}
	route_close(&pair);
}

static void batches_agree_with_a_list_of_changes(void **)
{
	static const uint32_t key_counts[] = {1, 40, KEYS_MAX};

	for (enum route route = ROUTE_SHM; route <= ROUTE_UDP; route++) {
		longest_batch = 0;
		for (unsigned i = 0; i < 6; i++) {
			seed = 1 + i + 6 * route;
			keys = key_counts[i % 3];
			depth = 1 + draw(3);
			play(route, i >= 3);
		}
		assert_true(longest_batch > 8);
	}
}

/* One reader hears two writers that take turns. Returns true if their samples arrive as they were written. */
static bool keeps_order(const char *coalesce, struct apus_group_options group)
{
	struct apus_writer_options o = {sizeof(o), "T", &tick_types[0]};
	const int64_t end = route_now() + 60 * SEC;
	struct apus_writer *writers[WRITERS];
	struct apus_sample_info info;
	struct apus_reader *reader;
	bool is_ordered = true;
	struct tick tick;

	route_open(&pair, ROUTE_UDP, 10, (const char *const[]){"send.coalesce", coalesce, NULL});
	assert_int_equal(apus_publisher_create(pair.w, &group, &o.publisher), 0);
	reader = tick_reader(&pair, "T", false, 0);
	for (uint32_t i = 0; i < WRITERS; i++) {
		assert_int_equal(apus_writer_new(pair.w, &o, &writers[i]), 0);
		route_match(&pair, writers[i], 1, reader, i + 1);
	}
	for (uint32_t i = 0; i < 200; i++) {
		hurry(writers[i % WRITERS]);
		assert_int_equal(apus_write(writers[i % WRITERS], &(struct tick){0, i}), 0);
	}
	for (uint32_t i = 0; i < 200; route_poll(&pair)) {
		assert_true(route_now() < end);
		if (apus_take_next(reader, &tick, &info, NULL) == 1)
			is_ordered &= tick.number == i++;
	}
	route_close(&pair);
	return is_ordered;
}

static void writers_keep_their_turns(void **)
{
	assert_true(keeps_order("on", (struct apus_group_options){0}));
	assert_true(keeps_order("off", (struct apus_group_options){0}));
	assert_true(keeps_order("on", (struct apus_group_options){.ordered_access = true}));
	assert_true(keeps_order("on", (struct apus_group_options){.coherent_access = true}));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(batches_agree_with_a_list_of_changes),
		cmocka_unit_test(writers_keep_their_turns),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
