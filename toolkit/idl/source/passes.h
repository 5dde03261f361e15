/* SPDX-License-Identifier: Apache-2.0 */
/* The passes of idl_outline_build() in their order, and what they share. */
#ifndef APUS_IDLC_PASSES_H
#define APUS_IDLC_PASSES_H

#include "toolkit/idl/names.h"
#include "toolkit/idl/source/annotations.h"
#include "toolkit/idl/source/outline.h"

/**
 * Starts the absolute name of an annotation. Otherwise a member `id` would hide @id, and a module
 * `Optional` would hide @optional. The scanners of 0.10 and 11 need the space.
 */
#define IDL_AT "@:: "

/** symbols.c: finds the symbols and fields of each item, and what each name refers to. */
void idl_resolve_names(struct idl_outline *outline);
/** values.c: computes an item's constants, labels, bounds and defaults. Those it uses come first. */
void idl_compute_values(const struct idl_outline *outline, struct idl_item *item);
/** dialect.c: honours, hides or refuses the annotations that the front end cannot take. */
void idl_adapt_annotations(struct idl_item *item);
/** pragmas.c: sets `is_key` of the fields that pragmas name. Returns false after a message. */
bool idl_apply_pragmas(struct idl_outline *outline);
/** text.c: gives names, keys and wide strings their text for the front end. */
void idl_spell(struct idl_item *item);

/** True if the arguments of @min, @max or @range are numbers that the front end takes for `type`. */
bool idl_limits_fit(struct idl_lexeme *annotation, struct idl_lexeme *type);
bool idl_is_keyword(const struct idl_lexeme *t);
/** Names a module whose keyword is `module->head`. */
void idl_name_module(struct idl_item *module);
/** The label of an enum or bitmask with this bare name, or NULL. */
struct idl_entity *idl_find_label(const struct idl_outline *outline, const struct idl_item *item,
				  const char *name);
/** The first token of the type that `type` stands for. A typedef of an array stands for itself. */
struct idl_lexeme *idl_follow_typedefs(struct idl_lexeme *type);
void idl_add_use(struct idl_item *user, struct idl_item *used);
/** Leaves an item out because of the token `t`. The first reason counts. */
void idl_leave_out(struct idl_item *item, const struct idl_lexeme *t, const char *why);

#endif
