/* SPDX-License-Identifier: Apache-2.0 */
/*
 * From the tree of Cyclone's IDL front end to Apus type descriptors in memory.
 *
 * The descriptors are complete and laid out for this host, so they can be used at once (at run time)
 * or printed as C (by the generator). They live until idl_free_all() (names.h). A type that Apus does
 * not support gets a `problem` with file, line and name instead, and so do the types that use it.
 */
#ifndef APUS_IDLC_TYPES_H
#define APUS_IDLC_TYPES_H

#include "toolkit/idl/source/outline.h"

#include <apus/type.h>
#include <idl/processor.h>

/** Dimensions one array may have (choice; a typedef'd array may be an element of another). */
#define IDL_DIMENSIONS_MAX 8

/** A type with what printing it needs. */
struct idl_type_node {
	struct apus_type type;  /* first: members and elements point here */
	const idl_node_t *node; /* declaration of a struct, union, enum or bitmask; else NULL */
	const struct apus_type *base; /* of a derived struct; else NULL */
	const char *symbol;           /* C name of the descriptor, "apus_type_int32", "m_T_type" */
	const char *c_name;           /* C name of a declared type without its keyword, "m_T" */
	uint32_t dims[IDL_DIMENSIONS_MAX]; /* ARRAY: their product is type.bound */
	uint32_t dim_count;
	uint32_t depth;      /* levels of nesting below, 0 for scalars and strings */
	uint32_t weight;     /* members below, counted at each place where they stand */
	bool foreign;        /* declared in an included file */
	bool predefined;     /* one of libapus's own descriptors */
	bool topic;          /* not @nested: carries type information */
	const char *problem; /* why it has no descriptor; such a type is in `declared` only */
	bool used;           /* for the printer: something printed refers to it */
	struct idl_type_node *next;          /* all types, each behind those it uses */
	struct idl_type_node *next_declared; /* declared types, those being built included */
};

/** All types of one translation unit. */
struct idl_types {
	const idl_pstate_t *pstate;
	const struct idl_outline *outline;
	void *shared_labels;   /* a tree of their nodes */
	bool qualifies_labels; /* treat every label as shared */
	struct idl_type_node *first, *last;
	struct idl_type_node *declared, *predefined; /* by next_declared */
	void *by_node;                               /* a tree of the declared types */
	uint32_t anonymous_count;
	const char *main_file;
	const char *problem; /* the first one of the declaration being built */
};

/** The wrapper of a descriptor that idl_types_build() made. */
static inline const struct idl_type_node *idl_type_of(const struct apus_type *type)
{
	return (const struct idl_type_node *)(const void *)type;
}

/** Builds descriptors for everything that is declared, in included files too. */
void idl_types_build(struct idl_types *types, const idl_pstate_t *pstate,
		     const struct idl_outline *outline, const char *main_file);

/** Call it before idl_free_all(). A struct that is all zero is allowed. */
void idl_types_fini(struct idl_types *types);

/** Builds the type that a typedef or constant names; NULL if Apus does not support it. */
const struct apus_type *idl_types_of_spec(struct idl_types *types, const void *spec);

/** The built type of a declaration; NULL if it is none. */
const struct idl_type_node *idl_types_of_node(const struct idl_types *types, const void *node);

/** C identifier of a declaration: the names of its modules and its own, joined by "_". */
const char *idl_c_name(const void *node);

/** A declaration's name behind those of its modules. */
char *idl_scoped_text(const void *node, const char *separator);

/** True if an earlier declaration in its module has the name of this enumerator or flag. */
bool idl_is_shared_label(const struct idl_types *types, const void *label);

/** C identifier of an enumerator. That of a shared one includes the name of its enum. */
const char *idl_c_label(const struct idl_types *types, const void *label);

/** Undoes IDL_MARK in a list of definitions. */
void idl_restore_names(struct idl_types *types, void *list);

/** True if a declaration is in the file being compiled, not in an included one. */
bool idl_in_main_file(const struct idl_types *types, const void *node);

#endif
