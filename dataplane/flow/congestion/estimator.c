/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Turns a reader's answers into the round trip, the queue, the delivery rate and the loss of a path.
 *
 * The queue is the delay above the base delay. Only the delay toward the reader counts, as in LEDBAT
 * (RFC 6817), because a narrow way back is no reason to send less. Rate and loss are measured in rounds.
 */
#include "dataplane/flow/congestion/parts.h"

#include "wire/rtps/message.h"

#define FIRST_TIMEOUT_NS (4 * MS)
#define RETURN_MAX_NS    (100 * MS)
#define LATE_MAX_BYTES   (2 * PACKET_BYTES)

static void smooth_rtt(struct apus_dp_congestion *c, int64_t ns)
{
	/* Round trips that stay long or fall show no filling queue. */
	c->is_filling = c->latest_ns > ROUND_NS && ns > c->latest_ns + ACK_DELAY_NS;
	c->latest_ns = ns;
	/* A link that has slowed down shows its queue only during the drain. */
	if (ns > c->loaded_ns + USUAL_QUEUE_NS)
		c->loaded_ns = ns;
	/* One stall of the reader must not delay the timeouts for long afterwards. */
	if (c->rtt_ns == 0 || ns < c->rtt_ns / 4) {
		c->rtt_ns = ns;
		c->variation_ns = ns / 2;
	}
	ns = MIN(ns, 4 * c->rtt_ns + 8);
	c->variation_ns += (llabs(ns - c->rtt_ns) - c->variation_ns) / 4;
	c->rtt_ns += (ns - c->rtt_ns) / 8;
}

/* Answers that stay late space the requests. Those that have waited for a stalled writer come all
 * at once, and do not. */
static void follow_return(struct apus_dp_congestion *c, int64_t held_ns, int64_t kept_bytes,
			  struct apus_mono now)
{
	/* Of several requests that were held up, the reader answers only the last. An answer that
	 * was not held up is no sign of that. */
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

int64_t apus_dp_estimate_queue(struct apus_dp_congestion *c, const struct apus_dp_feedback *f,
			       int64_t rtt_ns, struct apus_mono now)
{
	/* This includes the offset between the clocks. Each new base delay cancels their drift. */
	const uint32_t transit_us = f->arrival_us - (uint32_t)(f->asked_at.ns / APUS_NS_PER_US);
	int64_t queue_ns;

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
	return MAX(queue_ns - ack_delay_ns(f), 0);
}

/* A packet that a request has overtaken counts as lost, and the next answer takes that back. Those
 * bytes are kept as credit, so that the following late packets are no losses. */
static int64_t excuse_late(struct apus_dp_congestion *c, int64_t lost_bytes)
{
	lost_bytes -= c->late_bytes;
	c->late_bytes = MIN(MAX(-lost_bytes, 0), LATE_MAX_BYTES);
	return lost_bytes + c->late_bytes;
}

void apus_dp_estimate_bytes(struct apus_dp_congestion *c, struct apus_dp_feedback *f,
			    struct apus_mono now)
{
	const int64_t bytes = f->is_standard ? f->sent_bytes : f->bytes;
	struct apus_dp_round *r = &c->round;

	if (f->lost_bytes)
		f->lost_bytes = excuse_late(c, f->lost_bytes);
	r->bytes += bytes;
	r->samples += (double)bytes * f->samples_per_byte;
	r->lost_bytes += f->lost_bytes;
	r->idle_ns += c->settled_at.ns ? MAX(f->asked_at.ns - c->settled_at.ns, 0) : 0;
	c->settled_at.ns = f->is_whole && f->flight_bytes == 0 ? now.ns : 0;
}

double apus_dp_estimate_round(struct apus_dp_congestion *c, struct apus_mono now)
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
	return loss;
}

/* The smoothed round trip follows a fast-growing queue too slowly. A steady one still needs a
 * margin. */
int64_t apus_dp_congestion_timeout(const struct apus_dp_congestion *c, int64_t least_ns)
{
	const int64_t ns = MAX(c->rtt_ns, c->is_congested ? c->base_ns + c->queue_ns : 0) +
			   MAX(4 * c->variation_ns, c->rtt_ns / 4) + c->ask_pause_ns;

	return MAX(c->rtt_ns ? ns : FIRST_TIMEOUT_NS, least_ns);
}
