/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The round trip and the congestion window of one path. Events and times go in, decisions come out.
 *
 * The window follows delay. It moves toward the size at which a round trip takes twice the least one
 * plus APUS_DP_QUEUE_NS, so it settles near twice the bandwidth-delay product. Heavy loss shrinks the
 * window too. Loss that persists then is random, and does not count as congestion again.
 */
#ifndef APUS_DATAPLANE_FLOW_CREDIT_H
#define APUS_DATAPLANE_FLOW_CREDIT_H

#include "base/clock.h"

/** The first window fits Linux's default socket buffer. */
#define APUS_DP_WINDOW_FIRST_BYTES (UINT32_C(96) << 10)
#define APUS_DP_WINDOW_MIN_BYTES   (UINT32_C(16) << 10)
/** What a reader keeps behind a hole. */
#define APUS_DP_WINDOW_MAX_BYTES (UINT32_C(16) << 20)
/** The queueing that a path tolerates. It covers a reader that waits for its core. */
#define APUS_DP_QUEUE_NS (4 * APUS_NS_PER_MS)

struct apus_dp_credit {
	uint32_t window_bytes;
	uint32_t threshold_bytes;        /* above this, the window grows slowly */
	uint32_t buffer_bytes;           /* of the receiver */
	int64_t round_bytes, lost_bytes; /* answered and lost since loss was last evaluated */
	uint32_t own_loss;               /* what the link loses whatever the window */
	uint32_t
		tested_loss; /* what has caused the latest reduction, until a round shows its effect */
	int64_t rtt_ns, variation_ns; /* smoothed; 0: not known */
	int64_t least_ns;
	struct apus_mono least_at;
	struct apus_mono congested_until; /* the window has shrunk lately */
};

/** What one answer of a reader shows. */
struct apus_dp_feedback {
	int64_t rtt_ns;     /* 0: not known */
	uint32_t bytes;     /* that have arrived or are lost */
	int32_t lost_bytes; /* of those; negative if bytes came late */
	bool is_limited;    /* the window has held data back */
};

void apus_dp_credit_init(struct apus_dp_credit *credit);
void apus_dp_credit_update(struct apus_dp_credit *credit, const struct apus_dp_feedback *feedback,
			   struct apus_mono now);

/** How long an answer may take (RFC 9002 §6.2.1), and at least `least_ns`. */
static inline int64_t apus_dp_credit_timeout(const struct apus_dp_credit *credit, int64_t least_ns)
{
	const int64_t margin_ns = 4 * credit->variation_ns > credit->rtt_ns / 4
					  ? 4 * credit->variation_ns
					  : credit->rtt_ns / 4;
	const int64_t ns = credit->rtt_ns ? credit->rtt_ns + margin_ns : APUS_DP_QUEUE_NS;

	return ns > least_ns ? ns : least_ns;
}

/** The bytes between two requests for an answer, and of a stream's turn: at most one UDP_SEGMENT run. */
static inline uint32_t apus_dp_credit_quantum(const struct apus_dp_credit *credit)
{
	const uint32_t most = UINT32_C(56) << 10;

	return credit->window_bytes / 4 < most ? credit->window_bytes / 4 : most;
}

#endif
