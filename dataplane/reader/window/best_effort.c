/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The sequence window of a best-effort match: what a sample skips is lost, unless GAPs said that it is irrelevant
 * (a writer that filters sends them in front of the next sample that passes).
 *
 * GAPs wait in `ahead`. A range is dropped as forged if a sample lies in it, or a later GAP ends in it.
 */
#include "dataplane/reader/window/window.h"

void apus_dp_window_note_gap(struct apus_dp_window *w, apus_seq first, apus_seq end)
{
	const struct apus_dp_range *denied = apus_dp_ranges_find(&w->ahead, end);

	first = apus_seq_max(first, w->next);
	if (first >= end || !w->started) /* nothing before the first sample is lost */
		return;
	if (denied)
		apus_dp_ranges_remove(&w->ahead, denied->first, denied->end);
	if (apus_dp_ranges_add(&w->ahead, first, end, APUS_DP_RANGE_IRRELEVANT, NULL))
		return;
	/* The set is full. The samples may never get to the higher ranges. */
	apus_dp_ranges_remove(&w->ahead, end, INT64_MAX);
	(void)apus_dp_ranges_add(&w->ahead, first, end, APUS_DP_RANGE_IRRELEVANT, NULL);
}

uint64_t apus_dp_window_skips(const struct apus_dp_window *w, apus_seq seq)
{
	apus_seq count = seq - w->next;

	if (!w->started || count <= 0)
		return 0;
	for (const struct apus_dp_range *r = w->ahead.first; r && r->end <= seq; r = r->next)
		count -= r->end - r->first;
	return (uint64_t)count;
}

/* Counts the numbers below `seq` that have not come, and moves on to `end`. */
static void move(struct apus_dp_window *w, apus_seq seq, apus_seq end)
{
	const uint64_t lost = apus_dp_window_skips(w, seq);

	w->lost += lost;
	if (lost)
		w->lost_end = seq;
	if (w->ahead.first)
		apus_dp_ranges_remove(&w->ahead, 1, end);
	if (!w->started || seq < w->next)
		w->first = seq;
	w->started = true;
	w->start_movable = false;
	w->next = end;
}

void apus_dp_window_pass(struct apus_dp_window *w, apus_seq seq)
{
	move(w, seq, seq + 1);
	w->highest = apus_seq_max(w->highest, seq);
}

void apus_dp_window_give_up_below(struct apus_dp_window *w, apus_seq end)
{
	if (end > w->next && end <= APUS_DP_SEQ_MAX)
		move(w, end, end);
}

void apus_dp_window_open_at(struct apus_dp_window *w, apus_seq first)
{
	if ((!w->started || w->start_movable) && first <= APUS_DP_SEQ_MAX) {
		w->started = false;
		move(w, first, first);
	}
	apus_dp_window_give_up_below(w, first);
}
