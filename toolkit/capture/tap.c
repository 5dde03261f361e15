/* SPDX-License-Identifier: Apache-2.0 */
/* Follows the writers of a domain; see tap.h. */
#include "toolkit/capture/tap.h"

#include <inttypes.h>
#include <pthread.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <apus/group.h>
#include <apus/log.h>
#include <apus/store.h>
#include <apus/stream.h>
#include <apus/user_data.h>

#include "base/shared/refusal.h"
#include "toolkit/common/display.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"
#include "toolkit/capture/origins.h"
#include "toolkit/common/ros.h"

#define NAME_BYTES 256
/* The longest that tap_poll() waits for a type. */
#define SLICE_NS INT64_C(5000000)
/* The longest that a change waits for earlier ones of its writer. */
#define HOLD_NS INT64_C(1000000000)
/* The time that a Discovery Server may take to tell a writer of a new reader. */
#define INTRODUCTION_NS INT64_C(3000000000)
/* How long the last changes of a writer may follow its departure, and how long an expired writer may return. */
#define LATE_NS   INT64_C(3000000000)
#define RETURN_NS INT64_C(3600000000000)

/* One raw reader. It stays after its writers have left, so that their successors match at once. */
struct subscription {
	struct subscription *next;
	struct tap *tap;
	struct publication publication; /* of the first writer */
	bool has_hash; /* with a filter, each version of a type has its own reader */
	uint8_t hash[APUS_TYPE_HASH_BYTES];
	bool has_unmarked;          /* under the lock */
	uint64_t unmatched;         /* see count_unmatched(), of forgotten sources; likewise */
	struct apus_filter *filter; /* the reader's, or NULL; under the lock */
	/* The rest belongs to the polling thread. */
	bool has_marked, has_held;
	struct apus_raw_reader *reader;
	struct apus_reader *placeholder; /* see introduce() */
	bool tried;
	struct tap_losses losses;
};

struct tap {
	struct apus_participant *participant;
	const struct tap_options *options;
	const struct tap_handler *handler;
	struct apus_graph_watch *watch;
	struct apus_subscriber *ordered; /* of the readers that keep the order between topics */
	int event_fd;
	/* Sources that wait for their type, the oldest first; the polling thread's. */
	struct source *untyped;

	pthread_mutex_t lock; /* guards the rest; the lists grow only at their heads */
	pthread_cond_t resolved;
	struct subscription *subscriptions;
	struct source *sources, *recent;
	struct source *fresh, **fresh_end; /* not yet seen by the polling thread */
	void *by_guid;                     /* a tsearch() tree of each writer's newest source */
	void *origins;                     /* see origins.h */
	bool stopped, short_of_memory;
	bool holding; /* a sequencer may hold changes */
};

void tap_lock(struct tap *t)
{
	pthread_mutex_lock(&t->lock);
}

void tap_unlock(struct tap *t)
{
	pthread_mutex_unlock(&t->lock);
}

int tap_fd(const struct tap *t)
{
	return t->event_fd;
}

void tap_wake(struct tap *t)
{
	eventfd_write(t->event_fd, 1);
}

/* ---- sources ---- */

/* A source starts with its GUID. */
static int compare_guids(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct apus_guid));
}

struct source *tap_find(struct tap *t, const struct apus_guid *writer)
{
	if (!t->recent || compare_guids(t->recent, writer) != 0) {
		struct source **node = tfind(writer, &t->by_guid, compare_guids);

		t->recent = node ? *node : NULL;
	}
	return t->recent;
}

struct source *tap_sources(const struct tap *t)
{
	return t->sources;
}

static uint8_t durability_for(const struct tap *t, const struct apus_qos *offered)
{
	return offered->durability < t->options->max_durability ? offered->durability
								: t->options->max_durability;
}

/* Interop: Cyclone DDS sends its history to reliable readers only. */
static uint8_t reliability_for(const struct tap *t, const struct apus_qos *offered)
{
	return t->options->spares_writers && durability_for(t, offered) == APUS_VOLATILE
		       ? APUS_BEST_EFFORT
		       : offered->reliability;
}

/* Whether the library can merge a writer with the others of its publisher. */
static bool is_ordered(const struct tap *t, const struct apus_qos *offered)
{
	return t->options->may_delay && offered->ordered_access &&
	       offered->access_scope == APUS_SCOPE_GROUP &&
	       reliability_for(t, offered) == APUS_RELIABLE;
}

/* A reader for another version of the type may filter differently, or not at all. */
static bool filters_alike(const struct tap *t, const struct subscription *sub,
			  const struct source *s)
{
	return !t->options->filter ||
	       (sub->has_hash == s->has_hash && memcmp(sub->hash, s->hash, sizeof(s->hash)) == 0);
}

static bool serves(const struct tap *t, const struct subscription *sub, const struct source *s)
{
	const struct apus_qos *a = &sub->publication.qos, *b = &s->publication.qos;

	return filters_alike(t, sub, s) && reliability_for(t, a) == reliability_for(t, b) &&
	       a->ownership == b->ownership && durability_for(t, a) == durability_for(t, b) &&
	       is_ordered(t, a) == is_ordered(t, b) &&
	       publication_same_place(&sub->publication, &s->publication);
}

static struct subscription *subscription_for(struct tap *t, const struct source *s)
{
	struct subscription *sub = t->subscriptions;

	while (sub && !serves(t, sub, s))
		sub = sub->next;
	if (sub)
		return sub;
	sub = calloc(1, sizeof(*sub));
	if (!sub ||
	    !publication_init(&sub->publication, s->publication.topic, s->publication.type_name,
			      s->publication.keyed, &s->publication.qos)) {
		free(sub);
		return NULL;
	}
	sub->tap = t;
	sub->has_hash = s->has_hash;
	memcpy(sub->hash, s->hash, sizeof(sub->hash));
	sub->next = t->subscriptions;
	t->subscriptions = sub;
	return sub;
}

static unsigned kind_of(const struct subscription *sub)
{
	const struct apus_qos *offered = &sub->publication.qos;

	return (reliability_for(sub->tap, offered) == APUS_RELIABLE ? READER_RELIABLE : 0) |
	       (durability_for(sub->tap, offered) != APUS_VOLATILE ? READER_DURABLE : 0);
}

/* The kind of a new source's own reader, and those of the weaker readers that it matches. */
static unsigned awaited_kinds(const struct tap *t, const struct source *s)
{
	const unsigned own = kind_of(s->home);
	unsigned kinds = 1U << own;

	if (is_ordered(t, &s->publication.qos))
		return kinds;
	for (const struct subscription *sub = t->subscriptions; sub && t->options->may_delay;
	     sub = sub->next)
		if ((kind_of(sub) & ~own) == 0 &&
		    sub->publication.qos.ownership == s->publication.qos.ownership &&
		    publication_same_place(&sub->publication, &s->publication) &&
		    filters_alike(t, sub, s))
			kinds |= 1U << kind_of(sub);
	return kinds;
}

static void free_source(struct source *s)
{
	if (!s)
		return;
	publication_fini(&s->publication);
	policy_data_fini(&s->data);
	sequencer_fini(&s->sequencer);
	free(s);
}

static void pass_on(struct source *s, const struct apus_raw_sample *sample)
{
	const struct tap_handler *handler = s->home->tap->handler;

	if (s->first_seq == 0 || sample->seq < s->first_seq)
		s->first_seq = sample->seq;
	if (sample->seq > s->last_seq)
		s->last_seq = sample->seq;
	handler->on_sample(handler->user, s, sample);
}

/* False if a store has brought this change of a live writer. */
static bool is_new(struct tap *t, struct source *s, int64_t seq)
{
	struct recorded_origin *o = s->recorded;

	if (!o && (o = s->recorded = origins_find(&t->origins, &s->guid)))
		o->user_count++;
	if (!o || seq <= o->last_seq)
		return !o || origin_fill(o, seq);
	origin_advance(o, seq,
		       o->sender && o->sender != s && !t->options->filter &&
			       s->publication.qos.history == APUS_KEEP_ALL);
	o->sender = o->channel = s;
	return true;
}

static void deliver(void *user, const struct apus_raw_sample *sample)
{
	struct source *s = user;
	struct tap *t = s->home->tap;

	if (t->handler->on_original || is_new(t, s, sample->seq))
		pass_on(s, sample);
}

static struct source *make_source(const struct apus_graph_event *event)
{
	const struct apus_endpoint_info *e = event->endpoint;
	const struct apus_endpoint_data data = apus_endpoint_info_data(e);
	const struct apus_bytes policies[POLICY_DATA_COUNT] = {data.user_data, data.topic_data,
							       data.group_data};
	struct source *s = calloc(1, sizeof(*s));
	char ros_hash[APUS_ROS_HASH_BYTES];

	if (!s ||
	    !publication_init(&s->publication, e->topic, e->type_name, event->keyed, e->qos)) {
		free(s);
		return NULL;
	}
	s->guid = e->guid;
	s->origin = apus_endpoint_info_origin(e);
	s->unseen = apus_participant_info_unseen(event->participant);
	s->is_of_store =
		strncmp(event->participant->name, APUS_STORE_NAME, strlen(APUS_STORE_NAME)) == 0;
	s->is_of_apus = strcmp(event->participant->vendor, "Apus") == 0;
	s->is_of_cyclone = strcmp(event->participant->vendor, "Cyclone DDS") == 0;
	s->is_of_fast_dds = strcmp(event->participant->vendor, "Fast DDS") == 0;
	/* Fast DDS lays the types of ROS out as everyone does. */
	s->has_dialect = s->is_of_fast_dds && !ros_owns_topic(e->topic);
	s->sequencer = (struct sequencer){deliver, s};
	if (apus_endpoint_info_ros_hash(e, ros_hash))
		ros_find_hash(ros_hash, s->ros_hash);
	for (size_t i = 0; i < POLICY_DATA_COUNT; i++)
		s->data.texts[i] =
			policies[i].bytes ? base64_of(policies[i].data, policies[i].bytes) : NULL;
	s->has_hash = e->complete_hash != NULL;
	if (s->has_hash)
		memcpy(s->hash, e->complete_hash, sizeof(s->hash));
	return s;
}

static void end_source(struct tap *t, struct source *s, const struct apus_graph_event *event)
{
	if (!s || s->ended)
		return;
	sequencer_flush(&s->sequencer);
	s->ended = true;
	s->forget_ns = session_deadline(event->change == APUS_GRAPH_EXPIRED ? RETURN_NS : LATE_NS);
	if (t->handler->on_end)
		t->handler->on_end(t->handler->user, s, event);
}

static void queue_fetch(struct tap *t, struct source *s)
{
	s->resolved = s->awaits_change = false;
	s->fetch_end_ns = 0;
	s->next_pending = NULL;
	*t->fresh_end = s;
	t->fresh_end = &s->next_pending;
}

static void begin_source(struct tap *t, const struct apus_graph_event *event, struct source *former)
{
	struct source *s = make_source(event), **node;

	if (s && former && !former->ended &&
	    publication_equal(&s->publication, &former->publication)) {
		free_source(s); /* no policy that matters here has changed */
		return;
	}
	if (s)
		s->home = subscription_for(t, s);
	node = s && s->home ? tsearch(s, &t->by_guid, compare_guids) : NULL;
	if (!node) {
		t->short_of_memory = true;
		free_source(s);
		return;
	}
	s->sequencer.awaited = awaited_kinds(t, s);
	s->carrier = former ? former->carrier : NULL;
	s->type = former ? former->type : NULL; /* its match goes on through a change of QoS */
	end_source(t, former, event);
	/* A store drops duplicates by itself, and must see the history of a writer that returns. */
	if (former && !(t->handler->on_original && event->change == APUS_GRAPH_APPEARED)) {
		s->first_seq = s->last_seq = s->sequencer.last_seq = former->last_seq;
		s->former_home = former->home;
	}
	t->recent = *node = s;
	s->next = t->sources;
	t->sources = s;
	queue_fetch(t, s);
}

static void on_graph_change(const struct apus_graph_event *event, void *user)
{
	const struct apus_endpoint_info *e = event->endpoint;
	struct tap *t = user;
	bool wanted;

	tap_lock(t);
	wanted = t->handler->on_event(t->handler->user, event);
	if (e && e->is_writer && !e->local) {
		if (event->change >= APUS_GRAPH_LEFT)
			end_source(t, tap_find(t, &e->guid), event);
		else if (wanted)
			begin_source(t, event, tap_find(t, &e->guid));
	}
	tap_unlock(t);
	tap_wake(t);
}

bool tap_may_forget(const struct source *s, uint64_t consumed_count)
{
	return s->last_entry <= consumed_count && s->has_begun && !s->has_stream &&
	       !s->sequencer.held && session_now_ns() >= s->forget_ns;
}

/* The origin of a stored writer stays, since a store may bring its changes again. */
static void release_origin(struct tap *t, const struct source *s)
{
	struct recorded_origin *o = s->recorded;

	if (o->sender == s)
		o->sender = NULL;
	if (o->channel == s) {
		s->home->unmatched += o->missed;
		o->channel = NULL;
		o->missed = 0;
		apus_ranges_fini(&o->lost);
	}
	if (--o->user_count == 0 && s->publication.qos.durability < APUS_TRANSIENT)
		origins_remove(&t->origins, o);
}

void tap_forget(struct tap *t, bool (*is_done)(void *user, struct source *source), void *user)
{
	for (struct source **link = &t->sources, *s; (s = *link);) {
		if (!s->ended || !s->resolved || !is_done(user, s)) {
			link = &s->next;
			continue;
		}
		if (tap_find(t, &s->guid) == s)
			tdelete(s, &t->by_guid, compare_guids);
		if (s->recorded)
			release_origin(t, s);
		t->recent = NULL;
		*link = s->next;
		free_source(s);
	}
}

/* ---- receiving ---- */

/* Ends the waits that are over at a monotonic time. Under the lock. */
static void release_held(struct tap *t, int64_t now_ns)
{
	if (!t->holding)
		return;
	t->holding = false;
	for (struct source *s = t->sources; s; s = s->next) {
		if (s->sequencer.held && s->release_ns <= now_ns)
			sequencer_flush(&s->sequencer);
		t->holding |= s->sequencer.held != NULL;
	}
}

/* A stream is recorded as one writer. A stored change of a plain writer keeps the identity of its feed. */
static void merge_original(struct tap *t, struct source *s, const struct apus_raw_sample *sample,
			   const struct apus_raw_sample *original, unsigned tag)
{
	struct recorded_origin *o;

	/* The reader passes on only the first copy of a stream's event, whichever writer sends it. */
	if (tag & APUS_FEED_VALUE && tag & APUS_FEED_FLAG_LIVE &&
	    !(tag & APUS_FEED_FLAG_EVENT && apus_guid_is_stream(&original->writer)))
		return;
	o = origins_find(&t->origins, &original->writer);
	if (o && original->seq <= o->last_seq &&
	    !(tag & APUS_FEED_FLAG_EVENT && origin_fill(o, original->seq)))
		return;
	if (o && original->seq > o->last_seq) {
		origin_advance(o, original->seq, false);
		o->sender = s;
	}
	if (o && apus_guid_is_stream(&o->guid)) {
		s = o->channel = o->channel ? o->channel : s;
		s->has_stream = true;
		sample = original;
	} else {
		s->first_seq = 1; /* the feed's earlier changes were notes or duplicates */
	}
	pass_on(s, sample);
}

/* Returns false for a plain change. A repeat that a stream's writer makes for a watch list has no tag. */
static bool take_original(struct subscription *sub, struct source *s,
			  const struct apus_raw_sample *sample)
{
	const struct tap_handler *handler = sub->tap->handler;
	struct apus_raw_sample original = *sample;
	struct apus_sample_identity id;
	const unsigned tag = apus_raw_sample_origin(sample, &id);

	if (tag == 0 || id.seq < 1)
		return tag || !s->is_of_store;
	original.writer = id.guid;
	original.seq = id.seq;
	if (!s->is_of_store && s->number_offset == id.seq - sample->seq)
		s->in_step_seq = id.seq;
	s->number_offset = id.seq - sample->seq;
	s->arrived_seq = id.seq;
	if (reliability_for(sub->tap, &sub->publication.qos) !=
	    reliability_for(sub->tap, &s->publication.qos))
		return true;
	/* A feed begins once any reader has matched. With overlapping partitions, that need not be its own. */
	if (!s->carrier && sample->seq == 1)
		s->carrier = sub;
	if (!handler->on_original)
		merge_original(sub->tap, s, sample, &original, tag);
	else if (!s->is_of_store || sub == s->carrier)
		handler->on_original(handler->user, s, &original, tag);
	return true;
}

/* The reader of another version may be the only one that gets a writer's first changes. */
static bool passes_own_filter(const struct subscription *sub, const struct source *s,
			      const struct apus_raw_sample *sample)
{
	return !s->home->filter || filters_alike(sub->tap, sub, s) || !sample->payload ||
	       sample->key_only ||
	       apus_filter_match(s->home->filter, sample->payload, sample->payload_bytes) != 0;
}

static void on_sample(void *user, const struct apus_raw_sample *sample)
{
	struct subscription *sub = user;
	struct tap *t = sub->tap;
	struct source *s;

	tap_lock(t);
	s = tap_find(t, &sample->writer);
	if (s && s->awaits_change)
		queue_fetch(t, s);
	if (s) {
		s->has_sent = true;
		s->arrived_seq = sample->seq;
		s->arrival = apus_raw_sample_arrival(sample);
	}
	if (s && s->has_dialect)
		sample = apus_raw_sample_standard(sample, s->type);
	/* Once its own reader has begun, a plain one would bring a writer's changes ahead of their turn. */
	if (s && sub == s->home && is_ordered(t, &s->publication.qos))
		s->heeds_home_only = true;
	if (s && s->heeds_home_only && !is_ordered(t, &sub->publication.qos))
		s = NULL;
	if (s && (sub == s->former_home || passes_own_filter(sub, s, sample)) &&
	    !((s->is_of_store || apus_guid_is_stream(&s->origin)) &&
	      take_original(sub, s, sample))) {
		const bool was_holding = s->sequencer.held != NULL;

		if (sample->seq - 1 > s->sequencer.last_seq && s->sequencer.last_seq &&
		    apus_raw_sample_previous(sample) == s->sequencer.last_seq)
			s->skipped_to = sample->seq;
		sequencer_add(&s->sequencer, sample, kind_of(sub),
			      sub == s->home || sub == s->former_home);
		if (s->sequencer.held && !was_holding) {
			s->release_ns = session_deadline(HOLD_NS);
			t->holding = true;
		}
	}
	tap_unlock(t);
}

static bool has_room(void *user, uint32_t)
{
	struct subscription *sub = user;
	struct tap *t = sub->tap;
	bool room;

	if (!t->handler->has_room)
		return true;
	tap_lock(t);
	room = t->handler->has_room(t->handler->user);
	if (t->options->defers_acks && !sub->has_unmarked)
		tap_wake(t);
	sub->has_unmarked = true;
	tap_unlock(t);
	return room;
}

/* Two partition patterns never match each other, so the reader needs a name that fits. */
static void name_fitting(const char *pattern, char name_out[NAME_BYTES])
{
	size_t at = 0;

	for (; *pattern && at < NAME_BYTES - 1; pattern++) {
		const char *close = *pattern == '[' && pattern[1] ? strchr(pattern + 2, ']') : NULL;

		if (close && pattern[1] != '!')
			name_out[at++] = pattern[1];
		else if (close || *pattern == '?' || *pattern == '*')
			name_out[at++] = '_';
		else
			name_out[at++] = *pattern;
		pattern = close ? close : pattern;
	}
	name_out[at] = '\0';
}

/* Gives the source's own subscription its filter. Returns false if it gets none. */
static bool open_filter(struct tap *t, const struct source *s)
{
	const struct tap_options *o = t->options;
	struct apus_filter *filter;
	struct apus_filter_error error = {.reason = "its type is not known; pass --idl FILE"};

	if (!o->filter || (t->handler->is_unfiltered &&
			   t->handler->is_unfiltered(t->handler->user, s->publication.topic)))
		return false;
	if (s->type && apus_filter_open(s->type, o->filter, o->parameters->items,
					o->parameters->count, &filter, &error) == 0) {
		tap_lock(t);
		s->home->filter = filter;
		tap_unlock(t);
		return true;
	}
	complain("warning: topic %s is not filtered: %s", shown(s->publication.topic),
		 error.reason);
	return false;
}

/* The reader requests the writer's reliability and durability, and the least of all else. */
/* A writer answers only participants that it knows, and a Discovery Server tells it only of those with a
 * reader of its topic. Until the real reader exists, one in a partition of its own stands in. */
static void introduce(struct subscription *sub)
{
	static const char *const partition = "apus.type_lookup";
	struct apus_qos qos;
	const struct apus_reader_options o = {sizeof(o), sub->publication.topic,
					      apus_type_opaque(sub->publication.keyed),
					      sub->publication.type_name, &qos};

	if (sub->tried || sub->placeholder)
		return;
	apus_qos_reader_default(&qos);
	qos.partitions = &partition;
	qos.partition_count = 1;
	/* After a failure the type may stay unknown, which the commands report. */
	(void)apus_reader_new(sub->tap->participant, &o, &sub->placeholder);
}

static void end_introduction(struct subscription *sub)
{
	apus_reader_destroy(sub->placeholder);
	sub->placeholder = NULL;
}

static void subscribe(struct tap *t, const struct source *s)
{
	char names[QOS_PARTITIONS_MAX][NAME_BYTES];
	struct subscription *sub = s->home;
	const struct apus_qos *offered = &sub->publication.qos;
	const char *partitions[QOS_PARTITIONS_MAX];
	struct apus_endpoint_data data = {0};
	char ros_data[ROS_USER_DATA_BYTES];
	struct apus_qos qos;
	struct apus_reader_options o = {sizeof(o),
					sub->publication.topic,
					apus_type_opaque(sub->publication.keyed),
					sub->publication.type_name,
					&qos,
					&data,
					.never_blocks = t->options->spares_writers,
					.defers_acks = t->options->defers_acks,
					.is_recorder = !t->handler->on_original};
	int rc;

	if (sub->tried)
		return;
	sub->tried = true;
	apus_qos_reader_default(&qos);
	qos.reliability = reliability_for(t, offered);
	qos.durability = durability_for(t, offered);
	qos.ownership = offered->ownership;
	qos.latency_budget_ns = APUS_INFINITE_NS;
	qos.history = APUS_KEEP_ALL;
	qos.max_sample_bytes = t->options->max_sample_bytes;
	qos.partitions = partitions;
	for (uint32_t i = 0; i < offered->partition_count && i < QOS_PARTITIONS_MAX; i++) {
		name_fitting(offered->partitions[i], names[i]);
		partitions[qos.partition_count++] = names[i];
	}
	if (is_ordered(t, offered)) {
		qos.access_scope = APUS_SCOPE_GROUP;
		qos.ordered_access = true;
		o.subscriber = t->ordered;
	}
	if (open_filter(t, s)) {
		o.type = s->type;
		o.filter_expression = t->options->filter;
		o.filter_parameters = t->options->parameters->items;
		o.filter_parameter_count = t->options->parameters->count;
	}
	/* One reader serves the publishers of all definitions, and each source keeps its own hash. */
	qos.consistency.ignore_member_names = *s->ros_hash != '\0';
	if (*s->ros_hash || ros_owns_topic(o.topic))
		data.user_data = ros_user_data(s->ros_hash, ros_data);
	rc = apus_raw_reader_new(t->participant, &o,
				 &(struct apus_raw_handler){on_sample, has_room, sub},
				 &sub->reader);
	sub->losses.unsubscribed = rc != 0;
	if (rc != 0)
		complain("cannot subscribe to %s: %s", shown(o.topic), apus_last_error(rc));
	end_introduction(sub);
}

/* Asks the writer for its type, and waits up to `timeout_ns` of the time that the source has left.
 * Returns NULL if there is no type; `is_fetching` then says whether it may still come. */
static const struct apus_type *fetch(struct tap *t, struct source *s, int64_t timeout_ns)
{
	const struct apus_type *type = NULL;
	int64_t left_ns;

	if (s->fetch_end_ns == 0)
		s->fetch_end_ns = session_deadline(t->options->type_wait_ns +
						   (t->options->has_servers ? INTRODUCTION_NS : 0));
	left_ns = s->fetch_end_ns - session_now_ns();
	if (timeout_ns > left_ns)
		timeout_ns = left_ns > 0 ? left_ns : 0;
	s->is_fetching = s->has_hash &&
			 !catalog_from_writer(t->options->catalog, t->participant, &s->guid,
					      s->hash, timeout_ns, &type) &&
			 left_ns > 0;
	return type;
}

/* Settles the type of a source. `type` is what its writer has provided, or NULL. */
static void resolve(struct tap *t, struct source *s, const struct apus_type *type)
{
	/* Stores must agree on the type of a feed, whatever files each has. */
	bool guessed = !type && s->is_of_store && t->handler->on_original;

	if (!type)
		type = catalog_from_files(t->options->catalog, s->publication.type_name);
	guessed |= !type;
	if (!type)
		type = apus_type_builtin(s->publication.type_name);
	tap_lock(t);
	s->type = type && apus_type_is_keyed(type) == s->publication.keyed ? type : NULL;
	s->guessed = guessed;
	s->resolved = true;
	/* The writer may have been frozen or out of reach. A change shows that it can answer again. */
	s->awaits_change = guessed && s->has_hash && !s->has_sent && t->options->defers_acks;
	pthread_cond_broadcast(&t->resolved);
	tap_unlock(t);
}

/* Lets the readers match a writer of Fast DDS. So no sample arrives before the type that converts it. */
static void admit(struct tap *t, const struct source *s, const struct apus_type *type)
{
	if (s->is_of_fast_dds)
		apus_raw_settle_type(t->participant, &s->guid, type);
}

/*
 * A writer may leave as soon as a reader has acknowledged its samples, and then its type cannot be
 * fetched any more. So each source gets its reader after the fetch. All fetches run at the same
 * time, and a slow one delays no other source.
 */
static void advance_fetches(struct tap *t, int64_t wait_ns)
{
	for (struct source **link = &t->untyped, *s; (s = *link);) {
		const struct apus_type *type;

		if (!s->has_dialect && s->fetch_end_ns == 0)
			admit(t, s, NULL);
		type = fetch(t, s, wait_ns);
		wait_ns = 0;
		if (s->is_fetching) {
			if (t->options->has_servers)
				introduce(s->home);
			link = &s->next_pending;
			continue;
		}
		*link = s->next_pending;
		resolve(t, s, type);
		if (s->has_dialect)
			admit(t, s, s->type);
		subscribe(t, s);
		if (s->has_begun)
			continue;
		t->handler->on_source(t->handler->user, s);
		tap_lock(t);
		s->has_begun = true;
		tap_unlock(t);
	}
}

static void poll_sources(struct tap *t, int64_t wait_ns)
{
	struct source **end = &t->untyped;
	bool short_of_memory;

	while (*end)
		end = &(*end)->next_pending;
	tap_lock(t);
	release_held(t, session_now_ns());
	*end = t->fresh;
	t->fresh = NULL;
	t->fresh_end = &t->fresh;
	short_of_memory = t->short_of_memory;
	t->short_of_memory = false;
	tap_unlock(t);
	if (short_of_memory)
		complain("a writer is not followed: no memory");
	advance_fetches(t, wait_ns);
	if (t->untyped)
		tap_wake(t);
}

void tap_poll(struct tap *t)
{
	eventfd_t count;

	eventfd_read(t->event_fd, &count);
	poll_sources(t, SLICE_NS);
}

void tap_await_type(struct tap *t, const struct source *s)
{
	tap_lock(t);
	while (!s->resolved && !t->stopped)
		pthread_cond_wait(&t->resolved, &t->lock);
	tap_unlock(t);
}

static struct subscription *subscriptions_of(struct tap *t)
{
	struct subscription *first;

	tap_lock(t);
	first = t->subscriptions;
	tap_unlock(t);
	return first;
}

void tap_resume(struct tap *t)
{
	for (struct subscription *sub = subscriptions_of(t); sub; sub = sub->next)
		if (sub->reader)
			apus_raw_reader_resume(sub->reader);
}

void tap_mark(struct tap *t)
{
	tap_lock(t);
	for (struct subscription *sub = t->subscriptions; sub; sub = sub->next) {
		sub->has_marked |= sub->has_unmarked || sub->has_held;
		sub->has_unmarked = sub->has_held = false;
	}
	tap_unlock(t);
	for (struct subscription *sub = subscriptions_of(t); sub; sub = sub->next)
		if (sub->has_marked)
			apus_raw_reader_mark(sub->reader);
}

bool tap_hold_untyped(struct tap *t)
{
	if (t->stopped)
		return true;
	poll_sources(t, 0);
	for (struct subscription *sub = t->untyped ? subscriptions_of(t) : NULL; sub;
	     sub = sub->next) {
		for (const struct source *s = t->untyped; s && sub->has_marked;
		     s = s->next_pending) {
			if (strcmp(s->publication.topic, sub->publication.topic) != 0)
				continue;
			apus_raw_reader_unmark(sub->reader, &s->guid);
			sub->has_held = true;
		}
	}
	return t->untyped;
}

void tap_acknowledge(struct tap *t)
{
	for (struct subscription *sub = subscriptions_of(t); sub; sub = sub->next) {
		if (sub->has_marked)
			apus_raw_reader_acknowledge(sub->reader);
		sub->has_marked = false;
	}
}

void tap_reject(struct tap *t, const struct source *s)
{
	for (struct subscription *sub = subscriptions_of(t); sub; sub = sub->next)
		apus_raw_reader_reject(sub->reader, &s->guid);
}

int64_t tap_lease_left(const struct source *s)
{
	int64_t left_ns = APUS_INFINITE_NS;

	(void)apus_raw_reader_lease_left(s->home->reader, &s->guid, &left_ns);
	return left_ns;
}

/* No reader counts what a writer has dropped between two matches. */
static uint64_t count_unmatched(struct tap *t, const char *topic)
{
	uint64_t missed = 0;

	tap_lock(t);
	for (const struct source *s = t->sources; s; s = s->next)
		if (s->recorded && s->recorded->channel == s &&
		    (!topic || strcmp(topic, s->publication.topic) == 0))
			missed += s->recorded->missed;
	for (const struct subscription *sub = t->subscriptions; sub; sub = sub->next)
		if (sub->unmatched && (!topic || strcmp(topic, sub->publication.topic) == 0))
			missed += sub->unmatched;
	tap_unlock(t);
	return missed;
}

struct tap_losses tap_losses(struct tap *t, const char *topic)
{
	struct tap_losses sum = {.reader.lost = count_unmatched(t, topic)};

	for (struct subscription *sub = subscriptions_of(t); sub; sub = sub->next) {
		if (topic && strcmp(topic, sub->publication.topic) != 0)
			continue;
		if (sub->reader)
			apus_raw_reader_losses(sub->reader, &sub->losses.reader);
		sum.reader.lost += sub->losses.reader.lost;
		sum.reader.too_large += sub->losses.reader.too_large;
		sum.unsubscribed |= sub->losses.unsubscribed;
	}
	return sum;
}

int tap_report_losses(struct tap *t)
{
	const struct tap_losses all = tap_losses(t, NULL);

	apus_log_flush();
	if (all.reader.lost > all.reader.too_large && t->options->defers_acks)
		complain("%" PRIu64
			 " samples did not reach this store from their writers; that is normal "
			 "for replaced KEEP_LAST values, and --list shows what else is missing",
			 all.reader.lost - all.reader.too_large);
	else if (all.reader.lost > all.reader.too_large)
		complain("%" PRIu64 " samples were lost before they were received; make their "
			 "writers reliable and KEEP_ALL, and let them wait for acknowledgements",
			 all.reader.lost - all.reader.too_large);
	if (all.reader.too_large)
		return complain_failed("%" PRIu64 " samples were too large; raise --max-sample",
				       all.reader.too_large);
	return all.unsubscribed ? EXIT_FAILED : EXIT_DONE;
}

/* ---- life ---- */

int tap_create(struct apus_participant *participant, const struct tap_options *options,
	       const struct tap_handler *handler, struct tap **tap_out)
{
	struct tap *t = calloc(1, sizeof(*t));

	if (!t)
		return complain_failed("no memory");
	t->participant = participant;
	t->options = options;
	t->handler = handler;
	t->fresh_end = &t->fresh;
	pthread_mutex_init(&t->lock, NULL);
	pthread_cond_init(&t->resolved, NULL);
	t->event_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	*tap_out = t;
	apus_raw_await_types(participant);
	if (t->event_fd >= 0 &&
	    apus_subscriber_create(
		    participant,
		    &(struct apus_group_options){APUS_SCOPE_GROUP, .ordered_access = true},
		    &t->ordered) == 0 &&
	    apus_graph_watch_create(participant, on_graph_change, t, &t->watch) == 0)
		return EXIT_DONE;
	tap_destroy(t);
	*tap_out = NULL;
	return complain_failed("cannot watch the domain: %s", apus_refusal(errno));
}

void tap_stop(struct tap *t)
{
	apus_graph_watch_destroy(t->watch);
	t->watch = NULL;
	tap_losses(t, NULL);
	for (struct subscription *sub = t->subscriptions; sub; sub = sub->next) {
		apus_raw_reader_destroy(sub->reader);
		sub->reader = NULL;
		end_introduction(sub);
	}
	tap_lock(t);
	release_held(t, INT64_MAX);
	tap_unlock(t);
	/* Samples that are still to be written need their types. */
	for (struct source *s = t->sources; s; s = s->next)
		if (!s->resolved && (s->first_seq || s->has_sent))
			resolve(t, s, fetch(t, s, APUS_INFINITE_NS));
	tap_lock(t);
	t->stopped = true;
	pthread_cond_broadcast(&t->resolved);
	tap_unlock(t);
}

void tap_destroy(struct tap *t)
{
	if (!t)
		return;
	tap_stop(t);
	for (struct source *s = t->sources, *next; s; s = next) {
		next = s->next;
		tdelete(s, &t->by_guid, compare_guids);
		free_source(s);
	}
	for (struct subscription *sub = t->subscriptions, *next; sub; sub = next) {
		next = sub->next;
		publication_fini(&sub->publication);
		apus_filter_close(sub->filter);
		free(sub);
	}
	if (t->ordered)
		apus_subscriber_destroy(t->ordered);
	origins_free(t->origins);
	if (t->event_fd >= 0)
		close(t->event_fd);
	pthread_cond_destroy(&t->resolved);
	pthread_mutex_destroy(&t->lock);
	free(t);
}
