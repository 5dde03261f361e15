/* SPDX-License-Identifier: Apache-2.0 */
/* Buffers for payloads; see pool.h. */
#include "dataplane/memory/pool.h"

#include "base/page.h"
#include "shm/sparse.h"

#include <apus/core.h>

#include <stdlib.h>

#define FIRST_CHUNK_BYTES ((size_t)1024)
/* What apus_dp_buffer.line can name. */
#define SHARED_BYTES_MAX ((uint64_t)UINT32_MAX / 2 * APUS_LINE_BYTES)
/* From this size on, one system call for the pages of a new buffer is faster than their faults. */
#define POPULATE_MIN_BYTES 65536
/* An idle pool keeps a buffer of up to this size, so that other endpoints cannot starve it. */
#define IDLE_SPARE_BYTES 65536
/* Free buffers from this size on go back at once when the samples have outgrown them. */
#define OUTGROWN_MIN_BYTES (UINT32_C(256) << 10)

struct apus_dp_pool_chunk {
	struct apus_dp_pool_chunk *next;
	struct apus_shm_reserve memory;
	size_t bytes;
	/* In a shared pool. Its extent may be longer than `bytes`. */
	struct apus_shm_extent extent;
	struct apus_dp_pool_chunk *next_vacated;
	_Atomic bool is_hole;
	/* In any pool. */
	uint32_t top_class; /* of its largest buffer */
	size_t cut_bytes;   /* of its buffers */
	size_t free_bytes;  /* of the buffers in `free` */
	struct apus_dp_buffer *free[APUS_DP_POOL_CLASSES];
};

void apus_dp_pool_init(struct apus_dp_pool *pool, struct apus_budget *budget)
{
	*pool = (struct apus_dp_pool){.budget = budget};
}

/* The areas of one participant ask for the same size, so that they can share files. Holes take room
 * there, but no budget. */
int apus_dp_area_create(struct apus_shm_area *area, const struct apus_budget *owner,
			uint64_t min_bytes, bool may_shrink)
{
	const uint64_t bytes = owner && owner->limit_bytes < SHARED_BYTES_MAX / 4
				       ? 4 * owner->limit_bytes
				       : SHARED_BYTES_MAX;

	return apus_shm_area_create(area, owner, bytes > min_bytes ? bytes : min_bytes, may_shrink);
}

static int open_area(struct apus_dp_pool *pool, const struct apus_budget *budget,
		     uint64_t min_bytes, bool may_shrink)
{
	int fd = apus_dp_area_create(&pool->area, budget, min_bytes, may_shrink);

	if (fd < 0)
		return fd;
	pool->segment.fd = fd;
	return 0;
}

int apus_dp_pool_init_shared(struct apus_dp_pool *pool, struct apus_budget *budget, bool may_shrink)
{
	apus_dp_pool_init(pool, budget);
	return open_area(pool, budget, 0, may_shrink);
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
int apus_dp_pool_init_fixed_shared(struct apus_dp_pool *pool, uint32_t payload_bytes,
				   uint32_t count, const struct apus_budget *owner,
				   unsigned segment_flags)
{
	const size_t stride = fixed_stride(payload_bytes);
	const size_t bytes = apus_page_round_up(stride * count);

	apus_dp_pool_init(pool, NULL);
	if (bytes < APUS_SHM_HUGE_MIN_BYTES)
		segment_flags &= ~(APUS_SHM_HUGE | APUS_SHM_ONLY_HUGE);
	if (!(segment_flags & APUS_SHM_HUGE &&
	      apus_shm_segment_create_huge(bytes, &pool->segment)) &&
	    !(segment_flags & APUS_SHM_ONLY_HUGE) && open_area(pool, owner, bytes, false) == 0) {
		pool->segment.base = apus_shm_area_grow(&pool->area, bytes);
		pool->segment.bytes = bytes;
	}
	if (!pool->segment.base ||
	    (segment_flags & APUS_SHM_TOUCH && apus_shm_segment_touch(&pool->segment) != 0)) {
		apus_dp_pool_fini(pool);
		return APUS_ENOMEM;
	}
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

void apus_dp_pool_allow_growth(struct apus_dp_pool *pool, struct apus_budget *budget)
{
	pool->is_capped = false;
	pool->budget = budget;
}

void apus_dp_pool_free_chunks(struct apus_dp_pool_chunk *chunks)
{
	for (struct apus_dp_pool_chunk *next; chunks; chunks = next) {
		next = chunks->next;
		if (chunks->extent.base) {
			apus_shm_sparse_remove(chunks->extent.base, chunks->bytes);
			/* Release, pairs with reuse_hole(): this thread has finished with the chunk. */
			atomic_store_explicit(&chunks->is_hole, true, memory_order_release);
		} else {
			apus_shm_unreserve(&chunks->memory);
			free(chunks);
		}
	}
}

/* Readers may still use the pages. */
static void close_shared(struct apus_dp_pool *pool)
{
	for (struct apus_dp_pool_chunk *chunk; (chunk = pool->chunks); free(chunk))
		pool->chunks = chunk->next;
	for (struct apus_dp_pool_chunk *chunk; (chunk = pool->vacated); free(chunk))
		pool->vacated = chunk->next_vacated;
	apus_shm_area_close(&pool->area);
}

void apus_dp_pool_fini(struct apus_dp_pool *pool)
{
	if (pool->area.next_page)
		close_shared(pool);
	else
		apus_shm_segment_destroy(&pool->segment);
	apus_dp_pool_free_chunks(pool->chunks);
	apus_budget_refund(pool->budget, pool->bytes);
	apus_dp_pool_init(pool, NULL);
}

static struct apus_dp_pool_chunk *allocate_private(size_t bytes)
{
	struct apus_dp_pool_chunk *chunk = calloc(1, sizeof(*chunk));

	if (!chunk ||
	    apus_shm_reserve(bytes, APUS_SHM_LAZY | APUS_SHM_SPARSE, &chunk->memory) != 0) {
		free(chunk);
		return NULL;
	}
	return chunk;
}

/* Takes the smallest hole of `bytes` to `max_bytes`, or returns NULL. */
static struct apus_dp_pool_chunk *reuse_hole(struct apus_dp_pool *pool, size_t bytes,
					     size_t max_bytes)
{
	struct apus_dp_pool_chunk **best = NULL, *chunk;

	for (struct apus_dp_pool_chunk **link = &pool->vacated; (chunk = *link);
	     link = &chunk->next_vacated) {
		/* Acquire, pairs with apus_dp_pool_free_chunks(). */
		if (!atomic_load_explicit(&chunk->is_hole, memory_order_acquire) ||
		    chunk->extent.bytes < bytes || chunk->extent.bytes > max_bytes)
			continue;
		best = link;
		max_bytes = chunk->extent.bytes;
	}
	if (!best || apus_shm_commit(pool->segment.fd,
				     pool->area.file_offset + (*best)->extent.offset, bytes) != 0)
		return NULL;
	chunk = *best;
	*best = chunk->next_vacated;
	*chunk = (struct apus_dp_pool_chunk){.memory = chunk->memory, .extent = chunk->extent};
	return chunk;
}

/* A small chunk takes a large hole only if the area is full. */
static struct apus_dp_pool_chunk *allocate_shared(struct apus_dp_pool *pool, size_t bytes)
{
	struct apus_dp_pool_chunk *chunk = reuse_hole(pool, bytes, 2 * bytes);

	if (chunk || !(chunk = calloc(1, sizeof(*chunk))))
		return chunk;
	chunk->memory.base = apus_shm_area_grow_sparse(&pool->area, bytes);
	if (!chunk->memory.base) {
		free(chunk);
		return reuse_hole(pool, bytes, SIZE_MAX);
	}
	chunk->extent = pool->area.extents[pool->area.extent_count - 1];
	return chunk;
}

static bool add_chunk(struct apus_dp_pool *pool, size_t bytes)
{
	const bool is_shared = pool->area.next_page != NULL;
	struct apus_dp_pool_chunk *chunk;

	if (is_shared)
		bytes = apus_page_round_up(bytes);
	if (!apus_budget_charge(pool->budget, bytes))
		return false;
	chunk = is_shared ? allocate_shared(pool, bytes) : allocate_private(bytes);
	if (!chunk) {
		apus_budget_refund(pool->budget, bytes);
		return false;
	}
	chunk->bytes = bytes;
	chunk->next = pool->chunks;
	pool->chunks = chunk;
	pool->uncut = chunk->memory.base;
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

static struct apus_dp_pool_chunk *oldest_with(const struct apus_dp_pool *pool, uint32_t size_class)
{
	struct apus_dp_pool_chunk *oldest = NULL;

	for (struct apus_dp_pool_chunk *chunk = pool->chunks; chunk; chunk = chunk->next)
		if (chunk->free[size_class])
			oldest = chunk;
	return oldest;
}

/* Takes a free buffer of the classes from `size_class` to before `end`; NULL if there is none. */
static uint8_t *reuse(struct apus_dp_pool *pool, uint32_t size_class, uint32_t end)
{
	for (; size_class < end; size_class++) {
		struct apus_dp_buffer *buffer = pool->free[size_class];
		struct apus_dp_pool_chunk *chunk;

		if (!buffer && pool->sorted >> size_class & 1 &&
		    (chunk = oldest_with(pool, size_class))) {
			buffer = chunk->free[size_class];
			chunk->free[size_class] = NULL;
			chunk->free_bytes -= buffer->listed_bytes;
		}
		if (buffer) {
			pool->free[size_class] = buffer->next;
			return buffer->payload;
		}
		pool->sorted &= ~(UINT64_C(1) << size_class);
	}
	return NULL;
}

static size_t class_bytes(uint32_t size_class)
{
	size_t lines = size_class < 2 ? size_class + 1
				      : (size_t)(3 + size_class % 2) << (size_class / 2 - 1);

	return lines * APUS_LINE_BYTES;
}

static uint32_t uncut_line(const struct apus_dp_pool *pool)
{
	const struct apus_dp_pool_chunk *chunk = pool->chunks;

	return chunk ? (uint32_t)((chunk->extent.offset + chunk->cut_bytes) / APUS_LINE_BYTES) : 0;
}

static void free_outgrown(struct apus_dp_pool *pool, uint32_t size_class);

APUS_NOINLINE uint8_t *apus_dp_pool_get_new(struct apus_dp_pool *pool, uint32_t payload_bytes)
{
	const uint32_t size_class = pool->fixed_bytes ? 0 : apus_dp_pool_class(payload_bytes);
	const size_t stride = pool->fixed_bytes ? (size_t)pool->fixed_bytes + APUS_DP_SLOT_PAYLOAD
						: class_bytes(size_class);
	uint8_t *sorted = reuse(pool, size_class, size_class + 1);
	struct apus_dp_buffer *buffer;

	if (sorted)
		return sorted;
	if (size_class > apus_dp_pool_class(OUTGROWN_MIN_BYTES))
		free_outgrown(pool, size_class);
	if (pool->uncut_bytes < stride && (pool->is_capped || !grow(pool, stride)))
		return reuse(pool, size_class, APUS_DP_POOL_CLASSES);
	buffer = (void *)pool->uncut;
	if (!pool->fixed_bytes && payload_bytes >= POPULATE_MIN_BYTES &&
	    !apus_shm_populate(buffer, APUS_DP_SLOT_PAYLOAD + payload_bytes))
		return NULL;
	buffer->line = apus_dp_pool_is_shared(pool) ? uncut_line(pool) : APUS_DP_PRIVATE_LINE;
	buffer->room_bytes = (uint32_t)stride - APUS_DP_SLOT_PAYLOAD;
	buffer->size_class = size_class;
	if (pool->chunks && pool->chunks->top_class < size_class)
		pool->chunks->top_class = size_class;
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

static bool sort_from(struct apus_dp_pool *pool, uint32_t size_class, size_t count)
{
	for (; size_class < APUS_DP_POOL_CLASSES; size_class++)
		for (struct apus_dp_buffer **link = &pool->free[size_class], *b; (b = *link);) {
			struct apus_dp_pool_chunk *chunk = chunk_of(pool, b);
			const size_t bytes = (size_t)b->room_bytes + APUS_DP_SLOT_PAYLOAD;

			if (!chunk) {
				link = &b->next;
				continue;
			}
			if (count-- == 0)
				return false;
			*link = b->next;
			b->next = chunk->free[size_class];
			b->listed_bytes = bytes + (b->next ? b->next->listed_bytes : 0);
			chunk->free[size_class] = b;
			chunk->free_bytes += bytes;
			pool->sorted |= UINT64_C(1) << size_class;
		}
	return true;
}

bool apus_dp_pool_sort(struct apus_dp_pool *pool, size_t count)
{
	return sort_from(pool, 0, count);
}

/* KEEP_LAST stores a sample before it frees the one that it replaces, so one of the largest free
 * buffers stays. Returns its chunk, or NULL. */
static const struct apus_dp_pool_chunk *find_spare(const struct apus_dp_pool *pool)
{
	const struct apus_dp_pool_chunk *chunk;
	bool is_idle = !pool->fixed_bytes;

	for (chunk = pool->chunks; chunk; chunk = chunk->next)
		is_idle &= chunk->free_bytes == chunk->cut_bytes;
	for (uint32_t size_class = APUS_DP_POOL_CLASSES; size_class-- > 0;)
		if (pool->sorted >> size_class & 1 && (chunk = oldest_with(pool, size_class)))
			return is_idle && class_bytes(size_class) > IDLE_SPARE_BYTES ? NULL : chunk;
	return NULL;
}

static struct apus_dp_pool_chunk *detach(struct apus_dp_pool *pool, size_t kept_bytes,
					 const struct apus_dp_pool_chunk *spare)
{
	struct apus_dp_pool_chunk **link = &pool->chunks, *chunk, *unused = NULL;

	if (pool->area.next_page && !apus_shm_area_may_shrink(&pool->area))
		return NULL;
	while ((chunk = *link) && pool->bytes > kept_bytes) {
		if (chunk == spare || chunk->free_bytes < chunk->cut_bytes) {
			link = &chunk->next;
			continue;
		}
		if (chunk == pool->chunks)
			pool->uncut_bytes = 0;
		*link = chunk->next;
		chunk->next = unused;
		unused = chunk;
		if (chunk->extent.base) {
			chunk->next_vacated = pool->vacated;
			pool->vacated = chunk;
		}
		pool->bytes -= chunk->bytes;
		apus_budget_refund(pool->budget, chunk->bytes);
	}
	return unused;
}

struct apus_dp_pool_chunk *apus_dp_pool_detach(struct apus_dp_pool *pool, size_t kept_bytes)
{
	return detach(pool, kept_bytes, find_spare(pool));
}

/* A sample that grows would leave buffers in each class. Only a new buffer of the pool's largest class
 * frees them, so a steady mix of sizes soon stops allocating. */
static void free_outgrown(struct apus_dp_pool *pool, uint32_t size_class)
{
	for (const struct apus_dp_pool_chunk *chunk = pool->chunks; chunk; chunk = chunk->next)
		if (chunk->top_class > size_class)
			return;
	(void)sort_from(pool, apus_dp_pool_class(OUTGROWN_MIN_BYTES), SIZE_MAX);
	apus_dp_pool_free_chunks(detach(pool, 0, NULL));
}

void apus_dp_pool_trim(struct apus_dp_pool *pool)
{
	if (pool->chunks && apus_dp_pool_sort(pool, SIZE_MAX))
		apus_dp_pool_free_chunks(apus_dp_pool_detach(pool, 0));
}
