/* SPDX-License-Identifier: Apache-2.0 */
/* A publisher: the state that its writers share. reader/group.h describes groups as a whole. */
#ifndef APUS_DATAPLANE_WRITER_GROUP_H
#define APUS_DATAPLANE_WRITER_GROUP_H

#include <apus/group.h>
#include <apus/qos.h>

#include "base/clock.h"
#include "base/guid.h"
#include "dataplane/core/wheel.h"

struct apus_dp_worker;
struct apus_dp_writer;

struct apus_dp_publisher {
	uint8_t access_scope; /* enum apus_access_scope */
	bool coherent_access, ordered_access;
	struct apus_eid eid;     /* announced as PID_GROUP_ENTITY_ID by its writers */
	apus_seq group_seq;      /* last group number given; 0 = none */
	uint32_t coherent_depth; /* begin_coherent calls not ended yet */
	apus_seq
		set_first; /* group number the present set begins with; 0 = nothing written in it */
	uint32_t suspended; /* suspend calls not resumed yet */
	struct apus_dp_writer *writers,
		**writers_end; /* oldest first; the end is valid if there is one */
	/* See progress.h. */
	struct {
		struct apus_dp_writer *first; /* of the writers that have had an ordered reader */
		uint32_t count;               /* of that list */
		const struct apus_dp_writer *latest; /* has written the latest change… */
		apus_seq before_latest;              /* …and all behind this group number */
		struct apus_dp_timer timer; /* armed while a reader may have yet to be told */
		struct apus_mono told_at;
		int64_t retry_ns;
	} order;
};

/** True if the samples of its writers carry group sequence numbers. */
static inline bool apus_dp_publisher_counts(const struct apus_dp_publisher *g)
{
	return g->access_scope == APUS_SCOPE_GROUP && (g->coherent_access || g->ordered_access);
}

/** Adds a writer to its publisher's list, or removes it. Both accept a writer without a publisher. */
void apus_dp_publisher_add(struct apus_dp_writer *w);
void apus_dp_publisher_remove(struct apus_dp_writer *w);

/** Begins a coherent set of the publisher's writers; calls nest. Returns 0, APUS_EQOS (it offers none),
 *  APUS_ELIMIT. This and what follows: under the worker lock. */
int apus_dp_publisher_begin(struct apus_dp_publisher *publisher);
/** Ends one; with the outermost the set is complete. Returns 0, APUS_EINVAL (none is begun). */
int apus_dp_publisher_end(struct apus_dp_publisher *publisher, struct apus_wall source,
			  struct apus_mono now);
/** The publisher's writers hold everything from now on; calls nest. Returns 0, APUS_ELIMIT. */
int apus_dp_publisher_suspend(struct apus_dp_publisher *publisher, struct apus_dp_worker *worker);
/** Ends one suspension; with the outermost what is held leaves. Returns 0, APUS_EINVAL (none). */
int apus_dp_publisher_resume(struct apus_dp_publisher *publisher, struct apus_mono now);

/** What the public handle points to; control/participant/ creates it. */
struct apus_publisher {
	struct apus_dp_publisher dp;
	struct apus_participant *participant;
	struct apus_dp_worker *worker;
	uint32_t worker_idx;
	uint32_t fork_count;
	uint32_t member_count;               /* under control's lock */
	struct apus_publisher *next, **link; /* the participant's list */
};

#endif
