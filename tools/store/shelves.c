/* SPDX-License-Identifier: Apache-2.0 */
/* The shelves of the store's file, and their writers; see database.h. */
#include "tools/store/sql.h"

#include <stdlib.h>
#include <string.h>

#include "tools/common/display.h"
#include "tools/common/terminal.h"

/* ---- shelves ---- */

static struct shelf *append_shelf(struct database *d, const struct stream *s)
{
	struct shelf *shelf = calloc(1, sizeof(*shelf)), **link = &d->shelves;

	if (!shelf || !stream_init(&shelf->stream, s->topic, s->type_name, s->keyed, &s->qos)) {
		free(shelf);
		complain("no memory");
		d->failed = true;
		return NULL;
	}
	while (*link)
		link = &(*link)->next;
	return *link = shelf;
}

static char *text_at(sqlite3_stmt *s, int column)
{
	const unsigned char *text = sqlite3_column_text(s, column);

	return text ? (char *)text : "";
}

static bool load_shelf(struct database *d, sqlite3_stmt *s, struct catalog *catalog)
{
	static struct qos_words words;
	const char *names = text_at(s, 6);
	const void *information = sqlite3_column_blob(s, 7), *mapping = sqlite3_column_blob(s, 8);
	struct qos_error error;
	struct shelf *shelf;

	qos_words_init(&words, true);
	if (qos_words_parse(&words, text_at(s, 5), true, &error) != 0) {
		complain("%s: the QoS of topic %s is damaged", d->path, shown(text_at(s, 2)));
		return false;
	}
	for (int at = 0; at < sqlite3_column_bytes(s, 6); at += (int)strlen(names + at) + 1)
		qos_words_add_partition(&words, names + at);
	shelf = append_shelf(d, &(struct stream){text_at(s, 2), text_at(s, 3),
						 sqlite3_column_int(s, 4), words.qos});
	if (!shelf)
		return false;
	shelf->id = sqlite3_column_int64(s, 0);
	shelf->last_id = d->last_id;
	shelf->place = sqlite3_column_int64(s, 1);
	shelf->type = catalog_from_objects(catalog, information, (size_t)sqlite3_column_bytes(s, 7),
					   mapping, (size_t)sqlite3_column_bytes(s, 8));
	return true;
}

bool shelves_load(struct database *d, struct catalog *catalog)
{
	sqlite3_stmt *s =
		sql_statement(d,
			      "SELECT id, place, topic, type_name, keyed, qos, partitions,"
			      " type_information, type_mapping FROM shelves ORDER BY id",
			      NULL, 0);

	while (sql_next(d, s))
		d->failed |= !load_shelf(d, s, catalog);
	return !d->failed;
}

static bool save_shelf(struct database *d, const struct shelf *shelf)
{
	char qos[STREAM_QOS_BYTES], names[QOS_PARTITIONS_MAX * 256], *end = names;
	sqlite3_stmt *s = STATEMENT(d, "INSERT INTO shelves VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
				    shelf->id, shelf->place);
	const struct stream *stream = &shelf->stream;

	/* Each name ends with a NUL. */
	for (uint32_t i = 0; i < stream->qos.partition_count && i < QOS_PARTITIONS_MAX; i++)
		end += snprintf(end, 256, "%.255s", stream->qos.partitions[i]) + 1;
	sqlite3_bind_int(s, 3, stream->qos.durability == APUS_PERSISTENT);
	sqlite3_bind_text(s, 4, stream->topic, -1, SQLITE_STATIC);
	sqlite3_bind_text(s, 5, stream->type_name, -1, SQLITE_STATIC);
	sqlite3_bind_int(s, 6, stream->keyed);
	sqlite3_bind_text(s, 7, stream_qos_text(&stream->qos, qos), -1, SQLITE_STATIC);
	sqlite3_bind_blob(s, 8, names, (int)(end - names), SQLITE_STATIC);
	if (shelf->type) {
		sqlite3_bind_blob(s, 9, shelf->type->type_information,
				  (int)shelf->type->type_information_bytes, SQLITE_STATIC);
		sqlite3_bind_blob(s, 10, shelf->type->type_mapping,
				  (int)shelf->type->type_mapping_bytes, SQLITE_STATIC);
	}
	sql_run(d, s);
	if (s)
		sqlite3_clear_bindings(s);
	return !d->failed;
}

static bool same_type(const struct apus_type *a, const struct apus_type *b)
{
	return a == b ||
	       (a && b && a->type_information_bytes == b->type_information_bytes &&
		memcmp(a->type_information, b->type_information, a->type_information_bytes) == 0);
}

struct shelf *database_shelf(struct database *d, const struct stream *stream,
			     const struct apus_type *type)
{
	int64_t id = 1, place = 0;
	struct shelf *shelf;

	for (shelf = d->shelves; shelf; shelf = shelf->next) {
		if (same_type(shelf->type, type) && stream_equal(&shelf->stream, stream))
			return shelf;
		/* TRANSIENT samples must not displace those that are to outlast the store. */
		if (stream_same_place(&shelf->stream, stream) &&
		    shelf->stream.qos.durability == stream->qos.durability)
			place = shelf->place;
		id = shelf->id + 1;
	}
	shelf = append_shelf(d, stream);
	if (!shelf)
		return NULL;
	shelf->id = id;
	shelf->place = place ? place : id;
	shelf->type = type;
	return save_shelf(d, shelf) ? shelf : NULL;
}

/* ---- writers ---- */

#define ORIGINS                                                                              \
	"SELECT guid, heard_seq, first_id, last_id, last_seq, last_time, ended, removed_id," \
	" removed_seq, removed_time FROM writers WHERE place = ?"

static struct origin origin_at(sqlite3_stmt *s)
{
	struct origin o = {
		.heard_seq = sqlite3_column_int64(s, 1),
		.first_id = sqlite3_column_int64(s, 2),
		.last_id = sqlite3_column_int64(s, 3),
		.last_seq = sqlite3_column_int64(s, 4),
		.last_time_ns = sqlite3_column_int64(s, 5),
		.ended_ns = sqlite3_column_int64(s, 6),
		.removed_id = sqlite3_column_int64(s, 7),
		.removed_seq = sqlite3_column_int64(s, 8),
		.removed_time_ns = sqlite3_column_int64(s, 9),
	};

	sql_read_id(s, 0, &o.guid);
	return o;
}

struct origin database_origin(struct database *d, const struct shelf *shelf,
			      const struct apus_guid *writer)
{
	sqlite3_stmt *s =
		sql_bind_id(STATEMENT(d, ORIGINS " AND guid = ?", shelf->place), 2, writer);
	struct origin o = {*writer};

	while (sql_next(d, s))
		o = origin_at(s);
	return o;
}

void database_save_origin(struct database *d, const struct shelf *shelf, const struct origin *o)
{
	sqlite3_stmt *s = STATEMENT(
		d,
		"INSERT INTO writers VALUES (?1, ?8, ?2, ?3, ?4, ?5, ?6, ?7, 0, 0, 0)"
		" ON CONFLICT (place, guid) DO UPDATE SET heard_seq = max(heard_seq, ?2),"
		" first_id = coalesce(nullif(first_id, 0), ?3), last_id = max(last_id, ?4),"
		" last_seq = max(last_seq, ?5), last_time = max(last_time, ?6), ended = ?7",
		shelf->place, o->heard_seq, o->first_id, o->last_id, o->last_seq, o->last_time_ns,
		o->ended_ns);

	sql_run(d, sql_bind_id(s, 8, &o->guid));
}

void database_visit_origins(struct database *d, const struct shelf *shelf, int64_t after_id,
			    void (*visit)(void *user, const struct origin *origin), void *user)
{
	sqlite3_stmt *s =
		STATEMENT(d, ORIGINS " AND last_id > ? ORDER BY last_id", shelf->place, after_id);

	while (sql_next(d, s)) {
		const struct origin o = origin_at(s);

		visit(user, &o);
	}
}
