/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A durable reader, as the store sees it. values.c chooses the rows for an ordinary reader, and log.c
 * those for a reader that resumes. added.c keeps what a reader has added to its watch list. courier.c
 * sends the rows through a feed (<apus/store.h>).
 */
#ifndef APUS_TOOLS_STORE_CLIENT_H
#define APUS_TOOLS_STORE_CLIENT_H

#include "tools/store/store.h"

/** One step for one reader reads at most so much, and then commits and other readers have their turn. */
#define STEP_ROWS  1024
#define STEP_BYTES ((size_t)1 << 20)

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
};

struct client {
	struct client *next;
	struct store *store;
	struct apus_guid guid;
	struct stream stream;      /**< its names and partitions */
	struct apus_qos requested; /**< borrows the partitions of `stream` */
	int64_t joined_ns;
	bool takes_identities, resumes;
	bool left; /**< under the tap's lock, like the next five */
	bool has_announced;
	struct apus_feed_request *announced;
	struct added *added; /**< to its watch list, since `keys` were taken */
	size_t added_bytes;
	uint64_t additions;

	/* The rest is the main thread's. */
	int64_t due_ns, due_id; /**< the next round, and the row behind which it starts */
	bool is_urgent;         /**< later news does not put that round off */
	struct round round;
	struct added *keys;  /**< whose values it is owed, */
	int64_t keys_due_ns; /**< from then on */
	enum phase phase;
	int64_t phase_end_ns, progress_ns;
	const struct shelf *shelf; /**< of the feed */
	struct apus_writer *feed;
	bool is_notice, is_answered, has_warned;
	struct queue outbox; /**< the detail is an enum apus_feed_tag */
	int64_t after_id;
	uint32_t step_rows;
	struct heard heard; /**< as the feed has sent it */

	/* log.c */
	struct apus_feed_request *request;
	bool has_sought;
	bool owes_end;      /**< APUS_FEED_CAUGHT_UP is due */
	int64_t removed_id; /**< of the file, when the reader was last told */
};

/** True if the reader's QoS matches the shelf's. The name of the type may differ. */
bool client_suits(const struct client *c, const struct shelf *shelf);
/** Queues a note; see enum apus_feed_tag. */
void client_note(struct client *c, unsigned tag, struct apus_sample_identity id, int64_t time_ns);
/** Moves behind a row. Returns false when the step is over. */
bool client_pass(struct client *c, const struct row *row);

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
