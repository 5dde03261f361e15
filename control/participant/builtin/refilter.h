/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The moment at which a reader's new filter takes effect at its writers.
 *
 * The writers' participant holds back its acknowledgement of the reader's SEDP record until it has
 * published the filter and the match's route, and its writers have repeated the current values of added
 * keys. So the reader's participant needs to wait for that acknowledgement only.
 */
#ifndef APUS_CONTROL_PARTICIPANT_BUILTIN_REFILTER_H
#define APUS_CONTROL_PARTICIPANT_BUILTIN_REFILTER_H

#include "control/participant/core/participant.h"

/** How often a reader has added keys to its watch list. NULL gives 0. */
uint64_t apus_ctl_refilter_additions(const struct apus_ctl_endpoint *reader);
/** A reader's filter may have changed. `additions` is from before. Needs both locks of the control thread. */
void apus_ctl_refilter_begin(struct apus_participant *p, const struct apus_ctl_endpoint *reader,
			     uint64_t additions);
/** A writer's matches are published. A reader whose lease has expired here may have kept its match, and then
 *  asks for no history, so the writer repeats the values of all its keys. Needs the participant's lock. */
void apus_ctl_refilter_note_matches(struct apus_participant *p,
				    const struct apus_ctl_endpoint *writer);
/** Goes on once snapshots are published. Returns when to call again. Needs the participant's lock only. */
struct apus_mono apus_ctl_refilter_turn(struct apus_participant *p, struct apus_mono now);
/** Returns 0 if all writers and stores have the current filter, else APUS_ETIMEDOUT. The caller holds no lock. */
int apus_ctl_refilter_poll(const struct apus_reader *r);
void apus_ctl_refilter_close(struct apus_participant *p);
/** True while a writer has yet to write current values for a reader. Under the control lock. */
bool apus_ctl_refilter_owes(const struct apus_participant *p, const struct apus_guid *writer,
			    const struct apus_guid *reader);

#endif
