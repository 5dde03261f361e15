/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The records of a shared-memory log (core/shm_match.h). shm.c gathers small samples into runs, and
 * cell.c makes a run of any other record.
 *
 * A descriptor is untrusted input. A writer that writes nonsense loses the samples of its own match and
 * nothing else.
 */
#ifndef APUS_DATAPLANE_READER_CELL_H
#define APUS_DATAPLANE_READER_CELL_H

#include "dataplane/reader/durable/durable.h"
#include "dataplane/reader/run.h"

/* ---- cell.c and shm.c ----------------------------------------------------------------------- */

/** Counts the samples that the reader has missed since the last call. */
void apus_dp_cell_count_lost(struct apus_dp_reader_state *s);
/** Copies the marks in front of a payload that lies in its writer's slot. Returns `marks`. */
const struct apus_dp_marks *apus_dp_cell_marks(const uint8_t *payload, struct apus_dp_marks *marks);
/** Takes the reader's next record. Returns false if there is none, or if the reader cannot go on.
 *  A routine sample is loaned into `express_out` unless that is NULL; see express.h. */
bool apus_dp_cell_take(struct apus_dp_reader_state *s, struct apus_dp_batch *batch,
		       struct apus_sample *express_out);
/** Takes that record, whose sample has been copied into a slot. Returns the news for its batch. */
uint32_t apus_dp_cell_store(struct apus_dp_reader_state *s, apus_seq seq,
			    struct apus_wall source_time, struct apus_dp_slot *slot,
			    uint8_t filter_word, struct apus_mono now);
/** Admits a burst from each log, for a take of up to `max` samples (0: for any access). Returns the time. */
struct apus_mono apus_dp_shm_fetch(struct apus_dp_reader *r, uint32_t max, struct apus_mono now);

/* ---- one record ----------------------------------------------------------------------------- */

/** Skips the records of other readers. Returns false if the reader has none. */
static inline bool apus_dp_shm_has_record(struct apus_dp_shm_in *end)
{
	return apus_shm_log_is_next(&end->log, apus_shm_log_cell(&end->log, 0)) ||
	       apus_shm_log_seek(&end->log);
}

/* A payload in a slot travels while the reader examines its record. */
static inline void apus_dp_cell_prefetch(struct apus_dp_shm_in *end, const apus_shm_word *cell)
{
	/* Relaxed: a hint. */
	if (APUS_UNLIKELY(apus_shm_load(&cell[APUS_SHM_DESC + 1], relaxed) & APUS_DP_SHM_IN_SLOT))
		apus_dp_shm_in_prefetch(end, cell);
}

/* What the `flags` of the records from `seq` on say about the reader's present filter. */
static APUS_ALWAYS_INLINE enum apus_dp_filter_word
apus_dp_cell_filter_word(const struct apus_dp_reader_state *s, uint64_t flags, apus_seq seq)
{
	return flags & APUS_DP_SHM_PASSED && s->filter_trusted &&
			       apus_dp_shm_is_judged(s->shm->page, s->reader->filter_signature, seq)
		       ? APUS_DP_FILTER_PASSED
		       : APUS_DP_FILTER_UNKNOWN;
}

/* Passes the record, unless a reliable reader has refused it. Returns false then. */
static APUS_ALWAYS_INLINE bool apus_dp_cell_conclude(struct apus_dp_reader *r,
						     struct apus_dp_reader_state *s, apus_seq seq,
						     bool is_refused)
{
	apus_counter_add(&r->counters.received, 1);
	if (APUS_UNLIKELY(is_refused) && s->reliable) {
		s->shm->is_stalled = r->any_refused = true;
		return false;
	}
	s->shm->last = seq;
	apus_shm_log_advance(&s->shm->log);
	return true;
}

/* Copies a descriptor. Returns true for a whole sample in its cell, with a number above `last`. */
static APUS_ALWAYS_INLINE bool apus_dp_cell_read(const struct apus_dp_shm_in *end,
						 const apus_shm_word *cell, apus_seq last,
						 struct apus_shm_desc *d)
{
#pragma GCC unroll 3
	for (int i = 0; i < APUS_SHM_DESC_WORDS; i++)
		/* Relaxed: the stamp orders the descriptor, and the floor validates it. */
		d->word[i] = apus_shm_load(&cell[APUS_SHM_DESC + i], relaxed);
	return APUS_LIKELY(!((uint32_t)d->word[1] & ~(uint32_t)APUS_DP_SHM_PASSED)) &&
	       APUS_LIKELY((uint32_t)(d->word[1] >> 32) - APUS_WIRE_ENCAP_BYTES <
			   end->fast_bytes) &&
	       APUS_LIKELY((apus_seq)d->word[0] > last);
}

/* Acknowledges what the reader has taken, and reports a broken log. */
static APUS_ALWAYS_INLINE void apus_dp_shm_acknowledge(struct apus_dp_reader *r,
						       struct apus_dp_reader_state *s)
{
	struct apus_dp_shm_in *end = s->shm;

	if (APUS_UNLIKELY(r->defers_acks))
		apus_dp_deferred_give(s);
	else
		apus_dp_shm_in_acknowledge(end, apus_shm_cursor_word(end->log.next));
	if (APUS_UNLIKELY(end->log.next.ordinal >= end->polls_from))
		apus_dp_shm_in_keep_polling(r->worker, end);
	if (APUS_LIKELY(!end->log.broken))
		return;
	end->fast_bytes = 0;
	/* Relaxed: a flag that the control thread finds sooner or later. */
	if (!atomic_exchange_explicit(&end->failed, true, memory_order_relaxed))
		apus_counter_add(&r->counters.shm_broken, 1);
}

#endif
