/* SPDX-License-Identifier: Apache-2.0 */
/* A scene on the virtual kernel; see world.h. */
#include "base/fresh.h"
#include "tests/sim/security/cipher.h"
#include "tests/sim/security/keystore.h"
#include "tests/sim/packets.h"
#include "tests/sim/world.h"

#include <malloc.h>
#include <stdio.h>
#include <unistd.h>

#define FAST_BPS         INT64_C(10000000000)
#define DEEP_QUEUE_BYTES 1000000000

const bool world_is_real = false;

static struct process processes[NODES_MAX];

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
	sim_network.mtu_bytes = scene.all.mtu;
	sim_network.observe = observe_packet;
	EACH (NODE, node) {
		sim_network.hosts[node->idx].link = node->link;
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

void world_configure(struct apus_config *config)
{
	apus_config_set(config, "transport", "socket", NULL, 0);
	apus_config_set(config, "shm", "off", NULL, 0);
}

void world_start(const struct item *node, void *(*run)(void *))
{
	sim_spawn(&processes[node->idx], run, (void *)node);
}

void world_fault(const struct item *fault, bool begins)
{
	static int freezes[NODES_MAX];
	struct process *process = &processes[fault->node];
	const int step = begins ? 1 : -1;

	if (fault->kind == OUTAGE) {
		for (int to = 0; to < sim_network.host_count; to++)
			if (fault->to < 0 || to == scene.nodes[fault->to]->host)
				sim_network.hosts[to].outages[process->host] += step;
	} else if (fault->kind == NO_MULTICAST) {
		sim_network.hosts[process->host].multicast_outages += step;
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
		struct link *link = &sim_network.hosts[node->idx].link;

		*link = (struct link){FAST_BPS, FAST_BPS, DEEP_QUEUE_BYTES, link->delay_ns};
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
