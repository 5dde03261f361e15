/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The instances of a writer or a reader by canonical key (wire/cdr/key.h). An instance is one cache
 * line that begins with APUS_DP_KEY_FIELDS; the rest belongs to the history cache. Those fields
 * describe a key of up to 16 bytes fully, so a search for it reads one bucket and that line.
 *
 * An instance keeps its index while it is in the table. Growth moves the lines.
 */
#ifndef APUS_DATAPLANE_CORE_KEYTABLE_H
#define APUS_DATAPLANE_CORE_KEYTABLE_H

#include "base/short_hash.h"
#include "dataplane/memory/hash.h"

#define APUS_DP_NO_KEY APUS_DP_HASH_END
/** The key_bytes of a free line, whose key_words.first links the free lines. */
#define APUS_DP_KEY_FREE UINT16_MAX

/** With more instances than this, a sample probably misses the core's own cache. */
#define APUS_DP_MANY_KEYS 1024

#define APUS_DP_KEY_FIELDS                       \
	struct apus_key_words key_words;         \
	int64_t active_ns; /* see deadlines.h */ \
	uint16_t key_bytes

/** Any instance, as the code that both caches share sees it. */
struct __attribute__((may_alias)) apus_dp_key_line {
	APUS_DP_KEY_FIELDS;
	uint8_t rest[38];
};
static_assert(sizeof(struct apus_dp_key_line) == APUS_LINE_BYTES, "one cache line");

/** All zero is a table without room. The owner sets `seed` and `budget` first. */
struct apus_dp_keytable {
	void *lines;
	uint64_t seed;
	uint32_t count, capacity;
	uint32_t used;       /* indices from here on have never had a key */
	uint32_t first_free; /* + 1; 0: none */
	uint32_t long_bytes; /* room for each long key */
	struct apus_dp_hash hash;
	uint8_t *long_keys; /* by index */
	struct apus_budget *budget;
	struct apus_dp_block block;
};

/** Makes room for `capacity` keys of up to `key_bytes` bytes; neither shrinks. `arena` is as for
 *  apus_dp_hash_reserve(). Returns 0 or APUS_ENOMEM. The lines may move in either case. */
int apus_dp_keytable_reserve(struct apus_dp_keytable *t, uint32_t capacity, uint32_t key_bytes,
			     struct apus_shm_arena *arena);
void apus_dp_keytable_fini(struct apus_dp_keytable *t);
/** Adds a key that is not in the table, and leaves the rest of its line as it was. Returns
 *  APUS_DP_NO_KEY if there is no room. */
uint32_t apus_dp_keytable_add(struct apus_dp_keytable *t, const uint8_t *key, uint32_t key_bytes);
void apus_dp_keytable_remove(struct apus_dp_keytable *t, uint32_t idx);
/** Returns the key of an instance. A short one is put together in `scratch`. */
const uint8_t *apus_dp_keytable_key(const struct apus_dp_keytable *t, uint32_t idx,
				    uint8_t scratch[APUS_SHORT_KEY_BYTES]);

static inline struct apus_dp_key_line *apus_dp_keytable_line(const struct apus_dp_keytable *t,
							     uint32_t idx)
{
	return (struct apus_dp_key_line *)t->lines + idx;
}

/** True if a key of this length needs no growth. */
static inline bool apus_dp_keytable_fits(const struct apus_dp_keytable *t, size_t key_bytes)
{
	return key_bytes <= APUS_SHORT_KEY_BYTES || key_bytes <= t->long_bytes;
}

/** A key that is ready for a search. */
struct apus_dp_key {
	struct apus_key_words words;
	const uint8_t *key;
	uint32_t bytes, hash;
};

/** The same for a key that its words describe fully. */
struct apus_dp_short_key {
	struct apus_key_words words;
	uint32_t bytes, hash;
};

/** For a key of up to APUS_SHORT_KEY_BYTES. */
static APUS_ALWAYS_INLINE struct apus_dp_key
apus_dp_key_of_words(const struct apus_dp_keytable *t, struct apus_key_words words, uint32_t bytes)
{
	if (bytes > APUS_SHORT_KEY_BYTES)
		__builtin_unreachable();
	return (struct apus_dp_key){words, NULL, bytes, apus_key_hash(NULL, bytes, words, t->seed)};
}

/** is_padded: see apus_key_of_words(). */
static APUS_ALWAYS_INLINE struct apus_dp_key apus_dp_key_for(const struct apus_dp_keytable *t,
							     const uint8_t *key, uint32_t bytes,
							     bool is_padded)
{
	const struct apus_key_words words = is_padded ? apus_key_words_of(key, APUS_SHORT_KEY_BYTES)
						      : apus_key_words_of(key, bytes);

	return (struct apus_dp_key){words, key, bytes, apus_key_hash(key, bytes, words, t->seed)};
}

/** Starts to fetch the first cache line that a search will need… */
static inline void apus_dp_keytable_prefetch(const struct apus_dp_keytable *t, uint32_t hash)
{
	__builtin_prefetch(&t->hash.now.table.at[apus_buckets_home(&t->hash.now.table, hash)]);
}

/** …and, some time later, the second. Returns the index that the key probably has, or APUS_DP_NO_KEY. */
static APUS_ALWAYS_INLINE uint32_t apus_dp_keytable_prefetch_line(const struct apus_dp_keytable *t,
								  uint32_t hash)
{
	struct apus_dp_hash_search s = apus_dp_hash_begin(&t->hash, hash);
	const uint32_t idx = apus_dp_hash_next(&t->hash, &s);

	if (idx != APUS_DP_HASH_END)
		__builtin_prefetch(apus_dp_keytable_line(t, idx));
	return idx;
}

/** True if the key of a line has this length and begins with these words. */
static APUS_ALWAYS_INLINE bool apus_dp_key_line_has(const struct apus_dp_key_line *l,
						    struct apus_key_words words, uint32_t bytes)
{
	return l->key_words.first == words.first && l->key_words.last == words.last &&
	       l->key_bytes == bytes;
}

/** The index of a key, or APUS_DP_NO_KEY. The table has a capacity. */
static APUS_ALWAYS_INLINE uint32_t apus_dp_keytable_search(const struct apus_dp_keytable *t,
							   struct apus_dp_key k)
{
	struct apus_dp_hash_search s = apus_dp_hash_begin(&t->hash, k.hash);
	uint32_t idx;

	while ((idx = apus_dp_hash_next(&t->hash, &s)) != APUS_DP_HASH_END) {
		const struct apus_dp_key_line *l = apus_dp_keytable_line(t, idx);

		if (APUS_LIKELY(apus_dp_key_line_has(l, k.words, k.bytes)) &&
		    (APUS_LIKELY(k.bytes <= APUS_SHORT_KEY_BYTES) ||
		     memcmp(t->long_keys + (size_t)idx * t->long_bytes, k.key, k.bytes) == 0))
			break;
	}
	return idx;
}

static inline uint32_t apus_dp_keytable_find(const struct apus_dp_keytable *t, const uint8_t *key,
					     uint32_t key_bytes)
{
	return apus_dp_keytable_search(t, apus_dp_key_for(t, key, key_bytes, false));
}

#endif
