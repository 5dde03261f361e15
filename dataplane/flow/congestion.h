/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Congestion control of one path. Feedback and times go in; a window and a pace come out.
 *
 *     feedback -> congestion/estimator.c -+-> congestion/window.c  (mode, drain) -+-> congestion.c
 *                                         +-> congestion/policer.c (cap)         -+
 *
 * congestion.c has the diagrams of the states. The scenes of tests/sim/sender.txt measure the
 * controller; docs/internals/simulator.md shows how to compare two versions of a rule.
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

enum apus_dp_path_mode : uint8_t {
	APUS_DP_PATH_FREE, /* no limit has shown lately: no pace, and at least the first window */
	APUS_DP_PATH_STEERING,  /* congested: the window keeps the path's own queue short */
	APUS_DP_PATH_COMPETING, /* congested: another flow fills the queue, so CUBIC applies */
	APUS_DP_PATH_FIXED,     /* send.window_bytes: only the estimates change */
};

enum apus_dp_cap_state {
	APUS_DP_CAP_NONE,
	APUS_DP_CAP_HOLDING,   /* the pace stays just below the rate that was delivered */
	APUS_DP_CAP_PROBING,   /* the cap grows until loss shows the limit again */
	APUS_DP_CAP_RELEASING, /* the loss was random, so the cap grows in spite of it */
};

enum apus_dp_drain : uint8_t {
	APUS_DP_DRAIN_NONE,
	APUS_DP_DRAIN_EMPTYING, /* the window is closed */
	APUS_DP_DRAIN_EMPTY,    /* the sender has to ask for an answer now */
	APUS_DP_DRAIN_ASKED,    /* that answer gives the base delay */
};

/** Rates are in bytes a second. */
struct apus_dp_congestion {
	/* The decisions. */
	uint32_t window_bytes;  /* a quantum may begin while less is in flight */
	uint32_t quantum_bytes; /* that leave back to back */
	uint32_t ask_bytes;     /* between two requests for an answer */
	uint32_t buffer_bytes;  /* of the receiver */
	bool is_congested;      /* follows from the mode; until `congested_until` */
	enum apus_dp_path_mode mode;
	enum apus_dp_drain drain;
	int64_t ask_pause_ns; /* between routine requests, so that their answers do not queue */
	int64_t pace;         /* 0: none */
	struct apus_mono paid_until; /* no quantum begins earlier */

	/* The estimates. */
	int64_t rtt_ns, variation_ns; /* smoothed; 0: not known */
	int64_t latest_ns;            /* the latest round trip */
	int64_t queue_ns;             /* smoothed: the wait in queues toward the reader */
	int64_t return_ns; /* the longest that answers have lately been held up on their way back */
	int64_t base_ns, least_ns; /* the least round trip since the last drain, and ever */
	uint32_t base_transit_us;  /* the least transit time since the last drain */
	int64_t rate, peak_rate; /* delivered in the last round, and at best since the last drain */
	int64_t mean_rate;       /* smoothed */
	double payload_share;    /* of those rates; a BURST does not send the rest */
	double loss;             /* smoothed, from 0 to 1 */

	struct apus_mono held_since; /* all answers since then were held up on their way back */
	struct apus_mono settled_at; /* the reader has had everything since then; 0: it has not */
	int64_t late_bytes;          /* that were counted as lost, and have arrived */
	bool is_filling; /* the latest round trip was longer than a long one before it */
	struct apus_dp_round {
		struct apus_mono began;
		int64_t bytes, lost_bytes;
		double samples;
		int64_t idle_ns;  /* in which the reader had everything */
		int64_t queue_ns; /* the least: the standing queue */
		bool is_limited;
	} round;

	/* The window rule. */
	double delay_window, velocity;
	struct apus_mono congested_until, drained_at, drain_due;
	struct apus_mono queued_since; /* all answers since then have seen a queue */
	uint32_t queued_answers;
	int64_t loaded_ns; /* the round trip before the present drain */
	bool has_competed; /* a drain has found a foreign queue during this congestion */
	bool has_yielded;  /* the present drain follows a fall of the rate */
	struct apus_dp_cubic {
		double window;
		double plateau, seconds; /* W_max and t - K of RFC 9438 */
		struct apus_mono cut_at;
		uint32_t calm_drains; /* in a row that have shown no other flow */
	} cubic;

	struct apus_dp_policer {
		enum apus_dp_cap_state state;
		int64_t rate;        /* that the cap grows from; 0 without a cap */
		int64_t lossy_rate;  /* of the last round, if its loss was heavy */
		double seconds;      /* for which the cap has grown */
		double rest_seconds; /* until it begins to grow */
		double excess_bytes, random_loss;
		double kept_bytes, lost_bytes, used_seconds; /* under this cap */
		double loss;                                 /* that has caused the cap */
	} policer;
};

/** What one answer of a reader shows. */
struct apus_dp_feedback {
	struct apus_mono asked_at; /* when its request left */
	int64_t bytes;             /* that have arrived or are lost */
	int64_t lost_bytes;        /* of those; negative if bytes came late */
	int64_t sent_bytes;      /* is_standard: since the last answer; `lost_bytes` are of these */
	int64_t flight_bytes;    /* that are still unanswered */
	double samples_per_byte; /* of its subflow */
	uint32_t buffer_bytes;   /* 0: not known */
	uint32_t arrival_us;     /* of the request, on the reader's clock; 0: not known */
	bool is_prompt;          /* the answer gives a round trip */
	bool is_shared;          /* the path has other subflows */
	bool is_whole;           /* the reader is reliable, and lacks nothing */
	bool is_too_late;        /* is_standard: it requests a sample that is gone */
	bool is_standard;        /* an ACKNACK, which comes late and only for whole samples */
};

void apus_dp_congestion_init(struct apus_dp_congestion *c);
/** Gives a new path this window for good. */
void apus_dp_congestion_fix(struct apus_dp_congestion *c, uint32_t window_bytes);
/** Forgets what an adaptive path has learnt. `base_ns` is the round trip of the empty path, or 0. */
void apus_dp_congestion_restart(struct apus_dp_congestion *c, int64_t base_ns);
/** Other traffic has left the path, which therefore lifts its cap and drains soon. */
void apus_dp_congestion_relieve(struct apus_dp_congestion *c);
void apus_dp_congestion_update(struct apus_dp_congestion *c, struct apus_dp_feedback *feedback,
			       struct apus_mono now);
/** The empty path takes at most this round trip. */
void apus_dp_congestion_note_rtt(struct apus_dp_congestion *c, int64_t rtt_ns);
/** Ends the congestion of a path that has not shown its limit lately. */
void apus_dp_congestion_expire(struct apus_dp_congestion *c, struct apus_mono now);
/** The path `first` has just begun to drain. This path does so too if it may share that queue,
 *  because the paths of a worker would otherwise take each other for foreign flows. */
void apus_dp_congestion_join_drain(struct apus_dp_congestion *c, struct apus_dp_congestion *first,
				   struct apus_mono now);
/** The sender has given up waiting for an answer. The path keeps its present limits. */
void apus_dp_congestion_timed_out(struct apus_dp_congestion *c, struct apus_mono now);
/** The sender has asked for an answer. */
void apus_dp_congestion_asked(struct apus_dp_congestion *c, struct apus_mono now);
/** The sender has sent on a path that has a pace. */
void apus_dp_congestion_charge(struct apus_dp_congestion *c, uint32_t bytes, struct apus_mono now);
/** True if timeouts have let a subflow run so far ahead that it crowds out its repairs. */
bool apus_dp_congestion_is_overrun(const struct apus_dp_congestion *c, uint64_t unanswered_bytes);
/** How long an answer may take (RFC 9002 §6.2.1), and at least `least_ns`. */
int64_t apus_dp_congestion_timeout(const struct apus_dp_congestion *c, int64_t least_ns);

#endif
