/* SPDX-License-Identifier: Apache-2.0 */
/* `apus store`: the durability service for TRANSIENT and PERSISTENT topics. */
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "toolkit/common/display.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"
#include "toolkit/common/words.h"
#include "store/database/inspect.h"
#include "store/store.h"

#define DISPOSED_NS (86400000 * NS_PER_MS)
#define NOT_GIVEN   INT64_MIN
/* Each repair leaves a copy of the file, so a failing disk must not cause one after the other. */
#define REPAIR_PAUSE_NS (3600000 * NS_PER_MS)
/* With its indices, a file needs some room before it holds any sample. */
#define SIZE_MIN (UINT64_C(1) << 20)

struct values {
	struct session_options session;
	struct catalog catalog;
	const char *path, *max_sample, *max_size, *backup, *restore;
	int64_t depth;
	struct retention retention;
	struct inspection inspection;
	bool no_sync, check, list, print, repair, accept;
};

#define OPTION(name, argument, help, kind, field, min, max) \
	OPTION_ROW(name, argument, help, kind, 0, offsetof(struct values, field), min, max)

static const struct option options[] = {
	OPTION("db", "FILE", "the SQLite file; a missing one is created", OPTION_TEXT, path, 0, 0),
	OPTION("depth", "N", "samples kept of each instance (default: as the writer's history)",
	       OPTION_NUMBER, depth, 1, INT32_MAX),
	OPTION("max-sample", "SIZE", MAX_SAMPLE_HELP, OPTION_TEXT, max_sample, 0, 0),
	OPTION("max-age", "S",
	       "remove KEEP_ALL samples after S seconds; 0: at once (default: never)",
	       OPTION_SECONDS, retention.age_ns, 0, 0),
	OPTION("max-size", "SIZE",
	       "remove the oldest KEEP_ALL samples beyond this file size, 1M or more", OPTION_TEXT,
	       max_size, 0, 0),
	OPTION("keep-disposed", "S",
	       "remember a dispose for S seconds (default: a day, or the last 10,000)",
	       OPTION_SECONDS, retention.disposed_ns, 0, 0),
	OPTION("no-sync", NULL, "acknowledge before the disk has the samples", OPTION_FLAG, no_sync,
	       0, 0),
	OPTION("backup", "COPY", "copy the file, and check the copy", OPTION_TEXT, backup, 0, 0),
	OPTION("restore", "COPY", "replace the file by a backup, and keep the old one", OPTION_TEXT,
	       restore, 0, 0),
	OPTION("check", NULL, "verify the file's structure and all checksums", OPTION_FLAG, check,
	       0, 0),
	OPTION("repair", NULL, "rebuild the file from what is sound, and keep the old one",
	       OPTION_FLAG, repair, 0, 0),
	OPTION("accept-losses", NULL,
	       "no longer report lost KEEP_LAST values, the gap of a restore, or doubts",
	       OPTION_FLAG, accept, 0, 0),
	OPTION("list", NULL, "show what the file holds of each writer and stream", OPTION_FLAG,
	       list, 0, 0),
	OPTION("json", NULL, "with --list: one JSON object a line", OPTION_FLAG, inspection.as_json,
	       0, 0),
	OPTION("print", NULL, "print the stored samples, one JSON object a line", OPTION_FLAG,
	       print, 0, 0),
	OPTION("stream", "NAME", "list or print only this stream", OPTION_TEXT, inspection.stream,
	       0, 0),
	OPTION("writer", "GUID", "list or print only this writer or stream", OPTION_TEXT,
	       inspection.writer, 0, 0),
	OPTION("from", "N", "print from this sequence number on", OPTION_NUMBER,
	       inspection.first_seq, 1, INT64_MAX),
	OPTION("to", "N", "print up to this sequence number", OPTION_NUMBER, inspection.last_seq, 1,
	       INT64_MAX),
	CATALOG_OPTIONS(struct values),
	SESSION_OPTIONS(struct values),
};

struct service {
	struct topics topics;
	struct store store;
	struct values values;
	struct session session;
	struct watchdog watchdog;
	uint64_t damages; /* before the last repair */
};

static int64_t poll_and_log(struct store *store)
{
	const unsigned before = store->health.caught_up_peers;
	const int64_t due_ns = store_poll(store);
	const unsigned peers = store->health.caught_up_peers;

	if (peers > before)
		fprintf(stderr, "%s has caught up with %u other store%s\n", store->database.path,
			peers, peers == 1 ? "" : "s");
	return due_ns;
}

static int serve(struct service *s, uint32_t max_sample_bytes)
{
	struct store *store = &s->store;
	const int64_t count = database_count(&store->database);
	int rc;

	store->participant = s->session.participant;
	store->catalog = &s->values.catalog;
	store->depth = (uint32_t)s->values.depth;
	store->is_verbose = s->values.session.verbose;
	rc = store_start(store, max_sample_bytes, s->session.has_servers);
	if (rc != EXIT_DONE)
		return rc;
	if (watchdog_start(&s->watchdog, store) != EXIT_DONE) {
		store_stop(store);
		return EXIT_FAILED;
	}
	session_report(&s->session, &s->values.session);
	fprintf(stderr, "serving %s with %" PRId64 " sample%s\n", s->values.path, count,
		count == 1 ? "" : "s");
	while (!store->database.failed && !s->session.stopped)
		session_wait(&s->session, tap_fd(store->tap), poll_and_log(store));
	watchdog_stop(&s->watchdog);
	if (store->database.failed && !store->database.is_corrupt)
		complain("the store stops; its file holds what it has acknowledged");
	return store_stop(store);
}

/* The name of the file follows the USER_DATA that the settings give. */
static int join(struct service *s)
{
	char setting[APUS_PARTICIPANT_DATA_BYTES_MAX + 64] = "participant.user_data=";
	struct session_options session = s->values.session;
	struct option_list *settings = &session.settings;

	if (settings->count + 2 > OPTION_LIST_MAX)
		return complain("--set: too many settings; put them into a file for --config");
	apus_config_get(s->store.config, "participant.user_data", strchr(setting, 0),
			APUS_PARTICIPANT_DATA_BYTES_MAX + 1);
	store_file_tag(&s->store, strchr(setting, 0));
	settings->items[settings->count++] = setting;
	/* The deletion of one reader's feed must not delay the commits. */
	settings->items[settings->count++] = "writer.linger=0ns";
	return session_open(&s->session, &session, APUS_STORE_NAME);
}

/* Writers and other stores know a store by its participant's name, whatever a settings file says. */
static int fix_name(struct option_list *settings)
{
	static const char setting[] = "participant.name=" APUS_STORE_NAME;
	bool named = false;

	for (uint32_t i = 0; i < settings->count; i++) {
		if (strncmp(settings->items[i], setting, strlen("participant.name=")) != 0)
			continue;
		if (strncmp(settings->items[i], setting, strlen(setting)) != 0)
			return complain(
				"--set %s: a store's name must start with \"" APUS_STORE_NAME "\"",
				settings->items[i]);
		named = true;
	}
	if (!named && settings->count < OPTION_LIST_MAX)
		settings->items[settings->count++] = setting;
	return EXIT_DONE;
}

/* ---- running a store ---- */

static int open_and_serve(struct service *s, uint32_t max_sample_bytes)
{
	struct database *d = &s->store.database;
	int rc;

	if (!database_open(d, s->values.path, &s->values.catalog)) {
		d->is_corrupt = false; /* the call has tried a repair */
		return EXIT_FAILED;
	}
	d->damages += s->damages;
	d->retention = s->values.retention;
	database_make_room(d, wall_now_ns());
	if (d->removed_rows)
		fprintf(stderr,
			"--max-age or --max-size has removed %" PRId64 " sample%s from %s\n",
			d->removed_rows, d->removed_rows == 1 ? "" : "s", d->path);
	if (s->values.no_sync)
		database_skip_syncs(d);
	rc = d->failed ? EXIT_FAILED : join(s);
	if (rc == EXIT_DONE) {
		rc = serve(s, max_sample_bytes);
		session_close(&s->session);
	}
	database_finish(d);
	return d->failed ? EXIT_FAILED : rc;
}

/* After damage to its metadata, the store leaves the domain, rebuilds its file and joins again. */
static int run_store(struct service *s, struct apus_config *config, uint32_t max_sample_bytes)
{
	int rc;

	for (int64_t repair_ns = 0;; repair_ns = session_deadline(REPAIR_PAUSE_NS)) {
		bool repairs;

		s->store = (struct store){.config = config, .topics = s->topics};
		rc = open_and_serve(s, max_sample_bytes);
		repairs = s->store.database.is_corrupt && !s->session.stopped;
		s->damages = s->store.database.damages + 1;
		database_close(&s->store.database);
		if (repairs && session_now_ns() < repair_ns) {
			complain("%s is damaged again soon after its repair; replace the disk",
				 s->values.path);
			break;
		}
		if (!repairs || database_repair(s->values.path) != EXIT_DONE)
			break;
	}
	return rc;
}

/* ---- actions on the file ---- */

static int check_words(const struct values *v)
{
	const struct inspection *i = &v->inspection;
	const int on_file = !!v->backup + !!v->restore + v->check + v->repair + v->accept;

	if (!*v->path || (v->backup && !*v->backup) || (v->restore && !*v->restore))
		return complain("the name of a file is empty; check --db, --backup and --restore");
	if (on_file + v->list + v->print > 1)
		return complain(
			"give only one of --backup, --restore, --check, --repair, --accept-losses, --list and --print");
	if (on_file && !v->backup && i->topics->count)
		return complain("%s: this action takes the whole file, and no PATTERN",
				shown(i->topics->patterns[0].text));
	if ((i->stream || i->writer || i->as_json) && !v->list && !v->print)
		return complain("--stream, --writer and --json need --list or --print");
	if ((i->first_seq || i->last_seq != INT64_MAX) && !v->print)
		return complain("--from and --to need --print");
	return i->first_seq > i->last_seq ? complain("--from must not exceed --to") : EXIT_DONE;
}

static int accept_losses(struct database *d, struct values *v)
{
	int64_t count = 0;
	bool good;

	if (access(v->path, F_OK) != 0)
		return complain_failed("%s: %s", v->path, strerror(errno));
	good = database_open(d, v->path, &v->catalog);
	while (good && !database_begin(d))
		good = !d->failed;
	if (good) {
		count = database_accept_losses(d);
		good = database_commit(d);
		database_finish(d);
	}
	database_close(d);
	if (good)
		printf("%s: %" PRId64 " report%s of loss ended\n", v->path, count,
		       count == 1 ? "" : "s");
	return good ? EXIT_DONE : EXIT_FAILED;
}

static int write_file(struct service *s, struct apus_config *config, uint32_t max_sample_bytes)
{
	struct values *v = &s->values;

	if (v->backup)
		return database_back_up(v->path, v->backup);
	if (v->restore)
		return database_restore(v->path, v->restore);
	if (v->repair)
		return database_repair(v->path);
	if (v->accept)
		return accept_losses(&s->store.database, v);
	return run_store(s, config, max_sample_bytes);
}

/* SQLite maps the index of its log. A full disk that copies on write refuses even a page that it has. */
static void on_bus_error(int)
{
	static const char text[] =
		"apus store: the system has refused a page of a mapped file; if the disk is full, free some "
		"space, or start the store again with a smaller --max-size\n";

	(void)!write(STDERR_FILENO, text, sizeof(text) - 1);
	_exit(EXIT_FAILED);
}

static int act(struct service *s, uint32_t max_sample_bytes)
{
	struct values *v = &s->values;
	struct apus_config *config;
	int rc;

	if (v->list || v->print)
		return (v->list ? inspect_list : inspect_print)(v->path, &v->catalog,
								&v->inspection);
	if (v->check && !database_check(v->path, v->path))
		return EXIT_FAILED;
	if (v->check) {
		printf("%s is sound\n", v->path);
		return EXIT_DONE;
	}
	/* The settings decide who may read a new file. */
	rc = session_configure(&v->session, NULL, &config);
	if (rc != EXIT_DONE)
		return rc;
	rc = write_file(s, config, max_sample_bytes);
	apus_config_destroy(config);
	return rc;
}

static int run(const struct command *command, int argc, char **argv)
{
	static struct service s;
	uint32_t max_sample_bytes = 0;
	int word_count, rc;

	session_options_default(&s.values.session);
	s.values.session.see_all = true;
	s.values.retention = (struct retention){APUS_INFINITE_NS, NOT_GIVEN};
	s.values.inspection.last_seq = INT64_MAX;
	rc = options_parse(command, argc, argv, &s.values, &word_count);
	if (rc == EXIT_DONE && !s.values.path)
		rc = complain("a database is wanted: apus store %s", command->words);
	if (rc == EXIT_DONE)
		rc = read_max_sample(s.values.max_sample, &max_sample_bytes);
	if (rc == EXIT_DONE)
		rc = read_size("max-size", s.values.max_size, SIZE_MIN, INT64_MAX,
			       &s.values.retention.bytes);
	if (rc == EXIT_DONE)
		rc = catalog_check(&s.values.catalog);
	if (rc == EXIT_DONE)
		rc = fix_name(&s.values.session.settings);
	if (rc != EXIT_DONE)
		return rc < 0 ? EXIT_DONE : rc;
	s.values.retention.keeps_disposes = s.values.retention.disposed_ns == NOT_GIVEN;
	if (s.values.retention.keeps_disposes)
		s.values.retention.disposed_ns = DISPOSED_NS;
	s.values.inspection.topics = &s.topics;
	signal(SIGBUS, on_bus_error);
	rc = topics_init(&s.topics, (const char *const *)argv, (size_t)word_count, NULL);
	if (rc == EXIT_DONE)
		rc = check_words(&s.values);
	if (rc == EXIT_DONE)
		rc = act(&s, max_sample_bytes);
	topics_fini(&s.topics);
	catalog_fini(&s.values.catalog);
	return rc;
}

const struct command cmd_store = {
	"store",
	"--db FILE [PATTERN...] [OPTIONS]",
	"Keep TRANSIENT and PERSISTENT topics for readers that join after their writers.",
	"Keeps the last samples of each instance of the topics that match a shell PATTERN, or of all\n"
	"topics. PERSISTENT samples survive a restart of the store; TRANSIENT samples do not.\n"
	"A writer gets its acknowledgement once the disk has the sample. Readers of a KEEP_ALL topic\n"
	"can resume (apus sub --resume). Stores with files of their own catch up from each other.\n"
	"It runs until SIGINT or SIGTERM.\n"
	"--backup, --check, --list and --print only read the file, which a store may be using.\n"
	"--restore, --repair and --accept-losses need that store to be stopped.\n"
	"Damage gives the exit code 3.\n",
	options,
	sizeof(options) / sizeof(options[0]),
	run,
};
