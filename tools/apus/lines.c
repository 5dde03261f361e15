/* SPDX-License-Identifier: Apache-2.0 */
/* Lines from a slow descriptor; see lines.h. */
#include "tools/apus/lines.h"
#include "base/shared/encoding.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "toolkit/common/terminal.h"

#define FIRST_CAPACITY 65536u

/* Makes room for one byte at least, and one more for the NUL of a last line without newline. */
static bool make_room(struct lines *l)
{
	size_t capacity;
	char *buffer;

	if (l->start > 0) {
		memmove(l->buffer, l->buffer + l->start, l->end - l->start);
		l->end -= l->start;
		l->start = 0;
	}
	if (l->end + 1 < l->capacity)
		return true;
	capacity = l->capacity ? 2 * l->capacity : FIRST_CAPACITY;
	if (capacity > LINE_BYTES_MAX) {
		complain("stdin, line %llu: longer than %u bytes", (unsigned long long)l->ended + 1,
			 LINE_BYTES_MAX - 2);
		return false;
	}
	buffer = realloc(l->buffer, capacity);
	if (!buffer) {
		complain_failed("no memory for a line of %zu bytes", capacity);
		return false;
	}
	l->buffer = buffer;
	l->capacity = capacity;
	return true;
}

static enum lines_result fill(struct lines *l, struct session *session)
{
	ssize_t n;

	if (!make_room(l))
		return LINES_FAILED;
	if (session_wait(session, l->fd, APUS_INFINITE_NS) == SESSION_STOPPED)
		return LINES_STOPPED;
	n = read(l->fd, l->buffer + l->end, l->capacity - l->end - 1);
	if (n < 0 && errno != EINTR && errno != EAGAIN) {
		complain_failed("stdin: %s", strerror(errno));
		return LINES_FAILED;
	}
	if (n > 0)
		l->end += (size_t)n;
	l->at_end = n == 0;
	return LINES_LINE;
}

/* Follows the structure of JSON by one byte. */
static void scan(struct lines *l, char c)
{
	if (l->in_string) {
		l->in_string = l->is_escaped || c != '"';
		l->is_escaped = !l->is_escaped && c == '\\';
	} else if (c != ' ' && c != '\t') {
		l->in_string = c == '"';
		l->depth += (c == '{' || c == '[') - (c == '}' || c == ']');
		l->last = c;
	}
}

/* A line that merely lacks its end must not swallow the lines behind it. */
static bool continues(const struct lines *l)
{
	return l->depth > 0 && !l->in_string && (l->joined > 0 || strchr("{[,", l->last));
}

/* Scans to the end of the line, or to a NUL. False if more input is needed. */
static bool find_end(struct lines *l)
{
	for (; l->start + l->scanned < l->end; l->scanned++) {
		char c = l->buffer[l->start + l->scanned];
		bool completes_crlf = c == '\n' && l->after_cr;

		l->after_cr = c == '\r';
		if (c == '\0')
			return true;
		if (completes_crlf)
			continue;
		if (c != '\n' && c != '\r')
			scan(l, c);
		else if (continues(l))
			l->joined++;
		else
			return true;
	}
	return l->at_end && l->scanned > 0;
}

/* Cuts off the line that find_end() has found. */
static char *cut(struct lines *l)
{
	char *line = l->buffer + l->start;

	line[l->scanned] = '\0';
	l->start += l->scanned + (l->start + l->scanned < l->end);
	l->number = l->ended + 1;
	l->ended += l->joined + 1;
	l->scanned = l->joined = 0;
	l->depth = 0;
	l->last = 0;
	l->in_string = l->is_escaped = false;
	line += *line == '\n';
	return line + apus_mark_bytes(line);
}

enum lines_result lines_next(struct lines *l, struct session *session, char **line_out)
{
	enum lines_result rc;

	for (;;) {
		while (find_end(l)) {
			if (l->start + l->scanned < l->end &&
			    l->buffer[l->start + l->scanned] == '\0') {
				complain(
					"stdin, line %llu: holds a NUL byte; the input must be UTF-8 text",
					(unsigned long long)l->ended + l->joined + 1);
				return LINES_FAILED;
			}
			*line_out = cut(l);
			if ((*line_out)[strspn(*line_out, " \t")])
				return LINES_LINE;
		}
		if (l->at_end)
			return LINES_END;
		rc = fill(l, session);
		if (rc != LINES_LINE)
			return rc;
	}
}

void lines_fini(struct lines *lines)
{
	free(lines->buffer);
}
