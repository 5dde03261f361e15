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

/** The first (0) or second (1) port of the library behind such a port, or NULL. */
struct apus_dp_port *apus_dp_bond_side(const struct apus_dp_plugin *plugin,
				       struct apus_dp_port *port, int side);

/** What decides through which of two ports a datagram leaves. */
struct apus_dp_subnet {
	struct apus_dp_addr own;
	uint32_t host_bits; /* of that address, behind the subnet's prefix */
	bool has_gateway;
};

/** The subnet of a port. An address that does not parse gives the family 0. */
struct apus_dp_subnet apus_dp_bond_subnet(const struct apus_dp_port_config *config);
/** True if a datagram leaves through the second of two ports. Multicast takes the first. */
bool apus_dp_bond_is_second_nearer(const struct apus_dp_subnet subnets[2],
				   const struct apus_dp_addr *to);

/** How often the owner of a bond looks for a lost carrier. */
#define APUS_DP_BOND_CHECK_NS (50 * APUS_NS_PER_MS)

#endif
