/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: a wstring or wchar is translated to and from the layouts of Fast CDR 1 and 2.
 * Method: payloads with "A", U+1F600 and a number, in both byte orders; whole, cut short and too long. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "wire/cdr/transcode.h"

static struct apus_type text = {.kind = APUS_KIND_SEQUENCE,
				.bit_bound = APUS_WSTRING_BITS,
				.bound = 6,
				.element = &apus_type_octet};
static const struct apus_member members[] = {{"text", &text},
					     {"number", &apus_type_uint16, .id = 1}};
static const struct apus_type note = {"Note", APUS_KIND_STRUCT, .members = members,
				      .member_count = 2};
static const struct apus_type listed = {"Listed", APUS_KIND_STRUCT, .extensibility = APUS_MUTABLE,
					.members = members, .member_count = 1};

struct payload {
	const char *bytes;
	size_t count;
};

#define BYTES(literal)                       \
	{                                    \
		literal, sizeof(literal) - 1 \
	}

static const struct {
	const struct apus_type *type;
	struct payload in[APUS_WIRE_DIALECTS];
} cases[] = {
	{&note,
	 {BYTES("\0\1\0\0\6\0\0\0A\0\x3d\xd8\0\xde\7\0"),
	  BYTES("\0\1\0\2\2\0\0\0A\0\0\0\0\xf6\1\0\7\0\0\0"),
	  BYTES("\0\1\0\0\3\0\0\0A\0\x3d\xd8\0\xde\7\0")}},
	{&note,
	 {BYTES("\0\0\0\0\0\0\0\6\0A\xd8\x3d\xde\0\0\7"),
	  BYTES("\0\0\0\2\0\0\0\2\0\0\0A\0\1\xf6\0\0\7\0\0"),
	  BYTES("\0\0\0\0\0\0\0\3\0A\xd8\x3d\xde\0\0\7")}},
	/* A count of characters cannot serve as the length of a member in XCDR2. */
	{&listed,
	 {BYTES("\0\x0b\0\0\x0c\0\0\0\0\0\0\x50\4\0\0\0A\0B\0"),
	  BYTES("\0\x0b\0\0\x10\0\0\0\0\0\0\x40\x08\0\0\0\2\0\0\0A\0B\0"),
	  BYTES("\0\x0b\0\0\x10\0\0\0\0\0\0\x40\x08\0\0\0\2\0\0\0A\0B\0")}},
};

static void check(size_t i, enum apus_wire_dialect from, enum apus_wire_dialect to)
{
	const struct payload in = cases[i].in[from], wanted = cases[i].in[to];
	const uint8_t *bytes = (const uint8_t *)in.bytes;
	const struct apus_type *type = cases[i].type;
	uint8_t out[64];

	assert_int_equal(apus_wire_translate(type, bytes, in.count, from, to, out, wanted.count),
			 wanted.count);
	assert_memory_equal(out, wanted.bytes, wanted.count);
	assert_true(wanted.count <= apus_wire_longest_payload(type));
	for (size_t cut = 0; cut < wanted.count; cut++)
		assert_int_equal(apus_wire_translate(type, bytes, in.count, from, to, out, cut),
				 APUS_ELIMIT);
	for (size_t cut = 0; cut < in.count; cut++)
		assert_int_equal(apus_wire_translate(type, bytes, cut, from, to, out, sizeof(out)),
				 APUS_EENCODING);
	text.bound = 2;
	assert_int_equal(apus_wire_translate(type, bytes, in.count, from, to, out, sizeof(out)),
			 APUS_EENCODING);
	text.bound = 6;
}

static void both_directions(void **)
{
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		for (enum apus_wire_dialect d = APUS_WIRE_FAST_DDS_2; d < APUS_WIRE_DIALECTS; d++) {
			check(i, d, APUS_WIRE_STANDARD);
			check(i, APUS_WIRE_STANDARD, d);
		}
}

/* The union is mutable, and both its discriminator and its case are a wchar. */
static void a_wchar_has_four_bytes_in_fast_cdr_1(void **)
{
	static const int64_t label = 'g';
	static const struct apus_member grade = {"grade", &apus_type_wchar, .id = 1,
						 .case_count = 1, .cases = &label};
	static const struct apus_type mark = {.kind = APUS_KIND_UNION,
					      .extensibility = APUS_MUTABLE,
					      .element = &apus_type_wchar,
					      .members = &grade,
					      .member_count = 1};
	static const struct apus_member parts[] = {{"id", &apus_type_wchar},
						   {"mark", &mark, .id = 1}};
	static const struct apus_type type = {"Marked", APUS_KIND_STRUCT, .members = parts,
					      .member_count = 2};
	const struct payload forms[] = {
		BYTES("\0\1\0\0\xac\x20\0\0\0\x40\2\0g\0\0\0\1\0\2\0Z\0\0\0\2\x3f\0\0"),
		BYTES("\0\1\0\0\xac\x20\0\0\0\x40\4\0g\0\0\0\1\0\4\0Z\0\0\0\2\x3f\0\0")};
	uint8_t out[64];

	assert_true(apus_wire_needs_translation(&type, APUS_WIRE_FAST_DDS_2, APUS_XCDR1));
	for (int from = 0; from < 2; from++)
		for (size_t count = 0; count <= forms[from].count; count++) {
			const int bytes =
				apus_wire_translate(&type, (const uint8_t *)forms[from].bytes,
						    count, from, !from, out, sizeof(out));

			assert_int_equal(bytes, count < forms[from].count ? APUS_EENCODING : 28);
			if (bytes > 0)
				assert_memory_equal(out, forms[!from].bytes, 28);
		}
}

static void the_setting_settles_the_width(void **)
{
	const enum apus_wire_dialect two = APUS_WIRE_FAST_DDS_2, three = APUS_WIRE_FAST_DDS_3;

	assert_int_equal(apus_wire_sample_dialect(&note, two, APUS_XCDR1, APUS_WIRE_WCHAR_UNKNOWN),
			 two);
	assert_int_equal(apus_wire_sample_dialect(&note, two, APUS_XCDR1, APUS_WIRE_WCHAR_2),
			 three);
	assert_true(apus_wire_has_wide_text(&note));
	assert_false(apus_wire_has_wide_text(&apus_shape_type));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(both_directions),
		cmocka_unit_test(a_wchar_has_four_bytes_in_fast_cdr_1),
		cmocka_unit_test(the_setting_settles_the_width),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
