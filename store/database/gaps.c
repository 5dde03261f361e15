/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The gap that a restore leaves; see database.h. A backup lacks an unknown number of origins behind its last
 * one. A logical time says where that is, because logical times mean the same at every store.
 *
 * A summary names the origin in front of the gap. A store that had this origin before the meeting is a *witness*,
 * and its rows close the gap. A witness needs no rows if it has run since that origin began, or has seen a store
 * without a gap leave. Any other store takes the gap over.
 *
 * The first version of a place has the negated logical time in its column `gap_id`. In older files any version may have
 * the id of the first row behind the gap there, or -1 if that row is yet to come.
 */
#include "store/database/sql.h"

#define HEARD "SELECT * FROM writers WHERE place = ? AND heard_seq AND "

static void save(struct database *d, struct topic_version *version, int64_t gap_id)
{
	static const char sql[] =
		"UPDATE shelves SET gap_id = ?1, checksum = checksum(" VERSION_COLUMNS ", ?1)"
		" WHERE id = ?2 AND checksum = checksum(" VERSION_COLUMNS ", gap_id)";

	version->gap_logical_time = -gap_id;
	sql_run(d, STATEMENT(d, sql, gap_id, version->id));
}

int64_t gaps_read(int64_t gap_id)
{
	return gap_id < -1 && gap_id > INT64_MIN ? -gap_id : 0;
}

int64_t database_gap(struct database *d, const struct topic_version *version)
{
	const struct topic_version *first = database_find_version(d, version->place);

	return first ? first->gap_logical_time : 0;
}

void database_set_gap(struct database *d, const struct topic_version *version, int64_t logical_time)
{
	struct topic_version *first = database_find_version(d, version->place);

	if (first)
		save(d, first, -logical_time);
}

static struct origin find_neighbour(struct database *d, const struct topic_version *version,
				    const char *sql)
{
	const int64_t logical_time = database_gap(d, version);

	return logical_time ? origins_first(d, STATEMENT(d, sql, version->place, logical_time))
			    : (struct origin){0};
}

struct origin database_before_gap(struct database *d, const struct topic_version *version)
{
	return find_neighbour(d, version, HEARD "first_era <= ? ORDER BY first_era DESC LIMIT 1");
}

struct origin database_behind_gap(struct database *d, const struct topic_version *version)
{
	return find_neighbour(d, version, HEARD "first_era > ? ORDER BY first_era LIMIT 1");
}

/* The logical time is at least 2, since -1 has another meaning. */
static void open_before(struct database *d, struct topic_version *version, int64_t row_id)
{
	static const char sql[] = HEARD "first_id < ? ORDER BY first_era DESC LIMIT 1";
	int64_t logical_time = 2;

	save(d, version, 0);
	raise_to(&logical_time, database_gap(d, version));
	raise_to(&logical_time,
		 origins_first(d, STATEMENT(d, sql, version->place, row_id)).first_logical_time);
	database_set_gap(d, version, logical_time);
}

void gaps_open(struct database *d)
{
	for (struct topic_version *version = d->versions; version; version = version->next)
		open_before(d, version, INT64_MAX);
}

void gaps_convert(struct database *d)
{
	for (struct topic_version *version = d->versions; version; version = version->next) {
		const int64_t gap_id = sql_run(
			d, STATEMENT(d, "SELECT gap_id FROM shelves WHERE id = ?", version->id));

		if (gap_id > 0 || gap_id == -1)
			open_before(d, version, gap_id > 0 ? gap_id : INT64_MAX);
	}
}
