/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: assignability follows XTypes 1.3 §7.2.4, rule by rule, each with a pair that keeps it and one that
 * does not; and its general properties hold.
 * Method: versions of types from assign.idl and shapes.py, whose TypeObjects the IDL front end made, are put
 * into a store and compared by hash, minimal and complete.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "assign.h"
#include "control/types/assign.h"

#define SHAPE(name) extern const struct apus_type name##_type;
#include "shapes_table.h"
#undef SHAPE

static const struct apus_type *const shapes[] = {
#define SHAPE(name) &name##_type,
#include "shapes_table.h"
};
#define SHAPE_COUNT (sizeof(shapes) / sizeof(shapes[0]))

enum policy { USUAL, SEQUENCES, STRINGS, NO_NAMES, NO_WIDENING, XCDR1, LAYOUT_1, LAYOUT_2 };

static struct apus_type_consistency policy_of(enum policy p)
{
	return (struct apus_type_consistency){
		.kind = APUS_ALLOW_TYPE_COERCION,
		.ignore_sequence_bounds = p != SEQUENCES,
		.ignore_string_bounds = p != STRINGS,
		.ignore_member_names = p == NO_NAMES,
		.prevent_type_widening = p == NO_WIDENING,
	};
}

static struct apus_ctl_types *open_store(void)
{
	struct apus_ctl_types_config config = {.entries = 4096, .bytes = 1 << 20, .seed = 5};
	struct apus_ctl_types *types;

	assert_int_equal(apus_ctl_types_create(&config, &types), 0);
	return types;
}

static struct apus_wire_type_information information_of(const struct apus_type *type)
{
	struct apus_wire_type_information information;
	struct apus_wire_value value =
		apus_wire_value_make(type->type_information, type->type_information_bytes, true);

	assert_true(apus_wire_type_information_read(&value, &information));
	return information;
}

/* Both ways of comparing must agree. */
static enum apus_ctl_assignability compare(struct apus_ctl_types *types,
					   const struct apus_type *reader,
					   const struct apus_type *writer, enum policy policy,
					   char *why)
{
	struct apus_wire_type_information r = information_of(reader), w = information_of(writer);
	struct apus_type_consistency consistency = policy_of(policy);
	const unsigned flags = (policy == XCDR1 || policy == LAYOUT_1 ? APUS_CTL_ASSIGN_XCDR1 : 0) |
			       (policy >= LAYOUT_1 ? APUS_CTL_ASSIGN_BY_LAYOUT : 0);
	enum apus_ctl_assignability minimal, complete;

	assert_int_equal(apus_ctl_types_add_local(types, reader), 0);
	assert_int_equal(apus_ctl_types_add_local(types, writer), 0);
	complete = apus_ctl_types_assignable(types, &r.complete, &w.complete, &consistency, flags,
					     why);
	minimal =
		apus_ctl_types_assignable(types, &r.minimal, &w.minimal, &consistency, flags, why);
	assert_int_equal(minimal, complete);
	return minimal;
}

#define T(name) &v_##name##_type

static const struct {
	const struct apus_type *reader, *writer;
	enum policy policy;
	const char *why; /* NULL: assignable */
} table[] = {
	{T(F1), T(F1), USUAL, NULL},
	{T(F1), T(F_renamed), USUAL, "member 1 is named b by the reader, and c by the writer"},
	{T(F1), T(F_renamed), NO_NAMES, NULL},
	{T(F1), T(F_longer), USUAL, "only the writer has member c, and the type is final"},
	{T(F_longer), T(F1), USUAL, "only the reader has member c, and the type is final"},
	{T(A1), T(A_longer), USUAL, NULL},
	{T(A_longer), T(A1), USUAL, NULL},
	{T(A1), T(A_longer), NO_WIDENING, "the writer's type is wider: member s"},
	{T(A_longer), T(A1), NO_WIDENING, NULL},
	{T(A1), T(A_retyped), USUAL, "member a: the reader has long, the writer double"},
	{T(A1), T(A_renamed), USUAL, "is named a by the reader, and b by the writer"},
	{T(A1), T(A_renamed), NO_NAMES, NULL},
	{T(A1), T(A_optional), USUAL, "member a is optional on one side only"},
	{T(A1), T(A_swapped), USUAL, "at place 0 there are members k and a"},
	{T(A1), T(A_keyless), USUAL, "member k: it is a key on one side only"},
	{T(A_keyless), T(A1), USUAL, "member k: it is a key on one side only"},
	{T(A1), T(A_two_keys), USUAL, "member a: it is a key on one side only"},
	{T(A1), T(M1), USUAL, "the extensibility differs"},
	{T(M1), T(M_longer), USUAL, NULL},
	{T(M_longer), T(M1), USUAL, NULL},
	{T(M1), T(M_longer), NO_WIDENING, "wider: member s"},
	{T(M1), T(M_apart), USUAL, "only the reader has key member k"},
	{T(M_apart), T(M1), USUAL, "only the writer has key member k"},
	{T(M1), T(M_needed), USUAL, "only the writer has member mu, which must be understood"},
	{T(M_needed), T(M1), USUAL, "only the reader has member mu, which must be understood"},
	{T(M1), T(M_more_keys), USUAL, "only the writer has key member l"},
	{T(String8), T(String16), USUAL, NULL},
	{T(String8), T(String16), STRINGS, "member s: the reader's string bound 8 is below"},
	{T(String16), T(String8), STRINGS, NULL},
	{T(StringAny), T(String8), STRINGS, NULL},
	{T(String8), T(StringAny), STRINGS, "string bound 8 is below"},
	{T(Sequence4), T(Sequence8), USUAL, NULL},
	{T(Sequence4), T(Sequence8), SEQUENCES, "sequence bound 4 is below the writer's (8"},
	{T(Sequence8), T(Sequence4), SEQUENCES, NULL},
	{T(Sequence4), T(String8), USUAL, "the reader has a sequence, the writer string"},
	{T(Key8), T(Key16), USUAL, "the bound 8 of the reader's key is below the writer's (16)"},
	{T(Key16), T(Key8), USUAL, NULL},
	{T(Array3), T(Array4), USUAL, "member a: the dimensions of an array differ"},
	{T(Array3), T(Array3x2), USUAL, "the dimensions of an array differ"},
	{T(HoldsEnum), T(HoldsOctet), USUAL, "the reader has an enum, the writer octet"},
	{T(HoldsB12), T(HoldsB20), USUAL, "the bitmasks have 12 and 20 bits"},
	{T(HoldsNF1), T(HoldsNF2), USUAL, "member n: only the writer has member b"},
	{T(HoldsNA1), T(HoldsNA2), USUAL, NULL},
	{T(HoldsNA2), T(HoldsNA1), USUAL, NULL},
	{T(HoldsNA1), T(HoldsNA2), NO_WIDENING, "member n: the writer's type is wider: member b"},
	{T(HoldsNK1), T(HoldsNK2), USUAL, NULL},
	{T(KeyNK1), T(KeyNK2), USUAL, "member n:"},
	{T(ManyNA1), T(ManyNA2), USUAL, NULL},
	{T(HoldsU1), T(HoldsU_longer), USUAL, NULL},
	{T(HoldsU_longer), T(HoldsU1), USUAL, NULL},
	{T(HoldsU1), T(HoldsU_longer), NO_WIDENING, "only the writer's union has label 3"},
	{T(HoldsU1), T(HoldsU_apart), USUAL, "no label in common"},
	{T(HoldsU1), T(HoldsU_retyped), USUAL, "the reader has long, the writer string"},
	{T(HoldsUF1), T(HoldsUF_longer), USUAL, "union has label 3"},
	{T(A1), T(Derived), USUAL, NULL},
	{T(Derived), T(A1), USUAL, NULL},
	{T(Base), T(Derived), USUAL, NULL},
	{T(Base), T(Derived), NO_WIDENING, "wider: member a"},
	{T(A1), T(Aliased), USUAL, NULL},
	{T(Aliased), T(A1), USUAL, NULL},
	{T(HoldsEnum), T(HoldsEnum8), USUAL, "member e: the enums have 4 and 1 bytes"},
	{T(A1), T(A_longer), XCDR1, NULL},
	{T(HoldsNA1), T(HoldsNA2), XCDR1, "member n: only the writer has member b, and a nested"},
	{T(HoldsNA2), T(HoldsNA1), XCDR1, "member n: only the reader has member b, and a nested"},
	{T(ManyNA1), T(ManyNA2), XCDR1, "cannot grow in XCDR1"},
	{T(EndsNA1), T(EndsNA2), XCDR1, NULL},
	{T(EndsNA1), T(EndsNA2_longer), XCDR1, NULL},
	{T(EndsNA2), T(EndsNA1), XCDR1, "only the reader has member b, and a nested"},
	{T(ClosesNA1), T(ClosesNA2), XCDR1, "cannot grow in XCDR1"},
	{T(ListsNA1), T(ListsNA2), XCDR1, "cannot grow in XCDR1"},
	{T(ListsNA2), T(ListsNA1), XCDR1, "cannot grow in XCDR1"},
	{T(ListsNA2), T(ListsNA1), USUAL, NULL},
	{T(MayHoldNA1), T(MayHoldNA2), XCDR1, "cannot grow in XCDR1"},
	{T(MayHoldNA2), T(MayHoldNA1), XCDR1, "cannot grow in XCDR1"},
	{T(ListsU1), T(ListsU_longer), XCDR1, "cannot grow in XCDR1"},
	{T(ListsU_longer), T(ListsU1), XCDR1, NULL},
	{T(HoldsU_ab), T(HoldsU_swapped), USUAL, "is named a by the reader, and b by the writer"},
	{T(HoldsU_ab), T(HoldsU_swapped), NO_NAMES, NULL},
	{T(HoldsU_ab), T(HoldsU_moved), USUAL, "case b has other labels"},
	{T(plain_T), T(swapped_T), USUAL, "member m: the flags differ: the reader's bit 0"},
	{T(plain_T), T(swapped_T), LAYOUT_1, "the flags differ"},
	{T(plain_T), T(renamed_T), USUAL, "the reader's bit 1"},
	{T(moved_T), T(plain_T), USUAL, "the reader's bit 5"},
	{T(fewer_T), T(added_T), USUAL, NULL},
	{T(added_T), T(fewer_T), USUAL, NULL},
	{T(HoldsU1), T(HoldsU_longer), XCDR1, NULL},
	{T(ManyU1), T(ManyU_longer), XCDR1, "label 3, and a nested type cannot grow"},
	{T(ManyU_longer), T(ManyU1), XCDR1, NULL},
	{T(F1), T(F1_appendable), XCDR1, "the extensibility differs"},
	{T(F1), T(F1_appendable), LAYOUT_1, NULL},
	{T(F1), T(F1_appendable), LAYOUT_2, "the extensibility differs"},
	{T(A1), T(M1), LAYOUT_1, "the extensibility differs"},
	{T(HoldsNF1), T(HoldsNA1), LAYOUT_1, NULL},
	{T(HoldsNA1), T(HoldsNF2), LAYOUT_1, "only the writer has member b"},
	{T(A1), T(A_retyped), LAYOUT_1, "member a: the reader has long"},
};

static void test_rules(void **state)
{
	struct apus_ctl_types *types = open_store();
	char why[APUS_CTL_ASSIGN_WHY_BYTES];

	(void)state;
	for (size_t i = 0; i < sizeof(table) / sizeof(table[0]); i++) {
		enum apus_ctl_assignability got =
			compare(types, table[i].reader, table[i].writer, table[i].policy, why);

		if ((got == APUS_CTL_ASSIGNABLE) != !table[i].why ||
		    (table[i].why && !strstr(why, table[i].why)))
			fail_msg("row %zu, %s from %s: %d, \"%s\" (wanted \"%s\")", i,
				 table[i].reader->name, table[i].writer->name, got, why,
				 table[i].why ? table[i].why : "");
		assert_int_equal(why[0] == '\0', got == APUS_CTL_ASSIGNABLE);
	}
	apus_ctl_types_destroy(types);
}

/* XTypes 1.3 table 15; member names agree, unlike in the table above. */
static void test_bitmasks_and_integers(void **state)
{
	struct apus_ctl_types *types = open_store();
	char why[APUS_CTL_ASSIGN_WHY_BYTES];

	(void)state;
	assert_int_equal(compare(types, T(HoldsB12), T(HoldsUShort), USUAL, why),
			 APUS_CTL_ASSIGNABLE);
	assert_int_equal(compare(types, T(HoldsUShort), T(HoldsB12), USUAL, why),
			 APUS_CTL_ASSIGNABLE);
	assert_int_equal(compare(types, T(HoldsB12), T(HoldsULong), USUAL, why),
			 APUS_CTL_NOT_ASSIGNABLE);
	assert_int_equal(compare(types, T(HoldsULong), T(HoldsB20), USUAL, why),
			 APUS_CTL_ASSIGNABLE);
	apus_ctl_types_destroy(types);
}

/* Every shape: assignable from itself under the strictest policy, equal hashes or not asked at all; its
 * objects have the hashes they are known by; and all it refers to is there. */
static void test_shapes(void **state)
{
	struct apus_ctl_types *types = open_store();
	char why[APUS_CTL_ASSIGN_WHY_BYTES];

	(void)state;
	for (size_t i = 0; i < SHAPE_COUNT; i++) {
		struct apus_wire_type_information information = information_of(shapes[i]);
		const struct apus_wire_type_hash *hashes[2] = {&information.minimal,
							       &information.complete};

		assert_int_equal(compare(types, shapes[i], shapes[i], NO_WIDENING, why),
				 APUS_CTL_ASSIGNABLE);
		for (int k = 0; k < 2; k++) {
			struct apus_wire_type_hash hash;
			const uint8_t *object;
			uint32_t bytes;

			assert_true(apus_ctl_types_bytes(types, hashes[k], &object, &bytes));
			apus_wire_type_hash_of(hashes[k]->kind, object, bytes, &hash);
			assert_true(apus_wire_type_hash_equal(&hash, hashes[k]));
			assert_int_equal(apus_ctl_types_closure(types, hashes[k], NULL,
								(struct apus_mono){1}),
					 APUS_CTL_CLOSURE_COMPLETE);
		}
		assert_true(apus_wire_type_hash_equal(
			&(struct apus_wire_type_hash[]){
				apus_ctl_types_minimal_of(types, &information.complete)}[0],
			&information.minimal));
	}
	apus_ctl_types_destroy(types);
}

/* Of the final, appendable and mutable version of a shape none is assignable from another. */
static void test_extensibility(void **state)
{
	struct apus_ctl_types *types = open_store();
	char why[APUS_CTL_ASSIGN_WHY_BYTES];

	(void)state;
	for (size_t i = 0; i + 2 < 3 * 40; i += 3) {
		assert_int_equal(compare(types, shapes[i], shapes[i + 1], USUAL, why),
				 APUS_CTL_NOT_ASSIGNABLE);
		assert_string_equal(why, "the extensibility differs");
		assert_int_equal(compare(types, shapes[i + 2], shapes[i + 1], USUAL, why),
				 APUS_CTL_NOT_ASSIGNABLE);
	}
	apus_ctl_types_destroy(types);
}

/* A type that is not known in all its parts is neither assignable nor not. */
static void test_missing(void **state)
{
	struct apus_ctl_types *types = open_store();
	struct apus_wire_type_information r = information_of(T(A1)),
					  w = information_of(T(A_longer));
	struct apus_type_consistency policy = policy_of(USUAL);

	(void)state;
	assert_int_equal(apus_ctl_types_add_local(types, T(A1)), 0);
	assert_int_equal(apus_ctl_types_assignable(types, &r.minimal, &w.minimal, &policy, 0, NULL),
			 APUS_CTL_TYPES_MISSING);
	apus_ctl_types_destroy(types);
}

/* An object that is wanted of a peer may turn up as a local type's: that is news too, and nothing is asked for. */
static void test_local_types_are_news(void **state)
{
	struct apus_ctl_types *types = open_store();
	struct apus_wire_type_information r = information_of(T(A1));
	struct apus_prefix peer = {{1}}, from;
	struct apus_wire_type_hash hashes[4];
	struct apus_mono now = {1}, due;

	(void)state;
	assert_int_equal(apus_ctl_types_add_local(types, T(A_longer)), 0);
	assert_false(apus_ctl_types_news(types));
	assert_int_equal(apus_ctl_types_closure(types, &r.minimal, &peer, now),
			 APUS_CTL_CLOSURE_WANTED);
	assert_int_equal(apus_ctl_types_add_local(types, T(A1)), 0);
	assert_true(apus_ctl_types_news(types));
	assert_false(apus_ctl_types_news(types));
	assert_int_equal(apus_ctl_types_closure(types, &r.minimal, &peer, now),
			 APUS_CTL_CLOSURE_COMPLETE);
	assert_int_equal(apus_ctl_types_next_request(types, now, &from, hashes, 4, &due), 0);
	apus_ctl_types_destroy(types);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_rules),   cmocka_unit_test(test_bitmasks_and_integers),
		cmocka_unit_test(test_shapes),  cmocka_unit_test(test_extensibility),
		cmocka_unit_test(test_missing), cmocka_unit_test(test_local_types_are_news),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
