/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Who has to acknowledge something: the reliable readers that were sent samples, as a heap by what they have
 * acknowledged. So what all have acknowledged is at its top, and a reader that nothing is sent to, because it
 * rejects everything or has acknowledged everything, costs a sample nothing.
 *
 * A reader in the heap has a valid `acked`; one outside has done with all that was sent. Readers that are
 * served by no destination (awaited, demoted, without an address) and readers of rings are *pinned*: in
 * the heap for good. A best-effort reader is in the heap while samples wait in its subflow.
 */
#include "dataplane/reader/queue/queue.h"
#include "dataplane/writer/internal.h"

static apus_seq acked_at(const struct apus_dp_writer *w, uint32_t at)
{
	return w->readers.states[w->readers.owing[at]].acked;
}

static void put_at(struct apus_dp_writer *w, uint32_t at, uint32_t idx)
{
	w->readers.owing[at] = idx;
	w->readers.states[idx].owing_at = at + 1;
}

/* Puts a state into the heap, whose place `at` is free. */
static void sift(struct apus_dp_writer *w, uint32_t at, uint32_t idx)
{
	for (; at && acked_at(w, (at - 1) / 2) > w->readers.states[idx].acked; at = (at - 1) / 2)
		put_at(w, at, w->readers.owing[(at - 1) / 2]);
	for (uint32_t child; (child = 2 * at + 1) < w->readers.owing_count; at = child) {
		if (child + 1 < w->readers.owing_count &&
		    acked_at(w, child + 1) < acked_at(w, child))
			child++;
		if (acked_at(w, child) >= w->readers.states[idx].acked)
			break;
		put_at(w, at, w->readers.owing[child]);
	}
	put_at(w, at, idx);
}

void apus_dp_writer_owing_enter(struct apus_dp_writer *w, uint32_t state_idx)
{
	sift(w, w->readers.owing_count++, state_idx);
}

void apus_dp_writer_owing_acked(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
				apus_seq seq)
{
	const uint32_t place = s->owing_at;

	if (APUS_UNLIKELY(w->stores.source) && s->match->store_id && seq > s->acked)
		apus_dp_source_wake(w->stores.source);
	s->acked = seq;
	if (place && seq >= s->owed_last && !apus_dp_is_pinned(s)) {
		w->readers.owing[place - 1] = w->readers.owing[--w->readers.owing_count];
		s->owing_at = 0;
	}
	if (place && place <= w->readers.owing_count)
		sift(w, place - 1, w->readers.owing[place - 1]);
}

bool apus_dp_writer_awaits_reader(struct apus_dp_writer *writer, const struct apus_guid *reader,
				  apus_seq seq, struct apus_mono silent_since)
{
	const struct apus_dp_writer_state *s = apus_dp_writer_find_state(writer, reader);

	if (!s || (s->silence.asks && apus_mono_before(s->silence.since, silent_since)))
		return false;
	return s->net.awaited || apus_dp_writer_acked_by(writer, s) < seq;
}

uint32_t apus_dp_writer_place_of(const struct apus_dp_writer *w, const struct apus_guid *guid)
{
	uint32_t low = 0, high = w->readers.match_count;

	while (low < high) {
		const uint32_t mid = (low + high) / 2;

		if (apus_guid_compare(&w->readers.states[w->readers.order[mid]].guid, guid) < 0)
			low = mid + 1;
		else
			high = mid;
	}
	return low;
}

struct apus_dp_writer_state *apus_dp_writer_find_state(struct apus_dp_writer *w,
						       const struct apus_guid *guid)
{
	uint32_t *guess = &w->readers.by_guid[apus_guid_hash(guid) & w->routes.bucket_mask], at;

	if (*guess < w->readers.states_used && w->readers.states[*guess].match_id &&
	    apus_guid_equal(&w->readers.states[*guess].guid, guid))
		return &w->readers.states[*guess];
	at = apus_dp_writer_place_of(w, guid);
	if (at == w->readers.match_count ||
	    !apus_guid_equal(&w->readers.states[w->readers.order[at]].guid, guid))
		return NULL;
	return &w->readers.states[*guess = w->readers.order[at]];
}

void apus_dp_writer_settle(struct apus_dp_writer *w)
{
	apus_seq low = w->seq.sent;

	if (w->readers.owing_count)
		low = apus_seq_min(low, w->readers.states[w->readers.owing[0]].acked);
	w->seq.min_acked = low;
	if (APUS_UNLIKELY(apus_dp_writes_replies(w))) {
		if (w->service.parked)
			w->seq.min_acked = apus_seq_min(low, w->service.parked - 1);
		return;
	}
	if (!w->config.transient_local && !apus_dp_cache_remove_to(&w->cache, low))
		apus_dp_writer_continue(w);
}

void apus_dp_writer_mark_overdue(struct apus_dp_writer *w, struct apus_mono now)
{
	const int64_t period_ns = 250 * APUS_NS_PER_MS;

	if (now.ns - w->seq.overdue_since.ns < period_ns)
		return;
	w->seq.overdue = w->seq.next_overdue;
	w->seq.next_overdue = w->seq.sent;
	w->seq.overdue_since = now;
}
