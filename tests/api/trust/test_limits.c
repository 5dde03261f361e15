/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a limit that is reached says so and corrupts nothing, and a reader's own type sets no limit
 * unless it is final.
 * Method: a reader's QoS or the memory budget is small, on every route. test_every_limit.c has the
 * settings.
 */
#include "tests/api/trust/support.h"

/* The matches of built-in endpoints take the low slots, far more than limits.matches. */
static void built_in_matches_do_not_overflow_match_tables(void **)
{
	static const char *const settings[] = {"limits.matches", "4", NULL};
	struct route_pair pair, plain = {.route = ROUTE_UDP};
	struct apus_participant *others[4];
	struct apus_writer *w = NULL;
	struct apus_reader *r;
	struct order order;

	route_open(&pair, ROUTE_SHM, DOMAIN + 1, settings);
	r = make_reader(&pair, "Orders", &order_type, reliable_qos());
	for (int i = 0; i < 4; i++) {
		others[i] = route_participant(&plain, DOMAIN + 1, NULL);
		w = make_writer(others[i], "Orders", &order_type, reliable_qos());
	}
	plain.w = others[3];
	plain.r = pair.r;
	route_match(&plain, w, 1, r, 4);
	assert_int_equal(apus_write(w, &(struct order){1, 2}), 0);
	await_sample(&plain, r, &order);
	for (int i = 0; i < 4; i++)
		apus_participant_destroy(others[i]);
	route_close(&pair);
}

/* The writer has no limit; the reader has the one in its QoS. */
static void overflow_reader(enum route route, struct apus_qos qos, uint32_t instances,
			    const char *cause)
{
	struct apus_qos of_writer = reliable_qos();
	struct apus_shape shape = {.color = "a colour with a long name"};
	struct route_pair pair;
	struct apus_writer *w;
	struct apus_reader *r;

	begin_logging(NULL);
	route_open(&pair, route, DOMAIN + 1, NULL);
	of_writer.history = qos.history = APUS_KEEP_ALL;
	w = make_writer(pair.w, "Shapes", &apus_shape_type, of_writer);
	r = make_reader(&pair, "Shapes", &apus_shape_type, qos);
	route_match(&pair, w, 1, r, 1);
	for (uint32_t n = 0; n < 12; n++) {
		shape.color[0] = (char)('a' + n % instances);
		assert_int_equal(apus_write(w, &shape), 0);
		route_poll(&pair);
	}
	await_warning(&pair, cause);
	route_settle(&pair);
	assert_int_equal(times_logged(cause), 1);
	apus_reader_destroy(r);
	route_close(&pair);
}

static void a_reader_warns_once_of_each_limit(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct apus_qos small = reliable_qos(), narrow = small, shallow = small,
				few = small;

		small.max_sample_bytes = 24;
		narrow.max_instances = 2;
		shallow.reliability = few.reliability = APUS_BEST_EFFORT;
		shallow.max_samples_per_instance = 2;
		few.max_samples = 3;
		overflow_reader(route, small, 1, "more than max_sample_bytes (24)");
		overflow_reader(route, narrow, 3, "max_instances (2) reached");
		overflow_reader(route, shallow, 1, "max_samples_per_instance (2) reached");
		overflow_reader(route, few, 6, "max_samples (3) reached");
	}
}

static void the_memory_budget_can_be_reached(void **)
{
	static const char *const settings[] = {"memory.budget_mib", "8", NULL};
	static uint8_t data[1 << 20];
	struct apus_qos durable = reliable_qos();

	durable.durability = APUS_TRANSIENT_LOCAL;
	for (enum route route = 0; route < ROUTES; route++) {
		struct apus_blob blob = {.data = {sizeof(data), 0, data}};
		struct route_pair pair;
		struct apus_writer *w;
		int rc = 0;

		route_open(&pair, route, DOMAIN + 1, settings);
		w = make_writer(pair.w, "Blobs", &apus_blob_type, durable);
		route_match(&pair, w, 1, make_reader(&pair, "Blobs", &apus_blob_type, durable), 1);
		for (; rc == 0 && blob.kid < 64; blob.kid++) {
			rc = apus_write(w, &blob);
			route_settle(&pair);
		}
		assert_true(rc < 0);
		assert_failure(rc, rc, "memory.budget_mib");
		route_close(&pair);
	}
}

/* The reader holds all its memory in loans, and afterwards waits instead of taking. */
static void a_return_frees_memory_for_a_refused_sample(void **)
{
	static const char *const settings[] = {"memory.budget_mib", "8", NULL};
	static uint8_t data[1 << 20];
	struct apus_blob blob = {.data = {sizeof(data), 0, data}};
	struct apus_qos qos = reliable_qos();
	struct route_pair pair, writing;
	struct apus_sample lent[16];
	struct apus_writer *w;
	struct apus_reader *r;
	int held = 0;

	route_open(&pair, ROUTE_SHM, DOMAIN + 1, settings);
	writing = pair;
	writing.w = route_participant(&pair, DOMAIN + 1, NULL);
	qos.history = APUS_KEEP_ALL;
	w = make_writer(writing.w, "Blobs", &apus_blob_type, qos);
	r = make_reader(&pair, "Blobs", &apus_blob_type, qos);
	route_match(&writing, w, 1, r, 1);
	for (int i = 0; i < 12; i++) {
		assert_int_equal(apus_write(w, &blob), 0);
		route_poll(&writing);
	}
	for (int n = 1; n > 0; held += n) {
		route_settle(&writing);
		n = apus_take(r, lent + held, 16 - (uint32_t)held, NULL);
	}
	assert_in_range(held, 2, 11);
	assert_int_equal(apus_return(r, lent, (uint32_t)held), 0);
	assert_int_equal(apus_reader_wait(r, 10 * SEC), 0);
	assert_failure(apus_return(r, lent, 1), APUS_EINVAL, "not on loan");
	assert_int_equal(apus_take_next(r, &blob, NULL, NULL), 1);
	apus_reader_destroy(r);
	apus_participant_destroy(writing.w);
	route_close(&pair);
}

static void receive_longer_version(const struct route_pair *pair, const struct apus_type *longer,
				   const struct apus_type *shorter)
{
	struct apus_qos qos = reliable_qos();
	struct order order = {0};
	struct apus_writer *w;
	struct apus_reader *r;

	qos.representations[0] = APUS_XCDR2;
	qos.representation_count = 1;
	w = make_writer(pair->w, "Grown", longer, qos);
	r = make_reader(pair, "Grown", shorter, qos);
	route_match(pair, w, 1, r, 1);
	assert_int_equal(apus_write(w, &(struct order){1, 2, {3, 4}}), 0);
	await_sample(pair, r, &order);
	assert_int_equal(order.number, 2);
	apus_reader_destroy(r);
	apus_writer_destroy(w);
}

static void a_type_can_grow(void **)
{
	static const struct apus_type appendable[] = {ORDER_TYPE(APUS_APPENDABLE, 4),
						      ORDER_TYPE(APUS_APPENDABLE, 2)};
	static const struct apus_type mutable[] = {ORDER_TYPE(APUS_MUTABLE, 4),
						   ORDER_TYPE(APUS_MUTABLE, 2)};
	static const struct apus_member inner[] = {{.name = "order", .type = &appendable[0]},
						   {.name = "order", .type = &appendable[1]}};
	struct apus_type outer[] = {ORDER_TYPE(APUS_FINAL, 4), ORDER_TYPE(APUS_FINAL, 2)};

	for (int i = 0; i < 2; i++) {
		outer[i].name = "Outer";
		outer[i].members = &inner[i];
		outer[i].member_count = 1;
	}
	for (enum route route = 0; route < ROUTES; route++) {
		struct route_pair pair;

		route_open(&pair, route, DOMAIN + 1, NULL);
		receive_longer_version(&pair, &appendable[0], &appendable[1]);
		receive_longer_version(&pair, &mutable[0], &mutable[1]);
		receive_longer_version(&pair, &outer[0], &outer[1]);
		route_close(&pair);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(built_in_matches_do_not_overflow_match_tables),
		cmocka_unit_test(a_type_can_grow),
		cmocka_unit_test(a_reader_warns_once_of_each_limit),
		cmocka_unit_test(the_memory_budget_can_be_reached),
		cmocka_unit_test(a_return_frees_memory_for_a_refused_sample),
	};

	return cmocka_run_group_tests(tests, begin_logging, NULL);
}
