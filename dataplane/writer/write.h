/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The path of every sample out of a writer. It is in a header so that apus_write() can have a copy in
 * which its constants fold away. apus_dp_writer_write() is the copy for all other callers. The steps
 * that few samples need are in write.c.
 *
 * In a large history the search for an instance misses the cache twice: for the hash bucket, and then
 * for the instance. A write that has reached all its readers through a log waits for neither, but
 * *defers* its store. It prefetches its bucket, later writes prefetch its instance and that instance's
 * samples, and the fourth stores its sample. Every other holder of the worker lock stores those samples first
 * (apus_dp_worker_begin_turn()), and so does a write that needs the history.
 */
#ifndef APUS_DATAPLANE_WRITER_WRITE_H
#define APUS_DATAPLANE_WRITER_WRITE_H

#include "dataplane/writer/log.h"
#include "dataplane/writer/select.h"
#include "dataplane/writer/send/sender.h"

/** Does what a write needs first: adds the instance, makes room in the history, and grants credit for
 *  the next writes. Returns the index of the instance, or the error of the write. */
int apus_dp_writer_prepare(struct apus_dp_writer *w, uint32_t instance_idx,
			   const struct apus_dp_write *change, struct apus_mono now);
/** Returns the index of a new instance, or the error of the write. */
int apus_dp_writer_add_instance(struct apus_dp_writer *w, const struct apus_dp_write *change,
				struct apus_mono now);
/** Finds or adds the instance of a deferred store whose guess is wrong. */
uint32_t apus_dp_writer_place_deferred(struct apus_dp_writer *w,
				       const struct apus_dp_deferred_store *d);
/** Adds inline QoS, the addressee and an unregistration to an entry. */
void apus_dp_writer_add_details(struct apus_dp_writer *w, struct apus_dp_entry *e,
				const struct apus_dp_marks *marks, const struct apus_prefix *to);
/** Stores a sample to be transmitted with others, and transmits them if their time has come. */
void apus_dp_writer_hold(struct apus_dp_writer *w, uint32_t slot, bool more, struct apus_mono now);
/** Lets the selected readers that are behind catch up. */
void apus_dp_writer_to_behind(struct apus_dp_writer *w, apus_seq from, struct apus_mono now);
/** Offers the numbers from `from` on to the selected destinations on the network. */
void apus_dp_writer_to_network(struct apus_dp_writer *w, apus_seq from, uint32_t first,
			       bool is_batch, struct apus_mono now);
/** Releases what is acknowledged, and starts the timers that wait for the rest. */
void apus_dp_writer_await_acks(struct apus_dp_writer *w, struct apus_mono now);

static inline bool apus_dp_writer_is_suspended(const struct apus_dp_writer *w)
{
	return w->config.publisher && w->config.publisher->suspended;
}

/** Puts a sample into the history, in place of the oldest of its instance under KEEP_LAST. */
static APUS_ALWAYS_INLINE void apus_dp_writer_store(struct apus_dp_writer *w, uint32_t slot)
{
	struct apus_dp_cache *c = &w->cache;
	struct apus_dp_entry *e = &c->entries[slot];

	if (apus_dp_cache_would_replace(c, e->instance_idx)) {
		const uint32_t oldest = c->instances[e->instance_idx].oldest;

		if (APUS_UNLIKELY(w->behind_count || w->has_large))
			apus_dp_writer_replace(w, oldest);
		else
			apus_dp_cache_replace(c, &c->instances[e->instance_idx]);
		apus_counter_add(&w->counters.displaced, 1);
	}
	e->offset_bytes = w->written_bytes;
	w->written_bytes += e->payload_bytes;
	apus_dp_cache_add(c, slot);
}

/** Hands a new sample to the selected readers on this host. Those without room fall behind. */
static APUS_ALWAYS_INLINE void apus_dp_writer_hand_over(struct apus_dp_writer *w, uint32_t slot,
							const struct apus_dp_entry *e,
							const struct apus_dp_write *change,
							struct apus_mono now)
{
	for (struct apus_dp_log *log = w->logs; log; log = log->next)
		apus_dp_log_hand_over(w, log, slot, e, !change->kind && !change->key_only,
				      change->more);
	for (uint32_t i = 0; i < w->selected_count; i++)
		if (w->selected[i]->kind != APUS_DP_TO_NETWORK)
			apus_dp_writer_offer(w, w->selected[i], slot, now);
}

/** Completes the transmission of the numbers from `from` to `sent`, whose first sample is in the slot
 *  `first`. is_batch: they were held. */
static APUS_ALWAYS_INLINE void apus_dp_writer_transmit(struct apus_dp_writer *w, apus_seq from,
						       uint32_t first, bool is_batch,
						       struct apus_mono now)
{
	if (APUS_UNLIKELY(w->behind_count))
		apus_dp_writer_to_behind(w, from, now);
	if (w->network_count)
		apus_dp_writer_to_network(w, from, first, is_batch, now);
	if (!w->awaits_acks || !w->owing_count)
		apus_dp_writer_await_acks(w, now);
}

/* What the slow steps need. A copy, field by field, lets the compiler keep the original in registers. */
static APUS_ALWAYS_INLINE const struct apus_dp_write *
apus_dp_write_copy(const struct apus_dp_write *change, struct apus_dp_write *out)
{
	*out = (struct apus_dp_write){.is_retry = change->is_retry,
				      .payload_bytes = change->payload_bytes,
				      .key_bytes = change->key_bytes,
				      .key = change->key,
				      .key_hash = change->key_hash,
				      .plan = change->plan,
				      .marks = change->marks};
	return out;
}

/* Returns the instance of a key, or APUS_DP_NO_KEY. Its bucket is on its way from memory. */
static APUS_ALWAYS_INLINE uint32_t apus_dp_writer_find(struct apus_dp_cache *c,
						       struct apus_dp_key key)
{
	if (key.bytes == 0)
		return c->keys.count - 1;
	if (c->replaced != APUS_SHM_NO_SLOT)
		apus_dp_cache_free_replaced(c);
	return apus_dp_keytable_search(&c->keys, key);
}

/* Begins a new period of the instance's deadline, or ends the deadline. */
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

/** Stores the deferred sample with this number, which is the oldest. */
static APUS_ALWAYS_INLINE void apus_dp_writer_store_one(struct apus_dp_writer *w, apus_seq seq)
{
	const struct apus_dp_deferred_store *d = &w->deferred[(uint64_t)seq % APUS_DP_DEFERRED_MAX];
	struct apus_dp_cache *c = &w->cache;
	uint32_t idx = d->guess;

	if (c->replaced != APUS_SHM_NO_SLOT)
		apus_dp_cache_free_replaced(c);
	if (APUS_UNLIKELY(idx == APUS_DP_NO_KEY ||
			  !apus_dp_key_line_has(apus_dp_keytable_line(&c->keys, idx), d->words,
						d->key_bytes)))
		idx = apus_dp_writer_place_deferred(w, d);
	if (d->slot != APUS_SHM_NO_SLOT) {
		c->entries[d->slot].instance_idx = idx;
		apus_dp_writer_store(w, d->slot);
	}
	apus_dp_writer_touch(w, idx, APUS_ALIVE, d->written);
}

/* Defers the store of the sample with the number `last`, and advances those before it. */
static APUS_ALWAYS_INLINE void apus_dp_writer_defer(struct apus_dp_writer *w, uint32_t slot,
						    struct apus_dp_key key, struct apus_mono now)
{
	const uint64_t seq = (uint64_t)w->last;
	struct apus_dp_deferred_store *before = &w->deferred[(seq - 1) % APUS_DP_DEFERRED_MAX];

	if (APUS_LIKELY(w->deferred_count))
		before->guess = apus_dp_keytable_prefetch_line(&w->cache.keys, before->hash);
	if (APUS_LIKELY(w->deferred_count == APUS_DP_DEFERRED_MAX)) {
		const uint32_t idx = w->deferred[(seq + 1) % APUS_DP_DEFERRED_MAX].guess;

		if (w->cache.limits.depth != 1 && idx != APUS_DP_NO_KEY) {
			__builtin_prefetch(w->cache.entries + w->cache.instances[idx].oldest);
			__builtin_prefetch(w->cache.entries + w->cache.instances[idx].newest);
		}
		apus_dp_writer_store_one(w, w->last - APUS_DP_DEFERRED_MAX);
	} else {
		w->deferred_count++;
		w->worker->deferring = w;
	}
	w->deferred[seq % APUS_DP_DEFERRED_MAX] = (struct apus_dp_deferred_store){
		key.words, now, key.bytes, key.hash, slot, APUS_DP_NO_KEY};
}

/** Precedes every use of the history in a write. */
static inline void apus_dp_writer_complete_history(struct apus_dp_writer *w)
{
	if (APUS_UNLIKELY(w->deferred_count))
		apus_dp_writer_store_deferred(w);
}

/* Numbers a sample that has been handed over. Returns its slot if the history has to keep it, and
 * else frees the slot and returns APUS_SHM_NO_SLOT. */
static APUS_ALWAYS_INLINE uint32_t apus_dp_writer_number(struct apus_dp_writer *w, uint32_t slot,
							 uint8_t kind)
{
	w->sent = ++w->last;
	if (w->keeps_all_samples || w->behind_count || kind != APUS_ALIVE)
		return slot;
	w->unkept = w->last;
	apus_dp_cache_abandon(&w->cache, slot);
	return APUS_SHM_NO_SLOT;
}

/** See apus_dp_writer_write(). Only what precedes the hand-over delays the sample. So the search for
 *  the instance comes later, unless its result could refuse the write or change the sample. */
static APUS_ALWAYS_INLINE int apus_dp_writer_write_inline(struct apus_dp_writer *w, uint32_t slot,
							  const struct apus_dp_write *change,
							  struct apus_mono now)
{
	struct apus_dp_cache *c = &w->cache;
	const bool has_credit =
		w->last < w->credit_seq && change->payload_bytes <= w->largest_bytes;
	const bool has_details = change->marks || change->to || change->kind || w->has_details;
	/* Datagrams are better packed, so the network holds the samples of apus_write_many(). */
	const bool holds = w->holds || (change->more && w->network_count) ||
			   (has_details && apus_dp_writer_is_suspended(w));
	struct apus_dp_key key = {0};
	struct apus_dp_write copy;
	struct apus_dp_entry *e;
	uint32_t idx = APUS_DP_NO_KEY;

	if (change->key_bytes) {
		key = apus_dp_key_for(&c->keys, change->key, change->key_bytes,
				      change->key_is_padded);
		apus_dp_keytable_prefetch(&c->keys, key.hash);
	}
	if (!change->key_bytes || !has_credit || has_details || holds ||
	    !apus_dp_cache_has_spares(c, w->deferred_count, key.bytes, change->payload_bytes)) {
		if (change->key_bytes)
			apus_dp_writer_complete_history(w);
		idx = apus_dp_writer_find(c, key);
		if (APUS_UNLIKELY(idx == APUS_DP_NO_KEY || !has_credit)) {
			const int rc = apus_dp_writer_prepare(
				w, idx, apus_dp_write_copy(change, &copy), now);

			if (rc < 0)
				return rc;
			idx = (uint32_t)rc;
		}
	}
	e = &c->entries[slot];
	e->seq = w->last + 1;
	e->source = change->source;
	e->payload_bytes = change->payload_bytes;
	e->instance_idx = idx == APUS_DP_NO_KEY ? 0 : idx;
	e->kind = change->kind;
	e->key_only = change->key_only;
	e->marked = e->expires = e->passed_many = e->evaluated = e->unsure = false;
	if (APUS_UNLIKELY(has_details))
		apus_dp_writer_add_details(w, e, change->marks, change->to);
	if (APUS_UNLIKELY(w->expires))
		apus_dp_cache_set_expiry(c, slot, apus_dp_writer_expiry(w, e->source, now));
	apus_counter_add(&w->counters.written, 1);
	if (APUS_UNLIKELY(holds)) {
		apus_dp_writer_hold(w, slot, change->more, now);
		apus_dp_writer_touch(w, idx, change->kind, now);
	} else {
		if (w->has_filters) {
			w->selected_count = w->open_count;
			apus_dp_writer_select_inline(w, slot, e, change->kind, e->seq);
		}
		apus_dp_writer_hand_over(w, slot, e, change, now);
		if (idx == APUS_DP_NO_KEY && change->ends_turn && w->may_defer &&
		    !w->behind_count && c->keys.count > APUS_DP_MANY_KEYS &&
		    key.bytes <= APUS_SHORT_KEY_BYTES) {
			apus_dp_writer_defer(w, apus_dp_writer_number(w, slot, APUS_ALIVE), key,
					     now);
		} else {
			if (idx == APUS_DP_NO_KEY) {
				apus_dp_writer_complete_history(w);
				idx = apus_dp_writer_find(c, key);
				if (APUS_UNLIKELY(idx == APUS_DP_NO_KEY))
					idx = (uint32_t)apus_dp_writer_add_instance(
						w, apus_dp_write_copy(change, &copy), now);
				c->entries[slot].instance_idx = idx;
			}
			if (apus_dp_writer_number(w, slot, change->kind) == slot)
				apus_dp_writer_store(w, slot);
			apus_dp_writer_touch(w, idx, change->kind, now);
		}
		apus_dp_writer_transmit(w, w->last, slot, false, now);
	}
	if (APUS_UNLIKELY(w->has_lease || w->alarm.wanted))
		apus_dp_writer_wrote(w, now);
	return 0;
}

#endif
