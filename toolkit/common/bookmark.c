/* SPDX-License-Identifier: Apache-2.0 */
/* The start and the saved position of `apus sub`; see bookmark.h. */
#include "toolkit/common/bookmark.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdckdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <apus/log.h>

#include "toolkit/common/private_file.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"

#define NS_PER_SEC INT64_C(1000000000)
#define PAGE_BYTES 4096
/* How long a reader waits for the end of its predecessor, which may just have been killed. */
#define LOCK_NS       (2 * NS_PER_SEC)
#define LOCK_PAUSE_US 20000
/* 1973. A smaller number is more likely a count of seconds. */
#define NANOSECONDS_MIN INT64_C(100000000000000000)

/* No position is longer. */
#define FILE_BYTES_MAX (128 << 20)

static char *saved, *present;
static size_t room; /* of each */
static char real_path[PATH_MAX];

/* Makes room for a position of that length, and for the writers that may yet add to it. */
static bool reserve(struct bookmark *b, size_t length)
{
	const size_t bytes = 2 * length + APUS_POSITION_BYTES_MAX;
	char *more;

	if (length + APUS_POSITION_BYTES_MAX <= room)
		return true;
	if (!(more = realloc(saved, bytes)))
		return false;
	b->start.position = saved = more;
	if (!(more = realloc(present, bytes)))
		return false;
	present = more;
	room = bytes;
	return true;
}

static int read_since(const char *text, int64_t *time_ns_out)
{
	struct tm date = {.tm_isdst = -1};
	const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &date);
	struct tm day = {.tm_year = date.tm_year, .tm_mon = date.tm_mon, .tm_mday = date.tm_mday};
	char *end;

	timegm(&day); /* moves a day that the month lacks into the next */
	if (rest && day.tm_mday == date.tm_mday && (!*rest || strcmp(rest, "Z") == 0) &&
	    !ckd_mul(time_ns_out, *rest ? timegm(&date) : mktime(&date), NS_PER_SEC))
		return EXIT_DONE;
	errno = 0;
	*time_ns_out = strtoll(text, &end, 10);
	if (!errno && !*end && end != text &&
	    (*time_ns_out == 0 || *time_ns_out >= NANOSECONDS_MIN))
		return EXIT_DONE;
	return complain(
		"--since %s: give a local time such as 2026-01-31T09:30:00, the same with Z "
		"for UTC, nanoseconds since 1970, or 0 for the oldest sample",
		text);
}

static int complain_unsaved(const struct bookmark *b)
{
	return complain_failed("cannot save the position in %s: %s", b->path, strerror(errno));
}

/* A file system without locks is no reason to refuse a file. */
static bool take_lock(int fd)
{
	return flock(fd, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK;
}

/* Writes the saved position as a line. Spaces cover the rest of a longer one. */
static bool write_line(struct bookmark *b)
{
	const int bytes = snprintf(present, room, "%-*s\n",
				   b->file_bytes ? (int)b->file_bytes - 1 : 0, saved);

	b->file_bytes = (size_t)bytes;
	errno = ENOSPC; /* the cause of a short write */
	return pwrite(b->fd, present, b->file_bytes, 0) == bytes;
}

/* The new text is synced before it takes the name, so a crash leaves one whole position. */
static bool replace_file(struct bookmark *b)
{
	const int old_fd = b->fd;
	char draft[PATH_MAX + 16];
	bool good;

	snprintf(draft, sizeof(draft), "%s.apus-draft", real_path);
	b->fd = open(draft, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
	b->file_bytes = 0;
	good = b->fd >= 0 && keep_private(b->fd) == 0 && take_lock(b->fd) && write_line(b) &&
	       fsync(b->fd) == 0 && rename(draft, real_path) == 0;
	close(old_fd);
	return good;
}

/* Leaves `fd` at -1 if another reader has the file. The lock of a file that one has just replaced is free. */
static int open_file(struct bookmark *b, struct stat *status_out)
{
	const bool is_new = stat(b->path, status_out) != 0 && errno == ENOENT;
	struct stat named;

	if (status_out->st_mode && !S_ISREG(status_out->st_mode))
		return complain("--resume %s: not a regular file", b->path);
	b->fd = open(b->path, O_RDONLY | O_CLOEXEC | (is_new ? O_CREAT : 0), 0666);
	if (b->fd < 0 || !realpath(b->path, real_path))
		return is_new ? complain_unsaved(b)
			      : complain("--resume %s: %s", b->path, strerror(errno));
	if (!take_lock(b->fd) || fstat(b->fd, status_out) != 0 || stat(real_path, &named) != 0 ||
	    named.st_ino != status_out->st_ino) {
		close(b->fd);
		b->fd = -1;
	}
	return EXIT_DONE;
}

static int read_file(struct bookmark *b)
{
	const int64_t end_ns = session_deadline(LOCK_NS);
	struct stat status = {0};
	size_t length;
	int rc;

	if (!*b->path)
		return complain("--resume: the name of the file is empty");
	while ((rc = open_file(b, &status)) == EXIT_DONE && b->fd < 0) {
		if (session_now_ns() >= end_ns)
			return complain(
				"--resume %s: another reader is using it; give each reader its own file",
				b->path);
		usleep(LOCK_PAUSE_US);
	}
	if (rc != EXIT_DONE)
		return rc;
	length = status.st_size < FILE_BYTES_MAX ? (size_t)status.st_size : 0;
	if (!reserve(b, length))
		return complain_failed("no memory");
	saved[length] = '\0';
	if (read(b->fd, saved, length) != status.st_size || strlen(saved) != length)
		return complain("--resume %s: the file holds no position; choose another", b->path);
	return EXIT_DONE;
}

int bookmark_open(struct bookmark *b, const char *path, const char *since)
{
	int rc;

	*b = (struct bookmark){path, .fd = -1};
	rc = since ? read_since(since, &b->start.time_ns) : EXIT_DONE;
	return rc == EXIT_DONE && path ? read_file(b) : rc;
}

/* A write within one page, that keeps the file's size, is whole after a kill. */
static int save(struct bookmark *b, struct apus_reader *reader, bool syncs)
{
	int length;

	if (!b->path)
		return EXIT_DONE;
	length = apus_reader_position(reader, NULL, 0);
	if (length > 0 && !reserve(b, (size_t)length))
		return complain_failed("no memory");
	length = apus_reader_position(reader, present, room - 1);
	if (length < 0)
		return complain_failed("%s", apus_last_error(length));
	if (strcmp(present, saved) == 0 && (b->is_synced || !syncs))
		return EXIT_DONE;
	memcpy(saved, present, (size_t)length + 1);
	b->is_synced = syncs || (size_t)length >= b->file_bytes || b->file_bytes > PAGE_BYTES;
	if (b->is_synced ? replace_file(b) : write_line(b))
		return EXIT_DONE;
	return complain_unsaved(b);
}

int bookmark_save(struct bookmark *b, struct apus_reader *reader)
{
	b->due_ns = session_deadline(BOOKMARK_NS);
	return save(b, reader, true);
}

int bookmark_note(struct bookmark *b, struct apus_reader *reader)
{
	return save(b, reader, false);
}
