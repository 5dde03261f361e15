/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The token of a PROBE between a writer and its readers.
 *
 * A probe by unicast sets a reader's mode. Each echo has the present mode, and the bytes of multicast
 * that the reader has ignored.
 */
#ifndef APUS_WIRE_RTPS_GROUP_PROBE_H
#define APUS_WIRE_RTPS_GROUP_PROBE_H

#include <stdint.h>

/** What a reader does with the multicast of one writer. */
enum apus_wire_group_mode : uint8_t {
	APUS_WIRE_GROUP_TAKE,
	APUS_WIRE_GROUP_COUNT, /**< it ignores all but probes */
	APUS_WIRE_GROUP_LEAVE, /**< likewise, and it leaves the IP group if it can */
};

struct apus_wire_group_probe {
	bool is_multicast;
	enum apus_wire_group_mode mode;
	uint8_t round;
	uint32_t ignored_bytes; /**< a running total, counted as for a REPORT */
};

static inline uint64_t apus_wire_group_token(struct apus_wire_group_probe p)
{
	return (uint64_t)p.ignored_bytes << 32 | (uint32_t)p.round << 8 | (uint32_t)p.mode << 1 |
	       p.is_multicast;
}

static inline struct apus_wire_group_probe apus_wire_group_probe_of(uint64_t token)
{
	return (struct apus_wire_group_probe){token & 1, token >> 1 & 3, (uint8_t)(token >> 8),
					      (uint32_t)(token >> 32)};
}

#endif
