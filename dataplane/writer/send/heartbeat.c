/* SPDX-License-Identifier: Apache-2.0 */
/* HEARTBEATs, and the PINGs that follow them for readers that report. */
#include "dataplane/writer/send/sender.h"

/* The first available sequence number: that of a sample, or of a set's unacknowledged end. A volatile writer may have
 * released the samples of that set already. Without its end, a reader would count that end as lost, and the set
 * as broken (test_coherent_writer.c). */
static apus_seq first_kept(const struct apus_dp_writer *w)
{
	apus_seq first = apus_dp_cache_first(&w->cache, w->seq.last + 1);
	const struct apus_dp_marker *m = NULL;

	if (w->sets.marker_count && !w->config.transient_local)
		m = apus_dp_writer_marker(w, w->seq.min_acked + 1, first - 1);
	return m ? m->seq : first;
}

/* An Apus reader counts its losses from its first HEARTBEAT, and the writer does not wait for a durable
 * reader to get one. HEARTBEATs therefore include the match's first number until the reader has
 * acknowledged it (scene reader/first-heartbeat-missed). */
static apus_seq first_offered(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	const apus_seq first = apus_seq_max(first_kept(w), apus_dp_writer_relevant(w, s));

	if (s->rules != APUS_DP_RULES_REPORTS || !w->config.transient_local ||
	    !s->match->transient_local || s->net.confirmed > s->matched_after)
		return first;
	return apus_seq_min(first, s->matched_after + 1);
}

/* A reader takes what lies below a HEARTBEAT's first number for lost. If only rejected samples lie there,
 * the HEARTBEAT begins behind what the reader has confirmed, and the reader requests a GAP that it lacks
 * (test_filter.c). The same holds for replies (a_heartbeat_begins_at_the_replies_to_others). */
static apus_seq first_for(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	const apus_seq first = first_offered(w, s);
	const bool lacks_only_rejected =
		s->net.confirmed + 1 < apus_seq_min(first, s->filtered_to) &&
		!(s->owing_at && s->acked + 1 < first);

	return apus_dp_is_reliable(s) && (lacks_only_rejected || apus_dp_writes_replies(w))
		       ? s->net.confirmed + 1
		       : first;
}

/* The same for all readers behind a destination. A HEARTBEAT that names no reader also reaches those that
 * are not served there, or not matched yet, and must not hide the history from them. */
static apus_seq first_behind(const struct apus_dp_writer *w, const struct apus_dp_destination *d)
{
	apus_seq least = first_kept(w);

	/* A member may lack a GAP (a_common_heartbeat_begins_at_rejected_samples). */
	if (w->filtering.has_evaluated)
		APUS_DP_EACH_MEMBER (s, w, d)
			least = apus_seq_min(least, first_for(w, s));
	return least;
}

static inline void put(struct apus_dp_writer *w, const struct apus_dp_writer_target *target,
		       apus_seq first, apus_seq last, unsigned flags)
{
	const struct apus_wire_heartbeat hb = {
		.reader = target->reader,
		.writer = w->eid,
		.first = first <= last ? first : last + 1,
		.last = last,
		.count = ++w->flow.hb_count,
		.final = !(flags & APUS_DP_HB_ASK),
		.liveliness = (flags & APUS_DP_HB_ALIVE) != 0,
	};

	if (apus_wire_heartbeat(apus_dp_out_at(&w->worker->out, target->to, target->dest,
					       APUS_WIRE_HEARTBEAT_BYTES),
				&hb) == 0)
		apus_counter_add(&w->counters.heartbeats, 1);
}

static void put_ping(struct apus_dp_writer *w, const struct apus_dp_writer_target *target,
		     const struct apus_dp_subflow *st, struct apus_mono now)
{
	struct apus_wire_ping ping = {.reader = target->reader,
				      .writer = w->eid,
				      .checkpoint.stamp = apus_dp_writer_stamp(w, now)};

	if (st->path) {
		ping.checkpoint.bytes = st->sent_bytes;
		ping.checkpoint.samples = (uint32_t)st->sent_samples;
		ping.is_sole = apus_dp_spares_reports(st);
		ping.seq = st->next.seq;
		ping.fragments = st->next.fragment * w->worker->out.mtu.piece_count;
	}
	(void)apus_wire_ping(
		apus_dp_out_at(&w->worker->out, target->to, target->dest, APUS_WIRE_PING_BYTES),
		&ping);
}

void apus_dp_writer_heartbeat(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			      unsigned flags, struct apus_mono now)
{
	const struct apus_dp_writer_target target = {
		.to = &s->net.addr, .dest = &s->prefix, .reader = apus_guid_eid(&s->guid)};
	const struct apus_dp_subflow *st = apus_dp_writer_subflow_of(w, s);
	/* A reader that has matched while samples were held begins behind those. A lower number would take
	 * it back among them (found/joiner-during-batch). */
	apus_seq last = apus_seq_max(apus_dp_writer_told(w, s), apus_dp_writer_relevant(w, s) - 1);

	if (!s->net.addr.family)
		return;
	if (flags & APUS_DP_HB_ASK && s->signed_from)
		apus_dp_writer_tally(w, s, now);
	/* In front of the GAP, the HEARTBEAT would make the reader request what it does not want. */
	if (apus_dp_is_reliable(s) && st->path && st->covered < apus_dp_subflow_last(st))
		apus_dp_writer_cover(w, &w->routes.destinations[s->destination],
				     apus_dp_subflow_last(st), false);
	if (s->net.awaited)
		last = apus_dp_writer_unproved(w, s) ? s->net.proof.challenge
						     : apus_dp_writer_relevant(w, s) - 1;
	put(w, &target, first_for(w, s), last, flags);
	if (flags & APUS_DP_HB_ASK && s->rules == APUS_DP_RULES_REPORTS)
		put_ping(w, &target, st, now);
}

/* A standard reader does not say which HEARTBEAT it answers, so only the first for a number counts. The
 * newest checkpoint moves on until it is far enough from the one before (standard/long). */
static void add_checkpoint(struct apus_dp_subflow *st, struct apus_mono now)
{
	const struct apus_dp_checkpoint *end = st->checkpoints + st->checkpoint_count;

	if (st->asked_samples == st->sent_samples)
		return;
	if (st->checkpoint_count == APUS_DP_CHECKPOINTS ||
	    (st->checkpoint_count > 1 &&
	     end[-1].sent_bytes - end[-2].sent_bytes < st->path->congestion.ask_bytes))
		st->checkpoint_count--;
	st->checkpoints[st->checkpoint_count++] =
		(struct apus_dp_checkpoint){apus_dp_subflow_last(st), st->sent_bytes, now};
	apus_dp_congestion_asked(&st->path->congestion, now);
}

void apus_dp_writer_heartbeat_all(struct apus_dp_writer *w, struct apus_dp_destination *d,
				  unsigned flags, struct apus_mono now)
{
	struct apus_dp_subflow *st = &d->subflow;
	const apus_seq last = apus_dp_subflow_last(st);

	if (d->reliable && d->state_count == 1) {
		apus_dp_writer_heartbeat(w, d->state, flags, now);
	} else if (d->reliable) {
		apus_dp_writer_cover(w, d, last, false);
		put(w, &d->target, first_behind(w, d), last, flags);
	}
	st->has_tail = false;
	if (!(flags & APUS_DP_HB_ASK))
		return;
	if (d->rules == APUS_DP_RULES_BEST_EFFORT || (d->has_reports && d->state_count > 1))
		put_ping(w, &d->target, st, now);
	if (d->rules == APUS_DP_RULES_STANDARD)
		add_checkpoint(st, now);
	else
		apus_dp_congestion_asked(&st->path->congestion, now);
	st->asked_bytes = st->sent_bytes;
	st->asked_samples = st->sent_samples;
	st->asked_at = now;
}

void apus_dp_writer_say_alive(struct apus_dp_writer *w, struct apus_mono now)
{
	APUS_DP_EACH_MATCH (s, w) {
		if (apus_dp_writer_local_end(w, s))
			apus_dp_reader_assert_writer(apus_dp_writer_local_end(w, s), now);
		else if (s->host.shm)
			apus_dp_writer_assert_shm(s);
		else if (!s->host.local)
			apus_dp_writer_heartbeat(w, s, APUS_DP_HB_ALIVE, now);
	}
}
