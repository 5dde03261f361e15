/* SPDX-License-Identifier: Apache-2.0 */
/* Decides what becomes of each change: its shelf, its instance and its order; see store.h. */
#include "tools/store/store.h"

#include <stdlib.h>
#include <string.h>

#include "tools/common/display.h"
#include "tools/common/session.h"
#include "tools/common/terminal.h"

/* How long the histories of live writers take to reach a store that starts. */
#define HISTORY_NS (3000 * NS_PER_MS)
/* A sample that took longer than this has come from a history. */
#define LATE_NS (100 * NS_PER_MS)

/* ---- writers ---- */

const struct source *keeper_find(struct store *store, const struct apus_guid *writer)
{
	const struct source *s;

	tap_lock(store->tap);
	s = tap_find(store->tap, writer);
	tap_unlock(store->tap);
	return s;
}

bool keeper_is_live(const struct source *s)
{
	return s && (!s->user || ((const struct writer_state *)s->user)->ended_ns == 0);
}

static struct writer_state *state_of(struct store *store, struct source *s)
{
	struct writer_state *w = s->user;

	if (w || store->database.failed)
		return w;
	w = s->user = calloc(1, sizeof(*w));
	if (w)
		w->appeared_wall_ns = wall_now_ns();
	else
		complain("no memory");
	store->database.failed = !w;
	return w;
}

void keeper_begin(struct store *store, struct source *s)
{
	state_of(store, s);
}

/* A second writer's samples can arrive before its type is settled. It has the first one's then. */
static const struct source *typed_like(const struct store *store, const struct source *s)
{
	const struct source *other;

	tap_lock(store->tap);
	other = tap_sources(store->tap);
	tap_unlock(store->tap);
	for (; other && !s->resolved; other = other->next)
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
	if (!w->shelf)
		return false;
	keeper_save(store); /* the same writer may have had another QoS */
	w->origin = database_origin(&store->database, w->shelf, &s->guid);
	w->known_seq = w->origin.heard_seq;
	w->has_skipped = w->origin.heard_seq > w->origin.last_seq;
	return true;
}

static void note_change(struct store *store, struct writer_state *w)
{
	if (w->is_unsaved || !w->shelf)
		return;
	w->is_unsaved = true;
	w->next_unsaved = store->unsaved;
	store->unsaved = w;
}

void keeper_end(struct store *store, struct source *s, int64_t silent_ns)
{
	struct writer_state *w = state_of(store, s);

	if (!w)
		return;
	w->ended_ns = session_now_ns();
	w->silent_ns = silent_ns;
	/* A writer that has sent nothing since the store's start may have earlier rows. */
	for (struct shelf *shelf = store->database.shelves; shelf && !w->shelf;
	     shelf = shelf->next) {
		struct writer_state earlier = *w;

		if (!stream_same_place(&shelf->stream, &s->stream))
			continue;
		earlier.shelf = shelf;
		earlier.origin = database_origin(&store->database, shelf, &s->guid);
		courier_on_writer(store, &earlier);
	}
	note_change(store, w);
}

void keeper_save(struct store *store)
{
	for (struct writer_state *w; (w = store->unsaved); store->unsaved = w->next_unsaved) {
		/* A writer's last changes may come after its departure, which then counts anew. */
		w->ended_ns = w->ended_ns ? session_now_ns() : 0;
		w->origin.ended_ns = w->ended_ns ? wall_now_ns() : 0;
		database_save_origin(&store->database, w->shelf, &w->origin);
		if (w->ended_ns || w->contested_id)
			courier_on_writer(store, w);
		w->contested_id = 0;
		w->is_unsaved = false;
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
static void complete_key(struct database *d, const struct shelf *shelf, struct row *row,
			 struct key_search *k)
{
	const struct row *latest;

	database_resolve_alias(d, shelf, row->instance);
	latest = database_latest(d, shelf, row->instance);
	if (latest)
		database_visit(d, latest->shelf, latest->id - 1, latest->id, take_key, k);
}

/* Sets the row's instance and alias. Returns false if the change does not name its instance. */
static bool find_instance(struct database *d, const struct source *s, struct row *row,
			  struct key_search *k)
{
	struct writer_state *w = s->user;
	const uint8_t *hash = row->sample.key_hash;

	k->type = s->stream.keyed ? w->key_type : NULL;
	take_key(k, row);
	row->sample.key_hash = NULL;
	if (!s->stream.keyed)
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
			complete_key(d, w->shelf, row, k);
		return true;
	}
	if (!w->warned && !w->key_type)
		complain(
			"warning: the key of topic %s is not known, so all its samples are kept and "
			"disposes have no effect; pass its type with --idl FILE",
			shown(s->stream.topic));
	w->warned = !w->key_type;
	memset(row->instance, 0xff, sizeof(row->instance));
	return false;
}

/* ---- order ---- */

static bool same_guid(const struct apus_guid *a, const struct apus_guid *b)
{
	return memcmp(a, b, sizeof(*a)) == 0;
}

static void remove_heard(struct heard *h, uint32_t idx)
{
	memmove(&h->writers[idx], &h->writers[idx + 1], (--h->count - idx) * sizeof(h->writers[0]));
}

static void forget_writer(struct heard *h, const struct apus_guid *writer)
{
	for (uint32_t i = h->count; i > 0; i--)
		if (same_guid(&h->writers[i - 1].guid, writer))
			remove_heard(h, i - 1);
}

/* Puts the writer of a change first. A writer that has left makes room before a live one, which can
 * still send its old value to a reader. */
static void add_heard(struct store *store, struct heard *h, const struct shelf *shelf,
		      const struct apus_raw_sample *change)
{
	const struct source *s = keeper_find(store, &change->writer);
	const struct writer_state *w = s ? s->user : NULL;
	/* The writer's last number is the same for many instances, which saves notes in a feed. */
	const int64_t seq =
		w && w->shelf ? w->origin.heard_seq
			      : database_origin(&store->database, shelf, &change->writer).heard_seq;

	forget_writer(h, &change->writer);
	for (uint32_t i = h->count; i > 0 && h->count == APUS_FEED_HEARD_MAX; i--)
		if (!keeper_is_live(keeper_find(store, &h->writers[i - 1].guid)))
			remove_heard(h, i - 1);
	h->count -= h->count == APUS_FEED_HEARD_MAX;
	memmove(&h->writers[1], &h->writers[0], h->count++ * sizeof(h->writers[0]));
	h->writers[0] = (struct apus_sample_identity){change->writer,
						      seq > change->seq ? seq : change->seq};
}

static bool has_left_before(struct store *store, const struct apus_guid *writer, int64_t wall_ns)
{
	const struct source *s = keeper_find(store, writer);

	return !s || (!keeper_is_live(s) &&
		      ((const struct writer_state *)s->user)->origin.ended_ns < wall_ns);
}

/*
 * A store that starts gets the histories of the live writers in any order, and mixed with new samples.
 * It was not there to see which value came last, so source times decide. This tells such a history from
 * the new samples of a writer whose clock is behind.
 */
static bool is_old_history(struct store *store, const struct writer_state *w,
			   const struct apus_raw_sample *change,
			   const struct apus_raw_sample *latest)
{
	const int64_t started_ns = store->started_wall_ns;

	if (change->source_time_ns >= started_ns ||
	    change->reception_time_ns > w->appeared_wall_ns + HISTORY_NS ||
	    (!w->known_seq && w->appeared_wall_ns > started_ns + HISTORY_NS))
		return false;
	/* The previous run would have heard an older change, unless it ended while it fetched histories. */
	if (latest->reception_time_ns < started_ns)
		return latest->reception_time_ns > 0 &&
		       latest->source_time_ns < latest->reception_time_ns - LATE_NS;
	if (w->known_seq || latest->source_time_ns < started_ns ||
	    w->appeared_wall_ns < latest->reception_time_ns)
		return true;
	return store->discovered_ns &&
	       !has_left_before(store, &latest->writer, w->appeared_wall_ns);
}

/* True if the instance's latest row, which is another writer's, takes precedence over this one. */
static bool is_outranked(struct store *store, const struct source *s, const struct row *row,
			 const struct row *latest)
{
	const struct apus_qos *qos = &s->stream.qos;
	const struct source *owner = qos->ownership == APUS_EXCLUSIVE
					     ? keeper_find(store, &latest->sample.writer)
					     : NULL;

	if (keeper_is_live(owner) && owner->stream.qos.strength != qos->strength)
		return owner->stream.qos.strength > qos->strength;
	return row->log == ROW_VALUE &&
	       row->sample.source_time_ns < latest->sample.source_time_ns &&
	       (qos->destination_order == APUS_BY_SOURCE ||
		is_old_history(store, s->user, &row->sample, &latest->sample));
}

static void note_contest(struct writer_state *w, const struct row *row, int64_t id)
{
	if (row->log == ROW_VALUE && (w->contested_id == 0 || id < w->contested_id))
		w->contested_id = id;
}

/* Sets the row's `heard`. Returns false if the instance has a later value. */
static bool put_in_order(struct store *store, const struct source *s, struct row *row)
{
	struct database *d = &store->database;
	struct writer_state *w = s->user;
	const struct row *latest = database_latest(d, w->shelf, row->instance);

	if (!latest)
		return true;
	row->heard = latest->heard;
	if (same_guid(&latest->sample.writer, &s->guid))
		return row->log || row->sample.seq > latest->sample.seq;
	if (!is_outranked(store, s, row, latest)) {
		forget_writer(&row->heard, &s->guid);
		add_heard(store, &row->heard, w->shelf, &latest->sample);
		note_contest(w, row, d->last_id + 1);
		return true;
	}
	if (s->stream.qos.ownership != APUS_EXCLUSIVE) {
		add_heard(store, &row->heard, w->shelf, &row->sample);
		database_amend(d, w->shelf, row->instance, &row->heard);
		note_contest(w, row, latest->id);
	}
	return false;
}

/* ---- changes ---- */

static uint32_t depth_of(const struct store *store, const struct source *s)
{
	if (store->depth)
		return store->depth;
	return s->stream.qos.history == APUS_KEEP_LAST ? s->stream.qos.depth : 0;
}

static enum row_log log_of(const struct source *s)
{
	const struct writer_state *w = s->user;

	return w->has_skipped || s->stream.qos.coherent_access ||
			       s->stream.qos.lifespan_ns != APUS_INFINITE_NS
		       ? ROW_LOGGED
		       : ROW_GAPLESS;
}

/* Returns false if the change is left out. */
static bool put(struct store *store, const struct source *s, struct row *row)
{
	struct writer_state *w = s->user;
	struct apus_raw_sample *c = &row->sample;
	struct key_search k;
	const bool is_known = find_instance(&store->database, s, row, &k);
	const bool only_unregisters = c->key_only && !(c->kind & APUS_DISPOSE);
	const uint32_t depth = is_known ? depth_of(store, s) : 0;
	const bool replaces_all = depth && c->kind & APUS_DISPOSE;

	row->log = depth ? ROW_VALUE : log_of(s);
	if (k.is_found && (c->key_only || replaces_all)) {
		c->payload = k.key.payload;
		c->payload_bytes = k.key.payload_bytes;
		c->key_only = true;
	}
	if (!is_known)
		c->kind = APUS_ALIVE;
	if ((c->key_only && !is_known) || (only_unregisters && depth) ||
	    (!c->payload && s->stream.keyed && w->shelf->type))
		return false;
	if (is_known && !only_unregisters && !put_in_order(store, s, row))
		return false;
	database_put(&store->database, w->shelf, row, replaces_all ? 1 : depth);
	return true;
}

static void raise_to(int64_t *highest, int64_t value)
{
	if (value > *highest)
		*highest = value;
}

void keeper_keep(struct store *store, struct source *s, const struct apus_raw_sample *sample)
{
	struct writer_state *w = state_of(store, s);
	struct row row = {.sample = *sample};

	if (!w || (!w->shelf && !find_shelf(store, s, w, sample)))
		return;
	note_change(store, w);
	if (sample->seq <= w->known_seq)
		return; /* its history, sent again after a restart */
	row.sample.key_only |= !sample->payload;
	if (sample->source_time_ns == INT64_MIN)
		row.sample.source_time_ns = sample->reception_time_ns;
	raise_to(&w->origin.heard_seq, sample->seq);
	w->has_skipped = !put(store, s, &row);
	if (w->has_skipped)
		return;
	w->origin.first_id = w->origin.first_id ? w->origin.first_id : row.id;
	w->origin.last_id = row.id;
	raise_to(&w->origin.last_seq, sample->seq);
	raise_to(&w->origin.last_time_ns, row.sample.source_time_ns);
}
