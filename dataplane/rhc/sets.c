/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Coherent sets (DDS 1.4 §2.2.3.6, RTPS 2.5 §8.7.5). A sample of a set passes admission when it
 * arrives and is then withheld: its entry stands in the set's own list, counts against max_samples
 * and has a reference to its instance. The sample becomes visible with the rest of its set, or never.
 *
 * A writer has one open set at a time. The set ends with a marker, or with any change that is not
 * in it. At group scope it then waits for the publisher's other writers (reader/group.h). A set is
 * broken if one of its samples was lost, if it began before the match, or if it cannot fit even an
 * empty history. The reader drops what came of a broken set and rejects the rest.
 */
#include "dataplane/rhc/steps.h"

#define NONE APUS_DP_NONE

static void append(struct apus_dp_history *h, struct apus_dp_set *set, uint32_t idx)
{
	const struct apus_dp_sample *e = &h->entries[idx];

	*(set->count++ ? &h->entries[set->tail].next : &set->head) = idx;
	set->tail = idx;
	h->withheld_count++;
	apus_dp_instance_cold(&h->instances, apus_dp_history_instance(h, e))->withheld_count +=
		e->valid_data;
}

/* Takes the first entry out of a set, and returns its index. */
static uint32_t take_first(struct apus_dp_history *h, struct apus_dp_set *set)
{
	const uint32_t idx = set->head;

	set->head = h->entries[idx].next;
	set->count--;
	h->withheld_count--;
	h->instances.cold[h->entries[idx].instance_idx].withheld_count -=
		h->entries[idx].valid_data;
	return idx;
}

static void break_set(struct apus_dp_inbox *inbox, struct apus_dp_set *set)
{
	set->broken = true;
	while (set->count) {
		const uint32_t idx = take_first(&inbox->history, set);

		apus_dp_count_loss(&inbox->counters, APUS_DP_LOST_WITH_SET,
				   inbox->history.entries[idx].valid_data);
		apus_dp_history_remove(&inbox->history, idx);
	}
}

/* True if a stronger writer has taken the instance over while the set was withheld. */
static bool is_displaced(const struct apus_dp_inbox *inbox, const struct apus_dp_instance *i,
			 uint32_t slot)
{
	const struct apus_dp_peer *peers = inbox->peers.peers;

	return inbox->options.exclusive && i->owner != NONE && i->owner != slot &&
	       apus_dp_peer_stronger(&peers[i->owner], &peers[slot]);
}

/* Makes the first withheld change visible. Its room was reserved when it came. */
static bool release_first(struct apus_dp_inbox *inbox, struct apus_dp_set *set,
			  struct apus_mono now)
{
	struct apus_dp_history *h = &inbox->history;
	const struct apus_dp_sample e = h->entries[set->head];
	/* The entry has a reference to its instance. */
	struct apus_dp_instance *i = apus_dp_inbox_current(inbox, apus_dp_history_instance(h, &e));
	const bool is_late = is_displaced(inbox, i, e.record.match_slot);

	/* Only the owner writes or disposes, but every writer ends its own registration. */
	if (is_late)
		h->entries[set->head].record.change &= (uint8_t)~APUS_DP_DISPOSE;
	if ((is_late && (e.valid_data || e.record.change == APUS_DP_DISPOSE)) ||
	    !apus_dp_history_in_order(h, i, &e.record, e.valid_data)) {
		apus_dp_history_remove(h, take_first(h, set));
		return false;
	}
	if (e.valid_data)
		apus_dp_peer_assert(&inbox->peers, &inbox->peers.peers[e.record.match_slot], now);
	return apus_dp_inbox_release(inbox, take_first(h, set), now);
}

bool apus_dp_inbox_settle_set(struct apus_dp_inbox *inbox, uint32_t slot, struct apus_mono now)
{
	struct apus_dp_set *set = &inbox->sets[slot];
	bool available = false;

	if (set->broken)
		break_set(inbox, set);
	while (set->count)
		available |= release_first(inbox, set, now);
	apus_counter_add(
		set->broken ? &inbox->counters.sets_dropped : &inbox->counters.sets_released, 1);
	*set = (struct apus_dp_set){0};
	return available;
}

void apus_dp_sets_abandon(struct apus_dp_inbox *inbox, uint32_t slot, struct apus_mono now)
{
	if (!inbox->sets || inbox->sets[slot].first == 0)
		return;
	inbox->sets[slot].broken = true;
	apus_dp_inbox_settle_set(inbox, slot, now);
}

bool apus_dp_inbox_end_set(struct apus_dp_inbox *inbox, uint32_t slot, bool lost,
			   struct apus_mono now, bool *available_out)
{
	struct apus_dp_set *set = &inbox->sets[slot];

	if (set->first == 0)
		return true;
	if (lost && !set->ended)
		break_set(inbox, set);
	set->ended = true;
	if (inbox->options.group_end &&
	    !inbox->options.group_end(inbox->history.options.release_context, slot, now))
		return false;
	if (set->first) /* the group may have settled it already */
		*available_out |= apus_dp_inbox_settle_set(inbox, slot, now);
	return true;
}

enum apus_dp_admit_result apus_dp_sets_follow(struct apus_dp_inbox *inbox,
					      const struct apus_dp_arrival *a, struct apus_mono now,
					      struct apus_dp_admission *out)
{
	struct apus_dp_set *set = &inbox->sets[a->match_slot];
	apus_seq first = a->marks ? a->marks->coherent_seq : 0;

	if (set->first && set->first == first && !set->ended) {
		/* A first sample that was refused comes again. Losses before it are not the set's. */
		if (a->lost && a->seq != first)
			break_set(inbox, set);
	} else {
		if (!apus_dp_inbox_end_set(inbox, a->match_slot, a->lost, now, &out->available)) {
			if (a->reliable)
				return APUS_DP_REFUSED;
			apus_dp_sets_abandon(inbox, a->match_slot, now);
		}
		if (first <= 0)
			return APUS_DP_STORED;
		set->first = first;
		set->group = a->marks->group_coherent_seq;
		set->broken = first > a->seq || first < a->began || (a->lost && a->seq > first);
	}
	if (!set->broken)
		return APUS_DP_STORED;
	apus_dp_count_loss(&inbox->counters, APUS_DP_LOST_WITH_SET, a->has_data);
	return APUS_DP_REJECTED_SET;
}

static enum apus_dp_refusal room(struct apus_dp_history *h, const struct apus_dp_arrival *a,
				 const struct apus_dp_instance *i)
{
	if (!i && !apus_dp_instances_room(&h->instances, a->key_bytes))
		return APUS_DP_REFUSED_INSTANCES;
	if (apus_dp_history_is_full(h, i))
		return APUS_DP_REFUSED_SAMPLES;
	if (h->options.keep_all && a->has_data && i &&
	    i->sample_count + apus_dp_instance_cold(&h->instances, i)->withheld_count >=
		    h->options.max_samples_per_instance)
		return APUS_DP_REFUSED_PER_INSTANCE;
	if ((a->has_data && a->slot_ref == NONE) || !apus_dp_history_reserve(h))
		return APUS_DP_REFUSED_SLOTS;
	return APUS_DP_REFUSED_NOT;
}

enum apus_dp_admit_result apus_dp_sets_withhold(struct apus_dp_inbox *inbox,
						const struct apus_dp_arrival *a,
						struct apus_dp_instance *instance,
						const struct apus_dp_record *record,
						struct apus_dp_admission *out)
{
	struct apus_dp_history *h = &inbox->history;
	struct apus_dp_set *set = &inbox->sets[a->match_slot];
	enum apus_dp_refusal why = room(h, a, instance);

	if (why) {
		/* Room comes only if the application has something to take or to return. */
		if (a->reliable && apus_dp_history_may_empty(h))
			return apus_dp_inbox_refuse(inbox, a, why, out);
		break_set(inbox, set);
		apus_dp_count_loss(&inbox->counters, APUS_DP_LOST_WITH_SET, a->has_data);
		out->refusal = why;
		return APUS_DP_REJECTED_SET;
	}
	if (!instance)
		instance = apus_dp_instances_insert(&h->instances, a->key, a->key_bytes);
	apus_dp_history_tick(h, record->reception_time);
	append(h, set, apus_dp_history_withhold(h, instance, record, a->marks));
	out->keeps_slot = a->has_data;
	return APUS_DP_WITHHELD;
}

void apus_dp_sets_prune(struct apus_dp_inbox *inbox)
{
	for (uint32_t slot = 0; inbox->sets && slot < inbox->peers.capacity; slot++)
		for (uint32_t left = inbox->sets[slot].count; left; left--) {
			const uint32_t idx = take_first(&inbox->history, &inbox->sets[slot]);

			if (apus_dp_inbox_prunes(inbox, idx))
				apus_dp_history_remove(&inbox->history, idx);
			else
				append(&inbox->history, &inbox->sets[slot], idx);
		}
}
