/* SPDX-License-Identifier: Apache-2.0 */
/* When a worker's journal closes, and in which steps; see journal.h. */
#include "dataplane/writer/journal.h"

#include "dataplane/writer/send/transmit.h"

void apus_dp_journal_close(struct apus_dp_worker *worker, struct apus_mono now)
{
	const bool is_urgent = worker->out.is_urgent;

	apus_dp_journal_send(worker, now);
	if (is_urgent && worker->out.count)
		apus_dp_out_send(&worker->out);
	worker->out.is_urgent |=
		is_urgent; /* the caller's release of the lock still ends the holding */
	apus_dp_journal_book(&worker->journal, now);
}

void apus_dp_writer_close_journal(struct apus_dp_writer *w, struct apus_mono now)
{
	if (w->share.note_count)
		apus_dp_journal_close(w->worker, now);
}

/* True if a writer's notes may wait for the samples that will share their datagrams. */
static bool may_wait(const struct apus_dp_writer *w)
{
	if (w->plan.steps & APUS_DP_WRITE_ORDER || w->outside)
		return false;
	return !w->readers.behind_count ||
	       !w->readers.local_count; /* a local reader catches up from the history */
}

void apus_dp_journal_pace(struct apus_dp_writer *w, enum apus_dp_write_mode mode,
			  struct apus_mono now)
{
	struct apus_dp_worker *worker = w->worker;
	struct apus_dp_journal *j = &worker->journal;
	const bool is_long = j->count > 1;
	bool stays = mode != APUS_DP_WRITE_ALONE && !apus_dp_journal_is_full(w);

	j->has_grown = true;
	if (!w->routes.subflows.count) {
		stays &= apus_dp_writer_may_linger(w, now);
		j->written = now;
	} else if (mode == APUS_DP_WRITE_MORE) {
		worker->out.is_packing = worker->config.coalesces;
		stays &= may_wait(w);
	} else if (apus_dp_pack_holds(worker, mode == APUS_DP_WRITE_BY_POLL, now)) {
		stays &= may_wait(w);
	} else {
		apus_dp_pack_end(worker, now);
		return;
	}
	if (stays)
		return;
	apus_dp_journal_close(worker, now);
	apus_dp_pack_closed(worker, is_long, now);
}
