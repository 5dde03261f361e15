/* SPDX-License-Identifier: Apache-2.0 */
/* Opens, commits and closes the store's file; see database.h. */
#include "store/database/sql.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/shared/refusal.h"
#include "toolkit/common/private_file.h"
#include "toolkit/common/terminal.h"

#define LOCK_PAUSE_US 50000

/* ---- transactions ---- */

void database_skip_syncs(struct database *d)
{
	sql_execute(d, "PRAGMA synchronous = NORMAL");
}

void database_save_file(struct database *d)
{
	static const char sql[] =
		"REPLACE INTO file (rowid, id, revision, indexed_id, met, forgotten, is_open, checksum)"
		" VALUES (1, " SUMMED(SQL_6) ")";
	struct file_record *f = &d->file;

	f->revision++;
	sql_run(d, STATEMENT(d, sql, f->id, f->revision, f->indexed_id, f->met_ns, f->forgotten_ns,
			     f->is_open));
}

bool database_commit(struct database *d)
{
	samples_flush(d);
	blocks_close_all(d);
	origins_save(d);
	doubts_save(d);
	if (!d->failed)
		disk_reserve(d);
	sql_run(d, sql_statement(d, "COMMIT", NULL, 0));
	sql_set_busy(d, true);
	if (!d->failed)
		disk_verify(d);
	sql_set_busy(d, false);
	return !d->failed;
}

/* ---- opening ---- */

/* Only disk_reads_alone() shares the lock, and it must not make the start of a store fail. */
static bool take_lock(int fd, const char *path)
{
	for (bool has_said = false; flock(fd, LOCK_EX | LOCK_NB) != 0; has_said = true) {
		if (errno != EWOULDBLOCK || flock(fd, LOCK_SH | LOCK_NB) != 0)
			return false;
		flock(fd, LOCK_UN);
		if (!has_said)
			complain("waiting for another program to finish reading %s", path);
		usleep(LOCK_PAUSE_US);
	}
	return true;
}

int file_lock(const char *path)
{
	const int opened = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0666);
	/* If stderr is closed, a message must not go into the file. */
	const int fd = opened >= 0 && opened < 3 ? fcntl(opened, F_DUPFD_CLOEXEC, 3) : opened;
	struct stat status;

	if (fd != opened)
		close(opened);
	if (fd >= 0 && fstat(fd, &status) == 0 && !S_ISREG(status.st_mode))
		complain("%s: not a regular file", path);
	else if (fd >= 0 && take_lock(fd, path) && keep_private(fd) == 0)
		return fd;
	else if (errno == EACCES)
		complain("%s: %s; give the file and its directory to the user of the store", path,
			 strerror(errno));
	else
		complain("%s: %s", path,
			 errno == EWOULDBLOCK ? "another store is using it" : apus_refusal(errno));
	if (fd >= 0)
		close(fd);
	return -1;
}

bool file_read_record(struct database *d)
{
	sqlite3_stmt *s = sql_statement(d, "SELECT * FROM file WHERE rowid = 1", NULL, 0);
	struct file_record *f = &d->file;

	if (!sql_next_sound(d, s, FILE_CHECKSUM))
		return sql_corrupt(d, "its identity is missing");
	sql_read_numbers(s, 0,
			 (int64_t *const[]){&f->id, &f->revision, &f->indexed_id, &f->met_ns,
					    &f->forgotten_ns, &f->is_open, NULL});
	sqlite3_reset(s);
	return true;
}

bool file_load(struct database *d, struct catalog *catalog)
{
	file_read_record(d);
	sql_verify(d, "SELECT * FROM writers", ORIGIN_CHECKSUM);
	sql_verify(d, "SELECT * FROM spans", SPAN_CHECKSUM);
	d->last_id = sql_number(d, "SELECT max(last_id) FROM writers");
	raise_to(&d->last_id, d->file.indexed_id);
	d->logical_time = sql_number(d, "SELECT max(last_era) FROM writers");
	doubts_load(d);
	tombstones_load(d);
	return topic_versions_load(d, catalog);
}

#define TRANSIENT " WHERE place IN (SELECT place FROM shelves WHERE NOT persistent);"

static void drop_transient(struct database *d)
{
	sql_verify(d, "SELECT * FROM shelves", VERSION_CHECKSUM);
	sql_execute(d, "DELETE FROM samples" TRANSIENT "DELETE FROM blocks" TRANSIENT
		       "DELETE FROM instances" TRANSIENT "DELETE FROM writers" TRANSIENT
		       "DELETE FROM spans" TRANSIENT "DELETE FROM doubts" TRANSIENT
		       "DELETE FROM shelves WHERE NOT persistent");
}

/* A value that is simply gone would count as replaced, so the DELETE of another program leaves a wrong
 * checksum instead. The store's own connections run no triggers. */
static const char guard_values[] =
	"CREATE TRIGGER IF NOT EXISTS deletion_is_damage BEFORE DELETE ON samples BEGIN"
	" UPDATE samples SET payload = NULL WHERE id = old.id; SELECT raise(IGNORE); END";

/* The upgrade is one transaction, so a kill or a full disk leaves the old version. */
static bool prepare(struct database *d, int64_t version, struct catalog *catalog)
{
	const bool has_lost_commits = version && wal_is_damaged(d);

	if (version == 0)
		sql_execute(d, "PRAGMA auto_vacuum = INCREMENTAL");
	/* The checkpoint syncs a commit whose store was killed before it could, and empties the log. */
	if (!sql_execute(
		    d,
		    "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;"
		    "PRAGMA secure_delete = OFF; PRAGMA cache_size = -16384;"
		    "PRAGMA journal_size_limit = 33554432; PRAGMA wal_checkpoint; BEGIN IMMEDIATE"))
		return false;
	if (version == DATABASE_VERSION && file_read_record(d) && disk_reports_lack(d))
		return false;
	disk_watch(d);
	schema_upgrade(d, version);
	sql_execute(d, guard_values);
	drop_transient(d);
	if (!file_load(d, catalog))
		return false;
	blocks_find_out_of_order(d);
	gaps_convert(d);
	if (has_lost_commits)
		gaps_open(d);
	d->damages += has_lost_commits;
	instances_recover(d);
	d->file.is_open = true;
	database_save_file(d);
	return database_commit(d);
}

/* An empty file is what a failed copy or a redirection leaves. A marker tells it from a new file whose store was
 * killed before its first commit. */
static bool may_be_empty(const char *path, const char *marker)
{
	if (access(path, F_OK) == 0 || errno != ENOENT)
		return access(marker, F_OK) == 0;
	mknod(marker, S_IFREG | 0600, 0);
	return true;
}

static bool refuse_empty(const char *path)
{
	complain("%s is empty; restore a backup, or delete the file to start a new store", path);
	return false;
}

/* Returns the file's version, or -1. */
static int64_t connect_to(struct database *d, const char *path, bool is_new)
{
	int64_t version = 0;

	*d = (struct database){.path = path, .lock_fd = file_lock(path)};
	if (d->lock_fd < 0)
		return -1;
	disk_avoid_copies(d->lock_fd);
	/* The log of a file without bytes stays where it is. */
	if (is_new || lseek(d->lock_fd, 0, SEEK_END) != 0) {
		if (!sql_connect(d, path, SQLITE_OPEN_READWRITE) || !disk_open(d))
			return -1;
		version = schema_version(d);
	}
	return !d->failed && (version || is_new || refuse_empty(path)) ? version : -1;
}

static bool open_once(struct database *d, const char *path, struct catalog *catalog)
{
	char marker[PATH_MAX + 16];
	int64_t version;
	bool is_old;

	snprintf(marker, sizeof(marker), "%s.apus-new", path);
	version = connect_to(d, path, may_be_empty(path, marker));
	if (version < 0 || !samples_init(d) || !instances_init(d) || !origins_init(d))
		return false;
	is_old = version > 0 && version < DATABASE_VERSION;
	if (is_old)
		fprintf(stderr, "upgrading %s to schema version %d\n", path, DATABASE_VERSION);
	if (!prepare(d, version, catalog)) {
		if (is_old && !d->is_corrupt)
			complain(
				"%s keeps schema version %d; the upgrade needs free space of up to "
				"twice its size",
				path, (int)version);
		return false;
	}
	/* After a failure the log keeps its space on the disk, for the next start. */
	sqlite3_db_config(d->db, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
	disk_checkpoint(d);
	if (!d->failed)
		unlink(marker);
	return !d->failed;
}

bool database_open(struct database *d, const char *path, struct catalog *catalog)
{
	bool is_open = open_once(d, path, catalog);

	if (is_open || !d->is_corrupt)
		return is_open;
	database_close(d);
	is_open = database_repair(path) == EXIT_DONE && open_once(d, path, catalog);
	d->damages++;
	return is_open;
}

/* The file stays as it is, because an older release may be using it. SQLite deletes the copy. */
static bool upgrade_copy(struct database *d, struct database *old, int64_t version)
{
	if (sql_open(d, "", SQLITE_OPEN_READWRITE) && sql_copy(old, d)) {
		database_close(old);
		sql_execute(d, "PRAGMA secure_delete = OFF; BEGIN");
		schema_upgrade(d, version);
	}
	if (d->failed && !d->is_corrupt)
		complain(
			"%s has schema version %d; reading it needs free space of up to three times "
			"its size in TMPDIR",
			d->path, (int)version);
	return !d->failed;
}

static int64_t begin_reading(struct database *d, const char *path)
{
	*d = (struct database){.path = path, .lock_fd = -1};
	return sql_connect(d, path, SQLITE_OPEN_READONLY) && sql_execute(d, "BEGIN")
		       ? schema_version(d)
		       : 0;
}

bool database_inspect(struct database *d, const char *path, struct catalog *catalog)
{
	const int64_t version = begin_reading(d, path);
	struct database old;
	bool good;

	if (d->failed || version == 0)
		return sql_corrupt(d, "it is empty");
	if (version == DATABASE_VERSION) {
		good = samples_init(d) && origins_init(d) && file_load(d, catalog);
		disk_reports_lack(d);
		return good;
	}
	old = *d;
	*d = (struct database){.path = path, .lock_fd = -1};
	good = samples_init(d) && instances_init(d) && origins_init(d) &&
	       upgrade_copy(d, &old, version) && file_load(d, catalog);
	database_close(&old);
	return good;
}

/* ---- closing ---- */

void database_finish(struct database *d)
{
	if (!database_begin(d))
		return;
	d->file.is_open = false;
	database_save_file(d);
	if (database_commit(d))
		sqlite3_db_config(d->db, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 0, NULL);
}

void database_close(struct database *d)
{
	for (int i = 0; i < DATABASE_STATEMENTS; i++)
		sqlite3_finalize(d->statements[i].prepared);
	sqlite3_close(d->db);
	blocks_free(d);
	topic_versions_free(d);
	doubts_free(d);
	free(d->real_path);
	free(d->disk);
	free(d->instances);
	free(d->pending);
	free(d->key_filter);
	free(d->origins);
	if (d->lock_fd >= 0)
		close(d->lock_fd);
	*d = (struct database){.path = d->path, .lock_fd = -1, .failed = true};
}
