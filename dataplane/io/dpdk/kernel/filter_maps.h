/* SPDX-License-Identifier: Apache-2.0 */
/* What the XDP program shares with filter.c. A changed map needs a new name for the program,
 * because processes on one interface share its maps. */
#ifndef APUS_DPDK_KERNEL_FILTER_MAPS_H
#define APUS_DPDK_KERNEL_FILTER_MAPS_H

#include <linux/types.h>

#define APUS_XDP_QUEUES_MAX (4096 + 16)
#define APUS_XDP_WANTED_MAX 65536

/** The port that has a receive queue. */
struct apus_xdp_owner {
	__u32 id; /* the port's first queue */
};

/** More about a receive queue. */
struct apus_xdp_notes {
	__u32 has_seen_tag;
	__u32 passes_groups; /* their VLAN is unknown */
};

/** A destination that a port wants. */
struct apus_xdp_key {
	__be32 ip[4]; /* IPv4: in the last word */
	__be16 port;  /* 0: the port's own address, or a group at any UDP port */
	__u16 owner;
	__u32 vlan;
};

#endif
