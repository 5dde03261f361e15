/* SPDX-License-Identifier: Apache-2.0 */
/* Repairs in flight; see flights.h. */
#include "dataplane/flow/flights.h"

#include <stdlib.h>
#include <string.h>

/* The index of the first flight that does not end in front of a position. */
static uint32_t index_of(const struct apus_dp_flights *f, struct apus_dp_position at)
{
	uint32_t i = 0;

	while (i < f->count && apus_dp_position_before(f->at[i].last, at))
		i++;
	return i;
}

const struct apus_dp_flight *apus_dp_flights_find(const struct apus_dp_flights *f,
						  struct apus_dp_position at)
{
	const uint32_t i = index_of(f, at);

	return i < f->count && !apus_dp_position_before(at, f->at[i].first) ? &f->at[i] : NULL;
}

static void extend(struct apus_dp_flight *flight, const struct apus_dp_flight *next)
{
	flight->last = next->last;
	flight->stamp = flight->stamp > next->stamp ? flight->stamp : next->stamp;
	flight->bytes += next->bytes;
	flight->samples += next->samples;
}

/* The earlier of two merged flights ends late, so the closest two merge (standard/large). */
static void merge_closest(struct apus_dp_flights *f)
{
	struct apus_dp_flight *best = f->at;

	for (struct apus_dp_flight *it = f->at + 1; it + 1 < f->at + f->count; it++)
		if (llabs(it[0].stamp - it[1].stamp) <= llabs(best[0].stamp - best[1].stamp))
			best = it;
	extend(best, best + 1);
	memmove(best + 1, best + 2, (size_t)(f->at + f->count - (best + 2)) * sizeof(*best));
	f->count--;
}

void apus_dp_flights_add(struct apus_dp_flights *f, const struct apus_dp_flight *flight)
{
	const uint32_t i = index_of(f, flight->first);

	/* One answer is one flight (test_at_once in test_answer.c). */
	if (i && f->at[i - 1].stamp == flight->stamp) {
		extend(&f->at[i - 1], flight);
		return;
	}
	memmove(f->at + i + 1, f->at + i, (f->count++ - i) * sizeof(*flight));
	f->at[i] = *flight;
	if (f->count == APUS_DP_FLIGHTS_MAX)
		merge_closest(f);
}

void apus_dp_flights_end(struct apus_dp_flights *f, int64_t stamp)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < f->count; i++)
		if (f->at[i].stamp > stamp)
			f->at[kept++] = f->at[i];
	f->count = kept;
}

struct apus_dp_flight apus_dp_flights_sum(const struct apus_dp_flights *f)
{
	struct apus_dp_flight sum = {0};

	for (uint32_t i = 0; i < f->count; i++)
		extend(&sum, &f->at[i]);
	return sum;
}
