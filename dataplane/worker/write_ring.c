/* SPDX-License-Identifier: Apache-2.0 */
/* How a worker finds the records in its writers' rings; see write_ring.h. */
#include "dataplane/worker/write_ring.h"

#include "dataplane/worker/worker.h"
#include "dataplane/writer/writer.h"

/* So many polls of an empty ring cost about as much as dropping and queueing it. */
#define EMPTY_POLLS 64

/* Returns true if polls need no longer visit a ring that has been found empty. */
static bool try_drop(struct apus_dp_write_ring *ring)
{
	if (++ring->empty_polls < EMPTY_POLLS)
		return false;
	/* Q5: seq_cst, pairs with Q6. */
	atomic_store(&ring->is_polled, false);
	return apus_dp_write_ring_is_empty(ring);
}

int apus_dp_write_rings_poll(struct apus_dp_worker *worker, struct apus_mono now)
{
	struct apus_dp_target *busy = &worker->busy_rings;
	int count = 0;

	apus_dp_target_collect(busy); /* takes the place of Q2 for a ring that is not polled */
	for (struct apus_dp_watch *last = busy->ready_last, *watch = NULL; watch != last;) {
		struct apus_dp_write_ring *ring = (watch = apus_dp_target_next(busy))->owner;

		if (!apus_dp_write_ring_is_empty(ring)) {
			/* Seq_cst, both: they pair with Q6. The load keeps the line shared. */
			if (!atomic_load(&ring->is_polled))
				atomic_store(&ring->is_polled, true);
			ring->empty_polls = 0;
			count += ring->drain(ring, now);
		} else if (try_drop(ring)) {
			continue;
		}
		apus_dp_target_keep(busy, watch);
	}
	return count;
}

void apus_dp_write_ring_flush(struct apus_dp_worker *worker, struct apus_dp_write_ring *ring)
{
	const uint64_t end = apus_dp_write_ring_tail(ring);

	while (apus_dp_write_ring_head(ring) < end &&
	       ring->drain(ring, apus_quick_mono(&worker->clock)) > 0)
		continue;
}

void apus_dp_write_rings_flush(struct apus_dp_worker *worker)
{
	for (struct apus_dp_write_ring *ring = worker->write_rings; ring; ring = ring->next)
		apus_dp_write_ring_flush(worker, ring);
}

static bool set_watcher(struct apus_dp_worker *worker, uint32_t thread)
{
	/* Seq_cst: pairs with Q4. The load keeps the line in the writers' caches. */
	return apus_dp_write_rings_watcher(worker) != thread &&
	       atomic_exchange(&worker->ring_watcher, thread) == 0;
}

bool apus_dp_write_rings_watch(struct apus_dp_worker *worker)
{
	return set_watcher(worker, worker->poller.owner);
}

/* True if a history that had no room may have some now. */
static bool can_resume(const struct apus_dp_worker *worker)
{
	for (const struct apus_dp_watch *w = worker->busy_rings.ready_first; w; w = w->ready_next) {
		const struct apus_dp_write_ring *r = w->owner;

		if (r->is_blocked && r->blocked_at != apus_dp_writer_progress(r->writer, 0))
			return true;
	}
	return false;
}

bool apus_dp_write_rings_unwatch(struct apus_dp_worker *worker)
{
	struct apus_dp_target *busy = &worker->busy_rings;
	bool has_work = false;

	(void)set_watcher(worker, 0); /* Q3 */
	apus_dp_target_collect(busy);
	/* This counts as a poll of the empty rings, because a worker that sleeps makes no others. */
	for (struct apus_dp_watch *last = busy->ready_last, *watch = NULL; watch != last;) {
		struct apus_dp_write_ring *ring = (watch = apus_dp_target_next(busy))->owner;

		if (apus_dp_write_ring_is_empty(ring) && try_drop(ring))
			continue;
		apus_dp_target_keep(busy, watch);
		has_work |= !ring->is_blocked && !apus_dp_write_ring_is_empty(ring);
		if (!has_work && ring->is_blocked && !ring->writer->stall.period_ns)
			apus_dp_writer_stall(ring->writer, apus_mono_now());
	}
	return !has_work && !can_resume(worker);
}

void apus_dp_write_ring_alert(struct apus_dp_worker *worker, struct apus_dp_write_ring *ring)
{
	if (!worker->spawned) {
		apus_dp_worker_take_turn(worker);
		apus_dp_write_ring_flush(worker, ring);
		apus_dp_worker_end_turn(worker);
	} else if (set_watcher(worker, UINT32_MAX)) { /* later writes need not ring again */
		apus_dp_worker_wake(worker);
	}
}
