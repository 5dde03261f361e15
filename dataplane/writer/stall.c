/* SPDX-License-Identifier: Apache-2.0 */
/* A writer that waits for readers in shared memory; see stall.h. */
#include "dataplane/writer/stall.h"

#include "dataplane/writer/log.h"

/* An ending tells a busy reader from a frozen one by its answers, within 500 ms. */
#define PROBE_MAX_NS (125 * APUS_NS_PER_MS)

static uint64_t mix(uint64_t hash, uint64_t value)
{
	return hash * UINT64_C(0x9e3779b97f4a7c15) + value;
}

uint64_t apus_dp_writer_progress(const struct apus_dp_writer *w, uint64_t seed)
{
	uint64_t hash = mix(mix(seed, (uint64_t)w->seq.last), (uint64_t)w->seq.min_acked);

	hash = mix(mix(hash, w->cache.count), w->cache.lent_count);
	hash = mix(mix(hash, w->readers.awaited_count), w->readers.demoted_count);
	APUS_DP_EACH_OWING (s, w)
		hash = mix(hash, (uint64_t)s->acked);
	return hash;
}

/* A reader acknowledges a sample by passing its record. */
static apus_seq acknowledged(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	const struct apus_shm_log *log = &s->host.shm->log->records;
	const apus_shm_word *oldest = apus_shm_log_oldest(log, &s->host.shm->member);
	const uint64_t given = (uint64_t)(s->host.behind ? s->cursor : w->seq.sent);
	uint64_t before;

	if (!oldest || log->broken & s->host.shm->member.bit)
		return (apus_seq)given;
	/* Relaxed: the writer's own word. The reader can forge it in its spill ring. */
	before = apus_shm_load(&oldest[APUS_SHM_DESC], relaxed) - 1;
	return (apus_seq)(before < given ? before : given);
}

/* A full reader takes nothing, so a reader that stands still is probed, and its worker woken to answer.
 * The probes count as reminders do on the network (demote.c). Their token is the start of the silence. */
static void check_silence(struct apus_dp_writer *w, struct apus_dp_writer_state *s, bool further,
			  struct apus_mono now)
{
	struct apus_dp_writer_silence *q = &s->silence;

	/* Relaxed: a number, and nothing goes with it. */
	if (further || (q->asks && apus_shm_load(&s->host.shm->page->answered, relaxed) ==
					   (uint64_t)q->since.ns))
		apus_dp_writer_heard(w, s);
	if (s->acked >= w->seq.sent || apus_dp_writer_demote_ns(w) <= 0)
		return;
	if (!q->asks) {
		*q = (struct apus_dp_writer_silence){1, now};
	} else if ((now.ns - q->since.ns) / q->asks >=
		   apus_seq_min(apus_dp_writer_demote_ns(w) / 4, PROBE_MAX_NS)) {
		q->asks++;
		/* Relaxed: as above; the ready bit orders it. */
		apus_shm_store(&s->host.shm->page->asked, (uint64_t)q->since.ns, relaxed);
		apus_dp_shm_out_wake(s->host.shm);
	}
	if (apus_dp_writer_demote(w, s, now))
		apus_dp_writer_derive(w, NULL);
}

void apus_dp_writer_look_at_shm(struct apus_dp_writer *w, struct apus_mono now)
{
	bool is_waiting = false;

	apus_dp_writer_close_journal(w, now);
	for (struct apus_dp_log *log = w->routes.logs; log; log = log->next)
		apus_shm_tickets_collect(&log->tickets);
	APUS_DP_EACH_MATCH (s, w) {
		const apus_seq before = s->acked;

		if (!s->host.shm)
			continue;
		s->host.shm->refused_at = 0; /* it may have released a slot */
		if (s->host.behind)
			apus_dp_writer_catch_up(w, s, now);
		(void)apus_shm_log_refresh(&s->host.shm->log->records, &s->host.shm->member);
		if (!apus_dp_is_reliable(s))
			continue;
		if (apus_dp_is_filtered(s))
			apus_dp_writer_mark_covered(w, s);
		apus_dp_writer_owing_acked(w, s, apus_seq_max(before, acknowledged(w, s)));
		if (s->acked > before)
			s->acked_at = now;
		check_silence(w, s, s->acked > before, now);
		is_waiting |= s->acked < w->seq.sent;
	}
	apus_dp_writer_flush_logs(w);
	apus_dp_writer_settle(w);
	if (is_waiting)
		apus_dp_writer_watch_cursors(w, now);
}

/* True if a reader has moved since the last call. */
static bool note_cursors(struct apus_dp_writer *w)
{
	const uint64_t before = w->stall.taken;

	w->stall.taken = 0;
	APUS_DP_EACH_MATCH (s, w)
		if (s->host.shm && apus_dp_is_reliable(s))
			w->stall.taken += s->host.shm->member.taken;
	return w->stall.taken != before;
}

void apus_dp_writer_stall(struct apus_dp_writer *w, struct apus_mono now)
{
	if (w->readers.shm_count && apus_dp_timer_armed(&w->timers.shm))
		apus_dp_writer_request_doorbells(w, note_cursors(w) || !w->stall.period_ns, false,
						 now);
}

void apus_dp_writer_end_stall(struct apus_dp_writer *w)
{
	if (w->stall.period_ns)
		APUS_LIST_REMOVE(w->worker->stalled, w, stall.next);
	w->stall.period_ns = 0;
}

void apus_dp_writer_shm_fn(struct apus_dp_timer *timer, struct apus_mono now)
{
	struct apus_dp_writer *w = APUS_CONTAINER_OF(timer, struct apus_dp_writer, timers.shm);
	const uint64_t before = apus_dp_writer_progress(w, 0);
	const bool is_writing = w->stall.last != w->seq.last;
	bool is_moving, is_awaited;

	w->stall.last = w->seq.last;
	w->flow.awaits_acks = false;
	apus_dp_writer_mark_overdue(w, now);
	apus_dp_wheel_cancel(&w->worker->wheel, &w->timers.shm);
	apus_dp_writer_look_at_shm(w, now); /* arms the timer again if a reader lags */
	is_moving = note_cursors(w);
	/* Progress wakes the sleepers, which stall the writer again if they must. At a high rate, the
	 * writes themselves serve the readers that are behind. */
	is_awaited = (w->stall.period_ns && before == apus_dp_writer_progress(w, 0)) ||
		     (w->readers.behind_count && !(is_writing && is_moving));
	if (!apus_dp_timer_armed(&w->timers.shm)) {
		apus_dp_writer_end_stall(w);
	} else if (is_awaited) {
		apus_dp_writer_request_doorbells(w, is_moving, false, now);
	} else {
		apus_dp_writer_end_stall(w);
		apus_dp_writer_watch_cursors(w, now);
	}
}

/* The first stalled writer from `w` on that a reader has answered, or NULL. */
static struct apus_dp_writer *first_answered(struct apus_dp_writer *w)
{
	for (; w; w = w->stall.next)
		APUS_DP_EACH_MATCH (s, w)
			/* Acquire: pairs with the release in apus_dp_shm_in_acknowledge(). */
			if (s->host.shm && s->host.shm->awaits_doorbell &&
			    apus_shm_load(&s->host.shm->page->wake_at, acquire) == 0)
				return w;
	return NULL;
}

bool apus_dp_stalls_are_answered(const struct apus_dp_worker *worker)
{
	return first_answered(worker->stalled) != NULL;
}

int apus_dp_stalls_poll(struct apus_dp_worker *worker, struct apus_mono now)
{
	int count = 0;

	for (struct apus_dp_writer *w = worker->stalled, *next; (w = first_answered(w)); w = next) {
		next = w->stall.next;
		apus_dp_writer_shm_fn(&w->timers.shm, now);
		count++;
	}
	return count;
}
