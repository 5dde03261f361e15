/* SPDX-License-Identifier: Apache-2.0 */
/* The JSON lines of the commands; see emit.h. */
#include "toolkit/json/emit.h"

#include "toolkit/common/display.h"
#include "toolkit/json/base64.h"

#include <inttypes.h>
#include <math.h>

static thread_local struct {
	FILE *to;
	uint64_t arrays; /* a bit for each open level, the innermost lowest; set for an array */
	unsigned depth;
	bool needs_comma;
} line;

static FILE *begin_value(const char *key)
{
	if (line.needs_comma)
		putc_unlocked(',', line.to);
	line.needs_comma = true;
	if (key) {
		print_json_text(line.to, key);
		putc_unlocked(':', line.to);
	}
	return line.to;
}

static void open_level(const char *key, bool is_array)
{
	fputc(is_array ? '[' : '{', begin_value(key));
	line.arrays = line.arrays << 1 | is_array;
	line.depth++;
	line.needs_comma = false;
}

void emit_begin(FILE *to)
{
	flockfile(to);
	line.to = to;
	line.needs_comma = false;
	open_level(NULL, false);
}

void emit_end(void)
{
	while (line.depth)
		emit_close();
	putc_unlocked('\n', line.to);
	funlockfile(line.to);
}

void emit_object(const char *key)
{
	open_level(key, false);
}

void emit_array(const char *key)
{
	open_level(key, true);
}

void emit_close(void)
{
	putc_unlocked(line.arrays & 1 ? ']' : '}', line.to);
	line.arrays >>= 1;
	line.depth--;
	line.needs_comma = true;
}

void emit_text(const char *key, const char *text)
{
	if (text)
		print_json_text(begin_value(key), text);
}

void emit_bool(const char *key, bool value)
{
	emit_json(key, value ? "true" : "false");
}

void emit_int(const char *key, int64_t value)
{
	fprintf(begin_value(key), "%" PRId64, value);
}

void emit_uint(const char *key, uint64_t value)
{
	fprintf(begin_value(key), "%" PRIu64, value);
}

void emit_real(const char *key, double value, int decimals)
{
	if (isfinite(value))
		fprintf(begin_value(key), "%.*f", decimals, value);
	else
		emit_json(key, "null");
}

void emit_base64(const char *key, const uint8_t *data, size_t bytes)
{
	char text[4096];

	fputc('"', begin_value(key));
	for (size_t at = 0, step; at < bytes; at += step) {
		step = bytes - at < 3072 ? bytes - at : 3072;
		base64_encode(data + at, step, text);
		fwrite(text, 1, base64_length(step), line.to);
	}
	fputc('"', line.to);
}

void emit_json(const char *key, const char *json)
{
	fputs(json, begin_value(key));
}
