/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reading and taking from a history. An access first walks the entries and lends those that it
 * selects. It then finishes them in the same order, which computes the ranks and changes
 * the states. So all samples of one access show the states from before the access.
 *
 *     begin();  while (next() != APUS_DP_NONE) lend();  finish() each entry that needs it
 *
 * Nothing else may change the history in between.
 */
#ifndef APUS_DATAPLANE_RHC_WALK_H
#define APUS_DATAPLANE_RHC_WALK_H

#include "dataplane/rhc/history.h"

/** Which entries an access wants. A mask of 0 allows all states. */
struct apus_dp_select {
	uint8_t instance_states; /* mask of enum apus_instance_state */
	uint8_t sample_states;   /* 1: read, 2: not read */
	uint8_t view_states;     /* 1: new, 2: not new */
	apus_instance instance;  /* APUS_INSTANCE_NONE: any */
	bool next_instance;      /* the first instance behind `instance` that has such entries */
	uint64_t stamp_max;      /* entries up to this stamp; 0: all */
	apus_dp_keep_fn *match;  /* a further condition, or NULL */
	void *match_context;
	/* `match` accepts only entries with this related identity. NULL, or a number of 0: any. */
	const struct apus_guid *related_writer;
	apus_seq related_seq;
	struct apus_dp_select_mark
		*bookmark; /* or NULL; needs a `match` whose results never change */
};

struct apus_dp_walk {
	const struct apus_dp_select *select; /* NULL: all entries */
	struct apus_mono now;
	uint32_t all;    /* the next entry by reception */
	uint32_t one;    /* the next entry of the present instance */
	bool by_index;   /* an index supplies the entries: that by state, */
	bool by_related; /* or that by related identity */
	bool take;
};

/** Sets where the walk of a select begins. Part of apus_dp_walk_begin(). */
struct apus_dp_walk apus_dp_walk_narrow(struct apus_dp_history *h, struct apus_dp_walk walk);
bool apus_dp_select_wants(const struct apus_dp_history *h, const struct apus_dp_select *select,
			  const struct apus_dp_sample *e);

static APUS_ALWAYS_INLINE struct apus_dp_walk
apus_dp_walk_begin(struct apus_dp_history *h, const struct apus_dp_select *select, bool take,
		   struct apus_mono now)
{
	struct apus_dp_walk walk = {
		.select = select, .now = now, .one = APUS_DP_NONE, .take = take};

	apus_dp_history_tick(h, now);
	if (APUS_UNLIKELY(h->purges) && !h->is_purging)
		apus_dp_history_purge(h, now);
	walk.all = h->first;
	return select ? apus_dp_walk_narrow(h, walk) : walk;
}

/* The next entry to examine. Instances come in the order of their oldest selected entries. */
static APUS_ALWAYS_INLINE uint32_t apus_dp_walk_step(struct apus_dp_history *h,
						     struct apus_dp_walk *w)
{
	uint32_t idx = w->one;

	if (idx != APUS_DP_NONE && APUS_UNLIKELY(w->by_related))
		idx = w->one = apus_dp_related_next_in_instance(h, idx);
	while (idx == APUS_DP_NONE) {
		struct apus_dp_instance *i;

		if (w->by_index)
			idx = w->by_related ? apus_dp_related_next(h) : apus_dp_index_next(h);
		else
			idx = w->all;
		if (idx == APUS_DP_NONE)
			return idx;
		w->all = h->entries[idx].next;
		if (!h->options.by_instance)
			return idx;
		i = apus_dp_history_instance(h, &h->entries[idx]);
		/* A take of everything has left nothing of the instances that it has visited. */
		if (((w->select || !w->take) && i->selected) ||
		    (!w->take && w->now.ns >= h->entries[idx].record.expires_at.ns) ||
		    (w->select && !apus_dp_select_wants(h, w->select, &h->entries[idx]))) {
			idx = APUS_DP_NONE;
			continue;
		}
		/* An expired entry must not bring later samples of its instance to the front. */
		if (APUS_UNLIKELY(w->now.ns >= h->entries[idx].record.expires_at.ns))
			return idx;
		if (w->by_index && h->options.by_source)
			idx = i->first; /* the oldest by arrival need not be the first by source */
	}
	w->one = h->entries[idx].instance_next;
	return idx;
}

/** The next selected entry, or APUS_DP_NONE. A take removes the expired entries that it meets. */
static APUS_ALWAYS_INLINE uint32_t apus_dp_walk_next(struct apus_dp_history *h,
						     struct apus_dp_walk *w)
{
	uint32_t idx;

	while ((idx = apus_dp_walk_step(h, w)) != APUS_DP_NONE) {
		const struct apus_dp_sample *e = &h->entries[idx];

		if (w->select && !apus_dp_select_wants(h, w->select, e)) {
			/* In the order of arrival, all further entries have higher stamps. */
			if (w->select->stamp_max && e->stamp > w->select->stamp_max &&
			    !h->options.by_instance && !h->options.by_source)
				return APUS_DP_NONE;
			continue;
		}
		if (APUS_LIKELY(w->now.ns < e->record.expires_at.ns))
			break;
		if (!w->take)
			continue;
		if (w->all == idx)
			w->all = e->next;
		apus_dp_history_remove(h, idx);
	}
	return idx;
}

/** A loan keeps its instance from being evicted. */
static inline void apus_dp_history_ref(struct apus_dp_history *h, struct apus_dp_instance *i)
{
	h->loan_count++;
	i->refs++;
}

static inline void apus_dp_history_unref(struct apus_dp_history *h, struct apus_dp_instance *i)
{
	h->loan_count--;
	if (--i->refs == 0)
		apus_dp_instances_settle(&h->instances, i);
}

static inline uint32_t apus_dp_generation(struct apus_dp_generations g)
{
	return g.disposed + g.no_writers;
}

/** Lends an entry that the walk has returned; apus_dp_history_unref() ends the loan. A take frees
 *  the entry, and the caller inherits its slot. Returns false if all ranks are 0 and nothing is left to finish. */
static APUS_ALWAYS_INLINE bool apus_dp_walk_lend(struct apus_dp_history *h, struct apus_dp_walk *w,
						 struct apus_dp_instance *i, uint32_t idx)
{
	struct apus_dp_sample *e = &h->entries[idx];

	apus_dp_history_ref(h, i);
	if (w->take) {
		if (w->all == idx)
			w->all = e->next;
		apus_dp_history_unlink(h, i, idx);
		apus_dp_history_free_entry(h, e, idx);
		if (APUS_UNLIKELY(h->options.by_source) && e->valid_data)
			apus_dp_history_raise_floor(h, i, &e->record);
		if (i->first == APUS_DP_NONE && !i->selected && !i->view_new && !i->is_reborn)
			return false;
	}
	i->selected++;
	if (APUS_UNLIKELY(i->is_reborn))
		h->instances.cold[e->instance_idx].selected_generation =
			apus_dp_generation(apus_dp_history_extra(h, e)->generations);
	return true;
}

/** Marks a lent entry as read and its instance as seen. Sets the ranks (DDS 1.4 §2.2.2.5.1.6 to 8) in a
 *  cleared `info`. */
static APUS_ALWAYS_INLINE void apus_dp_walk_finish(struct apus_dp_history *h,
						   const struct apus_dp_walk *w, uint32_t idx,
						   struct apus_sample_info *info)
{
	struct apus_dp_sample *e = &h->entries[idx];
	struct apus_dp_instance *i = apus_dp_history_instance(h, e);

	info->sample_rank = --i->selected;
	if (APUS_UNLIKELY(i->is_reborn)) {
		const struct apus_dp_instance_cold *c = &h->instances.cold[e->instance_idx];
		const uint32_t own = apus_dp_generation(apus_dp_history_extra(h, e)->generations);

		info->generation_rank = (int32_t)(c->selected_generation - own);
		info->absolute_generation_rank =
			(int32_t)(apus_dp_generation(c->generations) - own);
	}
	e->read = true;
	if (!w->take && h->is_indexed)
		apus_dp_index_update(h, idx);
	if (APUS_UNLIKELY(i->view_new)) {
		i->view_new = false;
		apus_dp_index_update_instance(h, i);
	}
}

/** The selected entry that follows `idx` (APUS_DP_NONE: the first) by reception, or APUS_DP_NONE. */
uint32_t apus_dp_history_peek(struct apus_dp_history *h, const struct apus_dp_select *select,
			      uint32_t idx, struct apus_mono now);

#endif
