/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The transcoder; see transcode.h. It walks the descriptor with a cursor on the input and an encoder
 * on the output. Values are copied as they are; only alignment and headers are made anew.
 */
#include "wire/cdr/transcode.h"

#include "wire/cdr/coder.h"

#include <limits.h>

struct transcoder {
	struct apus_wire_cdr in;
	struct apus_wire_encoder out;
	enum apus_wire_transcode what;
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

static int copy_collection(struct transcoder *t, const struct apus_type *type, int depth)
{
	const size_t scalar = apus_wire_scalar_bytes(type->element);
	uint32_t count = type->bound;
	int rc = 0;

	if (type->kind == APUS_KIND_SEQUENCE) {
		if (!apus_wire_cdr_length(&t->in, type, &count))
			return APUS_EENCODING;
		rc = apus_wire_write_u32(&t->out, count);
	}
	if (scalar && rc == 0)
		return copy_scalars(t, scalar, count);
	for (uint32_t i = 0; i < count && rc == 0; i++)
		rc = copy_value(t, type->element, depth + 1);
	return rc;
}

static int copy_union(struct transcoder *t, const struct apus_type *type, int depth)
{
	struct apus_wire_cdr ahead = t->in;
	const struct apus_member *selected;
	int64_t discriminator;
	int rc;

	if (!apus_wire_cdr_discriminator(&ahead, type, &discriminator))
		return APUS_EENCODING;
	selected = apus_wire_select(type, discriminator);
	rc = copy_scalars(t, type->element->size_bytes, 1);
	return rc || !selected ? rc : copy_value(t, selected->type, depth + 1);
}

/* ---- members ---- */

static int copy_with_header(struct transcoder *t, const struct apus_member *m, bool present,
			    int depth)
{
	struct apus_wire_open_member open;
	int rc = apus_wire_begin_member(&t->out, m, &open);

	if (rc == 0 && present)
		rc = copy_value(t, m->type, depth + 1);
	/* An extended header moves the value by 8 bytes, which changes no alignment. */
	if (t->what == APUS_WIRE_TO_FAST_CDR)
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
	if (t->what == APUS_WIRE_FROM_FAST_CDR)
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
	    (header.id != m->id && t->what != APUS_WIRE_FROM_FAST_CDR))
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

static bool has_inner_headers(const struct apus_type *type, bool is_nested)
{
	const bool is_listed =
		type->kind == APUS_KIND_STRUCT && type->extensibility == APUS_MUTABLE;

	if (is_listed && is_nested)
		return true;
	for (uint32_t i = 0; i < type->member_count; i++)
		if ((type->members[i].optional && !is_listed) ||
		    has_inner_headers(type->members[i].type, true))
			return true;
	return type->element && has_inner_headers(type->element, true);
}

bool apus_wire_fast_cdr_differs(const struct apus_type *type)
{
	return has_inner_headers(type, false);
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
		return copy_union(t, type, depth);
	if (type->kind != APUS_KIND_STRUCT)
		return copy_collection(t, type, depth);
	if (t->what == APUS_WIRE_KEYS_BY_ID)
		return copy_keys_by_id(t, type, depth);
	if (t->what == APUS_WIRE_KEYS_XTYPES)
		return copy_keys_declared(t, type, depth);
	return type->extensibility == APUS_MUTABLE ? copy_mutable(t, type, depth)
						   : copy_members(t, type, depth);
}

/* A struct, union or collection, with the DHEADER that XCDR2 may give it on either side. */
static int copy_object(struct transcoder *t, const struct apus_type *type, int depth)
{
	const bool is_struct = type->kind == APUS_KIND_STRUCT;
	const bool delimited = is_struct || type->kind == APUS_KIND_UNION
				       ? type->extensibility != APUS_FINAL
				       : apus_wire_needs_dheader(type->element);
	const bool is_keys = t->what == APUS_WIRE_KEYS_BY_ID || t->what == APUS_WIRE_KEYS_XTYPES;
	const bool header_in = delimited && t->in.xcdr2 && !(is_struct && is_keys);
	const bool header_out =
		delimited && t->out.xcdr2 && (!is_struct || t->what != APUS_WIRE_KEYS_BY_ID);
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
		return copy_scalars(t, type->size_bytes, 1);
	return type->kind == APUS_KIND_STRING ? copy_string(t, type) : copy_object(t, type, depth);
}

int apus_wire_transcode(const struct apus_type *type, const uint8_t *payload, size_t payload_bytes,
			enum apus_wire_transcode what, int representation, uint8_t *out,
			size_t out_bytes)
{
	struct transcoder t = {.what = what};
	size_t body;
	int rc;

	if (apus_wire_cdr_open(&t.in, payload, payload_bytes) || !apus_wire_cdr_fits(&t.in, type))
		return APUS_EENCODING;
	if (out_bytes < APUS_WIRE_ENCAP_BYTES)
		return APUS_ELIMIT;
	t.out = (struct apus_wire_encoder){
		.base = out + APUS_WIRE_ENCAP_BYTES,
		.end = (out_bytes > INT_MAX ? INT_MAX : out_bytes) - APUS_WIRE_ENCAP_BYTES,
		.xcdr2 = representation == APUS_XCDR2,
		.align_max = representation == APUS_XCDR2 ? 4 : 8,
		.swap = t.in.swap,
	};
	rc = copy_value(&t, type, 0);
	body = t.out.pos;
	if (rc == 0)
		rc = apus_wire_write_align(&t.out, 4);
	if (rc)
		return rc;
	out[0] = out[2] = 0;
	out[1] = (uint8_t)(apus_wire_encap_of(type, t.out.xcdr2) - t.in.big);
	out[3] = (uint8_t)(t.out.pos - body);
	return (int)(APUS_WIRE_ENCAP_BYTES + t.out.pos);
}
