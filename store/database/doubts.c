/* SPDX-License-Identifier: Apache-2.0 */
/* The doubts of the store's file; see database.h. Most files have none, so all are kept in memory too. */
#include "store/database/sql.h"

#include <search.h>
#include <stdlib.h>

#include "toolkit/common/terminal.h"

struct doubt {
	int64_t place, cause;
	struct apus_guid origin;
	struct apus_range open;
	int64_t accepted_seq;
	struct doubt *next, *next_unsaved;
	bool is_unsaved;
};

static int compare_keys(const void *a, const void *b)
{
	return memcmp(a, b, offsetof(struct doubt, open));
}

/* Finds a doubt, or adds a copy of it. Returns NULL after a complaint. */
static struct doubt *enter(struct database *d, const struct doubt *key)
{
	struct doubt **node = tfind(key, &d->doubts.tree, compare_keys);
	struct doubt *t = node ? *node : sql_allocate(d, sizeof(*t));

	if (node || !t)
		return t;
	*t = *key;
	t->next = d->doubts.all;
	if (tsearch(t, &d->doubts.tree, compare_keys))
		return d->doubts.all = t;
	free(t);
	complain("no memory");
	d->failed = true;
	return NULL;
}

static void note_change(struct database *d, struct doubt *t)
{
	d->doubts.revision++;
	if (t->is_unsaved)
		return;
	t->is_unsaved = true;
	t->next_unsaved = d->doubts.unsaved;
	d->doubts.unsaved = t;
}

struct doubted database_doubt(struct database *d, const struct origin *o,
			      enum apus_feed_doubt cause)
{
	struct doubt **node =
		tfind(&(struct doubt){o->place, cause, o->guid}, &d->doubts.tree, compare_keys);

	return node ? (struct doubted){(*node)->open, (*node)->accepted_seq} : (struct doubted){0};
}

bool database_add_doubt(struct database *d, const struct origin *o, enum apus_feed_doubt cause,
			struct apus_range range)
{
	struct doubt *t = range.first > 0 && range.first <= range.last
				  ? enter(d, &(struct doubt){o->place, cause, o->guid})
				  : NULL;

	if (!t || range.last <= t->accepted_seq)
		return false;
	raise_to(&range.first, t->accepted_seq + 1);
	if (!t->open.first || range.first < t->open.first)
		t->open.first = range.first;
	else if (range.last <= t->open.last)
		return false;
	raise_to(&t->open.last, range.last);
	note_change(d, t);
	return true;
}

static void accept_up_to(struct database *d, struct doubt *t, int64_t seq)
{
	if (!t || seq <= t->accepted_seq)
		return;
	t->accepted_seq = seq;
	if (t->open.last <= seq)
		t->open = (struct apus_range){0};
	else
		raise_to(&t->open.first, seq + 1);
	note_change(d, t);
}

void database_accept_doubt(struct database *d, const struct origin *o, enum apus_feed_doubt cause,
			   int64_t seq)
{
	accept_up_to(d, enter(d, &(struct doubt){o->place, cause, o->guid}), seq);
}

int64_t doubts_accept(struct database *d)
{
	int64_t count = 0;

	for (struct doubt *t = d->doubts.all; t; t = t->next) {
		count += t->open.first > 0;
		accept_up_to(d, t, t->open.last);
	}
	return count;
}

/* ---- the table ---- */

void doubts_save(struct database *d)
{
	static const char sql[] = "REPLACE INTO doubts VALUES (" SUMMED(SQL_6) ")";

	for (struct doubt *t; (t = d->doubts.unsaved); d->doubts.unsaved = t->next_unsaved) {
		sql_run(d, sql_bind_id(STATEMENT(d, sql, t->place, t->cause, t->open.first,
						 t->open.last, t->accepted_seq),
				       6, &t->origin));
		t->is_unsaved = false;
	}
}

void doubts_free(struct database *d)
{
	tdestroy(d->doubts.tree, free);
	d->doubts = (struct doubts){.revision = d->doubts.revision};
}

void doubts_load(struct database *d)
{
	sqlite3_stmt *s;

	doubts_free(d);
	if (!sql_number(d, "SELECT 1 FROM sqlite_master WHERE name = 'doubts'"))
		return;
	s = sql_statement(d, "SELECT * FROM doubts", NULL, 0);
	for (struct doubt t = {0}; sql_next_sound(d, s, DOUBT_CHECKSUM); d->doubts.revision++) {
		sql_read_numbers(s, 0,
				 (int64_t *const[]){&t.place, &t.cause, &t.open.first, &t.open.last,
						    &t.accepted_seq, NULL});
		sql_read_id(s, 5, &t.origin);
		enter(d, &t);
	}
}

void doubts_forget(struct database *d)
{
	if (!d->doubts.all)
		return;
	doubts_save(d);
	sql_execute(
		d,
		"DELETE FROM doubts WHERE (place, guid) NOT IN (SELECT place, guid FROM writers)");
	doubts_load(d);
}
