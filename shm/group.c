/* SPDX-License-Identifier: Apache-2.0 */
/* A directory in which the users of one group meet; see link.h. */
#include "shm/link.h"

#include <apus/core.h>

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* Room for the names of a group's members. */
#define ENTRY_BYTES ((size_t)1 << 20)

int apus_shm_find_group(const char *name, gid_t *group_out)
{
	struct group entry, *found = NULL;
	char *end, *buffer;
	unsigned long number = strtoul(name, &end, 10);

	if (*name >= '0' && *name <= '9' && !*end) {
		*group_out = (gid_t)number;
		return number < APUS_SHM_ANY_GROUP ? 0 : APUS_ENOENT;
	}
	buffer = malloc(ENTRY_BYTES);
	if (buffer && getgrnam_r(name, &entry, buffer, ENTRY_BYTES, &found) == 0 && found)
		*group_out = entry.gr_gid;
	free(buffer);
	return found ? 0 : APUS_ENOENT;
}

/* The directory gets its name last, so that no other user finds it half made. */
static int make_directory(const char *path, gid_t group)
{
	char draft[PATH_MAX];
	int rc = 0;

	snprintf(draft, sizeof(draft), "%s.XXXXXX", path);
	if (!mkdtemp(draft))
		return APUS_EIO;
	if (chown(draft, (uid_t)-1, group) != 0 || chmod(draft, S_ISGID | 0770) != 0)
		rc = APUS_EPERM;
	else if (renameat2(AT_FDCWD, draft, AT_FDCWD, path, RENAME_NOREPLACE) == 0)
		return 0;
	else if (errno != EEXIST)
		rc = APUS_EIO;
	(void)rmdir(draft);
	return rc;
}

int apus_shm_check_group_directory(const char *path, gid_t group)
{
	struct stat st;

	if (group != APUS_SHM_ANY_GROUP && lstat(path, &st) != 0) {
		int rc = make_directory(path, group);

		if (rc != 0)
			return rc;
	}
	if (lstat(path, &st) != 0)
		return APUS_EIO;
	if (!S_ISDIR(st.st_mode) || (st.st_mode & 0777) != 0770 ||
	    (group != APUS_SHM_ANY_GROUP && st.st_gid != group) ||
	    faccessat(AT_FDCWD, path, R_OK | W_OK | X_OK, AT_EACCESS) != 0)
		return APUS_EPERM;
	return 0;
}
