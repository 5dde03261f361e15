/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A hash table of base/buckets.h that owns its memory, and can grow.
 *
 * Growth takes constant time. Each addition carries a few buckets over to the next table, from the
 * last one down. Until that is done the present table is searched first, and takes the new items that
 * belong in front of the carried buckets. So the fresh pages of the next table are touched one by one.
 * A search may meanwhile return the index of an item that has been removed.
 */
#ifndef APUS_DATAPLANE_CORE_HASH_H
#define APUS_DATAPLANE_CORE_HASH_H

#include "base/buckets.h"
#include "dataplane/memory/block.h"

#define APUS_DP_HASH_END APUS_BUCKETS_NONE

struct apus_dp_buckets {
	struct apus_buckets table;
	struct apus_dp_block block;
};

/** All zero is a table without room. */
struct apus_dp_hash {
	struct apus_dp_buckets now, next;
	/* During growth: the first buckets of `now`, which have yet to be carried over. */
	uint32_t unmoved;
};

/** How a table reaches its owner. */
struct apus_dp_hash_owner {
	/** Returns the hash of an item, or -1 for a free index. */
	int64_t (*hash_of)(const void *context, uint32_t idx);
	const void *context;
	struct apus_budget *budget;
	const void *items; /* the array that hash_of() reads, to be prefetched */
	size_t item_bytes;
};

/** Makes room for `capacity` items. The first call takes its
 *  memory from `arena` (may be NULL), and later calls charge the budget. Returns 0 or APUS_ENOMEM. */
int apus_dp_hash_reserve(struct apus_dp_hash *t, struct apus_dp_hash_owner owner, uint32_t capacity,
			 struct apus_shm_arena *arena);
void apus_dp_hash_fini(struct apus_dp_hash *t, struct apus_budget *budget);
/** For both calls the owner must know the hash of the item. */
void apus_dp_hash_add(struct apus_dp_hash *t, struct apus_dp_hash_owner owner, uint32_t idx);
void apus_dp_hash_remove(struct apus_dp_hash *t, struct apus_dp_hash_owner owner, uint32_t idx);

/** True if the buckets from the home of a hash up to `end` have yet to be carried over. Then no item
 *  with that hash needs the next table. */
static inline bool apus_dp_hash_stays(const struct apus_dp_hash *t, uint32_t hash, uint32_t end)
{
	return apus_buckets_home(&t->now.table, hash) <= end && end < t->unmoved;
}

struct apus_dp_hash_search {
	const struct apus_buckets *buckets;
	uint32_t hash, at;
};

static inline struct apus_dp_hash_search apus_dp_hash_begin(const struct apus_dp_hash *t,
							    uint32_t hash)
{
	return (struct apus_dp_hash_search){&t->now.table, hash,
					    apus_buckets_home(&t->now.table, hash)};
}

/** Returns the next index that may have the hash, or APUS_DP_HASH_END. */
static APUS_ALWAYS_INLINE uint32_t apus_dp_hash_next(const struct apus_dp_hash *t,
						     struct apus_dp_hash_search *s)
{
	uint32_t idx;

	while (!apus_buckets_next(s->buckets, s->hash, &s->at, &idx)) {
		if (!t->unmoved || s->buckets != &t->now.table ||
		    apus_dp_hash_stays(t, s->hash, s->at))
			return APUS_DP_HASH_END;
		s->buckets = &t->next.table;
		s->at = apus_buckets_home(&t->next.table, s->hash);
	}
	return idx;
}

#endif
