/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a write that times out names its reader, and a reader that never blocks holds up neither the
 * writer nor the reader beside it.
 * Method: driven workers on every route. The slow reader takes nothing until the end.
 */
#include "tests/api/trust/support.h"

#define HISTORY 16
#define COUNT   3000 /* more than a ring holds */

struct fixture {
	struct route_pair p;
	struct apus_writer *w;
	struct apus_reader *slow;
	uint32_t written;
	int64_t end;
};

static const char *const never_block[] = {"reader.never_block", "on", NULL};

static struct apus_qos keep_all(void)
{
	struct apus_qos qos = reliable_qos();

	qos.history = APUS_KEEP_ALL;
	qos.max_samples = qos.max_samples_per_instance = HISTORY;
	qos.max_instances = 4;
	qos.max_blocking_ns = 0;
	return qos;
}

static void begin(struct fixture *f, enum route route, const char *const *settings)
{
	print_message("%s\n", route_names[route]);
	*f = (struct fixture){.end = route_now() + 30 * SEC};
	route_open(&f->p, route, DOMAIN, settings);
	f->w = make_writer(f->p.w, "NeverBlock", &order_type, keep_all());
	f->slow = make_reader(&f->p, "NeverBlock", &order_type, keep_all());
	route_match(&f->p, f->w, 1, f->slow, 1);
	route_settle(&f->p);
}

static int write_next(struct fixture *f)
{
	const int rc = apus_write(f->w, &(struct order){.id = 1, .number = f->written});

	f->written += rc == 0;
	return rc;
}

static void step(const struct fixture *f)
{
	assert_true(route_now() < f->end);
	if (route_poll(&f->p) == 0)
		usleep(100);
}

/* The slow reader becomes current, and has counted exactly what it missed. */
static void finish(struct fixture *f)
{
	struct apus_lost_status lost = {0};
	struct order order = {0};
	uint32_t received = 0;

	while (received + (uint32_t)lost.total < f->written) {
		step(f);
		while (apus_take_next(f->slow, &order, NULL, NULL) == 1)
			received++;
		assert_true(apus_reader_lost_status(f->slow, NULL, &lost) >= 0);
	}
	assert_int_equal(received + (uint32_t)lost.total, f->written);
	assert_int_equal(order.number, f->written - 1);
	assert_true(lost.total > 0);
	route_close(&f->p);
}

static void a_frozen_reader_fails_no_write(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct fixture f;

		begin(&f, route, never_block);
		while (f.written < COUNT)
			assert_int_equal(write_next(&f), 0);
		assert_int_equal(apus_writer_wait_acked(f.w, 0), 0);
		finish(&f);
	}
}

static void a_frozen_reader_keeps_no_instance(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct apus_lost_status lost = {0};
		struct fixture f;

		begin(&f, route, never_block);
		for (uint32_t id = 0; id < COUNT; id++) {
			assert_int_equal(apus_write(f.w, &(struct order){.id = id}), 0);
			assert_int_equal(apus_unregister(f.w, &(struct order){.id = id}), 0);
		}
		/* Each sample is taken, or counted as lost. */
		for (uint32_t taken = 0; taken + lost.total < COUNT; step(&f)) {
			taken += apus_take_next(f.slow, &(struct order){0}, NULL, NULL) == 1;
			assert_true(apus_reader_lost_status(f.slow, NULL, &lost) >= 0);
		}
		route_close(&f.p);
	}
}

static void the_reader_beside_a_full_one_gets_everything(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct apus_reader *healthy;
		struct order order;
		struct fixture f;

		begin(&f, route, NULL);
		assert_int_equal(apus_reader_set_never_block(f.slow, true), 0);
		healthy = make_reader(&f.p, "NeverBlock", &order_type, keep_all());
		route_match(&f.p, f.w, 2, healthy, 1);
		for (uint32_t next = 0; next < COUNT; step(&f)) {
			while (f.written < COUNT && write_next(&f) == 0)
				;
			while (apus_take_next(healthy, &order, NULL, NULL) == 1)
				assert_int_equal(order.number, next++);
		}
		finish(&f);
	}
}

static void a_timeout_names_the_reader(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct fixture f;
		char text[64];

		begin(&f, route, NULL);
		snprintf(text, sizeof(text), "of process %d on %s", getpid(),
			 route == ROUTE_UDP ? "127.0.0.1" : "this host");
		while (write_next(&f) == 0)
			assert_true(f.written < COUNT);
		assert_failure(write_next(&f), APUS_ETIMEDOUT, text);
		assert_failure(apus_writer_wait_acked(f.w, 0), APUS_ETIMEDOUT, text);
		route_close(&f.p);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_timeout_names_the_reader),
		cmocka_unit_test(a_frozen_reader_fails_no_write),
		cmocka_unit_test(a_frozen_reader_keeps_no_instance),
		cmocka_unit_test(the_reader_beside_a_full_one_gets_everything),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
