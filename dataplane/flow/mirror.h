/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Two networks at once (send.paths = 2), after the Parallel Redundancy Protocol (IEC 62439-3).
 *
 * The mirror stands between a worker's output and its queue, and sends each datagram on both networks.
 * A COPY submessage numbers the datagrams of each *flow*: what one worker sends to one socket or group.
 * The merger at the receiver passes on the first copy of each number, in order. So the protocol above
 * sees one network, which loses only what both have lost. The better network therefore sets the pace,
 * and a congested one gets only the copies that its rate allows. All calls need the worker lock.
 */
#ifndef APUS_DATAPLANE_FLOW_MIRROR_H
#define APUS_DATAPLANE_FLOW_MIRROR_H

#include "dataplane/core/context.h"

/** The flow tables are set-associative. A flow that loses its place begins again. */
#define APUS_DP_FLOW_SETS 512
#define APUS_DP_FLOW_WAYS 8
/** About 25 ms of a gigabit link. */
#define APUS_DP_MERGE_BYTES (UINT32_C(4) << 20)

/** A host on both networks. Ports do not count. */
struct apus_dp_twin {
	struct apus_dp_addr key; /* one of `addrs` */
	struct apus_dp_addr addrs[2];
	bool is_used[2];
	bool is_sparse[2]; /* the flag of its COPY submessages */
	uint32_t rates[2]; /* bytes a second that a flow may send there; 0: all */
};

struct apus_dp_mirror {
	struct apus_dp_queue queue; /* first: what the output sends to */
	struct apus_dp_queue *below;
	struct apus_dp_paths *paths;      /* of the same worker */
	const struct apus_dp_twin *twins; /* the owner's; sorted by apus_dp_twin_compare() */
	uint32_t twin_count;
	int16_t interfaces[2]; /* for multicast; -1: that network is down */
	uint32_t last_id;      /* of the newest flow; 0: datagrams get no COPY */
	uint64_t uses;
	struct apus_dp_sent_flow {
		struct apus_dp_addr to;
		uint32_t id, next;
		uint64_t used;
		struct apus_mono paid_until; /* on the network that has a rate */
	} flows[APUS_DP_FLOW_SETS][APUS_DP_FLOW_WAYS];
};

struct apus_dp_held_copy;

struct apus_dp_merger {
	struct apus_dp_worker *worker;
	const struct apus_dp_mirror *mirror; /* of the same worker */
	void (*deliver)(struct apus_dp_worker *worker, const uint8_t *bytes, size_t length,
			const struct apus_dp_addr *from, struct apus_mono now);
	int64_t hold_ns;
	int64_t held_ns; /* how long the datagram has waited that is being delivered */
	struct apus_dp_timer timer;
	uint64_t received[2], first[2], missed[2]; /* datagrams, by the sender's path */
	uint64_t lost;
	uint64_t head, tail; /* running offsets in `ring` */
	struct apus_dp_received_flow {
		struct apus_prefix source;
		uint32_t id, next;
		uint32_t end[2];   /* behind the highest number on each path */
		bool is_silent[2]; /* the path has let a hold time out */
		struct apus_mono moved;
		struct apus_dp_held_copy *first, *last;
	} flows[APUS_DP_FLOW_SETS][APUS_DP_FLOW_WAYS];
	alignas(8) uint8_t ring[APUS_DP_MERGE_BYTES + 2 * 65536];
};

int apus_dp_twin_compare(const void *a, const void *b);
/** Puts a zeroed mirror in front of an output's queue. */
void apus_dp_mirror_attach(struct apus_dp_mirror *mirror, struct apus_dp_out *out);
/** True if datagrams for `to` wait in the backlog of `queue` on every path. One stalled network must
 *  not hold a subflow back. */
bool apus_dp_mirror_is_blocked(const struct apus_dp_mirror *mirror,
			       const struct apus_dp_queue *queue, const struct apus_dp_addr *to);
/** Takes a datagram that begins with a COPY. Returns false if it is next, and the caller interprets it. */
bool apus_dp_merge(struct apus_dp_merger *merger, const struct apus_dp_rx *rx,
		   const struct apus_wire_copy *copy, struct apus_mono now);

#endif
