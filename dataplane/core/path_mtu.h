/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The longest datagram that a worker may send to each host.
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

#define APUS_DP_LARGE_BUCKETS 256

struct apus_dp_host_size {
	uint8_t ip[16];
	uint32_t bytes;
};

/** Sizes are UDP payloads. The control plane owns `hosts`. */
struct apus_dp_path_sizes {
	uint32_t usual_bytes, group_bytes, host_count;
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
	/* Long datagrams, by the last byte of the address; then those to groups. */
	_Atomic uint32_t large[APUS_DP_LARGE_BUCKETS + 1];
};

static inline int apus_dp_host_size_compare(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(((struct apus_dp_host_size *)0)->ip));
}

/** The longest UDP payload that reaches an address; UINT32_MAX if paths are not probed. */
static inline uint32_t apus_dp_path_bytes(const struct apus_dp_path_mtu *mtu,
					  const struct apus_dp_addr *to)
{
	const struct apus_dp_path_sizes *s = &mtu->sizes;
	const struct apus_dp_host_size *host;

	if (APUS_LIKELY(!s->host_count))
		return s->usual_bytes;
	if (apus_dp_addr_is_multicast(to))
		return s->group_bytes;
	host = bsearch(to->ip, s->hosts, s->host_count, sizeof(*host), apus_dp_host_size_compare);
	return host ? host->bytes : s->usual_bytes;
}

/** Notes that the size of a path matters, so that the control plane probes it. */
static inline void apus_dp_path_note_large(struct apus_dp_path_mtu *mtu,
					   const struct apus_dp_addr *to)
{
	_Atomic uint32_t *count =
		&mtu->large[apus_dp_addr_is_multicast(to) ? APUS_DP_LARGE_BUCKETS : to->ip[15]];

	/* Relaxed: the count has one writer, and apus_dp_path_large_count() reads nothing with it. */
	atomic_store_explicit(count, atomic_load_explicit(count, memory_order_relaxed) + 1,
			      memory_order_relaxed);
}

/** A number that changes while long datagrams go to a host. Any thread. */
static inline uint32_t apus_dp_path_large_count(const struct apus_dp_path_mtu *mtu,
						const struct apus_dp_addr *host, bool with_groups)
{
	/* Relaxed: see apus_dp_path_note_large(). */
	return atomic_load_explicit(&mtu->large[host->ip[15]], memory_order_relaxed) +
	       with_groups * atomic_load_explicit(&mtu->large[APUS_DP_LARGE_BUCKETS],
						  memory_order_relaxed);
}

#endif
