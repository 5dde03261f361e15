/* SPDX-License-Identifier: Apache-2.0 */
/* The instance table: its layout and growth, its key hashes and its lists. */
#include "dataplane/rhc/instance.h"

#include "base/invariant.h"

#define NONE APUS_DP_NONE

#define CAPACITY_MAX (1u << 24)
#define MATCHES_MAX  (1u << 16)
#define KEY_MAX      (APUS_DP_KEY_FREE - 1)
#define FAR_WRITERS  (UINT32_C(1) << APUS_DP_NEAR_WRITERS)

/* Instances with which a table that follows use begins. */
#define FIRST_CAPACITY 8
/* Such a table keeps this many idle instances before it evicts one rather than grow. */
#define IDLE_KEPT 256

/* ---- hash tables ---------------------------------------------------------------------------- */

static uint32_t hash_of(const struct apus_dp_instances *t, const uint8_t key_hash[16])
{
	const uint32_t hash =
		apus_key_hash(key_hash, 16, apus_key_words_of(key_hash, 16), t->options.seed);

	return hash + !hash;
}

static int64_t stored_hash(const void *table, uint32_t item)
{
	const int64_t hash = ((const struct apus_dp_instances *)table)->hashes[item];

	return hash ? hash : -1;
}

static struct apus_dp_hash_owner owner_of(const struct apus_dp_instances *t)
{
	return (struct apus_dp_hash_owner){stored_hash, t, t->options.budget, t->hashes,
					   sizeof(uint32_t)};
}

static void compute_key_hash(const struct apus_dp_instances *t, const struct apus_dp_instance *i,
			     int form, uint8_t hash_out[16])
{
	t->options.key_hash(t->options.key_hash_context, form, apus_dp_instances_key(t, i),
			    i->key_bytes, hash_out);
}

/* Such searches are rare, so the table computes a key hash again and does not store it. */
struct apus_dp_instance *apus_dp_instances_find_hash(const struct apus_dp_instances *t,
						     const uint8_t key_hash[16], int form)
{
	struct apus_dp_hash_search s;
	uint8_t own[16];
	uint32_t item;

	if (!(t->options.hash_forms >> form & 1))
		return NULL;
	s = apus_dp_hash_begin(&t->by_key_hash, hash_of(t, key_hash));
	while ((item = apus_dp_hash_next(&t->by_key_hash, &s)) != APUS_DP_HASH_END) {
		if (t->hashes[item] != s.hash)
			continue;
		compute_key_hash(t, &t->items[item / t->form_count], form, own);
		if (memcmp(own, key_hash, sizeof(own)) == 0)
			return &t->items[item / t->form_count];
	}
	return NULL;
}

struct apus_dp_instance_cold *apus_dp_instance_cold(const struct apus_dp_instances *t,
						    const struct apus_dp_instance *i)
{
	const uint32_t idx = apus_dp_instance_idx(i);

	if (!i->has_cold) {
		t->items[idx].has_cold = true;
		t->cold[idx] = (struct apus_dp_instance_cold){.kept = NONE,
							      .kept_current = NONE,
							      .waiting = NONE,
							      .floor_time = APUS_WALL_NONE};
	}
	return &t->cold[idx];
}

struct apus_dp_instance *apus_dp_instances_get(const struct apus_dp_instances *t,
					       apus_instance handle)
{
	uint32_t idx = (uint32_t)handle - 1;

	return idx < t->keys.used && t->items[idx].handle == handle ? &t->items[idx] : NULL;
}

/* ---- layout and growth ---------------------------------------------------------------------- */

static uint32_t footprint_words(uint32_t instance_count)
{
	return (instance_count + APUS_DP_FOOTPRINT_WORD - 1) / APUS_DP_FOOTPRINT_WORD;
}

/* This function and the next take their memory from `arena`, or with NULL from the budget. */
bool apus_dp_instances_add_slots(struct apus_dp_instances *t, uint32_t capacity, uint32_t slots,
				 struct apus_shm_arena *arena)
{
	const uint32_t words = slots > APUS_DP_NEAR_WRITERS ? (slots + 63) / 64 : 0;
	const struct apus_dp_array arrays[] = {
		{&t->footprints, footprint_words(capacity), slots * sizeof(uint64_t),
		 footprint_words(t->keys.used), t->options.match_count_max * sizeof(uint64_t)},
		{&t->more_writers, capacity, words * sizeof(uint64_t),
		 t->more_words ? t->keys.used : 0, t->more_words * sizeof(uint64_t)},
	};

	if (apus_dp_block_resize(&t->writer_block, arrays, words ? 2 : 1, arena,
				 arena ? NULL : t->options.budget) != 0)
		return false;
	t->more_words = words;
	t->options.match_count_max = slots;
	return true;
}

/* The key table grows last, because its capacity is the one that counts. */
static void resize(struct apus_dp_instances *t, uint32_t n, uint32_t key_bytes,
		   struct apus_shm_arena *arena)
{
	const struct apus_dp_instances_options *o = &t->options;
	const uint32_t used = t->keys.used;
	const struct apus_dp_array arrays[] = {
		APUS_DP_ARRAY(t->cold, n, used),
		APUS_DP_DEADLINE_ARRAYS(&t->deadlines, n, used),
		APUS_DP_ARRAY(t->occupied, (n + 63) / 64, (used + 63) / 64),
		APUS_DP_ARRAY(t->unswept, footprint_words(n), footprint_words(used)),
		APUS_DP_ARRAY(t->events, apus_dp_instances_event_room(n), t->event_count),
		{&t->hashes, n, t->form_count * sizeof(*t->hashes), used, 0},
	};

	if (t->form_count &&
	    apus_dp_hash_reserve(&t->by_key_hash, owner_of(t), n * t->form_count, arena) != 0)
		return;
	if (apus_dp_block_resize(&t->block, arrays, APUS_ARRAY_LENGTH(arrays), arena,
				 arena ? NULL : o->budget) == 0 &&
	    apus_dp_instances_add_slots(t, n, o->match_count_max, arena))
		(void)apus_dp_keytable_reserve(&t->keys, n, key_bytes, arena);
	t->items = t->keys.lines;
}

bool apus_dp_instances_init(struct apus_dp_instances *t, const struct apus_dp_instances_options *o,
			    struct apus_shm_arena *arena)
{
	if (o->capacity < 1 || o->capacity > CAPACITY_MAX || o->match_count_max > MATCHES_MAX ||
	    o->key_bytes_max > KEY_MAX || (o->key_bytes_max == 0 && o->capacity != 1))
		return false;
	*t = (struct apus_dp_instances){.options = *o,
					.keys = {.seed = o->seed, .budget = o->budget},
					.form_count = (uint32_t)__builtin_popcount(o->hash_forms)};
	apus_dp_deadlines_init(&t->deadlines, &t->keys);
	resize(t, o->grows ? (uint32_t)apus_seq_min(o->capacity, FIRST_CAPACITY) : o->capacity,
	       o->grows ? 0 : o->key_bytes_max, arena);
	return true;
}

void apus_dp_instances_fini(struct apus_dp_instances *t)
{
	apus_dp_hash_fini(&t->by_key_hash, t->options.budget);
	apus_dp_keytable_fini(&t->keys);
	apus_dp_block_fini(&t->block, t->options.budget);
	apus_dp_block_fini(&t->writer_block, t->options.budget);
}

void apus_dp_instances_reserve(struct apus_dp_instances *t, size_t key_bytes)
{
	uint32_t capacity = t->keys.capacity;

	if (key_bytes > t->options.key_bytes_max)
		return;
	if (t->keys.count == capacity &&
	    (t->lists[APUS_DP_IDLE].count < IDLE_KEPT || t->keeps_idle))
		capacity = (uint32_t)apus_seq_min(2 * capacity, t->options.capacity);
	if (capacity != t->keys.capacity || !apus_dp_keytable_fits(&t->keys, key_bytes))
		resize(t, capacity, (uint32_t)key_bytes, NULL);
}

/* ---- adding and dropping -------------------------------------------------------------------- */

/* A new instance is idle for a moment, and mostly the only idle one, so the ends of a list have no
 * links that would touch its cold part. */
void apus_dp_instances_list(struct apus_dp_instances *t, struct apus_dp_instance *i,
			    enum apus_dp_list list, bool is_listed)
{
	struct apus_dp_instance_list *l =
		&t->lists[list + (list == APUS_DP_PURGE && i->state == APUS_STATE_DISPOSED)];
	const uint32_t idx = apus_dp_instance_idx(i);

	if (apus_dp_instance_is_in(i, list) == is_listed)
		return;
	i->listed ^= 1 << list;
	if (is_listed && l->count++ == 0) {
		l->first = l->last = idx;
	} else if (is_listed) {
		apus_dp_instance_cold(t, i)->links[list].prev = l->last;
		apus_dp_instance_cold(t, &t->items[l->last])->links[list].next = idx;
		l->last = idx;
	} else if (--l->count) {
		const struct apus_dp_links own = t->cold[idx].links[list];

		*(idx == l->first ? &l->first : &t->cold[own.prev].links[list].next) = own.next;
		*(idx == l->last ? &l->last : &t->cold[own.next].links[list].prev) = own.prev;
	}
}

void apus_dp_instances_update_idle(struct apus_dp_instances *t, struct apus_dp_instance *i)
{
	apus_dp_instances_list(t, i, APUS_DP_IDLE,
			       i->first == NONE && i->refs == 0 &&
				       (i->writers == 0 || i->state == APUS_STATE_DISPOSED));
}

bool apus_dp_instances_room(const struct apus_dp_instances *t, size_t key_bytes)
{
	return key_bytes <= t->options.key_bytes_max &&
	       apus_dp_keytable_fits(&t->keys, key_bytes) &&
	       (t->keys.count < t->keys.capacity || t->lists[APUS_DP_IDLE].count);
}

void apus_dp_instances_drop(struct apus_dp_instances *t, struct apus_dp_instance *i)
{
	const uint32_t idx = apus_dp_instance_idx(i);

	apus_invariant(apus_dp_instance_is_in(i, APUS_DP_IDLE) && i->first == NONE && i->refs == 0);
	t->has_forgotten |= i->ever_stored;
	apus_dp_deadlines_stop(&t->deadlines, idx, t->clock);
	while (i->listed)
		apus_dp_instances_list(t, i, __builtin_ctz(i->listed), false);
	for (uint32_t item = idx * t->form_count; item < (idx + 1) * t->form_count; item++) {
		apus_dp_hash_remove(&t->by_key_hash, owner_of(t), item);
		t->hashes[item] = 0;
	}
	if (i->writers & FAR_WRITERS)
		memset(t->more_writers + (size_t)idx * t->more_words, 0,
		       t->more_words * sizeof(uint64_t));
	apus_dp_keytable_remove(&t->keys, idx);
	i->owner = (uint32_t)(i->handle >> 32); /* a free line keeps its count of uses there */
	i->handle = APUS_INSTANCE_NONE;
}

struct apus_dp_instance *apus_dp_instances_insert(struct apus_dp_instances *t, const uint8_t *key,
						  size_t key_bytes)
{
	struct apus_dp_instance *i;
	uint8_t key_hash[16];
	uint32_t idx;

	apus_dp_instances_reserve(t, key_bytes);
	if (!apus_dp_instances_room(t, key_bytes))
		return NULL;
	if (t->keys.count == t->keys.capacity)
		apus_dp_instances_drop(t, &t->items[t->lists[APUS_DP_IDLE].first]);
	idx = apus_dp_keytable_add(&t->keys, key, (uint32_t)key_bytes);
	i = &t->items[idx];
	*i = (struct apus_dp_instance){
		.key_words = i->key_words,
		.key_bytes = i->key_bytes,
		.handle = (apus_instance)(i->owner + 1) << 32 | (idx + 1),
		.state = APUS_STATE_ALIVE,
		.view_new = true,
		.owner = NONE,
		.first = NONE,
		.last = NONE,
		.epoch = t->epoch,
	};
	for (uint32_t item = idx * t->form_count, forms = t->options.hash_forms; forms;
	     forms &= forms - 1) {
		compute_key_hash(t, i, __builtin_ctz(forms), key_hash);
		t->hashes[item] = hash_of(t, key_hash);
		apus_dp_hash_add(&t->by_key_hash, owner_of(t), item++);
	}
	apus_dp_instances_list(t, i, APUS_DP_IDLE, true);
	return i;
}

/* ---- writers -------------------------------------------------------------------------------- */

static uint64_t *far_word(const struct apus_dp_instances *t, const struct apus_dp_instance *i,
			  uint32_t slot)
{
	return &t->more_writers[(size_t)apus_dp_instance_idx(i) * t->more_words + slot / 64];
}

bool apus_dp_instances_is_registered(const struct apus_dp_instances *t,
				     const struct apus_dp_instance *i, uint32_t slot)
{
	if (slot < APUS_DP_NEAR_WRITERS)
		return i->writers >> slot & 1;
	return slot < t->options.match_count_max && apus_dp_instances_has_far_writer(t, i, slot);
}

bool apus_dp_instances_register(struct apus_dp_instances *t, struct apus_dp_instance *i,
				uint32_t slot)
{
	if (slot >= t->options.match_count_max || apus_dp_instances_is_registered(t, i, slot))
		return false;
	if (slot >= APUS_DP_NEAR_WRITERS) {
		*far_word(t, i, slot) |= UINT64_C(1) << slot % 64;
		apus_dp_instance_cold(t, i)->far_writers++;
	}
	i->writers |= UINT32_C(1) << apus_seq_min(slot, APUS_DP_NEAR_WRITERS);
	apus_dp_instances_mark(t, i, slot);
	return true;
}

bool apus_dp_instances_unregister(struct apus_dp_instances *t, struct apus_dp_instance *i,
				  uint32_t slot)
{
	if (!apus_dp_instances_is_registered(t, i, slot))
		return false;
	if (slot >= APUS_DP_NEAR_WRITERS)
		*far_word(t, i, slot) &= ~(UINT64_C(1) << slot % 64);
	if (slot < APUS_DP_NEAR_WRITERS || --apus_dp_instance_cold(t, i)->far_writers == 0)
		i->writers &= ~(UINT32_C(1) << apus_seq_min(slot, APUS_DP_NEAR_WRITERS));
	return true;
}
