/* SPDX-License-Identifier: Apache-2.0 */
/* The socket calls, for non-blocking UDP over IPv4. No call reaches a real network. */
#include "tests/sim/kernel/network.h"

#include <ifaddrs.h>
#include <linux/sock_diag.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/udp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>

#define DEFAULT_BUFFER_BYTES 212992
#define DATAGRAM_MAX_BYTES   65507
#define FIRST_FREE_PORT      32768
#define ETH1_INDEX           3
/* What Linux takes, roughly, for a message, for each datagram of it, and for copying. */
#define SEND_NS      2500
#define SEGMENT_NS   400
#define RECEIVE_NS   500
#define BYTES_PER_NS 8

static struct host *host_of(const struct socket *s)
{
	return &sim_network.hosts[s->file.process->host];
}

static struct address address_of(const struct sockaddr_in *name)
{
	return (struct address){ntohl(name->sin_addr.s_addr), ntohs(name->sin_port)};
}

static struct sockaddr_in name_of(struct address address)
{
	return (struct sockaddr_in){AF_INET, htons(address.port), {htonl(address.ip)}};
}

static int socket_ready(struct file *file)
{
	const struct socket *s = (struct socket *)file;

	return (s->first ? POLLIN : 0) | (s->send_used < s->send_limit / 2 ? POLLOUT : 0);
}

static void dequeue(struct socket *s)
{
	struct packet *packet = s->first;

	s->first = packet->next;
	s->receive_used -= sim_buffer_bytes(packet);
	free(packet);
}

static void socket_close(struct file *file)
{
	struct socket *s = (struct socket *)file, **at = &host_of(s)->sockets;

	while (s->first)
		dequeue(s);
	while (*at && *at != s)
		at = &(*at)->next;
	if (*at)
		*at = s->next;
}

static const struct file_kind socket_kind = {socket_ready, socket_close};

/* A netlink socket opens and stays silent, because the interfaces never change. */
int __wrap_socket(int family, int type, int protocol)
{
	struct socket *s;
	int fd;

	if (family != AF_INET && family != AF_NETLINK)
		return sim_error(EAFNOSUPPORT);
	fd = sim_open(&socket_kind, sizeof(*s));
	s = sim_file(fd, NULL);
	s->send_limit = s->receive_limit = DEFAULT_BUFFER_BYTES;
	s->mtu_discovery = IP_PMTUDISC_WANT;
	s->loops_multicast = s->file.is_kept = true;
	return fd;
}

static bool is_taken(const struct socket *s, struct address own)
{
	for (const struct socket *other = host_of(s)->sockets; other; other = other->next)
		if (other->own.port == own.port && !other->file.process->is_dead &&
		    (!own.ip || !other->own.ip || own.ip == other->own.ip) &&
		    !(s->reuses_address && other->reuses_address))
			return true;
	return false;
}

static int bind_to(struct socket *s, struct address own)
{
	if (own.port && is_taken(s, own))
		return sim_error(EADDRINUSE);
	while (!own.port || is_taken(s, own))
		own.port = (uint16_t)(FIRST_FREE_PORT + sim_random(FIRST_FREE_PORT));
	s->own = own;
	s->next = host_of(s)->sockets;
	host_of(s)->sockets = s;
	return 0;
}

int __wrap_bind(int fd, const struct sockaddr_in *name, socklen_t bytes)
{
	return name->sin_family == AF_INET ? bind_to(sim_file(fd, &socket_kind), address_of(name))
					   : 0;
}

int __wrap_connect(int fd, const struct sockaddr_in *name, socklen_t bytes)
{
	((struct socket *)sim_file(fd, &socket_kind))->peer = address_of(name);
	return 0;
}

int __wrap_getsockname(int fd, struct sockaddr_in *name_out, socklen_t *bytes)
{
	*name_out = name_of(((struct socket *)sim_file(fd, &socket_kind))->own);
	*bytes = sizeof(*name_out);
	return 0;
}

/* --- options --- */

#define OPTION(level, name) ((level) << 16 | (name))

static int network_named(const void *request)
{
	return ((const struct ip_mreqn *)request)->imr_ifindex == ETH1_INDEX;
}

static uint64_t membership(const int *request)
{
	return sim_membership(ntohl((uint32_t)*request), network_named(request));
}

static int replace_group(struct socket *s, uint64_t old, uint64_t group)
{
	for (int i = 0; i < GROUPS_MAX; i++) {
		if (s->groups[i] == old) {
			s->groups[i] = group;
			return 0;
		}
	}
	return sim_error(old ? EADDRNOTAVAIL : ENOBUFS);
}

int __wrap_setsockopt(int fd, int level, int name, const int *value, socklen_t bytes)
{
	struct socket *s = sim_file(fd, &socket_kind);

	switch (OPTION(level, name)) {
	case OPTION(SOL_SOCKET, SO_SNDBUF):
	case OPTION(SOL_SOCKET, SO_SNDBUFFORCE): s->send_limit = 2 * MIN(*value, 1 << 29); break;
	case OPTION(SOL_SOCKET, SO_RCVBUF):
	case OPTION(SOL_SOCKET, SO_RCVBUFFORCE): s->receive_limit = 2 * MIN(*value, 1 << 29); break;
	case OPTION(SOL_SOCKET, SO_REUSEADDR): s->reuses_address = *value; break;
	case OPTION(SOL_IP, IP_MULTICAST_LOOP): s->loops_multicast = *value; break;
	case OPTION(SOL_IP, IP_MULTICAST_TTL): s->has_zero_ttl = *value == 0; break;
	case OPTION(SOL_IP, IP_MULTICAST_IF): s->multicast_network = network_named(value); break;
	case OPTION(SOL_IP, IP_MTU_DISCOVER): s->mtu_discovery = *value; break;
	case OPTION(SOL_IP, IP_ADD_MEMBERSHIP): return replace_group(s, 0, membership(value));
	case OPTION(SOL_IP, IP_DROP_MEMBERSHIP): return replace_group(s, membership(value), 0);
	default: break;
	}
	return 0;
}

int __wrap_getsockopt(int fd, int level, int name, int *value_out, const socklen_t *bytes)
{
	const struct socket *s = sim_file(fd, &socket_kind);
	const int memory[SK_MEMINFO_VARS] = {s->receive_used, s->receive_limit, s->send_used,
					     s->send_limit, [SK_MEMINFO_DROPS] = (int)s->drops};

	switch (OPTION(level, name)) {
	case OPTION(SOL_SOCKET, SO_SNDBUF): *value_out = s->send_limit; break;
	case OPTION(SOL_SOCKET, SO_RCVBUF): *value_out = s->receive_limit; break;
	case OPTION(SOL_SOCKET, SO_MEMINFO):
		memcpy(value_out, memory, MIN(*bytes, sizeof(memory)));
		break;
	case OPTION(SOL_IP, IP_MTU):
		*value_out = (int)sim_known_mtu(s->file.process->host, s->peer.ip);
		break;
	case OPTION(SOL_UDP, UDP_SEGMENT): *value_out = 0; break;
	default: return sim_error(ENOPROTOOPT);
	}
	return 0;
}

int __wrap_ioctl(int fd, unsigned long request, void *argument)
{
	const struct socket *s = sim_file(fd, &socket_kind);
	struct ifreq *interface = argument;

	sim_spend(CALL_NS);
	if (request == SIOCOUTQ)
		*(int *)argument = s->send_used;
	else if (request == SIOCGIFMTU)
		interface->ifr_mtu =
			strcmp(interface->ifr_name, "lo") ? (int)sim_network.mtu_bytes : 65536;
	else
		return sim_error(EOPNOTSUPP);
	return 0;
}

/* --- sending --- */

static size_t segment_bytes(struct msghdr *message)
{
	uint16_t bytes = 0;

	for (struct cmsghdr *c = CMSG_FIRSTHDR(message); c; c = CMSG_NXTHDR(message, c))
		if (c->cmsg_level == SOL_UDP && c->cmsg_type == UDP_SEGMENT)
			memcpy(&bytes, CMSG_DATA(c), sizeof(bytes));
	return bytes;
}

static int multicast_network(const struct socket *s, struct msghdr *message)
{
	for (struct cmsghdr *c = CMSG_FIRSTHDR(message); c; c = CMSG_NXTHDR(message, c))
		if (c->cmsg_level == SOL_IP && c->cmsg_type == IP_PKTINFO)
			return ((struct in_pktinfo *)CMSG_DATA(c))->ipi_ifindex == ETH1_INDEX;
	return s->multicast_network;
}

static struct address destination(const struct socket *s, const struct msghdr *message)
{
	return message->msg_name ? address_of(message->msg_name) : s->peer;
}

static int64_t largest_datagram(const struct socket *s, uint32_t to_ip)
{
	if (s->mtu_discovery == IP_PMTUDISC_DO)
		return sim_known_mtu(s->file.process->host, to_ip) - IP_UDP_BYTES;
	return s->mtu_discovery == IP_PMTUDISC_PROBE ? sim_network.mtu_bytes - IP_UDP_BYTES
						     : DATAGRAM_MAX_BYTES;
}

static void transmit(struct socket *s, struct msghdr *message, size_t piece_bytes)
{
	static uint8_t all[DATAGRAM_MAX_BYTES];
	size_t bytes = 0;

	for (size_t i = 0; i < message->msg_iovlen; bytes += message->msg_iov[i++].iov_len)
		if (message->msg_iov[i].iov_len)
			memcpy(all + bytes, message->msg_iov[i].iov_base,
			       message->msg_iov[i].iov_len);
	for (size_t at = 0; at < bytes; at += piece_bytes) {
		const size_t length = MIN(piece_bytes, bytes - at);
		struct packet *packet = allocate(sizeof(*packet) + length);

		packet->sender = s;
		packet->to = destination(s, message);
		packet->network = multicast_network(s, message);
		packet->length = (uint32_t)length;
		memcpy(packet->bytes, all + at, length);
		sim_transmit(packet);
	}
}

ssize_t __wrap_sendmsg(int fd, struct msghdr *message, int flags)
{
	struct socket *s = sim_file(fd, &socket_kind);
	size_t bytes = 0, piece_bytes = segment_bytes(message);

	for (size_t i = 0; i < message->msg_iovlen; i++)
		bytes += message->msg_iov[i].iov_len;
	if (bytes > DATAGRAM_MAX_BYTES || (int64_t)(piece_bytes ? piece_bytes : bytes) >
						  largest_datagram(s, destination(s, message).ip))
		return sim_error(EMSGSIZE);
	if ((int64_t)piece_bytes + IP_UDP_BYTES > sim_network.mtu_bytes)
		return sim_error(EINVAL);
	if (s->send_used >= s->send_limit) {
		sim_spend(CALL_NS);
		return sim_error(EAGAIN);
	}
	if (!s->own.port)
		bind_to(s, s->own);
	if (!piece_bytes)
		piece_bytes = DATAGRAM_MAX_BYTES;
	sim_spend((int64_t)(SEND_NS + howmany(bytes, piece_bytes) * SEGMENT_NS +
			    bytes / BYTES_PER_NS));
	transmit(s, message, piece_bytes);
	sim_activity(s->file.process);
	return (ssize_t)bytes;
}

ssize_t __wrap_sendto(int fd, void *from, size_t bytes, int flags, void *name, socklen_t name_bytes)
{
	return __wrap_sendmsg(
		fd, &(struct msghdr){name, name_bytes, &(struct iovec){from, bytes}, 1}, flags);
}

int __wrap_sendmmsg(int fd, struct mmsghdr *messages, unsigned count, int flags)
{
	unsigned sent = 0;

	for (ssize_t bytes;
	     sent < count && (bytes = __wrap_sendmsg(fd, &messages[sent].msg_hdr, flags)) >= 0;)
		messages[sent++].msg_len = (unsigned)bytes;
	return sent ? (int)sent : -1;
}

/* --- receiving --- */

static unsigned receive(struct socket *s, struct msghdr *message, int flags)
{
	const struct packet *packet = s->first;
	const unsigned length = packet->length;
	size_t copied = 0;

	for (size_t i = 0; i < message->msg_iovlen && copied < length; i++) {
		const size_t bytes = MIN(message->msg_iov[i].iov_len, length - copied);

		memcpy(message->msg_iov[i].iov_base, packet->bytes + copied, bytes);
		copied += bytes;
	}
	if (message->msg_name)
		*(struct sockaddr_in *)message->msg_name = name_of(packet->from);
	message->msg_namelen = sizeof(struct sockaddr_in);
	message->msg_controllen = 0;
	message->msg_flags = copied < length ? MSG_TRUNC : 0;
	if (!(flags & MSG_PEEK))
		dequeue(s);
	return flags & MSG_TRUNC ? length : (unsigned)copied;
}

int __wrap_recvmmsg(int fd, struct mmsghdr *messages, unsigned max, int flags, void *limit)
{
	struct socket *s = sim_file(fd, &socket_kind);
	int64_t cost_ns = CALL_NS;
	unsigned count = 0;

	if (!s->first)
		sim_polled_in_vain();
	for (; count < max && s->first; count++) {
		messages[count].msg_len = receive(s, &messages[count].msg_hdr, flags);
		cost_ns += RECEIVE_NS + messages[count].msg_len / BYTES_PER_NS;
		sim_self->empty_polls = 0;
	}
	if (count == 0)
		return sim_error(EAGAIN);
	sim_spend(cost_ns);
	return (int)count;
}

ssize_t __wrap_recvmsg(int fd, struct msghdr *message, int flags)
{
	struct mmsghdr one = {*message};

	if (__wrap_recvmmsg(fd, &one, 1, flags, NULL) < 0)
		return -1;
	*message = one.msg_hdr;
	return one.msg_len;
}

ssize_t __wrap_recvfrom(int fd, void *out, size_t bytes, int flags, void *name,
			socklen_t *name_bytes)
{
	if (name)
		*name_bytes = sizeof(struct sockaddr_in);
	return __wrap_recvmsg(fd, &(struct msghdr){name, 0, &(struct iovec){out, bytes}, 1}, flags);
}

ssize_t __wrap_recv(int fd, void *out, size_t bytes, int flags)
{
	return __wrap_recvfrom(fd, out, bytes, flags, NULL, NULL);
}

/* --- interfaces and names --- */

static char *const interface_names[1 + NETWORKS_MAX] = {"lo", "eth0", "eth1"};

int __wrap_getifaddrs(struct ifaddrs **list_out)
{
	struct {
		struct ifaddrs entry;
		struct sockaddr_in own, mask;
	} *list = allocate((1 + NETWORKS_MAX) * sizeof(*list));

	for (int i = 0; i <= sim_network.network_count; i++) {
		const uint32_t ip =
			i ? sim_own_ip(sim_self->process->host, i - 1) : INADDR_LOOPBACK;

		list[i].own = name_of((struct address){ip});
		list[i].mask =
			name_of((struct address){IN_CLASSA(ip) ? IN_CLASSA_NET : IN_CLASSB_NET});
		list[i].entry =
			(struct ifaddrs){i < sim_network.network_count ? &list[i + 1].entry : NULL,
					 interface_names[i],
					 IFF_UP | IFF_RUNNING | (i ? IFF_MULTICAST : IFF_LOOPBACK),
					 (void *)&list[i].own, (void *)&list[i].mask};
	}
	*list_out = &list->entry;
	return 0;
}

void __wrap_freeifaddrs(struct ifaddrs *list)
{
	free(list);
}

unsigned __wrap_if_nametoindex(const char *name)
{
	for (unsigned i = 0; i <= NETWORKS_MAX; i++)
		if (strcmp(name, interface_names[i]) == 0)
			return i + 1;
	return 0;
}

int __real_getaddrinfo(const char *, const char *, const struct addrinfo *, struct addrinfo **);

int __wrap_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
		       struct addrinfo **list_out)
{
	struct addrinfo numeric = *hints;

	numeric.ai_flags = AI_NUMERICHOST;
	return __real_getaddrinfo(host, port, &numeric, list_out);
}
