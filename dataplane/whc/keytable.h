/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A table from instance keys to small indices: open addressing with linear probing and backward-shift
 * deletion. An index stays the same while its key is in the table. A bucket describes a key of up to
 * 16 bytes fully, so a search for such a key reads nothing else. All calls need the worker lock.
 */
#ifndef APUS_DATAPLANE_KEYTABLE_H
#define APUS_DATAPLANE_KEYTABLE_H

#include "base/short_hash.h"
#include "dataplane/core/block.h"

#define APUS_DP_NO_KEY UINT32_MAX

struct apus_dp_keytable_bucket {
	struct apus_key_words words;
	uint32_t place; /* index + 1; 0: empty */
	uint32_t key_bytes;
};

/** All zero is a table without room. */
struct apus_dp_keytable {
	struct apus_dp_keytable_bucket *buckets; /* at least half of them are empty */
	uint32_t bucket_mask;
	uint32_t count, capacity;
	uint32_t used;       /* indices from here on have never had a key */
	uint32_t first_free; /* below `used`, + 1; 0: none */
	uint32_t long_bytes; /* room for each long key */
	uint32_t *hashes;    /* by index; of a free index, the next `first_free` */
	uint8_t *long_keys;  /* by index */
	struct apus_dp_block bucket_block, key_block;
};

/** Makes room for `capacity` keys of up to `key_bytes` bytes; neither shrinks. `arena` and `budget` are
 *  as for apus_dp_block_resize(). Returns 0, or APUS_ENOMEM with the table unchanged. */
int apus_dp_keytable_reserve(struct apus_dp_keytable *table, uint32_t capacity, uint32_t key_bytes,
			     struct apus_shm_arena *arena, struct apus_budget *budget);
void apus_dp_keytable_fini(struct apus_dp_keytable *table, struct apus_budget *budget);
/** Adds a key that is not in the table. Returns APUS_DP_NO_KEY if there is no room for it. */
uint32_t apus_dp_keytable_add(struct apus_dp_keytable *table, const uint8_t *key,
			      uint32_t key_bytes);
void apus_dp_keytable_remove(struct apus_dp_keytable *table, uint32_t idx);

/** The index of a key, or APUS_DP_NO_KEY. The table has a capacity. */
static APUS_ALWAYS_INLINE uint32_t apus_dp_keytable_find(const struct apus_dp_keytable *table,
							 const uint8_t *key, uint32_t key_bytes)
{
	const struct apus_key_words words = apus_key_words_of(key, key_bytes);

	for (uint32_t at = apus_key_hash(key, key_bytes, words, 0);; at++) {
		const struct apus_dp_keytable_bucket *b = &table->buckets[at & table->bucket_mask];

		if (b->place == 0)
			return APUS_DP_NO_KEY;
		if (b->words.first == words.first && b->words.last == words.last &&
		    b->key_bytes == key_bytes &&
		    (key_bytes <= APUS_SHORT_KEY_BYTES ||
		     memcmp(table->long_keys + (size_t)(b->place - 1) * table->long_bytes, key,
			    key_bytes) == 0))
			return b->place - 1;
	}
}

#endif
