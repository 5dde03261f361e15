/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The SQLite file of `apus store`. file.c opens it, shelves.c, origins.c and samples.c read and change it, and
 * retention.c removes what is due.
 *
 * A *shelf* holds the samples that were written with one topic, type, set of partitions and QoS.
 * Shelves that differ only in QoS share a *place*, which has the instances and the origins.
 * An *origin* is a writer or a stream.
 * After a complaint `failed` is set, and no call changes the file any more. One thread at a time.
 */
#ifndef APUS_TOOLS_STORE_DATABASE_H
#define APUS_TOOLS_STORE_DATABASE_H

#include <apus/store.h>

#include "base/ranges.h"
#include "tools/record/catalog.h"
#include "tools/record/stream.h"

/** The schema version that this program writes. tests/record/data has a file of each version. */
#define DATABASE_VERSION 3

struct shelf {
	struct shelf *next; /**< shelves are only ever added, at the end */
	int64_t id, place;
	int64_t last_id; /**< it has no later row */
	/** After a restore, the first row that may follow lost ones. -1: it is yet to come; 0: none. */
	int64_t gap_id;
	struct stream stream;
	const struct apus_type *type; /**< what its writers announced, or NULL */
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
};

/** One stored change. */
struct row {
	int64_t id; /**< grows with each row */
	int64_t shelf;
	uint8_t instance[APUS_KEY_HASH_BYTES];
	/** Its key_hash is another hash under which the instance may be disposed of, or NULL. */
	struct apus_raw_sample sample;
	struct heard heard;
	enum row_log log;
	unsigned flags;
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

static inline void raise_to(int64_t *highest, int64_t value)
{
	if (value > *highest)
		*highest = value;
}

/** Consecutive numbers of an origin's log that the store has taken. Their rows have rising ids. */
struct span {
	int64_t first_seq, last_seq; /**< 0: there is no such span */
	int64_t first_id, last_id;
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
	int64_t removed_time_ns;
	/** The era advances when a store first hears an origin. One origin precedes another if its
	 *  last era is below the other's first. Stores take the highest of their values. */
	int64_t first_era, last_era;
	int64_t depth;      /**< of a KEEP_LAST origin */
	int64_t first_hash; /**< of a stream's number 1; 0: not known */
};

struct retention {
	int64_t age_ns, disposed_ns; /**< APUS_INFINITE_NS: no limit */
	uint64_t bytes;              /**< 0: no limit */
};

#define DATABASE_STATEMENTS 48

struct database {
	const char *path;
	struct sqlite3 *db;
	struct {
		const char *sql;
		struct sqlite3_stmt *prepared;
	} statements[DATABASE_STATEMENTS];
	int lock_fd;
	struct shelf *shelves;
	struct cached_instance *cache, *untrimmed; /* samples.c */
	uint64_t cache_epoch;
	struct pending_rows *pending;
	struct open_origins *origins; /* origins.c */
	struct retention retention;
	int64_t last_id;
	int64_t era; /**< the highest so far; at least the microseconds of the wall clock then */
	int64_t file_id;         /**< random */
	int64_t removed_id;      /**< retention has passed the rows up to here */
	int64_t locked_since_ns; /* monotonic; 0: the last transaction could begin */
	_Atomic int64_t
		busy_since_ns; /**< monotonic: the start of a call into SQLite; 0: none runs */
	bool has_warned, failed;
};

/* ---- file.c ---- */

/** Opens, creates or upgrades the file, and drops its TRANSIENT data. It waits while another program
 *  has the write lock. database_close() is due in any case. */
bool database_open(struct database *d, const char *path, struct catalog *catalog);
void database_close(struct database *d);
/** Begins a transaction. Returns false, without `failed`, while another program has the write lock. */
bool database_begin(struct database *d);
/** Lets commits return before the disk has them. A power cut can then lose the last ones. */
void database_skip_syncs(struct database *d);
/** Ends the transaction, and syncs the file. */
bool database_commit(struct database *d);
/** Copies one state of a file that a store may be writing. Returns an exit code. */
int database_back_up(const char *path, const char *copy_path);

/* ---- shelves.c ---- */

/** The shelf for a stream; a new one if need be. `type` may be NULL. NULL after a complaint. */
struct shelf *database_shelf(struct database *d, const struct stream *stream,
			     const struct apus_type *type);
/** Either type may be NULL. */
bool database_same_type(const struct apus_type *a, const struct apus_type *b);
void database_set_gap(struct database *d, struct shelf *shelf, int64_t gap_id);

/* ---- origins.c ---- */

/** An origin's record; one with only the GUID and the place if there is none. */
struct origin database_origin(struct database *d, const struct shelf *shelf,
			      const struct apus_guid *guid);
/** The same for a change in the open transaction. It is valid until this call names another origin. */
struct origin *database_edit_origin(struct database *d, const struct shelf *shelf,
				    const struct apus_guid *guid);
/** True if the log of such an origin has taken a number. */
bool database_holds(struct database *d, struct origin *edited, int64_t seq);
/** Adds the numbers from `from` to `seq`, whose row is the last. Returns true if they follow a hole. */
bool database_cover(struct database *d, struct origin *edited, int64_t from, int64_t seq);
/** An origin's first span that ends above `seq`. */
struct span database_span_above(struct database *d, const struct origin *origin, int64_t seq);
/** The first range above `after_seq` that exists, and that the store cannot serve. */
struct apus_range database_missing(struct database *d, const struct origin *origin,
				   int64_t after_seq);
/** Visits the origins of a shelf's place that have had a row above `after_id`, by their first eras. */
void database_visit_origins(struct database *d, const struct shelf *shelf, int64_t after_id,
			    void (*visit)(void *user, const struct origin *origin), void *user);
/** The same for the origins that precede `later`, until `visit` returns false. */
void database_visit_earlier(struct database *d, const struct origin *later, int64_t after_id,
			    bool (*visit)(void *user, const struct origin *origin), void *user);

/* ---- samples.c ---- */

/** An instance's newest value or dispose, without its payload, or NULL. It is valid until this call or
 *  database_put() names another instance. */
const struct row *database_latest(struct database *d, const struct shelf *shelf,
				  const uint8_t *instance);
/** Replaces a hash that no instance has by that of the instance whose alias it is, if any. */
void database_resolve_alias(struct database *d, const struct shelf *shelf, uint8_t *instance);
/** Adds a row and sets its id. The instance keeps its last `depth` rows; 0 keeps all. A whole
 *  sample's payload is borrowed until the commit. */
void database_put(struct database *d, struct shelf *shelf, struct row *row, uint32_t depth);
/** Changes `heard` of the row that database_latest() has returned. */
void database_amend(struct database *d, const struct shelf *shelf, const uint8_t *instance,
		    const struct heard *heard);
/** Sets ROW_RELEASED of that row. */
void database_release(struct database *d, const struct shelf *shelf, const uint8_t *instance);
/** Deletes the KEEP_LAST values that an origin has written as a standby. */
void database_drop_standby(struct database *d, const struct origin *origin);
/** True if a later row disposes of this row's instance. */
bool database_is_disposed(struct database *d, const struct shelf *shelf, const struct row *row);
/** Visits a shelf's rows with after_id < id <= last_id in order. Returns false if `visit` has. */
bool database_visit(struct database *d, int64_t shelf_id, int64_t after_id, int64_t last_id,
		    bool (*visit)(void *user, const struct row *row), void *user);
/** The same for the rows of a span, from about `seq` on. */
void database_visit_span(struct database *d, const struct origin *origin, struct span span,
			 int64_t seq, bool (*visit)(void *user, const struct row *row), void *user);
/** A row id in front of all changes of an origin above `seq` from that source time on. */
int64_t database_seek(struct database *d, const struct origin *origin, int64_t seq,
		      int64_t time_ns);
/** The number of samples in the file. */
int64_t database_count(struct database *d);

/* ---- retention.c ---- */

/** Removes up to `count` rows for each of lifespan and retention. Returns true if more are due. */
bool database_expire(struct database *d, int64_t now_wall_ns, int64_t count);
/** Forgets the writers that have long left and have no rows. */
void database_forget_origins(struct database *d, int64_t now_wall_ns);

#endif
