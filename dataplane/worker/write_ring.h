/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The ring through which a writer's samples reach its worker, with `send.thread = worker`.
 *
 * The application appends records at the tail, and the holder of the worker lock consumes them at
 * the head. The two share no lock. Positions count bytes and never wrap. A record is contiguous: one
 * that passes the end of the ring continues in spare memory behind it. api/write_ring.c has the
 * format of the records. This file has the worker's part: it makes sure that each record is found.
 *
 * A worker that stops watching its rings says so (Q3) and then reads the tails (Q2). A write stores
 * its tail (Q1) and then reads the worker's state (Q4). All four are seq_cst, so one side sees the other.
 *
 * A poll visits only the busy rings. It drops a ring that stays empty in the same way: it clears
 * `is_polled` (Q5) and reads the tail. Between Q1 and Q4 a write reads that flag (Q6), and queues the ring.
 */
#ifndef APUS_DATAPLANE_WORKER_WRITE_RING_H
#define APUS_DATAPLANE_WORKER_WRITE_RING_H

#include "dataplane/core/context.h"

struct apus_dp_write_ring {
	/* Constant. */
	uint8_t *memory;
	uint32_t bytes;       /* a power of two */
	uint32_t payload_max; /* at most half of that */
	struct apus_writer *owner;
	struct apus_dp_writer *writer;
	/** Moves a bounded number of records into the history, and returns that number. */
	int (*drain)(struct apus_dp_write_ring *ring, struct apus_mono now);
	_Atomic int refusal; /* the error of a dropped record, until a call has returned it */
	_Atomic bool is_polled;

	/* Of the threads that write. Only two threads that share this writer meet at the lock. */
	struct apus_lock lock APUS_CACHE_ALIGNED;
	uint64_t own_tail, seen_head;
	struct apus_quick_clock clock;
	void *scratch; /* in which apus_write_cdr() checks a payload */

	_Atomic uint64_t tail APUS_CACHE_ALIGNED;

	/* Written under the worker lock. */
	_Atomic uint64_t head APUS_CACHE_ALIGNED;
	struct apus_dp_write_ring *next, **link; /* `link` points to the pointer to this ring */
	struct apus_dp_watch watch;              /* in the worker's busy_rings; writes fire it */
	uint32_t empty_polls;
	bool is_blocked;     /* the history had no room for the record at the head */
	uint64_t blocked_at; /* apus_dp_writer_progress() then */
};

static inline uint64_t apus_dp_write_ring_head(const struct apus_dp_write_ring *ring)
{
	/* Acquire: pairs with the release in the drain, which has read the records before the head. */
	return atomic_load_explicit(&ring->head, memory_order_acquire);
}

static inline uint64_t apus_dp_write_ring_tail(const struct apus_dp_write_ring *ring)
{
	/* Q2: seq_cst, pairs with Q1, which publishes the records before the tail. */
	return atomic_load(&ring->tail);
}

static inline bool apus_dp_write_ring_is_empty(const struct apus_dp_write_ring *ring)
{
	return apus_dp_write_ring_head(ring) == apus_dp_write_ring_tail(ring);
}

/** Wakes the worker's thread, or drains the ring in place of a driven worker. No lock held. */
void apus_dp_write_ring_alert(struct apus_dp_worker *worker, struct apus_dp_write_ring *ring);

/** The thread that will drain the rings, or 0 if the worker's poller sleeps or is no pinned loop. Any thread. */
static inline uint32_t apus_dp_write_rings_watcher(const struct apus_dp_worker *worker)
{
	/* Q4: seq_cst, pairs with Q3. */
	return atomic_load(&worker->ring_watcher);
}

/* The rest needs the worker lock. */

/** Drains a part of each busy ring, and returns the number of records. */
int apus_dp_write_rings_poll(struct apus_dp_worker *worker, struct apus_mono now);
/** Drains what a ring holds now, as far as the history has room. */
void apus_dp_write_ring_flush(struct apus_dp_worker *worker, struct apus_dp_write_ring *ring);
/** The same for all rings. */
void apus_dp_write_rings_flush(struct apus_dp_worker *worker);
/** The owner of the worker's poller will drain the rings. Returns true if the rings were unwatched. */
bool apus_dp_write_rings_watch(struct apus_dp_worker *worker);
/** The caller is about to sleep. Returns false if a ring has work. */
bool apus_dp_write_rings_unwatch(struct apus_dp_worker *worker);

#endif
