/* SPDX-License-Identifier: Apache-2.0 */
/* Finds out whether RLIMIT_MEMLOCK refuses new memory; see the header. */
#include "base/locked_memory.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>

/* mmap() fails with EAGAIN only for a mapping that it has to lock. One of the limit's size never fits. */
void apus_explain_locked_memory(char *why, size_t why_bytes)
{
	const size_t length = strnlen(why, why_bytes);
	struct rlimit limit;
	void *trial;

	if (getrlimit(RLIMIT_MEMLOCK, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY)
		return;
	trial = mmap(NULL, limit.rlim_cur + 1, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (trial != MAP_FAILED)
		munmap(trial, limit.rlim_cur + 1);
	else if (errno == EAGAIN)
		snprintf(why + length, why_bytes - length,
			 "%safter mlockall(), the process may use only %llu KiB; raise ulimit -l "
			 "(LimitMEMLOCK in systemd), or give it CAP_IPC_LOCK",
			 length ? "; " : "", (unsigned long long)limit.rlim_cur >> 10);
}
