/* SPDX-License-Identifier: Apache-2.0 */
/* See route.h. */
#include "dataplane/io/route.h"

#include "base/shared/cancel.h"

#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <unistd.h>

#define LIFETIME_NS APUS_NS_PER_SEC

struct message {
	struct nlmsghdr header;
	struct rtmsg route;
	uint8_t attributes[512];
};

static uint32_t interface_in(const struct message *answer, size_t bytes)
{
	struct rtattr attribute;
	uint32_t ifindex = 0;

	if (bytes < offsetof(struct message, attributes) ||
	    answer->header.nlmsg_type != RTM_NEWROUTE || answer->route.rtm_type == RTN_LOCAL)
		return 0;
	bytes -= offsetof(struct message, attributes);
	for (size_t at = 0; at + RTA_LENGTH(sizeof(ifindex)) <= bytes;
	     at += RTA_ALIGN(attribute.rta_len)) {
		memcpy(&attribute, answer->attributes + at, sizeof(attribute));
		if (attribute.rta_type == RTA_OIF)
			memcpy(&ifindex, answer->attributes + at + RTA_LENGTH(0), sizeof(ifindex));
		if (attribute.rta_len < sizeof(attribute))
			break;
	}
	return ifindex;
}

/* Returns the index of the route's interface, or 0. The kernel answers within the send. */
static uint32_t ask(const struct apus_dp_addr *to)
{
	APUS_DEFER_CANCEL;
	const uint16_t bytes = to->family == AF_INET ? 4 : 16;
	const struct rtattr destination = {RTA_LENGTH(bytes), RTA_DST};
	const uint32_t length = offsetof(struct message, attributes) + destination.rta_len;
	struct message m = {{length, RTM_GETROUTE, NLM_F_REQUEST},
			    {.rtm_family = to->family, .rtm_dst_len = (uint8_t)(8 * bytes)}};
	const int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
	ssize_t answered = 0;

	if (fd < 0)
		return 0;
	memcpy(m.attributes, &destination, sizeof(destination));
	memcpy(m.attributes + RTA_LENGTH(0), to->ip + sizeof(to->ip) - bytes, bytes);
	if (send(fd, &m, length, 0) == (ssize_t)length)
		answered = recv(fd, &m, sizeof(m), MSG_DONTWAIT);
	close(fd);
	return answered > 0 ? interface_in(&m, (size_t)answered) : 0;
}

bool apus_dp_routes_lead_away(struct apus_dp_routes *routes, const struct apus_dp_addr *to,
			      const struct apus_dp_netif *interfaces, uint32_t count)
{
	typeof(&routes->at[0]) known = &routes->at[to->ip[15] ^ to->ip[14]];
	struct apus_mono now;

	if (apus_dp_addr_is_multicast(to) || apus_dp_addr_is_loopback(to))
		return false;
	now = apus_mono_now();
	if (!apus_mono_before(now, known->expires) ||
	    memcmp(known->ip, to->ip, sizeof(to->ip)) != 0) {
		memcpy(known->ip, to->ip, sizeof(to->ip));
		known->ifindex = ask(to);
		known->expires = apus_mono_add(now, LIFETIME_NS);
	}
	for (uint32_t i = 0; i < count; i++)
		if (interfaces[i].ifindex == known->ifindex)
			return false;
	return known->ifindex != 0;
}
