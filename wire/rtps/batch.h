/* SPDX-License-Identifier: Apache-2.0 */
/*
 * BATCH: a run of one writer's samples in one vendor submessage. It means exactly what the INFO_TS,
 * DATA and GAP submessages mean that it replaces.
 *
 * A BATCH has the layout of a little-endian DATA. Its inline QoS holds for all samples, except that an
 * original sequence number advances with the writer's. Its payload is a marker, and then one record
 * for each sample:
 *
 *	bits 0-9	length of the sample in words
 *	bits 10-11	enum apus_wire_skip: what the numbers are that this sample skips
 *	bits 12-15	how many it skips; 15: a uint32 follows
 *	bits 16-31	nanoseconds since the sample before, or since INFO_TS; 65535: an int32 follows
 *	the sample, with its encapsulation header, so that a reader uses it where it lies
 *
 * DDS Security may protect the payload and not the submessage id. The marker is no valid
 * encapsulation, so the payload of a DATA cannot pass for that of a BATCH, nor the reverse.
 */
#ifndef APUS_WIRE_RTPS_BATCH_H
#define APUS_WIRE_RTPS_BATCH_H

#include "wire/bytes.h"
#include "wire/rtps/message.h"

#define APUS_WIRE_BATCH_MARKER           0x0000a080u
#define APUS_WIRE_BATCH_SAMPLE_BYTES_MAX 4092u
#define APUS_WIRE_BATCH_LONG_SKIP        15u
#define APUS_WIRE_BATCH_LONG_STEP        0xffffu

enum apus_wire_skip {
	APUS_WIRE_SKIP_NO_GAP,   /**< they are merely not in this BATCH */
	APUS_WIRE_SKIP_GAP,      /**< a GAP without a filtered count */
	APUS_WIRE_SKIP_FILTERED, /**< a GAP of filtered samples */
	APUS_WIRE_SKIP_GONE,     /**< a GAP with a filtered count of 0 */
};

/** One sample of a BATCH, and the iterator over all. */
struct apus_wire_record {
	const uint8_t *payload, *end;
	uint32_t payload_bytes;
	uint32_t skipped; /**< sequence numbers in front of `seq` */
	enum apus_wire_skip skip;
	apus_seq seq;
	struct apus_wall timestamp;
};

/** An iterator in front of the first sample. */
static inline struct apus_wire_record apus_wire_batch_begin(const struct apus_wire_batch *batch,
							    struct apus_wall timestamp)
{
	return (struct apus_wire_record){.payload = batch->head.payload,
					 .end = batch->head.payload + batch->head.payload_bytes,
					 .payload_bytes = 4,
					 .seq = batch->head.seq - 1,
					 .timestamp = timestamp};
}

/** Moves to the next sample. Returns false at the end, and at a malformed record. Every pass checks the
 *  bounds, because another process may be able to change a receive buffer. */
static APUS_ALWAYS_INLINE bool apus_wire_batch_next(struct apus_wire_record *r)
{
	const uint8_t *at = r->payload + r->payload_bytes;
	uint32_t word, bytes;
	int32_t step_ns;

	if (r->end - at < 8)
		return false;
	word = apus_wire_load_u32(at, true);
	at += 4;
	bytes = (word & 0x3ff) * 4;
	step_ns = (int32_t)(word >> 16);
	r->skip = APUS_WIRE_SKIP_NO_GAP;
	r->skipped = 0;
	if (APUS_UNLIKELY(word & 0xfc00)) {
		r->skip = (enum apus_wire_skip)(word >> 10 & 3);
		r->skipped = word >> 12 & 15;
		if (r->skipped == APUS_WIRE_BATCH_LONG_SKIP) {
			r->skipped = apus_wire_load_u32(at, true);
			at += 4;
		}
		if ((r->skip && !r->skipped) || r->skipped >= APUS_WIRE_SEQ_MAX - r->seq)
			return false;
	}
	if (APUS_UNLIKELY(step_ns == APUS_WIRE_BATCH_LONG_STEP) && r->end - at >= 4) {
		step_ns = (int32_t)apus_wire_load_u32(at, true);
		at += 4;
	}
	if (APUS_UNLIKELY(bytes == 0 || bytes > r->end - at || r->seq >= APUS_WIRE_SEQ_MAX ||
			  !apus_wire_time_holds((struct apus_wall){r->timestamp.ns + step_ns})))
		return false;
	r->seq += (apus_seq)r->skipped + 1;
	r->timestamp.ns += step_ns;
	r->payload = at;
	r->payload_bytes = bytes;
	return true;
}

#define APUS_WIRE_RUN_MAX 64

/** What differs between the samples of a run. */
struct apus_wire_sample {
	apus_seq seq;
	struct apus_wall timestamp;
	const uint8_t *payload;
	uint32_t payload_bytes;
	enum apus_wire_skip skip; /**< of the sequence numbers since the previous sample */
};

/** Consecutive records of a BATCH, decoded. */
struct apus_wire_records {
	uint32_t count;
	uint32_t payload_bytes;       /**< of all samples */
	uint32_t skips;               /**< a bit for each enum apus_wire_skip that skips a number */
	struct apus_wire_record rest; /**< stands at the last sample */
	struct apus_wire_sample samples[APUS_WIRE_RUN_MAX];
};

/** Decodes the records behind `out->rest`, as many as fit. */
void apus_wire_batch_read(struct apus_wire_records *out);
/** For the parser: checks and counts the records behind `head`, and decodes the first ones. Returns
 *  false if a record is malformed. */
bool apus_wire_batch_check(struct apus_wire_batch *batch, struct apus_wall timestamp,
			   struct apus_wire_records *first_out);

#endif
