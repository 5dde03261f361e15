/* SPDX-License-Identifier: Apache-2.0 */
/* A match continues where an earlier one ended; see outage.h. */
#include "dataplane/reader/internal.h"

/* Stores and the readers that merge their samples have their own positions. Discovery wants its records again. */
static bool remembers(const struct apus_dp_reader_state *s)
{
	const struct apus_dp_reader *r = s->reader;

	return r->topic && r->config.type && !r->defers_acks && !r->durable.resumes &&
	       !s->durable.is_feed && !s->durable.is_stream && !s->net.is_deleted;
}

static void forget(struct apus_dp_reader *r, uint32_t idx)
{
	memmove(r->ended + idx, r->ended + idx + 1, (--r->ended_count - idx) * sizeof(*r->ended));
}

void apus_dp_outage_remember(const struct apus_dp_reader_state *s,
			     const struct apus_dp_ended_match *ended)
{
	struct apus_dp_reader *r = s->reader;

	if (!ended->at.next || !remembers(s))
		return;
	if (r->ended_count == r->match_capacity + APUS_DP_ENDED_SPARE)
		forget(r, 0);
	r->ended[r->ended_count++] = *ended;
}

static void resume_window(struct apus_dp_reader_state *s, const struct apus_dp_ended_match *e)
{
	const struct apus_dp_bookmark at = s->resumed;
	struct apus_dp_tallies *t = &s->net.tallies;

	if (s->reliable) {
		apus_dp_window_go_back(&s->net.window, at.next);
		s->net.window.counted_end = at.counted_end;
	} else if (at.counted_end) {
		/* This start gives way to a writer that has begun anew with the same GUID. */
		(void)apus_dp_window_begin_at(&s->net.window, at.counted_end);
	} else {
		return;
	}
	t->matched.ns = 0; /* the writer's count includes the earlier match */
	if (!at.counted_end || !e->tally_end)
		return;
	t->is_used = true;
	t->reached = (struct apus_dp_tally){.end = e->tally_end, .passed = e->passed};
	t->arrived = e->arrived;
}

void apus_dp_outage_resume(struct apus_dp_reader_state *s, const struct apus_dp_writer_match *m)
{
	struct apus_dp_reader *r = s->reader;
	/* A history of last values is wanted again, because it makes the writer's instances alive. */
	const bool has_last_values =
		m->transient_local && (s->replaces || !r->config.inbox.history.keep_all);
	uint32_t idx = 0;

	while (idx < r->ended_count && !apus_guid_equal(&r->ended[idx].writer, &s->guid))
		idx++;
	if (idx == r->ended_count)
		return;
	if (!m->local && !(has_last_values && (s->reliable || m->shm))) {
		s->resumed = r->ended[idx].at;
		/* A store may have the missing samples, and a replier's may be for other clients. */
		if (m->is_durable || r->inbox.addressees)
			s->resumed.counted_end = 0;
		if (!m->shm)
			resume_window(s, &r->ended[idx]);
	}
	forget(r, idx);
}
