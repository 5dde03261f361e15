/* SPDX-License-Identifier: Apache-2.0 */
/*
 * While a take finds the history empty, storing and taking a routine sample (run.h) would leave the history as
 * it was. Such a sample bypasses the history: as a loan (shm/express.h), or as a value (values.h).
 */
#ifndef APUS_DATAPLANE_READER_BYPASS_H
#define APUS_DATAPLANE_READER_BYPASS_H

#include "dataplane/reader/run.h"

/** With any other step, every sample goes through the history. */
#define APUS_DP_BYPASS_STEPS                                                                       \
	(APUS_DP_STEP_KEY | APUS_DP_STEP_FILTER | APUS_DP_STEP_OWNERSHIP | APUS_DP_STEP_DEADLINE | \
	 APUS_DP_STEP_LIFESPAN)

/** True if the samples of an instance (may be NULL) are routine, and a take has nothing to report about it. */
static APUS_ALWAYS_INLINE bool apus_dp_may_bypass(const struct apus_dp_instances *t,
						  const struct apus_dp_instance *i, uint32_t bit,
						  uint32_t slot, uint32_t steps)
{
	return APUS_LIKELY(i) && APUS_LIKELY(!i->view_new) &&
	       apus_dp_is_routine(t, i, bit, slot, steps);
}

/** Describes such a sample, with ranks of 0. */
static APUS_ALWAYS_INLINE void apus_dp_bypass_describe(const struct apus_dp_reader_state *s,
						       const struct apus_dp_instance *i,
						       apus_seq seq, struct apus_wall source_time,
						       struct apus_mono received,
						       struct apus_sample_info *info)
{
	const struct apus_dp_inbox *inbox = &s->reader->inbox;

	apus_dp_info_clear(info);
	info->writer = s->guid;
	info->seq = seq;
	info->source_time_ns = source_time.ns;
	info->reception_time_ns = received.ns;
	info->instance = apus_dp_history_handle(i);
	info->instance_state = APUS_STATE_ALIVE;
	info->valid_data = true;
	info->filter_generation = inbox->filter_generation;
	if (APUS_UNLIKELY(i->is_reborn)) {
		const struct apus_dp_generations generations =
			apus_dp_instance_generations(&inbox->history.instances, i);

		info->disposed_generation_count = generations.disposed;
		info->no_writers_generation_count = generations.no_writers;
	}
}

/** Books such samples of a writer as stored and taken. */
static APUS_ALWAYS_INLINE void apus_dp_bypass_book(struct apus_dp_reader *r,
						   struct apus_dp_peer *peer, uint32_t count,
						   struct apus_mono now)
{
	apus_dp_admit_renew(&r->inbox, peer, now);
	r->inbox.counters.available += count;
	apus_counter_add(&r->counters.results[APUS_DP_STORED], count);
	r->has_taken = true;
}

#endif
