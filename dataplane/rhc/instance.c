/* SPDX-License-Identifier: Apache-2.0 */
/* The instance table: its layout and growth, its hash tables and its idle list. */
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

static uint32_t least(uint32_t a, uint32_t b)
{
	return a < b ? a : b;
}

/* ---- hash tables ---------------------------------------------------------------------------- */

static uint32_t hash_of(const struct apus_dp_instances *t, const uint8_t key_hash[16])
{
	const uint32_t hash =
		apus_key_hash(key_hash, 16, apus_key_words_of(key_hash, 16), t->options.seed);

	return hash + !hash;
}

static int64_t stored_hash(const void *form, uint32_t idx)
{
	const int64_t hash = ((const struct apus_dp_hash_form *)form)->hashes[idx];

	return hash ? hash : -1;
}

static struct apus_dp_hash_owner owner_of(const struct apus_dp_instances *t, int form)
{
	return (struct apus_dp_hash_owner){stored_hash, &t->forms[form], t->options.budget};
}

static bool has_form(const struct apus_dp_instances *t, int form)
{
	return t->options.hash_forms >> form & 1;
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
	uint32_t idx;

	if (!has_form(t, form))
		return NULL;
	s = apus_dp_hash_begin(&t->forms[form].table, hash_of(t, key_hash));
	while ((idx = apus_dp_hash_next(&t->forms[form].table, &s)) != APUS_DP_HASH_END) {
		if (t->forms[form].hashes[idx] != s.hash)
			continue;
		compute_key_hash(t, &t->items[idx], form, own);
		if (memcmp(own, key_hash, sizeof(own)) == 0)
			return &t->items[idx];
	}
	return NULL;
}

struct apus_dp_instance_cold *apus_dp_instance_cold(const struct apus_dp_instances *t,
						    const struct apus_dp_instance *i)
{
	const uint32_t idx = apus_dp_instance_idx(i);

	if (!i->has_cold) {
		t->items[idx].has_cold = true;
		t->cold[idx] = (struct apus_dp_instance_cold){
			.kept = NONE, .kept_current = NONE, .floor_time = APUS_WALL_NONE};
	}
	return &t->cold[idx];
}

struct apus_dp_instance *apus_dp_instances_get(const struct apus_dp_instances *t,
					       apus_instance handle)
{
	uint32_t idx = (uint32_t)handle - 1;

	return idx < t->keys.used && t->items[idx].handle == handle ? &t->items[idx] : NULL;
}

struct apus_dp_instance *apus_dp_instances_from(const struct apus_dp_instances *t, uint32_t idx)
{
	while (idx < t->keys.used && t->items[idx].handle == APUS_INSTANCE_NONE)
		idx++;
	return idx < t->keys.used ? &t->items[idx] : NULL;
}

/* ---- layout and growth ---------------------------------------------------------------------- */

/* This function and the next take their memory from `arena`, or with NULL from the budget. */
static bool resize_writers(struct apus_dp_instances *t, uint32_t capacity, uint32_t slots,
			   struct apus_shm_arena *arena)
{
	const uint32_t words = slots > APUS_DP_NEAR_WRITERS ? (slots + 63) / 64 : 0;
	const struct apus_dp_array array = {&t->more_writers, capacity, words * sizeof(uint64_t),
					    t->more_words ? t->keys.used : 0,
					    t->more_words * sizeof(uint64_t)};

	if (words && apus_dp_block_resize(&t->writer_block, &array, 1, arena,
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
	void *no_extra = NULL;
	size_t count = 8;
	struct apus_dp_array arrays[8 + APUS_DP_HASH_FORMS] = {
		APUS_DP_ARRAY(t->cold, n, used),
		APUS_DP_DEADLINE_ARRAYS(&t->deadlines, n, used),
		APUS_DP_ARRAY(t->occupied, (n + 63) / 64, (used + 63) / 64),
		APUS_DP_ARRAY(t->events, apus_dp_instances_event_room(n), t->event_count),
		{o->extra ? o->extra : &no_extra, n, o->extra_bytes, o->extra ? used : 0, 0},
	};

	for (int form = 0; form < APUS_DP_HASH_FORMS; form++) {
		if (!has_form(t, form))
			continue;
		arrays[count++] =
			(struct apus_dp_array)APUS_DP_ARRAY(t->forms[form].hashes, n, used);
		if (apus_dp_hash_reserve(&t->forms[form].table, owner_of(t, form), n, arena))
			return;
	}
	if (apus_dp_block_resize(&t->block, arrays, count, arena, arena ? NULL : o->budget) == 0 &&
	    resize_writers(t, n, o->match_count_max, arena))
		(void)apus_dp_keytable_reserve(&t->keys, n, key_bytes, arena);
	t->items = t->keys.lines;
}

/* Returns the bytes that the table takes. With `memory` NULL it only measures. */
static size_t lay_out(struct apus_dp_instances *t, const struct apus_dp_instances_options *o,
		      void *memory)
{
	struct apus_dp_hash_form trial[APUS_DP_HASH_FORMS] = {0};
	struct apus_shm_arena arena = {.base = memory};
	struct apus_dp_hash_form *forms =
		apus_shm_arena_take(&arena, o->hash_forms ? sizeof(trial) : 0);

	*t = (struct apus_dp_instances){
		.options = *o,
		.keys = {.seed = o->seed, .budget = o->budget},
		.forms = memory ? forms : trial,
		.idle_first = NONE,
		.idle_last = NONE,
	};
	apus_dp_deadlines_init(&t->deadlines, &t->keys);
	resize(t, o->grows ? least(o->capacity, FIRST_CAPACITY) : o->capacity,
	       o->grows ? 0 : o->key_bytes_max, &arena);
	t->forms = forms;
	return arena.used_bytes;
}

size_t apus_dp_instances_bytes(const struct apus_dp_instances_options *options)
{
	struct apus_dp_instances_options o = *options;
	struct apus_dp_instances t;

	if (o.capacity < 1 || o.capacity > CAPACITY_MAX || o.match_count_max > MATCHES_MAX ||
	    o.key_bytes_max > KEY_MAX || (o.key_bytes_max == 0 && o.capacity != 1))
		return 0;
	o.extra = NULL;
	return lay_out(&t, &o, NULL);
}

int apus_dp_instances_init(struct apus_dp_instances *t,
			   const struct apus_dp_instances_options *options, void *memory)
{
	size_t bytes = apus_dp_instances_bytes(options);

	if (bytes == 0)
		return APUS_EINVAL;
	if (!options->zeroed)
		memset(memory, 0, bytes);
	lay_out(t, options, memory);
	return 0;
}

void apus_dp_instances_fini(struct apus_dp_instances *t)
{
	for (int form = 0; form < APUS_DP_HASH_FORMS; form++)
		if (has_form(t, form))
			apus_dp_hash_fini(&t->forms[form].table, t->options.budget);
	apus_dp_keytable_fini(&t->keys);
	apus_dp_block_fini(&t->block, t->options.budget);
	apus_dp_block_fini(&t->writer_block, t->options.budget);
}

void apus_dp_instances_reserve(struct apus_dp_instances *t, size_t key_bytes)
{
	uint32_t capacity = t->keys.capacity;

	if (key_bytes > t->options.key_bytes_max)
		return;
	if (t->keys.count == capacity && (t->idle_count < IDLE_KEPT || t->keeps_idle))
		capacity = least(2 * capacity, t->options.capacity);
	if (capacity != t->keys.capacity || !apus_dp_keytable_fits(&t->keys, key_bytes))
		resize(t, capacity, (uint32_t)key_bytes, NULL);
}

bool apus_dp_instances_add_slots(struct apus_dp_instances *t, uint32_t count)
{
	return resize_writers(t, t->keys.capacity, count, NULL);
}

/* ---- adding and dropping -------------------------------------------------------------------- */

/* Makes two instances neighbours in the idle list; NONE is an end. A new instance is idle for a
 * moment, and mostly the only idle one, so the ends have no links that would touch its cold part. */
static void join_idle(struct apus_dp_instances *t, uint32_t prev, uint32_t next)
{
	if (prev == NONE)
		t->idle_first = next;
	if (next == NONE)
		t->idle_last = prev;
	if (prev != NONE && next != NONE) {
		apus_dp_instance_cold(t, &t->items[prev])->idle_next = next;
		apus_dp_instance_cold(t, &t->items[next])->idle_prev = prev;
	}
}

static void set_idle(struct apus_dp_instances *t, struct apus_dp_instance *i, bool idle)
{
	const uint32_t idx = apus_dp_instance_idx(i);

	if (i->idle == idle)
		return;
	if (idle) {
		join_idle(t, t->idle_last, idx);
		t->idle_last = idx;
	} else {
		join_idle(t, idx == t->idle_first ? NONE : t->cold[idx].idle_prev,
			  idx == t->idle_last ? NONE : t->cold[idx].idle_next);
	}
	t->idle_count += idle ? 1 : -1;
	i->idle = idle;
}

void apus_dp_instances_update_idle(struct apus_dp_instances *t, struct apus_dp_instance *i)
{
	set_idle(t, i,
		 i->first == NONE && i->pins == 0 &&
			 (i->writers == 0 || i->state == APUS_STATE_DISPOSED));
}

bool apus_dp_instances_room(const struct apus_dp_instances *t, size_t key_bytes)
{
	return key_bytes <= t->options.key_bytes_max &&
	       apus_dp_keytable_fits(&t->keys, key_bytes) &&
	       (t->keys.count < t->keys.capacity || t->idle_count);
}

void apus_dp_instances_drop(struct apus_dp_instances *t, struct apus_dp_instance *i)
{
	const uint32_t idx = apus_dp_instance_idx(i);

	apus_invariant(i->idle && i->first == NONE && i->pins == 0 && i->sample_count == 0);
	if (t->options.dropped)
		t->options.dropped(t->options.dropped_context, i);
	set_idle(t, i, false);
	for (int form = 0; form < APUS_DP_HASH_FORMS; form++) {
		if (!has_form(t, form))
			continue;
		apus_dp_hash_remove(&t->forms[form].table, owner_of(t, form), idx);
		t->forms[form].hashes[idx] = 0;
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

	if (!apus_dp_instances_room(t, key_bytes))
		return NULL;
	if (t->keys.count == t->keys.capacity)
		apus_dp_instances_drop(t, &t->items[t->idle_first]);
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
	for (int form = 0; form < APUS_DP_HASH_FORMS; form++) {
		if (!has_form(t, form))
			continue;
		compute_key_hash(t, i, form, key_hash);
		t->forms[form].hashes[idx] = hash_of(t, key_hash);
		apus_dp_hash_add(&t->forms[form].table, owner_of(t, form), idx);
	}
	set_idle(t, i, true);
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
	return i->writers & FAR_WRITERS && slot < t->options.match_count_max &&
	       *far_word(t, i, slot) >> slot % 64 & 1;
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
	i->writers |= UINT32_C(1) << least(slot, APUS_DP_NEAR_WRITERS);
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
		i->writers &= ~(UINT32_C(1) << least(slot, APUS_DP_NEAR_WRITERS));
	return true;
}
