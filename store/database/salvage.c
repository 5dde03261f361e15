/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Copies what is sound in a damaged file into a new one; see sql.h. It reads the tables without their indices,
 * and keeps each row whose checksums are right. The blocks and values then restore the records of their
 * origins. What a span has had beyond them is lost, and other stores send it again.
 */
#include "store/database/sql.h"

#include "toolkit/common/terminal.h"

/* The search for rows behind an unreadable page ends at this id. */
#define ID_MAX (INT64_C(1) << 56)

struct table {
	const char *select; /* a parameter is the id behind which it starts */
	const char *insert;
	enum checksum_column checksum;
	bool has_data;
	/* May be NULL. Gets each row whose data alone is damaged. */
	void (*on_damage)(struct database *to, sqlite3_stmt *s);
	/* May be NULL. Gets the ids between which other rows are missing, once the rest is copied. */
	void (*on_hole)(struct database *to, struct apus_range ids);
};

/* ---- rows ---- */

static bool copy_row(struct database *to, const struct table *t, sqlite3_stmt *s)
{
	sqlite3_stmt *insert = sql_statement(to, t->insert, NULL, 0);

	if (t->has_data && !sql_has_sound_data(s, t->checksum)) {
		if (t->on_damage)
			t->on_damage(to, s);
		return false;
	}
	for (int i = 0; i < sqlite3_bind_parameter_count(insert); i++)
		sqlite3_bind_value(insert, i + 1, sqlite3_column_value(s, i));
	sql_run(to, insert);
	return true;
}

/* Returns false if a row may be missing. */
static bool copy_table(struct database *from, struct database *to, const struct table *t)
{
	struct apus_ranges holes = {0};
	sqlite3_stmt *s = NULL;
	int64_t sound_id = 0;
	bool is_whole = true;
	bool is_in_hole = sqlite3_prepare_v2(from->db, t->select, -1, &s, NULL) != SQLITE_OK;

	for (int64_t id = 0, stride = 1; s && id < ID_MAX && !to->failed;
	     id += stride, stride += stride / 64 + 1) {
		const bool can_seek = sqlite3_bind_int64(s, 1, id) == SQLITE_OK;
		int rc;

		while ((rc = sqlite3_step(s)) == SQLITE_ROW) {
			const bool is_sound = sql_is_sound(s, t->checksum);

			is_whole &= is_sound && copy_row(to, t, s);
			is_in_hole |= !is_sound;
			if (!is_sound || sqlite3_column_int64(s, 0) <= id)
				continue;
			id = sqlite3_column_int64(s, 0);
			if (is_in_hole)
				apus_ranges_add(&holes, sound_id + 1, id - 1);
			is_in_hole = false;
			sound_id = id;
			stride = 1;
		}
		sqlite3_reset(s);
		is_in_hole |= rc != SQLITE_DONE;
		is_whole &= rc == SQLITE_DONE;
		if (rc == SQLITE_DONE || !can_seek)
			break;
	}
	sqlite3_finalize(s);
	if (is_in_hole)
		apus_ranges_add(&holes, sound_id + 1, ID_MAX);
	for (uint32_t i = 0; t->on_hole && i < holes.count; i++)
		t->on_hole(to, holes.at[i]);
	apus_ranges_fini(&holes);
	return is_whole && !is_in_hole;
}

/* ---- origins ---- */

/* The origin's own record may have been damaged. */
static struct origin *restore_origin(struct database *d, const struct block *b)
{
	struct origin *o = origins_edit(d, b->place, &b->origin);

	if (!o->first_id || b->first_id < o->first_id)
		o->first_id = b->first_id;
	o->first_logical_time = o->first_logical_time ? o->first_logical_time : b->stored_ns / 1000;
	raise_to(&o->last_logical_time, o->first_logical_time);
	raise_to(&o->last_id, b->id);
	raise_to(&o->heard_seq, b->last_seq);
	raise_to(&o->last_seq, b->last_seq);
	raise_to(&o->last_time_ns, b->last_time_ns);
	return o;
}

#define BROKEN_SPANS                                                                               \
	" FROM spans AS s WHERE end_position - first_position <> (SELECT total(count) FROM blocks" \
	" WHERE place = s.place AND writer = s.guid AND last_seq BETWEEN s.first_seq AND s.last_seq)"

static void drop_broken_spans(struct database *d)
{
	static const char sql[] = "SELECT *" BROKEN_SPANS;

	for (sqlite3_stmt *s = sql_statement(d, sql, NULL, 0); sql_next(d, s);) {
		struct origin o;
		const struct span span = origins_read_span(s, &o);
		const struct block all = {.id = span.last_id,
					  .first_id = span.first_id,
					  .place = o.place,
					  .last_seq = span.last_seq,
					  .origin = o.guid};

		origins_lose(restore_origin(d, &all),
			     (struct apus_range){span.first_seq, span.last_seq});
	}
	sql_execute(d, "DELETE" BROKEN_SPANS);
}

static bool follows(const struct block *b, const struct block *previous)
{
	return b->place == previous->place && same_guid(&b->origin, &previous->origin) &&
	       b->first_id > previous->id && b->position == previous->position + previous->count &&
	       b->digest_before == previous->digest;
}

static void restore_spans(struct database *d)
{
	sqlite3_stmt *s =
		sql_statement(d, "SELECT * FROM blocks ORDER BY place, writer, last_seq", NULL, 0);
	struct block b, previous = {0};
	struct span span = {0};

	while (blocks_next(d, s, &b)) {
		struct origin *o = restore_origin(d, &b);
		const int64_t kept_seq = database_span_above(d, o, b.first_seq - 1).first_seq;

		if (kept_seq && kept_seq <= b.first_seq)
			continue;
		if (!follows(&b, &previous))
			span = (struct span){b.first_seq, .first_id = b.first_id,
					     .first_position = b.position};
		span.last_seq = b.last_seq;
		span.last_id = b.id;
		span.end_position = b.position + b.count;
		span.digest = b.digest;
		origins_put_span(d, o, &span);
		database_clear_lost(o, span.first_seq, span.last_seq);
		previous = b;
	}
}

/* For a file that has lost blocks together with their spans. Any number without a span may have had a row. */
static void lose_logs(struct database *d)
{
	sqlite3_stmt *s = sql_statement(
		d, "SELECT place, guid FROM writers WHERE NOT first_value_id ORDER BY first_id",
		NULL, 0);

	for (struct apus_guid guid; sql_next(d, s);) {
		struct origin *o;

		sql_read_id(s, 1, &guid);
		o = origins_edit(d, sqlite3_column_int64(s, 0), &guid);
		for (int64_t seq = o->removed_seq; seq < o->last_seq && !d->failed;) {
			const struct span next = database_span_above(d, o, seq);
			const int64_t last = next.first_seq ? next.first_seq - 1 : o->last_seq;

			if (seq < last)
				origins_lose(o, (struct apus_range){seq + 1, last});
			seq = next.first_seq ? next.last_seq : last;
		}
	}
}

static void lose_value(struct database *d, sqlite3_stmt *s)
{
	const struct topic_version version = {.place = sqlite3_column_int64(s, 2)};
	struct row row;

	samples_read(s, &row);
	if (row.sample.seq > 0 && !(row.flags & ROW_TOMBSTONE) &&
	    row.sample.seq <= database_origin(d, &version, &row.sample.writer).last_seq)
		origins_lose(database_edit_origin(d, &version, &row.sample.writer),
			     (struct apus_range){row.sample.seq, row.sample.seq});
}

/* The numbers between an origin's values on both sides of some ids. All, if the values came out of order. */
static struct apus_range numbers_between(struct database *d, const struct origin *o,
					 struct apus_range ids)
{
	static const char sql[] =
		"SELECT id, seq FROM samples WHERE id BETWEEN ? AND ? AND +place = ? AND writer = ? ORDER BY id";
	sqlite3_stmt *s = sql_bind_id(STATEMENT(d, sql, o->first_value_id, o->last_id, o->place), 4,
				      &o->guid);
	const struct apus_range all = {1, o->last_seq};
	struct apus_range range = all;
	bool rises = true;

	for (int64_t seq = 0; sql_next(d, s);) {
		rises &= sqlite3_column_int64(s, 1) > seq;
		seq = sqlite3_column_int64(s, 1);
		if (sqlite3_column_int64(s, 0) < ids.first)
			range.first = seq + 1;
		else if (seq <= range.last)
			range.last = seq - 1;
	}
	/* The origin's last row may have brought a lower number late. */
	rises &= range.first <= range.last || o->last_id > ids.last;
	return rises ? range : all;
}

/* Nothing tells which of those numbers had been replaced. Another store that knows it settles them. */
static void lose_values(struct database *d, struct apus_range ids)
{
	static const char sql[] =
		"SELECT place, guid FROM writers WHERE last_id >= ? AND first_value_id BETWEEN 1 AND ? ORDER BY first_id";
	sqlite3_stmt *s = STATEMENT(d, sql, ids.first, ids.last);

	for (struct apus_guid guid; sql_next(d, s);) {
		struct origin *o;

		sql_read_id(s, 1, &guid);
		o = origins_edit(d, sqlite3_column_int64(s, 0), &guid);
		origins_lose(o, numbers_between(d, o, ids));
	}
}

/* Any value may be the missing one, so other stores are to send all that this file lacks. */
static void unsettle_values(struct database *d)
{
	sqlite3_stmt *s = sql_statement(
		d, "SELECT place, guid FROM writers WHERE first_value_id ORDER BY first_id", NULL,
		0);

	for (struct apus_guid guid; sql_next(d, s);) {
		struct origin *o;

		sql_read_id(s, 1, &guid);
		o = origins_edit(d, sqlite3_column_int64(s, 0), &guid);
		database_unsettle(o, (struct apus_range){o->removed_seq + 1, INT64_MAX});
	}
}

static void restore_values(struct database *d)
{
	sqlite3_stmt *s = sql_statement(d, "SELECT * FROM samples ORDER BY id", NULL, 0);

	for (struct row row; sql_next(d, s);) {
		struct origin *o;

		samples_read(s, &row);
		o = restore_origin(d, &(struct block){row.id, row.id,
						      .place = sqlite3_column_int64(s, 2),
						      .last_seq = row.sample.seq,
						      .last_time_ns = row.sample.source_time_ns,
						      .stored_ns = row.stored_ns,
						      .origin = row.sample.writer});
		if (row.flags & ROW_TOMBSTONE)
			continue;
		o->first_value_id = o->first_value_id ? o->first_value_id : row.id;
		database_settle(o, row.sample.seq, row.sample.seq);
	}
}

/* ---- the file ---- */

#define TABLE(name, where, values) \
	"SELECT * FROM " name where, "INSERT OR IGNORE INTO " name " VALUES (" values ")"

static const struct table versions = {TABLE("shelves", "", SQL_11 ", ?"), VERSION_CHECKSUM};
static const struct table writers = {TABLE("writers", "", SQL_18 ", ?"), ORIGIN_CHECKSUM};
static const struct table doubts = {TABLE("doubts", "", SQL_6 ", ?"), DOUBT_CHECKSUM};
static const struct table spans = {TABLE("spans", "", SQL_9 ", ?"), SPAN_CHECKSUM};
static const struct table instances = {TABLE("instances", "", SQL_14 ", ?"), INSTANCE_CHECKSUM};
static const struct table blocks = {TABLE("blocks", " WHERE rowid > ?", SQL_17 ", ?, ?"),
				    BLOCK_CHECKSUM, true};
static const struct table values = {TABLE("samples", " WHERE rowid > ?", SQL_13 ", ?, ?"),
				    VALUE_CHECKSUM, true, lose_value, lose_values};

bool salvage(struct database *from, struct database *to)
{
	static const char has_strays[] =
		"SELECT 1 FROM (SELECT shelf FROM blocks UNION SELECT shelf FROM samples"
		" EXCEPT SELECT id FROM shelves)";
	const bool has_topics = copy_table(from, to, &versions);
	bool has_writers, has_spans, has_blocks, has_values, is_whole;

	has_writers = copy_table(from, to, &writers);
	if (!copy_table(from, to, &doubts) &&
	    sqlite3_table_column_metadata(from->db, NULL, "doubts", NULL, NULL, NULL, NULL, NULL,
					  NULL) == SQLITE_OK)
		complain(
			"warning: %s has lost a doubt, so its readers are not told of it unless another store has it",
			from->path);
	has_spans = copy_table(from, to, &spans);
	copy_table(from, to, &instances);
	has_blocks = copy_table(from, to, &blocks);
	has_values = copy_table(from, to, &values);
	is_whole = has_blocks && has_values;
	if (!has_values)
		unsettle_values(to);
	if (!has_topics || sql_number(to, has_strays)) {
		sql_corrupt(to, "the description of a topic is gone");
		return false;
	}
	drop_broken_spans(to);
	restore_spans(to);
	restore_values(to);
	if (!has_spans && !has_blocks) {
		origins_save(to);
		lose_logs(to);
	}
	origins_save(to);
	/* Such a file would pass for the same store, and could tell no reader what it has lost. */
	if (!is_whole && !has_writers && !sql_number(to, "SELECT 1 FROM writers")) {
		sql_corrupt(to, "all samples and the records of their writers are gone");
		return false;
	}
	if (!is_whole)
		complain(
			"warning: the damaged samples of %s count as lost unless another store has them",
			from->path);
	/* Writers must go on counting this store as one. The next start reads all blocks for their instances. */
	if (file_read_record(from))
		to->file = (struct file_record){from->file.id, .met_ns = from->file.met_ns,
						.forgotten_ns = from->file.forgotten_ns};
	database_save_file(to);
	return has_writers || (has_values && (has_spans || has_blocks));
}
