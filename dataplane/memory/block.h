/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Several arrays in one allocation, which can be replaced by a larger one. New elements are zero, and
 * their pages stay untouched until they are used. Growth moves the arrays, so users keep indices.
 *
 * An array that has grown large gets a mapping of its own, whose pages move without being copied.
 */
#ifndef APUS_DATAPLANE_CORE_BLOCK_H
#define APUS_DATAPLANE_CORE_BLOCK_H

#include "base/budget.h"
#include "shm/reserve.h"

/** All zero is an empty block. */
struct apus_dp_block {
	struct apus_shm_reserve memory;
	struct apus_dp_mapping *mappings;
	size_t charged_bytes;
};

/** One array of a block. */
struct apus_dp_array {
	void *pointer; /* the address of the variable that points to the array */
	size_t count, item_bytes;
	size_t keep_count;     /* items that stay; unless 0, later old ones may stay too */
	size_t old_item_bytes; /* if the items grow, their size until now; else 0 */
};

/** The array that the variable `at` points to, with `count` items of its type. */
#define APUS_DP_ARRAY(at, count, keep_count)                   \
	{                                                      \
		&(at), (count), sizeof(*(at)), (keep_count), 0 \
	}

uint8_t *apus_dp_array_start(const struct apus_dp_array *array);
/** Copies the items that stay to `to`, and points the array's variable there. */
void apus_dp_array_move(const struct apus_dp_array *array, uint8_t *to);

/**
 * Allocates the arrays and frees their predecessors. The memory comes from `arena`, or with NULL from
 * the system, and is then charged to `budget` (NULL: to none). The first array is aligned to 128 bytes,
 * the others to 16. Returns 0, or APUS_ENOMEM with no content changed; large arrays may have moved.
 */
int apus_dp_block_resize(struct apus_dp_block *block, const struct apus_dp_array *arrays,
			 size_t array_count, struct apus_shm_arena *arena,
			 struct apus_budget *budget);
/** Frees the block, and refunds what growth has charged to `budget`. */
void apus_dp_block_fini(struct apus_dp_block *block, struct apus_budget *budget);

#endif
