/* SPDX-License-Identifier: Apache-2.0 */
/* The defaults and constants of .msg files, as native samples. */
#include <errno.h>
#include <locale.h>
#include <math.h>
#include <stdlib.h>
#include <strings.h>

#include "ros/error.h"
#include "ros/msg.h"
#include "base/shared/encoding.h"

static int store_integer(const struct apus_type *type, const char *text, void *image)
{
	bool is_signed = type->kind == APUS_KIND_INT8 || type->kind == APUS_KIND_INT16 ||
			 type->kind == APUS_KIND_INT32 || type->kind == APUS_KIND_INT64;
	uint64_t most = UINT64_MAX >> (64 - 8 * type->size_bytes + is_signed), value;
	bool is_negative = *text == '-';
	const char *digits = text + (is_negative || *text == '+');
	int base = 10;
	char *end;

	if (digits[0] == '0' && digits[1] && strchr("xXbBoO", digits[1])) {
		base = strchr("xX", digits[1]) ? 16 : strchr("bB", digits[1]) ? 2 : 8;
		digits += 2;
	}
	errno = 0;
	value = strtoull(digits, &end, base);
	if (errno || end == digits || *end || strchr("+- \t", *digits) ||
	    value > (!is_negative ? most
		     : is_signed  ? most + 1
				  : 0))
		return apus_ros_fail(APUS_EINVAL, "\"%.40s\" is no value of %sint%u", text,
				     is_signed ? "" : "u", 8 * type->size_bytes);
	if (is_negative)
		value = 0 - value;
	memcpy(image, &value, type->size_bytes); /* little-endian */
	return 0;
}

static int store_float(const struct apus_type *type, const char *text, void *image)
{
	locale_t plain = newlocale(LC_ALL_MASK, "C", (locale_t)0);
	double value;
	char *end;

	if (!plain)
		return apus_ros_fail(APUS_ENOMEM, "no memory");
	errno = 0;
	value = type->size_bytes == 4 ? strtof_l(text, &end, plain) : strtod_l(text, &end, plain);
	if (errno == ERANGE && isinf(value))
		end = (char *)text;
	freelocale(plain);
	if (end == text || *end)
		return apus_ros_fail(APUS_EINVAL, "\"%.40s\" is no value of float%u", text,
				     8 * type->size_bytes);
	if (type->size_bytes == 4)
		*(float *)image = (float)value;
	else
		*(double *)image = value;
	return 0;
}

static int store_wstring(struct apus_ros_types *types, const struct apus_type *type,
			 const char *text, struct apus_sequence *image)
{
	uint32_t *units = apus_ros_allocate(types, strlen(text) * sizeof(*units));
	ssize_t count;

	if (!units)
		return APUS_ENOMEM;
	count = apus_to_utf16(text, strlen(text), units, true);
	if (count < 0)
		return apus_ros_fail(APUS_EINVAL, "the string is not UTF-8");
	if (type->bound > 0 && count > type->bound)
		return apus_ros_fail(APUS_EINVAL, "the string exceeds its bound of %u",
				     type->bound);
	*image = (struct apus_sequence){.length = (uint32_t)count, .data = units};
	return 0;
}

static int store(struct apus_ros_types *types, const struct apus_type *type, const char *text,
		 void *image)
{
	switch (type->kind) {
	case APUS_KIND_BOOL:
		*(bool *)image = strcasecmp(text, "true") == 0 || strcmp(text, "1") == 0;
		if (*(bool *)image || strcasecmp(text, "false") == 0 || strcmp(text, "0") == 0)
			return 0;
		return apus_ros_fail(APUS_EINVAL, "\"%.40s\" is no value of bool", text);
	case APUS_KIND_FLOAT32:
	case APUS_KIND_FLOAT64: return store_float(type, text, image);
	case APUS_KIND_STRING:
		if (type->bound == 0)
			*(const char **)image = text;
		else if (strlen(text) <= type->bound)
			memcpy(image, text, strlen(text) + 1);
		else
			return apus_ros_fail(APUS_EINVAL, "the string exceeds its bound of %u",
					     type->bound);
		return 0;
	case APUS_KIND_SEQUENCE: return store_wstring(types, type, text, image);
	case APUS_KIND_STRUCT: return apus_ros_fail(APUS_EINVAL, "a nested message takes no value");
	default: return store_integer(type, text, image);
	}
}

/* Reads one value, which is quoted or ends before one of `ends`. */
static int parse_value(struct apus_ros_types *types, const struct apus_type *type, const char **at,
		       const char *ends, void *image)
{
	const char *start = apus_ros_skip_blanks(*at), *end;
	bool is_quoted = (*start == '"' || *start == '\'') &&
			 (type->kind == APUS_KIND_STRING || apus_ros_is_wstring(type));
	char quote = *start, *text, *to;

	if (is_quoted) {
		for (end = ++start; *end != quote; end += 1 + (end[0] == '\\' && end[1] == quote))
			if (*end == '\0')
				return apus_ros_fail(APUS_EINVAL, "the closing %c is missing",
						     quote);
	} else {
		end = start + strcspn(start, ends);
		while (end > start && strchr(" \t", end[-1]))
			end--;
	}
	*at = apus_ros_skip_blanks(end + is_quoted);
	to = text = apus_ros_allocate(types, (size_t)(end - start) + 1);
	if (!text)
		return APUS_ENOMEM;
	for (; start < end; start++)
		if (!is_quoted || start[0] != '\\' || start[1] != quote)
			*to++ = *start;
	return store(types, type, text, image);
}

static int parse_list(struct apus_ros_types *types, const struct apus_type *type, const char **at,
		      void *image)
{
	size_t stride = type->element->size_bytes;
	uint32_t room = type->bound, count = 0, commas = 0;
	uint8_t *elements = image;

	if (**at != '[')
		return apus_ros_fail(APUS_EINVAL, "the default of an array is written [a, b]");
	for (const char *c = *at; *c; c++)
		commas += *c == ',';
	if (type->kind == APUS_KIND_SEQUENCE) {
		room = room == 0 || room > commas ? commas + 1 : room;
		elements = apus_ros_allocate(types, room * stride);
		if (!elements)
			return APUS_ENOMEM;
	}
	for (*at = apus_ros_skip_blanks(*at + 1); **at != ']'; count++) {
		int rc;

		if (count > 0 && *(*at)++ != ',')
			return apus_ros_fail(APUS_EINVAL, "a comma or ] is expected");
		if (count == room)
			return apus_ros_fail(APUS_EINVAL, "more than %u values", room);
		rc = parse_value(types, type->element, at, ",]#", elements + count * stride);
		if (rc != 0)
			return rc;
	}
	*at = apus_ros_skip_blanks(*at + 1);
	if (type->kind == APUS_KIND_SEQUENCE)
		*(struct apus_sequence *)image =
			(struct apus_sequence){.length = count, .data = elements};
	else if (count != room)
		return apus_ros_fail(APUS_EINVAL, "%u values for an array of %u", count, room);
	return 0;
}

int apus_ros_parse_literal(struct apus_ros_types *types, const struct apus_type *type,
			   const char *text, const void **image_out)
{
	void *image = apus_ros_allocate(types, type->size_bytes);
	int rc;

	if (!image)
		return APUS_ENOMEM;
	*image_out = image;
	rc = type->element && !apus_ros_is_wstring(type)
		     ? parse_list(types, type, &text, image)
		     : parse_value(types, type, &text, "#", image);
	if (rc == 0 && *text != '\0' && *text != '#')
		return apus_ros_fail(APUS_EINVAL, "\"%.40s\" follows the value", text);
	return rc;
}
