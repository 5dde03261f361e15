/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The store of TypeObjects; see the header.
 *
 * Entries stand in one array and are found by a chained hash table; an entry is free, wanted, given up, or
 * holds an object. Walks over what a type refers to mark entries with the number of the walk and keep the
 * ones still to be looked at in a stack of as many places, so that neither depth nor cycles matter.
 */
#include "control/types/types.h"

#include "base/fresh.h"

#include <apus/core.h>
#include <stdlib.h>

#define NONE UINT32_MAX
/* A request is repeated after this time, doubled each time, so often. */
#define ASK_AGAIN_NS (200 * APUS_NS_PER_MS)
#define ASK_TIMES    5
/* What was given up may be wanted again after this time. */
#define FORGIVE_NS (5 * APUS_NS_PER_SEC)

/* Entries up to which the store grows for the types of peers. */
#define PEER_ENTRIES_MAX 65536u

enum state { FREE, WANTED, GIVEN_UP, LOCAL, LEARNT };

struct entry {
	struct apus_wire_type_hash hash;
	struct apus_wire_type_hash minimal; /* of complete local ones */
	enum state state;
	uint32_t next; /* hash chain, or free list */
	uint64_t walk; /* number of the last walk that met it */
	uint64_t kept; /* number of the last clearing that kept it */

	/* WANTED, GIVEN_UP. */
	struct apus_prefix from;
	struct apus_mono due;       /* when to ask, or when it may be wanted again */
	struct apus_mono yields_at; /* from then on, another source may take the place of `from` */
	uint32_t asked;

	/* LOCAL, LEARNT. */
	struct apus_wire_type_object object;
	uint8_t *memory; /* what `object` points to; then, of learnt ones, the bytes */
	uint64_t memory_bytes;
	const uint8_t *bytes;
	uint32_t byte_count;
};

struct apus_ctl_types {
	struct apus_ctl_types_config config;
	struct apus_ctl_types_counters counters;
	struct entry *entries;
	uint32_t *buckets; /* complements of indices: untouched memory says NONE */
	uint32_t mask;
	uint32_t
		free; /* given back; NONE: those from `unused` on are, and have never been touched */
	uint32_t unused;
	uint32_t *stack; /* of a walk */
	uint32_t stack_count;
	uint32_t entry_capacity, stack_capacity; /* at least config.entries */
	size_t charged_bytes;
	uint64_t walk, clearing, version, bytes;
	uint32_t wanted_count;
	bool full;
	bool news;
};

/* ---- entries ------------------------------------------------------------------------------------ */

static uint32_t *bucket_of(const struct apus_ctl_types *t, const struct apus_wire_type_hash *hash)
{
	uint64_t key;

	memcpy(&key, hash->bytes, sizeof(key));
	key = (key ^ hash->kind ^ t->config.seed) * UINT64_C(0x9e3779b97f4a7c15);
	return &t->buckets[(key >> 32) & t->mask];
}

static struct entry *find(const struct apus_ctl_types *t, const struct apus_wire_type_hash *hash)
{
	uint32_t idx = ~*bucket_of(t, hash);

	while (idx != NONE && !apus_wire_type_hash_equal(&t->entries[idx].hash, hash))
		idx = t->entries[idx].next;
	return idx == NONE ? NULL : &t->entries[idx];
}

static bool is_known(const struct entry *e)
{
	return e && e->state >= LOCAL;
}

static struct entry *make(struct apus_ctl_types *t, const struct apus_wire_type_hash *hash)
{
	uint32_t idx = t->free, *bucket = bucket_of(t, hash);
	struct entry *e;

	if (idx == NONE && t->unused == t->config.entries) {
		t->full = true;
		apus_counter_add(&t->counters.refused, 1);
		return NULL;
	}
	if (idx == NONE)
		idx = t->unused++;
	else
		t->free = t->entries[idx].next;
	e = &t->entries[idx];
	memset(e, 0, sizeof(*e));
	e->hash = *hash;
	e->next = ~*bucket;
	*bucket = ~idx;
	return e;
}

static void set_state(struct apus_ctl_types *t, struct entry *e, enum state state)
{
	t->wanted_count -= e->state == WANTED;
	t->wanted_count += state == WANTED;
	t->news |= e->state == WANTED && state == GIVEN_UP;
	e->state = state;
}

static void drop(struct apus_ctl_types *t, struct entry *e)
{
	uint32_t idx = (uint32_t)(e - t->entries), *bucket = bucket_of(t, &e->hash);
	uint32_t first = ~*bucket, *link = &first;

	while (*link != idx)
		link = &t->entries[*link].next;
	*link = e->next;
	*bucket = ~first;
	t->bytes -= e->memory_bytes;
	free(e->memory);
	set_state(t, e, FREE);
	memset(e, 0, sizeof(*e));
	e->next = t->free;
	t->free = idx;
}

/* ---- life --------------------------------------------------------------------------------------- */

static bool reserve_entries(struct apus_ctl_types *t, uint32_t count)
{
	return APUS_FRESH_RESERVE(t->entries, t->entry_capacity, count) &&
	       APUS_FRESH_RESERVE(t->stack, t->stack_capacity, count);
}

/* Without memory the chains get longer instead. */
static void double_buckets(struct apus_ctl_types *t)
{
	uint32_t *buckets = apus_fresh_alloc(2 * ((size_t)t->mask + 1), sizeof(*buckets));

	if (!buckets)
		return;
	apus_fresh_free(t->buckets, (size_t)t->mask + 1, sizeof(*buckets));
	t->buckets = buckets;
	t->mask = 2 * t->mask + 1;
	for (uint32_t i = 0; i < t->unused; i++) {
		uint32_t *bucket = bucket_of(t, &t->entries[i].hash);

		if (t->entries[i].state == FREE)
			continue;
		t->entries[i].next = ~*bucket;
		*bucket = ~i;
	}
}

bool apus_ctl_types_grow(struct apus_ctl_types *t, bool is_for_peers)
{
	const uint32_t count = t->config.entries;
	const size_t bytes = count * (sizeof(*t->entries) + 2 * sizeof(uint32_t));
	uint32_t used = 0;

	for (uint32_t i = 0; i < t->unused; i++)
		used += t->entries[i].state != FREE;
	if (count > t->config.entries_max / 2 ||
	    (is_for_peers && (used < count / 2 || count >= PEER_ENTRIES_MAX)) ||
	    !apus_budget_charge(t->config.budget, bytes))
		return false;
	if (!reserve_entries(t, 2 * count)) {
		apus_budget_refund(t->config.budget, bytes);
		return false;
	}
	t->charged_bytes += bytes;
	t->config.entries = 2 * count;
	double_buckets(t);
	return true;
}

int apus_ctl_types_create(const struct apus_ctl_types_config *config,
			  struct apus_ctl_types **types_out)
{
	struct apus_ctl_types *t = calloc(1, sizeof(*t));
	uint32_t buckets = 16;

	if (!t)
		return APUS_ENOMEM;
	t->config = *config;
	while (buckets < config->entries)
		buckets *= 2;
	t->mask = buckets - 1;
	t->buckets = apus_fresh_alloc(buckets, sizeof(*t->buckets));
	if (!reserve_entries(t, config->entries) || !t->buckets) {
		apus_ctl_types_destroy(t);
		return APUS_ENOMEM;
	}
	t->free = NONE;
	*types_out = t;
	return 0;
}

void apus_ctl_types_destroy(struct apus_ctl_types *t)
{
	if (!t)
		return;
	for (uint32_t i = 0; t->entries && i < t->unused; i++)
		free(t->entries[i].memory);
	apus_fresh_free(t->entries, t->entry_capacity, sizeof(*t->entries));
	apus_budget_refund(t->config.budget, t->charged_bytes);
	apus_fresh_free(t->stack, t->stack_capacity, sizeof(*t->stack));
	apus_fresh_free(t->buckets, (size_t)t->mask + 1, sizeof(*t->buckets));
	free(t);
}

/* ---- storing objects ---------------------------------------------------------------------------- */

/* Parses into memory of exactly the size needed. copy: the bytes too, for they will go away. Returns 0,
 * APUS_EINVAL, APUS_ELIMIT or APUS_ENOMEM; then `e` is as it was. */
static int store(struct apus_ctl_types *t, struct entry *e, const uint8_t *object,
		 size_t object_bytes, bool copy)
{
	struct apus_wire_type_object parsed;
	struct apus_wire_type_arena arena = {.bytes = apus_wire_type_object_arena(object_bytes)};
	size_t parsed_bytes;
	uint8_t *memory;

	arena.base = malloc(arena.bytes);
	if (!arena.base)
		return APUS_ENOMEM;
	if (apus_wire_type_object_parse(object, object_bytes, &arena, &parsed) !=
		    APUS_WIRE_ACCEPT ||
	    parsed.equivalence != e->hash.kind) {
		free(arena.base);
		return APUS_EINVAL;
	}
	free(arena.base);
	parsed_bytes = (arena.used + 15) & ~(size_t)15;
	arena.bytes = parsed_bytes + (copy ? object_bytes : 0);
	if (copy && t->bytes + arena.bytes > t->config.bytes) {
		t->full = true;
		return APUS_ELIMIT;
	}
	memory = malloc(arena.bytes ? arena.bytes : 1);
	if (!memory)
		return APUS_ENOMEM;
	e->bytes = object;
	if (copy)
		e->bytes = memcpy(memory + parsed_bytes, object, object_bytes);
	e->byte_count = (uint32_t)object_bytes;
	e->memory = memory;
	e->memory_bytes = copy ? arena.bytes : 0;
	t->bytes += e->memory_bytes;
	arena = (struct apus_wire_type_arena){memory, parsed_bytes, 0};
	/* The same bytes as before: it succeeds, and uses the same memory. */
	apus_wire_type_object_parse(e->bytes, object_bytes, &arena, &e->object);
	t->news |= e->state == WANTED || e->state == GIVEN_UP;
	set_state(t, e, copy ? LEARNT : LOCAL);
	t->version++;
	return 0;
}

static int add_pairs(struct apus_ctl_types *t, struct apus_wire_value *mapping)
{
	struct apus_wire_type_pairs pairs;
	struct apus_wire_type_hash hash;
	const uint8_t *object;
	size_t bytes;
	int rc = 0;

	if (!apus_wire_type_pairs_open(mapping, &pairs))
		return APUS_EINVAL;
	while (rc == 0 && apus_wire_type_pairs_next(&pairs, &hash, &object, &bytes)) {
		struct entry *e = find(t, &hash);

		if (hash.kind == APUS_WIRE_EK_NONE || is_known(e))
			continue;
		if (!e)
			e = make(t, &hash);
		if (!e)
			return APUS_ELIMIT;
		rc = store(t, e, object, bytes, false);
		if (rc != 0 && e->state == FREE)
			drop(t, e);
	}
	return rc ? rc : apus_wire_value_bad(&pairs.value) ? APUS_EINVAL : 0;
}

/* The third part of a TypeMapping: complete and minimal hashes of the same types. */
static int add_links(struct apus_ctl_types *t, struct apus_wire_value *mapping)
{
	struct apus_wire_value sequence;
	uint32_t count;

	if (!apus_wire_value_enter(mapping, &sequence))
		return APUS_EINVAL;
	count = apus_wire_value_u32(&sequence);
	for (uint32_t i = 0; i < count && !apus_wire_value_bad(&sequence); i++) {
		struct apus_wire_type_hash hash[2];
		struct entry *e;

		for (int k = 0; k < 2; k++) {
			const uint8_t *bytes;

			hash[k].kind = apus_wire_value_u8(&sequence);
			bytes = apus_wire_value_bytes(&sequence, sizeof(hash[k].bytes));
			if (!bytes)
				return APUS_EINVAL;
			memcpy(hash[k].bytes, bytes, sizeof(hash[k].bytes));
		}
		e = find(t, &hash[0]);
		if (e && hash[1].kind == APUS_WIRE_EK_MINIMAL)
			e->minimal = hash[1];
	}
	return apus_wire_value_bad(&sequence) ? APUS_EINVAL : 0;
}

int apus_ctl_types_add_local(struct apus_ctl_types *t, const struct apus_type *type)
{
	struct apus_wire_value mapping;
	int rc;

	if (type->type_mapping_bytes == 0)
		return 0;
	mapping = apus_wire_value_make(type->type_mapping, type->type_mapping_bytes, true);
	rc = add_pairs(t, &mapping);
	if (rc == 0)
		rc = add_pairs(t, &mapping);
	if (rc == 0)
		rc = add_links(t, &mapping);
	return rc;
}

/* ---- looking up --------------------------------------------------------------------------------- */

const struct apus_wire_type_object *apus_ctl_types_get(const struct apus_ctl_types *t,
						       const struct apus_wire_type_hash *hash)
{
	const struct entry *e = find(t, hash);

	return is_known(e) ? &e->object : NULL;
}

bool apus_ctl_types_bytes(const struct apus_ctl_types *t, const struct apus_wire_type_hash *hash,
			  const uint8_t **object_out, uint32_t *object_bytes_out)
{
	const struct entry *e = find(t, hash);

	if (!is_known(e))
		return false;
	*object_out = e->bytes;
	*object_bytes_out = e->byte_count;
	return true;
}

const char *apus_ctl_types_member_name(const struct apus_ctl_types *t, const uint8_t name_hash[4])
{
	for (uint32_t i = 0; i < t->unused; i++)
		for (uint32_t j = 0; j < t->entries[i].object.member_count; j++) {
			const struct apus_wire_type_member *m = &t->entries[i].object.members[j];

			if (m->name && memcmp(m->name_hash, name_hash, sizeof(m->name_hash)) == 0)
				return m->name;
		}
	return NULL;
}

struct apus_wire_type_hash apus_ctl_types_minimal_of(const struct apus_ctl_types *t,
						     const struct apus_wire_type_hash *complete)
{
	const struct entry *e = find(t, complete);

	return e ? e->minimal : (struct apus_wire_type_hash){0};
}

uint64_t apus_ctl_types_version(const struct apus_ctl_types *t)
{
	return t->version;
}

bool apus_ctl_types_news(struct apus_ctl_types *t)
{
	bool news = t->news;

	t->news = false;
	return news;
}

const struct apus_ctl_types_counters *apus_ctl_types_counters(const struct apus_ctl_types *t)
{
	return &t->counters;
}

/* ---- walks -------------------------------------------------------------------------------------- */

typedef bool ref_fn(void *user, const struct apus_wire_type_hash *hash);

/* Each hash an identifier is made of. Nesting is bounded by the parser. */
static bool visit_ref(const struct apus_wire_type_ref *ref, ref_fn *visit, void *user)
{
	for (; ref; ref = ref->element) {
		if (ref->hash.kind != APUS_WIRE_EK_NONE && !visit(user, &ref->hash))
			return false;
		if (ref->key && !visit_ref(ref->key, visit, user))
			return false;
	}
	return true;
}

static bool visit_object(const struct apus_wire_type_object *o, ref_fn *visit, void *user)
{
	if (!visit_ref(o->inner, visit, user) || !visit_ref(o->key, visit, user))
		return false;
	for (uint32_t i = 0; i < o->member_count; i++)
		if (!visit_ref(o->members[i].type, visit, user))
			return false;
	return true;
}

struct walk {
	struct apus_ctl_types *types;
	const struct apus_prefix *from;
	struct apus_mono now;
	bool wanted, missing;
	ref_fn *visit;
	void *user;
};

static void want(struct apus_ctl_types *t, struct entry *e, const struct apus_prefix *from,
		 struct apus_mono now)
{
	set_state(t, e, WANTED);
	e->from = *from;
	e->due = now;
	e->yields_at = apus_mono_add(now, ASK_AGAIN_NS);
	e->asked = 0;
}

/* A source that is dead or frozen must not keep the others from being asked. */
static bool may_want(const struct entry *e, const struct apus_prefix *from, struct apus_mono now)
{
	return e->state == FREE || (e->state == GIVEN_UP && !apus_mono_before(now, e->due)) ||
	       (!apus_prefix_equal(from, &e->from) && !apus_mono_before(now, e->yields_at));
}

/* An object that is not there: is it on its way? */
static void note_missing(struct walk *w, struct entry *e, const struct apus_wire_type_hash *hash)
{
	if (!e && w->from)
		e = make(w->types, hash);
	if (!e) {
		w->missing = true;
		return;
	}
	e->walk = w->types->walk;
	if (w->from && may_want(e, w->from, w->now))
		want(w->types, e, w->from, w->now);
	if (e->state == WANTED)
		w->wanted = true;
	else
		w->missing = true;
}

static bool meet(void *user, const struct apus_wire_type_hash *hash)
{
	struct walk *w = user;
	struct apus_ctl_types *t = w->types;
	struct entry *e = find(t, hash);

	if (e && e->walk == t->walk)
		return true;
	if (!is_known(e)) {
		note_missing(w, e, hash);
	} else {
		e->walk = t->walk;
		t->stack[t->stack_count++] = (uint32_t)(e - t->entries);
	}
	return !w->visit || w->visit(w->user, hash);
}

static void begin_walk(struct apus_ctl_types *t)
{
	t->walk++;
	t->stack_count = 0;
}

/* Goes on from what has been met. Each entry enters the stack once, so that it cannot overflow. */
static void go_on(struct walk *w)
{
	struct apus_ctl_types *t = w->types;

	while (t->stack_count > 0)
		if (!visit_object(&t->entries[t->stack[--t->stack_count]].object, meet, w))
			return;
}

static void walk(struct walk *w, const struct apus_wire_type_hash *hash)
{
	begin_walk(w->types);
	if (meet(w, hash))
		go_on(w);
}

enum apus_ctl_closure apus_ctl_types_closure(struct apus_ctl_types *t,
					     const struct apus_wire_type_hash *hash,
					     const struct apus_prefix *from, struct apus_mono now)
{
	struct walk w = {.types = t, .from = from, .now = now};

	walk(&w, hash);
	return w.missing  ? APUS_CTL_CLOSURE_MISSING
	       : w.wanted ? APUS_CTL_CLOSURE_WANTED
			  : APUS_CTL_CLOSURE_COMPLETE;
}

void apus_ctl_types_dependencies(struct apus_ctl_types *t, const struct apus_wire_type_hash *hashes,
				 uint32_t count,
				 bool (*visit)(void *user, const struct apus_wire_type_hash *hash),
				 void *user)
{
	struct walk w = {.types = t};

	begin_walk(t);
	for (uint32_t i = 0; i < count; i++)
		meet(&w, &hashes[i]); /* met, but not visited */
	w.visit = visit;
	w.user = user;
	go_on(&w);
}

/* ---- asking ------------------------------------------------------------------------------------- */

/* Counts an attempt, or gives up. True if it is to be asked now. */
static bool attempt(struct apus_ctl_types *t, struct entry *e, struct apus_mono now)
{
	if (e->asked == ASK_TIMES) {
		set_state(t, e, GIVEN_UP);
		e->due = apus_mono_add(now, FORGIVE_NS);
		apus_counter_add(&t->counters.given_up, 1);
		return false;
	}
	e->due = apus_mono_add(now, ASK_AGAIN_NS << e->asked);
	e->asked++;
	return true;
}

bool apus_ctl_types_has_new_requests(const struct apus_ctl_types *t)
{
	for (uint32_t i = 0; t->wanted_count && i < t->unused; i++)
		if (t->entries[i].state == WANTED && t->entries[i].asked == 0)
			return true;
	return false;
}

uint32_t apus_ctl_types_next_request(struct apus_ctl_types *t, struct apus_mono now,
				     struct apus_prefix *from_out,
				     struct apus_wire_type_hash *hashes_out, uint32_t max,
				     struct apus_mono *due_out)
{
	uint32_t count = 0;

	*due_out = (struct apus_mono){INT64_MAX};
	if (t->wanted_count == 0)
		return 0;
	for (uint32_t i = 0; i < t->unused && count < max; i++) {
		struct entry *e = &t->entries[i];

		if (e->state != WANTED)
			continue;
		if (apus_mono_before(now, e->due)) {
			*due_out = apus_mono_min(*due_out, e->due);
			continue;
		}
		if (count > 0 && !apus_prefix_equal(from_out, &e->from))
			continue;
		if (!attempt(t, e, now))
			continue;
		*from_out = e->from;
		hashes_out[count++] = e->hash;
	}
	return count;
}

void apus_ctl_types_forget_source(struct apus_ctl_types *t, const struct apus_prefix *from)
{
	for (uint32_t i = 0; i < t->unused; i++) {
		struct entry *e = &t->entries[i];

		if (e->state == WANTED && apus_prefix_equal(&e->from, from))
			drop(t, e);
	}
}

static int refuse(struct apus_counter *reason)
{
	apus_counter_add(reason, 1);
	return 0;
}

static int learn(struct apus_ctl_types *t, struct entry *e, const uint8_t *object,
		 size_t object_bytes, struct apus_mono now)
{
	int rc = store(t, e, object, object_bytes, true);

	if (rc == 0)
		return 1;
	set_state(t, e, GIVEN_UP);
	if (rc == APUS_EINVAL) {
		/* Another answer would be the same. */
		e->due = (struct apus_mono){INT64_MAX};
		apus_counter_add(&t->counters.unusable, 1);
	} else {
		/* There is no room now: others' types may have taken it, and go. */
		e->due = apus_mono_add(now, FORGIVE_NS);
		apus_counter_add(&t->counters.refused, 1);
	}
	e->yields_at = e->due;
	e->asked = 0;
	return 0;
}

static bool has_hash(const uint8_t *object, size_t object_bytes,
		     const struct apus_wire_type_hash *hash)
{
	struct apus_wire_type_hash actual;

	apus_wire_type_hash_of(hash->kind, object, object_bytes, &actual);
	return object_bytes <= UINT32_MAX && apus_wire_type_hash_equal(&actual, hash);
}

/* Interop: Fast DDS 3 hashes an object with zeros as padding, but sends it with stale bytes there. */
static int learn_without_padding(struct apus_ctl_types *t, struct entry *e, const uint8_t *object,
				 size_t object_bytes, struct apus_mono now)
{
	const size_t arena_bytes = apus_wire_type_object_arena(object_bytes);
	uint8_t *memory = malloc(arena_bytes + object_bytes), *copy;
	int learnt;

	if (!memory)
		return refuse(&t->counters.refused);
	copy = memcpy(memory + arena_bytes, object, object_bytes);
	apus_wire_type_object_clear_padding(copy, object_bytes,
					    &(struct apus_wire_type_arena){memory, arena_bytes, 0});
	learnt = has_hash(copy, object_bytes, &e->hash) ? learn(t, e, copy, object_bytes, now)
							: refuse(&t->counters.forged);
	free(memory);
	return learnt;
}

int apus_ctl_types_learn(struct apus_ctl_types *t, const struct apus_wire_type_hash *hash,
			 const uint8_t *object, size_t object_bytes, const struct apus_prefix *from,
			 struct apus_mono now)
{
	struct entry *e = find(t, hash);

	/* A peer that was frozen answers after the last attempt. */
	if (!e || !(e->state == WANTED || (e->state == GIVEN_UP && e->asked == ASK_TIMES)))
		return refuse(&t->counters.unwanted);
	if (!(has_hash(object, object_bytes, hash) ? learn : learn_without_padding)(
		    t, e, object, object_bytes, now))
		return 0;
	apus_counter_add(&t->counters.learnt, 1);
	apus_ctl_types_closure(t, hash, from, now);
	return 1;
}

/* ---- clearing out ------------------------------------------------------------------------------- */

bool apus_ctl_types_full(const struct apus_ctl_types *t)
{
	return t->full;
}

void apus_ctl_types_keep_begin(struct apus_ctl_types *t)
{
	t->clearing++;
}

static bool keep_one(void *user, const struct apus_wire_type_hash *hash)
{
	struct apus_ctl_types *t = user;
	struct entry *e = find(t, hash);

	if (e)
		e->kept = t->clearing;
	return true;
}

void apus_ctl_types_keep(struct apus_ctl_types *t, const struct apus_wire_type_hash *hash)
{
	struct walk w = {.types = t, .visit = keep_one, .user = t};

	if (hash->kind != APUS_WIRE_EK_NONE)
		walk(&w, hash);
}

void apus_ctl_types_keep_end(struct apus_ctl_types *t)
{
	for (uint32_t i = 0; i < t->unused; i++) {
		struct entry *e = &t->entries[i];

		if (e->state == FREE || e->state == LOCAL || e->kept == t->clearing)
			continue;
		drop(t, e);
		t->version++;
	}
	t->full = false;
}
