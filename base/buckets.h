/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A hash table of the indices of items that the owner stores and compares. It uses linear probing and
 * backward-shift deletion. The highest bits of a hash choose the first bucket. A bucket has an index and the
 * lowest bits of the hash, so a search rarely visits a wrong item.
 *
 * The owner provides zeroed buckets, and keeps at least one empty. dataplane/memory/hash.h adds growth.
 */
#ifndef APUS_BASE_BUCKETS_H
#define APUS_BASE_BUCKETS_H

#include "base/atomics.h"

#define APUS_BUCKETS_NONE UINT32_MAX

struct apus_buckets {
	uint32_t *at; /* hash << idx_bits | (index + 1); 0: empty */
	uint32_t count, idx_bits;
};

/** A table in `count` buckets, fewer than 2^31, for indices below that count. */
static inline struct apus_buckets apus_buckets_over(uint32_t *at, uint32_t count)
{
	return (struct apus_buckets){at, count, 32 - (uint32_t)__builtin_clz(count)};
}

/** The bucket at which the search for a hash begins. */
static inline uint32_t apus_buckets_home(const struct apus_buckets *b, uint32_t hash)
{
	return (uint32_t)((uint64_t)hash * b->count >> 32);
}

static inline uint32_t apus_buckets_after(const struct apus_buckets *b, uint32_t at)
{
	return APUS_LIKELY(at + 1 < b->count) ? at + 1 : 0;
}

/** The index in a bucket, or APUS_BUCKETS_NONE. */
static inline uint32_t apus_buckets_get(const struct apus_buckets *b, uint32_t at)
{
	return (b->at[at] & ((UINT32_C(1) << b->idx_bits) - 1)) - 1;
}

/** Fills the bucket that a search for this hash has ended at. */
static inline void apus_buckets_set(const struct apus_buckets *b, uint32_t at, uint32_t hash,
				    uint32_t idx)
{
	b->at[at] = hash << b->idx_bits | (idx + 1);
}

/** Gives the next index that may have the hash. `*at` begins at its home, and ends at an empty bucket. */
static APUS_ALWAYS_INLINE bool apus_buckets_next(const struct apus_buckets *b, uint32_t hash,
						 uint32_t *at, uint32_t *idx_out)
{
	for (uint32_t bucket; APUS_LIKELY(bucket = b->at[*at]);) {
		const uint32_t rest = bucket ^ hash << b->idx_bits;

		*at = apus_buckets_after(b, *at);
		if (rest >> b->idx_bits == 0) {
			*idx_out = rest - 1;
			return true;
		}
	}
	return false;
}

/** The bucket of the item with this key, or the empty one where it belongs. The owner's items
 *  are `item_bytes` apart, and `keys` points to the key of the first. */
static APUS_ALWAYS_INLINE uint32_t apus_buckets_find(const struct apus_buckets *b, uint32_t hash,
						     const void *key, size_t key_bytes,
						     const void *keys, size_t item_bytes)
{
	uint32_t at = apus_buckets_home(b, hash), idx;

	while (apus_buckets_next(b, hash, &at, &idx))
		if (__builtin_memcmp((const char *)keys + idx * item_bytes, key, key_bytes) == 0)
			return (at ? at : b->count) - 1;
	return at;
}

/** The bucket of an index, or the empty one where it belongs. */
static inline uint32_t apus_buckets_locate(const struct apus_buckets *b, uint32_t hash,
					   uint32_t idx)
{
	uint32_t at = apus_buckets_home(b, hash);

	while (b->at[at] && apus_buckets_get(b, at) != idx)
		at = apus_buckets_after(b, at);
	return at;
}

/** Removes an index, if the table has it. `hash_of` must know the hashes of all indices in the table. */
static APUS_ALWAYS_INLINE void apus_buckets_remove(const struct apus_buckets *b, uint32_t idx,
						   int64_t (*hash_of)(const void *, uint32_t),
						   const void *owner)
{
	uint32_t hole = apus_buckets_locate(b, (uint32_t)hash_of(owner, idx), idx);

	if (b->at[hole] == 0)
		return;
	/* Later items of the run move into the hole, but never in front of their home. */
	for (uint32_t at = hole; b->at[at = apus_buckets_after(b, at)];) {
		const uint32_t hash = (uint32_t)hash_of(owner, apus_buckets_get(b, at));

		if (at - apus_buckets_home(b, hash) >= at - hole) {
			b->at[hole] = b->at[at];
			hole = at;
		}
	}
	b->at[hole] = 0;
}

#endif
