/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Searches a sample for the first value that the serialisers refuse; see explain.h. They return
 * only a code, so that a write that succeeds pays nothing for the path.
 */
#include "wire/cdr/explain.h"

#include "base/error.h"
#include "wire/cdr/cdr.h"

struct search {
	const void *wanted; /* the member or element to find; NULL: any value that is refused */
	bool key_only;
	char path[256], problem[128];
};

static bool find(struct search *s, const struct apus_type *type, const void *value, int depth);

/* Copies a short pattern, with the two numbers in place of each "#". */
static void fill_in(char *out, const char *pattern, uint32_t number, uint32_t second)
{
	for (; *pattern; pattern++) {
		uint32_t unit = 1;

		if (*pattern != '#') {
			*out++ = *pattern;
			continue;
		}
		while (number / unit >= 10)
			unit *= 10;
		for (; unit; unit /= 10)
			*out++ = (char)('0' + number / unit % 10);
		number = second;
	}
	*out = '\0';
}

/* Returns true. */
static bool found(struct search *s, const char *pattern, uint32_t number, uint32_t second)
{
	fill_in(s->problem, pattern, number, second);
	return true;
}

/* The path grows backwards, while the search returns. A long one loses its end. Returns true. */
static bool prepend(struct search *s, const char *part)
{
	const size_t length = strlen(part), most = sizeof(s->path) / 2;
	const size_t bytes = length < most ? length : most;
	const size_t shift = bytes + (*s->path && *s->path != '[');

	memmove(s->path + shift, s->path, sizeof(s->path) - 1 - shift);
	memset(s->path, '.', shift);
	memcpy(s->path, part, bytes);
	return true;
}

static bool prepend_index(struct search *s, const struct apus_type *type, uint32_t idx)
{
	char text[16];

	for (uint32_t i = type->dim_count; i > 1; idx /= type->dims[--i]) {
		fill_in(text, "[#]", idx % type->dims[i - 1], 0);
		prepend(s, text);
	}
	fill_in(text, "[#]", idx, 0);
	return prepend(s, text);
}

static bool find_in_elements(struct search *s, const struct apus_type *type, const uint8_t *data,
			     uint32_t count, int depth)
{
	const struct apus_type *element = type->element;

	if (!data || (element->kind < APUS_KIND_BITMASK && !apus_type_is_wchar(element)))
		return false;
	for (uint32_t i = 0; i < count; i++)
		if (find(s, element, data + (size_t)i * element->size_bytes, depth + 1))
			return prepend_index(s, type, i);
	return false;
}

static bool find_in_member(struct search *s, const struct apus_member *m, const void *object,
			   int depth)
{
	const void *value = apus_wire_member_value(m, object);

	if (value ? find(s, m->type, value, depth + 1)
		  : !m->optional && !s->wanted && found(s, "is NULL, but not optional", 0, 0))
		return prepend(s, m->name);
	return false;
}

static bool find_in_struct(struct search *s, const struct apus_type *type, const void *value,
			   int depth)
{
	const bool all = !s->key_only || !apus_wire_has_keys(type);

	for (uint32_t i = 0; i < type->member_count; i++)
		if ((all || type->members[i].key) &&
		    find_in_member(s, &type->members[i], value, depth))
			return true;
	return false;
}

static bool sequence_is_refused(struct search *s, const struct apus_type *type,
				const struct apus_sequence *sequence)
{
	const bool is_wide = apus_type_is_wstring(type);

	if (type->bound && sequence->length > type->bound)
		return found(s,
			     is_wide ? "has # UTF-16 units, more than its bound of #"
				     : "has # elements, more than its bound of #",
			     sequence->length >> is_wide, type->bound >> is_wide);
	if (sequence->length && !sequence->data)
		return found(s, "has the length #, but its data is NULL", sequence->length, 0);
	return is_wide && sequence->length % 2 && found(s, "has an odd number of bytes", 0, 0);
}

static bool is_refused(struct search *s, const struct apus_type *type, const void *value)
{
	switch (type->kind) {
	case APUS_KIND_BITMASK:
		return type->bit_bound < 64 &&
		       (uint64_t)apus_wire_load_integer(type, value) >> type->bit_bound &&
		       found(s, "has a flag beyond its bound of # bits", type->bit_bound, 0);
	case APUS_KIND_STRING:
		return type->bound && !memchr(value, 0, (size_t)type->bound + 1) &&
		       found(s, "is longer than its bound of # bytes", type->bound, 0);
	case APUS_KIND_SEQUENCE: return sequence_is_refused(s, type, value);
	default: return false;
	}
}

static bool find(struct search *s, const struct apus_type *type, const void *value, int depth)
{
	const struct apus_sequence *sequence = value;
	const struct apus_member *selected;

	if (depth > APUS_WIRE_TYPE_DEPTH_MAX)
		return false;
	if (!s->wanted && is_refused(s, type, value))
		return true;
	switch (type->kind) {
	case APUS_KIND_ARRAY: return find_in_elements(s, type, value, type->bound, depth);
	case APUS_KIND_SEQUENCE:
		return value == s->wanted ||
		       find_in_elements(s, type, sequence->data, sequence->length, depth);
	case APUS_KIND_STRUCT: return find_in_struct(s, type, value, depth);
	case APUS_KIND_UNION:
		selected = apus_wire_select(type, apus_wire_load_integer(type->element, value));
		return (value == s->wanted && prepend(s, "_d")) ||
		       (selected && find_in_member(s, selected, value, depth));
	default: return value == s->wanted;
	}
}

int apus_wire_fail_encoding(const char *topic, const struct apus_type *type, const void *sample,
			    bool key_only)
{
	struct search s = {.key_only = key_only};

	if (!find(&s, type, sample, 0))
		return apus_fail(APUS_EENCODING,
				 "writer \"%s\": the sample is no value of its type", topic);
	return apus_fail(APUS_EENCODING,
			 "writer \"%s\": the member %s %s; correct the sample, or the type", topic,
			 s.path, s.problem);
}

int apus_type_refuse_member(const struct apus_type *type, const void *sample, const void *member,
			    const char *problem)
{
	struct search s = {.wanted = member};

	if (!type || !sample || !member || !problem)
		return apus_fail_argument();
	return apus_fail(APUS_EENCODING, "%s: the member %s %s", type->name ? type->name : "",
			 find(&s, type, sample, 0) ? s.path : "?", problem);
}

int apus_wire_fail_layout(const char *topic, const char *refusal, const struct apus_type *type,
			  int representation)
{
	const struct apus_member *member;
	const char *cause = apus_wire_layout_cause(type, representation, &member);

	if (!cause)
		return apus_fail(
			APUS_ENOTSUP,
			"writer \"%s\": %s: the alignment differs on the wire; put the widest member first",
			topic, refusal);
	return apus_fail(
		APUS_ENOTSUP,
		"writer \"%s\": %s: %s %s%s%s; use @final structs of numbers, and fill gaps with members",
		topic, refusal, cause, member ? "member \"" : "the type",
		member ? member->name : "", member ? "\"" : "");
}
