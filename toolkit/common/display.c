/* SPDX-License-Identifier: Apache-2.0 */
/* Untrusted names and large numbers, made fit for output; see display.h. */
#include "toolkit/common/display.h"

#include <stdlib.h>
#include <string.h>

#include "base/shared/utf8.h"

/* A name of 255 bytes that are all escaped fits. */
#define BUFFER_BYTES 1032
#define BUFFERS      8

static char *next_buffer(void)
{
	static thread_local char buffers[BUFFERS][BUFFER_BYTES];
	static thread_local unsigned next;

	return buffers[next++ % BUFFERS];
}

const char *shown(const char *text)
{
	char *out = next_buffer();
	size_t at = 0;

	while (*text && at < BUFFER_BYTES - 8) {
		size_t length = apus_utf8_printable(text);

		if (length == 0) {
			at += (size_t)snprintf(out + at, 5, "\\x%02x", (uint8_t)*text++);
			continue;
		}
		memcpy(out + at, text, length);
		at += length;
		text += length;
	}
	snprintf(out + at, 4, "%s", *text ? "..." : "");
	return out;
}

const char *shown_bytes(uint64_t bytes)
{
	static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB"};
	char *out = next_buffer();
	double value = (double)bytes;
	size_t unit = 0;

	for (; value >= 1024 && unit < 4; unit++)
		value /= 1024;
	snprintf(out, BUFFER_BYTES, "%.*f %s", unit > 0, value, units[unit]);
	return out;
}

void print_json_text(FILE *to, const char *text)
{
	flockfile(to);
	putc_unlocked('"', to);
	while (*text) {
		size_t length = apus_utf8_length(text, SIZE_MAX);

		if (length == 0)
			fputs("\\ufffd", to);
		else if (apus_utf8_is_control(text))
			fprintf(to, "\\u%04x", apus_utf8_code(text));
		else if (*text == '"' || *text == '\\')
			fprintf(to, "\\%c", *text);
		else if (length == 1)
			putc_unlocked(*text, to);
		else
			fwrite(text, 1, length, to);
		text += length ? length : 1;
	}
	putc_unlocked('"', to);
	funlockfile(to);
}
