/* SPDX-License-Identifier: Apache-2.0 */
/* The watch list of `apus sub --watch`: a file with one key on each line. */
#ifndef APUS_TOOLS_WATCH_FILE_H
#define APUS_TOOLS_WATCH_FILE_H

#include <apus/watch.h>
#include <sys/stat.h>

/** How often watch_file_follow() looks at the file. */
#define WATCH_FILE_PERIOD_NS INT64_C(100000000)

struct watch_file {
	const char *path; /* NULL: there is no watch list */
	char *text;
	const char **keys; /* into `text` */
	uint32_t *lines;   /* the line number of each key */
	uint32_t count;
	struct stat loaded, seen;
	int64_t due_ns;
};

/** Reads the keys, and warns of likely mistakes. Returns an exit code. */
int watch_file_load(struct watch_file *file);
/** Reports the last error of a call that has refused the keys, with the line of the key that it names.
 *  `outcome` ends the message. Returns an exit code. */
int watch_file_complain(const struct watch_file *file, int rc, const char *outcome);
/** Gives the reader the new list if the file has changed. After an error the old list stays. */
void watch_file_follow(struct watch_file *file, struct apus_reader *reader);
void watch_file_free(struct watch_file *file);

#endif
