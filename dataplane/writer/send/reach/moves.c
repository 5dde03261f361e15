/* SPDX-License-Identifier: Apache-2.0 */
/* Moves a reader to another place, and tells the reader and the log. */
#include "dataplane/writer/send/reach/parts.h"

#include "base/log.h"

/* Rounds follow each other this fast while a reader misses probes, or changes its mode. */
#define HURRY_NS (10 * APUS_NS_PER_MS)

void apus_dp_reach_probe(struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			 bool to_group)
{
	const struct apus_wire_probe probe = {
		.reader.value = to_group ? 0 : apus_guid_eid(&s->guid).value,
		.writer = w->eid,
		.token = apus_wire_group_token((struct apus_wire_group_probe){
			to_group, to_group ? 0 : mode_for(s), w->reach.number})};

	(void)apus_wire_probe(apus_dp_out_at(&w->worker->out,
					     to_group ? &s->match->multicast : &s->net.addr,
					     to_group ? NULL : &s->prefix, APUS_WIRE_PROBE_BYTES),
			      &probe);
}

void apus_dp_reach_hurry(struct apus_dp_writer *w, struct apus_mono now)
{
	w->reach.due.ns = apus_seq_min(w->reach.due.ns, now.ns + HURRY_NS);
	apus_dp_wheel_arm_by(&w->worker->wheel, &w->timers.reach, w->reach.due);
}

/* The caller derives new routes afterwards. */
void apus_dp_reach_move(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			enum apus_dp_group_place to, struct apus_mono now)
{
	struct apus_dp_reach *r = &s->net.reach;
	const uint8_t mode = mode_for(s);

	if (r->place == APUS_DP_MEMBER) {
		apus_counter_add(&w->counters.multicast_fallbacks, 1);
		if (now.ns - r->since.ns > HOLD_NS << FAILURES_MAX)
			r->failures = 0;
		/* The limits that a group has learnt from its slowest member go with that member. */
		if ((!w->cache.limits.depth || to == APUS_DP_APART) && group_of(w, s))
			apus_dp_congestion_restart(&group_of(w, s)->path->congestion, 0);
		/* The reader's own path begins behind the queue of the group. */
		if (r->meter.base_ns)
			apus_dp_congestion_note_rtt(
				&apus_dp_path_to(w->worker->paths, &s->net.addr)->congestion,
				r->meter.base_ns);
	}
	if (to == APUS_DP_APART || to == APUS_DP_BEHIND || r->misses >= MISSES_MAX)
		r->failures += r->failures < FAILURES_MAX;
	if (to == APUS_DP_APART && !is_on_trial(r))
		w->reach.is_tested = false;
	r->place = (uint8_t)to;
	r->since = now;
	r->strikes = r->misses = 0;
	r->meter.bytes = r->meter.lost_bytes = 0;
	if (mode != mode_for(s)) {
		r->echo = APUS_DP_ECHO_STALE;
		apus_dp_out_flush(&w->worker->out); /* the group's last samples go first */
		apus_dp_reach_probe(w, s, false);
		apus_dp_reach_hurry(w, now);
	}
}

/* A reader that keeps leaving and returning must not fill the log. */
void apus_dp_reach_warn(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			const char *verb, const char *remedy)
{
	if (s->net.reach.failures < FAILURES_MAX / 2 || w->reach.flood == APUS_DP_FLOOD_YES)
		apus_warn("multicast of writer " APUS_GUID_FORMAT " %s reader " APUS_GUID_FORMAT
			  "%s",
			  APUS_GUID_ARGS(w->config.guid), verb, APUS_GUID_ARGS(s->guid), remedy);
}
