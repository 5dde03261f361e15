/* SPDX-License-Identifier: Apache-2.0 */
/* Which of a writer's samples its stores have confirmed; see stored.h. */
#include "dataplane/writer/internal.h"
#include "dataplane/writer/stored.h"

uint32_t apus_dp_stores_add(struct apus_dp_stores *set, uint32_t id)
{
	for (uint32_t i = 0; i < set->count; i++)
		if (set->ids[i] == id)
			return set->count;
	if (set->count < APUS_STORES_MAX)
		set->ids[set->count++] = id;
	return set->count;
}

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
