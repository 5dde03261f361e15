/* SPDX-License-Identifier: Apache-2.0 */
/* The general path of a write, which checks the limits and grants the credit; see write.h. */
#include "dataplane/writer/write.h"
#include "dataplane/writer/progress.h"
#include "dataplane/writer/replies.h"
#include "dataplane/writer/stored.h"
#include "wire/cdr/program.h"

#include <sys/param.h>

#define NONE APUS_SHM_NO_SLOT

/* A volatile KEEP_ALL history whose length is not declared is also full at this many bytes. A slow
 * reader of large samples would otherwise use up the memory budget of the whole participant. */
#define FLOW_CONTROL_BYTES ((uint64_t)64 << 20)

#define ASK_EVERY 32

static_assert(sizeof(struct apus_dp_marks) <= sizeof(((struct apus_dp_buffer *)0)->user),
	      "inline QoS fits at the start of a buffer");

/* --- making room ----------------------------------------------------------------------------- */

bool apus_dp_writer_holds_too_many_bytes(const struct apus_dp_writer *w)
{
	const struct apus_dp_cache *c = &w->cache;

	return c->limits.grows & APUS_GROWS_SAMPLES && !c->limits.depth &&
	       !w->config.transient_local && !apus_dp_writes_replies(w) && c->count &&
	       w->cache.end_bytes - c->entries[c->head].offset_bytes >= FLOW_CONTROL_BYTES;
}

static bool has_room(const struct apus_dp_writer *w, uint32_t instance_idx)
{
	const struct apus_dp_cache *c = &w->cache;
	const uint32_t count = c->instances[instance_idx].count;
	const apus_seq unacknowledged = w->seq.last - w->seq.min_acked;

	if (c->limits.depth)
		return count >= c->limits.depth || c->count < c->limits.max_samples;
	if (count >= c->limits.max_samples_per_instance || c->count >= c->limits.max_samples ||
	    apus_dp_writer_holds_too_many_bytes(w))
		return false;
	/* A sample that is only in a log counts against the limits until it is acknowledged. */
	return APUS_LIKELY(unacknowledged < c->limits.max_samples &&
			   unacknowledged < c->limits.max_samples_per_instance) ||
	       w->seq.min_acked >= w->seq.unkept || w->readers.demoted_count ||
	       w->readers.may_drop || w->expires;
}

/* KEEP_LAST replaces a sample by way of a spare slot, which a new instance must leave. */
static bool has_spare_slot(struct apus_dp_cache *c, uint32_t payload_bytes)
{
	uint32_t slot;

	if (!c->limits.depth || !c->keys.count || c->pool.fixed_bytes)
		return true;
	slot = apus_dp_cache_acquire(c, payload_bytes + !payload_bytes);
	if (slot != NONE)
		apus_dp_cache_abandon(c, slot);
	return slot != NONE;
}

static int add_instance(struct apus_dp_writer *w, const struct apus_dp_write *change,
			struct apus_mono now)
{
	struct apus_dp_cache *c = &w->cache;
	int idx = apus_dp_cache_add_instance(c, change->key, change->key_bytes,
					     apus_dp_writer_evictable(w));

	if (idx < 0 && w->readers.shm_count) {
		apus_dp_writer_look_at_shm(w, now);
		idx = apus_dp_cache_add_instance(c, change->key, change->key_bytes,
						 apus_dp_writer_evictable(w));
	}
	while (idx < 0 && apus_dp_writer_give_up_instance(w))
		idx = apus_dp_cache_add_instance(c, change->key, change->key_bytes,
						 apus_dp_writer_evictable(w));
	if (idx < 0)
		return idx;
	apus_dp_writer_hash_key(&c->instances[idx], change);
	return idx;
}

/* How many samples a subflow sends before it asks for an acknowledgement. No write of a KEEP_LAST writer
 * depends on one if all its samples fit, and no instance or end of a set is to be forgotten. */
static uint32_t ask_every(const struct apus_dp_writer *w)
{
	const struct apus_dp_cache_limits *l = &w->cache.limits;
	const uint64_t instances = l->key_bytes_max ? l->max_instances : 1;
	const bool fits = l->grows & APUS_GROWS_SAMPLES || l->depth * instances <= l->max_samples;

	if (apus_dp_writes_replies(w))
		return (l->max_samples_per_instance + 3) / 4;
	if (!l->depth)
		return (apus_dp_cache_capacity(&w->cache) + 3) / 4;
	return fits && !w->has_unregistered && !w->config.publisher ? UINT32_MAX : ASK_EVERY;
}

/* The instance `idx` is about to have a sample again, so it stays. */
static bool evict_others(struct apus_dp_cache *c, uint32_t idx, apus_seq acked)
{
	const bool was_unregistered = c->instances[idx].unregistered;
	uint32_t count;

	c->instances[idx].unregistered = false;
	count = apus_dp_cache_evict(c, acked);
	if (was_unregistered)
		apus_dp_cache_unregister(c, idx);
	return count;
}

static bool make_room(struct apus_dp_writer *w, uint32_t idx, struct apus_mono now)
{
	apus_dp_writer_purge(w, now);
	if (!has_room(w, idx)) {
		apus_dp_progress_serve_others(w, now);
		apus_dp_writer_serve(w, now);
	}
	if (!has_room(w, idx) && w->readers.shm_count)
		apus_dp_writer_look_at_shm(w, now);
	while (!has_room(w, idx))
		if (!evict_others(&w->cache, idx, apus_dp_writer_evictable(w)) &&
		    !apus_dp_writer_shed_stored(w, idx) && !apus_dp_writer_give_up(w, idx))
			return false;
	return true;
}

/* How many writes are sure to find room, this one included, even if nothing is acknowledged. */
static int64_t count_room(const struct apus_dp_writer *w)
{
	const struct apus_dp_cache_limits *l = &w->cache.limits;
	const int64_t limit = apus_seq_min(l->max_samples, l->max_samples_per_instance);

	/* Without a declared length, the bytes of large samples count. */
	if ((apus_dp_writer_has_large(w) && !l->depth && l->grows & APUS_GROWS_SAMPLES) ||
	    apus_dp_writes_replies(w))
		return 0;
	if (!l->depth && w->expires) /* see has_room() */
		return limit - w->cache.count;
	if (!l->depth)
		return limit - apus_seq_max(w->cache.count, w->seq.last - w->seq.min_acked);
	return ((uint64_t)l->depth + w->config.is_stored) * l->max_instances <= l->max_samples
		       ? INT32_MAX
		       : l->max_samples - w->cache.count;
}

static int find_share(struct apus_dp_writer *w, const struct apus_dp_marks *marks,
		      struct apus_mono now)
{
	const int share = apus_dp_replies_prepare(w, marks, now);

	if (share != APUS_EAGAIN)
		return share;
	apus_dp_writer_purge(w, now);
	apus_dp_writer_serve(w, now);
	apus_dp_writer_look_at_shm(w, now);
	apus_dp_replies_sweep(w, now);
	return apus_dp_replies_prepare(w, marks, now);
}

/* Closes the journal if it must, adds the instance, makes room in the history, and counts the room for the next
 * writes. Returns the index of the instance, or the error of the write. */
static int prepare(struct apus_dp_writer *w, uint32_t instance_idx,
		   const struct apus_dp_write *change, struct apus_mono now)
{
	int idx = (int)instance_idx;

	/* A sample that replaces another needs no room, whatever the journal has. */
	if (w->share.note_count && instance_idx != APUS_DP_NO_KEY &&
	    change->payload_bytes <= w->credit.largest_bytes &&
	    apus_dp_cache_would_replace(&w->cache, instance_idx) && !apus_dp_writes_replies(w))
		return idx;
	if (w->share.note_count) {
		apus_dp_writer_close_journal(w, now);
		idx = (int)(instance_idx = apus_dp_cache_find_instance(&w->cache, change->key,
								       change->key_bytes));
	}
	if (apus_dp_writes_replies(w))
		idx = find_share(w, change->marks, now);
	else if (instance_idx == APUS_DP_NO_KEY)
		idx = has_spare_slot(&w->cache, change->payload_bytes)
			      ? add_instance(w, change, now)
			      : APUS_ENOMEM;
	if (idx < 0 && idx != APUS_EAGAIN) {
		apus_counter_add(&w->counters.refused_instances, !change->is_retry);
		if (w->cache.listed_count)
			apus_dp_writer_ask_now(w, now);
		return idx;
	}
	if (idx < 0 || !(apus_dp_writes_replies(w) || has_room(w, (uint32_t)idx) ||
			 make_room(w, (uint32_t)idx, now))) {
		apus_counter_add(&w->counters.refused_full, !change->is_retry);
		apus_dp_writer_ask_now(w, now);
		if (w->routes.network_count)
			apus_dp_pack_blocked(w->worker);
		return APUS_EAGAIN;
	}
	w->credit.largest_bytes = MAX(w->credit.largest_bytes, change->payload_bytes);
	w->credit.room_seq = w->seq.last + count_room(w);
	w->flow.ask_every = ask_every(w);
	return idx;
}

/* Returns the instance of a change that has room, or the error of the write. */
static int admit(struct apus_dp_writer *w, const struct apus_dp_write *change, struct apus_mono now)
{
	const struct apus_dp_cache *c = &w->cache;
	const uint32_t idx = apus_dp_cache_find_instance(c, change->key, change->key_bytes);

	if (w->seq.last >= w->credit.room_seq || change->payload_bytes > w->credit.largest_bytes)
		return prepare(w, idx, change, now);
	if (idx != APUS_DP_NO_KEY)
		return (int)idx;
	return apus_dp_cache_has_spares(c, w->share.note_count, change->key_bytes,
					change->payload_bytes)
		       ? add_instance(w, change, now)
		       : prepare(w, idx, change, now);
}

/* The next sample is probably like this one. A large one would try the ordinary path in vain. */
static void grant_credit(struct apus_dp_writer *w, const struct apus_dp_write *change)
{
	struct apus_dp_write_credit *credit = &w->credit;
	const uint32_t bytes = MAX(change->payload_bytes, w->plan.fixed.payload_bytes);

	credit->most_bytes = MIN(credit->largest_bytes, credit->small_bytes);
	if (!change->key_only)
		credit->usual_bytes = bytes;
	credit->seq = credit->usual_bytes >= APUS_WIRE_ENCAP_BYTES &&
				      credit->usual_bytes <= credit->most_bytes &&
				      !(w->plan.steps & APUS_DP_WRITE_HOLD)
			      ? credit->room_seq
			      : 0;
}

/* --- writing --------------------------------------------------------------------------------- */

void apus_dp_writer_add_details(struct apus_dp_writer *w, struct apus_dp_entry *e,
				const struct apus_dp_marks *marks, const struct apus_prefix *to)
{
	struct apus_dp_marks numbered;

	if (apus_guid_is_stream(&w->config.stream)) {
		numbered = apus_dp_marks_original(&w->config.stream, ++w->number, APUS_FEED_NEXT);
		marks = &numbered;
	}
	if (marks || w->config.publisher) {
		struct apus_dp_marks all = marks ? *marks : (struct apus_dp_marks){0};

		apus_dp_writer_mark(w, e->seq, &all);
		e->marked = apus_dp_marks_any(&all);
		if (e->marked)
			memcpy(apus_dp_buffer_of(e->payload)->user, &all, sizeof(all));
	}
	if (to)
		memcpy(apus_dp_buffer_of(e->payload)->user, to, sizeof(*to));
	if (w->has_unregistered)
		w->cache.instances[e->instance_idx].unregistered = false;
	if (w->config.is_stored)
		apus_dp_writer_note_stored(w, e);
	if (e->kind & APUS_UNREGISTER) {
		apus_dp_cache_unregister(&w->cache, e->instance_idx);
		if (!w->has_unregistered) {
			w->has_unregistered = true;
			w->flow.ask_every = ask_every(w);
			apus_dp_writer_replan(w);
		}
	}
}

int apus_dp_writer_write(struct apus_dp_writer *w, uint32_t slot,
			 const struct apus_dp_write *change, struct apus_mono now)
{
	/* Such a change must find its instance complete, and only a held one can be extra (stored.h). */
	const bool may_be_extra = APUS_UNLIKELY(change->kind == APUS_UNREGISTER) &&
				  w->config.is_stored && w->cache.limits.depth;
	struct apus_dp_entry *e;
	uint32_t steps;
	int idx;

	if (may_be_extra)
		apus_dp_writer_close_journal(w, now);
	idx = admit(w, change, now);
	e = &w->cache.entries[slot];
	steps = w->plan.steps | (may_be_extra ? APUS_DP_WRITE_HOLD : 0);
	apus_invariant(apus_dp_writer_has_fresh_plan(w));
	if (idx < 0)
		return idx;
	e->payload_bytes = change->payload_bytes;
	e->instance_idx = (uint32_t)idx;
	apus_dp_writer_describe(w, slot, e, steps, change, now);
	grant_credit(w, change);
	if (steps & APUS_DP_WRITE_HOLD) {
		apus_dp_writer_hold(w, slot, now);
		apus_dp_writer_touch(w, (uint32_t)idx, change->kind, now);
	} else if (apus_dp_writer_publish_change(w, slot, e, steps, change, now)) {
		apus_dp_journal_pace(w, change->mode, now);
	}
	if (steps & APUS_DP_WRITE_STATUS)
		apus_dp_writer_wrote(w, now);
	return 0;
}

/* --- for the ordinary path ------------------------------------------------------------------- */

int apus_dp_writer_interpret(const struct apus_dp_writer *w, const void *sample, uint8_t *payload,
			     uint32_t room_bytes)
{
	return apus_wire_encode_checked(w->config.type, sample, w->config.representation, false,
					payload, room_bytes);
}

bool apus_dp_writer_place_any(struct apus_dp_writer *w, const void *sample, struct apus_dp_entry *e)
{
	const struct apus_dp_writer_config *c = &w->config;
	uint8_t key[APUS_WIRE_KEY_BYTES_MAX];
	int bytes = -1;

	if (c->key_path)
		bytes = apus_wire_key_path_padded(c->key_path, c->key_plan, e->payload,
						  e->payload_bytes, key);
	else if (c->key_plan && sample)
		bytes = apus_wire_key_from_sample(c->key_plan, sample, key, sizeof(key));
	else if (c->key_plan)
		bytes = apus_wire_key_extract(c->key_plan, e->payload, e->payload_bytes, false, key,
					      sizeof(key));
	return bytes > 0 && apus_dp_writer_place(w, w->plan.steps, e,
						 apus_dp_key_for(&w->cache.keys, key,
								 (uint32_t)bytes, c->key_path));
}

APUS_NOINLINE bool apus_dp_writer_try_append(struct apus_dp_writer *w, const void *sample,
					     uint32_t slot, struct apus_wall source,
					     enum apus_dp_write_mode mode, struct apus_mono now)
{
	return apus_dp_writer_append(w, sample, slot, source, mode, now);
}
