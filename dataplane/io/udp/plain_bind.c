/* SPDX-License-Identifier: Apache-2.0 */
/* Opens the sockets of plain UDP ports, and keeps their memberships; see plain.h. */
#include "dataplane/io/udp/plain.h"

#include "base/shared/refusal.h"

#include <errno.h>
#include <linux/sock_diag.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <unistd.h>

/* The kernel doubles a socket's buffer size, and charges a frame with 2 to 4 KiB. */
#define BYTES_PER_DATAGRAM 2304

static int fail(struct reason why, const char *what)
{
	const int error = errno;

	say(why, "%s: %s", what, apus_refusal(error));
	return error == EMFILE || error == ENFILE ? APUS_ELIMIT : apus_dp_udp_result(error);
}

/* ---- sockets ----------------------------------------------------------------------------------- */

/* Returns the bytes that wait in the socket. The kernel's count wraps at 32 bits. */
static uint32_t collect_drops(struct apus_dp_plain_socket *s)
{
	uint32_t memory[SK_MEMINFO_VARS] = {};

	if (getsockopt(s->fd, SOL_SOCKET, SO_MEMINFO, memory, &(socklen_t){sizeof(memory)}) != 0)
		return 0;
	/* Relaxed: see the member. */
	atomic_fetch_add_explicit(&s->stream->dropped, memory[SK_MEMINFO_DROPS] - s->drops,
				  memory_order_relaxed);
	s->drops = memory[SK_MEMINFO_DROPS];
	return memory[SK_MEMINFO_RMEM_ALLOC];
}

void apus_dp_plain_sockets_measure(struct apus_dp_plain_queue *queue,
				   struct apus_dp_plain_usage *sum)
{
	for (struct apus_dp_plain_socket *s = apus_dp_plain_sockets_of(queue)->all; s; s = s->next)
		sum->waiting_bytes += collect_drops(s);
}

static void close_socket(struct apus_dp_plain_socket **link)
{
	struct apus_dp_plain_socket *s = *link;
	struct apus_dp_plain_sockets *q = s->queue;

	*link = s->next;
	q->last_ready = nullptr;
	for (struct apus_dp_plain_socket **ready = &q->first_ready; *ready;) {
		if (*ready == s) {
			*ready = s->next_ready;
		} else {
			q->last_ready = *ready;
			ready = &(*ready)->next_ready;
		}
	}
	if (q->latest == s)
		q->latest = q->all;
	if (q->sender == s)
		q->sender = nullptr;
	collect_drops(s);
	/* Another process may still hold the descriptor, which would then stay in the set. */
	epoll_ctl(apus_dp_plain_kernel_of(q->base.net)->epoll_fd, EPOLL_CTL_DEL, s->fd, nullptr);
	close(s->fd);
	free(s);
}

/* The new socket is the first of q->all, also if it could not be set up. */
static int open_socket(struct apus_dp_plain_sockets *q, struct apus_dp_plain_stream *stream,
		       struct reason why)
{
	struct apus_dp_plain_kernel *k = apus_dp_plain_kernel_of(q->base.net);
	const uint32_t bytes = q->length ? q->length * BYTES_PER_DATAGRAM : k->config.rcvbuf_bytes;
	struct apus_dp_plain_socket *s = malloc(sizeof(*s));
	struct epoll_event event = {.events = EPOLLIN | EPOLLET, .data.ptr = s};
	int fd;

	if (!s)
		return APUS_ENOMEM;
	fd = apus_dp_udp_socket_open(family_of(&k->config));
	if (fd < 0) {
		const int rc = fail(why, "no socket");

		free(s);
		return rc;
	}
	*s = (struct apus_dp_plain_socket){
		.fd = fd, .guess = 1, .stream = stream, .queue = q, .next = q->all};
	q->all = s;
	if (!q->latest)
		q->latest = s;
	if (apus_dp_udp_prepare_receiver(&k->config, fd, bytes, &k->has_warned_of_busy_poll) <
		    bytes &&
	    q->length) {
		say(why,
		    "queue_length %u needs a larger socket buffer; run: sysctl -w net.core.rmem_max=%u",
		    q->length, bytes);
		return APUS_ELIMIT;
	}
	return epoll_ctl(k->epoll_fd, EPOLL_CTL_ADD, fd, &event) == 0 ? 0 : fail(why, "epoll");
}

static int keep_to(int fd, const struct apus_dp_netif *link, struct reason why)
{
	return set_int(fd, SOL_SOCKET, SO_BINDTOIFINDEX, (int)link->ifindex) == 0
		       ? 0
		       : fail(why, link->name);
}

static int take_own_groups_only(int fd, const struct apus_dp_plain_stream *stream)
{
	return stream->to.family == AF_INET6 ? set_int(fd, IPPROTO_IPV6, IPV6_MULTICAST_ALL, 0)
					     : set_int(fd, IPPROTO_IP, IP_MULTICAST_ALL, 0);
}

/* ---- unicast and broadcast --------------------------------------------------------------------- */

static int open_sender(struct apus_dp_plain_sockets *q, struct apus_dp_plain_stream *stream,
		       struct apus_dp_plain_links links, struct reason why)
{
	const struct apus_dp_queue_config *config = &apus_dp_plain_kernel_of(q->base.net)->config;
	int rc = open_socket(q, stream, why);

	if (rc == 0 && links.is_named)
		rc = keep_to(q->all->fd, links.at, why);
	if (rc != 0)
		return rc;
	if (set_int(q->all->fd, SOL_SOCKET, SO_BROADCAST, 1) != 0 ||
	    take_own_groups_only(q->all->fd, stream) != 0 ||
	    apus_dp_udp_bind_unicast(q->all->fd, family_of(config),
				     !config->bind_any && !links.is_named, stream->to.port) != 0 ||
	    apus_dp_udp_own_port(q->all->fd, family_of(config), &stream->to.port) != 0)
		return fail(why, "the UDP port");
	q->sender = q->all;
	return 0;
}

static int bind_unicast(struct apus_dp_plain_sockets *q, struct apus_dp_plain_stream *stream,
			struct apus_dp_plain_links links, struct reason why)
{
	struct apus_dp_queue_config config = apus_dp_plain_kernel_of(q->base.net)->config;
	int rc = 0;

	/* An interface that comes back has a new index. Only a new socket may change to it. */
	if (q->sender && links.is_named && q->sender->links[0] != links.at->ifindex)
		apus_dp_plain_sockets_unbind(&q->base, stream);
	if (!q->sender)
		rc = open_sender(q, stream, links, why);
	if (rc != 0) {
		apus_dp_plain_sockets_unbind(&q->base, stream);
		return rc;
	}
	q->sender->links[0] = links.at->ifindex;
	config.interfaces[0] = *links.at;
	return apus_dp_udp_prepare_sender(&config, q->sender->fd) == 0 ? 0
								       : fail(why, links.at->name);
}

/* ---- groups ------------------------------------------------------------------------------------ */

static int set_membership(const struct apus_dp_plain_socket *s, uint32_t ifindex, bool joins)
{
	const struct apus_dp_plain_stream *stream = s->stream;
	const int level = stream->to.family == AF_INET6 ? IPPROTO_IPV6 : IPPROTO_IP;
	struct group_source_req one = {.gsr_interface = ifindex};
	struct group_req any = {.gr_interface = ifindex};
	union apus_dp_sockaddr address = {};

	memcpy(&any.gr_group, &address, apus_dp_udp_sockaddr(&stream->to, 0, &address));
	if (!joins || !stream->source.family)
		return setsockopt(s->fd, level, joins ? MCAST_JOIN_GROUP : MCAST_LEAVE_GROUP, &any,
				  sizeof(any));
	one.gsr_group = any.gr_group;
	memcpy(&one.gsr_source, &address, apus_dp_udp_sockaddr(&stream->source, 0, &address));
	return setsockopt(s->fd, level, MCAST_JOIN_SOURCE_GROUP, &one, sizeof(one));
}

static bool join_link(struct apus_dp_plain_socket *s, uint32_t ifindex)
{
	if (s->link_count == APUS_DP_PLAIN_SOCKET_LINKS || set_membership(s, ifindex, true) != 0)
		return false;
	s->links[s->link_count++] = ifindex;
	return true;
}

/* Binds the newest socket. The unicast socket shares its UDP port only meanwhile, so that no other program can
 * take its datagrams. */
static int bind_shared(const struct apus_dp_plain_sockets *q, const struct apus_dp_addr *own)
{
	const bool has_port = q->sender && q->sender->stream->to.port == own->port;
	int rc = set_int(q->all->fd, SOL_SOCKET, SO_REUSEADDR, 1);

	if (has_port)
		set_int(q->sender->fd, SOL_SOCKET, SO_REUSEADDR, 1);
	if (rc == 0)
		rc = bind_to(q->all->fd, own);
	if (has_port)
		set_int(q->sender->fd, SOL_SOCKET, SO_REUSEADDR, 0);
	return rc;
}

/* An IPv4 socket gets its group only from the interfaces that it has joined on. An IPv6 socket gets it from all,
 * unless it is bound to one. That also lets it bind to a link-local group. */
static int open_member(struct apus_dp_plain_sockets *q, struct apus_dp_plain_stream *stream,
		       const struct apus_dp_netif *link, bool is_named, struct reason why)
{
	const bool is_v6 = stream->to.family == AF_INET6;
	struct apus_dp_addr own = stream->to;
	int rc = open_socket(q, stream, why);

	if (rc == 0 && is_v6 && is_named)
		rc = keep_to(q->all->fd, link, why);
	if (rc != 0)
		return rc;
	if (is_v6 && !is_named && (own.ip[1] & 0x0f) <= 2)
		memset(own.ip, 0, sizeof(own.ip));
	if (take_own_groups_only(q->all->fd, stream) != 0 || bind_shared(q, &own) != 0)
		return fail(why, "the group's UDP port");
	if (join_link(q->all, link->ifindex))
		return 0;
	say(why, "no multicast on %s: %s", link->name, strerror(errno));
	return APUS_ENODEV;
}

static bool has_joined(const struct apus_dp_plain_sockets *q,
		       const struct apus_dp_plain_stream *stream, uint32_t ifindex)
{
	for (const struct apus_dp_plain_socket *s = q->all; s; s = s->next)
		for (uint32_t i = 0; s->stream == stream && i < s->link_count; i++)
			if (s->links[i] == ifindex)
				return true;
	return false;
}

static bool is_among(struct apus_dp_plain_links links, uint32_t ifindex)
{
	for (uint32_t i = 0; i < links.count; i++)
		if (links.at[i].ifindex == ifindex)
			return true;
	return false;
}

/* Leaves the stream's group on all other interfaces than `links`. */
static void leave_links(struct apus_dp_plain_sockets *q, const struct apus_dp_plain_stream *stream,
			struct apus_dp_plain_links links)
{
	for (struct apus_dp_plain_socket **link = &q->all, *s; (s = *link);) {
		for (uint32_t i = s->stream == stream ? s->link_count : 0; i-- > 0;) {
			if (is_among(links, s->links[i]))
				continue;
			set_membership(s, s->links[i], false);
			s->links[i] = s->links[--s->link_count];
		}
		if (s->stream == stream && s->link_count == 0)
			close_socket(link);
		else
			link = &s->next;
	}
}

/* A refusal on one interface does not keep the others from being joined. */
static int bind_group(struct apus_dp_plain_sockets *q, struct apus_dp_plain_stream *stream,
		      struct apus_dp_plain_links links, struct reason why)
{
	int rc = 0;

	leave_links(q, stream, links);
	for (const struct apus_dp_netif *link = links.at; link < links.at + links.count; link++) {
		struct apus_dp_plain_socket *s = q->all;

		if (has_joined(q, stream, link->ifindex))
			continue;
		while (s && (s->stream != stream || !join_link(s, link->ifindex)))
			s = s->next;
		if (!s) {
			const int result = open_member(q, stream, link, links.is_named, why);

			rc = result ? result : rc;
			leave_links(q, stream, links); /* closes a socket that has failed */
		}
	}
	return rc;
}

int apus_dp_plain_sockets_bind(struct apus_dp_plain_queue *queue,
			       struct apus_dp_plain_stream *stream,
			       struct apus_dp_plain_links links, char *why, size_t why_bytes)
{
	return (stream->group_idx < 0 ? bind_unicast : bind_group)(
		apus_dp_plain_sockets_of(queue), stream, links, (struct reason){why, why_bytes});
}

void apus_dp_plain_sockets_unbind(struct apus_dp_plain_queue *queue,
				  struct apus_dp_plain_stream *stream)
{
	leave_links(apus_dp_plain_sockets_of(queue), stream, (struct apus_dp_plain_links){});
}
