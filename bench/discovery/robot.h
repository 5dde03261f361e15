/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One process of a robot that starts, with default settings. Run by discovery.py.
 *
 * Arguments: DOMAIN TOPICS PROCESSES INDEX. All processes write and read the first three topics. Each
 * other topic goes from one process to the next. A writer writes one reliable sample when it has all
 * its matches. The process reports when every match has delivered, as discovery.h describes.
 */
#ifndef APUS_BENCH_ROBOT_H
#define APUS_BENCH_ROBOT_H

#include "discovery.h"

#define ROBOT_COMMON_TOPICS 3

/* The including file defines these four. Each ends the process if it fails. */
static void robot_join(const char *domain);
static void robot_create(uint32_t topic, const char *name, bool is_writer);
/* Returns false, without writing, if the writer has fewer matches. */
static bool robot_write(uint32_t topic, uint32_t matches);
static bool robot_take(uint32_t topic);

static inline int robot_main(int argc, char **argv)
{
	static uint32_t readers[BULK_MAX], samples[BULK_MAX]; /* awaited, by topic */
	const uint32_t topics = argc == 5 ? (uint32_t)strtoul(argv[2], NULL, 10) : 0;
	const uint32_t count = argc == 5 ? (uint32_t)strtoul(argv[3], NULL, 10) : 0;
	uint32_t idx;
	double begun;

	if (topics > BULK_MAX || count == 0)
		return 2;
	idx = (uint32_t)strtoul(argv[4], NULL, 10);
	begun = bulk_begin();
	robot_join(argv[1]);
	for (uint32_t t = 0; t < topics; t++) {
		char name[32];

		snprintf(name, sizeof(name), "Robot%u", t);
		readers[t] = t < ROBOT_COMMON_TOPICS ? count : t % count == idx;
		samples[t] = t < ROBOT_COMMON_TOPICS ? count : (t + 1) % count == idx;
		if (readers[t])
			robot_create(t, name, true);
		if (samples[t])
			robot_create(t, name, false);
	}
	for (;; usleep(20000)) {
		bool is_complete = true;

		for (uint32_t t = 0; t < topics; t++) {
			if (readers[t] && robot_write(t, readers[t]))
				readers[t] = 0;
			while (samples[t] && robot_take(t))
				samples[t]--;
			is_complete &= !readers[t] && !samples[t];
		}
		if (is_complete || bulk_now() - begun > BULK_TIMEOUT_S)
			return bulk_finish(begun, is_complete);
	}
}

#endif
