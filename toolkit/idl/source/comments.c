/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finding annotations in comments; see comments.h.
 *
 * A comment on a line of its own may also be code that someone has switched off, as in
 * `//@key long id;` or `//@mutable`. So there only the exact forms of Connext count.
 */
#include "toolkit/idl/source/comments.h"

#include "toolkit/idl/names.h"
#include "toolkit/idl/source/annotations.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#define BLANKS " \t\r"

static const char *const of_connext[] = {"extensibility", "id",        "key",
					 "optional",      "top_level", NULL};
static const char *const with_argument[] = {"autoid", "bit_bound", "bitbound", "extensibility",
					    "id",     "position",  "value",    NULL};
static const char *const with_brackets[] = {
	"data_representation", "default", "max", "min", "range", "unit", NULL};
static const char *const booleans[] = {"false", "true", NULL};

static char *word_at(const char *text)
{
	int bytes = 0;

	while (isalnum((unsigned char)text[bytes]) || text[bytes] == '_' || text[bytes] == '-')
		bytes++;
	return idl_printf("%.*s", bytes, text);
}

/* The length of the text in round brackets, with them; 0 if there is none. */
static size_t group_bytes(const char *text)
{
	const char *at = text;
	int depth = 0;

	if (*text != '(')
		return 0;
	do {
		depth += (*at == '(') - (*at == ')');
		at = *at == '"' || *at == '\'' ? idl_skip_literal(at) : at + 1;
	} while (depth > 0 && *at);
	return depth == 0 ? (size_t)(at - text) : 0;
}

/* As in `//@id of the tank` or `//@unit metres`. */
static bool is_prose(const char *name, const char *argument)
{
	static const char *const kinds[] = {"appendable", "extensible", "final", "hash",
					    "mutable",    "sequential", NULL};

	if (!idl_is_among(name, with_argument))
		return idl_is_among(name, with_brackets);
	return !*argument || (islower((unsigned char)*argument) && !strchr(argument, '_') &&
			      !idl_is_among(argument, kinds));
}

/* `comment` starts with "//@". Returns the end of the annotation, or NULL if it is none. */
static char *expose(const struct idl_lexeme *place, char *comment, bool follows_code)
{
	char *name = word_at(comment + 3), *end = comment + 3 + strlen(name);
	const char *argument, *exposed, *rest;
	size_t group;

	for (char *dash = name; (dash = strchr(dash, '-'));)
		*dash = '_';
	if (!isalpha((unsigned char)*name) || strncasecmp(name, "copy", strlen("copy")) == 0)
		return NULL;
	end += strspn(end, BLANKS);
	group = group_bytes(end);
	argument = word_at(end);
	if (!group && is_prose(name, argument)) {
		idl_warn(place,
			 "//@%s is read as a comment; to apply it, put its argument in brackets",
			 name);
		return NULL;
	}
	if (!idl_is_among(name, with_argument) && !idl_is_among(argument, booleans))
		argument = "";
	exposed = *argument ? idl_printf("@@%s(%s)", name, argument)
			    : idl_printf("@@%s%.*s", name, (int)group, end);
	end += group + strlen(argument);
	rest = end + strspn(end, BLANKS);
	if (!follows_code && idl_changes_type(name) &&
	    (!idl_is_among(name, of_connext) || group || (*rest && *rest != '/'))) {
		idl_warn(place, "//@%s is read as a comment; to apply it, remove the slashes",
			 name);
		return NULL;
	}
	for (; comment < end; comment++)
		*comment = (char)(*exposed ? *exposed++ : ' ');
	return end;
}

static void read_comment(const struct idl_lexeme *place, char *comment, bool follows_code)
{
	while (strncmp(comment, "//@", 3) == 0) {
		char *end = expose(place, comment, follows_code);

		if (!end)
			return;
		for (comment = end; *comment && strncmp(comment, "//@", 3) != 0; comment++) {
			if (*comment == '@' && idl_changes_type(word_at(comment + 1)))
				idl_warn(place, "@%s is read as a comment; write // before it",
					 word_at(comment + 1));
			*comment = ' ';
		}
	}
	for (; follows_code && (comment = strchr(comment, '@')); comment++)
		if (idl_is_among(word_at(comment + 1), of_connext))
			idl_warn(
				place,
				"@%s is read as a comment; to apply it, start the comment with //@",
				word_at(comment + 1));
}

void idl_expose_comments(const char *path, char *text)
{
	struct idl_lexeme place = {.file = path, .line = 1};
	char first = '\0'; /* of the code in this line */

	while (*text) {
		size_t bytes = idl_comment_bytes(text);

		if (bytes && text[1] == '/' && first != '#') {
			const char after = text[bytes];

			text[bytes] = '\0';
			read_comment(&place, text, first != '\0');
			text[bytes] = after;
		} else if (!bytes && text[0] == '/' && text[1] == '*') {
			return; /* the preprocessor reports that it has no end */
		} else if (!bytes) {
			bytes = strchr("\"'", *text) ? (size_t)(idl_skip_literal(text) - text) : 1;
			if (!first && !isspace((unsigned char)*text))
				first = *text;
		}
		for (; bytes > 0; bytes--)
			if (*text++ == '\n') {
				place.line++;
				first = '\0';
			}
	}
}
