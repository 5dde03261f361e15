/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The SQLite file of `apus store`. schema.c describes its tables, and docs/internals/stores.md its checksums.
 *
 * A *topic version* holds the samples that were written with one topic, type, set of partitions and QoS.
 * Versions that differ only in QoS share a *place*, which has the instances and the origins.
 * The *siblings* of a row are the latest rows of its instance in the other places of its topic.
 * An *origin* is a writer or a stream. A *row* is one stored change. The file has a table row for each
 * KEEP_LAST *value*, and packs the rows of a KEEP_ALL *log* into *blocks*.
 * A *tombstone* is an instance's latest row after its removal. It is no part of the history, and only keeps an older
 * value from returning.
 * A *doubt* is a range of an origin's numbers that may be out of order, or outdated.
 * After a complaint `failed` is set, and no call changes the file any more. One thread at a time.
 */
#ifndef APUS_STORE_DATABASE_H
#define APUS_STORE_DATABASE_H

#include <apus/ros_types.h>
#include <apus/store.h>

#include "base/shared/ranges.h"
#include "toolkit/capture/catalog.h"
#include "toolkit/capture/publication.h"

/** The schema version that this program writes. tests/store/data has a file of each version. */
#define DATABASE_VERSION 4

struct topic_version {
	struct topic_version *next; /**< versions are only ever added, at the end */
	int64_t id, place;
	int64_t last_id, last_value_id; /**< it has no later row, and no later value */
	int64_t gap_logical_time;       /* gaps.c */
	struct publication publication;
	char ros_hash[APUS_ROS_HASH_BYTES]; /**< what its writers announced, or "" */
	const struct apus_type *type;       /**< what its writers announced, or NULL */
	const struct apus_type *key_type;   /**< that `hasher` was made for */
	struct apus_key_hasher *hasher;
	struct topic_version *first_of_topic; /**< its `open` serves all versions of the topic */
	struct topic_version *next_of_topic;
	struct open_block *open; /* blocks.c */
	int64_t floor_id;        /* instances.c: the place has no logged row below it */
	bool has_warned_of_clocks, has_warned_of_arrival; /* order.c */
	int64_t missed_time_ns;                           /* health.c */
	unsigned new_doubts; /**< a bit for each cause, until the scheduler has seen it */
	/* places.c */
	int64_t compared_place; /* the next two flags refer to it */
	bool is_comparable, is_apart;
	bool is_in_filter;
};

/** How far the store had heard the other writers of an instance, the most recent writer first. */
struct heard {
	uint32_t count;
	struct apus_sample_identity writers[APUS_FEED_HEARD_MAX];
};

/** The changes of a KEEP_ALL writer form a log, which only retention shortens. */
enum row_log {
	ROW_VALUE = 0,
	ROW_LOGGED = 1,
	ROW_GAPLESS = 2, /**< the store has not left out the writer's previous change on purpose */
};

/** They share the column `kind` with the change's bits. */
enum row_flag {
	ROW_STANDBY = 8,   /**< another writer owned the instance; see row_hide() */
	ROW_LATE = 16,     /**< the instance had a newer row when this one came */
	ROW_RELEASED = 32, /**< its writer has unregistered the instance since */
	ROW_TOMBSTONE = 64,
	/* Release 0.5 also sets 128, which has no meaning any more. */
	ROW_HASHED = 256, /**< a tombstone of a dispose whose key is not known yet; see ended.c */
};

/** One stored change. */
struct row {
	int64_t id; /**< grows with each row */
	int64_t version;
	uint8_t instance[APUS_KEY_HASH_BYTES];
	/** Its key_hash is another hash under which the instance may be disposed of, or NULL. */
	struct apus_raw_sample sample;
	struct heard heard;
	enum row_log log;
	unsigned flags;
	bool is_out_of_order; /**< see reorder.c; only database_append() reads it */
	bool is_for_peer;     /**< a dispose that another store has yet to fetch; see ended.c */
	int64_t stored_ns;    /**< retention counts from then; a copy has the other store's time */
};

/** Moves a row to an instance of its writer's own, or back. There it has its own depth, and hides nothing. */
static inline void row_hide(struct row *row)
{
	row->flags ^= ROW_STANDBY;
	for (size_t i = 0; i < sizeof(row->instance); i++)
		row->instance[i] ^= row->sample.writer.bytes[i];
}

static inline bool same_guid(const struct apus_guid *a, const struct apus_guid *b)
{
	return memcmp(a, b, sizeof(*a)) == 0;
}

/** Adds a writer at the end, unless the list has it. Returns false if there is no room. */
static inline bool heard_append(struct heard *h, struct apus_sample_identity id)
{
	for (uint32_t i = 0; i < h->count; i++)
		if (same_guid(&h->writers[i].guid, &id.guid))
			return true;
	if (h->count == APUS_FEED_HEARD_MAX)
		return false;
	h->writers[h->count++] = id;
	return true;
}

/** The entry that makes room in a full list. A writer that has left goes before a live one, which can still send its
 *  old value to a reader. */
static inline uint32_t heard_spare(const struct heard *h,
				   bool (*has_left)(void *user, const struct apus_guid *writer),
				   void *user)
{
	uint32_t end = h->count;

	while (end > 0 && !has_left(user, &h->writers[end - 1].guid))
		end--;
	return (end ? end : h->count) - 1;
}

static inline void heard_extend(struct heard *h, const struct heard *more)
{
	for (uint32_t i = 0; i < more->count; i++)
		heard_append(h, more->writers[i]);
}

static inline void raise_to(int64_t *highest, int64_t value)
{
	if (value > *highest)
		*highest = value;
}

/** Consecutive numbers of an origin's log that the store has taken. Their rows have rising ids. */
struct span {
	int64_t first_seq, last_seq; /**< 0: there is no such span */
	int64_t first_id, last_id;
	/** Its rows count from first_position to below end_position, which reveals a missing block. */
	int64_t first_position, end_position;
	int64_t digest; /**< of a stream: the running sum of its rows' hashes */
};

/** What the file says of one origin of a place. */
struct origin {
	struct apus_guid guid;
	int64_t place;
	int64_t heard_seq;
	int64_t first_id, last_id;       /**< its rows lie between these; 0: it has had none */
	int64_t last_seq, last_time_ns;  /**< the highest of its rows */
	int64_t ended_ns;                /**< wall clock; 0: it was not seen to leave */
	int64_t removed_id, removed_seq; /**< the highest that retention has removed */
	/** The source time of its newest change that has gone, by retention or by --keep-disposed. */
	int64_t removed_time_ns;
	int64_t filled_seq; /**< the lowest value that some store has got after a higher one; 0: none */
	/** The logical time advances when a store first hears an origin. One origin precedes another if its
	 *  last logical time is below the other's first. Stores take the lowest of their values. */
	int64_t first_logical_time, last_logical_time;
	int64_t depth;          /**< of a KEEP_LAST origin */
	int64_t first_hash;     /**< of a stream's number 1; 0: not known */
	int64_t first_value_id; /**< 0: it has had no value */
};

/** Extends an origin's record to a row that the file has just got. */
static inline void origin_note_row(struct origin *edited, const struct row *row)
{
	edited->first_id = edited->first_id ? edited->first_id : row->id;
	if (!edited->first_value_id && row->log == ROW_VALUE)
		edited->first_value_id = row->id;
	edited->last_id = row->id;
	raise_to(&edited->last_seq, row->sample.seq);
	raise_to(&edited->last_time_ns, row->sample.source_time_ns);
}

/** Its filled_seq, or INT64_MAX. An origin that has lost rows to retention has a log, and none. */
static inline int64_t origin_filled(const struct origin *o)
{
	return o->filled_seq && !o->removed_id ? o->filled_seq : INT64_MAX;
}

/** Returns true if that number is now lower. */
static inline bool origin_note_filled(struct origin *edited, int64_t seq)
{
	const bool is_lower = !edited->removed_id && seq > 0 && seq < origin_filled(edited);

	edited->filled_seq = is_lower ? seq : edited->filled_seq;
	return is_lower;
}

struct retention {
	int64_t age_ns, disposed_ns; /**< APUS_INFINITE_NS: no limit */
	uint64_t bytes;              /**< 0: no limit */
	bool keeps_disposes;         /**< the latest disposes outlast `disposed_ns` */
};

/** The one row of the table `file`. Times are wall clock. */
struct file_record {
	int64_t id;           /**< random */
	int64_t revision;     /**< grows with each change of this row */
	int64_t indexed_id;   /**< the table `instances` reflects the blocks up to this one */
	int64_t met_ns;       /**< when the store was last in touch with another */
	int64_t forgotten_ns; /**< when a store got the newest dispose that it no longer has */
	int64_t is_open;      /**< a write-ahead log goes on from this state; see disk.c */
};

/** How far a pass over all checksums has got. All zero: at the start. */
struct audit {
	int64_t place, seq;
	struct apus_guid origin;
	int64_t value_id, last_id; /**< the pass leaves out later rows */
	bool has_done_logs;
};

/** tombstones.c's. */
struct tombstones {
	int64_t headroom_bytes
		[2]; /**< until the other tombstones, and the guards, are measured again */
	int64_t spares, period_end_ns;
	bool has_hashed; /**< the file may have a ROW_HASHED */
	bool has_warned;
};

/** doubts.c's. */
struct doubts {
	struct doubt *all, *unsaved; /**< NULL: there is none */
	void *tree;
	uint64_t revision; /**< grows with each change */
};

#define DATABASE_STATEMENTS 121

struct database {
	const char *path;
	char *real_path;
	struct sqlite3 *db;
	struct {
		const char *sql;
		struct sqlite3_stmt *prepared;
	} statements[DATABASE_STATEMENTS];
	int lock_fd;
	int64_t page_bytes;
	struct topic_version *versions;
	struct disk *disk;
	struct instances *instances;
	struct pending_values *pending; /* samples.c */
	struct key_filter *key_filter;  /* places.c */
	struct open_block *open_blocks;
	struct open_origins *origins;
	struct retention retention;
	struct tombstones tombstones;
	struct doubts doubts;
	struct file_record file;
	int64_t last_id;
	int64_t logical_time; /**< the highest so far; at least the microseconds of the wall clock then */
	int64_t removed_rows;   /**< from the logs, since the start */
	int64_t forgotten_rows; /**< disposes, since the start */
	int64_t lasting_room; /* so many lasting disposes may come before retention.c counts them */
	int64_t replayed_id;  /**< the lowest row that a replay has yet to send; 0: none runs */
	int64_t out_of_order_id; /**< no later row is out of order */
	int64_t amended_id;      /**< database_amended() changes no later row */
	int64_t ended_id;        /**< database_ends_instance() is false for all later rows */
	int64_t unindexed_bytes; /* of the blocks behind file.indexed_id */
	int64_t damaged_id; /**< a block or value that awaits database_drop_damage(); 0: none */
	uint64_t damages, wal_bytes;
	int64_t locked_since_ns; /* monotonic; 0: the last transaction could begin */
	_Atomic int64_t
		disk_call; /**< the number of the call that waits for the disk; 0: none does */
	int64_t disk_calls;
	bool has_warned, failed;
	bool is_corrupt; /**< the failure is one that database_repair() may fix */
};

/* ---- file.c ---- */

/** Opens, creates, upgrades or repairs the file, and drops its TRANSIENT data. It waits while another
 *  program has the write lock. database_close() is due in any case. */
bool database_open(struct database *d, const char *path, struct catalog *catalog);
/** Opens one state of a file that a store may be writing, for reading. database_close() is due. */
bool database_inspect(struct database *d, const char *path, struct catalog *catalog);
/** Notes an orderly stop. database_close() then leaves one file, without a write-ahead log. */
void database_finish(struct database *d);
void database_close(struct database *d);
/** Begins a transaction. Returns false, without `failed`, while another program has the write lock. */
bool database_begin(struct database *d);
/** Lets commits return before the disk has them. A power cut can then lose the last ones. */
void database_skip_syncs(struct database *d);
/** Ends the transaction, and syncs the file. */
bool database_commit(struct database *d);
/** Writes d->file in the open transaction. */
void database_save_file(struct database *d);
/** disk.c: moves the write-ahead log into the file if that is due. Outside a transaction. */
void database_checkpoint(struct database *d);

/* ---- copy.c: each call returns an exit code ---- */

/** Copies one state of a file that a store may be writing, and checks the copy. */
int database_back_up(const char *path, const char *copy_path);
/** Replaces a file that no store uses by a checked backup, and keeps the old file under another name. */
int database_restore(const char *path, const char *copy_path);
/** The same with all that is sound in the file itself. */
int database_repair(const char *path);

/* ---- damage.c ---- */

/** Verifies about `bytes` of the file, and stops at damage. Returns true at the end of the file. */
bool database_audit(struct database *d, struct audit *at, int64_t bytes);
/** Removes d->damaged_id in the open transaction, and notes its numbers as lost. Returns its version or NULL. */
struct topic_version *database_drop_damage(struct database *d);
/** Ends the reports of lost values, gaps and doubts, in the open transaction. Returns how many there were. */
int64_t database_accept_losses(struct database *d);
/** Verifies a whole file of any version, and complains of each damage. `name` is for the messages. */
bool database_check(const char *path, const char *name);

/* ---- topic_versions.c ---- */

/** The version for a publication; a new one if need be. `type` may be NULL, and `ros_hash` "". NULL after a complaint. */
struct topic_version *database_version(struct database *d, const struct publication *publication,
				       const struct apus_type *type, const char *ros_hash);
/** True if two versions have the same TypeObject or none, and the same ROS hash or none. */
bool database_same_type(const struct topic_version *a, const struct topic_version *b);
struct topic_version *database_find_version(const struct database *d, int64_t id);

/* ---- doubts.c: the calls read only the origin's GUID and place ---- */

struct doubted {
	struct apus_range open; /**< all zero: there is no such doubt */
	int64_t accepted_seq;   /**< the operator has ended the doubt up to here */
};

struct doubted database_doubt(struct database *d, const struct origin *origin,
			      enum apus_feed_doubt cause);
/** Widens a doubt, also outside a transaction: the next commit saves it. Returns true if that is news. */
bool database_add_doubt(struct database *d, const struct origin *origin, enum apus_feed_doubt cause,
			struct apus_range range);
void database_accept_doubt(struct database *d, const struct origin *origin,
			   enum apus_feed_doubt cause, int64_t seq);

/* ---- gaps.c ---- */

/** The origins in front of and behind the gap that a restore has left. heard_seq 0: there is none. */
struct origin database_before_gap(struct database *d, const struct topic_version *version);
struct origin database_behind_gap(struct database *d, const struct topic_version *version);
/** The logical time behind which a version's place has that gap; 0: it has none. */
int64_t database_gap(struct database *d, const struct topic_version *version);
void database_set_gap(struct database *d, const struct topic_version *version,
		      int64_t logical_time);

/* ---- origins.c ---- */

/** An origin's record; one with only the GUID and the place if there is none. */
struct origin database_origin(struct database *d, const struct topic_version *version,
			      const struct apus_guid *guid);
/** The same for a change in the open transaction. It is valid until this call names another origin. */
struct origin *database_edit_origin(struct database *d, const struct topic_version *version,
				    const struct apus_guid *guid);
/** True if a number of such an origin is *settled*: held, replaced, expired or removed. */
bool database_holds(struct database *d, struct origin *edited, int64_t seq);
/** True if all numbers of a range are settled outside the spans. */
bool database_is_settled(struct database *d, const struct topic_version *version,
			 const struct apus_guid *origin, struct apus_range range);
/** True if a full set of ranges may have left out a number that damage has not taken. */
bool database_may_have_held(const struct origin *edited, int64_t seq);
/** Ends that state for some numbers. */
void database_clear_lost(struct origin *edited, int64_t from, int64_t seq);
/** True if the file neither has all numbers of a range, nor knows that they are gone. */
bool database_is_unknown(struct database *d, const struct origin *origin, struct apus_range range);
/** Notes numbers whose samples are gone, unless the file has them. */
void database_add_gone(struct database *d, struct topic_version *version, struct origin *edited,
		       struct apus_range range);
/** The removed_seq of an origin, or 0 if those numbers are a hole: another store has removed them, and this
 *  file has older ones. */
int64_t database_removed(struct database *d, const struct origin *origin);
/** When the first origin began that this one precedes, or `wall_ns` if that is earlier. */
int64_t database_ended_by(struct database *d, const struct origin *origin, int64_t wall_ns);
/** True if damage may have taken a value of a version's place from that source time on. */
bool database_has_lost_value(struct database *d, const struct topic_version *version,
			     int64_t time_ns);
/** Makes numbers that no span has unsettled, so that other stores send them again. */
void database_unsettle(struct origin *edited, struct apus_range range);
/** Settles numbers that belong to no span. */
void database_settle(struct origin *edited, int64_t from, int64_t seq);
/** Adds the numbers from `from` to `seq` to a span, which is valid as long as `edited`. */
struct span *database_cover(struct database *d, struct origin *edited, int64_t from, int64_t seq);
/** Adds an origin's settled numbers to a set. */
void database_ranges(struct database *d, const struct origin *origin, struct apus_ranges *set);
/** The first range above `after_seq` that damage has taken, or that is an unexplained hole in the log. */
struct apus_range database_missing(struct database *d, const struct origin *origin,
				   int64_t after_seq);
/** An origin's first span that ends above `seq`. */
struct span database_span_above(struct database *d, const struct origin *origin, int64_t seq);
/** Visits the origins of a version's place that have had a row above `after_id`, by their first logical times. */
void database_visit_origins(struct database *d, const struct topic_version *version,
			    int64_t after_id,
			    void (*visit)(void *user, const struct origin *origin), void *user);

/** Whether a version may have samples in the layout of Fast DDS: it has no type, and its place has had such a writer. */
bool database_is_unconverted(struct database *d, const struct topic_version *version);

/** Most origins are whole logs. A visit that leaves them out keeps a commit waiting for far less time. */
enum origin_kind {
	ORIGINS_ALL,
	ORIGINS_THINNED, /**< with KEEP_LAST values, or with changes that have been removed */
	ORIGINS_PARTIAL, /**< those, and the logs that have holes */
};

/** The same for one kind of origins. */
void database_select_origins(struct database *d, const struct topic_version *version,
			     int64_t after_id, enum origin_kind kind,
			     void (*visit)(void *user, const struct origin *origin), void *user);
/** Visits at most `count` such origins of which retention has removed rows, or optionally a dispose has been
 *  forgotten. The newest removal comes first. */
void database_visit_removed(struct database *d, const struct topic_version *version,
			    int64_t after_id, bool counts_disposes, int64_t count,
			    void (*visit)(void *user, const struct origin *origin), void *user);
/** Visits at most `count` origins with rows above `after_id`, the one with the latest row first. */
void database_visit_latest(struct database *d, const struct topic_version *version,
			   int64_t after_id, int64_t count,
			   void (*visit)(void *user, const struct origin *origin), void *user);

/* ---- instances.c ---- */

/** An instance's newest value or dispose, without its payload, or NULL. Retention may have removed that
 *  row. It is valid until a call names another instance. */
const struct row *database_latest(struct database *d, const struct topic_version *version,
				  const uint8_t *instance);
/** True if database_latest() returns this row. */
bool database_is_latest(struct database *d, const struct topic_version *version,
			const struct row *row);
/** Replaces a hash that no instance has by that of the instance whose alias it is, if any. */
void database_resolve_alias(struct database *d, const struct topic_version *version,
			    uint8_t *instance);
/** Changes `heard` of the row that database_latest() has returned. */
void database_amend(struct database *d, const struct topic_version *version,
		    const uint8_t *instance, const struct heard *heard);
/** A logged row with the `heard` that it has got later. */
struct row database_amended(struct database *d, const struct row *row);
/** Adds a flag to that row. */
void database_flag(struct database *d, const struct topic_version *version, const uint8_t *instance,
		   enum row_flag flag);
/** True if a later row has disposed of this row's instance. */
bool database_is_disposed(struct database *d, const struct topic_version *version,
			  const struct row *row);
/** True if the file may have logged rows of an instance. */
bool database_is_logged(struct database *d, const struct topic_version *version,
			const uint8_t *instance);
/** True for an instance's last logged row, if the log lacks the dispose that has followed it. */
bool database_ends_instance(struct database *d, const struct topic_version *version,
			    const struct row *row);
/** Makes a removed change the latest row, with the id -1, of an instance that the store has forgotten.
 *  If the instance has a later row, that row has replaced the change. */
void database_recall(struct database *d, const struct topic_version *version, struct row row);

/* ---- places.c ---- */

/** Which places count. Those that share no partition with a row's own are *apart*. */
enum reach {
	REACH_SHARED, /**< none that is apart */
	REACH_VALUES, /**< also those with KEEP_LAST values */
	REACH_ALL,
};

/** True for a version of the same topic that belongs to another place within reach. */
bool database_reaches(const struct topic_version *own, struct topic_version *other,
		      enum reach reach);

struct scope {
	enum reach reach;
	bool (*includes)(const void *user,
			 const struct topic_version *version); /**< NULL: every version */
	const void *user;
};

/** Source times order a row and its siblings. Between places that are apart, only a dispose replaces a row. */
struct siblings {
	struct row later;      /**< the newest, without its payload; id 0: none follows the row */
	bool is_apart;         /**< that one does not replace the row */
	struct heard replaced; /**< the changes that the row replaces */
	bool has_older_value;  /**< the file still has one of them */
	bool is_doubtful; /**< the logical times contradict a sibling's source time, so it is left out */
};

struct siblings database_siblings(struct database *d, const struct topic_version *version,
				  const struct row *row, struct scope scope);
/** Adds writers to those whose changes a row has replaced. */
void database_add_replaced(struct database *d, const struct topic_version *version, struct row *row,
			   const struct heard *others);
/** True if a list names an origin that the version's place does not know. */
bool database_has_stranger(struct database *d, const struct topic_version *version,
			   const struct heard *heard);
/** True if a version's place has a stream of the same name with another number 1. */
bool database_has_namesake(struct database *d, const struct topic_version *version,
			   const struct origin *stream);
/** An origin's highest number in the places that share a partition with a publication, except `place`, which may be 0. */
int64_t database_heard_elsewhere(struct database *d, const struct publication *publication,
				 int64_t place, const struct apus_guid *origin);
/** As database_origin(), or the record in another place of the topic if only that has heard the origin. */
struct origin database_topic_origin(struct database *d, const struct topic_version *version,
				    const struct apus_guid *guid);

/* ---- samples.c ---- */

/** Returns false to end a visit. */
typedef bool row_fn(void *user, const struct row *row);

/** Adds a value and sets its id. The instance keeps its last `depth` values. A whole sample's payload is
 *  borrowed until the commit. */
void database_put(struct database *d, struct topic_version *version, struct row *row,
		  uint32_t depth);
/** Adds a row to a log and sets its id. It also covers the numbers from `from` on. */
void database_append(struct database *d, struct topic_version *version, struct origin *edited,
		     struct row *row, int64_t from);
/** Deletes the KEEP_LAST values that an origin has written as a standby. */
void database_drop_standby(struct database *d, const struct origin *origin);
/** Visits a version's rows with after_id < id <= last_id in order. Returns false if `visit` has, and in front
 *  of damage. */
bool database_visit(struct database *d, int64_t version_id, int64_t after_id, int64_t last_id,
		    row_fn *visit, void *user);
/** The same for only the values. */
bool database_visit_values(struct database *d, const struct topic_version *version,
			   int64_t after_id, int64_t last_id, row_fn *visit, void *user);
/** Visits, without payloads, the values of a version's place that are another version's, a standby's, or above
 *  `last_id`, and its tombstones with ROW_HASHED. */
bool database_visit_other_values(struct database *d, const struct topic_version *version,
				 int64_t last_id, row_fn *visit, void *user);
/** Where a version's next value or block starts, above `after_id`; INT64_MAX if it has neither. */
int64_t database_next_id(struct database *d, const struct topic_version *version, int64_t after_id);
/** The number of logged changes and of values in the file. */
int64_t database_count(struct database *d);
/** When the file got an origin's first value in a range of numbers, from that source time on; 0 if it has none.
 *  Up to `known_seq`, only the values behind the row `known_id` count. Above it, only those count that another
 *  store may have lacked. */
int64_t database_late_since(struct database *d, const struct origin *origin,
			    struct apus_range range, int64_t known_seq, int64_t known_id,
			    int64_t time_ns);
/** True if the file has a value that it got before that time. */
bool database_has_value_before(struct database *d, int64_t wall_ns);

/* ---- blocks.c ---- */

/** As database_visit() for an origin's log, by numbers, from the start of the block that has `seq`. */
bool database_visit_log(struct database *d, const struct origin *origin, int64_t seq, row_fn *visit,
			void *user);
/** The same for only the first block with rows above both that number and that id. */
void database_visit_block(struct database *d, const struct origin *origin, int64_t seq, int64_t id,
			  row_fn *visit, void *user);

/** A block with out-of-order rows, and about their earliest source time. Both INT64_MAX: there is none. */
struct out_of_order {
	int64_t id, time_ns;
};

/** The earliest from that time on, among a version's blocks that end above `after_id`. */
struct out_of_order database_first_out_of_order(struct database *d,
						const struct topic_version *version,
						int64_t after_id, int64_t time_ns);
/** A row id in front of all changes of an origin above `seq` from that source time on. */
int64_t database_seek(struct database *d, const struct origin *origin, int64_t seq,
		      int64_t time_ns);
/** A hash of a change, which is the same on every route and never 0. */
uint32_t database_hash(const struct apus_raw_sample *change);
/** A positive hash of a range of a stream's log, whatever its blocks are; 0 unless each number has a row. */
int64_t database_digest(struct database *d, const struct origin *origin, struct apus_range range);

/* ---- tombstones.c ---- */

/** Adds a tombstone, such as another store's, which is newer than the instance's rows, and sets its id. */
void database_copy_tombstone(struct database *d, struct topic_version *version, struct row *row);
/** As database_visit(), for the tombstones of a version's topic without ROW_HASHED. Readers need only the guards. */
bool database_visit_tombstones(struct database *d, const struct topic_version *version,
			       struct apus_range ids, bool only_guards, row_fn *visit, void *user);

/* ---- retention.c ---- */

/** True if the first block of a version was written and stored before that time. */
bool database_begins_before(struct database *d, const struct topic_version *version,
			    int64_t time_ns);
/** Removes up to `count` rows for each of lifespan and retention. Returns true if more are due. */
bool database_expire(struct database *d, int64_t now_wall_ns, int64_t count);
/** Applies the limits in steps that need little free space, and shrinks the file. Outside a transaction. */
void database_make_room(struct database *d, int64_t now_wall_ns);
/** Forgets the writers that have long left and have no rows. */
void database_forget_origins(struct database *d, int64_t now_wall_ns);

#endif
