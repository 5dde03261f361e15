/* SPDX-License-Identifier: Apache-2.0 */
/* The watch list of `apus sub --watch`; see watch_file.h. */
#include "tools/common/watch_file.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <apus/log.h>

#include "tools/common/session.h"
#include "tools/common/terminal.h"

#define FILE_BYTES_MAX  ((size_t)4 << 20)
#define BYTE_ORDER_MARK "\xef\xbb\xbf"

/* Blanks around a key, empty lines and lines that begin with # do not count. */
static void split(struct watch_file *f)
{
	char *rest = f->text + (strncmp(f->text, BYTE_ORDER_MARK, 3) == 0 ? 3 : 0);

	for (char *line; (line = strsep(&rest, "\r\n"));) {
		char *end = strchr(line, '\0');

		while (end > line && strchr(" \t", end[-1]))
			*--end = '\0';
		line += strspn(line, " \t");
		if (*line && *line != '#')
			f->keys[f->count++] = line;
	}
}

/* Returns what is wrong, or NULL. */
static const char *read_keys(struct watch_file *f, FILE *stream)
{
	size_t bytes;

	f->text = calloc(1, FILE_BYTES_MAX + 1);
	if (!f->text || fstat(fileno(stream), &f->loaded) != 0)
		return strerror(errno);
	bytes = fread(f->text, 1, FILE_BYTES_MAX, stream);
	if (ferror(stream))
		return strerror(errno);
	if (strlen(f->text) != bytes)
		return "the file has a NUL byte; save it as UTF-8 text";
	if (bytes == FILE_BYTES_MAX)
		return "the file must be smaller than 4 MiB";
	f->keys = calloc(bytes / 2 + 1, sizeof(*f->keys));
	if (!f->keys)
		return strerror(errno);
	split(f);
	return NULL;
}

int watch_file_load(struct watch_file *f)
{
	const char *fault;
	FILE *stream;

	watch_file_free(f);
	stream = fopen(f->path, "re");
	fault = stream ? read_keys(f, stream) : strerror(errno);
	if (stream)
		fclose(stream);
	return fault ? complain("--watch %s: %s", f->path, fault) : EXIT_DONE;
}

static bool is_same(const struct stat *a, const struct stat *b)
{
	return a->st_ino == b->st_ino && a->st_size == b->st_size &&
	       a->st_ctim.tv_sec == b->st_ctim.tv_sec && a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

/* A file must look the same twice, so that one in the middle of being written is not taken. */
void watch_file_follow(struct watch_file *f, struct apus_reader *reader)
{
	const struct stat before = f->seen;
	int rc;

	if (!f->path || !reader || session_now_ns() < f->due_ns)
		return;
	f->due_ns = session_deadline(WATCH_FILE_PERIOD_NS);
	if (stat(f->path, &f->seen) != 0 || !S_ISREG(f->seen.st_mode) ||
	    is_same(&f->seen, &f->loaded) || !is_same(&f->seen, &before))
		return;
	f->loaded = f->seen;
	rc = watch_file_load(f) == EXIT_DONE ? apus_reader_set_watch_list(reader, f->keys, f->count)
					     : 0;
	if (rc != 0)
		complain("--watch %s: %s; the old list stays", f->path, apus_last_error(rc));
}

void watch_file_free(struct watch_file *f)
{
	free(f->text);
	free(f->keys);
	f->text = NULL;
	f->keys = NULL;
	f->count = 0;
}
