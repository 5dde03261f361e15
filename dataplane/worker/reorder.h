/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The order in which a worker interprets datagrams. A best-effort reader drops a sample that comes
 * late, or after its match, so two events make the worker put datagrams aside (core/spool.h).
 *
 * A skip. Unicast and multicast arrive through different sockets. When a writer has moved from one route
 * to the other, the earlier samples may still wait in the other socket. A submessage that would make a
 * best-effort reader skip samples therefore waits, with all that follows it on its route. The worker
 * reads the other route until the gap is closed or that route is empty. A sample in order never waits.
 *
 * A departure. The control thread must deliver a writer's last samples before it ends the match, but a
 * socket is read only from its front. The thread therefore moves the whole queue to the spool, and *sifts*
 * it: only the matches that end get their submessages. The others get theirs from later polls.
 *
 * A worker empties its spool before it reads the queue again. All calls need the worker lock.
 */
#ifndef APUS_DATAPLANE_WORKER_REORDER_H
#define APUS_DATAPLANE_WORKER_REORDER_H

#include "dataplane/core/context.h"

/** One attempt to interpret a datagram. */
struct apus_dp_pass {
	uint32_t offset; /* of the first submessage to interpret; afterwards, of one that waits */
	uint64_t serial; /* the spool's number for the datagram */
	bool is_sift, may_wait;
	/* Results: the match in which a submessage would skip samples, or NULL, and its number. */
	const struct apus_dp_reader_state *waits_for;
	apus_seq seq;
};

/** True if a datagram that skips samples should wait for the other route. */
static inline bool apus_dp_reorder_may_wait(const struct apus_dp_spool *spool, struct apus_mono now)
{
	return spool->has_groups && !apus_mono_before(now, spool->paused_until);
}

/** Spools an unsealed datagram that is interpreted up to `offset`. A full spool first interprets older ones. */
void apus_dp_reorder_put_aside(struct apus_dp_worker *worker, const struct apus_dp_rx *rx,
			       uint32_t offset, struct apus_mono now);
/** Interprets a slice of up to `most` spooled datagrams, and returns how many. */
int apus_dp_reorder(struct apus_dp_worker *worker, int most, struct apus_mono now);

/* ---- for the control thread ---- */

/** Prepares a worker for a best-effort reader in a multicast group. Returns 0 or APUS_ENOMEM. */
int apus_dp_reorder_expect_groups(struct apus_dp_worker *worker);
/** Marks a match for the next sift. Returns false if the worker has no such match on the network. */
bool apus_dp_reorder_mark(struct apus_dp_worker *worker, const struct apus_guid *writer,
			  struct apus_eid reader);
/** Moves a burst of each route to the spool, which may allocate. Returns false if the queue was empty. */
bool apus_dp_reorder_collect(struct apus_dp_worker *worker, struct apus_mono now);
/** Gives the marked matches their submessages from the spool. */
void apus_dp_reorder_sift(struct apus_dp_worker *worker, struct apus_mono now);

/* ---- interpret.c ---- */

/** Interprets and releases `n` received datagrams. `was_busy`: they are over half of those asked for. */
void apus_dp_worker_interpret_burst(struct apus_dp_worker *w, const struct apus_dp_rx *rx, int n,
				    bool was_busy, struct apus_mono now);

/** Returns the datagram to interpret in place of a received one, or NULL if there is none. */
const struct apus_dp_rx *apus_dp_worker_unseal(struct apus_dp_worker *worker,
					       const struct apus_dp_rx *rx);
/** Interprets an unsealed datagram as far as `pass` allows. */
void apus_dp_worker_interpret(struct apus_dp_worker *worker, const struct apus_dp_rx *rx,
			      struct apus_dp_pass *pass, struct apus_mono now);

#endif
