/* SPDX-License-Identifier: Apache-2.0 */
/* What the files behind database.h share. */
#ifndef APUS_STORE_SQL_H
#define APUS_STORE_SQL_H

#include <sqlite3.h>

#include "store/database/database.h"

#include <stdckdint.h>

#define NS_PER_SEC INT64_C(1000000000)

/* ---- sql.c ---- */

/** The prepared statement of a string literal, with numbers for its first parameters. */
#define STATEMENT(d, sql, ...)                                \
	sql_statement(d, sql, (const int64_t[]){__VA_ARGS__}, \
		      sizeof((const int64_t[]){__VA_ARGS__}) / sizeof(int64_t))

/** Returns NULL after a complaint, which SQLite's calls and those below accept. */
sqlite3_stmt *sql_statement(struct database *d, const char *sql, const int64_t *numbers,
			    size_t count);
/** Binds a GUID or key hash, which is borrowed. Returns the statement. */
sqlite3_stmt *sql_bind_id(sqlite3_stmt *s, int parameter, const void *id);
/** Reads one; zeros if the column has another size. */
void sql_read_id(sqlite3_stmt *s, int column, void *id_out);
/** Steps to the next row. At the end it resets the statement and returns false. */
bool sql_next(struct database *d, sqlite3_stmt *s);
/** Runs a statement. Returns the first column of its first row, or 0. */
int64_t sql_run(struct database *d, sqlite3_stmt *s);
/** The same for a text that is not kept prepared. */
int64_t sql_number(struct database *d, const char *sql);

bool sql_execute(struct database *d, const char *sql);
/** Brackets a call that may hang with the disk, for the watchdog. The calls above do so themselves. */
void sql_set_busy(struct database *d, bool is_busy);
/** Opens a connection to `file`, with the SQL function checksum(). */
bool sql_connect(struct database *d, const char *file, int mode);
/** The same for a name as SQLite reads it: a URI, or "" for a temporary file. */
bool sql_open(struct database *d, const char *name, int mode);
bool sql_copy(struct database *from, struct database *to);
/** Each complains once, sets `failed` and returns false: for SQLite's last error, and for damaged metadata. */
bool sql_fail(struct database *d);
/** Continues the remedy for an errno value, if a running store would get by with fewer samples. */
const char *sql_size_remedy(const struct database *d, int error);
bool sql_corrupt(struct database *d, const char *what);
/** calloc() that fails the database. */
void *sql_allocate(struct database *d, size_t bytes);

/* Each table has a column `checksum` over the columns in front of it. These are its indices. */
enum checksum_column {
	FILE_CHECKSUM = 6,
	DOUBT_CHECKSUM = 6,
	VERSION_CHECKSUM = 11,
	ORIGIN_CHECKSUM = 18,
	SPAN_CHECKSUM = 9,
	VALUE_CHECKSUM = 13,
	INSTANCE_CHECKSUM = 14,
	BLOCK_CHECKSUM = 17,
};

#define SQL_6  "?1, ?2, ?3, ?4, ?5, ?6"
#define SQL_9  SQL_6 ", ?7, ?8, ?9"
#define SQL_11 SQL_9 ", ?10, ?11"
#define SQL_13 SQL_11 ", ?12, ?13"
#define SQL_14 SQL_13 ", ?14"
#define SQL_17 SQL_14 ", ?15, ?16, ?17"
#define SQL_18 SQL_17 ", ?18"
/** A list of values, and their checksum. */
#define SUMMED(list) list ", checksum(" list ")"

/** What checksum() gives for one blob. */
int64_t sql_hash(const void *data, size_t bytes);
/** True if the present row has the right checksum. */
bool sql_is_sound(sqlite3_stmt *s, enum checksum_column column);
/** Values and blocks have their data behind the checksum, and its hash in front. True if these agree. */
bool sql_has_sound_data(sqlite3_stmt *s, enum checksum_column column);
/** As sql_next(), and a wrong checksum is sql_corrupt(). */
bool sql_next_sound(struct database *d, sqlite3_stmt *s, enum checksum_column column);
/** The same for all rows of a query. */
void sql_verify(struct database *d, const char *sql, enum checksum_column column);
/** Copies consecutive columns to the numbers of a list that ends with NULL. */
void sql_read_numbers(sqlite3_stmt *s, int column, int64_t *const *numbers);

/* ---- schema.c ---- */

/** The file's version; 0 for an empty file. Fails for a newer file, and for that of another program. */
int64_t schema_version(struct database *d);
/** Brings the file to DATABASE_VERSION in the open transaction. */
void schema_upgrade(struct database *d, int64_t version);

/* ---- file.c ---- */

/** Creates a file if need be, and takes the lock that keeps other stores away. Returns -1 after a complaint. */
int file_lock(const char *path);
bool file_read_record(struct database *d);
/** Loads the file's record and its versions. Without a catalog the versions have no types. */
bool file_load(struct database *d, struct catalog *catalog);

/* ---- disk.c ---- */

/** Under this name SQLite reads a descriptor's file alone: it takes no lock, and ignores the log. */
#define ALONE_URI "file:/proc/self/fd/%d?immutable=1"

/** Opens d->lock_fd for a connection that only reads. True if that connection must use ALONE_URI. */
bool disk_reads_alone(struct database *d);
/** Looks at the locked file and its neighbours, before SQLite does. */
bool disk_open(struct database *d);
/** Notes which files the connection uses. Inside its first transaction. */
void disk_watch(struct database *d);
/** Renames the write-ahead log of an earlier file at `path`, if there is one, and warns. */
bool disk_set_wal_aside(const char *path);
/** True if a file whose record has been read is missing the write-ahead log with its last samples. */
bool disk_lacks_wal(const struct database *d);
/** The same, with a complaint. */
bool disk_reports_lack(const struct database *d);
/** Moves the write-ahead log into the file now. Outside a transaction. */
void disk_checkpoint(struct database *d);
/** Has btrfs overwrite a file in place, as a full disk requires. That works only while the file is empty. */
void disk_avoid_copies(int fd);
/** Takes or frees spare space for the next start. On btrfs, each write to the log's mapped index needs some. */
void disk_keep_spare(const struct database *d, bool keeps);
/** Before a commit: verifies that the file is the same, and allocates what the checkpoint will need. */
void disk_reserve(struct database *d);
/** After a commit: verifies that the next start will find it. */
void disk_verify(struct database *d);

/* ---- topic_versions.c ---- */

#define VERSION_COLUMNS                                                    \
	"id, place, persistent, topic, type_name, keyed, qos, partitions," \
	" type_information, type_mapping"

bool topic_versions_load(struct database *d, struct catalog *catalog);
void topic_versions_free(struct database *d);

/* ---- doubts.c ---- */

/** A file that is only read may lack the table. */
void doubts_load(struct database *d);
void doubts_save(struct database *d);
/** Deletes the doubts whose origins the file has forgotten. */
void doubts_forget(struct database *d);
/** Ends all doubts, so that no other store brings them back. Returns how many there were. */
int64_t doubts_accept(struct database *d);
void doubts_free(struct database *d);

/* ---- gaps.c ---- */

/** Gives each place of a backup, or of a file with a loss of unknown size, a gap behind its last origin. */
void gaps_open(struct database *d);
/** Converts the gaps that older releases have noted, in the open transaction. */
void gaps_convert(struct database *d);
/** The logical time in the column `gap_id`, or 0. */
int64_t gaps_read(int64_t gap_id);

/* ---- wal.c ---- */

/** True, with a warning, if damage makes SQLite ignore commits in the log of a file that no store is writing. */
bool wal_is_damaged(struct database *d);

/* ---- previous.c ---- */

/** Notes in a restore's draft what only the file at d->path has, if that is readable. After gaps_open(). */
void previous_compare(struct database *d, struct catalog *catalog);

/* ---- blocks.c ---- */

/* What it costs to read a block beside its data, as a size. */
#define BLOCK_COST_BYTES 512

/** A row of the table `blocks`, without its data. */
struct block {
	int64_t id, first_id; /**< of its last and first row */
	int64_t version, place;
	int64_t first_seq, last_seq;
	int64_t position, count;       /**< in its span */
	int64_t digest_before, digest; /**< that span's, without and with the block */
	int64_t last_time_ns;          /**< the origin's highest source time so far */
	int64_t stored_ns, expires_ns; /**< INT64_MAX: never */
	bool is_gapless;               /**< its first row is ROW_GAPLESS */
	struct apus_guid origin;
	int64_t own_time_ns; /**< the highest source time of its rows */
	int64_t data_bytes;
	int64_t out_of_order_ns; /**< the source time of its first row that is out of order; 0: none */
};

/** Steps a query for all columns of `blocks`, as sql_next_sound(). */
bool blocks_next(struct database *d, sqlite3_stmt *s, struct block *block_out);
/** The same, and resets the query. */
bool blocks_first(struct database *d, sqlite3_stmt *s, struct block *block_out);
/** The query for an origin's blocks that end at or above `seq`, in the order of their numbers. */
sqlite3_stmt *blocks_from(struct database *d, const struct origin *origin, int64_t seq);
/** Visits the rows of the query's present block. Their key_hash is a new alias or NULL. Returns false
 *  if `visit` has, and after setting d->damaged_id. */
bool blocks_decode(struct database *d, sqlite3_stmt *s, const struct block *block, row_fn *visit,
		   void *user);
/** Adds the row with the id d->last_id to its topic's open block, and to a span. */
void blocks_add(struct database *d, const struct topic_version *version, struct origin *edited,
		const struct row *row, int64_t from);
/** Inserts the open block of a version's topic, or all open blocks. */
void blocks_close(struct database *d, const struct topic_version *version);
void blocks_close_all(struct database *d);
/** Adds the index of the out-of-order blocks if the file lacks it, and sets d->out_of_order_id. */
void blocks_find_out_of_order(struct database *d);
/** Frees the open blocks. */
void blocks_free(struct database *d);

/* ---- origins.c ---- */

bool origins_init(struct database *d);
/** Completes the calls of database_edit_origin(). */
void origins_save(struct database *d);
/** database_edit_origin() for a place. */
struct origin *origins_edit(struct database *d, int64_t place, const struct apus_guid *guid);
/** Reads a row of the table `spans`, and the place and GUID of its origin. */
struct span origins_read_span(sqlite3_stmt *s, struct origin *origin_out);
/** Adds a span, or replaces the one with the same first number. */
void origins_put_span(struct database *d, struct origin *edited, const struct span *span);
/** Deletes a block and takes it out of its span. Returns the numbers that the span has given up. */
struct apus_range origins_cut(struct database *d, struct origin *edited, const struct block *block);
/** The first origin that a query for all columns of `writers` gives; all zero if there is none. */
struct origin origins_first(struct database *d, sqlite3_stmt *s);
/** As database_unsettle(), and database_missing() reports the numbers until they come. */
void origins_lose(struct origin *edited, struct apus_range range);

/* ---- instances.c ---- */

/** What the store knows of an instance. */
struct instance {
	const struct topic_version *version; /**< any of its place */
	struct row latest;                   /**< id 0: it has had no row */
	int64_t logged_id;                   /**< its last logged row; 0: it has only values */
	int64_t disposed_id, disposed_time_ns;
	uint8_t alias[APUS_KEY_HASH_BYTES];
	uint32_t epoch;
	uint16_t pending; /**< samples.c: 1 plus the index of its newest pending value; 0: none */
	bool has_alias, is_dirty;
};

bool instances_init(struct database *d);
/** Reads the blocks that the table does not reflect yet, in the open transaction. */
void instances_recover(struct database *d);
/** The result is valid while it has a pending value, or else until the next call. */
struct instance *instances_find(struct database *d, const struct topic_version *version,
				const uint8_t *key);
/** Takes note of a new row. */
void instances_apply(struct database *d, struct instance *instance, const struct row *row);
/** Writes an instance with logged rows now, after a change that the blocks do not tell. */
void instances_save(struct database *d, struct instance *instance);
/** Writes all changed instances, if they or the blocks since the last time are many. */
void instances_checkpoint(struct database *d);
/** Deletes the instances whose logged rows have gone, if enough rows have gone since the last time. */
void instances_sweep(struct database *d);
/** Notes that values have been deleted. */
void instances_invalidate(struct database *d);
/** Calls places_add_key() for the instances in memory. */
void instances_add_keys(struct database *d);

/* ---- places.c ---- */

/** Notes that a place has an instance. */
void places_add_key(struct database *d, int64_t place, const uint8_t *key);
/** True if a version's topic has another place within reach. */
bool places_are_in_reach(const struct topic_version *version, enum reach reach);
/** Adds to a row's `heard` what it has replaced in other places. Returns true if the file still has such a value. */
bool places_need(struct database *d, const struct topic_version *version, struct row *row);

/* ---- samples.c ---- */

/** In `kind`, beside enum apus_change and enum row_flag: the payload is only a key, or empty. */
#define NO_DATA 4
/** A condition on the tables `samples` and `instances`. */
#define IS_TOMBSTONE " kind & 64"
#define IS_HASHED    " kind & 256"
static_assert(ROW_TOMBSTONE == 64, "IS_REMNANT names it");
/** In `expires`: a *lasting* dispose, which gets its time only when many later ones have come. */
#define LASTING_NS (INT64_MAX - 1)
/** The tables `samples` and `instances` start with these. */
#define ROW_COLUMNS \
	"id, shelf, place, seq, source_time, stored_time, kind, instance, writer, heard, alias"

static inline unsigned row_kind(const struct row *row)
{
	return row->sample.kind | (row->sample.key_only ? NO_DATA : 0) | row->flags;
}

static inline void row_set_kind(struct row *row, unsigned kind)
{
	row->sample.kind = kind & APUS_DISPOSE_UNREGISTER;
	row->sample.key_only = kind & NO_DATA;
	row->flags = kind & (ROW_STANDBY | ROW_LATE | ROW_RELEASED | ROW_TOMBSTONE | ROW_HASHED);
}

/** The end of a duration; INT64_MAX if it has none. */
static inline int64_t end_of(int64_t from_ns, int64_t duration_ns)
{
	int64_t end_ns;

	if (duration_ns == APUS_INFINITE_NS || ckd_add(&end_ns, from_ns, duration_ns))
		return INT64_MAX;
	return end_ns;
}

bool samples_init(struct database *d);
/** Completes the calls of database_put(): inserts their values, and applies their depths. */
void samples_flush(struct database *d);
/** Saves a row under its own id, in place of the instance's values. None may be pending. */
void samples_replace(struct database *d, struct instance *instance, const struct row *row,
		     int64_t expires_ns);
void samples_delete(struct database *d, int64_t id);
/** As database_visit(), for a query of all columns of `samples`. */
bool samples_visit(struct database *d, sqlite3_stmt *s, row_fn *visit, void *user);
/** Binds ROW_COLUMNS to the first parameters of a statement. */
sqlite3_stmt *samples_bind(struct database *d, const char *sql, const struct instance *instance,
			   const struct row *row);
/** Reads ROW_COLUMNS. The key_hash is the alias, and is valid until the next step. */
void samples_read(sqlite3_stmt *s, struct row *row_out);
/** Writes the `heard` and the flags of an instance's latest row, if that is a value. */
void samples_update(struct database *d, const struct instance *instance);

/* ---- tombstones.c ---- */

/** Keeps the tombstones of an origin's first block, which must go in this transaction. */
void tombstones_rescue(struct database *d, struct origin origin, const struct block *first);
/** Returns true if an expired KEEP_LAST dispose stays as a tombstone. */
bool tombstones_keep(struct database *d, const struct row *dispose);
/** Deletes the oldest tombstones if there are too many. */
void tombstones_limit(struct database *d);
/** Sets d->tombstones.has_hashed. */
void tombstones_load(struct database *d);
/** Gives up the guards that no reader needs any more. */
void tombstones_review(struct database *d);

/* ---- damage.c and salvage.c ---- */

/** Complains of d->damaged_id, if any, counts it and resets it. */
void damage_report(struct database *d);
/** Fills an empty file of this version with what is sound in another, in the open transaction. Returns false if
 *  samples may have gone without a trace. */
bool salvage(struct database *from, struct database *to);

#endif
