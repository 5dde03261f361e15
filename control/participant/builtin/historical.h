/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether a reader has the current state (<apus/historical.h>).
 *
 * The control thread asks each matched Apus writer whether the reader has acknowledged its history, and each
 * store whether it has served the reader. For other writers, the first HEARTBEAT marks the end of the history.
 * Thread rule: under the control lock, unless a call says otherwise.
 */
#ifndef APUS_CONTROL_PARTICIPANT_BUILTIN_HISTORICAL_H
#define APUS_CONTROL_PARTICIPANT_BUILTIN_HISTORICAL_H

#include <apus/historical.h>

#include "control/participant/builtin/question.h"

/** Begins to follow a reader. Returns an enum apus_historical_state, or an error. Takes the lock. */
int apus_ctl_historical_follow(struct apus_reader *r);
void apus_ctl_historical_forget(struct apus_reader *r);
void apus_ctl_historical_answered(struct apus_reader *r, const struct apus_ctl_question *q);
/** Asks what is due, and updates the statuses. Returns when to call again. */
struct apus_mono apus_ctl_historical_poll(struct apus_participant *p, struct apus_mono now);
/** A watch list is about to announce this count of additions. Takes the lock. */
void apus_ctl_historical_expect(struct apus_reader *r, uint64_t additions);

#endif
