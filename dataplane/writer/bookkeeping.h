/* SPDX-License-Identifier: Apache-2.0 */
/* What a writer's history, instances and timers learn of the samples that have left; see journal.h. */
#ifndef APUS_DATAPLANE_WRITER_BOOKKEEPING_H
#define APUS_DATAPLANE_WRITER_BOOKKEEPING_H

#include "dataplane/writer/send/sender.h"

/** Appends a writer's share of the journal to the order of its history, and moves `sent` behind it. Sending needs that
 *  for all but plain records. A second call does nothing. */
void apus_dp_writer_enter_share(struct apus_dp_writer *w);
/** Steps 3 and 4 of closing. The journal is empty afterwards. */
void apus_dp_journal_book(struct apus_dp_journal *j, struct apus_mono now);
/** Follows the sending and storing of the changes from number `from` on. */
void apus_dp_writer_finish_changes(struct apus_dp_writer *w, apus_seq from, bool had_subflows,
				   struct apus_mono now);
/** Lets a reader catch up with those changes, if it is behind. */
void apus_dp_writer_to_behind(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			      apus_seq from, struct apus_mono now);
/** Releases what is acknowledged, and starts the timers that wait for the rest. */
void apus_dp_writer_await_acks(struct apus_dp_writer *w, struct apus_mono now);
/** Gives a new instance the key hash of its first change. */
void apus_dp_writer_hash_key(struct apus_dp_cache_instance *inst,
			     const struct apus_dp_write *change);

/** The number of the first change of a writer's share. */
static APUS_ALWAYS_INLINE apus_seq apus_dp_share_first(const struct apus_dp_writer *w)
{
	return w->seq.handed + 1 - w->share.kept_count;
}

/** The slots of a share that has entered its history. */
static APUS_ALWAYS_INLINE const uint32_t *apus_dp_share_slots(const struct apus_dp_writer *w)
{
	return w->worker->journal.slots + w->share.begin;
}

/** Calls apus_dp_writer_await_acks(), unless its timers run and some reader still owes an answer. */
static APUS_ALWAYS_INLINE void apus_dp_writer_watch_acks(struct apus_dp_writer *w,
							 struct apus_mono now)
{
	if (APUS_UNLIKELY(!w->flow.awaits_acks || !w->readers.owing_count))
		apus_dp_writer_await_acks(w, now);
}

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

/** Stores one sample, whose predecessor a reader may still need. */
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

#endif
