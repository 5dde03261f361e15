/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A hash table from 32 bits of a hash to slot numbers of an array kept elsewhere.
 *
 * Open addressing with linear probing, at most half full, so that a look-up touches one or two lines of the
 * table and, because the bits of the hash stand beside the slot number, no slot but the one it looks for.
 * Removal closes the hole, so entries of equal bits keep the order in which they were added. Whoever makes it says how
 * many entries there will be at most, and that much is reserved; but of a small one only as much is used as its entries
 * need, and untouched parts cost no memory. Using more moves entries, now and then, in time linear in their number.
 *
 * Thread rule: none of its own. Only init and reserve allocate.
 */
#ifndef APUS_CONTROL_HASHTABLE_H
#define APUS_CONTROL_HASHTABLE_H

#include "base/fresh.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

/** From this size on a table asks for huge pages: its lines are touched in no order, each on a page of its own. */
#define APUS_CTL_TABLE_HUGE_BYTES ((size_t)2 << 20)

/** No slot. */
#define APUS_CTL_TABLE_NONE UINT32_MAX

struct apus_ctl_table_entry {
	uint32_t bits;
	uint32_t slot; /* plus 1; 0 = empty */
};

/** A table begins with so many places. */
#define APUS_CTL_TABLE_FIRST 64u

/** It points into itself, and must not be moved. */
struct apus_ctl_table {
	struct apus_ctl_table_entry *at; /* `first` until it grows, then `reserved` */
	struct apus_ctl_table_entry *reserved;
	uint32_t mask;                                           /* of what is used */
	uint32_t full_mask;                                      /* of what is reserved */
	uint32_t count;                                          /* entries */
	struct apus_ctl_table_entry first[APUS_CTL_TABLE_FIRST]; /* a few are not worth a page */
};

static inline struct apus_ctl_table_entry *apus_ctl_table_allocate(size_t size)
{
	const size_t bytes = size * sizeof(struct apus_ctl_table_entry);
	void *memory;

	if (bytes < APUS_CTL_TABLE_HUGE_BYTES)
		return apus_fresh_alloc(size, sizeof(struct apus_ctl_table_entry));
	memory = aligned_alloc(APUS_CTL_TABLE_HUGE_BYTES, bytes);
	if (!memory)
		return NULL;
	(void)madvise(memory, bytes, MADV_HUGEPAGE); /* without them it is slower, not wrong */
	return memset(memory, 0, bytes);
}

static inline void apus_ctl_table_fini(struct apus_ctl_table *t)
{
	size_t size = (size_t)t->full_mask + 1;

	if (size * sizeof(*t->at) < APUS_CTL_TABLE_HUGE_BYTES)
		apus_fresh_free(t->reserved, size, sizeof(*t->at));
	else
		free(t->reserved);
	t->at = t->reserved = NULL;
}

/** Makes room for `capacity` entries; false without memory. */
static inline bool apus_ctl_table_init(struct apus_ctl_table *t, uint32_t capacity)
{
	size_t size = 8;

	while (size / 2 < capacity)
		size *= 2;
	t->mask = t->full_mask = (uint32_t)(size - 1);
	t->count = 0;
	t->at = t->reserved = apus_ctl_table_allocate(size);
	if (size * sizeof(*t->at) < APUS_CTL_TABLE_HUGE_BYTES) {
		if (t->mask >= APUS_CTL_TABLE_FIRST)
			t->mask = APUS_CTL_TABLE_FIRST - 1;
		t->at = memset(t->first, 0, sizeof(t->first));
	}
	return t->reserved != NULL;
}

/** Makes room for `capacity` entries in a table that is in use or all zero. Returns false, and
 *  keeps the entries, without memory. */
static inline bool apus_ctl_table_reserve(struct apus_ctl_table *t, uint32_t capacity)
{
	const bool is_small = t->at == t->first;
	size_t size = (size_t)t->full_mask + 1;
	struct apus_ctl_table_entry *larger;

	if (!t->reserved)
		return apus_ctl_table_init(t, capacity);
	if (size / 2 >= capacity)
		return true;
	while (size / 2 < capacity)
		size *= 2;
	larger = apus_ctl_table_allocate(size);
	if (!larger)
		return false;
	if (!is_small)
		memcpy(larger, t->at, ((size_t)t->mask + 1) * sizeof(*t->at));
	apus_ctl_table_fini(t);
	t->reserved = larger;
	t->at = is_small ? t->first : larger;
	t->full_mask = (uint32_t)(size - 1);
	return true;
}

/** The bits of a hash a table works with. */
static inline uint32_t apus_ctl_table_bits(uint64_t hash)
{
	return (uint32_t)(hash >> 32 ^ hash);
}

/** Begins to load the line where a search begins. */
static inline void apus_ctl_table_prefetch(const struct apus_ctl_table *t, uint32_t bits)
{
	__builtin_prefetch(&t->at[bits & t->mask]);
}

/** The next slot entered with these bits, APUS_CTL_TABLE_NONE after the last. *at: `bits` at first. */
static inline uint32_t apus_ctl_table_next(const struct apus_ctl_table *t, uint32_t bits,
					   uint32_t *at)
{
	for (;; (*at)++) {
		const struct apus_ctl_table_entry *e = &t->at[*at & t->mask];

		if (!e->slot)
			return APUS_CTL_TABLE_NONE;
		if (e->bits == bits) {
			(*at)++;
			return e->slot - 1;
		}
	}
}

static inline void apus_ctl_table_put(struct apus_ctl_table *t, struct apus_ctl_table_entry entry)
{
	uint32_t at = entry.bits;

	while (t->at[at & t->mask].slot)
		at++;
	t->at[at & t->mask] = entry;
}

/* Uses twice as much. Each entry is taken out and put in again, from behind an empty place on: so it finds its place at
 * or before the one it had, or in the new half at or before the same, and passes none that has yet to move. */
static inline void apus_ctl_table_grow(struct apus_ctl_table *t)
{
	uint32_t old = t->mask, begin = 0;

	if (t->at == t->first)
		t->at = memcpy(t->reserved, t->first, ((size_t)old + 1) * sizeof(*t->at));
	while (t->at[begin].slot)
		begin++;
	t->mask = 2 * old + 1;
	for (uint32_t i = 1; i <= old; i++) {
		struct apus_ctl_table_entry *e = &t->at[(begin + i) & old], entry = *e;

		if (!entry.slot)
			continue;
		e->slot = 0;
		apus_ctl_table_put(t, entry);
	}
}

/** Enters a slot. Room is certain. */
static inline void apus_ctl_table_add(struct apus_ctl_table *t, uint32_t bits, uint32_t slot)
{
	if (t->count > t->mask / 2 && t->mask < t->full_mask)
		apus_ctl_table_grow(t);
	t->count++;
	apus_ctl_table_put(t, (struct apus_ctl_table_entry){bits, slot + 1});
}

/** Takes a slot out that was entered with these bits. */
static inline void apus_ctl_table_remove(struct apus_ctl_table *t, uint32_t bits, uint32_t slot)
{
	uint32_t mask = t->mask, hole = bits & mask;

	while (t->at[hole].slot != slot + 1)
		hole = (hole + 1) & mask;
	for (uint32_t i = (hole + 1) & mask; t->at[i].slot; i = (i + 1) & mask) {
		/* An entry may not move in front of the place where its search begins. */
		if (((i - t->at[i].bits) & mask) < ((i - hole) & mask))
			continue;
		t->at[hole] = t->at[i];
		hole = i;
	}
	t->at[hole].slot = 0;
	t->count--;
}

#endif
