/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the quotes that a subscriber gets, and prints their rate and latency. */
#ifndef APUS_EXAMPLES_MARKET_METER_H
#define APUS_EXAMPLES_MARKET_METER_H

#include "market.h"

#include <inttypes.h>
#include <stdio.h>

#define METER_LATENCIES 2048

struct meter {
	int64_t next_report_ns;
	uint64_t count;
	int strength;        /* of the feed of the latest quote */
	int64_t last_ns;     /* when that quote came */
	int64_t failover_ns; /* the pause before the latest change to a weaker feed */
	uint32_t latency_count, seed;
	int64_t latencies[METER_LATENCIES]; /* a random sample since the last report */
	int64_t symbol_ns[MARKET_SYMBOLS];  /* when the latest quote of each symbol was sent */
};

static inline void meter_add(struct meter *meter, int64_t sent_ns, int strength, int64_t now)
{
	uint32_t at = meter->latency_count++;

	if (strength < meter->strength)
		meter->failover_ns = now - meter->last_ns;
	meter->strength = strength;
	meter->last_ns = now;
	meter->count++;
	if (at >= METER_LATENCIES)
		at = (uint32_t)rand_r(&meter->seed) % (at + 1);
	if (at < METER_LATENCIES)
		meter->latencies[at] = now - sent_ns;
}

/** Notes how current a symbol is. The symbols are A000 to E999. */
static inline void meter_note_symbol(struct meter *meter, const char *symbol, int64_t sent_ns)
{
	uint32_t idx = (uint32_t)(symbol[0] - 'A');

	for (int i = 1; i < 4; i++)
		idx = 10 * idx + (uint32_t)(symbol[i] - '0');
	if (idx < MARKET_SYMBOLS)
		meter->symbol_ns[idx] = sent_ns;
}

/* The age of the quote of the least current symbol, or 0 until each symbol has a quote. */
static inline int64_t meter_oldest_ns(const struct meter *meter, int64_t now)
{
	int64_t oldest = now;

	for (uint32_t i = 0; i < MARKET_SYMBOLS; i++)
		oldest = meter->symbol_ns[i] < oldest ? meter->symbol_ns[i] : oldest;
	return oldest ? now - oldest : 0;
}

static inline int meter_compare(const void *a, const void *b)
{
	return (*(const int64_t *)a > *(const int64_t *)b) -
	       (*(const int64_t *)a < *(const int64_t *)b);
}

/** Prints a line of JSON if one is due. */
static inline void meter_report(struct meter *meter, int64_t now)
{
	uint32_t n =
		meter->latency_count < METER_LATENCIES ? meter->latency_count : METER_LATENCIES;

	if (now < meter->next_report_ns)
		return;
	qsort(meter->latencies, n, sizeof(meter->latencies[0]), meter_compare);
	printf("{\"time_ns\":%" PRId64 ",\"count\":%" PRIu64 ",\"p50_ns\":%" PRId64
	       ",\"p90_ns\":%" PRId64 ",\"p99_ns\":%" PRId64
	       ",\"strength\":%d,\"failover_ns\":%" PRId64 ",\"oldest_ns\":%" PRId64 "}\n",
	       now, meter->count, n ? meter->latencies[n / 2] : 0,
	       n ? meter->latencies[n * 9 / 10] : 0, n ? meter->latencies[n * 99 / 100] : 0,
	       meter->strength, meter->failover_ns, meter_oldest_ns(meter, now));
	fflush(stdout);
	meter->latency_count = 0;
	meter->next_report_ns = now + MARKET_REPORT_NS;
}

#endif
