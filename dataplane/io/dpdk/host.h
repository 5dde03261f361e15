/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the kernel knows of an interface that a virtual device takes over (AF_PACKET, AF_XDP), asked before DPDK is: its
 * drivers say little, late, or nothing. And the claims by which processes keep off what another one has: names of
 * sockets in the network namespace, which the kernel frees with their owner, however that ends.
 */
#ifndef APUS_DPDK_HOST_H
#define APUS_DPDK_HOST_H

#include "dataplane/io/dpdk/settings.h"

#include <net/if.h>

/** Most queue pairs of one port. */
#define APUS_DPDK_QUEUES_MAX 16
/** Most receive queues of an interface that an AF_XDP port takes. */
#define APUS_DPDK_HOST_QUEUES_MAX 256
/** Most claims of one port: its queues, an IPv4 and an IPv6 address on each VLAN, promiscuous mode. */
#define APUS_DPDK_CLAIMS_MAX (APUS_DPDK_HOST_QUEUES_MAX + 2 * APUS_DP_PORT_LINKS_MAX + 1)

/** The interface behind a port. */
struct apus_dpdk_host {
	char interface[IF_NAMESIZE]; /* "": there is none */
	unsigned ifindex;
	uint8_t mac[6];
	bool is_xdp;
	int watch_fd; /* one of the claims, bound to the interface by apus_dpdk_host_hear_all() */
	uint32_t queue_count; /* taken, of an AF_XDP port */
	uint16_t queues[APUS_DPDK_HOST_QUEUES_MAX];
	uint32_t found_queue_count; /* of the interface, at the claim */
	uint32_t claim_count;
	int claim_fd[APUS_DPDK_CLAIMS_MAX];
};

/**
 * Looks at the interface and claims what the port takes of it. In the network namespace of the calling thread.
 * Returns 0 (also for devices that are no interface of the kernel's), APUS_ENODEV (not there, or down), APUS_EEXIST
 * (another process has a queue of it; it, or the kernel, has our address), APUS_EINVAL (queues
 * it does not have), APUS_EIO; then `why` has a sentence, and nothing is claimed.
 * `ifindex` names the kernel's side of a shared NIC, and is otherwise 0.
 */
int apus_dpdk_host_claim(const struct apus_dpdk_settings *s, unsigned ifindex, char *why,
			 size_t why_bytes, struct apus_dpdk_host *host_out);

/** Also claims each receive queue that no other port has. */
void apus_dpdk_host_claim_all_queues(struct apus_dpdk_host *host);

/** True if the interface has gained or lost receive queues since the claim. */
bool apus_dpdk_host_has_other_queues(const struct apus_dpdk_host *host);

/** Joins or leaves a multicast MAC on the interface, after apus_dpdk_host_hear_all(). An untrusted
 *  virtual function ignores promiscuous mode. */
void apus_dpdk_host_set_member(const struct apus_dpdk_host *host, const uint8_t mac[6],
			       bool is_member);

/** Stops the NIC from stripping VLAN tags, which XDP would then not see. False: it goes on. */
bool apus_dpdk_host_keep_tags(const struct apus_dpdk_host *host);

/** Changes the MTU of the interface. False: it refuses. */
bool apus_dpdk_host_set_mtu(const struct apus_dpdk_host *host, uint32_t mtu_bytes);

/** Keeps the interface promiscuous until the claims are given up, or the process dies. The kernel
 *  counts who wants that; DPDK's drivers know only one flag for all. Returns 0 or a negative errno. */
int apus_dpdk_host_hear_all(struct apus_dpdk_host *host);

/** Whether that flag is set, as by `ip link set promisc on`. */
bool apus_dpdk_host_is_promiscuous(const struct apus_dpdk_host *host);

/** True if the interface has been deleted or moved since apus_dpdk_host_hear_all(), even if it is back. */
bool apus_dpdk_host_was_removed(const struct apus_dpdk_host *host);

/** True if the interface is up and has a carrier. */
bool apus_dpdk_host_is_running(const struct apus_dpdk_host *host);

/** Lists the kernel's addresses on the interface, each after a space. */
void apus_dpdk_host_addresses(const struct apus_dpdk_host *host, char *text_out, size_t text_bytes);

/** Frames that the kernel could not hand to an interface, which for a tap device means its reader. */
uint64_t apus_dpdk_host_tx_drops(unsigned ifindex);

/** Gives the claims up. */
void apus_dpdk_host_release(struct apus_dpdk_host *host);

/** Whether something about the interface keeps traffic away, which may end by itself: a sentence. False: nothing. */
bool apus_dpdk_host_warning(const struct apus_dpdk_host *host, char *text_out, size_t text_bytes);

/** The version of IGMP (AF_INET) or MLD that a sysctl forces on the interface, or 0. */
uint32_t apus_dpdk_host_forced_version(const struct apus_dpdk_host *host, int family);

/** The MTU of the interface, 0 if it is not known. */
uint32_t apus_dpdk_host_mtu(const struct apus_dpdk_host *host);

/** The value of one of a device's arguments, "iface=…,…"; "" if it is not there. */
void apus_dpdk_argument(const char *arguments, const char *key, char *value_out, size_t bytes);

/** The number that an argument has, or `fallback`. */
uint32_t apus_dpdk_number(const char *arguments, const char *key, uint32_t fallback);

#endif
