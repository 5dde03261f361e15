/* SPDX-License-Identifier: Apache-2.0 */
/* Decides what becomes of each change: its version, its instance and its origin; see store.h. */
#include "store/store.h"

#include <stdckdint.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "toolkit/common/display.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"
#include "store/replication/mirror.h"

/* ---- writers ---- */

static struct writer_state *state_of(struct store *store, struct source *s)
{
	struct writer_state *w = s->user;

	if (w || store->database.failed)
		return w;
	w = malloc(sizeof(*w));
	if (w)
		*w = (struct writer_state){.appeared_wall_ns = wall_now_ns(),
					   .offset_ns = s->unseen.offset_ns,
					   .written_wall_ns = INT64_MAX};
	else
		complain("no memory");
	tap_lock(store->tap);
	s->user = w;
	tap_unlock(store->tap);
	store->database.failed = !w;
	return w;
}

void keeper_begin(struct store *store, struct source *s)
{
	state_of(store, s);
}

static void note_change(struct store *store, struct writer_state *w)
{
	if (w->is_unsaved || !w->version)
		return;
	w->is_unsaved = true;
	w->next_unsaved = store->unsaved;
	store->unsaved = w;
}

/* Two live writers of a stream in different places may yet bring any number, so each of theirs is compared. */
static void find_stream_elsewhere(struct store *store, const struct source *s,
				  struct writer_state *w)
{
	w->elsewhere_seq = database_heard_elsewhere(&store->database, &s->publication,
						    w->version->place, &s->origin);
	for (const struct source *other = NULL; (other = keeper_next(store, &s->origin, other));) {
		struct writer_state *twin = other->user;

		if (keeper_is_live(other) && twin && twin->version &&
		    database_reaches(w->version, twin->version, REACH_SHARED))
			w->elsewhere_seq = twin->elsewhere_seq = INT64_MAX;
	}
}

static bool find_version(struct store *store, const struct source *s, struct writer_state *w,
			 const struct apus_raw_sample *first)
{
	struct publication publication = s->publication;
	struct origin origin;

	/* Writers that differ only in these share a version. */
	publication.qos.strength = 0;
	publication.qos.history = APUS_KEEP_ALL;
	if (!s->is_of_store)
		publication_offer_representation(&publication.qos, first->payload,
						 first->payload_bytes);
	w->key_type = s->type;
	w->is_guess = s->guessed;
	w->version = database_version(&store->database, &publication,
				      w->is_guess ? NULL : w->key_type, s->ros_hash);
	if (!w->version)
		return false;
	/* The writer's type has not arrived. Another version of it has the same key. */
	for (const struct topic_version *other = store->database.versions;
	     other && s->has_hash && w->is_guess; other = other->next)
		if (other->place == w->version->place && other->type)
			w->key_type = other->type;
	origin = database_origin(&store->database, w->version, &s->origin);
	w->last.guid = s->origin;
	w->known_seq = origin.heard_seq;
	if (apus_guid_is_stream(&s->origin))
		find_stream_elsewhere(store, s, w);
	w->has_skipped = origin.heard_seq > origin.last_seq;
	/* A writer that was out of reach offers its old values again, so readers need what has replaced them. */
	if (origin.ended_ns && origin.removed_seq && !s->is_of_store) {
		w->contested_id = 1;
		note_change(store, w);
	}
	return true;
}

static void end_origin(struct store *store, const struct source *s, struct topic_version *version)
{
	struct writer_state earlier = *(struct writer_state *)s->user;
	struct database *d = &store->database;
	const struct origin o = database_origin(d, version, &s->origin);
	const bool goes_on = keeper_is_live(keeper_find(store, &s->origin));

	mirror_schedule(store, version, INT64_MAX);
	/* A stream's other writers may lack the values for which readers have counted on this one. */
	if (!o.heard_seq || (goes_on && !o.depth))
		return;
	if (!goes_on)
		database_edit_origin(d, version, &s->origin)->ended_ns = earlier.ended_wall_ns;
	if (!goes_on && o.depth && s->publication.qos.ownership == APUS_EXCLUSIVE)
		database_drop_standby(d, &o);
	earlier.version = version;
	earlier.last.guid = s->origin;
	scheduler_on_writer(store, &earlier);
}

void keeper_end(struct store *store, struct source *s, int64_t silent_ns)
{
	struct writer_state *w = state_of(store, s);

	if (!w)
		return;
	w->ended_ns = session_now_ns();
	w->ended_wall_ns = wall_now_ns();
	w->silent_ns = silent_ns;
	/* The origin may have rows from before the store's start, or from other stores. */
	for (struct topic_version *version = store->database.versions; version && !s->is_of_store;
	     version = version->next)
		if (publication_same_place(&version->publication, &s->publication))
			end_origin(store, s, version);
}

/* Changes may come after their origin's departure, which then counts anew. */
static void tell_scheduler(struct store *store, struct writer_state *w)
{
	const struct source *own = keeper_find(store, &w->last.guid);
	struct origin *o = database_edit_origin(&store->database, w->version, &w->last.guid);
	struct writer_state news = *w, *ended = own ? own->user : NULL;

	news.ended_ns = keeper_is_live(own) ? 0 : session_now_ns();
	news.silent_ns = ended ? ended->silent_ns : INT64_MAX;
	if (ended)
		ended->ended_ns = news.ended_ns;
	o->ended_ns = news.ended_ns ? wall_now_ns() : 0;
	/* Another store may lack these changes, and no later change would make it ask for them. */
	if (news.ended_ns || (w->late.first && !o->depth))
		mirror_schedule(store, w->version, INT64_MAX);
	if (news.ended_ns || w->contested_id || w->late.first)
		scheduler_on_writer(store, &news);
	w->contested_id = 0;
	w->late = (struct apus_range){};
}

void keeper_save(struct store *store)
{
	for (struct writer_state *w; (w = store->unsaved); store->unsaved = w->next_unsaved) {
		tell_scheduler(store, w);
		if (w->has_new_keyless)
			doubts_add_to_values(&store->database, w->version);
		w->is_unsaved = w->has_new_keyless = false;
	}
}

/* ---- instances ---- */

struct key_search {
	const struct apus_type *type;
	struct apus_raw_key_forms key;
	bool is_found;
};

static bool take_key(void *user, const struct row *row)
{
	struct key_search *k = user;

	k->is_found =
		k->type && row->sample.payload && apus_raw_key(k->type, &row->sample, &k->key) == 0;
	return false;
}

/* A change that has only a key hash takes its key from the instance's last row. */
static void complete_key(struct database *d, const struct topic_version *version, struct row *row,
			 struct key_search *k)
{
	const struct row *latest;

	database_resolve_alias(d, version, row->instance);
	latest = database_latest(d, version, row->instance);
	if (latest && latest->flags & ROW_TOMBSTONE)
		database_visit_tombstones(d, version, (struct apus_range){latest->id, latest->id},
					  false, take_key, k);
	else if (latest)
		database_visit(d, latest->version, latest->id - 1, latest->id, take_key, k);
}

/* A whole sample of a known instance needs only the standard hash. */
static bool find_known_instance(struct database *d, const struct writer_state *w, struct row *row)
{
	struct apus_raw_sample *c = &row->sample;
	struct topic_version *version = w->version;

	if (!version->key_type) {
		version->key_type = w->key_type;
		apus_key_hasher_create(w->key_type, &version->hasher);
	}
	if (c->kind || c->key_only || !version->hasher || version->key_type != w->key_type ||
	    apus_key_hasher_hash(version->hasher, c, row->instance) != 0 ||
	    !database_latest(d, version, row->instance))
		return false;
	if (c->key_hash && memcmp(c->key_hash, row->instance, APUS_KEY_HASH_BYTES) == 0)
		c->key_hash = NULL;
	return true;
}

/* Sets the row's instance and alias. Returns false if the change does not name its instance. */
static bool find_instance(struct database *d, const struct source *s, struct row *row,
			  struct key_search *k)
{
	struct writer_state *w = s->user;
	const uint8_t *hash = row->sample.key_hash;

	k->type = s->publication.keyed ? w->key_type : NULL;
	k->is_found = false;
	if (k->type && find_known_instance(d, w, row))
		return true;
	take_key(k, row);
	row->sample.key_hash = NULL;
	if (!s->publication.keyed)
		return true;
	if (k->is_found) {
		memcpy(row->instance, k->key.hash, APUS_KEY_HASH_BYTES);
		/* Interop: Fast DDS 3 sends its own form of the hash with each sample. */
		hash = hash ? hash : k->key.fast_dds_hash;
		if (memcmp(hash, row->instance, APUS_KEY_HASH_BYTES) != 0)
			row->sample.key_hash = hash;
		return true;
	}
	/* The samples of an unknown type can be told apart only if all of them carry a hash. */
	if (hash && !w->warned) {
		memcpy(row->instance, hash, APUS_KEY_HASH_BYTES);
		if (row->sample.key_only)
			complete_key(d, w->version, row, k);
		return true;
	}
	if (!w->warned && !w->key_type)
		complain(
			"warning: the key of topic %s is not known, so all its samples are kept, also "
			"those that were replaced or disposed of; pass its type with --idl FILE",
			shown(s->publication.topic));
	w->warned = !w->key_type;
	memset(row->instance, 0xff, sizeof(row->instance));
	return false;
}

/* ---- changes ---- */

/* One change on its way into the file. */
struct change {
	const struct source *source;
	struct origin *origin;
	unsigned tag;
	uint32_t depth;   /* 0: it belongs to a log */
	int64_t from_seq; /* it settles the numbers from this one to its own */
	struct row row;
};

static uint32_t depth_of(const struct store *store, const struct change *c)
{
	const struct apus_qos *qos = &c->source->publication.qos;

	if (store->depth)
		return store->depth;
	if (c->source->is_of_store && (c->tag & MIRROR_LOG) == ROW_VALUE)
		return c->origin->depth > 0 ? (uint32_t)c->origin->depth : 1;
	return qos->history == APUS_KEEP_LAST ? qos->depth : 0;
}

static enum row_log log_of(const struct change *c)
{
	const struct writer_state *w = c->source->user;
	const struct apus_qos *qos = &c->source->publication.qos;

	if (c->source->is_of_store && (c->tag & MIRROR_LOG) != ROW_GAPLESS)
		return ROW_LOGGED;
	return w->has_skipped || qos->coherent_access || qos->lifespan_ns != APUS_INFINITE_NS
		       ? ROW_LOGGED
		       : ROW_GAPLESS;
}

/* An owner that unregisters an instance gives it up. A KEEP_LAST writer no longer offers its value. */
static void release(struct database *d, const struct topic_version *version, const struct row *row)
{
	const struct row *latest = version->publication.qos.ownership == APUS_EXCLUSIVE || !row->log
					   ? database_latest(d, version, row->instance)
					   : NULL;

	if (latest && same_guid(&latest->sample.writer, &row->sample.writer) &&
	    latest->sample.seq < row->sample.seq)
		database_flag(d, version, row->instance, ROW_RELEASED);
}

/* Readers have the type, so they can apply a dispose whose instance the store cannot tell. Such a dispose gets
 * an instance of its own, where it hides no other row. */
static void keep_keyless(struct database *d, struct change *change, const uint8_t *hash)
{
	struct writer_state *w = change->source->user;
	struct row *row = &change->row;
	struct apus_raw_sample *c = &row->sample;

	/* With its own type known, the change is malformed. */
	if (w->version->type || !(c->kind & APUS_DISPOSE) || !(hash || c->payload))
		c->kind = APUS_ALIVE;
	if (w->version->type)
		return;
	if (c->kind) {
		const XXH128_hash_t digest = XXH3_128bits(c->payload, c->payload_bytes);

		memcpy(row->instance, hash ? (const void *)hash : &digest, sizeof(row->instance));
	}
	database_add_doubt(d, change->origin, APUS_FEED_DOUBTS_KEY,
			   (struct apus_range){c->seq, c->seq});
	w->has_new_keyless = true;
}

/* Returns false if the change is left out. */
static bool put(struct store *store, struct change *change)
{
	const struct source *s = change->source;
	struct writer_state *w = s->user;
	struct row *row = &change->row;
	struct apus_raw_sample *c = &row->sample;
	const uint8_t *hash = c->key_hash;
	struct key_search k;
	const bool is_known = find_instance(&store->database, s, row, &k);
	const bool only_unregisters = c->key_only && !(c->kind & APUS_DISPOSE);
	const uint32_t depth = is_known ? change->depth : 0;
	const bool replaces_all = depth && c->kind & APUS_DISPOSE;

	row->log = depth ? ROW_VALUE : log_of(change);
	if (k.is_found && (c->key_only || replaces_all)) {
		c->payload = k.key.payload;
		c->payload_bytes = k.key.payload_bytes;
		c->key_only = true;
	}
	if (!is_known)
		keep_keyless(&store->database, change, hash);
	if (is_known && only_unregisters)
		release(&store->database, w->version, row);
	/* The unregister may have displaced a value that only another store got. */
	if (depth && only_unregisters &&
	    !database_latest(&store->database, w->version, row->instance)) {
		database_unsettle(change->origin, w->skipped);
		change->from_seq = c->seq;
	}
	if ((c->key_only && !is_known && !c->kind) || (only_unregisters && depth))
		return false;
	if (!c->payload && s->publication.keyed && w->key_type) {
		if (!only_unregisters)
			ended_keep_hash(store, s, row);
		return false;
	}
	if (s->is_of_store && change->tag & ROW_STANDBY)
		row_hide(row);
	else if (is_known && !only_unregisters && !order_row(store, s, row))
		return false;
	if (depth)
		database_put(&store->database, w->version, row, replaces_all ? 1 : depth);
	else if (!change->depth || !database_holds(&store->database, change->origin, c->seq))
		database_append(&store->database, w->version, change->origin, row,
				change->from_seq);
	else
		return false;
	return true;
}

/* The values of a stream are compared for each instance, because its writers skip different numbers. */
static bool is_duplicate(struct store *store, const struct change *c)
{
	const struct writer_state *w = c->source->user;
	const int64_t seq = c->row.sample.seq;

	if (!c->depth || c->source->is_of_store)
		return database_holds(&store->database, c->origin, seq);
	if (seq > w->known_seq)
		return false;
	/* A value that comes twice loses to its instance's latest row, but a forgotten dispose has no row. */
	return database_holds(&store->database, c->origin, seq) ||
	       (store->database.file.forgotten_ns && !apus_guid_is_stream(&c->origin->guid) &&
		database_may_have_held(c->origin, seq));
}

static void reject(struct store *store, const struct source *s, int64_t seq)
{
	struct writer_state *w = s->user;

	complain(
		"warning: %s of topic %s has another sample under number %lld of its stream, and is not stored; "
		"give a new run a new stream name",
		s->is_of_store ? "another store" : "a writer", shown(s->publication.topic),
		(long long)seq);
	store->health.differences += s->is_of_store;
	if (s->is_of_store)
		return;
	tap_lock(store->tap);
	w->conflict = seq;
	tap_unlock(store->tap);
	tap_reject(store->tap, s);
	apus_store_report_conflict(store->participant, &s->guid, seq);
}

void keeper_repeat_conflicts(struct store *store)
{
	const struct source *s;

	tap_lock(store->tap);
	s = tap_sources(store->tap);
	tap_unlock(store->tap);
	for (; s; s = s->next) {
		const struct writer_state *w = s->user;

		if (w && w->conflict && keeper_is_live(s))
			apus_store_report_conflict(store->participant, &s->guid, w->conflict);
	}
}

static void begin_logical_time(struct database *d, struct origin *o)
{
	if (o->first_logical_time)
		return;
	raise_to(&d->logical_time, wall_now_ns() / 1000);
	o->first_logical_time = o->last_logical_time = ++d->logical_time;
}

void keeper_defer(struct store *store, struct source *s, const struct apus_raw_sample *sample)
{
	struct writer_state *w = state_of(store, s);
	int64_t logical_time = store->database.logical_time + 1;

	if (!w)
		return;
	raise_to(&logical_time, wall_now_ns() / 1000);
	w->deferred_logical_times = (struct apus_range){
		w->deferred_seq ? w->deferred_logical_times.first : logical_time, logical_time};
	w->deferred_seq = sample->seq;
}

/* A writer's own change sets its logical times. */
static void note_heard(struct store *store, const struct change *c)
{
	const struct writer_state *w = c->source->user;
	const bool was_deferred = c->row.sample.seq <= w->deferred_seq;
	struct database *d = &store->database;
	struct topic_version *version = w->version;
	const int64_t written_ns = w->written_wall_ns;
	int64_t logical_time;

	if (was_deferred && !c->origin->first_logical_time)
		c->origin->first_logical_time = c->origin->last_logical_time =
			w->deferred_logical_times.first;
	begin_logical_time(d, c->origin);
	/* A writer that was out of reach does not follow the origins that have begun since its write. */
	if (is_clearly_before(written_ns, c->row.sample.reception_time_ns, LATE_NS) &&
	    written_ns / 1000 > 0 && written_ns / 1000 < c->origin->first_logical_time)
		c->origin->first_logical_time = written_ns / 1000;
	logical_time = was_deferred ? w->deferred_logical_times.last : d->logical_time;
	/* A store that was away has missed the logical times of the origins that began meanwhile. Whole milliseconds spare
	 * most changes the lock in mirror_has(). */
	if (c->row.sample.source_time_ns <= c->row.sample.reception_time_ns)
		raise_to(&logical_time, c->row.sample.source_time_ns / NS_PER_MS * 1000);
	raise_to(&d->logical_time, logical_time);
	if (c->row.sample.seq > c->origin->heard_seq &&
	    c->origin->last_logical_time < logical_time && !mirror_has(store, version, &c->row))
		c->origin->last_logical_time = logical_time;
	c->origin->depth = c->depth;
}

/* A live writer need not bring the values that another store has brought. */
static void note_copied(struct store *store, const struct change *c)
{
	const struct source *own = c->depth ? keeper_find(store, &c->origin->guid) : NULL;

	/* The other store may have sent no logical time for the origin. */
	begin_logical_time(&store->database, c->origin);
	if (own && own->user)
		raise_to(&((struct writer_state *)own->user)->known_seq, c->row.sample.seq);
}

/* True if no store needs the numbers that the sender has skipped in front of a change. */
static bool is_explained(const struct change *c)
{
	const struct writer_state *w = c->source->user;

	if (c->source->is_of_store)
		return false;
	/* A writer skips numbers of a log by its QoS, or sends them to a watch list only. */
	if (!c->depth)
		return log_of(c) == ROW_LOGGED ||
		       c->source->publication.qos.reliability != APUS_RELIABLE;
	/* It skips the values that it has replaced. Its history also lacks those that it has unregistered. */
	return c->row.sample.source_time_ns >= w->appeared_wall_ns &&
	       (c->tag & INTAKE_IN_STEP || !apus_guid_is_stream(&c->origin->guid));
}

/* A row that fills a hole is no younger than the origins that follow its own, so that it does not outlast them.
 * A store says when it got a logged row, but not when it got a value. That was not before it first heard the origin. */
static int64_t stored_time(struct database *d, const struct change *c)
{
	const struct writer_state *w = c->source->user;
	const struct apus_raw_sample *sample = &c->row.sample;
	int64_t time_ns = w->stored_ns;

	if (!c->source->is_of_store)
		return sample->seq <= c->origin->heard_seq && !c->depth
			       ? database_ended_by(d, c->origin, sample->reception_time_ns)
			       : sample->reception_time_ns;
	if (!time_ns && !ckd_mul(&time_ns, c->origin->first_logical_time, 1000))
		raise_to(&time_ns, sample->source_time_ns);
	return time_ns < sample->reception_time_ns ? time_ns : sample->reception_time_ns;
}

/* A change has filled a hole. */
static void note_late(struct store *store, const struct change *c)
{
	struct writer_state *w = c->source->user;
	const int64_t seq = c->row.sample.seq;

	if (!w->late.first || seq < w->late.first)
		w->late.first = seq;
	raise_to(&w->late.last, seq);
	if (c->row.log)
		return;
	/* A reader that has passed the hole may go on at another store. */
	if (origin_note_filled(c->origin, seq))
		mirror_schedule(store, w->version, INT64_MAX);
	/* The other stores may have the same hole, and a live writer does not fill it twice. */
	if (!c->source->is_of_store && !mirror_has(store, w->version, &c->row))
		mirror_recheck(store, w->version);
}

/* `previous` is the number that the same sender had before, or 0. */
static void add(struct store *store, struct change *c, int64_t previous)
{
	struct writer_state *w = c->source->user;
	struct database *d = &store->database;
	const int64_t seq = c->row.sample.seq;
	struct origin *o = c->origin;
	const bool skips = previous && previous < seq - 1;

	c->from_seq = skips && is_explained(c) ? previous + 1 : seq;
	c->row.stored_ns = stored_time(d, c);
	if (c->from_seq < seq)
		w->skipped = (struct apus_range){w->skipped.first ? w->skipped.first : c->from_seq,
						 seq - 1};
	if (!c->depth && !c->source->is_of_store && c->from_seq - 1 > o->removed_seq &&
	    !database_holds(d, o, c->from_seq - 1))
		mirror_schedule(store, w->version, d->last_id);
	/* A damaged block may have spanned numbers that never had a sample. */
	if (skips && !c->depth && log_of(c) == ROW_LOGGED && c->source->is_of_store)
		database_clear_lost(o, previous + 1, seq);
	/* Only another store's retention has removed this number. */
	if (seq <= o->removed_seq)
		o->removed_seq = seq - 1;
	raise_to(&o->heard_seq, seq);
	w->has_skipped = !put(store, c);
	if (c->depth && (w->has_skipped || c->row.log == ROW_VALUE))
		database_settle(o, c->from_seq, seq);
	else if (w->has_skipped)
		database_cover(d, o, c->from_seq, seq);
	if (w->has_skipped)
		return;
	if (seq < o->last_seq)
		note_late(store, c);
	origin_note_row(o, &c->row);
}

/* An origin with a later change does not precede this one, although its whole history came first. */
static void note_overlap(struct database *d, struct writer_state *w, int64_t first_logical_time)
{
	if (w->overtaker.seq)
		raise_to(
			&database_edit_origin(d, w->version, &w->overtaker.guid)->last_logical_time,
			first_logical_time);
	w->overtaker.seq = 0;
}

/* A writer offers a value that retention has removed. Another writer's next change must name it as replaced. */
static void recall(struct store *store, struct change *c)
{
	const struct writer_state *w = c->source->user;
	struct key_search k;

	if (!c->source->is_of_store && find_instance(&store->database, c->source, &c->row, &k))
		database_recall(&store->database, w->version, c->row);
}

static void keep_change(struct store *store, struct change *c)
{
	struct apus_raw_sample *sample = &c->row.sample;
	struct writer_state *w = c->source->user;
	const int64_t previous = same_guid(&w->last.guid, &sample->writer) ? w->last.seq : 0;
	bool is_held;

	if (w->is_unsaved && !same_guid(&w->last.guid, &sample->writer))
		keeper_save(store);
	w->first_seq = w->first_seq && c->tag & INTAKE_IN_STEP ? w->first_seq : sample->seq;
	w->last = (struct apus_sample_identity){sample->writer, sample->seq};
	w->heard_wall_ns = sample->reception_time_ns;
	sample->key_only |= !sample->payload;
	if (sample->source_time_ns == INT64_MIN)
		sample->source_time_ns = sample->reception_time_ns;
	if (!c->source->is_of_store)
		order_date(store, c->source, sample, c->tag / INTAKE_ARRIVAL);
	c->origin = database_edit_origin(&store->database, w->version, &sample->writer);
	c->depth = depth_of(store, c);
	is_held = is_duplicate(store, c);
	if (apus_guid_is_stream(&sample->writer) &&
	    conflict_find(store, w, c->origin, sample, is_held && !c->depth)) {
		reject(store, c->source, sample->seq);
	} else if (!is_held) {
		note_change(store, w);
		/* Another store may have the last changes of a new origin's predecessor. That goes for a copy too,
		 * because each version is copied on its own. */
		if (!c->origin->heard_seq && !c->depth)
			mirror_schedule(store, w->version, store->database.last_id);
		(c->source->is_of_store ? note_copied : note_heard)(store, c);
		add(store, c, previous);
		note_overlap(&store->database, w, c->origin->first_logical_time);
	} else if (sample->seq <= c->origin->removed_seq && !sample->key_only) {
		recall(store, c);
	}
}

/* The file has had a tombstone's change, or a later one, but may not know what that has replaced. Returns true if
 * retention has therefore removed it without a tombstone. */
static bool lacks_tombstone(struct database *d, const struct writer_state *w,
			    const struct change *c, struct row latest)
{
	const uint32_t count = latest.heard.count;

	heard_extend(&latest.heard, &w->replaced);
	if (latest.heard.count > count && latest.id > 0)
		database_amend(d, w->version, latest.instance, &latest.heard);
	return w->replaced.count && !(latest.flags & ROW_TOMBSTONE) &&
	       latest.sample.seq == c->row.sample.seq &&
	       latest.sample.seq <= c->origin->removed_seq;
}

/* review() ends a KEEP_LAST value, with a dispose that also reaches the readers that resume. */
static void keep_tombstone(struct store *store, struct change *c)
{
	struct writer_state *w = c->source->user;
	struct database *d = &store->database;
	const struct apus_raw_sample *sample = &c->row.sample;
	struct change copy = *c;
	const struct row *latest;
	struct key_search k;

	c->origin = database_edit_origin(d, w->version, &sample->writer);
	c->row.stored_ns = stored_time(d, c);
	c->row.sample.key_only |= !sample->payload;
	if (!find_instance(d, c->source, &c->row, &k))
		return;
	latest = database_latest(d, w->version, c->row.instance);
	if (latest && same_guid(&latest->sample.writer, &sample->writer) &&
	    latest->sample.seq >= sample->seq) {
		if (!lacks_tombstone(d, w, c, *latest))
			return;
	} else if (latest && sample->kind & APUS_DISPOSE &&
		   database_origin(d, w->version, &latest->sample.writer).depth &&
		   !database_has_stranger(d, w->version, &w->replaced)) {
		return;
	}
	/* A KEEP_LAST dispose is an ordinary row while the file has the log that it ends. */
	if (c->origin->depth && database_is_logged(d, w->version, c->row.instance) &&
	    !database_holds(d, c->origin, sample->seq)) {
		keep_change(store, &copy);
		return;
	}
	c->row.log = ROW_LOGGED;
	order_row(store, c->source, &c->row);
	if (c->row.flags & ROW_LATE)
		return;
	database_copy_tombstone(d, w->version, &c->row);
	scheduler_on_writer(store, &(struct writer_state){w->version, .contested_id = c->row.id});
}

/* Another store serves a value that this one has settled. If its instance has ended, a new dispose says so. */
static void review(struct store *store, struct source *s, const struct apus_raw_sample *value)
{
	struct writer_state *w = s->user;
	struct row row = {.sample = *value};
	struct apus_raw_sample dispose = *value;
	const struct row *removed;
	struct key_search k;

	if (!find_instance(&store->database, s, &row, &k) ||
	    !ended_is_proven(&store->database, w->version, &row))
		return;
	removed = database_latest(&store->database, w->version, row.instance);
	w->replaced = (struct heard){1, {{value->writer, value->seq}}};
	if (removed)
		w->replaced.writers[w->replaced.count++] =
			(struct apus_sample_identity){removed->sample.writer, removed->sample.seq};
	/* No writer has the GUID of the feed, and no other store gets this feed. */
	dispose.writer = s->guid;
	dispose.seq = database_origin(&store->database, w->version, &s->guid).heard_seq + 1;
	dispose.source_time_ns += value->source_time_ns < INT64_MAX;
	dispose.kind = APUS_DISPOSE;
	database_edit_origin(&store->database, w->version, &s->guid)->depth = 1;
	keep_change(store, &(struct change){s, .tag = MIRROR_ROW,
					    .row = {.sample = dispose, .is_for_peer = true}});
}

void keeper_keep(struct store *store, struct source *s, const struct apus_raw_sample *sample,
		 unsigned tag)
{
	struct writer_state *w = state_of(store, s);

	/* Without its type, the feed of another store would lead to the wrong version. That store tries again. */
	if (s->is_of_store && s->has_hash && s->guessed)
		return;
	if (!w || (!w->version && !find_version(store, s, w, sample)))
		return;
	if (w->conflict) {
		tap_reject(store->tap, s); /* its match may be a new one */
		return;
	}
	if (s->is_of_store && mirror_take(store, s, sample, tag))
		return;
	if (w->is_guess && w->key_type && !type_fits(w->key_type, sample))
		w->key_type = NULL;
	w->is_guess = false;
	w->has_skipped |= !s->is_of_store && tag % INTAKE_IN_STEP == APUS_FEED_LATER;
	if (store->database.tombstones.has_hashed)
		ended_add_key(store, s, sample);
	if (s->is_of_store && tag & MIRROR_DOUBTED)
		review(store, s, sample);
	else if (s->is_of_store && tag & MIRROR_TOMBSTONE)
		keep_tombstone(store, &(struct change){s, .row.sample = *sample});
	else
		keep_change(store, &(struct change){s, .tag = tag, .row.sample = *sample});
	w->replaced.count = 0;
	if (w->contest.version && store->database.file.met_ns)
		contest_add(store, &w->contest, sample->source_time_ns);
	w->contest.version = NULL;
}
