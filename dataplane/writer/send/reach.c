/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides which readers a multicast group serves. The plan gives the others streams of their own.
 *
 * A reader leaves when it has fallen behind its group: it echoes none of the group's probes, its loss or
 * delay is well above that of the best member, or the others wait for it. If the whole group is
 * congested, its worst member leaves as a scout. A reader that has left ignores the group, and leaves the
 * IP group too. If it still fares worse beside the group than while the group rests, the switch floods.
 *
 * A reader that only held the others up, or needs a long history, joins once it has caught up. A scout returns
 * if unicast is congested too, and a reader of release 0.3 with its first echo. Any other must pass a trial, in
 * which its own stream goes on. Without members, the group gets a copy of that stream. Trials back off.
 *
 * The scenes `group/...` of tests/sim/paths.txt show each rule.
 */
#include "dataplane/writer/send/join.h"

#include "base/log.h"
#include "wire/rtps/group_probe.h"

#include <sys/param.h>

/* Rounds follow each other this fast while a reader misses probes, or changes its mode. */
#define HURRY_NS   (10 * APUS_NS_PER_MS)
#define MISSES_MAX 8
/* Loss counts half of this in each measurement. Delay counts less, because a busy host causes it too. */
#define STRIKES_MAX 6
/* All readers are measured together, for at least this long and until one has reported on so many bytes.
 * A slow feed is measured after TEST_NS. */
#define METER_NS     (180 * APUS_NS_PER_MS)
#define METER_BYTES  (48 << 10)
#define PACKET_BYTES 1400
/* A member may be this much worse than the best one. A standard reader also requests what is only late
 * (group/lossy-vendor). */
#define LOSS_MARGIN          0.04f
#define STANDARD_LOSS_MARGIN 0.2f
#define QUEUE_MARGIN         0.03f
/* A reader that knows no probes is unreached if repairs bring this share of its stream
 * (group/vendors-unreached). */
#define UNREACHED_LOSS 0.8f
/* A reader that is so much faster without the group is flooded. The rate under a cap varies less
 * (group/flood-held). */
#define FLOOD_GAIN  1.1f
#define CAPPED_GAIN 1.05f
/* A switch forwards a group for 2 s after the last member has left (RFC 3376 §8.10). */
#define LEAVE_NS (2100 * APUS_NS_PER_MS)
/* The length of a trial and of a scout's run. */
#define TEST_NS APUS_NS_PER_SEC
/* The test for a flood lets the path settle before each of its two measurements. */
#define RECOVERY_NS (1500 * APUS_NS_PER_MS)
#define ONSET_NS    (300 * APUS_NS_PER_MS)
#define EXPOSURE_NS (900 * APUS_NS_PER_MS)
/* During that test, a suspect gets one packet beyond its window at most this often. */
#define FOLLOW_NS (10 * APUS_NS_PER_MS)
/* The wait for a trial doubles with each failure, up to about a minute. */
#define HOLD_NS        (500 * APUS_NS_PER_MS)
#define FAILURES_MAX   7
#define SCOUT_PAUSE_NS (10 * APUS_NS_PER_SEC)

/* What one round knows of all readers. */
struct survey {
	struct apus_mono now;
	struct apus_dp_quality best;        /* of the members, each figure by itself */
	struct apus_dp_writer_state *worst; /* of the members that can be scouts */
	float worst_score, best_rate;
	apus_seq confirmed; /* the most of any member */
	uint32_t scout_count;
	bool is_measured;  /* the measurement ends with this round */
	bool is_disbanded; /* scouts fare better one after the other, so all members follow */
	bool has_headroom; /* the network does not limit every reader */
	bool has_moved;
};

static bool is_on_trial(const struct apus_dp_reach *r)
{
	return r->place >= APUS_DP_INVITED;
}

static bool is_in_group(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	return s->reach.place && apus_dp_addr_is_multicast(&w->destinations[s->destination].addr);
}

/* The stream of a reader's group, whether the reader is in it or not. NULL: the group rests. */
static struct apus_dp_stream *group_of(const struct apus_dp_writer *w,
				       const struct apus_dp_writer_state *s)
{
	APUS_DP_EACH_STREAM (d, w)
		if (apus_dp_addr_equal(&d->addr, &s->match->multicast))
			return &d->stream;
	return NULL;
}

static bool is_congested(const struct apus_dp_stream *st)
{
	return st && st->path->congestion.is_congested;
}

static bool is_capped(const struct apus_dp_stream *st)
{
	return st->path->congestion.policer.rate;
}

static bool is_history_full(const struct apus_dp_writer *w)
{
	return w->sent - w->min_acked >=
	       apus_dp_cache_capacity(&w->cache) - apus_dp_cache_capacity(&w->cache) / 4;
}

/* --- moves ----------------------------------------------------------------------------------- */

static uint8_t mode_for(const struct apus_dp_writer_state *s)
{
	if (!apus_dp_has_modes(s) || s->reach.place <= APUS_DP_JOINING)
		return APUS_WIRE_GROUP_TAKE;
	return is_on_trial(&s->reach) ? APUS_WIRE_GROUP_COUNT : APUS_WIRE_GROUP_LEAVE;
}

static void probe(struct apus_dp_writer *w, const struct apus_dp_writer_state *s, bool to_group)
{
	const struct apus_wire_probe probe = {
		.reader.value = to_group ? 0 : apus_guid_eid(&s->guid).value,
		.writer = w->eid,
		.token = apus_wire_group_token((struct apus_wire_group_probe){
			to_group, to_group ? 0 : mode_for(s), w->reach.number})};

	(void)apus_wire_probe(apus_dp_out_at(&w->worker->out,
					     to_group ? &s->match->multicast : &s->addr,
					     to_group ? NULL : &s->prefix, APUS_WIRE_PROBE_BYTES),
			      &probe);
}

static void hurry(struct apus_dp_writer *w, struct apus_mono now)
{
	w->reach.due.ns = apus_seq_min(w->reach.due.ns, now.ns + HURRY_NS);
	apus_dp_wheel_arm_by(&w->worker->wheel, &w->reach_timer, w->reach.due);
}

/* The caller derives a new plan afterwards. */
static void move(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
		 enum apus_dp_group_place to, struct apus_mono now)
{
	struct apus_dp_reach *r = &s->reach;
	const uint8_t mode = mode_for(s);

	if (r->place == APUS_DP_MEMBER) {
		apus_counter_add(&w->counters.multicast_fallbacks, 1);
		if (now.ns - r->since.ns > HOLD_NS << FAILURES_MAX)
			r->failures = 0; /* group/forgiven */
		/* The limits that a group has learnt from its slowest member go with that member
		 * (group/one-blocked). */
		if ((!w->cache.limits.depth || to == APUS_DP_APART) && group_of(w, s))
			apus_dp_congestion_init(&group_of(w, s)->path->congestion);
		/* The reader's own path begins behind the queue of the group (group/leaves-queue). */
		if (r->meter.base_ns)
			apus_dp_congestion_note_rtt(
				&apus_dp_path_to(w->worker->paths, &s->addr)->congestion,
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
		probe(w, s, false);
		hurry(w, now);
	}
}

/* A reader that keeps leaving and returning must not fill the log. */
static void warn(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
		 const char *verb, const char *remedy)
{
	if (s->reach.failures < FAILURES_MAX / 2 || w->reach.flood == APUS_DP_FLOOD_YES)
		apus_warn("multicast of writer " APUS_GUID_FORMAT " %s reader " APUS_GUID_FORMAT
			  "%s",
			  APUS_GUID_ARGS(w->config.guid), verb, APUS_GUID_ARGS(s->guid), remedy);
}

/* Returns true if the reader has moved. A reader without modes can only return by an echo. */
static bool miss(struct apus_dp_writer *w, struct apus_dp_writer_state *s, uint8_t weight,
		 struct apus_mono now)
{
	s->reach.misses += weight;
	if (s->reach.misses < MISSES_MAX)
		return false;
	warn(w, s, "does not reach",
	     ", which gets unicast instead; check send.interfaces, multicast.ttl, firewalls and IGMP");
	move(w, s, apus_dp_has_modes(s) ? APUS_DP_APART : APUS_DP_JOINING, now);
	s->reach.misses = MISSES_MAX;
	return true;
}

/* --- members that the others wait for -------------------------------------------------------- */

static bool has_room(const struct apus_dp_stream *st, const struct apus_dp_writer_state *s)
{
	return s->report.room_end > st->sent_samples;
}

/* The members that hold a group up leave once `suspect`, the first of the last check, does so again
 * (group/short-freeze). A full history waits for them anyway, unless they owe nothing (group/frozen-filter). */
static bool drop_blockers(struct apus_dp_writer *w, const struct apus_dp_destination *d,
			  uint32_t suspect, struct apus_mono now)
{
	const struct apus_dp_stream *st = &d->stream;
	int64_t lead = -1; /* the most that a member with room has answered */
	bool has_moved = false;

	if (!st->is_behind)
		return false;
	APUS_DP_EACH_MEMBER (s, w, d)
		if (has_room(st, s))
			lead = apus_seq_max(lead, (int64_t)(apus_dp_is_reliable(s)
								    ? s->report.answered_bytes
								    : st->answered_bytes));
	APUS_DP_EACH_MEMBER (s, w, d) {
		if (!s->reach.place || lead < 0 || !apus_dp_is_reliable(s) ||
		    !apus_dp_has_modes(s) || (s->owing_at && is_history_full(w)) ||
		    (has_room(st, s) && lead - (int64_t)s->report.answered_bytes <=
						st->path->congestion.window_bytes * 3 / 4))
			continue;
		has_moved |= suspect == s->idx + 1;
		if (has_moved)
			move(w, s, APUS_DP_BEHIND, now);
		else if (!w->reach.blocker)
			w->reach.blocker = s->idx + 1;
	}
	return has_moved;
}

static void check_backlogs(struct apus_dp_writer *w, struct apus_mono now)
{
	const uint32_t suspect = w->reach.blocker;
	bool has_moved = false, waits = false;

	w->reach.blocker = 0;
	APUS_DP_EACH_STREAM (d, w) {
		if (!apus_dp_addr_is_multicast(&d->addr))
			continue;
		has_moved |= drop_blockers(w, d, suspect, now);
		waits |= d->stream.is_behind &&
			 now.ns - d->stream.sent_at.ns < APUS_DP_REACH_ROUND_NS;
	}
	w->reach.waited_at.ns = 0;
	if (waits)
		apus_dp_writer_group_waits(w, now);
	if (has_moved)
		apus_dp_writer_derive(w, NULL);
}

/* --- quality --------------------------------------------------------------------------------- */

static uint32_t sent_in_round(const struct apus_dp_stream *st)
{
	return (uint32_t)(st->sent_bytes - st->probed_bytes);
}

/* The bytes that arrive in a second. */
static float rate_of(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
		     const struct survey *v)
{
	return (float)s->reach.meter.bytes * (1 - apus_dp_meter_loss(&s->reach.meter)) * 1e9f /
	       (float)(v->now.ns - w->reach.metered_at.ns + 1);
}

static struct apus_dp_quality quality_of(const struct apus_dp_writer *w,
					 const struct apus_dp_writer_state *s,
					 const struct survey *v)
{
	const struct apus_dp_meter *m = &s->reach.meter;
	struct apus_dp_quality q = {.loss = apus_dp_meter_loss(m),
				    .queue = (float)(m->rtt_ns - m->base_ns) / 1e9f};

	/* A standard reader does not request what KEEP_LAST has replaced. Its lag shows its queue
	 * (group/lagging-vendor). */
	if (s->rules == APUS_DP_RULES_STANDARD && w->cache.limits.depth &&
	    !apus_dp_is_filtered(s) && w->sent > w->reach.round_seq)
		q.queue = APUS_DP_REACH_ROUND_NS / 1e9f *
			  (float)apus_seq_max(v->confirmed - s->confirmed - 1, 0) /
			  (float)(w->sent - w->reach.round_seq);
	return q;
}

/* A share of the old measurement stays, so that monitoring never finds an empty meter. */
static void restart_meters(struct apus_dp_writer *w, int64_t quarters, struct apus_mono now)
{
	w->reach.metered_at.ns =
		now.ns - apus_seq_min(now.ns - w->reach.metered_at.ns, TEST_NS) * quarters / 4;
	APUS_DP_EACH_MATCH (s, w) {
		if (!s->reach.place)
			continue;
		s->reach.meter.bytes = s->reach.meter.bytes * quarters / 4;
		s->reach.meter.lost_bytes = s->reach.meter.lost_bytes * quarters / 4;
	}
}

/* True if the loss among `bytes` exceeds `usual` by a margin, and by three standard deviations. */
static bool is_lossier(float loss, float usual, float margin, int64_t bytes)
{
	const float excess = loss - 1.25f * usual;

	return excess > margin &&
	       excess * excess * (float)bytes > 9 * PACKET_BYTES * (loss + usual) / 2;
}

/* The strikes for a measurement; 0 unless it is worse. */
static int strikes_for(const struct apus_dp_writer_state *s, struct apus_dp_quality q,
		       struct apus_dp_quality than)
{
	const float margin =
		s->rules == APUS_DP_RULES_STANDARD ? STANDARD_LOSS_MARGIN : LOSS_MARGIN;

	if (is_lossier(q.loss, than.loss, margin, s->reach.meter.bytes))
		return STRIKES_MAX / 2;
	return q.queue > than.queue + QUEUE_MARGIN;
}

static void survey_reader(const struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			  struct survey *v)
{
	const struct apus_dp_stream *st = apus_dp_writer_stream_of(w, s);
	const int64_t metered_ns = v->now.ns - w->reach.metered_at.ns;
	struct apus_dp_reach *r = &s->reach;
	struct apus_dp_quality q;

	/* A standard reader reports no bytes, so those of its stream stand in. */
	if (s->rules == APUS_DP_RULES_STANDARD)
		r->meter.bytes += sent_in_round(st) - st->repaired_bytes;
	q = quality_of(w, s, v);
	v->is_measured |= metered_ns >= (r->meter.bytes >= METER_BYTES ? METER_NS : TEST_NS);
	v->best_rate = MAX(v->best_rate, rate_of(w, s, v));
	v->has_headroom |= !is_congested(st);
	v->scout_count += r->place == APUS_DP_SCOUT;
	if (!is_in_group(w, s) || r->meter.bytes <= 0)
		return;
	v->best.loss = MIN(v->best.loss, q.loss);
	v->best.queue = MIN(v->best.queue, q.queue);
	if (apus_dp_has_modes(s) && (!v->worst || q.loss + q.queue > v->worst_score)) {
		v->worst = s;
		v->worst_score = q.loss + q.queue;
	}
}

/* A slow stream has few bytes in one measurement, so each counts by its bytes. */
static void note_alone(struct apus_dp_reach *r, struct apus_dp_quality q)
{
	const float weight = (float)apus_seq_min(r->meter.bytes, METER_BYTES) / METER_BYTES;

	r->alone.queue = q.queue;
	r->alone.loss += (q.loss - r->alone.loss) * weight;
}

/* True if the network limits a reader's own stream. Under a flood, all its PINGs may be lost
 * (group/flood-best-effort). */
static bool is_limited(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	const struct apus_dp_stream *own = apus_dp_writer_stream_of(w, s);

	return is_congested(own) || (own->sent_bytes > 4 * METER_BYTES &&
				     own->sent_at.ns - own->progress_at.ns > HOLD_NS);
}

/* --- floods ---------------------------------------------------------------------------------- */

static bool is_suspect(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	return s->reach.place == APUS_DP_APART && is_limited(w, s);
}

static void set_flood(struct apus_dp_writer *w, enum apus_dp_flood flood, struct survey *v)
{
	w->reach.flood = (uint8_t)flood;
	w->reach.flood_at = v->now;
	v->has_moved = true;
	/* A path must not go on competing with a flood that has ended (group/flood-ends, group/flood-deep), nor
	 * keep its cap (group/flood-capped). */
	APUS_DP_EACH_MATCH (s, w) {
		struct apus_dp_path *path = apus_dp_writer_stream_of(w, s)->path;

		if (flood == APUS_DP_FLOOD_YES && is_suspect(w, s))
			apus_dp_congestion_restart(&path->congestion);
		else if (flood == APUS_DP_FLOOD_SPARED && is_suspect(w, s))
			path->congestion.drain_due.ns = path->congestion.policer.rate = 0;
	}
}

static void note_flooded(struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			 struct survey *v)
{
	set_flood(w, APUS_DP_FLOOD_YES, v);
	w->reach.suspect = s->idx;
	warn(w, s, "still overwhelms",
	     ", so all readers get unicast; turn IGMP snooping on, and give the topic a group of its own");
}

/* A reader that cannot leave the IP group is flooded. The test for any other is repeated once a minute,
 * while that reader fares worse than the members (group/tested-once, group/late-flood). */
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
		if ((!w->reach.is_tested || (is_old && s->reach.strikes)) &&
		    (!newest || apus_mono_before(newest->reach.since, s->reach.since)))
			newest = s;
	}
	if (!newest)
		return;
	w->reach.suspect = newest->idx;
	w->reach.is_tested = true;
	set_flood(w, APUS_DP_FLOOD_SPARED, v);
}

/* The groups rest until the switch has let the suspects go (group/slow-leave). */
static void spare(struct apus_dp_writer *w, struct survey *v)
{
	if (v->now.ns - w->reach.flood_at.ns <= LEAVE_NS)
		return;
	APUS_DP_EACH_MATCH (s, w)
		if (s->reach.place == APUS_DP_APART)
			s->reach.alone = quality_of(w, s, v);
	w->reach.spared_rate = rate_of(w, &w->states[w->reach.suspect], v);
	set_flood(w, APUS_DP_FLOOD_EXPOSED, v);
}

/* A stream that a download starves, or that a cap paces, slips between the bursts of a flood. So one of its
 * packets goes right behind a burst, where a flood leaves no room (group/flood-starved, group/flood-paced).
 * A drain gets none (group/flood-drain). */
void apus_dp_writer_follow_group(struct apus_dp_writer *w, struct apus_mono now)
{
	const struct apus_dp_writer_state *s = &w->states[w->reach.suspect];
	const struct apus_dp_stream *st = apus_dp_writer_stream_of(w, s);

	if (!s->reach.place || !st->is_behind || now.ns - w->reach.followed_at.ns <= FOLLOW_NS ||
	    st->path->congestion.drain || !(st->path->congestion.has_competed || is_capped(st)))
		return;
	w->reach.followed_at = now;
	(void)apus_dp_writer_send_backlog(w, &w->destinations[s->destination], 1, now);
}

static bool has_slowed(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
		       const struct survey *v)
{
	const float gain = is_capped(apus_dp_writer_stream_of(w, s)) ? CAPPED_GAIN : FLOOD_GAIN;

	return s->idx == w->reach.suspect && w->reach.spared_rate > gain * rate_of(w, s, v);
}

/* A download that finds the link free overshoots, and that loss does not last (group/flood-overshoot). */
static float usual_loss(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	return MIN(s->reach.alone.loss,
		   apus_dp_writer_stream_of(w, s)->path->congestion.has_competed ? LOSS_MARGIN : 1);
}

/* A suspect is flooded if it loses more when its group runs again (group/flood-policer), or if the one that
 * has caused the test gets less (group/flood-ends). If the network limits every reader, the cause is the
 * writer's own link (group/vain-flood). */
static void expose(struct apus_dp_writer *w, struct survey *v)
{
	if (v->now.ns - w->reach.flood_at.ns <= EXPOSURE_NS)
		return;
	set_flood(w, APUS_DP_FLOOD_NO, v);
	APUS_DP_EACH_MATCH (s, w)
		if (w->reach.is_tested && !w->reach.flood && v->has_headroom && is_suspect(w, s) &&
		    (is_lossier(quality_of(w, s, v).loss, usual_loss(w, s), LOSS_MARGIN / 2,
				s->reach.meter.bytes) ||
		     has_slowed(w, s, v)))
			note_flooded(w, s, v);
}

static bool is_testing(const struct apus_dp_writer *w)
{
	return w->reach.flood == APUS_DP_FLOOD_SPARED || w->reach.flood == APUS_DP_FLOOD_EXPOSED;
}

/* Each half of the test lets the paths settle, and ends with one measurement. */
static void test_flood(struct apus_dp_writer *w, struct survey *v)
{
	if (w->reach.flood == APUS_DP_FLOOD_NO)
		seek_flood(w, v);
	else if (w->reach.flood == APUS_DP_FLOOD_SPARED)
		spare(w, v);
	else if (w->reach.flood == APUS_DP_FLOOD_EXPOSED)
		expose(w, v);
	else if (w->states[w->reach.suspect].reach.place <= APUS_DP_JOINING) {
		set_flood(w, APUS_DP_FLOOD_NO, v);
		w->reach.is_tested = false;
	}
	if (is_testing(w) &&
	    v->now.ns - w->reach.flood_at.ns <
		    (w->reach.flood == APUS_DP_FLOOD_SPARED ? RECOVERY_NS : ONSET_NS))
		restart_meters(w, 0, v->now);
}

/* --- rounds ---------------------------------------------------------------------------------- */

/* A trial must not harm a reader that is flooded or at its limit, unless that limit may be the writer's link
 * (group/own-link). After a flood, its path needs time to show that limit (group/trial-after-flood). */
static bool may_try(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
		    const struct survey *v)
{
	const int64_t since_ns = apus_seq_max(s->reach.since.ns, w->reach.flood_at.ns);

	if (!apus_dp_has_modes(s) || apus_dp_lacks_history(w, s) ||
	    v->now.ns - since_ns < HOLD_NS << s->reach.failures ||
	    (w->reach.flood && (is_testing(w) || w->reach.suspect != s->idx)))
		return false;
	return !is_limited(w, s) || (v->is_measured && !(v->has_headroom && is_history_full(w)) &&
				     rate_of(w, s, v) > 0.9f * v->best_rate);
}

/* A scout that the others have outrun would have to request all that it lacks (group/outrun-scout). */
static enum apus_dp_group_place
end_scouting(struct apus_dp_writer *w, const struct apus_dp_writer_state *s, const struct survey *v)
{
	if (!is_congested(apus_dp_writer_stream_of(w, s))) {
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
	const struct apus_dp_stream *own = apus_dp_writer_stream_of(w, s), *group = group_of(w, s);

	return has_room(own, s) && !apus_dp_lacks_history(w, s) &&
	       apus_dp_stream_last(own) >=
		       (group ? apus_dp_stream_last(group) : w->reach.round_seq);
}

static enum apus_dp_group_place
next_place(struct apus_dp_writer *w, const struct apus_dp_writer_state *s, const struct survey *v)
{
	const struct apus_dp_reach *r = &s->reach;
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
		if (r->strikes == STRIKES_MAX && age_ns > LEAVE_NS) /* group/flood-behind */
			return APUS_DP_APART;
		return age_ns > HOLD_NS / 4 << r->failures && has_caught_up(w, s) ? APUS_DP_JOINING
										  : r->place;
	case APUS_DP_SCOUT:
		if (r->strikes == STRIKES_MAX) /* group/flooded-scout */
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

static void add_strikes(const struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			const struct survey *v)
{
	const struct apus_dp_quality q = quality_of(w, s, v);
	struct apus_dp_reach *r = &s->reach;
	int strikes = strikes_for(s, q, is_on_trial(r) ? r->alone : v->best);

	/* What a reader has also suffered by unicast is no reason to leave (group/random-loss). */
	if (r->place == APUS_DP_MEMBER && !(is_in_group(w, s) && strikes_for(s, q, r->alone)))
		strikes = 0;
	r->strikes = strikes ? (uint8_t)apus_seq_min(r->strikes + strikes, STRIKES_MAX) : 0;
	if (mode_for(s) == APUS_WIRE_GROUP_LEAVE)
		note_alone(r, q);
}

static void judge(struct apus_dp_writer *w, struct apus_dp_writer_state *s, struct survey *v)
{
	struct apus_dp_reach *r = &s->reach;
	enum apus_dp_group_place place;

	if (v->is_measured && r->meter.bytes)
		add_strikes(w, s, v);
	r->misses += is_on_trial(r) && r->echo != APUS_DP_ECHO_GROUP;
	if (is_in_group(w, s) && !(s->match->peer.features & APUS_WIRE_FEATURE_PROBES) &&
	    sent_in_round(apus_dp_writer_stream_of(w, s))) {
		if (apus_dp_meter_loss(&r->meter) > UNREACHED_LOSS)
			v->has_moved |= miss(w, s, 2, v->now);
		else
			r->misses = 0;
	}
	place = next_place(w, s, v);
	if (place == r->place)
		return;
	if (place == APUS_DP_APART && !is_on_trial(r))
		warn(w, s, "is too much for",
		     ", which gets unicast instead; check its link, and its port's limit for multicast");
	move(w, s, place, v->now);
	v->has_moved = true;
}

/* A best-effort reader that is only late would lose the samples that its new stream overtakes. */
static bool needs_scout(const struct apus_dp_writer *w, const struct apus_dp_writer_state *worst)
{
	const struct apus_dp_stream *group = worst ? group_of(w, worst) : NULL;

	return is_congested(group) &&
	       (is_capped(group) || (group->is_behind && apus_dp_is_reliable(worst)));
}

static void judge_all(struct apus_dp_writer *w, struct apus_mono now)
{
	struct survey v = {.now = now, .best = {1, 1e9f}};

	APUS_DP_EACH_MATCH (s, w)
		if (is_in_group(w, s))
			v.confirmed = apus_seq_max(v.confirmed, s->confirmed);
	APUS_DP_EACH_MATCH (s, w)
		if (s->reach.place)
			survey_reader(w, s, &v);
	/* A scout leaves after the network has limited the group for two rounds. */
	if (!needs_scout(w, v.worst)) {
		w->reach.scout_due.ns =
			apus_seq_max(w->reach.scout_due.ns, now.ns + 2 * APUS_DP_REACH_ROUND_NS);
		w->reach.good_scouts *= v.scout_count > 0;
	}
	v.is_disbanded = w->reach.good_scouts >= 2;
	v.is_measured &= !is_testing(w);
	test_flood(w, &v);
	APUS_DP_EACH_MATCH (s, w)
		if (s->reach.place)
			judge(w, s, &v);
	if (v.is_measured)
		restart_meters(w, 1, now);
	if (v.has_moved)
		apus_dp_writer_derive(w, NULL);
}

static const struct apus_dp_stream *trial_stream(const struct apus_dp_writer *w,
						 const struct apus_dp_writer_state *s)
{
	const struct apus_dp_stream *group = group_of(w, s);

	return group ? group : apus_dp_writer_stream_of(w, s);
}

/* A member that has not echoed the last round is probed by unicast too. */
static void probe_all(struct apus_dp_writer *w)
{
	const struct apus_dp_addr *probed = NULL;

	w->reach.number++;
	APUS_DP_EACH_MATCH (s, w) {
		struct apus_dp_reach *r = &s->reach;

		if (!s->reach.place || !(s->match->peer.features & APUS_WIRE_FEATURE_PROBES))
			continue;
		if (mode_for(s) != APUS_WIRE_GROUP_LEAVE &&
		    (!probed || !apus_dp_addr_equal(probed, &s->match->multicast))) {
			probe(w, s, true);
			probed = &s->match->multicast;
		}
		if (r->echo != APUS_DP_ECHO_STALE)
			r->echo = r->echo != APUS_DP_ECHO_GROUP && r->place <= APUS_DP_JOINING &&
						  r->misses < MISSES_MAX
					  ? APUS_DP_ECHO_ASKED
					  : APUS_DP_ECHO_NONE;
		if (r->echo != APUS_DP_ECHO_NONE)
			probe(w, s, false);
		if (r->place == APUS_DP_TRIAL) {
			r->heard_bytes += sent_in_round(trial_stream(w, s));
			r->meter.bytes += sent_in_round(trial_stream(w, s));
		}
	}
	APUS_DP_EACH_STREAM (d, w) {
		d->stream.probed_bytes = d->stream.sent_bytes;
		d->stream.repaired_bytes = 0;
	}
}

/* A backlog needs further rounds after the last write, or a trial would never end (group/flood-behind).
 * Neither would the wait for a member that the group does not reach (group/unreached-filter). */
static bool is_active(const struct apus_dp_writer *w, struct apus_mono now)
{
	APUS_DP_EACH_STREAM (d, w)
		if (d->stream.is_behind && (now.ns - d->stream.sent_at.ns < TEST_NS ||
					    d->stream.answered_bytes < d->stream.sent_bytes))
			return true;
	return w->reach.round_seq != w->sent;
}

void apus_dp_writer_reach_fn(struct apus_dp_timer *timer, struct apus_mono now)
{
	struct apus_dp_writer *w = APUS_CONTAINER_OF(timer, struct apus_dp_writer, reach_timer);
	struct apus_dp_reach_rounds *r = &w->reach;
	const bool goes_on = apus_mono_before(now, r->due) || is_active(w, now);

	if (r->waited_at.ns && now.ns - r->waited_at.ns >= APUS_DP_GROUP_WAIT_NS)
		check_backlogs(w, now);
	if (!apus_mono_before(now, r->due)) {
		r->due = apus_mono_add(now, APUS_DP_REACH_ROUND_NS);
		judge_all(w, now);
		probe_all(w);
		r->round_seq = w->sent;
	}
	if (goes_on)
		apus_dp_wheel_arm_by(&w->worker->wheel, timer, r->due);
	if (r->waited_at.ns)
		apus_dp_wheel_arm_by(&w->worker->wheel, timer,
				     apus_mono_add(r->waited_at, APUS_DP_GROUP_WAIT_NS));
}

/* --- echoes ---------------------------------------------------------------------------------- */

/* What the group has not brought counts as lost. Returns true if the trial begins. */
static bool score_trial(const struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			uint32_t heard_bytes, struct apus_mono now)
{
	struct apus_dp_reach *r = &s->reach;

	if (r->place == APUS_DP_TRIAL) {
		r->meter.lost_bytes += (int32_t)(r->heard_bytes - heard_bytes);
		r->heard_bytes = heard_bytes;
		return false;
	}
	/* Copies of the reader's own stream begin only now. */
	r->heard_bytes = heard_bytes - (group_of(w, s) ? 0 : sent_in_round(trial_stream(w, s)));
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

	if (!s || !s->reach.place)
		return;
	r = &s->reach;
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
			move(w, s, APUS_DP_MEMBER, now);
	} else if (r->echo == APUS_DP_ECHO_ASKED) {
		r->echo = APUS_DP_ECHO_NONE;
		has_moved = miss(w, s, 1, now);
		hurry(w, now);
	} else if (r->echo == APUS_DP_ECHO_STALE) {
		r->echo = APUS_DP_ECHO_NONE;
	}
	if (has_moved)
		apus_dp_writer_derive(w, NULL);
}
