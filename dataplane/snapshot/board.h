/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What control knows of one endpoint's standing in the domain, shown to other threads: matches, incompatible
 * QoS, inconsistent topics.
 *
 * Control writes it under its lock; anybody reads it without one (a sequence lock over words that are all
 * atomic). A reader repeats while a write is under way, which is a copy of a few hundred bytes.
 */
#ifndef APUS_DATAPLANE_BOARD_H
#define APUS_DATAPLANE_BOARD_H

#include <apus/qos.h>

#include "base/atomics.h"
#include "base/guid.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

/** Cumulative, except `current`. */
struct apus_dp_graph_status {
	uint64_t total;       /* arrivals */
	uint64_t transitions; /* arrivals and departures */
	uint64_t incompatible;
	uint64_t inconsistent;
	struct apus_guid last_match;
	uint32_t current;
	int32_t last_policy; /* enum apus_policy */
	/* What only who met incompatible QoS has. */
	struct apus_guid last_incompatible;
	uint32_t by_policy[(APUS_POLICY_COUNT + 1) / 2 * 2]; /* to a whole number of words */
};

#define APUS_DP_BOARD_WORDS \
	(offsetof(struct apus_dp_graph_status, last_incompatible) / sizeof(uint64_t))
#define APUS_DP_BOARD_MORE_WORDS \
	(sizeof(struct apus_dp_graph_status) / sizeof(uint64_t) - APUS_DP_BOARD_WORDS)
_Static_assert(sizeof(struct apus_dp_graph_status) % sizeof(uint64_t) == 0 &&
		       offsetof(struct apus_dp_graph_status, last_incompatible) %
				       sizeof(uint64_t) ==
			       0,
	       "copied by words");

/** The rest of a board; few endpoints have one. */
struct apus_dp_board_more {
	_Atomic uint64_t words[APUS_DP_BOARD_MORE_WORDS];
};

/** Zero-initialise; give back with apus_dp_board_fini(). Kept small: every endpoint has one. */
struct apus_dp_board {
	_Atomic uint64_t version; /* odd while a write is under way */
	_Atomic uint64_t words[APUS_DP_BOARD_WORDS];
	_Atomic(struct apus_dp_board_more *) more; /* NULL: all zero */
};

/** Makes room for what only who met incompatible QoS has; false without memory: then that is not shown. By the one who
 *  writes it. */
static inline bool apus_dp_board_extend(struct apus_dp_board *b)
{
	/* Relaxed: only we write it. */
	struct apus_dp_board_more *more = atomic_load_explicit(&b->more, memory_order_relaxed);

	if (more)
		return true;
	more = (struct apus_dp_board_more *)calloc(1, sizeof(*more));
	/* Release, pairs with the acquire in apus_dp_board_read(): it is zero before it is seen. */
	atomic_store_explicit(&b->more, more, memory_order_release);
	return more != NULL;
}

/** Frees what a board has; nobody reads it any more. */
static inline void apus_dp_board_fini(struct apus_dp_board *b)
{
	/* Relaxed: nobody else knows it any more. */
	free(atomic_load_explicit(&b->more, memory_order_relaxed));
}

/** Shows `status`. One writer at a time. */
static inline void apus_dp_board_write(struct apus_dp_board *b,
				       const struct apus_dp_graph_status *status)
{
	uint64_t words[APUS_DP_BOARD_WORDS + APUS_DP_BOARD_MORE_WORDS];
	/* Relaxed: only we write them. */
	uint64_t version = atomic_load_explicit(&b->version, memory_order_relaxed);
	struct apus_dp_board_more *more = atomic_load_explicit(&b->more, memory_order_relaxed);

	memcpy(words, status, sizeof(words));
	/* B1, relaxed: the release stores below cannot be seen without it. */
	atomic_store_explicit(&b->version, version + 1, memory_order_relaxed);
	for (size_t i = 0; i < APUS_DP_BOARD_WORDS; i++)
		/* B2 release, pairs with B5: who reads a new word finds the odd version (or a later one)
		 * afterwards. */
		atomic_store_explicit(&b->words[i], words[i], memory_order_release);
	for (size_t i = 0; more && i < APUS_DP_BOARD_MORE_WORDS; i++)
		/* B2, as above. */
		atomic_store_explicit(&more->words[i], words[APUS_DP_BOARD_WORDS + i],
				      memory_order_release);
	/* B3 seq_cst, pairs with B4: the words are there before the even version. In the one order with the
	 * wait targets (watch.h): who looks after it said it would sleep sees this, or is woken. */
	atomic_store(&b->version, version + 2);
}

/** Copies what was shown last. */
static inline void apus_dp_board_read(const struct apus_dp_board *b,
				      struct apus_dp_graph_status *status_out)
{
	uint64_t words[APUS_DP_BOARD_WORDS + APUS_DP_BOARD_MORE_WORDS], before, after;

	do {
		const struct apus_dp_board_more *more;

		/* B4: seq_cst, pairs with B3. */
		before = atomic_load(&b->version);
		/* Acquire, pairs with the release in apus_dp_board_extend(), which precedes the write that fills
		 * it: who sees that write's version sees the pointer. */
		more = atomic_load_explicit(&b->more, memory_order_acquire);
		for (size_t i = 0; i < APUS_DP_BOARD_WORDS; i++)
			/* B5: acquire, pairs with B2. */
			words[i] = atomic_load_explicit(&b->words[i], memory_order_acquire);
		for (size_t i = 0; i < APUS_DP_BOARD_MORE_WORDS; i++)
			/* B5, as above. */
			words[APUS_DP_BOARD_WORDS + i] =
				more ? atomic_load_explicit(&more->words[i], memory_order_acquire)
				     : 0;
		/* Relaxed: ordered behind the words by their acquire. */
		after = atomic_load_explicit(&b->version, memory_order_relaxed);
	} while (before != after || (before & 1));
	memcpy(status_out, words, sizeof(words));
}

/** What was shown last, for the one who writes it. */
static inline void apus_dp_board_mine(const struct apus_dp_board *b,
				      struct apus_dp_graph_status *status_out)
{
	uint64_t words[APUS_DP_BOARD_WORDS + APUS_DP_BOARD_MORE_WORDS];
	/* Relaxed, here and below: only we write it. */
	const struct apus_dp_board_more *more =
		atomic_load_explicit(&b->more, memory_order_relaxed);

	for (size_t i = 0; i < APUS_DP_BOARD_WORDS; i++)
		words[i] = atomic_load_explicit(&b->words[i], memory_order_relaxed);
	for (size_t i = 0; i < APUS_DP_BOARD_MORE_WORDS; i++)
		words[APUS_DP_BOARD_WORDS + i] =
			more ? atomic_load_explicit(&more->words[i], memory_order_relaxed) : 0;
	memcpy(status_out, words, sizeof(words));
}

#endif
