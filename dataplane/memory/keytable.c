/* SPDX-License-Identifier: Apache-2.0 */
/* Changes to a table of instances; see keytable.h. */
#include "dataplane/memory/keytable.h"

#include <apus/core.h>

const uint8_t *apus_dp_keytable_key(const struct apus_dp_keytable *t, uint32_t idx,
				    uint8_t scratch[APUS_SHORT_KEY_BYTES])
{
	const struct apus_dp_key_line *l = apus_dp_keytable_line(t, idx);

	if (l->key_bytes > APUS_SHORT_KEY_BYTES)
		return t->long_keys + (size_t)idx * t->long_bytes;
	apus_key_of_words(l->key_words, scratch);
	return scratch;
}

static int64_t hash_of(const void *table, uint32_t idx)
{
	const struct apus_dp_keytable *t = table;
	const struct apus_dp_key_line *l = apus_dp_keytable_line(t, idx);

	if (l->key_bytes == APUS_DP_KEY_FREE)
		return -1;
	return apus_key_hash(t->long_keys + (size_t)idx * t->long_bytes, l->key_bytes, l->key_words,
			     t->seed);
}

static struct apus_dp_hash_owner owner(const struct apus_dp_keytable *t)
{
	return (struct apus_dp_hash_owner){hash_of, t, t->budget, t->lines, APUS_LINE_BYTES};
}

int apus_dp_keytable_reserve(struct apus_dp_keytable *t, uint32_t capacity, uint32_t key_bytes,
			     struct apus_shm_arena *arena)
{
	/* More room for each key copies all long keys, so it at least doubles. */
	const uint32_t wanted = key_bytes > 2 * t->long_bytes ? key_bytes : 2 * t->long_bytes;
	const uint32_t long_bytes =
		apus_dp_keytable_fits(t, key_bytes) ? t->long_bytes : (wanted + 15) & ~15u;
	const struct apus_dp_array arrays[] = {
		{&t->lines, capacity, APUS_LINE_BYTES, t->used, 0},
		{&t->long_keys, capacity, long_bytes, t->long_bytes ? t->used : 0, t->long_bytes},
	};

	if (apus_dp_hash_reserve(&t->hash, owner(t), capacity, arena) != 0 ||
	    apus_dp_block_resize(&t->block, arrays, 2, arena, t->capacity ? t->budget : NULL) != 0)
		return APUS_ENOMEM;
	t->capacity = capacity;
	t->long_bytes = long_bytes;
	return 0;
}

void apus_dp_keytable_fini(struct apus_dp_keytable *t)
{
	apus_dp_hash_fini(&t->hash, t->budget);
	apus_dp_block_fini(&t->block, t->budget);
	*t = (struct apus_dp_keytable){0};
}

uint32_t apus_dp_keytable_add(struct apus_dp_keytable *t, const uint8_t *key, uint32_t key_bytes)
{
	struct apus_dp_key_line *l;
	uint32_t idx;

	if (t->count == t->capacity || !apus_dp_keytable_fits(t, key_bytes))
		return APUS_DP_NO_KEY;
	idx = t->first_free ? t->first_free - 1 : t->used++;
	l = apus_dp_keytable_line(t, idx);
	if (t->first_free)
		t->first_free = (uint32_t)l->key_words.first;
	l->key_words = apus_key_words_of(key, key_bytes);
	l->key_bytes = (uint16_t)key_bytes;
	if (key_bytes > APUS_SHORT_KEY_BYTES)
		memcpy(t->long_keys + (size_t)idx * t->long_bytes, key, key_bytes);
	apus_dp_hash_add(&t->hash, owner(t), idx);
	t->count++;
	return idx;
}

void apus_dp_keytable_remove(struct apus_dp_keytable *t, uint32_t idx)
{
	struct apus_dp_key_line *l = apus_dp_keytable_line(t, idx);

	apus_dp_hash_remove(&t->hash, owner(t), idx);
	l->key_bytes = APUS_DP_KEY_FREE;
	l->key_words.first = t->first_free;
	t->first_free = idx + 1;
	t->count--;
}
