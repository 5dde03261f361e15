/* SPDX-License-Identifier: Apache-2.0 */
/* The watch list of `apus sub --watch`; see watch_file.h. */
#include "toolkit/common/watch_file.h"
#include "base/shared/encoding.h"
#include "base/shared/utf8.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <apus/log.h>

#include "toolkit/common/display.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"

#define FILE_BYTES_MAX ((size_t)4 << 20)
#define WARNINGS_MAX   5

static bool is_utf8(const char *text)
{
	for (size_t length; *text && (length = apus_utf8_length(text, SIZE_MAX));)
		text += length;
	return !*text;
}

/* Blanks around a key, empty lines and lines that begin with # do not count. Returns the number of the first line
 * that is not UTF-8, or 0. */
static uint32_t split(struct watch_file *f)
{
	char *rest = f->text + apus_mark_bytes(f->text);

	for (uint32_t number = 1; *rest; number++) {
		char *line = rest, *end = line + strcspn(line, "\r\n");

		rest = end + (*end != '\0') + (strncmp(end, "\r\n", 2) == 0);
		*end = '\0';
		if (!is_utf8(line))
			return number;
		while (end > line && strchr(" \t", end[-1]))
			*--end = '\0';
		line += strspn(line, " \t");
		if (*line && *line != '#') {
			f->lines[f->count] = number;
			f->keys[f->count++] = line;
		}
	}
	return 0;
}

/* Returns the part of a key that is probably not meant to belong to it, or NULL. */
static const char *oddity_of(const char *key)
{
	const size_t bytes = strlen(key);

	if (bytes > 1 && strchr("\"'", *key) && key[bytes - 1] == *key)
		return "the quotes";
	if (strstr(key, " #") || strstr(key, "\t#"))
		return "the comment";
	if (strpbrk(key, ",;\t"))
		return "the separator";
	/* A no-break space, a zero-width space, or the mark of a file that was appended. */
	if (strstr(key, "\xc2\xa0") || strstr(key, "\xe2\x80\x8b") ||
	    strstr(key, APUS_BYTE_ORDER_MARK))
		return "an invisible character";
	return NULL;
}

/* Any text can be a key, so these are only warnings. */
static void warn_of_mistakes(const struct watch_file *f)
{
	uint32_t odd = 0;

	if (f->count == 0)
		complain("warning: --watch %s: the file has no keys, so no sample passes", f->path);
	for (uint32_t i = 0; i < f->count; i++) {
		const char *oddity = oddity_of(f->keys[i]);

		if (oddity && odd++ < WARNINGS_MAX)
			complain(
				"warning: --watch %s: line %u: the whole line is one key, including %s: %.80s",
				f->path, f->lines[i], oddity, shown(f->keys[i]));
	}
	if (odd > WARNINGS_MAX)
		complain("warning: --watch %s: such lines in all: %u", f->path, odd);
}

/* Returns what is wrong, or NULL. Sets `line_out` if the fault is in one line. */
static const char *read_keys(struct watch_file *f, FILE *stream, uint32_t *line_out)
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
	f->lines = calloc(bytes / 2 + 1, sizeof(*f->lines));
	if (!f->keys || !f->lines)
		return strerror(errno);
	*line_out = split(f);
	if (*line_out)
		return "the text is not UTF-8; save the file as UTF-8";
	warn_of_mistakes(f);
	return NULL;
}

int watch_file_load(struct watch_file *f)
{
	const char *fault;
	uint32_t line = 0;
	FILE *stream;

	watch_file_free(f);
	stream = fopen(f->path, "re");
	fault = stream ? read_keys(f, stream, &line) : strerror(errno);
	if (stream)
		fclose(stream);
	if (line)
		return complain("--watch %s: line %u: %s", f->path, line, fault);
	return fault ? complain("--watch %s: %s", f->path, fault) : EXIT_DONE;
}

int watch_file_complain(const struct watch_file *f, int rc, const char *outcome)
{
	const char *error = apus_last_error(rc);
	char named[128];

	for (uint32_t i = 0; rc == APUS_EFILTER && i < f->count; i++) {
		snprintf(named, sizeof(named), "key \"%.80s\" does not fit", f->keys[i]);
		if (strstr(error, named))
			return complain("--watch %s: line %u: %s%s", f->path, f->lines[i],
					shown(error), outcome);
	}
	return complain("--watch %s: %s%s", f->path, error, outcome);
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
		watch_file_complain(f, rc, "; the old list stays");
}

void watch_file_free(struct watch_file *f)
{
	free(f->text);
	free(f->keys);
	free(f->lines);
	f->text = NULL;
	f->keys = NULL;
	f->lines = NULL;
	f->count = 0;
}
