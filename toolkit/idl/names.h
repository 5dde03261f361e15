/* SPDX-License-Identifier: Apache-2.0 */
/* Small helpers of the IDL code. What they allocate is kept until idl_free_all(). One thread. */
#ifndef APUS_IDLC_NAMES_H
#define APUS_IDLC_NAMES_H

#include <stdarg.h>
#include <stddef.h>

/** Zeroed memory; ends the process if there is none. */
void *idl_zalloc(size_t bytes);

/** Formatted text. */
__attribute__((format(printf, 1, 2))) char *idl_printf(const char *format, ...);

/** Frees everything the helpers gave, and with it all types built. */
void idl_free_all(void);

/** Frees a tree of tsearch() whose keys are kept until idl_free_all(). */
void idl_forget_tree(void *tree);

/** Orders such a tree by the addresses of its keys. */
int idl_compare_addresses(const void *a, const void *b);

/** C identifier of a member: its own name, with "_" behind where C or C++ reserve that. */
const char *idl_c_identifier(const char *name);

#endif
