/* SPDX-License-Identifier: Apache-2.0 */
/*
 * GAPs, and why their numbers do not come (RTPS 2.5 §8.3.8.4, filteredCount).
 *
 * All numbers of a GAP are of one kind, so the count is all of them (filtered), 0 (gone), or left
 * out (unsaid). The third is needed because a filter's result is kept with its sample. Once a sample has left
 * the history, the writer may not know whether the reader wanted it. Only reliable readers of Apus get
 * the count, because other vendors do not use it.
 */
#include "dataplane/writer/send/sender.h"

static inline void put(struct apus_dp_writer *w, const struct apus_dp_writer_target *target,
		       struct apus_dp_gap_run run)
{
	const struct apus_wire_gap gap = {
		.reader = target->reader,
		.writer = w->eid,
		.start = run.start,
		.set = {.base = run.end},
		.has_filtered_count = run.kind != APUS_DP_GAP_UNSAID,
		.filtered_count = run.kind == APUS_DP_GAP_FILTERED ? run.end - run.start : 0,
	};

	if (run.start < run.end &&
	    apus_wire_gap(apus_dp_out_among_samples(&w->worker->out, target->to, target->dest,
						    APUS_DP_GAP_BYTES),
			  &gap) == 0)
		apus_counter_add(&w->counters.gaps, 1);
}

/* A client has lost nothing by the replies to others (replies_to_others_count_as_filtered). */
static enum apus_dp_gap_kind kind_told(const struct apus_dp_writer *w,
				       const struct apus_dp_writer_state *s,
				       struct apus_dp_gap_run run)
{
	if (!apus_dp_is_reliable(s) || !apus_wire_peer_is_apus(&s->match->peer))
		return APUS_DP_GAP_UNSAID;
	if (apus_dp_writes_replies(w) && run.start >= apus_dp_writer_relevant(w, s))
		return s->match->is_recorder ? APUS_DP_GAP_GONE : APUS_DP_GAP_FILTERED;
	return run.kind;
}

static const enum apus_wire_skip skips[] = {[APUS_DP_GAP_UNSAID] = APUS_WIRE_SKIP_GAP,
					    [APUS_DP_GAP_FILTERED] = APUS_WIRE_SKIP_FILTERED,
					    [APUS_DP_GAP_GONE] = APUS_WIRE_SKIP_GONE};

enum apus_wire_skip apus_dp_writer_skip_for(const struct apus_dp_writer *w,
					    const struct apus_dp_writer_state *s,
					    struct apus_dp_gap_run run)
{
	return skips[kind_told(w, s, run)];
}

void apus_dp_writer_gap(struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			const struct apus_dp_addr *to, struct apus_dp_gap_run run)
{
	const struct apus_dp_writer_target target = {
		.to = to, .dest = &s->prefix, .reader = apus_guid_eid(&s->guid)};

	run.kind = kind_told(w, s, run);
	put(w, &target, run);
}

enum apus_dp_gap_kind apus_dp_writer_gap_kind(const struct apus_dp_writer *w,
					      const struct apus_dp_writer_state *s, apus_seq seq)
{
	if (seq < apus_dp_writer_relevant(w, s) || w->config.directed ||
	    !apus_wire_peer_is_apus(&s->match->peer))
		return APUS_DP_GAP_UNSAID;
	if (apus_dp_cache_find(&w->cache, seq) != APUS_SHM_NO_SLOT)
		return APUS_DP_GAP_FILTERED;
	if (seq <= s->matched_after)
		return APUS_DP_GAP_UNSAID;
	if (seq >= s->filtered_to)
		return APUS_DP_GAP_GONE;
	/* What had passed its filter it would still have to acknowledge. */
	if (seq > apus_dp_writer_subflow_of(w, s)->gone && seq <= apus_dp_writer_acked_by(w, s))
		return APUS_DP_GAP_FILTERED;
	return APUS_DP_GAP_UNSAID;
}

/* A best-effort reader counts as lost what no GAP names, so it is told only of rejected samples. */
static struct apus_dp_gap_run run_for(const struct apus_dp_writer *w,
				      const struct apus_dp_subflow *st,
				      const struct apus_dp_writer_state *s, apus_seq covered,
				      apus_seq last)
{
	struct apus_dp_gap_run run = {covered + 1, last + 1, APUS_DP_GAP_UNSAID};

	if (!apus_dp_is_reliable(s))
		run.start = apus_seq_max(covered, st->gone) + 1;
	else if (covered >= st->gone)
		run.kind = APUS_DP_GAP_FILTERED;
	else if (run.start >= s->filtered_to && !w->config.directed)
		run.kind = APUS_DP_GAP_GONE;
	return run;
}

/* A GAP that names no reader would mislead a reliable reader that is not served yet, unless it is true
 * for every reader (gap/group). */
static bool is_for_all(const struct apus_dp_writer *w, const struct apus_dp_destination *d)
{
	const struct apus_dp_subflow *st = &d->subflow;

	/* A member may still want a number up to `announced`
	 * (a_common_gap_names_no_history_of_a_joiner). */
	if (st->covered < st->announced)
		return false;
	/* A reader without a filter has no tallies, and must be told that samples are gone
	 * (gap/filtered-group). */
	if (d->shares_gaps && ((d->filtered && !d->best_effort) || st->covered >= st->gone))
		return true;
	return !w->config.reliable || (d->rules == APUS_DP_RULES_REPORTS && !d->best_effort &&
				       !w->filtering.has_evaluated && !w->config.directed);
}

static struct apus_dp_gap_run run_for_all(const struct apus_dp_writer *w,
					  const struct apus_dp_destination *d, apus_seq last)
{
	const struct apus_dp_subflow *st = &d->subflow;
	struct apus_dp_gap_run run = run_for(w, st, d->state, st->covered, last);

	if (d->shares_gaps && w->config.reliable)
		run.kind = st->covered < st->gone ? APUS_DP_GAP_UNSAID : APUS_DP_GAP_FILTERED;
	return run;
}

int apus_dp_subflow_skip(const struct apus_dp_writer *w, const struct apus_dp_destination *d)
{
	const struct apus_dp_subflow *st = &d->subflow;
	struct apus_dp_gap_run run;

	if (is_for_all(w, d)) {
		run = run_for_all(w, d, st->next.seq - 1);
	} else if (d->state_count == 1) {
		run = run_for(w, st, d->state, apus_seq_max(d->state->cursor, st->covered),
			      st->next.seq - 1);
		run.kind = kind_told(w, d->state, run);
	} else {
		return APUS_DP_NO_SKIP;
	}
	return run.start == st->covered + 1 ? (int)skips[run.kind] : APUS_DP_NO_SKIP;
}

void apus_dp_writer_cover(struct apus_dp_writer *w, struct apus_dp_destination *d, apus_seq last,
			  bool has_sample)
{
	struct apus_dp_subflow *st = &d->subflow;

	if (st->covered >= last)
		return;
	if (is_for_all(w, d)) {
		put(w, &d->target, run_for_all(w, d, last));
	} else {
		APUS_DP_EACH_MEMBER (s, w, d) {
			if (!apus_dp_is_reliable(s) && !has_sample)
				continue;
			apus_dp_writer_gap(
				w, s, &d->addr,
				run_for(w, st, s, apus_seq_max(s->cursor, st->covered), last));
			if (apus_dp_is_reliable(s))
				s->cursor = apus_seq_max(s->cursor, last);
		}
	}
	if (has_sample || !d->best_effort)
		st->covered = last;
}

void apus_dp_writer_pass_repeats(struct apus_dp_writer *w, struct apus_dp_destination *d,
				 uint32_t slot)
{
	struct apus_dp_subflow *st = &d->subflow;
	const struct apus_dp_entry *first = &w->cache.entries[slot], *all = w->cache.entries;

	apus_dp_writer_cover(w, d, first->seq - 1, true);
	for (; slot != APUS_SHM_NO_SLOT && all[slot].is_repeat && all[slot].seq == st->next.seq &&
	       all[slot].passed == first->passed;
	     slot = apus_dp_cache_next(&w->cache, slot))
		st->covered = st->next.seq++;
	APUS_DP_EACH_MEMBER (s, w, d)
		if (!apus_dp_repeat_is_for(&all[apus_dp_cache_find(&w->cache, st->covered)], s))
			apus_dp_writer_gap(w, s, &d->addr,
					   (struct apus_dp_gap_run){first->seq, st->next.seq,
								    APUS_DP_GAP_FILTERED});
}
