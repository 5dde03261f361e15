/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: multicast.groups chooses a topic's group, and a worker joins many groups. */
#include "tests/api/support/route_pair.h"

#include "control/policy/groups.h"

#define TOPICS 50

static uint32_t group_of(const char *rules, const char *topic)
{
	struct apus_dp_addr a;

	assert_null(apus_ctl_topic_group(rules, topic, 0, AF_INET, &a));
	return (uint32_t)a.ip[12] << 24 | (uint32_t)(a.ip[13] << 16 | a.ip[14] << 8 | a.ip[15]);
}

static void the_first_matching_rule_applies(void **)
{
	static const char rules[] = "md/a=239.1.1.1, md/*=239.2.0.0/24,Orders=off";
	static const char *const wrong[] = {"10.0.0.1", "a=", "ff15::1", "239.0.0.1/8", "on"};
	struct apus_dp_addr a;

	assert_int_equal(group_of(rules, "md/a"), 0xef010101);
	assert_int_equal(group_of(rules, "md/b") >> 8, 0xef0200);
	assert_int_equal(group_of(rules, "Orders"), 0);
	assert_int_equal(group_of(rules, "abc"), 0xefff53ff); /* XXH32 gives 0x32d153ff */
	assert_null(apus_ctl_topic_group("", "abc", 0, AF_INET6, &a));
	assert_true(a.family == AF_INET6 && apus_dp_addr_is_multicast(&a));
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(wrong); i++)
		assert_ptr_equal(apus_ctl_topic_group(wrong[i], "x", 0, AF_INET, &a), wrong[i]);
}

static void each_topic_has_its_group(void **)
{
	/* In some domains, two of these topics would share a group of the default range. */
	static const char *const settings[] = {"worker.mode",      "spawned",     "multicast", "on",
					       "multicast.groups", "239.0.0.0/8", NULL};
	struct apus_participant *second;
	struct apus_reader *readers[2];
	struct apus_writer *writer;
	struct route_pair pair;
	struct apus_qos qos;
	char topic[16];
	const struct apus_writer_options wo = {sizeof(wo), topic, &apus_shape_type, .qos = &qos};
	const struct apus_reader_options ro = {sizeof(ro), topic, &apus_shape_type, .qos = &qos};

	route_open(&pair, ROUTE_UDP, 8, settings);
	second = route_participant(&pair, 8, settings);
	apus_qos_writer_default(&qos);
	for (int i = 0; i < TOPICS; i++) {
		snprintf(topic, sizeof(topic), "Group%d", i);
		assert_int_equal(apus_writer_new(pair.w, &wo, &writer), 0);
		assert_int_equal(apus_reader_new(pair.r, &ro, &readers[0]), 0);
		assert_int_equal(apus_reader_new(second, &ro, &readers[1]), 0);
		assert_int_equal(apus_writer_wait_matched(writer, 2, 60 * SEC), 0);
		assert_int_equal(apus_write(writer, &(struct apus_shape){.color = "A"}), 0);
		for (int k = 0; k < 2; k++)
			assert_int_equal(apus_reader_wait(readers[k], 60 * SEC), 0);
		assert_int_equal(apus_writer_wait_acked(writer, 60 * SEC), 0);
		assert_int_equal(route_writer_stat(writer, "writer.data") -
					 route_writer_stat(writer, "writer.repairs"),
				 1);
		/* Some topics give their groups back, which must not disturb the others of a socket. */
		for (int k = 0; k < 2 && i % 7 == 0; k++)
			apus_reader_destroy(readers[k]);
	}
	apus_participant_destroy(second);
	route_close(&pair);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_first_matching_rule_applies),
		cmocka_unit_test(each_topic_has_its_group),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
