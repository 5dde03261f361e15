/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The durability service: what its two halves share.
 *
 * keeper.c writes the samples of TRANSIENT and PERSISTENT writers to the database, on the library's
 * threads. courier.c gives them to readers that joined too late for those writers, on the main
 * thread. The tap's lock guards the database and everything here.
 */
#ifndef APUS_TOOLS_STORE_STORE_H
#define APUS_TOOLS_STORE_STORE_H

#include "tools/record/tap.h"
#include "tools/store/database.h"

#define STORE_STOPS "the store stops; its file holds what was committed"
#define NS_PER_MS   INT64_C(1000000)

/** What the store knows about a writer, in source->user. Times are monotonic. */
struct writer_state {
	struct shelf *shelf; /**< NULL before its first sample */
	const struct apus_type *key_type;
	bool warned;
	int64_t ended_ns;  /**< when it left; 0: it has not */
	int64_t silent_ns; /**< a reader that joined after this may have had nothing from it */
};

struct store {
	struct apus_participant *participant;
	struct database database;
	struct tap *tap;
	uint32_t depth; /**< 0: as each writer's history says */
	int64_t started_wall_ns;
	struct late_joiner *readers; /**< courier.c's */
	int64_t last_departure_ns;
};

/* keeper.c: callbacks for the tap. */
void keeper_on_sample(void *store, struct source *source, const struct apus_raw_sample *sample);
void keeper_on_end(void *store, struct source *source, const struct apus_graph_event *event);
bool keeper_has_room(void *store);
/** Drops expired samples and long-gone writers, and commits. Takes the lock. False: failed. */
bool keeper_maintain(struct store *store, bool may_forget);

/** Notes that a durable reader has appeared, changed or left. Under the lock. */
void courier_on_reader(struct store *store, const struct apus_graph_event *event);
/** Advances all deliveries without blocking. Returns whether any is under way. Takes the lock. */
bool courier_poll(struct store *store);
/** Deletes the writers and forgets the readers, once the tap has stopped. */
void courier_fini(struct store *store);

#endif
