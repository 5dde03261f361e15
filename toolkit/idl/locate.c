/* SPDX-License-Identifier: Apache-2.0 */
/* The installed tree may have been moved, so the search starts at the program; see locate.h. */
#include "toolkit/idl/locate.h"

#include "toolkit/idl/names.h"

#include <libgen.h>
#include <limits.h>
#include <stdlib.h>

const char *idl_locate_back_end(void)
{
	/* The first two are for the programs of a build tree. */
	static const char *const folders[] = {"idlc", "../idlc", APUS_LIBDIR_FROM_BINDIR};
	char self[PATH_MAX], path[PATH_MAX];
	const char *here = realpath("/proc/self/exe", self) ? dirname(self) : ".";

	for (size_t i = 0; i < sizeof(folders) / sizeof(folders[0]); i++)
		if (realpath(idl_printf("%s/%s/" IDL_BACK_END, here, folders[i]), path))
			return idl_printf("%s", path);
	return NULL;
}
