/* SPDX-License-Identifier: Apache-2.0 */
/* Doorbells that writes leave to the worker thread; see bells.h. */
#include "dataplane/core/context.h"
#include "shm/bell.h"

/* Some worker of this process has queued a doorbell. */
static _Atomic bool has_queued;

void apus_dp_bells_finish(struct apus_dp_bells *b)
{
	/* Seq_cst, all: B1 and B2 pair with B3 and B4. The head moves after its descriptor's use. */
	if (atomic_load(&b->head) == atomic_load(&b->tail))
		return;
	apus_lock_take(&b->lock);
	/* Seq_cst: as above. */
	for (uint32_t at = atomic_load(&b->head); at != atomic_load(&b->tail);) {
		(void)apus_shm_bell_ring(b->fds[at % APUS_DP_BELLS_QUEUED]);
		/* Seq_cst: as above. */
		atomic_store(&b->head, ++at);
	}
	apus_lock_release(&b->lock);
}

void apus_dp_bells_set_away(struct apus_dp_bells *b, bool is_away)
{
	/* B1: seq_cst, pairs with B4. Either this thread sees the new tail (B2), or the write sees the flag. */
	atomic_store(&b->is_away, is_away);
	apus_dp_bells_finish(b);
}

bool apus_dp_bells_must_repeat(void)
{
	/* Relaxed: pairs with the store below, and only saves other processes a system call. */
	return atomic_load_explicit(&has_queued, memory_order_relaxed) &&
	       apus_thread_is_real_time();
}

void apus_dp_bells_ring(struct apus_dp_worker *w, const int *fds, uint32_t count)
{
	struct apus_dp_bells *b = &w->bells;
	/* Seq_cst: the load of the head pairs with its store in apus_dp_bells_finish(). */
	uint32_t tail = atomic_load(&b->tail),
		 room = APUS_DP_BELLS_QUEUED - (tail - atomic_load(&b->head));

	(void)apus_shm_bell_ring(fds[0]);
	/* Seq_cst: a first look at B1, which B4 repeats. */
	if (count <= APUS_DP_BELLS_OWN || atomic_load(&b->is_away) || count > room || !w->spawned ||
	    !w->config.wakes_readers || apus_thread_is_real_time()) {
		for (uint32_t i = 1; i < count; i++)
			(void)apus_shm_bell_ring(fds[i]);
		return;
	}
	for (uint32_t i = 1; i < count; i++)
		b->fds[tail++ % APUS_DP_BELLS_QUEUED] = fds[i];
	/* Relaxed: see apus_dp_bells_must_repeat(). */
	atomic_store_explicit(&has_queued, true, memory_order_relaxed);
	/* B3 and B4: seq_cst, pair with B2 and B1. */
	atomic_store(&b->tail, tail);
	if (atomic_load(&b->is_away))
		apus_dp_bells_finish(b);
	else if (w->idle == APUS_DP_IDLE_BLOCK)
		apus_dp_worker_wake(w);
}
