/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Congestion control of one path. Feedback and times go in; a window and a pace come out.
 *
 * It has the two modes of Copa (Arun and Balakrishnan, NSDI 2018). While the queue is the path's own,
 * the window steers the standing queue to a target, with a velocity that doubles while the queue stays
 * empty. While another flow fills the queue, the window is at least that of CUBIC (RFC 9438).
 *
 * Each departure from Copa names the scene of tests/sim/sender.txt that needs it:
 *
 * - The target is a time and not a few packets, because radios and schedulers add delay (alone/jitter).
 * - The window does not oscillate. When the delay is in doubt, the path drains its own queue once, as in
 *   BBR's ProbeRTT. What remains is another flow's queue, or a longer route (tcp/deep, change/longer).
 * - Competition starts from half of the link (tcp/deep).
 * - The paths of a worker drain together once one has met another flow, because they would otherwise
 *   compete with each other (hosts/many). Until then each drains alone (hosts/radios).
 * - Only the delay toward the reader counts, as in LEDBAT, RFC 6817 (return/lossy, backup/longer).
 * - Heavy loss at a steady delivery rate caps the pace, as in BBR's policer detection (policer/large).
 *   Loss that persists under the cap is random, and is tolerated (random/heavy).
 * - Answers may be rare, so loss behind a growing queue is congestion at once (return/shallow). So is
 *   a request for a sample that is gone, which no repair would count as lost
 *   (group/lagging-vendor in paths.txt).
 * - Only a path that has lately shown a limit is *congested*. No other path is paced, or has less than
 *   the first window (clean/burst-after-congestion).
 */
#ifndef APUS_DATAPLANE_FLOW_CONGESTION_H
#define APUS_DATAPLANE_FLOW_CONGESTION_H

#include "base/clock.h"

/** The first window fits Linux's default socket buffer. */
#define APUS_DP_WINDOW_FIRST_BYTES (INT64_C(96) << 10)
/** Only a path below about 8 Mbit/s gets less. */
#define APUS_DP_WINDOW_MIN_BYTES (INT64_C(12) << 10)
/** What a reader keeps behind a hole. */
#define APUS_DP_WINDOW_MAX_BYTES (INT64_C(16) << 20)

enum apus_dp_drain {
	APUS_DP_DRAIN_NONE,
	APUS_DP_DRAIN_EMPTYING, /* the window is closed */
	APUS_DP_DRAIN_EMPTY,    /* the sender has to ask for an answer now */
	APUS_DP_DRAIN_ASKED,    /* that answer gives the base delay */
};

/** Rates are in bytes a second. */
struct apus_dp_congestion {
	/* The decisions. */
	uint32_t window_bytes; /* a turn may begin while less is in flight */
	uint32_t turn_bytes;   /* that leave back to back */
	uint32_t ask_bytes;    /* between two requests for an answer */
	uint32_t buffer_bytes; /* of the receiver */
	bool is_congested;     /* until `congested_until` */
	uint8_t drain;         /* enum apus_dp_drain */
	int64_t ask_pause_ns;  /* between routine requests, so that their answers do not queue */
	int64_t pace;          /* 0: none */
	struct apus_mono paid_until; /* no turn begins earlier */

	/* The estimates. */
	int64_t rtt_ns, variation_ns; /* smoothed; 0: not known */
	int64_t latest_ns;            /* the latest round trip */
	int64_t queue_ns;             /* smoothed: the wait in queues toward the reader */
	int64_t return_ns; /* the longest that answers have lately been held up on their way back */
	int64_t base_ns, least_ns; /* the least round trip since the last drain, and ever */
	uint32_t base_transit_us;  /* the least transit time since the last drain */
	int64_t rate, peak_rate; /* delivered in the last round, and at best since the last drain */
	int64_t mean_rate;       /* smoothed */
	double payload_share;    /* of those rates; a BATCH does not send the rest */
	double loss;             /* smoothed, from 0 to 1 */

	double delay_window, velocity;
	struct apus_mono congested_until, drained_at, drain_due;
	struct apus_mono queued_since; /* all answers since then have seen a queue */
	struct apus_mono held_since;   /* all answers since then were held up on their way back */
	struct apus_mono settled_at;   /* the reader has had everything since then; 0: it has not */
	uint32_t queued_answers;
	int64_t late_bytes; /* that were counted as lost, and have arrived */
	int64_t loaded_ns;  /* the round trip before the present drain */
	bool is_filling;    /* the latest round trip was longer than a long one before it */
	bool has_competed;  /* a drain has found a foreign queue during this congestion */
	bool has_yielded;   /* the present drain follows a fall of the rate */
	struct apus_dp_round {
		struct apus_mono began;
		int64_t bytes, lost_bytes;
		double samples;
		int64_t idle_ns;  /* in which the reader had everything */
		int64_t queue_ns; /* the least: the standing queue */
		bool is_limited;
	} round;
	struct apus_dp_cubic {
		double window;           /* 0: the path does not compete */
		double plateau, seconds; /* W_max and t - K of RFC 9438 */
		struct apus_mono cut_at;
		uint32_t calm_drains; /* in a row that have shown no other flow */
	} cubic;
	struct apus_dp_policer {
		int64_t rate;       /* 0: the pace has no cap */
		int64_t lossy_rate; /* of the last round, if its loss was heavy */
		double seconds;     /* of use since the cap was set */
		double excess_bytes, random_loss;
		double kept_bytes, lost_bytes,
			used_seconds; /* under this cap; -1 kept: it is void */
		double loss;          /* that has caused the cap */
	} policer;
};

/** What one answer of a reader shows. */
struct apus_dp_feedback {
	struct apus_mono asked_at; /* when its request left */
	int64_t bytes;             /* that have arrived or are lost */
	int64_t lost_bytes;        /* of those; negative if bytes came late */
	int64_t sent_bytes;      /* is_standard: since the last answer; `lost_bytes` are of these */
	int64_t flight_bytes;    /* that are still unanswered */
	double samples_per_byte; /* of its stream */
	uint32_t buffer_bytes;   /* 0: not known */
	uint32_t arrival_us;     /* of the request, on the reader's clock; 0: not known */
	bool is_prompt;          /* the answer gives a round trip */
	bool is_shared;          /* the path has other streams */
	bool is_whole;           /* the reader is reliable, and lacks nothing */
	bool is_too_late;        /* is_standard: it requests a sample that is gone */
	bool is_standard;        /* an ACKNACK, which comes late and only for whole samples */
};

void apus_dp_congestion_init(struct apus_dp_congestion *c);
/* Forgets all but the delay of the empty path, which a queue may still hide (change/flooded). */
void apus_dp_congestion_restart(struct apus_dp_congestion *c);
void apus_dp_congestion_update(struct apus_dp_congestion *c, struct apus_dp_feedback *feedback,
			       struct apus_mono now);
/** The empty path takes at most this round trip. */
void apus_dp_congestion_note_rtt(struct apus_dp_congestion *c, int64_t rtt_ns);
/** Ends the congestion of a path that has not shown its limit lately. */
void apus_dp_congestion_expire(struct apus_dp_congestion *c, struct apus_mono now);
/** The path `first` has just begun to drain. This path does so too if it may share that queue. */
void apus_dp_congestion_join_drain(struct apus_dp_congestion *c, struct apus_dp_congestion *first,
				   struct apus_mono now);
/** The sender has given up waiting for an answer. The path keeps its present limits. */
void apus_dp_congestion_timed_out(struct apus_dp_congestion *c, struct apus_mono now);
/** The sender has asked for an answer. */
void apus_dp_congestion_asked(struct apus_dp_congestion *c, struct apus_mono now);
/** The sender has sent on a path that has a pace. */
void apus_dp_congestion_charge(struct apus_dp_congestion *c, uint32_t bytes, struct apus_mono now);
/** True if timeouts have let a stream run so far ahead that it crowds out its repairs (standard/holes). */
bool apus_dp_congestion_is_overrun(const struct apus_dp_congestion *c, uint64_t unanswered_bytes);
/** How long an answer may take (RFC 9002 §6.2.1), and at least `least_ns`. */
int64_t apus_dp_congestion_timeout(const struct apus_dp_congestion *c, int64_t least_ns);

#endif
