/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How the parts of a recording are named and recognised.
 *
 * Part 7 of "run.mcap" is "run_0007.mcap". A name alone proves nothing, as "run_2024.mcap" shows, so
 * the header of a part repeats its number. A recording that is not split begins in a file with the
 * plain name. Any thread; errors are -errno.
 */
#ifndef APUS_TOOLKIT_RECORDING_PARTS_H
#define APUS_TOOLKIT_RECORDING_PARTS_H

#include <limits.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

/** Stands for the file with the plain name. */
#define PART_PLAIN UINT32_MAX

#define PART_LIBRARY_BYTES 64

/** What a file's first and last bytes show. */
struct part_facts {
	struct stat status;
	bool is_empty;
	bool is_recording; /**< an MCAP file or its zstd form */
	bool is_of_apus;   /**< a recorder has written it under this name */
	bool is_numbered;  /**< its header has the number of its name */
	bool is_whole;     /**< it has its end */
};

/** The length of a name without its extension. */
size_t parts_stem_bytes(const char *name);
void parts_directory(const char *name, char directory_out[PATH_MAX]);
/** Returns false if the path is too long. */
bool parts_path(const char *name, uint32_t number, char path_out[PATH_MAX]);
/** The `library` in the header of a part. */
void parts_library(uint32_t number, char library_out[PART_LIBRARY_BYTES]);

/** Lists the numbers of the files that are named like parts, in ascending order. The caller frees them. */
int parts_list(const char *name, uint32_t **numbers_out, size_t *count_out);
/** Returns false if there is no such regular file. */
bool parts_probe(const char *path, uint32_t number, struct part_facts *facts_out);

/** Claims a name until the returned descriptor is closed. Returns -EBUSY if a recorder has it. */
int parts_lock(const char *name);
bool parts_are_locked(const char *name);

#endif
