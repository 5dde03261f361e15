/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Descriptor rings; see ring.h. The letters name pairs of accesses:
 *
 *   C  the stamp of a cell: written last by the writer, read first by the reader; orders the rest of the cell
 *   T  the tail: published by the writer for a reader that is about to sleep (bell.h)
 *   H  the head: moved by the reader (or by a displacing writer); orders the reads of the cell it gives up
 */
#include "shm/ring.h"

#include <string.h>

#define CAPACITY_MAX (UINT32_C(1) << 20)

static uint32_t words_for(uint32_t inline_bytes)
{
	uint32_t words = APUS_SHM_HEAD_WORDS + (inline_bytes + 7) / 8;

	return (words + APUS_SHM_CELL_ALIGN - 1) / APUS_SHM_CELL_ALIGN * APUS_SHM_CELL_ALIGN;
}

uint32_t apus_shm_ring_inline_bytes(uint32_t cell_words)
{
	return (cell_words - APUS_SHM_HEAD_WORDS) * 8;
}

size_t apus_shm_ring_bytes(uint32_t capacity, uint32_t inline_bytes)
{
	if (capacity == 0 || capacity > CAPACITY_MAX || (capacity & (capacity - 1)) != 0 ||
	    inline_bytes > APUS_SHM_INLINE_MAX)
		return 0;
	return sizeof(struct apus_shm_ring_out) +
	       (size_t)capacity * words_for(inline_bytes) * sizeof(apus_shm_word);
}

void apus_shm_ring_writer_init(struct apus_shm_ring_writer *ring, struct apus_shm_ring_out *out,
			       struct apus_shm_ring_in *in, uint32_t capacity,
			       uint32_t inline_bytes)
{
	*ring = (struct apus_shm_ring_writer){
		.out = out, .in = in, .capacity = capacity, .cell_words = words_for(inline_bytes)};
}

void apus_shm_ring_reader_init(struct apus_shm_ring_reader *ring,
			       const struct apus_shm_ring_out *out, struct apus_shm_ring_in *in,
			       uint32_t capacity, uint32_t inline_bytes)
{
	*ring = (struct apus_shm_ring_reader){
		.out = out, .in = in, .capacity = capacity, .cell_words = words_for(inline_bytes)};
}

/* --- the writer's end ---------------------------------------------------------------------------- */

/* Looks at the head again. False: it is nonsense, now and for good. */
static bool refresh_head(struct apus_shm_ring_writer *r)
{
	/* Acquire: H, pairs with the release in give() and claim(): the reader has read the cells before. */
	uint64_t head = apus_shm_load(&r->in->head, acquire);

	/* It never goes back, and never passes the tail. */
	if (head < r->head || head > r->tail)
		r->broken = true;
	else
		r->head = head;
	return !r->broken;
}

/* Payload into words, the last ones first: a reader that polls the stamp's line then takes it away once. */
static void put_payload(apus_shm_word *words, const uint8_t *payload, uint32_t bytes)
{
	uint32_t whole = bytes / 8;
	uint64_t word = 0;

	/* Relaxed throughout: C orders them; a reader that is too late discards what it has read. */
	if (bytes % 8) {
		/* Payloads are mostly padded to a multiple of 4: a copy of known size is two instructions. */
		if (bytes % 8 == 4)
			memcpy(&word, payload + (size_t)whole * 8, 4);
		else
			memcpy(&word, payload + (size_t)whole * 8, bytes % 8);
		apus_shm_store(&words[whole], word, relaxed);
	}
	while (whole-- > 0) {
		memcpy(&word, payload + (size_t)whole * 8, 8);
		apus_shm_store(&words[whole], word, relaxed);
	}
}

void apus_shm_ring_put(struct apus_shm_ring_writer *ring, const struct apus_shm_desc *desc,
		       const void *payload, uint32_t payload_bytes)
{
	if (payload_bytes)
		put_payload(apus_shm_ring_room(ring), payload, payload_bytes);
	apus_shm_ring_seal(ring, desc, payload_bytes);
}

enum apus_shm_ring_result apus_shm_ring_reserve(struct apus_shm_ring_writer *ring)
{
	if (ring->broken)
		return APUS_SHM_BROKEN;
	if (ring->tail - ring->head < ring->capacity)
		return APUS_SHM_DONE;
	if (!refresh_head(ring))
		return APUS_SHM_BROKEN;
	return ring->tail - ring->head == ring->capacity ? APUS_SHM_NOTHING : APUS_SHM_DONE;
}

enum apus_shm_ring_result apus_shm_ring_push(struct apus_shm_ring_writer *ring,
					     const struct apus_shm_desc *desc)
{
	enum apus_shm_ring_result result = apus_shm_ring_reserve(ring);

	if (result != APUS_SHM_DONE)
		return result;
	apus_shm_ring_put(ring, desc, NULL, 0);
	(void)apus_shm_ring_publish(ring);
	return APUS_SHM_DONE;
}

/* A full ring: the oldest descriptor back, unless the reader is quicker. */
static bool take_back(struct apus_shm_ring_writer *r, struct apus_shm_desc *desc_out)
{
	const apus_shm_word *cell = apus_shm_ring_own_cell(r, r->head);
	uint64_t head = r->head++;

	/* Relaxed: no one else writes cells. */
	for (int i = 0; i < APUS_SHM_DESC_WORDS; i++)
		desc_out->word[i] = apus_shm_load(&cell[1 + i], relaxed);
	/* Acquire: H, on success and on failure the cell may be written next; what the reader read of it came
	 * before its own compare-exchange, which failed or will fail against this one. */
	return apus_shm_replace(&r->in->head, head, head + 1, acq_rel);
}

enum apus_shm_ring_result apus_shm_ring_reserve_over(struct apus_shm_ring_writer *ring,
						     struct apus_shm_desc *displaced_out,
						     bool *has_displaced_out)
{
	enum apus_shm_ring_result result = apus_shm_ring_reserve(ring);

	*has_displaced_out = false;
	if (result != APUS_SHM_NOTHING)
		return result;
	*has_displaced_out = take_back(ring, displaced_out);
	/* The reader was quicker, or it has written nonsense: which of them, the head tells. */
	return *has_displaced_out || refresh_head(ring) ? APUS_SHM_DONE : APUS_SHM_BROKEN;
}

enum apus_shm_ring_result apus_shm_ring_push_over(struct apus_shm_ring_writer *ring,
						  const struct apus_shm_desc *desc,
						  struct apus_shm_desc *displaced_out,
						  bool *has_displaced_out)
{
	enum apus_shm_ring_result result =
		apus_shm_ring_reserve_over(ring, displaced_out, has_displaced_out);

	if (result != APUS_SHM_DONE)
		return result;
	apus_shm_ring_put(ring, desc, NULL, 0);
	(void)apus_shm_ring_publish(ring);
	return APUS_SHM_DONE;
}

enum apus_shm_ring_result apus_shm_ring_take_back(struct apus_shm_ring_writer *ring,
						  struct apus_shm_desc *displaced_out)
{
	if (ring->broken || !refresh_head(ring))
		return APUS_SHM_BROKEN;
	if (ring->tail == ring->head)
		return APUS_SHM_NOTHING;
	if (take_back(ring, displaced_out))
		return APUS_SHM_DONE;
	return refresh_head(ring) ? APUS_SHM_NOTHING : APUS_SHM_BROKEN;
}

uint32_t apus_shm_ring_waiting(struct apus_shm_ring_writer *ring)
{
	if (ring->broken || !refresh_head(ring))
		return ring->capacity;
	return (uint32_t)(ring->tail - ring->head);
}

uint64_t apus_shm_ring_oldest(const struct apus_shm_ring_writer *ring)
{
	/* Relaxed: cells are this side's own. */
	return apus_shm_load(&apus_shm_ring_own_cell(ring, ring->head)[1], relaxed);
}

/* --- the reader's end ---------------------------------------------------------------------------- */

bool apus_shm_ring_has_more(const struct apus_shm_ring_reader *ring)
{
	/* Seq_cst: T; a sleeper looks once more behind its flag (bell.h). The head may be ahead of
	 * it, and a tail without a cell is forged: neither keeps anybody awake. */
	return apus_shm_load(&ring->out->tail, seq_cst) > ring->head &&
	       apus_shm_ring_exceeds(ring, 0);
}

enum apus_shm_ring_result apus_shm_ring_peek(struct apus_shm_ring_reader *ring,
					     struct apus_shm_desc *desc_out)
{
	const apus_shm_word *cell = apus_shm_ring_cell(ring, 0);

	if (apus_shm_ring_read(ring, cell, desc_out))
		return APUS_SHM_DONE;
	/* Relaxed: only judged. A stamp of a lap to come has been written too early. */
	ring->broken |= apus_shm_load(cell, relaxed) > ring->head + 1;
	return ring->broken ? APUS_SHM_BROKEN : APUS_SHM_NOTHING;
}

/* Returns false if the head is below `least`, where no displacing writer can have put it. */
static bool follow_head(struct apus_shm_ring_reader *ring, uint64_t least)
{
	/* Relaxed: what is read under a head that has moved is not claimed. */
	const uint64_t head = apus_shm_load(&ring->in->head, relaxed);

	ring->broken |= head < least || head > INT64_MAX;
	if (!ring->broken)
		ring->head = head;
	return !ring->broken;
}

uint32_t apus_shm_ring_claim(struct apus_shm_ring_reader *ring, uint64_t *copies, uint32_t max,
			     const uint64_t **first_out)
{
	uint32_t count = 0;
	uint64_t from;

	if (!follow_head(ring, ring->head))
		return 0;
	while (count < max &&
	       apus_shm_ring_copy(ring, count, copies + (size_t)count * ring->cell_words))
		count++;
	/* The writer overwrites only cells behind the head, so the later copies are still valid. */
	for (from = ring->head; ring->head < from + count;) {
		const uint32_t displaced = (uint32_t)(ring->head - from);

		/* Release: H, pairs with the acquire in take_back() and refresh_head(). */
		if (apus_shm_replace(&ring->in->head, ring->head, from + count, acq_rel)) {
			ring->head = from + count;
			*first_out = copies + (size_t)displaced * ring->cell_words;
			return count - displaced;
		}
		if (!follow_head(ring, ring->head + 1))
			break;
	}
	return 0;
}
