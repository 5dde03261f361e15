/* SPDX-License-Identifier: Apache-2.0 */
/* Receiving a run of samples in stages; see run.h. */
#include "dataplane/reader/run.h"

#define NONE APUS_DP_NONE

static APUS_ALWAYS_INLINE struct apus_dp_arrival arrival_of(const struct apus_dp_reader_state *s,
							    const struct apus_dp_run_item *it)
{
	return (struct apus_dp_arrival){.seq = it->seq,
					.source_time = it->source_time,
					.payload = apus_dp_slot_room(it->slot),
					.payload_bytes = it->slot->bytes,
					.slot_ref = (uintptr_t)it->slot,
					.match_slot = s->slot,
					.filter_word = it->filter_word,
					.has_data = true,
					.refused_before = s->refused == it->seq};
}

/* ---- finding the routine samples ------------------------------------------------------------ */

/* A key that is too long for an item is searched at once. So is any that needs memory to extract. */
static APUS_NOINLINE uint32_t find_any_key(const struct apus_dp_reader *r,
					   struct apus_dp_slot *slot)
{
	uint8_t key[APUS_DP_KEY_BYTES_MAX];
	const int bytes =
		apus_wire_key_path_extract(&r->key_path, r->plan, slot->payload, slot->bytes, key);

	return bytes < 0 ? NONE
			 : apus_dp_keytable_find(&r->inbox.history.instances.keys, key,
						 (uint32_t)bytes);
}

/* Leaves key_bytes 0 where instance_idx is the result already. */
static void hash_keys(const struct apus_dp_reader *r, struct apus_dp_sample_run *restrict run)
{
	const struct apus_dp_keytable *keys = &r->inbox.history.instances.keys;

	for (struct apus_dp_run_item *it = run->items, *end = it + run->count; it < end; it++) {
		struct apus_key_words words;
		int bytes;

		it->key_bytes = 0;
		if (APUS_UNLIKELY(it->instance_idx == NONE))
			continue;
		bytes = apus_wire_key_path_short(&r->key_path, apus_dp_slot_room(it->slot),
						 it->slot->bytes, &words);
		if (APUS_UNLIKELY(bytes <= 0 || bytes > APUS_SHORT_KEY_BYTES)) {
			it->instance_idx = find_any_key(r, it->slot);
			continue;
		}
		it->key_words = words;
		it->key_bytes = (uint32_t)bytes;
		it->hash = apus_key_hash(NULL, (size_t)bytes, words, keys->seed);
		apus_dp_keytable_prefetch(keys, it->hash);
	}
	for (struct apus_dp_run_item *it = run->items, *end = it + run->count; it < end; it++)
		if (APUS_LIKELY(it->key_bytes))
			it->instance_idx = apus_dp_keytable_prefetch_line(keys, it->hash);
}

static APUS_ALWAYS_INLINE bool is_routine(const struct apus_dp_instances *t,
					  const struct apus_dp_instance *i,
					  const struct apus_dp_peer *peer, uint32_t slot)
{
	return i->state == APUS_STATE_ALIVE && i->epoch == t->epoch &&
	       (APUS_LIKELY(i->writers & peer->bit) ||
		apus_dp_instances_is_registered(t, i, slot)) &&
	       (i->owner == slot || !(peer->steps & APUS_DP_STEP_OWNERSHIP));
}

/* Sets filter_word and instance_idx. Returns true if all samples are routine. */
static bool classify(const struct apus_dp_reader_state *s, const struct apus_dp_peer *peer,
		     struct apus_dp_sample_run *restrict run, struct apus_mono now)
{
	const struct apus_dp_inbox *inbox = &s->reader->inbox;
	const struct apus_dp_instances *t = &inbox->history.instances;
	struct apus_dp_run_item *it, *const end = run->items + run->count;
	const bool has_key = peer->steps & APUS_DP_STEP_KEY;
	bool are_all = t->keys.count && (has_key || is_routine(t, t->items, peer, s->slot));

	for (it = run->items; it < end; it++) {
		it->filter_word = APUS_DP_FILTER_PASSED;
		it->instance_idx = are_all ? 0 : NONE;
	}
	for (it = run->items; peer->steps & APUS_DP_STEP_FILTER && !run->has_passed && it < end;
	     it++) {
		it->filter_word = 1 + inbox->filter(inbox->filter_context, it->slot->payload,
						    it->slot->bytes);
		if (it->filter_word != APUS_DP_FILTER_PASSED) {
			it->instance_idx = NONE;
			are_all = false;
		}
	}
	for (it = run->items; peer->steps & APUS_DP_STEP_LIFESPAN && it < end; it++) {
		struct apus_dp_arrival a = arrival_of(s, it);

		a.wall_now = apus_quick_wall_at(&s->reader->worker->clock, now);
		it->expires_at = apus_dp_inbox_expiry(inbox, &a, now);
		if (!apus_mono_before(now, it->expires_at)) {
			it->instance_idx = NONE;
			are_all = false;
		}
	}
	if (!has_key)
		return are_all;
	hash_keys(s->reader, run);
	for (it = run->items; it < end; it++) {
		const uint32_t idx = it->instance_idx;

		if (APUS_LIKELY(idx != NONE &&
				(!it->key_bytes ||
				 apus_dp_key_line_has(apus_dp_keytable_line(&t->keys, idx),
						      it->key_words, it->key_bytes)) &&
				is_routine(t, &t->items[idx], peer, s->slot)))
			continue;
		it->instance_idx = NONE;
		are_all = false;
	}
	return are_all;
}

/* ---- bypassing the history ------------------------------------------------------------------ */

static bool has_room_to_lend(struct apus_dp_reader *r, const struct apus_dp_sample_run *run,
			     const struct apus_dp_taker *taker)
{
	const struct apus_dp_history *h = &r->inbox.history;

	if (h->first != NONE || run->count > taker->max - taker->count ||
	    (!run->is_in_order && run->count > h->options.max_samples))
		return false;
	while (r->loans_used - h->loan_count < run->count)
		if (!apus_dp_loans_refill(r))
			return false;
	return true;
}

/* Pins the instance of each sample. Fails if a take from the history would show a new view, or if two
 * samples may be of one instance, where they would displace each other or come together. */
static bool try_pin(struct apus_dp_history *h, const struct apus_dp_sample_run *run)
{
	struct apus_dp_instance *all = h->instances.items;
	const struct apus_dp_run_item *it = run->items, *end = it + run->count;

	if (run->is_in_order && !all->view_new) {
		all->pins += run->count;
		it = end;
	}
	for (; it < end && !all[it->instance_idx].pins && !all[it->instance_idx].view_new; it++)
		all[it->instance_idx].pins = 1;
	if (it == end) {
		h->loan_count += run->count;
		return true;
	}
	while (it > run->items)
		all[(--it)->instance_idx].pins = 0;
	return false;
}

static void lend(struct apus_dp_reader_state *s, struct apus_dp_peer *peer,
		 const struct apus_dp_sample_run *run, struct apus_sample *restrict out,
		 struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_instances *t = &r->inbox.history.instances;
	const struct apus_dp_run_item *it, *const end = run->items + run->count;

	for (it = run->items; it < end; it++, out++) {
		const struct apus_dp_arrival a = arrival_of(s, it);

		apus_dp_reader_describe(r, s, &a, &t->items[it->instance_idx], now, &out->info);
		apus_dp_loan_open(r, it->slot, it->instance_idx, out);
	}
	for (it = run->items; peer->steps & APUS_DP_STEP_DEADLINE && it < end; it++)
		apus_dp_deadlines_activity(&t->deadlines, it->instance_idx, now);
	apus_dp_admit_renew(&r->inbox, peer, now);
	r->inbox.counters.available += run->count;
	apus_counter_add(&r->counters.results[APUS_DP_STORED], run->count);
}

/* ---- storing -------------------------------------------------------------------------------- */

/* Returns false if a reliable reader refuses the sample, whose slot the run then keeps. */
static APUS_NOINLINE bool admit_any(struct apus_dp_reader_state *s,
				    const struct apus_dp_run_item *it, struct apus_dp_batch *batch)
{
	struct apus_dp_arrival a = arrival_of(s, it);

	if (apus_dp_reader_receive(s, &a, batch) == APUS_DP_REFUSED && s->reliable)
		return false;
	apus_dp_slot_release_ref(s->reader, a.slot_ref);
	return true;
}

/* Only idle instances are evicted, so no sample of the run can keep another from being routine. */
static APUS_NOINLINE uint32_t store(struct apus_dp_reader_state *s, struct apus_dp_peer *peer,
				    const struct apus_dp_sample_run *run,
				    struct apus_dp_batch *batch)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_history *h = &r->inbox.history;
	const uint32_t steps = peer->steps & (APUS_DP_STEP_DEADLINE | APUS_DP_STEP_LIFESPAN);
	const struct apus_dp_run_item *it, *const end = run->items + run->count;

	for (it = run->items; it < end; it++) {
		struct apus_dp_instance *i =
			it->instance_idx == NONE ? NULL : &h->instances.items[it->instance_idx];
		const struct apus_dp_arrival a = arrival_of(s, it);
		struct apus_dp_admission out = {0};
		enum apus_dp_admit_result result;

		if (APUS_UNLIKELY(!i || apus_dp_history_room(h, i, 0) ||
				  !apus_dp_history_reserve(h))) {
			if (!admit_any(s, it, batch))
				break;
			continue;
		}
		apus_invariant(is_routine(&h->instances, i, peer, s->slot));
		result = apus_dp_admit_store(&r->inbox, &a, i, true, steps, batch->now,
					     steps & APUS_DP_STEP_LIFESPAN
						     ? it->expires_at
						     : (struct apus_mono){INT64_MAX},
					     &out);
		apus_dp_admit_activity(&r->inbox, &a, peer, i, steps, batch->now);
		if (result == APUS_DP_DISPLACED)
			apus_dp_watched_tell(&r->watched, APUS_STATUS_SAMPLE_LOST);
		apus_counter_add(&r->counters.results[result], 1);
		batch->news++;
	}
	return (uint32_t)(it - run->items);
}

uint32_t apus_dp_reader_receive_run(struct apus_dp_reader_state *s, struct apus_dp_sample_run *run,
				    struct apus_dp_taker *taker, struct apus_dp_batch *batch)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_peer *peer = &r->inbox.peers.peers[s->slot];

	apus_invariant(!(peer->steps & APUS_DP_STEPS_RARE) && !batch->direct);
	if (classify(s, peer, run, batch->now) && taker && has_room_to_lend(r, run, taker) &&
	    try_pin(&r->inbox.history, run)) {
		lend(s, peer, run, taker->samples + taker->count, batch->now);
		taker->count += run->count;
		batch->news += run->count;
	} else {
		apus_dp_run_drop(r, run, store(s, peer, run, batch));
	}
	return run->count;
}
