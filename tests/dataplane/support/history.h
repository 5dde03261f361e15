/* SPDX-License-Identifier: Apache-2.0 */
/* What a reader does around its history, for tests and benchmarks that have no reader. */
#ifndef APUS_TESTS_DATAPLANE_HISTORY_H
#define APUS_TESTS_DATAPLANE_HISTORY_H

#include "dataplane/rhc/admit.h"

#include <stdlib.h>

/* What history_store() has displaced since history_init(). */
static struct history_displaced {
	uint64_t all;
	struct apus_counter unread;
} history_displaced;

/** Returns 0 if the options are out of range. */
static inline size_t history_bytes(const struct apus_dp_history_options *o)
{
	struct apus_shm_arena arena = {0};
	struct apus_dp_history h;

	return apus_dp_history_init(&h, o, false, &arena) ? arena.used_bytes : 0;
}

/** Returns the memory, which the caller frees. */
static inline void *history_init(struct apus_dp_history *h, const struct apus_dp_history_options *o)
{
	struct apus_shm_arena arena = {.base = calloc(1, history_bytes(o))};

	if (!arena.base || !apus_dp_history_init(h, o, false, &arena))
		abort();
	memset(&history_displaced, 0, sizeof(history_displaced));
	return arena.base;
}

/** Stores a sample that has room. Returns true if it has displaced another. */
static inline bool history_store(struct apus_dp_history *h, struct apus_dp_instance *i,
				 const struct apus_dp_record *record)
{
	uint32_t idx;
	bool displaces;

	if (!apus_dp_history_reserve(h))
		abort();
	idx = apus_dp_history_new_entry(h, NULL);
	h->entries[idx].record = *record;
	h->any_expires |= record->expires_at.ns != INT64_MAX;
	apus_dp_history_tick(h, record->reception_time);
	displaces = apus_dp_history_store(h, i, idx, false, h->options.by_source,
					  &history_displaced.unread);
	history_displaced.all += displaces;
	return displaces;
}

static inline bool history_change(struct apus_dp_history *h, struct apus_dp_instance *i,
				  struct apus_dp_record record, enum apus_dp_change change)
{
	record.change = change;
	return apus_dp_history_change(h, i, &record, NULL);
}

/* The samples on loan from the one history of a test. They hold their slots, as a reader's loans do. */
static struct {
	void (*release)(void *context, uintptr_t slot_ref); /* the test's own */
	uint32_t used;
	struct history_lent {
		struct apus_dp_sample entry;
		uint32_t loans;
		bool owns_slot;
	} at[1024];
} history_lent;

static inline void history_release(void *context, uintptr_t slot_ref)
{
	for (struct history_lent *l = history_lent.at; l < history_lent.at + history_lent.used; l++)
		if (l->loans && !l->owns_slot && l->entry.record.slot_ref == slot_ref) {
			l->owns_slot = true;
			return;
		}
	history_lent.release(context, slot_ref);
}

/* Returns a token, which all loans of one entry share. */
static inline uint32_t history_hold(struct apus_dp_history *h, const struct apus_dp_sample *e,
				    bool take)
{
	uint32_t token;

	if (h->options.release != history_release) {
		history_lent.release = h->options.release;
		history_lent.used = 0;
		h->options.release = history_release;
	}
	token = history_lent.used;
	for (uint32_t k = 0; k < history_lent.used; k++) {
		if (history_lent.at[k].loans && history_lent.at[k].entry.stamp != e->stamp)
			continue;
		token = k;
		if (history_lent.at[k].loans)
			break;
	}
	assert(token < APUS_ARRAY_LENGTH(history_lent.at));
	if (token == history_lent.used)
		history_lent.at[history_lent.used++].loans = 0;
	history_lent.at[token] =
		(struct history_lent){*e, history_lent.at[token].loans + 1, take && e->valid_data};
	return token;
}

struct history_loan {
	uint32_t token;
	uint32_t unfinished_idx;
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
		struct apus_dp_instance *i = apus_dp_history_instance(h, e);
		const uint32_t token = history_hold(h, e, take);

		out[count] = (struct history_loan){.token = token,
						   .entry = &history_lent.at[token].entry,
						   .generations =
							   apus_dp_history_extra(h, e)->generations,
						   .instance = apus_dp_history_handle(i),
						   .instance_state = apus_dp_history_state_of(h, e),
						   .read_before = e->read,
						   .view_new = i->view_new};
		out[count++].unfinished_idx =
			apus_dp_walk_lend(h, &walk, i, idx) ? idx : APUS_DP_NONE;
	}
	for (uint32_t n = 0; n < count; n++) {
		struct apus_sample_info info = {0};

		if (out[n].unfinished_idx != APUS_DP_NONE)
			apus_dp_walk_finish(h, &walk, out[n].unfinished_idx, &info);
		out[n].sample_rank = info.sample_rank;
		out[n].generation_rank = info.generation_rank;
		out[n].absolute_generation_rank = info.absolute_generation_rank;
	}
	if (APUS_INVARIANTS)
		apus_dp_history_check(h);
	return (int)count;
}

/** True if an access with this select (NULL: all) would return something. */
static inline bool history_available(struct apus_dp_history *h, const struct apus_dp_select *select,
				     struct apus_mono now)
{
	struct apus_dp_walk walk = apus_dp_walk_begin(h, select, false, now);

	return apus_dp_walk_next(h, &walk) != APUS_DP_NONE;
}

/** Ends a loan. Returns 0, or APUS_EINVAL if the entry is not on loan. */
static inline int history_return(struct apus_dp_history *h, uint32_t token)
{
	struct history_lent *l;

	if (token >= history_lent.used || history_lent.at[token].loans == 0)
		return APUS_EINVAL;
	l = &history_lent.at[token];
	if (--l->loans == 0 && l->owns_slot)
		history_lent.release(h->options.release_context, l->entry.record.slot_ref);
	apus_dp_history_unref(h, apus_dp_history_instance(h, &l->entry));
	return 0;
}

/** Ends the loans, and then the history. */
static inline void history_fini(struct apus_dp_history *h)
{
	for (uint32_t token = 0; h->loan_count;)
		token += history_return(h, token) != 0;
	apus_dp_history_fini(h);
}

static inline uint64_t history_deadlines_missed(struct apus_dp_history *h, struct apus_mono now)
{
	return apus_dp_deadlines_missed(&h->instances.deadlines, now, NULL);
}

/** Unregisters a writer from all instances. Returns how many changed state. */
static inline uint32_t history_writer_gone(struct apus_dp_history *h,
					   const struct apus_dp_record *record)
{
	uint32_t changed = 0;

	for (uint32_t idx = 0; idx < h->instances.keys.used; idx++)
		if (h->instances.items[idx].handle)
			changed += history_change(h, &h->instances.items[idx], *record,
						  APUS_DP_UNREGISTER);
	return changed;
}

/** Applies a filter to all entries. Returns how many were removed. */
static inline uint32_t history_prune(struct apus_dp_history *h, apus_dp_keep_fn *keep,
				     void *context)
{
	uint32_t pruned = 0;

	for (uint32_t idx = h->first, next; idx != APUS_DP_NONE; idx = next) {
		next = h->entries[idx].next;
		if (!h->entries[idx].valid_data || keep(context, &h->entries[idx]))
			continue;
		apus_dp_history_remove(h, idx);
		pruned++;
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
