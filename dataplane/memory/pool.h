/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Buffers for payloads. A buffer never moves, and is named by the address of its payload.
 *
 * A fixed pool has a number of buffers of one size from its creation, and allocates nothing later. A
 * growing pool starts empty, takes chunks from the system as the participant's budget allows, and
 * cuts them into buffers of two size classes for each power of two. A free buffer waits in the list
 * of its class, the most recently used first. From time to time the free buffers are sorted back
 * into their chunks. They are reused from the oldest chunk first, so that the others can be freed.
 * A freed chunk of a shared pool is a hole in its file, and keeps its addresses for a later chunk.
 *
 * All calls need the lock of the worker that owns the pool, except init and fini.
 */
#ifndef APUS_DATAPLANE_CORE_POOL_H
#define APUS_DATAPLANE_CORE_POOL_H

#include "base/atomics.h"
#include "base/budget.h"
#include "shm/area.h"
#include "shm/reserve.h"

/** Offset of the payload in a buffer. The bytes behind the encapsulation header start a cache line. */
#define APUS_DP_SLOT_PAYLOAD 60
/** Largest payload. */
#define APUS_DP_POOL_BYTES_MAX (UINT32_C(1) << 30)
#define APUS_DP_POOL_CLASSES   50

/** The `line` of a buffer in a private pool. */
#define APUS_DP_PRIVATE_LINE UINT32_MAX

/** The start of a buffer. In a shared pool other processes can read it, but cannot change it. */
struct apus_dp_buffer {
	union {
		uint8_t user[48]; /* belongs to the holder of the buffer */
		struct {          /* while the buffer is free */
			struct apus_dp_buffer *next;
			size_t listed_bytes; /* in a chunk's list: of this buffer and the rest */
		};
	};
	uint32_t line; /* in a shared growing pool: the offset in the file, in cache lines */
	uint32_t room_bytes;
	uint32_t size_class;
	uint8_t payload[];
};
static_assert(offsetof(struct apus_dp_buffer, payload) == APUS_DP_SLOT_PAYLOAD, "shared layout");

struct apus_dp_pool_chunk;

/** All zero is a private growing pool without a budget. */
struct apus_dp_pool {
	uint32_t fixed_bytes; /* payload room of each buffer of a fixed pool; 0: the pool grows */
	bool is_capped;       /* a fixed pool that may not grow */
	struct apus_dp_buffer *free[APUS_DP_POOL_CLASSES];
	uint8_t *uncut; /* the rest of the newest chunk */
	size_t uncut_bytes;
	size_t bytes; /* of all chunks that growth has added */
	struct apus_budget *budget;
	struct apus_dp_pool_chunk *chunks;  /* of a growing pool */
	struct apus_dp_pool_chunk *vacated; /* of a shared one: extents whose pages are freed */
	struct apus_shm_area area;          /* of a shared pool without huge pages */
	struct apus_shm_segment segment;    /* of a fixed pool; `fd` also of a shared growing one */
	uint64_t sorted; /* as bits, the classes that may have free buffers in chunks */
};

/** apus_shm_area_create() in the files of a participant's pools. `owner` is its budget. */
int apus_dp_area_create(struct apus_shm_area *area, const struct apus_budget *owner,
			uint64_t min_bytes, bool may_shrink);

/** Starts a growing pool in private memory. Allocates nothing. `budget` may be NULL. */
void apus_dp_pool_init(struct apus_dp_pool *pool, struct apus_budget *budget);
/** Starts a growing pool that other processes can map. Returns 0 or APUS_ENOMEM. */
int apus_dp_pool_init_shared(struct apus_dp_pool *pool, struct apus_budget *budget,
			     bool may_shrink);
/** Creates a fixed pool in `arena`, or with NULL in a segment of its own that has `segment_flags`.
 *  Returns 0, APUS_EINVAL or APUS_ENOMEM. */
int apus_dp_pool_init_fixed(struct apus_dp_pool *pool, uint32_t payload_bytes, uint32_t count,
			    struct apus_shm_arena *arena, unsigned segment_flags);
/** Creates a fixed pool that other processes can map. `owner` is the participant's budget, which is
 *  not charged. Returns 0 or APUS_ENOMEM. */
int apus_dp_pool_init_fixed_shared(struct apus_dp_pool *pool, uint32_t payload_bytes,
				   uint32_t count, const struct apus_budget *owner,
				   unsigned segment_flags);
/** Lets a private fixed pool add buffers of its size when all are in use. */
void apus_dp_pool_allow_growth(struct apus_dp_pool *pool, struct apus_budget *budget);
/** Frees the memory, also of buffers that are in use. */
void apus_dp_pool_fini(struct apus_dp_pool *pool);
/** Frees the chunks that have no buffer in use, and refunds them. One spare buffer stays,
 *  unless it is large and the pool is otherwise idle. Takes time for each free buffer. */
void apus_dp_pool_trim(struct apus_dp_pool *pool);
/** Sorts up to `count` free buffers into their chunks. Returns true if none is left. */
bool apus_dp_pool_sort(struct apus_dp_pool *pool, size_t count);
/** Refunds the chunks whose buffers are all sorted, while the pool has more than `kept_bytes`. One
 *  spare buffer stays as above. Returns them for apus_dp_pool_free_chunks(), which needs no lock, but
 *  precedes fini. */
struct apus_dp_pool_chunk *apus_dp_pool_detach(struct apus_dp_pool *pool, size_t kept_bytes);
void apus_dp_pool_free_chunks(struct apus_dp_pool_chunk *chunks);

static inline bool apus_dp_pool_is_shared(const struct apus_dp_pool *pool)
{
	return pool->area.next_page || (pool->segment.base && pool->segment.fd >= 0);
}

/** The slow half of apus_dp_pool_get(). */
uint8_t *apus_dp_pool_get_new(struct apus_dp_pool *pool, uint32_t payload_bytes);

static inline struct apus_dp_buffer *apus_dp_buffer_of(const uint8_t *payload)
{
	return (struct apus_dp_buffer *)(void *)((uintptr_t)payload - APUS_DP_SLOT_PAYLOAD);
}

/** The classes have 1, 2, 3, 4, 6, 8, 12, 16 … cache lines. */
static inline uint32_t apus_dp_pool_class(uint32_t payload_bytes)
{
	uint32_t last_line = (payload_bytes + APUS_DP_SLOT_PAYLOAD - 1) / APUS_LINE_BYTES;
	uint32_t top = 31 - (uint32_t)__builtin_clz(last_line | 2);

	return APUS_LIKELY(last_line < 4) ? last_line : 2 * top - 2 + (last_line >> (top - 1));
}

/** Returns a buffer for `payload_bytes` (at most APUS_DP_POOL_BYTES_MAX; in a fixed pool at most its
 *  size). Returns NULL if a fixed pool is empty, or if the budget or the system refuses a chunk. */
static inline uint8_t *apus_dp_pool_get(struct apus_dp_pool *pool, uint32_t payload_bytes)
{
	uint32_t size_class = pool->fixed_bytes ? 0 : apus_dp_pool_class(payload_bytes);
	struct apus_dp_buffer *buffer = pool->free[size_class];

	if (APUS_UNLIKELY(!buffer))
		return apus_dp_pool_get_new(pool, payload_bytes);
	pool->free[size_class] = buffer->next;
	return buffer->payload;
}

/** Gives a buffer back. */
static inline void apus_dp_pool_put(struct apus_dp_pool *pool, const uint8_t *payload)
{
	struct apus_dp_buffer *buffer = apus_dp_buffer_of(payload);

	buffer->next = pool->free[buffer->size_class];
	pool->free[buffer->size_class] = buffer;
}

/** Payload bytes that fit into a buffer; a multiple of 4. */
static inline uint32_t apus_dp_pool_room(const uint8_t *payload)
{
	return apus_dp_buffer_of(payload)->room_bytes;
}

/** The offset of a buffer in the file of a pool that other processes map. */
static inline uint64_t apus_dp_pool_offset(const struct apus_dp_pool *pool, const uint8_t *payload)
{
	const struct apus_dp_buffer *buffer = apus_dp_buffer_of(payload);

	if (pool->fixed_bytes)
		return (uintptr_t)buffer - (uintptr_t)pool->segment.base;
	return (uint64_t)buffer->line * APUS_LINE_BYTES;
}

#endif
