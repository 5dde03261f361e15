/* SPDX-License-Identifier: Apache-2.0 */
/* Numbers and hashes of the built-in topic types; see builtin.h. */
#include "control/types/builtin.h"

#include "base/atomics.h"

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
