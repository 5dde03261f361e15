/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a subflow waits for: its next action, and what limits it. Nothing here changes any state.
 *
 * While a reliable reader lags, its subflow *reminds* it with HEARTBEATs of its own. Their pause doubles up
 * to heartbeat.period, and starts over with an answer and a new sample. Silence demotes a reader (../demote.c).
 */
#include "dataplane/writer/send/spread.h"

/* A subflow asks for an answer this often. A group asks more rarely, because all its readers answer
 * (group/asks). */
#define ASK_NS            (4 * APUS_NS_PER_MS)
#define ASK_PER_READER_NS (200 * APUS_NS_PER_US)
/* The shortest timeouts. A sleeping worker pays a wake-up for each. */
#define TIMEOUT_POLLING_NS  (25 * APUS_NS_PER_US)
#define TIMEOUT_SLEEPING_NS APUS_NS_PER_MS
/* Reminders do not wait for a request that is further away than this. */
#define STALL_NS (500 * APUS_NS_PER_MS)
/* A standard reader requests lost fragments only after a HEARTBEAT, so reminders stay frequent for this
 * long (test_heartbeats_after_an_answer in test_frag.c). */
#define AFTER_FRAGMENTS_NS (100 * APUS_NS_PER_MS)
/* The more readers a writer has, the more of them tend to start at once and to answer late. Each
 * reader beyond the first few adds this much to the pause between first HEARTBEATs (ask/crowd). */
#define GREET_PER_READER_NS (20 * APUS_NS_PER_MS)
#define GREET_PAUSE_MAX_NS  (2 * APUS_NS_PER_SEC)

/* A timeout gives a new window to a subflow without reliable reports, so it must not come early. Without
 * answers, such a subflow goes on at about its last rate (ask/best-effort). */
static int64_t timeout_of(const struct apus_dp_writer *w, const struct apus_dp_destination *d)
{
	const struct apus_dp_congestion *c = &d->subflow.path->congestion;
	const struct apus_dp_worker *worker = w->worker;
	const bool sleeps =
		worker->spawned ? worker->idle == APUS_DP_IDLE_BLOCK : worker->event_fd >= 0;

	if (d->rules != APUS_DP_RULES_REPORTS)
		return apus_dp_congestion_timeout(c, 2 * c->latest_ns + ASK_NS);
	return apus_dp_congestion_timeout(c, sleeps ? TIMEOUT_SLEEPING_NS : TIMEOUT_POLLING_NS);
}

/* The back-off is a part of the time without progress, so no write resets it (silent/reader). It is longer
 * for a full reader, which announces new room by itself (room/full). */
struct apus_mono apus_dp_subflow_ask_at(const struct apus_dp_writer *w,
					const struct apus_dp_destination *d, int64_t pause_ns)
{
	const struct apus_dp_subflow *st = &d->subflow;
	const int64_t backoff_ns =
		(st->asked_at.ns - st->progress_at.ns - st->path->congestion.rtt_ns) /
		(st->sent_samples < st->room_end ? 5 : 2);

	return apus_mono_add(
		st->asked_at,
		apus_seq_max(pause_ns, apus_seq_min(backoff_ns, w->worker->config.heartbeat_ns)));
}

static void consider(struct apus_dp_due *due, enum apus_dp_action action, int64_t at_ns)
{
	if (at_ns < due->at.ns)
		*due = (struct apus_dp_due){{at_ns}, action};
}

/* Six requests in a round trip suffice (group/deep-queue in paths.txt). */
static int64_t routine_at(const struct apus_dp_writer *w, const struct apus_dp_destination *d)
{
	const struct apus_dp_congestion *c = &d->subflow.path->congestion;

	return apus_dp_subflow_ask_at(w, d,
				      apus_seq_max(ASK_NS, (c->base_ns + c->queue_ns) / 6) +
					      c->ask_pause_ns +
					      ASK_PER_READER_NS * (d->state_count - 1))
		.ns;
}

static void consider_reports(struct apus_dp_due *due, const struct apus_dp_writer *w,
			     const struct apus_dp_destination *d)
{
	const struct apus_dp_subflow *st = &d->subflow;
	const struct apus_dp_congestion *c = &st->path->congestion;
	const int64_t timeout_ns = timeout_of(w, d);
	/* A further answer is of no use before the rate limit or a policer's cap allows a repair
	 * (repair/limited, repair/capped). */
	const int64_t paid_ns =
		apus_seq_max(st->not_before.ns, c->policer.rate ? c->paid_until.ns : 0);
	const int64_t credit_ns = st->answered_bytes == st->sent_bytes ? paid_ns : 0;
	/* The announcement of room may be lost (room/lossy). */
	const bool is_blocked = st->answered_bytes < st->sent_bytes ||
				(st->is_behind && st->sent_samples >= st->room_end);
	/* The member with a hole may be much further away than the one that a group follows (group/far-hole). */
	const int64_t pause_ns = apus_seq_max(timeout_ns, is_blocked ? 0 : d->lacking_ns);
	const bool is_lone = st->sent_at.ns == st->progress_at.ns &&
			     (d->state_count == 1 || !apus_dp_writer_has_large(w));

	/* A request right behind a lone sample would delay its delivery (clean/lone). A group
	 * of large samples needs it early, to find readers that fall behind (group/all-limited). */
	if (st->asked_bytes < st->sent_bytes)
		consider(due, APUS_DP_DO_ASK,
			 apus_seq_max(routine_at(w, d),
				      is_lone ? st->sent_at.ns + apus_seq_min(timeout_ns, ASK_NS)
					      : 0));
	else if (is_blocked || st->is_lacked)
		consider(due, APUS_DP_DO_TIME_OUT,
			 apus_seq_max(apus_dp_subflow_ask_at(w, d, pause_ns).ns, credit_ns));
	/* A subflow that waits for its pace or for an answer has not paused (ask/policer). */
	if (st->has_tail)
		consider(due, st->is_lacked || st->is_behind ? APUS_DP_DO_ASK : APUS_DP_DO_ANNOUNCE,
			 apus_seq_max(apus_seq_max(st->sent_at.ns, c->paid_until.ns) +
					      (st->is_behind ? timeout_ns
							     : apus_seq_min(timeout_ns, ASK_NS)),
				      apus_dp_subflow_ask_at(w, d, 0).ns));
}

struct apus_dp_due apus_dp_subflow_due(const struct apus_dp_writer *w,
				       const struct apus_dp_destination *d, struct apus_mono now)
{
	const struct apus_dp_subflow *st = &d->subflow;
	const bool waits = st->is_behind && !st->queue_next;
	struct apus_dp_due due = {.at = {INT64_MAX}};

	if (st->remind_ns)
		consider(&due, APUS_DP_DO_REMIND, st->remind_at.ns);
	if (st->final_at.ns)
		consider(&due, APUS_DP_DO_TALLY, st->final_at.ns);
	if (waits && apus_mono_before(now, st->not_before))
		consider(&due, APUS_DP_DO_SEND, st->not_before.ns);
	else if (waits && d->rules != APUS_DP_RULES_REPORTS && st->sent_samples < st->room_end)
		consider(&due, APUS_DP_DO_SEND,
			 apus_dp_is_spread(w, d) ? st->spread.paid_until.ns : st->period_end.ns);
	if (d->rules == APUS_DP_RULES_REPORTS) {
		consider_reports(&due, w, d);
		return due;
	}
	if (st->has_tail)
		consider(&due, APUS_DP_DO_ANNOUNCE, st->sent_at.ns + TIMEOUT_SLEEPING_NS);
	/* Only an answer opens the window again (tcp/camera). */
	if (st->released_bytes < st->sent_bytes &&
	    (d->rules == APUS_DP_RULES_STANDARD ? st->asked_samples < st->sent_samples
						: st->asked_bytes < st->sent_bytes))
		consider(&due, APUS_DP_DO_ASK, st->sent_at.ns + ASK_NS);
	if (st->released_bytes < st->sent_bytes)
		consider(&due, APUS_DP_DO_TIME_OUT,
			 apus_seq_max(st->sent_at.ns, st->progress_at.ns) + timeout_of(w, d));
	return due;
}

bool apus_dp_subflow_lags(const struct apus_dp_writer *w, const struct apus_dp_destination *d)
{
	/* The leader has acknowledged least, unless readers that never block were left out. */
	if (APUS_UNLIKELY(d->state_count >= APUS_DP_CROWD) && d->leaders.is_valid) {
		if (apus_dp_writer_lags(w,
					&w->readers.states[d->leaders.states[APUS_DP_LEADS_ACKED]]))
			return true;
		if (d->acked == w->seq.sent && !w->readers.may_drop)
			return false;
	}
	APUS_DP_EACH_MEMBER (s, w, d)
		if (apus_dp_writer_lags(w, s))
			return true;
	return d == &w->waiting && apus_dp_writer_needs_upkeep(w);
}

struct apus_dp_reminder apus_dp_subflow_reminder(const struct apus_dp_writer *w,
						 const struct apus_dp_destination *d,
						 const struct apus_dp_writer_state *s,
						 struct apus_mono now)
{
	const struct apus_dp_subflow *st = &d->subflow;
	const int64_t period_ns = w->worker->config.heartbeat_ns;
	const int64_t backoff_ns = w->worker->wheel.backoff_ns;
	const int64_t silent_ns = now.ns - s->silence.since.ns;
	const int64_t overdue_ns =
		silent_ns - (apus_dp_writer_has_large(w) ? AFTER_FRAGMENTS_NS : 0);
	/* The reader gets one reminder in each such interval: after 1, 3, 7, 11 ... of the worker's back-offs. */
	int64_t interval_ns = 1 + backoff_ns * (s->silence.asks > 1 ? 4 : 2);
	struct apus_dp_reminder r = {.longest_ns = period_ns};
	struct apus_dp_due ping = {.at = {INT64_MAX}};

	/* The pause doubles with the silence, whatever is written (silent/standard). */
	while (interval_ns < period_ns && (s->demoted || 2 * interval_ns < overdue_ns))
		interval_ns = apus_seq_min(2 * interval_ns, period_ns);
	if (s->net.awaited && s->acked >= w->seq.sent)
		interval_ns = apus_seq_max(
			interval_ns,
			apus_seq_min(GREET_PER_READER_NS * ((int64_t)w->readers.match_count -
							    APUS_DP_GREET_FEW_READERS),
				     GREET_PAUSE_MAX_NS));
	r.is_due = !s->silence.asks ||
		   (silent_ns + backoff_ns) % interval_ns < now.ns - st->reminded_at.ns;
	/* Multicast may not reach a silent reader of a group (ask/silent-member, ask/unreached-pair), nor
	 * one that repeats its request without a new echo (ask/stale-echo). */
	if (d->rules == APUS_DP_RULES_REPORTS && s->net.report.echo &&
	    (d->state_count == 1 || (s->net.report.lacked && !st->path->congestion.is_congested
					     ? now.ns - s->net.report.echo
					     : silent_ns) < period_ns / 2))
		consider_reports(&ping, w, d);
	/* A stall of the reader can make one round trip, and so the timeout, last for seconds (ask/after-stall). */
	if (ping.at.ns - now.ns > STALL_NS && now.ns % STALL_NS < now.ns - st->reminded_at.ns)
		ping.at.ns = INT64_MAX;
	/* In a crowd, the answer to the previous HEARTBEAT may still come
	 * (the_first_reminder_waits_for_the_back_off). */
	r.is_under_way = ping.at.ns != INT64_MAX || (backoff_ns && !s->silence.asks);
	/* A HEARTBEAT does not name a backlog. A congested path gets few such tallies (pool/slow). */
	r.has_tally = !apus_dp_is_filtered(s) && apus_dp_writer_told(w, s) < w->seq.sent &&
		      (!st->path->congestion.is_congested ||
		       now.ns % period_ns < now.ns - st->reminded_at.ns);
	/* On a congested path, more HEARTBEATs or answers would only fill its queues (assembly/six-writers). */
	if (d != &w->waiting && s->rules == APUS_DP_RULES_STANDARD && apus_dp_writer_has_large(w) &&
	    now.ns - apus_seq_max(s->net.repairs.repaired_at.ns, st->sent_at.ns) <
		    AFTER_FRAGMENTS_NS) {
		const struct apus_dp_congestion *c = &st->path->congestion;

		r.longest_ns = apus_seq_min(period_ns,
					    (2 * APUS_DP_HB_FIRST_NS << s->net.repairs.halvings) +
						    (c->is_congested ? c->latest_ns / 4 : 0));
	}
	return r;
}

enum apus_dp_limit apus_dp_writer_limit(const struct apus_dp_writer *w,
					const struct apus_dp_writer_state *s, struct apus_mono now)
{
	const struct apus_dp_subflow *st = apus_dp_writer_subflow_of(w, s);

	if (s->silence.asks &&
	    now.ns - s->silence.since.ns >
		    w->worker->config.heartbeat_ns + 2 * st->path->congestion.rtt_ns)
		return APUS_DP_LIMIT_READER;
	if (s->net.report.lacked && !s->net.report.room_end &&
	    s->net.report.room > apus_dp_flights_sum(&s->net.repairs.flights).samples)
		return APUS_DP_LIMIT_NETWORK;
	if (st->sent_samples >= st->room_end)
		return APUS_DP_LIMIT_READER;
	if (!st->is_behind || apus_mono_before(now, st->not_before))
		return APUS_DP_LIMIT_APPLICATION;
	/* A subflow in its path's queue waits for the socket or the window. */
	return w->routes.destinations[s->destination].rules < APUS_DP_RULES_STANDARD &&
			       !st->queue_next && !st->path->congestion.is_congested
		       ? APUS_DP_LIMIT_PACE
		       : APUS_DP_LIMIT_NETWORK;
}
