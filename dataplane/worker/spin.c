/* SPDX-License-Identifier: Apache-2.0 */
/* A wait that polls shared memory before it sleeps; core/spin.h has the rule. */
#include "dataplane/reader/take/take.h"
#include "dataplane/worker/worker.h"

static bool has_come(struct apus_dp_reader *reader, uint64_t delivered,
		     struct apus_dp_target *target)
{
	return reader ? apus_counter_get(&reader->counters.delivered) != delivered
		      : apus_dp_target_is_pending(target);
}

/* Needs the worker lock. A worker's own thread keeps the network and the timers. */
static void poll_once(struct apus_dp_worker *worker, struct apus_dp_reader *reader,
		      struct apus_mono now)
{
	if (reader)
		apus_dp_reader_fetch(reader);
	if (!worker->spawned) {
		worker->has_untold_work |= apus_dp_worker_poll(worker, now) > 0;
		return;
	}
	apus_dp_worker_note(worker, APUS_DP_ON_SPIN, now);
	worker->is_armed = false;
	apus_dp_shm_receive(worker, now);
}

bool apus_dp_worker_spin_for(struct apus_dp_worker *worker, struct apus_dp_spin *spin,
			     struct apus_dp_reader *reader, struct apus_dp_target *target,
			     struct apus_mono deadline)
{
	const uint64_t delivered = reader ? apus_counter_get(&reader->counters.delivered) : 0;
	struct apus_mono now = apus_quick_mono(&worker->clock);
	const struct apus_mono until = apus_mono_add(now, worker->config.spin_ns);
	bool is_answered;

	if (!worker->shm_latest || apus_mono_before(deadline, until) ||
	    !apus_dp_spin_is_due(spin, worker->config.spin_ns))
		return false;
	apus_dp_pack_sleep(worker);
	apus_dp_shm_wake(worker);
	if (worker->spawned)
		apus_dp_worker_note(worker, APUS_DP_ON_SPIN, now);
	do {
		/* Other threads get the lock between any two polls. */
		apus_dp_worker_end_turn(worker);
		apus_cpu_relax();
		while (!apus_dp_worker_try_turn(worker)) {
			if (has_come(reader, delivered, target) ||
			    !apus_mono_before(apus_mono_now(), until)) {
				apus_dp_worker_take_data_turn(worker);
				break;
			}
		}
		now = apus_quick_mono(&worker->clock);
		poll_once(worker, reader, now);
		is_answered = has_come(reader, delivered, target);
	} while (!is_answered && apus_mono_before(now, until));
	apus_dp_spin_note(spin, is_answered && apus_mono_before(now, until));
	if (worker->spawned)
		apus_dp_worker_note(worker, APUS_DP_ON_SPIN_END, now);
	return is_answered;
}
