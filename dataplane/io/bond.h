/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Two ports as one, for two networks. A bond does for DPDK what the kernel does for a socket: its queue
 * receives on both ports, joins groups on both, and chooses the port for each datagram that it sends.
 */
#ifndef APUS_DATAPLANE_IO_BOND_H
#define APUS_DATAPLANE_IO_BOND_H

#include "dataplane/io/plugin.h"

/**
 * Opens one port, or two if the second configuration names a device. `*plugin` is the library's table;
 * for two ports it becomes the table of the bond. Returns as port_open().
 */
int apus_dp_bond_open(const struct apus_dp_plugin **plugin,
		      const struct apus_dp_port_config configs[2], char *why, size_t why_bytes,
		      struct apus_dp_port **port_out);

/** Lists the one or two interfaces of such a port. Only those of a bond can lack carrier. Returns as
 *  port_netif(). Any thread; makes system calls. */
int apus_dp_bond_interfaces(const struct apus_dp_plugin *plugin, struct apus_dp_port *port,
			    uint16_t family, struct apus_dp_netif out[2], size_t *count_out);

/** How often the owner of a bond looks for a lost carrier. */
#define APUS_DP_BOND_CHECK_NS (50 * APUS_NS_PER_MS)

#endif
