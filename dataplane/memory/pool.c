/* SPDX-License-Identifier: Apache-2.0 */
/* Buffers for payloads; see pool.h. */
#include "dataplane/memory/pool.h"

#include "base/page.h"
#include "shm/link.h"

#include <apus/core.h>

#include <stdlib.h>
#include <sys/mman.h>

#ifndef MADV_POPULATE_WRITE
#define MADV_POPULATE_WRITE 23
#endif

#define FIRST_CHUNK_BYTES ((size_t)1024)
/* What apus_dp_buffer.line can name. */
#define SHARED_BYTES_MAX ((uint64_t)UINT32_MAX / 2 * APUS_LINE_BYTES)
/* From this size on, one system call for the pages of a new buffer is faster than their faults. */
#define POPULATE_MIN_BYTES 65536
/* An idle pool keeps a buffer of up to this size, so that other endpoints cannot starve it. */
#define IDLE_SPARE_BYTES 65536

struct apus_dp_pool_chunk {
	struct apus_dp_pool_chunk *next;
	struct apus_shm_reserve memory;
	size_t bytes;
	size_t cut_bytes;  /* of its buffers */
	size_t free_bytes; /* scratch of apus_dp_pool_trim() */
};

void apus_dp_pool_init(struct apus_dp_pool *pool, struct apus_budget *budget)
{
	*pool = (struct apus_dp_pool){.budget = budget};
}

/* Pools of one participant ask for the same size, so that their areas can share files. */
static int open_area(struct apus_dp_pool *pool, const struct apus_budget *budget,
		     uint64_t min_bytes)
{
	uint64_t bytes = budget && budget->limit_bytes < SHARED_BYTES_MAX ? budget->limit_bytes
									  : SHARED_BYTES_MAX;
	int fd = apus_shm_area_create(&pool->area, budget, bytes > min_bytes ? bytes : min_bytes);

	if (fd < 0)
		return fd;
	pool->segment.fd = fd;
	return 0;
}

int apus_dp_pool_init_shared(struct apus_dp_pool *pool, struct apus_budget *budget)
{
	apus_dp_pool_init(pool, budget);
	return open_area(pool, budget, 0);
}

static size_t fixed_stride(uint32_t payload_bytes)
{
	return ((size_t)payload_bytes + APUS_DP_SLOT_PAYLOAD + APUS_LINE_BYTES - 1) /
	       APUS_LINE_BYTES * APUS_LINE_BYTES;
}

static void begin_fixed(struct apus_dp_pool *pool, size_t stride, uint32_t count)
{
	pool->fixed_bytes = (uint32_t)stride - APUS_DP_SLOT_PAYLOAD;
	pool->uncut = pool->segment.base;
	pool->uncut_bytes = stride * count;
	pool->is_capped = true;
}

/* Huge pages need a file of their own. The host's reserve bounds how many such pools there are. */
static bool map_huge(struct apus_dp_pool *pool, size_t bytes, unsigned segment_flags)
{
	if (!(segment_flags & APUS_SHM_HUGE) || bytes < APUS_SHM_HUGE_MIN_BYTES)
		return false;
	if (apus_shm_segment_create(bytes, APUS_SHM_HUGE | APUS_SHM_OWN, &pool->segment) == 0 &&
	    pool->segment.huge && apus_shm_seal(&pool->segment) == 0)
		return true;
	apus_shm_segment_destroy(&pool->segment);
	return false;
}

int apus_dp_pool_init_fixed_shared(struct apus_dp_pool *pool, uint32_t payload_bytes,
				   uint32_t count, const struct apus_budget *owner,
				   unsigned segment_flags)
{
	const size_t stride = fixed_stride(payload_bytes);
	const size_t bytes = apus_page_round_up(stride * count);

	apus_dp_pool_init(pool, NULL);
	if (!map_huge(pool, bytes, segment_flags)) {
		if (open_area(pool, owner, bytes) == 0)
			pool->segment.base = apus_shm_area_grow(&pool->area, bytes);
		pool->segment.bytes = bytes;
	}
	if (!pool->segment.base) {
		apus_dp_pool_fini(pool);
		return APUS_ENOMEM;
	}
	if (segment_flags & APUS_SHM_TOUCH)
		apus_shm_segment_touch(&pool->segment);
	begin_fixed(pool, stride, count);
	return 0;
}

int apus_dp_pool_init_fixed(struct apus_dp_pool *pool, uint32_t payload_bytes, uint32_t count,
			    struct apus_shm_arena *arena, unsigned segment_flags)
{
	const size_t stride = fixed_stride(payload_bytes);
	int rc = 0;

	apus_dp_pool_init(pool, NULL);
	/* A reader adds room for reassembly to the largest payload. */
	if (payload_bytes == 0 || payload_bytes / 2 > APUS_DP_POOL_BYTES_MAX || count == 0)
		return APUS_EINVAL;
	/* Thousands of small pools must cost neither descriptors nor pages. */
	if ((segment_flags & (APUS_SHM_LAZY | APUS_SHM_OWN)) == APUS_SHM_LAZY &&
	    stride * count < APUS_SHM_HUGE_MIN_BYTES)
		segment_flags = APUS_SHM_LAZY;
	if (arena)
		pool->segment = (struct apus_shm_segment){
			.base = apus_shm_arena_take(arena, stride * count),
			.bytes = stride * count,
			.fd = -1};
	else
		rc = apus_shm_segment_create(stride * count, segment_flags, &pool->segment);
	if (rc == 0)
		begin_fixed(pool, stride, count);
	return rc;
}

void apus_dp_pool_fit_line(struct apus_dp_pool *pool, uint32_t payload_bytes)
{
	const size_t shift = 8;

	if (pool->uncut && pool->fixed_bytes == APUS_LINE_BYTES + 4 &&
	    payload_bytes + shift <= pool->fixed_bytes &&
	    pool->uncut_bytes + shift <= pool->segment.bytes)
		pool->uncut += shift;
}

void apus_dp_pool_allow_growth(struct apus_dp_pool *pool, struct apus_budget *budget)
{
	pool->is_capped = false;
	pool->budget = budget;
}

void apus_dp_pool_fini(struct apus_dp_pool *pool)
{
	while (pool->chunks) {
		struct apus_dp_pool_chunk *chunk = pool->chunks;

		pool->chunks = chunk->next;
		apus_shm_unreserve(&chunk->memory);
		free(chunk);
	}
	if (pool->area.next_page)
		apus_shm_area_close(&pool->area);
	else
		apus_shm_segment_destroy(&pool->segment);
	apus_budget_refund(pool->budget, pool->bytes);
	apus_dp_pool_init(pool, NULL);
}

static uint8_t *allocate_private(struct apus_dp_pool *pool, size_t bytes)
{
	struct apus_dp_pool_chunk *chunk = malloc(sizeof(*chunk));

	if (!chunk || apus_shm_reserve(bytes, APUS_SHM_LAZY, &chunk->memory) != 0) {
		free(chunk);
		return NULL;
	}
	chunk->bytes = bytes;
	chunk->cut_bytes = 0;
	chunk->next = pool->chunks;
	pool->chunks = chunk;
	return chunk->memory.base;
}

static bool add_chunk(struct apus_dp_pool *pool, size_t bytes)
{
	const bool is_shared = pool->area.next_page != NULL;
	uint8_t *base;

	if (is_shared)
		bytes = apus_page_round_up(bytes);
	if (!apus_budget_charge(pool->budget, bytes))
		return false;
	base = is_shared ? apus_shm_area_grow(&pool->area, bytes) : allocate_private(pool, bytes);
	if (!base) {
		apus_budget_refund(pool->budget, bytes);
		return false;
	}
	pool->uncut = base;
	pool->uncut_bytes = bytes;
	pool->bytes += bytes;
	return true;
}

/* A chunk adds a quarter to the pool, so that growth is rare. Near the budget it is smaller. */
static bool grow(struct apus_dp_pool *pool, size_t stride)
{
	size_t wanted = pool->bytes / 4 > FIRST_CHUNK_BYTES ? pool->bytes / 4 : FIRST_CHUNK_BYTES;

	for (size_t count = (wanted + stride - 1) / stride; count > 0; count /= 4)
		if (add_chunk(pool, count * stride))
			return true;
	return false;
}

static uint8_t *take_larger(struct apus_dp_pool *pool, uint32_t size_class)
{
	while (++size_class < APUS_DP_POOL_CLASSES)
		if (pool->free[size_class]) {
			struct apus_dp_buffer *buffer = pool->free[size_class];

			pool->free[size_class] = buffer->next;
			return buffer->payload;
		}
	return NULL;
}

static size_t class_bytes(uint32_t size_class)
{
	size_t lines = size_class < 2 ? size_class + 1
				      : (size_t)(3 + size_class % 2) << (size_class / 2 - 1);

	return lines * APUS_LINE_BYTES;
}

uint8_t *apus_dp_pool_get_new(struct apus_dp_pool *pool, uint32_t payload_bytes)
{
	const uint32_t size_class = pool->fixed_bytes ? 0 : apus_dp_pool_class(payload_bytes);
	const size_t stride = pool->fixed_bytes ? (size_t)pool->fixed_bytes + APUS_DP_SLOT_PAYLOAD
						: class_bytes(size_class);
	struct apus_dp_buffer *buffer;

	if (pool->uncut_bytes < stride && (pool->is_capped || !grow(pool, stride)))
		return take_larger(pool, size_class);
	buffer = (void *)pool->uncut;
	if (!pool->fixed_bytes && payload_bytes >= POPULATE_MIN_BYTES) {
		size_t before = (uintptr_t)buffer % apus_page_bytes();

		(void)madvise(pool->uncut - before, before + payload_bytes, MADV_POPULATE_WRITE);
	}
	buffer->line = apus_dp_pool_is_shared(pool)
			       ? (uint32_t)((pool->bytes - pool->uncut_bytes) / APUS_LINE_BYTES) &
					 INT32_MAX
			       : APUS_DP_PRIVATE_LINE;
	buffer->room_bytes = (uint32_t)stride - APUS_DP_SLOT_PAYLOAD;
	buffer->size_class = size_class;
	if (pool->chunks)
		pool->chunks->cut_bytes += stride;
	pool->uncut += stride;
	pool->uncut_bytes -= stride;
	return buffer->payload;
}

/* NULL for a buffer of a fixed pool's own segment. Most buffers lie in the newest, largest chunks. */
static struct apus_dp_pool_chunk *chunk_of(const struct apus_dp_pool *pool, const void *buffer)
{
	struct apus_dp_pool_chunk *chunk = pool->chunks;

	while (chunk && (uintptr_t)buffer - (uintptr_t)chunk->memory.base >= chunk->bytes)
		chunk = chunk->next;
	return chunk;
}

static bool is_unused(const struct apus_dp_pool_chunk *chunk)
{
	return chunk && chunk->free_bytes == chunk->cut_bytes;
}

/* Sets free_bytes of all chunks. KEEP_LAST stores a sample before it frees the one that it replaces,
 * so one of the largest free buffers counts as used: that in the smallest chunk. */
static void count_free(struct apus_dp_pool *pool)
{
	struct apus_dp_pool_chunk *spare = NULL;
	uint32_t spare_bytes = 0;
	bool is_idle = !pool->fixed_bytes;

	for (struct apus_dp_pool_chunk *chunk = pool->chunks; chunk; chunk = chunk->next)
		chunk->free_bytes = 0;
	for (uint32_t size_class = 0; size_class < APUS_DP_POOL_CLASSES; size_class++)
		for (struct apus_dp_buffer *b = pool->free[size_class]; b; b = b->next) {
			struct apus_dp_pool_chunk *chunk = chunk_of(pool, b);

			if (!chunk)
				continue;
			chunk->free_bytes += (size_t)b->room_bytes + APUS_DP_SLOT_PAYLOAD;
			if (!spare || b->room_bytes > spare_bytes || chunk->bytes < spare->bytes) {
				spare = chunk;
				spare_bytes = b->room_bytes;
			}
		}
	for (struct apus_dp_pool_chunk *chunk = pool->chunks; chunk; chunk = chunk->next)
		is_idle &= is_unused(chunk);
	if (spare && (!is_idle || spare_bytes <= IDLE_SPARE_BYTES))
		spare->free_bytes = 0;
}

void apus_dp_pool_trim(struct apus_dp_pool *pool)
{
	struct apus_dp_pool_chunk **link = &pool->chunks, *chunk;

	if (!pool->chunks)
		return;
	count_free(pool);
	for (uint32_t size_class = 0; size_class < APUS_DP_POOL_CLASSES; size_class++)
		for (struct apus_dp_buffer **b = &pool->free[size_class]; *b;) {
			if (is_unused(chunk_of(pool, *b)))
				*b = (*b)->next;
			else
				b = &(*b)->next;
		}
	if (is_unused(pool->chunks))
		pool->uncut_bytes = 0;
	while ((chunk = *link)) {
		if (!is_unused(chunk)) {
			link = &chunk->next;
			continue;
		}
		*link = chunk->next;
		pool->bytes -= chunk->bytes;
		apus_budget_refund(pool->budget, chunk->bytes);
		apus_shm_unreserve(&chunk->memory);
		free(chunk);
	}
}
