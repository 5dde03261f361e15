/* SPDX-License-Identifier: Apache-2.0 */
/* From an IDL file to its tokens and those of the files it includes. */
#ifndef APUS_IDLC_PREPROCESS_H
#define APUS_IDLC_PREPROCESS_H

#include "toolkit/idl/source/lexer.h"

/** A file and the options for reading it. */
struct idl_input {
	const char *path;
	const char *const *include_dirs; /* -I */
	uint32_t include_dir_count;
	const char *const *macros; /* -D */
	uint32_t macro_count;
	const char *extensibility; /* of types that state none, as idlc's -x; NULL: final */
};

/** An `#include` of the main file. */
struct idl_include {
	const char *name; /* as written */
	struct idl_include *next;
};

/**
 * Preprocesses a file. Tokens of the main file have `input->path` as their file. A file is included
 * once, except inside braces, where each inclusion may declare other names.
 * Returns false after messages on standard error. Starts a child process.
 */
bool idl_preprocess(const struct idl_input *input, struct idl_tokens *tokens_out,
		    struct idl_include **includes_out);

#endif
