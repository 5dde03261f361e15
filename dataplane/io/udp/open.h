/* SPDX-License-Identifier: Apache-2.0 */
/* What open.c, udp.c and groups.c share to open sockets. */
#ifndef APUS_DATAPLANE_IO_UDP_OPEN_H
#define APUS_DATAPLANE_IO_UDP_OPEN_H

#include "dataplane/io/udp/udp.h"

#include <stdarg.h>
#include <stdio.h>

#ifndef IP_MULTICAST_ALL
#define IP_MULTICAST_ALL 49
#endif
#ifndef IPV6_MULTICAST_ALL
#define IPV6_MULTICAST_ALL 29
#endif

/* Where a refusal is explained. */
struct reason {
	char *text;
	size_t bytes;
};

static inline void __attribute__((format(printf, 2, 3)))
say(struct reason why, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(why.text, why.bytes, format, args);
	va_end(args);
}

static inline bool group_valid(const struct apus_dp_group *group)
{
	return apus_dp_addr_is_multicast(&group->group) && group->group.port != 0;
}

static inline uint16_t family_of(const struct apus_dp_queue_config *config)
{
	return config->interfaces[0].family == AF_INET6 ? AF_INET6 : AF_INET;
}

static inline int set_int(int fd, int level, int option, int value)
{
	return setsockopt(fd, level, option, &value, sizeof(value));
}

static inline int bind_to(int fd, const struct apus_dp_addr *addr)
{
	union apus_dp_sockaddr address;
	socklen_t bytes = apus_dp_udp_sockaddr(addr, 0, &address);

	return bind(fd, &address.any, bytes);
}

/** Gives a group's socket a place, and returns that. On APUS_ELIMIT or APUS_EIO it closes the socket. */
int apus_dp_udp_add_socket(struct apus_dp_udp *u, const struct apus_dp_udp_socket *s);
/** apus_dp_udp_join() with an explanation. */
int apus_dp_udp_join_group(struct apus_dp_udp *u, const struct apus_dp_group *group,
			   struct reason why);
/** Leaves all groups on the configured links that are not among `interfaces`. */
void apus_dp_udp_leave_links(struct apus_dp_udp *u, const struct apus_dp_netif *interfaces,
			     uint32_t count);
/** Joins all groups on the configured links. It may open sockets. */
void apus_dp_udp_join_links(struct apus_dp_udp *u);

/** Opens the unicast socket and joins the configured groups. Returns 0 or an APUS_E… code. */
int apus_dp_udp_open_sockets(struct apus_dp_udp *u, struct reason why);

#endif
