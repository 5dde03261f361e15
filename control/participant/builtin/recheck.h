/* SPDX-License-Identifier: Apache-2.0 */
/* Turns an instant into an event, for callers that wait on a notifier (<apus/progress.h>). */
#ifndef APUS_CONTROL_PARTICIPANT_BUILTIN_RECHECK_H
#define APUS_CONTROL_PARTICIPANT_BUILTIN_RECHECK_H

#include "base/clock.h"

struct apus_participant;

/** Makes the control thread signal all notifiers by `due`. Only the earliest instant is kept, so a wait
 *  calls this at each step that times out. INT64_MAX does nothing. Takes the participant's lock. */
void apus_ctl_recheck_by(struct apus_participant *p, struct apus_mono due);
/** Returns `next`, or that instant if it is earlier. The control thread calls it under the lock, and
 *  signals the notifiers afterwards. */
struct apus_mono apus_ctl_recheck_turn(struct apus_participant *p, struct apus_mono now,
				       struct apus_mono next);

#endif
