/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Prints descriptors as C++ types, after the OMG's IDL4 to C++ mapping, for IDL and .msg files alike.
 *
 * The output does not include the C header, whose macros and global structs would collide with it.
 * Memory lives until idl_free_all().
 */
#ifndef APUS_IDLC_CPP_H
#define APUS_IDLC_CPP_H

#include <apus/type.h>
#include <stdio.h>

/** One output file. */
struct cpp_file {
	FILE *out;
	/** The scoped name of a declared type, "m::T" or "m/T". */
	const char *(*name_of)(const struct apus_type *type);
	/** The base of a struct, or NULL. The function itself may be NULL. */
	const struct apus_type *(*base_of)(const struct apus_type *type);
	/** Structs become classes with `x()` and `x(value)`, as in the OMG's C++11 mapping. */
	bool has_accessors;
	const char *scope; /* the namespace that is open, or NULL */
};

/** Prints an enum, bitmask or union. `scopes_flags` keeps a bitmask's flags out of its namespace. */
void cpp_print_enum(struct cpp_file *file, const struct apus_type *type);
void cpp_print_bitmask(struct cpp_file *file, const struct apus_type *type, bool scopes_flags);
void cpp_print_union(struct cpp_file *file, const struct apus_type *type);

/** These two print a struct. Its static members may stand between them. */
void cpp_begin_struct(struct cpp_file *file, const struct apus_type *type);
void cpp_end_struct(struct cpp_file *file, const struct apus_type *type);

/** Makes an enum printable. */
void cpp_print_labels(struct cpp_file *file, const struct apus_type *type);
/** Ties a struct or union to its descriptor, whose name in C is `symbol`, and makes it printable. */
void cpp_print_mapping(struct cpp_file *file, const struct apus_type *type, const char *symbol);

/** Opens the namespace of a scoped name. Returns the last part of the name, as an identifier. */
const char *cpp_enter(struct cpp_file *file, const char *name);
void cpp_leave(struct cpp_file *file);

/* ---- spelling.c ---- */

/** A name, with "_" behind it where C++ or its headers reserve it. */
const char *cpp_identifier(const char *name);
/** The absolute C++ name of "m::T". */
const char *cpp_qualified(const char *name);
const char *cpp_type(const struct cpp_file *file, const struct apus_type *type);
const char *cpp_member_type(const struct cpp_file *file, const struct apus_member *member);
/** The type of a member in the C layout. */
const char *cpp_native_type(const struct cpp_file *file, const struct apus_member *member);
/** True if the C++ type has the C layout. */
bool cpp_is_native(const struct cpp_file *file, const struct apus_type *type);
/** The initialiser for a value in its C form. A NULL `image` is the type's default. */
const char *cpp_value(const struct cpp_file *file, const struct apus_type *type, const void *image);
/** "constexpr T NAME = VALUE". */
const char *cpp_constant(const struct cpp_file *file, const char *identifier,
			 const struct apus_type *type, const void *image);

#endif
