/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The check of a type descriptor. Each step returns the rule that is broken, or NULL.
 *
 * Descriptors are static data of the program itself, so the check guards against mistakes (a wrong
 * offset in a hand-written table, a bound that disagrees with a size), not against attacks.
 */
#include "wire/cdr/type_check.h"

#include "wire/cdr/program.h"

#define MEMBERS_MAX 256
#define LABELS_MAX  4096

static const char too_deep[] = "types nest 16 levels deep at most, and cannot contain themselves";

static const char *check_type(const struct apus_type *type, int depth, const char **member_out);

static bool is_name(const char *name)
{
	return name && name[0] != '\0';
}

static const char *check_labels(const struct apus_type *type)
{
	if (type->label_count > LABELS_MAX || (type->label_count && !type->labels))
		return "labels must point to label_count labels, 4096 at most";
	for (uint32_t i = 0; i < type->label_count; i++) {
		const struct apus_label *label = &type->labels[i];

		if (!is_name(label->name))
			return "each label needs a name";
		if (type->kind == APUS_KIND_BITMASK &&
		    (label->value < 0 || label->value >= type->bit_bound))
			return "each flag of a bitmask must lie below bit_bound";
		/* An enum is a signed integer of bit_bound bits (XTypes 1.3 §7.3.1.2.1.5). */
		if (type->kind == APUS_KIND_ENUM && type->bit_bound &&
		    (int64_t)label->value >> (type->bit_bound - 1) != (label->value < 0 ? -1 : 0))
			return "each value of an enum must fit into bit_bound bits with a sign";
		for (uint32_t j = 0; j < i; j++)
			if (type->labels[j].value == label->value ||
			    strcmp(type->labels[j].name, label->name) == 0)
				return "labels must differ in their names and values";
	}
	return NULL;
}

/* The size a scalar must have, on the wire and in memory; 0 for what is none. */
static size_t scalar_bytes(const struct apus_type *type)
{
	switch (type->kind) {
	case APUS_KIND_BOOL:
	case APUS_KIND_OCTET:
	case APUS_KIND_CHAR:
	case APUS_KIND_INT8:
	case APUS_KIND_UINT8: return 1;
	case APUS_KIND_INT16:
	case APUS_KIND_UINT16: return 2;
	case APUS_KIND_INT32:
	case APUS_KIND_UINT32:
	case APUS_KIND_FLOAT32: return 4;
	case APUS_KIND_INT64:
	case APUS_KIND_UINT64:
	case APUS_KIND_FLOAT64: return 8;
	case APUS_KIND_ENUM:
		if (type->bit_bound == 0)
			return 4;
		/* fall through */
	case APUS_KIND_BITMASK:
		return type->bit_bound <= 8    ? 1
		       : type->bit_bound <= 16 ? 2
		       : type->bit_bound <= 32 ? 4
					       : 8;
	default: return 0;
	}
}

static const char *check_scalar(const struct apus_type *type)
{
	const size_t bytes = scalar_bytes(type);

	if (bytes == 0)
		return "kind must be an enum apus_kind";
	if (type->kind == APUS_KIND_BITMASK && (type->bit_bound < 1 || type->bit_bound > 64))
		return "a bitmask needs a bit_bound of 1 to 64";
	if (type->kind == APUS_KIND_ENUM &&
	    (type->bit_bound > 32 || type->default_label >= type->label_count))
		return "an enum needs labels, a default_label among them, and a bit_bound of 32 at most";
	if (type->size_bytes != bytes || type->align_bytes > bytes)
		return "size_bytes and align_bytes must be those of the kind";
	return check_labels(type);
}

static const char *check_string(const struct apus_type *type)
{
	if (type->bound == 0 &&
	    (type->size_bytes != sizeof(char *) || type->align_bytes != alignof(char *)))
		return "an unbounded string has the size and the alignment of a pointer";
	/* uint64_t: the bound may be UINT32_MAX. */
	if (type->bound && type->size_bytes != (uint64_t)type->bound + 1)
		return "a bounded string has a size_bytes of bound + 1";
	return NULL;
}

static bool dims_valid(const struct apus_type *type)
{
	uint64_t product = 1;

	if (type->dim_count == 0)
		return true;
	if (!type->dims || type->dim_count < 2)
		return false;
	for (uint32_t i = 0; i < type->dim_count && product <= type->bound; i++)
		product *= type->dims[i];
	return product == type->bound;
}

static const char *check_collection(const struct apus_type *type, int depth,
				    const char **member_out)
{
	const struct apus_type *element = type->element;
	const char *rule = element ? check_type(element, depth + 1, member_out)
				   : "an array or a sequence needs an element type";

	if (rule)
		return rule;
	if (apus_wire_is_empty(element))
		return "an element cannot be an empty struct";
	if (apus_type_is_wstring(type) && element->kind != APUS_KIND_OCTET)
		return "the elements of a wide string are octets";
	if (type->kind == APUS_KIND_SEQUENCE)
		return type->size_bytes == sizeof(struct apus_sequence) &&
				       type->align_bytes == alignof(struct apus_sequence)
			       ? NULL
			       : "a sequence has the size and the alignment of struct apus_sequence";
	if (!dims_valid(type))
		return "dims must list two or more lengths whose product is bound";
	if (type->bound == 0 || type->align_bytes < element->align_bytes ||
	    type->size_bytes != (uint64_t)type->bound * element->size_bytes)
		return "an array needs a bound, the size of that many elements, and their alignment";
	return NULL;
}

static bool is_key_type(const struct apus_type *type)
{
	bool all;

	switch (type->kind) {
	case APUS_KIND_ARRAY: return apus_wire_scalar_bytes(type->element) != 0;
	case APUS_KIND_SEQUENCE:
	case APUS_KIND_UNION: return false;
	case APUS_KIND_STRUCT:
		all = !apus_wire_has_keys(type);
		for (uint32_t i = 0; i < type->member_count; i++)
			if ((all || type->members[i].key) &&
			    (type->members[i].optional || !is_key_type(type->members[i].type)))
				return false;
		return type->member_count > 0;
	default: return true;
	}
}

/* A member as it lies in its object: a pointer, or the value itself. */
static uint32_t slot_bytes(const struct apus_member *m)
{
	return m->optional || m->external ? sizeof(void *) : m->type->size_bytes;
}

static uint32_t slot_align(const struct apus_member *m)
{
	return m->optional || m->external ? alignof(void *) : m->type->align_bytes;
}

static bool slots_overlap(const struct apus_member *a, const struct apus_member *b)
{
	return a->offset_bytes < (uint64_t)b->offset_bytes + slot_bytes(b) &&
	       b->offset_bytes < (uint64_t)a->offset_bytes + slot_bytes(a);
}

static const char *check_field(const struct apus_type *type, const struct apus_member *m)
{
	if (m->is_default || m->case_count)
		return "only the member of a union has cases";
	if (m->key && (m->optional || !is_key_type(m->type)))
		return "a key cannot be optional, a sequence, a union or an empty struct, and its arrays hold numbers";
	for (const struct apus_member *other = type->members; other < m; other++)
		if (slots_overlap(m, other))
			return "the member overlaps an earlier one; check offset_bytes";
	return NULL;
}

/* A discriminator value must survive being stored, and select one case only. */
static bool case_is_good(const struct apus_type *type, uint32_t member, uint32_t index)
{
	const struct apus_type *element = type->element;
	int64_t value = type->members[member].cases[index], stored = value;

	if (element->kind == APUS_KIND_BOOL && value != 0 && value != 1)
		return false;
	if (apus_wire_load_integer(element, &stored) != value)
		return false;
	for (uint32_t i = 0; i <= member; i++) {
		uint32_t count = i == member ? index : type->members[i].case_count;

		for (uint32_t j = 0; j < count; j++)
			if (type->members[i].cases[j] == value)
				return false;
	}
	return true;
}

static const char *check_branch(const struct apus_type *type, const struct apus_member *m)
{
	if (m->offset_bytes < type->element->size_bytes)
		return "the member overlaps the discriminator; check offset_bytes";
	if (m->case_count > LABELS_MAX || (m->case_count ? !m->cases : !m->is_default))
		return "the member of a union needs 1 to 4096 cases, or is_default";
	for (uint32_t i = 0; i < m->case_count; i++)
		if (!case_is_good(type, (uint32_t)(m - type->members), i))
			return "each case must fit the discriminator, and select one member only";
	for (const struct apus_member *other = type->members; m->is_default && other < m; other++)
		if (other->is_default)
			return "a union has one default member at most";
	return NULL;
}

static const char *check_member(const struct apus_type *type, const struct apus_member *m,
				int depth, const char **member_out)
{
	const char *rule =
		m->type ? check_type(m->type, depth + 1, member_out) : "a member needs a type";

	if (rule)
		return rule;
	if (type->kind == APUS_KIND_UNION && (m->optional || m->key))
		return "the member of a union cannot be optional or a key";
	if (m->id >= APUS_WIRE_MEMBER_ID_END)
		return "the id of a member has 28 bits";
	if (m->optional && m->default_value)
		return "an optional member cannot have a default_value";
	if (m->offset_bytes % slot_align(m) || type->align_bytes < slot_align(m) ||
	    (uint64_t)m->offset_bytes + slot_bytes(m) > type->size_bytes)
		return "the member must be aligned and lie inside its struct; check offset_bytes";
	for (const struct apus_member *other = type->members; other < m; other++)
		if (m->id == other->id || strcmp(m->name, other->name) == 0)
			return "an earlier member has the same name or id";
	return type->kind == APUS_KIND_UNION ? check_branch(type, m) : check_field(type, m);
}

/* The innermost member that breaks a rule gives its name. Any member at the end of a cycle is too deep, so
 * that rule names the outermost. */
static const char *check_members(const struct apus_type *type, int depth, const char **member_out)
{
	if ((type->member_count ? !type->members : type->kind != APUS_KIND_STRUCT) ||
	    type->member_count > MEMBERS_MAX)
		return "members must point to member_count members, 256 at most, and a union needs one";
	if (type->size_bytes % type->align_bytes)
		return "size_bytes must be a multiple of align_bytes";
	for (uint32_t i = 0; i < type->member_count; i++) {
		const struct apus_member *m = &type->members[i];
		const char *rule;

		if (!is_name(m->name))
			return "each member needs a name";
		rule = check_member(type, m, depth, member_out);
		if (rule) {
			*member_out = *member_out && rule != too_deep ? *member_out : m->name;
			return rule;
		}
	}
	return NULL;
}

static const char *check_struct(const struct apus_type *type, int depth, const char **member_out)
{
	const char *rule = type->extensibility > APUS_MUTABLE
				   ? "a struct is final, appendable or mutable"
				   : check_members(type, depth, member_out);

	if (rule)
		return rule;
	if ((type->plain_xcdr1 && !apus_wire_is_plain(type, APUS_XCDR1)) ||
	    (type->plain_xcdr2 && !apus_wire_is_plain(type, APUS_XCDR2)))
		return "the struct differs from its form on the wire; clear plain_xcdr1 and plain_xcdr2";
	if ((type->ops_xcdr1 && !apus_wire_program_is_of(type->ops_xcdr1, type, APUS_XCDR1)) ||
	    (type->ops_xcdr2 && !apus_wire_program_is_of(type->ops_xcdr2, type, APUS_XCDR2)))
		return "the steps do not fit the members; clear ops_xcdr1 and ops_xcdr2";
	return NULL;
}

static bool is_discriminator(const struct apus_type *type)
{
	switch (type->kind) {
	case APUS_KIND_FLOAT32:
	case APUS_KIND_FLOAT64:
	case APUS_KIND_BITMASK: return false;
	default: return apus_wire_scalar_bytes(type) != 0;
	}
}

static const char *check_union(const struct apus_type *type, int depth, const char **member_out)
{
	if (type->extensibility > APUS_MUTABLE)
		return "a union is final, appendable or mutable";
	if (!type->element || check_type(type->element, depth + 1, &(const char *){0}) ||
	    !is_discriminator(type->element) || type->align_bytes < type->element->align_bytes)
		return "the element of a union is its discriminator: an aligned bool, char, integer or enum";
	return check_members(type, depth, member_out);
}

/* Nesting beyond the limit, and so every cycle, ends here. */
static const char *check_type(const struct apus_type *type, int depth, const char **member_out)
{
	if (depth > APUS_WIRE_TYPE_DEPTH_MAX)
		return too_deep;
	if (type->size_bytes == 0 || type->align_bytes == 0 ||
	    (type->align_bytes & (type->align_bytes - 1)))
		return "size_bytes cannot be 0, and align_bytes must be a power of two";
	switch (type->kind) {
	case APUS_KIND_STRING: return check_string(type);
	case APUS_KIND_ARRAY:
	case APUS_KIND_SEQUENCE: return check_collection(type, depth, member_out);
	case APUS_KIND_STRUCT: return check_struct(type, depth, member_out);
	case APUS_KIND_UNION: return check_union(type, depth, member_out);
	default: return check_scalar(type);
	}
}

const char *apus_wire_type_fault(const struct apus_type *type, const char **member_out)
{
	*member_out = NULL;
	if (!type || type->kind != APUS_KIND_STRUCT || !is_name(type->name))
		return "the type of a topic must be a struct with a name";
	return check_type(type, 0, member_out);
}

int apus_type_check(const struct apus_type *type)
{
	const char *member;

	return apus_wire_type_fault(type, &member) ? APUS_EINVAL : 0;
}
