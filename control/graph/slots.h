/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An array that grows without moving its items, for slots that others point to.
 *
 * The first block has the size that the owner asks for first, so an array with a declared limit is
 * one exact block. Each later block is twice as large as the one before it. Items start as zeros,
 * and pages that no item uses stay untouched.
 */
#ifndef APUS_CONTROL_GRAPH_SLOTS_H
#define APUS_CONTROL_GRAPH_SLOTS_H

#include "base/fresh.h"

#define APUS_CTL_SLOTS_SHIFT 4 /* the second block has 16 items */

/** All zero is an array without items. */
struct apus_ctl_slots {
	char *first;
	uint32_t first_count, capacity, block_count;
	char *blocks[31 - APUS_CTL_SLOTS_SHIFT];
};

static inline uint32_t apus_ctl_slots_block_items(uint32_t block)
{
	return UINT32_C(1) << (block + APUS_CTL_SLOTS_SHIFT);
}

/** Makes room for at least `count` items, at most INT32_MAX / 2. Returns false without memory. */
static inline bool apus_ctl_slots_reserve(struct apus_ctl_slots *s, uint32_t count,
					  size_t item_bytes)
{
	if (!s->first) {
		s->first = apus_fresh_alloc(count, item_bytes);
		s->first_count = s->capacity = s->first ? count : 0;
		return s->first != NULL;
	}
	while (s->capacity < count) {
		uint32_t items = apus_ctl_slots_block_items(s->block_count);

		s->blocks[s->block_count] = apus_fresh_alloc(items, item_bytes);
		if (!s->blocks[s->block_count])
			return false;
		s->block_count++;
		s->capacity += items;
	}
	return true;
}

static inline void apus_ctl_slots_fini(struct apus_ctl_slots *s, size_t item_bytes)
{
	apus_fresh_free(s->first, s->first_count, item_bytes);
	for (uint32_t i = 0; i < s->block_count; i++)
		apus_fresh_free(s->blocks[i], apus_ctl_slots_block_items(i), item_bytes);
}

/** The item at an index below the capacity. */
static inline void *apus_ctl_slots_at(const struct apus_ctl_slots *s, uint32_t idx,
				      size_t item_bytes)
{
	uint32_t block;

	if (idx < s->first_count)
		return s->first + idx * item_bytes;
	idx += apus_ctl_slots_block_items(0) - s->first_count;
	block = 31 - APUS_CTL_SLOTS_SHIFT - (uint32_t)__builtin_clz(idx);
	return s->blocks[block] + (idx - apus_ctl_slots_block_items(block)) * item_bytes;
}

#endif
