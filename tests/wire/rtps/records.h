/* SPDX-License-Identifier: Apache-2.0 */
/* The DATA and the GAP that a record of a BURST stands for. */
#ifndef APUS_TESTS_WIRE_RTPS_RECORDS_H
#define APUS_TESTS_WIRE_RTPS_RECORDS_H

#include "wire/rtps/burst.h"

static inline struct apus_wire_data record_data(const struct apus_wire_run *run, uint32_t idx)
{
	const struct apus_wire_sample *s = &run->samples[idx];
	struct apus_wire_data data = {run->head.reader, run->head.writer, s->seq,
				      .payload = s->payload, .payload_bytes = s->payload_bytes};

	if (run->head.qos.list)
		data.qos = run->head.qos;
	if (apus_wire_is_original(data.qos.related_seq))
		data.qos.related_seq = apus_wire_original_pack(
			apus_wire_original_seq(data.qos.related_seq) + (s->seq - run->head.seq),
			apus_wire_original_tag(data.qos.related_seq));
	return data;
}

static inline struct apus_wire_gap record_gap(const struct apus_wire_run *run, uint32_t idx)
{
	const struct apus_wire_sample *s = &run->samples[idx];
	const apus_seq start = idx ? s[-1].seq + 1 : run->next;

	return (struct apus_wire_gap){
		.reader = run->head.reader,
		.writer = run->head.writer,
		.start = start,
		.set.base = s->seq,
		.has_filtered_count = s->skip != APUS_WIRE_SKIP_GAP,
		.filtered_count = s->skip == APUS_WIRE_SKIP_FILTERED ? s->seq - start : 0};
}

#endif
