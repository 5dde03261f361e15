/* SPDX-License-Identifier: Apache-2.0 */
/* What endpoints ask of their worker; see context.h. */
#include "dataplane/core/context.h"

#include "base/shared/cancel.h"
#include "base/fresh.h"

#include <apus/core.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

thread_local bool apus_dp_worker_thread;

int apus_dp_worker_reserve_scratch(struct apus_dp_worker *worker, size_t bytes)
{
	void *more;

	if (bytes <= worker->scratch_bytes)
		return 0;
	more = malloc(bytes);
	if (!more)
		return APUS_ENOMEM;
	free(worker->scratch);
	worker->scratch = more;
	worker->scratch_bytes = bytes;
	return 0;
}

void apus_dp_worker_wake(struct apus_dp_worker *worker)
{
	APUS_DEFER_CANCEL;
	uint64_t one = 1;

	(void)!write(worker->wake_fd, &one, sizeof(one));
}

bool apus_dp_worker_is_full(const struct apus_dp_worker *w)
{
	return w->readers.count + w->writers.count >= w->config.endpoint_max;
}

void apus_dp_worker_make_room(struct apus_dp_worker *w)
{
	const uint32_t count = 2 * w->config.endpoint_max;

	if (!w->config.endpoints_grow || !apus_dp_worker_is_full(w))
		return;
	if (APUS_FRESH_RESERVE(w->readers.at, w->readers.capacity, count) &&
	    APUS_FRESH_RESERVE(w->writers.at, w->writers.capacity, count) &&
	    APUS_FRESH_RESERVE(w->alarms.heap, w->alarms.capacity, count))
		w->config.endpoint_max = count;
}

void apus_dp_worker_set_gate(struct apus_dp_worker *worker, bool is_muted)
{
	struct epoll_event event = {.events = is_muted || worker->stand_in_fd >= 0 ? 0 : EPOLLIN};

	worker->is_muted = is_muted;
	epoll_ctl(worker->gate_fd, EPOLL_CTL_MOD, worker->inputs_fd, &event);
}

void apus_dp_worker_mute(struct apus_dp_worker *worker)
{
	/* Relaxed: a hint. The release of the worker lock opens the gate if the thread still sleeps, and else the
	 * thread does before its next sleep. */
	if (worker->gate_fd >= 0 && worker->stand_in_fd < 0 && !worker->is_muted &&
	    atomic_load_explicit(&worker->sleep_until_ns, memory_order_relaxed))
		apus_dp_worker_set_gate(worker, true);
}
