/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Prints decoders. A decoder accepts only what wire/cdr/decode.c accepts, and gives the same value. It
 * expects all members in their declared order, and skips those that a newer type has appended.
 *
 * Each read is checked against the end of the payload. The length of a nested object is compared with
 * the position afterwards, so that the header and the members share one check.
 */
#include "tools/idlc/codec/function.h"

static codec_value_fn get_value;

void codec_open_payload(struct codec_function *f, const struct apus_type *type)
{
	codec_line(f, "const uint64_t header = apus_codec_load(payload, 4);");
	codec_line(f, "const uint8_t *body = payload + 4;");
	codec_line(f, "size_t at = 0, end = bytes - 4 - (header >> 24 & 3);");
	codec_line(f, "APUS_CODEC_EXPECT((header & 0xffff) == 0x%x && (ptrdiff_t)end >= 0);",
		   apus_wire_encap_of(type, f->version == 2) << 8);
}

int codec_read_dheader(struct codec_function *f)
{
	const int n = codec_load(f, 4);

	codec_line(f, "const size_t s%d = %s + n%d;", n, codec_position(f).text, n);
	return n;
}

int codec_read_length(struct codec_function *f, const struct apus_type *type)
{
	const int n = codec_load(f, 4);

	if (type->bound)
		codec_line(f, "APUS_CODEC_EXPECT(n%d%s <= %u);", n,
			   type->kind == APUS_KIND_STRING ? " - 1" : "", type->bound);
	else if (type->kind == APUS_KIND_STRING)
		codec_line(f, "APUS_CODEC_EXPECT(n%d);", n);
	return n;
}

/* Returns the N of the variable that holds the scalar. */
static int get_checked(struct codec_function *f, const struct apus_type *type,
		       struct codec_place place)
{
	const int n = codec_load(f, type->size_bytes);

	if (codec_valid_bits(type))
		codec_line(f, "APUS_CODEC_EXPECT(!(n%d >> %u));", n, codec_valid_bits(type));
	codec_line(f, "apus_codec_store(%s, n%d, %u);", codec_address(place).text, n,
		   type->size_bytes);
	return n;
}

static void call_for_strings(struct codec_function *f, struct codec_place first, uint32_t count,
			     uint32_t bound)
{
	codec_advance(f, "apus_codec_get_strings(body, at, end, %s, %u, %u, arena)",
		      codec_address(first).text, count, bound);
	f->phase = CODEC_ALIGNED(1);
}

static void get_string(struct codec_function *f, const struct apus_type *type,
		       struct codec_place place)
{
	const int n = codec_read_length(f, type);
	const struct codec_text from = codec_reserve_many(f, n, 1);

	if (type->bound)
		codec_line(f, "APUS_CODEC_EXPECT(apus_codec_get_bounded(%s, %s, n%d, %u));",
			   codec_address(place).text, from.text, n, type->bound);
	else
		codec_line(f, "APUS_CODEC_EXPECT(apus_codec_get_unbounded(%s, %s, n%d, arena));",
			   codec_address(place).text, from.text, n);
}

static void get_array(struct codec_function *f, const struct apus_type *type,
		      struct codec_place place)
{
	const size_t align = codec_block_align(f, type->element);

	if (align) {
		codec_align(f, align);
		codec_copy(f, place, type->size_bytes);
	} else if (type->element->kind == APUS_KIND_BOOL) {
		codec_line(f, "APUS_CODEC_EXPECT(apus_codec_bools(%s, %s, %u));",
			   codec_address(place).text, codec_reserve(f, type->bound).text,
			   type->bound);
	} else {
		codec_line(f, "const size_t n%d = %u;", ++f->variables, type->bound);
		codec_loop(f, type->element, place, f->variables, get_value);
	}
}

/* Points `slot` at memory from the arena for n`count` values, or for one if `count` is 0. */
static struct codec_place take(struct codec_function *f, struct codec_place slot, int count,
			       uint32_t bytes, uint32_t align)
{
	const int n = ++f->variables;

	if (count)
		codec_line(f, "uint8_t *v%d = apus_codec_take(arena, n%d * %u, %u);", n, count,
			   bytes, align);
	else
		codec_line(f, "uint8_t *v%d = apus_codec_take(arena, %u, %u);", n, bytes, align);
	codec_line(f, "APUS_CODEC_EXPECT(v%d);", n);
	codec_line(f, "apus_codec_set_pointer(%s, v%d);", codec_address(slot).text, n);
	return (struct codec_place){n};
}

/* Ends the branch that has set a pointer. The other branch clears the pointer. */
static void else_absent(struct codec_function *f, struct codec_place slot, struct codec_phase phase)
{
	codec_flow(f, "} else {");
	codec_line(f, "apus_codec_set_pointer(%s, NULL);", codec_address(slot).text);
	codec_flow(f, "}");
	codec_join(f, phase);
}

/* Every element takes a byte or more, so the payload bounds the work for a forged length. */
static void get_sequence(struct codec_function *f, const struct apus_type *type,
			 struct codec_place place)
{
	const struct codec_place slot = codec_inside(place, offsetof(struct apus_sequence, data));
	const struct apus_type *element = type->element;
	const size_t align = codec_block_align(f, element);
	const int n = codec_read_length(f, type);
	const struct codec_phase empty = f->phase;

	/* The upper half of the store clears `capacity`. */
	codec_line(f, "apus_codec_store(%s, n%d, 8);", codec_address(place).text, n);
	codec_flow(f, "if (n%d) {", n);
	if (apus_type_is_wstring(type)) {
		place = take(f, slot, n, 1, alignof(uint16_t));
		codec_line(f, "APUS_CODEC_EXPECT(n%d %% 2 == 0);", n);
		codec_line(f, "apus_codec_copy(v%d, %s, n%d);", place.variable,
			   codec_reserve_many(f, n, 1).text, n);
	} else if (align) {
		codec_align(f, align);
		codec_line(
			f,
			"APUS_CODEC_EXPECT(apus_codec_get_numbers(%s, %s, n%d * %u, %u, arena));",
			codec_address(slot).text,
			codec_reserve_many(f, n, element->size_bytes).text, n, element->size_bytes,
			element->align_bytes);
	} else if (element->kind == APUS_KIND_BOOL) {
		place = take(f, slot, n, 1, 1);
		codec_line(f, "APUS_CODEC_EXPECT(apus_codec_bools(v%d, %s, n%d));", place.variable,
			   codec_reserve_many(f, n, 1).text, n);
	} else {
		place = take(f, slot, n, element->size_bytes, element->align_bytes);
		codec_loop(f, element, place, n, get_value);
	}
	else_absent(f, slot, empty);
}

/* The value of a member that is present. */
static void get_member(struct codec_function *f, const struct apus_member *m,
		       struct codec_place object)
{
	struct codec_place place = codec_inside(object, m->offset_bytes);

	if ((m->optional || m->external) && !apus_wire_is_open_string(m->type))
		place = take(f, place, 0, m->type->size_bytes, m->type->align_bytes);
	get_value(f, m->type, place);
}

int codec_read_header(struct codec_function *f, const char *end)
{
	f->variables++;
	codec_flow(f, "const struct apus_codec_member m%d = apus_codec_%sheader(body, at, %s, %d);",
		   f->variables, f->file->is_compact ? "shared_" : "", end, f->version);
	return f->variables;
}

/* The value behind the header m`header`. In XCDR1 the length may include padding. */
static void get_delimited(struct codec_function *f, const struct apus_member *m,
			  struct codec_place object, int header)
{
	const int origin = codec_enter_member(f);

	get_member(f, m, object);
	codec_leave_member(f, origin);
	if (f->version == 2) {
		codec_flow(f, "APUS_CODEC_EXPECT(apus_codec_opaque(at) == m%d.stop);", header);
	} else {
		codec_flow(f, "APUS_CODEC_EXPECT(apus_codec_leave(&at, m%d.stop, 3));", header);
		f->phase = CODEC_ALIGNED(1);
	}
}

/* An optional member of a struct that is not mutable. */
static void get_optional(struct codec_function *f, const struct apus_member *m,
			 struct codec_place object)
{
	const int n = f->version == 2 ? codec_load(f, 1) : codec_read_header(f, "end");
	const struct codec_phase absent = f->version == 2 ? f->phase : CODEC_ALIGNED(4);

	if (f->version == 2) {
		codec_flow(f, "if (n%d) {", n);
		codec_line(f, "APUS_CODEC_EXPECT(n%d == 1);", n);
		get_member(f, m, object);
	} else {
		codec_line(f, "APUS_CODEC_EXPECT(m%d.id == %u);", n, m->id);
		codec_flow(f, "at = m%d.start;", n);
		codec_flow(f, "if (apus_codec_opaque(at) != m%d.stop) {", n);
		get_delimited(f, m, object, n);
	}
	else_absent(f, codec_inside(object, m->offset_bytes), absent);
}

/* A member of a mutable struct whose header is one known word, apart from its flags. */
static void get_behind_word(struct codec_function *f, const struct apus_member *m,
			    struct codec_place object, const char *end)
{
	const uint32_t mask = f->version == 2 ? 0x7fffffff : 0xffff3fff;
	const uint32_t word = m->id | (f->version == 2 ? apus_wire_length_code(m->type) << 28
						       : m->type->size_bytes << 16);
	int origin;

	if (m->optional) {
		codec_flow(f, "if (apus_codec_is_next(body, at, %s, 0x%x, 0x%x)) {", end, mask,
			   word);
		codec_align(f, 4);
		codec_reserve(f, 4);
	} else {
		codec_line(f, "APUS_CODEC_EXPECT((n%d & 0x%x) == 0x%x);", codec_load(f, 4), mask,
			   word);
	}
	origin = codec_enter_member(f);
	get_member(f, m, object);
	codec_leave_member(f, origin);
}

static void get_listed(struct codec_function *f, const struct apus_member *m,
		       struct codec_place object, const char *end)
{
	const struct codec_phase absent = f->phase;

	/* Vendors differ in the length code or the padding of all other members. */
	if (f->version == 2
		    ? m->type->kind <= APUS_KIND_STRING
		    : apus_wire_scalar_bytes(m->type) >= 4 && m->id <= APUS_WIRE_PID_MEMBER_MAX) {
		get_behind_word(f, m, object, end);
	} else {
		const int n = codec_read_header(f, end);

		codec_flow(f,
			   m->optional ? "if (m%d.id == %u) {" : "APUS_CODEC_EXPECT(m%d.id == %u);",
			   n, m->id);
		codec_flow(f, "at = m%d.start;", n);
		get_delimited(f, m, object, n);
	}
	if (m->optional)
		else_absent(f, codec_inside(object, m->offset_bytes), absent);
}

/* An optional member that comes out of order is first taken as absent. Its id is not a new one, so the
 * decoder declines when it gets there. */
static void get_mutable(struct codec_function *f, const struct apus_type *type,
			struct codec_place place, int stop)
{
	uint32_t new_id = 0;
	char end[16] = "end";

	if (stop) {
		snprintf(end, sizeof(end), "s%d", stop);
		codec_line(f, "APUS_CODEC_EXPECT(%s <= end);", end);
	}
	for (uint32_t i = 0; i < type->member_count; i++) {
		get_listed(f, &type->members[i], place, end);
		if (type->members[i].id >= new_id)
			new_id = type->members[i].id + 1;
	}
	if (stop) {
		codec_flow(f, "if (__builtin_expect(apus_codec_opaque(at) != %s, 0)) {", end);
	} else {
		codec_flow(f, "if (apus_codec_is_next(body, at, end, 0xffff3fff, 0x%x)) {",
			   APUS_WIRE_PID_LIST_END);
		codec_flow(f, "at = apus_codec_align(at, 4) + 4;");
		codec_flow(f, "} else {");
	}
	codec_advance(f, "apus_codec_skip_added(body, at, %s, %d, %u)", end, f->version, new_id);
	codec_flow(f, "}");
	f->phase = CODEC_ALIGNED(stop ? 1 : 4);
}

static void get_case(struct codec_function *f, const struct apus_member *m,
		     struct codec_place object)
{
	get_listed(f, m, object, "end");
}

/* The decoder declines other ids, and the cases of other versions of the union. */
static void get_mutable_union(struct codec_function *f, const struct apus_type *type,
			      struct codec_place place)
{
	const struct apus_member head = apus_wire_discriminator(type);

	get_case(f, &head, place);
	codec_switch(f, type, place, codec_discriminator(f, type, place), get_case);
	if (f->version == 1)
		codec_line(f, "APUS_CODEC_EXPECT((n%d & 0xffff3fff) == 0x%x);", codec_load(f, 4),
			   APUS_WIRE_PID_LIST_END);
}

static void get_in_order(struct codec_function *f, const struct apus_type *type,
			 struct codec_place place)
{
	for (uint32_t i = 0; i < type->member_count;) {
		const struct apus_member *m = &type->members[i];
		const uint32_t strings = codec_string_run(f, type, i);

		if (strings)
			call_for_strings(f, codec_inside(place, m->offset_bytes), strings, 0);
		else
			(m->optional ? get_optional : get_member)(f, m, place);
		i += strings ? strings : 1;
	}
}

static void get_constructed(struct codec_function *f, const struct apus_type *type,
			    struct codec_place place)
{
	const int stop = codec_has_dheader(f, type) ? codec_read_dheader(f) : 0;

	switch (type->kind) {
	case APUS_KIND_ARRAY: get_array(f, type, place); break;
	case APUS_KIND_SEQUENCE: get_sequence(f, type, place); break;
	case APUS_KIND_UNION:
		if (type->extensibility == APUS_MUTABLE)
			get_mutable_union(f, type, place);
		else
			codec_switch(f, type, place, get_checked(f, type->element, place),
				     get_member);
		break;
	default:
		if (type->extensibility == APUS_MUTABLE) {
			get_mutable(f, type, place, stop);
			return;
		}
		get_in_order(f, type, place);
	}
	if (stop && type->extensibility == APUS_APPENDABLE) {
		codec_flow(f, "APUS_CODEC_EXPECT(apus_codec_leave(&at, s%d, end - at));", stop);
		f->phase = CODEC_ALIGNED(1);
	} else if (stop) {
		codec_line(f, "APUS_CODEC_EXPECT(%s == s%d);", codec_position(f).text, stop);
	}
}

static void get_value(struct codec_function *f, const struct apus_type *type,
		      struct codec_place place)
{
	const size_t align = codec_block_align(f, type);

	if (align) {
		codec_align(f, align);
		codec_copy(f, place, type->size_bytes);
	} else if (apus_wire_scalar_bytes(type)) {
		get_checked(f, type, place);
	} else if (type->kind == APUS_KIND_STRING && f->file->is_compact) {
		call_for_strings(f, place, 1, type->bound);
	} else if (type->kind == APUS_KIND_STRING) {
		get_string(f, type, place);
	} else {
		codec_nested(f, type, place, get_constructed);
	}
}

void codec_print_decoder(struct codec_file *file, const struct apus_type *type, int version)
{
	struct codec_function f = codec_begin(file, CODEC_DECODE, version);

	codec_line(&f,
		   "struct apus_codec_arena arena[1] = {{(uint8_t *)memory, 0, room, borrow}};");
	codec_line(&f, "uint8_t *v0 = (uint8_t *)sample;");
	codec_open_payload(&f, type);
	get_constructed(&f, type, (struct codec_place){0});
	if (version == 2 || type->extensibility != APUS_APPENDABLE)
		codec_flow(&f, "APUS_CODEC_EXPECT(end - at < 4);");
	codec_line(&f, "return (int)arena->used;");
	codec_end(&f,
		  "int apus_decode%d_%s(const uint8_t *payload, size_t bytes, void *sample,\n"
		  "\tvoid *memory, size_t room, bool borrow)",
		  version, file->name);
}
