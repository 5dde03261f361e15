/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The sockets of a UDP queue: the unicast socket, and the places of the sockets that groups.c opens.
 */
#include "base/denial.h"
#include "base/log.h"
#include "base/process_lock.h"
#include "dataplane/io/udp/open.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/sock_diag.h>
#include <netinet/udp.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <unistd.h>

#ifndef SO_PREFER_BUSY_POLL
#define SO_PREFER_BUSY_POLL 69
#endif

int apus_dp_udp_result(int error)
{
	switch (error) {
	case EADDRINUSE: return APUS_EADDRINUSE;
	case EACCES:
	case EPERM: return APUS_EPERM;
	case ENODEV:
	case EADDRNOTAVAIL: return APUS_ENODEV;
	case ENOMEM:
	case ENOBUFS: return APUS_ENOMEM;
	default: return APUS_EIO;
	}
}

/* The plain option is capped by net.core.[rw]mem_max; the forcing one needs a privilege we may
 * lack. */
static void set_buffer(int fd, int force_option, int option, uint32_t bytes)
{
	int value = (int)bytes;

	if (bytes == 0)
		return;
	if (setsockopt(fd, SOL_SOCKET, force_option, &value, sizeof(value)) != 0)
		setsockopt(fd, SOL_SOCKET, option, &value, sizeof(value));
}

void apus_dp_udp_set_sndbuf(int fd, uint32_t bytes)
{
	set_buffer(fd, SO_SNDBUFFORCE, SO_SNDBUF, bytes);
}

/* Where multicast leaves is set even if there is only one interface: without it the kernel takes
 * the default route, and what was meant for loopback goes out onto the network. */
static int set_multicast_out(const struct apus_dp_queue_config *config, int fd)
{
	const struct apus_dp_netif *first = &config->interfaces[0];
	struct ip_mreqn mreq = {.imr_ifindex = (int)first->ifindex};

	if (first->family == AF_INET6) {
		if (set_int(fd, IPPROTO_IPV6, IPV6_MULTICAST_IF, (int)first->ifindex) != 0 ||
		    set_int(fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, config->multicast_ttl) != 0)
			return -1;
		return set_int(fd, IPPROTO_IPV6, IPV6_MULTICAST_LOOP, config->multicast_loop);
	}
	memcpy(&mreq.imr_address, first->ipv4, 4);
	if (setsockopt(fd, IPPROTO_IP, IP_MULTICAST_IF, &mreq, sizeof(mreq)) != 0)
		return -1;
	if (set_int(fd, IPPROTO_IP, IP_MULTICAST_TTL, config->multicast_ttl) != 0)
		return -1;
	return set_int(fd, IPPROTO_IP, IP_MULTICAST_LOOP, config->multicast_loop);
}

/* Without the Don't Fragment bit, a router with a smaller MTU fragments a datagram. With it, the
 * router drops the datagram, and many tunnels and firewalls lose the ICMP message that says so. */
int apus_dp_udp_prepare_sender(const struct apus_dp_queue_config *config, int fd)
{
	apus_dp_udp_set_sndbuf(fd, config->sndbuf_bytes);
	if (family_of(config) == AF_INET)
		set_int(fd, IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_DONT);
	return set_multicast_out(config, fd);
}

void apus_dp_udp_close_lanes(struct apus_dp_udp *u)
{
	while (u->lane_count > 0)
		close(u->lanes[--u->lane_count].fd);
}

/* Returns the option's value, or -1. */
static int get_int(int fd, int level, int option)
{
	socklen_t bytes = sizeof(int);
	int value;

	return getsockopt(fd, level, option, &value, &bytes) == 0 ? value : -1;
}

/* The kernel reports twice the size of a buffer, to cover its own bookkeeping. Before Linux 4.18
 * it ignores UDP_SEGMENT in a send, and a whole run would leave as one datagram. */
static void probe_kernel(struct apus_dp_udp *u, int fd)
{
	u->q.sndbuf_bytes = (uint32_t)(get_int(fd, SOL_SOCKET, SO_SNDBUF) / 2);
	u->q.lacks_segmentation = get_int(fd, SOL_UDP, UDP_SEGMENT) < 0;
	if (u->q.lacks_segmentation)
		u->segment_max_bytes = 0;
}

int apus_dp_udp_socket_open(uint16_t family)
{
	int fd = apus_close_on_fork(socket(family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
	int error;

	if (fd < 0 || family != AF_INET6 || set_int(fd, IPPROTO_IPV6, IPV6_V6ONLY, 1) == 0)
		return fd;
	error = errno;
	close(fd);
	errno = error;
	return -1;
}

int apus_dp_udp_bind_unicast(int fd, uint16_t family, bool loopback, uint16_t port)
{
	struct apus_dp_addr addr = {.family = family, .port = port};

	if (loopback && family == AF_INET)
		addr.ip[12] = 127;
	addr.ip[15] = loopback;
	return bind_to(fd, &addr);
}

int apus_dp_udp_own_port(int fd, uint16_t family, uint16_t *port_out)
{
	union apus_dp_sockaddr address;
	socklen_t bytes = sizeof(address);
	struct apus_dp_addr addr;

	memset(&address, 0, sizeof(address));
	if (getsockname(fd, &address.any, &bytes) != 0)
		return -1;
	apus_dp_udp_addr_of(&address, &addr);
	if (addr.family != family || addr.port == 0) {
		errno = EINVAL;
		return -1;
	}
	*port_out = addr.port;
	return 0;
}

/* A new socket bound as configured, or a duplicate of the adopted one: the original stays the
 * caller's until nothing can fail any more. Returns -1 with errno set. */
static int unicast_fd(const struct apus_dp_queue_config *config)
{
	bool home = !config->bind_any &&
		    apus_dp_netif_all_loopback(config->interfaces, config->interface_count);
	int fd, error;

	if (config->adopt_fd)
		return apus_close_on_fork(fcntl(config->unicast_fd, F_DUPFD_CLOEXEC, 0));
	fd = apus_dp_udp_socket_open(family_of(config));
	if (fd < 0)
		return -1;
	if (apus_dp_udp_bind_unicast(fd, family_of(config), home, config->unicast_port) == 0)
		return fd;
	error = errno;
	close(fd);
	errno = error;
	return -1;
}

/* A call that does not block polls once, whatever the time is. The preference keeps the NIC's
 * interrupt masked while polls go on, if the host defers interrupts. */
static void want_busy_poll(int fd, bool *has_warned)
{
	if (set_int(fd, SOL_SOCKET, SO_BUSY_POLL, APUS_DP_BUSY_POLL_US) != 0)
		apus_warn_once(
			has_warned,
			"socket.busy_poll: the kernel refuses SO_BUSY_POLL (%s), so datagrams "
			"wait for the interrupt. Give the process CAP_NET_ADMIN",
			strerror(errno));
	else if (set_int(fd, SOL_SOCKET, SO_PREFER_BUSY_POLL, 1) != 0)
		apus_warn_once(
			has_warned,
			"socket.busy_poll: the kernel refuses SO_PREFER_BUSY_POLL (%s), so "
			"interrupts compete with the polls. It needs CAP_NET_ADMIN and Linux 5.11",
			strerror(errno));
}

uint32_t apus_dp_udp_prepare_receiver(const struct apus_dp_queue_config *config, int fd,
				      uint32_t bytes, bool *has_warned)
{
	set_buffer(fd, SO_RCVBUFFORCE, SO_RCVBUF, bytes);
	apus_dp_udp_want_timestamps(fd, config->timestamps);
	if (config->busy_poll)
		want_busy_poll(fd, has_warned);
	return (uint32_t)(get_int(fd, SOL_SOCKET, SO_RCVBUF) / 2);
}

static int open_unicast(struct apus_dp_udp *u, struct reason why)
{
	const struct apus_dp_queue_config *config = &u->config;
	int fd = unicast_fd(config);
	int error;

	if (fd < 0) {
		error = errno;
		say(why, "UDP port %u: %s", config->unicast_port, strerror(error));
		return apus_dp_udp_result(error);
	}
	u->socket[0].fd = fd;
	u->socket[0].guess = 1;
	u->socket[0].serial = ++u->socket_changes;
	u->socket_count = 1;
	u->q.rcvbuf_bytes = apus_dp_udp_prepare_receiver(config, fd, config->rcvbuf_bytes,
							 &u->has_warned_of_busy_poll);
	u->q.has_timestamps = config->timestamps != APUS_DP_TIMESTAMPS_OFF;
	if (apus_dp_udp_own_port(fd, u->family, &u->q.unicast_port) == 0 &&
	    apus_dp_udp_prepare_sender(config, fd) == 0) {
		probe_kernel(u, fd);
		return 0;
	}
	error = errno;
	apus_note_denial("setsockopt()", -1);
	say(why, "multicast through %s: %s", config->interfaces[0].name, strerror(error));
	return apus_dp_udp_result(error);
}

void apus_dp_udp_socket_close(const struct apus_dp_udp_socket *s)
{
	for (uint32_t i = 0; i < s->holder_count; i++)
		close(s->holder_fd[i]);
	close(s->fd);
}

static int epoll_add(const struct apus_dp_udp *u, uint32_t socket_idx)
{
	struct epoll_event event = {.events = EPOLLIN, .data.u32 = socket_idx};

	if (u->uring) /* the kernel's thread empties the sockets, and sleepers watch its ring */
		return 0;
	return epoll_ctl(u->epoll_fd, EPOLL_CTL_ADD, u->socket[socket_idx].fd, &event);
}

int apus_dp_udp_add_socket(struct apus_dp_udp *u, const struct apus_dp_udp_socket *s)
{
	uint32_t place = 1;

	while (place < APUS_DP_UDP_SOCKET_MAX && u->socket[place].fd >= 0)
		place++;
	if (place == APUS_DP_UDP_SOCKET_MAX) {
		apus_dp_udp_socket_close(s);
		return APUS_ELIMIT;
	}
	apus_dp_udp_prepare_receiver(&u->config, s->fd, u->config.rcvbuf_bytes,
				     &u->has_warned_of_busy_poll);
	pthread_mutex_lock(&u->sockets_lock);
	u->socket[place] = *s;
	u->socket[place].serial = ++u->socket_changes;
	pthread_mutex_unlock(&u->sockets_lock);
	if (u->epoll_live && epoll_add(u, place) != 0) {
		apus_dp_udp_close_socket(u, place);
		return APUS_EIO;
	}
	if (place >= u->socket_count)
		u->socket_count = place + 1;
	u->calls_to_sweep = 0;
	return (int)place;
}

/* Under sockets_lock. The kernel's count wraps at 32 bits. */
static void collect_drops(struct apus_dp_udp *u, struct apus_dp_udp_socket *s)
{
	uint32_t memory[SK_MEMINFO_VARS] = {0};

	if (s->fd < 0 ||
	    getsockopt(s->fd, SOL_SOCKET, SO_MEMINFO, memory, &(socklen_t){sizeof(memory)}) != 0)
		return;
	u->overflows += memory[SK_MEMINFO_DROPS] - s->drops;
	s->drops = memory[SK_MEMINFO_DROPS];
}

uint64_t apus_dp_udp_overflows(struct apus_dp_queue *q)
{
	struct apus_dp_udp *u = apus_dp_udp_of(q);
	uint64_t sum;

	pthread_mutex_lock(&u->sockets_lock);
	for (uint32_t i = 0; i < APUS_DP_UDP_SOCKET_MAX; i++)
		collect_drops(u, &u->socket[i]);
	sum = u->overflows;
	pthread_mutex_unlock(&u->sockets_lock);
	return sum;
}

void apus_dp_udp_close_socket(struct apus_dp_udp *u, uint32_t socket_idx)
{
	pthread_mutex_lock(&u->sockets_lock);
	collect_drops(u, &u->socket[socket_idx]);
	apus_dp_udp_socket_close(&u->socket[socket_idx]);
	u->socket[socket_idx] = (struct apus_dp_udp_socket){.fd = -1};
	u->socket_changes++;
	pthread_mutex_unlock(&u->sockets_lock);
	while (u->socket_count > 1 && u->socket[u->socket_count - 1].fd < 0)
		u->socket_count--;
}

void apus_dp_udp_set_interfaces(struct apus_dp_queue *q, const struct apus_dp_netif *interfaces,
				uint32_t count)
{
	struct apus_dp_udp *u = apus_dp_udp_of(q);

	apus_dp_udp_leave_links(u, interfaces, count);
	memcpy(u->config.interfaces, interfaces, count * sizeof(*interfaces));
	u->config.interface_count = count;
	apus_dp_udp_join_links(u);
	apus_dp_udp_close_lanes(u); /* they would multicast through the old interface */
	set_multicast_out(&u->config, u->socket[0].fd);
}

void apus_dp_udp_show_rest(struct apus_dp_udp *u)
{
	const bool shows = u->epoll_live && apus_dp_udp_has_rest(u);

	if (u->rest.is_shown == shows)
		return;
	if (epoll_ctl(u->epoll_fd, shows ? EPOLL_CTL_ADD : EPOLL_CTL_DEL, u->rest_fd,
		      &(struct epoll_event){.events = EPOLLIN}) == 0)
		u->rest.is_shown = shows;
	apus_counter_add(&u->q.counters.syscalls, 1);
}

int apus_dp_udp_fd(struct apus_dp_queue *q)
{
	struct apus_dp_udp *u = apus_dp_udp_of(q);

	for (uint32_t i = 0; !u->epoll_live && i < u->socket_count; i++)
		if (u->socket[i].fd >= 0 && !u->socket[i].leaving && epoll_add(u, i) != 0 &&
		    errno != EEXIST)
			return APUS_EIO;
	u->epoll_live = true;
	apus_dp_udp_show_rest(u);
	return u->epoll_fd;
}

void apus_dp_udp_end_fd(struct apus_dp_queue *q)
{
	struct apus_dp_udp *u = apus_dp_udp_of(q);

	for (uint32_t i = 0; u->epoll_live && i < u->socket_count; i++)
		if (u->socket[i].fd >= 0)
			epoll_ctl(u->epoll_fd, EPOLL_CTL_DEL, u->socket[i].fd, NULL);
	u->epoll_live = false;
}

void *apus_dp_udp_map(size_t bytes)
{
	void *memory =
		mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	return memory == MAP_FAILED ? NULL : memory;
}

int apus_dp_udp_open_sockets(struct apus_dp_udp *u, struct reason why)
{
	int rc = open_unicast(u, why);

	if (u->epoll_fd < 0) {
		say(why, "no epoll descriptor");
		return APUS_EIO;
	}
	if (rc == 0)
		rc = apus_dp_members_reserve(&u->members, APUS_DP_JOINED_MAX);
	for (uint32_t i = 0; rc == 0 && i < u->config.group_count; i++) {
		rc = apus_dp_udp_join_group(u, &u->config.groups[i], why);
		if (rc == APUS_EEXIST)
			say(why, "a multicast group is listed twice");
	}
	return rc;
}
