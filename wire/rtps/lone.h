/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The datagram that a single sample between two of our participants mostly is, built and recognised
 * without a walk over submessages (RTPS 2.5 §9.4.4, §9.4.5):
 *
 *     0 header    20 INFO_DST    36 INFO_TS    48 DATA without inline QoS    72 payload
 *
 * A final HEARTBEAT between the same ends, whose last number is that sample's, may follow.
 *
 * Who writes a part of it gets the sum of that part's 32-bit words as they lie in memory. That is
 * what a checksum of UDP is made of, and reading them back would wait for the stores.
 *
 * Invariants: these are the bytes that the builder of message.h writes for the same, and what is
 * recognised here its parser reads the same way. Pure; any thread.
 */
#ifndef APUS_WIRE_LONE_H
#define APUS_WIRE_LONE_H

#include "wire/bytes.h"
#include "wire/rtps/message.h"
#include "wire/time.h"

#define APUS_WIRE_LONE_HEAD_BYTES  72
#define APUS_WIRE_LONE_SUBMESSAGES 3 /* without the HEARTBEAT */

/** Who sends it to whom. */
struct apus_wire_lone_ends {
	const struct apus_prefix *source, *dest;
	struct apus_eid writer, reader;
};

/* Submessage headers as little-endian words: id, flags (E; for DATA also D, for HEARTBEAT F), length. */
#define APUS_WIRE_LONE_INFO_DST      (APUS_WIRE_INFO_DST | 0x01 << 8 | 12 << 16)
#define APUS_WIRE_LONE_INFO_TS       (APUS_WIRE_INFO_TS | 0x01 << 8 | 8 << 16)
#define APUS_WIRE_LONE_DATA(payload) (APUS_WIRE_DATA | 0x05 << 8 | (20 + (payload)) << 16)
#define APUS_WIRE_LONE_HEARTBEAT     (APUS_WIRE_HEARTBEAT | 0x03 << 8 | 28 << 16)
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

/** What all such datagrams between two ends have in common: their head as far as the number. */
struct apus_wire_lone {
	uint8_t head[64];            /* time and length are 0 */
	uint64_t head_sum, ends_sum; /* of that, and of its two entity ids */
};

static inline uint64_t apus_wire_lone_sum(const uint8_t *words, size_t bytes)
{
	uint64_t sum = 0;

	for (size_t at = 0; at < bytes; at += 4)
		sum += htole32(apus_wire_load_u32(words + at, true));
	return sum;
}

static inline void apus_wire_lone_init(struct apus_wire_lone *lone,
				       const struct apus_wire_lone_ends *ends)
{
	uint8_t *out = lone->head;

	apus_wire_put_header(out, ends->source);
	apus_wire_store_u32le(out + 20, APUS_WIRE_LONE_INFO_DST);
	memcpy(out + 24, ends->dest, 12);
	apus_wire_store_u32le(out + 36, APUS_WIRE_LONE_INFO_TS);
	memset(out + 40, 0, 12);
	apus_wire_store_u32le(out + 52, APUS_WIRE_LONE_TO_INLINE_QOS);
	apus_wire_store_u32le(out + 56, __builtin_bswap32(ends->reader.value));
	apus_wire_store_u32le(out + 60, __builtin_bswap32(ends->writer.value));
	lone->head_sum = apus_wire_lone_sum(out, sizeof(lone->head));
	lone->ends_sum = apus_wire_lone_sum(out + 56, 8);
}

/* The two halves of a number exchanged: how it is on the wire as a little-endian word, and back. */
static inline uint64_t apus_wire_lone_seq_word(uint64_t seq)
{
	return seq << 32 | seq >> 32;
}

static inline uint64_t apus_wire_lone_put(uint8_t *out, uint32_t value)
{
	apus_wire_store_u32le(out, value);
	return htole32(value);
}

static inline uint64_t apus_wire_lone_put_seq(uint8_t *out, apus_seq seq)
{
	uint64_t word = htole64(apus_wire_lone_seq_word((uint64_t)seq));

	memcpy(out, &word, sizeof(word));
	return (word >> 32) + (uint32_t)word;
}

/** Writes what precedes a payload of 4 … 65,512 bytes, a multiple of 4. `time` is valid. Returns
 *  the sum. */
static inline uint64_t apus_wire_lone_build(uint8_t out[APUS_WIRE_LONE_HEAD_BYTES],
					    const struct apus_wire_lone *lone,
					    struct apus_wire_time time, apus_seq seq,
					    uint32_t payload_bytes)
{
	memcpy(out, lone->head, sizeof(lone->head));
	return lone->head_sum + apus_wire_lone_put(out + 40, time.seconds) +
	       apus_wire_lone_put(out + 44, time.fraction) +
	       apus_wire_lone_put(out + 48, APUS_WIRE_LONE_DATA(payload_bytes)) +
	       apus_wire_lone_put_seq(out + 64, seq);
}

/** Writes the HEARTBEAT behind the payload of sample `seq`; 1 ≤ first ≤ seq. Returns the sum. */
static inline uint64_t apus_wire_lone_heartbeat(uint8_t out[APUS_WIRE_HEARTBEAT_BYTES],
						const struct apus_wire_lone *lone, apus_seq first,
						apus_seq seq, uint32_t count)
{
	memcpy(out + 4, lone->head + 56, 8);
	return apus_wire_lone_put(out, APUS_WIRE_LONE_HEARTBEAT) + lone->ends_sum +
	       apus_wire_lone_put_seq(out + 12, first) + apus_wire_lone_put_seq(out + 20, seq) +
	       apus_wire_lone_put(out + 28, count);
}

/* Not 0 if eight bytes differ. */
static inline uint64_t apus_wire_lone_differ(const uint8_t *in, const struct apus_wire_lone *lone,
					     size_t at)
{
	return apus_wire_load_u64(in + at, true) ^ apus_wire_load_u64(lone->head + at, true);
}

static inline bool apus_wire_lone_is_heartbeat(const uint8_t *in, const struct apus_wire_lone *lone,
					       apus_seq seq)
{
	return apus_wire_load_u32(in, true) == APUS_WIRE_LONE_HEARTBEAT &&
	       memcmp(in + 4, lone->head + 56, 8) == 0 &&
	       apus_wire_lone_seq_word(apus_wire_load_u64(in + 12, true)) - 1 < (uint64_t)seq &&
	       apus_wire_lone_seq_word(apus_wire_load_u64(in + 20, true)) == (uint64_t)seq;
}

/** The bytes of the payload if a datagram, which is hostile, is sample `seq` between these ends and
 *  nothing else but that HEARTBEAT; else 0. Its minor version and vendor may be any. */
static inline uint32_t apus_wire_lone_payload_bytes(const uint8_t *in, uint32_t bytes,
						    const struct apus_wire_lone *lone, apus_seq seq)
{
	uint32_t payload_bytes = bytes - APUS_WIRE_LONE_HEAD_BYTES;
	uint64_t data;

	if (bytes < APUS_WIRE_LONE_HEAD_BYTES + 4 || bytes > UINT16_MAX || seq > APUS_WIRE_SEQ_MAX)
		return 0;
	data = apus_wire_lone_differ(in, lone, 48);
	if (data != APUS_WIRE_LONE_DATA(payload_bytes)) {
		if (payload_bytes < 4 + APUS_WIRE_HEARTBEAT_BYTES || payload_bytes % 4)
			return 0;
		payload_bytes -= APUS_WIRE_HEARTBEAT_BYTES;
		if (data != APUS_WIRE_LONE_DATA(payload_bytes) ||
		    !apus_wire_lone_is_heartbeat(in + APUS_WIRE_LONE_HEAD_BYTES + payload_bytes,
						 lone, seq))
			return 0;
	}
	if (apus_wire_lone_differ(in, lone, 0) << 24 | apus_wire_lone_differ(in, lone, 8) |
	    apus_wire_lone_differ(in, lone, 16) | apus_wire_lone_differ(in, lone, 24) |
	    apus_wire_lone_differ(in, lone, 32) | apus_wire_lone_differ(in, lone, 56) |
	    (apus_wire_load_u64(in + 64, true) ^ apus_wire_lone_seq_word((uint64_t)seq)))
		return 0;
	return payload_bytes;
}

/** The source time of such a datagram. */
static inline struct apus_wall apus_wire_lone_time(const uint8_t *in)
{
	return apus_wire_time_to_wall((struct apus_wire_time){apus_wire_load_u32(in + 40, true),
							      apus_wire_load_u32(in + 44, true)});
}

#endif
