/* SPDX-License-Identifier: Apache-2.0 */
/* A string that is built in a buffer of fixed size. As with snprintf(), what does not fit is cut off and counted. */
#ifndef APUS_BASE_SHARED_TEXT_H
#define APUS_BASE_SHARED_TEXT_H

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

struct apus_text {
	char *at;      /**< ends with a NUL, unless `bytes` is 0 */
	size_t bytes;  /**< of the buffer */
	size_t length; /**< of the whole string, including what was cut off */
};

/** Begins an empty string. With 0 bytes, `buffer` may be NULL. */
static inline struct apus_text apus_text_begin(char *buffer, size_t bytes)
{
	if (bytes)
		*buffer = '\0';
	return (struct apus_text){buffer, bytes, 0};
}

/** Whether the buffer is too small for the string and its NUL. */
static inline bool apus_text_is_cut(const struct apus_text *t)
{
	return t->length >= t->bytes;
}

static inline void apus_text_append(struct apus_text *t, const char *string)
{
	const size_t length = strlen(string);

	if (!apus_text_is_cut(t)) {
		const size_t room = t->bytes - t->length - 1, kept = length < room ? length : room;

		memcpy(t->at + t->length, string, kept);
		t->at[t->length + kept] = '\0';
	}
	t->length += length;
}

[[gnu::format(printf, 2, 3)]] static inline void apus_text_printf(struct apus_text *t,
								  const char *format, ...)
{
	const size_t room = apus_text_is_cut(t) ? 0 : t->bytes - t->length;
	va_list arguments;
	int length;

	va_start(arguments, format);
	length = vsnprintf(room ? t->at + t->length : nullptr, room, format, arguments);
	va_end(arguments);
	t->length += length > 0 ? (size_t)length : 0;
}

#endif
