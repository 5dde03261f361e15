/* SPDX-License-Identifier: Apache-2.0 */
/* The memory that a reader maps for a match through shared memory; see shm_match.h. */
#include "dataplane/memory/pool.h"
#include "dataplane/core/shm_match.h"

#include <apus/core.h>

#include <string.h>

int apus_dp_shm_in_init(struct apus_dp_shm_in *end, const struct apus_shm_ring_out *out,
			struct apus_dp_shm_page *page, uint32_t capacity, uint32_t inline_bytes,
			const uint8_t *pool, size_t pool_bytes, struct apus_shm_area *area,
			uint32_t quota)
{
	memset(end, 0, sizeof(*end));
	if (apus_shm_ring_bytes(capacity, inline_bytes) == 0 || quota == 0 ||
	    quota >= APUS_DP_SHM_SLOTS_MAX)
		return APUS_EINVAL;
	end->page = page;
	end->bell_fd = -1;
	end->pool = pool;
	end->pool_bytes = pool_bytes;
	end->area = area;
	end->quota = quota;
	end->lend_max = quota / 2;
	apus_shm_ring_reader_init(&end->ring, out, &page->ring, capacity, inline_bytes);
	end->inline_bytes = apus_shm_ring_inline_bytes(end->ring.cell_words);
	return 0;
}

static const uint8_t *find_buffer(struct apus_dp_shm_in *end, const apus_shm_word *place,
				  size_t bytes)
{
	/* Relaxed: the stamp of the cell orders it, and it is checked before it is used. */
	const uint64_t offset = apus_shm_load(&place[0], relaxed);
	/* Relaxed: likewise. */
	const uint64_t grown_bytes = apus_shm_load(&place[1], relaxed);
	struct apus_shm_area *area = end->area;

	if (offset % sizeof(uint64_t))
		return NULL;
	if (!area)
		return offset <= end->pool_bytes && bytes <= end->pool_bytes - offset
			       ? end->pool + offset
			       : NULL;
	if (offset >= area->mapped_bytes && grown_bytes > offset)
		(void)apus_shm_area_grow(area, grown_bytes - area->mapped_bytes);
	return apus_shm_area_find(area, offset, bytes);
}

const uint8_t *apus_dp_shm_in_payload(struct apus_dp_shm_in *end, const apus_shm_word *cell,
				      uint32_t slot, uint32_t payload_bytes)
{
	const uint8_t *buffer = NULL;

	if (slot < end->quota)
		buffer = find_buffer(end, apus_shm_ring_content(cell),
				     (size_t)APUS_DP_SLOT_PAYLOAD + payload_bytes);
	if (!buffer)
		return NULL;
	end->lend_max = apus_dp_shm_share(end->quota, payload_bytes) / 2;
	/* All that is needed from the writer's core is requested at once. */
	apus_prefetch(buffer, apus_dp_shm_warm_bytes(payload_bytes));
	apus_prefetch_owned(&end->page->returned[slot / 64], 1);
	return buffer + APUS_DP_SLOT_PAYLOAD;
}

uint64_t apus_dp_shm_in_outstanding(const struct apus_dp_shm_in *end)
{
	/* Relaxed, both: totals of a writer that has ended; they publish nothing else. */
	const uint64_t owed = apus_shm_load(&end->page->owed, relaxed);
	const uint64_t lost = apus_shm_load(&end->page->lost, relaxed);
	struct apus_shm_ring_reader own = end->ring;
	struct apus_shm_desc d;
	uint64_t count = 0;

	for (uint32_t n = 0; n < own.capacity && apus_shm_ring_peek(&own, &d) == APUS_SHM_DONE;
	     n++) {
		count += !(d.word[2] >> 24 & (APUS_DP_SHM_ASSERTION | APUS_DP_SHM_END));
		apus_shm_ring_advance(&own);
	}
	if (!own.broken && owed > own.head + lost)
		count += owed - own.head - lost;
	return count;
}
