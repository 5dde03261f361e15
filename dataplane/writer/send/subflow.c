/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The life of subflows, and what they learn from their readers.
 *
 * Each destination on the network owns a subflow. While the routes are derived, the subflows wait in the
 * writer's `paused`. A new destination takes over the subflow that one of its readers had on the same
 * path. Readers that come to share it go on from the furthest reliable cursor, and request the rest,
 * unless a best-effort reader is behind that.
 * So a reader moves between a group and a subflow of its own by new routes alone, and keeps its cursor.
 */
#include "dataplane/writer/send/sender.h"

#include <string.h>

/* One fragment. Best-effort samples begin with this quantum, because the host's queue must drop none; see grown_quantum(). */
#define FIRST_QUANTUM_BYTES 1024

static void enter_path(const struct apus_dp_writer *w, struct apus_dp_destination *d,
		       struct apus_dp_path *path)
{
	struct apus_dp_subflow *st = &d->subflow;

	st->path = path;
	path->timer.fn = apus_dp_writer_path_fn;
	path->flight_bytes += st->sent_bytes - st->released_bytes;
	path->subflow_count++;
	if (d->best_effort && !path->best_effort_count && !st->sent_bytes &&
	    w->worker->config.queue->ops->drain_pause_ns)
		path->drain_quantum_bytes = FIRST_QUANTUM_BYTES;
	path->best_effort_count += d->best_effort != NULL;
}

static void leave_path(const struct apus_dp_writer *w, struct apus_dp_destination *d)
{
	struct apus_dp_subflow *st = &d->subflow;

	apus_dp_subflow_dequeue(st);
	st->path->flight_bytes -= st->sent_bytes - st->released_bytes;
	st->path->subflow_count--;
	w->worker->paths->busy_count = 0;
	st->path->best_effort_count -= d->best_effort != NULL;
	if (st->path->queue)
		apus_dp_wheel_arm(&w->worker->wheel, &st->path->timer, (struct apus_mono){0});
}

/* Moves the subflows of all writers into or out of a pool. */
static void vacate(struct apus_dp_worker *worker, const struct apus_dp_path *path)
{
	for (uint32_t i = 0; i < worker->writers.count; i++) {
		struct apus_dp_writer *w = worker->writers.at[i].endpoint;

		APUS_DP_EACH_SUBFLOW(d, w)
		{
			if (d->subflow.path != path)
				continue;
			leave_path(w, d);
			enter_path(w, d, apus_dp_path_to(worker->paths, &d->addr));
			apus_dp_wheel_arm(&worker->wheel, &d->subflow.timer, (struct apus_mono){0});
		}
	}
}

void apus_dp_writer_pause_subflows(struct apus_dp_writer *w)
{
	APUS_DP_EACH_SUBFLOW(d, w)
	{
		d->subflow.next.seq = apus_dp_subflow_last(&d->subflow) + 1;
		leave_path(w, d);
		apus_dp_wheel_cancel(&w->worker->wheel, &d->subflow.timer);
		w->routes.paused[w->routes.paused_count++] = d->subflow;
		APUS_DP_EACH_MEMBER (s, w, d)
			s->cursor = apus_seq_max(s->cursor, d->subflow.covered);
	}
	APUS_DP_EACH_MATCH (s, w)
		w->routes.paused_at[s->idx] = s->destination;
	w->routes.network_count = 0;
}

/* The subflow that a reader had in the last routes, or NULL. */
static struct apus_dp_subflow *paused_of(const struct apus_dp_writer *w,
					 const struct apus_dp_writer_state *s)
{
	return w->routes.paused_at[s->idx] < w->routes.paused_count
		       ? &w->routes.paused[w->routes.paused_at[s->idx]]
		       : NULL;
}

static uint64_t pick(bool takes_most, uint64_t a, uint64_t b)
{
	return takes_most == (a > b) ? a : b;
}

/* Reliable readers hold best-effort readers back only where they may hold the writer back too
 * (room/beside-best-effort). */
static enum apus_dp_rules rules_of(const struct apus_dp_writer *w,
				   const struct apus_dp_destination *d)
{
	const bool waits = !d->best_effort || (!w->cache.limits.depth && d->has_blocker);

	APUS_DP_EACH_MEMBER (s, w, d)
		if (s->rules == APUS_DP_RULES_STANDARD ||
		    (s->rules == APUS_DP_RULES_NONE && !waits))
			return waits ? APUS_DP_RULES_STANDARD : APUS_DP_RULES_NONE;
	return waits ? APUS_DP_RULES_REPORTS : APUS_DP_RULES_BEST_EFFORT;
}

/* A reliable KEEP_ALL subflow follows its slowest reader, and any other subflow its fastest. */
static inline bool follows_fastest(const struct apus_dp_writer *w,
				   const struct apus_dp_destination *d)
{
	return d->rules < APUS_DP_RULES_STANDARD || w->cache.limits.depth ||
	       (w->readers.may_drop && !d->has_blocker);
}

/* A reader that never blocks does not count beside one that does (group/never-block, group/none-blocks). */
static inline bool counts(const struct apus_dp_writer *w, const struct apus_dp_destination *d,
			  const struct apus_dp_writer_state *s)
{
	return d->rules < APUS_DP_RULES_STANDARD ||
	       (apus_dp_is_reliable(s) &&
		!(w->readers.may_drop && d->has_blocker && s->match->never_blocks));
}

/* 0 if it is not known. */
static inline int64_t round_trip_of(const struct apus_dp_writer_state *s)
{
	return s->net.reach.place ? s->net.reach.meter.rtt_ns : 0;
}

static APUS_ALWAYS_INLINE void follow(const struct apus_dp_writer *w, struct apus_dp_destination *d,
				      const uint32_t *states, uint32_t count)
{
	struct apus_dp_subflow *st = &d->subflow;
	const bool waits = d->rules >= APUS_DP_RULES_STANDARD;
	const bool fastest = follows_fastest(w, d);
	uint64_t answered = fastest ? 0 : st->sent_bytes;

	st->room_end = fastest && waits ? 0 : UINT64_MAX;
	st->is_lacked = false;
	d->acked = w->seq.sent;
	for (uint32_t i = 0; i < count; i++) {
		const struct apus_dp_writer_state *s = &w->readers.states[states[i]];

		if (!counts(w, d, s))
			continue;
		answered = pick(fastest, answered, s->net.report.answered_bytes);
		/* A backlog from before a reader's match needs none of its room (ordered/full-joiner). */
		if (fastest || s->cursor < st->next.seq)
			st->room_end = pick(fastest, st->room_end, s->net.report.room_end);
		if (waits && s->net.report.lacked) {
			const int64_t ns = round_trip_of(s);

			d->lacking_ns = st->is_lacked ? apus_seq_min(d->lacking_ns, ns) : ns;
			st->is_lacked = true;
		}
		d->acked = apus_seq_min(d->acked, apus_dp_writer_acked_by(w, s));
	}
	/* Readers that have everything get their next burst at once (standard/answered). */
	if (waits && d->acked >= st->covered && !st->next.fragment)
		st->period_bytes = st->sent_bytes;
	st->answered_bytes = pick(true, st->answered_bytes, answered);
	apus_dp_subflow_release(st, st->answered_bytes);
}

/*
 * follow() takes four extremes. In a reliable crowd, the readers that hold them are its *leaders*. Only a reader's
 * own ACKNACK can lower one of its ranks. So while no leader's rank has risen, the leaders and the sender of an
 * ACKNACK give the same result as all readers (a_crowd_is_followed_as_if_all_were_visited).
 */
static uint64_t rank_of(const struct apus_dp_writer *w, const struct apus_dp_destination *d,
			const struct apus_dp_writer_state *s, int lead)
{
	const uint64_t value =
		lead == APUS_DP_LEADS_ROOM ? s->net.report.room_end : s->net.report.answered_bytes;

	if (lead == APUS_DP_LEADS_ACKED)
		return (uint64_t)apus_dp_writer_acked_by(w, s);
	if (lead == APUS_DP_LEADS_LACKING)
		return s->net.report.lacked ? (uint64_t)round_trip_of(s) : UINT64_MAX;
	return follows_fastest(w, d) ? ~value : value;
}

/* False if follow() has a special case for the reader. */
static bool is_ordinary(const struct apus_dp_writer *w, const struct apus_dp_destination *d,
			const struct apus_dp_writer_state *s)
{
	return follows_fastest(w, d) || s->cursor < d->subflow.next.seq;
}

static bool leaders_hold(const struct apus_dp_writer *w, const struct apus_dp_destination *d)
{
	for (int lead = 0; d->leaders.is_valid && lead < APUS_DP_LEADERS; lead++) {
		const struct apus_dp_writer_state *s = &w->readers.states[d->leaders.states[lead]];

		if (!is_ordinary(w, d, s) || rank_of(w, d, s, lead) > d->leaders.ranks[lead])
			return false;
	}
	return d->leaders.is_valid;
}

/* A hash breaks ties, so that a round of answers in any usual order replaces a leader only about ln(n) times. */
static bool wins_tie(uint32_t idx, uint32_t other_idx)
{
	return idx * UINT32_C(0x9e3779b1) > other_idx * UINT32_C(0x9e3779b1);
}

static struct apus_dp_leaders elect(const struct apus_dp_writer *w,
				    const struct apus_dp_destination *d, const uint32_t *states,
				    uint32_t count)
{
	struct apus_dp_leaders l = {0};

	for (uint32_t i = 0; i < count; i++) {
		const struct apus_dp_writer_state *s = &w->readers.states[states[i]];

		if (!counts(w, d, s))
			continue;
		if (!is_ordinary(w, d, s))
			return (struct apus_dp_leaders){0};
		for (int lead = 0; lead < APUS_DP_LEADERS; lead++) {
			const uint64_t rank = rank_of(w, d, s, lead);

			if (!l.is_valid || rank < l.ranks[lead] ||
			    (rank == l.ranks[lead] && wins_tie(s->idx, l.states[lead]))) {
				l.ranks[lead] = rank;
				l.states[lead] = s->idx;
			}
		}
		l.is_valid = true;
	}
	return l;
}

static APUS_NOINLINE void follow_crowd(const struct apus_dp_writer *w,
				       struct apus_dp_destination *d,
				       const struct apus_dp_writer_state *speaker)
{
	const uint32_t *states = d->target.states;
	uint32_t few[APUS_DP_LEADERS + 1], count = d->state_count;

	if (speaker && is_ordinary(w, d, speaker) && leaders_hold(w, d)) {
		memcpy(few, d->leaders.states, sizeof(d->leaders.states));
		few[APUS_DP_LEADERS] = speaker->idx;
		states = few;
		count = APUS_ARRAY_LENGTH(few);
	}
	follow(w, d, states, count);
	d->leaders = elect(w, d, states, count);
}

APUS_ALWAYS_INLINE void apus_dp_writer_follow_readers(const struct apus_dp_writer *w,
						      struct apus_dp_destination *d,
						      const struct apus_dp_writer_state *speaker)
{
	if (APUS_UNLIKELY(d->state_count >= APUS_DP_CROWD) && d->rules >= APUS_DP_RULES_STANDARD)
		follow_crowd(w, d, speaker);
	else
		follow(w, d, d->target.states, d->state_count);
}

void apus_dp_writer_feed_back(const struct apus_dp_writer *w, struct apus_dp_destination *d,
			      const struct apus_dp_writer_state *speaker,
			      struct apus_dp_feedback *f, struct apus_mono now)
{
	struct apus_dp_subflow *st = &d->subflow;
	const uint64_t answered = st->answered_bytes;
	const bool was_congested = st->path->congestion.is_congested;
	const int64_t cap = st->path->congestion.policer.rate;

	apus_dp_writer_follow_readers(w, d, speaker);
	f->bytes = (int64_t)(st->answered_bytes - answered);
	f->flight_bytes =
		(int64_t)(st->path->flight_bytes + st->released_bytes - st->answered_bytes);
	if (f->bytes > f->lost_bytes && f->bytes && (!st->is_lacked || d->state_count > 1))
		st->progress_at = now;
	/* Of a group, only the reader that the subflow follows speaks for the path. */
	if (!f->bytes && !(f->is_standard ? f->lost_bytes
					  : f->is_prompt && !apus_dp_addr_is_multicast(&d->addr)))
		return;
	if (!f->is_standard)
		f->lost_bytes = apus_seq_min(f->bytes ? f->lost_bytes : 0, f->bytes);
	f->is_standard = d->rules == APUS_DP_RULES_STANDARD;
	f->is_shared = st->path->subflow_count > 1;
	f->sent_bytes = (int64_t)(st->sent_bytes - st->fed_bytes);
	f->samples_per_byte =
		(double)(int64_t)st->sent_samples / (double)(int64_t)(st->sent_bytes | 1);
	st->fed_bytes = st->sent_bytes;
	apus_dp_congestion_update(&st->path->congestion, f, now);
	/* Requests for older data say nothing of the new limits (standard/large). */
	if (st->path->congestion.policer.rate != cap ||
	    st->path->congestion.is_congested != was_congested)
		st->capped = st->covered;
	if (!f->is_standard && apus_dp_path_regroup(w->worker->paths, st->path, now))
		vacate(w->worker, st->path);
}

/* A reader that had no subflow knows of all that was written, and has no cursor. Its requests for that
 * history are no loss (uplink/far-and-lossy in paths.txt). */
static void join(struct apus_dp_writer *w, struct apus_dp_destination *d,
		 struct apus_dp_writer_state *s)
{
	const struct apus_dp_subflow *old = paused_of(w, s);
	struct apus_dp_subflow *st = &d->subflow;

	if (!old)
		s->cursor = st->announced = w->seq.sent;
	else if (old->next.seq < st->next.seq)
		s->cursor = apus_seq_max(s->cursor, st->next.seq - 1);
	st->covered = apus_seq_min(st->covered, s->cursor);
	st->gone = apus_seq_max(st->gone, old ? old->gone : 0);
	/* No further sample may come to start that timer
	 * (a_reader_that_moves_gets_its_final_tally). */
	if (old && !st->final_at.ns)
		st->final_at = old->final_at;
	if (old && old->began == st->began)
		return;
	/* Packing keeps the order only for each address. */
	if (old && !apus_dp_is_reliable(s))
		apus_dp_out_flush(&w->worker->out);
	s->net.report.answered_bytes = st->sent_bytes;
	s->net.report.room_end = s->net.report.room == UINT32_MAX
					 ? UINT64_MAX
					 : st->sent_samples + s->net.report.room;
}

static void take_over(struct apus_dp_writer *w, struct apus_dp_destination *d)
{
	struct apus_dp_path *path = apus_dp_path_to(w->worker->paths, &d->addr);
	struct apus_dp_position reliable = {0}, best_effort = {w->seq.sent + 1, 0};

	d->subflow.writer = w;
	d->subflow.began = ++w->flow.stamp;
	d->subflow.timer.fn = w->waiting.subflow.timer.fn;
	APUS_DP_EACH_MEMBER (s, w, d) {
		struct apus_dp_subflow *old = paused_of(w, s);

		if (old && old->path == path) {
			d->subflow = *old;
			old->path = NULL;
		}
		if (old && apus_dp_is_reliable(s) && apus_dp_position_before(reliable, old->next))
			reliable = old->next;
		if (old && !apus_dp_is_reliable(s) &&
		    apus_dp_position_before(old->next, best_effort))
			best_effort = old->next;
	}
	/* A best-effort reader cannot request what the subflow skips (group/best-effort-backlog). It may also be a whole
	 * history ahead (group/viewer-ahead in paths.txt). */
	d->subflow.next =
		reliable.seq && (!d->best_effort || apus_dp_position_before(reliable, best_effort))
			? reliable
			: best_effort;
	enter_path(w, d, path);
}

/* The routes are derived without the time, so the timer fires at once for a backlog and to start reminders. */
static void set_timer(const struct apus_dp_writer *w, struct apus_dp_destination *d)
{
	struct apus_mono due = {0};

	if (!d->subflow.is_behind && (d->subflow.remind_ns || !apus_dp_subflow_lags(w, d)))
		due = apus_dp_subflow_due(w, d, due).at;
	if (due.ns != INT64_MAX)
		apus_dp_wheel_arm(&w->worker->wheel, &d->subflow.timer, due);
}

static void resume_subflow(struct apus_dp_writer *w, struct apus_dp_destination *d)
{
	struct apus_dp_subflow *st = &d->subflow;

	take_over(w, d);
	d->rules = (uint8_t)rules_of(w, d);
	st->priority = w->config.priority;
	st->covered = st->next.seq - 1;
	st->is_behind = st->next.seq <= w->seq.sent;
	APUS_DP_EACH_MEMBER (s, w, d)
		join(w, d, s);
	/* What one reader has passed over, another may still lack. No common GAP may name it
	 * (a_common_gap_names_nothing_that_a_member_was_sent). */
	APUS_DP_EACH_MEMBER (s, w, d)
		if (s->cursor > st->covered)
			st->announced = apus_seq_max(st->announced, s->cursor);
	apus_dp_writer_follow_readers(w, d, NULL);
	apus_dp_writer_keep_unsent(w, d);
	set_timer(w, d);
}

void apus_dp_writer_resume_subflows(struct apus_dp_writer *w)
{
	APUS_DP_EACH_SUBFLOW(d, w)
	{
		if (d->subflow.path)
			apus_dp_writer_keep_unsent(w, d);
		else
			resume_subflow(w, d);
		d->subflow.has_credit = false;
	}
	set_timer(w, &w->waiting);
	w->routes.paused_count = 0;
}

void apus_dp_writer_set_flow(struct apus_dp_writer *w, int32_t priority, uint64_t rate_limit)
{
	w->config.priority = priority;
	w->flow.rate_limit = rate_limit;
	w->flow.paid_until.ns = 0;
	APUS_DP_EACH_SUBFLOW(d, w)
	{
		apus_dp_subflow_dequeue(&d->subflow);
		d->subflow.not_before.ns = 0;
		d->subflow.has_credit = false;
		d->subflow.priority = priority;
		set_timer(w, d);
	}
}
