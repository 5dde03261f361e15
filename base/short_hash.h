/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Hashing and comparing instance keys, which are mostly short. A key of up to 16 bytes is fully
 * described by its length and two words, so a table that stores the words compares no bytes.
 */
#ifndef APUS_BASE_SHORT_HASH_H
#define APUS_BASE_SHORT_HASH_H

#include "base/atomics.h"

#include <endian.h>
#include <string.h>

/** Keys up to this length are equal if their lengths and their words are equal. */
#define APUS_SHORT_KEY_BYTES 16

/** The first 16 bytes of a key as little-endian numbers, padded with zeros. */
struct apus_key_words {
	uint64_t first, last;
};

static APUS_ALWAYS_INLINE uint64_t apus_key_load(const uint8_t *at, size_t bytes)
{
	uint64_t word = 0;

	memcpy(&word, at, bytes);
	return le64toh(word);
}

static APUS_ALWAYS_INLINE struct apus_key_words apus_key_words_of(const uint8_t *key, size_t bytes)
{
	const size_t n = bytes < APUS_SHORT_KEY_BYTES ? bytes : APUS_SHORT_KEY_BYTES;
	struct apus_key_words words = {0, 0};

	if (n > 8)
		words = (struct apus_key_words){apus_key_load(key, 8),
						apus_key_load(key + n - 8, 8) >> 8 * (16 - n)};
	else if (n >= 4)
		words.first = apus_key_load(key, 4) | apus_key_load(key + n - 4, 4) << 8 * (n - 4);
	else if (n > 0)
		words.first = key[0] | key[n / 2] << 8 * (n / 2) | key[n - 1] << 8 * (n - 1);
	return words;
}

/** The reverse. The result is a *padded* key, whose words are those of its first 16 bytes. The
 *  processor passes them from these stores to later loads without waiting for the cache. */
static inline void apus_key_of_words(struct apus_key_words words,
				     uint8_t key_out[APUS_SHORT_KEY_BYTES])
{
	memcpy(key_out, &(uint64_t){htole64(words.first)}, 8);
	memcpy(key_out + 8, &(uint64_t){htole64(words.last)}, 8);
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

	for (size_t at = APUS_SHORT_KEY_BYTES; APUS_UNLIKELY(at < bytes); at += 8)
		state = apus_hash_mix(
			apus_key_load(key + (at + 8 < bytes ? at : bytes - 8), 8) ^ state, golden);
	state = apus_hash_mix(words.first ^ state, words.last ^ seed ^ golden);
	return (uint32_t)((state + bytes) * golden >> 32);
}

#endif
