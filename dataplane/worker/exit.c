/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sends what workers still hold when the process calls exit() without destroying them, waits for the
 * acknowledgements, and warns of what is missing then.
 *
 * The exiting thread visits the workers in turns, so they share one waiting time. It waits only for the samples
 * that a writer had at its first visit, because other threads may go on writing. A signal handler may call exit()
 * while its thread holds a lock, so no lock is awaited for ever.
 */
#include "dataplane/worker/sleeper.h"
#include "base/log.h"
#include "base/shared/cancel.h"
#include "dataplane/worker/worker.h"
#include "dataplane/worker/write_ring.h"
#include "dataplane/writer/log.h"
#include "dataplane/writer/order.h"
#include "dataplane/writer/send/sender.h"

/* Bounds the wait for locks and for room in the histories and sockets, for all workers together. */
#define PATIENCE_NS APUS_NS_PER_SEC
/* The pause between two visits of a worker. */
#define PAUSE_NS (200 * APUS_NS_PER_US)

static struct apus_lock list_lock;
static struct apus_dp_worker *workers;

void apus_dp_worker_flush_at_exit(struct apus_dp_worker *worker, bool is_wanted)
{
	struct apus_dp_worker **link = &workers;

	apus_lock_take(&list_lock);
	while (*link && *link != worker)
		link = &(*link)->exit.next;
	if (is_wanted)
		*link = worker;
	else if (*link)
		*link = worker->exit.next;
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

static uint32_t count_unaccepted(const struct apus_dp_writer *writer)
{
	uint32_t count = 0;

	for (const struct apus_dp_log *log = writer->routes.logs; log; log = log->next)
		for (uint64_t rest = log->matched; rest && writer->seq.at_exit; rest &= rest - 1)
			count += apus_dp_log_end(log, rest)->is_unaccepted;
	return count;
}

/* True while the control thread hands logs to their readers, and the readers go on mapping them. */
static bool awaits_acceptance(struct apus_dp_worker *w, struct apus_mono now)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < w->writers.count; i++)
		count += count_unaccepted(w->writers.at[i].endpoint);
	if (count < w->exit.unaccepted_count || !w->exit.acceptance_due.ns)
		w->exit.acceptance_due = apus_mono_add(now, APUS_DP_ACCEPTANCE_NS);
	w->exit.unaccepted_count = count;
	return count && apus_mono_before(now, w->exit.acceptance_due);
}

/* A reader of this process ends with it, so nothing waits for that reader. */
static bool lacks_samples(const struct apus_dp_writer *writer, const struct apus_dp_writer_state *s)
{
	for (const struct apus_dp_worker *w = workers; w; w = w->exit.next)
		if (apus_prefix_equal(&w->config.prefix, &s->prefix))
			return false;
	return s->acked < writer->seq.at_exit;
}

/* Asks for acknowledgements. Returns true if a responsive reader has yet to send one. */
static bool linger(struct apus_dp_writer *writer, struct apus_mono now)
{
	if (writer->readers.shm_count)
		apus_dp_writer_look_at_shm(writer, now);
	APUS_DP_EACH_OWING (s, writer) {
		if (s->demoted || s->acked >= writer->seq.sent || !lacks_samples(writer, s))
			continue;
		apus_dp_writer_ask_now(writer, now);
		return true;
	}
	return writer->service.parked && writer->service.parked <= writer->seq.at_exit;
}

static void warn_of_rest(const struct apus_dp_writer *writer)
{
	/* A suspended publisher holds the samples behind `sent`. */
	apus_seq acked = writer->readers.match_count ? writer->seq.sent : writer->seq.at_exit;

	APUS_DP_EACH_OWING (s, writer)
		if (!s->match->never_blocks && lacks_samples(writer, s))
			acked = apus_seq_min(acked, s->acked);
	/* Without any wait, the newest sample of a KEEP_LAST writer is seldom acknowledged. */
	if (acked < writer->seq.at_exit && writer->topic &&
	    (writer->cache.limits.depth == 0 || writer->worker->config.linger_ns))
		apus_warn_at_exit(
			"writer \"%s\": the process exits with up to %lld unacknowledged samples; call apus_writer_wait_acked() first, or raise writer.linger",
			writer->topic, (long long)(writer->seq.at_exit - acked));
	else if (writer->topic && count_unaccepted(writer))
		apus_warn_at_exit(
			"writer \"%s\": the process exits, and a reader on this host has not answered, so it may lose all samples; check that its process runs, or set shm = on",
			writer->topic);
	else if (writer->topic && apus_dp_writer_awaits_socket(writer))
		apus_warn_at_exit(
			"writer \"%s\": the process exits while best-effort samples wait for a slow link; raise writer.linger, or write less",
			writer->topic);
}

/* Sends what is left, as far as the readers' buffers hold it. */
static void give_up(struct apus_dp_worker *w, struct apus_mono now)
{
	for (const struct apus_dp_write_ring *ring = w->write_rings; ring; ring = ring->next)
		if (ring->is_blocked && ring->writer->topic)
			apus_warn_at_exit(
				"writer \"%s\": the process exits, and queued samples are lost; call apus_writer_wait_acked() first",
				ring->writer->topic);
	for (uint32_t i = 0; i < w->writers.count; i++)
		apus_dp_writer_send_rest(w->writers.at[i].endpoint, now);
	apus_dp_queue_drain(w->config.queue);
	for (uint32_t i = 0; i < w->writers.count; i++)
		warn_of_rest(w->writers.at[i].endpoint);
}

/* The poll may allocate, which is unsafe in a signal handler. So the worker's thread polls if it can. */
static bool needs_poll(const struct apus_dp_worker *w)
{
	return !w->spawned || apus_dp_worker_thread || w->stand_in_fd >= 0;
}

/* Returns true if the worker needs another visit. The caller holds its lock. */
static bool visit(struct apus_dp_worker *w, struct apus_mono start)
{
	const struct apus_mono now = apus_mono_now();
	const bool is_patient = now.ns - start.ns < PATIENCE_NS;
	const bool lingers = now.ns - start.ns < w->config.linger_ns;
	const bool is_first = !w->exit.has_flushed;
	bool waits = false, is_refused = false;

	apus_dp_bells_set_away(&w->bells, true);
	if (is_first) {
		apus_dp_write_rings_flush(w);
		waits = has_blocked_ring(w) && (is_patient || lingers);
		w->exit.has_flushed = !waits;
	}
	for (uint32_t i = 0; i < w->writers.count; i++) {
		struct apus_dp_writer *writer = w->writers.at[i].endpoint;

		if (is_first) {
			apus_dp_writer_release(writer, now);
			apus_dp_order_tell(writer, now);
			writer->seq.at_exit = writer->seq.last;
		}
		waits |= linger(writer, now) && lingers;
	}
	/* Only now can a full socket refuse what the writers have released. */
	apus_dp_out_flush(&w->out);
	apus_dp_worker_hand_over(w, now);
	for (uint32_t i = 0; i < w->writers.count; i++)
		is_refused |= apus_dp_writer_awaits_socket(w->writers.at[i].endpoint);
	/* Other threads may keep the socket full, so this wait has a limit of its own. */
	if (waits || is_first)
		w->exit.socket_due = apus_mono_add(now, PATIENCE_NS);
	waits |= is_refused && lingers && apus_mono_before(now, w->exit.socket_due);
	waits |= awaits_acceptance(w, now);
	if (!waits)
		give_up(w, now);
	else if (needs_poll(w))
		(void)apus_dp_worker_poll(w, now);
	return waits;
}

static bool try_visit(struct apus_dp_worker *w, struct apus_mono start)
{
	const bool is_interrupted = apus_biased_lock_is_held(&w->turn.lock);
	bool waits;

	if (!is_interrupted && apus_biased_lock_take_within(&w->turn.lock, PATIENCE_NS / 4)) {
		apus_dp_worker_begin_turn(w);
		waits = visit(w, start);
		apus_dp_worker_end_turn(w);
		return waits;
	}
	if (!is_interrupted && apus_mono_now().ns - start.ns < PATIENCE_NS)
		return true;
	if (!is_interrupted || w->writers.count)
		apus_warn_at_exit(
			"the process exits inside another call of Apus, so its last samples may be lost; call exit() outside of signal handlers");
	return false;
}

__attribute__((destructor)) static void flush_workers(void)
{
	APUS_DEFER_CANCEL;
	struct apus_mono start = {0};

	if (!apus_lock_take_within(&list_lock, PATIENCE_NS))
		return;
	if (workers)
		start = apus_mono_now();
	for (bool waits = true; waits;) {
		waits = false;
		for (struct apus_dp_worker *w = workers; w; w = w->exit.next) {
			w->exit.is_done = w->exit.is_done || !try_visit(w, start);
			waits |= !w->exit.is_done;
		}
		if (waits)
			apus_dp_poll_until(NULL, 0, apus_mono_add(apus_mono_now(), PAUSE_NS));
	}
	apus_lock_release(&list_lock);
}
