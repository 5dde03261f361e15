/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A set of sequence numbers, as sorted ranges that neither overlap nor touch. Stores, readers and the
 * recorder use it to say what they have of a writer or a stream.
 *
 * The number of ranges is bounded. At the bound, or without memory, a set keeps fewer numbers than it should,
 * and never more. Its owner then gets a sample again, but does not skip one.
 *
 * Numbers run from 1 to INT64_MAX - 1, and the calls ignore all others. The module is a header without
 * dependencies, because the library and the commands share it. The caller serialises the calls on one set.
 */
#ifndef APUS_BASE_RANGES_H
#define APUS_BASE_RANGES_H

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

/** The bound of a set whose `limit` is 0. */
#define APUS_RANGES_LIMIT 65536

/** Both ends belong to the range. A result with `first` 0 means that there is no such range. */
struct apus_range {
	int64_t first, last;
};

/** All zero: an empty set that grows. With `capacity` equal to `limit`, `at` may be the caller's array. */
struct apus_ranges {
	struct apus_range *at;
	uint32_t count, capacity, limit;
};

/** Frees and empties a set that grows. */
static inline void apus_ranges_fini(struct apus_ranges *set)
{
	free(set->at);
	*set = (struct apus_ranges){.limit = set->limit};
}

/* ---- queries ---- */

/** The index of the first range that ends at or above `seq`, or `count`. */
static inline uint32_t apus_ranges_search(const struct apus_ranges *set, int64_t seq)
{
	uint32_t low = 0, high = set->count;

	while (low < high) {
		const uint32_t middle = low + (high - low) / 2;

		if (set->at[middle].last < seq)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/** The highest number, or 0. */
static inline int64_t apus_ranges_highest(const struct apus_ranges *set)
{
	return set->count ? set->at[set->count - 1].last : 0;
}

static inline bool apus_ranges_has(const struct apus_ranges *set, int64_t seq)
{
	const uint32_t i = apus_ranges_search(set, seq);

	return i < set->count && set->at[i].first <= seq;
}

/** The valid numbers from `first` to `last`. */
static inline struct apus_range apus_range_of(int64_t first, int64_t last)
{
	const struct apus_range r = {first < 1 ? 1 : first, last - (last == INT64_MAX)};

	return r.first <= r.last ? r : (struct apus_range){0};
}

/** The lowest range from `first` to `last` that the set lacks. */
static inline struct apus_range apus_ranges_gap(const struct apus_ranges *set, int64_t first,
						int64_t last)
{
	struct apus_range r = apus_range_of(first, last);
	uint32_t i = apus_ranges_search(set, r.first);

	if (i < set->count && set->at[i].first <= r.first)
		r.first = set->at[i++].last + 1;
	if (i < set->count && set->at[i].first <= r.last)
		r.last = set->at[i].first - 1;
	return apus_range_of(r.first, r.last);
}

/** How many numbers from `first` to `last` the set lacks. */
static inline int64_t apus_ranges_lacked(const struct apus_ranges *set, int64_t first, int64_t last)
{
	int64_t count = 0;

	for (struct apus_range r; (r = apus_ranges_gap(set, first, last)).first; first = r.last + 1)
		count += r.last - r.first + 1;
	return count;
}

/* ---- changes ---- */

/* Replaces the ranges from index `from` to just below `end` by `count` others, at most one more. */
static inline bool apus_ranges_splice(struct apus_ranges *set, uint32_t from, uint32_t end,
				      const struct apus_range *others, uint32_t count)
{
	const uint32_t total = set->count - (end - from) + count;

	if (total > set->capacity || !set->at) {
		const uint32_t limit = set->limit ? set->limit : APUS_RANGES_LIMIT;
		const uint32_t capacity = total < limit / 2 ? 2 * total + 1 : limit;
		struct apus_range *at =
			total <= limit ? reallocarray(set->at, capacity, sizeof(*at)) : NULL;

		if (!at)
			return false;
		set->at = at;
		set->capacity = capacity;
	}
	memmove(set->at + from + count, set->at + end, (set->count - end) * sizeof(*others));
	memcpy(set->at + from, others, count * sizeof(*others));
	set->count = total;
	return true;
}

/** Adds the numbers from `first` to `last`. Returns false, and changes nothing, if they do not fit. */
static inline bool apus_ranges_add(struct apus_ranges *set, int64_t first, int64_t last)
{
	struct apus_range r = apus_range_of(first, last);
	uint32_t from, end;

	if (!r.first)
		return true;
	if (set->count && r.first - 1 == apus_ranges_highest(set)) {
		set->at[set->count - 1].last = r.last;
		return true;
	}
	from = apus_ranges_search(set, r.first - 1);
	for (end = from; end < set->count && set->at[end].first - 1 <= r.last; end++) {
		r.first = set->at[end].first < r.first ? set->at[end].first : r.first;
		r.last = set->at[end].last > r.last ? set->at[end].last : r.last;
	}
	return apus_ranges_splice(set, from, end, &r, 1);
}

/** Removes the numbers from `first` to `last`. If that splits a range of a full set, the upper part goes
 *  too, and the call returns false. */
static inline bool apus_ranges_remove(struct apus_ranges *set, int64_t first, int64_t last)
{
	const struct apus_range r = apus_range_of(first, last);
	const uint32_t from = apus_ranges_search(set, r.first);
	uint32_t end = from, count = 0;
	struct apus_range rest[2] = {{0}};

	while (end < set->count && set->at[end].first <= r.last)
		end++;
	if (end == from)
		return true;
	if (set->at[from].first < r.first)
		rest[count++] = (struct apus_range){set->at[from].first, r.first - 1};
	if (set->at[end - 1].last > r.last)
		rest[count++] = (struct apus_range){r.last + 1, set->at[end - 1].last};
	if (apus_ranges_splice(set, from, end, rest, count))
		return true;
	set->at[from] = rest[0];
	return false;
}

/** Adds all numbers of another set. Returns false if some do not fit. */
static inline bool apus_ranges_merge(struct apus_ranges *set, const struct apus_ranges *other)
{
	bool fits = true;

	for (uint32_t i = 0; i < other->count; i++)
		fits &= apus_ranges_add(set, other->at[i].first, other->at[i].last);
	return fits;
}

#endif
