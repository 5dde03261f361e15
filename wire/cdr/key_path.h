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

/** Prepares the path for the type of `plan`. Never fails. */
void apus_wire_key_path_init(struct apus_wire_key_path *path, const struct apus_wire_keyplan *plan);

/** True if the first NUL of `bytes` bytes (at least 1) is the last byte. The 8 bytes that end
 *  there must be readable, which the encapsulation header and the length field ensure. */
static inline bool apus_wire_is_terminated(const uint8_t *text, uint32_t bytes)
{
	const uint64_t ones = UINT64_C(0x0101010101010101);
	uint64_t word;

	if (bytes > 8)
		return memchr(text, 0, bytes) == text + bytes - 1;
	word = apus_wire_load_u64(text + bytes - 8, true) | UINT64_MAX >> (8 * (bytes - 1)) >> 8;
	/* The lowest bit of the result marks the first zero byte. */
	return ((word - ones) & ~word & ones << 7) == UINT64_C(1) << 63;
}

/* Appends a little-endian number to a canonical key. Returns the new length of the key. */
static APUS_ALWAYS_INLINE uint32_t apus_wire_key_put_number(uint8_t *key, uint32_t at,
							    const uint8_t *number, uint32_t size)
{
	if (size == 1) {
		key[at] = number[0];
		return at + 1;
	}
	while (at & (size == 2 ? 1 : 3))
		key[at++] = 0;
	if (size == 4)
		memcpy(key + at, &(uint32_t){htobe32(apus_wire_load_u32(number, true))}, 4);
	else if (size == 8)
		memcpy(key + at, &(uint64_t){htobe64(apus_wire_load_u64(number, true))}, 8);
	else
		memcpy(key + at, &(uint16_t){htobe16(apus_wire_load_u16(number, true))}, 2);
	return at + size;
}

/* Returns the length of the key, or -1 if the payload is not as the steps expect. */
static APUS_ALWAYS_INLINE int apus_wire_key_follow(const struct apus_wire_key_steps *steps,
						   const uint8_t *body, size_t end, uint8_t *key)
{
	const struct apus_wire_key_step *s = steps->step, *last = s + steps->count;
	uint32_t length = 0;
	size_t pos = 0;

	if (steps->has_dheader) {
		if (end < 4 || apus_wire_load_u32(body, true) > end - 4)
			return -1;
		end = (size_t)apus_wire_load_u32(body, true) + 4;
	}
	do {
		uint32_t size = s->size;

		pos = ((pos + s->align_mask) & ~(size_t)s->align_mask) + s->offset;
		if (s->op == APUS_WIRE_KEY_NUMBER) {
			if (pos + size > end)
				return -1;
			length = apus_wire_key_put_number(key, length, body + pos, size);
			pos += size;
			continue;
		}
		if (s->op == APUS_WIRE_KEY_STRING || s->op == APUS_WIRE_KEY_SKIP_STRING) {
			if (pos + 4 > end)
				return -1;
			size = apus_wire_load_u32(body + pos, true);
			if (size - 1 >= s->size || pos + 4 + size > end ||
			    !apus_wire_is_terminated(body + pos + 4, size))
				return -1;
			if (s->op == APUS_WIRE_KEY_STRING)
				length = apus_wire_key_put_number(key, length, body + pos, 4);
			pos += 4;
		} else if (pos + size > end) {
			return -1;
		}
		if (s->op <= APUS_WIRE_KEY_STRING) {
			apus_wire_copy_short(key + length, body + pos, size);
			length += size;
		}
		pos += size;
	} while (++s < last);
	return (int)length;
}

/** As apus_wire_key_extract() for a whole sample. `key_out` has room for plan->max_bytes. */
static APUS_ALWAYS_INLINE int apus_wire_key_path_extract(const struct apus_wire_key_path *path,
							 const struct apus_wire_keyplan *plan,
							 const uint8_t *payload, size_t bytes,
							 uint8_t *key_out)
{
	if (APUS_LIKELY(bytes >= APUS_WIRE_ENCAP_BYTES + 3)) {
		uint32_t encapsulation = apus_wire_load_u16(payload, false);
		const struct apus_wire_key_steps *steps =
			&path->xcdr[encapsulation != APUS_WIRE_CDR_LE];
		size_t end = bytes - APUS_WIRE_ENCAP_BYTES - (payload[3] & 3);
		int length = encapsulation != steps->encapsulation
				     ? -1
				     : apus_wire_key_follow(steps, payload + APUS_WIRE_ENCAP_BYTES,
							    end, key_out);

		if (APUS_LIKELY(length >= 0))
			return length;
	}
	return apus_wire_key_extract(plan, payload, bytes, false, key_out, plan->max_bytes);
}

#endif
