/* SPDX-License-Identifier: Apache-2.0 */
/* When a writer next looks at its readers in shared memory: by a timer, or at their doorbells; see stall.h. */
#include "dataplane/writer/log.h"
#include "dataplane/writer/stall.h"

static void check_within(struct apus_dp_writer *w, int64_t ns, struct apus_mono now)
{
	apus_dp_wheel_arm_by(&w->worker->wheel, &w->timers.shm, apus_mono_add(now, ns));
}

/* A reader that is moving rings after half of its backlog, so that one wake-up serves many samples.
 * A store whose commits an event queue follows rings after each. */
void apus_dp_writer_request_doorbells(struct apus_dp_writer *w, bool is_moving, bool only_stores,
				      struct apus_mono now)
{
	struct apus_dp_stall *stall = &w->stall;

	APUS_DP_EACH_MATCH (s, w) {
		struct apus_dp_shm_out *end = s->host.shm;
		const bool is_followed = w->stores.source && s->match->store_id;
		uint64_t backlog, wake_at;

		if (!end || !apus_dp_is_reliable(s) || (only_stores && !is_followed))
			continue;
		backlog = apus_shm_log_unread(&end->log->records, &end->member);
		wake_at = end->member.taken +
			  (is_moving && !is_followed && backlog > 1 ? backlog / 2 : 1);
		/* Seq_cst: it precedes the load of the cursor, which the reader may have moved. */
		(void)apus_shm_exchange(&end->page->wake_at, wake_at, seq_cst);
		end->awaits_doorbell = apus_shm_log_refresh(&end->log->records, &end->member);
		if (end->member.taken >= wake_at)
			check_within(w, 0, now);
	}
	if (!stall->period_ns)
		APUS_LIST_PUSH(w->worker->stalled, w, stall.next);
	stall->period_ns =
		is_moving || !stall->period_ns
			? APUS_DP_CURSORS_FIRST_NS
			: apus_seq_min(4 * stall->period_ns, apus_dp_writer_cursor_ns(w));
	check_within(w, stall->period_ns, now);
}

/* The timer also finds unresponsive readers, which takes several checks. */
int64_t apus_dp_writer_cursor_ns(const struct apus_dp_writer *w)
{
	const int64_t ns = apus_dp_writer_demote_ns(w) / 8;

	return ns <= 0 || ns > APUS_DP_CURSORS_SLOW_NS ? APUS_DP_CURSORS_SLOW_NS
						       : apus_seq_max(ns, APUS_DP_CURSORS_FIRST_NS);
}

/* The writers of a participant check at the same instants, so that one wake-up serves them all. The
 * phase comes from the GUID prefix, or the workers of all processes would wake at once. */
void apus_dp_writer_watch_cursors(struct apus_dp_writer *w, struct apus_mono now)
{
	uint32_t phase_ns;

	memcpy(&phase_ns, w->config.guid.bytes + 8, sizeof(phase_ns));
	apus_dp_wheel_arm_by(
		&w->worker->wheel, &w->timers.shm,
		apus_mono_add(now,
			      w->readers.behind_count && !w->stall.period_ns
				      ? APUS_DP_CURSORS_FIRST_NS
				      : apus_dp_writer_cursor_ns(w) -
						(now.ns + phase_ns) % apus_dp_writer_cursor_ns(w)));
	if (w->stores.source && !w->stall.period_ns)
		apus_dp_writer_request_doorbells(w, true, true, now);
}
