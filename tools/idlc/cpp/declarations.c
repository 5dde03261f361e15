/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The declarations of a C++ header; see cpp.h. The printer's own names start with "_", which is an
 * escape in IDL and not allowed in a .msg file.
 */
#include "tools/idlc/cpp/cpp.h"
#include "toolkit/idl/names.h"

#include <string.h>

void cpp_leave(struct cpp_file *file)
{
	if (file->scope)
		fputs("\n}\n", file->out);
	file->scope = NULL;
}

/* A type outside all modules has the name of its C struct. The inline namespace keeps the two apart
 * for the linker, so that each file of a program can use either. */
const char *cpp_enter(struct cpp_file *file, const char *name)
{
	const char *whole = cpp_qualified(name), *last = strrchr(whole, ':') + 1;
	const char *scope = last == whole + 2 ? "inline namespace apus_values"
					      : idl_printf("namespace %.*s",
							   (int)(last - whole - 4), whole + 2);

	if (!file->scope || strcmp(file->scope, scope) != 0) {
		cpp_leave(file);
		fprintf(file->out, "\n%s {\n", scope);
		file->scope = scope;
	}
	return last;
}

void cpp_print_enum(struct cpp_file *file, const struct apus_type *type)
{
	const char *name = cpp_enter(file, file->name_of(type));

	fprintf(file->out, "\nenum class %s : int%u_t {\n", name, 8 * type->size_bytes);
	for (uint32_t i = 0; i < type->label_count; i++)
		fprintf(file->out, "\t%s = %d,\n", cpp_identifier(type->labels[i].name),
			type->labels[i].value);
	fputs("};\n", file->out);
}

void cpp_print_bitmask(struct cpp_file *file, const struct apus_type *type, bool scopes_flags)
{
	const char *name = cpp_enter(file, file->name_of(type));
	const unsigned int bits = 8 * type->size_bytes;

	fprintf(file->out, "\nusing %s = uint%u_t;\n", name, bits);
	fprintf(file->out,
		scopes_flags ? "struct %sBits { enum : uint%u_t {\n" : "enum %sBits : uint%u_t {\n",
		name, bits);
	for (uint32_t i = 0; i < type->label_count; i++)
		fprintf(file->out, "\t%s = 1ULL << %d,\n", cpp_identifier(type->labels[i].name),
			type->labels[i].value);
	fputs(scopes_flags ? "}; };\n" : "};\n", file->out);
}

/* ---- comparing ---- */

static const char *equality_of(const struct apus_member *m, const char *access)
{
	if (m->external && !m->optional)
		return idl_printf(
			"::apus::detail::pointee(_a.%s) == ::apus::detail::pointee(_b.%s)", access,
			access);
	return idl_printf("_a.%s == _b.%s", access, access);
}

static void begin_equality(const struct cpp_file *file, const struct apus_type *type)
{
	const char *name = cpp_type(file, type);

	fprintf(file->out,
		"\n\tfriend bool operator==(const %s &%s, const %s &%s)\n\t{\n\t\treturn ", name,
		type->member_count ? "_a" : "", name, type->member_count ? "_b" : "");
}

static void end_equality(const struct cpp_file *file, const struct apus_type *type)
{
	const char *name = cpp_type(file, type);

	fprintf(file->out,
		";\n\t}\n\tfriend bool operator!=(const %s &_a, const %s &_b) { return !(_a == _b); }\n",
		name, name);
}

/* ---- structs ---- */

/* A function cannot have the name of its class. */
static const char *accessor_of(const struct apus_member *m, const char *class_name)
{
	const char *name = cpp_identifier(m->name);

	return strcmp(name, class_name) == 0 ? idl_printf("%s_", name) : name;
}

static const char *class_name_of(const struct cpp_file *file, const struct apus_type *type)
{
	return strrchr(cpp_type(file, type), ':') + 1;
}

static const struct apus_type *base_of(const struct cpp_file *file, const struct apus_type *type)
{
	return file->base_of ? file->base_of(type) : NULL;
}

/* The members of its base come first in a struct. */
static uint32_t inherited_count(const struct cpp_file *file, const struct apus_type *type)
{
	return base_of(file, type) ? base_of(file, type)->member_count : 0;
}

/* What follows "value." to reach a member. */
static const char *access_of(const struct cpp_file *file, const struct apus_type *type, uint32_t i)
{
	if (type->kind == APUS_KIND_STRUCT && !file->has_accessors)
		return cpp_identifier(type->members[i].name);
	while (type->kind == APUS_KIND_STRUCT && i < inherited_count(file, type))
		type = base_of(file, type);
	return idl_printf("%s()", accessor_of(&type->members[i], class_name_of(file, type)));
}

static void print_fields(const struct cpp_file *file, const struct apus_type *type)
{
	for (uint32_t i = inherited_count(file, type); i < type->member_count; i++) {
		const struct apus_member *m = &type->members[i];
		const char *value = m->optional ? "{}" : cpp_value(file, m->type, m->default_value);

		if (m->external && strcmp(value, "{}") != 0)
			value = idl_printf("::std::make_shared<%s>(%s)", cpp_type(file, m->type),
					   value);
		fprintf(file->out, "\t%s %s = %s;%s\n", cpp_member_type(file, m),
			file->has_accessors ? idl_printf("_m_%s", m->name)
					    : cpp_identifier(m->name),
			value, m->key ? " // key" : "");
	}
}

/* The second constructor takes the base and the members, as the braces of an aggregate do. */
static void print_constructors(const struct cpp_file *file, const struct apus_type *type)
{
	const char *name = class_name_of(file, type);
	const struct apus_type *base = base_of(file, type);
	const uint32_t first = inherited_count(file, type);
	const uint32_t count = type->member_count - first + (base != NULL);

	fprintf(file->out, "\t%s() = default;\n", name);
	if (count == 0)
		return;
	fprintf(file->out, "\t%s%s(", count == 1 ? "explicit " : "", name);
	if (base)
		fprintf(file->out, "%s _base", cpp_type(file, base));
	for (uint32_t i = first; i < type->member_count; i++)
		fprintf(file->out, "%s%s _p%u", base || i ? ", " : "",
			cpp_member_type(file, &type->members[i]), i);
	fputs(")\n\t    : ", file->out);
	if (base)
		fprintf(file->out, "%s(::std::move(_base))", cpp_type(file, base));
	for (uint32_t i = first; i < type->member_count; i++)
		fprintf(file->out, "%s_m_%s(::std::move(_p%u))", base || i ? ", " : "",
			type->members[i].name, i);
	fputs(" {}\n", file->out);
}

static void print_field_accessors(const struct cpp_file *file, const struct apus_member *m,
				  const char *class_name)
{
	const char *name = accessor_of(m, class_name), *held = cpp_member_type(file, m);
	const bool is_scalar = m->type->kind < APUS_KIND_STRING && !m->optional && !m->external;
	const char *passed = idl_printf(is_scalar ? "%s " : "const %s &", held);

	fprintf(file->out, "\n\t%s%s() const { return _m_%s; }\n", passed, name, m->name);
	fprintf(file->out, "\t%s &%s() { return _m_%s; }\n", held, name, m->name);
	fprintf(file->out, "\tvoid %s(%s_value) { _m_%s = _value; }\n", name, passed, m->name);
	if (!is_scalar)
		fprintf(file->out, "\tvoid %s(%s &&_value) { _m_%s = ::std::move(_value); }\n",
			name, held, m->name);
}

void cpp_begin_struct(struct cpp_file *file, const struct apus_type *type)
{
	const struct apus_type *base = base_of(file, type);
	const char *name = cpp_enter(file, file->name_of(type));

	if (!file->has_accessors) {
		fprintf(file->out, "\nstruct %s%s%s {\n", name, base ? " : " : "",
			base ? cpp_type(file, base) : "");
		print_fields(file, type);
		return;
	}
	fprintf(file->out, "\nclass %s%s%s {\npublic:\n", name, base ? " : public " : "",
		base ? cpp_type(file, base) : "");
	print_constructors(file, type);
	for (uint32_t i = inherited_count(file, type); i < type->member_count; i++)
		print_field_accessors(file, &type->members[i], name);
}

void cpp_end_struct(struct cpp_file *file, const struct apus_type *type)
{
	begin_equality(file, type);
	for (uint32_t i = 0; i < type->member_count; i++)
		fprintf(file->out, "%s%s", i ? " &&\n\t\t       " : "",
			equality_of(&type->members[i], access_of(file, type, i)));
	fputs(type->member_count ? "" : "true", file->out);
	end_equality(file, type);
	if (file->has_accessors) {
		fputs("\nprivate:\n", file->out);
		print_fields(file, type);
	}
	fputs("};\n", file->out);
}

/* ---- unions: alternative 0 of the variant stands for no member ---- */

static bool is_listed(const struct apus_type *type, int64_t value)
{
	for (uint32_t i = 0; i < type->member_count; i++)
		for (uint32_t j = 0; j < type->members[i].case_count; j++)
			if (memcmp(&type->members[i].cases[j], &value, type->element->size_bytes) ==
			    0)
				return true;
	return false;
}

/* A discriminator that no case lists; NULL if there is none. */
static const char *unlisted_value(const struct cpp_file *file, const struct apus_type *type)
{
	const struct apus_type *d = type->element;
	const int64_t count = d->kind == APUS_KIND_ENUM ? d->label_count
			      : d->kind == APUS_KIND_BOOL
				      ? 2
				      : INT64_C(1) << (d->size_bytes > 1 ? 16 : 8);

	for (int64_t i = 0; i < count; i++) {
		const int64_t value = d->kind == APUS_KIND_ENUM ? d->labels[i].value : i;

		if (!is_listed(type, value))
			return cpp_value(file, d, &value);
	}
	return NULL;
}

static void print_accessors(const struct cpp_file *file, const struct apus_type *type, uint32_t i,
			    const char *class_name)
{
	const struct apus_member *m = &type->members[i];
	const char *name = accessor_of(m, class_name), *held = cpp_member_type(file, m);
	const char *label = m->case_count ? cpp_value(file, type->element, m->cases)
					  : unlisted_value(file, type);

	fprintf(file->out, "\n\tconst %s &%s() const { return ::std::get<%u>(_cases); }\n", held,
		name, i + 1);
	fprintf(file->out, "\t%s &%s() { return ::std::get<%u>(_cases); }\n", held, name, i + 1);
	fprintf(file->out,
		"\tvoid %s(%s _value, %s _label = %s) { _d(_label); %s() = ::std::move(_value); }\n",
		name, held, cpp_type(file, type->element), label ? label : "{}", name);
}

/* Returns whether some member is the default. */
static bool print_selection(const struct cpp_file *file, const struct apus_type *type)
{
	uint32_t fallback = 0;

	fprintf(file->out, "\tvoid _d(%s _label)\n\t{\n\t\t", cpp_type(file, type->element));
	for (uint32_t i = 0; i < type->member_count; i++) {
		const struct apus_member *m = &type->members[i];

		if (m->is_default) {
			fallback = i + 1;
			continue;
		}
		for (uint32_t j = 0; j < m->case_count; j++)
			fprintf(file->out, "%s_label == %s", j ? " || " : "if (",
				cpp_value(file, type->element, &m->cases[j]));
		fprintf(file->out, ")\n\t\t\t::apus::detail::select_case<%u>(_cases);\n\t\telse ",
			i + 1);
	}
	fprintf(file->out, "::apus::detail::select_case<%u>(_cases);\n\t\t_tag = _label;\n\t}\n",
		fallback);
	return fallback != 0;
}

void cpp_print_union(struct cpp_file *file, const struct apus_type *type)
{
	const char *name = cpp_enter(file, file->name_of(type)),
		   *tag = cpp_type(file, type->element);

	fprintf(file->out, "\nclass %s {\npublic:\n\t%s() { _d(%s); }\n\n", name, name,
		cpp_value(file, type->element, NULL));
	fprintf(file->out, "\t%s _d() const { return _tag; }\n", tag);
	if (!print_selection(file, type) && unlisted_value(file, type))
		fprintf(file->out, "\tvoid _default() { _d(%s); }\n", unlisted_value(file, type));
	for (uint32_t i = 0; i < type->member_count; i++)
		print_accessors(file, type, i, name);
	begin_equality(file, type);
	fputs("_a._tag == _b._tag", file->out);
	for (uint32_t i = 0; i < type->member_count; i++)
		fprintf(file->out, " &&\n\t\t       (_a._cases.index() != %u || %s)", i + 1,
			equality_of(&type->members[i], access_of(file, type, i)));
	end_equality(file, type);
	fprintf(file->out,
		"\nprivate:\n\tfriend struct ::apus::detail::Mapping<%s>;\n"
		"\tfriend struct ::apus::detail::Text<%s>;\n\n\t%s _tag;\n"
		"\t::std::variant<::std::monostate",
		name, name, tag);
	for (uint32_t i = 0; i < type->member_count; i++)
		fprintf(file->out, ", %s", cpp_member_type(file, &type->members[i]));
	fputs("> _cases;\n};\n", file->out);
}

/* ---- the tie to the C struct ---- */

static void print_native(const struct cpp_file *file, const struct apus_type *type)
{
	const bool is_union = type->kind == APUS_KIND_UNION;

	fputs("\tstruct Native {\n", file->out);
	if (is_union)
		fprintf(file->out, "\t\t%s _d;\n\t\tunion {\n",
			cpp_native_type(file, &(struct apus_member){.type = type->element}));
	for (uint32_t i = 0; i < type->member_count; i++)
		fprintf(file->out, "\t\t%s%s _m%u;\n", is_union ? "\t" : "",
			cpp_native_type(file, &type->members[i]), i);
	fputs(is_union ? "\t\t} _u;\n\t};\n" : "\t};\n", file->out);
}

static void print_each(const struct cpp_file *file, const struct apus_type *type)
{
	FILE *out = file->out;

	fprintf(out, "\ttemplate <class V, class N, class F> static void each(%s)\n\t{\n",
		type->member_count ? "V &_v, N &_n, F &_f" : "V &, N &, F &");
	if (type->kind == APUS_KIND_STRUCT) {
		for (uint32_t i = 0; i < type->member_count; i++)
			fprintf(out, "\t\t_f(_v.%s, _n._m%u);\n", access_of(file, type, i), i);
	} else {
		fputs("\t\tif constexpr (::std::is_const_v<V>)\n\t\t\t_f(_v._d(), _n._d);\n"
		      "\t\telse\n\t\t\t_v._d(_n._d);\n",
		      out);
		for (uint32_t i = 0; i < type->member_count; i++)
			fprintf(out,
				"\t\tif (auto *_case = ::std::get_if<%u>(&_v._cases))\n"
				"\t\t\t_f(*_case, _n._u._m%u);\n",
				i + 1, i);
	}
	fputs("\t}\n", out);
}

void cpp_print_labels(struct cpp_file *file, const struct apus_type *type)
{
	const char *name = cpp_type(file, type);

	cpp_enter(file, "apus::detail::Text");
	fprintf(file->out,
		"\ntemplate <> struct Text<%s> {\n\tstatic const char *label(%s _v)\n\t{\n", name,
		name);
	for (uint32_t i = 0; i < type->label_count; i++)
		fprintf(file->out, "\t\tif (int32_t(_v) == %d) return \"%s\";\n",
			type->labels[i].value, type->labels[i].name);
	fputs("\t\treturn nullptr;\n\t}\n};\n", file->out);
}

/* The members with their names, for <apus/cpp/print.hpp>. */
static void print_members(const struct cpp_file *file, const struct apus_type *type)
{
	const bool is_union = type->kind == APUS_KIND_UNION;

	fprintf(file->out,
		"template <> struct Text<%s> {\n"
		"\ttemplate <class V, class F> static void members(%s)\n\t{\n%s",
		cpp_type(file, type), type->member_count ? "const V &_v, F _f" : "const V &, F",
		is_union ? "\t\t_f(\"_d\", _v._d());\n" : "");
	for (uint32_t i = 0; i < type->member_count; i++)
		if (is_union)
			fprintf(file->out,
				"\t\tif (auto *_case = ::std::get_if<%u>(&_v._cases))\n"
				"\t\t\t_f(\"%s\", *_case);\n",
				i + 1, type->members[i].name);
		else
			fprintf(file->out, "\t\t_f(\"%s\", _v.%s);\n", type->members[i].name,
				access_of(file, type, i));
	fputs("\t}\n};\n", file->out);
}

void cpp_print_mapping(struct cpp_file *file, const struct apus_type *type, const char *symbol)
{
	const char *name = cpp_type(file, type);

	cpp_enter(file, "apus::detail::Mapping");
	fprintf(file->out,
		"\nextern \"C\" const ::apus_type %s;\ntemplate <> struct Mapping<%s> {\n"
		"\tstatic const ::apus_type *type() { return &%s; }\n",
		symbol, name, symbol);
	if (cpp_is_native(file, type)) {
		fprintf(file->out, "\tusing Native = %s;\n", name);
	} else {
		print_native(file, type);
		print_each(file, type);
	}
	fprintf(file->out, "\tstatic_assert(sizeof(Native) == %u || sizeof(void *) != %zu);\n};\n",
		type->size_bytes, sizeof(void *));
	print_members(file, type);
}
