/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How a participant recovers at its memory budget.
 *
 * Pools keep their free buffers until a charge does not fit. The thread that charges then trims the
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
};

/** The `reclaim` callback of a participant's budget. */
void apus_ctl_reclaim_memory(struct apus_budget *budget);
/** Lets readers try refused samples again. Returns when to call it next. The caller holds the
 *  participant's lock, and no worker lock. */
struct apus_mono apus_ctl_reclaim_retry(struct apus_participant *p, struct apus_mono now);

#endif
