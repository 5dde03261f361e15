/* SPDX-License-Identifier: Apache-2.0 */
/* Taking a burst of records out of a shared-memory log. run.h takes small samples, and cell.h any record. */
#include "dataplane/reader/cell.h"
#include "dataplane/reader/run.h"

/* Records taken from one log before the next log is polled. */
#define BURST APUS_DP_RUN_MAX
/* A reader with a long backlog fetches the cell so many positions ahead. */
#define FAR_AHEAD (APUS_DP_SLIP_RECORDS - BURST)
/* A slipping reader checks the log this seldom, because a check may take a line from the writer. */
#define SLIP_CHECK_NS 1000

/* True if the reader has a record behind its next one. */
static APUS_NOINLINE bool has_second_record(struct apus_shm_log_reader log)
{
	apus_shm_log_advance(&log);
	return apus_shm_log_seek(&log);
}

/* Returns how far to prefetch in a backlog, and begins with the cells in between. */
static APUS_ALWAYS_INLINE uint32_t begin_reading_ahead(const struct apus_shm_log_reader *log)
{
	const uint32_t ahead =
		apus_shm_log_exceeds(log, APUS_DP_SLIP_RECORDS - 2) ? FAR_AHEAD : APUS_DP_SHM_AHEAD;

	for (uint32_t i = 1; i < ahead; i++)
		apus_dp_shm_read_ahead(log, i);
	return ahead;
}

/* Copies up to `max` of the reader's next records, while they are whole samples in their cells. The cursor
 * stays. Returns the position behind the run, or 0 if the run ends before a record of another kind. */
static APUS_NOINLINE uint64_t gather(struct apus_dp_reader_state *s, uint32_t max,
				     struct apus_dp_sample_run *run)
{
	struct apus_dp_reader *r = s->reader;
	const struct apus_dp_shm_in *end = s->shm;
	struct apus_shm_log_reader log = end->log;
	struct apus_dp_run_item *it = run->items, *stop = it + max;
	uint64_t positions[BURST + 1], *listed = NULL, flags = APUS_DP_SHM_PASSED;
	uint32_t ahead = 0;

	for (apus_seq last = end->last; it < stop;
	     log.next.position = listed ? *listed++ : log.next.position + 1) {
		const apus_shm_word *cell = apus_shm_log_cell(&log, 0);
		struct apus_shm_desc d;

		if (APUS_LIKELY(!listed && apus_shm_log_is_next(&log, cell))) {
			if (APUS_UNLIKELY(it == run->items + 2))
				ahead = begin_reading_ahead(&log);
			apus_dp_shm_read_ahead(&log, ahead);
		} else if (!listed) {
			if (!apus_shm_log_exceeds(&log, 1))
				break;
			/* Behind another reader's record, the reader touches only its own cells. */
			listed = positions;
			stop = it + apus_shm_log_list(&end->log, log.next.position, listed,
						      (uint32_t)(stop - it));
			continue;
		}
		if (!apus_dp_cell_read(end, cell, last, &d) ||
		    !(it->slot = apus_dp_slot_copy(r, (const void *)(cell + APUS_SHM_HEAD_WORDS),
						   d.word[1] >> 32))) {
			log.next.position = 0;
			break;
		}
		flags &= d.word[1];
		last = it->seq = (apus_seq)d.word[0];
		it->source_time.ns = (int64_t)d.word[2];
		(it++)->position = log.next.position;
	}
	run->count = (uint32_t)(it - run->items);
	if (APUS_UNLIKELY(!apus_shm_log_is_intact(&end->log)))
		apus_dp_run_drop(r, run, 0);
	run->has_passed = run->count && flags && s->filter_trusted &&
			  apus_dp_shm_is_judged(end->page, r->filter_signature, run->items[0].seq);
	return log.next.position;
}

/* Takes a run of up to `max` records, and returns how many it has consumed. */
static uint32_t take_run(struct apus_dp_reader_state *s, uint32_t max, struct apus_dp_taker *taker,
			 bool in_order, struct apus_dp_batch *batch, bool *is_over_out)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_shm_in *end = s->shm;
	struct apus_dp_sample_run run;
	const uint64_t behind = gather(s, max, &run);
	const bool is_whole = behind != 0;
	const uint32_t gathered = run.count;
	uint32_t count;

	if (gathered == 0)
		return 0;
	run.is_in_order = in_order;
	batch->direct = NULL;
	count = apus_dp_reader_receive_run(
		s, &run, in_order || (is_whole && taker->max) ? taker : NULL, batch);
	if (count) {
		end->last = run.items[count - 1].seq;
		end->log.next.position =
			is_whole && count == gathered ? behind : run.items[count - 1].position + 1;
		end->log.next.ordinal += count;
	}
	if (count < gathered)
		s->shm_stalled = r->any_refused = true;
	apus_counter_add(&r->counters.received, count + s->shm_stalled);
	*is_over_out = s->shm_stalled || (is_whole && gathered < max);
	return count;
}

/* Takes one record of any kind. Returns false if there is none, or if the reader cannot go on. */
static bool take_one(struct apus_dp_reader_state *s, struct apus_dp_taker *taker, bool in_order,
		     struct apus_dp_batch *batch)
{
	struct apus_dp_reader *r = s->reader;
	const struct apus_shm_log_reader *log = &s->shm->log;
	const bool is_last = !in_order && taker->max && r->inbox.history.first == APUS_DP_NONE &&
			     (!apus_shm_log_exceeds(log, 1) || !has_second_record(*log));
	struct apus_sample *direct = apus_dp_taker_next(r, taker, in_order, is_last);

	apus_dp_cell_prefetch(s->shm, apus_shm_log_cell(log, 0));
	batch->direct = direct;
	if (!apus_dp_cell_take(r, s, apus_shm_log_cell(log, 0), batch))
		return false;
	taker->count += direct != batch->direct;
	return true;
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
	/* A history that has refused a sample would probably refuse most of a run. */
	bool has_runs =
		s->refused <= s->shm->last && !(apus_dp_reader_steps(r, s, 0) & APUS_DP_STEPS_RARE);
	const bool shares = apus_dp_reader_shares(r, now);
	const uint32_t burst =
		shares ? (uint32_t)apus_seq_min(apus_dp_reader_ration(s, now), BURST) : BURST;
	bool is_over = false;
	uint32_t taken = 0;

	apus_dp_batch_begin(r, now);
	while (!is_over && taken < burst + taker->count &&
	       (!taker->count || apus_dp_taker_next(r, taker, in_order, false)) &&
	       apus_dp_shm_has_record(s->shm)) {
		uint32_t max = burst + taker->count - taken, count = 0;

		if (in_order && max > taker->max - taker->count)
			max = taker->max - taker->count;
		if (has_runs && s->shm->fast_bytes && apus_shm_log_exceeds(log, 1)) {
			count = take_run(s, max, taker, in_order, &batch, &is_over);
			has_runs = count != 0;
		}
		if (count == 0 && !is_over) {
			count = take_one(s, taker, in_order, &batch);
			is_over = count == 0;
		}
		taken += count;
	}
	if (shares && apus_dp_shm_has_record(s->shm) && apus_dp_reader_ration(s, now) == 0)
		s->shm_stalled = true;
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

/* Lets a writer at full speed get a burst ahead, if that pays (core/slip.h). Returns the time. */
static struct apus_mono slip(struct apus_dp_worker *worker, struct apus_dp_shm_in *end,
			     struct apus_mono now)
{
	const int64_t until_ns =
		now.ns + apus_dp_slip_wait_ns(&end->slip, end->log.next.position, now);

	while (end->slip.period_ns && !apus_shm_log_exceeds(&end->log, APUS_DP_SLIP_RECORDS)) {
		const int64_t check_ns = now.ns + SLIP_CHECK_NS;

		if (now.ns >= until_ns || apus_lock_waiters(&worker->turn.lock))
			apus_dp_slip_fail(&end->slip);
		else
			while ((now = apus_quick_mono(&worker->clock)).ns < check_ns)
				apus_cpu_relax();
	}
	return now;
}

uint32_t apus_dp_shm_fetch(struct apus_dp_reader *r, struct apus_sample *samples_out, uint32_t max,
			   struct apus_mono now)
{
	struct apus_dp_taker taker = apus_dp_taker_begin(r, samples_out, max);

	for (uint32_t left = r->shm_count; left > 0 && taker.count == 0; left--) {
		struct apus_dp_reader_state *s = r->ring;

		r->ring = s->ring_next;
		if (!apus_shm_log_exceeds(&s->shm->log, 0) || s->shm_stalled)
			continue;
		if (max >= BURST)
			now = slip(r->worker, s->shm, now);
		drain(s, &taker, now);
	}
	return apus_dp_taker_end(r, &taker);
}

void apus_dp_reader_fetch(struct apus_dp_reader *reader)
{
	if (reader->ring)
		apus_dp_shm_fetch(reader, NULL, 0, apus_quick_mono(&reader->worker->clock));
}
