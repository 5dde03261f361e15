/* SPDX-License-Identifier: Apache-2.0 */
/* Where `apus sub` starts in a stored topic, and the file that keeps its position. Each call complains
 * and returns an exit code. */
#ifndef APUS_TOOLS_COMMON_BOOKMARK_H
#define APUS_TOOLS_COMMON_BOOKMARK_H

#include <apus/resume.h>

/** How often a running command syncs its position. It saves it with each part of its output. */
#define BOOKMARK_NS INT64_C(200000000)

struct bookmark {
	const char *path; /**< NULL: the position is not kept */
	struct apus_start start;
	int64_t due_ns; /**< monotonic: of the next bookmark_save() */
	int fd;         /**< of the file, which it locks; -1: none */
	size_t file_bytes;
	bool is_synced;
};

/** Reads --resume and --since, which may be NULL. A missing file is a first run. One bookmark a process. */
int bookmark_open(struct bookmark *bookmark, const char *path, const char *since);
/** Replaces the file if the reader has moved. */
int bookmark_save(struct bookmark *bookmark, struct apus_reader *reader);
/** The same without a sync, which is enough to survive the end of the process. */
int bookmark_note(struct bookmark *bookmark, struct apus_reader *reader);

#endif
