/* SPDX-License-Identifier: Apache-2.0 */
/* The tokenizer; see lexer.h. It refuses nothing: the front end reports what is not IDL. */
#include "toolkit/idl/source/lexer.h"

#include "toolkit/idl/names.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* Bounds memory (choice: 50 times what the largest public data model has with all its includes). */
#define TOKENS_MAX (UINT32_C(1) << 21)
#define END_TOKENS 3

bool idl_token_is(const struct idl_lexeme *token, const char *text)
{
	return strcmp(token->text, text) == 0;
}

bool idl_token_in(const struct idl_lexeme *token, const char *const *words)
{
	while (*words && !idl_token_is(token, *words))
		words++;
	return *words != NULL;
}

bool idl_is_among(const char *word, const char *const *words)
{
	while (*words && strcasecmp(word, *words) != 0)
		words++;
	return *words != NULL;
}

void idl_replace_tokens(struct idl_lexeme *first, struct idl_lexeme *end, const char *text)
{
	for (struct idl_lexeme *t = first; t < end; t++) {
		t->text = t == first ? text : "";
		t->symbol = NULL;
	}
	first->glued = end->glued = false;
}

void idl_warn(const struct idl_lexeme *token, const char *format, ...)
{
	va_list arguments;

	fprintf(stderr, "%s:%u: warning: ", token->file, token->line);
	va_start(arguments, format);
	vfprintf(stderr, format, arguments);
	va_end(arguments);
	fputc('\n', stderr);
}

const char *idl_skip_literal(const char *text)
{
	const char quote = *text++;

	while (*text && *text != '\n' && *text != quote)
		text += text[0] == '\\' && text[1] ? 2 : 1;
	return text + (*text == quote);
}

size_t idl_comment_bytes(const char *text)
{
	const char *end;

	if (text[0] != '/')
		return 0;
	if (text[1] == '/')
		return strcspn(text, "\n");
	end = text[1] == '*' ? strstr(text + 2, "*/") : NULL;
	return end ? (size_t)(end + 2 - text) : 0;
}

void idl_blank_comments(char *text)
{
	while (*text) {
		size_t bytes = idl_comment_bytes(text);

		if (bytes == 0 && text[0] == '/' && text[1] == '*')
			return; /* the preprocessor reports that it has no end */
		if (bytes == 0)
			text += *text == '"' || *text == '\'' ? idl_skip_literal(text) - text : 1;
		for (; bytes > 0; bytes--, text++)
			*text = *text == '\n' ? '\n' : ' ';
	}
}

static bool is_word_char(char c)
{
	return isalnum((unsigned char)c) || c == '_';
}

static const char *skip_number(const char *at)
{
	const bool hex = at[0] == '0' && tolower((unsigned char)at[1]) == 'x';

	for (; is_word_char(*at) || *at == '.'; at++)
		if (!hex && tolower((unsigned char)*at) == 'e' && (at[1] == '-' || at[1] == '+'))
			at++;
	return at;
}

static const char *skip_token(const char *at, enum idl_token_kind *kind_out)
{
	const char *quote = at + (*at == 'L');

	*kind_out = IDL_VALUE;
	if (*quote == '"' || *quote == '\'')
		return idl_skip_literal(quote);
	if (isdigit((unsigned char)at[*at == '.']))
		return skip_number(at);
	if (is_word_char(*at)) {
		*kind_out = IDL_WORD;
		while (is_word_char(*at))
			at++;
		return at;
	}
	if (*at == '#' || (at[0] == '@' && at[1] == '"')) {
		*kind_out = IDL_DIRECTIVE;
		return at + strcspn(at, "\n");
	}
	*kind_out = IDL_PUNCTUATION;
	return at + (at[0] == ':' && at[1] == ':' ? 2 : 1);
}

/* Reads `# LINE "FILE" FLAG`, where flags 1 and 3 start a file. False: it is another directive. */
static bool read_marker(const char *directive, struct idl_lexeme *place, bool *entered_out)
{
	char *rest;
	const unsigned long line = strtoul(directive + 1, &rest, 10);
	const char *end;

	if (rest == directive + 1 || rest[0] != ' ' || rest[1] != '"')
		return false;
	end = idl_skip_literal(rest + 1);
	place->file = idl_printf("%.*s", (int)(end - rest - 3), rest + 2);
	place->line = (uint32_t)line - 1; /* the marker's own line break follows */
	*entered_out = end[0] == ' ' && (end[1] == '1' || end[1] == '3');
	return true;
}

static bool append(struct idl_tokens *tokens, uint32_t *room, const struct idl_lexeme *token)
{
	if (tokens->count == TOKENS_MAX)
		return false;
	if (tokens->count + END_TOKENS == *room) {
		struct idl_lexeme *more = idl_zalloc(2 * (size_t)*room * sizeof(*more));

		tokens->at = memcpy(more, tokens->at, tokens->count * sizeof(*more));
		*room *= 2;
	}
	tokens->at[tokens->count++] = *token;
	return true;
}

bool idl_lex(const char *text, const char *file, idl_marker_fn *marker, void *user,
	     struct idl_tokens *tokens_out)
{
	struct idl_lexeme token = {.file = file};
	const char *line_start = text, *last_end = NULL;
	uint32_t room = 1024;
	bool entered;

	*tokens_out = (struct idl_tokens){.at = idl_zalloc(room * sizeof(token))};
	for (const char *at = text; *at;) {
		if (isspace((unsigned char)*at)) {
			token.line += *at == '\n';
			line_start = *at == '\n' ? at + 1 : line_start;
			at++;
			continue;
		}
		token.glued = at == last_end;
		token.column = (uint32_t)(at - line_start) + 1;
		last_end = skip_token(at, &token.kind);
		token.text = idl_printf("%.*s", (int)(last_end - at), at);
		at = last_end;
		if (token.kind == IDL_DIRECTIVE && read_marker(token.text, &token, &entered))
			marker(user, &token.file, &token.line, entered);
		else if (!append(tokens_out, &room, &token))
			return false;
	}
	for (uint32_t i = 0; i < END_TOKENS; i++)
		tokens_out->at[tokens_out->count + i] = (struct idl_lexeme){.text = ""};
	return true;
}
