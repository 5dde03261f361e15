/* SPDX-License-Identifier: Apache-2.0 */
/* The way of a packet from socket to socket; see network.h. */
#include "tests/sim/kernel/network.h"

#include "tests/sim/kernel/tcp.h"

#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

#define ETHERNET_BYTES  38
#define IP_BYTES        20
#define UDP_BYTES       8
#define DISCOVERY_GROUP 0xefff0001

struct network sim_network;

static struct port *port_of(int host, const struct packet *packet)
{
	return &sim_network.hosts[host].ports[packet->network];
}

void sim_set_link(struct port *port, struct link link)
{
	port->link = link;
	port->own.bps = link.up_bps;
	port->uplink.bps = link.uplink_bps ? link.uplink_bps : link.up_bps;
	port->downlink.bps = link.down_bps;
	port->own.has_codel = port->uplink.has_codel = link.has_codel;
}

uint32_t sim_public_ip(int host, int network)
{
	return (network ? 0xac100001 : 0x0a000001) + (uint32_t)host;
}

uint32_t sim_own_ip(int host, int network)
{
	return sim_network.hosts[host].ports[network].link.nat
		       ? 0xc0a80001 + (uint32_t)(network * NODES_MAX + host)
		       : sim_public_ip(host, network);
}

static int network_of(uint32_t ip)
{
	return sim_network.network_count > 1 && ip >> 16 == sim_public_ip(0, 1) >> 16;
}

/* Returns the host with this public address, or -1. */
static int host_of(uint32_t ip)
{
	const uint32_t host = ip - sim_public_ip(0, network_of(ip));

	return host < (uint32_t)sim_network.host_count ? (int)host : -1;
}

int64_t sim_known_mtu(int host, uint32_t to_ip)
{
	const uint16_t *learnt = sim_network.hosts[host].ports[network_of(to_ip)].learnt_mtu;
	const int to = host_of(to_ip);

	return to >= 0 && learnt[to] ? learnt[to] : sim_network.mtu_bytes;
}

static bool happens(int64_t share)
{
	return share > 0 && sim_random(WHOLE) < share;
}

static int64_t frame_count(const struct packet *packet)
{
	return howmany(packet->length + UDP_BYTES, packet->frame_bytes - IP_BYTES);
}

int64_t sim_wire_bytes(const struct packet *packet)
{
	return packet->length + UDP_BYTES + frame_count(packet) * (IP_BYTES + ETHERNET_BYTES);
}

static struct packet *copy_of(const struct packet *packet)
{
	const size_t bytes = sizeof(*packet) + packet->length;

	return memcpy(allocate(bytes), packet, bytes);
}

static void drop(struct packet *packet, enum fate fate)
{
	sim_network.observe(packet, fate, NULL);
	free(packet);
}

static bool accepts(const struct socket *s, const struct packet *packet)
{
	if (s->own.port != packet->to.port || (s->own.ip && s->own.ip != packet->to.ip) ||
	    s->file.process->is_dead)
		return false;
	if (s->peer.port && (s->peer.port != packet->from.port || s->peer.ip != packet->from.ip))
		return false;
	if (!IN_MULTICAST(packet->to.ip))
		return true;
	for (int i = 0; i < GROUPS_MAX; i++)
		if (s->groups[i] == sim_membership(packet->to.ip, packet->network))
			return true;
	return false;
}

static struct socket *find_receiver(struct socket *s, const struct packet *packet)
{
	while (s && !accepts(s, packet))
		s = s->next;
	return s;
}

static void enqueue(struct socket *s, struct packet *packet)
{
	if (s->receive_used > s->receive_limit) {
		s->drops++;
		drop(packet, FATE_OVERFLOW);
		return;
	}
	sim_network.observe(packet, FATE_RECEIVED, s->file.process);
	s->receive_used += sim_buffer_bytes(packet);
	*(s->first ? &s->last->next : &s->first) = packet;
	s->last = packet;
	sim_notify(s->file.process);
}

static void arrive(struct event *event)
{
	struct packet *packet = (struct packet *)event;
	struct socket *s = find_receiver(sim_network.hosts[packet->host].sockets, packet), *next;

	if (packet->tcp) {
		sim_network.observe(packet, FATE_RECEIVED, NULL);
		sim_tcp_arrive(packet);
		return;
	}
	if (!s) {
		drop(packet, FATE_LOST);
		return;
	}
	for (; IN_MULTICAST(packet->to.ip) && (next = find_receiver(s->next, packet)); s = next)
		enqueue(s, copy_of(packet));
	enqueue(s, packet);
}

static void arrive_at(struct packet *packet, int64_t at_ns)
{
	packet->event.fire = arrive;
	sim_schedule(&packet->event, at_ns);
}

/* Gilbert's model: losses come in runs with a mean length of loss_run frames. A pause of a
 * millisecond ends a run, which would otherwise last for seconds on an idle link. */
static bool loses(struct port *port, const struct packet *packet)
{
	const struct link *link = &port->link;
	bool is_lost = false;

	port->is_in_loss_run &= sim_now - port->last_frame_ns < MS;
	port->last_frame_ns = sim_now;
	for (int64_t i = frame_count(packet); i > 0 && link->loss; i--) {
		port->is_in_loss_run = (port->is_in_loss_run && sim_random(link->loss_run) > 0) ||
				       happens(link->loss / link->loss_run);
		is_lost |= port->is_in_loss_run;
	}
	return is_lost;
}

/* A router fragments what it may, and reports the rest by ICMP. A black hole does neither. */
static bool fits(const struct link *link, struct packet *packet)
{
	if (MIN(packet->length + IP_UDP_BYTES, packet->frame_bytes) <= link->mtu_bytes)
		return true;
	packet->frame_bytes = link->mtu_bytes;
	if (link->icmp && !packet->may_fragment)
		port_of(packet->source, packet)->learnt_mtu[packet->host] =
			(uint16_t)link->mtu_bytes;
	return link->icmp && packet->may_fragment;
}

static enum fate fate_at(struct port *port, struct packet *packet)
{
	const struct link *link = &port->link;
	const bool is_multicast = IN_MULTICAST(packet->to.ip);

	if (link->nat && !packet->tcp && !sim_nat_receive(port, packet))
		return FATE_LOST;
	if (!fits(&port_of(packet->source, packet)->link, packet) || !fits(link, packet))
		return FATE_TOO_BIG;
	if (port->outages[packet->source] || (is_multicast && port->multicast_outages) ||
	    loses(port, packet))
		return FATE_LOST;
	if (!sim_policer_admits(&port->multicast_policer, is_multicast * link->multicast_bps,
				link->burst_bytes, packet) ||
	    !sim_policer_admits(&port->policer, link->police_bps, link->burst_bytes, packet))
		return FATE_POLICED;
	return sim_queue_is_full(&port->downlink, link->queue_bytes) ? FATE_OVERFLOW
								     : FATE_RECEIVED;
}

static void propagate(struct event *event)
{
	struct packet *packet = (struct packet *)event;
	struct port *port = port_of(packet->host, packet);
	int64_t start_ns = sim_now;

	/* Jitter keeps the order, so packets arrive in clumps, as from a radio. */
	if (port->link.jitter_ns && !packet->is_late) {
		if (sim_now > port->clump_ns)
			port->clump_ns = sim_now + sim_random(port->link.jitter_ns);
		start_ns = port->clump_ns;
	}
	if (packet->copy_ns)
		arrive_at(copy_of(packet), start_ns + packet->copy_ns);
	arrive_at(packet, start_ns + packet->delay_ns);
}

void sim_forward(struct packet *packet)
{
	struct port *port = port_of(packet->host, packet);
	const struct link *link = &port->link;
	const enum fate fate = fate_at(port, packet);

	if (fate != FATE_RECEIVED) {
		drop(packet, fate);
		return;
	}
	packet->delay_ns = MAX(link->delay_ns, port_of(packet->source, packet)->link.delay_ns);
	if (!packet->tcp && happens(link->duplicate))
		packet->copy_ns = packet->delay_ns + sim_random(packet->delay_ns + MS);
	packet->is_late = !packet->tcp && happens(link->reorder);
	if (packet->is_late)
		packet->delay_ns +=
			link->late_ns ? link->late_ns : sim_random(packet->delay_ns + 100 * US);
	sim_queue_add(&port->downlink, packet, propagate);
}

static bool has_multicast(const struct port *port)
{
	return !port->link.is_routed && !port->link.nat;
}

/* A switch that snoops goes on forwarding for a while after the host has left. A port remembers one group. */
static bool forwards(struct port *port, const struct packet *packet, bool has_joined)
{
	const bool lingers = port->last_group == packet->to.ip && sim_now < port->forwards_until_ns;

	if (has_joined && packet->to.ip != DISCOVERY_GROUP) {
		port->last_group = packet->to.ip;
		port->forwards_until_ns = sim_now + port->link.linger_ns;
	}
	return has_joined || lingers || port->link.floods;
}

static void replicate(struct packet *packet)
{
	bool is_heard = false;

	for (int to = 0; to < sim_network.host_count; to++) {
		const bool has_joined = find_receiver(sim_network.hosts[to].sockets, packet);

		if (to == packet->source || !has_multicast(port_of(to, packet)) ||
		    !has_multicast(port_of(packet->source, packet)))
			continue;
		is_heard |= has_joined;
		packet->host = to;
		if (forwards(port_of(to, packet), packet, has_joined))
			sim_forward(copy_of(packet));
	}
	packet->host = -1;
	if (!is_heard)
		sim_network.observe(packet, FATE_UNHEARD, NULL);
}

static void route(struct event *event)
{
	struct packet *packet = (struct packet *)event;

	if (packet->is_overdue) {
		drop(packet, FATE_OVERFLOW);
		return;
	}
	if (packet->host >= 0) {
		sim_forward(packet);
		return;
	}
	if (IN_MULTICAST(packet->to.ip))
		replicate(packet);
	free(packet);
}

static void depart(struct event *event)
{
	struct packet *packet = (struct packet *)event;
	struct port *port = port_of(packet->source, packet);
	struct socket *s = packet->sender;
	const bool was_full = s->send_used >= s->send_limit / 2;

	s->send_used -= sim_buffer_bytes(packet);
	if (was_full)
		sim_notify(s->file.process);
	if (port->link.nat)
		sim_nat_send(port, packet);
	if (!port->link.uplink_bps && !port->uplink.first)
		route(event);
	else if (sim_queue_is_full(&port->uplink, port->link.uplink_queue_bytes))
		drop(packet, FATE_OVERFLOW);
	else
		sim_queue_add(&port->uplink, packet, route);
}

void sim_transmit(struct packet *packet)
{
	struct socket *s = packet->sender;
	const int from = s->file.process->host;
	const uint32_t to_ip = packet->to.ip;

	if (!IN_MULTICAST(to_ip))
		packet->network = network_of(to_ip);
	packet->source = from;
	packet->from.ip = to_ip == INADDR_LOOPBACK ? to_ip : sim_own_ip(from, packet->network);
	packet->from.port = s->own.port;
	packet->host = to_ip == packet->from.ip ? from : host_of(to_ip);
	packet->frame_bytes = s->mtu_discovery < IP_PMTUDISC_PROBE ? sim_known_mtu(from, to_ip)
								   : sim_network.mtu_bytes;
	packet->may_fragment = s->mtu_discovery == IP_PMTUDISC_DONT ||
			       s->mtu_discovery > IP_PMTUDISC_PROBE || frame_count(packet) > 1;
	sim_network.observe(packet, FATE_SENT, s->file.process);
	if (to_ip == packet->from.ip) {
		arrive_at(packet, sim_now);
		return;
	}
	if (IN_MULTICAST(to_ip) && s->loops_multicast &&
	    find_receiver(sim_network.hosts[from].sockets, packet)) {
		struct packet *copy = s->has_zero_ttl ? packet : copy_of(packet);

		copy->host = from;
		arrive_at(copy, sim_now);
		/* Linux heeds a TTL of 0 only if the host itself is in the group. */
		if (s->has_zero_ttl)
			return;
	}
	s->send_used += sim_buffer_bytes(packet);
	sim_queue_add(&port_of(from, packet)->own, packet, depart);
}
