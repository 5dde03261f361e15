/* SPDX-License-Identifier: Apache-2.0 */
/* Finds out whom a group reaches. Each round sends a probe to the group, and each reader echoes it. A probe by
 * unicast tells a reader whether to take the group's samples, to count them in a trial, or to leave the group. */
#include "dataplane/writer/send/reach/parts.h"

/* Returns true if the reader has moved. A reader without modes never returns. */
bool apus_dp_reach_miss(struct apus_dp_writer *w, struct apus_dp_writer_state *s, uint8_t weight,
			struct apus_mono now)
{
	s->net.reach.misses += weight;
	if (s->net.reach.misses < MISSES_MAX)
		return false;
	apus_dp_reach_warn(
		w, s, "does not reach",
		", which gets unicast instead; check send.interfaces, multicast.ttl, firewalls and IGMP");
	apus_dp_reach_move(w, s, apus_dp_has_modes(s) ? APUS_DP_APART : APUS_DP_JOINING, now);
	s->net.reach.misses = MISSES_MAX;
	return true;
}

static const struct apus_dp_subflow *trial_subflow(const struct apus_dp_writer *w,
						   const struct apus_dp_writer_state *s)
{
	const struct apus_dp_subflow *group = group_of(w, s);

	return group ? group : apus_dp_writer_subflow_of(w, s);
}

/* A member that has not echoed the last round is probed by unicast too. */
void apus_dp_reach_probe_all(struct apus_dp_writer *w)
{
	const struct apus_dp_addr *probed = NULL;

	w->reach.number++;
	APUS_DP_EACH_MATCH (s, w) {
		struct apus_dp_reach *r = &s->net.reach;

		if (!s->net.reach.place || !apus_dp_has_modes(s))
			continue;
		if (mode_for(s) != APUS_WIRE_GROUP_LEAVE &&
		    (!probed || !apus_dp_addr_equal(probed, &s->match->multicast))) {
			apus_dp_reach_probe(w, s, true);
			probed = &s->match->multicast;
		}
		if (r->echo != APUS_DP_ECHO_STALE)
			r->echo = r->echo != APUS_DP_ECHO_GROUP && r->place <= APUS_DP_JOINING &&
						  r->misses < MISSES_MAX
					  ? APUS_DP_ECHO_ASKED
					  : APUS_DP_ECHO_NONE;
		if (r->echo != APUS_DP_ECHO_NONE)
			apus_dp_reach_probe(w, s, false);
		if (r->place == APUS_DP_TRIAL) {
			r->heard_bytes += sent_in_round(trial_subflow(w, s));
			r->meter.bytes += sent_in_round(trial_subflow(w, s));
		}
	}
	APUS_DP_EACH_SUBFLOW(d, w)
	{
		d->subflow.probed_bytes = d->subflow.sent_bytes;
		d->subflow.repaired_bytes = 0;
	}
}

/* What the group has not brought counts as lost. Returns true if the trial begins. */
static bool score_trial(const struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			uint32_t heard_bytes, struct apus_mono now)
{
	struct apus_dp_reach *r = &s->net.reach;

	if (r->place == APUS_DP_TRIAL) {
		r->meter.lost_bytes += (int32_t)(r->heard_bytes - heard_bytes);
		r->heard_bytes = heard_bytes;
		return false;
	}
	/* Copies of the reader's own subflow begin only now. */
	r->heard_bytes = heard_bytes - (group_of(w, s) ? 0 : sent_in_round(trial_subflow(w, s)));
	r->place = APUS_DP_TRIAL;
	r->since = now;
	return true;
}

void apus_dp_writer_echo(struct apus_dp_writer *w, const struct apus_guid *reader, uint64_t token,
			 struct apus_mono now)
{
	const struct apus_wire_group_probe echo = apus_wire_group_probe_of(token);
	struct apus_dp_writer_state *s = apus_dp_writer_find_state(w, reader);
	bool has_moved = false;
	struct apus_dp_reach *r;

	if (!s || !s->net.reach.place)
		return;
	r = &s->net.reach;
	if (echo.mode != mode_for(s)) {
		r->echo = APUS_DP_ECHO_STALE;
	} else if (echo.is_multicast) {
		/* In a trial, an echo that takes a whole round counts as lost. */
		if (is_on_trial(r) &&
		    (r->echo == APUS_DP_ECHO_GROUP || echo.round != w->reach.number))
			return;
		r->echo = APUS_DP_ECHO_GROUP;
		r->misses = 0;
		if (is_on_trial(r))
			has_moved = score_trial(w, s, echo.ignored_bytes, now);
		else if ((has_moved = r->place == APUS_DP_JOINING))
			apus_dp_reach_move(w, s, APUS_DP_MEMBER, now);
	} else if (r->echo == APUS_DP_ECHO_ASKED) {
		r->echo = APUS_DP_ECHO_NONE;
		has_moved = apus_dp_reach_miss(w, s, 1, now);
		apus_dp_reach_hurry(w, now);
	} else if (r->echo == APUS_DP_ECHO_STALE) {
		r->echo = APUS_DP_ECHO_NONE;
	}
	if (has_moved)
		apus_dp_writer_derive(w, NULL);
}
