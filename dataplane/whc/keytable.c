/* SPDX-License-Identifier: Apache-2.0 */
/* A table from instance keys to indices; see keytable.h. */
#include "dataplane/whc/keytable.h"

#include <apus/core.h>

static void insert(struct apus_dp_keytable *table, struct apus_dp_keytable_bucket bucket)
{
	uint32_t at = table->hashes[bucket.place - 1];

	while (table->buckets[at & table->bucket_mask].place)
		at++;
	table->buckets[at & table->bucket_mask] = bucket;
}

static int rehash(struct apus_dp_keytable *table, uint32_t bucket_count,
		  struct apus_shm_arena *arena, struct apus_budget *budget)
{
	const struct apus_dp_keytable_bucket *old = table->buckets;
	const uint32_t old_mask = table->bucket_mask;
	const struct apus_dp_array buckets = APUS_DP_ARRAY(table->buckets, bucket_count, 0);
	struct apus_dp_block block = {0};

	if (apus_dp_block_resize(&block, &buckets, 1, arena, budget) != 0)
		return APUS_ENOMEM;
	table->bucket_mask = bucket_count - 1;
	for (uint32_t i = 0; table->count && i <= old_mask; i++)
		if (old[i].place)
			insert(table, old[i]);
	apus_dp_block_fini(&table->bucket_block, budget);
	table->bucket_block = block;
	return 0;
}

int apus_dp_keytable_reserve(struct apus_dp_keytable *table, uint32_t capacity, uint32_t key_bytes,
			     struct apus_shm_arena *arena, struct apus_budget *budget)
{
	const uint32_t long_bytes =
		key_bytes > APUS_SHORT_KEY_BYTES && key_bytes > table->long_bytes
			? (key_bytes + 15) & ~15u
			: table->long_bytes;
	const struct apus_dp_array arrays[] = {
		APUS_DP_ARRAY(table->hashes, capacity, table->used),
		{&table->long_keys, capacity, long_bytes, table->long_bytes ? table->used : 0,
		 table->long_bytes},
	};
	uint32_t bucket_count = 2;

	while (bucket_count < 2 * capacity)
		bucket_count *= 2;
	if ((bucket_count > table->bucket_mask + 1 &&
	     rehash(table, bucket_count, arena, budget) != 0) ||
	    apus_dp_block_resize(&table->key_block, arrays, 2, arena, budget) != 0)
		return APUS_ENOMEM;
	table->capacity = capacity;
	table->long_bytes = long_bytes;
	return 0;
}

void apus_dp_keytable_fini(struct apus_dp_keytable *table, struct apus_budget *budget)
{
	apus_dp_block_fini(&table->bucket_block, budget);
	apus_dp_block_fini(&table->key_block, budget);
	*table = (struct apus_dp_keytable){0};
}

uint32_t apus_dp_keytable_add(struct apus_dp_keytable *table, const uint8_t *key,
			      uint32_t key_bytes)
{
	const struct apus_key_words words = apus_key_words_of(key, key_bytes);
	const bool is_long = key_bytes > APUS_SHORT_KEY_BYTES;
	uint32_t idx;

	if (table->count == table->capacity || (is_long && key_bytes > table->long_bytes))
		return APUS_DP_NO_KEY;
	idx = table->first_free ? table->first_free - 1 : table->used++;
	table->first_free = table->first_free ? table->hashes[idx] : 0;
	table->hashes[idx] = apus_key_hash(key, key_bytes, words, 0);
	if (is_long)
		memcpy(table->long_keys + (size_t)idx * table->long_bytes, key, key_bytes);
	insert(table, (struct apus_dp_keytable_bucket){words, idx + 1, key_bytes});
	table->count++;
	return idx;
}

void apus_dp_keytable_remove(struct apus_dp_keytable *table, uint32_t idx)
{
	struct apus_dp_keytable_bucket *buckets = table->buckets;
	const uint32_t mask = table->bucket_mask;
	uint32_t hole = table->hashes[idx] & mask;

	while (buckets[hole].place != idx + 1)
		hole = (hole + 1) & mask;
	/* Later keys of the probe run move into the hole, but never in front of their home. */
	for (uint32_t at = (hole + 1) & mask; buckets[at].place; at = (at + 1) & mask) {
		if (((at - table->hashes[buckets[at].place - 1]) & mask) < ((at - hole) & mask))
			continue;
		buckets[hole] = buckets[at];
		hole = at;
	}
	buckets[hole].place = 0;
	table->hashes[idx] = table->first_free;
	table->first_free = idx + 1;
	table->count--;
}
