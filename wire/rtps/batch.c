/* SPDX-License-Identifier: Apache-2.0 */
/* The BATCH submessage; see batch.h. */
#include "wire/rtps/batch.h"

/* Decodes records while they have only one word and skip nothing, as most do. Returns the next sample. */
static APUS_ALWAYS_INLINE struct apus_wire_sample *
decode_plain(struct apus_wire_record *r, struct apus_wire_sample *s, struct apus_wire_records *out)
{
	const struct apus_wall latest = {r->timestamp.ns +
					 (int64_t)APUS_WIRE_RUN_MAX * APUS_WIRE_BATCH_LONG_STEP};
	const uint8_t *const from = r->payload + r->payload_bytes, *at = from;
	const apus_seq before = r->seq;

	if (before > APUS_WIRE_SEQ_MAX - APUS_WIRE_RUN_MAX || !apus_wire_time_holds(latest))
		return s;
	for (ptrdiff_t left = r->end - at - 4; left > 0 && s < out->samples + APUS_WIRE_RUN_MAX;
	     s++) {
		const uint32_t word = apus_wire_load_u32(at, true);
		const ptrdiff_t bytes = (ptrdiff_t)(word & 0xffff) * 4;

		if (APUS_UNLIKELY(bytes == 0 || bytes > APUS_WIRE_BATCH_SAMPLE_BYTES_MAX ||
				  bytes > left || word >> 16 == APUS_WIRE_BATCH_LONG_STEP))
			break;
		r->timestamp.ns += word >> 16;
		*s = (struct apus_wire_sample){++r->seq, r->timestamp, at + 4, (uint32_t)bytes};
		at += 4 + bytes;
		left -= 4 + bytes;
	}
	out->payload_bytes += (uint32_t)(at - from - 4 * (r->seq - before));
	r->payload = at;
	r->payload_bytes = 0;
	return s;
}

static APUS_ALWAYS_INLINE void decode(struct apus_wire_record r, struct apus_wire_records *out)
{
	struct apus_wire_sample *s;

	out->skips = out->payload_bytes = 0;
	s = decode_plain(&r, out->samples, out);
	while (s < out->samples + APUS_WIRE_RUN_MAX && apus_wire_batch_next(&r)) {
		*s++ = (struct apus_wire_sample){r.seq, r.timestamp, r.payload, r.payload_bytes,
						 r.skip};
		out->payload_bytes += r.payload_bytes;
		if (r.skipped)
			out->skips |= 1u << r.skip;
	}
	out->count = (uint32_t)(s - out->samples);
	out->rest = (struct apus_wire_record){.payload = r.payload + r.payload_bytes,
					      .end = r.end,
					      .seq = r.seq,
					      .timestamp = r.timestamp};
}

void apus_wire_batch_read(struct apus_wire_records *out)
{
	decode(out->rest, out);
}

APUS_NOINLINE bool apus_wire_batch_check(struct apus_wire_batch *batch, struct apus_wall timestamp,
					 struct apus_wire_records *first_out)
{
	struct apus_wire_record r;
	uint32_t count;

	if (!batch->head.payload || batch->head.key_only || !apus_wire_time_holds(timestamp) ||
	    apus_wire_load_u32(batch->head.payload, true) != APUS_WIRE_BATCH_MARKER)
		return false;
	decode(apus_wire_batch_begin(batch, timestamp), first_out);
	count = first_out->count;
	for (r = first_out->rest; apus_wire_batch_next(&r);)
		count++;
	batch->count = count;
	return first_out->count > 0 && r.payload + r.payload_bytes == r.end;
}
