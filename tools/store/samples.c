/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The rows of the store's file; see database.h. A cache of each instance's newest row lets most samples
 * do without a query, and those share an INSERT.
 *
 * The column `kind` is an enum apus_change, plus 4 if the payload is only a key, or empty, plus the
 * row's flags. `heard` has a GUID and a little-endian sequence number of 8 bytes for each writer.
 */
#include "tools/store/sql.h"

#include <endian.h>
#include <stdlib.h>

#include "tools/common/terminal.h"

#define CACHE_BITS 16
#define NO_DATA    4

#define OF_INSTANCE " FROM samples WHERE place = ?1 AND instance = ?3"
#define ROW         "SELECT id, shelf, instance, writer, seq, source_time, stored_time, kind, log, heard"
#define MILESTONES  " FROM samples WHERE writer = ?4 AND +place = ?3 AND seq % 1024 = 0"
#define DISPOSES \
	"SELECT 1 FROM samples INDEXED BY by_dispose WHERE place = ?1 AND instance = ?3 AND kind & 1"

#define COLUMNS 14
#define INSERT                                                                                     \
	"INSERT OR FAIL INTO samples (id, shelf, place, seq, source_time, stored_time, kind, log," \
	" instance, alias, writer, expires, payload, heard) VALUES "
#define VALUES     "(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)"
#define FOUR(text) text "," text "," text "," text
#define BATCH_ROWS 16

/* Rows that wait for their INSERT. Every other statement on the table inserts them first. */
struct pending_rows {
	int count;
	struct pending_row {
		const struct shelf *shelf;
		struct row row; /* with `heard` in the file's byte order */
		uint8_t alias[APUS_KEY_HASH_BYTES];
	} rows[BATCH_ROWS];
};

struct cached_instance {
	int64_t place;
	uint64_t epoch;
	struct row latest; /* id 0: the instance has no row */
	uint32_t depth;    /* that is yet to be applied; 0: none */
	bool is_listed;    /* in d->untrimmed */
	struct cached_instance *next;
};

bool samples_init(struct database *d)
{
	d->cache = calloc((size_t)1 << CACHE_BITS, sizeof(*d->cache));
	d->pending = calloc(1, sizeof(*d->pending));
	if (!d->cache || !d->pending)
		complain("no memory");
	return d->cache && d->pending;
}

/* Converts between the file's byte order and the host's. */
static struct heard swapped(struct heard heard)
{
	for (uint32_t i = 0; i < heard.count; i++)
		heard.writers[i].seq = (int64_t)htole64((uint64_t)heard.writers[i].seq);
	return heard;
}

static void bind_heard(sqlite3_stmt *s, int parameter, const struct heard *bytes)
{
	sqlite3_bind_blob(s, parameter, bytes->count ? bytes->writers : NULL,
			  (int)(bytes->count * sizeof(bytes->writers[0])), SQLITE_STATIC);
}

static void read_row(sqlite3_stmt *s, struct row *row)
{
	const void *heard = sqlite3_column_blob(s, 9);
	const size_t heard_bytes = (size_t)sqlite3_column_bytes(s, 9);
	const int kind = sqlite3_column_int(s, 7);

	*row = (struct row){
		.id = sqlite3_column_int64(s, 0),
		.shelf = sqlite3_column_int64(s, 1),
		.sample = {.seq = sqlite3_column_int64(s, 4),
			   .source_time_ns = sqlite3_column_int64(s, 5),
			   .reception_time_ns = sqlite3_column_int64(s, 6),
			   .kind = kind & APUS_DISPOSE_UNREGISTER,
			   .key_only = kind & NO_DATA},
		.log = sqlite3_column_int(s, 8),
		.flags = kind & (ROW_STANDBY | ROW_LATE | ROW_RELEASED),
	};
	sql_read_id(s, 2, row->instance);
	sql_read_id(s, 3, &row->sample.writer);
	if (!heard || heard_bytes > sizeof(row->heard.writers))
		return;
	memcpy(row->heard.writers, heard, heard_bytes);
	row->heard.count = (uint32_t)(heard_bytes / sizeof(row->heard.writers[0]));
	row->heard = swapped(row->heard);
}

/* ---- inserting ---- */

static void bind_expiry(const struct database *d, sqlite3_stmt *s, int parameter,
			const struct pending_row *p)
{
	const struct apus_raw_sample *c = &p->row.sample;
	const bool is_dispose = c->kind & APUS_DISPOSE && p->row.log == ROW_VALUE;
	const int64_t from_ns = is_dispose ? c->reception_time_ns : c->source_time_ns;
	const int64_t span_ns =
		is_dispose ? d->retention.disposed_ns : p->shelf->stream.qos.lifespan_ns;
	int64_t expires_ns;

	if (span_ns == APUS_INFINITE_NS || __builtin_add_overflow(from_ns, span_ns, &expires_ns))
		sqlite3_bind_null(s, parameter);
	else
		sqlite3_bind_int64(s, parameter, expires_ns);
}

static void bind_row(const struct database *d, sqlite3_stmt *s, int parameter,
		     const struct pending_row *p)
{
	const struct apus_raw_sample *c = &p->row.sample;
	const int64_t numbers[] = {p->row.id,
				   p->shelf->id,
				   p->shelf->place,
				   c->seq,
				   c->source_time_ns,
				   c->reception_time_ns,
				   c->kind | (c->key_only ? NO_DATA : 0) | p->row.flags,
				   p->row.log};

	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
		sqlite3_bind_int64(s, parameter++, numbers[i]);
	sql_bind_id(s, parameter++, p->row.instance);
	sql_bind_id(s, parameter++, c->key_hash);
	sql_bind_id(s, parameter++, &c->writer);
	bind_expiry(d, s, parameter++, p);
	sqlite3_bind_blob(s, parameter++, c->payload ? c->payload : "", (int)c->payload_bytes,
			  SQLITE_STATIC);
	bind_heard(s, parameter, &p->row.heard);
}

static void insert_pending(struct database *d)
{
	static const char one[] = INSERT VALUES, batch[] = INSERT FOUR(FOUR(VALUES));
	const int step = d->pending->count == BATCH_ROWS ? BATCH_ROWS : 1;

	for (int first = 0; first < d->pending->count; first += step) {
		sqlite3_stmt *s = sql_statement(d, step == 1 ? one : batch, NULL, 0);

		for (int i = 0; i < step; i++)
			bind_row(d, s, 1 + i * COLUMNS, &d->pending->rows[first + i]);
		sql_run(d, s);
	}
	d->pending->count = 0;
}

static void insert(struct database *d, const struct shelf *shelf, const struct row *row)
{
	struct pending_row *p = &d->pending->rows[d->pending->count++];

	p->shelf = shelf;
	p->row = *row;
	p->row.heard = swapped(row->heard);
	if (row->sample.key_hash)
		p->row.sample.key_hash = memcpy(p->alias, row->sample.key_hash, sizeof(p->alias));
	if (d->pending->count == BATCH_ROWS || row->sample.key_only)
		insert_pending(d);
}

/* ---- instances ---- */

static void trim(struct database *d, struct cached_instance *c)
{
	static const char sql[] = "DELETE" OF_INSTANCE " AND id <= (SELECT id" OF_INSTANCE
				  " ORDER BY id DESC LIMIT 1 OFFSET ?2)";

	insert_pending(d);
	if (c->depth)
		sql_run(d,
			sql_bind_id(STATEMENT(d, sql, c->place, c->depth), 3, c->latest.instance));
	c->depth = 0;
}

void samples_trim(struct database *d)
{
	insert_pending(d);
	for (; d->untrimmed; d->untrimmed = d->untrimmed->next) {
		trim(d, d->untrimmed);
		d->untrimmed->is_listed = false;
	}
}

static struct cached_instance *cached(struct database *d, int64_t place, const uint8_t *instance)
{
	const uint64_t golden = UINT64_C(0x9e3779b97f4a7c15);
	struct cached_instance *c;
	uint64_t words[2], hash;
	sqlite3_stmt *s;

	memcpy(words, instance, sizeof(words));
	hash = (words[0] + (uint64_t)place) * golden + words[1];
	c = &d->cache[(hash ^ hash >> 32) * golden >> (64 - CACHE_BITS)];
	if (c->place == place && c->epoch == d->cache_epoch &&
	    memcmp(c->latest.instance, words, sizeof(words)) == 0)
		return c;
	trim(d, c);
	c->place = place;
	c->epoch = d->cache_epoch;
	c->latest.id = 0;
	memcpy(c->latest.instance, words, sizeof(words));
	s = STATEMENT(
		d, ROW OF_INSTANCE " AND kind & 7 <> ?2 AND NOT kind & 16 ORDER BY id DESC LIMIT 1",
		place, NO_DATA | APUS_UNREGISTER);
	for (sql_bind_id(s, 3, words); sql_next(d, s);)
		read_row(s, &c->latest);
	return c;
}

const struct row *database_latest(struct database *d, const struct shelf *shelf,
				  const uint8_t *instance)
{
	const struct row *row = &cached(d, shelf->place, instance)->latest;

	return row->id && (row->log == ROW_VALUE || row->id > d->removed_id) ? row : NULL;
}

void database_resolve_alias(struct database *d, const struct shelf *shelf, uint8_t *instance)
{
	sqlite3_stmt *s;

	if (database_latest(d, shelf, instance))
		return;
	insert_pending(d);
	s = STATEMENT(d, "SELECT instance FROM samples WHERE place = ? AND alias = ?",
		      shelf->place);
	if (sql_next(d, sql_bind_id(s, 2, instance)))
		sql_read_id(s, 0, instance);
	sqlite3_reset(s);
}

bool database_is_disposed(struct database *d, const struct shelf *shelf, const struct row *row)
{
	/* The id of a late row says nothing about its order. */
	static const char by_id[] = DISPOSES " AND id > ?2 AND NOT kind & 16",
			  by_time[] = DISPOSES " AND source_time > ?2";
	sqlite3_stmt *s = row->flags & ROW_LATE
				  ? STATEMENT(d, by_time, shelf->place, row->sample.source_time_ns)
				  : STATEMENT(d, by_id, shelf->place, row->id);

	insert_pending(d);
	return sql_run(d, sql_bind_id(s, 3, row->instance));
}

/* ---- changing ---- */

void database_put(struct database *d, struct shelf *shelf, struct row *row, uint32_t depth)
{
	struct cached_instance *c = cached(d, shelf->place, row->instance);

	if (c->depth && c->depth != depth)
		trim(d, c);
	row->id = shelf->last_id = ++d->last_id;
	row->shelf = shelf->id;
	insert(d, shelf, row);
	c->depth = c->latest.id ? depth : 0;
	if (c->depth && !c->is_listed) {
		c->is_listed = true;
		c->next = d->untrimmed;
		d->untrimmed = c;
	}
	if ((row->sample.key_only && row->sample.kind == APUS_UNREGISTER) || row->flags & ROW_LATE)
		return;
	c->latest = *row;
	c->latest.sample.payload = c->latest.sample.key_hash = NULL;
}

void database_amend(struct database *d, const struct shelf *shelf, const uint8_t *instance,
		    const struct heard *heard)
{
	struct row *row = &cached(d, shelf->place, instance)->latest;
	sqlite3_stmt *s = STATEMENT(d, "UPDATE samples SET heard = ?2 WHERE id = ?1", row->id);
	const struct heard bytes = swapped(*heard);

	row->heard = *heard;
	insert_pending(d);
	bind_heard(s, 2, &bytes);
	sql_run(d, s);
}

void database_release(struct database *d, const struct shelf *shelf, const uint8_t *instance)
{
	struct row *row = &cached(d, shelf->place, instance)->latest;

	row->flags |= ROW_RELEASED;
	insert_pending(d);
	sql_run(d, STATEMENT(d, "UPDATE samples SET kind = kind | ? WHERE id = ?", ROW_RELEASED,
			     row->id));
}

void database_drop_standby(struct database *d, const struct origin *o)
{
	static const char sql[] =
		"DELETE FROM samples INDEXED BY by_instance WHERE place = ? AND kind & ? AND NOT log AND writer = ?";

	samples_trim(d);
	sql_run(d, sql_bind_id(STATEMENT(d, sql, o->place, ROW_STANDBY), 3, &o->guid));
	d->cache_epoch += sqlite3_changes(d->db) > 0;
}

/* ---- reading ---- */

static bool visit_rows(struct database *d, sqlite3_stmt *s,
		       bool (*visit)(void *user, const struct row *row), void *user)
{
	bool more = true;
	struct row row;

	insert_pending(d);
	while (more && sql_next(d, s)) {
		read_row(s, &row);
		row.sample.payload = sqlite3_column_blob(s, 10);
		row.sample.payload_bytes = (uint32_t)sqlite3_column_bytes(s, 10);
		row.sample.key_hash = row.sample.payload ? NULL : row.instance;
		more = visit(user, &row);
	}
	sqlite3_reset(s);
	return more;
}

bool database_visit(struct database *d, int64_t shelf_id, int64_t after_id, int64_t last_id,
		    bool (*visit)(void *user, const struct row *row), void *user)
{
	static const char sql[] =
		ROW ", payload FROM samples WHERE shelf = ? AND id > ? AND id <= ? ORDER BY id";

	return visit_rows(d, STATEMENT(d, sql, shelf_id, after_id, last_id), visit, user);
}

void database_visit_span(struct database *d, const struct origin *origin, struct span span,
			 int64_t seq, bool (*visit)(void *user, const struct row *row), void *user)
{
	static const char start[] =
		"SELECT id" MILESTONES " AND seq BETWEEN ?1 AND ?2 ORDER BY seq DESC";
	static const char rows[] = ROW
		", payload FROM samples NOT INDEXED WHERE id BETWEEN ? AND ? AND place = ? AND writer = ?";

	raise_to(&span.first_id,
		 sql_run(d, sql_bind_id(STATEMENT(d, start, span.first_seq, seq, origin->place), 4,
					&origin->guid)));
	visit_rows(d,
		   sql_bind_id(STATEMENT(d, rows, span.first_id, span.last_id, origin->place), 4,
			       &origin->guid),
		   visit, user);
}

/* Finds the last milestone in front of those changes. A later span may have been stored before it. */
int64_t database_seek(struct database *d, const struct origin *origin, int64_t seq, int64_t time_ns)
{
	static const char sql[] =
		"SELECT min(id, coalesce((SELECT min(first_id) - 1 FROM spans"
		" WHERE place = ?3 AND guid = ?4 AND first_seq > seq), id))" MILESTONES
		" AND seq < coalesce((SELECT seq" MILESTONES
		" AND seq > ?1 AND source_time >= ?2 ORDER BY seq LIMIT 1), 1 << 62)"
		" ORDER BY seq DESC LIMIT 1";
	const int64_t id = sql_run(
		d, sql_bind_id(STATEMENT(d, sql, seq, time_ns, origin->place), 4, &origin->guid));

	return id > 0 ? id : origin->first_id - 1;
}

int64_t database_count(struct database *d)
{
	return sql_number(d, "SELECT (SELECT count(*) FROM samples) -"
			     " (SELECT count(*) FROM samples WHERE kind & 1)");
}
