/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How a participant gives memory back.
 *
 * The control thread frees the chunks of large pools that have been unused for a whole period. It holds
 * a worker's lock for one slice of buffers at a time, and unmaps without that lock.
 *
 * When a charge does not fit the budget, the thread that charges trims the
 * pools of all workers that it can lock without waiting. A reader that has refused a sample would
 * try again only when its own application takes one, so the control thread also retries for it, as
 * long as charges keep failing.
 */
#ifndef APUS_CONTROL_PARTICIPANT_RECLAIM_H
#define APUS_CONTROL_PARTICIPANT_RECLAIM_H

#include "base/budget.h"
#include "base/clock.h"

struct apus_participant;

/* All atomic accesses are relaxed: the fields only decide when to try, and publish nothing. */
struct apus_ctl_reclaim {
	_Atomic int64_t paused_until_ns; /* after a search that found nothing */
	_Atomic bool is_short;           /* a charge has not fitted since the last retry */
	struct apus_mono retry_due;      /* under the participant's lock */
	struct apus_mono idle_due; /* the next search for unused chunks; under that lock too */
};

/** Sets the budgets up from the settings and the control group's limit. */
void apus_ctl_reclaim_open(struct apus_participant *p);
/** Frees memory that has been unused for a while. Returns when to call it next. The caller holds the
 *  participant's lock, and no worker lock. */
struct apus_mono apus_ctl_reclaim_idle(struct apus_participant *p, struct apus_mono now);

/** The `reclaim` callback of a participant's budget. */
void apus_ctl_reclaim_memory(struct apus_budget *budget);
/** Lets readers try refused samples again. Returns when to call it next. The caller holds the
 *  participant's lock, and no worker lock. */
struct apus_mono apus_ctl_reclaim_retry(struct apus_participant *p, struct apus_mono now);

#endif
