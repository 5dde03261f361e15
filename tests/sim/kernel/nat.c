/* SPDX-License-Identifier: Apache-2.0 */
/* A NAT whose mapping is independent of the destination, and which admits only answers (RFC 4787). */
#include "tests/sim/kernel/network.h"

/* Linux forgets an idle UDP flow after this time. */
#define FLOW_NS (30 * SECOND)

struct nat_flow {
	struct nat_flow *next;
	struct address remote;
	uint16_t public_port;
	int64_t used_ns;
};

/* The mapping is its own inverse. */
static uint16_t map(const struct port *port, uint16_t number)
{
	return (uint16_t)(number ^ port->link.nat << 12);
}

static struct nat_flow *find_flow(const struct port *port, uint16_t public_port,
				  struct address remote)
{
	struct nat_flow *flow = port->flows;

	while (flow && (flow->public_port != public_port || flow->remote.ip != remote.ip ||
			flow->remote.port != remote.port))
		flow = flow->next;
	return flow;
}

void sim_nat_send(struct port *port, struct packet *packet)
{
	struct nat_flow *flow;

	packet->from.ip = sim_public_ip(packet->source, packet->network);
	packet->from.port = map(port, packet->from.port);
	flow = find_flow(port, packet->from.port, packet->to);
	if (!flow) {
		flow = allocate(sizeof(*flow));
		*flow = (struct nat_flow){port->flows, packet->to, packet->from.port};
		port->flows = flow;
	}
	flow->used_ns = sim_now;
}

bool sim_nat_receive(const struct port *port, struct packet *packet)
{
	const struct nat_flow *flow = find_flow(port, packet->to.port, packet->from);

	if (!flow || sim_now - flow->used_ns > FLOW_NS)
		return false;
	packet->to.ip = sim_own_ip(packet->host, packet->network);
	packet->to.port = map(port, packet->to.port);
	return true;
}
