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

/** Protocol extensions that an Apus participant announces in SPDP. A bit is never reused. */
enum apus_wire_feature {
	/** Its readers report their missing ranges and their room, and its writers use the reports. */
	APUS_WIRE_FEATURE_REPORTS = 1 << 0,
	/** It echoes PROBEs, and its readers take a group's GAPs only from their first HEARTBEAT on. */
	APUS_WIRE_FEATURE_PROBES = 1 << 4,
	/** It reads APUS_PID_FILTER_PART, and acknowledges a reader's record only once its writers apply the filter. */
	APUS_WIRE_FEATURE_WATCH_LISTS = 1 << 5,
	/** It receives on the ports that it sends from, and opens them through NAT. */
	APUS_WIRE_FEATURE_NAT = 1 << 6,
	/** Its readers of user topics take BATCH submessages. */
	APUS_WIRE_FEATURE_BATCHES = 1 << 7,
	/** Its best-effort readers answer PINGs too. */
	APUS_WIRE_FEATURE_BEST_EFFORT_REPORTS = 1 << 8,
	/** It answers the questions of control/participant/builtin/question.h. */
	APUS_WIRE_FEATURE_QUESTIONS = 1 << 10,
	/** Its readers follow the group mode in a PROBE; see wire/rtps/group_probe.h. */
	APUS_WIRE_FEATURE_GROUP_MODES = 1 << 12,
	/** Its readers tell a feed what they have, and take the notes of <apus/store.h> on ranges. */
	APUS_WIRE_FEATURE_RECEIVED_RANGES = 1 << 17,
	/** Its writers tell ordered subscribers their progress; see dataplane/writer/order.h. */
	APUS_WIRE_FEATURE_PROGRESS = 1 << 20,
};

/** The features of this release. */
#define APUS_WIRE_FEATURES                                                                        \
	((uint32_t)APUS_WIRE_FEATURE_NAT | APUS_WIRE_FEATURE_REPORTS | APUS_WIRE_FEATURE_PROBES | \
	 APUS_WIRE_FEATURE_BATCHES | APUS_WIRE_FEATURE_WATCH_LISTS |                              \
	 APUS_WIRE_FEATURE_BEST_EFFORT_REPORTS | APUS_WIRE_FEATURE_QUESTIONS |                    \
	 APUS_WIRE_FEATURE_GROUP_MODES | APUS_WIRE_FEATURE_PROGRESS |                             \
	 APUS_WIRE_FEATURE_RECEIVED_RANGES)

/** An ACKNACK to this vendor-specific writer is a NAT keep-alive. Its count is the sender's own port. */
#define APUS_WIRE_EID_KEEPALIVE 0x004e4143u

/** True if a KEEP_LAST writer of ours has no more than its last `depth` numbers, whatever it has
 *  written: all are samples, and of one instance. Then each DATA tells what is gone. */
static inline bool apus_dp_keeps_last_numbers(struct apus_eid writer, bool has_publisher)
{
	return (writer.value & 0xff) == APUS_EID_WRITER_KEYLESS && !has_publisher;
}

#endif
