/* SPDX-License-Identifier: Apache-2.0 */
/* What the parts of the congestion controller share; see ../congestion.h. */
#ifndef APUS_DATAPLANE_FLOW_CONGESTION_PARTS_H
#define APUS_DATAPLANE_FLOW_CONGESTION_PARTS_H

#include "dataplane/flow/congestion.h"

#include <stdlib.h>
#include <sys/param.h>

#define MS     APUS_NS_PER_MS
#define SECOND APUS_NS_PER_SEC

#define PACKET_BYTES 1400
/* The standing queue that a short path aims at. A delay below NOISE_NS is no sign of a queue. */
#define TARGET_NS (5 * MS)
#define NOISE_NS  (TARGET_NS / 2)
/* Interop: a Fast DDS 2.9 reader answers a HEARTBEAT after up to 5 ms. */
#define ACK_DELAY_NS (5 * MS)
/* Few routers queue for longer at the full rate of their link. */
#define USUAL_QUEUE_NS (250 * MS)
/* A round lasts for a round trip, and long enough to give a rate and a share of loss. */
#define ROUND_NS    (25 * MS)
#define ROUND_BYTES (INT64_C(16) << 10)
/* Loss is heavy if it exceeds this share by more than chance explains. */
#define HEAVY_LOSS 0.1

#define VELOCITY_MAX 64
#define CONGESTED_NS (3 * SECOND)
#define CAP_MIN      (INT64_C(32) << 10)

static inline double seconds_of(int64_t ns)
{
	return (double)ns / SECOND;
}

static inline double cube(double x)
{
	return x * x * x;
}

static inline int64_t ack_delay_ns(const struct apus_dp_feedback *f)
{
	return f->is_standard ? ACK_DELAY_NS : 0;
}

static inline void set_mode(struct apus_dp_congestion *c, enum apus_dp_path_mode mode)
{
	c->mode = (uint8_t)mode;
	c->is_congested = mode == APUS_DP_PATH_STEERING || mode == APUS_DP_PATH_COMPETING;
	if (mode != APUS_DP_PATH_COMPETING)
		c->cubic = (struct apus_dp_cubic){0};
}

/* The rates of a path that was not congested are the application's. */
static inline void note_congestion(struct apus_dp_congestion *c, struct apus_mono now)
{
	if (c->mode == APUS_DP_PATH_FREE) {
		c->peak_rate = c->mean_rate = c->rate;
		set_mode(c, APUS_DP_PATH_STEERING);
	}
	c->congested_until = apus_mono_add(now, CONGESTED_NS);
}

static inline void begin_round(struct apus_dp_congestion *c, struct apus_mono now)
{
	c->round = (struct apus_dp_round){.began = now, .queue_ns = INT64_MAX};
}

/* --- estimator.c --- */

/** Adds an answer to the round. */
void apus_dp_estimate_bytes(struct apus_dp_congestion *c, struct apus_dp_feedback *f,
			    struct apus_mono now);
/** Returns how long the request has waited in queues on its way to the reader. */
int64_t apus_dp_estimate_queue(struct apus_dp_congestion *c, const struct apus_dp_feedback *f,
			       int64_t rtt_ns, struct apus_mono now);
/** Updates the rates at the end of a round. Returns the round's loss, from 0 to 1. */
double apus_dp_estimate_round(struct apus_dp_congestion *c, struct apus_mono now);

/* --- window.c --- */

/** Takes a round trip before the estimator does. The answer to a drain chooses the mode. */
void apus_dp_cwnd_rebase(struct apus_dp_congestion *c, const struct apus_dp_feedback *f,
			 int64_t rtt_ns, struct apus_mono now);
/** At each round trip. A queue that stands makes the path congested. */
void apus_dp_cwnd_grow(struct apus_dp_congestion *c, int64_t queue_ns, int64_t bytes,
		       bool is_standard, struct apus_mono now);
/** At each answer while the path competes. */
void apus_dp_cwnd_compete(struct apus_dp_congestion *c, const struct apus_dp_feedback *f,
			  int64_t bytes, struct apus_mono now);
/** At the end of a round that has used the window. May begin a drain. */
void apus_dp_cwnd_steer(struct apus_dp_congestion *c, struct apus_mono now);
/** At the end of any round: cuts a window that is far above the delivery rate. */
void apus_dp_cwnd_limit(struct apus_dp_congestion *c, double loss, bool is_standard);
/** Begins a drain. */
void apus_dp_cwnd_drain(struct apus_dp_congestion *c, struct apus_mono now);

/* --- policer.c --- */

/** At the end of a round: sets, raises or lifts the cap. */
void apus_dp_policer_test(struct apus_dp_congestion *c, double loss, bool is_standard,
			  struct apus_mono now);
/** The highest pace, or 0 without a cap. */
double apus_dp_policer_cap(const struct apus_dp_policer *p);
void apus_dp_policer_lift(struct apus_dp_policer *p);

#endif
