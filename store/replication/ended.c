/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the instances that have ended while a store was away, after the others have forgotten the dispose.
 *
 * The others still know that the number of the old value is settled. A later value would have left a row of
 * the instance, so without one the instance has ended. mirror.c shows them the values in question, and
 * keeper.c writes a new dispose, which reaches stores and readers like any other, and stays for an hour at least.
 * Readers get no value from the returning store until that dispose has come.
 *
 * A store that was away may also get a dispose before the value. If that dispose has only a key hash, as those of
 * Fast DDS, it cannot be served. It waits as a tombstone until a sample brings its key.
 */
#include "store/replication/mirror.h"

bool ended_is_possible(struct database *d, const struct topic_version *version,
		       const struct row *value, int64_t forgotten_wall_ns)
{
	if (value->sample.key_only || value->sample.kind & APUS_DISPOSE ||
	    value->flags & ROW_STANDBY ||
	    (value->stored_ns > forgotten_wall_ns &&
	     value->sample.source_time_ns > forgotten_wall_ns))
		return false;
	return database_is_latest(d, version, value);
}

/* A dispose that the file no longer has may still be the latest change of an instance that has had logged rows. */
static bool has_row(struct database *d, const struct topic_version *version,
		    const uint8_t *instance)
{
	const struct row *latest = instance ? database_latest(d, version, instance) : NULL;
	struct origin o;

	if (!latest || !(latest->sample.kind & APUS_DISPOSE))
		return latest;
	o = database_origin(d, version, &latest->sample.writer);
	return !(latest->flags & ROW_TOMBSTONE) && latest->sample.seq > o.removed_seq &&
	       (!o.depth || latest->sample.source_time_ns > o.removed_time_ns);
}

/* Without the type, the store has kept the value under its alias or in a log. */
bool ended_is_proven(struct database *d, const struct topic_version *version,
		     const struct row *value)
{
	const struct apus_raw_sample *c = &value->sample;
	const int64_t lifespan_ns = version->publication.qos.lifespan_ns;
	struct origin *o = database_edit_origin(d, version, &c->writer);

	if (has_row(d, version, value->instance) || has_row(d, version, c->key_hash) ||
	    (lifespan_ns != APUS_INFINITE_NS && c->source_time_ns <= wall_now_ns() - lifespan_ns))
		return false;
	return database_holds(d, o, c->seq) && !o->removed_seq &&
	       !database_span_above(d, o, 0).first_seq &&
	       !database_has_lost_value(d, version, c->source_time_ns);
}

/* ---- disposes without a key ---- */

void ended_keep_hash(struct store *store, const struct source *s, struct row *dispose)
{
	const struct writer_state *w = s->user;

	order_row(store, s, dispose);
	dispose->flags |= ROW_HASHED;
	if (!(dispose->flags & (ROW_LATE | ROW_STANDBY)))
		database_copy_tombstone(&store->database, w->version, dispose);
}

/* Only a value reaches the stores that have a KEEP_LAST value of the instance. A log takes no row out of turn. */
static void put_dispose(struct database *d, struct topic_version *version, struct row *dispose,
			bool ends_value)
{
	struct origin *o = database_edit_origin(d, version, &dispose->sample.writer);

	if (!ends_value && !o->depth) {
		database_copy_tombstone(d, version, dispose);
		return;
	}
	database_put(d, version, dispose, 1);
	origin_note_row(o, dispose);
}

void ended_add_key(struct store *store, const struct source *s,
		   const struct apus_raw_sample *sample)
{
	struct database *d = &store->database;
	const struct writer_state *w = s->user;
	struct apus_raw_key_forms key;
	const struct row *latest;
	struct row dispose;

	if (!s->publication.keyed || !w->key_type || !sample->payload ||
	    apus_raw_key(w->key_type, sample, &key) != 0)
		return;
	latest = database_latest(d, w->version, key.hash);
	latest = latest ? latest : database_latest(d, w->version, key.fast_dds_hash);
	if (!latest || !(latest->flags & ROW_HASHED))
		return;
	dispose = *latest;
	dispose.flags = 0;
	dispose.sample.payload = key.payload;
	dispose.sample.payload_bytes = key.payload_bytes;
	memcpy(dispose.instance, key.hash, sizeof(dispose.instance));
	put_dispose(d, w->version, &dispose, database_origin(d, w->version, &sample->writer).depth);
	mirror_schedule(store, w->version, INT64_MAX);
}
