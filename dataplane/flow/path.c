/* SPDX-License-Identifier: Apache-2.0 */
/* The table of paths and their queues; see path.h. */
#include "dataplane/flow/path.h"

#include <stdlib.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define NEEDS_COPIES_LOSS 0.06

/* The paths of a host are in one chain. */
static struct apus_dp_path **chain_of(struct apus_dp_paths *paths, const struct apus_dp_addr *addr)
{
	return &paths->buckets[XXH3_64bits(addr->ip, sizeof(addr->ip)) % APUS_DP_PATH_BUCKETS];
}

static struct apus_dp_path **find(struct apus_dp_paths *paths, const struct apus_dp_addr *addr)
{
	struct apus_dp_path **link = chain_of(paths, addr);

	while (*link && !apus_dp_addr_equal(&(*link)->addr, addr))
		link = &(*link)->chain;
	return link;
}

static struct apus_dp_path *open_path(struct apus_dp_paths *paths, const struct apus_dp_addr *addr)
{
	struct apus_dp_path *path = *find(paths, addr);

	if (path)
		return path;
	if (paths->count < APUS_DP_PATHS_MAX) {
		path = &paths->at[paths->count++];
	} else {
		/* A path in use keeps its address, and further addresses spread over all (test_flow.c). */
		do
			path = &paths->at[paths->reuse_idx++ % APUS_DP_PATHS_MAX];
		while (path->subflow_count && ++paths->busy_count < APUS_DP_PATHS_MAX);
		paths->busy_count = path->subflow_count ? APUS_DP_PATHS_MAX : 0;
		if (path->subflow_count)
			return path;
		*find(paths, &path->addr) = path->chain;
	}
	path->addr = *addr;
	path->chain = NULL;
	path->is_pooled = false;
	path->drained_at.ns = path->drain_pause_ns = path->drain_quantum_bytes =
		path->unchecked_bytes = 0;
	path->burst_bytes = APUS_DP_WINDOW_FIRST_BYTES;
	apus_dp_congestion_init(&path->congestion);
	if (paths->fixed_window_bytes) {
		path->burst_bytes = paths->fixed_window_bytes;
		apus_dp_congestion_fix(&path->congestion, paths->fixed_window_bytes);
	}
	*find(paths, addr) = path;
	return path;
}

static struct apus_dp_path *pool_of(struct apus_dp_paths *paths, struct apus_dp_addr addr)
{
	addr.port = 0;
	return open_path(paths, &addr);
}

struct apus_dp_path *apus_dp_path_to(struct apus_dp_paths *paths, const struct apus_dp_addr *addr)
{
	struct apus_dp_path *path = open_path(paths, addr);

	return path->is_pooled ? pool_of(paths, *addr) : path;
}

bool apus_dp_path_spares_copies(struct apus_dp_paths *paths, const struct apus_dp_addr *addr,
				struct apus_mono now)
{
	const struct apus_dp_path *path = *find(paths, addr) ? apus_dp_path_to(paths, addr) : NULL;

	/* Heavy loss is the first sign that the better network has failed (scene backup/other-fails).
	 * A best-effort subflow needs its copies (backup/best-effort) until it skips samples (backup/camera). */
	return path && path->congestion.loss < NEEDS_COPIES_LOSS &&
	       (!path->best_effort_count || now.ns - path->skipped_at.ns < APUS_NS_PER_SEC);
}

/* A router may queue each traffic class by itself (test_flow.c). */
static bool are_siblings(const struct apus_dp_path *a, const struct apus_dp_path *b)
{
	return a != b && a->addr.marks == b->addr.marks &&
	       apus_dp_addr_same_host(&a->addr, &b->addr);
}

/* A slow process has a queue of its own, and so another round trip (test_flow.c). */
static bool shares_bottleneck(const struct apus_dp_path *a, const struct apus_dp_path *b,
			      struct apus_mono now)
{
	return are_siblings(a, b) && b->subflow_count &&
	       apus_mono_before(now, b->congestion.congested_until) &&
	       llabs(a->congestion.latest_ns - b->congestion.latest_ns) <
		       a->congestion.latest_ns / 4;
}

bool apus_dp_path_regroup(struct apus_dp_paths *paths, struct apus_dp_path *path,
			  struct apus_mono now)
{
	struct apus_dp_congestion *c = &path->congestion;
	struct apus_dp_path *it, *pool;

	if (APUS_UNLIKELY(c->drain) && c->drained_at.ns == now.ns)
		for (it = paths->at; it < paths->at + paths->count; it++)
			apus_dp_congestion_join_drain(&it->congestion, c, now);
	if (APUS_LIKELY(c->is_congested == !path->addr.port))
		return false;
	it = *chain_of(paths, &path->addr);
	if (!path->addr.port) {
		for (; it; it = it->chain)
			it->is_pooled &= !are_siblings(path, it);
		return true;
	}
	while (it && !shares_bottleneck(path, it, now))
		it = it->chain;
	if (!it || paths->count == APUS_DP_PATHS_MAX)
		return false;
	pool = pool_of(paths, path->addr);
	/* A pool that is not congested would dissolve at once (test_flow.c). */
	if (!pool->subflow_count)
		pool->congestion = *c;
	return path->is_pooled = true;
}

void apus_dp_subflow_enqueue(struct apus_dp_subflow *s)
{
	struct apus_dp_subflow *first = s->path->queue, *before;

	if (s->queue_next)
		return;
	if (!first) {
		s->path->queue = s->queue_next = s->queue_prev = s;
		return;
	}
	before = first->queue_prev;
	if (s->priority > first->priority)
		s->path->queue = s;
	else
		while (before->priority < s->priority)
			before = before->queue_prev;
	s->queue_prev = before;
	s->queue_next = before->queue_next;
	s->queue_next->queue_prev = before->queue_next = s;
}

void apus_dp_subflow_dequeue(struct apus_dp_subflow *s)
{
	if (!s->queue_next)
		return;
	if (s->path->queue == s)
		s->path->queue = s->queue_next != s ? s->queue_next : NULL;
	s->queue_prev->queue_next = s->queue_next;
	s->queue_next->queue_prev = s->queue_prev;
	s->queue_next = NULL;
}

void apus_dp_subflow_release(struct apus_dp_subflow *s, uint64_t bytes)
{
	if (bytes <= s->released_bytes)
		return;
	s->path->flight_bytes -= bytes - s->released_bytes;
	s->released_bytes = bytes;
}
