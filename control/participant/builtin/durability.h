/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether a TRANSIENT or PERSISTENT writer has a durability service. Such a writer
 * keeps its history like a TRANSIENT_LOCAL one, and `apus store` keeps it afterwards.
 * Thread rule: under the control lock.
 */
#ifndef APUS_CONTROL_DURABILITY_H
#define APUS_CONTROL_DURABILITY_H

#include "control/participant/builtin/question.h"
#include "dataplane/writer/stored.h"

/** What the stores have told a writer of a stream. */
struct apus_ctl_answers {
	int64_t conflict;              /* a number that a store has with another sample; 0: none */
	struct apus_mono conflict_due; /* when to ask for that next; 0: the writer is not waiting */
	uint64_t call;                 /* counts the calls of apus_writer_stored_number() */
	struct apus_dp_stores stores;  /* that have answered the last call */
	int64_t number;
};

/** Schedules the search for a store, if the new writer needs one. */
void apus_ctl_durability_expect(struct apus_participant *p, const struct apus_writer *writer);
/** Before a young writer is deleted, gives a store the time to fetch its history. Without the lock. */
void apus_ctl_durability_await(struct apus_participant *p, struct apus_writer *writer);
/** Warns now if the writer needs a store and has none. A participant warns once. */
void apus_ctl_durability_check(struct apus_participant *p, const struct apus_writer *writer);
/** Takes a store's answer to a writer of a stream. */
void apus_ctl_durability_answered(struct apus_writer *writer, const struct apus_ctl_question *q);
/** Runs a search that is due. Returns when the next one is. */
struct apus_mono apus_ctl_durability_poll(struct apus_participant *p, struct apus_mono now);

#endif
