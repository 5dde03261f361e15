/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A last-value cache that stays current across a failover and a filter change.
 *
 * The reader keeps the latest sample of each writer for each instance, also one that its filter or
 * a stronger writer suppressed. The kept entries of an instance form a list from `kept`, outside
 * the history, and each refers to the instance. `kept_current` is the one that the application was given
 * last. When another entry becomes the value of the instance, the reader stores a copy of it.
 *
 * A standby's dispose is kept as an entry without data, for as long as the instance has a kept sample.
 * A stored value outlives its writer and the store's feed, as the only kept entry of its instance.
 */
#include "dataplane/rhc/steps.h"

#define NONE APUS_DP_NONE
/* The match slot of such an entry. */
#define DEPARTED UINT16_MAX

/* Removes the kept values of one writer (NONE: of all). Returns true if there was one. */
static bool remove_kept(struct apus_dp_history *h, struct apus_dp_instance *i, uint32_t slot)
{
	struct apus_dp_instance_cold *c = apus_dp_instance_cold(&h->instances, i);
	const uint32_t refs = i->refs;

	for (uint32_t *link = &c->kept; *link != NONE;) {
		const uint32_t idx = *link;

		if (slot != NONE && h->entries[idx].record.match_slot != slot) {
			link = &h->entries[idx].next;
			continue;
		}
		if (c->kept_current == idx)
			c->kept_current = NONE;
		*link = h->entries[idx].next;
		apus_dp_history_remove(h, idx);
	}
	return i->refs != refs;
}

void apus_dp_last_value_forget(struct apus_dp_inbox *inbox, struct apus_dp_instance *i,
			       uint32_t slot)
{
	remove_kept(&inbox->history, i, slot);
}

/* Restores the value of an instance after a writer has given up its own. Disposes that hide no sample
 * go, because they would keep a disposed instance for good. */
static void fall_back(struct apus_dp_inbox *inbox, struct apus_dp_instance *i, struct apus_mono now)
{
	struct apus_dp_history *h = &inbox->history;
	uint32_t idx;

	apus_dp_last_value_restore(inbox, i, now);
	idx = apus_dp_instance_cold(&h->instances, i)->kept;
	while (idx != NONE && !h->entries[idx].valid_data)
		idx = h->entries[idx].next;
	if (idx == NONE)
		remove_kept(h, i, NONE);
}

/* Returns the new entry. The caller has reserved it. */
static uint32_t keep(struct apus_dp_history *h, struct apus_dp_instance *i,
		     const struct apus_dp_record *record, const struct apus_dp_marks *marks)
{
	struct apus_dp_instance_cold *c = apus_dp_instance_cold(&h->instances, i);
	const uint32_t idx = apus_dp_history_withhold(h, i, record, marks);

	h->entries[idx].next = c->kept;
	return c->kept = idx;
}

static bool has_kept_dispose(const struct apus_dp_history *h, const struct apus_dp_instance *i,
			     uint32_t slot)
{
	uint32_t idx = apus_dp_instance_cold(&h->instances, i)->kept;

	while (idx != NONE && h->entries[idx].record.match_slot != slot)
		idx = h->entries[idx].next;
	return idx != NONE && !h->entries[idx].valid_data;
}

static void change_state(struct apus_dp_inbox *inbox, const struct apus_dp_arrival *a,
			 struct apus_dp_instance *i, struct apus_mono now)
{
	struct apus_dp_history *h = &inbox->history;
	struct apus_dp_record record =
		apus_dp_inbox_record(inbox, a, now, (struct apus_mono){INT64_MAX});

	if (a->change & APUS_DP_DISPOSE)
		remove_kept(h, i, inbox->options.exclusive ? DEPARTED : NONE);
	if (!(a->change & APUS_DP_DISPOSE) && has_kept_dispose(h, i, a->match_slot))
		record.change |= APUS_DP_DISPOSE;
	remove_kept(h, i, a->match_slot);
	record.slot_ref = NONE;
	if (record.change & APUS_DP_DISPOSE && i->owner != NONE && i->owner != a->match_slot &&
	    apus_dp_history_reserve(h))
		keep(h, i, &record, a->marks);
	fall_back(inbox, i, now);
}

void apus_dp_last_value_yield(struct apus_dp_inbox *inbox, struct apus_dp_instance *i,
			      struct apus_mono now)
{
	struct apus_dp_history *h = &inbox->history;
	const struct apus_dp_record record = {.writer = inbox->peers.peers[i->owner].guid,
					      .source_time = APUS_WALL_NONE,
					      .reception_time = now,
					      .expires_at = {INT64_MAX},
					      .slot_ref = NONE,
					      .match_slot = (uint16_t)i->owner,
					      .change = APUS_DP_DISPOSE};

	if ((i->state == APUS_STATE_DISPOSED || !i->ever_stored) &&
	    apus_dp_instance_cold(&h->instances, i)->kept == NONE && apus_dp_history_reserve(h))
		keep(h, i, &record, NULL);
}

/* Overwrites the writer's previous value, which is the usual case. Returns false if there is none. */
static bool try_replace(struct apus_dp_inbox *inbox, const struct apus_dp_arrival *a,
			struct apus_dp_instance_cold *c, bool is_shown, struct apus_mono now)
{
	struct apus_dp_history *h = &inbox->history;
	uint32_t idx = c->kept;
	struct apus_dp_sample *e;

	while (idx != NONE && h->entries[idx].record.match_slot != a->match_slot)
		idx = h->entries[idx].next;
	if (idx == NONE || a->marks || a->slot_ref == NONE)
		return false;
	e = &h->entries[idx];
	if (!e->valid_data)
		return false;
	inbox->options.retain(h->options.release_context, a->slot_ref);
	h->options.release(h->options.release_context, e->record.slot_ref);
	apus_dp_inbox_fill(inbox, a, now, apus_dp_inbox_expiry(inbox, a, now), &e->record);
	e->has_extra = false;
	if (is_shown || c->kept_current == idx)
		c->kept_current = is_shown ? idx : NONE;
	return true;
}

void apus_dp_last_value_update(struct apus_dp_inbox *inbox, const struct apus_dp_arrival *a,
			       struct apus_dp_instance *i, struct apus_mono now,
			       struct apus_dp_admission *out)
{
	struct apus_dp_history *h = &inbox->history;
	const bool is_shown =
		out->result != APUS_DP_REJECTED_FILTER && out->result != APUS_DP_REJECTED_OWNERSHIP;
	struct apus_dp_record record;
	uint32_t idx;

	if (i && a->change)
		change_state(inbox, a, i, now);
	if (a->change ||
	    (i && try_replace(inbox, a, apus_dp_instance_cold(&h->instances, i), is_shown, now)))
		return;
	if (!i)
		i = apus_dp_instances_insert(&h->instances, a->key, a->key_bytes);
	/* Under shared ownership the latest sample of any writer is the value. */
	if (i && !remove_kept(h, i, inbox->options.exclusive ? a->match_slot : NONE))
		remove_kept(h, i, DEPARTED);
	if (!i || a->slot_ref == NONE || !apus_dp_history_reserve(h)) {
		out->refusal = i ? APUS_DP_REFUSED_SLOTS : APUS_DP_REFUSED_INSTANCES;
		return;
	}
	record = apus_dp_inbox_record(inbox, a, now, apus_dp_inbox_expiry(inbox, a, now));
	idx = keep(h, i, &record, a->marks);
	inbox->options.retain(h->options.release_context, a->slot_ref);
	if (is_shown)
		apus_dp_instance_cold(&h->instances, i)->kept_current = idx;
}

/* The kept value of the strongest writer, unless a stronger one owns the instance; or NONE. */
static uint32_t value_of(const struct apus_dp_inbox *inbox, const struct apus_dp_instance *i)
{
	const struct apus_dp_sample *all = inbox->history.entries;
	const struct apus_dp_peer *peers = inbox->peers.peers;
	const struct apus_dp_instance_cold *c = apus_dp_instance_cold(&inbox->history.instances, i);
	uint32_t best = NONE, slot = i->owner;

	for (uint32_t idx = c->kept; idx != NONE; idx = all[idx].next) {
		uint32_t own = all[idx].record.match_slot;

		/* A writer that has unregistered owns nothing, so its dispose counts only if no other writer has a value. */
		if (all[idx].record.change & APUS_DP_UNREGISTER) {
			best = slot == NONE ? idx : best;
			continue;
		}
		if (slot == NONE || own == slot ||
		    (own != DEPARTED && apus_dp_peer_stronger(&peers[own], &peers[slot]))) {
			best = idx;
			slot = own;
		}
	}
	return best;
}

void apus_dp_last_value_restore(struct apus_dp_inbox *inbox, struct apus_dp_instance *i,
				struct apus_mono now)
{
	struct apus_dp_history *h = &inbox->history;
	struct apus_dp_instance_cold *c = apus_dp_instance_cold(&h->instances, i);
	uint32_t idx = value_of(inbox, i);
	struct apus_dp_record record;
	enum apus_dp_refusal why;

	if (idx == NONE)
		return;
	record = h->entries[idx].record;
	if (!h->entries[idx].valid_data) {
		i->owner = record.match_slot;
		record.reception_time = now;
		c->kept_current = idx;
		inbox->lapsed += apus_dp_history_change(h, i, &record, NULL);
		return;
	}
	if (!inbox->options.passes(h->options.release_context, &h->entries[idx])) {
		if (c->kept_current == idx)
			c->kept_current = NONE;
		return;
	}
	if (c->kept_current == idx || !apus_mono_before(now, record.expires_at) ||
	    !apus_dp_history_in_order(h, i, &record, true))
		return;
	if ((why = apus_dp_history_room(h, i, 0)) || !apus_dp_history_reserve(h)) {
		apus_counter_add(&inbox->counters.refusals[why ? why : APUS_DP_REFUSED_SLOTS], 1);
		inbox->counters.rejected++;
		return;
	}
	if (record.match_slot == DEPARTED && !i->writers) {
		record.match_slot = 0; /* any slot will do to leave the instance without writers */
		record.change = APUS_DP_UNREGISTER;
	} else if (record.match_slot != DEPARTED && inbox->options.exclusive) {
		i->owner = record.match_slot;
	}
	c->kept_current = idx;
	record.filter_generation = inbox->filter_generation;
	inbox->options.retain(h->options.release_context, record.slot_ref);
	idx = apus_dp_history_withhold(h, i, &record,
				       &apus_dp_history_extra(h, &h->entries[idx])->marks);
	inbox->lapsed += apus_dp_inbox_release(inbox, idx, now);
	apus_counter_add(&inbox->counters.restored, 1);
}

void apus_dp_last_value_depart(struct apus_dp_inbox *inbox, struct apus_dp_instance *i,
			       const struct apus_dp_event *event)
{
	struct apus_dp_sample *all = inbox->history.entries;
	const uint32_t idx = apus_dp_instance_cold(&inbox->history.instances, i)->kept;

	if (event->is_stored && idx != NONE && all[idx].next == NONE &&
	    all[idx].record.match_slot == event->slot && i->owner == NONE)
		all[idx].record.match_slot = DEPARTED;
	remove_kept(&inbox->history, i, event->slot);
	fall_back(inbox, i, event->at);
}
