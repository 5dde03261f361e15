/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The protocol of a reader whose writers have written nothing (dormant.h): it greets each reliable
 * writer with an ACKNACK until it has heard a HEARTBEAT, and answers those that ask for it.
 */
#include "dataplane/lazy/dormant.h"
#include "dataplane/reader/internal.h"

#include <string.h>

/* --- matches by writer: a submessage need not name its reader -------------------------------- */

static struct apus_dp_dormant *owner_of(struct apus_dp_dormant_match *m)
{
	return (void *)((char *)(m - m->idx) - offsetof(struct apus_dp_dormant, match));
}

static uint16_t bucket_of(const struct apus_dp_worker *w, const struct apus_guid *writer)
{
	return (uint16_t)(apus_guid_hash(writer) & w->by_writer_mask);
}

static void chain(struct apus_dp_dormant *d)
{
	struct apus_dp_worker *w = d->blueprint->worker;

	for (uint8_t i = 0; i < d->match_count; i++) {
		struct apus_dp_dormant_match *m = &d->match[i];

		m->idx = i;
		m->bucket = bucket_of(w, &d->reader_snapshot->match[i].guid);
		m->chain_next = w->dormant.by_writer[m->bucket];
		w->dormant.by_writer[m->bucket] = m;
	}
	w->dormant.chained_count += d->match_count;
}

/* Does without the snapshot, which may have been replaced. */
void apus_dp_dormant_unchain(struct apus_dp_dormant *d)
{
	struct apus_dp_worker *w = d->blueprint->worker;

	for (uint32_t i = 0; i < d->match_count; i++) {
		struct apus_dp_dormant_match **link = &w->dormant.by_writer[d->match[i].bucket];

		while (*link != &d->match[i])
			link = &(*link)->chain_next;
		*link = d->match[i].chain_next;
	}
	w->dormant.chained_count -= d->match_count;
}

/* The next match with this writer in a chain, from `m` on. */
static struct apus_dp_dormant_match *next_with(struct apus_dp_dormant_match *m,
					       const struct apus_guid *writer)
{
	while (m && !apus_guid_equal(&owner_of(m)->reader_snapshot->match[m->idx].guid, writer))
		m = m->chain_next;
	return m;
}

/* --- heartbeats and their answers ------------------------------------------------------------ */

static bool is_reliable(const struct apus_dp_dormant *d, uint32_t i)
{
	return d->blueprint->config.reader.reliable && d->reader_snapshot->match[i].reliable;
}

/* final: a HEARTBEAT of that writer has been heard. */
static void acknack(struct apus_dp_dormant *d, uint32_t i, bool final)
{
	const struct apus_dp_writer_match *to = &d->reader_snapshot->match[i];
	struct apus_prefix prefix = apus_guid_prefix(&to->guid);
	struct apus_wire_acknack a = {.reader = d->eid,
				      .writer = apus_guid_eid(&to->guid),
				      .set = {.base = 1},
				      .final = final};

	if (!to->unicast.family)
		return;
	a.count = ++d->sent;
	(void)apus_wire_acknack(apus_dp_out_at(&d->blueprint->worker->out, &to->unicast, &prefix,
					       APUS_DP_ACKNACK_BYTES),
				&a);
}

static void greet(struct apus_dp_dormant *d, uint32_t i, struct apus_mono now)
{
	acknack(d, i, false);
	apus_dp_dormant_repeat(d, APUS_DP_GREET_FIRST_NS, APUS_DP_GREET_MAX_NS, now);
}

void apus_dp_dormant_reader_timer(struct apus_dp_timer *timer, struct apus_mono now)
{
	struct apus_dp_dormant *d =
		(void *)((char *)timer - offsetof(struct apus_dp_dormant, timer));

	d->repeats++;
	for (uint32_t i = 0; i < d->match_count; i++) {
		if (d->match[i].answer_due)
			acknack(d, i, true);
		else if (is_reliable(d, i) && !d->match[i].heard.ns)
			greet(d, i, now);
		d->match[i].answer_due = false;
	}
}

static void on_heartbeat(struct apus_dp_dormant *d, struct apus_dp_dormant_match *m,
			 const struct apus_wire_heartbeat *hb, struct apus_mono now)
{
	int64_t delay_ns = d->blueprint->worker->config.ack_delay_ns;
	struct apus_dp_count count = {m->heard, (int32_t)m->count};
	bool same_burst = m->heard.ns == now.ns;

	d->received++;
	if (!apus_dp_count_accept(&count, (int32_t)hb->count, now))
		return;
	m->heard = now;
	m->count = hb->count;
	if (hb->final)
		return;
	/* The rest of a burst shares one answer, or a datagram of HEARTBEATs would be amplified. */
	m->answer_due = delay_ns > 0 || same_burst;
	if (m->answer_due)
		apus_dp_dormant_repeat(d, delay_ns, delay_ns, now);
	else
		acknack(d, m->idx, true);
}

/* As hears_unnamed() in worker/poll.c has it. */
static bool awaits_its_name(const struct apus_dp_dormant *d, const struct apus_dp_dormant_match *m,
			    const struct apus_guid *writer)
{
	struct apus_prefix prefix = apus_guid_prefix(writer);

	return !m->heard.ns && is_reliable(d, m->idx) && apus_dp_prefix_is_apus(&prefix);
}

bool apus_dp_dormant_heartbeat(struct apus_dp_worker *worker, const struct apus_guid *writer,
			       const struct apus_wire_heartbeat *heartbeat, struct apus_mono now)
{
	struct apus_dp_dormant_match *m = worker->dormant.by_writer[bucket_of(worker, writer)];
	bool matched = false;

	for (; (m = next_with(m, writer)); m = m->chain_next) {
		struct apus_dp_dormant *d = owner_of(m);

		if (heartbeat->reader.value ? heartbeat->reader.value != d->eid.value
					    : awaits_its_name(d, m, writer))
			continue;
		matched = true;
		if (is_reliable(d, m->idx))
			on_heartbeat(d, m, heartbeat, now);
	}
	return matched;
}

/* --- snapshots ------------------------------------------------------------------------------- */

static bool can_stand_for(const struct apus_dp_dormant *d, const struct apus_dp_reader_snapshot *s)
{
	/* A filter is adopted with the news of a turn only: see the worker's ask_first. */
	if (s->filter_generation || s->match_count > apus_dp_dormant_capacity(d->blueprint))
		return false;
	for (uint32_t i = 0; i < s->match_count; i++)
		if (s->match[i].local || s->match[i].shm || apus_dp_is_finite(s->match[i].lease_ns))
			return false;
	return true;
}

static struct apus_dp_dormant_match begin_match(struct apus_dp_dormant *d, uint32_t i,
						struct apus_mono now)
{
	if (is_reliable(d, i)) {
		d->repeats = 0;
		greet(d, i, now);
	}
	return (struct apus_dp_dormant_match){.match_id = d->reader_snapshot->match[i].match_id,
					      .answer_due = false};
}

static void merge(struct apus_dp_dormant *d, struct apus_mono now)
{
	const struct apus_dp_reader_snapshot *snap = d->reader_snapshot;
	struct apus_dp_dormant_match merged[APUS_DP_DORMANT_MATCHES];

	apus_dp_dormant_unchain(d);
	for (uint32_t i = 0; i < snap->match_count; i++) {
		const struct apus_dp_dormant_match *known =
			apus_dp_dormant_match(d, snap->match[i].match_id);

		merged[i] = known ? *known : begin_match(d, i, now);
	}
	d->match_count = (uint8_t)snap->match_count;
	memcpy(d->match, merged, d->match_count * sizeof(merged[0]));
	chain(d);
	apus_counter_add(&d->blueprint->worker->counters.adoptions, 1);
	apus_dp_dormant_set_matched(d, d->match_count);
}

void apus_dp_dormant_reader_adopt(struct apus_dp_dormant *d, struct apus_mono now)
{
	/* T3: seq_cst, pairs with S1 in apus_dp_reader_publish(). Only removal publishes NULL. */
	d->reader_snapshot = atomic_load(&d->reader_port.snapshot);
	if (apus_dp_dormant_is_awake(d))
		apus_dp_reader_adopt_snapshot(d->block.base, d->reader_snapshot, NULL, now);
	else if (can_stand_for(d, d->reader_snapshot))
		merge(d, now);
	else
		apus_dp_dormant_wake(d, now);
}

/* --- waking ---------------------------------------------------------------------------------- */

void apus_dp_dormant_wake_readers(struct apus_dp_worker *worker, const struct apus_guid *writer,
				  struct apus_mono now)
{
	uint16_t bucket = bucket_of(worker, writer);
	struct apus_dp_dormant_match *m;

	/* From the head each time: a reader that wakes takes all its matches out. */
	while ((m = next_with(worker->dormant.by_writer[bucket], writer)))
		apus_dp_dormant_wake(owner_of(m), now);
}

void apus_dp_dormant_reader_hand_over(const struct apus_dp_dormant *d)
{
	struct apus_dp_reader *r = d->block.base;

	/* Writers that the record knew have not changed just now; see count_writers(). */
	r->inbox.peers.last = (struct apus_guid){0};
	for (uint32_t i = 0; i < r->match_count; i++) {
		struct apus_dp_reader_state *s = r->matches[i];
		const struct apus_dp_dormant_match *m = apus_dp_dormant_match(d, s->match_id);

		if (!m) {
			r->inbox.peers.last = s->guid;
			continue;
		}
		s->mark = !m->heard.ns || m->answer_due; /* a greeting is an answer as well */
		if (m->heard.ns)
			(void)apus_dp_window_heartbeat(&s->window, 1, 0, (int32_t)m->count, true,
						       false, m->heard);
	}
}

void apus_dp_dormant_reader_wake(struct apus_dp_dormant *d, struct apus_mono now)
{
	struct apus_dp_reader *r = d->block.base;

	r->topic = d->topic;
	r->spent_count = d->sent;
	apus_counter_add(&r->counters.acknacks_sent, d->sent);
	apus_counter_add(&r->counters.heartbeats, d->received);
	(void)apus_dp_worker_add_reader(r->worker, r); /* in the place that the record has left */
	apus_dp_reader_adopt_snapshot(r, d->reader_snapshot, d, now);
}
