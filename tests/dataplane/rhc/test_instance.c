/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the instance table finds what is in it by key, key hash and handle, gives up only idle instances,
 * longest idle first, and refuses the rest without a trace. Method: a small full table by hand; random
 * operations against an array of keys.
 */
#include "dataplane/rhc/instance.h"

#include <apus/participant.h>
#include <setjmp.h>
#include <stdarg.h>
#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

static void fake_hash(const void *context, int form, const uint8_t *key, size_t key_bytes,
		      uint8_t hash_out[16])
{
	(void)context;
	memset(hash_out, 0xa5 + form, 16);
	memcpy(hash_out + 3, key, key_bytes);
}

static struct apus_dp_instances_options options(uint32_t capacity)
{
	return (struct apus_dp_instances_options){.capacity = capacity,
						  .key_bytes_max = 4,
						  .match_count_max = 70,
						  .seed = 42,
						  .hash_forms = 1,
						  .key_hash = fake_hash};
}

static void *make(struct apus_dp_instances *t, const struct apus_dp_instances_options *o)
{
	struct apus_shm_arena arena = {0};

	assert_true(apus_dp_instances_init(t, o, &arena));
	arena = (struct apus_shm_arena){.base = calloc(1, arena.used_bytes)};
	assert_true(apus_dp_instances_init(t, o, &arena));
	return arena.base;
}

static struct apus_dp_instance *insert(struct apus_dp_instances *t, const char *key)
{
	return apus_dp_instances_insert(t, (const uint8_t *)key, strlen(key));
}

static struct apus_dp_instance *find(const struct apus_dp_instances *t, const char *key)
{
	return apus_dp_instances_find(t, (const uint8_t *)key, strlen(key));
}

static void options_out_of_range(void **state)
{
	struct apus_dp_instances_options o = options(0);
	struct apus_dp_instances t;

	(void)state;
	assert_false(apus_dp_instances_init(&t, &o, NULL));
	o = options((1u << 24) + 1);
	assert_false(apus_dp_instances_init(&t, &o, NULL));
	o = options(2);
	o.key_bytes_max = 0; /* keyless has one instance */
	assert_false(apus_dp_instances_init(&t, &o, NULL));
}

static void found_by_key_hash_and_handle(void **state)
{
	struct apus_dp_instances_options o = options(4);
	struct apus_dp_instances t;
	void *memory = make(&t, &o);
	struct apus_dp_instance *red = insert(&t, "RED"), *r = insert(&t, "R");
	uint8_t hash[16];

	(void)state;
	assert_non_null(red);
	assert_ptr_not_equal(red, r); /* a prefix is another key */
	assert_ptr_equal(find(&t, "RED"), red);
	assert_ptr_equal(find(&t, "R"), r);
	assert_null(find(&t, "RE"));
	assert_null(find(&t, "GREEN")); /* too long to be in it */
	fake_hash(NULL, 0, (const uint8_t *)"RED", 3, hash);
	assert_ptr_equal(apus_dp_instances_find_hash(&t, hash, 0), red);
	hash[15] ^= 1;
	assert_null(apus_dp_instances_find_hash(&t, hash, 0));
	assert_ptr_equal(apus_dp_instances_get(&t, red->handle), red);
	assert_null(apus_dp_instances_get(&t, APUS_INSTANCE_NONE));
	assert_null(apus_dp_instances_get(&t, red->handle + ((apus_instance)1 << 32)));
	assert_null(apus_dp_instances_get(&t, UINT64_MAX));
	assert_memory_equal(apus_dp_instances_key(&t, red), "RED", 3);
	assert_int_equal(red->state, APUS_STATE_ALIVE);
	assert_true(red->view_new);
	assert_null(insert(&t, "GREEN"));
	assert_int_equal(t.keys.count, 2);
	free(memory);
}

/* The two forms are looked up apart, and forgotten with their instance. */
static void found_by_an_alias_of_its_hash(void **state)
{
	struct apus_dp_instances_options o = options(1);
	struct apus_dp_instances t;
	struct apus_dp_instance *red;
	uint8_t hash[16], alias[16];
	void *memory;

	(void)state;
	o.hash_forms = 1 << 0 | 1 << 2;
	memory = make(&t, &o);
	red = insert(&t, "RED");
	fake_hash(NULL, 0, (const uint8_t *)"RED", 3, hash);
	fake_hash(NULL, 2, (const uint8_t *)"RED", 3, alias);
	assert_ptr_equal(apus_dp_instances_find_hash(&t, hash, 0), red);
	assert_ptr_equal(apus_dp_instances_find_hash(&t, alias, 2), red);
	assert_null(apus_dp_instances_find_hash(&t, alias, 0));
	assert_null(apus_dp_instances_find_hash(&t, hash, 2));
	assert_null(apus_dp_instances_find_hash(&t, alias, 1)); /* it has no table */
	assert_non_null(insert(&t, "BLUE"));                    /* in its place */
	assert_null(apus_dp_instances_find_hash(&t, alias, 2));
	fake_hash(NULL, 2, (const uint8_t *)"BLUE", 4, alias);
	assert_non_null(apus_dp_instances_find_hash(&t, alias, 2));
	free(memory);
}

static void all_forms_are_found_while_the_table_grows(void **state)
{
	struct apus_dp_instances_options o = options(5000);
	struct apus_dp_instances t;
	uint8_t hash[16];
	void *memory;

	(void)state;
	o.hash_forms = (1 << APUS_DP_HASH_FORMS) - 1;
	o.grows = true;
	memory = make(&t, &o);
	t.keeps_idle = true;
	for (uint32_t key = 0; key < 7000; key++) {
		const uint32_t old = key / 2;

		assert_non_null(apus_dp_instances_insert(&t, (const uint8_t *)&key, 4));
		for (int form = 0; form < APUS_DP_HASH_FORMS; form++) {
			fake_hash(NULL, form, (const uint8_t *)&old, 4, hash);
			assert_ptr_equal(apus_dp_instances_find_hash(&t, hash, form),
					 t.items + old);
		}
	}
	apus_dp_instances_fini(&t);
	free(memory);
}

static void only_idle_instances_make_room(void **state)
{
	struct apus_dp_instances_options o = options(3);
	struct apus_dp_instances t;
	void *memory = make(&t, &o);
	struct apus_dp_instance *a = insert(&t, "a"), *b = insert(&t, "b"), *c = insert(&t, "c");
	apus_instance old = a->handle;

	(void)state;
	/* a: a registered writer; b: pinned by a loan; c: a sample. */
	assert_true(apus_dp_instances_register(&t, a, 69));
	assert_false(apus_dp_instances_register(&t, a, 69));
	assert_false(apus_dp_instances_register(&t, a, 70)); /* no such slot */
	b->refs = 1;
	c->first = c->last = 0;
	apus_dp_instances_settle(&t, a);
	apus_dp_instances_settle(&t, b);
	apus_dp_instances_settle(&t, c);
	assert_false(apus_dp_instances_room(&t, 1));
	assert_null(insert(&t, "d"));
	assert_ptr_equal(find(&t, "a"), a);
	/* c first, then a: the longest idle one goes. */
	c->first = c->last = APUS_DP_NONE;
	apus_dp_instances_settle(&t, c);
	assert_false(apus_dp_instances_unregister(&t, a, 3));
	assert_true(apus_dp_instances_unregister(&t, a, 69));
	apus_dp_instances_settle(&t, a);
	assert_ptr_equal(insert(&t, "d"), c);
	assert_null(find(&t, "c"));
	assert_ptr_equal(insert(&t, "e"), t.items);  /* a's place and d's are idle; a was first */
	assert_null(apus_dp_instances_get(&t, old)); /* the handle does not come back */
	assert_ptr_equal(find(&t, "e"), a);
	assert_int_equal(a->writers, 0);
	free(memory);
}

static void a_disposed_instance_is_idle_despite_its_writers(void **state)
{
	struct apus_dp_instances_options o = options(1);
	struct apus_dp_instances t;
	void *memory = make(&t, &o);
	struct apus_dp_instance *a = insert(&t, "a");

	(void)state;
	apus_dp_instances_register(&t, a, 64);
	apus_dp_instances_settle(&t, a);
	assert_false(apus_dp_instances_room(&t, 1));
	a->state = APUS_STATE_DISPOSED;
	apus_dp_instances_settle(&t, a);
	a = insert(&t, "b");
	assert_non_null(a);
	assert_false(apus_dp_instances_is_registered(&t, a, 64)); /* nothing is inherited */
	free(memory);
}

static void keyless(void **state)
{
	struct apus_dp_instances_options o = {.capacity = 1, .match_count_max = 1};
	struct apus_dp_instances t;
	void *memory = make(&t, &o);
	struct apus_dp_instance *only;

	(void)state;
	assert_null(apus_dp_instances_find(&t, NULL, 0));
	only = apus_dp_instances_insert(&t, NULL, 0);
	assert_non_null(only);
	assert_ptr_equal(apus_dp_instances_find(&t, NULL, 0), only);
	assert_null(apus_dp_instances_find_hash(&t, (const uint8_t *)"0123456789abcdef", 0));
	free(memory);
}

/** Random inserts, busy and idle changes; the reference keeps for every key when it became idle. */
static void random_operations(void **state)
{
	enum { KEYS = 60, CAPACITY = 24, BUSY = -1, ABSENT = -2 };
	struct apus_dp_instances_options o = options(CAPACITY);
	struct apus_dp_instances t;
	void *memory = make(&t, &o);
	int64_t idle_since[KEYS]; /* step, BUSY or ABSENT */
	uint32_t count = 0, dropped = 0;
	uint64_t x = 1181783497276652981u;

	(void)state;
	for (int k = 0; k < KEYS; k++)
		idle_since[k] = ABSENT;
	for (int64_t step = 0; step < 200000; step++) {
		uint8_t key[4] = {0}, hash[16];
		struct apus_dp_instance *i;
		uint32_t k, slot;

		x ^= x << 13;
		x ^= x >> 7;
		x ^= x << 17;
		k = (uint32_t)(x >> 33) % KEYS;
		slot = (uint32_t)(x >> 20) % 2 ? 65 : 2;
		key[0] = (uint8_t)k;
		key[3] = (uint8_t)(k * 7);
		i = apus_dp_instances_find(&t, key, 4);
		fake_hash(NULL, 0, key, 4, hash);
		assert_ptr_equal(apus_dp_instances_find_hash(&t, hash, 0), i);
		assert_int_equal(i != NULL, idle_since[k] != ABSENT);
		if (i) {
			assert_ptr_equal(apus_dp_instances_get(&t, i->handle), i);
			if (apus_dp_instances_is_registered(&t, i, slot))
				apus_dp_instances_unregister(&t, i, slot);
			else if (x & 1)
				apus_dp_instances_register(&t, i, slot);
			apus_dp_instances_settle(&t, i);
			if (i->writers > 0)
				idle_since[k] = BUSY;
			else if (idle_since[k] == BUSY)
				idle_since[k] = step;
			continue;
		}
		i = apus_dp_instances_insert(&t, key, 4);
		if (count == CAPACITY) {
			int victim = -1;

			for (int v = 0; v < KEYS; v++) {
				if (idle_since[v] >= 0 &&
				    (victim < 0 || idle_since[v] < idle_since[victim]))
					victim = v;
			}
			assert_int_equal(i != NULL, victim >= 0);
			if (victim < 0)
				continue;
			idle_since[victim] = ABSENT;
			dropped++;
			count--;
		}
		assert_non_null(i);
		idle_since[k] = step;
		assert_int_equal(t.keys.count, ++count);
	}
	assert_true(dropped > 10000);
	free(memory);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(options_out_of_range),
		cmocka_unit_test(found_by_key_hash_and_handle),
		cmocka_unit_test(found_by_an_alias_of_its_hash),
		cmocka_unit_test(only_idle_instances_make_room),
		cmocka_unit_test(a_disposed_instance_is_idle_despite_its_writers),
		cmocka_unit_test(all_forms_are_found_while_the_table_grows),
		cmocka_unit_test(keyless),
		cmocka_unit_test(random_operations),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
