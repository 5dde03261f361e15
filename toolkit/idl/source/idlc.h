/* SPDX-License-Identifier: Apache-2.0 */
/* Runs Cyclone's `idlc` on files in a temporary directory. Memory lives until idl_free_all(). */
#ifndef APUS_IDLC_RUN_H
#define APUS_IDLC_RUN_H

#include <stddef.h>

/** Creates a directory under TMPDIR. Returns NULL after a message on standard error. */
const char *idl_scratch_create(void);

/** Removes such a directory and its files. */
void idl_scratch_remove(const char *directory);

/** Returns a file's contents with a NUL after them; NULL with errno set, EFBIG above 64 MiB.
 *  `bytes_out` may be NULL. */
char *idl_read_file(const char *path, size_t *bytes_out);

/** Creates a file with this text. Returns false after a message on standard error. */
bool idl_write_file(const char *path, const char *text);

/** idlc ignores errors when it writes a file. Returns false after a message if that has no room for more. */
bool idl_is_whole(const char *path);

/**
 * Runs the idlc that Apus was built with or, where that is missing, the first on the PATH.
 * `arguments` starts with the program's name and ends with NULL. Its output goes to files in
 * `directory`, and is returned; NULL where it is too long.
 * Returns its wait status, or a negative errno value if it cannot be run.
 */
int idl_run_idlc(const char *directory, const char *const *arguments, char **output_out,
		 char **messages_out);

/** The cause and the remedy for such a negative result. */
const char *idl_why_not_run(int status);

#endif
