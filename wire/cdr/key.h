/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Instance keys: from a payload to canonical key bytes, and back to a key-only payload. key_hash.h
 * has the hashes.
 *
 * The *canonical key* identifies an instance everywhere inside Apus: the key members in ascending
 * order of member id, as big-endian XCDR2 (alignment at most 4) without the DHEADERs of structs. It
 * is what RTPS 2.5 §9.6.4.8 and XTypes 1.3 §7.6.8 hash, and two samples are of one instance exactly
 * if these bytes are equal, whatever byte order or representation they came in.
 *
 * A plan is prepared once per type (apus_wire_keyplan_init) and immutable afterwards: any number of
 * threads may use it at once. No function here allocates. Payloads are untrusted.
 */
#ifndef APUS_WIRE_KEY_H
#define APUS_WIRE_KEY_H

#include "base/atomics.h"
#include "wire/bytes.h"
#include "wire/cdr/codec.h"
#include "wire/cdr/dialect.h"
#include "wire/cdr/fixed.h"

#include <apus/type.h>

#include <endian.h>
#include <stddef.h>

/** Key leaves (primitives, enums, bitmasks, strings, arrays of these) one type may have. */
#define APUS_WIRE_KEY_LEAVES_MAX 32
/** Steps of a plan: a skip before each leaf or a search around it, an entry and an exit for each
 *  nested struct. */
#define APUS_WIRE_KEY_STEPS_MAX 128
/** The longest canonical key that an endpoint accepts, in bytes. */
#define APUS_WIRE_KEY_BYTES_MAX 1024
/** Default longest canonical key in bytes, where a string without bound leaves it open. */
#define APUS_WIRE_KEY_LIMIT_DEFAULT 512

/** One step of the walk over a payload in declaration order. Private to key.c. */
struct apus_wire_keystep {
	const struct apus_type *type; /* SKIP, OPEN: the struct; LEAF: the element's type */
	uint32_t count; /* LEAF: elements (1 unless an array); SKIP: members; FIND: member id */
	uint16_t first; /* SKIP: first member; LEAF: index in declaration order */
	uint8_t op;
	uint8_t wire_bytes;    /* LEAF: element size, 0 for strings */
	uint32_t offset_bytes; /* LEAF: in the outermost C struct */
	bool dheader;          /* LEAF: array of enums or bitmasks: has a DHEADER under XCDR2 */
};

/** The key hashes of a type in one dialect. */
struct apus_wire_hash_plan {
	bool md5;        /**< else a hash holds its key in clear */
	uint8_t same_as; /**< the first dialect that gives the same hashes */
};

/** Prepared key access for one type. Fields are private except `max_bytes`, `lone_bytes`,
 *  `has_strings` and `hashes`. */
struct apus_wire_keyplan {
	const struct apus_type *type;
	const struct apus_codec
		*codecs[2];        /* with key extractors, for XCDR1 and XCDR2; both or none */
	uint32_t max_bytes;        /* of a canonical key; 0 for a keyless type */
	uint16_t step_count;       /* as far as the last key */
	uint16_t step_count_whole; /* to the end of the body: for payloads of keys alone */
	uint16_t leaf_count;
	bool string_only;   /* final or appendable, the only key is a string as first member */
	bool indirect;      /* some key is held by pointer */
	bool has_strings;   /* the key's length varies */
	uint8_t lone_bytes; /* the only key is one number of this size, in place; else 0 */
	struct apus_wire_hash_plan hashes[APUS_WIRE_DIALECTS];
	uint32_t lone_offset; /* where that one number lies in the outermost C struct */
	uint16_t
		canonical[APUS_WIRE_KEY_LEAVES_MAX]; /* canonical[i]: step index of the i-th leaf */
	struct apus_wire_keystep
		steps[APUS_WIRE_KEY_STEPS_MAX]; /* of a copy: step_count_whole of them */
};

/** Bytes of a plan that matter: a copy need not hold more. */
static inline size_t apus_wire_keyplan_bytes(const struct apus_wire_keyplan *plan)
{
	return offsetof(struct apus_wire_keyplan, steps) +
	       plan->step_count_whole * sizeof(plan->steps[0]);
}

/**
 * Prepares a plan for a checked type (apus_type_check). A keyless type gives a plan with max 0.
 *
 * limit_bytes: longest canonical key accepted, where the type itself sets no smaller maximum;
 * 0 = APUS_WIRE_KEY_LIMIT_DEFAULT. The type must outlive the plan.
 * Returns 0, APUS_EINVAL (not a struct, a key of a kind that cannot be one) or APUS_ELIMIT (too
 * many key leaves, or a bounded key longer than the limit).
 */
int apus_wire_keyplan_init(struct apus_wire_keyplan *plan, const struct apus_type *type,
			   uint32_t limit_bytes);

/**
 * Extracts the canonical key from a payload with its 4-byte encapsulation header (any of XTypes'
 * encapsulations that fits the type, either byte order).
 *
 * key_only: the payload holds nothing but the key members (DATA with flag K).
 * Returns the key's length in bytes (0 for a keyless type), APUS_EENCODING if the bytes cannot be a
 * sample of the type, APUS_ELIMIT if the key exceeds `key_bytes_max` or the plan's limit. On
 * failure the contents of `key_out` are unspecified.
 */
int apus_wire_key_extract(const struct apus_wire_keyplan *plan, const uint8_t *payload,
			  size_t payload_bytes, bool key_only, uint8_t *key_out,
			  size_t key_bytes_max);

/** The key of a whole sample by generated code. Negative if the type has none, or the code declines. */
static inline int apus_wire_key_by_codec(const struct apus_wire_keyplan *plan,
					 const uint8_t *payload, size_t payload_bytes,
					 uint8_t *key_out, size_t key_bytes_max)
{
	if (!plan->codecs[0] || payload_bytes < APUS_WIRE_ENCAP_BYTES)
		return APUS_CODEC_DECLINED;
	return plan->codecs[payload[1] >= APUS_WIRE_CDR2_LE]->key_of_payload(
		payload, payload_bytes, key_out,
		key_bytes_max < plan->max_bytes ? key_bytes_max : plan->max_bytes);
}

/** As apus_wire_key_extract() with `key_only`, for a peer that follows XTypes: declaration order
 *  comes first where the bytes fit both forms. */
int apus_wire_key_extract_xtypes(const struct apus_wire_keyplan *plan, const uint8_t *payload,
				 size_t payload_bytes, uint8_t *key_out, size_t key_bytes_max);

/**
 * As apus_wire_key_extract(), from a sample in memory. Returns the length, APUS_EENCODING (string
 * above its bound or not terminated) or APUS_ELIMIT.
 */
int apus_wire_key_from_sample(const struct apus_wire_keyplan *plan, const void *sample,
			      uint8_t *key_out, size_t key_bytes_max);

/** The same where the key is one number. `bytes` is plan->lone_bytes, and is returned: who passes a
 *  constant gets a load and a store. */
static inline int apus_wire_key_of_number(const struct apus_wire_keyplan *plan, const void *sample,
					  uint32_t bytes, uint8_t *key_out)
{
	const uint8_t *number = (const uint8_t *)sample + plan->lone_offset;
	uint16_t v16;
	uint32_t v32;
	uint64_t v64;

	switch (bytes) {
	case 1: key_out[0] = number[0]; break;
	case 2:
		memcpy(&v16, number, 2);
		memcpy(key_out, &(uint16_t){htobe16(v16)}, 2);
		break;
	case 4:
		memcpy(&v32, number, 4);
		memcpy(key_out, &(uint32_t){htobe32(v32)}, 4);
		break;
	default:
		memcpy(&v64, number, 8);
		memcpy(key_out, &(uint64_t){htobe64(v64)}, 8);
		break;
	}
	return (int)bytes;
}

/**
 * Rebuilds a key-only payload (little-endian, encapsulation header included, padded to 4 with the
 * padding count in the options) from a canonical key; the same bytes apus_type_encode(key_only)
 * gives. The members are in the order of their ids, and structs have no headers;
 * wire/cdr/transcode.h makes the form of XTypes from that.
 * representation: enum apus_representation.
 * Returns bytes written, APUS_EINVAL (representation), APUS_EENCODING (not a canonical key of the
 * type) or APUS_ELIMIT (out too small: 4 + 2 * key length + 8 * leaves always suffices).
 */
int apus_wire_key_payload(const struct apus_wire_keyplan *plan, const uint8_t *key,
			  size_t key_bytes, int representation, uint8_t *out, size_t out_bytes);

#endif
