/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A match whose samples go through shared memory: the writer's end and the reader's end.
 *
 * The ring is one more transport under the reliable protocol, not a second protocol: a writer keeps a cursor for
 * each such reader, stops when the ring or the reader's quota of slots is full, and goes on from its history,
 * which displaces as its QoS says. The reader takes a descriptor out of the ring only when it has admitted the
 * sample, so the head of the ring is its acknowledgement. A best-effort ring displaces its oldest.
 *
 * A small payload goes in the cell of the ring, behind its descriptor: then there is no slot to be held, fetched and
 * given back, and the quota does not count it. Whether it does, the writer decides for each sample.
 *
 * A descriptor says all that is to be known of a sample but its payload:
 *
 *     word 0  sequence number
 *     word 1  the number before it that concerned this reader (0: none)
 *     word 2  ticket (24 bits), flags (8 bits), payload bytes (32 bits)
 *     word 3  source time
 *
 * but for what is said of a sample beside (dataplane/core/marks.h), which stands in front of its slot, and ends of sets,
 * which have no slot: their number in the group's count is word 3, and how many numbers before it the set began, plus
 * one, are the 32 bits; 0: the group does not count.
 *
 * A payload that is not in its cell lies in the writer's pool. The cell then has two words in its place: the
 * offset of the buffer in the pool's file, and the bytes by which that pool has grown. The ticket is
 * a number below the reader's quota. The reader returns it to give the buffer back.
 *
 * Numbers between two of a reader's that its filter rejected do not concern it. If word 1 is above the last number it
 * was given, some that did concern it will not come: they were displaced, in the ring or in the history.
 *
 * The reader copies the payload into a slot of its own before it looks at it, and gives the writer's slot back at
 * once: nothing is parsed in memory that another process can change. Payloads of a fixed layout need no parsing;
 * large ones stay where they are as long as the reader's history and its application hold them (reader/slot.c), up to
 * half of the slots the writer grants it: the other half keeps the stream going whatever the reader keeps.
 *
 * Control creates both ends and owns them; a snapshot hands them to the data plane. When the match ends control
 * keeps the writer's end until the reader has let go of it or is dead, then calls apus_dp_shm_out_drop().
 */
#ifndef APUS_DATAPLANE_SHM_MATCH_H
#define APUS_DATAPLANE_SHM_MATCH_H

#include "base/atomics.h"
#include "base/clock.h"
#include "base/guid.h"
#include "shm/area.h"
#include "shm/bell.h"
#include "shm/returns.h"
#include "shm/ring.h"

#include <string.h>

struct apus_dp_cache;
struct apus_dp_worker;
struct apus_dp_reader_state;

/** A quota is below this number, which is what a descriptor can name. */
#define APUS_DP_SHM_SLOTS_MAX (UINT32_C(1) << 24)

/** Flag of a descriptor beside enum apus_change: the payload is a key. */
#define APUS_DP_SHM_KEY_ONLY 0x80u
/** No sample: the writer asserts its liveliness; word 3 counts these. */
#define APUS_DP_SHM_ASSERTION 0x40u
/** There are marks in front of the slot. */
#define APUS_DP_SHM_MARKED 0x20u
/** No sample: a set ends. */
#define APUS_DP_SHM_END 0x10u
/** The payload is in the ring. There is no slot. */
#define APUS_DP_SHM_INLINE 0x08u

/** In a descriptor that has no slot. */
#define APUS_DP_SHM_NO_SLOT (APUS_DP_SHM_SLOTS_MAX - 1)

/** Likewise, for a sample that has passed the filter that the page names. */
#define APUS_DP_SHM_PASSED (APUS_DP_SHM_SLOTS_MAX - 2)

/** The descriptor of a sample. */
static inline struct apus_shm_desc apus_dp_shm_describe(apus_seq seq, apus_seq before,
							uint64_t flags, uint32_t slot,
							uint64_t payload_bytes,
							struct apus_wall source)
{
	return (struct apus_shm_desc){{(uint64_t)seq, (uint64_t)before,
				       payload_bytes << 32 | flags << 24 | slot,
				       (uint64_t)source.ns}};
}

/** What both processes may write: the reader's half of the ring, its bell, and the slots that
 *  come back. */
struct apus_dp_shm_page {
	struct apus_shm_ring_in ring;
	struct apus_shm_bell bell;
	apus_shm_word asked, answered; /* is anybody there? The reader copies one into the other */
	apus_shm_word
		assertions; /* of the writer's liveliness; a full ring does not hide this total */
	apus_shm_word
		keeps_all; /* not 0: a full ring holds the writer back, and costs no samples */
	/* The filter behind APUS_DP_SHM_PASSED: the start of its signature, and the first number it judged. */
	apus_shm_word filter, filter_from;
	apus_shm_word wake_at; /* the head at which to wake the writer, or 0: writer/stall.h */
	/* Each take may read the words above, and each write may change those below. */
	uint8_t apart[64];
	apus_shm_word lost; /* samples that the writer has displaced, or given up without a cell */
	/* So that a reliable reader can count what a killed writer still had for it: what the tail of the
	 * reader's own ring and `lost` will add up to when no sample waits in the history any more. */
	apus_shm_word owed;
	uint8_t pad[64];
	apus_shm_word returned[]; /* APUS_SHM_RETURN_WORDS(quota) */
};

static inline uint64_t apus_dp_shm_filter_word(const uint8_t signature[16])
{
	uint64_t word;

	memcpy(&word, signature, sizeof(word));
	return word;
}

/** The writer names the filter that judges the numbers from `from` on. */
static inline void apus_dp_shm_name_filter(struct apus_dp_shm_page *page,
					   const uint8_t signature[16], apus_seq from)
{
	/* Release: a reader that sees the new filter also sees where it begins. */
	apus_shm_store(&page->filter_from, (uint64_t)from, relaxed);
	apus_shm_store(&page->filter, apus_dp_shm_filter_word(signature), release);
}

/** True if the cell with this number, which the reader has seen, was judged by this filter. */
static inline bool apus_dp_shm_is_judged(const struct apus_dp_shm_page *page,
					 const uint8_t signature[16], apus_seq seq)
{
	const uint64_t word = apus_dp_shm_filter_word(signature);

	/* Acquire: pairs with apus_dp_shm_name_filter(). */
	return word && apus_shm_load(&page->filter, acquire) == word &&
	       apus_shm_load(&page->filter_from, relaxed) <= (uint64_t)seq;
}

/** Bytes of a page for a reader with this quota. */
size_t apus_dp_shm_page_bytes(uint32_t quota);

/** The part of its quota that a reader gets for samples of this size: about 8 MiB, but at least eight
 *  samples. Half of them may wait in the ring, and half may stay with the reader. */
static inline uint32_t apus_dp_shm_share(uint32_t quota, uint32_t payload_bytes)
{
	const uint32_t bytes = UINT32_C(8) << 20, least = 8;

	if ((uint64_t)quota * payload_bytes <= bytes || quota <= least)
		return quota;
	return bytes / payload_bytes > least ? bytes / payload_bytes : least;
}

/** Bytes at the start of a slot that are fetched from the other core before they are needed: its
 *  head and up to 1 KiB of the payload. The processor fetches what follows by itself. */
static inline uint32_t apus_dp_shm_warm_bytes(uint32_t payload_bytes)
{
	return APUS_LINE_BYTES + (payload_bytes < 1024 ? payload_bytes : 1024);
}

/** The writer's end. */
struct apus_dp_shm_out {
	struct apus_shm_ring_writer ring;
	struct apus_shm_held held;
	struct apus_dp_cache *cache; /* the writer's */
	uint32_t *slots;             /* by ticket */
	struct apus_dp_shm_page *page;
	int bell_fd;           /* wakes the reader's worker; -1: it never sleeps */
	uint32_t quota;        /* slots the reader may have at a time */
	uint32_t inline_bytes; /* payloads up to here go in the ring */
	apus_seq
		before; /* the last number in the ring; at first the last that did not concern the reader */
	struct apus_mono
		moved; /* when the reader last got further, answered, or owed nothing; 0: never looked */
	struct apus_mono asked_at;       /* when it was last asked whether it is there */
	uint64_t asked;                  /* the question it has not answered; 0: none */
	uint64_t questions;              /* so far */
	uint64_t false_returns;          /* slots that came back and were not the reader's */
	uint64_t assertions, lost, owed; /* as in the page */
	uint64_t lost_shown;             /* `lost` when a cell last made the reader look at it */
	apus_seq owed_to;                /* the last number that `owed` includes */
	_Atomic bool failed;             /* its ring is broken; set under the turn, for control */
	bool awaits_doorbell;            /* it has set `wake_at` */
	bool displaces;                  /* the match is best effort */
};

/** The reader's end. */
struct apus_dp_shm_in {
	struct apus_shm_ring_reader ring; /* where the next descriptor comes */
	struct apus_dp_shm_page *page;
	int bell_fd;         /* wakes the writer's worker; -1: its timer has to do */
	const uint8_t *pool; /* the writer's fixed pool, or … */
	size_t pool_bytes;
	struct apus_shm_area *area; /* … its growing pool; control's */
	uint32_t quota;
	uint32_t inline_bytes;       /* that fit into a cell of the ring */
	uint32_t lend_max;           /* slots that may stay with the reader's history */
	struct apus_mono drained_at; /* when what waited was last admitted */
	bool ended;                  /* the match has; under the turn */
	uint64_t assertions, lost;   /* of the page's, those that have been acted on */
	_Atomic bool failed;         /* as in the writer's end */
	/* Slots that stay. Changed under the turn; as long as there are any, control leaves the memory mapped. */
	_Atomic uint32_t lent;
};

/** Shows the writer how far the reader has come, and wakes a writer that waits for that. */
static inline void apus_dp_shm_in_acknowledge(struct apus_dp_shm_in *end)
{
	apus_shm_ring_give(&end->ring);
	/* Relaxed: the writer's timer makes up for a missed request. 0 wraps to the largest value. */
	if (APUS_LIKELY(apus_shm_load(&end->page->wake_at, relaxed) - 1 >= end->ring.head))
		return;
	/* Release: pairs with the acquire in writer/stall.c, which then sees the head. */
	apus_shm_store(&end->page->wake_at, 0, release);
	if (end->bell_fd >= 0)
		(void)apus_shm_bell_ring(end->bell_fd);
}

/** True if the writer waits for a reader that leaves samples in the ring. */
static inline bool apus_dp_shm_in_pushes_back(const struct apus_dp_shm_in *end)
{
	/* Relaxed: set before the first cell, whose stamp orders it. */
	return apus_shm_load(&end->page->keeps_all, relaxed) != 0;
}

/** Prepares a writer's end; `out` and `page` are zeroed shared memory, the ring has cells for payloads of at least
 *  inline_bytes (apus_shm_ring_bytes()). Returns 0, APUS_EINVAL (sizes) or
 *  APUS_ENOMEM. Control. */
int apus_dp_shm_out_init(struct apus_dp_shm_out *end, struct apus_shm_ring_out *out,
			 struct apus_dp_shm_page *page, uint32_t capacity, uint32_t inline_bytes,
			 struct apus_dp_cache *cache, uint32_t quota, int bell_fd);
/** Rings the reader's eventfd. */
static inline void apus_dp_shm_out_wake(const struct apus_dp_shm_out *end)
{
	if (end->bell_fd >= 0)
		(void)apus_shm_bell_ring(end->bell_fd);
}

/** Does so if the reader sleeps; after a ring was published. */
static inline void apus_dp_shm_out_signal(const struct apus_dp_shm_out *end)
{
	if (APUS_UNLIKELY(apus_shm_bell_signal(&end->page->bell)))
		apus_dp_shm_out_wake(end);
}
/** What was put into the end's own ring is there for a reader that sleeps, too. */
static inline void apus_dp_shm_out_publish(struct apus_dp_shm_out *end)
{
	if (apus_shm_ring_publish(&end->ring))
		apus_dp_shm_out_signal(end);
}
/** Counts a sample that the reader will not get, where the reader sees it. */
void apus_dp_shm_out_lose(struct apus_dp_shm_out *end);
/** The reader has let go, or is dead: its slots are free. Under the turn of the writer's worker. */
void apus_dp_shm_out_drop(struct apus_dp_shm_out *end);
/** Frees private memory; after apus_dp_shm_out_drop(). A zeroed one is allowed. */
void apus_dp_shm_out_fini(struct apus_dp_shm_out *end);

/** Prepares a reader's end over mapped memory. The writer's pool is `area`, or with NULL the fixed mapping
 *  `pool`. Returns 0, or APUS_EINVAL for impossible sizes. Control. */
int apus_dp_shm_in_init(struct apus_dp_shm_in *end, const struct apus_shm_ring_out *out,
			struct apus_dp_shm_page *page, uint32_t capacity, uint32_t inline_bytes,
			const uint8_t *pool, size_t pool_bytes, struct apus_shm_area *area,
			uint32_t quota);

/* ---- reader: reader/shm.c, under the turn ---------------------------------------------------------- */

/** The payload that a cell names, which is being fetched. Maps what the pool has grown by, and sets
 *  lend_max for samples of this size. Returns NULL if the cell is nonsense or mapping fails. */
const uint8_t *apus_dp_shm_in_payload(struct apus_dp_shm_in *end, const apus_shm_word *cell,
				      uint32_t slot, uint32_t payload_bytes);
/** A reliable match ends, and the reader has admitted what it could. Returns the samples that are in
 *  the rings, or that still waited in the writer's history. */
uint64_t apus_dp_shm_in_outstanding(const struct apus_dp_shm_in *end);
/** Takes samples out of all rings of a worker, a burst of each. Returns how many. */
int apus_dp_shm_receive(struct apus_dp_worker *worker, struct apus_mono now);
/** The set that kept a match from going on is out of the way: it is looked at again. */
void apus_dp_shm_unstall(struct apus_dp_reader_state *state);
/** Before a worker sleeps: asks all writers to wake it. False: something has come; do not sleep. */
bool apus_dp_shm_doze(struct apus_dp_worker *worker);
/** Awake again. */
void apus_dp_shm_awake(struct apus_dp_worker *worker);

#endif
