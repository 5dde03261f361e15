/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the direct path of a take gives exactly what the history does (dataplane/reader/take/take.h).
 * Method: two equal readers have the same two writers in shared memory, and the plan of one forbids the direct path.
 * A seed chooses the type, the QoS and a series of writes, takes, returns and polls. The test compares all samples,
 * infos, errors and counters. An argument names the first seed.
 */
#include "tests/api/support/route_pair.h"

#include "dataplane/api/entity.h"

#define SEEDS      96
#define STEPS      500
#define TAKE_MAX   200
#define DATA_BYTES 2400
#define KEYS       12

/* Its type has a part of `data`: it lies in a cell, in a slot, or is too large for a direct value. */
struct sample {
	uint32_t id, number;
	uint8_t data[DATA_BYTES];
};

static struct route_pair p;
static unsigned first_seed = 1, seed;

static struct {
	const struct apus_type *type;
	bool is_keyed, expires;
	struct apus_writer *writers[2], *latest;
	struct apus_reader *readers[2];       /* the second one is kept from the direct path */
	struct apus_sample kept[2][TAKE_MAX]; /* loans that outlast other steps */
	uint32_t kept_count, number;
} scene;

static uint32_t draw(uint32_t count)
{
	return (uint32_t)rand_r(&seed) % count;
}

static const struct apus_type *fixed_type(uint32_t data_bytes, bool is_keyed)
{
	static struct apus_type octets, type;
	static struct apus_member members[3];

	octets = (struct apus_type){.kind = APUS_KIND_ARRAY,
				    .size_bytes = data_bytes,
				    .align_bytes = 1,
				    .bound = data_bytes,
				    .element = &apus_type_octet};
	members[0] = (struct apus_member){.name = "id", .type = &apus_type_uint32, .key = is_keyed};
	members[1] = (struct apus_member){
		.name = "x", .type = &apus_type_uint32, .offset_bytes = 4, .id = 1};
	members[2] =
		(struct apus_member){.name = "data", .type = &octets, .offset_bytes = 8, .id = 2};
	type = (struct apus_type){.name = "Sample",
				  .kind = APUS_KIND_STRUCT,
				  .size_bytes = 8 + data_bytes,
				  .align_bytes = 4,
				  .members = members,
				  .member_count = 3,
				  .plain_xcdr1 = true,
				  .plain_xcdr2 = true};
	return &type;
}

static void open_scene(void)
{
	static const uint32_t sizes[] = {8, 56, 300, 1000, DATA_BYTES};
	const uint32_t kind = draw(8);
	const char *const settings[] = {"filter.disable_writer_filtering", draw(2) ? "on" : "off",
					NULL};
	struct apus_qos qos;
	struct apus_writer_options wo = {.size = sizeof(wo), .topic = "Paths", .qos = &qos};
	struct apus_reader_options ro = {.size = sizeof(ro), .topic = "Paths", .qos = &qos};

	memset(&scene, 0, sizeof(scene));
	route_open(&p, ROUTE_SHM, 9, settings);
	scene.is_keyed = kind >= APUS_ARRAY_LENGTH(sizes) || draw(2);
	wo.type = ro.type = scene.type = kind < APUS_ARRAY_LENGTH(sizes)
						 ? fixed_type(sizes[kind], scene.is_keyed)
						 : &apus_shape_type;
	scene.expires = draw(4) == 0;
	apus_qos_writer_default(&qos);
	qos.history = APUS_KEEP_ALL;
	qos.ownership = draw(3) ? APUS_SHARED : APUS_EXCLUSIVE;
	qos.deadline_ns = draw(2) ? 1000 * SEC : APUS_INFINITE_NS;
	qos.max_blocking_ns = 0;
	for (int k = 0; k < 2; k++, qos.strength--)
		assert_int_equal(apus_writer_new(p.w, &wo, &scene.writers[k]), 0);
	qos.strength = 0;
	qos.reliability = draw(3) ? APUS_RELIABLE : APUS_BEST_EFFORT;
	qos.history = draw(2) ? APUS_KEEP_ALL : APUS_KEEP_LAST;
	qos.depth = 1 + draw(4);
	qos.lifespan_ns = scene.expires ? 1000 * SEC : APUS_INFINITE_NS;
	if (draw(4) == 0)
		qos.max_samples = qos.max_samples_per_instance = 4 + draw(12);
	ro.filter_expression = draw(2) ? "x > 1" : NULL;
	for (int k = 0; k < 2; k++)
		assert_int_equal(apus_reader_new(p.r, &ro, &scene.readers[k]), 0);
	for (int k = 0; k < 2; k++)
		route_match(&p, scene.writers[k], 2, scene.readers[k], 2);
	route_settle(&p);
	apus_dp_worker_take_turn(scene.readers[1]->worker);
	scene.readers[1]->dp->plan.may_bypass = false;
	apus_dp_worker_end_turn(scene.readers[1]->worker);
}

static void write_burst(struct apus_writer *writer)
{
	for (uint32_t left = draw(30) ? 1 + draw(1 + draw(12)) : 60 + draw(80); left > 0; left--) {
		const uint32_t key = draw(1 + draw(KEYS)), x = draw(12);
		const enum apus_change kind = !scene.is_keyed || draw(150) ? APUS_ALIVE
					      : draw(2)                    ? APUS_DISPOSE
									   : APUS_UNREGISTER;
		const bool is_old = scene.expires && kind == APUS_ALIVE && draw(60) == 0;
		struct sample fixed = {key, x, {(uint8_t)++scene.number}};
		struct apus_shape shape = {.x = (int32_t)x, .y = (int32_t)scene.number};
		int rc;

		snprintf(shape.color, sizeof(shape.color), "%0*u", key % 4 ? 2 : 30, key);
		rc = apus_write_as(writer, scene.type == &apus_shape_type ? (void *)&shape : &fixed,
				   kind, is_old ? 1 : apus_wall_now().ns);
		assert_true(rc == 0 || rc == APUS_ETIMEDOUT);
	}
}

static void compare_infos(struct apus_sample_info a, const struct apus_sample_info *b)
{
	assert_true(a.reception_time_ns > 0);
	a.reception_time_ns = b->reception_time_ns;
	assert_memory_equal(&a, b, offsetof(struct apus_sample_info, view_new) + 1);
	assert_memory_equal(&a.disposed_generation_count, &b->disposed_generation_count,
			    5 * sizeof(uint32_t));
	assert_int_equal(a.related_seq, b->related_seq);
	assert_int_equal(a.filter_generation, b->filter_generation);
}

static void return_kept(void)
{
	for (int k = 0; k < 2; k++)
		assert_int_equal(apus_return(scene.readers[k], scene.kept[k], scene.kept_count), 0);
	scene.kept_count = 0;
}

static void take_loans(uint32_t max)
{
	static struct apus_sample loans[2][TAKE_MAX];
	const int count = apus_take(scene.readers[0], loans[0], max, NULL);
	const bool keeps = count > 0 && !scene.kept_count && draw(8) == 0;

	assert_int_equal(apus_take(scene.readers[1], loans[1], max, NULL), count);
	for (int i = 0; i < count; i++) {
		assert_int_equal(loans[0][i].payload_bytes, loans[1][i].payload_bytes);
		assert_memory_equal(loans[0][i].payload, loans[1][i].payload,
				    loans[0][i].payload_bytes);
		compare_infos(loans[0][i].info, &loans[1][i].info);
	}
	if (keeps) {
		memcpy(scene.kept, loans, sizeof(loans));
		scene.kept_count = (uint32_t)count;
	}
	for (int k = 0; count > 0 && !keeps && k < 2; k++)
		assert_int_equal(apus_return(scene.readers[k], loans[k], (uint32_t)count), 0);
}

/* With a `max` of 0 the call is apus_take_next(). */
static int take_values(uint32_t max, bool has_infos)
{
	static struct sample values[2][TAKE_MAX];
	static struct apus_sample_info infos[2][TAKE_MAX];
	const size_t size = scene.type->size_bytes;
	int counts[2];

	for (int k = 0; k < 2; k++) {
		struct apus_sample_info *out = has_infos ? infos[k] : NULL;

		counts[k] = max ? apus_take_many(scene.readers[k], values[k], out, max)
				: apus_take_next(scene.readers[k], values[k], out, NULL);
	}
	assert_int_equal(counts[0], counts[1]);
	for (int i = 0; i < counts[0]; i++) {
		const void *a = (const uint8_t *)values[0] + i * size;
		const void *b = (const uint8_t *)values[1] + i * size;

		if (scene.type == &apus_shape_type) {
			const struct apus_shape *first = a, *second = b;

			assert_string_equal(first->color, second->color);
			assert_true(first->x == second->x && first->y == second->y);
		} else {
			assert_memory_equal(a, b, size);
		}
		if (has_infos)
			compare_infos(infos[0][i], &infos[1][i]);
	}
	return counts[0];
}

/* The order between two writers is the order of reception, and a queue receives only what its takes need. */
static struct apus_writer *choose_writer(void)
{
	struct apus_writer *writer = scene.writers[draw(10) == 0];

	if (writer != scene.latest && scene.readers[0]->dp->plan.is_queue)
		while (take_values(TAKE_MAX, true) > 0)
			continue;
	return scene.latest = writer;
}

/* These two counters tell of the paths themselves. */
static void same_counter(const struct apus_stat *stat, void *other)
{
	if (strcmp(stat->name, "reader.express") != 0 && strcmp(stat->name, "reader.lent") != 0 &&
	    stat->value != route_reader_stat(other, stat->name))
		fail_msg("%s differs", stat->name);
}

/* What a poll leaves to a reader that keeps taking depends on the time. */
static void poll_after_pause(void)
{
	apus_dp_worker_take_turn(scene.readers[0]->worker);
	for (int k = 0; k < 2; k++)
		scene.readers[k]->dp->logs.tried_at.ns = 0;
	apus_dp_worker_end_turn(scene.readers[0]->worker);
	for (int i = 0; i < 4; i++)
		apus_worker_poll(p.r, 0);
}

static void step(void)
{
	static const uint32_t limits[] = {1, 2, 5, 16, 64, 64, 64, 100, TAKE_MAX};
	const uint32_t max = limits[draw(APUS_ARRAY_LENGTH(limits))], what = draw(20);

	if (what < 7)
		write_burst(choose_writer());
	else if (what < 11)
		take_loans(max);
	else if (what < 17)
		take_values(what == 11 ? 0 : max, draw(3));
	else if (what == 17)
		return_kept();
	else if (what == 18)
		apus_worker_poll(p.w, 0);
	else if (draw(4) == 0)
		poll_after_pause();
}

/* The samples that have been in the reader's history. */
static uint64_t stored_count(const struct apus_reader *reader)
{
	return *reader->dp->inbox.history.stamp - 1;
}

static void both_paths_give_the_same(void **)
{
	uint64_t counts[2] = {0, 0};

	for (unsigned number = first_seed; number < first_seed + SEEDS; number++) {
		seed = number;
		print_message("seed %u\n", number);
		open_scene();
		for (int i = 0; i < STEPS; i++)
			step();
		apus_visit_reader_stats(scene.readers[1], same_counter, scene.readers[0]);
		for (int k = 0; k < 2; k++)
			counts[k] += stored_count(scene.readers[k]);
		for (int k = 0; k < 2; k++)
			apus_reader_destroy(scene.readers[k]);
		route_close(&p);
	}
	print_message("%ju of %ju samples have passed the history by\n",
		      (uintmax_t)(counts[1] - counts[0]), (uintmax_t)counts[1]);
	assert_true(counts[0] < counts[1] - counts[1] / 10);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(both_paths_give_the_same)};

	if (argc > 1)
		first_seed = (unsigned)strtoul(argv[1], NULL, 10);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
