/* SPDX-License-Identifier: Apache-2.0 */
/* A subflow's timer, which does what due.c says. */
#include "dataplane/writer/replies.h"
#include "dataplane/writer/send/sender.h"

/* Returns true if a reader has become unresponsive. */
static bool remind(struct apus_dp_writer *w, struct apus_dp_destination *d, struct apus_mono now)
{
	struct apus_dp_subflow *st = &d->subflow;
	bool has_unresponsive = false;

	w->flow.awaits_acks = false;
	apus_dp_writer_mark_overdue(w, now);
	apus_dp_writer_purge(w, now);
	if (d == &w->waiting) {
		apus_dp_writer_retry_local(w, now);
		if (apus_dp_writes_replies(w))
			apus_dp_replies_sweep(w, now);
	}
	st->remind_ns = apus_seq_min(2 * st->remind_ns, w->worker->config.heartbeat_ns);
	APUS_DP_EACH_MEMBER (s, w, d) {
		struct apus_dp_reminder reminder;

		if (!apus_dp_writer_lags(w, s))
			continue;
		if (s->silence.asks == 0)
			s->silence.since = now;
		reminder = apus_dp_subflow_reminder(w, d, s, now);
		/* A silence begins with a request that can leave the host (socket/not-silent). */
		s->silence.asks +=
			reminder.is_due && (s->silence.asks || !apus_dp_writer_is_backlogged(w, d));
		if (reminder.is_due && !reminder.is_under_way)
			apus_dp_writer_heartbeat(w, s, APUS_DP_HB_ASK, now);
		if (reminder.has_tally)
			apus_dp_writer_tally(w, s, now);
		st->remind_ns = apus_seq_min(st->remind_ns, reminder.longest_ns);
		has_unresponsive |= apus_dp_writer_demote(w, s, now);
	}
	st->reminded_at = now;
	st->remind_at = apus_dp_writer_remind_at(w, st->remind_ns, now);
	return has_unresponsive;
}

static bool is_waited_for(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	return s->net.report.lacked || apus_dp_writer_lags(w, s);
}

/* With nothing in flight, a subflow waits only for the readers that lack something, such as a joiner with its
 * history. If those are few in a crowd, the others need not answer (a_joiner_draws_no_answers_from_a_crowd).
 * A group learns from its common PINGs whom multicast reaches. */
static bool try_ask_few(struct apus_dp_writer *w, struct apus_dp_destination *d,
			struct apus_mono now)
{
	struct apus_dp_subflow *st = &d->subflow;
	uint32_t count = 0;

	if (d->state_count < APUS_DP_CROWD || d->rules != APUS_DP_RULES_REPORTS ||
	    st->answered_bytes < st->sent_bytes || st->is_behind ||
	    apus_dp_addr_is_multicast(&d->addr))
		return false;
	APUS_DP_EACH_MEMBER (s, w, d)
		count += is_waited_for(w, s);
	if (!count || count > d->state_count / 2)
		return false;
	APUS_DP_EACH_MEMBER (s, w, d)
		if (is_waited_for(w, s))
			apus_dp_writer_heartbeat(w, s, APUS_DP_HB_ASK, now);
	apus_dp_congestion_asked(&st->path->congestion, now);
	st->asked_at = now;
	return true;
}

/* Sending does not move the timer, so it may find that nothing is due yet. */
void apus_dp_writer_subflow_fn(struct apus_dp_timer *timer, struct apus_mono now)
{
	struct apus_dp_destination *d =
		APUS_CONTAINER_OF(timer, struct apus_dp_destination, subflow.timer);
	struct apus_dp_subflow *st = &d->subflow;
	struct apus_dp_writer *w = st->writer;
	const struct apus_dp_due due = apus_dp_subflow_due(w, d, now);
	bool has_unresponsive = false;

	switch (apus_mono_before(now, due.at) ? APUS_DP_DO_SEND : due.action) {
	case APUS_DP_DO_SEND: break;
	case APUS_DP_DO_TALLY: apus_dp_writer_tally_final(w, d, now); break;
	case APUS_DP_DO_REMIND: has_unresponsive = remind(w, d, now); break;
	case APUS_DP_DO_ANNOUNCE: apus_dp_writer_heartbeat_all(w, d, 0, now); break;
	default:
		/* An unanswered subflow leaves the path's window to the others (subflows/unanswered). */
		if (due.action == APUS_DP_DO_TIME_OUT && st->released_bytes < st->sent_bytes) {
			apus_dp_subflow_release(st, st->sent_bytes);
			apus_dp_congestion_timed_out(&st->path->congestion, now);
		}
		if (due.action != APUS_DP_DO_TIME_OUT || !try_ask_few(w, d, now))
			apus_dp_writer_heartbeat_all(w, d, APUS_DP_HB_ASK, now);
	}
	apus_dp_writer_send_more(w, d, now);
	if (!has_unresponsive)
		return;
	/* One change of routes serves all readers that have fallen silent together
	 * (readers_that_fall_silent_together_cost_one_rerouting). */
	APUS_DP_EACH_OWING (s, w)
		if (!s->host.shm)
			(void)apus_dp_writer_demote(w, s, now);
	apus_dp_writer_derive(w, NULL);
}

void apus_dp_writer_gap_fn(struct apus_dp_timer *timer, struct apus_mono now)
{
	struct apus_dp_writer *w = APUS_CONTAINER_OF(timer, struct apus_dp_writer, timers.gap);
	uint32_t left = APUS_DP_GAPS_A_TIME;

	for (uint32_t n = 0; n < w->routes.network_count && left; n++) {
		struct apus_dp_destination *d =
			&w->routes
				 .destinations[w->filtering.gap_cursor++ % w->routes.network_count];

		if (!d->reliable || d->subflow.is_behind ||
		    apus_seq_max(d->subflow.covered, d->flushed) >= w->seq.sent)
			continue;
		d->flushed = w->seq.sent;
		d->subflow.has_tail = true;
		apus_dp_writer_subflow_fn(&d->subflow.timer, now);
		left--;
	}
	if (!left)
		apus_dp_wheel_arm(&w->worker->wheel, timer,
				  apus_mono_add(now, APUS_DP_GAP_FLUSH_NS));
}
