/* SPDX-License-Identifier: Apache-2.0 */
/* `apus info`: summarises a recording, or prints its changes as JSON lines. */
#include <inttypes.h>
#include <time.h>

#include "tools/apus/commands.h"
#include "toolkit/common/display.h"
#include "toolkit/common/terminal.h"
#include "toolkit/json/emit.h"
#include "toolkit/capture/change_json.h"
#include "toolkit/mcap/codec.h"
#include "toolkit/recording/layout.h"
#include "tools/replay/selection.h"

#define NS_PER_SEC 1000000000

struct values {
	struct selection selection;
	struct catalog catalog;
	bool json, samples, quick;
};

#define FLAG(name, help, field) \
	OPTION_ROW(name, NULL, help, OPTION_FLAG, 0, offsetof(struct values, field), 0, 0)

static const struct option options[] = {
	FLAG("samples", "print each sample as one JSON object a line, and no summary", samples),
	FLAG("json", "print the summary as JSON", json),
	FLAG("quick", "trust the index; do not read and check the samples", quick),
	SELECTION_OPTIONS(struct values),
	CATALOG_OPTIONS(struct values),
	CATALOG_ROS_OPTION(struct values),
};

/* A selected track. */
struct row {
	struct apus_filter *filter;
	uint64_t samples, events, bytes;
};

/* ---- samples ---- */

static void read_changes(const struct values *v, struct recording *r)
{
	struct change_printer printer = {0};
	struct apus_raw_sample s;
	const struct track *t;

	recording_rewind(r, v->selection.start_ns, v->selection.end_ns);
	while ((t = recording_next(r, &s)) && !(v->samples && ferror(stdout))) {
		struct row *row = t->user;

		if (s.kind == KIND_WRITER_ENDED || !selection_passes(row->filter, &s))
			continue;
		*(s.kind == APUS_ALIVE ? &row->samples : &row->events) += 1;
		row->bytes += s.payload_bytes;
		if (v->samples)
			change_print(&printer, t->name, t->writer,
				     strcmp(t->encoding, "cdr") == 0 ? t->type : NULL, &s);
	}
	change_printer_fini(&printer);
}

/* ---- the summary ---- */

static const char *compression_of(const struct mcap_contents *c)
{
	if (c->compressions & 1 << MCAP_COMPRESSIONS)
		return "unknown";
	if (c->compressions & 1 << MCAP_ZSTD)
		return "zstd";
	return c->compressions & 1 << MCAP_LZ4 ? "lz4" : "none";
}

static bool same_topic(const struct track *a, const struct track *b)
{
	return b->user && strcmp(a->name, b->name) == 0 &&
	       strcmp(a->publication.type_name, b->publication.type_name) == 0;
}

/* Adds up the tracks of a topic. Returns false unless `t` is the first of them. */
static bool sum_topic(const struct recording *r, const struct track *t, struct row *sum_out)
{
	*sum_out = (struct row){0};
	for (const struct track *other = r->tracks; other != t; other = other->next)
		if (same_topic(t, other))
			return false;
	for (const struct track *other = t; other; other = other->next) {
		const struct row *row = other->user;

		if (!same_topic(t, other))
			continue;
		sum_out->samples += row->samples;
		sum_out->events += row->events;
		sum_out->bytes += row->bytes;
	}
	return t->user != NULL;
}

static void print_topic(const struct values *v, const struct track *t, const struct row *sum)
{
	char qos[QOS_PARTITION_BYTES_MAX];

	printf("\n%s%s%s: %" PRIu64 " samples", ink(stdout, INK_NAME), shown(t->name),
	       ink(stdout, INK_NONE), sum->samples);
	if (sum->events)
		printf(", %" PRIu64 " disposes and unregisters", sum->events);
	if (!v->quick)
		printf(", %s", shown_bytes(sum->bytes));
	printf("\n  type %s, %s, %s%s\n",
	       shown(t->is_ros ? t->schema_name : t->publication.type_name), shown(t->encoding),
	       *t->schema_encoding ? "schema in " : "no schema", shown(t->schema_encoding));
	for (const struct track *w = t; w; w = w->next) {
		if (!same_topic(t, w))
			continue;
		qos_to_words(&w->publication.qos, true, qos, sizeof(qos));
		printf("  writer %s%s%s\n", shown(w->writer), *w->writer ? " " : "", shown(qos));
	}
}

static void print_text(const struct values *v, const struct recording *r)
{
	time_t seconds = (time_t)(r->start_ns / NS_PER_SEC);
	char start[64] = "?";
	struct row sum;
	struct tm tm;

	for (size_t i = 0; i < r->part_count; i++) {
		const struct recording_part *p = r->parts[i];

		printf("%s: %s, %" PRIu64 " chunk%s, compression %s, %s, written by %s\n",
		       shown(p->path), shown_bytes(p->contents.file_bytes), p->contents.chunk_count,
		       p->contents.chunk_count == 1 ? "" : "s", compression_of(&p->contents),
		       p->contents.indexed ? "indexed" : "no index",
		       shown(*p->library ? p->library : "an unnamed tool"));
	}
	if (gmtime_r(&seconds, &tm))
		strftime(start, sizeof(start), "%Y-%m-%d %H:%M:%S", &tm);
	if (r->end_ns > 0)
		printf("%.3f s from %s.%09" PRIu64 " UTC\n",
		       (double)(r->end_ns - r->start_ns) / NS_PER_SEC, start,
		       r->start_ns % NS_PER_SEC);
	for (const struct track *t = r->tracks; t; t = t->next)
		if (sum_topic(r, t, &sum))
			print_topic(v, t, &sum);
	if (!r->tracks)
		puts("no topics");
}

static void print_topic_json(const struct values *v, const struct track *t, const struct row *sum)
{
	char qos[QOS_PARTITION_BYTES_MAX];

	emit_object(NULL);
	emit_text("topic", t->name);
	emit_text("type", t->publication.type_name);
	emit_text("encoding", t->encoding);
	emit_text("schema", t->schema_encoding);
	emit_uint("samples", sum->samples);
	emit_uint("events", sum->events);
	if (!v->quick)
		emit_uint("bytes", sum->bytes);
	emit_array("writers");
	for (const struct track *w = t; w; w = w->next) {
		if (!same_topic(t, w))
			continue;
		qos_to_words(&w->publication.qos, true, qos, sizeof(qos));
		emit_object(NULL);
		emit_text("guid", w->writer);
		emit_text("qos", qos);
		emit_uint("samples", ((const struct row *)w->user)->samples);
		emit_close();
	}
	emit_close();
	emit_close();
}

static void print_json(const struct values *v, const struct recording *r)
{
	struct row sum;

	emit_begin(stdout);
	emit_uint("start_time", r->start_ns);
	emit_uint("end_time", r->end_ns);
	emit_uint("problems", r->problem_count);
	emit_array("files");
	for (size_t i = 0; i < r->part_count; i++) {
		const struct recording_part *p = r->parts[i];

		emit_object(NULL);
		emit_text("path", p->path);
		emit_text("profile", p->profile);
		emit_text("library", p->library);
		emit_text("compression", compression_of(&p->contents));
		emit_uint("bytes", p->contents.file_bytes);
		emit_uint("chunks", p->contents.chunk_count);
		emit_bool("indexed", p->contents.indexed);
		emit_close();
	}
	emit_close();
	emit_array("topics");
	for (const struct track *t = r->tracks; t; t = t->next)
		if (sum_topic(r, t, &sum))
			print_topic_json(v, t, &sum);
	emit_end();
}

/* ---- running ---- */

static int select_tracks(const struct values *v, struct recording *r)
{
	for (struct track *t = r->tracks; t; t = t->next) {
		struct row *row;

		if (!t->is_selected)
			continue;
		t->user = row = calloc(1, sizeof(*row));
		if (!row || !selection_open_filter(&v->selection, t, &row->filter))
			return complain_failed("no memory");
		if (v->quick)
			*row = (struct row){NULL, t->sample_count, t->event_count};
	}
	return EXIT_DONE;
}

static int run(const struct command *command, int argc, char **argv)
{
	static struct values v = {.selection.end_ns = APUS_INFINITE_NS};
	const struct selection *s = &v.selection;
	struct recording r;
	int word_count, rc = options_parse(command, argc, argv, &v, &word_count);

	if (rc != EXIT_DONE)
		return rc < 0 ? EXIT_DONE : rc;
	if (word_count == 0)
		return complain("a file is wanted: apus info %s", command->words);
	if (v.quick && (v.samples || s->filter || s->start_ns || s->end_ns != APUS_INFINITE_NS))
		return complain(
			"--quick reads no samples, so it excludes --samples, --filter, --start "
			"and --end");
	rc = recording_open(&r, (const char *const *)argv, (size_t)word_count, &v.catalog);
	if (rc == EXIT_DONE)
		rc = selection_apply(s, &r);
	if (rc == EXIT_DONE)
		rc = select_tracks(&v, &r);
	if (rc == EXIT_DONE && !v.quick)
		read_changes(&v, &r);
	if (rc == EXIT_DONE && !v.samples)
		(v.json ? print_json : print_text)(&v, &r);
	for (struct track *t = r.tracks; t; t = t->next) {
		if (t->user)
			apus_filter_close(((struct row *)t->user)->filter);
		free(t->user);
	}
	recording_close(&r);
	catalog_fini(&v.catalog);
	return rc;
}

const struct command cmd_info = {
	"info",
	"FILE... [OPTIONS]",
	"Summarise a recording, or print its samples.",
	"FILE is an MCAP file, the name of a split recording, a folder of files, or a ROS 2 bag or one\n"
	"of its files.\n"
	"With --samples: {\"topic\",\"writer\",\"seq\",\"source_time\",\"reception_time\",\"state\",\"data\"};\n"
	"times in nanoseconds since 1970, state one of alive, disposed, unregistered. A sample that\n"
	"cannot be decoded has \"payload\", in Base64, in place of \"data\".\n"
	"Of a truncated or damaged file, everything intact is shown, with a warning.\n",
	options,
	sizeof(options) / sizeof(options[0]),
	run,
};
