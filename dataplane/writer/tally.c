/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tallies: how a filtered Apus reader on the network learns what it has lost.
 *
 * Such a reader cannot tell a lost sample from one that its filter would have rejected, and the writer
 * forgets that result with the sample. The writer therefore counts the changes that have passed, and
 * the reader subtracts those that have arrived (reader/tally.c). The count is cumulative, so any later
 * tally makes up for a lost one.
 *
 * A tally precedes each HEARTBEAT or repair for one reader. It also goes with the samples, or by a
 * timer, once in a period; a best-effort reader gets no others.
 */
#include "dataplane/writer/internal.h"

#include <string.h>

#define PERIOD_NS (100 * APUS_NS_PER_MS)
/* A reader can only estimate what it loses before its first tally, so that one is repeated. */
#define FIRST_REPEATS 8

/* How many of the numbers up to `sent` the reader's filters have not rejected. */
static int64_t count_passed(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	return w->sent - s->rejected - (s->filtered_to == INT64_MAX ? w->filtering.evaluated : 0);
}

static void put(struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
		const struct apus_dp_addr *to, apus_seq end, int64_t passed)
{
	struct apus_wire_tally tally = {
		.reader = s->eid,
		.writer = w->eid,
		.end = end,
		.passed = passed,
		.is_applied = s->predicate && w->filtering.index && !w->filtering.lacks_room,
	};

	memcpy(tally.signature, s->filter_signature, sizeof(tally.signature));
	(void)apus_wire_tally(
		apus_dp_out_at(&w->worker->out, to, &s->prefix, APUS_WIRE_TALLY_BYTES), &tally);
}

/* No change from `end` on has passed. A reader counts from its first tally, so a reliable one also
 * gets the tally of the match's beginning until it has acknowledged a later number. */
static void put_present(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			const struct apus_dp_addr *to, apus_seq end)
{
	if (s->reliable && s->confirmed <= s->matched_after)
		put(w, s, to, s->matched_after + 1, s->matched_after);
	s->tallied = count_passed(w, s);
	put(w, s, to, end, s->tallied);
}

/* A tally would wake a dormant reader, so none is sent before there is a sample for that reader. */
static bool has_tally(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	return s->is_tallied && w->sent >= s->relevant;
}

void apus_dp_writer_tally(struct apus_dp_writer *w, struct apus_dp_writer_state *s)
{
	if (has_tally(w, s))
		put_present(w, s, &s->addr, w->sent + 1);
}

/* These tallies take the way of the samples, so that no later sample overtakes them. They end behind
 * the destination's latest sample, because a best-effort reader learns of no later number.
 * Returns true if the next samples need tallies, too. */
static bool put_changed(struct apus_dp_writer *w, uint32_t destination)
{
	const struct apus_dp_destination *d = &w->destinations[destination];
	const apus_seq last = d->filtered && d->passed ? d->passed : w->sent;
	bool repeats = false;

	for (uint32_t i = 0; i < d->state_count; i++) {
		struct apus_dp_writer_state *s = apus_dp_writer_behind(w, destination, i);
		const bool is_first = s->first_tallies < FIRST_REPEATS;

		if (!has_tally(w, s) || (!is_first && s->tallied == count_passed(w, s)))
			continue;
		put_present(w, s, &d->addr, last + 1);
		s->first_tallies += is_first;
		repeats |= is_first;
	}
	return repeats;
}

void apus_dp_writer_tally_destination(struct apus_dp_writer *w, struct apus_dp_destination *d,
				      struct apus_mono now)
{
	if (!apus_mono_before(now, d->tally_due)) {
		const bool repeats = put_changed(w, (uint32_t)(d - w->destinations));

		d->tally_due = apus_mono_add(now, repeats ? 0 : PERIOD_NS);
	} else if (d->best_effort && !apus_dp_timer_armed(&w->tally_timer)) {
		apus_dp_wheel_arm(&w->worker->wheel, &w->tally_timer,
				  apus_mono_add(now, PERIOD_NS));
	}
}

void apus_dp_writer_tally_fn(struct apus_dp_timer *timer, struct apus_mono now)
{
	struct apus_dp_writer *w =
		(void *)((char *)timer - offsetof(struct apus_dp_writer, tally_timer));

	(void)now;
	for (uint32_t i = 0; i < w->network_count; i++)
		if (w->destinations[i].is_tallied && w->destinations[i].best_effort)
			(void)put_changed(w, i);
}

/* The count includes the history from before the match whole, because the filter has not been
 * evaluated for it. This tally makes the reader count the unacknowledged part that passes. */
static void put_history(struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			const struct apus_dp_addr *to)
{
	int64_t passed = s->matched_after;

	for (uint32_t slot = apus_dp_cache_find_from(&w->cache, s->confirmed + 1);
	     slot != APUS_SHM_NO_SLOT && w->cache.entries[slot].seq <= s->matched_after;
	     slot = w->cache.entries[slot].next)
		passed -= !apus_dp_writer_is_rejected(w, slot, s->idx);
	put(w, s, to, s->confirmed + 1, passed);
}

static void put_last(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
		     const struct apus_dp_addr *to)
{
	if (s->reliable && s->confirmed < s->matched_after)
		put_history(w, s, to);
	put_present(w, s, to, w->sent + 1);
}

/* The socket for user data of a stopped reader may be full, so its control thread gets a copy. */
void apus_dp_writer_tally_last(struct apus_dp_writer *w, struct apus_dp_writer_state *s)
{
	if (!has_tally(w, s) || s->awaited)
		return;
	put_last(w, s, &s->addr);
	if (s->metatraffic.family && (!s->reliable || apus_dp_writer_acked_by(w, s) < w->sent))
		put_last(w, s, &s->metatraffic);
}
