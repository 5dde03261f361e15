/* SPDX-License-Identifier: Apache-2.0 */
/* Opens a DPDK port for bare frames; see bare_port.h. */
#include "bench/peers/bare_port.h"

#include "bench/common/common.h"
#include "dataplane/io/dpdk/kernel/fanout.h"

#include <errno.h>
#include <rte_dev.h>
#include <rte_eal.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>

#define FRAMES      8192
#define ROOM_BYTES  (4096 - 64 - 128) /* what AF_XDP's pool wants */
#define DESCRIPTORS 1024
#define CACHED      250 /* buffers a core, as of testpmd */

static uint16_t port;

static void start_eal(void)
{
	char cores[32];
	char *argv[] = {"frames",
			"--no-huge",
			"--no-shconf",
			"-m",
			"128",
			"--no-telemetry",
			"--no-pci",
			"--iova-mode=va",
			"--log-level=error",
			"--lcores",
			cores,
			NULL};

	snprintf(cores, sizeof(cores), "0@%d", sched_getcpu()); /* where this side is pinned */
	if (rte_eal_init((int)(sizeof(argv) / sizeof(argv[0])) - 1, argv) < 0)
		die("DPDK does not start");
}

/* AF_XDP wants buffers without gaps between them. */
static struct rte_mempool *make_pool(void)
{
	struct rte_pktmbuf_pool_private about = {.mbuf_data_room_size = ROOM_BYTES};
	struct rte_mempool *p = rte_mempool_create_empty(
		"frames", FRAMES, sizeof(struct rte_mbuf) + ROOM_BYTES, CACHED, sizeof(about),
		SOCKET_ID_ANY, RTE_MEMPOOL_F_NO_SPREAD);

	if (!p || rte_mempool_set_ops_byname(p, "ring_sp_sc", NULL) != 0)
		return NULL;
	rte_pktmbuf_pool_init(p, &about);
	if (rte_mempool_populate_default(p) < 0)
		return NULL;
	rte_mempool_obj_iter(p, rte_pktmbuf_init, NULL);
	return p;
}

/* As Apus has it: without AF_PACKET's fan-out group, which costs time for each frame. */
static void plug(void *device, bool)
{
	char name[64];
	const char *arguments = strchr(device, ',');

	snprintf(name, sizeof(name), "%.*s", (int)strcspn(device, ","), (const char *)device);
	errno = 0;
	if (rte_eal_hotplug_add("vdev", name, arguments ? arguments + 1 : "") != 0 ||
	    rte_eth_dev_get_port_by_name(name, &port) != 0)
		die("the port cannot be opened");
}

struct rte_mempool *bare_port_open(const char *device, uint16_t *port_out)
{
	struct rte_mempool *pool;
	struct rte_eth_conf conf = {0};
	uint16_t rx = DESCRIPTORS, tx = DESCRIPTORS;

	start_eal();
	pool = make_pool();
	errno = 0;
	if (!pool || !apus_dpdk_without_fanout(plug, (void *)(uintptr_t)device) ||
	    rte_eth_dev_configure(port, 1, 1, &conf) != 0 ||
	    rte_eth_dev_adjust_nb_rx_tx_desc(port, &rx, &tx) != 0 ||
	    rte_eth_rx_queue_setup(port, 0, rx, SOCKET_ID_ANY, NULL, pool) != 0 ||
	    rte_eth_tx_queue_setup(port, 0, tx, SOCKET_ID_ANY, NULL) != 0 ||
	    rte_eth_dev_start(port) != 0)
		die("the port cannot be opened");
	*port_out = port;
	return pool;
}
