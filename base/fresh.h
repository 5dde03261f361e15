/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Zero memory that costs pages only where it is used.
 *
 * calloc() clears what has been used before, and thereby brings all of it in: a table that is sized for thousands and
 * holds two would be in memory as a whole. Large requests are mappings of their own here, whatever the heap has to
 * offer; small ones come from the heap.
 */
#ifndef APUS_BASE_FRESH_H
#define APUS_BASE_FRESH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** `count` items (0 counts as 1) of item_bytes (≥ 1), zero and aligned for any type; from two pages
 *  on, to pages. NULL without memory. Any thread. */
void *apus_fresh_alloc(size_t count, size_t item_bytes);
/** Gives it back; count and item_bytes as they were. NULL is allowed. Any thread. */
void apus_fresh_free(void *memory, size_t count, size_t item_bytes);
/** Zeroed heap memory that shares no cache line with other objects, for what one worker uses at each sample.
 *  free() gives it back. NULL without memory. Any thread. */
void *apus_alloc_lines(size_t bytes);
/** Makes an array of this allocator hold at least `count` items. `array` is the address of its
 *  pointer, which may be NULL at first and may change. New items are zero. Returns false, and
 *  changes nothing, without memory. */
bool apus_fresh_reserve(void *array, uint32_t *capacity, uint32_t count, size_t item_bytes);
/* NOLINTBEGIN(bugprone-sizeof-expression): the items may be pointers. */
#define APUS_FRESH_RESERVE(array, capacity, count) \
	apus_fresh_reserve(&(array), &(capacity), count, sizeof(*(array)))
/* NOLINTEND(bugprone-sizeof-expression) */
/** True if an array of this size is a mapping, which that call extends without copying it. */
bool apus_fresh_remaps(size_t bytes);
/** Bytes of address space that mappings of this process have now. For measurements. */
uint64_t apus_fresh_mapped(void);

#endif
