/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The open run of a writer: its latest samples, up to 64, which only the readers on this host have so far.
 *
 * A write adds its sample to the run. *Closing* the run does the rest for all its samples together:
 *
 *	1. append them to the order of the history
 *	2. offer them to each selected stream, which puts them into datagrams
 *	3. find their instances, in stages whose cache misses overlap
 *	4. link them to their instances, where they replace older samples under KEEP_LAST
 *
 * So KEEP_LAST replaces no sample that has only waited for packing. A lone sample is a run of one, which
 * closes inside its write, and its datagram leaves before step 3.
 *
 * A run stays open only while writes follow each other closely. For the network, core/pack.h decides that and
 * bounds the delay. The run closes when it is full, and before anything else works on its writer: a timer,
 * an answer of a reader, a new snapshot, or a call other than a write (apus_dp_worker_begin_turn()).
 */
#ifndef APUS_DATAPLANE_WRITER_RUN_H
#define APUS_DATAPLANE_WRITER_RUN_H

#include "dataplane/writer/send/sender.h"

/** The payloads of a run stay in the processor's first cache while they are sent to several addresses. */
#define APUS_DP_RUN_BYTES (16 << 10)
/** A worker closes its runs when it has so many writers and streams in them, which bounds the time of one call. */
#define APUS_DP_RUN_STREAMS_MAX 512
/** Without a stream to serve, a write closes its run unless it comes within this time of the write before. */
#define APUS_DP_RUN_GAP_NS APUS_NS_PER_US

/** Offers the changes from `sent` + 1 to `handed`, which are in `slots`, to the selected streams. */
void apus_dp_writer_transmit(struct apus_dp_writer *w, const uint32_t *slots, struct apus_mono now);
/** Follows that call, once the changes from number `from` on are stored. */
void apus_dp_writer_finish_run(struct apus_dp_writer *w, apus_seq from, bool had_streams,
			       struct apus_mono now);
/** Lets a reader catch up with those changes, if it is behind. */
void apus_dp_writer_to_behind(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			      apus_seq from, struct apus_mono now);
/** Releases what is acknowledged, and starts the timers that wait for the rest. */
void apus_dp_writer_await_acks(struct apus_dp_writer *w, struct apus_mono now);
/** Closes the run within a write that began at `now`. The datagrams may still wait for packing. */
void apus_dp_writer_cut_run(struct apus_dp_writer *w, struct apus_mono now);

/** Gives a new instance the key hash of its first change. */
void apus_dp_writer_hash_key(struct apus_dp_cache_instance *inst,
			     const struct apus_dp_write *change);

/** Makes room in an instance under KEEP_LAST. */
static APUS_ALWAYS_INLINE void apus_dp_writer_displace(struct apus_dp_writer *w,
						       uint32_t instance_idx)
{
	struct apus_dp_cache *c = &w->cache;

	if (!apus_dp_cache_would_replace(c, instance_idx))
		return;
	apus_dp_writer_replace(w, c->instances[instance_idx].oldest);
	apus_counter_add(&w->counters.displaced, 1);
}

/** Step 4 for one sample, whose predecessor a reader may still need. */
static APUS_ALWAYS_INLINE void apus_dp_writer_store(struct apus_dp_writer *w, uint32_t slot,
						    uint32_t instance_idx)
{
	apus_dp_writer_displace(w, instance_idx);
	(void)apus_dp_cache_link(&w->cache, &slot, &instance_idx, 1);
}

/** Begins a new period of an instance's deadline, or ends the deadline. */
static APUS_ALWAYS_INLINE void apus_dp_writer_touch(struct apus_dp_writer *w, uint32_t idx,
						    uint8_t kind, struct apus_mono now)
{
	struct apus_dp_deadlines *deadlines = &w->cache.deadlines;

	if (!apus_dp_deadlines_are_set(deadlines))
		return;
	if (kind == APUS_ALIVE)
		apus_dp_deadlines_activity(deadlines, idx, now);
	else
		apus_dp_deadlines_stop(deadlines, idx, now);
}

static inline void apus_dp_writer_list_run(struct apus_dp_writer *w)
{
	struct apus_dp_open_runs *runs = &w->worker->runs;

	*(runs->first ? &runs->last->run.next : &runs->first) = w;
	runs->last = w;
	runs->stream_count += 1 + w->network_count;
	w->run.next = NULL;
	w->run.is_listed = true;
}

/* True if a run without streams may stay open. No timer may depend on its closing, which can be far off. */
static APUS_ALWAYS_INLINE bool apus_dp_writer_may_linger(struct apus_dp_writer *w,
							 struct apus_mono now)
{
	const int64_t gap_ns = now.ns - w->run.written.ns;

	w->run.written = now;
	return gap_ns < APUS_DP_RUN_GAP_NS && w->keeps_all_samples && !w->behind_count &&
	       (w->awaits_acks || !w->owing_count) && !w->config.role &&
	       (!w->filtering.has_gaps || apus_dp_timer_armed(&w->gap_timer));
}

/** Ends a write: leaves its run open, closes it, or sends everything. */
static APUS_ALWAYS_INLINE void apus_dp_writer_pace(struct apus_dp_writer *w,
						   const struct apus_dp_write *change,
						   struct apus_mono now)
{
	struct apus_dp_worker *worker = w->worker;
	bool stays = change->more || change->ends_turn;

	if (APUS_UNLIKELY(!w->run.is_listed)) {
		stays &= worker->runs.stream_count < APUS_DP_RUN_STREAMS_MAX;
		apus_dp_writer_list_run(w);
	}
	if (!w->streams.count) {
		stays &= apus_dp_writer_may_linger(w, now);
	} else if (change->more || apus_dp_pack_holds(worker, now)) {
		if (change->more)
			worker->out.is_packing = worker->config.coalesces;
		stays &= !w->keeps_order && !w->outside && !(w->behind_count && w->local_count);
	} else {
		apus_dp_pack_end(worker, now);
		return;
	}
	if (APUS_UNLIKELY(!stays || w->run.count == APUS_DP_RUN_PLACES ||
			  w->run.bytes >= APUS_DP_RUN_BYTES))
		apus_dp_writer_cut_run(w, now);
}

#endif
