/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The declarations of an IDL file and what each refers to, found from its tokens alone.
 *
 * Cyclone's front end refuses a whole file for one construct that it does not know. The outline
 * decides what the front end gets to see: each declaration once and after those that it uses, none
 * that it cannot parse, absolute names, computed constants, and keys as @key. Everything else,
 * mistakes included, passes unchanged, so that the front end reports it.
 *
 * The passes change the text of tokens, and hide a token by emptying its text.
 */
#ifndef APUS_IDLC_OUTLINE_H
#define APUS_IDLC_OUTLINE_H

#include "toolkit/idl/source/expression.h"

/** `wstring<N>` becomes `sequence<IDL_WSTRING_UNIT, N>`: front end 0.10 has no wide strings. */
#define IDL_WSTRING_UNIT "apus_wstring_unit"
/** `wchar` becomes this alias of `unsigned short`, which can also be a discriminator or a constant. */
#define IDL_WCHAR_UNIT "apus_wchar_unit"

/**
 * Suffixes of names, each followed by a number, which idl_restore_names() removes after parsing.
 * They carry what the front end would refuse: a name that is taken, a negative label, and the
 * index of a key among the members that a derived struct adds.
 */
#define IDL_MARK       "__apus_"
#define IDL_MARK_TAKEN IDL_MARK "n"
#define IDL_MARK_VALUE IDL_MARK "v"
#define IDL_MARK_KEY   IDL_MARK "k"

/** A declared type, constant, enumerator or flag. */
struct idl_entity {
	struct idl_item *item;
	struct idl_lexeme *token;       /* its name in the definition */
	const struct idl_lexeme *since; /* its name in the first declaration */
	const char *spelling;           /* for the front end, without its scope */
	struct idl_value value;
};

/** One declarator of a struct's member or a union's case. */
struct idl_field {
	const char *name;
	struct idl_lexeme *first, *type, *declarator; /* `first` includes the annotations */
	struct idl_item *owner;
	struct idl_value default_value;
	bool is_key;
	struct idl_field *next;
};

struct idl_use {
	struct idl_item *item;
	struct idl_use *next;
};

/** A module, or one declaration in a module. */
struct idl_item {
	struct idl_lexeme *first, *end; /* its tokens; of a module, up to its "{" */
	struct idl_lexeme *head;        /* its keyword, after the annotations */
	struct idl_item *module;        /* NULL: the global scope */
	const char *name;               /* scoped, "m::T"; the first, if it declares several */
	const char *path;               /* of a module: its absolute name for the front end */
	const char *problem; /* why it is left out, with file and line; NULL: it is not */
	struct idl_use *uses;
	struct idl_field *fields;
	struct idl_item *base;          /* of a struct */
	struct idl_key_paths *keylist;  /* of a struct that a pragma makes a topic type */
	struct idl_lexeme *target;      /* of a typedef: the type at the end of its chain */
	struct idl_value default_value; /* of a typedef */
	const char *extensibility;      /* that a struct states or inherits, or NULL */
	uint8_t only_xcdr;              /* 1 or 2 if @data_representation allows no other */
	bool is_module;
	bool is_enum; /* or a bitmask */
	bool is_forward;
	bool is_repeated;
	bool is_sorting, is_sorted;
	bool is_printed;
	struct idl_item *next;        /* in the order of the text */
	struct idl_item *next_sorted; /* each after those that it uses */
};

/** A directive that the preprocessor left. */
struct idl_pragma {
	struct idl_lexeme line;
	const struct idl_lexeme *before; /* the token that follows it */
	struct idl_item *module;
	struct idl_pragma *next;
};

struct idl_outline {
	struct idl_tokens tokens;
	struct idl_item *first, *last;
	struct idl_item *first_sorted, *last_sorted;
	struct idl_pragma *pragmas;
	void *names, *labels; /* trees of symbols by scoped name */
};

/**
 * Takes over the tokens, and changes some. Returns false after a message on standard error.
 * Call idl_outline_fini() in either case, before idl_free_all().
 */
bool idl_outline_build(struct idl_outline *outline, const struct idl_tokens *tokens);
void idl_outline_fini(struct idl_outline *outline);

/** The declaration that `name` means in `module`, or NULL. */
struct idl_item *idl_outline_find(const struct idl_outline *outline, const struct idl_item *module,
				  const char *name);

/** The member of a struct or of its bases, or NULL. `item` may be NULL. */
struct idl_field *idl_outline_field(const struct idl_item *item, const char *name);

/**
 * Returns IDL text for the front end. With `only` NULL it has every usable declaration, and line
 * markers. Otherwise it has the declaration of that name and those that it needs.
 */
const char *idl_outline_text(struct idl_outline *outline, const char *only);

#endif
