/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets an AF_XDP port share its interface with the kernel, by the program in filter.bpf.c.
 *
 * DPDK's driver must load the program itself, or it loads one that takes all traffic. Apus then
 * attaches the program again through a BPF link, which the kernel removes when its last process ends.
 * Ports on different queues of an interface share one link and its maps.
 *
 * The caller serialises all calls on a filter. A zeroed filter is closed.
 */
#ifndef APUS_DPDK_KERNEL_FILTER_H
#define APUS_DPDK_KERNEL_FILTER_H

#include "dataplane/io/dpdk/kernel/descriptors.h"
#include "dataplane/io/transport.h"

struct apus_dpdk_filter {
	int ifindex; /* 0: closed */
	uint16_t first_queue, vlan;
	int object_fd; /* the ELF file for the driver */
	int link_fd, sockets_fd, owners_fd, wanted_fd;
};

/** Prepares a filter, and writes the argument for the driver. Returns NULL, or why there can be none. */
const char *apus_dpdk_filter_open(struct apus_dpdk_filter *filter, int ifindex,
				  uint16_t first_queue, uint16_t vlan, char *argument_out,
				  size_t argument_bytes);

/** Runs `set_up`, in which the driver opens its sockets in the order of their queues, and takes the
 *  program over. Returns NULL, or why there can be no filter. */
const char *apus_dpdk_filter_attach(struct apus_dpdk_filter *filter, void (*set_up)(void *),
				    void *argument);

/** Adds (+1) or removes (-1) a user of the port's own address (UDP port 0), or of a group at a UDP
 *  port. Returns false if the map is full. A closed filter accepts everything. */
bool apus_dpdk_filter_change(const struct apus_dpdk_filter *filter,
			     const struct apus_dp_addr *address, int change);

void apus_dpdk_filter_close(struct apus_dpdk_filter *filter);

#endif
