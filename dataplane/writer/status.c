/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A writer's statuses of time: offered deadlines an instance, and the lease of a manual writer.
 *
 * MANUAL_BY_PARTICIPANT writers are asserted together, whichever of them writes. Walking all of them at each
 * write would cost N; so the worker keeps one instant for all, and books each of them only when the time since
 * the last booking reaches the shortest lease. Between two bookings no silence can have been as long as any of the
 * leases, so the latest instant alone tells everything (writer_lease()).
 */
#include "dataplane/core/context.h"
#include "dataplane/writer/internal.h"

#include <apus/status.h>

static bool is_grouped(const struct apus_dp_writer *w)
{
	return apus_dp_writer_has_lease(w) && w->config.liveliness == APUS_MANUAL_BY_PARTICIPANT;
}

void apus_dp_writer_init_status(struct apus_dp_writer *writer)
{
	struct apus_dp_deadlines *deadlines = &writer->cache.deadlines;

	apus_dp_deadlines_set_period(deadlines, writer->config.deadline_ns, (struct apus_mono){0});
	writer->expires = apus_dp_is_finite(writer->config.lifespan_ns);
}

void apus_dp_writer_enlist(struct apus_dp_writer *writer, struct apus_mono now)
{
	struct apus_dp_worker *worker = writer->worker;
	int64_t lease_ns = writer->config.lease_ns;

	apus_dp_lease_init(&writer->lease, apus_dp_writer_has_lease(writer) ? lease_ns : 0, now);
	if (!is_grouped(writer))
		return;
	if (worker->manual_lease_ns == 0)
		worker->manual_base = worker->manual_last = now;
	if (worker->manual_lease_ns == 0 || lease_ns < worker->manual_lease_ns)
		worker->manual_lease_ns = lease_ns;
}

/* --- liveliness ----------------------------------------------------------------------------------- */

/* Brings one writer's lease up to what its worker knows. */
static struct apus_dp_lease *writer_lease(struct apus_dp_writer *w)
{
	struct apus_mono last = w->worker->manual_last;

	if (is_grouped(w) && w->lease.alive && last.ns > w->lease.since.ns)
		w->lease.since = last; /* no silence before it was long enough to matter */
	return &w->lease;
}

void apus_dp_writer_expire(struct apus_dp_writer *writer, struct apus_mono now)
{
	if (apus_dp_lease_expire(writer_lease(writer), now))
		apus_dp_watched_tell(&writer->watched, APUS_STATUS_LIVELINESS_LOST);
}

static void assert_lease(struct apus_dp_writer *w, struct apus_mono now)
{
	if (now.ns < w->lease.since.ns)
		return;
	apus_dp_writer_expire(w, now);
	apus_dp_lease_assert(&w->lease, now);
	apus_dp_alarm_hint(&w->worker->alarms, &w->alarm, apus_dp_lease_due(&w->lease));
}

void apus_dp_worker_manual(struct apus_dp_worker *worker, struct apus_mono now)
{
	if (worker->manual_lease_ns == 0)
		return;
	apus_counter_add(&worker->manual_count, 1);
	if (now.ns <= worker->manual_last.ns)
		return;
	if (now.ns - worker->manual_base.ns >= worker->manual_lease_ns) {
		for (uint32_t i = 0; i < worker->writers.count; i++)
			if (is_grouped(worker->writers.at[i].endpoint))
				assert_lease(worker->writers.at[i].endpoint, now);
		worker->manual_base = now;
	}
	worker->manual_last = now;
}

void apus_dp_writer_assert(struct apus_dp_writer *writer, struct apus_mono now)
{
	if (is_grouped(writer)) {
		apus_dp_worker_manual(writer->worker, now);
		return;
	}
	assert_lease(writer, now);
	apus_dp_writer_say_alive(writer, now);
}

/* --- deadlines ------------------------------------------------------------------------------------ */

void apus_dp_writer_set_timing(struct apus_dp_writer *writer, int64_t deadline_ns,
			       int64_t lifespan_ns, struct apus_mono now)
{
	if (lifespan_ns != writer->config.lifespan_ns) {
		writer->config.lifespan_ns = lifespan_ns;
		writer->expires |= apus_dp_is_finite(lifespan_ns);
		writer->mixed_until = writer->seq.last;
		apus_dp_writer_replan(writer);
	}
	if (deadline_ns == writer->config.deadline_ns)
		return;
	apus_dp_deadlines_set_period(&writer->cache.deadlines, deadline_ns, now);
	writer->config.deadline_ns = deadline_ns;
	apus_dp_writer_want_alarm(writer, now);
}

void apus_dp_writer_wrote(struct apus_dp_writer *writer, struct apus_mono now)
{
	const struct apus_dp_deadlines *deadlines = &writer->cache.deadlines;

	if (is_grouped(writer))
		apus_dp_worker_manual(writer->worker, now);
	else if (apus_dp_writer_has_lease(writer))
		assert_lease(writer, now);
	if (apus_dp_deadlines_are_set(deadlines))
		apus_dp_alarm_hint(&writer->worker->alarms, &writer->alarm,
				   apus_mono_add(now, deadlines->period_ns));
}

/* --- lifespan ------------------------------------------------------------------------------------- */

struct apus_mono apus_dp_writer_expiry(struct apus_dp_writer *writer, struct apus_wall source,
				       struct apus_mono now)
{
	const struct apus_mono deadline = {writer->service.deadline_ns ? writer->service.deadline_ns
								       : INT64_MAX};

	if (!apus_dp_is_finite(writer->config.lifespan_ns))
		return deadline;
	return apus_mono_min(deadline,
			     apus_dp_expiry(writer->config.lifespan_ns, source,
					    apus_quick_wall_at(&writer->worker->clock, now), now));
}

void apus_dp_writer_purge(struct apus_dp_writer *writer, struct apus_mono now)
{
	struct apus_dp_cache *c = &writer->cache;
	uint32_t count = 0, slot = c->head;

	if (!writer->expires)
		return;
	while (count < APUS_DP_SLICE && slot != APUS_SHM_NO_SLOT &&
	       c->entries[slot].seq <= writer->seq.sent) {
		uint32_t next = apus_dp_cache_next(c, slot);

		if (apus_dp_cache_expiry(c, slot).ns <= now.ns) {
			apus_dp_writer_drop(writer, slot);
			count++;
		} else if (c->entries[slot].seq > writer->mixed_until) {
			break; /* those behind it expire later */
		}
		slot = next;
	}
	if (count == APUS_DP_SLICE)
		apus_dp_writer_continue(writer);
	apus_counter_add(&writer->counters.expired, count);
}

/* --- looking unasked ------------------------------------------------------------------------------ */

static struct apus_mono next_due(struct apus_dp_writer *w, struct apus_mono now)
{
	struct apus_mono due = {INT64_MAX};

	if (w->watched.mask & APUS_STATUS_LIVELINESS_LOST)
		due = apus_dp_lease_due(writer_lease(w));
	if (w->watched.mask & APUS_STATUS_OFFERED_DEADLINE_MISSED)
		due.ns = apus_seq_min(due.ns, apus_dp_deadlines_due(&w->cache.deadlines, now).ns);
	return due;
}

static struct apus_mono alarm_fn(struct apus_dp_alarm *alarm, struct apus_mono now)
{
	struct apus_dp_writer *w = APUS_CONTAINER_OF(alarm, struct apus_dp_writer, alarm);

	apus_dp_writer_expire(w, now);
	if (!apus_dp_deadlines_scan(&w->cache.deadlines, now))
		return apus_mono_add(now, APUS_DP_SLICE_PERIOD_NS);
	/* Whether a deadline was missed is the watcher's to find out: it has the cursor. */
	if (apus_dp_deadlines_are_set(&w->cache.deadlines))
		apus_dp_watched_tell(&w->watched, APUS_STATUS_OFFERED_DEADLINE_MISSED);
	return next_due(w, now);
}

void apus_dp_writer_want_alarm(struct apus_dp_writer *writer, struct apus_mono now)
{
	writer->alarm.fn = alarm_fn;
	writer->alarm.wanted = apus_dp_writer_is_timed(writer) &&
			       (writer->watched.mask & (APUS_STATUS_LIVELINESS_LOST |
							APUS_STATUS_OFFERED_DEADLINE_MISSED));
	if (writer->alarm.wanted)
		apus_dp_alarm_set(&writer->worker->alarms, &writer->alarm, next_due(writer, now));
	else
		apus_dp_alarm_cancel(&writer->worker->alarms, &writer->alarm);
	apus_dp_writer_replan(writer);
}
