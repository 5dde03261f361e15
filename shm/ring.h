/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A ring of descriptors from one writer to one reader in another process. A descriptor names a slot of the
 * writer's pool, where the payload stays; a small payload may stand in the cell itself, behind its descriptor.
 *
 * Who may write what: the cells and the tail lie in memory of the writer that the reader maps read-only; the
 * head lies in a page both write. Positions are 64-bit counts that never wrap; cell = position & mask.
 *
 *     head <= tail <= head + capacity                     the ring, at all times
 *
 * A cell is a stamp, the descriptor, and room for a payload; the stamp is written last and says of which position it is
 * (its number + 1). So the reader looks at the cell it waits for, and has what is in it with the same cache line. The
 * tail is for who is about to sleep: it is published once after any number of cells.
 *
 * A ring that pushes back (reliable): only the reader moves the head, when it has admitted a sample, so what
 * it has not admitted stays in the ring and a full ring stops the writer. A ring that displaces (best effort):
 * a push into a full ring takes the oldest descriptor back; writer and reader contend for it by one
 * compare-exchange of the head, and the winner has the slot. The loss is the jump in the positions.
 *
 * Neither side trusts the other: a head or tail outside of the invariant makes every later call return
 * APUS_SHM_BROKEN, and the match ends. A descriptor's contents are for the caller to bound.
 *
 * Thread rule: one thread at a time on each end (the turn of that worker). Constant time, no allocation.
 */
#ifndef APUS_SHM_RING_H
#define APUS_SHM_RING_H

#include "base/atomics.h"
#include "shm/atomic.h"

#include <stddef.h>

/** Words of a descriptor. */
#ifndef APUS_SHM_DESC_WORDS
#define APUS_SHM_DESC_WORDS 4
#endif
/** A cell is a multiple of so many words: of a cache line. */
#ifndef APUS_SHM_CELL_ALIGN
#define APUS_SHM_CELL_ALIGN 8
#endif
/** Stamp and descriptor. */
#define APUS_SHM_HEAD_WORDS (1 + APUS_SHM_DESC_WORDS)
/** Most bytes of a payload in a cell. */
#define APUS_SHM_INLINE_MAX 472

/** What a call found; the positive value is success. */
enum apus_shm_ring_result {
	APUS_SHM_DONE = 1,
	APUS_SHM_NOTHING = 0, /* empty for the reader, full for the writer */
	APUS_SHM_BROKEN = -1, /* the other side wrote nonsense */
};

/** A descriptor as either side handles it; opaque to the ring. */
struct apus_shm_desc {
	uint64_t word[APUS_SHM_DESC_WORDS];
};

/** The writer's half in memory; `capacity` cells follow. */
struct apus_shm_ring_out {
	apus_shm_word tail;
	uint8_t pad[120]; /* nothing else in its line or the neighbouring one */
	apus_shm_word cells[];
};

/** The reader's half: in the page both may write. */
struct apus_shm_ring_in {
	apus_shm_word head;
	uint8_t pad[120];
};

/** The writer's end, private memory. */
struct apus_shm_ring_writer {
	struct apus_shm_ring_out *out;
	struct apus_shm_ring_in *in;
	uint64_t tail;
	uint64_t published; /* the tail as the reader may see it */
	uint64_t head;      /* as seen last: there is at least room up to it */
	uint32_t capacity;
	uint32_t cell_words;
	bool broken;
};

/** The reader's end, private memory. */
struct apus_shm_ring_reader {
	const struct apus_shm_ring_out *out;
	struct apus_shm_ring_in *in;
	uint64_t head;  /* the next position to take, as far as this side knows */
	uint64_t given; /* a ring that pushes back: the head as the writer may see it */
	uint32_t capacity;
	uint32_t cell_words;
	bool broken;
};

/** Bytes of the writer's half for a power of two of cells with room for so many bytes of payload; 0 for another
 *  number, more than 2^20 cells, or more than APUS_SHM_INLINE_MAX bytes. */
size_t apus_shm_ring_bytes(uint32_t capacity, uint32_t inline_bytes);

/** Attaches an end to zeroed halves (position 0). capacity, inline_bytes: as given to apus_shm_ring_bytes(). */
void apus_shm_ring_writer_init(struct apus_shm_ring_writer *ring, struct apus_shm_ring_out *out,
			       struct apus_shm_ring_in *in, uint32_t capacity,
			       uint32_t inline_bytes);
void apus_shm_ring_reader_init(struct apus_shm_ring_reader *ring,
			       const struct apus_shm_ring_out *out, struct apus_shm_ring_in *in,
			       uint32_t capacity, uint32_t inline_bytes);

/** Bytes of payload that fit into a cell: at least as many as asked for. */
uint32_t apus_shm_ring_inline_bytes(uint32_t cell_words);

/** Is there room for one more descriptor? DONE; NOTHING if the ring is full (nothing has changed); BROKEN. */
enum apus_shm_ring_result apus_shm_ring_reserve(struct apus_shm_ring_writer *ring);
/**
 * The same in a ring that displaces. If it is full its oldest descriptor comes back in *displaced_out and
 * *has_displaced_out is set: the caller has its slot again. DONE or BROKEN.
 */
enum apus_shm_ring_result apus_shm_ring_reserve_over(struct apus_shm_ring_writer *ring,
						     struct apus_shm_desc *displaced_out,
						     bool *has_displaced_out);
/** Appends a descriptor, for which there is room, with a payload in its cell (NULL, 0: none; at most what fits). A
 *  reader that looks sees it at once. */
void apus_shm_ring_put(struct apus_shm_ring_writer *ring, const struct apus_shm_desc *desc,
		       const void *payload, uint32_t payload_bytes);
/**
 * Tells a reader that is about to sleep of what was put since the last time. True if there was something.
 *
 * The tail goes out by a sequentially consistent exchange: a caller that tests a flag of the reader afterwards
 * (shm/bell.h) is ordered behind it.
 */
static inline bool apus_shm_ring_publish(struct apus_shm_ring_writer *ring)
{
	if (ring->published == ring->tail)
		return false;
	ring->published = ring->tail;
	/* Seq_cst exchange: T, pairs with apus_shm_ring_has_more(). Sequentially consistent so that flags tested
	 * behind it are tested behind it; an exchange, because a release store could still wait in the store buffer
	 * while they are read. */
	(void)apus_shm_exchange(&ring->out->tail, ring->tail, seq_cst);
	return true;
}

/** reserve(), put() and publish() in one. */
enum apus_shm_ring_result apus_shm_ring_push(struct apus_shm_ring_writer *ring,
					     const struct apus_shm_desc *desc);

/** The same with reserve_over(). */
enum apus_shm_ring_result apus_shm_ring_push_over(struct apus_shm_ring_writer *ring,
						  const struct apus_shm_desc *desc,
						  struct apus_shm_desc *displaced_out,
						  bool *has_displaced_out);

/**
 * Takes the oldest descriptor of a ring that displaces back, for its slot. NOTHING: the reader has taken them all, or
 * was quicker.
 */
enum apus_shm_ring_result apus_shm_ring_take_back(struct apus_shm_ring_writer *ring,
						  struct apus_shm_desc *displaced_out);

/** How many descriptors the reader has not taken; the whole capacity once it is broken. */
uint32_t apus_shm_ring_waiting(struct apus_shm_ring_writer *ring);

/** First word of the oldest descriptor the reader had not taken when this side last looked; there is one. */
uint64_t apus_shm_ring_oldest(const struct apus_shm_ring_writer *ring);

/** True if the writer has published more than this side has taken; also of a broken ring. */
bool apus_shm_ring_has_more(const struct apus_shm_ring_reader *ring);

/** The first word of the cell of a position. */
static inline size_t apus_shm_ring_cell_at(uint64_t position, uint32_t capacity,
					   uint32_t cell_words)
{
	return (size_t)(position & (capacity - 1)) * cell_words;
}

/** The writer's cell of a position. */
static inline apus_shm_word *apus_shm_ring_own_cell(const struct apus_shm_ring_writer *ring,
						    uint64_t position)
{
	return &ring->out->cells[apus_shm_ring_cell_at(position, ring->capacity, ring->cell_words)];
}

/** True if apus_shm_ring_reserve() succeeds; mostly without the call. */
static inline bool apus_shm_ring_has_room(struct apus_shm_ring_writer *ring)
{
	return APUS_LIKELY(!ring->broken && ring->tail - ring->head < ring->capacity) ||
	       apus_shm_ring_reserve(ring) == APUS_SHM_DONE;
}

/** apus_shm_ring_put() in two steps: where the caller writes the payload … */
static inline void *apus_shm_ring_room(const struct apus_shm_ring_writer *ring)
{
	return apus_shm_ring_own_cell(ring, ring->tail) + APUS_SHM_HEAD_WORDS;
}

/** … and the rest, for a caller that has the cell at the tail. */
static APUS_ALWAYS_INLINE void apus_shm_ring_seal_cell(struct apus_shm_ring_writer *ring,
						       apus_shm_word *cell,
						       const struct apus_shm_desc *desc,
						       uint32_t payload_bytes)
{
	const uint64_t stamp = ring->tail + 1;
	/* Only an address to prefetch, so it need not wrap with the ring. */
	const apus_shm_word *soon = cell + (size_t)4 * ring->cell_words;

	/* Relaxed: C orders them. */
#pragma GCC unroll 4
	for (int i = 0; i < APUS_SHM_DESC_WORDS; i++)
		apus_shm_store(&cell[1 + i], desc->word[i], relaxed);
	/* Release: C, pairs with the acquire in apus_shm_ring_read(). */
	apus_shm_store(&cell[0], stamp, release);
	ring->tail = stamp;
	/* The reader had a cell's lines last, and the exchange in publish() would wait for them.
	 * Not those of the next cell, which it is about to poll; and between two dies a line
	 * takes as long as three or four writes. */
	apus_prefetch_owned(soon, 1);
	if (APUS_LIKELY(payload_bytes > APUS_LINE_BYTES - APUS_SHM_HEAD_WORDS * 8))
		apus_prefetch_owned(soon + 8, 1);
	if (APUS_UNLIKELY(payload_bytes > 2 * APUS_LINE_BYTES - APUS_SHM_HEAD_WORDS * 8))
		apus_prefetch_owned(soon + 16,
				    payload_bytes + APUS_SHM_HEAD_WORDS * 8 - 2 * APUS_LINE_BYTES);
	/* In a burst they are needed sooner, and are asked for further ahead. */
	if (APUS_UNLIKELY(stamp - 1 != ring->published))
		apus_prefetch_owned(apus_shm_ring_own_cell(ring, stamp + 8),
				    APUS_SHM_HEAD_WORDS * 8 + payload_bytes);
}

static inline void apus_shm_ring_seal(struct apus_shm_ring_writer *ring,
				      const struct apus_shm_desc *desc, uint32_t payload_bytes)
{
	apus_shm_ring_seal_cell(ring, apus_shm_ring_own_cell(ring, ring->tail), desc,
				payload_bytes);
}

/** The cell so many places behind the reader's head. */
static inline const apus_shm_word *apus_shm_ring_cell(const struct apus_shm_ring_reader *ring,
						      uint32_t behind)
{
	return &ring->out->cells[apus_shm_ring_cell_at(ring->head + behind, ring->capacity,
						       ring->cell_words)];
}

/** True if more than `count` descriptors wait, or did a moment ago. */
static inline bool apus_shm_ring_exceeds(const struct apus_shm_ring_reader *ring, uint32_t count)
{
	/* Relaxed: a hint; who takes it reads the stamp again. Other stamps are of laps before. */
	return apus_shm_load(apus_shm_ring_cell(ring, count), relaxed) > ring->head + count;
}

/**
 * True if there is something to be taken, or was a moment ago: for who polls. What is read next
 * (the cell's second line, the next stamp) is asked for as well, so that it travels with the stamp
 * and not behind it: each trip between two cores takes longer than all the code of a sample.
 */
static inline bool apus_shm_ring_is_ready(const struct apus_shm_ring_reader *ring)
{
	if (ring->cell_words > APUS_SHM_CELL_ALIGN)
		__builtin_prefetch(apus_shm_ring_cell(ring, 0) + APUS_SHM_CELL_ALIGN);
	__builtin_prefetch(apus_shm_ring_cell(ring, 1));
	return !ring->broken && apus_shm_ring_exceeds(ring, 0);
}

/** apus_shm_ring_is_ready(), up to so many times (1 …), of a ring that may be broken. Returns
 *  how many descriptors wait: 0, 1, or 2 for more. */
static inline uint32_t apus_shm_ring_await(const struct apus_shm_ring_reader *ring, uint32_t looks)
{
	const apus_shm_word *cell = apus_shm_ring_cell(ring, 0),
			    *next = apus_shm_ring_cell(ring, 1);
	uint64_t head = ring->head;

	do {
		__builtin_prefetch(cell + APUS_SHM_CELL_ALIGN);
		__builtin_prefetch(next);
		/* Relaxed: a hint, as in apus_shm_ring_exceeds(). */
		if (apus_shm_load(cell, relaxed) > head)
			return 1 +
			       (apus_shm_load(next, relaxed) > head + 1); /* relaxed: likewise */
	} while (--looks);
	return 0;
}

/** Reads the descriptor in the cell at the head. False: it is not there, or the ring is broken. */
static inline bool apus_shm_ring_read(const struct apus_shm_ring_reader *ring,
				      const apus_shm_word *cell, struct apus_shm_desc *desc_out)
{
	/* Acquire: C, pairs with the release in apus_shm_ring_seal_cell(): the rest is written. */
	if (APUS_UNLIKELY(ring->broken) ||
	    APUS_UNLIKELY(apus_shm_load(cell, acquire) != ring->head + 1))
		return false;
		/* Relaxed: ordered by C before, and by H behind. */
#pragma GCC unroll 4
	for (int i = 0; i < APUS_SHM_DESC_WORDS; i++)
		desc_out->word[i] = apus_shm_load(&cell[1 + i], relaxed);
	return true;
}

/** The payload in a cell that has been read. To be copied once, never parsed: it is the
 *  writer's. */
static inline const void *apus_shm_ring_content(const apus_shm_word *cell)
{
	return cell + APUS_SHM_HEAD_WORDS;
}

/** For a reader that has just taken so many descriptors in a row: it is behind, so more are likely
 *  to wait, and their cells are fetched side by side. Not after the first, or a reader that keeps
 *  up would take the lines its writer needs next. */
static inline void apus_shm_ring_read_ahead(const struct apus_shm_ring_reader *ring, uint32_t taken)
{
	const uint32_t ahead = 6;

	if (taken < 2)
		return;
	for (uint32_t i = taken == 2 ? 0 : ahead; i <= ahead; i++)
		apus_prefetch(apus_shm_ring_cell(ring, i),
			      ring->cell_words * sizeof(apus_shm_word));
}

/** The oldest descriptor of a ring that pushes back; it stays until apus_shm_ring_advance(). */
enum apus_shm_ring_result apus_shm_ring_peek(struct apus_shm_ring_reader *ring,
					     struct apus_shm_desc *desc_out);

/** Passes over what peek returned. The writer may use its cell again after apus_shm_ring_give(). */
static inline void apus_shm_ring_advance(struct apus_shm_ring_reader *ring)
{
	ring->head++;
}

/** Lets the writer know how far this side has come: once after any number of apus_shm_ring_advance(). */
static inline void apus_shm_ring_give(struct apus_shm_ring_reader *ring)
{
	if (ring->given == ring->head)
		return;
	ring->given = ring->head;
	/* Release: H, pairs with the acquire in refresh_head(): the cells have been read. */
	apus_shm_store(&ring->in->head, ring->head, release);
}

/**
 * Takes up to `max` of the oldest cells out of a ring that displaces, with one compare-exchange. The
 * writer may overwrite a cell until then, so they are first copied to `copies`, cell_words apart.
 * Returns how many cells the reader has won; *first_out is the copy of the oldest.
 */
uint32_t apus_shm_ring_claim(struct apus_shm_ring_reader *ring, uint64_t *copies, uint32_t max,
			     const uint64_t **first_out);

/** Copies the cell so many places behind the head. Returns false if it is not there. */
static inline bool apus_shm_ring_copy(const struct apus_shm_ring_reader *ring, uint32_t behind,
				      uint64_t *to)
{
	const apus_shm_word *cell = apus_shm_ring_cell(ring, behind);
	const uint32_t words = ring->cell_words;

	/* Acquire: C, pairs with the release in apus_shm_ring_seal_cell(). */
	if (apus_shm_load(cell, acquire) != ring->head + behind + 1)
		return false;
	for (uint32_t line = 0; line < words; line += APUS_SHM_CELL_ALIGN)
#pragma GCC unroll 8
		for (size_t i = 0; i < APUS_SHM_CELL_ALIGN; i++)
			/* Relaxed: ordered by C before, and by H behind. */
			to[line + i] = apus_shm_load(&cell[line + i], relaxed);
	return true;
}

/** Claims the cell at the head, unless the writer has displaced one since the last claim. */
static inline bool apus_shm_ring_claim_head(struct apus_shm_ring_reader *ring, uint64_t *copy)
{
	/* Release: H, as in apus_shm_ring_claim(). */
	if (ring->broken || !apus_shm_ring_copy(ring, 0, copy) ||
	    !apus_shm_replace(&ring->in->head, ring->head, ring->head + 1, acq_rel))
		return false;
	ring->head++;
	return true;
}

#endif
