/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The plain UDP ports of a worker (<apus/udp.h>). Their datagrams never meet the RTPS parser. They wait in the queues
 * of dataplane/io/plain.h until the application asks for them.
 *
 * The worker's poll only finds out which ports have got any, and visits no other. While a thread may sleep for a port,
 * the descriptors of the nets are part of the epoll set of the worker's own queue, so every kind of sleep sees them.
 *
 * Unless a function says otherwise, it needs the worker lock.
 */
#ifndef APUS_DATAPLANE_WORKER_PLAIN_H
#define APUS_DATAPLANE_WORKER_PLAIN_H

#include <apus/udp.h>

#include "dataplane/core/context.h"
#include "dataplane/io/plain.h"
#include "dataplane/reader/queue/queue.h"

/** Most nets of a worker: the kernel, or each DPDK port. */
#define APUS_DP_PLAIN_NETS_MAX 8

/** What the ports of one worker share. It lasts while the worker has any. */
struct apus_dp_plain {
	uint32_t net_count; /* those in use are below it */
	struct {
		struct apus_dp_plain_net *net; /* or NULL */
		bool is_alone; /* the worker's own queue does not poll that DPDK port */
		bool is_in_set;
	} nets[APUS_DP_PLAIN_NETS_MAX];
	uint32_t watched_count;    /* of the ports; one in an event queue counts too */
	bool was_polled;           /* by the application, since the worker's last poll */
	struct apus_udp *receiver; /* whose call polls the nets at present, or NULL */
};

/** A group of a port, or its unicast. */
struct apus_udp_stream {
	struct apus_dp_plain_stream stream;
	struct apus_udp_stream *next;     /* by the index of the group */
	char interface[INET6_ADDRSTRLEN]; /* as the application has named it, or "" */
};

struct apus_udp {
	/* These never change. */
	struct apus_dp_worker *worker;
	struct apus_dp_plain *shared;
	struct apus_participant *participant;
	uint32_t fork_count, queue_length;
	uint32_t serial; /* tells the ports of a process apart */
	uint16_t family;
	const struct apus_dp_subnet
		*subnets; /* of the first two queues if both can send, or NULL */

	/* A change needs control's lock, `lock` and the worker lock, in that order. */
	uint32_t queue_count;
	struct apus_dp_plain_queue *queues[APUS_DP_PLAIN_NETS_MAX];
	struct apus_udp_stream unicast; /* the groups follow it */
	struct apus_dp_netif home;      /* the interface for `unicast`, while that is not bound */

	pthread_mutex_t lock;             /* keeps the streams bound as they are */
	_Atomic uint16_t port;            /* P: of `unicast`; 0: it is not bound yet */
	struct apus_counter left_dropped; /* by the groups that it has left */
	struct apus_counter datagrams, bytes, received_ns, sent; /* under the worker lock */

	uint32_t first_queue; /* of the next receive */
	struct apus_dp_watched watched;
	struct apus_udp *next;             /* of the worker; a change needs control's lock too */
	struct apus_condition *conditions; /* under control's lock */
	struct apus_dp_source source; /* its `queue` is NULL unless the port is in an event queue */
	uint32_t held_idx, held_end;  /* of `lent`: datagrams that have yet to become events */
	struct apus_dp_plain_rx lent[APUS_UDP_BURST_MAX];
};

/** What a port has lost and holds. */
struct apus_dp_plain_losses {
	uint64_t dropped; /* by all its streams, past and present */
	struct apus_dp_plain_usage usage;
};

/** Part of a worker's poll. Returns 0 unless a port has got datagrams. */
int apus_dp_plain_poll(struct apus_dp_worker *worker, struct apus_mono now);
/** Releases what the port has lent, and puts up to `max` datagrams into `lent`. Returns their number. Without
 *  `polls`, it lends only what earlier polls have found. */
uint32_t apus_dp_plain_lend(struct apus_udp *udp, bool polls, uint32_t max);
/** True if that call would lend a datagram. */
bool apus_dp_plain_has_datagram(struct apus_udp *udp);
/** apus_dp_watched_set() for a port. */
void apus_dp_plain_watch(struct apus_udp *udp, struct apus_dp_watch *watch, uint32_t mask);
/** Gives the port a new queue. */
void apus_dp_plain_add_queue(struct apus_udp *udp, struct apus_dp_plain_queue *queue);
/** Takes the port off its worker, and closes its queues. Returns true if it was the last: the caller then frees
 *  the nets and `udp->shared`. */
bool apus_dp_plain_remove(struct apus_udp *udp);
/** Also brings the streams' counts up to date. Needs only `udp->lock`, and makes system calls. */
struct apus_dp_plain_losses apus_dp_plain_measure(struct apus_udp *udp);

/** The application's view of a lent datagram. */
static inline struct apus_datagram apus_dp_plain_datagram(const struct apus_dp_plain_rx *rx)
{
	return (struct apus_datagram){rx->bytes, rx->length, &rx->from.any, rx->received_ns};
}

/* ---- plain_events.c: a port in an event queue ------------------------------------------------ */

void apus_dp_plain_join_events(struct apus_udp *udp, struct apus_event_queue *q, void *user);
/** Drops the port's events that have not been taken. It has left its worker's list. */
void apus_dp_plain_leave_events(struct apus_udp *udp);
/** Drops those of a group that the port has left. */
void apus_dp_plain_drop_events(struct apus_udp *udp, int32_t group_idx);
/** Polls the network for a queue that has a port. */
void apus_dp_plain_fetch(struct apus_event_queue *q);

#endif
