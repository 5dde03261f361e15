/* SPDX-License-Identifier: Apache-2.0 */
/* Repairs in flight; see the header. */
#include "dataplane/writer/flight/flight.h"

#include <string.h>

/* Intervals after 1, 2, … probes. They grow fast, because each probe may be a duplicate. */
static const int64_t probe_after_ns[] = {0,
					 2 * APUS_NS_PER_MS,
					 4 * APUS_NS_PER_MS,
					 16 * APUS_NS_PER_MS,
					 64 * APUS_NS_PER_MS,
					 256 * APUS_NS_PER_MS};
#define BACKOFF_MAX (sizeof(probe_after_ns) / sizeof(probe_after_ns[0]) - 1)

/* Any request for fragments shows progress against this. */
#define MISSING_UNKNOWN UINT16_MAX

static apus_seq first_of(const struct apus_dp_flight *flight)
{
	return flight->seq - flight->span;
}

const struct apus_dp_flight *apus_dp_flights_find(const struct apus_dp_flights *f, apus_seq seq)
{
	for (uint32_t i = 0; i < f->count; i++)
		if (seq >= first_of(&f->at[i]) && seq <= f->at[i].seq)
			return &f->at[i];
	return NULL;
}

static void forget_oldest(struct apus_dp_flights *f, uint32_t count)
{
	f->count = (uint8_t)(f->count - count);
	memmove(f->at, f->at + count, f->count * sizeof(f->at[0]));
}

static void end_oldest(struct apus_dp_flights *f, uint32_t count, struct apus_mono now)
{
	if (count == 0)
		return;
	forget_oldest(f, count);
	f->backoff -= f->backoff > 0;
	f->arrived = f->waiting = now;
}

/* The large samples in front of `seq` have arrived or are lost. */
static void advance_to(struct apus_dp_flights *f, struct apus_dp_flight *flight, apus_seq seq,
		       struct apus_mono now)
{
	if (seq <= first_of(flight))
		return;
	flight->span = (uint8_t)(flight->seq - seq);
	flight->missing = MISSING_UNKNOWN;
	flight->has_begun = false;
	f->arrived = now;
}

/* Notes how much of a flight the reader lacks. Returns true if the flight has broken off. */
static bool has_broken_off(struct apus_dp_flights *f, struct apus_dp_flight *flight,
			   uint32_t missing, struct apus_mono now)
{
	if (missing < flight->missing) {
		flight->missing = (uint16_t)missing;
		flight->has_begun = true;
		f->arrived = now;
	}
	return flight->has_begun && now.ns - f->arrived.ns >= APUS_DP_FLIGHT_PAUSE_NS;
}

static bool has_large_samples(const struct apus_dp_flights *f)
{
	for (uint32_t i = 0; i < f->count; i++)
		if (f->at[i].fragment)
			return true;
	return false;
}

/* A reader leaves the samples that it is reassembling out of an ACKNACK, and may then cut the set
 * short. So only the base says something about large samples, and the end of the set says nothing. */
static bool is_over(struct apus_dp_flights *f, struct apus_dp_flight *flight,
		    const struct apus_wire_seqset *set, struct apus_mono now)
{
	uint32_t missing = 0;

	if (flight->seq < set->base)
		return true;
	if (flight->fragment)
		advance_to(f, flight, set->base, now);
	if (flight->fragment || set->num_bits == 0 ||
	    (flight->seq - set->base >= set->num_bits && has_large_samples(f)))
		return false;
	for (apus_seq seq = first_of(flight); seq <= flight->seq; seq++)
		missing += apus_wire_seqset_test(set, seq);
	return !apus_wire_seqset_test(set, flight->seq) || has_broken_off(f, flight, missing, now);
}

void apus_dp_flights_acknack(struct apus_dp_flights *f, const struct apus_wire_seqset *set,
			     struct apus_mono now)
{
	uint32_t count = f->count;

	while (count > 0 && !is_over(f, &f->at[count - 1], set, now))
		count--;
	end_oldest(f, count, now);
}

uint32_t apus_dp_flights_nack_frag(struct apus_dp_flights *f, apus_seq seq, uint32_t fragment_count,
				   const struct apus_wire_fragset *set, uint32_t window,
				   struct apus_mono now)
{
	const struct apus_dp_flight *found = apus_dp_flights_find(f, seq);
	struct apus_dp_flight *flight;
	uint32_t idx, sent, last, missing = 0;

	if (!found)
		return 0;
	idx = (uint32_t)(found - f->at);
	flight = &f->at[idx];
	advance_to(f, flight, seq, now);
	sent = seq == flight->seq ? flight->fragment : fragment_count;
	last = sent < set->base + window ? sent : set->base + window - 1;
	for (uint32_t n = set->base; n <= last; n++)
		missing += apus_wire_fragset_test(set, n);
	/* If the flight goes on beyond what a request can name, a hole has to stand for its end. */
	if (apus_wire_fragset_test(set, last) && (last == sent || missing == window) &&
	    !has_broken_off(f, flight, missing + sent - last, now))
		return last;
	if (seq < flight->seq)
		advance_to(f, flight, seq + 1, now);
	else
		idx++;
	end_oldest(f, idx, now);
	return 0;
}

static void add(struct apus_dp_flights *f, struct apus_dp_flight flight, struct apus_mono now)
{
	if (f->count == 0) {
		if (now.ns - f->waiting.ns > probe_after_ns[BACKOFF_MAX])
			f->backoff = 0;
		f->waiting = now;
	}
	if (f->count == APUS_DP_FLIGHTS_MAX)
		forget_oldest(f, 1);
	f->at[f->count++] = flight;
}

void apus_dp_flights_add_sample(struct apus_dp_flights *f, apus_seq seq, uint32_t fragment,
				struct apus_mono now)
{
	struct apus_dp_flight *newest = f->is_open && f->count ? &f->at[f->count - 1] : NULL;

	f->is_open = true;
	if (newest && !newest->fragment == !fragment && seq > newest->seq &&
	    seq - first_of(newest) <= UINT8_MAX && (!fragment || seq == newest->seq + 1)) {
		newest->span = (uint8_t)(seq - first_of(newest));
		newest->seq = seq;
		newest->fragment = fragment;
		newest->missing += !fragment;
		return;
	}
	add(f,
	    (struct apus_dp_flight){
		    .seq = seq, .fragment = fragment, .missing = fragment ? MISSING_UNKNOWN : 1},
	    now);
}

void apus_dp_flights_add_fragments(struct apus_dp_flights *f, apus_seq seq, uint32_t fragment,
				   uint32_t count, struct apus_mono now)
{
	f->is_open = false;
	add(f,
	    (struct apus_dp_flight){.seq = seq, .fragment = fragment, .missing = (uint16_t)count},
	    now);
}

bool apus_dp_flights_is_probe_due(const struct apus_dp_flights *f, int64_t first_ns,
				  struct apus_mono now)
{
	int64_t waited_ns = now.ns - f->waiting.ns;

	return waited_ns >= first_ns && waited_ns >= probe_after_ns[f->backoff];
}

bool apus_dp_flights_try_probe(struct apus_dp_flights *f, int64_t first_ns, struct apus_mono now)
{
	if (!apus_dp_flights_is_probe_due(f, first_ns, now))
		return false;
	f->backoff += f->backoff < BACKOFF_MAX;
	f->waiting = now;
	return true;
}
