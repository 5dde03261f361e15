/* SPDX-License-Identifier: Apache-2.0 */
/* The list of instances that are on time and the tree of overdue ones; see deadlines.h. */
#include "dataplane/core/deadlines.h"

#include "base/short_hash.h"

#define NONE APUS_DP_DEADLINE_NONE

enum { LEFT, RIGHT };

void apus_dp_deadlines_init(struct apus_dp_deadlines *d, struct apus_dp_deadline_node *nodes,
			    int64_t period_ns)
{
	*d = (struct apus_dp_deadlines){
		.nodes = nodes,
		.period_ns = apus_dp_is_finite(period_ns) ? period_ns : INT64_MAX,
		.head = NONE,
		.tail = NONE,
		.root = NONE,
	};
}

/* ---- the tree ------------------------------------------------------------------------------- */

static int64_t phase_of(const struct apus_dp_deadlines *d, uint32_t idx)
{
	return d->nodes[idx].since_ns % d->period_ns;
}

static uint32_t size_of(const struct apus_dp_deadlines *d, uint32_t idx)
{
	return idx == NONE ? 0 : d->nodes[idx].tree_size;
}

/* Looks random, which keeps the tree balanced in whatever order instances become overdue. */
static uint64_t priority_of(uint32_t idx)
{
	const uint64_t golden = UINT64_C(0x9e3779b97f4a7c15);

	return apus_hash_mix((idx + UINT64_C(1)) * golden, golden) * golden;
}

/* The side of `at` on which a node belongs. Among equal phases the lower index is to the right. */
static int side_of(const struct apus_dp_deadlines *d, uint32_t idx, int64_t phase, uint32_t at)
{
	int64_t there = phase_of(d, at);

	return phase > there || (phase == there && idx < at);
}

static uint32_t resize(struct apus_dp_deadlines *d, uint32_t idx)
{
	struct apus_dp_deadline_node *n = &d->nodes[idx];

	n->tree_size = 1 + size_of(d, n->link[LEFT]) + size_of(d, n->link[RIGHT]);
	return idx;
}

/* This function and the next two return the new root of the subtree. */
static uint32_t insert(struct apus_dp_deadlines *d, uint32_t at, uint32_t idx, int64_t phase)
{
	uint32_t child;
	int side;

	if (at == NONE)
		return resize(d, idx);
	side = side_of(d, idx, phase, at);
	child = d->nodes[at].link[side] = insert(d, d->nodes[at].link[side], idx, phase);
	if (priority_of(child) <= priority_of(at))
		return resize(d, at);
	d->nodes[at].link[side] = d->nodes[child].link[!side];
	d->nodes[child].link[!side] = resize(d, at);
	return resize(d, child);
}

static uint32_t join(struct apus_dp_deadlines *d, uint32_t left, uint32_t right)
{
	if (left == NONE || right == NONE)
		return left == NONE ? right : left;
	if (priority_of(left) > priority_of(right)) {
		d->nodes[left].link[RIGHT] = join(d, d->nodes[left].link[RIGHT], right);
		return resize(d, left);
	}
	d->nodes[right].link[LEFT] = join(d, left, d->nodes[right].link[LEFT]);
	return resize(d, right);
}

static uint32_t erase(struct apus_dp_deadlines *d, uint32_t at, uint32_t idx, int64_t phase)
{
	struct apus_dp_deadline_node *n = &d->nodes[at];
	int side;

	if (at == idx)
		return join(d, n->link[LEFT], n->link[RIGHT]);
	side = side_of(d, idx, phase, at);
	n->link[side] = erase(d, n->link[side], idx, phase);
	n->tree_size--;
	return at;
}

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

static void unlink_node(struct apus_dp_deadlines *d, struct apus_dp_deadline_node *n)
{
	*(n->link[0] == NONE ? &d->head : &d->nodes[n->link[0]].link[1]) = n->link[1];
	*(n->link[1] == NONE ? &d->tail : &d->nodes[n->link[1]].link[0]) = n->link[0];
	n->link[0] = n->link[1] = NONE;
}

static void start(struct apus_dp_deadlines *d, uint32_t idx, struct apus_mono now)
{
	d->nodes[idx] = (struct apus_dp_deadline_node){now.ns, {d->tail, NONE}, 0};
	*(d->tail == NONE ? &d->head : &d->nodes[d->tail].link[1]) = idx;
	d->tail = idx;
}

void apus_dp_deadlines_stop(struct apus_dp_deadlines *d, uint32_t idx, struct apus_mono now)
{
	struct apus_dp_deadline_node *n;

	if (!apus_dp_deadlines_are_set(d) || d->nodes[idx].since_ns == 0)
		return;
	n = &d->nodes[idx];
	if (now.ns - n->since_ns >= d->period_ns)
		d->banked += (uint64_t)((now.ns - n->since_ns) / d->period_ns);
	if (n->tree_size) {
		d->root = erase(d, d->root, idx, phase_of(d, idx));
		d->tree_periods -= (uint64_t)(n->since_ns / d->period_ns);
	} else {
		unlink_node(d, n);
	}
	*n = (struct apus_dp_deadline_node){0};
}

void apus_dp_deadlines_restart(struct apus_dp_deadlines *d, uint32_t idx, struct apus_mono now)
{
	apus_dp_deadlines_stop(d, idx, now);
	start(d, idx, now);
}

void apus_dp_deadlines_set_period(struct apus_dp_deadlines *d, uint32_t node_count,
				  int64_t period_ns, struct apus_mono now)
{
	uint64_t missed = apus_dp_deadlines_missed(d, now, NULL);

	apus_dp_deadlines_init(d, d->nodes, period_ns);
	d->banked = missed;
	for (uint32_t idx = 0; idx < node_count; idx++) {
		if (d->nodes[idx].since_ns == 0)
			continue;
		d->nodes[idx] = (struct apus_dp_deadline_node){0};
		if (apus_dp_deadlines_are_set(d))
			start(d, idx, now);
	}
}

/* ---- queries -------------------------------------------------------------------------------- */

static void collect_overdue(struct apus_dp_deadlines *d, struct apus_mono now)
{
	while (d->head != NONE && now.ns - d->nodes[d->head].since_ns >= d->period_ns) {
		uint32_t idx = d->head;

		unlink_node(d, &d->nodes[idx]);
		d->root = insert(d, d->root, idx, phase_of(d, idx));
		d->tree_periods += (uint64_t)(d->nodes[idx].since_ns / d->period_ns);
	}
}

uint64_t apus_dp_deadlines_missed(struct apus_dp_deadlines *d, struct apus_mono now,
				  uint32_t *last_out)
{
	struct cut cut;

	collect_overdue(d, now);
	cut = cut_at(d, now.ns % d->period_ns);
	if (last_out)
		*last_out = cut.near[0] != NONE ? cut.near[0] : cut_at(d, INT64_MAX).near[0];
	/* (now - since) / period is now / period - since / period, less 1 for a higher phase. */
	return d->banked + (uint64_t)size_of(d, d->root) * (uint64_t)(now.ns / d->period_ns) -
	       d->tree_periods - cut.above_count;
}

struct apus_mono apus_dp_deadlines_due(struct apus_dp_deadlines *d, struct apus_mono now)
{
	struct apus_mono due = {INT64_MAX}, overdue_due;
	int64_t phase = now.ns % d->period_ns;
	uint32_t next;

	collect_overdue(d, now);
	if (d->head != NONE)
		due = apus_mono_add((struct apus_mono){d->nodes[d->head].since_ns}, d->period_ns);
	if (d->root == NONE)
		return due;
	next = cut_at(d, phase).near[1];
	overdue_due = apus_mono_add(now, next != NONE ? phase_of(d, next) - phase
						      : d->period_ns - phase +
								phase_of(d, cut_at(d, -1).near[1]));
	return apus_mono_before(overdue_due, due) ? overdue_due : due;
}
