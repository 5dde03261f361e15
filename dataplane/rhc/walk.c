/* SPDX-License-Identifier: Apache-2.0 */
/* Which entries a select means; see walk.h. */
#include "dataplane/rhc/walk.h"

#define NONE APUS_DP_NONE

/* A scan of up to this many entries needs no index. */
#define SHORT_SCAN 64

bool apus_dp_select_wants(const struct apus_dp_history *h, const struct apus_dp_select *s,
			  const struct apus_dp_sample *e)
{
	const struct apus_dp_instance *i = apus_dp_history_instance(h, e);

	return (!s->instance_states || s->instance_states & apus_dp_history_state_of(h, e)) &&
	       (!s->sample_states || s->sample_states & (e->read ? 1 : 2)) &&
	       (!s->view_states || s->view_states & (i->view_new ? 1 : 2)) &&
	       (!s->stamp_max || e->stamp <= s->stamp_max) &&
	       (!s->match || s->match(s->match_context, e));
}

static bool is_wanted(const struct apus_dp_history *h, const struct apus_dp_select *s, uint32_t idx,
		      struct apus_mono now)
{
	return now.ns < h->entries[idx].record.expires_at.ns &&
	       apus_dp_select_wants(h, s, &h->entries[idx]);
}

/* The instance that a select by instance or by next instance names, or NULL. */
static const struct apus_dp_instance *named(struct apus_dp_history *h,
					    const struct apus_dp_select *s, struct apus_mono now)
{
	/* The lower half of a handle is the index plus 1. */
	uint32_t at = (uint32_t)s->instance;

	if (!s->next_instance)
		return apus_dp_instances_get(&h->instances, s->instance);
	for (; (at = apus_dp_index_next_instance(h, s, at)) != NONE; at++)
		for (uint32_t idx = h->instances.items[at].first; idx != NONE;
		     idx = h->entries[idx].instance_next)
			if (is_wanted(h, s, idx, now))
				return &h->instances.items[at];
	return NULL;
}

static bool is_short(const struct apus_dp_history *h)
{
	return h->sample_count + h->invalid_count <= SHORT_SCAN;
}

/* The index is in the order of arrival. By source, it can only say which instance comes next, and a
 * short history is walked in its own order. */
static bool may_use_index(const struct apus_dp_history *h)
{
	return !h->options.by_source || (h->options.by_instance && !is_short(h));
}

static bool has_masks(const struct apus_dp_select *s)
{
	return s->instance_states | s->sample_states | s->view_states;
}

/* Returns true if the access goes by related identity. Among many replies to one request, the state
 * index may skip more, because it passes over those that masks or a bookmark exclude. */
static bool begin_related(struct apus_dp_history *h, const struct apus_dp_select *s)
{
	return s->related_writer && s->related_seq && !h->options.by_source &&
	       (h->related.is_on || !is_short(h)) && apus_dp_related_begin(h, s) &&
	       !((has_masks(s) || s->bookmark) && apus_dp_related_exceeds(h, SHORT_SCAN));
}

struct apus_dp_walk apus_dp_walk_narrow(struct apus_dp_history *h, struct apus_dp_walk walk)
{
	const struct apus_dp_select *s = walk.select;

	if (s->next_instance || s->instance != APUS_INSTANCE_NONE) {
		const struct apus_dp_instance *i = named(h, s, walk.now);

		walk.all = NONE;
		walk.one = i ? i->first : NONE;
	} else if (begin_related(h, s)) {
		walk.by_index = walk.by_related = true;
	} else if ((has_masks(s) || (s->bookmark && !is_short(h))) && may_use_index(h)) {
		walk.by_index = apus_dp_index_begin(h, s);
	}
	return walk;
}

uint32_t apus_dp_history_peek(struct apus_dp_history *h, const struct apus_dp_select *select,
			      uint32_t idx, struct apus_mono now)
{
	if (idx != NONE)
		idx = h->entries[idx].next;
	else if (has_masks(select) && !h->options.by_source && apus_dp_index_begin(h, select))
		idx = apus_dp_index_next(h);
	else
		idx = h->first;
	while (idx != NONE && !is_wanted(h, select, idx, now))
		idx = h->entries[idx].next;
	return idx;
}
