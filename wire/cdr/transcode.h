/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Rewrites a payload for a peer that needs another representation or another form of key-only
 * payload than the one Apus stores. No sample is built in between, and nothing is allocated.
 */
#ifndef APUS_WIRE_TRANSCODE_H
#define APUS_WIRE_TRANSCODE_H

#include <apus/type.h>

/** What a payload holds, and what becomes of it. */
enum apus_wire_transcode {
	APUS_WIRE_SAMPLE,      /**< a whole sample */
	APUS_WIRE_KEYS_BY_ID,  /**< keys as apus_type_encode() writes them; they keep that form */
	APUS_WIRE_KEYS_XTYPES, /**< such keys, to declaration order with all headers (XTypes 1.3) */
	APUS_WIRE_TO_FAST_CDR, /**< a whole sample, to the XCDR1 of Fast CDR */
	APUS_WIRE_FROM_FAST_CDR, /**< a whole sample, from that XCDR1 */
};

/**
 * Writes `payload`, which has its encapsulation header, in `representation`. The byte order stays.
 * A sample comes out as apus_type_encode() would write it, without members that the type lacks.
 * Returns the bytes written, APUS_EENCODING, or APUS_ELIMIT if `out` is too small.
 */
int apus_wire_transcode(const struct apus_type *type, const uint8_t *payload, size_t payload_bytes,
			enum apus_wire_transcode what, int representation, uint8_t *out,
			size_t out_bytes);

/**
 * True if Fast CDR 2 lays the type out differently in XCDR1. Alignment restarts at the value of each
 * optional member and of each member of a mutable struct. Fast CDR keeps that origin for all that
 * follows, where Cyclone DDS and Apus return to the outer one. It also writes an optional member's
 * position in place of its id.
 */
bool apus_wire_fast_cdr_differs(const struct apus_type *type);

/** Room for either layout of a payload: a member header and an 8-byte value gain at most 4 bytes. */
static inline size_t apus_wire_fast_cdr_room(size_t payload_bytes)
{
	return payload_bytes + payload_bytes / 3 + 8;
}

/** True if the two forms of a key-only payload of the type differ under this representation. */
bool apus_wire_key_forms_differ(const struct apus_type *type, int representation);

#endif
