/* SPDX-License-Identifier: Apache-2.0 */
/* Tells the characters of untrusted text apart. */
#ifndef APUS_BASE_SHARED_UTF8_H
#define APUS_BASE_SHARED_UTF8_H

#include <stddef.h>
#include <stdint.h>

/** The bytes of the well-formed character at `text` (RFC 3629), or 0. It reads at most `left` bytes, which
 *  is 1 or more, and none behind a NUL. */
static inline size_t apus_utf8_length(const char *text, size_t left)
{
	const uint8_t *s = (const uint8_t *)text;
	const size_t n = s[0] < 0x80 ? 1 : s[0] < 0xc2 ? 0 : s[0] < 0xe0 ? 2 : s[0] < 0xf0 ? 3 : 4;

	if (n == 0 || n > left || s[0] > 0xf4)
		return 0;
	for (size_t i = 1; i < n; i++)
		if ((s[i] & 0xc0) != 0x80)
			return 0;
	/* Overlong forms, surrogates, and numbers beyond U+10FFFF. */
	if ((s[0] == 0xe0 && s[1] < 0xa0) || (s[0] == 0xed && s[1] > 0x9f) ||
	    (s[0] == 0xf0 && s[1] < 0x90) || (s[0] == 0xf4 && s[1] > 0x8f))
		return 0;
	return n;
}

/** The number of a well-formed character. */
static inline uint32_t apus_utf8_code(const char *text)
{
	const uint8_t *s = (const uint8_t *)text;
	const int more = (s[0] >= 0xc0) + (s[0] >= 0xe0) + (s[0] >= 0xf0);
	uint32_t code = more ? s[0] & 0x3fU >> more : s[0];

	for (int i = 1; i <= more; i++)
		code = code << 6 | (s[i] & 0x3fU);
	return code;
}

/** True if a well-formed character is one that a terminal may obey: C0, C1, a line or paragraph separator, or one
 *  of Unicode's Bidi_Control. Its number is below 0x10000. */
static inline bool apus_utf8_is_control(const char *text)
{
	const uint32_t c = apus_utf8_code(text);

	return c < 0x20 || (c >= 0x7f && c < 0xa0) || c == 0x061c || c == 0x200e || c == 0x200f ||
	       (c >= 0x2028 && c <= 0x202e) || (c >= 0x2066 && c <= 0x2069);
}

/** The bytes of the character at a string's start if a terminal may get it, and otherwise 0. */
static inline size_t apus_utf8_printable(const char *text)
{
	const size_t length = apus_utf8_length(text, SIZE_MAX);

	return length && !apus_utf8_is_control(text) ? length : 0;
}

#endif
