/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One ring for all readers of a writer that want the same small samples and keep up with them. A
 * cell in each reader's own ring costs the writer two cache lines a reader; here it pays for them
 * once, and no reader is served later than another.
 *
 * It is a detour of a match's own ring, not a second route. A SWITCH descriptor there sends the
 * reader to a position of the broadcast ring; a SWITCH in the broadcast ring sends all its
 * followers back. So each reader sees one sequence, and looks at one ring at a time:
 *
 *     own ring     1 2 3 SWITCH                 8 9 …
 *     broadcast                 4 5 6 7 SWITCH
 *
 * Whatever is not the same for all ends the detour: a sample in a slot, the end of a set, an
 * assertion, a new snapshot, a reader so slow that the ring is full. The last cell is kept for that
 * SWITCH. A slow, stopped or hostile reader thus costs the others the saving, and nothing else.
 *
 * A best-effort reader must lose what it would lose in its own ring, the oldest beyond that ring's
 * capacity. So nothing is displaced here. It is sent here only while its own ring is empty, and at
 * the end of the detour it is *recalled*: what it has not taken moves to its own ring, which then
 * is as if there had been no detour. It holds no cell here afterwards, even if it stands still.
 * One write pays for that copy, so the detour ends when such a reader lags, before the ring is full.
 *
 * Invariants: a member is an end whose reader may still read the broadcast ring, and no cell from
 * its head on is overwritten, even if its match has ended. Followers are members that have not been
 * sent back: without a filter, given all up to `last`. All under the writer's turn.
 */
#ifndef APUS_DATAPLANE_SHM_BROADCAST_H
#define APUS_DATAPLANE_SHM_BROADCAST_H

#include "dataplane/core/shm_match.h"

/** A writer's broadcast ring; private memory. Control makes it and keeps it as long as any end. */
struct apus_dp_shm_broadcast {
	struct apus_shm_ring_writer ring; /* its head is the lowest of the members' */
	struct apus_dp_shm_out *members;
	apus_seq last;      /* the number of its newest sample */
	apus_seq invite_at; /* readers are asked to follow when this number has been sent */
	uint64_t recall_at; /* the tail at which a best-effort follower may be too far behind */
	bool is_followed;
};

/** Prepares it over zeroed shared memory, of the same sizes as the rings of its ends. */
void apus_dp_shm_broadcast_init(struct apus_dp_shm_broadcast *b, struct apus_shm_ring_out *out,
				uint32_t capacity, uint32_t inline_bytes);
/** Looks how far the members have come, and returns how many samples there is room for. */
uint32_t apus_dp_shm_broadcast_room(struct apus_dp_shm_broadcast *b);
/** True if there is room for one; mostly without that look. */
bool apus_dp_shm_broadcast_has_room(struct apus_dp_shm_broadcast *b);
/** True if an end is done with its last detour and, if it displaces, with its own ring. */
bool apus_dp_shm_broadcast_may_join(struct apus_dp_shm_out *end);
/** Has such an end follow, if its own ring has a cell for saying so. It must have been given all
 *  that the writer has sent. */
void apus_dp_shm_broadcast_join(struct apus_dp_shm_out *end);
/** Moves the followers' `before` behind what was put, and wakes those that sleep. */
void apus_dp_shm_broadcast_publish(struct apus_dp_shm_broadcast *b);
/** Sends the followers back to their own rings, if there are any. NULL is allowed. */
void apus_dp_shm_broadcast_dismiss(struct apus_dp_shm_broadcast *b);
/** The number before the oldest that a member has yet to take there; INT64_MAX if there is none. */
apus_seq apus_dp_shm_broadcast_admitted(struct apus_dp_shm_out *end);
/** A member's reader looks at the ring no more. */
void apus_dp_shm_broadcast_leave(struct apus_dp_shm_out *end);

#endif
