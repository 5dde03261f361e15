/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a writer with default limits carries large samples and many instances, stops cleanly at the
 * memory budget, and loans sequences that a reader sees where they were filled.
 * Method: an image type on every route, with workers that the test drives.
 */
#include "tests/api/support/route_pair.h"

#define DOMAIN 33
#define MIB    (1u << 20)

struct image {
	uint32_t camera;
	const char *frame;
	struct apus_sequence pixels, depths;
	uint32_t checksum;
};

#define SEQUENCE_OF(type)                                                               \
	{                                                                               \
		.kind = APUS_KIND_SEQUENCE, .size_bytes = sizeof(struct apus_sequence), \
		.align_bytes = 8, .element = &(type)                                    \
	}
#define MEMBER(field, of, number) \
	.name = #field, .type = &(of), .offset_bytes = offsetof(struct image, field), .id = (number)

static const struct apus_type text = {.kind = APUS_KIND_STRING, .size_bytes = 8, .align_bytes = 8};
static const struct apus_type octets = SEQUENCE_OF(apus_type_octet);
static const struct apus_type words = SEQUENCE_OF(apus_type_uint32);
static const struct apus_member members[] = {
	{MEMBER(camera, apus_type_uint32, 0), .key = true},
	{MEMBER(frame, text, 1)},
	{MEMBER(pixels, octets, 2)},
	{MEMBER(depths, words, 3)},
	{MEMBER(checksum, apus_type_uint32, 4)},
};

#define LOANS 3

struct fixture {
	struct route_pair p;
	struct apus_type type;
	struct apus_writer *w;
	struct apus_reader *r;
};

static uint8_t pixels[6 * MIB];

static void begin_with_loans(struct fixture *f, enum route route, int extensibility,
			     const char *const *settings, uint32_t loans)
{
	struct apus_qos qos;
	struct apus_writer_options wo = {sizeof(wo), "Growth", &f->type, .qos = &qos,
					 .loans = loans};
	struct apus_reader_options ro = {sizeof(ro), "Growth", &f->type, .qos = &qos};

	f->type = (struct apus_type){.name = "Image",
				     .kind = APUS_KIND_STRUCT,
				     .extensibility = extensibility,
				     .size_bytes = sizeof(struct image),
				     .align_bytes = 8,
				     .members = members,
				     .member_count = 5};
	apus_qos_writer_default(&qos);
	qos.representation_count = 1;
	qos.representations[0] = extensibility == APUS_FINAL ? APUS_XCDR1 : APUS_XCDR2;
	route_open(&f->p, route, DOMAIN, settings);
	assert_int_equal(apus_writer_new(f->p.w, &wo, &f->w), 0);
	ro.worker_idx = f->p.worker_idx;
	assert_int_equal(apus_reader_new(f->p.r, &ro, &f->r), 0);
	route_match(&f->p, f->w, 1, f->r, 1);
}

static void begin(struct fixture *f, enum route route, int extensibility,
		  const char *const *settings)
{
	begin_with_loans(f, route, extensibility, settings, 1);
}

static void take(struct fixture *f, struct apus_sample *sample, struct image *image)
{
	const int64_t end = route_now() + 30 * SEC;

	for (route_poll(&f->p); apus_take(f->r, sample, 1, NULL) != 1; route_poll(&f->p))
		assert_true(route_now() < end);
	assert_int_equal(apus_type_view(&f->type, sample->payload, sample->payload_bytes, false,
					image, NULL, 0),
			 0);
}

static void expect(struct fixture *f, const struct image *wanted)
{
	struct apus_sample sample;
	struct image image;

	take(f, &sample, &image);
	assert_string_equal(image.frame, wanted->frame);
	assert_int_equal(image.checksum, wanted->checksum);
	assert_int_equal(image.pixels.length, wanted->pixels.length);
	assert_int_equal(image.depths.length, wanted->depths.length);
	assert_true(!image.pixels.length ||
		    !memcmp(image.pixels.data, pixels, image.pixels.length));
	assert_true(!image.depths.length ||
		    !memcmp(image.depths.data, pixels, 4 * (size_t)image.depths.length));
	apus_return(f->r, &sample, 1);
}

static void test_sizes_and_instances_follow_use(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct image image = {.frame = "left", .pixels.data = pixels};
		struct fixture f;

		begin(&f, route, APUS_FINAL, NULL);
		for (; image.camera < 3000; image.camera++) {
			image.pixels.length =
				image.camera < 15 ? (uint32_t)sizeof(pixels) >> (14 - image.camera)
						  : image.camera;
			assert_int_equal(apus_write(f.w, &image), 0);
			expect(&f, &image);
		}
		route_close(&f.p);
	}
}

static void test_the_budget_refuses_and_changes_nothing(void **)
{
	struct apus_writer_options o = {sizeof(o), "Kept"};
	struct image image = {.frame = "", .pixels = {.length = MIB, .data = pixels}};
	struct apus_writer *w;
	struct apus_qos qos;
	struct fixture f;
	int rc;

	begin(&f, ROUTE_SAME, APUS_FINAL, (const char *[]){"memory.budget_mib", "32", NULL});
	apus_qos_writer_default(&qos);
	qos.durability = APUS_TRANSIENT_LOCAL;
	o.type = &f.type;
	o.qos = &qos;
	assert_int_equal(apus_writer_new(f.p.w, &o, &w), 0);
	while ((rc = apus_write(w, &image)) == 0)
		assert_in_range(++image.camera, 1, 32);
	assert_int_equal(rc, APUS_ENOMEM);
	assert_non_null(strstr(apus_last_error(rc), "memory.budget_mib"));
	assert_int_equal(route_writer_stat(w, "writer.written"), image.camera);
	for (uint32_t count = image.camera; count--;) {
		image.camera = count;
		assert_int_equal(apus_write(w, &image), 0);
	}
	route_close(&f.p);
}

static void loan(struct fixture *f, struct image *image, uint32_t pixel_count)
{
	*image =
		(struct image){.frame = "left", .pixels.length = pixel_count, .depths.length = 300};
	assert_int_equal(
		apus_loan_sequences(f->w, image,
				    (struct apus_sequence *[]){&image->depths, &image->pixels}, 2),
		0);
	/* Filling megabytes would empty the caches, and spoil the times below. */
	memcpy(image->pixels.data, pixels, pixel_count < MIB ? pixel_count : 1024);
	memcpy(image->depths.data, pixels, 1200);
}

static void test_a_loaned_sample_may_change(void **)
{
	for (int run = 0; run < ROUTES * 3; run++) {
		const int kinds[] = {APUS_FINAL, APUS_APPENDABLE, APUS_MUTABLE};
		struct fixture f;
		struct image image;

		begin(&f, run % ROUTES, kinds[run / ROUTES], NULL);
		for (uint32_t change = 0; change < 7; change++) {
			loan(&f, &image, 100001);
			image.checksum = change;
			image.frame = change == 1   ? "a much longer name"
				      : change == 2 ? ""
						    : "rear";
			image.pixels.length = change == 3 ? 77 : change == 4 ? 0 : 100001;
			image.depths.length = change == 5 ? 7 : change == 6 ? 0 : 300;
			assert_int_equal(apus_write_loaned(f.w, &image), 0);
			expect(&f, &image);
		}
		route_close(&f.p);
	}
}

/* A longer name moves the elements, so that the write would copy them. */
static void test_a_loaned_sequence_may_not_grow(void **)
{
	for (int run = 0; run < 3; run++) {
		const int kinds[] = {APUS_FINAL, APUS_APPENDABLE, APUS_MUTABLE};
		struct fixture f;
		struct image image;

		begin(&f, run % ROUTES, kinds[run], NULL);
		for (uint32_t change = 0; change < 8; change++) {
			struct apus_sequence *grown = change & 1 ? &image.pixels : &image.depths;
			const uint32_t more = change & 2 ? MIB : 1;

			loan(&f, &image, 1001);
			image.frame = change & 4 ? "a much longer name" : "rear";
			grown->length += more;
			assert_int_equal(apus_write_loaned(f.w, &image), APUS_EINVAL);
			assert_non_null(strstr(apus_last_error(APUS_EINVAL), "has grown"));
			grown->length -= more;
			assert_int_equal(apus_write_loaned(f.w, &image), 0);
			expect(&f, &image);
		}
		/* Elements in the application's own memory may be of any number. */
		loan(&f, &image, 1001);
		image.pixels = (struct apus_sequence){.data = pixels, .length = 5000};
		assert_int_equal(apus_write_loaned(f.w, &image), 0);
		expect(&f, &image);
		route_close(&f.p);
	}
}

static void test_each_loan_has_its_own_lengths(void **)
{
	struct image images[LOANS];
	struct fixture f;

	begin_with_loans(&f, ROUTE_SAME, APUS_FINAL, NULL, LOANS);
	for (uint32_t i = 0; i < LOANS; i++)
		loan(&f, &images[i], 100 + i);
	for (uint32_t n = 0; n < 20; n++) {
		struct image *image = &images[n * n % 7 % LOANS];

		image->pixels.length++;
		assert_int_equal(apus_write_loaned(f.w, image), APUS_EINVAL);
		image->pixels.length--;
		assert_int_equal(apus_write_loaned(f.w, image), 0);
		expect(&f, image);
		loan(&f, image, 200 + n);
	}
	route_close(&f.p);
}

static void test_a_reader_sees_the_writers_memory(void **)
{
	struct apus_sample sample;
	struct image image, seen;
	struct fixture f;

	begin(&f, ROUTE_SHM, APUS_APPENDABLE, (const char *[]){"shm.lend", "all", NULL});
	for (int run = 0; run < 2; run++) {
		const uint32_t bytes = run ? sizeof(pixels) : 1024;
		int64_t best = INT64_MAX;

		for (int i = 0; i < 20; i++) {
			int64_t begun;

			loan(&f, &image, bytes);
			begun = route_now();
			assert_int_equal(apus_write_loaned(f.w, &image), 0);
			take(&f, &sample, &seen);
			best = route_now() - begun < best ? route_now() - begun : best;
			/* No application may do this, but it shows that nothing was copied. */
			++*(volatile uint8_t *)image.pixels.data;
			assert_int_equal(*(volatile uint8_t *)seen.pixels.data, pixels[0] + 1);
			apus_return(f.r, &sample, 1);
		}
		print_message("%u bytes handed over in %lld ns\n", bytes, (long long)best);
	}
	route_close(&f.p);
}

static void test_wrong_loans_are_refused(void **)
{
	struct image image = {.pixels.length = 10}, other = image;
	struct apus_sequence *list[] = {&image.pixels, &image.pixels};
	struct fixture f;

	begin(&f, ROUTE_SAME, APUS_FINAL, NULL);
	assert_int_equal(apus_write_loaned(f.w, &image), APUS_EINVAL);
	assert_int_equal(apus_loan_sequences(f.w, &image, list, 2), APUS_EINVAL);
	assert_null(image.pixels.data);
	image.pixels.length = UINT32_MAX;
	assert_int_equal(apus_loan_sequences(f.w, &image, list, 1), APUS_ELIMIT);
	image.pixels.length = 10;
	assert_int_equal(apus_loan_sequences(f.w, &image, list, 1), 0);
	assert_int_equal(apus_loan_sequences(f.w, &image, list, 1), APUS_EINVAL);
	list[0] = &other.pixels;
	assert_int_equal(apus_loan_sequences(f.w, &other, list, 1), APUS_ELIMIT);
	assert_int_equal(apus_discard_loan(f.w, &image), 0);
	assert_int_equal(apus_loan_sequences(f.w, &other, list, 1), 0);
	route_close(&f.p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_sizes_and_instances_follow_use),
		cmocka_unit_test(test_the_budget_refuses_and_changes_nothing),
		cmocka_unit_test(test_a_loaned_sample_may_change),
		cmocka_unit_test(test_a_loaned_sequence_may_not_grow),
		cmocka_unit_test(test_each_loan_has_its_own_lengths),
		cmocka_unit_test(test_a_reader_sees_the_writers_memory),
		cmocka_unit_test(test_wrong_loans_are_refused),
	};

	for (size_t i = 0; i < sizeof(pixels); i++)
		pixels[i] = (uint8_t)(i % 251);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
