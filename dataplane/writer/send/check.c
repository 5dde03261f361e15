/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of writers, subflows and paths. A release build does not call this file. */
#include "dataplane/writer/send/sender.h"

/* A worker with more matches is checked less often. */
#define MATCHES_PER_POLL 16

static void check_flights(const struct apus_dp_flights *f)
{
	for (uint32_t i = 0; i < f->count; i++) {
		apus_invariant(!apus_dp_position_before(f->at[i].last, f->at[i].first));
		apus_invariant(i == 0 ||
			       apus_dp_position_before(f->at[i - 1].last, f->at[i].first));
	}
	apus_invariant(f->count < APUS_DP_FLIGHTS_MAX);
}

static void check_matches(const struct apus_dp_writer *w)
{
	uint32_t behind = 0, awaited = 0, demoted = 0;

	for (uint32_t i = 0; i < w->readers.match_count; i++) {
		const struct apus_dp_writer_state *s = &w->readers.states[w->readers.order[i]];

		apus_invariant(i == 0 ||
			       apus_guid_compare(&w->readers.states[w->readers.order[i - 1]].guid,
						 &s->guid) < 0);
		apus_invariant(s->net.confirmed <= w->seq.last &&
			       (!s->net.reach.place || apus_dp_writer_is_on_network(w, s)));
		check_flights(&s->net.repairs.flights);
		behind += s->host.behind;
		awaited += s->net.awaited;
		demoted += s->demoted;
	}
	apus_invariant(behind == w->readers.behind_count);
	apus_invariant(awaited == w->readers.awaited_count && demoted == w->readers.demoted_count);
}

static void check_owing(const struct apus_dp_writer *w)
{
	apus_invariant(w->seq.min_acked <= w->seq.sent && w->seq.sent <= w->seq.last);
	for (uint32_t i = 0; i < w->readers.owing_count; i++) {
		const struct apus_dp_writer_state *s = &w->readers.states[w->readers.owing[i]];

		apus_invariant(s->owing_at == i + 1 && s->acked >= w->seq.min_acked);
		apus_invariant(i == 0 ||
			       w->readers.states[w->readers.owing[(i - 1) / 2]].acked <= s->acked);
		if (apus_dp_writer_lags(w, s) && !s->host.local && !s->host.shm)
			apus_invariant(
				apus_dp_timer_armed(&apus_dp_writer_subflow_of(w, s)->timer));
	}
}

static void check_subflow(const struct apus_dp_writer *w, const struct apus_dp_destination *d)
{
	const struct apus_dp_subflow *st = &d->subflow;
	const bool is_armed = apus_dp_timer_armed(&st->timer);

	APUS_DP_EACH_MEMBER (s, w, d) {
		apus_invariant(&w->routes.destinations[s->destination] == d);
		apus_invariant(s->net.report.answered_bytes <= st->sent_bytes);
	}
	apus_invariant(st->answered_bytes <= st->released_bytes &&
		       st->released_bytes <= st->sent_bytes);
	apus_invariant(st->asked_bytes <= st->sent_bytes && st->asked_samples <= st->sent_samples);
	apus_invariant(st->covered <= apus_dp_subflow_last(st) && st->next.seq <= w->seq.sent + 1);
	apus_invariant(st->is_behind || (!st->queue_next && !st->next.fragment));
	apus_invariant(is_armed || !st->has_tail);
	/* Bytes in the path's window come back by a timeout at the latest. */
	apus_invariant(is_armed || st->released_bytes == st->sent_bytes);
	apus_invariant(!st->is_behind || st->queue_next || is_armed);
}

void apus_dp_writers_check(const struct apus_dp_worker *worker)
{
	struct apus_dp_paths *paths = worker->paths;
	struct {
		uint64_t flight_bytes;
		uint32_t subflow_count;
	} sums[APUS_DP_PATHS_MAX];
	uint32_t work = 0;

	if (paths->unchecked_polls) {
		paths->unchecked_polls--;
		return;
	}
	memset(sums, 0, paths->count * sizeof(sums[0]));
	for (uint32_t i = 0; i < worker->writers.count; i++) {
		const struct apus_dp_writer *w = worker->writers.at[i].endpoint;

		work += 1 + w->readers.match_count;
		check_matches(w);
		check_owing(w);
		for (uint32_t k = 0; k < w->routes.network_count; k++) {
			const struct apus_dp_subflow *st = &w->routes.destinations[k].subflow;

			check_subflow(w, &w->routes.destinations[k]);
			sums[st->path - paths->at].flight_bytes +=
				st->sent_bytes - st->released_bytes;
			sums[st->path - paths->at].subflow_count++;
		}
	}
	paths->unchecked_polls = work / MATCHES_PER_POLL;
	for (uint32_t i = 0; i < paths->count; i++) {
		const struct apus_dp_path *path = &paths->at[i];

		apus_invariant(path->flight_bytes == sums[i].flight_bytes);
		apus_invariant(path->subflow_count == sums[i].subflow_count);
		apus_invariant(path->best_effort_count <= path->subflow_count);
		apus_invariant(!path->queue || path->flight_bytes ||
			       apus_dp_timer_armed(&path->timer));
	}
}
