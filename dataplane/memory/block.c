/* SPDX-License-Identifier: Apache-2.0 */
/* Arrays that grow together; see block.h. */
#include "dataplane/memory/block.h"

#include "base/fresh.h"

#include <apus/core.h>

#include <stdlib.h>
#include <string.h>

/* Mappings come in these units. A smaller array is copied within a slice. */
#define UNIT_BYTES ((size_t)64 << 10)
/* The kernel aligns a multiple of 2 MiB, and then moves it by whole page tables. */
#define TABLE_UNITS 32

struct apus_dp_mapping {
	struct apus_dp_mapping *next;
	uint8_t *base;
	uint32_t units;
	const struct apus_dp_array *array; /* during a resize: what it will hold; else NULL */
};

uint8_t *apus_dp_array_start(const struct apus_dp_array *array)
{
	uint8_t *start;

	memcpy((void *)&start, array->pointer, sizeof(start));
	return start;
}

static bool widens(const struct apus_dp_array *array)
{
	return array->old_item_bytes && array->old_item_bytes != array->item_bytes;
}

void apus_dp_array_move(const struct apus_dp_array *array, uint8_t *to)
{
	const uint8_t *from = apus_dp_array_start(array);

	memcpy(array->pointer, (const void *)&to, sizeof(to));
	if (array->keep_count && !widens(array) && to != from)
		memcpy(to, from, array->keep_count * array->item_bytes);
	for (size_t i = 0; widens(array) && i < array->keep_count; i++)
		memcpy(to + i * array->item_bytes, from + i * array->old_item_bytes,
		       array->old_item_bytes);
}

static bool is_large(const struct apus_dp_array *array, const struct apus_budget *budget)
{
	return budget && array->count * array->item_bytes >= UNIT_BYTES &&
	       apus_fresh_remaps(UNIT_BYTES);
}

/* Extends the mapping of an array, or adds an empty mapping for it. */
static bool map(struct apus_dp_block *block, const struct apus_dp_array *array)
{
	size_t units = (array->count * array->item_bytes + UNIT_BYTES - 1) / UNIT_BYTES;
	struct apus_dp_mapping *m = array->keep_count && !widens(array) ? block->mappings : NULL;
	bool is_extended;

	while (m && m->base != apus_dp_array_start(array))
		m = m->next;
	is_extended = m != NULL;
	if (!m && (m = calloc(1, sizeof(*m)))) {
		m->next = block->mappings;
		block->mappings = m;
	}
	if (units > TABLE_UNITS)
		units += -units % TABLE_UNITS;
	if (!m || !apus_fresh_reserve(&m->base, &m->units, (uint32_t)units, UNIT_BYTES))
		return false;
	if (is_extended)
		memcpy(array->pointer, (const void *)&m->base, sizeof(m->base));
	m->array = array;
	return true;
}

/* Frees the mappings that hold none of the arrays. */
static void unmap_unused(struct apus_dp_block *block, const struct apus_dp_array *arrays,
			 size_t count)
{
	for (struct apus_dp_mapping **link = &block->mappings, *m; (m = *link);) {
		bool is_used = false;

		for (size_t i = 0; i < count; i++)
			is_used |= m->base && m->base == apus_dp_array_start(&arrays[i]);
		m->array = NULL;
		if (is_used) {
			link = &m->next;
			continue;
		}
		*link = m->next;
		apus_fresh_free(m->base, m->units, UNIT_BYTES);
		free(m);
	}
}

int apus_dp_block_resize(struct apus_dp_block *block, const struct apus_dp_array *arrays,
			 size_t array_count, struct apus_shm_arena *arena,
			 struct apus_budget *budget)
{
	const struct apus_dp_array *const end = arrays + array_count;
	struct apus_shm_reserve memory;
	size_t bytes = 0, common_bytes = 0, at = 0, more;
	bool is_mapped = true;

	for (const struct apus_dp_array *a = arrays; a < end; a++)
		(void)apus_shm_reserve_part(NULL, &bytes, a->count, a->item_bytes);
	more = budget && bytes > block->charged_bytes ? bytes - block->charged_bytes : 0;
	if (more && !apus_budget_charge(budget, more))
		return APUS_ENOMEM;
	for (const struct apus_dp_array *a = arrays; a < end && is_mapped; a++)
		if (is_large(a, budget))
			is_mapped = map(block, a);
		else
			(void)apus_shm_reserve_part(NULL, &common_bytes, a->count, a->item_bytes);
	if (!is_mapped ||
	    apus_shm_reserve_in(arena, common_bytes + !common_bytes, APUS_SHM_LAZY, &memory) != 0) {
		unmap_unused(block, arrays, array_count);
		apus_budget_refund(budget, more);
		return APUS_ENOMEM;
	}
	for (const struct apus_dp_array *a = arrays; a < end; a++)
		if (!is_large(a, budget))
			apus_dp_array_move(a, apus_shm_reserve_part(memory.base, &at, a->count,
								    a->item_bytes));
	for (const struct apus_dp_mapping *m = block->mappings; m; m = m->next)
		if (m->array)
			apus_dp_array_move(m->array, m->base);
	unmap_unused(block, arrays, array_count);
	apus_shm_unreserve(&block->memory);
	block->memory = memory;
	block->charged_bytes += more;
	return 0;
}

void apus_dp_block_fini(struct apus_dp_block *block, struct apus_budget *budget)
{
	unmap_unused(block, NULL, 0);
	apus_shm_unreserve(&block->memory);
	apus_budget_refund(budget, block->charged_bytes);
	block->charged_bytes = 0;
}
