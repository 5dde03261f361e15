/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A participant's present time, in its SPDP announcement. A store needs it to tell a sample that comes late from one
 * whose writer has a wrong clock (docs/internals/stores.md).
 *
 * It differs in each datagram, so it is no part of the record, and does not change the sequence number.
 */
#ifndef APUS_WIRE_DISCOVERY_CLOCK_H
#define APUS_WIRE_DISCOVERY_CLOCK_H

#include <stddef.h>
#include <stdint.h>

#define APUS_WIRE_PID_CLOCK 0x8e07u
/** Of the parameter, with its header. */
#define APUS_WIRE_CLOCK_BYTES 20

/** On the wire each number is two uint32, the high one first. */
struct apus_wire_clock {
	int64_t wall_ns; /**< when the announcement was sent */
	int64_t age_ns;  /**< since the participant's creation, by a monotonic clock */
};

/** Adds the parameter to an encoded record, behind which the caller has APUS_WIRE_CLOCK_BYTES. */
void apus_wire_clock_append(uint8_t *payload, size_t payload_bytes, struct apus_wire_clock clock);
/** Returns false unless a record has it, with both numbers in [0, 2^62). Only our vendor means this by its id. */
bool apus_wire_clock_find(const uint8_t *payload, size_t payload_bytes,
			  struct apus_wire_clock *clock_out);

#endif
