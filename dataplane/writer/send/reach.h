/* SPDX-License-Identifier: Apache-2.0 */
/* The state by which a writer decides who is served through a multicast group; see reach.c. */
#ifndef APUS_DATAPLANE_WRITER_SEND_REACH_H
#define APUS_DATAPLANE_WRITER_SEND_REACH_H

#include "base/clock.h"
#include "base/guid.h"

/** Only a member is served through its group. Every other reader has a stream of its own. */
enum apus_dp_group_place {
	APUS_DP_NEW,
	APUS_DP_MEMBER,
	APUS_DP_JOINING, /* until it echoes a probe of the group */
	APUS_DP_BEHIND,  /* until it has caught up */
	APUS_DP_SCOUT,   /* it shows whether unicast is faster than the congested group */
	APUS_DP_APART,   /* until a trial */
	APUS_DP_TRIAL,   /* it counts what the group brings */
};

/** Whether a reader that has left is still overwhelmed by the group. */
enum apus_dp_flood {
	APUS_DP_FLOOD_UNKNOWN,
	APUS_DP_FLOOD_NO,
	APUS_DP_FLOOD_SUSPECT, /* its rate beside the group is being measured */
	APUS_DP_FLOOD_TESTED,  /* the group rests, and so it does in the next state */
	APUS_DP_FLOOD_YES,
};

/** How a reader's stream fares. */
struct apus_dp_quality {
	float rate;  /* bytes that arrive in a second */
	float loss;  /* from 0 to 1 */
	float queue; /* seconds */
};

/** What a reader has reported since its quality was last measured. */
struct apus_dp_meter {
	struct apus_mono began;
	int64_t bytes, lost_bytes;
	int64_t kept_bytes;         /* in this state of `flood` */
	int64_t least_ns, base_ns;  /* round trips: since `began`, and for longer; 0: none */
	int64_t trip_ns, loaded_ns; /* the least in this state of `flood`, and in the one before */
	apus_seq confirmed;
	uint32_t repairs;
};

/** Running totals of bytes, at the probes of a trial. */
struct apus_dp_trial {
	int64_t stream; /* `began` of the stream that feeds the group; 0: nothing is counted yet */
	uint32_t probed, first_sent, first_heard;
};

struct apus_dp_reach {
	uint8_t place, flood;
	uint8_t mode;            /* enum apus_wire_group_mode, as last echoed */
	uint8_t misses, strikes; /* probes and measurements in a row that were bad */
	uint8_t failures;        /* they lengthen the wait for a trial */
	uint8_t census;          /* scratch of the plan */
	bool is_silent,
		is_asked; /* in this round: no echo of the group's probe; probed by unicast */
	bool is_blocking, has_warned;
	struct apus_mono since;             /* in this place, or in this state of `flood` */
	struct apus_dp_quality now, before; /* the latest, and that before the last move */
	struct apus_dp_meter meter;
	struct apus_dp_trial trial;
};

struct apus_dp_reach_rounds {
	struct apus_mono due, scout_due;
	struct apus_mono waited_at; /* a group has had a backlog since then; 0: none has */
	apus_seq waited_seq,
		round_seq; /* the writer's `sent` at that time, and at the last round */
	uint8_t number, good_scouts, vain_scouts;
};

#endif
