/* SPDX-License-Identifier: Apache-2.0 */
/* The kernel's page size. It is 4 KiB on x86-64, and 4, 16 or 64 KiB on aarch64. Any thread. */
#ifndef APUS_BASE_PAGE_H
#define APUS_BASE_PAGE_H

#include <stddef.h>
#include <unistd.h>

/** A power of two. The C library has the value from the program's start: no system call. */
static inline size_t apus_page_bytes(void)
{
	return (size_t)sysconf(_SC_PAGESIZE);
}

/** Rounds up to whole pages. */
static inline size_t apus_page_round_up(size_t bytes)
{
	size_t mask = apus_page_bytes() - 1;

	return (bytes + mask) & ~mask;
}

#endif
