/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The market-data topic without a library, for the hand-written references (raw.c, socket.c). Each
 * side keeps the last quote of each symbol in a hash table, and the reader applies the filter.
 */
#ifndef APUS_BENCH_PEERS_LAST_VALUES_H
#define APUS_BENCH_PEERS_LAST_VALUES_H

#include "bench/common/common.h"
#include "market.h"
#include "peer.h"

#include <stdlib.h>

#define LAST_VALUES_BITS 14
#define LAST_VALUES      (1u << LAST_VALUES_BITS)
static_assert(LAST_VALUES >= 2 * MARKET_SYMBOLS, "linear probing needs free slots");

/** An empty table with a cache line for each quote, or NULL for a topic without keys. */
static inline struct market_quote *last_values_create(const struct peer_options *o)
{
	const size_t bytes = LAST_VALUES * sizeof(struct market_quote);
	void *table = o->market ? aligned_alloc(64, bytes) : NULL;

	if (o->market && !table)
		die("no memory");
	return table ? memset(table, 0, bytes) : NULL;
}

/** Replaces the last quote of this symbol, and returns the stored copy. */
static inline const void *last_values_store(struct market_quote *table,
					    const struct market_quote *quote)
{
	uint64_t front, back, at;

	memcpy(&front, quote->symbol, 8);
	memcpy(&back, quote->symbol + 4, 8);
	at = (front + (back >> 24)) * UINT64_C(0x9e3779b97f4a7c15) >> (64 - LAST_VALUES_BITS);
	while (table[at].symbol[0] &&
	       memcmp(table[at].symbol, quote->symbol, sizeof(quote->symbol)) != 0)
		at = (at + 1) % LAST_VALUES;
	table[at] = *quote;
	return &table[at];
}

/** Hands a received sample to the subscriber, through the filter and the table if there is one. */
static inline void last_values_deliver(struct market_quote *table, const struct peer_options *o,
				       const void *sample)
{
	if (!table)
		o->on_sample(o->user, sample);
	else if (market_passes(sample))
		o->on_sample(o->user, last_values_store(table, sample));
}

#endif
