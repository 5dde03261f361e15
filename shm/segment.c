/* SPDX-License-Identifier: Apache-2.0 */
/* Memory for slots; see segment.h. */
#include "shm/segment.h"

#include "base/shared/cancel.h"
#include "base/error.h"
#include "base/page.h"
#include "shm/link.h"
#include "shm/reserve.h"
#include "shm/sparse.h"

#include <apus/core.h>

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#ifndef MADV_POPULATE_WRITE
#define MADV_POPULATE_READ  22
#define MADV_POPULATE_WRITE 23
#endif

/* Names that size to the kernel, whose default huge page may have 32 MiB, 512 MiB or 1 GiB. */
#define HUGE_FLAGS (MFD_HUGETLB | 21u << 26) /* MFD_HUGE_2MB of <linux/memfd.h> */

/* Sizes of pieces are multiples of this, up to a largest one. */
#define PIECE_BYTES     ((size_t)512)
#define PIECE_BYTES_MAX ((size_t)8192)

_Static_assert(PIECE_BYTES_MAX <= APUS_SHM_SHELVED_MAX_BYTES, "a piece is known by its shelf");

static size_t round_up(size_t bytes, size_t unit)
{
	return (bytes + unit - 1) / unit * unit;
}

static bool is_overcommit_strict;

static void read_overcommit(void)
{
	const int fd = open("/proc/sys/vm/overcommit_memory", O_RDONLY | O_CLOEXEC);
	char mode;

	if (fd < 0)
		return;
	is_overcommit_strict = read(fd, &mode, 1) == 1 && mode == '2';
	close(fd);
}

static int refuse(size_t bytes)
{
	return apus_fail(
		APUS_ENOMEM,
		"the system refuses %zu KiB of shared memory; lower max_samples or max_sample_bytes, or raise the limit that vm.overcommit_memory = 2 enforces",
		bytes >> 10);
}

/* A fallocate() that fails gives back what it has taken. On older kernels any signal makes it fail, and
 * might do so each time, so the pages are then left to their first use. */
int apus_shm_commit(int fd, uint64_t offset, size_t bytes)
{
	APUS_DEFER_CANCEL;
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, read_overcommit);
	if (!is_overcommit_strict || fallocate(fd, 0, (off_t)offset, (off_t)bytes) == 0)
		return 0;
	return errno == ENOMEM || errno == ENOSPC ? refuse(bytes) : 0;
}

/* One attempt with one page size. The size is fixed by seals, so that a peer that will map the region
 * can never be made to fault by a truncation. */
static int map_region(size_t bytes, bool huge, bool is_sparse, struct apus_shm_segment *out)
{
	APUS_DEFER_CANCEL;
	struct rlimit limit;
	void *base;
	int fd;

	/* ftruncate() beyond this limit would raise SIGXFSZ. */
	if (getrlimit(RLIMIT_FSIZE, &limit) == 0 && limit.rlim_cur < bytes) {
		errno = EFBIG;
		return APUS_ENOMEM;
	}
	fd = memfd_create("apus", MFD_CLOEXEC | MFD_ALLOW_SEALING | (huge ? HUGE_FLAGS : 0));
	if (fd < 0)
		return APUS_ENOMEM;
	if (ftruncate(fd, (off_t)bytes) != 0)
		goto close_fd;
	/* A cgroup may refuse huge pages that the host has free. At a page fault that means SIGBUS. */
	if (huge ? TEMP_FAILURE_RETRY(fallocate(fd, 0, 0, (off_t)bytes)) != 0
		 : apus_shm_commit(fd, 0, bytes) != 0)
		goto close_fd;
	base = is_sparse ? apus_shm_sparse_map(bytes, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0)
			 : mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (base == MAP_FAILED)
		goto close_fd;
	(void)fcntl(fd, F_ADD_SEALS, F_SEAL_SHRINK | F_SEAL_GROW);
	*out = (struct apus_shm_segment){.base = base, .bytes = bytes, .fd = fd, .huge = huge};
	return 0;

close_fd:
	close(fd);
	return APUS_ENOMEM;
}

/* As with a memfd, only pages that are used count against the system's memory. */
static int map_private(size_t bytes, struct apus_shm_segment *out)
{
	/* Small ones have the flags of reserve.c, so that the kernel merges them with its mappings. */
	const int flags = bytes < APUS_SHM_HUGE_MIN_BYTES ? 0 : MAP_NORESERVE;
	void *base = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | flags,
			  -1, 0);

	if (base == MAP_FAILED)
		return APUS_ENOMEM;
	/* One slot in use must not bring 2 MiB in. A kernel without huge pages refuses. */
	(void)madvise(base, bytes, MADV_NOHUGEPAGE);
	*out = (struct apus_shm_segment){
		.base = base, .bytes = bytes, .fd = -1, .is_private = true};
	return 0;
}

bool apus_shm_segment_create_huge(size_t bytes, struct apus_shm_segment *segment_out)
{
	if (map_region(round_up(bytes, APUS_SHM_HUGE_BYTES), true, false, segment_out) != 0)
		return false;
	if (apus_shm_seal(segment_out) == 0)
		return true;
	apus_shm_segment_destroy(segment_out);
	return false;
}

/* One system call instead of a fault a page. Returns 0 or an errno value. */
static int populate(void *start, size_t bytes)
{
	const size_t before = (uintptr_t)start % apus_page_bytes();

	return madvise((char *)start - before, before + bytes, MADV_POPULATE_WRITE) == 0 ? 0
											 : errno;
}

static bool is_refusal(int error)
{
	return error == EFAULT || error == ENOMEM;
}

bool apus_shm_populate(void *start, size_t bytes)
{
	return !is_refusal(populate(start, bytes));
}

int apus_shm_segment_touch(const struct apus_shm_segment *segment)
{
	size_t step = segment->huge ? APUS_SHM_HUGE_BYTES : apus_page_bytes();
	volatile char *p = segment->base;
	int error;

	if (!segment->huge && segment->bytes >= APUS_SHM_HUGE_BYTES)
		(void)madvise(segment->base, segment->bytes, MADV_HUGEPAGE);
	error = populate(segment->base, segment->bytes);
	if (is_refusal(error))
		return refuse(segment->bytes);
	for (size_t at = 0; error && at < segment->bytes; at += step)
		p[at] = 0;
	return 0;
}

static int take_piece(size_t bytes, unsigned flags, struct apus_shm_segment *out)
{
	struct apus_shm_reserve piece;
	int rc = apus_shm_reserve(bytes, flags, &piece);

	if (rc == 0)
		*out = (struct apus_shm_segment){
			.base = piece.base, .bytes = bytes, .fd = -1, .shelf = piece.shelf};
	return rc;
}

int apus_shm_segment_create(size_t bytes, unsigned flags, struct apus_shm_segment *segment_out)
{
	int rc = APUS_ENOMEM;

	if (bytes == 0 || bytes > SIZE_MAX - APUS_SHM_HUGE_BYTES)
		return APUS_EINVAL;
	if (!(flags & APUS_SHM_OWN) && bytes <= PIECE_BYTES_MAX)
		return take_piece(round_up(bytes, PIECE_BYTES), flags, segment_out);
	if (flags == APUS_SHM_LAZY)
		return map_private(apus_page_round_up(bytes), segment_out);
	if ((flags & APUS_SHM_HUGE) && bytes >= APUS_SHM_HUGE_MIN_BYTES) {
		const size_t huge_bytes = round_up(bytes, APUS_SHM_HUGE_BYTES);

		rc = map_region(huge_bytes, true, false, segment_out);
		if (rc != 0 && flags & APUS_SHM_ONLY_HUGE)
			return apus_fail(
				rc,
				"memory.hugepages is on, and the host lacks %zu free huge pages of 2 MiB for a pool; raise vm.nr_hugepages, or set memory.hugepages = auto",
				huge_bytes / APUS_SHM_HUGE_BYTES);
	}
	if (rc != 0)
		rc = map_region(apus_page_round_up(bytes), false, flags & APUS_SHM_SPARSE,
				segment_out);
	if (rc == 0 && (flags & APUS_SHM_TOUCH) && (rc = apus_shm_segment_touch(segment_out)) != 0)
		apus_shm_segment_destroy(segment_out);
	return rc;
}

/* Reading a hole would allocate it, and a peer may offer a sparse file of any size. */
void apus_shm_premap(int fd, void *base, size_t bytes, size_t hole_bytes)
{
	struct stat st;

	if (bytes > hole_bytes && (fstat(fd, &st) != 0 || (uint64_t)st.st_blocks * 512 < bytes))
		bytes = hole_bytes;
	/* One system call instead of a fault a page, since Linux 5.14. */
	if (bytes == 0 || madvise(base, bytes, MADV_POPULATE_READ) == 0 || errno != EINVAL)
		return;
	for (size_t at = 0; at < bytes && at < hole_bytes; at += apus_page_bytes())
		(void)((volatile const char *)base)[at];
}

void apus_shm_segment_close_fd(struct apus_shm_segment *segment)
{
	if (!segment->base || segment->fd < 0)
		return;
	close(segment->fd);
	segment->fd = -1;
	segment->is_private = true;
}

void apus_shm_segment_destroy(struct apus_shm_segment *segment)
{
	APUS_DEFER_CANCEL;

	if (segment->shelf) {
		apus_shm_unreserve(
			&(struct apus_shm_reserve){.base = segment->base, .shelf = segment->shelf});
	} else if (segment->is_private) {
		munmap(segment->base, segment->bytes);
	} else if (segment->base && segment->fd >= 0) {
		munmap(segment->base, segment->bytes);
		close(segment->fd);
	}
	memset(segment, 0, sizeof(*segment));
}
