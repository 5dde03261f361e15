/* SPDX-License-Identifier: Apache-2.0 */
/* Which of a writer's samples its stores have confirmed; see stored.h. */
#include "dataplane/writer/internal.h"
#include "dataplane/writer/stored.h"

/* A late store acknowledges the dropped samples without having them. Those lie below w->stores.stored. */
bool apus_dp_writer_is_stored(struct apus_dp_writer *w, apus_seq seq)
{
	struct apus_dp_stores stores = {0};
	apus_seq lowest = w->seq.sent;

	for (uint32_t i = 0; seq > w->stores.stored && i < w->readers.match_count; i++) {
		const struct apus_dp_writer_state *s = &w->readers.states[w->readers.order[i]];

		if (!s->match->store_id || !apus_dp_is_reliable(s) ||
		    apus_dp_writer_acked_by(w, s) < seq)
			continue;
		lowest = apus_seq_min(lowest, apus_dp_writer_acked_by(w, s));
		if (apus_dp_stores_add(&stores, s->match->store_id) >= w->config.stores)
			w->stores.stored = lowest;
	}
	return seq <= w->stores.stored;
}

bool apus_dp_writer_keeps_value(struct apus_dp_writer *w, const struct apus_dp_entry *e)
{
	const struct apus_dp_cache *c = &w->cache;
	const struct apus_dp_entry *oldest;

	if (e->kind != APUS_UNREGISTER || !w->config.is_stored ||
	    !apus_dp_cache_would_replace(c, e->instance_idx))
		return false;
	oldest = &c->entries[c->instances[e->instance_idx].oldest];
	if (oldest->kind == APUS_UNREGISTER || apus_dp_writer_is_stored(w, oldest->seq))
		return false;
	w->stores.has_loss |= c->count > c->limits.max_samples;
	return c->count <= c->limits.max_samples;
}

/* True if the history may grow for samples that only a later store could want. */
static bool can_spare(const struct apus_dp_writer *w)
{
	const struct apus_dp_cache *c = &w->cache;

	return c->limits.grows & APUS_GROWS_SAMPLES && c->keys.count < c->limits.max_instances &&
	       c->count < APUS_DP_KEPT_SAMPLES && c->count < c->limits.max_samples &&
	       (!c->count || c->end_bytes - c->entries[c->head].offset_bytes < APUS_DP_KEPT_BYTES);
}

/* A writer that does not rely on stores must not fill up with unregistered instances. */
bool apus_dp_writer_owes_stores(struct apus_dp_writer *w, apus_seq seq)
{
	const struct apus_dp_writer_config *c = &w->config;

	return c->is_stored && c->reliable &&
	       (w->stores.confirms || c->stores > 1 || c->waits_for_stores_only || can_spare(w)) &&
	       !apus_dp_writer_is_stored(w, seq);
}

apus_seq apus_dp_writer_evictable(struct apus_dp_writer *w)
{
	return apus_dp_writer_owes_stores(w, w->seq.min_acked) ? w->stores.stored
							       : w->seq.min_acked;
}

/* ---- the commit point ---- */

/* A store acknowledges a sample that is too large for it, and does not keep it. After a conflict it takes no more. */
static bool keeps_all(const struct apus_dp_writer *w, const struct apus_dp_writer_state *store)
{
	return !store->has_conflict && (!store->match->store_bytes_max ||
					w->stores.unchecked_bytes <= store->match->store_bytes_max);
}

/* How many stores have all changes up to a sequence number. */
static uint32_t count_holders(const struct apus_dp_writer *w, apus_seq seq)
{
	struct apus_dp_stores stores = {0};

	for (uint32_t i = 0; i < w->stores.count; i++) {
		const struct apus_dp_writer_state *s = &w->readers.states[w->stores.states[i]];

		if (keeps_all(w, s) && apus_dp_writer_acked_by(w, s) >= seq)
			apus_dp_stores_add(&stores, s->match->store_id);
	}
	return stores.count;
}

/* The stream's number of a change, or a lower one. Since its last skip, the stream has counted as the writer has. */
static apus_seq number_of(const struct apus_dp_writer *w, apus_seq seq)
{
	const uint32_t slot = apus_dp_cache_find(&w->cache, seq);

	if (seq == w->stores.before_skip.seq)
		return w->stores.before_skip.number;
	if (slot != APUS_SHM_NO_SLOT && !w->cache.entries[slot].is_repeat)
		return apus_dp_identity_of(&w->config.guid, seq,
					   apus_dp_cache_marks(&w->cache.entries[slot]))
			.seq;
	return seq > w->stores.before_skip.seq ? w->number - (w->seq.last - seq) : 0;
}

int64_t apus_dp_writer_commit_point(struct apus_dp_writer *w)
{
	struct apus_dp_numbered *point = &w->stores.committed;
	int refusal = 0;

	w->stores.confirms = true;
	if (w->stores.has_loss ||
	    (w->cache.evicted_seq && !apus_dp_writer_is_stored(w, w->cache.evicted_seq)))
		return APUS_ELOST;
	for (uint32_t i = 0; i < w->stores.count; i++) {
		const struct apus_dp_writer_state *s = &w->readers.states[w->stores.states[i]];
		const apus_seq seq = apus_seq_min(apus_dp_writer_acked_by(w, s), w->seq.sent);

		if (!keeps_all(w, s) && refusal != APUS_EEXIST)
			refusal = s->has_conflict ? APUS_EEXIST : APUS_ELIMIT;
		if (seq > point->seq && count_holders(w, seq) >= w->config.stores)
			point->seq = seq;
	}
	if (refusal && count_holders(w, 0) < w->config.stores)
		return refusal;
	if (!apus_guid_is_stream(&w->config.stream))
		return point->seq;
	point->number = apus_seq_max(point->number, number_of(w, point->seq));
	return point->number;
}
