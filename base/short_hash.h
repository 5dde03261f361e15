/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Hashing and comparing instance keys, which are mostly short. A key of up to 16 bytes is fully
 * described by its length and two words, so a table that stores the words compares no bytes.
 */
#ifndef APUS_BASE_SHORT_HASH_H
#define APUS_BASE_SHORT_HASH_H

#include "base/atomics.h"

#include <string.h>

/** Keys up to this length are equal if their lengths and their words are equal. */
#define APUS_SHORT_KEY_BYTES 16

/** The first and the last bytes of a key; the two may overlap. */
struct apus_key_words {
	uint64_t first, last;
};

static APUS_ALWAYS_INLINE struct apus_key_words apus_key_words_of(const uint8_t *key, size_t bytes)
{
	struct apus_key_words words = {0, 0};
	uint32_t first, last;

	if (bytes >= 8) {
		memcpy(&words.first, key, 8);
		memcpy(&words.last, key + bytes - 8, 8);
	} else if (bytes >= 4) {
		memcpy(&first, key, 4);
		memcpy(&last, key + bytes - 4, 4);
		words = (struct apus_key_words){first, last};
	} else if (bytes > 0) {
		words = (struct apus_key_words){key[0] | key[bytes / 2] << 8, key[bytes - 1]};
	}
	return words;
}

/** The reverse, for a short key. */
static inline void apus_key_of_words(struct apus_key_words words, size_t bytes, uint8_t *key_out)
{
	if (bytes >= 8) {
		memcpy(key_out, &words.first, 8);
		memcpy(key_out + bytes - 8, &words.last, 8);
	} else if (bytes >= 4) {
		memcpy(key_out, &(uint32_t){(uint32_t)words.first}, 4);
		memcpy(key_out + bytes - 4, &(uint32_t){(uint32_t)words.last}, 4);
	} else if (bytes > 0) {
		key_out[0] = (uint8_t)words.first;
		key_out[bytes / 2] = (uint8_t)(words.first >> 8);
		key_out[bytes - 1] = (uint8_t)words.last;
	}
}

/* Multiplies to 128 bits and folds the halves. The operands are added, because one zero operand
 * would otherwise erase the other. */
static inline uint64_t apus_hash_mix(uint64_t a, uint64_t b)
{
	__extension__ unsigned __int128 product = (unsigned __int128)a * b;

	return ((uint64_t)(product >> 64) ^ (uint64_t)product) + a + b;
}

/** Looks random for consecutive numbers, as the priorities of a treap must. */
static inline uint64_t apus_hash_number(uint64_t number)
{
	const uint64_t golden = UINT64_C(0x9e3779b97f4a7c15);

	return apus_hash_mix((number + 1) * golden, golden) * golden;
}

/** A seeded hash of a key whose words are known. */
static APUS_ALWAYS_INLINE uint32_t apus_key_hash(const uint8_t *key, size_t bytes,
						 struct apus_key_words words, uint64_t seed)
{
	const uint64_t golden = UINT64_C(0x9e3779b97f4a7c15), pi = UINT64_C(0x243f6a8885a308d3);
	uint64_t state = seed ^ pi;

	for (size_t at = 8; at + 8 < bytes; at += 8) {
		uint64_t middle;

		memcpy(&middle, key + at, 8);
		state = apus_hash_mix(middle ^ state, golden);
	}
	state = apus_hash_mix(words.first ^ state, words.last ^ seed ^ golden);
	return (uint32_t)((state + bytes) * golden >> 32);
}

#endif
