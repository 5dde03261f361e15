/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Ends the writers that the process has not deleted when it calls exit(); see ending.h. Then the
 * participants say goodbye. All workers first send what
 * they hold, so that they share one waiting time. A signal handler may call exit() while its thread holds a lock, so
 * no lock is awaited for ever.
 */
#include "base/log.h"
#include "base/shared/cancel.h"
#include "dataplane/worker/ending.h"
#include "dataplane/worker/sleeper.h"
#include "dataplane/worker/worker.h"
#include "dataplane/worker/write_ring.h"
#include "dataplane/writer/progress.h"

#define LOCK_WAIT_NS APUS_NS_PER_SEC
#define PAUSE_NS     (200 * APUS_NS_PER_US)

/* A change of the list needs both locks. exit() takes worker locks under the first, and the second comes after those. */
static struct apus_lock list_lock, search_lock;
static struct apus_dp_worker *workers;
static apus_dp_goodbye_fn *goodbye;
static _Atomic(apus_dp_awaits_store_fn *) awaits_store;

void apus_dp_exit_awaits_stores(apus_dp_awaits_store_fn *awaits)
{
	/* Relaxed: pairs with await_stores(), which the worker lock orders behind the writer's samples. */
	atomic_store_explicit(&awaits_store, awaits, memory_order_relaxed);
}

void apus_dp_worker_flush_at_exit(struct apus_dp_worker *worker, apus_dp_goodbye_fn *fn)
{
	struct apus_dp_worker **link = &workers;

	apus_lock_take(&list_lock);
	apus_lock_take(&search_lock);
	while (*link && *link != worker)
		link = &(*link)->exit_next;
	if (fn) {
		*link = worker;
		goodbye = fn;
	} else if (*link) {
		*link = worker->exit_next;
	}
	apus_lock_release(&search_lock);
	apus_lock_release(&list_lock);
}

/* A child must not send its parent's samples again. */
static void forget_workers(void)
{
	workers = NULL;
	list_lock = search_lock = (struct apus_lock){0};
}

__attribute__((constructor)) static void watch_forks(void)
{
	pthread_atfork(NULL, NULL, forget_workers);
}

bool apus_dp_is_exiting(const struct apus_prefix *participant)
{
	const struct apus_dp_worker *w = workers;

	while (w && !apus_prefix_equal(&w->config.prefix, participant))
		w = w->exit_next;
	return w != NULL;
}

bool apus_dp_is_of_process(const struct apus_prefix *participant)
{
	bool is_found;

	apus_lock_take(&search_lock);
	is_found = apus_dp_is_exiting(participant);
	apus_lock_release(&search_lock);
	return is_found;
}

static bool take_turn(struct apus_dp_worker *w)
{
	const bool is_interrupted = apus_biased_lock_is_held(&w->turn.lock);

	if (!is_interrupted && apus_biased_lock_take_within(&w->turn.lock, LOCK_WAIT_NS)) {
		apus_dp_worker_begin_turn(w);
		return true;
	}
	if (!is_interrupted || w->writers.count)
		apus_warn_at_exit(
			"the process exits inside another call of Apus, so its last samples may be lost; call exit() outside of signal handlers");
	return false;
}

/* Fixes the samples that exit() waits for. Those of a ring that had no room join them later. */
static void release(struct apus_dp_worker *w, bool is_first)
{
	const struct apus_mono now = apus_mono_now();

	for (uint32_t i = 0; i < w->writers.count; i++) {
		struct apus_dp_writer *writer = w->writers.at[i].endpoint;
		struct apus_dp_write_ring *ring = writer->ring;

		if (!is_first && !writer->queued_at_exit)
			continue;
		if (ring && is_first)
			writer->queued_at_exit = apus_dp_write_ring_tail(ring);
		if (ring)
			apus_dp_write_ring_flush(w, ring);
		if (!ring || apus_dp_write_ring_head(ring) >= writer->queued_at_exit)
			writer->queued_at_exit = 0;
		apus_dp_writer_release(writer, now);
		apus_dp_progress_announce(writer, now);
		writer->seq.at_exit = writer->seq.last;
	}
	apus_dp_out_flush(&w->out);
}

static bool pause_worker(void *worker, struct apus_mono until)
{
	struct apus_dp_worker *w = worker;

	/* The poll may allocate, which is unsafe in a signal handler. So the worker's thread polls if it can. */
	if (!w->spawned || apus_dp_worker_thread || w->stand_in_fd >= 0)
		(void)apus_dp_worker_poll(w, apus_mono_now());
	apus_dp_worker_end_turn(w);
	apus_dp_poll_until(NULL, 0, apus_mono_min(until, apus_mono_add(apus_mono_now(), PAUSE_NS)));
	if (!take_turn(w))
		return false;
	release(w, false);
	return true;
}

static bool has_samples_to_store(const struct apus_dp_worker *w)
{
	for (uint32_t i = 0; i < w->writers.count; i++) {
		const struct apus_dp_writer *writer = w->writers.at[i].endpoint;

		if (writer->config.is_stored && writer->seq.at_exit)
			return true;
	}
	return false;
}

/* Gives young writers the time to find their stores. Needs the worker lock. Returns false if that is lost. */
static bool await_stores(struct apus_dp_worker *w)
{
	/* Relaxed: see apus_dp_exit_awaits_stores(). */
	apus_dp_awaits_store_fn *awaits = atomic_load_explicit(&awaits_store, memory_order_relaxed);
	struct apus_mono until = {0};

	for (bool waits = awaits && has_samples_to_store(w); waits;) {
		apus_dp_worker_end_turn(w);
		waits = awaits(w, &until);
		if (!take_turn(w) || (waits && !pause_worker(w, (struct apus_mono){INT64_MAX})))
			return false;
	}
	return true;
}

/* A static program's own destructors may still write, and those of DPDK's ports and of the log must follow. */
__attribute__((destructor(103))) static void end_workers(void)
{
	APUS_DEFER_CANCEL;
	struct apus_dp_ending e = {APUS_DP_EXIT, .began = apus_mono_now(), .limit = {INT64_MAX},
				   .pause = pause_worker};

	if (!apus_lock_take_within(&list_lock, LOCK_WAIT_NS))
		return;
	for (struct apus_dp_worker *w = workers; w; w = w->exit_next) {
		if (!(w->is_exiting = take_turn(w)))
			continue;
		apus_dp_bells_set_away(&w->bells, true);
		release(w, true);
		/* The control thread polls it while this thread waits for another worker. */
		apus_dp_pack_watch_backlog(w, apus_mono_add(e.began, w->config.linger_ns));
		apus_dp_worker_end_turn(w);
	}
	for (struct apus_dp_worker *w = workers; w; w = w->exit_next) {
		e.user = e.worker = w;
		e.since = e.began;
		e.deadline = apus_mono_add(e.began, w->config.linger_ns);
		if (w->is_exiting && take_turn(w) && await_stores(w) && apus_dp_end(&e) >= 0)
			apus_dp_worker_end_turn(w);
	}
	for (struct apus_dp_worker *w = workers; w; w = w->exit_next)
		goodbye(w);
	apus_lock_release(&list_lock);
}
