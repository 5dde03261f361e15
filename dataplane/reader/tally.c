/* SPDX-License-Identifier: Apache-2.0 */
/* The losses of a filtered reader; see tally.h. */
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

void apus_dp_reader_tally(struct apus_dp_reader_state *s, const struct apus_wire_tally *tally)
{
	struct apus_dp_tallies *t = &s->tallies;

	if (s->local || s->shm || !is_of_our_filter(s->reader, tally)) {
		apus_dp_tally_end(s);
		return;
	}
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

bool apus_dp_tally_is_missing(const struct apus_dp_reader_state *s)
{
	const struct apus_dp_window *w = &s->window;
	const apus_seq lost_end = w->lost_pending ? w->pending_end : w->lost_end;

	return s->tallies.is_used && s->reliable &&
	       apus_seq_min(apus_seq_max(lost_end, w->hole_end), w->next) > s->tallies.latest.end;
}
