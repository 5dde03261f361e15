/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Generated codecs give the bytes, values, keys and errors of the walk over descriptors. The types are
 * those of shapes.py and random ones. Samples and the damage to their payloads come from fixed seeds.
 */
#include "tests/idlc/codec/compare.h"
#include "tests/idlc/sample.h"
#include "wire/cdr/codec.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define SAMPLES 24
#define DAMAGES 24

#define SHAPE(name) extern const struct apus_type name##_type;
#include "random_table.h"
#include "shapes_table.h"
#undef SHAPE

static const struct apus_type *const types[] = {
#define SHAPE(name) &name##_type,
#include "random_table.h"
#include "shapes_table.h"
	NULL};

static uint8_t payload[COMPARE_ROOM], other[COMPARE_ROOM];

static void damage_and_compare(const struct apus_type *type, size_t bytes, struct sample_random *r)
{
	const size_t at = sample_bits(r) % bytes, word = at / 4 * 4;

	memcpy(other, payload, bytes);
	switch (sample_bits(r) % 7) {
	case 0: bytes = at; break;
	case 1: bytes += at % 8; break;
	case 2: other[at] = 0; break;
	case 3: other[at] ^= 1 << sample_bits(r) % 8; break;
	case 4: other[word] += sample_bits(r) % 9 - 4; break;
	case 5: memset(other + word, 0xff, 4); break;
	default: memcpy(other + word, payload + sample_bits(r) % bytes / 4 * 4, 4);
	}
	compare_payload(type, other, bytes);
}

static void codecs_agree_with_the_walk(void **)
{
	struct sample_random r = {.state = 1};

	for (const struct apus_type *const *type = types; *type; type++) {
		assert_int_equal(apus_type_check(*type), 0);
		for (int i = 0; i < SAMPLES; i++) {
			const int representation = i % 2 ? APUS_XCDR2 : APUS_XCDR1;
			const size_t bytes =
				compare_sample(*type, representation, sample_bits(&r), payload);

			for (int k = 0; k < DAMAGES && k * bytes < 100000; k++)
				damage_and_compare(*type, bytes, &r);
			compare_bad_sample(*type, representation, sample_bits(&r));
		}
	}
}

/* Types of run time and of older generated code have programs in place of codecs. */
static void programs_agree_with_codecs(void **)
{
	static _Alignas(16) uint8_t sample[COMPARE_ROOM], arena[COMPARE_ROOM];
	struct apus_op ops[APUS_OPS_MAX];

	for (const struct apus_type *const *type = types; *type; type++)
		for (int i = 0; i < SAMPLES; i++) {
			const int representation = i % 2 ? APUS_XCDR2 : APUS_XCDR1;
			struct apus_type copy = **type;
			size_t bytes;

			if (!apus_type_program(*type, representation, ops))
				continue;
			copy.ops_xcdr1 = copy.ops_xcdr2 = ops;
			bytes = compare_sample(*type, representation, i, payload);
			assert_true(apus_type_decode(&copy, payload, bytes, false, sample, arena,
						     sizeof(arena)) >= 0);
			assert_int_equal(apus_type_encode(&copy, sample, representation, false,
							  other, bytes),
					 bytes);
			assert_memory_equal(other, payload, bytes);
		}
}

static bool reads(const struct apus_type *reader, const struct apus_type *writer,
		  int representation, uint64_t seed)
{
	return compare_payload(reader, payload,
			       compare_sample(writer, representation, seed, payload));
}

static void codecs_skip_added_members_and_decline_missing_ones(void **)
{
	for (uint64_t seed = 0; seed < SAMPLES; seed++) {
		assert_true(reads(&s_old_a_type, &s_new_a_type, APUS_XCDR2, seed));
		assert_true(reads(&s_old_m_type, &s_new_m_type, APUS_XCDR1, seed));
		assert_true(reads(&s_old_m_type, &s_new_m_type, APUS_XCDR2, seed));
		assert_false(reads(&s_new_a_type, &s_old_a_type, APUS_XCDR2, seed));
		assert_false(reads(&s_new_m_type, &s_old_m_type, APUS_XCDR2, seed));
	}
}

static int encode_marker(const void *, uint8_t *, size_t)
{
	return 1;
}

static void library_declines_other_versions_and_changed_types(void **)
{
	struct apus_codec codec = *(const struct apus_codec *)s_base_f_type.ops_xcdr1;
	struct apus_type type = s_base_f_type;
	uint64_t sample[2] = {0};

	codec.encode = encode_marker;
	codec.decode = NULL;
	type.ops_xcdr1 = &codec.apus_head;
	assert_int_equal(apus_type_encode(&type, sample, APUS_XCDR1, false, payload, 64), 1);
	type.member_count = 1;
	assert_int_equal(apus_type_encode(&type, sample, APUS_XCDR1, false, payload, 64), 8);
	type.member_count = 2;
	codec.apus_head.index++;
	assert_int_equal(apus_type_check(&type), 0);
	assert_int_equal(apus_type_encode(&type, sample, APUS_XCDR1, false, payload, 64), 16);
	assert_int_equal(apus_type_decode(&type, payload, 16, false, sample, other, 64), 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(codecs_agree_with_the_walk),
		cmocka_unit_test(programs_agree_with_codecs),
		cmocka_unit_test(codecs_skip_added_members_and_decline_missing_ones),
		cmocka_unit_test(library_declines_other_versions_and_changed_types),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
