/* SPDX-License-Identifier: Apache-2.0 */
/* The versions of the store's file; see database.h. */
#include "store/database/sql.h"

#include <stdlib.h>
#include <string.h>

#include "toolkit/common/display.h"
#include "toolkit/common/ros.h"
#include "toolkit/common/terminal.h"

static struct topic_version *append_version(struct database *d, const struct publication *s)
{
	struct topic_version *version = calloc(1, sizeof(*version)), **link = &d->versions;

	if (!version ||
	    !publication_init(&version->publication, s->topic, s->type_name, s->keyed, &s->qos)) {
		free(version);
		complain("no memory");
		d->failed = true;
		return NULL;
	}
	version->first_of_topic = version;
	for (; *link; link = &(*link)->next) {
		if (!(*link)->next_of_topic && strcmp((*link)->publication.topic, s->topic) == 0) {
			version->first_of_topic = (*link)->first_of_topic;
			(*link)->next_of_topic = version;
		}
	}
	return *link = version;
}

static char *text_at(sqlite3_stmt *s, int column)
{
	const unsigned char *text = sqlite3_column_text(s, column);

	return text ? (char *)text : "";
}

static bool load_version(struct database *d, sqlite3_stmt *s, struct catalog *catalog)
{
	static struct qos_words words;
	const char *names = text_at(s, 7);
	const void *information = sqlite3_column_blob(s, 8), *mapping = sqlite3_column_blob(s, 9);
	struct qos_error error;
	struct topic_version *version;

	qos_words_init(&words, true);
	if (qos_words_parse(&words, text_at(s, 6), true, &error) != 0) {
		complain("%s: the QoS of topic %s is damaged", d->path, shown(text_at(s, 3)));
		return false;
	}
	for (int at = 0; at < sqlite3_column_bytes(s, 7); at += (int)strlen(names + at) + 1)
		qos_words_add_partition(&words, names + at);
	version = append_version(d, &(struct publication){text_at(s, 3), text_at(s, 4),
							  sqlite3_column_int(s, 5), words.qos});
	if (!version)
		return false;
	if (strlen(text_at(s, 4)) < (size_t)sqlite3_column_bytes(s, 4))
		ros_find_hash(strchr(text_at(s, 4), '\0') + 1, version->ros_hash);
	version->id = sqlite3_column_int64(s, 0);
	version->last_id = d->last_id;
	version->gap_logical_time = gaps_read(sqlite3_column_int64(s, 10));
	version->place = sqlite3_column_int64(s, 1);
	version->last_value_id =
		sql_run(d, STATEMENT(d, "SELECT 1 FROM samples WHERE shelf = ?", version->id))
			? d->last_id
			: 0;
	if (catalog)
		version->type = catalog_from_objects(catalog, information,
						     (size_t)sqlite3_column_bytes(s, 8), mapping,
						     (size_t)sqlite3_column_bytes(s, 9));
	return true;
}

bool topic_versions_load(struct database *d, struct catalog *catalog)
{
	sqlite3_stmt *s = sql_statement(d, "SELECT * FROM shelves ORDER BY id", NULL, 0);

	while (sql_next_sound(d, s, VERSION_CHECKSUM))
		d->failed |= !load_version(d, s, catalog);
	return !d->failed;
}

void topic_versions_free(struct database *d)
{
	for (struct topic_version *version; (version = d->versions);) {
		d->versions = version->next;
		apus_key_hasher_destroy(version->hasher);
		publication_fini(&version->publication);
		free(version);
	}
}

struct topic_version *database_find_version(const struct database *d, int64_t id)
{
	struct topic_version *version = d->versions;

	while (version && version->id != id)
		version = version->next;
	return version;
}

/* The hash follows a NUL, where releases up to 0.8 stop reading. */
static void bind_type_name(sqlite3_stmt *s, int parameter, const struct topic_version *version)
{
	const char *name = version->publication.type_name;
	char text[256 + APUS_ROS_HASH_BYTES];
	const int bytes = snprintf(text, sizeof(text), "%.255s%c%s", name, '\0', version->ros_hash);

	if (*version->ros_hash)
		sqlite3_bind_blob(s, parameter, text, bytes, SQLITE_TRANSIENT);
	else
		sqlite3_bind_text(s, parameter, name, -1, SQLITE_STATIC);
}

static bool save_version(struct database *d, const struct topic_version *version)
{
	char qos[PUBLICATION_QOS_BYTES], names[QOS_PARTITIONS_MAX * 256], *end = names;
	sqlite3_stmt *s = STATEMENT(d, "INSERT INTO shelves VALUES (" SUMMED(SQL_9 ", ?10, 0") ")",
				    version->id, version->place);
	const struct publication *publication = &version->publication;

	/* Each name ends with a NUL. */
	for (uint32_t i = 0; i < publication->qos.partition_count && i < QOS_PARTITIONS_MAX; i++)
		end += snprintf(end, 256, "%.255s", publication->qos.partitions[i]) + 1;
	sqlite3_bind_int(s, 3, publication->qos.durability == APUS_PERSISTENT);
	sqlite3_bind_text(s, 4, publication->topic, -1, SQLITE_STATIC);
	bind_type_name(s, 5, version);
	sqlite3_bind_int(s, 6, publication->keyed);
	sqlite3_bind_text(s, 7, publication_qos_text(&publication->qos, qos), -1, SQLITE_STATIC);
	sqlite3_bind_blob(s, 8, names, (int)(end - names), SQLITE_STATIC);
	if (version->type) {
		sqlite3_bind_blob(s, 9, version->type->type_information,
				  (int)version->type->type_information_bytes, SQLITE_STATIC);
		sqlite3_bind_blob(s, 10, version->type->type_mapping,
				  (int)version->type->type_mapping_bytes, SQLITE_STATIC);
	}
	sql_run(d, s);
	if (s)
		sqlite3_clear_bindings(s);
	return !d->failed;
}

static bool same_objects(const struct apus_type *a, const struct apus_type *b)
{
	return a == b ||
	       (a && b &&
		apus_store_same_type(
			(struct apus_bytes){a->type_information, a->type_information_bytes},
			(struct apus_bytes){b->type_information, b->type_information_bytes}));
}

bool database_same_type(const struct topic_version *a, const struct topic_version *b)
{
	return same_objects(a->type, b->type) && strcmp(a->ros_hash, b->ros_hash) == 0;
}

struct topic_version *database_version(struct database *d, const struct publication *publication,
				       const struct apus_type *type, const char *ros_hash)
{
	int64_t id = 1, place = 0;
	struct topic_version *version;

	for (version = d->versions; version; version = version->next) {
		if (same_objects(version->type, type) && strcmp(version->ros_hash, ros_hash) == 0 &&
		    publication_equal(&version->publication, publication))
			return version;
		/* TRANSIENT samples must not displace those that are to outlast the store. */
		if (publication_same_place(&version->publication, publication) &&
		    version->publication.qos.durability == publication->qos.durability)
			place = version->place;
		id = version->id + 1;
	}
	version = append_version(d, publication);
	if (!version)
		return NULL;
	version->id = id;
	version->place = place ? place : id;
	version->type = type;
	ros_find_hash(ros_hash, version->ros_hash);
	return save_version(d, version) ? version : NULL;
}

bool database_is_unconverted(struct database *d, const struct topic_version *version)
{
	/* A GUID starts with its vendor's id, unless it is that of a stream. */
	static const char sql[] =
		"SELECT 1 FROM writers WHERE place = ? AND guid > x'010f' AND guid < x'0110'"
		" AND substr(guid, 16) IN (x'02', x'03') LIMIT 1";
	sqlite3_stmt *s;
	bool is_found;

	if (version->type || ros_owns_topic(version->publication.topic))
		return false;
	s = STATEMENT(d, sql, version->place);
	is_found = sql_next(d, s);
	sqlite3_reset(s);
	return is_found;
}
