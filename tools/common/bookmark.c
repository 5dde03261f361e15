/* SPDX-License-Identifier: Apache-2.0 */
/* The start and the saved position of `apus sub`; see bookmark.h. */
#include "tools/common/bookmark.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <apus/log.h>

#include "tools/common/session.h"
#include "tools/common/terminal.h"

#define NS_PER_SEC INT64_C(1000000000)
#define PAGE_BYTES 4096
/* 1973. A smaller number is more likely a count of seconds. */
#define NANOSECONDS_MIN INT64_C(100000000000000000)

static char saved[APUS_POSITION_BYTES_MAX], present[APUS_POSITION_BYTES_MAX];

static int read_since(const char *text, int64_t *time_ns_out)
{
	struct tm date = {.tm_isdst = -1};
	const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &date);
	char *end;

	if (rest && (!*rest || strcmp(rest, "Z") == 0) &&
	    !__builtin_mul_overflow(*rest ? timegm(&date) : mktime(&date), NS_PER_SEC, time_ns_out))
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

/* Writes the saved position as a line. Spaces cover the rest of a longer one. */
static bool write_line(struct bookmark *b)
{
	const int bytes = snprintf(present, sizeof(present), "%-*s\n",
				   b->file_bytes ? (int)b->file_bytes - 1 : 0, saved);

	b->file_bytes = (size_t)bytes;
	errno = ENOSPC; /* the cause of a short write */
	return pwrite(b->fd, present, b->file_bytes, 0) == bytes;
}

/* The new text is synced before it takes the name, so a crash leaves one whole position. */
static bool replace_file(struct bookmark *b)
{
	char draft[PATH_MAX + 8];

	snprintf(draft, sizeof(draft), "%s.new", b->path);
	if (b->fd >= 0)
		close(b->fd);
	b->fd = open(draft, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
	b->file_bytes = 0;
	return b->fd >= 0 && write_line(b) && fsync(b->fd) == 0 && rename(draft, b->path) == 0;
}

static int read_file(const char *path)
{
	struct stat status = {0};
	FILE *file;
	size_t bytes;

	if (stat(path, &status) == 0 && !S_ISREG(status.st_mode))
		return complain("--resume %s: not a regular file", path);
	file = fopen(path, "re");
	if (!file)
		return errno == ENOENT ? EXIT_DONE
				       : complain("--resume %s: %s", path, strerror(errno));
	bytes = fread(saved, 1, sizeof(saved) - 1, file);
	fclose(file);
	if (strlen(saved) != bytes || (off_t)bytes != status.st_size)
		return complain("--resume %s: the file holds no position; choose another", path);
	return EXIT_DONE;
}

int bookmark_open(struct bookmark *b, const char *path, const char *since)
{
	int rc;

	*b = (struct bookmark){path, {saved}, .fd = -1};
	rc = since ? read_since(since, &b->start.time_ns) : EXIT_DONE;
	return rc == EXIT_DONE && path ? read_file(path) : rc;
}

/* A write within one page, that keeps the file's size, is whole after a kill. */
static int save(struct bookmark *b, struct apus_reader *reader, bool syncs)
{
	const int length = apus_reader_position(reader, present, sizeof(present));

	if (length < 0)
		return complain_failed("%s", apus_last_error(length));
	if (!b->path || (strcmp(present, saved) == 0 && (b->is_synced || !syncs)))
		return EXIT_DONE;
	memcpy(saved, present, (size_t)length + 1);
	b->is_synced = syncs || (size_t)length >= b->file_bytes || b->file_bytes > PAGE_BYTES;
	if (b->is_synced ? replace_file(b) : write_line(b))
		return EXIT_DONE;
	return complain_failed("cannot save the position in %s: %s", b->path, strerror(errno));
}

int bookmark_save(struct bookmark *b, struct apus_reader *reader)
{
	b->due_ns = session_deadline(BOOKMARK_NS);
	return save(b, reader, true);
}

int bookmark_note(struct bookmark *b, struct apus_reader *reader)
{
	return b->path ? save(b, reader, false) : EXIT_DONE;
}
