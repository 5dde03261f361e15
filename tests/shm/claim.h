/* SPDX-License-Identifier: Apache-2.0 */
/* Claims a single cell of a ring that displaces. */
#ifndef APUS_TESTS_SHM_CLAIM_H
#define APUS_TESTS_SHM_CLAIM_H

#include "shm/ring.h"

#include <string.h>

/** *lost_out: the cells that this call has found displaced. */
static inline enum apus_shm_ring_result claim(struct apus_shm_ring_reader *ring,
					      struct apus_shm_desc *desc_out, uint64_t *lost_out)
{
	uint64_t copy[APUS_SHM_HEAD_WORDS + APUS_SHM_INLINE_MAX / 8];
	const uint64_t head = ring->head, *cell;
	const uint32_t count = apus_shm_ring_claim(ring, copy, 1, &cell);

	*lost_out = ring->head - head - count;
	if (count == 0)
		return ring->broken ? APUS_SHM_BROKEN : APUS_SHM_NOTHING;
	memcpy(desc_out, cell + 1, sizeof(*desc_out));
	return APUS_SHM_DONE;
}

#endif
