/* SPDX-License-Identifier: Apache-2.0 */
/* The losses that tallies show; see tally.h. */
#include "dataplane/reader/internal.h"

#include "wire/rtps/message.h"

#include <string.h>

/* The losses between the tally that was reached and the next one. The count of a new match at the
 * writer, or of a forged tally, need not continue the one before it. */
static uint64_t count_lost(const struct apus_dp_reader_state *s)
{
	const struct apus_dp_tallies *t = &s->tallies;
	const apus_seq span = t->next.end - t->reached.end;
	const uint64_t absent = (uint64_t)apus_seq_max(span - t->arrived, 0),
		       given_up = s->window.lost - s->lost_seen;

	if (t->reached.passed < 0 || t->next.passed < t->reached.passed ||
	    t->next.passed - t->reached.passed > span)
		return given_up < absent ? given_up : absent;
	return (uint64_t)apus_seq_max(t->next.passed - t->reached.passed - t->arrived, 0);
}

void apus_dp_tally_reach(struct apus_dp_reader_state *s, apus_seq end)
{
	struct apus_dp_tallies *t = &s->tallies;

	while (t->next.end && t->next.end <= end) {
		apus_dp_window_confirm_losses(&s->window);
		apus_dp_reader_lose(s->reader, count_lost(s));
		s->lost_seen = s->window.lost;
		t->arrived = 0;
		t->reached = t->next;
		t->next = t->latest.end > t->reached.end ? t->latest : (struct apus_dp_tally){0};
	}
}

void apus_dp_tally_begin(struct apus_dp_reader_state *s, bool is_used, struct apus_mono matched)
{
	s->tallies = (struct apus_dp_tallies){
		.is_used = is_used, .reached.passed = -1, .matched = matched};
}

void apus_dp_tally_end(struct apus_dp_reader_state *s)
{
	s->tallies = (struct apus_dp_tallies){.is_shared = s->tallies.is_shared};
	apus_dp_reader_note_lost(s);
}

static bool is_of_our_filter(const struct apus_dp_reader *r, const struct apus_wire_tally *tally)
{
	return tally->is_applied && r->inbox.filter && !r->inbox.addressees &&
	       memcmp(tally->signature, r->filter_signature, sizeof(tally->signature)) == 0;
}

/* True if the reader can no longer tell how many changes below the tally's end have arrived. */
static bool is_late(const struct apus_dp_reader_state *s, apus_seq end)
{
	const struct apus_dp_window *w = &s->window;

	if (end >= w->next)
		return false;
	return !s->reliable || !s->tallies.is_used || end < w->delivered_end ||
	       end < s->tallies.reached.end;
}

static void note_count(struct apus_dp_reader_state *s, const struct apus_wire_tally *tally)
{
	struct apus_dp_tallies *t = &s->tallies;

	if (is_late(s, tally->end))
		return;
	if (!t->is_used)
		t->reached = (struct apus_dp_tally){s->window.next, -1};
	t->is_used = true;
	t->latest = (struct apus_dp_tally){tally->end, tally->passed};
	if (t->next.end == 0 || t->latest.end <= t->next.end)
		t->next = t->latest;
	apus_dp_tally_reach(s, s->window.next);
}

/* True if the reader counts from where the match began at the writer. A reliable reader has been
 * told that number by its first HEARTBEAT, unless the writer's match is older than its own.
 *
 * A best-effort reader that joins a running stream has not lost what came before its own match. It has
 * lost a writer's very first samples, though, unless it may have had them in an earlier match. */
static bool counts_from_first(const struct apus_dp_reader_state *s,
			      const struct apus_wire_tally *tally, struct apus_mono now)
{
	const struct apus_mono since =
		tally->first == 1 ? s->reader->unmatched : s->tallies.matched;

	if (s->tallies.matched.ns == 0 || tally->first == 0)
		return false;
	return s->reliable ? tally->first == s->window.first : tally->age_ns <= now.ns - since.ns;
}

/* Samples below `first` were sent for other readers at this address. */
static void open_count(struct apus_dp_reader_state *s, const struct apus_wire_tally *tally)
{
	struct apus_dp_tallies *t = &s->tallies;
	struct apus_dp_window *w = &s->window;

	if (!s->reliable)
		apus_dp_window_open_at(w, tally->first);
	if (t->is_used && w->next == tally->first) {
		s->lost_seen = w->lost;
		t->arrived = 0;
	} else if (w->first < tally->first) {
		return;
	}
	if (t->is_used && is_of_our_filter(s->reader, tally))
		t->reached = (struct apus_dp_tally){tally->first, tally->first - 1};
	else if (!tally->is_applied && w->first > tally->first)
		apus_dp_reader_lose(s->reader, (uint64_t)(w->first - tally->first));
}

void apus_dp_reader_tally(struct apus_dp_reader_state *s, const struct apus_wire_tally *tally,
			  struct apus_mono now)
{
	if (s->local || s->shm)
		return;
	if (counts_from_first(s, tally, now))
		open_count(s, tally);
	s->tallies.matched.ns = 0;
	if (is_of_our_filter(s->reader, tally)) {
		note_count(s, tally);
	} else {
		apus_dp_tally_end(s);
		s->tallies.announced_end = tally->is_applied ? 0 : tally->end;
	}
	if (tally->is_final && !s->reliable) {
		apus_dp_window_give_up_below(&s->window, tally->end);
		apus_dp_reader_sweep_fragments(s);
		apus_dp_reader_note_lost(s);
	}
}

bool apus_dp_tally_is_missing(const struct apus_dp_reader_state *s)
{
	const struct apus_dp_window *w = &s->window;
	const apus_seq lost_end = w->lost_pending ? w->pending_end : w->lost_end;

	return s->tallies.is_used && s->reliable &&
	       apus_seq_min(apus_seq_max(lost_end, w->hole_end), w->next) >
		       apus_seq_max(s->tallies.latest.end, w->first);
}
