/* SPDX-License-Identifier: Apache-2.0 */
/* A reader without value_bytes decodes values of any size, within the memory budget. */
#include "tests/api/defaults/support.h"
#include "tests/api/support/allocations.h"

#define IMAGE_BYTES (6u << 20)
#define NAME_BYTES  4096

/* An empty name takes 8 bytes in a payload, and NAME_BYTES in the arena. */
struct frame {
	struct apus_sequence pixels, names;
};

static const struct apus_type name_type = {.kind = APUS_KIND_STRING,
					   .bound = NAME_BYTES - 1,
					   .size_bytes = NAME_BYTES,
					   .align_bytes = 1};

#define SEQUENCE_OF(type)                                       \
	{                                                       \
		.kind = APUS_KIND_SEQUENCE, .element = &(type), \
		.size_bytes = sizeof(struct apus_sequence),     \
		.align_bytes = alignof(struct apus_sequence)    \
	}

static const struct apus_type pixels_type = SEQUENCE_OF(apus_type_octet);
static const struct apus_type names_type = SEQUENCE_OF(name_type);

static const struct apus_member frame_members[] = {
	{.name = "pixels", .type = &pixels_type},
	{.name = "names",
	 .type = &names_type,
	 .offset_bytes = offsetof(struct frame, names),
	 .id = 1},
};

static const struct apus_type frame_type = {.name = "Frame",
					    .kind = APUS_KIND_STRUCT,
					    .extensibility = APUS_FINAL,
					    .size_bytes = sizeof(struct frame),
					    .align_bytes = alignof(struct frame),
					    .members = frame_members,
					    .member_count = 2};

static uint8_t pixels[IMAGE_BYTES];
static char names[1024][NAME_BYTES];

struct stream {
	struct apus_participant *p;
	struct apus_writer *w;
	struct apus_reader *r;
};

static struct stream open_stream(const char *setting, const char *value)
{
	struct stream s = {.p = join(setting, value)};
	struct apus_qos qos = reliable_qos();

	qos.history = APUS_KEEP_ALL;
	s.r = make_reader(&(struct route_pair){.r = s.p}, "Frames", &frame_type, qos);
	s.w = make_writer(s.p, "Frames", &frame_type, qos);
	assert_int_equal(apus_writer_wait_matched(s.w, 1, PATIENCE_NS), 0);
	return s;
}

static int write_frame(const struct stream *s, uint32_t pixel_count, uint32_t name_count)
{
	return apus_write(s->w, &(struct frame){{.length = pixel_count, .data = pixels},
						{.length = name_count, .data = names}});
}

static int pass(const struct stream *s, uint32_t pixel_count, uint32_t name_count)
{
	struct frame frame;
	int rc;

	assert_int_equal(write_frame(s, pixel_count, name_count), 0);
	assert_int_equal(apus_reader_wait(s->r, PATIENCE_NS), 0);
	rc = apus_take_next(s->r, &frame, NULL, NULL);
	if (rc == 1) {
		assert_int_equal(frame.pixels.length, pixel_count);
		assert_int_equal(frame.names.length, name_count);
		assert_memory_equal(frame.pixels.data, pixels, pixel_count);
	}
	return rc;
}

static void test_the_arena_follows_use(void **)
{
	struct stream s = open_stream(NULL, NULL);
	struct apus_sample sample;
	struct frame frame;

	for (uint32_t i = 0; i < IMAGE_BYTES; i++)
		pixels[i] = (uint8_t)(i + (i >> 8));
	assert_int_equal(write_frame(&s, 1, 100), 0);
	AWAIT(apus_take(s.r, &sample, 1, NULL) == 1);
	assert_int_equal(apus_sample_value(s.r, &sample, &frame), 0);
	assert_int_equal(frame.names.length, 100);
	assert_int_equal(apus_return(s.r, &sample, 1), 0);
	for (uint32_t bytes = 6; bytes <= IMAGE_BYTES; bytes *= 32)
		assert_int_equal(pass(&s, bytes, 3), 1);
	assert_int_equal(pass(&s, IMAGE_BYTES, 1024), 1);
	assert_int_equal(write_frame(&s, IMAGE_BYTES, 1024), 0);
	assert_int_equal(apus_reader_wait(s.r, PATIENCE_NS), 0);
	allocations_begin();
	assert_int_equal(apus_take_next(s.r, &frame, NULL, NULL), 1);
	assert_int_equal(allocations_end(), 0);
	apus_participant_destroy(s.p);
}

static void test_the_budget_bounds_the_arena(void **)
{
	struct stream s = open_stream("memory.budget_mib", "3");

	assert_failure(pass(&s, 1, 1024), APUS_ELIMIT, "memory.budget_mib (3)");
	assert_int_equal(pass(&s, 1, 760), 1);
	apus_participant_destroy(s.p);
}

static void test_a_full_budget_does_not_stop_a_take(void **)
{
	struct stream s = open_stream("memory.budget_mib", "3");
	struct frame frame;
	int written = 0;

	while (write_frame(&s, 100000, 500) == 0)
		written++;
	assert_true(written > 0 && participant_stat(s.p, "memory.refusals") > 0);
	assert_int_equal(apus_take_next(s.r, &frame, NULL, NULL), 1);
	assert_int_equal(frame.names.length, 500);
	apus_participant_destroy(s.p);
}

static void test_the_arena_is_counted_and_shrinks(void **)
{
	struct stream s = open_stream(NULL, NULL);

	assert_int_equal(pass(&s, 1, 1024), 1);
	assert_true(participant_stat(s.p, "memory.used_bytes") >= 4 << 20);
	for (int i = 0; i < 300; i++)
		assert_int_equal(pass(&s, 1, 1), 1);
	assert_true(participant_stat(s.p, "memory.used_bytes") < 2 << 20);
	apus_participant_destroy(s.p);
}

static void test_payload_memory_goes_back_after_a_backlog(void **)
{
	struct stream s = open_stream(NULL, NULL);
	struct frame frame;

	for (int i = 0; i < 200; i++)
		assert_int_equal(write_frame(&s, 100000, 1), 0);
	assert_true(participant_stat(s.p, "memory.used_bytes") >= 16 << 20);
	for (int i = 0; i < 200; i++)
		assert_int_equal(apus_take_next(s.r, &frame, NULL, NULL), 1);
	/* A trickle of samples does not keep it. A sample in flight defers the release by a period. */
	for (int i = 0; participant_stat(s.p, "memory.used_bytes") >= 3 << 20; i++) {
		assert_true(i < 200);
		usleep(300000);
		assert_int_equal(pass(&s, 100000, 1), 1);
	}
	apus_participant_destroy(s.p);
}

static void test_without_growth_it_is_declared(void **)
{
	struct stream s = open_stream("memory.growth", "off");

	assert_int_equal(pass(&s, 1, 15), 1);
	assert_failure(pass(&s, 1, 16), APUS_ELIMIT, "value_bytes (65536)");
	apus_participant_destroy(s.p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_the_arena_follows_use),
		cmocka_unit_test(test_the_budget_bounds_the_arena),
		cmocka_unit_test(test_a_full_budget_does_not_stop_a_take),
		cmocka_unit_test(test_the_arena_is_counted_and_shrinks),
		cmocka_unit_test(test_payload_memory_goes_back_after_a_backlog),
		cmocka_unit_test(test_without_growth_it_is_declared),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
