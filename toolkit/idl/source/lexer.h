/* SPDX-License-Identifier: Apache-2.0 */
/* Splits preprocessed IDL into tokens. Memory lives until idl_free_all(). */
#ifndef APUS_IDLC_LEXER_H
#define APUS_IDLC_LEXER_H

#include <stddef.h>
#include <stdint.h>

enum idl_token_kind {
	IDL_END, /* follows the last token; its text is empty */
	IDL_WORD,
	IDL_VALUE, /* a number, character or string */
	IDL_PUNCTUATION,
	IDL_DIRECTIVE, /* a whole line that the preprocessor left, or a pragma as @"…" */
};

struct idl_item;
struct idl_entity;

struct idl_lexeme {
	const char *text;
	const char *prefix; /* what the front end sees before it, or NULL */
	const char *file;
	uint32_t line, column;
	enum idl_token_kind kind;
	bool glued;                /* no white space separates it from the token before */
	bool in_annotation;        /* set by idl_clean_annotations() */
	struct idl_item *item;     /* the declaration or module it belongs to; see outline.h */
	struct idl_entity *symbol; /* what it declares or refers to, or NULL */
};

/** `at[count]` and the two entries after it are IDL_END, so that looking ahead needs no test. */
struct idl_tokens {
	struct idl_lexeme *at;
	uint32_t count;
};

/** Maps the file and line of a line marker to those that the user knows. `entered`: the marker
 *  starts an included file. */
typedef void idl_marker_fn(void *user, const char **file, uint32_t *line, bool entered);

/** Splits `text`, which starts at line 0 of `file`. Returns false if it has too many tokens. */
bool idl_lex(const char *text, const char *file, idl_marker_fn *marker, void *user,
	     struct idl_tokens *tokens_out);

/** Returns the end of the string or character literal at `text`; at the latest, of its line. */
const char *idl_skip_literal(const char *text);

/** The length of the comment at `text`; 0 if there is none, or it has no end. */
size_t idl_comment_bytes(const char *text);

/** Replaces comments by spaces and keeps their line breaks. */
void idl_blank_comments(char *text);

bool idl_token_is(const struct idl_lexeme *token, const char *text);

/** True if the token is one of `words`, which ends with NULL. */
bool idl_token_in(const struct idl_lexeme *token, const char *const *words);

/** The same for a word in any case. */
bool idl_is_among(const char *word, const char *const *words);

/** Gives `text` to the first of the tokens before `end`, and hides the others. */
void idl_replace_tokens(struct idl_lexeme *first, struct idl_lexeme *end, const char *text);

/** Prints a warning with the token's file and line. */
__attribute__((format(printf, 2, 3))) void idl_warn(const struct idl_lexeme *token,
						    const char *format, ...);

#endif
