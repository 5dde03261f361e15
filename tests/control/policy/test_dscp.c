/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: send.dscp maps priorities to classes, and invalid rules are refused. */
#include "control/policy/dscp.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void test_highest_rule_applies(void **)
{
	static const int cases[][2] = {{-6, 0}, {-5, 8}, {0, 0}, {9, 0}, {10, 34}, {INT32_MAX, 46}};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		assert_int_equal(apus_ctl_dscp_of("20=46, -5 = 8,10=34,0=0", cases[i][0]),
				 cases[i][1]);
	assert_int_equal(apus_ctl_dscp_of("off", 46), 0);
}

static void test_invalid_rules(void **)
{
	static const char *const bad[] = {"1",    "1=",   "=1",   "1=64",
					  "1=-1", "0=2,", "0=2x", "4294967296=1"};

	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		assert_int_equal(apus_ctl_dscp_of(bad[i], 0), -1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_highest_rule_applies),
		cmocka_unit_test(test_invalid_rules),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
