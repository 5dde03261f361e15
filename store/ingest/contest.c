/* SPDX-License-Identifier: Apache-2.0 */
/*
 * KEEP_LAST values that have replaced another writer's despite an older source time; see store.h.
 *
 * Another store may have heard the two in the order of their source times. That store still has the displaced
 * value, and sends it again once its number is not settled. order.c prefers it, so the stores agree.
 *
 * Source times order a value that is copied from another store, unless exactly one of the two stores has had both
 * values. A log keeps its order.
 *
 * Busy writers of one key race all the time, and their next write usually ends the difference. A close
 * contest therefore waits for one or two periods, and counts only if it still stands.
 */
#include <stdlib.h>

#include "toolkit/common/session.h"
#include "store/replication/mirror.h"

#define CLOSE_MS  250
#define PERIOD_NS (1000 * NS_PER_MS)
/* Further contests of a period do not wait. */
#define WAITING_BYTES (4 << 20)

static void ask_for_displaced(struct store *store, const struct contest *t)
{
	database_unsettle(database_edit_origin(&store->database, t->version, &t->displaced.guid),
			  (struct apus_range){t->displaced.seq, t->displaced.seq});
	mirror_recheck(store, t->version);
}

void contest_add(struct store *store, const struct contest *t, int64_t source_time_ns)
{
	struct mcap_buffer *newer = &store->contests.newer;
	const bool waits = source_time_ns / NS_PER_MS + CLOSE_MS >= t->source_time_ns / NS_PER_MS &&
			   newer->bytes < WAITING_BYTES;

	if (waits)
		mcap_put_bytes(newer, t, sizeof(*t));
	if (!waits || newer->failed)
		ask_for_displaced(store, t);
}

static bool stands(struct store *store, const struct contest *t)
{
	const struct row *latest = database_latest(&store->database, t->version, t->instance);

	return latest && !same_guid(&latest->sample.writer, &t->displaced.guid) &&
	       latest->sample.source_time_ns < t->source_time_ns;
}

static void end_period(struct store *store)
{
	struct contests *all = &store->contests;
	struct contest t;

	for (size_t at = 0; at + sizeof(t) <= all->older.bytes; at += sizeof(t)) {
		memcpy(&t, all->older.data + at, sizeof(t));
		if (stands(store, &t))
			ask_for_displaced(store, &t);
	}
	free(all->older.data);
	all->older = all->newer;
	all->newer = (struct mcap_buffer){0};
	all->due_ns = session_deadline(PERIOD_NS);
}

void contest_review(struct store *store)
{
	if (store->is_stopping)
		end_period(store);
	if (store->is_stopping || session_now_ns() >= store->contests.due_ns)
		end_period(store);
}
