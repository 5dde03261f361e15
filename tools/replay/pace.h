/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Maps recorded times to the monotonic clock, and waits for them.
 *
 * Recorded time stands still during a pause, and during any stall of over 0.1 s: Ctrl-Z, a frozen container, or a
 * reader that holds up a write. So no stall is made up for by a burst. One thread uses a pace.
 */
#ifndef APUS_TOOLS_REPLAY_PACE_H
#define APUS_TOOLS_REPLAY_PACE_H

#include "toolkit/common/session.h"

/** Zero-initialise, then set the first two fields. */
struct pace {
	struct session *session;
	int64_t rate_billionths;    /**< 0: as fast as possible */
	int64_t start_ns, first_ns; /* a monotonic time, and the recorded time that it stands for */
	int64_t awake_ns;           /* monotonic: the latest sign of life */
	int64_t polled_ns;          /* monotonic: the latest check for keys and signals */
	bool is_paused;
	bool is_stepping; /* the next sample is due in spite of the pause */
};

/** The present moment stands for this recorded time. */
void pace_start(struct pace *pace, int64_t time_ns);
/** Waits until a recorded time is due, a key steps to the next sample at `sample_ns`, or a signal asks for the end. */
void pace_wait(struct pace *pace, int64_t time_ns, int64_t sample_ns);
/** The recorded time of the present moment, but at most `limit_ns`. */
int64_t pace_time(const struct pace *pace, int64_t limit_ns);

/** A sample has been published. */
static inline void pace_end_step(struct pace *pace)
{
	pace->is_stepping = false;
}

#endif
