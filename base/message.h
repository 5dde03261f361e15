/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A printf call that is put off. Capturing copies the arguments, strings included, and takes no
 * lock, memory or system call. Another thread can format the message later, or it is never formatted.
 *
 * The format must be a literal. It may use the conversions d i u x X o c s p e f g with flags,
 * a width, a precision (".*" for strings only) and the sizes h, l, ll and z.
 */
#ifndef APUS_BASE_MESSAGE_H
#define APUS_BASE_MESSAGE_H

#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

/** Room for the text of any message. */
#define APUS_MESSAGE_TEXT_BYTES 1024

/** For a struct apus_guid, or anything else with 16 `bytes`: the format and its arguments. */
#define APUS_GUID_FORMAT "%08x.%08x.%08x:%08x"
#define APUS_GUID_ARGS(guid)                                                  \
	apus_message_word((guid).bytes), apus_message_word((guid).bytes + 4), \
		apus_message_word((guid).bytes + 8), apus_message_word((guid).bytes + 12)

struct apus_message {
	const char *format;
	uint32_t argument_bytes;
	/* Eight bytes for a number; a string with its NUL. Long strings are cut to fit. */
	char arguments[740];
};

/** Four bytes in network order, as a number. */
static inline uint32_t apus_message_word(const uint8_t *at)
{
	return (uint32_t)at[0] << 24 | (uint32_t)at[1] << 16 | (uint32_t)at[2] << 8 | at[3];
}

void apus_message_capture(struct apus_message *message, const char *format, va_list arguments);

/** Writes the text. Control characters in strings, which may come from peers, become \xNN. */
void apus_message_format(const struct apus_message *message, char *text_out, size_t text_bytes);

#endif
