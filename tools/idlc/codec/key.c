/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Prints key extractors, which give the canonical key of wire/cdr/key.h. An extractor first finds the
 * key's leaves in a payload or a sample, and then writes them in the order of their member ids.
 *
 * The leaves are numbered in declaration order. leafN points to one, and sizeN has a string's bytes.
 */
#include "tools/idlc/codec/function.h"
#include "wire/cdr/key.h"

#include <apus/codec.h>

static codec_value_fn skip_value;

/* ---- members that are no keys ---- */

static void jump(struct codec_function *f, const char *format, int n)
{
	codec_flow(f, format, n);
	f->phase = CODEC_ALIGNED(1);
}

/* Returns the N of the header. */
static int find_member(struct codec_function *f, uint32_t id)
{
	const int n = ++f->variables;

	codec_flow(f,
		   "const struct apus_codec_member m%d = apus_codec_find(body, at, end, %d, %uU);",
		   n, f->version, id);
	codec_line(f, "APUS_CODEC_EXPECT(m%d.id == %uU);", n, id);
	return n;
}

/* Returns the N of the string's length. */
static int skip_string(struct codec_function *f, const struct apus_type *type)
{
	const int n = codec_read_length(f, type);

	codec_line(f, "APUS_CODEC_EXPECT(apus_codec_is_string(%s, n%d));",
		   codec_reserve_many(f, n, 1).text, n);
	return n;
}

static void skip_member(struct codec_function *f, const struct apus_member *m,
			struct codec_place none)
{
	if (!m->optional) {
		skip_value(f, m->type, none);
	} else if (f->version == 1) {
		const int n = codec_read_header(f, "end");

		codec_line(f, "APUS_CODEC_EXPECT(m%d.id == %u);", n, m->id);
		jump(f, "at = m%d.stop;", n);
	} else {
		const int n = codec_load(f, 1);
		const struct codec_phase absent = f->phase;

		codec_flow(f, "if (n%d) {", n);
		codec_line(f, "APUS_CODEC_EXPECT(n%d == 1);", n);
		skip_value(f, m->type, none);
		codec_flow(f, "}");
		codec_join(f, absent);
	}
}

static void skip_elements(struct codec_function *f, const struct apus_type *element, int count)
{
	const size_t align = element->kind <= APUS_KIND_BITMASK ? element->size_bytes
								: codec_block_align(f, element);
	const struct codec_phase empty = f->phase;

	if (!align) {
		codec_loop(f, element, (struct codec_place){0}, count, skip_value);
		return;
	}
	codec_flow(f, "if (n%d) {", count);
	codec_align(f, align);
	codec_reserve_many(f, count, element->size_bytes);
	codec_flow(f, "}");
	codec_join(f, empty);
}

static void skip_constructed(struct codec_function *f, const struct apus_type *type,
			     struct codec_place none)
{
	int n;

	switch (type->kind) {
	case APUS_KIND_ARRAY:
		codec_line(f, "const size_t n%d = %u;", ++f->variables, type->bound);
		skip_elements(f, type->element, f->variables);
		break;
	case APUS_KIND_SEQUENCE: skip_elements(f, type->element, codec_read_length(f, type)); break;
	case APUS_KIND_UNION:
		n = codec_load(f, type->element->size_bytes);
		if (type->element->kind == APUS_KIND_BOOL)
			codec_line(f, "APUS_CODEC_EXPECT(n%d <= 1);", n);
		codec_switch(f, type, none, n, skip_member);
		break;
	default:
		for (uint32_t i = 0; i < type->member_count; i++)
			skip_member(f, &type->members[i], none);
	}
}

static void skip_value(struct codec_function *f, const struct apus_type *type,
		       struct codec_place none)
{
	if (apus_wire_scalar_bytes(type)) {
		codec_align(f, type->size_bytes);
		codec_reserve(f, type->size_bytes);
	} else if (type->kind == APUS_KIND_STRING) {
		skip_string(f, type);
	} else if (codec_has_dheader(f, type)) {
		codec_reserve_many(f, codec_load(f, 4), 1);
	} else if (type->extensibility == APUS_MUTABLE) {
		jump(f, "at = m%d.stop;", find_member(f, APUS_CODEC_LIST_END));
	} else {
		codec_nested(f, type, none, skip_constructed);
	}
}

/* ---- finding the leaves ---- */

/* All members of a key struct count if none is marked. */
static bool is_key(const struct apus_type *parent, const struct apus_member *m)
{
	return m->key || !apus_wire_has_keys(parent);
}

/* The leaves in the first members of a struct. */
static int count_leaves(const struct apus_type *type, size_t member_count)
{
	int count = 0;

	for (const struct apus_member *m = type->members; m < type->members + member_count; m++)
		if (is_key(type, m))
			count += m->type->kind == APUS_KIND_STRUCT
					 ? count_leaves(m->type, m->type->member_count)
					 : 1;
	return count;
}

struct leaves {
	int found, count;
};

static void find_in_payload(struct codec_function *f, const struct apus_type *type,
			    struct leaves *leaves);

/* Finds the leaves below a member of a mutable struct, and returns to the struct's first member. */
static void find_listed(struct codec_function *f, const struct apus_member *m,
			struct leaves *leaves)
{
	const int n = find_member(f, m->id);
	int origin;

	codec_line(f, "const size_t s%d = at, end%d = end;", n, n);
	codec_flow(f, "at = m%d.start;", n);
	codec_flow(f, "end = m%d.stop;", n);
	origin = codec_enter_member(f);
	find_in_payload(f, m->type, leaves);
	codec_leave_member(f, origin);
	codec_flow(f, "end = end%d;", n);
	jump(f, "at = s%d;", n);
}

static void find_in_struct(struct codec_function *f, const struct apus_type *type,
			   struct leaves *leaves)
{
	const int stop = codec_has_dheader(f, type) ? codec_read_dheader(f) : 0;
	const bool is_mutable = type->extensibility == APUS_MUTABLE;

	if (stop) {
		codec_line(f, "APUS_CODEC_EXPECT(s%d <= end);", stop);
		codec_line(f, "const size_t end%d = end;", stop);
		codec_flow(f, "end = s%d;", stop);
	}
	for (uint32_t i = 0; i < type->member_count; i++) {
		const struct apus_member *m = &type->members[i];

		if (is_key(type, m) && is_mutable)
			find_listed(f, m, leaves);
		else if (is_key(type, m))
			find_in_payload(f, m->type, leaves);
		else if (!is_mutable)
			skip_member(f, m, (struct codec_place){0});
		if (leaves->found == leaves->count)
			return;
	}
	if (stop) {
		codec_flow(f, "end = end%d;", stop);
		jump(f, "at = s%d;", stop);
	} else if (is_mutable) {
		skip_value(f, type, (struct codec_place){0});
	}
}

static void find_in_payload(struct codec_function *f, const struct apus_type *type,
			    struct leaves *leaves)
{
	const int leaf = leaves->found;

	if (type->kind == APUS_KIND_STRUCT) {
		find_in_struct(f, type, leaves);
		return;
	}
	leaves->found++;
	if (type->kind == APUS_KIND_STRING) {
		codec_line(f, "const size_t size%d = n%d;", leaf, skip_string(f, type));
		codec_line(f, "const uint8_t *leaf%d = body + at - size%d;", leaf, leaf);
		return;
	}
	if (codec_has_dheader(f, type))
		codec_line(f, "APUS_CODEC_EXPECT(n%d == %u);", codec_load(f, 4), type->size_bytes);
	codec_align(f, (type->element ? type->element : type)->size_bytes);
	codec_line(f, "const uint8_t *leaf%d = %s;", leaf, codec_reserve(f, type->size_bytes).text);
}

static void find_in_sample(struct codec_function *f, const struct apus_type *type,
			   struct codec_place object, int *leaf)
{
	for (uint32_t i = 0; i < type->member_count; i++) {
		const struct apus_member *m = &type->members[i];
		const bool is_open = apus_wire_is_open_string(m->type);
		struct codec_place place = codec_inside(object, m->offset_bytes);

		if (!is_key(type, m))
			continue;
		if (m->external || is_open) {
			codec_line(f, "const uint8_t *v%d = apus_codec_%s(%s);", ++f->variables,
				   is_open ? "text" : "pointer", codec_address(place).text);
			place = (struct codec_place){f->variables};
			codec_line(f, "APUS_CODEC_EXPECT(v%d);", place.variable);
		}
		if (m->type->kind == APUS_KIND_STRUCT) {
			find_in_sample(f, m->type, place, leaf);
			continue;
		}
		codec_line(f, "const uint8_t *leaf%d = %s;", *leaf, codec_address(place).text);
		if (m->type->kind == APUS_KIND_STRING) {
			codec_line(f, "const size_t size%d = apus_codec_string_bytes(leaf%d, %u);",
				   *leaf, *leaf, m->type->bound);
			codec_line(f, "APUS_CODEC_EXPECT(size%d);", *leaf);
		}
		++*leaf;
	}
}

/* ---- writing the key ---- */

static void write_numbers(struct codec_function *f, const struct apus_type *type, int leaf)
{
	const struct apus_type *scalar = type->element ? type->element : type;
	const uint32_t width = scalar->size_bytes;

	if (type->element && apus_wire_needs_dheader(scalar))
		codec_line(f, "APUS_CODEC_EXPECT(apus_codec_key_number(&key, %u, 4));",
			   type->size_bytes);
	if (width == 1 && type->size_bytes >= 4 && !codec_valid_bits(scalar)) {
		codec_line(f, "APUS_CODEC_EXPECT(apus_codec_key_octets(&key, leaf%d, %u));", leaf,
			   type->size_bytes);
		return;
	}
	codec_line(f, "for (size_t i = 0; i < %u; i += %u) {", type->size_bytes, width);
	codec_line(f, "const uint64_t n = apus_codec_load(leaf%d + i, %u);", leaf, width);
	if (codec_valid_bits(scalar))
		codec_line(f, "APUS_CODEC_EXPECT(!(n >> %u));", codec_valid_bits(scalar));
	codec_line(f, "APUS_CODEC_EXPECT(apus_codec_key_number(&key, n, %u));", width);
	codec_line(f, "}");
}

static void write_leaves(struct codec_function *f, const struct apus_type *type, int leaf)
{
	const struct apus_member *m;
	int64_t last = -1;

	if (type->kind == APUS_KIND_STRUCT) {
		while ((m = apus_wire_next_by_id(type, !apus_wire_has_keys(type), &last)))
			write_leaves(f, m->type,
				     leaf + count_leaves(type, (size_t)(m - type->members)));
	} else if (type->kind == APUS_KIND_STRING) {
		codec_line(f, "APUS_CODEC_EXPECT(apus_codec_key_number(&key, size%d, 4));", leaf);
		codec_line(f, "APUS_CODEC_EXPECT(apus_codec_key_octets(&key, leaf%d, size%d));",
			   leaf, leaf);
	} else {
		write_numbers(f, type, leaf);
	}
}

static void write_key(struct codec_function *f, const struct apus_type *type)
{
	codec_line(f, "struct apus_codec_key key = {out, 0, room};");
	write_leaves(f, type, 0);
	codec_line(f, "return (int)key.at;");
}

bool codec_has_key(const struct apus_type *type)
{
	return apus_wire_has_keys(type) &&
	       count_leaves(type, type->member_count) <= APUS_WIRE_KEY_LEAVES_MAX;
}

void codec_print_key_of_payload(struct codec_file *file, const struct apus_type *type, int version)
{
	struct codec_function f = codec_begin(file, CODEC_SKIP, version);
	struct leaves leaves = {.count = count_leaves(type, type->member_count)};

	codec_open_payload(&f, type);
	find_in_struct(&f, type, &leaves);
	write_key(&f, type);
	codec_end(
		&f,
		"int apus_key%d_%s(const uint8_t *payload, size_t bytes, uint8_t *out, size_t room)",
		version, file->name);
}

void codec_print_key_of_sample(struct codec_file *file, const struct apus_type *type)
{
	struct codec_function f = codec_begin(file, CODEC_SKIP, 2);
	int leaf = 0;

	codec_line(&f, "const uint8_t *v0 = (const uint8_t *)sample;");
	find_in_sample(&f, type, (struct codec_place){0}, &leaf);
	write_key(&f, type);
	codec_end(&f, "int apus_key0_%s(const void *sample, uint8_t *out, size_t room)",
		  file->name);
}
