/* SPDX-License-Identifier: Apache-2.0 */
/* Types and values as C++ text. Names are absolute, because a member or module may hide any other. */
#include "tools/idlc/cpp/cpp.h"
#include "toolkit/idl/names.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>

static const char *const primitives[] = {
	[APUS_KIND_BOOL] = "bool",       [APUS_KIND_OCTET] = "uint8_t",
	[APUS_KIND_CHAR] = "char",       [APUS_KIND_INT8] = "int8_t",
	[APUS_KIND_UINT8] = "uint8_t",   [APUS_KIND_INT16] = "int16_t",
	[APUS_KIND_UINT16] = "uint16_t", [APUS_KIND_INT32] = "int32_t",
	[APUS_KIND_UINT32] = "uint32_t", [APUS_KIND_INT64] = "int64_t",
	[APUS_KIND_UINT64] = "uint64_t", [APUS_KIND_FLOAT32] = "float",
	[APUS_KIND_FLOAT64] = "double",
};

/* Macros that the standard headers bring, and that look like a user's labels or members. */
static const char macros[] =
	" BIG_ENDIAN BUFSIZ BYTE_ORDER CLOCK_MONOTONIC CLOCK_REALTIME CLOCK_TAI "
	"EXIT_FAILURE EXIT_SUCCESS INFINITY LITTLE_ENDIAN NAN SCHED_FIFO SCHED_OTHER "
	"SCHED_RR SEEK_CUR SEEK_END SEEK_SET TIME_UTC assert ";

const char *cpp_identifier(const char *name)
{
	return strstr(macros, idl_printf(" %s ", name)) ? idl_printf("%s_", name)
							: idl_c_identifier(name);
}

const char *cpp_qualified(const char *name)
{
	const char *text = "";
	char *rest = idl_printf("%s", name);

	for (const char *part; (part = strsep(&rest, ":/"));)
		if (*part)
			text = idl_printf("%s::%s", text, cpp_identifier(part));
	return text;
}

static const char *array_of(const struct apus_type *type, const char *element)
{
	for (uint32_t i = type->dims ? type->dim_count : 1; i-- > 0;)
		element = idl_printf("::std::array<%s, %u>", element,
				     type->dims ? type->dims[i] : type->bound);
	return element;
}

const char *cpp_type(const struct cpp_file *file, const struct apus_type *type)
{
	if (type->kind < APUS_KIND_ENUM)
		return apus_type_is_wchar(type) ? "wchar_t" : primitives[type->kind];
	if (apus_type_is_wstring(type))
		return "::std::wstring";
	switch (type->kind) {
	case APUS_KIND_STRING: return "::std::string";
	case APUS_KIND_ARRAY: return array_of(type, cpp_type(file, type->element));
	case APUS_KIND_SEQUENCE:
		return idl_printf("::std::vector<%s>", cpp_type(file, type->element));
	default: return cpp_qualified(file->name_of(type));
	}
}

const char *cpp_member_type(const struct cpp_file *file, const struct apus_member *m)
{
	if (!m->optional && !m->external)
		return cpp_type(file, m->type);
	return idl_printf("::std::%s<%s>", m->optional ? "optional" : "shared_ptr",
			  cpp_type(file, m->type));
}

static const char *native_of(const struct cpp_file *file, const struct apus_type *type)
{
	switch (type->kind) {
	case APUS_KIND_STRING:
		return type->bound ? idl_printf("::apus::detail::Chars<%u>", type->bound)
				   : "const char *";
	case APUS_KIND_ARRAY: return array_of(type, native_of(file, type->element));
	case APUS_KIND_SEQUENCE:
		return idl_printf("::apus::detail::Elements<%s>",
				  apus_type_is_wstring(type) ? "char16_t"
							     : native_of(file, type->element));
	case APUS_KIND_STRUCT:
	case APUS_KIND_UNION: return idl_printf("::apus::detail::Native<%s>", cpp_type(file, type));
	default: return apus_type_is_wchar(type) ? "char16_t" : cpp_type(file, type);
	}
}

const char *cpp_native_type(const struct cpp_file *file, const struct apus_member *m)
{
	if ((m->optional || m->external) && (m->type->kind != APUS_KIND_STRING || m->type->bound))
		return idl_printf("const %s *", native_of(file, m->type));
	return native_of(file, m->type);
}

/* C and C++ agree on what follows a base only if it ends without padding. */
static bool ends_flush(const struct apus_type *base)
{
	const struct apus_member *last = &base->members[base->member_count - 1];

	return last->offset_bytes + last->type->size_bytes == base->size_bytes;
}

bool cpp_is_native(const struct cpp_file *file, const struct apus_type *type)
{
	if (type->kind == APUS_KIND_ARRAY)
		return cpp_is_native(file, type->element);
	if (type->kind != APUS_KIND_STRUCT)
		return type->kind < APUS_KIND_STRING && !apus_type_is_wchar(type);
	for (const struct apus_type *base = type; file->base_of && (base = file->base_of(base));)
		if (base->member_count == 0 || !ends_flush(base))
			return false;
	for (uint32_t i = 0; i < type->member_count; i++)
		if (type->members[i].optional || type->members[i].external ||
		    !cpp_is_native(file, type->members[i].type))
			return false;
	return true;
}

/* ---- values ---- */

static const char *quoted(const char *text)
{
	char *literal = idl_zalloc(4 * strlen(text) + 1), *to = literal;

	for (const unsigned char *c = (const unsigned char *)text; *c; c++)
		if (*c < ' ' || *c > '~' || strchr("\"\\?", *c))
			to += snprintf(to, sizeof("\\000"), "\\%03o", *c);
		else
			*to++ = (char)*c;
	return idl_printf("\"%s\"", literal);
}

static const char *real_text(double value, int digits, const char *suffix)
{
	const char *text = idl_printf("%.*g", digits, value);

	if (isnan(value))
		return "__builtin_nanf(\"\")";
	if (isinf(value))
		return value < 0 ? "-__builtin_inff()" : "__builtin_inff()";
	return idl_printf("%s%s%s", text, strpbrk(text, ".e") ? "" : ".0", suffix);
}

static const char *integer_text(const struct cpp_file *file, const struct apus_type *type,
				const void *image)
{
	const uint64_t sign = UINT64_C(1) << (8 * type->size_bytes - 1);
	uint64_t bits = 0;
	int64_t value;

	memcpy(&bits, image, type->size_bytes); /* little-endian */
	value = (int64_t)((bits ^ sign) - sign);
	switch (type->kind) {
	case APUS_KIND_BOOL: return bits ? "true" : "false";
	case APUS_KIND_CHAR: return idl_printf("'\\%03" PRIo64 "'", bits);
	case APUS_KIND_ENUM:
		for (uint32_t i = 0; i < type->label_count; i++)
			if (type->labels[i].value == value)
				return idl_printf("%s::%s", cpp_type(file, type),
						  cpp_identifier(type->labels[i].name));
		return idl_printf("%s(%" PRId64 ")", cpp_type(file, type), value);
	default:
		if (apus_type_is_wchar(type))
			return idl_printf("L'\\x%" PRIx64 "'", bits);
		if (*cpp_type(file, type) != 'i')
			return idl_printf("%" PRIu64 "U", bits);
		return value == INT64_MIN ? "INT64_MIN" : idl_printf("%" PRId64, value);
	}
}

static const char *list_of(const struct cpp_file *file, const struct apus_type *element,
			   const uint8_t *first, size_t count)
{
	const size_t half = count / 2; /* keeps the copying from growing with the square */

	if (count < 2)
		return count ? cpp_value(file, element, first) : "";
	return idl_printf("%s, %s", list_of(file, element, first, half),
			  list_of(file, element, first + half * element->size_bytes, count - half));
}

static const char *default_of(const struct cpp_file *file, const struct apus_type *type)
{
	if (type->kind == APUS_KIND_ENUM)
		return integer_text(file, type, &type->labels[type->default_label].value);
	if (type->kind == APUS_KIND_ARRAY && type->element->kind == APUS_KIND_ENUM)
		return idl_printf("::apus::detail::filled<%s>(%s)", cpp_type(file, type),
				  default_of(file, type->element));
	return "{}";
}

const char *cpp_value(const struct cpp_file *file, const struct apus_type *type, const void *image)
{
	const struct apus_sequence *sequence = image;

	if (!image)
		return default_of(file, type);
	switch (type->kind) {
	case APUS_KIND_FLOAT32: return real_text(*(const float *)image, 9, "F");
	case APUS_KIND_FLOAT64: return real_text(*(const double *)image, 17, "");
	case APUS_KIND_STRING: return quoted(type->bound ? image : *(const char *const *)image);
	case APUS_KIND_ARRAY:
		return idl_printf("{{%s}}", list_of(file, type->element, image, type->bound));
	case APUS_KIND_SEQUENCE:
		return idl_printf("{%s}",
				  list_of(file, type->element, sequence->data, sequence->length));
	default: return integer_text(file, type, image);
	}
}

const char *cpp_constant(const struct cpp_file *file, const char *identifier,
			 const struct apus_type *type, const void *image)
{
	const bool is_text = type->kind == APUS_KIND_STRING;

	return idl_printf("%s %s %s%s = %s", type->element ? "const" : "constexpr",
			  is_text ? "char" : cpp_type(file, type), identifier, is_text ? "[]" : "",
			  cpp_value(file, type, image));
}
