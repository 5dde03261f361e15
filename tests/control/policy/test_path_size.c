/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: one round finds the size of any path, from any size in use, with few probes. */
#include "control/policy/path_size.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* The first `lost` probes vanish whatever their size. Returns the number of probes. */
static int run_round(struct apus_ctl_path_size *s, int path_bytes, int lost)
{
	int count = 0;

	for (apus_ctl_path_size_begin(s); s->probe_bytes; count++) {
		assert_in_range(count, 0, 30);
		apus_ctl_path_size_note(s, count >= lost && s->probe_bytes <= path_bytes);
	}
	return count;
}

static void test_every_size(void **)
{
	for (uint16_t from = 1172; from <= 8972; from += 300) {
		for (int path_bytes = 1172; path_bytes <= 8972; path_bytes += 3) {
			struct apus_ctl_path_size s = {1172, 8972, from};

			(void)run_round(&s, path_bytes, 0);
			assert_int_equal(s.bytes, path_bytes & ~3);
			assert_in_range(run_round(&s, path_bytes, 0), 1, 3);
		}
	}
}

static void test_loss_and_a_path_below_the_base(void **)
{
	struct apus_ctl_path_size s = {1172, 1472, 1472};

	assert_int_equal(run_round(&s, 1472, 4), 5);
	assert_int_equal(s.bytes, 1472);
	(void)run_round(&s, 500, 0);
	assert_int_equal(s.bytes, 1172);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_every_size),
		cmocka_unit_test(test_loss_and_a_path_below_the_base),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
