/* SPDX-License-Identifier: Apache-2.0 */
/* The containers of base/: random operations against plain models, with the invariants checked after each. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include "base/buckets.h"
#include "base/shared/heap.h"
#include "base/shared/text.h"
#include "base/shared/utf8.h"
#include "base/short_hash.h"
#include "base/treap.h"

#include <cmocka.h>

#define ITEMS 48
#define SEEDS 40
#define STEPS 400

static uint64_t draws;

static uint32_t below(uint32_t count)
{
	return (uint32_t)(apus_hash_number(draws++) >> 32) % count;
}

/* ---- treap ---- */

/* Each node is in two trees: one linked by indices, and one by pointers. */
static struct node {
	uint32_t by_index[2];
	struct node *by_pointer[2];
	uint32_t key, priority, size;
	bool is_in;
} nodes[ITEMS];

static struct node *node_of(const struct apus_treap_ops *ops, uintptr_t node)
{
	return ops->has_pointers ? &nodes[(node - (uintptr_t)nodes) / sizeof(*nodes)]
				 : &nodes[node];
}

static void *child_of(void *owner, uintptr_t node, bool is_right)
{
	const struct apus_treap_ops *ops = owner;
	struct node *n = node_of(ops, node);

	return ops->has_pointers ? (void *)&n->by_pointer[is_right] : &n->by_index[is_right];
}

static bool is_after(void *owner, uintptr_t node, uintptr_t other)
{
	return node_of(owner, node)->key > node_of(owner, other)->key;
}

static uint64_t priority_of(void *owner, uintptr_t node)
{
	return node_of(owner, node)->priority;
}

static uint32_t *size_of(void *owner, uintptr_t node)
{
	return &node_of(owner, node)->size;
}

/* Checks a subtree whose keys lie from `low` to below `high`, and returns its size. */
static uint32_t check_tree(struct apus_treap_ops *ops, uintptr_t at, uint32_t low, uint32_t high,
			   uint32_t priority_max)
{
	const struct node *n;
	uint32_t size;

	if (at == ops->none)
		return 0;
	n = node_of(ops, at);
	assert_true(n->is_in && n->key >= low && n->key < high && n->priority <= priority_max);
	size = 1 +
	       check_tree(ops, apus_treap_child(ops, ops, at, false), low, n->key, n->priority) +
	       check_tree(ops, apus_treap_child(ops, ops, at, true), n->key + 1, high, n->priority);
	assert_true(!ops->size || n->size == size);
	return size;
}

static void a_treap_keeps_order_priorities_and_sizes(void **)
{
	struct apus_treap_ops indexed = {child_of, is_after, priority_of, size_of, UINT32_MAX},
			      linked = {child_of, is_after, priority_of, .has_pointers = true};

	for (uint32_t seed = 0; seed < SEEDS; seed++) {
		uint32_t index_root = UINT32_MAX, count = 0;
		struct node *pointer_root = nullptr;

		memset(nodes, 0, sizeof(nodes));
		for (uint32_t step = 0; step < STEPS; step++) {
			const uint32_t idx = below(ITEMS);
			struct node *n = &nodes[idx];

			if (n->is_in) {
				apus_treap_remove(&indexed, &indexed, &index_root, idx);
				apus_treap_remove(&linked, &linked, (void *)&pointer_root,
						  (uintptr_t)n);
			} else {
				/* Some seeds add in order, and the first ones have equal priorities. */
				n->key = (seed % 4 ? below(1000) : step) * ITEMS + idx;
				n->priority = below(1 + seed * seed);
				apus_treap_insert(&indexed, &indexed, &index_root, idx);
				apus_treap_insert(&linked, &linked, (void *)&pointer_root,
						  (uintptr_t)n);
			}
			n->is_in = !n->is_in;
			count = n->is_in ? count + 1 : count - 1;
			assert_int_equal(
				check_tree(&indexed, index_root, 0, UINT32_MAX, UINT32_MAX), count);
			assert_int_equal(check_tree(&linked, (uintptr_t)pointer_root, 0, UINT32_MAX,
						    UINT32_MAX),
					 count);
		}
	}
}

/* ---- heap ---- */

static bool is_before(const void *keys, size_t a, size_t b)
{
	return ((const uint32_t *)keys)[a] < ((const uint32_t *)keys)[b];
}

static void swap(void *owner, size_t a, size_t b)
{
	uint32_t *keys = owner, key = keys[a];

	keys[a] = keys[b];
	keys[b] = key;
}

static void a_heap_keeps_its_items_and_its_order(void **)
{
	for (uint32_t seed = 0; seed < SEEDS; seed++) {
		uint32_t keys[ITEMS] = {}, count = 0, copies[SEEDS] = {};

		for (uint32_t step = 0; step < STEPS; step++) {
			const bool adds = count == 0 || (count < ITEMS && below(5) < 2);
			const uint32_t at = adds ? count++ : below(count);
			uint32_t found[SEEDS] = {};

			copies[keys[at]] -= !adds;
			if (adds || below(2))
				copies[keys[at] = below(seed + 1)]++;
			else
				keys[at] = keys[--count];
			apus_heap_fix(&(struct apus_heap_ops){is_before, swap}, keys, count, at);
			for (uint32_t i = 0; i < count; i++) {
				assert_true(i == 0 || keys[(i - 1) / 2] <= keys[i]);
				found[keys[i]]++;
			}
			assert_memory_equal(found, copies, sizeof(found));
		}
	}
}

/* ---- hash table ---- */

static struct item {
	uint32_t hash, key;
	bool is_in;
} items[ITEMS];

static int64_t hash_of(const void *, uint32_t idx)
{
	return items[idx].hash;
}

static uint32_t find(const struct apus_buckets *b, const struct item *item)
{
	return apus_buckets_find(b, item->hash, &item->key, sizeof(item->key), &items->key,
				 sizeof(*items));
}

static void a_hash_table_finds_exactly_its_items(void **)
{
	for (uint32_t seed = 0; seed < SEEDS; seed++) {
		uint32_t memory[ITEMS + SEEDS] = {};
		const struct apus_buckets b = apus_buckets_over(memory, ITEMS + 1 + seed);

		/* Odd seeds have few hashes, near the end of the table, so runs are long and wrap. */
		for (uint32_t i = 0; i < ITEMS; i++)
			items[i] =
				(struct item){seed % 2 ? ~(below(4) << 27) : below(UINT32_MAX), i};
		for (uint32_t step = 0; step < STEPS; step++) {
			const uint32_t idx = below(ITEMS);

			items[idx].is_in = below(4) > 0;
			if (items[idx].is_in)
				apus_buckets_set(&b, find(&b, &items[idx]), items[idx].hash, idx);
			else
				apus_buckets_remove(&b, idx, hash_of, nullptr);
			for (uint32_t i = 0; i < ITEMS; i++) {
				const uint32_t at = find(&b, &items[i]);

				assert_int_equal(apus_buckets_get(&b, at),
						 items[i].is_in ? i : APUS_BUCKETS_NONE);
				assert_int_equal(apus_buckets_locate(&b, items[i].hash, i), at);
			}
		}
	}
}

/* ---- text ---- */

static void a_text_is_the_start_of_the_whole_string(void **)
{
	for (size_t bytes = 0; bytes < 100; bytes++) {
		char *buffer = bytes ? test_malloc(bytes) : nullptr, whole[512] = "", *end = whole;
		struct apus_text t = apus_text_begin(buffer, bytes);

		for (int step = 0; step < 30; step++) {
			const char *word = &"abcdefgh"[below(9)];
			size_t length;

			if (below(2))
				apus_text_append(&t, word);
			else
				apus_text_printf(&t, "%s", word);
			end = stpcpy(end, word);
			length = (size_t)(end - whole);
			assert_int_equal(t.length, length);
			assert_int_equal(apus_text_is_cut(&t), length >= bytes);
			if (!buffer)
				continue;
			assert_int_equal(strlen(buffer), length < bytes ? length : bytes - 1);
			assert_memory_equal(buffer, whole, strlen(buffer));
		}
		test_free(buffer);
	}
}

/* ---- UTF-8 ---- */

/* Returns 0 for a number that is no character. */
static size_t encode(uint32_t code, uint8_t out[4])
{
	const size_t length = 1U + (code >= 0x80) + (code >= 0x800) + (code >= 0x10000);

	if (code > 0x10ffff || (code >= 0xd800 && code < 0xe000))
		return 0;
	for (size_t i = length - 1; i > 0; i--, code >>= 6)
		out[i] = 0x80 | (code & 0x3f);
	out[0] = (uint8_t)(length == 1 ? code : 0xf00U >> length | code);
	return length;
}

static void utf8_has_one_form_for_each_character(void **)
{
	static const uint8_t edges[] = {0, 0x7f, 0x80, 0x8f, 0x90, 0x9f, 0xa0, 0xbf, 0xc0, 0xff};
	uint8_t bytes[4] = {}, again[4];

	for (uint32_t code = 0; code <= 0x10ffff; code += code < 0x11000 ? 1 : 1 + below(50)) {
		const size_t length = encode(code, bytes);

		if (length == 0)
			continue;
		assert_int_equal(apus_utf8_length((char *)bytes, length), length);
		assert_int_equal(apus_utf8_code((char *)bytes), code);
		assert_true(length == 1 || apus_utf8_length((char *)bytes, length - 1) == 0);
	}
	for (int step = 0; step < 100000; step++) {
		size_t length;

		bytes[0] = (uint8_t)below(256);
		for (int i = 1; i < 4; i++)
			bytes[i] = edges[below(sizeof(edges))];
		length = apus_utf8_length((char *)bytes, 4);
		if (length == 0)
			continue;
		assert_int_equal(encode(apus_utf8_code((char *)bytes), again), length);
		assert_memory_equal(again, bytes, length);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_treap_keeps_order_priorities_and_sizes),
		cmocka_unit_test(a_heap_keeps_its_items_and_its_order),
		cmocka_unit_test(a_hash_table_finds_exactly_its_items),
		cmocka_unit_test(a_text_is_the_start_of_the_whole_string),
		cmocka_unit_test(utf8_has_one_form_for_each_character),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
