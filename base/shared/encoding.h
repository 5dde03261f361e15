/* SPDX-License-Identifier: Apache-2.0 */
/* The encodings of text: byte order marks, and UTF-16 both ways. Any thread. */
#ifndef APUS_BASE_SHARED_ENCODING_H
#define APUS_BASE_SHARED_ENCODING_H

#include <iconv.h>
#include <stdint.h>
#include <string.h>
#include <sys/types.h>

#define APUS_BYTE_ORDER_MARK "\xef\xbb\xbf"

/** The length of the byte order mark that a UTF-8 text begins with; 0 if it has none. */
static inline size_t apus_mark_bytes(const char *text)
{
	return strncmp(text, APUS_BYTE_ORDER_MARK, 3) == 0 ? 3 : 0;
}

/** Converts between two encodings of iconv(). Returns the bytes written, or -1. */
static inline ssize_t apus_recode(const char *to, const char *from, const void *text, size_t bytes,
				  void *out, size_t out_bytes)
{
	iconv_t converter = iconv_open(to, from);
	char *in = (char *)text, *at = out;

	if ((intptr_t)converter == -1)
		return -1;
	(void)iconv(converter, &in, &bytes, &at, &out_bytes);
	iconv_close(converter);
	return bytes ? -1 : at - (char *)out;
}

/** Converts UTF-8 to UTF-16 units of 2 bytes, or of 4 as ROS 2 keeps them. `units` has room for `bytes` of them.
 *  Returns their number, or -1 if the text is not UTF-8. */
static inline ssize_t apus_to_utf16(const char *text, size_t bytes, void *units, bool is_ros)
{
	const char *native = __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__ ? "UTF-16BE" : "UTF-16LE";
	const ssize_t written = apus_recode(native, "UTF-8", text, bytes, units, 2 * bytes);

	for (ssize_t i = written / 2 - 1; is_ros && i >= 0; i--) {
		uint16_t unit;

		memcpy(&unit, (char *)units + 2 * i, sizeof(unit));
		((uint32_t *)units)[i] = unit;
	}
	return written < 0 ? -1 : written / 2;
}

#endif
