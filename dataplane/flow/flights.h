/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The repairs that are in flight to one reader, so that the writer does not send them twice.
 *
 * A flight is a span of the samples in which the writer has sent all that the reader had requested. It
 * ends when the reader has seen something that left later, as in TCP's RACK (RFC 8985). What the reader
 * still requests then is lost. A zeroed struct is empty.
 */
#ifndef APUS_DATAPLANE_FLOW_FLIGHTS_H
#define APUS_DATAPLANE_FLOW_FLIGHTS_H

#include "base/guid.h"

#define APUS_DP_FLIGHTS_MAX 8

/** A place in a writer's samples: in front of a fragment, counted from 0. A small sample is one fragment. */
struct apus_dp_position {
	apus_seq seq;
	uint32_t fragment;
};

static inline bool apus_dp_position_before(struct apus_dp_position a, struct apus_dp_position b)
{
	return a.seq < b.seq || (a.seq == b.seq && a.fragment < b.fragment);
}

struct apus_dp_flight {
	struct apus_dp_position first, last;
	int64_t stamp; /* when it left */
	uint32_t bytes, samples;
};

struct apus_dp_flights {
	int64_t probed;  /* when parts of a flight were last sent as a probe */
	int64_t arrived; /* when a request last showed that a part has come; 0: none has */
	uint32_t count;
	struct apus_dp_flight at[APUS_DP_FLIGHTS_MAX]; /* by position; they do not overlap */
};

/** Returns the flight that spans a position, or NULL. */
const struct apus_dp_flight *apus_dp_flights_find(const struct apus_dp_flights *flights,
						  struct apus_dp_position at);
/** Adds a flight that overlaps none. Without room, the two neighbours that are closest in time merge. */
void apus_dp_flights_add(struct apus_dp_flights *flights, const struct apus_dp_flight *flight);
/** Returns the bytes and the samples of all flights. */
struct apus_dp_flight apus_dp_flights_sum(const struct apus_dp_flights *flights);
/** Ends the flights that left at `stamp` or earlier. */
void apus_dp_flights_end(struct apus_dp_flights *flights, int64_t stamp);

#endif
