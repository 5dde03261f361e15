/* SPDX-License-Identifier: Apache-2.0 */
/* The instance table: its layout and growth, its hash tables and its idle list. */
#include "dataplane/rhc/instance.h"

#define NONE APUS_DP_NONE

#define CAPACITY_MAX (1u << 24)
#define MATCHES_MAX  (1u << 16)
#define KEY_MAX      (1u << 16)

/* Dimensions with which a table that follows use begins. */
#define FIRST_CAPACITY  8
#define FIRST_KEY_BYTES 32
/* Such a table keeps this many idle instances before it evicts one rather than grow. */
#define IDLE_KEPT 256

static uint32_t least(uint32_t a, uint32_t b)
{
	return a < b ? a : b;
}

/* ---- hash tables ---------------------------------------------------------------------------- */

static uint32_t hash_of(const struct apus_dp_instances *t, const uint8_t *bytes, size_t count)
{
	return apus_key_hash(bytes, count, apus_key_words_of(bytes, count), t->options.seed);
}

static uint32_t home_of(const struct apus_dp_instances *t, int table, uint32_t idx)
{
	return (table == 0 ? t->items[idx].hash : hash_of(t, t->key_hashes[table - 1][idx], 16)) &
	       t->bucket_mask;
}

static void add_to_tables(struct apus_dp_instances *t, uint32_t idx)
{
	for (unsigned left = t->tables; left; left &= left - 1) {
		const int table = __builtin_ctz(left);
		uint32_t b = home_of(t, table, idx);

		while (t->buckets[table][b] != 0)
			b = (b + 1) & t->bucket_mask;
		t->buckets[table][b] = idx + 1;
	}
}

/* Backward-shift deletion: an item whose probe passes over the hole moves into the hole. */
static void remove_from_table(struct apus_dp_instances *t, int table, uint32_t idx)
{
	uint32_t *buckets = t->buckets[table], mask = t->bucket_mask, hole = home_of(t, table, idx);

	while (buckets[hole] != idx + 1)
		hole = (hole + 1) & mask;
	for (uint32_t b = (hole + 1) & mask; buckets[b] != 0; b = (b + 1) & mask) {
		if (((b - home_of(t, table, buckets[b] - 1)) & mask) >= ((b - hole) & mask)) {
			buckets[hole] = buckets[b];
			hole = b;
		}
	}
	buckets[hole] = 0;
}

struct apus_dp_instance *apus_dp_instances_find_hash(const struct apus_dp_instances *t,
						     const uint8_t key_hash[16], int form)
{
	const uint32_t *buckets = t->buckets[1 + form];

	if (!(t->options.hash_forms >> form & 1))
		return NULL;
	for (uint32_t b = hash_of(t, key_hash, 16); buckets[b & t->bucket_mask]; b++) {
		struct apus_dp_instance *i = &t->items[buckets[b & t->bucket_mask] - 1];

		if (memcmp(t->key_hashes[form][i->idx], key_hash, 16) == 0)
			return i;
	}
	return NULL;
}

struct apus_dp_instance *apus_dp_instances_get(const struct apus_dp_instances *t,
					       apus_instance handle)
{
	uint32_t idx = (uint32_t)handle - 1;

	return idx < t->used && t->items[idx].handle == handle ? &t->items[idx] : NULL;
}

struct apus_dp_instance *apus_dp_instances_from(const struct apus_dp_instances *t, uint32_t idx)
{
	while (idx < t->used && t->items[idx].handle == APUS_INSTANCE_NONE)
		idx++;
	return idx < t->used ? &t->items[idx] : NULL;
}

/* ---- layout and growth ---------------------------------------------------------------------- */

/* Moves the arrays into memory for another shape: from `arena`, or with NULL from the budget. */
static bool reshape(struct apus_dp_instances *t, struct apus_dp_instances_shape shape,
		    struct apus_shm_arena *arena)
{
	const struct apus_dp_instances_options *o = &t->options;
	const size_t n = shape.capacity, used = t->used;
	const size_t buckets = (size_t)4 << (31 - __builtin_clz(shape.capacity - 1 + (n == 1)));
	const bool has[APUS_DP_HASH_FORMS] = {o->hash_forms & 1, o->hash_forms & 2,
					      o->hash_forms & 4};
	void *no_extra = NULL;
	const struct apus_dp_array arrays[] = {
		APUS_DP_ARRAY(t->items, n, used),
		APUS_DP_ARRAY(t->deadlines.nodes, n, used),
		APUS_DP_ARRAY(t->occupied, (n + 63) / 64, (used + 63) / 64),
		APUS_DP_ARRAY(t->buckets[0], buckets, 0),
		APUS_DP_ARRAY(t->buckets[1], has[0] * buckets, 0),
		APUS_DP_ARRAY(t->key_hashes[0], has[0] * n, has[0] * used),
		APUS_DP_ARRAY(t->buckets[2], has[1] * buckets, 0),
		APUS_DP_ARRAY(t->key_hashes[1], has[1] * n, has[1] * used),
		APUS_DP_ARRAY(t->buckets[3], has[2] * buckets, 0),
		APUS_DP_ARRAY(t->key_hashes[2], has[2] * n, has[2] * used),
		{&t->keys, n, shape.key_bytes, used, t->shape.key_bytes},
		{&t->more_writers, n, shape.more_words * sizeof(uint64_t),
		 t->shape.more_words ? used : 0, t->shape.more_words * sizeof(uint64_t)},
		{o->extra ? o->extra : &no_extra, n, o->extra_bytes, o->extra ? used : 0, 0},
	};

	if (apus_dp_block_resize(&t->block, arrays, APUS_ARRAY_LENGTH(arrays), arena,
				 arena ? NULL : o->budget) != 0)
		return false;
	t->shape = shape;
	t->bucket_mask = (uint32_t)buckets - 1;
	for (uint32_t idx = 0; idx < used; idx++)
		if (t->items[idx].handle != APUS_INSTANCE_NONE)
			add_to_tables(t, idx);
	return true;
}

/* Returns the bytes that the table takes. With `memory` NULL it only measures. */
static size_t lay_out(struct apus_dp_instances *t, const struct apus_dp_instances_options *o,
		      void *memory)
{
	struct apus_shm_arena arena = {.base = memory};

	*t = (struct apus_dp_instances){
		.options = *o,
		.tables = 1 | (unsigned)o->hash_forms << 1,
		.free_first = NONE,
		.idle_first = NONE,
		.idle_last = NONE,
	};
	apus_dp_deadlines_init(&t->deadlines, NULL, 0);
	reshape(t,
		(struct apus_dp_instances_shape){
			o->grows ? least(o->capacity, FIRST_CAPACITY) : o->capacity,
			o->grows ? least(o->key_bytes_max, FIRST_KEY_BYTES) : o->key_bytes_max,
			o->match_count_max ? (o->match_count_max - 1) / 64 : 0},
		&arena);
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
	apus_dp_block_fini(&t->block, t->options.budget);
}

void apus_dp_instances_reserve(struct apus_dp_instances *t, size_t key_bytes)
{
	struct apus_dp_instances_shape shape = t->shape;

	if (key_bytes > t->options.key_bytes_max)
		return;
	if (t->count == shape.capacity && t->idle_count < IDLE_KEPT)
		shape.capacity = least(2 * shape.capacity, t->options.capacity);
	while (shape.key_bytes < key_bytes)
		shape.key_bytes = least(2 * shape.key_bytes, t->options.key_bytes_max);
	if (shape.capacity != t->shape.capacity || shape.key_bytes != t->shape.key_bytes)
		(void)reshape(t, shape, NULL);
}

bool apus_dp_instances_add_slots(struct apus_dp_instances *t, uint32_t count)
{
	struct apus_dp_instances_shape shape = t->shape;

	shape.more_words = (count - 1) / 64;
	if (shape.more_words > t->shape.more_words && !reshape(t, shape, NULL))
		return false;
	t->options.match_count_max = count;
	return true;
}

/* ---- adding and dropping -------------------------------------------------------------------- */

static void set_idle(struct apus_dp_instances *t, struct apus_dp_instance *i, bool idle)
{
	if (i->idle == idle)
		return;
	if (idle) {
		i->idle_prev = t->idle_last;
		i->idle_next = NONE;
	}
	*(i->idle_prev == NONE ? &t->idle_first : &t->items[i->idle_prev].idle_next) =
		idle ? i->idx : i->idle_next;
	*(i->idle_next == NONE ? &t->idle_last : &t->items[i->idle_next].idle_prev) =
		idle ? i->idx : i->idle_prev;
	t->idle_count += idle ? 1 : -1;
	i->idle = idle;
}

void apus_dp_instances_update_idle(struct apus_dp_instances *t, struct apus_dp_instance *i)
{
	set_idle(t, i,
		 i->first == NONE && i->pins == 0 &&
			 (i->writer_count == 0 || i->state == APUS_STATE_DISPOSED));
}

bool apus_dp_instances_room(const struct apus_dp_instances *t, size_t key_bytes)
{
	return key_bytes <= t->shape.key_bytes && (t->count < t->shape.capacity || t->idle_count);
}

void apus_dp_instances_drop(struct apus_dp_instances *t, struct apus_dp_instance *i)
{
	if (t->options.dropped)
		t->options.dropped(t->options.dropped_context, i);
	set_idle(t, i, false);
	for (unsigned left = t->tables; left; left &= left - 1)
		remove_from_table(t, __builtin_ctz(left), i->idx);
	i->handle = APUS_INSTANCE_NONE;
	i->idle_next = t->free_first;
	t->free_first = i->idx;
	t->count--;
}

struct apus_dp_instance *apus_dp_instances_insert(struct apus_dp_instances *t, const uint8_t *key,
						  size_t key_bytes)
{
	const struct apus_dp_instances_options *o = &t->options;
	struct apus_dp_instance *i;
	uint32_t idx, reuse_count;

	if (!apus_dp_instances_room(t, key_bytes))
		return NULL;
	if (t->count == t->shape.capacity)
		apus_dp_instances_drop(t, &t->items[t->idle_first]);
	idx = t->free_first == NONE ? t->used++ : t->free_first;
	i = &t->items[idx];
	if (idx == t->free_first)
		t->free_first = i->idle_next;
	reuse_count = i->reuse_count + 1;
	*i = (struct apus_dp_instance){
		.key_words = apus_key_words_of(key, key_bytes),
		.key_bytes = (uint32_t)key_bytes,
		.idx = idx,
		.handle = (apus_instance)reuse_count << 32 | (idx + 1),
		.state = APUS_STATE_ALIVE,
		.view_new = true,
		.owner = NONE,
		.first = NONE,
		.last = NONE,
		.invalid = NONE,
		.kept = NONE,
		.kept_current = NONE,
		.hash = hash_of(t, key, key_bytes),
		.reuse_count = reuse_count,
		.floor_time = APUS_WALL_NONE,
	};
	memset(t->more_writers + (size_t)idx * t->shape.more_words, 0,
	       (size_t)t->shape.more_words * 8);
	if (key_bytes)
		memcpy(t->keys + (size_t)idx * t->shape.key_bytes, key, key_bytes);
	for (int form = 0; o->hash_forms >> form; form++)
		if (o->hash_forms >> form & 1)
			o->key_hash(o->key_hash_context, form, key, key_bytes,
				    t->key_hashes[form][idx]);
	add_to_tables(t, idx);
	t->count++;
	set_idle(t, i, true);
	return i;
}

/* ---- writers -------------------------------------------------------------------------------- */

static uint64_t *writer_word(const struct apus_dp_instances *t, uint32_t idx, uint32_t slot)
{
	return slot < 64 ? &t->items[idx].writers
			 : &t->more_writers[(size_t)idx * t->shape.more_words + slot / 64 - 1];
}

bool apus_dp_instances_is_registered(const struct apus_dp_instances *t,
				     const struct apus_dp_instance *i, uint32_t slot)
{
	return slot < t->options.match_count_max && *writer_word(t, i->idx, slot) >> slot % 64 & 1;
}

bool apus_dp_instances_register(struct apus_dp_instances *t, struct apus_dp_instance *i,
				uint32_t slot)
{
	if (slot >= t->options.match_count_max || apus_dp_instances_is_registered(t, i, slot))
		return false;
	*writer_word(t, i->idx, slot) |= UINT64_C(1) << slot % 64;
	i->writer_count++;
	return true;
}

bool apus_dp_instances_unregister(struct apus_dp_instances *t, struct apus_dp_instance *i,
				  uint32_t slot)
{
	if (!apus_dp_instances_is_registered(t, i, slot))
		return false;
	*writer_word(t, i->idx, slot) &= ~(UINT64_C(1) << slot % 64);
	i->writer_count--;
	return true;
}
