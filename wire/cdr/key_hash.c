/* SPDX-License-Identifier: Apache-2.0 */
/* Key hashes; see key_hash.h. Each dialect hashes the same leaves, in a layout of its own. */
#include "wire/cdr/key_hash.h"

#include "wire/cdr/cdr.h"

#include <md5.h>

#define HASH_BYTES 16

static const struct layout {
	uint8_t align_max;
	bool declared; /* declaration order, not that of member ids */
	bool dheaders; /* in front of arrays of enums and bitmasks */
} layouts[APUS_WIRE_DIALECTS] = {
	[APUS_WIRE_STANDARD] = {.align_max = 4, .dheaders = true},
	[APUS_WIRE_FAST_DDS_2] = {.align_max = 8, .declared = true},
	[APUS_WIRE_FAST_DDS_3] = {.align_max = 4},
};

static const struct apus_wire_keystep *leaf_at(const struct apus_wire_keyplan *key_plan,
					       const struct layout *l, uint16_t position)
{
	uint16_t rank = l->declared ? 0 : position;

	while (l->declared && key_plan->steps[key_plan->canonical[rank]].first != position)
		rank++;
	return &key_plan->steps[key_plan->canonical[rank]];
}

/* The size of an element, or of a string's length. */
static size_t width_of(const struct apus_wire_keystep *leaf)
{
	return leaf->wire_bytes ? leaf->wire_bytes : 4;
}

static uint64_t aligned(uint64_t pos, uint64_t align)
{
	return (pos + align - 1) & ~(align - 1);
}

/* Where the value of a leaf starts, if the previous leaf ends at `pos`. */
static uint64_t start_of(const struct layout *l, const struct apus_wire_keystep *leaf, uint64_t pos)
{
	const size_t width = width_of(leaf);

	if (l->dheaders && leaf->dheader)
		return aligned(pos, 4) + 4;
	return aligned(pos, width < l->align_max ? width : l->align_max);
}

/* ---- planning ---- */

uint64_t apus_wire_key_longest(const struct apus_wire_keyplan *key_plan,
			       enum apus_wire_dialect dialect)
{
	const struct layout *l = &layouts[dialect];
	uint64_t pos = 0;

	for (uint16_t i = 0; i < key_plan->leaf_count; i++) {
		const struct apus_wire_keystep *leaf = leaf_at(key_plan, l, i);

		if (leaf->wire_bytes == 0 && leaf->type->bound == 0)
			return UINT64_MAX;
		pos = start_of(l, leaf, pos) + (uint64_t)width_of(leaf) * leaf->count;
		pos += leaf->wire_bytes ? 0 : (uint64_t)leaf->type->bound + 1;
	}
	return pos;
}

static uint64_t estimate_value(const struct apus_type *type, bool keys_only, uint64_t pos);

static uint64_t estimate_struct(const struct apus_type *type, bool keys_only, uint64_t pos)
{
	const bool whole = !keys_only || !apus_wire_has_keys(type);
	const bool listed = whole && type->extensibility == APUS_MUTABLE;

	if (whole && type->extensibility != APUS_FINAL)
		pos = aligned(pos, 4) + 4;
	for (uint32_t i = 0; i < type->member_count && pos <= HASH_BYTES; i++) {
		const struct apus_member *m = &type->members[i];
		const bool has_short_header = m->type->kind <= APUS_KIND_FLOAT64 &&
					      m->type->size_bytes <= 4 && m->id <= 1 << 14;

		if (!whole && !m->key)
			continue;
		if (listed || m->optional)
			pos = aligned(pos, 4) + (has_short_header ? 4 : 12);
		pos = estimate_value(m->type, !whole, pos);
	}
	return listed ? aligned(pos, 4) : pos;
}

/*
 * Fast DDS-Gen 4 chooses MD5 by an estimate of the key's size, which this function repeats as far as
 * it fits a hash. It measures XCDR1 in declaration order. A nested struct without marked keys and an
 * array of bitmasks count with headers that the hashed bytes lack. Returns where the value ends.
 */
static uint64_t estimate_value(const struct apus_type *type, bool keys_only, uint64_t pos)
{
	const size_t scalar = apus_wire_scalar_bytes(type);

	if (scalar)
		return aligned(pos, scalar) + scalar;
	if (type->kind == APUS_KIND_STRUCT)
		return estimate_struct(type, keys_only, pos);
	if (type->kind == APUS_KIND_STRING && type->bound)
		return aligned(pos, 4) + 5 + type->bound;
	if (type->kind != APUS_KIND_ARRAY)
		return HASH_BYTES + 1;
	if (type->element->kind > APUS_KIND_ENUM)
		pos = aligned(pos, 4) + 4;
	for (uint32_t i = 0; i < type->bound && pos <= HASH_BYTES; i++)
		pos = estimate_value(type->element, false, pos);
	return pos;
}

/* True if two layouts give the same bytes for every key. */
static bool are_alike(const struct apus_wire_keyplan *key_plan, const struct layout *a,
		      const struct layout *b)
{
	bool behind_string = false;
	uint64_t pos = 0;

	for (uint16_t i = 0; i < key_plan->leaf_count; i++) {
		const struct apus_wire_keystep *leaf = leaf_at(key_plan, a, i);

		if (leaf != leaf_at(key_plan, b, i) ||
		    (leaf->dheader && a->dheaders != b->dheaders) ||
		    start_of(a, leaf, pos) != start_of(b, leaf, pos) ||
		    (behind_string && leaf->wire_bytes == 8 && a->align_max != b->align_max))
			return false;
		pos = start_of(a, leaf, pos) + (uint64_t)width_of(leaf) * leaf->count;
		behind_string |= leaf->wire_bytes == 0;
	}
	return true;
}

void apus_wire_key_plan_hashes(struct apus_wire_keyplan *key_plan)
{
	for (uint16_t i = 0; i < key_plan->leaf_count; i++)
		key_plan->has_strings |= key_plan->steps[key_plan->canonical[i]].wire_bytes == 0;
	for (enum apus_wire_dialect d = 0; d < APUS_WIRE_DIALECTS; d++) {
		struct apus_wire_hash_plan *h = &key_plan->hashes[d];

		h->md5 = apus_wire_key_longest(key_plan, d) > HASH_BYTES ||
			 (d == APUS_WIRE_FAST_DDS_3 &&
			  estimate_value(key_plan->type, true, 0) > HASH_BYTES);
		while (key_plan->hashes[h->same_as].md5 != h->md5 ||
		       !are_alike(key_plan, &layouts[h->same_as], &layouts[d]))
			h->same_as++;
	}
}

/* ---- from a key to its hash ---- */

void apus_wire_key_hash(const struct apus_wire_keyplan *key_plan, const uint8_t *key,
			size_t key_bytes, uint8_t hash_out[16])
{
	MD5_CTX md5;

	if (!key_plan->hashes[APUS_WIRE_STANDARD].md5) {
		memset(hash_out, 0, HASH_BYTES);
		memcpy(hash_out, key, key_bytes < HASH_BYTES ? key_bytes : HASH_BYTES);
		return;
	}
	MD5Init(&md5);
	MD5Update(&md5, key, key_bytes);
	MD5Final(hash_out, &md5);
}

/* Bytes on their way into a hash. */
struct hash_input {
	MD5_CTX *md5;   /* NULL: they go to `clear`, which the longest key fits */
	uint8_t *clear; /* zeros at first */
	size_t pos;
};

static void put(struct hash_input *s, const uint8_t *bytes, size_t count)
{
	if (s->md5)
		MD5Update(s->md5, bytes, count);
	else
		memcpy(s->clear + s->pos, bytes, count);
	s->pos += count;
}

/* For the layouts without DHEADERs. */
static void put_leaf(struct hash_input *s, const struct layout *l,
		     const struct apus_wire_keystep *leaf, const struct apus_wire_key_leaf *value)
{
	static const uint8_t zeros[8];
	uint8_t word[4];

	put(s, zeros, start_of(l, leaf, s->pos) - s->pos);
	if (leaf->wire_bytes == 0) {
		memcpy(word, &(uint32_t){htobe32(value->bytes + 1)}, sizeof(word));
		put(s, word, sizeof(word));
		put(s, value->data, value->bytes);
		put(s, zeros, 1);
	} else {
		put(s, value->data, value->bytes);
	}
}

bool apus_wire_key_hash_in(const struct apus_wire_keyplan *key_plan, enum apus_wire_dialect dialect,
			   const uint8_t *key, size_t key_bytes, uint8_t hash_out[16])
{
	struct apus_wire_key_leaf values[APUS_WIRE_KEY_LEAVES_MAX];
	const struct layout *l = &layouts[dialect];
	MD5_CTX md5;
	struct hash_input s = {.md5 = key_plan->hashes[dialect].md5 ? &md5 : NULL,
			       .clear = hash_out};
	size_t length;

	if (key_plan->leaf_count == 0 ||
	    !apus_wire_key_split(key_plan, key, key_bytes, values, &length) || length != key_bytes)
		return false;
	if (key_plan->hashes[dialect].same_as == APUS_WIRE_STANDARD) {
		apus_wire_key_hash(key_plan, key, key_bytes, hash_out);
		return true;
	}
	memset(hash_out, 0, HASH_BYTES);
	MD5Init(&md5);
	for (uint16_t i = 0; i < key_plan->leaf_count; i++) {
		const struct apus_wire_keystep *leaf = leaf_at(key_plan, l, i);

		put_leaf(&s, l, leaf, &values[leaf->first]);
	}
	if (s.md5)
		MD5Final(hash_out, &md5);
	return true;
}

/* ---- from a hash in clear to its key ---- */

int apus_wire_key_from_clear(const struct apus_wire_keyplan *key_plan, const uint8_t hash[16],
			     uint8_t *key_out, size_t key_bytes_max)
{
	struct apus_wire_key_leaf values[APUS_WIRE_KEY_LEAVES_MAX];
	size_t length;

	if (key_plan->leaf_count == 0)
		return APUS_ENOTSUP;
	if (!apus_wire_key_split(key_plan, hash, HASH_BYTES, values, &length))
		return APUS_EENCODING;
	for (size_t i = length; i < HASH_BYTES; i++)
		if (hash[i] != 0)
			return APUS_EENCODING;
	if (length > key_bytes_max)
		return APUS_ELIMIT;
	memcpy(key_out, hash, length);
	return (int)length;
}

/* The longest key fits the hash, so no value passes its end. */
static bool take_leaf(struct apus_wire_cdr *c, const struct layout *l,
		      const struct apus_wire_keystep *leaf, struct apus_wire_key_leaf *value_out)
{
	const size_t start = start_of(l, leaf, c->pos);
	const char *chars;

	if (leaf->wire_bytes == 0) {
		if (!apus_wire_cdr_string(c, leaf->type->bound, &chars, &value_out->bytes))
			return false;
		value_out->data = (const uint8_t *)chars;
		return true;
	}
	value_out->data = c->base + start;
	value_out->bytes = leaf->wire_bytes * leaf->count;
	c->pos = start + value_out->bytes;
	return true;
}

int apus_wire_key_from_hash(const struct apus_wire_keyplan *key_plan,
			    enum apus_wire_dialect dialect, const uint8_t hash[16],
			    uint8_t *key_out, size_t key_bytes_max)
{
	struct apus_wire_key_leaf values[APUS_WIRE_KEY_LEAVES_MAX];
	const struct layout *l = &layouts[dialect];
	struct apus_wire_cdr c = {.base = hash,
				  .end = HASH_BYTES,
				  .align_max = l->align_max,
				  .swap = __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__};

	if (key_plan->leaf_count == 0 || key_plan->hashes[dialect].md5)
		return APUS_ENOTSUP;
	if (dialect == APUS_WIRE_STANDARD)
		return apus_wire_key_from_clear(key_plan, hash, key_out, key_bytes_max);
	for (uint16_t i = 0; i < key_plan->leaf_count; i++) {
		const struct apus_wire_keystep *leaf = leaf_at(key_plan, l, i);

		if (!take_leaf(&c, l, leaf, &values[leaf->first]))
			return APUS_EENCODING;
	}
	return apus_wire_key_join(key_plan, values, key_out, key_bytes_max);
}
