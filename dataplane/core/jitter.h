/* SPDX-License-Identifier: Apache-2.0 */
/* The longest gap between a loop's polls, and its longest poll, in the present interval and the one before. */
#ifndef APUS_DATAPLANE_CORE_JITTER_H
#define APUS_DATAPLANE_CORE_JITTER_H

#include "base/atomics.h"
#include "base/clock.h"

#define APUS_DP_JITTER_INTERVAL_NS (5 * APUS_NS_PER_SEC)

struct apus_dp_peak {
	struct apus_counter shown_ns; /* of both intervals */
	int64_t present_ns;
};

/** Zero-initialise. All calls need the worker lock. */
struct apus_dp_jitter {
	struct apus_dp_peak gap, poll;
	struct apus_mono ended; /* the latest poll; INT64_MAX: its thread has slept since */
	struct apus_mono interval_end;
};

static APUS_ALWAYS_INLINE void apus_dp_peak_note(struct apus_dp_peak *peak, int64_t ns)
{
	if (APUS_LIKELY(ns <= peak->present_ns))
		return;
	peak->present_ns = ns;
	if ((uint64_t)ns > apus_counter_get(&peak->shown_ns))
		apus_counter_set(&peak->shown_ns, (uint64_t)ns);
}

static inline void apus_dp_peak_renew(struct apus_dp_peak *peak, bool was_recent)
{
	apus_counter_set(&peak->shown_ns, was_recent ? (uint64_t)peak->present_ns : 0);
	peak->present_ns = 0;
}

/** A sleep is no gap. */
static inline void apus_dp_jitter_rest(struct apus_dp_jitter *j)
{
	j->ended.ns = INT64_MAX;
}

static APUS_ALWAYS_INLINE void apus_dp_jitter_note(struct apus_dp_jitter *j, struct apus_mono began,
						   struct apus_mono ended)
{
	if (APUS_UNLIKELY(!apus_mono_before(began, j->interval_end))) {
		const bool was_recent = began.ns - j->interval_end.ns < APUS_DP_JITTER_INTERVAL_NS;

		if (!j->interval_end.ns)
			apus_dp_jitter_rest(j);
		apus_dp_peak_renew(&j->gap, was_recent);
		apus_dp_peak_renew(&j->poll, was_recent);
		j->interval_end = apus_mono_add(began, APUS_DP_JITTER_INTERVAL_NS);
	}
	apus_dp_peak_note(&j->gap, began.ns - j->ended.ns);
	apus_dp_peak_note(&j->poll, ended.ns - began.ns);
	j->ended = ended;
}

/** A wait that polls the worker begins, which ends the gap before it. */
static inline void apus_dp_jitter_begin_wait(struct apus_dp_jitter *j, struct apus_mono now)
{
	apus_dp_jitter_note(j, now, now);
	apus_dp_jitter_rest(j);
}

/** A gap begins where a wait ends, unless a poll has come meanwhile. */
static inline void apus_dp_jitter_end_wait(struct apus_dp_jitter *j, struct apus_mono now)
{
	if (j->ended.ns == INT64_MAX)
		j->ended = now;
}

#endif
