/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How an application thread waits for a match, an acknowledgement or room without polling.
 *
 * The thread joins the worker's list of sleepers with a summary of the state that it has seen. Each
 * holder of the worker lock compares that summary before it releases the lock, and wakes the thread
 * if the state has changed. So the code that changes the state needs to know nothing of sleepers.
 *
 * A driven worker has no thread, so its sleepers also watch its inputs and timers, and poll it.
 */
#ifndef APUS_DATAPLANE_WORKER_SLEEPER_H
#define APUS_DATAPLANE_WORKER_SLEEPER_H

#include "dataplane/core/context.h"

#include <poll.h>

/** One call that waits. The caller sets the first three fields, and zeroes the others. */
struct apus_dp_wait {
	struct apus_dp_worker *worker;
	struct apus_dp_writer *writer; /* its progress ends a sleep too; may be NULL */
	bool never_polls;              /* for the control worker, which only its thread may poll */
	bool has_seen;
	uint64_t seen;
};

/**
 * Sleeps until `until`, or until the control plane or the writer may have changed since the previous
 * call. The first call returns at once, so `while (!condition) apus_dp_wait(...)` misses no change.
 * The caller holds no lock. This is a cancellation point.
 */
void apus_dp_wait(struct apus_dp_wait *wait, struct apus_mono until);
/** The same for a caller that holds the worker lock, which is released for the sleep. */
void apus_dp_wait_locked(struct apus_dp_wait *wait, struct apus_mono until);
/** Ends those sleeps after a change in the control plane. The control thread calls it without a worker lock, and
 *  again at the time that it returns. */
struct apus_mono apus_dp_worker_announce(struct apus_dp_worker *worker, struct apus_mono now);

/* --- the parts of a sleep, for callers with descriptors of their own; under the worker lock ---- */

/** A sleeping thread. The caller sets the first four fields, and zeroes the others. */
struct apus_dp_sleeper {
	struct apus_dp_worker *worker;
	const struct apus_dp_wait *wait; /* NULL: the owner of `fd` reports what is awaited */
	int fd;                          /* the eventfd that wakes the thread */
	struct apus_mono until;
	bool is_woken;
	bool drives; /* it watches the inputs and timers of a driven worker */
	struct apus_dp_sleeper *next;
};

/** Descriptors that a sleeper watches beside its own. */
#define APUS_DP_SLEEPER_FDS 2

/** Polls a driven worker for about the time that an answer takes. Returns true if there was work. */
bool apus_dp_worker_spin(struct apus_dp_worker *worker);
/** Registers a sleeper, and may bring its `until` forward. */
void apus_dp_sleeper_begin(struct apus_dp_sleeper *sleeper,
			   struct pollfd fds_out[APUS_DP_SLEEPER_FDS]);
/** Registers a sleeper without a thread, or renews it. Its eventfd is signalled where apus_dp_wait()
 *  would return. `wait` is the sleeper's own, and never polls. */
void apus_dp_sleeper_rearm(struct apus_dp_sleeper *sleeper, struct apus_dp_wait *wait);
/** Unregisters the sleeper. */
void apus_dp_sleeper_end(struct apus_dp_sleeper *sleeper);
/** Begins with an eventfd of its own, sleeps without the lock, and ends. A readable `other_fd` ends
 *  the sleep too; it may be negative. */
void apus_dp_sleeper_sleep(struct apus_dp_sleeper *sleeper, int other_fd);
/** ppoll() until an instant. The caller holds no lock. */
void apus_dp_poll_until(struct pollfd *fds, nfds_t count, struct apus_mono until);
/** Wakes the sleepers that have a reason to go on. */
void apus_dp_worker_wake_sleepers(struct apus_dp_worker *worker);

#endif
