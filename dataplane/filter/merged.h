/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The programs of up to 64 filters, merged into one that runs them side by side.
 *
 * A set of filters is a word. A *stage* has at most one test of each filter, all of one kind and on one
 * field, and one look-up gives the set whose tests hold. Its *edges* move the filters on to later stages.
 * The cost therefore follows the number of different forms of filters, and not the number of filters.
 *
 * A merged program is immutable. control/filter/merge.c makes it.
 */
#ifndef APUS_DATAPLANE_FILTER_MERGED_H
#define APUS_DATAPLANE_FILTER_MERGED_H

#include "dataplane/filter/predicate_program.h"

enum {
	APUS_DP_STAGES_MAX = 64,
	/* The other targets of edges. */
	APUS_DP_MERGED_PASS = APUS_DP_STAGES_MAX,
	APUS_DP_MERGED_UNDECIDED,
	APUS_DP_MERGED_TARGETS
};

/** A pattern in a stage has fewer characters. */
#define APUS_DP_PATTERN_STATES 64

enum apus_dp_stage_kind : uint8_t {
	APUS_DP_STAGE_NUMBER,  /* intervals of ordered keys */
	APUS_DP_STAGE_ORDER,   /* intervals of apus_dp_text_key() */
	APUS_DP_STAGE_TEXT,    /* texts, by their hashes */
	APUS_DP_STAGE_PATTERN, /* an automaton */
	APUS_DP_STAGE_SAME,    /* one test without constants, which all its filters have */
};

/** The filters that go to a target, by the result of their tests. */
struct apus_dp_edge {
	uint64_t if_true, if_false, if_absent;
	uint32_t target;
};

/** The filters whose tests hold from a key up to the next row, or for a text. */
struct apus_dp_stage_row {
	uint64_t key, set;
	const char *text;
	size_t text_bytes;
};

/** State n of the automaton has the patterns of which n characters have matched. */
struct apus_dp_pattern_state {
	uint64_t ends;          /* they have no more characters */
	uint64_t stays[2];      /* a wildcard takes any character but a slash; a slash */
	uint64_t advances[256]; /* by character */
};

struct apus_dp_stage {
	enum apus_dp_stage_kind kind;
	uint32_t edge_count;
	uint32_t count;       /* of rows or states */
	uint64_t starts;      /* the filters whose first test is here */
	uint64_t needs_ascii; /* those whose patterns count characters; the automaton has bytes */
	struct apus_dp_test test; /* one of its tests, with the locator's slots as fields */
	struct apus_dp_edge *edges;
	struct apus_dp_stage_row *rows; /* by key; the first key is 0 */
	struct apus_dp_pattern_state *states;
};

struct apus_dp_merged {
	struct apus_dp_predicate *locator;
	uint64_t filters; /* those that start at a stage */
	uint32_t stage_count;
	struct apus_dp_stage stages[APUS_DP_STAGES_MAX];
};

/** A key that orders every text correctly against the texts of fewer than eight bytes. */
static inline uint64_t apus_dp_text_key(const void *text, size_t bytes)
{
	uint64_t key = 0;

	for (size_t i = 0; i < bytes && i < 8; i++)
		key |= (uint64_t)((const uint8_t *)text)[i] << (56 - 8 * i);
	return key;
}

/** False for up to two filters, which are quicker to evaluate one by one. */
static inline bool apus_dp_merging_pays(uint64_t set)
{
	set &= set - 1;
	return set & (set - 1);
}

/** Runs the filters of *set, whose index terms must hold. Returns those that pass, and leaves those in
 *  *set that the caller has to evaluate. Does not allocate; any thread. */
uint64_t apus_dp_merged_run(const struct apus_dp_merged *merged, const uint8_t *payload,
			    size_t payload_bytes, uint64_t *set);

#endif
