/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: neither a writer's credit (dataplane/writer/write.h) nor apus_take_many() changes any result.
 * Method: a seed draws a route, a type, the QoS and a list of operations. Two topics play them. On the first,
 * the writer never gets credit and the reader takes loans. On the second, the writer gets credit and the reader
 * takes values. Return codes, samples, infos and counters must agree.
 */
#include "dataplane/api/entity.h"
#include "tests/api/support/tick_type.h"

#define SEEDS    240
#define ROUNDS   24
#define MANY_MAX 8
#define TAKE_MAX 100
/* Fits the first window of a path, so that timing decides nothing over UDP. */
#define BURST_MAX   60
#define EXTRA_MAX   600
#define PAYLOAD_MAX (EXTRA_MAX + 256)

enum { PLAIN, QUICK, TWINS };

union values {
	struct tick ticks[TAKE_MAX];
	struct apus_shape_extended shapes[TAKE_MAX];
};

static struct route_pair pair;
static struct apus_writer *writers[TWINS];
static struct apus_reader *readers[TWINS];
static const struct apus_type *type;
static unsigned seed;
static uint32_t keys, number;
static uint64_t with_credit, refused, compared;

static uint32_t draw(uint32_t below)
{
	return (uint32_t)rand_r(&seed) % below;
}

static void *value_at(union values *values, uint32_t k)
{
	return (char *)values + (size_t)k * type->size_bytes;
}

static void draw_sample(void *sample_out)
{
	static uint8_t extra[EXTRA_MAX] = {1, 2, 3};
	const uint32_t key = draw(keys), bytes = draw(draw(10) ? 8 : EXTRA_MAX);
	struct apus_shape_extended *shape = sample_out;

	number += 1 + draw(2);
	if (type != &apus_shape_extended_type) {
		*(struct tick *)sample_out = (struct tick){key, number};
		return;
	}
	*shape = (struct apus_shape_extended){
		"", (int32_t)key, (int32_t)number, 0, {.length = bytes, .data = extra}};
	/* Some keys are short, and some are not. */
	snprintf(shape->color, sizeof(shape->color), "%0*u", 1 + (int)(key % 5 * 6), key);
}

static void draw_history(struct apus_qos *q)
{
	q->history = draw(2) ? APUS_KEEP_ALL : APUS_KEEP_LAST;
	q->depth = 1 + draw(3);
	if (draw(2))
		return;
	q->max_instances = 1 + draw(2 * keys);
	q->max_samples_per_instance = q->depth + draw(40);
	q->max_samples = q->max_samples_per_instance + draw(60);
}

static void open_twins(void)
{
	static const char *const topics[TWINS] = {"plain", "quick"};
	const bool is_udp = pair.route == ROUTE_UDP;
	struct apus_reader_options o = {sizeof(o), .type = type};
	struct apus_qos wq, rq;

	apus_qos_writer_default(&wq);
	apus_qos_reader_default(&rq);
	draw_history(&wq);
	/* Over UDP, timing decides when acknowledgements make room, and which samples a full reader refuses. */
	if (is_udp)
		apus_qos_writer_default(&wq);
	wq.history = is_udp ? APUS_KEEP_ALL : wq.history;
	rq.history = draw(2) ? APUS_KEEP_ALL : APUS_KEEP_LAST;
	rq.depth = 1 + draw(3);
	rq.reliability = is_udp || draw(4) ? APUS_RELIABLE : APUS_BEST_EFFORT;
	wq.max_blocking_ns = 0;
	wq.durability = rq.durability = draw(3) ? APUS_VOLATILE : APUS_TRANSIENT_LOCAL;
	wq.ownership = rq.ownership = draw(3) ? APUS_SHARED : APUS_EXCLUSIVE;
	if (draw(2))
		wq.deadline_ns = rq.deadline_ns = 1000 * SEC;
	if (draw(3) == 0)
		wq.lifespan_ns = 1000 * SEC;
	if (draw(3) == 0)
		o.filter_expression = type == &apus_shape_extended_type ? "x <> 1" : "id <> 1";
	for (int t = 0; t < TWINS; t++) {
		struct apus_writer_options wo = {sizeof(wo), topics[t], type, .qos = &wq};

		o.topic = topics[t];
		o.qos = &rq;
		assert_int_equal(apus_writer_new(pair.w, &wo, &writers[t]), 0);
		assert_int_equal(apus_reader_new(pair.r, &o, &readers[t]), 0);
		route_match(&pair, writers[t], 1, readers[t], 1);
	}
	apus_dp_writer_turn(writers[PLAIN]);
	writers[PLAIN]->dp->credit.small_bytes = 0;
	apus_dp_worker_end_turn(writers[PLAIN]->worker);
}

static int operate(struct apus_writer *w, uint32_t choice, union values *samples, uint32_t count)
{
	uint8_t payload[PAYLOAD_MAX];
	int bytes;

	switch (choice) {
	case 0: return apus_dispose(w, samples);
	case 1: return apus_unregister(w, samples);
	case 2: return apus_writer_flush(w);
	case 3:
	case 4: return apus_write_many(w, samples, count);
	case 5:
	case 6:
		bytes = apus_type_encode(type, samples, APUS_XCDR2, false, payload,
					 sizeof(payload));
		assert_true(bytes > 0);
		return apus_write_cdr(w, payload, (size_t)bytes);
	default: return apus_write(w, samples);
	}
}

static void write_burst(void)
{
	for (uint32_t left = draw(3) ? draw(BURST_MAX) : 1; left; left--) {
		const uint32_t choice = draw(60), count = 1 + draw(MANY_MAX);
		static union values samples;
		int rc;

		for (uint32_t k = 0; k < count; k++)
			draw_sample(value_at(&samples, k));
		assert_true(writers[PLAIN]->dp->credit.seq == 0);
		with_credit += writers[QUICK]->dp->credit.seq > writers[QUICK]->dp->seq.last;
		rc = operate(writers[PLAIN], choice, &samples, count);
		assert_int_equal(operate(writers[QUICK], choice, &samples, count), rc);
		refused += rc < 0;
	}
}

static void compare_infos(const struct apus_sample_info *a, const struct apus_sample_info *b)
{
	const struct apus_guid writer = apus_writer_guid(writers[QUICK]);

	assert_int_equal(a->seq, b->seq);
	assert_int_equal(a->valid_data, b->valid_data);
	assert_int_equal(a->instance_state, b->instance_state);
	assert_int_equal(a->view_new, b->view_new);
	assert_int_equal(a->read_before, b->read_before);
	assert_int_equal(a->disposed_generation_count, b->disposed_generation_count);
	assert_int_equal(a->no_writers_generation_count, b->no_writers_generation_count);
	assert_int_equal(a->sample_rank, b->sample_rank);
	assert_int_equal(a->generation_rank, b->generation_rank);
	assert_int_equal(a->absolute_generation_rank, b->absolute_generation_rank);
	assert_int_equal(a->filter_generation, b->filter_generation);
	assert_int_equal(a->instance == APUS_INSTANCE_NONE, b->instance == APUS_INSTANCE_NONE);
	if (b->valid_data)
		assert_memory_equal(&b->writer, &writer, sizeof(writer));
}

static void compare_values(const void *a, const void *b, bool key_only)
{
	uint8_t payloads[2][PAYLOAD_MAX];
	const int bytes = apus_type_encode(type, a, APUS_XCDR2, key_only, payloads[0], PAYLOAD_MAX);

	assert_true(bytes > 0);
	assert_int_equal(apus_type_encode(type, b, APUS_XCDR2, key_only, payloads[1], PAYLOAD_MAX),
			 bytes);
	assert_memory_equal(payloads[0], payloads[1], (size_t)bytes);
}

static int take_once(uint32_t max)
{
	static struct apus_sample_info infos[TAKE_MAX];
	static struct apus_sample loans[TAKE_MAX];
	static union values values, expected;
	const bool has_infos = draw(4);
	const int count = apus_take(readers[PLAIN], loans, max, NULL);

	assert_true(count >= 0);
	assert_int_equal(apus_take_many(readers[QUICK], &values, has_infos ? infos : NULL, max),
			 count);
	for (int k = 0; k < count; k++) {
		assert_int_equal(apus_sample_value(readers[PLAIN], &loans[k], &expected), 0);
		compare_values(&expected, value_at(&values, (uint32_t)k),
			       !loans[k].info.valid_data);
		if (has_infos)
			compare_infos(&loans[k].info, &infos[k]);
	}
	if (count)
		assert_int_equal(apus_return(readers[PLAIN], loans, (uint32_t)count), 0);
	compared += (uint32_t)count;
	return count;
}

static void await_acknowledgements(void)
{
	const int64_t end = route_now() + 60 * SEC;

	for (int t = 0; t < TWINS; t++)
		while (apus_writer_wait_acked(writers[t], 0) == APUS_ETIMEDOUT) {
			assert_true(route_now() < end);
			route_poll(&pair);
		}
}

static void compare_counters(void)
{
	static const char *const of_writers[] = {"writer.written", "writer.displaced",
						 "writer.refused_full", "writer.refused_instances"};
	static const char *const of_readers[] = {"reader.stored", "reader.displaced",
						 "reader.rejected.ownership"};

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(of_writers); i++)
		assert_int_equal(route_writer_stat(writers[PLAIN], of_writers[i]),
				 route_writer_stat(writers[QUICK], of_writers[i]));
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(of_readers); i++)
		assert_int_equal(route_reader_stat(readers[PLAIN], of_readers[i]),
				 route_reader_stat(readers[QUICK], of_readers[i]));
}

static void play(unsigned first_seed)
{
	const struct apus_type *const types[] = {&tick_types[0], &tick_types[1],
						 &apus_shape_extended_type};

	print_message("seed %u\n", first_seed);
	seed = first_seed;
	type = types[first_seed / ROUTES % 3];
	keys = 1 + draw(draw(2) ? 4 : 200);
	route_open(&pair, first_seed % ROUTES, 10, NULL);
	open_twins();
	for (int round = 0; round < ROUNDS; round++) {
		write_burst();
		if (pair.route == ROUTE_UDP)
			await_acknowledgements();
		/* A take that stops early would let the time decide when the rest leaves shared memory. */
		for (const uint32_t max = 1 + draw(TAKE_MAX); take_once(max);)
			continue;
		await_acknowledgements();
	}
	while (take_once(TAKE_MAX))
		continue;
	compare_counters();
	route_close(&pair);
}

static void twins_agree(void **)
{
	const char *only = getenv("SEED");

	if (only) {
		play((unsigned)strtoul(only, NULL, 10));
		return;
	}
	for (unsigned s = 0; s < SEEDS; s++)
		play(s);
	assert_true(with_credit > 1000 && refused > 100 && compared > 1000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(twins_agree)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
