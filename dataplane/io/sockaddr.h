/* SPDX-License-Identifier: Apache-2.0 */
/* Transport addresses in the form of the socket API. */
#ifndef APUS_DATAPLANE_IO_SOCKADDR_H
#define APUS_DATAPLANE_IO_SOCKADDR_H

#include "dataplane/io/transport.h"

#include <netinet/in.h>

/* A socket address of either family; the kernel is told the size of the one in use. */
union apus_dp_sockaddr {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

/** Converts what the kernel reports about a sender. */
static inline void apus_dp_udp_addr_of(const union apus_dp_sockaddr *from,
				       struct apus_dp_addr *addr_out)
{
	memset(addr_out, 0, sizeof(*addr_out));
	addr_out->family = from->any.sa_family;
	if (addr_out->family == AF_INET6) {
		addr_out->port = ntohs(from->v6.sin6_port);
		memcpy(addr_out->ip, &from->v6.sin6_addr, 16);
	} else {
		addr_out->port = ntohs(from->v4.sin_port);
		memcpy(addr_out->ip + 12, &from->v4.sin_addr, 4);
	}
}

/** The other way; returns the size for the kernel. scope: link of a link-local IPv6 address, else 0. */
static inline socklen_t apus_dp_udp_sockaddr(const struct apus_dp_addr *addr, uint32_t scope,
					     union apus_dp_sockaddr *out)
{
	if (addr->family == AF_INET6) {
		out->v6 = (struct sockaddr_in6){.sin6_family = AF_INET6,
						.sin6_port = htons(addr->port),
						.sin6_scope_id = scope};
		memcpy(&out->v6.sin6_addr, addr->ip, 16);
		return sizeof(out->v6);
	}
	out->v4 = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(addr->port)};
	memcpy(&out->v4.sin_addr, addr->ip + 12, 4);
	return sizeof(out->v4);
}

#endif
