/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Both the kernel and an AF_XDP port need group queries and the announcements of neighbours. XDP
 * cannot duplicate a frame, so those frames go to the kernel, and a packet socket copies them.
 * The same holds for a NIC that flow rules divide between Apus and the kernel.
 */
#ifndef APUS_DPDK_KERNEL_LISTENER_H
#define APUS_DPDK_KERNEL_LISTENER_H

#include <stdint.h>
#include <sys/types.h>

/** Opens a non-blocking socket that receives ARP, IGMP, MLD and neighbour discovery of one VLAN,
 *  or with -1 of all. Returns it, or a negative errno. */
int apus_dpdk_listener_open(int ifindex, int vlan);

/** Receives a frame without its tag, as recv() does. */
ssize_t apus_dpdk_listener_receive(int fd, void *frame_out, size_t bytes, uint16_t *vlan_out);

/** Likewise opens a socket that is readable once the kernel has received a frame of any VLAN. */
int apus_dpdk_listener_open_tagged(int ifindex);

#endif
