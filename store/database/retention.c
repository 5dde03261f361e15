/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Removes rows from the store's file; see database.h. Retention takes the oldest blocks of all topics, and
 * each origin's in the order of their numbers. A reader that needs such a row is told so.
 *
 * An origin goes first if it precedes the oldest block's origin both by logical time and by source time. All numbers
 * below a removed one are settled, since they would have been removed first. A block expires with its last row, so
 * a visit leaves out the rows that have expired before.
 */
#include "store/database/sql.h"

/* The size of the file is measured again after at most this much. */
#define STEP_BYTES 262144
/* A replay begins where retention is at work. The rows in front of it may exceed the limits by this much. */
#define GRACE_NS    (3 * NS_PER_SEC)
#define GRACE_SHARE 8
#define GRACE_BYTES (INT64_C(16) << 20)
/* The steps of database_make_room(), whose pages must fit into a small write-ahead log. */
#define ROOM_ROWS 256
/* The ranges of so many KEEP_LAST writers outlast their values. They keep a store that has missed a dispose
 * from serving the old value; see ended.c. */
#define KEPT_ORIGINS 1024
/* The latest lasting disposes outlast --keep-disposed. Each new reader of their topic is sent them. */
#define LASTING_DISPOSES 10000
/* How often a dispose is looked at that has to outlast --keep-disposed. */
#define REVIEW_NS (3600 * NS_PER_SEC)

static int64_t pragma(struct database *d, const char *sql)
{
	return sql_run(d, sql_statement(d, sql, NULL, 0));
}

static int64_t excess_bytes(struct database *d)
{
	if (!d->retention.bytes)
		return 0;
	return (pragma(d, "PRAGMA page_count") - pragma(d, "PRAGMA freelist_count")) *
		       d->page_bytes -
	       (int64_t)d->retention.bytes;
}

static bool is_spared(struct database *d, const struct block *b, int64_t before_ns)
{
	const int64_t bytes = (int64_t)(d->retention.bytes / GRACE_SHARE);

	if (!d->replayed_id || b->id < d->replayed_id)
		return false;
	if (before_ns != INT64_MAX)
		return b->stored_ns > before_ns - GRACE_NS;
	return excess_bytes(d) < (bytes < GRACE_BYTES ? bytes : GRACE_BYTES);
}

/* A lost end of a log has no block that could age. It goes when retention reaches a later origin. */
static void remove_lost_ends(struct database *d, struct origin later)
{
	static const char sql[] =
		"SELECT guid FROM writers w WHERE place = ? AND last_era < ? AND lost IS NOT NULL"
		" AND NOT first_value_id AND NOT depth AND NOT EXISTS (SELECT 1 FROM blocks WHERE place = w.place AND writer = guid)";
	struct apus_guid guid;

	origins_save(d);
	for (sqlite3_stmt *s = STATEMENT(d, sql, later.place, later.first_logical_time);
	     sql_next(d, s);) {
		struct origin *o;

		sql_read_id(s, 0, &guid);
		o = origins_edit(d, later.place, &guid);
		database_settle(o, 1, o->heard_seq);
		raise_to(&o->removed_seq, o->last_seq);
		raise_to(&o->removed_id, o->last_id);
		raise_to(&o->removed_time_ns, o->last_time_ns);
	}
}

/*
 * A store that was frozen dates its queued samples too late, so an origin that precedes a block's own goes first.
 * The source times must agree, because the logical times of partitioned stores can make a fresh sample look old.
 */
static struct origin *oldest_origin(struct database *d, const struct block *b)
{
	static const char sql[] =
		"SELECT * FROM blocks WHERE place = ?1 AND writer = (SELECT guid FROM writers w"
		" WHERE place = ?1 AND last_seq > removed_seq AND last_era < ?2 AND last_time <= ?3"
		" AND EXISTS (SELECT 1 FROM blocks WHERE place = ?1 AND writer = w.guid) ORDER BY first_era)";
	struct origin *o = origins_edit(d, b->place, &b->origin);
	const int64_t logical_time = o->first_logical_time;
	struct block earlier;

	if (o->removed_id)
		return o;
	origins_save(d);
	if (blocks_first(d, STATEMENT(d, sql, b->place, logical_time, b->own_time_ns), &earlier))
		b = &earlier;
	return origins_edit(d, b->place, &b->origin);
}

/* A lower number is older, even if it came later. For the same reason, no hole below is worth filling. */
static bool remove_oldest(struct database *d, int64_t before_ns, struct block *b)
{
	static const char sql[] = "SELECT * FROM blocks WHERE stored_time < ? ORDER BY stored_time";
	struct origin *o;
	bool is_first;

	if (!blocks_first(d, STATEMENT(d, sql, before_ns), b) || is_spared(d, b, before_ns))
		return false;
	o = oldest_origin(d, b);
	if (!blocks_first(d, blocks_from(d, o, 0), b))
		return sql_corrupt(d, "an index lacks a block");
	tombstones_rescue(d, *o, b);
	o = origins_edit(d, b->place, &b->origin);
	is_first = !o->removed_id;
	database_settle(o, 1, origins_cut(d, o, b).last);
	raise_to(&o->removed_seq, b->last_seq);
	raise_to(&o->removed_id, b->id);
	raise_to(&o->removed_time_ns, b->own_time_ns);
	d->removed_rows += b->count;
	if (is_first)
		remove_lost_ends(d, *o);
	return true;
}

static bool retain(struct database *d, int64_t now_wall_ns, int64_t count)
{
	const int64_t end_rows = d->removed_rows + count;
	struct block b;

	while (d->retention.age_ns != APUS_INFINITE_NS && d->removed_rows < end_rows &&
	       remove_oldest(d, now_wall_ns - d->retention.age_ns, &b))
		;
	for (int64_t bytes = 0; d->removed_rows < end_rows;
	     bytes -= b.data_bytes + BLOCK_COST_BYTES) {
		if (bytes <= 0) {
			instances_sweep(d);
			bytes = excess_bytes(d);
			bytes = bytes < STEP_BYTES ? bytes : STEP_BYTES;
		}
		if (bytes <= 0 || !remove_oldest(d, INT64_MAX, &b))
			return false;
	}
	return true;
}

struct dispose_search {
	struct database *d;
	const struct topic_version *version;
	bool is_found;
};

static bool find_last_dispose(void *search, const struct row *row)
{
	struct dispose_search *s = search;
	struct row linked = *row;

	s->is_found = row->sample.kind & APUS_DISPOSE &&
		      instances_find(s->d, s->version, row->instance)->disposed_id == row->id &&
		      (places_need(s->d, s->version, &linked) || linked.heard.count);
	return !s->is_found;
}

/* An instance's last dispose outlasts its lifespan while rows with a longer one may precede it. */
static bool keep_block_longer(struct database *d, const struct block *b, int64_t now_wall_ns)
{
	static const char sql[] =
		"UPDATE blocks SET expires = ?1, checksum = checksum("
		"id, first_id, shelf, place, first_seq, last_seq, position, count,"
		" digest_before, digest, last_time, stored_time, ?1, is_gapless, writer, own_time, hash) WHERE id = ?2";
	struct dispose_search search = {d, database_find_version(d, b->version)};
	const struct topic_version *s = search.version ? search.version->first_of_topic : NULL;

	while (s &&
	       (s->publication.qos.lifespan_ns <= search.version->publication.qos.lifespan_ns ||
		database_next_id(d, s, 0) == INT64_MAX))
		s = s->next_of_topic;
	if (s)
		database_visit(d, b->version, b->first_id - 1, b->id, find_last_dispose, &search);
	if (search.is_found)
		sql_run(d, STATEMENT(d, sql, now_wall_ns + REVIEW_NS, b->id));
	return search.is_found;
}

static bool expire_blocks(struct database *d, int64_t now_wall_ns, int64_t count)
{
	static const char sql[] = "SELECT * FROM blocks WHERE expires <= ? ORDER BY expires";

	for (struct block b; count > 0 && blocks_first(d, STATEMENT(d, sql, now_wall_ns), &b);
	     count -= b.count) {
		struct apus_range cut;
		struct origin *o;

		if (keep_block_longer(d, &b, now_wall_ns))
			continue;
		o = origins_edit(d, b.place, &b.origin);
		cut = origins_cut(d, o, &b);
		database_settle(o, cut.first, cut.last);
		d->removed_rows += b.count;
	}
	return count <= 0;
}

/* A store that copies the logged rows of an instance needs the dispose that has ended them. */
static bool keep_longer(struct database *d, struct row *dispose, int64_t now_wall_ns)
{
	static const char sql[] = "UPDATE samples SET expires = ?1,"
				  " checksum = checksum(" ROW_COLUMNS ", ?1, hash) WHERE id = ?2";
	const struct topic_version *version = database_find_version(d, dispose->version);

	if (!version || !(database_is_logged(d, version, dispose->instance) ||
			  places_need(d, version, dispose)))
		return false;
	sql_run(d, STATEMENT(d, sql, now_wall_ns + REVIEW_NS, dispose->id));
	return true;
}

/* A damaged row must not get a right checksum. */
static void limit_lasting(struct database *d)
{
	static const char sql[] =
		"UPDATE samples SET expires = stored_time + ?3,"
		" checksum = checksum(" ROW_COLUMNS ", stored_time + ?3, hash) WHERE expires = ?1"
		" AND id <= (SELECT id FROM samples WHERE expires = ?1 ORDER BY id DESC LIMIT 1 OFFSET ?2)"
		" AND stored_time < ?1 - ?3 AND checksum = checksum(" ROW_COLUMNS
		", expires, hash)";

	if (d->lasting_room > 0 || d->retention.disposed_ns == APUS_INFINITE_NS)
		return;
	sql_run(d, STATEMENT(d, sql, LASTING_NS, LASTING_DISPOSES, d->retention.disposed_ns));
	d->lasting_room = LASTING_DISPOSES / 10;
}

static void note_forgotten(struct database *d, int64_t place, const struct row *dispose)
{
	struct origin *o = origins_edit(d, place, &dispose->sample.writer);

	d->forgotten_rows++;
	raise_to(&d->file.forgotten_ns, dispose->stored_ns);
	if (!o->removed_seq && !(dispose->flags & ROW_STANDBY))
		raise_to(&o->removed_time_ns, dispose->sample.source_time_ns);
}

static bool expire_values(struct database *d, int64_t now_wall_ns, int64_t count)
{
	sqlite3_stmt *s = STATEMENT(d, "SELECT * FROM samples WHERE expires <= ? LIMIT ?",
				    now_wall_ns, count);
	const int64_t forgotten_ns = d->file.forgotten_ns;

	for (struct row row; sql_next_sound(d, s, VALUE_CHECKSUM); count--) {
		samples_read(s, &row);
		if (row.sample.kind & APUS_DISPOSE && keep_longer(d, &row, now_wall_ns))
			continue;
		if (row.sample.kind & APUS_DISPOSE)
			note_forgotten(d, sqlite3_column_int64(s, 2), &row);
		if (row.sample.kind & APUS_DISPOSE && tombstones_keep(d, &row))
			continue;
		samples_delete(d, row.id);
	}
	if (d->file.forgotten_ns != forgotten_ns)
		database_save_file(d);
	return count == 0;
}

bool database_expire(struct database *d, int64_t now_wall_ns, int64_t count)
{
	bool is_behind;

	samples_flush(d);
	blocks_close_all(d);
	limit_lasting(d);
	is_behind = expire_values(d, now_wall_ns, count);
	is_behind |= expire_blocks(d, now_wall_ns, count);
	tombstones_limit(d);
	return retain(d, now_wall_ns, count) || is_behind;
}

bool database_begins_before(struct database *d, const struct topic_version *version,
			    int64_t time_ns)
{
	struct block b;

	return blocks_first(d,
			    STATEMENT(d, "SELECT * FROM blocks WHERE shelf = ? ORDER BY id",
				      version->id),
			    &b) &&
	       b.own_time_ns < time_ns && b.stored_ns < time_ns;
}

/* Only a file that was created with version 4 or later can give pages back. */
static bool shrink(struct database *d)
{
	const int64_t pages = pragma(d, "PRAGMA page_count");

	return pages * d->page_bytes > (int64_t)d->retention.bytes &&
	       sql_execute(d, "PRAGMA incremental_vacuum(8)") &&
	       pragma(d, "PRAGMA page_count") < pages;
}

/* The steps confirm nothing, so only their checkpoints sync. */
void database_make_room(struct database *d, int64_t now_wall_ns)
{
	bool more = sql_execute(d, "PRAGMA synchronous = NORMAL");

	while (more && database_begin(d)) {
		more = retain(d, now_wall_ns, ROOM_ROWS) || (d->retention.bytes && shrink(d));
		database_commit(d);
		database_checkpoint(d);
	}
	sql_execute(d, "PRAGMA synchronous = FULL");
	disk_checkpoint(d);
	disk_keep_spare(d, true);
}

/* The age of a KEEP_LAST origin counts from about the end of its last value. */
static void renew_origins(struct database *d, int64_t now_wall_ns)
{
	static const char sql[] =
		"SELECT place, guid FROM writers WHERE ended BETWEEN 1 AND ? AND first_value_id AND EXISTS"
		" (SELECT 1 FROM samples WHERE id BETWEEN first_id AND last_id AND writer = guid) ORDER BY last_id";
	sqlite3_stmt *s = STATEMENT(d, sql, now_wall_ns - d->retention.disposed_ns);

	for (struct apus_guid guid; sql_next(d, s);) {
		sql_read_id(s, 1, &guid);
		origins_edit(d, sqlite3_column_int64(s, 0), &guid)->ended_ns = now_wall_ns;
	}
	origins_save(d);
}

void database_forget_origins(struct database *d, int64_t now_wall_ns)
{
	static const char sql[] =
		"DELETE FROM writers AS w WHERE ended BETWEEN 1 AND ? AND removed_id <= 0 AND lost IS NULL"
		" AND NOT EXISTS (SELECT 1 FROM blocks WHERE place = w.place AND writer = guid)"
		" AND NOT EXISTS (SELECT 1 FROM samples WHERE id BETWEEN first_id AND last_id AND writer = guid)"
		" AND (place, guid) NOT IN (SELECT place, guid FROM writers"
		" WHERE (first_value_id OR depth) AND heard_seq AND ended <= ?1 ORDER BY ended DESC LIMIT ?)"
		" AND last_id < ?"; /* the next start must not use an id again */

	origins_save(d);
	tombstones_review(d);
	renew_origins(d, now_wall_ns);
	sql_run(d, STATEMENT(d, sql, now_wall_ns - d->retention.disposed_ns, KEPT_ORIGINS,
			     d->last_id));
	sql_number(
		d,
		"DELETE FROM spans WHERE first_position = end_position AND NOT EXISTS"
		" (SELECT 1 FROM writers w WHERE w.place = spans.place AND w.guid = spans.guid)");
	doubts_forget(d);
}
