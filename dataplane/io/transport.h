/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Transports: a queue delivers bursts of datagrams in buffers that can be held, and accepts bursts
 * of gathers. That is all the rest of the data plane knows about a network.
 *
 * Invariants
 * - A received buffer belongs to the caller until it is released; the queue never touches it
 *   meanwhile.
 *   Holding all of them stops reception (the kernel's socket buffer takes what follows), nothing
 *   else.
 * - What apus_dp_queue_tx() was given has been copied or sent when it returns, but for a part
 *   that has a ticket. It waits only for an SQPOLL thread that has fallen behind.
 * - Nothing is allocated after open, except by a backlog (backlog.h) that may grow; a join may allocate, and create a socket.
 *
 * Concurrency: all calls on one queue are serialised by the caller, in practice by the turn word of
 * the worker that owns it, whose acquire and release order them; they may come from different
 * threads. Only counters may be read at any time by anybody.
 *
 * A queue is an operations table plus what the caller may read. Another kind of queue (a DPDK pair,
 * a fake one in a test) embeds struct apus_dp_queue as its first member and fills in the table.
 */
#ifndef APUS_DATAPLANE_IO_TRANSPORT_H
#define APUS_DATAPLANE_IO_TRANSPORT_H

#include "base/atomics.h"
#include "base/clock.h"
#include "base/guid.h"
#include "dataplane/io/netif.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/uio.h>

/** Most multicast groups that a queue is opened with. It can join more. */
#define APUS_DP_GROUP_MAX 30
/** Most gather elements of one datagram. */
#define APUS_DP_IOV_MAX 4
/** Largest UDP payload over IPv4: 65535 less the IP and UDP headers. IPv6 would take 20 bytes more. */
#define APUS_DP_DATAGRAM_MAX_BYTES 65507
/** Longest burst handled by one system call; longer ones are split. */
#define APUS_DP_BURST_MAX 64

/** The bits of apus_dp_addr.marks. The DSCP has the place that it has in an IP header. */
#define APUS_DP_DSCP_MASK     0xfc
#define APUS_DP_DONT_FRAGMENT 0x01
#define APUS_DP_HOST_ONLY     0x02 /* of a group: the datagram does not leave this host */
#define APUS_DP_VIA_GROUP     0x02 /* only in the source of a datagram that flow/merge.c holds */

/**
 * A transport address. Compare with apus_dp_addr_equal(): there is no padding to ignore.
 * The marks are part of a destination, so each traffic class has its own datagrams and paths.
 */
struct apus_dp_addr {
	uint8_t family; /* AF_INET or AF_INET6; 0 = none */
	uint8_t marks;  /* for the IP header of what is sent there; 0 in a source address */
	uint16_t port;  /* host order */
	uint8_t ip[16]; /* as in a locator: IPv4 in bytes 12…15, the others 0 */
};

static inline bool apus_dp_addr_equal(const struct apus_dp_addr *a, const struct apus_dp_addr *b)
{
	return memcmp(a, b, sizeof(*a)) == 0;
}

/** True if the addresses differ at most in their ports and marks. */
static inline bool apus_dp_addr_same_host(const struct apus_dp_addr *a,
					  const struct apus_dp_addr *b)
{
	return a->family == b->family && memcmp(a->ip, b->ip, sizeof(a->ip)) == 0;
}

/** The address of IPv4 `a.b.c.d:port`. */
static inline struct apus_dp_addr apus_dp_addr_v4(const uint8_t ipv4[4], uint16_t port)
{
	struct apus_dp_addr addr = {.family = AF_INET, .port = port};

	memcpy(addr.ip + 12, ipv4, 4);
	return addr;
}

/** The address of an interface, port 0. */
static inline struct apus_dp_addr apus_dp_netif_addr(const struct apus_dp_netif *interface)
{
	struct apus_dp_addr addr = {.family = AF_INET6};

	if (interface->family != AF_INET6)
		return apus_dp_addr_v4(interface->ipv4, 0);
	memcpy(addr.ip, interface->ipv6, sizeof(addr.ip));
	return addr;
}

/** True for 224.0.0.0/4 and ff00::/8. */
static inline bool apus_dp_addr_is_multicast(const struct apus_dp_addr *addr)
{
	return addr->family == AF_INET ? (addr->ip[12] & 0xf0) == 0xe0
				       : addr->family == AF_INET6 && addr->ip[0] == 0xff;
}

/** True for 127.0.0.0/8 and ::1. */
static inline bool apus_dp_addr_is_loopback(const struct apus_dp_addr *addr)
{
	static const uint8_t one[16] = {[15] = 1};

	return addr->family == AF_INET ? addr->ip[12] == 127 : !memcmp(addr->ip, one, sizeof(one));
}

static inline struct apus_locator apus_dp_addr_to_locator(const struct apus_dp_addr *addr)
{
	struct apus_locator locator = {.kind = addr->family == AF_INET6 ? APUS_LOCATOR_UDPV6
									: APUS_LOCATOR_UDPV4,
				       .port = addr->port};

	memcpy(locator.address, addr->ip, sizeof(locator.address));
	return locator;
}

/** Converts a locator; false (output untouched) unless it is of UDP with a port of 1…65535. Of UDPv4 the
 *  bytes 0…11, which should be zero, are ignored. */
static inline bool apus_dp_addr_from_locator(const struct apus_locator *locator,
					     struct apus_dp_addr *addr_out)
{
	if (locator->port < 1 || locator->port > 65535)
		return false;
	if (locator->kind == APUS_LOCATOR_UDPV4) {
		*addr_out = apus_dp_addr_v4(locator->address + 12, (uint16_t)locator->port);
		return true;
	}
	if (locator->kind != APUS_LOCATOR_UDPV6)
		return false;
	*addr_out = (struct apus_dp_addr){.family = AF_INET6, .port = (uint16_t)locator->port};
	memcpy(addr_out->ip, locator->address, sizeof(addr_out->ip));
	return true;
}

/** Who notes when a datagram arrived. */
enum apus_dp_timestamps {
	APUS_DP_TIMESTAMPS_OFF,
	APUS_DP_TIMESTAMPS_KERNEL,
	APUS_DP_TIMESTAMPS_NIC
};

/** One received datagram. */
struct apus_dp_rx {
	const uint8_t *bytes; /* the UDP payload, valid until released; of any alignment */
	uint32_t length;      /* bytes received; 0 is possible */
	uint32_t token;       /* the queue's name for the buffer; keep it for the release */
	uint8_t socket_idx;   /* 0: unicast; 1…: a group */
	bool truncated;       /* the datagram was longer than the buffer: do not use */
	struct apus_dp_addr from;
	uint8_t clock; /* enum apus_dp_timestamps: who took received_ns. OFF: a thread that polled */
	int64_t received_ns; /* monotonic; 0: unknown. Set only by a queue with has_timestamps */
};

/** Memory of a sender, divided into slots, that a queue can send from without a copy. */
struct apus_dp_region {
	struct apus_dp_ticket *tickets; /* one a slot */
};

/** Who still reads a slot of a region. */
struct apus_dp_ticket {
	struct apus_dp_region *region;
	_Atomic bool is_in_device; /* raised within apus_dp_queue_tx(), lowered by any thread */
	bool is_held;              /* the sender's, zero at first: it keeps the slot as it is */
	uint64_t burst;            /* likewise: the last of its bursts that refers to the slot */
};

static inline bool apus_dp_ticket_is_in_device(const struct apus_dp_ticket *ticket)
{
	/* Acquire: pairs with the release of who frees the last frame; then the slot may change. */
	return atomic_load_explicit(&ticket->is_in_device, memory_order_acquire);
}

/** One datagram to send: a gather of up to APUS_DP_IOV_MAX parts, APUS_DP_DATAGRAM_MAX_BYTES in
 *  all. */
struct apus_dp_tx {
	struct apus_dp_addr to;
	int16_t interface_idx; /* multicast: index in config.interfaces, -1: the first */
	uint8_t iov_count;     /* 1…APUS_DP_IOV_MAX */
	struct iovec iov[APUS_DP_IOV_MAX];
	/* Read only if there are two or three parts: of the slot in which the second lies, or
	 * NULL. */
	struct apus_dp_ticket *ticket;
};

/** A multicast group: the address joined, on each configured interface, and the port bound. */
struct apus_dp_group {
	struct apus_dp_addr group;
};

/** The two ways by which a datagram arrives. */
enum apus_dp_route { APUS_DP_ANY_ROUTE, APUS_DP_UNICAST, APUS_DP_MULTICAST };

enum apus_dp_queue_kind {
	APUS_DP_QUEUE_AUTO = 0,   /* io_uring where permitted, else sockets, with the reason kept */
	APUS_DP_QUEUE_URING = 1,  /* io_uring or failure */
	APUS_DP_QUEUE_SOCKET = 2, /* recvmmsg and sendmmsg */
	APUS_DP_QUEUE_OTHER = 3,  /* not made by apus_dp_queue_open() */
	APUS_DP_QUEUE_DPDK = 4,   /* of a port: plugin.h; not made by apus_dp_queue_open() either */
	APUS_DP_QUEUE_WORKER = 5, /* of a worker process: apus_dp_relay_queue_open() */
};

/** How to open a queue. Start from apus_dp_queue_config_default(). */
struct apus_dp_queue_config {
	enum apus_dp_queue_kind kind;
	struct apus_dp_netif interfaces[APUS_DP_NETIF_MAX];
	uint32_t interface_count; /* 1…; all loopback: the unicast socket binds to 127.0.0.1 or ::1.
				     The first one's family is that of all sockets */
	bool bind_any; /* bind the unicast socket to every local address even then: there may be more later */
	uint16_t unicast_port; /* exact, or 0 = any free one */
	bool adopt_fd;         /* take over `unicast_fd`, already bound, instead; on success only */
	int unicast_fd;
	struct apus_dp_group groups[APUS_DP_GROUP_MAX];
	uint32_t group_count;
	uint32_t rx_buffer_count; /* 1…16384, rounded up to a power of two; default 128 */
	uint32_t rx_buffer_bytes; /* payload room of each, 64…65535; default 65535 */
	uint32_t sndbuf_bytes;    /* SO_SNDBUF; 0 = the kernel's default */
	uint32_t rcvbuf_bytes;    /* SO_RCVBUF of each socket; 0 = the kernel's default */
	uint8_t multicast_ttl;    /* default 1 */
	bool multicast_loop;      /* own host hears it too; default true */
	/* UDP_SEGMENT for runs of equal datagrams; default true. Switch it off where packets are
	 * captured or dropped at an interface of this host: there a whole run is still one
	 * packet. */
	bool segment;
	/* With buffers for the largest datagram: such runs are received in one piece,
	 * too (UDP_GRO). No effect on other queues, or if the kernel refuses. Default false. */
	bool gro;
	uint8_t timestamps; /* enum apus_dp_timestamps; default off */
	/* Sockets kind: idle group sockets are looked at every so many receive calls (1…255),
	 * because each look is a system call; default 8. At each call once apus_dp_queue_fd()
	 * has been used. io_uring kind: a busy queue asks its ring for other sockets that often. */
	uint8_t group_poll_interval;
	/* A receive call polls the NIC, and does not wait for its interrupt. Default false. */
	bool busy_poll;
	/* io_uring kind: the core on which a thread of the kernel submits and completes, so that sending and receiving
	 * make no system call; -1, the default: none. It spins there, and goes to sleep
	 * after a second without work. Queues of a process that name the same core share it. */
	int sqpoll_core;
	/* Buffers are touched when they are used, not now: saves memory where a datagram more may take
	 * a microsecond. Default false. */
	bool lazy_memory;
	/* Of a port: no sample comes this way. Once others have stopped polling for it, its sleeper may
	 * be late by a tenth of a second. Default false. */
	bool is_patient;
	/* Of a port: which worker polls the queue. That chooses the queue pair. */
	uint32_t worker_idx;
	/* Of patient sockets: unicast is dropped if its route leads through another interface than these. That costs each
	 * datagram a reading of the clock. Default false. */
	bool keeps_to_interfaces;
};

/** What happened on a queue. Written under the turn, read by anybody. */
struct apus_dp_queue_counters {
	/* Datagrams accepted by the kernel; with sqpoll_core those given to its thread. What that
	 * refuses is counted again, here or in tx_dropped. */
	struct apus_counter tx;
	struct apus_counter tx_bytes;
	struct apus_counter rx; /* datagrams delivered, truncated ones included */
	struct apus_counter rx_bytes;
	struct apus_counter rx_truncated;
	struct apus_counter rx_starved; /* times reception stopped because all buffers were held */
	struct apus_counter rx_errors;  /* unexpected errors of the kernel on receive */
	struct apus_counter
		tx_dropped; /* datagrams it refused (full buffer, no route, malformed) */
	struct apus_counter
		tx_segmented; /* datagrams of `tx` that left as part of a UDP_SEGMENT run */
	struct apus_counter segment_refusals; /* times the kernel refused UDP_SEGMENT */
	struct apus_counter ring_switches;    /* io_uring: times a thread set up a ring */
	struct apus_counter foreign_calls; /* io_uring: receive calls by a thread without a ring */
	struct apus_counter syscalls;      /* made by receive and send */
	struct apus_counter detached;      /* of a worker process: times it was found gone, */
	struct apus_counter reattached;    /* and a successor there */
	struct apus_counter tx_delayed;    /* datagrams that waited in the backlog */
	struct apus_counter lanes;         /* times a host got a send socket of its own */
	struct apus_counter rx_ring_full;  /* datagrams that the I/O daemon had no room for */
	struct apus_counter rx_time[3];    /* datagrams by apus_dp_rx.clock */
};

struct apus_dp_backlog;
struct apus_dp_queue;

/** Bytes of a datagram that are left to its queue to copy: one that has to sum them does both in
 *  one pass. */
struct apus_dp_rest {
	const uint8_t *from;
	uint32_t offset_bytes; /* in the datagram; even */
	uint32_t bytes;        /* a multiple of 4 */
};

/** The operations of a kind of queue; the contracts are those of the functions below. */
struct apus_dp_queue_ops {
	int (*rx)(struct apus_dp_queue *q, int max, struct apus_dp_rx *out);
	void (*release)(struct apus_dp_queue *q, const struct apus_dp_rx *rx, int n);
	int (*tx)(struct apus_dp_queue *q, const struct apus_dp_tx *tx, int n);
	int (*join)(struct apus_dp_queue *q, const struct apus_dp_group *group);
	int (*leave)(struct apus_dp_queue *q, const struct apus_dp_group *group);
	int (*fd)(struct apus_dp_queue *q);
	/* Ends the tracking that fd() has begun, and its cost. NULL: a driven worker must be polled. */
	void (*end_fd)(struct apus_dp_queue *q);
	/* NULL: the kind knows no interfaces. */
	void (*set_interfaces)(struct apus_dp_queue *q, const struct apus_dp_netif *interfaces,
			       uint32_t count);
	void (*close)(struct apus_dp_queue *q);
	/** Both optional. A place in which to build one datagram of exactly so many bytes, or NULL
	 *  if there is none just now. Who gets one fills it and calls tx_built, and nothing in
	 *  between; `rest` is what it has left out, `sum` the plain sum of all else, as 32-bit words
	 *  in memory. */
	uint8_t *(*tx_place)(struct apus_dp_queue *q, const struct apus_dp_addr *to,
			     uint32_t bytes);
	void (*tx_built)(struct apus_dp_queue *q, struct apus_dp_rest rest, uint64_t sum);
	/** Of kinds that set has_steered: as rx, but only what has been left with this queue. */
	int (*rx_steered)(struct apus_dp_queue *q, int max, struct apus_dp_rx *out);
	/** With attached_max only; any thread, at creation time. A region of the memfd that the
	 *  caller has at `base`, or NULL if the device cannot be given it. */
	struct apus_dp_region *(*map)(struct apus_dp_queue *q, int fd, const void *base,
				      size_t bytes, uint32_t slot_count);
	/** The caller has done with it, and may unmap but not change its memory. Does not wait. */
	void (*unmap)(struct apus_dp_queue *q, struct apus_dp_region *region);
	/** Of kinds that learn only after tx that the kernel had no room: passes such datagrams to
	 *  apus_dp_backlog_keep(). Returns true while results are outstanding. */
	bool (*confirm)(struct apus_dp_queue *q);
	/** Of kinds whose datagrams another thread or process sends: true while it has some left. */
	bool (*has_unsent)(struct apus_dp_queue *q);
	/** Optional; see apus_dp_queue_overflows(). */
	uint64_t (*overflows)(struct apus_dp_queue *q);
	/** Optional. Returns 0 if this host queues only about a millisecond of data for the route
	 *  of `tx`, which needs no payload. Otherwise returns the pause until the next call. `turn_bytes` is what the
	 *  caller sends at a time, and becomes what this link takes; 0 is any number. */
	int64_t (*drain_pause_ns)(struct apus_dp_queue *q, const struct apus_dp_tx *tx,
				  struct apus_mono now, uint32_t *turn_bytes);
};

/** The part of a queue every kind has. What precedes `counters` never changes after open. */
struct apus_dp_queue {
	const struct apus_dp_queue_ops *ops;
	enum apus_dp_queue_kind kind;
	uint16_t unicast_port; /* host order */
	bool is_memory;        /* a receive is a look at memory; release needs only tokens */
	bool has_free_poll; /* a receive that finds nothing makes no system call, though it has sockets */
	uint32_t mtu_bytes;    /* largest datagram it sends: APUS_DP_DATAGRAM_MAX_BYTES over UDP */
	uint32_t attached_max; /* about so many datagrams stay in the device; 0: it copies all */
	struct apus_dp_queue_counters counters;
	/* A caller that has just read the clock may leave the time here before a receive, which
	 * saves a queue with timers a reading of its own. Used once; 0: none. Under the turn. */
	struct apus_mono now;
	uint32_t looks_again; /* likewise: so often, while it finds nothing; only with is_memory */
	/* For one receive, under the turn: the caller wants this route. The queue may deliver the other too.
	 * It returns 0 only if all sockets of the route are empty, or else sets is_fetching. */
	uint8_t wanted_route;
	bool is_fetching; /* another thread is about to bring datagrams; the caller clears it */
	/* A call has left datagrams with queues of the port, which have room for few. Cleared by
	 * a caller that cares. */
	bool has_steered;
	bool has_timestamps;             /* constant: struct apus_dp_rx has received_ns */
	bool is_backlogged;              /* datagrams wait in `backlog`, or may come to */
	bool is_stalled;                 /* the last apus_dp_queue_drain() has given up */
	bool awaits_neighbour;           /* the last refusal was for want of a MAC, not of room */
	int refused_count;               /* see apus_dp_queue_refuse(); 0 between calls */
	struct apus_dp_backlog *backlog; /* NULL: what a full queue refuses is dropped */
	char fallback_reason[96];        /* constant: why AUTO is no io_uring; else "" */
	/* Constant, and set by the kinds that use the kernel's sockets. The others set rcvbuf_bytes to what their receive ring holds. */
	uint32_t sndbuf_bytes, rcvbuf_bytes; /* as granted */
	bool lacks_segmentation;             /* the kernel has no UDP_SEGMENT */
};

/** Fills `*config` with the defaults: kind AUTO, no interface, ephemeral port, no group. */
void apus_dp_queue_config_default(struct apus_dp_queue_config *config);

/**
 * Opens a queue over UDP.
 *
 * The unicast socket binds to every local address, because a peer on this host may well send to
 * 127.0.0.1, or to 127.0.0.1 only if all interfaces are loopback. Group sockets share their
 * address.
 * why: gets a sentence on failure; may be NULL.
 * Returns 0, APUS_EINVAL (a field out of range, a group that is no multicast address),
 * APUS_EADDRINUSE, APUS_ENODEV (a group cannot be joined on an interface), APUS_ENOTSUP (kind URING
 * refused by kernel or build), APUS_ENOMEM, APUS_EPERM, APUS_EIO. On failure nothing is left behind
 * and `*queue_out` is untouched. Any thread. Allocates, and touches the first page of every buffer
 * unless the memory is to be lazy.
 */
int apus_dp_queue_open(const struct apus_dp_queue_config *config, char *why, size_t why_bytes,
		       struct apus_dp_queue **queue_out);

/**
 * Receives up to `max` datagrams (at least 1) into `out`; returns how many, 0 if there is none now.
 * Only 0 means that it is worth sleeping: a smaller burst than asked for may be followed by more.
 * Does not block. Order is kept per sender and socket while one thread receives. (See
 * group_poll_interval.)
 */
static inline int apus_dp_queue_rx(struct apus_dp_queue *q, int max, struct apus_dp_rx *out)
{
	return q->ops->rx(q, max, out);
}

/** Gives back `n` buffers, in any order; only `token` is read. Each must be held and is released
 *  once. */
static inline void apus_dp_queue_release(struct apus_dp_queue *q, const struct apus_dp_rx *rx,
					 int n)
{
	q->ops->release(q, rx, n);
}

/** For ops->tx: there is no room for the last `count` datagrams of the call. */
static inline void apus_dp_queue_refuse(struct apus_dp_queue *q, int count)
{
	if (q->backlog)
		q->refused_count = count;
	else
		apus_counter_add(&q->counters.tx_dropped, (uint64_t)count);
}

/** The slow path of apus_dp_queue_tx(); in backlog.c. */
int apus_dp_backlog_tx(struct apus_dp_queue *q, const struct apus_dp_tx *tx, int n);

/**
 * Sends `n` datagrams, in order. Runs of one size to one address leave in one piece where the
 * kernel segments (so keep them adjacent). Returns how many were sent or wait in the backlog; the
 * others are dropped and counted, and are not necessarily the last ones. Does not block.
 */
static inline int apus_dp_queue_tx(struct apus_dp_queue *q, const struct apus_dp_tx *tx, int n)
{
	int sent;

	if (APUS_UNLIKELY(q->is_backlogged))
		return apus_dp_backlog_tx(q, tx, n);
	sent = q->ops->tx(q, tx, n);
	if (APUS_UNLIKELY(q->refused_count))
		sent += apus_dp_backlog_tx(q, tx + n - q->refused_count, q->refused_count);
	return sent;
}

/**
 * Waits until the kernel or the NIC has what apus_dp_queue_tx() was given, except for the backlog.
 * After 0.2 s it warns and gives up, and later calls do not wait until that sender has caught up.
 */
void apus_dp_queue_drain(struct apus_dp_queue *q);

/** Starts listening to a group. Returns 0, APUS_EEXIST, APUS_EINVAL, APUS_ELIMIT
 *  (APUS_DP_JOINED_MAX), APUS_ENODEV, APUS_EADDRINUSE, APUS_ENOMEM, APUS_EIO. Under the turn; makes
 *  system calls. */
static inline int apus_dp_queue_join(struct apus_dp_queue *q, const struct apus_dp_group *group)
{
	return q->ops->join(q, group);
}

/** Stops listening to a group; datagrams already taken from the kernel may still be delivered.
 *  Returns 0 or APUS_ENOENT. Under the turn; makes system calls. */
static inline int apus_dp_queue_leave(struct apus_dp_queue *q, const struct apus_dp_group *group)
{
	return q->ops->leave(q, group);
}

/** Replaces the interfaces (1…APUS_DP_NETIF_MAX): groups are joined on links that are new and left on those
 *  that are gone; multicast leaves through the first. What the kernel refuses is tried again at the next
 *  change. Under the turn; makes system calls. */
static inline void apus_dp_queue_set_interfaces(struct apus_dp_queue *q,
						const struct apus_dp_netif *interfaces,
						uint32_t count)
{
	if (q->ops->set_interfaces)
		q->ops->set_interfaces(q, interfaces, count);
}

/**
 * Returns a descriptor that polls readable while datagrams wait in the kernel; for sleeping after
 * apus_dp_queue_rx() returned 0. The queue's own: do not close or read it. The first call makes the
 * kernel track readiness, which costs each datagram a little: pollers that never sleep do not call
 * it. It is an epoll set, to which worker/plain.c adds. Under the turn. Returns APUS_EIO if the kernel refuses.
 */
static inline int apus_dp_queue_fd(struct apus_dp_queue *q)
{
	return q->ops->fd(q);
}

/** Datagrams that have found the queue's sockets full. Any thread; makes system calls. */
static inline uint64_t apus_dp_queue_overflows(struct apus_dp_queue *q)
{
	return q->ops->overflows ? q->ops->overflows(q) : 0;
}

/** Closes a queue; held buffers become invalid. No other call may be under way. The port is free
 *  on return; where another thread has received through io_uring, that may take the kernel
 *  milliseconds, and the call waits for it, 0.3 s at most. NULL is allowed. */
static inline void apus_dp_queue_close(struct apus_dp_queue *q)
{
	if (q)
		q->ops->close(q);
}

/** "io_uring", "sockets", …: static storage. */
const char *apus_dp_queue_kind_name(enum apus_dp_queue_kind kind);

#endif
