/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether a thread that may be busy all the time is better off with SCHED_FIFO (sched(7)). Where
 * other tasks share its core it would starve them; where the kernel throttles real-time threads it
 * would stand still for part of each period.
 *
 * Creation time only; any thread.
 */
#ifndef APUS_DATAPLANE_IO_REALTIME_H
#define APUS_DATAPLANE_IO_REALTIME_H

/** NULL if it is, on that core (-1: any); else why not, a static text. root: where /proc and /sys
 *  are, "" for this host's. What cannot be read speaks against it. */
const char *apus_dp_realtime_objection(const char *root, int core);

#endif
