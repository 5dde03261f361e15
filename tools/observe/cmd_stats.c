/* SPDX-License-Identifier: Apache-2.0 */
/* `apus stats`: the counters of running participants and I/O daemons, once or over HTTP. */
#include <inttypes.h>

#include "tools/apus/commands.h"
#include "toolkit/common/guid.h"
#include "toolkit/common/display.h"
#include "toolkit/common/terminal.h"
#include "toolkit/json/emit.h"
#include "tools/observe/survey.h"

struct values {
	bool json, prometheus;
	const char *listen;
};

static void print_json(const struct subject *all, const struct subject *s,
		       const struct survey_row *r)
{
	const struct apus_stats_row *row = &r->row;
	const struct subject *peer = r->endpoint && row->kind != APUS_STATS_UDP_GROUP
					     ? survey_owner(all, &row->guid)
					     : NULL;
	char guid[GUID_TEXT_BYTES];

	emit_begin(stdout);
	emit_text("kind", row_kind(row));
	emit_text("guid", guid_to_text(&row->guid, guid));
	emit_text(row_is_head(row) ? "name" : "topic", row->topic);
	emit_uint("pid", s->pid);
	emit_text("process", s->process);
	if (peer) {
		emit_uint("peer_pid", peer->pid);
		emit_text("peer_process", peer->process);
	}
	emit_uint("matched", row->matched);
	emit_text("problem", row_problem(s, row));
	emit_real("age", s->age, 3);
	emit_object("counters");
	for (uint32_t i = 0; i < row->stat_count; i++)
		emit_uint(row->stats[i].name, row->stats[i].value);
	emit_end();
}

static void print_text(const struct subject *all, const struct subject *s,
		       const struct survey_row *r)
{
	const struct apus_stats_row *row = &r->row;
	const char *problem = row_problem(s, row);
	char guid[GUID_TEXT_BYTES];

	if (row->kind == APUS_STATS_RELAY)
		printf("%s %s serves %u queues", row_kind(row), shown(row->topic), row->matched);
	else if (row->kind == APUS_STATS_UDP_PORT)
		printf("udp %s has %u groups", shown(row->topic), row->matched);
	else if (row->kind == APUS_STATS_UDP_GROUP)
		printf("group %s%s%s", shown(row->topic), *problem ? ", " : "", problem);
	else
		printf("%s %s %s matched %u%s%s", row_kind(row), guid_to_text(&row->guid, guid),
		       shown(row->topic), row->matched, *problem ? ", " : "", problem);
	s = r->endpoint ? survey_owner(all, &row->guid) : s;
	if (s && row->kind != APUS_STATS_UDP_GROUP && (r->endpoint || row_is_head(row))) {
		fputs(", process", stdout);
		print_process(s);
	}
	putchar('\n');
	if (s && row_is_head(row))
		printf("  updated %.1f s ago\n", s->age);
	for (uint32_t i = 0; i < row->stat_count; i++)
		if (row->stats[i].value)
			printf("  %-32s %" PRIu64 "\n", shown(row->stats[i].name),
			       row->stats[i].value);
}

static int print_once(const struct values *v, const struct survey_scope *scope)
{
	struct subject *all;
	int rc = survey_take(scope, &all);

	if (rc == EXIT_DONE && !all)
		complain("this user runs no participant on this host");
	for (const struct subject *s = all; s; s = s->next) {
		warn_if_old(stderr, s);
		for (const struct survey_row *r = s->rows; r && !v->prometheus; r = r->next)
			(v->json ? print_json : print_text)(all, s, r);
	}
	if (v->prometheus && !metrics_print(stdout, all))
		rc = complain_failed("no memory");
	survey_free(all);
	return rc;
}

static int run(const struct command *command, int argc, char **argv)
{
	static struct values v;
	struct survey_scope scope;
	int words, rc = options_parse(command, argc, argv, &v, &words);

	if (rc != EXIT_DONE)
		return rc < 0 ? EXIT_DONE : rc;
	if (v.json && (v.prometheus || v.listen))
		return complain("--json and --%s exclude each other",
				v.listen ? "listen" : "prometheus");
	rc = survey_scope_init(&scope, argv, words);
	if (rc != EXIT_DONE)
		return rc;
	scope.may_vanish = v.listen != NULL;
	return v.listen ? metrics_serve(v.listen, &scope) : print_once(&v, &scope);
}

static const struct option options[] = {
	{"json", NULL, "one JSON object a line", OPTION_FLAG, 0, offsetof(struct values, json)},
	{"prometheus", NULL, "the text format of Prometheus", OPTION_FLAG, 0,
	 offsetof(struct values, prometheus)},
	{"listen", "ADDRESS:PORT", "serve that format over HTTP, at /metrics", OPTION_TEXT, 0,
	 offsetof(struct values, listen)},
};

const struct command cmd_stats = {
	"stats",
	"[FILE...] [--json | --prometheus | --listen ADDRESS:PORT]",
	"Print the counters of running participants once, or serve them to Prometheus.",
	"Without FILE, it finds the participants that this user runs on this host. FILE is what a\n"
	"participant's or an I/O daemon's setting stats.file names. If the participants set\n"
	"stats.directory, give the same value in APUS_STATS_DIRECTORY.\n",
	options,
	sizeof(options) / sizeof(options[0]),
	run,
};
