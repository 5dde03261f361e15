/* SPDX-License-Identifier: Apache-2.0 */
/* The control thread steps in for a poller that is late (core/poller.h). It takes the worker lock only then, so a
 * worker that is polled keeps its bias. */
#include "dataplane/worker/worker.h"
#include "dataplane/worker/write_ring.h"

#include <sys/param.h>

/* The control thread looks this often, and for so long after the last held sample. A longer watch would
 * cost more wake-ups than it saves (found/backstop in scenes.txt). */
#define LOOK_NS APUS_NS_PER_MS
/* For so long after a listener's call it looks for a slow one, as seldom as for a pinned loop. Only a call after a longer
 * pause has to wake it. */
#define LISTENERS_NS APUS_NS_PER_SEC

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

void apus_dp_worker_watch_listeners(struct apus_dp_worker *worker)
{
	const int64_t now_ns = worker->poller.polled_at.ns;
	/* Relaxed, both: they pair with watch_listeners(), which looks a little longer than this call expects. */
	const int64_t before_ns = atomic_load_explicit(&worker->listened_ns, memory_order_relaxed);

	atomic_store_explicit(&worker->listened_ns, now_ns, memory_order_relaxed);
	if (now_ns - before_ns > LISTENERS_NS - APUS_DP_PINNED_NS && worker->config.backstop)
		apus_dp_worker_wake(worker->config.backstop);
}

/* Polls for a worker whose thread is in a slow listener, so that the listener holds up no data. */
static struct apus_mono watch_listeners(struct apus_dp_worker *worker, struct apus_mono now)
{
	/* Relaxed: see above. */
	const int64_t listened_ns =
		atomic_load_explicit(&worker->listened_ns, memory_order_relaxed);
	/* Seq_cst: pairs with apus_dp_bells_set_away(). */
	const bool is_away = listened_ns && atomic_load(&worker->bells.is_away);
	int work = 0;

	if (!is_away || now.ns - listened_ns < LOOK_NS)
		return now.ns - listened_ns < LISTENERS_NS ? apus_mono_add(now, APUS_DP_PINNED_NS)
							   : (struct apus_mono){INT64_MAX};
	if (now.ns >= apus_dp_worker_late_ns(worker) && apus_dp_worker_try_turn(worker)) {
		if (!worker->poller.has_thread)
			work = apus_dp_worker_poll_as_guest(worker, apus_mono_now());
		apus_dp_worker_end_turn(worker);
	}
	return apus_mono_add(now, work ? APUS_DP_LATE_NS : LOOK_NS);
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

	return until_ns ? (struct apus_mono){until_ns}
			: apus_mono_min(watch_packing(worker, now), watch_listeners(worker, now));
}
