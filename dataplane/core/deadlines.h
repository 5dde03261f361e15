/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The deadlines of all instances of one endpoint. A sample costs O(1). The total of missed
 * deadlines costs O(log n), however many instances are overdue.
 *
 * An instance that is on time stands in a list that is ordered by its latest activity. A query
 * moves the instances that have become overdue from the head of that list into a search tree (a
 * treap), once each. An overdue instance misses its deadline at a fixed phase of every period. The
 * tree is ordered by that phase, so one descent counts the misses of all its instances.
 *
 * The caller owns the array of nodes, one for each instance index. Zero memory is a stopped node.
 * The caller may move or extend the array between calls, and then sets `nodes`.
 */
#ifndef APUS_DATAPLANE_CORE_DEADLINES_H
#define APUS_DATAPLANE_CORE_DEADLINES_H

#include "base/atomics.h"
#include "dataplane/core/status.h"

#define APUS_DP_DEADLINE_NONE UINT32_MAX

struct apus_dp_deadline_node {
	int64_t since_ns;   /* latest activity; 0: stopped */
	uint32_t link[2];   /* previous and next in the list, or left and right in the tree */
	uint32_t tree_size; /* nodes in its subtree; 0: not in the tree */
};

struct apus_dp_deadlines {
	struct apus_dp_deadline_node *nodes;
	int64_t period_ns; /* INT64_MAX: no deadline */
	uint32_t head, tail, root;
	uint64_t banked;       /* misses of periods of silence that have ended */
	uint64_t tree_periods; /* sum of since_ns / period_ns over the tree, modulo 2^64 */
};

/** period_ns: 0 or APUS_INFINITE_NS for no deadline. */
void apus_dp_deadlines_init(struct apus_dp_deadlines *d, struct apus_dp_deadline_node *nodes,
			    int64_t period_ns);
/** Banks the misses of an instance and stops its deadline. A stopped instance is allowed. */
void apus_dp_deadlines_stop(struct apus_dp_deadlines *d, uint32_t idx, struct apus_mono now);
/** The general case of apus_dp_deadlines_activity(). */
void apus_dp_deadlines_restart(struct apus_dp_deadlines *d, uint32_t idx, struct apus_mono now);
/** Banks all misses. The deadlines that are running begin a period of the new length now. O(n). */
void apus_dp_deadlines_set_period(struct apus_dp_deadlines *d, uint32_t node_count,
				  int64_t period_ns, struct apus_mono now);
/** Deadlines missed up to `now`. *last_out (may be NULL): the running instance that missed one
 *  most recently, or APUS_DP_DEADLINE_NONE. */
uint64_t apus_dp_deadlines_missed(struct apus_dp_deadlines *d, struct apus_mono now,
				  uint32_t *last_out);
/** When the next deadline is missed if no sample comes; INT64_MAX if none is running. */
struct apus_mono apus_dp_deadlines_due(struct apus_dp_deadlines *d, struct apus_mono now);

static inline bool apus_dp_deadlines_are_set(const struct apus_dp_deadlines *d)
{
	return d->period_ns != INT64_MAX;
}

/** True if the instance has missed a deadline since its latest activity. */
static inline bool apus_dp_deadlines_is_overdue(const struct apus_dp_deadlines *d, uint32_t idx,
						struct apus_mono now)
{
	return apus_dp_deadlines_are_set(d) && d->nodes[idx].since_ns &&
	       now.ns - d->nodes[idx].since_ns >= d->period_ns;
}

/** A sample of the instance begins a new period. A deadline must be set. */
static APUS_ALWAYS_INLINE void apus_dp_deadlines_activity(struct apus_dp_deadlines *d, uint32_t idx,
							  struct apus_mono now)
{
	struct apus_dp_deadline_node *nodes = d->nodes, *n = &nodes[idx];
	uint32_t prev = n->link[0], next = n->link[1];

	if (APUS_UNLIKELY(n->tree_size || !n->since_ns || now.ns - n->since_ns >= d->period_ns)) {
		apus_dp_deadlines_restart(d, idx, now);
		return;
	}
	n->since_ns = now.ns;
	if (next == APUS_DP_DEADLINE_NONE)
		return;
	nodes[next].link[0] = prev;
	*(prev == APUS_DP_DEADLINE_NONE ? &d->head : &nodes[prev].link[1]) = next;
	nodes[d->tail].link[1] = idx;
	n->link[0] = d->tail;
	n->link[1] = APUS_DP_DEADLINE_NONE;
	d->tail = idx;
}

#endif
