/* SPDX-License-Identifier: Apache-2.0 */
/* Samples that leave the history while their fragments are under way. */
#include "dataplane/writer/send/sender.h"

#define NONE APUS_SHM_NO_SLOT

void apus_dp_writer_drop_detached(struct apus_dp_writer *w, uint32_t idx)
{
	const uint32_t slot =
		w->detached[idx] ? apus_dp_cache_find(&w->cache, w->detached[idx]) : NONE;

	if (slot != NONE)
		apus_dp_writer_drop(w, slot);
	w->detached[idx] = 0;
}

/* True if a subflow has begun a sample, and its readers may still need fragments of it. */
static bool is_under_way(const struct apus_dp_writer *w, apus_seq seq)
{
	APUS_DP_EACH_SUBFLOW(d, w)
	if (d->rules >= APUS_DP_RULES_STANDARD && d->acked < seq && seq < d->subflow.next.seq)
		return true;
	return apus_dp_writer_is_sending(w, seq);
}

void apus_dp_writer_replace(struct apus_dp_writer *w, uint32_t slot)
{
	const struct apus_dp_entry *e = &w->cache.entries[slot];
	const bool is_needed = e->payload_bytes > w->worker->config.fragment_bytes &&
			       !e->detached && is_under_way(w, e->seq);
	uint32_t oldest = NONE;

	for (uint32_t i = 0; is_needed && i < w->cache.limits.detached_slots; i++)
		if ((oldest == NONE || w->detached[i] < w->detached[oldest]) &&
		    !apus_dp_writer_is_sending(w, w->detached[i]))
			oldest = i;
	if (oldest == NONE) {
		apus_dp_writer_drop(w, slot);
		return;
	}
	apus_dp_writer_drop_detached(w, oldest);
	apus_dp_cache_detach(&w->cache, slot);
	w->detached[oldest] = e->seq;
}
