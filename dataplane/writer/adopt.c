/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How a writer takes over a newly published snapshot: states of matches that stay are kept, new ones are
 * begun, those of matches that ended are dropped; then destinations are derived once, so that a send is a
 * walk over an array.
 *
 * Snapshot and states are both sorted by GUID, so one merge pass pairs them.
 */
#include "dataplane/writer/log.h"
#include "dataplane/writer/progress.h"
#include "dataplane/writer/replies.h"
#include "dataplane/writer/send/sender.h"

#include <string.h>

static struct apus_dp_writer_state *free_state(struct apus_dp_writer *w)
{
	const uint32_t more = 2 * w->readers.match_capacity < w->config.match_max
				      ? 2 * w->readers.match_capacity
				      : w->config.match_max;

	for (; w->readers.free_state < w->readers.states_used; w->readers.free_state++)
		if (w->readers.states[w->readers.free_state].match_id == 0)
			return &w->readers.states[w->readers.free_state];
	if (w->readers.states_used == w->readers.match_capacity &&
	    (more == w->readers.match_capacity ||
	     apus_dp_writer_reserve_matches(w, more, NULL, w->cache.budget) != 0))
		return NULL;
	/* A fresh page that is read before it is written faults twice. */
	return &w->readers.states[w->readers.states_used++];
}

/* The snapshot that had the match may be freed already. */
static bool was_store(const struct apus_dp_writer *w, uint32_t idx)
{
	for (uint32_t i = 0; i < w->stores.count; i++)
		if (w->stores.states[i] == idx)
			return true;
	return false;
}

static void end_state(struct apus_dp_writer *w, uint32_t idx, bool died)
{
	struct apus_dp_writer_state *s = &w->readers.states[idx];
	/* A reader that never answers may have refused the match, unless it is of Apus. That one is also
	 * awaited if its death has broken the set-up of its shared memory. */
	const bool was_owed = !s->net.awaited || (s->rules == APUS_DP_RULES_REPORTS &&
						  apus_dp_writer_acked_by(w, s) < w->seq.sent);

	if (died && apus_dp_is_reliable(s) && was_owed && !s->host.local &&
	    !w->config.waits_for_stores_only) {
		const bool is_store = was_store(w, idx);

		if (!is_store && apus_counter_get(&w->counters.first_missed) == 0)
			apus_counter_add(&w->counters.first_missed,
					 (uint64_t)apus_dp_writer_acked_by(w, s) + 1);
		apus_counter_add(&w->counters.left_behind, apus_dp_writer_lags(w, s));
		*(is_store ? &w->losses.store_count : &w->losses.reader_count) +=
			apus_dp_writer_lags(w, s);
	}
	/* apus_dp_writer_is_stored() asks only the stores that are still there. */
	if (w->config.stores == 1 && apus_dp_is_reliable(s) && was_store(w, idx))
		w->stores.stored = apus_seq_max(w->stores.stored, apus_dp_writer_acked_by(w, s));
	if (s->host.shm)
		apus_dp_writer_mark_covered(w, s);
	apus_dp_writer_skip_to(s, w->seq.sent);
	apus_dp_writer_set_local(s, NULL);
	s->match_id = 0;
	s->net.reach.place = APUS_DP_NO_GROUP;
	if (idx < w->readers.free_state)
		w->readers.free_state = idx;
}

static enum apus_dp_rules rules_for(const struct apus_dp_writer *w,
				    const struct apus_dp_reader_match *m)
{
	const bool reports = apus_wire_may_ping(&m->peer, w->eid) && !w->config.proof_secret;

	if (m->reliable && w->config.reliable)
		return reports ? APUS_DP_RULES_REPORTS : APUS_DP_RULES_STANDARD;
	return reports ? APUS_DP_RULES_BEST_EFFORT : APUS_DP_RULES_NONE;
}

static void begin_state(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			const struct apus_dp_reader_match *m)
{
	bool history = w->config.transient_local && m->transient_local;
	const apus_seq last = apus_dp_writes_replies(w) ? apus_dp_replies_first_for(w, &m->guid) - 1
							: w->seq.last;

	memset(s, 0, sizeof(*s));
	s->idx = (uint32_t)(s - w->readers.states);
	s->match_id = m->match_id;
	s->guid = m->guid;
	s->destination = UINT32_MAX;
	s->rules = (uint8_t)rules_for(w, m);
	s->net.report.room = UINT32_MAX;
	s->net.tallies.first_left = APUS_DP_FIRST_TALLIES;
	s->matched_after = last;
	s->acked = history ? 0 : last;
	s->net.confirmed = s->cursor = s->acked;
	s->net.awaited = apus_dp_is_reliable(s) && !history;
	s->owing_at = UINT32_MAX; /* no place yet, but `acked` is valid */
}

/* A reader has got an address, or has refused its log. The network repairs it from the history. */
static void begin_route(struct apus_dp_writer_state *s, const struct apus_dp_reader_match *m)
{
	s->demoted = s->host.behind = s->net.answer.is_pending = false;
	s->net.awaited = apus_dp_is_reliable(s) && !m->transient_local;
	s->cursor = s->acked;
}

/* What a refreshed match may change: where it is reached. */
static void refresh_state(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			  const struct apus_dp_reader_match *m)
{
	const bool is_new = !s->match, was_direct = s->host.local || s->host.shm;
	const bool is_routed = !is_new && !s->host.local && !m->shm &&
			       (s->host.shm || (!s->net.addr.family && m->unicast.family));
	const bool has_moved = !apus_dp_addr_equal(&s->net.addr, &m->unicast);

	if (has_moved || is_routed)
		s->silence = (struct apus_dp_writer_silence){0};
	if (is_routed)
		begin_route(s, m);
	s->match = m;
	s->net.addr = m->unicast;
	if (has_moved && w->config.proof_secret) {
		/* A reader never goes back to a lower number, so its first challenge has to stay. */
		if (s->net.proof.challenge == 0)
			s->net.proof.challenge = apus_dp_writer_challenge(w, s);
		s->net.awaited = apus_dp_is_reliable(s) &&
				 !apus_dp_addr_equal(&s->net.addr, &s->net.proof.validated);
	}
	if (memcmp(s->filter_signature, m->filter_signature, sizeof(s->filter_signature)) != 0 ||
	    (m->filter_generation && !m->local && !s->signed_from)) {
		s->signed_from = w->seq.sent + 1;
		s->net.tallies.first_left = APUS_DP_FIRST_TALLIES;
		s->net.tallies.repeat_count = 0;
	}
	memcpy(s->filter_signature, m->filter_signature, sizeof(s->filter_signature));
	apus_dp_writer_set_local(
		s, m->local ? apus_dp_worker_reader(w->worker, apus_guid_eid(&s->guid)) : NULL);
	s->host.shm = m->shm;
	if (s->host.local || s->host.shm) {
		s->net.awaited = false;
	} else if (!apus_dp_is_reliable(s) && (is_new || is_routed || was_direct)) {
		/* Its tallies count from the first sample that the network brings. */
		s->net.tallies.passed = s->matched_after = w->seq.sent;
		s->rejected = apus_dp_is_filtered(s) ? -w->filtering.evaluated : 0;
	}
	if (is_new)
		s->host.behind = (s->host.local || s->host.shm) && s->cursor < w->seq.sent;
}

/* Merges the snapshot with the present states. `next_order` receives the states in snapshot order; states
 * of the old order that were not taken over end. A match beyond match_max is left out, counted. */
static uint32_t merge(struct apus_dp_writer *w, const struct apus_dp_writer_snapshot *snap)
{
	/* A reader that leaves in the same snapshot as a dead one is taken for dead, too. */
	const bool died = snap->dead_readers != w->readers.dead_readers;
	uint32_t old = 0, n = 0;

	w->readers.dead_readers = snap->dead_readers;
	w->readers.has_recorder = false;
	for (uint32_t k = 0; k < snap->match_count; k++) {
		const struct apus_dp_reader_match *m = &snap->match[k];
		struct apus_dp_writer_state *s = NULL;

		/* The same reader in a new match begins afresh. */
		for (; old < w->readers.match_count &&
		       apus_guid_compare(&w->readers.states[w->readers.order[old]].guid,
					 &m->guid) <= 0;
		     old++)
			if (w->readers.states[w->readers.order[old]].match_id == m->match_id)
				s = &w->readers.states[w->readers.order[old]];
			else
				end_state(w, w->readers.order[old], died);
		if (!s) {
			s = free_state(w);
			if (!s) {
				apus_counter_add(&w->counters.matches_refused, 1);
				continue;
			}
			begin_state(w, s, m);
		}
		refresh_state(w, s, m);
		w->readers.next_order[n++] = s->idx;
		w->readers.has_recorder |= m->is_recorder;
	}
	while (old < w->readers.match_count)
		end_state(w, w->readers.order[old++], died);
	w->stores.count = 0;
	for (uint32_t k = 0; k < n && w->config.is_stored && w->stores.count < APUS_STORES_MAX;
	     k++) {
		const struct apus_dp_writer_state *s = &w->readers.states[w->readers.next_order[k]];

		if (s->match->store_id && apus_dp_is_reliable(s))
			w->stores.states[w->stores.count++] = s->idx;
	}
	return n;
}

void apus_dp_writer_greet(struct apus_dp_writer *writer, const struct apus_guid *reader)
{
	struct apus_dp_writer_state *s = apus_dp_writer_find_state(writer, reader);

	if (s && apus_dp_sends_acknacks(s))
		apus_dp_writer_heartbeat(writer, s, APUS_DP_HB_ASK, apus_mono_now());
}

/* A reader that has just matched learns at once what there is: see docs/reference/reliability.md. It must
 * not get samples that KEEP_LAST has replaced. */
static void greet(struct apus_dp_writer *w, struct apus_mono now)
{
	APUS_DP_EACH_MATCH (s, w) {
		if (s->silence.since.ns)
			continue;
		s->silence.since = now;
		for (uint32_t i = 0; w->config.transient_local && i < APUS_DP_DETACHED_MAX; i++)
			apus_dp_writer_drop_detached(w, i);
		if (!apus_dp_sends_acknacks(s))
			continue;
		apus_dp_writer_heartbeat(w, s, APUS_DP_HB_ASK, now);
		if (apus_dp_writer_lags(w, s))
			apus_dp_subflow_remind_soon(
				apus_dp_writer_is_on_network(w, s)
					? &w->routes.destinations[s->destination].subflow
					: &w->waiting.subflow,
				now);
	}
	apus_dp_writer_retry_local(w, now);
	if (w->readers.shm_count)
		apus_dp_writer_look_at_shm(w, now);
}

void apus_dp_writer_adopt(struct apus_dp_writer *writer, struct apus_mono now)
{
	/* T3: seq_cst, pairs with S1 in apus_dp_writer_publish(). */
	const struct apus_dp_writer_snapshot *snap = atomic_load(&writer->port.snapshot);

	if (!snap || snap->generation == writer->readers.adopted_generation)
		return;
	writer->worker->other_matches -= writer->readers.match_count - writer->readers.shm_count;
	apus_dp_writer_pause_subflows(writer);
	writer->readers.match_count = merge(writer, snap);
	memcpy(writer->readers.order, writer->readers.next_order,
	       writer->readers.match_count * sizeof(*writer->readers.order));
	writer->readers.adopted_generation = snap->generation;
	writer->filtering.index = snap->index;
	writer->readers.inline_list = snap->inline_list;
	writer->readers.inline_bytes = snap->inline_bytes;
	apus_counter_add(&writer->worker->counters.adoptions, 1);
	apus_dp_writer_derive(writer, NULL);
	writer->worker->other_matches += writer->readers.match_count - writer->readers.shm_count;
	writer->worker->has_shared |= writer->readers.shm_count > 0;
	greet(writer, now);
	apus_dp_progress_adopt(writer, now);
	if (apus_dp_writes_replies(writer))
		apus_dp_replies_sweep(writer, now);
	apus_dp_writer_settle(writer);
}

int apus_dp_worker_add_writer(struct apus_dp_worker *worker, struct apus_dp_writer *writer)
{
	if (apus_dp_worker_is_full(worker))
		return APUS_ELIMIT;
	apus_dp_registry_add(&worker->writers, writer->eid, writer);
	apus_dp_publisher_add(writer);
	writer->port.link.news = &worker->news_writers;
	apus_dp_news_add(&writer->port.link);
	apus_dp_writer_enlist(writer, apus_mono_now());
	apus_dp_writer_replan(writer); /* its publisher may have been suspended meanwhile */
	return 0;
}
