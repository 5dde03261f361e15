/* SPDX-License-Identifier: Apache-2.0 */
/* The data calls of <apus/udp.h>. */
#include "base/error.h"
#include "dataplane/api/entity.h"
#include "dataplane/worker/plain.h"

#include <arpa/inet.h>
#include <sys/param.h>

int apus_udp_receive(struct apus_udp *udp, struct apus_datagram *datagrams_out, uint32_t max)
{
	if (!udp || !datagrams_out || max == 0)
		return apus_fail_argument();
	if (!apus_dp_alive(udp->fork_count))
		return APUS_ECLOSED;
	apus_dp_worker_take_data_turn(udp->worker);
	apus_dp_plain_lend(udp, MIN(max, APUS_UDP_BURST_MAX));
	apus_dp_worker_end_turn(udp->worker);
	/* Only the receiving thread uses what is lent. */
	for (uint32_t i = 0; i < udp->lent_count; i++) {
		const struct apus_dp_rx *rx = &udp->lent[i];

		apus_dp_udp_sockaddr(&rx->from, 0, &udp->senders[i]);
		datagrams_out[i] = (struct apus_datagram){rx->bytes, rx->length,
							  &udp->senders[i].any, rx->received_ns};
	}
	return (int)udp->lent_count;
}

static int read_destination(const struct apus_udp *udp, const struct sockaddr *to,
			    struct apus_dp_addr *addr_out)
{
	union apus_dp_sockaddr copy;

	if (to->sa_family != udp->family)
		return apus_fail(
			APUS_EINVAL,
			"UDP port %u: the destination must be a %s, as the setting transport.ipv6 says",
			udp->queue->unicast_port,
			udp->family == AF_INET ? "sockaddr_in" : "sockaddr_in6");
	memcpy(&copy, to, udp->family == AF_INET ? sizeof(copy.v4) : sizeof(copy.v6));
	apus_dp_udp_addr_of(&copy, addr_out);
	if (addr_out->port == 0)
		return apus_fail(APUS_EINVAL, "UDP port %u: the destination has port 0",
				 udp->queue->unicast_port);
	return 0;
}

static APUS_COLD int fail_destination(const struct apus_udp *udp, const struct apus_dp_addr *to)
{
	char text[INET6_ADDRSTRLEN];

	inet_ntop(to->family, to->family == AF_INET ? to->ip + 12 : to->ip, text, sizeof(text));
	return apus_fail(
		APUS_EIO,
		"UDP port %u: the kernel does not send to %s; check the route, the firewall "
		"and the setting interfaces",
		udp->queue->unicast_port, text);
}

int apus_udp_send(struct apus_udp *udp, const struct sockaddr *to, const void *bytes, size_t length)
{
	struct apus_dp_tx tx = {.interface_idx = -1,
				.iov_count = 1,
				.iov = {{length ? (void *)(uintptr_t)bytes : &tx, length}}};
	struct apus_dp_queue *q;
	int rc;

	if (!udp || !to || (!bytes && length))
		return apus_fail_argument();
	if (!apus_dp_alive(udp->fork_count))
		return APUS_ECLOSED;
	q = udp->queue;
	if (length > APUS_DP_DATAGRAM_MAX_BYTES)
		return apus_fail(APUS_EINVAL,
				 "UDP port %u: a datagram has %d bytes at most, not %zu",
				 q->unicast_port, APUS_DP_DATAGRAM_MAX_BYTES, length);
	rc = read_destination(udp, to, &tx.to);
	if (rc != 0)
		return rc;
	apus_dp_worker_take_data_turn(udp->worker);
	/* Not through the backlog: the application decides what becomes of a refused datagram. */
	if (q->ops->tx(q, &tx, 1) == 0)
		rc = q->refused_count ? APUS_EAGAIN : fail_destination(udp, &tx.to);
	q->refused_count = 0;
	apus_dp_worker_end_turn(udp->worker);
	return rc;
}

uint16_t apus_udp_port(const struct apus_udp *udp)
{
	return udp ? udp->queue->unicast_port : 0;
}

uint64_t apus_udp_dropped(struct apus_udp *udp)
{
	return udp && apus_dp_alive(udp->fork_count) ? apus_dp_queue_overflows(udp->queue) : 0;
}
