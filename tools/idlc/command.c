/* SPDX-License-Identifier: Apache-2.0 */
/* The version and the command line of the running idlc; see command.h. */
#include "tools/idlc/command.h"

#include "toolkit/idl/names.h"

#include <dlfcn.h>
#include <idl/version.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Options of idlc 0.10 and 11 that take a value, and those with which it compiles nothing. */
#define WITH_VALUE   "DIWbflnox"
#define WITHOUT_FILE "Ehv"

static int argument_count;
static char **arguments;

/* glibc passes the arguments of main() to the constructors of a library that it loads. */
__attribute__((constructor)) static void note_arguments(int argc, char **argv)
{
	argument_count = argc;
	arguments = argv;
}

/* The trees of two versions have different layouts. The library that idlc uses comes first in the
 * search for symbols, and its file name ends with its version. */
void idl_require_own_version(void)
{
	const void *symbol = dlsym(RTLD_DEFAULT, "idl_parse_string");
	Dl_info library;
	char *path = symbol && dladdr(symbol, &library) ? realpath(library.dli_fname, NULL) : NULL;
	const char *suffix = path ? strstr(strrchr(path, '/'), ".so.") : NULL;
	char *rest = NULL;
	const long major = suffix ? strtol(suffix + strlen(".so."), &rest, 10) : 0;

	if (suffix &&
	    (major != IDL_VERSION_MAJOR ||
	     (major == 0 && *rest == '.' && strtol(rest + 1, NULL, 10) != IDL_VERSION_MINOR))) {
		fprintf(stderr,
			"The Apus back-end was built for idlc " IDL_VERSION
			", but this is idlc %s. "
			"Use " APUS_IDLC_PATH ", or build Apus against this Cyclone DDS.\n",
			suffix + strlen(".so."));
		exit(1);
	}
	free(path);
}

void idl_take_input(struct idl_input *input_out)
{
	static char empty_file[] = "/dev/null";
	const char **dirs = idl_zalloc((size_t)argument_count * sizeof(*dirs));
	const char **macros = idl_zalloc((size_t)argument_count * sizeof(*macros));
	bool options_ended = false;
	int file_idx = 0;

	*input_out = (struct idl_input){.include_dirs = dirs, .macros = macros};
	for (int i = 1; i < argument_count; i++) {
		const char *word = arguments[i], *value;

		if (options_ended || word[0] != '-' || word[1] == '\0') {
			file_idx = i;
			continue;
		}
		options_ended = strcmp(word, "--") == 0;
		if (strchr(WITHOUT_FILE, word[1]))
			return;
		word = strpbrk(word, WITH_VALUE);
		if (!word)
			continue;
		value = word[1] ? word + 1 : arguments[++i];
		if (value && *word == 'I')
			dirs[input_out->include_dir_count++] = value;
		if (value && *word == 'D')
			macros[input_out->macro_count++] = value;
	}
	if (file_idx == 0)
		return;
	input_out->path = arguments[file_idx];
	arguments[file_idx] = empty_file;
}
