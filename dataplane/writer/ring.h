/* SPDX-License-Identifier: Apache-2.0 */
/* The steps that every small sample takes into a shared-memory ring; the rest is in shm.c. */
#ifndef APUS_DATAPLANE_WRITER_RING_H
#define APUS_DATAPLANE_WRITER_RING_H

#include "dataplane/core/shm_match.h"
#include "dataplane/writer/internal.h"
#include "wire/cdr/fixed.h"

static inline struct apus_shm_desc apus_dp_ring_describe(const struct apus_dp_entry *e,
							 apus_seq before, uint64_t flags,
							 uint32_t ticket)
{
	flags |= e->kind | e->key_only * APUS_DP_SHM_KEY_ONLY;
	return apus_dp_shm_describe(e->seq, before, flags, ticket, e->payload_bytes, e->source);
}

/** True if a sample travels in a cell that has room for `inline_bytes`. */
static inline bool apus_dp_ring_fits(const struct apus_dp_entry *e, uint32_t inline_bytes)
{
	return e->payload_bytes <= inline_bytes && e->payload_bytes >= APUS_WIRE_ENCAP_BYTES &&
	       !e->marked;
}

static inline void apus_dp_ring_note_next(struct apus_dp_writer *w,
					  const struct apus_shm_ring_writer *ring)
{
	/* Relaxed: only an address to prefetch. */
	atomic_store_explicit(&w->next_cell, apus_shm_ring_own_cell(ring, ring->tail),
			      memory_order_relaxed);
}

/** Copies such a sample into the next cell, which is free. `flags` are its kind and
 *  APUS_DP_SHM_KEY_ONLY. has_passed: the sample has passed the reader's filter. */
static APUS_ALWAYS_INLINE void apus_dp_ring_put_as(struct apus_dp_writer *w,
						   struct apus_shm_ring_writer *ring,
						   const struct apus_dp_entry *e, apus_seq before,
						   uint64_t flags, bool has_passed)
{
	apus_shm_word *cell = apus_shm_ring_own_cell(ring, ring->tail);
	struct apus_shm_desc desc;

	apus_wire_join((void *)(cell + APUS_SHM_HEAD_WORDS),
		       apus_wire_parts_of(e->payload, e->payload_bytes));
	desc = apus_dp_shm_describe(e->seq, before, flags | APUS_DP_SHM_INLINE,
				    has_passed ? APUS_DP_SHM_PASSED : APUS_DP_SHM_NO_SLOT,
				    e->payload_bytes, e->source);
	/* Relaxed: only an address to prefetch, which may be wrong once in a lap. */
	atomic_store_explicit(&w->next_cell, cell + ring->cell_words, memory_order_relaxed);
	apus_shm_ring_seal_cell(ring, cell, &desc, (uint32_t)(desc.word[2] >> 32));
}

static inline void apus_dp_ring_put(struct apus_dp_writer *w, struct apus_shm_ring_writer *ring,
				    const struct apus_dp_entry *e, apus_seq before, bool has_passed)
{
	apus_dp_ring_put_as(w, ring, e, before, e->kind | e->key_only * APUS_DP_SHM_KEY_ONLY,
			    has_passed);
}

/** Wakes a reader that sleeps, after any number of cells. */
static APUS_ALWAYS_INLINE void apus_dp_ring_publish(struct apus_dp_writer *w,
						    struct apus_dp_shm_out *end)
{
	apus_dp_shm_out_publish(end);
	if (APUS_UNLIKELY(end->held.count || end->ring.broken))
		apus_dp_writer_tend_ring(w, end);
}

#endif
