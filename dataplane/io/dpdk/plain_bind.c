/* SPDX-License-Identifier: Apache-2.0 */
/* The streams of plain UDP ports: the table that finds them, their filters and their memberships; see plain.h. */
#include "dataplane/io/dpdk/plain.h"

#include <apus/core.h>
#include <stdio.h>

/* Free UDP ports for streams. The queues of DDS take theirs from below. */
#define FREE_PORT_FIRST 50000
#define FREE_PORT_COUNT (65536 - FREE_PORT_FIRST)

static struct apus_dp_port *port_of(const struct apus_dpdk_plain_queue *q)
{
	return apus_dpdk_plain_net_of(q)->queue->port;
}

static bool is_group(const struct apus_dpdk_binding *b)
{
	return b->stream->group_idx >= 0;
}

/* ---- the filters in front of the port ---------------------------------------------------------- */

/* Lists what a stream needs beside the port's own address: its group, or the broadcasts to its UDP port. */
static uint32_t list_targets(const struct apus_dpdk_binding *b, struct apus_dpdk_target out[2])
{
	const struct apus_dpdk_link *link = &port_of(b->queue)->settings.links[b->link];
	const struct apus_dp_addr *to = &b->stream->to;

	out[0] = out[1] = (struct apus_dpdk_target){*to, link->vlan};
	if (is_group(b) || to->family != AF_INET)
		return is_group(b);
	for (uint32_t i = 0; i < 4; i++) {
		const uint32_t host_mask = (uint32_t)(UINT64_C(0xffffffff) >> link->ipv4_bits);

		out[0].address.ip[12 + i] = UINT8_MAX;
		out[1].address.ip[12 + i] = (uint8_t)(link->ipv4[i] | host_mask >> (24 - 8 * i));
	}
	return link->ipv4_bits < 31 ? 2 : 1;
}

/* These two need the NIC's lock. A device that is away gets its filters when it is back. */
static bool want(const struct apus_dpdk_binding *b)
{
	struct apus_dp_port *port = port_of(b->queue);
	struct apus_dpdk_target targets[2];
	const uint32_t count = port->pair[0].is_deaf ? 0 : list_targets(b, targets);

	for (uint32_t i = 0; i < count; i++) {
		if (apus_dpdk_wanted_add(&port->nic.wanted, &port->device, targets[i]))
			continue;
		if (i > 0)
			apus_dpdk_wanted_remove(&port->nic.wanted, &port->device, targets[0]);
		return false;
	}
	return true;
}

static void unwant(const struct apus_dpdk_binding *b)
{
	struct apus_dp_port *port = port_of(b->queue);
	struct apus_dpdk_target targets[2];

	for (uint32_t i = list_targets(b, targets); i-- > 0;)
		apus_dpdk_wanted_remove(&port->nic.wanted, &port->device, targets[i]);
}

void apus_dpdk_plain_program(struct apus_dp_port *port)
{
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(port->bindings); i++)
		for (const struct apus_dpdk_binding *b = port->bindings[i]; b; b = b->next)
			want(b);
}

/* ---- the table, under all claims --------------------------------------------------------------- */

static bool is_taken(const struct apus_dpdk_binding *b)
{
	struct apus_dp_port *port = port_of(b->queue);

	return apus_dpdk_plain_find(port, b->link, &b->stream->to) ||
	       (b->link == 0 && port->by_port[b->stream->to.port]);
}

/* The ports of a process share the counter, so the number is very likely free on the second of two ports too. */
static void choose_port(const struct apus_dpdk_binding *b)
{
	static _Atomic uint32_t counter;

	for (int i = 0; i < FREE_PORT_COUNT && (i == 0 || is_taken(b)); i++)
		/* Relaxed: it publishes nothing. */
		b->stream->to.port = FREE_PORT_FIRST +
				     atomic_fetch_add_explicit(&counter, 1, memory_order_relaxed) %
					     FREE_PORT_COUNT;
}

static int enter(struct apus_dpdk_binding *b)
{
	struct apus_dp_port *port = port_of(b->queue);
	struct apus_dp_plain_stream *s = b->stream;
	struct apus_dpdk_binding **list;

	if (is_group(b)) {
		const int rc = apus_dpdk_port_join(port, b->link, &s->to, &s->source);

		if (rc != 0)
			return rc;
	} else {
		if (s->to.port == 0)
			choose_port(b);
		if (is_taken(b))
			return APUS_EADDRINUSE;
		if (b->link == 0)
			port->by_port[s->to.port] = APUS_DPDK_PLAIN;
		b->queue->sender = b;
	}
	list = apus_dpdk_bindings_of(port, &s->to);
	b->next = *list;
	*list = b;
	port->binding_count++;
	return 0;
}

/* Takes all claims itself. */
static void leave(struct apus_dpdk_binding *b)
{
	struct apus_dp_port *port = port_of(b->queue);
	struct apus_dpdk_binding **list = apus_dpdk_bindings_of(port, &b->stream->to);

	apus_dpdk_port_take(port);
	while (*list != b)
		list = &(*list)->next;
	*list = b->next;
	port->binding_count--;
	if (is_group(b))
		apus_dpdk_port_leave(port, b->link, &b->stream->to, &b->stream->source);
	else if (b->link == 0)
		port->by_port[b->stream->to.port] = 0;
	apus_dpdk_port_give(port);
	if (b->queue->sender == b)
		b->queue->sender = nullptr;
}

/* A NIC may take milliseconds to change its filters, so the pairs are not claimed for that. */
int apus_dpdk_plain_bind(struct apus_dp_plain_queue *queue, struct apus_dp_plain_stream *stream,
			 struct apus_dp_plain_links links, char *why, size_t why_bytes)
{
	struct apus_dpdk_plain_queue *q = (struct apus_dpdk_plain_queue *)queue;
	struct apus_dpdk_binding *b = malloc(sizeof(*b));
	struct apus_dp_port *port = port_of(q);
	int rc;

	if (!b)
		return APUS_ENOMEM;
	*b = (struct apus_dpdk_binding){
		.stream = stream, .queue = q, .link = (uint8_t)links.at->ifindex};
	pthread_mutex_lock(&port->nic.lock);
	apus_dpdk_port_take(port);
	rc = enter(b);
	apus_dpdk_port_give(port);
	if (rc == 0 && !want(b)) {
		leave(b);
		rc = APUS_ELIMIT;
	}
	pthread_mutex_unlock(&port->nic.lock);
	if (rc == 0)
		return 0;
	snprintf(why, why_bytes, "%s: %s", port->device.name,
		 rc == APUS_ELIMIT ? "the port or its filter is full; join fewer groups"
				   : apus_strerror(rc));
	free(b);
	return rc;
}

void apus_dpdk_plain_unbind(struct apus_dp_plain_queue *queue, struct apus_dp_plain_stream *stream)
{
	struct apus_dpdk_plain_queue *q = (struct apus_dpdk_plain_queue *)queue;
	struct apus_dp_port *port = port_of(q);
	struct apus_dpdk_binding *b;

	/* Each change of the table holds this lock too. */
	pthread_mutex_lock(&port->nic.lock);
	for (b = *apus_dpdk_bindings_of(port, &stream->to); b && b->stream != stream;)
		b = b->next;
	if (b) {
		unwant(b);
		leave(b);
	}
	pthread_mutex_unlock(&port->nic.lock);
	free(b);
	apus_dpdk_plain_discard(q, stream);
}
