/* SPDX-License-Identifier: Apache-2.0 */
/* Evaluation by precedence climbing (IDL 4.2 §7.4.1.4.3); see expression.h. */
#include "toolkit/idl/source/expression.h"

#include "base/shared/utf8.h"
#include "toolkit/idl/names.h"
#include "toolkit/idl/source/outline.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

/* Bounds the stack (choice: four times what C guarantees for brackets). */
#define DEPTH_MAX 256
#define BIT(n)    ((idl_integer)1 << (n))

struct parser {
	struct idl_lexeme *at;
	bool as_real;
};

static const struct idl_value none;

static struct idl_value integer(idl_integer value)
{
	return (struct idl_value){.kind = IDL_INTEGER_VALUE, .integer = value};
}

static struct idl_value real(double value)
{
	return isfinite(value) ? (struct idl_value){.kind = IDL_REAL_VALUE, .real = value} : none;
}

/* Also takes the suffixes of C. */
static struct idl_value read_number(const char *text)
{
	struct idl_value value;
	char *rest;

	errno = 0;
	value = integer(strtoull(text, &rest, 0));
	if (errno || rest[strspn(rest, "uUlL")]) {
		value = real(strtod(text, &rest));
		return rest[strspn(rest, "fFdDlL")] ? none : value;
	}
	value.is_pattern = text[0] == '0' && text[1];
	if (strpbrk(rest, "uU") || value.integer >> 63 ||
	    (value.is_pattern && value.integer >> 31 == 1 && !*rest))
		value.unsigned_bits = value.integer >> 32 || strpbrk(rest, "lL") ? 64 : 32;
	return value;
}

/* Reads one character of a literal, and moves `*text` behind it. */
static char read_character(const char **text)
{
	static const char letters[] = "ntvbrfa", meanings[] = "\n\t\v\b\r\f\a";
	const char *at = (*text)++, *letter;
	char digits[4] = "", *end;
	bool is_hex;
	long code;

	if (*at++ != '\\' || !*at)
		return at[-1];
	is_hex = *at == 'x';
	memcpy(digits, at + is_hex, strspn(at, "x01234567") ? strnlen(at + is_hex, 3 - is_hex) : 0);
	code = strtol(digits, &end, is_hex ? 16 : 8);
	*text = end > digits ? at + is_hex + (end - digits) : at + 1;
	letter = strchr(letters, *at);
	return (char)(end > digits ? code : letter ? meanings[letter - letters] : *at);
}

/* `text` follows L'. It has an escape, or one character in UTF-8. */
static struct idl_value read_wide_character(const char *text)
{
	const size_t length = apus_utf8_length(text, SIZE_MAX);
	unsigned long code = (unsigned char)*text;
	char *end;

	if (text[0] == '\\' && (text[1] == 'u' || text[1] == 'x')) {
		code = strtoul(text + 2, &end, 16);
		text = end;
	} else if (length > 1) {
		code = apus_utf8_code(text);
		text += length;
	} else if (code) {
		code = (unsigned char)read_character(&text);
	}
	return *text == '\'' && code <= UINT16_MAX ? integer(code) : none;
}

static struct idl_value read_strings(struct parser *p)
{
	size_t bytes = 0;
	char *text, *to;

	for (const struct idl_lexeme *t = p->at; *t->text == '"'; t++)
		bytes += strlen(t->text);
	text = to = idl_zalloc(bytes);
	for (; *p->at->text == '"'; p->at++)
		for (const char *from = p->at->text + 1; *from && *from != '"';)
			*to++ = read_character(&from);
	return (struct idl_value){.kind = IDL_TEXT_VALUE, .text = text};
}

static struct idl_value read_token(const struct idl_lexeme *t)
{
	const char *character = t->text + 1;

	if (t->symbol)
		return t->symbol->value;
	if (idl_token_is(t, "TRUE") || idl_token_is(t, "FALSE"))
		return integer(idl_token_is(t, "TRUE"));
	if (t->kind != IDL_VALUE)
		return none;
	if (*t->text == 'L')
		return t->text[1] == '\'' ? read_wide_character(t->text + 2) : none;
	return *t->text == '\'' ? integer((unsigned char)read_character(&character))
				: read_number(t->text);
}

static struct idl_value apply_real(char operation, double a, double b)
{
	switch (operation) {
	case '+': return real(a + b);
	case '-': return real(a - b);
	case '*': return real(a * b);
	case '/': return b == 0 ? none : real(a / b);
	default: return none;
	}
}

static struct idl_value apply_integer(char operation, idl_integer a, idl_integer b)
{
	switch (operation) {
	case '|': return integer(a | b);
	case '^': return integer(a ^ b);
	case '&': return integer(a & b);
	case '<': return b < 0 || b > 63 ? none : apply_integer('*', a, BIT(b));
	case '>': return b < 0 || b > 63 ? none : integer(a >> b);
	case '+': return integer(a + b);
	case '-': return integer(a - b);
	case '*': return fabs((double)a * (double)b) > 0x1p65 ? none : integer(a * b);
	case '/': return b == 0 ? none : integer(a / b);
	default: return b == 0 ? none : integer(a % b);
	}
}

static struct idl_value apply(char operation, struct idl_value a, struct idl_value b)
{
	struct idl_value result;

	if (a.kind == IDL_REAL_VALUE && b.kind == IDL_REAL_VALUE)
		return apply_real(operation, a.real, b.real);
	if (a.kind != IDL_INTEGER_VALUE || b.kind != IDL_INTEGER_VALUE)
		return none;
	result = apply_integer(operation, a.integer, b.integer);
	result.is_pattern = a.is_pattern || b.is_pattern || strchr("|^&<", operation);
	result.unsigned_bits = a.unsigned_bits;
	if (!strchr("<>", operation) && b.unsigned_bits > a.unsigned_bits)
		result.unsigned_bits = b.unsigned_bits;
	return result;
}

static struct idl_value read_expression(struct parser *p, int above, int depth);

static struct idl_value read_operand(struct parser *p, int depth)
{
	struct idl_value value;

	if (depth > DEPTH_MAX || p->at->kind == IDL_END)
		return none;
	if (*p->at->text == '"')
		return read_strings(p);
	switch (*p->at++->text) {
	case '+': return read_operand(p, depth + 1);
	case '-':
		value = read_operand(p, depth + 1);
		return apply('*', value, value.kind == IDL_REAL_VALUE ? real(-1) : integer(-1));
	case '~':
		value = read_operand(p, depth + 1);
		return apply('^', value,
			     integer(value.unsigned_bits ? BIT(value.unsigned_bits) - 1 : -1));
	case '(':
		value = read_expression(p, 0, depth + 1);
		return value.kind && idl_token_is(p->at++, ")") ? value : none;
	default:
		value = read_token(p->at - 1);
		return p->as_real && value.kind == IDL_INTEGER_VALUE ? real((double)value.integer)
								     : value;
	}
}

/* 0 for a token that is no binary operator. A shift is two glued tokens. */
static int precedence_of(const struct idl_lexeme *t)
{
	switch (t->kind == IDL_PUNCTUATION ? *t->text : '\0') {
	case '|': return 1;
	case '^': return 2;
	case '&': return 3;
	case '<':
	case '>': return idl_token_is(t + 1, t->text) && t[1].glued ? 4 : 0;
	case '+':
	case '-': return 5;
	case '*':
	case '/':
	case '%': return 6;
	default: return 0;
	}
}

static struct idl_value read_expression(struct parser *p, int above, int depth)
{
	struct idl_value value = read_operand(p, depth);

	while (value.kind && precedence_of(p->at) > above) {
		const int precedence = precedence_of(p->at);
		const char operation = *p->at->text;

		p->at += operation == '<' || operation == '>' ? 2 : 1;
		value = apply(operation, value, read_expression(p, precedence, depth + 1));
	}
	return value;
}

struct idl_value idl_evaluate_tokens(struct idl_lexeme *first, bool as_real,
				     struct idl_lexeme **end_out)
{
	struct parser p = {first, as_real};
	const struct idl_value value = read_expression(&p, 0, 0);

	*end_out = p.at;
	return value;
}

bool idl_convert_integer(struct idl_value *value, unsigned int bits, bool is_signed)
{
	const idl_integer limit = BIT(bits - (is_signed && !value->is_pattern));

	if (value->kind != IDL_INTEGER_VALUE || value->integer >= limit || value->integer < -limit)
		return false;
	value->integer &= BIT(bits) - 1;
	if (is_signed && value->integer >= BIT(bits - 1))
		value->integer -= BIT(bits);
	value->unsigned_bits = !is_signed && bits >= 32 ? (uint8_t)bits : 0;
	return true;
}
