/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of a reader history cache. */
#include "dataplane/rhc/history.h"

#define NONE APUS_DP_NONE

static bool is_notice(const struct apus_dp_history *h, uint32_t idx)
{
	const struct apus_dp_instance *i = apus_dp_history_instance(h, &h->entries[idx]);

	return i->has_invalid && idx == i->last;
}

/* The list by reception is doubly linked, and has exactly the entries that the history counts. */
static void check_order(const struct apus_dp_history *h)
{
	uint32_t samples = 0, invalid = 0, prev = NONE;

	for (uint32_t idx = h->first; idx != NONE; prev = idx, idx = h->entries[idx].next) {
		const struct apus_dp_sample *e = &h->entries[idx];

		apus_invariant(e->place == APUS_DP_ENTRY_STORED && e->prev == prev);
		apus_invariant(e->valid_data == (e->record.slot_ref != NONE));
		apus_invariant(h->any_expires || e->record.expires_at.ns == INT64_MAX);
		apus_invariant(e->stamp <= *h->stamp);
		apus_invariant(prev == NONE || h->options.by_source ||
			       h->entries[prev].stamp < e->stamp);
		samples += !is_notice(h, idx);
		invalid += is_notice(h, idx);
	}
	apus_invariant(h->last == prev && h->sample_count == samples &&
		       h->invalid_count == invalid);
	apus_invariant(samples + h->withheld_count <= h->options.max_samples);
}

/* A class of the index is in the order of arrival. Returns the length of the list. */
static uint32_t check_state_list(const struct apus_dp_history *h, unsigned k)
{
	const struct apus_dp_state_index *x = &h->index;
	uint32_t count = 0, prev = NONE;

	for (uint32_t idx = x->lists[k].first; idx != NONE; prev = idx, idx = x->links[idx].next) {
		apus_invariant(x->list_of[idx] == k && x->links[idx].prev == prev);
		apus_invariant(prev == NONE || k >= APUS_DP_STATE_CLASSES ||
			       h->entries[prev].stamp < h->entries[idx].stamp);
		count++;
	}
	apus_invariant(x->lists[k].last == prev && x->lists[k].count == count);
	apus_invariant((x->filled >> k & 1) == (count != 0));
	return count;
}

/* Each entry is free, withheld or in the history. The index has those in the history. */
static void check_entries(const struct apus_dp_history *h)
{
	const uint32_t listed = h->sample_count + h->invalid_count;
	uint32_t unused = 0, withheld = 0, indexed = 0;

	for (uint32_t idx = h->free_first; idx != NONE; idx = h->entries[idx].next, unused++)
		apus_invariant(h->entries[idx].place == APUS_DP_ENTRY_FREE &&
			       unused < h->entries_used);
	for (uint32_t idx = 0; idx < h->entries_used; idx++)
		withheld += h->entries[idx].place == APUS_DP_ENTRY_WITHHELD;
	apus_invariant(unused + withheld + listed == h->entries_used);
	apus_invariant(h->withheld_count <= withheld && h->entries_used <= h->entry_count);
	for (unsigned k = 0; h->is_indexed && k < APUS_DP_STATE_LISTS; k++)
		indexed += check_state_list(h, k);
	apus_invariant(indexed == (h->is_indexed ? listed : 0));
}

/* Each list by related identity is doubly linked, and in the order of arrival. */
static void check_related(const struct apus_dp_history *h)
{
	const struct apus_dp_links *links = h->related.links;

	for (uint32_t idx = h->first; h->related.is_on && idx != NONE; idx = h->entries[idx].next) {
		const apus_seq seq = apus_dp_history_extra(h, &h->entries[idx])->marks.related_seq;
		uint32_t next;

		if (!seq || apus_wire_is_original(seq))
			continue;
		next = links[idx].next;
		apus_invariant(h->entries[links[idx].prev].place == APUS_DP_ENTRY_STORED);
		apus_invariant(next == NONE || (links[next].prev == idx &&
						h->entries[idx].stamp < h->entries[next].stamp));
	}
}

/* Returns the number of its entries that count against max_samples. */
static uint32_t check_instance(const struct apus_dp_history *h, const struct apus_dp_instance *i)
{
	const struct apus_dp_instances *t = &h->instances;
	const uint32_t own = apus_dp_instance_idx(i);
	uint32_t samples = 0, counted = 0, prev = NONE;

	for (uint32_t idx = i->first; idx != NONE;
	     prev = idx, idx = h->entries[idx].instance_next) {
		const struct apus_dp_sample *e = &h->entries[idx];

		apus_invariant(e->place == APUS_DP_ENTRY_STORED && e->instance_idx == own &&
			       e->instance_prev == prev);
		apus_invariant(is_notice(h, idx) ? !e->valid_data
						 : e->valid_data || apus_dp_history_is_kept_dispose(
									    h, &e->record));
		counted += !is_notice(h, idx);
		samples += e->valid_data;
	}
	apus_invariant(i->last == prev && i->sample_count == samples && i->selected == 0);
	apus_invariant(samples <= (h->options.keep_all ? h->options.max_samples_per_instance
						       : h->options.depth));
	apus_invariant(!i->has_invalid || i->state != APUS_STATE_ALIVE);
	apus_invariant(!apus_dp_instance_is_in(i, APUS_DP_PURGE) || i->state != APUS_STATE_ALIVE);
	apus_invariant(!i->has_cold || t->cold[own].waiting == NONE ||
		       (apus_dp_instance_is_in(i, APUS_DP_LATE) && i->refs));
	apus_invariant(i->ever_stored || i->first == NONE);
	apus_invariant(apus_dp_instance_is_in(i, APUS_DP_IDLE) ==
		       (i->first == NONE && i->refs == 0 &&
			(i->writers == 0 || i->state == APUS_STATE_DISPOSED)));
	apus_invariant((uint8_t)(t->epoch - i->epoch) < APUS_DP_EVENTS_MAX + t->event_count);
	apus_invariant(!h->is_indexed || (t->occupied[own / 64] >> own % 64 & 1) == (prev != NONE));
	apus_invariant(apus_dp_instances_find(t, apus_dp_instances_key(t, i), i->key_bytes) == i);
	return counted;
}

void apus_dp_history_check(struct apus_dp_history *h)
{
	const struct apus_dp_instances *t = &h->instances;
	uint32_t instances = 0, samples = 0, idle = 0, refs = 0;

	/* A larger history is checked less often, so the cost of a call is constant on average. */
	if (++h->unchecked < h->entries_used + t->keys.used)
		return;
	h->unchecked = 0;
	check_order(h);
	check_entries(h);
	check_related(h);
	for (const struct apus_dp_instance *i = t->items; i < t->items + t->keys.used; i++) {
		if (!i->handle)
			continue;
		samples += check_instance(h, i);
		instances++;
		idle += apus_dp_instance_is_in(i, APUS_DP_IDLE);
		refs += i->refs;
	}
	apus_invariant(instances == t->keys.count && instances <= t->options.capacity);
	apus_invariant(samples == h->sample_count && idle == t->lists[APUS_DP_IDLE].count);
	apus_invariant(refs >= h->loan_count + h->withheld_count);
	apus_invariant(h->loan_count <= h->options.max_loans);
}
