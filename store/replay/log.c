/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a reader that resumes gets; see client.h.
 *
 * While its request is open, it gets the rows of all versions that suit it, in the order of
 * walk.c. Otherwise it only learns how far each departed writer has got, and asks if it lacks some.
 */
#include "store/replay/client.h"

#include "toolkit/common/session.h"
#include "store/replication/mirror.h"

/* ---- writers ---- */

struct survey {
	struct client *client;
	int64_t start_id;
	const struct topic_version *version;
};

/* Returns the lowest start_id that `visit` has set, or the last row's id. */
static int64_t survey(struct client *c, int64_t after_id, enum origin_kind kind,
		      void (*visit)(void *survey, const struct origin *origin))
{
	struct database *d = &c->store->database;
	struct survey s = {c, d->last_id};

	for (s.version = d->versions; (s.version = walk_version_from(c, s.version, after_id));
	     s.version = s.version->next)
		database_select_origins(d, s.version, after_id, kind, visit, &s);
	return s.start_id;
}

static void note_removed(struct client *c, const struct origin *o)
{
	raise_to(&c->removed_time_ns, o->removed_time_ns);
	feed_note(&c->feed, APUS_FEED_REMOVED,
		  (struct apus_sample_identity){o->guid, o->removed_seq}, o->removed_time_ns);
}

static void tell_removed(void *user, const struct origin *o)
{
	struct client *c = ((struct survey *)user)->client;

	if (o->removed_id > c->after_id &&
	    database_removed(&c->store->database, o) > walk_requested(c, &o->guid))
		note_removed(c, o);
}

static void tell_progress(void *user, const struct origin *o)
{
	struct client *c = ((struct survey *)user)->client;

	if (keeper_is_live(keeper_find(c->store, &o->guid)))
		return;
	c->has_told_progress |= o->depth != 0;
	feed_note(&c->feed, APUS_FEED_PROGRESS, (struct apus_sample_identity){o->guid, o->last_seq},
		  o->last_time_ns);
}

static void tell_passed(void *user, const struct origin *o)
{
	passed_check(((struct survey *)user)->client, o);
}

static void check_late_rows(struct client *c)
{
	if (!c->late_due_ns || session_now_ns() < c->late_due_ns)
		return;
	c->late_due_ns = 0;
	survey(c, 0, ORIGINS_THINNED, tell_passed);
}

static void find_start(void *user, const struct origin *o)
{
	struct survey *s = user;
	const int64_t seq = walk_requested(s->client, &o->guid);
	const int64_t time_ns = seq || s->client->repairs ? INT64_MIN : s->client->request->time_ns;
	int64_t id;

	s->client->has_logs |= !o->depth;
	if (o->last_seq <= seq || o->last_time_ns < time_ns || o->first_id > s->start_id)
		return;
	id = database_seek(&s->client->store->database, o, seq, time_ns);
	if (id < s->start_id)
		s->start_id = id;
}

/* ---- disposes beyond --keep-disposed ---- */

static bool lacks_dispose(const struct client *c, const struct origin *o)
{
	return !c->repairs && o->depth && !o->removed_seq && o->removed_time_ns > c->held_time_ns &&
	       walk_requested(c, &o->guid) < o->heard_seq;
}

/* The note names no origin. */
static void tell_forgotten(void *user, const struct origin *o)
{
	struct client *c = ((struct survey *)user)->client;

	if (c->held_time_ns && lacks_dispose(c, o))
		feed_note(&c->feed, APUS_FEED_LACKS,
			  (struct apus_sample_identity){.seq = APUS_FEED_LACKS_DISPOSE}, INT64_MIN);
}

/* True if other writers have replaced an origin's last values, which the reader awaits. A live writer still
 * offers them, or tell_progress() has named the last one. */
static bool has_replaced_end(struct client *c, const struct origin *o)
{
	const bool is_awaited = keeper_is_live(keeper_find(c->store, &o->guid))
					? !c->reported_id
					: c->has_told_progress;
	const struct cursor *cursor =
		o->depth && !c->repairs && is_awaited ? walk_cursor(c, &o->guid) : NULL;

	return cursor && cursor->seq < o->heard_seq && cursor->value_seq < o->heard_seq;
}

/* Moves the position behind such values. Behind a forgotten dispose, the next run of the reader is not told of it. */
static void pass_forgotten(void *user, const struct origin *o)
{
	const struct survey *s = user;
	struct client *c = s->client;
	const struct apus_sample_identity last = {o->guid, o->heard_seq};
	struct cursor *cursor = c->was_asked && (lacks_dispose(c, o) || has_replaced_end(c, o))
					? walk_cursor(c, &o->guid)
					: NULL;

	if (!cursor)
		return;
	passed_note(c, s->version, last);
	feed_note(&c->feed, APUS_FEED_STANDBY_LATER, last,
		  lacks_dispose(c, o) ? o->removed_time_ns : o->last_time_ns);
	raise_to(&cursor->value_seq, last.seq);
}

/* ---- rows ---- */

/* A logged row leaves its instance's values in the file, but only at the stores that had them first.
 * Returns true if a value has been replaced so. */
static bool note_successor(struct client *c, const struct topic_version *version,
			   const struct row *value)
{
	const struct row *latest =
		c->has_logs && c->was_asked && !c->repairs
			? database_latest(&c->store->database, version, value->instance)
			: NULL;

	if (!latest || same_guid(&latest->sample.writer, &value->sample.writer))
		return false;
	feed_note(&c->feed, APUS_FEED_OPERAND,
		  (struct apus_sample_identity){latest->sample.writer, latest->sample.seq},
		  INT64_MIN);
	feed_note(&c->feed, APUS_FEED_REPLACES,
		  (struct apus_sample_identity){value->sample.writer, value->sample.seq},
		  INT64_MIN);
	return true;
}

/* A store that gets a writer's history late keeps it longer than the rows that have replaced it. A reader that
 * resumes gets no tombstones, so it ends with such a row. */
static bool has_outlasted(struct client *c, const struct topic_version *version,
			  const struct row *row)
{
	struct database *d = &c->store->database;
	const int64_t time_ns = row->sample.source_time_ns;
	const struct row *latest =
		row->log && !c->repairs && is_clearly_before(time_ns, c->removed_time_ns, LATE_NS)
			? database_latest(d, version, row->instance)
			: NULL;

	return latest && !(latest->sample.kind & APUS_DISPOSE) &&
	       is_clearly_before(time_ns, latest->sample.source_time_ns, LATE_NS) &&
	       latest->sample.source_time_ns <= c->removed_time_ns &&
	       latest->sample.seq <=
		       database_origin(d, version, &latest->sample.writer).removed_seq;
}

static bool add_row(struct client *c, const struct topic_version *version, const struct row *row,
		    const struct cursor *cursor)
{
	const struct apus_sample_identity id = {row->sample.writer, row->sample.seq};
	const bool follows = id.seq - 1 == cursor->seq;
	const bool is_gapless = row->log == ROW_GAPLESS;
	bool is_hidden = row->flags & ROW_STANDBY;

	if (c->repairs && !row->log && !c->store->depth)
		return true;
	if (row->log && !follows) {
		const struct origin o = database_origin(&c->store->database, version, &id.guid);
		const int64_t removed_seq = database_removed(&c->store->database, &o);

		reports_flush(c);
		c->has_jumped |= id.seq - 1 > removed_seq;
		if (removed_seq > cursor->seq)
			note_removed(c, &o);
	}
	if (!reports_row(c, version, row))
		return true;
	if (!row->log) {
		passed_note(c, version, id);
		/* An earlier run of the reader may have had a change between the two. */
		is_hidden |=
			note_successor(c, version, row) &&
			is_clearly_before(row->sample.source_time_ns, c->held_time_ns, LATE_NS);
	}
	if (has_outlasted(c, version, row))
		doubts_tell(c, APUS_FEED_DOUBTS_VALUE);
	if (is_hidden)
		feed_note(&c->feed,
			  row->log == ROW_GAPLESS ? APUS_FEED_STANDBY : APUS_FEED_STANDBY_LATER, id,
			  row->sample.source_time_ns);
	else
		queue_push(&c->feed.outbox,
			   &(struct queued){row->sample, NULL,
					    is_gapless ? APUS_FEED_NEXT : APUS_FEED_LATER});
	return true;
}

static bool has_heard(const struct client *c, struct apus_sample_identity id)
{
	struct database *d = &c->store->database;

	for (const struct topic_version *version = d->versions;
	     (version = walk_version_from(c, version, -1)); version = version->next)
		if (database_origin(d, version, &id.guid).heard_seq >= id.seq)
			return true;
	return keeper_is_live(keeper_find(c->store, &id.guid));
}

static void skip_held(struct client *c, const struct apus_feed_range *held)
{
	const struct apus_sample_identity id = {held->origin, held->last};
	struct cursor *cursor = walk_cursor(c, &id.guid);

	if (!c->after_id)
		raise_to(&c->held_time_ns, held->time_ns);
	if (cursor)
		raise_to(&cursor->seq, walk_requested(c, &id.guid));
	if (!c->repairs && !c->after_id && !has_heard(c, id))
		feed_note(&c->feed, APUS_FEED_LACKS, id, INT64_MIN);
}

/* Skips what the reader has at a new request. A repair may name another stream than before. */
static void seek(struct client *c)
{
	if (c->repairs && !(received_wants_all_streams(c) && c->after_id))
		walk_reset(c, 0);
	received_visit(c, skip_held);
	reports_begin(c);
	if (c->repairs || !c->after_id)
		survey(c, 0, ORIGINS_THINNED, tell_removed);
	if (!c->after_id) {
		survey(c, -1, ORIGINS_THINNED, tell_forgotten);
		doubts_check_start(c);
	}
	c->late_due_ns = c->after_id ? c->late_due_ns : 1;
	raise_to(&c->after_id, survey(c, c->after_id, ORIGINS_ALL, find_start));
	c->has_sought = c->owes_end = true;
}

static bool replay(struct client *c)
{
	struct database *d = &c->store->database;
	bool is_done;

	/* The other stores may have what the request names. */
	c->is_held = !c->has_sought &&
		     (session_now_ns() < c->store->mature_ns ||
		      mirror_safe_id(c->store, c->publication.topic) == 0 || !received_update(c));
	if (c->is_held)
		return false;
	if (c->after_id && d->removed_rows != c->removed_rows)
		survey(c, c->after_id, ORIGINS_THINNED, tell_removed);
	if (!c->has_sought || d->forgotten_rows != c->forgotten_rows)
		unsent_tell(c, c->after_id);
	c->removed_rows = d->removed_rows;
	c->forgotten_rows = d->forgotten_rows;
	if (!c->has_sought) {
		seek(c);
		return false; /* a commit may be waiting */
	}
	check_late_rows(c);
	c->owes_end |= walk_version_from(c, d->versions, c->after_id) != NULL;
	is_done = walk_step(c, d->last_id, add_row);
	reports_flush(c);
	if (!is_done || (c->owes_end && !reports_end(c, c->reported_id)))
		return false;
	if (!c->reported_id || c->has_told_progress)
		survey(c, c->reported_id ? c->reported_id : -1, ORIGINS_THINNED, pass_forgotten);
	c->has_told_progress = false;
	c->after_id = c->reported_id = d->last_id;
	if (c->owes_end || c->due_id != INT64_MAX)
		feed_note(&c->feed, APUS_FEED_CAUGHT_UP,
			  (struct apus_sample_identity){.seq = c->request->number}, INT64_MIN);
	c->owes_end = false;
	return true;
}

bool log_fill(struct client *c)
{
	c->is_held = false;
	doubts_flush(c);
	if (c->request->is_open && !replay(c))
		return false;
	check_late_rows(c);
	if (!c->request->is_open && c->due_id != INT64_MAX)
		survey(c, c->due_id > c->after_id ? c->due_id : c->after_id, ORIGINS_ALL,
		       tell_progress);
	c->due_id = INT64_MAX;
	return true;
}
