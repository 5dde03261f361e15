/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Every workaround for a peer, in one table by vendor and version. A peer that is not in the table
 * gets what the specifications say. docs/reference/interoperability.md explains each entry to users.
 */
#ifndef APUS_WIRE_RTPS_QUIRKS_H
#define APUS_WIRE_RTPS_QUIRKS_H

#include "wire/rtps/vendor.h"

#include <stddef.h>

enum apus_wire_quirk {
	/** Its key-only payloads are in the order of member ids and have no headers. */
	APUS_QUIRK_KEYS_BY_ID = 1 << 0,
	/** It takes the start of a key-only payload for the key hash, so it gets the hash alone. */
	APUS_QUIRK_HASH_ONLY = 1 << 1,
	/** Its samples and key hashes are in the dialect APUS_WIRE_FAST_DDS_2 (dialect.h). */
	APUS_QUIRK_FAST_2_DIALECT = 1 << 2,
	/** It reads only XCDR2 if a type has anything appendable, mutable or optional. */
	APUS_QUIRK_XCDR2_IF_EXTENSIBLE = 1 << 3,
	/** It reads only XCDR2 if a type holds an appendable type, or derives from one. */
	APUS_QUIRK_XCDR2_IF_NESTED = 1 << 4,
	/** The TypeObjects of idlc 0.10 do not keep it from matching. */
	APUS_QUIRK_TAKES_OLD_OBJECTS = 1 << 5,
	/** Standard TypeObjects keep it from matching, or crash it. */
	APUS_QUIRK_REFUSES_NEW_OBJECTS = 1 << 6,
	/** It matches other vendors' types by name, and gives them only complete TypeObjects if it has those. */
	APUS_QUIRK_MATCHES_BY_NAME = 1 << 7,
	/** Its durable writers answer a volatile reader's request for older samples with samples. */
	APUS_QUIRK_RESENDS_PAST = 1 << 8,
	/** Its readers wait 100 ms (NackDelay) before they ask other vendors for what they lack. */
	APUS_QUIRK_ASKS_LATE = 1 << 9,
	/** A repeated SPDP announcement keeps its source timestamp. */
	APUS_QUIRK_KEEPS_STAMPS = 1 << 10,
	/** Its writers offer acknowledged samples again only after an ACKNACK with base 0. */
	APUS_QUIRK_FORGETS_ACKED = 1 << 11,
	/** Its writers send fragments from one thread and HEARTBEATs from another, by a timer. */
	APUS_QUIRK_HEARTBEATS_ASIDE = 1 << 12,
	/** Its samples and key hashes are in the dialect APUS_WIRE_FAST_DDS_3. */
	APUS_QUIRK_FAST_3_DIALECT = 1 << 13,
	/** Its writers count the samples that pass a reader's filter, and send that count in TALLYs. */
	APUS_QUIRK_SENDS_TALLIES = 1 << 14,
	/** It matches no endpoint of a type with a key to one of a type without. */
	APUS_QUIRK_COMPARES_KEYS = 1 << 15,
	/** A writer with autodispose sends no disposes when it ends. Its readers infer them. */
	APUS_QUIRK_IMPLIES_DISPOSE = 1 << 16,
};

/** Returns the enum apus_wire_quirk bits of a product. */
static inline uint32_t apus_wire_quirks(uint16_t vendor, uint32_t product)
{
	/* The first row applies whose vendor fits and whose `before` is above the version. */
	static const struct {
		uint16_t vendor;
		uint32_t before;
		uint32_t quirks;
	} table[] = {
		{APUS_WIRE_VENDOR, UINT32_MAX,
		 APUS_QUIRK_KEYS_BY_ID | APUS_QUIRK_KEEPS_STAMPS | APUS_QUIRK_TAKES_OLD_OBJECTS |
			 APUS_QUIRK_SENDS_TALLIES},
		/* Seen in 0.10.2. Snapshots on the way to 11 call themselves 0.11. */
		{APUS_WIRE_VENDOR_CYCLONE, APUS_WIRE_PRODUCT(0, 11, 0),
		 APUS_QUIRK_KEYS_BY_ID | APUS_QUIRK_XCDR2_IF_EXTENSIBLE |
			 APUS_QUIRK_TAKES_OLD_OBJECTS | APUS_QUIRK_REFUSES_NEW_OBJECTS |
			 APUS_QUIRK_RESENDS_PAST | APUS_QUIRK_ASKS_LATE | APUS_QUIRK_KEEPS_STAMPS |
			 APUS_QUIRK_COMPARES_KEYS | APUS_QUIRK_IMPLIES_DISPOSE},
		/* Seen in 11.0.1. */
		{APUS_WIRE_VENDOR_CYCLONE, UINT32_MAX,
		 APUS_QUIRK_XCDR2_IF_NESTED | APUS_QUIRK_RESENDS_PAST | APUS_QUIRK_ASKS_LATE |
			 APUS_QUIRK_KEEPS_STAMPS | APUS_QUIRK_COMPARES_KEYS |
			 APUS_QUIRK_IMPLIES_DISPOSE},
		/* Seen in 2.9.1, but for the samples: later 2.x have Fast CDR 2 and no version. */
		{APUS_WIRE_VENDOR_FASTDDS, APUS_WIRE_PRODUCT(3, 0, 0),
		 APUS_QUIRK_HASH_ONLY | APUS_QUIRK_FAST_2_DIALECT | APUS_QUIRK_TAKES_OLD_OBJECTS |
			 APUS_QUIRK_KEEPS_STAMPS | APUS_QUIRK_FORGETS_ACKED |
			 APUS_QUIRK_HEARTBEATS_ASIDE | APUS_QUIRK_COMPARES_KEYS},
		/* Seen in 3.6.2; FORGETS_ACKED and HEARTBEATS_ASIDE are kept from 2.9.1. */
		{APUS_WIRE_VENDOR_FASTDDS, UINT32_MAX,
		 APUS_QUIRK_HASH_ONLY | APUS_QUIRK_FAST_3_DIALECT | APUS_QUIRK_MATCHES_BY_NAME |
			 APUS_QUIRK_TAKES_OLD_OBJECTS | APUS_QUIRK_KEEPS_STAMPS |
			 APUS_QUIRK_FORGETS_ACKED | APUS_QUIRK_HEARTBEATS_ASIDE |
			 APUS_QUIRK_COMPARES_KEYS},
	};

	for (size_t i = 0; i < sizeof(table) / sizeof(table[0]); i++)
		if (table[i].vendor == vendor && product < table[i].before)
			return table[i].quirks;
	return 0;
}

/** The implementation at the other end of a match. All zero: a peer that follows the specifications. */
struct apus_wire_peer {
	uint32_t quirks;   /**< enum apus_wire_quirk */
	uint32_t features; /**< enum apus_wire_feature; 0 unless apus_wire_is_current() */
	uint16_t vendor;
};

/** Describes a participant from the fields of its SPDP record. */
static inline struct apus_wire_peer apus_wire_peer_of(uint16_t vendor, uint32_t product,
						      uint32_t features)
{
	return (struct apus_wire_peer){.quirks = apus_wire_quirks(vendor, product),
				       .features = apus_wire_is_current(vendor, features) ? features
											  : 0,
				       .vendor = vendor};
}

/** True for Apus 0.8 or later; see apus_wire_is_current(). */
static inline bool apus_wire_peer_is_apus(const struct apus_wire_peer *peer)
{
	return peer->features != 0;
}

/** True if a match of this writer can use PINGs and REPORTs. Discovery's built-in writers do not,
 *  because they also talk to addresses that are not validated. */
static inline bool apus_wire_may_ping(const struct apus_wire_peer *peer, struct apus_eid writer)
{
	return apus_wire_peer_is_apus(peer) && (writer.value & 0xc0) != 0xc0;
}

#endif
