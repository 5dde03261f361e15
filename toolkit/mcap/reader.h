/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads an MCAP file of any producer, whole or damaged.
 *
 * Opening finds the channels and the chunks: in the summary if that is complete and intact, else by
 * a scan of the file. A cursor then yields the messages in order of log time. Damage is reported
 * through a callback and skipped, so the caller gets everything that is intact.
 *
 * The file is untrusted. Every size in it is checked against the file's length or against
 * `chunk_bytes_max` before memory is allocated for it. One thread at a time uses a reader.
 */
#ifndef APUS_TOOLS_MCAP_READER_H
#define APUS_TOOLS_MCAP_READER_H

#include "toolkit/mcap/format.h"

/** The default of `chunk_bytes_max`. */
#define MCAP_CHUNK_BYTES_MAX ((size_t)512 << 20)

struct mcap_reader;
struct mcap_cursor;

struct mcap_schema {
	const char *name, *encoding;
	const char *data; /**< followed by a NUL */
	size_t bytes;
};

struct mcap_channel {
	uint16_t id;
	const struct mcap_schema *schema; /**< NULL: none */
	const char *topic, *encoding;
	const struct mcap_pair *metadata;
	size_t metadata_count;
	uint64_t message_count;
};

/** What opening found. */
struct mcap_contents {
	const char *profile, *library;
	uint64_t file_bytes, chunk_count, message_count;
	uint64_t start_ns, end_ns; /**< log times of the first and last message */
	unsigned compressions;     /**< a bit for each enum mcap_compression in use */
	bool indexed;              /**< the summary was used */
	bool damaged; /**< reading has skipped or misordered messages; a cut end does not count */
	uint32_t channel_ids; /**< all channel ids are below this */
};

struct mcap_reader_options {
	/** The largest chunk or record, and half the memory of a cursor; 0: the default. */
	size_t chunk_bytes_max;
	/** Receives a sentence for each damaged place; may be NULL. */
	void (*report)(void *user, const char *problem);
	void *user;
	bool is_growing; /**< the file may still be written, so a missing end is not reported */
};

/**
 * Opens the file at `fd`, which must be seekable and stays the caller's.
 * Returns 0, -EILSEQ (not an MCAP file), -ENOMEM, or the -errno of a failed read.
 */
int mcap_reader_open(int fd, const struct mcap_reader_options *options,
		     struct mcap_reader **reader_out);
/** Frees the reader with its schemas and channels. NULL is allowed. */
void mcap_reader_close(struct mcap_reader *reader);

const struct mcap_contents *mcap_reader_contents(const struct mcap_reader *reader);
/** The channel with this id, or NULL. */
const struct mcap_channel *mcap_reader_channel(const struct mcap_reader *reader, uint16_t id);
/** The value of a metadata key, or NULL. */
const char *mcap_channel_value(const struct mcap_channel *channel, const char *key);

/** Starts to read the messages logged from start_ns to end_ns inclusive. NULL without memory. */
struct mcap_cursor *mcap_cursor_create(struct mcap_reader *reader, uint64_t start_ns,
				       uint64_t end_ns);
/**
 * Yields the next message, whose data is valid until the next call. Messages of equal log time
 * come in the order of the file, and each has a known channel. Returns false at the end.
 */
bool mcap_cursor_next(struct mcap_cursor *cursor, struct mcap_message *message_out);
/** NULL is allowed. */
void mcap_cursor_destroy(struct mcap_cursor *cursor);

#endif
