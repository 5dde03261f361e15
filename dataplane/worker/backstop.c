/* SPDX-License-Identifier: Apache-2.0 */
/* The control thread steps in for a poller that is late (core/poller.h). It takes the worker lock only then, so a
 * worker that is polled keeps its bias. */
#include "dataplane/worker/worker.h"
#include "dataplane/worker/write_ring.h"

#include <sys/param.h>

/* The control thread looks this often, and for so long after the last held sample. A longer watch would
 * cost more wake-ups than it saves (found/backstop in scenes.txt). */
#define LOOK_NS APUS_NS_PER_MS

/* Returns the expiry of a pinned loop. If that has passed, it sends what the loop has left, and returns 0. */
static int64_t await_pinned_loop(struct apus_dp_worker *worker, struct apus_mono now)
{
	int64_t until_ns = apus_dp_worker_late_ns(worker);

	if (now.ns < until_ns)
		return until_ns;
	apus_dp_worker_take_turn(worker);
	until_ns = apus_dp_poller_at(&worker->poller, now) == APUS_DP_PINNED_LOOP
			   ? worker->poller.until.ns
			   : 0;
	if (!until_ns) {
		apus_dp_worker_note(worker, APUS_DP_ON_REST, now);
		if (!apus_dp_write_rings_unwatch(worker))
			apus_dp_write_rings_flush(worker);
		apus_dp_pack_send(worker, now);
	}
	apus_dp_worker_end_turn(worker);
	return until_ns;
}

static struct apus_mono watch_packing(struct apus_dp_worker *worker, struct apus_mono now)
{
	struct apus_dp_pack_watch *watch = &worker->pack.watch;
	/* Relaxed, all: they pair with ask_for_watch() in pack.c. The lock orders the rest. */
	const int64_t late_ns = now.ns - atomic_load_explicit(&watch->due_ns, memory_order_relaxed);
	const int64_t idle_ns = MIN(late_ns, now.ns - atomic_load_explicit(&watch->backlog_end_ns,
									   memory_order_relaxed));
	const bool is_holding = atomic_load_explicit(&worker->turn.is_pinned, memory_order_relaxed);
	const bool must_send = is_holding && late_ns > APUS_DP_LATE_NS;
	const bool must_poll = apus_dp_pack_lacks_poll(worker, now);
	int work = 0;

	if ((must_send || must_poll) && apus_biased_lock_take_within(&worker->turn.lock, 0)) {
		apus_dp_worker_begin_data_turn(worker);
		apus_dp_pack_send(worker, now);
		if (must_poll)
			work = apus_dp_worker_poll_as_guest(worker, apus_mono_now());
		apus_dp_worker_end_turn(worker);
	}
	/* What has just been sent may have asked for a longer watch. */
	if (is_holding || must_poll || idle_ns <= LOOK_NS)
		return apus_mono_add(now, work ? APUS_DP_LATE_NS : LOOK_NS);
	/* A write may just have seen the flag, without a fence behind its own stores. One more look finds
	 * those. Relaxed: as above. */
	if (atomic_exchange_explicit(&watch->is_on, false, memory_order_relaxed))
		watch->last_look = apus_mono_add(now, LOOK_NS);
	return apus_mono_before(now, watch->last_look) ? watch->last_look
						       : (struct apus_mono){INT64_MAX};
}

struct apus_mono apus_dp_worker_backstop(struct apus_dp_worker *worker, struct apus_mono now)
{
	const int64_t until_ns = !worker->spawned && apus_dp_write_rings_watcher(worker)
					 ? await_pinned_loop(worker, now)
					 : 0;

	return until_ns ? (struct apus_mono){until_ns} : watch_packing(worker, now);
}
