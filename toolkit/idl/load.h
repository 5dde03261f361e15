/* SPDX-License-Identifier: Apache-2.0 */
/* Types from an IDL file at run time, for tools that learn their type on the command line. */
#ifndef APUS_IDLC_LOAD_H
#define APUS_IDLC_LOAD_H

#include <apus/type.h>

#include "toolkit/idl/source/preprocess.h"

/**
 * Compiles an IDL file and finds a struct in it. Other types in the file may be unsupported.
 *
 * name: the type's scoped name ("m::T"); NULL takes the only topic type (struct that is not
 * @nested) of the file itself.
 * announce: the type will be used on the wire, so it gets its type information.
 * error: one line on failure; always terminated. Details go to standard error before that, with
 * file and line.
 * Returns a descriptor that lives until the next call, NULL on failure. Starts child processes;
 * call it before threads exist.
 */
const struct apus_type *idl_load(const struct idl_input *input, const char *name, bool announce,
				 char *error, size_t error_bytes);

#endif
