/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A HEARTBEAT names only the samples that a reader may request, and a best-effort reader gets none.
 * So an Apus writer tells an Apus reader how far it has written by an empty GAP, whose start and
 * base are one above the last sample. That GAP causes no request and gives nothing up. The reader
 * uses it only to count its losses when the match ends (reader/departure.c).
 */
#include "dataplane/writer/farewell.h"

#include "dataplane/reader/window.h"

#define NONE APUS_SHM_NO_SLOT

static bool counts_losses(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	return !s->local && !s->shm && !s->awaited && s->addr.family &&
	       apus_dp_prefix_is_apus(&s->prefix) && !w->config.directed && !w->config.proof_secret;
}

static void announce(struct apus_dp_writer *w, const struct apus_dp_writer_state *s, apus_seq end)
{
	apus_dp_writer_gap(w, s, end, end, APUS_DP_GAP_UNSAID);
}

void apus_dp_writer_announce_backlog(struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	if (counts_losses(w, s) && !s->predicate && apus_dp_writer_told(w, s) < w->sent)
		announce(w, s, w->sent + 1);
}

/* Sends GAPs for the numbers of [first, end) that the reader would not get on request. */
static void excuse(struct apus_dp_writer *w, const struct apus_dp_writer_state *s, apus_seq first,
		   apus_seq end)
{
	struct apus_dp_gap_run run = {0};

	for (apus_seq seq = first; seq < end; seq++) {
		const uint32_t slot = apus_dp_cache_find(&w->cache, seq);
		enum apus_dp_gap_kind kind;

		if (slot != NONE && !apus_dp_writer_is_rejected(w, slot, s->idx))
			continue;
		kind = apus_dp_writer_gap_kind(w, s, seq);
		if (run.start && (run.end != seq || run.kind != kind))
			apus_dp_writer_put_gap(w, s, &run);
		run = (struct apus_dp_gap_run){run.start ? run.start : seq, seq + 1, kind};
	}
	apus_dp_writer_put_gap(w, s, &run);
}

/* A reader remembers GAPs only within its window. Beyond the window the announcement leaves the
 * rejected samples out, as if the others had consecutive numbers. */
static void announce_filtered(struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	const apus_seq first = apus_dp_writer_acked_by(w, s) + 1;
	apus_seq end = apus_seq_min(w->sent + 1, first + APUS_DP_WINDOW_NUMBERS);

	if (s->confirmed + 1 < first)
		apus_dp_writer_gap(w, s, s->confirmed + 1, first, APUS_DP_GAP_FILTERED);
	excuse(w, s, first, end);
	for (uint32_t slot = apus_dp_cache_find_from(&w->cache, end); slot != NONE;
	     slot = w->cache.entries[slot].next)
		end += !apus_dp_writer_is_rejected(w, slot, s->idx);
	announce(w, s, end);
}

void apus_dp_writer_bid_farewell(struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	if (!counts_losses(w, s))
		return;
	if (!s->reliable) {
		if (apus_dp_writer_is_on_network(w, s) &&
		    w->destinations[s->destination].covered > s->matched_after)
			announce(w, s, w->destinations[s->destination].covered + 1);
	} else if (apus_dp_writer_acked_by(w, s) < w->sent) {
		if (s->predicate)
			announce_filtered(w, s);
		else
			announce(w, s, w->sent + 1);
	}
}
