/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Plain UDP ports on a DPDK port (dataplane/io/plain.h). plain.c moves their datagrams, and plain_bind.c keeps the
 * table that finds their streams.
 *
 * The application may leave a queue full for any time. So the holder of a pair's claim copies each datagram into a
 * ring of bytes, and the frame or the reassembly buffer is free at once. A full ring costs DDS and other ports nothing.
 *
 * A net polls, sleeps and sends through one struct apus_dpdk_queue, which has no UDP port of its own.
 */
#ifndef APUS_DPDK_PLAIN_H
#define APUS_DPDK_PLAIN_H

#include "dataplane/io/dpdk/port.h"
#include "dataplane/io/plain.h"

/** The datagrams from one pair. Offsets are in bytes, and the ring is empty if they are equal. */
struct apus_dpdk_plain_ring {
	uint8_t *memory;
	APUS_CACHE_ALIGNED _Atomic uint32_t tail; /* T: the claim's; the end of what is written */
	APUS_CACHE_ALIGNED _Atomic uint32_t
		head;  /* H: the owner's; the end of what is given back */
	uint32_t read; /* the owner's; the end of what is lent */
};

struct apus_dpdk_plain_queue {
	struct apus_dp_plain_queue base;
	uint32_t ring_bytes, ring_count, next_ring;
	struct apus_dpdk_binding *sender;
	uint64_t missed_before;
	/* N: it is in the net's list of arrivals, or about to be. */
	APUS_CACHE_ALIGNED _Atomic bool is_announced;
	struct apus_dpdk_plain_queue *next_arrived;
	struct apus_dpdk_plain_ring rings[];
};

struct apus_dpdk_plain_net {
	struct apus_dp_plain_net base;
	struct apus_dpdk_queue *queue;
	uint32_t default_bytes;
	/* L: the queues that other threads have filled. */
	_Atomic(struct apus_dpdk_plain_queue *) arrived;
};

/** A stream on one VLAN. The port's table is read under any claim, and changed under all. */
struct apus_dpdk_binding {
	struct apus_dpdk_binding *next;
	struct apus_dp_plain_stream *stream;
	struct apus_dpdk_plain_queue *queue;
	uint8_t link;
};

static inline struct apus_dpdk_plain_net *
apus_dpdk_plain_net_of(const struct apus_dpdk_plain_queue *q)
{
	return (struct apus_dpdk_plain_net *)q->base.net;
}

/** The list of the table that has the streams to this destination, among others. */
static inline struct apus_dpdk_binding **apus_dpdk_bindings_of(struct apus_dp_port *port,
							       const struct apus_dp_addr *to)
{
	uint32_t low;

	memcpy(&low, to->ip + 12, sizeof(low));
	return &port->bindings[(be32toh(low) * 0x9e3779b1u + to->port * 0x85ebca6bu) >>
			       (32 - APUS_DPDK_BINDING_BITS)];
}

/** Marks a stream's waiting datagrams as discarded, once it is out of the table. */
void apus_dpdk_plain_discard(struct apus_dpdk_plain_queue *q,
			     const struct apus_dp_plain_stream *stream);

/** The operations of the same names. */
int apus_dpdk_plain_bind(struct apus_dp_plain_queue *queue, struct apus_dp_plain_stream *stream,
			 struct apus_dp_plain_links links, char *why, size_t why_bytes);
void apus_dpdk_plain_unbind(struct apus_dp_plain_queue *queue, struct apus_dp_plain_stream *stream);

#endif
