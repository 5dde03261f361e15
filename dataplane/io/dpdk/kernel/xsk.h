/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The AF_XDP sockets of one queue pair. They share the pair's mbuf pool as their UMEM. Each receives
 * from one queue of the interface, and the first also transmits. The caller serialises all calls.
 *
 * DPDK's driver cannot serve: an empty receive may sleep for a second, a transmit loops while the
 * kernel is busy, and the driver knows neither receive-only channels nor frames above a page.
 */
#ifndef APUS_DPDK_KERNEL_XSK_H
#define APUS_DPDK_KERNEL_XSK_H

#include "dataplane/io/transport.h"

#include <rte_mbuf.h>

/** The kernel's unit of UMEM. An object of the pool is one or more whole chunks. */
#define APUS_DPDK_XSK_CHUNK_BYTES 4096u
#define APUS_DPDK_XSK_TX_FRAMES   512u

struct apus_dpdk_xsk_config {
	struct rte_mempool *pool; /* one run of memory that begins at a page */
	unsigned ifindex;
	uint32_t ring_frames; /* of each receive ring; a power of two */
	uint32_t fill_frames; /* buffers that the kernel gets for each socket */
	int busy_budget;      /* 0: no busy polling */
	bool forces_copy, is_multi_buffer;
};

struct apus_dpdk_xsk;

/** Returns an empty set with room for so many sockets, or NULL without memory. */
struct apus_dpdk_xsk *apus_dpdk_xsk_create(const struct apus_dpdk_xsk_config *config,
					   uint32_t socket_count);
/** Opens a socket on a queue of the interface. Returns its descriptor, or a negative errno. */
int apus_dpdk_xsk_add(struct apus_dpdk_xsk *set, uint32_t queue);
/** True if the kernel copies frames although the configuration does not ask for it. */
bool apus_dpdk_xsk_lacks_zero_copy(const struct apus_dpdk_xsk *set);
/** Closes the sockets. The caller reclaims the buffers that were in their rings. NULL is allowed. */
void apus_dpdk_xsk_destroy(struct apus_dpdk_xsk *set);

/** As rte_eth_rx_burst() and rte_eth_tx_burst(), for single mbufs of the pool. Neither call waits. */
uint32_t apus_dpdk_xsk_rx(struct apus_dpdk_xsk *set, struct apus_mono now, uint32_t max,
			  struct rte_mbuf **frames_out);
uint32_t apus_dpdk_xsk_tx(struct apus_dpdk_xsk *set, struct rte_mbuf **frames, uint32_t count);
/** Wakes the kernel, and returns the number of descriptors that it has not sent yet. */
uint32_t apus_dpdk_xsk_unsent(struct apus_dpdk_xsk *set);

/** Frames that a socket has received. This call may run beside the two above. */
uint64_t apus_dpdk_xsk_received(const struct apus_dpdk_xsk *set, uint32_t socket_idx);

#endif
