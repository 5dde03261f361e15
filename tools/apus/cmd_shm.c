/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `apus shm ls` and `apus shm gc`: what the processes of this host share memory for, and what dead ones have left.
 * Everybody is asked through the sockets of the user's directory; who does not answer is shown as silent. What is
 * told is text of others: nothing of it reaches a terminal unchecked.
 */
#include <errno.h>
#include <inttypes.h>
#include <grp.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <apus/host.h>
#include <apus/participant.h>

#include "tools/apus/commands.h"
#include "toolkit/common/guid.h"
#include "toolkit/json/emit.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"

struct values {
	struct session_options session;
	const char *directory;
	bool json, dry_run;
	int64_t timeout_ns;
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

static void print_process(uint32_t pid)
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

static void print_head(const struct apus_host_row *row)
{
	fputs(ink(stdout, INK_STRONG), stdout);
	print_escaped(stdout, row->name);
	printf("%s  ", ink(stdout, INK_NONE));
	if (row->state != APUS_HOST_DEAD && row->pid) {
		print_process(row->pid);
		fputs("  ", stdout);
	}
	printf("%s%s%s", ink(stdout, state_inks[row->state]), states[row->state],
	       ink(stdout, INK_NONE));
	if (row->state == APUS_HOST_ALIVE && row->bytes) {
		fputs("  shares ", stdout);
		print_bytes(row->bytes);
	}
	putchar('\n');
}

static bool print_text(const struct apus_host_row *row, void *user)
{
	(void)user;
	switch (row->kind) {
	case APUS_HOST_PROCESS: print_head(row); return true;
	case APUS_HOST_POOL:
		print_guid("  writer ", &row->writer);
		fputs("  ", stdout);
		print_topic(row->name);
		printf("  %u of %u slots of %u bytes in use, ", row->slots_used, row->slots,
		       row->slot_bytes);
		print_bytes(row->bytes);
		putchar('\n');
		return true;
	case APUS_HOST_LENT:
		print_guid("    to ", &row->reader);
		fputs("  ", stdout);
		print_process(row->pid);
		printf("%s  has %u of %u slots, %u waiting, ring ",
		       row->state == APUS_HOST_DEAD ? "  gone" : "", row->slots_used, row->slots,
		       row->waiting);
		print_bytes(row->bytes);
		putchar('\n');
		return true;
	case APUS_HOST_NETWORK:
		print_guid("  by the network: writer ", &row->writer);
		fputs("  ", stdout);
		print_topic(row->name);
		print_guid("  to ", &row->reader);
		printf(", because %s\n", apus_shm_reason_text(row->reason));
		return true;
	default:
		print_guid("  reader ", &row->reader);
		fputs("  ", stdout);
		print_topic(row->name);
		print_guid("  from ", &row->writer);
		fputs("  ", stdout);
		print_process(row->pid);
		puts(row->state == APUS_HOST_DEAD ? "  gone" : "");
		return true;
	}
}

static bool print_json(const struct apus_host_row *row, void *user)
{
	char program[32], guid[GUID_TEXT_BYTES];

	(void)user;
	emit_begin(stdout);
	emit_text("kind", kinds[row->kind]);
	emit_text("state", states[row->state]);
	emit_text(row->kind == APUS_HOST_PROCESS ? "name" : "topic", row->name);
	emit_uint("pid", row->pid);
	emit_text("program", program_of(row->pid, program, sizeof(program)));
	emit_uint("bytes", row->bytes);
	if (row->kind != APUS_HOST_PROCESS)
		emit_text("writer", guid_to_text(&row->writer, guid));
	if (row->kind >= APUS_HOST_LENT)
		emit_text("reader", guid_to_text(&row->reader, guid));
	if (row->kind == APUS_HOST_POOL || row->kind == APUS_HOST_LENT) {
		emit_uint("slots", row->slots);
		emit_uint("slots_used", row->slots_used);
	}
	if (row->kind == APUS_HOST_NETWORK)
		emit_text("why", apus_shm_reason_text(row->reason));
	if (row->kind == APUS_HOST_POOL)
		emit_uint("slot_bytes", row->slot_bytes);
	if (row->kind == APUS_HOST_LENT)
		emit_uint("waiting", row->waiting);
	emit_end();
	return true;
}

/* ---- apus shm gc ----------------------------------------------------------------------------------- */

static void print_removed(const char *name, void *user)
{
	const struct values *v = user;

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

static int failure(const struct values *v, int rc)
{
	char path[108] = "";
	const char *why = apus_strerror(rc);

	switch (apus_host_directory(v->directory, path, sizeof(path))) {
	case APUS_EPERM:
		why = "must be a directory of yours alone, not a link (chmod 700), or of your group (770)";
		break;
	case APUS_EIO: why = "is not there, and cannot be made"; break;
	case APUS_ELIMIT: why = "its path is too long"; break;
	default: break;
	}
	return complain_failed("%s: %s", *path ? path : v->directory, why);
}

static int list(const struct values *v)
{
	char path[108];
	int rc = apus_host_directory(v->directory, path, sizeof(path));

	if (rc != 0)
		return failure(v, rc);
	rc = apus_host_visit(v->directory, v->timeout_ns, v->json ? print_json : print_text, NULL);
	if (rc < 0)
		return failure(v, rc);
	if (rc == 0 && !v->json)
		printf("nobody in %s (participants with shm=off are not there; --directory looks elsewhere)\n",
		       path);
	return EXIT_DONE;
}

static int clean(struct values *v)
{
	int rc = apus_host_clean(v->directory, v->dry_run, print_removed, v);

	if (rc < 0)
		return failure(v, rc);
	if (rc == 0 && !v->json)
		note("nothing to remove");
	return EXIT_DONE;
}

/* --directory, else the setting, else NULL for the user's. */
static int choose_directory(struct values *v)
{
	static char configured[PATH_MAX];
	char group[1024] = "";
	struct apus_config *config;
	int rc = session_configure(&v->session, NULL, &config);

	if (rc != EXIT_DONE)
		return rc;
	apus_config_get(config, "shm.directory", configured, sizeof(configured));
	apus_config_get(config, "shm.group", group, sizeof(group));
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
	"  foreign  its socket belongs to another program or another release of Apus\n"
	"  dead     its process was killed; gc removes the socket\n"
	"The kernel frees the memory itself when the last process unmaps it.\n",
	options,
	sizeof(options) / sizeof(options[0]),
	run,
};
