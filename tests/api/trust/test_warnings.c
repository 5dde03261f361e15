/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a refused match, filter or route is logged once, and a refused call names its cause.
 * Method: provoke each refusal through the public API and search the messages.
 */
#include "tests/api/trust/support.h"

static void incompatible_qos_is_logged_once(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct apus_qos best_effort = reliable_qos(), elsewhere = reliable_qos();
		const char *partition = "elsewhere";
		struct route_pair pair;

		begin_logging(NULL);
		route_open(&pair, route, DOMAIN, NULL);
		best_effort.reliability = APUS_BEST_EFFORT;
		elsewhere.partitions = &partition;
		elsewhere.partition_count = 1;
		make_writer(pair.w, "Quiet", &order_type, elsewhere);
		make_reader(&pair, "Quiet", &order_type, reliable_qos());
		make_writer(pair.w, "Orders", &order_type, best_effort);
		make_writer(pair.w, "Orders", &order_type, best_effort);
		make_reader(&pair, "Orders", &order_type, reliable_qos());
		await_warning(&pair, "reader \"Orders\" does not match writer");
		await_warning(&pair, "writer \"Orders\" does not match reader");
		route_settle(&pair);
		assert_true(times_logged(
			"the writer offers best effort, the reader requests reliable"));
		assert_int_equal(times_logged("reader \"Orders\""), 1);
		assert_int_equal(times_logged("Quiet"), 0);
		route_close(&pair);
	}
}

static void another_type_is_logged(void **)
{
	struct apus_qos validating = reliable_qos();
	struct route_pair pair;

	route_open(&pair, ROUTE_UDP, DOMAIN, NULL);
	make_writer(pair.w, "Orders", &apus_shape_type, reliable_qos());
	make_reader(&pair, "Orders", &order_type, reliable_qos());
	await_warning(&pair, "reader \"Orders\" has the type Order and does not match");
	await_warning(&pair, "writer \"Orders\" has the type ShapeType and does not match");
	validating.consistency.force_type_validation = true;
	make_writer(pair.w, "Checked", &order_type, reliable_qos());
	make_reader(&pair, "Checked", &order_type, validating);
	await_warning(&pair, "incompatible type Order: one side announces no type information");
	route_close(&pair);
}

static void await_inconsistent(struct route_pair *pair, struct apus_reader *r, uint64_t total)
{
	const int64_t end = route_now() + 60 * SEC;
	struct apus_inconsistent_status status = {0};

	while (apus_reader_inconsistent_status(r, NULL, &status) >= 0 && status.total < total &&
	       route_now() < end)
		route_settle(pair);
	route_settle(pair);
	assert_true(apus_reader_inconsistent_status(r, NULL, &status) >= 0);
	assert_int_equal(status.total, total);
}

/* Each pair counts once, also if its QoS changes or its writer gets the slot of an earlier one. */
static void a_changed_type_raises_a_status(void **)
{
	struct apus_qos qos = reliable_qos();
	const struct apus_writer_options changed = {sizeof(changed), "Changed",
						    apus_type_builtin("Blob"), "ShapeType", &qos};
	struct route_pair pair;
	struct apus_reader *r;
	struct apus_writer *w;

	route_open(&pair, ROUTE_UDP, DOMAIN,
		   (const char *const[]){"type_matching", "strict", NULL});
	r = make_reader(&pair, "Changed", &apus_shape_type, qos);
	for (uint64_t total = 1; total <= 2; total++) {
		assert_int_equal(apus_writer_new(pair.w, &changed, &w), 0);
		await_inconsistent(&pair, r, total);
		qos.lifespan_ns = (int64_t)total * SEC;
		assert_int_equal(apus_writer_set_qos(w, &qos, NULL), 0);
		await_inconsistent(&pair, r, total);
		apus_writer_destroy(w);
	}
	assert_int_equal(times_logged("reader \"Changed\" does not match"), 1);
	route_close(&pair);
}

static const struct apus_member keyless[] = {{"id", &apus_type_uint32}};
static const struct apus_type keyless_order = {
	"Order",          APUS_KIND_STRUCT, .extensibility = APUS_MUTABLE,
	.size_bytes = 4,  .align_bytes = 4, .members = keyless,
	.member_count = 1};

/* Neither type has type information. */
static void a_key_on_one_side_does_not_match(void **)
{
	const struct apus_type *const types[] = {&keyless_order, &order_type};
	static const char *const causes[] = {
		"incompatible type Order: only the reader's type has a key",
		"incompatible type Order: only the writer's type has a key"};

	for (enum route route = 0; route < ROUTES; route++)
		for (int i = 0; i < 2; i++) {
			struct route_pair pair;
			struct apus_writer *w;
			struct apus_reader *r;

			begin_logging(NULL);
			route_open(&pair, route, DOMAIN, NULL);
			w = make_writer(pair.w, "Orders", types[i], reliable_qos());
			r = make_reader(&pair, "Orders", types[!i], reliable_qos());
			await_warning(&pair, "writer \"Orders\" does not match reader");
			await_warning(&pair, causes[i]);
			await_warning(&pair, "or set type_matching = lenient and announce_types");
			await_inconsistent(&pair, r, 1);
			assert_int_equal(apus_writer_matched(w), 0);
			assert_int_equal(apus_reader_matched(r), 0);
			route_close(&pair);
		}
}

static void lenient_matches_and_another_extensibility_is_logged(void **)
{
	struct route_pair pair;
	struct apus_writer *w;

	for (enum route route = 0; route <= ROUTE_UDP; route++) {
		begin_logging(NULL);
		route_open(&pair, route, DOMAIN,
			   (const char *const[]){"type_matching", "lenient", NULL});
		w = make_writer(pair.w, "Orders", &keyless_order, reliable_qos());
		route_match(&pair, w, 1, make_reader(&pair, "Orders", &order_type, reliable_qos()),
			    1);
		assert_int_equal(apus_write(w, &(uint32_t){1}), 0);
		await_warning(&pair, "the types differ in extensibility");
		/* A sample in shared memory that is too large stays unread. */
		assert_int_equal(times_logged("the writer's is mutable"), route != ROUTE_SHM);
		route_close(&pair);
	}
}

static int filtered(struct apus_participant *p, const char *name, const char *expression,
		    struct apus_reader **reader_out)
{
	struct apus_reader_options o = {sizeof(o), "Orders", &order_type, .filter_name = name,
					.filter_expression = expression};

	return apus_reader_new(p, &o, reader_out);
}

static void a_filter_that_the_writer_cannot_apply_is_logged(void **)
{
	static const char *const limits[][3] = {
		{"filter.expression_max_length", "4", NULL},
		{"filter.expression_max_count", "0", NULL},
		{"filter.max_remote_reader_filters", "0", NULL},
	};
	static const char *const causes[] = {"every sample: ", "filter.expression_max_count (0)",
					     "filter.max_remote_reader_filters (0)"};

	for (size_t i = 0; i < 3; i++) {
		struct route_pair pair = {.route = ROUTE_UDP};
		struct apus_reader *r;

		pair.w = route_participant(&pair, DOMAIN, limits[i]);
		pair.r = route_participant(&pair, DOMAIN, NULL);
		make_writer(pair.w, "Orders", &order_type, reliable_qos());
		assert_int_equal(filtered(pair.r, NULL, "number > 5", &r), 0);
		await_warning(&pair, causes[i]);
		assert_int_equal(times_logged("writer \"Orders\" cannot apply the filter"), i + 1);
		route_close(&pair);
	}
}

static void leaving_shared_memory_is_logged(void **)
{
	static const char *const settings[] = {"shm.readers", "1", NULL};
	struct route_pair pair;

	route_open(&pair, ROUTE_SHM, DOMAIN, settings);
	make_writer(pair.w, "Orders", &order_type, reliable_qos());
	make_reader(&pair, "Orders", &order_type, reliable_qos());
	make_reader(&pair, "Orders", &order_type, reliable_qos());
	await_warning(&pair, "(first on topic \"Orders\"); using the network");
	assert_true(times_logged("shm.readers"));
	route_close(&pair);
}

static void a_filter_name_stands_for_one_filter(void **)
{
	struct apus_reader *first, *second, *third;
	struct route_pair pair;

	route_open(&pair, ROUTE_SAME, DOMAIN, NULL);
	assert_int_equal(filtered(pair.r, "Large", "number > 5", &first), 0);
	assert_failure(filtered(pair.r, "Large", "number > 6", &second), APUS_EEXIST,
		       "filter_name \"Large\"");
	assert_int_equal(filtered(pair.r, "Large", "number > 5", &second), 0);
	/* A reader that changes its filter leaves the name to the others. */
	assert_true(apus_reader_set_filter(second, "number > 7", NULL, 0, NULL) > 0);
	assert_int_equal(filtered(pair.r, "Large", "number > 7", &third), APUS_EEXIST);
	apus_reader_destroy(first);
	assert_int_equal(filtered(pair.r, "Large", "number > 8", &third), 0);
	route_close(&pair);
}

static void a_key_that_is_too_large_is_named(void **)
{
	static const struct apus_type octets = {.kind = APUS_KIND_ARRAY,
						.size_bytes = 2000,
						.align_bytes = 1,
						.bound = 2000,
						.element = &apus_type_octet};
	static const struct apus_member key = {.name = "id", .type = &octets, .key = true};
	static const struct apus_type type = {.name = "Wide",
					      .kind = APUS_KIND_STRUCT,
					      .size_bytes = 2000,
					      .align_bytes = 1,
					      .members = &key,
					      .member_count = 1};
	struct apus_writer_options wo = {sizeof(wo), "Wide", &type};
	struct apus_reader_options ro = {sizeof(ro), "Wide", &type};
	struct route_pair pair;
	struct apus_writer *w;
	struct apus_reader *r;

	route_open(&pair, ROUTE_SAME, DOMAIN, NULL);
	assert_failure(apus_writer_new(pair.w, &wo, &w), APUS_ELIMIT, "the key is too large");
	assert_failure(apus_reader_new(pair.r, &ro, &r), APUS_ELIMIT, "the key is too large");
	route_close(&pair);
}

static void refused_calls_name_their_cause(void **)
{
	struct apus_qos qos = reliable_qos();
	struct apus_writer_options wo = {sizeof(wo), "Orders", &order_type, .qos = &qos};
	struct apus_reader_options ro = {sizeof(ro), "Orders", &order_type, .qos = &qos};
	struct route_pair pair;
	struct apus_writer *w;
	struct apus_reader *r;

	route_open(&pair, ROUTE_SAME, DOMAIN, NULL);
	wo.worker_idx = 3;
	assert_failure(apus_writer_new(pair.w, &wo, &w), APUS_EINVAL, "worker.count is only 1");
	wo.worker_idx = 0;
	ro.type_name = "";
	assert_failure(apus_reader_new(pair.r, &ro, &r), APUS_EINVAL, "a type name has 1 to");
	ro.type_name = NULL;
	ro.filter_expression = "number > 1";
	ro.filter_name = "";
	assert_failure(apus_reader_new(pair.r, &ro, &r), APUS_EINVAL, "a filter name has 1 to");
	ro.filter_name = NULL;
	ro.filter_parameter_count = 1;
	assert_failure(apus_reader_new(pair.r, &ro, &r), APUS_EINVAL, "parameter 0 of 1 is NULL");
	ro.filter_expression = NULL;
	ro.filter_parameter_count = 0;
	qos.depth = 0;
	assert_failure(apus_writer_new(pair.w, &wo, &w), APUS_EQOS,
		       "writer \"Orders\": invalid QoS, history");
	assert_failure(filtered(pair.r, NULL, "colour = 1", &r), APUS_EFILTER, "at byte 0");
	qos.depth = 1;
	qos.max_samples = UINT32_MAX;
	assert_failure(apus_writer_new(pair.w, &wo, &w), APUS_EINVAL,
		       "max_samples is 4294967295; choose 1 to 268435456");
	assert_failure(apus_reader_new(pair.r, &ro, &r), APUS_ELIMIT,
		       "max_samples is 4294967295; choose 1 to 16777216");
	qos.max_samples = 0;
	assert_int_equal(apus_writer_new(pair.w, &wo, &w), 0);
	qos.durability = APUS_TRANSIENT_LOCAL;
	assert_failure(apus_writer_set_qos(w, &qos, NULL), APUS_EIMMUTABLE, "durability");
	assert_failure(apus_writer_set_strength(w, 1), APUS_EINVAL, "exclusive ownership");
	/* The next failure with the same code has a cause of its own. */
	assert_failure(apus_waitset_create(NULL), APUS_EINVAL,
		       "apus_waitset_create(): an argument");
	route_close(&pair);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(incompatible_qos_is_logged_once, begin_logging),
		cmocka_unit_test_setup(another_type_is_logged, begin_logging),
		cmocka_unit_test_setup(a_changed_type_raises_a_status, begin_logging),
		cmocka_unit_test_setup(a_key_on_one_side_does_not_match, begin_logging),
		cmocka_unit_test_setup(lenient_matches_and_another_extensibility_is_logged,
				       begin_logging),
		cmocka_unit_test_setup(a_filter_that_the_writer_cannot_apply_is_logged,
				       begin_logging),
		cmocka_unit_test_setup(leaving_shared_memory_is_logged, begin_logging),
		cmocka_unit_test(a_filter_name_stands_for_one_filter),
		cmocka_unit_test(a_key_that_is_too_large_is_named),
		cmocka_unit_test(refused_calls_name_their_cause),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
