/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The writers of a publisher tell ordered subscribers their *progress*: the group number up to which they have
 * nothing more for a reader. A subscriber that misses some numbers needs that; see reader/order/order.h.
 *
 * A reader on the network gets a PROGRESS submessage, and requests another if that is lost. A reader in shared
 * memory gets a word of its page, and a reader of the same worker asks with a call. A lone write announces at once,
 * and a series of writes at intervals, which grow with the number of writers. All calls need the worker lock.
 */
#ifndef APUS_DATAPLANE_WRITER_PROGRESS_H
#define APUS_DATAPLANE_WRITER_PROGRESS_H

#include "dataplane/writer/writer.h"

/** Returns the group number for the writer's change `seq`, which is about to be written. */
apus_seq apus_dp_progress_number(struct apus_dp_writer *w, apus_seq seq);
/** The writer has applied a snapshot. */
void apus_dp_progress_adopt(struct apus_dp_writer *w, struct apus_mono now);
/** Announces all that is due of the writer's publisher, without waiting for the interval. */
void apus_dp_progress_announce(struct apus_dp_writer *w, struct apus_mono now);
/** The writer's history is full. Sends what the publisher's other writers hold back, because a subscriber
 *  acknowledges nothing that follows those samples. */
void apus_dp_progress_serve_others(struct apus_dp_writer *w, struct apus_mono now);
/** The writer leaves its worker. */
void apus_dp_progress_leave(struct apus_dp_writer *w, struct apus_mono now);
/** Answers a reader's request. Returns false if no such reader is matched. */
bool apus_dp_progress_answer(struct apus_dp_writer *w, const struct apus_guid *reader,
			     struct apus_mono now);
/** The progress for a reader of the same worker; 0 while that reader is behind. */
apus_seq apus_dp_progress_passed_locally(struct apus_dp_writer *w,
					 const struct apus_dp_reader *reader);

#endif
