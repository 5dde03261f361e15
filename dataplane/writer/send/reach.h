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
	APUS_DP_INVITED, /* its trial begins with its first echo of the group */
	APUS_DP_TRIAL,   /* it counts what the group brings */
};

/** What a reader has echoed in this round. */
enum apus_dp_echo {
	APUS_DP_ECHO_NONE,
	APUS_DP_ECHO_ASKED, /* nor in the last round, so it was probed by unicast too */
	APUS_DP_ECHO_GROUP,
	APUS_DP_ECHO_STALE, /* it has yet to confirm the mode of its place */
};

/** Whether a reader that has left is still overwhelmed by the group. */
enum apus_dp_flood {
	APUS_DP_FLOOD_UNKNOWN,
	APUS_DP_FLOOD_NO,
	APUS_DP_FLOOD_EXPOSED, /* the second half of the test: the group runs again */
	APUS_DP_FLOOD_SPARED,  /* the first half: the group rests, as it does in the next state */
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
	int64_t least_ns, base_ns; /* round trips: since `began`, and for longer; 0: none */
	apus_seq confirmed;
	uint32_t repairs;
};

struct apus_dp_reach {
	uint8_t place, flood, echo;
	uint8_t misses, strikes;            /* probes and measurements in a row that were bad */
	uint8_t failures;                   /* they lengthen the wait for a trial */
	struct apus_mono since;             /* in this place, or in this state of `flood` */
	struct apus_dp_quality now, before; /* the latest, and that before the last move */
	struct apus_dp_meter meter;
	uint32_t trial_bytes; /* that the group was sent in this trial, up to the latest probe */
	uint32_t first_heard; /* the reader's running total when the trial began */
};

struct apus_dp_reach_rounds {
	struct apus_mono due, scout_due;
	struct apus_mono waited_at; /* a group has had a backlog since then; 0: none has */
	apus_seq waited_seq,
		round_seq; /* the writer's `sent` at that time, and at the last round */
	uint32_t blocker;  /* + 1: a state that held its group up at the last check */
	uint8_t number, good_scouts, vain_scouts;
};

#endif
