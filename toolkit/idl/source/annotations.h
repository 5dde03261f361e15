/* SPDX-License-Identifier: Apache-2.0 */
/* Brings the annotations of all vendors into the one form that the front end knows. */
#ifndef APUS_IDLC_ANNOTATIONS_H
#define APUS_IDLC_ANNOTATIONS_H

#include "toolkit/idl/source/lexer.h"

/**
 * Removes the annotations that do not change a type, and warns of unknown ones. The tokens of the
 * others get `in_annotation` and the standard spelling. Those from comments (comments.h) move in
 * front of their declaration.
 */
void idl_clean_annotations(struct idl_tokens *tokens);

/** True if an annotation of this name, in any known spelling, changes a type. */
bool idl_changes_type(const char *name);

/** The first token from `t` on that belongs to no annotation. */
struct idl_lexeme *idl_skip_annotations(struct idl_lexeme *t);

/** The "@" of the annotation `name` among those that start at `first`, or NULL. */
struct idl_lexeme *idl_find_annotation(struct idl_lexeme *first, const char *name);

/** The token after the annotation whose "@" is `at`. */
struct idl_lexeme *idl_annotation_end(struct idl_lexeme *at);

/** The first token of an annotation's only argument, or NULL. */
struct idl_lexeme *idl_annotation_argument(struct idl_lexeme *at);

/** True if the annotation is there, and its argument is not FALSE. */
bool idl_is_annotated(struct idl_lexeme *first, const char *name);

/** The extensibility that the annotation states, in any case; NULL for other annotations. */
const char *idl_extensibility_of(struct idl_lexeme *at);

/** Hides an annotation from the front end. `at` may be NULL. */
void idl_drop_annotation(struct idl_lexeme *at);

#endif
