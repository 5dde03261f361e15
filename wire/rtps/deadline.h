/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The deadline of a request, as inline QoS for a peer with APUS_WIRE_FEATURE_DEADLINES. It has three numbers of
 * 8 bytes, always little-endian. A reader with the same clock takes the instant. Any other reader counts what is
 * left from its reception, which can only make the deadline later.
 */
#ifndef APUS_WIRE_RTPS_DEADLINE_H
#define APUS_WIRE_RTPS_DEADLINE_H

#include "base/guid.h"
#include "wire/bytes.h"

#define APUS_WIRE_PID_DEADLINE         0x8e12U
#define APUS_WIRE_DEADLINE_VALUE_BYTES 24
/** Of the request's related identity and its deadline, with their headers. */
#define APUS_WIRE_DEADLINE_LIST_BYTES (2 * (4 + 24))

struct apus_wire_deadline {
	uint64_t clock;  /**< see struct apus_host_clock */
	int64_t at_ns;   /**< by that clock */
	int64_t left_ns; /**< when the datagram was built */
};

/** Writes both parameters. The deadline takes the place of the identity's copy for Fast DDS, so that a fragment still
 *  fits into its packet. */
void apus_wire_deadline_list(uint8_t out[APUS_WIRE_DEADLINE_LIST_BYTES],
			     const struct apus_guid *related, int64_t related_seq,
			     struct apus_wire_deadline deadline);

/** The numbers are untrusted. */
static inline struct apus_wire_deadline
apus_wire_deadline_get(const uint8_t value[APUS_WIRE_DEADLINE_VALUE_BYTES])
{
	return (struct apus_wire_deadline){.clock = apus_wire_load_u64(value, true),
					   .at_ns = (int64_t)apus_wire_load_u64(value + 8, true),
					   .left_ns =
						   (int64_t)apus_wire_load_u64(value + 16, true)};
}

#endif
