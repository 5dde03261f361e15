/* SPDX-License-Identifier: Apache-2.0 */
/* Annotations that other compilers allow in more places, or with more meanings, than the front end. */
#include "tools/idlc/source/passes.h"

#include <string.h>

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

/* The front end takes limits and units only on members of a primitive type. */
static bool keeps_limits(const struct idl_item *item, struct idl_lexeme *at)
{
	const struct idl_lexeme *type = idl_skip_annotations(at);

	return item->fields && at > item->head &&
	       (idl_token_is(at + 1, "unit") ||
		(!type->symbol && !idl_token_is(type, "sequence") && !strstr(type->text, "string")));
}

static bool is_needless(const struct idl_item *item, struct idl_lexeme *at)
{
	static const char *const limits[] = {"max", "min", "range", "unit", NULL};
	static const char *const roles[] = {"nested", "topic", NULL};
	static const char *const aggregates[] = {"struct", "union", NULL};
	const struct idl_lexeme *name = at + 1, *argument = idl_annotation_argument(at);

	if (idl_token_in(name, limits) && !keeps_limits(item, at)) {
		if (!idl_token_is(name, "unit"))
			idl_warn(at, "@%s is not enforced", name->text);
		return true;
	}
	if (idl_token_in(name, roles))
		return !idl_token_in(item->head, aggregates);
	if (idl_token_is(name, "try_construct"))
		return argument && idl_token_is(argument, "DISCARD");
	if (idl_extensibility_of(at))
		return idl_token_is(item->head, "typedef");
	return idl_token_is(name, "default");
}

void idl_adapt_annotations(const struct idl_outline *o, struct idl_item *item)
{
	read_representations(item);
	for (struct idl_lexeme *t = item->first; t < item->end; t++) {
		if (!t->in_annotation || !idl_token_is(t, "@"))
			continue;
		if (is_needless(item, t))
			idl_drop_annotation(t);
		else if (idl_token_is(t + 1, "bit_set"))
			idl_leave_out(item, t, "@BitSet is not supported: declare a bitmask");
		else if (idl_token_is(t + 1, "non_serialized") && !o->legacy &&
			 idl_is_annotated(t, "non_serialized"))
			idl_leave_out(item, t, "@non_serialized is not supported: remove the member");
	}
}
