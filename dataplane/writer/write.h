/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The path of every sample out of a writer. It is in a header so that apus_write() can have a copy in
 * which its constants fold away. apus_dp_writer_write() is the copy for all other callers. The steps
 * that few samples need are in write.c.
 */
#ifndef APUS_DATAPLANE_WRITER_WRITE_H
#define APUS_DATAPLANE_WRITER_WRITE_H

#include "dataplane/writer/log.h"
#include "dataplane/writer/run.h"
#include "dataplane/writer/select.h"

/** Does what a write needs first: adds the instance, makes room in the history, and grants credit for
 *  the next writes. Returns the index of the instance, or the error of the write. */
int apus_dp_writer_prepare(struct apus_dp_writer *w, uint32_t instance_idx,
			   const struct apus_dp_write *change, struct apus_mono now);
/** Returns the index of a new instance, or the error of the write. */
int apus_dp_writer_add_instance(struct apus_dp_writer *w, const struct apus_dp_write *change,
				struct apus_mono now);
/** Adds inline QoS, the addressee and an unregistration to an entry. */
void apus_dp_writer_add_details(struct apus_dp_writer *w, struct apus_dp_entry *e,
				const struct apus_dp_marks *marks, const struct apus_prefix *to);
/** Stores a sample to be transmitted with others, and transmits them if their time has come. */
void apus_dp_writer_hold(struct apus_dp_writer *w, uint32_t slot, bool more, struct apus_mono now);

static inline bool apus_dp_writer_is_suspended(const struct apus_dp_writer *w)
{
	return w->config.publisher && w->config.publisher->suspended;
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
	for (uint32_t i = 0; i < w->locals.count; i++)
		apus_dp_writer_offer(w, w->locals.at[i], slot, now);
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
	return key.bytes ? apus_dp_keytable_search(&c->keys, key) : c->keys.count - 1;
}

static APUS_ALWAYS_INLINE bool apus_dp_writer_has_credit(const struct apus_dp_writer *w,
							 const struct apus_dp_write *change)
{
	return w->last < w->credit_seq && change->payload_bytes <= w->largest_bytes;
}

static APUS_ALWAYS_INLINE bool apus_dp_writer_holds(const struct apus_dp_writer *w)
{
	return w->holds || (w->has_details && apus_dp_writer_is_suspended(w));
}

/** True if the search for a change's instance can wait, because its result can neither refuse the write nor
 *  change the sample. */
static APUS_ALWAYS_INLINE bool apus_dp_writer_may_postpone(const struct apus_dp_writer *w,
							   const struct apus_dp_write *change,
							   uint32_t key_bytes)
{
	return apus_dp_writer_has_credit(w, change) && !change->kind && !w->needs_instance &&
	       !apus_dp_writer_holds(w) &&
	       apus_dp_cache_has_spares(&w->cache, w->run.count, key_bytes, change->payload_bytes);
}

/** Numbers a sample of a volatile writer that all readers have, and that therefore needs no run. */
static APUS_ALWAYS_INLINE void
apus_dp_writer_pass_unkept(struct apus_dp_writer *w, uint32_t instance_idx, struct apus_mono now)
{
	apus_invariant(!w->run.count);
	w->unkept = w->sent = w->handed = ++w->last;
	if (APUS_UNLIKELY(w->has_status))
		apus_dp_writer_touch(w, instance_idx, APUS_ALIVE, now);
	if (!w->awaits_acks || !w->owing_count)
		apus_dp_writer_await_acks(w, now);
}

/* Numbers a sample that has been handed over, and adds it to the open run. */
static APUS_ALWAYS_INLINE void apus_dp_writer_add_to_run(struct apus_dp_writer *w, uint32_t slot,
							 const struct apus_dp_write *change,
							 struct apus_mono now)
{
	const uint32_t count = w->run.count;

	w->handed = ++w->last;
	w->run.slots[count] = slot;
	if (w->has_status)
		w->run.times[count] = now;
	w->run.count = count + 1;
	w->run.bytes += change->payload_bytes;
	apus_dp_writer_pace(w, change, now);
}

/** See apus_dp_writer_write(). Only what precedes the hand-over delays the sample. */
static APUS_ALWAYS_INLINE int apus_dp_writer_write_inline(struct apus_dp_writer *w, uint32_t slot,
							  const struct apus_dp_write *change,
							  struct apus_mono now)
{
	struct apus_dp_cache *c = &w->cache;
	const bool has_details = change->marks || change->to || change->kind || w->has_details;
	const bool holds = !change->is_key_postponed && apus_dp_writer_holds(w);
	struct apus_dp_key key = {0};
	struct apus_dp_write copy;
	struct apus_dp_entry *e;
	uint32_t idx = APUS_DP_NO_KEY;

	if (!change->is_key_postponed && change->key_bytes) {
		key = apus_dp_key_for(&c->keys, change->key, change->key_bytes,
				      change->key_is_padded);
		apus_dp_keytable_prefetch(&c->keys, key.hash);
	}
	if (!change->is_key_postponed &&
	    (!key.bytes || !apus_dp_writer_may_postpone(w, change, key.bytes))) {
		idx = apus_dp_writer_find(c, key);
		if (APUS_UNLIKELY(idx == APUS_DP_NO_KEY || !apus_dp_writer_has_credit(w, change))) {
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
	e->instance_idx = idx;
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
			w->locals.count = w->locals.open_count;
			apus_dp_writer_select_inline(w, slot, e, change->kind);
		}
		apus_dp_writer_hand_over(w, slot, e, change, now);
		if (!change->is_key_postponed && idx == APUS_DP_NO_KEY) {
			idx = apus_dp_writer_find(c, key);
			e->instance_idx =
				idx != APUS_DP_NO_KEY
					? idx
					: (uint32_t)apus_dp_writer_add_instance(
						  w, apus_dp_write_copy(change, &copy), now);
		}
		if (w->keeps_all_samples || w->behind_count || change->kind != APUS_ALIVE) {
			apus_dp_writer_add_to_run(w, slot, change, now);
		} else {
			apus_dp_cache_abandon(c, slot);
			apus_dp_writer_pass_unkept(w, e->instance_idx, now);
		}
	}
	if (APUS_UNLIKELY(w->has_lease || w->alarm.wanted))
		apus_dp_writer_wrote(w, now);
	return 0;
}

#endif
