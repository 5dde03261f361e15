/* SPDX-License-Identifier: Apache-2.0 */
/* `apus store`: the durability service for TRANSIENT and PERSISTENT topics. */
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "tools/apus/commands.h"
#include "tools/common/display.h"
#include "tools/common/session.h"
#include "tools/common/terminal.h"
#include "tools/record/words.h"
#include "tools/store/store.h"

/* After a start, the store first finds out which writers of its samples are still alive. */
#define DISCOVERY_NS (1000 * NS_PER_MS)
#define BUSY_NS      (10 * NS_PER_MS)
#define MAINTAIN_NS  (500 * NS_PER_MS)
/* Less than the 2 s for which a new writer waits for the store to match it. */
#define TYPE_WAIT_NS (1500 * NS_PER_MS)

struct values {
	struct session_options session;
	struct catalog catalog;
	const char *path, *max_sample;
	int64_t depth;
};

#define OPTION(name, argument, help, kind, field, min, max) \
	OPTION_ROW(name, argument, help, kind, 0, offsetof(struct values, field), min, max)

static const struct option options[] = {
	OPTION("db", "FILE", "the SQLite file; it is created if need be", OPTION_TEXT, path, 0, 0),
	OPTION("depth", "N", "samples kept of each instance (default: as the writer's history)",
	       OPTION_NUMBER, depth, 1, INT32_MAX),
	OPTION("max-sample", "SIZE", MAX_SAMPLE_HELP, OPTION_TEXT, max_sample, 0, 0),
	CATALOG_OPTIONS(struct values),
	SESSION_OPTIONS(struct values),
};

struct service {
	struct store store; /* first, so that the tap's `user` serves both */
	struct values values;
	struct session session;
	const char *const *patterns;
	size_t pattern_count;
};

static bool on_event(void *user, const struct apus_graph_event *event)
{
	const struct apus_endpoint_info *e = event->endpoint;
	struct service *s = user;

	/* Stores do not feed each other: each has the samples from their writers. */
	if (!e ||
	    strncmp(event->participant->name, APUS_STORE_NAME, strlen(APUS_STORE_NAME)) == 0 ||
	    !topic_selected(s->patterns, s->pattern_count, e->topic))
		return false;
	if (!e->is_writer && e->qos->durability >= APUS_TRANSIENT_LOCAL)
		courier_on_reader(&s->store, event);
	return e->qos->durability >= APUS_TRANSIENT;
}

static void on_source(void *user, struct source *source)
{
	if (((struct service *)user)->values.session.verbose)
		fprintf(stderr, "keeping %s (%s)\n", shown(source->stream.topic),
			shown(source->stream.type_name));
}

static int serve(struct service *s, int64_t serve_ns)
{
	int64_t maintain_ns = 0;
	bool busy = false;

	for (;;) {
		int64_t until_ns = busy ? session_deadline(BUSY_NS) : maintain_ns;

		if (session_wait(&s->session, tap_fd(s->store.tap), until_ns) == SESSION_STOPPED)
			return EXIT_DONE;
		tap_poll(s->store.tap);
		busy = session_now_ns() < serve_ns || courier_poll(&s->store);
		if (session_now_ns() < maintain_ns)
			continue;
		if (!keeper_maintain(&s->store, !busy))
			return complain_failed(STORE_STOPS);
		maintain_ns = session_deadline(MAINTAIN_NS);
	}
}

static int follow_and_serve(struct service *s, uint32_t max_sample_bytes)
{
	const struct tap_options tap_options = {.catalog = &s->values.catalog,
						.max_sample_bytes = max_sample_bytes,
						.max_durability = APUS_PERSISTENT,
						.type_wait_ns = TYPE_WAIT_NS,
						.types_first = true};
	const struct tap_handler handler = {on_event,        keeper_on_end, keeper_on_sample,
					    keeper_has_room, on_source,     s};
	struct store *store = &s->store;
	int64_t count = database_count(&store->database);
	struct timespec now;
	int rc;

	clock_gettime(CLOCK_REALTIME, &now);
	store->started_wall_ns = now.tv_sec * 1000 * NS_PER_MS + now.tv_nsec;
	store->participant = s->session.participant;
	store->depth = (uint32_t)s->values.depth;
	rc = tap_create(store->participant, &tap_options, &handler, &store->tap);
	if (rc != EXIT_DONE)
		return rc;
	session_report(&s->session, &s->values.session);
	fprintf(stderr, "serving %s with %" PRId64 " sample%s\n", s->values.path, count,
		count == 1 ? "" : "s");
	rc = serve(s, count > 0 ? session_deadline(DISCOVERY_NS) : 0);
	tap_stop(store->tap);
	courier_fini(store);
	if (!database_commit(&store->database))
		rc = EXIT_FAILED;
	if (tap_report_losses(store->tap) != EXIT_DONE)
		rc = EXIT_FAILED;
	for (struct source *source = tap_sources(store->tap); source; source = source->next)
		free(source->user);
	tap_destroy(store->tap);
	return rc;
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
	rc = options_parse(command, argc, argv, &s.values, &word_count);
	if (rc == EXIT_DONE && !s.values.path)
		rc = complain("a database is wanted: apus store %s", command->words);
	if (rc == EXIT_DONE)
		rc = read_max_sample(s.values.max_sample, &max_sample_bytes);
	if (rc == EXIT_DONE)
		rc = catalog_check(&s.values.catalog);
	if (rc == EXIT_DONE)
		rc = fix_name(&s.values.session.settings);
	if (rc != EXIT_DONE)
		return rc < 0 ? EXIT_DONE : rc;
	s.patterns = (const char *const *)argv;
	s.pattern_count = (size_t)word_count;
	signal(SIGXFSZ, SIG_IGN);
	rc = database_open(&s.store.database, s.values.path, &s.values.catalog)
		     ? session_open(&s.session, &s.values.session, APUS_STORE_NAME)
		     : EXIT_FAILED;
	if (rc == EXIT_DONE) {
		rc = follow_and_serve(&s, max_sample_bytes);
		session_close(&s.session);
	}
	database_close(&s.store.database);
	catalog_fini(&s.values.catalog);
	return rc;
}

const struct command cmd_store = {
	"store",
	"--db FILE [PATTERN...] [OPTIONS]",
	"Keep TRANSIENT and PERSISTENT topics for readers that join after their writers.",
	"Keeps the last samples of each instance of the topics that match a shell PATTERN, or of all\n"
	"topics. PERSISTENT samples survive a restart of the store; TRANSIENT samples do not.\n"
	"It runs until SIGINT or SIGTERM. Run one store for each topic.\n",
	options,
	sizeof(options) / sizeof(options[0]),
	run,
};
