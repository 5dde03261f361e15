/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: programs that are no ROS nodes match only if their .msg files agree.
 * Method: descriptors as apus-idlc makes them from two versions of one file, in two participants.
 */
#include "tests/api/defaults/support.h"

#include <apus/user_data.h>

#define DRIVE(first, second)                                                      \
	{                                                                         \
		.name = "demo::msg::dds_::Drive_", .kind = APUS_KIND_STRUCT,      \
		.size_bytes = 2 * sizeof(double), .align_bytes = alignof(double), \
		.member_count = 2, .members = (const struct apus_member[])        \
		{                                                                 \
			{.name = (first), .type = &apus_type_float64},            \
			{                                                         \
				.name = (second), .id = 1, .offset_bytes = 8,     \
				.type = &apus_type_float64                        \
			}                                                         \
		}                                                                 \
	}

static const struct apus_type old_drive = DRIVE("speed", "steering");
static const struct apus_type new_drive = DRIVE("steering", "speed");
static const struct apus_endpoint_data own_data = {.user_data = {"mine", 4}};

static struct apus_reader *read_as(struct apus_participant *p, const struct apus_type *type,
				   bool ignores_names, const struct apus_endpoint_data *data)
{
	struct apus_qos qos = reliable_qos();
	const struct apus_reader_options options = {sizeof(options), "Drive", type, .qos = &qos,
						    .data = data};
	struct apus_reader *reader;

	qos.consistency.ignore_member_names = ignores_names;
	assert_int_equal(apus_reader_new(p, &options, &reader), 0);
	return reader;
}

static bool is_refused(struct apus_reader *reader)
{
	struct apus_inconsistent_status status;

	assert_true(apus_reader_inconsistent_status(reader, NULL, &status) >= 0);
	return status.total > 0;
}

static void another_version_does_not_match(void **)
{
	static const char node[] = "typehash=RIHS01_0123456789abcdef0123456789abcdef"
				   "0123456789abcdef0123456789abcdef;";
	const struct apus_endpoint_data node_data = {.user_data = {node, sizeof(node) - 1}};
	struct apus_participant *a = join(NULL, NULL), *b = join(NULL, NULL);
	struct apus_reader *refused[] = {
		read_as(b, &old_drive, false, NULL), read_as(b, &old_drive, false, NULL),
		read_as(b, &old_drive, false, &own_data), read_as(b, &new_drive, false, &node_data),
		read_as(a, &old_drive, false, NULL)};
	struct apus_reader *same = read_as(b, &new_drive, false, NULL);
	struct apus_reader *willing = read_as(b, &old_drive, true, NULL);
	struct apus_writer *writer;
	struct apus_qos qos;

	/* Each of these announces the reader anew. */
	assert_true(apus_reader_set_filter(refused[1], "speed > 0", NULL, 0, NULL) >= 0);
	assert_int_equal(apus_reader_set_data(refused[1], &own_data), 0);
	apus_qos_writer_default(&qos);
	writer = make_writer(a, "Drive", &new_drive, qos);
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(refused); i++) {
		AWAIT(is_refused(refused[i]));
		assert_int_equal(apus_reader_matched(refused[i]), 0);
	}
	AWAIT(apus_reader_matched(same) == 1 && apus_reader_matched(willing) == 1);
	AWAIT(apus_writer_matched(writer) == 2);
	assert_true(times_logged("type hashes differ") > 0);
	assert_int_equal(apus_participant_destroy(a) | apus_participant_destroy(b), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(another_version_does_not_match, begin_logging),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
