/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which changes of a stored writer or a stream the recorder has had. Such a change can come from its writer,
 * from each store, and again after a store's restart. The caller serialises all calls.
 */
#ifndef APUS_TOOLS_CAPTURE_ORIGINS_H
#define APUS_TOOLS_CAPTURE_ORIGINS_H

#include <apus/participant.h>

#include "base/shared/ranges.h"

struct recorded_origin {
	struct apus_guid guid;
	struct source *channel; /**< a stream is recorded under it, and `missed` counts for it */
	const struct source *sender; /**< of the highest change */
	int64_t last_seq;
	uint32_t user_count; /**< sources that point to it */
	uint64_t missed;     /**< the changes in the gaps that are losses */
	struct apus_ranges had, lost;
};

/** Finds or adds an origin in a tsearch() tree. NULL without memory. */
struct recorded_origin *origins_find(void **tree, const struct apus_guid *guid);
/** Notes a change above last_seq. is_loss: the numbers that it skips count as missed. */
void origin_advance(struct recorded_origin *origin, int64_t seq, bool is_loss);
/** Notes an earlier change. Returns false if the recorder has had it. */
bool origin_fill(struct recorded_origin *origin, int64_t seq);
/** Removes and frees an origin. */
void origins_remove(void **tree, struct recorded_origin *origin);
void origins_free(void *tree);

#endif
