/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Dialects: how Fast DDS, with the code of its generator, departs from XTypes in samples and key
 * hashes. Apus stores and decodes the standard form only. transcode.h translates samples, key_hash.h
 * computes hashes, and wire/rtps/quirks.h says which peer has which dialect.
 */
#ifndef APUS_WIRE_DIALECT_H
#define APUS_WIRE_DIALECT_H

#include <apus/type.h>

enum apus_wire_dialect {
	APUS_WIRE_STANDARD,
	/** Samples: in XCDR1, alignment restarts at the value of each optional member and of each
	 *  member of a mutable struct. Fast CDR keeps that origin for all that follows, where others
	 *  return to the outer one. It also writes an optional member's position in place of its id.
	 *  Key hashes: of XCDR1, in declaration order. */
	APUS_WIRE_FAST_DDS_2,
	/** Samples: as version 2. Also, every enum has 32 bits, and enums and bitmasks count as
	 *  primitives, so their arrays and sequences have no DHEADER.
	 *  Key hashes: of that XCDR2. The choice of MD5 follows an estimate of the size. */
	APUS_WIRE_FAST_DDS_3,
	APUS_WIRE_DIALECTS,
};

static inline bool apus_wire_is_narrow_enum(const struct apus_type *type)
{
	return type->kind == APUS_KIND_ENUM && type->size_bytes < 4;
}

/** Copies a signed integer to another width. Returns false if the value does not fit. */
static inline bool apus_wire_resize_integer(const uint8_t *from, size_t from_bytes, uint8_t *to,
					    size_t to_bytes, bool big_endian)
{
	const size_t kept = from_bytes < to_bytes ? from_bytes : to_bytes;
	const uint8_t sign = from[big_endian ? from_bytes - kept : kept - 1] & 0x80 ? 0xff : 0;

	/* `i` counts from the least significant byte. */
	for (size_t i = 0; i < from_bytes || i < to_bytes; i++) {
		const uint8_t byte =
			i < from_bytes ? from[big_endian ? from_bytes - 1 - i : i] : sign;

		if (i < to_bytes)
			to[big_endian ? to_bytes - 1 - i : i] = byte;
		else if (byte != sign)
			return false;
	}
	return true;
}

#endif
