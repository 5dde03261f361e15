/* SPDX-License-Identifier: Apache-2.0 */
/* Reads rosbag2's SQLite files; see db3.h. */
#include "toolkit/bag/db3.h"

#include <limits.h>
#include <sqlite3.h>
#include <sys/stat.h>

#include "toolkit/bag/profiles.h"

#define TEXT_BYTES_MAX ((size_t)256 << 20)
#define BUSY_MS        5000

struct topic {
	int64_t id;
	struct mcap_channel channel;
	struct mcap_schema schema;
	struct mcap_pair metadata[2];
};

struct text {
	struct text *next;
	char bytes[];
};

struct db3 {
	sqlite3 *database;
	sqlite3_stmt *messages;
	struct mcap_reader_options options;
	struct mcap_contents contents;
	struct topic *topics; /* sorted by id; the index is the channel's id */
	struct text *texts;
	size_t text_bytes;
	bool short_of_memory;
};

static void report_loss(struct db3 *d, const char *cause)
{
	char text[256];

	snprintf(text, sizeof(text), "%s; some messages are skipped", cause);
	if (!d->contents.damaged)
		d->options.report(d->options.user, text);
	d->contents.damaged = true;
}

static sqlite3_stmt *prepare(struct db3 *d, const char *sql)
{
	sqlite3_stmt *statement = NULL;

	sqlite3_prepare_v2(d->database, sql, -1, &statement, NULL);
	return statement;
}

/* SQLite creates files beside a database in WAL mode unless it is told that nothing can change.
 * That holds if no recorder has left messages in a log. */
static bool open_database(struct db3 *d, const char *path)
{
	char uri[3 * PATH_MAX + 32], log[PATH_MAX + 4], *at = stpcpy(uri, "file:");
	struct stat status;

	for (size_t i = 0; path[i] && i < PATH_MAX; i++)
		at += snprintf(at, 4, "%%%02x", (uint8_t)path[i]);
	snprintf(log, sizeof(log), "%s-wal", path);
	if (stat(log, &status) != 0 || status.st_size == 0)
		stpcpy(at, "?immutable=1");
	if (sqlite3_open_v2(uri, &d->database,
			    SQLITE_OPEN_READONLY | SQLITE_OPEN_URI | SQLITE_OPEN_NOMUTEX,
			    NULL) != SQLITE_OK)
		return false;
	sqlite3_busy_timeout(d->database, BUSY_MS);
	/* A view or a virtual table would let the file run queries of its own. */
	sqlite3_db_config(d->database, SQLITE_DBCONFIG_ENABLE_VIEW, 0, NULL);
	sqlite3_db_config(d->database, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 0, NULL);
	sqlite3_drop_modules(d->database, NULL);
	sqlite3_limit(d->database, SQLITE_LIMIT_LENGTH, (int)MCAP_CHUNK_BYTES_MAX);
	/* With this flag SQLite also opens a file that is shorter than its header says. */
	sqlite3_db_config(d->database, SQLITE_DBCONFIG_WRITABLE_SCHEMA, 1, NULL);
	return sqlite3_exec(d->database, "PRAGMA cell_size_check = ON", NULL, NULL, NULL) ==
	       SQLITE_OK;
}

/* ---- topics ---- */

/* Copies the text of a column. A column that this version of the schema lacks is "". */
static const char *column(struct db3 *d, sqlite3_stmt *row, const char *name)
{
	const char *value = NULL;
	struct text *copy;

	for (int i = 0; i < sqlite3_column_count(row); i++)
		if (sqlite3_stricmp(sqlite3_column_name(row, i), name) == 0)
			value = (const char *)sqlite3_column_text(row, i);
	if (!value)
		return "";
	d->text_bytes += strlen(value);
	copy = d->text_bytes < TEXT_BYTES_MAX ? malloc(sizeof(*copy) + strlen(value) + 1) : NULL;
	d->short_of_memory |= !copy;
	if (!copy)
		return "";
	copy->next = d->texts;
	d->texts = copy;
	return memcpy(copy->bytes, value, strlen(value) + 1);
}

static void add_topic(struct db3 *d, sqlite3_stmt *row)
{
	const uint16_t id = (uint16_t)d->contents.channel_ids++;
	struct topic *t = &d->topics[id];

	t->id = sqlite3_column_int64(row, 0);
	t->schema = (struct mcap_schema){column(d, row, "type"), "", ""};
	t->metadata[0] = (struct mcap_pair){PROFILES_KEY, column(d, row, PROFILES_KEY)};
	t->metadata[1] =
		(struct mcap_pair){BAG_TYPE_HASH_KEY, column(d, row, "type_description_hash")};
	t->channel =
		(struct mcap_channel){id, &t->schema, column(d, row, "name"), "", t->metadata, 2};
	t->channel.encoding = column(d, row, "serialization_format");
}

static bool read_topics(struct db3 *d)
{
	sqlite3_stmt *row = prepare(d, "SELECT id, * FROM topics ORDER BY id");

	while (row && d->contents.channel_ids < MCAP_IDS && !d->short_of_memory &&
	       sqlite3_step(row) == SQLITE_ROW)
		add_topic(d, row);
	return row && sqlite3_finalize(row) == SQLITE_OK;
}

/* Bags have definitions since Iron. That of pkg/srv/Name also serves pkg/srv/Name_Event. */
static void read_definitions(struct db3 *d)
{
	sqlite3_stmt *row = prepare(d, "SELECT * FROM message_definitions LIMIT 65536");

	while (row && !d->short_of_memory && sqlite3_step(row) == SQLITE_ROW) {
		const char *name = column(d, row, "topic_type");
		const char *encoding = column(d, row, "encoding");
		const char *text = column(d, row, "encoded_message_definition");
		const size_t name_bytes = strlen(name), text_bytes = strlen(text);
		const bool has_parts = strstr(name, "/srv/") || strstr(name, "/action/");

		for (uint32_t i = 0; i < d->contents.channel_ids; i++) {
			struct mcap_schema *s = &d->topics[i].schema;

			if (strncmp(s->name, name, name_bytes) == 0 &&
			    (s->name[name_bytes] == '\0' ||
			     (has_parts && s->name[name_bytes] == '_')))
				*s = (struct mcap_schema){s->name, encoding, text, text_bytes};
		}
	}
	sqlite3_finalize(row);
}

/* ---- messages ---- */

static int by_id(const void *key, const void *topic)
{
	const int64_t a = *(const int64_t *)key, b = ((const struct topic *)topic)->id;

	return (a > b) - (a < b);
}

/* Steps to the next row of (topic_id, timestamp). Returns its channel, or NULL at the end. */
static struct mcap_channel *next_row(struct db3 *d, sqlite3_stmt *row, uint64_t *time_ns_out)
{
	int rc;

	while ((rc = sqlite3_step(row)) == SQLITE_ROW) {
		const int64_t id = sqlite3_column_int64(row, 0), ns = sqlite3_column_int64(row, 1);
		struct topic *t =
			bsearch(&id, d->topics, d->contents.channel_ids, sizeof(*t), by_id);

		*time_ns_out = ns > 0 ? (uint64_t)ns : 0;
		if (t)
			return &t->channel;
		report_loss(d, "a topic is not defined");
	}
	if (rc != SQLITE_DONE)
		report_loss(d, sqlite3_errstr(rc));
	return NULL;
}

/* Counts the messages, and prepares the query for them. */
static bool survey_messages(struct db3 *d)
{
#define MESSAGES(index, order)                                  \
	"SELECT topic_id, timestamp, data FROM messages " index \
	" WHERE timestamp BETWEEN ? AND ? ORDER BY " order
	sqlite3_stmt *row = prepare(d, "SELECT topic_id, timestamp FROM messages");
	struct mcap_contents *c = &d->contents;
	struct mcap_channel *channel;
	uint64_t ns;

	if (!row)
		return false;
	while ((channel = next_row(d, row, &ns))) {
		channel->message_count++;
		if (c->message_count++ == 0 || ns < c->start_ns)
			c->start_ns = ns;
		if (ns > c->end_ns)
			c->end_ns = ns;
	}
	/* A damaged file is read in the order of its rows, which does not need the index. */
	c->indexed = sqlite3_finalize(row) == SQLITE_OK;
	d->messages = prepare(d, c->indexed ? MESSAGES("", "timestamp, id")
					    : MESSAGES("NOT INDEXED", "id"));
	return d->messages != NULL;
}

void db3_seek(struct db3 *d, uint64_t start_ns, uint64_t end_ns)
{
	sqlite3_reset(d->messages);
	sqlite3_bind_int64(d->messages, 1,
			   start_ns == 0          ? INT64_MIN
			   : start_ns < INT64_MAX ? (int64_t)start_ns
						  : INT64_MAX);
	sqlite3_bind_int64(d->messages, 2, end_ns < INT64_MAX ? (int64_t)end_ns : INT64_MAX);
}

bool db3_next(struct db3 *d, struct mcap_message *m)
{
	uint64_t ns;
	const struct mcap_channel *channel = next_row(d, d->messages, &ns);

	if (!channel)
		return false;
	*m = (struct mcap_message){channel->id, 0, ns, ns, sqlite3_column_blob(d->messages, 2)};
	m->bytes = m->data ? (size_t)sqlite3_column_bytes(d->messages, 2) : 0;
	return true;
}

/* ---- life ---- */

const char *db3_open(const char *path, const struct mcap_reader_options *options,
		     struct db3 **db3_out)
{
	struct db3 *d = *db3_out = calloc(1, sizeof(*d));

	if (d)
		d->topics = calloc(MCAP_IDS, sizeof(*d->topics));
	if (!d || !d->topics)
		return "no memory";
	d->options = *options;
	d->contents = (struct mcap_contents){.profile = "ros2", .library = "rosbag2 (sqlite3)"};
	if (!open_database(d, path) || !read_topics(d) || !survey_messages(d))
		return sqlite3_errmsg(d->database);
	read_definitions(d);
	return d->short_of_memory ? "its names and schemas do not fit in memory" : NULL;
}

void db3_close(struct db3 *d)
{
	if (!d)
		return;
	sqlite3_finalize(d->messages);
	sqlite3_close(d->database);
	for (struct text *t = d->texts; t; t = d->texts) {
		d->texts = t->next;
		free(t);
	}
	free(d->topics);
	free(d);
}

const struct mcap_contents *db3_contents(const struct db3 *d)
{
	return &d->contents;
}

const struct mcap_channel *db3_channel(const struct db3 *d, uint16_t id)
{
	return id < d->contents.channel_ids ? &d->topics[id].channel : NULL;
}
