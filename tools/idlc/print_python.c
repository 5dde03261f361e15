/* SPDX-License-Identifier: Apache-2.0 */
/* See print_python.h. The module's own names begin with an underscore, which no name of IDL or ROS does. */
#include "tools/idlc/print_python.h"

#include "tools/idlc/codec/function.h"

#include <apus/ros_types.h>
#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#define KEYWORDS                                                                                    \
	" False None True and as assert async await break class continue def del elif else except " \
	"finally for from global if import in is lambda nonlocal not or pass raise return try while with yield "
#define BUILT_INS " bool bytes float list str "

struct name {
	const char *scoped;
	char *flat; /* in the module */
};

struct module {
	FILE *out;
	const struct python_item *items, *end;
	struct name *names; /* in the order of compare_scoped() */
	size_t name_count;
};

static const char *const primitives[] = {"",      "bool",   "octet",   "char",   "int8",
					 "uint8", "int16",  "uint16",  "int32",  "uint32",
					 "int64", "uint64", "float32", "float64"};

/* ---- names ---- */

static bool is_among(const char *words, const char *name, int length)
{
	char word[16];

	return snprintf(word, sizeof(word), " %.*s ", length, name) < (int)sizeof(word) &&
	       strstr(words, word);
}

static void print_attribute(FILE *out, const char *name)
{
	fprintf(out, "    %s%s", name, is_among(KEYWORDS, name, (int)strlen(name)) ? "_" : "");
}

static const char *last_part(const char *name)
{
	return strrchr(name, ':') ? strrchr(name, ':') + 1 : name;
}

static int compare_scoped(const void *a, const void *b)
{
	const char *x = ((const struct name *)a)->scoped, *y = ((const struct name *)b)->scoped;
	const int order = strcmp(last_part(x), last_part(y));

	return order ? order : strcmp(x, y);
}

static int compare_flat(const void *a, const void *b)
{
	return strcmp(((const struct name *)a)->flat, ((const struct name *)b)->flat);
}

/* An item has its own name if no other item has that too, and otherwise its scoped name with underscores. */
static char *flat_name(const char *scoped, bool is_shared)
{
	const char *name = is_shared ? scoped : last_part(scoped);
	int length = (int)strlen(name);
	char *flat = codec_allocated(calloc((size_t)length + 2, 1)), *at = flat;

	if (strstr(scoped, "::dds_::") && name[length - 1] == '_')
		length--;
	for (int i = 0; i < length; i += 1 + (name[i] == ':'))
		*at++ = (char)(name[i] == ':' ? '_' : name[i]);
	if (is_among(KEYWORDS BUILT_INS, name, length))
		*at = '_';
	return flat;
}

static bool report_clash(const char *a, const char *b, const char *scope)
{
	fprintf(stderr, "%s and %s would have the same name in %s; rename one of them\n", a, b,
		scope);
	return false;
}

/* Returns false after a message if two items get one name. */
static bool name_items(struct module *m)
{
	struct name *names = m->names;
	bool is_distinct = true;

	for (const struct python_item *item = m->items; item < m->end; item++)
		if (!item->is_in_class)
			names[m->name_count++].scoped = item->name;
	qsort(names, m->name_count, sizeof(*names), compare_scoped);
	for (size_t i = 0; i < m->name_count; i++) {
		const char *last = last_part(names[i].scoped);

		names[i].flat =
			flat_name(names[i].scoped,
				  (i > 0 && strcmp(last_part(names[i - 1].scoped), last) == 0) ||
					  (i + 1 < m->name_count &&
					   strcmp(last_part(names[i + 1].scoped), last) == 0));
	}
	qsort(names, m->name_count, sizeof(*names), compare_flat);
	for (size_t i = 1; i < m->name_count; i++)
		if (compare_flat(&names[i - 1], &names[i]) == 0)
			is_distinct = report_clash(names[i - 1].scoped, names[i].scoped,
						   "the Python module");
	qsort(names, m->name_count, sizeof(*names), compare_scoped);
	return is_distinct;
}

static const char *field_name(const struct apus_type *t, uint32_t idx)
{
	return t->label_count ? t->labels[idx].name : t->members[idx].name;
}

/* Returns false after a message if one attribute of a class would hide another. */
static bool has_distinct_attributes(const struct apus_type *t)
{
	const uint32_t count = t->label_count + t->member_count;

	for (uint32_t i = 0; i < count; i++) {
		const char *name = field_name(t, i);
		const size_t length = strlen(name);

		if (t->kind == APUS_KIND_UNION && strcmp(name, "discriminator") == 0)
			return report_clash("the discriminator", "the case of that name", t->name);
		for (uint32_t j = 0; is_among(KEYWORDS, name, (int)length) && j < count; j++)
			if (strncmp(field_name(t, j), name, length) == 0 &&
			    strcmp(field_name(t, j) + length, "_") == 0)
				return report_clash(name, field_name(t, j), t->name);
	}
	return true;
}

static void print_name(const struct module *m, const char *scoped)
{
	const struct name *name = bsearch(&(struct name){.scoped = scoped}, m->names, m->name_count,
					  sizeof(*m->names), compare_scoped);

	fputs(name ? name->flat : scoped, m->out);
}

/* ---- values ---- */

static void print_text(FILE *out, const char *text)
{
	bool is_ascii = true;

	for (const char *c = text; *c; c++)
		is_ascii &= (unsigned char)*c < 0x80;
	fputs(is_ascii ? "\"" : "b\"", out);
	for (const unsigned char *c = (const unsigned char *)text; *c; c++)
		fprintf(out, *c < ' ' || *c > '~' || *c == '"' || *c == '\\' ? "\\x%02x" : "%c",
			*c);
	fputs(is_ascii ? "\"" : "\".decode(errors=\"surrogateescape\")", out);
}

static void print_float(FILE *out, double value)
{
	char text[32];

	snprintf(text, sizeof(text), "%.17g", value);
	fprintf(out,
		!isfinite(value)      ? "float(\"%s\")"
		: strpbrk(text, ".e") ? "%s"
				      : "%s.0",
		text);
}

static void print_integer(FILE *out, const struct apus_type *t, const void *value)
{
	const uint64_t sign = UINT64_C(1) << (8 * t->size_bytes - 1);
	const uint64_t bits = t->size_bytes == 1   ? *(const uint8_t *)value
			      : t->size_bytes == 2 ? *(const uint16_t *)value
			      : t->size_bytes == 4 ? *(const uint32_t *)value
						   : *(const uint64_t *)value;

	if (t->kind == APUS_KIND_ENUM ||
	    (t->kind < APUS_KIND_ENUM && primitives[t->kind][0] == 'i'))
		fprintf(out, "%" PRId64, (int64_t)((bits ^ sign) - sign));
	else
		fprintf(out, "%" PRIu64, bits);
}

static void print_value(FILE *out, const struct apus_type *t, const void *value);

static void print_elements(FILE *out, const struct apus_type *t, const char *at, size_t count)
{
	const bool is_text = apus_ros_is_wstring(t);

	fputc(is_text ? '"' : '[', out);
	for (size_t i = 0; i < count; i++, at += t->element->size_bytes) {
		if (is_text) {
			fprintf(out, "\\u%04" PRIx32, *(const uint32_t *)(const void *)at);
			continue;
		}
		fputs(i ? ", " : "", out);
		print_value(out, t->element, at);
	}
	fputc(is_text ? '"' : ']', out);
}

static void print_value(FILE *out, const struct apus_type *t, const void *value)
{
	const struct apus_sequence *sequence = value;

	switch (t->kind) {
	case APUS_KIND_BOOL: fputs(*(const bool *)value ? "True" : "False", out); break;
	case APUS_KIND_CHAR: fprintf(out, "\"\\x%02x\"", *(const uint8_t *)value); break;
	case APUS_KIND_FLOAT32: print_float(out, *(const float *)value); break;
	case APUS_KIND_FLOAT64: print_float(out, *(const double *)value); break;
	case APUS_KIND_STRING:
		value = t->bound ? value : *(char *const *)value;
		print_text(out, value ? value : "");
		break;
	case APUS_KIND_ARRAY: print_elements(out, t, value, t->bound); break;
	case APUS_KIND_SEQUENCE: print_elements(out, t, sequence->data, sequence->length); break;
	default:
		if (apus_type_is_wchar(t))
			fprintf(out, "\"\\u%04x\"", *(const uint16_t *)value);
		else
			print_integer(out, t, value);
	}
}

/* ---- annotations ---- */

static bool is_text(const struct apus_type *t)
{
	return t->kind == APUS_KIND_STRING || apus_type_is_wstring(t) || apus_ros_is_wstring(t);
}

static bool holds(const struct apus_type *t, enum apus_kind kind)
{
	return t->element && t->kind != APUS_KIND_UNION && t->element->kind == kind;
}

static void print_hint(const struct module *m, const struct apus_type *t);

static void print_bare_hint(const struct module *m, const struct apus_type *t)
{
	const uint32_t levels = t->dim_count ? t->dim_count : 1;

	if (apus_type_is_wchar(t)) {
		fputs("_apus.wchar", m->out);
	} else if (t->kind < APUS_KIND_ENUM) {
		fprintf(m->out, t->kind == APUS_KIND_BOOL ? "%s" : "_apus.%s", primitives[t->kind]);
	} else if (is_text(t)) {
		fputs(!t->element               ? "str"
		      : apus_type_is_wstring(t) ? "_apus.wstring"
						: "_apus.ros_wstring",
		      m->out);
	} else if (t->kind != APUS_KIND_ARRAY && t->kind != APUS_KIND_SEQUENCE) {
		print_name(m, t->name);
	} else if (t->element->kind < APUS_KIND_ENUM && !holds(t, APUS_KIND_CHAR) &&
		   !apus_type_is_wchar(t->element)) {
		fprintf(m->out, "_NDArray[_np.%s]",
			holds(t, APUS_KIND_BOOL)    ? "bool_"
			: holds(t, APUS_KIND_OCTET) ? "uint8"
						    : primitives[t->element->kind]);
	} else {
		for (uint32_t i = 0; i < levels; i++)
			fputs("list[", m->out);
		print_hint(m, t->element);
		for (uint32_t i = 0; i < levels; i++)
			fputc(']', m->out);
	}
}

static bool has_marks(const struct apus_type *t)
{
	return t->bound || holds(t, APUS_KIND_UINT8);
}

static void print_marks(FILE *out, const struct apus_type *t)
{
	if (holds(t, APUS_KIND_UINT8))
		fputs(", _apus.Kind.UINT8", out);
	if (!t->bound)
		return;
	fprintf(out, ", _apus.%s(%" PRIu32, t->kind == APUS_KIND_ARRAY ? "Shape" : "Bound",
		t->dim_count ? t->dims[0] : t->bound >> apus_type_is_wstring(t));
	for (uint32_t i = 1; i < t->dim_count; i++)
		fprintf(out, ", %" PRIu32, t->dims[i]);
	fputc(')', out);
}

static void print_hint(const struct module *m, const struct apus_type *t)
{
	fputs(has_marks(t) ? "_Annotated[" : "", m->out);
	print_bare_hint(m, t);
	print_marks(m->out, t);
	fputs(has_marks(t) ? "]" : "", m->out);
}

static void print_member(const struct module *m, const struct apus_member *field, uint32_t next_id,
			 bool is_case)
{
	const bool is_marked = has_marks(field->type) || field->id != next_id || field->key ||
			       field->external || field->must_understand || is_case;
	const bool may_be_none = field->optional || is_case;

	print_attribute(m->out, field->name);
	fputs(is_marked ? ": _Annotated[" : ": ", m->out);
	print_bare_hint(m, field->type);
	fputs(may_be_none ? " | None" : "", m->out);
	print_marks(m->out, field->type);
	if (field->id != next_id)
		fprintf(m->out, ", _apus.Id(%" PRIu32 ")", field->id);
	for (uint32_t i = 0; i < field->case_count; i++)
		fprintf(m->out, ", %s%" PRId64 "%s", i ? "" : "_apus.Case(", field->cases[i],
			i + 1 < field->case_count ? "" : ")");
	fprintf(m->out, "%s%s%s%s%s = %s", field->key ? ", _apus.Key" : "",
		field->external ? ", _apus.External" : "",
		field->must_understand ? ", _apus.MustUnderstand" : "",
		field->is_default ? ", _apus.DefaultCase" : "", is_marked ? "]" : "",
		may_be_none ? "None" : "_apus.default(");
	if (field->default_value && !may_be_none)
		print_value(m->out, field->type, field->default_value);
	fputs(may_be_none ? "\n" : ")\n", m->out);
}

/* ---- items ---- */

static void print_bytes(FILE *out, const uint8_t *data, size_t bytes)
{
	fputs(bytes ? "bytes.fromhex(" : "None", out);
	for (size_t i = 0; i < bytes; i++)
		fprintf(out, "%s%02x%s", i % 48 ? "" : "\n    \"", data[i],
			i + 1 == bytes ? "\")"
			: i % 48 == 47 ? "\""
				       : "");
}

static void print_class(const struct module *m, const struct apus_type *t)
{
	static const char *const extensibilities[] = {"final", "appendable", "mutable"};
	const bool is_union = t->kind == APUS_KIND_UNION;

	fprintf(m->out, "\n\n@_apus.%s(name=\"%s\", extensibility=\"%s\"",
		is_union ? "union" : "struct", t->name, extensibilities[t->extensibility]);
	if (t->bit_bound)
		fprintf(m->out, ", xcdr=%u", t->bit_bound);
	if (!is_union) {
		fputs(", identity=(", m->out);
		print_bytes(m->out, t->type_information, t->type_information_bytes);
		fputs(", ", m->out);
		print_bytes(m->out, t->type_mapping, t->type_mapping_bytes);
		fputc(')', m->out);
	}
	fputs(")\n@_dataclass(slots=True, eq=False)\nclass ", m->out);
	print_name(m, t->name);
	fputs(is_union ? ":\n    discriminator: " : t->member_count ? ":" : ":\n    pass", m->out);
	if (is_union)
		print_hint(m, t->element);
	fputc('\n', m->out);
	for (uint32_t i = 0; i < t->member_count; i++)
		print_member(m, &t->members[i],
			     i ? t->members[i - 1].id + 1
			       : is_union && t->extensibility == APUS_MUTABLE,
			     is_union);
}

static void print_enum(const struct module *m, const struct apus_type *t)
{
	const bool is_mask = t->kind == APUS_KIND_BITMASK;

	fprintf(m->out, "\n\n@_apus.enum(name=\"%s\", bits=%d, default=%" PRIu32 ")\nclass ",
		t->name, t->bit_bound ? t->bit_bound : 32, t->default_label);
	print_name(m, t->name);
	fputs(is_mask ? "(_enum.IntFlag):\n" : "(_enum.IntEnum):\n", m->out);
	for (uint32_t i = 0; i < t->label_count; i++) {
		print_attribute(m->out, t->labels[i].name);
		fprintf(m->out, " = %s%" PRId32 "\n", is_mask ? "1 << " : "", t->labels[i].value);
	}
}

static void print_constant(const struct module *m, const struct python_item *item)
{
	if (item->is_in_class) {
		print_attribute(m->out, item->name);
	} else {
		fputs(item > m->items && item[-1].value ? "" : "\n\n", m->out);
		print_name(m, item->name);
	}
	fputs(" = ", m->out);
	print_value(m->out, item->type, item->value);
	fputc('\n', m->out);
}

bool print_python(FILE *out, const struct python_item *items, size_t count)
{
	struct module m = {out, items, items + count,
			   codec_allocated(calloc(count + 1, sizeof(*m.names)))};
	bool is_distinct = name_items(&m);

	fputs("# Generated by apus-idlc. Do not edit.\n# flake8: noqa\nfrom __future__ import annotations\n\n"
	      "import enum as _enum\nfrom dataclasses import dataclass as _dataclass\n"
	      "from typing import Annotated as _Annotated\n\n"
	      "import apus as _apus\nimport numpy as _np\nfrom numpy.typing import NDArray as _NDArray\n",
	      out);
	for (const struct python_item *item = items; item < m.end; item++) {
		is_distinct &= item->value || has_distinct_attributes(item->type);
		if (item->value)
			print_constant(&m, item);
		else if (item->type->kind >= APUS_KIND_STRUCT)
			print_class(&m, item->type);
		else
			print_enum(&m, item->type);
	}
	for (size_t i = 0; i < m.name_count; i++)
		free(m.names[i].flat);
	free(m.names);
	return is_distinct;
}
