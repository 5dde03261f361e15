/* SPDX-License-Identifier: Apache-2.0 */
/* Chunks of samples: their tree, their merging and the search; see chunks.h. */
#include "base/treap.h"
#include "dataplane/whc/cache.h"

#define PLACES APUS_DP_CHUNK_PLACES

static void *child_of(void *chunks, uintptr_t chunk, bool is_right)
{
	return &((struct apus_dp_chunk *)chunks)[chunk].child[is_right];
}

static bool is_after(void *chunks, uintptr_t chunk, uintptr_t other)
{
	const struct apus_dp_chunk *all = chunks;

	return all[chunk].from > all[other].from;
}

/* A new chunk has the highest key. */
static bool is_after_all(void *, uintptr_t, uintptr_t)
{
	return true;
}

static uint64_t priority_of(void *chunks, uintptr_t chunk)
{
	return apus_hash_number((uint64_t)((struct apus_dp_chunk *)chunks)[chunk].from);
}

static const struct apus_treap_ops tree = {child_of, is_after, priority_of},
				   tree_at_end = {child_of, is_after_all, priority_of};

static void erase(struct apus_dp_chunks *o, uint32_t chunk)
{
	struct apus_dp_chunk *all = o->chunks, *r = &all[chunk];

	apus_treap_remove(&tree, all, &o->root, chunk);
	all[r->prev].next = r->next;
	all[r->next].prev = r->prev;
	r->next = o->first_free;
	o->first_free = chunk;
}

/* Moves the samples of a chunk to the places of chunk `to` from `place` on. Returns the next place. */
static uint32_t pack(struct apus_dp_chunks *o, struct apus_dp_entry *entries, uint32_t chunk,
		     uint32_t to, uint32_t place)
{
	for (uint64_t left = o->chunks[chunk].live; left; left &= left - 1) {
		const uint32_t slot = o->slots[chunk - 1][__builtin_ctzll(left)];

		o->slots[to - 1][place] = slot;
		entries[slot].position = to * PLACES + place++;
	}
	return place;
}

/* Moves the samples of the next chunk into this one. */
static APUS_NOINLINE void merge(struct apus_dp_chunks *o, struct apus_dp_entry *entries,
				uint32_t chunk)
{
	struct apus_dp_chunk *r = &o->chunks[chunk];
	const uint32_t count = o->chunks[r->next].count;
	uint32_t place = PLACES - (uint32_t)__builtin_clzll(r->live);

	if (place + count > PLACES) {
		place = pack(o, entries, chunk, chunk, 0);
		r->live = (UINT64_C(1) << place) - 1;
	}
	pack(o, entries, r->next, chunk, place);
	r->live |= ((UINT64_C(1) << count) - 1) << place;
	r->count += count;
	erase(o, r->next);
}

void apus_dp_chunks_shrink(struct apus_dp_chunks *o, struct apus_dp_entry *entries, uint32_t chunk)
{
	const struct apus_dp_chunk *all = o->chunks, *r = &all[chunk];

	if (r->count == 0)
		erase(o, chunk);
	else if (r->prev && r->count + all[r->prev].count <= APUS_DP_CHUNK_SPARSE)
		merge(o, entries, r->prev);
	else if (r->next && all[r->next].next &&
		 r->count + all[r->next].count <= APUS_DP_CHUNK_SPARSE)
		merge(o, entries, chunk);
}

void apus_dp_chunks_open(struct apus_dp_chunks *o, struct apus_dp_entry *entries, apus_seq from)
{
	struct apus_dp_chunk *all = o->chunks;
	uint32_t chunk;

	if (o->end)
		apus_dp_chunks_shrink(o, entries, all[0].prev);
	chunk = o->first_free ? o->first_free : ++o->used;
	o->first_free = all[chunk].next;
	all[chunk] = (struct apus_dp_chunk){.from = from, .prev = all[0].prev};
	all[all[0].prev].next = chunk;
	all[0].prev = chunk;
	apus_treap_insert(&tree_at_end, all, &o->root, chunk);
	o->end = chunk * PLACES;
}

/* The last chunk that begins at or in front of `seq`, or 0. */
static uint32_t run_of(const struct apus_dp_chunks *o, apus_seq seq)
{
	const struct apus_dp_chunk *all = o->chunks;
	uint32_t chunk = 0;

	if (all[all[0].prev].from <= seq)
		return all[0].prev;
	for (uint32_t at = o->root; at; at = all[at].child[all[at].from <= seq])
		if (all[at].from <= seq)
			chunk = at;
	return chunk;
}

/* Bisects the chunk. The first probe is the right place in a chunk of consecutive numbers. */
uint32_t apus_dp_chunks_find(const struct apus_dp_chunks *o, const struct apus_dp_entry *entries,
			     apus_seq seq)
{
	const uint32_t chunk = run_of(o, seq);
	uint32_t found = APUS_SHM_NO_SLOT;
	uint64_t left = o->chunks[chunk].live, place = (uint64_t)(seq - o->chunks[chunk].from);

	for (; left; place = PLACES) {
		uint32_t slot;

		if (place >= PLACES || !(left >> place))
			place = (uint64_t)(__builtin_ctzll(left) + 63 - __builtin_clzll(left)) / 2;
		place += (uint64_t)__builtin_ctzll(left >> place);
		slot = o->slots[chunk - 1][place];
		if (entries[slot].seq == seq)
			return slot;
		if (entries[slot].seq > seq)
			found = slot;
		left &= found == slot ? (UINT64_C(1) << place) - 1 : ~UINT64_C(1) << place;
	}
	return found != APUS_SHM_NO_SLOT ? found
					 : apus_dp_chunks_next(o, chunk * PLACES + PLACES - 1);
}
