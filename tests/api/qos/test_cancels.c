/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a reliable KEEP_ALL reader gets every dispose, also of an unknown key and also if a new value follows.
 * Method: the test writes changes on each route, and compares what the reader takes with a text such as "1 -1 1",
 * in which a dispose has a minus.
 */
#include "tests/api/support/route_pair.h"

#define DOMAIN 10

struct order {
	uint32_t id, price;
};

static const struct apus_member members[] = {
	{.name = "id", .type = &apus_type_uint32, .key = true},
	{.name = "price", .type = &apus_type_uint32, .offset_bytes = 4, .id = 1},
};
static const struct apus_type order_type = {.name = "Order",
					    .kind = APUS_KIND_STRUCT,
					    .size_bytes = sizeof(struct order),
					    .align_bytes = 4,
					    .members = members,
					    .member_count = 2};

struct fixture {
	struct route_pair p;
	struct apus_qos reader_qos, writer_qos;
	struct apus_reader_options options;
	struct apus_writer *w;
	struct apus_reader *r;
};

static void prepare(struct fixture *f, enum route route)
{
	*f = (struct fixture){
		.options = {sizeof(f->options), "Cancels", &order_type, .qos = &f->reader_qos}};
	route_open(&f->p, route, DOMAIN, nullptr);
	f->options.worker_idx = f->p.worker_idx;
	apus_qos_writer_default(&f->writer_qos);
	apus_qos_reader_default(&f->reader_qos);
	f->reader_qos.reliability = APUS_RELIABLE;
	f->reader_qos.history = f->writer_qos.history = APUS_KEEP_ALL;
}

static struct apus_writer *add_writer(struct fixture *f, uint32_t count)
{
	const struct apus_writer_options o = {sizeof(o), "Cancels", &order_type,
					      .qos = &f->writer_qos};
	struct apus_writer *w;

	assert_int_equal(apus_writer_new(f->p.w, &o, &w), 0);
	route_match(&f->p, w, 1, f->r, count);
	route_settle(&f->p);
	return w;
}

static void begin(struct fixture *f)
{
	assert_int_equal(apus_reader_new(f->p.r, &f->options, &f->r), 0);
	f->w = add_writer(f, 1);
}

static void play(struct fixture *f, struct apus_writer *w, const char *changes)
{
	for (char *end; *changes; changes = end) {
		const long id = strtol(changes, &end, 10);
		const struct order order = {(uint32_t)labs(id), 10};

		assert_int_equal((id < 0 ? apus_dispose : apus_write)(w, &order), 0);
	}
	route_settle(&f->p);
}

/* Returns the id of the next change, negative for a dispose, or 0 for the end of an instance's writers. */
static long next(struct fixture *f, const struct apus_select *select)
{
	const int64_t end = route_now() + 30 * SEC;
	struct apus_sample_info info;
	struct order order;
	int rc;

	while ((rc = apus_take_next(f->r, &order, &info, select)) == 0) {
		assert_true(route_now() < end);
		route_poll(&f->p);
	}
	assert_int_equal(rc, 1);
	if (info.valid_data)
		return order.id;
	assert_int_not_equal(info.instance_state, APUS_STATE_ALIVE);
	return info.instance_state == APUS_STATE_DISPOSED ? -(long)order.id : 0;
}

static void expect(struct fixture *f, const char *changes)
{
	for (char *end; *changes; changes = end)
		assert_int_equal(next(f, nullptr), strtol(changes, &end, 10));
	route_settle(&f->p);
	assert_int_equal(apus_take_next(f->r, &(struct order){}, nullptr, nullptr), 0);
}

static void finish(struct fixture *f, uint64_t lost)
{
	struct apus_lost_status status;

	assert_true(apus_reader_lost_status(f->r, nullptr, &status) >= 0);
	assert_int_equal(status.total, lost);
	route_close(&f->p);
}

static void a_new_value_leaves_the_dispose_before_it(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct fixture f;

		prepare(&f, route);
		begin(&f);
		play(&f, f.w, "1 -1 1 -1 -1 1");
		expect(&f, "1 -1 1 -1 -1 1");
		play(&f, f.w, "2 -2 2");
		assert_int_equal(
			next(&f, &(struct apus_select){.instance_states = APUS_STATE_DISPOSED}),
			-2);
		expect(&f, "2 2");
		finish(&f, 0);
	}
}

static void a_restarted_writer_cancels_forgotten_keys(void **)
{
	constexpr uint32_t COUNT = 500;

	for (int run = 0; run <= ROUTES; run++) {
		struct fixture f;

		prepare(&f, run % ROUTES);
		f.options.filter_expression = run == ROUTES ? "price < 50" : nullptr;
		begin(&f);
		for (uint32_t id = 1; id <= COUNT; id++)
			assert_int_equal(apus_write(f.w, &(struct order){id}), 0);
		for (uint32_t id = 1; id <= COUNT; id++)
			assert_int_equal(next(&f, nullptr), id);
		route_settle(&f.p);
		apus_writer_destroy(f.w);
		for (uint32_t id = 1; id <= COUNT; id++)
			assert_int_equal(next(&f, nullptr), 0);
		f.w = add_writer(&f, 1);
		for (uint32_t id = COUNT + 1; id <= 2 * COUNT; id++) {
			assert_int_equal(apus_write(f.w, &(struct order){id}), 0);
			assert_int_equal(next(&f, nullptr), id);
		}
		for (uint32_t id = 1; id <= COUNT; id++) {
			assert_int_equal(apus_dispose(f.w, &(struct order){id}), 0);
			assert_int_equal(next(&f, nullptr), -(long)id);
		}
		finish(&f, 0);
	}
}

static void disposes_wait_for_room(void **)
{
	for (int run = 0; run < 2 * ROUTES; run++) {
		struct fixture f;
		struct apus_sample samples[8];

		prepare(&f, run / 2);
		f.reader_qos.max_samples = f.reader_qos.max_samples_per_instance = run % 2 ? 1 : 3;
		f.reader_qos.max_instances = 2;
		begin(&f);
		play(&f, f.w, "-1 1 -1 1 -1 -2 -3 -4 -5");
		assert_int_equal(apus_read(f.r, samples, 8, nullptr), f.reader_qos.max_samples);
		assert_int_equal(apus_return(f.r, samples, f.reader_qos.max_samples), 0);
		expect(&f, "-1 1 -1 1 -1 -2 -3 -4 -5");
		finish(&f, 0);
	}
}

static void a_dispose_that_can_get_no_instance_is_counted(void **)
{
	struct fixture f;

	prepare(&f, ROUTE_UDP);
	f.reader_qos.max_instances = 2;
	begin(&f);
	play(&f, f.w, "1 2 -3 -2");
	expect(&f, "1 2 -2");
	finish(&f, 1);
}

static void a_filter_hides_the_keys_that_it_excludes(void **)
{
	static const char *const cases[][2] = {
		{"price > 50", ""},
		{"id = %0", "-2"},
		{"id <> %0 AND price > 50", "-1 -3"},
		{"price BETWEEN 50 AND 60 AND id IN (1, 2)", "-1 -2"},
		{"id = 1 OR price > 50", "-1 -2 -3"},
		{"NOT (id = 1 OR price < 50)", "-2 -3"},
		{"NOT (id = 1 AND price < 50)", "-1 -2 -3"},
		{"id < price AND id > 2", "-3"},
	};
	const char *const two = "2";
	struct fixture f;

	prepare(&f, ROUTE_UDP);
	f.options.filter_parameters = &two;
	f.options.filter_parameter_count = 1;
	for (size_t k = 0; k < sizeof(cases) / sizeof(*cases); k++) {
		f.options.filter_expression = cases[k][0];
		begin(&f);
		play(&f, f.w, "-1 -2 -3");
		expect(&f, cases[k][1]);
		assert_true(apus_reader_set_filter(f.r, "id = 5", nullptr, 0, nullptr) > 0);
		play(&f, f.w, "-4 -5");
		expect(&f, "-5");
		apus_reader_destroy(f.r);
		apus_writer_destroy(f.w);
	}
	f.options.filter_expression = "price > 50";
	f.options.watch = &(struct apus_watch_list){&two, 1};
	begin(&f);
	play(&f, f.w, "-1 -2 -3");
	expect(&f, "-2");
	finish(&f, 0);
}

static void only_the_owner_cancels(void **)
{
	struct apus_writer *strong;
	struct fixture f;

	prepare(&f, ROUTE_SAME);
	f.reader_qos.ownership = f.writer_qos.ownership = APUS_EXCLUSIVE;
	begin(&f);
	f.writer_qos.strength = 5;
	strong = add_writer(&f, 2);
	play(&f, strong, "1 -2");
	play(&f, f.w, "-1 -2 2 -3");
	expect(&f, "1 -2 -3");
	finish(&f, 0);
}

static void order_by_source_rejects_an_old_dispose(void **)
{
	static const struct {
		enum apus_change kind;
		int64_t time_ns;
	} changes[] = {{APUS_ALIVE, 10},   {APUS_DISPOSE, 20}, {APUS_DISPOSE, 30},
		       {APUS_DISPOSE, 25}, {APUS_ALIVE, 50},   {APUS_DISPOSE, 40}};
	struct apus_writer *writers[2];
	struct fixture f;

	prepare(&f, ROUTE_SAME);
	f.reader_qos.destination_order = f.writer_qos.destination_order = APUS_BY_SOURCE;
	begin(&f);
	writers[0] = f.w;
	writers[1] = add_writer(&f, 2);
	for (size_t k = 0; k < sizeof(changes) / sizeof(*changes); k++)
		assert_int_equal(apus_write_as(writers[k % 2], &(struct order){1}, changes[k].kind,
					       changes[k].time_ns),
				 0);
	expect(&f, "1 -1 -1 1");
	finish(&f, 0);
}

static void a_keep_last_reader_keeps_only_the_state(void **)
{
	struct fixture f;

	prepare(&f, ROUTE_SAME);
	f.reader_qos.history = APUS_KEEP_LAST;
	f.reader_qos.depth = 4;
	begin(&f);
	play(&f, f.w, "1 -1 1 -2");
	expect(&f, "1 1");
	finish(&f, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_new_value_leaves_the_dispose_before_it),
		cmocka_unit_test(a_restarted_writer_cancels_forgotten_keys),
		cmocka_unit_test(disposes_wait_for_room),
		cmocka_unit_test(a_dispose_that_can_get_no_instance_is_counted),
		cmocka_unit_test(a_filter_hides_the_keys_that_it_excludes),
		cmocka_unit_test(only_the_owner_cancels),
		cmocka_unit_test(order_by_source_rejects_an_old_dispose),
		cmocka_unit_test(a_keep_last_reader_keeps_only_the_state),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
