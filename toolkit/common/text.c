/* SPDX-License-Identifier: Apache-2.0 */
/* Numbers and durations as text; see text.h. */
#include "toolkit/common/text.h"
#include "base/shared/units.h"

#include <apus/core.h>

#include <string.h>

/** Longest word words_are_near() looks at; longer ones are near nothing. */
#define WORD_BYTES_MAX 40

bool text_to_number(const char *text, int64_t min, int64_t max, int64_t *value_out)
{
	bool negative = *text == '-';
	int64_t value = 0;

	if (negative)
		text++;
	if (!*text)
		return false;
	for (; *text; text++) {
		int digit = *text - '0';

		if (digit < 0 || digit > 9 || __builtin_mul_overflow(value, 10, &value) ||
		    __builtin_add_overflow(value, negative ? -digit : digit, &value))
			return false;
	}
	if (value < min || value > max)
		return false;
	*value_out = value;
	return true;
}

bool text_to_seconds(const char *text, int64_t *ns_out)
{
	return !*apus_unit_of(text) && apus_parse_scaled(text, APUS_SECOND_NS, ns_out);
}

bool text_to_duration(const char *text, int64_t *ns_out)
{
	return apus_parse_duration(text, ns_out);
}

const char *duration_to_text(int64_t ns, char text_out[DURATION_TEXT_BYTES])
{
	apus_format_duration(ns, "0s", text_out, DURATION_TEXT_BYTES);
	return text_out;
}

/* Levenshtein's distance, one row at a time. */
static size_t distance(const char *a, size_t a_bytes, const char *b, size_t b_bytes)
{
	size_t row[WORD_BYTES_MAX + 1];

	for (size_t j = 0; j <= b_bytes; j++)
		row[j] = j;
	for (size_t i = 1; i <= a_bytes; i++) {
		size_t diagonal = row[0];

		row[0] = i;
		for (size_t j = 1; j <= b_bytes; j++) {
			size_t best = diagonal + (a[i - 1] != b[j - 1]);

			diagonal = row[j];
			best = row[j] + 1 < best ? row[j] + 1 : best;
			row[j] = row[j - 1] + 1 < best ? row[j - 1] + 1 : best;
		}
	}
	return row[b_bytes];
}

size_t words_distance(const char *a, const char *b)
{
	size_t a_bytes = strlen(a), b_bytes = strlen(b);

	if (a_bytes > WORD_BYTES_MAX || b_bytes > WORD_BYTES_MAX || a_bytes == 0)
		return SIZE_MAX;
	return distance(a, a_bytes, b, b_bytes);
}

bool words_are_near(const char *a, const char *b)
{
	return words_distance(a, b) <= (strlen(b) <= 4 ? 1 : 2);
}
