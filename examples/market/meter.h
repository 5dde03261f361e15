/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the quotes that a subscriber gets, and prints their rate and latency. */
#ifndef APUS_EXAMPLES_MARKET_METER_H
#define APUS_EXAMPLES_MARKET_METER_H

#include "market.h"

#include <inttypes.h>
#include <stdio.h>

#define METER_LATENCIES 16384

struct meter {
	int64_t next_report_ns;
	uint64_t count;
	int strength;        /* of the feed of the latest quote */
	int64_t last_ns;     /* when that quote came */
	int64_t failover_ns; /* the pause before the latest change to a weaker feed */
	uint32_t latency_count;
	int64_t latencies[METER_LATENCIES]; /* since the last report */
};

static inline void meter_add(struct meter *meter, int64_t sent_ns, int strength)
{
	int64_t now = now_ns();

	if (strength < meter->strength)
		meter->failover_ns = now - meter->last_ns;
	meter->strength = strength;
	meter->last_ns = now;
	meter->count++;
	if (meter->latency_count < METER_LATENCIES)
		meter->latencies[meter->latency_count++] = now - sent_ns;
}

static inline int meter_compare(const void *a, const void *b)
{
	return (*(const int64_t *)a > *(const int64_t *)b) -
	       (*(const int64_t *)a < *(const int64_t *)b);
}

/** Prints a line of JSON if one is due. */
static inline void meter_report(struct meter *meter, int64_t now)
{
	uint32_t n = meter->latency_count;

	if (now < meter->next_report_ns)
		return;
	qsort(meter->latencies, n, sizeof(meter->latencies[0]), meter_compare);
	printf("{\"time_ns\":%" PRId64 ",\"count\":%" PRIu64 ",\"p50_ns\":%" PRId64
	       ",\"p90_ns\":%" PRId64 ",\"p99_ns\":%" PRId64
	       ",\"strength\":%d,\"failover_ns\":%" PRId64 "}\n",
	       now, meter->count, n ? meter->latencies[n / 2] : 0,
	       n ? meter->latencies[n * 9 / 10] : 0, n ? meter->latencies[n * 99 / 100] : 0,
	       meter->strength, meter->failover_ns);
	fflush(stdout);
	meter->latency_count = 0;
	meter->next_report_ns = now + MARKET_REPORT_NS;
}

#endif
