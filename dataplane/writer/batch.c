/* SPDX-License-Identifier: Apache-2.0 */
/* The closing of a writer's batch; see batch.h. */
#include "dataplane/writer/batch.h"

#include "dataplane/writer/log.h"
#include "wire/cdr/key_hash.h"

#include <sys/param.h>

#define NONE APUS_SHM_NO_SLOT

/* --- readers --------------------------------------------------------------------------------- */

void apus_dp_writer_await_acks(struct apus_dp_writer *w, struct apus_mono now)
{
	apus_dp_writer_settle(w);
	w->flow.awaits_acks = w->seq.min_acked < w->seq.sent;
	if (!w->flow.awaits_acks)
		return;
	if (w->readers.shm_count)
		apus_dp_writer_watch_cursors(w, now);
	if (w->waiting.state_count || apus_dp_writer_needs_upkeep(w))
		apus_dp_subflow_remind_soon(&w->waiting.subflow, now);
}

/* Held samples are the work of the call that releases them, however many they are. */
void apus_dp_writer_to_behind(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			      apus_seq from, struct apus_mono now)
{
	if (!s->host.behind)
		return;
	while (apus_dp_writer_catch_up(w, s, now) && s->cursor >= from)
		continue;
	w->flow.awaits_acks = false;
}

static APUS_NOINLINE void to_selected_behind(struct apus_dp_writer *w, apus_seq from,
					     struct apus_mono now)
{
	for (uint32_t i = 0; i < w->routes.locals.count; i++)
		apus_dp_writer_to_behind(w, w->routes.locals.at[i]->state, from, now);
	for (struct apus_dp_log *log = w->routes.logs; log; log = log->next)
		for (; log->left_out; log->left_out &= log->left_out - 1)
			apus_dp_writer_to_behind(w, apus_dp_log_end(log, log->left_out)->state,
						 from, now);
	apus_dp_writer_flush_logs(w);
}

APUS_ALWAYS_INLINE void apus_dp_writer_transmit(struct apus_dp_writer *w, const uint32_t *slots,
						struct apus_mono now)
{
	struct apus_dp_out *out = &w->worker->out;
	const apus_seq from = w->seq.sent + 1;
	const uint64_t all = UINT64_MAX >> (APUS_DP_BATCH_PLACES - (w->seq.handed - w->seq.sent));

	w->seq.sent = w->seq.handed;
	for (uint32_t i = 0; i < w->routes.subflows.count; i++) {
		struct apus_dp_destination *d = w->routes.subflows.at[i];
		struct apus_dp_span span = {slots, from, w->seq.sent + 1,
					    i < w->routes.subflows.open_count ? all : d->wanted};

		d->wanted = 0;
		out->is_packing |= w->worker->pack.is_holding;
		apus_dp_writer_send(w, d, &span, now);
	}
	w->routes.subflows.count = w->routes.subflows.open_count;
	if (APUS_UNLIKELY(out->has_external))
		apus_dp_out_flush(out);
}

APUS_ALWAYS_INLINE void apus_dp_writer_finish_batch(struct apus_dp_writer *w, apus_seq from,
						    bool had_subflows, struct apus_mono now)
{
	if (APUS_INVARIANTS)
		apus_dp_cache_check(&w->cache);
	if (APUS_UNLIKELY(w->readers.behind_count))
		to_selected_behind(w, from, now);
	if (had_subflows && APUS_UNLIKELY(w->reach.flood == APUS_DP_FLOOD_EXPOSED))
		apus_dp_writer_follow_group(w, now);
	if (w->filtering.has_gaps)
		apus_dp_wheel_arm_by(&w->worker->wheel, &w->timers.gap,
				     apus_mono_add(now, APUS_DP_GAP_FLUSH_NS));
	if (!w->flow.awaits_acks || !w->readers.owing_count)
		apus_dp_writer_await_acks(w, now);
}

/* --- the history ----------------------------------------------------------------------------- */

static bool has_key(const struct apus_dp_cache *c, uint32_t idx,
		    const struct apus_dp_short_key *key)
{
	return apus_dp_key_line_has(apus_dp_keytable_line(&c->keys, idx), key->words, key->bytes);
}

void apus_dp_writer_hash_key(struct apus_dp_cache_instance *inst,
			     const struct apus_dp_write *change)
{
	inst->has_key_hash = change->key_bytes && (change->key_hash || change->key_plan);
	if (inst->has_key_hash && change->key_hash)
		memcpy(inst->key_hash, change->key_hash, sizeof(inst->key_hash));
	else if (inst->has_key_hash)
		apus_wire_key_hash(change->key_plan, change->key, change->key_bytes,
				   inst->key_hash);
}

/* The write has made sure that the table has room. */
static APUS_NOINLINE uint32_t add_key(struct apus_dp_writer *w, const struct apus_dp_short_key *key)
{
	uint8_t bytes[APUS_SHORT_KEY_BYTES];
	const struct apus_dp_write change = {.key = bytes,
					     .key_bytes = MIN(key->bytes, APUS_SHORT_KEY_BYTES),
					     .key_plan = w->config.key_plan};
	uint32_t idx;

	apus_key_of_words(key->words, bytes);
	idx = (uint32_t)apus_dp_cache_add_instance(&w->cache, bytes, change.key_bytes, 0);
	apus_invariant(idx < w->cache.keys.capacity);
	apus_dp_writer_hash_key(&w->cache.instances[idx], &change);
	return idx;
}

static APUS_NOINLINE uint32_t find_or_add(struct apus_dp_writer *w,
					  const struct apus_dp_short_key *key)
{
	const uint32_t idx = apus_dp_keytable_search(
		&w->cache.keys,
		(struct apus_dp_key){key->words, NULL, MIN(key->bytes, APUS_SHORT_KEY_BYTES),
				     key->hash});

	return APUS_LIKELY(idx != APUS_DP_NO_KEY) ? idx : add_key(w, key);
}

/* The writes have prefetched the hash buckets. The first loop prefetches the instances for the second, and
 * that one the samples which they have. */
static APUS_ALWAYS_INLINE void find_instances(struct apus_dp_writer *w, uint32_t count,
					      uint32_t *restrict found)
{
	const struct apus_dp_short_key *keys = w->batch.keys;
	const struct apus_dp_cache *c = &w->cache;
	const bool has_many = count > 1 && c->keys.count > APUS_DP_MANY_KEYS;
	uint64_t guessed = 0;

	for (size_t i = 0; i < count; i++) {
		found[i] = c->entries[w->batch.slots[i]].instance_idx;
		if (found[i] != APUS_DP_NO_KEY)
			continue;
		guessed |= UINT64_C(1) << i;
		found[i] = apus_dp_keytable_prefetch_line(&c->keys, keys[i].hash);
	}
	for (size_t i = 0; (guessed || has_many) && i < count; i++, guessed >>= 1) {
		if (guessed & 1 &&
		    APUS_UNLIKELY(found[i] == APUS_DP_NO_KEY || !has_key(c, found[i], &keys[i])))
			found[i] = find_or_add(w, &keys[i]);
		__builtin_prefetch(c->entries + c->instances[found[i]].oldest);
		__builtin_prefetch(c->entries + c->instances[found[i]].newest);
	}
}

/* A HEARTBEAT may follow the batch. If it offered the sample that the batch replaces first, a reader that has
 * lost that sample would hold the batch back for a round trip. */
static void displace_head(struct apus_dp_writer *w)
{
	const struct apus_dp_cache *c = &w->cache;
	uint32_t idx = c->entries[w->batch.slots[0]].instance_idx;

	if (idx == APUS_DP_NO_KEY && c->head != NONE &&
	    has_key(c, c->entries[c->head].instance_idx, &w->batch.keys[0]))
		idx = c->entries[c->head].instance_idx;
	if (idx != APUS_DP_NO_KEY)
		apus_dp_writer_displace(w, idx);
}

/* --- closing --------------------------------------------------------------------------------- */

/* may_flush: an urgent output leaves before the bookkeeping. */
static APUS_ALWAYS_INLINE void close_samples(struct apus_dp_writer *w, uint32_t count,
					     bool may_flush, struct apus_mono now)
{
	const uint32_t *const slots = w->batch.slots;
	struct apus_dp_cache *c = &w->cache;
	uint32_t instances[APUS_DP_BATCH_PLACES];
	const bool has_subflows = w->routes.subflows.count != 0;
	const apus_seq from = w->seq.sent + 1;

	apus_invariant(w->seq.handed - w->seq.sent == count);
	w->batch.count = w->batch.bytes = 0;
	w->batch.reason = APUS_DP_OPEN_FOR_NOTHING;
	if (has_subflows && c->limits.depth)
		displace_head(w);
	apus_dp_cache_append(c, slots, count);
	apus_dp_writer_transmit(w, slots, now);
	if (may_flush && w->worker->out.is_urgent)
		apus_dp_out_send(&w->worker->out);
	find_instances(w, count, instances);
	for (uint32_t i = 0; apus_dp_deadlines_are_set(&c->deadlines) && i < count; i++)
		apus_dp_writer_touch(w, instances[i], c->entries[slots[i]].kind, w->batch.times[i]);
	if (APUS_UNLIKELY(w->readers.behind_count || apus_dp_writer_has_large(w)))
		for (uint32_t i = 0; i < count; i++)
			apus_dp_writer_store(w, slots[i], instances[i]);
	else
		apus_counter_add(&w->counters.displaced,
				 apus_dp_cache_link(c, slots, instances, count));
	apus_dp_writer_finish_batch(w, from, has_subflows, now);
}

/* Ends the first samples of a volatile writer's batch, which all readers have. Only their instances remain. */
static APUS_NOINLINE void forget_samples(struct apus_dp_writer *w, struct apus_mono now)
{
	struct apus_dp_open_batch *b = &w->batch;
	const uint32_t count = b->unkept_count;
	uint32_t instances[APUS_DP_BATCH_PLACES];

	find_instances(w, count, instances);
	for (uint32_t i = count; i-- > 0;)
		apus_dp_cache_abandon(&w->cache, b->slots[i]);
	for (uint32_t i = 0; apus_dp_deadlines_are_set(&w->cache.deadlines) && i < count; i++)
		apus_dp_writer_touch(w, instances[i], APUS_ALIVE, b->times[i]);
	b->count -= count;
	b->unkept_count = b->bytes = 0;
	b->reason = APUS_DP_OPEN_FOR_NOTHING;
	for (uint32_t i = 0; i < b->count; i++) {
		b->slots[i] = b->slots[count + i];
		b->times[i] = b->times[count + i];
		b->keys[i] = b->keys[count + i];
	}
	apus_dp_writer_keep_nothing(w, w->seq.sent + count, now);
}

/* The loops fold away in the compiler's copy for a lone sample. */
static APUS_NOINLINE void close_batch(struct apus_dp_writer *w, bool may_flush,
				      struct apus_mono now)
{
	if (w->batch.unkept_count)
		forget_samples(w, now);
	if (w->batch.count == 1)
		close_samples(w, 1, may_flush, now);
	else if (w->batch.count)
		close_samples(w, w->batch.count, may_flush, now);
}

void apus_dp_writer_close_batch(struct apus_dp_writer *w, struct apus_mono now)
{
	if (w->batch.count)
		close_batch(w, false, now);
}

void apus_dp_writers_close_batches(struct apus_dp_worker *worker, struct apus_mono now)
{
	const bool is_urgent = worker->out.is_urgent;

	for (struct apus_dp_writer *w = worker->batches.first; w; w = w->batch.next) {
		w->batch.is_listed = false;
		close_batch(w, is_urgent && !w->batch.next, now);
	}
	worker->batches = (struct apus_dp_open_batches){0};
}

/* --- pacing ---------------------------------------------------------------------------------- */

static void list_batch(struct apus_dp_writer *w)
{
	struct apus_dp_open_batches *batches = &w->worker->batches;

	*(batches->first ? &batches->last->batch.next : &batches->first) = w;
	batches->last = w;
	batches->subflow_count += 1 + w->routes.network_count;
	w->batch.next = NULL;
	w->batch.is_listed = true;
}

/* Closes the batch within a write that began at `now`. The datagrams may still wait for packing. */
static void cut(struct apus_dp_writer *w, struct apus_mono now)
{
	struct apus_dp_worker *worker = w->worker;
	const struct apus_dp_open_batches *batches = &worker->batches;
	const bool is_long = w->batch.count > 1 || batches->first != batches->last;

	if (batches->first == batches->last || batches->subflow_count > APUS_DP_BATCH_SUBFLOWS_MAX)
		apus_dp_writers_close_batches(worker, now);
	else
		close_batch(w, false, now);
	if (!worker->pack.is_holding)
		return;
	/* The time of this work is no gap between writes. */
	if (worker->out.is_urgent)
		apus_dp_pack_end(worker, now);
	else if (is_long)
		worker->pack.returned = apus_quick_mono(&worker->clock);
}

/* True if a batch that no subflow waits for may stay open. Its closing can then be far off. */
static bool may_linger(struct apus_dp_writer *w, struct apus_mono now)
{
	const int64_t pause_ns = now.ns - w->batch.written.ns;

	w->batch.written = now;
	if (w->readers.behind_count || w->config.role)
		return false; /* a reader needs the sample in the history */
	if (!(w->plan.steps & APUS_DP_WRITE_KEEP) && w->batch.unkept_count < w->batch.count)
		return false; /* the next samples would follow this one into the history */
	if (apus_dp_worker_is_looping(w->worker, now))
		return true; /* a poll closes it */
	if (pause_ns >= APUS_DP_BATCH_PAUSE_NS)
		return false; /* no further sample is likely to share the work */
	if (!w->flow.awaits_acks && w->readers.owing_count)
		return false; /* closing starts the timers that wait for acknowledgements */
	return !w->filtering.has_gaps || apus_dp_timer_armed(&w->timers.gap); /* and that of GAPs */
}

/* True if a batch may wait for the samples that will share its datagrams. */
static bool may_wait(const struct apus_dp_writer *w)
{
	if (w->plan.steps & APUS_DP_WRITE_ORDER || w->outside)
		return false;
	return !w->readers.behind_count ||
	       !w->readers.local_count; /* a local reader catches up from the history */
}

void apus_dp_writer_pace(struct apus_dp_writer *w, enum apus_dp_write_mode mode,
			 struct apus_mono now)
{
	struct apus_dp_worker *worker = w->worker;
	bool stays = mode != APUS_DP_WRITE_ALONE && !apus_dp_batch_is_full(&w->batch);

	worker->loop.has_written = true;
	if (!w->batch.is_listed) {
		stays &= worker->batches.subflow_count < APUS_DP_BATCH_SUBFLOWS_MAX;
		list_batch(w);
	}
	if (!w->routes.subflows.count) {
		w->batch.reason = APUS_DP_OPEN_FOR_BOOKKEEPING;
		stays &= may_linger(w, now);
	} else if (mode == APUS_DP_WRITE_MORE) {
		w->batch.reason = APUS_DP_OPEN_FOR_MORE;
		worker->out.is_packing = worker->config.coalesces;
		stays &= may_wait(w);
	} else if (apus_dp_pack_holds(worker, mode == APUS_DP_WRITE_BY_POLL, now)) {
		w->batch.reason = APUS_DP_OPEN_FOR_PACKING;
		stays &= may_wait(w);
	} else {
		apus_dp_pack_end(worker, now);
		return;
	}
	if (!stays)
		cut(w, now);
}
