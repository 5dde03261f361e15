/* SPDX-License-Identifier: Apache-2.0 */
/* Patterns for topic names; see patterns.h. */
#include "tools/qos/patterns.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "toolkit/common/terminal.h"
#include "tools/qos/tree.h"

#define PATTERN_BYTES_MAX 255
/* Patterns with many stars overlap in exponentially many ways. */
#define STEPS_MAX   100000
#define RESULTS_MAX 64
#define WORK_MAX    100000000

/* Bounds the time for all patterns together, which grows with the square of their number. */
static void count_work(void)
{
	static int work;

	if (++work > WORK_MAX)
		exit(complain_failed(
			"the profiles have too many topic filters; import fewer at a time"));
}

static bool is_literal(const char *pattern)
{
	return !strpbrk(pattern, "*?[\\");
}

/* A star of `wide` takes the wildcards of `narrow` as text. A question mark or a bracket must not. */
bool pattern_covers(const char *wide, const char *narrow)
{
	const bool is_safe =
		is_literal(narrow) || (!strpbrk(wide, "?[\\") && !strpbrk(narrow, "[\\"));

	count_work();
	return strcmp(wide, narrow) == 0 || strcmp(wide, "*") == 0 ||
	       (is_safe && fnmatch(wide, narrow, 0) == 0);
}

bool patterns_cover(const struct pattern *list, const char *narrow)
{
	while (list && !pattern_covers(list->text, narrow))
		list = list->next;
	return list != NULL;
}

bool patterns_add(struct pattern **list, const char *text)
{
	if (patterns_cover(*list, text))
		return false;
	while (*list)
		list = &(*list)->next;
	*list = tree_allocate(sizeof(**list));
	(*list)->text = tree_format("%s", text);
	return true;
}

/* ---- intersection ---- */

struct overlap {
	struct pattern **list;
	char text[2 * PATTERN_BYTES_MAX + 1];
	int steps, results;
	bool is_incomplete;
};

/* The length of the part that stands for one character: a character, a question mark, an escape or a bracket. */
static size_t token_bytes(const char *p)
{
	const char *first = p + 1 + (*p == '[' && (p[1] == '!' || p[1] == '^'));
	const char *end = *p == '[' && *first ? strchr(first + 1, ']') : NULL;

	return end ? (size_t)(end - p) + 1 : 1u + (*p == '\\' && p[1]);
}

/* Whether the first token of `a` fits every character that the first token of `b` fits. */
static bool token_covers(const char *a, const char *b)
{
	char wide[PATTERN_BYTES_MAX + 1] = "", narrow[PATTERN_BYTES_MAX + 1] = "";

	memcpy(wide, a, token_bytes(a));
	memcpy(narrow, b, token_bytes(b));
	return *a == '?' || pattern_covers(wide, narrow);
}

static void overlap(struct overlap *o, const char *a, const char *b, size_t bytes);

/* Puts the first token of `from` into the result, and goes on with `a` and `b`. */
static void advance(struct overlap *o, const char *from, const char *a, const char *b, size_t bytes)
{
	const bool is_repeated = *from == '*' && bytes && o->text[bytes - 1] == '*';

	memcpy(o->text + bytes, from, token_bytes(from));
	overlap(o, a, b, bytes + (is_repeated ? 0 : token_bytes(from)));
}

static void overlap(struct overlap *o, const char *a, const char *b, size_t bytes)
{
	count_work();
	if (++o->steps > STEPS_MAX || o->results == RESULTS_MAX) {
		o->is_incomplete = true;
	} else if (!*a && !*b) {
		o->text[bytes] = '\0';
		o->results += patterns_add(o->list, o->text);
	} else if (*a == '*' && *b == '*') {
		advance(o, a, a + 1, b, bytes);
		advance(o, a, a, b + 1, bytes);
	} else if (*a == '*') {
		if (*b)
			advance(o, b, a, b + token_bytes(b), bytes);
		overlap(o, a + 1, b, bytes);
	} else if (*b == '*') {
		overlap(o, b, a, bytes);
	} else if (*a && *b && (token_covers(a, b) || token_covers(b, a))) {
		advance(o, token_covers(a, b) ? b : a, a + token_bytes(a), b + token_bytes(b),
			bytes);
	} else if (*a && *b && token_bytes(a) > 1 && token_bytes(b) > 1) {
		o->is_incomplete = true;
	}
}

bool patterns_intersect(const char *a, const char *b, struct pattern **list)
{
	struct overlap o = {list};

	if (pattern_covers(a, b) || pattern_covers(b, a))
		patterns_add(list, pattern_covers(a, b) ? b : a);
	else if (strlen(a) > PATTERN_BYTES_MAX || strlen(b) > PATTERN_BYTES_MAX)
		return false;
	else if (!is_literal(a) && !is_literal(b))
		overlap(&o, a, b, 0);
	return !o.is_incomplete;
}
