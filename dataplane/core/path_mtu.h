/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The datagrams that a worker may send to each host: how long they may be, and whether they may be ECN-capable.
 *
 * RTPS lets a writer have only one fragment size (RTPS 2.5 §8.4.14.1.1), but paths differ and change.
 * So each fragment of the writer consists of `piece_count` pieces that fit any path. On the wire the
 * pieces are the fragments, and a DATA_FRAG has as many of them as its path carries.
 *
 * Under the worker lock, unless a function says otherwise.
 */
#ifndef APUS_DATAPLANE_CORE_PATH_MTU_H
#define APUS_DATAPLANE_CORE_PATH_MTU_H

#include "dataplane/io/transport.h"

#include <stdlib.h>

#define APUS_DP_DEMAND_BUCKETS 256

/** What a datagram can ask of a path that not every path gives. */
enum apus_dp_demand { APUS_DP_DEMAND_SIZE, APUS_DP_DEMAND_ECN, APUS_DP_DEMAND_KINDS };

struct apus_dp_host_size {
	uint8_t ip[16];
	uint32_t bytes;
	enum apus_dp_ecn ecn;
};

/** Sizes are UDP payloads. The control plane owns `hosts`. */
struct apus_dp_path_sizes {
	struct apus_dp_host_size usual, group;
	uint32_t host_count;
	struct apus_dp_host_size *hosts; /* those that differ from the usual, sorted */
};

struct apus_dp_path_mtu {
	uint32_t piece_bytes; /* UINT32_MAX: fragments are not divided, and all paths are alike */
	uint32_t piece_count; /* in a fragment */
	uint32_t added_bytes; /* to a packed datagram, by DDS Security and for two networks */
	uint32_t head_bytes;  /* all that surrounds a payload and its inline QoS */
	uint32_t
		extra_bytes; /* running total: the overhead of further pieces, less those left out */
	uint32_t first_piece; /* during a repair: the reader has the earlier pieces of the sample */
	struct apus_dp_path_sizes sizes;
	/* Demands, by the last byte of the address; then those for groups. */
	_Atomic uint32_t demands[APUS_DP_DEMAND_KINDS][APUS_DP_DEMAND_BUCKETS + 1];
};

static inline int apus_dp_host_size_compare(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(((struct apus_dp_host_size *)0)->ip));
}

/** What the path to an address carries. */
static inline const struct apus_dp_host_size *apus_dp_path_host(const struct apus_dp_path_mtu *mtu,
								const struct apus_dp_addr *to)
{
	const struct apus_dp_path_sizes *s = &mtu->sizes;
	const struct apus_dp_host_size *host;

	if (APUS_LIKELY(!s->host_count))
		return &s->usual;
	if (apus_dp_addr_is_multicast(to))
		return &s->group;
	host = bsearch(to->ip, s->hosts, s->host_count, sizeof(*host), apus_dp_host_size_compare);
	return host ? host : &s->usual;
}

/** The longest UDP payload that reaches an address; UINT32_MAX if paths are not probed. */
static inline uint32_t apus_dp_path_bytes(const struct apus_dp_path_mtu *mtu,
					  const struct apus_dp_addr *to)
{
	return apus_dp_path_host(mtu, to)->bytes;
}

/** Notes that a property of a path matters, so that the control plane probes it. */
static inline void apus_dp_path_note_demand(struct apus_dp_path_mtu *mtu, enum apus_dp_demand kind,
					    const struct apus_dp_addr *to)
{
	_Atomic uint32_t *count =
		&mtu->demands[kind]
			     [apus_dp_addr_is_multicast(to) ? APUS_DP_DEMAND_BUCKETS : to->ip[15]];

	/* Relaxed: the count has one writer, and apus_dp_path_demands() reads nothing with it. */
	atomic_store_explicit(count, atomic_load_explicit(count, memory_order_relaxed) + 1,
			      memory_order_relaxed);
}

/** A number that changes while datagrams with such a demand go to a host. Any thread. */
static inline uint32_t apus_dp_path_demands(const struct apus_dp_path_mtu *mtu,
					    enum apus_dp_demand kind,
					    const struct apus_dp_addr *host, bool with_groups)
{
	const _Atomic uint32_t *counts = mtu->demands[kind];

	/* Relaxed: see apus_dp_path_note_demand(). */
	return atomic_load_explicit(&counts[host->ip[15]], memory_order_relaxed) +
	       with_groups *
		       atomic_load_explicit(&counts[APUS_DP_DEMAND_BUCKETS], memory_order_relaxed);
}

#endif
