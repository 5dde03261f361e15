/* SPDX-License-Identifier: Apache-2.0 */
/* Measures a sample before it is encoded: an upper bound of its payload, and whether it fits its loan. */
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
		bytes += type->extensibility == APUS_MUTABLE ? MEMBER_HEADER_BYTES : 0;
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

struct loan {
	uintptr_t body; /* behind the encapsulation header */
	size_t body_bytes;
	const struct apus_wire_holes *holes;
};

static bool outgrows(const struct loan *l, const struct apus_type *type, const void *value,
		     int depth);

static bool elements_outgrow(const struct loan *l, const struct apus_type *element,
			     const uint8_t *data, uint32_t count, int depth)
{
	if (!data || element->kind < APUS_KIND_ARRAY || element->plain_xcdr1 ||
	    element->plain_xcdr2)
		return false;
	for (uint32_t i = 0; i < count; i++)
		if (outgrows(l, element, data + (size_t)i * element->size_bytes, depth + 1))
			return true;
	return false;
}

static bool sequence_outgrows(const struct loan *l, const struct apus_type *type,
			      const struct apus_sequence *sequence, int depth)
{
	const uint64_t begin = (uintptr_t)sequence->data - l->body;
	const uint64_t end = begin + (uint64_t)sequence->length * type->element->size_bytes;

	if (begin >= l->body_bytes || sequence->length == 0)
		return (!type->bound || sequence->length <= type->bound) &&
		       elements_outgrow(l, type->element, sequence->data, sequence->length, depth);
	for (uint32_t i = 0; i < l->holes->count; i++)
		if (begin >= l->holes->offset_bytes[i] && end <= l->holes->end_bytes[i])
			return false;
	return true;
}

static bool member_outgrows(const struct loan *l, const struct apus_member *m, const void *object,
			    int depth)
{
	const void *value = m ? apus_wire_member_value(m, object) : NULL;

	return value && outgrows(l, m->type, value, depth + 1);
}

static bool outgrows(const struct loan *l, const struct apus_type *type, const void *value,
		     int depth)
{
	if (depth > APUS_WIRE_TYPE_DEPTH_MAX)
		return false; /* encoding refuses it */
	switch (type->kind) {
	case APUS_KIND_ARRAY: return elements_outgrow(l, type->element, value, type->bound, depth);
	case APUS_KIND_SEQUENCE: return sequence_outgrows(l, type, value, depth);
	case APUS_KIND_UNION:
		return member_outgrows(
			l, apus_wire_select(type, apus_wire_load_integer(type->element, value)),
			value, depth);
	case APUS_KIND_STRUCT:
		for (uint32_t i = 0; i < type->member_count; i++)
			if (member_outgrows(l, &type->members[i], value, depth))
				return true;
		return false;
	default: return false;
	}
}

bool apus_wire_outgrows_holes(const struct apus_type *type, const void *sample, const void *out,
			      size_t out_bytes, const struct apus_wire_holes *holes)
{
	const struct loan l = {(uintptr_t)out + APUS_WIRE_ENCAP_BYTES,
			       out_bytes - APUS_WIRE_ENCAP_BYTES, holes};

	return outgrows(&l, type, sample, 0);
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
