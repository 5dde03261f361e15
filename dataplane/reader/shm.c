/* SPDX-License-Identifier: Apache-2.0 */
/* Taking a burst of records out of a shared-memory log. cell.h takes each record. */
#include "dataplane/reader/cell.h"

/* Records taken from one log before the next log is polled. */
#define BURST 64
/* How many cells ahead the reader fetches an instance. */
#define AHEAD 2

/* Fetches the bucket for a later cell, and the instance whose bucket has come meanwhile. The writer
 * can change that cell at any time, so its key is only a hint. */
static void fetch_ahead(const struct apus_dp_reader_state *s, uint32_t *hash)
{
	const struct apus_dp_keytable *keys = &s->reader->inbox.history.instances.keys;
	const struct apus_shm_log_reader *log = &s->shm->log;
	const apus_shm_word *cell = apus_shm_log_cell(log, 2 * AHEAD);
	struct apus_key_words words;
	uint64_t bytes;
	int length;

	apus_dp_keytable_prefetch_line(keys, *hash);
	/* Relaxed, both: the stamp orders them. */
	if (apus_shm_log_stamp(cell) != log->next.position + (2 * AHEAD + 1) ||
	    !(apus_shm_load(&cell[APUS_SHM_MASK], relaxed) & log->bit))
		return;
	bytes = apus_shm_load(&cell[APUS_SHM_DESC + 1], relaxed) >> 32; /* relaxed: likewise */
	if (bytes > apus_shm_inline_bytes(log->shape))
		return;
	length = apus_wire_key_path_short(
		&s->reader->key_path, (const void *)(cell + APUS_SHM_HEAD_WORDS), bytes, &words);
	if (length < 0 || length > APUS_SHORT_KEY_BYTES)
		return;
	*hash = apus_key_hash(NULL, (size_t)length, words, keys->seed);
	apus_dp_keytable_prefetch(keys, *hash);
}

/* True if the reader has no record behind its next one. */
static bool is_at_last(struct apus_dp_shm_in *end)
{
	struct apus_shm_log_reader further;

	if (!apus_shm_log_exceeds(&end->log, 1) || !apus_dp_shm_has_record(end))
		return true;
	further = end->log;
	apus_shm_log_advance(&further);
	return !apus_shm_log_seek(&further);
}

/* Admits a burst, and returns how many records it has consumed. It ends early when the taker has got
 * a sample directly and can take no more that way. */
static int drain(struct apus_dp_reader_state *s, struct apus_dp_taker *taker, struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	const struct apus_shm_log_reader *log = &s->shm->log;
	struct apus_dp_batch batch = {.now = now};
	/* A take of a whole burst leaves no more in a log that overwrites than the history would. */
	const bool in_order =
		taker->max >= BURST ? r->is_queue : taker->max && apus_dp_shm_is_queue(s);
	const bool is_large = r->inbox.history.instances.keys.count > APUS_DP_MANY_KEYS;
	uint32_t taken = 0, hashes[AHEAD] = {0};

	apus_dp_batch_begin(r, now);
	do {
		const bool is_last = !in_order && taker->max && !taker->count &&
				     r->inbox.history.first == APUS_DP_NONE && is_at_last(s->shm);
		struct apus_sample *direct = apus_dp_taker_next(r, taker, in_order, is_last);

		if (!direct && taker->count)
			break;
		if (is_large && taken > 1)
			fetch_ahead(s, &hashes[taken % AHEAD]);
		batch.direct = direct;
		if (!apus_dp_cell_take(r, s, apus_shm_log_cell(log, 0), &batch))
			break;
		taker->count += direct != batch.direct;
		if (APUS_LIKELY(++taken > 2))
			apus_dp_shm_read_ahead(log, APUS_DP_SHM_AHEAD);
		else
			for (uint32_t i = 0; taken == 2 && i <= APUS_DP_SHM_AHEAD; i++)
				apus_dp_shm_read_ahead(log, i);
	} while (taken < BURST + taker->count);
	r->worker->shm_busy |= taken != 0;
	apus_dp_shm_acknowledge(r, s);
	apus_dp_batch_end(r, &batch);
	return (int)taken;
}

int apus_dp_shm_drain(struct apus_dp_reader_state *s, struct apus_mono now)
{
	apus_invariant(!s->shm_stalled);
	s->shm->drained_at = now;
	return drain(s, &(struct apus_dp_taker){0}, now);
}

void apus_dp_shm_retry(struct apus_dp_reader_state *s, struct apus_mono now)
{
	s->shm_stalled = false;
	apus_dp_shm_drain(s, now);
	if (!s->shm_stalled)
		apus_dp_shm_in_resume(s->reader->worker, s->shm);
}

uint32_t apus_dp_shm_fetch(struct apus_dp_reader *r, struct apus_sample *samples_out, uint32_t max,
			   struct apus_mono now)
{
	struct apus_dp_taker taker = apus_dp_taker_begin(r, samples_out, max);

	for (uint32_t left = r->shm_count; left > 0 && taker.count == 0; left--) {
		struct apus_dp_reader_state *s = r->ring;

		r->ring = s->ring_next;
		if (apus_shm_log_exceeds(&s->shm->log, 0) && !s->shm_stalled)
			drain(s, &taker, now);
	}
	return apus_dp_taker_end(r, &taker);
}

void apus_dp_reader_fetch(struct apus_dp_reader *reader)
{
	if (reader->ring)
		apus_dp_shm_fetch(reader, NULL, 0, apus_quick_mono(&reader->worker->clock));
}
