/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A log of records from one writer to up to 64 readers in other processes.
 *
 * Only the writer can write the log. A record lies in the cell of its position, and has a stamp (its
 * position + 1), a mask of the readers that it is for, a descriptor and a small payload. The writer
 * stores the stamp last. A dense copy of the masks lets a reader skip the records of other readers:
 * each eight readers have a *plane*, with a byte for each cell.
 *
 * Each reader has a *seat* in memory that only it and the writer share. Its cursor there is a position
 * and an *ordinal*: the number of its own records before that position. The writer reads the cursors
 * only when it runs out of cells. It then raises the *floor*, and may overwrite the records below it.
 * A reader therefore copies a record, checks the floor, and only then uses the copy.
 *
 * No reader holds the floor back. The writer first copies a reader's unread records to that reader's
 * *spill ring*, which is indexed by ordinal. A reliable reader gets no record while `capacity` of its
 * records are unread, so its spill ring cannot overflow. A best-effort reader loses its oldest records,
 * and counts them by the jump of the ordinals.
 *
 * Neither side trusts the other. An impossible cursor or stamp breaks that one match. The letters in
 * the comments name pairs of accesses: S stamp, T tail, F floor, C cursor, P spill ring.
 *
 * One thread at a time may use each end. No call allocates or waits.
 */
#ifndef APUS_SHM_LOG_H
#define APUS_SHM_LOG_H

#include "base/atomics.h"
#include "base/invariant.h"
#include "shm/atomic.h"

#include <stddef.h>

/* The explorer builds the log with smaller cells. */
#ifndef APUS_SHM_DESC_WORDS
#define APUS_SHM_DESC_WORDS 3
#define APUS_SHM_CELL_ALIGN 8 /* words: a cache line */
#endif

#define APUS_SHM_LOG_READERS  64
#define APUS_SHM_CAPACITY_MAX 8192u
/** The most bytes of payload in a cell. */
#define APUS_SHM_INLINE_MAX 472

/** The words of a cell. In a spill ring the stamp is the ordinal + 1, and the mask is the position. */
enum {
	APUS_SHM_STAMP,
	APUS_SHM_MASK,
	APUS_SHM_DESC,
	APUS_SHM_HEAD_WORDS = APUS_SHM_DESC + APUS_SHM_DESC_WORDS,
	APUS_SHM_CELL_WORDS_MAX = APUS_SHM_HEAD_WORDS + APUS_SHM_INLINE_MAX / 8
};

/** The log does not interpret a descriptor. */
struct apus_shm_desc {
	uint64_t word[APUS_SHM_DESC_WORDS];
};

/** What readers map read-only. Every read loads the floor, and every write stores the tail. */
struct apus_shm_log_memory {
	apus_shm_word floor;
	uint8_t pad[120];
	apus_shm_word tail; /* the planes are valid below it */
	uint8_t pad2[120];
	apus_shm_word cells[]; /* the planes follow */
};

struct apus_shm_seat {
	apus_shm_word cursor; /* the reader's: 32 bits each of ordinal and position */
	uint8_t pad[120];
	/* These words seldom change. The writer stores the last three. */
	apus_shm_word attention;               /* ready.h */
	apus_shm_word spill_floor, spill_tail; /* ordinals */
	apus_shm_word revoked;                 /* tickets.h */
};
static_assert(sizeof(struct apus_shm_log_memory) == 256 && sizeof(struct apus_shm_seat) == 160,
	      "shared layout");

/** Where the memory of one reader is mapped. It is zero at first. */
struct apus_shm_seating {
	struct apus_shm_seat *seat;
	apus_shm_word *spill;    /* as many cells as the log has */
	apus_shm_word *retained; /* tickets.h */
};

struct apus_shm_log_shape {
	uint32_t last_cell; /* the capacity - 1 */
	uint32_t cell_words;
};

/** `ordinal` records of a reader lie before `position`. */
struct apus_shm_cursor {
	uint64_t position, ordinal;
};

/** The writer's private knowledge of a reader. */
struct apus_shm_member {
	struct apus_shm_seating at;
	uint64_t bit;
	uint64_t cursor_word;           /* as last seen */
	uint64_t taken;                 /* the ordinal in it */
	struct apus_shm_cursor next;    /* earlier records are taken, spilled or lost */
	struct apus_shm_cursor counted; /* by apus_shm_log_unread() */
	uint64_t spill_floor, revoked;  /* as in the seat */
	bool has_spilled;               /* since the owner last cleared this */
	uint64_t losses[2];             /* since the cursor last moved: of cells, and of tickets */
};

/** The writer's end, in private memory. */
struct apus_shm_log {
	struct apus_shm_log_memory *memory;
	apus_shm_word *planes;
	struct apus_shm_log_shape shape;
	uint64_t tail;
	uint64_t limit;       /* the floor + the capacity */
	uint64_t checked;     /* readers that may lack room although the log has some */
	uint32_t plane_count; /* that have had a reader */
	apus_shm_word
		*attention[APUS_SHM_LOG_READERS]; /* of the seats; a zero word for a free bit */
	uint64_t present, reliable, broken;       /* masks of readers */
	uint64_t displaced; /* records that best-effort readers have probably lost */
	struct apus_shm_member *members[APUS_SHM_LOG_READERS];
};

/** The reader's end, in private memory. */
struct apus_shm_log_reader {
	const struct apus_shm_log_memory *memory;
	struct apus_shm_log_shape shape;
	struct apus_shm_cursor next;
	uint64_t bit;
	struct apus_shm_seating at;
	uint64_t lost; /* records that it has missed; the caller may reset the count */
	bool broken;
};

/** Returns false unless `capacity` is 2, 4, 8 …, and both numbers are within their limits. */
bool apus_shm_log_shape(uint32_t capacity, uint32_t inline_bytes,
			struct apus_shm_log_shape *shape_out);

/** The offset, in words, of the cell of a position or an ordinal. */
static inline size_t apus_shm_cell_at(struct apus_shm_log_shape shape, uint64_t index)
{
	return (size_t)((uint32_t)index & shape.last_cell) * shape.cell_words;
}

static inline uint32_t apus_shm_inline_bytes(struct apus_shm_log_shape shape)
{
	return (shape.cell_words - APUS_SHM_HEAD_WORDS) * 8;
}

static inline size_t apus_shm_spill_bytes(struct apus_shm_log_shape shape)
{
	return ((size_t)shape.last_cell + 1) * shape.cell_words * 8;
}

/** The extra line keeps the bytes of one cell out of one cache set. */
static inline size_t apus_shm_plane_words(struct apus_shm_log_shape shape)
{
	return ((size_t)shape.last_cell + 1 + APUS_LINE_BYTES) / 8;
}

static inline size_t apus_shm_log_bytes(struct apus_shm_log_shape shape)
{
	return sizeof(struct apus_shm_log_memory) + apus_shm_spill_bytes(shape) +
	       apus_shm_plane_words(shape) * APUS_SHM_LOG_READERS;
}

/* --- the writer ------------------------------------------------------------------------------ */

/** `memory` is zero. */
void apus_shm_log_init(struct apus_shm_log *log, void *memory, struct apus_shm_log_shape shape);
/** Adds a reader whose `at` and `bit` are set, and whose other fields are zero. */
void apus_shm_log_join(struct apus_shm_log *log, struct apus_shm_member *m, bool is_reliable);
/** Removes a reader. Its bit may serve a reader that starts at the present tail or later. */
void apus_shm_log_leave(struct apus_shm_log *log, const struct apus_shm_member *m);

/** Reads a reader's cursor. Returns false if its match is broken. */
bool apus_shm_log_refresh(struct apus_shm_log *log, struct apus_shm_member *m);
/** The number of records that a reader had not taken at the last refresh, or has got since. */
uint64_t apus_shm_log_unread(const struct apus_shm_log *log, struct apus_shm_member *m);
/** After a refresh: the cell of a reader's oldest unread record, or NULL. It may lie in the spill
 *  ring, which that reader can write. */
const apus_shm_word *apus_shm_log_oldest(const struct apus_shm_log *log,
					 const struct apus_shm_member *m);

/** Counts losses of a best-effort reader. Both kinds hit its oldest records, so the larger one counts. */
void apus_shm_log_displace(struct apus_shm_log *log, struct apus_shm_member *m, bool of_tickets,
			   uint64_t count);

/** The reader of the lowest bit of a mask. */
static inline struct apus_shm_member *apus_shm_log_member(const struct apus_shm_log *log,
							  uint64_t mask)
{
	return log->members[__builtin_ctzll(mask)];
}

/** True if a record for these readers needs no apus_shm_log_reserve(). */
static inline bool apus_shm_log_has_room(const struct apus_shm_log *log, uint64_t mask)
{
	return log->tail != log->limit && !(mask & log->checked);
}

/** Returns those readers of `mask` that can take a record. If there are any, a cell is free. */
uint64_t apus_shm_log_reserve(struct apus_shm_log *log, uint64_t mask);

/** The free cell. The caller writes the payload behind its head. */
static inline apus_shm_word *apus_shm_log_free_cell(const struct apus_shm_log *log)
{
	return &log->memory->cells[apus_shm_cell_at(log->shape, log->tail)];
}

/** Publishes the record in the free cell. */
static APUS_ALWAYS_INLINE void apus_shm_log_append(struct apus_shm_log *log, apus_shm_word *cell,
						   uint64_t mask, struct apus_shm_desc desc)
{
	const uint64_t position = log->tail++;
	const size_t idx = position & log->shape.last_cell;

	apus_invariant(position < log->limit && mask && !(mask & ~log->present));
	/* Relaxed: S orders these words. */
	apus_shm_store(&cell[APUS_SHM_MASK], mask, relaxed);
#pragma GCC unroll 3
	for (int i = 0; i < APUS_SHM_DESC_WORDS; i++) /* relaxed: likewise */
		apus_shm_store(&cell[APUS_SHM_DESC + i], desc.word[i], relaxed);
	/* S release, pairs with apus_shm_log_stamp(). */
	apus_shm_store(&cell[APUS_SHM_STAMP], position + 1, release);
	apus_shm_store_byte(log->planes, idx, mask);
	if (log->plane_count > 1) {
		const size_t words = apus_shm_plane_words(log->shape);
		apus_shm_word *plane = log->planes;

		for (uint32_t left = log->plane_count - 1; left > 0; left--) {
			plane += words;
			mask >>= 8;
			apus_shm_store_byte(plane, idx, mask);
		}
	}
	/* T release, pairs with planes_end(), and orders the planes. */
	apus_shm_store(&log->memory->tail, position + 1, release);
}

/* --- the reader ------------------------------------------------------------------------------ */

/** The cell so many positions behind the reader's next one. */
static inline const apus_shm_word *apus_shm_log_cell(const struct apus_shm_log_reader *r,
						     uint32_t behind)
{
	return &r->memory->cells[apus_shm_cell_at(r->shape, r->next.position + behind)];
}

static inline uint64_t apus_shm_log_stamp(const apus_shm_word *cell)
{
	/* S acquire, pairs with apus_shm_log_append(): the rest of the record is written. */
	return apus_shm_load(&cell[APUS_SHM_STAMP], acquire);
}

/** True if more than `count` records lie ahead of the reader. They may be for other readers. */
static inline bool apus_shm_log_exceeds(const struct apus_shm_log_reader *r, uint32_t count)
{
	/* Relaxed: a hint. The stamp is read again before the record is. */
	return apus_shm_load(apus_shm_log_cell(r, count), relaxed) > r->next.position + count;
}

/** True if the reader's next cell seems to have a record for it. */
static inline bool apus_shm_log_is_next(const struct apus_shm_log_reader *r,
					const apus_shm_word *cell)
{
	/* Relaxed: S orders the mask, and F validates it. */
	return apus_shm_log_stamp(cell) == r->next.position + 1 &&
	       apus_shm_load(&cell[APUS_SHM_MASK], relaxed) & r->bit;
}

/** True if all that the reader has read from its next position on is valid. */
static inline bool apus_shm_log_is_intact(const struct apus_shm_log_reader *r)
{
	/* F acquire, pairs with the fence in raise_floor(): a reader that has seen a word of a later
	 * lap sees the floor too, even with a relaxed load. */
	apus_shm_fence(acquire);
	return apus_shm_load(&r->memory->floor, relaxed) <= r->next.position;
}

/** Skips the records of other readers. Returns false if the reader has no record. */
bool apus_shm_log_seek(struct apus_shm_log_reader *r);
/** Lists up to `max` positions of the reader's records from `position` on, and fetches their cells. One more
 *  item says where the search has ended. apus_shm_log_is_intact() validates the list. */
uint32_t apus_shm_log_list(const struct apus_shm_log_reader *r, uint64_t position,
			   uint64_t *positions_out, uint32_t max);
/** Copies the cell of the reader's next record, from the log or the spill ring, and moves the reader
 *  to its position. Returns false if there is none, or if the writer kept overwriting it. */
bool apus_shm_log_read(struct apus_shm_log_reader *r, uint64_t *copy_out);

/** Passes the record that has been read. */
static inline void apus_shm_log_advance(struct apus_shm_log_reader *r)
{
	r->next.position++;
	r->next.ordinal++;
}

static inline uint64_t apus_shm_cursor_word(struct apus_shm_cursor c)
{
	return c.ordinal << 32 | (uint32_t)c.position;
}

/** Acknowledges the records before a cursor that the reader has had. */
static inline void apus_shm_log_acknowledge(const struct apus_shm_log_reader *r, uint64_t word)
{
	/* C release, pairs with apus_shm_log_refresh(): those records are read, and their tickets retained. */
	apus_shm_store(&r->at.seat->cursor, word, release);
}

#endif
