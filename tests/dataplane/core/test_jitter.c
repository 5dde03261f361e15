/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: the gauges of dataplane/core/jitter.h show a recent peak, and forget an old one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "dataplane/core/jitter.h"

static struct apus_dp_jitter jitter;
static struct apus_mono now = {100 * APUS_NS_PER_SEC};

static void poll_for(int count, int64_t gap_ns, int64_t poll_ns)
{
	for (; count > 0; count--, now.ns += gap_ns + poll_ns)
		apus_dp_jitter_note(&jitter, apus_mono_add(now, gap_ns),
				    apus_mono_add(now, gap_ns + poll_ns));
}

static void expect(int64_t gap_ns, int64_t poll_ns)
{
	assert_int_equal(apus_counter_get(&jitter.gap.shown_ns), gap_ns);
	assert_int_equal(apus_counter_get(&jitter.poll.shown_ns), poll_ns);
}

static void a_peak_shows_for_one_to_two_intervals(void **)
{
	poll_for(1, 0, 10);
	expect(0, 10);
	poll_for(1, 7 * APUS_NS_PER_MS, 900);
	poll_for(9000, APUS_NS_PER_MS, 20);
	expect(7 * APUS_NS_PER_MS, 900);
	poll_for(2000, APUS_NS_PER_MS, 20);
	expect(APUS_NS_PER_MS, 20);
	apus_dp_jitter_rest(&jitter);
	poll_for(1, 60 * APUS_NS_PER_SEC, 5);
	expect(0, 5);
	poll_for(1, 60 * APUS_NS_PER_SEC, 0);
	expect(60 * APUS_NS_PER_SEC, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(a_peak_shows_for_one_to_two_intervals)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
