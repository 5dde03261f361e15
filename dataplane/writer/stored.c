/* SPDX-License-Identifier: Apache-2.0 */
/* The history of a writer whose samples a store keeps; see stored.h. */
#include "dataplane/writer/stored.h"

#include "dataplane/writer/internal.h"

static bool may_go(struct apus_dp_writer *w, uint32_t slot)
{
	const apus_seq seq = slot == APUS_SHM_NO_SLOT ? 0 : w->cache.entries[slot].seq;

	if (!seq || !w->config.is_stored || w->cache.limits.depth ||
	    !apus_dp_writer_is_stored(w, seq))
		return false;
	return seq <= w->seq.min_acked || w->config.waits_for_stores_only ||
	       apus_dp_writer_may_give_up(w, seq);
}

static void replace_extra(struct apus_dp_writer *w, uint32_t slot)
{
	/* KEEP_LAST must not replace a sample that is held. */
	if (w->cache.entries[slot].seq > w->seq.sent)
		apus_dp_writer_serve(w, apus_mono_now());
	apus_dp_writer_replace(w, slot);
}

void apus_dp_writer_note_stored(struct apus_dp_writer *w, struct apus_dp_entry *e)
{
	struct apus_dp_cache *c = &w->cache;
	const struct apus_dp_cache_instance *instance = &c->instances[e->instance_idx];

	/* A store that comes later acknowledges those numbers too. */
	if (APUS_UNLIKELY(c->evicted_seq)) {
		w->stores.has_loss |= !apus_dp_writer_is_stored(w, c->evicted_seq);
		c->evicted_seq = 0;
	}
	if (APUS_UNLIKELY(instance->count > c->limits.depth && c->limits.depth))
		replace_extra(w, instance->newest);
	/* An unregister carries the dispose that it replaces, unless that is stored. The writers of a stream
	 * must send equal changes, whatever each has had confirmed. */
	if (e->kind == APUS_UNREGISTER && c->limits.depth && instance->count && !w->number &&
	    !apus_dp_writer_is_stored(w, c->entries[instance->newest].seq))
		e->kind |= c->entries[instance->newest].kind & APUS_DISPOSE;
	if (e->payload_bytes > w->stores.unchecked_bytes)
		w->stores.unchecked_bytes = e->payload_bytes;
	if (!(c->limits.grows & APUS_GROWS_SAMPLES))
		return;
	/* Two for one, so that the history shrinks again after a store's outage. */
	for (int n = 0; n < 2 && instance->count > 1; n++)
		if ((c->count > APUS_DP_KEPT_SAMPLES ||
		     w->cache.end_bytes - c->entries[instance->oldest].offset_bytes >
			     APUS_DP_KEPT_BYTES) &&
		    may_go(w, instance->oldest))
			apus_dp_writer_drop_unacked(w, instance->oldest);
}

bool apus_dp_writer_shed_stored(struct apus_dp_writer *w, uint32_t instance_idx)
{
	const struct apus_dp_cache *c = &w->cache;
	const struct apus_dp_cache_instance *instance = &c->instances[instance_idx];
	uint32_t slot = instance->count > 1 ? instance->oldest : APUS_SHM_NO_SLOT;

	if (!may_go(w, slot) && instance->count < c->limits.max_samples_per_instance)
		for (slot = c->head;
		     may_go(w, slot) && c->instances[c->entries[slot].instance_idx].count == 1;)
			slot = apus_dp_cache_next(c, slot);
	/* The write replaces the last sample of its own instance. */
	if (!may_go(w, slot) && instance->count && !instance->unregistered)
		slot = instance->oldest;
	if (!may_go(w, slot))
		return false;
	if (!w->stores.shed)
		APUS_DP_EACH_MATCH (s, w)
			if (s->match_id > w->stores.last_whole_match)
				w->stores.last_whole_match = s->match_id;
	w->stores.shed = apus_seq_max(w->stores.shed, c->entries[slot].seq);
	apus_dp_writer_drop_unacked(w, slot);
	return true;
}
