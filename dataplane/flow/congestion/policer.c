/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The test for a policer, which drops what exceeds a rate and shows no queue that the window could follow.
 *
 * Heavy loss at a steady delivery rate caps the pace at that rate, as in BBR. Loss that persists under the
 * cap is random, and is tolerated from then on. A cap grows with time, because the limit may have been raised.
 */
#include "dataplane/flow/congestion/parts.h"

#define CHANCE_BYTES (6.0 * PACKET_BYTES)
/* A standard reader also requests what it has discarded behind a hole. A cap ends that allowance. */
#define STANDARD_HEAVY_LOSS 0.55
/* On a long path, less of what it lacks is repaired in time. */
#define FAR_HEAVY_LOSS 0.35
/* Below this rate, its own delays hide what the path does. */
#define STANDARD_CAP_MIN (INT64_C(512) << 10)
/* Higher loss may be a policer's after all, and gets no margin. */
#define RANDOM_LOSS_LIKELY 0.4
/* A cap doubles within the first time, and ends after the second. */
#define CAP_DOUBLE_SECONDS 0.8
#define CAP_END_SECONDS    2.5
#define CAP_RTT_NS         (45 * MS)
/* A new cap begins with a pause, because an empty bucket drops whatever comes in a bunch. */
#define REFILL_NS (10 * MS)

static bool is_growing(const struct apus_dp_policer *p)
{
	return p->state == APUS_DP_CAP_PROBING || p->state == APUS_DP_CAP_RELEASING;
}

/* A policer delivers the same rate under a cap. Random loss takes its share of any rate. That
 * share is neither much lower nor much higher than before, and shows before the cap grows. */
static void set_cap(struct apus_dp_congestion *c, int64_t rate, double loss, struct apus_mono now)
{
	const struct apus_dp_policer old = c->policer;

	if (!is_growing(&old) && rate < old.rate * 95 / 100 &&
	    loss > MAX(old.loss * 2 / 3, HEAVY_LOSS) && loss < old.loss * 2) {
		c->policer = (struct apus_dp_policer){.rate = old.rate,
						      .seconds = CAP_DOUBLE_SECONDS,
						      .state = APUS_DP_CAP_RELEASING,
						      .random_loss = loss};
		return;
	}
	c->policer = (struct apus_dp_policer){.state = APUS_DP_CAP_HOLDING,
					      .rate = rate,
					      .loss = loss,
					      .random_loss = old.random_loss};
	/* A cap that could grow was not too high, whatever one round has delivered. The loss that
	 * ends its growth is not random. */
	if (is_growing(&old)) {
		c->policer.rate = MAX(rate, old.rate * 15 / 16);
		c->policer.loss = 0;
	}
	c->paid_until.ns = MAX(c->paid_until.ns, now.ns + REFILL_NS);
	note_congestion(c, now);
}

/* A growing cap has met the limit. The mean rate leaves a policer's burst out. The latest rate
 * counts if the cap has grown far. */
static void find_limit_again(struct apus_dp_congestion *c, struct apus_mono now)
{
	const struct apus_dp_policer *p = &c->policer;
	const int64_t lately = MAX(c->rate, c->mean_rate) * 3 / 4;
	const int64_t before = p->rate;

	set_cap(c, MAX((int64_t)(p->kept_bytes / p->used_seconds), lately), 0, now);
	/* Each test of the limit costs whole frames, so a limit that has stayed is tested later. */
	if (p->rate < before * 17 / 16)
		c->policer.rest_seconds = CAP_DOUBLE_SECONDS / 2;
}

/* The random loss is that of one round, so it gets a margin. */
static double tolerated_loss(const struct apus_dp_congestion *c, bool is_standard)
{
	const double standard =
		c->least_ns > 2 * ACK_DELAY_NS ? FAR_HEAVY_LOSS : STANDARD_HEAVY_LOSS;

	return (is_standard && !c->policer.rate ? standard : HEAVY_LOSS) +
	       MAX(c->policer.random_loss, MIN(1.25 * c->policer.random_loss, RANDOM_LOSS_LIKELY));
}

/* The bytes that this round has lost beyond what other causes explain. */
static double excess_bytes(const struct apus_dp_congestion *c, double loss, double seconds,
			   bool is_standard)
{
	const double bytes = (double)c->round.bytes;
	/* Loss in a queue that another flow fills, or in a long one, is no policer's. A standard
	 * reader needs the cap even so. */
	const bool is_queued = c->mode == APUS_DP_PATH_COMPETING
				       ? c->queue_ns > 3 * NOISE_NS
				       : c->queue_ns > 5 * NOISE_NS && !is_standard;
	/* Bursts that are soon repaired overflow a shallow port. Their mean rate is the
	 * application's. */
	const bool is_sparse = seconds_of(c->round.idle_ns) > 0.9 * seconds;

	return is_queued || is_sparse || (is_standard && bytes < 1.25 * STANDARD_CAP_MIN * seconds)
		       ? 0
		       : (loss - tolerated_loss(c, is_standard)) * bytes;
}

/* Loss shows two round trips late, so a long path raises its cap more slowly. A pause of the
 * application counts little. */
static void raise_cap(struct apus_dp_policer *p, double seconds, int64_t base_ns)
{
	const double step = MIN(seconds * CAP_RTT_NS / (double)MAX(base_ns, CAP_RTT_NS),
				CAP_DOUBLE_SECONDS / 2);
	const double rested = MIN(step, p->rest_seconds);

	p->rest_seconds -= rested;
	p->seconds += step - rested;
	if (p->state == APUS_DP_CAP_HOLDING && p->seconds > CAP_DOUBLE_SECONDS / 3)
		p->state = APUS_DP_CAP_PROBING;
	if (p->seconds > CAP_END_SECONDS)
		apus_dp_policer_lift(p);
}

double apus_dp_policer_cap(const struct apus_dp_policer *p)
{
	return (double)p->rate * (0.97 + cube(p->seconds / CAP_DOUBLE_SECONDS));
}

void apus_dp_policer_lift(struct apus_dp_policer *p)
{
	p->state = APUS_DP_CAP_NONE;
	p->rate = 0;
}

/* One round of heavy loss may be an outage, and its rate includes the burst that a policer allows.
 * A few lost packets are chance. A path that delivers next to nothing has another fault, such as a
 * small MTU, or a reader that stalls while its buffer is full. */
void apus_dp_policer_test(struct apus_dp_congestion *c, double loss, bool is_standard,
			  struct apus_mono now)
{
	struct apus_dp_policer *p = &c->policer;
	const double bytes = (double)c->round.bytes,
		     seconds = seconds_of(now.ns - c->round.began.ns);
	const double excess = excess_bytes(c, loss, seconds, is_standard);
	const int64_t rate =
		is_standard && c->rate >= CAP_MIN ? MAX(c->rate, STANDARD_CAP_MIN) : c->rate;
	const bool is_steady = llabs(rate - p->lossy_rate) < rate / 3;

	p->excess_bytes = MIN(MAX(p->excess_bytes + excess, 0), CHANCE_BYTES);
	/* Random loss may end, and must not hide a later policer. */
	p->random_loss -= p->random_loss / 1024;
	p->lossy_rate = excess > 0 && rate >= CAP_MIN ? rate : 0;
	/* Earlier loss under this cap raises the threshold. A late packet or a first drop must not
	 * end the watch. One lost packet is no limit. */
	if (p->state == APUS_DP_CAP_PROBING && p->kept_bytes > 0 &&
	    bytes * loss > 1.25 * PACKET_BYTES &&
	    loss > HEAVY_LOSS / 4 + 8 * p->lost_bytes / p->kept_bytes) {
		find_limit_again(c, now);
	} else if (excess > 0 && is_steady && p->excess_bytes >= CHANCE_BYTES) {
		set_cap(c, rate, loss, now);
	} else {
		/* A cap does not grow under heavy loss. A probe must not rest just above that loss, where
		 * the excess would take seconds to add up. */
		if (excess <= (p->state == APUS_DP_CAP_PROBING ? PACKET_BYTES : 0))
			raise_cap(p, seconds, c->base_ns);
		p->lost_bytes += p->used_seconds > 0 ? bytes * loss : 0;
		p->kept_bytes += bytes * (1 - loss);
		p->used_seconds += seconds;
	}
}
