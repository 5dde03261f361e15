/* SPDX-License-Identifier: Apache-2.0 */
/* Lines from a descriptor that may be a pipe somebody writes to slowly: waiting ends with the session. */
#ifndef APUS_TOOLS_LINES_H
#define APUS_TOOLS_LINES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "toolkit/common/session.h"

/** Largest buffer for a line. */
#define LINE_BYTES_MAX (1u << 31)

/** Reading position. Zero-initialise, then set fd. */
struct lines {
	int fd;
	char *buffer;
	size_t capacity, start, end;
	bool at_end;
	uint64_t number; /**< of the last line returned, 1…; of several lines, the first */
	/* The scan of the line that begins at `start`. */
	size_t scanned;  /**< its bytes so far */
	uint64_t ended;  /**< line ends so far, of all input */
	uint32_t joined; /**< those inside this JSON value */
	int64_t depth;   /**< open braces and brackets */
	char last;       /**< the last byte that is not blank; 0: none */
	bool in_string, is_escaped, after_cr;
};

enum lines_result { LINES_LINE, LINES_END, LINES_STOPPED, LINES_FAILED };

/**
 * Reads the next line that is not blank, without its newline, NUL-terminated; `*line_out` stays valid
 * until the next call. Lines end with LF, CR LF or CR. A JSON value whose first line ends with
 * '{', '[' or ',' continues until it is closed, and counts as one line.
 * Sleeps as long as none comes and no signal asks for the end.
 * LINES_FAILED: after a complaint (line too long, embedded NUL, no memory, read error).
 */
enum lines_result lines_next(struct lines *lines, struct session *session, char **line_out);

/** Frees the buffer; the descriptor stays open. */
void lines_fini(struct lines *lines);

#endif
