/* SPDX-License-Identifier: Apache-2.0 */
/* A writer's history cache; see cache.h. */
#include "dataplane/whc/cache.h"

#include <apus/participant.h>

#include <string.h>

#define NONE APUS_SHM_NO_SLOT

/* The parts of the cache's memory; with `base` NULL only their bytes are counted, which are returned. */
static size_t lay_out(struct apus_dp_cache *cache, void *base)
{
	size_t at = 0;

	cache->entries =
		apus_shm_reserve_part(base, &at, cache->slot_count, sizeof(*cache->entries));
	cache->marks = apus_shm_reserve_part(base, &at, cache->slot_count, sizeof(*cache->marks));
	cache->instances = apus_shm_reserve_part(base, &at, cache->limits.max_instances,
						 sizeof(*cache->instances));
	cache->by_seq = apus_shm_reserve_part(base, &at, (size_t)cache->seq_mask + 1,
					      sizeof(*cache->by_seq));
	return at;
}

int apus_dp_cache_init(struct apus_dp_cache *cache, const struct apus_dp_cache_limits *limits,
		       unsigned segment_flags)
{
	return apus_dp_cache_init_in(NULL, cache, limits, segment_flags);
}

int apus_dp_cache_init_in(struct apus_shm_arena *arena, struct apus_dp_cache *cache,
			  const struct apus_dp_cache_limits *limits, unsigned segment_flags)
{
	uint32_t slots = limits->max_samples + 1 + limits->lent_slots + limits->loaned_slots +
			 limits->attached_slots;
	uint32_t buckets = 4;
	int rc;

	memset(cache, 0, sizeof(*cache));
	if (limits->max_samples == 0 || limits->max_samples > (1u << 28) ||
	    limits->lent_slots > (1u << 23) || limits->loaned_slots > (1u << 23) ||
	    limits->attached_slots > (1u << 23) || limits->max_instances == 0 ||
	    limits->payload_bytes_max < 4 || limits->payload_bytes_max > (1u << 30) ||
	    limits->small_bytes > limits->payload_bytes_max)
		return APUS_EINVAL;
	while (buckets < 2 * slots)
		buckets *= 2;
	cache->limits = *limits;
	cache->seq_mask = buckets - 1;
	cache->head = cache->tail = NONE;
	cache->recent_idx = APUS_DP_NO_KEY;
	cache->slot_count = !limits->small_bytes ? slots : limits->alike ? 3 * slots : 2 * slots;
	rc = apus_shm_reserve_in(arena, lay_out(cache, NULL), APUS_SHM_LAZY, &cache->reserve);
	if (rc != 0)
		goto fini;
	lay_out(cache, cache->reserve.base);
	rc = apus_dp_keytable_init_in(arena, &cache->keys, limits->max_instances,
				      limits->key_bytes_max, limits->near_keys);
	if (rc != 0)
		goto fini;
	rc = apus_shm_pool_init_in(arena, &cache->pool,
				   APUS_DP_SLOT_PAYLOAD + ((limits->payload_bytes_max + 3) & ~3u),
				   slots, segment_flags);
	if (rc == 0 && limits->small_bytes)
		rc = apus_shm_pool_init_in(arena, &cache->small,
					   APUS_DP_SLOT_PAYLOAD + ((limits->small_bytes + 3) & ~3u),
					   slots, segment_flags);
	if (rc == 0 && limits->small_bytes && limits->alike)
		rc = apus_dp_alike_init_in(arena, &cache->alike, slots, segment_flags);
	if (rc == 0)
		return 0;
fini:
	apus_dp_cache_fini(cache);
	return rc;
}

void apus_dp_cache_fini(struct apus_dp_cache *cache)
{
	apus_shm_pool_fini(&cache->pool);
	apus_shm_pool_fini(&cache->small);
	apus_dp_alike_fini(&cache->alike);
	apus_dp_keytable_fini(&cache->keys);
	apus_shm_unreserve(&cache->reserve);
	memset(cache, 0, sizeof(*cache));
}

uint32_t apus_dp_cache_keep(struct apus_dp_cache *cache, const uint8_t *payload,
			    uint32_t payload_bytes)
{
	uint32_t slot = APUS_SHM_NO_SLOT;

	if (cache->limits.alike && payload_bytes <= cache->limits.small_bytes)
		slot = apus_dp_alike_keep(&cache->alike, payload, payload_bytes);
	if (slot != APUS_SHM_NO_SLOT)
		return 2 * cache->pool.slot_count + slot;
	slot = apus_dp_cache_acquire_for(cache, payload_bytes);
	if (slot != APUS_SHM_NO_SLOT)
		memcpy(apus_dp_cache_payload(cache, slot), payload, payload_bytes);
	return slot;
}

/* --- sequence number -> slot ------------------------------------------------------------------- */

/* A bucket holds a slot and 1: zero memory is empty. */
static uint32_t at(const struct apus_dp_cache *cache, uint32_t bucket)
{
	return cache->by_seq[bucket] - 1;
}

static void put(struct apus_dp_cache *cache, uint32_t bucket, uint32_t slot)
{
	cache->by_seq[bucket] = slot + 1;
}

/* Consecutive numbers spread over consecutive buckets: the common window is dense and never collides. */
static uint32_t home(const struct apus_dp_cache *cache, apus_seq seq)
{
	return (uint32_t)seq & cache->seq_mask;
}

uint32_t apus_dp_cache_find(const struct apus_dp_cache *cache, apus_seq seq)
{
	uint32_t b = home(cache, seq);

	for (;; b = (b + 1) & cache->seq_mask) {
		uint32_t slot = at(cache, b);

		if (slot == NONE || cache->entries[slot].seq == seq)
			return slot;
	}
}

static void index_add(struct apus_dp_cache *cache, uint32_t slot)
{
	uint32_t b = home(cache, cache->entries[slot].seq);

	if (APUS_UNLIKELY(at(cache, b) != NONE)) {
		cache->strays++;
		while (at(cache, b) != NONE)
			b = (b + 1) & cache->seq_mask;
	}
	put(cache, b, slot);
}

/* Closes the hole that an entry leaves with strays behind it. The window is one dense run: it is
 * walked no further than the last of them. */
static APUS_NOINLINE void index_remove_among_strays(struct apus_dp_cache *cache, uint32_t slot)
{
	uint32_t mask = cache->seq_mask;
	uint32_t first = home(cache, cache->entries[slot].seq), hole = first, seen = 0;

	while (at(cache, hole) != slot)
		hole = (hole + 1) & mask;
	cache->strays -= hole != first;
	for (uint32_t b = (hole + 1) & mask; seen < cache->strays && at(cache, b) != NONE;
	     b = (b + 1) & mask) {
		uint32_t h = home(cache, cache->entries[at(cache, b)].seq);

		seen += b != h;
		if (((b - h) & mask) < ((b - hole) & mask))
			continue; /* may not move in front of its home */
		put(cache, hole, at(cache, b));
		if (hole == h) {
			cache->strays--;
			seen--;
		}
		hole = b;
	}
	put(cache, hole, NONE);
}

static void index_remove(struct apus_dp_cache *cache, uint32_t slot)
{
	if (APUS_UNLIKELY(cache->strays))
		index_remove_among_strays(cache, slot);
	else
		put(cache, home(cache, cache->entries[slot].seq), NONE);
}

/* --- instances --------------------------------------------------------------------------------- */

uint32_t apus_dp_cache_evict(struct apus_dp_cache *cache, apus_seq acked)
{
	uint32_t evicted = 0;

	for (uint32_t i = 0; i < cache->limits.max_instances; i++) {
		struct apus_dp_cache_instance *inst = &cache->instances[i];

		if (!inst->unregistered ||
		    (inst->count && cache->entries[inst->newest].seq > acked))
			continue;
		while (inst->count)
			apus_dp_cache_remove(cache, inst->oldest);
		apus_dp_keytable_remove(&cache->keys, i);
		if (cache->recent_idx == i)
			cache->recent_idx = APUS_DP_NO_KEY;
		memset(inst, 0, sizeof(*inst));
		evicted++;
	}
	return evicted;
}

uint32_t apus_dp_cache_instance(struct apus_dp_cache *cache, const uint8_t *key, uint32_t key_bytes,
				bool *new_out)
{
	uint32_t idx;

	*new_out = false;
	if (cache->limits.key_bytes_max == 0 && key_bytes == 0 && cache->keys.count)
		return cache->recent_idx;
	idx = apus_dp_keytable_find(&cache->keys, key, key_bytes);
	*new_out = idx == APUS_DP_NO_KEY;
	if (idx != APUS_DP_NO_KEY)
		return idx;
	idx = apus_dp_keytable_add(&cache->keys, key, key_bytes);
	if (idx == APUS_DP_NO_KEY)
		return idx;
	if (cache->limits.key_bytes_max == 0)
		cache->recent_idx = idx;
	memset(&cache->instances[idx], 0, sizeof(cache->instances[idx]));
	cache->instances[idx].oldest = cache->instances[idx].newest = NONE;
	return idx;
}

/* --- samples ----------------------------------------------------------------------------------- */

/* All is read before anything is written: to the compiler any of these stores may change any of the
 * indices. */
static void list_append(struct apus_dp_cache *cache, struct apus_dp_cache_instance *inst,
			uint32_t slot)
{
	struct apus_dp_entry *entries = cache->entries, *e = &entries[slot];
	uint32_t prev = cache->tail, inst_prev = inst->newest, count = inst->count;

	cache->count++;
	cache->tail = inst->newest = slot;
	inst->count = count + 1;
	e->next = e->inst_next = NONE;
	e->prev = prev;
	e->inst_prev = inst_prev;
	*(prev != NONE ? &entries[prev].next : &cache->head) = slot;
	*(inst_prev != NONE ? &entries[inst_prev].inst_next : &inst->oldest) = slot;
}

static void list_remove(struct apus_dp_cache *cache, uint32_t slot)
{
	struct apus_dp_entry *e = &cache->entries[slot];
	struct apus_dp_cache_instance *inst = &cache->instances[e->instance_idx];

	*(e->prev != NONE ? &cache->entries[e->prev].next : &cache->head) = e->next;
	*(e->next != NONE ? &cache->entries[e->next].prev : &cache->tail) = e->prev;
	*(e->inst_prev != NONE ? &cache->entries[e->inst_prev].inst_next : &inst->oldest) =
		e->inst_next;
	*(e->inst_next != NONE ? &cache->entries[e->inst_next].inst_prev : &inst->newest) =
		e->inst_prev;
	inst->count--;
	cache->count--;
}

void apus_dp_cache_remove(struct apus_dp_cache *cache, uint32_t slot)
{
	index_remove(cache, slot);
	list_remove(cache, slot);
	cache->entries[slot].seq = 0;
	apus_dp_cache_abandon(cache, slot);
}

void apus_dp_cache_append(struct apus_dp_cache *cache, uint32_t slot)
{
	const struct apus_dp_entry *entry = &cache->entries[slot];
	struct apus_dp_cache_instance *inst = &cache->instances[entry->instance_idx];

	inst->unregistered = (entry->kind & APUS_UNREGISTER) != 0;
	index_add(cache, slot);
	list_append(cache, inst, slot);
}

uint32_t apus_dp_cache_add(struct apus_dp_cache *cache, uint32_t slot,
			   const struct apus_dp_entry *entry)
{
	uint32_t displaced = 0;

	for (; apus_dp_cache_would_displace(cache, entry->instance_idx); displaced++)
		apus_dp_cache_remove(cache, cache->instances[entry->instance_idx].oldest);
	if (entry != &cache->entries[slot])
		cache->entries[slot] = *entry;
	apus_dp_cache_append(cache, slot);
	return displaced;
}

static APUS_NOINLINE uint32_t exchange(struct apus_dp_cache *cache, uint32_t slot)
{
	apus_dp_cache_remove(cache, slot);
	return apus_dp_cache_acquire(cache);
}

uint32_t apus_dp_cache_displace(struct apus_dp_cache *cache, uint32_t instance_idx)
{
	uint32_t slot = cache->instances[instance_idx].oldest;

	if (APUS_UNLIKELY(slot >= cache->pool.slot_count || cache->pool.holds[slot] != 1))
		return exchange(cache, slot);
	index_remove(cache, slot);
	list_remove(cache, slot);
	return slot;
}

/* Without strays nobody moves in the index, and each sample that goes is the oldest of its instance.
 * An acknowledgement ends hundreds: the list by number is mended once, behind the last. */
static uint32_t cut_off(struct apus_dp_cache *cache, apus_seq seq)
{
	struct apus_dp_entry *entries = cache->entries;
	uint32_t slot = cache->head, removed = 0;

	for (; slot != NONE && entries[slot].seq <= seq; removed++) {
		struct apus_dp_entry *e = &entries[slot];
		struct apus_dp_cache_instance *inst = &cache->instances[e->instance_idx];
		const uint32_t next = e->next, inst_next = e->inst_next;

		put(cache, home(cache, e->seq), NONE);
		e->seq = 0;
		inst->oldest = inst_next;
		inst->count--;
		*(inst_next != NONE ? &entries[inst_next].inst_prev : &inst->newest) = NONE;
		apus_dp_cache_abandon(cache, slot);
		slot = next;
	}
	cache->head = slot;
	*(slot != NONE ? &entries[slot].prev : &cache->tail) = NONE;
	cache->count -= removed;
	return removed;
}

uint32_t apus_dp_cache_remove_to(struct apus_dp_cache *cache, apus_seq seq)
{
	uint32_t removed = 0;

	for (; cache->strays && cache->entries[cache->head].seq <= seq; removed++)
		apus_dp_cache_remove(cache, cache->head);
	if (cache->head == NONE || cache->entries[cache->head].seq > seq)
		return removed;
	return removed + cut_off(cache, seq);
}
