/* SPDX-License-Identifier: Apache-2.0 */
/* Shared memory that grows; see area.h. */
#include "shm/area.h"

#include "base/page.h"
#include "shm/atomic.h"
#include "shm/link.h"

#include <apus/core.h>

#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>

int apus_shm_area_create(struct apus_shm_area *area, uint64_t max_bytes)
{
	const size_t page = apus_page_bytes();
	uint64_t file_bytes = apus_page_round_up(max_bytes) + page;
	void *first = MAP_FAILED;
	struct rlimit limit;
	int fd;

	/* ftruncate() beyond this limit would raise SIGXFSZ. */
	if (getrlimit(RLIMIT_FSIZE, &limit) == 0 && limit.rlim_cur < file_bytes)
		file_bytes = limit.rlim_cur / page * page;
	fd = file_bytes > page ? memfd_create("apus", MFD_CLOEXEC | MFD_ALLOW_SEALING) : -1;
	if (fd < 0)
		return APUS_ENOMEM;
	if (ftruncate(fd, (off_t)file_bytes) == 0)
		first = mmap(NULL, page, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (first != MAP_FAILED &&
	    fcntl(fd, F_ADD_SEALS, F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_FUTURE_WRITE) == 0) {
		*area = (struct apus_shm_area){.max_bytes = file_bytes - page, .next_page = first};
		return fd;
	}
	if (first != MAP_FAILED)
		munmap(first, page);
	close(fd);
	return APUS_ENOMEM;
}

int apus_shm_area_open(struct apus_shm_area *area, int fd, uint64_t max_bytes)
{
	const size_t page = apus_page_bytes();
	struct stat st;
	void *first;
	int rc = apus_shm_map(fd, page, false, &first);

	if (rc != 0)
		return rc;
	/* apus_shm_map() has checked that the file has a page and cannot shrink. */
	if (fstat(fd, &st) != 0 || (uint64_t)st.st_size - page < max_bytes) {
		munmap(first, page);
		return APUS_EINVAL;
	}
	*area = (struct apus_shm_area){.max_bytes = max_bytes, .next_page = first};
	return 0;
}

uint8_t *apus_shm_area_grow(struct apus_shm_area *area, size_t bytes)
{
	const size_t page = apus_page_bytes();
	struct apus_shm_extent *extents;
	uint8_t *base;

	if (bytes == 0 || bytes % page || bytes > area->max_bytes - area->mapped_bytes ||
	    area->extent_count == APUS_SHM_EXTENTS_MAX)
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
	*area = (struct apus_shm_area){0};
}
