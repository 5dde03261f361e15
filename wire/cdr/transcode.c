/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The transcoder; see transcode.h. It walks the descriptor with a cursor on the input and an encoder
 * on the output. Values are copied as they are; only alignment and headers are made anew.
 */
#include "wire/cdr/transcode.h"
#include "wire/cdr/surplus.h"

#include "wire/cdr/coder.h"

#include <limits.h>

struct transcoder {
	struct apus_wire_cdr in;
	struct apus_wire_encoder out;
	enum apus_wire_transcode what;
	enum apus_wire_dialect from, to;
};

static int copy_value(struct transcoder *t, const struct apus_type *type, int depth);

static int copy_bytes(struct transcoder *t, const void *bytes, size_t count)
{
	if (count > t->out.end - t->out.pos)
		return APUS_ELIMIT;
	memcpy(t->out.base + t->out.pos, bytes, count);
	t->out.pos += count;
	return 0;
}

/* What a dialect takes a type for. Fast DDS 3 takes enums and bitmasks for integers. */
static const struct apus_type *seen_in(enum apus_wire_dialect dialect, const struct apus_type *type)
{
	static const struct apus_type integers[] = {
		{.kind = APUS_KIND_UINT8, .size_bytes = 1},
		{.kind = APUS_KIND_UINT16, .size_bytes = 2},
		{.kind = APUS_KIND_UINT32, .size_bytes = 4},
		{.kind = APUS_KIND_UINT64, .size_bytes = 8},
	};
	const bool is_enumerated = type->kind == APUS_KIND_ENUM || type->kind == APUS_KIND_BITMASK;

	if (dialect != APUS_WIRE_FAST_DDS_3 || !is_enumerated)
		return type;
	return &integers[__builtin_ctz(type->size_bytes)];
}

static int copy_scalars(struct transcoder *t, size_t bytes, size_t count)
{
	if (count == 0)
		return 0;
	if (!apus_wire_cdr_align(&t->in, bytes) || count > apus_wire_cdr_left(&t->in) / bytes)
		return APUS_EENCODING;
	if (apus_wire_write_align(&t->out, bytes))
		return APUS_ELIMIT;
	t->in.pos += bytes * count;
	return copy_bytes(t, t->in.base + t->in.pos - bytes * count, bytes * count);
}

static int copy_string(struct transcoder *t, const struct apus_type *type)
{
	const char *chars;
	uint32_t length;

	if (!apus_wire_cdr_string(&t->in, type->bound, &chars, &length))
		return APUS_EENCODING;
	if (apus_wire_write_u32(&t->out, length + 1))
		return APUS_ELIMIT;
	return copy_bytes(t, chars, (size_t)length + 1);
}

/* ---- wide strings ---- */

static size_t wchar_bytes(enum apus_wire_dialect dialect, bool xcdr2)
{
	return dialect == APUS_WIRE_FAST_DDS_2 && !xcdr2 ? 4 : 2;
}

/* A surrogate without its partner passes as it is. */
static uint32_t read_character(struct apus_wire_cdr *in, size_t width, size_t end)
{
	const uint8_t *at = in->base + in->pos;
	uint32_t high, low;

	in->pos += width;
	if (width == 4)
		return apus_wire_load_u32(at, !in->big);
	high = apus_wire_load_u16(at, !in->big);
	low = in->pos < end ? apus_wire_load_u16(at + 2, !in->big) : 0;
	if ((high & 0xfc00) != 0xd800 || (low & 0xfc00) != 0xdc00)
		return high;
	in->pos += width;
	return 0x10000 + ((high & 0x3ff) << 10 | (low & 0x3ff));
}

static int write_unit(struct transcoder *t, uint32_t unit)
{
	const uint16_t ordered = t->out.swap ? __builtin_bswap16((uint16_t)unit) : (uint16_t)unit;

	return copy_bytes(t, &ordered, sizeof(ordered));
}

static int write_character(struct transcoder *t, size_t width, uint32_t code)
{
	if (code > 0x10ffff)
		return APUS_EENCODING;
	if (width == 4)
		return apus_wire_write_u32(&t->out, code);
	if (code < 0x10000)
		return write_unit(t, code);
	return write_unit(t, 0xd800 | (code - 0x10000) >> 10)
		       ? APUS_ELIMIT
		       : write_unit(t, 0xdc00 | (code & 0x3ff));
}

static int translate_wstring(struct transcoder *t, const struct apus_type *type)
{
	const size_t from = wchar_bytes(t->from, t->in.xcdr2),
		     to = wchar_bytes(t->to, t->out.xcdr2);
	size_t bytes, start;
	uint32_t length;
	int rc;

	if (!apus_wire_cdr_u32(&t->in, &length))
		return APUS_EENCODING;
	bytes = t->from == APUS_WIRE_STANDARD ? length : length * from;
	if (bytes % from || bytes > apus_wire_cdr_left(&t->in))
		return APUS_EENCODING;
	rc = apus_wire_write_u32(&t->out, 0);
	start = t->out.pos;
	for (const size_t end = t->in.pos + bytes; t->in.pos < end && rc == 0;)
		rc = write_character(t, to, read_character(&t->in, from, end));
	if (rc != 0)
		return rc;
	bytes = t->out.pos - start;
	apus_wire_store_u32(&t->out, start - 4,
			    (uint32_t)(t->to == APUS_WIRE_STANDARD ? bytes : bytes / to));
	return type->bound && bytes / to * 2 > type->bound ? APUS_EENCODING : 0;
}

/* The size of a scalar in the input. */
static size_t bytes_in(const struct transcoder *t, const struct apus_type *type)
{
	return apus_type_is_wchar(type) ? wchar_bytes(t->from, t->in.xcdr2) : type->size_bytes;
}

static int copy_values(struct transcoder *t, const struct apus_type *type, size_t count)
{
	const size_t from = bytes_in(t, type);
	const size_t to = apus_type_is_wchar(type) ? wchar_bytes(t->to, t->out.xcdr2) : from;
	int rc = 0;

	if (from == to || count == 0)
		return copy_scalars(t, from, count);
	if (!apus_wire_cdr_align(&t->in, from) || count > apus_wire_cdr_left(&t->in) / from)
		return APUS_EENCODING;
	if (apus_wire_write_align(&t->out, to))
		return APUS_ELIMIT;
	for (; count > 0 && rc == 0; count--) {
		const uint32_t code = read_character(&t->in, from, 0);

		rc = code > UINT16_MAX ? APUS_EENCODING : write_character(t, to, code);
	}
	return rc;
}

/* ---- collections and unions ---- */

static int copy_collection(struct transcoder *t, const struct apus_type *type, int depth)
{
	const size_t scalar = apus_wire_scalar_bytes(type->element);
	uint32_t count = type->bound;
	int rc = 0;

	if (t->from != t->to && apus_type_is_wstring(type))
		return translate_wstring(t, type);
	if (type->kind == APUS_KIND_SEQUENCE) {
		if (!apus_wire_cdr_length(&t->in, type, &count))
			return APUS_EENCODING;
		rc = apus_wire_write_u32(&t->out, count);
	}
	if (scalar && rc == 0)
		return copy_values(t, type->element, count);
	for (uint32_t i = 0; i < count && rc == 0; i++)
		rc = copy_value(t, type->element, depth + 1);
	return rc;
}

/* Looks ahead at the discriminator. Returns false if it is malformed. */
static bool select_case(const struct transcoder *t, const struct apus_type *type,
			const struct apus_member **selected_out)
{
	struct apus_wire_cdr ahead = t->in;
	struct apus_type as_sent = *type;
	int64_t discriminator;

	if (bytes_in(t, type->element) != type->element->size_bytes)
		as_sent.element = &apus_type_uint32;
	if (!apus_wire_cdr_discriminator(&ahead, &as_sent, &discriminator))
		return false;
	*selected_out = apus_wire_select(type, discriminator);
	return true;
}

static int copy_union(struct transcoder *t, const struct apus_type *type, int depth)
{
	const struct apus_member *selected;
	int rc;

	if (!select_case(t, type, &selected))
		return APUS_EENCODING;
	rc = copy_values(t, type->element, 1);
	return rc || !selected ? rc : copy_value(t, selected->type, depth + 1);
}

/* ---- members ---- */

/* An EMHEADER says how the length follows from the value, so it depends on the dialect. */
static int begin_member(struct transcoder *t, const struct apus_member *m,
			struct apus_wire_open_member *open_out)
{
	struct apus_member member;
	struct apus_type type;

	if (t->to == APUS_WIRE_STANDARD)
		return apus_wire_begin_member(&t->out, m, open_out);
	type = *seen_in(t->to, m->type);
	type.element = type.element ? seen_in(t->to, type.element) : NULL;
	if (apus_type_is_wstring(&type))
		type.element = &apus_type_uint16;
	member = *m;
	member.type = &type;
	return apus_wire_begin_member(&t->out, &member, open_out);
}

static int copy_with_header(struct transcoder *t, const struct apus_member *m, bool present,
			    int depth)
{
	struct apus_wire_open_member open;
	int rc = begin_member(t, m, &open);

	if (rc == 0 && present)
		rc = copy_value(t, m->type, depth + 1);
	/* An extended header moves the value by 8 bytes, which changes no alignment. */
	if (t->to != APUS_WIRE_STANDARD)
		open.outer_origin = t->out.origin;
	return rc ? rc : apus_wire_end_member(&t->out, m, &open);
}

/* Narrows the input to the value that follows a member header. Returns the cursor behind it. */
static struct apus_wire_cdr enter_member(struct apus_wire_cdr *in,
					 const struct apus_wire_member_header *header)
{
	struct apus_wire_cdr behind = *in;

	behind.pos = header->end;
	in->end = header->end;
	if (!in->xcdr2)
		in->origin = in->pos;
	return behind;
}

static void leave_member(struct transcoder *t, struct apus_wire_cdr behind)
{
	if (t->from != APUS_WIRE_STANDARD)
		behind.origin = t->in.origin;
	t->in = behind;
}

static int write_optional(struct transcoder *t, const struct apus_member *m, bool present,
			  int depth)
{
	const uint8_t flag = present;
	int rc;

	if (!t->out.xcdr2)
		return copy_with_header(t, m, present, depth);
	rc = copy_bytes(t, &flag, 1);
	return rc || !present ? rc : copy_value(t, m->type, depth + 1);
}

static int copy_optional(struct transcoder *t, const struct apus_member *m, int depth)
{
	struct apus_wire_member_header header;
	struct apus_wire_cdr behind;
	int rc;

	if (t->in.xcdr2) {
		if (apus_wire_cdr_left(&t->in) < 1)
			return APUS_EENCODING;
		return write_optional(t, m, t->in.base[t->in.pos++] != 0, depth);
	}
	if (!apus_wire_cdr_member_header(&t->in, &header) || header.list_end ||
	    (header.id != m->id && t->from == APUS_WIRE_STANDARD))
		return APUS_EENCODING;
	behind = enter_member(&t->in, &header);
	rc = write_optional(t, m, apus_wire_cdr_left(&t->in) > 0, depth);
	leave_member(t, behind);
	return rc;
}

/* A sample of an older version of an appendable type ends early, and so does its copy. */
static int copy_members(struct transcoder *t, const struct apus_type *type, int depth)
{
	const bool may_end = type->extensibility == APUS_APPENDABLE && (t->in.xcdr2 || depth == 0);
	int rc = 0;

	for (uint32_t i = 0; i < type->member_count && rc == 0; i++) {
		const struct apus_member *m = &type->members[i];

		if (may_end && apus_wire_cdr_left(&t->in) == 0 && !apus_wire_is_empty(m->type))
			break;
		rc = m->optional ? copy_optional(t, m, depth) : copy_value(t, m->type, depth + 1);
	}
	return rc;
}

/* Members usually come in order, so the search starts at `*next`. */
static const struct apus_member *find_member(const struct apus_type *type, uint32_t id,
					     uint32_t *next)
{
	for (uint32_t n = 0; n < type->member_count; n++) {
		const uint32_t i = (*next + n) % type->member_count;

		if (type->members[i].id == id) {
			*next = i + 1;
			return &type->members[i];
		}
	}
	return NULL;
}

static int copy_mutable(struct transcoder *t, const struct apus_type *type, int depth)
{
	struct apus_wire_member_header header;
	uint32_t next = 0;
	int rc = 0;

	while (rc == 0 && !(t->in.xcdr2 && apus_wire_cdr_left(&t->in) == 0)) {
		const struct apus_member *m;
		struct apus_wire_cdr behind;

		if (!apus_wire_cdr_member_header(&t->in, &header))
			return APUS_EENCODING;
		if (header.list_end)
			break;
		m = find_member(type, header.id, &next);
		if (!m && header.must_understand)
			return APUS_EENCODING;
		behind = enter_member(&t->in, &header);
		rc = m ? copy_with_header(t, m, true, depth) : 0;
		leave_member(t, behind);
	}
	return rc ? rc : apus_wire_end_members(&t->out);
}

static int copy_mutable_union(struct transcoder *t, const struct apus_type *type, int depth)
{
	const struct apus_member head = apus_wire_discriminator(type), *pending = &head;
	struct apus_wire_member_header header;
	int rc = 0;

	while (rc == 0) {
		const struct apus_member *m = pending;
		struct apus_wire_cdr behind;

		if (!apus_wire_cdr_next_listed(&t->in, &header))
			return APUS_EENCODING;
		if (header.list_end)
			return m == &head ? APUS_EENCODING : apus_wire_end_members(&t->out);
		behind = enter_member(&t->in, &header);
		pending = NULL;
		if (m == &head && !select_case(t, type, &pending))
			return APUS_EENCODING;
		rc = m ? copy_with_header(t, m, true, depth) : 0;
		leave_member(t, behind);
	}
	return rc;
}

/* ---- where dialects differ ---- */

enum feature {
	INNER_HEADERS = 1 << 0,    /* XCDR1: member headers that something else may follow */
	ENUM_COLLECTIONS = 1 << 1, /* arrays or sequences of enums or bitmasks */
	WIDE_STRINGS = 1 << 2,
	NARROW_ENUMS = 1 << 3, /* enums of fewer than 32 bits */
	WIDE_CHARS = 1 << 4,
};

static unsigned features_of(const struct apus_type *type, bool is_nested)
{
	const bool is_listed =
		type->kind >= APUS_KIND_STRUCT && type->extensibility == APUS_MUTABLE;
	unsigned features = is_listed && is_nested ? INNER_HEADERS : 0;

	if (apus_type_is_wstring(type))
		return WIDE_STRINGS;
	if (apus_type_is_wchar(type))
		return WIDE_CHARS;
	if (type->kind == APUS_KIND_ENUM)
		return type->size_bytes < 4 ? NARROW_ENUMS : 0;
	for (uint32_t i = 0; i < type->member_count; i++)
		features |= (type->members[i].optional && !is_listed ? INNER_HEADERS : 0) |
			    features_of(type->members[i].type, true);
	if (!type->element)
		return features;
	if (type->kind != APUS_KIND_UNION &&
	    (type->element->kind == APUS_KIND_ENUM || type->element->kind == APUS_KIND_BITMASK))
		features |= ENUM_COLLECTIONS;
	return features | features_of(type->element, true);
}

bool apus_wire_needs_translation(const struct apus_type *type, enum apus_wire_dialect dialect,
				 int representation)
{
	/* For XCDR1, and for XCDR2. */
	static const unsigned differences[APUS_WIRE_DIALECTS][2] = {
		[APUS_WIRE_FAST_DDS_2] = {INNER_HEADERS | WIDE_STRINGS | WIDE_CHARS, WIDE_STRINGS},
		[APUS_WIRE_FAST_DDS_3] = {INNER_HEADERS | WIDE_STRINGS,
					  ENUM_COLLECTIONS | WIDE_STRINGS},
	};
	const unsigned wanted = differences[dialect][representation == APUS_XCDR2];

	return wanted && (features_of(type, false) & wanted);
}

enum apus_wire_dialect apus_wire_sample_dialect(const struct apus_type *type,
						enum apus_wire_dialect peer, int representation,
						enum apus_wire_wchar wchar)
{
	if (!type || !apus_wire_needs_translation(type, peer, representation))
		return APUS_WIRE_STANDARD;
	/* In XCDR1 the two versions differ only in their wide characters. */
	return wchar == APUS_WIRE_WCHAR_2 && representation != APUS_XCDR2 ? APUS_WIRE_FAST_DDS_3
									  : peer;
}

bool apus_wire_has_narrow_enum(const struct apus_type *type)
{
	return features_of(type, false) & NARROW_ENUMS;
}

bool apus_wire_has_wide_text(const struct apus_type *type)
{
	return features_of(type, false) & (WIDE_STRINGS | WIDE_CHARS);
}

const char *apus_wire_other_extensibility(const struct apus_type *type, const uint8_t *payload,
					  size_t payload_bytes)
{
	struct apus_wire_cdr c;

	if (!payload || apus_wire_cdr_open(&c, payload, payload_bytes) ||
	    apus_wire_cdr_fits(&c, type))
		return NULL;
	if (c.members)
		return "mutable";
	return !c.xcdr2 ? "final or appendable" : c.delimited ? "appendable" : "final";
}

size_t apus_wire_longest_payload(const struct apus_type *type)
{
	const size_t v1 = apus_type_max_bytes(type, APUS_XCDR1);
	const size_t v2 = apus_type_max_bytes(type, APUS_XCDR2);
	size_t body = v1 > v2 ? v1 : v2;

	if (!v1 || !v2)
		return 0;
	if (features_of(type, false) & INNER_HEADERS)
		body += body / 12 * 4; /* a header and an 8-byte value gain at most 4 bytes */
	if (features_of(type, false) & (WIDE_STRINGS | WIDE_CHARS))
		body *= 2;
	if (apus_wire_allows_surplus(type))
		body += APUS_WIRE_SURPLUS_BYTES;
	return APUS_WIRE_ENCAP_BYTES + body;
}

/* ---- keys ---- */

/* A nested struct without marked members is a key as a whole. */
static bool all_are_keys(const struct apus_type *type, int depth)
{
	return depth > 0 && !apus_wire_has_keys(type);
}

/* Skips the keys of a struct up to the member `until`; with NULL, all of them. */
static bool skip_keys(struct apus_wire_cdr *in, const struct apus_type *type,
		      const struct apus_member *until, int depth)
{
	const bool all = all_are_keys(type, depth);
	const struct apus_member *m;
	int64_t last = -1;
	bool good = true;

	while (good && (m = apus_wire_next_by_id(type, all, &last)) != until)
		good = m->type->kind == APUS_KIND_STRUCT
			       ? skip_keys(in, m->type, NULL, depth + 1)
			       : apus_wire_cdr_skip(in, m->type, depth + 1);
	return good;
}

static int copy_keys_by_id(struct transcoder *t, const struct apus_type *type, int depth)
{
	const bool all = all_are_keys(type, depth);
	const struct apus_member *m;
	int64_t last = -1;
	int rc = 0;

	while (rc == 0 && (m = apus_wire_next_by_id(type, all, &last)) != NULL)
		rc = copy_value(t, m->type, depth + 1);
	return rc;
}

/* Interop: Cyclone DDS 11.0.1 finds the instance by the bytes of this payload, and its own have no
 * must-understand flag on keys. Where all members are keys, the flag says nothing. */
static int copy_listed_key(struct transcoder *t, const struct apus_member *m, int depth)
{
	struct apus_member unflagged = *m;

	unflagged.key = false;
	return copy_with_header(t, &unflagged, true, depth);
}

/* Each key is looked for from the start of its struct: a type has few. */
static int copy_keys_declared(struct transcoder *t, const struct apus_type *type, int depth)
{
	const bool all = all_are_keys(type, depth), listed = type->extensibility == APUS_MUTABLE;
	const struct apus_wire_cdr start = t->in;

	for (const struct apus_member *m = type->members; m < type->members + type->member_count;
	     m++) {
		int rc;

		if (!all && !m->key)
			continue;
		if (!skip_keys(&t->in, type, m, depth))
			return APUS_EENCODING;
		rc = listed ? copy_listed_key(t, m, depth) : copy_value(t, m->type, depth + 1);
		if (rc)
			return rc;
		t->in = start;
	}
	if (!skip_keys(&t->in, type, NULL, depth))
		return APUS_EENCODING;
	return listed ? apus_wire_end_members(&t->out) : 0;
}

static bool forms_differ(const struct apus_type *type, bool xcdr2, int depth)
{
	const bool all = all_are_keys(type, depth);
	int64_t last_id = -1;

	if (type->extensibility == APUS_MUTABLE || (xcdr2 && type->extensibility != APUS_FINAL))
		return true;
	for (uint32_t i = 0; i < type->member_count; i++) {
		const struct apus_member *m = &type->members[i];

		if (!all && !m->key)
			continue;
		if (m->id < last_id ||
		    (m->type->kind == APUS_KIND_STRUCT && forms_differ(m->type, xcdr2, depth + 1)))
			return true;
		last_id = m->id;
	}
	return false;
}

bool apus_wire_key_forms_differ(const struct apus_type *type, int representation)
{
	return forms_differ(type, representation == APUS_XCDR2, 0);
}

/* ---- any value ---- */

static int copy_body(struct transcoder *t, const struct apus_type *type, int depth)
{
	if (type->kind == APUS_KIND_UNION)
		return type->extensibility == APUS_MUTABLE ? copy_mutable_union(t, type, depth)
							   : copy_union(t, type, depth);
	if (type->kind != APUS_KIND_STRUCT)
		return copy_collection(t, type, depth);
	if (t->what == APUS_WIRE_KEYS_BY_ID)
		return copy_keys_by_id(t, type, depth);
	if (t->what == APUS_WIRE_KEYS_XTYPES)
		return copy_keys_declared(t, type, depth);
	return type->extensibility == APUS_MUTABLE ? copy_mutable(t, type, depth)
						   : copy_members(t, type, depth);
}

static bool is_delimited(const struct apus_type *type, enum apus_wire_dialect dialect)
{
	return type->kind == APUS_KIND_STRUCT || type->kind == APUS_KIND_UNION
		       ? type->extensibility != APUS_FINAL
		       : apus_wire_needs_dheader(seen_in(dialect, type->element));
}

/* A struct, union or collection, with the DHEADER that XCDR2 may give it on either side. */
static int copy_object(struct transcoder *t, const struct apus_type *type, int depth)
{
	const bool is_struct = type->kind == APUS_KIND_STRUCT;
	const bool header_in = t->in.xcdr2 && is_delimited(type, t->from) &&
			       (!is_struct || t->what == APUS_WIRE_SAMPLE);
	const bool header_out = t->out.xcdr2 && is_delimited(type, t->to) &&
				(!is_struct || t->what != APUS_WIRE_KEYS_BY_ID);
	const size_t outer_end = t->in.end;
	size_t start;
	int rc;

	if (header_in && !apus_wire_cdr_dheader(&t->in, &t->in.end))
		return APUS_EENCODING;
	if (header_out && apus_wire_write_u32(&t->out, 0))
		return APUS_ELIMIT;
	start = t->out.pos;
	rc = copy_body(t, type, depth);
	if (header_out)
		apus_wire_store_u32(&t->out, start - 4, (uint32_t)(t->out.pos - start));
	if (header_in)
		t->in.pos = t->in.end;
	t->in.end = outer_end;
	return rc;
}

static int copy_value(struct transcoder *t, const struct apus_type *type, int depth)
{
	if (depth > APUS_WIRE_TYPE_DEPTH_MAX)
		return APUS_EENCODING;
	if (apus_wire_scalar_bytes(type))
		return copy_values(t, type, 1);
	return type->kind == APUS_KIND_STRING ? copy_string(t, type) : copy_object(t, type, depth);
}

/* The input is open. */
static int copy_payload(struct transcoder *t, const struct apus_type *type, bool xcdr2,
			uint8_t *out, size_t out_bytes)
{
	size_t body;
	int rc;

	if (!apus_wire_cdr_fits(&t->in, type))
		return APUS_EENCODING;
	if (out_bytes < APUS_WIRE_ENCAP_BYTES)
		return APUS_ELIMIT;
	t->out = (struct apus_wire_encoder){
		.base = out + APUS_WIRE_ENCAP_BYTES,
		.end = (out_bytes > INT_MAX ? INT_MAX : out_bytes) - APUS_WIRE_ENCAP_BYTES,
		.xcdr2 = xcdr2,
		.align_max = xcdr2 ? 4 : 8,
		.swap = t->in.swap,
	};
	rc = copy_value(t, type, 0);
	body = t->out.pos;
	if (rc == 0)
		rc = apus_wire_write_align(&t->out, 4);
	if (rc)
		return rc;
	out[0] = out[2] = 0;
	out[1] = (uint8_t)(apus_wire_encap_of(type, xcdr2) - t->in.big);
	out[3] = (uint8_t)(t->out.pos - body);
	return (int)(APUS_WIRE_ENCAP_BYTES + t->out.pos);
}

int apus_wire_transcode(const struct apus_type *type, const uint8_t *payload, size_t payload_bytes,
			enum apus_wire_transcode what, int representation, uint8_t *out,
			size_t out_bytes)
{
	struct transcoder t = {.what = what};

	if (apus_wire_cdr_open(&t.in, payload, payload_bytes))
		return APUS_EENCODING;
	return copy_payload(&t, type, representation == APUS_XCDR2, out, out_bytes);
}

int apus_wire_translate(const struct apus_type *type, const uint8_t *payload, size_t payload_bytes,
			enum apus_wire_dialect from, enum apus_wire_dialect to, uint8_t *out,
			size_t out_bytes)
{
	struct transcoder t = {.what = APUS_WIRE_SAMPLE, .from = from, .to = to};
	int bytes;

	if (apus_wire_cdr_open(&t.in, payload, payload_bytes))
		return APUS_EENCODING;
	bytes = copy_payload(&t, type, t.in.xcdr2, out, out_bytes);
	/* More than padding behind a final struct shows that the sender has another layout. */
	if (bytes > 0 && type->extensibility == APUS_FINAL && apus_wire_cdr_left(&t.in) >= 4)
		return APUS_EENCODING;
	return bytes;
}
