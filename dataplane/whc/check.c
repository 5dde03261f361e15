/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of a writer history cache. */
#include "dataplane/whc/cache.h"

#define NONE APUS_SHM_NO_SLOT

/* The chunks are linked in rising order, and each sample knows its place in them. */
static void check_chunks(const struct apus_dp_cache *c)
{
	const struct apus_dp_chunk *chunks = c->order.chunks;

	for (uint32_t prev = 0, chunk = chunks[0].next; chunk;
	     prev = chunk, chunk = chunks[chunk].next) {
		const struct apus_dp_chunk *r = &chunks[chunk];

		apus_invariant(r->prev == prev && (r->count || !r->next));
		apus_invariant(r->count == (uint32_t)__builtin_popcountll(r->live));
		for (uint64_t left = r->live; left; left &= left - 1) {
			const uint32_t place = (uint32_t)__builtin_ctzll(left);
			const struct apus_dp_entry *e =
				&c->entries[c->order.slots[chunk - 1][place]];

			apus_invariant(e->position == chunk * APUS_DP_CHUNK_PLACES + place);
			apus_invariant(e->seq >= r->from &&
				       (!r->next || e->seq < chunks[r->next].from));
		}
	}
	apus_invariant(c->order.used <= apus_dp_chunks_needed(c->slots_used));
}

/* The samples rise from head to tail, and are those that the cache counts. */
static void check_samples(const struct apus_dp_cache *c)
{
	uint32_t count = 0, repeats = 0, prev = NONE;

	for (uint32_t slot = c->head; slot != NONE;
	     prev = slot, slot = apus_dp_cache_next(c, slot)) {
		const struct apus_dp_entry *e = &c->entries[slot];

		apus_invariant(e->seq > (prev == NONE ? 0 : c->entries[prev].seq));
		apus_invariant(e->refs && e->payload_bytes <= e->room_bytes);
		apus_invariant(e->detached || !e->is_repeat);
		count += !e->detached;
		repeats += e->is_repeat;
	}
	apus_invariant(c->tail == prev || c->tail == NONE);
	apus_invariant(c->count == count && c->repeat_count == repeats);
	apus_invariant(count <= c->limits.max_samples);
	for (uint32_t slot = c->first_free; slot != NONE; slot = c->entries[slot].link, count++)
		apus_invariant(!c->entries[slot].refs && !c->entries[slot].seq &&
			       count < c->slots_used);
}

/* The list of an instance rises from its oldest sample to its newest. */
static void check_instance(const struct apus_dp_cache *c, uint32_t idx)
{
	const struct apus_dp_cache_instance *inst = &c->instances[idx];
	uint32_t slot = inst->oldest;

	for (uint32_t left = inst->count; left; left--, slot = c->entries[slot].link) {
		const struct apus_dp_entry *e = &c->entries[slot];

		apus_invariant(e->instance_idx == idx && !e->detached);
		apus_invariant(left == 1 ? slot == inst->newest : e->seq < c->entries[e->link].seq);
	}
	apus_invariant(!c->limits.depth || inst->count <= c->limits.depth ||
		       (inst->count == c->limits.depth + 1 &&
			c->entries[inst->newest].kind == APUS_UNREGISTER));
	apus_invariant(inst->is_listed || !inst->unregistered);
}

void apus_dp_cache_check(struct apus_dp_cache *cache)
{
	uint32_t instances = 0, samples = 0, listed = 0;

	/* A larger cache is checked less often, so the cost of a call is constant on average. */
	if (++cache->unchecked < cache->slots_used + cache->keys.used)
		return;
	cache->unchecked = 0;
	check_chunks(cache);
	check_samples(cache);
	for (uint32_t idx = 0; idx < cache->keys.used; idx++) {
		if (cache->instances[idx].key_bytes == APUS_DP_KEY_FREE)
			continue;
		check_instance(cache, idx);
		instances++;
		samples += cache->instances[idx].count;
		listed += cache->instances[idx].is_listed;
	}
	apus_invariant(instances == cache->keys.count && instances <= cache->limits.max_instances);
	apus_invariant(samples == cache->count && listed == cache->listed_count);
}
