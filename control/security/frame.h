/* SPDX-License-Identifier: Apache-2.0 */
/* The framing of submessages, as far as sealing and opening need it (DDS Security 1.1 §7.3.7). */
#ifndef APUS_CONTROL_SECURITY_FRAME_H
#define APUS_CONTROL_SECURITY_FRAME_H

#include "control/security/state.h"

enum { SEC_BODY = 0x30, SEC_PREFIX, SEC_POSTFIX, SRTPS_PREFIX, SRTPS_POSTFIX };

#define FOOTER_BYTES   (TAG_BYTES + 4) /* without receiver-specific MACs */
#define MAC_BYTES      (4 + TAG_BYTES)
#define INFO_SRC_BYTES 24
#define INFO_DST_BYTES 16
#define INFO_TS_BYTES  12
/** The most that protection adds to a payload, and to a submessage for one receiver. */
#define PAYLOAD_EXTRA_BYTES (HEADER_BYTES + 4 + FOOTER_BYTES)

static inline uint32_t wrapping_bytes(uint8_t protection)
{
	if (!protection)
		return 0;
	return 4 + HEADER_BYTES + (protection & ENCRYPTED ? 8 : 0) + 4 + FOOTER_BYTES +
	       (protection & ORIGIN ? MAC_BYTES : 0);
}

struct frame {
	uint8_t *at;
	uint32_t bytes;      /* with the submessage header */
	uint32_t tail_bytes; /* of the REPORT that belongs to an ACKNACK */
	/* Set by frame_address(). */
	uint32_t writer, sender, receiver;
};

static inline uint32_t frame_length(const uint8_t *at, const uint8_t *end)
{
	const uint32_t left = (uint32_t)(end - at);
	uint32_t bytes;

	if (left < 4)
		return 0;
	bytes = 4u + apus_wire_load_u16(at + 2, at[1] & 1);
	if (bytes == 4 && at[0] != APUS_WIRE_PAD && at[0] != APUS_WIRE_INFO_TS)
		return left;
	return bytes <= left ? bytes : 0;
}

/** Takes the submessage at *at. False at the end, or if it does not fit. */
static inline bool frame_next(uint8_t **at, const uint8_t *end, struct frame *f)
{
	f->at = *at;
	f->bytes = frame_length(*at, end);
	f->tail_bytes = 0;
	if (f->bytes == 0)
		return false;
	*at += f->bytes;
	if (f->at[0] == APUS_WIRE_ACKNACK && *at < end && **at == APUS_WIRE_REPORT)
		f->tail_bytes = frame_length(*at, end);
	*at += f->tail_bytes;
	return true;
}

static inline bool frame_is_data(const struct frame *f)
{
	return f->at[0] == APUS_WIRE_DATA || f->at[0] == APUS_WIRE_DATA_FRAG ||
	       f->at[0] == APUS_WIRE_BURST;
}

/** Reads the entity ids. False unless the submessage is one that an endpoint sends. */
static inline bool frame_address(struct frame *f)
{
	const uint32_t at = frame_is_data(f) ? 8 : 4;
	bool is_from_reader = false;
	uint32_t reader;

	if (f->bytes < at + 8)
		return false;
	reader = apus_wire_load_u32(f->at + at, false);
	f->writer = apus_wire_load_u32(f->at + at + 4, false);
	switch (f->at[0]) {
	case APUS_WIRE_ACKNACK:
	case APUS_WIRE_NACK_FRAG: is_from_reader = true; break;
	case APUS_WIRE_PROGRESS:
	case APUS_WIRE_PROBE: is_from_reader = f->at[1] & 2; break; /* a request, or an echo */
	case APUS_WIRE_DATA:
	case APUS_WIRE_BURST:
	case APUS_WIRE_DATA_FRAG:
	case APUS_WIRE_HEARTBEAT:
	case APUS_WIRE_HEARTBEAT_FRAG:
	case APUS_WIRE_GAP:
	case APUS_WIRE_TALLY:
	case APUS_WIRE_PING: break;
	default: return false;
	}
	f->sender = is_from_reader ? reader : f->writer;
	f->receiver = is_from_reader ? f->writer : reader;
	return true;
}

static inline bool frame_has_payload(const struct frame *f)
{
	const uint8_t data_or_key = 0x0c;

	return f->at[0] == APUS_WIRE_DATA_FRAG || f->at[0] == APUS_WIRE_BURST ||
	       (f->at[0] == APUS_WIRE_DATA && (f->at[1] & data_or_key));
}

/** Where the inline QoS of a DATA, BURST or DATA_FRAG ends; 0 if it is malformed. Also finds the key hash. */
static inline uint32_t frame_payload_offset(const struct frame *f, uint32_t *hash_at_out)
{
	const bool little = f->at[1] & 1;
	uint32_t at = 8u + apus_wire_load_u16(f->at + 6, little);

	*hash_at_out = 0;
	if (at < (f->at[0] == APUS_WIRE_DATA_FRAG ? APUS_WIRE_FRAG_BYTES : APUS_WIRE_DATA_BYTES))
		return 0;
	if (!(f->at[1] & 2))
		return at <= f->bytes ? at : 0;
	for (; at + 4 <= f->bytes; at += 4u + apus_wire_load_u16(f->at + at + 2, little)) {
		const uint16_t pid = apus_wire_load_u16(f->at + at, little);

		if (pid == APUS_PID_SENTINEL)
			return at + 4;
		if (pid == APUS_PID_KEY_HASH)
			*hash_at_out = at;
	}
	return 0;
}

/** True for the traffic that has no keys of its own: plain SEDP and liveliness, TypeLookup, NAT
 *  keep-alives, and the probes between participants. */
static inline bool frame_is_plain(const struct frame *f)
{
	const uint32_t writer = f->writer;

	if (!(writer & EID_BUILTIN))
		return writer == 0 && f->at[0] == APUS_WIRE_PROBE;
	return writer == 0x000003c2 || writer == 0x000004c2 || writer == 0x000200c2 ||
	       writer == 0x000300c3 || writer == 0x000301c3 || writer == APUS_WIRE_EID_KEEPALIVE;
}

#endif
