/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Connected sockets for destinations on this host that single datagrams go to again and again.
 *
 * For a socket that is not connected the kernel looks up route and source address at each send: a tenth of what a
 * small datagram costs. So whoever of this host has been sent APUS_DP_UDP_DIRECT_AFTER single datagrams without many others in
 * between gets a socket of its own, with another source port; RTPS answers go to the announced locators. Only
 * 127.0.0.0/8 and ::1: there neither route nor source address ever changes, so nothing has to be watched. Nobody
 * receives from these sockets.
 *
 * A connected socket reports that nobody listened to the datagram before last, and does not send meanwhile: the
 * datagram then goes the common way, and the place is free again.
 */
#include "dataplane/io/udp/udp.h"

#include <unistd.h>

static bool is_loopback(const struct apus_dp_addr *to)
{
	static const uint8_t six[16] = {[15] = 1};

	return to->family == AF_INET ? to->ip[12] == 127 : memcmp(to->ip, six, sizeof(six)) == 0;
}

/* Connects the place's socket, which is made when it is first needed. False: not now. */
static bool connect_place(struct apus_dp_udp *u, struct apus_dp_udp_direct *d)
{
	union apus_dp_sockaddr to;
	socklen_t bytes = apus_dp_udp_sockaddr(&d->to, 0, &to);

	if (d->fd < 0) {
		d->fd = apus_dp_udp_socket_open(u->family);
		if (d->fd < 0)
			return false;
		apus_dp_udp_set_sndbuf(d->fd, u->config.sndbuf_bytes);
	}
	return connect(d->fd, &to.any, bytes) == 0;
}

void apus_dp_udp_direct_init(struct apus_dp_udp *u)
{
	for (int i = 0; i < APUS_DP_UDP_DIRECT_MAX; i++)
		u->direct[i] = (struct apus_dp_udp_direct){.fd = -1};
}

void apus_dp_udp_direct_fini(struct apus_dp_udp *u)
{
	for (int i = 0; i < APUS_DP_UDP_DIRECT_MAX; i++)
		if (u->direct[i].fd >= 0)
			close(u->direct[i].fd);
	apus_dp_udp_direct_init(u);
}

struct apus_dp_udp_direct *apus_dp_udp_direct_count(struct apus_dp_udp *u,
						    struct apus_dp_udp_direct *d,
						    const struct apus_dp_addr *to)
{
	if (!is_loopback(to))
		return NULL;
	if (!apus_dp_addr_equal(&d->to, to)) {
		if (d->count > 0) {
			d->count--;
			return NULL;
		}
		d->to = *to;
		d->connected = false;
	}
	if (++d->count < APUS_DP_UDP_DIRECT_AFTER)
		return NULL;
	d->connected = connect_place(u, d);
	d->count = d->connected ? APUS_DP_UDP_DIRECT_AFTER : 0;
	return d->connected ? d : NULL;
}
