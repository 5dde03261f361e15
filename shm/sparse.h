/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Mappings that take only the pages in use, also under mlockall(). The kernel fills a locked mapping
 * at once, and refuses to free its pages. These calls lock each page at its first use instead. They
 * lock nothing in a process that has not asked for it. Any thread.
 */
#ifndef APUS_SHM_SPARSE_H
#define APUS_SHM_SPARSE_H

#include <stddef.h>
#include <sys/types.h>

/** As mmap(), at any address. */
void *apus_shm_sparse_map(size_t bytes, int access, int flags, int fd, off_t offset);
/** Makes a shared or unused mapping sparse, and with it what mremap() adds. */
void apus_shm_sparse_mark(void *base, size_t bytes);
/** Frees the pages of a writable shared mapping, for all processes. */
void apus_shm_sparse_remove(void *base, size_t bytes);

#endif
