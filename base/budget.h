/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The memory that a participant may allocate for limits that follow use.
 *
 * A limit that the application declares is allocated at creation and is not charged here. A limit that
 * it leaves unset grows in chunks, and each chunk is charged before it is allocated. All calls are for
 * any thread, and a NULL budget has no limit.
 */
#ifndef APUS_BASE_BUDGET_H
#define APUS_BASE_BUDGET_H

#include "base/atomics.h"

#include <stddef.h>
#include <stdint.h>

/** The limits of an endpoint that follow use, as a mask. Such a limit's value is its ceiling. */
enum apus_grows {
	APUS_GROWS_SAMPLE_BYTES = 1 << 0,
	APUS_GROWS_INSTANCES = 1 << 1,
	APUS_GROWS_SAMPLES = 1 << 2,
	APUS_GROWS_MATCHES = 1 << 3,
};

/* All accesses are relaxed: the fields are amounts, and publish no other memory. */
struct apus_budget {
	uint64_t limit_bytes; /* the setting memory.budget_mib; constant */
	struct apus_counter used_bytes, growths, refusals;
	/** Refunds unused memory when a charge does not fit. Constant; may be NULL. It runs in the thread
	 *  that charges, under any locks, and does not wait. */
	void (*reclaim)(struct apus_budget *budget);
	struct apus_budget *parent; /* is charged too; constant, may be NULL */
	bool may_overdraw;          /* a charge need not fit the parent */
};

static inline void apus_budget_reclaim_parent(struct apus_budget *part)
{
	if (part->parent->reclaim)
		part->parent->reclaim(part->parent);
}

/** Makes a zeroed budget a part of another. */
static inline void apus_budget_init_part(struct apus_budget *part, struct apus_budget *whole,
					 uint64_t limit_bytes)
{
	part->limit_bytes = limit_bytes;
	part->parent = whole;
	part->reclaim = apus_budget_reclaim_parent;
}

/** The largest charge that fits now. */
static inline uint64_t apus_budget_left(const struct apus_budget *budget)
{
	uint64_t least = UINT64_MAX;

	for (; budget; budget = budget->may_overdraw ? NULL : budget->parent) {
		const uint64_t used = apus_counter_get(&budget->used_bytes);
		const uint64_t left = used < budget->limit_bytes ? budget->limit_bytes - used : 0;

		least = left < least ? left : least;
	}
	return least;
}

/** False as long as any lack of memory has been the system's. */
static inline bool apus_budget_has_refused(const struct apus_budget *budget)
{
	return budget && apus_counter_get(&budget->refusals) != 0;
}

/** Charges `bytes`. Returns false, and charges nothing, if they do not fit. Free buffers of any pool
 *  of the participant may be released meanwhile. */
static inline bool apus_budget_charge(struct apus_budget *budget, size_t bytes)
{
	uint64_t used;

	if (!budget)
		return true;
	if (budget->reclaim && bytes > apus_budget_left(budget))
		budget->reclaim(budget);
	/* Relaxed, here and below: see the struct. */
	used = atomic_load_explicit(&budget->used_bytes.value, memory_order_relaxed);
	do {
		if (bytes > apus_budget_left(budget) || used + bytes > budget->limit_bytes) {
			atomic_fetch_add_explicit(&budget->refusals.value, 1, memory_order_relaxed);
			return false;
		}
	} while (!atomic_compare_exchange_weak_explicit(&budget->used_bytes.value, &used,
							used + bytes, memory_order_relaxed,
							memory_order_relaxed));
	atomic_fetch_add_explicit(&budget->growths.value, 1, memory_order_relaxed);
	/* Relaxed: see the struct. */
	while ((budget = budget->parent))
		atomic_fetch_add_explicit(&budget->used_bytes.value, bytes, memory_order_relaxed);
	return true;
}

/** Gives back what was charged. */
static inline void apus_budget_refund(struct apus_budget *budget, size_t bytes)
{
	/* Relaxed: see the struct. */
	for (; budget; budget = budget->parent)
		atomic_fetch_sub_explicit(&budget->used_bytes.value, bytes, memory_order_relaxed);
}

#endif
