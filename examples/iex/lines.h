/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Merges the lines of a feed, which carry the same messages. The first copy of a message counts. A packet that comes
 * too early is held, until another line has filled the gap before it or its wait has ended.
 *
 * A feed can start again at message 1 without a new session id. A line shows that by a lower number with a later send
 * time. A *run* is the stretch between two such restarts, and a packet's place is its run and its number.
 */
#ifndef APUS_EXAMPLES_IEX_LINES_H
#define APUS_EXAMPLES_IEX_LINES_H

#include "deep.h"

#define LINES_MAX 16
/** A line may lag by so many runs. */
#define LINES_RUNS 64
/** With more packets held, the first gap counts as lost at once. */
#define LINES_HELD_MAX 65536

/** The latest packet of a line or of a run, by its send time. */
struct latest {
	uint64_t run; /* from 1 on; 0: there is none */
	uint64_t number;
	int64_t sent_ns;
};

/** Set the first two members, and zero the rest. */
struct lines {
	struct deep *feed;
	int64_t wait_ns;

	struct line {
		struct latest latest;
		uint64_t packets, firsts; /* all, and those that were applied */
	} at[LINES_MAX];
	struct run {
		uint32_t session;
		int64_t begin_ns;
		struct latest latest;
	} runs[LINES_RUNS];
	uint64_t newest_run, applied_run;
	struct held *held[LINES_HELD_MAX]; /* a ring, in the order of their places */
	size_t first_held, held_count;
};

/** Takes a packet that has come on a line at a monotonic time. */
void lines_put(struct lines *lines, int line_idx, const void *packet, size_t bytes, int64_t now_ns);
/** Ends the waits that are due. Call it when no line has a packet left. Returns when the next is due, or INT64_MAX. */
int64_t lines_expire(struct lines *lines, int64_t now_ns);

#endif
