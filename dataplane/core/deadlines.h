/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The deadlines of all instances of one endpoint. A sample only stores its instant, as `active_ns` in
 * the line of its instance. That field is 0 while the deadline is stopped.
 *
 * Groups of instances have a bound on their earliest instant, in three levels. A sample leaves the
 * bounds too early. A scan visits the groups whose bound has become due and corrects it. The scan
 * moves each overdue instance into a search tree (a treap), and negates its `active_ns`.
 *
 * An overdue instance misses its deadline at a fixed phase of every period. The tree is ordered by
 * that phase, so one descent counts the misses of all its instances.
 */
#ifndef APUS_DATAPLANE_CORE_DEADLINES_H
#define APUS_DATAPLANE_CORE_DEADLINES_H

#include "dataplane/memory/keytable.h"
#include "dataplane/core/status.h"

#define APUS_DP_DEADLINE_NONE   UINT32_MAX
#define APUS_DP_DEADLINE_LEVELS 3
/** A group of a level has 2 to this power of instances. */
#define APUS_DP_DEADLINE_SHIFT(level) (4 + 6 * (level))

/** An overdue instance. */
struct apus_dp_deadline_node {
	uint32_t link[2];
	uint32_t tree_size;
};

struct apus_dp_deadlines {
	const struct apus_dp_keytable *keys;
	int64_t period_ns; /* INT64_MAX: no deadline */
	/* The bounds, as INT64_MAX minus the instant. So 0 is a group in which no deadline runs. */
	int64_t urgency, *urgencies[APUS_DP_DEADLINE_LEVELS];
	struct apus_dp_deadline_node *nodes;
	uint32_t root;
	uint64_t total;        /* the latest result of apus_dp_deadlines_missed() */
	uint64_t banked;       /* misses of periods of silence that have ended */
	uint64_t tree_periods; /* sum of instant / period_ns over the tree, modulo 2^64 */
};

#define APUS_DP_DEADLINE_LEVEL(d, level, count, used)                                        \
	APUS_DP_ARRAY((d)->urgencies[level], ((count) >> APUS_DP_DEADLINE_SHIFT(level)) + 1, \
		      (used) ? ((used) >> APUS_DP_DEADLINE_SHIFT(level)) + 1 : 0)
/** The arrays for `count` instances, which the owner keeps in one of its blocks. */
#define APUS_DP_DEADLINE_ARRAYS(d, count, used)                                            \
	APUS_DP_ARRAY((d)->nodes, count, used), APUS_DP_DEADLINE_LEVEL(d, 0, count, used), \
		APUS_DP_DEADLINE_LEVEL(d, 1, count, used),                                 \
		APUS_DP_DEADLINE_LEVEL(d, 2, count, used)

/** Begins without a deadline. */
void apus_dp_deadlines_init(struct apus_dp_deadlines *d, const struct apus_dp_keytable *keys);
/** Banks the misses of an instance and stops its deadline. A stopped instance is allowed. */
void apus_dp_deadlines_stop(struct apus_dp_deadlines *d, uint32_t idx, struct apus_mono now);
/** The general case of apus_dp_deadlines_activity(). */
void apus_dp_deadlines_restart(struct apus_dp_deadlines *d, uint32_t idx, struct apus_mono now);
/** Banks all misses. The deadlines that are running begin a period of the new length now; 0 or
 *  APUS_INFINITE_NS is none. O(n). */
void apus_dp_deadlines_set_period(struct apus_dp_deadlines *d, int64_t period_ns,
				  struct apus_mono now);
/** Runs one slice of the scan. Returns true if all instances that are overdue at `now` are found. */
bool apus_dp_deadlines_scan(struct apus_dp_deadlines *d, struct apus_mono now);
/** Runs one slice, and returns the misses up to `now`, or its previous result if the scan is
 *  incomplete. *last_out (may be NULL):
 *  the running instance that missed one most recently, or APUS_DP_DEADLINE_NONE. */
uint64_t apus_dp_deadlines_missed(struct apus_dp_deadlines *d, struct apus_mono now,
				  uint32_t *last_out);
/** When to scan next: not after the next miss, and not after `now` while the scan is incomplete.
 *  INT64_MAX if no deadline is running. */
struct apus_mono apus_dp_deadlines_due(const struct apus_dp_deadlines *d, struct apus_mono now);

static inline bool apus_dp_deadlines_are_set(const struct apus_dp_deadlines *d)
{
	return d->period_ns != INT64_MAX;
}

/** True if the instance has missed a deadline since its latest activity. */
static inline bool apus_dp_deadlines_is_overdue(const struct apus_dp_deadlines *d, uint32_t idx,
						struct apus_mono now)
{
	const int64_t ns = apus_dp_keytable_line(d->keys, idx)->active_ns;

	return ns && now.ns - (ns < 0 ? -ns : ns) >= d->period_ns;
}

/** A sample of the instance begins a new period. A deadline must be set. */
static APUS_ALWAYS_INLINE void apus_dp_deadlines_activity(struct apus_dp_deadlines *d, uint32_t idx,
							  struct apus_mono now)
{
	struct apus_dp_key_line *l = apus_dp_keytable_line(d->keys, idx);

	if (APUS_LIKELY(l->active_ns > 0 &&
			(uint64_t)(now.ns - l->active_ns) < (uint64_t)d->period_ns))
		l->active_ns = now.ns;
	else
		apus_dp_deadlines_restart(d, idx, now);
}

#endif
