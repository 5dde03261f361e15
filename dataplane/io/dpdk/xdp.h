/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The AF_XDP driver of DPDK 22.11 never closes its sockets, nor does it say which they are. Each
 * would keep its queue of the interface from everybody, and its pool pinned, until the process ends.
 * So those that appear while the driver sets its queues up are noted, and closed behind it. If the
 * driver fails, one that another thread has opened just then may be taken for its own.
 *
 * Creation time only, serialised by the caller.
 */
#ifndef APUS_DPDK_XDP_H
#define APUS_DPDK_XDP_H

#include <stdint.h>
#include <sys/types.h>

/** Of a process that has more, none is noted. */
#define APUS_DPDK_XDP_SOCKETS_MAX 128

/** AF_XDP sockets of this process. */
struct apus_dpdk_xdp_sockets {
	uint32_t count; /* above the maximum: not known */
	struct apus_dpdk_xdp_socket {
		int fd;
		ino_t inode; /* tells it from a later one with that descriptor */
	} items[APUS_DPDK_XDP_SOCKETS_MAX];
};

/** Those that there are now. */
void apus_dpdk_xdp_list(struct apus_dpdk_xdp_sockets *sockets_out);

/** Those that have appeared since `before`. None if they are more than `count`: then some are the
 *  application's, and nobody knows which. */
void apus_dpdk_xdp_list_new(const struct apus_dpdk_xdp_sockets *before, uint32_t count,
			    struct apus_dpdk_xdp_sockets *sockets_out);

/** Closes those of the new ones that are still open. */
void apus_dpdk_xdp_close(struct apus_dpdk_xdp_sockets *sockets);

#endif
