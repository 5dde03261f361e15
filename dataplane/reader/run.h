/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Receiving consecutive samples of one writer together, in stages: all keys, then all instances, then
 * admission. The cache misses of a stage overlap, and what the samples share is tested once.
 *
 * A sample is *routine* if it passes the filter, has not expired, and its instance is alive, current, and
 * registered and owned by the writer. Of the steps of admission (rhc/steps.h) only the limits can then
 * stop it. A run of routine samples goes straight to a running take if storing it would change nothing.
 */
#ifndef APUS_DATAPLANE_READER_RUN_H
#define APUS_DATAPLANE_READER_RUN_H

#include "dataplane/reader/receive.h"

#define APUS_DP_RUN_MAX 64

/** Samples with data and without inline QoS, each copied into a slot. */
struct apus_dp_sample_run {
	uint32_t count;
	bool has_passed;  /* the writer has applied the reader's filter to all of them */
	bool is_in_order; /* the reader is a queue, so later samples cannot change these */
	struct apus_dp_run_item {
		apus_seq seq;
		struct apus_wall source_time;
		struct apus_dp_slot *slot;
		uint64_t position; /* the route's */
		/* The rest belongs to run.c. */
		struct apus_key_words key_words;
		struct apus_mono expires_at; /* with the step LIFESPAN */
		uint32_t key_bytes, hash;
		uint32_t instance_idx; /* APUS_DP_NONE: the sample is not routine */
		uint8_t filter_word;
	} items[APUS_DP_RUN_MAX];
};

/** Admits a run, and takes its slots over. `taker` is NULL unless the run may bypass the history.
 *  Returns the count, or the index of the first sample that a reliable reader has refused. */
uint32_t apus_dp_reader_receive_run(struct apus_dp_reader_state *s, struct apus_dp_sample_run *run,
				    struct apus_dp_taker *taker, struct apus_dp_batch *batch);

/** Releases the slots from an index on. */
static inline void apus_dp_run_drop(struct apus_dp_reader *r, struct apus_dp_sample_run *run,
				    uint32_t from)
{
	while (run->count > from)
		apus_dp_slot_release(r, run->items[--run->count].slot);
}

#endif
