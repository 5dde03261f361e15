/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: with declared limits the first samples of idle endpoints allocate nothing, and any call may
 * be an endpoint's first. Method: two participants on loopback.
 */
#include "tests/api/support/allocations.h"
#include "tests/api/support/route_pair.h"

#define DOMAIN 57
#define PAIRS  40

static const struct apus_shape shape = {.color = "RED", .x = 7};
static struct route_pair pair;
static struct apus_writer *w[PAIRS];
static struct apus_reader *r[PAIRS];

static void open_pairs(enum route route, const char *mode)
{
	const char *const settings[] = {"worker.mode", mode, "memory.growth", "off", NULL};
	struct apus_qos qos;
	char topic[32];
	struct apus_writer_options wo = {
		.size = sizeof(wo), .topic = topic, .type = &apus_shape_type, .qos = &qos};
	struct apus_reader_options ro = {
		.size = sizeof(ro), .topic = topic, .type = &apus_shape_type, .qos = &qos};

	route_open(&pair, route, DOMAIN, settings);
	for (int i = 0; i < PAIRS; i++) {
		snprintf(topic, sizeof(topic), "Dormant%d_%d", (int)getpid(), i);
		apus_qos_writer_default(&qos);
		assert_int_equal(apus_writer_new(pair.w, &wo, &w[i]), 0);
		apus_qos_reader_default(&qos);
		qos.reliability = i % 2 ? APUS_RELIABLE : APUS_BEST_EFFORT;
		assert_int_equal(apus_reader_new(pair.r, &ro, &r[i]), 0);
	}
}

static void open_matched(enum route route)
{
	open_pairs(route, "spawned");
	for (int i = 0; i < PAIRS; i++) {
		assert_int_equal(apus_writer_wait_matched(w[i], 1, 30 * SEC), 0);
		assert_int_equal(apus_reader_wait_matched(r[i], 1, 30 * SEC), 0);
	}
}

/* Not in the order of creation. */
static void pass_samples(void)
{
	for (int k = 0; k < PAIRS; k++) {
		int i = k * 7 % PAIRS;
		struct apus_shape got = {0};

		assert_int_equal(apus_write(w[i], &shape), 0);
		for (int n = 0; n < 100000 && apus_take_next(r[i], &got, NULL, NULL) == 0; n++)
			usleep(200);
		assert_int_equal(got.x, shape.x);
		assert_int_equal(apus_writer_wait_acked(w[i], 30 * SEC), 0);
	}
}

static void test_first_samples_allocate_nothing(void **state)
{
	struct apus_sample sample;

	(void)state;
	open_matched(ROUTE_UDP);
	for (int i = 0; i < PAIRS; i++)
		assert_int_equal(apus_take(r[i], &sample, 1, NULL), 0);
	allocations_begin();
	pass_samples();
	assert_int_equal(allocations_end(), 0);
	route_close(&pair);
}

static void ignore(const struct apus_stat *stat, void *user)
{
	(void)stat;
	(void)user;
}

static void test_any_call_may_be_the_first(void **state)
{
	struct apus_liveliness_status live;
	struct apus_deadline_status deadline;
	struct apus_observer observer = {0};
	struct apus_sample sample = {0};
	struct apus_guid guid;
	struct apus_qos qos;
	char bytes[64];

	(void)state;
	open_matched(ROUTE_UDP);
	apus_qos_writer_default(&qos);
	qos.deadline_ns = 100 * SEC;
	assert_int_equal(apus_writer_set_qos(w[0], &qos, NULL), 0);
	assert_int_equal(apus_writer_flush(w[1]), 0);
	assert_int_equal(apus_writer_wait_acked(w[2], 0), 0);
	assert_int_equal(apus_discard_loan(w[3], bytes), APUS_EINVAL);
	assert_int_equal(apus_writer_assert_liveliness(w[4]), APUS_EINVAL);
	assert_int_equal(apus_writer_deadline_status(w[5], NULL, &deadline), 0);
	assert_true(apus_visit_writer_stats(w[6], ignore, NULL) > 0);
	assert_int_equal(apus_write_many(w[7], &shape, 1), 1);

	assert_true(apus_reader_set_filter(r[10], "x = 7", NULL, 0, NULL) > 0);
	assert_int_equal(apus_reader_lookup_instance(r[11], &shape), APUS_INSTANCE_NONE);
	assert_int_equal(apus_reader_instance_key(r[12], 1, bytes, sizeof(bytes)), APUS_ENOENT);
	assert_int_equal(apus_return(r[13], &sample, 1), APUS_EINVAL);
	assert_int_equal(apus_reader_wait(r[14], 0), APUS_ETIMEDOUT);
	assert_true(apus_visit_reader_stats(r[15], ignore, NULL) > 0);
	assert_true(apus_reader_status_changes(r[16], &observer, 0) &
		    APUS_STATUS_LIVELINESS_CHANGED);
	assert_int_equal(apus_reader_liveliness_status(r[17], NULL, &live), 1);
	guid = apus_writer_guid(w[17]);
	assert_int_equal(live.alive, 1);
	assert_memory_equal(&live.last, &guid, sizeof(guid));
	pass_samples();
	route_close(&pair);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_first_samples_allocate_nothing),
		cmocka_unit_test(test_any_call_may_be_the_first),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
