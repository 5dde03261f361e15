/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Plain UDP ports on the kernel's sockets: plain.c receives and sends, and plain_bind.c opens the sockets.
 *
 * Each stream has a socket, in which its datagrams wait. All sockets of a worker are in one edge-triggered epoll set. A
 * socket that the set has reported stays in its queue's ready list until a read has emptied it. So quiet sockets cost
 * nothing, and a socket that the application leaves full keeps no thread awake.
 */
#ifndef APUS_DATAPLANE_IO_UDP_PLAIN_H
#define APUS_DATAPLANE_IO_UDP_PLAIN_H

#include "dataplane/io/plain.h"
#include "dataplane/io/udp/open.h"

/** Interfaces on which one socket joins its group; the default of net.ipv4.igmp_max_memberships. */
#define APUS_DP_PLAIN_SOCKET_LINKS 20

struct apus_dp_plain_socket {
	int fd;
	bool is_listed;
	bool is_reported;     /* by epoll since the last read, so it has a datagram */
	uint8_t guess;        /* headers to offer at the next read */
	uint64_t reported_in; /* this poll of the net */
	struct apus_dp_plain_stream *stream;
	struct apus_dp_plain_sockets *queue;
	struct apus_dp_plain_socket *next_ready, *next;
	uint32_t drops; /* the kernel's count when it was last read */
	uint32_t link_count;
	uint32_t links[APUS_DP_PLAIN_SOCKET_LINKS];
};

/** A queue. */
struct apus_dp_plain_sockets {
	struct apus_dp_plain_queue base;
	struct apus_dp_plain_socket *first_ready, *last_ready;
	struct apus_dp_plain_socket *latest; /* the one that was read last, or any */
	struct apus_dp_plain_socket *all, *sender;
	uint8_t receives;
	uint32_t length;  /* as opened */
	uint8_t *buffers; /* one for each datagram of a burst */
};

/** A net. */
struct apus_dp_plain_kernel {
	struct apus_dp_plain_net base;
	int epoll_fd;
	uint64_t polls;
	struct apus_dp_udp *ring; /* io_uring watches the epoll set; or NULL */
	bool has_warned_of_busy_poll;
	struct mmsghdr headers[APUS_DP_PLAIN_BURST];
	struct iovec parts[APUS_DP_PLAIN_BURST];
	alignas(struct cmsghdr) uint8_t controls[APUS_DP_PLAIN_BURST][APUS_DP_TIMESTAMP_BYTES];
	struct apus_dp_queue_config config;
};

static inline struct apus_dp_plain_sockets *apus_dp_plain_sockets_of(struct apus_dp_plain_queue *q)
{
	return (struct apus_dp_plain_sockets *)q;
}

static inline struct apus_dp_plain_kernel *apus_dp_plain_kernel_of(struct apus_dp_plain_net *net)
{
	return (struct apus_dp_plain_kernel *)net;
}

/** The operations of the same names. */
int apus_dp_plain_sockets_bind(struct apus_dp_plain_queue *queue,
			       struct apus_dp_plain_stream *stream,
			       struct apus_dp_plain_links links, char *why, size_t why_bytes);
void apus_dp_plain_sockets_unbind(struct apus_dp_plain_queue *queue,
				  struct apus_dp_plain_stream *stream);
void apus_dp_plain_sockets_measure(struct apus_dp_plain_queue *queue,
				   struct apus_dp_plain_usage *sum);

#endif
