/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: PING and REPORT survive the wire, and a damaged REPORT is never accepted.
 * Method: a built message is parsed whole, cut at each length, and with impossible ranges.
 */
#include "wire/rtps/message.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static const struct apus_wire_checkpoint checkpoint = {INT64_C(1) << 40, UINT64_C(3) << 33, 77};
static uint8_t buffer[256];
static struct apus_wire_builder builder;

static void build_report(struct apus_wire_range range)
{
	uint8_t ranges[APUS_WIRE_RANGE_BYTES];
	const struct apus_wire_acknack a = {.set.base = 5,
					    .room = 9,
					    .has_report = true,
					    .report = {.checkpoint = checkpoint,
						       .kept_bytes = 11,
						       .buffer_bytes = 12,
						       .is_answer = true,
						       .range_count = 1,
						       .ranges = ranges}};

	apus_wire_range_store(ranges, 0, range);
	apus_wire_begin(&builder, buffer, sizeof(buffer), &(struct apus_prefix){{1}});
	assert_int_equal(apus_wire_acknack(&builder, &a), 0);
}

static enum apus_wire_verdict parse(uint32_t bytes, struct apus_wire_submessage *out)
{
	struct apus_wire_message m;

	assert_int_equal(apus_wire_open(&m, buffer, bytes), APUS_WIRE_ACCEPT);
	return apus_wire_next(&m, out);
}

static bool is_checkpoint(const struct apus_wire_checkpoint *c)
{
	return c->stamp == checkpoint.stamp && c->bytes == checkpoint.bytes &&
	       c->samples == checkpoint.samples;
}

static void both_survive_the_wire(void **)
{
	const struct apus_wire_range sent = {INT64_C(1) << 35, 4, 6};
	struct apus_wire_submessage s;
	const struct apus_wire_report *r = &s.acknack.report;
	struct apus_wire_range range;

	build_report(sent);
	assert_int_equal(parse(builder.length, &s), APUS_WIRE_ACCEPT);
	assert_true(s.acknack.has_report && s.acknack.room == 9 && is_checkpoint(&r->checkpoint));
	assert_true(r->kept_bytes == 11 && r->buffer_bytes == 12 && r->is_answer &&
		    r->range_count == 1);
	range = apus_wire_range_load(r->ranges, 0);
	assert_memory_equal(&range, &sent, sizeof(sent));

	builder.length = APUS_WIRE_HEADER_BYTES;
	assert_int_equal(apus_wire_ping(&builder, &(struct apus_wire_ping){.checkpoint = checkpoint,
									   .seq = 8,
									   .fragments = 3}),
			 0);
	assert_int_equal(parse(builder.length, &s), APUS_WIRE_ACCEPT);
	assert_true(is_checkpoint(&s.ping.checkpoint) && s.ping.seq == 8 && s.ping.fragments == 3);
}

static void a_damaged_report_is_not_accepted(void **)
{
	static const struct apus_wire_range bad[] = {
		{0, 0, 1}, {-1, 0, 1}, {1, 0, 0}, {INT64_MAX, 0, 1}, {1, UINT32_MAX, 2}};
	struct apus_wire_submessage s;

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(bad); i++) {
		build_report(bad[i]);
		assert_int_equal(parse(builder.length, &s), APUS_WIRE_MALFORMED);
	}
	build_report((struct apus_wire_range){1, 0, 1});
	for (uint32_t bytes = APUS_WIRE_HEADER_BYTES; bytes < builder.length; bytes++)
		assert_false(parse(bytes, &s) == APUS_WIRE_ACCEPT && s.acknack.has_report);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(both_survive_the_wire),
		cmocka_unit_test(a_damaged_report_is_not_accepted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
