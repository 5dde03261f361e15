/* SPDX-License-Identifier: Apache-2.0 */
/* Chunks of samples: their tree, their merging and the search; see order.h. */
#include "dataplane/whc/cache.h"

#define PLACES APUS_DP_CHUNK_PLACES

/* The new chunk has the highest key, so it belongs on the right edge of the tree. */
static void insert(struct apus_dp_order *o, uint32_t chunk)
{
	uint32_t *link = &o->root;

	while (*link &&
	       apus_hash_number(o->chunks[*link].from) > apus_hash_number(o->chunks[chunk].from))
		link = &o->chunks[*link].child[1];
	o->chunks[chunk].child[0] = *link;
	*link = chunk;
}

static void erase(struct apus_dp_order *o, uint32_t chunk)
{
	struct apus_dp_chunk *all = o->chunks, *r = &all[chunk];
	uint32_t *link = &o->root, *child = r->child;

	while (*link != chunk)
		link = &all[*link].child[r->from > all[*link].from];
	while (child[0] && child[1]) {
		const int side =
			apus_hash_number(all[child[1]].from) > apus_hash_number(all[child[0]].from);

		*link = child[side];
		link = &all[child[side]].child[!side];
		child[side] = *link;
	}
	*link = child[0] | child[1];
	all[r->prev].next = r->next;
	all[r->next].prev = r->prev;
	r->next = o->first_free;
	o->first_free = chunk;
}

/* Moves the samples of a chunk to the places of chunk `to` from `place` on. Returns the next place. */
static uint32_t pack(struct apus_dp_order *o, struct apus_dp_entry *entries, uint32_t chunk,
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
static APUS_NOINLINE void merge(struct apus_dp_order *o, struct apus_dp_entry *entries,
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

void apus_dp_order_shrink(struct apus_dp_order *o, struct apus_dp_entry *entries, uint32_t chunk)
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

void apus_dp_order_open(struct apus_dp_order *o, struct apus_dp_entry *entries, apus_seq from)
{
	struct apus_dp_chunk *all = o->chunks;
	uint32_t chunk;

	if (o->end)
		apus_dp_order_shrink(o, entries, all[0].prev);
	chunk = o->first_free ? o->first_free : ++o->used;
	o->first_free = all[chunk].next;
	all[chunk] = (struct apus_dp_chunk){.from = from, .prev = all[0].prev};
	all[all[0].prev].next = chunk;
	all[0].prev = chunk;
	insert(o, chunk);
	o->end = chunk * PLACES;
}

/* The last chunk that begins at or in front of `seq`, or 0. */
static uint32_t run_of(const struct apus_dp_order *o, apus_seq seq)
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
uint32_t apus_dp_order_find(const struct apus_dp_order *o, const struct apus_dp_entry *entries,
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
					 : apus_dp_order_next(o, chunk * PLACES + PLACES - 1);
}
