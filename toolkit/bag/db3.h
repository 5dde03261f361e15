/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads rosbag2's SQLite files, of every schema version, in the terms of an MCAP file: a topic is a
 * channel. The file is untrusted, and is never changed. One thread at a time uses a reader.
 */
#ifndef APUS_TOOLKIT_BAG_DB3_H
#define APUS_TOOLKIT_BAG_DB3_H

#include "toolkit/mcap/reader.h"

#define DB3_MAGIC "SQLite format 3"
/** The key under which rosbag2 puts the RIHS01 hash into a channel's metadata. */
#define BAG_TYPE_HASH_KEY "topic_type_hash"

struct db3;

/** Returns NULL, or why the file cannot be read. db3_close() is due in any case, and ends that text. */
const char *db3_open(const char *path, const struct mcap_reader_options *options,
		     struct db3 **db3_out);
/** NULL is allowed. */
void db3_close(struct db3 *db3);

const struct mcap_contents *db3_contents(const struct db3 *db3);
const struct mcap_channel *db3_channel(const struct db3 *db3, uint16_t id);

/** Starts to read the messages from start_ns to end_ns inclusive, in order of time. */
void db3_seek(struct db3 *db3, uint64_t start_ns, uint64_t end_ns);
/** As mcap_cursor_next(). Do not call it again after it has returned false. */
bool db3_next(struct db3 *db3, struct mcap_message *message_out);

#endif
