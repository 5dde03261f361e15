/* SPDX-License-Identifier: Apache-2.0 */
/* What a take does to an event queue; see queue.h. */
#include "dataplane/reader/queue/put.h"
#include "dataplane/reader/shm/record.h"
#include "dataplane/reader/take/take.h"

#include <sys/param.h>

/* The lines of so many logs are fetched side by side. */
#define LOGS_AT_ONCE 64

/* ---- logs ----------------------------------------------------------------------------------- */

static bool is_log_of(const struct apus_dp_shm_in *end, const struct apus_event_queue *q)
{
	const struct apus_dp_member *m = end->state->reader->member;

	return m && m->source.queue == q;
}

/* Makes events of a log's next records, as far as they are samples in their cells that need only decoding. With many
 * topics most logs have a single record, for which a listing and a run would cost more than the sample.
 * Returns false if another kind of record has stopped it. */
static APUS_ALWAYS_INLINE bool put_records(struct apus_dp_shm_in *end, uint64_t until,
					   struct apus_mono now)
{
	constexpr uint32_t kinds = ((1u << APUS_DP_SHM_TICKET_SHIFT) - 1) & ~APUS_DP_SHM_PASSED;
	struct apus_dp_reader_state *s = end->state;
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_member *m = r->member;
	struct apus_shm_log_reader *log = &end->log;
	const uint32_t steps = apus_dp_put_steps(s);
	alignas(APUS_LINE_BYTES) uint8_t buffer[16 + 8 * APUS_SHM_CELL_WORDS_MAX];
	uint8_t *const copy = buffer + 16 - APUS_WIRE_ENCAP_BYTES;
	struct apus_dp_reception reception = {.now = now};
	uint32_t count = 0;

	if (steps & ~APUS_DP_STEP_FILTER || s->refused > end->last || apus_dp_reader_shares(r, now))
		return false;
	apus_dp_reception_begin(r, now);
	for (const uint32_t room = MIN(apus_dp_put_room(s, m), (uint32_t)APUS_WIRE_RUN_MAX);
	     count < room && log->next.position < until; count++) {
		const apus_shm_word *cell = apus_shm_log_cell(log, 0);
		struct apus_wire_sample sample;
		uint32_t flags;

		if (APUS_UNLIKELY(!apus_shm_log_is_next(log, cell)))
			break;
		if (log->next.position + APUS_DP_CELLS_AHEAD < until)
			apus_dp_cell_prefetch(log, APUS_DP_CELLS_AHEAD);
		flags = apus_dp_record_decode(end, cell, false, &sample);
		if (APUS_UNLIKELY(flags & kinds || !sample.payload || sample.seq <= end->last ||
				  sample.payload_bytes < APUS_WIRE_ENCAP_BYTES ||
				  sample.payload_bytes > end->listed_bytes_max ||
				  sample.payload_bytes > 8 * APUS_SHM_CELL_WORDS_MAX) ||
		    (steps &&
		     apus_dp_record_filter_word(s, flags, sample.seq) != APUS_DP_FILTER_PASSED))
			break;
		apus_wire_join(copy, apus_wire_parts_of(sample.payload, sample.payload_bytes));
		sample.payload = copy;
		if (APUS_UNLIKELY(!apus_shm_log_is_intact(log) || !apus_dp_put(s, m, &sample, now)))
			break;
		end->last = sample.seq;
		log->next.position++;
		log->next.ordinal++;
	}
	if (count == 0)
		return false;
	m->source.queue->record_count += count;
	m->source.queue->is_behind |= count == APUS_WIRE_RUN_MAX;
	apus_counter_add(&r->counters.received, count);
	apus_dp_put_end(s, m, count, &reception);
	apus_dp_shm_conclude(s, &reception);
	return log->next.position == until || count == APUS_WIRE_RUN_MAX;
}

/* True if a further run might overflow into the backlog, which is much slower than leaving it in its log. */
static APUS_ALWAYS_INLINE bool is_nearly_full(const struct apus_event_queue *q)
{
	return (apus_dp_events_room(q) < 2 * APUS_WIRE_RUN_MAX ||
		apus_dp_events_free_bytes(q) < APUS_DP_HALF_BYTES / 2) &&
	       !q->backlog;
}

/* Rotates the worker's list, so that the next take begins with the log that this one has not reached. */
static APUS_NOINLINE void resume_at(struct apus_dp_worker *worker, struct apus_dp_shm_in *first)
{
	struct apus_dp_shm_in **cut = &worker->shm_polled, **tail = &first->next_polled;

	while (*cut != first)
		cut = &(*cut)->next_polled;
	*cut = nullptr;
	while (*tail)
		tail = &(*tail)->next_polled;
	*tail = worker->shm_polled;
	worker->shm_polled = first;
}

/* Receives a run from each of these logs that is the queue's, until the half is nearly full. Returns the time. */
static APUS_NOINLINE struct apus_mono read_logs(struct apus_event_queue *q,
						struct apus_dp_shm_in **ready, uint32_t count)
{
	struct apus_dp_worker *worker = q->worker;
	uint64_t until[LOGS_AT_ONCE];
	struct apus_mono now;

	for (uint32_t i = 0; i < count; i++)
		until[i] = apus_dp_log_survey(ready[i]);
	now = apus_quick_mono(&worker->clock); /* no record before those positions is younger */
	for (uint32_t i = 0; i < count; i++) {
		struct apus_dp_shm_in *end = ready[i];

		if (end->is_stalled || !is_log_of(end, q))
			continue;
		if (APUS_UNLIKELY(is_nearly_full(q))) {
			resume_at(worker, end);
			break;
		}
		/* The worker's thread is not to be woken for a log that a quick loop of takes reads anyway. */
		if (worker->spawned && !q->watched.mask &&
		    now.ns - q->tried_at.ns < APUS_DP_LOOP_NS)
			end->is_left = true;
		if (APUS_UNLIKELY(!put_records(end, until[i], now)))
			apus_dp_shm_drain_to(end, until[i], APUS_WIRE_RUN_MAX, UINT32_MAX, now);
	}
	return now;
}

/* Only the worker's busy logs are read. The others have ready bits. */
static APUS_ALWAYS_INLINE struct apus_mono poll_logs(struct apus_event_queue *q)
{
	struct apus_dp_worker *worker = q->worker;
	struct apus_mono now = {};

	if (APUS_UNLIKELY(apus_dp_shm_has_bits(worker)))
		apus_dp_shm_list_ready(worker, now = apus_quick_mono(&worker->clock));
	for (struct apus_dp_shm_in *const first = worker->shm_polled, *end = first; end;) {
		struct apus_dp_shm_in *ready[LOGS_AT_ONCE];
		uint32_t count = 0;

		for (; end && count < LOGS_AT_ONCE; end = end->next_polled) {
			__builtin_prefetch(apus_shm_log_cell(&end->log, 0) + APUS_SHM_CELL_ALIGN);
			ready[count] = end;
			count += apus_shm_log_exceeds(&end->log, 0);
		}
		if (count == 0)
			continue;
		now = read_logs(q, ready, count);
		if (APUS_UNLIKELY(end && is_nearly_full(q))) {
			if (worker->shm_polled == first)
				resume_at(worker, end);
			break;
		}
	}
	return now;
}

/* The queue slips as a whole, because each of many logs is slow even when their writer is at full speed. */
APUS_NOINLINE void apus_dp_events_slip(struct apus_event_queue *q)
{
	struct apus_dp_worker *worker = q->worker;
	struct apus_mono now = apus_quick_mono(&worker->clock);
	const int64_t wait_ns = apus_dp_slip_wait_ns(&q->slip, q->record_count, now);
	const bool is_behind = q->is_behind;

	q->is_behind = false;
	if (is_behind || apus_dp_events_are_there(q))
		return;
	while (now.ns - q->tried_at.ns < wait_ns) {
		if (apus_biased_lock_is_wanted(&worker->turn.lock)) {
			apus_dp_slip_fail(&q->slip);
			return;
		}
		apus_cpu_relax();
		now = apus_quick_mono(&worker->clock);
	}
	/* No window would ever end if the writers had stopped. */
	if (wait_ns && q->record_count == q->slipped_count)
		apus_dp_slip_fail(&q->slip);
	q->slipped_count = q->record_count;
}

void apus_dp_events_end_taking(struct apus_event_queue *q)
{
	q->tried_at.ns = 0;
	for (struct apus_dp_shm_in *end = q->worker->shm_polled; end; end = end->next_polled) {
		if (end->is_left && is_log_of(end, q)) {
			end->is_left = false;
			q->worker->is_armed = false;
		}
	}
}

/* ---- sources -------------------------------------------------------------------------------- */

/* A source may become pending again, which then counts for the next call. */
static APUS_NOINLINE void feed_pending(struct apus_event_queue *q, struct apus_mono now)
{
	struct apus_dp_source *first = q->pending;

	first->link = &first;
	q->pending = nullptr;
	for (struct apus_dp_source *source; (source = first);) {
		APUS_DLIST_REMOVE(source, next, link);
		source->link = nullptr;
		source->feed(source, now);
	}
}

struct apus_mono apus_dp_events_fetch(struct apus_event_queue *q)
{
	struct apus_mono now = q->worker->shm_index_count ? poll_logs(q) : (struct apus_mono){};

	if (APUS_UNLIKELY(q->pending))
		feed_pending(q, now = apus_quick_mono(&q->worker->clock));
	return now;
}

void apus_dp_source_leave(struct apus_dp_source *source)
{
	struct apus_event_queue *q = source->queue;
	struct apus_event *kept = q->filling->events;

	if (source->link)
		APUS_DLIST_REMOVE(source, next, link);
	source->link = nullptr;
	for (const struct apus_event *e = kept; e < q->next; e++)
		if (e->source != source->handle)
			*kept++ = *e;
	q->next = kept;
	if (kept == q->filling->events)
		q->free = q->filling->values;
}

/* ---- halves --------------------------------------------------------------------------------- */

void apus_dp_hold_release(const struct apus_dp_hold *hold)
{
	struct apus_dp_member *m = hold->member;
	struct apus_dp_reader *r = m->reader;

	m->holds--;
	if (!hold->slot)
		return;
	hold->slot->loans--;
	apus_dp_slot_release(r, hold->slot);
	if (r->loans.has_orphans)
		apus_dp_slots_copy_orphans(r);
	if (r->room.any_refused && !m->has_left)
		apus_dp_source_wake(&m->source);
}

void apus_dp_events_release_holds(struct apus_event_queue *q)
{
	while (q->lent_hold_count)
		apus_dp_hold_release(&q->lent->holds[--q->lent_hold_count]);
}

int apus_dp_events_swap(struct apus_event_queue *q)
{
	struct apus_dp_half *full = q->filling;
	const int count = (int)(q->next - full->events);

	q->filling = q->lent;
	q->lent = full;
	q->next = q->filling->events;
	q->free = q->filling->values;
	q->lent_hold_count = q->hold_count;
	q->hold_count = 0;
	for (struct apus_dp_member *m = q->in_half; m; m = m->next_in_half) {
		m->half_count = 0;
		if (APUS_UNLIKELY(m->reader->room.any_refused))
			apus_dp_source_wake(&m->source);
	}
	q->in_half = nullptr;
	/* The writers can use the new room while the application works. */
	if (APUS_UNLIKELY(q->pending))
		feed_pending(q, apus_quick_mono(&q->worker->clock));
	return count;
}

int apus_dp_events_drop_expired(struct apus_event_queue *q, int count)
{
	const struct apus_mono now = apus_mono_now();
	struct apus_event *events = q->lent->events;
	int kept = 0;

	for (int i = 0; i < count; i++)
		if (events[i].kind != APUS_EVENT_REQUEST ||
		    apus_mono_before(
			    now,
			    ((const struct apus_dp_request_detail *)events[i].request)->deadline))
			events[kept++] = events[i];
	return kept;
}
