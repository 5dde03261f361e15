/* SPDX-License-Identifier: Apache-2.0 */
/* Opens and closes the plain UDP ports of <apus/udp.h>. */
#include "control/participant/entity/create.h"
#include "control/participant/net/net.h"
#include "control/participant/status/status.h"

#include "base/error.h"
#include "base/shared/cancel.h"
#include "dataplane/worker/plain.h"

#include <arpa/inet.h>
#include <stdlib.h>

#define OPTIONS_BYTES_MIN (offsetof(struct apus_udp_options, queue_length) + sizeof(size_t))
#define QUEUE_LENGTH_MAX  16384
/* The kernel doubles a socket's buffer size, and charges a frame with 2 to 4 KiB. */
#define SOCKET_BYTES_PER_DATAGRAM 2304

static int parse_address(const struct apus_participant *p, const char *option, const char *text,
			 struct apus_dp_addr *addr_out)
{
	const uint16_t family = apus_ctl_domain_family(p);

	addr_out->family = (uint8_t)family;
	if (inet_pton(family, text, family == AF_INET ? addr_out->ip + 12 : addr_out->ip) == 1)
		return 0;
	return apus_fail(
		APUS_EINVAL,
		"plain UDP: the %s \"%.64s\" is no IPv%d address; write it in numbers, without "
		"a port, in the family that the setting transport.ipv6 chooses",
		option, text, family == AF_INET ? 4 : 6);
}

static int configure_group(const struct apus_participant *p, const struct apus_udp_options *o,
			   struct apus_dp_queue_config *q)
{
	struct apus_dp_addr *group = &q->groups[q->group_count++].group;
	int rc = parse_address(p, "group", o->group, group);

	if (rc == 0 && o->source)
		rc = parse_address(p, "source", o->source, &q->source);
	if (rc != 0)
		return rc;
	group->port = (uint16_t)o->port;
	if (!apus_dp_addr_is_multicast(group))
		return apus_fail(
			APUS_EINVAL,
			"plain UDP: the group %s is no multicast address; leave the group out "
			"for unicast",
			o->group);
	if (o->port == 0)
		return apus_fail(APUS_EINVAL, "plain UDP: the group %s needs a port", o->group);
	if (apus_dp_addr_is_multicast(&q->source))
		return apus_fail(APUS_EINVAL,
				 "plain UDP: the source %s is a group; name the host that sends",
				 o->source);
	return 0;
}

static int check_options(const struct apus_participant *p, const struct apus_udp_options *o)
{
	if (p->config.transport == APUS_CTL_TRANSPORT_WORKER)
		return apus_fail(APUS_ENOTSUP, "plain UDP: the I/O daemon carries only DDS; set "
					       "transport to dpdk, io_uring or socket");
	if (o->worker_idx >= p->worker_count)
		return apus_fail(APUS_EINVAL,
				 "plain UDP: there is no worker %u; worker.count is %u",
				 o->worker_idx, p->worker_count);
	if (o->port > UINT16_MAX)
		return apus_fail(APUS_EINVAL, "plain UDP: the port %u is above 65535", o->port);
	if (o->queue_length > QUEUE_LENGTH_MAX)
		return apus_fail(APUS_ELIMIT,
				 "plain UDP: queue_length is %zu, and can be %d at most",
				 o->queue_length, QUEUE_LENGTH_MAX);
	if (o->source && !o->group)
		return apus_fail(APUS_EINVAL, "plain UDP: a source needs a group");
	return 0;
}

static int configure(const struct apus_participant *p, const struct apus_udp_options *o,
		     struct apus_dp_queue_config *q)
{
	apus_ctl_domain_queue_config(p, q);
	q->is_plain = true;
	q->worker_idx = o->worker_idx;
	q->unicast_port = o->group ? 0 : (uint16_t)o->port;
	q->group_poll_interval = 1;
	q->gro = false;      /* each datagram has its own time */
	q->sqpoll_core = -1; /* a send tells its result at once */
	q->rx_buffer_count = APUS_DP_PLAIN_BUFFERS;
	q->queue_length = (uint32_t)o->queue_length;
	if (o->queue_length)
		q->rcvbuf_bytes = q->queue_length * SOCKET_BYTES_PER_DATAGRAM;
	return o->group ? configure_group(p, o, q) : 0;
}

/* Under control's lock, which keeps the interfaces as they are. */
static int open_queue(struct apus_udp *udp, const struct apus_udp_options *o)
{
	struct apus_participant *p = udp->participant;
	struct apus_dp_queue_config q;
	char why[256] = "";
	int rc = configure(p, o, &q);

	if (rc != 0)
		return rc;
	udp->source = q.source;
	rc = apus_ctl_domain_open_queue(p, &q, why, sizeof(why), &udp->queue);
	if (rc == APUS_EADDRINUSE)
		return apus_fail(
			rc, "plain UDP: the port %u is taken; close its owner, or choose another",
			o->port);
	if (rc != 0)
		return apus_fail(rc, "plain UDP: %s", *why ? why : apus_strerror(rc));
	if (!p->net->port && o->queue_length && udp->queue->rcvbuf_bytes < q.rcvbuf_bytes)
		return apus_fail(
			APUS_ELIMIT,
			"plain UDP: queue_length %zu needs a larger socket buffer; run: sysctl -w "
			"net.core.rmem_max=%u",
			o->queue_length, q.rcvbuf_bytes);
	/* Only a queue with a backlog refuses a datagram rather than drop it. This backlog stays empty. */
	return apus_dp_backlog_attach(udp->queue, &(struct apus_dp_backlog_config){0});
}

static void free_port(struct apus_udp *udp)
{
	apus_dp_backlog_detach(udp->queue);
	apus_dp_queue_close(udp->queue);
	free(udp);
}

int apus_udp_open(struct apus_participant *participant, const struct apus_udp_options *options,
		  struct apus_udp **udp_out)
{
	APUS_DEFER_CANCEL;
	struct apus_udp_options o = {0};
	struct apus_udp *udp;
	int rc;

	if (!participant || !options || !udp_out)
		return apus_fail_argument();
	if (!apus_dp_alive(participant->fork_count))
		return APUS_ECLOSED;
	rc = apus_ctl_read_options(options, OPTIONS_BYTES_MIN, &o, sizeof(o));
	if (rc == 0)
		rc = check_options(participant, &o);
	if (rc != 0)
		return rc;
	udp = calloc(1, sizeof(*udp));
	if (!udp)
		return APUS_ENOMEM;
	udp->participant = participant;
	udp->worker = participant->workers[o.worker_idx];
	udp->fork_count = participant->fork_count;
	udp->family = apus_ctl_domain_family(participant);
	udp->has_group = o.group;
	pthread_mutex_lock(&participant->lock);
	rc = open_queue(udp, &o);
	if (rc == 0) {
		apus_dp_worker_take_turn(udp->worker);
		udp->next = udp->worker->plain_ports;
		udp->worker->plain_ports = udp;
		apus_dp_worker_end_turn(udp->worker);
		apus_dp_worker_wake(
			udp->worker); /* its next poll adds the port to its descriptor */
		*udp_out = udp;
	}
	pthread_mutex_unlock(&participant->lock);
	if (rc != 0)
		free_port(udp);
	return rc;
}

void apus_udp_close(struct apus_udp *udp)
{
	APUS_DEFER_CANCEL;

	if (!udp || !apus_dp_alive(udp->fork_count))
		return;
	apus_ctl_domain_conditions_end(udp->participant, &udp->conditions);
	pthread_mutex_lock(&udp->participant->lock);
	apus_dp_worker_take_turn(udp->worker);
	apus_dp_plain_remove(udp);
	apus_dp_worker_end_turn(udp->worker);
	pthread_mutex_unlock(&udp->participant->lock);
	if (udp->queue->ops->has_unsent)
		apus_dp_queue_drain(udp->queue);
	free_port(udp);
}
