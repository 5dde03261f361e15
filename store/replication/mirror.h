/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Stores catch up from each other (docs/internals/stores.md).
 *
 * A store *asks* another by sending a summary of the numbers that it has of a place. The other sends the rows
 * that the summary lacks, says that it is done, and asks back. Both use a feed on the topic itself, so the
 * topic's permissions apply. The feed exists only while there is something to say.
 *
 * A store asks when it meets another, when an origin begins or ends, and when it finds or fills a hole.
 *
 * A summary has the spans and the settled numbers. The latter include what the store's own retention has removed,
 * so that it is not sent again. Beside the rows, an answer has:
 *
 * - The ranges that damage or retention has taken. The asking store tells its readers of those that it lacks too.
 *   A removal is a loss while that store has older blocks.
 * - At a first meeting, the settled ranges of KEEP_LAST origins. The asking store settles them once it has counted
 *   all rows of the answer. If it did not know such a range, it may have missed a dispose; see ended.c.
 * - A digest of each range of a stream that both hold: the sum of a hash of each number and sample. Each block has
 *   its span's running sum, so a digest costs two blocks for each span, however the stores have cut their blocks.
 */
#ifndef APUS_STORE_MIRROR_H
#define APUS_STORE_MIRROR_H

#include "store/store.h"

/** A note has its number in `seq`. Those of a summary name an origin, as does APUS_FEED_REMOVED. */
enum mirror_tag {
	MIRROR_BEGIN = APUS_FEED_PRIVATE, /**< of a summary; the number is 1 plus its flags */
	MIRROR_FIRST_LOGICAL_TIME,
	MIRROR_LAST_LOGICAL_TIME,
	MIRROR_DEPTH,
	MIRROR_FROM,
	MIRROR_TO,        /**< the sender has the numbers from MIRROR_FROM to this one */
	MIRROR_END,       /**< of the summary with this number */
	MIRROR_DONE,      /**< all rows for that summary have been sent */
	MIRROR_STORED,    /**< when the sender got the logged rows that follow, in microseconds */
	MIRROR_DIGEST_TO, /**< the next digest is of the numbers from MIRROR_FROM to this one */
	MIRROR_DIGEST,    /**< database_digest() */
	MIRROR_FORGOTTEN, /**< 1 plus the file's forgotten_ns, in microseconds */
	MIRROR_GONE, /**< the sender has lost or removed the numbers from MIRROR_FROM to this one */
	MIRROR_ANSWER,  /**< all rows that the summary with this number lacks follow */
	MIRROR_COUNT,   /**< 1 plus the number of those rows, behind them */
	MIRROR_SETTLED, /**< no other number from MIRROR_FROM to this one has a current value */
	MIRROR_CAUSE = APUS_FEED_HEARD + 1, /**< 1 plus the enum apus_feed_doubt of the next two */
	MIRROR_ACCEPTED,                    /**< the doubt's accepted_seq */
	MIRROR_DOUBT, /**< it concerns the numbers from MIRROR_FROM to this one */
	MIRROR_LARGE = APUS_FEED_CAUGHT_UP,    /**< this row follows at once */
	MIRROR_FIRST_HASH = APUS_FEED_STANDBY, /**< the origin's first_hash */
	MIRROR_FILLED = APUS_FEED_LACKS,       /**< origin_filled() */
	MIRROR_GAP = APUS_FEED_RESTORED,       /**< a restore has left a gap behind this origin */
	/** The sender has had that origin, and has no such gap. Number 2: it ran during the gap. */
	MIRROR_WITNESS = APUS_FEED_COVERED,
	MIRROR_ROW = APUS_FEED_VALUE, /**< plus its enum row_log and ROW_STANDBY */
	MIRROR_LOG = 3,
	MIRROR_DOUBTED = 4,    /**< added to MIRROR_ROW: the value may have ended; see ended.c */
	MIRROR_TOMBSTONE = 16, /**< added to MIRROR_ROW */
};

static_assert((int)MIRROR_DOUBT < APUS_FEED_REMOVED, "a summary uses that tag");

/** Notes that another store has appeared or left. Under the lock. */
void mirror_on_store(struct store *store, const struct apus_graph_event *event);
/** Has the other stores asked about a version. Readers get no logged row above `safe_id` meanwhile. */
void mirror_schedule(struct store *store, const struct topic_version *version, int64_t safe_id);
/** The same after damage, for all rows that the version lacks. */
void mirror_refetch(struct store *store, const struct topic_version *version);
/** Asks soon for all rows that the version lacks. Readers do not wait for that. */
void mirror_recheck(struct store *store, const struct topic_version *version);

struct mirror_state {
	unsigned peer_count;
	bool is_behind; /**< another store has yet to complete its first answer, or the one after damage */
};

struct mirror_state mirror_state(struct store *store);
/** How many running stores may keep a version, with this one. */
int64_t mirror_store_count(struct store *store, const struct topic_version *version);
/** The lowest safe_id of a topic; INT64_MAX if no answer is awaited. */
int64_t mirror_safe_id(struct store *store, const char *topic);
/** True if another store has said that it has a row. This store then hears that row late. */
bool mirror_has(struct store *store, const struct topic_version *version, const struct row *row);
/** Takes a change of another store's feed, in the open transaction. Returns false for a row. */
bool mirror_take(struct store *store, const struct source *source,
		 const struct apus_raw_sample *note, unsigned tag);
/** Advances all exchanges without blocking. Returns when it is due again. */
int64_t mirror_poll(struct store *store);
/** Deletes the feeds and forgets the stores, once the tap has stopped. */
void mirror_fini(struct store *store);

#endif
