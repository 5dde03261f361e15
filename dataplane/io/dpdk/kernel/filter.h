/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets an AF_XDP port share its interface with the kernel, by the program in filter.bpf.c.
 *
 * A BPF link attaches the program, so the kernel removes it when its last process ends. Ports on
 * different queues of an interface share one link and its maps.
 *
 * The caller serialises all calls on a filter. A zeroed filter is closed.
 */
#ifndef APUS_DPDK_KERNEL_FILTER_H
#define APUS_DPDK_KERNEL_FILTER_H

#include "dataplane/io/transport.h"

/** A destination on a VLAN: the port's own address, or a group or a broadcast address. */
struct apus_dpdk_target {
	struct apus_dp_addr address;
	uint16_t vlan;
	bool is_own;
};

struct apus_dpdk_filter {
	int ifindex; /* 0: closed */
	uint16_t first_queue;
	int link_fd, sockets_fd;
	int owners_fd, wanted_fd, notes_fd; /* negative: the program has no such map */
};

/** Attaches our program, or the user's unless `file` is "". Returns 0, -EEXIST (a foreign program is
 *  attached), -ENOSYS (this build has no libbpf), or the kernel's negative errno. */
int apus_dpdk_filter_open(struct apus_dpdk_filter *filter, int ifindex, uint16_t first_queue,
			  const char *file, bool wants_times);

/** Redirects the port's frames on a queue to a socket. Returns 0 or a negative errno. */
int apus_dpdk_filter_add_socket(const struct apus_dpdk_filter *filter, uint32_t queue, int fd);

/** Adds or removes the port's own address (UDP port 0), a group's later fragments (also 0), or a
 *  group at a UDP port. A broadcast address counts as a group.
 *  Returns false if the map is full. A closed filter accepts everything. */
bool apus_dpdk_filter_set(const struct apus_dpdk_filter *filter,
			  const struct apus_dpdk_target *target, bool is_wanted);

/** False if the program has never seen a VLAN tag on the first `queue_count` queues. */
bool apus_dpdk_filter_sees_tags(const struct apus_dpdk_filter *filter, uint32_t queue_count);

/** Leaves a queue's multicast to the kernel while its VLAN tags are hidden. */
void apus_dpdk_filter_pass_groups(const struct apus_dpdk_filter *filter, uint32_t queue,
				  bool hides_tags);

void apus_dpdk_filter_close(struct apus_dpdk_filter *filter);

#endif
