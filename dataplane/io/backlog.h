/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The send backlog of a queue: datagrams that a full socket or ring has refused wait here, in
 * order, in one list for each destination host. A host whose list is empty is sent to directly, so
 * a slow destination delays only its own datagrams. A DPDK port also refuses datagrams while it
 * resolves their host's MAC.
 *
 * A datagram is dropped (and counted as tx_dropped) only if its destination is overloaded:
 *
 *   - the destination holds as much memory as is still free, which leaves room for the others;
 *   - its oldest datagram has waited for APUS_DP_BACKLOG_DELAY_NS; or
 *   - the queue has accepted nothing for it for five times as long. That empties its list.
 *
 * After a drop, the host's new datagrams are dropped until its list is empty. Dropping single ones
 * would spoil every large sample.
 *
 * All calls are serialised with those on the queue.
 */
#ifndef APUS_DATAPLANE_IO_BACKLOG_H
#define APUS_DATAPLANE_IO_BACKLOG_H

#include "base/budget.h"
#include "dataplane/io/transport.h"

#define APUS_DP_BACKLOG_DELAY_NS APUS_NS_PER_SEC

struct apus_dp_backlog_config {
	size_t max_bytes;
	bool preallocate;           /* allocate max_bytes now, and nothing later */
	struct apus_budget *budget; /* charged for what is allocated later; may be NULL */
	/* Called when datagrams begin to wait. The owner then calls apus_dp_backlog_resume() at
	 * apus_dp_backlog_retry_at(), for as long as queue->is_backlogged. May be NULL. */
	void (*on_waiting)(void *user);
	void *user;
};

/** Gives a queue a backlog, which apus_dp_backlog_detach() frees. Returns 0 or APUS_ENOMEM. */
int apus_dp_backlog_attach(struct apus_dp_queue *queue,
			   const struct apus_dp_backlog_config *config);
/** Frees the backlog and what waits in it. NULL, and a queue without a backlog, are allowed. */
void apus_dp_backlog_detach(struct apus_dp_queue *queue);

/** Sends what waits, as far as the queue accepts it. Returns the number of datagrams sent. */
int apus_dp_backlog_resume(struct apus_dp_queue *queue);
/** When to try again, which is after `now`. The slower the link, the longer the pause. */
struct apus_mono apus_dp_backlog_retry_at(const struct apus_dp_queue *queue, struct apus_mono now);

/** For a queue with ops->confirm that has results outstanding: has its owner call
 *  apus_dp_backlog_resume() until they are in. */
void apus_dp_backlog_watch(struct apus_dp_queue *queue);
/** For the same queues, from any of their operations: adds a refused datagram to its host's list. */
void apus_dp_backlog_keep(struct apus_dp_queue *queue, const struct apus_dp_tx *tx);

/** What datagrams have in common that leave by the same way: a host, or a group and an interface. */
static inline struct apus_dp_addr apus_dp_route_of(const struct apus_dp_tx *tx)
{
	struct apus_dp_addr route = tx->to;

	route.marks &= APUS_DP_DSCP_MASK;
	route.port = apus_dp_addr_is_multicast(&route) && tx->interface_idx > 0
			     ? (uint16_t)tx->interface_idx
			     : 0;
	return route;
}

/** True if datagrams wait on the route of `tx`. */
bool apus_dp_backlog_holds(const struct apus_dp_queue *queue, const struct apus_dp_tx *tx);
/** True if datagrams wait for the host or group of `to`, on any interface. */
bool apus_dp_backlog_is_waiting(const struct apus_dp_queue *queue, const struct apus_dp_addr *to);
/** True if a datagram still waits that was refused at `time` or earlier. */
bool apus_dp_backlog_reaches_back(const struct apus_dp_queue *queue, struct apus_mono time);

#endif
