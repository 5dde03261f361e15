/* SPDX-License-Identifier: Apache-2.0 */
/* Preloaded into a store: no sync returns while the working directory has a file "hung". */
#include <sys/syscall.h>
#include <unistd.h>

static int sync_later(int fd)
{
	while (access("hung", F_OK) == 0)
		usleep(10000);
	return (int)syscall(SYS_fsync, fd);
}

__attribute__((visibility("default"), alias("sync_later"))) int fsync(int);
__attribute__((visibility("default"), alias("sync_later"))) int fdatasync(int);
