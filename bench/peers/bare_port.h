/* SPDX-License-Identifier: Apache-2.0 */
/* A DPDK port with one queue pair and no stack, for the references that send bare frames. */
#ifndef APUS_BENCH_BARE_PORT_H
#define APUS_BENCH_BARE_PORT_H

#include <rte_ethdev.h>

/** Starts DPDK on the caller's core, and then the virtual device of the setting dpdk.port. Returns the pool of its
 *  frames, or ends the process. Once in a process. */
struct rte_mempool *bare_port_open(const char *device, uint16_t *port_out);

#endif
