/* SPDX-License-Identifier: Apache-2.0 */
/*
 * See amend.h. The walk follows the complete TypeObjects and the descriptor side by side. A *leaf* is the
 * descriptor of a member without its arrays and sequences. An object that changes is written anew as
 * XTypes 1.3 annex B has it, without annotations; the others keep their bytes.
 */
#include "toolkit/idl/amend.h"

#include "toolkit/idl/names.h"
#include "toolkit/idl/source/outline.h"
#include "wire/xtypes/typeobject.h"

#include <idl/version.h>
#include <stdlib.h>

#define SMALL_BYTES 128 /* room for a TypeInformation, or for an alias */
#define ID_BYTES    (1 + APUS_WIRE_TYPE_HASH_BYTES)

enum form { MINIMAL, COMPLETE, FORMS };

/* Codes of TypeIdentifiers. The next code is the large form, with bounds of 32 bits. */
enum { TI_STRING8 = 0x70, TI_STRING16 = 0x72, TI_SEQUENCE = 0x80, TI_ARRAY = 0x90 };

struct object {
	struct apus_wire_type_hash hash;
	const uint8_t *bytes;
	size_t byte_count;
};

/* A named type of the mapping. */
struct part {
	struct apus_wire_type_hash source; /* its complete hash from the front end */
	struct apus_wire_type_object parsed;
	struct object forms[FORMS];
	bool is_used;
};

struct mapping {
	struct part *parts; /* sorted by `source` */
	uint32_t count;
	struct object int8; /* the complete object of that alias, once it is used */
	bool failed;
};

struct writer {
	struct apus_wire_sink sink;
	uint8_t *start;
	enum form form;
};

static const uint8_t equivalences[FORMS] = {APUS_WIRE_EK_MINIMAL, APUS_WIRE_EK_COMPLETE};

/* True if the front end's object of this form is wrong for the type. */
static bool is_wrong(const struct apus_type *type, enum form form)
{
	bool wrong = apus_type_is_wstring(type) || apus_type_is_wchar(type) ||
		     (IDL_VERSION_MAJOR < 11 && form == COMPLETE && type->kind == APUS_KIND_INT8);

	for (uint32_t i = 0; i < type->member_count && !wrong; i++)
		wrong = is_wrong(type->members[i].type, form);
	return wrong || (type->element && is_wrong(type->element, form));
}

static const struct apus_type *leaf_of(const struct apus_type *type)
{
	while (type->element && type->kind != APUS_KIND_UNION && !apus_type_is_wstring(type))
		type = type->element;
	return type;
}

/* ---- reading ---- */

/* Both struct object and struct part begin with their hash. */
static int compare_hashes(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct apus_wire_type_hash));
}

static struct part *find_part(const struct mapping *m, const void *hash)
{
	return bsearch(hash, m->parts, m->count, sizeof(*m->parts), compare_hashes);
}

/* Returns the next sequence of objects, sorted. */
static struct object *read_objects(struct apus_wire_value *value, uint32_t *count_out)
{
	struct apus_wire_type_pairs pairs;
	struct object *objects, *o;

	if (!apus_wire_type_pairs_open(value, &pairs))
		pairs.left = 0;
	o = objects = idl_zalloc(((size_t)pairs.left + 1) * sizeof(*objects));
	while (apus_wire_type_pairs_next(&pairs, &o->hash, &o->bytes, &o->byte_count))
		o++;
	*count_out = (uint32_t)(o - objects);
	qsort(objects, *count_out, sizeof(*objects), compare_hashes);
	return objects;
}

static bool parse(const struct object *o, struct apus_wire_type_object *parsed_out)
{
	struct apus_wire_type_arena arena = {.bytes = apus_wire_type_object_arena(o->byte_count)};

	arena.base = idl_zalloc(arena.bytes);
	return apus_wire_type_object_parse(o->bytes, o->byte_count, &arena, parsed_out) ==
	       APUS_WIRE_ACCEPT;
}

static void read_mapping(struct mapping *m, const struct apus_type *type)
{
	struct apus_wire_value value =
		apus_wire_value_make(type->type_mapping, type->type_mapping_bytes, true);
	uint32_t minimal_count;
	const struct object *minimal = read_objects(&value, &minimal_count);
	const struct object *complete = read_objects(&value, &m->count);
	struct apus_wire_value links;

	m->parts = idl_zalloc(m->count * sizeof(*m->parts));
	for (uint32_t i = 0; i < m->count; i++) {
		m->parts[i].source = complete[i].hash;
		m->parts[i].forms[COMPLETE] = complete[i];
		m->failed |= !parse(&complete[i], &m->parts[i].parsed);
	}
	apus_wire_value_enter(&value, &links);
	apus_wire_value_u32(&links);
	for (const uint8_t *link; (link = apus_wire_value_bytes(&links, (size_t)2 * ID_BYTES));) {
		const struct object *o = bsearch(link + ID_BYTES, minimal, minimal_count,
						 sizeof(*minimal), compare_hashes);
		struct part *part = find_part(m, link);

		if (part && o)
			part->forms[MINIMAL] = *o;
	}
}

/* ---- writing XCDR2 ---- */

static struct writer writer_of(size_t bytes, enum form form)
{
	uint8_t *start = idl_zalloc(bytes);

	return (struct writer){apus_wire_sink_make(start, bytes), start, form};
}

static size_t bytes_of(const struct writer *w)
{
	return (size_t)(w->sink.at - w->start);
}

static void put(struct writer *w, size_t bytes, uint32_t value)
{
	uint8_t little[4];

	apus_wire_store_u32le(little, value);
	apus_wire_sink_zeros(&w->sink, -bytes_of(w) & (bytes - 1));
	apus_wire_sink_bytes(&w->sink, little, bytes);
}

/* Begins a part with a DHEADER. Returns the argument of end(). */
static size_t begin(struct writer *w)
{
	put(w, 4, 0);
	return bytes_of(w);
}

static void end(struct writer *w, size_t start)
{
	if (!w->sink.failed)
		apus_wire_store_u32le(w->start + start - 4, (uint32_t)(bytes_of(w) - start));
}

static void put_no_annotations(struct writer *w)
{
	apus_wire_sink_zeros(&w->sink, w->form == COMPLETE ? 2 : 0);
}

static void put_name(struct writer *w, const char *name)
{
	put(w, 4, (uint32_t)strlen(name) + 1);
	apus_wire_sink_bytes(&w->sink, name, strlen(name) + 1);
}

/* ---- objects ---- */

static const struct part *amend(struct mapping *m, const struct apus_wire_type_hash *hash,
				const struct apus_type *leaf);

static void put_object(struct mapping *m, struct writer *w, const struct apus_wire_type_object *o,
		       const struct apus_type *leaf);

static bool is_stand_in(const struct mapping *m, const struct apus_wire_type_ref *ref,
			const char *name)
{
	const struct part *part = ref ? find_part(m, &ref->hash) : NULL;

	return part && part->parsed.kind == APUS_TK_ALIAS && strcmp(part->parsed.name, name) == 0;
}

static bool is_wstring(const struct mapping *m, const struct apus_wire_type_ref *ref)
{
	return ref->kind == APUS_TK_STRING16 || is_stand_in(m, ref->element, IDL_WSTRING_UNIT);
}

/* The mapping may have been corrected before. */
static bool is_int8(const struct mapping *m, const struct apus_wire_type_ref *ref,
		    const struct apus_type *leaf)
{
	return leaf->kind == APUS_KIND_INT8 &&
	       (ref->kind == APUS_TK_CHAR8 || is_stand_in(m, ref, APUS_WIRE_INT8_ALIAS));
}

static bool ends_in_hash(const struct mapping *m, const struct apus_wire_type_ref *ref,
			 const struct apus_type *leaf, enum form form)
{
	while (ref->element && !is_wstring(m, ref))
		ref = ref->element;
	if (is_int8(m, ref, leaf))
		return form == COMPLETE;
	return ref->hash.kind && !is_stand_in(m, ref, IDL_WCHAR_UNIT);
}

static struct object object_of(const struct writer *w)
{
	struct object o = {.bytes = w->start, .byte_count = bytes_of(w)};

	apus_wire_type_hash_of(equivalences[w->form], o.bytes, o.byte_count, &o.hash);
	return o;
}

static void put_int8(struct mapping *m, struct writer *w)
{
	static const struct apus_wire_type_ref character = {.kind = APUS_TK_CHAR8};
	static const struct apus_wire_type_object alias = {
		.kind = APUS_TK_ALIAS, .name = APUS_WIRE_INT8_ALIAS, .inner = &character};

	if (w->form == MINIMAL) {
		put(w, 1, APUS_TK_CHAR8);
		return;
	}
	if (!m->int8.bytes) {
		struct writer own = writer_of(SMALL_BYTES, COMPLETE);

		put_object(m, &own, &alias, &apus_type_char);
		m->int8 = object_of(&own);
	}
	apus_wire_sink_bytes(&w->sink, &m->int8.hash, ID_BYTES);
}

static void put_ref(struct mapping *m, struct writer *w, const struct apus_wire_type_ref *ref,
		    const struct apus_type *leaf)
{
	bool is_large = ref->bound > UINT8_MAX;

	for (uint32_t i = 0; i < ref->dim_count; i++)
		is_large |= ref->dims[i] > UINT8_MAX;
	if (is_stand_in(m, ref, IDL_WCHAR_UNIT)) {
		put(w, 1, APUS_TK_CHAR16);
	} else if (is_int8(m, ref, leaf)) {
		put_int8(m, w);
	} else if (ref->hash.kind) {
		const struct part *part = amend(m, &ref->hash, leaf);

		if (part)
			apus_wire_sink_bytes(&w->sink, &part->forms[w->form].hash, ID_BYTES);
	} else if (ref->kind == APUS_TK_STRING8 || is_wstring(m, ref)) {
		put(w, 1, (ref->kind == APUS_TK_STRING8 ? TI_STRING8 : TI_STRING16) + is_large);
		put(w, is_large ? 4 : 1, ref->bound);
	} else if (ref->element) {
		put(w, 1, (ref->dim_count ? TI_ARRAY : TI_SEQUENCE) + is_large);
		put(w, 1,
		    ends_in_hash(m, ref, leaf, w->form) ? equivalences[w->form]
							: APUS_WIRE_EK_BOTH);
		put(w, 2, ref->element_flags);
		put(w, ref->dim_count || is_large ? 4 : 1,
		    ref->dim_count ? ref->dim_count : ref->bound);
		for (uint32_t i = 0; i < ref->dim_count; i++)
			put(w, is_large ? 4 : 1, ref->dims[i]);
		put_ref(m, w, ref->element, leaf);
	} else {
		put(w, 1, ref->kind);
	}
}

/* The leaf of a member. The descriptor of a struct has the members of its bases too. */
static const struct apus_type *member_leaf(const struct apus_type *type, uint32_t idx, uint32_t id)
{
	for (uint32_t i = 0; i < type->member_count; i++)
		if (type->kind == APUS_KIND_UNION ? i == idx : type->members[i].id == id)
			return leaf_of(type->members[i].type);
	return type;
}

static void put_members(struct mapping *m, struct writer *w, const struct apus_wire_type_object *o,
			const struct apus_type *type)
{
	const size_t all = begin(w);

	put(w, 4, o->member_count);
	for (uint32_t i = 0; i < o->member_count; i++) {
		const struct apus_wire_type_member *member = &o->members[i];
		const size_t one = begin(w);

		put(w, 4, member->id);
		put(w, 2, member->flags);
		put_ref(m, w, member->type, member_leaf(type, i, member->id));
		if (o->kind == APUS_TK_UNION)
			put(w, 4, member->label_count);
		for (uint32_t j = 0; j < member->label_count; j++)
			put(w, 4, (uint32_t)member->labels[j]);
		if (w->form == COMPLETE)
			put_name(w, member->name);
		else
			apus_wire_sink_bytes(&w->sink, member->name_hash,
					     sizeof(member->name_hash));
		put_no_annotations(w);
		end(w, one);
	}
	end(w, all);
}

/* A struct, a union or an alias. */
static void put_object(struct mapping *m, struct writer *w, const struct apus_wire_type_object *o,
		       const struct apus_type *leaf)
{
	const size_t whole = begin(w);
	size_t part;

	put(w, 1, equivalences[w->form]);
	put(w, 1, o->kind);
	put(w, 2, o->flags);
	part = begin(w);
	if (o->kind == APUS_TK_STRUCTURE)
		put_ref(m, w, o->inner ? o->inner : &(struct apus_wire_type_ref){0}, leaf);
	put_no_annotations(w);
	if (w->form == COMPLETE)
		put_name(w, o->name);
	end(w, part);
	if (o->kind != APUS_TK_STRUCTURE) {
		part = begin(w);
		put(w, 2, o->inner_flags);
		put_ref(m, w, o->inner, o->kind == APUS_TK_UNION ? leaf->element : leaf);
		put_no_annotations(w);
		end(w, part);
	}
	if (o->kind != APUS_TK_ALIAS)
		put_members(m, w, o, leaf);
	end(w, whole);
}

/* Marks a part and those that it uses, and corrects their objects. NULL after a failure. */
static const struct part *amend(struct mapping *m, const struct apus_wire_type_hash *hash,
				const struct apus_type *leaf)
{
	struct part *part = find_part(m, hash);

	m->failed |= !part || !part->forms[MINIMAL].bytes;
	if (m->failed || part->is_used)
		return m->failed ? NULL : part;
	part->is_used = true;
	for (enum form form = MINIMAL; form < FORMS && part->parsed.kind != APUS_TK_ENUM &&
				       part->parsed.kind != APUS_TK_BITMASK;
	     form++) {
		struct writer w = writer_of(2 * part->forms[COMPLETE].byte_count, form);

		put_object(m, &w, &part->parsed, leaf);
		m->failed |= w.sink.failed;
		if (is_wrong(leaf, form))
			part->forms[form] = object_of(&w);
	}
	return part;
}

/* ---- the result ---- */

/* Types that differ in their names alone share a minimal object. */
static void put_pairs(const struct mapping *m, struct writer *w, enum form form)
{
	struct object *objects = idl_zalloc((m->count + 1) * sizeof(*objects));
	const size_t start = begin(w);
	uint32_t count = 0, distinct = 0;

	for (uint32_t i = 0; i < m->count; i++)
		if (m->parts[i].is_used)
			objects[count++] = m->parts[i].forms[form];
	if (form == COMPLETE && m->int8.bytes)
		objects[count++] = m->int8;
	qsort(objects, count, sizeof(*objects), compare_hashes);
	for (uint32_t i = 0; i < count; i++)
		if (i == 0 || compare_hashes(&objects[distinct - 1], &objects[i]) != 0)
			objects[distinct++] = objects[i];
	put(w, 4, distinct);
	for (uint32_t i = 0; i < distinct; i++) {
		apus_wire_sink_bytes(&w->sink, &objects[i].hash, ID_BYTES);
		apus_wire_sink_zeros(&w->sink, -bytes_of(w) & 3);
		apus_wire_sink_bytes(&w->sink, objects[i].bytes, objects[i].byte_count);
	}
	end(w, start);
}

static void put_links(const struct mapping *m, struct writer *w)
{
	const size_t start = begin(w);
	uint32_t count = 0;

	for (uint32_t i = 0; i < m->count; i++)
		count += m->parts[i].is_used;
	put(w, 4, count);
	for (const struct part *p = m->parts; p < m->parts + m->count; p++)
		for (int form = COMPLETE; p->is_used && form >= MINIMAL; form--)
			apus_wire_sink_bytes(&w->sink, &p->forms[form].hash, ID_BYTES);
	end(w, start);
}

bool idl_amend_identity(struct apus_type *type)
{
	struct apus_wire_value value =
		apus_wire_value_make(type->type_information, type->type_information_bytes, true);
	struct apus_wire_type_information hashes;
	const struct part *root;
	struct mapping m = {0};
	uint8_t *information;
	struct writer w;

	if (!is_wrong(type, COMPLETE))
		return true;
	apus_wire_type_information_read(&value, &hashes);
	read_mapping(&m, type);
	root = amend(&m, &hashes.complete, type);
	w = writer_of(2 * (size_t)type->type_mapping_bytes, COMPLETE);
	put_pairs(&m, &w, MINIMAL);
	put_pairs(&m, &w, COMPLETE);
	put_links(&m, &w);
	type->type_information = type->type_mapping = NULL;
	type->type_information_bytes = type->type_mapping_bytes = 0;
	if (!root || m.failed || w.sink.failed)
		return false;
	hashes = (struct apus_wire_type_information){root->forms[MINIMAL].hash,
						     root->forms[COMPLETE].hash,
						     (uint32_t)root->forms[MINIMAL].byte_count,
						     (uint32_t)root->forms[COMPLETE].byte_count};
	type->type_information = information = idl_zalloc(SMALL_BYTES);
	type->type_information_bytes =
		(uint32_t)apus_wire_type_information_write(&hashes, information, SMALL_BYTES);
	type->type_mapping = w.start;
	type->type_mapping_bytes = (uint32_t)bytes_of(&w);
	return true;
}
