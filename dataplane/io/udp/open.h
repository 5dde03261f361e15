/* SPDX-License-Identifier: Apache-2.0 */
/* What open.c needs of udp.c while it opens a queue. */
#ifndef APUS_DATAPLANE_IO_UDP_OPEN_H
#define APUS_DATAPLANE_IO_UDP_OPEN_H

#include "dataplane/io/udp/udp.h"

#include <stdarg.h>
#include <stdio.h>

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

/** Opens the unicast socket and joins the configured groups. Returns 0 or an APUS_E… code. */
int apus_dp_udp_open_sockets(struct apus_dp_udp *u, struct reason why);

#endif
