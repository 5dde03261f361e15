/* SPDX-License-Identifier: Apache-2.0 */
/* The data calls of <apus/udp.h>. */
#include "base/error.h"
#include "base/shared/cancel.h"
#include "dataplane/api/entity.h"
#include "dataplane/io/bond.h"
#include "dataplane/worker/plain.h"

#include <arpa/inet.h>
#include <sys/param.h>

int apus_udp_receive(struct apus_udp *udp, struct apus_datagram *datagrams_out, uint32_t max)
{
	uint32_t count;

	if (!udp || !datagrams_out || max == 0)
		return apus_fail_argument();
	if (!apus_dp_alive(udp->fork_count))
		return APUS_ECLOSED;
	if (APUS_UNLIKELY(udp->source.queue))
		return apus_fail(
			APUS_EINVAL,
			"plain UDP: the port is in an event queue; call apus_event_queue_take()");
	apus_dp_worker_take_data_turn(udp->worker);
	count = apus_dp_plain_lend(udp, true, MIN(max, APUS_UDP_BURST_MAX));
	apus_dp_worker_end_turn(udp->worker);
	for (uint32_t i = 0; i < count; i++)
		datagrams_out[i] = apus_dp_plain_datagram(&udp->lent[i]);
	return (int)count;
}

int apus_datagram_group(const struct apus_datagram *datagram)
{
	static_assert(offsetof(struct apus_dp_plain_rx, from) == 0);

	return datagram && datagram->from
		       ? ((const struct apus_dp_plain_rx *)(const void *)datagram->from)->group_idx
		       : APUS_UDP_NO_GROUP;
}

/* A socket that is never used would halve the groups that fit the limit on open files. */
static APUS_COLD int bind_unicast(struct apus_udp *udp)
{
	APUS_DEFER_CANCEL;
	struct apus_dp_plain_stream *s = &udp->unicast.stream;
	const struct apus_dp_plain_links links = {&udp->home, 1, *udp->unicast.interface != '\0'};
	char why[256] = "";
	int rc = 0;

	pthread_mutex_lock(&udp->lock);
	apus_dp_worker_take_turn(udp->worker);
	if (s->to.port == 0)
		rc = udp->queues[0]->net->ops->bind(udp->queues[0], s, links, why, sizeof(why));
	/* Release: P, pairs with own_port(). */
	atomic_store_explicit(&udp->port, s->to.port, memory_order_release);
	apus_dp_worker_end_turn(udp->worker);
	pthread_mutex_unlock(&udp->lock);
	return rc == 0 ? s->to.port : apus_fail(rc, "plain UDP: %s", why);
}

/* Returns the port that datagrams are sent from, or an error. */
static int own_port(struct apus_udp *udp)
{
	/* Acquire: P, pairs with the store once the stream is bound. */
	const uint16_t port = atomic_load_explicit(&udp->port, memory_order_acquire);

	return port ? port : bind_unicast(udp);
}

static int read_destination(const struct apus_udp *udp, const struct sockaddr *to,
			    struct apus_dp_addr *addr_out)
{
	union apus_dp_sockaddr copy;

	if (to->sa_family != udp->family)
		return apus_fail(
			APUS_EINVAL,
			"UDP port %u: the destination must be a %s, as the setting transport.ipv6 says",
			udp->unicast.stream.to.port,
			udp->family == AF_INET ? "sockaddr_in" : "sockaddr_in6");
	memcpy(&copy, to, udp->family == AF_INET ? sizeof(copy.v4) : sizeof(copy.v6));
	apus_dp_udp_addr_of(&copy, addr_out);
	if (addr_out->port == 0)
		return apus_fail(APUS_EINVAL, "UDP port %u: the destination has port 0",
				 udp->unicast.stream.to.port);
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
		udp->unicast.stream.to.port, text);
}

int apus_udp_send(struct apus_udp *udp, const struct sockaddr *to, const void *bytes, size_t length)
{
	struct apus_dp_addr destination = {};
	const struct iovec payload = {length ? (void *)(uintptr_t)bytes : &destination, length};
	struct apus_dp_plain_queue *q;
	int rc;

	if (!udp || !to || (!bytes && length))
		return apus_fail_argument();
	if (!apus_dp_alive(udp->fork_count))
		return APUS_ECLOSED;
	rc = own_port(udp);
	if (rc < 0)
		return rc;
	if (length > APUS_DP_DATAGRAM_MAX_BYTES)
		return apus_fail(APUS_EINVAL,
				 "UDP port %d: a datagram has %d bytes at most, not %zu", rc,
				 APUS_DP_DATAGRAM_MAX_BYTES, length);
	rc = read_destination(udp, to, &destination);
	if (rc != 0)
		return rc;
	apus_dp_worker_take_data_turn(udp->worker);
	q = udp->queues[udp->subnets && apus_dp_bond_is_second_nearer(udp->subnets, &destination)];
	rc = q->net->ops->send(q, &destination, payload);
	apus_counter_add(&udp->sent, rc == 0);
	apus_dp_worker_end_turn(udp->worker);
	return rc == APUS_EIO ? fail_destination(udp, &destination) : rc;
}

uint16_t apus_udp_port(const struct apus_udp *udp)
{
	const int port =
		udp && apus_dp_alive(udp->fork_count) ? own_port((struct apus_udp *)udp) : 0;

	return (uint16_t)MAX(port, 0);
}

uint64_t apus_udp_dropped(struct apus_udp *udp)
{
	APUS_DEFER_CANCEL;
	struct apus_dp_plain_losses losses;

	if (!udp || !apus_dp_alive(udp->fork_count))
		return 0;
	pthread_mutex_lock(&udp->lock);
	losses = apus_dp_plain_measure(udp);
	pthread_mutex_unlock(&udp->lock);
	return losses.dropped + losses.usage.missed;
}
