/* SPDX-License-Identifier: Apache-2.0 */
/* The bookkeeping that follows a send; see journal.h. */
#include "dataplane/writer/bookkeeping.h"

#include "dataplane/writer/log.h"
#include "wire/cdr/key_hash.h"

#include <sys/param.h>

#define NONE APUS_SHM_NO_SLOT
/* What the stages prefetch for so many notes stays in the processor's first cache. */
#define STAGE_NOTES 64U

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

APUS_ALWAYS_INLINE void apus_dp_writer_finish_changes(struct apus_dp_writer *w, apus_seq from,
						      bool had_subflows, struct apus_mono now)
{
	for (uint32_t i = 0; i < w->routes.subflows.count; i++)
		if (w->routes.subflows.at[i]->needs_timer)
			apus_dp_subflow_arm(w, w->routes.subflows.at[i], now);
	w->routes.subflows.count = w->routes.subflows.open_count;
	if (APUS_INVARIANTS)
		apus_dp_cache_check(&w->cache);
	if (APUS_UNLIKELY(w->readers.behind_count))
		to_selected_behind(w, from, now);
	if (had_subflows && APUS_UNLIKELY(w->reach.flood == APUS_DP_FLOOD_EXPOSED))
		apus_dp_writer_follow_group(w, now);
	if (w->filtering.has_gaps)
		apus_dp_wheel_arm_by(&w->worker->wheel, &w->timers.gap,
				     apus_mono_add(now, APUS_DP_GAP_FLUSH_NS));
	apus_dp_writer_watch_acks(w, now);
}

/* --- instances ------------------------------------------------------------------------------- */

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
		(struct apus_dp_key){key->words, nullptr, MIN(key->bytes, APUS_SHORT_KEY_BYTES),
				     key->hash});

	return APUS_LIKELY(idx != APUS_DP_NO_KEY) ? idx : add_key(w, key);
}

/* Each loop prefetches for the next step: the hash buckets, then the instances, then the samples that those have. */
static APUS_ALWAYS_INLINE void find_instances(struct apus_dp_journal *j, struct apus_dp_note *notes,
					      size_t count)
{
	uint32_t guesses[STAGE_NOTES];

	for (struct apus_dp_note *n = notes; n < notes + count; n++) {
		const struct apus_dp_keytable *keys = &n->writer->cache.keys;

		if (n->instance_idx != APUS_DP_NO_KEY)
			continue;
		n->key.hash = apus_dp_key_of_words(keys, n->key.words, n->key.bytes).hash;
		apus_dp_keytable_prefetch(keys, n->key.hash);
	}
	for (size_t i = 0; i < count; i++)
		guesses[i] = notes[i].instance_idx != APUS_DP_NO_KEY
				     ? notes[i].instance_idx
				     : apus_dp_keytable_prefetch_line(&notes[i].writer->cache.keys,
								      notes[i].key.hash);
	for (size_t i = 0; i < count; i++) {
		struct apus_dp_note *n = &notes[i];
		struct apus_dp_writer *w = n->writer;
		const struct apus_dp_cache *c = &w->cache;
		uint32_t idx = guesses[i];

		if (n->instance_idx == APUS_DP_NO_KEY &&
		    APUS_UNLIKELY(idx == APUS_DP_NO_KEY || !has_key(c, idx, &n->key)))
			idx = find_or_add(w, &n->key);
		if (APUS_UNLIKELY(apus_dp_deadlines_are_set(&c->deadlines)))
			apus_dp_writer_touch(
				w, idx, n->slot == NONE ? APUS_ALIVE : c->entries[n->slot].kind,
				n->time);
		if (n->slot == NONE)
			continue;
		j->instances[w->share.instances_end++] = idx;
		__builtin_prefetch(c->entries + c->instances[idx].oldest);
		__builtin_prefetch(c->entries + c->instances[idx].newest);
	}
}

/* --- the history ----------------------------------------------------------------------------- */

/* A HEARTBEAT may follow the samples. If it offered the sample that the first of them replaces, a reader that has
 * lost that sample would hold the others back for a round trip. */
static void displace_head(struct apus_dp_writer *w, const struct apus_dp_note *first)
{
	const struct apus_dp_cache *c = &w->cache;
	uint32_t idx = first->instance_idx;

	if (idx == APUS_DP_NO_KEY && c->head != NONE &&
	    has_key(c, c->entries[c->head].instance_idx, &first->key))
		idx = c->entries[c->head].instance_idx;
	if (idx != APUS_DP_NO_KEY)
		apus_dp_writer_displace(w, idx);
}

/* Lists the slots of each writer together. One pass over the notes has no loop whose length would be mispredicted. */
static APUS_ALWAYS_INLINE void group_slots(struct apus_dp_journal *j)
{
	uint16_t end = 0;

	for (uint32_t i = 0; i < j->writer_count; i++) {
		struct apus_dp_share *share = &j->writers[i]->share;

		share->begin = share->slots_end = share->instances_end = end;
		end += share->kept_count;
	}
	for (const struct apus_dp_note *n = j->notes; end && n < j->notes + j->count; n++)
		if (n->slot != NONE)
			j->slots[n->writer->share.slots_end++] = n->slot;
	j->is_grouped = true;
}

void apus_dp_writer_enter_share(struct apus_dp_writer *w)
{
	struct apus_dp_journal *j = &w->worker->journal;

	if (w->share.is_entered)
		return;
	if (!j->is_grouped)
		group_slots(j);
	apus_invariant(w->seq.handed - w->seq.sent == w->share.kept_count);
	w->share.is_entered = true;
	if (w->routes.subflows.count && w->cache.limits.depth)
		displace_head(w, &j->notes[w->share.first_note]);
	apus_dp_cache_append(&w->cache, apus_dp_share_slots(w), w->share.kept_count);
	w->seq.sent = w->seq.handed;
}

static APUS_ALWAYS_INLINE void store_share(struct apus_dp_writer *w,
					   const struct apus_dp_journal *j)
{
	const uint32_t *slots = j->slots + w->share.begin,
		       *instances = j->instances + w->share.begin;
	const uint32_t count = w->share.kept_count;

	if (!w->share.is_entered)
		apus_dp_writer_enter_share(w);
	if (APUS_UNLIKELY(w->readers.behind_count || apus_dp_writer_has_large(w)))
		for (uint32_t i = 0; i < count; i++)
			apus_dp_writer_store(w, slots[i], instances[i]);
	else
		apus_counter_add(&w->counters.displaced,
				 apus_dp_cache_link(&w->cache, slots, instances, count));
	apus_dp_cache_prefetch_free(&w->cache);
}

/* Finishing one writer can make a reader of this worker call on another. So all histories are whole before that. */
void apus_dp_journal_book(struct apus_dp_journal *j, struct apus_mono now)
{
	struct {
		struct apus_dp_writer *writer;
		apus_seq from; /* 0: it has kept nothing */
	} stored[APUS_DP_JOURNAL_NOTES];
	const uint32_t count = j->writer_count;

	if (!j->is_grouped)
		group_slots(j);
	if (j->count == 1) /* the loops fold away */
		find_instances(j, j->notes, 1);
	else
		for (uint32_t at = 0; at < j->count; at += STAGE_NOTES)
			find_instances(j, j->notes + at, MIN(j->count - at, STAGE_NOTES));
	for (uint32_t i = 0; i < count; i++) {
		struct apus_dp_writer *w = stored[i].writer = j->writers[i];

		stored[i].from = w->share.kept_count ? apus_dp_share_first(w) : 0;
		if (w->share.kept_count)
			store_share(w, j);
		w->share = (struct apus_dp_share){};
	}
	j->is_grouped = false;
	j->count = j->bytes = j->writer_count = j->subflow_count = 0;
	for (uint32_t i = 0; i < count; i++) {
		struct apus_dp_writer *w = stored[i].writer;

		if (stored[i].from)
			apus_dp_writer_finish_changes(w, stored[i].from, w->routes.subflows.count,
						      now);
		else
			apus_dp_writer_watch_acks(w, now);
	}
}
