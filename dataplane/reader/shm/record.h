/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reading the records of a shared-memory log (core/shm_match.h). One function decodes a record. A *listing* has
 * consecutive records that are whole samples, for a take (take/direct.h) or for the history (drain.c). Any other
 * record goes to the history by itself, from a copy of its cell.
 *
 * A record is untrusted input. A writer that writes nonsense loses the samples of its own match and nothing else.
 */
#ifndef APUS_DATAPLANE_READER_RECORD_H
#define APUS_DATAPLANE_READER_RECORD_H

#include "dataplane/reader/durable/durable.h"
#include "dataplane/reader/run.h"

/** The reader fetches the cell so many positions ahead, if the writer has finished with it. */
#define APUS_DP_CELLS_AHEAD (APUS_DP_SLIP_RECORDS - APUS_WIRE_RUN_MAX)

/** The payloads lie in the writer's memory, and only apus_dp_listing_is_valid() vouches for what was read there. */
struct apus_dp_listing {
	uint32_t count;
	uint32_t all_flags, any_flags; /* that all records have, and that some have */
	uint64_t
		behind; /* the position of the first record of the reader that is not listed, or before it */
	uint64_t positions[APUS_WIRE_RUN_MAX + 1];
	uint32_t flags[APUS_WIRE_RUN_MAX];
	struct apus_wire_sample samples[APUS_WIRE_RUN_MAX];
};

/** drain.c: receives records before the position `until` into the history: `max` at most, and no further run once the
 *  history has `enough` samples. Returns how many. */
int apus_dp_shm_drain_to(struct apus_dp_shm_in *end, uint64_t until, uint32_t max, uint32_t enough,
			 struct apus_mono now);
/** drain.c: counts the samples that the reader has missed since the last call. */
void apus_dp_shm_count_lost(struct apus_dp_reader_state *s);

/** drain.c: counts what lies between an earlier match and this one, once the writer has said where it begins. */
void apus_dp_shm_count_outage(struct apus_dp_reader_state *s);

/** Skips the records of other readers. Returns false if the reader has none. */
static inline bool apus_dp_shm_has_record(struct apus_dp_shm_in *end)
{
	return apus_shm_log_is_next(&end->log, apus_shm_log_cell(&end->log, 0)) ||
	       apus_shm_log_seek(&end->log);
}

static APUS_ALWAYS_INLINE void apus_dp_cell_prefetch(const struct apus_shm_log_reader *log,
						     uint32_t ahead)
{
	apus_prefetch(apus_shm_log_cell(log, ahead), (size_t)2 * APUS_LINE_BYTES);
}

/** For a log that is not empty: returns the position behind its present records, and begins to fetch them side by
 *  side. A reader that followed a writer through its burst would keep the first sample waiting for the last. */
static APUS_ALWAYS_INLINE uint64_t apus_dp_log_survey(const struct apus_dp_shm_in *end)
{
	const struct apus_shm_log_reader *log = &end->log;
	const uint64_t position = log->next.position;
	uint64_t tail;

	if (!apus_shm_log_exceeds(log, 1))
		return position + 1;
	/* Relaxed: the tail is only a limit. Each record has its stamp. */
	tail = apus_shm_load(&log->memory->tail, relaxed);
	if (apus_shm_log_is_next(
		    &(struct apus_shm_log_reader){.next = {position + 1}, .bit = log->bit},
		    apus_shm_log_cell(log, 1)))
		for (uint32_t k = 1; k < APUS_DP_CELLS_AHEAD && position + k < tail; k++)
			apus_dp_cell_prefetch(log, k);
	return tail > position + 2 ? tail : position + 2;
}

/** Decodes a record, reading each word once, and returns its flags and ticket. The payload is NULL if its size or place
 *  is impossible. Only a copy of a cell is sure enough to map more of the writer's pool by. */
static APUS_ALWAYS_INLINE uint32_t apus_dp_record_decode(struct apus_dp_shm_in *end,
							 const apus_shm_word *cell, bool is_copy,
							 struct apus_wire_sample *out)
{
	/* Relaxed, all: the stamp orders these words, and the floor validates them. */
	const uint64_t word = apus_shm_load(&cell[APUS_SHM_DESC + 1], relaxed);
	const apus_shm_word *body = cell + APUS_SHM_HEAD_WORDS;
	const uint32_t flags = (uint32_t)word, bytes = (uint32_t)(word >> 32);

	out->seq = (apus_seq)apus_shm_load(&cell[APUS_SHM_DESC], relaxed); /* relaxed: as above */
	out->timestamp.ns = (int64_t)apus_shm_load(&cell[APUS_SHM_DESC + 2], relaxed);
	out->payload_bytes = bytes;
	out->payload = (const uint8_t *)body;
	if (APUS_UNLIKELY(flags & APUS_DP_SHM_IN_SLOT)) /* relaxed, both: as above */
		out->payload =
			flags >> APUS_DP_SHM_TICKET_SHIFT < end->ticket_max
				? apus_dp_shm_in_payload(
					  end, apus_shm_load(&body[0], relaxed),
					  is_copy ? apus_shm_load(&body[1], relaxed) : 0, bytes)
				: NULL;
	else if (APUS_UNLIKELY(bytes > 2 * APUS_LINE_BYTES - APUS_SHM_HEAD_WORDS * 8))
		out->payload = apus_dp_shm_in_long_body(end, body, bytes);
	else if (APUS_UNLIKELY(bytes > apus_shm_inline_bytes(end->log.shape)))
		out->payload = NULL;
	return flags;
}

/** Lists up to `max` of the reader's next records before the position `until`. The listing ends at a record that is no
 *  whole sample of up to `largest_bytes`. `marked` is APUS_DP_SHM_MARKED or 0, and must be the same in each record. */
static APUS_ALWAYS_INLINE void apus_dp_log_list(struct apus_dp_shm_in *end, uint64_t until,
						uint32_t max, uint32_t marked,
						uint32_t largest_bytes,
						struct apus_dp_listing *restrict l)
{
	const uint32_t kinds = ((1u << APUS_DP_SHM_TICKET_SHIFT) - 1) &
			       ~(uint32_t)(APUS_DP_SHM_PASSED | (marked ? 0 : APUS_DP_SHM_IN_SLOT));
	const uint32_t kind = marked ? marked | APUS_DP_SHM_IN_SLOT : 0;
	const uint32_t bytes_max =
		largest_bytes < end->listed_bytes_max ? largest_bytes : end->listed_bytes_max;
	struct apus_shm_log_reader log = end->log;
	uint32_t count = 0, known = 0, all_flags = UINT32_MAX, any_flags = 0;

	for (apus_seq last = end->last; count < max && log.next.position < until;) {
		const apus_shm_word *cell = apus_shm_log_cell(&log, 0);
		struct apus_wire_sample *sample = &l->samples[count];
		uint32_t flags;

		/* Behind another reader's record, the reader finds its own cells without touching the others. */
		if (APUS_UNLIKELY(!apus_shm_log_is_next(&log, cell))) {
			if (known || (max == 1 && until == end->log.next.position + 1))
				break;
			known = 1 + count +
				apus_shm_log_list(&end->log, log.next.position,
						  l->positions + count, max - count);
			log.next.position = l->positions[count];
			continue;
		}
		if (!known && log.next.position + APUS_DP_CELLS_AHEAD < until)
			apus_dp_cell_prefetch(&log, APUS_DP_CELLS_AHEAD);
		flags = apus_dp_record_decode(end, cell, false, sample);
		if (APUS_UNLIKELY((flags & kinds) != kind || !sample->payload ||
				  sample->seq <= last ||
				  sample->payload_bytes < APUS_WIRE_ENCAP_BYTES ||
				  sample->payload_bytes > bytes_max))
			break;
		last = sample->seq;
		all_flags &= flags;
		any_flags |= l->flags[count] = flags;
		l->positions[count++] = log.next.position++;
		if (APUS_UNLIKELY(count < known))
			log.next.position = l->positions[count];
	}
	l->count = count;
	l->all_flags = all_flags;
	l->any_flags = any_flags;
	l->behind = log.next.position;
}

/** True if all that the reader has read of the records and their payloads so far is what the writer wrote. */
static APUS_ALWAYS_INLINE bool apus_dp_listing_is_valid(const struct apus_dp_reader_state *s,
							const struct apus_dp_listing *l)
{
	if (APUS_UNLIKELY(l->any_flags & APUS_DP_SHM_IN_SLOT) && !s->reliable) {
		/* Seq_cst, pairs with apus_shm_tickets_revoke(), which precedes the next use of a slot. */
		apus_shm_fence(seq_cst);
		if (apus_shm_is_revoked(&s->shm->log))
			return false;
	}
	return apus_shm_log_is_intact(&s->shm->log);
}

/** What the `flags` of the records from `seq` on say about the reader's present filter. */
static APUS_ALWAYS_INLINE enum apus_dp_filter_word
apus_dp_record_filter_word(const struct apus_dp_reader_state *s, uint32_t flags, apus_seq seq)
{
	return flags & APUS_DP_SHM_PASSED && s->filter_trusted &&
			       apus_dp_shm_is_evaluated(s->shm->page, s->reader->filter_signature,
							seq)
		       ? APUS_DP_FILTER_PASSED
		       : APUS_DP_FILTER_UNKNOWN;
}

/** Moves the reader behind the first `count` listed records, at least one. */
static APUS_ALWAYS_INLINE void apus_dp_listing_pass(struct apus_dp_reader_state *s,
						    const struct apus_dp_listing *l, uint32_t count)
{
	s->shm->last = l->samples[count - 1].seq;
	s->shm->log.next.position = count == l->count ? l->behind : l->positions[count];
	s->shm->log.next.ordinal += count;
	apus_counter_add(&s->reader->counters.received, count);
}

/** Acknowledges what the reader has passed, and reports a broken log. */
static APUS_ALWAYS_INLINE void apus_dp_shm_acknowledge(struct apus_dp_reader_state *s)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_shm_in *end = s->shm;

	if (APUS_UNLIKELY(r->defers_acks))
		apus_dp_deferred_give(s);
	else
		apus_dp_shm_in_acknowledge(end, apus_shm_cursor_word(end->log.next));
	if (APUS_UNLIKELY(end->log.next.ordinal >= end->polls_from))
		apus_dp_shm_in_keep_polling(r->worker, end);
	if (APUS_LIKELY(!end->log.broken))
		return;
	end->listed_bytes_max = 0;
	/* Relaxed: a flag that the control thread finds sooner or later. */
	if (!atomic_exchange_explicit(&end->failed, true, memory_order_relaxed))
		apus_counter_add(&r->counters.shm_broken, 1);
}

/** Ends the reception of some records. */
static APUS_ALWAYS_INLINE void apus_dp_shm_conclude(struct apus_dp_reader_state *s,
						    const struct apus_dp_reception *reception)
{
	struct apus_dp_worker *worker = s->reader->worker;

	s->shm->received_at = reception->now;
	worker->shm_latest = s->shm;
	worker->shm_busy = true;
	apus_dp_shm_acknowledge(s);
	apus_dp_reception_end(s->reader, reception);
}

#endif
