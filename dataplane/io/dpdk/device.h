/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One DPDK port: found or made, configured with its receive and transmit queues, started; its memory pools.
 *
 * Unless a driver has a thread of its own, pools are of the kind "one puts, one gets at a time": whoever does is ordered by the caller. A thread that is
 * preempted inside such a pool delays nobody, which DPDK's pools for many threads cannot say.
 */
#ifndef APUS_DPDK_DEVICE_H
#define APUS_DPDK_DEVICE_H

#include "dataplane/io/dpdk/driver/quirks.h"
#include "dataplane/io/dpdk/host.h"
#include "dataplane/io/dpdk/kernel/descriptors.h"
#include "dataplane/io/dpdk/kernel/filter.h"
#include "dataplane/io/dpdk/kernel/xsk.h"
#include "dataplane/io/dpdk/settings.h"

#include <rte_mbuf.h>

/** Frames taken or given at once. */
#define APUS_DPDK_BURST APUS_DP_PORT_BURST
/** Descriptors asked for of each queue; a driver may give fewer. */
#define APUS_DPDK_DESCRIPTORS   1024
#define APUS_DPDK_MTU_MIN_BYTES 576u
#define APUS_DPDK_MTU_MAX_BYTES 9000u

/** Ends a message that says that DPDK's memory is used up. */
#define APUS_DPDK_MEMORY_REMEDY \
	"reserve more huge pages, or without them set dpdk.eal = -m MEGABYTES"

/** A counter of the driver, which a reset may set back to 0. */
struct apus_dpdk_total {
	uint64_t sum, reading;
};

/** How far a driver is with a recovery of its own (RTE_ETH_EVENT_ERR_RECOVERING). */
enum apus_dpdk_recovery {
	APUS_DPDK_RECOVERY_NONE,
	APUS_DPDK_RECOVERY_RUNS,
	APUS_DPDK_RECOVERY_SUCCEEDED,
	APUS_DPDK_RECOVERY_FAILED,
};

struct apus_dpdk_device {
	uint16_t id;
	bool is_pci, is_started, is_promiscuous;
	bool is_plugged; /* `id` is valid */
	bool is_af_xdp, is_af_packet, is_memif, is_tap;
	bool wants_nic_times;    /* rx.timestamps = nic, on a PCI device */
	bool is_borrowed;        /* the application probed it, and closes it */
	bool has_mac;            /* `mac` is from the settings, not the device's */
	uint64_t owner;          /* our id as its owner in DPDK; 0: it is not claimed */
	int node;                /* NUMA node of its rings and pools, or SOCKET_ID_ANY */
	bool reassembles;        /* gives fragments put together, in frames longer than the MTU */
	bool attaches;           /* sends from memory that is not DPDK's */
	struct rte_device *card; /* for which that must be mapped; NULL: a virtual device */
	struct apus_dpdk_region *regions; /* region.h */
	struct apus_dpdk_host host;
	uint32_t queue_count; /* queue pairs */
	char name[64];
	uint8_t mac[6];
	uint32_t mtu_bytes;       /* of IP packets */
	uint32_t found_mtu_bytes; /* of the device before Apus configured it */
	uint32_t
		frame_bytes; /* data room of a buffer for one frame of the MTU, headroom included */
	uint32_t room_bytes; /* the same of a received frame */
	uint16_t rx_descriptors, tx_descriptors;
	uint64_t tx_offloads;                            /* enabled, RTE_ETH_TX_OFFLOAD_… */
	struct rte_mempool *pools[APUS_DPDK_QUEUES_MAX]; /* of each pair: frames in and out */
	uint32_t wanted_descriptors;                     /* dpdk.rx_descriptors */
	uint32_t least_descriptors;                      /* raises the default of that */
	uint32_t rx_ring_frames;                         /* frames that can wait for one queue */
	uint64_t missed; /* drops that neither the driver nor the kernel still counts */
	struct apus_dpdk_total driver_missed, rx_errors, tx_errors;
	struct apus_dpdk_fds fds; /* those of the driver that keep the device busy */
	struct apus_dpdk_filter filter;
	const char *unfiltered; /* why the port has no filter; "": the user has a program */
	bool takes_all;         /* the kernel loses its traffic to the port */
	int listener_fd;        /* kernel/listener.h; negative: none */
	int tagged_fd;          /* likewise */

	bool has_own_sockets; /* AF_XDP without DPDK's driver, so there is no `id` */
	struct apus_dpdk_xsk *sockets[APUS_DPDK_QUEUES_MAX];
	bool hides_tags; /* the interface carries VLAN tags beside the frames, where XDP cannot see them */
	uint32_t hosts_mtu_bytes; /* of the interface before the port raised it, or 0 */
	uint32_t umem_frames;     /* the buffers of each pool */
	uint32_t fill_frames; /* the buffers of each pool that are for the sockets' fill rings */

	struct apus_dpdk_quirks quirks;
	bool is_isolated; /* only flow rules bring frames; the kernel gets the rest */
	uint16_t vlans[APUS_DP_PORT_LINKS_MAX]; /* of the port's links; 0: untagged, or no link */
	bool has_vlan;
	uint16_t refused_vlan;
	bool filters_vlan;   /* the NIC's VLAN filter is on */
	int vlan_error;      /* the answer to the request to admit `refused_vlan` */
	bool never_attaches; /* see struct apus_dp_port_config */
	/* Set by the driver's events. The NIC thread clears it once it has dealt with the result. */
	_Atomic enum apus_dpdk_recovery recovery;
	unsigned timer_lcore; /* driver/quirks.h */
	int multicast_error;  /* the answer to the request for all multicast */
};

static inline enum apus_dpdk_recovery
apus_dpdk_device_recovery(const struct apus_dpdk_device *device)
{
	/* Seq_cst, pairs with the store in on_event() of nic.c. */
	return atomic_load(&device->recovery);
}

/** True if DPDK's control functions may be called for the device. */
static inline bool apus_dpdk_device_is_ready(const struct apus_dpdk_device *device)
{
	return device->is_plugged && apus_dpdk_device_recovery(device) == APUS_DPDK_RECOVERY_NONE;
}

/** True if its driver sends by a system call. A frame is then back by the time the next has left. */
static inline bool apus_dpdk_device_enters_kernel(const struct apus_dpdk_device *device)
{
	return device->is_af_xdp || device->is_af_packet;
}

/** True if the kernel's driver runs the link, and owns its multicast list. */
static inline bool apus_dpdk_device_shares_link(const struct apus_dpdk_device *device)
{
	return device->host.interface[0] != '\0';
}

/** xdp.c: true if our own sockets serve these arguments of an AF_XDP device. */
bool apus_dpdk_xdp_knows(const char *arguments);
/** Opens sockets on the claimed queues. Returns as apus_dpdk_device_open(). If the program cannot be
 *  attached, it sets `unfiltered` and returns APUS_ENOTSUP, or APUS_EAGAIN if that may pass. */
int apus_dpdk_xdp_open(const struct apus_dpdk_settings *s, struct apus_dpdk_device *device,
		       uint32_t frame_count, char *why, size_t why_bytes);
/** Keeps VLAN tags visible, or else keeps the groups of other VLANs out. For the NIC thread. */
void apus_dpdk_xdp_check_tags(struct apus_dpdk_device *device);
void apus_dpdk_xdp_close(struct apus_dpdk_device *device);

/**
 * Opens a device in the network namespace of the calling thread. frame_count: received frames that
 * queues may hold. Returns 0, APUS_ENODEV, APUS_EEXIST (another process has it; it, or the kernel, has our address), APUS_ENOMEM, APUS_EINVAL (an MTU or a number of queues it refuses), APUS_EIO; then nothing is left, and
 * `why` has a sentence. `before` lists the descriptors from before EAL started.
 */
int apus_dpdk_device_open(const struct apus_dpdk_settings *s, uint32_t frame_count,
			  const struct apus_dpdk_fds *before, char *why, size_t why_bytes,
			  struct apus_dpdk_device *device_out);

/** Stops and gives up what was opened, as far as it was. The pool must be full again, but for what the device
 *  itself holds. */
void apus_dpdk_device_close(struct apus_dpdk_device *device);

/** Closes a device that was removed, and keeps its pools. No thread may use them meanwhile, and only
 *  queues may hold buffers. */
void apus_dpdk_device_unplug(struct apus_dpdk_device *device);
/** Opens it again, under the same conditions and with the same MTU. Its id and MAC may change. */
int apus_dpdk_device_replug(const struct apus_dpdk_settings *s, struct apus_dpdk_device *device,
			    char *why, size_t why_bytes);
/** In the child of a fork: closes the descriptors that would keep the device busy. */
void apus_dpdk_device_disown(struct apus_dpdk_device *device);
/** nic_stats.c: frames that found the receive ring full. It also updates rx_errors and tx_errors. The
 *  caller serialises. */
uint64_t apus_dpdk_device_missed(struct apus_dpdk_device *device);
/** Saves those counts before the device is unplugged. */
void apus_dpdk_device_keep_counts(struct apus_dpdk_device *device);

/** Brings a device back that has asked for a reset; no thread may poll it meanwhile. Its multicast
 *  addresses and flow rules are gone afterwards. Returns 0, or an error with a sentence in `why`. */
int apus_dpdk_device_reset(struct apus_dpdk_device *device, char *why, size_t why_bytes);

/** Takes over a device that its driver has restarted. Its flow rules are gone afterwards. */
void apus_dpdk_device_rejoin(struct apus_dpdk_device *device);

/** Who uses a pool at the same time. */
enum apus_dpdk_pool_kind {
	APUS_DPDK_POOL_CLAIMED, /* one thread */
	APUS_DPDK_POOL_STAGED,  /* one that takes and one that gives */
	APUS_DPDK_POOL_SHARED,  /* any threads */
};

/** pool.c: a pool of `count` buffers of so much data room, headroom included. It lies on `node` if that has the
 *  memory. NULL: no memory. */
struct rte_mempool *apus_dpdk_pool_create(uint32_t count, uint32_t room_bytes,
					  enum apus_dpdk_pool_kind kind, int node);

/** A claimed pool for kernel/xsk.h, with at least that room. It takes none of DPDK's memory. */
struct rte_mempool *apus_dpdk_pool_create_umem(uint32_t count, uint32_t room_bytes);

/** The memory that each buffer of such a pool takes. */
uint32_t apus_dpdk_umem_object_bytes(uint32_t room_bytes);

/** How many queues hold a frame; under the claim. Valid only for AF_XDP, whose driver has no hash. */
static inline uint32_t *apus_dpdk_holders(struct rte_mbuf *frame)
{
	return &frame->hash.usr;
}

/** Returns to a claimed pool every buffer that no queue holds. The AF_XDP driver closes without
 *  freeing the buffers in its rings. */
void apus_dpdk_pool_reclaim(struct rte_mempool *pool);

struct rte_flow;

/** flow.c: asks the device to put datagrams for our address and a UDP port into one receive queue.
 *  NULL: it cannot. Creation time only. */
struct rte_flow *apus_dpdk_flow_steer(const struct apus_dpdk_device *device,
				      const struct apus_dp_addr *to, uint16_t queue_idx);
/** Likewise lets a destination into an isolated port; see apus_dpdk_filter_set() for its forms. */
struct rte_flow *apus_dpdk_flow_admit(const struct apus_dpdk_device *device,
				      const struct apus_dpdk_target *to);
/** Removes such a rule; NULL is allowed. */
void apus_dpdk_flow_destroy(const struct apus_dpdk_device *device, struct rte_flow *flow);

/** The speed of the link, or 0 while it is down. What is not known counts as a link of 1 Gbit/s. */
uint32_t apus_dpdk_device_speed_mbps(const struct apus_dpdk_device *device);

/** Whether the link is up; true where that is not known. */
static inline bool apus_dpdk_device_is_up(const struct apus_dpdk_device *device)
{
	return apus_dpdk_device_speed_mbps(device) > 0;
}

#endif
