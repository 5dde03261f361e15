/* SPDX-License-Identifier: Apache-2.0 */
/* How a take or read receives from the reader's shared-memory logs; see take.h. */
#include "dataplane/reader/group.h"
#include "dataplane/reader/shm/record.h"
#include "dataplane/reader/take/direct.h"

#include <sys/param.h>

/* A slipping reader checks the log this seldom, because a check may take a line from the writer. */
#define SLIP_CHECK_NS 1000

/* Lets a writer at full speed get a run ahead, if that pays (core/slip.h). Returns the time. */
static struct apus_mono slip(struct apus_dp_worker *worker, struct apus_dp_shm_in *end,
			     struct apus_mono now)
{
	const int64_t until_ns =
		now.ns + apus_dp_slip_wait_ns(&end->slip, end->log.next.position, now);

	while (end->slip.period_ns && !apus_shm_log_exceeds(&end->log, APUS_DP_SLIP_RECORDS)) {
		const int64_t check_ns = now.ns + SLIP_CHECK_NS;

		if (now.ns >= until_ns || apus_biased_lock_is_wanted(&worker->turn.lock))
			apus_dp_slip_fail(&end->slip);
		else
			while ((now = apus_quick_mono(&worker->clock)).ns < check_ns)
				apus_cpu_relax();
	}
	return now;
}

static APUS_ALWAYS_INLINE bool is_only_source(const struct apus_dp_shm_in *end)
{
	const struct apus_dp_shm_in *other = end->next_of_reader;

	while (other != end && !apus_shm_log_exceeds(&other->log, 0))
		other = other->next_of_reader;
	return other == end;
}

static APUS_ALWAYS_INLINE bool may_bypass(const struct apus_dp_reader *r)
{
	return r->plan.may_bypass && r->inbox.history.first == APUS_DP_NONE &&
	       !r->room.any_refused && !apus_dp_inbox_is_sweeping(&r->inbox) &&
	       !(r->config.subscriber && r->config.subscriber->frozen);
}

/* True if no sample can come before those of this log, or have to be grouped with them. */
static bool may_go_direct(const struct apus_dp_reader *r, const struct apus_dp_shm_in *end)
{
	return may_bypass(r) && (r->plan.is_queue || is_only_source(end));
}

/* Each noted key may be a new one. */
static bool has_room_for_key(const struct apus_dp_reader *r)
{
	const struct apus_dp_instances *t = &r->inbox.history.instances;

	return t->keys.count + r->noted_count < t->keys.capacity ||
	       (!r->noted_count && apus_dp_instances_room(t, 0));
}

bool apus_dp_reader_has_sample_in_log(const struct apus_dp_reader *r)
{
	struct apus_dp_shm_in *end = r->logs.next;
	struct apus_dp_listing list;

	for (uint32_t left = r->logs.count; left > 0; left--, end = end->next_of_reader) {
		const uint32_t steps = r->inbox.peers.peers[end->state->slot].steps;

		if (!apus_shm_log_exceeds(&end->log, 0) || end->is_stalled)
			continue;
		if (steps & ~(APUS_DP_STEP_KEY | APUS_DP_STEP_DEADLINE) || !may_go_direct(r, end) ||
		    r->inbox.history.loan_count ||
		    (steps & APUS_DP_STEP_KEY && !has_room_for_key(r)))
			return false;
		apus_dp_log_list(end, end->log.next.position + 1, 1, 0, UINT32_MAX, &list);
		return list.count > 0;
	}
	return false;
}

/* True if the samples that a take does not need are as well off in the log as in the history. None of
 * them can displace another, and the writer waits for the reader or the take is of a whole run. */
static bool may_leave_rest(const struct apus_dp_reader *r, const struct apus_dp_shm_in *end,
			   uint32_t max)
{
	return r->plan.is_queue && !r->config.subscriber && !r->inbox.sets &&
	       !r->room.any_refused &&
	       (max >= APUS_WIRE_RUN_MAX ||
		(end->state->reliable && apus_dp_shm_in_pushes_back(end)));
}

/* Receives the records of one log, up to the position `until`. Returns true if the take needs no other log. */
static bool receive(struct apus_dp_reader *r, struct apus_dp_shm_in *end, uint64_t until,
		    struct apus_dp_take *take, struct apus_mono now)
{
	const struct apus_dp_history *h = &r->inbox.history;
	uint32_t wanted, length, room;

	apus_dp_reception_begin(r, now);
	while (may_go_direct(r, end) && take_run(end, until, take, now))
		if (!r->plan.is_queue || take->count == take->max)
			return true;
		else if (end->log.next.position >= until)
			return false;
	wanted = take->max - take->count;
	if (!may_leave_rest(r, end, take->max)) {
		apus_dp_shm_drain_to(end, until, MAX(wanted, APUS_WIRE_RUN_MAX), UINT32_MAX, now);
		return false;
	}
	/* A whole run costs little more than one sample. The take that uses its rest up leaves the history empty. */
	while (h->sample_count < wanted && (room = apus_dp_reader_room(r)) > 0) {
		length =
			h->sample_count ? wanted - h->sample_count : MAX(wanted, APUS_WIRE_RUN_MAX);
		if (!apus_dp_shm_drain_to(end, until, MIN(room, length), wanted, now) ||
		    end->is_stalled)
			return false;
	}
	return true;
}

/* `take` may be NULL. */
static APUS_NOINLINE struct apus_mono fetch(struct apus_dp_reader *r, struct apus_dp_take *take)
{
	struct apus_dp_shm_in *end;
	struct apus_mono now = {0};

	if (APUS_UNLIKELY(r->logs.parked_count) && apus_dp_shm_has_bits(r->worker))
		apus_dp_shm_list_ready(r->worker, now = apus_quick_mono(&r->worker->clock));
	end = r->logs.next;
	r->logs.is_announced = false;
	for (uint32_t left = r->logs.count; left > 0; left--, end = end->next_of_reader) {
		uint64_t until;

		if (!apus_shm_log_exceeds(&end->log, 0) || end->is_stalled)
			continue;
		if (!take) /* a take has done so when it found the record */
			apus_dp_log_prefetch_next(end);
		until = apus_dp_log_survey(end);
		now = apus_quick_mono(&r->worker->clock); /* no record before `until` is younger */
		if (!take) {
			apus_dp_shm_drain_to(end, until, APUS_WIRE_RUN_MAX, UINT32_MAX, now);
			continue;
		}
		if (take->max >= APUS_WIRE_RUN_MAX) {
			now = slip(r->worker, end, now);
			if (end->slip.period_ns &&
			    until < end->log.next.position + APUS_DP_SLIP_RECORDS) {
				until = end->log.next.position + APUS_DP_SLIP_RECORDS;
				now = apus_quick_mono(&r->worker->clock);
			}
		}
		r->logs.tried_at = now;
		if (receive(r, end, until, take, now)) {
			/* The writers of a queue take turns, because its takes may leave records behind. */
			if (r->plan.is_queue)
				r->logs.next = end->next_of_reader;
			break;
		}
	}
	return now;
}

/* Most takes of a feed find one record in all. */
struct apus_mono apus_dp_reader_fetch_into(struct apus_dp_reader *r, struct apus_dp_take *take)
{
	struct apus_dp_shm_in *end = r->logs.next;
	struct apus_mono now;

	for (uint32_t left = r->logs.count; !apus_shm_log_exceeds(&end->log, 0);
	     end = end->next_of_reader)
		if (--left == 0)
			return fetch(r, take);
	if (apus_shm_log_exceeds(&end->log, 1) || end->is_stalled || r->logs.parked_count ||
	    !is_only_source(end) ||
	    (take->max >= APUS_WIRE_RUN_MAX &&
	     !apus_dp_slip_is_idle(&end->slip, end->log.next.position)))
		return fetch(r, take);
	r->logs.is_announced = false;
	r->logs.tried_at = now = apus_quick_mono(&r->worker->clock);
	apus_dp_reception_begin(r, now);
	return may_bypass(r) && take_lone(end, take, now) ? now : fetch(r, take);
}

void apus_dp_reader_fetch(struct apus_dp_reader *r)
{
	fetch(r, NULL);
}
