/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides which readers a multicast group serves. The routes give the others subflows of their own.
 *
 * A reader leaves when it has fallen behind its group: it echoes none of the group's probes, its loss or
 * delay is well above that of the best member, or the others wait for it. If the whole group is
 * congested, its worst member leaves as a scout. A reader that has left ignores the group, and leaves the
 * IP group too. If it still fares worse beside the group than while the group rests, the switch floods.
 *
 * A reader that only held the others up, or needs a long history, joins once it has caught up. A scout returns
 * if unicast is congested too. Any other must pass a trial, in
 * which its own subflow goes on. Without members, the group gets a copy of that subflow. Trials back off.
 *
 * This file chooses the place of each reader, an enum apus_dp_group_place, once in each round. The files in
 * reach/ supply the evidence.
 *
 *    .--------------------------> MEMBER
 *    | echoes       .---------------+-------------------.
 *    | a probe      | holds the     | is the worst of   | loses or queues more,
 *    |              v others up     v a congested group v or is not reached
 *    |            BEHIND          SCOUT -- faster ---> APART <------.
 *    |              | has           | no faster         | waits     | loses
 *    |              v caught up     |                   v           |
 *    '---------- JOINING <----------'                INVITED ---> TRIAL
 *                   ^                                      echoes   |
 *                   '-------------- receives the group for 1 s -----'
 */
#include "dataplane/writer/send/reach/parts.h"

/* A reader that knows no probes is unreached if repairs bring this share of its subflow. */
#define UNREACHED_LOSS 0.8f
#define SCOUT_PAUSE_NS (10 * APUS_NS_PER_SEC)

/* A trial must not harm a reader that is flooded or at its limit, unless that limit may be the
 * writer's link. After a flood, its path needs time to show that limit. */
static bool may_try(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
		    const struct survey *v)
{
	const int64_t since_ns = apus_seq_max(s->net.reach.since.ns, w->reach.flood_at.ns);

	if (!apus_dp_has_modes(s) || apus_dp_lacks_history(w, s) ||
	    v->now.ns - since_ns < HOLD_NS << s->net.reach.failures ||
	    (w->reach.flood && (is_testing(w) || w->reach.suspect != s->idx)))
		return false;
	return !apus_dp_reach_is_limited(w, s) ||
	       (v->is_measured && !(v->has_headroom && is_history_full(w)) &&
		apus_dp_reach_rate(w, s, v) > 0.9f * v->best_rate);
}

/* A scout that the others have outrun would have to request all that it lacks. */
static enum apus_dp_group_place
end_scouting(struct apus_dp_writer *w, const struct apus_dp_writer_state *s, const struct survey *v)
{
	if (!is_congested(apus_dp_writer_subflow_of(w, s))) {
		w->reach.good_scouts++;
		return APUS_DP_APART;
	}
	if (v->has_headroom && is_history_full(w))
		return APUS_DP_APART;
	w->reach.good_scouts = 0;
	w->reach.scout_due = apus_mono_add(v->now, SCOUT_PAUSE_NS << w->reach.vain_scouts);
	w->reach.vain_scouts += w->reach.vain_scouts < FAILURES_MAX;
	return APUS_DP_JOINING;
}

static bool has_caught_up(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	const struct apus_dp_subflow *own = apus_dp_writer_subflow_of(w, s),
				     *group = group_of(w, s);

	return has_room(own, s) && !apus_dp_lacks_history(w, s) &&
	       apus_dp_subflow_last(own) >=
		       (group ? apus_dp_subflow_last(group) : w->reach.round_seq);
}

static enum apus_dp_group_place
next_place(struct apus_dp_writer *w, const struct apus_dp_writer_state *s, const struct survey *v)
{
	const struct apus_dp_reach *r = &s->net.reach;
	const int64_t age_ns = v->now.ns - r->since.ns;

	switch (r->place) {
	case APUS_DP_MEMBER:
		if (r->strikes == STRIKES_MAX || (v->is_disbanded && apus_dp_has_modes(s)))
			return APUS_DP_APART;
		return s == v->worst && v->is_measured && !v->scout_count &&
				       !apus_mono_before(v->now, w->reach.scout_due)
			       ? APUS_DP_SCOUT
			       : r->place;
	case APUS_DP_BEHIND:
		if (r->strikes == STRIKES_MAX && age_ns > LEAVE_NS)
			return APUS_DP_APART;
		return age_ns > HOLD_NS / 4 << r->failures && has_caught_up(w, s) ? APUS_DP_JOINING
										  : r->place;
	case APUS_DP_SCOUT:
		if (r->strikes == STRIKES_MAX)
			return APUS_DP_APART;
		return age_ns > TEST_NS ? end_scouting(w, s, v) : r->place;
	case APUS_DP_APART: return may_try(w, s, v) ? APUS_DP_INVITED : r->place;
	case APUS_DP_INVITED:
	case APUS_DP_TRIAL:
		if (r->strikes || r->misses > MISSES_MAX)
			return APUS_DP_APART;
		return r->echo == APUS_DP_ECHO_GROUP && v->is_measured && r->meter.bytes &&
				       age_ns > TEST_NS
			       ? APUS_DP_JOINING
			       : r->place;
	default: return r->place;
	}
}

static void evaluate(struct apus_dp_writer *w, struct apus_dp_writer_state *s, struct survey *v)
{
	struct apus_dp_reach *r = &s->net.reach;
	enum apus_dp_group_place place;

	if (v->is_measured && r->meter.bytes)
		apus_dp_reach_add_strikes(w, s, v);
	r->misses += is_on_trial(r) && r->echo != APUS_DP_ECHO_GROUP;
	if (is_in_group(w, s) && !apus_dp_has_modes(s) &&
	    sent_in_round(apus_dp_writer_subflow_of(w, s))) {
		if (apus_dp_meter_loss(&r->meter) > UNREACHED_LOSS)
			v->has_moved |= apus_dp_reach_miss(w, s, 2, v->now);
		else
			r->misses = 0;
	}
	place = next_place(w, s, v);
	if (place == r->place)
		return;
	if (place == APUS_DP_APART && !is_on_trial(r))
		apus_dp_reach_warn(
			w, s, "is too much for",
			", which gets unicast instead; check its link, and its port's limit for multicast");
	apus_dp_reach_move(w, s, place, v->now);
	v->has_moved = true;
}

/* A best-effort reader that is only late would lose the samples that its new subflow overtakes. */
static bool needs_scout(const struct apus_dp_writer *w, const struct apus_dp_writer_state *worst)
{
	const struct apus_dp_subflow *group = worst ? group_of(w, worst) : NULL;

	return !w->worker->config.has_fixed_groups && is_congested(group) &&
	       (is_capped(group) || (group->is_behind && apus_dp_is_reliable(worst)));
}

static void evaluate_all(struct apus_dp_writer *w, struct apus_mono now)
{
	struct survey v = apus_dp_reach_survey(w, now);

	/* A scout leaves after the network has limited the group for two rounds. */
	if (!needs_scout(w, v.worst)) {
		w->reach.scout_due.ns =
			apus_seq_max(w->reach.scout_due.ns, now.ns + 2 * APUS_DP_REACH_ROUND_NS);
		w->reach.good_scouts *= v.scout_count > 0;
	}
	v.is_disbanded = w->reach.good_scouts >= 2;
	v.is_measured &= !is_testing(w);
	if (!w->worker->config.has_fixed_groups)
		apus_dp_reach_test_flood(w, &v);
	APUS_DP_EACH_MATCH (s, w)
		if (s->net.reach.place)
			evaluate(w, s, &v);
	if (v.is_measured)
		apus_dp_reach_restart_meters(w, 1, now);
	if (v.has_moved)
		apus_dp_writer_derive(w, NULL);
}

/* A backlog needs further rounds after the last write, or a trial would never end. Neither would
 * the wait for a member that the group does not reach. */
static bool is_active(const struct apus_dp_writer *w, struct apus_mono now)
{
	APUS_DP_EACH_SUBFLOW(d, w)
	if (d->subflow.is_behind && (now.ns - d->subflow.sent_at.ns < TEST_NS ||
				     d->subflow.answered_bytes < d->subflow.sent_bytes))
		return true;
	return w->reach.round_seq != w->seq.sent;
}

void apus_dp_writer_reach_fn(struct apus_dp_timer *timer, struct apus_mono now)
{
	struct apus_dp_writer *w = APUS_CONTAINER_OF(timer, struct apus_dp_writer, timers.reach);
	struct apus_dp_reach_rounds *r = &w->reach;
	const bool goes_on = apus_mono_before(now, r->due) || is_active(w, now);

	if (r->waited_at.ns && now.ns - r->waited_at.ns >= APUS_DP_GROUP_WAIT_NS)
		apus_dp_reach_drop_blockers(w, now);
	if (!apus_mono_before(now, r->due)) {
		r->due = apus_mono_add(now, APUS_DP_REACH_ROUND_NS);
		evaluate_all(w, now);
		apus_dp_reach_probe_all(w);
		r->round_seq = w->seq.sent;
	}
	if (goes_on)
		apus_dp_wheel_arm_by(&w->worker->wheel, timer, r->due);
	if (r->waited_at.ns)
		apus_dp_wheel_arm_by(&w->worker->wheel, timer,
				     apus_mono_add(r->waited_at, APUS_DP_GROUP_WAIT_NS));
}
