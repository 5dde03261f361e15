/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The origins of the store's file, and the spans of their logs; see database.h. A transaction keeps each
 * origin that it changes in memory, with one span, so a sample in order needs no query.
 */
#include "tools/store/sql.h"

#include <stdlib.h>

#include "tools/common/terminal.h"

#define OPEN_MAX 128

#define ORIGINS   "SELECT * FROM writers WHERE place = ?"
#define OF_ORIGIN " FROM spans WHERE place = ?1 AND guid = ?3"
#define SPANS     "SELECT first_seq, last_seq, first_id, last_id" OF_ORIGIN

struct open_origin {
	struct origin origin; /* first, so that it leads to the rest */
	struct span span;
	int64_t next_seq; /* where the following span begins; 0: `span` is not loaded */
	bool is_span_changed;
};

struct open_origins {
	size_t count, recent;
	struct open_origin at[OPEN_MAX];
};

bool origins_init(struct database *d)
{
	d->origins = calloc(1, sizeof(*d->origins));
	if (!d->origins)
		complain("no memory");
	return d->origins;
}

/* ---- spans ---- */

static struct span select_span(struct database *d, const char *sql, const struct origin *o,
			       int64_t seq)
{
	sqlite3_stmt *s = sql_bind_id(STATEMENT(d, sql, o->place, seq), 3, &o->guid);
	struct span span = {0};

	while (sql_next(d, s))
		span = (struct span){sqlite3_column_int64(s, 0), sqlite3_column_int64(s, 1),
				     sqlite3_column_int64(s, 2), sqlite3_column_int64(s, 3)};
	return span;
}

static const char span_from[] = SPANS " AND first_seq <= ?2 ORDER BY first_seq DESC LIMIT 1";
static const char span_after[] = SPANS " AND first_seq > ?2 ORDER BY first_seq LIMIT 1";

static void save_span(struct database *d, struct open_origin *o)
{
	static const char sql[] = "REPLACE INTO spans VALUES (?1, ?6, ?2, ?3, ?4, ?5)";

	if (o->is_span_changed)
		sql_run(d,
			sql_bind_id(STATEMENT(d, sql, o->origin.place, o->span.first_seq,
					      o->span.last_seq, o->span.first_id, o->span.last_id),
				    6, &o->origin.guid));
	o->is_span_changed = false;
}

/* Loads the last span that begins at or below a number. */
static struct open_origin *locate(struct database *d, struct origin *edited, int64_t seq)
{
	struct open_origin *o = (struct open_origin *)edited;

	if (seq >= o->span.first_seq && seq < o->next_seq)
		return o;
	save_span(d, o);
	o->span = select_span(d, span_from, edited, seq);
	o->next_seq = select_span(d, span_after, edited, seq).first_seq;
	o->next_seq = o->next_seq ? o->next_seq : INT64_MAX;
	return o;
}

bool database_holds(struct database *d, struct origin *edited, int64_t seq)
{
	return seq <= edited->removed_seq || seq <= locate(d, edited, seq)->span.last_seq;
}

bool database_cover(struct database *d, struct origin *edited, int64_t from, int64_t seq)
{
	struct open_origin *o = locate(d, edited, seq);
	const bool jumps = from - 1 > o->span.last_seq;

	if (jumps || !o->span.first_seq) {
		save_span(d, o);
		o->span = (struct span){.first_seq = from, .first_id = d->last_id};
	}
	o->span.last_seq = seq;
	o->span.last_id = d->last_id;
	o->is_span_changed = true;
	return jumps && from - 1 > edited->removed_seq;
}

struct span database_span_above(struct database *d, const struct origin *origin, int64_t seq)
{
	struct span span;

	for (size_t i = 0; i < d->origins->count; i++)
		save_span(d, &d->origins->at[i]);
	span = select_span(d, span_from, origin, seq);
	return span.last_seq > seq ? span : select_span(d, span_after, origin, seq);
}

struct apus_range database_missing(struct database *d, const struct origin *origin,
				   int64_t after_seq)
{
	struct span span;

	raise_to(&after_seq, origin->removed_seq);
	while ((span = database_span_above(d, origin, after_seq)).first_seq &&
	       span.first_seq - 1 <= after_seq)
		after_seq = span.last_seq;
	return span.first_seq ? apus_range_of(after_seq + 1, span.first_seq - 1)
			      : (struct apus_range){0};
}

/* ---- origins ---- */

/* The numbers of struct origin, in the order of the columns behind the GUID. */
#define NUMBERS(o)                                                                      \
	&(o).heard_seq, &(o).first_id, &(o).last_id, &(o).last_seq, &(o).last_time_ns,  \
		&(o).ended_ns, &(o).removed_id, &(o).removed_seq, &(o).removed_time_ns, \
		&(o).first_era, &(o).last_era, &(o).depth, &(o).first_hash

static struct origin origin_at(sqlite3_stmt *s)
{
	struct origin o = {.place = sqlite3_column_int64(s, 0)};
	int64_t *const numbers[] = {NUMBERS(o), NULL};

	sql_read_id(s, 1, &o.guid);
	for (int i = 0; numbers[i]; i++)
		*numbers[i] = sqlite3_column_int64(s, 2 + i);
	return o;
}

void origins_save(struct database *d)
{
	static const char sql[] =
		"REPLACE INTO writers VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)";

	for (; d->origins->count; d->origins->count--) {
		struct open_origin *o = &d->origins->at[d->origins->count - 1];
		const int64_t *const numbers[] = {NUMBERS(o->origin), NULL};
		sqlite3_stmt *s =
			sql_bind_id(STATEMENT(d, sql, o->origin.place), 2, &o->origin.guid);

		for (int i = 0; numbers[i]; i++)
			sqlite3_bind_int64(s, 3 + i, *numbers[i]);
		sql_run(d, s);
		save_span(d, o);
	}
}

static struct origin *find_open(struct open_origins *open, int64_t place,
				const struct apus_guid *guid)
{
	for (size_t n = 0; n < open->count; n++, open->recent++) {
		struct origin *o;

		open->recent = open->recent < open->count ? open->recent : 0;
		o = &open->at[open->recent].origin;
		if (o->place == place && same_guid(&o->guid, guid))
			return o;
	}
	return NULL;
}

struct origin database_origin(struct database *d, const struct shelf *shelf,
			      const struct apus_guid *guid)
{
	const struct origin *open = find_open(d->origins, shelf->place, guid);
	struct origin o = {*guid, shelf->place};
	sqlite3_stmt *s;

	if (open)
		return *open;
	s = sql_bind_id(STATEMENT(d, ORIGINS " AND guid = ?", shelf->place), 2, guid);
	while (sql_next(d, s))
		o = origin_at(s);
	return o;
}

struct origin *database_edit_origin(struct database *d, const struct shelf *shelf,
				    const struct apus_guid *guid)
{
	struct open_origins *open = d->origins;
	struct origin *o = find_open(open, shelf->place, guid);

	if (o)
		return o;
	if (open->count == OPEN_MAX)
		origins_save(d);
	open->at[open->count] = (struct open_origin){database_origin(d, shelf, guid)};
	return &open->at[open->count++].origin;
}

void database_visit_origins(struct database *d, const struct shelf *shelf, int64_t after_id,
			    void (*visit)(void *user, const struct origin *origin), void *user)
{
	sqlite3_stmt *s =
		STATEMENT(d, ORIGINS " AND last_id > ? ORDER BY first_era", shelf->place, after_id);

	while (sql_next(d, s)) {
		const struct origin o = origin_at(s);

		visit(user, &o);
	}
}

void database_visit_earlier(struct database *d, const struct origin *later, int64_t after_id,
			    bool (*visit)(void *user, const struct origin *origin), void *user)
{
	sqlite3_stmt *s =
		STATEMENT(d, ORIGINS " AND last_id > ? AND last_era < ? ORDER BY first_era",
			  later->place, after_id, later->first_era);

	for (bool more = true; more && sql_next(d, s);) {
		const struct origin o = origin_at(s);

		more = same_guid(&o.guid, &later->guid) || visit(user, &o);
	}
	sqlite3_reset(s);
}
