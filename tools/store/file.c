/* SPDX-License-Identifier: Apache-2.0 */
/* The store's file: its schema, its transactions and its backup; see database.h. */
#include "tools/store/sql.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tools/common/display.h"
#include "tools/common/private_file.h"
#include "tools/common/session.h"
#include "tools/common/terminal.h"

#define APPLICATION_ID 0x41505553 /* "APUS" */
#define ID_BYTES       16
/* How long one attempt to write waits for another program's lock. Readers are served in between. */
#define BUSY_MS 20
#define WARN_NS INT64_C(1000000000)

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

/* ---- statements ---- */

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

static void set_busy(struct database *d, int64_t since_ns)
{
	/* Relaxed: watchdog.c reads nothing else. */
	atomic_store_explicit(&d->busy_since_ns, since_ns, memory_order_relaxed);
}

static bool execute(struct database *d, const char *sql)
{
	int rc;

	set_busy(d, session_now_ns());
	rc = sqlite3_exec(d->db, sql, NULL, NULL, NULL);
	set_busy(d, 0);
	return rc == SQLITE_OK || fail(d);
}

sqlite3_stmt *sql_statement(struct database *d, const char *sql, const int64_t *numbers,
			    size_t count)
{
	size_t idx = 0;

	while (d->statements[idx].sql && d->statements[idx].sql != sql)
		idx++;
	assert(idx < DATABASE_STATEMENTS - 1);
	if (!d->statements[idx].sql &&
	    sqlite3_prepare_v2(d->db, sql, -1, &d->statements[idx].prepared, NULL) != SQLITE_OK)
		fail(d);
	d->statements[idx].sql = sql;
	for (size_t i = 0; i < count; i++)
		sqlite3_bind_int64(d->statements[idx].prepared, (int)i + 1, numbers[i]);
	return d->statements[idx].prepared;
}

sqlite3_stmt *sql_bind_id(sqlite3_stmt *s, int parameter, const void *id)
{
	sqlite3_bind_blob(s, parameter, id, ID_BYTES, SQLITE_STATIC);
	return s;
}

void sql_read_id(sqlite3_stmt *s, int column, void *id_out)
{
	const void *bytes = sqlite3_column_blob(s, column);

	if (sqlite3_column_bytes(s, column) == ID_BYTES)
		memcpy(id_out, bytes, ID_BYTES);
	else
		memset(id_out, 0, ID_BYTES);
}

bool sql_next(struct database *d, sqlite3_stmt *s)
{
	int rc;

	set_busy(d, session_now_ns());
	rc = d->failed ? SQLITE_DONE : sqlite3_step(s);
	set_busy(d, 0);
	if (rc == SQLITE_ROW)
		return true;
	if (rc != SQLITE_DONE)
		fail(d);
	sqlite3_reset(s);
	return false;
}

int64_t sql_run(struct database *d, sqlite3_stmt *s)
{
	int64_t number;

	if (!sql_next(d, s))
		return 0;
	number = sqlite3_column_int64(s, 0);
	sqlite3_reset(s);
	return number;
}

int64_t sql_number(struct database *d, const char *sql)
{
	sqlite3_stmt *s = NULL;
	int64_t number;

	if (sqlite3_prepare_v2(d->db, sql, -1, &s, NULL) != SQLITE_OK)
		fail(d);
	number = sql_run(d, s);
	sqlite3_finalize(s);
	return number;
}

/* ---- transactions ---- */

static void note_locked(struct database *d)
{
	if (d->locked_since_ns == 0)
		d->locked_since_ns = session_now_ns();
	if (d->has_warned || session_now_ns() - d->locked_since_ns < WARN_NS)
		return;
	complain("warning: another program has locked %s; writers wait until it lets go", d->path);
	d->has_warned = true;
}

static int wait_for_lock(void *database, int attempts)
{
	(void)attempts;
	note_locked(database);
	sqlite3_sleep(BUSY_MS);
	return 1;
}

bool database_begin(struct database *d)
{
	int rc;

	if (d->failed)
		return false;
	sqlite3_busy_timeout(d->db, BUSY_MS);
	rc = sqlite3_exec(d->db, "BEGIN IMMEDIATE", NULL, NULL, NULL);
	sqlite3_busy_handler(d->db, wait_for_lock, d);
	if (rc == SQLITE_BUSY) {
		note_locked(d);
		return false;
	}
	d->locked_since_ns = 0;
	d->has_warned = false;
	return rc == SQLITE_OK || fail(d);
}

void database_skip_syncs(struct database *d)
{
	execute(d, "PRAGMA synchronous = NORMAL");
}

bool database_commit(struct database *d)
{
	samples_trim(d);
	origins_save(d);
	return !d->failed && execute(d, "COMMIT");
}

/* ---- the file ---- */

static bool connect_to(struct database *d, int mode)
{
	/* SQLite gives names such as ":memory:" and "file:..." a meaning of their own. */
	char *file = realpath(d->path, NULL);
	int rc;

	if (!file) {
		complain("%s: %s", d->path, strerror(errno));
		return false;
	}
	sqlite3_config(SQLITE_CONFIG_MEMSTATUS,
		       0); /* its counters cost a mutex for each allocation */
	rc = sqlite3_open_v2(file, &d->db, mode | SQLITE_OPEN_NOMUTEX, NULL);
	free(file);
	if (rc != SQLITE_OK)
		return fail(d);
	sqlite3_busy_handler(d->db, wait_for_lock, d);
	sqlite3_db_config(d->db, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 0, NULL);
	return true;
}

/* All steps are one transaction, so a kill leaves the old version. */
static bool upgrade(struct database *d)
{
	int64_t version = sql_number(d, "PRAGMA user_version");
	bool is_ours = sql_number(d, "PRAGMA application_id") == APPLICATION_ID && version > 0;
	bool is_empty = sql_number(d, "SELECT count(*) FROM sqlite_master") == 0 && version == 0;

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
	execute(d,
		"PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA secure_delete = OFF;"
		"PRAGMA cache_size = -32768; PRAGMA wal_autocheckpoint = 4096;"
		"PRAGMA journal_size_limit = 33554432; BEGIN IMMEDIATE");
	if (version > 0 && version < DATABASE_VERSION)
		fprintf(stderr, "upgrading %s to schema version %d\n", d->path, DATABASE_VERSION);
	while (!d->failed && version < DATABASE_VERSION)
		execute(d, upgrades[version++]);
	/* The checkpoint syncs a commit whose store was killed before it could. */
	return !d->failed &&
	       execute(d,
		       "DELETE FROM samples WHERE shelf IN (SELECT id FROM shelves WHERE NOT persistent);"
		       "DELETE FROM writers WHERE place IN (SELECT place FROM shelves WHERE NOT persistent);"
		       "DELETE FROM spans WHERE place IN (SELECT place FROM shelves WHERE NOT persistent);"
		       "DELETE FROM shelves WHERE NOT persistent; COMMIT; PRAGMA wal_checkpoint");
}

bool database_open(struct database *d, const char *path, struct catalog *catalog)
{
	*d = (struct database){.path = path,
			       .lock_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0666)};
	if (d->lock_fd < 0 || flock(d->lock_fd, LOCK_EX | LOCK_NB) != 0 ||
	    keep_private(d->lock_fd) != 0) {
		complain("%s: %s", path,
			 errno == EWOULDBLOCK ? "another store is using it" : strerror(errno));
		return false;
	}
	if (!connect_to(d, SQLITE_OPEN_READWRITE) || !upgrade(d))
		return false;
	d->last_id = sql_number(d, "SELECT max(id) FROM (SELECT max(id) AS id FROM samples"
				   " UNION SELECT max(last_id) FROM writers)");
	d->removed_id = sql_number(d, "SELECT max(removed_id) FROM writers");
	d->era = sql_number(d, "SELECT max(last_era) FROM writers");
	d->file_id = sql_number(d, "SELECT id FROM file");
	return samples_init(d) && origins_init(d) && shelves_load(d, catalog);
}

void database_close(struct database *d)
{
	for (int i = 0; i < DATABASE_STATEMENTS; i++)
		sqlite3_finalize(d->statements[i].prepared);
	sqlite3_close(d->db);
	free(d->cache);
	free(d->pending);
	free(d->origins);
	if (d->lock_fd >= 0)
		close(d->lock_fd);
	for (struct shelf *shelf = d->shelves; shelf; shelf = d->shelves) {
		d->shelves = shelf->next;
		stream_fini(&shelf->stream);
		free(shelf);
	}
}

/* One step copies all pages from one snapshot. In several steps, each commit would restart the copy. */
static bool copy_pages(struct database *from, struct database *to)
{
	sqlite3_backup *backup = sqlite3_backup_init(to->db, "main", from->db, "main");

	if (!backup)
		return fail(to);
	sqlite3_backup_step(backup, -1);
	return sqlite3_backup_finish(backup) == SQLITE_OK || fail(to);
}

/* The copy is another file, and lacks what the original gets from now on. */
static bool mark_copy(struct database *d)
{
	return sql_number(d, "PRAGMA user_version") != DATABASE_VERSION ||
	       execute(d,
		       "BEGIN; UPDATE file SET id = random(); UPDATE shelves SET gap_id = -1; COMMIT");
}

int database_back_up(const char *path, const char *copy_path)
{
	struct stat st;
	/* The copy of a private file is private. */
	const mode_t mode = 0600 | (stat(path, &st) == 0 ? st.st_mode & 0066 : 0);
	struct database from = {.path = path, .lock_fd = -1};
	struct database to = {.path = copy_path,
			      .lock_fd =
				      open(copy_path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, mode)};
	bool good;

	if (to.lock_fd < 0)
		return complain_failed("%s: %s", copy_path, strerror(errno));
	good = connect_to(&from, SQLITE_OPEN_READONLY) && execute(&from, "SELECT 1 FROM shelves") &&
	       connect_to(&to, SQLITE_OPEN_READWRITE) && copy_pages(&from, &to) && mark_copy(&to);
	database_close(&from);
	database_close(&to);
	if (!good)
		unlink(copy_path);
	return good ? EXIT_DONE : EXIT_FAILED;
}
