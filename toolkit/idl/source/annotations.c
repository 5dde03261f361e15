/* SPDX-License-Identifier: Apache-2.0 */
/* Filtering of annotations; see annotations.h. */
#include "toolkit/idl/source/annotations.h"

#include "toolkit/idl/names.h"

#include <ctype.h>
#include <search.h>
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

/* Annotations of IDL 4.2, XTypes and the vendors that change neither keys nor bytes. */
static const char *const harmless[] = {"ami",
				       "copy",
				       "copy_c",
				       "copy_c_declaration",
				       "copy_declaration",
				       "copy_java",
				       "cpp_mapping",
				       "csharp_mapping",
				       "ignore_literal_names",
				       "java_mapping",
				       "language_binding",
				       "oneway",
				       "resolve_name",
				       "service",
				       "shared",
				       "transfer_mode",
				       "use_vector",
				       "verbatim",
				       NULL};

/* Names in XTypes 1.1, Connext and OpenDDS, and the standard ones. */
static const char *const other_names[][2] = {
	{"BitBound", "bit_bound"},
	{"BitSet", "bit_set"},
	{"MustUnderstand", "must_understand"},
	{"OpenDDS::data_representation", "data_representation"},
	{"allowed_data_representation", "data_representation"},
	{"top_level", "nested"}, /* with the opposite argument */
};

/* Arguments of @extensibility in XTypes 1.1, and today. */
static const char *const old_spellings[][2] = {
	{"FINAL_EXTENSIBILITY", "FINAL"},           {"EXTENSIBLE_EXTENSIBILITY", "APPENDABLE"},
	{"APPENDABLE_EXTENSIBILITY", "APPENDABLE"}, {"EXTENSIBLE", "APPENDABLE"},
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

struct idl_lexeme *idl_skip_annotations(struct idl_lexeme *t)
{
	while (t->in_annotation)
		t++;
	return t;
}

struct idl_lexeme *idl_find_annotation(struct idl_lexeme *first, const char *name)
{
	for (struct idl_lexeme *t = first; t->in_annotation; t++)
		if (idl_token_is(t, "@") && idl_token_is(t + 1, name))
			return t;
	return NULL;
}

struct idl_lexeme *idl_annotation_end(struct idl_lexeme *at)
{
	return idl_token_is(at + 2, "(") ? skip_group(at + 2, "(", ")") : at + 2;
}

struct idl_lexeme *idl_annotation_argument(struct idl_lexeme *at)
{
	struct idl_lexeme *argument;

	if (!idl_token_is(at + 2, "("))
		return NULL;
	argument = idl_token_is(at + 4, "=") ? at + 5 : at + 3;
	return argument->kind == IDL_END ? NULL : argument;
}

static bool is_false(const struct idl_lexeme *argument)
{
	return argument && strcasecmp(argument->text, "FALSE") == 0;
}

bool idl_is_annotated(struct idl_lexeme *first, const char *name)
{
	struct idl_lexeme *at = idl_find_annotation(first, name);

	return at && !is_false(idl_annotation_argument(at));
}

const char *idl_extensibility_of(struct idl_lexeme *at)
{
	static const char *const kinds[] = {"appendable", "final", "mutable", NULL};

	if (idl_token_is(at + 1, "extensibility") && idl_annotation_argument(at))
		return idl_annotation_argument(at)->text;
	return idl_token_in(at + 1, kinds) ? at[1].text : NULL;
}

void idl_drop_annotation(struct idl_lexeme *at)
{
	if (at)
		idl_replace_tokens(at, idl_annotation_end(at), "");
}

/* ---- spelling ---- */

/* NULL for an annotation that changes no type. */
static const char *standard_name(const char *name)
{
	for (const char *const *known = meaningful; *known; known++)
		if (strcasecmp(*known, name) == 0)
			return *known;
	for (size_t i = 0; i < sizeof(other_names) / sizeof(other_names[0]); i++)
		if (strcasecmp(other_names[i][0], name) == 0)
			return other_names[i][1];
	return NULL;
}

bool idl_changes_type(const char *name)
{
	return standard_name(name) != NULL;
}

static void respell_kind(struct idl_lexeme *argument)
{
	char *upper = idl_printf("%s", argument->text);

	for (char *c = upper; *c; c++)
		*c = (char)toupper((unsigned char)*c);
	argument->text = upper;
	for (size_t i = 0; i < sizeof(old_spellings) / sizeof(old_spellings[0]); i++)
		if (idl_token_is(argument, old_spellings[i][0]))
			argument->text = old_spellings[i][1];
}

struct cleaner {
	struct idl_lexeme *start, *to; /* the tokens that are kept */
	void *quiet;                   /* tree of the names that are declared, or were warned of */
};

static int compare_names(const void *a, const void *b)
{
	return strcmp(a, b);
}

/* Gives an annotation its standard spelling. Returns whether it is kept. */
static bool respell(struct cleaner *c, struct idl_lexeme *at)
{
	struct idl_lexeme *argument = idl_annotation_argument(at);
	const char *name = at[1].text, *standard = standard_name(name);
	const char *bare = strchr(name, ':') ? strrchr(name, ':') + 1 : name;

	if (!standard) {
		if (!idl_is_among(name, harmless) && !tfind(bare, &c->quiet, compare_names))
			idl_warn(at, "the unknown annotation @%s is ignored", name);
		tsearch(bare, &c->quiet, compare_names);
		return false;
	}
	at[1].text = standard;
	if (strcasecmp(name, "top_level") == 0) {
		if (argument)
			argument->text = is_false(argument) ? "TRUE" : "FALSE";
		else
			at[1].text = "topic";
	}
	if (argument && (idl_token_is(at + 1, "extensibility") || idl_token_is(at + 1, "autoid")))
		respell_kind(argument);
	return !idl_token_is(at + 1, "default") || !is_list_default(idl_annotation_end(at));
}

/* Makes one token of a scoped name. Returns the new place of the "@" before it. */
static struct idl_lexeme *join_name(struct idl_lexeme *at)
{
	struct idl_lexeme *last = at + 1 + idl_token_is(at + 1, "::");

	for (; idl_token_is(last + 1, "::") && last[1].glued && last[2].kind == IDL_WORD; last += 2)
		last[2].text = idl_printf("%.255s::%s", last->text, last[2].text);
	last[-1] = *at;
	last->glued = true;
	return last - 1;
}

/* ---- placing ---- */

/* The start of the member, label or declaration that ends the kept tokens; NULL if none does. */
static struct idl_lexeme *last_declaration(const struct cleaner *c, bool *is_type_out)
{
	struct idl_lexeme *t = c->to;
	bool is_label;
	int depth = 0;

	*is_type_out = false;
	while (t > c->start && t[-1].kind == IDL_DIRECTIVE)
		t--;
	if (t == c->start || idl_token_is(t - 1, "{"))
		return NULL;
	is_label = !idl_token_is(t - 1, ";") && !idl_token_is(t - 1, "}");
	t -= idl_token_is(t - 1, ";") || idl_token_is(t - 1, ",");
	for (; t > c->start; t--) {
		const char before =
			(char)(t[-1].in_annotation || t[-1].text[1] ? ' ' : *t[-1].text);

		if (depth == 0 && (t[-1].kind == IDL_DIRECTIVE || before == ';' || before == '{' ||
				   (before == ',' && is_label) || (before == ':' && !*is_type_out)))
			break;
		depth += (before == '}') - (before == '{');
		*is_type_out |= before == '}' || idl_token_is(t - 1, "typedef");
	}
	return t;
}

static bool says_the_same(struct idl_lexeme *a, struct idl_lexeme *b)
{
	const char *x = idl_extensibility_of(a), *y = idl_extensibility_of(b);

	return x && y ? strcasecmp(x, y) == 0 : idl_token_is(a + 1, b[1].text);
}

/* Where the annotation of a comment belongs; NULL if nowhere. */
static struct idl_lexeme *place_of_comment(const struct cleaner *c, struct idl_lexeme *at)
{
	static const char *const of_members[] = {"id", "key", "optional", NULL};
	static const char *const others[] = {"const", "module", NULL};
	bool is_type;
	struct idl_lexeme *place = last_declaration(c, &is_type);
	const bool for_member = idl_token_in(at + 1, of_members);
	const bool for_type = idl_extensibility_of(at) || idl_token_is(at + 1, "nested");

	if (!place || idl_token_in(place, others) || (is_type ? for_member : for_type)) {
		idl_warn(at, "//@%s follows nothing that it can apply to, and is ignored",
			 at[1].text);
		return NULL;
	}
	if (for_member && at->line != c->to[-1].line)
		idl_warn(at, "//@%s applies to the member before it, in line %u", at[1].text,
			 c->to[-1].line);
	for (struct idl_lexeme *t = place; t < c->to && t->in_annotation; t++)
		if (idl_token_is(t, "@") && says_the_same(t, at))
			return NULL;
	return place;
}

static void insert(struct cleaner *c, struct idl_lexeme *place, const struct idl_lexeme *first,
		   size_t count)
{
	const void *copy =
		memcpy(idl_zalloc(count * sizeof(*first)), first, count * sizeof(*first));

	place->glued = false;
	memmove(place + count, place, (size_t)(c->to - place) * sizeof(*place));
	memcpy(place, copy, count * sizeof(*place));
	c->to += count;
}

/* Fast DDS writes the annotations of a case before its label. The last token kept is a colon. */
static void move_behind_label(struct cleaner *c)
{
	static const char *const stops[] = {"case", "default", ";", "{", ":", NULL};
	struct idl_lexeme *label = c->to - 1, *first;
	size_t count;

	while (label > c->start && !idl_token_in(--label, stops))
		;
	for (first = label; first > c->start && first[-1].in_annotation;)
		first--;
	if (label->kind != IDL_WORD || label->in_annotation || first == label)
		return;
	count = (size_t)(c->to - label);
	c->to = label;
	insert(c, first, label, count);
}

/* Returns the token after the annotation, or after the declaration of one. */
static struct idl_lexeme *read_annotation(struct cleaner *c, struct idl_lexeme *at, bool in_comment)
{
	struct idl_lexeme *end = idl_annotation_end(at), *place = c->to;

	if (idl_token_is(at + 1, "annotation") && end->kind == IDL_WORD &&
	    idl_token_is(end + 1, "{")) {
		tsearch(end->text, &c->quiet, compare_names);
		end = skip_group(end + 1, "{", "}");
		return end + idl_token_is(end, ";");
	}
	if (!respell(c, at))
		return end;
	if (in_comment)
		place = place_of_comment(c, at);
	else if (place > c->start && idl_token_is(place - 1, "typedef"))
		place--;
	for (struct idl_lexeme *t = at; t < end; t++)
		t->in_annotation = true;
	/* The front end takes no empty brackets. */
	if (place)
		insert(c, place, at, end - at == 4 ? 2 : (size_t)(end - at));
	return end;
}

void idl_clean_annotations(struct idl_tokens *tokens)
{
	struct cleaner c = {.start = tokens->at, .to = tokens->at};
	struct idl_lexeme *from = tokens->at;

	while (from->kind != IDL_END) {
		const bool in_comment = idl_token_is(from, "@") && idl_token_is(from + 1, "@");
		struct idl_lexeme *at = from + in_comment;

		if (idl_token_is(at, "@") && at[1 + idl_token_is(at + 1, "::")].kind == IDL_WORD) {
			from = read_annotation(&c, join_name(at), in_comment);
			from->glued = false;
		} else {
			*c.to++ = *from++;
			if (idl_token_is(c.to - 1, ":"))
				move_behind_label(&c);
		}
	}
	idl_forget_tree(c.quiet);
	tokens->count = (uint32_t)(c.to - tokens->at);
	memmove(c.to, from, 3 * sizeof(*from));
}
