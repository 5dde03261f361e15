/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `apus shm ls` and `apus shm gc`: what the processes of this host share memory for, and what dead ones have left.
 * The sockets of shm.directory name the participants, and their counters tell the rest. Names and topics are text of
 * others: nothing of it reaches a terminal unchecked.
 */
#include <errno.h>
#include <inttypes.h>
#include <grp.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <apus/participant.h>

#include "tools/apus/commands.h"
#include "tools/observe/survey.h"
#include "toolkit/common/guid.h"
#include "toolkit/json/emit.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"

struct values {
	struct session_options session;
	const char *directory, *stats_directory;
	struct subject *subjects;
	bool json, dry_run, has_removed;
	int64_t timeout_ns;
};

enum state { ALIVE, SILENT, FOREIGN, DEAD };
enum kind { PROCESS, POOL, LENT, BORROWED, NETWORK };

/* One line of the listing. The process of a match is that of its other side. */
struct line {
	enum kind kind;
	enum state state;
	const char *name; /* of a process's socket; otherwise the topic */
	uint32_t pid;
	struct apus_guid writer, reader;
	uint64_t bytes;
	uint32_t slot_bytes, slots, slots_used, waiting;
	int reason; /* enum apus_shm_reason */
};

static const char *const states[] = {"alive", "silent", "foreign", "dead"};
static const char *const kinds[] = {"process", "pool", "lent", "borrowed", "network"};
static const enum ink state_inks[] = {INK_GOOD, INK_BAD, INK_BAD, INK_DIM};

/* ---- words ----------------------------------------------------------------------------------------- */

static void print_bytes(uint64_t bytes)
{
	if (bytes >= 1u << 20)
		printf("%.1f MiB", (double)bytes / (1 << 20));
	else if (bytes >= 1024)
		printf("%.1f KiB", (double)bytes / 1024);
	else
		printf("%" PRIu64 " B", bytes);
}

/* Name of the program of a process, "" if it is gone. */
static const char *program_of(uint32_t pid, char *text_out, size_t text_bytes)
{
	char path[64];
	FILE *file;

	snprintf(path, sizeof(path), "/proc/%u/comm", pid);
	*text_out = '\0';
	file = pid ? fopen(path, "r") : NULL;
	if (file) {
		if (fgets(text_out, (int)text_bytes, file))
			text_out[strcspn(text_out, "\n")] = '\0';
		fclose(file);
	}
	return text_out;
}

static void print_pid(uint32_t pid)
{
	char program[32];

	if (pid == 0)
		return;
	printf("pid %u", pid);
	if (*program_of(pid, program, sizeof(program))) {
		fputs(" (", stdout);
		print_escaped(stdout, program);
		fputs(")", stdout);
	}
}

static void print_guid(const char *before, const struct apus_guid *guid)
{
	char text[GUID_TEXT_BYTES];

	printf("%s%s", before, guid_to_text(guid, text));
}

static void print_topic(const char *topic)
{
	fputs(ink(stdout, INK_NAME), stdout);
	print_escaped(stdout, topic);
	fputs(ink(stdout, INK_NONE), stdout);
}

/* ---- apus shm ls ----------------------------------------------------------------------------------- */

static void print_head(const struct line *row)
{
	fputs(ink(stdout, INK_STRONG), stdout);
	print_escaped(stdout, row->name);
	printf("%s  ", ink(stdout, INK_NONE));
	if (row->state != DEAD && row->pid) {
		print_pid(row->pid);
		fputs("  ", stdout);
	}
	printf("%s%s%s", ink(stdout, state_inks[row->state]), states[row->state],
	       ink(stdout, INK_NONE));
	if (row->state == ALIVE && row->bytes) {
		fputs("  shares ", stdout);
		print_bytes(row->bytes);
	}
	putchar('\n');
}

static void print_text(const struct line *row)
{
	switch (row->kind) {
	case PROCESS: print_head(row); return;
	case POOL:
		print_guid("  writer ", &row->writer);
		fputs("  ", stdout);
		print_topic(row->name);
		printf("  %u of %u slots of %u bytes in use, ", row->slots_used, row->slots,
		       row->slot_bytes);
		print_bytes(row->bytes);
		putchar('\n');
		return;
	case LENT:
		print_guid("    to ", &row->reader);
		fputs("  ", stdout);
		print_pid(row->pid);
		printf("  has %u of %u slots, %u waiting, ring ", row->slots_used, row->slots,
		       row->waiting);
		print_bytes(row->bytes);
		putchar('\n');
		return;
	case NETWORK:
		print_guid("  by the network: writer ", &row->writer);
		fputs("  ", stdout);
		print_topic(row->name);
		print_guid("  to ", &row->reader);
		printf(", because %s\n", apus_shm_reason_text(row->reason));
		return;
	default:
		print_guid("  reader ", &row->reader);
		fputs("  ", stdout);
		print_topic(row->name);
		print_guid("  from ", &row->writer);
		fputs("  ", stdout);
		print_pid(row->pid);
		putchar('\n');
		return;
	}
}

static void print_json(const struct line *row)
{
	char program[32], guid[GUID_TEXT_BYTES];

	emit_begin(stdout);
	emit_text("kind", kinds[row->kind]);
	emit_text("state", states[row->state]);
	emit_text(row->kind == PROCESS ? "name" : "topic", row->name);
	emit_uint("pid", row->pid);
	emit_text("program", program_of(row->pid, program, sizeof(program)));
	emit_uint("bytes", row->bytes);
	if (row->kind != PROCESS)
		emit_text("writer", guid_to_text(&row->writer, guid));
	if (row->kind >= LENT)
		emit_text("reader", guid_to_text(&row->reader, guid));
	if (row->kind == POOL || row->kind == LENT) {
		emit_uint("slots", row->slots);
		emit_uint("slots_used", row->slots_used);
	}
	if (row->kind == NETWORK)
		emit_text("why", apus_shm_reason_text(row->reason));
	if (row->kind == POOL)
		emit_uint("slot_bytes", row->slot_bytes);
	if (row->kind == LENT)
		emit_uint("waiting", row->waiting);
	emit_end();
}

/* A row without shared memory gives a line of the kind PROCESS. */
static struct line line_of(const struct values *v, const struct survey_row *r)
{
	const struct apus_stats_row *row = &r->row;
	const bool is_reader = row->kind == APUS_STATS_MATCHED_READER;
	const struct subject *peer;
	struct line l = {.name = row->topic, .writer = row->guid};

	if (!r->endpoint) {
		l.kind = row_find(row, "writer.shm_bytes") ? POOL : PROCESS;
		l.bytes = row_value(row, "writer.shm_bytes");
		l.slot_bytes = (uint32_t)row_value(row, "writer.shm_slot_bytes");
		l.slots = (uint32_t)row_value(row, "writer.shm_slots");
		l.slots_used = (uint32_t)row_value(row, "writer.shm_slots_used");
		return l;
	}
	l.writer = is_reader ? r->endpoint->row.guid : row->guid;
	l.reader = is_reader ? row->guid : r->endpoint->row.guid;
	l.reason = (int)row_value(row, "match.shm_fallback");
	l.bytes = row_value(row, "match.shm_bytes");
	l.kind = l.reason ? NETWORK : !l.bytes ? PROCESS : is_reader ? LENT : BORROWED;
	l.slots = (uint32_t)row_value(row, "match.shm_slots");
	l.slots_used = (uint32_t)row_value(row, "match.shm_slots_used");
	l.waiting = (uint32_t)row_value(row, "match.shm_waiting");
	peer = l.bytes ? survey_participant(v->subjects, &row->guid) : NULL;
	l.pid = peer ? peer->pid : 0;
	return l;
}

static const struct subject *subject_of(const struct values *v, const char *name)
{
	struct apus_guid guid;

	return survey_prefix_of(name, &guid) ? survey_participant(v->subjects, &guid) : NULL;
}

static void print_participant(void *user, const char *name, bool is_alive)
{
	const struct values *v = user;
	void (*print)(const struct line *) = v->json ? print_json : print_text;
	const struct subject *s = is_alive ? subject_of(v, name) : NULL;
	const struct survey_row *rows = s ? s->rows : NULL;
	struct line head = {PROCESS, is_alive ? FOREIGN : DEAD, name, s ? s->pid : 0};

	if (s && s->mute)
		head.state = SILENT;
	else if (rows && row_find(&rows->row, "shm.match_ends"))
		head.state = ALIVE;
	for (const struct survey_row *r = rows; r; r = r->next)
		if (r->row.kind != APUS_STATS_MATCHED_WRITER)
			head.bytes += row_value(&r->row, r->endpoint ? "match.shm_bytes"
								     : "writer.shm_bytes");
	print(&head);
	for (int is_network = 0; is_network < 2; is_network++)
		for (const struct survey_row *r = rows; r; r = r->next) {
			const struct line l = line_of(v, r);

			if (l.kind != PROCESS && (l.kind == NETWORK) == is_network)
				print(&l);
		}
}

/* ---- apus shm gc ----------------------------------------------------------------------------------- */

static void print_removed(void *user, const char *name, bool is_alive)
{
	struct values *v = user;

	if (is_alive)
		return;
	v->has_removed = true;
	if (!v->json) {
		fputs(v->dry_run ? "would remove " : "removed ", stdout);
		print_escaped(stdout, name);
		putchar('\n');
	} else {
		emit_begin(stdout);
		emit_text("name", name);
		emit_bool("removed", !v->dry_run);
		emit_end();
	}
}

/* ---- both ------------------------------------------------------------------------------------------ */

static int failure(const struct values *v, const char *path, int rc)
{
	const char *why = apus_strerror(rc);

	switch (rc) {
	case APUS_EPERM:
		why = "must be a directory of yours alone, not a link (chmod 700), or of your group (770)";
		break;
	case APUS_EIO: why = "is not there, and cannot be made"; break;
	case APUS_ELIMIT: why = "its path is too long"; break;
	default: break;
	}
	return complain_failed("%s: %s", *path ? path : v->directory, why);
}

static int list(struct values *v)
{
	const struct survey_scope scope = {.directory = v->stats_directory,
					   .timeout_ns = v->timeout_ns};
	char path[108] = "";
	int count, rc = survey_take(&scope, &v->subjects);

	count = rc ? 0
		   : apus_stats_sweep_shm(v->directory, false, print_participant, v, path,
					  sizeof(path));
	survey_free(v->subjects);
	if (count < 0)
		return failure(v, path, count);
	if (rc == EXIT_DONE && count == 0 && !v->json)
		printf("nobody in %s (participants with shm=off are not there; --directory looks elsewhere)\n",
		       path);
	return rc;
}

static int clean(struct values *v)
{
	char path[108] = "";
	int rc = apus_stats_sweep_shm(v->directory, !v->dry_run, print_removed, v, path,
				      sizeof(path));

	if (rc < 0)
		return failure(v, path, rc);
	if (!v->has_removed && !v->json)
		note("nothing to remove");
	return EXIT_DONE;
}

/* --directory, else the setting, else NULL for the user's. */
static int choose_directory(struct values *v)
{
	static char configured[PATH_MAX], stats[PATH_MAX];
	char group[1024] = "";
	struct apus_config *config;
	int rc = session_configure(&v->session, NULL, &config);

	if (rc != EXIT_DONE)
		return rc;
	apus_config_get(config, "shm.directory", configured, sizeof(configured));
	apus_config_get(config, "shm.group", group, sizeof(group));
	apus_config_get(config, "stats.directory", stats, sizeof(stats));
	v->stats_directory = *stats ? stats : NULL;
	apus_config_destroy(config);
	if (!*configured && *group) {
		const struct group *entry = getgrnam(group);

		if (entry)
			snprintf(group, sizeof(group), "%u", (unsigned)entry->gr_gid);
		snprintf(configured, sizeof(configured), "/tmp/apus-group-%s", group);
	}
	if (!v->directory && *configured)
		v->directory = configured;
	return EXIT_DONE;
}

static int run(const struct command *command, int argc, char **argv)
{
	static struct values v = {.timeout_ns = INT64_C(500000000)};
	int words, rc;

	session_options_default(&v.session);
	rc = options_parse(command, argc, argv, &v, &words);
	if (rc != EXIT_DONE)
		return rc < 0 ? EXIT_DONE : rc;
	if (words != 1 || (strcmp(argv[0], "ls") != 0 && strcmp(argv[0], "gc") != 0))
		return complain("say what: `apus shm ls` or `apus shm gc`");
	if (v.timeout_ns < 1 || v.timeout_ns > INT64_C(60000000000))
		return complain("--timeout takes more than 0 and up to 60 seconds");
	/* The library would make it, and nobody would be there. */
	if (v.directory && access(v.directory, F_OK) != 0 && errno == ENOENT)
		return complain_failed("'%s' is not there", v.directory);
	rc = choose_directory(&v);
	if (rc != EXIT_DONE)
		return rc;
	if (strcmp(argv[0], "gc") == 0)
		return clean(&v);
	if (v.dry_run)
		return complain("--dry-run is for `apus shm gc`");
	return list(&v);
}

static const struct option options[] = {
	SETTING_OPTIONS(struct values),
	{"directory", "PATH", "where to look (default: setting shm.directory, else the user's)",
	 OPTION_TEXT, 0, offsetof(struct values, directory), 0, 0},
	{"timeout", "SECONDS", "how long to wait for an answer (default 0.5)", OPTION_SECONDS, 0,
	 offsetof(struct values, timeout_ns), 1, INT64_C(60000000000)},
	{"dry-run", NULL, "gc: say what would be removed, and remove nothing", OPTION_FLAG, 0,
	 offsetof(struct values, dry_run), 0, 0},
	{"json", NULL, "one JSON object a line", OPTION_FLAG, 0, offsetof(struct values, json), 0,
	 0},
};

const struct command cmd_shm = {
	"shm",
	"ls|gc [--directory PATH] [--json] [--timeout SECONDS] [--dry-run]",
	"Show the use of shared memory on this host, and clean up after dead processes.",
	"ls shows this user's participants that share memory: the slots of each writer, the readers that\n"
	"hold them, and why a match uses the network instead. A participant is:\n"
	"  alive    it has answered\n"
	"  silent   it has not answered in time; its process may be stopped\n"
	"  foreign  it has another user, stats.directory or release, has stats.socket = off, or is not Apus\n"
	"  dead     its process was killed; gc removes the socket\n"
	"The kernel frees the memory itself when the last process unmaps it.\n",
	options,
	sizeof(options) / sizeof(options[0]),
	run,
};
