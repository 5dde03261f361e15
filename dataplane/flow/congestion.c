/* SPDX-License-Identifier: Apache-2.0 */
/* Congestion control; see congestion.h. */
#include "dataplane/flow/congestion.h"

#include "base/invariant.h"
#include "wire/rtps/message.h"

#include <stdlib.h>
#include <sys/param.h>

#define MS     APUS_NS_PER_MS
#define SECOND APUS_NS_PER_SEC

#define PACKET_BYTES 1400
#define LEAST_BYTES  (2 * PACKET_BYTES)
/* A turn has between most of a packet (alone/slow) and one UDP_SEGMENT run. */
#define TURN_MIN_BYTES 1000
#define TURN_MAX_BYTES 62000
/* Assumed until the receiver has answered. */
#define BUFFER_BYTES     (UINT32_C(1) << 20)
#define FIRST_TIMEOUT_NS (4 * MS)
#define RTT_MAX_NS       (10 * SECOND)

/* The standing queue that a short path aims at. A delay below NOISE_NS is no sign of a queue. */
#define TARGET_NS (5 * MS)
#define NOISE_NS  (TARGET_NS / 2)
/* Interop: a Fast DDS 2.9 reader answers a HEARTBEAT after up to 5 ms (standard/steady). */
#define ACK_DELAY_NS (5 * MS)
#define VELOCITY_MAX 64
/* A download's queue may look the same at two drains by chance (tcp/long). */
#define CALM_DRAINS   3
#define DRAIN_SECONDS 8
#define RETURN_MAX_NS (100 * MS)
/* Few routers queue for longer at the full rate of their link. */
#define USUAL_QUEUE_NS (250 * MS)

/* A round lasts for a round trip, and long enough to give a rate and a share of loss. */
#define ROUND_NS    (25 * MS)
#define ROUND_BYTES (INT64_C(16) << 10)
/* A queue that stands for CoDel's interval (RFC 8289) is a limit of the path, and no stall of a thread. */
#define STANDING_NS      (100 * MS)
#define STANDING_ANSWERS 4
#define CONGESTED_NS     (3 * SECOND)
/* The first answer of a slow link already includes a full queue, so the base delay hides that queue. */
#define SLOW_RTT_NS (400 * MS)

/* Loss is heavy if it exceeds this share by more than chance explains. */
#define HEAVY_LOSS 0.1
/* Less loss than this does not show that a link has slowed down. */
#define SOME_LOSS 0.02

#define LATE_MAX_BYTES (2 * PACKET_BYTES)
#define CHANCE_BYTES   (6.0 * PACKET_BYTES)
/* A standard reader also requests what it has discarded behind a hole (standard/small-buffer). A cap ends that
 * allowance (standard/policer). */
#define STANDARD_HEAVY_LOSS 0.55
/* On a long path, less of what it lacks is repaired in time (standard/far-frames). */
#define FAR_HEAVY_LOSS 0.35
/* Below this rate, its own delays hide what the path does (standard/full, and reader/patience in
 * reader.txt). */
#define STANDARD_CAP_MIN (INT64_C(512) << 10)
/* Higher loss may be a policer's after all, and gets no margin. */
#define RANDOM_LOSS_LIKELY 0.4
/* A cap doubles within the first time, and ends after the second. */
#define CAP_DOUBLE_SECONDS 0.8
#define CAP_END_SECONDS    2.5
#define CAP_RTT_NS         (45 * MS)
#define CAP_MIN            (INT64_C(32) << 10)
/* A new cap begins with a pause, because an empty bucket drops whatever comes in a bunch (policer/tunnel). */
#define REFILL_NS (10 * MS)
/* The pace saves so much credit, so that a late timer costs no bandwidth (policer/late-timers). */
#define SAVED_NS (2 * MS)

/* RFC 9438 §4.1.1 and §4.3. */
#define CUBIC_C     (0.4 * PACKET_BYTES)
#define CUBIC_BETA  0.7
#define CUBIC_ALPHA (0.53 * PACKET_BYTES)

static double seconds_of(int64_t ns)
{
	return (double)ns / SECOND;
}

static double cube(double x)
{
	return x * x * x;
}

/* Newton's method, for 0.05 <= x <= 10^5. The library does not link libm. */
static double cube_root(double x)
{
	double root = 8;

	for (int i = 0; i < 12; i++)
		root = (2 * root + x / (root * root)) / 3;
	return root;
}

/* A long path gets a little more queue, because it reacts later (return/overshoot). */
static int64_t target_ns(const struct apus_dp_congestion *c)
{
	return TARGET_NS + MIN(c->base_ns / 32, TARGET_NS / 2);
}

/* The rates of a path that was not congested are the application's (group/longer-route in paths.txt). */
static void note_congestion(struct apus_dp_congestion *c, struct apus_mono now)
{
	if (!c->is_congested)
		c->peak_rate = c->mean_rate = c->rate;
	c->is_congested = true;
	c->congested_until = apus_mono_add(now, CONGESTED_NS);
}

static void begin_round(struct apus_dp_congestion *c, struct apus_mono now)
{
	c->round = (struct apus_dp_round){.began = now, .queue_ns = INT64_MAX};
}

static double window_of(const struct apus_dp_congestion *c)
{
	return MAX(c->delay_window, c->cubic.window);
}

/* --- decisions ------------------------------------------------------------------------------- */

/* Bytes whose answer is held up have left the network, as with BBR's extra_acked (return/narrow). */
static double arrived_bytes(const struct apus_dp_congestion *c)
{
	return (double)c->mean_rate * seconds_of(c->return_ns + c->ask_pause_ns);
}

/* A slow path, or one of many behind a bottleneck, queues little more than Copa's two packets
 * (slow/radio, hosts/many). */
static double least_window(const struct apus_dp_congestion *c)
{
	return MIN(LEAST_BYTES + (double)c->mean_rate * seconds_of(c->least_ns + 2 * TARGET_NS),
		   APUS_DP_WINDOW_MIN_BYTES);
}

static void set_window(struct apus_dp_congestion *c)
{
	/* A reader that stalls finds the whole window in its buffer (clean/stalled). Only a long path is
	 * worth that risk (clean/long). */
	const double on_wire = c->base_ns > MS ? window_of(c) * (double)c->base_ns /
							 (double)MAX(c->rtt_ns, c->base_ns)
					       : 0;
	const double most = MAX(MIN(c->buffer_bytes + on_wire, APUS_DP_WINDOW_MAX_BYTES),
				APUS_DP_WINDOW_MIN_BYTES);
	/* Without congestion, a burst may use the first window (clean/first-window). */
	const double least = c->is_congested ? least_window(c) : APUS_DP_WINDOW_FIRST_BYTES;

	c->delay_window = MIN(MAX(c->delay_window, least), most);
	c->cubic.window = MIN(c->cubic.window, most);
	c->window_bytes = (uint32_t)MIN(window_of(c) + arrived_bytes(c), most);
	apus_invariant(c->window_bytes >= LEAST_BYTES &&
		       c->window_bytes <= APUS_DP_WINDOW_MAX_BYTES);
	apus_invariant(c->is_congested || !(c->drain || c->policer.rate || c->cubic.window > 0));
	c->ask_bytes = MIN(MAX(c->window_bytes / 4, TURN_MIN_BYTES), BUFFER_BYTES / 2);
	c->turn_bytes = (uint32_t)MIN(c->ask_bytes, TURN_MAX_BYTES);
	/* A paced turn takes a millisecond (alone/shallow). */
	if (c->pace)
		c->turn_bytes =
			(uint32_t)MIN(c->turn_bytes, MAX(c->pace / (SECOND / MS), TURN_MIN_BYTES));
	if (c->drain == APUS_DP_DRAIN_EMPTYING)
		c->window_bytes = 1;
}

/* A long path needs a pace (alone/long). On a short one the answers pace the sender (test_flow.c). A standard
 * reader sends none within a sample, so its pace stays above the measured rate (standard/frames). */
static void set_pace(struct apus_dp_congestion *c, const struct apus_dp_feedback *f)
{
	const struct apus_dp_policer *p = &c->policer;
	const double growth = cube(MAX(p->seconds, 0) / CAP_DOUBLE_SECONDS);
	const double cap = (double)p->rate * (0.97 + growth);
	/* A long queue that another flow keeps full drops whatever runs ahead of the window (tcp/full-queue). */
	const double gain = c->cubic.window > 0 && c->base_ns > 2 * USUAL_QUEUE_NS ? 0.9 : 1.25;
	double pace = 0;

	if (f->is_standard)
		pace = MAX(1.15 * (double)c->peak_rate,
			   window_of(c) / seconds_of(c->base_ns + c->queue_ns + 2 * TARGET_NS));
	else if (c->base_ns + c->return_ns > NOISE_NS)
		pace = gain * (window_of(c) + arrived_bytes(c)) /
		       seconds_of(c->base_ns + c->queue_ns + c->return_ns + c->ask_pause_ns);
	/* The sample that ends a drain must not queue behind itself (standard/frames). The rates may include a pause
	 * of the application, and the round trip does not (standard/after-pause). No answer corrects a rate
	 * that is far too low before that sample has ended (standard/endless). */
	if (f->is_standard && c->drain == APUS_DP_DRAIN_EMPTY) {
		const double rate = MAX((double)MAX(c->rate, c->mean_rate),
					LEAST_BYTES / seconds_of(c->loaded_ns + 2 * TARGET_NS));

		pace = MIN(pace, MAX(rate / 2, f->samples_per_byte > 0
						       ? 1 / (DRAIN_SECONDS * f->samples_per_byte)
						       : 0));
	}
	if (p->rate && (pace == 0 || cap < pace))
		pace = cap;
	c->pace = pace > 0 ? MAX((int64_t)pace, 1) : 0;
}

/* --- delay ----------------------------------------------------------------------------------- */

static void smooth_rtt(struct apus_dp_congestion *c, int64_t ns)
{
	/* Round trips that stay long or fall show no filling queue (slow/fades). */
	c->is_filling = c->latest_ns > ROUND_NS && ns > c->latest_ns + ACK_DELAY_NS;
	c->latest_ns = ns;
	/* A link that has slowed down shows its queue only during the drain (slow/fades). */
	if (ns > c->loaded_ns + USUAL_QUEUE_NS)
		c->loaded_ns = ns;
	/* One stall of the reader must not delay the timeouts for long afterwards (test_flow.c). */
	if (c->rtt_ns == 0 || ns < c->rtt_ns / 4) {
		c->rtt_ns = ns;
		c->variation_ns = ns / 2;
	}
	ns = MIN(ns, 4 * c->rtt_ns + 8);
	c->variation_ns += (llabs(ns - c->rtt_ns) - c->variation_ns) / 4;
	c->rtt_ns += (ns - c->rtt_ns) / 8;
}

/* CUBIC would take a minute to win back what the path has yielded, so it starts from half of the
 * link, which is at least its peak rate (tcp/slower). The delay that the drain has removed shows which
 * share of the queue was the path's own. The first claim is careful, because the cause may be a longer
 * route (change/much-longer). Later ones are bolder (tcp/starved), and so is that of a path which
 * delivers next to nothing, however much it delivered before (tcp/late-start, tcp/after-slow-link). */
static void claim_share(struct apus_dp_congestion *c, int64_t rtt_ns, struct apus_mono now)
{
	const double share = MAX(1 - (double)rtt_ns / (double)c->loaded_ns,
				 c->cubic.window > 0 || c->rate < CAP_MIN ? 1.0 / 8 : 0.25);
	/* A path that has delivered nothing yet has had its least window in the queue (tcp/first). */
	const double rate =
		MAX((double)c->rate, APUS_DP_WINDOW_MIN_BYTES / seconds_of(c->loaded_ns));
	/* Heavy loss shows that the link has become slower than that peak (tcp/much-slower). */
	const double half_link =
		0.5 * MAX(c->loss < HEAVY_LOSS ? (double)c->peak_rate : 0, rate / share);
	/* A very long queue may be that of a link that has slowed down. The claim there is at most four times
	 * what the path has delivered (tcp/very-deep), and twice after a loss (tcp/slower). */
	const double most = MAX(half_link * seconds_of(c->least_ns + USUAL_QUEUE_NS),
				seconds_of(c->loaded_ns) * (c->loss < SOME_LOSS ? 4 : 2) * c->rate);
	/* The queue may have grown during the drain (tcp/very-deep). */
	const double claim = MIN(half_link * seconds_of(MAX(rtt_ns, c->loaded_ns)), most);

	if (c->cubic.window < claim)
		c->cubic = (struct apus_dp_cubic){.window = claim, .plateau = claim, .cut_at = now};
	c->cubic.calm_drains = 0;
	c->has_competed = true;
}

/* A longer route adds the same delay at each drain, and another flow's queue does not. A path that has
 * yielded competes in either case (standard/tcp). */
static void end_drain(struct apus_dp_congestion *c, int64_t rtt_ns, int64_t noise_ns,
		      struct apus_mono now)
{
	/* After the rate has collapsed, the path's own repeated requests are still queued (slow/fades). */
	const bool is_alone = rtt_ns < c->loaded_ns / 4;
	/* The least round trip ever contains no queue (standard/far-camera). */
	const bool may_be_queue = rtt_ns > c->least_ns + noise_ns;
	const bool has_changed = llabs(rtt_ns - c->base_ns) > noise_ns;
	bool competes = true;

	if (!is_alone && may_be_queue && (c->has_yielded || has_changed)) {
		claim_share(c, rtt_ns, now);
	} else if (is_alone || c->cubic.window == 0 || ++c->cubic.calm_drains >= CALM_DRAINS) {
		/* The path keeps the rate that CUBIC has reached (change/much-longer). */
		c->delay_window = MAX(c->delay_window, (double)c->rate * seconds_of(rtt_ns));
		c->cubic = (struct apus_dp_cubic){0};
		competes = false;
	}
	c->base_ns = rtt_ns;
	/* A path that competes cannot measure its link anew (standard/tcp). */
	c->peak_rate = MAX(c->rate, competes ? c->peak_rate * 15 / 16 : 0);
	c->drain = APUS_DP_DRAIN_NONE;
	/* A drain costs one round trip (tcp/slower). */
	c->drain_due = apus_mono_add(now, competes ? MAX(SECOND / 2, 8 * rtt_ns) : 10 * SECOND);
	begin_round(c, now);
}

/* Answers that stay late space the requests (return/lossy). Those that have waited for a stalled writer come
 * all at once, and do not (test_flow.c). */
static void follow_return(struct apus_dp_congestion *c, int64_t held_ns, int64_t kept_bytes,
			  struct apus_mono now)
{
	/* Of several requests that were held up, the reader answers only the last (return/overshoot).
	 * An answer that was not held up is no sign of that (slow/radio). */
	const int64_t earlier_ns =
		held_ns > NOISE_NS / 4 && c->peak_rate
			? MIN(MAX(kept_bytes - c->ask_bytes, 0), APUS_DP_WINDOW_MAX_BYTES) *
				  SECOND / c->peak_rate
			: 0;

	c->return_ns = MIN(MAX(c->return_ns, held_ns + earlier_ns), RETURN_MAX_NS);
	if (held_ns < NOISE_NS)
		c->held_since.ns = 0;
	else if (!c->held_since.ns)
		c->held_since = now;
	else if (now.ns - c->held_since.ns >= ROUND_NS)
		c->ask_pause_ns = MAX(c->ask_pause_ns, MIN(held_ns / 2, RETURN_MAX_NS));
}

void apus_dp_congestion_note_rtt(struct apus_dp_congestion *c, int64_t rtt_ns)
{
	c->base_ns = c->base_ns ? MIN(c->base_ns, rtt_ns) : rtt_ns;
	c->least_ns = c->least_ns ? MIN(c->least_ns, rtt_ns) : rtt_ns;
}

/* Returns how long the request has waited in queues on its way to the reader. */
static int64_t measure_queue(struct apus_dp_congestion *c, const struct apus_dp_feedback *f,
			     struct apus_mono now)
{
	const int64_t rtt_ns = MIN(MAX(now.ns - f->asked_at.ns, 1), RTT_MAX_NS);
	const int64_t late_ns = f->is_standard ? ACK_DELAY_NS : 0;
	/* This includes the offset between the clocks. Each new base delay cancels their drift
	 * (return/modem). */
	const uint32_t transit_us = f->arrival_us - (uint32_t)(f->asked_at.ns / APUS_NS_PER_US);
	int64_t queue_ns;

	/* The old base delay included the queue of a large sample. Its fall must not raise the pace
	 * (slow/deep). */
	if (f->is_standard && c->is_congested && rtt_ns < c->base_ns)
		c->delay_window *=
			(double)(rtt_ns + 2 * TARGET_NS) / (double)(c->base_ns + 2 * TARGET_NS);
	/* Jitter is no foreign queue (hosts/radios). */
	if (c->drain == APUS_DP_DRAIN_ASKED && !apus_mono_before(f->asked_at, c->drained_at))
		end_drain(c, rtt_ns,
			  MAX(NOISE_NS, MIN(2 * c->variation_ns, 2 * TARGET_NS)) + late_ns, now);
	smooth_rtt(c, rtt_ns);
	apus_dp_congestion_note_rtt(c, rtt_ns);
	queue_ns = rtt_ns - c->base_ns;
	if (f->arrival_us) {
		if (queue_ns < NOISE_NS / 8 || (int32_t)(transit_us - c->base_transit_us) < 0)
			c->base_transit_us = transit_us;
		queue_ns = MIN(queue_ns, (transit_us - c->base_transit_us) * APUS_NS_PER_US);
	}
	c->queue_ns += (queue_ns - c->queue_ns) / 4;
	follow_return(c, rtt_ns - c->base_ns - queue_ns, f->bytes - f->lost_bytes, now);
	return MAX(queue_ns - late_ns, 0);
}

/* The window at most doubles in a round trip, which includes a slow way back (return/overshoot). Without a
 * pace, a burst queues behind itself, so the window may grow beside that queue (tcp/very-deep). */
static void follow_queue(struct apus_dp_congestion *c, int64_t queue_ns, int64_t bytes,
			 bool is_standard, struct apus_mono now)
{
	const int64_t standing_ns = c->round.queue_ns = MIN(c->round.queue_ns, queue_ns);
	/* A standard reader shows a queue a whole sample late (standard/far-policer). On a short
	 * path that is several round trips (standard/near). */
	const double most = c->least_ns > ACK_DELAY_NS ? 2 : 1;
	const double velocity = is_standard && c->pace ? MIN(c->velocity, most) : c->velocity;
	const double gain = velocity * (double)(target_ns(c) - standing_ns) /
			    (double)(2 * (c->base_ns + c->queue_ns + c->return_ns));

	if (gain > 0 && queue_ns < target_ns(c) + (c->pace ? 0 : c->base_ns))
		c->delay_window += MIN((double)bytes, c->delay_window) * MIN(gain, 1);
	if (queue_ns < NOISE_NS)
		c->queued_answers = 0;
	else if (c->queued_answers++ == 0)
		c->queued_since = now;
	/* Two answers may be a stall (test_flow.c), but on a slow link each further one takes a second
	 * (slow/deep). */
	if (c->queued_answers >= (c->is_filling ? 2 : STANDING_ANSWERS) &&
	    now.ns - c->queued_since.ns >= STANDING_NS)
		note_congestion(c, now);
}

static bool is_base_in_doubt(const struct apus_dp_congestion *c, struct apus_mono now)
{
	/* A short queue that the last drain has removed is that of the least window (the_window_fits_the_link). */
	const int64_t usual_ns =
		c->rtt_ns < c->loaded_ns + NOISE_NS / 2 ? 2 * TARGET_NS : target_ns(c) + NOISE_NS;

	/* A path drains when it has yielded (tcp/slower), unless it competes already (tcp/tunnel). */
	if (c->has_yielded && c->cubic.window == 0)
		return true;
	/* A path never yields if the delay grows before its rate has risen (tcp/starved, change/a-little-longer). */
	if (c->round.queue_ns > MAX(usual_ns, 8 * c->variation_ns) &&
	    now.ns - c->drained_at.ns > SECOND + 32 * c->base_ns)
		return true;
	return !apus_mono_before(now, c->drain_due);
}

static void begin_drain(struct apus_dp_congestion *c, struct apus_mono now)
{
	c->drain = APUS_DP_DRAIN_EMPTYING;
	c->loaded_ns = c->latest_ns;
	c->drained_at = now;
}

static void steer(struct apus_dp_congestion *c, struct apus_mono now)
{
	const int64_t queue_ns = c->round.queue_ns;
	const double fit = (double)(c->base_ns + target_ns(c)) / (double)(c->base_ns + queue_ns);

	c->velocity = queue_ns < NOISE_NS ? MIN(2 * c->velocity, VELOCITY_MAX) : 1;
	c->delay_window *= MIN(fit, 1);
	/* Backing off from the path's own queue empties that queue, and costs no rate. */
	c->has_yielded =
		queue_ns > NOISE_NS && MAX(c->rate, c->mean_rate) < c->peak_rate * 85 / 100;
	if (c->is_congested && is_base_in_doubt(c, now))
		begin_drain(c, now);
}

/* --- loss ------------------------------------------------------------------------------------ */

static void compete(struct apus_dp_congestion *c, const struct apus_dp_feedback *f, int64_t bytes,
		    struct apus_mono now)
{
	struct apus_dp_cubic *k = &c->cubic;
	const double round_trips = MIN((double)bytes / k->window, 1);

	/* A path that delivers nothing has another fault, such as a small MTU (tcp/tunnel). */
	if (f->lost_bytes > 0 && (f->lost_bytes < f->bytes || c->rate > PACKET_BYTES) &&
	    apus_mono_before(k->cut_at, f->asked_at)) {
		k->plateau = k->window;
		k->window = MAX(k->window * CUBIC_BETA, APUS_DP_WINDOW_MIN_BYTES);
		k->seconds = -cube_root(k->plateau * (1 - CUBIC_BETA) / CUBIC_C);
		k->cut_at = now;
	}
	k->seconds += round_trips * seconds_of(c->rtt_ns);
	/* A small window grows at least as fast as Reno's (tcp/slow-rounds). */
	k->window =
		MAX(k->window + CUBIC_ALPHA * round_trips, k->plateau + CUBIC_C * cube(k->seconds));
}

static bool is_growing(const struct apus_dp_policer *p)
{
	return p->rate && p->seconds > CAP_DOUBLE_SECONDS / 3;
}

/* A policer delivers the same rate under a cap. Random loss takes its share of any rate
 * (random/heavy). That share is neither much lower (policer/very-lossy) nor much higher
 * (policer/lowered-lossy) than before, and shows before the cap grows (policer/very-lossy). */
static void set_cap(struct apus_dp_congestion *c, int64_t rate, double loss, struct apus_mono now)
{
	const struct apus_dp_policer old = c->policer;

	if (!is_growing(&old) && rate < old.rate * 95 / 100 &&
	    loss > MAX(old.loss * 2 / 3, HEAVY_LOSS) && loss < old.loss * 2) {
		c->policer = (struct apus_dp_policer){.rate = old.rate,
						      .seconds = CAP_DOUBLE_SECONDS,
						      .kept_bytes = -1,
						      .random_loss = loss};
		return;
	}
	c->policer = (struct apus_dp_policer){
		.rate = rate, .loss = loss, .random_loss = old.random_loss};
	/* A cap that could grow was not too high, whatever one round has delivered (policer/sparse). The loss
	 * that ends its growth is not random (policer/lowered-lossy). */
	if (is_growing(&old)) {
		c->policer.rate = MAX(rate, old.rate * 15 / 16);
		c->policer.loss = 0;
	}
	c->paid_until.ns = MAX(c->paid_until.ns, now.ns + REFILL_NS);
	note_congestion(c, now);
}

/* A growing cap has met the limit. The mean rate leaves a policer's burst out (policer/camera). The
 * latest rate counts if the cap has grown far (policer/far). */
static void find_limit_again(struct apus_dp_congestion *c, struct apus_mono now)
{
	const struct apus_dp_policer *p = &c->policer;
	const int64_t lately = MAX(c->rate, c->mean_rate) * 3 / 4;
	const int64_t before = p->rate;

	set_cap(c, MAX((int64_t)(p->kept_bytes / p->used_seconds), lately), 0, now);
	/* Each test of the limit costs whole frames, so a limit that has stayed is tested later (policer/frames). */
	if (p->rate < before * 17 / 16)
		c->policer.seconds = -CAP_DOUBLE_SECONDS / 2;
}

/* The random loss is that of one round, so it gets a margin (random/steady). */
static double tolerated_loss(const struct apus_dp_congestion *c, bool is_standard)
{
	const double standard =
		c->least_ns > 2 * ACK_DELAY_NS ? FAR_HEAVY_LOSS : STANDARD_HEAVY_LOSS;

	return (is_standard && !c->policer.rate ? standard : HEAVY_LOSS) +
	       MAX(c->policer.random_loss, MIN(1.25 * c->policer.random_loss, RANDOM_LOSS_LIKELY));
}

/* One round of heavy loss may be an outage, and its rate includes the burst that a policer allows
 * (policer/sparse). A few lost packets are chance (limit/lossy). A path that delivers
 * next to nothing has another fault, such as a small MTU (size/far-and-lossy in paths.txt). */
static void follow_loss(struct apus_dp_congestion *c, double loss, bool is_standard,
			struct apus_mono now)
{
	struct apus_dp_policer *p = &c->policer;
	const double bytes = (double)c->round.bytes,
		     seconds = seconds_of(now.ns - c->round.began.ns);
	/* Loss in a queue that another flow fills (tcp/slower, tcp/not-policed), or in a long one (backup/overflow,
	 * group/beside-scout), is no policer's. A standard reader needs the cap even so (standard/shallow). */
	const bool is_queued = c->cubic.window > 0 ? c->queue_ns > 3 * NOISE_NS
						   : c->queue_ns > 5 * NOISE_NS && !is_standard;
	/* Bursts that are soon repaired overflow a shallow port. Their mean rate is the application's (clean/port). */
	const bool is_sparse = seconds_of(c->round.idle_ns) > 0.9 * seconds;
	const double excess =
		is_queued || is_sparse || (is_standard && bytes < 1.25 * STANDARD_CAP_MIN * seconds)
			? 0
			: (loss - tolerated_loss(c, is_standard)) * bytes;
	const int64_t rate = is_standard ? MAX(c->rate, STANDARD_CAP_MIN) : c->rate;
	const bool is_steady = llabs(rate - p->lossy_rate) < rate / 3;

	p->excess_bytes = MIN(MAX(p->excess_bytes + excess, 0), CHANCE_BYTES);
	/* Random loss may end, and must not hide a later policer (random/ends). If a cap mostly
	 * ends it, it was not random (policer/mistaken). */
	p->random_loss -= p->random_loss / (p->rate && loss < p->random_loss / 3 ? 8 : 1024);
	p->lossy_rate = excess > 0 && rate >= CAP_MIN ? rate : 0;
	/* Earlier loss under this cap raises the threshold. A late packet or a first drop must not end the watch
	 * (policer/reordered). One lost packet is no limit (change/lossy-after-cap). */
	if (is_growing(p) && p->kept_bytes > 0 && bytes * loss > 1.25 * PACKET_BYTES &&
	    loss > HEAVY_LOSS / 4 + 8 * p->lost_bytes / p->kept_bytes) {
		find_limit_again(c, now);
	} else if (excess > 0 && is_steady && p->excess_bytes >= CHANCE_BYTES) {
		set_cap(c, rate, loss, now);
	} else {
		/* Loss shows two round trips late, so a long path raises its cap more slowly (policer/far). */
		const double step = seconds * CAP_RTT_NS / (double)MAX(c->base_ns, CAP_RTT_NS);

		/* A cap does not grow under heavy loss (policer/very-lossy), and little in a pause (policer/sparse). */
		p->seconds += excess > 0 ? 0 : MIN(step, CAP_DOUBLE_SECONDS / 2);
		p->lost_bytes += p->used_seconds > 0 ? bytes * loss : 0;
		p->kept_bytes += p->kept_bytes < 0 ? 0 : bytes * (1 - loss);
		p->used_seconds += seconds;
	}
	/* A full queue grows no longer, so only the loss shows how far the window overshoots (slow/shallow,
	 * return/overshoot). A standard reader's rate may be next to nothing in one round (standard/overshoot). */
	if (c->is_congested && loss > HEAVY_LOSS && c->queue_ns > NOISE_NS)
		c->delay_window =
			MIN(c->delay_window,
			    MAX(is_standard ? c->delay_window / 2 : 0,
				2 * (double)c->rate * seconds_of(c->base_ns + 2 * TARGET_NS)));
	/* On a long path the window outgrows a cap, and must fall at once when a queue is the limit (change/capped).
	 * The rate says too little for a standard reader (standard/steady) or behind a long queue (slow/fades).
	 * The mean rate covers a round that a drain has emptied (change/drained-cap). */
	if (is_growing(p) && !is_standard && c->queue_ns > 2 * TARGET_NS &&
	    c->queue_ns < c->base_ns)
		c->delay_window = MIN(c->delay_window, seconds_of(c->base_ns + c->queue_ns) *
							       MAX(c->rate, c->mean_rate));
	if (p->seconds > CAP_END_SECONDS)
		p->rate = 0;
}

/* --- events ---------------------------------------------------------------------------------- */

/* No round waits longer than a second, because the first window can queue for several (slow/deep).
 * Answers that are held up come in bunches, and need a longer round (backup/longer). So do a drain
 * (return/overshoot) and the rare answers of a standard reader (standard/shallow-frames). */
static int64_t round_length(const struct apus_dp_congestion *c, const struct apus_dp_feedback *f)
{
	if (c->drain || c->round.bytes < ROUND_BYTES ||
	    apus_mono_before(f->asked_at, c->round.began))
		return SECOND;
	return f->is_standard ? 4 * ROUND_NS : ROUND_NS + MIN(c->return_ns, 3 * ROUND_NS);
}

static void end_round(struct apus_dp_congestion *c, bool is_standard, struct apus_mono now)
{
	const struct apus_dp_round *r = &c->round;
	const int64_t lost_bytes = MIN(MAX(r->lost_bytes, 0), r->bytes);
	const double loss = (double)lost_bytes / (double)MAX(r->bytes, 1);

	c->rate = (int64_t)((double)(r->bytes - lost_bytes) / seconds_of(now.ns - r->began.ns));
	c->mean_rate += (c->rate - c->mean_rate) / 4;
	c->peak_rate = MAX(c->peak_rate, c->mean_rate);
	c->payload_share =
		MAX(1 - r->samples * APUS_WIRE_OVERHEAD_BYTES / (double)MAX(r->bytes, 1), 0);
	c->loss += (loss - c->loss) / 8;
	c->return_ns -= c->return_ns / 8;
	c->ask_pause_ns -= c->ask_pause_ns / 16;
	follow_loss(c, loss, is_standard, now);
	if (!c->drain && r->is_limited && r->queue_ns != INT64_MAX)
		steer(c, now);
	/* A queue that the window holds keeps the path congested (slow/standard). So does a cap (policer/sparse). */
	if (c->is_congested && ((r->is_limited && c->queue_ns > NOISE_NS / 2) || c->policer.rate))
		note_congestion(c, now);
	begin_round(c, now);
}

/* A packet that a request has overtaken counts as lost, and the next answer takes that back. Those bytes are kept
 * as credit, so that the following late packets are no losses (tcp/reordered). */
static int64_t excuse_late(struct apus_dp_congestion *c, int64_t lost_bytes)
{
	lost_bytes -= c->late_bytes;
	c->late_bytes = MIN(MAX(-lost_bytes, 0), LATE_MAX_BYTES);
	return lost_bytes + c->late_bytes;
}

void apus_dp_congestion_init(struct apus_dp_congestion *c)
{
	*c = (struct apus_dp_congestion){.buffer_bytes = BUFFER_BYTES, .velocity = VELOCITY_MAX};
	begin_round(c, (struct apus_mono){0});
	set_window(c);
}

void apus_dp_congestion_restart(struct apus_dp_congestion *c)
{
	const int64_t base_ns = c->base_ns;

	apus_dp_congestion_init(c);
	c->base_ns = base_ns;
}

void apus_dp_congestion_update(struct apus_dp_congestion *c, struct apus_dp_feedback *f,
			       struct apus_mono now)
{
	/* A window that the sender does not use must not grow (RFC 7661; change/unused). Neither must one
	 * that mostly loses (return/overshoot). */
	const bool is_limited = (double)(f->flight_bytes + f->bytes) >= window_of(c) / 2;
	const int64_t used_bytes = is_limited && f->lost_bytes < f->bytes / 2 ? f->bytes : 0;
	const int64_t bytes = f->is_standard ? f->sent_bytes : f->bytes;
	const uint32_t buffer_bytes = c->buffer_bytes;
	struct apus_dp_round *r = &c->round;

	if (c->is_congested)
		apus_dp_congestion_expire(c, f->asked_at);
	if (f->buffer_bytes)
		c->buffer_bytes = f->buffer_bytes;
	if (f->lost_bytes)
		f->lost_bytes = excuse_late(c, f->lost_bytes);
	r->bytes += bytes;
	r->samples += (double)bytes * f->samples_per_byte;
	r->lost_bytes += f->lost_bytes;
	r->is_limited |= is_limited;
	r->idle_ns += c->settled_at.ns ? MAX(f->asked_at.ns - c->settled_at.ns, 0) : 0;
	c->settled_at.ns = f->is_whole && f->flight_bytes == 0 ? now.ns : 0;
	if (f->is_prompt)
		follow_queue(c, measure_queue(c, f, now), used_bytes, f->is_standard, now);
	/* On a very slow path, any loss is congestion (slow/standard). */
	if ((f->lost_bytes > 0 && (c->is_filling || c->latest_ns > SLOW_RTT_NS)) || f->is_too_late)
		note_congestion(c, now);
	if (c->cubic.window > 0)
		compete(c, f, used_bytes, now);
	if (now.ns - r->began.ns >= round_length(c, f))
		end_round(c, f->is_standard, now);
	/* Sparse streams ignore the window, so some bytes may always be in flight (streams/sparse-drain). */
	if (c->drain == APUS_DP_DRAIN_EMPTYING &&
	    (f->flight_bytes == 0 ||
	     (f->is_shared && f->asked_at.ns - c->drained_at.ns > c->latest_ns)))
		c->drain = APUS_DP_DRAIN_EMPTY;
	/* Repairs do not wait for the pace. Once all have arrived, their debt would only idle the link
	 * (pool/start). */
	if (c->is_congested && f->flight_bytes == 0)
		c->paid_until.ns = MIN(c->paid_until.ns, now.ns + ROUND_NS);
	if (c->is_congested)
		set_pace(c, f);
	/* A free path changes only with a round trip, a new round or another buffer. */
	if (c->is_congested || f->is_prompt || r->began.ns == now.ns ||
	    c->buffer_bytes != buffer_bytes)
		set_window(c);
}

void apus_dp_congestion_expire(struct apus_dp_congestion *c, struct apus_mono now)
{
	if (apus_mono_before(now, c->congested_until))
		return;
	c->is_congested = c->is_filling = c->has_competed = false;
	c->drain = APUS_DP_DRAIN_NONE;
	c->pace = c->peak_rate = c->policer.rate = c->paid_until.ns = c->queued_answers = 0;
	c->cubic.window = 0;
	c->return_ns = c->ask_pause_ns = c->drain_due.ns = 0;
	c->velocity = VELOCITY_MAX;
	set_window(c);
}

/* Both paths stay quiet until all that they have sent has left the queue. */
void apus_dp_congestion_join_drain(struct apus_dp_congestion *c, struct apus_dp_congestion *first,
				   struct apus_mono now)
{
	const int64_t empty_ns = now.ns + (first->latest_ns - first->least_ns) * 9 / 8;

	if (!first->has_competed || c->drain || !c->is_congested ||
	    !apus_mono_before(now, c->congested_until))
		return;
	begin_drain(c, now);
	set_window(c);
	c->paid_until.ns = MAX(c->paid_until.ns, empty_ns + c->least_ns);
	first->paid_until.ns = MAX(first->paid_until.ns, empty_ns + first->least_ns);
}

/* A slow path may give no answer for longer than CONGESTED_NS (slow/standard). */
void apus_dp_congestion_timed_out(struct apus_dp_congestion *c, struct apus_mono now)
{
	if (c->is_congested)
		note_congestion(c, now);
}

void apus_dp_congestion_asked(struct apus_dp_congestion *c, struct apus_mono now)
{
	if (c->drain != APUS_DP_DRAIN_EMPTY)
		return;
	c->drain = APUS_DP_DRAIN_ASKED;
	c->drained_at = now;
	set_window(c);
}

void apus_dp_congestion_charge(struct apus_dp_congestion *c, uint32_t bytes, struct apus_mono now)
{
	c->paid_until.ns = MAX(c->paid_until.ns, now.ns - SAVED_NS) + bytes * SECOND / c->pace;
}

bool apus_dp_congestion_is_overrun(const struct apus_dp_congestion *c, uint64_t unanswered_bytes)
{
	return c->is_congested &&
	       (double)unanswered_bytes > 2 * (c->delay_window + c->cubic.window) + TURN_MAX_BYTES;
}

/* The smoothed round trip follows a fast-growing queue too slowly (slow/fades). A steady one still
 * needs a margin (tcp/slower). */
int64_t apus_dp_congestion_timeout(const struct apus_dp_congestion *c, int64_t least_ns)
{
	const int64_t ns = MAX(c->rtt_ns, c->is_congested ? c->base_ns + c->queue_ns : 0) +
			   MAX(4 * c->variation_ns, c->rtt_ns / 4) + c->ask_pause_ns;

	return MAX(c->rtt_ns ? ns : FIRST_TIMEOUT_NS, least_ns);
}
