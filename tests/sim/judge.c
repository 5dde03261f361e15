/* SPDX-License-Identifier: Apache-2.0 */
/* Judges a scene over several seeds; see judge.h. */
#include "tests/sim/judge.h"

#include "tests/sim/checks/checks.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#define FULL_RUNS  21
#define FIRST_SEED 101

static struct verdict *runs; /* shared with the processes of the runs */
static int run_count;

static void print_repeat(const struct trial *trial, const struct verdict *run)
{
	printf("  repeat with: %s--timing %jd\n", trial->command, run->seed);
}

/* Returns true if the run was safe. A negative seed stands for the scene's own. */
static bool add_run(const struct trial *trial, int64_t seed)
{
	const rlim_t seconds = (rlim_t)options.cpu_seconds;
	int status;
	pid_t child;

	verdict = memset(&runs[run_count++], 0, sizeof(*verdict));
	if (strstr(trial->words, "secure=1"))
		world_prepare_security();
	fflush(stdout);
	child = options.stays_in_process ? 0 : fork();
	if (child == 0) {
		setrlimit(RLIMIT_CPU, &(struct rlimit){seconds, seconds + 1});
		scene_parse(trial->words);
		verdict->seed = scene.all.seed = seed < 0 ? scene.all.seed : seed;
		verdict->worst = (double)scene.all.worst;
		verdict->known = scene.known ? parse_names("known", scene.known, check_name) : 0;
		play();
	}
	if (child < 0 || waitpid(child, &status, 0) != child)
		die("cannot start a process");
	if (WIFSIGNALED(status))
		printf("FAIL crashes: %s\n", strsignal(WTERMSIG(status)));
	if (status == 0 && !verdict->failed)
		return true;
	print_repeat(trial, verdict);
	return false;
}

static bool is_known(int goal)
{
	return runs[0].known >> MIN(goal, EXPECTATIONS) & 1;
}

/* True if the runs disagree on a goal, and the remaining seeds could yet move its median either way. */
static bool is_undecided(void)
{
	for (int goal = FIRST_GOAL; goal < GOALS && run_count < FULL_RUNS; goal++) {
		int misses = 0;

		for (int i = 0; i < run_count; i++)
			misses += runs[i].goals[goal].ratio > 1;
		if (MIN(misses, run_count - misses) > 0 &&
		    MAX(misses, run_count - misses) <= FULL_RUNS / 2 && !is_known(goal))
			return true;
	}
	return false;
}

/* Rank 0 is the run that meets the goal best. */
static const struct verdict *run_at_rank(int goal, int rank)
{
	for (const struct verdict *run = runs;; run++) {
		int better = 0, equal = 0;

		for (int i = 0; i < run_count; i++) {
			better += runs[i].goals[goal].ratio < run->goals[goal].ratio;
			equal += runs[i].goals[goal].ratio == run->goals[goal].ratio;
		}
		if (better <= rank && rank < better + equal)
			return run;
	}
}

static enum outcome judge_goal(const struct trial *trial, int goal)
{
	static const char *const labels[OUTCOMES] = {"MET", "KNOWN", "MISS", "FAIL"};
	const struct verdict *median = run_at_rank(goal, run_count / 2),
			     *worst = run_at_rank(goal, run_count - 1), *shown = median;
	enum outcome outcome = PASSED;

	if (median->goals[goal].ratio > 1)
		outcome = is_known(goal) ? KNOWN : MISSED;
	if (options.runs && !is_known(goal) && worst->goals[goal].ratio > worst->worst) {
		outcome = FAILED;
		shown = worst;
	}
	if (outcome != PASSED || (options.margins && worst->goals[goal].ratio > 0))
		printf("%s %s in %s: median %.2f and worst %.2f times the bound in %d runs; %s\n",
		       labels[outcome], check_name(MIN(goal, EXPECTATIONS)), trial->name,
		       median->goals[goal].ratio, worst->goals[goal].ratio, run_count,
		       shown->goals[goal].text);
	if (outcome >= MISSED)
		print_repeat(trial, shown);
	return outcome;
}

static bool add_runs(const struct trial *trial)
{
	int64_t seed = options.timing < 0 ? FIRST_SEED : options.timing;

	if (!options.runs)
		return add_run(trial, options.timing);
	if (strstr(trial->words, "seed=") && !add_run(trial, -1))
		return false;
	/* A chosen seed reproduces a fault of safety, and says nothing about speed. */
	if (!trial->is_drawn)
		run_count = 0;
	while (run_count < options.runs || is_undecided())
		if (!add_run(trial, seed++))
			return false;
	return true;
}

enum outcome judge(const struct trial *trial)
{
	enum outcome outcome = PASSED;

	if (!runs)
		runs = mmap(NULL, RUNS_MAX * sizeof(*runs), PROT_READ | PROT_WRITE,
			    MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (runs == MAP_FAILED)
		die("no memory for the results");
	run_count = 0;
	if (!add_runs(trial))
		return FAILED;
	for (int goal = FIRST_GOAL; goal < GOALS; goal++) {
		const enum outcome of_goal = judge_goal(trial, goal);

		outcome = MAX(outcome, of_goal);
	}
	return outcome;
}
