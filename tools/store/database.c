/* SPDX-License-Identifier: Apache-2.0 */
/* The SQLite file of `apus store`; see database.h. */
#include "tools/store/database.h"

#include <errno.h>
#include <fcntl.h>
#include <sqlite3.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "tools/common/display.h"
#include "tools/common/terminal.h"

#define APPLICATION_ID 0x41505553 /* "APUS" */
/* How long a write waits for another program, such as a backup, that has the file locked. */
#define BUSY_MS 5000

/* Step N takes a file from version N to N + 1. A released step never changes. */
static const char *const upgrades[DATABASE_VERSION] = {
	"CREATE TABLE shelves ("
	" id INTEGER PRIMARY KEY, place INTEGER NOT NULL, persistent INTEGER NOT NULL,"
	" topic TEXT NOT NULL, type_name TEXT NOT NULL, keyed INTEGER NOT NULL, qos TEXT NOT NULL,"
	" partitions BLOB, type_information BLOB, type_mapping BLOB);"
	"CREATE TABLE samples ("
	" id INTEGER PRIMARY KEY, shelf INTEGER NOT NULL, place INTEGER NOT NULL,"
	" instance BLOB NOT NULL, alias BLOB, writer BLOB NOT NULL, seq INTEGER NOT NULL,"
	" source_time INTEGER NOT NULL, expires INTEGER, payload BLOB NOT NULL);"
	"CREATE INDEX by_instance ON samples (place, instance);"
	"CREATE INDEX by_shelf ON samples (shelf);"
	"CREATE INDEX by_alias ON samples (place, alias) WHERE alias IS NOT NULL;"
	"CREATE INDEX by_expiry ON samples (expires) WHERE expires IS NOT NULL;"
	"PRAGMA application_id = 0x41505553; PRAGMA user_version = 1;",
};

enum statement {
	BEGIN,
	COMMIT,
	SHELVES,
	ADD_SHELF,
	LATEST,
	INSERT,
	LEAVE_SHELVES,
	TRIM,
	REMOVE,
	REMOVE_ALIAS,
	EXPIRE,
	VISIT
};

#define OF_INSTANCE " FROM samples WHERE place = ?1 AND instance = ?2"

static const char *const statements[DATABASE_STATEMENTS] = {
	[BEGIN] = "BEGIN IMMEDIATE",
	[COMMIT] = "COMMIT",
	[SHELVES] = "SELECT id, place, topic, type_name, keyed, qos, partitions, type_information,"
		    " type_mapping FROM shelves ORDER BY id",
	[ADD_SHELF] = "INSERT INTO shelves VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
	[LATEST] = "SELECT writer, seq, source_time" OF_INSTANCE " ORDER BY id DESC LIMIT 1",
	[INSERT] = "INSERT INTO samples VALUES (?3, ?4, ?1, ?2, ?5, ?6, ?7, ?8, ?9, ?10)",
	/* All samples of an instance lie on one shelf, so its oldest one shows which. */
	[LEAVE_SHELVES] = "DELETE" OF_INSTANCE
			  " AND id < (SELECT CASE shelf WHEN ?3 THEN 0 ELSE ?4 END" OF_INSTANCE
			  " ORDER BY id LIMIT 1)",
	[TRIM] = "DELETE" OF_INSTANCE " AND id <= (SELECT id" OF_INSTANCE
		 " ORDER BY id DESC LIMIT 1 OFFSET ?3)",
	[REMOVE] = "DELETE" OF_INSTANCE,
	[REMOVE_ALIAS] = "DELETE FROM samples WHERE place = ?1 AND alias = ?2",
	[EXPIRE] = "DELETE FROM samples WHERE expires <= ?",
	[VISIT] = "SELECT writer, seq, source_time, id, payload, (SELECT writer FROM samples"
		  " WHERE place = s.place AND instance = s.instance ORDER BY id DESC LIMIT 1)"
		  " FROM samples s WHERE shelf = ? AND id > ? AND id <= ? ORDER BY id",
};

static const char *remedy(int error)
{
	switch (error) {
	case SQLITE_NOTADB: return "; choose another file";
	case SQLITE_CORRUPT:
		return "; restore a backup, or move the file away to start with no samples";
	case SQLITE_FULL: return "; free some space and start the store again";
	default: return "";
	}
}

static bool fail(struct database *d)
{
	if (!d->failed)
		complain("%s: %s%s", d->path, shown(sqlite3_errmsg(d->db)),
			 remedy(sqlite3_errcode(d->db)));
	d->failed = true;
	return false;
}

static bool execute(struct database *d, const char *sql)
{
	return sqlite3_exec(d->db, sql, NULL, NULL, NULL) == SQLITE_OK || fail(d);
}

static bool next_row(struct database *d, sqlite3_stmt *s)
{
	int rc = sqlite3_step(s);

	if (rc != SQLITE_ROW && rc != SQLITE_DONE)
		fail(d);
	return rc == SQLITE_ROW;
}

static bool finish(struct database *d, sqlite3_stmt *s)
{
	sqlite3_reset(s);
	sqlite3_clear_bindings(s);
	return !d->failed;
}

static bool run(struct database *d, sqlite3_stmt *s)
{
	if (!d->failed)
		next_row(d, s);
	return finish(d, s);
}

/* Runs a statement that changes the file, in the open transaction or a new one. */
static bool change(struct database *d, sqlite3_stmt *s)
{
	if (sqlite3_get_autocommit(d->db))
		run(d, d->statements[BEGIN]);
	return run(d, s);
}

bool database_commit(struct database *d)
{
	return sqlite3_get_autocommit(d->db) ? !d->failed : run(d, d->statements[COMMIT]);
}

static int64_t number_of(struct database *d, const char *sql)
{
	sqlite3_stmt *s = NULL;
	int64_t number = 0;

	if (sqlite3_prepare_v2(d->db, sql, -1, &s, NULL) != SQLITE_OK)
		fail(d);
	else if (next_row(d, s))
		number = sqlite3_column_int64(s, 0);
	sqlite3_finalize(s);
	return number;
}

int64_t database_count(struct database *d)
{
	return number_of(d, "SELECT count(*) FROM samples");
}

/* ---- shelves ---- */

static struct shelf *append_shelf(struct database *d, const struct stream *s)
{
	struct shelf *shelf = calloc(1, sizeof(*shelf)), **link = &d->shelves;

	if (!shelf || !stream_init(&shelf->stream, s->topic, s->type_name, s->keyed, &s->qos)) {
		free(shelf);
		complain("no memory");
		d->failed = true;
		return NULL;
	}
	while (*link)
		link = &(*link)->next;
	return *link = shelf;
}

static char *text_at(sqlite3_stmt *s, int column)
{
	const unsigned char *text = sqlite3_column_text(s, column);

	return text ? (char *)text : "";
}

static bool load_shelf(struct database *d, sqlite3_stmt *s, struct catalog *catalog)
{
	static struct qos_words words;
	const char *names = text_at(s, 6);
	const void *information = sqlite3_column_blob(s, 7), *mapping = sqlite3_column_blob(s, 8);
	struct qos_error error;
	struct shelf *shelf;

	qos_words_init(&words, true);
	if (qos_words_parse(&words, text_at(s, 5), true, &error) != 0) {
		complain("%s: the QoS of topic %s is damaged", d->path, shown(text_at(s, 2)));
		return false;
	}
	for (int at = 0; at < sqlite3_column_bytes(s, 6); at += (int)strlen(names + at) + 1)
		qos_words_add_partition(&words, names + at);
	shelf = append_shelf(d, &(struct stream){text_at(s, 2), text_at(s, 3),
						 sqlite3_column_int(s, 4), words.qos});
	if (!shelf)
		return false;
	shelf->id = sqlite3_column_int64(s, 0);
	shelf->place = sqlite3_column_int64(s, 1);
	shelf->type = catalog_from_objects(catalog, information, (size_t)sqlite3_column_bytes(s, 7),
					   mapping, (size_t)sqlite3_column_bytes(s, 8));
	return true;
}

static bool save_shelf(struct database *d, const struct shelf *shelf)
{
	char qos[STREAM_QOS_BYTES], names[QOS_PARTITIONS_MAX * 256], *end = names;
	sqlite3_stmt *s = d->statements[ADD_SHELF];
	const struct stream *stream = &shelf->stream;

	/* Each name ends with a NUL. */
	for (uint32_t i = 0; i < stream->qos.partition_count && i < QOS_PARTITIONS_MAX; i++)
		end += snprintf(end, 256, "%.255s", stream->qos.partitions[i]) + 1;
	sqlite3_bind_int64(s, 1, shelf->id);
	sqlite3_bind_int64(s, 2, shelf->place);
	sqlite3_bind_int(s, 3, stream->qos.durability == APUS_PERSISTENT);
	sqlite3_bind_text(s, 4, stream->topic, -1, SQLITE_STATIC);
	sqlite3_bind_text(s, 5, stream->type_name, -1, SQLITE_STATIC);
	sqlite3_bind_int(s, 6, stream->keyed);
	sqlite3_bind_text(s, 7, stream_qos_text(&stream->qos, qos), -1, SQLITE_STATIC);
	sqlite3_bind_blob(s, 8, names, (int)(end - names), SQLITE_STATIC);
	if (shelf->type) {
		sqlite3_bind_blob(s, 9, shelf->type->type_information,
				  (int)shelf->type->type_information_bytes, SQLITE_STATIC);
		sqlite3_bind_blob(s, 10, shelf->type->type_mapping,
				  (int)shelf->type->type_mapping_bytes, SQLITE_STATIC);
	}
	return change(d, s);
}

static bool same_type(const struct apus_type *a, const struct apus_type *b)
{
	return a == b ||
	       (a && b && a->type_information_bytes == b->type_information_bytes &&
		memcmp(a->type_information, b->type_information, a->type_information_bytes) == 0);
}

struct shelf *database_shelf(struct database *d, const struct stream *stream,
			     const struct apus_type *type)
{
	int64_t id = 1, place = 0;
	struct shelf *shelf;

	for (shelf = d->shelves; shelf; shelf = shelf->next) {
		if (same_type(shelf->type, type) && stream_equal(&shelf->stream, stream))
			return shelf;
		/* TRANSIENT samples must not displace those that are to outlast the store. */
		if (stream_same_place(&shelf->stream, stream) &&
		    shelf->stream.qos.durability == stream->qos.durability)
			place = shelf->place;
		id = shelf->id + 1;
	}
	shelf = append_shelf(d, stream);
	if (!shelf)
		return NULL;
	shelf->id = id;
	shelf->place = place ? place : id;
	shelf->type = type;
	return save_shelf(d, shelf) ? shelf : NULL;
}

/* ---- the file ---- */

static bool upgrade(struct database *d)
{
	int64_t version = number_of(d, "PRAGMA user_version");
	bool is_ours = number_of(d, "PRAGMA application_id") == APPLICATION_ID && version > 0;
	bool is_empty = number_of(d, "SELECT count(*) FROM sqlite_master") == 0 && version == 0;

	if (d->failed)
		return false;
	if (!is_ours && !is_empty) {
		complain("%s is the database of another program; choose another file", d->path);
		return false;
	}
	if (version > DATABASE_VERSION) {
		complain(
			"%s has schema version %lld, and this Apus reads up to %d; use a newer Apus",
			d->path, (long long)version, DATABASE_VERSION);
		return false;
	}
	/* In WAL mode a commit survives the process without a sync, and a power cut can lose only
	 * the last commits, never the file. */
	execute(d, "PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; BEGIN IMMEDIATE");
	while (!d->failed && version < DATABASE_VERSION)
		execute(d, upgrades[version++]);
	return !d->failed &&
	       execute(d,
		       "DELETE FROM samples WHERE shelf IN (SELECT id FROM shelves WHERE NOT persistent);"
		       "DELETE FROM shelves WHERE NOT persistent; COMMIT");
}

bool database_open(struct database *d, const char *path, struct catalog *catalog)
{
	char *file = NULL;
	bool good;

	*d = (struct database){.path = path,
			       .lock_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0666)};
	if (d->lock_fd < 0 || flock(d->lock_fd, LOCK_EX | LOCK_NB) != 0) {
		complain("%s: %s", path,
			 errno == EWOULDBLOCK ? "another store is using it" : strerror(errno));
		return false;
	}
	/* SQLite gives names such as ":memory:" and "file:..." a meaning of their own. */
	file = realpath(path, NULL);
	good = sqlite3_open_v2(file ? file : path, &d->db, SQLITE_OPEN_READWRITE, NULL) ==
	       SQLITE_OK;
	free(file);
	if (!good)
		return fail(d);
	sqlite3_busy_timeout(d->db, BUSY_MS);
	sqlite3_db_config(d->db, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 0, NULL);
	good = upgrade(d);
	for (int i = 0; good && i < DATABASE_STATEMENTS; i++)
		good = sqlite3_prepare_v2(d->db, statements[i], -1, &d->statements[i], NULL) ==
			       SQLITE_OK ||
		       fail(d);
	while (good && next_row(d, d->statements[SHELVES]))
		good = load_shelf(d, d->statements[SHELVES], catalog);
	if (!good)
		return false;
	d->last_id = number_of(d, "SELECT max(id) FROM samples");
	return finish(d, d->statements[SHELVES]);
}

void database_close(struct database *d)
{
	for (int i = 0; i < DATABASE_STATEMENTS; i++)
		sqlite3_finalize(d->statements[i]);
	sqlite3_close(d->db);
	if (d->lock_fd >= 0)
		close(d->lock_fd);
	for (struct shelf *shelf = d->shelves; shelf; shelf = d->shelves) {
		d->shelves = shelf->next;
		stream_fini(&shelf->stream);
		free(shelf);
	}
}

/* ---- samples ---- */

static sqlite3_stmt *for_instance(struct database *d, enum statement which,
				  const struct shelf *shelf, const uint8_t *hash)
{
	sqlite3_stmt *s = d->statements[which];

	sqlite3_bind_int64(s, 1, shelf->place);
	sqlite3_bind_blob(s, 2, hash, APUS_KEY_HASH_BYTES, SQLITE_STATIC);
	return s;
}

static struct apus_guid guid_at(sqlite3_stmt *s, int column)
{
	const void *bytes = sqlite3_column_blob(s, column);
	struct apus_guid guid = {{0}};

	if (sqlite3_column_bytes(s, column) == sizeof(guid))
		memcpy(&guid, bytes, sizeof(guid));
	return guid;
}

static struct apus_raw_sample sample_at(sqlite3_stmt *s)
{
	return (struct apus_raw_sample){.writer = guid_at(s, 0),
					.seq = sqlite3_column_int64(s, 1),
					.source_time_ns = sqlite3_column_int64(s, 2)};
}

bool database_latest(struct database *d, const struct shelf *shelf, const struct instance *instance,
		     struct apus_raw_sample *sample_out)
{
	sqlite3_stmt *s = for_instance(d, LATEST, shelf, instance->hash);
	bool found = next_row(d, s);

	if (found)
		*sample_out = sample_at(s);
	return finish(d, s) && found;
}

bool database_put(struct database *d, const struct shelf *shelf, const struct instance *instance,
		  const struct apus_raw_sample *sample, uint32_t depth)
{
	int64_t written_ns = sample->source_time_ns == INT64_MIN ? sample->reception_time_ns
								 : sample->source_time_ns;
	int64_t lifespan_ns = shelf->stream.qos.lifespan_ns, expires_ns;
	sqlite3_stmt *s = for_instance(d, LEAVE_SHELVES, shelf, instance->hash);

	sqlite3_bind_int64(s, 3, shelf->id);
	sqlite3_bind_int64(s, 4, ++d->last_id);
	change(d, s);
	s = for_instance(d, INSERT, shelf, instance->hash);
	sqlite3_bind_int64(s, 3, d->last_id);
	sqlite3_bind_int64(s, 4, shelf->id);
	if (memcmp(instance->alias, instance->hash, APUS_KEY_HASH_BYTES) != 0)
		sqlite3_bind_blob(s, 5, instance->alias, APUS_KEY_HASH_BYTES, SQLITE_STATIC);
	sqlite3_bind_blob(s, 6, &sample->writer, sizeof(sample->writer), SQLITE_STATIC);
	sqlite3_bind_int64(s, 7, sample->seq);
	sqlite3_bind_int64(s, 8, written_ns);
	if (lifespan_ns != APUS_INFINITE_NS &&
	    !__builtin_add_overflow(written_ns, lifespan_ns, &expires_ns))
		sqlite3_bind_int64(s, 9, expires_ns);
	sqlite3_bind_blob(s, 10, sample->payload, (int)sample->payload_bytes, SQLITE_STATIC);
	if (!change(d, s) || depth == 0)
		return !d->failed;
	s = for_instance(d, TRIM, shelf, instance->hash);
	sqlite3_bind_int64(s, 3, depth);
	return change(d, s);
}

bool database_remove(struct database *d, const struct shelf *shelf,
		     const uint8_t hash[APUS_KEY_HASH_BYTES])
{
	/* One instance's alias can be another's hash, so the alias counts only if the hash does not. */
	return change(d, for_instance(d, REMOVE, shelf, hash)) &&
	       (sqlite3_changes(d->db) > 0 ||
		change(d, for_instance(d, REMOVE_ALIAS, shelf, hash)));
}

bool database_expire(struct database *d, int64_t now_wall_ns)
{
	sqlite3_bind_int64(d->statements[EXPIRE], 1, now_wall_ns);
	return change(d, d->statements[EXPIRE]);
}

bool database_visit(struct database *d, const struct shelf *shelf, int64_t after_id,
		    int64_t last_id, bool (*visit)(void *user, const struct stored *stored),
		    void *user)
{
	sqlite3_stmt *s = d->statements[VISIT];
	bool more = true;

	sqlite3_bind_int64(s, 1, shelf->id);
	sqlite3_bind_int64(s, 2, after_id);
	sqlite3_bind_int64(s, 3, last_id);
	while (more && next_row(d, s)) {
		struct stored stored = {sqlite3_column_int64(s, 3), sample_at(s), guid_at(s, 5)};

		stored.sample.payload = sqlite3_column_blob(s, 4);
		stored.sample.payload_bytes = (uint32_t)sqlite3_column_bytes(s, 4);
		more = !stored.sample.payload || visit(user, &stored);
	}
	return finish(d, s);
}
