/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Shared memory that grows: a window of a sparse memfd, which each process maps piece by piece.
 *
 * The file has its final size from the start and is sealed against resizing, so no access can fault,
 * and its unused part costs nothing. A process maps a prefix of the window as a series of extents that
 * never move. It also keeps the page behind that prefix mapped, and makes the next extent from that
 * page with mremap(). Growth therefore needs no descriptor, and the owner can still grow the area
 * after it has sealed the file against new writable mappings.
 *
 * The areas of one owner share a few files, so that descriptors do not grow with areas. The memory
 * of a closed area goes back to the system with the last area of its file, because a reader may still
 * use it. An owner's first areas have a file each. Offsets count from the window's start.
 *
 * The seal against writing also forbids punching holes. The file of an area that *may shrink* gets it
 * only when a process outside our sandbox is to map it. The others, which are not isolated from this
 * process anyway, get a read-only descriptor.
 *
 * Growth changes nothing that another process can see. A process that dies while it grows the area
 * leaves nothing to repair. One thread at a time may use an area.
 */
#ifndef APUS_SHM_AREA_H
#define APUS_SHM_AREA_H

#include <stddef.h>
#include <stdint.h>

/** Most extents of an area. It bounds what a peer can make this process map. */
#define APUS_SHM_EXTENTS_MAX 4096

/** A mapped part of the file. */
struct apus_shm_extent {
	uint8_t *base;
	uint64_t offset;
	size_t bytes;
};

struct apus_shm_file;

/** All zero is an area without memory. */
struct apus_shm_area {
	struct apus_shm_extent *extents; /* by offset */
	uint32_t extent_count;
	uint64_t mapped_bytes; /* of all extents */
	uint64_t max_bytes;
	uint8_t *next_page;         /* the mapping of the page at mapped_bytes */
	struct apus_shm_file *file; /* NULL in the area of another process */
	uint64_t file_offset;
};

/** Creates an area that can grow to about `max_bytes`; RLIMIT_FSIZE may lower that. Returns the
 *  memfd, which is open as long as the area is, or APUS_ENOMEM. `owner`
 *  is only compared: a process that gets one of its areas can read the others. */
int apus_shm_area_create(struct apus_shm_area *area, const void *owner, uint64_t max_bytes,
			 bool may_shrink);

/** Returns a descriptor through which another process can only read the area's file, or -1. Unless it
 *  is the area's own memfd, the caller closes it. Any thread. */
int apus_shm_area_export(const struct apus_shm_area *area, bool is_same_sandbox);
/** True if MADV_REMOVE frees the area's pages. */
bool apus_shm_area_may_shrink(const struct apus_shm_area *area);

/** Opens another process's area for reading. `fd` stays the caller's. Returns 0, or an error of
 *  apus_shm_map(). */
int apus_shm_area_open(struct apus_shm_area *area, int fd, uint64_t file_offset,
		       uint64_t max_bytes);

/** True if `bytes` is a multiple of the page size by which the area can still grow. */
bool apus_shm_area_has_room(const struct apus_shm_area *area, size_t bytes);
/** Maps the next `bytes`. Returns NULL, and changes nothing, if the area or the system has no room. */
uint8_t *apus_shm_area_grow(struct apus_shm_area *area, size_t bytes);
/** The same, for memory that mlockall() need not touch (sparse.h). */
uint8_t *apus_shm_area_grow_sparse(struct apus_shm_area *area, size_t bytes);

/** The address of a range of the file, or NULL if no single extent contains the range. */
const uint8_t *apus_shm_area_find(const struct apus_shm_area *area, uint64_t offset, size_t bytes);

/** Unmaps everything. */
void apus_shm_area_close(struct apus_shm_area *area);

#endif
