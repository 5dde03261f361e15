/* SPDX-License-Identifier: Apache-2.0 */
/* Measures the loss, the queue and the rate of each reader. A reader gets strikes for each measurement in which
 * it fares clearly worse than the best member. */
#include "dataplane/writer/send/reach/parts.h"

/* All readers are measured together, for at least this long and until one has reported on so many bytes.
 * A slow feed is measured after TEST_NS. */
#define METER_NS     (180 * APUS_NS_PER_MS)
#define METER_BYTES  (48 << 10)
#define PACKET_BYTES 1400

/* The bytes that arrive in a second. */
float apus_dp_reach_rate(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			 const struct survey *v)
{
	return (float)s->net.reach.meter.bytes * (1 - apus_dp_meter_loss(&s->net.reach.meter)) *
	       1e9f / (float)(v->now.ns - w->reach.metered_at.ns + 1);
}

struct apus_dp_quality apus_dp_reach_quality(const struct apus_dp_writer *w,
					     const struct apus_dp_writer_state *s,
					     const struct survey *v)
{
	const struct apus_dp_meter *m = &s->net.reach.meter;
	struct apus_dp_quality q = {.loss = apus_dp_meter_loss(m),
				    .queue = (float)(m->rtt_ns - m->base_ns) / 1e9f};

	/* A standard reader does not request what KEEP_LAST has replaced. Its lag shows its queue. */
	if (s->rules == APUS_DP_RULES_STANDARD && w->cache.limits.depth &&
	    !apus_dp_is_filtered(s) && w->seq.sent > w->reach.round_seq)
		q.queue = APUS_DP_REACH_ROUND_NS / 1e9f *
			  (float)apus_seq_max(v->confirmed - s->net.confirmed - 1, 0) /
			  (float)(w->seq.sent - w->reach.round_seq);
	return q;
}

/* A share of the old measurement stays, so that monitoring never finds an empty meter. */
void apus_dp_reach_restart_meters(struct apus_dp_writer *w, int64_t quarters, struct apus_mono now)
{
	w->reach.metered_at.ns =
		now.ns - apus_seq_min(now.ns - w->reach.metered_at.ns, TEST_NS) * quarters / 4;
	APUS_DP_EACH_MATCH (s, w) {
		if (!s->net.reach.place)
			continue;
		s->net.reach.meter.bytes = s->net.reach.meter.bytes * quarters / 4;
		s->net.reach.meter.lost_bytes = s->net.reach.meter.lost_bytes * quarters / 4;
	}
}

/* True if the loss among `bytes` exceeds `usual` by a margin, and by three standard deviations. */
bool apus_dp_reach_is_lossier(float loss, float usual, float margin, int64_t bytes)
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

	if (apus_dp_reach_is_lossier(q.loss, than.loss, margin, s->net.reach.meter.bytes))
		return STRIKES_MAX / 2;
	return q.queue > than.queue + QUEUE_MARGIN;
}

static void survey_reader(const struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			  struct survey *v)
{
	const struct apus_dp_subflow *st = apus_dp_writer_subflow_of(w, s);
	const int64_t metered_ns = v->now.ns - w->reach.metered_at.ns;
	struct apus_dp_reach *r = &s->net.reach;
	struct apus_dp_quality q;

	/* A standard reader reports no bytes, so those of its subflow stand in. */
	if (s->rules == APUS_DP_RULES_STANDARD)
		r->meter.bytes += sent_in_round(st) - st->repaired_bytes;
	q = apus_dp_reach_quality(w, s, v);
	v->is_measured |= metered_ns >= (r->meter.bytes >= METER_BYTES ? METER_NS : TEST_NS);
	v->best_rate = MAX(v->best_rate, apus_dp_reach_rate(w, s, v));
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

struct survey apus_dp_reach_survey(const struct apus_dp_writer *w, struct apus_mono now)
{
	struct survey v = {.now = now, .best = {1, 1e9f}};

	APUS_DP_EACH_MATCH (s, w)
		if (is_in_group(w, s))
			v.confirmed = apus_seq_max(v.confirmed, s->net.confirmed);
	APUS_DP_EACH_MATCH (s, w)
		if (s->net.reach.place)
			survey_reader(w, s, &v);
	return v;
}

/* A slow subflow has few bytes in one measurement, so each counts by its bytes. */
static void note_alone(struct apus_dp_reach *r, struct apus_dp_quality q)
{
	const float weight = (float)apus_seq_min(r->meter.bytes, METER_BYTES) / METER_BYTES;

	r->alone.queue = q.queue;
	r->alone.loss += (q.loss - r->alone.loss) * weight;
}

void apus_dp_reach_add_strikes(const struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			       const struct survey *v)
{
	const struct apus_dp_quality q = apus_dp_reach_quality(w, s, v);
	struct apus_dp_reach *r = &s->net.reach;
	int strikes = strikes_for(s, q, is_on_trial(r) ? r->alone : v->best);

	/* What a reader has also suffered by unicast is no reason to leave. */
	if (r->place == APUS_DP_MEMBER && !(is_in_group(w, s) && strikes_for(s, q, r->alone)))
		strikes = 0;
	r->strikes = strikes ? (uint8_t)apus_seq_min(r->strikes + strikes, STRIKES_MAX) : 0;
	if (mode_for(s) == APUS_WIRE_GROUP_LEAVE)
		note_alone(r, q);
}

/* True if the network limits a reader's own subflow. Under a flood, all its PINGs may be lost. */
bool apus_dp_reach_is_limited(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	const struct apus_dp_subflow *own = apus_dp_writer_subflow_of(w, s);

	return is_congested(own) || (own->sent_bytes > 4 * METER_BYTES &&
				     own->sent_at.ns - own->progress_at.ns > HOLD_NS);
}
