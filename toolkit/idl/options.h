/* SPDX-License-Identifier: Apache-2.0 */
/* The options with which the commands read the files of --idl. */
#ifndef APUS_IDLC_OPTIONS_H
#define APUS_IDLC_OPTIONS_H

#include "toolkit/common/options.h"
#include "toolkit/idl/source/preprocess.h"

struct idl_options {
	struct option_list include_dirs, macros;
	const char *extensibility;
};

#define IDL_OPTION(name, argument, help, kind, tag, offset, member) \
	OPTION_ROW(name, argument, help, kind, tag,                 \
		   (offset) + offsetof(struct idl_options, member), 0, 0)

/** Rows of an option table, for a `struct idl_options` at `offset` of the command's values. */
#define IDL_OPTIONS(offset)                                                                      \
	IDL_OPTION("include", "DIR", "look here for the files that an IDL file includes",        \
		   OPTION_LIST, 'I', offset, include_dirs),                                      \
		IDL_OPTION("define", "MACRO", "define NAME or NAME=VALUE for an IDL file",       \
			   OPTION_LIST, 'D', offset, macros),                                    \
		IDL_OPTION("extensibility", "KIND",                                              \
			   "of IDL types that state none: final (default), appendable, mutable", \
			   OPTION_TEXT, 0, offset, extensibility)

static inline struct idl_input idl_input_of(const char *path, const struct idl_options *options)
{
	return (struct idl_input){.path = path,
				  .include_dirs = options->include_dirs.items,
				  .include_dir_count = options->include_dirs.count,
				  .macros = options->macros.items,
				  .macro_count = options->macros.count,
				  .extensibility = options->extensibility};
}

#endif
