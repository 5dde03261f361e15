/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A match whose samples go through shared memory: what its two ends agree on, and the reader's end.
 * The writer's end is in writer/log.h.
 *
 * Every sample is a record in its writer's log (shm/log.h), with this descriptor:
 *
 *     word 0  sequence number
 *     word 1  payload bytes (32 bits), ticket (23 bits), flags (9 bits)
 *     word 2  source time
 *
 * A small payload lies in the cell. Otherwise it lies in the writer's pool, behind its inline QoS
 * (core/marks.h), and the cell has two words: the offset of the buffer in the pool's file, and the bytes
 * by which that pool has grown. The end of a set has no payload. Its number in the group's count is
 * word 2, and the 32 bits say how many numbers before it the set began, plus one; 0: the group does not count.
 *
 * A reliable reader passes a record only when it has stored the sample, so its cursor is the
 * acknowledgement. It parses nothing in memory that another process can change. Payloads of a fixed
 * layout need no parsing, and large ones stay in place (reader/slot.c), up to half of the reader's quota.
 *
 * The control plane creates and owns both ends, and a snapshot hands them to the data plane.
 */
#ifndef APUS_DATAPLANE_SHM_MATCH_H
#define APUS_DATAPLANE_SHM_MATCH_H

#include "base/clock.h"
#include "base/guid.h"
#include "dataplane/core/slip.h"
#include "shm/area.h"
#include "shm/bell.h"
#include "shm/ready.h"
#include "shm/tickets.h"

#include <string.h>

struct apus_dp_worker;
struct apus_dp_reader_state;

/** The flags of a descriptor, beside enum apus_change. */
enum {
	APUS_DP_SHM_PASSED = 0x04, /* the sample has passed the filters that the pages name */
	APUS_DP_SHM_IN_SLOT = 0x08,
	APUS_DP_SHM_END = 0x10,    /* no sample: a set ends */
	APUS_DP_SHM_MARKED = 0x20, /* the slot has inline QoS */
	APUS_DP_SHM_EMPTY = 0x40,  /* the record has only its flags */
	APUS_DP_SHM_KEY_ONLY = 0x80,
	APUS_DP_SHM_AFTER_HOLE = 0x100, /* earlier numbers have left the writer's history unsent */
};
#define APUS_DP_SHM_TICKET_SHIFT 9

static inline struct apus_shm_desc
apus_dp_shm_describe(apus_seq seq, uint32_t flags, uint64_t payload_bytes, struct apus_wall source)
{
	return (struct apus_shm_desc){
		{(uint64_t)seq, payload_bytes << 32 | flags, (uint64_t)source.ns}};
}

/** What both processes of a match may write. The spill ring follows. */
struct apus_dp_shm_page {
	struct apus_shm_seat seat;
	apus_shm_word
		keeps_all; /* not 0: unread records hold the writer back, and cost no samples */
	/* The filter behind APUS_DP_SHM_PASSED: the start of its signature, and its first number. */
	apus_shm_word filter, filter_from;
	apus_shm_word wake_at; /* the ordinal at which to wake the writer, or 0: writer/stall.h */
	apus_shm_word asked, answered; /* a probe; the reader copies one into the other */
	apus_shm_word assertions;      /* of the writer's liveliness */
	apus_shm_word began;           /* the first number that concerns the reader */
	/* Each take may read the words above, and each write may change the next two. */
	uint8_t apart[32];
	apus_shm_word lost; /* samples that the writer has given up without a record */
	/* So that a reliable reader can count what a killed writer still had for it: what its records and
	 * `lost` will add up to when no sample waits in the history any more. */
	apus_shm_word owed;
	apus_shm_word passed; /* the writer's progress; see writer/progress.h */
	/* Each sample up to this number has a record, is in `lost` or `owed`, or was not for the reader. It may lag. */
	apus_shm_word covered;
	uint8_t pad[96];
	apus_shm_word retained[];
};
static_assert(sizeof(struct apus_dp_shm_page) == 384, "shared layout");

/** What a writer tells a reader about their memory. */
struct apus_dp_shm_terms {
	uint32_t capacity, inline_bytes; /* of the log */
	uint32_t ticket_max, quota;
	uint64_t start; /* the reader's first position */
	uint64_t bit_idx;
};

/** Where the parts of a match's memory lie. */
struct apus_dp_shm_layout {
	struct apus_shm_log_shape shape;
	size_t page_offset, spill_offset, bytes;
};

/** Returns false for impossible terms. */
bool apus_dp_shm_lay_out(const struct apus_dp_shm_terms *terms, struct apus_dp_shm_layout *out);
/** Finds the parts of a match's memory. */
struct apus_dp_shm_page *apus_dp_shm_page_in(void *memory, const struct apus_dp_shm_layout *layout,
					     struct apus_shm_seating *seating_out);

static inline uint64_t apus_dp_shm_filter_word(const uint8_t signature[16])
{
	uint64_t word;

	memcpy(&word, signature, sizeof(word));
	return word;
}

/** True if the record with this number, which the reader has seen, was evaluated with this filter. */
static inline bool apus_dp_shm_is_evaluated(const struct apus_dp_shm_page *page,
					    const uint8_t signature[16], apus_seq seq)
{
	const uint64_t word = apus_dp_shm_filter_word(signature);

	/* Acquire: pairs with name_filter() in writer/shm.c. */
	return word && apus_shm_load(&page->filter, acquire) == word &&
	       apus_shm_load(&page->filter_from, relaxed) <= (uint64_t)seq;
}

/** Bytes at the start of a slot that are fetched from the other core before they are needed: its
 *  head and up to 1 KiB of the payload. The processor fetches what follows by itself. */
static inline uint32_t apus_dp_shm_warm_bytes(uint32_t payload_bytes)
{
	return APUS_LINE_BYTES + (payload_bytes < 1024 ? payload_bytes : 1024);
}

/** A worker's end of a ready bitmap. All but `shared` is zero at first, and needs the worker lock. */
struct apus_dp_shm_bitmap {
	struct apus_shm_ready *shared;
	uint32_t match_count;
	struct apus_dp_shm_in *by_bit[APUS_SHM_READY_BITS];
};

/** The reader's end. What each record needs comes first. */
struct apus_dp_shm_in {
	struct apus_shm_log_reader log;
	struct apus_dp_shm_in *next_of_reader; /* in a circular list */
	bool is_stalled;                       /* the next record waits for room in the history */
	uint32_t
		listed_bytes_max; /* of a payload in a listing; 0: the next sample comes by itself */
	uint32_t acknowledged;    /* the low bits of that ordinal */
	struct apus_dp_shm_page *page;
	apus_seq last;                /* the last sequence number out of the log */
	struct apus_mono received_at; /* when the reader last passed records */
	/* reader/shm/ready.c */
	uint64_t polls_from; /* the ordinal from which the seat says that the reader polls */
	struct apus_dp_reader_state *state;
	struct apus_dp_shm_in *next_polled, *next_of_bit;
	struct apus_dp_shm_in *previous_of_reader; /* NULL while the log is parked */
	uint64_t active_round, active_ordinal;     /* when a poll last saw the reader advance */
	uint64_t assertions; /* of the page's, those that have been acted on */
	bool is_polled;      /* it is in the worker's list */
	bool is_unsure;      /* the writer may have missed that the seat is armed */
	bool is_left;        /* the worker has left its records to the application's takes */
	bool has_hole;       /* before the next sample */
	bool lacks_mapping;  /* the system has just refused to map more of the writer's pool */
	bool ended;          /* the match has; under the worker lock */
	struct apus_dp_slip slip;
	uint32_t quota, ticket_max;
	uint32_t lend_max; /* slots that may stay with the reader's history */
	uint64_t lost;     /* of the page's, those that have been counted */
	_Atomic bool
		failed; /* the log is broken; set under the worker lock, for the control plane */
	/* Slots that stay. Changed under the worker lock; while there are any, the memory stays mapped. */
	_Atomic uint32_t lent;
	/* The control plane sets the rest after apus_dp_shm_in_init(). */
	struct apus_dp_shm_bitmap *bitmap;
	uint32_t ready_bit;
	int bell_fd; /* wakes the writer's worker; -1: its timer has to do */
	const uint8_t
		*pool; /* the writer's fixed pool, or the start of a growing one; may be NULL */
	size_t pool_bytes;
	struct apus_shm_area *area; /* its growing pool */
};

/** Prepares a reader's end over the mapped log and the match's memory. Returns 0, or APUS_EINVAL for
 *  impossible terms. */
int apus_dp_shm_in_init(struct apus_dp_shm_in *end, const struct apus_dp_shm_terms *terms,
			const void *log, void *memory);

/** Shows the writer how far the reader has come, and wakes a writer that waits for that. */
static APUS_ALWAYS_INLINE void apus_dp_shm_in_acknowledge(struct apus_dp_shm_in *end,
							  uint64_t cursor_word)
{
	const uint32_t ordinal = (uint32_t)(cursor_word >> 32);
	uint64_t wake_at;

	if (end->acknowledged != ordinal)
		apus_shm_log_acknowledge(&end->log, cursor_word);
	end->acknowledged = ordinal;
	/* Relaxed: the writer's timer makes up for a missed request. */
	wake_at = apus_shm_load(&end->page->wake_at, relaxed);
	if (APUS_LIKELY(wake_at == 0) || (int32_t)(ordinal - (uint32_t)wake_at) < 0)
		return;
	/* Release: pairs with the acquire in writer/stall.c, which then sees the cursor. */
	apus_shm_store(&end->page->wake_at, 0, release);
	if (end->bell_fd >= 0)
		(void)apus_shm_bell_ring(end->bell_fd);
}

/** True if the writer waits for a reader that leaves samples in the log. */
static inline bool apus_dp_shm_in_pushes_back(const struct apus_dp_shm_in *end)
{
	/* Relaxed: set before the reader's first record, whose stamp orders it. */
	return apus_shm_load(&end->page->keeps_all, relaxed) != 0;
}

/** The payload that the two words of a cell name, which it begins to fetch. Maps what the pool has grown
 *  by, and sets lend_max for samples of this size. Returns NULL for nonsense, or sets lacks_mapping. */
const uint8_t *apus_dp_shm_in_payload(struct apus_dp_shm_in *end, uint64_t offset,
				      uint64_t grown_bytes, uint32_t payload_bytes);

/** The same for a payload in its cell. Returns NULL if it does not fit there. */
static inline const uint8_t *apus_dp_shm_in_long_body(const struct apus_dp_shm_in *end,
						      const apus_shm_word *body, uint32_t bytes)
{
	if (bytes > apus_shm_inline_bytes(end->log.shape))
		return NULL;
	apus_prefetch(body + (size_t)2 * APUS_SHM_CELL_ALIGN - APUS_SHM_HEAD_WORDS,
		      bytes + APUS_SHM_HEAD_WORDS * 8 - 2 * APUS_LINE_BYTES);
	return (const uint8_t *)body;
}

/** A reliable match ends, and the reader has admitted what it could. Returns the samples that are in
 *  the log, or that still waited in the writer's history. */
uint64_t apus_dp_shm_in_outstanding(const struct apus_dp_shm_in *end);

/** Puts a match into its worker's list of polled logs, unless it is there. */
void apus_dp_shm_in_poll(struct apus_dp_worker *worker, struct apus_dp_shm_in *end);
/** A reader has taken many records without arming its seat. It spares the writer its fence. */
void apus_dp_shm_in_keep_polling(struct apus_dp_worker *worker, struct apus_dp_shm_in *end);
/** A match that had no room may go on. Wakes the worker if it sleeps. */
void apus_dp_shm_in_resume(struct apus_dp_worker *worker, struct apus_dp_shm_in *end);

/* ---- reader/shm/ready.c, under the worker lock ---------------------------------------------- */

/** Takes a burst of records from each log that has some for a worker. Returns how many. */
int apus_dp_shm_receive(struct apus_dp_worker *worker, struct apus_mono now);
/** Before a worker sleeps: asks all writers to wake it. False: something has come; do not sleep. */
bool apus_dp_shm_doze(struct apus_dp_worker *worker);
/** Undoes that for a thread that polls for a while, and puts the log with the latest records into the polled list. */
void apus_dp_shm_wake(struct apus_dp_worker *worker);

#endif
