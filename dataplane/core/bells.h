/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Doorbells that writes leave to the worker thread.
 *
 * The kernel's work for each sleeping reader costs microseconds, however the calls are combined. A write that
 * finds many of them rings one doorbell and queues the others. The worker thread rings those without the worker
 * lock. The readers' ready bits are set already, so a reader that wakes for another reason finds its samples.
 */
#ifndef APUS_DATAPLANE_CORE_BELLS_H
#define APUS_DATAPLANE_CORE_BELLS_H

#include "base/lock.h"

/** A write rings so many itself, because waking the worker thread has a cost too. */
#define APUS_DP_BELLS_OWN    3
#define APUS_DP_BELLS_QUEUED 256

struct apus_dp_worker;

/** The holder of the worker lock adds descriptors, and the holder of `lock` takes them. */
struct apus_dp_bells {
	struct apus_lock lock;
	_Atomic uint32_t head, tail;
	_Atomic bool is_away; /* the worker thread runs the application's code, or has ended */
	int fds[APUS_DP_BELLS_QUEUED];
};

/** Rings one or more doorbells, or has the worker thread do so. Needs the worker lock. */
void apus_dp_bells_ring(struct apus_dp_worker *worker, const int *fds, uint32_t count);
/** Rings what is queued. When the call returns, the descriptors that were queued may be closed. Any thread. */
void apus_dp_bells_finish(struct apus_dp_bells *bells);
/** While the worker thread is away, writes ring all doorbells themselves. */
void apus_dp_bells_set_away(struct apus_dp_bells *bells, bool is_away);
/** True if the calling thread must not rely on an earlier write having rung: it is a real-time thread, and
 *  that doorbell may still wait for a thread of lower priority. */
bool apus_dp_bells_must_repeat(void);

#endif
