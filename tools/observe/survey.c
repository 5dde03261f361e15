/* SPDX-License-Identifier: Apache-2.0 */
/* One look at the counters of participants; see survey.h. */
#include "tools/observe/survey.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include <apus/log.h>

#include "tools/common/display.h"
#include "tools/common/session.h"
#include "tools/common/terminal.h"

/* The first 12 bytes of a GUID name its participant. */
#define PREFIX_BYTES 12

struct collector {
	struct subject **end;
	struct survey_row **row_end;
	const struct survey_row *endpoint;
	bool failed;
};

/* ---- collecting ---- */

/* A row is one allocation: the struct, its counters, then their names and the topic. */
static bool copy_row(const struct apus_stats_row *row, void *user)
{
	size_t bytes = row->stat_count * sizeof(struct apus_stat) + strlen(row->topic) + 1;
	struct collector *c = user;
	struct survey_row *copy;
	struct apus_stat *stats;
	char *text;

	for (uint32_t i = 0; i < row->stat_count; i++)
		bytes += strlen(row->stats[i].name) + 1;
	copy = calloc(1, sizeof(*copy) + bytes);
	c->failed |= !copy;
	if (!copy)
		return false;
	stats = (struct apus_stat *)(copy + 1);
	text = (char *)(stats + row->stat_count);
	copy->row = *row;
	copy->row.stats = stats;
	copy->row.topic = text;
	text = stpcpy(text, row->topic) + 1;
	for (uint32_t i = 0; i < row->stat_count; i++) {
		stats[i] = (struct apus_stat){text, row->stats[i].value};
		text = stpcpy(text, row->stats[i].name) + 1;
	}
	if (row->kind == APUS_STATS_MATCHED_READER || row->kind == APUS_STATS_MATCHED_WRITER)
		copy->endpoint = c->endpoint;
	else
		c->endpoint = copy;
	*c->row_end = copy;
	c->row_end = &copy->next;
	return true;
}

static struct subject *add_subject(struct collector *c, const char *path, uint32_t pid)
{
	struct subject *s = calloc(1, sizeof(*s));
	char name[64];
	FILE *comm;

	if (s)
		s->path = strdup(path);
	c->failed |= !s || !s->path;
	if (!s)
		return NULL;
	s->pid = pid;
	snprintf(name, sizeof(name), "/proc/%u/comm", pid);
	comm = fopen(name, "re");
	if (comm && fgets(s->process, sizeof(s->process), comm))
		s->process[strcspn(s->process, "\n")] = '\0';
	if (comm)
		fclose(comm);
	*c->end = s;
	c->end = &s->next;
	c->row_end = &s->rows;
	c->endpoint = NULL;
	return s;
}

/* Returns 0 or an APUS_E… code. */
static int collect(struct collector *c, const char *path)
{
	struct apus_stats *stats;
	struct subject *s;
	int rc = apus_stats_open(path, &stats);

	if (rc != 0)
		return rc;
	s = add_subject(c, path, apus_stats_pid(stats));
	if (s) {
		s->stale = apus_stats_is_stale(stats);
		s->time_ns = apus_stats_time_ns(stats);
		s->age = session_now_ns() > s->time_ns
				 ? (double)(session_now_ns() - s->time_ns) / 1e9
				 : 0;
		if (s->stale)
			s->process[0] = '\0'; /* its id may belong to another process by now */
		rc = apus_stats_visit(stats, copy_row, c);
	}
	apus_stats_close(stats);
	return c->failed ? APUS_ENOMEM : rc < 0 ? rc : 0;
}

/* A participant that ends meanwhile is left out. One that is stopped is listed without rows. */
static bool collect_found(const char *path, uint32_t pid, void *user)
{
	struct collector *c = user;
	int rc = collect(c, path);
	struct subject *s = rc == APUS_ETIMEDOUT ? add_subject(c, path, pid) : NULL;

	if (s)
		s->mute = true;
	return !c->failed;
}

int survey_take(const struct survey_scope *scope, struct subject **subjects_out)
{
	struct collector c = {.end = subjects_out};
	int rc, missing = 0;

	*subjects_out = NULL;
	if (scope->path_count == 0) {
		rc = apus_stats_find(scope->directory, collect_found, &c);
		if (rc < 0 || c.failed)
			return complain_failed("cannot look for participants: %s",
					       apus_last_error(c.failed ? APUS_ENOMEM : rc));
	}
	for (int i = 0; i < scope->path_count; i++) {
		rc = collect(&c, scope->paths[i]);
		/* A participant that ends removes its file, and the others go on. */
		if (rc == 0 ||
		    (rc == APUS_ENOENT && scope->may_vanish && ++missing < scope->path_count))
			continue;
		return complain_failed("%s: %s", scope->paths[i],
				       rc == APUS_EENCODING ? "not a counter file of this version"
				       : rc == APUS_EAGAIN  ? "it has no complete update"
							    : apus_strerror(rc));
	}
	return EXIT_DONE;
}

void survey_free(struct subject *s)
{
	for (struct subject *next; s; s = next) {
		next = s->next;
		for (struct survey_row *r = s->rows; r; r = s->rows) {
			s->rows = r->next;
			free(r);
		}
		free(s->path);
		free(s);
	}
}

int survey_scope_init(struct survey_scope *scope, char **paths, int path_count)
{
	static char directory[PATH_MAX];
	struct session_options options = {0};
	struct apus_config *config;
	int rc;

	*scope = (struct survey_scope){(const char *const *)paths, path_count};
	if (path_count > 0)
		return EXIT_DONE;
	session_options_default(&options);
	rc = session_configure(&options, NULL, &config);
	if (rc != EXIT_DONE)
		return rc;
	apus_config_get(config, "stats.directory", directory, sizeof(directory));
	apus_config_destroy(config);
	scope->directory = *directory ? directory : NULL;
	return EXIT_DONE;
}

/* ---- looking ---- */

const char *row_kind(const struct apus_stats_row *row)
{
	static const char *const kinds[] = {"participant",    "writer",         "reader",
					    "matched_reader", "matched_writer", "worker"};

	return kinds[row->kind];
}

bool row_is_head(const struct apus_stats_row *row)
{
	return row->kind == APUS_STATS_PARTICIPANT || row->kind == APUS_STATS_RELAY;
}

const char *row_problem(const struct subject *s, const struct apus_stats_row *row)
{
	if (!row_is_head(row) || (!s->stale && s->age < STALLED_SECONDS))
		return row->problem;
	return s->stale ? "stale" : "stalled";
}

uint64_t row_value(const struct apus_stats_row *row, const char *name)
{
	for (uint32_t i = 0; i < row->stat_count; i++)
		if (strcmp(row->stats[i].name, name) == 0)
			return row->stats[i].value;
	return 0;
}

const struct subject *survey_owner(const struct subject *s, const struct apus_guid *guid)
{
	while (s && !(s->rows && memcmp(&s->rows->row.guid, guid, PREFIX_BYTES) == 0))
		s = s->next;
	return s;
}

void print_process(const struct subject *s)
{
	if (s)
		printf(" %s[%u]", shown(s->process), s->pid);
}

void warn_if_old(FILE *to, const struct subject *s)
{
	if (s->mute)
		fprintf(to,
			"%s[%u]: stalled: the process does not answer; it is stopped or stuck\n",
			shown(s->process), s->pid);
	else if (s->stale)
		fprintf(to,
			"%s: stale: process %u ended without removing it; last update %.1f s ago\n",
			s->path, s->pid, s->age);
	else if (s->age >= STALLED_SECONDS)
		fprintf(to, "%s: stalled: process %u is stopped or stuck; last update %.1f s ago\n",
			s->path, s->pid, s->age);
}
