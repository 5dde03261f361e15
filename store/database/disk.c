/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Guards the store's file against what SQLite does not notice; see sql.h. SQLite pairs a file with its
 * write-ahead log by name alone, and goes on writing to files that have been moved, deleted or overwritten.
 *
 * Each commit allocates the pages that its checkpoint will need. A full disk therefore fails a commit and
 * never a checkpoint, and the next start can empty the log and use its space to remove old samples.
 *
 * The file alone says `is_open` while its log may have later samples, and the log says the opposite. So a missing
 * log is noticed, unless another program has moved it into the file, as sqlite3 does when it exits.
 */
#include "store/database/sql.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/shared/refusal.h"
#include "toolkit/common/display.h"
#include "toolkit/common/private_file.h"
#include "toolkit/common/terminal.h"

#define CHECKPOINT_BYTES (UINT64_C(16) << 20)
#define WARN_BYTES       (UINT64_C(40) << 20)
/* The most that the file is allocated ahead. */
#define AHEAD_BYTES (INT64_C(4) << 20)
/* The spare space lies far behind the end of the log. */
#define SPARE_OFFSET (INT64_C(1) << 36)
#define SPARE_BYTES  (INT64_C(1) << 20)
/* This byte of an SQLite file is 2 in WAL mode. */
#define WRITE_VERSION_OFFSET 18

enum { MAIN, WAL, SHM, FILE_COUNT };

struct disk {
	struct {
		char name[PATH_MAX + 8];
		struct stat status;
	} files[FILE_COUNT];
	int64_t revision; /* that the file had without its log, at the last look; 0: none */
	uint64_t checkpoint_bytes, warn_bytes;
};

/* ---- the start ---- */

/* Neither a new file nor a backup is in WAL mode, so a log beside one is another file's. */
static bool has_no_wal_mode(const struct database *d)
{
	uint8_t write_version = 1;

	return pread(d->lock_fd, &write_version, 1, WRITE_VERSION_OFFSET) >= 0 &&
	       write_version == 1;
}

bool disk_set_wal_aside(const char *path)
{
	char wal[PATH_MAX + 16], shm[PATH_MAX + 16], aside[PATH_MAX + 16];

	snprintf(wal, sizeof(wal), "%s-wal", path);
	snprintf(shm, sizeof(shm), "%s-shm", path);
	snprintf(aside, sizeof(aside), "%s-wal.orphan", path);
	if (rename(wal, aside) != 0) {
		if (errno == ENOENT)
			return true;
		complain("%s belongs to another file, and cannot be moved: %s", wal,
			 strerror(errno));
		return false;
	}
	unlink(shm);
	complain(
		"warning: the write-ahead log of an earlier %s is now %s; it has that file's last samples",
		path, aside);
	return true;
}

static void warn_of_place(const struct database *d)
{
	struct statfs system;
	struct stat status;

	if (fstat(d->lock_fd, &status) == 0 && status.st_nlink > 1)
		complain("warning: %s has a hard link, under which it lacks its write-ahead log; "
			 "make copies with --backup",
			 d->path);
	if (fstatfs(d->lock_fd, &system) == 0 &&
	    (system.f_type == NFS_SUPER_MAGIC || system.f_type == SMB2_SUPER_MAGIC ||
	     system.f_type == CIFS_SUPER_MAGIC))
		complain(
			"warning: %s is on a network file system, where SQLite's locks are not safe; "
			"use a local disk",
			d->path);
}

static bool is_on_btrfs(int fd)
{
	struct statfs system;

	return fstatfs(fd, &system) == 0 && (uint32_t)system.f_type == BTRFS_SUPER_MAGIC;
}

void disk_keep_spare(const struct database *d, bool keeps)
{
	const int fd =
		is_on_btrfs(d->lock_fd) ? open(d->disk->files[WAL].name, O_RDWR | O_CLOEXEC) : -1;

	if (fd < 0)
		return;
	/* A truncation frees what lies behind the end, even if it leaves the size as it is. */
	(void)!(keeps ? fallocate(fd, FALLOC_FL_KEEP_SIZE, SPARE_OFFSET, SPARE_BYTES)
		      : ftruncate(fd, lseek(fd, 0, SEEK_END)));
	close(fd);
}

void disk_avoid_copies(int fd)
{
	int flags;

	if (is_on_btrfs(fd) && lseek(fd, 0, SEEK_END) == 0 &&
	    ioctl(fd, FS_IOC_GETFLAGS, &flags) == 0)
		ioctl(fd, FS_IOC_SETFLAGS, &(int){flags | FS_NOCOW_FL});
}

/* SQLite gives a new log and index the mode of the file, but reuses those of an earlier run. */
static bool protect(const char *name)
{
	const int fd = open(name, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	const int rc = fd < 0 ? 0 : keep_private(fd);

	if (fd >= 0)
		close(fd);
	if (rc != 0)
		complain("%s cannot be made private: %s; give it to the user of the store", name,
			 strerror(-rc));
	return rc == 0;
}

bool disk_open(struct database *d)
{
	static const char *const suffixes[FILE_COUNT] = {"", "-wal", "-shm"};
	struct disk *k = d->disk = sql_allocate(d, sizeof(*k));
	struct stat wal;

	if (!k)
		return false;
	for (int i = 0; i < FILE_COUNT; i++)
		snprintf(k->files[i].name, sizeof(k->files[i].name), "%s%s", d->real_path,
			 suffixes[i]);
	warn_of_place(d);
	if (!protect(k->files[WAL].name) || !protect(k->files[SHM].name))
		return false;
	disk_keep_spare(d, false);
	/* Any program that reads the file may leave an empty log. */
	return stat(k->files[WAL].name, &wal) != 0 || !wal.st_size || !has_no_wal_mode(d) ||
	       disk_set_wal_aside(d->real_path);
}

/*
 * SQLite creates a missing log even to read. That fails in a read-only directory, and a log with another
 * owner or without write permission would keep the store from starting. Such a reader locks the file instead.
 */
bool disk_reads_alone(struct database *d)
{
	char name[PATH_MAX + 8], directory[PATH_MAX];
	struct stat file, wal;
	bool may_create;

	d->lock_fd = open(d->real_path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (d->lock_fd < 0 || fstat(d->lock_fd, &file) != 0 || !S_ISREG(file.st_mode)) {
		complain("%s: %s", d->path,
			 d->lock_fd < 0 ? apus_refusal(errno) : "not a regular file");
		d->failed = true;
		return false;
	}
	snprintf(name, sizeof(name), "%s-wal", d->real_path);
	snprintf(directory, sizeof(directory), "%s", d->real_path);
	may_create = access(dirname(directory), W_OK) == 0;
	if (stat(name, &wal) == 0) {
		if (wal.st_size && has_no_wal_mode(d))
			return true;
		snprintf(name, sizeof(name), "%s-shm", d->real_path);
		d->failed = !may_create && access(name, F_OK) != 0;
		if (d->failed)
			complain(
				"%s has a write-ahead log without its index; copy both files to a directory that you can write",
				d->path);
		return false;
	}
	if (file.st_mode & S_IWUSR && (geteuid() == 0 || geteuid() == file.st_uid) && may_create)
		return false;
	return flock(d->lock_fd, LOCK_SH | LOCK_NB) == 0 && access(name, F_OK) != 0;
}

/* ---- the write-ahead log ---- */

/* SQLite goes on behind the end of a log that was truncated, and a start then ignores all of that log.
 * Returns `otherwise` for a log that is missing or empty. */
static bool has_wal_header(const struct database *d, bool otherwise)
{
	static const uint8_t magic[] = {0x37, 0x7f, 0x06};
	uint8_t start[sizeof(magic)];
	char name[PATH_MAX + 8];
	bool is_read;
	int fd;

	snprintf(name, sizeof(name), "%s-wal", d->real_path);
	fd = open(name, O_RDONLY | O_CLOEXEC);
	is_read = fd >= 0 && pread(fd, start, sizeof(start), 0) == sizeof(start);
	if (fd >= 0)
		close(fd);
	return is_read ? memcmp(start, magic, sizeof(magic)) == 0 : otherwise;
}

bool disk_lacks_wal(const struct database *d)
{
	return d->file.is_open && d->real_path && !has_no_wal_mode(d) && !has_wal_header(d, false);
}

bool disk_reports_lack(const struct database *d)
{
	if (!disk_lacks_wal(d))
		return false;
	complain(
		"%s was in use and has no write-ahead log now, so it may lack confirmed samples; put "
		"%s-wal beside it. If that is lost, use --repair, which reports the gap to readers",
		d->path, d->path);
	return true;
}

/* On a disk that is nearly full, the log takes a quarter of the space that it can get. */
static void schedule_checkpoint(struct database *d)
{
	uint64_t room = UINT64_MAX;
	struct statfs system;
	struct rlimit limit;
	struct stat wal;

	if (fstatfs(d->lock_fd, &system) == 0 && system.f_blocks &&
	    stat(d->disk->files[WAL].name, &wal) == 0)
		room = system.f_bavail * (uint64_t)system.f_bsize + (uint64_t)wal.st_size;
	if (getrlimit(RLIMIT_FSIZE, &limit) == 0 && limit.rlim_cur < room)
		room = limit.rlim_cur;
	d->disk->checkpoint_bytes = room / 4 < CHECKPOINT_BYTES ? room / 4 : CHECKPOINT_BYTES;
	d->disk->warn_bytes = room / 2 < WARN_BYTES ? room / 2 : WARN_BYTES;
}

static int on_commit(void *database, sqlite3 *, const char *, int frames)
{
	struct database *d = database;

	d->wal_bytes = (uint64_t)(frames * d->page_bytes);
	return SQLITE_OK;
}

void disk_watch(struct database *d)
{
	const int wal = open(d->disk->files[WAL].name, O_RDONLY | O_CLOEXEC);

	if (wal >= 0) {
		disk_avoid_copies(wal);
		close(wal);
	}
	for (int i = 0; i < FILE_COUNT; i++)
		stat(d->disk->files[i].name, &d->disk->files[i].status);
	d->page_bytes = sql_number(d, "PRAGMA page_size");
	schedule_checkpoint(d);
	sqlite3_wal_hook(d->db, on_commit, d);
}

static bool set_open(struct database *d, bool is_open)
{
	if (d->file.is_open == is_open)
		return true;
	if (!database_begin(d))
		return false;
	d->file.is_open = is_open;
	database_save_file(d);
	return database_commit(d);
}

void disk_checkpoint(struct database *d)
{
	bool is_whole = false;

	d->disk->checkpoint_bytes = 0; /* it stays due until it has succeeded */
	if (!set_open(d, true))
		return;
	/* The result says whether it was locked out, how many frames there are, and how many it has moved. */
	for (sqlite3_stmt *s = sql_statement(d, "PRAGMA wal_checkpoint", NULL, 0); sql_next(d, s);)
		is_whole = !sqlite3_column_int(s, 0) &&
			   sqlite3_column_int(s, 1) == sqlite3_column_int(s, 2);
	if (is_whole) {
		d->wal_bytes = 0;
		schedule_checkpoint(d);
		set_open(d, false);
	} else if (!d->failed && d->wal_bytes > d->disk->warn_bytes) {
		complain(
			"warning: the write-ahead log of %s has %s, and grows until another program "
			"ends its query; run long queries on a --backup",
			d->path, shown_bytes(d->wal_bytes));
		d->disk->warn_bytes = 2 * d->wal_bytes;
	}
}

void database_checkpoint(struct database *d)
{
	if (d->wal_bytes >= d->disk->checkpoint_bytes)
		disk_checkpoint(d);
}

/* ---- commits ---- */

/* Reads the file alone, past the log and the connection's cache. Returns 0 if it is another file, and -1 if
 * it cannot be opened. */
static int64_t read_revision(const struct database *d, bool *is_open_out)
{
	sqlite3_stmt *s = NULL;
	int64_t revision = -1;
	char uri[64];
	sqlite3 *db;

	snprintf(uri, sizeof(uri), ALONE_URI, d->lock_fd);
	if (sqlite3_open_v2(uri, &db, SQLITE_OPEN_READONLY | SQLITE_OPEN_URI, NULL) == SQLITE_OK) {
		sqlite3_prepare_v2(db, "SELECT revision, is_open FROM file WHERE id = ?", -1, &s,
				   NULL);
		sqlite3_bind_int64(s, 1, d->file.id);
		revision = sqlite3_step(s) == SQLITE_ROW ? sqlite3_column_int64(s, 0) : 0;
		*is_open_out = !revision || sqlite3_column_int(s, 1);
	}
	sqlite3_finalize(s);
	sqlite3_close(db);
	return revision;
}

static bool is_overwritten(struct database *d, const struct stat *now)
{
	struct timespec *seen = &d->disk->files[MAIN].status.st_ctim;
	bool is_open = true;
	int64_t revision;

	if (d->disk->revision && seen->tv_sec == now->st_ctim.tv_sec &&
	    seen->tv_nsec == now->st_ctim.tv_nsec)
		return false;
	*seen = now->st_ctim;
	revision = read_revision(d, &is_open);
	/* Another program has made a checkpoint. */
	if (!is_open)
		d->disk->checkpoint_bytes = 0;
	raise_to(&d->disk->revision, revision);
	return revision >= 0 && revision < d->disk->revision;
}

static int allocate(int fd, int64_t present_bytes, int64_t bytes)
{
	const int error = posix_fallocate(fd, present_bytes, bytes - present_bytes);

	/* A failed call may have taken a part. */
	return error && ftruncate(fd, present_bytes) != 0 ? errno : error;
}

void disk_reserve(struct database *d)
{
	const int64_t bytes =
		sql_run(d, sql_statement(d, "PRAGMA page_count", NULL, 0)) * d->page_bytes;
	const int64_t ahead = bytes / 8 < AHEAD_BYTES ? bytes / 8 : AHEAD_BYTES;
	struct stat now;
	int error;

	sql_set_busy(d, true); /* until the commit ends */
	error = fstat(d->lock_fd, &now) == 0 ? 0 : errno;
	if (!error && is_overwritten(d, &now)) {
		complain("%s has been overwritten or damaged while in use; stop a store before you "
			 "replace its file, and use --restore",
			 d->path);
		disk_set_wal_aside(d->real_path);
		d->failed = true;
		return;
	}
	if (!error && bytes > now.st_size && allocate(d->lock_fd, now.st_size, bytes + ahead) != 0)
		error = allocate(d->lock_fd, now.st_size, bytes);
	if (error)
		complain("%s: %s%s", d->path, apus_refusal(error), sql_size_remedy(d, error));
	d->failed |= error != 0;
}

void disk_verify(struct database *d)
{
	for (int i = 0; i < FILE_COUNT; i++) {
		const struct stat *own = &d->disk->files[i].status;
		const char *name = d->disk->files[i].name;
		struct stat now;

		if (stat(name, &now) == 0 && now.st_ino == own->st_ino && now.st_dev == own->st_dev)
			continue;
		complain(
			"%s has been moved, replaced or deleted while in use; stop the store first, "
			"or copy its file with --backup",
			name);
		/* The open descriptors still lead to the right files, so the moved file becomes whole. */
		sqlite3_busy_timeout(d->db, 1000);
		sqlite3_wal_checkpoint_v2(d->db, NULL, SQLITE_CHECKPOINT_TRUNCATE, NULL, NULL);
		d->failed = true;
		return;
	}
	if (has_wal_header(d, true))
		return;
	complain("the write-ahead log of %s has been truncated or overwritten while in use; its "
		 "samples are lost unless another store has them",
		 d->path);
	d->failed = true;
}
