/* SPDX-License-Identifier: Apache-2.0 */
/* The steps of a write that few samples need, and the samples that wait for a batch; see write.h. */
#include "dataplane/writer/write.h"
#include "dataplane/writer/replies.h"
#include "dataplane/writer/stored.h"
#include "wire/cdr/key_hash.h"

#define NONE APUS_SHM_NO_SLOT

/* A volatile KEEP_ALL history whose length is not declared is also full at this many bytes. A slow
 * reader of large samples would otherwise use up the memory budget of the whole participant. */
#define FLOW_CONTROL_BYTES ((uint64_t)64 << 20)

#define ASK_EVERY 32

_Static_assert(sizeof(struct apus_dp_marks) <= sizeof(((struct apus_dp_buffer *)0)->user),
	       "inline QoS fits at the start of a buffer");

/* --- acknowledgements and timers ------------------------------------------------------------- */

void apus_dp_writer_await_acks(struct apus_dp_writer *w, struct apus_mono now)
{
	apus_dp_writer_settle(w);
	w->awaits_acks = w->min_acked < w->sent;
	if (!w->awaits_acks)
		return;
	if (w->shm_count)
		apus_dp_writer_watch_cursors(w, now);
	if (w->waiting.state_count || apus_dp_writer_needs_upkeep(w))
		apus_dp_stream_remind_soon(&w->waiting.stream, now);
}

/* --- readers that are behind ----------------------------------------------------------------- */

/* A batch is the work of the call that releases it, however long it is. */
static void catch_up(struct apus_dp_writer *w, struct apus_dp_writer_state *s, apus_seq from,
		     struct apus_mono now)
{
	while (apus_dp_writer_catch_up(w, s, now) && s->cursor >= from)
		continue;
	w->awaits_acks = false;
}

void apus_dp_writer_to_behind(struct apus_dp_writer *w, apus_seq from, struct apus_mono now)
{
	for (uint32_t i = 0; i < w->selected_count; i++)
		if (w->selected[i]->state->behind)
			catch_up(w, w->selected[i]->state, from, now);
	for (struct apus_dp_log *log = w->logs; log; log = log->next)
		for (; log->left_out; log->left_out &= log->left_out - 1)
			if (apus_dp_log_end(log, log->left_out)->state->behind)
				catch_up(w, apus_dp_log_end(log, log->left_out)->state, from, now);
	apus_dp_writer_flush_logs(w);
}

/* --- the network ----------------------------------------------------------------------------- */

/* A batch is complete, so it leaves when the worker lock is released. A single write may be packed. */
void apus_dp_writer_to_network(struct apus_dp_writer *w, apus_seq from, uint32_t first,
			       bool is_batch, struct apus_mono now)
{
	struct apus_dp_out *out = &w->worker->out;
	bool has_begun = false;

	if (is_batch) {
		out->is_urgent = true;
		out->is_packing = w->worker->config.coalesces;
	}
	for (uint32_t i = 0; i < w->selected_count; i++) {
		if (w->selected[i]->kind != APUS_DP_TO_NETWORK)
			continue;
		if (!is_batch && !has_begun)
			apus_dp_pack_begin(w->worker, now);
		has_begun = !is_batch;
		apus_dp_writer_send(w, w->selected[i], from, first, now);
	}
	if (APUS_UNLIKELY(w->reach.flood == APUS_DP_FLOOD_EXPOSED))
		apus_dp_writer_follow_group(w, now);
	if (has_begun)
		apus_dp_pack_end(w->worker, now);
	else if (out->has_external)
		apus_dp_out_flush(out);
	if (w->filtering.has_gaps)
		apus_dp_wheel_arm_by(&w->worker->wheel, &w->gap_timer,
				     apus_mono_add(now, APUS_DP_GAP_FLUSH_NS));
}

/* --- held samples ---------------------------------------------------------------------------- */

/* A reader that was matched while samples were held must not get those. */
static void leave_out_newcomers(struct apus_dp_writer *w, apus_seq from)
{
	for (struct apus_dp_log *log = w->logs; log; log = log->next)
		for (uint64_t rest = log->joined_after >= from ? log->matched : 0; rest;
		     rest &= rest - 1) {
			if (apus_dp_log_end(log, rest)->state->cursor < from)
				continue;
			apus_dp_writer_fall_behind(w, apus_dp_log_end(log, rest)->state, from);
			log->left_out |= rest & -rest;
		}
}

void apus_dp_writer_serve(struct apus_dp_writer *w, struct apus_mono now)
{
	const apus_seq from = w->sent + 1;
	const uint32_t first = apus_dp_cache_find_from(&w->cache, from);
	uint32_t next = first;

	w->holds = w->config.batch_bytes != 0;
	if (w->sent == w->last)
		return;
	apus_counter_add(&w->counters.batches, from != w->last);
	w->held_bytes = 0;
	w->selected_count = w->open_count;
	leave_out_newcomers(w, from);
	for (apus_seq seq = from; seq <= w->last && (w->has_filters || w->logs); seq++) {
		/* A number without a sample is the end of a set. */
		const uint32_t slot =
			next != NONE && w->cache.entries[next].seq == seq ? next : NONE;

		if (w->has_filters && slot == NONE)
			apus_dp_writer_select_all(w, slot, from);
		else if (w->has_filters)
			apus_dp_writer_select_inline(w, slot, &w->cache.entries[slot],
						     w->cache.entries[slot].kind, from);
		for (struct apus_dp_log *log = w->logs; log; log = log->next)
			apus_dp_writer_offer_log(w, log, slot, seq,
						 apus_dp_log_take_selection(log));
		next = slot != NONE ? apus_dp_cache_next(&w->cache, slot) : next;
	}
	for (uint32_t i = 0; i < w->selected_count; i++)
		if (w->selected[i]->kind == APUS_DP_TO_LOCAL)
			apus_dp_writer_fall_behind(w, w->selected[i]->state, from);
	w->sent = w->last;
	apus_dp_writer_flush_logs(w);
	apus_dp_writer_transmit(w, from, first, true, now);
}

void apus_dp_writer_release(struct apus_dp_writer *writer, struct apus_mono now)
{
	writer->worker->out.is_urgent |= writer->network_count != 0;
	if (!apus_dp_writer_is_suspended(writer))
		apus_dp_writer_serve(writer, now);
}

void apus_dp_writer_many_done(struct apus_dp_writer *writer, struct apus_mono now)
{
	if (writer->config.batch_bytes == 0)
		apus_dp_writer_release(writer, now);
	apus_dp_writer_flush_logs(writer);
}

void apus_dp_writer_batch_fn(struct apus_dp_timer *timer, struct apus_mono now)
{
	struct apus_dp_writer *w = APUS_CONTAINER_OF(timer, struct apus_dp_writer, batch_timer);

	if (!apus_dp_writer_is_suspended(w))
		apus_dp_writer_serve(w, now);
}

void apus_dp_writer_hold(struct apus_dp_writer *w, uint32_t slot, bool more, struct apus_mono now)
{
	const struct apus_dp_cache *c = &w->cache;
	const uint32_t idx = c->entries[slot].instance_idx;
	const bool batches = w->config.batch_bytes != 0;

	/* KEEP_LAST must not replace a sample that is held. */
	if (apus_dp_cache_would_replace(c, idx) &&
	    c->entries[c->instances[idx].oldest].seq > w->sent)
		apus_dp_writer_serve(w, now);
	apus_dp_writer_store(w, slot);
	w->last++;
	w->holds = true;
	w->held_bytes += c->entries[slot].payload_bytes;
	if (apus_dp_writer_is_suspended(w))
		return;
	if (batches ? w->held_bytes >= w->config.batch_bytes : !more) {
		apus_dp_writer_serve(w, now);
	} else if (batches && w->sent + 1 == w->last) {
		apus_dp_wheel_arm(&w->worker->wheel, &w->batch_timer,
				  apus_mono_add(now, w->config.batch_delay_ns));
	}
}

/* --- making room ----------------------------------------------------------------------------- */

bool apus_dp_writer_holds_too_many_bytes(const struct apus_dp_writer *w)
{
	const struct apus_dp_cache *c = &w->cache;

	return c->limits.grows & APUS_GROWS_SAMPLES && !c->limits.depth &&
	       !w->config.transient_local && !apus_dp_writes_replies(w) && c->count &&
	       w->written_bytes - c->entries[c->head].offset_bytes >= FLOW_CONTROL_BYTES;
}

static bool has_room(const struct apus_dp_writer *w, uint32_t instance_idx)
{
	const struct apus_dp_cache *c = &w->cache;
	const uint32_t count = c->instances[instance_idx].count;
	const apus_seq unacknowledged = w->last - w->min_acked;

	if (c->limits.depth)
		return count >= c->limits.depth || c->count < c->limits.max_samples;
	if (count >= c->limits.max_samples_per_instance || c->count >= c->limits.max_samples ||
	    apus_dp_writer_holds_too_many_bytes(w))
		return false;
	/* A sample that is only in a log counts against the limits until it is acknowledged. */
	return APUS_LIKELY(unacknowledged < c->limits.max_samples &&
			   unacknowledged < c->limits.max_samples_per_instance) ||
	       w->min_acked >= w->unkept || w->demoted_count || w->may_drop || w->expires;
}

/* KEEP_LAST replaces a sample by way of a spare slot, which new instances must leave. The others are for
 * apus_dp_cache_replace(), apus_dp_cache_has_spares() and deferred stores. Returns false if there is none. */
static bool leave_spares(struct apus_dp_writer *w, uint32_t payload_bytes)
{
	struct apus_dp_cache *c = &w->cache;
	uint32_t spares[3 + APUS_DP_DEFERRED_MAX], count = 0;
	const uint32_t wanted =
		c->keys.count < APUS_DP_MANY_KEYS || w->has_large ? 1 : APUS_ARRAY_LENGTH(spares);

	if (!c->limits.depth || !c->keys.count || c->pool.fixed_bytes)
		return true;
	while (count < wanted &&
	       (spares[count] = apus_dp_cache_acquire(c, payload_bytes + !payload_bytes)) != NONE)
		count++;
	for (uint32_t i = count; i > 0; i--)
		apus_dp_cache_abandon(c, spares[i - 1]);
	return count > 0;
}

int apus_dp_writer_add_instance(struct apus_dp_writer *w, const struct apus_dp_write *change,
				struct apus_mono now)
{
	struct apus_dp_cache *c = &w->cache;
	struct apus_dp_cache_instance *inst;
	int idx = apus_dp_cache_add_instance(c, change->key, change->key_bytes, w->min_acked);

	if (idx < 0 && w->shm_count) {
		apus_dp_writer_look_at_shm(w, now);
		idx = apus_dp_cache_add_instance(c, change->key, change->key_bytes, w->min_acked);
	}
	while (idx < 0 && apus_dp_writer_give_up_instance(w))
		idx = apus_dp_cache_add_instance(c, change->key, change->key_bytes, w->min_acked);
	if (idx < 0)
		return idx;
	if (c->keys.count > APUS_DP_MANY_KEYS)
		(void)leave_spares(w, change->payload_bytes);
	inst = &c->instances[idx];
	inst->has_key_hash = change->key_bytes && (change->key_hash || change->plan);
	if (inst->has_key_hash && change->key_hash)
		memcpy(inst->key_hash, change->key_hash, sizeof(inst->key_hash));
	else if (inst->has_key_hash)
		apus_wire_key_hash(change->plan, change->key, change->key_bytes, inst->key_hash);
	return idx;
}

/* How many samples a stream sends before it asks for an acknowledgement. No write of a KEEP_LAST writer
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
	if (!has_room(w, idx))
		apus_dp_writer_serve(w, now);
	if (!has_room(w, idx) && w->shm_count)
		apus_dp_writer_look_at_shm(w, now);
	while (!has_room(w, idx))
		if (!evict_others(&w->cache, idx, w->min_acked) &&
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
	if ((w->has_large && !l->depth && l->grows & APUS_GROWS_SAMPLES) ||
	    apus_dp_writes_replies(w))
		return 0;
	if (!l->depth)
		return limit - apus_seq_max(w->cache.count, w->last - w->min_acked);
	return (uint64_t)l->depth * l->max_instances <= l->max_samples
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

int apus_dp_writer_prepare(struct apus_dp_writer *w, uint32_t instance_idx,
			   const struct apus_dp_write *change, struct apus_mono now)
{
	int idx = (int)instance_idx;

	if (apus_dp_writes_replies(w))
		idx = find_share(w, change->marks, now);
	else if (instance_idx == APUS_DP_NO_KEY)
		idx = leave_spares(w, change->payload_bytes)
			      ? apus_dp_writer_add_instance(w, change, now)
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
		if (w->network_count)
			w->worker->pack.returned.ns = INT64_MAX;
		return APUS_EAGAIN;
	}
	if (change->payload_bytes > w->largest_bytes)
		w->largest_bytes = change->payload_bytes;
	w->has_large = w->largest_bytes > w->worker->config.fragment_bytes;
	w->ask_every = ask_every(w);
	w->credit_seq = w->last + count_room(w);
	return idx;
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
	w->cache.instances[e->instance_idx].unregistered = false;
	if (w->config.is_stored)
		apus_dp_writer_note_stored(w, e);
	if (e->kind & APUS_UNREGISTER) {
		apus_dp_cache_unregister(&w->cache, e->instance_idx);
		w->has_unregistered = w->has_details = true;
		w->ask_every = ask_every(w);
	}
}

uint32_t apus_dp_writer_place_deferred(struct apus_dp_writer *w,
				       const struct apus_dp_deferred_store *d)
{
	uint8_t key[APUS_SHORT_KEY_BYTES];
	const struct apus_dp_write change = {
		.key = key,
		.key_bytes = d->key_bytes,
		.plan = w->config.plan,
		.payload_bytes = d->slot == NONE ? 0 : w->cache.entries[d->slot].payload_bytes};
	uint32_t idx;

	if (d->key_bytes > sizeof(key))
		__builtin_unreachable(); /* only short keys are deferred */
	apus_key_of_words(d->words, key);
	idx = apus_dp_keytable_search(&w->cache.keys,
				      (struct apus_dp_key){d->words, key, d->key_bytes, d->hash});
	if (idx != APUS_DP_NO_KEY)
		return idx;
	return (uint32_t)apus_dp_writer_add_instance(w, &change, d->written);
}

void apus_dp_writer_store_deferred(struct apus_dp_writer *writer)
{
	for (; writer->deferred_count; writer->deferred_count--)
		apus_dp_writer_store_one(writer, writer->last + 1 - writer->deferred_count);
	writer->worker->deferring = NULL;
}

int apus_dp_writer_write(struct apus_dp_writer *w, uint32_t slot,
			 const struct apus_dp_write *change, struct apus_mono now)
{
	return apus_dp_writer_write_inline(w, slot, change, now);
}
