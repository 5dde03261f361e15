/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The descriptors that DPDK's drivers open. The drivers set no close-on-exec flag, do not say which
 * descriptors they have, and leave some open. Apus finds them by comparing /proc/self/fd before and
 * after a call. The caller serialises the use of a list.
 */
#ifndef APUS_DPDK_KERNEL_DESCRIPTORS_H
#define APUS_DPDK_KERNEL_DESCRIPTORS_H

#include <stdint.h>

struct apus_dpdk_fd {
	int fd;
	int family;    /* of a socket, otherwise 0 */
	char name[56]; /* as /proc shows it; tells it from a later one with the same number */
};

struct apus_dpdk_fds {
	struct apus_dpdk_fd *items; /* in the order of their numbers */
	uint32_t count;
};

/** Lists the descriptors of the process. The list is empty without /proc or memory. */
struct apus_dpdk_fds apus_dpdk_fds_list(void);
/** Lists those that have appeared since `before`, and makes them close-on-exec. It leaves out the
 *  kinds that no driver opens, such as named files and IP sockets. */
struct apus_dpdk_fds apus_dpdk_fds_since(const struct apus_dpdk_fds *before);
void apus_dpdk_fds_free(struct apus_dpdk_fds *fds);

/** Reduces a list to what keeps a device busy, and keeps that from exec() and its mappings from
 *  fork(). With a `memif_socket`, only the Unix sockets of that name count. */
void apus_dpdk_fds_keep_devices(struct apus_dpdk_fds *fds, const char *memif_socket);
/** True if all are still open. */
bool apus_dpdk_fds_are_open(const struct apus_dpdk_fds *fds);
/** Closes those that are still open: all, or the sockets of a `family`. */
void apus_dpdk_fds_close(const struct apus_dpdk_fds *fds, int family);
/** Closes the listening sockets. Their numbers stay taken, because DPDK still watches them. */
void apus_dpdk_fds_stop_listening(const struct apus_dpdk_fds *fds);
uint32_t apus_dpdk_fds_count(const struct apus_dpdk_fds *fds, int family);

/** Frames for which an AF_XDP socket had no room or no buffer, since it was opened. */
uint64_t apus_dpdk_fds_xdp_drops(const struct apus_dpdk_fds *fds);
/** Frames that found the ring of an AF_PACKET socket full, since any caller last asked. */
uint64_t apus_dpdk_fds_take_packet_drops(const struct apus_dpdk_fds *fds);

#endif
