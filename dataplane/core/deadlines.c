/* SPDX-License-Identifier: Apache-2.0 */
/* The scan for overdue instances, and their tree; see deadlines.h. */
#include "dataplane/core/deadlines.h"

#include "base/treap.h"
#include "dataplane/core/slice.h"

#define NONE APUS_DP_DEADLINE_NONE

/* What the steps of a scan count against a slice. */
#define GROUP_COST  1
#define INSERT_COST 4

enum { LEFT, RIGHT };

void apus_dp_deadlines_init(struct apus_dp_deadlines *d, const struct apus_dp_keytable *keys)
{
	*d = (struct apus_dp_deadlines){.keys = keys, .period_ns = INT64_MAX, .root = NONE};
}

static int64_t *active_of(const struct apus_dp_deadlines *d, uint32_t idx)
{
	return &apus_dp_keytable_line(d->keys, idx)->active_ns;
}

/* ---- the tree ------------------------------------------------------------------------------- */

static int64_t phase_of(const struct apus_dp_deadlines *d, uint32_t idx)
{
	return -*active_of(d, idx) % d->period_ns;
}

static uint32_t size_of(const struct apus_dp_deadlines *d, uint32_t idx)
{
	return idx == NONE ? 0 : d->nodes[idx].tree_size;
}

/* A change of the tree, and the phase of the node that it adds or removes. */
struct change {
	struct apus_dp_deadlines *d;
	int64_t phase;
};

static void *child_of(void *change, uintptr_t idx, bool is_right)
{
	return &((struct change *)change)->d->nodes[idx].link[is_right];
}

/* Among equal phases the lower index is to the right. */
static bool is_after(void *change, uintptr_t idx, uintptr_t other)
{
	const struct change *c = change;
	const int64_t there = phase_of(c->d, (uint32_t)other);

	return c->phase > there || (c->phase == there && idx < other);
}

static uint64_t priority_of(void *, uintptr_t idx)
{
	return apus_hash_number(idx);
}

static uint32_t *tree_size_of(void *change, uintptr_t idx)
{
	return &((struct change *)change)->d->nodes[idx].tree_size;
}

static const struct apus_treap_ops tree = {child_of, is_after, priority_of, tree_size_of, NONE};

/* What one descent finds out about a phase. */
struct cut {
	uint32_t above_count; /* nodes with a higher phase */
	uint32_t near[2];     /* the nearest node at or below the phase, and above it */
};

static struct cut cut_at(const struct apus_dp_deadlines *d, int64_t phase)
{
	struct cut cut = {0, {NONE, NONE}};

	for (uint32_t at = d->root; at != NONE;) {
		bool is_above = phase_of(d, at) > phase;

		cut.near[is_above] = at;
		if (is_above)
			cut.above_count += 1 + size_of(d, d->nodes[at].link[RIGHT]);
		at = d->nodes[at].link[!is_above];
	}
	return cut;
}

/* ---- instances ------------------------------------------------------------------------------ */

static int64_t larger(int64_t a, int64_t b)
{
	return a > b ? a : b;
}

static void start(struct apus_dp_deadlines *d, uint32_t idx, struct apus_mono now)
{
	*active_of(d, idx) = now.ns;
	d->urgency = larger(d->urgency, INT64_MAX - now.ns);
	for (int level = 0; level < APUS_DP_DEADLINE_LEVELS; level++) {
		int64_t *urgency = &d->urgencies[level][idx >> APUS_DP_DEADLINE_SHIFT(level)];

		*urgency = larger(*urgency, INT64_MAX - now.ns);
	}
}

static void bank(struct apus_dp_deadlines *d, uint32_t idx, struct apus_mono now)
{
	const int64_t since_ns = larger(*active_of(d, idx), -*active_of(d, idx));

	if (since_ns && now.ns - since_ns >= d->period_ns)
		d->banked += (uint64_t)((now.ns - since_ns) / d->period_ns);
	*active_of(d, idx) = 0;
}

void apus_dp_deadlines_stop(struct apus_dp_deadlines *d, uint32_t idx, struct apus_mono now)
{
	if (*active_of(d, idx) < 0) {
		apus_treap_remove(&tree, &(struct change){d, phase_of(d, idx)}, &d->root, idx);
		d->tree_periods -= (uint64_t)(-*active_of(d, idx) / d->period_ns);
	}
	bank(d, idx, now);
}

APUS_NOINLINE void apus_dp_deadlines_restart(struct apus_dp_deadlines *d, uint32_t idx,
					     struct apus_mono now)
{
	apus_dp_deadlines_stop(d, idx, now);
	start(d, idx, now);
}

void apus_dp_deadlines_set_period(struct apus_dp_deadlines *d, int64_t period_ns,
				  struct apus_mono now)
{
	for (uint32_t idx = 0; apus_dp_deadlines_are_set(d) && idx < d->keys->used; idx++) {
		if (*active_of(d, idx) == 0)
			continue;
		bank(d, idx, now);
		if (apus_dp_is_finite(period_ns))
			start(d, idx, now);
	}
	d->period_ns = apus_dp_is_finite(period_ns) ? period_ns : INT64_MAX;
	d->root = NONE;
	d->tree_periods = 0;
}

/* ---- queries -------------------------------------------------------------------------------- */

struct scan {
	int64_t overdue_ns; /* an instant up to this one is overdue */
	int left;           /* of the slice */
};

/* This function and the next return the urgency of what they have visited. */
static int64_t scan_instance(struct apus_dp_deadlines *d, struct scan *s, uint32_t idx)
{
	const int64_t since_ns = *active_of(d, idx);

	if (since_ns <= 0)
		return 0;
	if (since_ns > s->overdue_ns)
		return INT64_MAX - since_ns;
	*active_of(d, idx) = -since_ns;
	apus_treap_insert(&tree, &(struct change){d, phase_of(d, idx)}, &d->root, idx);
	d->tree_periods += (uint64_t)(since_ns / d->period_ns);
	s->left -= INSERT_COST;
	return 0;
}

/* Visits `count` instances from `first` on, through the groups of `level` unless that is -1. */
static int64_t scan_range(struct apus_dp_deadlines *d, struct scan *s, int level, uint32_t first,
			  uint32_t count)
{
	const uint32_t end = first + count < d->keys->used ? first + count : d->keys->used;
	const int shift = level < 0 ? 0 : APUS_DP_DEADLINE_SHIFT(level);
	int64_t most = 0;

	s->left -= GROUP_COST;
	for (uint32_t idx = first; idx < end; idx += 1u << shift) {
		int64_t *group = level < 0 ? NULL : &d->urgencies[level][idx >> shift];

		if (group && INT64_MAX - *group <= s->overdue_ns && s->left > 0)
			*group = scan_range(d, s, level - 1, idx, 1u << shift);
		most = larger(most, group ? *group : scan_instance(d, s, idx));
	}
	return most;
}

bool apus_dp_deadlines_scan(struct apus_dp_deadlines *d, struct apus_mono now)
{
	struct scan s = {now.ns - d->period_ns, APUS_DP_SLICE};

	if (INT64_MAX - d->urgency <= s.overdue_ns)
		d->urgency = scan_range(d, &s, APUS_DP_DEADLINE_LEVELS - 1, 0, d->keys->used);
	return INT64_MAX - d->urgency > s.overdue_ns;
}

uint64_t apus_dp_deadlines_missed(struct apus_dp_deadlines *d, struct apus_mono now,
				  uint32_t *last_out)
{
	const bool is_complete = apus_dp_deadlines_scan(d, now);
	const struct cut cut = cut_at(d, now.ns % d->period_ns);

	if (last_out)
		*last_out = cut.near[0] != NONE ? cut.near[0] : cut_at(d, INT64_MAX).near[0];
	/* (now - since) / period is now / period - since / period, less 1 for a higher phase. */
	if (is_complete)
		d->total = d->banked +
			   (uint64_t)size_of(d, d->root) * (uint64_t)(now.ns / d->period_ns) -
			   d->tree_periods - cut.above_count;
	return d->total;
}

struct apus_mono apus_dp_deadlines_due(const struct apus_dp_deadlines *d, struct apus_mono now)
{
	const struct apus_mono due =
		apus_mono_add((struct apus_mono){INT64_MAX - d->urgency}, d->period_ns);
	struct apus_mono overdue_due;
	int64_t phase = now.ns % d->period_ns;
	uint32_t next;

	if (d->root == NONE)
		return due;
	next = cut_at(d, phase).near[1];
	overdue_due = apus_mono_add(now, next != NONE ? phase_of(d, next) - phase
						      : d->period_ns - phase +
								phase_of(d, cut_at(d, -1).near[1]));
	return apus_mono_before(overdue_due, due) ? overdue_due : due;
}
