/* SPDX-License-Identifier: Apache-2.0 */
/*
 * BURST: small samples of one or more writers in one vendor submessage. It means exactly what the INFO_TS,
 * DATA and GAP submessages mean that it replaces.
 *
 * A BURST consists of *runs*, each with consecutive samples of one writer. It has the layout of a little-endian DATA,
 * which describes the first run. The payload is a marker, and then one *record* for each sample:
 *
 *	bits 0-9	length of the sample in words, at least 1
 *	bits 10-11	enum apus_wire_skip: what the numbers are that this sample skips
 *	bits 12-15	how many it skips; 15: a uint32 follows
 *	bits 16-31	signed nanoseconds since the sample before, or since INFO_TS; -32768: an int32 follows
 *	the sample, with its encapsulation header, so that a reader uses it where it lies
 *
 * Each further run has a *head* in front of its records:
 *
 *	bits 0-15	0, or APUS_WIRE_HEAD_HAS_QOS
 *	bits 16-31	bits 32-47 of the first sequence number
 *	the reader's and the writer's entity id, the low word of that number, and the inline QoS if there is any
 *
 * Inline QoS holds for all samples of its run, except that an original sequence number advances with the writer's.
 *
 * DDS Security protects a BURST as a DATA of its first writer, so a secured participant sends and accepts only
 * one run in each. It may protect the payload and not the submessage id. The marker is no valid encapsulation,
 * so the payload of a DATA cannot pass for that of a BURST, nor the reverse.
 */
#ifndef APUS_WIRE_RTPS_BURST_H
#define APUS_WIRE_RTPS_BURST_H

#include "wire/bytes.h"
#include "wire/rtps/message.h"

#define APUS_WIRE_BURST_MARKER     0x0000a180u
#define APUS_WIRE_RECORD_BYTES_MAX 4092u
#define APUS_WIRE_RECORD_LONG_SKIP 15u
#define APUS_WIRE_RECORD_LONG_STEP INT16_MIN
#define APUS_WIRE_HEAD_BYTES       16 /* up to the inline QoS */
#define APUS_WIRE_HEAD_HAS_QOS     0x400u

enum apus_wire_skip {
	APUS_WIRE_SKIP_NO_GAP,   /**< they are merely not in this run */
	APUS_WIRE_SKIP_GAP,      /**< a GAP without a filtered count */
	APUS_WIRE_SKIP_FILTERED, /**< a GAP of filtered samples */
	APUS_WIRE_SKIP_GONE,     /**< a GAP with a filtered count of 0 */
};

/** A BURST is decoded in *parts* of up to so many samples and runs. A longer run goes on in the next part. */
#define APUS_WIRE_RUN_MAX   64
#define APUS_WIRE_PART_RUNS 32

/** What differs between the samples of a run. */
struct apus_wire_sample {
	apus_seq seq;
	struct apus_wall timestamp;
	const uint8_t *payload;
	uint32_t payload_bytes;
	enum apus_wire_skip skip; /**< of the sequence numbers since the previous sample */
};

/** A run, or its share of a part. */
struct apus_wire_run {
	const struct apus_wire_sample *samples;
	apus_seq next;          /**< the first sample's number, or the first number that it skips */
	uint32_t count;         /**< at least 1 */
	uint32_t payload_bytes; /**< of all samples */
	uint32_t skips;         /**< a bit for each enum apus_wire_skip that skips a number */
	uint32_t offset;        /**< of its first record in the payload of the BURST */
	/** As in a DATA with the run's first number, but the payload is not a sample's. If `qos.list` is NULL, the rest
	 *  of `qos` is not set. */
	struct apus_wire_data head;
};

/** The present part of a BURST. */
struct apus_wire_part {
	uint32_t run_count, sample_count;
	const uint8_t *begin, *rest, *end; /**< of the payload */
	struct apus_wire_sample samples[APUS_WIRE_RUN_MAX];
	struct apus_wire_run runs[APUS_WIRE_PART_RUNS];
};

/** Decodes the first part of a BURST, whose time is that of the INFO_TS in force. Returns false if that part is malformed. */
bool apus_wire_part_first(const struct apus_wire_burst *burst, struct apus_wall timestamp,
			  struct apus_wire_part *part_out);
/** Replaces a part by the next one. Returns false at the end, and if that part is malformed. Every pass checks the
 *  bounds, because another process may be able to change a receive buffer. */
bool apus_wire_part_next(struct apus_wire_part *part);

/** For the parser: checks and counts the samples behind `head`, and decodes the first part. Returns false if
 *  anything is malformed. */
bool apus_wire_burst_check(struct apus_wire_burst *burst, struct apus_wall timestamp,
			   struct apus_wire_part *first_out);

#endif
