/* SPDX-License-Identifier: Apache-2.0 */
/* Mappings that take only the pages in use; see sparse.h. */
#include "shm/sparse.h"

#include <errno.h>
#include <sys/mman.h>

void apus_shm_sparse_mark(void *base, size_t bytes)
{
	/* The kernel refuses this advice for a locked mapping. */
	if (madvise(base, bytes, MADV_DONTNEED) != 0 && errno == EINVAL)
		(void)mlock2(base, bytes, MLOCK_ONFAULT);
}

void *apus_shm_sparse_map(size_t bytes, int access, int flags, int fd, off_t offset)
{
	/* The kernel does not fill a mapping that allows no access. */
	void *base = mmap(NULL, bytes, PROT_NONE, flags, fd, offset);

	if (base == MAP_FAILED)
		return base;
	apus_shm_sparse_mark(base, bytes);
	if (mprotect(base, bytes, access) == 0)
		return base;
	munmap(base, bytes);
	/* This gives the caller the errors of mmap(). */
	return mmap(NULL, bytes, access, flags, fd, offset);
}

void apus_shm_sparse_remove(void *base, size_t bytes)
{
	if (madvise(base, bytes, MADV_REMOVE) == 0 || errno != EINVAL || munlock(base, bytes) != 0)
		return;
	(void)madvise(base, bytes, MADV_REMOVE);
	(void)mlock2(base, bytes, MLOCK_ONFAULT);
}
