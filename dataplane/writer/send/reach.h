/* SPDX-License-Identifier: Apache-2.0 */
/* The state by which a writer decides which readers are served through a multicast group; see reach.c. */
#ifndef APUS_DATAPLANE_WRITER_SEND_REACH_H
#define APUS_DATAPLANE_WRITER_SEND_REACH_H

#include "base/clock.h"
#include "base/guid.h"

/** Only a member is served through its group. Every other reader has a subflow of its own. */
enum apus_dp_group_place {
	APUS_DP_NO_GROUP, /* none is worthwhile, or the reader is not served */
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

/** Whether a reader that has left is still overwhelmed by the writer's groups. */
enum apus_dp_flood {
	APUS_DP_FLOOD_NO,
	APUS_DP_FLOOD_EXPOSED, /* the second half of the test: the groups run again */
	APUS_DP_FLOOD_SPARED,  /* the first half: the groups rest, as they do in the next state */
	APUS_DP_FLOOD_YES,
};

/** How a reader's subflow fares. */
struct apus_dp_quality {
	float loss;  /* from 0 to 1 */
	float queue; /* seconds */
};

/** What a reader has reported in the writer's present measurement. */
struct apus_dp_meter {
	int64_t bytes, lost_bytes;
	int64_t rtt_ns;  /* it falls at once and rises slowly, so it shows a standing queue */
	int64_t base_ns; /* the least round trip; 0: none */
};

struct apus_dp_reach {
	uint8_t place, echo;
	uint8_t misses, strikes; /* probes and measurements in a row that were bad */
	uint8_t failures;        /* they lengthen the wait for a trial */
	uint32_t
		heard_bytes; /* in a trial: the total of its next echo if the group loses nothing */
	struct apus_mono since;       /* in this place */
	struct apus_dp_quality alone; /* of its own subflow, without the group */
	struct apus_dp_meter meter;
};

/** What a writer keeps for all its groups. */
struct apus_dp_reach_rounds {
	struct apus_mono due, scout_due;
	struct apus_mono metered_at;  /* the present measurement began then */
	struct apus_mono flood_at;    /* the present state of `flood` began then */
	struct apus_mono followed_at; /* see apus_dp_writer_follow_group() */
	struct apus_mono waited_at;   /* a group has had a backlog since then; 0: none has */
	apus_seq round_seq;           /* the writer's `sent` at the last round */
	uint32_t blocker;             /* + 1: a state that held its group up at the last check */
	uint32_t suspect;  /* the state that has caused the test for a flood, or that is flooded */
	float spared_rate; /* its bytes a second while the groups rested */
	uint8_t flood, number, good_scouts, vain_scouts;
	bool is_tested; /* no reader has left since the last test for a flood began */
};

/** From 0 to 1. Bytes that come late can make `lost_bytes` negative. */
static inline float apus_dp_meter_loss(const struct apus_dp_meter *m)
{
	return m->lost_bytes > 0
		       ? (float)m->lost_bytes / (float)apus_seq_max(m->bytes, m->lost_bytes)
		       : 0;
}

#endif
