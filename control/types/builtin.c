/* SPDX-License-Identifier: Apache-2.0 */
/* Numbers and hashes of the built-in topic types; see builtin.h. */
#include "control/types/builtin.h"

#include "base/atomics.h"

#include <apus/raw.h>

#include <string.h>

/* The order gives the numbers on the wire: only append. Each hash is that of the minimal TypeObject
 * of the IDL in <apus/type.h>; tests/tools/test_honest.py checks them against the IDL compiler. */
static const struct {
	const struct apus_type *type;
	struct apus_wire_type_hash minimal;
} builtins[] = {
	{&apus_shape_type,
	 {APUS_WIRE_EK_MINIMAL,
	  {0xdb, 0x08, 0xf6, 0xb6, 0x02, 0xd1, 0x42, 0x31, 0xde, 0xf2, 0x92, 0x2b, 0xc7, 0x26}}},
	{&apus_shape_extended_type,
	 {APUS_WIRE_EK_MINIMAL,
	  {0x9b, 0xef, 0x60, 0x8d, 0xec, 0xbb, 0x94, 0x66, 0x67, 0x4e, 0xa8, 0x67, 0xfa, 0x83}}},
	{&apus_blob_type,
	 {APUS_WIRE_EK_MINIMAL,
	  {0x2a, 0xea, 0x73, 0x85, 0xb2, 0xae, 0x1e, 0x91, 0x50, 0xb0, 0x70, 0xd8, 0xdc, 0xe6}}},
};

uint8_t apus_ctl_builtin_type_number(const struct apus_type *type)
{
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(builtins); i++)
		if (builtins[i].type == type)
			return (uint8_t)(i + 1);
	return 0;
}

const struct apus_type *apus_type_builtin_of_hash(const uint8_t *minimal_hash)
{
	for (size_t i = 0; minimal_hash && i < APUS_ARRAY_LENGTH(builtins); i++)
		if (memcmp(builtins[i].minimal.bytes, minimal_hash, APUS_TYPE_HASH_BYTES) == 0)
			return builtins[i].type;
	return NULL;
}

static bool same_kind(const struct apus_type *own, const struct apus_type *builtin)
{
	if (own->kind == APUS_KIND_UINT8)
		return builtin->kind == APUS_KIND_OCTET;
	return own->kind == builtin->kind && !apus_type_is_wstring(own) &&
	       (!builtin->element || same_kind(own->element, builtin->element));
}

bool apus_ctl_differs_from_builtin(const struct apus_type *type,
				   const struct apus_wire_endpoint_record *other)
{
	const struct apus_type *builtin;

	if (other->builtin_type == 0 || other->builtin_type > APUS_ARRAY_LENGTH(builtins) ||
	    !type->type_information_bytes)
		return false;
	builtin = builtins[other->builtin_type - 1].type;
	for (uint32_t i = 0; i < type->member_count && i < builtin->member_count; i++) {
		const struct apus_member *a = &type->members[i], *b = &builtin->members[i];

		if (a->optional || strcmp(a->name, b->name) != 0 || !same_kind(a->type, b->type))
			return true;
	}
	return false;
}

static const struct apus_wire_type_hash *hash_of(const struct apus_wire_endpoint_record *record)
{
	if (record->builtin_type == 0 || record->builtin_type > APUS_ARRAY_LENGTH(builtins))
		return &record->types.minimal;
	return &builtins[record->builtin_type - 1].minimal;
}

bool apus_ctl_same_known_type(const struct apus_wire_endpoint_record *a,
			      const struct apus_wire_endpoint_record *b)
{
	return hash_of(a)->kind != 0 && apus_wire_type_hash_equal(hash_of(a), hash_of(b));
}
