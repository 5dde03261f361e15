/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Dialects: how Fast DDS, with the code of its generator, departs from XTypes in samples and key
 * hashes. Apus stores and decodes the standard form only. transcode.h translates samples, key_hash.h
 * computes hashes, and wire/rtps/quirks.h says which peer has which dialect.
 *
 * Enums have their declared width in every dialect. Fast DDS-Gen 4.3 ignores @bit_bound, but other
 * programs on the same library honour it, and the vendor and version do not tell them apart.
 */
#ifndef APUS_WIRE_DIALECT_H
#define APUS_WIRE_DIALECT_H

#include <apus/type.h>

enum apus_wire_dialect : uint8_t {
	APUS_WIRE_STANDARD,
	/** Samples: in XCDR1, alignment restarts at the value of each optional member and of each
	 *  member of a mutable struct. Fast CDR keeps that origin for all that follows, where others
	 *  return to the outer one. It also writes an optional member's position in place of its id.
	 *  A wstring counts characters, which like a wchar are UTF-32 in XCDR1 (Fast CDR 1).
	 *  Key hashes: of XCDR1, in declaration order. */
	APUS_WIRE_FAST_DDS_2,
	/** Samples: as version 2, but a wstring counts UTF-16 code units (Fast CDR 2). Enums and
	 *  bitmasks count as primitives, so in XCDR2 their arrays and sequences have no DHEADER.
	 *  Key hashes: of that XCDR2. The choice of MD5 follows an estimate of the size. */
	APUS_WIRE_FAST_DDS_3,
	APUS_WIRE_DIALECTS,
};

/** What the user has said of the wide characters of Fast DDS 2, which does not announce its Fast CDR. */
enum apus_wire_wchar { APUS_WIRE_WCHAR_UNKNOWN, APUS_WIRE_WCHAR_2, APUS_WIRE_WCHAR_4 };

#endif
