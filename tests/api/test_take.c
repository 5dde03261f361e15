/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the short ways of a take without conditions (the oldest as from a queue; straight from a
 * ring) show and count exactly what the walk through the history does.
 * Method: two readers of one writer through shared memory. One takes without a select, the other
 * with one that asks for nothing and so is walked. Random writes, disposals, reads, takes and new
 * writers, with and without a key, keeping all and keeping the last; every result is compared.
 */
#include "tests/api/support/tick_type.h"

#include "dataplane/api/entity.h"

#define STEPS 20000
#define MOST  5
#define BURST 12

#define SAME(field) assert_int_equal(a->field, b->field)

static void compare(const struct apus_sample *a, const struct apus_sample *b)
{
	SAME(payload_bytes);
	assert_memory_equal(a->payload, b->payload, a->payload_bytes);
	assert_memory_equal(&a->info.writer, &b->info.writer, sizeof(a->info.writer));
	SAME(info.seq);
	SAME(info.source_time_ns);
	SAME(info.instance);
	SAME(info.instance_state);
	SAME(info.valid_data);
	SAME(info.read_before);
	SAME(info.view_new);
	SAME(info.disposed_generation_count);
	SAME(info.no_writers_generation_count);
	SAME(info.sample_rank);
	SAME(info.generation_rank);
	SAME(info.absolute_generation_rank);
	SAME(info.related_seq);
	SAME(info.filter_generation);
}

/* A direct delivery leaves in the ring what a walk would have admitted, so the two readers may
 * differ in how many samples they show at once: the walker gets all there are, and asks for as
 * many. */
static uint32_t catch_up(struct apus_reader *walker, uint32_t max, int shown)
{
	if (walker->dp->key_plan->max_bytes || !walker->dp->inbox.history.options.keep_all)
		return max;
	apus_dp_reader_turn(walker);
	apus_dp_reader_fetch(walker->dp);
	apus_dp_worker_end_turn(walker->worker);
	return shown ? (uint32_t)shown : max;
}

static void access_both(struct apus_reader *r[2], bool take, uint32_t max)
{
	static const struct apus_select any;
	struct apus_sample s[2][BURST];
	int n[2];

	for (int k = 0; k < 2; k++) {
		memset(s[k], k, sizeof(s[k])); /* what is not filled in differs */
		n[k] = (take ? apus_take : apus_read)(
			r[k], s[k], k ? catch_up(r[1], max, n[0]) : max, k ? &any : NULL);
	}
	assert_in_range(n[0], 0, max);
	assert_int_equal(n[0], n[1]);
	for (int i = 0; i < n[0]; i++)
		compare(&s[0][i], &s[1][i]);
	for (int k = 0; k < 2; k++)
		assert_int_equal(apus_return(r[k], s[k], (uint32_t)n[k]), 0);
}

static void same_counter(const struct apus_stat *stat, void *other)
{
	if (strcmp(stat->name, "reader.express") != 0)
		assert_int_equal(stat->value, route_reader_stat(other, stat->name));
}

/* One writer from its creation to its end; what it wrote last is left to be taken with the next
 * one's. */
static void writers_life(const struct route_pair *p, struct apus_reader *r[2], const char *topic,
			 bool is_keyed)
{
	struct apus_writer *w = tick_writer(p, topic, is_keyed);

	for (int k = 0; k < 2; k++)
		route_match(p, w, 2, r[k], 1);
	for (uint32_t step = 0; step < STEPS; step++) {
		struct tick t = {(uint32_t)rand() % 3, step};
		int what = step == 0 || step == STEPS - 1 ? 0 : step == 1 ? 19 : rand() % 20;

		if (what < 8)
			assert_int_equal(apus_write(w, &t), 0);
		else if (what == 8 && is_keyed)
			assert_int_equal((rand() % 2 ? apus_dispose : apus_unregister)(w, &t), 0);
		else if (what < 19)
			access_both(r, what > 9, 1 + (uint32_t)rand() % MOST);
		else /* the second poll takes over what the first has left to the takes */
			for (int k = 0; k < 2; k++)
				route_poll(p);
	}
	route_settle(p);
	apus_writer_destroy(w);
	for (int k = 0; k < 2; k++)
		route_match(p, NULL, 0, r[k], 0);
}

static void test_as_the_walk(void **state)
{
	static const char *const topics[] = {"TakeAll", "TakeAllKeyed", "TakeLast",
					     "TakeLastKeyed"};
	struct route_pair p;

	(void)state;
	route_open(&p, ROUTE_SHM, 9, NULL);
	for (uint32_t i = 0; i < 4; i++) {
		struct apus_reader *r[2];

		for (int k = 0; k < 2; k++)
			r[k] = tick_reader(&p, topics[i], i % 2, i / 2 * 2);
		for (int life = 0; life < 3; life++)
			writers_life(&p, r, topics[i], i % 2);
		apus_visit_reader_stats(r[0], same_counter, r[1]);
		assert_true(route_reader_stat(r[0], "reader.express") > STEPS / 10);
	}
	route_close(&p);
}

static void compare_bursts(struct apus_writer *w[2], struct apus_reader *r[2], bool expires)
{
	int64_t time_ns = apus_wall_now().ns;

	for (int step = 0; step < 400; step++) {
		struct apus_writer *writer = w[rand() % 8 == 0];

		for (int left = rand() % BURST; left > 0; left--) {
			struct apus_shape shape = {.x = rand() % 20};
			const int key = rand() % 30;
			const enum apus_change kind = rand() % 50 ? APUS_ALIVE : APUS_DISPOSE;
			const bool is_old = expires && kind == APUS_ALIVE && rand() % 20 == 0;

			snprintf(shape.color, sizeof(shape.color), "%0*d", key % 5 ? 2 : 30, key);
			assert_int_equal(
				apus_write_as(writer, &shape, kind, is_old ? 1 : ++time_ns), 0);
		}
		access_both(r, true, rand() % 4 ? BURST : 2);
		for (int i = 0; i < BURST; i++)
			access_both(r, true, BURST);
	}
}

/* Ordering by source time makes the second reader admit each sample by itself. */
static void runs_are_received_as_single_samples_are(void **state)
{
	struct route_pair p;

	(void)state;
	route_open(&p, ROUTE_SHM, 9, NULL);
	for (int variant = 0; variant < 32; variant++) {
		const char topic[] = {'R', (char)('a' + variant / 8), (char)('a' + variant % 8), 0};
		struct apus_qos qos;
		struct apus_writer_options wo = {
			.size = sizeof(wo), .topic = topic, .type = &apus_shape_type, .qos = &qos};
		struct apus_reader_options ro = {
			.size = sizeof(ro), .topic = topic, .type = &apus_shape_type, .qos = &qos};
		struct apus_writer *w[2];
		struct apus_reader *r[2];

		apus_qos_writer_default(&qos);
		qos.history = variant & 1 ? APUS_KEEP_ALL : APUS_KEEP_LAST;
		qos.ownership = variant & 2 ? APUS_EXCLUSIVE : APUS_SHARED;
		qos.deadline_ns = 1000 * SEC;
		qos.destination_order = APUS_BY_SOURCE;
		for (int k = 0; k < 2; k++)
			assert_int_equal(apus_writer_new(p.w, &wo, &w[k]), 0);
		ro.filter_expression = variant & 4 ? "x > 1" : NULL;
		if (variant & 8)
			qos.max_samples = 6;
		if (variant & 16)
			qos.lifespan_ns = 1000 * SEC;
		qos.destination_order = APUS_BY_RECEPTION;
		for (int k = 0; k < 2; k++, qos.destination_order = APUS_BY_SOURCE)
			assert_int_equal(apus_reader_new(p.r, &ro, &r[k]), 0);
		for (int k = 0; k < 2; k++)
			route_match(&p, w[k], 2, r[k], 2);
		compare_bursts(w, r, variant & 16);
		apus_visit_reader_stats(r[0], same_counter, r[1]);
		assert_true(route_reader_stat(r[0], "reader.express") > 5);
	}
	route_close(&p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_as_the_walk),
		cmocka_unit_test(runs_are_received_as_single_samples_are)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
