/* SPDX-License-Identifier: Apache-2.0 */
/* Writes BATCH submessages; batch.h has the format. */
#ifndef APUS_WIRE_RTPS_BATCH_OUT_H
#define APUS_WIRE_RTPS_BATCH_OUT_H

#include "wire/rtps/batch.h"

/** A BATCH of one sample is so much longer than a DATA: the marker and the record's word. */
#define APUS_WIRE_BATCH_EXTRA_BYTES 8

/** A BATCH that takes further records. It can do so while `end` is the end of its builder. */
struct apus_wire_batch_out {
	uint8_t *head, *end;
	const uint8_t *limit;
	apus_seq last;
	struct apus_wall timestamp; /* of the last sample */
};

/**
 * Writes the head of a BATCH behind an INFO_TS of `timestamp`. `first` describes the first sample, which the
 * caller adds next. The datagram may grow to `limit_bytes`, which is within the builder's capacity and below
 * 64 KiB. Returns 0, or an error of apus_wire_data().
 */
static APUS_ALWAYS_INLINE int apus_wire_batch_open(struct apus_wire_batch_out *batch,
						   struct apus_wire_builder *b,
						   struct apus_wire_data_out first,
						   struct apus_wall timestamp, uint32_t limit_bytes)
{
	uint8_t *const head = b->bytes + b->length, marker[4];
	int rc;

	apus_wire_store_u32le(marker, APUS_WIRE_BATCH_MARKER);
	first.payload = marker;
	first.payload_bytes = sizeof(marker);
	rc = apus_wire_data(b, &first);
	if (rc != 0)
		return rc;
	head[0] = APUS_WIRE_BATCH;
	*batch = (struct apus_wire_batch_out){head, b->bytes + b->length, b->bytes + limit_bytes,
					      first.seq - 1, timestamp};
	return 0;
}

/**
 * Adds a sample of 4 to APUS_WIRE_BATCH_SAMPLE_BYTES_MAX bytes. `skip` says
 * what the numbers between the last sample and this one are. Returns false, and changes nothing, if the sample
 * does not fit or no record can describe it.
 */
static APUS_ALWAYS_INLINE bool apus_wire_batch_add(struct apus_wire_batch_out *batch, apus_seq seq,
						   enum apus_wire_skip skip,
						   struct apus_wall timestamp,
						   const uint8_t *payload, uint32_t payload_bytes)
{
	const size_t bytes = apus_wire_padded(payload_bytes);
	const uint64_t skipped = (uint64_t)(seq - batch->last - 1),
		       step_ns = (uint64_t)timestamp.ns - (uint64_t)batch->timestamp.ns;
	uint32_t word = (uint32_t)(bytes / 4);
	uint8_t *at = batch->end + 4;

	if (APUS_UNLIKELY((ptrdiff_t)bytes > batch->limit - at || !apus_wire_time_holds(timestamp)))
		return false;
	if (APUS_LIKELY(!skipped && step_ns < APUS_WIRE_BATCH_LONG_STEP)) {
		word |= (uint32_t)step_ns << 16;
	} else {
		const bool is_long_skip = skipped >= APUS_WIRE_BATCH_LONG_SKIP,
			   is_long_step = step_ns >= APUS_WIRE_BATCH_LONG_STEP;

		if (skipped > UINT32_MAX || (int64_t)step_ns != (int32_t)step_ns ||
		    (ptrdiff_t)bytes + (ptrdiff_t)4 * (is_long_skip + is_long_step) >
			    batch->limit - at)
			return false;
		word |= (skipped ? (uint32_t)skip << 10 : 0) |
			(is_long_skip ? APUS_WIRE_BATCH_LONG_SKIP : (uint32_t)skipped) << 12 |
			(is_long_step ? APUS_WIRE_BATCH_LONG_STEP : (uint32_t)step_ns) << 16;
		/* The next part overwrites a word that is not needed. */
		apus_wire_store_u32le(at, (uint32_t)skipped);
		at += is_long_skip ? 4 : 0;
		apus_wire_store_u32le(at, (uint32_t)step_ns);
		at += is_long_step ? 4 : 0;
	}
	apus_wire_store_u32le(batch->end, word);
	apus_wire_store_u32le(at + bytes - 4, 0); /* the padding */
	/* The sample may just have been stored as a header and a body. A load across both would wait. */
	memcpy(at, payload, 4);
	apus_wire_copy_short(at + 4, payload + 4, payload_bytes - 4);
	batch->end = at + bytes;
	batch->last = seq;
	batch->timestamp = timestamp;
	return true;
}

/** Makes the added records part of the datagram. */
static inline void apus_wire_batch_commit(const struct apus_wire_batch_out *batch,
					  struct apus_wire_builder *b)
{
	b->length = (uint32_t)(batch->end - b->bytes);
	apus_wire_store_u16le(batch->head + 2,
			      (uint16_t)(batch->end - batch->head - APUS_WIRE_SUBHEADER_BYTES));
}

#endif
