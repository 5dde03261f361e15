/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The history of a TRANSIENT or PERSISTENT writer. With KEEP_ALL it would fill for good, so it gives up
 * the old samples that enough stores have, unless it must wait for a reader that lacks them. Each instance
 * keeps its last sample.
 *
 * With KEEP_LAST an unregister must not replace a value that the stores lack. It becomes an *extra* sample beyond
 * the depth, which the next change of the instance replaces. The calls need the worker lock.
 */
#ifndef APUS_DATAPLANE_WRITER_STORED_H
#define APUS_DATAPLANE_WRITER_STORED_H

#include "dataplane/core/store_set.h"
#include "dataplane/writer/writer.h"

/** What a history without a declared length keeps for late joiners and stores. */
#define APUS_DP_KEPT_SAMPLES 262144
#define APUS_DP_KEPT_BYTES   ((uint64_t)64 << 20)

/** True if a sample is not stored yet, and the writer must keep it for the stores. */
bool apus_dp_writer_owes_stores(struct apus_dp_writer *w, apus_seq seq);
/** Whether as many stores as the writer needs have confirmed everything up to `seq`. */
bool apus_dp_writer_is_stored(struct apus_dp_writer *w, apus_seq seq);
/** See apus_writer_commit_point(). It returns the errors without a message. */
int64_t apus_dp_writer_commit_point(struct apus_dp_writer *w);
/** The history may forget the unregistered instances that end at or below this number. */
apus_seq apus_dp_writer_evictable(struct apus_dp_writer *w);
/** Notes a sample that is about to enter the history. */
void apus_dp_writer_note_stored(struct apus_dp_writer *w, struct apus_dp_entry *e);
/** True if a change that has just been appended is to be extra. Notes the loss if there is no room for that. */
bool apus_dp_writer_keeps_value(struct apus_dp_writer *w, const struct apus_dp_entry *e);
/** Drops one sample of a full history, for a write to that instance. Returns false if none may go. */
bool apus_dp_writer_shed_stored(struct apus_dp_writer *w, uint32_t instance_idx);

#endif
