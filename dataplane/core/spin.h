/* SPDX-License-Identifier: Apache-2.0 */
/*
 * When a wait for samples polls shared memory before it sleeps.
 *
 * The rule is that of halt polling in Linux: poll for about as long as a sleep would cost, and only while recent waits
 * were that short. A reader of a 1 kHz topic therefore never spins. A spin also fails if it keeps the writer from a
 * shared core, and after each failure twice as many waits pass before the next attempt.
 *
 * The code is pure: apus_dp_worker_spin_for() reads the clock, and polls.
 */
#ifndef APUS_DATAPLANE_CORE_SPIN_H
#define APUS_DATAPLANE_CORE_SPIN_H

#include <stdint.h>

/** A wait is short if it ends within so many spins. It may include its own wake-up, and that of its peer. */
#define APUS_DP_SHORT_SPINS 4
/** The most short waits between two attempts. */
#define APUS_DP_SPIN_BACKOFF_MAX 1023

/** Of one reader or waitset. All zero at first. */
struct apus_dp_spin {
	int32_t waited_ns; /* by the previous wait that found nothing at first; 0: too long */
	uint16_t skips;    /* short waits that pass before the next attempt */
	uint16_t backoff;
};

/** A wait has found nothing. Returns true if it should poll for `spin_ns`. */
static inline bool apus_dp_spin_is_due(struct apus_dp_spin *s, int64_t spin_ns)
{
	if (s->waited_ns == 0 || s->waited_ns >= APUS_DP_SHORT_SPINS * spin_ns)
		return false;
	if (s->skips == 0)
		return true;
	s->skips--;
	return false;
}

/** Notes whether the spin has been answered. */
static inline void apus_dp_spin_note(struct apus_dp_spin *s, bool is_answered)
{
	s->skips = is_answered ? 0 : s->backoff;
	s->backoff = is_answered ? s->backoff / 2 : (2 * s->backoff + 1) & APUS_DP_SPIN_BACKOFF_MAX;
}

/** Such a wait has ended, with or without a sample. */
static inline void apus_dp_spin_end(struct apus_dp_spin *s, bool is_answered, int64_t waited_ns)
{
	s->waited_ns = is_answered && waited_ns < INT32_MAX ? (int32_t)(waited_ns | 1) : 0;
}

#endif
