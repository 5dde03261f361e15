/* SPDX-License-Identifier: Apache-2.0 */
/* The order of a recording: scripted arrivals at the sequencer, and log times under a fake clock. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "toolkit/common/session.h"
#include "toolkit/capture/sequencer.h"
#include "tools/record/steady.h"

#define SECOND INT64_C(1000000000)

static void append(void *user, const struct apus_raw_sample *sample)
{
	((char *)user)[strlen(user)] = *(const char *)sample->payload;
}

/* In a script, a digit is a change and ! ends the wait. The letters choose the reader: the writer's
 * own, a fellow of its kind, or a weaker one. With a leading +, changes also wait for the weaker. */
static void expect_order(const char *script, const char *wanted)
{
	char got[16] = "";
	struct sequencer q = {append, got, 1U << READER_RELIABLE | (*script == '+')};
	char reader = 0;

	for (char c; (c = *script++);)
		if (c == '!')
			sequencer_flush(&q);
		else if (c < '0' || c > '9')
			reader = c;
		else
			sequencer_add(&q,
				      &(struct apus_raw_sample){
					      .seq = c - '0', .payload = &c, .payload_bytes = 1},
				      reader == 'w' ? 0 : READER_RELIABLE, reader == 'o');
	assert_string_equal(got, wanted);
	assert_null(q.held);
	sequencer_fini(&q);
}

static void test_each_change_passes_once(void **)
{
	expect_order("w123", "123");
	expect_order("f345o456", "3456");
	expect_order("w12o123w3o123", "123");
	expect_order("w57w467!", "4567");
}

static void test_changes_wait_for_earlier_ones(void **)
{
	expect_order("w567o1378", "135678");
	expect_order("w13o234", "1234");
	expect_order("+o4w2345o5", "2345");
	expect_order("+o15w45", "145");
	expect_order("+o4!o6", "46");
	expect_order("o1w3o23", "123");
}

static void test_a_late_change_is_kept(void **)
{
	expect_order("o4f2345o5", "4235");
	expect_order("w5!w3o12345", "53124");
}

static int64_t monotonic_ns, offset_ns;

int64_t session_now_ns(void)
{
	return monotonic_ns;
}

int64_t session_wall_ns(void)
{
	return monotonic_ns + offset_ns;
}

static void test_log_times_ignore_steps(void **)
{
	static const int64_t steps[] = {0, 3600 * SECOND, -7200 * SECOND, SECOND / 50, 0};
	const int64_t start_ns = offset_ns = 1000000 * SECOND;
	struct steady_clock clock;

	steady_init(&clock);
	for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
		const int64_t before_ns = (monotonic_ns += SECOND) + offset_ns;

		offset_ns += steps[i];
		assert_in_range(steady_time(&clock, before_ns), start_ns,
				start_ns + monotonic_ns + SECOND / 100);
		assert_int_equal(steady_time(&clock, session_wall_ns() - 7),
				 start_ns + monotonic_ns - 7);
	}
	assert_int_equal(clock.stepped_ns, offset_ns - start_ns);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_each_change_passes_once),
		cmocka_unit_test(test_changes_wait_for_earlier_ones),
		cmocka_unit_test(test_a_late_change_is_kept),
		cmocka_unit_test(test_log_times_ignore_steps),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
