/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Log times that ignore steps of the wall clock. They continue the wall clock of the recording's
 * start, so a replay has the true intervals. Slewing moves the wall clock and the monotonic clock
 * alike, so only a step changes their difference. The caller serialises all calls.
 */
#ifndef APUS_TOOLS_RECORD_STEADY_H
#define APUS_TOOLS_RECORD_STEADY_H

#include <stdint.h>

struct steady_clock {
	int64_t start_ns,
		start_offset_ns; /* the wall clock at the start, and its lead on the monotonic */
	int64_t lead_ns;         /**< see steady_lead(); the next field starts with its negative */
	int64_t stepped_ns;      /**< the sum of the steps so far */
	int64_t checked_ns,
		latest_ns; /* the last time that caused a check, and a bound from that check */
};

void steady_init(struct steady_clock *clock);
/** Puts all log times ahead of the wall clock. Call it before any is read. */
void steady_lead(struct steady_clock *clock, int64_t lead_ns);
/** The log time now. Any thread, also during other calls. */
int64_t steady_now(const struct steady_clock *clock);
/** The log time of a recent time on the wall clock. */
int64_t steady_time(struct steady_clock *clock, int64_t wall_ns);

#endif
