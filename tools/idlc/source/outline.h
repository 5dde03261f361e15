/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The declarations of an IDL file and what each refers to, found from its tokens alone.
 *
 * Cyclone's front end refuses a whole file for one construct that it does not know. The outline
 * decides what the front end gets to see: each declaration once, none that it cannot parse, none
 * that uses such a declaration, and keywords escaped where they are names. Everything else,
 * mistakes included, passes unchanged, so that the front end reports it.
 */
#ifndef APUS_IDLC_OUTLINE_H
#define APUS_IDLC_OUTLINE_H

#include "tools/idlc/source/lexer.h"

/** `wstring<N>` becomes `sequence<IDL_WSTRING_UNIT, N>`: front end 0.10 has no wide strings. */
#define IDL_WSTRING_UNIT "apus_wstring_unit"

struct idl_use;

/** A module, or one declaration in a module. */
struct idl_item {
	struct idl_lexeme *first, *end; /* its tokens; of a module, up to its "{" */
	struct idl_item *module;        /* NULL: the global scope */
	const char *name;               /* scoped, "m::T"; the first, if it declares several */
	const char *problem; /* why it is left out, with file and line; NULL: it is not */
	struct idl_use *uses;
	bool is_module;
	bool is_enum;
	bool is_forward;
	bool is_repeated;
	bool is_printed;
	struct idl_item *next; /* in the order of the text */
};

struct idl_outline {
	struct idl_tokens tokens;
	struct idl_item *first, *last;
};

/** Takes over the tokens, and changes some. Memory lives until idl_free_all(). */
void idl_outline_build(struct idl_outline *outline, const struct idl_tokens *tokens);

/**
 * Returns IDL text for the front end. With `only` NULL it has every usable declaration, and line
 * markers. Otherwise it has the declaration of that name and those that it needs.
 */
const char *idl_outline_text(struct idl_outline *outline, const char *only);

#endif
