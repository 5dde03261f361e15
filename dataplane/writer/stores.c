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

/* A writer that does not rely on stores must not fill up with unregistered instances. */
bool apus_dp_writer_owes_stores(struct apus_dp_writer *w, apus_seq seq)
{
	const struct apus_dp_writer_config *c = &w->config;

	return c->is_stored && c->reliable &&
	       (w->stores.confirms || c->stores > 1 || c->waits_for_stores_only ||
		apus_dp_writer_can_spare(w)) &&
	       !apus_dp_writer_is_stored(w, seq);
}

apus_seq apus_dp_writer_evictable(struct apus_dp_writer *w)
{
	return apus_dp_writer_owes_stores(w, w->seq.min_acked) ? w->stores.stored
							       : w->seq.min_acked;
}
