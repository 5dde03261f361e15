/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The io_uring kind of queue, inside. Internal to dataplane/io; empty in builds without liburing.
 *
 *   uring.c       receives: who may submit, arming, completions
 *   uring_open.c  opens and closes
 *   sqpoll.c      sends through a kernel thread that polls, where config.sqpoll_core asks for one
 */
#ifndef APUS_DATAPLANE_IO_URING_H
#define APUS_DATAPLANE_IO_URING_H

#include "dataplane/io/udp/udp.h"

#ifdef APUS_HAVE_URING

#include <liburing.h>

/** The group of receive buffers. */
#define APUS_DP_URING_BUFFERS 0
/* How long the kernel's thread looks for work before it sleeps; waking it is a system call. */
#define APUS_DP_SQPOLL_IDLE_MS 1000

struct apus_dp_sqpoll;

struct apus_dp_uring {
	struct io_uring ring;
	bool polled;      /* a thread of the kernel submits: no issuer, and any thread may */
	pid_t issuer;     /* thread id; 0: none yet */
	bool lost;        /* the issuer is gone: plain calls for ever */
	bool arm_pending; /* a socket may need its receive (re-)armed, or cancelled */
	bool direct;      /* unicast is received by plain calls */
	bool ring_first;  /* who is looked at first takes turns, so that neither starves */
	uint8_t density; /* 0…ring_after: receive calls that found a burst, less those that did not */
	bool in_epoll;                    /* polled: the ring itself wakes sleepers */
	uint8_t idle_looks;               /* polled: receive calls that found nothing */
	int file[APUS_DP_UDP_SOCKET_MAX]; /* polled: the descriptor registered for a place; -1: none */
	struct apus_dp_sqpoll *sender;    /* polled */
	pid_t opener;                     /* polled: the process whose thread that is, */
	int core;                         /* and where */
	struct apus_dp_uring *next_polled; /* in uring_open.c's list */

	struct io_uring_buf_ring *buffers; /* `count` entries, page-aligned */
	size_t buffers_bytes;
	uint8_t *memory;
	size_t stride_bytes;
	uint32_t buffer_bytes; /* the kernel's header, the sender's name, the payload */
	uint32_t count;
	uint32_t held;       /* delivered and not yet released */
	bool starved;        /* already counted */
	struct msghdr shape; /* tells the kernel how a buffer is laid out: name, control data */
};

static inline uint8_t *apus_dp_uring_buffer(const struct apus_dp_uring *r, uint32_t idx)
{
	return r->memory + idx * r->stride_bytes;
}

/** Puts buffer `idx` into the ring, invisible to the kernel until the tail is advanced. */
static inline void apus_dp_uring_stage_buffer(struct apus_dp_uring *r, uint32_t idx, int offset)
{
	io_uring_buf_ring_add(r->buffers, apus_dp_uring_buffer(r, idx), r->buffer_bytes,
			      (unsigned short)idx, io_uring_buf_ring_mask(r->count), offset);
}

/* uring.c */

extern const struct apus_dp_queue_ops apus_dp_uring_ops, apus_dp_uring_polled_ops;
/** Polled: registers or forgets the descriptor of a place. False: the kernel refuses. Under the turn. */
bool apus_dp_uring_set_file(struct apus_dp_uring *r, uint32_t socket_idx, int fd);
/** Whether the calling thread is the one that may submit. */
bool apus_dp_uring_is_own(const struct apus_dp_uring *r);

/* uring_open.c */

/** See apus_dp_queue_close(). */
void apus_dp_uring_close(struct apus_dp_queue *q);
/** True if a ring's kernel thread sleeps and has to be told of work, by a system call. */
static inline bool apus_dp_uring_sleeps(const struct io_uring *ring)
{
	/* Relaxed: for counting only; liburing looks again, with a fence. */
	return __atomic_load_n(ring->sq.kflags, __ATOMIC_RELAXED) & IORING_SQ_NEED_WAKEUP;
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
