/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Offers the changes of a journal to their subflows, so that each address gets them in the order of their writing.
 *
 * The selected subflows of all writers on one path are its *senders*. Each path goes through the notes once. Consecutive notes
 * of one writer are a *run*, which each of its subflows sends in turn (send.c). A subflow is *plain* if it has credit,
 * and needs nothing in front of its samples. Those become records straight away (burst.c), and the subflow's
 * bookkeeping follows when the path has all its samples.
 */
#include "dataplane/writer/send/transmit.h"

#include "dataplane/writer/bookkeeping.h"

#include <sys/param.h>

/* What a sample takes of a window at most, beyond its payload. */
#define EXTRA_BYTES (APUS_WIRE_OVERHEAD_BYTES + 3)

/* A bit for each change from `first` on. */
static APUS_ALWAYS_INLINE uint64_t all_from(const struct apus_dp_writer *w, apus_seq first)
{
	return UINT64_MAX >> (APUS_DP_SHARE_MAX - (w->seq.handed + 1 - first));
}

static APUS_ALWAYS_INLINE uint32_t share_bytes(const struct apus_dp_writer *w)
{
	return w->share.bytes + w->share.kept_count * (uint32_t)EXTRA_BYTES;
}

/* The writer's share must have entered its history. */
static APUS_ALWAYS_INLINE struct apus_dp_span span_of(const struct apus_dp_writer *w,
						      const struct apus_dp_destination *d)
{
	return (struct apus_dp_span){apus_dp_share_slots(w), apus_dp_share_first(w),
				     w->seq.sent + 1, d->wanted};
}

APUS_ALWAYS_INLINE void apus_dp_writer_transmit(struct apus_dp_writer *w, const uint32_t *slots,
						apus_seq first, uint32_t bytes,
						struct apus_mono now)
{
	struct apus_dp_out *out = &w->worker->out;
	const uint64_t all = all_from(w, first);

	for (uint32_t i = 0; i < w->routes.subflows.count; i++) {
		struct apus_dp_destination *d = w->routes.subflows.at[i];
		struct apus_dp_span span = {slots, first, w->seq.sent + 1,
					    i < w->routes.subflows.open_count ? all : d->wanted};

		d->wanted = 0;
		out->is_packing |= w->worker->pack.is_holding;
		apus_dp_writer_send(w, d, &span, bytes, now);
	}
	if (APUS_UNLIKELY(out->has_external))
		apus_dp_out_flush(out);
}

/* --- one path -------------------------------------------------------------------------------- */

static bool is_same_address(const struct apus_dp_writer_target *a,
			    const struct apus_dp_writer_target *b)
{
	return apus_dp_addr_equal(a->to, b->to) &&
	       (a->dest && b->dest ? apus_prefix_equal(a->dest, b->dest) : a->dest == b->dest);
}

/* Decides the way of each subflow, and lists it with its writer. Returns the part of the journal with their notes. `*plain_out` is the
 * target of the plain subflows, or NULL. */
static struct apus_dp_notes begin_path(struct apus_dp_path *path,
				       const struct apus_dp_writer_target **plain_out,
				       struct apus_mono now)
{
	const struct apus_dp_writer_target *plain = nullptr;
	struct apus_dp_notes notes = {APUS_DP_JOURNAL_NOTES, 0};

	/* The subflows of one writer follow each other in the list. */
	for (struct apus_dp_destination *d = path->senders; d; d = d->next_sender) {
		struct apus_dp_writer *w = d->subflow.writer;
		const bool is_first = !w->share.sender;

		notes.at = MIN(notes.at, w->share.first_note);
		notes.end = MAX(notes.end, w->share.last_note + 1U);
		w->share.sender = is_first ? d : w->share.sender;
		if (is_first && (!d->next_sender || d->next_sender->subflow.writer != w) &&
		    apus_dp_subflow_is_plain(w, d, w->share.kept_count, path->offered_bytes, now) &&
		    (!plain || is_same_address(plain, &d->target))) {
			d->way = APUS_DP_WAY_PLAIN;
			plain = &d->target;
		} else {
			struct apus_dp_span span;

			apus_dp_writer_enter_share(w);
			span = span_of(w, d);
			apus_dp_subflow_offer(w, d, &span, path->offered_bytes, now);
			d->wanted = span.wanted;
		}
	}
	*plain_out = plain;
	return notes;
}

/* Has the subflows of a writer send the first run of `notes`. Returns the index behind it. */
static APUS_NOINLINE uint32_t send_run(const struct apus_dp_journal *j, struct apus_dp_notes notes,
				       struct apus_mono now)
{
	const struct apus_dp_note *n = &j->notes[notes.at], *const end = &j->notes[notes.end];
	struct apus_dp_writer *w = n->writer;

	if (!w->share.sender)
		return notes.at + 1;

	const apus_seq from = w->cache.entries[n->slot].seq;
	apus_seq last = from - 1;

	for (; n < end && (n->writer == w || !n->writer->share.sender); n++)
		last += n->writer == w;

	const uint64_t through = UINT64_MAX >> (63 - (last - apus_dp_share_first(w)));

	apus_dp_writer_enter_share(w);
	for (struct apus_dp_destination *d = w->share.sender; d && d->subflow.writer == w;
	     d = d->next_sender) {
		struct apus_dp_span span = span_of(w, d);

		span.wanted &= through & UINT64_MAX << (from - span.first);
		span.end = d->wanted & ~through ? last + 1 : span.end;
		if (span.wanted)
			apus_dp_subflow_send_run(w, d, &span, now);
	}
	return (uint32_t)(n - j->notes);
}

static void put_path(struct apus_dp_worker *worker, struct apus_dp_path *path, struct apus_mono now)
{
	const struct apus_dp_writer_target *plain;
	struct apus_dp_notes notes;

	worker->out.is_packing |= worker->pack.is_holding;
	notes = begin_path(path, &plain, now);
	while (notes.at < notes.end &&
	       (!plain || (notes.at = apus_dp_journal_put_plain(worker, plain, notes)) < notes.end))
		notes.at = send_run(&worker->journal, notes, now);
	for (struct apus_dp_destination *d = path->senders; d; d = d->next_sender)
		d->subflow.writer->share.sender = nullptr;
}

static void end_path(struct apus_dp_path *path, struct apus_mono now)
{
	for (struct apus_dp_destination *d = path->senders; d; d = d->next_sender) {
		struct apus_dp_writer *w = d->subflow.writer;
		struct apus_dp_span span;

		apus_dp_writer_enter_share(w);
		span = span_of(w, d);
		d->wanted = 0;
		apus_dp_subflow_end_runs(w, d, &span, now);
	}
	path->senders = nullptr;
	path->offered_bytes = 0;
}

/* --- all paths ------------------------------------------------------------------------------- */

/* Returns the first path that has senders. Working backwards leaves those in the order of the writers. */
static struct apus_dp_path *list_senders(const struct apus_dp_journal *j)
{
	struct apus_dp_path *first = nullptr;

	for (uint32_t k = j->writer_count; k-- > 0;) {
		const struct apus_dp_writer *w = j->writers[k];
		const struct apus_dp_selection *selected = &w->routes.subflows;

		for (uint32_t i = w->share.kept_count ? selected->count : 0; i-- > 0;) {
			struct apus_dp_destination *d = selected->at[i];
			struct apus_dp_path *path = d->subflow.path;

			if (i < selected->open_count)
				d->wanted = all_from(w, w->seq.sent + 1);
			if (!path->senders) {
				path->next_to_send = first;
				first = path;
			}
			d->next_sender = path->senders;
			path->senders = d;
			path->offered_bytes += share_bytes(w);
		}
	}
	return first;
}

/* A HEARTBEAT shares the datagram of its samples, to save a system call. On a queue in memory a further frame costs less
 * than the bookkeeping that decides on the HEARTBEAT, so the samples go first. */
static APUS_NOINLINE void send_by_path(struct apus_dp_worker *worker, struct apus_mono now)
{
	struct apus_dp_out *out = &worker->out;
	struct apus_dp_path *const first = list_senders(&worker->journal);
	const bool goes_first = out->is_urgent && out->queue->is_memory;

	worker->journal.is_mixed = true;
	for (struct apus_dp_path *path = first; path; path = path->next_to_send) {
		put_path(worker, path, now);
		if (!goes_first)
			end_path(path, now);
	}
	worker->journal.is_mixed = false;
	if (goes_first) {
		apus_dp_out_send(out);
		out->is_urgent = true;
		for (struct apus_dp_path *path = first; path; path = path->next_to_send)
			end_path(path, now);
	}
	if (APUS_UNLIKELY(out->has_external))
		apus_dp_out_flush(out);
}

/* The samples of a single writer are in order whichever subflow sends first. */
void apus_dp_journal_send(struct apus_dp_worker *worker, struct apus_mono now)
{
	const struct apus_dp_journal *j = &worker->journal;
	struct apus_dp_writer *only = nullptr;

	for (uint32_t i = 0; i < j->writer_count; i++) {
		if (!j->writers[i]->routes.subflows.count || !j->writers[i]->share.kept_count)
			continue;
		if (only) {
			send_by_path(worker, now);
			return;
		}
		only = j->writers[i];
	}
	if (!only)
		return;
	apus_dp_writer_enter_share(only);
	apus_dp_writer_transmit(only, apus_dp_share_slots(only), apus_dp_share_first(only),
				share_bytes(only), now);
}
