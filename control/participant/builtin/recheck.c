/* SPDX-License-Identifier: Apache-2.0 */
/* The instant that a wait has asked for; see recheck.h. */
#include "control/participant/builtin/recheck.h"

#include "control/participant/builtin/builtin.h"

void apus_ctl_recheck_by(struct apus_participant *p, struct apus_mono due)
{
	struct apus_mono *earliest = &p->builtin->recheck_due;

	pthread_mutex_lock(&p->lock);
	if (due.ns < (earliest->ns ? earliest->ns : INT64_MAX)) {
		*earliest = due;
		apus_dp_worker_wake(p->control);
	}
	pthread_mutex_unlock(&p->lock);
}

struct apus_mono apus_ctl_recheck_turn(struct apus_participant *p, struct apus_mono now,
				       struct apus_mono next)
{
	struct apus_mono *due = &p->builtin->recheck_due;

	if (!apus_mono_before(now, *due))
		due->ns = 0;
	return due->ns && apus_mono_before(*due, next) ? *due : next;
}
