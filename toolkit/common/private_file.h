/* SPDX-License-Identifier: Apache-2.0 */
/* A secured command creates private files, through its umask. A file that it reuses must be private too. */
#ifndef APUS_TOOLS_COMMON_PRIVATE_FILE_H
#define APUS_TOOLS_COMMON_PRIVATE_FILE_H

#include <errno.h>
#include <sys/stat.h>

/** Returns 0 or -errno. */
static inline int keep_private(int fd)
{
	const mode_t others = S_IRWXG | S_IRWXO, mask = umask(others);
	struct stat st;

	umask(mask);
	if ((mask & others) != others || fstat(fd, &st) != 0 || !S_ISREG(st.st_mode) ||
	    !(st.st_mode & others))
		return 0;
	return fchmod(fd, st.st_mode & S_IRWXU) == 0 ? 0 : -errno;
}

#endif
