/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The io_uring kind of queue, inside. Internal to dataplane/io; empty in builds without liburing.
 *
 *   ready.c       without SQPOLL: rings report which sockets are readable
 *   uring.c       with SQPOLL (config.sqpoll_core): a kernel thread receives into the pool
 *   sqpoll.c      with SQPOLL: that thread sends
 *   uring_open.c  chooses between the two, and opens and closes the rings of SQPOLL
 */
#ifndef APUS_DATAPLANE_IO_URING_H
#define APUS_DATAPLANE_IO_URING_H

#include "dataplane/io/udp/udp.h"

#ifdef APUS_HAVE_URING

#include <errno.h>
#include <liburing.h>

/** The group of receive buffers. */
#define APUS_DP_URING_BUFFERS 0
/* How long the kernel's thread looks for work before it sleeps; waking it is a system call. */
#define APUS_DP_SQPOLL_IDLE_MS 1000

struct apus_dp_sqpoll;

/* The receiving half of SQPOLL. Any thread under the turn may submit. */
struct apus_dp_uring {
	struct io_uring ring;
	bool arm_pending; /* a socket may need its receive armed, or cancelled */
	bool in_epoll;    /* the ring itself wakes sleepers */
	bool has_warned;
	uint8_t idle_looks;               /* receive calls that found nothing */
	int file[APUS_DP_UDP_SOCKET_MAX]; /* the descriptor registered for a place; -1: none */
	struct apus_dp_sqpoll *sender;
	pid_t opener;                      /* the process whose kernel thread that is, */
	int core;                          /* and where */
	struct apus_dp_uring *next_polled; /* in uring_open.c's list */

	struct io_uring_buf_ring *buffers; /* `count` entries, page-aligned */
	size_t buffers_bytes;
	uint32_t count;
	uint32_t offered;    /* buffers in that ring, or in completions that were not yet seen */
	struct msghdr shape; /* tells the kernel how a buffer is laid out: name, control data */
};

/** Bytes of a buffer before the payload. */
static inline uint32_t apus_dp_uring_head_bytes(const struct apus_dp_uring *r)
{
	return (uint32_t)(sizeof(struct io_uring_recvmsg_out) + r->shape.msg_namelen +
			  r->shape.msg_controllen);
}

/** True if a failed io_uring_enter() has changed nothing, and only needs to be repeated. */
static inline bool apus_dp_uring_is_passing(int rc)
{
	return rc == -EINTR || rc == -EAGAIN || rc == -EBUSY;
}

/* ready.c */

/** Makes `u` a queue without SQPOLL. Returns 0 or a negative errno. */
int apus_dp_ready_attach(struct apus_dp_udp *u);

/* uring.c */

extern const struct apus_dp_queue_ops apus_dp_uring_polled_ops;
/** Hands the pool's free buffers to the kernel. */
void apus_dp_uring_offer_buffers(struct apus_dp_udp *u);

/* uring_open.c */

/** See apus_dp_queue_close(). */
void apus_dp_uring_close(struct apus_dp_queue *q);
/** apus_dp_udp_destroy(), which then waits until no closed ring holds the port. */
void apus_dp_uring_destroy_queue(struct apus_dp_udp *u);
/** True if a ring's kernel thread sleeps and has to be told of work, by a system call. */
static inline bool apus_dp_uring_sleeps(const struct io_uring *ring)
{
	/* Relaxed: for counting only; liburing looks again, with a fence. */
	return __atomic_load_n(ring->sq.kflags, __ATOMIC_RELAXED) & IORING_SQ_NEED_WAKEUP;
}

/** True if requests wait for a submission that has failed, or has not woken the kernel's thread. */
static inline bool apus_dp_uring_is_stuck(const struct io_uring *ring)
{
	return ring->sq.sqe_head != ring->sq.sqe_tail ||
	       (apus_dp_uring_sleeps(ring) && io_uring_sq_ready(ring) > 0);
}

/* sqpoll.c */

/** Makes the sending half, with the kernel thread of the ring `wq_fd`. 0 or a negative errno. */
int apus_dp_sqpoll_open(struct apus_dp_udp *u, int wq_fd, struct apus_dp_sqpoll **sqpoll_out);
/** See apus_dp_queue_tx(). What is sent is copied; the kernel's thread takes it from there. */
int apus_dp_sqpoll_tx(struct apus_dp_queue *q, const struct apus_dp_tx *tx, int n);
/** Handles the results of requests. Returns true while some are outstanding. */
bool apus_dp_sqpoll_confirm(struct apus_dp_queue *q);
/** What was staged is sent first, within bounded time. NULL is allowed. */
void apus_dp_sqpoll_close(struct apus_dp_udp *u, struct apus_dp_sqpoll *sqpoll);

#endif
#endif
