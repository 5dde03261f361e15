/* SPDX-License-Identifier: Apache-2.0 */
/* Where a scene runs: on the virtual kernel, or in real processes that share memory. */
#ifndef APUS_TESTS_SIM_WORLD_H
#define APUS_TESTS_SIM_WORLD_H

#include "tests/sim/ledger.h"

#include <stdatomic.h>

extern struct options {
	bool report, trace, log, counters, margins, stays_in_process, has_queues;
	int64_t runs;   /* 0: exactly one */
	int64_t timing; /* -1: the default */
	int64_t cpu_seconds;
	uint64_t checks;  /* a bit for each check that is on */
	uint64_t planted; /* likewise; see is_planted() */
	int64_t planted_ns;
} options;

extern const bool world_is_real;

/** Creates the keystore, outside any scene. */
void world_prepare_security(void);
/** Runs `conduct`, which ends with world_end(). */
__attribute__((noreturn)) void world_run(void *(*conduct)(void *));
__attribute__((noreturn)) void world_end(void);
/** Applies the settings that this world needs. */
void world_configure(const struct item *node, struct apus_config *config);
/** Starts the node's process, which calls run(node). */
void world_start(const struct item *node, void *(*run)(void *));
/** Begins or ends a fault, a change of a link or a download. */
void world_fault(const struct item *fault, bool begins);
/** Makes all links fast and faultless. */
void world_mend_links(void);

/** The application computes for this long. */
void world_spend(int64_t ns);
void world_enter(enum phase phase);
/** Waits for a phase, or for a time of the scene. */
void world_await(enum phase phase, int64_t until_ns);

/* The real world returns 0 for these. */
int64_t world_wakeups(const struct item *node);
int64_t world_descriptors(const struct item *node);
int64_t world_heap_bytes(void);

/** Plays the parsed scene and exits. The checks fill `verdict`. */
__attribute__((noreturn)) void play(void);
/** The main function of a node's process. */
void *node_main(void *node);

#endif
