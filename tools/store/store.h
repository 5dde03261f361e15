/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The durability service: what its parts share.
 *
 *     library's threads -> intake.c -> keeper.c -> the file -> courier.c -> readers
 *
 * The library's threads only queue changes and note readers, under the tap's lock. The main thread does
 * all else, and owns the file. It commits what has queued up as one group, and then acknowledges it.
 */
#ifndef APUS_TOOLS_STORE_STORE_H
#define APUS_TOOLS_STORE_STORE_H

#include <time.h>

#include "tools/record/tap.h"
#include "tools/store/database.h"
#include "tools/store/queue.h"

#define NS_PER_MS INT64_C(1000000)

/** What the main thread knows about a writer, in source->user. Times are monotonic. */
struct writer_state {
	struct shelf *shelf; /**< NULL before its first change */
	const struct apus_type *key_type;
	struct origin origin;
	int64_t known_seq; /**< the file had its changes up to here when it appeared */
	int64_t appeared_wall_ns;
	struct writer_state *next_unsaved;
	bool is_unsaved, warned;
	bool has_skipped;     /**< the store has left out its last change */
	int64_t ended_ns;     /**< when it left; 0: it has not */
	int64_t silent_ns;    /**< a reader that joined after this may have had nothing from it */
	int64_t contested_id; /**< its first row that has followed another writer's; 0: none is new */
};

struct store {
	struct apus_participant *participant;
	struct apus_config *config; /**< its filter.* limits apply to the keys that readers add */
	struct database database;
	struct tap *tap;
	struct catalog *catalog;
	uint32_t depth; /**< 0: as each writer's history says */
	int64_t started_wall_ns;
	int64_t discovered_ns; /**< monotonic: by then the store knows which writers are alive; 0: new file */
	struct writer_state *unsaved; /**< keeper.c's */
	struct queue group;           /**< intake.c's, as are the next three */
	int64_t maintain_ns, forget_ns;
	int64_t maintained_id;
	/* Under the tap's lock. */
	struct queue incoming;
	bool has_refused;
	struct client *clients;
};

static inline int64_t wall_now_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	return now.tv_sec * 1000 * NS_PER_MS + now.tv_nsec;
}

/* intake.c: callbacks for the tap. */
void intake_on_sample(void *store, struct source *source, const struct apus_raw_sample *sample);
void intake_on_end(void *store, struct source *source, const struct apus_graph_event *event);
bool intake_has_room(void *store);
/** Commits and acknowledges one group. Returns when it is due again without a new change. */
int64_t intake_poll(struct store *store);

/** Notes that a writer has appeared. */
void keeper_begin(struct store *store, struct source *source);
/** Stores a change in the open transaction. */
void keeper_keep(struct store *store, struct source *source, const struct apus_raw_sample *sample);
/** Notes that a writer has left, after `silent_ns`. */
void keeper_end(struct store *store, struct source *source, int64_t silent_ns);
/** Saves the records of the writers that have changed, before the commit. */
void keeper_save(struct store *store);
/** The newest source of a writer, or NULL if it has long left. Takes the lock. */
const struct source *keeper_find(struct store *store, const struct apus_guid *writer);
/** True for such a source whose departure has not been committed. */
bool keeper_is_live(const struct source *source);

/** Notes that a durable reader has appeared, changed or left. Under the lock. */
void courier_on_reader(struct store *store, const struct apus_graph_event *event);
/** Has the readers of a topic served again: a writer has left, or has `contested_id`. */
void courier_on_writer(struct store *store, const struct writer_state *writer);
/** Advances all deliveries without blocking. Returns when it is due again. */
int64_t courier_poll(struct store *store);
/** Deletes the feeds and forgets the readers, once the tap has stopped. */
void courier_fini(struct store *store);

#endif
