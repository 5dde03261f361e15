/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The window rule. It has the two modes of Copa (Arun and Balakrishnan, NSDI 2018).
 *
 * While the queue is the path's own, the window steers that queue to a target, with a velocity that
 * doubles while the queue stays empty. The target is a time and not a few packets, because radios and
 * schedulers add delay. While another flow fills the queue, the window is at least that of CUBIC (RFC 9438).
 *
 * A drain tells the two cases apart, as BBR's ProbeRTT does. The path stops sending until its own bytes have
 * left the queue. The delay that remains is another flow's queue, or a longer route.
 */
#include "dataplane/flow/congestion/parts.h"

/* A download's queue may look the same at two drains by chance. */
#define CALM_DRAINS 3
/* A queue that stands for CoDel's interval (RFC 8289) is a limit of the path, and no stall of a thread. */
#define STANDING_NS      (100 * MS)
#define STANDING_ANSWERS 4
/* Less loss than this does not show that a link has slowed down. */
#define SOME_LOSS 0.02
/* RFC 9438 §4.1.1 and §4.3. */
#define CUBIC_C     (0.4 * PACKET_BYTES)
#define CUBIC_BETA  0.7
#define CUBIC_ALPHA (0.53 * PACKET_BYTES)

/* --- steering --- */

/* A long path gets a little more queue, because it reacts later. */
static int64_t target_ns(const struct apus_dp_congestion *c)
{
	return TARGET_NS + MIN(c->base_ns / 32, TARGET_NS / 2);
}

/* The window at most doubles in a round trip, which includes a slow way back. Without a pace, a
 * burst queues behind itself, so the window may grow beside that queue. */
void apus_dp_cwnd_grow(struct apus_dp_congestion *c, int64_t queue_ns, int64_t bytes,
		       bool is_standard, struct apus_mono now)
{
	const int64_t standing_ns = c->round.queue_ns = MIN(c->round.queue_ns, queue_ns);
	/* A standard reader shows a queue a whole sample late. */
	const double velocity = is_standard && c->pace ? MIN(c->velocity, 2) : c->velocity;
	const double gain = velocity * (double)(target_ns(c) - standing_ns) /
			    (double)(2 * (c->base_ns + c->queue_ns + c->return_ns));

	if (gain > 0 && queue_ns < target_ns(c) + (c->pace ? 0 : c->base_ns))
		c->delay_window += MIN((double)bytes, c->delay_window) * MIN(gain, 1);
	if (queue_ns < NOISE_NS)
		c->queued_answers = 0;
	else if (c->queued_answers++ == 0)
		c->queued_since = now;
	/* Two answers may be a stall, but on a slow link each further one takes a second. */
	if (c->queued_answers >= (c->is_filling ? 2 : STANDING_ANSWERS) &&
	    now.ns - c->queued_since.ns >= STANDING_NS)
		note_congestion(c, now);
}

static bool is_base_suspect(const struct apus_dp_congestion *c, struct apus_mono now)
{
	/* A short queue that the last drain has removed is that of the least window. */
	const int64_t usual_ns =
		c->rtt_ns < c->loaded_ns + NOISE_NS / 2 ? 2 * TARGET_NS : target_ns(c) + NOISE_NS;

	/* A path drains when it has yielded, unless it competes already. */
	if (c->has_yielded && c->mode != APUS_DP_PATH_COMPETING)
		return true;
	/* A path never yields if the delay grows before its rate has risen. */
	if (c->round.queue_ns > MAX(usual_ns, 8 * c->variation_ns) &&
	    now.ns - c->drained_at.ns > SECOND + 32 * c->base_ns)
		return true;
	return !apus_mono_before(now, c->drain_due);
}

void apus_dp_cwnd_steer(struct apus_dp_congestion *c, struct apus_mono now)
{
	const int64_t queue_ns = c->round.queue_ns;
	const double fit = (double)(c->base_ns + target_ns(c)) / (double)(c->base_ns + queue_ns);

	c->velocity = queue_ns < NOISE_NS ? MIN(2 * c->velocity, VELOCITY_MAX) : 1;
	c->delay_window *= MIN(fit, 1);
	/* Backing off from the path's own queue empties that queue, and costs no rate. */
	c->has_yielded =
		queue_ns > NOISE_NS && MAX(c->rate, c->mean_rate) < c->peak_rate * 85 / 100;
	if (c->is_congested && is_base_suspect(c, now))
		apus_dp_cwnd_drain(c, now);
}

void apus_dp_cwnd_limit(struct apus_dp_congestion *c, double loss, bool is_standard)
{
	/* A full queue grows no longer, so only the loss shows how far the window overshoots. A
	 * standard reader's rate may be next to nothing in one round. */
	if (c->is_congested && loss > HEAVY_LOSS && c->queue_ns > NOISE_NS)
		c->delay_window =
			MIN(c->delay_window,
			    MAX(is_standard ? c->delay_window / 2 : 0,
				2 * (double)c->rate * seconds_of(c->base_ns + 2 * TARGET_NS)));
}

/* --- competing --- */

/* Newton's method, for 0.05 <= x <= 10^5. The library does not link libm. */
static double cube_root(double x)
{
	double root = 8;

	for (int i = 0; i < 12; i++)
		root = (2 * root + x / (root * root)) / 3;
	return root;
}

/* CUBIC would take a minute to win back what the path has yielded, so it starts from half of the
 * link, which is at least its peak rate. The delay that the drain has removed shows which share of
 * the queue was the path's own. The first claim is careful, because the cause may be a longer
 * route. Later ones are bolder, and so is that of a path which delivers next to nothing, however
 * much it delivered before. */
static void claim_share(struct apus_dp_congestion *c, int64_t rtt_ns, struct apus_mono now)
{
	const double share =
		MAX(1 - (double)rtt_ns / (double)c->loaded_ns,
		    c->mode == APUS_DP_PATH_COMPETING || c->rate < CAP_MIN ? 1.0 / 8 : 0.25);
	/* A path that has delivered nothing yet has had its least window in the queue. */
	const double rate =
		MAX((double)c->rate, APUS_DP_WINDOW_MIN_BYTES / seconds_of(c->loaded_ns));
	const double half_link = 0.5 * MAX((double)c->peak_rate, rate / share);
	/* A very long queue may be that of a link that has slowed down. The claim there is at most
	 * four times what the path has delivered, and twice after a loss. */
	const double most = MAX(half_link * seconds_of(c->least_ns + USUAL_QUEUE_NS),
				seconds_of(c->loaded_ns) * (c->loss < SOME_LOSS ? 4 : 2) * c->rate);
	/* The queue may have grown during the drain. */
	const double claim = MIN(half_link * seconds_of(MAX(rtt_ns, c->loaded_ns)), most);

	if (c->cubic.window < claim)
		c->cubic = (struct apus_dp_cubic){.window = claim, .plateau = claim, .cut_at = now};
	c->cubic.calm_drains = 0;
	c->has_competed = true;
	set_mode(c, APUS_DP_PATH_COMPETING);
}

void apus_dp_cwnd_compete(struct apus_dp_congestion *c, const struct apus_dp_feedback *f,
			  int64_t bytes, struct apus_mono now)
{
	struct apus_dp_cubic *k = &c->cubic;
	const double round_trips = MIN((double)bytes / k->window, 1);

	if (f->lost_bytes > 0 && apus_mono_before(k->cut_at, f->asked_at)) {
		k->plateau = k->window;
		k->window = MAX(k->window * CUBIC_BETA, APUS_DP_WINDOW_MIN_BYTES);
		k->seconds = -cube_root(k->plateau * (1 - CUBIC_BETA) / CUBIC_C);
		k->cut_at = now;
	}
	k->seconds += round_trips * seconds_of(c->rtt_ns);
	/* A small window grows at least as fast as Reno's. */
	k->window =
		MAX(k->window + CUBIC_ALPHA * round_trips, k->plateau + CUBIC_C * cube(k->seconds));
}

/* --- drains --- */

void apus_dp_cwnd_drain(struct apus_dp_congestion *c, struct apus_mono now)
{
	c->drain = APUS_DP_DRAIN_EMPTYING;
	c->loaded_ns = c->latest_ns;
	c->drained_at = now;
}

/* A longer route adds the same delay at each drain, and another flow's queue does not. A path that
 * has yielded competes in either case. */
static void end_drain(struct apus_dp_congestion *c, int64_t rtt_ns, int64_t noise_ns,
		      struct apus_mono now)
{
	/* After the rate has collapsed, the path's own repeated requests are still queued. */
	const bool is_alone = rtt_ns < c->loaded_ns / 4;
	/* The least round trip ever contains no queue. */
	const bool may_be_queue = rtt_ns > c->least_ns + noise_ns;
	const bool has_changed = llabs(rtt_ns - c->base_ns) > noise_ns;
	bool competes;

	if (!is_alone && may_be_queue && (c->has_yielded || has_changed)) {
		claim_share(c, rtt_ns, now);
	} else if (is_alone || c->mode != APUS_DP_PATH_COMPETING ||
		   ++c->cubic.calm_drains >= CALM_DRAINS) {
		/* The path keeps the rate that CUBIC has reached. */
		c->delay_window = MAX(c->delay_window, (double)c->rate * seconds_of(rtt_ns));
		set_mode(c, APUS_DP_PATH_STEERING);
	}
	competes = c->mode == APUS_DP_PATH_COMPETING;
	c->base_ns = rtt_ns;
	/* A path that competes cannot measure its link anew. */
	c->peak_rate = MAX(c->rate, competes ? c->peak_rate * 15 / 16 : 0);
	c->drain = APUS_DP_DRAIN_NONE;
	/* A drain costs one round trip. */
	c->drain_due = apus_mono_add(now, competes ? MAX(SECOND / 2, 8 * rtt_ns) : 10 * SECOND);
	begin_round(c, now);
}

void apus_dp_cwnd_rebase(struct apus_dp_congestion *c, const struct apus_dp_feedback *f,
			 int64_t rtt_ns, struct apus_mono now)
{
	/* The old base delay included the queue of a large sample. Its fall must not raise the
	 * pace. */
	if (f->is_standard && c->is_congested && rtt_ns < c->base_ns)
		c->delay_window *=
			(double)(rtt_ns + 2 * TARGET_NS) / (double)(c->base_ns + 2 * TARGET_NS);
	/* Jitter is no foreign queue. */
	if (c->drain == APUS_DP_DRAIN_ASKED && !apus_mono_before(f->asked_at, c->drained_at))
		end_drain(c, rtt_ns,
			  MAX(NOISE_NS, MIN(2 * c->variation_ns, 2 * TARGET_NS)) + ack_delay_ns(f),
			  now);
}
