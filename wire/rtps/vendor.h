/* SPDX-License-Identifier: Apache-2.0 */
/* Vendor ids, and what Apus concludes from the vendor of a peer. */
#ifndef APUS_WIRE_RTPS_VENDOR_H
#define APUS_WIRE_RTPS_VENDOR_H

#include "base/guid.h"

/** Our vendor id on the wire. Not registered with the OMG; outside the range it has handed out. */
#define APUS_WIRE_VENDOR 0x01ee
/** The version of RTPS that our messages say they are of. */
#define APUS_WIRE_VERSION_MAJOR 2
#define APUS_WIRE_VERSION_MINOR 3

/** Vendors whose habits matter here. */
#define APUS_WIRE_VENDOR_FASTDDS 0x010f
#define APUS_WIRE_VENDOR_CYCLONE 0x0110

/** A product version as a number that can be compared. 0: the peer announces none. */
#define APUS_WIRE_PRODUCT(major, minor, patch) \
	((uint32_t)(major) << 16 | (uint32_t)(minor) << 8 | (uint32_t)(patch))

/** Protocol extensions that an Apus participant announces in SPDP. A bit is never reused: 7 is taken. */
enum apus_wire_feature {
	/** Ten bits for the extensions that every participant has. Apus 0.8 tests them all: PINGs and REPORTs, also of
	 *  best-effort readers; PROBEs with group modes; PROGRESS; NAT; watch lists; questions and their ranges;
	 *  shared-memory logs on huge pages. */
	APUS_WIRE_FEATURES_BASIC = 0x1121571,
	/** Its readers of user topics take BURST submessages. */
	APUS_WIRE_FEATURE_BURSTS = 1 << 26,
	/** They take those with several runs too. */
	APUS_WIRE_FEATURE_SHARED_BURSTS = 1 << 27,
	/** Its repliers take the deadlines of requests; see deadline.h. */
	APUS_WIRE_FEATURE_DEADLINES = 1 << 29,
};

/** The features of this release. */
#define APUS_WIRE_FEATURES                                               \
	((uint32_t)APUS_WIRE_FEATURES_BASIC | APUS_WIRE_FEATURE_BURSTS | \
	 APUS_WIRE_FEATURE_SHARED_BURSTS | APUS_WIRE_FEATURE_DEADLINES)

/** True for Apus 0.8 or later. An older release counts as another vendor, and is offered no extension. */
static inline bool apus_wire_is_current(uint16_t vendor, uint32_t features)
{
	return vendor == APUS_WIRE_VENDOR &&
	       (features & APUS_WIRE_FEATURES_BASIC) == APUS_WIRE_FEATURES_BASIC;
}

/** An ACKNACK to this vendor-specific writer is a NAT keep-alive. Its count is the sender's own port. */
#define APUS_WIRE_EID_KEEPALIVE 0x004e4143u

/** True if a KEEP_LAST writer of ours has no more than its last `depth` numbers, whatever it has
 *  written: all are samples, and of one instance. Then each DATA tells what is gone. */
static inline bool apus_dp_keeps_last_numbers(struct apus_eid writer, bool has_publisher)
{
	return (writer.value & 0xff) == APUS_EID_WRITER_KEYLESS && !has_publisher;
}

#endif
