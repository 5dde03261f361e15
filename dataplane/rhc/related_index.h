/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An index of a history's entries by related identity, so that a read or take of the replies to one
 * request visits only those.
 *
 * The entries with the same identity form a list in the order of arrival. A hash table holds the
 * head of each list. The first such access to a long history switches the index on, together with
 * the state index, which passes on each addition and removal.
 *
 * A history with declared limits reserves the memory at its creation. Any other history allocates
 * it at first use. If that memory is refused, the index stays off and an access scans the history.
 */
#ifndef APUS_DATAPLANE_RHC_RELATED_INDEX_H
#define APUS_DATAPLANE_RHC_RELATED_INDEX_H

#include "dataplane/rhc/instance.h"

struct apus_dp_history;
struct apus_dp_select;

/** All zero is an index that is off and has no memory. */
struct apus_dp_related_index {
	bool is_on;
	uint32_t capacity;        /* of `links` and `heads` */
	uint32_t cursor;          /* the next entry of the present access */
	uint32_t instance_cursor; /* the entry behind the one that this access has visited last */
	/* By entry. The `prev` of a head is the tail, and that of a removed entry is APUS_DP_NONE. */
	struct apus_dp_links *links;
	struct apus_dp_hash heads;
	struct apus_dp_block block;
};

/** Makes room for all entries of the history, in `arena` or with NULL from the budget. Returns
 *  false without memory. */
bool apus_dp_related_reserve(struct apus_dp_history *h, struct apus_shm_arena *arena);
/** Switches the index off, and frees its memory. */
void apus_dp_related_fini(struct apus_dp_history *h);

/** An entry has entered the history at its end, or has left it. The index is on. */
void apus_dp_related_add(struct apus_dp_history *h, uint32_t idx);
void apus_dp_related_remove(struct apus_dp_history *h, uint32_t idx);

/** Begins an access to the entries with the related identity of `select`. Returns false without
 *  memory. The history is not ordered by source. */
bool apus_dp_related_begin(struct apus_dp_history *h, const struct apus_dp_select *select);
/** True if that access has more than `count` entries left. */
bool apus_dp_related_exceeds(const struct apus_dp_history *h, uint32_t count);
/** The next entry of that access by arrival, or APUS_DP_NONE. */
uint32_t apus_dp_related_next(struct apus_dp_history *h);
/** The next entry of that access in the same instance as the last one, or APUS_DP_NONE. `idx` is
 *  the `instance_next` of the last one. */
uint32_t apus_dp_related_next_in_instance(struct apus_dp_history *h, uint32_t idx);

#endif
