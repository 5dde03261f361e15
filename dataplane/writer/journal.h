/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A worker's *journal* (core/journal.h) has a note of each recent write. So far only the readers on this host have
 * those samples. *Closing* the journal does the rest for all of them together:
 *
 *	1. send/transmit.c puts the samples into the datagrams of each address, in the order of their writing
 *	2. the datagrams leave, unless packing holds them
 *	3. bookkeeping.c finds the instances, in stages whose cache misses overlap
 *	4. it stores the samples, which replace older ones under KEEP_LAST, and sets the writers' timers
 *
 * So no bookkeeping delays a sample, and KEEP_LAST replaces no sample that has only waited for packing. Closing cannot
 * fail: each write has encoded its sample into a slot, and has made sure of the room for its instance.
 *
 * The journal stays open while writes follow each other closely, or until the next poll of an event loop. For the network,
 * core/pack.h decides that and bounds the delay. The journal closes when it is full, and before anything else works on one
 * of its writers: a timer, an answer of a reader, a new snapshot, or a call other than a write (apus_dp_worker_begin_turn()).
 */
#ifndef APUS_DATAPLANE_WRITER_JOURNAL_H
#define APUS_DATAPLANE_WRITER_JOURNAL_H

#include "dataplane/writer/bookkeeping.h"

/** The payloads of a journal stay in the processor's first cache while they are sent to several addresses. */
#define APUS_DP_JOURNAL_BYTES (16 << 10)
/** A journal whose writers have so many subflows is full, which bounds the time of one call. */
#define APUS_DP_JOURNAL_SUBFLOWS 512
/** Without a subflow to serve, a write closes the journal unless it comes within this time of the write before. */
#define APUS_DP_JOURNAL_PAUSE_NS APUS_NS_PER_US

/** Ends a write that began at `now`: leaves the journal open, closes it, or sends everything. */
void apus_dp_journal_pace(struct apus_dp_writer *w, enum apus_dp_write_mode mode,
			  struct apus_mono now);

/** Where a write leaves its key before it calls apus_dp_journal_add(). */
static APUS_ALWAYS_INLINE struct apus_dp_short_key *
apus_dp_journal_next_key(struct apus_dp_journal *j)
{
	return &j->notes[j->count].key;
}

/** Notes the change in a slot. With APUS_SHM_NO_SLOT, and 0 bytes, only its instance is left to do. */
static APUS_ALWAYS_INLINE void apus_dp_journal_add(struct apus_dp_writer *w, uint32_t slot,
						   uint32_t instance_idx, uint32_t payload_bytes,
						   struct apus_mono now)
{
	struct apus_dp_journal *j = &w->worker->journal;
	const size_t at = j->count;

	j->notes[at].writer = w;
	j->notes[at].slot = slot;
	j->notes[at].instance_idx = instance_idx;
	j->notes[at].time = now;
	j->count = (uint32_t)at + 1;

	/* Whether a writer is new here is as good as random, so no branch depends on it. */
	const bool is_new = w->share.note_count++ == 0;

	j->writers[j->writer_count] = w;
	j->writer_count += is_new;
	j->subflow_count += is_new * w->routes.network_count;
	w->share.first_note = is_new ? (uint8_t)at : w->share.first_note;
	w->share.last_note = (uint8_t)at;
	w->share.kept_count += slot != APUS_SHM_NO_SLOT;
	w->share.bytes += payload_bytes;
	j->bytes += payload_bytes;
}

/** True if the journal has to close behind a note of this writer. */
static APUS_ALWAYS_INLINE bool apus_dp_journal_is_full(const struct apus_dp_writer *w)
{
	const struct apus_dp_journal *j = &w->worker->journal;

	return j->count == APUS_DP_JOURNAL_NOTES || w->share.note_count == APUS_DP_SHARE_MAX ||
	       j->bytes >= APUS_DP_JOURNAL_BYTES ||
	       (APUS_UNLIKELY(j->subflow_count > APUS_DP_JOURNAL_SUBFLOWS) && j->writer_count > 1);
}

/** True if notes that no subflow waits for may stay in the journal. Its closing can then be far off. */
static APUS_ALWAYS_INLINE bool apus_dp_writer_may_linger(const struct apus_dp_writer *w,
							 struct apus_mono now)
{
	if (w->readers.behind_count || w->config.role)
		return false; /* a reader needs the sample in the history */
	if (!(w->plan.steps & APUS_DP_WRITE_KEEP) && w->share.kept_count)
		return false; /* the next samples would follow this one into the history */
	if (apus_dp_is_loop(apus_dp_poller_at(&w->worker->poller, now)))
		return true; /* a poll closes it */
	if (now.ns - w->worker->journal.written.ns >= APUS_DP_JOURNAL_PAUSE_NS)
		return false; /* no further sample is likely to share the work */
	if (!w->flow.awaits_acks && w->readers.owing_count)
		return false; /* closing starts the timers that wait for acknowledgements */
	return !w->filtering.has_gaps || apus_dp_timer_armed(&w->timers.gap); /* and that of GAPs */
}

/** The usual cases in which apus_dp_journal_pace() leaves the journal open. Returns false, with nothing changed, in any other. */
static APUS_ALWAYS_INLINE bool apus_dp_journal_stays_open(struct apus_dp_writer *w,
							  enum apus_dp_write_mode mode,
							  struct apus_mono now)
{
	struct apus_dp_worker *worker = w->worker;
	struct apus_dp_journal *j = &worker->journal;

	if (mode == APUS_DP_WRITE_ALONE || apus_dp_journal_is_full(w))
		return false;
	if (!w->routes.subflows.count) {
		if (!apus_dp_writer_may_linger(w, now))
			return false;
		j->written = now;
	} else if (APUS_UNLIKELY(w->readers.behind_count || w->plan.steps & APUS_DP_WRITE_ORDER ||
				 j->count == APUS_DP_PACK_PORT_SAMPLES) ||
		   !(mode == APUS_DP_WRITE_MORE
			     ? worker->out.is_packing
			     : apus_dp_pack_goes_on(&worker->pack,
						    apus_biased_lock_holder(&worker->turn.lock),
						    now))) {
		return false;
	}
	j->has_grown = true;
	return true;
}

#endif
