/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The gap that a restore leaves; see database.h. A backup lacks an unknown number of origins behind its last
 * one. An era says where that is, because eras mean the same at every store.
 *
 * The first shelf of a place has the negated era in its column `gap_id`. In older files any shelf may have
 * the id of the first row behind the gap there, or -1 if that row is yet to come.
 */
#include "store/database/sql.h"

#define HEARD "SELECT * FROM writers WHERE place = ? AND heard_seq AND "

static void save(struct database *d, struct shelf *shelf, int64_t gap_id)
{
	static const char sql[] =
		"UPDATE shelves SET gap_id = ?1, checksum = checksum(" SHELF_COLUMNS ", ?1)"
		" WHERE id = ?2 AND checksum = checksum(" SHELF_COLUMNS ", gap_id)";

	shelf->gap_id = gap_id;
	sql_run(d, STATEMENT(d, sql, gap_id, shelf->id));
}

int64_t database_gap(struct database *d, const struct shelf *shelf)
{
	const struct shelf *first = database_find_shelf(d, shelf->place);

	return first ? -first->gap_id : 0;
}

void database_set_gap(struct database *d, const struct shelf *shelf, int64_t era)
{
	struct shelf *first = database_find_shelf(d, shelf->place);

	if (first)
		save(d, first, -era);
}

static struct origin find_neighbour(struct database *d, const struct shelf *shelf, const char *sql)
{
	const int64_t era = database_gap(d, shelf);

	return era ? origins_first(d, STATEMENT(d, sql, shelf->place, era)) : (struct origin){0};
}

struct origin database_before_gap(struct database *d, const struct shelf *shelf)
{
	return find_neighbour(d, shelf, HEARD "first_era <= ? ORDER BY first_era DESC LIMIT 1");
}

struct origin database_behind_gap(struct database *d, const struct shelf *shelf)
{
	return find_neighbour(d, shelf, HEARD "first_era > ? ORDER BY first_era LIMIT 1");
}

/* The era is at least 2, since -1 has another meaning. */
static void open_before(struct database *d, struct shelf *shelf, int64_t row_id)
{
	static const char sql[] = HEARD "first_id < ? ORDER BY first_era DESC LIMIT 1";
	int64_t era = 2;

	save(d, shelf, 0);
	raise_to(&era, database_gap(d, shelf));
	raise_to(&era, origins_first(d, STATEMENT(d, sql, shelf->place, row_id)).first_era);
	database_set_gap(d, shelf, era);
}

void gaps_open(struct database *d)
{
	for (struct shelf *shelf = d->shelves; shelf; shelf = shelf->next)
		open_before(d, shelf, INT64_MAX);
}

void gaps_convert(struct database *d)
{
	for (struct shelf *shelf = d->shelves; shelf; shelf = shelf->next)
		if (shelf->gap_id > 0 || shelf->gap_id == -1)
			open_before(d, shelf, shelf->gap_id > 0 ? shelf->gap_id : INT64_MAX);
}
