/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Removes rows from the store's file; see database.h. Retention takes the oldest logged rows of all
 * topics, and notes for each writer how far it has got. A reader that needs such a row is told so.
 */
#include "tools/store/sql.h"

/* The size of the file is measured again after this many rows or bytes. */
#define STEP_ROWS  256
#define STEP_BYTES 65536

static bool is_too_large(struct database *d)
{
	static const char sql[] =
		"SELECT (page_count - freelist_count) * page_size > ?"
		" FROM pragma_page_count, pragma_freelist_count, pragma_page_size";

	return d->retention.bytes && sql_run(d, STATEMENT(d, sql, (int64_t)d->retention.bytes));
}

/* The last row of the next step, which ends in front of a logged row stored from `before_ns` on. */
static int64_t find_step(struct database *d, int64_t before_ns, int64_t *count)
{
	sqlite3_stmt *s =
		STATEMENT(d,
			  "SELECT id, log AND stored_time >= ?, length(payload) FROM samples"
			  " WHERE id > ? ORDER BY id LIMIT ?",
			  before_ns, d->removed_id, STEP_ROWS);
	int64_t id = d->removed_id, bytes = 0;

	while (bytes < STEP_BYTES && sql_next(d, s) && !sqlite3_column_int(s, 1)) {
		id = sqlite3_column_int64(s, 0);
		bytes += sqlite3_column_int64(s, 2);
		--*count;
	}
	sqlite3_reset(s);
	return id;
}

static void remove_through(struct database *d, int64_t id)
{
	static const char note[] =
		"UPDATE writers SET removed_id = r.id, removed_seq = max(removed_seq, r.seq),"
		" removed_time = max(removed_time, r.time) FROM (SELECT place, writer, max(id) AS id,"
		" max(seq) AS seq, max(source_time) AS time FROM samples NOT INDEXED"
		" WHERE id > ? AND id <= ? AND log GROUP BY place, writer) r"
		" WHERE writers.place = r.place AND guid = r.writer";

	sql_run(d, STATEMENT(d, note, d->removed_id, id));
	sql_run(d, STATEMENT(d, "DELETE FROM samples WHERE id > ? AND id <= ? AND log",
			     d->removed_id, id));
	d->removed_id = id;
}

static bool retain(struct database *d, int64_t now_wall_ns, int64_t count)
{
	const bool has_age = d->retention.age_ns != APUS_INFINITE_NS;

	while (count > 0) {
		const bool is_full = is_too_large(d);
		int64_t id;

		if (!is_full && !has_age)
			return false;
		id = find_step(d, is_full ? INT64_MAX : now_wall_ns - d->retention.age_ns, &count);
		if (id == d->removed_id)
			return false;
		remove_through(d, id);
	}
	return true;
}

bool database_expire(struct database *d, int64_t now_wall_ns, int64_t count)
{
	int expired;

	samples_trim(d);
	origins_save(d);
	sql_run(d, STATEMENT(d,
			     "DELETE FROM samples WHERE id IN"
			     " (SELECT id FROM samples WHERE expires <= ? LIMIT ?)",
			     now_wall_ns, count));
	expired = sqlite3_changes(d->db);
	d->cache_epoch += expired > 0;
	return retain(d, now_wall_ns, count) || expired == count;
}

void database_forget_origins(struct database *d, int64_t now_wall_ns)
{
	sql_run(d,
		STATEMENT(
			d,
			"DELETE FROM writers WHERE ended BETWEEN 1 AND ? AND removed_id = 0 AND NOT EXISTS"
			" (SELECT 1 FROM samples WHERE id BETWEEN first_id AND last_id AND writer = guid)",
			now_wall_ns - d->retention.disposed_ns));
	sql_number(
		d,
		"DELETE FROM spans WHERE NOT EXISTS (SELECT 1 FROM writers w"
		" WHERE w.place = spans.place AND w.guid = spans.guid AND removed_seq < spans.last_seq)");
}
