/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Slots of a writer that a device sends from where they lie (docs/operate/dpdk.md).
 *
 * A card reads a frame after the call that sent it, and its driver may say so only hundreds of
 * frames later, or never if nothing follows. So nobody waits for it: such a slot gets one more hold
 * in its pool, which has `quota` slots to spare for that. Beyond the quota payloads are copied, and
 * those frames push the attached ones out of the driver.
 *
 * Invariant: a slot that a datagram in `out` or a frame in the device is attached to stands in
 * `held`, once. All under the turn of the writer's worker, but init and fini.
 */
#ifndef APUS_DATAPLANE_ATTACH_H
#define APUS_DATAPLANE_ATTACH_H

#include "dataplane/core/out.h"
#include "dataplane/whc/cache.h"

/** Shorter pieces are copied: that costs no more than a second buffer (bench/external_buffers). */
#define APUS_DP_ATTACH_MIN_BYTES 1024

/** All zero: nothing is ever attached. */
struct apus_dp_attached {
	struct apus_dp_region *region;
	struct apus_dp_cache *cache;
	const struct apus_dp_out *out;
	uint32_t *held; /* a ring of `quota` slots, the oldest at `first` */
	uint32_t quota, first, count;
};

/** The quota with which a flow of samples of so many bytes is never copied; 0 if it always is. */
uint32_t apus_dp_attach_quota(const struct apus_dp_queue *queue, uint32_t payload_bytes,
			      uint32_t fragment_bytes);

/** Maps the fixed pool of a cache for the queue of `out`; quota ≥ 1. Returns 0 or APUS_ENOMEM. A
 *  device that refuses is no failure: `region` stays NULL. */
int apus_dp_attached_init(struct apus_dp_attached *a, const struct apus_dp_out *out,
			  struct apus_dp_cache *cache, uint32_t quota);
/** Never waits for the device; the pool may be freed afterwards. `out` has been flushed. */
void apus_dp_attached_fini(struct apus_dp_attached *a);

/** Holds a slot for a datagram that the caller puts into `out` next; there is a region. NULL: the
 *  quota is used up. */
struct apus_dp_ticket *apus_dp_attach(struct apus_dp_attached *a, uint32_t slot);

#endif
