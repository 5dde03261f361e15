/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A writer's *plan* says what its samples need. apus_dp_writer_replan() derives it from the QoS, the matches
 * and the publisher, and nothing else assigns it. A write then tests one mask.
 */
#ifndef APUS_DATAPLANE_WRITER_PLAN_H
#define APUS_DATAPLANE_WRITER_PLAN_H

#include "wire/cdr/fixed.h"
#include "wire/cdr/key_path.h"

struct apus_dp_writer;

enum apus_dp_write_step {
	APUS_DP_WRITE_KEY = 1 << 0,
	APUS_DP_WRITE_INSTANCE = 1 << 1, /* the write needs its instance before it publishes */
	APUS_DP_WRITE_SPARE = 1 << 2,    /* a new instance must leave KEEP_LAST a spare slot */
	APUS_DP_WRITE_DETAILS = 1 << 3,  /* for a group, a stream, a store or an unregistration */
	APUS_DP_WRITE_LIFESPAN = 1 << 4,
	APUS_DP_WRITE_FILTER = 1 << 5,
	APUS_DP_WRITE_KEEP = 1 << 6,   /* the history keeps a sample that all readers have, too */
	APUS_DP_WRITE_STATUS = 1 << 7, /* the write asserts a lease, or moves an alarm */
	APUS_DP_WRITE_HOLD = 1 << 8,   /* see hold.c */
	APUS_DP_WRITE_ORDER =
		1 << 9, /* the HEARTBEATs of its publisher's writers take it for sent */
	APUS_DP_WRITE_WHOLE = 1 << 10, /* more than the network needs the payload in its slot */
};

struct apus_dp_write_plan {
	uint32_t steps;
	/* How a sample is encoded: by copying, else by its generated encoder, else by the interpreter. */
	struct apus_wire_fixed fixed;
	int (*encode)(const void *sample, uint8_t *payload, size_t room);
	/* Where such a payload has its key, if that is one member at a fixed place. Else of size 0. */
	struct apus_wire_key_step key;
};

/** Derives the plan again, and ends the writer's credit. It follows no pointer into a snapshot. */
void apus_dp_writer_replan(struct apus_dp_writer *writer);
/** For invariants: true if the stored plan equals a fresh one. */
bool apus_dp_writer_has_fresh_plan(const struct apus_dp_writer *writer);

#endif
