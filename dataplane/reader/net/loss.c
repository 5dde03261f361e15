/* SPDX-License-Identifier: Apache-2.0 */
/* Books the samples that a reader has lost on their way; see loss.h. */
#include "dataplane/reader/internal.h"

#include "dataplane/reader/durable/resume.h"
#include "wire/rtps/message.h"

#include <string.h>
#include <sys/param.h>

void apus_dp_reader_lose(struct apus_dp_reader_state *s, uint64_t count)
{
	struct apus_dp_reader *r = s->reader;

	if (!count)
		return;
	/* Another writer or a store may have them. */
	if (r->durable.counts_holes || (r->durable.resume && s->durable.is_stream && !s->replaces))
		apus_dp_resume_miss(r->durable.resume);
	else
		apus_dp_reader_book_lost(r, s, apus_dp_catchup_lose(s, count));
}

void apus_dp_reader_lost_local(struct apus_dp_reader_state *s)
{
	s->refused = 0; /* it is this one */
	apus_dp_reader_lose(s, 1);
}

/* ---- tallies -------------------------------------------------------------------------------- */

/* The losses between the tally that was reached and the next one. */
static uint64_t count_lost(const struct apus_dp_reader_state *s)
{
	const struct apus_dp_tallies *t = &s->net.tallies;
	const apus_seq span = t->next.end - t->reached.end;
	const uint64_t given_up = s->net.window.lost;
	/* The count of a new match at the writer, or of a forged tally, need not continue the last. */
	const bool continues = t->reached.passed >= 0 && t->next.passed >= t->reached.passed &&
			       t->next.passed - t->reached.passed <= span;
	/* `given_up` may reach beyond this tally, and the next one counts that part (found/two-tallies-at-once). */
	const apus_seq most =
		s->reliable ? span : apus_seq_min(span, t->next.end - s->net.window.first);
	const uint64_t absent = (uint64_t)apus_seq_max(
		(continues ? t->next.passed - t->reached.passed : most) - t->arrived, 0);
	/* Of samples for several readers, only the writer's own filter tells which it has counted. */
	const bool is_exact = continues && (!t->is_shared || t->next.agreed_from <= t->reached.end);

	return is_exact || absent < given_up ? absent : given_up;
}

void apus_dp_tally_reach(struct apus_dp_reader_state *s, apus_seq end)
{
	struct apus_dp_tallies *t = &s->net.tallies;
	struct apus_dp_window *w = &s->net.window;

	while (t->next.end && t->next.end <= end) {
		const uint64_t lost = count_lost(s);

		apus_dp_reader_lose(s, lost);
		/* The next tally may be of a new match at the writer, and then needs the window's count of the numbers
		 * behind this one (found/outage-behind-tally). */
		w->lost = w->lost > lost && apus_dp_window_has_hole(w, t->next.end - 1)
				  ? MIN(w->lost - lost, (uint64_t)(w->next - t->next.end))
				  : 0;
		t->arrived = 0;
		t->reached = t->next;
		t->next = t->latest.end > t->reached.end ? t->latest : (struct apus_dp_tally){0};
	}
}

/* Holds back the window's count from now on. No filter has rejected anything so far, so the
 * writer's count is known, except within the history from before the match
 * (a_filter_that_is_set_within_the_history_loses_nothing). */
static void begin(struct apus_dp_reader_state *s, bool has_history)
{
	struct apus_dp_tallies *t = &s->net.tallies;
	struct apus_dp_window *w = &s->net.window;

	apus_dp_reader_note_lost(s);
	t->is_used = true;
	t->announced_end = 0;
	t->reached = (struct apus_dp_tally){.end = w->next,
					    .passed = w->first && !has_history ? w->next - 1 : -1};
	/* `arrived` lacks the earlier samples, so the count cannot begin with the match
	 * (samples_from_before_the_filter_are_not_lost). */
	if (w->first && has_history)
		t->matched.ns = 0;
}

/* Returns to the window's count, from the last tally that was reached. */
static void end_tallies(struct apus_dp_reader_state *s)
{
	s->net.tallies = (struct apus_dp_tallies){.is_shared = s->net.tallies.is_shared,
						  .matched = s->net.tallies.matched};
	apus_dp_reader_note_lost(s);
}

/* A writer that has never known of a filter sends no regular tallies
 * (a_filter_that_the_writer_never_saw_holds_back_no_loss). */
/* Another vendor's writer does not say why it skips a number. Unless the reader has asked it to leave samples out,
 * it has replaced or dropped that sample. Discovery needs only the latest records. */
static bool skips_only_losses(const struct apus_dp_reader_state *s)
{
	struct apus_dp_reader *r = s->reader;
	const struct apus_dp_reader_snapshot *snap;

	if (!s->peer.vendor || apus_wire_peer_is_apus(&s->peer) || (s->eid.value & 0xc0) == 0xc0)
		return false;
	/* T3: seq_cst, pairs with S1 in apus_dp_reader_publish(). A sink's filter is only there. */
	snap = atomic_load(&r->port.snapshot);
	return !snap->filter && !apus_dp_reader_is_selective(r) &&
	       (r->config.sink ? &r->config.inbox : &r->inbox.options)->separation_ns <= 0;
}

void apus_dp_tally_expect(struct apus_dp_reader_state *s, bool is_expected, bool has_history)
{
	s->net.window.gaps_lose = skips_only_losses(s);
	if (is_expected && !s->net.tallies.is_used && !s->reader->inbox.addressees)
		begin(s, has_history && s->reliable);
	else if (!is_expected && s->net.tallies.is_used && !s->net.tallies.is_regular)
		end_tallies(s);
}

/* The writer may never see a filter that the reader has for a moment
 * (a_filter_that_returns_has_not_lost_what_another_rejected), and a tally that waits has counted by
 * the previous one (a_waiting_tally_does_not_count_what_a_new_filter_rejects). */
void apus_dp_tally_refilter(struct apus_dp_reader_state *s)
{
	s->net.window.gaps_lose = false;
	s->net.tallies.filter_from = s->net.window.next;
	s->net.tallies.next.agreed_from = s->net.tallies.latest.agreed_from = INT64_MAX;
}

static apus_seq agreed_from(const struct apus_dp_reader_state *s,
			    const struct apus_wire_tally *tally)
{
	const struct apus_dp_reader *r = s->reader;

	if (!tally->applied_from || !r->inbox.filter ||
	    memcmp(tally->signature, r->filter_signature, sizeof(tally->signature)) != 0)
		return INT64_MAX;
	return apus_seq_max(tally->applied_from, s->net.tallies.filter_from);
}

static void note_count(struct apus_dp_reader_state *s, const struct apus_wire_tally *tally)
{
	struct apus_dp_tallies *t = &s->net.tallies;

	/* The reader can no longer tell how many changes below the tally's end have arrived. */
	if (tally->end < s->net.window.next &&
	    (!s->reliable || tally->end < s->net.window.delivered_end ||
	     tally->end < t->reached.end))
		return;
	t->latest = (struct apus_dp_tally){tally->end, tally->passed, agreed_from(s, tally)};
	if (t->next.end == 0 || t->latest.end <= t->next.end)
		t->next = t->latest;
	apus_dp_tally_reach(s, s->net.window.next);
}

/* True if the reader counts from where the match began at the writer. A reliable reader has been
 * told that number by its first HEARTBEAT, unless the writer's match is older than its own.
 *
 * A best-effort reader that joins a running writer has not lost what came before its own match. It has
 * lost a writer's very first samples, though, unless it may have had them in an earlier match. */
static bool counts_from_first(const struct apus_dp_reader_state *s,
			      const struct apus_wire_tally *tally, struct apus_mono now)
{
	const struct apus_mono since =
		tally->first == 1 ? s->reader->unmatched : s->net.tallies.matched;

	if (s->net.tallies.matched.ns == 0 || tally->first == 0)
		return false;
	return s->reliable ? tally->first == s->net.window.first
			   : tally->age_ns <= now.ns - since.ns;
}

/* Moves the beginning of the count to tally->first. Samples below it were sent for other readers at
 * this address. If both those and later ones have come, the reader cannot tell them apart
 * (the_count_begins_behind_overheard_samples, overheard_samples_make_up_for_no_loss). */
static void open_count(struct apus_dp_reader_state *s, const struct apus_wire_tally *tally)
{
	struct apus_dp_tallies *t = &s->net.tallies;
	struct apus_dp_window *w = &s->net.window;

	if (!s->reliable)
		apus_dp_window_open_at(w, tally->first);
	if (t->is_used && w->next == tally->first) {
		w->lost = 0;
		t->arrived = 0;
		t->reached.passed = -1;
	} else if (w->first < tally->first) {
		return;
	}
	if (t->is_used && t->reached.passed < 0) {
		t->reached.end = tally->first;
		t->reached.passed = tally->first - 1;
	} else if (w->first > tally->first) {
		apus_dp_reader_lose(s, (uint64_t)(w->first - tally->first));
	}
}

void apus_dp_reader_tally(struct apus_dp_reader_state *s, const struct apus_wire_tally *tally,
			  struct apus_mono now)
{
	struct apus_dp_tallies *t = &s->net.tallies;
	const bool is_filtered = tally->applied_from || tally->passed != tally->end - 1;

	/* The count of a replier includes the replies to other clients
	 * (a_client_ignores_the_tallies_of_a_filter). */
	if (s->local || s->shm || (is_filtered && s->reader->inbox.addressees))
		return;
	/* The reader has removed its filter, and the writer has applied it meanwhile. */
	if (is_filtered && !t->is_used)
		begin(s, s->reliable);
	t->is_regular |= is_filtered;
	if (counts_from_first(s, tally, now))
		open_count(s, tally);
	t->matched.ns = 0;
	if (t->is_used)
		note_count(s, tally);
	else
		t->announced_end = tally->end;
	if (tally->is_final && !s->reliable) {
		apus_dp_window_give_up_below(&s->net.window, tally->end);
		apus_dp_reader_sweep_fragments(s);
		apus_dp_reader_note_lost(s);
	}
}

bool apus_dp_tally_is_missing(const struct apus_dp_reader_state *s)
{
	const struct apus_dp_window *w = &s->net.window;
	const apus_seq first = s->resumed.counted_end ? s->resumed.counted_end : w->first;

	return s->net.tallies.is_used && s->reliable &&
	       apus_dp_window_has_hole(w, apus_seq_max(s->net.tallies.reached.end, first) - 1);
}

/* ---- the end of a match --------------------------------------------------------------------- */

void apus_dp_worker_note_last(struct apus_dp_worker *worker, const struct apus_guid *writer,
			      const struct apus_wire_tally *last, struct apus_mono now)
{
	struct apus_dp_reader_state *s = *apus_dp_writer_bucket(worker, writer);

	for (; s; s = s->chain_next) {
		if (!apus_guid_equal(&s->guid, writer))
			continue;
		s->net.is_deleted = true;
		if (last->reader.value == s->reader->eid.value)
			apus_dp_reader_tally(s, last, now);
		else if (last->reader.value == 0 && !apus_dp_reader_is_selective(s->reader))
			s->net.tallies.announced_end = last->end;
	}
}

/* A window that has received nothing leaves the bookmark where a log or an earlier match has put it. */
static void mark_end(const struct apus_dp_reader_state *s, apus_seq end,
		     struct apus_dp_ended_match *out)
{
	const struct apus_dp_window *w = &s->net.window;
	const struct apus_dp_tallies *t = &s->net.tallies;

	out->at = s->resumed;
	if (s->reliable ? w->heartbeat_seen || w->delivered_end > apus_seq_max(out->at.next, 1)
			: w->started) {
		out->at.next = s->reliable ? apus_seq_max(w->delivered_end, w->first) : w->next;
		out->at.counted_end =
			apus_seq_max(apus_seq_max(out->at.counted_end, w->next + !!w->refused),
				     apus_seq_max(end, t->reached.end));
		out->at.counted_end = apus_seq_min(out->at.counted_end, APUS_DP_SEQ_MAX);
	}
	out->tally_end = t->reached.end;
	out->passed = t->reached.passed;
	out->arrived = t->arrived + (w->lost <= UINT32_MAX ? (int64_t)w->lost : 0);
}

/* A sample that waits behind a missing one is counted, not delivered. A match that an outage ends
 * may begin again, and the writer then repeats both samples in their order. */
void apus_dp_reader_count_outstanding(struct apus_dp_reader_state *s,
				      struct apus_dp_ended_match *out)
{
	/* One above the highest sequence number that is known to be meant for the reader. */
	apus_seq end = s->net.window.highest + 1;

	for (const struct apus_dp_assembly *a = s->net.assemblies; a; a = a->next)
		end = apus_seq_max(end, a->seq + 1);
	end = apus_seq_max(s->net.tallies.announced_end,
			   apus_dp_reader_is_selective(s->reader) ? 0 : end);
	if (s->local) /* what was refused will not be offered again */
		apus_dp_reader_lose(s, s->refused != 0);
	s->net.window.lost += apus_dp_window_outstanding(&s->net.window, end);
	apus_dp_tally_reach(s, INT64_MAX);
	mark_end(s, end, out);
	end_tallies(s);
}
