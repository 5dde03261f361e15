/* SPDX-License-Identifier: Apache-2.0 */
/* Both ends of a match through shared memory, as the control plane would prepare them. */
#ifndef APUS_TESTS_DATAPLANE_SHM_ENDS_H
#define APUS_TESTS_DATAPLANE_SHM_ENDS_H

#include "dataplane/writer/log.h"

/** The ready bitmap of a match. */
struct shm_ready {
	struct apus_shm_ready shared;
	struct apus_dp_shm_bitmap bitmap;
};

static inline struct apus_dp_shm_layout shm_layout(const struct apus_dp_shm_terms *terms)
{
	struct apus_dp_shm_layout layout = {0};

	(void)apus_dp_shm_lay_out(terms, &layout);
	return layout;
}

/** `memory` is zeroed, and the log's cache has a fixed pool. Returns 0 or an error. */
static inline int shm_connect(struct apus_dp_log *log, const struct apus_dp_shm_terms *terms,
			      void *memory, struct shm_ready *ready, struct apus_dp_shm_out *out,
			      struct apus_dp_shm_in *in)
{
	const struct apus_dp_cache *cache = log->tickets.user;
	int rc = apus_dp_shm_out_init(out, log, terms, memory);

	if (rc == 0)
		rc = apus_dp_shm_in_init(in, terms, log->records.memory, memory);
	out->ready = ready->bitmap.shared = &ready->shared;
	in->bitmap = &ready->bitmap;
	in->pool = cache->pool.segment.base;
	in->pool_bytes = cache->pool.segment.bytes;
	return rc;
}

#endif
