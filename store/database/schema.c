/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The tables of the store's file, and the upgrades of older files; see sql.h. A table has one entry for each:
 *
 *   shelves    combination of topic, type, partitions and QoS. The hash of the complete TypeObject identifies a type,
 *              together with the RIHS01 hash of ROS, if any. `type_name` is then a blob: the name, a NUL and that hash as text
 *   samples    KEEP_LAST value or tombstone
 *   blocks     block of up to 512 KEEP_ALL rows or 32 KiB, of one origin and one commit. record.h has the encoding
 *   spans      range of consecutive numbers that the blocks hold. A span counts its rows, so a missing block shows
 *   writers    origin, with up to 128 ranges of damaged numbers, and 128 of *settled* ones, which are values or were
 *              replaced, expired or removed
 *   doubts     origin and cause of a doubt
 *   instances  instance with KEEP_ALL rows: its latest row and its last dispose
 */
#include "store/database/sql.h"

#include <apus/stream.h>

#include "toolkit/common/terminal.h"

#define APPLICATION_ID 0x41505553 /* "APUS" */

/* The columns have no types, so SQLite converts no value that a checksum covers. */
static const char tables[] =
	"CREATE TABLE file (id, revision, indexed_id, met, forgotten, is_open, checksum);"
	"CREATE TABLE shelves (id INTEGER PRIMARY KEY, place, persistent, topic, type_name, keyed,"
	" qos, partitions, type_information, type_mapping, gap_id, checksum);"
	"CREATE TABLE writers (place, guid, heard_seq, first_id, last_id, last_seq, last_time, ended,"
	" removed_id, removed_seq, removed_time, first_era, last_era, depth, first_hash,"
	" first_value_id, settled, lost, checksum, PRIMARY KEY (place, guid)) WITHOUT ROWID;"
	"CREATE TABLE spans (place, first_seq, last_seq, first_id, last_id, first_position,"
	" end_position, digest, guid, checksum, PRIMARY KEY (place, guid, first_seq)) WITHOUT ROWID;"

	"CREATE TABLE samples (id INTEGER PRIMARY KEY, shelf, place, seq, source_time, stored_time,"
	" kind, instance, writer, heard, alias, expires, hash, checksum, payload);"
	"CREATE INDEX by_instance ON samples (place, instance);"
	"CREATE INDEX by_shelf ON samples (shelf);"
	"CREATE INDEX by_alias ON samples (place, alias) WHERE alias IS NOT NULL;"
	"CREATE INDEX by_expiry ON samples (expires) WHERE expires IS NOT NULL;"

	"CREATE TABLE blocks (id INTEGER PRIMARY KEY, first_id, shelf, place, first_seq, last_seq,"
	" position, count, digest_before, digest, last_time, stored_time, expires, is_gapless,"
	" writer, own_time, hash, checksum, data);"
	"CREATE INDEX blocks_by_shelf ON blocks (shelf);"
	"CREATE INDEX blocks_by_origin ON blocks (place, writer, last_seq);"
	"CREATE INDEX blocks_by_age ON blocks (stored_time);"
	"CREATE INDEX blocks_by_expiry ON blocks (expires) WHERE expires IS NOT NULL;"

	"CREATE TABLE instances (" ROW_COLUMNS ", logged_id, disposed_id, disposed_time, checksum,"
	" PRIMARY KEY (place, instance)) WITHOUT ROWID;"
	"CREATE INDEX instances_by_alias ON instances (place, alias) WHERE alias IS NOT NULL;"
	"PRAGMA application_id = 0x41505553; PRAGMA user_version = 4;";

/* A file of version 4 may lack this table. */
static const char doubts[] =
	"CREATE TABLE IF NOT EXISTS doubts (place, cause, first_seq, last_seq, accepted_seq, guid, checksum,"
	" PRIMARY KEY (place, guid, cause)) WITHOUT ROWID";

/* These take a file from version 1 to 2, and from 2 to 3. A released step never changes. */
static const char *const upgrades[] = {
	/* samples.c describes `kind` and `heard`. Format 1 does not say which writers had KEEP_ALL. */
	"ALTER TABLE samples ADD kind INTEGER NOT NULL DEFAULT 0;"
	"ALTER TABLE samples ADD log INTEGER NOT NULL DEFAULT 0;"
	"ALTER TABLE samples ADD stored_time INTEGER NOT NULL DEFAULT 0;"
	"ALTER TABLE samples ADD heard BLOB;"
	"UPDATE samples SET stored_time = source_time, log = EXISTS (SELECT 1 FROM samples s"
	" WHERE place = samples.place AND instance = samples.instance AND id > samples.id);"
	"CREATE INDEX by_dispose ON samples (place, instance) WHERE kind & 1;"
	"CREATE INDEX by_seq ON samples (writer, seq) WHERE seq % 1024 = 0;"
	"CREATE TABLE writers ("
	" place INTEGER NOT NULL, guid BLOB NOT NULL, heard_seq INTEGER NOT NULL,"
	" first_id INTEGER NOT NULL, last_id INTEGER NOT NULL, last_seq INTEGER NOT NULL,"
	" last_time INTEGER NOT NULL, ended INTEGER NOT NULL, removed_id INTEGER NOT NULL,"
	" removed_seq INTEGER NOT NULL, removed_time INTEGER NOT NULL,"
	" PRIMARY KEY (place, guid)) WITHOUT ROWID;"
	"CREATE INDEX by_last_id ON writers (place, last_id);"
	"INSERT INTO writers SELECT place, writer, max(seq), min(id), max(id), max(seq),"
	" max(source_time), 0, 0, 0, 0 FROM samples GROUP BY place, writer;"
	"PRAGMA user_version = 2;",

	/* Format 2 kept the rows of each writer in order. A row with `log` 2 follows its predecessor or a hole. */
	"CREATE TABLE file (id INTEGER NOT NULL); INSERT INTO file VALUES (random());"
	"ALTER TABLE shelves ADD gap_id INTEGER NOT NULL DEFAULT 0;"
	"ALTER TABLE writers ADD first_era INTEGER NOT NULL DEFAULT 0;"
	"ALTER TABLE writers ADD last_era INTEGER NOT NULL DEFAULT 0;"
	"ALTER TABLE writers ADD depth INTEGER NOT NULL DEFAULT 0;"
	"ALTER TABLE writers ADD first_hash INTEGER NOT NULL DEFAULT 0;"
	"UPDATE writers SET"
	" first_era = coalesce((SELECT stored_time / 1000 FROM samples WHERE id = first_id), 1),"
	" last_era = coalesce((SELECT stored_time / 1000 FROM samples WHERE id = last_id), last_time / 1000);"
	"CREATE TABLE spans ("
	" place INTEGER NOT NULL, guid BLOB NOT NULL, first_seq INTEGER NOT NULL,"
	" last_seq INTEGER NOT NULL, first_id INTEGER NOT NULL, last_id INTEGER NOT NULL,"
	" PRIMARY KEY (place, guid, first_seq)) WITHOUT ROWID;"
	"INSERT OR IGNORE INTO spans SELECT place, writer, min(seq), max(seq), min(id), max(id) FROM ("
	" SELECT *, total(jumps) OVER (PARTITION BY place, writer ORDER BY seq) AS run FROM ("
	" SELECT place, writer, seq, id, log = 2 AND"
	" seq > 1 + lag(seq) OVER (PARTITION BY place, writer ORDER BY seq) AS jumps"
	" FROM samples WHERE log)) GROUP BY place, writer, run;"
	"PRAGMA user_version = 3;",
};

/* ---- from version 3 ---- */

/* The new tables reuse the pages of the old indices. */
static const char set_aside[] =
	"DROP INDEX by_instance; DROP INDEX by_shelf; DROP INDEX by_alias; DROP INDEX by_expiry;"
	"DROP INDEX by_dispose; DROP INDEX by_seq; DROP TABLE file;"
	"ALTER TABLE shelves RENAME TO old_shelves; ALTER TABLE writers RENAME TO old_writers;"
	"ALTER TABLE spans RENAME TO old_spans; ALTER TABLE samples RENAME TO old_samples;";

/* Version 3 gave a type from --idl and the same type from a writer a version each. Other stores cannot tell them
 * apart. */
#define TWINS                                                                                             \
	" (SELECT b.id twin, min(a.id) original FROM old_shelves a JOIN old_shelves b USING (place, qos)" \
	" WHERE a.id < b.id AND same_type(a.type_information, b.type_information) GROUP BY b.id)"

static const char merge_twins[] =
	"UPDATE old_samples SET shelf = original FROM" TWINS " WHERE shelf = twin;"
	"DELETE FROM old_shelves WHERE id IN (SELECT twin FROM" TWINS ");";

static struct apus_bytes bytes_of(sqlite3_value *value)
{
	const void *data = sqlite3_value_blob(value);

	return (struct apus_bytes){data, (size_t)sqlite3_value_bytes(value)};
}

static void same_type(sqlite3_context *call, int, sqlite3_value **values)
{
	sqlite3_result_int(call, apus_store_same_type(bytes_of(values[0]), bytes_of(values[1])));
}

#define OLD_VERSION SUMMED(VERSION_COLUMNS ", gap_id")
#define OLD_VALUE   SUMMED(ROW_COLUMNS ", expires, checksum(payload)")
#define OLD_ORIGIN                                                                          \
	SUMMED("place, guid, heard_seq, first_id, last_id, last_seq, 0, ended, removed_id," \
	       " removed_seq, removed_time, first_era, last_era, depth, first_hash, 0, NULL, NULL")

static const char add_checksums[] =
	"INSERT INTO shelves SELECT " OLD_VERSION " FROM old_shelves;"
	"INSERT INTO writers SELECT " OLD_ORIGIN " FROM old_writers;"
	"INSERT INTO samples SELECT " OLD_VALUE ", payload FROM old_samples WHERE NOT log;";

/* `from` is the start of the row's old span, or 0. */
static void convert_row(struct database *d, const struct topic_version *version,
			const struct row *row, int64_t from)
{
	struct origin *o = database_edit_origin(d, version, &row->sample.writer);
	const int64_t seq = row->sample.seq;

	d->last_id = row->id;
	raise_to(&d->file.met_ns, row->stored_ns);
	if (row->log == ROW_VALUE) {
		o->first_value_id = o->first_value_id ? o->first_value_id : row->id;
		database_settle(o, seq, seq);
		blocks_close(d, version);
	} else if (!database_holds(d, o, seq)) {
		if (from && seq > o->removed_seq)
			raise_to(&from, o->removed_seq + 1);
		blocks_add(d, version, o, row, from ? from : seq);
	}
}

/* The rows keep their ids, and thus their order. */
static void convert_rows(struct database *d)
{
	static const char sql[] =
		"SELECT " ROW_COLUMNS ", log, payload, (SELECT iif(last_seq >= seq, first_seq, 0)"
		" FROM old_spans p WHERE p.place = r.place AND guid = writer AND first_seq <= seq"
		" ORDER BY first_seq DESC) FROM old_samples r ORDER BY id";
	struct row row;

	for (sqlite3_stmt *s = sql_statement(d, sql, NULL, 0); sql_next(d, s);) {
		const struct topic_version *version;

		samples_read(s, &row);
		row.log = sqlite3_column_int(s, 11);
		row.sample.payload = sqlite3_column_blob(s, 12);
		row.sample.payload_bytes = (uint32_t)sqlite3_column_bytes(s, 12);
		version = database_find_version(d, row.version);
		if (version && row.sample.seq > 0 && row.sample.seq < INT64_MAX)
			convert_row(d, version, &row, sqlite3_column_int64(s, 13));
	}
	blocks_close_all(d);
}

static struct origin *origin_at(struct database *d, sqlite3_stmt *s)
{
	struct apus_guid guid;

	sql_read_id(s, 1, &guid);
	return origins_edit(d, sqlite3_column_int64(s, 0), &guid);
}

/* Settles the numbers without rows. Version 3 did not note which values of a stream it had missed. */
static void convert_ranges(struct database *d)
{
	sqlite3_stmt *s =
		sql_statement(d, "SELECT place, guid, last_time FROM old_writers", NULL, 0);

	while (sql_next(d, s)) {
		struct origin *o = origin_at(d, s);
		const bool has_all =
			(o->depth || o->first_value_id) && !apus_guid_is_stream(&o->guid);

		raise_to(&o->last_time_ns, sqlite3_column_int64(s, 2));
		database_settle(o, 1, has_all ? o->heard_seq : o->removed_seq);
	}
	for (s = sql_statement(d, "SELECT * FROM old_spans", NULL, 0); sql_next(d, s);) {
		struct origin *o = origin_at(d, s);
		const int64_t last = sqlite3_column_int64(s, 3);

		if (!database_holds(d, o, last))
			database_settle(o, sqlite3_column_int64(s, 2), last);
	}
	origins_save(d);
}

static void convert(struct database *d)
{
	d->file.id = sql_number(d, "SELECT id FROM file");
	sqlite3_create_function(d->db, "same_type", 2, SQLITE_UTF8, NULL, same_type, NULL, NULL);
	if (!sql_execute(d, set_aside) || !sql_execute(d, merge_twins) || !sql_execute(d, tables) ||
	    !sql_execute(d, add_checksums) || !topic_versions_load(d, NULL))
		return;
	convert_rows(d);
	convert_ranges(d);
	topic_versions_free(d);
	sql_execute(d, "DROP TABLE old_shelves; DROP TABLE old_writers;"
		       "DROP TABLE old_spans; DROP TABLE old_samples");
}

/* ---- versions ---- */

int64_t schema_version(struct database *d)
{
	const int64_t version = sql_number(d, "PRAGMA user_version");
	const bool is_ours =
		sql_number(d, "PRAGMA application_id") == APPLICATION_ID && version > 0;
	const bool is_empty = sql_number(d, "SELECT count(*) FROM sqlite_master") == 0 && !version;

	if (d->failed || is_empty || (is_ours && version <= DATABASE_VERSION))
		return version;
	if (is_ours)
		complain(
			"%s has schema version %lld, and this Apus reads up to %d; use a newer Apus",
			d->path, (long long)version, DATABASE_VERSION);
	else
		complain("%s is the database of another program; choose another file", d->path);
	d->failed = true;
	return version;
}

void schema_upgrade(struct database *d, int64_t version)
{
	sql_execute(d, doubts);
	if (version == DATABASE_VERSION)
		return;
	if (version == 0) {
		d->file.id = sql_number(d, "SELECT random()");
		sql_execute(d, tables);
	} else {
		for (; version < 3; version++)
			sql_execute(d, upgrades[version - 1]);
		convert(d);
	}
	database_save_file(d);
}
