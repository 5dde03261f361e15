/* SPDX-License-Identifier: Apache-2.0 */
/* `apus store --list` and `--print`; see inspect.h. */
#include "store/database/inspect.h"

#include <errno.h>
#include <inttypes.h>
#include <time.h>

#include "base/shared/stream_guid.h"
#include "toolkit/common/guid.h"
#include "toolkit/common/display.h"
#include "toolkit/common/terminal.h"
#include "toolkit/json/emit.h"
#include "toolkit/capture/change_json.h"
#include "store/database/sql.h"

struct inspector {
	struct database d;
	struct catalog *catalog;
	const struct inspection *wanted;
	void (*show)(struct inspector *in);
	const struct topic_version *version; /* the first of the present place */
	const struct topic_version *titled;
	const struct origin *origin;
	char writer[GUID_TEXT_BYTES];
	struct change_printer printer;
	int64_t origin_count;
};

/* ---- the list ---- */

struct contents {
	int64_t count;
	struct apus_ranges held, missing;
};

static struct contents contents_of(struct database *d, const struct origin *o)
{
	static const char sql[] =
		"SELECT count(*) FROM samples WHERE id BETWEEN ? AND ? AND +place = ? AND writer = ? AND NOT" IS_TOMBSTONE;
	struct contents h = {0};

	if (o->first_value_id)
		h.count = sql_run(
			d, sql_bind_id(STATEMENT(d, sql, o->first_value_id, o->last_id, o->place),
				       4, &o->guid));
	for (struct span s = {0}; (s = database_span_above(d, o, s.last_seq)).first_seq;) {
		h.count += s.end_position - s.first_position;
		apus_ranges_add(&h.held, s.first_seq, s.last_seq);
	}
	for (struct apus_range r = {0}; (r = database_missing(d, o, r.last)).first;)
		apus_ranges_add(&h.missing, r.first, r.last);
	return h;
}

static void print_json_ranges(const char *key, const struct apus_ranges *set)
{
	emit_array(key);
	for (uint32_t i = 0; i < set->count; i++) {
		emit_array(NULL);
		emit_int(NULL, set->at[i].first);
		emit_int(NULL, set->at[i].last);
		emit_close();
	}
	emit_close();
}

static void list_json(const struct inspector *in, const struct contents *h)
{
	const struct publication *s = &in->version->publication;
	const struct origin *o = in->origin;

	emit_begin(stdout);
	emit_text("topic", s->topic);
	emit_text("type", s->type_name);
	emit_array("partitions");
	for (uint32_t i = 0; i < s->qos.partition_count; i++)
		emit_text(NULL, s->qos.partitions[i]);
	emit_close();
	emit_text("writer", in->writer);
	emit_bool("stream", apus_guid_is_stream(&o->guid));
	emit_int("samples", h->count);
	emit_int("last_seq", o->last_seq);
	emit_int("last_source_time", o->last_time_ns);
	emit_int("removed_seq", o->removed_seq);
	print_json_ranges("held", &h->held);
	print_json_ranges("missing", &h->missing);
	emit_end();
}

static void print_ranges(const char *label, const struct apus_ranges *set)
{
	for (uint32_t i = 0; i < set->count; i++)
		printf("%s%" PRId64 "-%" PRId64, i ? "," : label, set->at[i].first,
		       set->at[i].last);
}

static void print_title(const struct topic_version *first)
{
	const struct publication *s = &first->publication;
	int versions = 0;

	for (const struct topic_version *version = first; version; version = version->next)
		versions += version->place == first->place;
	printf("%s (%s)", shown(s->topic), shown(s->type_name));
	for (uint32_t i = 0; i < s->qos.partition_count; i++)
		printf(", partition %s", shown(s->qos.partitions[i]));
	if (versions > 1)
		printf(", %d versions of type or QoS", versions);
	puts(s->qos.durability == APUS_PERSISTENT ? "" : ", transient");
}

static void list_text(struct inspector *in, const struct contents *h)
{
	const struct origin *o = in->origin;
	const time_t seconds = o->last_time_ns / NS_PER_SEC;
	char date[32] = "";
	struct tm parts;

	if (in->titled != in->version)
		print_title(in->version);
	in->titled = in->version;
	if (gmtime_r(&seconds, &parts))
		strftime(date, sizeof(date), "%FT%TZ", &parts);
	printf("  %s %s  until %s  %" PRId64 " sample%s",
	       apus_guid_is_stream(&o->guid) ? "stream" : "writer", in->writer, date, h->count,
	       h->count == 1 ? "" : "s");
	print_ranges("  held ", &h->held);
	print_ranges("  missing ", &h->missing);
	if (o->removed_seq)
		printf("  removed 1-%" PRId64, o->removed_seq);
	putchar('\n');
}

static void list_origin(struct inspector *in)
{
	struct contents h = contents_of(&in->d, in->origin);

	if (in->wanted->as_json)
		list_json(in, &h);
	else
		list_text(in, &h);
	apus_ranges_fini(&h.held);
	apus_ranges_fini(&h.missing);
}

/* ---- samples ---- */

static bool print_row(void *inspector, const struct row *row)
{
	struct inspector *in = inspector;
	const struct topic_version *version = database_find_version(&in->d, row->version);
	struct apus_raw_sample sample = row->sample;

	if (sample.seq > in->wanted->last_seq)
		return row->log == ROW_VALUE;
	sample.key_hash = sample.payload ? NULL : row->instance;
	if (version && sample.seq >= in->wanted->first_seq)
		change_print(&in->printer, version->publication.topic, in->writer, version->type,
			     &sample);
	return !ferror(stdout);
}

/* Damage is reported and passed over. */
static void print_origin(struct inspector *in)
{
	static const char sql[] =
		"SELECT shelf, id FROM samples WHERE id BETWEEN ? AND ? AND +place = ? AND writer = ? ORDER BY seq";
	const struct origin *o = in->origin;
	struct database *d = &in->d;
	sqlite3_stmt *s = blocks_from(d, o, in->wanted->first_seq);

	for (struct block b;
	     !ferror(stdout) && blocks_next(d, s, &b) && b.first_seq <= in->wanted->last_seq;)
		if (!blocks_decode(d, s, &b, print_row, in))
			damage_report(d);
	sqlite3_reset(s);
	s = sql_bind_id(STATEMENT(d, sql, o->first_value_id, o->last_id, o->place), 4, &o->guid);
	while (o->first_value_id && sql_next(d, s)) {
		const int64_t id = sqlite3_column_int64(s, 1);

		if (!database_visit(d, sqlite3_column_int64(s, 0), id - 1, id, print_row, in))
			damage_report(d);
	}
}

/* ---- the selection ---- */

static void on_origin(void *inspector, const struct origin *o)
{
	struct inspector *in = inspector;
	const struct inspection *w = in->wanted;
	const struct apus_guid named =
		w->stream ? apus_stream_guid(in->version->publication.topic, w->stream) : o->guid;

	guid_to_text(&o->guid, in->writer);
	if (!same_guid(&named, &o->guid) || (w->writer && strcasecmp(w->writer, in->writer) != 0))
		return;
	in->origin = o;
	in->origin_count++;
	in->show(in);
}

static void complete_types(struct inspector *in)
{
	for (struct topic_version *s = in->d.versions; s; s = s->next) {
		const bool is_unconverted = database_is_unconverted(&in->d, s);

		s->type = s->type ? s->type
				  : catalog_from_files(in->catalog, s->publication.type_name);
		if (is_unconverted && publication_differs_in_fast_dds(&s->publication, s->type)) {
			complain("warning: " PUBLICATION_UNCONVERTED, shown(s->publication.topic));
			s->type = NULL;
			continue;
		}
		s->type = s->type ? s->type : apus_type_builtin(s->publication.type_name);
	}
}

static int inspect(const char *path, struct inspector *in)
{
	const struct inspection *w = in->wanted;
	int rc = database_inspect(&in->d, path, in->catalog) ? EXIT_DONE : EXIT_FAILED;

	complete_types(in);
	for (in->version = in->d.versions; in->version; in->version = in->version->next)
		if (in->version->id == in->version->place &&
		    topics_select(w->topics, in->version->publication.topic,
				  in->version->publication.topic))
			database_visit_origins(&in->d, in->version, 0, on_origin, in);
	if (in->d.failed || in->d.damages)
		rc = EXIT_FAILED;
	if (rc == EXIT_DONE && !in->origin_count && (w->topics->count || w->stream || w->writer))
		rc = complain(
			"%s has no such topic, stream or writer; --list alone shows what it has",
			path);
	if (rc == EXIT_DONE && !topics_check(w->topics, "", "the file has no such topic"))
		rc = EXIT_USAGE;
	if (fflush(stdout) != 0 || ferror(stdout))
		rc = errno == EPIPE
			     ? rc
			     : complain_failed("cannot write the output: %s", strerror(errno));
	change_printer_fini(&in->printer);
	database_close(&in->d);
	return rc;
}

int inspect_list(const char *path, struct catalog *catalog, const struct inspection *wanted)
{
	return inspect(path, &(struct inspector){
				     .catalog = catalog, .wanted = wanted, .show = list_origin});
}

int inspect_print(const char *path, struct catalog *catalog, const struct inspection *wanted)
{
	return inspect(path, &(struct inspector){
				     .catalog = catalog, .wanted = wanted, .show = print_origin});
}
