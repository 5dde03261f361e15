/* SPDX-License-Identifier: Apache-2.0 */
/* An upper bound of the bytes of one sample's payload, for choosing a buffer before encoding. */
#include "wire/cdr/cdr.h"
#include "wire/cdr/in_place.h"

#include <string.h>

/* Padding in front of a value; a DHEADER or length with its padding; a member header with its own. */
#define PADDING_BYTES       7
#define LENGTH_BYTES        7
#define MEMBER_HEADER_BYTES 15

static uint64_t value_bound(const struct apus_type *type, const void *value, int depth);

static uint64_t member_bound(const struct apus_type *parent, const struct apus_member *m,
			     const void *object, int depth)
{
	const void *value = apus_wire_member_value(m, object);

	return (parent->extensibility == APUS_MUTABLE || m->optional ? MEMBER_HEADER_BYTES : 0) +
	       (value ? value_bound(m->type, value, depth + 1) : 0);
}

static uint64_t elements_bound(const struct apus_type *element, const uint8_t *data, uint32_t count,
			       int depth)
{
	uint64_t bytes = 2 * (uint64_t)LENGTH_BYTES + PADDING_BYTES;

	if (!data || apus_wire_scalar_bytes(element) ||
	    (element->plain_xcdr1 && element->plain_xcdr2))
		return bytes + (uint64_t)count * element->size_bytes;
	for (uint32_t i = 0; i < count && bytes <= UINT32_MAX; i++)
		bytes += value_bound(element, data + (size_t)i * element->size_bytes, depth + 1);
	return bytes;
}

static uint64_t value_bound(const struct apus_type *type, const void *value, int depth)
{
	const struct apus_sequence *sequence = value;
	const struct apus_member *selected;
	uint64_t bytes = type->extensibility == APUS_FINAL ? 0 : LENGTH_BYTES + MEMBER_HEADER_BYTES;
	const char *text = value;

	if (depth > APUS_WIRE_TYPE_DEPTH_MAX)
		return 0;
	switch (type->kind) {
	case APUS_KIND_STRING:
		if (type->bound)
			return LENGTH_BYTES + strnlen(text, type->bound) + 1;
		memcpy((void *)&text, value, sizeof(text));
		return LENGTH_BYTES + (text ? strlen(text) : 0) + 1;
	case APUS_KIND_ARRAY: return elements_bound(type->element, value, type->bound, depth);
	case APUS_KIND_SEQUENCE:
		if (type->bound && sequence->length > type->bound)
			return 0; /* encoding refuses it */
		return elements_bound(type->element, sequence->data, sequence->length, depth);
	case APUS_KIND_UNION:
		selected = apus_wire_select(type, apus_wire_load_integer(type->element, value));
		return bytes + value_bound(type->element, value, depth + 1) +
		       (selected ? member_bound(type, selected, value, depth) : 0);
	case APUS_KIND_STRUCT:
		for (uint32_t i = 0; i < type->member_count; i++)
			bytes += member_bound(type, &type->members[i], value, depth);
		return bytes;
	default: return 2 * (uint64_t)type->size_bytes - 1;
	}
}

uint64_t apus_wire_payload_bound(const struct apus_type *type, const void *sample)
{
	return APUS_WIRE_ENCAP_BYTES + value_bound(type, sample, 0) + 3;
}

bool apus_wire_has_sequence(const struct apus_type *type)
{
	if (type->kind == APUS_KIND_ARRAY)
		return apus_wire_has_sequence(type->element);
	for (uint32_t i = 0; i < type->member_count; i++) {
		const struct apus_member *m = &type->members[i];

		if (!m->optional && !m->external && apus_wire_has_sequence(m->type))
			return true;
	}
	return type->kind == APUS_KIND_SEQUENCE;
}
