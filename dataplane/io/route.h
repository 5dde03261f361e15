/* SPDX-License-Identifier: Apache-2.0 */
/* Asks the kernel through which interface a datagram would leave. */
#ifndef APUS_DATAPLANE_IO_ROUTE_H
#define APUS_DATAPLANE_IO_ROUTE_H

#include "dataplane/io/transport.h"

/** Recent answers. Zeroed it is empty. Its owner serialises all calls. */
struct apus_dp_routes {
	struct {
		uint8_t ip[16];
		uint32_t ifindex;
		struct apus_mono expires;
	} at[256];
};

/** True if the route to a host leads through none of `interfaces`. False also for this host, and if the kernel knows no
 *  route or does not answer. It makes system calls about once a second for each host. */
bool apus_dp_routes_lead_away(struct apus_dp_routes *routes, const struct apus_dp_addr *to,
			      const struct apus_dp_netif *interfaces, uint32_t count);

#endif
