/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Unresponsive readers.
 *
 * A reliable reader is demoted when it has been asked at least ASKED_MIN times over demote.after, and has
 * sent neither ACKNACK nor NACK_FRAG. A reader that answers without acknowledging is only slow. A demoted
 * reader is sent nothing but a HEARTBEAT each period, until it answers and requests what it lacks.
 *
 * Its samples stay in the history. A write that finds the history full drops the oldest of them only if
 * the writer may give up on the reader; see may_give_up_on().
 */
#include "dataplane/writer/send/sender.h"
#include "dataplane/writer/stored.h"

#define NONE APUS_SHM_NO_SLOT

/* A single lost datagram or a busy moment of the reader is no silence. */
#define ASKED_MIN 4

void apus_dp_writer_heard(struct apus_dp_writer *w, struct apus_dp_writer_state *s)
{
	s->silence.asks = 0;
	if (!s->demoted)
		return;
	s->demoted = false;
	apus_counter_add(&w->counters.returns, 1);
	apus_dp_writer_derive(w, s);
}

bool apus_dp_writer_demote(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			   struct apus_mono now)
{
	if (s->demoted || s->silence.asks < ASKED_MIN || apus_dp_writer_demote_ns(w) <= 0 ||
	    now.ns - s->silence.since.ns < apus_dp_writer_demote_ns(w))
		return false;
	s->demoted = true;
	if (s->host.shm)
		apus_dp_writer_fall_behind(w, s, w->seq.sent + 1);
	apus_counter_add(&w->counters.demotions, 1);
	return true;
}

/* KEEP_ALL drops nothing for a matched reader unless the user has chosen so. A reader that has never
 * answered does not count as matched. A silent store catches up from the other stores later. */
static bool may_give_up_on(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	const bool is_chosen = w->readers.demote_ns ? w->readers.demote_ns != APUS_INFINITE_NS
						    : !w->worker->config.keeps_for_demoted;

	return !apus_dp_is_reliable(s) || s->match->never_blocks ||
	       (s->demoted && (s->net.awaited || w->cache.limits.depth || is_chosen ||
			       (w->config.is_stored && s->match->store_id)));
}

bool apus_dp_writer_may_give_up(const struct apus_dp_writer *w, apus_seq seq)
{
	APUS_DP_EACH_OWING (s, w)
		if (s->acked < seq && !may_give_up_on(w, s))
			return false;
	return true;
}

static void count_loss(struct apus_dp_writer *w, uint32_t slot)
{
	bool is_lost = false;

	for (uint32_t i = 0; w->readers.demoted_count && i < w->readers.owing_count; i++) {
		const struct apus_dp_writer_state *s = &w->readers.states[w->readers.owing[i]];

		if (!s->demoted || s->match->never_blocks ||
		    s->acked >= w->cache.entries[slot].seq ||
		    (w->config.is_stored && s->match->store_id))
			continue;
		is_lost = !w->config.waits_for_stores_only;
		w->losses.has_given_up |= !s->net.awaited;
	}
	apus_counter_add(&w->counters.demoted_lost, is_lost);
}

void apus_dp_writer_drop_unacked(struct apus_dp_writer *w, uint32_t slot)
{
	count_loss(w, slot);
	apus_dp_writer_drop(w, slot);
}

static bool may_lose(const struct apus_dp_writer *w, uint32_t slot)
{
	return w->cache.entries[slot].seq <= w->seq.sent && w->readers.owing_count &&
	       apus_dp_writer_may_give_up(w, w->cache.entries[slot].seq);
}

bool apus_dp_writer_give_up_instance(struct apus_dp_writer *w)
{
	const struct apus_dp_cache_instance *first = &w->cache.instances[w->cache.first_listed];

	if (!w->cache.listed_count || !first->unregistered || !first->count ||
	    !may_lose(w, first->newest) ||
	    apus_dp_writer_owes_stores(w, w->cache.entries[first->newest].seq))
		return false;
	w->cache.evicted_seq =
		apus_seq_max(w->cache.evicted_seq, w->cache.entries[first->newest].seq);
	while (first->count)
		apus_dp_writer_drop_unacked(w, first->oldest);
	return true;
}

bool apus_dp_writer_give_up(struct apus_dp_writer *w, uint32_t instance_idx)
{
	const struct apus_dp_cache *c = &w->cache;
	const bool is_instance_full =
		instance_idx != APUS_DP_NO_KEY &&
		c->instances[instance_idx].count >= c->limits.max_samples_per_instance;
	uint32_t slot = is_instance_full ? c->instances[instance_idx].oldest : c->head;

	if (slot == NONE)
		return false;
	if (c->entries[slot].seq <= w->service.answered) {
		apus_dp_writer_drop(w, slot);
		apus_counter_add(&w->counters.displaced, 1);
		return true;
	}
	/* A transient-local history keeps all but unregistered instances. */
	if (w->config.transient_local)
		return !is_instance_full && apus_dp_writer_give_up_instance(w);
	/* A slow link would deliver nothing if each sample gave way before its last fragment
	 * (slow/short-history). A history of one place detaches it (slow/one-place). */
	if (apus_dp_writer_is_sending(w, c->entries[slot].seq) &&
	    apus_dp_cache_next(c, slot) != NONE)
		slot = apus_dp_cache_next(c, slot);
	if (!may_lose(w, slot) || c->entries[slot].seq <= w->seq.min_acked)
		return false;
	if (!c->entries[slot].detached)
		count_loss(w, slot);
	apus_dp_writer_replace(w, slot);
	return true;
}

const struct apus_dp_writer_state *apus_dp_writer_slowest(const struct apus_dp_writer *w)
{
	const struct apus_dp_writer_state *slowest = NULL;

	APUS_DP_EACH_OWING (s, w)
		if (apus_dp_is_reliable(s) && !s->match->never_blocks &&
		    s->acked < (slowest ? slowest->acked : w->seq.sent))
			slowest = s;
	return slowest;
}

apus_seq apus_dp_writer_acked_enough(const struct apus_dp_writer *w)
{
	const struct apus_dp_writer_state *s =
		w->readers.may_drop ? apus_dp_writer_slowest(w) : NULL;

	if (s)
		return s->acked;
	return w->readers.may_drop ? w->seq.sent : w->seq.min_acked;
}
