/* SPDX-License-Identifier: Apache-2.0 */
/*
 * When a reader lets a shared-memory writer get ahead (temporal slipping).
 *
 * A reader that keeps up with a writer at full speed reads the cache lines that the writer needs next.
 * Each write then waits for the other core, which can halve the rate. A reader that stays a burst behind
 * disturbs no write, but gets its samples some microseconds later. So it tries that only at a very high
 * rate, and goes on only while the writer is clearly faster for it. After each failed trial it waits
 * twice as long for the next. A writer that its application paces therefore keeps its latency.
 *
 * The code is pure: the caller reads the clock, and waits.
 */
#ifndef APUS_DATAPLANE_CORE_SLIP_H
#define APUS_DATAPLANE_CORE_SLIP_H

#include "base/clock.h"

/** The reader waits until so many records are there: a burst, and what it prefetches. */
#define APUS_DP_SLIP_RECORDS 80
/** The rate is measured over windows of at least so many records. */
#define APUS_DP_SLIP_WINDOW 512
/** A log with more time between its records is left alone. */
#define APUS_DP_SLIP_PERIOD_NS 300
/** After so many windows of slipping, the rate without it is measured again. */
#define APUS_DP_SLIP_WINDOWS 64
/** The most windows between two trials. */
#define APUS_DP_SLIP_BACKOFF_MAX 1023

/** All zero at first. */
struct apus_dp_slip {
	struct apus_mono since; /* the present window has begun then, … */
	uint64_t position;      /* … and here */
	uint16_t period_ns;     /* between two records, which slipping has to beat; 0: it is off */
	uint16_t windows;       /* that it may go on, or else that must pass before a trial */
	uint16_t backoff;
};

/** Slipping has not paid, or a wait has timed out. */
static inline void apus_dp_slip_fail(struct apus_dp_slip *s)
{
	s->period_ns = 0;
	s->windows = s->backoff;
	s->backoff = (2 * s->backoff + 1) & APUS_DP_SLIP_BACKOFF_MAX;
}

/** True if the next call would do nothing. */
static inline bool apus_dp_slip_is_idle(const struct apus_dp_slip *s, uint64_t position)
{
	return !s->period_ns && position - s->position < APUS_DP_SLIP_WINDOW;
}

/** Notes the reader's position. Returns how long it should wait for the records at most; often 0. */
static inline int64_t apus_dp_slip_wait_ns(struct apus_dp_slip *s, uint64_t position,
					   struct apus_mono now)
{
	if (position - s->position >= APUS_DP_SLIP_WINDOW) {
		const uint64_t period_ns =
			(uint64_t)(now.ns - s->since.ns) / (position - s->position);

		s->since = now;
		s->position = position;
		if (s->period_ns && period_ns > s->period_ns) {
			apus_dp_slip_fail(s);
		} else if (s->period_ns) {
			s->backoff /= 2;
			if (--s->windows == 0)
				s->period_ns = 0;
		} else if (s->windows) {
			s->windows--;
		} else if (period_ns <= APUS_DP_SLIP_PERIOD_NS) {
			s->period_ns = (uint16_t)(period_ns * 15 / 16);
			s->windows = APUS_DP_SLIP_WINDOWS;
		}
	}
	return (int64_t)s->period_ns * APUS_DP_SLIP_RECORDS * 5 / 4;
}

#endif
