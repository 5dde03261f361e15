/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A writer's slots as external buffers (docs/operate/dpdk.md).
 *
 * A region maps the writer's memfd once more, so it can outlive the writer: a driver may keep its
 * last frames for ever. A region that has been given up goes at the first sweep after those have
 * come back, or when the device stops.
 *
 * Buffers are attached and freed under the claim of the writer's pair. Everything else is for
 * creation time, under the lock of the list of ports.
 */
#ifndef APUS_DPDK_REGION_H
#define APUS_DPDK_REGION_H

#include "dataplane/io/transport.h"
#include "dataplane/io/dpdk/device.h"

#include <rte_mbuf.h>

/** Most buffers of a frame: headers, a payload of up to 9,000 bytes in four pages, what follows. */
#define APUS_DPDK_CHAIN_MAX 6

/** See `map` of struct apus_dp_queue_ops. The device attaches. */
struct apus_dp_region *apus_dpdk_region_create(struct apus_dpdk_device *device, int fd,
					       const void *base, size_t bytes, uint32_t slot_count);
/** Nothing more will be attached to it. */
void apus_dpdk_region_give_up(struct apus_dp_region *region);
/** Frees the regions that have been given up and that no frame refers to. */
void apus_dpdk_regions_sweep(struct apus_dpdk_device *device);
/** Takes all regions from a device that has stopped, while it is still open … */
void apus_dpdk_regions_unmap(struct apus_dpdk_device *device);
/** … and frees them once it is closed, which is when some drivers free their last frames. */
void apus_dpdk_regions_free(struct apus_dpdk_device *device);

/** How many buffers a part of the ticket's slot takes: one for each page, as in DPDK's own pools.
 *  QEMU's igb, for one, drops a frame with a buffer that is not physically contiguous. */
uint32_t apus_dpdk_region_buffers(const struct apus_dp_ticket *ticket, struct iovec part);
/** Makes so many empty buffers stand for the part (1 byte up to an MTU), until they are freed. */
void apus_dpdk_region_attach(struct rte_mbuf **buffers, struct apus_dp_ticket *ticket,
			     struct iovec part);

#endif
