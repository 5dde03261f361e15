/* SPDX-License-Identifier: Apache-2.0 */
/* What a store has of a place, as another store learns it; see mirror.h. */
#ifndef APUS_TOOLS_STORE_SUMMARY_H
#define APUS_TOOLS_STORE_SUMMARY_H

#include "tools/store/feed.h"

/** All zero: empty. Free `ranges`. */
struct summary {
	struct summary_range *ranges;
	size_t count, capacity;
	int64_t from_seq; /* of the range that is arriving */
};

/** Queues the notes about the origins of a shelf's place. */
void summary_send(struct database *d, const struct shelf *shelf, struct feed *feed);
/** Takes such a note, in the open transaction. */
void summary_take(struct summary *summary, struct database *d, const struct shelf *shelf,
		  const struct apus_raw_sample *note, unsigned tag);
/** Sorts a complete summary. Returns a row id in front of the rows above `after_id` that it lacks. */
int64_t summary_find_start(struct summary *summary, struct database *d, const struct shelf *shelf,
			   int64_t after_id);
/** True if a sorted summary lacks a row. */
bool summary_lacks(const struct summary *summary, const struct row *row);

#endif
