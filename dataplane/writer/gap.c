/* SPDX-License-Identifier: Apache-2.0 */
/*
 * GAPs, and why their numbers do not come (RTPS 2.5 §8.3.8.4, filteredCount).
 *
 * All numbers of a GAP are of one kind, so the count is all of them (filtered), 0 (gone), or left
 * out (unsaid). The third is needed because a verdict goes with its sample: of one that has left
 * the history it is not always known whether the reader would have wanted it. Only reliable
 * readers of Apus are told; the peers would make nothing of it.
 */
#include "dataplane/writer/internal.h"

static void put(struct apus_dp_writer *w, const struct apus_dp_addr *to,
		const struct apus_prefix *dest, struct apus_eid reader, struct apus_dp_gap_run run)
{
	struct apus_wire_gap gap = {
		.reader = reader,
		.writer = w->eid,
		.start = run.start,
		.set = {.base = run.end},
		.has_filtered_count = run.kind != APUS_DP_GAP_UNSAID,
		.filtered_count = run.kind == APUS_DP_GAP_FILTERED ? run.end - run.start : 0,
	};

	if (apus_wire_gap(apus_dp_out_at(&w->worker->out, to, dest, APUS_DP_GAP_BYTES), &gap) == 0)
		apus_counter_add(&w->counters.gaps, 1);
}

void apus_dp_writer_gap_to(struct apus_dp_writer *w, const struct apus_dp_addr *to,
			   const struct apus_prefix *dest, struct apus_eid reader, apus_seq start,
			   apus_seq end)
{
	put(w, to, dest, reader, (struct apus_dp_gap_run){start, end, APUS_DP_GAP_UNSAID});
}

void apus_dp_writer_gap(struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			apus_seq start, apus_seq end, enum apus_dp_gap_kind kind)
{
	if (!apus_wire_peer_is_apus(&s->peer))
		kind = APUS_DP_GAP_UNSAID;
	put(w, &s->addr, &s->prefix, s->eid, (struct apus_dp_gap_run){start, end, kind});
}

void apus_dp_writer_put_gap(struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			    struct apus_dp_gap_run *run)
{
	if (run->start == 0)
		return;
	apus_dp_writer_gap(w, s, run->start, run->end, run->kind);
	run->start = 0;
}

enum apus_dp_gap_kind apus_dp_writer_gap_kind(const struct apus_dp_writer *w,
					      const struct apus_dp_writer_state *s, apus_seq seq)
{
	if (seq < s->relevant || w->config.directed || !apus_wire_peer_is_apus(&s->peer))
		return APUS_DP_GAP_UNSAID;
	if (apus_dp_cache_find(&w->cache, seq) != APUS_SHM_NO_SLOT)
		return APUS_DP_GAP_FILTERED;
	if (seq <= s->matched_after)
		return APUS_DP_GAP_UNSAID;
	if (seq >= s->filtered_to)
		return APUS_DP_GAP_GONE;
	/* What had passed its filter it would still have to acknowledge. */
	if (seq > w->gone_unsent && seq <= apus_dp_writer_acked_by(w, s))
		return APUS_DP_GAP_FILTERED;
	return APUS_DP_GAP_UNSAID;
}

void apus_dp_writer_find_gone_unsent(struct apus_dp_writer *w, apus_seq from)
{
	if (!w->markers)
		return; /* it matters to coherent sets only */
	for (apus_seq seq = w->sent; seq >= from && seq > w->gone_unsent; seq--)
		if (apus_dp_cache_find(&w->cache, seq) == APUS_SHM_NO_SLOT &&
		    !apus_dp_writer_marker(w, seq, seq))
			w->gone_unsent = seq;
}

void apus_dp_writer_cover(struct apus_dp_writer *w, struct apus_dp_writer_state *s, apus_seq last)
{
	if (!s->lazy || s->covered >= last)
		return;
	apus_dp_writer_gap(w, s, s->covered + 1, last + 1,
			   s->covered < w->gone_unsent ? APUS_DP_GAP_UNSAID : APUS_DP_GAP_FILTERED);
	s->covered = last;
}

/* Says to some readers what they reject and where things stand. */
void apus_dp_writer_gap_fn(struct apus_dp_timer *timer, struct apus_mono now)
{
	struct apus_dp_writer *w =
		(struct apus_dp_writer *)((char *)timer -
					  offsetof(struct apus_dp_writer, gap_timer));
	struct apus_dp_writer_filtering *f = &w->filtering;
	uint32_t told = 0;

	for (uint32_t n = 0; n < w->match_count; n++) {
		uint32_t at = f->gap_cursor < w->match_count ? f->gap_cursor : 0;
		struct apus_dp_writer_state *s = &w->states[w->order[at]];
		apus_seq last = apus_dp_writer_told(w, s);

		if (s->lazy && s->covered < last) {
			if (told++ == APUS_DP_GAPS_A_TIME) {
				apus_dp_wheel_arm(&w->worker->wheel, timer,
						  apus_mono_add(now, APUS_DP_GAP_FLUSH_NS));
				return;
			}
			apus_dp_writer_cover(w, s, last);
			/* Who owes nothing need not answer: what it misses it finds missing later. */
			apus_dp_writer_put_heartbeat(
				w,
				apus_dp_out_at(&w->worker->out, &s->addr, &s->prefix,
					       APUS_WIRE_HEARTBEAT_BYTES),
				s->eid, apus_dp_writer_first(w, s), last, !s->owing_at);
		}
		f->gap_cursor = at + 1;
	}
}
