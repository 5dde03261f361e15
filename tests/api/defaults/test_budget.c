/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a participant that has reached its memory budget recovers once the application has taken
 * its samples. Method: a reader fills a small budget on each route. The writers declare their limits,
 * so that they are not charged. A best-effort KEEP_ALL reader grows, but only within its share.
 */
#include "tests/api/defaults/support.h"

#include "control/participant/core/participant.h"

#define IMAGE_BYTES 100000
#define KEYS        5000

struct image {
	uint32_t id;
	uint8_t pixels[IMAGE_BYTES];
};

static const struct apus_type pixels_type = {.kind = APUS_KIND_ARRAY,
					     .element = &apus_type_uint8,
					     .bound = IMAGE_BYTES,
					     .size_bytes = IMAGE_BYTES,
					     .align_bytes = 1};

static const struct apus_member image_members[] = {
	{.name = "id", .type = &apus_type_uint32, .key = true},
	{.name = "pixels", .type = &pixels_type, .offset_bytes = 4, .id = 1},
};

static const struct apus_type image_type = {.name = "Image",
					    .kind = APUS_KIND_STRUCT,
					    .extensibility = APUS_FINAL,
					    .size_bytes = sizeof(struct image),
					    .align_bytes = 4,
					    .members = image_members,
					    .member_count = 2};

struct stream {
	struct apus_writer *w;
	struct apus_reader *r;
	uint32_t written, received;
};

static void open_pair(struct route_pair *p, enum route route)
{
	print_message("%s\n", route_names[route]);
	route_open(p, route, DOMAIN,
		   (const char *[]){"memory.budget_mib", "8", "writer.linger", "0ns", NULL});
}

static struct stream open_stream(const struct route_pair *p, const char *topic,
				 const struct apus_type *type)
{
	struct apus_qos qos = reliable_qos();
	struct stream s = {.r = make_reader(p, topic, type, qos)};

	qos.history = APUS_KEEP_ALL;
	qos.max_samples = qos.max_samples_per_instance = 4;
	qos.max_instances = KEYS;
	qos.max_sample_bytes = type->size_bytes + 4;
	qos.max_blocking_ns = 0;
	s.w = make_writer(p->w, topic, type, qos);
	route_match(p, s.w, 1, s.r, 1);
	return s;
}

/* Writes a sample with a new key, if the writer has room. */
static void step(const struct route_pair *p, struct stream *s, uint32_t count)
{
	static struct image image;

	image.id = s->written;
	if (s->written < count)
		s->written += apus_write(s->w, &image) == 0;
	route_poll(p);
}

static void take_all(struct stream *s)
{
	struct apus_sample sample;

	while (apus_take(s->r, &sample, 1, NULL) == 1) {
		s->received += sample.info.valid_data;
		assert_int_equal(apus_return(s->r, &sample, 1), 0);
	}
}

static void fill_budget(const struct route_pair *p, struct stream *s)
{
	AWAIT((step(p, s, KEYS), route_reader_stat(s->r, "reader.no_slot") +
						 route_reader_stat(s->r, "reader.refused") >
					 0));
}

/* The table of instances has to grow into memory that payloads have used. */
static void test_a_reader_accepts_new_keys_again(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct route_pair p;
		struct stream s;

		open_pair(&p, route);
		s = open_stream(&p, "Images", &image_type);
		fill_budget(&p, &s);
		AWAIT((step(&p, &s, 600), take_all(&s), s.received == 600));
		route_close(&p);
	}
}

/* Nothing is taken from the second reader, so nothing but the retry makes it go on. */
static void test_a_reader_gets_the_memory_of_another(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct stream first, second;
		struct route_pair p;

		open_pair(&p, route);
		first = open_stream(&p, "First", &image_type);
		second = open_stream(&p, "Second", &image_type);
		fill_budget(&p, &first);
		fill_budget(&p, &second);
		AWAIT((route_poll(&p), take_all(&first), first.received == first.written));
		AWAIT((step(&p, &second, 40), route_reader_stat(second.r, "reader.stored") == 40));
		route_close(&p);
	}
}

/* A burst has filled the pool of a writer, and has been acknowledged. */
static void test_a_reader_gets_the_memory_of_a_writer(void **)
{
	static struct image image;
	struct apus_qos qos = reliable_qos();
	struct stream burst = {0}, s;
	struct route_pair p;

	open_pair(&p, ROUTE_SAME);
	qos.history = APUS_KEEP_ALL;
	qos.max_blocking_ns = 0;
	burst.w = make_writer(p.w, "Burst", &image_type, qos);
	qos.max_samples = qos.max_samples_per_instance = 1;
	burst.r = make_reader(&p, "Burst", &image_type, qos);
	route_match(&p, burst.w, 1, burst.r, 1);
	s = open_stream(&p, "Images", &image_type);
	while (apus_write(burst.w, &image) == 0)
		burst.written++;
	assert_true(participant_stat(p.w, "memory.refusals") > 0);
	AWAIT((take_all(&burst), burst.received == burst.written));
	AWAIT((step(&p, &s, 40), route_reader_stat(s.r, "reader.stored") == 40));
	route_close(&p);
}

static struct stream open_best_effort(const struct route_pair *p, const char *topic,
				      const struct apus_type *type)
{
	struct apus_qos qos;
	struct stream s;

	apus_qos_reader_default(&qos);
	qos.history = APUS_KEEP_ALL;
	s = (struct stream){.r = make_reader(p, topic, type, qos),
			    .w = make_writer(p->w, topic, type, qos)};
	route_match(p, s.w, 1, s.r, 1);
	return s;
}

/* One instance has all samples. Each is awaited, so that the way loses none. */
static void test_a_best_effort_reader_keeps_all(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct route_pair p;
		struct stream s;

		open_pair(&p, route);
		s = open_best_effort(&p, "Orders", &order_type);
		for (; s.written < 3000; s.written++) {
			put(s.w, s.written);
			AWAIT((route_poll(&p),
			       route_reader_stat(s.r, "reader.received") > s.written));
		}
		take_all(&s);
		assert_int_equal(s.received, s.written);
		route_close(&p);
	}
}

static void test_unread_best_effort_readers_leave_most_of_the_budget(void **state)
{
	static const char *const topics[] = {"First", "Second", "Third"};
	struct route_pair p;

	begin_logging(state);
	open_pair(&p, ROUTE_UDP);
	for (int i = 0; i < 3; i++) {
		struct stream s = open_best_effort(&p, topics[i], &image_type);

		fill_budget(&p, &s);
	}
	assert_in_range(apus_counter_get(&p.r->budget.used_bytes), 2 << 20, 4 << 20);
	assert_int_equal(times_logged("out of memory"), 3);
	route_close(&p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_reader_accepts_new_keys_again),
		cmocka_unit_test(test_a_reader_gets_the_memory_of_another),
		cmocka_unit_test(test_a_reader_gets_the_memory_of_a_writer),
		cmocka_unit_test(test_a_best_effort_reader_keeps_all),
		cmocka_unit_test(test_unread_best_effort_readers_leave_most_of_the_budget),
	};

	return cmocka_run_group_tests(tests, begin_logging, NULL);
}
