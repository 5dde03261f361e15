/* SPDX-License-Identifier: Apache-2.0 */
/* What a take does to an event queue; see queue.h. */
#include "dataplane/reader/shm/record.h"
#include "dataplane/reader/take/take.h"

/* The lines of so many logs are fetched side by side. */
#define LOGS_AT_ONCE 64

/* ---- logs ----------------------------------------------------------------------------------- */

static bool is_log_of(const struct apus_dp_shm_in *end, const struct apus_event_queue *q)
{
	const struct apus_dp_member *m = end->state->reader->member;

	return m && m->source.queue == q;
}

/* Receives a run from each of these logs that is the queue's. Returns the time. */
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
		/* The worker's thread is not to be woken for a log that a quick loop of takes reads anyway. */
		if (worker->spawned && !q->watched.mask &&
		    now.ns - q->tried_at.ns < APUS_DP_LOOP_NS)
			end->is_left = true;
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
	for (struct apus_dp_shm_in *end = worker->shm_polled; end;) {
		struct apus_dp_shm_in *ready[LOGS_AT_ONCE];
		uint32_t count = 0;

		for (; end && count < LOGS_AT_ONCE; end = end->next_polled) {
			__builtin_prefetch(apus_shm_log_cell(&end->log, 0) + APUS_SHM_CELL_ALIGN);
			ready[count] = end;
			count += apus_shm_log_exceeds(&end->log, 0);
		}
		if (count)
			now = read_logs(q, ready, count);
	}
	return now;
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

void apus_dp_pin_release(const struct apus_dp_pin *pin)
{
	struct apus_dp_member *m = pin->member;
	struct apus_dp_reader *r = m->reader;

	m->pins--;
	if (!pin->slot)
		return;
	pin->slot->loans--;
	apus_dp_slot_release(r, pin->slot);
	if (r->loans.has_orphans)
		apus_dp_slots_copy_orphans(r);
	if (r->room.any_refused && !m->has_left)
		apus_dp_source_wake(&m->source);
}

void apus_dp_events_unpin(struct apus_event_queue *q)
{
	while (q->lent_pin_count)
		apus_dp_pin_release(&q->lent->pins[--q->lent_pin_count]);
}

int apus_dp_events_swap(struct apus_event_queue *q)
{
	struct apus_dp_half *full = q->filling;
	const int count = (int)(q->next - full->events);

	q->filling = q->lent;
	q->lent = full;
	q->next = q->filling->events;
	q->free = q->filling->values;
	q->lent_pin_count = q->pin_count;
	q->pin_count = 0;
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
