/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: SCHED_FIFO is taken unasked on an isolated core that is not throttled, and nowhere else.
 * Method: a directory stands for /proc and /sys.
 */
#include "dataplane/io/relay/realtime.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static char root[] = "/tmp/apus-realtime-XXXXXX";

static int shell(const char *script)
{
	char command[512];

	snprintf(command, sizeof(command), "cd %s && %s", root, script);
	return system(command);
}

static int set_up(void **state)
{
	(void)state;
	return mkdtemp(root) ? shell("mkdir -p sys/devices/system/cpu proc/sys/kernel") : -1;
}

static int tear_down(void **state)
{
	(void)state;
	return shell("rm -r sys proc") || remove(root);
}

static void set_host(const char *isolated, int runtime_us)
{
	char script[256];

	snprintf(script, sizeof(script),
		 "echo '%s' >sys/devices/system/cpu/isolated && cd proc/sys/kernel && "
		 "echo %d >sched_rt_runtime_us && echo 1000000 >sched_rt_period_us",
		 isolated, runtime_us);
	assert_int_equal(shell(script), 0);
}

static void only_isolated_cores_have_it(void **state)
{
	(void)state;
	set_host("1,3-5,7,12", -1);
	for (int core = -1; core < 14; core++)
		assert_int_equal(apus_dp_realtime_objection(root, core) == NULL,
				 core == 1 || (core >= 3 && core <= 5) || core == 7 || core == 12);
	set_host("", -1);
	assert_non_null(strstr(apus_dp_realtime_objection(root, 0), "isolated"));
	assert_non_null(apus_dp_realtime_objection("/no/such", 1));
}

static void throttling_speaks_against_it(void **state)
{
	(void)state;
	set_host("1", 1000000);
	assert_null(apus_dp_realtime_objection(root, 1));
	set_host("1", 950000);
	assert_non_null(strstr(apus_dp_realtime_objection(root, 1), "throttle"));
	set_host("1", -1);
	assert_int_equal(shell("rm proc/sys/kernel/sched_rt_runtime_us"), 0);
	assert_non_null(apus_dp_realtime_objection(root, 1));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_isolated_cores_have_it),
		cmocka_unit_test(throttling_speaks_against_it),
	};

	return cmocka_run_group_tests(tests, set_up, tear_down);
}
