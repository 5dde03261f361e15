/* SPDX-License-Identifier: Apache-2.0 */
/* Starts, runs and stops the parts of a store, and answers its questions; see store.h. */
#include <inttypes.h>
#include <stdlib.h>

#include "toolkit/common/display.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"
#include "store/replication/mirror.h"

/* Less than the 2 s for which a new writer waits for the store to match it. */
#define TYPE_WAIT_NS (1500 * NS_PER_MS)

void store_file_tag(const struct store *store, char text_out[STORE_TAG_BYTES])
{
	snprintf(text_out, STORE_TAG_BYTES, APUS_STORE_FILE_KEY "%016" PRIx64 ";",
		 (uint64_t)store->database.file.id);
}

/* ---- the graph ---- */

static bool on_event(void *user, const struct apus_graph_event *event)
{
	const bool is_store =
		strncmp(event->participant->name, APUS_STORE_NAME, strlen(APUS_STORE_NAME)) == 0;
	const struct apus_endpoint_info *e = event->endpoint;
	struct store *store = user;

	if (!e && is_store && !event->participant->local)
		mirror_on_store(store, event);
	if (!e || !topics_select(&store->topics, e->topic, e->topic))
		return false;
	if (is_store) {
		const struct apus_bytes reader = apus_endpoint_info_data(e).group_data;

		return reader.bytes == sizeof(store->guid) &&
		       memcmp(reader.data, &store->guid, reader.bytes) == 0;
	}
	if (!e->is_writer)
		scheduler_on_reader(store, event);
	return e->qos->durability >= APUS_TRANSIENT;
}

static void on_source(void *user, struct source *source)
{
	keeper_begin(user, source);
	if (((struct store *)user)->is_verbose && !source->is_of_store)
		fprintf(stderr, "keeping %s (%s)\n", shown(source->publication.topic),
			shown(source->publication.type_name));
}

/* ---- questions ---- */

static int64_t answer_writer(struct store *store, enum apus_store_question question,
			     const struct source *s, uint64_t call)
{
	struct writer_state *w = s ? s->user : NULL;

	if (!w)
		return -1;
	if (question == APUS_STORE_CONFLICT)
		return w->conflict ? w->conflict : -1;
	w->asked = call;
	store->has_question |= w->answered != call;
	return w->answered == call ? w->stored_seq : -1;
}

static int64_t answer(void *user, enum apus_store_question question,
		      const struct apus_guid *endpoint, uint64_t detail)
{
	struct store *store = user;
	int64_t value;

	tap_lock(store->tap);
	value = question == APUS_STORE_HAS_SERVED
			? scheduler_has_served(store, endpoint, detail)
			: answer_writer(store, question, tap_find(store->tap, endpoint), detail);
	tap_unlock(store->tap);
	if (value < 0)
		tap_wake(store->tap);
	return value;
}

/* A store with a new or restored file first catches up from the others. */
static void find_last_number(struct store *store, const struct source *s)
{
	struct writer_state *w = s->user;
	int64_t seq;
	uint64_t call;

	tap_lock(store->tap);
	call = w->asked;
	tap_unlock(store->tap);
	if (call == w->answered || session_now_ns() < store->mature_ns ||
	    mirror_safe_id(store, s->publication.topic) == 0)
		return;
	seq = database_heard_elsewhere(&store->database, &s->publication, 0, &s->origin);
	tap_lock(store->tap);
	w->stored_seq = seq;
	w->answered = call;
	tap_unlock(store->tap);
}

static void find_last_numbers(struct store *store)
{
	const struct source *s;

	tap_lock(store->tap);
	s = store->has_question ? tap_sources(store->tap) : NULL;
	store->has_question = false;
	tap_unlock(store->tap);
	for (; s; s = s->next)
		if (s->user)
			find_last_number(store, s);
}

/* ---- life ---- */

int store_start(struct store *store, uint32_t max_sample_bytes, bool has_servers)
{
	int rc;

	store->tap_options = (struct tap_options){.catalog = store->catalog,
						  .max_sample_bytes = max_sample_bytes,
						  .max_durability = APUS_TRANSIENT,
						  .type_wait_ns = TYPE_WAIT_NS,
						  .has_servers = has_servers,
						  .defers_acks = true};
	store->handler =
		(struct tap_handler){on_event,  intake_on_end, intake_on_sample,  intake_has_room,
				     on_source, store,         intake_on_original};
	store->guid = apus_participant_guid(store->participant);
	store->started_id = store->maintained_id = store->database.last_id;
	store->started_logical_time = store->database.logical_time;
	store->started_wall_ns = wall_now_ns();
	store->mature_ns = session_deadline(DISCOVERY_NS);
	store->discovered_ns = store->database.versions ? store->mature_ns : 0;
	store->recent = calloc(STORE_RECENT, sizeof(*store->recent));
	rc = store->recent ? tap_create(store->participant, &store->tap_options, &store->handler,
					&store->tap)
			   : complain_failed("no memory");
	if (rc == EXIT_DONE)
		apus_store_set_answers(store->participant, answer, store);
	else
		free(store->recent);
	return rc;
}

int64_t store_poll(struct store *store)
{
	int64_t next_ns, due_ns;
	uint64_t groups;

	tap_poll(store->tap);
	next_ns = intake_poll(store);
	if (store->database.failed)
		return 0;
	groups = store->groups;
	find_last_numbers(store);
	due_ns = mirror_poll(store);
	next_ns = due_ns < next_ns ? due_ns : next_ns;
	due_ns = scheduler_poll(store);
	next_ns = due_ns < next_ns ? due_ns : next_ns;
	due_ns = health_poll(store);
	/* A commit between the steps has news for the feeds that had their turn before it. */
	if (store->groups != groups)
		return 0;
	return due_ns < next_ns ? due_ns : next_ns;
}

int store_stop(struct store *store)
{
	int rc;

	apus_store_set_answers(store->participant, NULL, NULL);
	tap_stop(store->tap);
	store->is_stopping = true;
	if (store->contests.older.bytes || store->contests.newer.bytes)
		store->maintain_ns = 0;
	intake_poll(store);
	scheduler_fini(store);
	mirror_fini(store);
	topics_check(&store->topics, "warning: ", "no such topic was seen");
	rc = tap_report_losses(store->tap);
	for (struct source *source = tap_sources(store->tap); source; source = source->next)
		free(source->user);
	tap_destroy(store->tap);
	free(store->incoming.buffer.data);
	free(store->group.buffer.data);
	free(store->held.buffer.data);
	free(store->contests.older.data);
	free(store->contests.newer.data);
	free(store->recent);
	return store->database.failed ? EXIT_FAILED : rc;
}
