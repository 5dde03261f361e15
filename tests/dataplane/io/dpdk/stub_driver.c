/* SPDX-License-Identifier: Apache-2.0 */
/* See stub_driver.h. */
#include "tests/dataplane/io/dpdk/stub_driver.h"

#include <arpa/inet.h>
#include <dlfcn.h>
#include <pthread.h>
#include <rte_flow.h>

#define VDEV    "net_null_stub"
#define STUB    __attribute__((visibility("default")))
#define REAL(f) ((typeof(&(f)))dlsym(RTLD_NEXT, #f))

struct stub_nic nic;
const struct apus_dp_plugin *plugin;
struct apus_dp_port_config config;
struct apus_dp_port *port;
struct apus_dp_queue *queue;
char why[512];

static bool has_eal;
static uint16_t port_id;
static struct {
	rte_eth_dev_cb_fn call;
	void *argument;
} callbacks[RTE_ETH_EVENT_MAX];

static pthread_mutex_t log_lock = PTHREAD_MUTEX_INITIALIZER;
static char lines[64][600];
static uint32_t line_count;

/* --- the device ----------------------------------------------------------------------------------- */

/* The PCI bus is left alone. */
STUB int rte_eal_init(int argc, char **argv)
{
	int rc;

	for (int i = 0; i + 1 < argc; i++) {
		if (strcmp(argv[i], "-a") == 0) {
			argv[i] = "--no-pci";
			argv[i + 1] = "--no-hpet";
		}
	}
	rc = REAL(rte_eal_init)(argc, argv);
	has_eal = true;
	return rc;
}

/* EAL asks too while it starts, and would then probe the devices of this host. */
STUB int rte_eal_has_pci(void)
{
	return has_eal;
}

STUB int rte_eal_hotplug_add(const char *, const char *, const char *)
{
	const int rc = REAL(rte_eal_hotplug_add)("vdev", VDEV, "no-rx=1");

	nic.probes++;
	return rc ? rc : rte_eth_dev_get_port_by_name(VDEV, &port_id);
}

STUB int rte_eal_hotplug_remove(const char *, const char *)
{
	return REAL(rte_eal_hotplug_remove)("vdev", VDEV);
}

STUB const char *rte_dev_name(const struct rte_device *)
{
	return config.device;
}

STUB int rte_eth_dev_info_get(uint16_t id, struct rte_eth_dev_info *info)
{
	const int rc = REAL(rte_eth_dev_info_get)(id, info);

	info->driver_name = nic.driver ? nic.driver : "net_ice";
	info->tx_offload_capa |= RTE_ETH_TX_OFFLOAD_MULTI_SEGS;
	info->rx_offload_capa |= nic.has_vlan_filter ? RTE_ETH_RX_OFFLOAD_VLAN_FILTER : 0;
	return rc;
}

STUB int rte_eth_dev_configure(uint16_t id, uint16_t rx, uint16_t tx,
			       const struct rte_eth_conf *conf)
{
	nic.conf = *conf;
	return REAL(rte_eth_dev_configure)(id, rx, tx, &(struct rte_eth_conf){0});
}

STUB int rte_eth_rx_queue_setup(uint16_t id, uint16_t idx, uint16_t count, unsigned node,
				const struct rte_eth_rxconf *conf, struct rte_mempool *pool)
{
	nic.pool = pool;
	return REAL(rte_eth_rx_queue_setup)(id, idx, count, node, conf, pool);
}

static uint32_t link_mbps(void)
{
	return nic.mbps ? nic.mbps : 100000;
}

static uint16_t transmit(void *, struct rte_mbuf **frames, uint16_t count)
{
	if (nic.refusals > 0) {
		nic.refusals--;
		return 0;
	}
	nic.idle_at_ns = RTE_MAX(nic.idle_at_ns, apus_mono_now().ns);
	for (uint16_t i = 0; i < count; i++) {
		nic.idle_at_ns += (frames[i]->pkt_len + 24) * INT64_C(8000) / link_mbps();
		nic.source_mac_end = rte_pktmbuf_mtod(frames[i], const uint8_t *)[11];
		rte_pktmbuf_free(frames[i]);
	}
	nic.taken += count;
	return count;
}

static uint16_t receive(void *, struct rte_mbuf **frames, uint16_t)
{
	frames[0] = nic.arriving;
	nic.arriving = NULL;
	return frames[0] != NULL;
}

STUB int rte_eth_dev_start(uint16_t id)
{
	const int rc = REAL(rte_eth_dev_start)(id);

	rte_eth_fp_ops[id].tx_pkt_burst = transmit;
	rte_eth_fp_ops[id].rx_pkt_burst = receive;
	return rc;
}

static void note_control_call(void)
{
	nic.forbidden_calls += nic.is_recovering;
}

STUB int rte_eth_dev_stop(uint16_t id)
{
	note_control_call();
	nic.has_discarded =
		nic.is_paused ? nic.left < nic.taken : apus_mono_now().ns < nic.idle_at_ns;
	return REAL(rte_eth_dev_stop)(id);
}

/* As a virtual function, it comes back with another MAC, an empty filter and new counters. */
STUB int rte_eth_dev_reset(uint16_t id)
{
	nic.mac_end++;
	nic.vlan = 0;
	nic.rx_errors = 0;
	return rte_eth_dev_stop(id);
}

STUB int rte_eth_macaddr_get(uint16_t, struct rte_ether_addr *mac)
{
	*mac = (struct rte_ether_addr){{2, 0, 0, 0, 0, nic.mac_end}};
	return 0;
}

STUB int rte_eth_link_get_nowait(uint16_t, struct rte_eth_link *link)
{
	note_control_call();
	*link = (struct rte_eth_link){.link_speed = link_mbps(), .link_status = RTE_ETH_LINK_UP};
	return 0;
}

STUB int rte_eth_dev_vlan_filter(uint16_t, uint16_t vlan, int on)
{
	if (!(nic.conf.rxmode.offloads & RTE_ETH_RX_OFFLOAD_VLAN_FILTER))
		return -ENOSYS;
	if (!nic.vlan_error)
		nic.vlan = on ? vlan : 0;
	return nic.vlan_error;
}

STUB int rte_eth_dev_set_vlan_offload(uint16_t, int mask)
{
	if (!(mask & RTE_ETH_VLAN_FILTER_OFFLOAD))
		nic.conf.rxmode.offloads &= ~RTE_ETH_RX_OFFLOAD_VLAN_FILTER;
	return 0;
}

STUB int rte_eth_dev_set_mc_addr_list(uint16_t, struct rte_ether_addr *, uint32_t)
{
	note_control_call();
	return 0;
}

STUB int rte_flow_flush(uint16_t, struct rte_flow_error *)
{
	nic.flushes++;
	return 0;
}

STUB int rte_eth_stats_get(uint16_t, struct rte_eth_stats *stats)
{
	note_control_call();
	*stats = (struct rte_eth_stats){.ierrors = nic.rx_errors, .oerrors = nic.tx_errors};
	if (nic.is_paused && nic.left < nic.taken)
		nic.left++;
	stats->opackets = nic.left;
	return 0;
}

static const struct rte_eth_xstat_name xstat_names[] = {
	{"rx_good_packets"}, {"rx_jabber_errors"}, {"Tx [0] Pause"}, {"rx_crc_errors"}};

STUB int rte_eth_xstats_get_names(uint16_t, struct rte_eth_xstat_name *names, unsigned size)
{
	note_control_call();
	if (size >= RTE_DIM(xstat_names))
		memcpy(names, xstat_names, sizeof(xstat_names));
	return RTE_DIM(xstat_names);
}

STUB int rte_eth_xstats_get(uint16_t, struct rte_eth_xstat *xstats, unsigned n)
{
	const struct rte_eth_xstat values[] = {{0, 100}, {1, 0}, {2, 5}, {3, nic.rx_errors}};

	if (n >= RTE_DIM(values))
		memcpy(xstats, values, sizeof(values));
	return RTE_DIM(values);
}

STUB int rte_eth_dev_callback_register(uint16_t id, enum rte_eth_event_type event,
				       rte_eth_dev_cb_fn callback, void *argument)
{
	callbacks[event].call = callback;
	callbacks[event].argument = argument;
	return REAL(rte_eth_dev_callback_register)(id, event, callback, argument);
}

/* --- for tests ------------------------------------------------------------------------------------ */

void stub_raise(enum rte_eth_event_type event)
{
	callbacks[event].call(port_id, event, callbacks[event].argument, NULL);
}

static void keep_line(enum apus_log_level level, bool is_limited, const char *text)
{
	pthread_mutex_lock(&log_lock);
	snprintf(lines[line_count++ % RTE_DIM(lines)], sizeof(lines[0]), "%d: %s%s", level, text,
		 is_limited ? " (limited)" : "");
	pthread_mutex_unlock(&log_lock);
}

int stub_logged(const char *text)
{
	int count = 0;

	pthread_mutex_lock(&log_lock);
	for (uint32_t i = 0; i < line_count && i < RTE_DIM(lines); i++)
		count += strstr(lines[i], text) != NULL;
	pthread_mutex_unlock(&log_lock);
	return count;
}

int stub_reset(void **)
{
	nic = (struct stub_nic){.mac_end = 1};
	line_count = 0;
	config = (struct apus_dp_port_config){.device = "0000:3b:00.0",
					      .eal = "",
					      .address = "10.9.0.1/24",
					      .gateway = "",
					      .ipv6 = "",
					      .mac = "",
					      .neighbours = "",
					      .multicast_ttl = 1,
					      .poll_period_ns = APUS_NS_PER_MS,
					      .queue_count = 1,
					      .log = keep_line};
	return 0;
}

int stub_open(void)
{
	const int rc = plugin->port_open(&config, why, sizeof(why), &port);
	struct apus_dp_queue_config queue_config;

	apus_dp_queue_config_default(&queue_config);
	return rc ? rc : plugin->queue_open(port, &queue_config, why, sizeof(why), &queue);
}

int stub_close(void **)
{
	apus_dp_queue_close(queue);
	if (port)
		plugin->port_close(port);
	queue = NULL;
	port = NULL;
	return 0;
}

int stub_send(uint32_t bytes)
{
	static uint8_t zeros[APUS_DP_DATAGRAM_MAX_BYTES];
	const struct apus_dp_tx tx = {
		.to = apus_dp_addr_v4((const uint8_t[]){239, 255, 0, 1}, 7400),
		.iov_count = 1,
		.iov = {{zeros, bytes}}};

	return apus_dp_queue_tx(queue, &tx, 1);
}

struct rte_mbuf *stub_frame(uint16_t payload_bytes)
{
	const uint8_t link[] = {2, 0, 0, 0, 0, nic.mac_end, 2, 0, 0, 0, 1, 0, 8, 0};
	const struct rte_udp_hdr udp = {htons(7400), htons(queue->unicast_port),
					htons(payload_bytes + 8), 0};
	struct rte_ipv4_hdr ip = {.version_ihl = 0x45,
				  .total_length = htons(payload_bytes + 28),
				  .time_to_live = 1,
				  .next_proto_id = IPPROTO_UDP,
				  .src_addr = inet_addr("10.9.0.2"),
				  .dst_addr = inet_addr("10.9.0.1")};
	struct rte_mbuf *m = rte_pktmbuf_alloc(nic.pool);

	ip.hdr_checksum = rte_ipv4_cksum(&ip);
	memcpy(rte_pktmbuf_append(m, sizeof(link)), link, sizeof(link));
	memcpy(rte_pktmbuf_append(m, sizeof(ip)), &ip, sizeof(ip));
	memcpy(rte_pktmbuf_append(m, sizeof(udp)), &udp, sizeof(udp));
	memset(rte_pktmbuf_append(m, payload_bytes), 'x', payload_bytes);
	return m;
}

void stub_receive(struct rte_mbuf *frame)
{
	struct apus_dp_rx rx;

	for (nic.arriving = frame; nic.arriving;)
		apus_dp_queue_release(queue, &rx, apus_dp_queue_rx(queue, 1, &rx));
}

uint64_t stub_counter(const char *name)
{
	struct apus_dp_port_stat stat;

	for (uint32_t i = 0; plugin->port_stat(port, i, &stat); i++)
		if (strcmp(stat.name, name) == 0)
			return stat.value;
	return UINT64_MAX;
}

const char *stub_warning(void)
{
	return plugin->port_warning(port, why, sizeof(why)) ? why : "";
}
