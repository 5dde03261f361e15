/* SPDX-License-Identifier: Apache-2.0 */
/* How a participant recovers at its memory budget; see reclaim.h. */
#include "control/participant/core/participant.h"

#include "dataplane/reader/reader.h"
#include "dataplane/writer/writer.h"

#include <linux/futex.h>
#include <stddef.h>

#define RETRY_NS (20 * APUS_NS_PER_MS)
/* A search that finds nothing is followed by a pause of so many times its length, within a bound. */
#define PAUSE_FACTOR 8
#define PAUSE_MAX_NS APUS_NS_PER_SEC

static void trim_worker(struct apus_dp_worker *w)
{
	for (uint32_t i = 0; i < w->readers.count; i++)
		apus_dp_pool_trim(&((struct apus_dp_reader *)w->readers.at[i].endpoint)->pool);
	/* A datagram that has yet to leave may refer to a buffer that is free by now. */
	for (uint32_t i = 0; i < w->writers.count && !w->out.has_external; i++)
		apus_dp_cache_trim(&((struct apus_dp_writer *)w->writers.at[i].endpoint)->cache);
}

static void try_trim(struct apus_dp_worker *w)
{
	/* Relaxed: only this thread can have put its own id there. */
	const uint32_t word = atomic_load_explicit(&w->turn.lock.word, memory_order_relaxed);

	if ((word & FUTEX_TID_MASK) == apus_thread_id()) {
		trim_worker(w);
	} else if (apus_lock_try(&w->turn.lock)) {
		trim_worker(w);
		apus_dp_worker_release_turn(w);
	}
}

void apus_ctl_reclaim_memory(struct apus_budget *budget)
{
	struct apus_participant *p =
		(void *)((char *)budget - offsetof(struct apus_participant, budget));
	const uint64_t used_bytes = apus_counter_get(&budget->used_bytes);
	const struct apus_mono began = apus_mono_now();
	int64_t pause_ns;

	/* Relaxed, here and below: see the struct. */
	if (!atomic_exchange_explicit(&p->reclaim.is_short, true, memory_order_relaxed) &&
	    p->control)
		apus_dp_worker_wake(p->control);
	if (began.ns < atomic_load_explicit(&p->reclaim.paused_until_ns, memory_order_relaxed))
		return;
	for (uint32_t i = 0; i < p->worker_count; i++)
		try_trim(p->workers[i]);
	pause_ns = (apus_mono_now().ns - began.ns) * PAUSE_FACTOR;
	if (apus_counter_get(&budget->used_bytes) >= used_bytes)
		/* Relaxed: see the struct. */
		atomic_store_explicit(&p->reclaim.paused_until_ns,
				      began.ns +
					      (pause_ns < PAUSE_MAX_NS ? pause_ns : PAUSE_MAX_NS),
				      memory_order_relaxed);
}

static void retry_readers(struct apus_dp_worker *w)
{
	apus_dp_worker_take_turn(w);
	for (uint32_t i = 0; i < w->readers.count; i++) {
		struct apus_dp_reader *r = w->readers.at[i].endpoint;

		apus_dp_reader_ask_again(r, false, apus_mono_now());
	}
	apus_dp_worker_end_turn(w);
}

struct apus_mono apus_ctl_reclaim_retry(struct apus_participant *p, struct apus_mono now)
{
	struct apus_ctl_reclaim *r = &p->reclaim;

	if (apus_mono_before(now, r->retry_due))
		return r->retry_due;
	/* Relaxed: see the struct. */
	if (!atomic_exchange_explicit(&r->is_short, false, memory_order_relaxed))
		return (struct apus_mono){INT64_MAX};
	for (uint32_t i = 0; i < p->worker_count; i++)
		retry_readers(p->workers[i]);
	return r->retry_due = apus_mono_add(now, RETRY_NS);
}
