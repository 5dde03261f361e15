/* SPDX-License-Identifier: Apache-2.0 */
/* Tests whether a switch floods the group to a slow reader that has left it, the *suspect*. The groups rest, and
 * then run again. If the suspect fares worse beside them, all readers keep unicast. See enum apus_dp_flood. */
#include "dataplane/writer/send/reach/parts.h"

/* A reader that is so much faster without the group is flooded. Half of that gain suffices if the
 * reader also loses less (group/flood-held in paths.txt). */
#define FLOOD_GAIN       1.1f
#define LOSSY_FLOOD_GAIN 1.05f
/* The test for a flood lets the path settle before each of its two measurements. */
#define RECOVERY_NS   (1500 * APUS_NS_PER_MS)
#define ONSET_NS      (300 * APUS_NS_PER_MS)
#define EXPOSURE_NS   (900 * APUS_NS_PER_MS)
#define EXPOSURES_MAX 3
/* During that test, a suspect gets one packet beyond its window at most this often. */
#define FOLLOW_NS (10 * APUS_NS_PER_MS)

static bool is_suspect(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	return s->net.reach.place == APUS_DP_APART && apus_dp_reach_is_limited(w, s);
}

static void set_flood(struct apus_dp_writer *w, enum apus_dp_flood flood, struct survey *v)
{
	w->reach.flood = (uint8_t)flood;
	w->reach.flood_at = v->now;
	v->has_moved = true;
	/* A path must not go on competing with a flood that has ended, nor keep its cap. */
	APUS_DP_EACH_MATCH (s, w) {
		struct apus_dp_path *path = apus_dp_writer_subflow_of(w, s)->path;

		if (flood == APUS_DP_FLOOD_YES && is_suspect(w, s))
			apus_dp_congestion_restart(&path->congestion, path->congestion.base_ns);
		else if (flood == APUS_DP_FLOOD_SPARED && is_suspect(w, s))
			apus_dp_congestion_relieve(&path->congestion);
	}
}

static void note_flooded(struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			 struct survey *v)
{
	set_flood(w, APUS_DP_FLOOD_YES, v);
	w->reach.suspect = s->idx;
	apus_dp_reach_warn(
		w, s, "still overwhelms",
		", so all readers get unicast; turn IGMP snooping on, and give the topic a group of its own");
}

/* A reader that cannot leave the IP group is flooded. The test for any other is repeated once a
 * minute, while that reader fares worse than the members. */
static void seek_flood(struct apus_dp_writer *w, struct survey *v)
{
	const bool is_old = v->now.ns - w->reach.flood_at.ns > HOLD_NS << FAILURES_MAX;
	const struct apus_dp_writer_state *newest = NULL;

	APUS_DP_EACH_MATCH (s, w) {
		if (!is_suspect(w, s) || !group_of(w, s))
			continue;
		if (!apus_dp_has_modes(s)) {
			note_flooded(w, s, v);
			return;
		}
		if ((!w->reach.is_tested || (is_old && s->net.reach.strikes)) &&
		    (!newest || apus_mono_before(newest->net.reach.since, s->net.reach.since)))
			newest = s;
	}
	if (!newest)
		return;
	w->reach.suspect = newest->idx;
	w->reach.is_tested = true;
	set_flood(w, APUS_DP_FLOOD_SPARED, v);
}

/* The groups rest until the switch has let the suspects go. */
static void spare(struct apus_dp_writer *w, struct survey *v)
{
	if (v->now.ns - w->reach.flood_at.ns <= LEAVE_NS)
		return;
	APUS_DP_EACH_MATCH (s, w)
		if (s->net.reach.place == APUS_DP_APART)
			s->net.reach.alone = apus_dp_reach_quality(w, s, v);
	w->reach.spared_rate = apus_dp_reach_rate(w, &w->readers.states[w->reach.suspect], v);
	set_flood(w, APUS_DP_FLOOD_EXPOSED, v);
}

/* A subflow that a download starves, or that a cap paces, slips between the bursts of a flood. So
 * one of its packets goes right behind a burst, where a flood leaves no room. A drain gets none. */
void apus_dp_writer_follow_group(struct apus_dp_writer *w, struct apus_mono now)
{
	const struct apus_dp_writer_state *s = &w->readers.states[w->reach.suspect];
	const struct apus_dp_subflow *st = apus_dp_writer_subflow_of(w, s);

	if (!s->net.reach.place || !st->is_behind ||
	    now.ns - w->reach.followed_at.ns <= FOLLOW_NS || st->path->congestion.drain ||
	    !(st->path->congestion.has_competed || is_capped(st)))
		return;
	w->reach.followed_at = now;
	(void)apus_dp_writer_send_backlog(w, &w->routes.destinations[s->destination], 1, now);
}

static bool has_slowed(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
		       const struct survey *v)
{
	const bool is_lossy =
		apus_dp_reach_quality(w, s, v).loss > s->net.reach.alone.loss + LOSS_MARGIN / 4;

	return s->idx == w->reach.suspect &&
	       w->reach.spared_rate >
		       (is_lossy ? LOSSY_FLOOD_GAIN : FLOOD_GAIN) * apus_dp_reach_rate(w, s, v);
}

/* A download that finds the link free overshoots, and that loss does not last. */
static float usual_loss(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	return MIN(s->net.reach.alone.loss,
		   apus_dp_writer_subflow_of(w, s)->path->congestion.has_competed ? LOSS_MARGIN
										  : 1);
}

static bool loses_more(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
		       const struct survey *v, int64_t bytes)
{
	return apus_dp_reach_is_lossier(apus_dp_reach_quality(w, s, v).loss, usual_loss(w, s),
					LOSS_MARGIN / 2, bytes);
}

/* A suspect is flooded if it loses more when its group runs again, or if the one that has caused
 * the test gets less. If the network limits every reader, the cause is the writer's own link.
 * A higher loss that may still be chance is measured for longer. */
static void expose(struct apus_dp_writer *w, struct survey *v)
{
	const int64_t exposed_ns = v->now.ns - w->reach.flood_at.ns;
	bool is_open = false;

	if (exposed_ns <= EXPOSURE_NS)
		return;
	APUS_DP_EACH_MATCH (s, w) {
		if (!w->reach.is_tested || !v->has_headroom || !is_suspect(w, s))
			continue;
		if (loses_more(w, s, v, s->net.reach.meter.bytes) || has_slowed(w, s, v)) {
			note_flooded(w, s, v);
			return;
		}
		is_open |= loses_more(w, s, v, EXPOSURES_MAX * s->net.reach.meter.bytes);
	}
	if (!is_open || exposed_ns > EXPOSURES_MAX * EXPOSURE_NS)
		set_flood(w, APUS_DP_FLOOD_NO, v);
}

/* Each half of the test lets the paths settle, and ends with one measurement. */
void apus_dp_reach_test_flood(struct apus_dp_writer *w, struct survey *v)
{
	if (w->reach.flood == APUS_DP_FLOOD_NO)
		seek_flood(w, v);
	else if (w->reach.flood == APUS_DP_FLOOD_SPARED)
		spare(w, v);
	else if (w->reach.flood == APUS_DP_FLOOD_EXPOSED)
		expose(w, v);
	else if (w->readers.states[w->reach.suspect].net.reach.place <= APUS_DP_JOINING) {
		set_flood(w, APUS_DP_FLOOD_NO, v);
		w->reach.is_tested = false;
	}
	if (is_testing(w) &&
	    v->now.ns - w->reach.flood_at.ns <
		    (w->reach.flood == APUS_DP_FLOOD_SPARED ? RECOVERY_NS : ONSET_NS))
		apus_dp_reach_restart_meters(w, 0, v->now);
}
