/* SPDX-License-Identifier: Apache-2.0 */
/* Printing built types as C: a header for programs, a source file with the descriptors. */
#ifndef APUS_IDLC_PRINT_H
#define APUS_IDLC_PRINT_H

#include "toolkit/idl/source/preprocess.h"
#include "toolkit/idl/types.h"
#include <idlc/generator.h>
#include <stdio.h>

/** Writes the header. guard: a C identifier made of the file's name. */
void idl_print_header(FILE *out, struct idl_types *types, const struct idl_include *includes,
		      const char *guard);

/** Writes the C++ header likewise. It builds more types, so call it last. */
void idl_print_cpp(FILE *out, struct idl_types *types, const struct idl_include *includes,
		   const char *guard, bool has_accessors);

/** Writes the #include of the header that is generated from the IDL file `path`. */
void idl_print_include(FILE *out, const char *path, const char *extension);

/** Writes the source file. header: name to include. */
void idl_print_source(FILE *out, struct idl_types *types, const char *header);

/** Writes a Python module. Returns false after a message if names clash in Python. */
bool idl_print_python(FILE *out, const struct idl_types *types);

/** Writes text as a C string literal. */
void idl_print_text(FILE *out, const char *text);

/** The C type of a value, as text around a name: before and behind it. */
struct idl_c_type {
	const char *before, *behind;
};
struct idl_c_type idl_c_type(const struct apus_type *type);

#endif
