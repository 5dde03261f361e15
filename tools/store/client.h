/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A durable reader, as the store sees it. values.c chooses the rows for an ordinary reader, and log.c
 * those for a request. Both get them in order from walk.c. added.c keeps what a reader has added to its
 * watch list. courier.c sends the rows. An ordinary reader that asks for holes is a second client meanwhile.
 */
#ifndef APUS_TOOLS_STORE_CLIENT_H
#define APUS_TOOLS_STORE_CLIENT_H

#include "tools/store/feed.h"

#define ADDED_WHY_BYTES 256

enum phase {
	IDLE,
	SEARCHING, /* for a first row that is worth a feed */
	MATCHING,
	SETTLING,
	SENDING,
	DRAINING,
};

/** One pass over the shelves, for an ordinary reader. Times are monotonic. */
struct round {
	int64_t after_id, last_id;
	int64_t from_ns, to_ns; /**< it serves the departures in between; from_ns 0: all */
	bool repeats;           /**< instead, it serves the current values of the client's `keys` */
	bool is_whole;          /**< it serves the rows of live writers too */
};

/** The rows of an origin that were stored late, and are sent ahead of their ids. */
struct detour {
	struct apus_guid origin;
	struct span span; /**< what is left of it; first_seq 0: there is no detour */
};

struct client {
	struct client *next;
	struct store *store;
	struct apus_guid guid;
	struct stream stream;      /**< its names and partitions */
	struct apus_qos requested; /**< borrows the partitions of `stream` */
	int64_t joined_ns;
	bool takes_identities, resumes;
	bool repairs; /**< it resumes only the streams that it names */
	bool left;    /**< under the tap's lock, like the rest of this group */
	bool has_announced;
	struct apus_feed_request *announced;
	struct added *added; /**< to its watch list, since `keys` were taken */
	size_t added_bytes;
	uint64_t additions;
	bool wants_all; /**< it has asked whether it has been served */
	int served;     /**< the answer */

	/* The rest is the main thread's. */
	int64_t due_ns, due_id; /**< the next round, and the row behind which it starts */
	bool is_urgent;         /**< later news does not put that round off */
	struct round round;
	struct added *keys;  /**< whose values it is owed, */
	int64_t keys_due_ns; /**< from then on */
	enum phase phase;
	int64_t phase_end_ns;
	const struct shelf *shelf; /**< of the feed */
	struct feed feed;
	bool is_notice, is_answered, has_warned;
	bool is_asking, has_had_all; /**< `wants_all` has been seen, and a whole round has begun */
	bool must_restart;           /**< the feed has passed a hole that is filled now */
	bool has_jumped;             /**< the feed has a row behind a hole */
	struct heard heard;          /**< as the feed has sent it */

	/* walk.c */
	int64_t after_id;
	void *cursors; /**< a tsearch() tree */
	struct cursor *recent;
	struct detour detour;
	bool is_held; /**< the next row waits for earlier ones */

	/* log.c */
	struct apus_feed_request *request;
	bool has_sought;
	bool owes_end;      /**< APUS_FEED_CAUGHT_UP is due */
	int64_t removed_id; /**< of the file, when the reader was last told */
};

/** True if the reader's QoS matches the shelf's. A reader of another type never matches, but a program
 *  such as `apus sub` learns the type from the feed's announcement and comes back with the right one. */
bool client_suits(const struct client *c, const struct shelf *shelf);

/** How far a feed has got in the log of an origin. */
struct cursor {
	struct apus_guid origin;
	int64_t seq;
	bool has_begun;   /**< the origins that precede it have been sent */
	bool was_standby; /**< the last row had ROW_STANDBY */
};

/** Queues a row if the reader is owed it. Returns false to end the step in front of that row. */
typedef bool walk_fn(struct client *c, const struct shelf *shelf, const struct row *row,
		     const struct cursor *cursor);
/** Offers a step of the rows up to `last_id`. Returns true if no row follows. */
bool walk_step(struct client *c, int64_t last_id, walk_fn *offer);
/** The first shelf from this one on that the client reads, and that has rows above `after_id`; or NULL. */
const struct shelf *walk_shelf_from(const struct client *c, const struct shelf *shelf,
				    int64_t after_id);
/** Finds or adds a cursor. Without memory it fails the outbox, and returns NULL. */
struct cursor *walk_cursor(struct client *c, const struct apus_guid *origin);
/** Forgets the cursors, and goes on behind a row. */
void walk_reset(struct client *c, int64_t after_id);
/** The last number of an origin that the request names; 0 or, for a repair, INT64_MAX if it names none. */
int64_t walk_requested(const struct client *c, const struct apus_guid *origin);

/** Keeps the keys that a reader's announcement adds, if it is new. Under the tap's lock. */
void added_note(struct client *c, const struct apus_endpoint_info *reader);
/** Moves the added keys to c->keys, unless that has some. Returns false if there are none. */
bool added_take(struct client *c);
/** Prepares added_selects() for c->keys and c->shelf. Returns NULL, or what is wrong, which may be in `why`. */
const char *added_compile(struct client *c, char why[ADDED_WHY_BYTES]);
bool added_selects(const struct added *keys, const struct apus_raw_sample *sample);
/** Frees a list, and sets it to NULL. */
void added_free(struct added **keys);

/** Each queues a step in the empty outbox. Returns true if nothing follows that. */
bool values_fill(struct client *c);
bool log_fill(struct client *c);

#endif
