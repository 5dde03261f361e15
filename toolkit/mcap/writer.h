/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writes an MCAP file: chunks with checksums and message indexes, then a summary.
 *
 * The file can be read after every flush. Schemas and channels are written at once and outside the
 * chunks, so a damaged chunk never takes a definition with it. Memory does not grow with the length
 * of the file: the chunk index overflows into a temporary file.
 *
 * After a failed write the writer refuses further data with the same error, and
 * mcap_writer_finish() ends the file behind the last whole chunk. Errors are -errno. One thread at
 * a time uses a writer.
 */
#ifndef APUS_TOOLS_MCAP_WRITER_H
#define APUS_TOOLS_MCAP_WRITER_H

#include "toolkit/mcap/codec.h"

struct mcap_writer;

struct mcap_writer_options {
	const char *profile, *library;
	enum mcap_compression compression;
	size_t chunk_bytes; /**< a chunk is written once its records reach this size */
	/** Where the chunk index overflows; NULL: the system's directory for temporary files. */
	const char *directory;
	/** May be NULL. Is called before the file, with its summary, grows by up to `more_bytes` to `file_bytes`,
	 *  and returns 0 or an error. The writer then reserves no more than that. */
	int (*make_room)(void *user, uint64_t file_bytes, uint64_t more_bytes);
	void *user;
};

/** Starts a file at `fd`, which is empty and stays the caller's. The options are borrowed. */
int mcap_writer_create(int fd, const struct mcap_writer_options *options,
		       struct mcap_writer **writer_out);
/** Frees the writer without touching the file. NULL is allowed. */
void mcap_writer_destroy(struct mcap_writer *writer);

/** Returns the id of a new schema (1 or more), or an error; -ERANGE if the ids are used up. */
int mcap_writer_add_schema(struct mcap_writer *writer, const char *name, const char *encoding,
			   const char *text);
/** The same for a channel. Schema 0 means none. */
int mcap_writer_add_channel(struct mcap_writer *writer, uint16_t schema, const char *topic,
			    const char *encoding, const struct mcap_pair *metadata, size_t count);

/** Adds a message of a channel of this writer to the open chunk, and writes the chunk when full. */
int mcap_writer_write(struct mcap_writer *writer, const struct mcap_message *message);
/** Writes the open chunk, if it has messages. */
int mcap_writer_flush(struct mcap_writer *writer);
/** Flushes, writes the summary and syncs. Returns the first error that the writer ever met. */
int mcap_writer_finish(struct mcap_writer *writer);

/* For recover.c, which rebuilds the state of a writer from its file. */

/** A writer that has written nothing. NULL without memory. */
struct mcap_writer *mcap_writer_resume(int fd, const struct mcap_writer_options *options);
/** Moves the end of the file. */
void mcap_writer_seek(struct mcap_writer *writer, uint64_t offset);
/** Notes a Schema or Channel record that the file has. */
int mcap_writer_keep_definition(struct mcap_writer *writer, struct mcap_input record);
/** Notes the chunk from `start` to the end of the file, and completes its message indexes. */
int mcap_writer_keep_chunk(struct mcap_writer *writer, uint64_t start,
			   enum mcap_compression compression, size_t data_bytes,
			   struct mcap_input records);

/** Bytes in the file. */
uint64_t mcap_writer_file_bytes(const struct mcap_writer *writer);
/** Uncompressed bytes of the open chunk. */
size_t mcap_writer_pending_bytes(const struct mcap_writer *writer);
/** Messages of a channel that are in the file; those of the open chunk do not count. */
uint64_t mcap_writer_stored(const struct mcap_writer *writer, uint16_t channel);
/** Uncompressed bytes of the data of those messages. */
uint64_t mcap_writer_stored_bytes(const struct mcap_writer *writer, uint16_t channel);

#endif
