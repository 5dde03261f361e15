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
#include "wire/cdr/key.h"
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

static void same_bytes_as_the_encoder(void **state)
{
	(void)state;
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

static void xtypes_keys_name_the_same_instance(void **state)
{
	static struct apus_wire_keyplan plan;
	uint8_t key[APUS_WIRE_KEY_LIMIT_DEFAULT], found[APUS_WIRE_KEY_LIMIT_DEFAULT];

	(void)state;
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

/* The recordings of Fast DDS 3 in the interop cases hold the layout itself. */
static void fast_cdr_converts_back(void **state)
{
	size_t changed = 0;

	(void)state;
	for (size_t i = 0; i < SHAPE_COUNT * ROUNDS; i++) {
		const struct round r = prepare(i & ~(size_t)3, false); /* XCDR1 on both sides */
		const int bytes =
			apus_wire_transcode(r.type, source, r.source_bytes, APUS_WIRE_TO_FAST_CDR,
					    APUS_XCDR1, wanted, ROOM);

		assert_true(bytes > 0);
		if ((size_t)bytes != r.source_bytes ||
		    memcmp(wanted, source, r.source_bytes) != 0) {
			assert_true(apus_wire_fast_cdr_differs(r.type));
			changed++;
		}
		assert_int_equal(apus_wire_transcode(r.type, wanted, (size_t)bytes,
						     APUS_WIRE_FROM_FAST_CDR, APUS_XCDR1, got,
						     apus_wire_fast_cdr_room((size_t)bytes)),
				 r.source_bytes);
		assert_memory_equal(got, source, r.source_bytes);
	}
	assert_true(changed > 0);
}

/* The copy has exactly the payload's size, so that a sanitizer sees a read beyond it. */
static void damaged_input_is_refused_or_copied(void **state)
{
	(void)state;
	for (size_t i = 0; i < SHAPE_COUNT * ROUNDS; i++) {
		const enum apus_wire_transcode what = (enum apus_wire_transcode)(i % 5);
		const struct round r =
			prepare(i, what == APUS_WIRE_KEYS_BY_ID || what == APUS_WIRE_KEYS_XTYPES);
		const size_t bytes =
			i & 8 ? r.source_bytes : 1 + sample_bits(&random_state) % r.source_bytes;
		uint8_t *copy = malloc(bytes);
		int result;

		assert_non_null(copy);
		memcpy(copy, source, bytes);
		copy[sample_bits(&random_state) % bytes] ^= (uint8_t)sample_bits(&random_state);
		result = apus_wire_transcode(r.type, copy, bytes, what, r.to, got, ROOM);
		free(copy);
		assert_true(result == APUS_EENCODING ||
			    (result >= APUS_WIRE_ENCAP_BYTES && result % 4 == 0));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(same_bytes_as_the_encoder),
		cmocka_unit_test(xtypes_keys_name_the_same_instance),
		cmocka_unit_test(fast_cdr_converts_back),
		cmocka_unit_test(damaged_input_is_refused_or_copied),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
