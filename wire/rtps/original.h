/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The original identity of a change that is sent again: its first writer and sequence number
 * (PID_ORIGINAL_WRITER_INFO, RTPS 2.5 §8.7.9). A store adds a small tag in a vendor parameter.
 *
 * A change has an original identity or a related one, never both. In memory they share the fields of the
 * related identity, so that no sample pays for a second pair: the number and the tag are packed into a
 * negative `related_seq` that no related identity has.
 */
#ifndef APUS_WIRE_RTPS_ORIGINAL_H
#define APUS_WIRE_RTPS_ORIGINAL_H

#include <stdint.h>

#define APUS_WIRE_PID_ORIGINAL_WRITER 0x0061u
#define APUS_WIRE_PID_ORIGINAL_TAG    0x8e10u
/** Both parameters. The first ends with an empty list of the original writer's QoS. */
#define APUS_WIRE_ORIGINAL_BYTES (4 + 28 + 4 + 4)

#define APUS_WIRE_ORIGINAL_SEQ_BITS 56
#define APUS_WIRE_ORIGINAL_SEQ_MAX  ((INT64_C(1) << APUS_WIRE_ORIGINAL_SEQ_BITS) - 1)
#define APUS_WIRE_ORIGINAL_TAG_MAX  63

static inline int64_t apus_wire_original_pack(int64_t seq, uint32_t tag)
{
	return INT64_MIN + (seq & APUS_WIRE_ORIGINAL_SEQ_MAX) +
	       ((int64_t)(tag & APUS_WIRE_ORIGINAL_TAG_MAX) << APUS_WIRE_ORIGINAL_SEQ_BITS);
}

static inline bool apus_wire_is_original(int64_t related_seq)
{
	return related_seq < INT64_MIN / 2;
}

static inline int64_t apus_wire_original_seq(int64_t packed)
{
	return packed & APUS_WIRE_ORIGINAL_SEQ_MAX;
}

static inline uint32_t apus_wire_original_tag(int64_t packed)
{
	return (uint32_t)((uint64_t)packed >> APUS_WIRE_ORIGINAL_SEQ_BITS) &
	       APUS_WIRE_ORIGINAL_TAG_MAX;
}

#endif
