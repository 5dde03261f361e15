/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The SQLite file of `apus store`: the last samples of each instance.
 *
 * A *shelf* holds the samples that were written with one topic, type, set of partitions and QoS.
 * Shelves that differ only in QoS share a *place*, and an instance lies on one shelf of its place.
 * Calls return false after a complaint; from then on `failed` is set. One thread at a time.
 */
#ifndef APUS_TOOLS_STORE_DATABASE_H
#define APUS_TOOLS_STORE_DATABASE_H

#include "tools/record/catalog.h"
#include "tools/record/stream.h"

/** The schema version that this program writes. tests/record/data has a file of each version. */
#define DATABASE_VERSION 1

struct shelf {
	struct shelf *next; /**< shelves are only ever added, at the end */
	int64_t id, place;
	struct stream stream;
	const struct apus_type *type; /**< what its writers announced, or NULL */
};

/** One stored sample. */
struct stored {
	int64_t id; /**< grows with each sample */
	struct apus_raw_sample sample;
	struct apus_guid latest_writer; /**< of the instance's newest sample */
};

/** How a sample names its instance. */
struct instance {
	uint8_t hash[APUS_KEY_HASH_BYTES];
	uint8_t alias[APUS_KEY_HASH_BYTES]; /**< another hash under which it may be disposed of */
};

#define DATABASE_STATEMENTS 12

struct database {
	const char *path;
	struct sqlite3 *db;
	struct sqlite3_stmt *statements[DATABASE_STATEMENTS];
	int lock_fd;
	struct shelf *shelves;
	int64_t last_id;
	bool failed;
};

/** Opens or creates the file, and drops its TRANSIENT data. database_close() is due in any case. */
bool database_open(struct database *d, const char *path, struct catalog *catalog);
void database_close(struct database *d);

/** The shelf for a stream; a new one if need be. `type` may be NULL. NULL after a complaint. */
struct shelf *database_shelf(struct database *d, const struct stream *stream,
			     const struct apus_type *type);

/** Reads an instance's newest sample, without its payload. Returns false if there is none. */
bool database_latest(struct database *d, const struct shelf *shelf, const struct instance *instance,
		     struct apus_raw_sample *sample_out);
/** Adds a sample, and keeps the last `depth` of its instance; 0 keeps all. */
bool database_put(struct database *d, const struct shelf *shelf, const struct instance *instance,
		  const struct apus_raw_sample *sample, uint32_t depth);
/** Removes the instance that has this hash or alias. */
bool database_remove(struct database *d, const struct shelf *shelf,
		     const uint8_t hash[APUS_KEY_HASH_BYTES]);
/** Removes the samples whose lifespan has ended. */
bool database_expire(struct database *d, int64_t now_wall_ns);
/** Makes the changes so far survive the end of this process. */
bool database_commit(struct database *d);

/** Visits a shelf's samples with after_id < id <= last_id in order, while `visit` returns true. */
bool database_visit(struct database *d, const struct shelf *shelf, int64_t after_id,
		    int64_t last_id, bool (*visit)(void *user, const struct stored *stored),
		    void *user);
/** The number of samples in the file. */
int64_t database_count(struct database *d);

#endif
