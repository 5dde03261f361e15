/* SPDX-License-Identifier: Apache-2.0 */
/* Connections, statements and the checksums of table rows; see sql.h. */
#include "store/database/sql.h"

#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <stdatomic.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "base/shared/refusal.h"
#include "toolkit/common/display.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"

#define ID_BYTES 16
/* How long one attempt to write waits for another program's lock. Readers are served in between. */
#define BUSY_MS 20
#define WARN_NS INT64_C(1000000000)

/* ---- failures ---- */

static const char *remedy(int error)
{
	switch (error) {
	case SQLITE_NOTADB: return "; choose another file, or restore a backup if it is damaged";
	case SQLITE_READONLY:
		return "; this user must be able to write the file, its -wal and -shm files, and their directory";
	case SQLITE_FULL: return "; free some space";
	case SQLITE_IOERR: return "; check whether the disk is full or failing";
	default: return "";
	}
}

const char *sql_size_remedy(const struct database *d, int error)
{
	return d->disk && d->last_id && (error == ENOSPC || error == EDQUOT || error == EFBIG)
		       ? ", or start the store again with a smaller --max-size"
		       : "";
}

/* SQLite does not note errno on every path. */
static int system_error(const struct database *d, int error)
{
	const int last = errno, noted = sqlite3_system_errno(d->db);

	if (error != SQLITE_IOERR && error != SQLITE_CANTOPEN)
		return 0;
	return noted ? noted : last;
}

bool sql_corrupt(struct database *d, const char *what)
{
	if (!d->failed)
		complain("%s is damaged: %s", d->path, shown(what));
	d->is_corrupt |= !d->failed;
	d->failed = true;
	return false;
}

/* The statements are fixed, so only a damaged or altered table makes one invalid or breaks a constraint. */
bool sql_fail(struct database *d)
{
	const int error = sqlite3_errcode(d->db);
	const int cause = error == SQLITE_FULL ? ENOSPC : system_error(d, error);
	const char *limit = error == SQLITE_FULL ? NULL : apus_limit_behind(cause);

	if (error == SQLITE_CORRUPT || error == SQLITE_ERROR || error == SQLITE_CONSTRAINT)
		return sql_corrupt(d, sqlite3_errmsg(d->db));
	if (!d->failed)
		complain("%s: %s%s%s%s", d->path, shown(sqlite3_errmsg(d->db)),
			 limit ? "; " : remedy(error), limit ? limit : "",
			 limit || error == SQLITE_FULL ? sql_size_remedy(d, cause) : "");
	d->failed = true;
	return false;
}

void *sql_allocate(struct database *d, size_t bytes)
{
	void *memory = calloc(1, bytes);

	if (!memory && !d->failed)
		complain("no memory");
	d->failed |= !memory;
	return memory;
}

/* ---- statements ---- */

void sql_set_busy(struct database *d, bool is_busy)
{
	/* Relaxed: watchdog.c reads nothing else. */
	atomic_store_explicit(&d->disk_call, is_busy ? ++d->disk_calls : 0, memory_order_relaxed);
}

static int step(struct database *d, sqlite3_stmt *s)
{
	int rc;

	sql_set_busy(d, true);
	rc = sqlite3_step(s);
	sql_set_busy(d, false);
	return rc;
}

bool sql_execute(struct database *d, const char *sql)
{
	sql_set_busy(d, true);
	if (!d->failed && sqlite3_exec(d->db, sql, NULL, NULL, NULL) != SQLITE_OK)
		sql_fail(d);
	sql_set_busy(d, false);
	return !d->failed;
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
		sql_fail(d);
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
	const int rc = d->failed ? SQLITE_DONE : step(d, s);

	if (rc == SQLITE_ROW)
		return true;
	if (rc != SQLITE_DONE)
		sql_fail(d);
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
		sql_fail(d);
	number = sql_run(d, s);
	sqlite3_finalize(s);
	return number;
}

void sql_read_numbers(sqlite3_stmt *s, int column, int64_t *const *numbers)
{
	while (*numbers)
		**numbers++ = sqlite3_column_int64(s, column++);
}

/* ---- checksums ---- */

/* Each value is hashed with the sum so far, plus its type, as the seed. */
static uint64_t add_value(uint64_t sum, sqlite3_value *value)
{
	const int type = sqlite3_value_type(value);
	const void *bytes;

	sum += (uint64_t)type;
	if (type == SQLITE_INTEGER) {
		const uint64_t number = htole64((uint64_t)sqlite3_value_int64(value));

		return XXH3_64bits_withSeed(&number, sizeof(number), sum);
	}
	bytes = sqlite3_value_blob(value);
	return XXH3_64bits_withSeed(bytes, bytes ? (size_t)sqlite3_value_bytes(value) : 0, sum);
}

static void checksum(sqlite3_context *context, int count, sqlite3_value **values)
{
	uint64_t sum = 0;

	for (int i = 0; i < count; i++)
		sum = add_value(sum, values[i]);
	sqlite3_result_int64(context, (int64_t)sum);
}

int64_t sql_hash(const void *data, size_t bytes)
{
	return (int64_t)XXH3_64bits_withSeed(data, bytes, SQLITE_BLOB);
}

bool sql_is_sound(sqlite3_stmt *s, enum checksum_column column)
{
	uint64_t sum = 0;

	for (int i = 0; i < (int)column; i++)
		sum = add_value(sum, sqlite3_column_value(s, i));
	return (int64_t)sum == sqlite3_column_int64(s, (int)column);
}

bool sql_has_sound_data(sqlite3_stmt *s, enum checksum_column column)
{
	return (int64_t)add_value(0, sqlite3_column_value(s, (int)column + 1)) ==
	       sqlite3_column_int64(s, (int)column - 1);
}

bool sql_next_sound(struct database *d, sqlite3_stmt *s, enum checksum_column column)
{
	if (!sql_next(d, s))
		return false;
	if (sql_is_sound(s, column))
		return true;
	sqlite3_reset(s);
	return sql_corrupt(d, "its metadata has a wrong checksum");
}

void sql_verify(struct database *d, const char *sql, enum checksum_column column)
{
	for (sqlite3_stmt *s = sql_statement(d, sql, NULL, 0); sql_next_sound(d, s, column);)
		;
}

/* ---- locks and connections ---- */

static void note_locked(struct database *d)
{
	if (d->locked_since_ns == 0)
		d->locked_since_ns = session_now_ns();
	if (d->has_warned || session_now_ns() - d->locked_since_ns < WARN_NS)
		return;
	complain("warning: another program has locked %s; writers wait until it lets go", d->path);
	d->has_warned = true;
}

static int wait_for_lock(void *database, int)
{
	note_locked(database);
	sqlite3_sleep(BUSY_MS);
	return 1;
}

bool database_begin(struct database *d)
{
	sqlite3_stmt *begin = sql_statement(d, "BEGIN IMMEDIATE", NULL, 0);
	int rc;

	if (d->failed)
		return false;
	sqlite3_busy_timeout(d->db, BUSY_MS);
	rc = step(d, begin);
	sqlite3_reset(begin);
	sqlite3_busy_handler(d->db, wait_for_lock, d);
	if (rc == SQLITE_BUSY) {
		note_locked(d);
		return false;
	}
	d->locked_since_ns = 0;
	d->has_warned = false;
	return rc == SQLITE_DONE || sql_fail(d);
}

bool sql_open(struct database *d, const char *name, int mode)
{
	/* An older library takes UPDATE FROM for a syntax error, and sql_fail() that for damage. */
	if (sqlite3_libversion_number() < 3033000) {
		complain("a store needs SQLite 3.33 or later, and this is %s; upgrade SQLite",
			 sqlite3_libversion());
		d->failed = true;
		return false;
	}
	/* SQLite's counters cost a mutex for each allocation. */
	sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
	if (sqlite3_open_v2(name, &d->db, mode | SQLITE_OPEN_NOMUTEX, NULL) != SQLITE_OK ||
	    sqlite3_create_function(d->db, "checksum", -1, SQLITE_UTF8, NULL, checksum, NULL, NULL))
		return sql_fail(d);
	sqlite3_busy_handler(d->db, wait_for_lock, d);
	sqlite3_db_config(d->db, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 0, NULL);
	sqlite3_db_config(d->db, SQLITE_DBCONFIG_ENABLE_TRIGGER, 0, NULL);
	sqlite3_db_config(d->db, SQLITE_DBCONFIG_ENABLE_VIEW, 0, NULL);
	return sql_execute(d, "PRAGMA cell_size_check = ON");
}

bool sql_connect(struct database *d, const char *file, int mode)
{
	char uri[64];

	/* SQLite gives names such as ":memory:" and "file:..." a meaning of their own. */
	d->real_path = realpath(file, NULL);
	if (!d->real_path) {
		complain("%s: %s", file, strerror(errno));
		d->failed = true;
		return false;
	}
	if (mode != SQLITE_OPEN_READONLY || !disk_reads_alone(d))
		return !d->failed && sql_open(d, d->real_path, mode);
	snprintf(uri, sizeof(uri), ALONE_URI, d->lock_fd);
	return sql_open(d, uri, mode | SQLITE_OPEN_URI);
}

/* One step copies all pages from one snapshot. In several steps, each commit would restart the copy. */
bool sql_copy(struct database *from, struct database *to)
{
	sqlite3_backup *backup = sqlite3_backup_init(to->db, "main", from->db, "main");

	if (!backup)
		return sql_fail(to);
	sqlite3_backup_step(backup, -1);
	return sqlite3_backup_finish(backup) == SQLITE_OK || sql_fail(to);
}
