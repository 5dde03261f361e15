/* SPDX-License-Identifier: Apache-2.0 */
/* The memory that a reader maps for a match through shared memory; see shm_match.h. */
#include "dataplane/core/pool.h"
#include "dataplane/core/shm_match.h"

#include <apus/core.h>

#include <string.h>

int apus_dp_shm_in_init(struct apus_dp_shm_in *end, const struct apus_shm_ring_out *out,
			struct apus_dp_shm_page *page, uint32_t capacity, uint32_t inline_bytes,
			const uint8_t *slots, size_t slots_bytes, uint32_t slot_bytes,
			uint32_t slot_count, uint32_t quota)
{
	memset(end, 0, sizeof(*end));
	if (apus_shm_ring_bytes(capacity, inline_bytes) == 0 ||
	    slot_bytes <= APUS_DP_SLOT_PAYLOAD || slot_count == 0 ||
	    slot_count >= APUS_DP_SHM_SLOTS_MAX || slot_bytes % 64 ||
	    slots_bytes / slot_bytes < slot_count)
		return APUS_EINVAL;
	end->page = page;
	end->slots = slots;
	end->slot_bytes = slot_bytes;
	end->slot_count = slot_count;
	end->payload_bytes_max = slot_bytes - APUS_DP_SLOT_PAYLOAD;
	end->lend_max = (quota < slot_count ? quota : slot_count) / 2;
	apus_shm_ring_reader_init(&end->ring, out, &page->ring, capacity, inline_bytes);
	end->inline_bytes = apus_shm_ring_inline_bytes(end->ring.cell_words);
	return 0;
}

void apus_dp_shm_in_add_broadcast(struct apus_dp_shm_in *end, const struct apus_shm_ring_out *out)
{
	apus_shm_ring_reader_init(&end->other, out, &end->page->broadcast, end->ring.capacity,
				  end->inline_bytes);
}

const uint8_t *apus_dp_shm_in_payload(struct apus_dp_shm_in *end, const apus_shm_word *cell,
				      uint32_t slot, uint32_t payload_bytes)
{
	const uint8_t *start;

	(void)cell;
	if (slot >= end->slot_count || payload_bytes > end->payload_bytes_max)
		return NULL;
	start = end->slots + (size_t)slot * end->slot_bytes;
	/* All that is needed of the writer's core is asked for at once. */
	apus_prefetch(start, apus_dp_shm_warm_bytes(payload_bytes));
	apus_prefetch_owned(&end->page->returned[slot / 64], 1);
	return start + APUS_DP_SLOT_PAYLOAD;
}
