/* SPDX-License-Identifier: Apache-2.0 */
/* A feed (<apus/store.h>) for the rows of a version, and what waits for room in it. */
#ifndef APUS_STORE_FEED_H
#define APUS_STORE_FEED_H

#include "store/store.h"

/** One step for one reader reads about so much, and then commits have their turn. */
#define STEP_ROWS  1024
#define STEP_BYTES ((size_t)1 << 20)
/** Steps for one reader, before the next has its turn. */
#define STEPS_MAX 4
/** A feed that has not matched by then is deleted. */
#define MATCH_NS (5000 * NS_PER_MS)

struct feed {
	struct apus_writer *writer; /**< NULL: none */
	struct queue outbox;        /**< the detail is an enum apus_feed_tag */
	bool is_unfiltered;         /**< set it before feed_open() */
	int64_t progress_ns;        /**< monotonic */
};

/** Creates the writer, which has the version's lifespan if it `expires`. Returns 0 or an error of Apus. */
int feed_open(struct feed *feed, struct store *store, const struct topic_version *version,
	      const struct apus_guid *reader, bool expires);
/** Deletes the writer, if any, and what waits. */
void feed_close(struct feed *feed);
void feed_note(struct feed *feed, unsigned tag, struct apus_sample_identity id, int64_t time_ns);
/** Returns 0 if the outbox is empty, APUS_EAGAIN while the writer is full, or why a change was dropped. */
int feed_flush(struct feed *feed);
/** True if it has matched again. The second match lacks what the first had not delivered. */
bool feed_is_interrupted(const struct feed *feed);
/** When to poll a feed that waits; ever more rarely while nothing moves. */
int64_t feed_soon(const struct feed *feed);

#endif
