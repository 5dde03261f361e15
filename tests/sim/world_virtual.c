/* SPDX-License-Identifier: Apache-2.0 */
/* A scene on the virtual kernel; see world.h. */
#include "base/fresh.h"
#include "tests/sim/security/cipher.h"
#include "tests/sim/security/keystore.h"
#include "tests/sim/kernel/tcp.h"
#include "tests/sim/packets.h"
#include "tests/sim/world.h"

#include <arpa/inet.h>
#include <malloc.h>
#include <stdio.h>
#include <unistd.h>

#define FAST_BPS         INT64_C(10000000000)
#define DEEP_QUEUE_BYTES 1000000000

const bool world_is_real = false;

static struct process processes[NODES_MAX];
static struct tcp downloads[ITEMS_MAX];

static void set_links(int64_t host, int64_t at_ns)
{
	for (int network = 0; network < network_count(); network++)
		sim_set_link(&sim_network.hosts[host].ports[network],
			     link_at(host, network, at_ns));
}

/* Each scene starts with the same keystore and the same random numbers, whatever ran before it. */
void world_prepare_security(void)
{
	cipher_seed(0);
	keystore_create();
	cipher_seed(0);
}

void world_run(void *(*conduct)(void *))
{
	sim_network.host_count = scene.count[NODE];
	sim_network.network_count = network_count();
	sim_network.mtu_bytes = scene.all.mtu;
	sim_network.observe = observe_packet;
	EACH (NODE, node) {
		set_links(node->idx, -1);
		processes[node->idx] = (struct process){node->idx, (int)node->host};
	}
	if (scene.all.secure)
		cipher_seed((uint64_t)scene.all.seed);
	ledger->zero_ns = sim_now;
	sim_boot((uint64_t)scene.all.seed, scene.all.wake, conduct);
}

void world_end(void)
{
	fflush(stdout);
	_exit(0);
}

static void name_peers(const struct item *node, struct apus_config *config)
{
	char list[NODES_MAX * INET_ADDRSTRLEN] = "", *end = list;

	EACH (NODE, peer)
		if (peer->host == peer->idx && peer->host != node->host && !peer->link.nat)
			end += sprintf(
				end, ",%s",
				inet_ntoa((struct in_addr){htonl(sim_public_ip(peer->idx, 0))}));
	apus_config_set(config, "peers", scene_setting(node, "peers", list + 1), NULL, 0);
}

void world_configure(const struct item *node, struct apus_config *config)
{
	if (link_of(node)->is_routed || link_of(node)->nat)
		name_peers(node, config);
	apus_config_set(config, "transport", "socket", NULL, 0);
	apus_config_set(config, "shm", "off", NULL, 0);
}

void world_start(const struct item *node, void *(*run)(void *))
{
	sim_spawn(&processes[node->idx], run, (void *)node);
}

static void cut(const struct item *fault, int network, int step)
{
	const int64_t host = node_of(fault)->host;

	if (fault->kind == NO_MULTICAST)
		sim_network.hosts[host].ports[network].multicast_outages += step;
	for (int to = 0; to < sim_network.host_count && fault->kind == OUTAGE; to++)
		if (fault->to < 0 || to == scene.nodes[fault->to]->host)
			sim_network.hosts[to].ports[network].outages[host] += step;
}

void world_fault(const struct item *fault, bool begins)
{
	static int freezes[NODES_MAX];
	struct process *process = &processes[fault->node];
	const int step = begins ? 1 : -1;

	if (fault->kind == OUTAGE || fault->kind == NO_MULTICAST) {
		for (int network = 0; network < network_count(); network++)
			if (fault->network < 0 || fault->network == network)
				cut(fault, network, step);
	} else if (fault->kind == CHANGE) {
		set_links(process->host, now());
	} else if (fault->kind == TCP && begins) {
		sim_tcp_start(&downloads[fault->idx], process->host);
	} else if (fault->kind == TCP) {
		sim_tcp_stop(&downloads[fault->idx]);
	} else {
		process->is_dead |= fault->kind == CRASH;
		process->is_frozen = true;
		if ((freezes[fault->node] += step) == 0)
			sim_thaw(process);
	}
}

void world_mend_links(void)
{
	EACH (NODE, node) {
		for (int network = 0; network < network_count(); network++) {
			struct port *port = &sim_network.hosts[node->idx].ports[network];

			sim_set_link(port, (struct link){FAST_BPS, FAST_BPS, DEEP_QUEUE_BYTES,
							 .uplink_queue_bytes = DEEP_QUEUE_BYTES,
							 .delay_ns = port->link.delay_ns,
							 .mtu_bytes = scene.all.mtu,
							 .is_routed = port->link.is_routed,
							 .nat = port->link.nat});
		}
	}
}

/* Unlike clock_gettime(), this takes no time, so a trace or a check does not change the run. */
int64_t monotonic_ns(void)
{
	return sim_now;
}

void world_spend(int64_t ns)
{
	if (ns <= 0)
		return;
	sim_spend(ns);
	sim_self->empty_polls = 0;
	sim_activity(sim_self->process);
}

void world_enter(enum phase phase)
{
	ledger->phase = phase;
	sim_wake_waiters(ledger, INT32_MAX);
}

void world_await(enum phase phase, int64_t until_ns)
{
	while (ledger->phase < phase && now() < until_ns)
		sim_sleep(ledger, ledger->phase == MATCHING ? NEVER : ledger->zero_ns + until_ns);
}

int64_t world_wakeups(const struct item *node)
{
	return processes[node->idx].wakeups;
}

int64_t world_descriptors(const struct item *node)
{
	return sim_open_count(&processes[node->idx]);
}

int64_t world_heap_bytes(void)
{
	const struct mallinfo2 heap = mallinfo2();

	return (int64_t)(heap.uordblks + heap.hblkhd + apus_fresh_mapped()) - keystore_heap_bytes();
}
