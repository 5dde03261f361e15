/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Rewrites a payload for a peer that needs another representation, dialect or form of key-only
 * payload than the one Apus stores. No sample is built in between, and nothing is allocated.
 */
#ifndef APUS_WIRE_TRANSCODE_H
#define APUS_WIRE_TRANSCODE_H

#include "wire/cdr/dialect.h"

/** What a payload holds, and what becomes of it. */
enum apus_wire_transcode {
	APUS_WIRE_SAMPLE,      /**< a whole sample */
	APUS_WIRE_KEYS_BY_ID,  /**< keys as apus_type_encode() writes them; they keep that form */
	APUS_WIRE_KEYS_XTYPES, /**< such keys, to declaration order with all headers (XTypes 1.3) */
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
 * Writes a whole sample in another dialect. The representation and the byte order stay.
 * Returns as apus_wire_transcode().
 */
int apus_wire_translate(const struct apus_type *type, const uint8_t *payload, size_t payload_bytes,
			enum apus_wire_dialect from, enum apus_wire_dialect to, uint8_t *out,
			size_t out_bytes);

/** True if a dialect lays some samples of the type out differently in this representation. */
bool apus_wire_needs_translation(const struct apus_type *type, enum apus_wire_dialect dialect,
				 int representation);

/** The dialect into which samples for a peer are translated; APUS_WIRE_STANDARD if they need none. */
enum apus_wire_dialect apus_wire_sample_dialect(const struct apus_type *type,
						enum apus_wire_dialect peer, int representation,
						enum apus_wire_wchar wchar);

/** True if a type has an enum of fewer than four bytes, which Fast DDS-Gen makes wider. */
bool apus_wire_has_narrow_enum(const struct apus_type *type);

/** True if a type has a wstring or a wchar. */
bool apus_wire_has_wide_text(const struct apus_type *type);

/** The extensibility that a payload's header shows, if it is not that of the type; else NULL. */
const char *apus_wire_other_extensibility(const struct apus_type *type, const uint8_t *payload,
					  size_t payload_bytes);
/** The message for that result. */
#define APUS_WIRE_EXTENSIBILITY_FORMAT                                                               \
	"the types differ in extensibility, and the writer's is %s; annotate the IDL alike on both " \
	"sides, or choose the default with `apus-idlc -x` or --extensibility"

/** The longest payload of a type in any representation and dialect, with its header; 0 if the type
 *  has no bound. */
size_t apus_wire_longest_payload(const struct apus_type *type);

/** True if the two forms of a key-only payload of the type differ under this representation. */
bool apus_wire_key_forms_differ(const struct apus_type *type, int representation);

#endif
