/* SPDX-License-Identifier: Apache-2.0 */
/*
 * apus_writer_flush(), after which the samples have left the process.
 *
 * A flush waits while its samples are about to move: for an answer that opens a window, or for the mapping of a log.
 * A program may flush after each write, and one slow reader must not hold up all others. So the waits for a *slow*
 * stream have a budget: those for a throttled path, and with KEEP_ALL for room in a reader. A flush does not wait for
 * a reader that stands still.
 */
#include "base/log.h"
#include "base/shared/cancel.h"
#include "dataplane/api/write.h"
#include "dataplane/writer/log.h"
#include "dataplane/writer/send/sender.h"

#include <sys/param.h>

/* A flush gives up on a reader that has stood still for its longest wait, or for this time. */
#define PATIENCE_MAX_NS (3 * APUS_NS_PER_SEC)
/* A stream can catch up without any event that ends a sleep. */
#define LOOK_NS APUS_NS_PER_MS
/* A writer's flushes wait for slow streams during at most this part of the time. They save up for one longest wait. */
#define SLOW_DIVISOR 10

/* The samples that have yet to leave the process, as bits. */
enum { REST_MOVES = 1, REST_IS_SLOW = 2, REST_STAYS = 4 };

struct flush {
	apus_seq last; /* other threads may go on writing, and their samples do not count */
	struct apus_mono began;
	int64_t limit_ns, patience_ns;
};

/* For a reader in shared memory that has yet to map its log, or to make room in it. */
static bool will_read_log(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			  int64_t patience_ns, struct apus_mono now)
{
	struct apus_dp_shm_out *end = s->host.shm;

	if (!end->flush_since.ns || (!end->is_unaccepted && end->flush_acked != s->acked)) {
		end->flush_acked = s->acked;
		end->flush_since = now;
	}
	return (end->is_unaccepted || (apus_dp_is_reliable(s) && !w->cache.limits.depth)) &&
	       now.ns - end->flush_since.ns < patience_ns;
}

/* What was written while a reader had no stream leaves only on its request. */
static bool awaits_request(const struct apus_dp_writer *w, const struct apus_dp_destination *d,
			   apus_seq last)
{
	const apus_seq end = MIN(d->stream.announced, last);

	if (end <= w->seq.min_acked)
		return false;
	APUS_DP_EACH_MEMBER (s, w, d)
		if (apus_dp_is_reliable(s) &&
		    MAX(apus_dp_writer_acked_by(w, s), s->matched_after) < end)
			return true;
	return false;
}

static unsigned rest_of_stream(const struct apus_dp_writer *w, const struct apus_dp_destination *d,
			       const struct flush *f, struct apus_mono now)
{
	const struct apus_dp_stream *st = &d->stream;
	/* Datagrams that a full socket has refused already count as sent. */
	unsigned rest = apus_dp_writer_is_backlogged(w, d) ? REST_IS_SLOW : 0;

	if (awaits_request(w, d, f->last))
		rest |= now.ns - MAX(st->progress_at.ns, f->began.ns) < f->patience_ns
				? REST_IS_SLOW
				: REST_STAYS;
	if (!st->is_behind || st->next.seq > f->last)
		return rest;
	if (!apus_dp_stream_will_move(w, d, f->patience_ns))
		return rest | REST_STAYS;
	if (st->sent_samples >= st->room_end || apus_dp_stream_is_throttled(w, d, now))
		return rest | REST_IS_SLOW;
	return rest | REST_MOVES;
}

static unsigned find_rest(const struct apus_dp_writer *w, const struct flush *f,
			  struct apus_mono now)
{
	unsigned rest = 0;

	APUS_DP_EACH_STREAM (d, w)
		rest |= rest_of_stream(w, d, f, now);
	/* An unresponsive reader has no stream. One that has never answered does not count as matched. */
	APUS_DP_EACH_MEMBER (s, w, &w->waiting)
		if (!s->net.awaited && s->acked < f->last)
			rest |= REST_STAYS;
	if (!w->readers.shm_count || !f->last)
		return rest;
	APUS_DP_EACH_MATCH (s, w) {
		const struct apus_dp_shm_out *end = s->host.shm;

		if (!end || !(end->is_unaccepted || (s->host.behind && s->cursor < f->last)))
			continue;
		if (!will_read_log(w, s, f->patience_ns, now))
			rest |= REST_STAYS;
		else
			rest |= end->is_unaccepted ? REST_MOVES : REST_IS_SLOW;
	}
	return rest;
}

static bool is_worth_waiting(const struct apus_writer *w, unsigned rest, struct apus_mono now)
{
	return rest & REST_MOVES ||
	       (rest & REST_IS_SLOW && apus_mono_before(w->flush_paid_until, now));
}

/* Returns false if samples stay behind. Needs the worker lock, and releases it while it waits. */
static APUS_NOINLINE bool await_rest(struct apus_writer *w, const struct flush *f)
{
	APUS_DEFER_CANCEL;
	struct apus_mono now = f->began;
	const struct apus_mono deadline = apus_dp_blocking_end(f->limit_ns, now);
	struct apus_dp_wait wait = apus_dp_writer_wait(w);
	unsigned rest = find_rest(w->dp, f, now);

	if (f->limit_ns < now.ns / SLOW_DIVISOR)
		w->flush_paid_until.ns =
			MAX(w->flush_paid_until.ns, now.ns - SLOW_DIVISOR * f->limit_ns);
	while (is_worth_waiting(w, rest, now) && apus_mono_before(now, deadline)) {
		const struct apus_mono began = now;

		/* The worker's thread may be in a listener, and may be this one. */
		apus_dp_pack_watch_backlog(w->worker, apus_mono_add(now, 2 * LOOK_NS));
		apus_dp_wait_locked(&wait, apus_mono_min(deadline, apus_mono_add(now, LOOK_NS)));
		now = apus_mono_now();
		if (!(rest & REST_MOVES))
			w->flush_paid_until.ns += SLOW_DIVISOR * (now.ns - began.ns);
		if (w->dp->readers.shm_count)
			apus_dp_writer_look_at_shm(w->dp, now);
		apus_dp_worker_hand_over(w->worker, now);
		rest = find_rest(w->dp, f, now);
	}
	return !rest;
}

int apus_writer_flush(struct apus_writer *writer)
{
	struct flush f;
	bool must_warn;
	int rc;

	if (!writer)
		return apus_dp_fail_no_writer();
	if (!apus_dp_alive(writer->fork_count))
		return APUS_ECLOSED;
	rc = apus_dp_dequeue_all(writer, (struct apus_mono){0});
	apus_dp_worker_take_data_turn(writer->worker);
	f.began = apus_mono_now();
	apus_dp_writer_release(writer->dp, f.began);
	apus_dp_worker_hand_over(writer->worker, f.began);
	f.last = writer->dp->seq.sent;
	f.limit_ns = MIN(writer->max_blocking_ns, writer->worker->config.linger_ns);
	f.patience_ns = MIN(f.limit_ns, PATIENCE_MAX_NS);
	must_warn = find_rest(writer->dp, &f, f.began) && !await_rest(writer, &f) &&
		    !writer->has_warned_of_flush;
	writer->has_warned_of_flush |= must_warn;
	apus_dp_worker_end_turn(writer->worker);
	if (must_warn) {
		apus_warn(
			"writer \"%s\": a flush has left samples behind for a slow path, or for a slow, silent or full reader. To end with _exit(), call apus_writer_wait_acked() first, or raise max_blocking_ns and writer.linger",
			writer->topic);
		apus_log_flush_to_stderr();
	}
	return rc;
}
