/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `apus perf --split`: where a sample's time went.
 *
 *   write --sender--> handed to the transport --wire--> reception time --receiver--> take
 *
 * A sample cannot contain the time at which it leaves. So a later sample carries that time at the
 * start of its data, and the subscriber remembers recent samples until then.
 */
#ifndef APUS_TOOLS_PERF_SPLIT_H
#define APUS_TOOLS_PERF_SPLIT_H

#include <apus/observe.h>

#include <stdatomic.h>

#include "toolkit/common/histogram.h"

/** The bytes of a sample's data that this needs. */
#define SPLIT_BYTES 24
/** The samples that both sides remember. */
#define SPLIT_WINDOW 65536

struct split {
	uint32_t host; /**< the same for processes that share a clock */

	/* The publisher: a ring from the thread that transmits to the thread that writes. */
	struct apus_guid writer;
	int64_t last_seq;
	_Atomic uint32_t head, tail;
	struct {
		int64_t seq, time_ns;
	} departures[SPLIT_WINDOW];

	/* The subscriber. */
	struct split_arrival {
		struct apus_guid writer;
		int64_t seq, written_ns, received_ns;
	} arrivals[SPLIT_WINDOW];
	struct histogram sender, wire, receiver;
	bool has_two_clocks;
	bool is_skewed; /**< a sample seems to have arrived before it left, so `wire` is wrong */
};

/** `writer` is NULL for a subscriber. Returns NULL without memory. Call free() after the participant has ended. */
struct split *split_create(struct apus_participant *participant, struct apus_writer *writer);
/** Fills the first SPLIT_BYTES of the next sample's data. */
void split_describe(struct split *split, uint8_t *data_out);
/** Measures a sample that was taken at `taken_ns`, on the monotonic clock. */
void split_measure(struct split *split, const struct apus_sample *sample, int64_t taken_ns);
/** Says which clocks were used: as lines, or as a member of a JSON object. */
void split_print_clocks(const struct split *split, struct apus_participant *participant, bool json);

#endif
