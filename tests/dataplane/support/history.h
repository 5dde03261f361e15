/* SPDX-License-Identifier: Apache-2.0 */
/* What a reader does around its history, for tests and benchmarks that have no reader. */
#ifndef APUS_TESTS_DATAPLANE_HISTORY_H
#define APUS_TESTS_DATAPLANE_HISTORY_H

#include "dataplane/rhc/admit.h"

struct history_loan {
	uint32_t entry_idx;
	const struct apus_dp_sample *entry;
	struct apus_dp_generations generations;
	apus_instance instance;
	uint8_t instance_state;
	bool read_before, view_new;
	int32_t sample_rank, generation_rank, absolute_generation_rank;
};

/** Reads or takes up to `max` entries. Returns how many, or APUS_ELIMIT at max_loans. */
static inline int history_access(struct apus_dp_history *h, const struct apus_dp_select *select,
				 bool take, struct apus_mono now, struct history_loan *out,
				 uint32_t max)
{
	struct apus_dp_walk walk = apus_dp_walk_begin(h, select, take, now);
	uint32_t count = 0, idx;

	if (h->loan_count >= h->options.max_loans)
		return APUS_ELIMIT;
	while (count < max && h->loan_count < h->options.max_loans &&
	       (idx = apus_dp_walk_next(h, &walk)) != APUS_DP_NONE) {
		struct apus_dp_sample *e = &h->entries[idx];
		const struct apus_dp_instance *i = apus_dp_history_instance(h, e);

		out[count++] = (struct history_loan){
			.entry_idx = idx,
			.entry = e,
			.generations = apus_dp_history_extra(h, e)->generations,
			.instance = apus_dp_history_handle(i),
			.instance_state = i->state,
			.read_before = e->read,
			.view_new = i->view_new};
		apus_dp_history_lend(h, e);
	}
	for (uint32_t n = 0; n < count; n++) {
		struct apus_dp_ranks ranks = apus_dp_walk_finish(h, &walk, out[n].entry_idx);

		out[n].sample_rank = ranks.sample;
		out[n].generation_rank = ranks.generation;
		out[n].absolute_generation_rank = ranks.absolute_generation;
	}
	return (int)count;
}

/** Ends a loan. Returns 0, or APUS_EINVAL if the entry is not on loan. */
static inline int history_return(struct apus_dp_history *h, uint32_t idx)
{
	if (idx >= h->entries_used || h->entries[idx].loans == 0)
		return APUS_EINVAL;
	apus_dp_history_return(h, idx);
	return 0;
}

/** Unregisters a writer from all instances. Returns how many changed state. */
static inline uint32_t history_writer_gone(struct apus_dp_history *h,
					   const struct apus_dp_record *record)
{
	uint32_t changed = 0;

	for (uint32_t idx = 0; idx < h->instances.keys.used; idx++)
		if (h->instances.items[idx].handle)
			changed += apus_dp_history_unregister(h, &h->instances.items[idx], record);
	return changed;
}

/** Applies a filter to all entries. Returns how many were removed. */
static inline uint32_t history_prune(struct apus_dp_history *h, apus_dp_keep_fn *keep,
				     void *context, uint64_t generation)
{
	uint32_t pruned = 0;

	for (uint32_t idx = h->first, next; idx != APUS_DP_NONE; idx = next) {
		next = h->entries[idx].next;
		pruned += apus_dp_history_prune(h, idx, keep, context, generation);
	}
	return pruned;
}

/** Admits an arrival whose payload is in `slot_ref`, and releases a slot that was not kept. */
static inline enum apus_dp_admit_result admit_in_slot(struct apus_dp_inbox *inbox,
						      struct apus_dp_arrival a, uintptr_t slot_ref,
						      struct apus_mono now,
						      struct apus_dp_admission *out)
{
	const struct apus_dp_history_options *o = &inbox->history.options;

	a.slot_ref = slot_ref;
	apus_dp_admit(inbox, &a, now, out);
	if (!out->keeps_slot && slot_ref != APUS_DP_NONE)
		o->release(o->release_context, slot_ref);
	return out->result;
}

#endif
