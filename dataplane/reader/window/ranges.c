/* SPDX-License-Identifier: Apache-2.0 */
/* A sorted list of ranges; see ranges.h. */
#include "dataplane/reader/window/ranges.h"

#include "base/invariant.h"

/* Returns the last range that begins at or below `seq`, or NULL. New samples belong at the top, and
 * a repair or a member of a GAP's list belongs behind the one before it. */
static struct apus_dp_range *floor_of(const struct apus_dp_ranges *set, apus_seq seq)
{
	struct apus_dp_range *r = set->top;

	if (!r || r->first > seq)
		r = set->recent && set->recent->first <= seq ? set->recent : set->first;
	if (!r || r->first > seq)
		return NULL;
	while (r->next && r->next->first <= seq)
		r = r->next;
	return r;
}

struct apus_dp_range *apus_dp_ranges_find(const struct apus_dp_ranges *set, apus_seq seq)
{
	struct apus_dp_range *r = floor_of(set, seq);

	return r && seq < r->end ? r : NULL;
}

static void unlink_range(struct apus_dp_ranges *set, struct apus_dp_range **link)
{
	struct apus_dp_range *r = *link;

	if (set->top == r)
		set->top = NULL;
	if (set->recent == r)
		set->recent = NULL;
	*link = r->next;
	set->count--;
	apus_dp_free_list_put(&set->pool->ranges, r);
}

/* Extends `r` by the range above it, if they touch and their states agree. */
static bool join(struct apus_dp_range *r, const struct apus_dp_range *above)
{
	if (r->end != above->first || (r->state && above->state && r->state != above->state))
		return false;
	r->end = above->end;
	r->state = r->state ? r->state : above->state;
	if (above->held_first) {
		*(r->held_first ? &r->held_last->next : &r->held_first) = above->held_first;
		r->held_last = above->held_last;
	}
	return true;
}

bool apus_dp_ranges_add(struct apus_dp_ranges *set, apus_seq first, apus_seq end,
			enum apus_dp_range_state state, struct apus_dp_held_link *held)
{
	struct apus_dp_range *r = floor_of(set, first);

	while ((first = apus_seq_max(first, r ? r->end : 0)) < end) {
		struct apus_dp_range **link = r ? &r->next : &set->first;
		const apus_seq until = *link ? apus_seq_min(end, (*link)->first) : end;
		struct apus_dp_range added = {NULL, first, until, held, held, state};

		if (first == until) {
			r = *link;
			continue;
		}
		if (*link && join(&added, *link))
			unlink_range(set, link);
		added.next = *link;
		if (!r || !join(r, &added)) {
			/* This cannot fail if the range above has just been freed. */
			if (set->count == APUS_DP_RANGES_MAX ||
			    !(r = apus_dp_free_list_get(&set->pool->ranges)))
				return false;
			*r = added;
			*link = r;
			set->count++;
		}
		*(r->next ? &set->recent : &set->top) = r;
	}
	set->held_count += held != NULL;
	return true;
}

static struct apus_dp_held_link *pop_held(struct apus_dp_ranges *set, struct apus_dp_range *r)
{
	struct apus_dp_held_link *held = r->held_first;

	r->held_first = held->next;
	set->held_count--;
	return held;
}

void apus_dp_ranges_remove(struct apus_dp_ranges *set, apus_seq first, apus_seq end)
{
	struct apus_dp_range *r = floor_of(set, first - 1), **link = r ? &r->next : &set->first;

	for (; *link && (*link)->first < end; unlink_range(set, link))
		while ((*link)->held_first)
			set->pool->drop(set->pool, pop_held(set, *link));
}

static apus_seq begin_at(struct apus_dp_ranges *set, apus_seq seq)
{
	set->first->first = seq;
	if (seq == set->first->end)
		unlink_range(set, &set->first);
	return seq;
}

apus_seq apus_dp_ranges_skip(struct apus_dp_ranges *set)
{
	return begin_at(set,
			set->first->held_first ? set->first->held_first->seq : set->first->end);
}

struct apus_dp_held_link *apus_dp_ranges_take(struct apus_dp_ranges *set)
{
	struct apus_dp_held_link *held = pop_held(set, set->first);

	apus_invariant(held->seq == set->first->first);
	begin_at(set, held->seq + 1);
	return held;
}
