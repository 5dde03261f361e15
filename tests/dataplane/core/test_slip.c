/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: a reader lets its writer get ahead only where the stream gains by it.
 * Method: a model stream, whose period depends on whether the reader slips. */
#include "dataplane/core/slip.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define TAKES 100000

/* Returns in how many of 1,000 takes the reader slips. */
static int run(struct apus_dp_slip *slip, int64_t plain_ns, int64_t slipping_ns)
{
	struct apus_mono now = slip->since;
	uint64_t position = slip->position;
	int slips = 0;

	for (int i = 0; i < TAKES; i++, position += 64) {
		const int64_t wait_ns = apus_dp_slip_wait_ns(slip, position, now);

		assert_in_range(wait_ns, 0, 30 * APUS_NS_PER_US);
		slips += wait_ns != 0;
		now.ns += 64 * (wait_ns ? slipping_ns : plain_ns);
	}
	return slips * 1000 / TAKES;
}

static void slips_only_while_it_pays(void **)
{
	struct apus_dp_slip slip = {0};

	assert_int_equal(run(&slip, 1000, 500), 0);
	assert_in_range(run(&slip, 150, 60), 950, 1000);
	assert_in_range(run(&slip, 100, 100), 0, 8); /* paced by its application */
	assert_in_range(run(&slip, 100, 200), 0, 1); /* its writer waits for the reader */
	assert_in_range(run(&slip, 290, 100), 850, 1000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(slips_only_while_it_pays)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
