/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a reader tells of each sample that it drops because its key or filter cannot read it.
 * Method: a writer without a type sends samples that end too early, on every route.
 */
#include "tests/api/trust/support.h"

#include <apus/raw.h>

/* Writes the first `bytes` of an order with the id 1 and the number 7. */
static void write_cut(struct apus_writer *w, uint32_t bytes)
{
	static const uint8_t order[] = {0, 1, 0, 0, 1, 0, 0, 0, 7, 0, 0, 0};
	static const uint8_t hash[APUS_KEY_HASH_BYTES] = {0, 0, 0, 1};
	const struct apus_raw_sample sample = {.source_time_ns = INT64_MIN,
					       .payload = order,
					       .payload_bytes = bytes,
					       .key_hash = hash};

	assert_int_equal(apus_write_raw(w, &sample), 0);
}

static void lose_two(enum route route, uint8_t reliability, const char *filter, uint32_t bytes)
{
	struct apus_qos qos = reliable_qos();
	const struct apus_writer_options wo = {sizeof(wo), "Orders", apus_type_opaque(true),
					       .type_name = "Order", .qos = &qos};
	struct apus_reader_options ro = {sizeof(ro), "Orders", &order_type, .qos = &qos,
					 .filter_expression = filter};
	struct apus_lost_status lost;
	struct route_pair pair;
	struct apus_writer *w;
	struct apus_reader *r;
	struct order order;

	assert_int_equal(begin_logging(NULL), 0);
	route_open(&pair, route, DOMAIN, NULL);
	qos.history = APUS_KEEP_ALL;
	assert_int_equal(apus_writer_new(pair.w, &wo, &w), 0);
	qos.reliability = reliability;
	ro.worker_idx = pair.worker_idx;
	assert_int_equal(apus_reader_new(pair.r, &ro, &r), 0);
	route_match(&pair, w, 1, r, 1);
	route_settle(&pair);

	write_cut(w, bytes);
	write_cut(w, bytes);
	write_cut(w, 12);
	await_sample(&pair, r, &order);
	assert_int_equal(order.number, 7);
	assert_true(apus_reader_lost_status(r, NULL, &lost) >= 0);
	assert_int_equal(lost.total, 2);
	assert_int_equal(route_reader_stat(r, "reader.lost.malformed"), 2);
	assert_int_equal(times_logged("does not fit the type"), 1);
	route_close(&pair);
}

static void a_sample_without_its_key_is_lost(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		lose_two(route, APUS_RELIABLE, NULL, 4);
		lose_two(route, APUS_BEST_EFFORT, NULL, 4);
	}
}

static void a_sample_without_the_filtered_member_is_lost(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		lose_two(route, APUS_RELIABLE, "number > 0", 8);
		lose_two(route, APUS_BEST_EFFORT, "number > 0", 8);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_sample_without_its_key_is_lost),
		cmocka_unit_test(a_sample_without_the_filtered_member_is_lost),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
