/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The multicast groups of a UDP queue.
 *
 * The first groups get a socket each, bound to the group's address. Further groups share sockets, so that
 * hundreds of topics need few descriptors and receive calls. A shared socket is bound to every address,
 * and takes as many groups as the kernel allows it. No group uses the unicast socket: that would need
 * SO_REUSEADDR, and two processes could then steal each other's datagrams.
 */
#include "dataplane/io/udp/open.h"

#include <errno.h>
#include <linux/filter.h>
#include <sys/epoll.h>
#include <unistd.h>

/* A queue with this many groups lets further ones share sockets. */
#define OWN_SOCKETS 8
/* The kernel searches a socket's memberships for each datagram. */
#define SHARED_GROUPS_MAX 32

/* ---- links ----------------------------------------------------------------------------------- */

/* Joins or leaves a group on one link. */
static int membership(int fd, bool joins, const struct apus_dp_netif *link,
		      const struct apus_dp_addr *group)
{
	struct ipv6_mreq mreq6 = {.ipv6mr_interface = link->ifindex};
	struct ip_mreqn mreq = {.imr_ifindex = (int)link->ifindex};

	if (group->family == AF_INET6) {
		memcpy(&mreq6.ipv6mr_multiaddr, group->ip, 16);
		return setsockopt(fd, IPPROTO_IPV6,
				  joins ? IPV6_ADD_MEMBERSHIP : IPV6_DROP_MEMBERSHIP, &mreq6,
				  sizeof(mreq6));
	}
	memcpy(&mreq.imr_multiaddr, group->ip + 12, 4);
	memcpy(&mreq.imr_address, link->ipv4, 4);
	return setsockopt(fd, IPPROTO_IP, joins ? IP_ADD_MEMBERSHIP : IP_DROP_MEMBERSHIP, &mreq,
			  sizeof(mreq));
}

/* A socket has room for net.ipv4.igmp_max_memberships, 20 by default. Further sockets hold the other
 * memberships of a single group, and IP_MULTICAST_ALL lets the group's socket receive from those links. */
static int join_link(struct apus_dp_udp_socket *s, const struct apus_dp_netif *link,
		     const struct apus_dp_addr *group)
{
	int fd = s->fd;

	for (uint32_t i = 0; membership(fd, true, link, group) != 0; fd = s->holder_fd[i++]) {
		if (errno == EADDRINUSE) /* two addresses of one link are one membership */
			return 0;
		s->is_full |= errno == ENOBUFS || errno == ENOMEM;
		if (errno != ENOBUFS || group->family != AF_INET || s->is_shared ||
		    i == APUS_DP_UDP_HOLDER_MAX)
			return -1;
		if (i < s->holder_count)
			continue;
		s->holder_fd[i] = apus_dp_udp_socket_open(AF_INET);
		if (s->holder_fd[i] < 0)
			return -1;
		s->holder_count++;
		set_int(s->fd, IPPROTO_IP, IP_MULTICAST_ALL, 1);
	}
	return 0;
}

/* The link is named by its index only, because its address may be gone already. */
static void leave_link(const struct apus_dp_udp_socket *s, uint32_t ifindex,
		       const struct apus_dp_addr *group)
{
	const struct apus_dp_netif link = {.ifindex = ifindex};

	membership(s->fd, false, &link, group);
	for (uint32_t i = 0; i < s->holder_count; i++)
		membership(s->holder_fd[i], false, &link, group);
}

static void leave_everywhere(const struct apus_dp_udp *u, const struct apus_dp_udp_socket *s,
			     const struct apus_dp_addr *group)
{
	for (uint32_t i = 0; i < u->config.interface_count; i++)
		leave_link(s, u->config.interfaces[i].ifindex, group);
}

/* Joins on all links or on none. */
static bool join_everywhere(const struct apus_dp_udp *u, struct apus_dp_udp_socket *s,
			    const struct apus_dp_addr *group, struct reason why)
{
	for (uint32_t i = 0; i < u->config.interface_count; i++) {
		if (join_link(s, &u->config.interfaces[i], group) == 0)
			continue;
		say(why, "no multicast on %s: %s", u->config.interfaces[i].name, strerror(errno));
		leave_everywhere(u, s, group);
		return false;
	}
	s->group_count++;
	return true;
}

/* ---- sockets --------------------------------------------------------------------------------- */

/* A socket that is bound to every address would get unicast from networks that we do not use. */
static int refuse_unicast(int fd, uint16_t family)
{
	const bool is_v6 = family == AF_INET6;
	struct sock_filter code[] = {
		/* The first byte of the destination address. */
		BPF_STMT(BPF_LD | BPF_B | BPF_ABS, (uint32_t)SKF_NET_OFF + (is_v6 ? 24 : 16)),
		BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, is_v6 ? 0xff : 224, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, UINT32_MAX),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	const struct sock_fprog program = {APUS_ARRAY_LENGTH(code), code};

	return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program));
}

/* With IP_MULTICAST_ALL, the socket would also get what other sockets have joined. A link-local group
 * of IPv6 can be bound on one link only, so an IPv6 socket is always bound to every address. */
static int bind_group(const struct apus_dp_udp_socket *s, const struct apus_dp_addr *group)
{
	const struct apus_dp_addr every = {.family = group->family, .port = group->port};
	const bool is_v6 = group->family == AF_INET6;

	if (set_int(s->fd, SOL_SOCKET, SO_REUSEADDR, 1) != 0 ||
	    set_int(s->fd, is_v6 ? IPPROTO_IPV6 : IPPROTO_IP,
		    is_v6 ? IPV6_MULTICAST_ALL : IP_MULTICAST_ALL, 0) != 0 ||
	    (s->is_shared && refuse_unicast(s->fd, group->family) != 0))
		return -1;
	return bind_to(s->fd, is_v6 || s->is_shared ? &every : group);
}

/* Returns the place of a new socket that has joined the group, or an error. */
static int open_socket(struct apus_dp_udp *u, const struct apus_dp_addr *group, bool is_shared,
		       struct reason why)
{
	struct apus_dp_udp_socket s = {.fd = apus_dp_udp_socket_open(group->family),
				       .port = group->port,
				       .guess = 1,
				       .is_shared = is_shared};

	if (s.fd < 0 || bind_group(&s, group) != 0) {
		int error = errno;

		if (s.fd >= 0)
			close(s.fd);
		say(why, "multicast port %u: %s", group->port, strerror(error));
		return apus_dp_udp_result(error);
	}
	if (join_everywhere(u, &s, group, why))
		return apus_dp_udp_add_socket(u, &s);
	apus_dp_udp_socket_close(&s);
	return APUS_ENODEV;
}

/* Returns the place of a socket that has joined the group, or an error. */
static int place_group(struct apus_dp_udp *u, const struct apus_dp_addr *group, struct reason why)
{
	int place = APUS_ENOENT;

	for (uint32_t i = 1; i < u->socket_count; i++) {
		struct apus_dp_udp_socket *s = &u->socket[i];

		if (s->is_shared && !s->is_full && s->port == group->port && s->group_count > 0 &&
		    s->group_count < SHARED_GROUPS_MAX && join_everywhere(u, s, group, why))
			return (int)i;
	}
	if (u->members.count >= OWN_SOCKETS)
		place = open_socket(u, group, true, why);
	/* One group can have more links than a shared socket has room for. */
	return place > 0 ? place : open_socket(u, group, false, why);
}

/* ---- groups ---------------------------------------------------------------------------------- */

int apus_dp_udp_join_group(struct apus_dp_udp *u, const struct apus_dp_group *group,
			   struct reason why)
{
	int rc;

	if (!group_valid(group) || group->group.family != u->family)
		return APUS_EINVAL;
	if (apus_dp_members_find(&u->members, &group->group))
		return APUS_EEXIST;
	rc = apus_dp_members_reserve(&u->members, APUS_DP_JOINED_MAX);
	if (rc == 0)
		rc = place_group(u, &group->group, why);
	if (rc < 0)
		return rc;
	apus_dp_members_add(&u->members, &group->group, (uint8_t)rc);
	return 0;
}

int apus_dp_udp_join(struct apus_dp_queue *q, const struct apus_dp_group *group)
{
	char unread[1];

	return apus_dp_udp_join_group(apus_dp_udp_of(q), group,
				      (struct reason){unread, sizeof(unread)});
}

int apus_dp_udp_drop_group(struct apus_dp_udp *u, const struct apus_dp_group *group)
{
	struct apus_dp_member *m = apus_dp_members_find(&u->members, &group->group);
	struct apus_dp_udp_socket *s;

	if (!m)
		return APUS_ENOENT;
	s = &u->socket[m->owner];
	apus_dp_members_remove(&u->members, m);
	leave_everywhere(u, s, &group->group);
	s->is_full = false;
	if (--s->group_count > 0)
		return 0;
	/* Explicit, because io_uring may keep the socket alive beyond our close. */
	if (u->epoll_live)
		epoll_ctl(u->epoll_fd, EPOLL_CTL_DEL, s->fd, NULL);
	return (int)(s - u->socket);
}

/* ---- changes of the interfaces --------------------------------------------------------------- */

static bool has_link(const struct apus_dp_netif *interfaces, uint32_t count, uint32_t ifindex)
{
	for (uint32_t i = 0; i < count; i++)
		if (interfaces[i].ifindex == ifindex)
			return true;
	return false;
}

void apus_dp_udp_leave_links(struct apus_dp_udp *u, const struct apus_dp_netif *interfaces,
			     uint32_t count)
{
	for (uint32_t i = 0; i < u->config.interface_count; i++) {
		const uint32_t ifindex = u->config.interfaces[i].ifindex;

		if (has_link(interfaces, count, ifindex))
			continue;
		for (uint32_t k = 0; k < u->members.count; k++)
			leave_link(&u->socket[u->members.at[k].owner], ifindex,
				   &u->members.at[k].group);
	}
}

/* The new socket joins before the old one leaves, so no datagram is lost. */
static void move_group(struct apus_dp_udp *u, struct apus_dp_member *m)
{
	struct apus_dp_udp_socket *old = &u->socket[m->owner];
	char unread[1];
	const int place = place_group(u, &m->group, (struct reason){unread, sizeof(unread)});

	if (place < 0)
		return;
	leave_everywhere(u, old, &m->group);
	old->group_count--;
	m->owner = (uint8_t)place;
}

void apus_dp_udp_join_links(struct apus_dp_udp *u)
{
	for (uint32_t i = 0; i < u->members.count; i++) {
		struct apus_dp_member *m = &u->members.at[i];
		struct apus_dp_udp_socket *s = &u->socket[m->owner];

		/* One link at a time: a refusal must not keep the others from being joined. */
		s->is_full = false;
		for (uint32_t k = 0; k < u->config.interface_count; k++)
			join_link(s, &u->config.interfaces[k], &m->group);
		if (s->is_full && s->group_count > 1)
			move_group(u, m);
	}
}
