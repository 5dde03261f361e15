/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of this folder call of each other, under the control lock; see durability.h. */
#ifndef APUS_CONTROL_DURABILITY_INTERNAL_H
#define APUS_CONTROL_DURABILITY_INTERNAL_H

#include "control/participant/durability/durability.h"

/** Takes a store's answer to a writer of a stream. */
void apus_ctl_durability_answered(struct apus_writer *writer, const struct apus_ctl_question *q);

/** As apus_ctl_historical_follow(), without its checks. */
int apus_ctl_historical_begin(struct apus_reader *r);
void apus_ctl_historical_answered(struct apus_reader *r, const struct apus_ctl_message *answer);
/** Asks what is due, and updates the statuses. Returns when to call again. */
struct apus_mono apus_ctl_historical_poll(struct apus_participant *p, struct apus_mono now);

/** Answers APUS_CTL_WHAT_IS_HELD. */
void apus_ctl_received_answer(struct apus_reader *r, struct apus_ctl_question q);
void apus_ctl_received_answered(struct apus_writer *feed, const struct apus_ctl_message *answer);

#endif
