/* SPDX-License-Identifier: Apache-2.0 */
/* Counts distinct stores, for the writers and readers that need several to confirm a sample. */
#ifndef APUS_DATAPLANE_STORE_SET_H
#define APUS_DATAPLANE_STORE_SET_H

#include <apus/writer.h>

/** A set of stores. A store that restarts has the same id as its dead process. All zero: empty. */
struct apus_dp_stores {
	uint32_t count, ids[APUS_STORES_MAX];
};

/** Adds a store, and returns the size of the set. */
static inline uint32_t apus_dp_stores_add(struct apus_dp_stores *set, uint32_t id)
{
	for (uint32_t i = 0; i < set->count; i++)
		if (set->ids[i] == id)
			return set->count;
	if (set->count < APUS_STORES_MAX)
		set->ids[set->count++] = id;
	return set->count;
}

#endif
