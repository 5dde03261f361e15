/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A reader applies a new snapshot. It merges its matches with those of the snapshot (both are sorted
 * by GUID), or looks up those of a partial snapshot. It also tests the samples that it has against a new filter.
 */
#include "base/list.h"
#include "dataplane/reader/durable/resume.h"
#include "dataplane/reader/group.h"
#include "dataplane/reader/internal.h"

/* ---- matches -------------------------------------------------------------------------------- */

static void follow_pulses(struct apus_dp_reader_state *s, bool is_wanted)
{
	if (s->pulse_link)
		APUS_DLIST_REMOVE(s, pulse_next, pulse_link);
	s->pulse_link = nullptr;
	if (is_wanted)
		APUS_DLIST_PUSH(*apus_dp_pulse_bucket(s->reader->worker, &s->prefix, s->liveliness),
				s, pulse_next, pulse_link);
}

/* has_parted: a change of QoS has ended the match, so the reader is owed no later sample. */
static void end_match(struct apus_dp_reader_state *s, bool has_parted, struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_ended_match ended = {s->guid};

	s->durable.is_ending = true;
	if (s->order.leader)
		apus_dp_order_flush(s, now);
	apus_dp_shm_set_ring(s, NULL, now);
	if (s->order.leader)
		apus_dp_order_unmatch(s);
	apus_dp_resume_unmatch(s, now);
	if (!s->reliable && s->net.window.started && !s->net.is_deleted &&
	    apus_wire_peer_is_apus(&s->peer))
		r->unmatched = now;
	if (!s->net.is_deleted && s->net.spooled_from > r->spooled_from)
		r->spooled_from = s->net.spooled_from;
	apus_dp_reader_count_outstanding(s, &ended);
	if (has_parted)
		ended.at.counted_end = 0;
	apus_dp_outage_remember(s, &ended);
	apus_dp_catchup_unmatch(s);
	apus_dp_ranges_remove(&s->net.window.ahead, 1, INT64_MAX);
	r->spent_count =
		apus_seq_max(r->spent_count, apus_seq_max(s->net.ack_count, s->net.frag_count));
	r->spent_count %= UINT32_C(1) << 30; /* counts are signed: leave a new match room */
	apus_dp_group_unmatch(s, now);
	s->match_id = 0;
	if (s->slot < r->free_slot)
		r->free_slot = s->slot;
	apus_dp_reader_sweep_fragments(s);
	if (s->net.ack_queued)
		APUS_LIST_REMOVE(r->worker->ack_list, s, ack_next);
	r->worker->other_matches--;
	r->room.promised -= s->promised;
	if (r->room.firm == s)
		r->room.firm = NULL;
	apus_dp_wheel_cancel(&r->worker->wheel, &s->net.timer);
	APUS_DLIST_REMOVE(s, chain_next, chain_link);
	follow_pulses(s, false);
	if (!r->config.sink)
		apus_dp_inbox_unmatch(&r->inbox, s->slot, now);
	if (r->member)
		apus_dp_member_unmatch(s, now);
}

static struct apus_dp_reader_state *begin_match(struct apus_dp_reader *r,
						const struct apus_dp_writer_match *m,
						struct apus_mono published)
{
	struct apus_dp_reader_state *s = apus_dp_reader_new_state(r);

	if (!s) {
		apus_counter_add(&r->counters.matches_refused, 1);
		return NULL;
	}
	s->match_id = m->match_id;
	s->guid = m->guid;
	s->is_unverified = m->is_unverified;
	s->prefix = apus_guid_prefix(&m->guid);
	s->eid = apus_guid_eid(&m->guid);
	s->net.ack_count = s->net.frag_count = r->spent_count;
	s->reliable = m->reliable && r->config.reliable;
	/* What a filter leaves out is not lost, and only the writer can tell the two apart
	 * (a_filter_keeps_numbers_from_telling). */
	if (apus_dp_keeps_last_numbers(s->eid, m->publisher.value) && !r->inbox.filter)
		s->net.kept = m->depth;
	/* Other vendors may leave their history out of their records
	 * (a_store_replaces_no_sample_of_another_vendor). */
	s->replaces = m->depth && apus_wire_peer_is_apus(&m->peer);
	s->net.timer.fn = apus_dp_reader_timer;
	apus_dp_window_init(&s->net.window, &r->held.range_pool, s->reliable,
			    m->past_unwanted ? APUS_DP_FROM_MATCH : APUS_DP_FROM_FIRST);
	s->net.tallies.matched = published;
	s->net.spooled_from = r->spooled_from;
	apus_dp_outage_resume(s, m);
	APUS_DLIST_PUSH(*apus_dp_writer_bucket(r->worker, &s->guid), s, chain_next, chain_link);
	r->worker->other_matches++;
	return s;
}

/* It steps through the writer's readers and the reader's writers in turn, because either may be thousands. */
struct apus_dp_reader_state *apus_dp_reader_match_with(const struct apus_dp_reader *r,
						       const struct apus_guid *writer)
{
	struct apus_dp_reader_state *s = *apus_dp_writer_bucket(r->worker, writer);

	for (uint32_t i = 0; s && i < r->match_count; i++, s = s->chain_next) {
		if (s->reader == r && apus_guid_equal(&s->guid, writer))
			return s;
		if (apus_guid_equal(&r->matches[i]->guid, writer))
			return r->matches[i];
	}
	return NULL;
}

/* Returns true if the writer's strength has changed. */
static bool refresh_match(struct apus_dp_reader_state *s, const struct apus_dp_writer_match *m,
			  struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	/* An AUTOMATIC writer of this process lives as long as the reader does
	 * (an_automatic_writer_of_this_participant_outlives_its_lease). */
	bool is_immortal = m->local && m->liveliness == APUS_AUTOMATIC, is_changed;
	struct apus_dp_peer *peer;

	s->peer = m->peer;
	s->net.addr = m->unicast;
	if (m->shm != s->shm) {
		if (s->order.leader)
			apus_dp_order_flush(s, now);
		apus_dp_shm_set_ring(s, m->shm, now);
		if (!m->shm) /* the window knows nothing of the log */
			s->resumed = (struct apus_dp_bookmark){0};
		s->durable = (struct apus_dp_durable_match){0};
		s->damaged |= r->config.sink != NULL; /* the new ring may begin behind a loss */
	}
	s->publisher = m->publisher;
	s->local = m->local && apus_dp_worker_writer(r->worker, s->eid);
	s->liveliness = m->liveliness;
	follow_pulses(s, r->defers_acks || (!is_immortal && apus_dp_is_finite(m->lease_ns)));
	s->filter_trusted = m->filter_trusted;
	s->xtypes_keys = m->xtypes_keys;
	s->dialect = m->dialect;
	s->sample_dialect = m->sample_dialect;
	apus_dp_tally_expect(s, m->sends_tallies && !m->shm, m->transient_local);
	apus_dp_durable_match(s, m, now);
	if (r->config.sink)
		return false;
	peer = &r->inbox.peers.peers[s->slot];
	is_changed = peer->strength != m->strength;
	peer->is_durable = s->durable.is_on;
	peer->is_stored = s->durable.has_values;
	peer->disposes = m->disposes;
	peer->converts = m->sample_dialect || s->is_unverified; /* before the match is planned */
	apus_dp_inbox_match(&r->inbox, s->slot, &s->guid, m->strength,
			    is_immortal ? APUS_INFINITE_NS : m->lease_ns, m->lifespan_ns, now);
	peer->publisher = m->publisher;
	return is_changed;
}

/* The matches that end in one snapshot are taken to have the same cause. */
static void remove_match(struct apus_dp_reader *r, uint32_t idx,
			 const struct apus_dp_reader_snapshot *snap, struct apus_mono now)
{
	struct apus_dp_reader_state **at = &r->matches[idx];

	end_match(*at, snap->parted != r->parted, now);
	memmove(at, at + 1, (--r->match_count - idx) * sizeof(*at));
}

/* What the matches of a snapshot have changed. */
struct outcome {
	bool has_new_strength;
	bool has_waiting_local; /* a new writer of this worker may have samples for the reader */
	bool has_refused;
};

/* Refreshes or begins the match that belongs at `idx`. Returns NULL if there is no room for it. */
static struct apus_dp_reader_state *put_match(struct apus_dp_reader *r, uint32_t idx,
					      const struct apus_dp_writer_match *m,
					      struct apus_mono published, struct outcome *o,
					      struct apus_mono now)
{
	struct apus_dp_reader_state *s, **at = &r->matches[idx];

	if (idx < r->match_count && (*at)->match_id == m->match_id) {
		o->has_new_strength |= refresh_match(*at, m, now);
		if (r->member)
			apus_dp_member_match(*at, false, now);
		return *at;
	}
	s = begin_match(r, m, published);
	o->has_refused |= !s;
	if (!s)
		return NULL;
	(void)refresh_match(s, m, now);
	apus_dp_order_match(s);
	memmove(at + 1, at, (r->match_count++ - idx) * sizeof(*at));
	*at = s;
	if (r->member)
		apus_dp_member_match(s, true, now);
	o->has_waiting_local |= s->local && r->worker->upcalls->has_backlog(
						    apus_dp_worker_writer(r->worker, s->eid));
	/* A reliable writer elsewhere may be waiting for the first ACKNACK. */
	if (s->reliable && !s->local && !s->shm)
		apus_dp_reader_timer(&s->net.timer, now);
	return s;
}

/* Matches end first, so that their places are free for the new ones. The same writer in another
 * match begins afresh. */
static void merge(struct apus_dp_reader *r, const struct apus_dp_reader_snapshot *snap,
		  struct outcome *o, struct apus_mono now)
{
	for (uint32_t i = 0, k = 0; i < r->match_count;) {
		while (k < snap->match_count &&
		       apus_guid_compare(&snap->match[k].guid, &r->matches[i]->guid) < 0)
			k++;
		if (k < snap->match_count && snap->match[k].match_id == r->matches[i]->match_id)
			i++;
		else
			remove_match(r, i, snap, now);
	}
	apus_dp_reader_reserve_matches(r, snap->match_count);
	for (uint32_t i = 0, k = 0; k < snap->match_count; k++)
		i += put_match(r, i, &snap->match[k], snap->published, o, now) != NULL;
}

/* The same for a partial snapshot, without a visit to the other matches. */
static void patch(struct apus_dp_reader *r, const struct apus_dp_reader_snapshot *snap,
		  struct outcome *o, struct apus_mono now)
{
	const struct apus_dp_writer_match *const end = snap->match + snap->match_count;
	uint32_t new_count = 0, idx;

	for (const struct apus_dp_writer_match *m = snap->match; m < end; m++) {
		const struct apus_dp_reader_state *s = apus_dp_reader_search(r, &m->guid, &idx);

		if (s && s->match_id == m->match_id)
			continue;
		if (s)
			remove_match(r, idx, snap, now);
		new_count += m->match_id != 0;
	}
	apus_dp_reader_reserve_matches(r, r->match_count + new_count);
	for (const struct apus_dp_writer_match *m = snap->match; m < end; m++) {
		const struct apus_dp_reader_state *s;

		(void)apus_dp_reader_search(r, &m->guid, &idx);
		s = m->match_id ? put_match(r, idx, m, snap->published, o, now) : NULL;
		if (s && s->local && r->inbox.filter)
			r->worker->upcalls->refilter(apus_dp_worker_writer(r->worker, s->eid), r);
	}
}

/* ---- the filter ----------------------------------------------------------------------------- */

static enum apus_dp_verdict apply(const void *context, const uint8_t *payload, size_t payload_bytes)
{
	return apus_dp_predicate_eval(context, payload, payload_bytes);
}

static void adopt_filter(struct apus_dp_reader *r, const struct apus_dp_reader_snapshot *snap)
{
	if (r->inbox.filter)
		apus_dp_reader_count_skipped(r); /* under the previous filter */
	if (r->config.sink || snap->filter_generation == r->inbox.filter_generation)
		return;
	memcpy(r->filter_signature, snap->filter_signature, sizeof(r->filter_signature));
	r->inbox.key_filter = snap->filter ? apus_dp_predicate_key_filter(snap->filter) : NULL;
	apus_dp_inbox_set_filter(&r->inbox, snap->filter ? apply : NULL, snap->filter,
				 snap->filter_generation);
	APUS_DP_EACH_WRITER (s, r) {
		s->net.kept = 0; /* see begin_match(); so_does_one_that_is_set_later */
		s->net.window.is_excused = true;
		apus_dp_tally_refilter(s);
		/* The writer has evaluated the old filter
		 * (a_partial_sample_meets_the_new_filter). */
		for (struct apus_dp_assembly *a = s->net.assemblies; a; a = a->next)
			a->sample.arrival.filter_word = APUS_DP_FILTER_UNKNOWN;
	}
	r->has_new_filter = true;
}

void apus_dp_reader_adopt_group_filter(struct apus_dp_reader *reader)
{
	const struct apus_dp_reader_snapshot *snap;

	if (!apus_dp_subscriber_is_ordered(reader->config.subscriber))
		return;
	/* T3: seq_cst, pairs with S1 in apus_dp_reader_publish(). */
	snap = atomic_load(&reader->port.snapshot);
	if (snap && snap->filter_generation != reader->inbox.filter_generation)
		adopt_filter(reader, snap);
}

/* ---- snapshots ------------------------------------------------------------------------------ */

void apus_dp_reader_adopt(struct apus_dp_reader *reader, struct apus_mono now)
{
	/* T3: seq_cst, pairs with S1 in apus_dp_reader_publish(). */
	const struct apus_dp_reader_snapshot *snap = atomic_load(&reader->port.snapshot);
	struct outcome o = {0};
	bool has_new_filter;

	if (!snap || snap->generation == reader->adopted_generation)
		return;
	if (!snap->is_partial)
		adopt_filter(reader, snap);
	has_new_filter = reader->has_new_filter;
	reader->has_new_filter = false;
	if (has_new_filter && reader->inbox.watch_list)
		apus_dp_inbox_post(&reader->inbox,
				   (struct apus_dp_event){APUS_DP_EVENT_UNWATCH, .at = now});
	if (snap->is_partial)
		patch(reader, snap, &o, now);
	else
		merge(reader, snap, &o, now);
	reader->parted = snap->parted;
	apus_dp_durable_adopt(reader, now);
	if (reader->inbox.addressees && reader->inbox.addressees->awaits_replies)
		apus_dp_reader_alert(reader);
	reader->adopted_generation = snap->generation;
	/* Relaxed: pairs with publish_reader(), which reads nothing else of the reader. */
	atomic_store_explicit(&reader->port.applied, o.has_refused ? 0 : snap->generation,
			      memory_order_relaxed);
	if (has_new_filter || (reader->inbox.filter && !snap->is_partial))
		apus_dp_reader_count_skipped(reader);
	apus_counter_add(&reader->worker->counters.adoptions, 1);
	/* Relaxed: a number for other threads to look at; nothing is published with it. */
	atomic_store_explicit(&reader->matched, reader->match_count, memory_order_relaxed);
	if (!reader->config.sink) {
		/* Another value may be the current one now
		 * (a_writer_that_becomes_the_strongest_shows_its_last_value). */
		if ((has_new_filter || o.has_new_strength) && reader->inbox.options.last_value)
			apus_dp_inbox_post(
				&reader->inbox,
				(struct apus_dp_event){APUS_DP_EVENT_RESTORE, .at = now});
		apus_dp_reader_want_alarm(reader, now);
		apus_dp_reader_schedule_sweep(reader, now);
		apus_dp_reader_note_flips(reader);
	}
	/* Pruning has made room, and a local writer may have offered its history before the reader
	 * knew the match (a_new_local_writer_is_asked_for_its_history). The writers are asked when
	 * all readers have applied their snapshots, because a writer visits other readers, too,
	 * whose previous filters may be freed already. */
	reader->room.any_refused |= o.has_waiting_local;
	if (has_new_filter || o.has_waiting_local)
		APUS_LIST_PUSH(reader->worker->ask_first, reader, room.ask_next);
}

void apus_dp_reader_detach(struct apus_dp_reader *reader, struct apus_mono now)
{
	reader->durable.catchup.is_ending = true;
	APUS_DP_EACH_WRITER (s, reader)
		end_match(s, true, now);
	reader->match_count = 0;
	if (reader->config.subscriber)
		apus_dp_roster_leave(reader);
	apus_dp_wheel_cancel(&reader->worker->wheel, &reader->sweep_timer);
	if (reader->inbox.addressees)
		apus_dp_wheel_cancel(&reader->worker->wheel, reader->inbox.addressees->timer);
	apus_dp_alarm_cancel(&reader->worker->alarms, &reader->alarm);
}

int apus_dp_worker_add_reader(struct apus_dp_worker *worker, struct apus_dp_reader *reader)
{
	if (apus_dp_worker_is_full(worker))
		return APUS_ELIMIT;
	apus_dp_registry_add(&worker->readers, reader->eid, reader);
	reader->port.link.news = &worker->news_readers;
	apus_dp_news_add(&reader->port.link);
	if (reader->config.subscriber)
		apus_dp_roster_join(reader);
	return 0;
}
