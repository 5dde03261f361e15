/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A take from an empty history polls the reader's shared-memory logs. If it finds a lone routine sample, it
 * loans or decodes that sample directly (reader/bypass.h).
 */
#ifndef APUS_DATAPLANE_READER_EXPRESS_H
#define APUS_DATAPLANE_READER_EXPRESS_H

#include "dataplane/reader/bypass.h"
#include "dataplane/reader/lookup.h"
#include "dataplane/reader/shm/cell.h"

/* A take that finds nothing polls this many logs more: that is quicker than the next call. */
#define APUS_DP_SHM_SPINS 48

/* Polls the logs in turn, and returns the first that has grown, or NULL. *cell_out is the reader's next
 * cell, and *has_more_out says whether a second one is ready. */
static APUS_ALWAYS_INLINE struct apus_dp_reader_state *
apus_dp_shm_find_ready(const struct apus_dp_reader *r, const apus_shm_word **cell_out,
		       bool *has_more_out)
{
	uint32_t polls = 0;

	for (struct apus_dp_reader_state *s = r->ring;; s = s->shm->ring_next) {
		const struct apus_shm_log_reader *log = &s->shm->log;
		const apus_shm_word *cell = apus_shm_log_cell(log, 0),
				    *next = apus_shm_log_cell(log, 1);
		const uint64_t position = log->next.position;

		/* The lines of a sample that is being written travel side by side. */
		__builtin_prefetch(cell + APUS_SHM_CELL_ALIGN);
		if (log->shape.cell_words > 2 * APUS_SHM_CELL_ALIGN)
			__builtin_prefetch(cell + (size_t)2 * APUS_SHM_CELL_ALIGN);
		__builtin_prefetch(next);
		/* Relaxed, both: hints. The stamp is read again, with acquire. */
		if (APUS_LIKELY(apus_shm_load(cell, relaxed) > position && !s->shm->is_stalled)) {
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

/** The place for the info of a lone sample. A take of values may have none. */
static APUS_ALWAYS_INLINE struct apus_sample_info *
apus_dp_express_info(const struct apus_dp_reader *r, struct apus_sample *out)
{
	return r->values ? r->values->infos : &out->info;
}

/* Gives a sample to a take of values, and frees its slot. Returns false if it cannot be decoded. */
static APUS_ALWAYS_INLINE bool apus_dp_express_decode(struct apus_dp_reader *r,
						      struct apus_dp_slot *slot)
{
	if (!apus_dp_values_decode(r->values, slot->payload, slot->bytes, r->values->next))
		return false;
	r->values->count = 1;
	apus_dp_slot_release(r, slot);
	return true;
}

/** Hands over the sample of a record if it is routine: to the reader's take of values, or else as a loan in
 *  `out`. Otherwise returns false, and sets at most *filter_word. */
static APUS_ALWAYS_INLINE bool apus_dp_express_lend(struct apus_dp_reader *r,
						    struct apus_dp_reader_state *s,
						    struct apus_shm_desc d,
						    struct apus_dp_slot *slot, uint8_t *filter_word,
						    struct apus_mono now, struct apus_sample *out)
{
	struct apus_dp_peer *peer = &r->inbox.peers.peers[s->slot];
	struct apus_dp_history *h = &r->inbox.history;
	const uint32_t steps = peer->steps;
	const struct apus_wall source_time = {(int64_t)d.word[2]};
	struct apus_dp_instance *i = h->instances.keys.count ? h->instances.items : NULL;

	if (APUS_UNLIKELY(steps & ~APUS_DP_BYPASS_STEPS || h->first != APUS_DP_NONE))
		return false;
	if (steps & APUS_DP_STEP_FILTER &&
	    (*filter_word = apus_dp_inbox_filter(&r->inbox, *filter_word, slot->payload,
						 slot->bytes)) != APUS_DP_FILTER_PASSED)
		return false;
	if (APUS_UNLIKELY(steps & APUS_DP_STEP_LIFESPAN) &&
	    !apus_mono_before(now, apus_dp_reader_expiry(s, source_time, now)))
		return false;
	if (steps & APUS_DP_STEP_KEY)
		i = apus_dp_lookup_one(r, slot->payload, slot->bytes);
	if (!apus_dp_may_bypass(&h->instances, i, (uint32_t)peer->bit, s->slot, steps))
		return false;
	if (r->values && !apus_dp_express_decode(r, slot))
		return false;
	if (apus_dp_express_info(r, out))
		apus_dp_bypass_describe(s, i, (apus_seq)d.word[0], source_time, now,
					apus_dp_express_info(r, out));
	if (!r->values) {
		apus_dp_history_pin(h, i);
		apus_dp_loan_open(r, slot, apus_dp_instance_idx(i), out);
	}
	if (steps & APUS_DP_STEP_DEADLINE)
		apus_dp_deadlines_activity(&h->instances.deadlines, apus_dp_instance_idx(i), now);
	apus_dp_bypass_book(r, peer, 1, now);
	apus_counter_add(&r->counters.express, 1);
	if (APUS_UNLIKELY(r->event_raised))
		apus_dp_reader_lower_event(r);
	return true;
}

/* Copies the payload of the next record, if that is a whole sample in its cell. Otherwise returns NULL. */
static APUS_ALWAYS_INLINE struct apus_dp_slot *
apus_dp_express_copy(struct apus_dp_reader *r, const struct apus_dp_shm_in *end,
		     const apus_shm_word *cell, struct apus_shm_desc *d)
{
	struct apus_dp_slot *slot;

	if (APUS_UNLIKELY(!apus_shm_log_is_next(&end->log, cell) ||
			  !apus_dp_cell_read(end, cell, end->last, d)))
		return NULL;
	slot = apus_dp_slot_try_copy(r, (const void *)(cell + APUS_SHM_HEAD_WORDS),
				     d->word[1] >> 32);
	if (APUS_UNLIKELY(!slot) || APUS_LIKELY(apus_shm_log_is_intact(&end->log)))
		return slot;
	apus_dp_slot_release(r, slot);
	return NULL;
}

/* Takes a lone record. Returns true if the caller has its sample. */
static APUS_ALWAYS_INLINE bool apus_dp_express_take(struct apus_dp_reader *r,
						    struct apus_dp_reader_state *s,
						    const apus_shm_word *cell, struct apus_mono now,
						    struct apus_sample *out)
{
	struct apus_dp_slot *slot;
	struct apus_shm_desc d;
	uint32_t news = 1;
	bool is_lent;

	apus_dp_batch_begin(r, now);
	if (APUS_LIKELY(slot = apus_dp_express_copy(r, s->shm, cell, &d))) {
		const apus_seq seq = (apus_seq)d.word[0];
		uint8_t word = apus_dp_cell_filter_word(s, d.word[1], seq);

		is_lent = apus_dp_express_lend(r, s, d, slot, &word, now, out);
		if (APUS_LIKELY(is_lent))
			apus_dp_cell_conclude(r, s, seq, false);
		else
			news = apus_dp_cell_store(s, seq, (struct apus_wall){(int64_t)d.word[2]},
						  slot, word, now);
	} else {
		const uint64_t before = apus_counter_get(&r->counters.express);
		struct apus_dp_batch batch = {.now = now};

		if (apus_dp_shm_has_record(s->shm))
			apus_dp_cell_take(s, &batch, out);
		is_lent = apus_counter_get(&r->counters.express) != before;
		news = batch.news;
	}
	apus_dp_shm_acknowledge(r, s);
	apus_dp_batch_end(r, &(struct apus_dp_batch){.now = now, .news = news});
	r->worker->shm_busy = true;
	return is_lent;
}

/** Receives for a take of anything from an empty history. Returns true if the caller has one sample.
 *  Otherwise the caller takes from the history as of *now_out. */
static APUS_ALWAYS_INLINE bool apus_dp_reader_poll_logs(struct apus_dp_reader *r, uint32_t max,
							struct apus_sample *sample_out,
							struct apus_mono *now_out)
{
	/* The clock is read first, so that a sample which comes meanwhile does not wait for it. */
	const struct apus_mono now = *now_out = apus_dp_shm_begin_take(r);
	const apus_shm_word *cell;
	bool has_more;
	struct apus_dp_reader_state *s = apus_dp_shm_find_ready(r, &cell, &has_more);

	if (APUS_UNLIKELY(!s))
		return false;
	apus_dp_cell_prefetch(s->shm, cell);
	r->ring = s;
	if (APUS_LIKELY(!has_more))
		s->shm->drained_at = now;
	/* A group orders samples across readers, and a refused sample may be due before any other. */
	if (APUS_LIKELY(!has_more && !r->config.subscriber && !r->any_refused &&
			(r->values || r->loan_free != APUS_DP_NONE))) {
		r->ring = s->shm->ring_next;
		if (APUS_LIKELY(apus_dp_express_take(r, s, cell, now, sample_out)))
			return true;
	}
	*now_out = apus_dp_shm_fetch(r, max, now);
	return false;
}

#endif
