/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a thread under any real-time policy can start library threads, which get ordinary scheduling.
 * Method: chrt runs this program again under each policy. A policy that the host refuses is skipped.
 */
#include "base/thread.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

static const char *program;

static void *note_policy(void *policy_out)
{
	*(int *)policy_out = sched_getscheduler(0);
	return NULL;
}

static int start_thread(void)
{
	const int before = sched_getscheduler(0);
	int policy = -1;

	return apus_thread_run("test", note_policy, &policy) != 0 || policy != SCHED_OTHER ||
	       before == SCHED_OTHER || sched_getscheduler(0) != before;
}

static int run_under(const char *policy, const char *command)
{
	char line[4200];

	snprintf(line, sizeof(line), "chrt %s '%s' again", policy, command);
	return system(line); /* NOLINT(cert-env33-c) */
}

static void check(const char *policy)
{
	if (run_under(policy, "true") != 0)
		skip();
	assert_int_equal(run_under(policy, program), 0);
}

static void fixed_priorities(void **)
{
	check("--fifo 1");
	check("--rr 1");
	check("--fifo --reset-on-fork 1");
}

static void deadline(void **)
{
	check("--deadline --sched-runtime 2000000 --sched-period 20000000 0");
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(fixed_priorities),
					   cmocka_unit_test(deadline)};

	program = argv[0];
	/* The leak check of exit() forks, which SCHED_DEADLINE forbids. */
	if (argc > 1)
		_exit(start_thread());
	return cmocka_run_group_tests(tests, NULL, NULL);
}
