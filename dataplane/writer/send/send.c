/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The sender: one mechanism for every size, history, filter, vendor and network transport.
 *
 *	write -> history -> stream (cursor, readers' room, rate limit) -> path (window) -> output
 *
 * send_turn() sends up to one quantum of a stream. A write calls it directly if the stream has credit.
 * Otherwise the stream waits in its path's queue, which an acknowledgement or a timer serves by priority
 * and in turn. Repairs (repair.c) take their credit first.
 *
 * Readers that report return credit by answering PINGs. Other readers may answer late or never, so
 * their window also opens again in each PERIOD_NS.
 */
#include "dataplane/flow/mirror.h"
#include "dataplane/io/backlog.h"
#include "dataplane/writer/send/sender.h"

#define NONE APUS_SHM_NO_SLOT

#define PERIOD_NS (2 * APUS_NS_PER_MS)
/* A stream asks for an answer at least this often. A group asks more rarely, because all its readers answer. */
#define ASK_NS            (4 * APUS_NS_PER_MS)
#define ASK_PER_READER_NS (200 * APUS_NS_PER_US)
/* The shortest probe timeouts. A sleeping worker pays a wake-up for each. */
#define PROBE_POLLING_NS  (25 * APUS_NS_PER_US)
#define PROBE_SLEEPING_NS APUS_NS_PER_MS
/* Two probes double the back-off, which must not overflow. */
#define PROBES_MAX 48
/* A stream with less than this in flight does not wait for other streams. */
#define SPARSE_BYTES 1024
/* One call serves a path for so many changes and fragments. A timer goes on with the rest. */
#define SLICE_STEPS 1024
/* Interop: Cyclone DDS 0.10.2 reassembles 16 samples at a time, and discards others. */
#define AHEAD_SAMPLES 12
#define AHEAD_BYTES   (UINT32_C(1) << 20)
/* Apus 0.1 and 0.2 reassemble 4, which matters for this long after a loss. */
#define OLD_AHEAD_SAMPLES 4
#define OLD_AHEAD_NS      (20 * APUS_NS_PER_MS)
/* A rate limit saves the credit of this time, so that a late timer costs no bandwidth. */
#define RATE_BURST_NS (10 * APUS_NS_PER_MS)
/* The IP, UDP and RTPS headers of a datagram, which a rate limit counts too. */
#define DATAGRAM_HEAD_BYTES 72

static struct apus_dp_destination *destination_of(struct apus_dp_stream *st)
{
	return &st->writer->destinations[APUS_CONTAINER_OF(st, struct apus_dp_writer_state, stream)
						 ->destination];
}

/* --- credit ---------------------------------------------------------------------------------- */

static APUS_ALWAYS_INLINE uint64_t window_of(const struct apus_dp_writer *w,
					     const struct apus_dp_destination *d,
					     struct apus_mono now)
{
	const struct apus_dp_stream *st = &d->state->stream;
	const struct apus_dp_credit *c = &st->path->credit;

	/* Only the newest sample is paced, so that pacing does not limit the rate of a topic. */
	if (!d->has_window)
		return st->next.fragment && st->next.seq == w->sent ? w->worker->config.pace_bytes
								    : UINT64_MAX;
	/* KEEP_LAST may replace what waits. Without congestion, a burst can fill the reader's buffer. */
	if (w->cache.limits.depth && !st->next.fragment && c->buffer_bytes > c->window_bytes &&
	    !apus_mono_before(now, c->congested_until))
		return c->buffer_bytes;
	return c->window_bytes;
}

static APUS_ALWAYS_INLINE bool has_credit(const struct apus_dp_writer *w,
					  const struct apus_dp_destination *d, struct apus_mono now)
{
	struct apus_dp_stream *st = &d->state->stream;

	if (!d->reports && !apus_mono_before(now, st->period_end)) {
		st->answered_bytes = st->sent_bytes;
		st->period_end = apus_mono_add(now, PERIOD_NS);
	}
	return st->sent_bytes - st->answered_bytes < window_of(w, d, now) &&
	       st->sent_samples < st->room_end && !apus_mono_before(now, st->not_before);
}

static APUS_ALWAYS_INLINE bool is_backlogged(const struct apus_dp_writer *w,
					     const struct apus_dp_destination *d)
{
	const struct apus_dp_queue *queue = w->worker->config.queue;

	if (APUS_LIKELY(!queue->is_backlogged))
		return false;
	return w->worker->merger
		       ? apus_dp_mirror_is_blocked(w->worker->merger->mirror, queue, &d->addr)
		       : apus_dp_backlog_is_waiting(queue, &d->addr);
}

uint32_t apus_dp_writer_quantum(const struct apus_dp_writer *w, const struct apus_dp_destination *d)
{
	const uint64_t burst_bytes = w->rate_limit / (APUS_NS_PER_SEC / RATE_BURST_NS);
	const uint32_t bytes = d->has_window
				       ? apus_dp_credit_quantum(&d->state->stream.path->credit)
				       : (uint32_t)apus_seq_min(w->worker->config.pace_bytes / 2,
								APUS_DP_WINDOW_FIRST_BYTES);

	return w->rate_limit && burst_bytes < bytes ? (uint32_t)burst_bytes + 1 : bytes;
}

/* A stream pays afterwards, and waits until all that its writer has sent is paid. The streams of one
 * writer thus take turns. */
void apus_dp_writer_charge_rate(struct apus_dp_writer *w, struct apus_dp_stream *st, uint32_t bytes,
				struct apus_mono now)
{
	const uint64_t datagrams =
		1 + bytes / (w->worker->config.fragment_bytes + APUS_WIRE_OVERHEAD_BYTES + 1);

	w->paid_until.ns = apus_seq_max(w->paid_until.ns, now.ns - RATE_BURST_NS) +
			   (int64_t)((bytes + datagrams * DATAGRAM_HEAD_BYTES) * APUS_NS_PER_SEC /
				     w->rate_limit);
	st->not_before = w->paid_until;
}

/* --- requests for answers -------------------------------------------------------------------- */

static int64_t probe_timeout(const struct apus_dp_writer *w, const struct apus_dp_destination *d)
{
	const struct apus_dp_worker *worker = w->worker;
	const bool sleeps =
		worker->spawned ? worker->idle == APUS_DP_IDLE_BLOCK : worker->event_fd >= 0;

	if (!d->reports)
		return PROBE_SLEEPING_NS;
	return apus_dp_credit_timeout(&d->state->stream.path->credit,
				      sleeps ? PROBE_SLEEPING_NS
					     : PROBE_POLLING_NS * d->state_count);
}

static struct apus_mono routine_ask_at(const struct apus_dp_destination *d)
{
	return apus_mono_add(d->state->stream.asked_at,
			     ASK_NS + ASK_PER_READER_NS * (d->state_count - 1));
}

/*
 * When the stream's next HEARTBEAT is due. A pause gets a final one, which only a reader that lacks
 * something answers. An unanswered PING is repeated with a back-off, until the writer's periodic
 * HEARTBEATs take over.
 */
static struct apus_mono heartbeat_at(const struct apus_dp_writer *w,
				     const struct apus_dp_destination *d)
{
	const struct apus_dp_stream *st = &d->state->stream;
	const int64_t timeout_ns = probe_timeout(w, d), backoff_ns = timeout_ns << st->probes / 2;
	const bool lacks_room = st->is_behind && st->sent_samples >= st->room_end;

	if (st->has_tail)
		return apus_mono_add(st->sent_at, timeout_ns < ASK_NS ? timeout_ns : ASK_NS);
	if (d->reports && st->asked_bytes < st->sent_bytes)
		return routine_ask_at(d);
	if (d->reports && (st->answered_bytes < st->sent_bytes || st->is_probing || lacks_room) &&
	    (st->probes == 0 || backoff_ns < w->worker->config.heartbeat_ns))
		return apus_mono_add(st->asked_at, backoff_ns);
	/* The reader that holds a shared stream up may owe nothing, and then gets no periodic HEARTBEAT. */
	if (d->reports && st->is_behind && d->state_count > 1)
		return apus_mono_add(st->asked_at, w->worker->config.heartbeat_ns);
	return (struct apus_mono){INT64_MAX};
}

static void arm(struct apus_dp_writer *w, const struct apus_dp_destination *d, struct apus_mono now)
{
	struct apus_dp_stream *st = &d->state->stream;
	struct apus_mono due = heartbeat_at(w, d);

	if (st->is_behind && !st->queue_next && apus_mono_before(now, st->not_before))
		due.ns = apus_seq_min(due.ns, st->not_before.ns);
	else if (st->is_behind && !st->queue_next && !d->reports && st->sent_samples < st->room_end)
		due.ns = apus_seq_min(due.ns, st->period_end.ns);
	if (due.ns != INT64_MAX)
		apus_dp_wheel_arm_by(&w->worker->wheel, &st->timer, due);
}

/* True if the window, the readers' room or the history is about to need an answer. */
static APUS_ALWAYS_INLINE bool needs_answer(const struct apus_dp_writer *w,
					    const struct apus_dp_destination *d)
{
	const struct apus_dp_stream *st = &d->state->stream;
	const uint64_t samples = st->sent_samples - st->asked_samples;

	/* A filtered stream may get no further sample before the history is full. */
	return st->is_behind || samples >= w->ask_every ||
	       st->sent_bytes - st->asked_bytes >= apus_dp_credit_quantum(&st->path->credit) ||
	       (st->answered_bytes >= st->asked_bytes &&
		(st->sent_samples + samples >= st->room_end ||
		 (d->filtered && !w->cache.limits.depth && w->cache.count / 2 >= w->ask_every)));
}

/* True if the reader could hold the newest sample back for a lost one that the writer does not have.
 * Without a key, the reader infers that from the writer's depth. */
static bool may_wait_in_vain(const struct apus_dp_writer *w, const struct apus_dp_destination *d)
{
	return w->expires || (w->cache.limits.depth &&
			      apus_dp_cache_first(&w->cache, 0) > d->state->confirmed + 1 &&
			      (d->state_count > 1 || d->filtered ||
			       !apus_dp_keeps_last_numbers(w->eid, w->config.publisher)));
}

/* A repair may be lost with its PING. While data flows, asking again costs no wake-up. */
static bool is_repair_overdue(const struct apus_dp_destination *d, struct apus_mono now)
{
	const struct apus_dp_stream *st = &d->state->stream;

	return st->is_probing && d->state_count == 1 &&
	       now.ns - st->asked_at.ns >
		       2 * apus_dp_credit_timeout(&st->path->credit, PROBE_POLLING_NS);
}

static void ask_after_data(struct apus_dp_writer *w, const struct apus_dp_destination *d,
			   struct apus_mono now)
{
	const struct apus_dp_stream *st = &d->state->stream;

	/* Answers that lie unread in the socket would look like congestion. */
	w->needs_poll |= d->reports &&
			 st->sent_bytes - st->answered_bytes > st->path->credit.window_bytes / 2;
	apus_dp_writer_heartbeat_all(w, d, APUS_DP_HB_ASK, now);
}

/* A reader that does not report learns of its losses only from HEARTBEATs, and only of whole samples. */
static APUS_ALWAYS_INLINE void follow_up(struct apus_dp_writer *w,
					 const struct apus_dp_destination *d, bool had_fragments,
					 struct apus_mono now)
{
	struct apus_dp_stream *st = &d->state->stream;
	const bool had_tail = st->has_tail;

	st->probes = 0;
	if (!d->reports && st->sent_samples == st->asked_samples && st->next.fragment)
		return;
	st->has_tail = true;
	if (needs_answer(w, d) || is_repair_overdue(d, now) ||
	    (!d->reports && (had_fragments || (d->state->reliable && d->state->heard.ns == 0))))
		ask_after_data(w, d, now);
	else if (w->worker->out.is_urgent && (!d->reports || may_wait_in_vain(w, d)))
		apus_dp_writer_heartbeat_all(w, d, 0, now);
	if (!had_tail || !st->has_tail)
		arm(w, d, now);
}

/* --- sending --------------------------------------------------------------------------------- */

/* Sends a whole sample to each reader in its own form. Returns the bytes. */
static APUS_NOINLINE uint32_t put_to_each(struct apus_dp_writer *w,
					  const struct apus_dp_destination *d, uint32_t slot)
{
	struct apus_dp_position *next = &d->state->stream.next;
	const apus_seq seq = next->seq;

	for (uint32_t i = 0; i < d->state_count; i++) {
		const struct apus_dp_writer_target target =
			apus_dp_writer_target_of(apus_dp_writer_member(w, d, i));

		for (*next = (struct apus_dp_position){seq, 0}; next->seq == seq;)
			(void)apus_dp_writer_put(w, slot, next, &target, UINT32_MAX);
	}
	return w->cache.entries[slot].payload_bytes + APUS_WIRE_OVERHEAD_BYTES;
}

/* Moves the cursor to the next change that exists. Returns true, and its slot, if that is to be sent;
 * otherwise the cursor has passed it. */
static bool seek(struct apus_dp_writer *w, const struct apus_dp_destination *d, uint32_t *slot_out)
{
	struct apus_dp_stream *st = &d->state->stream;
	const apus_seq seq = apus_dp_writer_find_change(w, st->next.seq, slot_out);

	if (seq != st->next.seq) {
		st->gone = seq - 1;
		st->next = (struct apus_dp_position){seq, 0};
	}
	if (seq > w->sent || *slot_out == NONE || st->next.fragment)
		return seq <= w->sent;
	if (w->cache.entries[*slot_out].is_repeat) {
		apus_dp_writer_pass_repeats(w, d, *slot_out);
		return false;
	}
	if (w->cache.entries[*slot_out].detached)
		st->gone = seq;
	else if (apus_dp_writer_wanted(w, *slot_out, d))
		return true;
	st->next.seq++;
	return false;
}

static bool is_far_ahead(const struct apus_dp_writer *w, const struct apus_dp_destination *d,
			 uint32_t slot, struct apus_mono now)
{
	const uint32_t bytes = slot != NONE ? w->cache.entries[slot].payload_bytes : 0;
	const apus_seq ahead = d->state->stream.covered - d->acked;

	if (bytes <= w->worker->config.fragment_bytes || w->cache.limits.depth)
		return false;
	if (apus_wire_peer_is_apus(&d->state->peer) &&
	    now.ns - d->state->repaired_at.ns < OLD_AHEAD_NS)
		return ahead >= OLD_AHEAD_SAMPLES;
	return ahead >= AHEAD_SAMPLES && ahead > AHEAD_BYTES / bytes;
}

/* Sends up to `quantum` bytes. `slot` is the wanted sample at the cursor, or NONE if the caller does not
 * know it. Returns the number of steps. */
static APUS_ALWAYS_INLINE uint32_t send_turn(struct apus_dp_writer *w,
					     const struct apus_dp_destination *d, uint32_t slot,
					     uint32_t quantum, struct apus_mono now)
{
	struct apus_dp_stream *st = &d->state->stream;
	uint32_t bytes = 0, steps = 0;
	bool had_fragments = st->next.fragment;

	for (bool is_found = slot != NONE; st->next.seq <= w->sent && bytes < quantum &&
					   st->sent_samples < st->room_end && steps < SLICE_STEPS;
	     steps++) {
		if (!is_found && !seek(w, d, &slot))
			continue;
		if (!d->reports && d->has_window && is_far_ahead(w, d, slot, now)) {
			st->room_end = st->sent_samples;
			break;
		}
		if (APUS_UNLIKELY(st->covered + 1 < st->next.seq))
			apus_dp_writer_cover(w, d, st->next.seq - 1, true);
		if (APUS_UNLIKELY(d->mixed_forms) && slot != NONE &&
		    apus_dp_writer_needs_each(w, d, slot))
			bytes += put_to_each(w, d, slot);
		else
			bytes +=
				apus_dp_writer_put(w, slot, &st->next, &d->target, quantum - bytes);
		is_found = st->next.fragment;
		had_fragments |= is_found;
		st->sent_samples += !is_found;
		st->covered = st->next.seq - 1;
	}
	st->is_behind = st->next.seq <= w->sent;
	st->sent_at = now;
	apus_dp_writer_count_sent(d, bytes);
	if (APUS_UNLIKELY(w->rate_limit) && bytes)
		apus_dp_writer_charge_rate(w, st, bytes, now);
	if (d->reliable)
		follow_up(w, d, had_fragments, now);
	return steps + (had_fragments ? bytes / w->worker->config.fragment_bytes : 0);
}

void apus_dp_writer_keep_unsent(struct apus_dp_writer *w, const struct apus_dp_destination *d)
{
	const struct apus_dp_stream *st = &d->state->stream;

	if (!d->best_effort)
		return;
	if (st->is_behind)
		apus_dp_writer_owes(w, d->best_effort, st->next.seq);
	apus_dp_writer_owing_acked(w, d->best_effort, st->is_behind ? st->next.seq - 1 : w->sent);
}

static APUS_NOINLINE uint32_t send_backlog(struct apus_dp_writer *w,
					   const struct apus_dp_destination *d,
					   struct apus_mono now)
{
	const uint32_t steps = send_turn(w, d, NONE, apus_dp_writer_quantum(w, d), now);

	/* Each turn leaves by itself, so that a full socket stops the next one. */
	if (d->state->stream.is_behind || w->worker->out.has_external)
		apus_dp_out_flush(&w->worker->out);
	apus_dp_writer_keep_unsent(w, d);
	return steps;
}

/* `caller` is in the middle of a write, and releases its samples itself. */
static void serve(struct apus_dp_path *path, const struct apus_dp_writer *caller,
		  struct apus_mono now)
{
	for (uint32_t steps = 0; path->queue; steps++) {
		struct apus_dp_stream *st = path->queue;
		struct apus_dp_writer *w = st->writer;
		const struct apus_dp_destination *d = destination_of(st);
		const bool may_send = has_credit(w, d, now);

		if (steps >= SLICE_STEPS || is_backlogged(w, d)) {
			apus_dp_wheel_arm_by(
				&w->worker->wheel, &path->timer,
				steps < SLICE_STEPS
					? apus_dp_backlog_retry_at(w->worker->config.queue, now)
					: now);
			return;
		}
		if (may_send && d->reports && path->flight_bytes >= window_of(w, d, now))
			return;
		apus_dp_stream_dequeue(st);
		if (!may_send) {
			arm(w, d, now);
			continue;
		}
		w->worker->out.is_urgent |= w != caller;
		steps += send_backlog(w, d, now);
		if (st->is_behind)
			apus_dp_stream_enqueue(st);
		if (d->best_effort && w != caller)
			apus_dp_writer_settle(w);
	}
}

/* The reliable readers that want the change `seq` have to acknowledge it. */
static APUS_ALWAYS_INLINE void note_offered(struct apus_dp_writer *w,
					    const struct apus_dp_destination *d, apus_seq seq,
					    uint32_t slot)
{
	for (uint32_t i = 0; d->reliable && i < d->state_count; i++) {
		struct apus_dp_writer_state *s = i ? apus_dp_writer_member(w, d, i) : d->state;

		if (s->reliable && (d->state_count == 1 || slot == NONE ||
				    !apus_dp_writer_is_rejected(w, slot, s->idx)))
			apus_dp_writer_owes(w, s, seq);
	}
}

/* Returns the first number from `seq` on that the destination wants, or 0. */
static APUS_NOINLINE apus_seq offer_several(struct apus_dp_writer *w,
					    const struct apus_dp_destination *d, apus_seq seq)
{
	apus_seq first = 0;

	for (uint32_t slot; (seq = apus_dp_writer_find_change(w, seq, &slot)) <= w->sent; seq++) {
		if (slot != NONE && !apus_dp_writer_wanted(w, slot, d))
			continue;
		note_offered(w, d, seq, slot);
		first = first ? first : seq;
	}
	return first;
}

static APUS_NOINLINE void wait_for_turn(struct apus_dp_writer *w,
					const struct apus_dp_destination *d, struct apus_mono now)
{
	struct apus_dp_stream *st = &d->state->stream;
	const bool was_waiting = st->is_behind;

	st->is_behind = true;
	apus_dp_writer_keep_unsent(w, d);
	if (!was_waiting && d->reliable && st->asked_bytes < st->sent_bytes)
		apus_dp_writer_heartbeat_all(w, d, APUS_DP_HB_ASK, now);
	apus_dp_stream_enqueue(st);
	serve(st->path, w, now);
	w->needs_poll |= st->is_behind;
}

/* Such a sample waits behind a full socket, where KEEP_LAST does not replace it. */
static bool is_occasional(const struct apus_dp_writer *w, const struct apus_dp_stream *st,
			  uint32_t slot, struct apus_mono now)
{
	return slot != NONE && w->cache.entries[slot].payload_bytes < SPARSE_BYTES &&
	       now.ns - st->sent_at.ns > ASK_NS;
}

void apus_dp_writer_send(struct apus_dp_writer *w, struct apus_dp_destination *d, apus_seq from,
			 uint32_t slot, struct apus_mono now)
{
	struct apus_dp_stream *st = &d->state->stream;

	if (APUS_UNLIKELY(d->is_tallied) && !apus_mono_before(now, d->tally_due))
		apus_dp_writer_tally_destination(w, d, now);
	/* A destination that was selected for a single sample wants that sample. */
	if (APUS_LIKELY(from == w->sent && !w->config.directed)) {
		note_offered(w, d, from, slot);
	} else {
		from = offer_several(w, d, from);
		slot = NONE;
		if (from == 0)
			return;
	}
	if (APUS_LIKELY(!st->is_behind)) {
		st->next.seq = from;
		if (APUS_LIKELY(has_credit(w, d, now) &&
				(!is_backlogged(w, d) || is_occasional(w, st, slot, now)) &&
				(st->sent_bytes - st->released_bytes < SPARSE_BYTES ||
				 (!st->path->queue &&
				  st->path->flight_bytes < window_of(w, d, now))))) {
			apus_counter_add(&w->counters.express,
					 send_turn(w, d, slot, apus_dp_writer_quantum(w, d), now));
			if (APUS_LIKELY(!st->is_behind))
				return;
		}
	}
	wait_for_turn(w, d, now);
}

void apus_dp_writer_send_more(struct apus_dp_writer *w, const struct apus_dp_destination *d,
			      struct apus_mono now)
{
	struct apus_dp_stream *st = &d->state->stream;

	if (st->is_behind)
		apus_dp_stream_enqueue(st);
	serve(st->path, NULL, now);
	arm(w, d, now);
}

void apus_dp_writer_ask_now(struct apus_dp_writer *w, struct apus_mono now)
{
	for (uint32_t i = 0; i < w->network_count; i++) {
		const struct apus_dp_destination *d = &w->destinations[i];

		if (!d->reliable || d->state->stream.asked_samples == d->state->stream.sent_samples)
			continue;
		apus_dp_writer_heartbeat_all(w, d, APUS_DP_HB_ASK, now);
		arm(w, d, now);
	}
}

void apus_dp_writer_send_rest(struct apus_dp_writer *w, struct apus_mono now)
{
	for (uint32_t i = 0; i < w->network_count; i++) {
		const struct apus_dp_destination *d = &w->destinations[i];
		struct apus_dp_stream *st = &d->state->stream;
		const uint64_t end = d->has_window
					     ? st->answered_bytes + st->path->credit.buffer_bytes
					     : UINT64_MAX;

		while (st->is_behind && st->sent_samples < st->room_end && st->sent_bytes < end)
			(void)send_backlog(w, d, now);
	}
	apus_dp_out_flush(&w->worker->out);
}

void apus_dp_writer_path_fn(struct apus_dp_timer *timer, struct apus_mono now)
{
	serve(APUS_CONTAINER_OF(timer, struct apus_dp_path, timer), NULL, now);
}

/* Sending does not move the timer, so it may find that nothing is due yet. */
void apus_dp_writer_stream_fn(struct apus_dp_timer *timer, struct apus_mono now)
{
	struct apus_dp_stream *st = APUS_CONTAINER_OF(timer, struct apus_dp_stream, timer);
	struct apus_dp_writer *w = st->writer;
	const struct apus_dp_destination *d = destination_of(st);
	const bool is_due = !apus_mono_before(now, heartbeat_at(w, d));

	if (is_due && !st->has_tail && st->asked_bytes == st->sent_bytes) {
		/* The stream goes on waiting, but leaves the path's window to the others. */
		apus_dp_stream_release(st, st->sent_bytes);
		st->probes += st->probes < PROBES_MAX;
	}
	if (d->reports && st->has_tail && !apus_mono_before(now, routine_ask_at(d)))
		apus_dp_writer_heartbeat_all(w, d, APUS_DP_HB_ASK, now);
	else if (is_due)
		apus_dp_writer_heartbeat_all(
			w, d, !st->has_tail || st->is_probing ? APUS_DP_HB_ASK : 0, now);
	apus_dp_writer_send_more(w, d, now);
}
