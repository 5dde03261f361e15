/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One file of a recording: MCAP or SQLite, plain or compressed with zstd. The first bytes of the
 * file decide, so a file needs neither its metadata.yaml nor a certain name.
 */
#ifndef APUS_TOOLKIT_BAG_STORAGE_H
#define APUS_TOOLKIT_BAG_STORAGE_H

#include "toolkit/mcap/reader.h"

struct storage;

#define STORAGE_VANISHED (-1)

/** Returns an exit code, or without a complaint STORAGE_VANISHED if the file `may_vanish` and is missing.
 *  storage_close() is due in any case. `options->report` must be set. */
int storage_open(const char *path, const struct mcap_reader_options *options, bool may_vanish,
		 struct storage **storage_out);
/** NULL is allowed. */
void storage_close(struct storage *storage);

/** Whether opening has read the whole file, and would hold up a replay if it were repeated. */
bool storage_opens_slowly(const struct storage *storage);
struct mcap_contents storage_contents(const struct storage *storage);
/** As mcap_reader_channel(). */
const struct mcap_channel *storage_channel(const struct storage *storage, uint16_t id);

/** Starts to read the messages from start_ns to end_ns inclusive. Returns false without memory. */
bool storage_seek(struct storage *storage, uint64_t start_ns, uint64_t end_ns);
/** As mcap_cursor_next(). After it has returned false, storage_seek() is due. */
bool storage_next(struct storage *storage, struct mcap_message *message_out);

#endif
