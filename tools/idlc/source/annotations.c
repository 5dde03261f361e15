/* SPDX-License-Identifier: Apache-2.0 */
/* Filtering of annotations; see annotations.h. */
#include "tools/idlc/source/annotations.h"

#include <string.h>
#include <strings.h>

/* What changes a type. Those that Apus cannot honour stay too, so that refuse.c sees them. */
static const char *const meaningful[] = {
	"appendable",
	"autoid",
	"bit_bound",
	"data_representation",
	"default",
	"default_literal",
	"default_nested",
	"extensibility",
	"external",
	"final",
	"hashid",
	"id",
	"ignore_literal_names",
	"key",
	"max",
	"min",
	"must_understand",
	"mutable",
	"nested",
	"non_serialized",
	"optional",
	"position",
	"range",
	"topic",
	"try_construct",
	"unit",
	"value",
	NULL,
};

/* Arguments of @extensibility in XTypes 1.1, and today. */
static const char *const old_spellings[][2] = {
	{"FINAL_EXTENSIBILITY", "FINAL"},
	{"EXTENSIBLE_EXTENSIBILITY", "APPENDABLE"},
	{"MUTABLE_EXTENSIBILITY", "MUTABLE"},
};

/* Returns the token after the one that closes the bracket at `t`. */
static struct idl_lexeme *skip_group(struct idl_lexeme *t, const char *open, const char *close)
{
	int depth = 0;

	do {
		depth += idl_token_is(t, open) - idl_token_is(t, close);
		t++;
	} while (depth > 0 && t->kind != IDL_END);
	return t;
}

/* ROS 2 writes the default of an array as text, "(1, 2)". That is only the initial value of its
 * message classes. `type` follows the annotation. */
static bool is_list_default(const struct idl_lexeme *type)
{
	const char *value = type[-2].text;

	while (idl_token_is(type, "@") && type[1].kind == IDL_WORD)
		type = idl_token_is(&type[2], "(")
			       ? skip_group((struct idl_lexeme *)type + 2, "(", ")")
			       : type + 2;
	return value[0] == '"' && (value[1] == '(' || value[1] == '[') &&
	       !idl_token_is(type, "string");
}

/* Returns the end of the annotation whose "@" is `at`. */
static struct idl_lexeme *read_annotation(struct idl_lexeme *at, bool *keep_out)
{
	struct idl_lexeme *name = at + 1, *end = at + 2;
	const char *const *known = meaningful;

	*keep_out = false;
	if (idl_token_is(name, "annotation") && end->kind == IDL_WORD &&
	    idl_token_is(end + 1, "{")) {
		end = skip_group(end + 1, "{", "}");
		return end + idl_token_is(end, ";");
	}
	while (idl_token_is(end, "::") && end->glued && end[1].kind == IDL_WORD)
		end += 2;
	while (*known && strcasecmp(*known, name->text) != 0)
		known++;
	if (*known && end == at + 2) {
		name->text = *known;
		*keep_out = true;
	}
	if (!idl_token_is(end, "("))
		return end;
	for (size_t i = 0; i < sizeof(old_spellings) / sizeof(old_spellings[0]); i++)
		if (idl_token_is(name, "extensibility") &&
		    idl_token_is(end + 1, old_spellings[i][0]))
			end[1].text = old_spellings[i][1];
	end = skip_group(end, "(", ")");
	if (idl_token_is(name, "default") && is_list_default(end))
		*keep_out = false;
	return end;
}

void idl_clean_annotations(struct idl_tokens *tokens)
{
	struct idl_lexeme *from = tokens->at, *to = tokens->at;

	while (from->kind != IDL_END) {
		const bool is_annotation = idl_token_is(from, "@") && from[1].kind == IDL_WORD;
		bool keep = true;
		struct idl_lexeme *end = is_annotation ? read_annotation(from, &keep) : from + 1;

		for (; from < end; from++) {
			from->in_annotation = is_annotation;
			if (keep)
				*to++ = *from;
		}
		from->glued = from->glued && keep;
	}
	tokens->count = (uint32_t)(to - tokens->at);
	memmove(to, from, 3 * sizeof(*to));
}
