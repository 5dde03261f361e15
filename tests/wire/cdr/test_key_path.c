/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a key path gives the result of apus_wire_key_extract() for every type and every payload.
 * Method: random structs of numbers, arrays and strings are encoded in both representations. Each
 * payload is compared whole, cut short, and with one byte changed.
 */
#include "wire/cdr/key_path.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#define MEMBERS      5
#define MEMBER_BYTES 24

static const struct apus_type text = {
	.kind = APUS_KIND_STRING, .size_bytes = 13, .align_bytes = 1, .bound = 12};
static const struct apus_type octets = {.kind = APUS_KIND_ARRAY,
					.size_bytes = 3,
					.align_bytes = 1,
					.bound = 3,
					.element = &apus_type_octet};
static const struct apus_member pair_members[] = {
	{.name = "a", .type = &apus_type_uint16},
	{.name = "b", .type = &apus_type_uint64, .offset_bytes = 8, .id = 1}};
static const struct apus_type pair = {.kind = APUS_KIND_STRUCT,
				      .size_bytes = 16,
				      .align_bytes = 8,
				      .members = pair_members,
				      .member_count = 2};

static uint32_t any(uint32_t n)
{
	return (uint32_t)random() % n;
}

static void make_type(struct apus_type *type, struct apus_member *members, uint8_t *sample)
{
	static const struct apus_type *const kinds[] = {&apus_type_octet,
							&apus_type_uint16,
							&apus_type_uint32,
							&apus_type_uint64,
							&text,
							&octets,
							&pair};
	static const char *const names[MEMBERS] = {"a", "b", "c", "d", "e"};
	uint32_t count = 1 + any(MEMBERS), key = any(count);
	bool descends = any(8) == 0;

	for (uint32_t i = 0; i < count; i++) {
		uint8_t *value = sample + i * MEMBER_BYTES;

		members[i] = (struct apus_member){.name = names[i],
						  .type = kinds[any(APUS_ARRAY_LENGTH(kinds))],
						  .offset_bytes = i * MEMBER_BYTES,
						  .id = descends ? count - i : i,
						  .key = i == key || any(3) == 0};
		for (uint32_t b = 0; b < MEMBER_BYTES; b++)
			value[b] = (uint8_t)(1 + any(255));
		value[any(13)] = 0;
	}
	*type = (struct apus_type){.name = "T",
				   .kind = APUS_KIND_STRUCT,
				   .extensibility = any(2) ? APUS_FINAL : APUS_APPENDABLE,
				   .size_bytes = MEMBERS * MEMBER_BYTES,
				   .align_bytes = 8,
				   .members = members,
				   .member_count = count};
}

/* The copy has the exact size, so that a sanitizer sees any read beyond the payload. */
static void compare(const struct apus_wire_key_path *path, const struct apus_wire_keyplan *plan,
		    const uint8_t *payload, size_t bytes)
{
	uint8_t *copy = memcpy(malloc(bytes), payload, bytes), *key = malloc(plan->max_bytes);
	uint8_t expected[256], padded[256];
	int n = apus_wire_key_extract(plan, copy, bytes, false, expected, sizeof(expected));

	assert_int_equal(apus_wire_key_path_extract(path, plan, copy, bytes, key), n);
	if (n > 0)
		assert_memory_equal(key, expected, n);
	assert_int_equal(apus_wire_key_path_padded(path, plan, copy, bytes, padded), n);
	for (int i = 0; n > 0 && (i < n || i < APUS_SHORT_KEY_BYTES); i++)
		assert_int_equal(padded[i], i < n ? expected[i] : 0);
	free(key);
	free(copy);
}

static void agrees_with_the_general_walk(void **)
{
	uint32_t with_path = 0;

	for (int round = 0; round < 20000; round++) {
		alignas(8) uint8_t sample[MEMBERS * MEMBER_BYTES];
		int representation = round % 2 ? APUS_XCDR2 : APUS_XCDR1, bytes;
		struct apus_member members[MEMBERS];
		struct apus_wire_key_path path;
		struct apus_wire_keyplan plan;
		struct apus_type type;
		uint8_t payload[256], key[256];

		make_type(&type, members, sample);
		assert_int_equal(apus_wire_keyplan_init(&plan, &type, 0), 0);
		apus_wire_key_path_init(&path, &plan);
		bytes = apus_type_encode(&type, sample, representation, false, payload,
					 sizeof(payload));
		assert_true(bytes > 4);
		if (path.xcdr[round % 2].encapsulation != UINT32_MAX) {
			with_path++;
			assert_true(apus_wire_key_follow(&path.xcdr[round % 2], payload + 4,
							 (size_t)bytes - 4, key) > 0);
		}
		compare(&path, &plan, payload, (size_t)bytes);
		compare(&path, &plan, payload, 1 + any((uint32_t)bytes));
		payload[any((uint32_t)bytes)] = (uint8_t)(any(2) ? any(16) : any(256));
		compare(&path, &plan, payload, (size_t)bytes);
	}
	assert_true(with_path > 15000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(agrees_with_the_general_walk)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
