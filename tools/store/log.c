/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a reader that resumes gets; see client.h.
 *
 * While its request is open, it gets the rows of all shelves that suit it, in the order in which they
 * were stored. Otherwise it only learns how far each departed writer has got, and asks if it lacks some.
 */
#include "tools/store/client.h"

static const struct shelf *shelf_from(const struct client *c, const struct shelf *shelf)
{
	while (shelf && !(shelf->last_id > c->after_id && client_suits(c, shelf) &&
			  strcmp(shelf->stream.type_name, c->shelf->stream.type_name) == 0))
		shelf = shelf->next;
	return shelf;
}

/* The last sequence number that the reader is known to have of a writer, or 0. */
static int64_t last_of(const struct client *c, const struct apus_guid *writer)
{
	for (uint32_t i = 0; i < c->request->count; i++)
		if (memcmp(&c->request->last[i].guid, writer, sizeof(*writer)) == 0)
			return c->request->last[i].seq;
	return 0;
}

/* ---- writers ---- */

struct survey {
	struct client *client;
	int64_t start_id;
};

/* Returns the lowest start_id that `visit` has set, or the last row's id. */
static int64_t survey(struct client *c, int64_t after_id,
		      void (*visit)(void *survey, const struct origin *origin))
{
	struct database *d = &c->store->database;
	struct survey s = {c, d->last_id};

	for (const struct shelf *shelf = d->shelves; (shelf = shelf_from(c, shelf));
	     shelf = shelf->next)
		database_visit_origins(d, shelf, after_id, visit, &s);
	return s.start_id;
}

static void tell_removed(void *user, const struct origin *o)
{
	struct client *c = ((struct survey *)user)->client;

	if (o->removed_id > c->after_id)
		client_note(c, APUS_FEED_REMOVED,
			    (struct apus_sample_identity){o->guid, o->removed_seq},
			    o->removed_time_ns);
}

static void tell_progress(void *user, const struct origin *o)
{
	struct client *c = ((struct survey *)user)->client;

	if (!keeper_is_live(keeper_find(c->store, &o->guid)))
		client_note(c, APUS_FEED_PROGRESS,
			    (struct apus_sample_identity){o->guid, o->last_seq}, o->last_time_ns);
}

static void find_start(void *user, const struct origin *o)
{
	struct survey *s = user;
	const int64_t seq = last_of(s->client, &o->guid);
	const int64_t time_ns = seq ? INT64_MIN : s->client->request->time_ns;
	int64_t id;

	if (o->last_seq <= seq || o->last_time_ns < time_ns || o->first_id > s->start_id)
		return;
	id = database_seek(&s->client->store->database, o, seq, time_ns);
	if (id < s->start_id)
		s->start_id = id;
}

/* ---- rows ---- */

static bool take_id(void *id_out, const struct row *row)
{
	*(int64_t *)id_out = row->id;
	return false;
}

/* The shelf that has the next row, or NULL. No other shelf has a row up to *last_id_out. */
static const struct shelf *next_shelf(const struct client *c, int64_t *last_id_out)
{
	struct database *d = &c->store->database;
	int64_t first = d->last_id + 1, second = first;
	const struct shelf *found = NULL;

	for (const struct shelf *shelf = d->shelves; (shelf = shelf_from(c, shelf));
	     shelf = shelf->next) {
		int64_t id = second;

		database_visit(d, shelf->id, c->after_id, second, take_id, &id);
		second = id < first ? first : id;
		if (id < first) {
			first = id;
			found = shelf;
		}
	}
	*last_id_out = second - 1;
	return found;
}

static bool add_row(void *user, const struct row *row)
{
	struct client *c = user;

	if (row->sample.seq > last_of(c, &row->sample.writer))
		queue_push(&c->outbox, &(struct queued){row->sample, NULL,
							row->log == ROW_GAPLESS ? APUS_FEED_NEXT
										: APUS_FEED_LATER});
	return client_pass(c, row);
}

static bool replay(struct client *c)
{
	struct database *d = &c->store->database;
	const struct shelf *shelf;
	int64_t id;

	if (d->removed_id > c->removed_id && d->removed_id > c->after_id)
		survey(c, c->after_id, tell_removed);
	c->removed_id = d->removed_id;
	c->owes_end |= !c->has_sought || shelf_from(c, d->shelves);
	if (!c->has_sought && (id = survey(c, c->after_id, find_start)) > c->after_id)
		c->after_id = id;
	c->has_sought = true;
	while ((shelf = next_shelf(c, &id)))
		if (!database_visit(d, shelf->id, c->after_id, id, add_row, c))
			return false;
	c->after_id = d->last_id;
	if (c->owes_end || c->due_id != INT64_MAX)
		client_note(c, APUS_FEED_CAUGHT_UP,
			    (struct apus_sample_identity){.seq = c->request->number}, INT64_MIN);
	c->owes_end = false;
	return true;
}

bool log_fill(struct client *c)
{
	if (c->request->is_open && !replay(c))
		return false;
	if (!c->request->is_open && c->due_id != INT64_MAX)
		survey(c, c->due_id > c->after_id ? c->due_id : c->after_id, tell_progress);
	c->due_id = INT64_MAX;
	return true;
}
