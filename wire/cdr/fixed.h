/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Fixed layouts as writers write them: what apus_type_encode() finds out each time is found out once, and a
 * sample costs a comparison and a copy.
 *
 * Invariant: apus_wire_fixed_encode() writes the bytes apus_type_encode() writes, and no others.
 */
#ifndef APUS_WIRE_FIXED_H
#define APUS_WIRE_FIXED_H

#include "base/atomics.h"
#include "wire/cdr/coder.h"

/** How samples of a type are copied under one representation. */
struct apus_wire_fixed {
	uint32_t payload_bytes; /* with the encapsulation header; 0: not by copying */
	uint8_t header[APUS_WIRE_ENCAP_BYTES];
};

/** Of a checked type and a known representation. Pure. */
static inline struct apus_wire_fixed apus_wire_fixed_of(const struct apus_type *type,
							int representation)
{
	const bool xcdr2 = representation == APUS_XCDR2;
	struct apus_wire_fixed f = {0};

	/* Other sizes are padded behind the image. */
	if (!apus_wire_says_plain(type, xcdr2) || type->size_bytes % 4 ||
	    type->size_bytes > INT32_MAX - APUS_WIRE_ENCAP_BYTES)
		return f;
	f.payload_bytes = APUS_WIRE_ENCAP_BYTES + type->size_bytes;
	f.header[1] = (uint8_t)apus_wire_encap_of(type, xcdr2);
	return f;
}

/** True if a payload of at least APUS_WIRE_ENCAP_BYTES is one that `f` writes. */
static inline bool apus_wire_fixed_is(const struct apus_wire_fixed *f, const uint8_t *payload,
				      uint32_t payload_bytes)
{
	return payload_bytes == f->payload_bytes &&
	       memcmp(payload, f->header, sizeof(f->header)) == 0;
}

static inline void apus_wire_copy16(uint8_t *to, const uint8_t *from)
{
	unsigned char part[16];

	memcpy(part, from, sizeof(part));
	memcpy(to, part, sizeof(part));
}

/** A payload whose encapsulation header need not lie in front of the rest. */
struct apus_wire_parts {
	const uint8_t *body;
	uint32_t header; /* as it is in memory */
	uint32_t bytes;  /* of both */
};

/** Of a payload of at least APUS_WIRE_ENCAP_BYTES. */
static inline struct apus_wire_parts apus_wire_parts_of(const uint8_t *payload, uint32_t bytes)
{
	struct apus_wire_parts parts = {.body = payload + APUS_WIRE_ENCAP_BYTES, .bytes = bytes};

	memcpy(&parts.header, payload, sizeof(parts.header));
	return parts;
}

/** Of a sample, f->payload_bytes not being 0. */
static inline struct apus_wire_parts apus_wire_fixed_parts(const struct apus_wire_fixed *f,
							   const void *sample)
{
	struct apus_wire_parts parts = {.body = sample, .bytes = f->payload_bytes};

	memcpy(&parts.header, f->header, sizeof(parts.header));
	return parts;
}

/** Copies what follows the header of a payload. */
static APUS_ALWAYS_INLINE void apus_wire_copy_body(uint8_t *to, const uint8_t *from, size_t bytes)
{
	/* From the end: in a ring the first line is polled, and is then written in one go. */
	if (APUS_LIKELY(bytes - 33 < 32)) { /* 33 to 64, most often; the parts may overlap */
		apus_wire_copy16(to + bytes - 16, from + bytes - 16);
		apus_wire_copy16(to + bytes - 32, from + bytes - 32);
		apus_wire_copy16(to + 16, from + 16);
		apus_wire_copy16(to, from);
	} else if (APUS_LIKELY(bytes > 64)) {
		memcpy(to, from, bytes);
	} else if (bytes >= 16) {
		apus_wire_copy16(to + bytes - 16, from + bytes - 16);
		apus_wire_copy16(to, from);
	} else {
		apus_wire_copy_short(to, from, bytes);
	}
}

/** Writes the payload: parts.bytes bytes. */
static APUS_ALWAYS_INLINE void apus_wire_join(uint8_t *out, struct apus_wire_parts parts)
{
	apus_wire_copy_body(out + APUS_WIRE_ENCAP_BYTES, parts.body,
			    (size_t)parts.bytes - APUS_WIRE_ENCAP_BYTES);
	memcpy(out, &parts.header, sizeof(parts.header));
}

#endif
