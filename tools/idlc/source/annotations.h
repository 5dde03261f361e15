/* SPDX-License-Identifier: Apache-2.0 */
/* Removes the annotations that mean nothing to Apus, before the front end can trip over them. */
#ifndef APUS_IDLC_ANNOTATIONS_H
#define APUS_IDLC_ANNOTATIONS_H

#include "tools/idlc/source/lexer.h"

/**
 * Removes `@verbatim`, annotations that IDL and XTypes do not define, and their declarations. The
 * tokens of the others get `in_annotation`, and their names the standard spelling (`@Key`).
 */
void idl_clean_annotations(struct idl_tokens *tokens);

#endif
