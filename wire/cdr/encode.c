/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Serialisation of samples in memory into CDR payloads.
 *
 * The sample is the caller's own memory and its pointers are trusted, but lengths are held against
 * the type's bounds, so nothing that a peer must refuse ever leaves. Padding is written as zeros:
 * no memory contents leak onto the wire.
 */
#include "wire/cdr/in_place.h"
#include "wire/cdr/program.h"
#include "wire/cdr/codec.h"
#include <limits.h>

/* The state of either pass of in_place.h. */
struct apus_wire_in_place {
	struct apus_sequence *const *sequences; /* NULL in the second pass */
	struct apus_wire_holes holes;
	uint32_t passed; /* holes behind the position */
	size_t end;      /* of the buffer; the encoder's own end is the next hole */
};

static int encode_value(struct apus_wire_encoder *e, const struct apus_type *type,
			const void *value, int depth);

static void copy_swapped(uint8_t *dst, const uint8_t *src, size_t bytes, size_t count)
{
	for (size_t i = 0; i < count; i++, src += bytes, dst += bytes)
		for (size_t b = 0; b < bytes; b++)
			dst[b] = src[bytes - 1 - b];
}

/* Bools become 0 or 1 whatever the memory holds; bits of a bitmask beyond its bound are refused. */
static int normalise(const struct apus_wire_encoder *e, const struct apus_type *type,
		     const uint8_t *src, size_t count)
{
	uint64_t value;

	if (type->kind == APUS_KIND_BOOL) {
		for (size_t i = 0; i < count; i++)
			e->base[e->pos + i] = src[i] != 0;
		return 0;
	}
	for (size_t i = 0; i < count && type->bit_bound < 64; i++) {
		switch (apus_wire_scalar_bytes(type)) {
		case 1: value = src[i]; break;
		case 2: value = ((const uint16_t *)src)[i]; break;
		case 4: value = ((const uint32_t *)src)[i]; break;
		default: value = ((const uint64_t *)src)[i]; break;
		}
		if (value >> type->bit_bound)
			return APUS_EENCODING;
	}
	return 0;
}

static int write_scalars(struct apus_wire_encoder *e, const struct apus_type *type, const void *src,
			 size_t count)
{
	size_t bytes = apus_wire_scalar_bytes(type);
	int rc;

	if (count == 0)
		return 0;
	rc = apus_wire_write_align(e, bytes);
	if (rc)
		return rc;
	if ((uint64_t)bytes * count > e->end - e->pos)
		return APUS_ELIMIT;
	if (e->swap && bytes > 1)
		copy_swapped(e->base + e->pos, src, bytes, count);
	else
		apus_wire_copy_short(e->base + e->pos, src, bytes * count);
	if (type->kind == APUS_KIND_BOOL || type->kind == APUS_KIND_BITMASK)
		rc = normalise(e, type, src, count);
	e->pos += bytes * count;
	return rc;
}

/* One scalar: as write_scalars(), without its loops and calls. */
static inline int write_scalar(struct apus_wire_encoder *e, const struct apus_type *type,
			       const void *src)
{
	const size_t bytes = type->size_bytes;
	uint8_t *dst;

	if (e->swap || type->kind == APUS_KIND_BOOL || type->kind == APUS_KIND_BITMASK)
		return write_scalars(e, type, src, 1);
	if (apus_wire_write_align(e, bytes) || bytes > e->end - e->pos)
		return APUS_ELIMIT;
	dst = e->base + e->pos;
	e->pos += bytes;
	switch (bytes) {
	case 1: memcpy(dst, src, 1); break;
	case 2: memcpy(dst, src, 2); break;
	case 4: memcpy(dst, src, 4); break;
	default: memcpy(dst, src, 8); break;
	}
	return 0;
}

static int write_string(struct apus_wire_encoder *e, const struct apus_type *type,
			const void *value)
{
	const char *chars = value;
	size_t length;
	int rc;

	if (type->bound) {
		length = strnlen(chars, (size_t)type->bound + 1);
		if (length > type->bound)
			return APUS_EENCODING;
	} else {
		memcpy(&chars, value, sizeof(chars));
		if (!chars)
			chars = "";
		length = strlen(chars);
	}
	if (length >= e->end - e->pos)
		return APUS_ELIMIT;
	rc = apus_wire_write_u32(e, (uint32_t)length + 1);
	if (rc)
		return rc;
	if (length + 1 > e->end - e->pos)
		return APUS_ELIMIT;
	apus_wire_copy_short(e->base + e->pos, chars, length + 1); /* with its NUL */
	e->pos += length + 1;
	return 0;
}

/* Structs whose memory is their CDR image go in one copy, unless there are too few to pay for
 * finding that out. */
static int write_elements(struct apus_wire_encoder *e, const struct apus_type *element,
			  const uint8_t *data, uint32_t count, int depth)
{
	int rc = 0;

	if (apus_wire_scalar_bytes(element))
		return write_scalars(e, element, data, count);
	if (element->kind == APUS_KIND_STRUCT && count >= 4 && !e->swap &&
	    element->extensibility == APUS_FINAL) {
		size_t align, plain = apus_wire_plain_bytes(
				      element, e->xcdr2 ? APUS_XCDR2 : APUS_XCDR1, &align);

		if (plain) {
			rc = apus_wire_write_align(e, align);
			if (rc || count > (e->end - e->pos) / plain)
				return APUS_ELIMIT;
			memcpy(e->base + e->pos, data, plain * count);
			e->pos += plain * count;
			return 0;
		}
	}
	for (uint32_t i = 0; i < count && !rc; i++)
		rc = encode_value(e, element, data + (size_t)i * element->size_bytes, depth + 1);
	return rc;
}

static bool is_hole(const struct apus_wire_encoder *e, const struct apus_sequence *sequence)
{
	const struct apus_wire_in_place *p = e->in_place;

	if (p->passed == p->holes.count)
		return false;
	for (uint32_t i = 0; p->sequences && i < p->holes.count; i++)
		if (p->sequences[i] == sequence)
			return true;
	return !p->sequences && sequence->data == e->base + p->holes.offset_bytes[p->passed];
}

static void stop_at_next_hole(struct apus_wire_encoder *e)
{
	const struct apus_wire_in_place *p = e->in_place;

	e->end = p->sequences || p->passed == p->holes.count ? p->end
							     : p->holes.offset_bytes[p->passed];
}

/* Steps over the elements of a sequence. */
static int pass_hole(struct apus_wire_encoder *e, const struct apus_type *element,
		     const struct apus_sequence *sequence)
{
	struct apus_wire_in_place *p = e->in_place;
	size_t align = 1;

	if (apus_wire_plain_bytes(element, e->xcdr2 ? APUS_XCDR2 : APUS_XCDR1, &align) !=
	    element->size_bytes)
		return APUS_ENOTSUP;
	if (apus_wire_write_align(e, align))
		return APUS_ELIMIT;
	for (uint32_t i = 0; p->sequences && i < p->holes.count; i++)
		if (p->sequences[i] == sequence) {
			p->sequences[i]->data = e->base + e->pos;
			p->holes.offset_bytes[p->passed] = (uint32_t)e->pos;
		}
	if (sequence->data != e->base + e->pos ||
	    !apus_wire_is_aligned(sequence->data, element->align_bytes))
		return APUS_ENOTSUP;
	p->passed++;
	stop_at_next_hole(e);
	if (sequence->length > (e->end - e->pos) / element->size_bytes)
		return APUS_ELIMIT;
	e->pos += (size_t)sequence->length * element->size_bytes;
	p->holes.end_bytes[p->passed - 1] = (uint32_t)e->pos;
	return 0;
}

/* An empty sequence needs no hole. It points at the start of the body, where no hole can be, so that
 * apus_wire_outgrows_holes() notices if it grows. */
static void point_empty(const struct apus_wire_encoder *e, const struct apus_sequence *sequence)
{
	const struct apus_wire_in_place *p = e->in_place;

	for (uint32_t i = 0; p->sequences && i < p->holes.count; i++)
		if (p->sequences[i] == sequence)
			p->sequences[i]->data = e->base;
}

/* ARRAY and SEQUENCE: [DHEADER] [length] elements. */
static int encode_collection(struct apus_wire_encoder *e, const struct apus_type *type,
			     const void *value, int depth)
{
	const bool dheader = e->xcdr2 && apus_wire_needs_dheader(type->element);
	const struct apus_sequence *sequence = value;
	const bool is_sequence = type->kind == APUS_KIND_SEQUENCE;
	uint32_t count = is_sequence ? sequence->length : type->bound;
	const void *data = is_sequence ? sequence->data : value;
	const bool in_place = e->in_place && is_sequence && count && is_hole(e, sequence);
	size_t start;
	int rc;

	if (is_sequence && ((type->bound && count > type->bound) || (count && !data && !in_place)))
		return APUS_EENCODING;
	if (e->in_place && is_sequence && count == 0)
		point_empty(e, sequence);
	if (dheader) {
		rc = apus_wire_write_u32(e, 0);
		if (rc)
			return rc;
	}
	start = e->pos;
	if (is_sequence) {
		rc = apus_wire_write_u32(e, count);
		if (rc)
			return rc;
	}
	if (apus_type_is_wstring(type))
		return count % 2 || in_place ? APUS_EENCODING
					     : write_scalars(e, &apus_type_uint16, data, count / 2);
	rc = in_place ? pass_hole(e, type->element, sequence)
		      : write_elements(e, type->element, data, count, depth);
	if (!rc && dheader)
		apus_wire_store_u32(e, start - 4, (uint32_t)(e->pos - start));
	return rc;
}

/* The value of a member that must be there. */
static int encode_present(struct apus_wire_encoder *e, const struct apus_member *m,
			  const uint8_t *object, int depth)
{
	const void *value = apus_wire_member_value(m, object);

	return value ? encode_value(e, m->type, value, depth + 1) : APUS_EENCODING;
}

/*
 * A struct of a key-only payload: its key members, or all if none is marked (XTypes 1.3
 * §7.2.2.4.4.3; a keyless outermost struct has none to write).
 * Interop: Cyclone 0.10.2 orders them by member id and writes neither DHEADER nor member headers,
 * even for appendable and mutable types.
 */
static int encode_key_struct(struct apus_wire_encoder *e, const struct apus_type *type,
			     const uint8_t *value, int depth)
{
	const bool all = depth > 0 && !apus_wire_has_keys(type);
	const struct apus_member *m;
	int64_t last = -1;
	int rc = 0;

	while (!rc && (m = apus_wire_next_by_id(type, all, &last)) != NULL)
		rc = encode_present(e, m, value, depth);
	return rc;
}

/* Writes a DHEADER to be completed by end_object(). `*start_out` is where the object begins. */
static int begin_object(struct apus_wire_encoder *e, size_t *start_out)
{
	int rc = apus_wire_write_u32(e, 0);

	*start_out = e->pos;
	return rc;
}

static void end_object(struct apus_wire_encoder *e, size_t start)
{
	apus_wire_store_u32(e, start - 4, (uint32_t)(e->pos - start));
}

static void store_u16(const struct apus_wire_encoder *e, size_t pos, uint32_t value)
{
	uint16_t v = (uint16_t)value;

	if (e->swap)
		v = __builtin_bswap16(v);
	memcpy(e->base + pos, &v, 2);
}

/* Turns the short header before the value at `start` into an extended one. Alignment within the
 * value refers to its own start, so it can be moved. */
static int extend_header(struct apus_wire_encoder *e, size_t start, uint32_t id,
			 bool must_understand)
{
	size_t bytes = e->pos - start;

	if (e->in_place && e->in_place->passed &&
	    e->in_place->holes.offset_bytes[e->in_place->passed - 1] >= start)
		return APUS_ENOTSUP;
	if (e->end - e->pos < 8)
		return APUS_ELIMIT;
	memmove(e->base + start + 8, e->base + start, bytes);
	store_u16(e, start - 4,
		  APUS_WIRE_PID_EXTENDED | (must_understand ? APUS_WIRE_PID_MUST_UNDERSTAND : 0));
	store_u16(e, start - 2, 8);
	apus_wire_store_u32(e, start, id);
	apus_wire_store_u32(e, start + 4, (uint32_t)bytes);
	e->pos += 8;
	return 0;
}

int apus_wire_begin_member(struct apus_wire_encoder *e, const struct apus_member *m,
			   struct apus_wire_open_member *open_out)
{
	int rc;

	*open_out = (struct apus_wire_open_member){.outer_origin = e->origin};
	if (e->xcdr2) {
		const uint32_t must_understand = m->must_understand || m->key;
		const unsigned int code = apus_wire_length_code(m->type);

		rc = apus_wire_write_u32(e, must_understand << 31 | code << 28 | m->id);
		return rc || code != 4 ? rc : begin_object(e, &open_out->start);
	}
	rc = begin_object(e, &open_out->start);
	e->origin = e->pos;
	return rc;
}

int apus_wire_end_member(struct apus_wire_encoder *e, const struct apus_member *m,
			 const struct apus_wire_open_member *open)
{
	const bool must_understand = m->must_understand || m->key;
	const size_t start = open->start;

	if (e->xcdr2) {
		if (start)
			end_object(e, start);
		return 0;
	}
	e->origin = open->outer_origin;
	if (m->id > APUS_WIRE_PID_MEMBER_MAX || e->pos - start > UINT16_MAX)
		return extend_header(e, start, m->id, must_understand);
	store_u16(e, start - 4, m->id | (must_understand ? APUS_WIRE_PID_MUST_UNDERSTAND : 0));
	store_u16(e, start - 2, (uint32_t)(e->pos - start));
	return 0;
}

int apus_wire_end_members(struct apus_wire_encoder *e)
{
	if (e->xcdr2)
		return 0;
	if (apus_wire_write_u32(e, 0))
		return APUS_ELIMIT;
	store_u16(e, e->pos - 4, APUS_WIRE_PID_LIST_END);
	return 0;
}

/* A member with its header; value NULL: absent, length 0. */
static int write_with_header(struct apus_wire_encoder *e, const struct apus_member *m,
			     const void *value, int depth)
{
	struct apus_wire_open_member open;
	int rc = apus_wire_begin_member(e, m, &open);

	if (!rc && value)
		rc = encode_value(e, m->type, value, depth + 1);
	return rc ? rc : apus_wire_end_member(e, m, &open);
}

static int encode_optional(struct apus_wire_encoder *e, const struct apus_member *m,
			   const uint8_t *object, int depth)
{
	const void *value = apus_wire_member_value(m, object);

	if (!e->xcdr2)
		return write_with_header(e, m, value, depth);
	if (e->pos == e->end)
		return APUS_ELIMIT;
	e->base[e->pos++] = value != NULL;
	return value ? encode_value(e, m->type, value, depth + 1) : 0;
}

/* Members with headers, in declaration order; XCDR1 closes the list. */
static int encode_mutable(struct apus_wire_encoder *e, const struct apus_type *type,
			  const uint8_t *object, int depth)
{
	int rc = 0;

	for (uint32_t i = 0; i < type->member_count && !rc; i++) {
		const struct apus_member *m = &type->members[i];
		const void *value = apus_wire_member_value(m, object);

		if (value)
			rc = write_with_header(e, m, value, depth);
		else if (!m->optional)
			rc = APUS_EENCODING;
	}
	return rc ? rc : apus_wire_end_members(e);
}

/* Fixed layout: the memory is the body. False where the position does not allow it. */
static bool write_plain(struct apus_wire_encoder *e, const struct apus_type *type,
			const void *value, int *rc)
{
	size_t align = type->align_bytes < e->align_max ? type->align_bytes : e->align_max;

	if (!apus_wire_says_plain(type, e->xcdr2) || e->swap ||
	    ((e->pos - e->origin) & (align - 1)))
		return false;
	*rc = APUS_ELIMIT;
	if (type->size_bytes > e->end - e->pos)
		return true;
	memcpy(e->base + e->pos, value, type->size_bytes);
	e->pos += type->size_bytes;
	*rc = 0;
	return true;
}

/* Scalars that follow each other, with the position in a register: a store of bytes might change *e
 * for all the compiler knows. Not inlined, or the recursion around it takes the registers. `*next` is
 * the first member, and then the one behind the run. */
static __attribute__((noinline)) int write_run(struct apus_wire_encoder *e,
					       const struct apus_type *type, const uint8_t *value,
					       uint32_t *next)
{
	const size_t origin = e->origin, align_max = e->align_max, end = e->end;
	uint8_t *const base = e->base;
	size_t pos = e->pos;
	uint32_t i;

	for (i = *next; i < type->member_count; i++) {
		const struct apus_member *m = &type->members[i];
		const uint8_t *src = value + m->offset_bytes;
		size_t bytes = m->type->size_bytes, gap;

		if (!apus_wire_is_copied(m))
			break;
		gap = -(pos - origin) & ((bytes < align_max ? bytes : align_max) - 1);
		if (gap + bytes > end - pos)
			return APUS_ELIMIT;
		for (; APUS_UNLIKELY(gap); gap--)
			base[pos++] = 0;
		if (APUS_LIKELY(bytes == 4))
			memcpy(base + pos, src, 4);
		else if (APUS_LIKELY(bytes == 8))
			memcpy(base + pos, src, 8);
		else if (bytes == 2)
			memcpy(base + pos, src, 2);
		else
			base[pos] = *src;
		pos += bytes;
	}
	e->pos = pos;
	*next = i;
	return 0;
}

int apus_wire_encode_member(struct apus_wire_encoder *e, const struct apus_member *m,
			    const uint8_t *object, int depth)
{
	return m->optional ? encode_optional(e, m, object, depth)
			   : encode_present(e, m, object, depth);
}

static int encode_members(struct apus_wire_encoder *e, const struct apus_type *type,
			  const uint8_t *value, int depth)
{
	int rc = 0;

	for (uint32_t i = 0; i < type->member_count && !rc; i++) {
		const struct apus_member *m = &type->members[i];

		if (apus_wire_is_copied(m) && !e->swap) {
			rc = write_run(e, type, value, &i);
			i--;
		} else {
			rc = apus_wire_encode_member(e, m, value, depth);
		}
	}
	return rc;
}

static int encode_struct(struct apus_wire_encoder *e, const struct apus_type *type,
			 const uint8_t *value, int depth)
{
	const bool dheader = e->xcdr2 && type->extensibility != APUS_FINAL;
	size_t start = 0;
	int rc = 0;

	if (write_plain(e, type, value, &rc))
		return rc;
	if (dheader)
		rc = begin_object(e, &start);
	if (!rc)
		rc = type->extensibility == APUS_MUTABLE ? encode_mutable(e, type, value, depth)
							 : encode_members(e, type, value, depth);
	if (!rc && dheader)
		end_object(e, start);
	return rc;
}

static int encode_mutable_union(struct apus_wire_encoder *e, const struct apus_type *type,
				const struct apus_member *selected, const uint8_t *object,
				int depth)
{
	const struct apus_member head = apus_wire_discriminator(type);
	const void *value = selected ? apus_wire_member_value(selected, object) : NULL;
	int rc = write_with_header(e, &head, object, depth);

	if (!rc && selected)
		rc = value ? write_with_header(e, selected, value, depth) : APUS_EENCODING;
	return rc ? rc : apus_wire_end_members(e);
}

static int encode_union(struct apus_wire_encoder *e, const struct apus_type *type,
			const uint8_t *value, int depth)
{
	const bool dheader = e->xcdr2 && type->extensibility != APUS_FINAL;
	const struct apus_member *selected;
	size_t start = 0;
	int rc = 0;

	if (dheader)
		rc = begin_object(e, &start);
	selected = apus_wire_select(type, apus_wire_load_integer(type->element, value));
	if (!rc && type->extensibility == APUS_MUTABLE) {
		rc = encode_mutable_union(e, type, selected, value, depth);
	} else if (!rc) {
		rc = write_scalars(e, type->element, value, 1);
		if (!rc && selected)
			rc = encode_present(e, selected, value, depth);
	}
	if (!rc && dheader)
		end_object(e, start);
	return rc;
}

static int encode_value(struct apus_wire_encoder *e, const struct apus_type *type,
			const void *value, int depth)
{
	if (depth > APUS_WIRE_TYPE_DEPTH_MAX)
		return APUS_EENCODING;
	switch (type->kind) {
	case APUS_KIND_STRING: return write_string(e, type, value);
	case APUS_KIND_ARRAY:
	case APUS_KIND_SEQUENCE: return encode_collection(e, type, value, depth);
	case APUS_KIND_STRUCT:
		return e->key_only ? encode_key_struct(e, type, value, depth)
				   : encode_struct(e, type, value, depth);
	case APUS_KIND_UNION: return encode_union(e, type, value, depth);
	default: return write_scalar(e, type, value);
	}
}

static inline void write_encapsulation(uint8_t *out, const struct apus_type *type, bool xcdr2,
				       bool big_endian, unsigned int padding)
{
	unsigned int id = apus_wire_encap_of(type, xcdr2);
	const uint8_t header[4] = {0, (uint8_t)(big_endian ? id - 1 : id), 0, (uint8_t)padding};

	memcpy(out, header, sizeof(header));
}

/* A payload by the descriptor alone. */
int apus_wire_cdr_encode(const struct apus_type *type, const void *sample, int representation,
			 bool key_only, bool big_endian, void *out, size_t out_bytes)
{
	struct apus_wire_encoder e = {
		.base = (uint8_t *)out + APUS_WIRE_ENCAP_BYTES,
		.xcdr2 = representation == APUS_XCDR2,
		.align_max = representation == APUS_XCDR2 ? 4 : 8,
		.swap = big_endian != (__BYTE_ORDER__ == __ORDER_BIG_ENDIAN__),
		.key_only = key_only,
	};
	size_t body;
	int rc;

	if (!type || !sample || !out || type->kind != APUS_KIND_STRUCT ||
	    (representation != APUS_XCDR1 && representation != APUS_XCDR2))
		return APUS_EINVAL;
	if (out_bytes < APUS_WIRE_ENCAP_BYTES)
		return APUS_ELIMIT;
	/* The result is an int and DHEADERs are 32 bits: larger payloads do not exist. */
	e.end = (out_bytes > INT_MAX ? INT_MAX : out_bytes) - APUS_WIRE_ENCAP_BYTES;
	rc = encode_value(&e, type, sample, 0);
	if (rc)
		return rc;
	body = e.pos;
	rc = apus_wire_write_align(&e, 4);
	if (rc)
		return rc;
	write_encapsulation(out, type, e.xcdr2, big_endian, (unsigned int)(e.pos - body));
	return (int)(APUS_WIRE_ENCAP_BYTES + e.pos);
}

static int encode_in_place(const struct apus_type *type, const void *sample, bool xcdr2,
			   uint8_t *out, struct apus_wire_in_place *p)
{
	struct apus_wire_encoder e = {.base = out + APUS_WIRE_ENCAP_BYTES,
				      .xcdr2 = xcdr2,
				      .align_max = xcdr2 ? 4 : 8,
				      .in_place = p};
	size_t body;
	int rc;

	stop_at_next_hole(&e);
	rc = encode_value(&e, type, sample, 0);
	body = e.pos;
	if (rc == 0)
		rc = apus_wire_write_align(&e, 4);
	write_encapsulation(out, type, xcdr2, false, (unsigned int)(e.pos - body));
	return rc ? rc : (int)(APUS_WIRE_ENCAP_BYTES + e.pos);
}

int apus_wire_encode_holes(const struct apus_type *type, const void *sample, int representation,
			   struct apus_sequence *const *sequences, uint32_t count, void *out,
			   size_t out_bytes, struct apus_wire_holes *holes_out)
{
	struct apus_wire_in_place p = {.sequences = sequences,
				       .holes.count = count,
				       .end = out_bytes - APUS_WIRE_ENCAP_BYTES};
	const int rc = encode_in_place(type, sample, representation == APUS_XCDR2, out, &p);
	uint32_t found = p.passed;

	for (uint32_t i = 0; i < count; i++)
		found += sequences[i]->length == 0 &&
			 sequences[i]->data == (uint8_t *)out + APUS_WIRE_ENCAP_BYTES;
	*holes_out = p.holes;
	holes_out->count = p.passed;
	return rc < 0 ? rc : found == count ? 0 : APUS_EINVAL;
}

int apus_wire_encode_around(const struct apus_type *type, const void *sample, int representation,
			    void *out, size_t out_bytes, struct apus_wire_holes holes)
{
	struct apus_wire_in_place p = {.holes = holes, .end = out_bytes - APUS_WIRE_ENCAP_BYTES};

	return encode_in_place(type, sample, representation == APUS_XCDR2, out, &p);
}

int apus_wire_cdr_encode_key(const struct apus_type *type, const void *sample, uint8_t *out,
			     size_t out_bytes)
{
	struct apus_wire_encoder e = {
		.base = out,
		.end = out_bytes > INT_MAX ? INT_MAX : out_bytes,
		.xcdr2 = true,
		.align_max = 4,
		.swap = __BYTE_ORDER__ != __ORDER_BIG_ENDIAN__,
		.key_only = true,
	};
	int rc = encode_value(&e, type, sample, 0);

	return rc ? rc : (int)e.pos;
}

static APUS_NOINLINE int walk(const struct apus_type *type, const void *sample, int representation,
			      bool key_only, void *out, size_t out_bytes)
{
	return apus_wire_cdr_encode(type, sample, representation, key_only, false, out, out_bytes);
}

/* A fixed layout without padding behind it. Such types are final. */
static inline int copy_whole(size_t bytes, const void *sample, unsigned int encapsulation,
			     uint8_t *out)
{
	apus_wire_store_u32le(out, encapsulation << 8);
	apus_wire_copy_short(out + APUS_WIRE_ENCAP_BYTES, sample, bytes);
	return (int)(APUS_WIRE_ENCAP_BYTES + bytes);
}

/* A whole sample by the fastest means that the type has. */
static APUS_ALWAYS_INLINE int encode_whole(const struct apus_type *type, const void *sample,
					   bool xcdr2, uint8_t *out, size_t out_bytes)
{
	const struct apus_op *ops = xcdr2 ? type->ops_xcdr2 : type->ops_xcdr1;
	const struct apus_codec *codec;

	if (apus_wire_says_plain(type, xcdr2) && type->size_bytes % 4 == 0 &&
	    out_bytes >= APUS_WIRE_ENCAP_BYTES + (size_t)type->size_bytes)
		return copy_whole(type->size_bytes, sample,
				  xcdr2 ? APUS_WIRE_CDR2_LE : APUS_WIRE_CDR_LE, out);
	if (ops && APUS_LIKELY(out_bytes >= APUS_WIRE_ENCAP_BYTES)) {
		out_bytes = out_bytes > INT_MAX ? INT_MAX : out_bytes;
		codec = apus_wire_codec(type, ops);
		if (APUS_LIKELY(codec))
			return codec->encode(sample, out, out_bytes);
		if (apus_wire_is_program(ops))
			return apus_wire_program_encode(ops, sample,
							(uint8_t)apus_wire_encap_of(type, xcdr2),
							out, (uint32_t)out_bytes);
	}
	return walk(type, sample, xcdr2 ? APUS_XCDR2 : APUS_XCDR1, false, out, out_bytes);
}

int apus_type_encode(const struct apus_type *type, const void *sample, int representation,
		     bool key_only, void *out, size_t out_bytes)
{
	if (APUS_LIKELY(type) && APUS_LIKELY(sample) && APUS_LIKELY(out) &&
	    APUS_LIKELY(!key_only)) {
		if (representation == APUS_XCDR1)
			return encode_whole(type, sample, false, out, out_bytes);
		if (representation == APUS_XCDR2)
			return encode_whole(type, sample, true, out, out_bytes);
	}
	return walk(type, sample, representation, key_only, out, out_bytes);
}

/* ---- for generated code; see <apus/codec.h> ---- */

ptrdiff_t apus_codec_put_strings(uint8_t *body, size_t at, size_t end, const uint8_t *first,
				 size_t count, size_t bound)
{
	APUS_CODEC_CHECK(at + 4 <= end, APUS_ELIMIT);
	apus_codec_store(body + at, 0, 4);
	for (; count > 0 && (ptrdiff_t)at >= 0; count--, first += sizeof(char *))
		at = (size_t)apus_codec_put_string(body, apus_codec_align(at, 4), end,
						   bound ? first : apus_codec_text(first), bound);
	return (ptrdiff_t)at;
}
