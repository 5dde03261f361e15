/* SPDX-License-Identifier: Apache-2.0 */
/* The table of paths and their queues; see path.h. */
#include "dataplane/flow/path.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

static struct apus_dp_path **find(struct apus_dp_paths *paths, const struct apus_dp_addr *addr)
{
	struct apus_dp_path **link =
		&paths->buckets[XXH3_64bits(addr, sizeof(*addr)) % APUS_DP_PATH_BUCKETS];

	while (*link && !apus_dp_addr_equal(&(*link)->addr, addr))
		link = &(*link)->chain;
	return link;
}

struct apus_dp_path *apus_dp_path_to(struct apus_dp_paths *paths, const struct apus_dp_addr *addr)
{
	struct apus_dp_path *path = *find(paths, addr);

	if (path)
		return path;
	if (paths->count < APUS_DP_PATHS_MAX) {
		path = &paths->at[paths->count++];
	} else {
		for (uint32_t i = 0; i == 0 || (i < APUS_DP_PATHS_MAX && path->stream_count); i++)
			path = &paths->at[paths->reuse_idx++ % APUS_DP_PATHS_MAX];
		if (path->stream_count)
			return path;
		*find(paths, &path->addr) = path->chain;
	}
	path->addr = *addr;
	path->chain = NULL;
	path->burst_bytes = APUS_DP_WINDOW_FIRST_BYTES;
	apus_dp_congestion_init(&path->congestion);
	*find(paths, addr) = path;
	return path;
}

void apus_dp_stream_enqueue(struct apus_dp_stream *s)
{
	struct apus_dp_stream *first = s->path->queue, *before;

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

void apus_dp_stream_dequeue(struct apus_dp_stream *s)
{
	if (!s->queue_next)
		return;
	if (s->path->queue == s)
		s->path->queue = s->queue_next != s ? s->queue_next : NULL;
	s->queue_prev->queue_next = s->queue_next;
	s->queue_next->queue_prev = s->queue_prev;
	s->queue_next = NULL;
}

void apus_dp_stream_release(struct apus_dp_stream *s, uint64_t bytes)
{
	if (bytes <= s->released_bytes)
		return;
	s->path->flight_bytes -= bytes - s->released_bytes;
	s->released_bytes = bytes;
}
