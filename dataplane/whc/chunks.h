/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The samples of a writer history cache in the order of their sequence numbers. Adding or removing a
 * sample touches no other sample.
 *
 * Slots are appended to *chunks* of 64 places, and a removal clears a bit of its chunk. Two neighbouring
 * chunks that have become sparse are merged, so the number of chunks follows the samples that exist. The
 * chunks form a list for walking, and a search tree (a treap) for finding a sequence number.
 */
#ifndef APUS_DATAPLANE_WHC_CHUNKS_H
#define APUS_DATAPLANE_WHC_CHUNKS_H

#include "base/atomics.h"
#include "base/guid.h"

#define APUS_SHM_NO_SLOT UINT32_MAX

#define APUS_DP_CHUNK_PLACES 64
/** Any two neighbouring chunks in front of the last one have more samples than this together. */
#define APUS_DP_CHUNK_SPARSE 24

struct apus_dp_entry;

/** Chunk 0 stands for none: it is empty, and closes the list into a circle. */
struct apus_dp_chunk {
	uint64_t live; /* a bit for each place that has a sample */
	apus_seq from; /* above the samples of earlier chunks, and not above those of this chunk */
	uint32_t count;
	uint32_t prev, next; /* `next` also links free chunks */
	uint32_t child[2];
};

/** All zero, with zeroed arrays, is empty. A position is chunk * APUS_DP_CHUNK_PLACES + place. */
struct apus_dp_chunks {
	struct apus_dp_chunk *chunks;
	uint32_t (*slots)[APUS_DP_CHUNK_PLACES]; /* by chunk - 1 */
	uint32_t end;                            /* the position after the newest; 0: none yet */
	uint32_t root, first_free;
	uint32_t used; /* the highest chunk so far */
};

/** The most chunks that so many samples need, without chunk 0. */
static inline uint32_t apus_dp_chunks_needed(uint32_t samples)
{
	return 2 * (samples / (APUS_DP_CHUNK_SPARSE + 1)) + 2;
}

/** The slow halves of the next two calls. */
void apus_dp_chunks_open(struct apus_dp_chunks *o, struct apus_dp_entry *entries, apus_seq from);
void apus_dp_chunks_shrink(struct apus_dp_chunks *o, struct apus_dp_entry *entries, uint32_t chunk);

/** Takes places for up to *count samples, the first of which has the number `seq`. Returns the first position,
 *  and sets *count to the places taken. The caller fills them. Merging updates the positions in `entries`. */
static APUS_ALWAYS_INLINE uint32_t apus_dp_chunks_add(struct apus_dp_chunks *o,
						      struct apus_dp_entry *entries, apus_seq seq,
						      uint32_t *count)
{
	const uint32_t place = o->end % APUS_DP_CHUNK_PLACES;
	struct apus_dp_chunk *r;

	if (APUS_UNLIKELY(place == 0))
		apus_dp_chunks_open(o, entries, seq);
	if (*count > APUS_DP_CHUNK_PLACES - place)
		*count = APUS_DP_CHUNK_PLACES - place;
	r = &o->chunks[o->end / APUS_DP_CHUNK_PLACES];
	r->live |= UINT64_MAX >> (APUS_DP_CHUNK_PLACES - *count) << place;
	r->count += *count;
	o->end += *count;
	return o->end - *count;
}

static inline uint32_t *apus_dp_chunks_place(const struct apus_dp_chunks *o, uint32_t position)
{
	return &o->slots[position / APUS_DP_CHUNK_PLACES - 1][position % APUS_DP_CHUNK_PLACES];
}

/** Removes the `count` samples of a chunk whose places are the bits of `mask`. */
static APUS_ALWAYS_INLINE void apus_dp_chunks_remove(struct apus_dp_chunks *o,
						     struct apus_dp_entry *entries, uint32_t chunk,
						     uint64_t mask, uint32_t count)
{
	struct apus_dp_chunk *r = &o->chunks[chunk];

	r->live &= ~mask;
	r->count -= count;
	if (r->count < APUS_DP_CHUNK_SPARSE && r->next)
		apus_dp_chunks_shrink(o, entries, chunk);
}

/** The slot after a position, or APUS_SHM_NO_SLOT. Position 0 lies in front of all. */
static inline uint32_t apus_dp_chunks_next(const struct apus_dp_chunks *o, uint32_t position)
{
	uint32_t chunk = position / APUS_DP_CHUNK_PLACES;
	uint64_t live = o->chunks[chunk].live & ~UINT64_C(1) << position % APUS_DP_CHUNK_PLACES;

	if (!live) {
		chunk = o->chunks[chunk].next;
		live = o->chunks[chunk].live;
	}
	return live ? o->slots[chunk - 1][__builtin_ctzll(live)] : APUS_SHM_NO_SLOT;
}

/** The oldest sample from `seq` on, or APUS_SHM_NO_SLOT. */
uint32_t apus_dp_chunks_find(const struct apus_dp_chunks *o, const struct apus_dp_entry *entries,
			     apus_seq seq);

#endif
