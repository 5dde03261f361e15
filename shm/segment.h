/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Memory for slots: one region per pool, backed by a memfd so that it can later be handed to another
 * process, on 2 MiB pages where the host has reserved some.
 *
 * For the data path every page is written once before the region is handed out, because a first touch
 * costs 7 to 24 us a page on virtual machines. Control's pools are large and rarely used to the full:
 * they are left to be touched as needed, and are private memory, which takes no descriptor.
 *
 * Small regions (up to 8 KiB) are pieces of a common one, 64 of a size: a process with thousands of endpoints
 * needs neither a page nor a descriptor for each. Whoever will hand a region to another process asks for one
 * of its own, because a common one is private memory.
 */
#ifndef APUS_SHM_SEGMENT_H
#define APUS_SHM_SEGMENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** How to back a region; bits. */
#define APUS_SHM_HUGE \
	1u /* reserved 2 MiB pages where there are any and the region is at least 1 MiB */
#define APUS_SHM_TOUCH     2u /* write every page now */
#define APUS_SHM_OWN       4u /* no piece of a common region, however small */
#define APUS_SHM_LAZY      8u /* a piece that nobody has had before is not touched; alone: no memfd */
#define APUS_SHM_SPARSE    16u /* mlockall() does not touch it either (sparse.h) */
#define APUS_SHM_ONLY_HUGE 32u /* with APUS_SHM_HUGE: a region of that size fails without them */

#define APUS_SHM_HUGE_BYTES ((size_t)2 << 20)
/** Smaller regions get no huge pages. */
#define APUS_SHM_HUGE_MIN_BYTES ((size_t)1 << 20)

struct apus_shm_shelf;

/** A mapped region. Plain values; the owner unmaps it. */
struct apus_shm_segment {
	void *base;
	size_t bytes;                 /* a multiple of the page size, or of 512 for a piece */
	int fd;                       /* the memfd, sealed against resizing; -1: none of its own */
	bool huge;                    /* backed by 2 MiB pages */
	bool is_private;              /* a mapping without a memfd */
	struct apus_shm_shelf *shelf; /* what it is a piece of; NULL: of nothing */
};

/**
 * Creates a region of at least `bytes` bytes, zeroed.
 *
 * flags: bits above. Without reserved huge pages it falls back to ordinary ones, and `huge` in the
 * result says which.
 * Returns 0, APUS_EINVAL (0 bytes) or APUS_ENOMEM. Any thread.
 */
int apus_shm_segment_create(size_t bytes, unsigned flags, struct apus_shm_segment *segment_out);

/** Creates a region on reserved huge pages, whatever its size, that only this process can write.
 *  Returns false if there are too few. */
bool apus_shm_segment_create_huge(size_t bytes, struct apus_shm_segment *segment_out);

/** Does what APUS_SHM_TOUCH does, to a region that nobody has used yet. Returns 0 or APUS_ENOMEM. */
int apus_shm_segment_touch(const struct apus_shm_segment *segment);
/** Makes the pages of a range resident and writable. Returns false if the system refuses them, where a
 *  page fault would have raised SIGBUS. Before Linux 5.14 it does nothing. */
bool apus_shm_populate(void *start, size_t bytes);

/** With vm.overcommit_memory = 2, allocates a range of a memfd that is about to be used. Linux charges
 *  such a file page by page, and answers a fault beyond its limit with SIGBUS. Returns 0 or APUS_ENOMEM. */
int apus_shm_commit(int fd, uint64_t offset, size_t bytes);

/** Fills the page table for a mapping of a peer's file. If that file has fewer pages, it fills only
 *  the first hole_bytes, and allocates the pages that are missing there. */
void apus_shm_premap(int fd, void *base, size_t bytes, size_t hole_bytes);

/** Closes the memfd of a region, and keeps the mapping. */
void apus_shm_segment_close_fd(struct apus_shm_segment *segment);

/** Unmaps and closes; the struct becomes empty. An empty segment is allowed. */
void apus_shm_segment_destroy(struct apus_shm_segment *segment);

#endif
