/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: with dispose_on_delete, a deleted writer disposes each registered instance, after its samples.
 * Method: a reader on each route takes until every instance has ended. */
#include "tests/api/support/tick_type.h"

#define DOMAIN 7
/* More than a KEEP_ALL history holds by default. */
#define MANY 1500

struct scene {
	const char *setting;
	bool autodispose, keeps_all;
	uint32_t keys; /* 0: a type without a key */
	uint32_t disposed;
};

static uint32_t count_disposed(struct apus_reader *reader, uint32_t instances)
{
	uint32_t samples = 0, disposed = 0;
	struct apus_sample_info info;
	struct tick tick;

	while (apus_take_next(reader, &tick, &info, NULL) == 1) {
		assert_int_not_equal(info.instance_state, APUS_STATE_ALIVE);
		samples += info.valid_data;
		disposed += info.valid_data && info.instance_state == APUS_STATE_DISPOSED;
	}
	assert_int_equal(samples, instances);
	return disposed;
}

static void run(enum route route, struct scene s)
{
	const char *const settings[] = {"worker.mode", "spawned",       "dispose_on_delete",
					s.setting,     "writer.linger", "60s",
					"domain.tag",  "dispose",       NULL};
	const uint32_t instances = s.keys ? s.keys : 1;
	struct apus_qos qos;
	const struct apus_writer_options wo = {sizeof(wo), "Ends", &tick_types[s.keys > 0],
					       .qos = &qos};
	const struct apus_reader_options ro = {sizeof(ro), "Ends", &tick_types[s.keys > 0],
					       .qos = &qos};
	struct apus_writer *writer;
	struct apus_reader *reader;
	struct route_pair pair;

	route_open(&pair, route, DOMAIN, settings);
	apus_qos_writer_default(&qos);
	assert_int_equal(apus_reader_new(pair.r, &ro, &reader), 0);
	qos.autodispose = s.autodispose;
	qos.history = s.keeps_all ? APUS_KEEP_ALL : APUS_KEEP_LAST;
	qos.max_blocking_ns = 60 * SEC;
	assert_int_equal(apus_writer_new(pair.w, &wo, &writer), 0);
	route_match(&pair, writer, 1, reader, 1);
	for (uint32_t id = 0; id < instances; id++)
		assert_int_equal(apus_write(writer, &(struct tick){id}), 0);
	if (s.keeps_all)
		assert_int_equal(
			apus_write_as(writer, &(struct tick){0}, APUS_UNREGISTER, INT64_MIN), 0);
	apus_writer_destroy(writer);
	route_match(&pair, NULL, 0, reader, 0);
	assert_int_equal(count_disposed(reader, instances), s.disposed);
	route_close(&pair);
}

static void deletion_disposes(void **)
{
	for (enum route route = 0; route <= ROUTE_UDP; route++) {
		run(route, (struct scene){"on", true, false, MANY, MANY});
		run(route, (struct scene){"on", true, true, MANY, MANY - 1});
		run(route, (struct scene){"on", true, false, 0, 1});
	}
}

static void it_needs_the_setting_and_autodispose(void **)
{
	run(ROUTE_SAME, (struct scene){"off", true, false, 3, 0});
	run(ROUTE_SAME, (struct scene){"on", false, false, 3, 0});
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(deletion_disposes),
		cmocka_unit_test(it_needs_the_setting_and_autodispose),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
