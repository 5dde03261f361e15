/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The sequence numbers beyond a hole that a reader no longer needs. It lacks those in between.
 *
 * The ranges are sorted, and touch only if their states differ. A range carries the samples that
 * have come for its numbers, which are *held*. Its state says why the other numbers will not come.
 * A full set refuses a new range. The numbers then stay missing, and the reader requests them again.
 */
#ifndef APUS_DATAPLANE_READER_RANGES_H
#define APUS_DATAPLANE_READER_RANGES_H

#include "base/guid.h"
#include "dataplane/reader/window/free_list.h"

/** Bounds the time of a search. 16 MiB of held datagrams have this many holes at 20 % loss. */
#define APUS_DP_RANGES_MAX 2048

/** The first member of the caller's record of a held sample. */
struct apus_dp_held_link {
	struct apus_dp_held_link *next;
	apus_seq seq;
};

enum apus_dp_range_state {
	APUS_DP_RANGE_HELD,       /* it has no other numbers, and so joins a range of any state */
	APUS_DP_RANGE_IRRELEVANT, /* they are not meant for the reader */
	APUS_DP_RANGE_UNKNOWN, /* they may be lost: they break a coherent set, but do not count */
	APUS_DP_RANGE_LOST,
};

struct apus_dp_range {
	struct apus_dp_range *next;
	apus_seq first, end;
	struct apus_dp_held_link *held_first,
		*held_last; /* the last is valid if there is a first */
	enum apus_dp_range_state state;
};

/** What the sets of one reader share. */
struct apus_dp_range_pool {
	struct apus_dp_free_list ranges;
	void (*drop)(struct apus_dp_range_pool *pool, struct apus_dp_held_link *held);
};

/** Empty when all but `pool` is zero. */
struct apus_dp_ranges {
	struct apus_dp_range *first;
	struct apus_dp_range *top, *recent; /* may be NULL; searches begin here if they can */
	uint32_t count, held_count;
	struct apus_dp_range_pool *pool;
};

/** Returns the range that has this number, or NULL. */
struct apus_dp_range *apus_dp_ranges_find(const struct apus_dp_ranges *set, apus_seq seq);
/** Adds the numbers of [first, end) that the set lacks. Returns false if some do not fit. `held` is
 *  NULL, or the sample of a single new number. */
bool apus_dp_ranges_add(struct apus_dp_ranges *set, apus_seq first, apus_seq end,
			enum apus_dp_range_state state, struct apus_dp_held_link *held);
/** Removes the ranges that begin in [first, end), and drops their samples. */
void apus_dp_ranges_remove(struct apus_dp_ranges *set, apus_seq first, apus_seq end);
/** Removes the first range up to its first held sample. Returns the number behind what is removed. */
apus_seq apus_dp_ranges_skip(struct apus_dp_ranges *set);
/** Removes the lowest number, which is held, and returns its sample. */
struct apus_dp_held_link *apus_dp_ranges_take(struct apus_dp_ranges *set);

#endif
