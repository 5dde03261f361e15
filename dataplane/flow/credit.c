/* SPDX-License-Identifier: Apache-2.0 */
/* Congestion control; see credit.h. */
#include "dataplane/flow/credit.h"

/* Assumed until the receiver names its buffer. */
#define BUFFER_BYTES (UINT32_C(1) << 20)
/* Without a round trip, loss cannot be told from congestion, so the window stays this large. */
#define BLIND_MIN_BYTES (UINT32_C(64) << 10)
/* Loss is evaluated once for each window, and over at least this many bytes. */
#define ROUND_MIN_BYTES (INT64_C(64) << 10)
/* Loss is in parts of 1,024. This much more than the link's own may be congestion. */
#define ALL_LOST    1024
#define LOSS_MARGIN 48
/* A route can change, so the least round trip is measured again after this time. */
#define LEAST_AGE_NS (10 * APUS_NS_PER_SEC)

static int64_t smaller(int64_t a, int64_t b)
{
	return a < b ? a : b;
}

static int64_t larger(int64_t a, int64_t b)
{
	return a > b ? a : b;
}

void apus_dp_credit_init(struct apus_dp_credit *c)
{
	*c = (struct apus_dp_credit){.window_bytes = APUS_DP_WINDOW_FIRST_BYTES,
				     .threshold_bytes = APUS_DP_WINDOW_MAX_BYTES,
				     .buffer_bytes = BUFFER_BYTES};
}

static void measure(struct apus_dp_credit *c, int64_t ns, struct apus_mono now)
{
	/* Under a larger window the delay may be this path's own queue. */
	const bool is_stale = now.ns - c->least_at.ns > LEAST_AGE_NS &&
			      c->window_bytes == APUS_DP_WINDOW_MIN_BYTES;

	if (c->least_ns == 0 || ns <= c->least_ns || is_stale) {
		c->least_ns = ns;
		c->least_at = now;
	}
	/* One stall of the reader must not delay the probes for long afterwards. */
	if (c->rtt_ns == 0 || ns < c->rtt_ns / 4) {
		c->rtt_ns = ns;
		c->variation_ns = ns / 2;
	}
	ns = smaller(ns, 4 * c->rtt_ns);
	c->variation_ns += (larger(ns - c->rtt_ns, c->rtt_ns - ns) - c->variation_ns) / 4;
	c->rtt_ns += (ns - c->rtt_ns) / 8;
}

/* The part of the window that is on the wire, and not in a queue. */
static int64_t pipe_bytes(const struct apus_dp_credit *c)
{
	return c->rtt_ns ? c->window_bytes * c->least_ns / larger(c->rtt_ns, c->least_ns) : 0;
}

/* Within one round trip, the window doubles or halves at most. */
static int64_t follow_delay(const struct apus_dp_credit *c, const struct apus_dp_feedback *f)
{
	const int64_t window = c->window_bytes, bytes = smaller(f->bytes, window);
	const int64_t target_ns = 2 * c->least_ns + APUS_DP_QUEUE_NS;
	const int64_t rtt_ns = larger(f->rtt_ns ? smaller(f->rtt_ns, c->rtt_ns) : c->rtt_ns, 1);
	const int64_t change = smaller(bytes * (target_ns - rtt_ns) / rtt_ns, bytes);

	if (change < 0)
		return window + change / 2;
	if (c->tested_loss || (!f->is_limited && window >= APUS_DP_WINDOW_FIRST_BYTES))
		return window;
	if (c->rtt_ns && window < c->threshold_bytes)
		return window + change;
	return window + change / (c->rtt_ns > APUS_DP_QUEUE_NS ? 8 : 32);
}

/* Loss that stays when the window has shrunk, and that comes without a queue, is the link's own. */
static bool is_random(const struct apus_dp_credit *c, int64_t loss)
{
	return c->tested_loss && loss > LOSS_MARGIN / 2 && loss < ALL_LOST / 2 &&
	       (c->rtt_ns <= c->least_ns * 5 / 4 || c->window_bytes <= BLIND_MIN_BYTES);
}

static int64_t follow_loss(struct apus_dp_credit *c, const struct apus_dp_feedback *f,
			   int64_t window)
{
	const int64_t round = larger(window, ROUND_MIN_BYTES),
		      tolerated = c->own_loss * 3 / 2 + LOSS_MARGIN;
	int64_t loss;

	/* After a reduction the round begins below 0, which leaves out the bytes that were under way. */
	c->lost_bytes += c->round_bytes >= 0 ? f->lost_bytes : 0;
	c->round_bytes += f->bytes;
	if (c->round_bytes < round &&
	    (c->tested_loss || c->lost_bytes * ALL_LOST <= round * tolerated))
		return window;
	loss = smaller(larger(c->lost_bytes, 0) * ALL_LOST / larger(c->round_bytes, round / 2),
		       ALL_LOST);
	c->round_bytes = c->lost_bytes = 0;
	if (is_random(c, loss)) {
		c->own_loss = (uint32_t)smaller(loss, c->tested_loss);
	} else if (loss > tolerated) {
		c->tested_loss = (uint32_t)loss;
		c->round_bytes = -window;
		window -= window * smaller(loss - c->own_loss + ALL_LOST / 8, ALL_LOST / 2) /
			  ALL_LOST;
		c->threshold_bytes = (uint32_t)larger(window, c->rtt_ns ? 0 : BLIND_MIN_BYTES);
		return c->threshold_bytes;
	} else if (loss < c->own_loss) {
		c->own_loss -= (uint32_t)(c->own_loss - loss + 7) / 8;
	}
	c->tested_loss = 0;
	return window;
}

void apus_dp_credit_update(struct apus_dp_credit *c, const struct apus_dp_feedback *f,
			   struct apus_mono now)
{
	int64_t window, most;

	if (f->rtt_ns > 0)
		measure(c, smaller(f->rtt_ns, LEAST_AGE_NS), now);
	window = follow_loss(c, f, follow_delay(c, f));
	if (window < c->window_bytes)
		c->congested_until = apus_mono_add(now, APUS_NS_PER_SEC);
	/* A reader that stalls finds the whole window in its buffer. Only a long link is worth that risk. */
	most = smaller(c->buffer_bytes + (c->least_ns > APUS_DP_QUEUE_NS / 4 ? pipe_bytes(c) : 0),
		       APUS_DP_WINDOW_MAX_BYTES);
	c->window_bytes = (uint32_t)larger(smaller(window, most), APUS_DP_WINDOW_MIN_BYTES);
}
