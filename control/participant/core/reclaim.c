/* SPDX-License-Identifier: Apache-2.0 */
/* How a participant gives memory back; see reclaim.h. */
#include "control/participant/core/participant.h"

#include "base/machine.h"
#include "dataplane/core/slice.h"
#include "dataplane/reader/reader.h"
#include "dataplane/writer/log.h"

#include <linux/futex.h>
#include <stddef.h>

#define RETRY_NS (20 * APUS_NS_PER_MS)
/* A search that finds nothing is followed by a pause of so many times its length, within a bound. */
#define PAUSE_FACTOR 8
#define PAUSE_MAX_NS APUS_NS_PER_SEC

/* Bursts that come at least this often keep their memory. */
#define IDLE_NS (4 * APUS_NS_PER_SEC)
/* A pool keeps this much in any case. */
#define KEPT_BYTES ((size_t)1 << 20)

/* The participants with a default budget share half of the control group's limit. */
static struct apus_budget process_budget;

static void read_cgroup(void)
{
	process_budget.limit_bytes =
		apus_machine_cgroup_bytes("/proc/self/cgroup", "/sys/fs/cgroup") / 2;
}

void apus_ctl_reclaim_open(struct apus_participant *p)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	uint32_t *mib = &p->config.memory_budget_mib;

	if (!apus_ctl_config_is_set(&p->config, mib)) {
		pthread_once(&once, read_cgroup);
		p->budget.parent = &process_budget;
		if (process_budget.limit_bytes >> 20 < *mib)
			*mib = (uint32_t)(process_budget.limit_bytes >> 20);
	}
	p->budget.limit_bytes = p->value_budget.limit_bytes = (uint64_t)*mib << 20;
	p->budget.reclaim = apus_ctl_reclaim_memory;
	p->value_budget.parent = &p->budget;
	p->value_budget.may_overdraw = true;
	/* Outside ROS, unread readers leave most of the budget, however many they are. */
	apus_budget_init_part(&p->backlog_budget, &p->budget,
			      p->budget.limit_bytes / 8 * (p->config.reader_has_ros_rules ? 6 : 3));
}

/* Needs the worker's lock, and releases it. */
static void shrink(struct apus_dp_worker *w, struct apus_dp_pool *pool)
{
	struct apus_dp_pool_chunk *unused = NULL;

	if (pool->chunks && pool->bytes > KEPT_BYTES) {
		/* The worker may take buffers back as fast as they are sorted. */
		size_t slices = pool->bytes / APUS_LINE_BYTES / APUS_DP_SLICE;

		unused = apus_dp_pool_detach(pool, KEPT_BYTES);
		while (!apus_dp_pool_sort(pool, APUS_DP_SLICE) && slices-- > 0) {
			apus_dp_worker_end_turn(w);
			apus_dp_worker_take_turn(w);
		}
	}
	apus_dp_worker_end_turn(w);
	apus_dp_pool_free_chunks(unused);
}

struct apus_mono apus_ctl_reclaim_idle(struct apus_participant *p, struct apus_mono now)
{
	if (apus_counter_get(&p->budget.used_bytes) <= KEPT_BYTES)
		return (struct apus_mono){INT64_MAX};
	if (apus_mono_before(now, p->reclaim.idle_due))
		return p->reclaim.idle_due;
	for (struct apus_reader *r = p->readers; r; r = r->next) {
		apus_dp_worker_take_turn(r->worker);
		shrink(r->worker, &r->dp->pool);
	}
	for (struct apus_writer *w = p->writers; w; w = w->next) {
		struct apus_dp_cache *c = &w->dp->cache;

		apus_dp_worker_take_turn(w->worker);
		apus_dp_writer_trim_logs(w->dp);
		shrink(w->worker, &c->pool);
		if (!c->private_pool)
			continue;
		apus_dp_worker_take_turn(w->worker);
		shrink(w->worker, c->private_pool);
	}
	return p->reclaim.idle_due = apus_mono_add(now, IDLE_NS);
}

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
	if (apus_biased_lock_is_held(&w->turn.lock)) {
		trim_worker(w);
	} else if (apus_biased_lock_take_within(&w->turn.lock, 0)) {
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
