/* SPDX-License-Identifier: Apache-2.0 */
/* Writes BURST submessages; burst.h has the format. */
#ifndef APUS_WIRE_RTPS_BURST_OUT_H
#define APUS_WIRE_RTPS_BURST_OUT_H

#include "wire/rtps/burst.h"

/** A BURST of one sample is so much longer than a DATA: the marker and the record's word. */
#define APUS_WIRE_BURST_EXTRA_BYTES 8

/** A BURST that takes further records. It can do so while `end` is the end of its builder. */
struct apus_wire_burst_out {
	uint8_t *head, *end;
	const uint8_t *limit;
	apus_seq last;              /* of the open run */
	struct apus_wall timestamp; /* of the last sample */
};

/**
 * Writes the head of a BURST behind an INFO_TS of `timestamp`. `first` describes the first sample, which the
 * caller adds next. The datagram may grow to `limit_bytes`, which is within the builder's capacity and below
 * 64 KiB. Returns 0, or an error of apus_wire_data().
 */
static APUS_ALWAYS_INLINE int apus_wire_burst_open(struct apus_wire_burst_out *burst,
						   struct apus_wire_builder *b,
						   struct apus_wire_data_out first,
						   struct apus_wall timestamp, uint32_t limit_bytes)
{
	uint8_t *const head = b->bytes + b->length, marker[4];
	int rc;

	apus_wire_store_u32le(marker, APUS_WIRE_BURST_MARKER);
	first.payload = marker;
	first.payload_bytes = sizeof(marker);
	rc = apus_wire_data(b, &first);
	if (rc != 0)
		return rc;
	head[0] = APUS_WIRE_BURST;
	*burst = (struct apus_wire_burst_out){head, b->bytes + b->length, b->bytes + limit_bytes,
					      first.seq - 1, timestamp};
	return 0;
}

/** Begins a further run in a BURST that has a record. `first` describes its first sample, which the caller adds next.
 *  Returns false, and changes nothing, if that sample would not fit or no head can describe it. */
static APUS_ALWAYS_INLINE bool apus_wire_burst_begin_run(struct apus_wire_burst_out *burst,
							 const struct apus_wire_data_out *first,
							 struct apus_wall timestamp)
{
	const size_t list_bytes = apus_wire_inline_bytes(first->qos);
	const int64_t step_ns = (int64_t)((uint64_t)timestamp.ns - (uint64_t)burst->timestamp.ns);
	/* The record has its word, and may need a long step. */
	const size_t bytes =
		APUS_WIRE_HEAD_BYTES + list_bytes + 8 + apus_wire_padded(first->payload_bytes);
	uint8_t *const at = burst->end;

	if (APUS_UNLIKELY((ptrdiff_t)bytes > burst->limit - at || first->seq >> 48 ||
			  step_ns != (int32_t)step_ns || !apus_wire_time_holds(timestamp)) ||
	    (list_bytes && !apus_wire_inline_list(at + APUS_WIRE_HEAD_BYTES, first->qos)))
		return false;
	apus_wire_store_u32le(at, (uint32_t)(first->seq >> 32) << 16 |
					  (list_bytes ? APUS_WIRE_HEAD_HAS_QOS : 0));
	apus_wire_store_u32le(at + 4, __builtin_bswap32(first->reader.value));
	apus_wire_store_u32le(at + 8, __builtin_bswap32(first->writer.value));
	apus_wire_store_u32le(at + 12, (uint32_t)first->seq);
	burst->end = at + APUS_WIRE_HEAD_BYTES + list_bytes;
	burst->last = first->seq - 1;
	return true;
}

/**
 * Adds a sample of 4 to APUS_WIRE_RECORD_BYTES_MAX bytes. `skip` says
 * what the numbers between the last sample and this one are. Returns false, and changes nothing, if the sample
 * does not fit or no record can describe it.
 */
static APUS_ALWAYS_INLINE bool apus_wire_burst_add(struct apus_wire_burst_out *burst, apus_seq seq,
						   enum apus_wire_skip skip,
						   struct apus_wall timestamp,
						   const uint8_t *payload, uint32_t payload_bytes)
{
	const size_t bytes = apus_wire_padded(payload_bytes);
	const uint64_t skipped = (uint64_t)(seq - burst->last - 1),
		       step_ns = (uint64_t)timestamp.ns - (uint64_t)burst->timestamp.ns;
	const bool is_long_step = step_ns + INT16_MAX > 2 * INT16_MAX;
	uint32_t word = (uint32_t)(bytes / 4);
	uint8_t *at = burst->end + 4;

	if (APUS_UNLIKELY((ptrdiff_t)bytes > burst->limit - at || !apus_wire_time_holds(timestamp)))
		return false;
	if (APUS_LIKELY(!skipped && !is_long_step)) {
		word |= (uint32_t)step_ns << 16;
	} else {
		const bool is_long_skip = skipped >= APUS_WIRE_RECORD_LONG_SKIP;

		if (skipped > UINT32_MAX || (int64_t)step_ns != (int32_t)step_ns ||
		    (ptrdiff_t)bytes + (ptrdiff_t)4 * (is_long_skip + is_long_step) >
			    burst->limit - at)
			return false;
		word |= (skipped ? (uint32_t)skip << 10 : 0) |
			(is_long_skip ? APUS_WIRE_RECORD_LONG_SKIP : (uint32_t)skipped) << 12 |
			(is_long_step ? (uint32_t)APUS_WIRE_RECORD_LONG_STEP : (uint32_t)step_ns)
				<< 16;
		/* The next part overwrites a word that is not needed. */
		apus_wire_store_u32le(at, (uint32_t)skipped);
		at += is_long_skip ? 4 : 0;
		apus_wire_store_u32le(at, (uint32_t)step_ns);
		at += is_long_step ? 4 : 0;
	}
	apus_wire_store_u32le(burst->end, word);
	apus_wire_store_u32le(at + bytes - 4, 0); /* the padding */
	/* The sample may just have been stored as a header and a body. A load across both would wait. */
	memcpy(at, payload, 4);
	apus_wire_copy_short(at + 4, payload + 4, payload_bytes - 4);
	burst->end = at + bytes;
	burst->last = seq;
	burst->timestamp = timestamp;
	return true;
}

/** Makes the added records part of the datagram. */
static inline void apus_wire_burst_commit(const struct apus_wire_burst_out *burst,
					  struct apus_wire_builder *b)
{
	b->length = (uint32_t)(burst->end - b->bytes);
	apus_wire_store_u16le(burst->head + 2,
			      (uint16_t)(burst->end - burst->head - APUS_WIRE_SUBHEADER_BYTES));
}

#endif
