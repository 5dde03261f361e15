/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The SQLite file of `apus store`. file.c opens it, shelves.c and samples.c read and change it, and
 * retention.c removes what is due.
 *
 * A *shelf* holds the samples that were written with one topic, type, set of partitions and QoS.
 * Shelves that differ only in QoS share a *place*, which has the instances and the writers.
 * After a complaint `failed` is set, and no call changes the file any more. One thread at a time.
 */
#ifndef APUS_TOOLS_STORE_DATABASE_H
#define APUS_TOOLS_STORE_DATABASE_H

#include <apus/store.h>

#include "tools/record/catalog.h"
#include "tools/record/stream.h"

/** The schema version that this program writes. tests/record/data has a file of each version. */
#define DATABASE_VERSION 2

struct shelf {
	struct shelf *next; /**< shelves are only ever added, at the end */
	int64_t id, place;
	int64_t last_id; /**< it has no later row */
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

/** One stored change. */
struct row {
	int64_t id; /**< grows with each row */
	int64_t shelf;
	uint8_t instance[APUS_KEY_HASH_BYTES];
	/** Its key_hash is another hash under which the instance may be disposed of, or NULL. */
	struct apus_raw_sample sample;
	struct heard heard;
	enum row_log log;
};

/** What the file says of one writer of a place. */
struct origin {
	struct apus_guid guid;
	int64_t heard_seq;
	int64_t first_id, last_id;       /**< its rows lie between these; 0: it has had none */
	int64_t last_seq, last_time_ns;  /**< the highest of its rows */
	int64_t ended_ns;                /**< wall clock; 0: it was not seen to leave */
	int64_t removed_id, removed_seq; /**< the highest that retention has removed */
	int64_t removed_time_ns;
};

struct retention {
	int64_t age_ns, disposed_ns; /**< APUS_INFINITE_NS: no limit */
	uint64_t bytes;              /**< 0: no limit */
};

#define DATABASE_STATEMENTS 32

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
	struct retention retention;
	int64_t last_id;
	int64_t removed_id;      /**< retention has passed the rows up to here */
	int64_t locked_since_ns; /* monotonic; 0: the last transaction could begin */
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
/** A writer's record; one with only the GUID if there is none. */
struct origin database_origin(struct database *d, const struct shelf *shelf,
			      const struct apus_guid *writer);
/** Merges a record into the file's, except for what retention has removed. */
void database_save_origin(struct database *d, const struct shelf *shelf, const struct origin *o);
/** Visits the writers of a shelf's place that have had a row above `after_id`, by their last rows. */
void database_visit_origins(struct database *d, const struct shelf *shelf, int64_t after_id,
			    void (*visit)(void *user, const struct origin *origin), void *user);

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
/** True if a later row disposes of this row's instance. */
bool database_is_disposed(struct database *d, const struct shelf *shelf, const struct row *row);
/** Visits a shelf's rows with after_id < id <= last_id in order. Returns false if `visit` has. */
bool database_visit(struct database *d, int64_t shelf_id, int64_t after_id, int64_t last_id,
		    bool (*visit)(void *user, const struct row *row), void *user);
/** A row id shortly in front of a writer's first change above `seq` from that source time on. */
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
