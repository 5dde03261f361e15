/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Follows the durable readers, and runs a feed for each that is owed something; see client.h.
 *
 * An ordinary reader is served in rounds: when it joins, when a writer leaves, and when writers have
 * stopped replacing each other's values. Keys that it adds to its watch list get a round of their own. It
 * gets the feeds of versions.c, each until it has acknowledged the rows. A reader that resumes keeps one feed.
 * A slow reader holds up only its own feed.
 *
 * A reader that gets nothing because its QoS is incompatible is shown a feed for a moment: a *notice*.
 * It never matches, but the reader's status and log then name the policy that differs.
 */
#include "store/replay/client.h"

#include <stdlib.h>

#include <apus/log.h>

#include "base/shared/stand_in.h"
#include "toolkit/common/display.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"
#include "store/replication/mirror.h"

/* Rounds at one time. One that has stood still for STALL_NS does not count. A reader of a whole log is not
 * limited, because its round is long, and it holds back the live writers while it waits. */
#define ROUNDS_MAX 16
#define STALL_NS   (1000 * NS_PER_MS)
#define RETRY_NS   (1000 * NS_PER_MS)
#define NOTICE_NS  (2000 * NS_PER_MS)
/* A best-effort reader answers nothing, so it gets this long to learn of a feed and to receive. */
#define SETTLE_NS (100 * NS_PER_MS)
/* It cannot slow the feed either, so it gets bursts with pauses. */
#define PAUSE_NS (5 * NS_PER_MS)
/* How long the writers of an instance must leave each other's values alone before a round. */
#define QUIET_NS (500 * NS_PER_MS)

/* A new reader may need a further round or a repair, which must find the rows that its first round had. */
#define JOINING_NS (3000 * NS_PER_MS)

/* ---- readers ---- */

static void free_client(struct client *c)
{
	walk_reset(c, 0);
	received_free(c);
	versions_free(c);
	added_free(&c->added);
	added_free(&c->keys);
	publication_fini(&c->publication);
	free(c);
}

/* `request` is NULL for the values of an ordinary reader. */
static struct client *make_client(struct store *store, const struct apus_graph_event *event,
				  const struct apus_feed_request *request)
{
	const struct apus_endpoint_info *e = event->endpoint;
	const bool resumes = request != NULL;
	struct client *c = calloc(1, sizeof(*c) + (resumes ? 2 * sizeof(*request) : 0));

	if (!c ||
	    !publication_init(&c->publication, e->topic, e->type_name, event->keyed, e->qos)) {
		complain("a reader of %s is not served: no memory", shown(e->topic));
		free(c);
		return NULL;
	}
	c->store = store;
	c->guid = e->guid;
	c->requested = *e->qos;
	c->requested.partitions = c->publication.qos.partitions;
	c->joined_ns = session_now_ns();
	c->takes_identities = resumes || apus_endpoint_info_takes_identities(e);
	c->repairs = resumes && request->time_ns == INT64_MAX;
	c->keeps_all = resumes || (c->takes_identities && e->qos->reliability == APUS_RELIABLE &&
				   e->qos->history == APUS_KEEP_ALL);
	c->has_type =
		e->minimal_hash || (!e->qos->consistency.ignore_member_names &&
				    apus_endpoint_info_ros_hash(e, (char[APUS_ROS_HASH_BYTES]){}));
	c->served = -1;
	c->resumes = c->has_announced = resumes;
	c->due_ns = resumes ? 0 : store->discovered_ns;
	c->keys_due_ns = store->discovered_ns;
	c->is_urgent = true;
	if (resumes) {
		c->announced = memcpy(c + 1, request, sizeof(*request));
		c->request = c->announced + 1;
	}
	return c;
}

static struct client *find_client(struct store *store, const struct apus_guid *reader, bool repairs)
{
	struct client *c = store->clients;

	while (c && (c->left || c->repairs != repairs || !same_guid(&c->guid, reader)))
		c = c->next;
	return c;
}

/* Either client may be NULL. */
static void replace_client(struct store *store, const struct apus_graph_event *event,
			   struct client *known, struct client *c)
{
	/* A reader that moves to other partitions joins anew. */
	if (c && known && publication_same_place(&c->publication, &known->publication)) {
		if (c->resumes && known->resumes) {
			known->has_announced |= known->announced->number != c->announced->number ||
						known->announced->is_open != c->announced->is_open;
			*known->announced = *c->announced;
		}
		added_note(known, event->endpoint);
		free_client(c);
		return;
	}
	if (known)
		known->left = true;
	if (!c)
		return;
	c->moved_wall_ns = known ? wall_now_ns() : 0;
	added_note(c, event->endpoint);
	c->next = store->clients;
	store->clients = c;
}

void scheduler_on_reader(struct store *store, const struct apus_graph_event *event)
{
	const struct apus_endpoint_info *e = event->endpoint;
	const bool is_there = event->change < APUS_GRAPH_LEFT;
	struct apus_feed_request request;
	const bool asks =
		is_there && apus_feed_request_read(apus_endpoint_info_data(e).group_data, &request);
	const bool repairs = asks && request.time_ns == INT64_MAX;
	const bool resumes = asks && !repairs && apus_endpoint_info_takes_identities(e);

	replace_client(store, event, find_client(store, &e->guid, true),
		       repairs && request.is_open ? make_client(store, event, &request) : NULL);
	if (e->qos->durability >= APUS_TRANSIENT_LOCAL)
		replace_client(store, event, find_client(store, &e->guid, false),
			       is_there ? make_client(store, event, resumes ? &request : NULL)
					: NULL);
}

int64_t scheduler_has_served(struct store *store, const struct apus_guid *reader,
			     uint64_t additions)
{
	struct client *c = find_client(store, reader, false);

	if (!c)
		return 0;
	c->wants_all = true;
	return c->added || (c->additions < additions && !c->resumes) ? -1 : c->served;
}

/* A confirmed reader that has lost its match with a feed needs that feed's changes again. */
static bool names_own_feed(const struct client *c)
{
	const struct apus_guid feed = apus_writer_guid(c->feed.writer);

	for (uint32_t i = 0; c->feed.writer && i < c->request->count; i++)
		if (same_guid(&c->request->last[i].guid, &feed))
			return true;
	return false;
}

/* Frees the readers that have left, takes the new requests, and returns the first reader. Other threads
 * add readers only at the head, so the list from there on stays as it is. */
static struct client *update_clients(struct store *store)
{
	struct client *first, *gone = NULL, *c;

	tap_lock(store->tap);
	for (struct client **link = &store->clients; (c = *link);) {
		if (c->left) {
			*link = c->next;
			c->next = gone;
			gone = c;
			continue;
		}
		if (c->has_announced) {
			*c->request = *c->announced;
			c->must_restart |= names_own_feed(c);
			c->has_announced = c->has_sought = false;
		}
		c->is_asking = c->wants_all;
		link = &c->next;
	}
	first = store->clients;
	tap_unlock(store->tap);
	while ((c = gone)) {
		gone = c->next;
		feed_close(&c->feed);
		free_client(c);
	}
	return first;
}

static void schedule_round(struct client *c, int64_t after_id, int64_t delay_ns, bool is_urgent)
{
	if (after_id < c->due_id)
		c->due_id = after_id;
	if (!c->is_urgent)
		c->due_ns = session_deadline(delay_ns);
	c->is_urgent |= is_urgent;
}

/* The reader refuses what follows a hole, so the missing rows need a new feed. */
static void note_filled(struct client *c, const struct apus_guid *origin, struct apus_range filled)
{
	const struct cursor *cursor =
		c->resumes && c->feed.writer && c->request->is_open ? walk_cursor(c, origin) : NULL;

	raise_to(&c->late_due_ns, 1);
	c->must_restart |= cursor &&
			   (cursor->seq >= filled.first || cursor->missing_seq >= filled.first ||
			    (c->repairs && c->has_jumped)) &&
			   walk_requested(c, origin) < filled.last;
}

/* The store has got older rows since the whole round began. A reader that is still waiting asks again, and so
 * gets another one. Under the tap's lock. */
static void revoke_served(struct client *c)
{
	if (!c->keeps_all || c->resumes || !c->has_had_all)
		return;
	c->wants_all = c->is_asking = c->has_had_all = false;
	c->served = -1;
}

void scheduler_on_writer(struct store *store, const struct writer_state *w)
{
	const struct origin o = database_origin(&store->database, w->version, &w->last.guid);

	tap_lock(store->tap);
	for (struct client *c = store->clients; c; c = c->next) {
		if (c->keeps_all ? !versions_concern(c, w->version) : !client_suits(c, w->version))
			continue;
		if (w->late.first)
			note_filled(c, &w->last.guid, w->late);
		if (w->late.first && !o.depth && !apus_guid_is_stream(&o.guid))
			revoke_served(c);
		c->has_met_outdated |= w->has_outdated && !c->keeps_all;
		if (w->contested_id && c->takes_identities && !c->resumes)
			schedule_round(c, w->contested_id - 1, QUIET_NS, false);
		if (w->ended_ns && o.first_id &&
		    (c->takes_identities || w->silent_ns <= c->joined_ns))
			schedule_round(c, c->takes_identities ? o.first_id - 1 : 0, 0, true);
	}
	tap_unlock(store->tap);
}

/* Partitions keep endpoints apart on purpose, so only other policies are worth a notice. */
static bool conflicts(const struct client *c, const struct topic_version *version)
{
	return versions_concern(c, version) && !client_suits(c, version);
}

static bool has_type_of(const struct client *c, const struct topic_version *version)
{
	return strcmp(version->publication.type_name, c->publication.type_name) == 0;
}

/* ---- rounds ---- */

static void enter(struct client *c, enum phase phase, int64_t duration_ns)
{
	c->phase = phase;
	c->feed.progress_ns = session_now_ns();
	c->phase_end_ns = c->feed.progress_ns + duration_ns;
}

static const struct topic_version *version_from(const struct client *c,
						const struct topic_version *version)
{
	while (version && !(c->is_notice ? conflicts(c, version) : versions_has_feed(c, version)))
		version = version->next;
	return version;
}

static void warn(struct client *c, const char *why)
{
	if (!c->has_warned)
		complain("warning: a reader of %s has not got all stored samples: %s",
			 shown(c->publication.topic), shown(why));
	c->has_warned = true;
}

/* Goes on with this version or a later one, or ends the round. */
static void search_from(struct client *c, const struct topic_version *version)
{
	char why[ADDED_WHY_BYTES];
	const char *fault;

	feed_close(&c->feed);
	c->version = version_from(c, version);
	if (c->round.repeats && !c->version)
		added_free(&c->keys);
	else if (c->round.repeats && (fault = added_compile(c, why)))
		warn(c, fault);
	if (!c->version && !c->is_answered && !c->round.repeats && !c->repairs) {
		c->is_notice = c->is_answered = true;
		c->version = version_from(c, c->store->database.versions);
	}
	walk_reset(c, c->round.after_id);
	c->replacement_count = 0;
	enter(c, c->version ? SEARCHING : IDLE, 0);
}

/* The first version that the reader matches, or NULL. */
static const struct topic_version *first_fitting(const struct client *c)
{
	const struct topic_version *version = c->store->database.versions;

	while (version && !versions_fit(c, version))
		version = version->next;
	return version;
}

/* Probes the next type that is not known, or else searches the versions. */
static void open_round(struct client *c)
{
	const struct topic_version *first = c->store->database.versions;

	for (const struct topic_version *s = first; s; s = s->next)
		c->round.last_version_id = s->id;
	if (c->round.is_whole)
		c->whole_version_id = c->round.last_version_id;
	feed_close(&c->feed);
	c->version = c->round.repeats ? NULL : versions_unknown(c);
	if (c->version)
		enter(c, PROBING, 0);
	else
		search_from(c, first);
}

static void begin_round(struct client *c)
{
	c->round = (struct round){c->resumes ? 0 : c->due_id, c->store->database.last_id,
				  c->round.to_ns, session_now_ns()};
	c->round.is_whole = c->is_asking && !c->has_had_all && c->takes_identities;
	c->has_had_all |= c->is_asking;
	c->due_ns = INT64_MAX;
	c->due_id = c->resumes ? 0 : INT64_MAX;
	c->is_urgent = c->is_notice = c->has_sought = c->must_restart = false;
	c->removed_rows = c->reported_id = 0;
	open_round(c);
}

static void begin_repeats(struct client *c)
{
	c->round =
		(struct round){0, c->store->database.last_id, c->round.to_ns, c->round.to_ns, true};
	c->is_notice = false;
	open_round(c);
}

/* A reader that drops duplicates gets the round again. */
static void give_up(struct client *c, const char *why)
{
	c->owed_doubts |= c->told_doubts; /* the note may not have arrived */
	if (!c->is_notice && has_type_of(c, c->version)) {
		warn(c, why);
		if (c->round.repeats) {
			feed_close(&c->feed);
			enter(c, IDLE, 0);
			c->keys_due_ns = session_deadline(RETRY_NS);
			return;
		}
		if (c->takes_identities) {
			c->round.to_ns = c->round.from_ns;
			c->has_had_all &= !c->round.is_whole;
			schedule_round(c, c->round.after_id, RETRY_NS, true);
		}
	}
	search_from(c, c->is_notice || c->resumes || c->phase == PROBING ? NULL : c->version->next);
}

/* ---- feeds ---- */

static void find_stream(void *is_found, const struct origin *o)
{
	*(bool *)is_found |= !o->depth && apus_guid_is_stream(&o->guid);
}

/* A reader would take a stream's filtered numbers for holes, and get that stream behind the other writers. */
static bool sends_stream(const struct client *c)
{
	struct database *d = &c->store->database;
	bool is_found = false;

	if (!c->keeps_all || c->resumes || c->round.repeats)
		return false;
	for (const struct topic_version *s = d->versions;
	     (s = walk_version_from(c, s, c->round.after_id)); s = s->next)
		database_visit_origins(d, s, c->round.after_id, find_stream, &is_found);
	return is_found;
}

/* The size of the type that a feed of this version announces; 0 if it announces none. */
static uint32_t announced_bytes(const struct topic_version *version)
{
	const struct apus_type *type = version->type;

	return type && !apus_type_has_stand_in(type) ? type->type_mapping_bytes : 0;
}

/* A reader of another type never matches, and may only want to learn the type. It is shown the fullest version. */
static const struct topic_version *shown_version(const struct client *c)
{
	const struct topic_version *best = c->version;

	for (const struct topic_version *s = best->first_of_topic; s && !has_type_of(c, best);
	     s = s->next_of_topic)
		if (s->place == best->place && client_suits(c, s) &&
		    announced_bytes(s) > announced_bytes(best))
			best = s;
	return best;
}

static void create_feed(struct client *c)
{
	const struct topic_version *version = shown_version(c);
	int rc;

	queue_clear(&c->feed.outbox);
	c->heard = (struct heard){0};
	c->has_jumped = c->has_asked = false;
	c->checked_damages = 0;
	c->received_due_ns = 0;
	c->is_answered = true;
	if (c->round.repeats)
		feed_note(&c->feed, APUS_FEED_REPEATS, (struct apus_sample_identity){c->guid, 1},
			  INT64_MIN);
	/* No request has this number. The note tells the reader that an answer will come. */
	if (c->repairs)
		feed_note(&c->feed, APUS_FEED_CAUGHT_UP, (struct apus_sample_identity){0},
			  INT64_MIN);
	/* Without the type, only the reader can apply its filter. */
	c->feed.is_unfiltered = !version->type || sends_stream(c);
	rc = feed_open(&c->feed, c->store, version, &c->guid, !c->resumes);
	if (rc == 0)
		enter(c, MATCHING, c->is_notice ? NOTICE_NS : MATCH_NS);
	else
		give_up(c, apus_last_error(rc));
}

static void search(struct client *c)
{
	if (!c->resumes && values_fill(c) && queue_is_empty(&c->feed.outbox))
		search_from(c, c->version->next);
	else if (c->resumes || !queue_is_empty(&c->feed.outbox))
		create_feed(c);
}

/* Returns false while the feed is full. */
static bool flush(struct client *c)
{
	int rc;

	while ((rc = feed_flush(&c->feed)) != 0 && rc != APUS_EAGAIN)
		warn(c, apus_last_error(rc));
	return rc == 0;
}

/* A repair has only the streams, so it must not overtake the plain writers of the reader's first round. */
static bool awaits_round(const struct client *c)
{
	const struct client *own;

	if (!c->repairs || c->after_id)
		return false;
	tap_lock(c->store->tap);
	own = find_client(c->store, &c->guid, false);
	tap_unlock(c->store->tap);
	return own && own->keeps_all && !own->resumes && !own->is_notice && !own->round.from_ns &&
	       (own->phase != IDLE || !own->round.to_ns);
}

static int64_t send_step(struct client *c)
{
	bool is_done;

	if (!flush(c) || awaits_round(c))
		return feed_soon(&c->feed);
	is_done = c->resumes ? log_fill(c) : values_fill(c);
	if (!flush(c))
		return feed_soon(&c->feed);
	if (c->feed.outbox.buffer.failed)
		give_up(c, "no memory");
	else if (c->is_held)
		return feed_soon(&c->feed);
	else if (is_done && c->resumes)
		return INT64_MAX;
	else if (is_done)
		enter(c, DRAINING, c->requested.reliability == APUS_RELIABLE ? 0 : SETTLE_NS);
	else if (c->requested.reliability != APUS_RELIABLE)
		enter(c, SETTLING, PAUSE_NS);
	return 0;
}

/* A reader whose type refuses a version would refuse it in each further round, and wait for its history for ever. */
static void end_unmatched(struct client *c)
{
	const struct apus_guid feed = apus_writer_guid(c->feed.writer);

	if (c->resumes || c->is_notice || !has_type_of(c, c->version) ||
	    apus_pair_mismatch(c->store->participant, &feed, &c->guid, NULL, 0) <=
		    APUS_POLICY_NONE) {
		give_up(c, "it does not match");
		return;
	}
	c->owed_doubts |= c->told_doubts;
	warn(c, "it does not match");
	search_from(c, c->version->next);
}

/* Returns when the next step is due; 0: at once. */
static int64_t step(struct client *c)
{
	const bool is_over = session_now_ns() >= c->phase_end_ns;
	int rc;

	if (c->must_restart || (c->resumes && c->phase > PROBING && versions_unknown(c))) {
		c->owed_doubts |= c->told_doubts;
		begin_round(c);
	}
	if (c->phase >= SENDING && feed_is_interrupted(&c->feed))
		give_up(c, "its match was interrupted");
	switch (c->phase) {
	case IDLE:
		return added_take(c) && c->keys_due_ns < c->due_ns ? c->keys_due_ns + 1 : c->due_ns;
	case PROBING:
		rc = versions_probe(c);
		if (rc == APUS_EAGAIN)
			return feed_soon(&c->feed);
		if (rc == 0)
			open_round(c);
		else
			give_up(c, apus_last_error(rc));
		break;
	case SEARCHING:
		search(c);
		return c->phase == SEARCHING && c->is_held ? feed_soon(&c->feed) : 0;
	case MATCHING:
		if (apus_writer_matched(c->feed.writer) > 0)
			enter(c, SETTLING,
			      c->requested.reliability == APUS_RELIABLE ? 0 : SETTLE_NS);
		else if (is_over)
			end_unmatched(c);
		else
			return feed_soon(&c->feed);
		break;
	case SETTLING:
		if (!is_over)
			return c->phase_end_ns;
		enter(c, SENDING, 0);
		break;
	case SENDING: return send_step(c);
	case DRAINING:
		rc = is_over ? apus_writer_wait_acked(c->feed.writer, 0) : APUS_ETIMEDOUT;
		if (rc == APUS_ETIMEDOUT)
			return feed_soon(&c->feed);
		if (rc == 0)
			search_from(c, c->version->next);
		else
			give_up(c, apus_last_error(rc));
		break;
	}
	return 0;
}

/* A reader that resumes waits for the first version of its topic and type. */
static bool is_due(const struct client *c)
{
	if (c->due_ns != INT64_MAX || !c->resumes)
		return session_now_ns() >= c->due_ns;
	return first_fitting(c);
}

/* The reader itself sees when a request has been answered. */
static void publish_served(struct client *c)
{
	const struct topic_version *version = first_fitting(c);
	const bool is_done = (c->resumes || (c->has_had_all && !c->is_urgent && !c->keys &&
					     (c->phase == IDLE || c->is_notice))) &&
			     mirror_safe_id(c->store, c->publication.topic) == INT64_MAX;

	tap_lock(c->store->tap);
	c->served = is_done ? version != NULL : -1;
	if (version && version->id > c->whole_version_id)
		revoke_served(c);
	tap_unlock(c->store->tap);
}

/* The row behind which a reader is still to be served; INT64_MAX: none. */
static int64_t served_id(const struct client *c)
{
	const int64_t scheduled_id = c->is_urgent ? c->due_id : INT64_MAX;

	if (c->resumes)
		return c->phase == SENDING && c->request->is_open ? c->after_id : INT64_MAX;
	if (c->keeps_all && session_now_ns() - c->joined_ns < JOINING_NS)
		return 0;
	return c->phase >= SEARCHING && c->phase <= SENDING && c->after_id < scheduled_id
		       ? c->after_id
		       : scheduled_id;
}

static int64_t first_replayed(const struct client *c)
{
	int64_t id = INT64_MAX;

	for (; c; c = c->next) {
		const int64_t own_id = served_id(c);

		id = own_id < id ? own_id : id;
	}
	return id == INT64_MAX ? 0 : id + 1;
}

/* An ordinary reader needs a round for the note, but none of the rows. */
static void spread_doubts(struct store *store, struct client *first)
{
	for (struct client *c = first; c; c = c->next)
		if (doubts_take_news(c) && !c->resumes)
			schedule_round(c, store->database.last_id, 0, true);
	for (struct topic_version *version = store->database.versions; version;
	     version = version->next)
		version->new_doubts = 0;
	store->has_new_doubts = false;
}

int64_t scheduler_poll(struct store *store)
{
	struct client *first = update_clients(store);
	int64_t next_ns = INT64_MAX;
	unsigned rounds = 0;

	if (store->has_new_doubts)
		spread_doubts(store, first);
	for (const struct client *c = first; c; c = c->next)
		rounds += c->phase != IDLE && !c->keeps_all && !c->is_notice &&
			  session_now_ns() - c->feed.progress_ns < STALL_NS;
	for (struct client *c = first; c; c = c->next) {
		int64_t due_ns = 0;

		/* A writer that the store takes for alive may be dead, or out of the reader's reach. */
		if (c->is_asking && !c->has_had_all && !c->resumes)
			schedule_round(c, 0, 0, true);
		if (c->phase == IDLE &&
		    (is_due(c) || (session_now_ns() >= c->keys_due_ns && added_take(c)))) {
			if (!c->keeps_all && rounds++ >= ROUNDS_MAX)
				due_ns = session_deadline(NS_PER_MS);
			else if (is_due(c))
				begin_round(c);
			else
				begin_repeats(c);
		}
		for (unsigned n = 0; n < STEPS_MAX && due_ns == 0; n++) {
			due_ns = step(c);
			if (c->phase != IDLE && due_ns != INT64_MAX)
				intake_interpose(store);
		}
		if (c->is_asking)
			publish_served(c);
		next_ns = due_ns < next_ns ? due_ns : next_ns;
	}
	store->database.replayed_id = first_replayed(first);
	return next_ns;
}

void scheduler_fini(struct store *store)
{
	for (struct client *c = store->clients; c; c = c->next)
		c->left = true;
	update_clients(store);
}
