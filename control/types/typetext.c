/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A type as IDL text, for people and as the schema of a recording. The text compiles to a type of the same layout,
 * though not of the same hash: typedefs are gone, and names that IDL forbids are changed (idl_names.h).
 *
 * Named types are printed before what uses them, each once, in its module; a module is left only for another.
 */
#include <apus/raw.h>
#include <apus/type.h>

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/types/idl_names.h"

struct declaration {
	const struct apus_type *type;
	const char *name, *scope; /* as printed, but without escapes */
	const char **labels;      /* likewise */
};

struct printer {
	char *out;
	size_t bytes, used; /* used: as if there were room for all */
	struct apus_ctl_idl_names names;
	struct declaration *done;
	uint32_t done_count, done_room;
	const char *modules; /* those open, as in the name they are from: with their colons */
	size_t modules_bytes;
	int depth; /* their number */
};

__attribute__((format(printf, 2, 3))) static void put(struct printer *p, const char *format, ...)
{
	size_t left = p->used < p->bytes ? p->bytes - p->used : 0;
	va_list args;
	int n;

	va_start(args, format);
	n = vsnprintf(left ? p->out + p->used : NULL, left, format, args);
	va_end(args);
	if (n > 0)
		p->used += (size_t)n;
}

/* ---- names -------------------------------------------------------------------------------------- */

static bool is_declared(const struct apus_type *type)
{
	return type->kind == APUS_KIND_STRUCT || type->kind == APUS_KIND_UNION ||
	       type->kind == APUS_KIND_ENUM || type->kind == APUS_KIND_BITMASK;
}

static int index_of(const struct printer *p, const struct apus_type *type)
{
	for (uint32_t i = 0; i < p->done_count; i++)
		if (p->done[i].type == type)
			return (int)i;
	return -1;
}

static void put_identifier(struct printer *p, const char *text, size_t bytes)
{
	put(p, "%s%.*s", apus_ctl_idl_is_keyword(text, bytes) ? "_" : "", (int)bytes, text);
}

static void put_last_part(struct printer *p, const char *name)
{
	name = apus_ctl_idl_last_part(name);
	put_identifier(p, name, strlen(name));
}

/* Bounded strings are arrays in memory; arrays come behind the name. */
static const struct apus_type *behind_arrays(const struct apus_type *type)
{
	while (type->kind == APUS_KIND_ARRAY)
		type = type->element;
	return type;
}

static bool ends_with_bracket(const struct apus_type *type)
{
	if (type->kind == APUS_KIND_STRING || apus_type_is_wstring(type))
		return type->bound;
	return type->kind == APUS_KIND_SEQUENCE;
}

static void put_type(struct printer *p, const struct apus_type *type)
{
	static const char *const names[] = {
		[APUS_KIND_BOOL] = "boolean",
		[APUS_KIND_OCTET] = "octet",
		[APUS_KIND_CHAR] = "char",
		[APUS_KIND_INT8] = "int8",
		[APUS_KIND_UINT8] = "uint8",
		[APUS_KIND_INT16] = "short",
		[APUS_KIND_UINT16] = "unsigned short",
		[APUS_KIND_INT32] = "long",
		[APUS_KIND_UINT32] = "unsigned long",
		[APUS_KIND_INT64] = "long long",
		[APUS_KIND_UINT64] = "unsigned long long",
		[APUS_KIND_FLOAT32] = "float",
		[APUS_KIND_FLOAT64] = "double",
	};

	if (is_declared(type) || type->kind == APUS_KIND_ARRAY) {
		put(p, "%s", p->done[index_of(p, type)].name);
	} else if (type->kind == APUS_KIND_STRING) {
		put(p, type->bound ? "string<%" PRIu32 ">" : "string", type->bound);
	} else if (apus_type_is_wstring(type)) {
		put(p, type->bound ? "wstring<%" PRIu32 ">" : "wstring", type->bound / 2);
	} else if (type->kind == APUS_KIND_SEQUENCE) {
		put(p, "sequence<");
		put_type(p, type->element);
		if (type->bound)
			put(p, ", %" PRIu32, type->bound);
		else if (ends_with_bracket(type->element))
			put(p, " "); /* ">>" is an operator */
		put(p, ">");
	} else {
		put(p, "%s", apus_type_is_wchar(type) ? "wchar" : names[type->kind]);
	}
}

static void indent(struct printer *p)
{
	put(p, "%*s", 2 * p->depth, "");
}

/* Closes the modules behind the first `keep` bytes of their names. */
static void close_modules(struct printer *p, size_t keep)
{
	const char *end = p->modules + p->modules_bytes, *at = p->modules + keep;

	while (at < end) {
		at = strstr(at, "::") + 2;
		p->depth--;
		indent(p);
		put(p, "};\n");
	}
	p->modules_bytes = keep;
}

/* Has the modules of a name open, and no others. */
static void enter_modules(struct printer *p, const char *name)
{
	const char *last = name, *colons;
	size_t common = 0;

	while ((colons = strstr(last, "::"))) {
		size_t bytes = (size_t)(colons + 2 - name);

		last = colons + 2;
		/* Equal so far: then equal parts, too. */
		if (bytes <= p->modules_bytes && memcmp(name, p->modules, bytes) == 0)
			common = bytes;
	}
	close_modules(p, common);
	if (p->used)
		put(p, "\n");
	for (const char *at = name + common; at < last; at = colons + 2) {
		colons = strstr(at, "::");
		indent(p);
		put(p, "module ");
		put_identifier(p, at, (size_t)(colons - at));
		put(p, " {\n");
		p->depth++;
	}
	p->modules_bytes = (size_t)(last - name);
	p->modules = name;
}

/* ---- declarations ------------------------------------------------------------------------------- */

static void put_dimensions(struct printer *p, const struct apus_type *type)
{
	for (; type->kind == APUS_KIND_ARRAY; type = type->element)
		for (uint32_t i = 0; i == 0 || i < type->dim_count; i++)
			put(p, "[%" PRIu32 "]", type->dim_count ? type->dims[i] : type->bound);
}

static void put_member_name(struct printer *p, const char *scope, const struct apus_member *m)
{
	put_type(p, behind_arrays(m->type));
	put(p, " ");
	put_last_part(p, apus_ctl_idl_declare(&p->names, scope, m->name, false));
	put_dimensions(p, m->type);
	put(p, ";\n");
}

static void put_extensibility(struct printer *p, const struct apus_type *type)
{
	static const char *const words[] = {"@final", "@appendable", "@mutable"};

	indent(p);
	put(p, "%s ", words[type->extensibility]);
}

static void put_struct(struct printer *p, const struct apus_type *type, const char *name)
{
	put_extensibility(p, type);
	put(p, "struct ");
	put_last_part(p, name);
	put(p, " {\n");
	for (uint32_t i = 0; i < type->member_count; i++) {
		const struct apus_member *m = &type->members[i];
		uint32_t expected = i ? type->members[i - 1].id + 1 : 0;

		indent(p);
		put(p, "  ");
		if (m->id != expected)
			put(p, "@id(%" PRIu32 ") ", m->id);
		put(p, "%s%s%s%s", m->key ? "@key " : "", m->optional ? "@optional " : "",
		    m->external ? "@external " : "", m->must_understand ? "@must_understand " : "");
		put_member_name(p, name, m);
	}
	indent(p);
	put(p, "};\n");
}

static void put_label(struct printer *p, const struct apus_type *discriminator, int64_t value)
{
	for (uint32_t i = 0; i < discriminator->label_count; i++)
		if (discriminator->labels[i].value == value) {
			put(p, "case ");
			put_last_part(p, p->done[index_of(p, discriminator)].labels[i]);
			put(p, ": ");
			return;
		}
	if (discriminator->kind == APUS_KIND_BOOL)
		put(p, "case %s: ", value ? "TRUE" : "FALSE");
	else if (discriminator->kind == APUS_KIND_CHAR && value >= ' ' && value < 127)
		put(p, "case '%s%c': ", value == '\'' || value == '\\' ? "\\" : "", (int)value);
	else if (discriminator->kind == APUS_KIND_CHAR)
		put(p, "case '\\x%02x': ", (unsigned)(uint8_t)value);
	else if (discriminator->kind == APUS_KIND_UINT64)
		put(p, "case %" PRIu64 ": ", (uint64_t)value);
	else if (apus_type_is_wchar(discriminator))
		put(p, "case L'\\u%04" PRIx64 "': ", (uint64_t)value);
	else
		put(p, "case %" PRId64 ": ", value);
}

static void put_union(struct printer *p, const struct apus_type *type, const char *name)
{
	put_extensibility(p, type);
	put(p, "union %s switch (", apus_ctl_idl_last_part(name));
	put_type(p, type->element);
	put(p, ") {\n");
	for (uint32_t i = 0; i < type->member_count; i++) {
		const struct apus_member *m = &type->members[i];

		indent(p);
		put(p, "  ");
		for (uint32_t j = 0; j < m->case_count; j++)
			put_label(p, type->element, m->cases[j]);
		put(p, "%s%s", m->is_default ? "default: " : "", m->external ? "@external " : "");
		if (type->extensibility == APUS_MUTABLE && m->id != (i ? m[-1].id : 0) + 1)
			put(p, "@id(%" PRIu32 ") ", m->id);
		put_member_name(p, name, m);
	}
	indent(p);
	put(p, "};\n");
}

static void put_labels(struct printer *p, const struct declaration *d)
{
	const struct apus_type *type = d->type;
	bool is_enum = type->kind == APUS_KIND_ENUM;

	indent(p);
	if (type->bit_bound && type->bit_bound != 32)
		put(p, "@bit_bound(%u) ", type->bit_bound);
	put(p, "%s %s { ", is_enum ? "enum" : "bitmask", apus_ctl_idl_last_part(d->name));
	for (uint32_t i = 0; i < type->label_count; i++) {
		const struct apus_label *l = &type->labels[i];
		int64_t expected = i ? (int64_t)type->labels[i - 1].value + 1 : 0;

		if (is_enum && type->default_label && type->default_label == i)
			put(p, "@default_literal ");
		if (l->value != expected)
			put(p, "%s(%" PRId32 ") ", is_enum ? "@value" : "@position", l->value);
		put_last_part(p, d->labels[i]);
		put(p, "%s", i + 1 < type->label_count ? ", " : " ");
	}
	put(p, "};\n");
}

/* IDL needs a name for an array that is the element of a sequence. */
static void put_array(struct printer *p, const struct apus_type *type, const char *name)
{
	put(p, "typedef ");
	put_type(p, behind_arrays(type));
	put(p, " %s", name);
	put_dimensions(p, type);
	put(p, ";\n");
}

static void put_declaration(struct printer *p, const struct declaration *d)
{
	enter_modules(p, d->name);
	if (d->type->kind == APUS_KIND_STRUCT)
		put_struct(p, d->type, d->name);
	else if (d->type->kind == APUS_KIND_UNION)
		put_union(p, d->type, d->name);
	else if (d->type->kind == APUS_KIND_ARRAY)
		put_array(p, d->type, d->name);
	else
		put_labels(p, d);
}

/* ---- order -------------------------------------------------------------------------------------- */

static void remember(struct printer *p, const struct apus_type *type)
{
	const char *inner = type->name ? strstr(type->name + strspn(type->name, ":"), "::") : NULL;

	if (p->done_count == p->done_room) {
		uint32_t room = p->done_room ? 2 * p->done_room : 32;
		struct declaration *more = reallocarray(p->done, room, sizeof(*p->done));

		if (!more) {
			p->names.failed = true;
			return;
		}
		p->done = more;
		p->done_room = room;
	}
	p->done[p->done_count++] = (struct declaration){type};
	if (inner)
		apus_ctl_idl_note_inner(&p->names, inner + 2);
	for (uint32_t i = 0; i < type->member_count; i++)
		apus_ctl_idl_note_inner(&p->names, type->members[i].name);
	for (uint32_t i = 0; i < type->label_count; i++)
		apus_ctl_idl_note_inner(&p->names, type->labels[i].name);
}

/* What a type uses, then itself. A checked descriptor nests at most 16 deep. */
static void collect(struct printer *p, const struct apus_type *type)
{
	if (!type || index_of(p, type) >= 0 || p->names.failed)
		return;
	collect(p, type->element);
	if (type->kind == APUS_KIND_SEQUENCE && type->element->kind == APUS_KIND_ARRAY &&
	    index_of(p, type->element) < 0)
		remember(p, type->element);
	for (uint32_t i = 0; i < type->member_count; i++)
		collect(p, type->members[i].type);
	if (is_declared(type))
		remember(p, type);
}

/* A union joins the module of its enum, because compilers disagree on the scoped name of a label. */
static void give_name(struct printer *p, uint32_t idx)
{
	struct declaration *d = &p->done[idx];
	const struct apus_type *type = d->type;
	const char *name = type->name;
	char unnamed[32];

	snprintf(unnamed, sizeof(unnamed), "%s_%" PRIu32, is_declared(type) ? "unnamed" : "array",
		 idx);
	if (!name || !is_declared(type))
		name = unnamed;
	if (type->kind == APUS_KIND_UNION && is_declared(type->element))
		d->name = apus_ctl_idl_declare(&p->names, p->done[index_of(p, type->element)].scope,
					       apus_ctl_idl_last_part(name), true);
	else
		d->name = apus_ctl_idl_declare(&p->names, "", name, true);
	name = apus_ctl_idl_last_part(d->name);
	d->scope = strndup(d->name, name == d->name ? 0 : (size_t)(name - d->name) - 2);
	d->labels = calloc(type->label_count + 1, sizeof(*d->labels));
	p->names.failed |= !d->scope || !d->labels;
	for (uint32_t i = 0; i < type->label_count && !p->names.failed; i++)
		d->labels[i] =
			apus_ctl_idl_declare(&p->names, d->scope, type->labels[i].name, false);
}

static int finish(struct printer *p)
{
	for (uint32_t i = 0; i < p->done_count; i++) {
		free((char *)p->done[i].scope);
		free(p->done[i].labels);
	}
	free(p->done);
	apus_ctl_idl_names_fini(&p->names);
	if (p->names.failed)
		return APUS_ENOMEM;
	return p->used >= p->bytes || p->used > INT32_MAX ? APUS_ELIMIT : (int)p->used;
}

int apus_type_to_idl(const struct apus_type *type, char *text_out, size_t text_bytes)
{
	struct printer p = {.out = text_out, .bytes = text_bytes, .modules = ""};

	if (apus_type_check(type) != 0 || (!text_out && text_bytes))
		return APUS_EINVAL;
	collect(&p, type);
	/* The type itself comes last, and has the first choice of a name. */
	if (!p.names.failed)
		p.done[p.done_count - 1].name =
			apus_ctl_idl_declare(&p.names, "", type->name, false);
	for (uint32_t i = 0; i + 1 < p.done_count && !p.names.failed; i++)
		give_name(&p, i);
	for (uint32_t i = 0; i < p.done_count && !p.names.failed; i++)
		put_declaration(&p, &p.done[i]);
	close_modules(&p, 0);
	return finish(&p);
}

int apus_type_idl_name(const struct apus_type *type, char *text_out, size_t text_bytes)
{
	struct printer p = {.out = text_out, .bytes = text_bytes};
	const char *name;

	if (!type || !type->name || (!text_out && text_bytes))
		return APUS_EINVAL;
	name = apus_ctl_idl_declare(&p.names, "", type->name, false);
	for (const char *colons; (colons = strstr(name, "::")); name = colons + 2) {
		put_identifier(&p, name, (size_t)(colons - name));
		put(&p, "::");
	}
	put_last_part(&p, name);
	return finish(&p);
}
