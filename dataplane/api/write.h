/* SPDX-License-Identifier: Apache-2.0 */
/* What the files behind the public write calls share. */
#ifndef APUS_DATAPLANE_API_WRITE_H
#define APUS_DATAPLANE_API_WRITE_H

#include <apus/progress.h>

#include "dataplane/api/entity.h"
#include "dataplane/worker/write_ring.h"

/** A write that waits for room; zero at first. */
struct apus_dp_room_wait {
	struct apus_mono deadline; /* the time runs from the first refusal on */
	uint32_t polls;
	struct apus_dp_wait sleep;
};

/** writer_wait.c: the deadline of a write that starts to wait now, within apus_limit_blocking(). */
struct apus_mono apus_dp_blocking_end(int64_t blocking_ns, struct apus_mono now);
/** writer_wait.c: waits until the history may have room, and releases the worker lock meanwhile.
 *  Returns 0, or the error of the write if it may not wait any longer. */
int apus_dp_await_room(struct apus_writer *w, struct apus_dp_room_wait *wait);
/** writer.c: one attempt to write a payload of change->payload_bytes. Returns 0, APUS_EAGAIN or the error of the write. Needs the worker lock. */
int apus_dp_try_write(struct apus_writer *w, const void *payload,
		      const struct apus_dp_write *change, struct apus_mono now);

/* --- write_ring.c; the caller holds no worker lock -------------------------------------------- */

/** Gives a writer a ring of at least `bytes`. Returns 0 or APUS_ENOMEM. */
int apus_dp_write_ring_create(struct apus_writer *w, uint32_t bytes);
/** Frees the writer's ring, if it has one. */
void apus_dp_write_ring_destroy(struct apus_writer *w);

/** True if the caller is the thread that polls the writer's worker, and no earlier sample or error is in the ring. */
static APUS_ALWAYS_INLINE bool apus_dp_is_driving(const struct apus_writer *w)
{
	const struct apus_dp_worker *worker = w->worker;

	return apus_dp_write_rings_watcher(worker) == apus_biased_lock_caller(&worker->turn.lock) &&
	       !worker->spawned && worker->config.coalesces &&
	       /* Relaxed: see note_refusal() in write_ring.c. */
	       !atomic_load_explicit(&w->ring->refusal, memory_order_relaxed) &&
	       apus_dp_write_ring_is_empty(w->ring);
}

/** The ring cannot take this change, and has been emptied so that the caller can write it directly. */
#define APUS_DP_NOT_QUEUED 1

/** Queues a sample, or else a payload of change->payload_bytes. With neither, the call only makes way
 *  for a direct write. Returns 0, APUS_DP_NOT_QUEUED or the error of the write. */
int apus_dp_enqueue(struct apus_writer *w, const void *sample, const void *payload,
		    const struct apus_dp_write *change);
/** Moves all queued samples into the history. A deadline of 0 stands for max_blocking_ns. Returns 0,
 *  also without a ring, or APUS_ETIMEDOUT, APUS_EDEADLK or the refusal of a queued sample. */
int apus_dp_dequeue_all(struct apus_writer *w, struct apus_mono deadline);
/** The same for the samples that were queued at the first step of a wait. */
int apus_dp_dequeue_step(struct apus_writer *w, struct apus_wait_state *state,
			 struct apus_mono deadline);
/** The deadline, or the earlier instant at which a sample expires. Needs the worker lock. */
struct apus_mono apus_dp_sleep_limit(const struct apus_dp_writer *dp, struct apus_mono deadline,
				     struct apus_mono now);

#endif
