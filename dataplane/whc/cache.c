/* SPDX-License-Identifier: Apache-2.0 */
/* The writer history cache; see cache.h. */
#include "dataplane/whc/cache.h"

#include <stdlib.h>

#define NONE APUS_SHM_NO_SLOT

#define SLOTS_MAX (UINT32_C(1) << 29)
/* A free slot of a growing pool keeps a small buffer, which saves the next sample two steps. */
#define KEEP_BYTES 1024
/* A table that could grow keeps its unregistered instances for late joiners up to this size. */
#define EVICT_FROM_INSTANCES 256

/* --- memory ---------------------------------------------------------------------------------- */

struct slot_arrays {
	struct apus_dp_array at[5];
};

static struct slot_arrays slot_arrays_of(struct apus_dp_cache *cache, uint32_t count)
{
	const uint32_t chunks = apus_dp_chunks_needed(count), used = cache->slots_used;
	const uint32_t loans = cache->limits.loaned_slots + 1;

	return (struct slot_arrays){{
		APUS_DP_ARRAY(cache->entries, count, used),
		APUS_DP_ARRAY(cache->order.slots, chunks, cache->order.used),
		APUS_DP_ARRAY(cache->order.chunks, chunks + 1, used ? cache->order.used + 1 : 0),
		APUS_DP_ARRAY(cache->expiries, count, used),
		APUS_DP_ARRAY(cache->loans, loans, used ? loans : 0),
	}};
}

static int resize_slots(struct apus_dp_cache *cache, uint32_t count, struct apus_shm_arena *arena,
			struct apus_budget *budget)
{
	const struct slot_arrays arrays = slot_arrays_of(cache, count);

	if (count > SLOTS_MAX ||
	    apus_dp_block_resize(&cache->slot_block, arrays.at, APUS_ARRAY_LENGTH(arrays.at), arena,
				 budget) != 0)
		return APUS_ENOMEM;
	cache->slot_count = count;
	return 0;
}

static int resize_instances(struct apus_dp_cache *cache, uint32_t count, uint32_t key_bytes,
			    struct apus_shm_arena *arena, struct apus_budget *budget)
{
	const struct apus_dp_array arrays[] = {
		APUS_DP_DEADLINE_ARRAYS(&cache->deadlines, count, cache->keys.used)};
	int rc = apus_dp_block_resize(&cache->instance_block, arrays, APUS_ARRAY_LENGTH(arrays),
				      arena, budget);

	if (rc == 0)
		rc = apus_dp_keytable_reserve(&cache->keys, count, key_bytes, arena);
	cache->instances = cache->keys.lines;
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
	/* The samples in the journal need slots beside those that they replace. A small cache closes the journal sooner. */
	const uint32_t open = !l->depth                                 ? 0
			      : l->max_samples < 16 * APUS_DP_SHARE_MAX ? l->max_samples / 16
									: APUS_DP_SHARE_MAX;

	return l->max_samples + 1 + open + l->lent_slots + l->loaned_slots + l->attached_slots +
	       l->detached_slots + l->repeat_slots;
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
	if (l->lent_slots && l->loaned_slots) {
		struct apus_dp_cache spare;

		if (apus_dp_cache_prepare_sharing(cache, &spare) == 0)
			(void)apus_dp_cache_share(cache, &spare);
		apus_dp_cache_fini(&spare);
	}
	return 0;
}

int apus_dp_cache_init(struct apus_dp_cache *cache, const struct apus_dp_cache_limits *limits,
		       struct apus_shm_arena *arena, struct apus_budget *budget,
		       unsigned segment_flags)
{
	const uint32_t slots =
		all_slots(limits) - (arena || limits->shares_later ? limits->lent_slots : 0);
	/* apus_dp_cache_share() copies the slots under the worker lock, so a long history has them all at once. */
	const bool lacks_lent_slots = slots < all_slots(limits) &&
				      !(limits->grows & APUS_GROWS_SAMPLES) &&
				      (arena || limits->max_samples < limits->lent_slots);
	const uint32_t slot_count = limits->grows & APUS_GROWS_SAMPLES ? 3
				    : lacks_lent_slots                 ? slots
								       : all_slots(limits);
	const bool has_few = limits->grows & APUS_GROWS_INSTANCES;
	const uint32_t instances = has_few ? 1 : limits->max_instances;

	*cache = (struct apus_dp_cache){.limits = *limits,
					.budget = budget,
					.head = NONE,
					.tail = NONE,
					.first_free = NONE,
					.lacks_lent_slots = lacks_lent_slots,
					.keys.budget = budget};
	apus_dp_deadlines_init(&cache->deadlines, &cache->keys);
	if (!are_valid(limits))
		return APUS_EINVAL;
	if (resize_slots(cache, slot_count, arena, NULL) != 0 ||
	    resize_instances(cache, instances, has_few ? 0 : limits->key_bytes_max, arena, NULL) !=
		    0)
		return APUS_ENOMEM;
	apus_shm_reserve_touch(&cache->slot_block.memory, segment_flags);
	apus_shm_reserve_touch(&cache->instance_block.memory, segment_flags);
	apus_shm_reserve_touch(&cache->keys.block.memory, segment_flags);
	apus_shm_reserve_touch(&cache->keys.hash.now.block.memory, segment_flags);
	return init_payloads(cache, slots, arena, segment_flags);
}

void apus_dp_cache_fini(struct apus_dp_cache *cache)
{
	if (cache->private_pool)
		apus_dp_pool_fini(cache->private_pool);
	free(cache->private_pool);
	apus_dp_pool_fini(&cache->pool);
	apus_dp_keytable_fini(&cache->keys);
	apus_dp_block_fini(&cache->slot_block, cache->budget);
	apus_dp_block_fini(&cache->instance_block, cache->budget);
}

static struct apus_dp_pool *pool_of(struct apus_dp_cache *cache, const uint8_t *payload)
{
	return cache->private_pool && apus_dp_buffer_of(payload)->line == APUS_DP_PRIVATE_LINE
		       ? cache->private_pool
		       : &cache->pool;
}

bool apus_dp_cache_share_slot(struct apus_dp_cache *cache, uint32_t slot)
{
	struct apus_dp_entry *e = &cache->entries[slot];
	uint8_t *payload;

	if (pool_of(cache, e->payload) == &cache->pool)
		return true;
	payload = apus_dp_pool_get(&cache->pool, e->room_bytes);
	if (!payload)
		return false;
	memcpy(apus_dp_buffer_of(payload)->user, apus_dp_buffer_of(e->payload)->user,
	       sizeof(apus_dp_buffer_of(payload)->user));
	memcpy(payload, e->payload, apus_wire_padded(e->payload_bytes));
	apus_dp_cache_free_buffer(cache, e);
	e->payload = payload;
	e->room_bytes = apus_dp_pool_room(payload);
	return true;
}

int apus_dp_cache_prepare_sharing(const struct apus_dp_cache *cache,
				  struct apus_dp_cache *spare_out)
{
	const struct apus_dp_cache_limits *l = &cache->limits;

	*spare_out = (struct apus_dp_cache){.limits = *l, .budget = cache->budget};
	if (apus_dp_pool_is_shared(&cache->pool))
		return 0;
	spare_out->private_pool = calloc(1, sizeof(*spare_out->private_pool));
	if (!spare_out->private_pool ||
	    (cache->lacks_lent_slots && resize_slots(spare_out, all_slots(l), NULL, NULL) != 0))
		return APUS_ENOMEM;
	if (!cache->pool.fixed_bytes)
		return apus_dp_pool_init_shared(&spare_out->pool, cache->budget,
						l->payload_bytes_max > KEEP_BYTES);
	return apus_dp_pool_init_fixed_shared(&spare_out->pool, l->payload_bytes_max, all_slots(l),
					      cache->budget,
					      cache->pool.segment.huge ? APUS_SHM_HUGE : 0);
}

static void move_slots(struct apus_dp_cache *cache, struct apus_dp_cache *spare)
{
	const struct slot_arrays from = slot_arrays_of(cache, 0), to = slot_arrays_of(spare, 0);
	const struct apus_dp_block old = cache->slot_block;

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(from.at); i++)
		apus_dp_array_move(&from.at[i], apus_dp_array_start(&to.at[i]));
	cache->slot_block = spare->slot_block;
	spare->slot_block = old;
	cache->slot_count = spare->slot_count;
}

int apus_dp_cache_share(struct apus_dp_cache *cache, struct apus_dp_cache *spare)
{
	if (apus_dp_pool_is_shared(&cache->pool))
		return 0;
	if (cache->limits.loaned_slots && cache->slots_used)
		return APUS_ENOMEM;
	if (cache->slot_count < spare->slot_count)
		move_slots(cache, spare);
	*spare->private_pool = cache->pool;
	cache->pool = spare->pool;
	apus_dp_pool_init(&spare->pool, NULL);
	if (cache->slots_used) {
		cache->private_pool = spare->private_pool;
		spare->private_pool = NULL;
	}
	return 0;
}

/* Free slots keep their small buffers, which would keep every chunk. The first keeps its own. */
void apus_dp_cache_trim(struct apus_dp_cache *cache)
{
	if (!cache->pool.chunks && !cache->private_pool)
		return;
	for (uint32_t slot = cache->first_free; slot != NONE; slot = cache->entries[slot].link)
		if (slot != cache->first_free)
			apus_dp_cache_free_buffer(cache, &cache->entries[slot]);
	apus_dp_pool_trim(&cache->pool);
	if (cache->private_pool)
		apus_dp_pool_trim(cache->private_pool);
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
		apus_dp_pool_put(pool_of(cache, entry->payload), entry->payload);
	entry->payload = NULL;
	entry->room_bytes = 0;
}

uint32_t apus_dp_cache_acquire_new(struct apus_dp_cache *cache, uint32_t payload_bytes)
{
	if (cache->first_free == NONE &&
	    (cache->slots_used < cache->slot_count ||
	     (!cache->pool.fixed_bytes &&
	      resize_slots(cache, 2 * cache->slot_count + 1, NULL, cache->budget) == 0))) {
		cache->first_free = cache->slots_used++;
		cache->entries[cache->first_free].link = NONE;
	}
	if (cache->first_free != NONE) {
		struct apus_dp_entry *e = &cache->entries[cache->first_free];

		apus_dp_cache_free_buffer(cache, e);
		if ((e->payload = apus_dp_pool_get(&cache->pool, payload_bytes))) {
			e->room_bytes = apus_dp_pool_room(e->payload);
			return apus_dp_cache_acquire(cache, 0);
		}
	}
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

/* A loan has its hashed address as a negative number. Each step can be undone, so addresses
 * below 2^63 have different numbers. */
static apus_seq loan_number(const void *address)
{
	uint64_t mixed = (uintptr_t)address * UINT64_C(0x9e3779b97f4a7c15) & INT64_MAX;

	return -1 - (apus_seq)(mixed ^ mixed >> 32);
}

static uint32_t *loan_bucket(const struct apus_dp_cache *cache, apus_seq number)
{
	return &cache->loans[(uint32_t)number * (cache->limits.loaned_slots + UINT64_C(1)) >> 32];
}

void apus_dp_cache_begin_loan(struct apus_dp_cache *cache, uint32_t slot, const void *address)
{
	uint32_t *bucket = loan_bucket(cache, cache->entries[slot].seq = loan_number(address));

	cache->entries[slot].link = *bucket;
	*bucket = slot + 1;
}

uint32_t apus_dp_cache_end_loan(struct apus_dp_cache *cache, const void *address)
{
	const apus_seq number = loan_number(address);
	uint32_t *link = loan_bucket(cache, number), slot;

	while ((slot = *link - 1) != NONE && cache->entries[slot].seq != number)
		link = &cache->entries[slot].link;
	if (slot == NONE)
		return NONE;
	*link = cache->entries[slot].link;
	cache->entries[slot].seq = 0;
	return slot;
}

/* --- instances ------------------------------------------------------------------------------- */

void apus_dp_cache_unregister(struct apus_dp_cache *cache, uint32_t instance_idx)
{
	struct apus_dp_cache_instance *all = cache->instances, *inst = &all[instance_idx];

	inst->unregistered = true;
	if (inst->is_listed)
		return;
	inst->is_listed = true;
	*(cache->listed_count++ ? &all[cache->last_listed].next_listed : &cache->first_listed) =
		instance_idx;
	cache->last_listed = instance_idx;
}

/* A write fails if nothing is evicted, so only a search that has found something ends early. */
uint32_t apus_dp_cache_evict(struct apus_dp_cache *cache, apus_seq acked)
{
	const uint32_t listed = cache->listed_count;
	uint32_t evicted = 0;

	for (uint32_t n = 0; n < listed && (n < APUS_DP_SLICE || !evicted); n++) {
		const uint32_t idx = cache->first_listed;
		struct apus_dp_cache_instance *inst = &cache->instances[idx];

		cache->first_listed = inst->next_listed;
		cache->listed_count--;
		inst->is_listed = false;
		if (!inst->unregistered)
			continue;
		if (inst->count && cache->entries[inst->newest].seq > acked) {
			apus_dp_cache_unregister(cache, idx);
			continue;
		}
		if (inst->count && cache->entries[inst->newest].seq > cache->evicted_seq)
			cache->evicted_seq = cache->entries[inst->newest].seq;
		while (inst->count)
			apus_dp_cache_remove(cache, inst->oldest);
		apus_dp_keytable_remove(&cache->keys, idx);
		evicted++;
	}
	return evicted;
}

int apus_dp_cache_add_instance(struct apus_dp_cache *cache, const uint8_t *key, uint32_t key_bytes,
			       apus_seq acked)
{
	const uint32_t count = cache->keys.count, max = cache->limits.max_instances;
	const uint32_t room = cache->keys.capacity, doubled = 2 * room < max ? 2 * room : max;
	uint32_t idx;

	if (count == room && (count == max || count >= EVICT_FROM_INSTANCES))
		(void)apus_dp_cache_evict(cache, acked);
	if (cache->keys.count == max || key_bytes > cache->limits.key_bytes_max)
		return APUS_ELIMIT;
	idx = apus_dp_keytable_add(&cache->keys, key, key_bytes);
	if (idx == APUS_DP_NO_KEY &&
	    resize_instances(cache, cache->keys.count == room ? doubled : room, key_bytes, NULL,
			     cache->budget) == 0)
		idx = apus_dp_keytable_add(&cache->keys, key, key_bytes);
	if (idx == APUS_DP_NO_KEY)
		return APUS_ENOMEM;
	apus_invariant(cache->instances[idx].count == 0 && !cache->instances[idx].is_listed);
	cache->instances[idx].unregistered = cache->instances[idx].has_key_hash = false;
	return (int)idx;
}

/* --- samples --------------------------------------------------------------------------------- */

uint32_t apus_dp_cache_find_from(const struct apus_dp_cache *cache, apus_seq seq)
{
	uint32_t slot;

	if (cache->head == NONE)
		return NONE;
	if (cache->tail != NONE && cache->entries[cache->tail].seq <= seq)
		return cache->entries[cache->tail].seq == seq ? cache->tail : NONE;
	slot = apus_dp_chunks_find(&cache->order, cache->entries, seq);
	apus_invariant(slot == NONE || cache->entries[slot].seq >= seq);
	return slot;
}

uint32_t apus_dp_cache_find(const struct apus_dp_cache *cache, apus_seq seq)
{
	const uint32_t slot = apus_dp_cache_find_from(cache, seq);

	return slot != NONE && cache->entries[slot].seq == seq ? slot : NONE;
}

static APUS_ALWAYS_INLINE void leave_instance(struct apus_dp_cache *cache, uint32_t slot)
{
	struct apus_dp_cache_instance *inst = &cache->instances[cache->entries[slot].instance_idx];
	uint32_t *link = &inst->oldest;

	apus_invariant(inst->count && cache->count >= inst->count);
	/* A lifespan or an extra unregister removes a sample that is not the oldest of its instance. */
	for (; APUS_UNLIKELY(*link != slot); link = &cache->entries[*link].link)
		if (inst->newest == slot && cache->entries[*link].link == slot)
			inst->newest = *link;
	*link = cache->entries[slot].link;
	inst->count--;
	cache->count--;
}

uint32_t apus_dp_cache_add_repeat(struct apus_dp_cache *cache, uint32_t original, apus_seq seq)
{
	const struct apus_dp_entry from = cache->entries[original];
	const uint32_t slot = apus_dp_cache_keep(cache, from.payload, from.payload_bytes);
	struct apus_dp_entry *e;

	if (slot == APUS_SHM_NO_SLOT)
		return slot;
	e = &cache->entries[slot];
	*e = (struct apus_dp_entry){.seq = seq,
				    .source = from.source,
				    .payload = e->payload,
				    .room_bytes = e->room_bytes,
				    .payload_bytes = from.payload_bytes,
				    .instance_idx = from.instance_idx,
				    .refs = 1,
				    .kind = from.kind,
				    .key_only = from.key_only,
				    .marked = true,
				    .detached = true,
				    .is_repeat = true};
	e->position = apus_dp_chunks_add(&cache->order, cache->entries, seq, &(uint32_t){1});
	*apus_dp_chunks_place(&cache->order, e->position) = slot;
	if (from.expires)
		apus_dp_cache_set_expiry(cache, slot, cache->expiries[original]);
	cache->repeat_count++;
	return cache->tail = slot;
}

void apus_dp_cache_detach(struct apus_dp_cache *cache, uint32_t slot)
{
	leave_instance(cache, slot);
	cache->entries[slot].detached = true;
}

/* Frees a sample, but for its place in the order. */
static APUS_ALWAYS_INLINE void forget(struct apus_dp_cache *cache, uint32_t slot)
{
	struct apus_dp_entry *e = &cache->entries[slot];

	apus_invariant(e->seq > 0 && e->refs);
	if (APUS_UNLIKELY(e->detached)) {
		cache->repeat_count -= e->is_repeat;
		e->detached = e->is_repeat = false;
	} else {
		leave_instance(cache, slot);
	}
	apus_dp_cache_abandon(cache, slot);
}

void apus_dp_cache_remove(struct apus_dp_cache *cache, uint32_t slot)
{
	const uint32_t position = cache->entries[slot].position;

	apus_invariant(*apus_dp_chunks_place(&cache->order, position) == slot);
	if (slot == cache->head)
		cache->head = slot == cache->tail ? NONE : apus_dp_cache_next(cache, slot);
	if (slot == cache->tail)
		cache->tail = NONE;
	forget(cache, slot);
	apus_dp_chunks_remove(&cache->order, cache->entries, position / APUS_DP_CHUNK_PLACES,
			      UINT64_C(1) << position % APUS_DP_CHUNK_PLACES, 1);
}

/* Removes samples that have left their instances, and starts to fetch their buffers for the next writes. */
static void remove_replaced(struct apus_dp_cache *cache, const uint32_t *slots, uint32_t count)
{
	struct apus_dp_entry *const entries = cache->entries;

	for (uint32_t i = 0; i < count; i++) {
		const struct apus_dp_entry *e = &entries[slots[i]];

		__builtin_prefetch(e->payload);
		__builtin_prefetch(e->payload + e->payload_bytes - 1);
		apus_dp_chunks_remove(&cache->order, entries, e->position / APUS_DP_CHUNK_PLACES,
				      UINT64_C(1) << e->position % APUS_DP_CHUNK_PLACES, 1);
	}
	for (uint32_t i = count; i-- > 0;)
		apus_dp_cache_abandon(cache, slots[i]);
	cache->count -= count;
	cache->head = apus_dp_chunks_next(&cache->order, 0);
}

uint32_t apus_dp_cache_link(struct apus_dp_cache *cache, const uint32_t *slots,
			    const uint32_t *instances, uint32_t count)
{
	const uint32_t depth = cache->limits.depth ? cache->limits.depth : UINT32_MAX;
	struct apus_dp_cache_instance *const all = cache->instances;
	struct apus_dp_entry *const entries = cache->entries;
	uint32_t replaced[APUS_DP_SHARE_MAX], replaced_count = 0;

	for (uint32_t i = 0; i < count; i++) {
		const uint32_t slot = slots[i], idx = instances[i];
		struct apus_dp_cache_instance *inst = &all[idx];
		uint32_t kept = inst->count;

		if (kept >= depth) {
			replaced[replaced_count++] = inst->oldest;
			if (--kept)
				inst->oldest = entries[inst->oldest].link;
		}
		if (kept)
			entries[inst->newest].link = slot;
		else
			inst->oldest = slot;
		entries[slot].instance_idx = idx;
		inst->newest = slot;
		inst->count = kept + 1;
	}
	if (replaced_count)
		remove_replaced(cache, replaced, replaced_count);
	return replaced_count;
}

void apus_dp_cache_link_extra(struct apus_dp_cache *cache, uint32_t slot)
{
	struct apus_dp_cache_instance *inst = &cache->instances[cache->entries[slot].instance_idx];

	apus_invariant(inst->count && inst->count == cache->limits.depth);
	cache->entries[inst->newest].link = slot;
	inst->newest = slot;
	inst->count++;
}

/* Removes the samples up to `seq` from the first chunk of the order. Returns how many. */
static APUS_NOINLINE uint32_t remove_from_first_chunk(struct apus_dp_cache *cache, apus_seq seq)
{
	struct apus_dp_chunks *o = &cache->order;
	const uint32_t chunk = cache->entries[cache->head].position / APUS_DP_CHUNK_PLACES,
		       *slots = o->slots[chunk - 1];
	uint64_t left = o->chunks[chunk].live;
	uint32_t count = 0;

	for (; left && cache->entries[slots[__builtin_ctzll(left)]].seq <= seq;
	     left &= left - 1, count++)
		forget(cache, slots[__builtin_ctzll(left)]);
	apus_dp_chunks_remove(o, cache->entries, chunk, ~left, count);
	cache->head = apus_dp_chunks_next(o, 0);
	if (cache->head == NONE)
		cache->tail = NONE;
	return count;
}

bool apus_dp_cache_remove_to(struct apus_dp_cache *cache, apus_seq seq)
{
	/* Removal in order costs half of what a step of a slice may. */
	for (uint32_t count = 0; apus_dp_cache_first(cache, INT64_MAX) <= seq;) {
		if (count + APUS_DP_CHUNK_PLACES > 2 * APUS_DP_SLICE)
			return false;
		count += remove_from_first_chunk(cache, seq);
	}
	return true;
}
