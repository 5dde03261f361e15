/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The market-data topic of the benchmarks: quotes of 5,000 symbols, reliable, transient-local,
 * KEEP_LAST 1, with a deadline, a filter that every quote passes, and exclusive ownership between a
 * primary writer and a silent standby.
 */
#ifndef APUS_BENCH_PEERS_MARKET_H
#define APUS_BENCH_PEERS_MARKET_H

#include <stdint.h>
#include <string.h>

#define MARKET_SYMBOLS    5000
#define MARKET_PLACES     8192 /* that a declared table has */
#define MARKET_DEADLINE_S 100
#define MARKET_LEASE_S    10
#define MARKET_FILTER     "size > 10 AND bid < 1000000"
/* Ownership strengths. */
#define MARKET_PRIMARY 10
#define MARKET_STANDBY 1

/** The memory image of BenchQuote (bench_peer.idl). It has 64 bytes, and so has its CDR form. */
struct market_quote {
	uint64_t number;
	uint32_t size, venue;
	double bid, ask;
	int64_t time;
	uint64_t volume;
	char symbol[12];
};

/** MARKET_FILTER, for implementations that take a function. */
static inline bool market_passes(const void *sample)
{
	const struct market_quote *quote = (const struct market_quote *)sample;

	return quote->size > 10 && quote->bid < 1000000;
}

/** Fills in the rest of a quote that has its number. Successive quotes jump between the symbols. */
static inline void market_fill(struct market_quote *quote)
{
	uint32_t symbol = (uint32_t)(quote->number * 1237 % MARKET_SYMBOLS);
	uint32_t letters = 0x41414141; /* "AAAA", plus four bits of the symbol in each letter */

	letters += (symbol & 0xf) | (symbol & 0xf0) << 4 | (symbol & 0xf00) << 8 |
		   (symbol & 0xf000) << 12;
	quote->size = 100;
	quote->bid = 99.5;
	quote->ask = 100.5;
	memcpy(quote->symbol, "XNAS:US", 7);
	memcpy(quote->symbol + 7, &letters, 4);
	quote->symbol[11] = '\0';
}

/** Reads the fields of a quote. True if they are as market_fill() leaves them. */
static inline bool market_is_whole(const struct market_quote *quote)
{
	return quote->size == 100 && quote->ask - quote->bid == 1 &&
	       memcmp(quote->symbol, "XNAS:US", 7) == 0;
}

#endif
