/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Key extraction for the data path. A key path is the list of places where the key members lie in
 * a little-endian payload. Members of fixed size between them are merged into one offset, so a
 * sample costs one step for each key member and for each string in front of one.
 *
 * A path exists for final and appendable types whose keys are declared in member-id order, with
 * only numbers, arrays of numbers, strings and final structs in front of them. For other types,
 * and for any payload that the path does not expect, apus_wire_key_extract() does the work. The
 * result is the same canonical key (key.h) either way.
 */
#ifndef APUS_WIRE_KEY_PATH_H
#define APUS_WIRE_KEY_PATH_H

#include "base/short_hash.h"
#include "wire/cdr/key.h"

#define APUS_WIRE_KEY_PATH_STEPS 6

enum apus_wire_key_op {
	APUS_WIRE_KEY_NUMBER,      /* a key member of `size` bytes */
	APUS_WIRE_KEY_OCTETS,      /* a key member that is an array of `size` bytes */
	APUS_WIRE_KEY_STRING,      /* a key member of at most `size` bytes with its NUL */
	APUS_WIRE_KEY_SKIP_STRING, /* the same, but not a key member */
	APUS_WIRE_KEY_SKIP,        /* only moves the position */
};

/** One step: align the position, add `offset`, then do `op`. */
struct apus_wire_key_step {
	uint8_t op;
	uint8_t align_mask;
	uint16_t offset;
	uint32_t size;
};

struct apus_wire_key_steps {
	uint32_t encapsulation; /* first two payload bytes, big-endian; UINT32_MAX: no path */
	bool has_dheader;
	uint8_t count;
	struct apus_wire_key_step step[APUS_WIRE_KEY_PATH_STEPS];
};

/** Immutable after init. */
struct apus_wire_key_path {
	struct apus_wire_key_steps xcdr[2]; /* XCDR1, XCDR2 */
};

/** Prepares the path for the type of `key_plan`. Never fails. */
void apus_wire_key_path_init(struct apus_wire_key_path *path,
			     const struct apus_wire_keyplan *key_plan);

/** Returns the length of the key, or -1 if the payload is not as the steps expect. */
int apus_wire_key_follow(const struct apus_wire_key_steps *steps, const uint8_t *body, size_t end,
			 uint8_t *key);
/** As apus_wire_key_extract() for a whole sample. `key_out` has room for plan->max_bytes. */
int apus_wire_key_path_extract(const struct apus_wire_key_path *path,
			       const struct apus_wire_keyplan *key_plan, const uint8_t *payload,
			       size_t bytes, uint8_t *key_out);

/** The lowest bit of the result marks the first zero byte of a word. */
static inline uint64_t apus_wire_zero_bytes(uint64_t word)
{
	const uint64_t ones = UINT64_C(0x0101010101010101);

	return (word - ones) & ~word & ones << 7;
}

/* The key of a string of 1 to 12 bytes. At least 8 bytes of the payload lie in front of its text. */
static APUS_ALWAYS_INLINE int apus_wire_key_of_text(const uint8_t *text, uint32_t size,
						    struct apus_key_words *out)
{
	const uint64_t end = apus_key_load(text + size - 8, 8);
	uint64_t head, nul = UINT64_C(1) << 63, zeros;

	if (APUS_LIKELY(size <= 8)) {
		head = end >> 8 * (8 - size);
		out->last = head >> 32;
		zeros = apus_wire_zero_bytes(head) << 8 * (8 - size);
	} else {
		head = apus_key_load(text, 8);
		out->last = end >> 8 * (12 - size);
		zeros = apus_wire_zero_bytes(head) ? 0 : apus_wire_zero_bytes(end);
	}
	out->first = size << 24 | head << 32;
	return APUS_LIKELY(zeros == nul) ? 4 + (int)size : -1;
}

/** Most keys are one number or one short string at a fixed offset, and need no memory. Returns the
 *  length of such a key, or -1. Each byte that decides an access is read once. */
static APUS_ALWAYS_INLINE int apus_wire_key_path_short(const struct apus_wire_key_path *path,
						       const uint8_t *payload, size_t bytes,
						       struct apus_key_words *out)
{
	const uint8_t *body = payload + APUS_WIRE_ENCAP_BYTES;
	const struct apus_wire_key_steps *steps;
	uint32_t header, size;
	size_t end, at;

	if (APUS_UNLIKELY(bytes < APUS_WIRE_ENCAP_BYTES + 4))
		return -1;
	header = apus_wire_load_u32(payload, false);
	steps = &path->xcdr[header >> 16 != APUS_WIRE_CDR_LE];
	end = bytes - APUS_WIRE_ENCAP_BYTES - (header & 3);
	at = steps->step[0].offset;
	if (APUS_UNLIKELY(header >> 16 != steps->encapsulation || steps->count != 1 ||
			  at + 4 > end ||
			  (steps->has_dheader && apus_wire_load_u32(body, true) != end - 4)))
		return -1;
	size = apus_wire_load_u32(body + at, true);
	__asm__("" : "+r"(size)); /* keeps the compiler from loading it again */
	if (steps->step[0].op == APUS_WIRE_KEY_STRING)
		return APUS_LIKELY(size - 1 < 12 && size <= steps->step[0].size &&
				   at + 4 + size <= end)
			       ? apus_wire_key_of_text(body + at + 4, size, out)
			       : -1;
	size = steps->step[0].size;
	if (steps->step[0].op != APUS_WIRE_KEY_NUMBER || size < 4 || at + size > end)
		return -1;
	*out = (struct apus_key_words){size == 4 ? apus_wire_load_u32(body + at, false)
						 : apus_wire_load_u64(body + at, false),
				       0};
	return (int)size;
}

/** As apus_wire_key_path_extract(), but the key is padded (base/short_hash.h). */
static APUS_ALWAYS_INLINE int apus_wire_key_path_padded(const struct apus_wire_key_path *path,
							const struct apus_wire_keyplan *key_plan,
							const uint8_t *payload, size_t bytes,
							uint8_t *key_out)
{
	struct apus_key_words words;
	int length = apus_wire_key_path_short(path, payload, bytes, &words);

	if (length < 0) {
		length = apus_wire_key_path_extract(path, key_plan, payload, bytes, key_out);
		if (APUS_UNLIKELY(length < 0))
			return length;
		words = apus_key_words_of(key_out, (size_t)length);
	}
	apus_key_of_words(words, key_out);
	return length;
}

/** The step of a key that is one string or one number of 4 or 8 bytes, at a fixed place. Otherwise all zero. */
static inline struct apus_wire_key_step
apus_wire_key_path_member(const struct apus_wire_key_path *path,
			  const struct apus_wire_keyplan *key_plan, bool xcdr2)
{
	struct apus_wire_key_step step = path->xcdr[xcdr2].step[0];
	const bool is_text = step.op == APUS_WIRE_KEY_STRING;

	if (path->xcdr[xcdr2].count != 1 || __BYTE_ORDER__ != __ORDER_LITTLE_ENDIAN__ ||
	    !(is_text || (step.op == APUS_WIRE_KEY_NUMBER && step.size >= 4)))
		return (struct apus_wire_key_step){0};
	/* The size of a string becomes that of the longest one whose key is short and allowed. */
	if (is_text && step.size > APUS_SHORT_KEY_BYTES - 4)
		step.size = APUS_SHORT_KEY_BYTES - 4;
	return step.size + 4 * is_text <= key_plan->max_bytes ? step
							      : (struct apus_wire_key_step){0};
}

/** As apus_wire_key_path_short(), for a payload that this process has encoded, and that therefore needs no
 *  checks. `step` comes from apus_wire_key_path_member(). */
static APUS_ALWAYS_INLINE int apus_wire_key_of_own(struct apus_wire_key_step step,
						   const uint8_t *payload,
						   struct apus_key_words *out)
{
	const uint8_t *at = payload + APUS_WIRE_ENCAP_BYTES + step.offset;
	uint64_t text, rest;
	uint32_t size;

	if (step.op == APUS_WIRE_KEY_STRING) {
		size = apus_wire_load_u32(at, true);
		if (APUS_UNLIKELY(size - 1 >= step.size))
			return -1;
		/* No load spans two stores of the encoder, or it would wait until both are in the cache. */
		text = apus_wire_load_u32(at + 4, true);
		rest = size > 4 ? apus_wire_load_u32(at + 8, true) : 0;
		if (size > 8)
			rest |= (uint64_t)apus_wire_load_u32(at + 12, true) << 32;
		if (size > 4)
			rest &= UINT64_MAX >> 8 * (12 - size);
		else
			text &= UINT32_MAX >> 8 * (4 - size);
		*out = (struct apus_key_words){size << 24 | text << 32, rest};
		return 4 + (int)size;
	}
	if (!step.size)
		return -1;
	*out = (struct apus_key_words){
		step.size == 4 ? apus_wire_load_u32(at, false) : apus_wire_load_u64(at, false), 0};
	return step.size == 4 ? 4 : 8;
}

#endif
