/* SPDX-License-Identifier: Apache-2.0 */
/* Type identity (XTypes TypeInformation and TypeMapping) of a type from a file at run time. */
#ifndef APUS_IDLC_IDENTITY_H
#define APUS_IDLC_IDENTITY_H

#include "toolkit/idl/source/outline.h"
#include "toolkit/idl/types.h"

/**
 * Gives a topic type its type information. Only the compiler can make it, not the library of front
 * end 0.10, so this function runs idlc with its C back-end and reads the result. Where that fails
 * it prints a warning, and the type is matched by name.
 */
void idl_load_identity(struct idl_outline *outline, const char *extensibility,
		       struct idl_type_node *node);

#endif
