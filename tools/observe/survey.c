/* SPDX-License-Identifier: Apache-2.0 */
/* One look at the counters of participants; see survey.h. */
#include "tools/observe/survey.h"

#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <apus/log.h>

#include "toolkit/common/display.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"

/* The first 12 bytes of a GUID name its participant. */
#define PREFIX_BYTES 12
/* The counter files of the packaged services, which have their own user and their own /tmp. */
#define SERVICE_FILES "/run/apus-*/stats"
/* Each thread holds up to two descriptors. */
#define THREADS_MAX 256
#define STACK_BYTES (256 << 10)

/* Reads one subject on a thread of its own, so that all stalled subjects share one time-out. */
struct collector {
	struct subject *subject;
	int64_t timeout_ns;
	pthread_t thread;
	bool has_thread;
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
	if (row->kind == APUS_STATS_MATCHED_READER || row->kind == APUS_STATS_MATCHED_WRITER ||
	    row->kind == APUS_STATS_UDP_GROUP)
		copy->endpoint = c->endpoint;
	else
		c->endpoint = copy;
	*c->row_end = copy;
	c->row_end = &copy->next;
	return true;
}

static void name_process(struct subject *s)
{
	char name[64];
	FILE *comm;

	snprintf(name, sizeof(name), "/proc/%u/comm", s->pid);
	comm = fopen(name, "re");
	if (comm && fgets(s->process, sizeof(s->process), comm))
		s->process[strcspn(s->process, "\n")] = '\0';
	if (comm)
		fclose(comm);
}

static void *collect(void *user)
{
	struct collector *c = user;
	struct subject *s = c->subject;
	struct apus_stats *stats;
	int rc = c->timeout_ns ? apus_stats_open_within(s->path, c->timeout_ns, &stats)
			       : apus_stats_open(s->path, &stats);

	if (rc == 0) {
		s->pid = apus_stats_pid(stats);
		s->stale = apus_stats_is_stale(stats);
		s->time_ns = apus_stats_time_ns(stats);
		s->age = session_now_ns() > s->time_ns
				 ? (double)(session_now_ns() - s->time_ns) / 1e9
				 : 0;
		rc = apus_stats_visit(stats, copy_row, c);
		apus_stats_close(stats);
	}
	/* APUS_EAGAIN: the process has stopped in the middle of an update of its file. */
	s->mute = rc == APUS_ETIMEDOUT || (rc == APUS_EAGAIN && !s->stale);
	s->error = c->failed ? APUS_ENOMEM : rc < 0 && !s->mute ? rc : 0;
	if (!s->stale) /* the id of an ended process may belong to another by now */
		name_process(s);
	return NULL;
}

static void finish(struct collector *c)
{
	if (c->has_thread)
		pthread_join(c->thread, NULL);
}

static void collect_all(struct subject *subjects, int64_t timeout_ns)
{
	struct collector collectors[THREADS_MAX] = {0};
	pthread_attr_t attributes;
	size_t count = 0;

	pthread_attr_init(&attributes);
	pthread_attr_setstacksize(&attributes, STACK_BYTES);
	for (struct subject *s = subjects; s; s = s->next) {
		struct collector *c = &collectors[count++ % THREADS_MAX];

		finish(c);
		*c = (struct collector){s, timeout_ns, .row_end = &s->rows};
		c->has_thread = pthread_create(&c->thread, &attributes, collect, c) == 0;
		if (!c->has_thread)
			collect(c);
	}
	for (size_t i = 0; i < THREADS_MAX; i++)
		finish(&collectors[i]);
	pthread_attr_destroy(&attributes);
}

/* ---- finding ---- */

struct listing {
	struct subject **end;
	bool failed;
};

static bool add_subject(const char *path, uint32_t pid, void *user)
{
	struct subject *s = calloc(1, sizeof(*s));
	struct listing *l = user;

	if (s) {
		*s = (struct subject){.path = strdup(path), .pid = pid};
		*l->end = s;
		l->end = &s->next;
	}
	l->failed |= !s || !s->path;
	return !l->failed;
}

/* Returns 0 or an APUS_E… code. */
static int list_subjects(const struct survey_scope *scope, struct subject **subjects_out)
{
	struct listing l = {subjects_out};
	glob_t services;
	int rc = 0;

	for (int i = 0; i < scope->path_count; i++)
		add_subject(scope->paths[i], 0, &l);
	if (scope->path_count == 0)
		rc = apus_stats_find(scope->directory, add_subject, &l);
	if (scope->path_count == 0 && !scope->directory &&
	    glob(SERVICE_FILES, 0, NULL, &services) == 0) {
		for (size_t i = 0; i < services.gl_pathc; i++)
			add_subject(services.gl_pathv[i], 0, &l);
		globfree(&services);
	}
	return l.failed ? APUS_ENOMEM : rc < 0 ? rc : 0;
}

/* A service that runs by hand is found through both its socket and its file. */
static bool is_duplicate(const struct subject *all, const struct subject *s)
{
	return s->rows && s->rows->row.kind == APUS_STATS_PARTICIPANT &&
	       survey_owner(all, &s->rows->row.guid) != s;
}

int survey_take(const struct survey_scope *scope, struct subject **subjects_out)
{
	const bool named = scope->path_count > 0;
	int rc, missing = 0;

	*subjects_out = NULL;
	rc = list_subjects(scope, subjects_out);
	if (rc != 0)
		return complain_failed("cannot look for participants: %s", apus_last_error(rc));
	collect_all(*subjects_out, scope->timeout_ns);
	for (struct subject **link = subjects_out, *s; (s = *link);) {
		rc = s->error;
		if (rc == 0 && (named || !is_duplicate(*subjects_out, s))) {
			link = &s->next;
			continue;
		}
		/* A participant that ends removes its file, and the others go on. */
		if (rc == APUS_ENOMEM || (named && !(rc == APUS_ENOENT && scope->may_vanish &&
						     ++missing < scope->path_count)))
			return complain_failed("%s: %s", s->path,
					       rc == APUS_EENCODING
						       ? "not a counter file of this version"
					       : rc == APUS_EAGAIN ? "it has no complete update"
								   : apus_strerror(rc));
		*link = s->next;
		s->next = NULL;
		survey_free(s);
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

static bool is_denied(const char *path)
{
	return access(path, R_OK) != 0 && errno == EACCES;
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
	if (!scope->directory &&
	    (is_denied("/run/apus-store/stats") || is_denied("/run/apus-worker/stats")))
		note("only root and the user apus see the services of Apus");
	return EXIT_DONE;
}

/* ---- looking ---- */

const char *row_kind(const struct apus_stats_row *row)
{
	static const char *const kinds[] = {"participant",    "writer", "reader", "matched_reader",
					    "matched_writer", "worker", "udp",    "group"};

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

const struct apus_stat *row_find(const struct apus_stats_row *row, const char *name)
{
	for (uint32_t i = 0; i < row->stat_count; i++)
		if (strcmp(row->stats[i].name, name) == 0)
			return &row->stats[i];
	return NULL;
}

uint64_t row_value(const struct apus_stats_row *row, const char *name)
{
	const struct apus_stat *stat = row_find(row, name);

	return stat ? stat->value : 0;
}

const struct subject *survey_owner(const struct subject *s, const struct apus_guid *guid)
{
	while (s && !(s->rows && memcmp(&s->rows->row.guid, guid, PREFIX_BYTES) == 0))
		s = s->next;
	return s;
}

bool survey_prefix_of(const char *name, struct apus_guid *guid_out)
{
	const size_t digits = (size_t)2 * PREFIX_BYTES;

	*guid_out = (struct apus_guid){};
	if (strspn(name, "0123456789abcdef") != digits || name[digits])
		return false;
	for (size_t i = 0; i < PREFIX_BYTES; i++)
		guid_out->bytes[i] =
			(uint8_t)strtoul((char[]){name[2 * i], name[2 * i + 1], 0}, NULL, 16);
	return true;
}

const struct subject *survey_participant(const struct subject *s, const struct apus_guid *guid)
{
	const struct subject *owner = survey_owner(s, guid);
	struct apus_guid named;

	/* The name of a participant's socket is PID-PREFIX. */
	for (; s && !owner; s = s->next)
		if (s->mute && strrchr(s->path, '-') &&
		    survey_prefix_of(strrchr(s->path, '-') + 1, &named) &&
		    memcmp(&named, guid, PREFIX_BYTES) == 0)
			owner = s;
	return owner;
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
