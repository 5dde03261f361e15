/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Backups, restores and repairs; see database.h. Each writes a draft beside its target. The draft takes the
 * target's name only when it is whole and synced, and a file that it replaces is kept under another name.
 */
#include "store/database/sql.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/shared/refusal.h"
#include "toolkit/common/terminal.h"

#define NAME_BYTES (PATH_MAX + 32)

/* Fills a new file from another. */
typedef bool fill_fn(struct database *from, struct database *to);

/* ---- drafts ---- */

static bool fail_on(const char *path)
{
	complain("%s: %s", path, apus_refusal(errno));
	return false;
}

/* Leaves no draft after a failure. The copy of a private file is private. */
static bool make_draft(const char *source, const char *target, fill_fn *fill,
		       char draft[NAME_BYTES])
{
	struct database from = {.path = source, .lock_fd = -1}, to = {.path = target};
	struct stat status;
	bool good;

	if (stat(source, &status) != 0)
		return fail_on(source);
	snprintf(draft, NAME_BYTES, "%s.draft-%d", target, (int)getpid());
	to.lock_fd =
		open(draft, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600 | (status.st_mode & 0066));
	if (to.lock_fd < 0)
		return fail_on(target);
	disk_avoid_copies(to.lock_fd);
	good = sql_connect(&from, source, SQLITE_OPEN_READONLY) &&
	       sql_connect(&to, draft, SQLITE_OPEN_READWRITE) && fill(&from, &to);
	database_close(&from);
	database_close(&to);
	if (!good)
		unlink(draft);
	return good;
}

static bool publish(char *draft, const char *target)
{
	int fd;

	if (rename(draft, target) != 0) {
		fail_on(target);
		unlink(draft);
		return false;
	}
	fd = open(dirname(draft), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd >= 0) {
		fsync(fd);
		close(fd);
	}
	return true;
}

/* The file gets a second name first, so that a kill never leaves the path empty. Its log goes with it. */
static bool set_aside(const char *path)
{
	char kept[NAME_BYTES], from[NAME_BYTES], to[NAME_BYTES + 8];
	unsigned number = 1;

	do
		snprintf(kept, sizeof(kept), "%s.old-%u", path, number++);
	while (access(kept, F_OK) == 0);
	snprintf(from, sizeof(from), "%s-wal", path);
	snprintf(to, sizeof(to), "%s-wal", kept);
	if ((link(path, kept) != 0 && rename(path, kept) != 0) ||
	    (link(from, to) != 0 && rename(from, to) != 0 && errno != ENOENT))
		return fail_on(kept);
	fprintf(stderr, "the previous file is kept as %s\n", kept);
	return true;
}

static void remove_companion(const char *path, const char *suffix)
{
	char name[NAME_BYTES];

	snprintf(name, sizeof(name), "%s%s", path, suffix);
	unlink(name);
}

/*
 * SQLite would apply the previous file's log to the new file. A lock on the whole draft therefore makes other
 * programs wait until that log has gone. disk.c deals with a log that a kill leaves.
 */
static bool publish_over(char *draft, const char *target)
{
	const int fd = open(draft, O_RDWR | O_CLOEXEC);
	bool good = (fd >= 0 && fcntl(fd, F_OFD_SETLK, &(struct flock){.l_type = F_WRLCK}) == 0) ||
		    fail_on(draft);

	good = good && set_aside(target) && publish(draft, target);
	if (good) {
		remove_companion(target, "-wal");
		remove_companion(target, "-shm");
	}
	if (fd >= 0)
		close(fd);
	return good;
}

static int replace(const char *path, const char *source, fill_fn *fill)
{
	char real[PATH_MAX], draft[NAME_BYTES];
	struct stat old = {0}, copy;
	const bool is_new = lstat(path, &old) != 0;
	const int fd = access(source, R_OK) == 0 || fail_on(source) ? file_lock(path) : -1;
	bool good;

	if (fd < 0)
		return EXIT_FAILED;
	good = ((realpath(path, real) && fstat(fd, &old) == 0) || fail_on(path)) &&
	       (old.st_size || disk_set_wal_aside(real)) && make_draft(source, real, fill, draft);
	/* An operator may run this as root, for a store that is not. A private backup stays private. */
	if (good && old.st_size &&
	    (stat(source, &copy) != 0 || chown(draft, old.st_uid, old.st_gid) != 0 ||
	     chmod(draft, old.st_mode & (copy.st_mode & 0077 ? 0777 : 0700)) != 0))
		complain("warning: %s changes its owner: %s", path, strerror(errno));
	good = good && (old.st_size ? publish_over : publish)(draft, real);
	if (!good && is_new)
		unlink(path);
	close(fd);
	return good ? EXIT_DONE : EXIT_FAILED;
}

/* ---- backups ---- */

/* Why a draft lacks samples. A file without its log may be a plain copy. */
enum lack { LACK_OF_BACKUP, LACK_OF_LOG, LACK_BY_DAMAGE };

/* A copy is another file, and lacks what the original gets from now on. */
static bool mark_gaps(struct database *d, int64_t version, enum lack lack)
{
	struct catalog catalog = {0};

	sql_execute(d, "BEGIN");
	if (version == 3)
		sql_execute(d, "UPDATE file SET id = random(); UPDATE shelves SET gap_id = -1");
	if (version == DATABASE_VERSION && file_load(d, &catalog)) {
		if (lack != LACK_BY_DAMAGE)
			d->file.id = sql_number(d, "SELECT random()");
		d->file.is_open = false;
		database_save_file(d);
		gaps_open(d);
		if (lack == LACK_OF_BACKUP)
			previous_compare(d, &catalog);
	}
	topic_versions_free(d);
	catalog_fini(&catalog);
	return sql_execute(d, "COMMIT");
}

/* Checking the copy keeps the query on the original short. disk.c says why the copy leaves WAL mode. */
static bool fill_copy(struct database *from, struct database *to)
{
	const int64_t version = schema_version(from);

	return !from->failed && sql_copy(from, to) &&
	       sql_execute(to, "PRAGMA user_version; PRAGMA journal_mode = DELETE") &&
	       database_check(to->real_path, from->path) && mark_gaps(to, version, LACK_OF_BACKUP);
}

int database_back_up(const char *path, const char *copy_path)
{
	char draft[NAME_BYTES];
	const char *suffix = strrchr(copy_path, '-');
	struct stat status;

	if (suffix &&
	    (!strcmp(suffix, "-journal") || !strcmp(suffix, "-wal") || !strcmp(suffix, "-shm")))
		return complain_failed(
			"%s: SQLite may delete a file that ends in %s; choose another name",
			copy_path, suffix);
	if (lstat(copy_path, &status) == 0)
		return complain_failed("%s: %s; a backup replaces no file, so choose another name",
				       copy_path, strerror(EEXIST));
	return make_draft(path, copy_path, fill_copy, draft) && publish(draft, copy_path)
		       ? EXIT_DONE
		       : EXIT_FAILED;
}

int database_restore(const char *path, const char *copy_path)
{
	return replace(path, copy_path, fill_copy);
}

/* ---- repairs ---- */

static bool fill_sound(struct database *from, struct database *to)
{
	bool names_losses;
	int64_t version;

	/* With this, SQLite reads a file that is cut off, or whose list of tables is damaged. */
	sql_execute(from, "PRAGMA writable_schema = ON; BEGIN");
	version = schema_version(from);
	/* The cause has been named with its remedy. A newer file, for one, is not damaged. */
	if (from->failed && !from->is_corrupt)
		return false;
	if (!from->failed && version > 0 && version < DATABASE_VERSION) {
		complain(
			"%s has schema version %d, and a repair needs checksums. If --check finds "
			"damage, restore a backup; otherwise start a store, which upgrades the file",
			from->path, (int)version);
		return false;
	}
	if (version == DATABASE_VERSION && !from->failed && origins_init(to)) {
		sql_execute(to, "PRAGMA auto_vacuum = INCREMENTAL; BEGIN");
		schema_upgrade(to, 0);
		names_losses = salvage(from, to) && !wal_is_damaged(from);

		if (sql_execute(to, "COMMIT") &&
		    (disk_lacks_wal(from) ? mark_gaps(to, version, LACK_OF_LOG)
					  : names_losses || mark_gaps(to, version, LACK_BY_DAMAGE)))
			return true;
	}
	if (to->failed && !to->is_corrupt)
		complain("%s is unchanged; a repair needs free space of the file's size",
			 from->path);
	else
		complain(
			"%s cannot be repaired; restore a backup, or move the file away to start with no samples",
			from->path);
	return false;
}

int database_repair(const char *path)
{
	fprintf(stderr, "repairing %s\n", path);
	return replace(path, path, fill_sound);
}
