/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs a scene with several seeds, and decides whether it passes.
 *
 * A check of safety must hold in every run. A goal of speed or cost must be met by the median run, and
 * the worst run may miss it only by the scene's factor `worst`. If the first runs agree, they decide.
 * Otherwise the median of 21 runs does, so the rule favours neither outcome.
 */
#ifndef APUS_TESTS_SIM_JUDGE_H
#define APUS_TESTS_SIM_JUDGE_H

#include "tests/sim/common.h"

#define RUNS_MAX 200

/** From best to worst. */
enum outcome {
	PASSED,
	KNOWN,  /* the scene misses only goals that its word `known` lists */
	MISSED, /* a median misses its goal */
	FAILED, /* a check of safety has failed, or a run is beyond the wide bound */
	OUTCOMES
};

struct trial {
	char *words;
	const char *name;
	const char *command; /* runs the scene once */
	bool is_drawn; /* nobody chose the seed in the words, so its run counts for the goals */
};

/** Prints what the scene fails or misses. Each run has a process of its own. */
enum outcome judge(const struct trial *trial);

#endif
