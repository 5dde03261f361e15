/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Taking a cell out of a shared-memory ring (core/shm_match.h). It is in a header so that apus_take()
 * can have a copy. The steps that few cells need are in cell.c.
 *
 * A descriptor is untrusted input. A writer that writes nonsense loses the samples of its own match and
 * nothing else.
 */
#ifndef APUS_DATAPLANE_READER_CELL_H
#define APUS_DATAPLANE_READER_CELL_H

#include "dataplane/reader/durable/durable.h"
#include "dataplane/reader/receive.h"

/* A take that finds nothing polls this many rings more: that is quicker than the next call. */
#define APUS_DP_SHM_SPINS 48
/* A reader that is behind acknowledges at least once for so many cells. */
#define APUS_DP_SHM_DEFERRED_MAX 32

static inline uint8_t apus_dp_cell_flags(const struct apus_shm_desc *d)
{
	return (uint8_t)(d->word[2] >> 24);
}

static inline uint32_t apus_dp_cell_bytes(const struct apus_shm_desc *d)
{
	return (uint32_t)(d->word[2] >> 32);
}

/* What a cell gives beside the arrival. */
struct apus_dp_cell_extras {
	uint32_t ticket; /* of the writer's buffer; APUS_DP_NONE: the cell names none */
	struct apus_dp_marks marks;
};

/* ---- cell.c and shm.c ----------------------------------------------------------------------- */

/** Each assertion of liveliness counts once, whether it comes in the ring or in the page. */
void apus_dp_cell_note_assertions(struct apus_dp_reader_state *s, uint64_t total,
				  struct apus_mono now);
/** Takes an APUS_DP_SHM_ASSERTION cell, which a best-effort reader has claimed already. */
void apus_dp_cell_note_totals(struct apus_dp_reader_state *s, uint64_t assertions,
			      struct apus_mono now);
/** The number in front of this sample, `before`, is not the last one received. A match begins behind
 *  numbers that did not concern the reader. */
void apus_dp_cell_note_hole(struct apus_dp_reader_state *s, apus_seq seq, apus_seq before);
/** Describes a cell that has no inline payload. Returns false if the descriptor is nonsense. */
bool apus_dp_cell_describe(struct apus_dp_shm_in *end, const apus_shm_word *cell,
			   struct apus_shm_desc d, struct apus_dp_arrival *a,
			   struct apus_dp_cell_extras *x);
/** After admission of a sample in a buffer of the writer's. stays: the cell stays in the ring. */
void apus_dp_cell_settle_ticket(struct apus_dp_reader_state *s, struct apus_dp_arrival *a,
				uint32_t ticket, bool is_borrowed, bool stays);
/** apus_dp_cell_take() for any cell and any plan. */
bool apus_dp_cell_take_any(struct apus_dp_reader_state *s, const apus_shm_word *cell,
			   const struct apus_shm_desc *d, struct apus_dp_batch *batch);
/** Drains each ring once, and stops at the ring that has delivered something directly. Returns how
 *  many samples that were. */
uint32_t apus_dp_shm_fetch(struct apus_dp_reader *r, struct apus_sample *samples_out, uint32_t max,
			   struct apus_mono now);

/* ---- one cell ------------------------------------------------------------------------------- */

/* Moves the payload out of reach of its writer. Returns false if there is no slot. */
static APUS_ALWAYS_INLINE bool apus_dp_cell_copy(struct apus_dp_reader *r,
						 struct apus_dp_arrival *a)
{
	struct apus_dp_slot *slot = apus_dp_slot_copy(r, a->payload, (uint32_t)a->payload_bytes);

	if (APUS_UNLIKELY(!slot))
		return false;
	a->payload = apus_dp_slot_room(slot);
	a->slot_ref = (uintptr_t)slot;
	return true;
}

/* The same for a payload of any size, which may be borrowed instead. It stays unread if it is too large.
 * Returns false if there is no slot. */
static APUS_ALWAYS_INLINE bool apus_dp_cell_secure(struct apus_dp_reader *r,
						   struct apus_dp_reader_state *s,
						   struct apus_dp_arrival *a, uint32_t ticket)
{
	struct apus_dp_slot *slot = NULL;
	uint32_t bytes = (uint32_t)a->payload_bytes;

	if (APUS_UNLIKELY(bytes == 0 || bytes > r->config.payload_bytes_max)) {
		a->payload = NULL;
		a->has_data = false;
		return true;
	}
	if (ticket != APUS_DP_NONE && a->has_data)
		slot = apus_dp_slot_borrow(s, ticket, a->payload, bytes);
	if (!slot)
		return apus_dp_cell_copy(r, a);
	a->slot_ref = (uintptr_t)slot;
	return true;
}

/** Counts the samples that the writer has given up since the reader last looked. */
static inline void apus_dp_cell_count_lost(struct apus_dp_reader_state *s)
{
	/* Relaxed: ordered by the stamp of the cell that the writer put after the loss. */
	const uint64_t total = apus_shm_load(&s->shm->page->lost, relaxed);

	if (APUS_UNLIKELY(total > s->shm->lost)) {
		apus_dp_reader_lose(s->reader, total - s->shm->lost);
		s->shm->lost = total;
	}
}

/* Takes the cell at the head. A reliable ring keeps the cell until its sample is admitted, so the
 * head is the acknowledgement. A best-effort cell is a copy of a claimed one.
 * Returns false if the reader cannot go on.
 * `steps` is the plan of a cell that satisfies apus_dp_cell_is_next(). For any other cell it has the rare steps. */
static APUS_ALWAYS_INLINE bool apus_dp_cell_take(struct apus_dp_reader *r,
						 struct apus_dp_reader_state *s,
						 const apus_shm_word *cell,
						 const struct apus_shm_desc d, const uint8_t flags,
						 const uint32_t steps, struct apus_dp_batch *batch)
{
	struct apus_dp_shm_in *end = s->shm;
	struct apus_dp_arrival a = {
		.seq = (apus_seq)d.word[0],
		.source_time = {(int64_t)d.word[3]},
		.payload = apus_shm_ring_content(cell),
		.payload_bytes = apus_dp_cell_bytes(&d),
		.slot_ref = APUS_DP_NONE,
		.change = flags & (APUS_DP_DISPOSE | APUS_DP_UNREGISTER),
		.has_data = !(flags & APUS_DP_SHM_KEY_ONLY),
		.refused_before = s->refused == (apus_seq)d.word[0],
	};
	const bool is_expected = !(steps & APUS_DP_STEPS_RARE);
	bool is_sane = is_expected || a.seq > s->shm_last, has_slot = true, is_borrowed = false,
	     stays;
	enum apus_dp_admit_result result;
	uint32_t ticket = APUS_DP_NONE;
	struct apus_dp_cell_extras x;

	if (APUS_LIKELY((flags & (APUS_DP_SHM_ASSERTION | APUS_DP_SHM_END | APUS_DP_SHM_INLINE)) ==
			APUS_DP_SHM_INLINE)) {
		is_sane &= is_expected || a.payload_bytes <= end->inline_bytes;
		has_slot = is_expected ? apus_dp_cell_copy(r, &a)
				       : is_sane && apus_dp_cell_secure(r, s, &a, APUS_DP_NONE);
		if (steps & APUS_DP_STEP_FILTER && s->filter_trusted &&
		    (d.word[2] & APUS_DP_SHM_NO_SLOT) == APUS_DP_SHM_PASSED &&
		    apus_dp_shm_is_judged(end->page, r->filter_signature, a.seq))
			a.filter_word = APUS_DP_FILTER_PASSED;
	} else if (!(flags & APUS_DP_SHM_ASSERTION)) {
		x.ticket = APUS_DP_NONE;
		is_sane = is_sane && apus_dp_cell_describe(end, cell, d, &a, &x);
		ticket = x.ticket;
	}
	if (APUS_UNLIKELY(flags & APUS_DP_SHM_ASSERTION)) {
		apus_dp_cell_note_totals(s, d.word[3], batch->now);
		return true;
	}
	if (APUS_UNLIKELY(!is_sane)) {
		end->ring.broken = true;
		return false;
	}
	if (ticket != APUS_DP_NONE) {
		if (s->reliable && apus_dp_lent_may_wait(s, apus_dp_cell_bytes(&d), batch->now))
			return false;
		has_slot = apus_dp_cell_secure(r, s, &a, ticket);
		is_borrowed = a.slot_ref != APUS_DP_NONE &&
			      a.payload != apus_dp_slot_room(apus_dp_slot_of(a.slot_ref));
	}
	if (!is_expected && ((apus_seq)d.word[1] != s->shm_last || s->shm_last == 0))
		apus_dp_cell_note_hole(s, a.seq, (apus_seq)d.word[1]);
	apus_counter_add(&r->counters.received, 1);
	if (APUS_UNLIKELY(!has_slot))
		result = apus_dp_reader_lack_slot(s, a.seq, s->refused == a.seq);
	else if (is_expected)
		result = apus_dp_reader_receive_data(r, s, &a, steps, batch);
	else
		result = apus_dp_reader_receive(s, &a, batch);
	stays = result == APUS_DP_REFUSED && s->reliable;
	if (ticket != APUS_DP_NONE)
		apus_dp_cell_settle_ticket(s, &a, ticket, is_borrowed, stays);
	if (a.slot_ref != APUS_DP_NONE)
		apus_dp_slot_release(r, apus_dp_slot_of(a.slot_ref));
	if (APUS_UNLIKELY(stays)) {
		s->shm_stalled = r->any_refused = true;
		return false;
	}
	s->shm_last = (apus_seq)d.word[0];
	if (APUS_LIKELY(s->reliable))
		apus_shm_ring_advance(&end->ring);
	return true;
}

/* True if a cell has a payload of a possible size, and follows the last cell without a hole. */
static APUS_ALWAYS_INLINE bool apus_dp_cell_is_next(const struct apus_dp_reader_state *s,
						    const struct apus_shm_desc *d)
{
	const apus_seq before = (apus_seq)d->word[1];

	return apus_dp_cell_bytes(d) >= APUS_WIRE_ENCAP_BYTES &&
	       apus_dp_cell_bytes(d) <= s->shm->inline_bytes && before != 0 &&
	       before == s->shm_last && (apus_seq)d->word[0] > before;
}

/* The same is compiled again for the next sample in its cell, with and without steps, where most of it
 * falls away. The copies let the originals stay in registers. */
static APUS_ALWAYS_INLINE bool apus_dp_cell_take_head(struct apus_dp_reader *r,
						      struct apus_dp_reader_state *s,
						      const apus_shm_word *cell,
						      struct apus_dp_batch *batch)
{
	struct apus_shm_ring_reader *ring = &s->shm->ring;
	struct apus_shm_desc d, copy;
	struct apus_dp_batch same;
	bool goes_on;
	uint32_t steps;

	if (APUS_UNLIKELY(!s->reliable)) {
		memcpy(&d, (const void *)(cell + 1), sizeof(d));
	} else if (!apus_shm_ring_read(ring, cell, &d)) {
		/* Relaxed: only compared. A stamp of a later lap has been written too early. */
		ring->broken |= apus_shm_load(cell, relaxed) > ring->head + 1;
		return false;
	}
	steps = apus_dp_reader_steps(r, s, apus_dp_cell_bytes(&d));
	if (APUS_LIKELY(apus_dp_cell_flags(&d) == APUS_DP_SHM_INLINE &&
			apus_dp_cell_is_next(s, &d))) {
		if (steps == 0)
			return apus_dp_cell_take(r, s, cell, d, APUS_DP_SHM_INLINE, 0, batch);
		if (APUS_LIKELY(!(steps & APUS_DP_STEPS_RARE)))
			return apus_dp_cell_take(r, s, cell, d, APUS_DP_SHM_INLINE,
						 steps & ~APUS_DP_STEPS_RARE, batch);
	}
	copy = (struct apus_shm_desc){{d.word[0], d.word[1], d.word[2], d.word[3]}};
	same = *batch;
	goes_on = apus_dp_cell_take_any(s, cell, &copy, &same);
	batch->direct = same.direct;
	batch->news = same.news;
	return goes_on;
}

/* ---- a take --------------------------------------------------------------------------------- */

/* True if samples are as well off in the ring as in the history: the writer waits for the reader,
 * and no sample that waits can displace another or change its state. */
static inline bool apus_dp_shm_is_queue(const struct apus_dp_reader_state *s)
{
	return s->reader->is_queue && s->reliable && apus_dp_shm_in_pushes_back(s->shm);
}

/* True if the acknowledgement of a cell can wait for a later one. A writer that the reader holds back
 * polls the head, so each store to it would cost both sides a cache miss. The cells that wait
 * ensure that a take or a poll follows. */
static inline bool apus_dp_shm_may_defer(const struct apus_shm_ring_reader *ring)
{
	return ring->head - ring->given < APUS_DP_SHM_DEFERRED_MAX &&
	       apus_shm_ring_exceeds(ring, 4);
}

/* Ends the batch of the cells that have been taken, and acknowledges them unless that is deferred. */
static APUS_ALWAYS_INLINE void apus_dp_shm_end_burst(struct apus_dp_reader *r,
						     struct apus_dp_reader_state *s,
						     const struct apus_dp_batch *batch, bool defers)
{
	struct apus_dp_shm_in *end = s->shm;

	if (APUS_UNLIKELY(r->defers_acks) && s->reliable)
		apus_dp_deferred_give(s);
	else if (APUS_LIKELY(s->reliable && !defers))
		apus_dp_shm_in_acknowledge(end);
	/* Relaxed: a flag that control finds sooner or later. */
	if (APUS_UNLIKELY(end->ring.broken) &&
	    !atomic_exchange_explicit(&end->failed, true, memory_order_relaxed))
		apus_counter_add(&r->counters.shm_broken, 1);
	apus_dp_batch_end(r, batch);
}

/* Polls the rings in turn, and returns the first that has something, or NULL. *cell_out is its head,
 * and *has_more_out says whether a second cell is ready. */
static APUS_ALWAYS_INLINE struct apus_dp_reader_state *
apus_dp_shm_find_ready(const struct apus_dp_reader *r, const apus_shm_word **cell_out,
		       bool *has_more_out)
{
	uint32_t polls = 0;

	for (struct apus_dp_reader_state *s = r->ring;; s = s->ring_next) {
		const struct apus_shm_ring_reader *ring = &s->shm->ring;
		const apus_shm_word *cell = apus_shm_ring_cell(ring, 0),
				    *next = apus_shm_ring_cell(ring, 1);
		const uint64_t head = ring->head;

		/* The lines of a sample that is being written travel side by side. */
		__builtin_prefetch(cell + APUS_SHM_CELL_ALIGN);
		__builtin_prefetch(next);
		/* Relaxed, both: hints. apus_dp_cell_take_head() reads the stamp again, with acquire. */
		if (APUS_LIKELY(apus_shm_load(cell, relaxed) > head && !s->shm_stalled)) {
			*has_more_out = apus_shm_load(next, relaxed) > head + 1;
			*cell_out = cell;
			return s;
		}
		if (++polls == r->shm_count + APUS_DP_SHM_SPINS)
			return NULL;
	}
}

/** Receives for a take of anything from an empty history. Returns how many samples it has delivered
 *  directly; with 0 the caller takes from the history. */
static APUS_ALWAYS_INLINE uint32_t apus_dp_reader_fetch_into(struct apus_dp_reader *reader,
							     struct apus_sample *samples_out,
							     uint32_t max)
{
	/* The clock is read first, so that a sample which comes meanwhile does not wait for it. */
	struct apus_dp_batch batch = {.now = apus_quick_mono(&reader->worker->clock)};
	uint64_t claimed[APUS_SHM_HEAD_WORDS + APUS_SHM_INLINE_MAX / 8];
	const apus_shm_word *cell;
	bool has_more;
	struct apus_dp_reader_state *s = apus_dp_shm_find_ready(reader, &cell, &has_more);

	if (APUS_UNLIKELY(!s))
		return 0;
	reader->ring = s;
	if (APUS_UNLIKELY(has_more)) {
		if (max > 1 || !apus_dp_shm_is_queue(s))
			return apus_dp_shm_fetch(reader, samples_out, max, batch.now);
		apus_shm_ring_read_ahead(&s->shm->ring, UINT32_MAX);
	} else {
		s->shm->drained_at = batch.now;
	}
	if (APUS_UNLIKELY(!apus_dp_reader_delivers_directly(reader) ||
			  !apus_dp_loan_reserve(reader) ||
			  (!s->reliable && !apus_shm_ring_claim_head(&s->shm->ring, claimed))))
		return apus_dp_shm_fetch(reader, samples_out, max, batch.now);
	if (!s->reliable) {
		cell = (const void *)claimed;
		apus_dp_cell_count_lost(s);
	}
	/* A burst of one cell needs no loop. */
	apus_dp_batch_begin(reader, batch.now);
	batch.direct = samples_out;
	apus_dp_cell_take_head(reader, s, cell, &batch);
	apus_dp_shm_end_burst(reader, s, &batch, has_more && apus_dp_shm_may_defer(&s->shm->ring));
	reader->ring = s->ring_next;
	reader->worker->shm_busy = true;
	if (APUS_UNLIKELY(batch.direct))
		return apus_dp_shm_fetch(reader, samples_out, max, batch.now);
	return apus_dp_taker_end(reader, &(struct apus_dp_taker){samples_out, 1, 1});
}

#endif
