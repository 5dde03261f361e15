/* SPDX-License-Identifier: Apache-2.0 */
/* Constant expressions. Front end 0.10 computes wrong results from negative numbers and flags. */
#ifndef APUS_IDLC_EXPRESSION_H
#define APUS_IDLC_EXPRESSION_H

#include "toolkit/idl/source/lexer.h"

/** Holds every signed and unsigned integer of IDL. */
__extension__ typedef __int128 idl_integer;

enum idl_value_kind {
	IDL_NO_VALUE,
	IDL_INTEGER_VALUE, /* also a character, boolean or label */
	IDL_REAL_VALUE,
	IDL_TEXT_VALUE,
};

struct idl_value {
	idl_integer integer;
	double real;
	const char *text;
	struct idl_entity *label; /* if the value is an enumerator or a single flag */
	enum idl_value_kind kind;
	uint8_t unsigned_bits; /* 32 or 64 if C gives the value such a type; else 0 */
	bool is_pattern;       /* written as bits, so it may reach into the sign of its type */
};

/**
 * Computes the expression that starts at `first`, and finds the token after it. With `as_real`,
 * integers count as floating-point numbers. The result is IDL_NO_VALUE after any mistake.
 */
struct idl_value idl_evaluate_tokens(struct idl_lexeme *first, bool as_real,
				     struct idl_lexeme **end_out);

/** Converts an integer to a type of `bits`, as C does. Returns false if it does not fit. */
bool idl_convert_integer(struct idl_value *value, unsigned int bits, bool is_signed);

#endif
