/* SPDX-License-Identifier: Apache-2.0 */
/* Two ports as one; see bond.h. */
#include "dataplane/io/bond.h"

#include <apus/core.h>
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

/* Marks the token of a datagram from the second port. */
#define SECOND_TOKEN UINT32_C(0x80000000)

struct bond {
	const struct apus_dp_plugin *plugin;
	struct side {
		struct apus_dp_port *port;
		struct apus_dp_netif netif;
	} sides[2];
	struct apus_dp_subnet subnets[2];
};

struct bond_queue {
	struct apus_dp_queue q; /* first: the queue is this struct */
	const struct bond *bond;
	struct apus_dp_queue *below[2];
	uint8_t side_of[2]; /* by the index of an interface */
	uint8_t first;      /* the side that was asked first last time */
	int epoll_fd;
};

static struct bond *bond_of(struct apus_dp_port *port)
{
	return (struct bond *)(void *)port;
}

static struct bond_queue *of(struct apus_dp_queue *q)
{
	return (struct bond_queue *)(void *)q;
}

/* ---- datagrams ------------------------------------------------------------------------------- */

static void move_count(struct apus_counter *to, struct apus_counter *from)
{
	const uint64_t count = apus_counter_get(from);

	if (count == 0)
		return;
	apus_counter_add(to, count);
	apus_counter_add(from, 0 - count);
}

/* Makes what a call has done to one side's queue show in the bond's. */
static void collect(struct apus_dp_queue *q, struct apus_dp_queue *below)
{
	move_count(&q->counters.rx, &below->counters.rx);
	move_count(&q->counters.rx_bytes, &below->counters.rx_bytes);
	move_count(&q->counters.rx_starved, &below->counters.rx_starved);
	move_count(&q->counters.tx, &below->counters.tx);
	move_count(&q->counters.tx_bytes, &below->counters.tx_bytes);
	move_count(&q->counters.tx_dropped, &below->counters.tx_dropped);
	move_count(&q->counters.syscalls, &below->counters.syscalls);
	q->has_steered |= below->has_steered;
	below->has_steered = false;
}

/* The sides take turns at being first, so that a busy one does not starve the other. */
static int receive(struct bond_queue *b, bool is_steered, int max, struct apus_dp_rx *out)
{
	int n = 0;

	b->first ^= 1;
	for (int i = 0; i < 2 && n < max; i++) {
		const int side = b->first ^ i;
		struct apus_dp_queue *below = b->below[side];
		int count;

		below->now = b->q.now;
		count = (is_steered ? below->ops->rx_steered : below->ops->rx)(below, max - n,
									       out + n);
		collect(&b->q, below);
		for (; count > 0; count--)
			out[n++].token |= side ? SECOND_TOKEN : 0;
	}
	b->q.now.ns = 0;
	return n;
}

static int bond_rx(struct apus_dp_queue *q, int max, struct apus_dp_rx *out)
{
	return receive(of(q), false, max, out);
}

static int bond_rx_steered(struct apus_dp_queue *q, int max, struct apus_dp_rx *out)
{
	return receive(of(q), true, max, out);
}

static void bond_release(struct apus_dp_queue *q, const struct apus_dp_rx *rx, int n)
{
	for (int i = 0; i < n; i++)
		apus_dp_queue_release(of(q)->below[rx[i].token >= SECOND_TOKEN],
				      &(struct apus_dp_rx){.token = rx[i].token & ~SECOND_TOKEN},
				      1);
}

/* A port's subnet is nearest, then what lies behind its gateway. The longer common prefix breaks a tie. */
static uint32_t nearness(const struct apus_dp_subnet *s, const struct apus_dp_addr *to)
{
	const struct apus_dp_addr own = s->own;
	uint32_t idx = 0, bits = 128;

	while (idx < sizeof(own.ip) && own.ip[idx] == to->ip[idx])
		idx++;
	if (idx < sizeof(own.ip))
		bits = 8 * idx + (uint32_t)__builtin_clz(own.ip[idx] ^ to->ip[idx]) - 24;
	return bits + (bits + s->host_bits >= 128 ? 512u : s->has_gateway ? 256u : 0);
}

bool apus_dp_bond_is_second_nearer(const struct apus_dp_subnet subnets[2],
				   const struct apus_dp_addr *to)
{
	return !apus_dp_addr_is_multicast(to) &&
	       nearness(&subnets[1], to) > nearness(&subnets[0], to);
}

static int side_for(const struct bond_queue *b, const struct apus_dp_tx *tx)
{
	if (apus_dp_addr_is_multicast(&tx->to))
		return b->side_of[tx->interface_idx > 0];
	return apus_dp_bond_is_second_nearer(b->bond->subnets, &tx->to);
}

static int bond_tx(struct apus_dp_queue *q, const struct apus_dp_tx *tx, int n)
{
	struct bond_queue *b = of(q);
	int sent = 0;

	for (int at = 0, count; at < n; at += count) {
		const int side = side_for(b, &tx[at]);
		struct apus_dp_queue *below = b->below[side];

		for (count = 1; at + count < n && side_for(b, &tx[at + count]) == side;)
			count++;
		below->backlog = q->backlog; /* so that it refuses what it would otherwise drop */
		sent += below->ops->tx(below, tx + at, count);
		below->backlog = NULL;
		collect(q, below);
		if (below->refused_count) {
			apus_dp_queue_refuse(q, n - at - count + below->refused_count);
			q->awaits_neighbour = below->awaits_neighbour;
			below->refused_count = 0;
			break;
		}
	}
	return sent;
}

/* ---- queues ---------------------------------------------------------------------------------- */

static int bond_join(struct apus_dp_queue *q, const struct apus_dp_group *group)
{
	int rc = apus_dp_queue_join(of(q)->below[0], group);

	if (rc != 0)
		return rc;
	rc = apus_dp_queue_join(of(q)->below[1], group);
	if (rc != 0)
		(void)apus_dp_queue_leave(of(q)->below[0], group);
	return rc;
}

static int bond_leave(struct apus_dp_queue *q, const struct apus_dp_group *group)
{
	(void)apus_dp_queue_leave(of(q)->below[0], group);
	return apus_dp_queue_leave(of(q)->below[1], group);
}

static int bond_fd(struct apus_dp_queue *q)
{
	struct bond_queue *b = of(q);

	if (b->epoll_fd >= 0)
		return b->epoll_fd;
	b->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	for (int k = 0; k < 2 && b->epoll_fd >= 0; k++) {
		if (epoll_ctl(b->epoll_fd, EPOLL_CTL_ADD, apus_dp_queue_fd(b->below[k]),
			      &(struct epoll_event){.events = EPOLLIN}) == 0)
			continue;
		close(b->epoll_fd);
		b->epoll_fd = -1;
	}
	return b->epoll_fd >= 0 ? b->epoll_fd : APUS_EIO;
}

/* A client of the I/O daemon may name one interface only, or both in the other order. */
static void bond_set_interfaces(struct apus_dp_queue *q, const struct apus_dp_netif *interfaces,
				uint32_t count)
{
	for (uint32_t i = 0; i < 2 && i < count; i++)
		of(q)->side_of[i] = interfaces[i].ifindex == of(q)->bond->sides[1].netif.ifindex;
}

static void bond_queue_close(struct apus_dp_queue *q)
{
	apus_dp_queue_close(of(q)->below[0]);
	apus_dp_queue_close(of(q)->below[1]);
	if (of(q)->epoll_fd >= 0)
		close(of(q)->epoll_fd);
	free(q);
}

/* Both queues get the same UDP port, which is set in `config`. */
static int open_both(struct bond_queue *b, struct apus_dp_queue_config *config, char *why,
		     size_t why_bytes)
{
	for (int k = 0; k < 2; k++) {
		const int rc = b->bond->plugin->queue_open(b->bond->sides[k].port, config, why,
							   why_bytes, &b->below[k]);

		if (rc != 0) {
			apus_dp_queue_close(b->below[0]);
			b->below[0] = NULL;
			return rc;
		}
		config->unicast_port = b->below[k]->unicast_port;
	}
	return 0;
}

/* A side that has lost its link does not count. */
static bool bond_has_unsent(struct apus_dp_queue *q)
{
	const struct bond_queue *b = of(q);

	for (int k = 0; k < 2; k++)
		if (b->below[k]->ops->has_unsent(b->below[k]) &&
		    b->bond->plugin->port_has_carrier(b->bond->sides[k].port))
			return true;
	return false;
}

static int bond_queue_open(struct apus_dp_port *port, const struct apus_dp_queue_config *config,
			   char *why, size_t why_bytes, struct apus_dp_queue **queue_out)
{
	static const struct apus_dp_queue_ops ops = {.rx = bond_rx,
						     .rx_steered = bond_rx_steered,
						     .release = bond_release,
						     .tx = bond_tx,
						     .has_unsent = bond_has_unsent,
						     .join = bond_join,
						     .leave = bond_leave,
						     .fd = bond_fd,
						     .set_interfaces = bond_set_interfaces,
						     .close = bond_queue_close};
	struct apus_dp_queue_config c = *config;
	struct bond_queue *b = calloc(1, sizeof(*b));
	int rc;

	if (!b)
		return APUS_ENOMEM;
	b->bond = bond_of(port);
	/* Another participant may use the second port alone. */
	while ((rc = open_both(b, &c, why, why_bytes)) == APUS_EADDRINUSE &&
	       !config->unicast_port && c.unicast_port && c.unicast_port < UINT16_MAX)
		c.unicast_port++;
	if (rc != 0) {
		free(b);
		return rc;
	}
	b->q = (struct apus_dp_queue){.ops = &ops,
				      .kind = b->below[0]->kind,
				      .unicast_port = c.unicast_port,
				      .is_memory = true,
				      .has_timestamps = b->below[0]->has_timestamps,
				      .mtu_bytes = b->below[0]->mtu_bytes,
				      .rcvbuf_bytes = b->below[0]->rcvbuf_bytes};
	if (b->q.rcvbuf_bytes > b->below[1]->rcvbuf_bytes)
		b->q.rcvbuf_bytes = b->below[1]->rcvbuf_bytes;
	b->epoll_fd = -1;
	bond_set_interfaces(&b->q, config->interfaces, config->interface_count);
	*queue_out = &b->q;
	return 0;
}

/* ---- ports ----------------------------------------------------------------------------------- */

static void bond_close(struct apus_dp_port *port)
{
	struct bond *b = bond_of(port);

	for (int k = 2; k-- > 0;)
		if (b->sides[k].port)
			b->plugin->port_close(b->sides[k].port);
	free(b);
}

static int bond_reserve(struct apus_dp_port *port, const uint16_t *udp_ports, uint32_t count)
{
	const struct bond *b = bond_of(port);
	int rc = b->plugin->port_reserve(b->sides[0].port, udp_ports, count);

	if (rc != 0)
		return rc;
	rc = b->plugin->port_reserve(b->sides[1].port, udp_ports, count);
	if (rc != 0)
		b->plugin->port_unreserve(b->sides[0].port, udp_ports, count);
	return rc;
}

static void bond_unreserve(struct apus_dp_port *port, const uint16_t *udp_ports, uint32_t count)
{
	for (int k = 0; k < 2; k++)
		bond_of(port)->plugin->port_unreserve(bond_of(port)->sides[k].port, udp_ports,
						      count);
}

static void bond_attend(struct apus_dp_port *port)
{
	for (int k = 0; k < 2; k++)
		bond_of(port)->plugin->port_attend(bond_of(port)->sides[k].port);
}

static bool bond_stat(struct apus_dp_port *port, uint32_t idx, struct apus_dp_port_stat *stat_out)
{
	const struct bond *b = bond_of(port);
	struct apus_dp_port_stat second;

	if (!b->plugin->port_stat(b->sides[0].port, idx, stat_out) ||
	    !b->plugin->port_stat(b->sides[1].port, idx, &second))
		return false;
	stat_out->value += second.value;
	return true;
}

/* Two drivers have different statistics, so these are not summed. */
static void bond_visit_nic(struct apus_dp_port *port, const char *prefix,
			   apus_dp_port_stat_fn *visit, void *user)
{
	const struct bond *b = bond_of(port);

	b->plugin->port_visit_nic(b->sides[0].port, prefix, visit, user);
	b->plugin->port_visit_nic(b->sides[1].port, "nic2.", visit, user);
}

static bool bond_warning(struct apus_dp_port *port, char *text_out, size_t text_bytes)
{
	const struct bond *b = bond_of(port);
	char text[256];

	for (int k = 0; k < 2; k++)
		if (b->plugin->port_warning(b->sides[k].port, text, sizeof(text)))
			return snprintf(text_out, text_bytes, "%s: %s", b->sides[k].netif.name,
					text) > 0;
	return false;
}

static bool bond_has_carrier(struct apus_dp_port *port)
{
	const struct bond *b = bond_of(port);

	return b->plugin->port_has_carrier(b->sides[0].port) ||
	       b->plugin->port_has_carrier(b->sides[1].port);
}

static bool bond_lacks_zero_copy(struct apus_dp_port *port)
{
	const struct bond *b = bond_of(port);

	return b->plugin->port_lacks_zero_copy(b->sides[0].port) ||
	       b->plugin->port_lacks_zero_copy(b->sides[1].port);
}

/* apus_dp_bond_open() and apus_dp_bond_interfaces() stand for port_open and port_netif. */
static const struct apus_dp_plugin bond_plugin = {
	.name = "DPDK",
	.port_close = bond_close,
	.port_reserve = bond_reserve,
	.port_unreserve = bond_unreserve,
	.queue_open = bond_queue_open,
	.port_attend = bond_attend,
	.port_stat = bond_stat,
	.port_visit_nic = bond_visit_nic,
	.port_warning = bond_warning,
	.port_has_carrier = bond_has_carrier,
	.port_lacks_zero_copy = bond_lacks_zero_copy,
};

struct apus_dp_subnet apus_dp_bond_subnet(const struct apus_dp_port_config *config)
{
	const bool is_v6 = !*config->address;
	const char *text = is_v6 ? config->ipv6 : config->address, *slash = strchr(text, '/');
	struct apus_dp_subnet s = {.has_gateway = *config->gateway};
	char address[INET6_ADDRSTRLEN];

	snprintf(address, sizeof(address), "%.*s", (int)strcspn(text, "/"), text);
	if (!slash ||
	    inet_pton(is_v6 ? AF_INET6 : AF_INET, address, s.own.ip + (is_v6 ? 0 : 12)) != 1)
		return s;
	s.own.family = is_v6 ? AF_INET6 : AF_INET;
	s.host_bits = (is_v6 ? 128 : 32) - (uint32_t)strtoul(slash + 1, NULL, 10);
	return s;
}

static int open_side(const struct apus_dp_plugin *plugin, struct apus_dp_port_config config,
		     char *why, size_t why_bytes, struct side *s)
{
	const bool is_v6 = !*config.address;
	int rc;

	config.port_count = config.port_count > 2 ? config.port_count : 2;
	rc = plugin->port_open(&config, why, why_bytes, &s->port);
	if (rc != 0)
		return rc;
	return plugin->port_netif(s->port, is_v6 ? AF_INET6 : AF_INET, &s->netif);
}

int apus_dp_bond_open(const struct apus_dp_plugin **plugin,
		      const struct apus_dp_port_config configs[2], char *why, size_t why_bytes,
		      struct apus_dp_port **port_out)
{
	char text[512] = "";
	struct bond *b;
	int rc;

	if (!*configs[1].device)
		return (*plugin)->port_open(&configs[0], why, why_bytes, port_out);
	b = calloc(1, sizeof(*b));
	if (!b)
		return APUS_ENOMEM;
	b->plugin = *plugin;
	for (int k = 0; k < 2; k++)
		b->subnets[k] = apus_dp_bond_subnet(&configs[k]);
	rc = open_side(*plugin, configs[0], why, why_bytes, &b->sides[0]);
	if (rc == 0 && (rc = open_side(*plugin, configs[1], text, sizeof(text), &b->sides[1])) != 0)
		snprintf(why, why_bytes, "the second port (dpdk.second.*): %s", text);
	if (rc == 0 && b->sides[0].port == b->sides[1].port) {
		snprintf(why, why_bytes, "dpdk.second.port: name another device than dpdk.port");
		rc = APUS_EINVAL;
	}
	if (rc != 0) {
		bond_close((void *)b);
		return rc;
	}
	*plugin = &bond_plugin;
	*port_out = (void *)b;
	return 0;
}

int apus_dp_bond_interfaces(const struct apus_dp_plugin *plugin, struct apus_dp_port *port,
			    uint16_t family, struct apus_dp_netif out[2], size_t *count_out)
{
	*count_out = 1 + (plugin == &bond_plugin);
	if (plugin != &bond_plugin)
		return plugin->port_netif(port, family, out);
	for (int k = 0; k < 2; k++) {
		const struct side *s = &bond_of(port)->sides[k];

		memcpy(&out[k], &s->netif, sizeof(out[k]));
		out[k].lacks_carrier = !bond_of(port)->plugin->port_has_carrier(s->port);
	}
	return 0;
}

struct apus_dp_port *apus_dp_bond_side(const struct apus_dp_plugin *plugin,
				       struct apus_dp_port *port, int side)
{
	if (plugin == &bond_plugin)
		return bond_of(port)->sides[side].port;
	return side == 0 ? port : NULL;
}
