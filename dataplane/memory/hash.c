/* SPDX-License-Identifier: Apache-2.0 */
/* Changes to a hash table of indices; see hash.h. */
#include "dataplane/memory/hash.h"

#include <apus/core.h>

/* Buckets that an addition carries over. */
#define CARRIED 8
/* So many buckets spread over less than a page of the next table. */
#define AHEAD 256

static void put(struct apus_buckets *b, int64_t hash, uint32_t idx)
{
	if (hash >= 0)
		apus_buckets_set(b, apus_buckets_locate(b, (uint32_t)hash, idx), (uint32_t)hash,
				 idx);
}

/* A fresh page that is read first faults again at its first write, and that fault interrupts the process's
 * other cores. This access counts as a write, and changes nothing. */
static void touch(uint32_t *bucket)
{
	/* Relaxed: no other thread uses the table. */
	(void)__atomic_compare_exchange_n(bucket, &(uint32_t){0}, 0, false, __ATOMIC_RELAXED,
					  __ATOMIC_RELAXED);
}

/* The hashes come from all over the owner's memory, so each call prefetches those of the next. */
static void carry(struct apus_dp_hash *t, struct apus_dp_hash_owner owner)
{
	for (uint32_t n = 0; n < CARRIED && t->unmoved; n++) {
		const uint32_t at = --t->unmoved, idx = apus_buckets_get(&t->now.table, at);

		if (at % AHEAD == 0 && at >= 2 * AHEAD)
			touch(t->next.table.at + (uint64_t)(at - 2 * AHEAD) * t->next.table.count /
							 t->now.table.count);
		if (at >= CARRIED && t->now.table.at[at - CARRIED])
			__builtin_prefetch((const uint8_t *)owner.items +
					   apus_buckets_get(&t->now.table, at - CARRIED) *
						   owner.item_bytes);
		if (t->now.table.at[at])
			put(&t->next.table, owner.hash_of(owner.context, idx), idx);
	}
	if (t->unmoved == 0) {
		apus_dp_block_fini(&t->now.block, owner.budget);
		*t = (struct apus_dp_hash){.now = t->next};
	}
}

int apus_dp_hash_reserve(struct apus_dp_hash *t, struct apus_dp_hash_owner owner, uint32_t capacity,
			 struct apus_shm_arena *arena)
{
	struct apus_buckets b = {
		.count = 3 * capacity,
		/* While it is carried over, a table takes the indices of twice its capacity. */
		.idx_bits = 33 - (uint32_t)__builtin_clz(capacity)};
	const struct apus_dp_array array = APUS_DP_ARRAY(b.at, b.count, 0);
	struct apus_dp_block block = {};

	if (b.count <= t->now.table.count || b.count <= t->next.table.count)
		return 0;
	if (apus_dp_block_resize(&block, &array, 1, arena,
				 t->now.table.count ? owner.budget : NULL))
		return APUS_ENOMEM;
	while (t->unmoved) /* a table that doubles has nothing left */
		carry(t, owner);
	t->unmoved = t->now.table.count;
	*(t->unmoved ? &t->next : &t->now) = (struct apus_dp_buckets){b, block};
	while (t->unmoved && capacity >> t->now.table.idx_bits)
		carry(t, owner);
	return 0;
}

void apus_dp_hash_fini(struct apus_dp_hash *t, struct apus_budget *budget)
{
	apus_dp_block_fini(&t->now.block, budget);
	apus_dp_block_fini(&t->next.block, budget);
}

void apus_dp_hash_add(struct apus_dp_hash *t, struct apus_dp_hash_owner owner, uint32_t idx)
{
	const uint32_t hash = (uint32_t)owner.hash_of(owner.context, idx);
	bool stays;

	if (t->unmoved)
		carry(t, owner);
	stays = !t->unmoved ||
		apus_dp_hash_stays(t, hash,
				   apus_buckets_locate(&t->now.table, hash, APUS_DP_HASH_END));
	put(stays ? &t->now.table : &t->next.table, hash, idx);
}

void apus_dp_hash_remove(struct apus_dp_hash *t, struct apus_dp_hash_owner owner, uint32_t idx)
{
	apus_buckets_remove(t->unmoved ? &t->next.table : &t->now.table, idx, owner.hash_of,
			    owner.context);
}
