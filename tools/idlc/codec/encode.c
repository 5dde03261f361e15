/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Prints encoders. An encoder writes the bytes of wire/cdr/encode.c and no others, and needs no more
 * room. It reports errors itself, so the library has nothing to do after the call.
 */
#include "tools/idlc/codec/function.h"

static codec_value_fn put_value;

static void put_constant(struct codec_function *f, uint32_t word)
{
	codec_align(f, 4);
	codec_line(f, "apus_codec_store(%s, 0x%x, 4);", codec_reserve(f, 4).text, word);
}

static void put_variable(struct codec_function *f, int n, size_t bytes)
{
	codec_align(f, bytes);
	codec_line(f, "apus_codec_store(%s, n%d, %zu);", codec_reserve(f, bytes).text, n, bytes);
}

/* Leaves room for a length. Returns the N of the position behind it. */
static int open_length(struct codec_function *f)
{
	codec_align(f, 4);
	codec_reserve(f, 4);
	f->variables++;
	codec_line(f, "const size_t s%d = %s;", f->variables, codec_position(f).text);
	return f->variables;
}

static void close_length(struct codec_function *f, int start)
{
	if (start)
		codec_line(f, "apus_codec_store(body + s%d - 4, %s - s%d, 4);", start,
			   codec_position(f).text, start);
}

/* Returns the N of the variable that holds the scalar as it is in memory. */
static int put_checked(struct codec_function *f, const struct apus_type *type,
		       struct codec_place place)
{
	const int n = ++f->variables;

	codec_line(f, "const uint64_t n%d = apus_codec_load(%s, %u);", n, codec_address(place).text,
		   type->size_bytes);
	if (type->kind == APUS_KIND_BOOL) {
		codec_line(f, "apus_codec_store(%s, n%d != 0, 1);", codec_reserve(f, 1).text, n);
		return n;
	}
	if (codec_valid_bits(type))
		codec_line(f, "APUS_CODEC_CHECK(!(n%d >> %u), APUS_EENCODING);", n,
			   type->bit_bound);
	put_variable(f, n, type->size_bytes);
	return n;
}

static void call_for_strings(struct codec_function *f, struct codec_place first, uint32_t count,
			     uint32_t bound)
{
	codec_advance(f, "apus_codec_put_strings(body, at, end, %s, %u, %u)",
		      codec_address(first).text, count, bound);
	f->phase = (struct codec_phase){.modulus = 1, .is_padded = true};
}

static void put_string(struct codec_function *f, const struct apus_type *type,
		       struct codec_place place)
{
	if (f->file->is_compact) {
		call_for_strings(f, place, 1, type->bound);
		return;
	}
	codec_align(f, 4);
	if (type->bound)
		codec_advance(f, "apus_codec_put_bounded(body, at, end, %s, %u)",
			      codec_address(place).text, type->bound);
	else
		codec_advance(f, "apus_codec_put_string(body, at, end, apus_codec_text(%s), 0)",
			      codec_address(place).text);
	f->phase = (struct codec_phase){.modulus = 1, .is_padded = true};
}

static void put_array(struct codec_function *f, const struct apus_type *type,
		      struct codec_place place)
{
	const size_t align = codec_block_align(f, type->element);

	if (align) {
		codec_align(f, align);
		codec_copy(f, place, type->size_bytes);
	} else if (type->element->kind == APUS_KIND_BOOL) {
		codec_line(f, "apus_codec_bools(%s, %s, %u);", codec_reserve(f, type->bound).text,
			   codec_address(place).text, type->bound);
	} else {
		codec_line(f, "const size_t n%d = %u;", ++f->variables, type->bound);
		codec_loop(f, type->element, place, f->variables, put_value);
	}
}

static void put_sequence(struct codec_function *f, const struct apus_type *type,
			 struct codec_place place)
{
	const struct apus_type *element = type->element;
	const size_t align = codec_block_align(f, element);
	const int n = ++f->variables;
	struct codec_phase empty;

	codec_line(f, "const size_t n%d = apus_codec_load(%s, 4);", n, codec_address(place).text);
	codec_line(f, "const uint8_t *v%d = apus_codec_pointer(%s);", n,
		   codec_address(codec_inside(place, offsetof(struct apus_sequence, data))).text);
	if (type->bound)
		codec_line(f, "APUS_CODEC_CHECK(n%d <= %u, APUS_EENCODING);", n, type->bound);
	if (apus_type_is_wstring(type))
		codec_line(f, "APUS_CODEC_CHECK(n%d %% 2 == 0, APUS_EENCODING);", n);
	put_variable(f, n, 4);
	empty = f->phase;
	codec_flow(f, "if (n%d) {", n);
	codec_line(f, "APUS_CODEC_CHECK(v%d, APUS_EENCODING);", n);
	if (align) {
		codec_align(f, align);
		codec_line(f, "apus_codec_copy(%s, v%d, n%d * %u);",
			   codec_reserve_many(f, n, element->size_bytes).text, n, n,
			   element->size_bytes);
	} else if (element->kind == APUS_KIND_BOOL) {
		codec_line(f, "apus_codec_bools(%s, v%d, n%d);", codec_reserve_many(f, n, 1).text,
			   n, n);
	} else {
		codec_loop(f, element, (struct codec_place){n}, n, put_value);
	}
	codec_flow(f, "}");
	codec_join(f, empty);
}

/* The value of a member that is present. */
static void put_member(struct codec_function *f, const struct apus_member *m,
		       struct codec_place object)
{
	struct codec_place place = codec_inside(object, m->offset_bytes);

	if ((m->optional || m->external) && !apus_wire_is_open_string(m->type)) {
		codec_line(f, "const uint8_t *v%d = apus_codec_pointer(%s);", ++f->variables,
			   codec_address(place).text);
		place = (struct codec_place){f->variables};
		if (!m->optional)
			codec_line(f, "APUS_CODEC_CHECK(v%d, APUS_EENCODING);", place.variable);
	}
	put_value(f, m->type, place);
}

static void put_with_emheader(struct codec_function *f, const struct apus_member *m,
			      struct codec_place object)
{
	const uint32_t code = apus_wire_length_code(m->type);
	int start;

	put_constant(f, (uint32_t)(m->must_understand || m->key) << 31 | code << 28 | m->id);
	start = code == 4 ? open_length(f) : 0;
	put_member(f, m, object);
	close_length(f, start);
}

/* A member behind an XCDR1 header. An absent one has the length 0. */
static void put_parameter(struct codec_function *f, const struct apus_member *m,
			  struct codec_place object, bool is_present)
{
	const uint32_t flag = m->must_understand || m->key ? APUS_WIRE_PID_MUST_UNDERSTAND : 0;
	const uint32_t bytes = is_present ? (uint32_t)apus_wire_scalar_bytes(m->type) : 0;
	const bool is_extended = m->id > APUS_WIRE_PID_MEMBER_MAX;
	int start = 0, origin;

	if (is_extended) {
		put_constant(f, 8 << 16 | flag | APUS_WIRE_PID_EXTENDED);
		put_constant(f, m->id);
	}
	if (is_extended || (is_present && !bytes))
		start = open_length(f);
	else
		put_constant(f, bytes << 16 | flag | m->id);
	origin = codec_enter_member(f);
	if (is_present)
		put_member(f, m, object);
	codec_leave_member(f, origin);
	if (is_extended)
		close_length(f, start);
	else if (start)
		codec_advance(f, "apus_codec_end_member(body, at, end, s%d, 0x%x)", start,
			      flag | m->id);
}

/* A member of a struct with whatever precedes its value. */
static void put_framed(struct codec_function *f, const struct apus_member *m,
		       struct codec_place object, bool is_mutable, bool is_present)
{
	if (is_mutable && !is_present)
		return;
	if (f->version == 1 && (is_mutable || m->optional)) {
		put_parameter(f, m, object, is_present);
	} else if (is_mutable) {
		put_with_emheader(f, m, object);
	} else {
		if (m->optional)
			codec_line(f, "apus_codec_store(%s, %d, 1);", codec_reserve(f, 1).text,
				   is_present);
		if (is_present)
			put_member(f, m, object);
	}
}

static void put_struct(struct codec_function *f, const struct apus_type *type,
		       struct codec_place place)
{
	const bool is_mutable = type->extensibility == APUS_MUTABLE;

	for (uint32_t i = 0; i < type->member_count; i++) {
		const struct apus_member *m = &type->members[i];
		const struct codec_phase before = f->phase;
		const uint32_t strings = codec_string_run(f, type, i);
		struct codec_phase present;

		if (strings) {
			call_for_strings(f, codec_inside(place, m->offset_bytes), strings, 0);
			i += strings - 1;
			continue;
		}
		if (!m->optional) {
			put_framed(f, m, place, is_mutable, true);
			continue;
		}
		codec_flow(f, "if (apus_codec_pointer(%s)) {",
			   codec_address(codec_inside(place, m->offset_bytes)).text);
		put_framed(f, m, place, is_mutable, true);
		codec_flow(f, "} else {");
		present = f->phase;
		f->phase = before;
		put_framed(f, m, place, is_mutable, false);
		codec_flow(f, "}");
		codec_join(f, present);
	}
	if (is_mutable && f->version == 1)
		put_constant(f, APUS_WIRE_PID_LIST_END);
}

static void put_case(struct codec_function *f, const struct apus_member *m,
		     struct codec_place object)
{
	put_framed(f, m, object, true, true);
}

static void put_union(struct codec_function *f, const struct apus_type *type,
		      struct codec_place place)
{
	const struct apus_member head = apus_wire_discriminator(type);

	if (type->extensibility != APUS_MUTABLE) {
		codec_switch(f, type, place, put_checked(f, type->element, place), put_member);
		return;
	}
	put_case(f, &head, place);
	codec_switch(f, type, place, codec_discriminator(f, type, place), put_case);
	if (f->version == 1)
		put_constant(f, APUS_WIRE_PID_LIST_END);
}

static void put_constructed(struct codec_function *f, const struct apus_type *type,
			    struct codec_place place)
{
	const int start = codec_has_dheader(f, type) ? open_length(f) : 0;

	switch (type->kind) {
	case APUS_KIND_ARRAY: put_array(f, type, place); break;
	case APUS_KIND_SEQUENCE: put_sequence(f, type, place); break;
	case APUS_KIND_STRUCT: put_struct(f, type, place); break;
	default: put_union(f, type, place);
	}
	close_length(f, start);
}

static void put_value(struct codec_function *f, const struct apus_type *type,
		      struct codec_place place)
{
	const size_t align = codec_block_align(f, type);

	if (align) {
		codec_align(f, align);
		codec_copy(f, place, type->size_bytes);
	} else if (apus_wire_scalar_bytes(type)) {
		put_checked(f, type, place);
	} else if (type->kind == APUS_KIND_STRING) {
		put_string(f, type, place);
	} else {
		codec_nested(f, type, place, put_constructed);
	}
}

void codec_print_encoder(struct codec_file *file, const struct apus_type *type, int version)
{
	struct codec_function f = codec_begin(file, CODEC_ENCODE, version);

	codec_line(&f, "const uint8_t *v0 = (const uint8_t *)sample;");
	codec_line(&f, "uint8_t *body = payload + 4;");
	codec_line(&f, "size_t at = 0, end = room / 4 * 4 - 4;");
	put_constructed(&f, type, (struct codec_place){0});
	codec_join(&f, CODEC_ALIGNED(4));
	codec_flow(&f, "return apus_codec_finish(body, at, %u, %s);",
		   apus_wire_encap_of(type, version == 2), f.phase.is_padded ? "true" : "false");
	codec_end(&f, "int apus_encode%d_%s(const void *sample, uint8_t *payload, size_t room)",
		  version, file->name);
}
