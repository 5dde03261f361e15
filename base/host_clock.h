/* SPDX-License-Identifier: Apache-2.0 */
/* Which processes can compare their monotonic times. */
#ifndef APUS_BASE_HOST_CLOCK_H
#define APUS_BASE_HOST_CLOCK_H

#include <stdint.h>

struct apus_host_clock {
	/** Names this boot of the kernel and this network namespace; 0: not known. Peers on the network with the
	 *  same id have the same clock, as all peers in shared memory have. */
	uint64_t id;
	int64_t offset_ns; /**< a time namespace puts the process's clock so far ahead of the host's */
};

/** Reads /proc. Any thread. */
struct apus_host_clock apus_host_clock_read(void);

#endif
