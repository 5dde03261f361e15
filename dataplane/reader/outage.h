/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An outage that is longer than a lease ends a match, and the writer may return. A reader therefore remembers where its
 * ended matches were. A new match with the same writer, on any route, delivers nothing again, and counts the numbers
 * between the two matches as lost.
 *
 * If the writer's match has lasted, its tallies still tell which of those numbers passed the reader's filter. Otherwise
 * the filter was never applied to them, and they all count.
 *
 * All calls need the worker lock.
 */
#ifndef APUS_DATAPLANE_READER_OUTAGE_H
#define APUS_DATAPLANE_READER_OUTAGE_H

#include "dataplane/reader/net/loss.h"

struct apus_dp_writer_match;

/** How far a reader has come with a writer. */
struct apus_dp_bookmark {
	apus_seq next; /* the reader has had what it will get below this number */
	/* A lower number that has not come was not meant for the reader, or has been counted. 0: the reader has not
	 * lost what it misses until its next match. */
	apus_seq counted_end;
};

struct apus_dp_ended_match {
	struct apus_guid writer;
	struct apus_dp_bookmark at;
	/* The tally that was reached (end 0: none), and the samples that have come or been counted since. */
	apus_seq tally_end;
	int64_t passed, arrived;
};
/** A reader remembers as many ended matches as it has room for matches, and so many more. */
#define APUS_DP_ENDED_SPARE 16

/** Keeps the end of a match. */
void apus_dp_outage_remember(const struct apus_dp_reader_state *s,
			     const struct apus_dp_ended_match *ended);
/** Lets a new match continue behind an earlier one of the same writer. */
void apus_dp_outage_resume(struct apus_dp_reader_state *s, const struct apus_dp_writer_match *m);

#endif
