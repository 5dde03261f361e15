/* SPDX-License-Identifier: Apache-2.0 */
/* Parses the text of a .msg, .srv or .action file into a descriptor with the layout of a C struct. */
#include "ros/msg.h"
#include "base/shared/encoding.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

#include "ros/error.h"

#define MEMBERS_MAX     256
#define CONSTANTS_MAX   4096
#define WEIGHT_MAX      16384
#define IMAGE_BYTES_MAX (UINT64_C(1) << 28)
#define DIVIDERS        "--- belongs once in a .srv file and twice in an .action file"

struct parser {
	struct apus_ros_types *types;
	const char *name;
	struct apus_ros_entry *entry;
	struct apus_member *members;
	struct apus_ros_constant *constants;
};

static const struct {
	const char *name;
	const struct apus_type *type;
} primitives[] = {
	{"bool", &apus_type_bool},       {"byte", &apus_type_octet},
	{"char", &apus_type_uint8},      {"int8", &apus_type_int8},
	{"uint8", &apus_type_uint8},     {"int16", &apus_type_int16},
	{"uint16", &apus_type_uint16},   {"int32", &apus_type_int32},
	{"uint32", &apus_type_uint32},   {"int64", &apus_type_int64},
	{"uint64", &apus_type_uint64},   {"float32", &apus_type_float32},
	{"float64", &apus_type_float64}, {"string", &apus_type_string},
};

static bool is_word(const char *text, size_t bytes, const char *word)
{
	return strlen(word) == bytes && memcmp(text, word, bytes) == 0;
}

static uint32_t round_up(uint32_t bytes, uint32_t align)
{
	return (bytes + align - 1) / align * align;
}

static int parse_bound(const char **at, uint32_t *bound_out)
{
	char *end = NULL;
	unsigned long long bound = isdigit((unsigned char)**at) ? strtoull(*at, &end, 10) : 0;

	if (bound == 0 || bound > INT32_MAX)
		return apus_ros_fail(APUS_EINVAL, "a size from 1 to %d is expected", INT32_MAX);
	*at = end;
	*bound_out = (uint32_t)bound;
	return 0;
}

/* Makes a bounded string, an array or a sequence. */
static int derive(struct parser *p, struct apus_type shape, const struct apus_type **type_out)
{
	struct apus_type *type = apus_ros_allocate(p->types, sizeof(*type));
	uint64_t bytes = sizeof(struct apus_sequence);

	if (!type)
		return APUS_ENOMEM;
	shape.align_bytes = alignof(struct apus_sequence);
	if (shape.kind == APUS_KIND_STRING) {
		bytes = (uint64_t)shape.bound + 1;
		shape.align_bytes = 1;
	} else if (shape.kind == APUS_KIND_ARRAY) {
		bytes = (uint64_t)shape.bound * shape.element->size_bytes;
		shape.align_bytes = shape.element->align_bytes;
	}
	if (bytes > IMAGE_BYTES_MAX)
		return apus_ros_fail(APUS_EINVAL, "the field exceeds 256 MiB; leave it unbounded");
	shape.size_bytes = (uint32_t)bytes;
	*type = shape;
	*type_out = type;
	return 0;
}

static int parse_element(struct parser *p, const char **at, const struct apus_type **type_out)
{
	const char *word = *at;
	size_t bytes = strspn(word, APUS_ROS_WORD "/");
	bool is_wide = is_word(word, bytes, "wstring");
	char name[2 * APUS_ROS_NAME_BYTES];
	uint32_t bound = 0;

	*at += bytes;
	if ((is_wide || is_word(word, bytes, "string")) && strncmp(*at, "<=", 2) == 0) {
		*at += 2;
		if (parse_bound(at, &bound) != 0)
			return APUS_EINVAL;
	}
	if (is_wide)
		return derive(p,
			      (struct apus_type){.name = "wstring",
						 .kind = APUS_KIND_SEQUENCE,
						 .bound = bound,
						 .element = &apus_type_uint32},
			      type_out);
	if (bound > 0)
		return derive(p, (struct apus_type){.kind = APUS_KIND_STRING, .bound = bound},
			      type_out);
	for (size_t i = 0; i < sizeof(primitives) / sizeof(primitives[0]); i++)
		if (is_word(word, bytes, primitives[i].name)) {
			*type_out = primitives[i].type;
			return 0;
		}
	if (memchr(word, '/', bytes))
		snprintf(name, sizeof(name), "%.*s", (int)bytes, word);
	else if (isupper((unsigned char)*word))
		snprintf(name, sizeof(name), "%.*s/%.*s", (int)strcspn(p->name, "/"), p->name,
			 (int)bytes, word);
	else
		return apus_ros_fail(APUS_EINVAL, "\"%.*s\" is no type of ROS 2",
				     (int)strcspn(word, " \t"), word);
	return apus_ros_types_load(p->types, name, type_out);
}

static int parse_type(struct parser *p, const char **at, const struct apus_type **type_out)
{
	struct apus_type shape = {.kind = APUS_KIND_SEQUENCE};
	int rc = parse_element(p, at, type_out);

	if (rc != 0)
		return rc;
	if ((*type_out)->kind == APUS_KIND_STRUCT)
		p->entry->weight += ((const struct apus_ros_entry *)*type_out)->weight;
	if (**at != '[')
		return 0;
	if (*++*at != ']') {
		if (strncmp(*at, "<=", 2) == 0)
			*at += 2;
		else
			shape.kind = APUS_KIND_ARRAY;
		if (parse_bound(at, &shape.bound) != 0)
			return APUS_EINVAL;
	}
	if (**at != ']')
		return apus_ros_fail(APUS_EINVAL, "] is expected");
	++*at;
	shape.element = *type_out;
	return derive(p, shape, type_out);
}

static int add_member(struct parser *p, const char *name, const struct apus_type *type,
		      const void *default_value)
{
	struct apus_type *whole = &p->entry->type;
	uint32_t offset = round_up(whole->size_bytes, type->align_bytes);

	for (uint32_t i = 0; i < whole->member_count; i++)
		if (strcmp(p->members[i].name, name) == 0)
			return apus_ros_fail(APUS_EINVAL, "the field %s is declared twice", name);
	if (whole->member_count == MEMBERS_MAX || ++p->entry->weight > WEIGHT_MAX)
		return apus_ros_fail(APUS_EINVAL, "more than %d fields, or %d with nested ones",
				     MEMBERS_MAX, WEIGHT_MAX);
	if (offset + type->size_bytes > IMAGE_BYTES_MAX)
		return apus_ros_fail(APUS_EINVAL, "the message exceeds 256 MiB; use sequences");
	p->members[whole->member_count] = (struct apus_member){.name = name,
							       .type = type,
							       .offset_bytes = offset,
							       .id = whole->member_count,
							       .default_value = default_value};
	whole->member_count++;
	whole->size_bytes = offset + type->size_bytes;
	if (type->align_bytes > whole->align_bytes)
		whole->align_bytes = type->align_bytes;
	return 0;
}

static int add_constant(struct parser *p, const char *name, const struct apus_type *type,
			const char *text)
{
	uint32_t *count = &p->entry->definition.constant_count;
	struct apus_ros_constant *constant = &p->constants[*count];

	if (type->element && !apus_ros_is_wstring(type))
		return apus_ros_fail(APUS_EINVAL, "a constant cannot be an array");
	if (*count == CONSTANTS_MAX)
		return apus_ros_fail(APUS_EINVAL, "more than %d constants", CONSTANTS_MAX);
	for (uint32_t i = 0; i < *count; i++)
		if (strcmp(p->constants[i].name, name) == 0)
			return apus_ros_fail(APUS_EINVAL, "the constant %s is declared twice",
					     name);
	++*count;
	*constant = (struct apus_ros_constant){.name = name, .type = type};
	return apus_ros_parse_literal(p->types, type, text, &constant->value);
}

static int parse_line(struct parser *p, const char *at)
{
	const struct apus_type *type = NULL;
	const void *default_value = NULL;
	const char *word, *name;
	int rc = parse_type(p, &at, &type);

	if (rc != 0)
		return rc;
	word = apus_ros_skip_blanks(at);
	if (word == at || !isalpha((unsigned char)*word))
		return apus_ros_fail(APUS_EINVAL, "a blank and a name are expected after the type");
	at = word + strspn(word, APUS_ROS_WORD);
	if (!strchr(" \t=#", *at) || at - word > 255)
		return apus_ros_fail(APUS_EINVAL, "a name has up to 255 letters, digits and _");
	name = apus_ros_copy(p->types, word, (size_t)(at - word));
	if (!name)
		return APUS_ENOMEM;
	at = apus_ros_skip_blanks(at);
	if (*at == '=')
		return add_constant(p, name, type, at + 1);
	if (*at != '\0' && *at != '#')
		rc = apus_ros_parse_literal(p->types, type, at, &default_value);
	return rc == 0 ? add_member(p, name, type, default_value) : rc;
}

/* Cuts the first line off `*rest`, which is NULL after the last. Lines end with LF, CR LF or CR. */
static char *cut_line(char **rest)
{
	char *line = *rest, *end = line + strcspn(line, "\r\n");

	*rest = *end ? end + 1 + (end[0] == '\r' && end[1] == '\n') : NULL;
	*end = '\0';
	return line;
}

static int parse_lines(struct parser *p, const char *origin, char *text,
		       const struct apus_ros_role *role)
{
	unsigned part = 0, number = 0;

	while (text) {
		const char *line = apus_ros_skip_blanks(cut_line(&text));
		int rc = 0;

		number++;
		if (strncmp(line, "---", 3) == 0 && strchr("#", *apus_ros_skip_blanks(line + 3))) {
			if (++part == role->part_count)
				rc = apus_ros_fail(APUS_EINVAL, DIVIDERS);
		} else if (part == role->part && *line != '\0' && *line != '#') {
			rc = parse_line(p, line);
		}
		if (rc != 0)
			return apus_ros_fail(rc, "%s:%u: %s", origin, number, apus_ros_error());
	}
	if (part + 1 < role->part_count)
		return apus_ros_fail(APUS_EINVAL, "%s:%u: --- is missing; " DIVIDERS, origin,
				     number);
	return 0;
}

/* Gives the type what makes it fast to serialise. */
static int add_program(struct parser *p, struct apus_type *type)
{
	struct apus_op ops[APUS_OPS_MAX], *kept;
	uint32_t count;

	type->plain_xcdr1 = true;
	type->plain_xcdr1 = apus_type_check(type) == 0;
	count = apus_type_program(type, APUS_XCDR1, ops);
	if (count == 0)
		return 0;
	kept = apus_ros_allocate(p->types, count * sizeof(*kept));
	if (!kept)
		return APUS_ENOMEM;
	type->ops_xcdr1 = memcpy(kept, ops, count * sizeof(*kept));
	return 0;
}

int apus_ros_parse(struct apus_ros_types *types, const char *name, const char *origin,
		   const char *text, const struct apus_ros_role *role, struct apus_ros_entry *entry)
{
	struct parser p = {.types = types, .name = name, .entry = entry};
	struct apus_type *type = &entry->type;
	char *dds_name = apus_ros_allocate(types, APUS_ROS_NAME_BYTES), *copy;
	size_t lines = 1;
	int rc;

	text += apus_mark_bytes(text);
	for (const char *at = text; *at && lines < CONSTANTS_MAX; at++)
		lines += *at == '\n' || (*at == '\r' && at[1] != '\n');
	copy = apus_ros_copy(types, text, strlen(text));
	p.members = apus_ros_allocate(types, lines * sizeof(*p.members));
	p.constants = apus_ros_allocate(types, lines * sizeof(*p.constants));
	if (!dds_name || !copy || !p.members || !p.constants)
		return APUS_ENOMEM;
	*type = (struct apus_type){.name = apus_ros_dds_type_name(name, dds_name),
				   .kind = APUS_KIND_STRUCT,
				   .align_bytes = 1,
				   .members = p.members};
	entry->definition.constants = p.constants;
	rc = parse_lines(&p, origin, copy, role);
	if (rc == 0 && type->member_count == 0)
		rc = add_member(&p, "structure_needs_at_least_one_member", &apus_type_uint8, NULL);
	if (rc != 0)
		return rc;
	type->size_bytes = round_up(type->size_bytes, type->align_bytes);
	if (apus_type_check(type) != 0)
		return apus_ros_fail(APUS_EINVAL, "%s: the type is too large or nests too deeply",
				     origin);
	return add_program(&p, type);
}
