/* SPDX-License-Identifier: Apache-2.0 */
/* Writes one datagram with each of Apus's own submessages to stdout, for check_dissector.py. */
#include "wire/rtps/burst_out.h"

#include <stdio.h>

static const struct apus_eid reader = {0x107}, writer = {0x202};

/* Samples 10, 11, 14 and 100 of a store, with a GAP in front of the third. Then sample 7 of another writer. */
static void put_burst(struct apus_wire_builder *b)
{
	static const struct apus_guid origin = {{9}};
	static const int64_t seqs[] = {10, 11, 14, 100}, times_ns[] = {5, 6, -1, 1000000007};
	const struct apus_wire_data_out other = {
		reader, {0x302}, 7, (const uint8_t[8]){0, 1, 0, 0, 4}, 8};
	struct apus_wire_burst_out open = {0};

	for (uint8_t i = 0; i < 4; i++) {
		const struct apus_wall time = {1000 * APUS_NS_PER_SEC + times_ns[i]};
		const struct apus_wire_data_out data = {
			reader,
			writer,
			seqs[i],
			(const uint8_t[]){0, 1, 0, 0, i, 0, 0, 0},
			8,
			.qos = &(const struct apus_wire_inline_out){
				.related_guid = &origin,
				.related_seq = apus_wire_original_pack(seqs[i] + 500, 1)}};

		if (i == 0 && (apus_wire_info_ts(b, time) ||
			       apus_wire_burst_open(&open, b, data, time, b->capacity)))
			return;
		apus_wire_burst_add(&open, data.seq,
				    i == 2 ? APUS_WIRE_SKIP_FILTERED : APUS_WIRE_SKIP_NO_GAP, time,
				    data.payload, data.payload_bytes);
	}
	if (apus_wire_burst_begin_run(&open, &other, open.timestamp))
		apus_wire_burst_add(&open, other.seq, APUS_WIRE_SKIP_NO_GAP,
				    (struct apus_wall){open.timestamp.ns - 2}, other.payload,
				    other.payload_bytes);
	apus_wire_burst_commit(&open, b);
}

int main(void)
{
	uint8_t bytes[1472], ranges[2 * APUS_WIRE_RANGE_BYTES];
	struct apus_wire_acknack ack = {reader, writer, {1}, .has_report = true, .room = 33};
	struct apus_wire_builder b;

	apus_wire_begin(&b, bytes, sizeof(bytes), &(struct apus_prefix){{1}});
	apus_wire_copy_store(bytes + b.length, &(struct apus_wire_copy){21, 22, 1, true});
	b.length += APUS_WIRE_COPY_BYTES;
	apus_wire_range_store(ranges, 0, (struct apus_wire_range){41, 0, 2});
	apus_wire_range_store(ranges, 1, (struct apus_wire_range){44, 3, 4});
	ack.report = (struct apus_wire_report){{51, 52, 53}, 54, 55, 56, true, 2, ranges};
	apus_wire_acknack(&b, &ack);
	apus_wire_ping(&b, &(struct apus_wire_ping){reader, writer, {61, 62, 63}, 64, 65});
	apus_wire_probe(&b, &(struct apus_wire_probe){reader, writer, 5000000000, true});
	apus_wire_progress(&b, &(struct apus_wire_progress){reader, writer, 81, 82, true});
	apus_wire_tally(&b,
			&(struct apus_wire_tally){reader, writer, 75, 74, 73, {7}, true, 72, 71});
	put_burst(&b);
	return fwrite(bytes, b.length, 1, stdout) != 1;
}
