/* SPDX-License-Identifier: Apache-2.0 */
/* Changes to a hash table of indices; see hash.h. */
#include "dataplane/memory/hash.h"

#include <apus/core.h>

/* Buckets that an addition carries over. */
#define CARRIED 8
/* So many buckets spread over less than a page of the next table. */
#define AHEAD 256

static uint32_t idx_at(const struct apus_dp_buckets *b, uint32_t at)
{
	return (b->at[at] & ((UINT32_C(1) << b->idx_bits) - 1)) - 1;
}

/* Returns the bucket of an item, or the empty one where it belongs. */
static uint32_t locate(const struct apus_dp_buckets *b, uint32_t hash, uint32_t idx)
{
	uint32_t at = apus_dp_buckets_home(b, hash);

	while (b->at[at] && idx_at(b, at) != idx)
		at = apus_dp_buckets_after(b, at);
	return at;
}

static void put(struct apus_dp_buckets *b, int64_t hash, uint32_t idx)
{
	if (hash >= 0)
		b->at[locate(b, (uint32_t)hash, idx)] = (uint32_t)hash << b->idx_bits | (idx + 1);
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
		const uint32_t at = --t->unmoved, idx = idx_at(&t->now, at);

		if (at % AHEAD == 0 && at >= 2 * AHEAD)
			touch(t->next.at +
			      (uint64_t)(at - 2 * AHEAD) * t->next.count / t->now.count);
		if (at >= CARRIED && t->now.at[at - CARRIED])
			__builtin_prefetch((const uint8_t *)owner.items +
					   idx_at(&t->now, at - CARRIED) * owner.item_bytes);
		if (t->now.at[at])
			put(&t->next, owner.hash_of(owner.context, idx), idx);
	}
	if (t->unmoved == 0) {
		apus_dp_block_fini(&t->now.block, owner.budget);
		*t = (struct apus_dp_hash){.now = t->next};
	}
}

int apus_dp_hash_reserve(struct apus_dp_hash *t, struct apus_dp_hash_owner owner, uint32_t capacity,
			 struct apus_shm_arena *arena)
{
	struct apus_dp_buckets b = {
		.count = 3 * capacity,
		/* While it is carried over, a table takes the indices of twice its capacity. */
		.idx_bits = 33 - (uint32_t)__builtin_clz(capacity)};
	const struct apus_dp_array array = APUS_DP_ARRAY(b.at, b.count, 0);

	if (b.count <= t->now.count || b.count <= t->next.count)
		return 0;
	if (apus_dp_block_resize(&b.block, &array, 1, arena, t->now.count ? owner.budget : NULL))
		return APUS_ENOMEM;
	while (t->unmoved) /* a table that doubles has nothing left */
		carry(t, owner);
	t->unmoved = t->now.count;
	*(t->unmoved ? &t->next : &t->now) = b;
	while (t->unmoved && capacity >> t->now.idx_bits)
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
	stays = !t->unmoved || apus_dp_hash_stays(t, hash, locate(&t->now, hash, APUS_DP_HASH_END));
	put(stays ? &t->now : &t->next, hash, idx);
}

void apus_dp_hash_remove(struct apus_dp_hash *t, struct apus_dp_hash_owner owner, uint32_t idx)
{
	struct apus_dp_buckets *b = t->unmoved ? &t->next : &t->now;
	uint32_t hole = locate(b, (uint32_t)owner.hash_of(owner.context, idx), idx);

	if (b->at[hole] == 0)
		return;
	/* Later items of the run move into the hole, but never in front of their home. */
	for (uint32_t at = hole; b->at[at = apus_dp_buckets_after(b, at)];) {
		const uint32_t hash = (uint32_t)owner.hash_of(owner.context, idx_at(b, at));

		if (at - apus_dp_buckets_home(b, hash) >= at - hole) {
			b->at[hole] = b->at[at];
			hole = at;
		}
	}
	b->at[hole] = 0;
}
