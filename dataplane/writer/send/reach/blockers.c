/* SPDX-License-Identifier: Apache-2.0 */
/* Moves the members that a KEEP_ALL group waits for to subflows of their own. */
#include "dataplane/writer/send/reach/parts.h"

/* The members that hold a group up leave once `suspect`, the first of the last check, does so
 * again. A full history waits for them anyway, unless they owe nothing. */
static bool drop_blockers(struct apus_dp_writer *w, const struct apus_dp_destination *d,
			  uint32_t suspect, struct apus_mono now)
{
	const struct apus_dp_subflow *st = &d->subflow;
	int64_t lead = -1; /* the most that a member with room has answered */
	bool has_moved = false;

	if (!st->is_behind)
		return false;
	APUS_DP_EACH_MEMBER (s, w, d)
		if (has_room(st, s))
			lead = apus_seq_max(lead, (int64_t)(apus_dp_is_reliable(s)
								    ? s->net.report.answered_bytes
								    : st->answered_bytes));
	APUS_DP_EACH_MEMBER (s, w, d) {
		if (!s->net.reach.place || lead < 0 || !apus_dp_is_reliable(s) ||
		    !apus_dp_has_modes(s) || (s->owing_at && is_history_full(w)) ||
		    (has_room(st, s) && lead - (int64_t)s->net.report.answered_bytes <=
						st->path->congestion.window_bytes * 3 / 4))
			continue;
		has_moved |= suspect == s->idx + 1;
		if (has_moved)
			apus_dp_reach_move(w, s, APUS_DP_BEHIND, now);
		else if (!w->reach.blocker)
			w->reach.blocker = s->idx + 1;
	}
	return has_moved;
}

void apus_dp_reach_drop_blockers(struct apus_dp_writer *w, struct apus_mono now)
{
	const uint32_t suspect = w->reach.blocker;
	bool has_moved = false, waits = false;

	w->reach.blocker = 0;
	APUS_DP_EACH_SUBFLOW(d, w)
	{
		if (!apus_dp_addr_is_multicast(&d->addr))
			continue;
		has_moved |= drop_blockers(w, d, suspect, now);
		waits |= d->subflow.is_behind &&
			 now.ns - d->subflow.sent_at.ns < APUS_DP_REACH_ROUND_NS;
	}
	w->reach.waited_at.ns = 0;
	if (waits)
		apus_dp_writer_group_waits(w, now);
	if (has_moved)
		apus_dp_writer_derive(w, NULL);
}
