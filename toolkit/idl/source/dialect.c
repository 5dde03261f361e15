/* SPDX-License-Identifier: Apache-2.0 */
/* Annotations that other compilers allow in more places, or with more meanings, than the front end. */
#include "toolkit/idl/source/passes.h"

#include <strings.h>

/* The bits of DataRepresentationMask (XTypes 1.3, annex A). */
#define ALLOWS_XCDR1 1U
#define ALLOWS_XCDR2 4U

static unsigned int representations_in(struct idl_lexeme *annotation)
{
	static const char *const xcdr1[] = {"XCDR", "XCDR1", NULL};
	struct idl_lexeme *end = idl_annotation_end(annotation), *after;
	unsigned int mask = 0;

	for (struct idl_lexeme *t = annotation + 2; t < end; t++)
		if (idl_is_among(t->text, xcdr1))
			mask |= ALLOWS_XCDR1;
		else if (idl_token_is(t, "XCDR2"))
			mask |= ALLOWS_XCDR2;
		else if (t->kind == IDL_VALUE)
			mask |= (unsigned int)idl_evaluate_tokens(t, false, &after).integer;
	return mask & (ALLOWS_XCDR1 | ALLOWS_XCDR2);
}

/* OpenDDS repeats the annotation for each representation. */
static void read_representations(struct idl_item *item)
{
	struct idl_lexeme *at = idl_find_annotation(item->first, "data_representation");
	unsigned int mask = 0;

	if (!at) {
		item->only_xcdr = item->module ? item->module->only_xcdr : 0;
		return;
	}
	for (; at; at = idl_find_annotation(at, "data_representation")) {
		mask |= representations_in(at);
		idl_drop_annotation(at);
	}
	if (!mask)
		idl_leave_out(item, item->head,
			      "this @data_representation is not supported: allow XCDR1 or XCDR2");
	item->only_xcdr = mask == ALLOWS_XCDR1 ? 1 : mask == ALLOWS_XCDR2 ? 2 : 0;
}

/* A derived struct that states no extensibility has that of its base. No enum can be mutable. */
static void read_extensibility(struct idl_item *item)
{
	for (struct idl_lexeme *t = item->first; t < item->head; t++) {
		const char *kind = idl_token_is(t, "@") ? idl_extensibility_of(t) : NULL;

		if (kind && item->is_enum && strcasecmp(kind, "mutable") == 0)
			idl_replace_tokens(t, idl_annotation_end(t), IDL_AT "appendable");
		else if (kind)
			item->extensibility = kind;
	}
	if (!item->extensibility && item->base && item->base->extensibility) {
		item->extensibility = item->base->extensibility;
		item->head->prefix = idl_printf(
			*item->extensibility >= 'a' ? IDL_AT "%s " : IDL_AT "extensibility(%s) ",
			item->extensibility);
	}
}

/* `type` is that of the member which has the annotation; NULL if it stands anywhere else. */
static bool is_needless(const struct idl_item *item, struct idl_lexeme *at, struct idl_lexeme *type)
{
	static const char *const limits[] = {"max", "min", "range", NULL};
	static const char *const roles[] = {"nested", "topic", NULL};
	static const char *const aggregates[] = {"struct", "union", NULL};
	const struct idl_lexeme *name = at + 1, *argument = idl_annotation_argument(at);

	if (idl_token_in(name, limits) && !(type && idl_limits_fit(at, type))) {
		idl_warn(at, "@%s is not enforced", name->text);
		return true;
	}
	if (idl_token_is(name, "value") && !item->is_enum) {
		idl_warn(at, "@value is for the labels of an enum, and is ignored here");
		return true;
	}
	if (idl_token_is(name, "unit") || idl_token_is(name, "external"))
		return !type;
	if (idl_token_is(name, "must_understand"))
		return item->extensibility && strcasecmp(item->extensibility, "mutable") != 0;
	if (idl_token_in(name, roles))
		return !idl_token_in(item->head, aggregates);
	if (idl_token_is(name, "try_construct"))
		return argument && idl_token_is(argument, "DISCARD");
	if (idl_extensibility_of(at))
		return idl_token_is(item->head, "typedef");
	return idl_token_is(name, "default");
}

static const char *remedy_for(struct idl_lexeme *at)
{
	if (idl_token_is(at + 1, "bit_set"))
		return "declare a bitmask";
	if (idl_token_is(at + 1, "try_construct"))
		return "remove it, so that a sample that does not fit is discarded";
	if (idl_token_is(at + 1, "non_serialized") && idl_is_annotated(at, "non_serialized"))
		return "remove the member";
	return NULL;
}

void idl_adapt_annotations(struct idl_item *item)
{
	const struct idl_field *next = item->fields;

	read_representations(item);
	read_extensibility(item);
	for (struct idl_lexeme *t = item->first; t < item->end; t++) {
		const struct idl_field *field = next && t >= next->first ? next : NULL;

		if (next && t == next->declarator)
			next = next->next;
		if (!t->in_annotation || !idl_token_is(t, "@"))
			continue;
		if (is_needless(item, t, field && t < field->type ? field->type : NULL))
			idl_drop_annotation(t);
		else if (remedy_for(t))
			idl_leave_out(item, t,
				      idl_printf("%s%s@%s not supported: %s",
						 field ? field->name : "", field ? ": " : "",
						 t[1].text, remedy_for(t)));
	}
}
