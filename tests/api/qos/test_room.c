/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: two writers with a backlog share the room of a full KEEP_ALL reader, whatever their routes and
 * however many samples a take gets.
 * Method: one writer is in the reader's participant or beside the other, with workers that the test drives.
 */
#include "tests/api/support/route_pair.h"

#define DOMAIN  10
#define PLACES  32
#define BACKLOG 900

struct mark {
	uint32_t writer, number;
};

static const struct apus_member members[] = {
	{.name = "writer", .type = &apus_type_uint32},
	{.name = "number", .type = &apus_type_uint32, .offset_bytes = 4, .id = 1},
};
static const struct apus_type mark_type = {.name = "Mark",
					   .kind = APUS_KIND_STRUCT,
					   .size_bytes = sizeof(struct mark),
					   .align_bytes = 4,
					   .members = members,
					   .member_count = 2};

struct fixture {
	struct route_pair p;
	struct apus_writer *w[2];
	struct apus_reader *r;
	uint32_t taken[2];
};

static void begin(struct fixture *f, enum route route, bool is_mixed)
{
	struct apus_qos qos;
	const struct apus_writer_options wo = {sizeof(wo), "Room", &mark_type, .qos = &qos};
	const struct apus_reader_options ro = {sizeof(ro), "Room", &mark_type, .qos = &qos};

	*f = (struct fixture){0};
	route_open(&f->p, route, DOMAIN, NULL);
	apus_qos_writer_default(&qos);
	qos.history = APUS_KEEP_ALL;
	qos.max_samples = qos.max_samples_per_instance = BACKLOG;
	assert_int_equal(apus_writer_new(f->p.w, &wo, &f->w[0]), 0);
	assert_int_equal(apus_writer_new(is_mixed ? f->p.r : f->p.w, &wo, &f->w[1]), 0);
	apus_qos_reader_default(&qos);
	qos.reliability = APUS_RELIABLE;
	qos.history = APUS_KEEP_ALL;
	qos.max_samples = qos.max_samples_per_instance = PLACES;
	assert_int_equal(apus_reader_new(f->p.r, &ro, &f->r), 0);
	route_match(&f->p, f->w[0], 1, f->r, 2);
	route_match(&f->p, f->w[1], 1, f->r, 2);
	route_settle(&f->p);
	for (uint32_t n = 0; n < 2 * BACKLOG; n++)
		assert_int_equal(apus_write(f->w[n % 2], &(struct mark){n % 2, n / 2}), 0);
	route_settle(&f->p);
}

static void take_until(struct fixture *f, uint32_t total, uint32_t at_once)
{
	const int64_t end = route_now() + 30 * SEC;
	struct apus_sample samples[PLACES];

	while (f->taken[0] + f->taken[1] < total) {
		const int count = apus_take(f->r, samples, at_once, NULL);

		assert_true(count >= 0 && route_now() < end);
		for (int i = 0; i < count; i++) {
			struct mark mark;

			assert_int_equal(apus_type_view(&mark_type, samples[i].payload,
							samples[i].payload_bytes, false, &mark,
							NULL, 0),
					 0);
			assert_int_equal(mark.number, f->taken[mark.writer]++);
		}
		assert_int_equal(apus_return(f->r, samples, (uint32_t)count), 0);
		route_poll(&f->p);
		/* A slow reader: the repairs of both writers arrive before the next take. */
		if (f->p.route == ROUTE_UDP && total < BACKLOG &&
		    (f->taken[0] + f->taken[1]) % PLACES < (uint32_t)count)
			route_settle(&f->p);
	}
}

static void test_each_writer_gets_a_share(void **)
{
	for (int run = 0; run < 3 * 4; run++) {
		const enum route route = (enum route[]){ROUTE_SAME, ROUTE_SHM, ROUTE_UDP}[run / 4];
		const uint32_t at_once = run & 1 ? PLACES : 1;
		struct fixture f;

		begin(&f, route, run & 2);
		take_until(&f, BACKLOG - PLACES, at_once);
		print_message("%s%s, %u at once: %u and %u\n", route_names[route],
			      run & 2 ? " and local" : "", at_once, f.taken[0], f.taken[1]);
		assert_true(f.taken[0] > BACKLOG / 8 && f.taken[1] > BACKLOG / 8);
		take_until(&f, 2 * BACKLOG, at_once);
		route_close(&f.p);
	}
}

/* A writer that ends would give up if it had to wait for a batch of its own. */
static void test_each_writer_gets_a_part_of_a_slow_batch(void **)
{
	enum { WRITERS = 12, LENGTH = 256 };
	struct apus_qos qos;
	const struct apus_writer_options wo = {sizeof(wo), "Room", &mark_type, .qos = &qos};
	const struct apus_reader_options ro = {sizeof(ro), "Room", &mark_type, .qos = &qos};

	for (int shares = 0; shares < 2; shares++) {
		const int64_t end = route_now() + 60 * SEC;
		struct apus_writer *writers[WRITERS];
		struct mark marks[LENGTH];
		struct apus_reader *r;
		struct route_pair p;
		uint32_t seen = 0, loans;

		route_open(&p, shares ? ROUTE_SHM : ROUTE_UDP, DOMAIN,
			   (const char *[]){"writer.linger", "0ns", NULL});
		apus_qos_writer_default(&qos);
		qos.history = APUS_KEEP_ALL;
		for (uint32_t i = 0; i < WRITERS; i++)
			assert_int_equal(apus_writer_new(p.w, &wo, &writers[i]), 0);
		qos.max_samples = qos.max_samples_per_instance = LENGTH;
		assert_int_equal(apus_reader_new(p.r, &ro, &r), 0);
		for (uint32_t i = 0; i < WRITERS; i++)
			route_match(&p, writers[i], 1, r, WRITERS);
		for (uint32_t n = 0; n < WRITERS * BACKLOG; n++)
			assert_int_equal(
				apus_write(writers[n / BACKLOG], &(struct mark){n / BACKLOG}), 0);
		for (int batch = 0; batch < 3; batch++) {
			while (apus_reader_sample_count(r, &loans) < LENGTH) {
				assert_true(route_now() < end);
				route_poll(&p);
			}
			route_settle(&p);
			if (batch == 1)
				usleep(1100000);
			assert_int_equal(
				apus_take_many(r, marks, NULL, batch < 2 ? LENGTH / 2 : LENGTH),
				batch < 2 ? LENGTH / 2 : LENGTH);
		}
		for (uint32_t k = LENGTH / 2; k < LENGTH; k++)
			seen |= 1u << marks[k].writer;
		assert_int_equal(seen, (1u << WRITERS) - 1);
		route_close(&p);
	}
}

/* The writer on the network stops polling, so it fills none of the room that it is promised. No take follows
 * that would let the writer in shared memory go on. */
static void test_an_unused_promise_lapses(void **)
{
	const int64_t end = route_now() + 30 * SEC;
	const struct apus_writer_options o = {sizeof(o), "Room", &mark_type};
	struct apus_sample samples[PLACES];
	struct route_pair far = {.route = ROUTE_UDP};
	struct apus_writer *w;
	struct fixture f;
	int count;

	begin(&f, ROUTE_SHM, false);
	far.w = route_participant(&far, DOMAIN, NULL);
	far.r = f.p.r;
	assert_int_equal(apus_writer_new(far.w, &o, &w), 0);
	route_match(&far, w, 1, f.r, 3);
	assert_int_equal(apus_write(w, &(struct mark){0}), 0);
	route_settle(&far);
	for (int i = 0; i < PLACES; i++) {
		assert_int_equal(apus_take(f.r, samples, 1, NULL), 1);
		assert_int_equal(apus_return(f.r, samples, 1), 0);
	}
	/* A take that finds nothing ends the sparing of the rings. */
	assert_int_equal(apus_take(f.r, samples, 1,
				   &(struct apus_select){.instance_states = APUS_STATE_DISPOSED}),
			 0);
	do {
		assert_true(route_now() < end);
		route_poll(&f.p);
		count = apus_read(f.r, samples, PLACES, NULL);
		assert_int_equal(apus_return(f.r, samples, (uint32_t)count), 0);
	} while (count < PLACES);
	apus_participant_destroy(far.w);
	route_close(&f.p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_each_writer_gets_a_share),
		cmocka_unit_test(test_each_writer_gets_a_part_of_a_slow_batch),
		cmocka_unit_test(test_an_unused_promise_lapses),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
