/* SPDX-License-Identifier: Apache-2.0 */
/* What has not left a writer yet, the wait for it, and the warnings; see ending.h. */
#include "dataplane/worker/ending.h"

#include "base/log.h"
#include "dataplane/worker/worker.h"
#include "dataplane/worker/write_ring.h"
#include "dataplane/writer/log.h"
#include "dataplane/writer/send/sender.h"

#include <stdio.h>
#include <sys/param.h>

/* Unsent samples are not awaited for a reader that has stood still for one longest wait, or for this time. */
#define STANDSTILL_MAX_NS (3 * APUS_NS_PER_SEC)
/* After a longest wait in vain, flushes wait for no slow reader during so many such times. The flushing thread may
 * be the one that drives that reader. */
#define IMPATIENT_WAITS 10
/* A subflow can catch up without any event that ends a sleep. */
#define LOOK_NS APUS_NS_PER_MS

struct rest {
	unsigned left, awaited; /* APUS_DP_REST_… */
	apus_seq unacked_count;
};

static void note(struct rest *rest, unsigned bit, bool is_awaited)
{
	rest->left |= bit;
	rest->awaited |= is_awaited ? bit : 0;
}

static int64_t patience_of(const struct apus_dp_ending *e)
{
	return MIN(e->deadline.ns - e->began.ns, STANDSTILL_MAX_NS);
}

/* A slow path or a full reader is awaited only if a write would have to wait for it too. */
static bool holds_up(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
		     const struct apus_dp_ending *e)
{
	return apus_dp_is_reliable(s) && !w->cache.limits.depth &&
	       (e->kind != APUS_DP_FLUSH || !apus_mono_before(e->began, w->impatient_until));
}

static void note_subflow(struct rest *rest, const struct apus_dp_writer *w,
			 const struct apus_dp_destination *d, const struct apus_dp_writer_state *s,
			 const struct apus_dp_ending *e, struct apus_mono now)
{
	const struct apus_dp_subflow *st = &d->subflow;
	const int64_t patience_ns = patience_of(e);
	const bool is_slow =
		st->sent_samples >= st->room_end || apus_dp_subflow_is_throttled(w, d, now);

	if (st->is_behind && st->next.seq <= e->last)
		note(rest, APUS_DP_REST_UNSENT,
		     (!is_slow || holds_up(w, s, e)) &&
			     apus_dp_subflow_will_move(w, d, patience_ns));
	if (!apus_dp_is_reliable(s) || s->acked >= e->last)
		return;
	if (apus_dp_writer_is_backlogged(w, d))
		note(rest, APUS_DP_REST_UNSENT, holds_up(w, s, e));
	/* What was written while the reader had no subflow leaves only on its request. */
	if (MAX(apus_dp_writer_acked_by(w, s), s->matched_after) < MIN(st->announced, e->last))
		note(rest, APUS_DP_REST_UNSENT,
		     holds_up(w, s, e) &&
			     now.ns - MAX(st->progress_at.ns, e->began.ns) < patience_ns);
}

static void note_log(struct rest *rest, const struct apus_dp_writer *w,
		     const struct apus_dp_writer_state *s, const struct apus_dp_ending *e,
		     struct apus_mono now)
{
	/* Relaxed: pairs with apus_dp_worker_note_log(), and publishes nothing. */
	const int64_t moved_ns =
		atomic_load_explicit(&w->worker->logs_moved_ns, memory_order_relaxed);
	struct apus_dp_shm_out *end = s->host.shm;
	bool moves;

	if (!end->is_unaccepted && !(s->host.behind && s->cursor < e->last))
		return;
	if (!end->awaited_since.ns || (!end->is_unaccepted && end->awaited_ack != s->acked)) {
		end->awaited_ack = s->acked;
		end->awaited_since = now;
	}
	moves = now.ns - end->awaited_since.ns < patience_of(e);
	if (!end->is_unaccepted)
		note(rest, APUS_DP_REST_UNSENT, moves && holds_up(w, s, e));
	else
		note(rest, APUS_DP_REST_UNMAPPED,
		     e->kind == APUS_DP_FLUSH ? moves : now.ns - moved_ns < APUS_DP_ACCEPTANCE_NS);
}

static bool counts(const struct apus_dp_writer_state *s, const struct apus_dp_ending *e)
{
	return e->kind == APUS_DP_FLUSH
		       ? !s->match->never_blocks
		       : e->kind != APUS_DP_EXIT || !apus_dp_is_exiting(&s->prefix);
}

/* Returns what has not left yet, of the samples up to e->last. */
static struct rest find_rest(const struct apus_dp_writer *w, const struct apus_dp_ending *e,
			     struct apus_mono now)
{
	/* A suspended publisher holds the samples behind `sent`. */
	apus_seq acked = w->seq.sent;
	struct rest rest = {0};

	APUS_DP_EACH_SUBFLOW(d, w)
	APUS_DP_EACH_MEMBER (s, w, d)
		if (counts(s, e))
			note_subflow(&rest, w, d, s, e, now);
	/* An unresponsive reader has no subflow. One that has never answered does not count as matched. */
	APUS_DP_EACH_MEMBER (s, w, &w->waiting)
		if (counts(s, e) && !s->net.awaited && s->acked < e->last)
			note(&rest, APUS_DP_REST_UNSENT, false);
	if (w->readers.shm_count && e->last)
		APUS_DP_EACH_MATCH (s, w)
			if (s->host.shm && counts(s, e))
				note_log(&rest, w, s, e, now);
	if (apus_dp_writer_awaits_socket(w))
		note(&rest, APUS_DP_REST_IN_SOCKET,
		     e->kind != APUS_DP_FLUSH && w->seq.last == e->last);
	if (e->kind == APUS_DP_FLUSH)
		return rest;
	if (w->ring && w->ring->is_blocked)
		note(&rest, APUS_DP_REST_QUEUED, true);
	APUS_DP_EACH_OWING (s, w) {
		if (!counts(s, e) || s->acked >= MIN(e->last, w->seq.sent))
			continue;
		rest.awaited |= s->demoted ? 0 : APUS_DP_REST_UNACKED;
		acked = s->match->never_blocks ? acked : MIN(acked, s->acked);
	}
	if (w->service.parked && w->service.parked <= e->last)
		rest.awaited |= APUS_DP_REST_UNACKED;
	/* Without any wait, the newest sample of a KEEP_LAST writer is seldom acknowledged. */
	if (acked < e->last && (!w->cache.limits.depth || w->worker->config.linger_ns))
		note(&rest, APUS_DP_REST_UNACKED, false);
	rest.left &= ~APUS_DP_REST_UNSENT; /* those go out in the end, or are unacknowledged too */
	rest.unacked_count = e->last - acked;
	return rest;
}

void apus_dp_warn_of_rest(const struct apus_dp_writer *w, enum apus_dp_end kind, unsigned rest,
			  apus_seq count)
{
	static const char *const calls[] = {": a flush has left samples behind", " is deleted",
					    ": the process exits"};
	static const char *const causes[] = {
		", and queued samples are lost; call apus_writer_wait_acked() first, or raise writer.linger",
		" unacknowledged samples; call apus_writer_wait_acked() first, or raise writer.linger",
		", and a reader on this host has not answered, so it may lose all samples; check that its process runs, or set shm = on",
		" while best-effort samples wait for a slow link; raise writer.linger, or write less",
		" for a slow path, or for a slow, silent or full reader. To end with _exit(), call apus_writer_wait_acked() first, or raise max_blocking_ns and writer.linger"};
	const char *cause = causes[__builtin_ctz(rest)];
	char number[40] = "";

	if ((rest & -rest) == APUS_DP_REST_UNACKED)
		snprintf(number, sizeof(number), " with up to %lld", (long long)count);
	if (kind == APUS_DP_EXIT)
		apus_warn_at_exit("writer \"%s\"%s%s%s", w->topic, calls[kind], number, cause);
	else
		apus_warn("writer \"%s\"%s%s%s", w->topic, calls[kind], number, cause);
}

/* Returns what is awaited. The last look, which `is_over` asks for, warns and returns what it has warned of. */
static unsigned look(struct apus_dp_ending e, bool is_over, struct apus_mono now)
{
	const struct apus_dp_writer *only = e.writer;
	unsigned found = 0;

	for (uint32_t i = 0; i < (only ? 1 : e.worker->writers.count); i++) {
		struct apus_dp_writer *w = only ? e.writer : e.worker->writers.at[i].endpoint;
		struct rest rest;

		e.last = only ? e.last : w->seq.at_exit;
		if (w->readers.shm_count && (e.kind != APUS_DP_FLUSH || now.ns > e.began.ns))
			apus_dp_writer_look_at_shm(w, now);
		if (is_over && e.kind != APUS_DP_FLUSH)
			apus_dp_writer_send_rest(w, now);
		apus_dp_worker_hand_over(e.worker, now);
		rest = find_rest(w, &e, now);
		if (is_over && rest.left && now.ns - e.began.ns >= patience_of(&e))
			w->impatient_until = apus_mono_add(now, IMPATIENT_WAITS * patience_of(&e));
		if (!is_over) {
			if (rest.awaited & APUS_DP_REST_UNACKED)
				apus_dp_writer_ask_now(w, now);
			found |= rest.awaited | (rest.left ? APUS_DP_REST_STAYS : 0);
		} else if (rest.left && w->topic && !(w->warned_calls & 1 << e.kind)) {
			w->warned_calls |= 1 << e.kind;
			apus_dp_warn_of_rest(w, e.kind, found = rest.left, rest.unacked_count);
		}
	}
	return found;
}

int apus_dp_end(const struct apus_dp_ending *e)
{
	for (struct apus_mono now = e->writer ? e->began : apus_mono_now();;
	     now = apus_mono_now()) {
		const unsigned found = look(*e, false, now);
		/* A job that has just begun would lose all its samples, so a mapping is awaited without linger too. */
		const unsigned mask = apus_mono_before(now, e->deadline) ? ~APUS_DP_REST_STAYS
				      : e->kind != APUS_DP_FLUSH         ? APUS_DP_REST_UNMAPPED
									 : 0;

		if (!(found & mask) || (e->kind == APUS_DP_DELETION && apus_dp_worker_thread))
			return (found || e->kind == APUS_DP_EXIT) && look(*e, true, now);
		/* The worker's thread may be in a listener, and may be this one. */
		apus_dp_pack_watch_backlog(e->worker, apus_mono_add(now, 2 * LOOK_NS));
		if (!e->pause(e->user, apus_mono_add(now, LOOK_NS)))
			return -1;
	}
}
