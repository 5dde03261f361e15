/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Repairs. Every request is a list of ranges of samples and fragments, and is answered at once, within a budget.
 * The answer walks the changes that exist, so its cost does not follow the numbers that have passed.
 * The reader requests again what the budget leaves over. What is in flight (flow/flights.h) is not sent
 * again; reports.c and standard.c decide when a flight is over.
 */
#ifndef APUS_DATAPLANE_WRITER_SEND_REPAIR_H
#define APUS_DATAPLANE_WRITER_SEND_REPAIR_H

#include "dataplane/writer/send/sender.h"

/** After so many answers in vain, only a timer asks the reader again (repair/in-vain). */
#define APUS_DP_QUICK_RETRIES 3
/** A reader's budget for repairs halves at most so often. */
#define APUS_DP_HALVINGS_MAX 4

/** The answer to one request. */
struct apus_dp_repair {
	struct apus_dp_writer *w;
	struct apus_dp_writer_state *s;
	struct apus_dp_destination *d;
	struct apus_mono now;
	int64_t stamp;
	int64_t seen;  /* the reader has had the multicast repairs up to this stamp */
	bool is_exact; /* the request names all that the reader lacks, and only what was sent */
	bool may_ask;  /* PINGs may go between the parts */
	/** This member misses the probe and the PINGs of a group that is not congested. The group's repairs do not
	 *  count for it, and it gets its own (group/cut-off, group/cut-off-early). */
	bool is_unreached;
	bool is_cut, has_sent, has_multicast;
	struct apus_dp_position at, end; /* how far the answer has come, and can go */
	struct apus_dp_gap_run gap;
	struct apus_dp_flight skipped; /* the first that was requested again; first.seq 0: none */
	int64_t budget_bytes, budget_samples;
	uint32_t skips_left, lost_bytes, part_count;
	struct apus_dp_position parts[APUS_WIRE_SET_BITS]; /* the first that were sent */
};

/** Where a range begins. On the wire, the pieces of a fragment (core/path_mtu.h) count as fragments, from 1. */
static inline struct apus_dp_position apus_dp_repair_start(const struct apus_dp_writer *w,
							   struct apus_wire_range range)
{
	return (struct apus_dp_position){range.seq, (range.fragment - (range.fragment != 0)) /
							    w->worker->out.mtu.piece_count};
}

/** The pace and the writer's rate limit may lower the budget. */
void apus_dp_repair_begin(struct apus_dp_repair *a, struct apus_dp_writer *w,
			  struct apus_dp_writer_state *s, int64_t budget_bytes,
			  struct apus_mono now);
/** Answers the next of the request's ranges, which rise. */
void apus_dp_repair_range(struct apus_dp_repair *a, struct apus_wire_range range);
/** Sends a part that is in flight once more. */
void apus_dp_repair_copy(struct apus_dp_repair *a, struct apus_dp_position at);
void apus_dp_repair_finish(struct apus_dp_repair *a);

#endif
