/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a transport gives the plain UDP ports of <apus/udp.h>.
 *
 * A *net* is one worker's access to the kernel's sockets, or to one DPDK port. All UDP ports of the worker share it, so
 * one poll and one descriptor serve them, however many they are. A UDP port has a *queue* on each net that it uses. Its
 * datagrams wait there. A *stream* is what the port receives at one destination: a group, or its own UDP port.
 *
 * All calls need the worker lock, except `open` and `measure`.
 */
#ifndef APUS_DATAPLANE_IO_PLAIN_H
#define APUS_DATAPLANE_IO_PLAIN_H

#include "dataplane/io/sockaddr.h"

/** Most datagrams of one receive. */
#define APUS_DP_PLAIN_BURST 64

struct apus_dp_plain_stream {
	struct apus_dp_addr to;     /* a group; or no address, and the UDP port */
	struct apus_dp_addr source; /* family 0: any */
	int32_t group_idx;          /* negative: it is no group */
	/* Written under the worker lock, by the receiving thread. */
	struct apus_counter datagrams, received_ns;
	/* Datagrams that found a queue full. Relaxed everywhere: it publishes nothing. */
	_Atomic uint64_t dropped;
};

/** A received datagram. */
struct apus_dp_plain_rx {
	union apus_dp_sockaddr from;
	int32_t group_idx; /* left to the caller */
	struct apus_dp_plain_stream *stream;
	const uint8_t *bytes;
	int64_t received_ns; /* 0: now */
	uint32_t length;
};

/** The interfaces of a stream. On a DPDK port there is one, whose `ifindex` is the index of its VLAN. */
struct apus_dp_plain_links {
	const struct apus_dp_netif *at;
	uint32_t count;
	bool is_named; /* the application has chosen it, so unicast keeps to it too */
};

/** The state of a queue, for its statistics. */
struct apus_dp_plain_usage {
	uint64_t waiting_bytes;
	uint64_t missed; /* frames that found the NIC's ring full since the queue was opened */
};

struct apus_dp_plain_queue {
	struct apus_dp_plain_net *net;
	/** Set by the owner. A poll or a receive of the net calls it when datagrams have come. */
	void (*on_arrival)(struct apus_dp_plain_queue *queue);
	void *owner;
};

struct apus_dp_plain_ops {
	/** Finds the queues that have got datagrams. Returns 0 if it is worth sleeping. */
	int (*poll)(struct apus_dp_plain_net *net, struct apus_mono now);
	/** A descriptor that is readable when a poll is due, or APUS_EIO. */
	int (*fd)(struct apus_dp_plain_net *net);
	/** Its queues are closed. Needs no lock. */
	void (*destroy)(struct apus_dp_plain_net *net);

	/** Opens a queue for `length` datagrams of one frame, or of the default size with 0. */
	int (*open)(struct apus_dp_plain_net *net, uint32_t length, char *why, size_t why_bytes,
		    struct apus_dp_plain_queue **queue_out);
	/** Its streams are unbound. */
	void (*close)(struct apus_dp_plain_queue *queue);
	/** Starts to receive a stream. A UDP port of 0 becomes a free one. With sockets, a further call
	 *  moves the stream to other interfaces. After an error, `unbind` removes what is left. */
	int (*bind)(struct apus_dp_plain_queue *queue, struct apus_dp_plain_stream *stream,
		    struct apus_dp_plain_links links, char *why, size_t why_bytes);
	/** Ends that, if it has begun, and discards the stream's waiting datagrams. */
	void (*unbind)(struct apus_dp_plain_queue *queue, struct apus_dp_plain_stream *stream);

	/** Takes the last datagrams back, and lends up to `max`. It polls the net if `polls` is set and none
	 *  is known to wait. */
	uint32_t (*receive)(struct apus_dp_plain_queue *queue, bool polls, uint32_t max,
			    struct apus_dp_plain_rx *out);
	/** True if a datagram is known to wait. */
	bool (*has_datagram)(struct apus_dp_plain_queue *queue);
	/** Sends from the unicast stream. Returns 0, APUS_EAGAIN or APUS_EIO. */
	int (*send)(struct apus_dp_plain_queue *queue, const struct apus_dp_addr *to,
		    struct iovec payload);
	/** Brings the streams' `dropped` up to date. Any thread, but not beside `bind` or `unbind`. */
	void (*measure)(struct apus_dp_plain_queue *queue, struct apus_dp_plain_usage *sum);
};

struct apus_dp_plain_net {
	const struct apus_dp_plain_ops *ops;
};

/** Opens a net on the kernel's sockets. It has the kind, interfaces and socket options of `config`.
 *  Returns 0, APUS_ENOMEM, APUS_ENOTSUP or APUS_EIO, with a sentence in `why`. */
int apus_dp_plain_sockets_open(const struct apus_dp_queue_config *config, char *why,
			       size_t why_bytes, struct apus_dp_plain_net **net_out);

#endif
