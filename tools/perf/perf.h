/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `apus perf`: measures latency and throughput between hosts, through the public API.
 *
 * A sender follows a schedule and never waits for answers. Each sample says how late it was sent,
 * and the receiver adds that to the latency. A stall therefore counts against every sample that
 * was due during it, not just against one. This is the correction for coordinated omission.
 */
#ifndef APUS_TOOLS_PERF_PERF_H
#define APUS_TOOLS_PERF_PERF_H

#include <apus/apus.h>

#include "toolkit/common/histogram.h"
#include "toolkit/common/session.h"
#include "tools/perf/split.h"

#define NS_PER_SEC INT64_C(1000000000)

struct perf_sample {
	uint32_t key;
	uint32_t percent; /**< counts from 0 to 99, for filters of a chosen selectivity */
	int64_t late_ns;  /**< how long after its due time the sample was written */
	struct apus_sequence data;
};

/** The bytes of a serialised sample without its data. */
#define PERF_HEADER_BYTES 20

struct perf_values {
	struct session_options session;
	const char *topic, *size, *qos, *filter, *hgrm;
	struct option_list parameters;
	int64_t keys, period_ns, count, duration_ns, warm_up_ns, timeout_ns, readers;
	bool poll, json, split;
};

struct perf {
	struct perf_values values;
	const char *role;
	struct session session;
	struct apus_writer *writer;
	struct apus_reader *reader;
	bool is_reliable;
	bool is_embedded;    /**< see perf_embed() */
	struct split *split; /**< NULL without --split */
	struct perf_sample sample;
	int64_t next_look_ns, next_progress_ns;
	int64_t alone_until_ns; /**< pong, sub: the end of --timeout; 0 while a writer is matched */
	int64_t unanswered_ns; /**< ping: when the first sample after the last answer was sent, or 0 */

	/* Results, without the warm-up. */
	int64_t first_ns, last_ns;
	uint64_t sent, received, bytes, lost, progress_count;
	uint64_t unsynchronised; /**< samples that seem to arrive before they were sent */
	struct histogram corrected, uncorrected;
};

/* Each runs one role and returns an exit code. */
int perf_ping(struct perf *perf);
int perf_pong(struct perf *perf);
int perf_pub(struct perf *perf);
int perf_sub(struct perf *perf);

/** Runs a role for another command, in the open `session`, and prints no results. A pong ends with its
 *  ping. Returns an exit code. */
int perf_embed(struct perf *perf, const char *role);

/** Prints a line of progress on a terminal, once a second. */
void perf_progress(struct perf *perf, int64_t now_ns);
/** Prints the results, and writes the histogram to `hgrm` unless that is NULL. */
void perf_report(const struct perf *perf, FILE *hgrm);

#endif
