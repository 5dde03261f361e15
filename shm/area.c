/* SPDX-License-Identifier: Apache-2.0 */
/* Shared memory that grows; see area.h. */
#include "shm/area.h"

#include "base/shared/cancel.h"
#include "base/page.h"
#include "base/process_lock.h"
#include "shm/atomic.h"
#include "shm/link.h"
#include "shm/sparse.h"

#include <apus/core.h>

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>

/* So many areas of an owner each get a file to themselves. */
#define ALONE_MAX   8u
#define WINDOWS_MAX 1024u
/* A file with so much memory of closed areas gets no new ones, so that it can go soon. */
#define DEAD_BYTES_MAX ((uint64_t)1 << 20)

/* A memfd that is cut into windows of one size. All fields are under the process lock. */
struct apus_shm_file {
	struct apus_shm_file *next;
	const void *owner;
	pid_t creator; /* a forked child must not hand out its parent's windows */
	int fd;
	bool may_shrink; /* as its areas were created; a seal may have ended that */
	uint32_t window_count, given_count, open_count;
	uint64_t asked_bytes, window_bytes, dead_bytes;
	uint8_t *first_pages[]; /* of the windows, mapped before the file was sealed */
};

static struct apus_shm_file *files;

static void free_file(struct apus_shm_file *f)
{
	APUS_DEFER_CANCEL;

	for (uint32_t i = f->given_count; i < f->window_count; i++)
		munmap(f->first_pages[i], apus_page_bytes());
	if (f->fd >= 0)
		close(f->fd);
	free(f);
}

static bool map_windows(struct apus_shm_file *f, uint32_t count)
{
	if (ftruncate(f->fd, (off_t)(count * f->window_bytes)) != 0)
		return false;
	while (f->window_count < count) {
		void *page = mmap(NULL, apus_page_bytes(), PROT_READ | PROT_WRITE, MAP_SHARED,
				  f->fd, (off_t)(f->window_count * f->window_bytes));

		if (page == MAP_FAILED)
			return false;
		f->first_pages[f->window_count++] = page;
	}
	return fcntl(f->fd, F_ADD_SEALS,
		     F_SEAL_SHRINK | F_SEAL_GROW | (f->may_shrink ? 0 : F_SEAL_FUTURE_WRITE)) == 0;
}

static struct apus_shm_file *add_file(const void *owner, uint64_t max_bytes, bool may_shrink,
				      uint32_t count)
{
	const size_t page = apus_page_bytes();
	uint64_t window_bytes = apus_page_round_up(max_bytes) + page;
	struct apus_shm_file *f;
	struct rlimit limit;

	/* ftruncate() beyond this limit would raise SIGXFSZ. */
	if (getrlimit(RLIMIT_FSIZE, &limit) == 0 && limit.rlim_cur / count < window_bytes) {
		if (limit.rlim_cur < window_bytes)
			window_bytes = limit.rlim_cur / page * page;
		count = window_bytes ? (uint32_t)(limit.rlim_cur / window_bytes) : 0;
	}
	f = window_bytes > page ? calloc(1, sizeof(*f) + count * sizeof(f->first_pages[0])) : NULL;
	if (!f)
		return NULL;
	f->owner = owner;
	f->may_shrink = may_shrink;
	f->creator = getpid();
	f->asked_bytes = max_bytes;
	f->window_bytes = window_bytes;
	f->fd = memfd_create("apus", MFD_CLOEXEC | MFD_ALLOW_SEALING);
	if (f->fd < 0 || !map_windows(f, count)) {
		free_file(f);
		return NULL;
	}
	f->next = files;
	files = f;
	return f;
}

/* A new file has a window for each area that the owner has already, so the number of files follows
 * the logarithm of the number of areas. */
static struct apus_shm_file *file_with_room(const void *owner, uint64_t max_bytes, bool may_shrink)
{
	const pid_t self = getpid();
	uint32_t count = 0;

	for (struct apus_shm_file *f = files; f; f = f->next) {
		if (f->owner != owner || f->creator != self || f->asked_bytes != max_bytes ||
		    f->may_shrink != may_shrink)
			continue;
		if (f->given_count < f->window_count && f->dead_bytes < DEAD_BYTES_MAX)
			return f;
		count += f->open_count;
	}
	if (count < ALONE_MAX)
		count = 1;
	return add_file(owner, max_bytes, may_shrink, count < WINDOWS_MAX ? count : WINDOWS_MAX);
}

int apus_shm_area_create(struct apus_shm_area *area, const void *owner, uint64_t max_bytes,
			 bool may_shrink)
{
	struct apus_shm_file *f;

	apus_process_lock();
	f = file_with_room(owner, max_bytes, may_shrink);
	if (f) {
		*area = (struct apus_shm_area){.max_bytes = f->window_bytes - apus_page_bytes(),
					       .next_page = f->first_pages[f->given_count],
					       .file = f,
					       .file_offset = f->given_count * f->window_bytes};
		f->given_count++;
		f->open_count++;
	}
	apus_process_unlock();
	return f ? f->fd : APUS_ENOMEM;
}

bool apus_shm_area_may_shrink(const struct apus_shm_area *area)
{
	return area->file->may_shrink &&
	       !(fcntl(area->file->fd, F_GET_SEALS) & F_SEAL_FUTURE_WRITE);
}

int apus_shm_area_export(const struct apus_shm_area *area, bool is_same_sandbox)
{
	const int own = area->file->fd;
	char path[40];
	int fd;

	if (!apus_shm_area_may_shrink(area))
		return own;
	snprintf(path, sizeof(path), "/proc/thread-self/fd/%d", own);
	fd = is_same_sandbox ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	return fd < 0 && fcntl(own, F_ADD_SEALS, F_SEAL_FUTURE_WRITE) == 0 ? own : fd;
}

static void leave_file(struct apus_shm_file *f, uint64_t used_bytes)
{
	struct apus_shm_file **link = &files;

	apus_process_lock();
	f->dead_bytes += used_bytes;
	if (--f->open_count == 0) {
		while (*link != f)
			link = &(*link)->next;
		*link = f->next;
		free_file(f);
	}
	apus_process_unlock();
}

int apus_shm_area_open(struct apus_shm_area *area, int fd, uint64_t file_offset, uint64_t max_bytes)
{
	const size_t page = apus_page_bytes();
	struct stat st;
	void *first;
	int rc = apus_shm_map_at(fd, file_offset, page, false, false, &first);

	if (rc != 0)
		return rc;
	/* apus_shm_map_at() has checked that the file has that page and cannot shrink. */
	if (fstat(fd, &st) != 0 || (uint64_t)st.st_size - file_offset - page < max_bytes) {
		munmap(first, page);
		return APUS_EINVAL;
	}
	*area = (struct apus_shm_area){
		.max_bytes = max_bytes, .next_page = first, .file_offset = file_offset};
	return 0;
}

bool apus_shm_area_has_room(const struct apus_shm_area *area, size_t bytes)
{
	return bytes && bytes % apus_page_bytes() == 0 &&
	       bytes <= area->max_bytes - area->mapped_bytes &&
	       area->extent_count < APUS_SHM_EXTENTS_MAX;
}

uint8_t *apus_shm_area_grow(struct apus_shm_area *area, size_t bytes)
{
	const size_t page = apus_page_bytes();
	struct apus_shm_extent *extents;
	uint8_t *base;

	if (!apus_shm_area_has_room(area, bytes) ||
	    (area->file &&
	     apus_shm_commit(area->file->fd, area->file_offset + area->mapped_bytes, bytes) != 0))
		return NULL;
	extents = realloc(area->extents, (area->extent_count + 1) * sizeof(*extents));
	if (!extents)
		return NULL;
	area->extents = extents;
	APUS_SHM_POINT(false);
	base = mremap(area->next_page, page, bytes + page, MREMAP_MAYMOVE);
	if (base == MAP_FAILED)
		return NULL;
	APUS_SHM_POINT(true);
	extents[area->extent_count++] = (struct apus_shm_extent){base, area->mapped_bytes, bytes};
	area->mapped_bytes += bytes;
	area->next_page = base + bytes;
	return base;
}

uint8_t *apus_shm_area_grow_sparse(struct apus_shm_area *area, size_t bytes)
{
	apus_shm_sparse_mark(area->next_page, apus_page_bytes());
	return apus_shm_area_grow(area, bytes);
}

const uint8_t *apus_shm_area_find(const struct apus_shm_area *area, uint64_t offset, size_t bytes)
{
	const struct apus_shm_extent *e = area->extents;

	if (offset >= area->mapped_bytes)
		return NULL;
	for (uint32_t n = area->extent_count; n > 1; n -= n / 2)
		e = e[n / 2].offset <= offset ? e + n / 2 : e;
	offset -= e->offset;
	return bytes <= e->bytes - offset ? e->base + offset : NULL;
}

void apus_shm_area_close(struct apus_shm_area *area)
{
	for (uint32_t i = 0; i < area->extent_count; i++)
		munmap(area->extents[i].base, area->extents[i].bytes);
	apus_shm_unmap(area->next_page, apus_page_bytes());
	free(area->extents);
	if (area->file)
		leave_file(area->file, area->mapped_bytes);
	*area = (struct apus_shm_area){0};
}
