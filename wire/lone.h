/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The datagram that a single sample between two of our participants mostly is, built and recognised
 * without a walk over submessages (RTPS 2.5 §9.4.4, §9.4.5):
 *
 *     0 header    20 INFO_DST    36 INFO_TS    48 DATA without inline QoS    72 payload
 *
 * Invariants: these are the bytes that the builder of message.h writes for the same, and what is
 * recognised here its parser reads the same way. Pure; any thread.
 */
#ifndef APUS_WIRE_LONE_H
#define APUS_WIRE_LONE_H

#include "wire/bytes.h"
#include "wire/message.h"
#include "wire/record.h"
#include "wire/time.h"

#define APUS_WIRE_LONE_HEAD_BYTES  72
#define APUS_WIRE_LONE_SUBMESSAGES 3

/** Who sends it to whom. */
struct apus_wire_lone_ends {
	const struct apus_prefix *source, *dest;
	struct apus_eid writer, reader;
};

/* Submessage headers as little-endian words: id, flags (E; for DATA also D), length. */
#define APUS_WIRE_LONE_INFO_DST      (APUS_WIRE_INFO_DST | 0x01 << 8 | 12 << 16)
#define APUS_WIRE_LONE_INFO_TS       (APUS_WIRE_INFO_TS | 0x01 << 8 | 8 << 16)
#define APUS_WIRE_LONE_DATA(payload) (APUS_WIRE_DATA | 0x05 << 8 | (20 + (payload)) << 16)
#define APUS_WIRE_LONE_TO_INLINE_QOS (16 << 16)

/** Writes the header of any message of ours. */
static inline void apus_wire_put_header(uint8_t out[APUS_WIRE_HEADER_BYTES],
					const struct apus_prefix *own)
{
	static const uint8_t version_and_vendor[4] = {
		APUS_WIRE_VERSION_MAJOR, APUS_WIRE_VERSION_MINOR, APUS_WIRE_VENDOR >> 8,
		APUS_WIRE_VENDOR & 0xff};

	memcpy(out, "RTPS", 4);
	memcpy(out + 4, version_and_vendor, 4);
	memcpy(out + 8, own->bytes, 12);
}

/** Writes what precedes a payload of 4 … 65,512 bytes, a multiple of 4. `time` is valid. */
static inline void apus_wire_lone_build(uint8_t out[APUS_WIRE_LONE_HEAD_BYTES],
					const struct apus_wire_lone_ends *ends,
					struct apus_wire_time time, apus_seq seq,
					uint32_t payload_bytes)
{
	apus_wire_put_header(out, ends->source);
	apus_wire_store_u32le(out + 20, APUS_WIRE_LONE_INFO_DST);
	memcpy(out + 24, ends->dest, 12);
	apus_wire_store_u32le(out + 36, APUS_WIRE_LONE_INFO_TS);
	apus_wire_store_u32le(out + 40, time.seconds);
	apus_wire_store_u32le(out + 44, time.fraction);
	apus_wire_store_u32le(out + 48, APUS_WIRE_LONE_DATA(payload_bytes));
	apus_wire_store_u32le(out + 52, APUS_WIRE_LONE_TO_INLINE_QOS);
	apus_wire_store_u32le(out + 56, __builtin_bswap32(ends->reader.value));
	apus_wire_store_u32le(out + 60, __builtin_bswap32(ends->writer.value));
	apus_wire_store_u32le(out + 64, (uint32_t)((uint64_t)seq >> 32));
	apus_wire_store_u32le(out + 68, (uint32_t)seq);
}

/** True if a datagram, which is hostile, is sample `seq` between these ends and nothing else. */
static inline bool apus_wire_is_lone(const uint8_t *in, uint32_t bytes,
				     const struct apus_wire_lone_ends *ends, apus_seq seq)
{
	return bytes >= APUS_WIRE_LONE_HEAD_BYTES + 4 && bytes <= UINT16_MAX &&
	       memcmp(in, "RTPS\2", 5) == 0 && memcmp(in + 8, ends->source, 12) == 0 &&
	       apus_wire_load_u32(in + 20, true) == APUS_WIRE_LONE_INFO_DST &&
	       memcmp(in + 24, ends->dest, 12) == 0 &&
	       apus_wire_load_u32(in + 36, true) == APUS_WIRE_LONE_INFO_TS &&
	       apus_wire_load_u32(in + 48, true) ==
		       APUS_WIRE_LONE_DATA(bytes - APUS_WIRE_LONE_HEAD_BYTES) &&
	       apus_wire_load_u32(in + 52, true) == APUS_WIRE_LONE_TO_INLINE_QOS &&
	       apus_wire_load_u32(in + 56, false) == ends->reader.value &&
	       apus_wire_load_u32(in + 60, false) == ends->writer.value &&
	       apus_wire_load_u32(in + 64, true) == (uint64_t)seq >> 32 &&
	       apus_wire_load_u32(in + 68, true) == (uint32_t)seq && seq <= APUS_WIRE_SEQ_MAX;
}

/** The source time of such a datagram. */
static inline struct apus_wall apus_wire_lone_time(const uint8_t *in)
{
	return apus_wire_time_to_wall((struct apus_wire_time){apus_wire_load_u32(in + 40, true),
							      apus_wire_load_u32(in + 44, true)});
}

#endif
