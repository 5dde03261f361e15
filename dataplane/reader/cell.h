/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Taking a record out of a shared-memory log (core/shm_match.h). The path of a small sample is in this
 * header so that apus_take() can have a copy. cell.c takes every other record.
 *
 * A descriptor is untrusted input. A writer that writes nonsense loses the samples of its own match and
 * nothing else.
 */
#ifndef APUS_DATAPLANE_READER_CELL_H
#define APUS_DATAPLANE_READER_CELL_H

#include "dataplane/reader/durable/durable.h"
#include "dataplane/reader/receive.h"

/* A take that finds nothing polls this many logs more: that is quicker than the next call. */
#define APUS_DP_SHM_SPINS 48
/* A reader that is behind acknowledges at least once for so many records. */
#define APUS_DP_SHM_DEFERRED_MAX 32
/* A reader that is behind fetches the cell so many positions ahead. */
#define APUS_DP_SHM_AHEAD 6

/* ---- cell.c and shm.c ----------------------------------------------------------------------- */

/** Counts the samples that the reader has missed since the last call. */
void apus_dp_cell_count_lost(struct apus_dp_reader_state *s);
/** apus_dp_cell_take() for any record and any plan. */
bool apus_dp_cell_take_any(struct apus_dp_reader_state *s, struct apus_dp_batch *batch);
/** Drains each log once, and stops at the log that has delivered something directly. Returns how
 *  many samples that were. */
uint32_t apus_dp_shm_fetch(struct apus_dp_reader *r, struct apus_sample *samples_out, uint32_t max,
			   struct apus_mono now);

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

static APUS_ALWAYS_INLINE struct apus_dp_arrival
apus_dp_cell_arrival(const struct apus_dp_reader *r, const struct apus_dp_reader_state *s,
		     struct apus_shm_desc d, bool has_filter)
{
	const apus_seq seq = (apus_seq)d.word[0];
	const bool has_passed = has_filter && d.word[1] & APUS_DP_SHM_PASSED && s->filter_trusted &&
				apus_dp_shm_is_judged(s->shm->page, r->filter_signature, seq);

	return (struct apus_dp_arrival){.seq = seq,
					.source_time = {(int64_t)d.word[2]},
					.payload_bytes = d.word[1] >> 32,
					.slot_ref = APUS_DP_NONE,
					.has_data = true,
					.refused_before = s->refused == seq,
					.filter_word = has_passed ? APUS_DP_FILTER_PASSED
								  : APUS_DP_FILTER_UNKNOWN};
}

/* Passes the record, unless a reliable reader has refused it. Returns false then. */
static APUS_ALWAYS_INLINE bool apus_dp_cell_conclude(struct apus_dp_reader *r,
						     struct apus_dp_reader_state *s,
						     const struct apus_dp_arrival *a, apus_seq seq,
						     enum apus_dp_admit_result result)
{
	apus_counter_add(&r->counters.received, 1);
	apus_dp_slot_release_ref(r, a->slot_ref);
	if (APUS_UNLIKELY(result == APUS_DP_REFUSED) && s->reliable) {
		s->shm_stalled = r->any_refused = true;
		return false;
	}
	s->shm->last = seq;
	apus_shm_log_advance(&s->shm->log);
	return true;
}

static APUS_ALWAYS_INLINE bool apus_dp_cell_admit(struct apus_dp_reader *r,
						  struct apus_dp_reader_state *s,
						  struct apus_shm_desc d, struct apus_dp_slot *slot,
						  uint32_t steps, struct apus_dp_batch *batch)
{
	struct apus_dp_arrival a = apus_dp_cell_arrival(r, s, d, steps & APUS_DP_STEP_FILTER);

	a.payload = apus_dp_slot_room(slot);
	a.slot_ref = (uintptr_t)slot;
	return apus_dp_cell_conclude(r, s, &a, (apus_seq)d.word[0],
				     apus_dp_reader_receive_data(r, s, &a, steps, batch));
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

/* Copies the payload of the next record, if that is a whole sample in its cell. Otherwise returns NULL. */
static APUS_ALWAYS_INLINE struct apus_dp_slot *apus_dp_cell_copy(struct apus_dp_reader *r,
								 const struct apus_dp_shm_in *end,
								 const apus_shm_word *cell,
								 struct apus_shm_desc *d)
{
	struct apus_dp_slot *slot;

	if (!apus_dp_cell_read(end, cell, end->last, d))
		return NULL;
	slot = apus_dp_slot_copy(r, (const void *)(cell + APUS_SHM_HEAD_WORDS), d->word[1] >> 32);
	if (APUS_UNLIKELY(!slot) || APUS_LIKELY(apus_shm_log_is_intact(&end->log)))
		return slot;
	apus_dp_slot_release(r, slot);
	return NULL;
}

/* Takes the reader's next record. `cell` is that of its position. Returns false if there is no record,
 * or if the reader cannot go on. Admission is compiled twice; without steps most of it falls away. */
static APUS_ALWAYS_INLINE bool apus_dp_cell_take(struct apus_dp_reader *r,
						 struct apus_dp_reader_state *s,
						 const apus_shm_word *cell,
						 struct apus_dp_batch *batch)
{
	const uint32_t steps = apus_dp_reader_steps(r, s, 0);
	struct apus_dp_shm_in *end = s->shm;
	struct apus_dp_batch same;
	struct apus_dp_slot *slot;
	struct apus_shm_desc d;
	bool goes_on;

	if (APUS_UNLIKELY(!apus_shm_log_is_next(&end->log, cell))) {
		if (!apus_shm_log_exceeds(&end->log, 0) || !apus_shm_log_seek(&end->log))
			return false;
		cell = apus_shm_log_cell(&end->log, 0);
		if (!apus_shm_log_is_next(&end->log, cell))
			end->fast_bytes = 0;
	}
	if (APUS_LIKELY(!(steps & APUS_DP_STEPS_RARE)) &&
	    APUS_LIKELY(slot = apus_dp_cell_copy(r, end, cell, &d)))
		return steps ? apus_dp_cell_admit(r, s, d, slot, steps, batch)
			     : apus_dp_cell_admit(r, s, d, slot, 0, batch);
	/* The copy lets the original stay in registers. */
	same = *batch;
	goes_on = apus_dp_cell_take_any(s, &same);
	batch->direct = same.direct;
	batch->news = same.news;
	return goes_on;
}

/* ---- a take --------------------------------------------------------------------------------- */

/* True if samples are as well off in the log as in the history: the writer waits for the reader,
 * and no sample that waits can displace another or change its state. */
static inline bool apus_dp_shm_is_queue(const struct apus_dp_reader_state *s)
{
	return s->reader->is_queue && s->reliable && apus_dp_shm_in_pushes_back(s->shm);
}

/* True if the acknowledgement of a record can wait for a later one. A writer that the reader holds back
 * polls the cursor, so each store to it would cost both sides a cache miss. The records that wait
 * ensure that a take or a poll follows. */
static inline bool apus_dp_shm_may_defer(const struct apus_dp_shm_in *end)
{
	return (uint32_t)end->log.next.ordinal - end->acknowledged < APUS_DP_SHM_DEFERRED_MAX &&
	       apus_shm_log_exceeds(&end->log, 4);
}

/* Only for a reader that is behind. One that keeps up would take the lines that its writer needs next. */
static inline void apus_dp_shm_read_ahead(const struct apus_shm_log_reader *log, uint32_t ahead)
{
	const apus_shm_word *cell = apus_shm_log_cell(log, ahead);

	__builtin_prefetch(cell);
	__builtin_prefetch(cell + APUS_SHM_CELL_ALIGN);
	if (APUS_UNLIKELY(log->shape.cell_words > 2 * APUS_SHM_CELL_ALIGN))
		apus_prefetch(cell, log->shape.cell_words * sizeof(*cell));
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

/* Polls the logs in turn, and returns the first that has grown, or NULL. *cell_out is the reader's next
 * cell, and *has_more_out says whether a second one is ready. */
static APUS_ALWAYS_INLINE struct apus_dp_reader_state *
apus_dp_shm_find_ready(const struct apus_dp_reader *r, const apus_shm_word **cell_out,
		       bool *has_more_out)
{
	uint32_t polls = 0;

	for (struct apus_dp_reader_state *s = r->ring;; s = s->ring_next) {
		const struct apus_shm_log_reader *log = &s->shm->log;
		const apus_shm_word *cell = apus_shm_log_cell(log, 0),
				    *next = apus_shm_log_cell(log, 1);
		const uint64_t position = log->next.position;

		/* The lines of a sample that is being written travel side by side. */
		__builtin_prefetch(cell + APUS_SHM_CELL_ALIGN);
		if (log->shape.cell_words > 2 * APUS_SHM_CELL_ALIGN)
			__builtin_prefetch(cell + (size_t)2 * APUS_SHM_CELL_ALIGN);
		__builtin_prefetch(next);
		/* Relaxed, both: hints. apus_dp_cell_take() reads the stamp again, with acquire. */
		if (APUS_LIKELY(apus_shm_load(cell, relaxed) > position && !s->shm_stalled)) {
			*has_more_out = apus_shm_load(next, relaxed) > position + 1;
			*cell_out = cell;
			return s;
		}
		if (++polls == r->shm_count + APUS_DP_SHM_SPINS)
			return NULL;
	}
}

/* Returns the time. Among many active topics each of a log's pages misses the TLB, so they are all
 * requested first. */
static APUS_ALWAYS_INLINE struct apus_mono apus_dp_shm_begin_take(const struct apus_dp_reader *r)
{
	const struct apus_shm_log_reader *log = &r->ring->shm->log;

	__builtin_prefetch(apus_shm_log_cell(log, 1));
	__builtin_prefetch(&log->memory->floor);
	__builtin_prefetch(&log->at.seat->cursor);
	return apus_quick_mono(&r->worker->clock);
}

/** Receives for a take of anything from an empty history. Returns how many samples it has delivered
 *  directly; with 0 the caller takes from the history. */
static APUS_ALWAYS_INLINE uint32_t apus_dp_reader_fetch_into(struct apus_dp_reader *reader,
							     struct apus_sample *samples_out,
							     uint32_t max)
{
	/* The clock is read first, so that a sample which comes meanwhile does not wait for it. */
	struct apus_dp_batch batch = {.now = apus_dp_shm_begin_take(reader)};
	const apus_shm_word *cell;
	bool has_more;
	struct apus_dp_reader_state *s = apus_dp_shm_find_ready(reader, &cell, &has_more);

	if (APUS_UNLIKELY(!s))
		return 0;
	apus_dp_cell_prefetch(s->shm, cell);
	reader->ring = s;
	if (APUS_UNLIKELY(has_more)) {
		if (max > 1 || !apus_dp_shm_is_queue(s))
			return apus_dp_shm_fetch(reader, samples_out, max, batch.now);
		apus_dp_shm_read_ahead(&s->shm->log, APUS_DP_SHM_AHEAD);
	} else {
		s->shm->drained_at = batch.now;
	}
	if (APUS_UNLIKELY(!apus_dp_reader_delivers_directly(reader) ||
			  !apus_dp_loan_reserve(reader)))
		return apus_dp_shm_fetch(reader, samples_out, max, batch.now);
	/* A burst of one record needs no loop. */
	apus_dp_batch_begin(reader, batch.now);
	batch.direct = samples_out;
	if (!apus_dp_cell_take(reader, s, cell, &batch) || !has_more ||
	    !apus_dp_shm_may_defer(s->shm))
		apus_dp_shm_acknowledge(reader, s);
	apus_dp_batch_end(reader, &batch);
	reader->ring = s->ring_next;
	reader->worker->shm_busy = true;
	if (APUS_UNLIKELY(batch.direct))
		return apus_dp_shm_fetch(reader, samples_out, max, batch.now);
	return apus_dp_taker_end(reader, &(struct apus_dp_taker){samples_out, 1, 1});
}

#endif
