/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The body of apus_wire_next(), for the receive loop to inline. It parses the submessages that come
 * with every sample. parse.c has the others.
 */
#ifndef APUS_WIRE_RTPS_NEXT_H
#define APUS_WIRE_RTPS_NEXT_H

#include "base/atomics.h"
#include "wire/bytes.h"
#include "wire/rtps/burst.h"

#define APUS_WIRE_FLAG_LITTLE     0x01u
#define APUS_WIRE_FLAG_DATA_Q     0x02u
#define APUS_WIRE_FLAG_DATA_D     0x04u
#define APUS_WIRE_FLAG_DATA_K     0x08u
#define APUS_WIRE_FLAG_DATA_N     0x10u
#define APUS_WIRE_FLAG_INVALIDATE 0x02u

/** Parses a parameter list up to its sentinel, and leaves the cursor behind that. */
enum apus_wire_verdict apus_wire_take_inline_qos(struct apus_wire_cursor *r, uint16_t vendor,
						 struct apus_wire_inline_qos *qos);
/** Parses the body of any other kind of submessage. Its header is in `s`. */
enum apus_wire_verdict apus_wire_parse_other(struct apus_wire_message *m, const uint8_t *body,
					     struct apus_wire_submessage *s);

static inline bool apus_wire_seq_is_valid(apus_seq seq)
{
	return seq > 0 && seq <= APUS_WIRE_SEQ_MAX;
}

/* Extra flags, the offset of the inline QoS, two entity ids and a sequence number. */
#define APUS_WIRE_DATA_FIXED_BYTES 20

static APUS_ALWAYS_INLINE enum apus_wire_verdict
apus_wire_parse_data(const struct apus_wire_message *m, uint8_t flags, const uint8_t *body,
		     uint32_t bytes, struct apus_wire_data *d)
{
	const bool little = flags & APUS_WIRE_FLAG_LITTLE,
		   has_payload = flags & (APUS_WIRE_FLAG_DATA_D | APUS_WIRE_FLAG_DATA_K);
	enum apus_wire_verdict verdict = APUS_WIRE_ACCEPT;
	uint32_t at;

	if (bytes < APUS_WIRE_DATA_FIXED_BYTES)
		return APUS_WIRE_MALFORMED;
	at = 4u + apus_wire_load_u16(body + 2, little);
	d->reader.value = apus_wire_load_u32(body + 4, false);
	d->writer.value = apus_wire_load_u32(body + 8, false);
	d->seq = (apus_seq)((uint64_t)apus_wire_load_u32(body + 12, little) << 32 |
			    apus_wire_load_u32(body + 16, little));
	if (!apus_wire_seq_is_valid(d->seq) || at < APUS_WIRE_DATA_FIXED_BYTES || at > bytes ||
	    ((flags & APUS_WIRE_FLAG_DATA_D) && (flags & APUS_WIRE_FLAG_DATA_K)))
		return APUS_WIRE_MALFORMED;
	d->qos = (struct apus_wire_inline_qos){0};
	if (flags & APUS_WIRE_FLAG_DATA_Q) {
		struct apus_wire_cursor r = apus_wire_cursor_make(body + at, bytes - at, little);

		verdict = apus_wire_take_inline_qos(&r, m->receiver.vendor, &d->qos);
		if (verdict == APUS_WIRE_MALFORMED)
			return verdict;
		at += d->qos.list_bytes;
	}
	d->key_only = (flags & APUS_WIRE_FLAG_DATA_K) != 0;
	d->payload = has_payload ? body + at : NULL;
	d->payload_bytes = has_payload ? bytes - at : 0;
	if (flags & APUS_WIRE_FLAG_DATA_N)
		return APUS_WIRE_SKIP;
	return has_payload && d->payload_bytes < 4 ? APUS_WIRE_MALFORMED : verdict;
}

static APUS_ALWAYS_INLINE enum apus_wire_verdict
apus_wire_parse_info_ts(uint8_t flags, const uint8_t *body, uint32_t bytes,
			struct apus_wire_receiver *state)
{
	const bool little = flags & APUS_WIRE_FLAG_LITTLE;

	if (flags & APUS_WIRE_FLAG_INVALIDATE)
		state->timestamp = APUS_WALL_NONE;
	else if (bytes < 8)
		return APUS_WIRE_MALFORMED;
	else
		state->timestamp = apus_wire_time_to_wall((struct apus_wire_time){
			apus_wire_load_u32(body, little), apus_wire_load_u32(body + 4, little)});
	return APUS_WIRE_ACCEPT;
}

static APUS_ALWAYS_INLINE enum apus_wire_verdict
apus_wire_parse_info_dst(const uint8_t *body, uint32_t bytes, struct apus_wire_receiver *state)
{
	static const struct apus_prefix unknown;

	if (bytes < sizeof(state->dest.bytes))
		return APUS_WIRE_MALFORMED;
	memcpy(state->dest.bytes, body, sizeof(state->dest.bytes));
	state->has_dest = !apus_prefix_equal(&state->dest, &unknown);
	return APUS_WIRE_ACCEPT;
}

static APUS_ALWAYS_INLINE enum apus_wire_verdict
apus_wire_parse_burst(const struct apus_wire_message *m, uint8_t flags, const uint8_t *body,
		      uint32_t bytes, struct apus_wire_burst *burst,
		      struct apus_wire_part *part_out)
{
	enum apus_wire_verdict verdict;

	if (m->receiver.vendor != APUS_WIRE_VENDOR || !(flags & APUS_WIRE_FLAG_LITTLE))
		return APUS_WIRE_SKIP;
	verdict = apus_wire_parse_data(m, flags, body, bytes, &burst->head);
	if (verdict == APUS_WIRE_ACCEPT &&
	    !apus_wire_burst_check(burst, m->receiver.timestamp, part_out))
		return APUS_WIRE_MALFORMED;
	return verdict;
}

/** As apus_wire_next(). `part_out` gets the first part of a BURST. */
static APUS_ALWAYS_INLINE enum apus_wire_verdict
apus_wire_next_inline(struct apus_wire_message *m, struct apus_wire_submessage *out,
		      struct apus_wire_part *part_out)
{
	const uint32_t offset = m->offset;
	const uint8_t *head = m->bytes + offset, *body;
	uint32_t left = m->length - offset, bytes;
	enum apus_wire_verdict verdict;
	uint8_t id, flags;

	if (left == 0)
		return APUS_WIRE_END;
	out->id = id = head[0];
	out->offset = offset;
	m->offset = m->length; /* unless the submessage is well formed */
	if (APUS_UNLIKELY(left < APUS_WIRE_SUBHEADER_BYTES)) {
		out->flags = left > 1 ? head[1] : 0;
		out->bytes = 0;
		return APUS_WIRE_MALFORMED;
	}
	out->flags = flags = head[1];
	body = head + APUS_WIRE_SUBHEADER_BYTES;
	left -= APUS_WIRE_SUBHEADER_BYTES;
	bytes = apus_wire_load_u16(head + 2, flags & APUS_WIRE_FLAG_LITTLE);
	/* 0 means "to the end of the message", but PAD and INFO_TS may be empty (§9.4.5.1.3). */
	if (APUS_UNLIKELY(bytes == 0) && id != APUS_WIRE_PAD && id != APUS_WIRE_INFO_TS)
		bytes = left;
	out->bytes = bytes;
	/* All but the last end on a multiple of 4 (§9.4.1), so that the next header is aligned. */
	if (APUS_UNLIKELY(bytes > left || (bytes % 4 && bytes != left)))
		return APUS_WIRE_MALFORMED;
	if (id == APUS_WIRE_DATA)
		verdict = apus_wire_parse_data(m, flags, body, bytes, &out->data);
	else if (id == APUS_WIRE_INFO_TS)
		verdict = apus_wire_parse_info_ts(flags, body, bytes, &m->receiver);
	else if (id == APUS_WIRE_INFO_DST)
		verdict = apus_wire_parse_info_dst(body, bytes, &m->receiver);
	else if (id == APUS_WIRE_BURST)
		verdict = apus_wire_parse_burst(m, flags, body, bytes, &out->burst, part_out);
	else
		verdict = apus_wire_parse_other(m, body, out);
	/* The length of an ACKNACK now includes a REPORT behind it. */
	if (APUS_LIKELY(verdict != APUS_WIRE_MALFORMED))
		m->offset = offset + APUS_WIRE_SUBHEADER_BYTES + out->bytes;
	return verdict;
}

#endif
