/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The values of the store's file, and the visits of values and blocks together; see database.h.
 * Values wait in memory until the commit, so a value that is replaced meanwhile is never written.
 *
 * The column `kind` is row_kind(). `heard` has a GUID and a little-endian sequence number of 8 bytes for
 * each writer.
 */
#include "store/database/sql.h"

#include <endian.h>

#include "toolkit/common/session.h"

/* Another store has this long to fetch a dispose that was made for it. */
#define FETCH_NS    (3600 * NS_PER_SEC)
#define PENDING_MAX 8192

#define OF_INSTANCE " FROM samples WHERE place = ?1 AND instance = ?3"

/* Every other statement that concerns these values inserts them first. */
struct pending_values {
	uint16_t count;
	struct pending_value {
		struct instance *instance; /* NULL: a later value has replaced it */
		struct row row;
		int64_t expires_ns;
		uint32_t depth; /* 0: it is the instance's first row */
	} at[PENDING_MAX];
};

bool samples_init(struct database *d)
{
	d->pending = sql_allocate(d, sizeof(*d->pending));
	return d->pending;
}

/* ---- columns ---- */

/* Converts between the file's byte order and the host's. */
static struct heard swapped(struct heard heard)
{
	for (uint32_t i = 0; i < heard.count; i++)
		heard.writers[i].seq = (int64_t)htole64((uint64_t)heard.writers[i].seq);
	return heard;
}

sqlite3_stmt *samples_bind(struct database *d, const char *sql, const struct instance *instance,
			   const struct row *row)
{
	const struct apus_raw_sample *c = &row->sample;
	const struct heard heard = swapped(row->heard);
	sqlite3_stmt *s = STATEMENT(d, sql, row->id, row->version, instance->version->place, c->seq,
				    c->source_time_ns, c->reception_time_ns, row_kind(row));

	sql_bind_id(s, 8, row->instance);
	sql_bind_id(s, 9, &c->writer);
	sqlite3_bind_blob(s, 10, heard.count ? heard.writers : NULL,
			  (int)(heard.count * sizeof(heard.writers[0])), SQLITE_TRANSIENT);
	return sql_bind_id(s, 11, instance->has_alias ? instance->alias : NULL);
}

void samples_read(sqlite3_stmt *s, struct row *row_out)
{
	const void *heard = sqlite3_column_blob(s, 9);
	const size_t heard_bytes = (size_t)sqlite3_column_bytes(s, 9);
	struct row *row = row_out;

	*row = (struct row){
		.id = sqlite3_column_int64(s, 0),
		.version = sqlite3_column_int64(s, 1),
		.sample = {.seq = sqlite3_column_int64(s, 3),
			   .source_time_ns = sqlite3_column_int64(s, 4),
			   .reception_time_ns = sqlite3_column_int64(s, 5)},
	};
	row->stored_ns = row->sample.reception_time_ns;
	row_set_kind(row, (unsigned)sqlite3_column_int(s, 6));
	sql_read_id(s, 7, row->instance);
	sql_read_id(s, 8, &row->sample.writer);
	if (sqlite3_column_bytes(s, 10) == APUS_KEY_HASH_BYTES)
		row->sample.key_hash = sqlite3_column_blob(s, 10);
	if (!heard || heard_bytes > sizeof(row->heard.writers))
		return;
	memcpy(row->heard.writers, heard, heard_bytes);
	row->heard.count = (uint32_t)(heard_bytes / sizeof(row->heard.writers[0]));
	row->heard = swapped(row->heard);
}

/* ---- changing ---- */

/* Deletes an instance's values but for the newest `count`. */
static void trim(struct database *d, const struct instance *i, uint32_t count)
{
	static const char all[] = "DELETE" OF_INSTANCE,
			  some[] = "DELETE" OF_INSTANCE " AND id <= (SELECT id" OF_INSTANCE
				   " ORDER BY id DESC LIMIT 1 OFFSET ?2)";

	sql_run(d, sql_bind_id(STATEMENT(d, count ? some : all, i->version->place, count), 3,
			       i->latest.instance));
}

static void insert(struct database *d, const struct pending_value *p)
{
	static const char sql[] = "INSERT OR FAIL INTO samples VALUES (" SUMMED(SQL_13) ", ?14)";
	const struct apus_raw_sample *c = &p->row.sample;
	sqlite3_stmt *s = samples_bind(d, sql, p->instance, &p->row);

	if (p->expires_ns == INT64_MAX)
		sqlite3_bind_null(s, 12);
	else
		sqlite3_bind_int64(s, 12, p->expires_ns);
	sqlite3_bind_int64(s, 13, sql_hash(c->payload, c->payload_bytes));
	sqlite3_bind_blob(s, 14, c->payload ? c->payload : "", (int)c->payload_bytes,
			  SQLITE_STATIC);
	sql_run(d, s);
}

void samples_flush(struct database *d)
{
	for (uint16_t idx = 0; idx < d->pending->count; idx++) {
		const struct pending_value *p = &d->pending->at[idx];

		if (!p->instance)
			continue;
		if (p->instance->pending == idx + 1) {
			if (p->depth)
				trim(d, p->instance, p->depth - 1);
			p->instance->pending = 0;
			instances_save(d, p->instance);
		}
		insert(d, p);
	}
	d->pending->count = 0;
}

void samples_replace(struct database *d, struct instance *instance, const struct row *row,
		     int64_t expires_ns)
{
	trim(d, instance, 0);
	insert(d, &(struct pending_value){instance, *row, expires_ns});
}

static struct instance *number_row(struct database *d, struct topic_version *version,
				   struct row *row)
{
	row->id = version->last_id = ++d->last_id;
	row->version = version->id;
	return instances_find(d, version, row->instance);
}

/* A store that never had the value cannot prove its end without the dispose; see ended.c. A copy names the
 * value that it has ended at another store. */
static int64_t end_of_dispose(const struct database *d, const struct instance *i,
			      const struct row *row)
{
	const int64_t end_ns = end_of(row->sample.reception_time_ns, d->retention.disposed_ns);
	const bool has_ended_value = i->latest.id || row->heard.count;

	if (row->is_for_peer && d->retention.disposed_ns < FETCH_NS)
		return end_of(row->sample.reception_time_ns, FETCH_NS);
	return end_ns != INT64_MAX && (d->retention.keeps_disposes || !has_ended_value) ? LASTING_NS
											: end_ns;
}

void database_put(struct database *d, struct topic_version *version, struct row *row,
		  uint32_t depth)
{
	const struct apus_raw_sample *c = &row->sample;
	struct instance *i = number_row(d, version, row);
	struct pending_values *pending = d->pending;
	const int64_t expires_ns =
		c->kind & APUS_DISPOSE
			? end_of_dispose(d, i, row)
			: end_of(c->source_time_ns, version->publication.qos.lifespan_ns);

	d->lasting_room -= expires_ns == LASTING_NS;
	blocks_close(d, version);
	version->last_value_id = row->id;
	if (i->pending && depth == 1)
		pending->at[i->pending - 1].instance = NULL;
	else if (i->pending && pending->at[i->pending - 1].depth != depth)
		samples_flush(d);
	pending->at[pending->count] = (struct pending_value){
		i, *row, expires_ns, i->latest.id || i->logged_id ? depth : 0};
	i->pending = ++pending->count;
	instances_apply(d, i, row);
	if (pending->count == PENDING_MAX || c->key_only)
		samples_flush(d);
}

void database_append(struct database *d, struct topic_version *version, struct origin *edited,
		     struct row *row, int64_t from)
{
	struct instance *i = number_row(d, version, row);
	struct apus_raw_sample *c = &row->sample;
	const bool had_other_writer = row->heard.count || i->latest.version != version->id;

	if (c->key_hash && i->has_alias && memcmp(c->key_hash, i->alias, sizeof(i->alias)) == 0)
		c->key_hash = NULL;
	blocks_add(d, version, edited, row, from);
	instances_apply(d, i, row);
	/* Retention or a lifespan may remove a dispose before the other writers' rows that it has ended. */
	if (i->disposed_id == row->id && had_other_writer) {
		samples_flush(d);
		trim(d, i, 0);
		if (sqlite3_changes(d->db) > 0) {
			raise_to(&d->file.forgotten_ns, row->stored_ns);
			database_save_file(d);
		}
		if (version->publication.qos.lifespan_ns != APUS_INFINITE_NS)
			instances_save(d, i);
	}
	instances_checkpoint(d);
}

/* A damaged row must not get a right checksum. A tombstone's other columns may differ from its instance's record. */
void samples_update(struct database *d, const struct instance *instance)
{
	static const char sql[] =
		"UPDATE samples SET kind = kind | ?7, heard = ?10, alias = ?11, checksum = checksum("
		"id, shelf, place, seq, source_time, stored_time, kind | ?7, instance, writer, ?10, ?11, expires, hash)"
		" WHERE id = ?1 AND checksum = checksum(" ROW_COLUMNS ", expires, hash)";

	samples_flush(d);
	sql_run(d, samples_bind(d, sql, instance, &instance->latest));
}

void database_drop_standby(struct database *d, const struct origin *origin)
{
	static const char sql[] =
		"DELETE FROM samples INDEXED BY by_instance WHERE place = ? AND kind & ? AND writer = ?";

	samples_flush(d);
	sql_run(d, sql_bind_id(STATEMENT(d, sql, origin->place, ROW_STANDBY), 3, &origin->guid));
	if (sqlite3_changes(d->db) > 0)
		instances_invalidate(d);
}

/* ---- reading ---- */

struct visit {
	const struct topic_version *version;
	int64_t after_id, last_id;
	int64_t expired_ns; /* a block lives as long as its newest row, so it may have rows before this */
	row_fn *visit;
	void *user;
};

/* A visitor gets a key hash only in place of a payload. */
static bool show(void *visit, const struct row *row)
{
	const struct visit *v = visit;
	struct row shown;

	if (row->id <= v->after_id || row->id > v->last_id ||
	    (row->log && row->sample.source_time_ns < v->expired_ns &&
	     !(row->sample.kind & APUS_DISPOSE)))
		return true;
	if (row->sample.payload && !row->sample.key_hash)
		return v->visit(v->user, row);
	shown = *row;
	shown.sample.key_hash = row->sample.payload ? NULL : shown.instance;
	return v->visit(v->user, &shown);
}

bool samples_visit(struct database *d, sqlite3_stmt *s, row_fn *visit, void *user)
{
	struct visit v = {.last_id = INT64_MAX, .visit = visit, .user = user};
	bool more = true;
	struct row row;

	while (more && sql_next_sound(d, s, VALUE_CHECKSUM)) {
		samples_read(s, &row);
		more = sql_has_sound_data(s, VALUE_CHECKSUM);
		d->damaged_id = more ? d->damaged_id : row.id;
		row.sample.payload = sqlite3_column_blob(s, VALUE_CHECKSUM + 1);
		row.sample.payload_bytes = (uint32_t)sqlite3_column_bytes(s, VALUE_CHECKSUM + 1);
		more = more && show(&v, &row);
	}
	sqlite3_reset(s);
	return more && !d->failed;
}

static bool visit_values(struct database *d, const struct visit *v, int64_t last_id)
{
	static const char sql[] =
		"SELECT * FROM samples WHERE shelf = ? AND id > ? AND id <= ? AND NOT" IS_TOMBSTONE
		" ORDER BY id";

	return v->after_id >= last_id || v->after_id >= v->version->last_value_id ||
	       samples_visit(d, STATEMENT(d, sql, v->version->id, v->after_id, last_id), v->visit,
			     v->user);
}

bool database_visit(struct database *d, int64_t version_id, int64_t after_id, int64_t last_id,
		    row_fn *visit, void *user)
{
	struct visit v = {
		database_find_version(d, version_id), after_id, last_id, INT64_MIN, visit, user};
	bool more = true;
	sqlite3_stmt *s;

	if (!v.version)
		return true;
	if (v.version->publication.qos.lifespan_ns != APUS_INFINITE_NS)
		v.expired_ns = session_wall_ns() - v.version->publication.qos.lifespan_ns;
	samples_flush(d);
	blocks_close(d, v.version);
	s = STATEMENT(d, "SELECT * FROM blocks WHERE shelf = ? AND id > ? ORDER BY id", version_id,
		      after_id);
	for (struct block b;
	     more && v.after_id < last_id && blocks_next(d, s, &b) && b.first_id <= last_id;
	     v.after_id = b.id)
		more = visit_values(d, &v, b.first_id - 1) && blocks_decode(d, s, &b, show, &v);
	sqlite3_reset(s);
	return more && !d->failed && visit_values(d, &v, last_id);
}

bool database_visit_values(struct database *d, const struct topic_version *version,
			   int64_t after_id, int64_t last_id, row_fn *visit, void *user)
{
	return visit_values(d, &(struct visit){version, after_id, last_id, INT64_MIN, visit, user},
			    last_id);
}

bool database_visit_other_values(struct database *d, const struct topic_version *version,
				 int64_t last_id, row_fn *visit, void *user)
{
	static const char sql[] =
		"SELECT " ROW_COLUMNS ", expires, hash, checksum FROM samples WHERE shelf IN"
		" (SELECT id FROM shelves WHERE place = ?) AND (shelf <> ? OR id > ? OR kind & ?)";
	sqlite3_stmt *s =
		STATEMENT(d, sql, version->place, version->id, last_id, ROW_STANDBY | ROW_HASHED);
	bool more = true;

	for (struct row row; more && sql_next_sound(d, s, VALUE_CHECKSUM);) {
		samples_read(s, &row);
		more = visit(user, &row);
	}
	sqlite3_reset(s);
	return more && !d->failed;
}

int64_t database_next_id(struct database *d, const struct topic_version *version, int64_t after_id)
{
	static const char sql[] =
		"SELECT min(coalesce((SELECT min(id) FROM samples WHERE shelf = ?1 AND id > ?2 AND NOT" IS_TOMBSTONE
		"), ?3),"
		" coalesce((SELECT first_id FROM blocks WHERE shelf = ?1 AND id > ?2 ORDER BY id), ?3))";
	const int64_t id = sql_run(d, STATEMENT(d, sql, version->id, after_id, INT64_MAX));

	return id > after_id ? id : after_id + 1;
}

int64_t database_count(struct database *d)
{
	return sql_number(
		d,
		"SELECT (SELECT count(*) FROM samples WHERE NOT kind & 1 AND NOT" IS_TOMBSTONE ") +"
		" total(end_position - first_position) FROM spans");
}

int64_t database_late_since(struct database *d, const struct origin *origin,
			    struct apus_range range, int64_t known_seq, int64_t known_id,
			    int64_t time_ns)
{
	static const char sql[] =
		"SELECT stored_time FROM samples WHERE id > ? AND id <= ? AND seq BETWEEN ? AND ?"
		" AND iif(seq <= ?, id > ?, seq >= ? OR stored_time > ?)"
		" AND source_time >= ? AND +place = ? AND writer = ? AND NOT" IS_TOMBSTONE;
	const int64_t after_id = range.last > known_seq ? origin->first_value_id - 1 : known_id;

	return sql_run(d,
		       sql_bind_id(STATEMENT(d, sql, after_id, origin->last_id, range.first,
					     range.last, known_seq, known_id, origin_filled(origin),
					     d->file.met_ns, time_ns, origin->place),
				   11, &origin->guid));
}

bool database_has_value_before(struct database *d, int64_t wall_ns)
{
	return sql_run(
		d,
		STATEMENT(
			d,
			"SELECT 1 FROM samples WHERE stored_time < ? AND NOT kind & 1 AND NOT" IS_TOMBSTONE,
			wall_ns));
}

void samples_delete(struct database *d, int64_t id)
{
	sql_run(d, STATEMENT(d, "DELETE FROM samples WHERE id = ?", id));
	instances_invalidate(d);
}
