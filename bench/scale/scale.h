/* SPDX-License-Identifier: Apache-2.0 */
/* What the benchmarks of many readers and of many topics share. Both run in one process and count
 * CPU time, so they need no idle cores. Each prints a line of JSON for each size. */
#ifndef APUS_BENCH_SCALE_H
#define APUS_BENCH_SCALE_H

#include "bench/common/common.h"
#include "toolkit/common/histogram.h"
#include "types.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#define PATIENCE_S 60

static inline int must(int rc)
{
	if (rc < 0)
		die(apus_last_error(rc));
	return rc;
}

static inline int64_t cpu_ns(clockid_t clock)
{
	struct timespec t;

	clock_gettime(clock, &t);
	return t.tv_sec * NS_PER_SEC + t.tv_nsec;
}

/** Returns the index of a word in a NULL-terminated list, or -1. */
static inline int choose(const char *word, const char *const *list)
{
	for (int i = 0; list[i]; i++)
		if (strcmp(word, list[i]) == 0)
			return i;
	return -1;
}

/** Returns a number from 1 to `max`, or ends the process. */
static inline uint32_t count_of(const char *text, uint32_t max)
{
	char *end;
	const unsigned long count = strtoul(text, &end, 10);

	if (!*end && count >= 1 && count <= max)
		return (uint32_t)count;
	fprintf(stderr, "%s: '%s' is not a number from 1 to %u\n", program_name, text, max);
	exit(EXIT_USAGE);
}

/** Bounds the run's time, and allows the descriptors of many matches. */
static inline void begin(const char *name)
{
	struct rlimit files;

	program_name = name;
	alarm(PATIENCE_S);
	getrlimit(RLIMIT_NOFILE, &files);
	files.rlim_cur = files.rlim_max;
	setrlimit(RLIMIT_NOFILE, &files);
}

static inline struct apus_participant *join(const char *setting)
{
	return open_participant(178, "socket", (const char *[]){"shm=on", setting, NULL});
}

static inline bool uses_shm(struct apus_participant *p, struct apus_writer *w,
			    struct apus_reader *r)
{
	const struct apus_guid from = apus_writer_guid(w), to = apus_reader_guid(r);
	struct apus_route route;

	return apus_pair_route(p, &from, &to, &route) == 0 && route.data_reason == APUS_ROUTE_SHM;
}

static inline double median(const struct histogram *h, uint32_t samples)
{
	return (double)histogram_quantile(h, 0.5) / samples;
}

#endif
