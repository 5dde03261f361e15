/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Changes that have replaced another writer's despite an older source time; see store.h.
 *
 * Another store may have heard the two in the order of their source times. The row is therefore marked, and its
 * readers are told for as long as it is the latest. Two stores with the same rows thus serve the same last
 * value, or one of them tells its readers.
 *
 * A log keeps its order. For KEEP_LAST the other store still has the displaced
 * value, and sends it again once its number is not settled. order.c prefers it, so the stores agree.
 *
 * Busy writers of one key race all the time, and their next write usually ends the difference. A close
 * contest therefore waits for one or two periods, and counts only if it still stands.
 */
#include <stdlib.h>

#include "tools/common/display.h"
#include "tools/common/session.h"
#include "tools/common/terminal.h"
#include "store/replication/mirror.h"

#define CLOSE_MS  250
#define PERIOD_NS (1000 * NS_PER_MS)
/* Further contests of a period do not wait. */
#define WAITING_BYTES (4 << 20)

/* ---- marks ---- */

/* GUIDs order equal source times, unless the rows are too far apart for a race. */
static bool is_rival(const struct source *s, const struct row *loser, const struct row *winner)
{
	const int order =
		memcmp(&loser->sample.writer, &winner->sample.writer, sizeof(struct apus_guid));

	if (order == 0 || s->stream.qos.ownership == APUS_EXCLUSIVE)
		return false;
	if (loser->sample.source_time_ns != winner->sample.source_time_ns)
		return loser->sample.source_time_ns > winner->sample.source_time_ns;
	return order > 0 && !is_clearly_before(loser->stored_ns, winner->stored_ns, QUEUED_NS);
}

/* The source time of the latest row's rival, if a new row is older too; else 0. The file says only that the rival
 * came first. A time in the future is a wrong clock's, which must not outlast a correction. */
static int64_t inherited_rival_ns(const struct row *row, const struct row *latest)
{
	const int64_t time_ns =
		latest->rival_ns ? latest->rival_ns : latest->sample.reception_time_ns;

	return latest->flags & ROW_RACED && row->sample.source_time_ns < time_ns &&
			       !is_clearly_before(row->sample.reception_time_ns, time_ns, QUEUED_NS)
		       ? time_ns
		       : 0;
}

static bool is_close(const struct row *winner, int64_t rival_ns)
{
	return !is_clearly_before(winner->sample.source_time_ns, rival_ns, QUEUED_NS);
}

/* The doubt spares the feeds a look at the instances of all other rows. */
static void doubt_race(struct store *store, struct topic_version *version, const struct row *winner,
		       bool is_logged)
{
	struct database *d = &store->database;
	const bool is_news = database_add_doubt(
		d, &(struct origin){winner->sample.writer, version->place}, APUS_FEED_DOUBTS_RACE,
		(struct apus_range){winner->sample.seq, winner->sample.seq});

	if (!is_news || !is_logged || !d->file.met_ns || version->has_warned_of_race)
		return;
	complain(
		"warning: two writers of topic %s write one key at nearly the same time, so the stores may differ in the order "
		"of those samples; give each key one writer, or use destination order by source",
		shown(version->stream.topic));
	version->has_warned_of_race = true;
}

/* order.c doubts the first row that is far behind, and a copy of such a row comes with its doubt. */
void contest_mark(struct store *store, const struct source *s, struct row *row,
		  const struct row *latest)
{
	const struct writer_state *w = s->user;
	const bool is_first = is_rival(s, latest, row);

	row->rival_ns = inherited_rival_ns(row, latest);
	if (is_first)
		raise_to(&row->rival_ns, latest->sample.source_time_ns);
	else if (!row->rival_ns)
		return;
	row->flags |= ROW_RACED;
	if (is_first ? is_close(row, latest->sample.source_time_ns)
		     : !s->is_of_store || is_close(row, row->rival_ns))
		doubt_race(store, w->version, row, is_first && (row->log || latest->log));
}

void contest_mark_latest(struct store *store, const struct source *s, const struct row *late,
			 const struct row *latest)
{
	const struct writer_state *w = s->user;

	if (latest->flags & ROW_RACED || !is_rival(s, late, latest))
		return;
	database_flag(&store->database, w->version, late->instance, ROW_RACED);
	if (is_close(latest, late->sample.source_time_ns))
		doubt_race(store, w->version, latest, late->log);
}

/* ---- agreeing on a value ---- */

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
