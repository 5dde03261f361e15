/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The destinations that a port wants, and the filters in front of the port that must let them pass:
 * the XDP program, the flow rules of an isolated NIC, and the list of multicast MACs.
 * The caller serialises all calls. Queue pairs may be polled meanwhile.
 */
#ifndef APUS_DPDK_WANTED_H
#define APUS_DPDK_WANTED_H

#include "dataplane/io/dpdk/device.h"

#include <rte_ether.h>

struct apus_dpdk_wanted {
	struct apus_dpdk_destination *destinations;
	/* In the order of their joins, so that a short list keeps discovery's group. */
	struct rte_ether_addr *macs;
	uint32_t *mac_users;
	uint32_t count, mac_count, room;
	uint32_t listed_count; /* the NIC has accepted so many of the MACs */
	bool lacks_list;       /* the driver has no such list */
	bool was_refused;      /* a filter has refused a destination */
};

/** Adds a user of the port's own address (UDP port 0), or of a group or broadcast at a UDP port. Returns false,
 *  and adds nothing, if a filter is full or no memory is left. */
bool apus_dpdk_wanted_add(struct apus_dpdk_wanted *wanted, const struct apus_dpdk_device *device,
			  struct apus_dpdk_target target);
/** Removes a user of a group or broadcast, if it has one. */
void apus_dpdk_wanted_remove(struct apus_dpdk_wanted *wanted, const struct apus_dpdk_device *device,
			     struct apus_dpdk_target target);
/** Forgets all, before the device is reset or closed. A zeroed struct is empty too. */
void apus_dpdk_wanted_clear(struct apus_dpdk_wanted *wanted, const struct apus_dpdk_device *device);

/** Writes a sentence and returns true if some destinations may not reach the port. */
bool apus_dpdk_wanted_warning(const struct apus_dpdk_wanted *wanted,
			      const struct apus_dpdk_device *device, char *text_out,
			      size_t text_bytes);

#endif
