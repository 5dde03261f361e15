/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The files of a recording that is being made: channels and schemas for its sources, and splitting.
 * Every part of a split recording can be read alone. One thread at a time uses an archive.
 */
#ifndef APUS_TOOLS_RECORD_ARCHIVE_H
#define APUS_TOOLS_RECORD_ARCHIVE_H

#include "toolkit/mcap/writer.h"
#include "toolkit/capture/tap.h"

struct archive;

struct archive_options {
	const char *path;
	bool overwrite;
	enum mcap_compression compression;
	uint64_t split_bytes; /**< 0: never */
	int64_t split_ns;     /**< 0: never */
	bool ros;
	struct option_list msg_directories;
};

/** What became of one source's changes. The archive keeps this in source->user. */
struct archive_tally {
	uint64_t offered; /**< changes given to archive_write() */
	uint64_t stored;  /**< of these, those that are in a finished file */
	uint64_t bytes;   /**< payload bytes of the stored changes */
};

/** Creates the first file. The options are borrowed. Returns an exit code. */
int archive_open(const struct archive_options *options, struct archive **archive_out);
/** Adds a change of a source whose type is settled. Returns false once an error has been printed. */
bool archive_write(struct archive *archive, struct source *source,
		   const struct apus_raw_sample *sample);
/** Hands everything written so far to the kernel. Returns as archive_write(). */
bool archive_flush(struct archive *archive);
/** Ends the open file. Returns false if anything has ever failed. */
bool archive_finish(struct archive *archive);
/** Frees the archive and the tallies. NULL is allowed. */
void archive_destroy(struct archive *archive);

/** Bytes in all files, and their number. */
uint64_t archive_file_bytes(const struct archive *archive);
uint32_t archive_file_count(const struct archive *archive);

#endif
