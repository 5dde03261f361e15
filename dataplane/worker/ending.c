/* SPDX-License-Identifier: Apache-2.0 */
/* What has not left a writer yet, the wait for it, and the warnings; see ending.h. */
#include "dataplane/worker/ending.h"

#include "base/log.h"
#include "dataplane/worker/worker.h"
#include "dataplane/worker/write_ring.h"
#include "dataplane/writer/log.h"
#include "dataplane/writer/send/sender.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <sys/param.h>

/* Unsent samples are not awaited for a reader that has stood still for one longest wait, or for this time. */
#define STANDSTILL_MAX_NS (3 * APUS_NS_PER_SEC)
/* After a longest wait in vain, flushes wait for no slow reader during so many such times. The flushing thread may
 * be the one that drives that reader. */
#define IMPATIENT_WAITS 10
/* A deletion or exit() waits this long for a peer that maps no further log. */
#define MAPPING_NS (500 * APUS_NS_PER_MS)
/* The fragments of a large sample count as progress for as long as the sample takes at 10 kB/s. */
#define SLOWEST_NS_PER_BYTE (100 * APUS_NS_PER_US)
/* A subflow can catch up without any event that ends a sleep. */
#define LOOK_NS APUS_NS_PER_MS
#define WAIT_FORMAT \
	"writer \"%s\" is ending, and waits for %s, which has acknowledged nothing for 3 s; to bound the wait, set writer.linger"

/* The bit in `warned_calls` of the warning that names a reader. */
#define NAMED_READER (1 << (APUS_DP_EXIT + 1))

struct rest {
	unsigned left, awaited, loss; /* APUS_DP_REST_… */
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

/* A peer maps logs in turn. Its other matches must not hide for ever that it ignores this offer. */
int64_t apus_dp_answered_ns(const struct apus_dp_shm_out *end)
{
	/* Relaxed, both: they pair with apus_ctl_shm_stamp(), and publish nothing. */
	const int64_t moved_ns = atomic_load_explicit(end->offers_moved_ns, memory_order_relaxed);
	const int64_t offered_ns = atomic_load_explicit(&end->offered_ns, memory_order_relaxed);

	return offered_ns ? MIN(moved_ns, offered_ns + STANDSTILL_MAX_NS) : moved_ns;
}

/* A reader that has never answered is not matched. A participant's own readers end with it. */
static unsigned loss_for(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	return s->match->never_blocks || s->net.awaited ||
			       apus_prefix_equal(&s->prefix, &w->worker->config.prefix)
		       ? 0
		       : APUS_DP_REST_LOST;
}

static void note_log(struct rest *rest, const struct apus_dp_writer *w,
		     const struct apus_dp_writer_state *s, const struct apus_dp_ending *e,
		     struct apus_mono now)
{
	struct apus_dp_shm_out *end = s->host.shm;
	bool moves;

	if (!end->is_unaccepted && !(s->host.behind && s->cursor < e->last))
		return;
	if (!end->awaited_since.ns || (!end->is_unaccepted && end->awaited_ack != s->acked)) {
		end->awaited_ack = s->acked;
		end->awaited_since = now;
	}
	moves = now.ns - end->awaited_since.ns < patience_of(e);
	if (!end->is_unaccepted) {
		note(rest, APUS_DP_REST_UNSENT, moves && holds_up(w, s, e));
		return;
	}
	note(rest, APUS_DP_REST_UNMAPPED,
	     e->kind == APUS_DP_FLUSH ? moves : now.ns - apus_dp_answered_ns(end) < MAPPING_NS);
	rest->loss |= loss_for(w, s);
}

static bool counts(const struct apus_dp_writer_state *s, const struct apus_dp_ending *e)
{
	return e->kind == APUS_DP_FLUSH
		       ? !s->match->never_blocks
		       : e->kind != APUS_DP_EXIT || !apus_dp_is_exiting(&s->prefix);
}

static bool is_queued(const struct apus_dp_writer *w)
{
	return w->ring && apus_dp_write_ring_head(w->ring) < w->queued_at_exit;
}

static int64_t progress_ns(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			   struct apus_mono began)
{
	const int64_t sample_ns = w->credit.largest_bytes * SLOWEST_NS_PER_BYTE;

	if (!apus_dp_writer_is_on_network(w, s))
		return s->acked_at.ns;
	return MAX(s->acked_at.ns,
		   MIN(w->routes.destinations[s->destination].subflow.progress_at.ns,
		       MAX(s->acked_at.ns, began.ns) + sample_ns));
}

/* An Apus GUID has the process id behind the vendor. */
const char *apus_dp_name_reader(const struct apus_dp_writer_state *s,
				char text[APUS_DP_READER_NAME_BYTES])
{
	char host[INET6_ADDRSTRLEN] = "this host", process[32];
	uint32_t pid;

	memcpy(&pid, s->prefix.bytes + 2, sizeof(pid));
	if (!s->host.local && !s->host.shm && s->net.addr.family)
		inet_ntop(s->net.addr.family,
			  s->net.addr.ip + (s->net.addr.family == AF_INET ? 12 : 0), host,
			  sizeof(host));
	if (apus_wire_peer_is_apus(&s->match->peer))
		snprintf(process, sizeof(process), "process %u", pid);
	else
		snprintf(process, sizeof(process), "the process with UDP port %u",
			 s->net.addr.port);
	snprintf(text, APUS_DP_READER_NAME_BYTES, "reader " APUS_GUID_FORMAT " of %s on %s",
		 APUS_GUID_ARGS(s->guid), process, host);
	return text;
}

static void warn_of_wait(struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			 enum apus_dp_end kind)
{
	char name[APUS_DP_READER_NAME_BYTES];

	if (!w->topic || w->warned_calls & NAMED_READER)
		return;
	w->warned_calls |= NAMED_READER;
	if (kind == APUS_DP_EXIT)
		apus_warn_at_exit(WAIT_FORMAT, w->topic, apus_dp_name_reader(s, name));
	else
		apus_warn(WAIT_FORMAT, w->topic, apus_dp_name_reader(s, name));
}

/* True if only the lease limits the pauses of a reader. In this process, the thread that waits may be the one that
 * takes. exit() waits for no such reader at all. */
static bool is_owed_all(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			const struct apus_dp_ending *e)
{
	return !w->cache.limits.depth && !s->net.awaited &&
	       (!w->config.waits_for_stores_only || s->match->store_id) &&
	       (e->kind == APUS_DP_EXIT || !apus_dp_is_of_process(&s->prefix));
}

/* A reader that still answers may be at work on its latest batch, so it gets a longer pause. */
static int64_t awaited_until_ns(struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
				const struct apus_dp_ending *e, struct apus_mono now)
{
	const int64_t linger_ns = w->worker->config.linger_ns;
	int64_t moved_ns = progress_ns(w, s, e->began);
	int64_t heard_ns = MAX(moved_ns, MAX(s->silence.since.ns, s->net.heard.ns));
	int64_t pause_ns = MAX(linger_ns, STANDSTILL_MAX_NS);

	if (is_owed_all(w, s, e)) {
		/* The writer may have been idle for longer than the lease. */
		moved_ns = MAX(moved_ns, e->since.ns);
		pause_ns = MAX(pause_ns, w->worker->config.lease_ns);
		/* A long heartbeat period is not the reader's silence. */
		if (apus_dp_writer_is_on_network(w, s) && !s->silence.asks)
			heard_ns = now.ns;
		if (now.ns - moved_ns >= STANDSTILL_MAX_NS && now.ns - heard_ns < linger_ns)
			warn_of_wait(w, s, e->kind);
	}
	return MIN(heard_ns + linger_ns, apus_mono_add((struct apus_mono){moved_ns}, pause_ns).ns);
}

struct apus_mono apus_dp_progress_deadline(struct apus_dp_writer *w, const struct apus_dp_ending *e)
{
	const struct apus_mono now = apus_mono_now();
	const apus_seq last = is_queued(w) ? INT64_MAX : e->last;
	struct apus_mono latest = {0};

	if (w->worker->config.linger_is_limit)
		return latest;
	APUS_DP_EACH_MATCH (s, w)
		if (apus_dp_is_reliable(s) && !s->match->never_blocks && !s->demoted &&
		    counts(s, e) && apus_dp_writer_acked_by(w, s) < last)
			latest.ns = MAX(latest.ns, awaited_until_ns(w, s, e, now));
	return apus_mono_min(latest, e->limit);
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
	if (is_queued(w))
		note(&rest, APUS_DP_REST_QUEUED, true);
	APUS_DP_EACH_OWING (s, w) {
		if (!counts(s, e) || s->acked >= MIN(e->last, w->seq.sent))
			continue;
		rest.awaited |= s->demoted ? 0 : APUS_DP_REST_UNACKED;
		acked = s->match->never_blocks ? acked : MIN(acked, s->acked);
		rest.loss |= loss_for(w, s);
	}
	if (w->service.parked && w->service.parked <= e->last)
		rest.awaited |= APUS_DP_REST_UNACKED;
	/* Without any wait, the newest sample of a KEEP_LAST writer is seldom acknowledged. */
	if (acked < e->last && (!w->cache.limits.depth || w->worker->config.linger_ns))
		note(&rest, APUS_DP_REST_UNACKED, false);
	rest.left &= ~APUS_DP_REST_UNSENT; /* those go out in the end, or are unacknowledged too */
	if (rest.left & (APUS_DP_REST_QUEUED | APUS_DP_REST_IN_SOCKET))
		rest.loss = APUS_DP_REST_LOST;
	rest.unacked_count = e->last - acked;
	return rest;
}

void apus_dp_warn_of_rest(const struct apus_dp_writer *w, enum apus_dp_end kind, unsigned rest,
			  apus_seq count)
{
	static const char *const calls[] = {": a flush has left samples behind", " is deleted",
					    ": the process exits"};
	static const char *const causes[] = {
		", and queued samples are lost; call apus_writer_wait_acked() first, or set writer.linger = inf",
		" unacknowledged samples; call apus_writer_wait_acked() first, or set writer.linger = inf",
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

/* What is still awaited at this time. A job that has just begun would lose all its samples, so a mapping is awaited
 * without linger too. */
static unsigned in_time(struct apus_dp_writer *w, struct apus_dp_ending *e, struct apus_mono now)
{
	struct apus_mono extended;

	if (apus_mono_before(now, e->deadline))
		return ~0u;
	if (e->kind == APUS_DP_FLUSH)
		return 0;
	extended = apus_dp_progress_deadline(w, e);
	e->extended.ns = MAX(e->extended.ns, extended.ns);
	return apus_mono_before(now, extended) ? ~0u : APUS_DP_REST_UNMAPPED;
}

/* Returns what is awaited. The last look, which `is_over` asks for, warns and returns what it has warned of. */
static unsigned look(struct apus_dp_ending *e, bool is_over, struct apus_mono now)
{
	unsigned found = 0;

	for (uint32_t i = 0; i < (e->writer ? 1 : e->worker->writers.count); i++) {
		struct apus_dp_writer *w =
			e->writer ? e->writer : e->worker->writers.at[i].endpoint;
		struct rest rest;

		e->last = e->writer ? e->last : w->seq.at_exit;
		if (w->readers.shm_count && (e->kind != APUS_DP_FLUSH || now.ns > e->began.ns))
			apus_dp_writer_look_at_shm(w, now);
		if (is_over && e->kind != APUS_DP_FLUSH)
			apus_dp_writer_send_rest(w, now);
		apus_dp_worker_hand_over(e->worker, now);
		rest = find_rest(w, e, now);
		if (is_over && rest.left && now.ns - e->began.ns >= patience_of(e))
			w->impatient_until = apus_mono_add(now, IMPATIENT_WAITS * patience_of(e));
		if (!is_over) {
			if (rest.awaited & APUS_DP_REST_UNACKED)
				apus_dp_writer_ask_now(w, now);
			found |= (rest.awaited ? rest.awaited & in_time(w, e, now) : 0) |
				 (rest.left || rest.awaited ? APUS_DP_REST_STAYS : 0);
		} else if (rest.left && w->topic && !(w->warned_calls & 1 << e->kind)) {
			w->warned_calls |= 1 << e->kind;
			apus_dp_warn_of_rest(w, e->kind, rest.left, rest.unacked_count);
			found |= rest.left | rest.loss;
		}
	}
	return found;
}

int apus_dp_end(struct apus_dp_ending *e)
{
	for (struct apus_mono now = e->writer ? e->began : apus_mono_now();;
	     now = apus_mono_now()) {
		const unsigned found = look(e, false, now);

		if (!(found & ~APUS_DP_REST_STAYS) ||
		    (e->kind == APUS_DP_DELETION && apus_dp_worker_thread))
			return found || e->kind == APUS_DP_EXIT ? (int)look(e, true, now) : 0;
		/* The worker's thread may be in a listener, and may be this one. */
		apus_dp_pack_watch_backlog(e->worker, apus_mono_add(now, 2 * LOOK_NS));
		if (!e->pause(e->user, apus_mono_add(now, LOOK_NS)))
			return -1;
	}
}
