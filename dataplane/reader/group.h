/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Publishers and subscribers in the data plane: what the endpoints of one group share. All of them belong
 * to one worker, whose turn owns the mutable state here, so nothing is locked.
 *
 * On the wire (RTPS 2.5 §8.7.5, §8.7.6, §9.6.4), which both halves keep to:
 *
 * - Each change written inside a coherent set has PID_COHERENT_SET = its writer's first number of the set.
 * - Where the publisher's scope is GROUP, every change (also outside sets, also markers) has
 *   PID_GROUP_SEQ_NUM, which counts the changes of all writers of the publisher, from 1; and inside a set
 *   PID_GROUP_COHERENT_SET = the group number the set begins with.
 * - A set ends with a marker: a DATA without payload, with a number of its own, and PID_COHERENT_SET =
 *   SEQUENCENUMBER_UNKNOWN. Topic scope: of each writer that wrote in the set. Group scope: of every
 *   writer of the publisher, with PID_GROUP_COHERENT_SET = the group number the set began with.
 * - A reader also takes any change of the writer that is not in the set for its end.
 * - A writer that is a member of a publisher announces PID_GROUP_ENTITY_ID.
 */
#ifndef APUS_DATAPLANE_GROUP_H
#define APUS_DATAPLANE_GROUP_H

#include <apus/group.h>

#include "base/clock.h"
#include "dataplane/reader/order/heads.h"
#include "dataplane/reader/order/order.h"
#include "dataplane/reader/roster.h"
#include "dataplane/rhc/walk.h"

struct apus_dp_worker;
struct apus_dp_reader;
struct apus_dp_reader_state;

/** The earliest coherent set that waits, of the publisher of the match `of`. It spares that publisher's changes a look
 *  at all its other matches. */
struct apus_dp_awaited {
	const struct apus_dp_reader_state *of;
	apus_seq group; /* INT64_MAX: none waits */
	uint32_t count; /* so many matches at least have yet to finish it; 0: nothing is known */
};

/** The readers' half. */
struct apus_dp_subscriber {
	uint8_t access_scope;
	bool coherent_access, ordered_access;
	uint32_t access_depth; /* begin_access calls not ended yet */
	uint64_t stamp;        /* of the latest sample of all its readers; starts at 1 */
	uint64_t frozen;       /* entries above this stamp are not to be seen now; 0: all are */
	struct apus_dp_reader *first; /* its readers, linked by group.next */
	struct apus_dp_roster roster;
	struct apus_dp_heads heads;   /* of active readers, with ordered access */
	struct apus_dp_select listed; /* what the latest list has selected */
	struct apus_dp_order_group order;
	struct apus_dp_awaited awaited;
	bool may_have_sets; /* false: no reader has a part of a coherent set */
};

/** True for ordered access at group scope. NULL is allowed. */
static inline bool apus_dp_subscriber_is_ordered(const struct apus_dp_subscriber *g)
{
	return g && g->ordered_access && g->access_scope == APUS_SCOPE_GROUP;
}

/** For apus_dp_inbox_options.group_end; context is the reader. */
bool apus_dp_group_end(void *context, uint32_t slot, struct apus_mono now);
/** A change of a writer was accepted: sets of its publisher may have waited for it. */
void apus_dp_group_passed(struct apus_dp_reader_state *state, const struct apus_dp_marks *marks,
			  struct apus_mono now);
/** The merged change `number` is due, but the set before it still waits. A writer whose next change comes later has
 *  ended that set, although its marker may be lost. */
void apus_dp_group_overtake(struct apus_dp_reader_state *s, apus_seq number, struct apus_mono now);
/** A match ends: sets of its publisher that it has not passed can never be complete, unless its reader is
 *  being deleted. */
void apus_dp_group_unmatch(struct apus_dp_reader_state *state, struct apus_mono now);
/** The readers that have something, as apus_subscriber_readers(); apus_dp_reader_config.user of each. Returns
 *  their number. It visits the active readers (roster.h) once. With ordered access an entry takes O(log n). */
uint32_t apus_dp_group_list(struct apus_dp_subscriber *subscriber,
			    const struct apus_dp_select *select, struct apus_mono now,
			    void **users_out, uint32_t max);
/** Narrows the select of a read or take to the reader's next place in the list of an open access. A listed sample
 *  may have been replaced or have expired. Its place then stays empty, because the reader's next sample would overtake
 *  those of other readers. The caller advances `listed_next`, unless the read or take fails. */
void apus_dp_group_follow_list(struct apus_dp_reader *reader, struct apus_dp_select *select);
/** The frozen view has ended: what came meanwhile wakes whoever waits. */
void apus_dp_group_thaw(struct apus_dp_subscriber *subscriber, struct apus_mono now);

/** What the public handle points to; made by control's composition root. */
struct apus_subscriber {
	struct apus_dp_subscriber dp;
	struct apus_participant *participant;
	struct apus_dp_worker *worker;
	uint32_t worker_idx;
	uint32_t fork_count;
	uint32_t member_count;
	struct apus_subscriber *next, **link;
};

#endif
