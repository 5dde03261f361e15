/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Key hashes (PID_KEY_HASH) of canonical keys (key.h), in each dialect. Fast DDS names the instance
 * of a dispose or unregister by nothing else, so its hash has to be exact in both directions.
 *
 * Interop: Cyclone DDS 0.10.2 hashes the canonical key for XCDR2 writers and aligns it as XCDR1 for
 * the others. It never sends a hash without the key, so it needs no dialect.
 *
 * Any thread may call these functions. None of them allocates. Hashes are untrusted.
 */
#ifndef APUS_WIRE_KEY_HASH_H
#define APUS_WIRE_KEY_HASH_H

#include "wire/cdr/key.h"

/**
 * Computes the standard hash: the key padded with zeros if the type's longest possible key fits 16
 * bytes, else its MD5 (RTPS 2.5 §9.6.4.8). A keyless type gives zeros.
 */
void apus_wire_key_hash(const struct apus_wire_keyplan *key_plan, const uint8_t *key,
			size_t key_bytes, uint8_t hash_out[16]);

/**
 * Computes the hash of a dialect. Returns false, with nothing written, if the bytes are not a
 * canonical key of the type.
 */
bool apus_wire_key_hash_in(const struct apus_wire_keyplan *key_plan, enum apus_wire_dialect dialect,
			   const uint8_t *key, size_t key_bytes, uint8_t hash_out[16]);

/**
 * Recovers the canonical key from a hash that holds it in clear. In the dialects of Fast DDS,
 * padding and the bytes behind the key are ignored, because they can hold parts of an earlier key.
 * Returns the key's length, APUS_ENOTSUP if the hash is an MD5 or the type keyless, APUS_EENCODING
 * if the hash cannot be a key of this type, or APUS_ELIMIT if `key_bytes_max` is too small.
 */
int apus_wire_key_from_hash(const struct apus_wire_keyplan *key_plan,
			    enum apus_wire_dialect dialect, const uint8_t hash[16],
			    uint8_t *key_out, size_t key_bytes_max);

/**
 * As apus_wire_key_from_hash() in the standard dialect, for a sender that writes each key in clear
 * that is short enough, even if others of the type are not. The result is a guess, because an MD5
 * can look like a key. Interop: Cyclone DDS 0.10.2.
 */
int apus_wire_key_from_clear(const struct apus_wire_keyplan *key_plan, const uint8_t hash[16],
			     uint8_t *key_out, size_t key_bytes_max);

/* ---- between key.c and key_hash.c ---- */

/** The bytes of one leaf: its elements, or a string's characters without the NUL. */
struct apus_wire_key_leaf {
	const uint8_t *data;
	uint32_t bytes;
};

/** Finds the leaves, by declaration index, of the canonical key that `key` starts with.
 *  Returns false if there is no such key. */
bool apus_wire_key_split(const struct apus_wire_keyplan *key_plan, const uint8_t *key,
			 size_t key_bytes, struct apus_wire_key_leaf *leaves_out,
			 size_t *length_out);

/** Writes the canonical key of big-endian leaves. Returns its length or APUS_ELIMIT. */
int apus_wire_key_join(const struct apus_wire_keyplan *key_plan,
		       const struct apus_wire_key_leaf *leaves, uint8_t *key_out,
		       size_t key_bytes_max);

/** The length of the longest key in a dialect; UINT64_MAX if a string has no bound. */
uint64_t apus_wire_key_longest(const struct apus_wire_keyplan *key_plan,
			       enum apus_wire_dialect dialect);

/** Fills `hashes` and `has_strings` of a plan that has its leaves. */
void apus_wire_key_plan_hashes(struct apus_wire_keyplan *key_plan);

#endif
