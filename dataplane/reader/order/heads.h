/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The order in which an ordered subscriber lists its readers. The next sample of a reader is its *head*. Heads come
 * by group number within a publisher, and otherwise by arrival.
 *
 * Two search trees (treaps) hold the heads, so each step takes O(log n). They last from one list to the next, which
 * therefore sorts only the heads that have changed. All calls need the worker lock.
 */
#ifndef APUS_DATAPLANE_READER_ORDER_HEADS_H
#define APUS_DATAPLANE_READER_ORDER_HEADS_H

#include "base/guid.h"

struct apus_dp_history;

enum apus_dp_head_tree { APUS_DP_BY_ARRIVAL, APUS_DP_BY_NUMBER, APUS_DP_HEAD_TREES };

/** A reader's part. It copies what it needs, because the sample may be gone before the next list. */
struct apus_dp_head {
	struct apus_dp_head *below[APUS_DP_HEAD_TREES][2];
	uint64_t stamp;        /* 0: there is no head */
	apus_seq number;       /* 0: it has none, and is only in the tree by arrival */
	uint64_t publisher[2]; /* its GUID */
	bool is_reliable;
	bool is_passed_over; /* it is only in the tree by number, until it is its publisher's first */
};

/** A subscriber's part. All zero is empty. */
struct apus_dp_heads {
	struct apus_dp_head *roots[APUS_DP_HEAD_TREES];
	uint64_t steps; /* comparisons so far */
};

/** Makes the entry `idx` of a reader's history its head. With APUS_DP_NONE it has none. */
void apus_dp_heads_set(struct apus_dp_heads *heads, struct apus_dp_head *head,
		       const struct apus_dp_history *history, uint32_t idx, bool is_reliable);
/** The head that comes first, or NULL. */
struct apus_dp_head *apus_dp_heads_first(struct apus_dp_heads *heads);

#endif
