/* SPDX-License-Identifier: Apache-2.0 */
/* Prints descriptors as a typed Python module for the package `apus`. */
#ifndef APUS_IDLC_PRINT_PYTHON_H
#define APUS_IDLC_PRINT_PYTHON_H

#include <apus/type.h>
#include <stdio.h>

/** A struct, union, enum or bitmask; or a constant. */
struct python_item {
	const char *name; /**< scoped, with "::" */
	const struct apus_type *type;
	const void *value; /**< of a constant, or NULL */
	bool is_in_class;  /**< the constant belongs to the struct in front of it */
};

/** Prints a module in which each item follows those that it uses. Returns false after a message on
 *  standard error if names clash in Python; the output is of no use then. */
bool print_python(FILE *out, const struct python_item *items, size_t count);

#endif
