/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds damage in the store's file; see database.h.
 *
 * If only the data of a block or value is damaged, its metadata says exactly what is missing, and the running
 * store drops it. All other damage is sql_corrupt(), after which salvage.c rebuilds the file.
 */
#include "store/database/sql.h"

#include <inttypes.h>

#include "toolkit/common/guid.h"
#include "toolkit/common/display.h"
#include "toolkit/common/terminal.h"

/* What it costs to verify a table row beside its data, as a size. */
#define ROW_COST_BYTES 2048

/* ---- damaged data ---- */

/* Describes d->damaged_id, and a value as a block with the count 0. Returns NULL if it has gone. */
static struct topic_version *report(struct database *d, struct block *b, struct row *value)
{
	sqlite3_stmt *s = STATEMENT(d, "SELECT * FROM samples WHERE id = ?", d->damaged_id);
	char origin[GUID_TEXT_BYTES];
	struct topic_version *version;

	*b = (struct block){0};
	while (sql_next_sound(d, s, VALUE_CHECKSUM)) {
		samples_read(s, value);
		*b = (struct block){.id = value->id,
				    .version = value->version,
				    .first_seq = value->sample.seq,
				    .last_seq = value->sample.seq,
				    .origin = value->sample.writer};
	}
	blocks_first(d, STATEMENT(d, "SELECT * FROM blocks WHERE id = ?", d->damaged_id), b);
	d->damaged_id = 0;
	version = database_find_version(d, b->version);
	if (!version)
		return NULL;
	complain("warning: %s is damaged: samples %" PRId64 " to %" PRId64
		 " of writer %s on topic %s "
		 "have a wrong checksum; they count as lost unless another store has them",
		 d->path, b->first_seq, b->last_seq, guid_to_text(&b->origin, origin),
		 shown(version->publication.topic));
	d->damages++;
	return version;
}

void damage_report(struct database *d)
{
	report(d, &(struct block){0}, &(struct row){0});
}

static void drop_value(struct database *d, const struct topic_version *version,
		       const struct row *value)
{
	struct instance *i = instances_find(d, version, value->instance);

	sql_run(d, STATEMENT(d, "DELETE FROM samples WHERE id = ?", value->id));
	if (i->latest.id == value->id) {
		i->latest.id = 0;
		instances_save(d, i);
	}
	instances_invalidate(d);
}

struct topic_version *database_drop_damage(struct database *d)
{
	struct row value = {0};
	struct topic_version *version;
	struct origin *o;
	struct block b;

	samples_flush(d);
	blocks_close_all(d);
	version = report(d, &b, &value);
	if (!version)
		return NULL;
	o = database_edit_origin(d, version, &b.origin);
	if (b.count)
		origins_cut(d, o, &b);
	else
		drop_value(d, version, &value);
	if (!(value.flags & ROW_TOMBSTONE))
		origins_lose(o, (struct apus_range){b.first_seq, b.last_seq});
	return version;
}

/* The numbers that the origin has, and those of a range that it knows to be missing. The caller frees them. */
static struct apus_ranges known_ranges(struct database *d, const struct origin *o,
				       struct apus_range range)
{
	struct apus_ranges known = {0};

	database_ranges(d, o, &known);
	apus_ranges_add(&known, 1, o->removed_seq);
	for (struct apus_range r = {.last = range.first - 1};
	     r.last < range.last && (r = database_missing(d, o, r.last)).first;)
		apus_ranges_add(&known, r.first, r.last);
	return known;
}

bool database_is_unknown(struct database *d, const struct origin *origin, struct apus_range range)
{
	struct apus_ranges known = known_ranges(d, origin, range);
	const bool has_gap = apus_ranges_gap(&known, range.first, range.last).first;

	apus_ranges_fini(&known);
	return has_gap || range.last > origin->heard_seq;
}

/* The range takes a row id, as if this store had had the rows, because readers find news by id. */
void database_add_gone(struct database *d, struct topic_version *version, struct origin *edited,
		       struct apus_range range)
{
	struct origin *o = edited;
	struct apus_ranges known;

	if (!database_is_unknown(d, o, range))
		return;
	known = known_ranges(d, o, range);
	for (struct apus_range r; (r = apus_ranges_gap(&known, range.first, range.last)).first;
	     range.first = r.last + 1)
		origins_lose(o, r);
	apus_ranges_fini(&known);
	samples_flush(d);
	blocks_close_all(d);
	o->last_id = version->last_id = ++d->last_id;
	o->first_id = o->first_id ? o->first_id : o->last_id;
	raise_to(&o->heard_seq, range.last);
	raise_to(&o->last_seq, range.last);
	if (range.last <= o->removed_seq)
		o->removed_id = o->last_id;
}

/* The numbers stay unsettled, so another store may still supply them. */
int64_t database_accept_losses(struct database *d)
{
	static const char sql[] = "SELECT place, guid FROM writers WHERE lost IS NOT NULL"
				  " AND (first_value_id OR depth) ORDER BY first_id";
	struct apus_guid guid;
	int64_t count = 0;

	for (sqlite3_stmt *s = sql_statement(d, sql, NULL, 0); sql_next(d, s); count++) {
		sql_read_id(s, 1, &guid);
		database_clear_lost(origins_edit(d, sqlite3_column_int64(s, 0), &guid), 1,
				    INT64_MAX);
	}
	for (const struct topic_version *version = d->versions; version; version = version->next) {
		count += database_gap(d, version) != 0;
		database_set_gap(d, version, 0);
	}
	return count + doubts_accept(d);
}

/* ---- the audit ---- */

static bool may_go_on(const struct database *d, int64_t bytes_left)
{
	return bytes_left > 0 && !d->damaged_id && !d->failed;
}

/* Readers find a block through another index than the audit does. */
static bool is_indexed(struct database *d, const struct block *b)
{
	static const char sql[] =
		"SELECT id FROM blocks INDEXED BY blocks_by_shelf WHERE shelf = ? AND id >= ?";

	return sql_run(d, STATEMENT(d, sql, b->version, b->first_id)) == b->id &&
	       database_find_version(d, b->version);
}

/* Verifies that the span's blocks follow each other. A later call starts with the last one again. */
static void audit_span(struct database *d, struct audit *at, const struct origin *o,
		       const struct span *span, int64_t *bytes_left)
{
	const bool resumes = at->seq >= span->first_seq;
	sqlite3_stmt *s = blocks_from(d, o, resumes ? at->seq : span->first_seq);
	int64_t position = resumes ? -1 : span->first_position;
	struct block b;

	while (position != span->end_position && may_go_on(d, *bytes_left)) {
		if (!blocks_next(d, s, &b) || b.last_seq > span->last_seq ||
		    (position >= 0 && b.position != position) || !is_indexed(d, &b)) {
			if (position >= 0)
				sql_corrupt(d, "a block is missing");
			position = span->end_position;
			break;
		}
		if (b.last_seq > at->seq) {
			*bytes_left -= b.data_bytes + ROW_COST_BYTES;
			d->damaged_id = sql_has_sound_data(s, BLOCK_CHECKSUM) ? 0 : b.id;
		}
		position = b.id > at->last_id ? span->end_position : b.position + b.count;
		at->seq = b.last_seq;
	}
	sqlite3_reset(s);
	if (position == span->end_position)
		at->seq = span->last_seq;
}

static void audit_logs(struct database *d, struct audit *at, int64_t *bytes_left)
{
	static const char sql[] =
		"SELECT * FROM spans WHERE (place, guid) > (?, ?) ORDER BY place, guid LIMIT 1";

	while (!at->has_done_logs && may_go_on(d, *bytes_left)) {
		struct origin o = {at->origin, at->place};
		const struct span span = database_span_above(d, &o, at->seq);
		sqlite3_stmt *s;

		if (span.first_seq) {
			audit_span(d, at, &o, &span, bytes_left);
			continue;
		}
		at->has_done_logs = true;
		s = sql_bind_id(STATEMENT(d, sql, at->place), 2, &at->origin);
		while (sql_next_sound(d, s, SPAN_CHECKSUM)) {
			origins_read_span(s, &o);
			at->has_done_logs = false;
		}
		at->place = o.place;
		at->origin = o.guid;
		at->seq = 0;
		*bytes_left -= ROW_COST_BYTES;
	}
}

static void audit_values(struct database *d, struct audit *at, int64_t *bytes_left)
{
	static const char sql[] =
		"SELECT *, EXISTS (SELECT 1 FROM samples INDEXED BY by_shelf WHERE shelf = v.shelf AND id = v.id)"
		" AND EXISTS (SELECT 1 FROM samples INDEXED BY by_instance"
		" WHERE place = v.place AND instance = v.instance AND id = v.id) FROM samples v WHERE v.rowid > ?";
	sqlite3_stmt *s = STATEMENT(d, sql, at->value_id);

	while (may_go_on(d, *bytes_left) && at->value_id < at->last_id &&
	       sql_next_sound(d, s, VALUE_CHECKSUM)) {
		at->value_id = sqlite3_column_int64(s, 0);
		d->damaged_id = sql_has_sound_data(s, VALUE_CHECKSUM) ? 0 : at->value_id;
		*bytes_left -= sqlite3_column_bytes(s, VALUE_CHECKSUM + 1) + ROW_COST_BYTES;
		if (!sqlite3_column_int(s, VALUE_CHECKSUM + 2))
			sql_corrupt(d, "an index lacks a value");
	}
	sqlite3_reset(s);
}

bool database_audit(struct database *d, struct audit *at, int64_t bytes)
{
	at->last_id = at->last_id ? at->last_id : d->last_id;
	audit_logs(d, at, &bytes);
	audit_values(d, at, &bytes);
	return may_go_on(d, bytes);
}

/* ---- a whole file ---- */

static void check_structure(struct database *d)
{
	for (sqlite3_stmt *s = sql_statement(d, "PRAGMA integrity_check(1)", NULL, 0);
	     sql_next(d, s);) {
		const char *text = (const char *)sqlite3_column_text(s, 0);

		if (text && strcmp(text, "ok") != 0)
			sql_corrupt(d, strrchr(text, '\n') ? strrchr(text, '\n') + 1 : text);
	}
}

static void check_rows(struct database *d)
{
	static const char has_strays[] =
		"SELECT (SELECT total(count) FROM blocks) <> total(end_position - first_position) OR EXISTS"
		" (SELECT place, guid FROM spans EXCEPT SELECT place, guid FROM writers) FROM spans";
	struct audit at = {0};

	while (!d->failed && !database_audit(d, &at, INT64_MAX))
		damage_report(d);
	sql_verify(d, "SELECT * FROM instances", INSTANCE_CHECKSUM);
	if (sql_number(d, has_strays))
		sql_corrupt(d, "a block belongs to no range or no writer");
}

bool database_check(const char *path, const char *name)
{
	struct database d = {.path = name, .lock_fd = -1};
	const bool is_open =
		sql_connect(&d, path, SQLITE_OPEN_READONLY) && sql_execute(&d, "BEGIN");
	const int64_t version = is_open ? schema_version(&d) : 0;
	const bool is_empty = version == 0 && !d.failed;
	bool is_sound;

	if (version == 0)
		sql_corrupt(&d, "it is empty");
	else
		check_structure(&d);
	if (!d.failed && version < DATABASE_VERSION)
		complain(
			"%s has schema version %d, which has no checksums; only its structure is checked",
			name, (int)version);
	else if (!d.failed && origins_init(&d) && file_load(&d, NULL))
		check_rows(&d);
	is_sound = !d.failed && !d.damages && !disk_reports_lack(&d);
	if (is_empty)
		complain("restore a backup that is sound, or let a new store copy from the others");
	else if (d.is_corrupt || d.damages)
		complain("stop the store of %s and use --repair, or restore a backup that is sound",
			 name);
	database_close(&d);
	return is_sound;
}
