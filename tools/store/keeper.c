/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the last samples of each instance; see store.h.
 *
 * A PERSISTENT sample is committed inside the reader's callback. The writer's acknowledgement
 * follows the callback, so whatever a writer has seen acknowledged survives kill -9 of the store.
 */
#include "tools/store/store.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "tools/common/display.h"
#include "tools/common/session.h"
#include "tools/common/terminal.h"

/* A writer that leaves in order has served every reader that it had time to discover. */
#define DISCOVERY_SKEW_NS (50 * NS_PER_MS)
#define FORGET_NS         (10000 * NS_PER_MS)

static struct writer_state *state_of(struct store *store, struct source *s)
{
	if (!s->user)
		s->user = calloc(1, sizeof(struct writer_state));
	if (!s->user && !store->database.failed) {
		complain("no memory");
		store->database.failed = true;
	}
	return s->user;
}

/* A second writer's samples can arrive before its type is settled. It has the first one's then. */
static const struct source *typed_like(const struct store *store, const struct source *s)
{
	for (const struct source *other = tap_sources(store->tap); other && !s->resolved;
	     other = other->next)
		if (other->resolved && other->type && stream_same_place(&other->stream, &s->stream))
			return other;
	return s;
}

static bool find_shelf(struct store *store, const struct source *s, struct writer_state *w,
		       const struct apus_raw_sample *first)
{
	const struct source *typed = typed_like(store, s);
	struct stream stream = s->stream;

	/* Writers that differ only in these share a shelf. */
	stream.qos.strength = 0;
	stream.qos.history = APUS_KEEP_ALL;
	stream_offer_representation(&stream.qos, first->payload, first->payload_bytes);
	if (typed->type && (!typed->guessed || type_fits(typed->type, first)))
		w->key_type = typed->type;
	w->shelf = database_shelf(&store->database, &stream, typed->guessed ? NULL : typed->type);
	return w->shelf != NULL;
}

/* Returns false if the change does not say which instance it belongs to. */
static bool find_instance(const struct source *s, struct writer_state *w,
			  const struct apus_raw_sample *sample, struct instance *instance_out)
{
	struct apus_raw_key_forms key;

	*instance_out = (struct instance){{0}};
	if (!s->stream.keyed)
		return true;
	if (w->key_type && apus_raw_key(w->key_type, sample, &key) == 0) {
		memcpy(instance_out->hash, key.hash, APUS_KEY_HASH_BYTES);
		/* Interop: Fast DDS 3 sends its own form of the hash with each sample. */
		memcpy(instance_out->alias, sample->key_hash ? sample->key_hash : key.fast_dds_hash,
		       APUS_KEY_HASH_BYTES);
		return true;
	}
	/* The samples of an unknown type can be told apart only if all of them carry a hash. */
	if (sample->key_hash && !w->warned) {
		memcpy(instance_out->hash, sample->key_hash, APUS_KEY_HASH_BYTES);
		memcpy(instance_out->alias, sample->key_hash, APUS_KEY_HASH_BYTES);
		return true;
	}
	if (!w->warned && !w->key_type)
		complain(
			"warning: the key of topic %s is not known, so all its samples are kept and "
			"disposes have no effect; pass its type with --idl FILE",
			shown(s->stream.topic));
	w->warned = !w->key_type;
	memset(instance_out, 0xff, sizeof(*instance_out));
	return false;
}

/* Whether what the store has of the instance takes precedence over this change. */
static bool is_outranked(struct store *store, const struct source *s,
			 const struct instance *instance, const struct apus_raw_sample *sample)
{
	const struct writer_state *w = s->user;
	struct apus_raw_sample latest;
	const struct source *owner;

	if (!database_latest(&store->database, w->shelf, instance, &latest))
		return false;
	if (memcmp(&latest.writer, &s->guid, sizeof(s->guid)) == 0)
		return sample->seq <= latest.seq; /* its history, sent again after a restart */
	if (sample->source_time_ns != INT64_MIN && sample->source_time_ns < latest.source_time_ns &&
	    (sample->source_time_ns < store->started_wall_ns ||
	     s->stream.qos.destination_order == APUS_BY_SOURCE))
		return true;
	owner = tap_find(store->tap, &latest.writer);
	return owner && !owner->ended && s->stream.qos.ownership == APUS_EXCLUSIVE &&
	       owner->stream.qos.strength > s->stream.qos.strength;
}

static uint32_t depth_of(const struct store *store, const struct source *s)
{
	if (store->depth)
		return store->depth;
	return s->stream.qos.history == APUS_KEEP_LAST ? s->stream.qos.depth : 0;
}

static void keep(struct store *store, struct source *s, const struct apus_raw_sample *sample)
{
	struct database *d = &store->database;
	struct writer_state *w = state_of(store, s);
	bool has_data = sample->payload && !sample->key_only, known;
	struct instance instance;

	if (!w || (!w->shelf && !find_shelf(store, s, w, sample)))
		return;
	known = find_instance(s, w, sample, &instance);
	if (known && is_outranked(store, s, &instance, sample))
		return;
	/* A late joiner is not told of a disposed instance (DDS 1.4 §2.2.3.5, cleanup delay 0). */
	if (known && (sample->kind & APUS_DISPOSE))
		database_remove(d, w->shelf, instance.hash);
	else if (has_data)
		database_put(d, w->shelf, &instance, sample, known ? depth_of(store, s) : 0);
	if (s->stream.qos.durability == APUS_PERSISTENT)
		database_commit(d);
}

void keeper_on_sample(void *user, struct source *s, const struct apus_raw_sample *sample)
{
	struct store *store = user;

	keep(store, s, sample);
	/* Returning would acknowledge a sample that the file lacks. The file survives this exit. */
	if (store->database.failed)
		_exit(complain_failed(STORE_STOPS));
}

bool keeper_has_room(void *user)
{
	return !((struct store *)user)->database.failed;
}

void keeper_on_end(void *user, struct source *s, const struct apus_graph_event *event)
{
	struct store *store = user;
	struct writer_state *w = state_of(store, s);

	if (!w)
		return;
	w->ended_ns = store->last_departure_ns = session_now_ns();
	w->silent_ns =
		w->ended_ns - (event->change == APUS_GRAPH_EXPIRED ? event->participant->lease_ns
								   : DISCOVERY_SKEW_NS);
}

static bool is_long_gone(void *user, struct source *s)
{
	struct writer_state *w = s->user;

	(void)user;
	if (w && session_now_ns() - w->ended_ns < FORGET_NS)
		return false;
	free(w);
	return true;
}

bool keeper_maintain(struct store *store, bool may_forget)
{
	struct timespec now;
	bool good;

	clock_gettime(CLOCK_REALTIME, &now);
	tap_lock(store->tap);
	if (may_forget)
		tap_forget(store->tap, is_long_gone, NULL);
	good = database_expire(&store->database, now.tv_sec * 1000 * NS_PER_MS + now.tv_nsec) &&
	       database_commit(&store->database);
	tap_unlock(store->tap);
	return good;
}
