/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the transcoder gives the bytes that the encoder gives, and survives damaged input.
 * Method: random samples of every shape, in both directions and byte orders; their keys in both
 * forms; then the same payloads cut short, with changed bytes, and with too little room.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "tests/idlc/sample.h"
#include "wire/cdr/cdr.h"
#include "wire/cdr/key_hash.h"
#include "wire/cdr/transcode.h"

#define SHAPE(name) extern const struct apus_type name##_type;
#include "tests/idlc/shapes_table.h"
#undef SHAPE

static const struct apus_type *const shapes[] = {
#define SHAPE(name) &name##_type,
#include "tests/idlc/shapes_table.h"
};
#define SHAPE_COUNT (sizeof(shapes) / sizeof(shapes[0]))

#define ROOM 65536
/* The low three bits of a round choose the two representations and the byte order. */
#define ROUNDS 32

static _Alignas(16) uint8_t sample[ROOM], arena[ROOM];
static uint8_t source[ROOM], wanted[ROOM], got[ROOM];
static struct sample_random random_state = {.state = 5, .arena = arena, .bytes = ROOM};

struct round {
	const struct apus_type *type;
	int from, to;
	size_t source_bytes, wanted_bytes;
};

static struct round prepare(size_t number, bool key_only)
{
	struct round r = {.type = shapes[number / ROUNDS],
			  .from = number & 1 ? APUS_XCDR2 : APUS_XCDR1,
			  .to = number & 2 ? APUS_XCDR2 : APUS_XCDR1};
	int bytes;

	memset(sample, 0, r.type->size_bytes);
	sample_fill(&random_state, r.type, sample);
	bytes = apus_wire_cdr_encode(r.type, sample, r.from, key_only, number & 4, source, ROOM);
	assert_true(bytes > 0);
	r.source_bytes = (size_t)bytes;
	r.wanted_bytes = (size_t)apus_wire_cdr_encode(r.type, sample, r.to, key_only, number & 4,
						      wanted, ROOM);
	return r;
}

static void same_bytes_as_the_encoder(void **)
{
	for (size_t i = 0; i < 2 * SHAPE_COUNT * ROUNDS; i++) {
		const bool key_only = i % 2;
		const struct round r = prepare(i / 2, key_only);
		const enum apus_wire_transcode what =
			key_only ? APUS_WIRE_KEYS_BY_ID : APUS_WIRE_SAMPLE;

		assert_int_equal(apus_wire_transcode(r.type, source, r.source_bytes, what, r.to,
						     got, r.wanted_bytes),
				 r.wanted_bytes);
		assert_memory_equal(got, wanted, r.wanted_bytes);
		assert_int_equal(apus_wire_transcode(r.type, source, r.source_bytes, what, r.to,
						     got, r.wanted_bytes - 1),
				 APUS_ELIMIT);
	}
}

static void xtypes_keys_name_the_same_instance(void **)
{
	static struct apus_wire_keyplan plan;
	uint8_t key[APUS_WIRE_KEY_LIMIT_DEFAULT], found[APUS_WIRE_KEY_LIMIT_DEFAULT];

	for (size_t i = 0; i < SHAPE_COUNT * ROUNDS; i++) {
		const struct round r = prepare(i, true);
		int bytes, key_bytes;

		if (!apus_type_is_keyed(r.type))
			continue;
		assert_int_equal(apus_wire_keyplan_init(&plan, r.type, 0), 0);
		key_bytes = apus_wire_key_from_sample(&plan, sample, key, sizeof(key));
		bytes = apus_wire_transcode(r.type, source, r.source_bytes, APUS_WIRE_KEYS_XTYPES,
					    r.to, got, ROOM);
		assert_true(bytes > 0);
		assert_int_equal(apus_wire_key_extract_xtypes(&plan, got, (size_t)bytes, found,
							      sizeof(found)),
				 key_bytes);
		assert_memory_equal(found, key, (size_t)key_bytes);
		if (!apus_wire_key_forms_differ(r.type, r.to))
			assert_memory_equal(got, wanted, r.wanted_bytes);
	}
}

static int translate(const struct apus_type *type, enum apus_wire_dialect dialect, bool is_back,
		     const uint8_t *payload, size_t bytes, uint8_t *out, size_t room)
{
	return apus_wire_translate(type, payload, bytes, is_back ? dialect : APUS_WIRE_STANDARD,
				   is_back ? APUS_WIRE_STANDARD : dialect, out, room);
}

/* test_fast_dds_3.c and the recordings in the interop cases hold the layouts themselves. */
static void dialects_translate_back(void **)
{
	size_t changed[APUS_WIRE_DIALECTS] = {0};

	for (size_t i = 0; i < APUS_WIRE_DIALECTS * SHAPE_COUNT * ROUNDS; i++) {
		const enum apus_wire_dialect d = (enum apus_wire_dialect)(i % APUS_WIRE_DIALECTS);
		const struct round r = prepare(i / APUS_WIRE_DIALECTS, false);
		const int bytes = translate(r.type, d, false, source, r.source_bytes, wanted, ROOM);

		assert_true(bytes > 0);
		assert_true(!apus_wire_longest_payload(r.type) ||
			    (size_t)bytes <= apus_wire_longest_payload(r.type));
		if ((size_t)bytes != r.source_bytes ||
		    memcmp(wanted, source, r.source_bytes) != 0) {
			assert_true(apus_wire_needs_translation(r.type, d, r.from));
			changed[d]++;
		}
		assert_int_equal(
			translate(r.type, d, false, source, r.source_bytes, got, (size_t)bytes - 1),
			APUS_ELIMIT);
		assert_int_equal(
			translate(r.type, d, true, wanted, (size_t)bytes, got, r.source_bytes),
			r.source_bytes);
		assert_memory_equal(got, source, r.source_bytes);
	}
	assert_true(changed[APUS_WIRE_FAST_DDS_2] > 0);
	assert_true(changed[APUS_WIRE_FAST_DDS_3] > changed[APUS_WIRE_FAST_DDS_2]);
}

/* Dialects that a plan calls the same share a reader's table, so they must be the same. */
static void hashes_of_each_dialect_lead_back(void **)
{
	static struct apus_wire_keyplan plan;
	uint8_t key[APUS_WIRE_KEY_LIMIT_DEFAULT], found[APUS_WIRE_KEY_LIMIT_DEFAULT];

	for (size_t i = 0; i < SHAPE_COUNT * ROUNDS; i++) {
		const struct round r = prepare(i, true);
		uint8_t hashes[APUS_WIRE_DIALECTS][16];
		int bytes;

		if (!apus_type_is_keyed(r.type))
			continue;
		assert_int_equal(apus_wire_keyplan_init(&plan, r.type, 0), 0);
		bytes = apus_wire_key_from_sample(&plan, sample, key, sizeof(key));
		for (enum apus_wire_dialect d = 0; d < APUS_WIRE_DIALECTS; d++) {
			assert_true(apus_wire_key_hash_in(&plan, d, key, (size_t)bytes, hashes[d]));
			assert_memory_equal(hashes[d], hashes[plan.hashes[d].same_as], 16);
			assert_int_equal(
				apus_wire_key_from_hash(&plan, d, hashes[d], found, sizeof(found)),
				plan.hashes[d].md5 ? APUS_ENOTSUP : bytes);
			if (!plan.hashes[d].md5)
				assert_memory_equal(found, key, (size_t)bytes);
		}
	}
}

static bool is_refused_or_copied(int result)
{
	return result == APUS_EENCODING || (result >= APUS_WIRE_ENCAP_BYTES && result % 4 == 0);
}

/* The copy has exactly the payload's size, so that a sanitizer sees a read beyond it. */
static void damaged_input_is_refused_or_copied(void **)
{
	for (size_t i = 0; i < SHAPE_COUNT * ROUNDS; i++) {
		const enum apus_wire_transcode what = (enum apus_wire_transcode)(i % 3);
		const struct round r = prepare(i, what != APUS_WIRE_SAMPLE);
		const size_t bytes =
			i & 8 ? r.source_bytes : 1 + sample_bits(&random_state) % r.source_bytes;
		uint8_t *copy = malloc(bytes);
		int result;

		assert_non_null(copy);
		memcpy(copy, source, bytes);
		copy[sample_bits(&random_state) % bytes] ^= (uint8_t)sample_bits(&random_state);
		result = apus_wire_transcode(r.type, copy, bytes, what, r.to, got, ROOM);
		assert_true(is_refused_or_copied(result));
		result = translate(r.type, APUS_WIRE_FAST_DDS_2 + i / 3 % 2, i & 16, copy, bytes,
				   got, ROOM);
		free(copy);
		assert_true(is_refused_or_copied(result));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(same_bytes_as_the_encoder),
		cmocka_unit_test(xtypes_keys_name_the_same_instance),
		cmocka_unit_test(dialects_translate_back),
		cmocka_unit_test(hashes_of_each_dialect_lead_back),
		cmocka_unit_test(damaged_input_is_refused_or_copied),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
