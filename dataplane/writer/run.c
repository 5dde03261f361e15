/* SPDX-License-Identifier: Apache-2.0 */
/* The closing of a writer's run; see run.h. */
#include "dataplane/writer/write.h"
#include "wire/cdr/key_hash.h"
#include "wire/cdr/key_path.h"

#include <sys/param.h>

#define NONE APUS_SHM_NO_SLOT

/* --- readers --------------------------------------------------------------------------------- */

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

/* A batch is the work of the call that releases it, however long it is. */
void apus_dp_writer_to_behind(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			      apus_seq from, struct apus_mono now)
{
	if (!s->host.behind)
		return;
	while (apus_dp_writer_catch_up(w, s, now) && s->cursor >= from)
		continue;
	w->awaits_acks = false;
}

static APUS_NOINLINE void to_selected_behind(struct apus_dp_writer *w, apus_seq from,
					     struct apus_mono now)
{
	for (uint32_t i = 0; i < w->locals.count; i++)
		apus_dp_writer_to_behind(w, w->locals.at[i]->state, from, now);
	for (struct apus_dp_log *log = w->logs; log; log = log->next)
		for (; log->left_out; log->left_out &= log->left_out - 1)
			apus_dp_writer_to_behind(w, apus_dp_log_end(log, log->left_out)->state,
						 from, now);
	apus_dp_writer_flush_logs(w);
}

APUS_ALWAYS_INLINE void apus_dp_writer_transmit(struct apus_dp_writer *w, const uint32_t *slots,
						struct apus_mono now)
{
	struct apus_dp_out *out = &w->worker->out;
	const apus_seq from = w->sent + 1;
	const uint64_t all = UINT64_MAX >> (APUS_DP_RUN_PLACES - (w->handed - w->sent));

	w->sent = w->handed;
	for (uint32_t i = 0; i < w->streams.count; i++) {
		struct apus_dp_destination *d = w->streams.at[i];
		struct apus_dp_span span = {slots, from, w->sent + 1,
					    i < w->streams.open_count ? all : d->wanted};

		d->wanted = 0;
		out->is_packing |= w->worker->pack.is_holding;
		apus_dp_writer_send(w, d, &span, now);
	}
	w->streams.count = w->streams.open_count;
	if (APUS_UNLIKELY(out->has_external))
		apus_dp_out_flush(out);
}

APUS_ALWAYS_INLINE void apus_dp_writer_finish_run(struct apus_dp_writer *w, apus_seq from,
						  bool had_streams, struct apus_mono now)
{
	if (APUS_INVARIANTS)
		apus_dp_cache_check(&w->cache);
	if (APUS_UNLIKELY(w->behind_count))
		to_selected_behind(w, from, now);
	if (had_streams && APUS_UNLIKELY(w->reach.flood == APUS_DP_FLOOD_EXPOSED))
		apus_dp_writer_follow_group(w, now);
	if (w->filtering.has_gaps)
		apus_dp_wheel_arm_by(&w->worker->wheel, &w->gap_timer,
				     apus_mono_add(now, APUS_DP_GAP_FLUSH_NS));
	if (!w->awaits_acks || !w->owing_count)
		apus_dp_writer_await_acks(w, now);
}

/* --- the history ----------------------------------------------------------------------------- */

/* The write has made sure that the payload has a short key. The result does not point to its bytes. */
static APUS_ALWAYS_INLINE struct apus_dp_key key_of(const struct apus_dp_writer *w,
						    const struct apus_dp_entry *e)
{
	uint8_t bytes[APUS_WIRE_KEY_BYTES_MAX];
	const int length = apus_wire_key_path_own(w->config.key_path, w->config.plan,
						  w->config.representation == APUS_XCDR2,
						  e->payload, e->payload_bytes, bytes);
	struct apus_dp_key key = apus_dp_key_for(&w->cache.keys, bytes,
						 MIN((uint32_t)length, APUS_SHORT_KEY_BYTES), true);

	apus_invariant(length > 0 && length <= APUS_SHORT_KEY_BYTES);
	key.key = NULL;
	return key;
}

static bool has_key(const struct apus_dp_cache *c, uint32_t idx, struct apus_dp_key key)
{
	return apus_dp_key_line_has(apus_dp_keytable_line(&c->keys, idx), key.words, key.bytes);
}

void apus_dp_writer_hash_key(struct apus_dp_cache_instance *inst,
			     const struct apus_dp_write *change)
{
	inst->has_key_hash = change->key_bytes && (change->key_hash || change->plan);
	if (inst->has_key_hash && change->key_hash)
		memcpy(inst->key_hash, change->key_hash, sizeof(inst->key_hash));
	else if (inst->has_key_hash)
		apus_wire_key_hash(change->plan, change->key, change->key_bytes, inst->key_hash);
}

/* The write has made sure that the table has room. */
static APUS_NOINLINE uint32_t find_or_add(struct apus_dp_writer *w, const struct apus_dp_key *key)
{
	uint8_t bytes[APUS_SHORT_KEY_BYTES];
	const struct apus_dp_write change = {.key = bytes,
					     .key_bytes = MIN(key->bytes, APUS_SHORT_KEY_BYTES),
					     .plan = w->config.plan};
	uint32_t idx;

	apus_key_of_words(key->words, bytes);
	idx = apus_dp_keytable_search(
		&w->cache.keys,
		(struct apus_dp_key){key->words, bytes, change.key_bytes, key->hash});
	if (idx != APUS_DP_NO_KEY)
		return idx;
	idx = (uint32_t)apus_dp_cache_add_instance(&w->cache, bytes, change.key_bytes, 0);
	apus_invariant(idx < w->cache.keys.capacity);
	apus_dp_writer_hash_key(&w->cache.instances[idx], &change);
	return idx;
}

/* Each loop prefetches for the next: the hash buckets, the instances, and the samples that those have. */
static APUS_ALWAYS_INLINE void find_instances(struct apus_dp_writer *w, uint32_t count,
					      uint32_t *found)
{
	const struct apus_dp_cache *c = &w->cache;
	struct apus_dp_key keys[APUS_DP_RUN_PLACES];
	uint64_t unknown = 0;

	for (uint32_t i = 0; i < count; i++) {
		const struct apus_dp_entry *e = &c->entries[w->run.slots[i]];

		if ((found[i] = e->instance_idx) != APUS_DP_NO_KEY)
			continue;
		unknown |= UINT64_C(1) << i;
		keys[i] = key_of(w, e);
		apus_dp_keytable_prefetch(&c->keys, keys[i].hash);
	}
	for (uint64_t left = unknown; left; left &= left - 1)
		found[__builtin_ctzll(left)] =
			apus_dp_keytable_prefetch_line(&c->keys, keys[__builtin_ctzll(left)].hash);
	for (uint64_t left = unknown; left; left &= left - 1) {
		const int i = __builtin_ctzll(left);

		if (APUS_UNLIKELY(found[i] == APUS_DP_NO_KEY || !has_key(c, found[i], keys[i])))
			found[i] = find_or_add(w, &keys[i]);
	}
	for (uint32_t i = 0; c->keys.count > APUS_DP_MANY_KEYS && i < count; i++) {
		__builtin_prefetch(c->entries + c->instances[found[i]].oldest);
		__builtin_prefetch(c->entries + c->instances[found[i]].newest);
	}
}

/* A HEARTBEAT may follow the run. If it offered the sample that the run replaces first, a reader that has
 * lost that sample would hold the run back for a round trip. */
static void displace_head(struct apus_dp_writer *w)
{
	const struct apus_dp_cache *c = &w->cache;
	const struct apus_dp_entry *first = &c->entries[w->run.slots[0]];
	uint32_t idx = first->instance_idx;

	if (idx == APUS_DP_NO_KEY && c->head != NONE &&
	    has_key(c, c->entries[c->head].instance_idx, key_of(w, first)))
		idx = c->entries[c->head].instance_idx;
	if (idx != APUS_DP_NO_KEY)
		apus_dp_writer_displace(w, idx);
}

/* --- closing --------------------------------------------------------------------------------- */

/* may_flush: an urgent output leaves before the bookkeeping. */
static APUS_ALWAYS_INLINE void close_samples(struct apus_dp_writer *w, uint32_t count,
					     bool may_flush, struct apus_mono now)
{
	const uint32_t *const slots = w->run.slots;
	struct apus_dp_cache *c = &w->cache;
	uint32_t instances[APUS_DP_RUN_PLACES];
	const bool has_streams = w->streams.count != 0;
	const apus_seq from = w->sent + 1;

	apus_invariant(w->handed - w->sent == count);
	w->run.count = w->run.bytes = 0;
	if (has_streams && c->limits.depth)
		displace_head(w);
	apus_dp_cache_append(c, slots, count);
	apus_dp_writer_transmit(w, slots, now);
	if (may_flush && w->worker->out.is_urgent)
		apus_dp_out_send(&w->worker->out);
	find_instances(w, count, instances);
	for (uint32_t i = 0; apus_dp_deadlines_are_set(&c->deadlines) && i < count; i++)
		apus_dp_writer_touch(w, instances[i], c->entries[slots[i]].kind, w->run.times[i]);
	if (APUS_UNLIKELY(w->behind_count || w->has_large))
		for (uint32_t i = 0; i < count; i++)
			apus_dp_writer_store(w, slots[i], instances[i]);
	else
		apus_counter_add(&w->counters.displaced,
				 apus_dp_cache_link(c, slots, instances, count));
	apus_dp_writer_finish_run(w, from, has_streams, now);
}

/* The loops fold away in the compiler's copy for a lone sample. */
static APUS_NOINLINE void close_run(struct apus_dp_writer *w, bool may_flush, struct apus_mono now)
{
	if (w->run.count == 1)
		close_samples(w, 1, may_flush, now);
	else if (w->run.count)
		close_samples(w, w->run.count, may_flush, now);
}

void apus_dp_writer_close_run(struct apus_dp_writer *w, struct apus_mono now)
{
	if (w->run.count)
		close_run(w, false, now);
}

void apus_dp_writers_close_runs(struct apus_dp_worker *worker, struct apus_mono now)
{
	const bool is_urgent = worker->out.is_urgent;

	for (struct apus_dp_writer *w = worker->runs.first; w; w = w->run.next) {
		w->run.is_listed = false;
		close_run(w, is_urgent && !w->run.next, now);
	}
	worker->runs = (struct apus_dp_open_runs){0};
}

void apus_dp_writer_cut_run(struct apus_dp_writer *w, struct apus_mono now)
{
	struct apus_dp_worker *worker = w->worker;
	const struct apus_dp_open_runs *runs = &worker->runs;
	const bool is_long = w->run.count > 1 || runs->first != runs->last;

	if (runs->first == runs->last || runs->stream_count > APUS_DP_RUN_STREAMS_MAX)
		apus_dp_writers_close_runs(worker, now);
	else
		close_run(w, false, now);
	if (!worker->pack.is_holding)
		return;
	/* The time of this work is no gap between writes. */
	if (worker->out.is_urgent)
		apus_dp_pack_end(worker, now);
	else if (is_long)
		worker->pack.returned = apus_quick_mono(&worker->clock);
}
