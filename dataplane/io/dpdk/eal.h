/* SPDX-License-Identifier: Apache-2.0 */
/*
 * DPDK's environment (EAL), started once a process, quietly: from a thread of its own, so that the caller's thread
 * keeps its cores, its signals and its lcore id, without telemetry, without files other processes could trip over,
 * and with its log redirected (log.h). Once started it stays: DPDK cannot start twice.
 *
 * An application that has started EAL itself keeps its own, and its log; ports are then added to it.
 */
#ifndef APUS_DPDK_EAL_H
#define APUS_DPDK_EAL_H

#include <stdbool.h>
#include <stddef.h>

/** What the first port of the process decides. */
struct apus_dpdk_eal_config {
	const char *extra; /* further arguments, separated by spaces; never NULL */
	const char
		*pci; /* address of the device to be probed, or NULL: the PCI bus is left alone */
	const char *pci_arguments; /* of that device; never NULL */
	bool hugepages;            /* take them if the host has enough that are free */
	unsigned pair_count;       /* queue pairs of that port, 1…: each has buffers of its own */
	unsigned user_count;       /* queues that will be opened on it, likewise */
	unsigned frames_mb;        /* for the frames that exceed those of the default settings */
	unsigned more_ports;       /* further ports like it */
};

/**
 * Starts EAL if nobody has. Serialised by the caller.
 * Returns 0, APUS_EINVAL (an argument of `extra` is refused), APUS_ENOTSUP (a PCI device is wanted, but EAL runs
 * without that bus), APUS_EPERM, APUS_ENOMEM, APUS_EIO; then `why` names the cause.
 */
int apus_dpdk_eal_start(const struct apus_dpdk_eal_config *config, char *why, size_t why_bytes);

/** True if Apus has started EAL, so that no other code will clean it up. */
bool apus_dpdk_eal_is_ours(void);

/** True once, if the device at this PCI address was probed because Apus started EAL. */
bool apus_dpdk_eal_take_probed(const char *address);

#endif
