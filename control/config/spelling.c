/* SPDX-License-Identifier: Apache-2.0 */
/* The ways in which people write values and names, reduced to the one that the parser knows. */
#include "control/config/internal.h"
#include "base/shared/units.h"

#include <stdio.h>
#include <string.h>

#define BLANKS         " \t\f\v"
#define NO_BREAK_SPACE "\xc2\xa0"
#define DIGITS         "0123456789"
/* Longer than the name of any setting. */
#define NAME_BYTES 64

static const char *const yes_words[] = {"on", "true", "yes", "1", NULL};
static const char *const no_words[] = {"off", "false", "no", "0", NULL};

/* tolower() would follow the application's locale. */
static char lower(char c)
{
	return (char)(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
}

/* Text that was copied from a web page has no-break spaces. */
char *apus_ctl_trim(char *text)
{
	char *end = text + strlen(text);

	while (*text && (strchr(BLANKS, *text) || strncmp(text, NO_BREAK_SPACE, 2) == 0))
		text += *text == NO_BREAK_SPACE[0] ? 2 : 1;
	while (end > text && (strchr(BLANKS, end[-1]) ||
			      (end - text >= 2 && strncmp(end - 2, NO_BREAK_SPACE, 2) == 0)))
		end -= end[-1] == NO_BREAK_SPACE[1] ? 2 : 1;
	*end = 0;
	return text;
}

static bool is_among(const char *const *words, const char *word)
{
	while (*words && strcmp(*words, word) != 0)
		words++;
	return *words != NULL;
}

/* The one of `choices` that is `word`, or else that means the same yes or no; else `word`. */
static const char *choose(const char *const *choices, const char *word)
{
	const char *const *synonyms = is_among(yes_words, word) ? yes_words : no_words;

	if (is_among(choices, word) || !is_among(synonyms, word))
		return word;
	while (*choices && !is_among(synonyms, *choices))
		choices++;
	return *choices ? *choices : word;
}

/* Removes the spaces between a number and its unit. */
static void join_unit(char *text)
{
	char *end = text + strspn(text, DIGITS ".");
	char *unit = end + strspn(end, " ");

	if (end > text && *unit >= 'a' && *unit <= 'z')
		memmove(end, unit, strlen(unit) + 1);
}

/* Rewrites "1.5m" as a whole number of the setting's unit, if it is one. */
static void convert_size(const struct apus_ctl_setting *s, char text[APUS_CTL_SPELLING_BYTES])
{
	const int64_t divisor = strcmp(s->shown.unit, "MiB") == 0 ? 1 << 20 : 1;
	int64_t bytes;

	if ((divisor > 1 || strcmp(s->shown.unit, "bytes") == 0) && *apus_unit_of(text) &&
	    apus_parse_size(text, &bytes) && bytes % divisor == 0)
		snprintf(text, APUS_CTL_SPELLING_BYTES, "%lld", (long long)(bytes / divisor));
}

const char *apus_ctl_setting_respell(const struct apus_ctl_setting *setting, const char *value,
				     char buffer[APUS_CTL_SPELLING_BYTES])
{
	static const char *const switch_words[] = {"on", "off", NULL};
	size_t length = strlen(value);

	if (length >= APUS_CTL_SPELLING_BYTES)
		return value;
	for (size_t i = 0; i <= length; i++)
		buffer[i] = lower(value[i]);
	switch (setting->kind) {
	case APUS_CTL_KIND_SWITCH: return choose(switch_words, buffer);
	case APUS_CTL_KIND_WORD: return choose(setting->words, buffer);
	case APUS_CTL_KIND_DURATION: join_unit(buffer); return buffer;
	case APUS_CTL_KIND_OPTION:
		return buffer[0] != '0' && is_among(no_words, buffer) ? "no" : buffer;
	case APUS_CTL_KIND_NUMBER:
	case APUS_CTL_KIND_LIMIT:
	case APUS_CTL_KIND_AUTO:
		join_unit(buffer);
		convert_size(setting, buffer);
		return buffer;
	default:
		/* The only keyword among free text is "auto", where that is the default. */
		return strcmp(buffer, "auto") == 0 &&
				       strcmp(setting->shown.default_value, "auto") == 0
			       ? buffer
			       : value;
	}
}

const struct apus_ctl_setting *apus_ctl_setting_find(const char *name)
{
	for (size_t i = 0; i < apus_ctl_setting_count; i++) {
		const char *known = apus_ctl_settings[i].shown.name, *given = name;

		while (*known && *known == lower(*given))
			known++, given++;
		if (!*known && !*given)
			return &apus_ctl_settings[i];
	}
	return NULL;
}

static bool is_same_letter(char a, char b)
{
	return lower(a) == lower(b) || (a == '_' && b == '.');
}

/* Levenshtein distance; `known` is shorter than NAME_BYTES. */
static size_t distance(const char *given, const char *known)
{
	size_t length = strnlen(known, NAME_BYTES - 1), row[NAME_BYTES];

	for (size_t k = 0; k <= length; k++)
		row[k] = k;
	for (; *given; given++) {
		size_t diagonal = row[0]++;

		for (size_t k = 1; k <= length; k++) {
			size_t replace = diagonal + !is_same_letter(*given, known[k - 1]);
			size_t skip = 1 + (row[k] < row[k - 1] ? row[k] : row[k - 1]);

			diagonal = row[k];
			row[k] = replace < skip ? replace : skip;
		}
	}
	return row[length];
}

bool apus_ctl_is_near(const char *given, const char *known)
{
	return strlen(given) < NAME_BYTES && distance(given, known) <= 2;
}

const struct apus_ctl_setting *apus_ctl_setting_near(const char *name)
{
	const struct apus_ctl_setting *nearest = NULL;
	size_t least = 3;

	for (size_t i = 0; i < apus_ctl_setting_count && strlen(name) < NAME_BYTES; i++) {
		size_t d = distance(name, apus_ctl_settings[i].shown.name);

		if (d < least && 2 * d < strlen(name)) {
			least = d;
			nearest = &apus_ctl_settings[i];
		}
	}
	return nearest;
}
