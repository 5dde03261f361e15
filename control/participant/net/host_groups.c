/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps this host in the groups to which its writers send with a TTL of 0.
 *
 * Linux heeds that TTL only while the host is a member of the group. After the crash of the last local
 * reader, the feed would otherwise go onto the network until that reader's lease ends. The sockets
 * that hold these memberships have no port, so they receive nothing.
 */
#include "control/participant/net/feeds.h"
#include "control/participant/net/net.h"

#include "base/process_lock.h"

#include <netinet/in.h>
#include <stdlib.h>
#include <unistd.h>

struct apus_ctl_host_group {
	struct apus_ctl_host_group *next;
	struct apus_dp_addr group;
	uint32_t ifindex;
	int fd; /* neighbours in the list share a socket, as far as it has room */
	bool is_used;
};

static bool set_member(const struct apus_ctl_host_group *g, bool joins)
{
	struct ipv6_mreq v6 = {.ipv6mr_interface = g->ifindex};
	struct ip_mreqn v4 = {.imr_ifindex = (int)g->ifindex};

	memcpy(&v6.ipv6mr_multiaddr, g->group.ip, 16);
	memcpy(&v4.imr_multiaddr, g->group.ip + 12, 4);
	if (g->group.family == AF_INET6)
		return setsockopt(g->fd, IPPROTO_IPV6, joins ? IPV6_JOIN_GROUP : IPV6_LEAVE_GROUP,
				  &v6, sizeof(v6)) == 0;
	return setsockopt(g->fd, IPPROTO_IP, joins ? IP_ADD_MEMBERSHIP : IP_DROP_MEMBERSHIP, &v4,
			  sizeof(v4)) == 0;
}

static void use(struct apus_ctl_net *net, const struct apus_dp_addr *group, uint32_t ifindex)
{
	struct apus_ctl_host_group *first = net->host_groups, *g;

	for (g = first; g; g = g->next) {
		if (g->ifindex == ifindex && memcmp(g->group.ip, group->ip, 16) == 0) {
			g->is_used = true;
			return;
		}
	}
	g = malloc(sizeof(*g));
	if (!g)
		return;
	*g = (struct apus_ctl_host_group){first, *group, ifindex, first ? first->fd : -1, true};
	net->host_groups = g;
	if (first && set_member(g, true))
		return;
	g->fd = apus_close_on_fork(socket(group->family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
	if (g->fd >= 0 && set_member(g, true))
		return;
	if (g->fd >= 0)
		close(g->fd);
	net->host_groups = first;
	free(g);
}

void apus_ctl_host_groups_join(struct apus_participant *p, const struct apus_ctl_endpoint *writer)
{
	/* Relaxed: only holders of the participant's lock write it. */
	const struct apus_dp_writer_snapshot *s = atomic_load_explicit(
		&writer->own->local.writer_port->snapshot, memory_order_relaxed);

	for (uint32_t i = 0; s && !p->net->port && i < s->match_count; i++) {
		if (!(s->match[i].multicast.marks & APUS_DP_HOST_ONLY))
			continue;
		for (size_t k = 0; k < p->interface_count; k++)
			if (!p->interfaces[k].loopback)
				use(p->net, &s->match[i].multicast, p->interfaces[k].ifindex);
	}
}

void apus_ctl_host_groups_prune(struct apus_participant *p)
{
	int kept_fd = -1;

	if (!p->net->host_groups)
		return;
	for (struct apus_ctl_host_group *g = p->net->host_groups; g; g = g->next)
		g->is_used = false;
	for (const struct apus_writer *w = p->writers; w; w = w->next)
		apus_ctl_host_groups_join(p, w->endpoint);
	for (struct apus_ctl_host_group **link = &p->net->host_groups, *g; (g = *link);) {
		if (g->is_used) {
			kept_fd = g->fd;
			link = &g->next;
			continue;
		}
		if (g->fd == kept_fd || (g->next && g->next->fd == g->fd))
			(void)set_member(g, false);
		else
			close(g->fd);
		*link = g->next;
		free(g);
	}
}
