/* SPDX-License-Identifier: Apache-2.0 */
/* Failing, allocating and lists of names; see common.h. */
#include "tests/sim/common.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

void die(const char *format, ...)
{
	va_list arguments;

	fflush(stdout);
	va_start(arguments, format);
	fputs("sim: ", stderr);
	vfprintf(stderr, format, arguments);
	fputc('\n', stderr);
	va_end(arguments);
	_exit(2);
}

void *allocate(size_t bytes)
{
	void *memory = calloc(1, bytes);

	if (!memory)
		die("no memory for %zu bytes", bytes);
	return memory;
}

uint64_t parse_names(const char *option, const char *list, const char *(*name_of)(int))
{
	char copy[1024], *rest = copy;
	uint64_t bits = 0;

	snprintf(copy, sizeof(copy), "%s", list);
	for (const char *name; (name = strsep(&rest, ","));) {
		uint64_t named = 0;

		for (int i = 0; name_of(i); i++)
			if (strcmp(name, name_of(i)) == 0 || strcmp(name, "all") == 0)
				named |= UINT64_C(1) << i;
		if (!named)
			die("%s does not know \"%s\"; see --help", option, name);
		bits |= named;
	}
	return bits;
}
