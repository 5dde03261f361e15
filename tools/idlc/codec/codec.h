/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Prints the codecs of types (<apus/codec.h>) from their descriptors, for IDL and .msg files alike.
 *
 * The functions use this host's offsets and no name from the user's file. They stand before the
 * #include of the generated header, whose macros could otherwise replace their variables.
 * Without memory the process ends with a message.
 */
#ifndef APUS_IDLC_CODEC_H
#define APUS_IDLC_CODEC_H

#include <apus/type.h>
#include <stdio.h>

/** One output file. */
struct codec_file {
	FILE *out;
	const char *name; /* of the topic type being printed */
	bool is_compact;  /* that type is large, so its code calls where other code is inlined */
	int part_count;
	void *parts; /* a tree of the functions for large nested types, which all codecs share */
};

/** These two stand around the calls of codec_print_functions(). */
struct codec_file codec_begin_file(FILE *out);
void codec_end_file(struct codec_file *file);

/** Prints the functions of a checked struct, whose tag in C is `name`. */
void codec_print_functions(struct codec_file *file, const struct apus_type *type, const char *name);

/** Prints the tables of those functions. The descriptor `symbol` must be declared by then. */
void codec_print_tables(FILE *out, const struct apus_type *type, const char *name,
			const char *symbol);

/** Prints the fields of the descriptor that point to the tables. */
void codec_print_fields(FILE *out, const struct apus_type *type, const char *name);

#endif
