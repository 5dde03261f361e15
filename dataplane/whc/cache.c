/* SPDX-License-Identifier: Apache-2.0 */
/* The writer history cache; see cache.h. */
#include "dataplane/whc/cache.h"

#define NONE APUS_SHM_NO_SLOT

#define SLOTS_MAX (UINT32_C(1) << 29)
/* A free slot of a growing pool keeps a small buffer, which saves the next sample two steps. */
#define KEEP_BYTES 1024
/* A table that could grow keeps its unregistered instances for late joiners up to this size. */
#define EVICT_FROM_INSTANCES 256

static uint32_t *bucket_of(const struct apus_dp_cache *cache, apus_seq seq)
{
	return &cache->by_seq[(uint32_t)seq & cache->seq_mask];
}

static void hash(struct apus_dp_cache *cache, uint32_t slot)
{
	uint32_t *bucket = bucket_of(cache, cache->entries[slot].seq);

	cache->entries[slot].hash_next = *bucket;
	*bucket = slot + 1;
}

static APUS_ALWAYS_INLINE void unhash(struct apus_dp_cache *cache, uint32_t slot)
{
	uint32_t *link = bucket_of(cache, cache->entries[slot].seq);

	while (*link != slot + 1)
		link = &cache->entries[*link - 1].hash_next;
	*link = cache->entries[slot].hash_next;
}

/* --- memory ---------------------------------------------------------------------------------- */

static int resize_slots(struct apus_dp_cache *cache, uint32_t count, struct apus_shm_arena *arena,
			struct apus_budget *budget)
{
	const uint32_t buckets = UINT32_C(2) << (31 - __builtin_clz(count | 1));
	const struct apus_dp_array arrays[] = {
		APUS_DP_ARRAY(cache->entries, count, cache->slots_used),
		APUS_DP_ARRAY(cache->by_seq, buckets, 0),
	};

	if (count > SLOTS_MAX ||
	    apus_dp_block_resize(&cache->slot_block, arrays, 2, arena, budget) != 0)
		return APUS_ENOMEM;
	cache->slot_count = count;
	cache->seq_mask = buckets - 1;
	for (uint32_t slot = 0; slot < cache->slots_used; slot++)
		if (cache->entries[slot].seq)
			hash(cache, slot);
	return 0;
}

static int resize_instances(struct apus_dp_cache *cache, uint32_t count,
			    struct apus_shm_arena *arena, struct apus_budget *budget)
{
	const struct apus_dp_array arrays[] = {
		APUS_DP_ARRAY(cache->instances, count, cache->keys.used),
		APUS_DP_ARRAY(cache->deadlines.nodes, count,
			      apus_dp_deadlines_are_set(&cache->deadlines) ? cache->keys.used : 0),
	};
	int rc = apus_dp_block_resize(&cache->instance_block, arrays, 2, arena, budget);

	if (rc == 0)
		cache->instance_capacity = count;
	return rc;
}

static bool are_valid(const struct apus_dp_cache_limits *l)
{
	return l->max_samples && l->max_samples <= SLOTS_MAX / 2 && l->max_instances &&
	       l->max_instances <= SLOTS_MAX && l->lent_slots <= 1u << 23 &&
	       l->loaned_slots <= 1u << 23 && l->attached_slots <= 1u << 23 &&
	       l->payload_bytes_max >= 4 && l->payload_bytes_max <= APUS_DP_POOL_BYTES_MAX;
}

static uint32_t all_slots(const struct apus_dp_cache_limits *l)
{
	return l->max_samples + 1 + l->lent_slots + l->loaned_slots + l->attached_slots;
}

static int init_payloads(struct apus_dp_cache *cache, uint32_t slots, struct apus_shm_arena *arena,
			 unsigned segment_flags)
{
	const struct apus_dp_cache_limits *l = &cache->limits;

	if (!(l->grows & (APUS_GROWS_SAMPLES | APUS_GROWS_SAMPLE_BYTES))) {
		cache->keep_bytes = UINT32_MAX;
		/* If that fails the pool is private, and the first match tries again. */
		if (l->lent_slots && !l->attached_slots && !l->shares_later && !arena &&
		    apus_dp_pool_init_fixed_shared(&cache->pool, l->payload_bytes_max, slots,
						   cache->budget, segment_flags) == 0)
			return 0;
		return apus_dp_pool_init_fixed(&cache->pool, l->payload_bytes_max, slots, arena,
					       segment_flags |
						       (l->attached_slots ? APUS_SHM_OWN : 0));
	}
	cache->keep_bytes = KEEP_BYTES;
	apus_dp_pool_init(&cache->pool, cache->budget);
	/* A loaned buffer cannot move later. Without a descriptor the readers use the network. */
	if (l->lent_slots && l->loaned_slots)
		(void)apus_dp_cache_share(cache);
	return 0;
}

int apus_dp_cache_init(struct apus_dp_cache *cache, const struct apus_dp_cache_limits *limits,
		       struct apus_shm_arena *arena, struct apus_budget *budget,
		       unsigned segment_flags)
{
	const uint32_t slots =
		all_slots(limits) - (arena || limits->shares_later ? limits->lent_slots : 0);
	const bool has_few = limits->grows & APUS_GROWS_INSTANCES;
	const uint32_t instances = has_few ? 1 : limits->max_instances;

	*cache = (struct apus_dp_cache){.limits = *limits,
					.budget = budget,
					.head = NONE,
					.tail = NONE,
					.first_free = NONE,
					.first_listed = APUS_DP_NO_KEY};
	apus_dp_deadlines_init(&cache->deadlines, NULL, 0);
	if (!are_valid(limits))
		return APUS_EINVAL;
	if (resize_slots(cache, limits->grows & APUS_GROWS_SAMPLES ? 3 : slots, arena, NULL) != 0 ||
	    resize_instances(cache, instances, arena, NULL) != 0 ||
	    apus_dp_keytable_reserve(&cache->keys, instances, has_few ? 0 : limits->key_bytes_max,
				     arena, NULL) != 0)
		return APUS_ENOMEM;
	return init_payloads(cache, slots, arena, segment_flags);
}

void apus_dp_cache_fini(struct apus_dp_cache *cache)
{
	apus_dp_pool_fini(&cache->pool);
	apus_dp_keytable_fini(&cache->keys, cache->budget);
	apus_dp_block_fini(&cache->slot_block, cache->budget);
	apus_dp_block_fini(&cache->instance_block, cache->budget);
	memset(cache, 0, sizeof(*cache));
}

/* Copies the history into new buffers, which a first pass has shown to be there. */
static void move_payloads(struct apus_dp_cache *cache, struct apus_dp_pool *to)
{
	for (uint32_t slot = 0; slot < cache->slots_used; slot++) {
		struct apus_dp_entry *e = &cache->entries[slot];
		const uint8_t *old = e->payload;

		e->payload = e->refs ? apus_dp_pool_get(to, e->room_bytes) : NULL;
		e->room_bytes = e->payload ? apus_dp_pool_room(e->payload) : 0;
		if (!e->payload)
			continue;
		memcpy(apus_dp_buffer_of(e->payload)->user, apus_dp_buffer_of(old)->user,
		       sizeof(struct apus_dp_marks));
		memcpy(e->payload, old, apus_wire_padded(e->payload_bytes));
	}
}

int apus_dp_cache_share(struct apus_dp_cache *cache)
{
	const struct apus_dp_cache_limits *l = &cache->limits;
	struct apus_dp_buffer *taken = NULL;
	struct apus_dp_pool shared;
	int rc;

	if (apus_dp_pool_is_shared(&cache->pool))
		return 0;
	if ((l->loaned_slots && cache->slots_used) ||
	    (!(l->grows & APUS_GROWS_SAMPLES) && cache->slot_count < all_slots(l) &&
	     resize_slots(cache, all_slots(l), NULL, NULL) != 0))
		return APUS_ENOMEM;
	rc = cache->pool.fixed_bytes
		     ? apus_dp_pool_init_fixed_shared(&shared, l->payload_bytes_max, all_slots(l),
						      cache->budget, 0)
		     : apus_dp_pool_init_shared(&shared, cache->budget);
	if (rc != 0)
		return rc;
	for (uint32_t slot = cache->head; slot != NONE; slot = cache->entries[slot].next) {
		const uint8_t *payload = apus_dp_pool_get(&shared, cache->entries[slot].room_bytes);

		if (!payload) {
			apus_dp_pool_fini(&shared);
			return APUS_ENOMEM;
		}
		apus_dp_buffer_of(payload)->next = taken;
		taken = apus_dp_buffer_of(payload);
	}
	for (struct apus_dp_buffer *next; taken; taken = next) {
		next = taken->next;
		apus_dp_pool_put(&shared, taken->payload);
	}
	move_payloads(cache, &shared);
	apus_dp_pool_fini(&cache->pool);
	cache->pool = shared;
	return 0;
}

/* --- slots ----------------------------------------------------------------------------------- */

uint32_t apus_dp_cache_slots_in_use(const struct apus_dp_cache *cache)
{
	uint32_t count = 0;

	for (uint32_t slot = 0; slot < cache->slots_used; slot++)
		count += cache->entries[slot].refs != 0;
	return count;
}

void apus_dp_cache_free_buffer(struct apus_dp_cache *cache, struct apus_dp_entry *entry)
{
	if (entry->payload)
		apus_dp_pool_put(&cache->pool, entry->payload);
	entry->payload = NULL;
	entry->room_bytes = 0;
}

/* Acquires a slot without a buffer. */
static uint32_t acquire_bare(struct apus_dp_cache *cache)
{
	uint32_t slot = cache->first_free;

	if (slot != NONE)
		cache->first_free = cache->entries[slot].next;
	else if (cache->slots_used < cache->slot_count ||
		 (!cache->pool.fixed_bytes &&
		  resize_slots(cache, 2 * cache->slot_count + 1, NULL, cache->budget) == 0))
		slot = cache->slots_used++;
	else
		return NONE;
	cache->entries[slot].refs = 1;
	apus_dp_cache_free_buffer(cache, &cache->entries[slot]);
	return slot;
}

uint32_t apus_dp_cache_acquire_new(struct apus_dp_cache *cache, uint32_t payload_bytes)
{
	const uint32_t slot = acquire_bare(cache);
	uint8_t *payload = slot != NONE ? apus_dp_pool_get(&cache->pool, payload_bytes) : NULL;

	if (payload) {
		cache->entries[slot].payload = payload;
		cache->entries[slot].room_bytes = apus_dp_pool_room(payload);
		return slot;
	}
	if (slot != NONE)
		apus_dp_cache_abandon(cache, slot);
	return NONE;
}

uint32_t apus_dp_cache_keep(struct apus_dp_cache *cache, const uint8_t *payload,
			    uint32_t payload_bytes)
{
	const uint32_t slot = apus_dp_cache_acquire(cache, payload_bytes + !payload_bytes);

	if (slot == NONE || payload_bytes == 0)
		return slot;
	memcpy(cache->entries[slot].payload, payload, payload_bytes);
	/* A datagram carries whole words, so the padding leaves the process too. */
	memset(cache->entries[slot].payload + payload_bytes, 0, -payload_bytes & 3);
	return slot;
}

/* A loan stands in the hash table under a negative number. Each step can be undone, so addresses
 * below 2^63 have different numbers. */
static apus_seq loan_number(const void *address)
{
	uint64_t mixed = (uintptr_t)address * UINT64_C(0x9e3779b97f4a7c15) & INT64_MAX;

	return -1 - (apus_seq)(mixed ^ mixed >> 32);
}

void apus_dp_cache_begin_loan(struct apus_dp_cache *cache, uint32_t slot, const void *address)
{
	cache->entries[slot].seq = loan_number(address);
	hash(cache, slot);
}

uint32_t apus_dp_cache_end_loan(struct apus_dp_cache *cache, const void *address)
{
	const apus_seq number = loan_number(address);
	uint32_t slot = *bucket_of(cache, number) - 1;

	while (slot != NONE && cache->entries[slot].seq != number)
		slot = cache->entries[slot].hash_next - 1;
	if (slot == NONE)
		return NONE;
	unhash(cache, slot);
	cache->entries[slot].seq = 0;
	return slot;
}

/* --- instances ------------------------------------------------------------------------------- */

void apus_dp_cache_unregister(struct apus_dp_cache *cache, uint32_t instance_idx)
{
	struct apus_dp_cache_instance *inst = &cache->instances[instance_idx];

	inst->unregistered = true;
	if (inst->is_listed)
		return;
	inst->is_listed = true;
	inst->next_listed = cache->first_listed;
	cache->first_listed = instance_idx;
}

uint32_t apus_dp_cache_evict(struct apus_dp_cache *cache, apus_seq acked)
{
	uint32_t evicted = 0;

	for (uint32_t *link = &cache->first_listed; *link != APUS_DP_NO_KEY;) {
		const uint32_t idx = *link;
		struct apus_dp_cache_instance *inst = &cache->instances[idx];

		if (inst->unregistered && inst->count && cache->entries[inst->newest].seq > acked) {
			link = &inst->next_listed;
			continue;
		}
		*link = inst->next_listed;
		inst->is_listed = false;
		if (!inst->unregistered)
			continue;
		while (inst->count)
			apus_dp_cache_remove(cache, inst->oldest);
		apus_dp_keytable_remove(&cache->keys, idx);
		evicted++;
	}
	return evicted;
}

static int grow_instances(struct apus_dp_cache *cache, uint32_t key_bytes)
{
	uint32_t count = cache->keys.capacity;

	if (cache->keys.count == count)
		count = 2 * count < cache->limits.max_instances ? 2 * count
								: cache->limits.max_instances;
	if (count > cache->instance_capacity &&
	    resize_instances(cache, count, NULL, cache->budget) != 0)
		return APUS_ENOMEM;
	return apus_dp_keytable_reserve(&cache->keys, count, key_bytes, NULL, cache->budget);
}

int apus_dp_cache_add_instance(struct apus_dp_cache *cache, const uint8_t *key, uint32_t key_bytes,
			       apus_seq acked)
{
	const uint32_t count = cache->keys.count, max = cache->limits.max_instances;
	uint32_t idx;

	if (count == cache->keys.capacity && (count == max || count >= EVICT_FROM_INSTANCES))
		(void)apus_dp_cache_evict(cache, acked);
	if (cache->keys.count == max || key_bytes > cache->limits.key_bytes_max)
		return APUS_ELIMIT;
	idx = apus_dp_keytable_add(&cache->keys, key, key_bytes);
	if (idx == APUS_DP_NO_KEY && grow_instances(cache, key_bytes) == 0)
		idx = apus_dp_keytable_add(&cache->keys, key, key_bytes);
	if (idx == APUS_DP_NO_KEY)
		return APUS_ENOMEM;
	cache->instances[idx] = (struct apus_dp_cache_instance){0};
	return (int)idx;
}

/* --- samples --------------------------------------------------------------------------------- */

uint32_t apus_dp_cache_find(const struct apus_dp_cache *cache, apus_seq seq)
{
	uint32_t slot = seq > 0 ? *bucket_of(cache, seq) - 1 : NONE;

	while (slot != NONE && cache->entries[slot].seq != seq)
		slot = cache->entries[slot].hash_next - 1;
	return slot;
}

/* Searches forwards by number and along the list at once, so the shorter way sets the cost. */
uint32_t apus_dp_cache_find_from(const struct apus_dp_cache *cache, apus_seq seq)
{
	uint32_t slot = cache->head;

	if (slot == NONE || cache->entries[cache->tail].seq < seq)
		return NONE;
	for (apus_seq probe = seq; cache->entries[slot].seq < seq; probe++) {
		const uint32_t found = apus_dp_cache_find(cache, probe);

		if (found != NONE)
			return found;
		slot = cache->entries[slot].next;
	}
	return slot;
}

/* Only a lifespan removes a sample that is not the oldest of its instance. */
static APUS_COLD void unlink_younger(struct apus_dp_cache *cache,
				     struct apus_dp_cache_instance *inst, uint32_t slot)
{
	uint32_t older = inst->oldest;

	while (cache->entries[older].inst_next != slot)
		older = cache->entries[older].inst_next;
	cache->entries[older].inst_next = cache->entries[slot].inst_next;
	if (inst->newest == slot)
		inst->newest = older;
}

static APUS_ALWAYS_INLINE void remove_sample(struct apus_dp_cache *cache, uint32_t slot)
{
	struct apus_dp_entry *entries = cache->entries, *e = &entries[slot];
	struct apus_dp_cache_instance *inst = &cache->instances[e->instance_idx];
	const uint32_t prev = e->prev, next = e->next;

	unhash(cache, slot);
	*(prev != NONE ? &entries[prev].next : &cache->head) = next;
	*(next != NONE ? &entries[next].prev : &cache->tail) = prev;
	if (APUS_LIKELY(inst->oldest == slot))
		inst->oldest = e->inst_next;
	else
		unlink_younger(cache, inst, slot);
	inst->count--;
	cache->count--;
	apus_dp_cache_abandon(cache, slot);
}

void apus_dp_cache_remove(struct apus_dp_cache *cache, uint32_t slot)
{
	remove_sample(cache, slot);
}

uint32_t apus_dp_cache_remove_to(struct apus_dp_cache *cache, apus_seq seq)
{
	uint32_t removed = 0;

	for (; cache->head != NONE && cache->entries[cache->head].seq <= seq; removed++)
		remove_sample(cache, cache->head);
	return removed;
}
