/* SPDX-License-Identifier: Apache-2.0 */
/* The DATA and the GAP that a record of a BATCH stands for. */
#ifndef APUS_TESTS_WIRE_RTPS_UNBATCH_H
#define APUS_TESTS_WIRE_RTPS_UNBATCH_H

#include "wire/rtps/batch.h"

static inline struct apus_wire_data apus_wire_batch_data(const struct apus_wire_batch *batch,
							 struct apus_wire_record record)
{
	struct apus_wire_data data = batch->head;

	if (apus_wire_is_original(data.qos.related_seq))
		data.qos.related_seq = apus_wire_original_pack(
			apus_wire_original_seq(data.qos.related_seq) + (record.seq - data.seq),
			apus_wire_original_tag(data.qos.related_seq));
	data.seq = record.seq;
	data.payload = record.payload;
	data.payload_bytes = record.payload_bytes;
	return data;
}

static inline struct apus_wire_gap apus_wire_batch_gap(const struct apus_wire_batch *batch,
						       struct apus_wire_record record)
{
	return (struct apus_wire_gap){
		.reader = batch->head.reader,
		.writer = batch->head.writer,
		.start = record.seq - record.skipped,
		.set.base = record.seq,
		.has_filtered_count = record.skip != APUS_WIRE_SKIP_GAP,
		.filtered_count = record.skip == APUS_WIRE_SKIP_FILTERED ? record.skipped : 0};
}

#endif
