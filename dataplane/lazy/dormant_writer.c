/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The protocol of a writer that has written nothing (dormant.h): it greets each reliable reader
 * with a HEARTBEAT, and a volatile one until it has answered (docs/reliability.md).
 */
#include "dataplane/lazy/dormant.h"
#include "dataplane/writer/internal.h"

#include <string.h>

static bool is_reliable(const struct apus_dp_dormant *d, uint32_t i)
{
	return d->blueprint->config.writer.reliable && d->writer_snapshot->match[i].reliable;
}

static void heartbeat(struct apus_dp_dormant *d, uint32_t i, bool final)
{
	const struct apus_dp_reader_match *to = &d->writer_snapshot->match[i];
	struct apus_prefix prefix = apus_guid_prefix(&to->guid);
	struct apus_wire_heartbeat hb = {
		.reader = apus_guid_eid(&to->guid), .writer = d->eid, .first = 1, .final = final};

	if (!to->unicast.family)
		return;
	hb.count = ++d->sent;
	(void)apus_wire_heartbeat(apus_dp_out_at(&d->blueprint->worker->out, &to->unicast, &prefix,
						 APUS_WIRE_HEARTBEAT_BYTES),
				  &hb);
}

/* Shows how many readers count as matched, and keeps the timer running for the others. */
static void settle(struct apus_dp_dormant *d, struct apus_mono now)
{
	struct apus_dp_worker *worker = d->blueprint->worker;
	uint8_t matched = 0;

	for (uint32_t i = 0; i < d->match_count; i++)
		matched += !d->match[i].awaited;
	apus_dp_dormant_set_matched(d, matched);
	if (matched < d->match_count)
		apus_dp_dormant_repeat(d, APUS_DP_HB_FIRST_NS, worker->config.heartbeat_ns, now);
	else
		apus_dp_wheel_cancel(&worker->wheel, &d->timer);
}

void apus_dp_dormant_writer_timer(struct apus_dp_timer *timer, struct apus_mono now)
{
	struct apus_dp_dormant *d =
		(void *)((char *)timer - offsetof(struct apus_dp_dormant, timer));

	for (uint32_t i = 0; i < d->match_count; i++) {
		struct apus_dp_dormant_match *m = &d->match[i];

		if (!m->awaited)
			continue;
		if (m->asked == 0)
			m->asked_at = now;
		m->asked += m->asked < UINT8_MAX;
		heartbeat(d, i, false);
	}
	d->repeats++;
	settle(d, now);
}

/* --- snapshots ------------------------------------------------------------------------------- */

static bool can_stand_for(const struct apus_dp_dormant *d, const struct apus_dp_writer_snapshot *s)
{
	if (s->match_count > apus_dp_dormant_capacity(d->blueprint))
		return false;
	for (uint32_t i = 0; i < s->match_count; i++)
		if (s->match[i].local || s->match[i].shm)
			return false;
	return true;
}

static struct apus_dp_dormant_match begin_match(struct apus_dp_dormant *d, uint32_t i)
{
	const struct apus_dp_reader_match *m = &d->writer_snapshot->match[i];
	bool history = d->blueprint->config.writer.transient_local && m->transient_local;

	if (is_reliable(d, i)) {
		heartbeat(d, i, false);
		d->repeats = 0;
	}
	return (struct apus_dp_dormant_match){.match_id = m->match_id,
					      .awaited = is_reliable(d, i) && !history};
}

static void merge(struct apus_dp_dormant *d, struct apus_mono now)
{
	const struct apus_dp_writer_snapshot *snap = d->writer_snapshot;
	struct apus_dp_dormant_match merged[APUS_DP_DORMANT_MATCHES];

	for (uint32_t i = 0; i < snap->match_count; i++) {
		const struct apus_dp_dormant_match *known =
			apus_dp_dormant_match(d, snap->match[i].match_id);

		merged[i] = known ? *known : begin_match(d, i);
	}
	d->match_count = (uint8_t)snap->match_count;
	memcpy(d->match, merged, d->match_count * sizeof(merged[0]));
	apus_counter_add(&d->blueprint->worker->counters.adoptions, 1);
	settle(d, now);
}

void apus_dp_dormant_writer_adopt(struct apus_dp_dormant *d, struct apus_mono now)
{
	/* T3: seq_cst, pairs with S1 in apus_dp_writer_publish(). Only removal publishes NULL. */
	d->writer_snapshot = atomic_load(&d->writer_port.snapshot);
	if (apus_dp_dormant_is_awake(d))
		apus_dp_writer_adopt_snapshot(d->block.base, d->writer_snapshot, NULL, now);
	else if (can_stand_for(d, d->writer_snapshot))
		merge(d, now);
	else
		apus_dp_dormant_wake(d, now);
}

/* --- acknowledgements ------------------------------------------------------------------------ */

static void on_empty_acknack(struct apus_dp_dormant *d, uint32_t i,
			     const struct apus_wire_acknack *a, struct apus_mono now)
{
	struct apus_dp_dormant_match *m = &d->match[i];

	if (apus_dp_acknack_is_stale(a, m->count, m->heard, now)) {
		d->stale++;
		return;
	}
	d->received++;
	m->heard = now;
	m->count = a->count;
	m->asked = 0;
	if (m->awaited && apus_dp_acknack_shows_listening(a, &m->early_acks)) {
		m->awaited = false;
		settle(d, now);
	}
	if (!a->final)
		heartbeat(d, i, !m->awaited);
}

unsigned apus_dp_dormant_acknack(struct apus_dp_dormant *d, const struct apus_guid *reader,
				 const struct apus_wire_acknack *acknack,
				 const struct apus_dp_addr *from, struct apus_mono now)
{
	uint32_t i = 0;

	while (i < d->match_count && !apus_guid_equal(&d->writer_snapshot->match[i].guid, reader))
		i++;
	if (i == d->match_count || !is_reliable(d, i))
		return APUS_DP_ANSWER_NONE;
	if (acknack->set.base > 1 || acknack->set.num_bits) {
		apus_dp_dormant_wake(d, now);
		return apus_dp_writer_acknack(d->block.base, reader, acknack, from, now);
	}
	on_empty_acknack(d, i, acknack, now);
	return APUS_DP_ANSWER_MATCHED;
}

/* --- waking ---------------------------------------------------------------------------------- */

void apus_dp_dormant_writer_hand_over(const struct apus_dp_dormant *d)
{
	struct apus_dp_writer *w = d->block.base;

	for (uint32_t i = 0; i < w->match_count; i++) {
		struct apus_dp_writer_state *s = &w->states[w->order[i]];
		const struct apus_dp_dormant_match *m = apus_dp_dormant_match(d, s->match_id);

		if (!m)
			continue;
		s->awaited = s->awaited && m->awaited;
		s->mark = s->awaited; /* greeting it again starts the writer's own timer */
		s->early_acks = m->early_acks;
		s->heard = m->heard;
		s->ack_count = m->count;
		s->asked = m->asked;
		s->asked_at = m->asked_at;
	}
}

void apus_dp_dormant_writer_wake(struct apus_dp_dormant *d, struct apus_mono now)
{
	struct apus_dp_writer *w = d->block.base;

	w->hb_count = d->sent;
	apus_counter_add(&w->counters.heartbeats, d->sent);
	apus_counter_add(&w->counters.acknacks, d->received);
	apus_counter_add(&w->counters.acknacks_stale, d->stale);
	(void)apus_dp_worker_add_writer(w->worker, w); /* in the place that the record has left */
	apus_dp_writer_adopt_snapshot(w, d->writer_snapshot, d, now);
	/* One that has long been silent must not hold the first samples up. */
	(void)apus_dp_writer_demote_silent(w, now);
}
