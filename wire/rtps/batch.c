/* SPDX-License-Identifier: Apache-2.0 */
/* The BATCH submessage; see batch.h. */
#include "wire/rtps/batch.h"

/* Samples with longer inline QoS keep their own DATA. */
#define LIST_BYTES_MAX 256
/* The marker and the first record's word. */
#define CONVERSION_BYTES 8
/* A GAP without a bitmap, and its optional filtered count. */
#define GAP_BYTES   32
#define COUNT_BYTES 8

static apus_seq advance_original(apus_seq related_seq, apus_seq steps)
{
	if (!apus_wire_is_original(related_seq))
		return related_seq;
	return apus_wire_original_pack(apus_wire_original_seq(related_seq) + steps,
				       apus_wire_original_tag(related_seq));
}

/* --- Receiving ------------------------------------------------------------------------------- */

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

/* --- Sending --------------------------------------------------------------------------------- */

static apus_seq load_seq(const uint8_t *at)
{
	return (apus_seq)((uint64_t)apus_wire_load_u32(at, true) << 32 |
			  apus_wire_load_u32(at + 4, true));
}

/* The kind of GAP behind the open submessage. NO_GAP unless a record can replace all that is there. */
static enum apus_wire_skip gap_behind(const struct apus_wire_builder *b,
				      const struct apus_wire_open_batch *open, apus_seq seq)
{
	const uint8_t *gap = b->bytes + open->end;
	const uint32_t bytes = b->length - open->end;

	if (gap[0] != APUS_WIRE_GAP || 4u + apus_wire_load_u16(gap + 2, true) != bytes ||
	    memcmp(gap + 4, b->bytes + open->offset + 8, 8) != 0 || seq == open->last + 1 ||
	    load_seq(gap + 12) != open->last + 1 || load_seq(gap + 20) != seq ||
	    apus_wire_load_u32(gap + 28, true) != 0)
		return APUS_WIRE_SKIP_NO_GAP;
	if (bytes < GAP_BYTES + COUNT_BYTES)
		return APUS_WIRE_SKIP_GAP;
	if (load_seq(gap + GAP_BYTES) == seq - open->last - 1)
		return APUS_WIRE_SKIP_FILTERED;
	return load_seq(gap + GAP_BYTES) ? APUS_WIRE_SKIP_NO_GAP : APUS_WIRE_SKIP_GONE;
}

/* True if `qos`, taken back by so many sequence numbers, would be written as `list`. */
static APUS_NOINLINE bool is_written_as(const struct apus_wire_inline_out *qos, apus_seq steps,
					const uint8_t *list, uint32_t bytes)
{
	struct apus_wire_inline_out first = *qos;
	uint8_t written[LIST_BYTES_MAX];

	if (bytes > sizeof(written))
		return false;
	first.related_seq = advance_original(qos->related_seq, -steps);
	apus_wire_inline_store(written, &first);
	return memcmp(written, list, bytes) == 0;
}

static APUS_ALWAYS_INLINE bool shares_qos(const struct apus_wire_open_batch *open,
					  const uint8_t *list,
					  const struct apus_wire_data_out *data)
{
	uint32_t info_bytes;

	if (apus_wire_inline_bytes(data->qos) != open->list_bytes)
		return false;
	if (open->list_bytes == 0)
		return true;
	info_bytes = data->qos->filter_info_bytes;
	if (open->list_bytes == 4 + info_bytes + 4 &&
	    apus_wire_load_u32(list, true) == (APUS_WIRE_PID_FILTER_INFO | info_bytes << 16))
		return memcmp(list + 4, data->qos->filter_info, info_bytes) == 0;
	return is_written_as(data->qos, data->seq - open->first, list, open->list_bytes);
}

static uint8_t *put_word(uint8_t *at, uint32_t word)
{
	apus_wire_store_u32le(at, word);
	return at + 4;
}

/* Makes the payload of the open DATA the first record. */
static APUS_NOINLINE void convert(uint8_t *datagram, struct apus_wire_open_batch *open)
{
	const uint32_t at = open->offset + APUS_WIRE_DATA_BYTES + open->list_bytes;

	memmove(datagram + at + CONVERSION_BYTES, datagram + at, open->end - at);
	put_word(put_word(datagram + at, APUS_WIRE_BATCH_MARKER), (open->end - at) / 4);
	datagram[open->offset] = APUS_WIRE_BATCH;
	open->end += CONVERSION_BYTES;
}

/* Ends the record whose sample belongs at `at`. The sample has usually just been written as a header
 * and a body. A load across both stores would wait for them. */
static void finish(struct apus_wire_builder *b, struct apus_wire_open_batch *open, uint32_t at,
		   const uint8_t *payload, uint32_t payload_bytes)
{
	const uint32_t end = at + apus_wire_padded(payload_bytes), offset = open->offset;
	uint8_t *const bytes = b->bytes;

	b->length = open->end = end;
	apus_wire_store_u16le(bytes + offset + 2,
			      (uint16_t)(end - offset - APUS_WIRE_SUBHEADER_BYTES));
	apus_wire_store_u32le(bytes + end - 4, 0); /* the padding */
	memcpy(bytes + at, payload, 4);
	apus_wire_copy_short(bytes + at + 4, payload + 4, payload_bytes - 4);
}

bool apus_wire_batch_add(struct apus_wire_builder *b, struct apus_wire_open_batch *open,
			 const struct apus_wire_data_out *data, struct apus_wall timestamp,
			 uint32_t limit_bytes)
{
	const uint64_t skipped = (uint64_t)(data->seq - open->last - 1);
	const int64_t step_ns = timestamp.ns - open->timestamp.ns;
	const bool is_long_skip = skipped >= APUS_WIRE_BATCH_LONG_SKIP,
		   is_long_step = (uint64_t)step_ns >= APUS_WIRE_BATCH_LONG_STEP,
		   is_data = open->first == open->last;
	const uint32_t bytes = apus_wire_padded(data->payload_bytes);
	const uint32_t end = open->end + (is_data ? CONVERSION_BYTES : 0) +
			     4 * (1u + is_long_skip + is_long_step) + bytes;
	enum apus_wire_skip skip = APUS_WIRE_SKIP_NO_GAP;
	uint8_t *const head = b->bytes + open->offset, *at;

	if (end > limit_bytes || open->end == 0 || open->writer.value != data->writer.value ||
	    open->reader.value != data->reader.value || skipped > UINT32_MAX ||
	    step_ns != (int32_t)step_ns || !shares_qos(open, head + APUS_WIRE_DATA_BYTES, data))
		return false;
	if (APUS_UNLIKELY(b->length != open->end) && !(skip = gap_behind(b, open, data->seq)))
		return false;
	if (APUS_UNLIKELY(is_data))
		convert(b->bytes, open);
	at = put_word(b->bytes + open->end,
		      bytes / 4 | (uint32_t)skip << 10 |
			      (is_long_skip ? APUS_WIRE_BATCH_LONG_SKIP : (uint32_t)skipped) << 12 |
			      (is_long_step ? APUS_WIRE_BATCH_LONG_STEP : (uint32_t)step_ns) << 16);
	if (APUS_UNLIKELY(is_long_skip))
		at = put_word(at, (uint32_t)skipped);
	if (APUS_UNLIKELY(is_long_step))
		at = put_word(at, (uint32_t)step_ns);
	open->last = data->seq;
	open->timestamp = timestamp;
	finish(b, open, (uint32_t)(at - b->bytes), data->payload, data->payload_bytes);
	return true;
}
