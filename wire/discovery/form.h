/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What an endpoint announces and sends to one peer, where peers need different things.
 *
 * An endpoint has traits, which follow from its type and QoS. A peer has quirks (wire/rtps/quirks.h).
 * Together they give the form of a match: how the writer changes what it has stored before it sends
 * that to the reader. All readers of one participant get the same form from a writer, because an
 * announcement goes to a participant. SEDP records are samples too, and have a form of their own.
 */
#ifndef APUS_WIRE_FORM_H
#define APUS_WIRE_FORM_H

#include "wire/cdr/key.h"
#include "wire/rtps/quirks.h"

/** Traits of a local endpoint. Its SEDP record carries them, as APUS_PID_TRAITS. */
enum apus_wire_trait {
	/** Writers that leave the representation unset: the type has something appendable, mutable or
	 *  optional; it holds an appendable type or derives from one. */
	APUS_TRAIT_EXTENSIBLE = 1 << 0,
	APUS_TRAIT_NESTED_APPENDABLE = 1 << 1,
	/** Its TypeObjects may not be assignable to standard ones; see control/types/traits.c. */
	APUS_TRAIT_OLD_OBJECTS = 1 << 2,
	/** Its TypeObjects are the standard ones, and differ from those of idlc 0.10. */
	APUS_TRAIT_NEW_OBJECTS = 1 << 3,
	/** A store's writer for the one reader whose GUID is its GROUP_DATA; see <apus/store.h>. */
	APUS_TRAIT_FEED = 1 << 4,
	APUS_TRAIT_TAKES_IDENTITIES = 1 << 5, /**< a reader that understands such a writer */
	APUS_TRAIT_STORES = 1 << 6,           /**< a reader that acknowledges after a commit */
	/** Readers: writers drop its samples rather than wait. */
	APUS_TRAIT_NEVER_BLOCKS = 1 << 7,
	APUS_TRAIT_RECORDS = 1 << 8,       /**< a reader that wants the replies to all clients */
	APUS_TRAIT_STORES_ONLY = 1 << 9,   /**< a writer that only stores can hold up */
	APUS_TRAIT_LONG_HISTORY = 1 << 10, /**< a KEEP_ALL reader beyond the usual length */
	APUS_TRAIT_FAST_XCDR1 = 1 << 11,   /**< a reader whose type Fast DDS lays out differently */
	APUS_TRAIT_FAST_XCDR2 = 1 << 12,   /**< the same in XCDR2 */
	APUS_TRAIT_ONLY_INT8 = 1 << 13,    /**< a reader whose type has an int8, and no char */
	APUS_TRAIT_NO_AUTODISPOSE = 1 << 15, /**< from APUS_PID_CYCLONE_AUTODISPOSE */
};

/** The usual length of a KEEP_ALL history. */
#define APUS_WIRE_KEEP_ALL_SAMPLES 1024u

/** The traits that Apus peers read. */
#define APUS_TRAITS_FOR_PEERS                                                      \
	(APUS_TRAIT_FEED | APUS_TRAIT_TAKES_IDENTITIES | APUS_TRAIT_STORES |       \
	 APUS_TRAIT_NEVER_BLOCKS | APUS_TRAIT_RECORDS | APUS_TRAIT_STORES_ONLY |   \
	 APUS_TRAIT_LONG_HISTORY | APUS_TRAIT_FAST_XCDR1 | APUS_TRAIT_FAST_XCDR2 | \
	 APUS_TRAIT_ONLY_INT8 | APUS_TRAIT_NO_AUTODISPOSE)

/** Begins the GROUP_DATA of a reader that asks the stores for the holes of its streams. */
#define APUS_WIRE_REPAIR_MARK "apus.repair=1;"

/** The traits for which some peer gets XCDR2. */
#define APUS_TRAITS_FOR_XCDR2 (APUS_TRAIT_EXTENSIBLE | APUS_TRAIT_NESTED_APPENDABLE)

/** Bits of a form; 0 sends everything as it is stored. */
enum apus_wire_form {
	APUS_FORM_XCDR2 = 1 << 0,         /**< samples and keys are transcoded */
	APUS_FORM_XTYPES_KEYS = 1 << 1,   /**< key-only payloads as XTypes has them */
	APUS_FORM_HASH_ONLY = 1 << 2,     /**< no key-only payloads */
	APUS_FORM_FAST_2_HASHES = 1 << 3, /**< key hashes in a dialect */
	APUS_FORM_FAST_3_HASHES = 1 << 4,
	APUS_FORM_FAST_SAMPLES = 1 << 5,   /**< samples are translated for Fast DDS */
	APUS_FORM_FAST_2_SAMPLES = 1 << 6, /**< with that bit: for its version 2 */
	APUS_FORM_NO_PARTS = 1 << 7,       /**< SEDP: without APUS_PID_FILTER_PART */
	APUS_FORM_RECORDS =
		0xf80, /**< SEDP: that, and the traits that matter to the peer, shifted */
	APUS_FORM_NO_FILTER = 1 << 12, /**< SEDP: without a filter of either kind */
};

/** The bits for key hashes in any dialect. */
#define APUS_FORM_KEY_HASHES (APUS_FORM_FAST_2_HASHES | APUS_FORM_FAST_3_HASHES)
/** The bits that lay a user writer's whole samples out anew. */
#define APUS_FORM_LAYOUTS (APUS_FORM_XCDR2 | APUS_FORM_FAST_SAMPLES | APUS_FORM_FAST_2_SAMPLES)

/** The dialect of a peer with these quirks. */
enum apus_wire_dialect apus_wire_dialect_of(uint32_t quirks);

/** The dialect of the key hashes of a form. */
enum apus_wire_dialect apus_wire_hash_dialect(uint16_t form);

/** The bits of a form that translate samples into a dialect. */
uint16_t apus_wire_translation_form(enum apus_wire_dialect dialect);

/** The form of a user writer with these traits for a peer with these quirks. */
uint16_t apus_wire_sample_form(uint32_t quirks, uint16_t traits);

/** The form of an SEDP writer for a peer with these quirks. */
uint16_t apus_wire_record_form(uint32_t quirks);

/** Clears the bits of a form that change nothing for a type that is stored in `representation`. */
uint16_t apus_wire_form_for_type(uint16_t form, const struct apus_wire_keyplan *key_plan,
				 int representation);

/** True if an SEDP payload that Apus has encoded has a filter. */
bool apus_wire_record_has_filter(const uint8_t *payload, size_t payload_bytes);

/** True if some peer gets another version of this SEDP payload, which Apus has encoded. */
bool apus_wire_record_varies(const uint8_t *payload, size_t payload_bytes);

/**
 * Writes a stored payload in a form. `key_plan` is of the writer's type; NULL for SEDP.
 * Returns the bytes written, APUS_ELIMIT if `out` is too small, or APUS_EENCODING.
 */
int apus_wire_form_payload(uint16_t form, const struct apus_wire_keyplan *key_plan, bool key_only,
			   const uint8_t *payload, size_t payload_bytes, uint8_t *out,
			   size_t out_bytes);

#endif
