/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the two kinds of UDP queue share: the sockets themselves, the burst sender, and receiving
 * into a pool of buffers by plain calls. Internal to dataplane/io.
 *
 *   udp.c     opens and closes sockets
 *   groups.c  joins and leaves multicast groups
 *   send.c    turns a burst of gathers into message headers and UDP_SEGMENT runs, and sends them
 *   lanes.c   sockets of their own for hosts that find the send buffer full
 *   short_queue.c  keeps the kernel's queue of a lane short
 *   socket.c  the sockets kind, and receiving by recvmmsg for both
 *   plain.h   the files of plain UDP ports
 *   uring.h   the files of the io_uring kind
 *
 * Everything is under the turn (see transport.h); nothing here is atomic but the counters.
 */
#ifndef APUS_DATAPLANE_IO_UDP_H
#define APUS_DATAPLANE_IO_UDP_H

#include "dataplane/io/backlog.h"
#include "dataplane/io/members.h"
#include "dataplane/io/route.h"
#include "dataplane/io/sockaddr.h"
#include "dataplane/io/udp/timestamps.h"

#include <netinet/in.h>
#include <pthread.h>

/* Socket 0 is unicast. A place fits the socket_idx of a datagram. */
#define APUS_DP_UDP_SOCKET_MAX 256

/* Kernel limits of one UDP_SEGMENT send: 64 pieces, and one IP datagram before they are cut. */
#define APUS_DP_SEGMENT_MAX       64
#define APUS_DP_SEGMENT_RUN_BYTES 65400

/* How long a blocking call would poll the NIC. */
#define APUS_DP_BUSY_POLL_US 50

/* Control data of a receive: UDP_GRO and a timestamp. */
#define APUS_DP_UDP_RX_CONTROL_BYTES (CMSG_SPACE(sizeof(int)) + APUS_DP_TIMESTAMP_BYTES)

/* Control data of a send: an interface, the DSCP and UDP_SEGMENT. */
#define APUS_DP_UDP_CONTROL_BYTES                                           \
	(CMSG_SPACE(sizeof(struct in6_pktinfo)) + CMSG_SPACE(sizeof(int)) + \
	 CMSG_SPACE(sizeof(uint16_t)))

/* With 20 memberships a socket, so many more sockets cover APUS_DP_NETIF_MAX links. */
#define APUS_DP_UDP_HOLDER_MAX 3

/* Hosts whose route refuses to segment that are known at once. */
#define APUS_DP_UDP_REFUSER_MAX 16

struct apus_dp_ready;
struct apus_dp_uring;

struct apus_dp_udp_socket {
	int fd;          /* -1: the place is free */
	uint32_t serial; /* tells it from earlier sockets in this place; 0: the place is free */
	uint16_t port;
	uint8_t group_count;
	bool is_shared;     /* further groups at that port may join it */
	bool is_full;       /* the kernel has refused it a membership */
	uint32_t drops;     /* the kernel's count when it was last read */
	uint8_t guess;      /* sockets kind: headers to offer at the next call, by what came last */
	uint32_t run_count; /* datagrams to expect in a message; 0: it has no UDP_GRO */
	bool hot;           /* sockets kind: had something at the last look */
	bool is_drained;    /* the last look has left nothing in it */
	bool armed;         /* SQPOLL: a multishot receive is in the kernel */
	bool leaving;       /* SQPOLL: left, and waiting for the kernel to end that receive */
	/* Sockets that hold the group's memberships for which `fd` has no room. */
	uint8_t holder_count;
	int holder_fd[APUS_DP_UDP_HOLDER_MAX];
};

/* Buffers for recvmmsg, and the arrays it is called with. */
struct apus_dp_udp_pool {
	uint8_t *memory;
	size_t stride_bytes;
	uint32_t count;
	uint32_t free_count;
	uint32_t *free_idx; /* a stack: the buffer released last is still in the cache */
	uint32_t *sharers;  /* unreleased datagrams of each buffer, less one */
	bool starved;       /* already counted */
};

/* The messages of the latest receive call, from `next` to `count`, that are not yet delivered. */
struct apus_dp_udp_rest {
	uint32_t next, count;
	uint32_t offset_bytes; /* in message `next` */
	uint32_t socket_idx;
	bool is_shown; /* rest_fd is in the epoll set */
	uint32_t buffer_idx[APUS_DP_BURST_MAX];
};

/* One burst being sent; see send.c. Header h stands for count[h] datagrams from first[h] on. */
struct apus_dp_udp_burst {
	struct mmsghdr header[APUS_DP_BURST_MAX];
	union apus_dp_sockaddr to[APUS_DP_BURST_MAX];
	struct iovec iov[APUS_DP_BURST_MAX * APUS_DP_IOV_MAX];
	union {
		struct cmsghdr align;
		uint8_t bytes[APUS_DP_UDP_CONTROL_BYTES];
	} control[APUS_DP_BURST_MAX];
	uint16_t first[APUS_DP_BURST_MAX];
	uint16_t count[APUS_DP_BURST_MAX];
	int result[APUS_DP_BURST_MAX]; /* bytes sent, or a negative errno */
	int header_count;
	int iov_count;
};

/* Hosts with a send socket of their own at once; see lanes.c. */
#define APUS_DP_UDP_LANE_MAX 64
/* A lane's buffer holds what its link carries in this time. Data that waits longer does so in the
 * writers' histories, where a newer sample can replace it and another topic can pass it. */
#define APUS_DP_UDP_LANE_NS (10 * APUS_NS_PER_MS)

struct apus_dp_udp_lane {
	struct apus_dp_addr host; /* see apus_dp_route_of() */
	int fd;
	uint32_t sent_count;             /* datagrams since sqpoll.c last checked it */
	uint64_t taken_bytes;            /* since `sized` */
	struct apus_mono sized, refused; /* when its buffer was last sized, and last full */
	uint32_t buffer_bytes;           /* as set */
	/* See short_queue.c. Bytes are those that the kernel charges. */
	struct apus_dp_udp_drain {
		uint32_t limit_bytes;  /* 0: no large sample has left yet */
		uint32_t least_bytes;  /* its floor; 0: not measured yet */
		uint32_t turn_bytes;   /* to send at a time; 0: any */
		uint32_t queued_bytes; /* at the latest look; 0: it was below the limit */
		bool is_paused;
		int64_t emptied_period;
		struct apus_mono looked_at;
		int64_t pause_ns;
		uint32_t pause_count, drained_bytes; /* of the present measurement */
		int64_t drained_ns;
	} drain;
};

struct apus_dp_udp {
	struct apus_dp_queue q; /* first: the queue is this struct */
	struct apus_dp_queue_config config;
	uint16_t family; /* of all its sockets: AF_INET or AF_INET6 */
	struct apus_dp_udp_socket socket[APUS_DP_UDP_SOCKET_MAX];
	uint32_t socket_count;          /* highest place in use, plus one */
	uint32_t socket_changes;        /* sockets opened and closed so far */
	struct apus_dp_members members; /* owned by places */
	/* Guards `overflows`, and changes of the places against apus_dp_udp_overflows(). */
	pthread_mutex_t sockets_lock;
	uint64_t overflows;
	int epoll_fd;
	bool epoll_live; /* somebody sleeps on epoll_fd */
	uint8_t first_group;
	uint8_t calls_to_sweep; /* sockets kind: receive calls until idle groups are looked at */
	uint32_t burst_count;
	uint32_t segment_max_bytes; /* longest piece the kernel segments; 0: none */
	uint32_t refuser_count;
	struct apus_dp_addr refusers[APUS_DP_UDP_REFUSER_MAX]; /* get no runs for a while */
	bool has_warned_of_busy_poll;
	uint32_t lane_count;
	struct apus_dp_udp_lane lanes[APUS_DP_UDP_LANE_MAX];
	struct {
		struct apus_mono looked_at, short_at;
	} shared; /* the queue of socket 0; see short_queue.c */

	struct apus_dp_udp_pool pool;
	struct apus_dp_udp_rest rest;
	int rest_fd; /* always readable; -1: the queue does not use UDP_GRO */
	struct mmsghdr rx_header[APUS_DP_BURST_MAX];
	struct iovec rx_iov[APUS_DP_BURST_MAX];
	_Alignas(struct cmsghdr) uint8_t
		rx_control[APUS_DP_BURST_MAX][APUS_DP_UDP_RX_CONTROL_BYTES];
	union apus_dp_sockaddr rx_from[APUS_DP_BURST_MAX];

	struct apus_dp_udp_burst burst;
	struct apus_dp_routes *routes; /* with config.keeps_to_interfaces, else NULL */
	struct apus_dp_ready *ready;   /* the io_uring kind without SQPOLL, else NULL */
	struct apus_dp_uring *uring;   /* with SQPOLL, else NULL */
};

static inline struct apus_dp_udp *apus_dp_udp_of(struct apus_dp_queue *q)
{
	return (struct apus_dp_udp *)(void *)q;
}

/** A non-blocking UDP socket of a family; of IPv6 alone, so that IPv4 has its ports for itself. -1: errno. */
int apus_dp_udp_socket_open(uint16_t family);
/** Closes a socket and the holders of its memberships. */
void apus_dp_udp_socket_close(const struct apus_dp_udp_socket *s);
/** Binds to every local address, or to the loopback address. 0, or -1 with errno. */
int apus_dp_udp_bind_unicast(int fd, uint16_t family, bool loopback, uint16_t port);

/** Finds the port that a socket is bound to. 0, or -1 with errno. */
int apus_dp_udp_own_port(int fd, uint16_t family, uint16_t *port_out);

/** Sets the options of a socket that receives, with a buffer of `bytes`. Returns the size that it has got. */
uint32_t apus_dp_udp_prepare_receiver(const struct apus_dp_queue_config *config, int fd,
				      uint32_t bytes, bool *has_warned);
/** Sets the options of a socket that sends to other hosts. 0, or -1 with errno. */
int apus_dp_udp_prepare_sender(const struct apus_dp_queue_config *config, int fd);
/** Gives the route of `tx` a send socket of its own. Returns false if there can be no more. */
bool apus_dp_udp_add_lane(struct apus_dp_udp *u, const struct apus_dp_tx *tx);
/** A lane has taken so many bytes. If it is full then, its buffer is fitted to the rate of its link. */
void apus_dp_udp_fit_lane(struct apus_dp_udp *u, struct apus_dp_udp_lane *lane, uint64_t bytes,
			  bool is_full);
/** Sets the size of a lane's buffer, to at most that of the shared socket. */
void apus_dp_udp_size_lane(const struct apus_dp_udp *u, struct apus_dp_udp_lane *lane,
			   uint64_t bytes);
/** The operation drain_pause_ns of transport.h. It may give the route a lane. */
int64_t apus_dp_udp_drain_pause_ns(struct apus_dp_queue *q, const struct apus_dp_tx *tx,
				   struct apus_mono now, uint32_t *turn_bytes);
/** Closes a lane if it has nothing left to send. Returns false if it has. */
bool apus_dp_udp_close_idle_lane(struct apus_dp_udp *u, struct apus_dp_udp_lane *lane);

/** Returns the lane of the route of `tx`, or NULL. */
static inline struct apus_dp_udp_lane *apus_dp_udp_lane_of(struct apus_dp_udp *u,
							   const struct apus_dp_tx *tx)
{
	for (uint32_t i = 0; i < u->lane_count; i++)
		if (apus_dp_addr_same_host(&u->lanes[i].host, &tx->to) &&
		    u->lanes[i].host.marks == apus_dp_route_of(tx).marks &&
		    u->lanes[i].host.port == apus_dp_route_of(tx).port)
			return &u->lanes[i];
	return NULL;
}

/** The marks of `tx` that need a socket option while it is sent. */
static inline int apus_dp_udp_options_of(const struct apus_dp_tx *tx)
{
	return tx->to.marks & ~APUS_DP_DSCP_MASK;
}

/** Closes all lanes. */
void apus_dp_udp_close_lanes(struct apus_dp_udp *u);

/** Asks for a send buffer of so many bytes; 0: the kernel's default. */
void apus_dp_udp_set_sndbuf(int fd, uint32_t bytes);

/** Keeps epoll_fd readable while received datagrams wait, of which the kernel knows nothing. */
void apus_dp_udp_show_rest(struct apus_dp_udp *u);

/** Maps an errno (positive) of a socket call to a result code. */
int apus_dp_udp_result(int error);

/** Maps `bytes` of zeroed memory, or returns NULL. Not malloc: page-aligned, and given back
 *  whole. */
void *apus_dp_udp_map(size_t bytes);

/** Reserves the configured buffers, each with `extra_bytes` more, and prepares for UDP_GRO. The first
 *  page of each is touched unless memory is lazy. Returns 0 or APUS_ENOMEM. */
int apus_dp_udp_reserve_buffers(struct apus_dp_udp *u, uint32_t extra_bytes);
/** Gives buffers back to the pool. See apus_dp_queue_release(). */
void apus_dp_udp_release(struct apus_dp_queue *q, const struct apus_dp_rx *rx, int n);

static inline bool apus_dp_udp_has_rest(const struct apus_dp_udp *u)
{
	return u->rest.next < u->rest.count;
}

/** Delivers up to `max` datagrams of the messages in `u->rest`. */
int apus_dp_udp_deliver(struct apus_dp_udp *u, int max, struct apus_dp_rx *out);

/** Fills in the parts of the receive headers that never change. */
void apus_dp_udp_headers_init(struct apus_dp_udp *u);
/** Receives from one socket by recvmmsg, into the pool: one system call. 0…max datagrams. */
int apus_dp_udp_receive(struct apus_dp_udp *u, uint32_t socket_idx, int max,
			struct apus_dp_rx *out);
/** Receives from all sockets by recvmmsg, into the pool. See apus_dp_queue_rx(). */
int apus_dp_udp_rx(struct apus_dp_udp *u, int max, struct apus_dp_rx *out);

/** Sends a burst on the unicast socket. See apus_dp_queue_tx(). */
int apus_dp_udp_tx(struct apus_dp_queue *q, const struct apus_dp_tx *tx, int n);

/** Parts of sending, for sqpoll.c. Whether a datagram can be sent at all: lengths, family, port, interface, route. */
bool apus_dp_udp_sendable(const struct apus_dp_udp *u, const struct apus_dp_tx *tx);
/** How many datagrams from tx[0] on, which is sendable, of n leave as one run; at least 1. */
int apus_dp_udp_run_length(const struct apus_dp_udp *u, const struct apus_dp_tx *tx, int n);
/** Writes a message's control data (interface; pieces of a run, 0: none) to its msg_control, which has
 *  APUS_DP_UDP_CONTROL_BYTES, or sets that to NULL if there are none. */
void apus_dp_udp_set_control(const struct apus_dp_udp *u, const struct apus_dp_tx *tx,
			     uint16_t piece_bytes, struct msghdr *message);
/** Whether an errno says that a send has found no room. */
bool apus_dp_udp_is_full(int error);
/** Whether an errno says that the kernel will not cut a run up. */
bool apus_dp_udp_is_segment_refusal(int error);
/** Remembers that, for that host or for pieces of that length. Counts. */
void apus_dp_udp_learn_refusal(struct apus_dp_udp *u, int error, const struct apus_dp_addr *to,
			       uint32_t piece_bytes);
/** Counts a burst. Refusals are forgotten after many of them. */
void apus_dp_udp_age_refusals(struct apus_dp_udp *u);

/** Group and sleeping operations common to both kinds; contracts as in transport.h. */
int apus_dp_udp_join(struct apus_dp_queue *q, const struct apus_dp_group *group);
int apus_dp_udp_leave(struct apus_dp_queue *q, const struct apus_dp_group *group);
uint64_t apus_dp_udp_overflows(struct apus_dp_queue *q);
int apus_dp_udp_fd(struct apus_dp_queue *q);
void apus_dp_udp_end_fd(struct apus_dp_queue *q);
void apus_dp_udp_set_interfaces(struct apus_dp_queue *q, const struct apus_dp_netif *interfaces,
				uint32_t count);

/** Leaves a group. Returns APUS_ENOENT, 0 if its socket has other groups, or else the place of the
 *  socket, which is out of epoll but still open. */
int apus_dp_udp_drop_group(struct apus_dp_udp *u, const struct apus_dp_group *group);
/** Closes the socket in a place and frees the place. */
void apus_dp_udp_close_socket(struct apus_dp_udp *u, uint32_t socket_idx);
/** Closes and frees everything but `u->ready` and `u->uring`, which must be gone. */
void apus_dp_udp_destroy(struct apus_dp_udp *u);

/** Makes `u` a sockets queue. 0 or APUS_ENOMEM. */
int apus_dp_socket_attach(struct apus_dp_udp *u);
/** Makes `u` an io_uring queue. 0, APUS_ENOTSUP or APUS_ENOMEM; on failure `u` can still get sockets, and
 *  `why` (not NULL) says what was refused. Also exists, refusing, in builds without liburing. */
int apus_dp_uring_attach(struct apus_dp_udp *u, char *why, size_t why_bytes);

/** Has io_uring watch a descriptor that is no socket. Returns as apus_dp_uring_attach(). */
int apus_dp_ready_watch(int fd, char *why, size_t why_bytes, struct apus_dp_udp **watch_out);
/** False if the descriptor has not become readable since this thread's last call of the next function.
 *  It usually makes no system call. */
bool apus_dp_ready_has_news(struct apus_dp_udp *watch);
void apus_dp_ready_clear_news(struct apus_dp_udp *watch);
/** Ends the watch. The descriptor stays open. */
void apus_dp_ready_unwatch(struct apus_dp_udp *watch);

#endif
