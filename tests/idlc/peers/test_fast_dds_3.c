/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: Apus computes the key hashes of Fast DDS 3, and reads and writes its layout of samples.
 * Method: the hashes and payloads here are what Fast DDS 3.6.2 made of the types of fast_dds_3.idl,
 * with the code of Fast DDS-Gen 4.3.0. That generator ignores @bit_bound, so Tiny and Mid got their
 * declared widths in its output, and the key sizes of the Narrow types were corrected to match.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fast_dds_3.h"
#include "wire/cdr/key_hash.h"
#include "wire/cdr/transcode.h"
#include "zoo.h"

#define ROOM 256

static const struct observed {
	const struct apus_type *type;
	const char *hash, *payload;
} observed[] = {
	{&Enums8_type, "00000001000000020000000000000000", "000100000100000002000000"},
	{&Enums16_type, "00000001000000020000000200000001",
	 "0001000001000000020000000200000001000000"},
	{&Enums17_type, "46bdacfc18053c797047185c5e0adcef",
	 "0003000000001000010000000200000002000000010000000100010009000000023f0000"},
	{&EnumAliases_type, "00000002000000010000000200000001",
	 "0001000002000000010000000200000001000000"},
	{&ArrayAlias_type, "0102030405060708090a0b0c0d0e0f10",
	 "000100000102030405060708090a0b0c0d0e0f10"},
	{&Masks12_type, "01020304050607010203040500000000", "00010000010203040506070102030405"},
	{&Masks13_type, "ec3ac085b40a7cd7a9150281509fb997",
	 "0001000301020304050607010203040506000000"},
	{&MaskBehind_type, "00000001000000000000000500000000",
	 "0001000001000000000000000500000000000000"},
	{&Narrow_type, "01090002000000000000000000000000", "0001000001090200"},
	{&Narrow16_type, "01020001020001020001020001020001",
	 "000300000000100001020001020001020001020001020001023f0000"},
	{&Narrow18_type, "2089e0050856985bd6339fdf936a10d1",
	 "000100020100020000000100020000000100020000000000"},
	{&Aligned_type, "6db2d49763e7ae3d1523b730b8fda1d7",
	 "000100030100000000000000020000000000000009000000"},
	{&Reordered_type, "151ffd5e061e34f6feca51686e881444",
	 "000100000900000000000000020000000000000001000000"},
	{&InFinal_type, "00000000000000010000000000000002",
	 "0001000001000000000000000200000000000000"},
	{&InAppendable_type, "f014c44f99b5d6162fc852fea57caceb",
	 "0001000001000000000000000200000000000000"},
	{&InAppendable12_type, "00000001000000020000000300000000",
	 "00010000010000000200000003000000"},
	{&InMutable4_type, "00000001000000000000000000000000", "000100000000040001000000023f0000"},
	{&InMutable8_type, "6175f8a22af74ef7fa6e547f3ca2c32b",
	 "0001000000000400010000000100040002000000023f0000"},
	{&InMutableEnum_type, "f11177d2ec63d995fb4ac628e0d782df",
	 "000100000000040002000000023f0000"},
	{&InMarked_type, "00000000000000010000000000000002",
	 "00030000000018000100000000000000020000006e0000000200000000000000023f0000"},
	{&InMarkedMutable_type, "00000007000000010000000200000001",
	 "0001000002000c000100000002000000010000000100040007000000023f0000"},
	{&InWrapper_type, "f014c44f99b5d6162fc852fea57caceb",
	 "00010000010000000000000001000000000000000200000000000000"},
	{&Text16_type, "00000004616263000000000000000000", "000100000400000061626300"},
	{&Text17_type, "1a6974cae0ba21bf15f88d759c31eaf8", "000100000400000061626300"},
	{&TextEnums_type, "00000003616200000000000100000002",
	 "0001000003000000616200000100000002000000"},
	{&ThreeWays_type, "4451e0f5086e03f46b3030fed0267478",
	 "00010000040000006162630002000000000000000200000000000000"},
};

static struct apus_wire_keyplan plan;

static int from_fast_dds(const struct apus_type *type, const char *hex, uint8_t out[ROOM])
{
	uint8_t payload[ROOM];
	const size_t bytes = zoo_hex(hex, payload);

	return apus_wire_translate(type, payload, bytes, APUS_WIRE_FAST_DDS_3, APUS_WIRE_STANDARD,
				   out, ROOM);
}

static void hashes_are_the_peers(void **)
{
	for (const struct observed *o = observed; o < observed + sizeof(observed) / sizeof(*o);
	     o++) {
		uint8_t sample[ROOM], key[ROOM], found[ROOM], wanted[16], hash[16];
		int bytes = from_fast_dds(o->type, o->payload, sample);

		assert_true(bytes > 0);
		assert_int_equal(apus_wire_keyplan_init(&plan, o->type, 0), 0);
		bytes = apus_wire_key_extract(&plan, sample, (size_t)bytes, false, key, ROOM);
		assert_true(apus_wire_key_hash_in(&plan, APUS_WIRE_FAST_DDS_3, key, (size_t)bytes,
						  hash));
		zoo_hex(o->hash, wanted);
		if (memcmp(hash, wanted, sizeof(hash)) != 0)
			fail_msg("%s has another hash", o->type->name);
		if (plan.hashes[APUS_WIRE_FAST_DDS_3].md5)
			continue;
		assert_int_equal(
			apus_wire_key_from_hash(&plan, APUS_WIRE_FAST_DDS_3, wanted, found, ROOM),
			bytes);
		assert_memory_equal(found, key, (size_t)bytes);
	}
}

static void dialects_share_a_hash_only_where_they_agree(void **)
{
	static const struct {
		const struct apus_type *type;
		uint8_t fast_2, fast_3;
	} cases[] = {
		{&Text17_type, APUS_WIRE_STANDARD, APUS_WIRE_STANDARD},
		{&Narrow_type, APUS_WIRE_STANDARD, APUS_WIRE_STANDARD},
		{&Enums17_type, APUS_WIRE_FAST_DDS_2, APUS_WIRE_FAST_DDS_2},
		{&InAppendable_type, APUS_WIRE_STANDARD, APUS_WIRE_FAST_DDS_3},
		{&ThreeWays_type, APUS_WIRE_FAST_DDS_2, APUS_WIRE_FAST_DDS_3},
		/* Padding stands where the standard has a DHEADER. */
		{&MaskBehind_type, APUS_WIRE_FAST_DDS_2, APUS_WIRE_FAST_DDS_3},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		assert_int_equal(apus_wire_keyplan_init(&plan, cases[i].type, 0), 0);
		assert_int_equal(plan.hashes[APUS_WIRE_FAST_DDS_2].same_as, cases[i].fast_2);
		assert_int_equal(plan.hashes[APUS_WIRE_FAST_DDS_3].same_as, cases[i].fast_3);
	}
}

static void check_collections(const struct Collections *c)
{
	const int32_t *colors = c->colors.data;
	const int16_t *mids = c->mids.data;

	assert_true(c->colors.length == 2 && colors[0] == GREEN && colors[1] == BLUE);
	assert_true(c->mids.length == 1 && mids[0] == M2);
	assert_int_equal(c->small.length, 3);
	assert_memory_equal(c->small.data, "\1\2\3", 3);
	assert_int_equal(c->nested.length, 2);
	assert_memory_equal(c->masks, "\4\5\6", 3);
	assert_true(c->pick._d == T2 && c->pick._u.b[0] == M1 && c->pick._u.b[1] == M2);
}

static void samples_are_the_peers(void **)
{
	static const char *const payloads[] = {
		"0003000000000c0002000000010000000200000001000700030000000102030002001000"
		"010000000000000005000000000000000300060001000000020000000400100002000000"
		"0100000001000000000000000500030004050600060006000200010002000000023f0000",
		"000b00026e00000000000060020000000100000002000000010000500300000001020300"
		"020000700100000005000000000000000300004006000000010000000200000004000050"
		"100000000200000001000000010000000000000005000040030000000405060006000040"
		"060000000200010002000000",
	};

	for (size_t i = 0; i < 2; i++) {
		_Alignas(16) uint8_t arena[ROOM];
		uint8_t ours[ROOM], back[ROOM], wanted[ROOM];
		const int bytes = from_fast_dds(&Collections_type, payloads[i], ours);
		const size_t wanted_bytes = zoo_hex(payloads[i], wanted);
		struct Collections c;

		assert_true(bytes > 0);
		assert_true(apus_type_decode(&Collections_type, ours, (size_t)bytes, false, &c,
					     arena, ROOM) >= 0);
		check_collections(&c);
		assert_int_equal(apus_wire_translate(&Collections_type, ours, (size_t)bytes,
						     APUS_WIRE_STANDARD, APUS_WIRE_FAST_DDS_3, back,
						     ROOM),
				 wanted_bytes);
		assert_memory_equal(back, wanted, wanted_bytes);
	}
}

static void the_standard_layout_is_refused(void **)
{
	uint8_t out[ROOM];

	assert_int_equal(from_fast_dds(&Enums8_type, "00070000080000000100000002000000", out),
			 APUS_EENCODING);
}

/* Programs that honour @bit_bound need no translation, except for the DHEADER of a collection. */
static void narrow_enums_are_standard(void **)
{
	assert_false(apus_wire_needs_translation(&Narrow_type, APUS_WIRE_FAST_DDS_3, APUS_XCDR1));
	assert_false(apus_wire_needs_translation(&Narrow_type, APUS_WIRE_FAST_DDS_3, APUS_XCDR2));
	assert_false(apus_wire_needs_translation(&Narrow18_type, APUS_WIRE_FAST_DDS_3, APUS_XCDR1));
	assert_true(apus_wire_needs_translation(&Narrow18_type, APUS_WIRE_FAST_DDS_3, APUS_XCDR2));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(hashes_are_the_peers),
		cmocka_unit_test(dialects_share_a_hash_only_where_they_agree),
		cmocka_unit_test(samples_are_the_peers),
		cmocka_unit_test(the_standard_layout_is_refused),
		cmocka_unit_test(narrow_enums_are_standard),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
