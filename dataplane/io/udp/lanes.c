/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Send sockets for single hosts, so that one destination cannot fill the buffer for all.
 *
 * The kernel charges a datagram to its socket until it has left the host. Datagrams that wait for
 * a slow link, or for the ARP reply of a host that has vanished, therefore use up the shared
 * socket's send buffer. A host that finds that buffer full gets a socket of its own, a lane. The
 * host that filled the buffer gets one too, and the shared socket drains.
 *
 * A lane has the queue's own port, and is not connected. Firewalls and queueing disciplines thus see
 * one flow, and a lane cannot overtake what the shared socket has queued. It is bound to a reserved
 * multicast address, so the kernel delivers nothing to it, and takes its source address from the route.
 */
#include "dataplane/io/udp/udp.h"
#include "base/shared/cancel.h"

#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define QUEUE_MIN_BYTES   16384
#define QUEUE_FIRST_BYTES 65536

static bool set_flag(int fd, int level, int option, int value)
{
	return setsockopt(fd, level, option, &value, sizeof(value)) == 0;
}

/* The shared socket allows the sharing only for this moment: a port that others can bind would no
 * longer claim a participant index. A lane goes on allowing it, for the next lane. */
static bool bind_beside(int fd, const struct apus_dp_udp *u)
{
	struct apus_dp_addr own = {.family = (uint8_t)u->family, .port = u->q.unicast_port};
	union apus_dp_sockaddr name;
	socklen_t bytes;
	bool is_bound;

	if (u->family == AF_INET6)
		memcpy(own.ip, (uint8_t[]){0xff, 0x0e}, 2); /* ff0e:: */
	else
		own.ip[12] = 224;
	bytes = apus_dp_udp_sockaddr(&own, 0, &name);
	is_bound = set_flag(u->socket[0].fd, SOL_SOCKET, SO_REUSEADDR, 1) &&
		   set_flag(fd, SOL_SOCKET, SO_REUSEADDR, 1) && bind(fd, &name.any, bytes) == 0;
	set_flag(u->socket[0].fd, SOL_SOCKET, SO_REUSEADDR, 0);
	return is_bound;
}

/* A socket that is bound to the loopback address cannot send to other hosts, and its lanes must not. */
static bool may_reach(const struct apus_dp_udp *u, const struct apus_dp_addr *host)
{
	union apus_dp_sockaddr name = {0};
	struct apus_dp_addr own;

	if (getsockname(u->socket[0].fd, &name.any, &(socklen_t){sizeof(name)}) != 0)
		return false;
	apus_dp_udp_addr_of(&name, &own);
	return !apus_dp_addr_is_loopback(&own) || apus_dp_addr_is_loopback(host) ||
	       apus_dp_addr_is_multicast(host);
}

static int open_lane(const struct apus_dp_udp *u, const struct apus_dp_addr *host)
{
	APUS_DEFER_CANCEL;
	const int fd = may_reach(u, host) ? apus_dp_udp_socket_open(u->family) : -1;

	if (fd < 0)
		return -1;
	/* With RECVERR, a full queueing discipline refuses a datagram instead of dropping it. */
	if (u->family == AF_INET6)
		set_flag(fd, IPPROTO_IPV6, IPV6_RECVERR, 1);
	else
		set_flag(fd, IPPROTO_IP, IP_RECVERR, 1);
	if (apus_dp_udp_prepare_sender(&u->config, fd) == 0 && bind_beside(fd, u))
		return fd;
	close(fd);
	return -1;
}

bool apus_dp_udp_close_idle_lane(struct apus_dp_udp *u, struct apus_dp_udp_lane *lane)
{
	APUS_DEFER_CANCEL;
	int queued_bytes;

	if (ioctl(lane->fd, SIOCOUTQ, &queued_bytes) == 0 && queued_bytes > 0)
		return false;
	close(lane->fd);
	*lane = u->lanes[--u->lane_count];
	return true;
}

void apus_dp_udp_size_lane(const struct apus_dp_udp *u, struct apus_dp_udp_lane *lane,
			   uint64_t bytes)
{
	bytes = bytes < u->q.sndbuf_bytes ? bytes : u->q.sndbuf_bytes;
	if (bytes == lane->buffer_bytes)
		return;
	lane->buffer_bytes = (uint32_t)bytes;
	set_flag(lane->fd, SOL_SOCKET, SO_SNDBUF, (int)bytes);
}

bool apus_dp_udp_add_lane(struct apus_dp_udp *u, const struct apus_dp_tx *tx)
{
	int fd;

	for (uint32_t i = 0; i < u->lane_count && u->lane_count == APUS_DP_UDP_LANE_MAX; i++)
		(void)apus_dp_udp_close_idle_lane(u, &u->lanes[i]);
	fd = u->lane_count < APUS_DP_UDP_LANE_MAX ? open_lane(u, &tx->to) : -1;
	if (fd < 0)
		return false;
	u->lanes[u->lane_count] = (struct apus_dp_udp_lane){.host = apus_dp_route_of(tx), .fd = fd};
	/* Until the link's rate is known. Several full buffers would hold seconds of a slow link (scene socket/lanes). */
	apus_dp_udp_size_lane(u, &u->lanes[u->lane_count++], QUEUE_FIRST_BYTES);
	apus_counter_add(&u->q.counters.lanes, 1);
	return true;
}

void apus_dp_udp_fit_lane(struct apus_dp_udp *u, struct apus_dp_udp_lane *lane, uint64_t bytes,
			  bool is_full)
{
	struct apus_mono now;
	bool has_paused;

	lane->taken_bytes += bytes;
	if (!is_full)
		return;
	now = apus_mono_now();
	/* Only a lane that has stayed full shows the rate of its link. */
	has_paused = now.ns - lane->refused.ns > APUS_DP_UDP_LANE_NS;
	lane->refused = now;
	if (!has_paused && now.ns - lane->sized.ns < APUS_DP_UDP_LANE_NS)
		return;
	if (!has_paused)
		apus_dp_udp_size_lane(u, lane,
				      lane->taken_bytes > QUEUE_MIN_BYTES ? lane->taken_bytes
									  : QUEUE_MIN_BYTES);
	lane->taken_bytes = 0;
	lane->sized = now;
}
