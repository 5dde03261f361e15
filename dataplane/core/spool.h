/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Copies of datagrams that a worker has received and not yet interpreted; worker/reorder.h says when.
 *
 * The spool has one list for unicast and one for multicast, each in the order of reception. Its memory
 * comes in chunks, and only the control thread allocates or frees them. All calls need the worker lock.
 */
#ifndef APUS_DATAPLANE_CORE_SPOOL_H
#define APUS_DATAPLANE_CORE_SPOOL_H

#include "dataplane/core/wheel.h"
#include "dataplane/io/transport.h"

struct apus_dp_spool_chunk;

struct apus_dp_spooled {
	struct apus_dp_spooled *next;
	struct apus_dp_rx rx;
	uint64_t serial;      /* orders the datagrams of both lists */
	uint32_t offset;      /* the submessages before this offset have been interpreted */
	uint32_t sift_offset; /* the same for the present sift */
};

struct apus_dp_spool_list {
	struct apus_dp_spooled *first, *last;
	struct apus_dp_spool_chunk *first_chunk, *last_chunk;
	uint64_t in_order_end; /* no datagram with a lower serial can overtake another */
};

/** All zero is an empty spool without memory. */
struct apus_dp_spool {
	uint32_t count;  /* of datagrams */
	bool has_groups; /* the queue may deliver unicast and multicast in the wrong order */
	uint64_t next_serial;
	struct apus_dp_spool_list lists[2]; /* unicast, multicast */
	struct apus_dp_spool_chunk *spare;
	uint32_t chunk_count, kept_count;
	size_t overtaken_bytes;        /* received while a datagram has waited for the other list */
	struct apus_mono paused_until; /* no datagram waits before this time */
	struct apus_dp_timer timer;
};

/** Allocates the chunks that a worker with multicast groups keeps. Returns false without memory. */
bool apus_dp_spool_reserve(struct apus_dp_spool *spool, bool is_lazy);
/** Adds a spare chunk, unless the spool has max_bytes already or memory is short. */
bool apus_dp_spool_grow(struct apus_dp_spool *spool, size_t max_bytes);
/** Frees the spare chunks that are not reserved. Returns true if further ones are still in use. */
bool apus_dp_spool_trim(struct apus_dp_spool *spool);
/** Frees all memory, and drops the datagrams. */
void apus_dp_spool_fini(struct apus_dp_spool *spool);

/** Appends a copy of a datagram to its list. Returns NULL if no chunk has room. */
struct apus_dp_spooled *apus_dp_spool_append(struct apus_dp_spool *spool,
					     const struct apus_dp_rx *rx);
/** Removes the first datagram of a list. */
void apus_dp_spool_pop(struct apus_dp_spool *spool, struct apus_dp_spool_list *list);

#endif
