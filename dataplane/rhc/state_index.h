/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An index of a history's entries by state, so that a read or take with state masks visits only
 * the entries that it may return.
 *
 * The instance state, the view state and the sample state put each entry into one of 12 classes.
 * Each class is a list by arrival. An entry that does not belong at its end waits in a second list until
 * an access needs the class. The first access with a mask or by next instance switches the index on.
 * Until then it costs one branch a sample.
 *
 * One of every APUS_DP_POST_SPACING entries is a *post*. The posts of a class form a treap by stamp, so
 * finding a place in the class takes O(log n) steps, and most entries pay nothing for the tree.
 */
#ifndef APUS_DATAPLANE_RHC_STATE_INDEX_H
#define APUS_DATAPLANE_RHC_STATE_INDEX_H

#include "dataplane/rhc/instance.h"

#define APUS_DP_STATE_CLASSES 12
/** The classes, and then the waiting list of each. */
#define APUS_DP_STATE_LISTS  (2 * APUS_DP_STATE_CLASSES)
#define APUS_DP_POST_SPACING 16

struct apus_dp_history;
struct apus_dp_select;
struct apus_dp_watched;

struct apus_dp_state_index {
	struct apus_dp_links *links; /* by entry */
	uint8_t *list_of;            /* by entry */
	struct apus_dp_links
		*posts; /* the older and the newer subtree, by entry / APUS_DP_POST_SPACING */
	struct apus_dp_watched *watched; /* see apus_dp_index_report_to(); or NULL */
	uint32_t filled;                 /* mask of the lists that have entries */
	uint32_t walking;                /* mask of the lists of the present access */
	struct apus_dp_state_list {
		uint32_t first, last, count;
		uint32_t cursor; /* the next entry of the present access */
		uint32_t root;   /* of the posts */
	} lists[APUS_DP_STATE_LISTS];
	uint64_t gains[7]; /* entries that have changed to each instance, view and sample state */
};

/** How far the accesses with one constant select have found nothing. Zero-initialise. */
struct apus_dp_select_mark {
	uint64_t stamp; /* no entry up to this one is selected, */
	uint64_t gains; /* until an entry changes to a selected state */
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

/** Adds all entries to an index that is off. */
void apus_dp_index_switch_on(struct apus_dp_history *h);
/** An entry has entered the history, or has left it. The index is on. */
void apus_dp_index_add(struct apus_dp_history *h, uint32_t idx);
void apus_dp_index_remove(struct apus_dp_history *h, uint32_t idx);
/** The sample state of an entry may have changed. The index is on. */
void apus_dp_index_update(struct apus_dp_history *h, uint32_t idx);
/** The instance state or the view state may have changed. The index may be off. */
void apus_dp_index_update_instance(struct apus_dp_history *h, const struct apus_dp_instance *i);

/** Switches the index on. From now on, an entry that arrives or changes state fires the watches whose key
 *  is the lower half of its instance's handle. */
void apus_dp_index_report_to(struct apus_dp_history *h, struct apus_dp_watched *watched);
/** Fires those watches again for the entries that have arrived after `stamp`. */
void apus_dp_index_report_after(struct apus_dp_history *h, uint64_t stamp);

/** Begins an access by the masks of `select`, and moves its bookmark up to the first selected entry.
 *  Returns false if the index can skip nothing. */
bool apus_dp_index_begin(struct apus_dp_history *h, const struct apus_dp_select *select);
/** The next entry of that access by arrival, or APUS_DP_NONE. */
uint32_t apus_dp_index_next(struct apus_dp_history *h);
/** The lowest instance index from `idx` on that may have an entry for `select`, or APUS_DP_NONE. */
uint32_t apus_dp_index_next_instance(struct apus_dp_history *h, const struct apus_dp_select *select,
				     uint32_t idx);

#endif
