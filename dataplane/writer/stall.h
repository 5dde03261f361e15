/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How a writer learns that its readers in shared memory have moved on.
 *
 * A reader acknowledges by moving its cursor, which tells the writer nothing. Usually that
 * is fine: a write looks at the cursors when it lacks room, and a slow timer does the rest. A writer is
 * *stalled* while a thread or a sample waits for a reader. It then names an ordinal in the shared
 * page. The reader that reaches the ordinal clears it and rings the doorbell of the writer's worker.
 *
 * The reader uses no fence, so it can miss a request that crosses its last acknowledgement. The
 * timer finds that after a millisecond, and then backs off. All calls need the worker lock.
 */
#ifndef APUS_DATAPLANE_WRITER_STALL_H
#define APUS_DATAPLANE_WRITER_STALL_H

#include "dataplane/core/context.h"

/** A part of each writer; all zero at first. */
struct apus_dp_stall {
	struct apus_dp_writer *next; /* in the worker's list */
	int64_t period_ns;           /* of the timer; 0: not stalled */
	uint64_t taken;              /* by all readers, at the last check */
	apus_seq last;               /* the writer's at the last check */
};

/** Returns a hash of `seed` and of all that a thread may wait for: acknowledgements and room. */
uint64_t apus_dp_writer_progress(const struct apus_dp_writer *w, uint64_t seed);

/** Starts the timer for samples that readers of logs have not acknowledged. */
void apus_dp_writer_watch_cursors(struct apus_dp_writer *w, struct apus_mono now);
/** Asks the readers to ring when they have got further than the writer last saw. */
void apus_dp_writer_stall(struct apus_dp_writer *w, struct apus_mono now);
/** Stalls the writer for its readers, or only for the stores that an event queue follows. */
void apus_dp_writer_request_doorbells(struct apus_dp_writer *w, bool is_moving, bool only_stores,
				      struct apus_mono now);
/** Takes the writer out of the worker's list, if it is there. */
void apus_dp_writer_end_stall(struct apus_dp_writer *w);

/** True if a reader has answered one of the worker's stalled writers. */
bool apus_dp_stalls_are_answered(const struct apus_dp_worker *worker);
/** Lets those writers go on, and returns their number. */
int apus_dp_stalls_poll(struct apus_dp_worker *worker, struct apus_mono now);

#endif
