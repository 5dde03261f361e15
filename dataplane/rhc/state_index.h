/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An index of a history's entries by state, so that a read or take with state masks visits only
 * the entries that it may return.
 *
 * The instance state, the view state and the sample state put each entry into one of 12 classes.
 * Each class is a list. An entry that changes class goes to the end of its new list, and a list is
 * sorted by arrival only when an access needs it. The first access with a mask or by next instance
 * switches the index on. Until then it costs one branch a sample.
 */
#ifndef APUS_DATAPLANE_RHC_STATE_INDEX_H
#define APUS_DATAPLANE_RHC_STATE_INDEX_H

#include "dataplane/rhc/instance.h"

#define APUS_DP_STATE_CLASSES 12

struct apus_dp_history;
struct apus_dp_select;

struct apus_dp_state_index {
	struct apus_dp_links *links; /* by entry */
	uint8_t *class_of;           /* by entry */
	uint16_t unsorted;           /* mask of classes */
	uint16_t walking;            /* mask of the classes of the present access */
	struct apus_dp_state_class {
		uint32_t first, last, count;
		uint32_t cursor; /* the next entry of the present access */
	} classes[APUS_DP_STATE_CLASSES];
};

/** The first bit from `k` on that is set, or that is not; `end` if there is none. */
static inline uint32_t apus_dp_find_bit(const uint64_t *bits, uint32_t k, uint32_t end, bool is_set)
{
	for (; k < end; k = (k | 63) + 1) {
		const uint64_t word = (is_set ? bits[k / 64] : ~bits[k / 64]) >> k % 64;

		if (word)
			return (uint32_t)apus_seq_min(k + (uint32_t)__builtin_ctzll(word), end);
	}
	return end;
}

/** An entry has entered the history, or has left it. The index is on. */
void apus_dp_index_add(struct apus_dp_history *h, uint32_t idx);
void apus_dp_index_remove(struct apus_dp_history *h, uint32_t idx);
/** The sample state of an entry may have changed. The index is on. */
void apus_dp_index_update(struct apus_dp_history *h, uint32_t idx);
/** The instance state or the view state may have changed. The index may be off. */
void apus_dp_index_update_instance(struct apus_dp_history *h, const struct apus_dp_instance *i);

/** Begins an access by the masks of `select`. Returns false if the list of all entries is the
 *  shorter way. */
bool apus_dp_index_begin(struct apus_dp_history *h, const struct apus_dp_select *select);
/** The next entry of that access by arrival, or APUS_DP_NONE. */
uint32_t apus_dp_index_next(struct apus_dp_history *h);
/** The lowest instance index from `idx` on that may have an entry for `select`, or APUS_DP_NONE. */
uint32_t apus_dp_index_next_instance(struct apus_dp_history *h, const struct apus_dp_select *select,
				     uint32_t idx);

#endif
