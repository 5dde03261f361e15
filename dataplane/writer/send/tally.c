/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tallies: how an Apus reader on the network learns of losses that sequence numbers do not show.
 *
 * A filtered reader cannot tell a lost sample from one that its filter would have rejected, and the
 * writer forgets that result with the sample. The writer therefore counts the changes that have
 * passed, and the reader subtracts those that have arrived (reader/net/loss.c). The count is cumulative,
 * so any later tally makes up for a lost one. Such a reader gets a tally in front of each HEARTBEAT or
 * repair, and once in a period with the samples.
 *
 * A best-effort reader gets no HEARTBEATs, so it misses losses at both ends of a subflow. Its tallies
 * name the match's first number, and go with the first samples. When the subflow pauses for longer than
 * before, it sends a *final* tally and repeats it. A steady subflow needs no extra datagram.
 *
 * Every reader that may lack samples gets a last tally when the writer ends.
 */
#include "dataplane/writer/send/sender.h"

#include <string.h>

#define PERIOD_NS (100 * APUS_NS_PER_MS)
/* A pause that is a period longer than the one before it, or longer than this, ends a subflow. */
#define PAUSE_MAX_NS APUS_NS_PER_SEC
/* A best-effort reader cannot ask, and its socket may be full. The repeats last for a default lease. */
#define REPEATS       17
#define REPEAT_MAX_NS (16 * PERIOD_NS)
/* Nothing else tells a filtered reader the last count, so it leaves in several datagrams
 * (the_last_tally_of_a_filter_survives_a_lost_datagram). */
#define LAST_COPIES 3

/* How many of the numbers up to `handed` the reader's filters have not rejected. */
static int64_t count_passed(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	return w->seq.handed - s->rejected - (apus_dp_is_filtered(s) ? w->filtering.evaluated : 0);
}

/* No change from tally.end on has passed. */
static void put(struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
		const struct apus_dp_addr *to, struct apus_wire_tally tally)
{
	tally.reader = apus_guid_eid(&s->guid);
	tally.writer = w->eid;
	tally.first = s->matched_after < tally.end ? s->matched_after + 1 : 0;
	if (apus_dp_is_filtered(s) && w->filtering.index && !w->filtering.lacks_room)
		tally.applied_from = apus_seq_max(s->signed_from, s->filtered_from);
	memcpy(tally.signature, s->filter_signature, sizeof(tally.signature));
	(void)apus_wire_tally(
		apus_dp_out_at(&w->worker->out, to, &s->prefix, APUS_WIRE_TALLY_BYTES), &tally);
}

/* The history from before the match has no count. A tally of the match's beginning separates it from
 * later samples, until the reader has acknowledged one of those. */
static void put_present(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			const struct apus_dp_addr *to, apus_seq end, bool is_final,
			struct apus_mono now)
{
	if (apus_dp_is_reliable(s) && s->signed_from && s->net.confirmed <= s->matched_after)
		put(w, s, to,
		    (struct apus_wire_tally){.end = s->matched_after + 1,
					     .passed = s->matched_after});
	/* A filter may have rejected all samples before the first tally (found/final-tally-first). */
	if (s->net.tallies.first_sent.ns == 0)
		s->net.tallies.first_sent = now;
	s->net.tallies.passed = count_passed(w, s);
	put(w, s, to,
	    (struct apus_wire_tally){.end = end,
				     .passed = s->net.tallies.passed,
				     .is_final = is_final,
				     .age_ns = now.ns - s->net.tallies.first_sent.ns});
}

/* No tally is sent before there is a sample for that reader. */
static bool has_tally(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	return apus_dp_writer_tallies_for(w, s) &&
	       w->seq.sent >= (apus_dp_is_reliable(s) ? apus_dp_writer_relevant(w, s)
						      : s->matched_after + 1);
}

/* ---- with HEARTBEATs ------------------------------------------------------------------------ */

/* A reader that has outlived an earlier match may ask for a tally before this match has a sample. */
void apus_dp_writer_tally(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			  struct apus_mono now)
{
	if (s->net.heard.ns && !s->net.awaited ? apus_dp_writer_tallies_for(w, s) : has_tally(w, s))
		put_present(w, s, &s->net.addr, w->seq.handed + 1, false, now);
}

/* ---- on the way of the samples, so that neither overtakes the other ------------------------- */

/* Behind the destination's latest sample, because a best-effort reader learns of no later number. */
static apus_seq end_of(const struct apus_dp_writer *w, const struct apus_dp_destination *d,
		       const struct apus_dp_writer_state *s)
{
	/* New routes forget d->passed, and the subflow may send or skip samples afterwards. */
	const apus_seq served = apus_seq_max(d->subflow.covered, d->subflow.gone);

	return (d->filtered ? apus_seq_max(d->passed ? d->passed : served, s->cursor)
			    : w->seq.sent) +
	       1;
}

static bool has_repeats(const struct apus_dp_writer_state *s)
{
	return s->net.tallies.repeat_count < (apus_dp_is_reliable(s) ? 1 : REPEATS);
}

/* Returns true if the reader may not know the present count yet. The caller then sends that count. */
static bool take_repeat(const struct apus_dp_writer *w, struct apus_dp_writer_state *s)
{
	struct apus_dp_writer_tallies *t = &s->net.tallies;

	if (t->passed != count_passed(w, s))
		t->repeat_count = 0;
	if (!has_repeats(s))
		return false;
	if (t->first_left)
		t->first_left--;
	else
		t->repeat_count++;
	return true;
}

/* The first tallies go with the samples of each period. With a filter they go with each send, because the
 * reader can only estimate its losses between a change of that filter and the next tally. Returns true then. */
static bool put_with_samples(struct apus_dp_writer *w, const struct apus_dp_destination *d,
			     struct apus_dp_writer_state *s, struct apus_mono now)
{
	struct apus_dp_writer_tallies *t = &s->net.tallies;

	if (!has_tally(w, s) || (!s->signed_from && (apus_dp_is_reliable(s) || !t->first_left)) ||
	    !take_repeat(w, s))
		return false;
	put_present(w, s, &d->addr, end_of(w, d, s), false, now);
	return s->signed_from && t->first_left;
}

/* The time is rounded, so that many subflows share a wake-up (tally/many-writers). */
static struct apus_mono final_after(struct apus_mono now, int64_t ns)
{
	return apus_mono_add(now, ns - (now.ns + ns) % (PERIOD_NS / 4));
}

void apus_dp_writer_tally_destination(struct apus_dp_writer *w, struct apus_dp_destination *d,
				      struct apus_mono now)
{
	const int64_t pause_ns = d->tally_due.ns ? now.ns - d->tally_due.ns : 0;
	bool repeats = false;

	APUS_DP_EACH_MEMBER (s, w, d)
		repeats |= put_with_samples(w, d, s, now);
	if (d->state->net.reach.place)
		apus_dp_writer_check_reach(w, now);
	d->tally_due = apus_mono_add(now, repeats ? 0 : PERIOD_NS);
	if (!d->best_effort)
		return;
	/* Samples of the next period do not come here, so a final tally waits for two at least. */
	d->subflow.final_at =
		final_after(now, 2 * PERIOD_NS + apus_seq_min(pause_ns, PAUSE_MAX_NS));
	d->subflow.final_ns = 0;
	apus_dp_wheel_arm_by(&w->worker->wheel, &d->subflow.timer, d->subflow.final_at);
}

/* A final tally must not overtake samples that wait in the subflow. */
void apus_dp_writer_tally_final(struct apus_dp_writer *w, struct apus_dp_destination *d,
				struct apus_mono now)
{
	struct apus_dp_subflow *st = &d->subflow;
	bool repeats = st->is_behind;

	APUS_DP_EACH_MEMBER (s, w, d) {
		if (st->is_behind || apus_dp_is_reliable(s) || !has_tally(w, s) ||
		    !take_repeat(w, s))
			continue;
		put_present(w, s, &d->addr, end_of(w, d, s), true, now);
		/* The repeats of this tally stand in for the first tallies that are left. */
		s->net.tallies.first_left = 0;
		if (s->net.tallies.repeat_count < 1)
			s->net.tallies.repeat_count = 1;
		repeats |= has_repeats(s);
	}
	st->final_ns = st->final_ns && !st->is_behind
			       ? apus_seq_min(2 * st->final_ns, REPEAT_MAX_NS)
			       : PERIOD_NS;
	st->final_at = repeats ? final_after(now, st->final_ns) : (struct apus_mono){0};
}

/* ---- the writer ends ------------------------------------------------------------------------ */

static void put_last(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
		     const struct apus_dp_addr *to, struct apus_mono now)
{
	/* The count includes the history from before the match whole, because the filter has not
	 * been evaluated for it. This tally makes the reader count the unacknowledged part that
	 * passes (the_last_tallies_count_the_history_that_passes). */
	if (apus_dp_is_reliable(s) && s->signed_from && s->net.confirmed < s->matched_after) {
		struct apus_wire_tally history = {.end = s->net.confirmed + 1,
						  .passed = s->matched_after};

		for (uint32_t slot = apus_dp_cache_find_from(&w->cache, history.end);
		     slot != APUS_SHM_NO_SLOT && w->cache.entries[slot].seq <= s->matched_after;
		     slot = apus_dp_cache_next(&w->cache, slot))
			history.passed -= !apus_dp_writer_is_rejected(w, slot, s->idx);
		put(w, s, to, history);
	}
	put_present(w, s, to, w->seq.sent + 1, false, now);
}

/* The socket for user data of a stopped reader may be full, so its control thread gets a copy
 * (the_last_tally_also_goes_to_the_control_thread_of_a_reader_that_lags). */
void apus_dp_writer_tally_last(struct apus_dp_writer *w, struct apus_mono now)
{
	for (int copy = 0; copy < (w->filtering.has_evaluated ? LAST_COPIES : 1); copy++) {
		if (copy)
			apus_dp_out_flush(&w->worker->out);
		APUS_DP_EACH_MATCH (s, w) {
			const bool may_lack = !apus_dp_is_reliable(s) || apus_dp_writer_lags(w, s);

			if (!has_tally(w, s) || s->net.awaited || !(may_lack || s->signed_from))
				continue;
			put_last(w, s, &s->net.addr, now);
			if (may_lack && s->match->metatraffic.family)
				put_last(w, s, &s->match->metatraffic, now);
		}
	}
}
