/* SPDX-License-Identifier: Apache-2.0 */
/* Arrays that grow together; see block.h. */
#include "dataplane/core/block.h"

#include <apus/core.h>

#include <string.h>

static void move(const struct apus_dp_array *array, uint8_t *to)
{
	const uint8_t *from;

	memcpy((void *)&from, array->pointer, sizeof(from));
	memcpy(array->pointer, (const void *)&to, sizeof(to));
	if (array->keep_count && !array->old_item_bytes)
		memcpy(to, from, array->keep_count * array->item_bytes);
	for (size_t i = 0; array->old_item_bytes && i < array->keep_count; i++)
		memcpy(to + i * array->item_bytes, from + i * array->old_item_bytes,
		       array->old_item_bytes);
}

int apus_dp_block_resize(struct apus_dp_block *block, const struct apus_dp_array *arrays,
			 size_t array_count, struct apus_shm_arena *arena,
			 struct apus_budget *budget)
{
	struct apus_shm_reserve memory;
	size_t bytes = 0, at = 0, more;

	for (size_t i = 0; i < array_count; i++)
		(void)apus_shm_reserve_part(NULL, &bytes, arrays[i].count, arrays[i].item_bytes);
	more = budget && bytes > block->charged_bytes ? bytes - block->charged_bytes : 0;
	if (more && !apus_budget_charge(budget, more))
		return APUS_ENOMEM;
	if (apus_shm_reserve_in(arena, bytes ? bytes : 1, APUS_SHM_LAZY, &memory) != 0) {
		apus_budget_refund(budget, more);
		return APUS_ENOMEM;
	}
	for (size_t i = 0; i < array_count; i++)
		move(&arrays[i], apus_shm_reserve_part(memory.base, &at, arrays[i].count,
						       arrays[i].item_bytes));
	apus_shm_unreserve(&block->memory);
	block->memory = memory;
	block->charged_bytes += more;
	return 0;
}

void apus_dp_block_fini(struct apus_dp_block *block, struct apus_budget *budget)
{
	apus_shm_unreserve(&block->memory);
	apus_budget_refund(budget, block->charged_bytes);
	block->charged_bytes = 0;
}
