/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The writer of a replier (APUS_DP_WRITES_REPLIES).
 *
 * The related identity of a reply is its address: one reader, or else all readers of that
 * participant. A sample without an identity is for every reader. The other readers are not touched,
 * and learn of the numbers between their own replies from the GAP in front of the next one.
 *
 * Each address is an instance of the history: the client's *share*. A share is released by its own
 * readers' acknowledgements alone. A reply is *parked* while none of its readers is matched.
 * A recorder gets every reply too.
 * All calls need the worker lock.
 */
#ifndef APUS_DATAPLANE_WRITER_REPLIES_H
#define APUS_DATAPLANE_WRITER_REPLIES_H

#include "dataplane/writer/writer.h"

/** True if a reader that a reply with this related GUID would go to is matched. */
bool apus_dp_replies_can_reach(const struct apus_dp_writer *w, const struct apus_guid *related);
/** True if a sample is addressed to a reader. */
bool apus_dp_reply_is_for(const struct apus_dp_entry *e, const struct apus_dp_writer_state *s);
/** Returns the share that a new sample belongs to, APUS_EAGAIN if there is no room, or APUS_ENOMEM. */
int apus_dp_replies_prepare(struct apus_dp_writer *w, const struct apus_dp_marks *marks,
			    struct apus_mono now);
/** As apus_dp_writer_select_inline(). */
void apus_dp_replies_select(struct apus_dp_writer *w, uint32_t slot);
/** The first number that concerns a reader that is being matched. */
apus_seq apus_dp_replies_first_for(const struct apus_dp_writer *w, const struct apus_guid *reader);
/** Releases the replies that a reader has acknowledged. */
void apus_dp_replies_acked(struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			   struct apus_mono now);
/** Releases what no reader needs, in all shares. */
void apus_dp_replies_sweep(struct apus_dp_writer *w, struct apus_mono now);
/**
 * A write has found no room. If the share in its way belongs to another client and has not moved for
 * `patience_ns`, this drops that share's oldest reply and returns true. Otherwise it lowers
 * `*deadline` to the end of that patience, so that a stuck client is waited for only once.
 */
bool apus_dp_replies_make_way(struct apus_dp_writer *w, int64_t patience_ns,
			      struct apus_mono *deadline, struct apus_mono now);

#endif
