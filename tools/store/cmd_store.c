/* SPDX-License-Identifier: Apache-2.0 */
/* `apus store`: the durability service for TRANSIENT and PERSISTENT topics. */
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "tools/apus/commands.h"
#include "tools/common/display.h"
#include "tools/common/session.h"
#include "tools/common/terminal.h"
#include "tools/record/words.h"
#include "tools/store/watchdog.h"

#define DISPOSED_NS (86400000 * NS_PER_MS)
/* With its indices, a file needs some room before it holds any sample. */
#define SIZE_MIN (UINT64_C(1) << 20)

struct values {
	struct session_options session;
	struct catalog catalog;
	const char *path, *max_sample, *max_size, *backup;
	int64_t depth;
	struct retention retention;
	bool no_sync;
};

#define OPTION(name, argument, help, kind, field, min, max) \
	OPTION_ROW(name, argument, help, kind, 0, offsetof(struct values, field), min, max)

static const struct option options[] = {
	OPTION("db", "FILE", "the SQLite file; it is created if need be", OPTION_TEXT, path, 0, 0),
	OPTION("depth", "N", "samples kept of each instance (default: as the writer's history)",
	       OPTION_NUMBER, depth, 1, INT32_MAX),
	OPTION("max-sample", "SIZE", MAX_SAMPLE_HELP, OPTION_TEXT, max_sample, 0, 0),
	OPTION("max-age", "S", "remove KEEP_ALL samples after S seconds (default: never)",
	       OPTION_SECONDS, retention.age_ns, 0, 0),
	OPTION("max-size", "SIZE",
	       "remove the oldest KEEP_ALL samples beyond this size of the file", OPTION_TEXT,
	       max_size, 0, 0),
	OPTION("keep-disposed", "S", "remember a dispose for S seconds (default: a day)",
	       OPTION_SECONDS, retention.disposed_ns, 0, 0),
	OPTION("no-sync", NULL, "acknowledge before the disk has the samples", OPTION_FLAG, no_sync,
	       0, 0),
	OPTION("backup", "COPY", "only copy the file, which a store may be using", OPTION_TEXT,
	       backup, 0, 0),
	CATALOG_OPTIONS(struct values),
	SESSION_OPTIONS(struct values),
};

struct service {
	struct store store;
	struct values values;
	struct session session;
	struct watchdog watchdog;
};

static int serve(struct service *s, uint32_t max_sample_bytes)
{
	struct store *store = &s->store;
	const int64_t count = database_count(&store->database);
	int rc;

	store->database.retention = s->values.retention;
	if (s->values.no_sync)
		database_skip_syncs(&store->database);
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
		session_wait(&s->session, tap_fd(store->tap), store_poll(store));
	watchdog_stop(&s->watchdog);
	if (store->database.failed)
		complain("the store stops; its file holds what it has acknowledged");
	return store_stop(store);
}

/* The name of the file follows the USER_DATA that the settings give. */
static int join(struct service *s)
{
	static char setting[APUS_PARTICIPANT_DATA_BYTES_MAX + 64] = "participant.user_data=";
	struct option_list *settings = &s->values.session.settings;

	if (settings->count + 2 > OPTION_LIST_MAX)
		return complain("--set: too many settings; put them into a file for --config");
	apus_config_get(s->store.config, "participant.user_data", strchr(setting, 0),
			APUS_PARTICIPANT_DATA_BYTES_MAX + 1);
	store_file_tag(&s->store, strchr(setting, 0));
	settings->items[settings->count++] = setting;
	/* The deletion of one reader's feed must not delay the commits. */
	settings->items[settings->count++] = "writer.linger=0ns";
	return session_open(&s->session, &s->values.session, APUS_STORE_NAME);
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

static int run(const struct command *command, int argc, char **argv)
{
	static struct service s;
	uint32_t max_sample_bytes = 0;
	int word_count, rc;

	session_options_default(&s.values.session);
	s.values.session.see_all = true;
	s.values.retention = (struct retention){APUS_INFINITE_NS, DISPOSED_NS};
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
	s.store.patterns = (const char *const *)argv;
	s.store.pattern_count = (size_t)word_count;
	signal(SIGXFSZ, SIG_IGN);
	if (s.values.backup)
		return database_back_up(s.values.path, s.values.backup);
	/* The settings decide who may read a new file. */
	rc = session_configure(&s.values.session, NULL, &s.store.config);
	if (rc != EXIT_DONE)
		return rc;
	rc = database_open(&s.store.database, s.values.path, &s.values.catalog) ? join(&s)
										: EXIT_FAILED;
	if (rc == EXIT_DONE) {
		rc = serve(&s, max_sample_bytes);
		session_close(&s.session);
	}
	database_close(&s.store.database);
	apus_config_destroy(s.store.config);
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
	"It runs until SIGINT or SIGTERM.\n",
	options,
	sizeof(options) / sizeof(options[0]),
	run,
};
