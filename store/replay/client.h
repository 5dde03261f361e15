/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A durable reader, as the store sees it. values.c chooses the rows for an ordinary reader, and log.c
 * those for a request. Both get them in order from walk.c. added.c keeps what a reader has added to its
 * watch list. scheduler.c sends the rows. An ordinary reader that asks for holes is a second client meanwhile.
 *
 * received.c knows what the reader has, and versions.c which versions it can read. reports.c tells the reader
 * of rows that it does not get, or gets out of order, and doubts.c of those that the store cannot vouch for.
 * unsent.c names the changes that were removed before it got them.
 * siblings.c serves an instance whose writers have different partitions or durabilities.
 */
#ifndef APUS_STORE_CLIENT_H
#define APUS_STORE_CLIENT_H

#include "base/shared/ranges.h"
#include "store/feed.h"

#define ADDED_WHY_BYTES 256

enum phase {
	IDLE,
	PROBING,   /* whether the reader matches a type */
	SEARCHING, /* for a first row that is worth a feed */
	MATCHING,
	SETTLING,
	SENDING,
	DRAINING,
};

/** One pass over the versions, for an ordinary reader. Times are monotonic. */
struct round {
	int64_t after_id, last_id;
	int64_t from_ns, to_ns; /**< it serves the departures in between; from_ns 0: all */
	bool repeats;           /**< instead, it serves the current values of the client's `keys` */
	bool is_whole;          /**< it serves the rows of live writers too */
	int64_t last_version_id; /**< later versions are not part of it */
};

/** The rows of an origin that were stored late, and are sent ahead of their ids. */
struct detour {
	struct apus_guid origin;
	struct span span; /**< what is left of it; first_seq 0: there is no detour */
};

/** reorder.c's. */
struct reorder {
	struct out_of_order first; /**< the earliest that lies ahead, */
	int64_t known_id;          /**< as of this out_of_order_id of the file */
	struct strand *strands;    /**< by their first logical times */
	size_t done, count;        /**< those below `done` have no rows left */
	size_t lookups;            /**< since they were listed */
	int64_t listed_id;         /**< the file's last row when the strands were listed */
	int64_t widened_id;        /**< the row of the last reorder_widen_detour() */
};

#define SUCCESSORS_MAX 16

/** An origin of which the reader has or may have samples. Those of earlier origins are then out of order. */
struct successor {
	struct apus_guid origin;
	int64_t since; /**< its first logical time; 0: there is none */
};

/** In one feed. The reader looks at all its instances for each. */
#define REPLACEMENTS_MAX 64

/** Values that the reader has, and that have replaced another writer's; see APUS_FEED_REPLACES. */
struct replacement {
	struct apus_sample_identity first, heard;
	int64_t last_seq;
};

struct client {
	struct client *next;
	struct store *store;
	struct apus_guid guid;
	struct publication publication; /**< its names and partitions */
	struct apus_qos requested;      /**< borrows the partitions of `publication` */
	int64_t joined_ns;
	int64_t moved_wall_ns; /**< when it came from other partitions; 0: it did not */
	bool takes_identities, resumes;
	bool keeps_all; /**< it is owed every logged row, of each version that it matches */
	bool has_type;  /**< it announces a TypeObject, or a ROS hash that it insists on */
	bool repairs;   /**< it resumes only streams */
	bool left;      /**< under the tap's lock, like the rest of this group */
	bool has_announced;
	struct apus_feed_request *announced;
	struct added *added; /**< to its watch list, since `keys` were taken */
	size_t added_bytes;
	uint64_t additions;
	bool wants_all; /**< it has asked whether it has been served */
	int served;     /**< the answer */

	/* The rest is the main thread's. */
	int64_t due_ns, due_id; /**< the next round, and the row behind which it starts */
	bool has_met_outdated; /**< a live writer may have sent it a logged row behind a newer one */
	bool is_urgent;        /**< later news does not put that round off */
	struct round round;
	struct added *keys;  /**< whose values it is owed, */
	int64_t keys_due_ns; /**< from then on */
	enum phase phase;
	int64_t phase_end_ns;
	const struct topic_version *version; /**< of the feed */
	struct feed feed;
	bool is_notice, is_answered, has_warned;
	bool is_asking, has_had_all; /**< `wants_all` has been seen, and a whole round has begun */
	int64_t whole_version_id;    /**< the last version of that round */
	bool must_restart;           /**< the feed has passed a hole that is filled now */
	bool has_jumped;             /**< the feed has a row behind a hole */
	struct heard heard;          /**< as the feed has sent it */

	/* values.c */
	struct replacement replacements[REPLACEMENTS_MAX];
	uint32_t replacement_count, tombstone_count;
	int64_t tombstone_id; /**< the last that it has been offered */

	/* received.c */
	void *received;          /**< a tsearch() tree */
	int64_t received_due_ns; /**< the end of the wait for the reader's answer; 0: there is none */
	bool has_asked;          /**< through this feed */
	int64_t answered_wall_ns; /**< 0: it did not answer in time */
	bool was_asked;           /**< it takes identities, and some feed has asked what it has */

	/* versions.c */
	struct verdict *verdicts;

	/* siblings.c */
	unsigned place_count; /**< that it matches; a place with several versions may count again */

	/* reports.c */
	struct apus_feed_range skipped; /**< that is yet to be reported; first 0: none */
	unsigned skipped_tag;
	uint64_t
		checked_damages; /**< 1 plus the file's count when the next field was set; 0: never */
	/** The lowest last logical time of the unreported origins with rows that both the store and the reader lack. */
	int64_t missing_logical_time;
	struct successor successors[SUCCESSORS_MAX]; /**< the latest that it has, and live ones */
	struct apus_feed_range
		unknown;    /**< its latest origin that the store lacks; first 0: none */
	struct origin sent; /**< whose rows it has been sent last; heard_seq 0: none */
	uint32_t surveys;   /**< counts the calls of reports_begin() */

	/* doubts.c: a bit for each cause */
	unsigned owed_doubts, told_doubts;
	int64_t doubts_due_ns; /**< from then on, it is told of those causes again */

	/* walk.c */
	int64_t after_id;
	int64_t scanned_id;  /**< the cursors list the late values up to this row */
	int64_t ahead_id;    /**< the highest id of a row that was sent ahead of its turn */
	struct cursor *owed; /**< its late values below `owed_seq` are next; may be NULL */
	int64_t owed_seq;
	void *cursors; /**< a tsearch() tree */
	struct cursor *recent;
	struct detour detour;
	struct reorder reorder;
	bool is_held; /**< the next row waits for earlier ones */

	/* log.c */
	struct apus_feed_request *request;
	bool has_sought;
	bool has_logs;          /**< its topic has a KEEP_ALL origin */
	int64_t late_due_ns;    /**< of passed_check(); 0: it is not due */
	bool has_told_progress; /**< of a KEEP_LAST origin, since the last replay */
	bool owes_end;          /**< APUS_FEED_CAUGHT_UP is due */
	int64_t reported_id;    /**< reports_end() has covered the origins that end up to here */
	int64_t held_time_ns; /**< the latest source time that the reader had at the feed's start */
	int64_t removed_time_ns; /**< the latest source time of a removed row that it lacks */
	int64_t removed_rows, forgotten_rows; /**< of the file, when the reader was last told */
};

/** True if the reader's QoS matches the version's. A reader of another type never matches, but a program
 *  such as `apus sub` learns the type from the feed's announcement and comes back with the right one. */
bool client_suits(const struct client *c, const struct topic_version *version);

/** The values of an origin that were stored after one with a higher number. */
struct late_values {
	struct late_value {
		int64_t seq, id;
	} * at;
	size_t count, capacity;
	bool is_sorted;      /**< the lowest number is last */
	int64_t highest_seq; /**< of all values up to the client's `scanned_id` */
};

/** How far a feed has got in the log of an origin. */
struct cursor {
	struct apus_guid origin;
	int64_t seq;
	int64_t missing_seq; /**< the highest that the feed has reported as missing */
	int64_t sound_seq;   /**< no value up to here is missing, */
	uint64_t damages;    /**< as of this count of the file */
	bool has_begun;      /**< the origins that precede it have been sent */
	bool has_passed_gap; /**< reports.c has looked for a restore's gap in front of it */
	uint32_t survey;     /**< the last in which reports.c has checked the origin's order */
	struct apus_range covered; /**< see APUS_FEED_COVERED */
	int64_t value_seq;         /**< of the last value that a resuming reader was offered */
	struct late_values late;
	unsigned told_doubts;     /**< a bit for each cause */
	uint64_t doubts_revision; /**< the file's, when no doubt was left to tell */
	int64_t marks[4];         /**< passed.c's */
};

/** A reader takes no number twice or out of order, so an instance's last row carries a dispose that cannot follow
 *  it. */
static inline void row_join_dispose(struct row *row)
{
	row->sample.kind |= APUS_DISPOSE;
	row->flags |= ROW_TOMBSTONE;
}

/** Queues a row if the reader is owed it. Returns false to end the step in front of that row. */
typedef bool walk_fn(struct client *c, const struct topic_version *version, const struct row *row,
		     const struct cursor *cursor);
/** Offers a step of the rows up to `last_id`. Returns true if no row follows. */
bool walk_step(struct client *c, int64_t last_id, walk_fn *offer);
/** The first version from this one on that the client reads, and that has rows above `after_id`; or NULL. */
const struct topic_version *
walk_version_from(const struct client *c, const struct topic_version *version, int64_t after_id);
/** Finds or adds a cursor. Without memory it fails the outbox, and returns NULL. */
struct cursor *walk_cursor(struct client *c, const struct apus_guid *origin);
/** True if the cursor of a row's origin has reached that row. */
bool walk_has_passed(struct client *c, const struct row *row);
/** Forgets the cursors, and goes on behind a row. */
void walk_reset(struct client *c, int64_t after_id);

/** Sets c->detour to the first span of an origin below `end_seq` that the walk has yet to reach, if there is one. */
bool walk_begin_detour(struct client *c, const struct origin *origin, int64_t end_seq);

/** Does so for the earliest origin that precedes `later`, and has rows behind the walk's next one. */
bool reorder_find_predecessor(struct client *c, const struct origin *later, const struct row *next);
/** Sets c->detour and returns true if rows with higher ids are to precede the walk's next row. */
bool reorder_begin_detour(struct client *c, const struct row *next);
/** Replaces a detour for one origin, because the rows of others may lie between its own. */
void reorder_widen_detour(struct client *c, const struct row *next);
void reorder_reset(struct client *c);

/** The number of an origin up to which the reader wants no row. */
int64_t walk_requested(const struct client *c, const struct apus_guid *origin);
/** Asks the reader what it has, through the feed. Returns false while the answer is awaited. */
bool received_update(struct client *c);
bool received_has(const struct client *c, const struct apus_guid *origin, int64_t seq);
/** True if no change of `earlier` has displaced a value of `origin` at the reader. */
bool received_came_after(const struct client *c, const struct apus_guid *origin,
			 const struct apus_guid *earlier);
/** Visits the first range of each origin that the reader has. */
void received_visit(struct client *c,
		    void (*visit)(struct client *c, const struct apus_feed_range *range));
/** True if a repair covers every stream, and not only those that the reader has begun. */
bool received_wants_all_streams(const struct client *c);
void received_free(struct client *c);

/** A version whose type has yet to be compared with the reader's, or NULL. */
const struct topic_version *versions_unknown(const struct client *c);
/** Compares that type, with c->feed. Returns 0, APUS_EAGAIN while the reader's type is awaited, or an error. */
int versions_probe(struct client *c);
/** True if the reader matches the version's QoS and, as far as is known, its type. */
bool versions_fit(const struct client *c, const struct topic_version *version);
/** True if a round of an ordinary reader has a feed for this version. */
bool versions_has_feed(const struct client *c, const struct topic_version *version);
/** True for a version of the reader's topic and partitions. */
bool versions_concern(const struct client *c, const struct topic_version *version);
void versions_free(struct client *c);

/** Sets c->place_count. */
void siblings_count_places(struct client *c);
/** Hides or amends a row as the reader's other places demand, or tells the reader of a doubt. */
void siblings_apply(struct client *c, const struct topic_version *version, struct row *row);

/** Finds the successors, once received_update() is done. */
void reports_begin(struct client *c);
/** Queues the notes that precede a row. Returns false if the reader is not to get the row. */
bool reports_row(struct client *c, const struct topic_version *version, const struct row *row);
/** The reader of a round has got that row or is not owed it, and no later round need offer it. */
void reports_cover(struct client *c, const struct row *row);
/** Queues the notes that say where the history of a round begins. */
void reports_horizon(struct client *c);
/** Queues notes for the rows that retention has removed in front of a round, since its last step. */
void reports_removals(struct client *c);
/** Ends a step. */
void reports_flush(struct client *c);
/** Queues the notes that follow the last row, for the origins with rows above `after_id`. Returns false
 *  while other stores may yet supply missing rows. */
bool reports_end(struct client *c, int64_t after_id);

/** Queues a note for the latest removal of each origin that has had rows above `after_id`. */
void unsent_tell(struct client *c, int64_t after_id);
/** Queues a note for each origin that the feed of a round has served to its end. */
void unsent_end_round(struct client *c);

/** Returns true if the reader is owed a note of the versions' new doubts. */
bool doubts_take_news(struct client *c);
/** Queues the note that the reader is owed, if any. */
void doubts_flush(struct client *c);
/** Queues a note of one cause, unless the reader has had one. */
void doubts_tell(struct client *c, enum apus_feed_doubt cause);
/** As doubts_flush(), after a look at the doubts of a row, or of the live writers and the other versions. */
void doubts_check_row(struct client *c, const struct topic_version *version, const struct row *row);
void doubts_check_writers(struct client *c);
/** The same for the logs ahead of a new KEEP_ALL reader, and for the values of its earlier runs. */
void doubts_check_start(struct client *c);

/** Puts a number into the position of a resuming reader, under a GUID that no origin has. */
void passed_mark(struct client *c, struct apus_sample_identity mark);
/** Queues marks in front of a value, if the reader passes over numbers that the store has never had. */
void passed_note(struct client *c, const struct topic_version *version,
		 struct apus_sample_identity value);
/** Tells the reader if the store has values for numbers that it has passed, here or at another store. */
void passed_check(struct client *c, const struct origin *origin);

/** Keeps the keys that a reader's announcement adds, if it is new. Under the tap's lock. */
void added_note(struct client *c, const struct apus_endpoint_info *reader);
/** Moves the added keys to c->keys, unless that has some. Returns false if there are none. */
bool added_take(struct client *c);
/** Prepares added_selects() for c->keys and c->version. Returns NULL, or what is wrong, which may be in `why`. */
const char *added_compile(struct client *c, char why[ADDED_WHY_BYTES]);
bool added_selects(const struct added *keys, const struct apus_raw_sample *sample);
/** Frees a list, and sets it to NULL. */
void added_free(struct added **keys);

/** Each queues a step in the empty outbox. Returns true if nothing follows that. */
bool values_fill(struct client *c);
bool log_fill(struct client *c);

#endif
