/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The repairs that are in flight to one reader, so that the writer does not send them again.
 *
 * A request does not say which HEARTBEAT it answers. Behind a slow link, a reader therefore requests
 * the same data many times while the first answer still waits in some queue. The writer tells that
 * from a loss by the order of arrival, as TCP's RACK-TLP does (RFC 8985). This needs no estimate of
 * the link, and nothing from the reader but standard requests.
 *
 * A flight is a run of samples or fragments that one answer has sent. Requests for them are ignored
 * until the flight ends. A flight ends, together with all earlier ones, when
 *
 *   - the reader no longer lacks the flight's last datagram; or
 *   - the flight has begun to arrive, and then nothing has arrived for APUS_DP_FLIGHT_PAUSE_NS.
 *
 * What the reader still requests after that is lost. While no flight ends, the writer probes at
 * growing intervals: it sends only the first and the last packet of what the reader requests.
 *
 * A zeroed struct is empty. All calls need the worker lock.
 */
#ifndef APUS_DATAPLANE_WRITER_FLIGHT_FLIGHT_H
#define APUS_DATAPLANE_WRITER_FLIGHT_FLIGHT_H

#include "base/clock.h"
#include "wire/rtps/message.h"

#define APUS_DP_FLIGHTS_MAX 32
/** The time that a full packet takes at 0.6 Mbit/s. */
#define APUS_DP_FLIGHT_PAUSE_NS (20 * APUS_NS_PER_MS)

struct apus_dp_flight {
	apus_seq seq;      /* the last sample */
	uint32_t fragment; /* its last fragment that was sent; 0: the samples are small */
	uint16_t missing;  /* small samples, or fragments of the first sample, yet to arrive */
	uint8_t span;      /* the first sample is seq - span */
	bool has_begun;    /* `missing` has fallen */
};

struct apus_dp_flights {
	uint8_t count;
	uint8_t backoff;          /* probes that were sent, less flights that ended since */
	bool is_open;             /* the next sample may join the newest flight */
	struct apus_mono arrived; /* when a request last showed progress */
	struct apus_mono waiting; /* since the last probe, or the end of a flight */
	struct apus_dp_flight at[APUS_DP_FLIGHTS_MAX]; /* oldest first */
};

/** Returns the flight that has sample `seq`, or NULL. */
const struct apus_dp_flight *apus_dp_flights_find(const struct apus_dp_flights *flights,
						  apus_seq seq);

/** Ends the flights that an ACKNACK shows to be over. */
void apus_dp_flights_acknack(struct apus_dp_flights *flights, const struct apus_wire_seqset *set,
			     struct apus_mono now);

/**
 * The same for a NACK_FRAG of sample `seq`, which has `fragment_count` fragments. A request can name
 * `window` fragments from its base on. Returns the last requested fragment that is in flight, or 0.
 */
uint32_t apus_dp_flights_nack_frag(struct apus_dp_flights *flights, apus_seq seq,
				   uint32_t fragment_count, const struct apus_wire_fragset *set,
				   uint32_t window, struct apus_mono now);

/** Notes a repair of a small sample (fragment 0), or of a large one from its start up to `fragment`.
 *  If all flights are in use, the oldest is forgotten. */
void apus_dp_flights_add_sample(struct apus_dp_flights *flights, apus_seq seq, uint32_t fragment,
				struct apus_mono now);
/** Notes a repair of `count` fragments, which end with `fragment`. */
void apus_dp_flights_add_fragments(struct apus_dp_flights *flights, apus_seq seq, uint32_t fragment,
				   uint32_t count, struct apus_mono now);

/** Returns true if a probe is due. first_ns is the shortest interval. */
bool apus_dp_flights_is_probe_due(const struct apus_dp_flights *flights, int64_t first_ns,
				  struct apus_mono now);
/** The same, and counts a probe that is due as sent. */
bool apus_dp_flights_try_probe(struct apus_dp_flights *flights, int64_t first_ns,
			       struct apus_mono now);

#endif
