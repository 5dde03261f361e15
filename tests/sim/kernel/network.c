/* SPDX-License-Identifier: Apache-2.0 */
/* The way of a packet from socket to socket; see network.h. */
#include "tests/sim/kernel/network.h"

#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

#define ETHERNET_BYTES 38
#define IP_BYTES       20
#define UDP_BYTES      8

struct network sim_network;

static bool happens(int64_t share)
{
	return share > 0 && sim_random(WHOLE) < share;
}

static int64_t frame_count(const struct packet *packet)
{
	return howmany(packet->length + UDP_BYTES, sim_network.mtu_bytes - IP_BYTES);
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
		if (s->groups[i] == packet->to.ip)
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
static bool loses(struct host *host, const struct packet *packet)
{
	const struct link *link = &host->link;
	bool is_lost = false;

	host->is_in_loss_run &= sim_now - host->last_frame_ns < MS;
	host->last_frame_ns = sim_now;
	for (int64_t i = frame_count(packet); i > 0 && link->loss; i--) {
		host->is_in_loss_run = (host->is_in_loss_run && sim_random(link->loss_run) > 0) ||
				       happens(link->loss / link->loss_run);
		is_lost |= host->is_in_loss_run;
	}
	return is_lost;
}

static void forward(struct packet *packet, int from, int to)
{
	struct host *host = &sim_network.hosts[to];
	const struct link *link = &host->link;
	int64_t delay_ns = MAX(link->delay_ns, sim_network.hosts[from].link.delay_ns);

	packet->host = to;
	if (host->outages[from] || (IN_MULTICAST(packet->to.ip) && host->multicast_outages) ||
	    loses(host, packet)) {
		drop(packet, FATE_LOST);
		return;
	}
	if (host->down_free_ns - sim_now > link->queue_bytes * 8 * SECOND / link->down_bps) {
		drop(packet, FATE_OVERFLOW);
		return;
	}
	host->down_free_ns = MAX(host->down_free_ns, sim_now) +
			     sim_wire_bytes(packet) * 8 * SECOND / link->down_bps;
	if (happens(link->duplicate))
		arrive_at(copy_of(packet),
			  host->down_free_ns + delay_ns + sim_random(delay_ns + MS));
	if (happens(link->reorder))
		delay_ns += sim_random(delay_ns + 100 * US);
	arrive_at(packet, host->down_free_ns + delay_ns);
}

static void depart(struct event *event)
{
	struct packet *packet = (struct packet *)event;
	struct socket *s = packet->sender;
	const int from = s->file.process->host;
	const bool was_full = s->send_used >= s->send_limit / 2;

	s->send_used -= sim_buffer_bytes(packet);
	if (was_full)
		sim_notify(s->file.process);
	if (packet->to.ip - FIRST_ADDRESS < (uint32_t)sim_network.host_count) {
		forward(packet, from, (int)(packet->to.ip - FIRST_ADDRESS));
		return;
	}
	for (int to = 0; to < sim_network.host_count && IN_MULTICAST(packet->to.ip); to++)
		if (to != from && find_receiver(sim_network.hosts[to].sockets, packet))
			forward(copy_of(packet), from, to);
	free(packet);
}

void sim_transmit(struct packet *packet)
{
	struct socket *s = packet->sender;
	const int from = s->file.process->host;
	struct host *host = &sim_network.hosts[from];

	packet->host = from;
	packet->from.ip =
		packet->to.ip == INADDR_LOOPBACK ? INADDR_LOOPBACK : FIRST_ADDRESS + (uint32_t)from;
	packet->from.port = s->own.port;
	sim_network.observe(packet, FATE_SENT, s->file.process);
	if (packet->to.ip == packet->from.ip) {
		arrive_at(packet, sim_now);
		return;
	}
	if (IN_MULTICAST(packet->to.ip) && s->loops_multicast &&
	    find_receiver(host->sockets, packet))
		arrive_at(copy_of(packet), sim_now);
	s->send_used += sim_buffer_bytes(packet);
	host->up_free_ns = MAX(host->up_free_ns, sim_now) +
			   sim_wire_bytes(packet) * 8 * SECOND / host->link.up_bps;
	packet->event.fire = depart;
	sim_schedule(&packet->event, host->up_free_ns);
}
