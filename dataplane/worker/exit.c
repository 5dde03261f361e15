/* SPDX-License-Identifier: Apache-2.0 */
/* Sends what workers still hold when the process calls exit() without destroying them. */
#include "dataplane/worker/sleeper.h"
#include "base/shared/cancel.h"
#include "dataplane/worker/worker.h"
#include "dataplane/worker/write_ring.h"
#include "dataplane/writer/log.h"

/* Bounds the wait for locks and for room in the histories, for all workers together. */
#define PATIENCE_NS APUS_NS_PER_SEC

static struct apus_lock list_lock;
static struct apus_dp_worker *workers;

void apus_dp_worker_flush_at_exit(struct apus_dp_worker *worker, bool is_wanted)
{
	struct apus_dp_worker **link = &workers;

	apus_lock_take(&list_lock);
	while (*link && *link != worker)
		link = &(*link)->exit_next;
	if (is_wanted)
		*link = worker;
	else if (*link)
		*link = worker->exit_next;
	apus_lock_release(&list_lock);
}

/* A child must not send its parent's samples again. */
static void forget_workers(void)
{
	workers = NULL;
	list_lock = (struct apus_lock){0};
}

__attribute__((constructor)) static void watch_forks(void)
{
	pthread_atfork(NULL, NULL, forget_workers);
}

static bool has_blocked_ring(const struct apus_dp_worker *w)
{
	for (const struct apus_dp_write_ring *ring = w->write_rings; ring; ring = ring->next)
		if (ring->is_blocked)
			return true;
	return false;
}

/* The exiting thread keeps the lock, so that no endpoint is deleted, and runs the worker itself. */
static void flush_worker(struct apus_dp_worker *w, struct apus_mono deadline)
{
	APUS_DEFER_CANCEL;

	apus_dp_bells_set_away(&w->bells, true);
	apus_dp_write_rings_flush(w);
	while (has_blocked_ring(w) && apus_mono_before(apus_mono_now(), deadline)) {
		if (apus_dp_worker_poll(w, apus_mono_now()) == 0)
			apus_dp_poll_until(NULL, 0,
					   apus_mono_add(apus_mono_now(), 100 * APUS_NS_PER_US));
		apus_dp_write_rings_flush(w);
	}
	for (uint32_t i = 0; i < w->writers.count; i++) {
		apus_dp_writer_release(w->writers.at[i].endpoint, apus_mono_now());
		apus_dp_writer_send_rest(w->writers.at[i].endpoint, apus_mono_now());
	}
}

static bool has_unaccepted_log(const struct apus_dp_worker *w)
{
	for (uint32_t i = 0; i < w->writers.count; i++) {
		const struct apus_dp_writer *writer = w->writers.at[i].endpoint;

		for (const struct apus_dp_log *log = writer->routes.logs; log; log = log->next)
			for (uint64_t rest = log->matched; rest && writer->seq.last;
			     rest &= rest - 1)
				if (apus_dp_log_end(log, rest)->is_unaccepted)
					return true;
	}
	return false;
}

/* Returns false if the control thread has yet to hand a log with samples to its reader. */
static bool try_flush(struct apus_dp_worker *w, struct apus_mono deadline)
{
	bool is_done;

	if (!apus_biased_lock_take_within(&w->turn.lock, PATIENCE_NS / 4))
		return true;
	apus_dp_worker_begin_turn(w);
	flush_worker(w, deadline);
	is_done = !has_unaccepted_log(w);
	apus_dp_worker_end_turn(w);
	return is_done;
}

/* A signal handler may call exit() while its thread holds a lock, so neither lock is awaited for ever. */
__attribute__((destructor)) static void flush_workers(void)
{
	struct apus_mono deadline = {0};

	if (!apus_lock_take_within(&list_lock, PATIENCE_NS))
		return;
	if (workers)
		deadline = apus_mono_add(apus_mono_now(), PATIENCE_NS);
	for (struct apus_dp_worker *w = workers; w; w = w->exit_next)
		while (!try_flush(w, deadline) && apus_mono_before(apus_mono_now(), deadline))
			apus_dp_poll_until(NULL, 0, apus_mono_add(apus_mono_now(), APUS_NS_PER_MS));
	apus_lock_release(&list_lock);
}
