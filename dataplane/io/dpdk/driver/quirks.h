/* SPDX-License-Identifier: Apache-2.0 */
/* What a NIC's driver needs but does not report. The facts are from the sources of DPDK 22.11 and 24.11. */
#ifndef APUS_DPDK_DRIVER_QUIRKS_H
#define APUS_DPDK_DRIVER_QUIRKS_H

#include <stdint.h>

struct apus_dpdk_quirks {
	uint32_t groups_max;      /* the driver cuts a longer multicast list, and reports success */
	uint32_t mtu_max_bytes;   /* the driver accepts a larger MTU, and splits the frames */
	bool is_virtual_function; /* all-multicast may succeed without effect */
	bool can_isolate;         /* flow rules divide the port between Apus and the kernel */
	bool needs_timers;        /* the watchdog is an rte_timer */
	bool shares_pool;         /* a thread of the driver may take and free mbufs */
	bool lacks_fragment_masks;
	bool rounds_to_power_of_two; /* the size of a receive buffer, downwards */
};

struct apus_dpdk_quirks apus_dpdk_quirks_of(const char *driver);

/*
 * A driver's timers belong to the lcore that has started the device. Such a port gets an lcore id of
 * its own, so that it never runs the application's timers. The id passes from the thread that opens
 * the port to the thread that watches it.
 */

/** Gives a new id to the calling thread, which must be Apus's. Returns it, or LCORE_ID_ANY. */
unsigned apus_dpdk_timers_open(void);
/** Gives the id to the calling thread, likewise, and runs the timers that are due. */
void apus_dpdk_timers_run(unsigned lcore);
/** Frees the id, on any thread. This call and the one above ignore LCORE_ID_ANY. */
void apus_dpdk_timers_close(unsigned lcore);

#endif
